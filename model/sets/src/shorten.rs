//! Shortens a failing run, by leaving out what its violation does not need.

/// Leaves out parts of `best`, large ones first, until no single item can go (delta debugging, Zeller and Hildebrandt 2002), or
/// until `may_go_on` says no.
///
/// `attempt` takes a run with some of the items. If that run still fails, it returns the items that the run has used.
pub fn shorten_while<T: Clone>(
    mut best: Vec<T>,
    mut attempt: impl FnMut(&[T]) -> Option<Vec<T>>,
    may_go_on: impl Fn() -> bool,
) -> Vec<T> {
    let mut size = best.len().div_ceil(2);
    while size > 0 {
        let (mut from, before) = (0, best.len());
        while from < best.len() && may_go_on() {
            let without = [&best[..from], &best[(from + size).min(best.len())..]].concat();
            match attempt(&without) {
                Some(found) => best = found,
                None => from += size,
            }
        }
        size = if best.len() < before { size } else { size / 2 };
    }
    best
}
