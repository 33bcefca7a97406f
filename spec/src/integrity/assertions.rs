//! What a server asserts around each call of its handlers. The model shows that none of it can happen, so it points to damaged
//! memory, a disk that lied, or a bug. The server must stop before that spreads.

use crate::{Input, Message, Replica, ServerId, Slot, Value, View};

/// An invariant that does not hold.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Violation {
    /// This peer has committed another value for this slot.
    Contradiction(ServerId, Slot),
    /// The promised view has fallen from the first to the second.
    PromiseFell(View, View),
    /// The first slot was applied, and the log is committed without a gap only up to the second.
    AppliedPastGap(Slot, Slot),
}

/// Checks an input before the handlers get it.
pub fn before<V: Value, R>(replica: &Replica<V, R>, input: &Input<V>) -> Option<Violation> {
    let Input::Receive { from, message: Message::Commit { first, commands }, .. } = input else {
        return None;
    };
    let history = replica.history();
    let mut slots = (first.0..=history.committed().0).map(Slot).zip(commands);
    let (slot, _) =
        slots.find(|&(slot, theirs)| history.committed_command(slot).is_some_and(|ours| ours != theirs))?;
    Some(Violation::Contradiction(*from, slot))
}

/// Checks a server that had `promised` this view before the call.
pub fn after<V: Value, R>(replica: &Replica<V, R>, promised: View) -> Option<Violation> {
    let (now, committed) = (replica.durable.promised, replica.history().committed());
    if now < promised {
        return Some(Violation::PromiseFell(promised, now));
    }
    (replica.applied > committed).then_some(Violation::AppliedPastGap(replica.applied, committed))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{OTHER, commit, give, open, start, three};

    #[test]
    fn a_commit_may_repeat_a_committed_slot_and_may_not_contradict_it() {
        let mut replica = start(three());
        give(&mut replica, OTHER, commit(1, [open(1), open(2)]));
        let check = |second| {
            let message = commit(1, [open(1), open(second), open(3)]);
            before(&replica, &Input::Receive { from: OTHER, incarnation: 0, message })
        };
        assert_eq!([2, 7].map(check), [None, Some(Violation::Contradiction(OTHER, Slot(2)))]);
    }

    #[test]
    fn a_fallen_promise_and_a_slot_applied_past_a_gap_are_violations() {
        let (mut replica, view) = (start(three()), View::new(1, OTHER));
        assert_eq!(after(&replica, View::NONE), None);
        assert_eq!(after(&replica, view), Some(Violation::PromiseFell(view, View::NONE)));
        replica.applied = Slot(2);
        assert_eq!(after(&replica, View::NONE), Some(Violation::AppliedPastGap(Slot(2), Slot::NONE)));
    }
}
