//! The tests' cluster: servers on loopback, in this process or as processes. Either way they start from files, as an operator's do.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::ops::{Deref, DerefMut};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use std::{env, fs};

use leasehold::client::{Client, Destination, poll_status};
use leasehold::config::NodeConfig;
use leasehold::kv::Store;
use leasehold::node::{Node, Notice};
use leasehold::spec::{ServerId, ServerSet};
use leasehold::status::Status;
use leasehold::testbed::free_addresses;
use leasehold::{StateMachine, data};
use leasehold_engine::telemetry::Event;
use leasehold_engine::wire::names::Resolver;
use leasehold_testbed::testbed::LocalServers;
use toml::Table;

use super::{PROGRAM, Ran, Run, TIMEOUT, leasehold, relay, wait_for, wait_until};

/// Describes a cluster; [`Cluster::of`] begins it. By default the servers are processes without keys, in one group.
#[must_use]
pub(crate) struct Builder {
    founders: u8,
    spares: u8,
    /// Where the servers listen; free ports if none.
    addresses: Option<Vec<SocketAddr>>,
    /// What the files list in `servers`, if not those addresses.
    known_as: Option<Vec<String>>,
    resolver: Option<Resolver>,
    has_keys: bool,
    groups: Option<u16>,
    lease_ms: Option<u32>,
    /// Extra lines for each server's file.
    settings: Vec<String>,
    is_in_process: bool,
}

impl Builder {
    /// Adds servers that are no members. Each file lists the founders, and the spares up to its own server.
    pub(crate) fn spares(self, spares: u8) -> Self {
        Self { spares, ..self }
    }

    /// Puts the servers at these addresses, the founders first.
    pub(crate) fn at(self, addresses: Vec<SocketAddr>) -> Self {
        Self { addresses: Some(addresses), ..self }
    }

    /// Lists the servers by these host names, which only `resolver` knows. For servers in this process.
    pub(crate) fn named(self, names: Vec<String>, resolver: Resolver) -> Self {
        Self { known_as: Some(names), resolver: Some(resolver), ..self }
    }

    /// Sends what the servers say to each other through `passes`, which gets the sender, the receiver and the datagram.
    pub(crate) fn relayed(mut self, passes: impl Fn(u8, u8, &[u8]) -> bool + Send + Sync + 'static) -> Self {
        let relays = relay::start(self.choose_addresses(), passes);
        Self { known_as: Some(relays.iter().map(ToString::to_string).collect()), ..self }
    }

    /// Gives keys to the servers, and to one client that is an operator.
    pub(crate) fn keys(self) -> Self {
        Self { has_keys: true, ..self }
    }

    pub(crate) fn groups(self, groups: u16) -> Self {
        Self { groups: Some(groups), ..self }
    }

    /// The default is 300, so that a new leader is found soon.
    pub(crate) fn lease_ms(self, lease_ms: u32) -> Self {
        Self { lease_ms: Some(lease_ms), ..self }
    }

    /// Leaves the lease as long as it is in production.
    pub(crate) fn production_lease(self) -> Self {
        Self { lease_ms: None, ..self }
    }

    /// Adds lines to every server's file. Call it after [`Self::spares`].
    pub(crate) fn settings(self, lines: &str) -> Self {
        self.settings_by(|_| lines.into())
    }

    /// Adds to each server's file the lines that `lines` gives for that server. Call it after [`Self::spares`].
    pub(crate) fn settings_by(self, lines: impl Fn(u8) -> String) -> Self {
        Self { settings: (0..self.founders + self.spares).map(lines).collect(), ..self }
    }

    /// Runs the servers as threads, so that the test can use their [`Node`]s.
    pub(crate) fn in_process(self) -> Self {
        Self { is_in_process: true, ..self }
    }

