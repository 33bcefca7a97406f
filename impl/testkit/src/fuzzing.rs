//! Entry points for the fuzz targets (`impl/fuzz/`) into private code that decodes external input. Not part of the API: it changes
//! with the internals.

pub use leasehold_engine::storage::wal::fuzzing::reseal_segment;
pub use leasehold_node::frontend::page::fuzzing::answers_of_page;
