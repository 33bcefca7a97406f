//! Commands, arguments, flags and their values. The tests of `model` and `benches` use this file, too.

use std::process::Command;

use super::recorded;

/// The parts of the model of disputes, which the changelog says are gone.
const WITHDRAWN: [&str; 7] = [
    "decisions --only versions",
    "decisions --variant heir-is-witness",
    "decisions --variant disputed-state-sent",
    "decisions --variant dispute-forgotten",
    "decisions --variant recover-forgets",
    "decisions --variant salvage-trusts-all",
    "decisions --variant version-forgotten",
];

/// Asks the program itself, so a flag may become hidden or an alias. clap parses all that stands before `--help`, and runs nothing.
pub(crate) fn assert_accepted(program: &str) {
    let parse = |line: &str| Command::new(program).args(line.split(' ')).arg("--help").output().unwrap();
    assert!(!parse("--never-released").status.success(), "`--help` hides what is wrong before it");
    let mut refused = String::new();
    for line in recorded::read(&recorded::last("commands.txt")).lines().filter(|it| !WITHDRAWN.contains(it)) {
        let output = parse(line);
        if !output.status.success() {
            let said = String::from_utf8_lossy(&output.stderr);
            refused += &format!("\n  {line}: {}", said.lines().next().unwrap_or_default());
        }
    }
    assert!(refused.is_empty(), "command lines of the last release are refused now:{refused}");
}
