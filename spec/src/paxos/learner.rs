//! Learning chosen values, applying them in order, and reconciliation (Figure 5.6, Commit; 4.3.5).

use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use crate::durable::Durable;
use crate::extensions::bundle::numbered;
use crate::replica::{Replica, Role};
use crate::rules::{Admission, Mistake, Rules};
use crate::types::command::{Command, Outcome, RequestId, SessionId, Update, Value};
use crate::types::config::Config;
use crate::types::effect::{Delivery, Effects, Timer};
use crate::types::history::{Entry, Slot};
use crate::types::message::Message;
use crate::types::record::Record;
use crate::types::time::{LocalTime, Span};
use crate::types::view::{ServerId, View};

/// How many questions for chosen values leave at once.
const QUESTIONS_MAX: usize = 32;
/// How often they are repeated in vain before this server waits until it hears again what is chosen.
const REPEATS_MAX: u8 = 6;

/// The state of a server that asks for missing chosen values.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(crate) struct CatchingUp {
    /// `committedSeq` when it asked last.
    pub committed: Slot,
    /// How often the wait for answers has been doubled.
    pub backoff: u8,
}

impl<V: Value, R: Rules> Replica<V, R> {
    /// Figure 5.6, acceptor: upon receiving Commit; also the reply to a CatchUp.
    pub(crate) fn on_commit(
        &mut self,
        first: Slot,
        commands: Vec<Command<V>>,
        now: LocalTime,
        effects: &mut Effects<V>,
    ) {
        let committed = self.durable.history.committed();
        for (slot, command) in (first.0..).map(Slot).zip(commands) {
            self.learn(slot, command, effects);
        }
        if self.durable.history.committed() > committed {
            self.recover_after_values(effects);
        }
        self.advance_committed(now, effects);
    }

    /// Notes one chosen value that came with its slot.
    pub(crate) fn learn(&mut self, slot: Slot, command: Command<V>, effects: &mut Effects<V>) {
        if self.durable.history.is_committed(slot) {
            return;
        }
        if self.is_refuted(slot, &command) {
            self.step_down(effects);
        }
        self.persist(Record::Learnt { slot, command }, effects);
    }

    /// Whether this server leads and has proposed something else for the slot than was chosen.
    fn is_refuted(&self, slot: Slot, learnt: &Command<V>) -> bool {
        let Role::Leading(leading) = &self.role else { return false };
        self.rules.refutes(leading.proposals.get(&slot).map(|proposal| &proposal.command), Some(learnt))
    }

    /// The leader of `view` says that every slot up to `up_to` is chosen.
    pub(crate) fn on_committed(&mut self, view: View, up_to: Slot, now: LocalTime, effects: &mut Effects<V>) {
        if up_to <= self.durable.history.committed() {
            return; // The usual case: every proposal says so.
        }
        self.learn_marked(view, up_to, now, effects);
        if self.durable.history.committed() < up_to {
            self.arm_catch_up(0, effects); // What is missing may be late, and not lost.
        }
    }

    pub(crate) fn learn_marked(&mut self, view: View, up_to: Slot, now: LocalTime, effects: &mut Effects<V>) {
        let history = &self.durable.history;
        let (mut learnt, mut is_refuted) = (None, false);
        for slot in (history.committed().next().0..=up_to.0).map(Slot) {
            let chosen = history.entry(slot).filter(|it| it.committed || self.rules.may_learn(it.view, view));
            let Some(entry) = chosen else { break };
            is_refuted = is_refuted || self.is_refuted(slot, &entry.command);
            learnt = Some(slot);
        }
        if let Some(slot) = learnt {
            if is_refuted {
                self.step_down(effects);
            }
            self.persist(Record::Committed(slot), effects);
            self.advance_committed(now, effects);
        }
    }

    /// Asks a server that has committed more for what is missing here (4.3.5).
    pub(crate) fn reconcile(&mut self, from: ServerId, committed: Slot, effects: &mut Effects<V>) {
        let own = self.durable.history.committed();
        if committed > own && from != self.config.me {
            let first = own.next();
            let held = self.held_above(first).next();
            let last = held.map_or(Slot::LAST, |held| Slot(held.0 - 1));
            effects.send_at_once(from, Message::CatchUp { first, last }); // A question promises nothing.
            self.arm_catch_up(0, effects);
        }
    }

    pub(crate) fn arm_catch_up(&self, backoff: u8, effects: &mut Effects<V>) {
        let first = Span((self.config.retry_interval.0 / 4).max(1));
        effects.arm(Timer::CatchUp, first.times(1 << backoff), Span::ZERO);
    }

