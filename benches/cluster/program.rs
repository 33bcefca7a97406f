//! The executable that the servers run. By default it is the bench itself, which contains the command `leasehold`.

use std::env;
use std::path::PathBuf;

use leasehold_node::exit::Failure;

/// Names an executable to measure instead of this checkout's, such as an earlier release.
const VARIABLE: &str = "LEASEHOLD_BENCH_PROGRAM";

/// Whether this process was started as a server. criterion has no such option.
pub(crate) fn is_server() -> bool {
    env::args_os().any(|argument| argument == "--until-stdin-closes")
}

pub(crate) fn path() -> Result<PathBuf, Failure> {
    match env::var_os(VARIABLE).filter(|named| !named.is_empty()).map(PathBuf::from) {
        Some(named) => named.canonicalize().map_err(|error| {
            let named = named.display();
            Failure::usage(format!(
                "{VARIABLE} names {named}: {error}. Give the absolute path of a `leasehold` executable"
            ))
        }),
        None => {
            env::current_exe().map_err(|error| Failure::runtime(format!("this program's own path: {error}")))
        }
    }
}
