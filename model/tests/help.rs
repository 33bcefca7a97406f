//! The examples in every help text parse, and name scopes, variants and invariants that exist.

use std::path::Path;
use std::process::{Command, Output, Stdio};

use model::exit::Exit;

/// A path that cannot be written. A command finds that out after it has resolved its names, and before it does any work.
const UNWRITABLE: &str = concat!(env!("CARGO_MANIFEST_PATH"), "/x");

fn model(arguments: &[&str]) -> Output {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join("help");
    std::fs::create_dir_all(&directory).expect("the directory for temporary files is writable");
    let mut command = Command::new(env!("CARGO_BIN_EXE_model"));
    // Without a PATH, `prove` finds no solver and stops there.
    command.args(arguments).current_dir(&directory).env("XDG_CACHE_HOME", &directory).env("PATH", "");
    command.stdin(Stdio::null()).output().expect("the command can be started")
}

fn help(arguments: &[&str]) -> String {
    String::from_utf8(model(&[arguments, &["--help"]].concat()).stdout).expect("it prints UTF-8")
}

/// The arguments of each example, without its description and its redirections.
fn examples(help: &str) -> Vec<String> {
    let lines = help.lines().filter_map(|line| line.strip_prefix("  model "));
    lines.filter_map(|line| Some(line.split("  ").next()?.split(['>', '|']).next()?.into())).collect()
}

/// Runs an example as far as its work. Returns the error if its command line is refused.
fn refusal(example: &str) -> Option<String> {
    // Every second piece is between quotes, and so is one word.
    let pieces = example.split('\'').enumerate();
    let words = pieces
        .flat_map(|(at, piece)| if at % 2 == 1 { vec![piece] } else { piece.split_whitespace().collect() });
    let filled = words.map(|word| match word {
        "DIR" => UNWRITABLE,
        "NAME" => "promise-off-by-one",
        word => word,
    });
    let mut arguments: Vec<_> = filled.collect();
    let brake: &[&str] = match arguments[..] {
        [_] => &["--help"],
        ["check", _, "--reach", _] => &["--save", UNWRITABLE],
        ["check" | "variants", ..] => &["--report", UNWRITABLE],
        ["simulate", ..] => &["--save", UNWRITABLE],
        ["explore", ..] => &["--export", UNWRITABLE],
        _ => &[],
    };
    if brake.first().is_some_and(|flag| !arguments.contains(flag)) {
        arguments.extend(brake);
    }
    let output = model(&arguments);
    let error = String::from_utf8_lossy(&output.stderr).into_owned();
    (output.status.code() == Some(Exit::Usage as i32) || error.contains("panicked")).then_some(error)
}

#[test]
fn every_example_in_the_help_is_accepted() {
    let top = help(&[]);
    let listed = top.lines().skip_while(|line| *line != "Commands:").skip(1);
    let commands = listed.map_while(|line| line.split_whitespace().next()).filter(|name| *name != "help");
    let mut all = examples(&top);
    all.extend(commands.flat_map(|command| examples(&help(&[command]))));
    assert!(all.iter().any(|example| example.starts_with("prove --only")), "subcommands are read: {all:?}");
    for example in all {
        assert_eq!(refusal(&example), None, "model {example}");
    }
}

/// Otherwise the test above would pass if a command stopped before it looked at its names.
#[test]
fn an_example_with_an_unknown_name_would_be_noticed() {
    for example in [
        "nothing",
        "check nowhere",
        "check --variant nothing",
        "check --no-such-flag",
        "variants nothing",
        "simulate --variant nothing",
        "explore --variant nothing",
        "prove --only nothing",
        "prove --drop vote:nothing",
        "tlc nowhere --configuration",
    ] {
        assert!(refusal(example).is_some(), "model {example}");
    }
}
