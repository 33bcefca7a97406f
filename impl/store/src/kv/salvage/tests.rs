use std::assert_matches;

use spec::shard::Move;

use super::*;
use crate::kv::control::Control;
use crate::kv::{Prepare, Reply, partition_of};

/// The logs of three groups, and how long they were after each update.
#[derive(Default)]
struct History {
    stores: Vec<Store>,
    logs: [Vec<Vec<u8>>; 3],
    lengths: Vec<[usize; 3]>,
}

type Prepared = (TransactionId, BTreeSet<GroupId>);

fn set(key: &str, value: &str) -> Step {
    Step::new(key, Action::Put { value: value.into(), lifetime: Lifetime::Endless })
}

impl History {
    /// Group 0 has all partitions.
    fn new(has_quota: bool) -> Self {
        let mut history =
            Self { stores: (0..3).map(|group| Store::shard(group, 1)).collect(), ..Self::default() };
        (0..3)
            .filter(|_| has_quota)
            .for_each(|group| _ = history.apply(group, Control::Begin(1 << 30).encode()));
        history
    }

    fn apply(&mut self, group: GroupId, update: Vec<u8>) -> (Slot, Reply) {
        let log = &mut self.logs[usize::from(group)];
        let slot = Slot(log.len() as u64 + 1);
        let reply = Reply::decode(&self.stores[usize::from(group)].apply(slot, &update)).unwrap();
        log.push(update);
        self.lengths.push(self.now());
        (slot, reply)
    }

    fn now(&self) -> [usize; 3] {
        [0, 1, 2].map(|group| self.logs[group].len())
    }

    fn write(&mut self, group: GroupId, step: Step) {
        let (_, reply) = self.apply(group, Change::steps(vec![step]).encode());
        assert_matches!(reply, Reply::Outcomes(_) | Reply::Revised { .. });
    }

    fn transact(&mut self, parts: Vec<(GroupId, Prepare)>) {
        let prepared = self.prepare(parts);
        self.commit(prepared);
    }

    /// Prepares the parts in turn. Revisions travel with any part that has steps.
    fn prepare(&mut self, parts: Vec<(GroupId, Prepare)>) -> Prepared {
        let groups: BTreeSet<_> = parts.iter().map(|(group, _)| *group).collect();
        let (coordinator, mut id, mut highest) = (parts[0].0, None, Slot::NONE);
        for (group, mut part) in parts {
            part.others = groups.iter().copied().filter(|&other| id.is_none() && other != group).collect();
            part.above = if part.moves.is_empty() || part.steps.is_empty() { Slot::NONE } else { highest };
            let (slot, reply) = self.apply(group, Change::Prepare(Prepare { id, ..part }).encode());
            let Reply::Prepared { revision, .. } = reply else { panic!("{reply:?}") };
            (id, highest) = (id.or(Some(TransactionId { coordinator, slot })), highest.max(revision));
        }
        (id.unwrap(), groups)
    }

    /// The coordinator then forgets the transaction.
    fn commit(&mut self, (id, groups): Prepared) {
        for group in groups {
            self.apply(group, Change::End { id, commit: true, since: Slot::NONE }.encode());
        }
        self.apply(id.coordinator, Change::Forget(vec![id.slot]).encode());
    }

    /// Moves a key's partition, as the router of the earlier release does.
    fn move_key(&mut self, key: &str, from: GroupId, to: GroupId) {
        let prepared = self.prepare_move(key, from, to);
        self.commit(prepared);
    }

    fn prepare_move(&mut self, key: &str, from: GroupId, to: GroupId) -> Prepared {
        let part = || Prepare {
            moves: vec![(partition_of(key.as_bytes(), 1), Move { from, to })],
            ..Prepare::default()
        };
        let value = self.stores[usize::from(from)]
            .value(key.as_bytes())
            .map(|it| String::from_utf8_lossy(it).into_owned());
        let content = value.map(|value| (to, Prepare { steps: vec![set(key, &value)], ..part() }));
        let groups = BTreeSet::from([DIRECTORY, from, to]);
        self.prepare(groups.into_iter().map(|group| (group, part())).chain(content).collect())
    }

    /// What is salvaged from logs of these lengths.
    fn salvage(&self, lengths: [usize; 3], are_complete: bool) -> String {
        self.salvage_from([0; 3], lengths, are_complete)
    }

    /// What is salvaged from logs of these lengths that begin with snapshots at these slots.
    fn salvage_from(&self, snapshots: [usize; 3], lengths: [usize; 3], are_complete: bool) -> String {
        let replay = |group: GroupId| {
            let (mut replay, length) = (Replay::new(group, 1), lengths[usize::from(group)]);
            for (slot, update) in (1..).zip(&self.logs[usize::from(group)][..length]) {
                replay.apply(Slot(slot), update);
                if slot == snapshots[usize::from(group)] as u64 {
                    replay = Replay { store: replay.store, ..Replay::new(group, 1) };
                }
            }
            replay.end_at(Slot(length as u64), are_complete);
            (group, replay)
        };
        let Merged { store, .. } = merge((0..3).map(replay).collect(), 1);
        let pairs =
            store.entries().map(|(key, value, _)| format!("{}={}", key.escape_ascii(), value.escape_ascii()));
        pairs.collect::<Vec<_>>().join(" ")
    }
}

