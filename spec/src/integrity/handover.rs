//! A leader whose state machine hangs would renew its lease for ever, and answer nobody. So it hands over to a voter whose state
//! machine has got further. One that hangs gets no further, so leadership cannot go round in circles.
//!
//! A leader whose copy is [unfit](Applier::is_unfit) answers nobody either, and hands over to any voter whose copy is not in doubt.

use serde::{Deserialize, Serialize};

use super::apply::Applier;
use crate::{ServerId, ServerSet, Slot, Span};

/// What a copy that is [in doubt](Applier::is_in_doubt) tells its peers and the operator.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Doubt {
    /// The copies whose results differ. Without any, this copy waits for a peer's state.
    pub disputers: ServerSet,
    /// The end of the round in which they differ.
    pub slot: Slot,
}

impl Doubt {
    /// None if that copy is not in doubt.
    pub fn of(applier: &Applier) -> Option<Self> {
        if applier.lacks_state() { Some(Self::default()) } else { applier.trust().dispute() }
    }
}

/// What a leader is to do about its state machine.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Handover {
    /// Nothing.
    Stay,
    /// Have a slot chosen that changes nothing. The log is idle, so nothing else shows whose state machine works.
    Probe,
    /// Transfer leadership.
    To(ServerId),
}

/// Decides on a hand-over. The oldest call has `waited` for the leader's state machine, which has `applied` a log that ends at `last`.
/// `voters` are the others that are heard, keep up and are not in doubt, each with the slot that its state machine has applied.
pub fn decide(
    is_unfit: bool,
    waited: Span,
    limit: Span,
    applied: Slot,
    last: Slot,
    voters: impl Iterator<Item = (Slot, ServerId)>,
) -> Handover {
    match voters.max() {
        Some((_, voter)) if is_unfit => Handover::To(voter),
        Some((further, voter)) if waited >= limit && further > applied => Handover::To(voter),
        Some(_) if waited.times(2) >= limit && applied == last => Handover::Probe,
        _ => Handover::Stay,
    }
}
