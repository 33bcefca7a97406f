//! The page that `model explore --export` writes has no handlers. It must reach the same states as `check`, and find the same run.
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
