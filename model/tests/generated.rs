//! The generator of scopes, the search for a run in which their features meet, and what is judged at their bounds.

use std::collections::BTreeSet;

use model::scope::generated::{self, Coverage};
use model::scope::{self, Scope};
use model::search::{self, Engine, Outcome, Progress, Request};
use model::system::Action;
use model::tell::{report, why};
use model::variants::{self, Variant};

fn named(name: &str) -> Scope {
    scope::named(name).unwrap_or_else(|| panic!("there is no scope {name}")).clone()
}

fn explore(engine: Engine, scope: &Scope, variant: Option<&str>) -> Outcome {
    let variant = variant.map(|name| variants::find(name).unwrap());
    let rules = variant.map_or(Variant::Correct, |it| it.variant);
    let request = Request::new(vec![variants::apply(variant, scope)], rules, 1);
    search::explore(engine.into(), &request, 0, &Progress::new(1))
}

fn trouble(scope: &Scope) -> Option<String> {
    report::trouble(&explore(Engine::Reduced, scope, None))
}

fn names(scopes: &[Scope]) -> Vec<&'static str> {
    scopes.iter().map(|scope| scope.name).collect()
}

#[test]
fn every_triple_and_repeat_is_planned_and_every_four_is_deep() {
    let (planned, deep) = (names(generated::planned()), names(&generated::deep()));
    let all = [Coverage::of_size(3, &planned), Coverage::of_repeats(&planned), Coverage::of_size(4, &deep)];
    assert_eq!(all.map(|it| (it.total, it.uncovered)), [455, 225, 1365].map(|total| (total, Vec::new())));
    let once = Coverage::of_repeats(&["swap-one-lease-lost"]);
    assert_eq!(once.uncovered.len(), once.total);
}

#[test]
fn every_generated_scope_is_valid_and_checks_progress() {
    for scope in generated::planned().iter().chain(&generated::deep()) {
        assert_eq!(scope.validate(), Ok(()), "{}", scope.name);
        assert!(scope.limits.timers);
        assert_eq!(
            [scope.recovery, scope.one_fault, scope.limits.load],
            [!scope.name.ends_with("-terms"); 3]
        );
    }
    assert!(scope::all().all(|scope| !generated::has(scope.name)), "a name would have two meanings");
}

/// serde lists a type's fields when it is given an unknown one.
fn fields<T: serde::de::DeserializeOwned>() -> Vec<String> {
    let error = serde_json::from_str::<T>(r#"{"?": 0}"#).err().unwrap().to_string();
    error.split('`').skip(3).step_by(2).map(String::from).collect()
}

#[test]
fn the_generator_varies_every_bound() {
    let exhausted = generated::planned().iter().filter(|it| generated::gap(it.name).is_none());
    let scopes: Vec<_> = exhausted.map(|it| serde_json::to_value(it).unwrap()).collect();
    let limits = fields::<scope::Limits>().into_iter().map(|it| format!("/limits/{it}"));
    let mut fixed: Vec<_> = fields::<Scope>().into_iter().map(|it| format!("/{it}")).chain(limits).collect();
    fixed.retain(|bound| scopes.iter().all(|it| it.pointer(bound) == scopes[0].pointer(bound)));
    // Two are old names, every scope has all timers, the search finds out by itself whether symmetry holds, and twins add no state.
    // Generated scopes always have lease reads, and no bundles; the table has the others.
    assert_eq!(
        fixed,
        [
            "/lease_reads",
            "/astray",
            "/one_gone",
            "/limits/bundles",
            "/limits/timers",
            "/limits/distinct_servers",
            "/limits/distinct_updates",
            "/limits/twins"
        ]
    );
}

#[test]
fn a_gap_is_a_planned_scope_and_none_of_the_default_check() {
    let large: BTreeSet<_> = generated::planned().iter().filter(|it| it.large).map(|it| it.name).collect();
    for line in include_str!("../checker/src/scope/generated/gaps.txt").lines() {
        let (name, reason) = line.split_once(' ').unwrap();
        assert!(large.contains(name) && ["too large", "never meet"].contains(&reason), "{line}");
    }
}

#[test]
fn the_default_check_has_progress_in_each_of_its_scopes_where_a_variant_gets_stuck() {
    let listed: Vec<_> = include_str!("../src/cmd/check/with_progress.txt").lines().collect();
    let default: Vec<_> =
        scope::table().chain(generated::planned()).filter(|it| !it.large).map(|it| it.name).collect();
    for name in &listed {
        assert!(default.contains(name), "{name} is no scope of the default check");
    }
    for variant in variants::catalog().filter(|it| it.violates == Some("recoverability")) {
        assert!(listed.contains(&variant.scope) || !default.contains(&variant.scope), "{}", variant.name);
    }
}

#[test]
fn a_name_lists_its_features_in_any_order_and_each_at_most_twice() {
    assert_eq!(named("swap-rival-lost-lease-lost").name, "swap-rival-lease-lost-lost");
    for wrong in ["swap", "swap-two-lost", "swap-one-", "swap-one-lost-lost-lost", "two-one-learner"] {
        assert_eq!(scope::named(wrong), None, "{wrong}");
    }
}

#[test]
fn features_that_are_used_only_in_different_runs_or_only_once_do_not_meet() {
    let (both, twice) = (named("swap-one-resign"), named("two-one-retry-retry"));
    assert_eq!([trouble(&both), trouble(&twice)], [None, None]);
    // A leader with one view either resigns, or commits the change that removes it.
    for narrow in [Scope { views: 1, ..both }, Scope { retries: 1, ..twice }] {
        assert_eq!(trouble(&narrow).unwrap(), "NEVER REACHED: the features meet in one run");
    }
}

#[needs::long]
#[test]
fn each_search_judges_a_step_beyond_the_bounds() {
    // The first breaks a property by the step itself, and the second by the state after it.
    let cases = [
        ("attempt-while-recovering", named("same-one-lease-snapshot-lost"), &[Engine::Reduced][..]),
        (
            "acknowledged-when-proposed",
            Scope { slots: 0, ..named("three-one-lease") },
            &[Engine::Reduced, Engine::Plain, Engine::Stateright],
        ),
    ];
    for (variant, scope, engines) in cases {
        for &engine in engines {
            let found =
                explore(engine, &scope, Some(variant)).verdicts.remove(0).counterexample.expect(variant);
            let [.., (before, Some(Action::At(server, input))), _] = found.path[..] else {
                panic!("{variant}")
            };
            assert!(found.system.local(&before, server, input).outside, "{variant}");
        }
    }
}

#[test]
fn a_read_that_vanishes_is_told_as_such() {
    let outcome = explore(Engine::Reduced, &named("two-rival-read"), Some("reads-dropped"));
    let told = why::reason(outcome.verdicts[0].counterexample.as_ref().unwrap());
    assert!(told.contains("server 0 forgets a read without an answer"), "{told}");
}

#[test]
fn a_stale_leader_a_forgotten_founder_and_a_restart_without_a_promise_raise_no_alarm() {
    let removed_founder = Scope { change: Some((1, 1)), probes: &[], ..named("sole-one-lost") };
    let unpromised = Scope { views: 2, recovery: false, probes: &[], ..named("swap-one-lease-lost-damaged") };
    for scope in [Scope { views_each: 3, ..named("shrink-rival") }, removed_founder, unpromised] {
        assert_eq!(trouble(&scope), None, "{}", scope.name);
    }
}
