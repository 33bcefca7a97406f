//! A parsed and checked machine: every name is resolved and every term has a sort.

use super::sexpr::Position;

/// The type of a term.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Sort {
    Bool,
    Int,
    Real,
    /// One of [`Machine::sorts`]: an uninterpreted sort of any size, with equality only.
    Declared(usize),
}

#[derive(Clone, Debug)]
pub struct Declared {
    pub name: String,
    pub doc: String,
}

/// A function of the machine.
#[derive(Clone, Debug)]
pub struct Symbol {
    pub name: String,
    /// The sorts of its arguments. One without arguments is a constant, or a variable of the state.
    pub arguments: Vec<Sort>,
    /// The sort of its values.
    pub result: Sort,
    pub doc: String,
    /// Whether actions change it (`state`) or it is rigid (`function`).
    pub state: bool,
}

/// A variable bound by a quantifier, an action, a definition or a `set`.
#[derive(Clone, Debug)]
pub struct Variable {
    /// Never shadows another variable or a symbol.
    pub name: String,
    pub sort: Sort,
}

/// A macro.
#[derive(Clone, Debug)]
pub struct Definition {
    pub name: String,
    /// The entire environment of [`body`](Self::body).
    pub parameters: Vec<Variable>,
    pub doc: String,
    /// The macro's expansion.
    pub body: Term,
    /// The state that it mentions, directly or through other definitions: indices of [`Machine::symbols`].
    pub mentions: Vec<usize>,
}

/// A term with its sort.
#[derive(Clone, Debug)]
pub struct Term {
    pub node: Node,
    pub sort: Sort,
    /// The source position.
    pub at: Position,
}

/// The structure of a term.
#[derive(Clone, Debug)]
pub enum Node {
    /// `true` or `false`.
    Truth(bool),
    /// A numerator and a denominator, which is a power of ten.
    Number(i64, i64),
    /// A variable: its place in the environment, outermost first. An action's parameters come first, then the variables
    /// of a `set`, then those of each quantifier on the way in.
    Variable(usize),
    /// A function (an index of [`Machine::symbols`]) applied to arguments.
    Apply(usize, Vec<Term>),
    /// A macro (an index of [`Machine::definitions`]) applied to arguments.
    Call(usize, Vec<Term>),
    /// An operator.
    Operation(Operator, Vec<Term>),
    /// A quantified term. Its variables are appended to the body's environment.
    Quantified(Quantifier, Vec<Variable>, Box<Term>),
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Quantifier {
    /// `forall`
    All,
    /// `exists`
    Some,
}

impl Quantifier {
    /// The SMT-LIB name.
    pub fn name(self) -> &'static str {
        match self {
            Self::All => "forall",
            Self::Some => "exists",
        }
    }
}

/// The operators of terms, with the meaning that SMT-LIB gives them.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Operator {
    /// `not`
    Not,
    /// `and`, with any number of operands
    And,
    /// `or`, with any number of operands
    Or,
    /// `=>`, right-associative: `(=> a b c)` is `(=> a (=> b c))`
    Implies,
    /// `=`: two or more operands, all equal
    Equal,
    /// `distinct`: two or more operands, no two equal
    Distinct,
    /// `ite`: if the first then the second, else the third
    If,
    /// `<`: two or more operands, strictly increasing
    Less,
    /// `<=`
    AtMost,
    /// `>`
    Greater,
    /// `>=`
    AtLeast,
    /// `+`
    Plus,
    /// `-`; negation if unary
    Minus,
    /// `*`
    Times,
    /// `/`, on real numbers
    Over,
}

impl Operator {
    /// All operators with their SMT-LIB names.
    pub const ALL: &'static [(&'static str, Self)] = &[
        ("not", Self::Not),
        ("and", Self::And),
        ("or", Self::Or),
        ("=>", Self::Implies),
        ("=", Self::Equal),
        ("distinct", Self::Distinct),
        ("ite", Self::If),
        ("<", Self::Less),
        ("<=", Self::AtMost),
        (">", Self::Greater),
        (">=", Self::AtLeast),
        ("+", Self::Plus),
        ("-", Self::Minus),
        ("*", Self::Times),
        ("/", Self::Over),
    ];

    /// The SMT-LIB name.
    pub fn name(self) -> &'static str {
        Self::ALL.iter().find(|(_, operator)| *operator == self).map_or("", |(name, _)| name)
    }
}

