//! `--skip` drops only what it names, and a check without refinement still finds harm.

use std::collections::{BTreeMap, BTreeSet};

use model::exit::Exit;
use model::properties::{REFINEMENT, place, skip_properties};
use model::scope::{self, Reductions, generated, harm_scopes};
use model::search::{self, Engine, Method, Progress, Request};
use model::system::System;
use model::tell::report;
use model::variants::{self, Variant};
use serde_json::json;

use crate::command::{directory, json, printed, refused, text};

/// The rows of `skip.txt`: a variant, and the scope that finds it.
fn listed() -> BTreeMap<&'static str, &'static str> {
    let rows = include_str!("skip.txt").lines().filter(|line| !line.starts_with('#'));
    rows.map(|row| row.split_once(' ').unwrap()).collect()
}

#[test]
fn a_check_without_refinement_has_a_scope_for_every_harmful_variant() {
    let default = scope::table().chain(generated::planned()).filter(|scope| !scope.large);
    let checked: BTreeSet<_> = default.chain(harm_scopes()).map(|scope| scope.name).collect();
    for variant in variants::catalog().filter(|variant| variant.refused_by().is_some()) {
        match listed().get(variant.name) {
            Some(&"-") => assert_eq!(variant.violates, Some(REFINEMENT), "{} does harm", variant.name),
            Some(scope) => assert!(checked.contains(scope), "that check lacks the scope {scope}"),
            None => assert!(
                checked.contains(variant.scope) && variant.violates != Some(REFINEMENT),
                "skip.txt must say where {} is found",
                variant.name
            ),
        }
    }
}

#[test]
#[ignore = "it takes minutes: ci/model/model.sh unrefined runs it"]
fn each_listed_variant_does_harm_in_its_listed_scope() {
    for (variant, scope) in listed().into_iter().filter(|&(_, scope)| scope != "-") {
        // With a clock that is set back, one server has endless states, which only the plain search takes in order.
        let engine = if variant == "clock-set-back" { "--engine=plain" } else { "--engine=reduced" };
        let said = printed(
            &["check", scope, "--variant", variant, "--skip=refinement,progress", engine],
            Exit::Violated,
        );
        assert!(said.contains("is violated"), "{variant}: {said}");
    }
}

#[test]
fn a_missed_probe_leaves_the_verdict_on_what_holds_and_names_its_option() {
    let mut scope = scope::named("evicted").unwrap().clone();
    scope.probes = &["a lease is acquired"];
    let request = Request::new(vec![scope], Variant::Correct, 1);
    let outcomes = search::run(Method::from(Engine::Reduced), &request, &Progress::new(1));
    assert_eq!(report::exit(Variant::Correct, &outcomes), Exit::NotReached);
    let said = report::text(Variant::Correct, &outcomes, "model", false);
    assert!(said.contains("Safety:     agreement and") && !said.contains("probe was reached"), "{said}");
    assert!(said.contains("may hold vacuously") && said.contains("--skip 'a lease is acquired'"), "{said}");
}

#[test]
fn skip_takes_a_probe_and_drops_nothing_else() {
    const PROBE: &str = "an update of an evicted session is refused";
    let [whole, without] = [&[][..], &["--skip", PROBE]]
        .map(|skip| json(&[&["check", "evicted", "--json"], skip].concat(), Exit::Done));
    let mut probes = whole["scopes"][0]["probes"].as_array().unwrap().clone();
    probes.retain(|probe| probe["name"] != PROBE);
    assert_eq!((&without["scopes"][0]["probes"], &without["skipped"]), (&json!(probes), &json!([PROBE])));
    assert_ne!(whole["scopes"][0]["probes"], without["scopes"][0]["probes"]);
    assert_eq!(whole["scopes"][0]["properties"], without["scopes"][0]["properties"]);
    let said = printed(&["check", "evicted", "--skip", &PROBE.replace(' ', "-")], Exit::Done);
    assert!(said.contains(&format!("Skipped:    the probe '{PROBE}'")), "{said}");
    assert!(
        refused(&["check", "--skip", "a lease is aquired"]).contains("did you mean 'a lease is acquired'")
    );
    assert!(refused(&["check", "--only", PROBE]).contains("no property is called"));
}

#[test]
fn walks_without_refinement_go_on_to_the_harm() {
    let file = directory("skip").join("walk.json");
    for kind in ["--timed", "--servers=3"] {
        let walks = [
            "simulate",
            kind,
            "--variant=grants-uncounted",
            "--seed=1",
            "--walks=200",
            "--threads=1",
            "--json",
        ];
        let fails = |skip: &[&str]| {
            json(&[&walks[..], &["--save", text(&file)], skip].concat(), Exit::Violated)["failure"]["property"].clone()
        };
        assert_eq!(fails(&[]), REFINEMENT);
        assert_ne!(fails(&["--skip=refinement"]), REFINEMENT);
    }
    let said = printed(&["simulate", "--timed", "--walks=1", "--seed=1", "--skip=refinement"], Exit::Done);
    assert!(said.contains("Not checked, as you asked: refinement."), "{said}");
}

/// Handlers that have left the proved machine can reach states on which its code panics.
#[test]
fn the_proved_machine_does_not_run_when_refinement_is_skipped() {
    let mut scope = scope::named("evicted").unwrap().clone();
    let takes_actions = |scope: &scope::Scope| {
        let system = System::new(scope, Variant::Correct, Reductions::ON);
        let first = system.initial_state();
        system.actions(&first).into_iter().for_each(|action| _ = system.next_state(&first, action));
        system.exercised().iter().any(|&(of, _)| of == "machine")
    };
    assert!(takes_actions(&scope));
    skip_properties(&mut scope, 1 << place(REFINEMENT).unwrap());
    assert!(!takes_actions(&scope));
}
