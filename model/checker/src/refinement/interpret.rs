//! Evaluates a machine's terms over a finite structure: a finite set for each declared sort, and a table for each state
//! symbol. Numbers are integers: the caller chooses a unit that divides all times.

use foldhash::HashMap;
use smallvec::SmallVec;

use crate::refinement::machine::ast::{Action, Machine, Node, Operator, Quantifier, Sort, Term};

/// A value of a term.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Value {
    /// Of sort Bool.
    Truth(bool),
    /// An element of a declared sort.
    Element(u64),
    /// A number.
    Number(i64),
}

impl Value {
    /// Whether it is true.
    ///
    /// # Panics
    /// If it is not a Boolean; parsed terms are sort-checked.
    pub fn holds(self) -> bool {
        match self {
            Self::Truth(truth) => truth,
            _ => panic!("{self:?} is not true or false"),
        }
    }

    /// Unwraps an element.
    ///
    /// # Panics
    /// If it is not an element.
    pub fn element(self) -> u64 {
        match self {
            Self::Element(element) => element,
            _ => panic!("{self:?} is no element"),
        }
    }

    /// The default value for state of this sort.
    pub fn none(sort: Sort) -> Self {
        match sort {
            Sort::Bool => Self::Truth(false),
            Sort::Int | Sort::Real => Self::Number(0),
            Sort::Declared(_) => Self::Element(0),
        }
    }

    pub(crate) fn number(self) -> i64 {
        match self {
            Self::Number(number) => number,
            _ => panic!("{self:?} is no number"),
        }
    }
}

/// An interpretation over which terms are evaluated.
pub trait World {
    /// The machine that the terms belong to.
    fn machine(&self) -> &Machine;

    /// The value for these arguments of a function or state symbol, given by its index in [`Machine::symbols`].
    fn says(&self, symbol: usize, arguments: &[Value]) -> Value;

    /// The elements of a declared sort, which quantifiers range over.
    fn elements(&self, sort: usize) -> Vec<u64>;

    /// The value of a term.
    fn value(&self, term: &Term, environment: &mut Vec<Value>) -> Value {
        value(self, term, environment)
    }
}

/// Visits all assignments to variables of these sorts, until `visit` returns false. Returns false if it was stopped.
pub(crate) fn each(
    world: &(impl World + ?Sized),
    sorts: &[Sort],
    environment: &mut Vec<Value>,
    visit: &mut dyn FnMut(&mut Vec<Value>) -> bool,
) -> bool {
    let Some((first, rest)) = sorts.split_first() else { return visit(environment) };
    let values: Vec<Value> = match first {
        Sort::Bool => [false, true].map(Value::Truth).to_vec(),
        Sort::Declared(sort) => world.elements(*sort).into_iter().map(Value::Element).collect(),
        Sort::Int | Sort::Real => panic!("a structure has no set of all numbers"),
    };
    values.into_iter().all(|value| {
        environment.push(value);
        let more = each(world, rest, environment, visit);
        environment.pop();
        more
    })
}

/// The value of a term.
fn value(world: &(impl World + ?Sized), term: &Term, environment: &mut Vec<Value>) -> Value {
    match &term.node {
        Node::Truth(truth) => Value::Truth(*truth),
        Node::Number(over, under) => {
            assert_eq!(over % under, 0, "{over}/{under} is no multiple of the unit");
            Value::Number(over / under)
        }
        Node::Variable(place) => environment[*place],
        Node::Apply(symbol, arguments) => {
            let arguments = values(world, arguments, environment);
            world.says(*symbol, &arguments)
        }
        Node::Call(definition, arguments) => {
            let mut inner = values(world, arguments, environment).into_vec();
            value(world, &world.machine().definitions[*definition].body, &mut inner)
        }
        Node::Operation(operator, terms) => operation(world, *operator, terms, environment),
        Node::Quantified(quantifier, variables, body) => {
            let sorts: Vec<Sort> = variables.iter().map(|variable| variable.sort).collect();
            let all = *quantifier == Quantifier::All;
            let through = each(world, &sorts, environment, &mut |environment| {
                value(world, body, environment).holds() == all
            });
            Value::Truth(through == all)
        }
    }
}

fn values(world: &(impl World + ?Sized), terms: &[Term], environment: &mut Vec<Value>) -> SmallVec<Value, 6> {
    let mut values = SmallVec::new();
    for term in terms {
        // Most are variables, and are not worth a call.
        values.push(match term.node {
            Node::Variable(place) => environment[place],
            _ => value(world, term, environment),
        });
    }
    values
}

