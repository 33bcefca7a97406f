//! A server on a thread of its own, for programs that embed one: start it, propose, read, watch, stop.

use std::any::TypeId;
use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::ops::Deref;
use std::sync::Arc;
use std::sync::mpsc::{self, Receiver, TryRecvError};
use std::thread::{self, JoinHandle};

use leasehold_engine::clock::{BootClock, millis};
use leasehold_engine::generation::Generation;
use leasehold_engine::handlers;
pub use leasehold_engine::host::{Applied, NodeError};
use leasehold_engine::names::Names;
use leasehold_engine::payload::Payload;
use leasehold_engine::rng::Rng;
use leasehold_engine::server::{GroupError, Server, Setup, Stopped};
use leasehold_engine::state_machine::StateMachine;
use leasehold_engine::storage::wal::{self, Log, LogError, SettingsError, TornTail};
use leasehold_engine::telemetry::{LatestReport, LoggedEvent};
use leasehold_engine::trace::Directory;
pub use leasehold_engine::wire::GROUP;
use leasehold_store::kv::Store;
use leasehold_store::kv::router::Router;
use leasehold_transport::{Credentials, Socket, Udp};
use spec::{Config, ConfigError, Record, ServerId, Span};
use thiserror::Error;

use crate::config::{NodeConfig, SecurityError};
use crate::exit::Exit;
use crate::frontend::page::{Page, PageError};
use crate::frontend::redis::{self, Redis, RedisError};
use crate::frontend::steward;
use crate::handle::Order;
pub use crate::handle::{Handle, Pending};

/// Minimum interval between published reports. Heartbeats keep the actual interval close to it.
const PUBLISH_INTERVAL: Span = millis(100);

/// Boxed, so that the server is compiled once, here, and not again in every program that embeds one.
type Machine = Box<dyn StateMachine + Send>;
/// Makes the empty state machine of a group; none if the program has no more.
type Machines = Box<dyn FnMut(u16) -> Option<Machine> + Send>;
type NodeServer = Server<BootClock, Log, Udp, Machine>;

