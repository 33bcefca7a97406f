//! The examples run successfully.

use std::io::{BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use leasehold::testbed::free_addresses;

use crate::support::{Run, Running};

/// An example as built by `cargo test`. `cargo run` would rebuild it and its dependencies with other features.
pub(crate) fn program(example: &str) -> PathBuf {
    Path::new(env!("CARGO_BIN_EXE_leasehold")).with_file_name("examples").join(example)
}

fn run(example: &str) -> String {
    let program = program(example);
    let output = Command::new(&program).output().unwrap_or_else(|error| {
        panic!("{}: {error}. `cargo build -p leasehold --examples` builds it", program.display())
    });
    assert!(output.status.success(), "{example}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn the_counter_counts() {
    assert!(run("counter").contains("a read says 42"));
}

#[test]
fn a_leader_that_slept_is_fenced_off() {
    assert!(run("lock").contains("is refused, and she learns that she lost the lock"));
}

#[test]
fn the_code_of_the_manual_is_from_the_example_seats_or_a_doctest() {
    let words = |code: &str| code.split_whitespace().collect::<Vec<_>>().join(" ");
    let doctests = include_str!("../../node/src/handle.rs").replace("///", "");
    let example = words(include_str!("../../examples/seats.rs")) + &words(&doctests);
    for block in include_str!("../../../docs/embed.md").split("```rust\n").skip(1) {
        let code = block.split_once("```").unwrap().0;
        assert!(example.contains(&words(code)), "{code}");
    }
}

#[test]
fn a_seat_that_is_taken_at_one_server_is_taken_at_the_others() {
    let (directory, addresses) = (tempfile::tempdir().unwrap(), free_addresses(3).unwrap());
    let mut servers = ["0", "1", "2"].map(|server| {
        let command = |verb| {
            let mut command = Command::new(program("seats"));
            command
                .args([verb, server])
                .args(addresses.iter().map(ToString::to_string))
                .current_dir(&directory);
            command
        };
        command("serve").run().assert_says(1, &["holds no log"]);
        command("init").run().assert_says(0, &[]);
        let started = command("serve").stdin(Stdio::piped()).stdout(Stdio::piped()).spawn();
        Running(started.expect("`cargo build -p leasehold --examples` builds it"))
    });
    let mut ask = |server: usize, line: &str| {
        let (process, mut answer) = (&mut servers[server].0, String::new());
        writeln!(process.stdin.as_mut().unwrap(), "{line}").unwrap();
        BufReader::new(process.stdout.as_mut().unwrap()).read_line(&mut answer).unwrap();
        answer
    };
    assert_eq!(ask(0, "take 12a ann"), "ann\n");
    assert_eq!(ask(1, "take 12a bob"), "ann\n");
    assert_eq!(ask(2, "who 12a"), "ann\n");
}
