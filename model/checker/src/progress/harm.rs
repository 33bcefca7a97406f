//! Makes a schedule that violates safety short enough to read.
//!
//! Safety must hold whatever is lost and whenever an armed timer fires. So any input can be left out of such a schedule, and so can
//! any unit of time, as long as each message that arrives was sent.

use std::collections::BTreeMap;
use std::mem::discriminant;

use spec::{ServerId, Slot};

use super::safety::{self, AGREEMENT};
use super::schedule::Given;
use super::servers::{Servers, StateId};
use super::{Liveness, Reason};
use crate::state::{Choice, MessageRef, Node};
use crate::step::Input;
use crate::step::timers::{TIMERS, is_armed};

/// An input at a server. `None` is a unit of time on every clock.
type Move = Option<(ServerId, Input)>;

/// A run whose last input violates safety.
pub(super) struct Harm {
    pub(super) reason: Reason,
    pub(super) given: Vec<Given>,
    /// Every server before the last input.
    pub(super) before: Vec<StateId>,
    moves: Vec<Move>,
}

/// Repeats parts of a schedule.
pub(super) struct Shortener<'a> {
    pub(super) liveness: &'a Liveness,
    pub(super) servers: &'a mut Servers,
    /// Every server at the start of the schedule, with the timers that are armed there.
    pub(super) starts: Vec<(StateId, [bool; TIMERS.len()])>,
    /// What was chosen before the schedule.
    pub(super) chosen: &'a BTreeMap<Slot, Choice>,
}

/// Which timers a server has armed.
pub(super) fn armed(node: &Node) -> [bool; TIMERS.len()] {
    TIMERS.map(|(timer, _)| is_armed(node, timer))
}

impl Shortener<'_> {
    /// Leaves out moves until every one is needed. `None` if the schedule violates no safety property.
    pub(super) fn shorten(&mut self, given: &[Given], reason: Reason) -> Option<Harm> {
        let reason = match reason {
            Reason::Unsafe(_) | Reason::Panic(..) => reason,
            // A chosen value is also missing where another has taken its place.
            Reason::Lost(_) if self.liveness.checks(AGREEMENT) => Reason::Unsafe(AGREEMENT),
            _ => return None,
        };
        let (mut moves, mut now) = (Vec::new(), 0);
        for given in given {
            moves.extend((std::mem::replace(&mut now, given.time)..given.time).map(|_| None));
            moves.push(Some((given.server, given.input)));
        }
        let mut best = self.perform(&moves, reason)?;
        let mut size = best.moves.len().div_ceil(2);
        while size > 0 {
            let (length, mut from) = (best.moves.len(), 0);
            while from < best.moves.len() {
                let rest = best.moves.get(from + size..).unwrap_or_default();
                match self.perform(&[&best.moves[..from], rest].concat(), reason) {
                    Some(shorter) => best = shorter,
                    None => from += size,
                }
            }
            size = if best.moves.len() < length { size } else { size / 2 };
        }
        Some(best)
    }

    /// Makes the moves that are possible, up to the violation.
    fn perform(&mut self, moves: &[Move], reason: Reason) -> Option<Harm> {
        let (mut states, mut armed): (Vec<_>, Vec<_>) = self.starts.iter().copied().unzip();
        let (mut sent, mut given, mut made, mut time) = (Vec::new(), Vec::new(), Vec::new(), 0);
        for &next in moves {
            let Some((server, input)) = next else {
                for state in states.iter_mut().filter(|_| self.liveness.scope.lease.is_some()) {
                    let place = self.servers.step(self.liveness, *state, Input::Tick(1));
                    *state = self.servers.edge(place).to;
                }
                made.push(None);
                time += 1;
                continue;
            };
            let at = usize::from(server.0);
            let possible = match (input, TIMERS.iter().position(|&(_, fires)| fires == input)) {
                (_, Some(timer)) => std::mem::take(&mut armed[at][timer]).then_some(input),
                (Input::Deliver(message), _) => alike(&sent, message).map(Input::Deliver),
                (Input::Compact, _) => self.servers.standing(states[at]).can_compact.then_some(input),
                _ => Some(input),
            };
            let Some(input) = possible else { continue };
            made.push(Some((server, input)));
            given.push(Given { time, server, state: states[at], input });
            let place = self.servers.step(self.liveness, states[at], input);
            let edge = self.servers.edge(place);
            let wrong = edge.wrong.filter(|&wrong| {
                wrong == reason || matches!((wrong, reason), (Reason::Panic(..), Reason::Panic(..)))
            });
            if wrong.is_some() || self.violates(reason, edge.to, &states, at) {
                return Some(Harm { reason: wrong.unwrap_or(reason), given, before: states, moves: made });
            }
            states[at] = edge.to;
            armed[at].iter_mut().zip(edge.arms).for_each(|(is_armed, after)| *is_armed |= after > 0);
            sent.extend(self.servers.sent[edge.sent.clone()].iter().map(|mail| mail.message));
        }
        None
    }

    /// Whether the server at `at`, in its new state, does this harm together with another or with what was chosen.
    fn violates(&self, reason: Reason, new: StateId, states: &[StateId], at: usize) -> bool {
        let Reason::Unsafe(property) = reason else { return false };
        let facts = |state: StateId| self.servers.standing(state).facts;
        let replaces =
            |(slot, value): &(Slot, Choice)| self.chosen.get(slot).is_some_and(|old| !old.agrees(*value));
        let mut others = states.iter().enumerate().filter(|&(other, _)| other != at);
        (property == AGREEMENT && facts(new).committed.iter().any(replaces))
            || others.any(|(_, &other)| {
                safety::violated(facts(new), facts(other), |name| name == property).is_some()
            })
    }
}

/// This message if it was sent, or else the latest of its kind on its link: a move that was left out may have changed a number in it.
fn alike(sent: &[MessageRef], message: MessageRef) -> Option<MessageRef> {
    let kind = |message: &MessageRef| (message.from, message.to, discriminant(&message.message));
    let latest = || sent.iter().copied().rfind(|other| kind(other) == kind(&message));
    sent.contains(&message).then_some(message).or_else(latest)
}
