//! A read of two keys in two groups, without locks: the reader reads both, and asks again until nothing has changed.
//!
//! Writers create and delete the keys without end. That is finite because only one thing matters about a revision: whether it is
//! above the stamp of the reader's last reading. So the bounds on the reader's rounds hold for any number of writes.

use std::collections::BTreeSet;
use std::fmt::{self, Display, Formatter};

use spec::Slot;
use spec::shard::{GroupId, Part, Shard, TransactionId};
use stateright::{Model, Property};

use super::Told;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Variant {
    ReadsOnce,
    ComparesValues,
    ForgetsRemovals,
    RestartForgets,
    ChecksThroughLocks,
    IgnoresMoves,
    AnswersForOthers,
    AsksAllAgain,
    NeverHolds,
    ReadersLock,
}

const fn told(
    name: &'static str,
    variant: Variant,
    violates: &'static str,
    instead: &'static str,
) -> (Variant, Told) {
    const SETTING: &str = "Keys a and b are in groups 0 and 1, and absent at first; a client reads both.";
    (variant, Told { name, instead, violates, setting: SETTING })
}

pub(super) const VARIANTS: [(Variant, Told); 10] = [
    told("reads-once", Variant::ReadsOnce, REAL, "a reader asks each group once"),
    told("compares-values", Variant::ComparesValues, REAL, "a key with the same value counts as unchanged"),
    told(
        "forgets-removals",
        Variant::ForgetsRemovals,
        REAL,
        "a group does not record that a key was removed",
    ),
    told(
        "restart-forgets",
        Variant::RestartForgets,
        REAL,
        "a restarted server that has lost track of changes reports keys as unchanged",
    ),
    told("checks-through-locks", Variant::ChecksThroughLocks, REAL, "a locked key counts as unchanged"),
    told(
        "ignores-moves",
        Variant::IgnoresMoves,
        REAL,
        "a key whose partition left and came back counts as unchanged",
    ),
    told(
        "answers-for-others",
        Variant::AnswersForOthers,
        REAL,
        "a key that has left a group counts as absent",
    ),
    told("asks-all-again", Variant::AsksAllAgain, ENDS, "the only group that has changed is asked again too"),
    told("never-holds", Variant::NeverHolds, ENDS, "a reader never asks a group to pause its writers"),
    told("readers-lock", Variant::ReadersLock, HARMLESS, "a reader locks its keys, as a transaction does"),
];

const REAL: &str = "a read finds a state that the store had during it";
const ENDS: &str = "a read ends within its rounds, however much is written";
const HARMLESS: &str = "a reader keeps no key from being read or from expiring";
const RETRIES: &str = "a read ends after a key has changed under it";
const LAST_ROUND: &str = "a read needs all its rounds";

/// The reader asks for holds after every so many rounds, as the router does.
const ROUNDS_UNHELD: u8 = 3;
const TRANSACTION: TransactionId = TransactionId { coordinator: 0, slot: Slot(1) };
/// The name of a reader's lock, in the variant that has one.
const READER: TransactionId = TransactionId { coordinator: 9, slot: Slot(1) };
const GROUPS: [usize; 2] = [0, 1];

/// What happens beside the read and the writes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Beside {
    Transaction,
    Restarts,
    Moves,
    /// Only key b is written, and the reader may not hold writers.
    OneBusyGroup,
    Holds,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Scope {
    pub(super) name: &'static str,
    pub(super) purpose: &'static str,
    beside: Beside,
}

pub(super) const SCOPES: [Scope; 5] = [
    Scope {
        name: "a read and a transaction",
        purpose: "a read of 2 groups; endless writes, and a transaction",
        beside: Beside::Transaction,
    },
    Scope {
        name: "a read and restarts",
        purpose: "a read of 2 groups; endless writes and restarts",
        beside: Beside::Restarts,
    },
    Scope {
        name: "a read and moves",
        purpose: "a read of 2 groups; endless writes; key b leaves and returns",
        beside: Beside::Moves,
    },
    Scope {
        name: "a read of one busy group",
        purpose: "a read of 2 groups, one busy, ends in 3 rounds without holds",
        beside: Beside::OneBusyGroup,
    },
    Scope {
        name: "a read of two busy groups",
        purpose: "a read of 2 groups, both busy, ends in 6 rounds with holds",
        beside: Beside::Holds,
    },
];

impl Scope {
    fn rounds_max(self) -> Option<u8> {
        match self.beside {
            Beside::OneBusyGroup => Some(ROUNDS_UNHELD),
            Beside::Holds => Some(2 * ROUNDS_UNHELD),
            _ => None,
        }
    }
}

pub(super) type System = super::System<Scope, Variant>;

/// A group with one key, whose partition has the group's number.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Group {
    shard: Shard<(), ()>,
    exists: bool,
    /// The key's partition is in a third group.
    is_away: bool,
    is_held: bool,
    /// What is above the reader's stamp: the key's revision or the mark of its removal; the group's floor; its last slot.
    is_marked: bool,
    is_floor_above: bool,
    has_applied: bool,
}

