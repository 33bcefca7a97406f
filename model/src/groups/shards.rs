//! Several groups that share one store ([`spec::shard`]): a transaction over two of them, a moving partition, and a client that
//! changes a key in it and gets no response.
//!
//! A transaction's driver may crash after any step. Anybody may abort or resume the transaction, even on stale information, and
//! steps occur in any order that the rules of [`spec::shard`] allow. Each of the [`VARIANTS`] drops one rule.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Display, Formatter};

use spec::Slot;
use spec::shard::{DIRECTORY, GroupId, Move, Part, Partition, Shard, TransactionId};
use stateright::{Model, Property};

use super::Told;

/// A rule left out; [`VARIANTS`] says which.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Variant {
    CommitsEarly,
    GivesUpUnasked,
    ForgetsEarly,
    ChangesItsMind,
    ReadsThroughLocks,
    CopiesUnlocked,
    OldOwnerServes,
    NewOwnerServes,
    AsksElsewhere,
}

const fn told(
    name: &'static str,
    variant: Variant,
    violates: &'static str,
    instead: &'static str,
) -> (Variant, Told) {
    const SETTING: &str =
        "Keys a and b are in groups 0 and 1; the transaction takes 1 from a and adds it to b.";
    (variant, Told { name, instead, violates, setting: SETTING })
}

pub const VARIANTS: [(Variant, Told); 9] = [
    told(
        "commits-early",
        Variant::CommitsEarly,
        TOLD,
        "the transaction commits before every group has prepared",
    ),
    told(
        "gives-up-unasked",
        Variant::GivesUpUnasked,
        TOLD,
        "a group drops a prepared transaction after a long wait",
    ),
    told(
        "forgets-early",
        Variant::ForgetsEarly,
        TOLD,
        "the coordinator forgets its decision before all groups have finished",
    ),
    told("changes-its-mind", Variant::ChangesItsMind, TOLD, "a later decision overrides the first one"),
    told(
        "reads-through-locks",
        Variant::ReadsThroughLocks,
        TOLD,
        "reads do not wait for prepared transactions",
    ),
    told(
        "copies-unlocked",
        Variant::CopiesUnlocked,
        TOLD,
        "keys are copied before their partition is locked",
    ),
    told(
        "old-owner-serves",
        Variant::OldOwnerServes,
        ONE_OWNER,
        "the old owner serves until it is told of the new one",
    ),
    told(
        "new-owner-serves",
        Variant::NewOwnerServes,
        ONE_OWNER,
        "the new owner serves before the move is decided",
    ),
    told(
        "asks-elsewhere",
        Variant::AsksElsewhere,
        ONCE,
        "an unanswered write is also sent to the key's new owner",
    ),
];

const TOLD: &str = "a group reports the latest decision for each key";
const ONE_OWNER: &str = "one group at most changes a key";
const ONCE: &str = "a change is made once";
const GOES_ON: &str = "whoever has gone, all can be ended, and one group has each key";
/// Situations that some run must reach.
const PROBES: [&str; 3] = [
    "a transaction commits while a partition moves",
    "something is given up",
    "a late change finds the key with its new owner",
];

type Key = u8;
/// An operation on a key.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Work {
    /// Sets the value.
    Put(Key, i8),
    /// Adds to the value.
    Add(Key, i8),
}

/// The transaction's keys: one stays (partition 0) and one moves (partition 1).
const STAYS: Key = 0;
const MOVES: Key = 1;

/// Which groups there are, and where the partition moves.
#[derive(Clone, Copy, Debug)]
pub struct Scope {
    pub name: &'static str,
    pub(super) purpose: &'static str,
    groups: u16,
    to: GroupId,
    /// Whether the moving key's group coordinates the transaction, rather than the other key's.
    from_mover: bool,
}

