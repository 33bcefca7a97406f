//! A machine's proof obligations: the invariants hold initially, each action preserves each invariant, the properties follow from
//! the invariants, and the lemmas from the axioms.

use crate::refinement::machine::ast::{Machine, Statement};

/// A proof goal. The numbers index the machine's tables.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Goal {
    /// The invariant holds in the initial states.
    Initially(usize),
    /// An action keeps an invariant, if all invariants held before.
    Keeps(usize, usize),
    /// The property follows from the invariants.
    Property(usize),
    /// The lemma follows from the axioms.
    Lemma(usize),
}

/// The invariants to assume.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Hypotheses {
    /// The invariant itself and those named by its `by`, with which a solver finds a proof quickly.
    Named,
    /// All invariants: a state that violates one is not a counterexample.
    All,
}

/// One proof goal of one machine.
#[derive(Clone, Copy, Debug)]
pub struct Obligation<'a> {
    pub machine: &'a Machine,
    pub goal: Goal,
}

impl<'a> Obligation<'a> {
    /// The action's name, or the kind of obligation if it has no action.
    pub fn action(&self) -> &'a str {
        match self.goal {
            Goal::Initially(_) => "initially",
            Goal::Keeps(action, _) => &self.machine.actions[action].name,
            Goal::Property(_) => "property",
            Goal::Lemma(_) => "lemma",
        }
    }

    /// The statement to prove.
    pub fn statement(&self) -> &'a Statement {
        match self.goal {
            Goal::Initially(index) | Goal::Keeps(_, index) => &self.machine.invariants[index],
            Goal::Property(index) => &self.machine.properties[index],
            Goal::Lemma(index) => &self.machine.lemmas[index],
        }
    }

    /// The invariants to assume.
    pub fn hypotheses(&self, which: Hypotheses) -> Vec<&'a Statement> {
        let all = &self.machine.invariants;
        let goal = self.statement();
        let named = goal.by.iter().map(|&index| &all[index]);
        match (self.goal, which) {
            (Goal::Initially(_) | Goal::Lemma(_), _) => Vec::new(),
            (_, Hypotheses::All) => all.iter().collect(),
            (Goal::Property(_), Hypotheses::Named) => named.collect(),
            (Goal::Keeps(..), Hypotheses::Named) => std::iter::once(goal).chain(named).collect(),
        }
    }

    /// The name, as `machine action:invariant`.
    pub fn name(&self) -> String {
        format!("{} {}:{}", self.machine.name, self.action(), self.statement().name)
    }
}

/// Everything that has to be shown of a machine.
pub fn obligations(machine: &Machine) -> Vec<Obligation<'_>> {
    let invariants = 0..machine.invariants.len();
    let keeps = |action| invariants.clone().map(move |invariant| Goal::Keeps(action, invariant));
    let goals = (invariants.clone().map(Goal::Initially))
        .chain((0..machine.actions.len()).flat_map(keeps))
        .chain((0..machine.properties.len()).map(Goal::Property))
        .chain((0..machine.lemmas.len()).map(Goal::Lemma));
    goals.map(|goal| Obligation { machine, goal }).collect()
}
