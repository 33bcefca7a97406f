//! A program's read of the state that it shares with its machine, at the leader. The three servers run in this process.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use criterion::{BenchmarkId, Throughput};
use leasehold_engine::state_machine::StateMachine;
use leasehold_engine::wire::status::ServerRole;
use leasehold_node::config::NodeConfig;
use leasehold_node::data;
use leasehold_node::exit::Failure;
use leasehold_node::node::{Handle, Node};
use leasehold_testbed::testbed::free_addresses;
use spec::Slot;
use tempfile::TempDir;

use crate::servers::{Setup, handle_interrupts, or_exit};
use crate::{Group, disk};

const SETUP: Setup = Setup { servers: 3, has_keys: false };

/// The nodes, and their data. Global for the signal handler, as the other rows' servers are.
static RUNNING: Mutex<Option<(Vec<Node>, TempDir)>> = Mutex::new(None);

pub(crate) fn running() -> MutexGuard<'static, Option<(Vec<Node>, TempDir)>> {
    RUNNING.lock().unwrap_or_else(PoisonError::into_inner)
}

struct Count(Arc<AtomicU64>);

impl StateMachine for Count {
    fn apply(&mut self, _: Slot, _: &[u8]) -> Vec<u8> {
        self.0.fetch_add(1, Ordering::Release);
        Vec::new()
    }

    fn query(&self, _: &[u8]) -> Vec<u8> {
        Vec::new()
    }
}

pub(crate) fn rows(group: &mut Group<'_>) {
    row(group, "fresh reads, embedded, lease", true);
    row(group, "fresh reads, embedded, quorum", false);
}

fn row(group: &mut Group<'_>, name: &str, lease_reads: bool) {
    let mut started = None;
    group.throughput(Throughput::Elements(1)).bench_function(BenchmarkId::new(name, SETUP), |bencher| {
        let (leader, count) = started.get_or_insert_with(|| or_exit(start(lease_reads)));
        bencher.iter(|| {
            or_exit(leader.read_fresh(|| count.load(Ordering::Acquire)).wait().map_err(Failure::runtime))
        });
    });
    *running() = None;
}

/// Returns the leader, and its count.
fn start(lease_reads: bool) -> Result<(Handle, Arc<AtomicU64>), Failure> {
    handle_interrupts();
    let directory = tempfile::Builder::new()
        .prefix("leasehold-")
        .tempdir_in(disk::directory())
        .map_err(Failure::runtime)?;
    let (addresses, path) =
        (free_addresses(SETUP.servers.into()).map_err(Failure::runtime)?, directory.path().to_owned());
    let (mut running, mut all) = (running(), Vec::new());
    let (nodes, _) = running.insert((Vec::new(), directory));
    for server in 0..SETUP.servers {
        let config = NodeConfig::new(server, path.join(server.to_string()), addresses.clone());
        let (config, count) = (NodeConfig { lease_reads, ..config }, Arc::default());
        data::init(&config).map_err(Failure::runtime)?;
        let node = Node::start_with(&config, Count(Arc::clone(&count)), |_| {}).map_err(Failure::runtime)?;
        all.push((node.handle(), count));
        nodes.push(node);
    }
    drop(running);
    loop {
        all[0].0.propose([]).wait().map_err(Failure::runtime)?;
        if let Some(leader) =
            all.iter().find(|(node, _)| node.status().is_some_and(|it| it.role == ServerRole::Leading))
        {
            return Ok(leader.clone());
        }
    }
}
