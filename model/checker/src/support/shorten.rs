//! Shortens a failing run, by leaving out what its violation does not need.

use std::collections::BTreeSet;

pub use state_sets::shorten::shorten_while;

/// [`shorten_while`], to the end.
pub fn shorten<T: Clone>(best: Vec<T>, attempt: impl FnMut(&[T]) -> Option<Vec<T>>) -> Vec<T> {
    shorten_while(best, attempt, || true)
}

/// Leaves out all items of one kind, then each half of them, and then each quarter.
///
/// What a long run needs is spread over all of it, so no long stretch can go, and to try short ones takes too long. But whole kinds,
/// such as all reads, can often go.
pub(crate) fn shorten_by_kind<T: Clone, K: PartialEq>(
    mut best: Vec<T>,
    kind_of: impl Fn(&T) -> K,
    mut attempt: impl FnMut(&[T]) -> Option<Vec<T>>,
    may_go_on: impl Fn() -> bool,
) -> Vec<T> {
    let mut kinds = Vec::new();
    for kind in best.iter().map(&kind_of) {
        kinds.extend((!kinds.contains(&kind)).then_some(kind));
    }
    for parts in [1, 2, 4] {
        for kind in &kinds {
            let count = |items: &[T]| items.iter().filter(|it| kind_of(it) == *kind).count();
            let (size, mut from) = (count(&best) / parts, 0);
            while size > 0 && from < count(&best) && may_go_on() {
                let (mut without, mut places) = (best.clone(), 0..);
                without.retain(|action| {
                    kind_of(action) != *kind
                        || places.next().is_some_and(|at| !(from..from + size).contains(&at))
                });
                match attempt(&without) {
                    Some(found) if found.len() < best.len() => best = found,
                    _ => from += size,
                }
            }
        }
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
