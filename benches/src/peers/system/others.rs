//! The other systems: three processes on loopback with data of their own, and the peers' load.

use std::fs::{self, File};
use std::io::{self, BufRead, BufReader};
use std::net::SocketAddr;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use leasehold::testbed::free_addresses;
use leasehold_node::exit::Failure;
use leasehold_testbed::load::CLIENTS_PER_SOCKET;
use serde_json::Value;
use tempfile::TempDir;

use super::super::processor;
use super::super::syncs::Counter;
use super::super::work::{Kind, Outcome, Work, fail};
use super::{Place, SERVERS};

/// The initial number of servers.
const FOUNDERS: usize = SERVERS as usize;
/// The etcd executable.
pub(super) const ETCD: &str = "etcd";
/// The shortest timeout before an operation is retried elsewhere during a fail-over. No election is shorter.
const ATTEMPT_MIN: Duration = Duration::from_millis(100);

/// A system other than Leasehold's store.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Other {
    Etcd,
    /// `peer-map`, with these options.
    Map {
        library: &'static str,
        calls: &'static str,
    },
    Omnipaxos,
}

/// Where RocksDB is, if it is not to be built from its crate.
const ROCKSDB_LIB_DIR: &str = "ROCKSDB_LIB_DIR";

/// Which RocksDB the peers are built with.
pub(super) fn rocksdb() -> String {
    let Some(directory) = std::env::var_os(ROCKSDB_LIB_DIR) else { return "RocksDB of its crate".into() };
    // `librocksdb.so` is a link to `librocksdb.so.VERSION`.
    let library = fs::canonicalize(Path::new(&directory).join("librocksdb.so")).unwrap_or_default();
    let name = library.file_name().unwrap_or_default().to_string_lossy().into_owned();
    format!("RocksDB {}", name.strip_prefix("librocksdb.so.").unwrap_or("of the system"))
}

/// Builds the peers' own workspace.
pub(super) fn build(target: &Path) -> Result<(), Failure> {
    if std::env::var_os(ROCKSDB_LIB_DIR).is_none() && !target.join("release/peer-omnipaxos").exists() {
        eprintln!(
            "building the peers; RocksDB alone takes a quarter of an hour, and `bash ci/measure/benches.sh peers` uses the distribution's"
        );
    }
    let manifest = Path::new(env!("CARGO_MANIFEST_DIR")).join("peers/Cargo.toml");
    let cargo = std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
    let built = Command::new(cargo)
        .args(["build", "--release", "--locked", "--quiet", "--manifest-path"])
        .arg(&manifest)
        .arg("--target-dir")
        .arg(target)
        .stdout(Stdio::null())
        .status();
    match built {
        Ok(status) if status.success() => Ok(()),
        Ok(_) => Err(Failure::runtime(
            "the peers cannot be built; see above. `bash ci/measure/benches.sh peers` installs what they need, and \
             benches/peers/README.md says what that is; or leave them out with --only leasehold,leasehold-keys",
        )),
        Err(error) => Err(Failure::runtime(format!("cargo cannot be run: {error}"))),
    }
}

/// Measures one workload on three fresh servers.
pub(super) fn measure(other: Other, work: &Work, place: &Place) -> Result<Outcome, Failure> {
    let mut servers = Processes::start(other, place)?;
    // etcd and RocksDB take a new file for each part of their logs, so age would give them no better blocks.
    let aged = match other {
        Other::Map { .. } => work.age(|load| servers.measure(load, place).map(|it| it.operations)),
        Other::Etcd | Other::Omnipaxos => Ok(()),
    };
    aged.and_then(|()| servers.measure(work, place)).map_err(|failure| Failure {
        message: format!("{}; the servers say: {}", failure.message, servers.last_words()),
        ..failure
    })
}

/// Three server processes, and a fourth if one is replaced. They are killed on drop, and also exit if this program is killed.
struct Processes {
    other: Other,
    children: Vec<Child>,
    /// Listen addresses for clients, including the fourth server's.
    clients: Vec<SocketAddr>,
    /// Listen addresses for peers.
    peers: Vec<SocketAddr>,
    directory: TempDir,
}