fn operation(
    world: &(impl World + ?Sized),
    operator: Operator,
    terms: &[Term],
    environment: &mut Vec<Value>,
) -> Value {
    let mut truth = |term: &Term| value(world, term, environment).holds();
    match operator {
        Operator::Not => return Value::Truth(!truth(&terms[0])),
        Operator::And => return Value::Truth(terms.iter().all(truth)),
        Operator::Or => return Value::Truth(terms.iter().any(truth)),
        Operator::Implies => {
            let (last, premises) = terms.split_last().expect("an implication has parts");
            return Value::Truth(!premises.iter().all(&mut truth) || truth(last));
        }
        Operator::If => {
            let branch = if truth(&terms[0]) { &terms[1] } else { &terms[2] };
            return value(world, branch, environment);
        }
        _ => {}
    }
    let values = values(world, terms, environment);
    let each = |holds: fn(i64, i64) -> bool| {
        Value::Truth(values.windows(2).all(|pair| holds(pair[0].number(), pair[1].number())))
    };
    let reduce = |join: fn(i64, i64) -> i64| {
        values.iter().map(|value| value.number()).reduce(join).map_or(Value::Number(0), Value::Number)
    };
    match operator {
        Operator::Equal => Value::Truth(values.windows(2).all(|pair| pair[0] == pair[1])),
        Operator::Distinct => Value::Truth((1..values.len()).all(|at| !values[..at].contains(&values[at]))),
        Operator::Less => each(|one, other| one < other),
        Operator::AtMost => each(|one, other| one <= other),
        Operator::Greater => each(|one, other| one > other),
        Operator::AtLeast => each(|one, other| one >= other),
        Operator::Plus => reduce(|one, other| one + other),
        Operator::Times => reduce(|one, other| one * other),
        Operator::Minus if values.len() == 1 => Value::Number(-values[0].number()),
        Operator::Minus => reduce(|one, other| one - other),
        _ => panic!("whole numbers are not divided"),
    }
}

/// A state symbol's values by arguments; missing entries are false or zero.
pub type Says = HashMap<Vec<Value>, Value>;

/// Evaluates rigid functions by name.
pub type Rigid<'a> = dyn Fn(&str, &[Value]) -> Value + 'a;

/// A finite structure of a machine.
pub struct Structure<'a> {
    pub machine: &'a Machine,
    /// The elements of each declared sort, which quantifiers range over.
    pub domains: Vec<Vec<u64>>,
    /// The functions that never change.
    pub rigid: Box<Rigid<'a>>,
    /// The state, by symbol index; empty for rigid symbols.
    pub state: Vec<Says>,
}

impl<'a> Structure<'a> {
    /// A structure with all state false or zero.
    pub fn new(
        machine: &'a Machine,
        domains: Vec<Vec<u64>>,
        rigid: impl Fn(&str, &[Value]) -> Value + 'a,
    ) -> Self {
        let state = machine.symbols.iter().map(|_| Says::default()).collect();
        Self { machine, domains, rigid: Box::new(rigid), state }
    }

    /// The value of a state symbol for these arguments.
    ///
    /// # Panics
    /// If the machine has no such state.
    pub fn says(&self, name: &str, arguments: &[Value]) -> Value {
        World::says(self, self.place(name), arguments)
    }

    /// The arguments for which a state symbol is true or has a number.
    ///
    /// # Panics
    /// If the machine has no such state.
    pub fn all(&self, name: &str) -> impl Iterator<Item = &Vec<Value>> {
        self.state[self.place(name)].keys()
    }

    /// Sets the value of a state symbol for these arguments.
    ///
    /// # Panics
    /// If the machine has no such state.
    pub fn set(&mut self, name: &str, arguments: Vec<Value>, value: Value) {
        let place = self.place(name);
        self.state[place].insert(arguments, value);
    }

    fn place(&self, name: &str) -> usize {
        self.machine.symbol(name).unwrap_or_else(|| panic!("the machine has no state '{name}'"))
    }

    /// The state after an action.
    pub fn after(&self, action: &Action, arguments: &[Value]) -> Vec<Says> {
        let mut next = self.state.clone();
        for set in &action.sets {
            let mut says = Says::default();
            let mut environment = arguments.to_vec();
            let sorts: Vec<Sort> = set.variables.iter().map(|variable| variable.sort).collect();
            each(self, &sorts, &mut environment, &mut |environment| {
                let value = self.value(&set.term, environment);
                if !matches!(value, Value::Truth(false) | Value::Number(0)) {
                    says.insert(environment[arguments.len()..].to_vec(), value);
                }
                true
            });
            next[set.symbol] = says;
        }
        next
    }
}

impl World for Structure<'_> {
    fn machine(&self) -> &Machine {
        self.machine
    }

    fn says(&self, symbol: usize, arguments: &[Value]) -> Value {
        let of = &self.machine.symbols[symbol];
        if !of.state {
            return (self.rigid)(&of.name, arguments);
        }
        self.state[symbol].get(arguments).copied().unwrap_or_else(|| Value::none(of.result))
    }

    fn elements(&self, sort: usize) -> Vec<u64> {
        self.domains[sort].clone()
    }
}
