//! `leasehold init`: initialises the data directory of a server that may vote. Run only once per server.

use std::path::PathBuf;

use clap::Args;
use leasehold_engine::wire::names::Address;
use leasehold_node::config::{DEFAULT_CLUSTER, NodeConfig};
use leasehold_node::data;
use leasehold_node::exit::{Exit, Failure, print};
use serde_json::json;

use super::JSON_SCHEMA;

const EXAMPLES: &str = "\
Examples:
  leasehold init --config 0.toml && leasehold node --config 0.toml    a new server of the key-value store

Run it once for each new server. A directory that a server has used is left unchanged (exit code 1).
Never use it on a server that lost its data, which would forget its promises: use `leasehold recover`.";

#[derive(Args, Debug)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Arguments {
    /// The configuration file
    #[arg(long, value_name = "FILE")]
    config: PathBuf,
    /// Print one JSON object
    #[arg(long)]
    json: bool,
}

pub(crate) fn run(arguments: &Arguments) -> Result<Exit, Failure> {
    let path = &arguments.config;
    let config = NodeConfig::load(path)?;
    data::init(&config).map_err(|error| {
        Failure::new(Exit::of(error.kind()), format!("server {}: {error}", config.server))
    })?;
    if config.cluster == DEFAULT_CLUSTER && !config.servers.iter().all(Address::is_loopback) {
        eprintln!(
            "warning: `cluster` has its default, {DEFAULT_CLUSTER}. Only that id keeps a new cluster from taking the data of an earlier \
             one at these addresses: give each cluster an id of its own before you initialise its servers"
        );
    }
    if arguments.json {
        let (server, data) = (config.server, config.data.display().to_string());
        let object = json!({"schema": JSON_SCHEMA, "command": "init", "server": server, "directory": data, "incarnation": 0});
        print(&object)?;
    } else {
        let (server, data) = (config.server, config.data.display());
        let joins = config.protocol().is_ok_and(|protocol| protocol.joins);
        let then = match joins {
            true => format!(", and let it join: `leasehold members add {server}`, or `replace OLD {server}`"),
            false => String::new(),
        };
        eprintln!(
            "server {server}: initialised {data}; start the server (the key-value store with `leasehold node --config {}`, \
             any other state machine with its own program){then}",
            path.display()
        );
    }
    Ok(Exit::Done)
}
