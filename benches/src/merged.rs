//! `benches merged`: one state machine on three real servers, behind one group or several, with each server's outgoing bandwidth limited.
//! So the leader is the bottleneck on a single machine too.
//!
//! The limit is a queueing discipline on the loopback device of a new network namespace, which needs `unshare`, `ip` and `tc`, but not root.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};
use std::{env, io, thread};

use clap::{Args, Subcommand};
use leasehold::client::poll_group;
use leasehold::config::NodeConfig;
use leasehold::state_machine::NotASnapshot;
use leasehold::status::ServerRole;
use leasehold::{Client, Node, StateMachine, merged};
use leasehold_node::exit::{Exit, Failure};
use leasehold_testbed::testbed::LocalServers;
use spec::Slot;

use crate::servers;

pub(crate) const UPDATE_BYTES: usize = 1_000;
pub(crate) const MEGABITS: u32 = 20;
/// They are free in a new namespace.
const PORTS: [u16; 3] = [7000, 7001, 7002];
const WARM_UP: Duration = Duration::from_millis(500);
const LEADERS_WITHIN: Duration = Duration::from_secs(60);

/// The processes that [`measure`] starts.
#[derive(Subcommand, Debug)]
pub(crate) enum Part {
    /// Run the servers and the clients, in a new network namespace
    Trial(Trial),
    /// Run one server
    Node(servers::Arguments),
}

