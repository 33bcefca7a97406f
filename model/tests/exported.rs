//! The page that `model explore --export` writes has no handlers. It must reach the same states as `check`, and play the same steps.
//!
//! Its script runs in Node.js here.

use std::path::Path;
use std::process::Command;

use model::exit::Exit;
use serde_json::Value;

fn printed(program: &mut Command, exit: Exit) -> Vec<u8> {
    let output = program.output().expect("it can be started");
    let told = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(exit as i32), "{program:?}: {told}");
    output.stdout
}

fn json(program: &mut Command, exit: Exit) -> Value {
    serde_json::from_slice(&printed(program, exit)).expect("it prints one JSON object")
}

fn model(arguments: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_model"));
    command.args(arguments).env("XDG_CACHE_HOME", env!("CARGO_TARGET_TMPDIR"));
    command
}

/// The exported page's results, for all states or for its initial run.
fn found(arguments: &[&str], what: &str) -> Value {
    let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("{}.html", arguments.join("")));
    printed(model(&["explore"]).args(arguments).arg("--export").arg(&file), Exit::Done);
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/exported.js");
    json(Command::new("node").arg(script).arg(&file).arg(what), Exit::Done)
}

#[needs::program("node")]
#[needs::long]
#[test]
fn the_exported_page_reaches_as_many_states_as_the_check() {
    for scope in ["evicted", "every-message", "forwarding", "duel", "lease-moves"] {
        let found = found(&[scope], "all");
        let checked =
            &json(&mut model(&["check", scope, "--engine", "plain", "--json"]), Exit::Done)["scopes"][0];
        for count in ["distinct", "states", "depth"] {
            assert_eq!(found[count], checked[count], "{scope}: {count}");
        }
    }
}

#[needs::program("node")]
#[test]
fn the_exported_page_finds_the_run_that_the_check_finds() {
    for variant in ["grant-from-earlier", "promise-off-by-one"] {
        let found = found(&["--variant", variant], "run");
        let checked =
            json(&mut model(&["check", "--variant", variant, "--workers", "1", "--json"]), Exit::Violated);
        let fallen = &checked["scopes"][0]["properties"][0];
        assert_eq!(found["steps"], fallen["counterexample"], "{variant}");
        assert_eq!(found["broken"][0]["name"], fallen["name"], "{variant}");
        assert!(found["rules"][0].is_string() || found["ends"].is_object(), "{variant}: {found}");
    }
}

/// The data of the page of one trace.
fn exported(file: &Path) -> Value {
    let page = file.with_extension("html");
    printed(model(&["explore", "--path"]).arg(file).arg("--export").arg(&page), Exit::Done);
    let page = std::fs::read_to_string(page).unwrap();
    let data = page.split_once("id=\"data\">").unwrap().1.split_once("</script>").unwrap().0;
    let mut data: Value = serde_json::from_str(data).unwrap();
    data["recorded"].as_object_mut().unwrap().values_mut().next().unwrap().take()
}

#[test]
fn an_export_has_the_saved_steps_and_the_verdict_of_the_handlers() {
    for (name, command, exit) in [
        (
            "variant",
            "simulate --scope lease-restart --variant grant-forgotten --seed 3 --threads 1",
            Exit::Violated,
        ),
        ("neither", "simulate --scope lease-rounds --walks 1 --seed 3 --threads 1", Exit::Done),
        (
            "long",
            "simulate --long --seed 7 --walks 500 --variant thesis-promise-despite-lease",
            Exit::Violated,
        ),
        ("small-model", "decisions --variant numbers-shared", Exit::Violated),
    ] {
        let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("exported-{name}.json"));
        printed(model(&command.split(' ').collect::<Vec<_>>()).arg("--save").arg(&file), exit);
        let (saved, page): (Value, _) =
            (serde_json::from_slice(&std::fs::read(&file).unwrap()).unwrap(), exported(&file));
        let (steps, played) = (saved["steps"].as_array().unwrap(), page["run"]["steps"].as_array().unwrap());
        assert!(
            !steps.is_empty()
                && played.iter().map(|it| &it["words"]).eq(steps.iter().map(|it| &it["words"][0])),
            "{name}"
        );
        let violated = page["states"][steps.len()]["broken"].as_array().unwrap();
        assert_eq!(
            violated.iter().any(|it| it["name"] == saved["property"]),
            exit == Exit::Violated,
            "{name}"
        );
    }
}
