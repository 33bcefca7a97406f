//! `FAULTS.md` has a row for every fault, and every test and script that it names exists.

use std::fs;
use std::path::Path;

const TABLE: &str = include_str!("../FAULTS.md");

/// The rows: number and tests.
fn rows() -> Vec<(usize, Vec<&'static str>)> {
    let row = |line: &'static str| {
        let cells: Vec<_> = line.split('|').map(str::trim).collect();
        let number = cells.get(1)?.parse().ok()?;
        let tests = cells[3].split('`').filter(|part| part.contains("::") || is_script(part)).collect();
        Some((number, tests))
    };
    TABLE.lines().filter_map(row).collect()
}

/// Whether `test` is a CI script, which fails unless it sees the expected behaviour.
fn is_script(test: &str) -> bool {
    test.starts_with("ci/") && test.ends_with(".sh")
}

#[test]
fn every_fault_has_its_row() {
    let numbers: Vec<_> = rows().into_iter().map(|(number, ..)| number).collect();
    assert_eq!(numbers, (1..=74).collect::<Vec<_>>());
}

#[test]
fn every_test_that_is_named_exists() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap();
    for (number, test) in
        rows().into_iter().flat_map(|(number, tests)| tests.into_iter().map(move |test| (number, test)))
    {
        if is_script(test) {
            assert!(root.join(test).is_file(), "row {number}: there is no {test}");
            continue;
        }
        let (file, name) = test.split_once("::").unwrap();
        let source = fs::read_to_string(root.join(file))
            .unwrap_or_else(|error| panic!("row {number}: {file}: {error}"));
        let (before, _) = source
            .split_once(&format!("fn {name}("))
            .unwrap_or_else(|| panic!("row {number}: {file} has no test {name}"));
        let attribute = before
            .lines()
            .rev()
            .find(|line| line.trim_start().starts_with("#[") && !line.starts_with("#[ignore"));
        assert_eq!(attribute.map(str::trim), Some("#[test]"), "row {number}: {name} is no test");
    }
}

#[test]
fn every_fault_has_a_test() {
    for (number, tests) in rows() {
        assert!(!tests.is_empty(), "row {number} names no test");
    }
}