    /// Only writes the files.
    pub(crate) fn configure(mut self) -> Cluster {
        let listening = self.choose_addresses().to_vec();
        let (founders, spares) = listening.split_at(self.founders.into());
        let settings = |server| self.lines_of(server, listening[usize::from(server)]);
        let mut servers =
            LocalServers::new(&env::temp_dir(), founders.into(), self.has_keys, settings).unwrap();
        servers.log_to_files();
        spares.iter().for_each(|&address| _ = servers.add(address, settings).unwrap());
        if let Some(names) = &self.known_as {
            for server in 0..self.founders + self.spares {
                edit_config(&servers.config_path(server), |file| file["servers"] = names.clone().into());
            }
        }
        let client_file = edit_config(&servers.client_config_path(), |file| {
            file.extend(self.groups.map(|groups| ("groups".into(), i64::from(groups).into())));
        });
        let nodes = listening.iter().map(|_| None).collect();
        Cluster { nodes, servers, client_file, noticed: Arc::default(), built: self }
    }

    /// Writes the files and initialises the data directories, but starts no server.
    pub(crate) fn prepare(self) -> Cluster {
        let cluster = self.configure();
        cluster.ids().for_each(|server| cluster.init(server));
        cluster
    }

    /// Starts all servers, also the spares.
    pub(crate) fn start(self) -> Cluster {
        self.prepare().launched()
    }

    fn choose_addresses(&mut self) -> &[SocketAddr] {
        let servers = (self.founders + self.spares).into();
        self.addresses.get_or_insert_with(|| free_addresses(servers).unwrap())
    }

    fn lines_of(&self, server: u8, address: SocketAddr) -> String {
        // The test's own lines go last, because they may end with a TOML table.
        let lines = [
            self.known_as.as_ref().map(|_| format!("listen = \"{address}\"")),
            self.groups.map(|groups| format!("groups = {groups}")),
            self.lease_ms.map(|lease_ms| format!("lease_ms = {lease_ms}")),
            self.settings.get(usize::from(server)).cloned(),
        ];
        lines.into_iter().flatten().map(|line| line + "\n").collect()
    }
}

/// Servers and their directory. Dropping it ends them and removes the directory. [`LocalServers`] has the paths and the processes.
pub(crate) struct Cluster {
    /// The servers that run in this process. First, so that they end before their directory is removed.
    nodes: Vec<Option<Node>>,
    servers: LocalServers,
    /// The client's file as it was first written, with all servers.
    client_file: Table,
    noticed: Arc<Mutex<Noticed>>,
    built: Builder,
}

/// What the servers in this process have reported.
#[derive(Default)]
struct Noticed {
    alarms: Vec<(u8, String)>,
    removed: BTreeSet<u8>,
}

impl Deref for Cluster {
    type Target = LocalServers;

    fn deref(&self) -> &LocalServers {
        &self.servers
    }
}

impl DerefMut for Cluster {
    fn deref_mut(&mut self) -> &mut LocalServers {
        &mut self.servers
    }
}

/// Starting and stopping.
impl Cluster {
    pub(crate) fn of(founders: u8) -> Builder {
        Builder {
            founders,
            spares: 0,
            addresses: None,
            known_as: None,
            resolver: None,
            has_keys: false,
            groups: None,
            lease_ms: Some(300),
            settings: Vec::new(),
            is_in_process: false,
        }
    }

    /// Three processes.
    pub(crate) fn start() -> Self {
        Self::of(3).start()
    }

    /// Three processes at these addresses, with extra lines from `settings` in their files.
    pub(crate) fn start_at(addresses: Vec<SocketAddr>, settings: impl Fn(u8) -> String) -> Self {
        Self::of(3).at(addresses).settings_by(settings).start()
    }

    fn ids(&self) -> std::ops::Range<u8> {
        0..self.built.founders + self.built.spares
    }

    pub(crate) fn init(&self, server: u8) {
        data::init(&self.config(server)).unwrap();
    }

    pub(crate) fn launched(mut self) -> Self {
        self.ids().for_each(|server| self.launch(server));
        self
    }

    /// Starts a server of the store from its file.
    pub(crate) fn launch(&mut self, server: u8) {
        if self.built.is_in_process {
            self.launch_machine(server, |store| store);
        } else {
            self.launch_by(server, Command::new(PROGRAM)).unwrap();
        }
    }

