//! The revisions of one key that is written, deleted, moved among three groups and restored from a backup, and a write on the
//! condition that it has exactly one revision.
//!
//! A change's revision is its slot plus the group's offset. A move is one step here: [`super::shards`] shows that nobody writes the
//! key during it. The third group is new, so its log is the shortest.

use std::fmt::{self, Display, Formatter};

use stateright::{Model, Property};

use super::Told;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Variant {
    EmptyMoveIsBare,
    MovesWithoutOffset,
    RestoreBeginsAnew,
    RestoreTrustsKeys,
    MatchesLower,
    MatchesUnguarded,
}

const fn told(
    name: &'static str,
    variant: Variant,
    violates: &'static str,
    instead: &'static str,
) -> (Variant, Told) {
    const SETTING: &str =
        "The key is absent, and belongs to group 1. The logs of groups 0, 1 and 2 have 2, 5 and 0 slots.";
    (variant, Told { name, instead, violates, setting: SETTING })
}

pub(super) const VARIANTS: [(Variant, Told); 6] = [
    told(
        "empty-move-is-bare",
        Variant::EmptyMoveIsBare,
        RISE,
        "a partition that moves without keys does not carry its highest revision along",
    ),
    told(
        "moves-without-offset",
        Variant::MovesWithoutOffset,
        RISE,
        "a revision is just a slot number of the key's current group",
    ),
    told(
        "restore-begins-anew",
        Variant::RestoreBeginsAnew,
        RISE,
        "a restored store numbers its revisions from its first slot again",
    ),
    told(
        "restore-trusts-keys",
        Variant::RestoreTrustsKeys,
        RISE,
        "a restored store continues from the highest revision of the keys in the backup",
    ),
    told(
        "matches-lower",
        Variant::MatchesLower,
        EXACT,
        "a condition on a revision also matches any lower revision",
    ),
    told(
        "matches-unguarded",
        Variant::MatchesUnguarded,
        EXACT,
        "a revision is compared only before the write is sent",
    ),
];

const RISE: &str = "each change of a key has a higher revision than all before";
const EXACT: &str = "a write on a revision replaces exactly that revision";
const MATCHES: &str = "a write on a revision succeeds";
const RETURNS: &str = "the key is written in the new group, after it moved while absent";

const SLOTS: [u8; 3] = [2, 5, 0];

#[derive(Clone, Copy, Debug)]
pub(super) struct Scope {
    pub(super) name: &'static str,
    pub(super) purpose: &'static str,
    steps: u8,
}

pub(super) const SCOPES: [Scope; 1] = [Scope {
    name: "revisions",
    purpose: "3 groups; 6 writes, deletes, moves and restores of one key",
    steps: 6,
}];

pub(super) type System = super::System<Scope, Variant>;

#[derive(Clone, Copy, Default, PartialEq, Eq, Hash, Debug)]
struct Group {
    slot: u8,
    offset: u8,
}

impl Group {
    /// Applies an update, after which revisions are at least `above`. Returns its revision.
    fn apply(&mut self, above: u8) -> u8 {
        self.slot += 1;
        self.offset = self.offset.max(above.saturating_sub(self.slot));
        self.slot + self.offset
    }
}

#[derive(Clone, Default, PartialEq, Eq, Hash, Debug)]
pub(super) struct State {
    groups: [Group; 3],
    owner: usize,
    /// The key's revision, if it exists.
    revision: Option<u8>,
    /// The highest that it ever had.
    highest: u8,
    /// The revision that a conditional write in flight names.
    expected: Option<u8>,
    steps: u8,
    has_fallen: bool,
    /// Whether a conditional write that succeeded found exactly its revision.
    was_exact: Option<bool>,
    has_moved_absent: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Action {
    Write,
    Delete,
    Move(usize),
    /// A backup of the latest state is imported into a new store.
    Restore,
    /// A client names a revision, which is compared with the key's.
    Compare(u8),
    /// Its write arrives, on the condition that the key has not changed after that revision.
    WriteIfUnchanged,
}

impl State {
    fn set(&mut self, revision: u8) {
        self.has_fallen |= revision <= self.highest;
        (self.revision, self.highest) = (Some(revision), self.highest.max(revision));
    }