    /// Asks again for the missing values, until none is missing. The wait shrinks after an answer, and grows after none. A follower asks
    /// the leader, and a leader asks the others in turn.
    pub(crate) fn on_catch_up_timeout(&mut self, effects: &mut Effects<V>) {
        let committed = self.durable.history.committed();
        let backoff = match self.catching_up.take() {
            None => 0,
            Some(asked) if asked.committed < committed => asked.backoff.saturating_sub(1),
            Some(asked) => asked.backoff + 1,
        };
        let heard = if self.lacks_an_epoch() { self.seen } else { self.durable.promised };
        let leader = Some(heard.leader).filter(|&leader| leader != self.config.me);
        let asked = leader.or_else(|| self.others().nth(usize::from(backoff) % self.others().count().max(1)));
        let gaps: Vec<_> = self.gaps().take(QUESTIONS_MAX).collect();
        if let Some(to) = asked.filter(|_| backoff < REPEATS_MAX && !gaps.is_empty()) {
            for (first, last) in gaps {
                effects.send_at_once(to, Message::CatchUp { first, last }); // A question promises nothing.
            }
            self.catching_up = Some(CatchingUp { committed, backoff });
            self.arm_catch_up(backoff, effects);
        }
    }

    /// The slots above `slot` that this server need not ask for. They include its votes in the promised view, whose leader will say
    /// whether they are chosen, unless the epoch of that view is over.
    fn held_above(&self, slot: Slot) -> impl Iterator<Item = Slot> + '_ {
        let Durable { history, promised, .. } = &self.durable;
        let is_over = self.lacks_an_epoch();
        let is_held = move |entry: &Entry<V>| entry.committed || (!is_over && entry.view == *promised);
        history.above(slot).filter(move |(_, entry)| is_held(entry)).map(|(slot, _)| slot)
    }

    /// The first and the last slot of each gap in what this server holds above its committed slots. If it holds nothing there, the one
    /// gap has no end.
    fn gaps(&self) -> impl Iterator<Item = (Slot, Slot)> + '_ {
        let committed = self.durable.history.committed();
        let mut next = committed.next();
        let mut ends = self.held_above(committed).peekable();
        let unheard_of = ends.peek().is_none().then_some((next, Slot::LAST));
        let gaps = ends.map(move |end| (core::mem::replace(&mut next, end.next()), end));
        unheard_of
            .into_iter()
            .chain(gaps.filter(|(first, end)| first < end).map(|(first, end)| (first, Slot(end.0 - 1))))
    }

    /// Reconciliation, at the server that is asked: sends as many chosen values as fit, or offers a snapshot that covers them. The values
    /// go in small parts, so that a lost datagram costs little.
    pub(crate) fn on_catch_up(&mut self, from: ServerId, first: Slot, last: Slot, effects: &mut Effects<V>) {
        let history = &self.durable.history;
        let first = first.max(Slot(1));
        if first <= history.base() {
            self.offer_snapshot(from, effects);
            return;
        }
        // A question without an end begins just above what its sender has committed.
        if last == Slot::LAST && first > history.committed().next() && !self.rules.has(Mistake::NeverAsksBack)
        {
            effects.send_at_once(from, self.catch_up_request()); // A question promises nothing.
        }
        let Config { catch_up_max, part_bytes, .. } = self.config;
        let mut has_room = self.config.has_room();
        let chosen = (first.0..=last.min(history.last()).0)
            .map_while(|slot| history.entry(Slot(slot)).filter(|held| self.rules.may_pass_on(held.committed)))
            .map(|held| &held.command)
            .take_while(|command| has_room(command.size_bytes()));
        let (mut parts, mut bytes) = (Vec::<(Slot, Vec<Command<V>>)>::new(), 0);
        for (slot, command) in (first.0..).map(Slot).zip(chosen) {
            bytes += command.size_bytes();
            match parts.last_mut() {
                Some((_, part)) if part.len() < catch_up_max && bytes <= part_bytes => {
                    part.push(command.clone());
                }
                _ => {
                    bytes = command.size_bytes();
                    parts.push((slot, Vec::from([command.clone()])));
                }
            }
        }
        for (first, commands) in parts {
            // At once: what is chosen is chosen, whatever this server has written.
            effects.send_at_once(from, Message::Commit { first, commands });
        }
        self.prepare_again(from, first, effects);
    }

    /// Hands committed slots to the state machine, in order and without gaps.
    pub(crate) fn apply_committed(&mut self, effects: &mut Effects<V>) {
        while let Some((slot, command)) = self.next_to_apply() {
            self.applied = slot;
            self.apply(slot, &command, effects);
        }
    }

    fn next_to_apply(&self) -> Option<(Slot, Command<V>)> {
        let (slot, held) = self.durable.history.first_above(self.applied)?;
        let ready = held.committed && self.rules.may_apply(self.applied, slot);
        ready.then(|| (slot, held.command.clone()))
    }

    fn apply(&mut self, slot: Slot, command: &Command<V>, effects: &mut Effects<V>) {
        match command {
            Command::NoOp => {}
            &Command::Open { nonce } => {
                let evicted = self.sessions.open(slot, self.config.sessions_max);
                evicted.into_iter().for_each(|session| effects.deliver(Delivery::Evict(session)));
                self.end_request(RequestId::Open { nonce }, Outcome::Opened(SessionId(slot)), effects);
            }
            Command::Change(change) => {
                let outcome = self.apply_change(slot, change, effects);
                self.end_request(RequestId::Change { nonce: change.nonce }, outcome, effects);
            }
            Command::Update(_) | Command::Bundle(_) => {
                for (number, update) in numbered(self.sessions.number(slot), command) {
                    let outcome = self.apply_update(number, update, effects);
                    self.end_request(update.request(), outcome, effects);
                }
                self.sessions.add_surplus(command.surplus());
            }
        }
    }

    fn end_request(&mut self, request: RequestId, outcome: Outcome, effects: &mut Effects<V>) {
        if let Role::Leading(leading) = &mut self.role {
            leading.unapplied.remove(&request);
        }
        if self.waiting.remove(&request) {
            effects.answer(request, outcome);
        }
    }

    fn apply_update(&mut self, number: Slot, update: &Update<V>, effects: &mut Effects<V>) -> Outcome {
        let &Update { session, sequence, ref value } = update;
        match self.rules.admit(self.sessions.last(session), sequence) {
            Admission::Fresh => {
                self.sessions.applied(session, sequence, number, self.config.sessions_max);
                effects.deliver(Delivery::Apply { slot: number, session, sequence, value: value.clone() });
                Outcome::Applied
            }
            Admission::Repeat => Outcome::Applied,
            Admission::Stale => Outcome::Stale,
            Admission::Unknown => Outcome::NoSession,
        }
    }
}