/// Why a node could not start. Nothing was sent.
#[derive(Debug, Error)]
pub enum StartError {
    /// The configuration is not a safe one.
    #[error("the configuration cannot be used: {0}")]
    Config(#[from] ConfigError),
    /// The log cannot be used.
    #[error(transparent)]
    Log(#[from] LogError),
    /// The data was created with different settings.
    #[error(transparent)]
    Settings(#[from] SettingsError),
    /// The program gives one state machine, and the configuration has more groups.
    #[error(
        "the configuration has groups = {0}, and this program replicates one state machine: configure groups = 1"
    )]
    OneMachine(u16),
    /// A group cannot be started from the log.
    #[error(transparent)]
    Group(#[from] GroupError),
    /// The address cannot be bound.
    #[error("cannot bind {address}: {source}. Is this server running already?")]
    Bind {
        /// The address.
        address: SocketAddr,
        /// The cause.
        source: io::Error,
    },
    /// The status page cannot be served.
    #[error(transparent)]
    Page(#[from] PageError),
    /// Redis' protocol cannot be served.
    #[error(transparent)]
    Redis(#[from] RedisError),
    /// The state machine is not the key-value store.
    #[error(
        "`redis` and `page_store` are for the key-value store, and this program replicates something else: leave them out"
    )]
    NotTheStore,
    /// The network cannot be secured, or must not be left open.
    #[error(transparent)]
    Security(#[from] SecurityError),
    /// A thread cannot be spawned.
    #[error("cannot start a thread: {0}")]
    Thread(io::Error),
}

impl StartError {
    /// The exit code of a command that ends with this error.
    #[must_use]
    pub fn exit(&self) -> Exit {
        match self {
            Self::Config(_)
            | Self::Group(GroupError::Config(_))
            | Self::Security(_)
            | Self::NotTheStore
            | Self::OneMachine(_)
            | Self::Settings(SettingsError::Changed { .. })
            | Self::Page(PageError::Public(_) | PageError::OpenStore(_)) => Exit::Usage,
            Self::Redis(RedisError::Bind { .. }) => Exit::Runtime,
            Self::Redis(_) => Exit::Usage,
            Self::Log(error) => Exit::of_log(error),
            Self::Settings(SettingsError::Disk(error)) => Exit::of_log(error),
            Self::Settings(SettingsError::Damaged(_)) | Self::Group(GroupError::Lost { .. }) => {
                Exit::DamagedData
            }
            Self::Group(GroupError::State(_)) | Self::Bind { .. } | Self::Page(_) | Self::Thread(_) => {
                Exit::Runtime
            }
        }
    }
}

/// A notification from a running node.
#[derive(Clone, PartialEq, Debug)]
pub enum Notice {
    /// The node has started.
    Started {
        /// How often it has been started on its data directory.
        boots: u64,
        /// How many records its log held.
        records: usize,
    },
    /// The end of the log was a write that a crash cut short, and was removed.
    TornTail(TornTail),
    /// Anybody who reaches it can read and change everything.
    Insecure,
    /// A peer was rejected.
    Refused(String),
    /// A non-fatal problem.
    Alarm(String),
    /// Its status page is served here.
    Page(SocketAddr),
    /// It speaks Redis' protocol here.
    Redis(SocketAddr),
    /// A telemetry event.
    Event(LoggedEvent),
}

impl std::fmt::Display for Notice {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Started { boots, records } => write!(f, "started (boot {boots}, {records} records)"),
            Self::TornTail(TornTail { path, offset, bytes }) => write!(
                f,
                "log {}, offset {offset}: dropped {bytes} bytes of a write that a crash cut short; nothing acknowledged \
                 depends on it",
                path.display()
            ),
            Self::Alarm(alarm) => write!(f, "alarm: {alarm}"),
            Self::Page(address) => write!(f, "status page on http://{address}/"),
            Self::Redis(address) => write!(f, "Redis' protocol on {address}"),
            Self::Event(event) => write!(f, "{}", event.what),
            Self::Insecure => f.write_str(
                "insecure = true: no datagram is authenticated or encrypted; any user of this machine can \
                 read and change everything",
            ),
            Self::Refused(line) => f.write_str(line),
        }
    }
}

/// The validated configuration, computed before the log or a socket is opened.
struct Plan {
    protocol: Config,
    bind: SocketAddr,
    credentials: Option<Credentials>,
    redis: Option<redis::Plan>,
}

impl Plan {
    fn of(config: &NodeConfig) -> Result<Self, StartError> {
        let protocol = config.protocol()?;
        let bind = config.bind_address().ok_or(ConfigError::NotAMember)?;
        let credentials = config.credentials()?;
        Page::wanted(config)?;
        let redis = redis::Plan::of(config)?;
        Ok(Self { protocol, bind, credentials, redis })
    }
}

/// A running server, and its [`Handle`]. Dropping it stops the server.
#[derive(Debug)]
pub struct Node {
    handle: Handle,
    address: SocketAddr,
    page: Option<Page>,
    redis: Option<Redis>,
    thread: Option<JoinHandle<Result<(), Stopped>>>,
}

impl Node {
    /// Validates the configuration and the key files that it names, as every start does first. Opens neither the log nor a
    /// socket.
    ///
    /// # Errors
    /// The error that a start would return.
    pub fn check(config: &NodeConfig) -> Result<(), StartError> {
        Plan::of(config).map(drop)
    }

    /// Starts a server with an empty state machine, to which its log is applied.
    ///
    /// # Errors
    /// If the configuration, the log or the address cannot be used.
    pub fn start<S>(config: &NodeConfig, machine: S) -> Result<Self, StartError>
    where
        S: StateMachine + Send + 'static,
    {
        Self::start_with(config, machine, |_| {})
    }

    /// Like [`Node::start`], but passes notices to `notify`, which runs on the node's thread and blocks it.
    ///
    /// # Errors
    /// As [`Node::start`]; and if the configuration has more than one group, each of which needs a machine.
    pub fn start_with<S>(
        config: &NodeConfig,
        machine: S,
        notify: impl FnMut(&Notice) + Send + 'static,
    ) -> Result<Self, StartError>
    where
        S: StateMachine + Send + 'static,
    {
        if config.groups != 1 {
            return Err(StartError::OneMachine(config.groups));
        }
        let mut machine: Option<Machine> = Some(Box::new(machine));
        Self::start_with_machines(
            config,
            TypeId::of::<S>(),
            Box::new(move |_| machine.take()),
            Box::new(notify),
        )
    }

    /// Like [`Node::start_with`], with a state machine for each of the groups that the configuration asks for. They share
    /// log and socket; [`Handle::group`] selects one of them.
    ///
    /// # Errors
    /// As [`Node::start`].
    pub fn start_groups<S>(
        config: &NodeConfig,
        mut machine: impl FnMut(u16) -> S + Send + 'static,
        notify: impl FnMut(&Notice) + Send + 'static,
    ) -> Result<Self, StartError>
    where
        S: StateMachine + Send + 'static,
    {
        let machines: Machines = Box::new(move |group| Some(Box::new(machine(group))));
        Self::start_with_machines(config, TypeId::of::<S>(), machines, Box::new(notify))
    }