/// A named statement: an axiom, an invariant, a guard and so on.
#[derive(Clone, Debug)]
pub struct Statement {
    pub name: String,
    /// The description; for a guard, the rule or handler that it models.
    pub doc: String,
    /// The formula, of sort Bool. Its environment is empty, or for a guard the action's parameters.
    pub term: Term,
    /// For an invariant or property: the other invariants that its proof assumes, as indices of [`Machine::invariants`].
    pub by: Vec<usize>,
}

/// `(set STATE (VARIABLES) TERM)`: the state's next value, for all values of the variables.
#[derive(Clone, Debug)]
pub struct Set {
    /// The state: an index of [`Machine::symbols`].
    pub symbol: usize,
    /// Its arguments.
    pub variables: Vec<Variable>,
    /// The new value, in terms of the previous state. The environment is the action's parameters, then the variables.
    pub term: Term,
}

/// A transition, enabled when its guards hold for some values of its parameters. Its sets define the next state; all other state
/// is unchanged.
#[derive(Clone, Debug)]
pub struct Action {
    pub name: String,
    /// These come first in the environment of guards and sets.
    pub parameters: Vec<Variable>,
    /// The handler that implements it.
    pub doc: String,
    /// Preconditions.
    pub guards: Vec<Statement>,
    /// State changes.
    pub sets: Vec<Set>,
}

#[derive(Clone, Debug, Default)]
pub struct Machine {
    /// The source file's display name.
    pub file: String,
    /// The source text.
    pub text: String,
    pub name: String,
    /// A one-sentence description.
    pub doc: String,
    pub sorts: Vec<Declared>,
    /// Functions, rigid ones and state.
    pub symbols: Vec<Symbol>,
    /// Macros; each calls only those before it.
    pub definitions: Vec<Definition>,
    /// Assumptions about the rigid functions.
    pub axioms: Vec<Statement>,
    /// Constraints on the initial states.
    pub initially: Vec<Statement>,
    /// The transitions.
    pub actions: Vec<Action>,
    /// Statements that hold in every state, by induction.
    pub invariants: Vec<Statement>,
    /// Consequences of the invariants.
    pub properties: Vec<Statement>,
    /// Consequences of the axioms.
    pub lemmas: Vec<Statement>,
}

impl Machine {
    pub fn sort_name(&self, sort: Sort) -> &str {
        match sort {
            Sort::Bool => "Bool",
            Sort::Int => "Int",
            Sort::Real => "Real",
            Sort::Declared(index) => &self.sorts[index].name,
        }
    }

    /// The index of the function of that name.
    pub fn symbol(&self, name: &str) -> Option<usize> {
        self.symbols.iter().position(|symbol| symbol.name == name)
    }

    /// The action of that name.
    pub fn action(&self, name: &str) -> Option<&Action> {
        self.actions.iter().find(|action| action.name == name)
    }

    /// The state that a term mentions, directly or through definitions: indices of [`symbols`](Self::symbols).
    pub fn mentions(&self, term: &Term) -> Vec<usize> {
        let mut all = Vec::new();
        term.each(&mut |term| match &term.node {
            Node::Apply(symbol, _) if self.symbols[*symbol].state => all.push(*symbol),
            Node::Call(definition, _) => all.extend(&self.definitions[*definition].mentions),
            _ => {}
        });
        crate::support::sort::by_key(&mut all, |&it| it as u128);
        all.dedup();
        all
    }
}

impl Term {
    /// Calls `visit` on this term and all its subterms.
    pub fn each<'a>(&'a self, visit: &mut impl FnMut(&'a Self)) {
        visit(self);
        match &self.node {
            Node::Apply(_, arguments) | Node::Call(_, arguments) | Node::Operation(_, arguments) => {
                arguments.iter().for_each(|argument| argument.each(visit));
            }
            Node::Quantified(_, _, body) => body.each(visit),
            Node::Truth(_) | Node::Number(..) | Node::Variable(_) => {}
        }
    }
}