pub const SCOPES: [Scope; 4] = [
    Scope {
        name: "two groups",
        purpose: "2 groups; key b moves to a's group; a's group coordinates",
        groups: 2,
        to: 0,
        from_mover: false,
    },
    Scope {
        name: "two groups, the other way",
        purpose: "2 groups; key b moves to a's group; b's group coordinates",
        groups: 2,
        to: 0,
        from_mover: true,
    },
    Scope {
        name: "three groups",
        purpose: "3 groups; key b moves to the third; a's group coordinates",
        groups: 3,
        to: 2,
        from_mover: false,
    },
    Scope {
        name: "three groups, the other way",
        purpose: "3 groups; key b moves to the third; b's group coordinates",
        groups: 3,
        to: 2,
        from_mover: true,
    },
];

/// The groups under one variant, or none.
#[derive(Clone, Copy, Debug)]
pub struct System {
    pub scope: Scope,
    /// The rule that is left out.
    pub variant: Option<(Variant, Told)>,
}

/// One group: its shard state, keys and log length.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Group {
    shard: Shard<Key, Work>,
    values: BTreeMap<Key, i8>,
    slot: u64,
}

/// A cross-group operation: the transaction or the move.
#[derive(Clone, Default, PartialEq, Eq, Hash, Debug)]
pub struct Journey {
    /// Set once the coordinator has prepared.
    id: Option<TransactionId>,
    /// Each group's part, the coordinator's first. A group may have two.
    parts: Vec<(GroupId, Part<Key, Work>)>,
    /// Indices of the prepared parts.
    prepared: BTreeSet<usize>,
    committed: bool,
    finished: BTreeSet<GroupId>,
    forgotten: bool,
    /// For each group that a helper found waiting: the decision, once the helper knows it.
    helpers: BTreeMap<GroupId, Option<bool>>,
}

/// The global state.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct State {
    groups: Vec<Group>,
    /// The transaction and the move.
    journeys: [Journey; 2],
    /// Each key's decided value, which all later reads must return.
    truth: [i8; 2],
    /// Where the late change was made.
    changed: Vec<GroupId>,
    /// The probes that were seen.
    seen: BTreeSet<usize>,
}

/// Indices of the transaction and the move in [`State::journeys`].
const TRANSFER: usize = 0;
const MOVE: usize = 1;
/// Index of the source group's part of the move.
const FROM: usize = 1;

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Action {
    /// The coordinator prepares; the key that moves is looked for in this group.
    Begin(usize, GroupId),
    /// A group prepares the part with this index.
    Prepare(usize, usize, GroupId),
    /// The coordinator is told to commit.
    Commit(usize),
    /// The coordinator is told to abort, by anybody.
    Abort(usize),
    /// A helper finds a group waiting.
    FindWaiting(usize, GroupId),
    /// The helper asks the coordinator for the decision.
    AskDecision(usize, GroupId),
    /// The helper eventually passes the decision to the group.
    Finish(usize, GroupId),
    /// All have finished, and the coordinator forgets.
    Forget(usize),
    /// The late change reaches a group.
    Change(GroupId),
}

/// The partition of a key: they have the same numbers.
fn partition(key: Key) -> Partition {
    key.into()
}

impl Group {
    fn new(group: GroupId, groups: u16) -> Self {
        let keys = [STAYS, MOVES].into_iter().filter(|&key| partition(key) % groups == group);
        Self { shard: Shard::new(group, groups), values: keys.map(|key| (key, 2)).collect(), slot: 0 }
    }

    /// Carries out what was decided.
    fn carry_out(&mut self, group: GroupId, part: &Part<Key, Work>) {
        for (&partition, way) in &part.moves {
            if way.from == group {
                self.values.retain(|&key, _| self::partition(key) != partition);
            }
        }
        for work in &part.work {
            match *work {
                Work::Put(key, value) => _ = self.values.insert(key, value),
                Work::Add(key, by) => *self.values.entry(key).or_default() += by,
            }
        }
    }
}

fn part(key: Key, work: Work) -> Part<Key, Work> {
    Part { keys: [(partition(key), [key].into())].into(), work: vec![work], ..Part::default() }
}

impl System {
    fn is(&self, variant: Variant) -> bool {
        self.variant.is_some_and(|(left_out, _)| left_out == variant)
    }

