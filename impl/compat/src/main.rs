//! The `cluster` command: the deprecated name of `leasehold`.

use std::io::{self, IsTerminal};
use std::process::ExitCode;

fn main() -> ExitCode {
    // Only for people: scripts read standard error too.
    if io::stderr().is_terminal() {
        eprintln!("note: `cluster` is deprecated: `leasehold` takes the same commands and options");
    }
    leasehold::cli::run("cluster")
}
