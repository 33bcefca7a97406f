//! Probes for each limit and queue of the handlers, and for things that happen more than once. They read only the acting server.

use spec::{Delivery, DiskLoss, Effect, Leading, Message, Outcome, Role, Slot};

use super::{Probe, Witness};
use crate::scope::Value;
use crate::state::Node;
use crate::step::Input;

/// The probes for limits, queues and repetitions.
pub const LIMITS: &[Probe] = &[
    Probe {
        name: "a request waits for the window",
        witnessed: |step| {
            let window = step.is().replica.config().window;
            leading(step.is()).is_some_and(|is| !is.pending.is_empty() && is.proposals.len() >= window)
        },
    },
    Probe {
        name: "a request waits for bytes of the window",
        witnessed: |step| {
            let window = step.is().replica.config().window;
            leading(step.is()).is_some_and(|is| !is.pending.is_empty() && is.proposals.len() < window)
        },
    },
    Probe {
        name: "a request that waited is proposed",
        witnessed: |step| {
            step.goes_on_leading().is_some_and(|(was, is)| is.pending.len() < was.pending.len())
        },
    },
    Probe {
        name: "a forwarded request finds the queue full",
        witnessed: |step| match (step.message(), leading(step.is())) {
            (Some(Message::Forward(command)), Some(is)) => {
                is.pending.len() >= step.is().replica.config().waiting_max
                    && command.request().is_some_and(|request| !is.unapplied.contains(&request))
            }
            _ => false,
        },
    },
    Probe { name: "a client is told that the server is busy", witnessed: |step| step.answers(Outcome::Busy) },
    Probe {
        name: "a read finds the queue full",
        witnessed: |step| {
            step.input == Input::Read
                && step.goes_on_leading().is_some()
                && step.delivers(|delivery| matches!(delivery, Delivery::Refuse { .. }))
        },
    },
    Probe {
        name: "an update of an evicted session is refused",
        witnessed: |step| step.answers(Outcome::NoSession),
    },
    Probe {
        name: "a new leader holds proposals back",
        witnessed: |step| leading(step.is()).is_some_and(|is| is.unsent.is_some()),
    },
    Probe {
        name: "a proposal that was held back is sent",
        witnessed: |step| {
            step.goes_on_leading().and_then(|(was, _)| was.unsent).is_some_and(|unsent| {
                step.sends(|sent| matches!(sent, Message::Propose { slot, .. } if *slot == unsent))
            })
        },
    },
    Probe {
        name: "a proposal is too many slots ahead",
        witnessed: |step| {
            step.ignored_ahead().is_some_and(|ahead| ahead > step.is().replica.config().slots_ahead_max)
        },
    },
    Probe {
        name: "a proposal is too many bytes ahead",
        witnessed: |step| {
            step.ignored_ahead().is_some_and(|ahead| ahead <= step.is().replica.config().slots_ahead_max)
        },
    },
    Probe {
        name: "a promise has no room for a chosen value",
        witnessed: |step| {
            let base = step.is().replica.history().base();
            step.sends(|sent| match sent {
                Message::Promise { committed, reports, above, up_to, .. } if *above >= base => {
                    let chosen = reports.iter().filter(|report| report.slot <= *committed).count();
                    above.0 + (chosen as u64) < committed.min(up_to).0
                }
                _ => false,
            })
        },
    },
    Probe {
        name: "a candidate asks for the rest of a promise",
        witnessed: |step| {
            matches!(step.message(), Some(Message::Promise { more: true, .. }))
                && step.sends(|sent| matches!(sent, Message::Prepare { hears: true, .. }))
        },
    },
    Probe {
        name: "a promise is sent in three parts",
        witnessed: |step| step.count_sent(|sent| matches!(sent, Message::Promise { .. })) >= 3,
    },
    Probe {
        name: "the middle part of a promise arrives first",
        witnessed: |step| match (step.input, step.was().replica.role()) {
            (Input::Deliver(part), Role::Preparing(was)) => {
                let Message::Promise { view, committed, above, up_to, .. } = part.message else {
                    return false;
                };
                let known = committed.max(step.was().replica.history().committed());
                let first = !was.reported.contains_key(&part.from) && !was.promises.contains_key(&part.from);
                view == was.view && first && above > known && up_to < Slot::LAST
            }
            _ => false,
        },
    },
    Probe {
        name: "chosen values are sent in parts",
        witnessed: |step| step.count_sent(|sent| matches!(sent, Message::Commit { .. })) >= 2,
    },
    Probe {
        name: "an answer has no room for a chosen value",
        witnessed: |step| {
            let Some(&Message::CatchUp { last, .. }) = step.message() else { return false };
            let ends = step.sent().filter_map(|sent| match sent {
                Message::Commit { first, commands } => Some(Slot(first.0 + commands.len() as u64)),
                _ => None,
            });
            ends.max().is_some_and(|next| next <= last && step.is().replica.history().is_committed(next))
        },
    },
    Probe {
        name: "a server that lost its disk is told in pieces",
        witnessed: |step| {
            matches!(step.message(), Some(Message::DiskLoss(DiskLoss::Told { next: Some(_), .. })))
                && step.sends(|sent| matches!(sent, Message::DiskLoss(DiskLoss::Tell { .. })))
        },
    },
    Probe {
        name: "a lease request is given up for a newer one",
        witnessed: |step| {
            step.goes_on_leading().is_some_and(|(was, is)| {
                let oldest =
                    |leading: &Leading<Value>| leading.lease.rounds.front().map(|round| round.number);
                let full = !was.lease.rounds.is_empty() && was.lease.rounds.len() == is.lease.rounds.len();
                step.input == Input::Renew && full && oldest(was) < oldest(is)
            })
        },
    },
    Probe {
        name: "a leader that no quorum answers resigns",
        witnessed: |step| step.resigns_on_renewal().is_some_and(has_given_up_a_round),
    },
    Probe {
        name: "a stalled leader prepares a higher view",
        witnessed: |step| {
            step.input == Input::Renew
                && step.was().leads()
                && matches!(step.is().replica.role(), Role::Preparing(is) if is.stalled)
        },
    },
    Probe {
        name: "a stalled leader that is not heard resigns",
        witnessed: |step| {
            step.resigns_on_renewal().is_some_and(|was| !was.stalled && !has_given_up_a_round(was))
        },
    },
    Probe {
        name: "a leader that stalls again resigns",
        witnessed: |step| {
            step.resigns_on_renewal().is_some_and(|was| was.stalled && !has_given_up_a_round(was))
        },
    },
    Probe {
        name: "a server has more gaps than it asks about",
        witnessed: |step| {
            let history = step.is().replica.history();
            let asked = step.sent().filter_map(|sent| match sent {
                Message::CatchUp { last, .. } => Some(last.0),
                _ => None,
            });
            let held = |slot| history.entry(Slot(slot)).is_some();
            let gap_above = |last: u64| {
                (last..history.last().0)
                    .skip(1)
                    .any(|slot| !held(slot) && history.is_committed(Slot(slot + 1)))
            };
            step.input == Input::CatchUp && asked.max().is_some_and(gap_above)
        },
    },
    Probe {
        name: "a server stops asking for chosen values",
        witnessed: |step| {
            let (was, is) = (&step.was().replica, &step.is().replica);
            let lacks = is.history().last() == is.history().committed();
            step.input == Input::CatchUp && lacks && was != is && step.sent().next().is_none()
        },
    },
    Probe {
        name: "a server that lost its disk waits its longest",
        witnessed: |step| {
            let (was, is) = (step.was().replica.recovering(), step.is().replica.recovering());
            step.input == Input::Retry && was.is_some_and(|was| was.until.is_none()) && was == is
        },
    },
    Probe {
        name: "two reads wait at one server",
        witnessed: |step| leading(step.is()).is_some_and(|is| is.reads.len() >= 2),
    },
    Probe {
        name: "a read is served and a later one waits",
        witnessed: |step| step.serves() && leading(step.is()).is_some_and(|is| !is.reads.is_empty()),
    },
    Probe {
        name: "a crash takes a waiting read with it",
        witnessed: |step| step.restarts() && leading(step.was()).is_some_and(|was| !was.reads.is_empty()),
    },
    Probe {
        name: "a second snapshot replaces the first",
        witnessed: |step| {
            let base = |node: &Node| node.replica.history().base();
            Slot::NONE < base(step.was()) && base(step.was()) < base(step.is())
        },
    },
    Probe { name: "a server crashes a second time", witnessed: |step| step.is().crashes >= 2 },
    Probe { name: "a server loses a second disk", witnessed: |step| step.is().wipes >= 2 },
    Probe {
        name: "a server leads a second view",
        witnessed: |step| step.establishes() && step.is().elections >= 2,
    },
    Probe {
        name: "the members change a second time",
        witnessed: |step| {
            let epoch = |node: &Node| node.replica.epoch().name;
            Slot::NONE < epoch(step.was()) && epoch(step.was()) < epoch(step.is())
        },
    },
    Probe {
        name: "a bundle is applied",
        witnessed: |step| {
            let new = step.is().applied.get(step.was().applied.len()..).unwrap_or_default();
            new.windows(2).any(|pair| pair[0].0 == pair[1].0)
        },
    },
    Probe {
        name: "an update follows a bundle",
        witnessed: |step| {
            let (was, is) = (&step.was().replica, &step.is().replica);
            let is_update =
                is.history().committed_command(is.applied()).is_some_and(|it| !it.updates().is_empty());
            was.number() > was.applied() && is.applied() > was.applied() && is_update
        },
    },
];

