//! Several groups: sharding one store ([`shards`]) and merging their logs into one order ([`merging`]). Smaller models cover reads
//! across groups, revisions, a group's removal, a change of every group's members, and the loss of a group.
//!
//! A group is modelled as one machine that never forgets, as the scopes of `model check` justify: it processes entries in order and
//! answers from its latest state. Everything else may fail. Each rule is dropped in turn, and the shortest counterexample shows
//! why it is needed.

mod isolation;
mod members;
pub mod merging;
mod reads;
mod removal;
mod revisions;
pub mod shards;

use std::fmt::{Debug, Display};
use std::hash::Hash;

use stateright::{Checker, Expectation, Model, Property};

/// A rule that is left out.
#[derive(Clone, Copy, Debug)]
pub struct Told {
    pub name: &'static str,
    /// The behaviour that replaces the rule.
    pub instead: &'static str,
    /// The property that is violated.
    pub violates: &'static str,
    /// Context needed to read the run.
    pub setting: &'static str,
}

/// The result of a search.
#[derive(Debug)]
pub struct Found {
    /// The number of states; only those visited if a property was violated.
    pub states: usize,
    /// Violated properties, each with its shortest run, and probes that were never reached.
    pub fallen: Vec<(&'static str, Vec<String>)>,
}

/// One of the models.
struct Family {
    /// The name and purpose of each scope.
    scopes: Vec<(&'static str, &'static str)>,
    variants: Vec<Told>,
    /// Explores the scope with this index, under the variant with that one.
    explore: fn(usize, Option<usize>) -> Found,
}

fn families() -> [Family; 7] {
    macro_rules! family {
        ($model:ident) => {
            Family {
                scopes: $model::SCOPES.map(|scope| (scope.name, scope.purpose)).into(),
                variants: $model::VARIANTS.map(|(_, told)| told).into(),
                explore: |scope, variant| {
                    let variant = variant.map(|variant| $model::VARIANTS[variant]);
                    explore($model::System { scope: $model::SCOPES[scope], variant })
                },
            }
        };
    }
    [
        family!(shards),
        family!(merging),
        family!(reads),
        family!(revisions),
        family!(removal),
        family!(members),
        family!(isolation),
    ]
}

/// Explores every scope under the correct rules.
pub fn explore_scopes() -> Vec<(&'static str, Found)> {
    let of_family = |Family { scopes, explore, .. }| {
        scopes.into_iter().enumerate().map(move |(scope, (name, _))| (name, explore(scope, None)))
    };
    families().into_iter().flat_map(of_family).collect()
}

/// What the scope of that name explores, in a line.
pub fn purpose(name: &str) -> Option<&'static str> {
    let mut scopes = families().into_iter().flat_map(|family| family.scopes);
    scopes.find(|(other, _)| *other == name).map(|(_, purpose)| purpose)
}

/// Every rule that can be left out.
pub fn variants() -> impl Iterator<Item = Told> {
    families().into_iter().flat_map(|family| family.variants)
}

/// The shortest run, in any scope, that violates the property which this rule protects.
pub fn shortest_run(told: &Told) -> Option<Vec<String>> {
    families().into_iter().find_map(|Family { scopes, variants, explore }| {
        let variant = variants.iter().position(|other| other.name == told.name)?;
        let runs = (0..scopes.len()).flat_map(|scope| explore(scope, Some(variant)).fallen);
        runs.map(|(_, run)| run).min_by_key(Vec::len)
    })
}

/// A model in one scope, under one variant or none.
#[derive(Clone, Copy, Debug)]
struct System<S, V> {
    scope: S,
    variant: Option<(V, Told)>,
}

impl<S, V: Copy + PartialEq> System<S, V> {
    fn is(&self, variant: V) -> bool {
        self.variant.is_some_and(|(left_out, _)| left_out == variant)
    }

    /// All properties, or the one that a variant violates: stateright finds the shortest run only if it has no other to look for.
    fn select<M: Model>(&self, mut all: Vec<Property<M>>) -> Vec<Property<M>> {
        all.retain(|property| self.variant.is_none_or(|(_, told)| told.violates == property.name));
        all
    }
}

fn explore<M>(system: M) -> Found
where
    M: Model + Send + Sync + 'static,
    M::State: Clone + Debug + Hash + PartialEq + Send + Sync,
    M::Action: Clone + Debug + Display + PartialEq + Send + Sync,
{
    let properties = system.properties();
    let checker = system.checker().spawn_bfs().join();
    let mut discoveries = checker.discoveries();
    let mut fallen = Vec::new();
    for property in properties {
        let found = discoveries.remove(property.name);
        match (found, property.expectation) {
            (Some(path), Expectation::Always) => {
                let run = path.into_actions().iter().map(ToString::to_string).collect();
                fallen.push((property.name, run));
            }
            (None, Expectation::Sometimes) => fallen.push((property.name, Vec::new())),
            _ => {}
        }
    }
    Found { states: checker.unique_state_count(), fallen }
}
