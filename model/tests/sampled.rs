//! The sampled runs of `check`: what they draw, what they find, and their limits.

use std::collections::{BTreeMap, BTreeSet};

use model::simulate::timed;
use model_checker::internal::{Random, timed_scope};

use crate::stability::model;

#[test]
fn timed_runs_draw_every_field_of_a_scope() {
    /// These name a scope, or say how it is judged.
    const NO_BOUNDS: [&str; 7] = ["large", "name", "probes", "purpose", "skipped", "twins", "variant"];
    let mut values = BTreeMap::<String, BTreeSet<String>>::new();
    for number in 0..500 {
        let scope = timed_scope(&timed(), &mut Random::new(0, number));
        assert_eq!(scope.validate(), Ok(()), "run {number}");
        // `Debug` lists every field, also one that is added later.
        for text in [format!("{scope:#?}"), format!("{:#?}", scope.limits)] {
            for (field, value) in text.replace("\n     ", "").lines().filter_map(|line| line.split_once(": "))
            {
                values.entry(field.trim().into()).or_default().insert(value.into());
            }
        }
    }
    values.retain(|_, values| values.len() == 1);
    assert_eq!(Vec::from_iter(values.keys()), NO_BOUNDS, "draw a new bound in timed/scope.rs");
}

#[test]
fn long_runs_pass_with_batches_and_thousands_of_steps_each() {
    let (code, said) = model("simulate --long --seed 7 --walks 20 --json");
    let report: serde_json::Value = serde_json::from_str(said.lines().next().unwrap()).unwrap();
    assert_eq!(code, Some(0), "{said}");
    assert!(report["steps"].as_u64() > Some(20 * 1_000) && report["batches"].as_u64() > Some(100), "{said}");
}

#[test]
fn a_long_run_finds_a_leader_that_overlooks_a_change_of_members() {
    let run = "simulate --long --seed 101471798 --first 40179 --walks 1";
    let codes = ["", "--variant learnt-change-overlooked"].map(|rules| model(&format!("{run} {rules}")).0);
    assert_eq!(codes, [Some(0), Some(10)]);
}

#[test]
fn long_runs_give_the_same_result_with_any_number_of_threads() {
    let [one, three] = [1, 3].map(|it| model(&format!("simulate --long --seed 7 --walks 4 --threads {it}")));
    assert_eq!((one.0, &one), (Some(0), &three));
}

#[needs::long]
#[test]
fn the_oracle_of_long_runs_tells_the_harm_of_broken_rules() {
    for (options, property) in [
        (
            "thesis-quorum-half --skip lease-exclusivity,agreement,prefixes,reads,refinement",
            "learnt is chosen",
        ),
        ("thesis-quorum-half --skip lease-exclusivity,learnt-is-chosen,reads", "agreement"),
        ("thesis-update-in-two-slots", "prefixes"),
        ("thesis-promise-despite-lease", "lease exclusivity"),
        ("read-by-role", "reads"),
        ("snapshot-refutes-nobody", "refinement"),
        ("no-patience", "recoverability"),
        ("late-prepare-asserted", "no panic"),
    ] {
        let (code, said) = model(&format!("simulate --long --seed 7 --walks 500 --variant {options}"));
        assert!(code == Some(10) && said.contains(&format!("'{property}' is violated")), "{options}: {said}");
    }
}

#[test]
fn a_time_limit_stops_every_part_of_the_default_check() {
    let (code, said) = model("check --time-limit 0.001 --json");
    let report: serde_json::Value = serde_json::from_str(said.lines().next().unwrap()).unwrap();
    assert_eq!(
        (code, &report["complete"], &report["sampled"]["complete"]),
        (Some(14), &false.into(), &false.into())
    );
    assert!(report["decisions"].as_array().unwrap().iter().all(|it| it["incomplete"] == "its time was up"));
}

#[test]
fn a_central_property_is_at_stake_only_where_a_search_has_seen_rivals() {
    use model::search::{self, Engine, Progress, Request};
    let at_stake = |name| {
        let request = Request::new(vec![model::scope::named(name).unwrap().clone()], Default::default(), 1);
        let outcome = search::explore_by(Engine::Reduced.into(), &request, 0, &Progress::new(1));
        model_checker::internal::AT_STAKE.map(|it| outcome.exercised.contains(&it))
    };
    assert_eq!(
        ["two-one-lease", "quorum", "unrest"].map(at_stake),
        [[false, false], [true, false], [false, true]]
    );
}
