//! One order over the logs of two groups ([`spec::merge`]), for two servers that execute all of it, each at its own pace.
//!
//! One client sends command 1 to group 0 and command 2 to group 1, and waits for neither. Another one sends command 3 to group 0 once command 2
//! was answered. So 1 comes before 2, and 2 before 3.

use std::collections::BTreeMap;
use std::fmt::{self, Display, Formatter};

use spec::merge::{Cuts, Merge, Turns};
use spec::shard::GroupId;
use stateright::{Model, Property};

use super::Told;

/// A rule left out; [`VARIANTS`] says which.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Variant {
    GivesUpForOthers,
    CountsFromTheCut,
    Overtakes,
    AnswersEarly,
}

const fn told(
    name: &'static str,
    variant: Variant,
    violates: &'static str,
    instead: &'static str,
) -> (Variant, Told) {
    const SETTING: &str = "A client sends command 1 to group 0 and command 2 to group 1; another one sends command 3 to group 0 once 2 was answered.";
    (variant, Told { name, instead, violates, setting: SETTING })
}

pub const VARIANTS: [(Variant, Told); 4] = [
    told(
        "gives-up-for-others",
        Variant::GivesUpForOthers,
        SAME,
        "servers skip a group that has been silent for a long time",
    ),
    told(
        "counts-from-the-cut",
        Variant::CountsFromTheCut,
        ONCE,
        "a cut adds all entries since the previous cut, even if an earlier cut already included some",
    ),
    told(
        "overtakes",
        Variant::Overtakes,
        ORDER,
        "a command does not wait for those that its client sent before",
    ),
    told(
        "answers-early",
        Variant::AnswersEarly,
        ORDER,
        "a client is answered when its command is chosen, before it is executed",
    ),
];

const SAME: &str = "all execute the same in the same order";
const ONCE: &str = "a command is executed once";
const ORDER: &str = "a command comes behind those that its client sent or knew of before";
const GOES_ON: &str = "all that was chosen can be executed, also if nobody sends more";
const PROBE: &str = "a group gives up turns, or a cut is behind another";

type Command = u8;

/// Which group a command is sent to.
fn group_of(command: Command) -> usize {
    usize::from(command == 2)
}

/// The merge rule.
#[derive(Clone, Copy, Debug)]
pub struct Scope {
    pub name: &'static str,
    pub(super) purpose: &'static str,
    cuts: bool,
}

pub const SCOPES: [Scope; 2] = [
    Scope { name: "one order, by turns", purpose: "2 logs merged into one order, round-robin", cuts: false },
    Scope {
        name: "one order, by cuts",
        purpose: "2 logs merged by cuts: group 0 records the length of each log",
        cuts: true,
    },
];

/// How many cuts there are, at most.
const CUTS_MAX: usize = 3;

/// The groups under one variant, or none.
#[derive(Clone, Copy, Debug)]
pub struct System {
    pub scope: Scope,
    /// The rule that is left out.
    pub variant: Option<(Variant, Told)>,
}

/// A chosen entry in a group's log.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Entry {
    Command(Command),
    /// The group gives up its turns below this one.
    GiveUp(u64),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
enum Order {
    Turns(Turns),
    Cuts(Cuts),
}

/// A server that executes everything.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Executor {
    order: Order,
    /// How much of each log it has read, and how many cuts.
    read: [usize; 2],
    cuts: usize,
    executed: Vec<Command>,
    /// Whether command 2 is waiting for command 1.
    waits: bool,
}

/// The global state.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct State {
    logs: [Vec<Entry>; 2],
    /// The log lengths at each cut, as recorded in the first group's log.
    cuts: Vec<[usize; 2]>,
    executors: [Executor; 2],
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Action {
    /// A group chooses a command.
    Choose(Command),
    /// A group gives up turns that the other has taken.
    GiveUp(usize, u64),
    /// The first group records the log lengths that it knows of.
    Cut([usize; 2]),
    /// A server executes the next entry.
    Execute(usize),
    /// A server skips the group whose turn it is.
    PassBy(usize),
}

