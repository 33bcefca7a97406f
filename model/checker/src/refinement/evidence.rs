//! Evaluates the file's guards over partial knowledge of the machine's state.
//!
//! The machine's full state is not available: a server knows what it did and received, and the others add their promises and
//! votes. A guard is therefore evaluated over the few relevant facts, and everything else is taken as false. The same few
//! cases recur, and each is evaluated once.

use std::sync::RwLock;

use foldhash::HashMap;
use spec::{Command, Phase, ServerId, ServerSet, Slot, View};

use super::act::Act;
use super::guards::{Guard, Refused};
use super::interpret::{Value, World};
use super::memberships::{FOUNDERS, Memberships, mask, membership_of};
use super::{Verdict, file, recovery_file};
use crate::refinement::machine::ast;
use crate::scope::Scope;
use crate::state::{Choice, Node};

/// Guards that depend on other servers, and whether one server can check them in part.
const OTHERS: &[(Guard, bool)] = &[
    (Guard("propose", "fresh"), true),
    (Guard("propose", "members"), false),
    (Guard("propose", "quorum"), false),
    (Guard("propose", "open"), false),
    (Guard("propose", "value"), false),
    (Guard("choose", "current"), false),
    (Guard("learn", "decided"), false),
    (Guard("mark", "unrefuted"), true),
    (Guard("acknowledge", "decided"), false),
    (Guard("change", "decided"), false),
    (Guard("change", "first"), false),
    (Guard("request", "latest"), true),
    (Guard("forget", "quit"), false),
    (Guard("serve", "epoch"), false),
    (Guard("confirm", "epoch"), false),
];

/// Selects the guards of an action to check.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Asked {
    /// Guards that the server can check alone.
    Alone,
    /// Guards that need the other servers.
    WithOthers,
    /// A single guard.
    Only(Guard),
    /// The guards with these names.
    These(&'static [&'static str]),
}

impl Asked {
    fn asks(self, guard: Guard) -> bool {
        let others = OTHERS.iter().find(|(known, _)| *known == guard);
        match self {
            Self::Alone => others.is_none_or(|(_, partly)| *partly),
            Self::WithOthers => others.is_some(),
            Self::Only(one) => one == guard,
            Self::These(names) => names.contains(&guard.1),
        }
    }
}

/// Encodes a server as an element of the machine's sort.
pub(crate) fn server(server: ServerId) -> u64 {
    server.0.into()
}

/// Encodes a view, preserving order.
pub(crate) fn view(view: View) -> u64 {
    view.epoch.0 << EPOCH_AT | view.number << 8 | server(view.leader)
}

/// The bit offset of a view's epoch, and of the epoch that a change replaces.
const EPOCH_AT: u32 = 40;

/// A value that does not occur in the run.
pub(super) const NO_VALUE: u64 = u64::MAX;

/// Encodes a value.
pub(crate) fn value(choice: Choice) -> u64 {
    match choice {
        Choice::NoOp => 0,
        Choice::Update(update) | Choice::Part(update) => 1 + u64::from(update),
        Choice::Bundle(first, last) => (1 + u64::from(first)) << 16 | u64::from(last),
        Choice::Open(nonce) => 1 << 32 | nonce,
        Choice::Change(number, replaces) => replaces.0 << EPOCH_AT | CHANGE | u64::from(number),
    }
}

const CHANGE: u64 = 1 << 33;

/// Decodes a membership change: its number, and the epoch that it replaces.
fn change(value: u64) -> Option<(u8, Slot)> {
    let is_change = value != NO_VALUE && value & CHANGE != 0;
    is_change.then(|| (value.to_le_bytes()[0], Slot(value >> EPOCH_AT)))
}

/// The value of a state symbol, or of the lease term, for some arguments.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct Fact {
    piece: &'static str,
    of: [u64; 5],
    says: Value,
}

/// An action and the facts relevant to it.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct Case {
    /// Whether the action is of the machine for lost disks.
    recovery: bool,
    action: &'static str,
    asked: Asked,
    /// The action's arguments, except quorums.
    arguments: Vec<Value>,
    /// The servers that are counted one by one, in place of a quorum.
    counted: Option<ServerSet>,
    facts: Vec<Fact>,
}

