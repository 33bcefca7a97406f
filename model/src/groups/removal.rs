//! The life of a group that is added: a partition moves to it and back, it coordinates a transaction, it may lose its majority while
//! it is empty, and an operator removes it at any time.
//!
//! The directory first *closes* the group, if it is not [in use](Shard::uses). Then the operator checks that no other group waits for
//! one of its decisions, because a removed group's transactions count as aborted. Neither step needs the group itself.

use std::fmt::{self, Display, Formatter};

use spec::Slot;
use spec::shard::{DIRECTORY, GroupId, Move, Part, Partition, Shard, TransactionId};
use stateright::{Model, Property};

use super::Told;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Variant {
    ClosesDuringMove,
    MovesToClosed,
    RemovesAwaited,
    ChecksBeforeClosing,
    RemovalNeedsGroup,
}

const fn told(
    name: &'static str,
    variant: Variant,
    violates: &'static str,
    instead: &'static str,
) -> (Variant, Told) {
    const SETTING: &str = "Group 0 has keys a and b, which are in different partitions.";
    (variant, Told { name, instead, violates, setting: SETTING })
}

pub(super) const VARIANTS: [(Variant, Told); 5] = [
    told(
        "closes-during-move",
        Variant::ClosesDuringMove,
        KEPT,
        "a group is closed while a partition is moving to it",
    ),
    told("moves-to-closed", Variant::MovesToClosed, KEPT, "a closed group gets a partition"),
    told(
        "removes-awaited",
        Variant::RemovesAwaited,
        WHOLE,
        "a group is removed while another waits for its decision",
    ),
    told(
        "checks-then-closes",
        Variant::ChecksBeforeClosing,
        WHOLE,
        "the operator looks for waiting groups before closing",
    ),
    told(
        "removal-needs-group",
        Variant::RemovalNeedsGroup,
        REMOVABLE,
        "only a group with a majority can be removed",
    ),
];

const KEPT: &str = "no partition belongs to a removed group";
const WHOLE: &str = "a transaction that has committed is aborted nowhere";
const REMOVABLE: &str = "an empty group that nobody waits for can be removed";
const AFTER_USE: &str = "a group is removed after it has committed a transaction";
const WITHOUT_MAJORITY: &str = "a group without a majority is removed";

const ADDED: GroupId = 1;
/// The partitions of the keys a and b.
const STAYS: Partition = 0;
const MOVES: Partition = 1;
const TRANSACTION: TransactionId = TransactionId { coordinator: ADDED, slot: Slot(1) };

#[derive(Clone, Copy, Debug)]
pub(super) struct Scope {
    pub(super) name: &'static str,
    pub(super) purpose: &'static str,
    moves: u64,
}

pub(super) const SCOPES: [Scope; 1] = [Scope {
    name: "a group is added and removed",
    purpose: "a group is added, used, may fail, and is removed; 3 moves",
    moves: 3,
}];

pub(super) type System = super::System<Scope, Variant>;

