//! Knows what was really chosen and what each server has been shown, and judges by that alone.
//!
//! It does not demand what no server can know:
//! - A wrong copy answers, and its state spreads, until it has seen the hash of a right member differ.
//! - A mistake is *masked* if its result is never compared, while later results are and agree. A state up to there passes for right.
//! - A mistake that all members share is masked too, once an heir that has seen no hash differ agrees with a peer. That heir then passes
//!   for a witness.
//! - A copy that has restored a peer's snapshot may only repeat that peer, and a database without `recall` loses its results
//!   at a restart. Neither need be a witness, and the operator must decide unless two or more witnesses outnumber the wrong copies.
//! - A disputed copy takes and gives no snapshot. So a server that lags behind the leader's log is *stranded*: it cannot know whether the
//!   slots that it lacks have updates. The operator must decide if a majority needs that server, and cannot trust its copy.
//! - Behind several leaders, a copy has no hash of the slots before the checkpoint that it has restored, except for its disputed range. A
//!   difference may lie there, and two copies that dispute different ranges there cannot bear each other out.
//! - Two servers may begin one read before either can have heard of the other. Behind several leaders, one more may try after a second.

use std::collections::BTreeSet;

use litemap::LiteMap;
use spec::{ServerId, ServerSet, Slot};

use super::TERM;
use super::machine::{MARKER, State};
use crate::decisions::world::{Place, RunStep};

const WRONG_HALTS: &str = "a wrong copy halts";
const SPREADS: &str = "a wrong state spreads unnoticed";
const RESTARTS: &str = "a copy restarts after it has differed";
const REFUSES: &str = "a foreign database is refused";
pub(super) const RESOLVES: &str = "the operator ends a dispute";
const REPEATS_READ: &str = "a second executor begins an overdue read";
pub(super) const TURNS_AWAY: &str = "a slow read reaches a second server";
pub(super) const PROBES: [&str; 7] =
    [REPEATS_READ, WRONG_HALTS, SPREADS, RESTARTS, REFUSES, RESOLVES, TURNS_AWAY];

#[derive(Default)]
pub(super) struct Oracle {
    /// The right counts after each update.
    history: LiteMap<Slot, [u64; 2]>,
    acknowledged: Slot,
    /// The reads that have no answer, each with the slot that was acknowledged when it began.
    reads: LiteMap<u64, Slot>,
    /// For each server, the peers whose hash has differed from that of its present state.
    warned_by: LiteMap<ServerId, ServerSet>,
    /// The slot of the only mistake of the run, and the servers that have made or inherited it.
    mistake: Option<Slot>,
    pub(super) tainted: ServerSet,
    masked_to: Slot,
    /// The copies that have restored a snapshot from after the mistake, and so have no result of that slot.
    pub(super) skipped_mistake: ServerSet,
    /// The latest snapshot that a copy has restored.
    pub(super) restored: Slot,
    /// The servers that need not be witnesses, and the right ones that have seen another agree since the mistake.
    pub(super) no_witnesses: ServerSet,
    seconded: ServerSet,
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
    pub(super) fn on_chosen(&mut self, slot: Slot, counter: u8) {
        if slot > self.last() && counter != MARKER {
            let mut counts = self.counts_at(slot);
            counts[usize::from(counter)] += 1;
            self.history.insert(slot, counts);
        }
    }

    /// The slot of the last update.
    pub(super) fn last(&self) -> Slot {
        self.history.last().map_or(Slot::NONE, |(&slot, _)| slot)
    }

    fn counts_at(&self, slot: Slot) -> [u64; 2] {
        self.history.iter().rfind(|(at, _)| **at <= slot).map_or([0; 2], |(_, &counts)| counts)
    }

    pub(super) fn is_right(&self, state: State) -> bool {
        !state.is_foreign && state.counts == self.counts_at(state.slot)
    }

    /// A server has a peer's hash of a range, and another one of its own.
    pub(super) fn on_difference(&mut self, server: ServerId, peer: ServerId, slot: u64) {
        let peers = self.warned_by.entry(server).or_default();
        if !peers.contains(peer) {
            peers.insert(peer);
            self.tell(
                Place::Arrow { from: peer.0, to: server.0 },
                format!("server {server} finds that its hash of slot {slot} differs from server {peer}'s"),
            );
        }
    }

