//! A barrier finds a slot above every slot that was chosen when the barrier began. It does so by opening a session, which changes no
//! state machine and which every release understands.

use spec::{Command, LocalTime, Outcome, Slot, Span};

use super::Done;
use super::executor::Taken;
use crate::handlers::payload::Payload;

pub(crate) enum Purpose {
    Backup(Done<Taken>),
    /// The applier is to learn where the log ends.
    FindEnd,
}

struct Barrier {
    nonce: u64,
    purpose: Purpose,
    /// None while it is pending at the replica.
    due: Option<LocalTime>,
}

#[derive(Default)]
pub(crate) struct Barriers(Vec<Barrier>);

impl Barriers {
    pub(crate) fn push(&mut self, nonce: u64, purpose: Purpose) {
        self.0.retain(|it| !matches!(&it.purpose, Purpose::Backup(done) if done.is_closed()));
        self.0.push(Barrier { nonce, purpose, due: Some(LocalTime(i64::MIN)) });
    }

    pub(super) fn next(&self) -> Option<LocalTime> {
        self.0.iter().filter_map(|it| it.due).min()
    }

    /// A command to submit at `now`, if there is one.
    pub(super) fn take(&mut self, now: LocalTime) -> Option<Command<Payload>> {
        self.0.iter_mut().find_map(|barrier| {
            barrier.due.take_if(|at| *at <= now).map(|_| Command::Open { nonce: barrier.nonce })
        })
    }

    /// Gives up all barriers.
    pub(crate) fn drain(&mut self) -> impl Iterator<Item = Purpose> {
        self.0.drain(..).map(|it| it.purpose)
    }

    /// Handles the outcome of a barrier's request. Returns the barrier's purpose and slot if it got a slot, and otherwise retries later.
    pub(super) fn on_outcome(
        &mut self,
        nonce: u64,
        outcome: Outcome,
        now: LocalTime,
        pause: Span,
    ) -> Option<(Purpose, Slot)> {
        let place = self.0.iter().position(|it| it.nonce == nonce)?;
        self.0[place].due = Some(now + pause);
        let Outcome::Opened(session) = outcome else { return None };
        Some((self.0.remove(place).purpose, session.0))
    }
}
