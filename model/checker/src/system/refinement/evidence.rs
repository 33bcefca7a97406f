//! What is known of the machine's state when an action is judged, and what the guards of the file make of it.
//!
//! Nobody has the whole state of the machine at hand: a server knows what it did and what it has heard, and the others add
//! what they promised and voted. So a guard is evaluated over the few facts that bear on it; whatever else it asks about is
//! not so. The same few cases come again and again, and each is evaluated once.

use std::sync::RwLock;

use foldhash::HashMap;
use spec::{Command, Phase, ServerId, ServerSet, Slot, View};

use super::act::Act;
use super::guards::{Guard, Refused};
use super::interpret::{Value, World};
use super::memberships::{FOUNDERS, Memberships, mask, membership_of};
use super::{Verdict, file};
use crate::machine::ast;
use crate::scope::Scope;
use crate::state::{Choice, Node};

/// Guards that one server cannot judge, for they are about the others; and whether it can tell a part of it.
const OTHERS: &[(Guard, bool)] = &[
    (Guard("propose", "fresh"), true),
    (Guard("propose", "members"), false),
    (Guard("propose", "quorum"), false),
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

/// Which guards of an action are asked.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Asked {
    /// Those that the server can judge.
    Alone,
    /// Those that take the others.
    WithOthers,
    /// This one.
    Only(Guard),
}

impl Asked {
    fn asks(self, guard: Guard) -> bool {
        let others = OTHERS.iter().find(|(known, _)| *known == guard);
        match self {
            Self::Alone => others.is_none_or(|(_, partly)| *partly),
            Self::WithOthers => others.is_some(),
            Self::Only(one) => one == guard,
        }
    }
}

/// Elements of the machine's sorts, as terms have them.
pub(super) fn server(server: ServerId) -> u64 {
    server.0.into()
}

/// Their order is that of the views.
pub(super) fn view(view: View) -> u64 {
    view.epoch.0 << EPOCH_AT | view.number << 8 | server(view.leader)
}

/// Where the epoch stands in a view, and in a change the one that it replaces.
const EPOCH_AT: u32 = 40;

/// Any value that is none of the run's.
pub(super) const NO_VALUE: u64 = u64::MAX;

/// A value.
pub(super) fn value(choice: Choice) -> u64 {
    match choice {
        Choice::NoOp => 0,
        Choice::Update(update) => 1 + u64::from(update),
        Choice::Open(nonce) => 1 << 32 | nonce,
        Choice::Change(number, replaces) => replaces.0 << EPOCH_AT | CHANGE | u64::from(number),
    }
}

const CHANGE: u64 = 1 << 33;

/// If a value is a change of the members: its number, and the epoch that it replaces.
fn change(value: u64) -> Option<(u8, Slot)> {
    let is_change = value != NO_VALUE && value & CHANGE != 0;
    is_change.then(|| (value.to_le_bytes()[0], Slot(value >> EPOCH_AT)))
}

/// What a piece of the state, or the term of a lease, says of some elements.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct Fact {
    piece: &'static str,
    of: [u64; 5],
    says: Value,
}

/// An action, and what is known that bears on it.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct Case {
    action: &'static str,
    asked: Asked,
    /// The arguments of the action, but for quorums.
    arguments: Vec<Value>,
    /// The servers that are counted one by one, in place of a quorum.
    counted: Option<ServerSet>,
    facts: Vec<Fact>,
}

impl Case {
    pub(super) fn new<const N: usize>(action: &'static str, asked: Asked, elements: [u64; N]) -> Self {
        let arguments = elements.map(Value::Element).to_vec();
        Self { action, asked, arguments, counted: None, facts: Vec::new() }
    }

    /// An action with these arguments, but for quorums.
    pub(super) fn of<const N: usize>(act: &Act, asked: Asked, elements: [u64; N]) -> Self {
        Self::new(act.name(), asked, elements)
    }

    /// The last argument of the action, which is a number.
    pub(super) fn until(mut self, number: i64) -> Self {
        self.arguments.push(Value::Number(number));
        self
    }