#[cfg(test)]
mod tests {
    use core::assert_matches;

    use super::*;
    use crate::testing::{
        NOW, OTHER, THIRD, armed, commit, fire, give, leader, open, prepare, propose, sent, start, three,
    };
    use crate::types::effect::Effect;

    const VIEW: View = View::new(1, OTHER);

    /// The first and the last slot of each question among the effects.
    fn asked(effects: &[Effect<u8>]) -> Vec<(u64, u64)> {
        let questions = sent(effects).into_iter().filter_map(|(to, message)| match message {
            Message::CatchUp { first, last } if to == OTHER => Some((first.0, last.0)),
            _ => None,
        });
        questions.collect()
    }

    fn committed(up_to: u64) -> Message<u8> {
        Message::Committed { view: VIEW, up_to: Slot(up_to) }
    }

    /// A server that has voted for slots 3 and 6, and hears that those up to 7 are chosen.
    fn lagging() -> Replica<u8> {
        let mut replica = start(three());
        [3, 6].into_iter().for_each(|slot| _ = give(&mut replica, OTHER, propose(VIEW, slot, open(slot))));
        let effects = give(&mut replica, OTHER, committed(7));
        assert_matches!(
            effects[..],
            [Effect::Arm { timer: Timer::CatchUp, .. }],
            "what is missing may be late"
        );
        replica
    }

    #[test]
    fn a_server_asks_for_each_gap_and_for_nothing_that_it_holds() {
        let mut replica = lagging();
        assert_eq!(asked(&fire(&mut replica, Timer::CatchUp, NOW)), [(1, 2), (4, 5)]);
        give(&mut replica, OTHER, commit(4, [open(4), open(5)]));
        give(&mut replica, OTHER, commit(1, [open(1)]));
        assert_eq!(asked(&fire(&mut replica, Timer::CatchUp, NOW)), [(2, 2)]);
        give(&mut replica, OTHER, commit(2, [open(2)]));
        assert_eq!(
            fire(&mut replica, Timer::CatchUp, NOW),
            [],
            "the leader will say that the others are chosen"
        );
        give(&mut replica, OTHER, committed(7));
        assert_eq!(replica.history().committed(), Slot(6));
        assert_eq!(asked(&fire(&mut replica, Timer::CatchUp, NOW)), [(7, u64::MAX)]);
    }

    #[test]
    fn a_renewal_makes_a_server_ask_at_once_for_its_first_gap() {
        let renew = Message::Renew { view: VIEW, round: 1, term: Span::ZERO, committed: Slot(7) };
        assert_eq!(asked(&give(&mut lagging(), OTHER, renew)), [(1, 2)]);
    }

