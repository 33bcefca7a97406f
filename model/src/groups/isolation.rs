//! Two groups under transactions without end and a freeze, while one group may lose its majority for good. The other's keys must stay
//! usable, and the freeze must not starve.
//!
//! Each client has a key in both groups. The first two send transactions, which group 0 coordinates. The third sends pipelines, which
//! lock nothing unless they are joined.

use std::fmt::{self, Display, Formatter};

use spec::Slot;
use spec::shard::{GroupId, Part, Shard, TransactionId};
use stateright::{Model, Property};

use super::Told;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Variant {
    CommonFreeze,
    FreezeWithoutHold,
    ThawAsksOne,
    JoinedPipeline,
}

const fn told(
    name: &'static str,
    variant: Variant,
    violates: &'static str,
    instead: &'static str,
) -> (Variant, Told) {
    const SETTING: &str = "Clients 0 and 1 send transactions over both groups, and client 2 pipelines.";
    (variant, Told { name, instead, violates, setting: SETTING })
}

pub(super) const VARIANTS: [(Variant, Told); 4] = [
    told("common-freeze", Variant::CommonFreeze, USABLE, "group 0 decides when another group's freeze ends"),
    told(
        "freeze-without-hold",
        Variant::FreezeWithoutHold,
        ENDS,
        "new transactions overtake a freeze that waits",
    ),
    told("thaw-asks-one", Variant::ThawAsksOne, STILL, "only group 0 is asked whether a freeze has held"),
    told(
        "joined-pipeline",
        Variant::JoinedPipeline,
        USABLE,
        "a pipeline runs as one transaction over groups that can fail independently",
    ),
];

const USABLE: &str = "a dead group holds up only its own keys, and transactions that it has to decide";
const ENDS: &str = "a freeze waits only for the transactions that were prepared before it";
const STILL: &str = "nothing has changed during a freeze that is said to have held";
const WAITED: &str = "a freeze holds after it has waited for both clients in both groups";
const BLOCKED: &str = "a transaction waits for a dead group";

const GROUPS: [GroupId; 2] = [0, 1];
/// The clients before this one send transactions.
const PIPELINER: u8 = 2;
/// One transaction of each of those clients, in each group.
const WAITS_MAX: u8 = 2 * PIPELINER;

#[derive(Clone, Copy, Debug)]
pub(super) struct Scope {
    pub(super) name: &'static str,
    pub(super) purpose: &'static str,
    may_die: bool,
}

pub(super) const SCOPES: [Scope; 2] = [
    Scope {
        name: "a freeze among transactions",
        purpose: "a freeze of two groups, under endless transactions",
        may_die: false,
    },
    Scope {
        name: "a group is lost",
        purpose: "a group is lost for good, during transactions and a freeze",
        may_die: true,
    },
];

