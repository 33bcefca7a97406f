//! Which environment variables name the cluster. They only fill gaps: they never override or contradict an option.
//!
//! `CLUSTER_SERVERS`, `CLUSTER_CONFIG` and `CLUSTER_KEY` are deprecated. Other software may use such general names, so they also
//! yield to the `LEASEHOLD_` variables.

use std::env;

use clap::Command;
use clap::builder::Resettable;

/// A variable, and the deprecated one that stands in for it.
type Names = [&'static str; 2];

const SERVERS: Names = ["LEASEHOLD_SERVERS", "CLUSTER_SERVERS"];
const CONFIG: Names = ["LEASEHOLD_CONFIG", "CLUSTER_CONFIG"];
const KEY: Names = ["LEASEHOLD_KEY", "CLUSTER_KEY"];

/// Makes options read only the variables that apply to this process. An empty one counts as not set.
pub(crate) fn choose(command: Command) -> Command {
    let is_set = |variable: &&str| env::var_os(variable).is_some_and(|value| !value.is_empty());
    let names_cluster = ["--servers", "--addresses", "--config"].into_iter().any(is_given);
    let age = usize::from(!is_set(&SERVERS[0]) && !is_set(&CONFIG[0]));
    let [servers, config] =
        [SERVERS, CONFIG].map(|names| Some(names[age]).filter(|it| is_set(it) && !names_cluster));
    let takes_key = (config.is_some() || is_given("--config")) && !is_given("--key");
    let key = KEY.into_iter().find(is_set).filter(|_| takes_key);
    [(SERVERS, servers), (CONFIG, config), (KEY, key)]
        .into_iter()
        // An option keeps a variable that is not set, so that `--help` names it.
        .filter(|([declared, _], chosen)| chosen.is_some() || env::var_os(declared).is_some())
        .fold(command, |command, ([declared, _], chosen)| replace(command, declared, chosen))
}

/// Whether the command line has this option. clap reads variables while it is set up, so it cannot be asked first.
fn is_given(option: &str) -> bool {
    env::args_os()
        .take_while(|word| word != "--")
        .any(|word| word.to_string_lossy().split('=').next() == Some(option))
}

fn replace(command: Command, declared: &'static str, chosen: Option<&'static str>) -> Command {
    let variable = || chosen.map_or(Resettable::Reset, |name| Resettable::Value(name.into()));
    command
        .mut_args(
            |arg| if arg.get_env().is_some_and(|name| name == declared) { arg.env(variable()) } else { arg },
        )
        .mut_subcommands(|inner| replace(inner, declared, chosen))
}
