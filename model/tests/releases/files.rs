//! Counterexamples that a release saved, and a scope file that it read.

use std::path::Path;

use serde_json::Value;

use super::{command, recorded, report, scratch};

fn read(path: &Path) -> Value {
    serde_json::from_str(&recorded::read(path)).expect("it is JSON")
}

/// Asserts that every step is taken, and that the last one breaks the property.
fn assert_replayed(here: &Path, path: &Path, property: &str) {
    let replayed = report(command(here, "replay --json").arg(path), 10);
    let steps = read(path)["steps"].as_array().expect("it has steps").len();
    assert_eq!(replayed["property"], property, "{}", path.display());
    assert_eq!(replayed["fails_after_step"], steps, "{}", path.display());
}

#[test]
fn released_counterexamples_still_break_their_properties() {
    let here = scratch("counterexamples");
    for (file, property) in [
        ("thesis-quorum-half.json", "agreement"),
        ("thesis-grant-forgotten.json", "lease exclusivity"),
        ("snapshot-without-epoch.json", "recoverability"),
        ("scope.json", "agreement"),
    ] {
        recorded::each(file).for_each(|path| assert_replayed(&here, &path, property));
    }
    for file in ["middle-part-first.json", "lagging-server-elected.json", "limits.json"] {
        for path in recorded::since("e29b85a", file) {
            assert_replayed(&here, &path, read(&path)["property"].as_str().expect("it names a property"));
        }
    }
    for path in recorded::since("27fee3b", "session.json") {
        assert_replayed(&here, &path, read(&path)["property"].as_str().expect("it names a property"));
    }
    for path in recorded::since("56a154b", "deaf-candidate-hears.json") {
        assert_replayed(&here, &path, "recoverability");
    }
}

#[test]
fn released_recorded_runs_still_end_in_their_violations() {
    let here = scratch("recorded");
    for name in ["long", "timely-quorum", "whole-servers", "small-model"] {
        for path in recorded::since("451f784", &format!("recorded-{name}.json")) {
            report(command(&here, "replay --json").arg(&path), 10);
        }
    }
}

#[test]
fn counterexamples_of_the_first_release_still_break_their_properties() {
    let (here, first) = (scratch("first"), recorded::directory("4d49e32"));
    assert_replayed(&here, &first.join("quorum-half.json"), "agreement");
    assert_replayed(&here, &first.join("grant-forgotten.json"), "lease exclusivity");
}

#[needs::long]
#[test]
fn a_released_scope_file_has_the_bounds_that_it_had() {
    let here = scratch("scope");
    let scopes = recorded::each("scope.toml").chain(recorded::since("e29b85a", "limits.toml"));
    for path in scopes.chain(recorded::since("27fee3b", "session.toml")) {
        report(
            command(&here, "check --json --variant thesis-quorum-half --save now.json --scope").arg(&path),
            10,
        );
        let (then, now) = (read(&path.with_extension("json")), read(&here.join("now.json")));
        for (bound, was) in then["scope"]["bounds"].as_object().expect("it has bounds") {
            assert_eq!(now["scope"]["bounds"].get(bound), Some(was), "{bound}");
        }
    }
}