    /// `machine` must yield a state machine for every configured group.
    fn start_with_machines(
        config: &NodeConfig,
        kind: TypeId,
        mut machine: Machines,
        mut notify: Box<dyn FnMut(&Notice) + Send>,
    ) -> Result<Self, StartError> {
        let is_store = kind == TypeId::of::<Store>();
        let Plan { protocol, bind, credentials, redis } = Plan::of(config)?;
        let needs_store = redis.is_some() || config.page_store.is_some();
        if needs_store && !is_store {
            return Err(StartError::NotTheStore);
        }
        let identity = wal::Identity { cluster: config.cluster, server: config.server };
        if credentials.is_none() {
            notify(&Notice::Insecure);
        }
        let (mut log, opened) = Log::open(&config.data, identity)?;
        wal::check_settings(&config.data, config.settings(), &opened.records)?;
        let latest = Arc::new(LatestReport::default());
        let setup = Setup {
            cluster: config.cluster,
            server: ServerId(config.server),
            generation: Generation::new(opened.incarnation, opened.boots),
            log_position: opened.position,
            addresses: config.addresses(),
            datagram_bytes: config.datagram_bytes(),
            rules: handlers::rules(),
        };
        let unbound = |source| StartError::Bind { address: bind, source };
        let socket =
            Socket::bind(bind, setup.origin(), setup.datagram_bytes, credentials).map_err(unbound)?;
        let (address, waker) = (socket.address().map_err(unbound)?, socket.waker());
        let woken = waker.clone();
        let (orders, inbox) = mpsc::channel();
        let handle = Handle::new(GROUP, orders, waker);
        let store = Router::new(handle.clone(), config.groups);
        let page = Page::start(config, Arc::clone(&latest), &store)?;
        let redis = redis.map(|redis| redis.start(config, store.clone())).transpose()?;
        let steward = is_store.then_some(store);
        log.write_behind(move || woken.wake()).map_err(StartError::Thread)?;

        opened.torn.into_iter().for_each(|torn| notify(&Notice::TornTail(torn)));
        opened
            .damaged
            .iter()
            .for_each(|range| notify(&Notice::Alarm(format!("{range}. The file is unchanged"))));
        notify(&Notice::Started { boots: opened.boots, records: opened.records.len() });
        let server = Server::new(setup, BootClock, log, socket, Rng::from_system());
        let mut server = server.with_snapshots(config.snapshots());
        if let Some(directory) = &config.trace {
            server = server.with_trace(Directory::new(directory));
        }
        let mut records: BTreeMap<u16, Vec<_>> = BTreeMap::new();
        for (group, record) in opened.records {
            records.entry(group).or_default().push(record);
        }
        for group in 0..config.groups {
            let records = records.remove(&group).unwrap_or_default();
            let machine = machine(group).ok_or(StartError::OneMachine(config.groups))?;
            server.add_group(group, protocol.clone(), records, machine)?;
        }
        server.begin_heartbeats();
        let mut founder = Founder { protocol, records, machine, steward };
        // Start the groups that are already known: the program may use them as soon as this returns.
        founder.found(&mut server)?.iter().for_each(&mut notify);
        if let Some(page) = &page {
            notify(&Notice::Page(page.address()));
        }
        if let Some(redis) = &redis {
            notify(&Notice::Redis(redis.address()));
        }
        let others = (0..).map(ServerId).zip(&config.servers).filter(|(id, _)| id.0 != config.server);
        let names = Names::of(others, &config.resolver, Some(bind.is_ipv6()));
        let thread = thread::Builder::new()
            .name(format!("server {}", config.server))
            .spawn(move || {
                let ended = run(server, founder, names, &inbox, &latest, notify);
                latest.close();
                ended
            })
            .map_err(StartError::Thread)?;
        Ok(Self { handle, address, page, redis, thread: Some(thread) })
    }

    /// The address that it is bound to.
    #[must_use]
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// The address of its status page, if it has one.
    #[must_use]
    pub fn page(&self) -> Option<SocketAddr> {
        self.page.as_ref().map(Page::address)
    }

    /// The address where it speaks Redis' protocol, if it does.
    #[must_use]
    pub fn redis(&self) -> Option<SocketAddr> {
        self.redis.as_ref().map(Redis::address)
    }

    /// A cloneable handle for other threads. The node itself also dereferences to its handle.
    #[must_use]
    pub fn handle(&self) -> Handle {
        self.handle.clone()
    }