    /// A journey's parts, given that the moving key is in `found`; none if there is nothing to do.
    fn parts(&self, state: &State, which: usize, found: GroupId) -> Option<Vec<(GroupId, Part<Key, Work>)>> {
        if which == TRANSFER {
            let stays = (partition(STAYS) % self.scope.groups, part(STAYS, Work::Add(STAYS, -1)));
            let moves = (found, part(MOVES, Work::Add(MOVES, 1)));
            let parts = if self.scope.from_mover { vec![moves, stays] } else { vec![stays, moves] };
            return (parts[0].0 != parts[1].0).then_some(parts); // In one group it is nothing special.
        }
        let way = Move { from: partition(MOVES) % self.scope.groups, to: self.scope.to };
        let moving = || Part { moves: [(partition(MOVES), way)].into(), ..Part::default() };
        // The last part carries the moved data, which is read after the source group has prepared.
        let mut parts: Vec<_> = [DIRECTORY, way.from, way.to].map(|group| (group, moving())).into();
        if self.is(Variant::CopiesUnlocked) {
            self.load(&mut parts, state.groups[usize::from(way.from)].values[&MOVES]);
        }
        (found == way.from && state.groups[usize::from(way.from)].values.contains_key(&MOVES))
            .then_some(parts)
    }

    /// Adds the partition's data to the destination group's part.
    fn load(&self, parts: &mut [(GroupId, Part<Key, Work>)], value: i8) {
        if let Some((_, target)) = parts.last_mut() {
            target.keys = [(partition(MOVES), [MOVES].into())].into();
            target.work = vec![Work::Put(MOVES, value)];
        }
    }

    /// Whether a group allows reads of a key, and whether it allows writes.
    fn admits(&self, &(number, group): &Numbered<'_>, key: Key) -> (bool, bool) {
        let (shard, partition) = (&group.shard, partition(key));
        let is_owner = shard.owner(partition) == number;
        let moving = |to| {
            shard
                .prepared()
                .values()
                .any(|part| part.moves.get(&partition).is_some_and(|way| (way.to == number) == to))
        };
        let through = self.is(Variant::OldOwnerServes) && is_owner && moving(false);
        let has_come = || shard.prepared().values().any(|part| part.work.contains(&Work::Put(key, 2)));
        let early = self.is(Variant::NewOwnerServes) && moving(true) && has_come();
        let through_locks = self.is(Variant::ReadsThroughLocks) && is_owner;
        let changes = shard.may_change(partition, &key).is_ok() || through || early;
        (shard.may_read(partition, &key).is_ok() || through_locks || changes, changes)
    }

    /// Resolves all pending transactions, as the next helper would.
    fn ended(&self, state: &State) -> State {
        let mut state = state.clone();
        for group in 0..state.groups.len() {
            let open: Vec<_> = state.groups[group].shard.prepared().keys().copied().collect();
            for id in open {
                let coordinator = usize::from(id.coordinator);
                let commit = self.decide(&mut state, id, false);
                if coordinator != group {
                    self.finish(&mut state, group, id, commit);
                }
            }
        }
        state
    }

    fn decide(&self, state: &mut State, id: TransactionId, commit: bool) -> bool {
        let group = &mut state.groups[usize::from(id.coordinator)];
        let (committed, part) = group.shard.decide(id.slot, commit);
        if let Some(part) = part {
            group.carry_out(id.coordinator, &part);
            if part.moves.is_empty() {
                state.truth = [state.truth[0] - 1, state.truth[1] + 1];
            }
        }
        committed
    }

    fn finish(&self, state: &mut State, number: usize, id: TransactionId, commit: bool) {
        let group = &mut state.groups[number];
        if let Some(part) = group.shard.finish(id, commit) {
            group.carry_out(u16::try_from(number).unwrap_or(0), &part);
        }
    }
}