impl Processes {
    fn start(other: Other, place: &Place) -> Result<Self, Failure> {
        let failed = |error: io::Error| Failure::runtime(format!("its servers: {error}"));
        let directory = tempfile::Builder::new().prefix("peer-").tempdir_in(place.data()).map_err(failed)?;
        let mut clients = free_addresses(2 * (FOUNDERS + 1)).map_err(failed)?;
        let peers = clients.split_off(FOUNDERS + 1);
        let mut processes = Self { other, children: Vec::new(), clients, peers, directory };
        for _ in 0..FOUNDERS {
            processes.launch(place).map_err(failed)?;
        }
        Ok(processes)
    }

    /// Starts the next server.
    fn launch(&mut self, place: &Place) -> io::Result<()> {
        let server = self.children.len();
        let mut command = match self.other {
            Other::Etcd => self.etcd(server),
            Other::Map { library, calls } => {
                let mut command = self.peer(&place.program("peer-map"), server, &self.peers);
                command.args(["--library", library, "--calls", calls, "--founders", &FOUNDERS.to_string()]);
                command
            }
            Other::Omnipaxos => self.peer(&place.program("peer-omnipaxos"), server, &self.peers[..FOUNDERS]),
        };
        let said = File::create(self.words(server))?;
        self.children.push(command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(said).spawn()?);
        Ok(())
    }

    fn words(&self, server: usize) -> std::path::PathBuf {
        self.directory.path().join(format!("{server}.err"))
    }

    /// The last line of each server's standard error.
    fn last_words(&self) -> String {
        let last = |server| fs::read_to_string(self.words(server)).unwrap_or_default();
        let lines =
            (0..self.children.len()).filter_map(|server| last(server).lines().last().map(str::to_owned));
        let lines: Vec<_> = lines.collect();
        if lines.is_empty() { "nothing".into() } else { lines.join(" | ") }
    }

    fn peer(&self, program: &Path, server: usize, peers: &[SocketAddr]) -> Command {
        let list = |addresses: &[SocketAddr]| {
            addresses.iter().map(SocketAddr::to_string).collect::<Vec<_>>().join(",")
        };
        let mut command = Command::new(program);
        command.args(["--server", &server.to_string(), "--peers", &list(peers)]);
        command.args(["--clients", &list(&self.clients), "--data"]);
        command.arg(self.directory.path().join(server.to_string()));
        command
    }

    /// etcd ignores its standard input, so `setpriv` makes it die with this program.
    fn etcd(&self, server: usize) -> Command {
        let url = |address: SocketAddr| format!("http://{address}");
        let name = |server: usize| format!("s{server}");
        let (state, count) = if server < FOUNDERS { ("new", FOUNDERS) } else { ("existing", server + 1) };
        let members = self.peers.iter().take(count).enumerate();
        let cluster: Vec<_> = members.map(|(id, &peer)| format!("{}={}", name(id), url(peer))).collect();
        let (client, peer) = (url(self.clients[server]), url(self.peers[server]));
        let mut command = Command::new("setpriv");
        command.args(["--pdeathsig", "KILL", ETCD, "--name", &name(server), "--data-dir"]);
        command.arg(self.directory.path().join(server.to_string()));
        command.args(["--listen-client-urls", &client, "--advertise-client-urls", &client]);
        command.args(["--listen-peer-urls", &peer, "--initial-advertise-peer-urls", &peer]);
        command.args(["--initial-cluster", &cluster.join(","), "--initial-cluster-state", state]);
        command.args(["--logger", "zap", "--log-level", "error"]);
        command
    }

    fn load(&self, place: &Place) -> Command {
        let servers = self.clients.iter().take(self.children.len());
        let servers: Vec<_> = servers.map(SocketAddr::to_string).collect();
        let protocol = if self.other == Other::Etcd { "etcd" } else { "framed" };
        let mut command = Command::new(place.program("peer-load"));
        command.args(["--protocol", protocol, "--servers", &servers.join(",")]);
        command
    }

