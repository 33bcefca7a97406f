//! A leader whose state machine hangs would renew its lease for ever, and answer nobody. So it hands over to a voter whose state
//! machine has got further. One that hangs gets no further, so leadership cannot go round in circles.
//!
//! A leader whose copy is in doubt answers nobody either, and hands over to any voter whose copy is not.

use serde::{Deserialize, Serialize};

use super::apply::Applier;
use crate::{ServerId, ServerSet, Slot, Span};

/// What a copy that is [in doubt](Applier::is_in_doubt) tells its peers and the operator.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Doubt {
    /// The copies that differ from this one. Without any, this one waits for a peer's state.
    pub disputers: ServerSet,
    /// The end of the range in which they differ.
    pub slot: Slot,
}

impl Doubt {
    /// None if that copy is not in doubt.
    pub fn of(applier: &Applier) -> Option<Self> {
        applier.is_in_doubt().then(|| {
            let dispute = applier.trust().dispute();
            dispute.map_or_else(Self::default, |it| Self { disputers: it.with, slot: Slot(it.range.to) })
        })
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

/// The oldest call has `waited` for the leader's state machine, which has `applied` one slot of a log that ends at `last`. `voters`
/// are the others that are heard, keep up and are not in doubt, each with the slot that its state machine has applied.
pub fn decide(
    doubt: Option<Doubt>,
    (waited, limit): (Span, Span),
    (applied, last): (Slot, Slot),
    voters: impl Iterator<Item = (Slot, ServerId)>,
) -> Handover {
    if let Some(Doubt { disputers, .. }) = doubt {
        // A disputer that is not in doubt has won, or has yet to hear of the dispute.
        let best = voters.max_by_key(|&(slot, voter)| (!disputers.contains(voter), slot));
        return best.map_or(Handover::Stay, |(_, voter)| Handover::To(voter));
    }
    match voters.max() {
        Some((further, voter)) if waited >= limit && further > applied => Handover::To(voter),
        Some(_) if waited.times(2) >= limit && applied == last => Handover::Probe,
        _ => Handover::Stay,
    }
}
