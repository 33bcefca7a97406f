//! Servers for an experiment. Each is this very program, run as `benches node`.

use std::io::{BufRead, Write};
use std::path::{Path, PathBuf};

use clap::Args;
use leasehold::config::NodeConfig;
use leasehold::kv::Store;
use leasehold::node::Node;
use leasehold::testbed::free_addresses;
use leasehold_node::exit::{Exit, Failure};
use leasehold_testbed::testbed::LocalServers;

/// The line on standard input that makes a server stand for election.
const STAND: &str = "stand";

/// As [`LocalServers::launch`] gives them.
#[derive(Args, Debug)]
pub(crate) struct Arguments {
    /// The server's configuration
    #[arg(long, value_name = "FILE")]
    pub(crate) config: PathBuf,
    /// Ignored: the server always exits when standard input closes
    #[arg(long)]
    until_stdin_closes: bool,
}

/// Runs one server.
pub(crate) fn serve(arguments: &Arguments) -> Result<Exit, Failure> {
    let config = NodeConfig::load(&arguments.config)?;
    let initial_groups = config.groups;
    let node = Node::start_groups(&config, move |group| Store::shard(group, initial_groups), |_| {})
        .map_err(Failure::from)?;
    for line in std::io::stdin().lock().lines().map_while(Result::ok) {
        if line == STAND {
            node.campaign();
        }
    }
    node.stop().map_err(Failure::runtime)?;
    Ok(Exit::Done)
}

/// Starts `count` servers with their data in a new directory under `within`. `settings` is TOML for each server.
pub(crate) fn start(
    count: u8,
    has_keys: bool,
    settings: &str,
    within: &Path,
) -> Result<LocalServers, Failure> {
    let addresses = free_addresses(count.into()).map_err(Failure::runtime)?;
    let mut servers = LocalServers::new(within, addresses, has_keys, |_| settings.into())?;
    servers.start()?;
    Ok(servers)
}

/// Makes a server stand for election, even if there is a leader.
pub(crate) fn campaign(servers: &mut LocalServers, server: u8) -> Result<(), Failure> {
    let process = servers.process(server);
    let Some(input) = process.and_then(|process| process.stdin.as_mut()) else { return Ok(()) };
    writeln!(input, "{STAND}")
        .map_err(|error| Failure::runtime(format!("server {server} cannot be told to stand: {error}")))
}
