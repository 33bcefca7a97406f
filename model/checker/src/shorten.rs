//! Shortens a failing run, by leaving out what its violation does not need.

use std::collections::BTreeSet;

/// Leaves out parts of `best`, large ones first, until no single item can go (delta debugging, Zeller and Hildebrandt 2002).
///
/// `attempt` takes a run with some of the items. If that run still fails, it returns the items that the run has used.
pub fn shorten<T: Clone>(best: Vec<T>, attempt: impl FnMut(&[T]) -> Option<Vec<T>>) -> Vec<T> {
    shorten_while(best, attempt, || true)
}

/// The same, for as long as it `may_go_on`. Even attempts that return at once would take quadratic time, to copy the items.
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

/// The faults and requests that a run draws from its seed, each under a key. A shortened run keeps only some of them.
#[derive(Clone, Default, Debug)]
pub(crate) struct Choices {
    kept: Option<BTreeSet<i64>>,
    /// The keys of those that have happened.
    pub(crate) taken: Vec<i64>,
}

impl Choices {
    /// Only these happen, or else all.
    pub(crate) fn keeping(kept: Option<&[i64]>) -> Self {
        Self { kept: kept.map(|keys| keys.iter().copied().collect()), taken: Vec::new() }
    }

    /// Whether this one happens.
    pub(crate) fn take(&mut self, key: i64) -> bool {
        let is_kept = self.kept.as_ref().is_none_or(|kept| kept.contains(&key));
        self.taken.extend(is_kept.then_some(key));
        is_kept
    }
}