impl Case {
    pub(crate) fn new<const N: usize>(action: &'static str, asked: Asked, elements: [u64; N]) -> Self {
        let arguments = elements.map(Value::Element).to_vec();
        Self { recovery: false, action, asked, arguments, counted: None, facts: Vec::new() }
    }

    /// A case for an action of the machine for lost disks.
    pub(super) fn recovery<const N: usize>(action: &'static str, asked: Asked, elements: [u64; N]) -> Self {
        Self { recovery: true, ..Self::new(action, asked, elements) }
    }

    fn file(&self) -> &'static ast::Machine {
        if self.recovery { recovery_file() } else { file() }
    }

    /// A case for an action with these arguments, quorums omitted.
    pub(super) fn of<const N: usize>(act: &Act, asked: Asked, elements: [u64; N]) -> Self {
        Self::new(act.name(), asked, elements)
    }

    /// Appends the action's final, numeric argument.
    pub(super) fn until(mut self, number: i64) -> Self {
        self.arguments.push(Value::Number(number));
        self
    }

    /// Checks only the quorum guard, for these servers, which need not form a full quorum.
    pub(super) fn counting(mut self, members: ServerSet) -> Self {
        self.counted = Some(members);
        self.asked = Asked::Only(Guard(self.action, "quorum"));
        self
    }

    /// Records a view's voters, if one of these servers knows its epoch.
    pub(super) fn governs<'a>(
        &mut self,
        memberships: &Memberships,
        mut nodes: impl Iterator<Item = &'a Node>,
        of: View,
    ) {
        let number = |membership| Some(memberships.number(membership));
        let members = nodes.find_map(|node| match node.replica.history().committed_command(of.epoch) {
            Some(Command::Change(change)) => number(&change.membership),
            _ if node.replica.epoch().name == of.epoch => number(&node.replica.epoch().membership),
            _ => None,
        });
        if let Some(members) = members.or((of.epoch == Slot::NONE).then_some(FOUNDERS)) {
            let epoch = memberships.epoch(of.epoch);
            self.is(true, "begun", [epoch]);
            self.says("members", [epoch], Value::Element(members));
        }
    }

    /// Records that an epoch has ended, and its successor.
    pub(super) fn ended(&mut self, epoch: u64, by: u64) {
        self.is(true, "replaced", [epoch]);
        self.says("successor", [epoch], Value::Element(by));
    }

    /// Records a Boolean fact.
    pub(super) fn is<const N: usize>(&mut self, so: bool, piece: &'static str, of: [u64; N]) {
        self.says(piece, of, Value::Truth(so));
    }

    /// Records a numeric fact, such as a time.
    pub(super) fn number<const N: usize>(&mut self, piece: &'static str, of: [u64; N], number: i64) {
        self.says(piece, of, Value::Number(number));
    }

    fn says<const N: usize>(&mut self, piece: &'static str, of: [u64; N], says: Value) {
        let mut all = [0; 5];
        all[..N].copy_from_slice(&of);
        self.facts.push(Fact { piece, of: all, says });
    }
}

/// The guards of the file, for a group of servers.
pub(super) struct Guards {
    pub(super) memberships: Memberships,
    /// The quorums of all memberships, by phase.
    quorums: [Vec<u64>; 2],
    /// A disabled guard, to test that its absence is detected.
    pub(super) off: Option<Guard>,
    known: RwLock<HashMap<Case, Verdict>>,
}

impl Guards {
    pub(crate) fn new(scope: &Scope) -> Self {
        let memberships = Memberships::new(scope);
        let quorums = [Phase::One, Phase::Two].map(|phase| memberships.quorums(phase));
        Self { memberships, quorums, off: None, known: RwLock::default() }
    }

    /// Checks whether the known facts allow an action.
    pub(crate) fn judge(&self, case: Case) -> Verdict {
        if let Some(&known) = self.known.read().expect("no panics while held").get(&case) {
            return known;
        }
        let verdict = self.evaluate(&case);
        self.known.write().expect("no panics while held").insert(case, verdict);
        verdict
    }

