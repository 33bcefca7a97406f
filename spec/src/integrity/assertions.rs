//! What a server asserts around each call of its handlers. The model's sampled runs assert the same, so a violation points to damaged
//! memory, a disk that lied, or a bug. The server must stop before that spreads.

use crate::{
    Command, Delivery, Effect, Input, LocalTime, Message, Record, Replica, Role, ServerId, ServerSet, Slot,
    Value, View,
};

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

/// A broken guard of the proof. Each is restated from a leader's log and members, without `Rules`, so a mistake must be made twice.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Guard {
    /// A leader has committed this slot without a quorum's votes, or after the end of its epoch.
    Choose(Slot),
    /// The server leads this view, whose epoch has ended.
    InEpoch(View),
    /// A read was served with neither a confirmed view nor a lease for reads, or before the reported slots were applied.
    Serve,
}

/// What a server's state allows its next call. Work it out before the call.
#[derive(Clone, Copy, Debug)]
pub struct Allowed {
    promised: View,
    committed: Slot,
    /// A leader's commits above `told` rest on its own count, which reaches up to `chosen`.
    told: Slot,
    chosen: Slot,
    /// A leader's view, its reported slots, and the round after which its oldest waiting read has arrived.
    led: Option<(View, Slot, u64)>,
    /// The end of its lease if that serves reads, and its latest confirmed round.
    lease: (Option<LocalTime>, u64),
}

impl Allowed {
    /// For a call that brings neither votes nor chosen values.
    pub fn of<V: Value, R>(replica: &Replica<V, R>) -> Self {
        let (promised, committed) = (replica.durable.promised, replica.history().committed());
        let own = if let Role::Leading(own) = &replica.role { Some(own) } else { None };
        let led = own.map(|leading| {
            (leading.view, leading.reported, leading.reads.front().map_or(u64::MAX, |read| read.after_round))
        });
        let lease = own.map_or((None, 0), |leading| {
            (leading.lease.until.filter(|_| replica.config.lease_reads), leading.lease.confirmed)
        });
        Self { promised, committed, told: Slot::LAST, chosen: committed, led, lease }
    }

    /// Fails if the input contradicts the log.
    pub fn of_input<V: Value, R>(replica: &Replica<V, R>, input: &Input<V>) -> Result<Self, Violation> {
        let &Input::Receive { from, ref message, .. } = input else { return Ok(Self::of(replica)) };
        match *message {
            Message::Accept { view, slot } => Ok(Self::counted(replica, from, (view, slot))),
            Message::Commit { first, ref commands } => {
                let history = replica.history();
                let mut slots = (first.0..=history.committed().0).map(Slot).zip(commands);
                let differs =
                    |&(slot, theirs): &_| history.committed_command(slot).is_some_and(|it| it != theirs);
                slots.find(differs).map_or(Ok(()), |(slot, _)| Err(Violation::Contradiction(from, slot)))?;
                let told = Slot(first.0.saturating_add(commands.len() as u64).saturating_sub(1));
                Ok(Self { told, chosen: Slot::LAST, ..Self::of(replica) })
            }
            _ => Ok(Self::of(replica)),
        }
    }

    /// Counts a leader's votes, with one more, up to the first slot that is not chosen.
    fn counted<V: Value, R>(replica: &Replica<V, R>, from: ServerId, vote: (View, Slot)) -> Self {
        let (allowed, members) = (Self::of(replica), &replica.epoch.membership);
        let Role::Leading(own) = &replica.role else { return allowed };
        let mut proposals = own.proposals.range(allowed.committed.next()..).peekable();
        let is_chosen = |slot: &Slot| {
            let mut votes = proposals.next_if(|it| it.0 == slot).map_or(ServerSet::EMPTY, |it| it.1.votes);
            if vote == (own.view, *slot) {
                votes.insert(from);
            }
            votes.intersection(members.voters).len() >= members.phase2_quorum
                || replica.history().is_committed(*slot)
        };
        let chosen = (allowed.committed.0 + 1..).map(Slot).take_while(is_chosen).last();
        Self { told: Slot::NONE, chosen: chosen.unwrap_or(allowed.committed), ..allowed }
    }

    /// Checks the server after the call. After a violation, the effects must not be carried out.
    pub fn check<V: Value, R>(self, it: &Replica<V, R>) -> Option<Violation> {
        let (promised, committed) = (it.durable.promised, it.history().committed());
        let fell = (promised < self.promised).then_some(Violation::PromiseFell(self.promised, promised));
        fell.or((it.applied > committed).then_some(Violation::AppliedPastGap(it.applied, committed)))
    }

    /// Checks the guards after a call at `now` with the effects `done`. If a guard is broken, the effects must not be carried out.
    pub fn guard<V: Value, R>(self, it: &Replica<V, R>, now: LocalTime, done: &[Effect<V>]) -> Option<Guard> {
        let after = Self::of(it);
        if let Some((view, ..)) = after.led.filter(|led| led.0.epoch != it.epoch.name) {
            return Some(Guard::InEpoch(view));
        }
        let (view, reported, oldest_read) = self.led?;
        let ends_epoch = |slot| matches!(it.history().committed_command(Slot(slot)), Some(Command::Change(it)) if it.replaces == view.epoch);
        let is_void =
            |slot: Slot| view.epoch != it.epoch.name && (self.committed.0 + 1..slot.0).any(ends_epoch);
        let (until, confirmed) =
            if after.led.is_some_and(|led| led.0 == view) { after.lease } else { self.lease };
        let may_serve = it.applied >= reported && (Some(now) < until || confirmed > oldest_read);
        done.iter().find_map(|effect| match *effect {
            Effect::Persist(Record::Committed(slot) | Record::Learnt { slot, .. }) if slot > self.told => {
                (slot > self.chosen || is_void(slot)).then_some(Guard::Choose(slot))
            }
            Effect::Deliver(Delivery::Serve(_)) if !may_serve => Some(Guard::Serve),
            _ => None,
        })
    }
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
            Allowed::of_input(&replica, &Input::Receive { from: OTHER, incarnation: 0, message }).err()
        };
        assert_eq!([2, 7].map(check), [None, Some(Violation::Contradiction(OTHER, Slot(2)))]);
    }

    #[test]
    fn a_fallen_promise_and_a_slot_applied_past_a_gap_are_violations() {
        let (mut replica, view) = (start(three()), View::new(1, OTHER));
        let (allowed, fell) = (Allowed::of(&replica), Violation::PromiseFell(view, View::NONE));
        assert_eq!(allowed.check(&replica), None);
        assert_eq!(Allowed { promised: view, ..allowed }.check(&replica), Some(fell));
        replica.applied = Slot(2);
        assert_eq!(allowed.check(&replica), Some(Violation::AppliedPastGap(Slot(2), Slot::NONE)));
    }
}
