//! Identifies a server's disk, and a start on that disk.

#[doc(inline)]
pub use spec::internal::fencing::Generation;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn generations_are_in_order_and_numbers_too_large_do_not_overflow() {
        let generations =
            [(0, 1), (0, 2), (0, u64::MAX), (1, 0), (1, 1), (1_763_740_000_000, 3), (u64::MAX, 1)];
        let generations = generations.map(|(incarnation, boots)| Generation::new(incarnation, boots));
        assert!(generations.is_sorted_by(|one, other| one < other), "{generations:?}");
        assert_eq!((generations[5].incarnation(), generations[5].boots()), (1_763_740_000_000, 3));
        assert_eq!(Generation::of_number(generations[5].number()), generations[5]);
    }
}
