//! The counts published in `model/README.md`, used to estimate a search's progress.

const README: &str = include_str!("../../README.md");

/// A scope's state counts.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Counts {
    /// Transitions, and the initial state.
    pub transitions: usize,
    pub distinct: usize,
    /// The length of the longest shortest path, in states.
    pub depth: usize,
}

/// The counts of the scope of that name, if they are published.
pub fn counts(scope: &str) -> Option<Counts> {
    let begins = format!("| `{scope}` |");
    let number = |cell: &str| cell.trim().replace(',', "").parse().ok();
    README.lines().filter(|line| line.starts_with(&begins)).find_map(|line| {
        let cells: Vec<_> = line.split('|').collect();
        let [_, _, _, _, transitions, distinct, depth, ..] = cells[..] else { return None };
        Some(Counts { transitions: number(transitions)?, distinct: number(distinct)?, depth: number(depth)? })
    })
}