    /// Starts a server in this process. `machine` gets each group's empty store, to wrap or replace it.
    pub(crate) fn launch_machine<S: StateMachine + Send + 'static>(
        &mut self,
        server: u8,
        machine: fn(Store) -> S,
    ) {
        let (config, noticed) = (self.config(server), Arc::clone(&self.noticed));
        noticed.lock().unwrap().alarms.retain(|(of, _)| *of != server);
        let notify = move |notice: &Notice| match notice {
            Notice::Alarm(alarm) => noticed.lock().unwrap().alarms.push((server, alarm.clone())),
            Notice::Event(event) if event.what == Event::Removed => {
                noticed.lock().unwrap().removed.insert(server);
            }
            _ => {}
        };
        let groups = config.groups;
        let node = Node::start_groups(&config, move |group| machine(Store::shard(group, groups)), notify);
        self.nodes[usize::from(server)] = Some(node.unwrap());
    }

    /// Stops a server gracefully, which must succeed.
    pub(crate) fn stop(&mut self, server: u8) {
        match self.nodes[usize::from(server)].take() {
            Some(node) => node.stop().unwrap(),
            None => self.servers.stop(server).unwrap(),
        }
    }

    /// Sends SIGKILL to a process, or drops a node.
    pub(crate) fn kill(&mut self, server: u8) {
        self.nodes[usize::from(server)] = None;
        self.servers.kill(server).unwrap();
    }

    /// The command that runs a server until its standard input closes.
    pub(crate) fn node_command(&self, server: u8) -> Command {
        let mut command = leasehold(["node", "--until-stdin-closes", "--config"]);
        command.arg(self.config_path(server));
        command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped());
        command
    }

    /// Starts a server and closes its standard input at once, so that it ends by itself if it starts at all.
    pub(crate) fn run_briefly(&self, server: u8) -> Ran {
        self.node_command(server).stdin(Stdio::null()).run()
    }
}

/// Files.
impl Cluster {
    /// What a server's file says now.
    pub(crate) fn config(&self, server: u8) -> NodeConfig {
        let config = NodeConfig::load(&self.config_path(server)).unwrap();
        NodeConfig { resolver: self.built.resolver.clone().unwrap_or(config.resolver), ..config }
    }

    /// For a test that starts the nodes itself.
    pub(crate) fn configs(&self) -> Vec<NodeConfig> {
        self.ids().map(|server| self.config(server)).collect()
    }

    /// Rewrites a server's file so that it lists all servers.
    pub(crate) fn tell_of_all(&self, server: u8) {
        let lines = self.built.lines_of(server, self.address(server));
        self.configure_with_keys(server, &lines).unwrap();
    }

    /// Rewrites the client's file so that it lists these addresses, and the keys of as many servers.
    pub(crate) fn tell_client_of(&self, addresses: &[SocketAddr]) {
        edit_config(&self.client_config_path(), |file| {
            file.clone_from(&self.client_file);
            file["servers"] = addresses.iter().map(ToString::to_string).collect::<Vec<_>>().into();
            if let Some(keys) = file.get_mut("server_keys") {
                keys.as_array_mut().unwrap().truncate(addresses.len());
            }
        });
    }

    /// A server's data directory.
    pub(crate) fn data(&self, server: u8) -> PathBuf {
        self.directory().join(server.to_string())
    }

    /// The newest segment of a server's log.
    pub(crate) fn segment(&self, server: u8) -> PathBuf {
        let files = fs::read_dir(self.data(server)).unwrap().map(|entry| entry.unwrap().path());
        let segments = files.filter(|path| path.extension().is_some_and(|extension| extension == "log"));
        segments.max().expect("a server that ran has a log")
    }
}

/// Clients.
impl Cluster {
    pub(crate) fn address(&self, server: u8) -> SocketAddr {
        self.addresses()[usize::from(server)]
    }

    /// All servers, with the settings in the last one's file.
    pub(crate) fn destination(&self) -> Destination {
        self.destination_of(self.ids())
    }

    /// Only these servers, where they listen.
    pub(crate) fn destination_of(&self, servers: impl IntoIterator<Item = u8>) -> Destination {
        let servers = servers.into_iter().map(|server| self.address(server).into()).collect();
        Destination { servers, ..self.servers.destination().unwrap() }
    }

