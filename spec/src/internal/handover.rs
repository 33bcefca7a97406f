//! A leader whose state machine hangs would renew its lease for ever, and answer nobody. So it hands over to a voter whose state
//! machine has got further. One that hangs gets no further, so leadership cannot go round in circles.

use crate::{ServerId, Slot, Span};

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
/// are the others that are heard and keep up, each with the slot that its state machine has applied.
pub fn decide(
    (waited, limit): (Span, Span),
    (applied, last): (Slot, Slot),
    voters: impl Iterator<Item = (Slot, ServerId)>,
) -> Handover {
    match voters.max() {
        Some((further, voter)) if waited >= limit && further > applied => Handover::To(voter),
        Some(_) if waited.times(2) >= limit && applied == last => Handover::Probe,
        _ => Handover::Stay,
    }
}