    /// Allows the action if the guards hold for some quorum. Otherwise reports the furthest guard that any quorum reached.
    fn evaluate(&self, case: &Case) -> Verdict {
        let action = case.file().action(case.action).expect("the file has the action");
        let named = |at: usize| Guard(&action.name, &action.guards[at].name);
        let asked = |at: &usize| case.asked.asks(named(*at)) && self.off != Some(named(*at));
        let mut refused = None;
        for quorum in self.candidates(action, case) {
            let world = Known { guards: self, case };
            let mut arguments = arguments(action, case, quorum);
            let holds = |at: usize, arguments: &mut Vec<Value>| {
                world.value(&action.guards[at].term, arguments).holds()
            };
            let mut guards = (0..action.guards.len()).filter(asked);
            match guards.find(|&at| !holds(at, &mut arguments)) {
                None => return Ok(()),
                at => refused = refused.max(at),
            }
        }
        refused.map_or(Ok(()), |at| Err(Refused::Guard(named(at))))
    }

    fn candidates(&self, action: &ast::Action, case: &Case) -> Vec<u64> {
        if let Some(counted) = case.counted {
            return vec![mask(counted)];
        }
        let phase = |name| action.parameters.iter().any(|one| is_of(case, one.sort, name));
        match (phase("phase1"), phase("phase2")) {
            (true, _) => self.quorums[0].clone(),
            (_, true) => self.quorums[1].clone(),
            _ => vec![0],
        }
    }
}

fn is_of(case: &Case, sort: ast::Sort, name: &str) -> bool {
    matches!(sort, ast::Sort::Declared(sort) if case.file().sorts[sort].name == name)
}

/// The arguments of an action in the order of the file.
fn arguments(action: &ast::Action, case: &Case, quorum: u64) -> Vec<Value> {
    let mut given = case.arguments.iter().copied();
    let parameters = action.parameters.iter();
    let argument =
        |one: &ast::Variable| match is_of(case, one.sort, "phase1") || is_of(case, one.sort, "phase2") {
            true => Value::Element(quorum),
            false => given.next().expect("the case has every argument"),
        };
    parameters.map(argument).collect()
}

/// The machine's state, as far as it is known in a case.
struct Known<'a> {
    guards: &'a Guards,
    case: &'a Case,
}

impl World for Known<'_> {
    fn machine(&self) -> &ast::Machine {
        self.case.file()
    }

    fn says(&self, symbol: usize, arguments: &[Value]) -> Value {
        let symbol = &self.machine().symbols[symbol];
        let mut of = [0; 5];
        for (place, argument) in of.iter_mut().zip(arguments) {
            *place = argument.element();
        }
        let memberships = &self.guards.memberships;
        match symbol.name.as_str() {
            "leader" => Value::Element(of[0] & 0xff),
            "epoch" => Value::Element(memberships.epoch(Slot(of[0] >> EPOCH_AT))),
            "below" | "under" | "earlier" => Value::Truth(of[0] < of[1]),
            "founding" => Value::Element(memberships.epoch(Slot::NONE)),
            "replaces" => {
                Value::Truth(change(of[0]).is_some_and(|(_, epoch)| memberships.epoch(epoch) == of[1]))
            }
            // Guards ask more of voters, so where the members are not known everybody is one.
            "votes" => Value::Truth(
                memberships.votes(of[0], of[1]) || self.case.facts.iter().all(|fact| fact.piece != "members"),
            ),
            "of1" | "of2" => Value::Element(membership_of(of[0])),
            "in1" | "in2" => Value::Truth(of[1] & (1 << of[0]) != 0),
            name => {
                let mut facts = self.case.facts.iter();
                let known = facts.find(|fact| fact.piece == name && fact.of == of);
                known.map_or_else(|| Value::none(symbol.result), |fact| fact.says)
            }
        }
    }

    /// All servers and quorums; for other sorts only the elements in the case's facts, since nothing holds of the rest.
    fn elements(&self, sort: usize) -> Vec<u64> {
        match self.machine().sorts[sort].name.as_str() {
            "server" => return self.guards.memberships.servers().map(server).collect(),
            "phase1" => return self.guards.quorums[0].clone(),
            "phase2" => return self.guards.quorums[1].clone(),
            _ => {}
        }
        let mut all = Vec::new();
        for fact in &self.case.facts {
            let symbol = self.machine().symbols.iter().find(|symbol| symbol.name == fact.piece);
            let sorts = &symbol.unwrap_or_else(|| panic!("the machine has no '{}'", fact.piece)).arguments;
            let of = sorts.iter().zip(fact.of).filter(|(of, _)| **of == ast::Sort::Declared(sort));
            all.extend(of.map(|(_, element)| element));
        }
        all.sort_unstable();
        all.dedup();
        all
    }
}