    pub(crate) fn client(&self) -> Client {
        connect(&self.destination())
    }

    /// Builds `leasehold LINE` with the client's file, to run in the cluster's directory. It waits for [`TIMEOUT`], unless the line
    /// has a `--timeout-ms`.
    pub(crate) fn leasehold(&self, line: &str) -> Command {
        let mut words = line.split(' ');
        let mut command = leasehold(words.next());
        command.arg("--config").arg(self.client_config_path()).current_dir(self.directory());
        if !line.contains("--timeout-ms") {
            command.args(["--timeout-ms", &TIMEOUT.as_millis().to_string()]);
        }
        command.args(words);
        command
    }

    /// Runs [`Self::leasehold`].
    pub(crate) fn run(&self, line: &str) -> Ran {
        self.leasehold(line).run()
    }

    /// Runs [`Self::leasehold`], and asserts its exit code and parts of its output.
    #[track_caller]
    pub(crate) fn assert_says(&self, line: &str, code: i32, parts: &[&str]) -> Ran {
        self.run(line).assert_says(code, parts)
    }
}

/// What the servers report.
impl Cluster {
    /// A server that runs in this process.
    pub(crate) fn node(&self, server: u8) -> &Node {
        self.nodes[usize::from(server)].as_ref().expect("it runs in this process")
    }

    /// The servers that run, in this process or as processes.
    pub(crate) fn running(&self) -> Vec<u8> {
        let nodes = self.ids().filter(|&server| self.nodes[usize::from(server)].is_some());
        nodes.chain(self.servers.running()).collect()
    }

    /// The alarms of a server in this process, since its last start.
    pub(crate) fn alarms(&self, server: u8) -> Vec<String> {
        let noticed = self.noticed.lock().unwrap();
        noticed.alarms.iter().filter(|(of, _)| *of == server).map(|(_, alarm)| alarm.clone()).collect()
    }

    /// The servers in this process that have reported that they may be switched off.
    pub(crate) fn released(&self) -> Vec<u8> {
        self.noticed.lock().unwrap().removed.iter().copied().collect()
    }

    /// The log messages of a process, from all its starts.
    pub(crate) fn said(&self, server: u8) -> String {
        fs::read_to_string(self.log_path(server)).unwrap()
    }

    /// A server's status, if it responds at once.
    pub(crate) fn status(&self, server: u8) -> Option<Status> {
        poll_status(&self.destination_of([server]), Duration::from_millis(500)).unwrap().pop()?.1
    }

    /// The statuses of the servers that respond at once.
    pub(crate) fn statuses(&self) -> Vec<Status> {
        let heard = poll_status(&self.destination(), Duration::from_millis(500)).unwrap();
        heard.into_iter().filter_map(|(_, status)| status).collect()
    }

    /// Waits until a server's status satisfies `is`.
    #[track_caller]
    pub(crate) fn await_status(&self, server: u8, is: impl Fn(&Status) -> bool) -> Status {
        wait_for(&format!("server {server} is as it should be"), || self.status(server).filter(&is))
    }

    /// Waits until every server has applied the same slots.
    #[track_caller]
    pub(crate) fn await_equal(&self) {
        wait_until("all servers have applied the same", || {
            let applied: Vec<_> = self.statuses().into_iter().map(|status| status.applied).collect();
            applied.len() == self.ids().len() && applied.iter().all(|&slot| slot == applied[0])
        });
    }

    /// Waits for a server that holds the lease.
    #[track_caller]
    pub(crate) fn leader(&self) -> u8 {
        let holds = |status: &Status| status.lease_remaining_ms.is_some();
        wait_for("a server holds the lease", || Some(self.statuses().into_iter().find(holds)?.server))
    }
}

/// Changes a configuration file, and returns its new content.
pub(crate) fn edit_config(path: &Path, change: impl FnOnce(&mut Table)) -> Table {
    let mut file: Table = fs::read_to_string(path).unwrap().parse().unwrap();
    change(&mut file);
    fs::write(path, file.to_string()).unwrap();
    file
}

pub(crate) fn set(servers: &[u8]) -> ServerSet {
    servers.iter().copied().map(ServerId).collect()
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
