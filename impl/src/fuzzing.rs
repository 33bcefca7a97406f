//! Entry points for the fuzz targets (`impl/fuzz/`) into private code that decodes external input. Not part of the API: it changes
//! with the internals.

pub use crate::page::fuzzing::answers_of_page;
pub use crate::storage::wal::fuzzing::reseal_segment;