    #[test]
    fn a_server_asks_for_slots_that_it_voted_for_in_an_older_view() {
        let mut replica = lagging();
        give(&mut replica, OTHER, prepare(View::new(2, OTHER), 0));
        assert_eq!(asked(&fire(&mut replica, Timer::CatchUp, NOW)), [(1, u64::MAX)]);
    }

    #[test]
    fn a_follower_asks_its_leader_and_a_leader_asks_the_others_in_turn() {
        let receivers = |mut replica| [(); 3].map(|()| sent(&fire(&mut replica, Timer::CatchUp, NOW))[0].0);
        assert_eq!(receivers(lagging()), [OTHER; 3]);
        assert_eq!(receivers(leader(three())), [OTHER, THIRD, OTHER]);
    }

    #[test]
    fn a_server_waits_a_quarter_of_the_retry_interval_for_a_chosen_value_that_it_lacks() {
        let mut replica = start(Config { retry_interval: Span(40), ..three() });
        give(&mut replica, OTHER, propose(VIEW, 1, open(1)));
        let waits = |up_to| armed(&give(&mut replica, OTHER, committed(up_to)), Timer::CatchUp);
        assert_eq!([1, 2].map(waits), [None, Some(10)]);
    }

    /// How long a server waits for an answer when its timer runs out.
    fn waits(replica: &mut Replica<u8>) -> Option<i64> {
        armed(&fire(replica, Timer::CatchUp, NOW), Timer::CatchUp)
    }

    #[test]
    fn what_does_not_come_is_asked_for_ever_more_seldom_and_not_for_ever() {
        let mut replica = lagging();
        assert_eq!([(); 3].map(|()| waits(&mut replica)), [Some(1), Some(2), Some(4)]);
        give(&mut replica, OTHER, commit(1, [open(1)]));
        assert_eq!([(); 5].map(|()| waits(&mut replica)), [Some(2), Some(4), Some(8), Some(16), Some(32)]);
        assert_eq!([(); 2].map(|()| waits(&mut replica)), [None, Some(1)], "until it hears of them again");
    }

    /// The slots of each message by which four values of 24 bytes are sent to one that lacks them.
    fn passed_on(list_bytes: usize, part_bytes: usize) -> Vec<(u64, usize)> {
        let mut replica = start(Config { list_bytes, part_bytes, ..three() });
        give(&mut replica, OTHER, commit(1, (1..=4).map(open)));
        let answers = sent(&give(&mut replica, OTHER, Message::CatchUp { first: Slot(1), last: Slot(4) }));
        let parts = answers.into_iter().map(|(_, message)| match message {
            Message::Commit { first, commands } => (first.0, commands.len()),
            other => panic!("no answer: {other:?}"),
        });
        parts.collect()
    }

    #[test]
    fn a_question_is_answered_with_as_many_values_as_fit_in_parts() {
        let numbers =
            |list_bytes| passed_on(list_bytes, 1_000).iter().map(|&(_, values)| values).sum::<usize>();
        assert_eq!([1, 24, 25, 48, 49, 1_000].map(numbers), [1, 1, 1, 2, 2, 4]);
        assert_eq!(passed_on(1_000, 71), [(1, 2), (3, 2)]);
        assert_eq!(passed_on(1_000, 72), [(1, 3), (4, 1)]);
        assert_eq!(passed_on(1_000, 1), [(1, 1), (2, 1), (3, 1), (4, 1)]);
    }

    /// A server that voted in a view of another for what may be chosen in slot 1.
    fn voter(view: View) -> Replica<u8> {
        let mut replica = start(three());
        give(&mut replica, OTHER, propose(view, 1, open(7)));
        replica
    }

    #[test]
    fn a_mark_says_nothing_about_a_vote_of_another_view() {
        let mut replica = voter(View::new(1, OTHER));
        let mark = |view| Message::Committed { view, up_to: Slot(1) };
        give(&mut replica, THIRD, mark(View::new(2, THIRD)));
        assert_eq!(replica.history().committed(), Slot::NONE);
        give(&mut replica, OTHER, mark(View::new(1, OTHER)));
        assert_eq!(replica.history().committed_command(Slot(1)), Some(&open(7)));
    }

    #[test]
    fn a_vote_is_not_passed_on_as_a_chosen_value() {
        let mut replica = voter(View::new(1, OTHER));
        assert_eq!(give(&mut replica, THIRD, Message::CatchUp { first: Slot(1), last: Slot::LAST }), []);
    }
}
