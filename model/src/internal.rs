//! What only the `model` command needs. No release promises any of it.

pub use crate::simulate::bounds::guided;
pub use crate::tell::explore::export::export_recorded;
pub use crate::tell::explore::recorded::Explorer;
pub use crate::tell::explore::server::refusing_rule;
pub use crate::tell::explore::tour::{stops, tour_page, world_of};
pub use crate::tell::recorded::{Recorded, SavedRun, Source};
pub use crate::tell::sampled::step;
pub use crate::tell::violations::called;

/// A system's scope as its runs start.
pub fn as_started(system: &crate::system::System) -> crate::scope::Scope {
    crate::tell::notation::as_started(system)
}
