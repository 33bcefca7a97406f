// Every public item of `leasehold_node` in a release, used once. Written by `ci/release/releases.sh record`; never edit it.

use leasehold_engine::members::{Foundation};
use leasehold_engine::names::{Address, Resolver};
use leasehold_engine::payload::{Payload};
use leasehold_engine::server::{GroupError, SnapshotPolicy, Stopped};
use leasehold_engine::settings::{Settings};
use leasehold_engine::storage::identity::{Identity};
use leasehold_engine::storage::snapshot::{Content};
use leasehold_engine::storage::wal::{LogError, SettingsError, TornTail};
use leasehold_engine::telemetry::{LoggedEvent, Report};
use leasehold_node::{Node, NodeConfig, Reason, StateMachine, Store};
use leasehold_node::backup::{Salvaged};
use leasehold_node::client::{ClientError, Destination};
use leasehold_node::config::{Configuration, DEFAULT_CLUSTER, DEFAULT_DATAGRAM_BYTES, LoadError, RedisAddress, RedisClient, RedisOrder, RedisTls,
    SecurityError, ServerKeys, Warning};
use leasehold_node::data::{BeginError, Recover, Recovered, Resolved};
use leasehold_node::exit::{Exit, Failure};
use leasehold_node::frontend::page::{Page, PageError};
use leasehold_node::frontend::redis::{Arguments, Cursors, Frame, RedisError, Request, Session};
use leasehold_node::kv::{Change, Question, Reply};
use leasehold_node::merged::{Execution};
use leasehold_node::node::{Applied, Handle, NodeError, Notice, Orderer, StartError};
use leasehold_node::refound::{Disk, GroupSalvage, Left, RefoundError, Salvage, Survivors};
use leasehold_node::spec::{Command, Config, ConfigError, Incarnation, Record, ServerId, Slot};
use leasehold_node::spec::shard::{GroupId};
use leasehold_node::state_machine::{NotASnapshot};
use leasehold_node::status::{Status};
use leasehold_transport::{ClientKeys, Credentials, KeyFileError, PublicKey, Role};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap};
use std::fmt::{Debug, Display};
use std::net::{SocketAddr};
use std::num::{NonZeroU16};
use std::ops::{Deref};
use std::path::{Path, PathBuf};
use std::process::{ExitCode};
use std::str::{FromStr};
use std::sync::{Arc};
use std::time::{Duration};

fn paths() {
    { use leasehold_node::{Client, Node, NodeConfig, Reason, StateMachine, Store, admin, backup, client, config, data, exit, frontend, kv, merged, node,
        refound, spec, state_machine, status}; }
    { use leasehold_node::admin::{Cause, Command, Error, Event, Options, Outcome, Plan, Step, groups, members, members_of, plan, run}; }
    { use leasehold_node::backup::{Error, Pending, Salvaged, restore, salvage}; }
    { use leasehold_node::client::{Client, ClientError, Destination, Event, Operation, Outcome, Pending, REQUEST_BYTES_MAX, Session, Stale, StoreClient,
        TIMEOUT, Watch, feed, groups, poll_group, poll_status, settings, successor}; }
    { use leasehold_node::client::feed::{Applied, Effect, Export, FeedError, Kind, Moment, Operation, Pair, Request, Scratch, Start, Watcher, export}; }
    { use leasehold_node::config::{Configuration, DEFAULT_CLUSTER, DEFAULT_DATAGRAM_BYTES, LoadError, NodeConfig, RedisAddress, RedisClient, RedisOrder,
        RedisTls, SecurityError, ServerKeys, Warning, datagram_bytes_between}; }
    { use leasehold_node::data::{BeginError, Recover, Recovered, Resolved, init, recover, resolve}; }
    { use leasehold_node::exit::{Exit, Failure, print}; }
    { use leasehold_node::frontend::{page, redis}; }
    { use leasehold_node::frontend::page::{Page, PageError}; }
    { use leasehold_node::frontend::redis::{Arguments, Cursors, Frame, RedisError, Request, Session, credentials, decode}; }
    { use leasehold_node::kv::{Action, Change, Condition, Entry, GROUPS_MAX, Guard, Key, Lifetime, Listing, Outcome, Prepare, Question, Reply, STEPS_MAX,
        Step, Store, Tick, Unsteady, Usage, end_all, partition_of}; }
    { use leasehold_node::merged::{Client, Error, Execution, Pending}; }
    { use leasehold_node::node::{Applied, GROUP, Handle, Node, NodeError, Notice, Orderer, Pending, StartError}; }
    { use leasehold_node::refound::{Disk, GroupSalvage, Left, RefoundError, Salvage, Survivors}; }
    { use leasehold_node::spec::{Change, Command, Config, ConfigError, Delivery, DiskLoss, Durable, Effect, Effects, Entry, Epoch, Grant, History,
        Incarnation, Input, Leading, Lease, LocalTime, Membership, Message, Outcome, ParkedRead, Paxos, Phase, PreVotes, Preparing, Proposal, ReadId,
        Record, Recovering, Recovery, RecoveryRound, Refusal, Repairing, Replica, Report, Reported, RequestId, Role, Round, Rules, SERVERS_MAX,
        ServerId, ServerSet, SessionId, Sessions, Slot, Slots, Snapshot, Span, Timer, Update, Value, View, When, merge, recovery_epoch, recovery_id,
        rules, shard}; }
    { use leasehold_node::spec::merge::{Cuts, Merge, Turns}; }
    { use leasehold_node::spec::rules::{Admission, Choice, Departure, Paxos, Phase, Promised, Promises, RecoveryRound, Rules}; }
    { use leasehold_node::spec::shard::{DIRECTORY, Denial, GroupId, Move, Part, Partition, Shard, TransactionId}; }
    { use leasehold_node::state_machine::{ANSWER_BYTES_MAX, AppliedLog, Extension, Frozen, Loader, NotASnapshot, StateMachine}; }
    { use leasehold_node::status::{CATCHING_UP_AFTER, Counters, Health, RecoveryProgress, Stage, Standing, Status, Verdict}; }
}

