//! What only the `model` command needs. No release promises any of it.

pub use crate::simulate::bounds::guided;
pub use crate::tell::explore::recorded::Explorer;
pub use crate::tell::recorded::{Recorded, SavedRun, Source};
pub use crate::tell::sampled::step;
