//! What the servers' machines were given and what they returned, and whether the clients' answers fit that one order.
//!
//! Blame follows from where a check fails. What a machine is given, and what becomes of its outputs, is up to Leasehold. Only if two
//! machines were given the same updates and return different things is the machine at fault.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use spec::Slot;

use super::judge::Judge;
use super::symptom::{Output, Symptom, quoted};
use crate::sim::hardware::shared_state::SharedState;

/// The longest update, query, result or answer. It leaves room in a message for all headers.
pub(crate) const BYTES_MAX: usize = 1_000_000;

/// Tells apart updates, or queries, that have the same bytes.
pub(crate) type Id = u64;

/// Whom the run's first complaint is about.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum Blame {
    #[default]
    Leasehold,
    Machine,
    Setup,
}

struct Entry {
    slot: Slot,
    id: Id,
    update: Rc<[u8]>,
    /// The first result of each version.
    results: Outputs,
}

/// For each version of the machine, the first server to return something, and what that was.
type Outputs = BTreeMap<u32, (usize, Vec<u8>)>;

/// A position is the number of updates that a state reflects.
#[derive(Default)]
pub(crate) struct History {
    judge: Judge,
    pub(crate) blame: Blame,
    proposed: BTreeMap<Id, Rc<[u8]>>,
    log: Vec<Entry>,
    /// The position after each update.
    positions: BTreeMap<Id, usize>,
    /// The first snapshots at each position.
    snapshots: BTreeMap<usize, Outputs>,
    /// The version that each server runs.
    versions: BTreeMap<usize, u32>,
    /// The present state of each server's machine.
    pub(crate) states: BTreeMap<usize, SharedState>,
    asked: BTreeMap<usize, BTreeSet<Rc<[u8]>>>,
    /// What machines answered to each query, and at which position.
    answers: BTreeMap<Id, Vec<(usize, Vec<u8>)>>,
    /// The latest position that any answer to a client has reflected: a lower bound for operations that begin now.
    pub(crate) told: usize,
    last_acknowledged: Slot,
}

impl History {
    pub(crate) fn new(judge: Judge) -> Self {
        Self { judge, ..Self::default() }
    }

    pub(crate) fn complain(&mut self, blame: Blame, complaint: String) {
        if self.judge.complaint().is_none() {
            self.blame = blame;
            self.judge.complain(|| complaint);
        }
    }

    /// Blames the machine of a server. `first` is the server that it differs from.
    pub(crate) fn blame_machine(&mut self, position: usize, [first, server]: [usize; 2], symptom: &Symptom) {
        let place = match position.checked_sub(1).and_then(|index| self.log.get(index)) {
            Some(entry) => format!("at slot {}, whose update is {}", entry.slot, quoted(&entry.update)),
            None => "before the first update".into(),
        };
        let first =
            if first == server { format!("server {first} earlier") } else { format!("server {first}") };
        let what = symptom.describe(&first, &format!("server {server}"));
        self.complain(Blame::Machine, format!("{place}, {what}"));
    }

    pub(crate) fn updates(&self) -> impl Iterator<Item = (Slot, Rc<[u8]>)> {
        self.log.iter().map(|entry| (entry.slot, Rc::clone(&entry.update)))
    }

    pub(crate) fn asked_at(&self, position: usize) -> impl Iterator<Item = Rc<[u8]>> {
        self.asked.get(&position).into_iter().flatten().cloned()
    }

    pub(crate) fn proposals(&self) -> &BTreeMap<Id, Rc<[u8]>> {
        &self.proposed
    }

    pub(crate) fn proposed(&mut self, id: Id, update: &[u8]) {
        self.proposed.insert(id, update.into());
    }

    /// A server starts a machine whose own disk has `applied` this slot. Returns its position.
    pub(crate) fn started(&mut self, server: usize, version: u32, applied: Slot) -> usize {
        self.versions.insert(server, version);
        self.log.partition_point(|entry| entry.slot <= applied)
    }

    fn version(&self, server: usize) -> u32 {
        self.versions.get(&server).copied().unwrap_or(0)
    }

    /// A machine has recalled the result of a slot. Returns the id of its update.
    pub(crate) fn recalled(&mut self, server: usize, slot: Slot, result: &[u8]) -> Option<Id> {
        let index = self.log.binary_search_by_key(&slot, |entry| entry.slot).ok()?;
        if self.log[index].results.values().all(|(_, it)| it != result) {
            self.returned(server, index + 1, result);
        }
        Some(self.log[index].id)
    }