fn items() {
    { fn f(a: &NodeConfig) { let _: Result<(), StartError> = <Node>::check(a); } }
    { fn f<S>(a: &NodeConfig, b: S) where S: StateMachine + Send + 'static { let _: Result<Node, StartError> = <Node>::start::<S>(a, b); } }
    { fn f<S>(a: &NodeConfig, b: S, c: impl FnMut(&Notice) + Send + 'static) where S: StateMachine + Send + 'static { let _: Result<Node, StartError> = <Node>::start_with::<S>(a, b, c); } }
    { fn f<S>(a: &NodeConfig, b: impl FnMut(u16) -> S + Send + 'static, c: impl FnMut(&Notice) + Send + 'static) where S: StateMachine + Send + 'static { let _: Result<Node, StartError> = <Node>::start_groups::<S>(a, b, c); } }
    { fn f<S>(a: &Configuration, b: impl FnMut(u16) -> S + Send + 'static, c: impl FnMut(&Notice) + Send + 'static) where S: StateMachine + Send + 'static { let _: Result<Node, StartError> = <Node>::start_configured::<S>(a, b, c); } }
    { fn f<S>(a: &Configuration, b: S, c: impl FnMut(&Notice) + Send + 'static) where S: StateMachine + Send + 'static { let _: Result<Node, StartError> = <Node>::start_merged::<S>(a, b, c); } }
    { fn f(a: &Node) { let _: SocketAddr = <Node>::address(a); } }
    { fn f(a: &Node) { let _: Option<SocketAddr> = <Node>::page(a); } }
    { fn f(a: &Node) { let _: Option<SocketAddr> = <Node>::redis(a); } }
    { fn f(a: &Node) { let _: Result<bool, RedisError> = <Node>::reload_certificate(a); } }
    { fn f(a: &Node, b: impl Into<PathBuf>) { let _: leasehold_node::backup::Pending = <Node>::back_up(a, b); } }
    { fn f(a: &Node) { let _: Handle = <Node>::handle(a); } }
    { fn f(a: &Node) { let _: bool = <Node>::is_finished(a); } }
    { fn f(a: Node) { let _: Result<(), Stopped> = <Node>::stop(a); } }
    { fn f(a: Node) -> impl Send + Sync + Debug + Deref { a } }
    { fn f(a: NodeConfig) {
        let NodeConfig { cluster: _, server: _, data: _, servers: _, founders: _, listen: _, lease_ms: _, renew_ms: _, drift_ppm: _, phase1_quorum: _, phase2_quorum: _, groups: _, window: _, window_bytes: _, waiting: _, sessions: _, datagram_bytes: _, snapshot_slots: _, snapshot_bytes: _, page: _, page_public: _, page_hosts: _, page_store: _, redis: _, redis_tls: _, redis_clients: _, redis_servers: _, trace: _, key: _, secret: _, server_keys: _, clients: _, insecure: _, resolver: _ } = a;
        let _: u64 = a.cluster;
        let _: u8 = a.server;
        let _: PathBuf = a.data;
        let _: Vec<Address> = a.servers;
        let _: Option<u8> = a.founders;
        let _: Option<SocketAddr> = a.listen;
        let _: u32 = a.lease_ms;
        let _: Option<u32> = a.renew_ms;
        let _: u32 = a.drift_ppm;
        let _: Option<u8> = a.phase1_quorum;
        let _: Option<u8> = a.phase2_quorum;
        let _: u16 = a.groups;
        let _: usize = a.window;
        let _: usize = a.window_bytes;
        let _: usize = a.waiting;
        let _: usize = a.sessions;
        let _: Option<usize> = a.datagram_bytes;
        let _: u64 = a.snapshot_slots;
        let _: u64 = a.snapshot_bytes;
        let _: Option<SocketAddr> = a.page;
        let _: bool = a.page_public;
        let _: Vec<String> = a.page_hosts;
        let _: Option<Role> = a.page_store;
        let _: Option<SocketAddr> = a.redis;
        let _: Option<RedisTls> = a.redis_tls;
        let _: Vec<RedisClient> = a.redis_clients;
        let _: Vec<RedisAddress> = a.redis_servers;
        let _: Option<PathBuf> = a.trace;
        let _: Option<PathBuf> = a.key;
        let _: Vec<PathBuf> = a.secret;
        let _: Vec<ServerKeys> = a.server_keys;
        let _: Vec<ClientKeys> = a.clients;
        let _: bool = a.insecure;
        let _: Resolver = a.resolver;
    } }
    { fn f(a: &NodeConfig) { let _: Vec<Warning> = <NodeConfig>::machine_warnings(a); } }
    { fn f(a: &NodeConfig) { let _: Vec<Warning> = <NodeConfig>::warnings(a); } }
    { fn f(a: u8, b: PathBuf, c: Vec<SocketAddr>) { let _: NodeConfig = <NodeConfig>::new(a, b, c); } }
    { fn f(a: &NodeConfig) { let _: usize = <NodeConfig>::datagram_bytes(a); } }
    { fn f(a: &NodeConfig) { let _: Settings = <NodeConfig>::settings(a); } }
    { fn f(a: &NodeConfig) { let _: SnapshotPolicy = <NodeConfig>::snapshots(a); } }
    { fn f(a: &Path) { let _: Result<NodeConfig, LoadError> = <NodeConfig>::load(a); } }
    { fn f(a: &Path) { let _: Result<NodeConfig, LoadError> = <NodeConfig>::load_for_client(a); } }
    { fn f(a: &NodeConfig) { let _: Option<SocketAddr> = <NodeConfig>::bind_address(a); } }
    { fn f(a: &NodeConfig) { let _: Vec<Option<SocketAddr>> = <NodeConfig>::addresses(a); } }
    { fn f(a: &NodeConfig) { let _: Result<Option<Credentials>, SecurityError> = <NodeConfig>::credentials(a); } }
    { fn f(a: &NodeConfig, b: Option<&Path>) { let _: Result<Destination, SecurityError> = <NodeConfig>::destination(a, b); } }
    { fn f(a: &NodeConfig) { let _: bool = <NodeConfig>::is_clients(a); } }
    { fn f(a: &NodeConfig) { let _: Result<Config, ConfigError> = <NodeConfig>::protocol(a); } }
    { fn f(a: NodeConfig) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    { fn f(a: Configuration) -> impl From<NodeConfig> { a } }
    { fn f<'de>(a: NodeConfig) -> impl Deserialize<'de> { a } }
    { fn f(a: leasehold_node::backup::Error) {
        match a {
            leasehold_node::backup::Error::File { path, source, .. } => { let _: PathBuf = path; let _: std::io::Error = source; }
            leasehold_node::backup::Error::Unfit { path, why, .. } => { let _: PathBuf = path; let _: String = why; }
            leasehold_node::backup::Error::NoSnapshots => {}
            leasehold_node::backup::Error::NotEmpty => {}
            leasehold_node::backup::Error::SplitStore => {}
            leasehold_node::backup::Error::NoMember(v0) => { let _: u16 = v0; }
            leasehold_node::backup::Error::FromMachine => {}
            leasehold_node::backup::Error::Node(v0) => { let _: NodeError = v0; }
            leasehold_node::backup::Error::Disks(v0) => { let _: RefoundError = v0; }
            leasehold_node::backup::Error::Directory(v0) => { let _: BeginError = v0; }
            _ => {}
        }
    } }
    { fn f(a: leasehold_node::backup::Error) -> impl Send + Sync + Debug + std::error::Error + Display + From<NodeError> + From<RefoundError> + From<BeginError> { a } }
    let _ = |a: &leasehold_node::backup::Pending| { let _: &leasehold_store::pending::Pending<(), leasehold_node::backup::Error> = a; };
    { fn f(a: Salvaged) {
        let _: bool = a.is_complete;
    } }
    { fn f(a: Salvaged) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug { a } }
    { fn f(a: &NodeConfig, b: impl AsRef<Path>) { let _: Result<(), leasehold_node::backup::Error> = leasehold_node::backup::restore(a, b); } }
    { fn f<S: StateMachine + 'static>(a: &[PathBuf], b: impl FnMut(u16) -> S, c: impl AsRef<Path>) { let _: Result<Salvaged, leasehold_node::backup::Error> = leasehold_node::backup::salvage::<S>(a, b, c); } }
    { fn f(a: Configuration) {
        let _: NodeConfig = a.base;
        let _: RedisOrder = a.redis_order;
        let _: Option<NonZeroU16> = a.redis_sentinel_port;
        let _: bool = a.udp_offload;
    } }
    { fn f(a: &Path) { let _: Result<Configuration, LoadError> = <Configuration>::load(a); } }
    { fn f(a: Configuration) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + From<NodeConfig> { a } }
    let _: u64 = DEFAULT_CLUSTER;
    let _: usize = DEFAULT_DATAGRAM_BYTES;
    { fn f(a: LoadError) {
        match a {
            LoadError::Founders { path, founders, servers } => { let _: PathBuf = path; let _: u8 = founders; let _: usize = servers; }
            LoadError::Read { path, source } => { let _: PathBuf = path; let _: std::io::Error = source; }
            LoadError::Parse { path, source } => { let _: PathBuf = path; let _: _ = source; }
            LoadError::NotAServers { path, key } => { let _: PathBuf = path; let _: &'static str = key; }
        }
    } }
    { fn f(a: LoadError) -> impl Send + Sync + Debug + std::error::Error + Display { a } }
    { fn f(a: RedisAddress) {
        let _: String = a.host;
        let _: u16 = a.port;
    } }
    { fn f(a: RedisAddress) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + From<SocketAddr> + Display + FromStr { a } }
    { fn f<'de>(a: RedisAddress) -> impl Deserialize<'de> { a } }
    { fn f(a: RedisClient) {
        let _: String = a.name;
        let _: Role = a.role;
    } }
    { fn f(a: &RedisClient, b: &[u8]) { let _: bool = <RedisClient>::has_password(a, b); } }
    { fn f(a: RedisClient) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    { fn f<'de>(a: RedisClient) -> impl Deserialize<'de> { a } }
    { fn f(a: RedisOrder) {
        match a {
            RedisOrder::Connection => {}
            RedisOrder::Key => {}
            _ => {}
        }
    } }
    { fn f(a: RedisOrder) -> impl Send + Sync + Clone + Copy + Default + PartialEq + Eq + Debug { a } }
    { fn f<'de>(a: RedisOrder) -> impl Deserialize<'de> { a } }
    { fn f(a: RedisTls) {
        let RedisTls { certificate: _, key: _ } = a;
        let _: PathBuf = a.certificate;
        let _: PathBuf = a.key;
    } }
    { fn f(a: RedisTls) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    { fn f<'de>(a: RedisTls) -> impl Deserialize<'de> { a } }
    { fn f(a: SecurityError) {
        match a {
            SecurityError::File(v0) => { let _: KeyFileError = v0; }
            SecurityError::Missing(v0) => { let _: &'static str = v0; }
            SecurityError::ServerKeys { keys, servers } => { let _: usize = keys; let _: usize = servers; }
            SecurityError::KeyCount(v0) => { let _: String = v0; }
            SecurityError::SharedKey(v0, v1) => { let _: String = v0; let _: String = v1; }
            SecurityError::NotMine { path, server, public } => { let _: PathBuf = path; let _: u8 = server; let _: PublicKey = public; }
            SecurityError::NotLoopback(v0) => { let _: Address = v0; }
            SecurityError::Contradiction(v0) => { let _: &'static str = v0; }
        }
    } }
    { fn f(a: SecurityError) -> impl Send + Sync + Debug + std::error::Error + Display + From<KeyFileError> { a } }
    { fn f(a: StartError) -> impl From<SecurityError> { a } }
    { fn f(a: ServerKeys) {
        let ServerKeys(_) = a;
        let _: Vec<PublicKey> = a.0;
    } }
    { fn f(a: ServerKeys) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    { fn f<'de>(a: ServerKeys) -> impl Deserialize<'de> { a } }
    { fn f(a: Warning) {
        let Warning { key: _, reason: _ } = a;
        let _: &'static str = a.key;
        let _: String = a.reason;
    } }
    { fn f(a: Warning) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    { fn f(a: &[Address]) { let _: usize = leasehold_node::config::datagram_bytes_between(a); } }
    { fn f(a: BeginError) {
        match a {
            BeginError::Config(v0) => { let _: ConfigError = v0; }
            BeginError::Log(v0) => { let _: LogError = v0; }
            BeginError::Alone => {}
            BeginError::TooHigh(v0) => { let _: Incarnation = v0; }
            BeginError::Whole { path, records } => { let _: PathBuf = path; let _: usize = records; }
        }
    } }
    { fn f(a: &BeginError) { let _: Exit = <BeginError>::exit(a); } }
    { fn f(a: BeginError) -> impl Send + Sync + Debug + std::error::Error + Display + From<ConfigError> + From<LogError> { a } }
    { fn f(a: leasehold_node::backup::Error) -> impl From<BeginError> { a } }
    { fn f(a: Recover) {
        let Recover { at_least: _, force: _ } = a;
        let _: Incarnation = a.at_least;
        let _: bool = a.force;
    } }
    { fn f(a: Recover) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug { a } }
    { fn f(a: Recovered) {
        let Recovered { incarnation: _, set_aside: _ } = a;
        let _: Incarnation = a.incarnation;
        let _: Option<PathBuf> = a.set_aside;
    } }
    { fn f(a: Recovered) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    { fn f(a: Resolved) {
        match a {
            Resolved::Kept => {}
            Resolved::Discarded => {}
            Resolved::Unchanged => {}
            _ => {}
        }
    } }
    { fn f(a: Resolved) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug { a } }
    { fn f(a: &NodeConfig) { let _: Result<(), BeginError> = leasehold_node::data::init(a); } }
    { fn f(a: &NodeConfig, b: Recover) { let _: Result<Recovered, BeginError> = leasehold_node::data::recover(a, b); } }
    { fn f(a: &NodeConfig, b: ServerId) { let _: Result<Resolved, BeginError> = leasehold_node::data::resolve(a, b); } }
    { fn f(a: Exit) {
        match a {
            Exit::Done => {}
            Exit::Runtime => {}
            Exit::Usage => {}
            Exit::Violated => {}
            Exit::Incomplete => {}
            Exit::DamagedData => {}
            Exit::WrongIdentity => {}
            Exit::RecoverNeeded => {}
            Exit::Disk => {}
            Exit::OutcomeUnknown => {}
            Exit::Interrupted => {}
        }
    } }
    { fn f(a: &LogError) { let _: Exit = <Exit>::of_log(a); } }
    { fn f(a: Exit) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug { a } }
    { fn f(a: ExitCode) -> impl From<Exit> { a } }
    { fn f(a: Failure) {
        let Failure { exit: _, message: _ } = a;
        let _: Exit = a.exit;
        let _: String = a.message;
    } }
    { fn f(a: Exit, b: impl Display) { let _: Failure = <Failure>::new(a, b); } }
    { fn f(a: impl Display) { let _: Failure = <Failure>::runtime(a); } }
    { fn f(a: impl Display) { let _: Failure = <Failure>::usage(a); } }
    { fn f(a: &std::io::Error) { let _: Failure = <Failure>::stdout(a); } }
    { fn f(a: Failure) -> impl Send + Sync + Debug + std::error::Error + Display { a } }
    { fn f(a: &impl Display) { let _: Result<(), Failure> = leasehold_node::exit::print(a); } }
    { fn f(a: &Page) { let _: SocketAddr = <Page>::address(a); } }
    { fn f(a: Page) -> impl Send + Sync + Debug { a } }
    { fn f(a: PageError) {
        match a {
            PageError::Public(v0) => { let _: SocketAddr = v0; }
            PageError::OpenStore(v0) => { let _: SocketAddr = v0; }
            PageError::Bind { address, source } => { let _: SocketAddr = address; let _: std::io::Error = source; }
        }
    } }
    { fn f(a: PageError) -> impl Send + Sync + Debug + std::error::Error + Display { a } }
    { fn f(a: StartError) -> impl From<PageError> { a } }
    let _ = |a: &Arguments| { let _: &Vec<Vec<u8>> = a; };
    { fn f(a: Cursors) -> impl Send + Sync + Debug + Default { a } }
    let _ = |a: &Frame| { let _: &_ = a; };
    { fn f(a: RedisError) {
        match a {
            RedisError::Open { address, missing } => { let _: SocketAddr = address; let _: &'static str = missing; }
            RedisError::File { path, source } => { let _: PathBuf = path; let _: _ = source; }
            RedisError::Tls(v0) => { let _: _ = v0; }
            RedisError::Bind { address, source } => { let _: SocketAddr = address; let _: std::io::Error = source; }
        }
    } }
    { fn f(a: RedisError) -> impl Send + Sync + Debug + std::error::Error + Display { a } }
    { fn f(a: StartError) -> impl From<RedisError> { a } }
    { fn f(a: Request) {
        match a {
            Request::Update(v0) => { let _: Change = v0; }
            Request::Query(v0) => { let _: Question = v0; }
        }
    } }
    { fn f(a: Request) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    { fn f(a: u64, b: Arc<Cursors>) { let _: Session = <Session>::new(a, b); } }
    { fn f(a: &mut Session, b: bool) { let _: () = <Session>::allow_writes(a, b); } }
    { fn f(a: &mut Session) { let _: () = <Session>::join_nothing(a); } }
    { fn f(a: &mut Session, b: Arguments) { let _: () = <Session>::push(a, b); } }
    { fn f(a: &mut Session, b: Frame) { let _: () = <Session>::say(a, b); } }
    { fn f(a: &Session) { let _: bool = <Session>::is_over(a); } }
    { fn f(a: &mut Session, b: &mut Vec<u8>) { let _: Option<Request> = <Session>::next(a, b); } }
    { fn f(a: &mut Session, b: Result<Reply, impl Display>, c: &mut Vec<u8>) { let _: () = <Session>::answer(a, b, c); } }
    { fn f(a: Session) -> impl Send + Sync + Debug { a } }
    { fn f(a: &[Vec<u8>]) { let _: Option<(&[u8], &[u8])> = leasehold_node::frontend::redis::credentials(a); } }
    { fn f(a: &[u8]) { let _: Result<Option<(Arguments, usize)>, String> = leasehold_node::frontend::redis::decode(a); } }
    { fn f(a: &Destination) { let _: std::io::Result<leasehold_node::merged::Client> = <leasehold_node::merged::Client>::connect(a); } }
    { fn f(a: &leasehold_node::Client) { let _: std::io::Result<leasehold_node::merged::Client> = <leasehold_node::merged::Client>::over(a); } }
    { fn f(a: &leasehold_node::merged::Client, b: impl AsRef<[u8]>) { let _: leasehold_node::merged::Pending<(Slot, Vec<u8>)> = <leasehold_node::merged::Client>::propose(a, b); } }
    { fn f(a: &leasehold_node::merged::Client, b: impl AsRef<[u8]>) { let _: leasehold_node::merged::Pending<Vec<u8>> = <leasehold_node::merged::Client>::read(a, b); } }
    { fn f(a: &leasehold_node::merged::Client, b: Address) { let _: leasehold_node::merged::Pending<(SocketAddr, Option<Execution>)> = <leasehold_node::merged::Client>::execution(a, b); } }
    { fn f(a: leasehold_node::merged::Client) -> impl Send + Sync + Clone + Debug { a } }
    { fn f(a: leasehold_node::merged::Error) {
        match a {
            leasehold_node::merged::Error::Group(v0, v1) => { let _: u16 = v0; let _: Arc<ClientError> = v1; }
            leasehold_node::merged::Error::Backlog(v0) => { let _: u16 = v0; }
            leasehold_node::merged::Error::ResultLate(v0) => { let _: Option<u16> = v0; }
            leasehold_node::merged::Error::ResultLost => {}
            leasehold_node::merged::Error::NoAnswer(v0) => { let _: Option<u16> = v0; }
            leasehold_node::merged::Error::NotSent => {}
            leasehold_node::merged::Error::TooLong(v0) => { let _: usize = v0; }
            leasehold_node::merged::Error::NotMerged => {}
            leasehold_node::merged::Error::Busy => {}
            leasehold_node::merged::Error::Failed(v0) => { let _: Reason = v0; }
            _ => {}
        }
    } }
    { fn f(a: &leasehold_node::merged::Error) { let _: bool = <leasehold_node::merged::Error>::may_be_applied(a); } }
    { fn f(a: leasehold_node::merged::Error) -> impl Send + Sync + Clone + Debug + std::error::Error + Display { a } }
    { fn f(a: Execution) {
        let _: Slot = a.applied;
        let _: u16 = a.next_group;
        let _: u64 = a.backlog_bytes;
        let _: u64 = a.retained_bytes;
        let _: Duration = a.mean_wait;
    } }
    { fn f(a: Execution) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: Execution) -> impl Deserialize<'de> { a } }
    { fn f(a: &Handle, b: u16) { let _: Handle = <Handle>::group(a, b); } }
    { fn f(a: &Handle, b: impl Into<Vec<u8>>) { let _: leasehold_node::node::Pending<Applied> = <Handle>::propose(a, b); } }
    { fn f(a: &Handle, b: impl Into<Vec<u8>>) { let _: leasehold_node::node::Pending<Vec<u8>> = <Handle>::read(a, b); } }
    { fn f(a: &Handle) { let _: Option<Status> = <Handle>::status(a); } }
    { fn f(a: &Handle) { let _: Option<Arc<Report>> = <Handle>::report(a); } }
    { fn f(a: &Handle) { let _: bool = <Handle>::is_serving(a); } }
    { fn f(a: &Handle, b: Slot) { let _: Option<Command<Payload>> = <Handle>::learnt(a, b); } }
    { fn f(a: &Handle, b: Option<ServerId>) { let _: bool = <Handle>::transfer(a, b); } }
    { fn f(a: &Handle) { let _: () = <Handle>::campaign(a); } }
    { fn f(a: Handle) -> impl Send + Sync + Clone + Debug { a } }
    { fn f(a: Notice) {
        match a {
            Notice::Started { boots, records } => { let _: u64 = boots; let _: usize = records; }
            Notice::TornTail(v0) => { let _: TornTail = v0; }
            Notice::Insecure => {}
            Notice::Refused(v0) => { let _: String = v0; }
            Notice::Alarm(v0) => { let _: String = v0; }
            Notice::Page(v0) => { let _: SocketAddr = v0; }
            Notice::Redis(v0) => { let _: SocketAddr = v0; }
            Notice::Event(v0) => { let _: LoggedEvent = v0; }
        }
    } }
    { fn f(a: Notice) -> impl Send + Sync + Clone + PartialEq + Debug + Display { a } }
    { fn f(a: &Configuration, b: impl FnMut(&Notice) + Send + 'static) { let _: Result<Orderer, StartError> = <Orderer>::start(a, b); } }
    { fn f(a: &Orderer) { let _: Option<Arc<Report>> = <Orderer>::report(a); } }
    { fn f(a: &Orderer) { let _: bool = <Orderer>::is_finished(a); } }
    { fn f(a: Orderer) { let _: Result<(), Stopped> = <Orderer>::stop(a); } }
    { fn f(a: Orderer) -> impl Send + Sync + Debug { a } }
    { fn f(a: StartError) {
        match a {
            StartError::Config(v0) => { let _: ConfigError = v0; }
            StartError::Log(v0) => { let _: LogError = v0; }
            StartError::Settings(v0) => { let _: SettingsError = v0; }
            StartError::OneMachine(v0) => { let _: u16 = v0; }
            StartError::Group(v0) => { let _: GroupError = v0; }
            StartError::Bind { address, source } => { let _: SocketAddr = address; let _: std::io::Error = source; }
            StartError::Page(v0) => { let _: PageError = v0; }
            StartError::Redis(v0) => { let _: RedisError = v0; }
            StartError::NotTheStore => {}
            StartError::Security(v0) => { let _: SecurityError = v0; }
            StartError::Thread(v0) => { let _: std::io::Error = v0; }
        }
    } }
    { fn f(a: &StartError) { let _: Option<Reason> = <StartError>::reason(a); } }
    { fn f(a: &StartError) { let _: Exit = <StartError>::exit(a); } }
    { fn f(a: StartError) -> impl Send + Sync + Debug + std::error::Error + Display + From<ConfigError> + From<LogError> + From<SettingsError> + From<GroupError> + From<PageError> + From<RedisError> + From<SecurityError> + From<Reason> { a } }
    { fn f(a: ServerId, b: Vec<(u16, Record<Payload>)>, c: Vec<(u16, Content)>) { let _: Disk = <Disk>::new(a, b, c); } }
    { fn f(a: Disk, b: Incarnation) { let _: Disk = <Disk>::of_incarnation(a, b); } }
    { fn f(a: Disk) -> impl Send + Sync + Debug { a } }
    { fn f(a: GroupSalvage) {
        let _: Slot = a.certain;
        let _: Slot = a.last;
        let _: bool = a.has_quorum;
    } }
    { fn f(a: GroupSalvage) -> impl Send + Sync + Clone + Copy + Debug { a } }
    { fn f<S>(a: Left<S>) {
        let Left { machine: _, certain: _, last: _ } = a;
        let _: S = a.machine;
        let _: Slot = a.certain;
        let _: Slot = a.last;
    } }
    { fn f<S>(a: Left<S>) -> impl Send where S: Send { a } }
    { fn f<S>(a: Left<S>) -> impl Sync where S: Sync { a } }
    { fn f<S: Debug>(a: Left<S>) -> impl Debug { a } }
    { fn f(a: RefoundError) {
        match a {
            RefoundError::Log(v0) => { let _: LogError = v0; }
            RefoundError::Settings(v0) => { let _: SettingsError = v0; }
            RefoundError::Open(v0) => { let _: PathBuf = v0; }
            RefoundError::Apart { first, ours, other, theirs } => { let _: PathBuf = first; let _: Identity = ours; let _: PathBuf = other; let _: Identity = theirs; }
            RefoundError::Empty => {}
            RefoundError::NoStart(v0) => { let _: u16 = v0; }
            RefoundError::State(v0) => { let _: NotASnapshot = v0; }
        }
    } }
    { fn f(a: RefoundError) -> impl Send + Sync + Debug + std::error::Error + Display + From<LogError> + From<SettingsError> + From<NotASnapshot> { a } }
    { fn f(a: leasehold_node::backup::Error) -> impl From<RefoundError> { a } }
    { fn f(a: Salvage) {
        let _: Store = a.store;
        let _: BTreeMap<GroupId, GroupSalvage> = a.groups;
        let _: bool = a.is_one_state;
        let _: Vec<String> = a.warnings;
    } }
    { fn f(a: Salvage) -> impl Send + Sync + Debug { a } }
    { fn f(a: &Survivors) { let _: Result<Salvage, RefoundError> = <Survivors>::store(a); } }
    { fn f(a: &[PathBuf]) { let _: Result<Survivors, RefoundError> = <Survivors>::read(a); } }
    { fn f(a: Settings, b: Vec<Disk>) { let _: Survivors = <Survivors>::of(a, b); } }
    { fn f(a: &Survivors) { let _: u16 = <Survivors>::groups(a); } }
    { fn f(a: &Survivors, b: u16) { let _: bool = <Survivors>::have(a, b); } }
    { fn f<S: StateMachine>(a: &Survivors, b: u16, c: Option<&Foundation>, d: S) { let _: Result<Left<S>, RefoundError> = <Survivors>::group::<S>(a, b, c, d); } }
    { fn f(a: Survivors) -> impl Send + Sync + Debug { a } }
}