pub(super) type System = super::System<Scope, Variant>;

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct State {
    shards: [Shard<u8, ()>; 2],
    dead: Option<GroupId>,
    /// How many groups the freezing client has held, and how many it has frozen.
    held: GroupId,
    frozen: GroupId,
    /// Whether each group's hold still lasts.
    holds: [bool; 2],
    /// How many parts of transactions have ended, in groups that are not frozen, while the freeze waited with both holds.
    waits: u8,
    /// Whether a group has changed after it was frozen.
    has_changed: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Action {
    Prepare(GroupId, u8),
    Decide(u8, bool),
    Finish(u8),
    Write(GroupId, u8),
    Hold(GroupId),
    Freeze(GroupId),
    /// By a writer that has waited, or by the client itself.
    EndHold(GroupId),
    EndFreeze(GroupId),
    Die(GroupId),
}

/// A client uses its name again once its transaction is forgotten, which keeps the states finite.
fn transaction(client: u8) -> TransactionId {
    TransactionId { coordinator: 0, slot: Slot(client.into()) }
}

fn require(holds: bool) -> Option<()> {
    holds.then_some(())
}

impl State {
    fn has(&self, group: GroupId, id: TransactionId) -> bool {
        self.shards[usize::from(group)].prepared().contains_key(&id)
    }

    /// None if the group does not answer.
    fn ask(&mut self, group: GroupId) -> Option<&mut Shard<u8, ()>> {
        (self.dead != Some(group)).then(|| &mut self.shards[usize::from(group)])
    }

    fn prepare(&mut self, group: GroupId, id: TransactionId, part: Part<u8, ()>) -> Option<()> {
        let shard = self.ask(group)?;
        if id.coordinator == group { shard.begin(id.slot, part).map(drop) } else { shard.prepare(id, part) }
            .ok()
    }

    fn note_end(&mut self, group: GroupId, has_committed: bool) {
        self.has_changed |= has_committed && group < self.frozen;
        self.waits =
            (self.waits + u8::from(self.holds == [true; 2] && group >= self.frozen)).min(WAITS_MAX + 1);
    }
}

impl System {
    fn freeze(&self, group: GroupId) -> TransactionId {
        TransactionId {
            coordinator: if self.is(Variant::CommonFreeze) { 0 } else { group },
            slot: Slot::LAST,
        }
    }

    /// What a thaw would say now.
    fn has_held(&self, state: &State) -> bool {
        let asked = if self.is(Variant::ThawAsksOne) { &GROUPS[..1] } else { &GROUPS };
        state.frozen == 2 && asked.iter().all(|&group| state.has(group, self.freeze(group)))
    }

    /// Whether a client can write a key after ending whatever it meets.
    fn is_usable(&self, state: &State, group: GroupId, key: u8) -> bool {
        let ends = [
            Action::Decide(key, false),
            Action::Finish(key),
            Action::EndFreeze(group),
            Action::EndHold(group),
        ];
        let freed =
            ends.into_iter().fold(state.clone(), |state, end| self.next_state(&state, end).unwrap_or(state));
        self.next_state(&freed, Action::Write(group, key)).is_some()
    }
}

impl Model for System {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        let shards = GROUPS.map(|group| Shard::new(group, 2));
        vec![State {
            shards,
            dead: None,
            held: 0,
            frozen: 0,
            holds: [false; 2],
            waits: 0,
            has_changed: false,
        }]
    }

    fn actions(&self, _: &State, actions: &mut Vec<Action>) {
        use Action::*;
        for client in 0..PIPELINER + u8::from(self.is(Variant::JoinedPipeline)) {
            actions.extend([
                Prepare(0, client),
                Prepare(1, client),
                Decide(client, true),
                Decide(client, false),
                Finish(client),
            ]);
        }
        for group in GROUPS {
            actions.extend([
                Write(group, PIPELINER),
                Hold(group),
                Freeze(group),
                EndHold(group),
                EndFreeze(group),
                Die(group),
            ]);
        }
    }

    fn next_state(&self, last: &State, action: Action) -> Option<State> {
        let mut state = last.clone();
        match action {
            Action::Prepare(group, client) => {
                let id = transaction(client);
                require(!state.has(1, id) && state.has(0, id) == (group == 1))?;
                require(!state.holds[usize::from(group)] || self.is(Variant::FreezeWithoutHold))?;
                let keys = [(group, [client].into())].into();
                state.prepare(
                    group,
                    id,
                    Part { keys, others: (group + 1..2).collect(), ..Part::default() },
                )?;
            }
            Action::Decide(client, commit) => {
                let id = transaction(client);
                require(state.has(0, id) && (!commit || state.has(1, id)))?;
                state.ask(0)?.decide(id.slot, commit);
                state.note_end(0, commit);
            }
            Action::Finish(client) => {
                let id = transaction(client);
                let commit = state.ask(0)?.decision(id.slot).filter(|_| last.has(1, id))?;
                state.ask(1)?.finish(id, commit);
                state.ask(0)?.forget(id.slot);
                state.note_end(1, commit);
            }
            Action::Write(group, key) => {
                require(
                    state.ask(group)?.may_change(group, &key).is_ok() && !state.holds[usize::from(group)],
                )?;
                state.has_changed |= group < state.frozen;
            }
            Action::Hold(group) => {
                state.ask(group).filter(|_| last.held == group)?;
                (state.held, state.holds[usize::from(group)]) = (group + 1, true);
            }
            Action::Freeze(group) => {
                require(state.held == 2 && state.frozen == group)?;
                state.prepare(group, self.freeze(group), Part { freezes: true, ..Part::default() })?;
                state.frozen += 1;
            }
            Action::EndHold(group) => {
                state.ask(group)?;
                state.holds[usize::from(group)] = false;
            }
            Action::EndFreeze(group) => {
                let id = self.freeze(group);
                state.ask(id.coordinator)?.decide(id.slot, false);
                state.ask(group)?.finish(id, false);
            }
            Action::Die(group) => require(self.scope.may_die && state.dead.replace(group).is_none())?,
        }
        Some(state)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let mut all = vec![
            Property::always(USABLE, |system: &Self, state: &State| {
                let awaits = |key| key < PIPELINER && state.dead == Some(0) && state.has(1, transaction(key));
                let mut alive = GROUPS.into_iter().filter(|&group| state.dead != Some(group));
                alive.all(|group| {
                    (0..=PIPELINER).all(|key| awaits(key) || system.is_usable(state, group, key))
                })
            }),
            Property::always(ENDS, |_: &Self, state: &State| state.waits <= WAITS_MAX),
            Property::always(STILL, |system: &Self, state: &State| {
                !(system.has_held(state) && state.has_changed)
            }),
            Property::sometimes(WAITED, |system: &Self, state: &State| {
                system.has_held(state) && state.waits == WAITS_MAX
            }),
        ];
        if self.scope.may_die {
            all.push(Property::sometimes(BLOCKED, |system: &Self, state: &State| {
                state.dead == Some(0) && !system.is_usable(state, 1, 0)
            }));
        }
        self.select(all)
    }
}

impl Display for Action {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Prepare(group, client) => {
                write!(f, "group {group} prepares a transaction of client {client}")
            }
            Self::Decide(client, true) => write!(f, "group 0 commits the transaction of client {client}"),
            Self::Decide(client, false) => write!(f, "group 0 aborts the transaction of client {client}"),
            Self::Finish(client) => write!(f, "group 1 ends the transaction of client {client}"),
            Self::Write(group, client) => write!(f, "client {client} writes to group {group}"),
            Self::Hold(group) => write!(f, "the freeze begins to wait in group {group}"),
            Self::Freeze(group) => write!(f, "group {group} is frozen"),
            Self::EndHold(group) => write!(f, "the hold in group {group} ends"),
            Self::EndFreeze(group) => write!(f, "a writer that has waited ends the freeze of group {group}"),
            Self::Die(group) => write!(f, "group {group} loses its majority for good"),
        }
    }
}
