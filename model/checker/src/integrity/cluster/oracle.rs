//! Knows what was really chosen, and judges by that alone.
//!
//! It allows two servers to begin one read before either can have heard of the other. Behind several leaders, one more may try after a second.

use std::collections::BTreeSet;

use litemap::LiteMap;
use spec::{ServerId, Slot};

use super::TERM;
use super::machine::State;
use crate::integrity::world::{Place, RunStep};

const REFUSES: &str = "a foreign database is refused";
const REPEATS_READ: &str = "a second executor begins an overdue read";
pub(super) const TURNS_AWAY: &str = "a slow read reaches a second server";
pub(super) const PROBES: [&str; 3] = [REPEATS_READ, REFUSES, TURNS_AWAY];

#[derive(Default)]
pub(super) struct Oracle {
    /// The slots of the updates.
    history: BTreeSet<Slot>,
    acknowledged: Slot,
    /// The reads that have no answer, each with the slot that was acknowledged when it began.
    reads: LiteMap<u64, Slot>,
    /// The servers that execute the slow read and since when, as long as their peers can hear them.
    pub(super) execute_slow_read: Vec<(ServerId, i64)>,
    slow_read_began: Option<i64>,
    /// A disk was rolled back, or an earlier cluster has taken over. There may be two histories, so only records are judged.
    pub(super) is_history_void: bool,
    steps: Vec<RunStep>,
    pub(super) reached: BTreeSet<&'static str>,
    /// The first, with the steps up to it.
    pub(super) violation: Option<(&'static str, Vec<RunStep>)>,
    /// Whether that is a failure of progress, and whether those are looked for.
    pub(super) is_stuck: bool,
    pub(super) skips_progress: bool,
}

impl Oracle {
    pub(super) fn tell(&mut self, place: Place, words: String) {
        self.steps.push(RunStep { words, place, parts: Vec::new(), events: Vec::new() });
    }

    /// The latest steps that do not say yet what state they leave.
    pub(super) fn undescribed(&mut self) -> impl Iterator<Item = &mut RunStep> {
        let steps = self.violation.as_mut().map_or(&mut self.steps, |(_, steps)| steps);
        steps.iter_mut().rev().take_while(|it| it.parts.is_empty())
    }

    /// Something that should have happened by now has not.
    pub(super) fn fail_progress(&mut self, fault: &'static str) {
        if !self.skips_progress && self.violation.is_none() {
            self.fail(fault);
            self.is_stuck = self.violation.is_some();
        }
    }

    pub(super) fn fail(&mut self, fault: &'static str) {
        if !self.is_history_void {
            self.fail_always(fault);
        }
    }

    pub(super) fn fail_always(&mut self, fault: &'static str) {
        self.violation.get_or_insert_with(|| (fault, std::mem::take(&mut self.steps)));
    }

    /// Some replica is the first to deliver each update.
    pub(super) fn on_chosen(&mut self, slot: Slot) {
        self.history.insert(slot);
    }

    pub(super) fn is_right(&self, state: State) -> bool {
        !state.is_foreign && state.count == self.history.range(..=state.slot).count() as u64
    }

    /// Something that rests on a state leaves a server.
    pub(super) fn on_leaving(&mut self, server: ServerId, what: &str, state: State) {
        if !self.is_right(state) {
            self.tell(
                Place::At(server.0),
                format!("server {server} gives {what} from its state of slot {}", state.slot),
            );
            self.fail(match state.is_foreign {
                true => "another cluster's state has left a server",
                false => "a state has left a server that no log gives",
            });
        }
    }

    pub(super) fn on_result(&mut self, server: ServerId, slot: Slot, state: State) {
        self.acknowledged = self.acknowledged.max(slot);
        self.on_leaving(server, "an update's result", state);
    }

    pub(super) fn on_read_begun(&mut self, read: u64) {
        self.reads.insert(read, self.acknowledged);
    }

    pub(super) fn is_answered(&self, read: u64) -> bool {
        !self.reads.contains_key(&read)
    }

    pub(super) fn on_answer(&mut self, server: ServerId, read: u64, state: State) {
        self.on_leaving(server, "the answer to a read", state);
        if self.reads.remove(&read).is_some_and(|acknowledged| state.slot < acknowledged) {
            self.tell(
                Place::At(server.0),
                format!("server {server} answers a read from its state of slot {}", state.slot),
            );
            self.fail("a read lacks an update that was acknowledged before");
        }
    }

    /// Behind several leaders, a second server may begin the read a second after it has first begun. Two that begin at once cannot know better.
    pub(super) fn on_slow_read(&mut self, server: ServerId, now: i64, is_merged: bool) {
        self.tell(Place::At(server.0), format!("server {server} begins to execute the slow read"));
        let began = *self.slow_read_began.get_or_insert(now);
        let ages = self.execute_slow_read.iter().map(|(_, since)| now - since).filter(|&age| age > TERM / 4);
        match ages.collect::<Vec<_>>()[..] {
            [] => {}
            [_] if is_merged && now >= began + 4 * TERM => _ = self.reached.insert(REPEATS_READ),
            _ => self.fail("one read blocks too many state machines"),
        }
        self.execute_slow_read.push((server, now));
    }

    /// A state is overwritten by a snapshot.
    pub(super) fn on_overwrite(&mut self, old: State) {
        if old.is_foreign {
            self.fail("another cluster's database is overwritten");
        }
    }

    pub(super) fn on_refusal(&mut self, server: ServerId, state: State) {
        self.tell(Place::At(server.0), format!("server {server} refuses its database, and stops"));
        self.reached.insert(REFUSES);
        if !state.is_foreign {
            self.fail("a server has refused its own database");
        }
    }
}
