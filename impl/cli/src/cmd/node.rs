//! `leasehold node`: one server in the foreground.

use std::io::Read;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::RecvTimeoutError;
use std::thread;
use std::time::Duration;

use clap::Args;
use leasehold_node::config::{NodeConfig, Warning};
use leasehold_node::exit::{Exit, Failure};
use leasehold_node::node::Node;
use leasehold_store::kv::Store;
use tracing::{info, warn};

/// How often to check for shutdown.
const LOOK_EVERY: Duration = Duration::from_millis(50);

const EXAMPLE: &str = "\
A configuration file:
  server = 0                  # this server's index in `servers`
  data = \"data/0\"             # relative to this file
  servers = [\"127.0.0.1:7000\", \"127.0.0.1:7001\", \"127.0.0.1:7002\"]
  key = \"server-0.key\"        # see `leasehold keygen --help`
  secret = \"cluster.secret\"
  server_keys = [\"public:…\", \"public:…\", \"public:…\"]
  # or, for servers on loopback addresses only, instead of the keys: insecure = true
  # optional, shown with their defaults:
  founders = 3                # how many of `servers` founded the cluster (default: all); see `leasehold members`
  cluster = 1                 # datagrams of another cluster are dropped
  lease_ms = 250              # how long a leader keeps others from being elected; 0: no leases
  lease_reads = false         # true: the leader answers reads alone, and trusts the clocks
  renew_ms = 83               # how often the leader renews its lease; a third of lease_ms
  drift_ppm = 10000           # how much faster one clock may run than another
  groups = 1                  # initial number of Paxos groups; do not edit once there is data
  window = 1024               # maximum updates in flight
  window_bytes = 327680
  waiting = 16384             # requests that may wait at one server
  sessions = 16384            # client sessions that are kept; the same at every server
  datagram_bytes = 1200       # 65000 if all servers are on loopback addresses
  udp_offload = true          # false if a driver loses bursts of datagrams
  snapshot_slots = 100000     # a snapshot is taken after this many slots,
  snapshot_bytes = 67108864   # or this many bytes of updates
  page_public = false         # whether the status page may be served beyond this machine
  page_hosts = []             # extra host names that the page accepts
  # optional, unset by default:
  page = \"127.0.0.1:8000\"     # the address of a status page
  page_store = \"read-write\"   # serve the store at the page's /kv/, on loopback only; or read-only
  redis = \"127.0.0.1:6379\"    # serve the Redis protocol here; beyond loopback, the next two are required
  redis_tls = { certificate = \"server.crt\", key = \"server.pem\" }
  redis_clients = [{ name = \"ann\", password_sha256 = \"…\", role = \"read-write\" }]
  redis_servers = [\"a.example:6379\", …]  # where Redis clients reach each server, for fail-over
  redis_sentinel_port = 26379 # a port that is only a Sentinel, for clients that insist on one
  redis_order = \"key\"         # pipelined commands keep their order only by key, which is faster with several groups
  trace = \"trace\"             # record handler inputs and effects in this directory, for `leasehold verify`
  listen = \"0.0.0.0:7000\"     # the address to bind, if different from the one in `servers`
  phase1_quorum = 2           # how many servers elect a leader, and
  phase2_quorum = 2           # how many must have an update on disk; majorities if not given

`leasehold config check` says whether a node can start with a file. SIGHUP reloads the certificate of `redis_tls`;
SIGTERM and Ctrl-C stop the server.

Examples:
  leasehold init --config 0.toml      once, before the first start
  leasehold node --config 0.toml
  leasehold node --config 0.toml --log-format json --log-level warn";

#[derive(Args, Debug)]
#[command(after_help = EXAMPLE)]
pub(crate) struct Arguments {
    /// The configuration file
    #[arg(long, value_name = "FILE")]
    config: PathBuf,
    #[command(flatten)]
    logging: super::log::Logging,
    /// Exit when standard input closes, so that the server does not outlive its parent
    #[arg(long, hide = true)]
    until_stdin_closes: bool,
}

pub(crate) fn run(arguments: &Arguments) -> Result<Exit, Failure> {
    let hung_up = super::signals::on_hangup()?;
    let config = NodeConfig::load(&arguments.config)?;
    arguments.logging.start();
    let interrupted = super::on_interrupt()?;
    let parent_gone = Arc::new(AtomicBool::new(false));
    if arguments.until_stdin_closes {
        watch_stdin(Arc::clone(&parent_gone));
    }
    let (server, founders) = (config.server, config.groups);
    for Warning { key, reason } in config.machine_warnings() {
        warn!(server, what = "configuration", key, "server {server}: {reason}");
    }
    let node = Node::start_groups(
        &config,
        move |group| Store::shard(group, founders),
        move |notice| {
            super::log::write(server, notice);
        },
    )
    .map_err(|error| Failure::new(Exit::of(error.kind()), format!("server {server}: {error}")))?;
    info!(server, what = "serving", address = %node.address(), "server {server}: serving on {}", node.address());

    while !node.is_finished() && !parent_gone.load(Ordering::Relaxed) {
        if hung_up.try_iter().count() > 0 {
            reload(server, &node);
        }
        super::log::report_lost_lines(server);
        match interrupted.recv_timeout(LOOK_EVERY) {
            Err(RecvTimeoutError::Timeout) => {}
            Ok(()) | Err(RecvTimeoutError::Disconnected) => break,
        }
    }
    node.stop().map_err(|error| Failure::new(Exit::of(error.kind()), format!("server {server}: {error}")))?;
    info!(server, what = "stopped", "server {server}: stopped");
    Ok(Exit::Done)
}

fn reload(server: u8, node: &Node) {
    let done = match node.reload_certificate() {
        Ok(true) => "new Redis connections get the certificate that is in the files now",
        Ok(false) => "there is no certificate to reload",
        Err(error) => {
            return warn!(
                server,
                what = "alarm",
                "server {server}: SIGHUP: {error}. The certificate before stays in use"
            );
        }
    };
    info!(server, what = "reloaded", "server {server}: SIGHUP: {done}; other settings need a restart");
}

fn watch_stdin(gone: Arc<AtomicBool>) {
    thread::spawn(move || {
        // Nothing is ever written to it, so the read returns when the other end closes, for whatever reason.
        let _ = std::io::stdin().read(&mut [0]);
        gone.store(true, Ordering::Relaxed);
    });
}