    /// A server gives an update to its machine, which is at `position`.
    pub(crate) fn given(&mut self, server: usize, position: usize, slot: Slot, id: Id, update: &[u8]) {
        let proposed = self.proposed.get(&id).filter(|proposed| ***proposed == *update);
        let problem = match (proposed, self.log.get(position)) {
            (None, _) => "what nobody proposed".into(),
            (_, Some(entry)) if (entry.slot, entry.id) == (slot, id) => return,
            (_, Some(entry)) => format!(
                "a different update from the one that other servers applied next, in slot {}",
                entry.slot
            ),
            _ if self.positions.contains_key(&id) => "an update for the second time".into(),
            _ if self.log.last().is_some_and(|last| last.slot >= slot) => {
                "an update after a later one".into()
            }
            (Some(update), None) => {
                self.log.push(Entry { slot, id, update: Rc::clone(update), results: Outputs::new() });
                self.positions.insert(id, self.log.len());
                return;
            }
        };
        self.complain(Blame::Leasehold, format!("in slot {slot}, server {server} applies {problem}"));
    }

    /// The result of the update that has brought a machine to `position`.
    pub(crate) fn returned(&mut self, server: usize, position: usize, result: &[u8]) {
        self.check_length("apply", result);
        let version = self.version(server);
        let Some(entry) = self.log.get_mut(position - 1) else { return };
        let (first, expected) = entry.results.entry(version).or_insert_with(|| (server, result.into()));
        if let (first, Err(symptom)) = (*first, Symptom::unless_equal(Output::Result, expected, result)) {
            self.blame_machine(position, [first, server], &symptom);
        }
    }

    pub(crate) fn snapshot_taken(&mut self, server: usize, position: usize, snapshot: &[u8]) {
        let version = self.version(server);
        let (first, expected) = self
            .snapshots
            .entry(position)
            .or_default()
            .entry(version)
            .or_insert_with(|| (server, snapshot.into()));
        if let (first, Err(symptom)) = (*first, Symptom::unless_equal(Output::Snapshot, expected, snapshot)) {
            self.blame_machine(position, [first, server], &symptom);
        }
    }

    /// The size of the latest snapshot, if the machine takes any.
    pub(crate) fn snapshot_bytes(&self) -> Option<u64> {
        self.snapshots.last_key_value()?.1.values().map(|(_, snapshot)| snapshot.len() as u64).max()
    }

    pub(crate) fn snapshot_given(&mut self, server: usize, position: usize, snapshot: &[u8]) {
        if self.snapshots.get(&position).is_none_or(|all| all.values().all(|(_, taken)| taken != snapshot)) {
            self.complain(
                Blame::Leasehold,
                format!("server {server} restores a snapshot that no machine took"),
            );
        }
    }

    pub(crate) fn asked(&mut self, position: usize, query: &[u8]) {
        self.asked.entry(position).or_default().insert(query.into());
    }

    pub(crate) fn answered(&mut self, position: usize, id: Id, answer: &[u8]) {
        self.check_length("query", answer);
        self.answers.entry(id).or_default().push((position, answer.into()));
    }

    fn check_length(&mut self, method: &str, output: &[u8]) {
        if output.len() > BYTES_MAX {
            let bytes = output.len();
            self.complain(
                Blame::Setup,
                format!("`{method}` returned {bytes} bytes: the simulation takes at most {BYTES_MAX}"),
            );
        }
    }

    /// A client has the result of an update, which began when `told` was known.
    pub(crate) fn acknowledged(&mut self, id: Id, told: usize, slot: Slot, result: &[u8]) {
        let position = self.positions.get(&id).copied().unwrap_or(0);
        let problem = match position.checked_sub(1).map(|index| &self.log[index]) {
            Some(entry) if entry.slot != slot => "is in another slot",
            Some(entry) if entry.results.values().all(|(_, it)| it != result) => "had another result",
            Some(_) if position <= told => {
                "is ordered before an update that a client had seen before this one was sent"
            }
            Some(_) => {
                self.told = self.told.max(position);
                self.last_acknowledged = self.last_acknowledged.max(slot);
                return;
            }
            None => "was never applied",
        };
        self.complain(Blame::Leasehold, format!("an update that was acknowledged in slot {slot} {problem}"));
    }

