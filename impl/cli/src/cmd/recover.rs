//! `leasehold recover`: initialises a replacement for a server's lost disk. The lost state is recovered from its peers.

use std::path::PathBuf;

use clap::Args;
use leasehold_node::config::NodeConfig;
use leasehold_node::data::{self, Recover, Recovered};
use leasehold_node::exit::{Exit, Failure, print};
use serde_json::json;

use super::JSON_SCHEMA;

const EXAMPLES: &str = "\
Examples:
  leasehold recover --config 2.toml && leasehold node --config 2.toml    server 2's disk was lost or is damaged

A server whose disk is lost or damaged beyond repair has forgotten its promises and votes. This command creates a new
log and moves any old data aside; nothing is deleted. Once started, the server fetches its state from the
others. It votes again when a working majority has accepted its new disk, or all other voters have answered. Otherwise
recovery waits, and `leasehold status` names the missing servers. So recover one server at a time.

If servers have joined since its configuration was written, first append them to `servers` and `server_keys`.";

#[derive(Args, Debug)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Arguments {
    /// The configuration file
    #[arg(long, value_name = "FILE")]
    config: PathBuf,
    /// Recover even if the log is usable, such as when the server reports a rollback to an old backup
    #[arg(long)]
    force: bool,
    /// Use an incarnation above this one, from the server's error message; needed if the clock was set back
    #[arg(long, value_name = "INCARNATION", default_value_t = 0)]
    above: u64,
    /// Print one JSON object
    #[arg(long)]
    json: bool,
}

pub(crate) fn run(arguments: &Arguments) -> Result<Exit, Failure> {
    let path = &arguments.config;
    let config = NodeConfig::load(path)?;
    let order = Recover { at_least: arguments.above.saturating_add(1), force: arguments.force };
    let Recovered { incarnation, set_aside } = data::recover(&config, order).map_err(|error| {
        Failure::new(Exit::of(error.kind()), format!("server {}: {error}", config.server))
    })?;
    let (server, directory) = (config.server, config.data.display());
    if arguments.json {
        let object = json!({
            "schema": JSON_SCHEMA,
            "command": "recover",
            "server": server,
            "directory": directory.to_string(),
            "incarnation": incarnation,
            "set_aside": set_aside.map(|path| path.display().to_string()),
        });
        return print(&object).map(|()| Exit::Done);
    }
    match set_aside {
        Some(aside) => {
            eprintln!("server {server}: moved the old data in {directory} to {}", aside.display());
        }
        None => eprintln!("server {server}: no log was left in {directory}"),
    }
    eprintln!(
        "server {server}: reinitialised {directory} as incarnation {incarnation}. Start the server with the program that \
         it ran before (for the key-value store, `leasehold node --config {}`): it votes again once it has recovered from \
         the other servers",
        path.display()
    );
    Ok(Exit::Done)
}
