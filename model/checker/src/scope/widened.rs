//! Wider bounds for the scopes of the table, as far as that is cheap. The widened form of `NAME` is called `NAME+`.
//!
//! A mistake at a limit does harm only if there is room behind it, and nobody knows beforehand where.
//! The narrow scopes stay: they fail first, and single states can still be counted there.
//!
//! `quorum+` and `quorums+` let three of their four servers stand. Whom a lagging leader asks depends on names, so they have no
//! symmetry, and a fourth candidate would exceed the limit of messages.

use std::sync::LazyLock;

use super::{SCOPES, Scope};

/// A line for each scope: its name, and `bound=value` for each bound that differs.
const WIDENED: &str = include_str!("widened.txt");

/// Those of the default check. They deliver what the timers repeat.
const DEFAULT: [&str; 2] = ["every-message+", "lost-snapshot+"];

static ALL: LazyLock<Vec<Scope>> = LazyLock::new(|| WIDENED.lines().map(read).collect());

pub(super) fn all() -> impl Iterator<Item = &'static Scope> {
    ALL.iter()
}

/// The widened form of a scope, if it has one.
pub(super) fn of(name: &'static str) -> impl Iterator<Item = &'static Scope> {
    all().filter(move |scope| scope.name.trim_end_matches('+') == name)
}

fn read(line: &'static str) -> Scope {
    let (name, bounds) = line.split_once(' ').unwrap_or_else(|| panic!("widened.txt: no bounds in '{line}'"));
    let narrow = SCOPES.iter().find(|scope| scope.name == name.trim_end_matches('+'));
    let narrow = narrow.unwrap_or_else(|| panic!("widened.txt: the table has no scope for {name}"));
    let purpose =
        format!("like {}, with {}", narrow.name, bounds.replace(' ', ", ").replace('=', " = ")).leak();
    let mut scope = Scope { name, purpose, large: !DEFAULT.contains(&name), ..narrow.clone() };
    for bound in bounds.split(' ') {
        let is_set =
            bound.split_once('=').and_then(|(bound, value)| set(&mut scope, bound, value.parse().ok()?));
        is_set.unwrap_or_else(|| panic!("widened.txt: {name} cannot have '{bound}'"));
    }
    scope
}

fn set(scope: &mut Scope, bound: &str, value: u8) -> Option<()> {
    if bound == "repeats" {
        scope.limits.repeats = value > 0;
        return Some(());
    }
    *match bound {
        "servers" => &mut scope.servers,
        "slots" => &mut scope.slots,
        "updates" => &mut scope.updates,
        "views" => &mut scope.views,
        "views_each" => &mut scope.views_each,
        "candidates" => scope.candidates.insert(value),
        "rounds" => &mut scope.rounds,
        "rounds_together" => scope.rounds_together.as_mut()?,
        "retries" => &mut scope.retries,
        "compactions" => &mut scope.compactions,
        _ => return None,
    } = value;
    Some(())
}