impl Model for System {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        let groups = (0..self.scope.groups).map(|group| Group::new(group, self.scope.groups)).collect();
        let (journeys, changed, seen) = (Default::default(), Vec::new(), BTreeSet::new());
        vec![State { groups, journeys, truth: [2, 2], changed, seen }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        for (which, journey) in state.journeys.iter().enumerate() {
            let Some(id) = journey.id else {
                actions.extend((0..self.scope.groups).map(|found| Action::Begin(which, found)));
                continue;
            };
            let missing = (1..journey.parts.len()).filter(|place| !journey.prepared.contains(place));
            actions.extend(missing.map(|place| Action::Prepare(which, place, journey.parts[place].0)));
            if journey.prepared.len() + 1 == journey.parts.len() || self.is(Variant::CommitsEarly) {
                actions.push(Action::Commit(which));
            }
            actions.push(Action::Abort(which));
            let others = || journey.others(id.coordinator);
            for group in others() {
                let waits = state.groups[usize::from(group)].shard.prepared().contains_key(&id);
                match journey.helpers.get(&group) {
                    None if waits => actions.push(Action::FindWaiting(which, group)),
                    Some(None) => actions.push(Action::AskDecision(which, group)),
                    Some(Some(_)) => actions.push(Action::Finish(which, group)),
                    None => {}
                }
            }
            let finished = others().all(|group| journey.finished.contains(&group));
            if journey.committed && !journey.forgotten && (finished || self.is(Variant::ForgetsEarly)) {
                actions.push(Action::Forget(which));
            }
        }
        if state.changed.is_empty() || self.is(Variant::AsksElsewhere) {
            let new = (0..self.scope.groups).filter(|group| !state.changed.contains(group));
            actions.extend(new.map(Action::Change));
        }
    }

    fn next_state(&self, last: &State, action: Action) -> Option<State> {
        let mut state = last.clone();
        match action {
            Action::Begin(which, found) => {
                let parts = self.parts(&state, which, found)?;
                let (coordinator, mut part) = parts[0].clone();
                let group = &mut state.groups[usize::from(coordinator)];
                let journey = &mut state.journeys[which];
                journey.parts = parts;
                part.others = journey.others(coordinator).collect();
                journey.id = Some(group.shard.begin(Slot(group.slot + 1), part).ok()?);
                group.slot += 1;
            }
            Action::Prepare(which, place, number) => {
                let journey = &mut state.journeys[which];
                let part = journey.parts[place].1.clone();
                let is_copied = part.work.is_empty() && which == MOVE && place + 1 == journey.parts.len();
                if is_copied && !journey.prepared.contains(&FROM) {
                    return None;
                }
                state.groups[usize::from(number)].shard.prepare(journey.id?, part).ok()?;
                journey.prepared.insert(place);
                if which == MOVE && place == FROM && !self.is(Variant::CopiesUnlocked) {
                    let value = state.groups[usize::from(number)].values[&MOVES];
                    self.load(&mut state.journeys[which].parts, value);
                }
            }
            Action::Commit(which) | Action::Abort(which) => {
                let (id, commit) = (state.journeys[which].id?, matches!(action, Action::Commit(_)));
                if self.is(Variant::ChangesItsMind) && !commit && state.journeys[which].committed {
                    state.groups[usize::from(id.coordinator)].shard.forget(id.slot);
                    return Some(state);
                }
                let was_open = state.groups[usize::from(id.coordinator)].shard.decision(id.slot).is_none();
                let committed = self.decide(&mut state, id, commit);
                if was_open {
                    state.journeys[which].committed = committed;
                    let others = &state.journeys[MOVE];
                    if committed && which == TRANSFER && others.id.is_some() && !others.committed {
                        state.seen.insert(0);
                    }
                    if !committed {
                        state.seen.insert(1);
                    }
                }
            }
            Action::FindWaiting(which, group) => {
                let unasked = self.is(Variant::GivesUpUnasked).then_some(false);
                state.journeys[which].helpers.insert(group, unasked);
            }
            Action::AskDecision(which, group) => {
                let journey = &mut state.journeys[which];
                let id = journey.id?;
                let decided = state.groups[usize::from(id.coordinator)].shard.decision(id.slot)?;
                journey.helpers.insert(group, Some(decided));
            }
            Action::Finish(which, group) => {
                let journey = &mut state.journeys[which];
                let (id, commit) = (journey.id?, (*journey.helpers.get(&group)?)?);
                journey.helpers.remove(&group);
                journey.finished.insert(group);
                self.finish(&mut state, group.into(), id, commit);
            }
            Action::Forget(which) => {
                let id = state.journeys[which].id?;
                state.journeys[which].forgotten = true;
                state.groups[usize::from(id.coordinator)].shard.forget(id.slot);
            }
            Action::Change(number) => {
                let group = &mut state.groups[usize::from(number)];
                if !self.admits(&(number, group), MOVES).1 {
                    return None;
                }
                *group.values.entry(MOVES).or_default() += 1;
                state.truth[usize::from(MOVES)] += 1;
                state.changed.push(number);
                if number != self.scope.from() {
                    state.seen.insert(2);
                }
            }
        }
        (state != *last).then_some(state)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let always = [
            Property::always(TOLD, |system: &Self, state: &State| {
                let told = |group: &Numbered<'_>, key| {
                    let is_truth = group.1.values.get(&key) == Some(&state.truth[usize::from(key)]);
                    is_truth || !system.admits(group, key).0
                };
                numbered(state).all(|group| [STAYS, MOVES].into_iter().all(|key| told(&group, key)))
            }),
            Property::always(ONE_OWNER, |system: &Self, state: &State| {
                let owners = |key| numbered(state).filter(|group| system.admits(group, key).1).count();
                owners(STAYS) <= 1 && owners(MOVES) <= 1
            }),
            Property::always(ONCE, |_: &Self, state: &State| state.changed.len() <= 1),
            Property::always(GOES_ON, |system: &Self, state: &State| {
                let ended = system.ended(state);
                [STAYS, MOVES].into_iter().all(|key| {
                    let mut owners = numbered(&ended).filter(|group| system.admits(group, key).1);
                    let value = owners.next().and_then(|(_, group)| group.values.get(&key));
                    value == Some(&ended.truth[usize::from(key)])
                })
            }),
        ];
        // stateright finds the shortest run only if it has no other property to look for.
        if let Some((_, told)) = self.variant {
            return always.into_iter().filter(|property| property.name == told.violates).collect();
        }
        let probes = [
            Property::sometimes(PROBES[0], |_: &Self, state: &State| state.seen.contains(&0)),
            Property::sometimes(PROBES[1], |_: &Self, state: &State| state.seen.contains(&1)),
            Property::sometimes(PROBES[2], |_: &Self, state: &State| state.seen.contains(&2)),
        ];
        always.into_iter().chain(probes).collect()
    }
}

