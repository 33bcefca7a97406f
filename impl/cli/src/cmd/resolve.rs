//! `leasehold resolve`: ends a dispute between copies of the state by the operator's word.

use std::path::PathBuf;

use clap::Args;
use leasehold_engine::storage::wal::noted_trusts;
use leasehold_node::config::NodeConfig;
use leasehold_node::data::{self, Resolved};
use leasehold_node::exit::{Exit, Failure, print};
use serde_json::json;
use spec::ServerId;

use super::JSON_SCHEMA;

const EXAMPLES: &str = "\
Examples:
  leasehold resolve --config 0.toml --trust 1    server 0 discards its state, and will rebuild it
  leasehold resolve --config 1.toml --trust 1    server 1 keeps its state

While results differ, no server answers until a majority agrees, so first start or replace the servers that are down.
If `leasehold status` still names the dispute, find out which copy is right. Stop the servers that it names, run this
command for each with the same --trust, and start them again. The state of the others is then overwritten, so copy it
first. Logs and votes are kept.

A trusted server that is in no dispute believes a state that it had discarded, and a database that no longer names its
origin. It also takes one snapshot that no majority has confirmed, from which the others can be rebuilt.";

#[derive(Args, Debug)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Arguments {
    /// The configuration file of a server that is stopped
    #[arg(long, value_name = "FILE")]
    config: PathBuf,
    /// The server whose state is right
    #[arg(long, value_name = "SERVER", value_parser = clap::value_parser!(u8).range(..i64::from(spec::SERVERS_MAX)))]
    trust: u8,
    /// Print one JSON object
    #[arg(long)]
    json: bool,
}

pub(crate) fn run(arguments: &Arguments) -> Result<Exit, Failure> {
    let config = NodeConfig::load(&arguments.config)?;
    let (server, trusted) = (config.server, ServerId(arguments.trust));
    if usize::from(trusted.0) >= config.servers.len()
        && !noted_trusts(&config.data).disputers().contains(trusted)
    {
        return Err(Failure::usage(format!(
            "--trust {trusted}: that server is neither in the file nor in a dispute with server {server}. `leasehold status` \
             names those that are. Nothing was changed"
        )));
    }
    let resolved = data::resolve(&config, trusted)
        .map_err(|error| Failure::new(Exit::of(error.kind()), format!("server {server}: {error}")))?;
    let (state, text) = match resolved {
        Resolved::Kept => (
            "kept",
            "keeps its state. Run this command for the servers that differ from it, before you start it",
        ),
        Resolved::Discarded => {
            ("discarded", "discards its disputed state, and rebuilds it after its next start")
        }
        _ => ("unchanged", "has recorded nothing that this would end. Nothing was changed"),
    };
    if arguments.json {
        print(&json!({"schema": JSON_SCHEMA, "command": "resolve", "server": server, "state": state}))?;
    } else {
        eprintln!("server {server} {text}");
    }
    Ok(Exit::Done)
}
