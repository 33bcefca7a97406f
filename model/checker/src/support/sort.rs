//! Sorting for the short lists outside the search's inner loops. Each use of the standard library's sort compiles to 10 KB of its own,
//! which a first `check` waits for.

/// Sorts by a number, and keeps the order of equal items.
pub(crate) fn by_key<T: Clone>(items: &mut [T], key: impl Fn(&T) -> u128) {
    let unsorted = items.to_vec();
    let places = order(unsorted.len(), &|at| key(&unsorted[at]));
    items.iter_mut().zip(places).for_each(|(item, (_, from))| *item = unsorted[from].clone());
}

/// The distinct items, sorted.
pub(crate) fn distinct<T: Ord + Copy>(items: impl Iterator<Item = T>) -> Vec<T> {
    let mut set = Vec::new();
    for item in items {
        if let Err(place) = set.binary_search(&item) {
            set.insert(place, item);
        }
    }
    set
}

#[inline(never)]
fn order(count: usize, key: &dyn Fn(usize) -> u128) -> Vec<(u128, usize)> {
    let mut places: Vec<_> = (0..count).map(|at| (key(at), at)).collect();
    places.sort_unstable();
    places
}