type Numbered<'a> = (GroupId, &'a Group);

fn numbered(state: &State) -> impl Iterator<Item = Numbered<'_>> {
    (0..).zip(&state.groups)
}

impl Journey {
    /// The groups other than the coordinator.
    fn others(&self, coordinator: GroupId) -> impl Iterator<Item = GroupId> {
        let groups: BTreeSet<_> = self.parts.iter().map(|(group, _)| *group).collect();
        groups.into_iter().filter(move |&group| group != coordinator)
    }
}

impl Scope {
    /// The original owner of the moving partition.
    fn from(&self) -> GroupId {
        partition(MOVES) % self.groups
    }
}

impl Display for Action {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let what = |which: &usize| if *which == TRANSFER { "the transaction" } else { "the move" };
        match self {
            Self::Begin(which, found) => write!(f, "{} begins, with key b in group {found}", what(which)),
            Self::Prepare(which, place, group) => {
                let content = if *which == MOVE && *place > FROM { ", with the incoming keys" } else { "" };
                write!(f, "group {group} prepares {}{content}", what(which))
            }
            Self::Commit(which) => write!(f, "{} commits", what(which)),
            Self::Abort(which) => write!(f, "somebody has {} aborted", what(which)),
            Self::FindWaiting(which, group) => {
                write!(f, "a resolver finds group {group} waiting for {}", what(which))
            }
            Self::AskDecision(which, _) => write!(f, "the resolver asks for the outcome of {}", what(which)),
            Self::Finish(which, group) => {
                write!(f, "the resolver tells group {group}, which ends {}", what(which))
            }
            Self::Forget(which) => write!(f, "the coordinator forgets {}", what(which)),
            Self::Change(group) => write!(f, "a client changes key b in group {group}"),
        }
    }
}