    /// Whether it has stopped by itself; [`Node::stop`] says why.
    #[must_use]
    pub fn is_finished(&self) -> bool {
        self.thread.as_ref().is_none_or(JoinHandle::is_finished)
    }

    /// Stops the node. It gives up leadership first, so that another server can take over at once.
    ///
    /// # Errors
    /// The error that had already stopped it, if any.
    ///
    /// # Panics
    /// If the node's thread has panicked.
    pub fn stop(mut self) -> Result<(), Stopped> {
        let thread = self.end();
        thread.map_or(Ok(()), |thread| thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
    }

    fn end(&mut self) -> Option<JoinHandle<Result<(), Stopped>>> {
        self.handle.order(Order::Stop);
        self.thread.take()
    }
}

impl Deref for Node {
    type Target = Handle;

    fn deref(&self) -> &Handle {
        &self.handle
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        if let Some(thread) = self.end() {
            // Callers that need the result use `stop`.
            let _ = thread.join();
        }
    }
}

/// The state needed to start groups at run time.
struct Founder {
    protocol: Config,
    /// Log records of groups that are not in the configuration.
    records: BTreeMap<u16, Vec<Record<Payload>>>,
    machine: Machines,
    /// For the key-value store, which needs a steward once it has several groups.
    steward: Option<Router<Handle>>,
}

impl Founder {
    /// Starts newly founded groups. Returns an alarm if the steward cannot be started.
    fn found(&mut self, server: &mut NodeServer) -> Result<Option<Notice>, GroupError> {
        while let Some((group, foundation)) = server.next_founded(|group| self.records.contains_key(&group)) {
            let Some(machine) = (self.machine)(group) else { break }; // The embedding program has only one machine.
            let records = self.records.remove(&group).unwrap_or_default();
            server.found_group(group, self.protocol.clone(), &foundation, records, machine)?;
        }
        let steward = if server.groups() > 1 { self.steward.take() } else { None };
        let begun = steward.map_or(Ok(()), steward::start);
        Ok(begun.err().map(|error| {
            Notice::Alarm(format!("cannot start the thread that ends abandoned transactions: {error}"))
        }))
    }
}

fn run(
    mut server: NodeServer,
    mut founder: Founder,
    mut names: Names,
    orders: &Receiver<Order>,
    latest: &LatestReport,
    mut notify: impl FnMut(&Notice),
) -> Result<(), Stopped> {
    let (mut told, mut publish_at) = (0, server.now());
    loop {
        loop {
            match orders.try_recv() {
                Ok(Order::Stop) | Err(TryRecvError::Disconnected) => {
                    server.say_farewell();
                    return Ok(());
                }
                Ok(order) => carry_out(&mut server, order),
                Err(TryRecvError::Empty) => break,
            }
        }
        for found in names.tend(server.now(), |id| server.is_silent(id)) {
            match found {
                Ok((id, address)) => server.set_address(id, address),
                Err(error) => {
                    notify(&Notice::Alarm(format!("{error}. Retrying until that server responds")));
                }
            }
        }
        founder.found(&mut server)?.iter().for_each(&mut notify);
        server.step()?;
        server.take_named().iter().for_each(|(id, address)| names.add(*id, address));
        server.take_alarms().into_iter().for_each(|alarm| notify(&Notice::Alarm(alarm)));
        while let Some(line) = server.take_warning() {
            notify(&Notice::Refused(line));
        }
        for event in server.events().after(told) {
            notify(&Notice::Event(*event));
            told = event.number;
        }
        let now = server.now();
        if now >= publish_at
            && let Some(report) = server.report()
            && latest.publish(report, server.events())
        {
            publish_at = now + PUBLISH_INTERVAL;
        }
    }
}

fn carry_out(server: &mut NodeServer, order: Order) {
    // Send errors are ignored: the caller may have stopped waiting.
    match order {
        Order::Propose(group, value, done) => server.propose(group, value, done),
        Order::Read(group, query, done) => server.query(group, query, done),
        Order::Status(group, done) => {
            if let Some(status) = server.status(group) {
                let _ = done.send(status);
            }
        }
        Order::Learnt(group, slot, done) => {
            let _ = done.send(server.learnt(group, slot));
        }
        Order::Transfer(group, to, done) => {
            let to = to.or_else(|| server.successor(group));
            let _ = done.send(to.is_some_and(|to| server.transfer(group, to)));
        }
        Order::Campaign(group) => server.campaign(group),
        Order::Stop => {}
    }
}
