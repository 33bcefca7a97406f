//! Requests and reads that vanish: they no longer wait at their server, and their client was told nothing.

use spec::{Delivery, Effect, Message, ReadId, RequestId};

use super::Input;
use crate::scope::{Scope, Value};
use crate::state::{Node, READ_ELSEWHERE};

/// The request that an input submits, if any.
pub(crate) fn submitted(scope: &Scope, input: Input) -> Option<RequestId> {
    match input {
        Input::Submit(value) => scope.command(value).requests().last(),
        Input::Change(number) => Some(RequestId::Change { nonce: number.into() }),
        _ => None,
    }
}

/// Whether a step drops a request or a read that waited, or has just come, starves reads, or withholds a vote. A restart may: it
/// breaks the clients' connections.
pub(crate) fn drops_client(
    (was, is): (&Node, &Node),
    (input, submitted): (Input, Option<RequestId>),
    effects: &[Effect<Value>],
) -> bool {
    let is_answered = |request: RequestId| {
        effects
            .iter()
            .any(|it| matches!(it, Effect::Deliver(Delivery::Answer { request: of, .. }) if *of == request))
    };
    let is_dropped = |request| is.replica.waiting().all(|other| other != request) && !is_answered(request);
    !matches!(input, Input::Crash(_) | Input::Wipe | Input::Damage(_))
        && (was.replica.waiting().chain(submitted).any(is_dropped)
            || lost_reads(was, is, input, effects) > 0
            || starves_reads(was, is, input)
            || withholds_vote(was, input, effects))
}

/// Whether an acceptor ignores a proposal of the view that it has promised, although it holds no open vote, and the slot is
/// open and near enough.
pub fn withholds_vote(was: &Node, input: Input, effects: &[Effect<Value>]) -> bool {
    let Input::Deliver(sent) = input else { return false };
    let Message::Propose { view, slot, .. } = sent.message else { return false };
    let (replica, history) = (&was.replica, was.replica.history());
    let is_asked = view == replica.durable().promised
        && view.epoch == replica.epoch().name
        && sent.incarnation >= replica.durable().incarnation_of(replica.config().me, sent.from)
        && replica.recovering().is_none()
        && replica.repairing().is_none();
    is_asked
        && !effects.iter().any(|it| matches!(it, Effect::Send { .. }))
        && !history.is_committed(slot)
        && slot.0 - history.committed().0 <= replica.config().slots_ahead_max
        && history.above(history.committed()).all(|(_, entry)| entry.committed)
}

/// Whether a vote makes reads wait that the holder of a lease would have served before. Under load there is always another vote.
fn starves_reads(was: &Node, is: &Node, input: Input) -> bool {
    let is_vote = matches!(input, Input::Deliver(sent) if matches!(sent.message, Message::Accept { .. }));
    is_vote && was.readable.is_some() && is.holder && is.readable.is_none()
}

/// How many reads no longer wait after a step, and were neither served nor refused.
pub(super) fn lost_reads(was: &Node, is: &Node, input: Input, effects: &[Effect<Value>]) -> usize {
    let is_elsewhere = is.armed / READ_ELSEWHERE != was.armed / READ_ELSEWHERE;
    let reads = was.waiting_reads().chain((input == Input::Read && !is_elsewhere).then(|| was.next_read()));
    reads
        .filter(|&read| is.waiting_reads().all(|other| other != read) && !answers_read(effects, read))
        .count()
}

pub(crate) fn answers_read(effects: &[Effect<Value>], read: ReadId) -> bool {
    effects.iter().any(|it| matches!(it, Effect::Deliver(Delivery::Serve(of) | Delivery::Refuse { read: of, .. }) if *of == read))
}
