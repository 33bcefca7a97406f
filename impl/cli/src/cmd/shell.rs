//! `leasehold completions` and `leasehold man`: generated from the command-line parser's definition.

use std::io::{self, Write};

use clap::{Args, Command};
use clap_complete::Shell;
use leasehold_node::exit::{Exit, Failure};

const EXAMPLES: &str = "\
Examples:
  leasehold completions bash >~/.local/share/bash-completion/completions/leasehold
  leasehold completions zsh >~/.zfunc/_leasehold
  leasehold completions fish >~/.config/fish/completions/leasehold.fish";

/// The command line of `leasehold completions`.
#[derive(Args, Debug)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Completions {
    /// The shell
    shell: Shell,
}

pub(crate) fn completions(arguments: &Completions, mut command: Command) -> Result<Exit, Failure> {
    let mut script = Vec::new();
    let name = command.get_name().to_owned();
    clap_complete::generate(arguments.shell, &mut command, name, &mut script);
    print(&script)
}

/// The command line of `leasehold man`.
#[derive(Args, Debug)]
#[command(
    after_help = "Examples:\n  leasehold man | man -l -\n  leasehold man kv import >leasehold-kv-import.1"
)]
pub(crate) struct Manual {
    /// Print this subcommand's page
    #[arg(value_name = "COMMAND")]
    subcommand: Vec<String>,
}

pub(crate) fn man(arguments: &Manual, mut command: Command) -> Result<Exit, Failure> {
    command.build();
    for name in &arguments.subcommand {
        command = command
            .find_subcommand(name)
            .cloned()
            .ok_or_else(|| Failure::usage(format!("there is no command '{name}'; see leasehold --help")))?;
    }
    let mut page = Vec::new();
    clap_mangen::Man::new(command)
        .render(&mut page)
        .map_err(|error| Failure::runtime(format!("cannot make the page: {error}")))?;
    print(&page)
}

fn print(text: &[u8]) -> Result<Exit, Failure> {
    io::stdout().lock().write_all(text).map(|()| Exit::Done).map_err(|error| Failure::stdout(&error))
}