#[derive(Args, Debug)]
pub(crate) struct Trial {
    groups: u16,
    clients: u32,
    millis: u64,
    data: PathBuf,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Point {
    pub(crate) per_second: f64,
    pub(crate) mean_ms: f64,
    /// How long a chosen update waits for its turn; zero with one group.
    pub(crate) wait_ms: f64,
}

/// Measures a new cluster. With one group it is an ordinary one, without the layer.
pub(crate) fn measure(groups: u16, clients: u32, length: Duration, data: &Path) -> Result<Point, Failure> {
    let mut script =
        "set -e; PATH=$PATH:/usr/sbin:/sbin; ip link set lo up; tc qdisc add dev lo root handle 1: htb\n"
            .to_owned();
    for port in PORTS {
        script += &format!(
            "tc class add dev lo parent 1: classid 1:{port} htb rate {MEGABITS}mbit burst 16k cburst 16k quantum 1500
             tc filter add dev lo parent 1: protocol ip u32 match ip sport {port} 0xffff flowid 1:{port}\n"
        );
    }
    script += &format!("exec \"$0\" merged trial {groups} {clients} {} \"$1\"", length.as_millis());
    let mut command = Command::new("unshare");
    command.args(["--map-root-user", "--net", "sh", "-c", &script]).arg(this_program()?).arg(data);
    let said = command.stderr(Stdio::inherit()).output().map(|it| it.stdout).unwrap_or_default();
    let [per_second, mean_ms, wait_ms] = serde_json::from_slice(&said).map_err(|_| {
        Failure::runtime(
            "the servers with limited bandwidth could not be measured. That needs `unshare`, `ip` and `tc`, and root or the right to \
             create a user namespace",
        )
    })?;
    Ok(Point { per_second, mean_ms, wait_ms })
}

pub(crate) fn run(part: &Part) -> Result<Exit, Failure> {
    match part {
        Part::Trial(trial) => println!("{:?}", run_trial(trial)?),
        Part::Node(arguments) => serve(&arguments.config)?,
    }
    Ok(Exit::Done)
}

fn run_trial(trial: &Trial) -> Result<[f64; 3], Failure> {
    let addresses = PORTS.map(|port| SocketAddr::from(([127, 0, 0, 1], port)));
    let mut servers =
        LocalServers::new(&trial.data, addresses.into(), false, |_| format!("groups = {}\n", trial.groups))?;
    for server in (0..).take(PORTS.len()) {
        let mut program = Command::new(this_program()?);
        program.arg("merged");
        servers.init(server)?;
        servers.launch_by(server, program)?;
    }
    let destination = servers.destination()?;
    let connect = || Client::connect(&destination).map_err(Failure::runtime);
    let (client, begun) = (connect()?, Instant::now());
    // The servers spread the leaders themselves, but only after some seconds.
    for (group, home) in (0..trial.groups).zip((0..3).cycle()) {
        let leads = || {
            let statuses = poll_group(&destination, group, WARM_UP).unwrap_or_default();
            statuses
                .into_iter()
                .filter_map(|(_, status)| status)
                .any(|status| status.role == ServerRole::Leading && status.server == home)
        };
        while !leads() {
            if begun.elapsed() > LEADERS_WITHIN {
                return Err(Failure::runtime(format!("server {home} does not come to lead group {group}")));
            }
            let _ = client.in_group(group).transfer(spec::ServerId(home)).wait();
            thread::sleep(WARM_UP / 5);
        }
    }
    let (from, length) = (Instant::now() + WARM_UP, Duration::from_millis(trial.millis));
    let latencies = thread::scope(|scope| {
        let start = |_| scope.spawn(|| closed_loop(&connect()?, trial.groups, from, length));
        let clients: Vec<_> = (0..trial.clients).map(start).collect();
        clients
            .into_iter()
            .map(|it| it.join().expect("a client does not panic"))
            .collect::<Result<Vec<_>, _>>()
    })?
    .concat();
    let mut waits = Duration::ZERO;
    for &server in addresses.iter().filter(|_| trial.groups > 1) {
        let asked = merged::Client::over(&client).map_err(Failure::runtime)?.execution(server.into());
        waits += asked.wait().map_err(Failure::runtime)?.1.map_or(Duration::ZERO, |it| it.mean_wait);
    }
    let (count, ms) = (latencies.len() as f64, |time: Duration| time.as_secs_f64() * 1e3);
    Ok([count / length.as_secs_f64(), ms(latencies.iter().sum()) / count, ms(waits) / PORTS.len() as f64])
}

/// Proposes one update after another. Returns the latencies of those that ended in the measured time.
fn closed_loop(
    client: &Client,
    groups: u16,
    from: Instant,
    length: Duration,
) -> Result<Vec<Duration>, Failure> {
    let merged = (groups > 1).then(|| merged::Client::over(client)).transpose().map_err(Failure::runtime)?;
    let mut latencies = Vec::new();
    loop {
        let begun = Instant::now();
        match &merged {
            Some(client) => client.propose([0; UPDATE_BYTES]).wait().map_err(Failure::runtime)?,
            None => client.propose([0; UPDATE_BYTES]).wait().map_err(Failure::runtime)?,
        };
        match Instant::now() {
            ended if ended >= from + length => return Ok(latencies),
            ended => latencies.extend((ended >= from).then(|| ended - begun)),
        }
    }
}

fn serve(file: &Path) -> Result<(), Failure> {
    let config = NodeConfig::load(file)?;
    let node = match config.groups {
        1 => Node::start(&config, Counter(0)),
        _ => Node::start_merged(&config, Counter(0), |_| {}),
    };
    let node = node.map_err(Failure::from)?;
    io::copy(&mut io::stdin(), &mut io::sink()).map_err(Failure::runtime)?;
    node.stop().map_err(Failure::runtime)
}

fn this_program() -> Result<PathBuf, Failure> {
    env::current_exe().map_err(Failure::runtime)
}

/// Counts its updates, so that execution is never the limit.
struct Counter(u64);

impl StateMachine for Counter {
    fn apply(&mut self, _: Slot, _: &[u8]) -> Vec<u8> {
        self.0 += 1;
        self.query(b"")
    }

    fn query(&self, _: &[u8]) -> Vec<u8> {
        self.0.to_le_bytes().into()
    }

    fn snapshot(&self) -> Option<Vec<u8>> {
        Some(self.query(b""))
    }

    fn restore(&mut self, snapshot: &[u8]) -> Result<(), NotASnapshot> {
        self.0 = u64::from_le_bytes(snapshot.try_into().map_err(|_| NotASnapshot("no count".into()))?);
        Ok(())
    }
}
