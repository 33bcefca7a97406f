//! What judges a run. A check only looks, and tells the [judge](judge) what is wrong.

pub(crate) mod judge;
pub(crate) mod leases;
pub(crate) mod order;
pub(crate) mod probe;
pub(crate) mod reference;
pub(crate) mod replay;
pub(crate) mod senders;
pub(crate) mod silence;
pub(crate) mod sizes;
pub(crate) mod symptom;
pub(crate) mod topology;
pub(crate) mod versions;
pub(crate) mod votes;