    fn write(&mut self) {
        let revision = self.groups[self.owner].apply(0);
        self.set(revision);
    }
}

impl Model for System {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State { groups: SLOTS.map(|slot| Group { slot, offset: 0 }), owner: 1, ..State::default() }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        if state.steps == self.scope.steps {
            return;
        }
        actions.extend([Action::Write, Action::Restore]);
        actions.extend((0..3).filter(|&to| to != state.owner).map(Action::Move));
        actions.extend(state.revision.map(|_| Action::Delete));
        match (state.expected, state.revision) {
            (Some(_), _) => actions.push(Action::WriteIfUnchanged),
            (None, Some(revision)) => actions.extend((revision - 1..=revision + 1).map(Action::Compare)),
            (None, None) => {}
        }
    }

    fn next_state(&self, last: &State, action: Action) -> Option<State> {
        let mut state = State { steps: last.steps + 1, ..last.clone() };
        match action {
            Action::Write => state.write(),
            Action::Delete => {
                state.groups[state.owner].apply(0);
                state.revision = None;
            }
            Action::Move(to) => {
                let prepared = [0, state.owner, to].map(|group| state.groups[group].apply(0));
                let is_bare = self.is(Variant::MovesWithoutOffset)
                    || (self.is(Variant::EmptyMoveIsBare) && state.revision.is_none());
                let revision =
                    state.groups[to].apply(prepared.into_iter().max().filter(|_| !is_bare).unwrap_or(0));
                state.owner = to;
                match state.revision {
                    Some(_) => state.set(revision),
                    None => state.has_moved_absent = true,
                }
            }
            Action::Restore => {
                let bound = match self.variant {
                    Some((Variant::RestoreBeginsAnew, _)) => None,
                    Some((Variant::RestoreTrustsKeys, _)) => state.revision,
                    _ => state.groups.iter().map(|group| group.slot + group.offset).max(),
                };
                (state.groups, state.owner) = (Default::default(), 0);
                state.groups[0].apply(bound.map_or(0, |bound| bound + 1));
                if state.revision.is_some() {
                    state.write();
                }
            }
            Action::Compare(named) => {
                state.expected = Some(named);
                (state.revision == Some(named) || self.is(Variant::MatchesLower)).then_some(())?;
            }
            Action::WriteIfUnchanged => {
                let (named, revision) = (state.expected.take()?, state.revision?);
                (revision <= named || self.is(Variant::MatchesUnguarded)).then_some(())?;
                state.was_exact = Some(revision == named);
                state.write();
            }
        }
        Some(state)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let all = vec![
            Property::always(RISE, |_: &Self, state: &State| !state.has_fallen),
            Property::always(EXACT, |_: &Self, state: &State| state.was_exact != Some(false)),
            Property::sometimes(MATCHES, |_: &Self, state: &State| state.was_exact.is_some()),
            Property::sometimes(RETURNS, |_: &Self, state: &State| {
                state.has_moved_absent && state.owner == 2 && state.revision.is_some()
            }),
        ];
        self.select(all)
    }
}

impl Display for Action {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Self::Write => write!(f, "a client writes the key"),
            Self::Delete => write!(f, "a client deletes the key"),
            Self::Move(to) => write!(f, "the key's partition moves to group {to}"),
            Self::Restore => write!(f, "the store is exported, and imported into a new one"),
            Self::Compare(revision) => {
                write!(f, "a client sends a write that is conditional on revision {revision}")
            }
            Self::WriteIfUnchanged => write!(f, "that write is applied"),
        }
    }
}
