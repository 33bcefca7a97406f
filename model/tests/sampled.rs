//! The sampled runs of `check`: what they draw, what they find, and their limits.

use std::collections::{BTreeMap, BTreeSet};

use model::sample::timed::timed_scope;
use model::simulate::timed;
use model_checker::support::random::Random;

use crate::stability::model;

#[test]
fn timed_runs_draw_every_field_of_a_scope() {
    /// These name a scope, or say how it is judged.
    // Timed runs always have lease reads. They have no bundles, which long runs have.
    const NO_BOUNDS: [&str; 8] =
        ["bundles", "large", "lease_reads", "name", "probes", "purpose", "skipped", "twins"];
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
fn long_runs_pass_with_batches_and_hundreds_of_steps_each() {
    let (code, said) = model("simulate --long --seed 7 --walks 160 --json");
    let report: serde_json::Value = serde_json::from_str(said.lines().next().unwrap()).unwrap();
    assert_eq!(code, Some(0), "{said}");
    assert!(report["steps"].as_u64() > Some(160 * 500) && report["batches"].as_u64() > Some(100), "{said}");
}

#[test]
fn a_lagging_server_does_not_fill_the_log_with_repeated_forwards() {
    let (code, said) = model("simulate --long --seed 300691165 --first 6393 --walks 1");
    assert_eq!(code, Some(0), "{said}");
}

/// Runs a command that saves a run. Returns its exit code, and the file.
fn save(name: &str, command: &str) -> (Option<i32>, String) {
    let file = format!("{}/recorded-{name}.json", env!("CARGO_TARGET_TMPDIR"));
    let _ = std::fs::remove_file(&file);
    (model(&format!("{command} --save {file}")).0, file)
}

fn replayed(file: &str, options: &str) -> (Option<i32>, serde_json::Value) {
    let (code, said) = model(&format!("replay {file} --json {options}"));
    (code, serde_json::from_str(said.lines().next().unwrap()).unwrap_or_else(|_| panic!("{said}")))
}

/// What stateright's Explorer has of a saved run: the whole trace, and its last step.
fn explored(file: &str) -> [serde_json::Value; 2] {
    let explorer = crate::command::Explorer::start(&["--path", file]);
    let path = explorer.links[0].split_once("#/steps").unwrap().1;
    ["trace", "step"].map(|route| explorer.json(&format!("/.{route}{path}")))
}

#[needs::long]
#[test]
fn the_long_runs_of_the_default_check_find_an_overlooked_change_of_members_and_shorten_it() {
    let (code, file) =
        save("overlooked", "simulate --long --seed 0 --walks 1600 --variant learnt-change-overlooked");
    let (again, run) = replayed(&file, "");
    assert_eq!((code, again), (Some(10), Some(10)));
    assert!(run["steps"].as_array().unwrap().len() <= 80, "{}", run["fails_after_step"]);
    assert_ne!(replayed(&file, "--correct").0, Some(10));
}

#[test]
fn a_run_of_each_sampler_and_small_model_is_saved_replayed_and_shown_in_the_explorer() {
    for (name, command) in [
        ("long", "simulate --long --seed 7 --walks 500 --variant thesis-promise-despite-lease"),
        ("stuck", "simulate --long --seed 7 --walks 500 --variant no-patience"),
        ("panic", "simulate --long --seed 7 --walks 500 --variant late-prepare-asserted"),
        ("timely", "simulate --timely-quorum --seed 7 --walks 200 --variant doubt-unseats"),
        ("whole-servers", "decisions --variant hung-leader-stays"),
        ("patience", "decisions --variant syncs-unknown"),
        ("small-model", "decisions --variant read-before-check"),
    ] {
        let (code, file) = save(name, command);
        let (again, run) = replayed(&file, "");
        assert_eq!((code, again), (Some(10), Some(10)), "{name}");
        let saved: serde_json::Value = serde_json::from_slice(&std::fs::read(&file).unwrap()).unwrap();
        assert_eq!((&saved["steps"], &saved["why"]), (&run["steps"], &run["why"]), "{name}");
        let ([trace, last], steps) = (explored(&file), saved["steps"].as_array().unwrap());
        let listed = trace["steps"].as_array().unwrap()[1..].iter().map(|it| &it["action"]);
        assert!(listed.eq(steps.iter().map(|it| &it["words"][0])), "{name}");
        let (svg, state) = (trace["svg"].as_str().unwrap(), last["state"].as_str().unwrap());
        assert!(
            svg.contains(&format!(">{}</text>", steps.len())) && svg.contains("violated here: "),
            "{name}"
        );
        assert!(last["explanation"].as_str().unwrap().contains("Violated in this state"), "{name}");
        assert!(state.contains("server") && !state.contains(['{', '@']), "{name}: {state}");
        assert_ne!(replayed(&file, "--correct").0, Some(10), "{name}");
    }
}

#[test]
fn a_saved_run_is_shown_as_it_was_saved_if_this_build_takes_other_steps() {
    let (_, file) = save("other-steps", "decisions --variant read-before-check");
    let text = std::fs::read_to_string(&file).unwrap();
    std::fs::write(&file, text.replace("the server starts", "an earlier build's step")).unwrap();
    let [trace, last] = explored(&file);
    assert!(trace["steps"][1]["action"].as_str().unwrap().starts_with("an earlier build's step"), "{trace}");
    assert!(last["state"].as_str().unwrap().contains("these are the steps of the file"), "{last}");
}

#[test]
fn a_failure_of_patience_names_its_messages_and_says_whether_it_ends() {
    let said =
        crate::command::printed(&["decisions", "--variant", "syncs-unknown"], model::exit::Exit::Violated);
    assert!(said.contains(" × Prepare(") && said.contains("This is a livelock: "), "{said}");
}

#[test]
fn a_long_run_that_passes_is_saved_too() {
    let (code, file) = save("passing", "simulate --long --seed 7 --walks 1");
    assert_eq!((code, replayed(&file, "").0), (Some(0), Some(0)));
}

#[test]
fn a_recorded_run_takes_no_message_that_was_not_sent_and_no_server_that_does_not_exist() {
    let (_, file) =
        save("edited", "simulate --long --seed 7 --walks 500 --variant thesis-promise-despite-lease");
    let saved: serde_json::Value = serde_json::from_slice(&std::fs::read(&file).unwrap()).unwrap();
    let edited = |edit: fn(&mut Vec<serde_json::Value>)| {
        let mut run = saved.clone();
        edit(run.pointer_mut("/source/replicas/course/scripted/steps").unwrap().as_array_mut().unwrap());
        std::fs::write(&file, run.to_string()).unwrap();
        model(&format!("replay {file}"))
    };
    let (code, said) = edited(|steps| _ = steps.remove(0));
    assert!(code == Some(1) && said.contains("is not possible"), "{said}");
    assert_eq!(edited(|steps| steps[0][1] = 9.into()).0, Some(20));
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
        ("no-patience", "progress"),
        ("late-prepare-asserted", "no panic"),
    ] {
        let (code, said) = model(&format!("simulate --long --seed 7 --walks 4000 --variant {options}"));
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
        let outcome = search::explore(Engine::Reduced.into(), &request, 0, &Progress::new(1));
        model::system::stakes::AT_STAKE.map(|it| outcome.exercised.contains(&it))
    };
    assert_eq!(
        ["two-one-lease", "quorum", "unrest"].map(at_stake),
        [[false, false], [true, false], [false, true]]
    );
}

#[test]
fn shortening_makes_no_attempt_after_its_budget_and_keeps_what_it_has_gained() {
    let attempts = std::cell::Cell::new(0);
    let attempt = |items: &[u32]| {
        attempts.set(attempts.get() + 1);
        items.contains(&999).then(|| items.to_vec())
    };
    let best =
        model_checker::support::shorten::shorten_while((0..1_000).collect(), attempt, || attempts.get() < 2);
    assert_eq!((attempts.get(), best), (2, (500..1_000).collect()));
}

/// Sampled runs get new threads often. With equal numbers the watchdog would report a handler that has not returned.
#[test]
fn the_first_calls_of_two_threads_have_different_numbers() {
    use model::step::calls::{Call, guarded_in, running_calls};
    let own = || running_calls().into_iter().find(|&(_, call)| call == Call::In("this test")).unwrap().0;
    let first_call = || std::thread::spawn(move || guarded_in("this test", own)).join().unwrap().unwrap();
    assert_ne!(first_call(), first_call());
}
