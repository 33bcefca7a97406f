//! stateright models of the small handlers in `spec::internal`, each of which runs that very code. Those that decide whose
//! state is right do so over a log that is already chosen, as the main model justifies.
//!
//! A variant withholds a fact from the handler, or ignores what it says. Most are mistakes that a release has made.

mod applying;
mod copies;
mod fencing;
mod handover;
mod lineage;
mod patience;
mod reads;
mod salvage;
mod versions;
mod world;

pub use world::{Decision, Explored, Mistake, Run};

/// All of the models.
// A constant would have the searches compiled in the crate that uses it, which is not optimised.
pub static DECISIONS: [Decision; 9] = [
    applying::DECISION,
    reads::DECISION,
    handover::DECISION,
    copies::DECISION,
    versions::DECISION,
    lineage::DECISION,
    fencing::DECISION,
    salvage::DECISION,
    patience::DECISION,
];