    /// The same, and the two are equal. The server knows of these `members`.
    pub(super) fn on_agreement(&mut self, server: ServerId, peer: ServerId, slot: Slot, members: ServerSet) {
        match [server, peer].map(|it| self.tainted.contains(it)) {
            _ if self.mistake.is_none_or(|it| slot < it) => {}
            [false, false] => self.seconded.insert(server),
            [true, true] if self.has_differed(server) || !members.without(self.tainted).is_empty() => {}
            _ if self.warned_by.get(&server).is_some_and(|it| it.contains(peer)) => {}
            _ => self.masked_to = self.masked_to.max(slot),
        }
    }

    fn is_masked(&self, state: State) -> bool {
        state.slot <= self.masked_to || self.has_masked_heir()
    }

    /// Whether two wrong copies can pass for two witnesses.
    fn has_masked_heir(&self) -> bool {
        self.masked_to > Slot::NONE && self.tainted.len() > 1
    }

    /// Whether a peer's hash has differed from that of a server's present state.
    pub(super) fn has_differed(&self, server: ServerId) -> bool {
        self.warned_by.contains_key(&server)
    }

    /// Whether a server has differed from a copy that has nothing of the mistake.
    fn knows_better(&self, server: ServerId) -> bool {
        self.warned_by.get(&server).is_some_and(|peers| !peers.without(self.tainted).is_empty())
    }

    /// Nothing is left that could remind a server of a difference, or its state is another one now.
    pub(super) fn forget_warnings(&mut self, server: ServerId) {
        self.warned_by.remove(&server);
    }

    pub(super) fn on_start(&mut self, server: ServerId, has_lost_results: bool) {
        if has_lost_results {
            self.no_witnesses.insert(server);
        }
        self.tell(Place::At(server.0), format!("server {server} starts"));
        self.reached.extend(self.warned_by.contains_key(&server).then_some(RESTARTS));
    }

    /// Something that rests on a state leaves a server. A mistake that the server cannot know of is excused.
    pub(super) fn on_leaving(&mut self, server: ServerId, what: &str, state: State) {
        let fault = match () {
            () if self.is_right(state) => return,
            () if state.is_foreign => "another cluster's state has left a server",
            () if !self.tainted.contains(server) => "a state has left a server that no log gives",
            () if self.is_masked(state) => return,
            () if self.knows_better(server) => {
                "a wrong state has left a server that has seen a right hash differ"
            }
            () => return,
        };
        self.tell(
            Place::At(server.0),
            format!("server {server} gives {what} from its state of slot {}", state.slot),
        );
        self.fail(fault);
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

    /// A state machine's database is overwritten by a snapshot.
    pub(super) fn on_overwrite(&mut self, server: ServerId, old: State, new: State) {
        if old.is_foreign {
            self.fail("another cluster's database is overwritten");
        }
        let has_differed =
            self.warned_by.contains_key(&server) && !self.tainted.union(self.seconded).contains(server);
        if has_differed
            && !self.is_right(new)
            && !self.is_masked(new)
            && self.mistake.is_some_and(|it| old.slot >= it)
        {
            self.fail("a right database is overwritten by the wrong state that it has differed from");
        }
    }

    /// A server goes on from another's snapshot, if only from the hash in it.
    pub(super) fn on_inherit(&mut self, server: ServerId, state: State) {
        self.no_witnesses.insert(server);
        if !self.is_right(state) {
            self.reached.insert(SPREADS);
            self.tainted.insert(server);
        }
    }

    pub(super) fn on_restore(&mut self, server: ServerId, slot: Slot) {
        self.restored = self.restored.max(slot);
        if self.mistake.is_some_and(|it| it <= slot) {
            self.skipped_mistake.insert(server);
        }
    }

    pub(super) fn on_miscount(&mut self, server: ServerId, slot: Slot) {
        self.tell(Place::At(server.0), format!("server {server} miscounts in slot {slot}"));
        self.tainted.insert(server);
        self.mistake = Some(slot);
    }

    /// A copy sees no reason to halt, although the hashes of these peers differ from its own, among so many servers.
    pub(super) fn on_going_on(&mut self, against: ServerSet, servers: u8) {
        let right = against.without(self.tainted);
        if self.tainted.len() == 1 && 2 * right.len() > servers && right.without(self.no_witnesses).len() >= 2
        {
            self.fail("a wrong copy goes on, although a majority with two witnesses differs from it");
        }
    }

    pub(super) fn on_halt(&mut self, server: ServerId) {
        self.tell(Place::At(server.0), format!("server {server} halts as diverged"));
        self.reached.insert(WRONG_HALTS);
        if !self.tainted.contains(server) && !self.has_masked_heir() {
            self.fail("a right copy has halted");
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