impl Executor {
    fn new(scope: Scope) -> Self {
        let order = if scope.cuts { Order::Cuts(Cuts::default()) } else { Order::Turns(Turns::new(2)) };
        Self { order, read: [0; 2], cuts: 0, executed: Vec::new(), waits: false }
    }

    fn next(&self) -> Option<usize> {
        match &self.order {
            Order::Turns(turns) => turns.next(),
            Order::Cuts(cuts) => cuts.next(),
        }
        .map(usize::from)
    }

    /// Executes the next chosen entry. Returns false if there was none.
    fn execute(&mut self, logs: &[Vec<Entry>; 2], cuts: &[[usize; 2]], system: System) -> bool {
        while let (Order::Cuts(order), Some(lengths)) = (&mut self.order, cuts.get(self.cuts))
            && order.next().is_none()
        {
            if system.is(Variant::CountsFromTheCut) && self.cuts > 0 {
                self.read = cuts[self.cuts - 1];
                *order = Cuts::after(by_group(self.read));
            }
            order.cut(by_group(*lengths));
            self.cuts += 1;
        }
        let Some(group) = self.next() else { return false };
        let Some(entry) = logs[group].get(self.read[group]) else { return false };
        self.read[group] += 1;
        match (&mut self.order, entry) {
            (Order::Turns(turns), Entry::GiveUp(turn)) => turns.give_up(*turn),
            (Order::Turns(turns), Entry::Command(_)) => turns.take(),
            (Order::Cuts(cuts), _) => cuts.take(),
        }
        if let Entry::Command(command) = *entry {
            let is_early = command == 2 && !self.executed.contains(&1) && !system.is(Variant::Overtakes);
            if is_early {
                self.waits = true;
            } else {
                self.executed.push(command);
            }
            if command == 1 && std::mem::take(&mut self.waits) {
                self.executed.push(2);
            }
        }
        true
    }
}

fn by_group(lengths: [usize; 2]) -> BTreeMap<GroupId, u64> {
    (0..).zip(lengths.map(|length| length as u64)).collect()
}

/// How many turns a group has taken or given up.
fn turns(log: &[Entry]) -> u64 {
    log.iter().fold(0, |over, entry| match entry {
        Entry::Command(_) => over + 1,
        Entry::GiveUp(turn) => over.max(*turn),
    })
}

impl System {
    fn is(&self, variant: Variant) -> bool {
        self.variant.is_some_and(|(left_out, _)| left_out == variant)
    }

    fn is_answered(self, state: &State, command: Command) -> bool {
        let by_group = self.is(Variant::AnswersEarly) && is_chosen(state, command);
        by_group || state.executors.iter().any(|executor| executor.executed.contains(&command))
    }

    /// Whether the first server can execute all that was chosen, once idle groups have done their part.
    fn goes_on(self, state: &State) -> bool {
        let State { mut logs, mut cuts, executors: [mut executor, _] } = state.clone();
        let most = turns(&logs[0]).max(turns(&logs[1]));
        if self.scope.cuts {
            cuts.push([logs[0].len(), logs[1].len()]);
        } else {
            logs.iter_mut().for_each(|log| log.push(Entry::GiveUp(most)));
        }
        while executor.execute(&logs, &cuts, self) {}
        let may_wait = |command| command == 2 && !is_chosen(state, 1);
        (1..=3).all(|command| {
            !is_chosen(state, command) || may_wait(command) || executor.executed.contains(&command)
        })
    }
}

fn is_chosen(state: &State, command: Command) -> bool {
    state.logs[group_of(command)].contains(&Entry::Command(command))
}

