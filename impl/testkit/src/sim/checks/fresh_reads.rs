//! Reads of the state that a program shares with its machine. At every event a thread of each server tries one, also between two
//! effects of a step. Its state must have every update that any caller had been told of.
//!
//! Another thread is paused between its check and its read, for as long as the check after the read would pass. What it reads then
//! must be as fresh, and must not be of a copy that is half restored or known to be wrong.

use leasehold_engine::host::freshness::Era;
use leasehold_engine::host::{Done, NodeError};
use leasehold_engine::support::clock::Clock;
use leasehold_engine::support::rng::Rng;
use leasehold_node::node::GROUP;
use spec::LocalTime;
use tokio::sync::oneshot::{self, Receiver};

use super::judge::Judge;
use crate::sim::hardware::machine::Machine;
use crate::sim::hardware::shared_state::SharedState;

/// The percentage of steps in which a program asks its server, if it does at all.
const ASKS_PERCENT: u64 = 5;

#[derive(Default)]
pub struct FreshReads {
    /// Draws when programs ask their servers. Without it they read only under a lease, which changes no run.
    pub asks: Option<Rng>,
    /// How many reads there were under a lease, and how many after a question to the server.
    pub at_once: u64,
    pub after_asking: u64,
    /// How many updates the callers know of, and those that they will: a step's answers arrive at its end.
    told: usize,
    told_later: Vec<(i64, usize)>,
    readers: Vec<Readers>,
}

type Answer = Receiver<Result<Era, NodeError>>;

/// One server's.
#[derive(Default)]
struct Readers {
    /// With what callers knew at the time of the question.
    asking: Option<(Answer, usize)>,
    /// Those that have passed their check: one under a lease, and one with the server's answer. Each has what callers knew before,
    /// and how often the copy had been restored.
    paused: [Option<(Era, usize, u64)>; 2],
}

struct Reading(LocalTime);

impl Clock for Reading {
    fn now(&self) -> LocalTime {
        self.0
    }
}

impl FreshReads {
    fn of(&mut self, server: usize) -> &mut Readers {
        self.readers.resize_with(self.readers.len().max(server + 1), Readers::default);
        &mut self.readers[server]
    }

    /// From the time `at` on, some caller knows of so many updates.
    pub(crate) fn tell(&mut self, at: i64, updates: usize) {
        if updates > self.told_later.last().map_or(self.told, |&(_, last)| last) {
            self.told_later.push((at, updates));
        }
    }

    /// Now and then, a question that a server is to be asked before its step.
    pub(crate) fn question(&mut self, server: usize) -> Option<Done<Era>> {
        let (asks, told) = (self.asks.as_mut()?.percent(ASKS_PERCENT), self.told);
        let asking = Some(&mut self.of(server).asking).filter(|it| asks && it.is_none())?;
        let (done, answer) = oneshot::channel();
        *asking = Some((answer, told));
        Some(done)
    }

    pub(crate) fn on_down(&mut self, server: usize) {
        *self.of(server) = Readers::default();
    }

    /// Lets every reader try. Returns how many updates callers know of now.
    pub(crate) fn check(
        &mut self,
        servers: &[Machine],
        is_known_wrong: impl Fn(usize) -> bool,
        now: i64,
        judge: &Judge,
    ) -> usize {
        let due = self.told_later.extract_if(.., |(at, _)| *at <= now).map(|(_, updates)| updates);
        self.told = due.fold(self.told, usize::max);
        for (index, server) in servers.iter().enumerate().filter(|(_, it)| it.process.is_some()) {
            let (mut hardware, told) = (server.hardware.borrow_mut(), self.told);
            let clock = Reading(hardware.local_time_at(now));
            let Some((freshness, state)) = hardware.shared.seen_at(now) else { continue };
            let readers = self.of(index);
            let at_once = freshness.begin_read(GROUP, &clock).map(|era| (era, told, state.restores));
            let answer = readers.asking.as_mut().filter(|_| server.busy_until <= now);
            let answer = answer.and_then(|(answer, told)| Some((answer.try_recv().ok()?, *told)));
            readers.asking.take_if(|_| answer.is_some());
            let answered = answer.and_then(|(answer, told)| Some((answer.ok()?, told, state.restores)));
            readers.paused = [at_once.or(readers.paused[0]), answered.or(readers.paused[1])];
            let passed = readers.paused.iter().flatten().filter(|&&(era, ..)| freshness.lasts(era));
            let Some(floor) = passed.clone().map(|&(_, told, _)| told).max() else { continue };
            let spans_restore = passed.clone().any(|&(.., restores)| restores != state.restores);
            self.at_once += u64::from(at_once.is_some());
            self.after_asking += u64::from(answered.is_some());
            let SharedState { updates, is_torn, .. } = *state;
            if is_torn || spans_restore || is_known_wrong(index) && server.busy_until <= now {
                judge.complain(|| {
                    format!("a fresh read at server {index} sees a copy that is half restored or disputed")
                });
            } else if updates < floor {
                judge.complain_of_stale_read(|| {
                    format!("a fresh read at server {index} is stale: it reflects {updates} updates, but clients had seen {floor} before it began")
                });
            }
            self.told = self.told.max(updates);
        }
        self.told
    }

    /// Whether a server has a question to answer. At a server without a copy, no reader collects the refusal.
    pub(crate) fn awaits(&mut self, server: usize) -> bool {
        self.of(server).asking.as_ref().is_some_and(|(answer, _)| answer.is_empty())
    }
}
