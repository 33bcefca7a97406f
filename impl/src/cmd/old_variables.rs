//! The deprecated variables `CLUSTER_SERVERS`, `CLUSTER_CONFIG` and `CLUSTER_KEY`.
//!
//! Other software may use such general names, so they only fill gaps: they never override or contradict an option or a `LEASEHOLD_`
//! variable.

use std::env;

use clap::Command;

/// A variable, and the deprecated one that stands in for it.
type StandIn = (&'static str, &'static str);

const SERVERS: StandIn = ("LEASEHOLD_SERVERS", "CLUSTER_SERVERS");
const CONFIG: StandIn = ("LEASEHOLD_CONFIG", "CLUSTER_CONFIG");
const KEY: StandIn = ("LEASEHOLD_KEY", "CLUSTER_KEY");

/// Makes options read the deprecated variables that apply to this process.
pub(crate) fn accept(command: Command) -> Command {
    let is_set = |variable| env::var_os(variable).is_some();
    let has_servers = is_set(SERVERS.0) || is_given("--servers") || is_given("--addresses");
    let has_config = is_set(CONFIG.0) || is_given("--config");
    let names_no_cluster = !has_servers && !has_config;
    let takes_key = has_config || (names_no_cluster && is_set(CONFIG.1));
    [(SERVERS, names_no_cluster), (CONFIG, names_no_cluster), (KEY, takes_key && !is_set(KEY.0))]
        .into_iter()
        .filter(|&((_, old), applies)| applies && is_set(old))
        .fold(command, |command, (stand_in, _)| replace(command, stand_in))
}

/// Whether the command line has this option. clap reads variables while it is set up, so it cannot be asked first.
fn is_given(option: &str) -> bool {
    env::args_os()
        .take_while(|word| word != "--")
        .any(|word| word.to_string_lossy().split('=').next() == Some(option))
}

fn replace(command: Command, (new, old): StandIn) -> Command {
    command
        .mut_args(|arg| if arg.get_env().is_some_and(|name| name == new) { arg.env(old) } else { arg })
        .mut_subcommands(|inner| replace(inner, (new, old)))
}