/// What the directory says of the added group.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
enum Stage {
    Unknown,
    Open,
    Closed,
    Removed,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct State {
    directory: Shard<(), ()>,
    added: Shard<(), ()>,
    stage: Stage,
    has_majority: bool,
    /// The operator has found that no group waits.
    is_checked: bool,
    /// How many moves have begun; the last is named by this number.
    moves: u64,
    /// Whether the added group has prepared the last move; and how many groups have prepared the transaction.
    has_prepared_move: bool,
    prepared_parts: u8,
    is_split: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Action {
    Found,
    BeginMove(GroupId),
    PrepareMove,
    DecideMove(bool),
    FinishMove,
    Prepare(GroupId),
    Decide(bool),
    Finish,
    LoseMajority,
    Close,
    Check,
    Remove,
}

fn lock(partition: Partition) -> Part<(), ()> {
    Part { keys: [(partition, [()].into())].into(), ..Part::default() }
}

impl State {
    fn answers(&self) -> bool {
        self.has_majority && (Stage::Open..=Stage::Closed).contains(&self.stage)
    }

    fn last_move(&self) -> TransactionId {
        TransactionId { coordinator: DIRECTORY, slot: Slot(self.moves) }
    }

    fn is_awaited(&self) -> bool {
        self.directory.prepared().contains_key(&TRANSACTION)
    }
}

impl Model for System {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State {
            directory: Shard::new(DIRECTORY, 1),
            added: Shard::new(ADDED, 1),
            stage: Stage::Unknown,
            has_majority: true,
            is_checked: false,
            moves: 0,
            has_prepared_move: false,
            prepared_parts: 0,
            is_split: false,
        }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        if state.stage == Stage::Unknown {
            return actions.push(Action::Found);
        }
        let to = if state.directory.owner(MOVES) == ADDED { DIRECTORY } else { ADDED };
        let is_barred = to == ADDED && state.stage > Stage::Open && !self.is(Variant::MovesToClosed);
        // One move at a time; `shards` has those that meet.
        if state.moves < self.scope.moves
            && !is_barred
            && !state.added.prepared().contains_key(&state.last_move())
        {
            actions.push(Action::BeginMove(to));
        }
        if state.answers() {
            actions.extend([
                Action::PrepareMove,
                Action::FinishMove,
                Action::Decide(true),
                Action::Decide(false),
            ]);
            actions.extend((state.prepared_parts == 0).then_some(Action::Prepare(ADDED)));
        }
        actions.extend((state.prepared_parts == 1).then_some(Action::Prepare(DIRECTORY)));
        actions.extend([Action::DecideMove(true), Action::DecideMove(false), Action::Finish]);
        actions.extend([Action::LoseMajority, Action::Close, Action::Check, Action::Remove]);
    }

    fn next_state(&self, last: &State, action: Action) -> Option<State> {
        let mut state = last.clone();
        let (moving, require) = (state.last_move(), |condition: bool| condition.then_some(()));
        match action {
            Action::Found => state.stage = Stage::Open,
            Action::BeginMove(to) => {
                let moves = [(MOVES, Move { from: state.directory.owner(MOVES), to })].into();
                (state.moves, state.has_prepared_move) = (state.moves + 1, false);
                state
                    .directory
                    .begin(Slot(state.moves), Part { moves, others: [ADDED].into(), ..Part::default() })
                    .ok()?;
            }
            Action::PrepareMove => {
                require(!std::mem::replace(&mut state.has_prepared_move, true))?;
                let moves = state.directory.prepared().get(&moving)?.moves.clone();
                state.added.prepare(moving, Part { moves, ..Part::default() }).ok()?;
            }
            Action::DecideMove(commit) => {
                require(state.has_prepared_move || !commit)?;
                state.directory.decide(moving.slot, commit);
            }
            Action::FinishMove => _ = state.added.finish(moving, state.directory.decision(moving.slot)?),
            Action::Prepare(group) => {
                state.prepared_parts += 1;
                match group {
                    ADDED => {
                        state
                            .added
                            .begin(TRANSACTION.slot, Part { others: [DIRECTORY].into(), ..lock(MOVES) })
                            .ok()?;
                    }
                    _ => state.directory.prepare(TRANSACTION, lock(STAYS)).ok()?,
                }
            }
            Action::Decide(commit) => {
                require(state.prepared_parts == 2 || !commit)?;
                state.added.decide(TRANSACTION.slot, commit);
            }
            Action::Finish => {
                require(state.is_awaited() && (state.answers() || state.stage == Stage::Removed))?;
                let decision = state.added.decision(TRANSACTION.slot);
                let commit = state.stage != Stage::Removed && decision?;
                state.is_split = decision == Some(true) && !commit;
                state.directory.finish(TRANSACTION, commit);
            }
            Action::LoseMajority => {
                require(state.stage != Stage::Removed && !state.directory.uses(ADDED, 2))?;
                state.has_majority = false;
            }
            Action::Close => {
                let is_used = match self.is(Variant::ClosesDuringMove) {
                    true => state.directory.owner(MOVES) == ADDED,
                    false => state.directory.uses(ADDED, 2),
                };
                require(state.stage == Stage::Open && !is_used)?;
                state.stage = Stage::Closed;
            }
            Action::Check => {
                require(state.stage == Stage::Closed || self.is(Variant::ChecksBeforeClosing))?;
                require(!state.is_awaited() || self.is(Variant::RemovesAwaited))?;
                require(state.has_majority || !self.is(Variant::RemovalNeedsGroup))?;
                state.is_checked = true;
            }
            Action::Remove => {
                require(state.stage == Stage::Closed && state.is_checked)?;
                state.stage = Stage::Removed;
            }
        }
        (state != *last).then_some(state)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let all = vec![
            Property::always(KEPT, |_: &Self, state: &State| {
                state.stage != Stage::Removed || state.directory.owner(MOVES) != ADDED
            }),
            Property::always(WHOLE, |_: &Self, state: &State| !state.is_split),
            Property::always(REMOVABLE, |system: &Self, state: &State| {
                let step = |state: State, action| system.next_state(&state, action).unwrap_or(state);
                state.stage == Stage::Unknown
                    || state.directory.uses(ADDED, 2)
                    || state.is_awaited()
                    || [Action::Close, Action::Check, Action::Remove]
                        .into_iter()
                        .fold(state.clone(), step)
                        .stage
                        == Stage::Removed
            }),
            Property::sometimes(AFTER_USE, |_: &Self, state: &State| {
                state.stage == Stage::Removed && !state.added.committed().is_empty()
            }),
            Property::sometimes(WITHOUT_MAJORITY, |_: &Self, state: &State| {
                state.stage == Stage::Removed && !state.has_majority
            }),
        ];
        self.select(all)
    }
}

impl Display for Action {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let decided = |commit| if commit { "commits" } else { "is aborted" };
        match *self {
            Self::Found => write!(f, "group 1 is added"),
            Self::BeginMove(to) => write!(f, "key b begins to move to group {to}"),
            Self::PrepareMove => write!(f, "group 1 prepares the move"),
            Self::DecideMove(commit) => write!(f, "the move {}", decided(commit)),
            Self::FinishMove => write!(f, "group 1 ends the move"),
            Self::Prepare(group) => write!(f, "group {group} prepares a transaction over a and b"),
            Self::Decide(commit) => write!(f, "the transaction {} in group 1", decided(commit)),
            Self::Finish => write!(f, "group 0 ends the transaction"),
            Self::LoseMajority => write!(f, "group 1 loses its majority"),
            Self::Close => write!(f, "the directory closes group 1"),
            Self::Check => write!(f, "the operator finds that group 1 may be removed"),
            Self::Remove => write!(f, "the directory removes group 1"),
        }
    }
}