    fn measure(&mut self, work: &Work, place: &Place) -> Result<Outcome, Failure> {
        let failed = |error: io::Error| Failure::runtime(format!("its load: {error}"));
        let mut command = self.load(place);
        let value = |command: &mut Command, name: &str, value: &dyn std::fmt::Display| {
            command.arg(name).arg(value.to_string());
        };
        value(&mut command, "--clients", &work.clients);
        value(&mut command, "--value-bytes", &work.value_bytes);
        value(&mut command, "--keys", &work.keys);
        value(&mut command, "--warm-up", &work.warm_up.as_secs_f64());
        value(&mut command, "--seconds", &work.duration.as_secs_f64());
        value(&mut command, "--clients-per-connection", &CLIENTS_PER_SOCKET);
        if work.kind.is_fault() {
            value(&mut command, "--attempt-ms", &self.attempt_timeout(work, place)?.as_millis());
        }
        if work.kind == Kind::Reads {
            command.arg("--reads");
        } else if work.kind == Kind::MostlyReads {
            command.args(["--reads", "--updates-percent", "10"]);
        }
        if work.begins_filled() {
            command.arg("--fill");
        }
        let processes: Vec<_> = self.children.iter().map(Child::id).collect();
        let counter = match work.kind {
            Kind::Syncs => Some(Counter::attach(&processes, place.data())?),
            _ => None,
        };
        let mut load = Running(command.stdin(Stdio::null()).stdout(Stdio::piped()).spawn().map_err(failed)?);
        let output = load.0.stdout.take().expect("it is piped");
        let mut lines = BufReader::new(output).lines();
        // The first line says that the warm-up is over.
        let begun = lines.next().transpose().map_err(failed)?;
        if begun.is_none() {
            return Err(Failure::runtime("its load has ended before it began; see above"));
        }
        let (mut took, before) = (None, processor::time_of(&processes));
        if let Some(after) = work.struck_after {
            thread::sleep(after);
            let begun = Instant::now();
            if work.kind == Kind::Replacement {
                self.replace(place)?;
                took = Some(begun.elapsed());
            } else {
                self.fail_leader(work.kind, place)?;
            }
        }
        let printed = lines.next().transpose().map_err(failed)?.unwrap_or_default();
        let object: Value = serde_json::from_str(&printed).unwrap_or_default();
        let outcome = Outcome::parse(&object, work.struck_after.is_some())
            .ok_or_else(|| Failure::runtime(format!("its load printed '{printed}'")))?;
        Ok(Outcome { replaced_within: took, ..outcome }
            .with_processor(before, processor::time_of(&processes))
            .with_syncs(counter.map(Counter::stop).transpose()?))
    }

    /// How long a client waits for one server. That depends on the latency without a fault: with too short a timeout, clients would
    /// give up every operation, and the system would seem never to recover.
    fn attempt_timeout(&mut self, work: &Work, place: &Place) -> Result<Duration, Failure> {
        let (warm_up, duration) = (Duration::ZERO, Duration::from_secs(1));
        let healthy = Work { kind: Kind::Updates, struck_after: None, warm_up, duration, ..work.clone() };
        let [median_us, ..] = self.measure(&healthy, place)?.latency_us;
        Ok(ATTEMPT_MIN.max(3 * Duration::from_secs_f64(median_us / 1e6)))
    }

    fn leader(&self, place: &Place) -> Result<usize, Failure> {
        let said = ask(self.load(place).arg("--leader"))?;
        said.trim().parse().map_err(|_| Failure::runtime("none of its servers says that it leads"))
    }

    fn fail_leader(&mut self, kind: Kind, place: &Place) -> Result<(), Failure> {
        let leader = self.leader(place)?;
        fail(&mut self.children[leader], kind)
            .map_err(|error| Failure::runtime(format!("its leader cannot fail: {error}")))
    }

    /// Replaces a follower with a new server.
    fn replace(&mut self, place: &Place) -> Result<(), Failure> {
        let old = (self.leader(place)? + 1) % FOUNDERS;
        if self.other == Other::Etcd {
            ask(self.load(place).args(["--join", &self.peers[FOUNDERS].to_string()]))?;
        }
        self.launch(place).map_err(|error| Failure::runtime(format!("its new server: {error}")))?;
        ask(self.load(place).args(["--replace", &old.to_string()])).map(drop)
    }
}

impl Drop for Processes {
    fn drop(&mut self) {
        for mut child in self.children.drain(..) {
            // Fails harmlessly if the process has already exited.
            let _ = child.kill();
            let _ = child.wait();
        }
    }
}

/// Runs a `peer-load` command and returns its output.
fn ask(command: &mut Command) -> Result<String, Failure> {
    let asked = command.output().map_err(|error| Failure::runtime(format!("its load: {error}")))?;
    if !asked.status.success() {
        return Err(Failure::runtime(String::from_utf8_lossy(&asked.stderr)));
    }
    Ok(String::from_utf8_lossy(&asked.stdout).into_owned())
}

/// A load generator process. Killed on drop.
struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}
