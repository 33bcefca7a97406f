//! Which environment variables name the cluster. They only fill gaps: they never override or contradict an option.

use std::env;

use clap::Command;
use clap::builder::Resettable;

const SERVERS: &str = "LEASEHOLD_SERVERS";
const CONFIG: &str = "LEASEHOLD_CONFIG";
const KEY: &str = "LEASEHOLD_KEY";

/// Makes options read only the variables that apply to this process. An empty one counts as not set.
pub(crate) fn choose(command: Command) -> Command {
    let is_set = |variable| env::var_os(variable).is_some_and(|value| !value.is_empty());
    let names_cluster = ["--servers", "--addresses", "--config"].into_iter().any(is_given);
    let takes_key = (is_set(CONFIG) && !names_cluster || is_given("--config")) && !is_given("--key");
    [(SERVERS, !names_cluster), (CONFIG, !names_cluster), (KEY, takes_key)]
        .into_iter()
        // An option keeps a variable that is not set, so that `--help` names it.
        .filter(|&(variable, applies)| env::var_os(variable).is_some() && !(applies && is_set(variable)))
        .fold(command, |command, (variable, _)| ignore(command, variable))
}

/// Whether the command line has this option. clap reads variables while it is set up, so it cannot be asked first.
fn is_given(option: &str) -> bool {
    env::args_os()
        .take_while(|word| word != "--")
        .any(|word| word.to_string_lossy().split('=').next() == Some(option))
}

fn ignore(command: Command, variable: &'static str) -> Command {
    command
        .mut_args(|arg| {
            if arg.get_env().is_some_and(|name| name == variable) { arg.env(Resettable::Reset) } else { arg }
        })
        .mut_subcommands(|inner| ignore(inner, variable))
}
