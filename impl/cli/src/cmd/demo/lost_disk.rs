//! A follower loses its disk. It refuses to start until `leasehold recover` is run, then recovers its state from its peers and
//! fetches a snapshot. Finally every update needs its vote.

use std::fs;
use std::time::{Duration, Instant};

use leasehold_node::exit::{Exit, Failure};
use serde_json::{Value, json};

use super::{Demo, SERVERS};

/// Number of updates that need the recovered server's vote.
const UPDATES_AFTER: u32 = 20;

/// How a server recovered.
pub(super) struct Outcome {
    pub(super) server: u8,
    /// From the start of the recovery to its first vote.
    pub(super) took: Duration,
    refused_with: i32,
    incarnation: u64,
    snapshots_fetched: u64,
}

impl Outcome {
    pub(super) fn object(&self) -> Value {
        json!({
            "server": self.server,
            "refused_with": self.refused_with,
            "incarnation": self.incarnation,
            "snapshots_fetched": self.snapshots_fetched,
            "took_ms": u64::try_from(self.took.as_millis()).unwrap_or(u64::MAX),
        })
    }
}

impl Demo {
    /// Wipes a follower's disk and recovers it, then kills the leader, so that later updates need the follower's vote.
    pub(super) fn lose_a_disk(&mut self) -> Result<Outcome, Failure> {
        let leader = self.await_leader(None)?.server;
        let server = (leader + 1) % SERVERS;
        eprintln!("\nKilling server {server} and wiping its disk …");
        self.servers.kill(server)?;
        let data = self.servers.directory().join(server.to_string());
        fs::remove_dir_all(data).map_err(Failure::runtime)?;
        let refused_with = self.run_command("node", server)?.unwrap_or(-1);
        if refused_with != Exit::RecoverNeeded as i32 {
            let message = format!("server {server} ended with {refused_with} on an empty disk");
            return Err(Failure::runtime(message));
        }
        eprintln!("It refuses to start: it has forgotten what it promised the others.");
        let begun = Instant::now();
        if self.run_command("recover", server)? != Some(0) {
            return Err(Failure::runtime(format!("server {server} cannot be recovered")));
        }
        self.servers.launch(server)?;
        let status = self.wait_for("the server whose disk was wiped does not recover", |statuses| {
            let own = statuses.iter().find(|status| status.server == server)?;
            (own.incarnation > 0 && own.recovery.is_none()).then(|| own.clone())
        })?;
        let took = begun.elapsed();
        eprintln!("`leasehold recover` makes it ask them. It votes again {} ms later.", took.as_millis());
        self.await_caught_up(server)?;

        let leader = self.await_leader(None)?.server;
        let other = if leader == server { (server + 1) % SERVERS } else { leader };
        eprintln!("\nKilling server {other}: every write needs the vote of server {server} now …");
        self.servers.kill(other)?;
        self.put(UPDATES_AFTER)?;
        eprintln!("{UPDATES_AFTER} more keys were written.");
        self.servers.launch(other)?;
        self.await_caught_up(other)?;
        Ok(Outcome {
            server,
            took,
            refused_with,
            incarnation: status.incarnation,
            snapshots_fetched: status.counters.snapshots_fetched,
        })
    }

    /// Runs a subcommand for a stopped server and returns the exit code.
    fn run_command(&self, name: &str, server: u8) -> Result<Option<i32>, Failure> {
        let ended = self.servers.command(server, &[name])?.status();
        ended
            .map(|status| status.code())
            .map_err(|error| Failure::runtime(format!("`leasehold {name}` cannot be run: {error}")))
    }
}
