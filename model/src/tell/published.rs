//! The counts published in `model/tables/scopes.md`, by which a check chooses its scopes.

const TABLE: &str = include_str!("../../tables/scopes.md");

/// The counts of a scope's plain search.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Counts {
    /// Transitions, and the initial state.
    pub transitions: usize,
    pub distinct: usize,
    /// The length of the longest shortest path, in states.
    pub depth: usize,
}

/// The counts of the scope of that name, if the plain search can finish it.
pub fn counts(scope: &str) -> Option<Counts> {
    let [transitions, distinct, depth, _] = numbers(scope)?;
    Some(Counts { transitions: transitions?, distinct: distinct?, depth: depth? })
}

/// About how many state sets the reduced search expands in the scope of that name.
pub fn state_sets(scope: &str) -> Option<usize> {
    numbers(scope)?[3]
}

/// The four numbers in a scope's row of the table.
fn numbers(scope: &str) -> Option<[Option<usize>; 4]> {
    let begins = format!("| `{scope}` |");
    let number = |cell: &str| cell.trim().replace(',', "").parse().ok();
    TABLE.lines().filter(|line| line.starts_with(&begins)).find_map(|line| {
        let cells: Vec<_> = line.split('|').collect();
        let [_, _, _, transitions, distinct, depth, sets, ..] = cells[..] else { return None };
        Some([transitions, distinct, depth, sets].map(number)).filter(|numbers| numbers[3].is_some())
    })
}