    /// These servers are counted towards a quorum, and need not be one.
    pub(super) fn counting(mut self, members: ServerSet) -> Self {
        self.counted = Some(members);
        self.asked = Asked::Only(Guard(self.action, "quorum"));
        self
    }

    /// Who votes in a view, if one of these servers knows of its epoch.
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

    /// How an epoch ended, if it has.
    pub(super) fn ended(&mut self, epoch: u64, by: u64) {
        self.is(true, "replaced", [epoch]);
        self.says("successor", [epoch], Value::Element(by));
    }

    /// Something is so, or is not.
    pub(super) fn is<const N: usize>(&mut self, so: bool, piece: &'static str, of: [u64; N]) {
        self.says(piece, of, Value::Truth(so));
    }

    /// A number, such as a time.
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
    /// Of each phase, those of all memberships.
    quorums: [Vec<u64>; 2],
    /// A guard that is left out, to see that it is missed.
    pub(super) off: Option<Guard>,
    known: RwLock<HashMap<Case, Verdict>>,
}

impl Guards {
    pub(super) fn new(scope: &Scope) -> Self {
        let memberships = Memberships::new(scope);
        let quorums = [Phase::One, Phase::Two].map(|phase| memberships.quorums(phase));
        Self { memberships, quorums, off: None, known: RwLock::default() }
    }

    /// Whether an action is allowed by what is known.
    pub(super) fn judge(&self, case: Case) -> Verdict {
        if let Some(&known) = self.known.read().expect("no panics while held").get(&case) {
            return known;
        }
        let verdict = self.evaluate(&case);
        self.known.write().expect("no panics while held").insert(case, verdict);
        verdict
    }

    /// The action is allowed if the guards hold for some quorum. If they do for none, the one that most come to refuses it.
    fn evaluate(&self, case: &Case) -> Verdict {
        let action = file().action(case.action).expect("the file has the action");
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
        let phase = |name| action.parameters.iter().any(|one| is_of(one.sort, name));
        match (phase("phase1"), phase("phase2")) {
            (true, _) => self.quorums[0].clone(),
            (_, true) => self.quorums[1].clone(),
            _ => vec![0],
        }
    }
}

fn is_of(sort: ast::Sort, name: &str) -> bool {
    matches!(sort, ast::Sort::Declared(sort) if file().sorts[sort].name == name)
}

/// The arguments of an action in the order of the file.
fn arguments(action: &ast::Action, case: &Case, quorum: u64) -> Vec<Value> {
    let mut given = case.arguments.iter().copied();
    let parameters = action.parameters.iter();
    let argument = |one: &ast::Variable| match is_of(one.sort, "phase1") || is_of(one.sort, "phase2") {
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
        file()
    }

    fn says(&self, symbol: usize, arguments: &[Value]) -> Value {
        let symbol = &file().symbols[symbol];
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
            "of1" | "of2" => Value::Element(membership_of(of[0])),
            "in1" | "in2" => Value::Truth(of[1] & (1 << of[0]) != 0),
            name => {
                let mut facts = self.case.facts.iter();
                let known = facts.find(|fact| fact.piece == name && fact.of == of);
                known.map_or_else(|| Value::none(symbol.result), |fact| fact.says)
            }
        }
    }

    /// All servers; of other sorts those elements that the case is about, for of all others nothing is so.
    fn elements(&self, sort: usize) -> Vec<u64> {
        if file().sorts[sort].name == "server" {
            return self.guards.memberships.servers().map(server).collect();
        }
        let mut all = Vec::new();
        for fact in &self.case.facts {
            let symbol = file().symbols.iter().find(|symbol| symbol.name == fact.piece);
            let sorts = &symbol.unwrap_or_else(|| panic!("the machine has no '{}'", fact.piece)).arguments;
            let of = sorts.iter().zip(fact.of).filter(|(of, _)| **of == ast::Sort::Declared(sort));
            all.extend(of.map(|(_, element)| element));
        }
        all.sort_unstable();
        all.dedup();
        all
    }
}