impl Model for System {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        let executors = [Executor::new(self.scope), Executor::new(self.scope)];
        vec![State { logs: [Vec::new(), Vec::new()], cuts: Vec::new(), executors }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        let sent = |command| command < 3 || self.is_answered(state, 2);
        let unsent = (1..=3).filter(|&command| sent(command) && !is_chosen(state, command));
        actions.extend(unsent.map(Action::Choose));
        if self.scope.cuts && state.cuts.len() < CUTS_MAX {
            let [first, second] = [0, 1].map(|group| state.logs[group].len());
            let heard = (0..=first).flat_map(|first| (0..=second).map(move |second| [first, second]));
            actions.extend(heard.map(Action::Cut));
        }
        if !self.scope.cuts {
            let over = [0, 1].map(|group| turns(&state.logs[group]));
            let behind = [0, 1].into_iter().filter(|&group| over[group] < over[1 - group]);
            actions.extend(behind.map(|group| Action::GiveUp(group, over[1 - group])));
        }
        actions.extend([0, 1].map(Action::Execute));
        if self.is(Variant::GivesUpForOthers) {
            actions.extend([0, 1].map(Action::PassBy));
        }
    }

    fn next_state(&self, last: &State, action: Action) -> Option<State> {
        let mut state = last.clone();
        match action {
            Action::Choose(command) => state.logs[group_of(command)].push(Entry::Command(command)),
            Action::GiveUp(group, turn) => state.logs[group].push(Entry::GiveUp(turn)),
            Action::Cut(lengths) => state.cuts.push(lengths),
            Action::Execute(at) => {
                if !state.executors[at].execute(&last.logs, &last.cuts, *self) {
                    return None;
                }
            }
            Action::PassBy(at) => {
                let executor = &mut state.executors[at];
                let group = executor.next()?;
                let Order::Turns(turns) = &mut executor.order else { return None };
                // Skip only if the other group has unread entries, or skipping would never end.
                if last.logs[group].len() > executor.read[group]
                    || last.logs[1 - group].len() <= executor.read[1 - group]
                {
                    return None;
                }
                turns.take();
            }
        }
        Some(state)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let always = [
            Property::always(SAME, |_: &Self, state: &State| {
                let [one, other] = [0, 1].map(|at| &state.executors[at].executed);
                one.iter().zip(other).all(|(one, other)| one == other)
            }),
            Property::always(ONCE, |_: &Self, state: &State| {
                state.executors.iter().all(|executor| {
                    (1..=3).all(|command| executor.executed.iter().filter(|&&it| it == command).count() <= 1)
                })
            }),
            Property::always(ORDER, |_: &Self, state: &State| {
                state.executors.iter().all(|executor| executor.executed.is_sorted())
            }),
            Property::always(GOES_ON, |system: &Self, state: &State| system.goes_on(state)),
        ];
        // stateright finds the shortest run only if it has no other property to look for.
        if let Some((_, told)) = self.variant {
            return always.into_iter().filter(|property| property.name == told.violates).collect();
        }
        let probe = Property::sometimes(PROBE, |_: &Self, state: &State| {
            let gives_up = |log: &Vec<Entry>| log.iter().any(|entry| matches!(entry, Entry::GiveUp(_)));
            let is_behind = |cuts: &[[usize; 2]]| cuts[1][0] < cuts[0][0] || cuts[1][1] < cuts[0][1];
            state.logs.iter().any(gives_up) || state.cuts.windows(2).any(is_behind)
        });
        always.into_iter().chain([probe]).collect()
    }
}

impl Display for Action {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Self::Choose(command) => write!(f, "group {} chooses command {command}", group_of(*command)),
            Self::GiveUp(group, turn) => write!(f, "group {group} gives up its turns up to number {turn}"),
            Self::Cut([first, second]) => {
                write!(f, "group 0 cuts: {first} of its own entries, {second} of group 1")
            }
            Self::Execute(server) => write!(f, "server {server} executes the next entry"),
            Self::PassBy(server) => write!(f, "server {server} skips the group whose turn it is"),
        }
    }
}