#[derive(Clone, Default, PartialEq, Eq, Hash, Debug)]
struct Reader {
    /// Counted only where it is bounded.
    round: u8,
    readings: [Option<bool>; 2],
    /// The groups that have yet to answer in this round, and to take a hold before it.
    unanswered: BTreeSet<usize>,
    unheld: BTreeSet<usize>,
    renewed: BTreeSet<usize>,
    is_blocked: bool,
    busy: BTreeSet<usize>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) enum State {
    Reading(Box<World>),
    Ended { is_real: bool, has_retried: bool, round: u8 },
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct World {
    groups: [Group; 2],
    reader: Reader,
    /// How many steps the transaction, which creates both keys, has taken.
    transaction: u8,
    /// Which keys exist, as decided last.
    truth: [bool; 2],
    /// The truths since the read began.
    seen: BTreeSet<[bool; 2]>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Action {
    Ask(usize),
    Hold(usize),
    /// Creates or deletes a key.
    Write(usize, bool),
    /// The transaction's next step.
    Transact(u8),
    Restart(usize),
    /// Key b's partition leaves or returns. [`super::shards`] shows that this is atomic.
    Move(bool),
}

fn number(group: usize) -> GroupId {
    GroupId::try_from(group).expect("there are two")
}

fn lock(group: usize) -> Part<(), ()> {
    Part { keys: [(number(group), [()].into())].into(), ..Part::default() }
}

impl System {
    /// Whether the variant, if there is one, is searched in this scope. The others would only take time.
    fn is_searched(&self) -> bool {
        let Some((variant, _)) = self.variant else { return true };
        self.scope.beside
            == match variant {
                Variant::ChecksThroughLocks => Beside::Transaction,
                Variant::RestartForgets => Beside::Restarts,
                Variant::IgnoresMoves | Variant::AnswersForOthers => Beside::Moves,
                Variant::AsksAllAgain => Beside::OneBusyGroup,
                _ => Beside::Holds,
            }
    }

    fn write(&self, group: &mut Group, exists: bool) {
        group.exists = exists;
        if !group.is_away {
            group.is_marked = exists || !self.is(Variant::ForgetsRemovals);
            group.has_applied = self.scope.beside == Beside::Restarts;
        }
    }

    /// A group answers the reader. None if it says that the key is elsewhere, which begins another read.
    fn ask(&self, world: &mut World, at: usize) -> Option<()> {
        let (group, reader) = (&mut world.groups[at], &mut world.reader);
        if group.is_away && !self.is(Variant::AnswersForOthers) {
            return None;
        }
        world.seen.insert(world.truth);
        reader.unanswered.remove(&at);
        let (earlier, exists) = (reader.readings[at], group.exists && !group.is_away);
        let is_changed = match self.is(Variant::ComparesValues) {
            true => earlier != Some(exists),
            false => earlier.is_none() || group.is_marked || group.is_floor_above,
        };
        let is_locked = group.shard.prepared().contains_key(&TRANSACTION);
        if is_locked && (is_changed || !self.is(Variant::ChecksThroughLocks)) {
            reader.is_blocked = true;
        } else if is_changed {
            reader.readings[at] = Some(exists);
            reader.renewed.insert(at);
            reader.busy.extend(earlier.map(|_| at));
            (group.is_marked, group.is_floor_above, group.has_applied) = (false, false, false);
        }
        Some(())
    }

    /// Ends the read, or begins its next round.
    fn end_round(&self, mut world: World) -> State {
        let reader = &mut world.reader;
        let (renewed, is_blocked) =
            (std::mem::take(&mut reader.renewed), std::mem::take(&mut reader.is_blocked));
        if !is_blocked && (renewed.is_empty() || self.is(Variant::ReadsOnce)) {
            let is_real = world.seen.iter().any(|truth| truth.map(Some) == reader.readings);
            return State::Ended { is_real, has_retried: !reader.busy.is_empty(), round: reader.round };
        }
        let spares_latest = renewed.len() == 1 && !is_blocked && !self.is(Variant::AsksAllAgain);
        reader.unanswered =
            GROUPS.into_iter().filter(|at| !(spares_latest && renewed.contains(at))).collect();
        if self.scope.beside == Beside::Holds
            && reader.round == ROUNDS_UNHELD
            && !self.is(Variant::NeverHolds)
        {
            reader.unheld = reader.busy.clone();
        }
        reader.round += u8::from(self.scope.rounds_max().is_some());
        State::Reading(Box::new(world))
    }

    fn transact(&self, world: &mut World) -> Option<()> {
        let [first, second] = &mut world.groups;
        match world.transaction {
            0 => _ = first.shard.begin(TRANSACTION.slot, Part { others: [1].into(), ..lock(0) }).ok()?,
            1 => second.shard.prepare(TRANSACTION, lock(1)).ok()?,
            2 => {
                first.shard.decide(TRANSACTION.slot, true).1?;
                self.write(first, true);
                world.truth = [true, true];
            }
            _ => {
                second.shard.finish(TRANSACTION, first.shard.decision(TRANSACTION.slot)?)?;
                self.write(second, true);
            }
        }
        world.transaction += 1;
        Some(())
    }
}

impl Model for System {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        let groups = GROUPS.map(|at| Group {
            shard: Shard::new(number(at), 2),
            exists: false,
            is_away: false,
            is_held: false,
            is_marked: false,
            is_floor_above: false,
            has_applied: false,
        });
        let reader = Reader { round: 1, unanswered: GROUPS.into(), ..Reader::default() };
        let world = World { groups, reader, transaction: 0, truth: [false; 2], seen: BTreeSet::new() };
        vec![State::Reading(Box::new(world))]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        let State::Reading(world) = state else { return };
        let Reader { unanswered, unheld, round, .. } = &world.reader;
        if !self.is_searched() || self.scope.rounds_max().is_some_and(|max| *round > max) {
            return;
        }
        actions.extend(unheld.iter().copied().map(Action::Hold));
        actions.extend(unanswered.iter().filter(|_| unheld.is_empty()).copied().map(Action::Ask));
        let busy = GROUPS.into_iter().filter(|&at| at == 1 || self.scope.beside != Beside::OneBusyGroup);
        actions.extend(busy.map(|at| Action::Write(at, !world.groups[at].exists)));
        match self.scope.beside {
            Beside::Transaction if world.transaction < 4 => actions.push(Action::Transact(world.transaction)),
            Beside::Restarts => actions.extend(GROUPS.map(Action::Restart)),
            Beside::Moves => actions.push(Action::Move(!world.groups[1].is_away)),
            _ => {}
        }
    }

    fn next_state(&self, last: &State, action: Action) -> Option<State> {
        let State::Reading(mut world) = last.clone() else { return None };
        match action {
            Action::Ask(at) => {
                self.ask(&mut world, at)?;
                if world.reader.unanswered.is_empty() {
                    return Some(self.end_round(*world));
                }
            }
            Action::Hold(at) => {
                world.reader.unheld.remove(&at);
                match self.is(Variant::ReadersLock) {
                    true => world.groups[at].shard.prepare(READER, lock(at)).ok()?,
                    false => world.groups[at].is_held = true,
                }
            }
            Action::Write(at, exists) => {
                let group = &mut world.groups[at];
                group.shard.may_change(number(at), &()).ok().filter(|()| !group.is_held)?;
                self.write(group, exists);
                world.truth[at] = exists;
            }
            Action::Transact(_) => self.transact(&mut world)?,
            Action::Restart(at) => {
                // A snapshot has the revisions of the keys that exist, and its last slot.
                let group = &mut world.groups[at];
                group.is_marked &= group.exists;
                group.is_floor_above |= group.has_applied && !self.is(Variant::RestartForgets);
            }
            Action::Move(leaves) => {
                let group = &mut world.groups[1];
                group.is_away = leaves;
                group.is_marked |= group.exists;
                group.is_floor_above |= !self.is(Variant::IgnoresMoves);
            }
        }
        if !world.seen.is_empty() {
            world.seen.insert(world.truth);
        }
        Some(State::Reading(world))
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let mut all = vec![
            Property::always(REAL, |_: &Self, state: &State| {
                !matches!(state, State::Ended { is_real: false, .. })
            }),
            Property::always(ENDS, |system: &Self, state: &State| match state {
                State::Reading(world) => {
                    system.scope.rounds_max().is_none_or(|max| world.reader.round <= max)
                }
                State::Ended { .. } => true,
            }),
            // A tick spares exactly the keys that may not be read.
            Property::always(HARMLESS, |_: &Self, state: &State| {
                let State::Reading(world) = state else { return true };
                GROUPS.into_iter().all(|at| {
                    let shard = &world.groups[at].shard;
                    shard.may_read(number(at), &()).is_ok() || shard.prepared().contains_key(&TRANSACTION)
                })
            }),
            Property::sometimes(RETRIES, |_: &Self, state: &State| {
                matches!(state, State::Ended { has_retried: true, .. })
            }),
        ];
        all.extend(self.scope.rounds_max().map(|_| {
            Property::sometimes(LAST_ROUND, |system: &Self, state: &State| {
                matches!(state, State::Ended { round, .. } if Some(*round) == system.scope.rounds_max())
            })
        }));
        self.select(all)
    }
}

impl Display for Action {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Ask(group) => write!(f, "group {group} answers the reader"),
            Self::Hold(group) => write!(f, "group {group} pauses its writers for the reader"),
            Self::Write(group, exists) => {
                write!(f, "a client {} key {}", if exists { "creates" } else { "deletes" }, ["a", "b"][group])
            }
            Self::Transact(group @ (0 | 1)) => {
                write!(f, "group {group} prepares a transaction that writes a and b")
            }
            Self::Transact(2) => write!(f, "the transaction commits in group 0"),
            Self::Transact(_) => write!(f, "group 1 finishes the transaction"),
            Self::Restart(group) => write!(f, "the leader of group {group} restarts from a snapshot"),
            Self::Move(true) => write!(f, "the partition of key b moves to a third group"),
            Self::Move(false) => write!(f, "the partition of key b returns"),
        }
    }
}
