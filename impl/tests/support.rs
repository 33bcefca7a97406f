//! Three-server clusters on loopback, as separate processes or in-process, and helpers to wait for them.

use std::env;
use std::fs;
use std::net::SocketAddr;
use std::ops::{Deref, DerefMut};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant};

use leasehold::client::{Client, Destination, poll_status};
use leasehold::config::NodeConfig;
use leasehold::data;
use leasehold::status::Status;
use leasehold::testbed::{LocalServers, free_addresses};

pub(crate) const PROGRAM: &str = env!("CARGO_BIN_EXE_leasehold");
/// Generous: a busy machine must not fail a test.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(60);

/// Polls until `look` returns a value.
pub(crate) fn wait_for<T>(what: &str, mut look: impl FnMut() -> Option<T>) -> T {
    let begun = Instant::now();
    loop {
        if let Some(found) = look() {
            return found;
        }
        assert!(begun.elapsed() < TIMEOUT, "never: {what}");
        sleep(Duration::from_millis(10));
    }
}

/// Polls until the condition holds.
pub(crate) fn wait_until(what: &str, mut holds: impl FnMut() -> bool) {
    wait_for(what, || holds().then_some(()));
}

/// Configures in-process servers and initialises their data directories.
pub(crate) fn configs(data: &Path, servers: usize) -> Vec<NodeConfig> {
    let addresses = free_addresses(servers).unwrap();
    let config = |server: u8| {
        let mut config = NodeConfig::new(server, data.join(server.to_string()), addresses.clone());
        config.lease_ms = 150;
        data::init(&config).unwrap();
        config
    };
    (0..).take(servers).map(config).collect()
}

pub(crate) struct Cluster(LocalServers);

impl Deref for Cluster {
    type Target = LocalServers;

    fn deref(&self) -> &LocalServers {
        &self.0
    }
}

impl DerefMut for Cluster {
    fn deref_mut(&mut self) -> &mut LocalServers {
        &mut self.0
    }
}

impl Cluster {
    pub(crate) fn start() -> Self {
        Self::start_at(free_addresses(3).unwrap(), |_| String::new())
    }

    /// Starts servers at these addresses, with extra configuration lines from `settings`.
    pub(crate) fn start_at(addresses: Vec<SocketAddr>, settings: impl Fn(u8) -> String) -> Self {
        let settings = |server| settings(server) + "lease_ms = 300\n";
        Self::new(addresses, false, settings).launched()
    }

    /// As in production: with keys and the default lease.
    pub(crate) fn start_with_keys() -> Self {
        Self::new(free_addresses(3).unwrap(), true, |_| String::new()).launched()
    }

    /// Initialises the servers without starting them.
    pub(crate) fn new(addresses: Vec<SocketAddr>, has_keys: bool, settings: impl Fn(u8) -> String) -> Self {
        let mut servers = LocalServers::new(&env::temp_dir(), addresses, has_keys, settings).unwrap();
        servers.log_to_files();
        (0..3).for_each(|server| servers.init(server).unwrap());
        Self(servers)
    }

    pub(crate) fn launched(mut self) -> Self {
        (0..3).for_each(|server| self.launch(server));
        self
    }

    /// The log messages of a server, from all its starts.
    pub(crate) fn said(&self, server: u8) -> String {
        fs::read_to_string(self.log_path(server)).unwrap()
    }

    pub(crate) fn node(&self, server: u8) -> Command {
        let mut command = Command::new(PROGRAM);
        command.args(["node", "--until-stdin-closes", "--config"]).arg(self.config_path(server));
        command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped());
        command
    }

    /// Like [`LocalServers::launch`], using the program under test.
    pub(crate) fn launch(&mut self, server: u8) {
        self.launch_by(server, Command::new(PROGRAM)).unwrap();
    }

    /// SIGKILL.
    pub(crate) fn kill(&mut self, server: u8) {
        self.0.kill(server).unwrap();
    }

    /// Starts a server and closes its standard input at once, so that it ends by itself if it starts at all.
    pub(crate) fn run_briefly(&self, server: u8) -> Output {
        self.node(server).stdin(Stdio::null()).output().unwrap()
    }

    pub(crate) fn destination(&self) -> Destination {
        self.0.destination().unwrap()
    }

    pub(crate) fn client(&self) -> Client {
        connect(&self.destination())
    }

    /// Waits until every server has applied the same slots.
    pub(crate) fn await_equal(&self) {
        wait_until("all servers have applied the same", || {
            let applied: Vec<_> = self.statuses().into_iter().map(|status| status.applied).collect();
            applied.len() == 3 && applied.iter().all(|&slot| slot == applied[0])
        });
    }

    /// The statuses of the servers that respond.
    pub(crate) fn statuses(&self) -> Vec<Status> {
        let heard = poll_status(&self.destination(), Duration::from_millis(500)).unwrap();
        heard.into_iter().filter_map(|(_, status)| status).collect()
    }

    /// Waits for a server that holds the lease.
    pub(crate) fn leader(&self) -> u8 {
        let holds = |status: &Status| status.lease_remaining_ms.is_some();
        wait_for("a server holds the lease", || Some(self.statuses().into_iter().find(holds)?.server))
    }

    /// A server's status, if it responds.
    pub(crate) fn status(&self, server: u8) -> Option<Status> {
        let destination =
            Destination { servers: vec![self.addresses()[usize::from(server)].into()], ..self.destination() };
        poll_status(&destination, Duration::from_millis(500)).unwrap().pop()?.1
    }

    /// Waits until a server's status satisfies `is`.
    pub(crate) fn await_status(&self, server: u8, is: impl Fn(&Status) -> bool) -> Status {
        wait_for(&format!("server {server} is as it should be"), || self.status(server).filter(&is))
    }

    /// The newest segment of a server's log.
    pub(crate) fn segment(&self, server: u8) -> PathBuf {
        let mut segments: Vec<_> = fs::read_dir(self.directory().join(server.to_string()))
            .unwrap()
            .map(|entry| entry.unwrap().path())
            .filter(|path| path.extension().is_some_and(|extension| extension == "log"))
            .collect();
        segments.sort();
        segments.pop().expect("a server that ran has a log")
    }
}

/// A process that is killed on drop.
pub(crate) struct Running(pub(crate) Child);

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// The standard output of a command that must succeed.
pub(crate) fn stdout_of(command: &mut Command) -> String {
    let output = command.output().unwrap_or_else(|error| panic!("{command:?}: {error}"));
    assert!(output.status.success(), "{command:?}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

/// The report of `leasehold ARGUMENTS --json`.
pub(crate) fn report_of(arguments: &str) -> serde_json::Value {
    let printed = stdout_of(Command::new(PROGRAM).args(arguments.split_whitespace()).arg("--json"));
    serde_json::from_str(&printed).unwrap()
}

/// A client whose timeout is long enough for a busy machine.
pub(crate) fn connect(destination: &Destination) -> Client {
    Client::connect(destination).unwrap().with_timeout(TIMEOUT)
}

pub(crate) fn put(client: &Client, index: u32) {
    client.store().put(format!("k{index}"), format!("v{index}")).wait().unwrap();
}

pub(crate) fn assert_there(client: &Client, index: u32) {
    let found = client.store().get(format!("k{index}")).wait().unwrap();
    assert_eq!(found, Some(format!("v{index}").into()), "k{index}");
}
