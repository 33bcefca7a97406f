//! The command lines of every release keep working. `golden/COMMIT/` holds what `ci/release/releases.sh record` took from each.

#[path = "../../impl/tests/releases/command_lines.rs"]
mod command_lines;
#[expect(dead_code, reason = "the benches store no data")]
#[path = "../../impl/tests/releases/recorded.rs"]
mod recorded;

#[test]
fn every_released_command_line_is_accepted() {
    command_lines::assert_accepted(env!("CARGO_BIN_EXE_benches"));
}
