//! Shrinks a list to the items that a failure needs.

/// Removes ever shorter runs of items for as long as `fails` holds for the rest. In the end no single item can be removed.
pub(super) fn shrink<T: Clone>(mut items: Vec<T>, mut fails: impl FnMut(&[T]) -> bool) -> Vec<T> {
    let mut length = items.len();
    while length > 0 {
        let (before, mut from) = (items.len(), 0);
        while from < items.len() {
            let rest = [&items[..from], &items[items.len().min(from + length)..]].concat();
            if fails(&rest) {
                items = rest;
            } else {
                from += length;
            }
        }
        if length > 1 || items.len() == before {
            length /= 2;
        }
    }
    items
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_the_failure_needs_is_left() {
        let needs = |items: &[u32]| [3, 50, 99].iter().all(|item| items.contains(item));
        assert_eq!(shrink((0..100).collect(), needs), [3, 50, 99]);
        assert_eq!(shrink(vec![1, 2, 3], |_| true), [0; 0]);
        // The first item can go only once the second has gone.
        assert_eq!(shrink(vec![1, 2, 3], |items| matches!(items, [1, 3] | [3])), [3]);
    }
}
