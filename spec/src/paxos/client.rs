//! Clients (4.1, and the update timer of *Paxos for System Builders*): requests, forwarding over one hop, and reads.

use alloc::vec::Vec;

use crate::paxos::leader::ParkedRead;
use crate::replica::{Replica, Role};
use crate::rules::{Admission, Rules};
use crate::types::command::{Command, Outcome, RequestId, Value};
use crate::types::effect::{Delivery, Effects, ReadId, Timer};
use crate::types::message::Message;
use crate::types::time::{LocalTime, Span};
use crate::types::view::{ServerId, View};

impl<V: Value, R: Rules> Replica<V, R> {
    /// See [`Input::Submit`](crate::Input::Submit).
    pub(crate) fn submit(&mut self, command: Command<V>, effects: &mut Effects<V>) {
        match command {
            Command::Bundle(updates) => self.submit_bundle(&updates, effects),
            command => self.submit_with(command, Self::propose_pending, effects),
        }
    }

    /// Takes one request. `propose` is as in [`Self::enqueue_with`].
    pub(crate) fn submit_with(
        &mut self,
        command: Command<V>,
        propose: fn(&mut Self, &mut Effects<V>),
        effects: &mut Effects<V>,
    ) {
        let Some(request) = command.request() else { return };
        if let Some(outcome) = self.answered(&command) {
            effects.answer(request, outcome);
            return;
        }
        if self.waiting.contains(&request) {
            return;
        }
        if self.waiting.len() >= self.config.waiting_max {
            effects.answer(request, Outcome::Busy);
            return;
        }
        match self.role {
            Role::Leading(_) => {
                if !self.enqueue_with(command.clone(), propose, effects) {
                    effects.answer(request, Outcome::Busy);
                    return;
                }
            }
            // Proposed when the view is established; passed on if somebody else leads meanwhile.
            Role::Preparing(_) => self.arm_forward(effects),
            Role::Follower => match self.leader_hint() {
                Some(leader) => self.forward(leader, command.clone(), effects),
                None => {
                    effects.answer(request, Outcome::Redirect(View::NONE));
                    return;
                }
            },
        }
        self.waiting.insert(request, command, self.config.waiting_max);
    }

    /// The outcome of a request, if that is known already.
    pub(crate) fn answered(&self, command: &Command<V>) -> Option<Outcome> {
        let update = match command {
            Command::Update(update) => update,
            Command::Change(change) => return self.change_answered(change),
            Command::NoOp | Command::Open { .. } | Command::Bundle(_) => return None,
        };
        let last = self.sessions.last(update.session)?;
        match self.rules.admit(Some(last), update.sequence) {
            Admission::Repeat => Some(Outcome::Applied),
            Admission::Stale => Some(Outcome::Stale),
            Admission::Fresh | Admission::Unknown => None,
        }
    }

    /// Answers the clients of those waiting requests whose outcome has become known.
    pub(crate) fn answer_waiting(&mut self, effects: &mut Effects<V>) {
        let answered = |(request, command)| Some((request, self.answered(command)?));
        let answers: Vec<_> = self.waiting.iter().filter_map(answered).collect();
        for (request, outcome) in answers {
            self.waiting.remove(&request);
            effects.answer(request, outcome);
        }
    }

    /// Where requests may be sent: the leader of the promised view. None if that is this server, which would know if it led, or a
    /// server that is no longer a voter.
    #[must_use]
    pub fn leader_hint(&self) -> Option<ServerId> {
        let View { leader, .. } = Some(self.durable.promised).filter(|&promised| promised > View::NONE)?;
        (leader != self.config.me && self.epoch.membership.voters.contains(leader)).then_some(leader)
    }

    fn forward(&self, leader: ServerId, command: Command<V>, effects: &mut Effects<V>) {
        effects.send_at_once(leader, Message::Forward(command)); // Passing a request on promises nothing.
        self.arm_forward(effects);
    }

    /// Starts the forward timer if no request waits yet. Call it before the new request is added.
    fn arm_forward(&self, effects: &mut Effects<V>) {
        if self.waiting.is_empty() {
            effects.arm(Timer::Forward, self.config.forward_interval, Span::ZERO);
        }
    }

    /// Forwards the waiting requests again, to the current leader.
    ///
    /// A candidate forwards as well if its own acceptor has promised another view: while that leader keeps its lease
    /// the candidate is elected by nobody, and its clients would wait for as long.
    pub(crate) fn on_forward_timeout(&mut self, effects: &mut Effects<V>) {
        if self.waiting.is_empty() {
            return;
        }
        let leads = matches!(self.role, Role::Leading(_));
        if let Some(leader) = self.leader_hint().filter(|_| !leads) {
            for (_, command) in self.waiting.iter() {
                effects.send_at_once(leader, Message::Forward(command.clone())); // As in `forward`.
            }
        }
        effects.arm(Timer::Forward, self.config.forward_interval, Span::ZERO);
    }