#[needs::long]
#[test]
fn wherever_each_log_ends_a_key_has_the_latest_value_that_any_of_them_holds() {
    let (mut history, mut written) = (History::new(true), Vec::new());
    let mut holder = DIRECTORY;
    for (turn, next) in [1, 2, 1, 0, 2].into_iter().enumerate() {
        history.write(holder, set("k", &turn.to_string()));
        written.push((usize::from(holder), history.now()[usize::from(holder)]));
        history.move_key("k", holder, next);
        holder = next;
    }
    let ends = history.now();
    for lengths in (2..=ends[0])
        .step_by(2)
        .flat_map(|a| (1..=ends[1]).flat_map(move |b| [1, 5, 6, ends[2]].map(|c| [a, b, c])))
    {
        let latest = written.iter().rposition(|&(group, slot)| slot <= lengths[group]).unwrap();
        let found = history.salvage(lengths, false);
        // It may be later still, where only its arrival in another group has survived.
        assert!(found >= format!("k={latest}"), "{lengths:?}: {found}");
    }
}

#[test]
fn logs_that_end_at_one_time_give_the_state_of_that_time() {
    for has_quota in [false, true] {
        let mut history = History::new(has_quota);
        history.write(0, set("a", "1"));
        history.write(0, set("b", "1"));
        history.move_key("b", 0, 1);
        history.move_key("b", 1, 2);
        let part = |step| Prepare { steps: vec![step], ..Prepare::default() };
        history.transact(vec![(0, part(set("a", "2"))), (2, part(Step::new("b", Action::Delete)))]);
        history.move_key("b", 2, 1);
        history.write(1, set("b", "3"));
        let mut states: Vec<_> =
            history.lengths.iter().map(|&lengths| history.salvage(lengths, true)).collect();
        states.retain(|state| !state.is_empty());
        states.dedup();
        assert_eq!(states, ["a=1", "a=1 b=1", "a=2", "a=2 b=3"]);
    }
}

#[test]
fn a_transaction_is_completed_although_its_coordinator_has_forgotten_it_or_not_decided_yet() {
    let mut history = History::new(true);
    history.write(0, set("b", "0"));
    history.move_key("b", 0, 1);
    let before = history.now();
    let part = |step| Prepare { steps: vec![step], ..Prepare::default() };
    history.transact(vec![(0, part(set("a", "1"))), (1, part(set("b", "1")))]);
    let after = history.now();
    assert_eq!(history.salvage([after[0], before[1] + 1, 1], false), "a=1 b=1");
    assert_eq!(history.salvage([before[0] + 1, after[1], 1], false), "a=1 b=1");
    assert_eq!(history.salvage([before[0] + 1, before[1] + 1, 1], false), "b=0");
}

#[test]
fn the_directory_decides_where_an_earlier_release_has_let_revisions_fall() {
    let mut history = History::new(false);
    history.move_key("k", 0, 1);
    (0..50).for_each(|_| history.write(1, set("k", "old")));
    let lagging = history.now()[1];
    history.write(1, Step::new("k", Action::Delete));
    history.move_key("k", 1, 2);
    history.write(2, set("k", "new"));
    let [first, _, last] = history.now();
    assert_eq!(history.salvage([first, lagging, last], false), "k=new");
}

/// While `k` leaves group 1, another move raises that group's revisions above those of group 2. Then `k` is written, and moves on twice.
/// Also returns how many updates came before the write.
fn with_overlapping_moves() -> (History, usize) {
    let mut history = History::new(true);
    history.write(0, set("k", "old"));
    history.move_key("k", 0, 1);
    let leaving = history.prepare_move("k", 1, 2);
    (0..20).for_each(|_| history.write(0, set("a", "1")));
    history.move_key("a", 0, 1);
    history.commit(leaving);
    let before = history.lengths.len();
    history.write(2, set("k", "new"));
    history.move_key("k", 2, 1);
    history.move_key("k", 1, 0);
    (history, before)
}

#[needs::long]
#[test]
fn complete_logs_give_the_latest_value_after_overlapping_moves_wherever_their_snapshots_are() {
    let (history, before) = with_overlapping_moves();
    for (at, &lengths) in history.lengths.iter().enumerate().skip(before) {
        for &snapshots in &history.lengths[..=at] {
            assert_eq!(
                history.salvage_from(snapshots, lengths, true),
                "a=1 k=new",
                "{snapshots:?} {lengths:?}"
            );
        }
    }
}

#[test]
fn an_overlapping_move_does_not_make_an_earlier_holder_the_latest_of_incomplete_logs() {
    let (history, before) = with_overlapping_moves();
    let [first, ends, last] = history.lengths[before];
    for second in 1..=ends {
        assert_eq!(history.salvage([first, second, last], false), "a=1 k=new", "{second}");
    }
}
