//! An operator replaces a server in every group, while another adds groups. The command may fail or be interrupted at any step, and
//! is then run again. Whatever it and the old server say must be true.
//!
//! The command works in rounds: it reads the directory, then each group's members, and takes one step that is still missing. The new
//! server joins a group before the old one leaves, and the directory's group is the last that it leaves. A group is added with the
//! members that the directory's group has at that moment.

use std::fmt::{self, Display, Formatter};

use stateright::{Model, Property};

use super::Told;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Variant {
    FirstGroupIsAll,
    BelievesAnyServer,
    ListsGroupsOnce,
    LeavesBeforeJoin,
    SpeaksOfLastStep,
}

const fn told(
    name: &'static str,
    variant: Variant,
    violates: &'static str,
    instead: &'static str,
) -> (Variant, Told) {
    const SETTING: &str =
        "Groups 0 and 1 run on the old server, and a command replaces it with a new server.";
    (variant, Told { name, instead, violates, setting: SETTING })
}

pub(super) const VARIANTS: [(Variant, Told); 5] = [
    told(
        "first-group-is-all",
        Variant::FirstGroupIsAll,
        UNNEEDED,
        "a server that has left group 0 says that it may be switched off",
    ),
    told(
        "believes-any-server",
        Variant::BelievesAnyServer,
        UNNEEDED,
        "a command takes the list of groups from an arbitrary server",
    ),
    told(
        "lists-groups-once",
        Variant::ListsGroupsOnce,
        UNNEEDED,
        "a command reads the directory only when it begins",
    ),
    told(
        "leaves-before-join",
        Variant::LeavesBeforeJoin,
        HOSTED,
        "the old server leaves before the new one has joined",
    ),
    told(
        "speaks-of-last-step",
        Variant::SpeaksOfLastStep,
        UNCHANGED,
        "a failed command reports only on its last request",
    ),
];

const UNNEEDED: &str = "a server that may be switched off is in no group";
const HOSTED: &str = "every group is on a server";
const UNCHANGED: &str = "a command that says that nothing was changed has changed nothing";
const RESUMED: &str = "a second run finishes the command, with a group that was added meanwhile";

const INITIAL_GROUPS: usize = 2;

#[derive(Clone, Copy, Debug)]
pub(super) struct Scope {
    pub(super) name: &'static str,
    pub(super) purpose: &'static str,
    groups_max: usize,
}

pub(super) const SCOPES: [Scope; 1] = [Scope {
    name: "members change",
    purpose: "a server is replaced in 2 groups while 2 more are added",
    groups_max: 4,
}];

pub(super) type System = super::System<Scope, Variant>;

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Members {
    old: bool,
    new: bool,
}

/// One run of the command.
#[derive(Clone, Default, PartialEq, Eq, Hash, Debug)]
struct Run {
    /// How many groups it found in this round; none before it has read the directory.
    groups: Option<usize>,
    /// The members that it has read in this round.
    read: Vec<Members>,
    has_changed: bool,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct State {
    groups: Vec<Members>,
    run: Run,
    is_rerun: bool,
    /// The command has ended, and said that the old server may be switched off.
    is_done: bool,
    has_lied: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Action {
    /// Another operator adds the group with this number.
    Found(usize),
    /// The command finds so many groups.
    ReadDirectory(usize),
    ReadMembers(usize),
    Join(usize),
    Leave(usize),
    Finish,
    /// A request fails and changes nothing, or the command is interrupted.
    Fail,
}

impl System {
    /// The steps that a round may take, given the members that it has read.
    fn steps(&self, read: &[Members]) -> Vec<Action> {
        let may_leave = |group: usize| {
            (read[group].new || self.is(Variant::LeavesBeforeJoin))
                && (group != 0 || read[1..].iter().all(|it| !it.old) || self.is(Variant::FirstGroupIsAll))
        };
        let joins = (0..read.len()).filter(|&group| !read[group].new).map(Action::Join);
        let leaves = (0..read.len()).filter(|&group| read[group].old && may_leave(group)).map(Action::Leave);
        joins.chain(leaves).collect()
    }
}

impl Model for System {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        let groups = vec![Members { old: true, new: false }; INITIAL_GROUPS];
        vec![State { groups, run: Run::default(), is_rerun: false, is_done: false, has_lied: false }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        let (groups, Run { read, .. }) = (state.groups.len(), &state.run);
        actions.extend((groups < self.scope.groups_max).then_some(Action::Found(groups)));
        if state.is_done {
            return;
        }
        actions.push(Action::Fail);
        match state.run.groups {
            None if self.is(Variant::BelievesAnyServer) => {
                actions.extend((INITIAL_GROUPS..=groups).map(Action::ReadDirectory));
            }
            None => actions.push(Action::ReadDirectory(groups)),
            Some(known) if read.len() < known => actions.push(Action::ReadMembers(read.len())),
            Some(_) => match self.steps(read) {
                steps if steps.is_empty() => actions.push(Action::Finish),
                steps => actions.extend(steps),
            },
        }
    }

    fn next_state(&self, last: &State, action: Action) -> Option<State> {
        let mut state = last.clone();
        let (groups, run) = (&mut state.groups, &mut state.run);
        match action {
            Action::Found(_) => groups.push(groups[0]),
            Action::ReadDirectory(count) => run.groups = Some(count),
            Action::ReadMembers(group) => run.read.push(groups[group]),
            Action::Join(group) | Action::Leave(group) => {
                groups[group].new |= action == Action::Join(group);
                groups[group].old &= action != Action::Leave(group);
                let groups = run.groups.filter(|_| self.is(Variant::ListsGroupsOnce));
                *run = Run { groups, read: Vec::new(), has_changed: true };
            }
            Action::Finish => state.is_done = true,
            Action::Fail => {
                let says_unchanged = !run.has_changed || self.is(Variant::SpeaksOfLastStep);
                state.has_lied |= says_unchanged && run.has_changed;
                state.is_rerun |= std::mem::take(run).has_changed;
            }
        }
        (state != *last).then_some(state)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let all = vec![
            Property::always(UNNEEDED, |system: &Self, state: &State| {
                let is_said = state.is_done || (system.is(Variant::FirstGroupIsAll) && !state.groups[0].old);
                !is_said || state.groups.iter().all(|members| !members.old)
            }),
            Property::always(HOSTED, |_: &Self, state: &State| {
                state.groups.iter().all(|it| it.old || it.new)
            }),
            Property::always(UNCHANGED, |_: &Self, state: &State| !state.has_lied),
            Property::sometimes(RESUMED, |_: &Self, state: &State| {
                state.is_done && state.is_rerun && state.run.groups > Some(INITIAL_GROUPS)
            }),
        ];
        self.select(all)
    }
}

impl Display for Action {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Self::Found(group) => {
                write!(f, "another operator adds group {group}, with the members of group 0")
            }
            Self::ReadDirectory(count) => write!(f, "the command finds {count} groups"),
            Self::ReadMembers(group) => write!(f, "it reads the members of group {group}"),
            Self::Join(group) => write!(f, "the new server joins group {group}"),
            Self::Leave(group) => write!(f, "the old server leaves group {group}"),
            Self::Finish => write!(f, "the command says that the old server may be switched off"),
            Self::Fail => write!(f, "a request fails, and the command ends with an error"),
        }
    }
}
