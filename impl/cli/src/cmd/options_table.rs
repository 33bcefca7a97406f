//! `leasehold options-table`, deprecated: every option of every command, as a table in Markdown.

use clap::{Arg, Command};
use leasehold_node::exit::{Exit, Failure, print};

pub(crate) fn run(mut command: Command) -> Result<Exit, Failure> {
    command.build();
    let mut table = String::from("| command | option | default | meaning |\n| --- | --- | --- | --- |\n");
    add_rows(&command, "", &mut table);
    print(&table.trim_end())?;
    Ok(Exit::Done)
}

fn add_rows(command: &Command, path: &str, table: &mut String) {
    let listed = |arg: &&Arg| !arg.is_hide_set() && !["help", "version"].contains(&arg.get_id().as_str());
    for arg in command.get_arguments().filter(listed) {
        // A global option has its row where it is declared.
        if !path.contains(' ') || !arg.is_global_set() {
            table.push_str(&row(path, arg));
        }
    }
    for inner in command.get_subcommands().filter(|inner| !inner.is_hide_set() && inner.get_name() != "help")
    {
        let path = format!("{path} {}", inner.get_name());
        add_rows(inner, path.trim_start(), table);
    }
}

fn row(path: &str, arg: &Arg) -> String {
    let defaults: Vec<_> = arg.get_default_values().iter().map(|value| value.to_string_lossy()).collect();
    let default = match defaults.join(",") {
        none if none.is_empty() || !arg.get_action().takes_values() => String::new(),
        given => format!("`{given}`"),
    };
    let help = arg.get_help().map(ToString::to_string).unwrap_or_default();
    let cell = |text: String| text.replace('|', "\\|").replace('\n', " ");
    format!("| `{path}` | `{}` | {default} | {} |\n", cell(arg.to_string()), cell(help))
}