    /// A client has the answer to a query, which began when `told` was known.
    pub(crate) fn read(&mut self, id: Id, told: usize, answer: &[u8]) {
        let answers = self.answers.remove(&id).unwrap_or_default();
        let positions = answers.iter().filter(|(_, given)| given == answer).map(|&(position, _)| position);
        // A query that was sent again may have several answers. The earliest that fits demands least of later operations.
        match (positions.clone().filter(|&position| position >= told).min(), positions.max()) {
            (Some(position), _) => self.told = self.told.max(position),
            (None, Some(position)) => self.judge.complain_of_stale_read(|| {
                format!("a read is stale: it reflects {position} updates, but clients had seen {told} before it began")
            }),
            (None, None) => {
                self.complain(Blame::Leasehold, "a client has an answer that no machine gave".into());
            }
        }
    }

    /// In the end every server must have applied every acknowledged update.
    pub(crate) fn check_applied(&mut self, server: usize, applied: Slot) {
        let slot = self.last_acknowledged;
        if applied < slot {
            let complaint =
                format!("an update was acknowledged in slot {slot}; server {server} ends at {applied}");
            self.complain(Blame::Leasehold, complaint);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Server 0 has applied the updates 1 and 2 in the slots 10 and 20, and has answered query 7 between them.
    fn after(then: impl FnOnce(&mut History)) -> Option<(Blame, String)> {
        let mut history = History::new(Judge::default());
        (1..=3).for_each(|id| history.proposed(id, b"u"));
        for (position, id) in [(0, 1), (1, 2)] {
            history.given(0, position, Slot(10 * id), id, b"u");
            history.returned(0, position + 1, b"r");
        }
        history.answered(1, 7, b"a");
        history.snapshot_taken(0, 2, b"s");
        then(&mut history);
        history.judge.complaint().map(|complaint| (history.blame, complaint))
    }

    #[track_caller]
    fn blames(blame: Blame, words: &str, then: impl FnOnce(&mut History)) {
        let found = after(then);
        assert!(found.as_ref().is_some_and(|it| it.0 == blame && it.1.contains(words)), "{found:?}");
    }

    #[test]
    fn what_fits_one_order_passes() {
        let fits = |history: &mut History| {
            history.given(1, 0, Slot(10), 1, b"u");
            history.returned(1, 1, b"r");
            history.read(7, 1, b"a");
            history.acknowledged(2, 1, Slot(20), b"r");
            history.snapshot_given(1, 2, b"s");
            history.check_applied(1, Slot(20));
            assert_eq!(history.told, 2);
        };
        assert_eq!(after(fits), None);
    }

    #[test]
    fn wrong_inputs_and_wrong_answers_are_blamed_on_leasehold() {
        let ours = Blame::Leasehold;
        blames(ours, "nobody proposed", |it| it.given(0, 2, Slot(30), 3, b"x"));
        blames(ours, "second time", |it| it.given(0, 2, Slot(30), 1, b"u"));
        blames(ours, "after a later one", |it| it.given(0, 2, Slot(15), 3, b"u"));
        blames(ours, "no machine took", |it| it.snapshot_given(1, 2, b"x"));
        blames(ours, "never applied", |it| it.acknowledged(3, 0, Slot(30), b"r"));
        blames(ours, "another slot", |it| it.acknowledged(1, 0, Slot(20), b"r"));
        blames(ours, "another result", |it| it.acknowledged(1, 0, Slot(10), b"x"));
        blames(ours, "ordered before", |it| it.acknowledged(1, 1, Slot(10), b"r"));
        blames(ours, "stale", |it| it.read(7, 2, b"a"));
        blames(ours, "no machine gave", |it| it.read(7, 0, b"x"));
        blames(ours, "ends at", |history| {
            history.acknowledged(2, 0, Slot(20), b"r");
            history.check_applied(1, Slot(10));
        });
        // A machine whose server skips an update returns something else, and is not to blame.
        blames(ours, "applied next", |history| {
            history.given(1, 0, Slot(20), 2, b"u");
            history.returned(1, 1, b"x");
        });
    }

    #[test]
    fn other_outputs_for_the_same_inputs_are_blamed_on_the_machine() {
        blames(Blame::Machine, "results differ between server 0 and server 1", |it| it.returned(1, 2, b"x"));
        blames(Blame::Machine, "snapshots differ", |it| it.snapshot_taken(1, 2, b"x"));
    }
}
