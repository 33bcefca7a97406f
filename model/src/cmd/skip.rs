//! What `--only` and `--skip` leave out of a check: properties, and probes that need not be reached.

use model::exit::Failure;
use model::properties::probes::PROBES;
use model::properties::{PROPERTIES, RECOVERABILITY, skip_properties};
use model::scope::Scope;
use model::tell::violations::called;

use super::names::{LIST, unknown};

/// The properties and probes that are left out.
#[derive(Clone, Default)]
pub(crate) struct Skipped {
    /// As bits.
    properties: u64,
    pub(crate) probes: Vec<&'static str>,
}

impl Skipped {
    /// All that `skip` names, and every property that `only` does not name, unless `only` is empty.
    pub(crate) fn named(only: &[String], skip: &[String]) -> Result<Self, Failure> {
        let properties = || PROPERTIES.iter().map(|property| called(property.name));
        let mut skipped = Self { properties: if only.is_empty() { 0 } else { u64::MAX }, probes: Vec::new() };
        for typed in only {
            skipped.properties &=
                !bit(typed).ok_or_else(|| unknown("property", typed, properties(), LIST))?;
        }
        for typed in skip {
            let probes = || PROBES.iter().map(|probe| probe.name);
            match (bit(typed), probes().find(|probe| spaced(probe) == spaced(typed))) {
                (Some(bit), _) => skipped.properties |= bit,
                (None, Some(probe)) => skipped.probes.push(probe),
                (None, None) => {
                    return Err(unknown("property or probe", typed, properties().chain(probes()), LIST));
                }
            }
        }
        Ok(skipped)
    }

    /// A copy that also skips the check of progress.
    pub(crate) fn and_progress(&self) -> Self {
        Self { properties: self.properties | bit(RECOVERABILITY).unwrap_or(0), ..self.clone() }
    }

    pub(crate) fn has(&self, name: &str) -> bool {
        self.names().any(|skipped| skipped == name)
    }

    /// The scope without the checks of these properties and probes.
    pub(crate) fn leave_out_of(&self, mut scope: Scope) -> Scope {
        skip_properties(&mut scope, self.properties);
        if !self.probes.is_empty() {
            let required = scope.probes.iter().copied().filter(|probe| !self.probes.contains(probe));
            scope.probes = required.collect::<Vec<_>>().leak();
        }
        scope
    }

    /// The names of the properties, and then of the probes.
    pub(crate) fn names(&self) -> impl Iterator<Item = &'static str> {
        let properties = (0..).zip(PROPERTIES).filter(|(at, _)| self.properties & (1 << at) != 0);
        properties.map(|(_, property)| property.name).chain(self.probes.iter().copied())
    }

    /// The options that have another process leave out the same.
    pub(crate) fn options(&self) -> impl Iterator<Item = String> {
        self.names().map(|name| format!("--skip={}", name.replace(' ', "-")))
    }
}

/// A dash may stand for a space.
fn spaced(name: &str) -> String {
    name.trim().to_lowercase().replace(['-', '_'], " ")
}

fn bit(property: &str) -> Option<u64> {
    let name = spaced(property);
    PROPERTIES.iter().position(|it| it.name == name || called(it.name) == name).map(|at| 1 << at)
}
