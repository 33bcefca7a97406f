//! Commands, arguments, flags and their values. The tests of `model` and `benches` use this file, too.

use std::process::Command;

use super::recorded;

/// Asks the program itself, so a flag may become hidden or an alias. clap parses all that stands before `--help`, and runs nothing.
pub(crate) fn assert_accepted(program: &str) {
    let parse = |line: &str| Command::new(program).args(line.split(' ')).arg("--help").output().unwrap();
    assert!(!parse("--never-released").status.success(), "`--help` hides what is wrong before it");
    let mut refused = String::new();
    for line in recorded::read(&recorded::last("commands.txt")).lines() {
        let output = parse(line);
        if !output.status.success() {
            let said = String::from_utf8_lossy(&output.stderr);
            refused += &format!("\n  {line}: {}", said.lines().next().unwrap_or_default());
        }
    }
    assert!(refused.is_empty(), "command lines of the last release are refused now:{refused}");
}
