//! The `cluster` command: the deprecated name of `leasehold`.

use std::io::{self, IsTerminal, Write};
use std::process::ExitCode;

fn main() -> ExitCode {
    // Only for people: scripts read standard error too.
    if io::stderr().is_terminal() {
        let _ = writeln!(
            io::stderr(),
            "note: `cluster` is deprecated: `leasehold` takes the same commands and options"
        );
    }
    leasehold::cli::run("cluster")
}
