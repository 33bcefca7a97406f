//! Models of the small handlers in `spec::internal`, each of which runs that very code. `cluster` samples runs of several handlers
//! beside real replicas, and `patience` tries one timing of each setting. stateright's checker exhausts the others.
//!
//! A variant withholds a fact from the handler, or ignores what it says. Most are mistakes that a release has made.

mod applying;
mod audit;
mod cluster;
mod exhaust;
mod patience;
mod reads;
mod salvage;
mod switch;
mod world;

pub use world::{Decision, Mistake, Place, Run, RunStep, Sample, SearchResult, Task};

/// All of the models.
// A constant would have the searches compiled in the crate that uses it, which is not optimised.
pub static DECISIONS: [Decision; 9] = [
    applying::DECISION,
    reads::DECISION,
    cluster::DECISION,
    audit::DECISION,
    cluster::LINEAGE,
    cluster::FENCING,
    salvage::DECISION,
    patience::DECISION,
    switch::DECISION,
];

impl Decision {
    /// Whether its whole claim is one of progress.
    pub fn is_of_progress(&self) -> bool {
        self.name == patience::DECISION.name
    }
}
