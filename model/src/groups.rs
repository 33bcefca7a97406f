//! Several groups: sharding one store ([`shards`]) and merging their logs into one order ([`merging`]).
//!
//! A group is modelled as one machine that never fails, as the scopes of `model check` justify: it processes entries in order and
//! answers from its latest state. Everything else may fail. Each rule is dropped in turn, and the shortest counterexample shows
//! why it is needed.

pub mod merging;
pub mod shards;

use std::fmt::{Debug, Display};
use std::hash::Hash;

use stateright::{Checker, Expectation, Model};

/// A rule that is left out.
#[derive(Clone, Copy, Debug)]
pub struct Told {
    pub name: &'static str,
    /// The behaviour that replaces the rule.
    pub instead: &'static str,
    /// The property that is violated.
    pub falls: &'static str,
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

/// Explores every scope under the correct rules.
pub fn explore_scopes() -> Vec<(&'static str, Found)> {
    let shards = shards::SCOPES.map(|scope| (scope.name, explore(shards::System { scope, variant: None })));
    let merging =
        merging::SCOPES.map(|scope| (scope.name, explore(merging::System { scope, variant: None })));
    shards.into_iter().chain(merging).collect()
}

/// What the scope of that name explores, in a line.
pub fn purpose(name: &str) -> Option<&'static str> {
    let shards = shards::SCOPES.map(|scope| (scope.name, scope.purpose));
    let merging = merging::SCOPES.map(|scope| (scope.name, scope.purpose));
    shards.into_iter().chain(merging).find(|(other, _)| *other == name).map(|(_, purpose)| purpose)
}

/// Every rule that can be left out.
pub fn variants() -> impl Iterator<Item = Told> {
    shards::VARIANTS
        .into_iter()
        .map(|(_, told)| told)
        .chain(merging::VARIANTS.into_iter().map(|(_, told)| told))
}

/// The shortest run, in any scope, that violates the property which this rule protects.
pub fn shortest_run(told: &Told) -> Option<Vec<String>> {
    let named = |other: &Told| other.name == told.name;
    let shards = shards::VARIANTS.into_iter().filter(|(_, told)| named(told)).flat_map(|variant| {
        shards::SCOPES.map(|scope| explore(shards::System { scope, variant: Some(variant) }))
    });
    let merging = merging::VARIANTS.into_iter().filter(|(_, told)| named(told)).flat_map(|variant| {
        merging::SCOPES.map(|scope| explore(merging::System { scope, variant: Some(variant) }))
    });
    let runs = shards.chain(merging).flat_map(|found| found.fallen);
    runs.map(|(_, run)| run).min_by_key(Vec::len)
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
