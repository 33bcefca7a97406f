//! The set of fingerprints that a search keeps.

use model::search::engine::table::Table;

/// Fingerprints that collide in the first buckets.
fn crowded(count: u64) -> impl Iterator<Item = u64> {
    1..=count
}

#[test]
fn a_fingerprint_is_new_once() {
    let table = Table::new(64);
    assert!(crowded(40).all(|fingerprint| table.insert(fingerprint)));
    assert!(!crowded(40).any(|fingerprint| table.insert(fingerprint)));
}

#[test]
fn what_was_in_the_table_is_in_the_grown_one() {
    let table = Table::new(64);
    let all: Vec<_> = crowded(20).chain((1..20).map(|n| n << 58)).collect();
    all.iter().for_each(|&fingerprint| assert!(table.insert(fingerprint)));
    let grown = table.grown();
    assert_eq!(grown.limit(), 2 * table.limit());
    assert!(!all.iter().any(|&fingerprint| grown.insert(fingerprint)));
}

#[test]
fn of_threads_that_insert_the_same_fingerprint_one_finds_it_new() {
    let table = Table::new(1 << 12);
    let new: usize = std::thread::scope(|threads| {
        let insert = || (1..1000).filter(|n| table.insert(n << 50)).count();
        let running: Vec<_> = (0..4).map(|_| threads.spawn(insert)).collect();
        running.into_iter().map(|thread| thread.join().unwrap()).sum()
    });
    assert_eq!(new, 999);
}
