//! What judges a run. A check only looks, and tells the [judge](judge) what is wrong.

pub mod fresh_reads;
pub mod judge;
pub mod leases;
pub mod order;
pub mod probe;
pub(crate) mod reference;
pub mod replay;
pub(crate) mod senders;
pub mod silence;
pub mod sizes;
pub(crate) mod symptom;
pub(crate) mod topology;
pub(crate) mod versions;
pub(crate) mod votes;
