//! Selects obligations by name.

use super::obligation::{Obligation, obligations};
use crate::refinement::machine::ast::Machine;
use crate::refinement::machine::without::Part;

/// The obligations selected by `names`: each is a machine, an action, a goal or `ACTION:INVARIANT`. No names selects all.
pub fn selected<'a>(machines: &'a [Machine], names: &[String]) -> Result<Vec<Obligation<'a>>, String> {
    let all: Vec<_> = machines.iter().flat_map(obligations).collect();
    if let Some(name) = names.iter().find(|name| !all.iter().any(|it| is_called(it, name))) {
        return Err(name.clone());
    }
    let wanted = |obligation: &Obligation<'_>| {
        names.is_empty() || names.iter().any(|name| is_called(obligation, name))
    };
    Ok(all.into_iter().filter(wanted).collect())
}

fn is_called(obligation: &Obligation<'_>, name: &str) -> bool {
    let (machine, action, goal) =
        (&obligation.machine.name, obligation.action(), &obligation.statement().name);
    name == machine || name == action || name == goal || name == format!("{action}:{goal}")
}

/// Every name that selects something.
pub fn names(machines: &[Machine]) -> Vec<String> {
    let each = |obligation: &Obligation<'_>| {
        let (action, goal) = (obligation.action().to_string(), obligation.statement().name.clone());
        [obligation.machine.name.clone(), format!("{action}:{goal}"), action, goal]
    };
    let mut names: Vec<_> = machines.iter().flat_map(obligations).flat_map(|it| each(&it)).collect();
    names.sort();
    names.dedup();
    names
}

/// Drops the named part (`ACTION:GUARD`, an invariant or an axiom). Returns only the machines that had it.
pub fn without(machines: &[Machine], name: &str) -> Vec<Machine> {
    let lacking = |machine: &Machine| {
        Part::all(machine)
            .into_iter()
            .find(|part| part.name(machine) == name)
            .map(|part| machine.without(part))
    };
    machines.iter().filter_map(lacking).collect()
}

/// The names of all parts that can be dropped.
pub fn parts(machines: &[Machine]) -> Vec<String> {
    let each =
        |machine: &Machine| Part::all(machine).into_iter().map(|part| part.name(machine)).collect::<Vec<_>>();
    machines.iter().flat_map(each).collect()
}
