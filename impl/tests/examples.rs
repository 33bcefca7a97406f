//! The examples run successfully.

use std::path::Path;
use std::process::Command;

/// Runs an example as built by `cargo test`. `cargo run` would rebuild it and its dependencies with other features.
fn run(example: &str) -> String {
    let program = Path::new(env!("CARGO_BIN_EXE_leasehold")).with_file_name("examples").join(example);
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