    /// A new leader proposes what its own clients wait for.
    pub(crate) fn take_waiting(&mut self, effects: &mut Effects<V>) {
        let waiting: Vec<_> = self.waiting.iter().map(|(_, command)| command.clone()).collect();
        for command in waiting {
            self.enqueue(command, effects);
        }
    }

    /// Handles a request that another server has forwarded. That server answers the client when it applies the request.
    pub(crate) fn on_forward(&mut self, from: ServerId, command: Command<V>, effects: &mut Effects<V>) {
        let Some(request) = command.request() else { return };
        if self.answered(&command).is_some() {
            return; // Applied already; the sender learns it as it learns every chosen value.
        }
        match self.role {
            Role::Leading(_) => {
                self.enqueue(command, effects); // If the queue is full, the sender's timer sends it again.
            }
            Role::Preparing(_) => {} // Likewise.
            Role::Follower => {
                let view = self.leader_hint().map_or(View::NONE, |_| self.durable.promised);
                effects.send_at_once(from, Message::Redirect { request, view }); // Hearsay: it promises nothing.
            }
        }
    }

    /// Handles the refusal of a forwarded request by a server that does not lead. The client decides what to do.
    pub(crate) fn on_redirect(&mut self, request: RequestId, view: View, effects: &mut Effects<V>) {
        if matches!(self.role, Role::Follower) && self.waiting.remove(&request) {
            effects.answer(request, Outcome::Redirect(view));
        }
    }

    /// See [`Input::Read`](crate::Input::Read).
    pub(crate) fn read(&mut self, read: ReadId, now: LocalTime, effects: &mut Effects<V>) {
        match &mut self.role {
            Role::Leading(leading) if leading.reads.len() < self.config.waiting_max => {
                leading.reads.push_back(ParkedRead { read, after_round: leading.lease.requested });
                self.serve_reads(now, effects);
            }
            _ => {
                let view = self.leader_hint().map_or(View::NONE, |_| self.durable.promised);
                effects.deliver(Delivery::Refuse { read, view });
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use alloc::vec::Vec;

    use super::*;
    use crate::testing::{NOW, OTHER, at_once, give, leader, open, prepare, start, three, told};
    use crate::types::config::Config;
    use crate::types::effect::Effect;

    const VIEW: View = View::new(1, OTHER);

    /// A server that takes the other one for the leader.
    fn follower(config: Config) -> Replica<u8> {
        let mut replica = start(config);
        give(&mut replica, OTHER, prepare(VIEW, 0));
        replica
    }

    fn submit(replica: &mut Replica<u8>, nonce: u64) -> Vec<Effect<u8>> {
        told(|effects| replica.submit(open(nonce), effects))
    }

    #[test]
    fn the_forward_timer_runs_from_the_first_request_that_waits() {
        let mut replica = follower(three());
        let after = replica.config().forward_interval;
        let timer = Effect::Arm { timer: Timer::Forward, after, spread: Span::ZERO };
        let forward = |nonce| at_once(OTHER, Message::Forward(open(nonce)));
        assert_eq!(submit(&mut replica, 7), [forward(7), timer]);
        assert_eq!(submit(&mut replica, 8), [forward(8)]);
    }

    #[test]
    fn a_redirect_is_passed_on_for_a_request_that_waits_and_by_a_server_that_does_not_lead() {
        let request = RequestId::Open { nonce: 7 };
        let redirect = Message::Redirect { request, view: VIEW };
        let mut replica = follower(three());
        assert_eq!(give(&mut replica, OTHER, redirect.clone()), [], "nobody waits");
        submit(&mut replica, 7);
        let answer = Effect::Deliver(Delivery::Answer { request, outcome: Outcome::Redirect(VIEW) });
        assert_eq!(give(&mut replica, OTHER, redirect.clone()), [answer]);
        let mut replica = leader(three());
        submit(&mut replica, 7);
        assert_eq!(give(&mut replica, OTHER, redirect), [], "it decides itself");
        assert_eq!(replica.waiting().collect::<Vec<_>>(), [request]);
    }

    #[test]
    fn a_leader_parks_as_many_reads_as_may_wait() {
        let mut replica = leader(Config { waiting_max: 2, ..three() });
        let mut refused = |read| {
            let effects = told(|effects| replica.read(read, NOW, effects));
            effects.iter().any(|effect| matches!(effect, Effect::Deliver(Delivery::Refuse { .. })))
        };
        assert_eq!([1, 2, 3, 4].map(&mut refused), [false, false, true, true]);
    }
}