fn leading(node: &Node) -> Option<&Leading<Value>> {
    match node.replica.role() {
        Role::Leading(leading) => Some(leading),
        Role::Follower | Role::Preparing(_) => None,
    }
}

/// Whether more requests are unanswered than a leader keeps count of.
fn has_given_up_a_round(leading: &Leading<Value>) -> bool {
    leading.lease.requested.saturating_sub(leading.lease.confirmed) > leading.lease.rounds.len() as u64
}

impl Witness<'_> {
    /// The leader before and after, if it stays in its view.
    fn goes_on_leading(&self) -> Option<(&Leading<Value>, &Leading<Value>)> {
        leading(self.was()).zip(leading(self.is())).filter(|(was, is)| was.view == is.view)
    }

    /// The leader before, if its renewal timer makes it step down.
    fn resigns_on_renewal(&self) -> Option<&Leading<Value>> {
        let follows = matches!(self.is().replica.role(), Role::Follower);
        leading(self.was()).filter(|_| self.input == Input::Renew && follows)
    }

    fn answers(&self, with: Outcome) -> bool {
        self.delivers(|delivery| matches!(delivery, Delivery::Answer { outcome, .. } if *outcome == with))
    }

    fn count_sent(&self, what: impl Fn(&Message<Value>) -> bool) -> usize {
        self.sent().filter(|sent| what(sent)).count()
    }

    /// How far above the committed slot a proposal is that a voting server leaves without any answer.
    fn ignored_ahead(&self) -> Option<u64> {
        let Input::Deliver(envelope) = self.input else { return None };
        let Message::Propose { view, slot, .. } = envelope.message else { return None };
        let replica = &self.is().replica;
        let noted = replica.durable().incarnation_of(self.server, envelope.from);
        let takes_part = replica.recovering().is_none() && replica.repairing().is_none();
        let heard = takes_part && view.epoch == replica.epoch().name && envelope.incarnation >= noted;
        let silent = !self.local.effects.iter().any(|effect| matches!(effect, Effect::Send { .. }));
        slot.0.checked_sub(replica.history().committed().0).filter(|_| heard && silent)
    }
}
