// Every public item of `leasehold` in a release that no later list uses alike. Written by `ci/releases.sh record`; never edit it.

use leasehold::{Node};
use leasehold::client::{Client, ClientError, Destination, Operation, REQUEST_BYTES_MAX, Stale, StoreClient, TIMEOUT, Watch};
use leasehold::clock::{BootClock, Clock, NANOS_PER_MILLI, Pace, Rates};
use leasehold::config::{DEFAULT_CLUSTER, DEFAULT_DATAGRAM_BYTES, NodeConfig, RedisClient, RedisTls, SecurityError, ServerKeys, Warning};
use leasehold::data::{BeginError, Recover, Recovered};
use leasehold::exit::{Exit, Failure};
use leasehold::generation::{Generation};
use leasehold::handlers::{Rules};
use leasehold::host::{Applied, Diverged, Done, NodeError};
use leasehold::kv::{Action, Condition, Entry, GROUPS_MAX, Guard, Key, Lifetime, Prepare, Question, Reply, STEPS_MAX, Step, Store, Tick};
use leasehold::load::{CLIENTS_PER_SOCKET, Load, Measured, Traced};
use leasehold::members::{Contact, Contacts, Foundation, Members};
use leasehold::names::{Address, HostName, LookUpError, NotAnAddress, Resolver};
use leasehold::node::{GROUP, Handle, Notice, StartError};
use leasehold::page::{Page, PageError};
use leasehold::payload::{Payload};
use leasehold::redis::{Arguments, Cursors, Frame, RedisError};
use leasehold::refound::{Left, RefoundError, Survivors};
use leasehold::rng::{Rng};
use leasehold::server::{FencedOff, GroupError, Server, Setup, SnapshotPolicy, Stopped};
use leasehold::settings::{Settings};
use leasehold::sim::{Class, Fault, FaultCounts, Findings, Plan};
use leasehold::spec::{Config, ConfigError, Durable, Epoch, Incarnation, LocalTime, Membership, Paxos, Record, ServerId, ServerSet, SessionId, Slot,
    Snapshot, Span, Timer, Update, View};
use leasehold::spec::shard::{GroupId, Move, Partition, TransactionId};
use leasehold::state_machine::{NotASnapshot, StateMachine};
use leasehold::status::{Counters, Health, RecoveryProgress, Stage, Standing, Status};
use leasehold::storage::{SnapshotError, Storage, StorageError, WrittenSnapshot};
use leasehold::storage::identity::{Identity};
use leasehold::storage::snapshot::{Content, HEADER_BYTES, Unusable, VERSION};
use leasehold::storage::wal::{Damage, DamagedRange, Examination, Holder, Log, LogError, LogOptions, Opened, SegmentState, SegmentSummary,
    SettingsError, SnapshotSummary, TornTail};
use leasehold::telemetry::{BOUNDS_S, Drops, EVENTS_MAX, Echo, EventCounts, Events, Heartbeat, LatestReport, LoggedEvent, PeerReport, Reason, Report,
    Work};
use leasehold::testbed::{FreshKeys, LocalServers};
use leasehold::timers::{Timers};
use leasehold::trace::{Directory, LEASE_TOLERANCE, Out, Unreadable, Verifier, Violation};
use leasehold::wire::{Answer, Ask, Edition, Fenced, LogExtent, PeerMessage, Response, SnapshotAsk, SnapshotPiece, StateHash};
use leasehold_transport::{ClientKeys, Credentials, DropReason, KeyFileError, Network, PublicKey, Role, Socket};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap};
use std::fmt::{Debug, Display};
use std::hash::{Hash};
use std::net::{SocketAddr};
use std::ops::{Deref};
use std::path::{Path, PathBuf};
use std::process::{Child, ExitCode};
use std::str::{FromStr};
use std::sync::{Arc};
use std::sync::atomic::{AtomicBool};
use std::time::{Duration};

fn paths() {
    { use leasehold::{Node, client, clock, config, data, exit, generation, handlers, host, kv, load, members, names, node, page, payload, pending, redis,
        refound, rng, server, settings, sim, spec, state_machine, status, storage, telemetry, testbed, timers, trace, wire}; }
    { use leasehold::client::{Client, ClientError, Destination, Event, Operation, Outcome, Pending, REQUEST_BYTES_MAX, Session, Stale, StoreClient,
        TIMEOUT, Watch, groups, poll_group, poll_status, settings, successor}; }
    { use leasehold::config::{DEFAULT_CLUSTER, DEFAULT_DATAGRAM_BYTES, LoadError, NodeConfig, RedisClient, RedisTls, SecurityError, ServerKeys, Warning,
        datagram_bytes_between}; }
    { use leasehold::kv::{Action, Change, Condition, Entry, GROUPS_MAX, Guard, Key, Lifetime, Outcome, Prepare, Question, Reply, STEPS_MAX, Step, Store,
        Tick, end_all, partition_of}; }
    { use leasehold::load::{CLIENTS_PER_SOCKET, Load, LoadError, Measured, Traced, run}; }
    { use leasehold::pending::{Pending}; }
    { use leasehold::refound::{Left, RefoundError, Survivors}; }
    { use leasehold::server::{FencedOff, GroupError, Server, Setup, SnapshotPolicy, Stopped}; }
    { use leasehold::sim::{Class, Fault, FaultCounts, Findings, Plan}; }
    { use leasehold::spec::{Change, Command, Config, ConfigError, Delivery, DiskLoss, Durable, Effect, Effects, Entry, Epoch, Grant, History, Incarnation,
        Input, Leading, Lease, LocalTime, Membership, Message, Outcome, ParkedRead, Paxos, Phase, PreVotes, Preparing, Proposal, ReadId, Record,
        Recovering, RecoveryRound, Refusal, Repairing, Replica, Report, Reported, RequestId, Role, Round, Rules, SERVERS_MAX, ServerId, ServerSet,
        SessionId, Sessions, Slot, Slots, Snapshot, Span, Timer, Update, Value, View, When, merge, rules, shard}; }
    { use leasehold::state_machine::{NotASnapshot, StateMachine}; }
    { use leasehold::status::{Counters, Health, RecoveryProgress, Stage, Standing, Status, Verdict}; }
    { use leasehold::storage::{SnapshotError, Storage, StorageError, WrittenSnapshot, checkpoint, identity, snapshot, wal}; }
    { use leasehold::storage::snapshot::{Content, HEADER_BYTES, Unusable, VERSION, header, read}; }
    { use leasehold::storage::wal::{Damage, DamagedRange, Examination, Holder, Identity, Log, LogError, LogOptions, Opened, SegmentState, SegmentSummary,
        SettingsError, SnapshotSummary, TornTail, examine, set_aside}; }
    { use leasehold::telemetry::{BOUNDS_S, Drops, EVENTS_MAX, Echo, Event, EventCounts, Events, Heartbeat, Histogram, LatestReport, LoggedEvent,
        PeerReport, Reason, Report, Work}; }
    { use leasehold::testbed::{FreshKeys, LocalServers, free_addresses, processor_time}; }
}

fn items() {
    { fn f(a: &NodeConfig) { let _: Result<(), StartError> = <Node>::check(a); } }
    { fn f<S>(a: &NodeConfig, b: S) where S: StateMachine + Send + 'static { let _: Result<Node, StartError> = <Node>::start::<S>(a, b); } }
    { fn f<S>(a: &NodeConfig, b: S, c: impl FnMut(&Notice) + Send + 'static) where S: StateMachine + Send + 'static { let _: Result<Node, StartError> = <Node>::start_with::<S>(a, b, c); } }
    { fn f<S>(a: &NodeConfig, b: impl FnMut(u16) -> S + Send + 'static, c: impl FnMut(&Notice) + Send + 'static) where S: StateMachine + Send + 'static { let _: Result<Node, StartError> = <Node>::start_groups::<S>(a, b, c); } }
    { fn f(a: &Node) { let _: SocketAddr = <Node>::address(a); } }
    { fn f(a: &Node) { let _: Option<SocketAddr> = <Node>::page(a); } }
    { fn f(a: &Node) { let _: Option<SocketAddr> = <Node>::redis(a); } }
    { fn f(a: &Node) { let _: Handle = <Node>::handle(a); } }
    { fn f(a: &Node) { let _: bool = <Node>::is_finished(a); } }
    { fn f(a: Node) { let _: Result<(), Stopped> = <Node>::stop(a); } }
    { fn f(a: Node) -> impl Send + Sync + Debug + Deref { a } }
    { fn f(a: &Destination) { let _: std::io::Result<Client> = <Client>::connect(a); } }
    { fn f(a: &Client, b: Duration) { let _: Client = <Client>::with_timeout(a, b); } }
    { fn f(a: &Client) { let _: Duration = <Client>::timeout(a); } }
    { fn f(a: &Client, b: u16) { let _: Client = <Client>::in_group(a, b); } }
    { fn f(a: &Client) { let _: StoreClient = <Client>::store(a); } }
    { fn f(a: &Client, b: impl AsRef<[u8]>) { let _: leasehold::client::Pending<(Slot, Vec<u8>)> = <Client>::propose(a, b); } }
    { fn f(a: &Client, b: impl AsRef<[u8]>) { let _: leasehold::client::Pending<Vec<u8>> = <Client>::read(a, b); } }
    { fn f(a: &Client, b: impl AsRef<[u8]>) { let _: leasehold::client::Pending<(Slot, Vec<u8>)> = <Client>::read_as_of(a, b); } }
    { fn f(a: &Client, b: impl AsRef<[u8]>, c: Address) { let _: leasehold::client::Pending<Vec<u8>> = <Client>::read_at(a, b, c); } }
    { fn f(a: &Client, b: impl AsRef<[u8]>, c: Option<Address>) { let _: leasehold::client::Pending<Stale> = <Client>::read_stale(a, b, c); } }
    { fn f(a: &Client, b: Slot) { let _: Watch = <Client>::watch(a, b); } }
    { fn f(a: &Client, b: ServerId) { let _: leasehold::client::Pending<()> = <Client>::transfer(a, b); } }
    { fn f(a: &Client) { let _: leasehold::client::Pending<Members> = <Client>::members(a); } }
    { fn f(a: &Client, b: leasehold::spec::Change) { let _: leasehold::client::Pending<()> = <Client>::change_members(a, b); } }
    { fn f(a: Client) -> impl Send + Sync + Clone + Debug { a } }
    { fn f(a: ClientError) {
        match a {
            ClientError::OutcomeUnknown(v0) => { let _: Duration = v0; }
            ClientError::SessionLost => {}
            ClientError::NoAnswer(v0) => { let _: Duration = v0; }
            ClientError::TooLong { bytes, max, .. } => { let _: usize = bytes; let _: usize = max; }
            ClientError::TransferUnknown(v0) => { let _: Duration = v0; }
            ClientError::ChangeUnknown(v0) => { let _: Duration = v0; }
            ClientError::Superseded => {}
            ClientError::NoOperator => {}
            ClientError::NotTheseMembers(v0) => { let _: leasehold::spec::Refusal = v0; }
            ClientError::Compacted { asked, first, .. } => { let _: Slot = asked; let _: Slot = first; }
            ClientError::Removed(v0) => { let _: Slot = v0; }
            ClientError::NoSuccessor => {}
            ClientError::Forbidden => {}
            ClientError::Refused(v0) => { let _: leasehold_transport::Refusal = v0; }
            ClientError::Unexpected => {}
            ClientError::Io(v0) => { let _: std::io::Error = v0; }
            ClientError::Closed => {}
            _ => {}
        }
    } }
    { fn f(a: ClientError) -> impl Send + Sync + Debug + std::error::Error + Display + From<std::io::Error> { a } }
    { fn f(a: Destination) {
        let _: u64 = a.cluster;
        let _: u16 = a.groups;
        let _: Vec<Address> = a.servers;
        let _: Resolver = a.resolver;
        let _: usize = a.datagram_bytes;
        let _: Option<Credentials> = a.credentials;
    } }
    { fn f(a: Destination) -> impl Send + Sync + Clone + Debug { a } }
    { fn f(a: leasehold::client::Event) {
        let _: Slot = a.slot;
        let _: leasehold::spec::Command<Payload> = a.command;
        let _: bool = a.applied;
    } }
    { fn f(a: leasehold::client::Event) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: leasehold::client::Event) -> impl Deserialize<'de> { a } }
    { fn f(a: Operation) {
        match a {
            Operation::Propose(v0) => { let _: Payload = v0; }
            Operation::Read(v0) => { let _: Payload = v0; }
            Operation::ReadHere(v0) => { let _: Payload = v0; }
            Operation::ReadStale(v0) => { let _: Payload = v0; }
            Operation::Since(v0) => { let _: Slot = v0; }
            Operation::Transfer(v0) => { let _: Option<ServerId> = v0; }
            Operation::Members => {}
            Operation::Change(v0) => { let _: leasehold::spec::Change = v0; }
            _ => {}
        }
    } }
    { fn f(a: Operation) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    { fn f(a: leasehold::client::Outcome) {
        match a {
            leasehold::client::Outcome::Applied { slot, result, .. } => { let _: Slot = slot; let _: Payload = result; }
            leasehold::client::Outcome::Value { value, as_of, .. } => { let _: Payload = value; let _: Slot = as_of; }
            leasehold::client::Outcome::Since(v0) => { let _: Vec<leasehold::client::Event> = v0; }
            leasehold::client::Outcome::Compacted(v0) => { let _: Slot = v0; }
            leasehold::client::Outcome::Transferred(v0) => { let _: ServerId = v0; }
            leasehold::client::Outcome::NoSuccessor => {}
            leasehold::client::Outcome::SessionLost => {}
            leasehold::client::Outcome::Forbidden => {}
            leasehold::client::Outcome::Members(v0) => { let _: Box<Members> = v0; }
            leasehold::client::Outcome::Changed => {}
            leasehold::client::Outcome::Superseded => {}
            leasehold::client::Outcome::Refused(v0) => { let _: leasehold::spec::Refusal = v0; }
            leasehold::client::Outcome::Removed(v0) => { let _: Slot = v0; }
            _ => {}
        }
    } }
    { fn f(a: leasehold::client::Outcome) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    let _: usize = REQUEST_BYTES_MAX;
    { fn f(a: Vec<SocketAddr>, b: Rng) { let _: leasehold::client::Session = <leasehold::client::Session>::new(a, b); } }
    { fn f(a: &mut leasehold::client::Session, b: Operation, c: LocalTime) { let _: () = <leasehold::client::Session>::begin(a, b, c); } }
    { fn f(a: &leasehold::client::Session) { let _: Option<&Operation> = <leasehold::client::Session>::unsettled(a); } }
    { fn f(a: &leasehold::client::Session) { let _: SocketAddr = <leasehold::client::Session>::target(a); } }
    { fn f(a: &mut leasehold::client::Session, b: SocketAddr) { let _: () = <leasehold::client::Session>::prefer(a, b); } }
    { fn f(a: &mut leasehold::client::Session, b: LocalTime) { let _: () = <leasehold::client::Session>::rotate(a, b); } }
    { fn f(a: &mut leasehold::client::Session) { let _: () = <leasehold::client::Session>::give_up(a); } }
    { fn f(a: &leasehold::client::Session) { let _: Option<LocalTime> = <leasehold::client::Session>::next_send(a); } }
    { fn f(a: &mut leasehold::client::Session, b: LocalTime) { let _: Option<(SocketAddr, leasehold::wire::Request)> = <leasehold::client::Session>::poll(a, b); } }
    { fn f(a: &mut leasehold::client::Session, b: Response, c: LocalTime) { let _: Option<leasehold::client::Outcome> = <leasehold::client::Session>::on_response(a, b, c); } }
    { fn f(a: leasehold::client::Session) -> impl Send + Sync + Debug { a } }
    { fn f(a: Stale) {
        let _: Vec<u8> = a.value;
        let _: Slot = a.as_of;
        let _: SocketAddr = a.server;
    } }
    { fn f(a: Stale) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    { fn f(a: &StoreClient, b: impl AsRef<[u8]>) { let _: leasehold::client::Pending<Option<Vec<u8>>> = <StoreClient>::get(a, b); } }
    { fn f(a: &StoreClient, b: impl AsRef<[u8]>, c: impl AsRef<[u8]>) { let _: leasehold::client::Pending<()> = <StoreClient>::put(a, b, c); } }
    { fn f(a: &StoreClient, b: impl AsRef<[u8]>, c: impl AsRef<[u8]>) { let _: leasehold::client::Pending<Option<Vec<u8>>> = <StoreClient>::put_if_absent(a, b, c); } }
    { fn f(a: &StoreClient, b: impl AsRef<[u8]>, c: impl AsRef<[u8]>, d: impl AsRef<[u8]>) { let _: leasehold::client::Pending<bool> = <StoreClient>::swap(a, b, c, d); } }
    { fn f(a: &StoreClient, b: impl AsRef<[u8]>) { let _: leasehold::client::Pending<bool> = <StoreClient>::delete(a, b); } }
    { fn f(a: &StoreClient, b: impl AsRef<[u8]>, c: impl AsRef<[u8]>) { let _: leasehold::client::Pending<bool> = <StoreClient>::delete_if_equal(a, b, c); } }
    { fn f(a: &StoreClient, b: Vec<Step>) { let _: leasehold::client::Pending<(Slot, Vec<leasehold::kv::Outcome>)> = <StoreClient>::steps(a, b); } }
    { fn f(a: &StoreClient, b: leasehold::kv::Change) { let _: leasehold::client::Pending<(Slot, Reply)> = <StoreClient>::change(a, b); } }
    { fn f(a: &StoreClient, b: Vec<Step>) { let _: leasehold::client::Pending<Vec<leasehold::kv::Outcome>> = <StoreClient>::read(a, b); } }
    { fn f(a: &StoreClient) { let _: Duration = <StoreClient>::timeout(a); } }
    { fn f(a: &StoreClient, b: &[u8]) { let _: Client = <StoreClient>::of_key(a, b); } }
    { fn f(a: &StoreClient) { let _: _ = <StoreClient>::shards(a); } }
    { fn f(a: &StoreClient, b: GroupId, c: &[u8]) { let _: bool = <StoreClient>::is_in(a, b, c); } }
    { fn f(a: &StoreClient) { let _: _ = <StoreClient>::freeze(a); } }
    { fn f() { let _ = <StoreClient>::thaw; } }
    { fn f(a: &StoreClient) { let _: leasehold::client::Pending<Vec<GroupId>> = <StoreClient>::partitions(a); } }
    { fn f(a: &StoreClient, b: Option<ServerSet>) { let _: leasehold::client::Pending<Option<GroupId>> = <StoreClient>::add_group(a, b); } }
    { fn f(a: &StoreClient, b: GroupId) { let _: leasehold::client::Pending<bool> = <StoreClient>::remove_group(a, b); } }
    { fn f(a: &StoreClient, b: GroupId) { let _: bool = <StoreClient>::is_closed(a, b); } }
    { fn f(a: &StoreClient, b: Vec<Partition>, c: Move) { let _: leasehold::client::Pending<bool> = <StoreClient>::move_partitions(a, b, c); } }
    { fn f(a: StoreClient) -> impl Send + Sync + Clone + Debug { a } }
    let _: Duration = TIMEOUT;
    { fn f(a: &Watch) { let _: Slot = <Watch>::next_slot(a); } }
    { fn f(a: &mut Watch, b: Duration) { let _: Result<Option<leasehold::client::Event>, ClientError> = <Watch>::next_within(a, b); } }
    { fn f(a: Watch) -> impl Send + Sync + Debug { a } }
    { fn f(a: &Destination, b: Duration) { let _: std::io::Result<Option<Vec<u16>>> = leasehold::client::groups(a, b); } }
    { fn f(a: &Destination, b: u16, c: Duration) { let _: std::io::Result<Vec<(Address, Option<Status>)>> = leasehold::client::poll_group(a, b, c); } }
    { fn f(a: &Destination, b: Duration) { let _: std::io::Result<Vec<(Address, Option<Status>)>> = leasehold::client::poll_status(a, b); } }
    { fn f(a: &Destination, b: Duration) { let _: std::io::Result<Option<Settings>> = leasehold::client::settings(a, b); } }
    { fn f<'a>(a: impl IntoIterator<Item = &'a Status>) { let _: Option<ServerId> = leasehold::client::successor(a); } }
    { fn f(a: BootClock) -> impl Send + Sync + Clone + Copy + Default + Debug + Clock { a } }
    { struct Own<Inner>(Inner);
      impl<Inner: Clock> Clock for Own<Inner> {
        fn now(self: &Self) -> LocalTime { loop {} }
        fn wall(self: &Self) -> i64 { loop {} }
        fn both(self: &Self) -> (LocalTime, i64) { loop {} }
    } }
    let _: i64 = NANOS_PER_MILLI;
    { fn f(a: Pace) {
        match a {
            Pace::Faster => {}
            Pace::Slower => {}
            _ => {}
        }
    } }
    { fn f(a: Pace) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Serialize { a } }
    { fn f(a: Rates) {
        let _: i64 = a.least_ppm;
        let _: i64 = a.most_ppm;
    } }
    { fn f(a: Rates) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Serialize { a } }
    { fn f(a: i64) { let _: Span = leasehold::clock::millis(a); } }
    { fn f(a: Span) { let _: Duration = leasehold::clock::to_duration(a); } }
    { fn f(a: Span) { let _: f64 = leasehold::clock::to_millis(a); } }
    let _: u64 = DEFAULT_CLUSTER;
    let _: usize = DEFAULT_DATAGRAM_BYTES;
    { fn f(a: leasehold::config::LoadError) {
        match a {
            leasehold::config::LoadError::Founders { path, founders, servers, .. } => { let _: PathBuf = path; let _: u8 = founders; let _: usize = servers; }
            leasehold::config::LoadError::Read { path, source, .. } => { let _: PathBuf = path; let _: std::io::Error = source; }
            leasehold::config::LoadError::Parse { path, source, .. } => { let _: PathBuf = path; let _: _ = source; }
            leasehold::config::LoadError::NotAServers { path, key, .. } => { let _: PathBuf = path; let _: &'static str = key; }
            _ => {}
        }
    } }
    { fn f(a: leasehold::config::LoadError) -> impl Send + Sync + Debug + std::error::Error + Display { a } }
    { fn f(a: NodeConfig) {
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
        let _: Option<PathBuf> = a.trace;
        let _: Option<PathBuf> = a.key;
        let _: Vec<PathBuf> = a.secret;
        let _: Vec<ServerKeys> = a.server_keys;
        let _: Vec<ClientKeys> = a.clients;
        let _: bool = a.insecure;
        let _: Resolver = a.resolver;
    } }
    { fn f(a: &NodeConfig) { let _: Vec<Warning> = <NodeConfig>::warnings(a); } }
    { fn f(a: u8, b: PathBuf, c: Vec<SocketAddr>) { let _: NodeConfig = <NodeConfig>::new(a, b, c); } }
    { fn f(a: &NodeConfig) { let _: usize = <NodeConfig>::datagram_bytes(a); } }
    { fn f(a: &NodeConfig) { let _: Settings = <NodeConfig>::settings(a); } }
    { fn f(a: &NodeConfig) { let _: SnapshotPolicy = <NodeConfig>::snapshots(a); } }
    { fn f(a: &Path) { let _: Result<NodeConfig, leasehold::config::LoadError> = <NodeConfig>::load(a); } }
    { fn f(a: &Path) { let _: Result<NodeConfig, leasehold::config::LoadError> = <NodeConfig>::load_for_client(a); } }
    { fn f(a: &NodeConfig) { let _: Option<SocketAddr> = <NodeConfig>::bind_address(a); } }
    { fn f(a: &NodeConfig) { let _: Vec<Option<SocketAddr>> = <NodeConfig>::addresses(a); } }
    { fn f(a: &NodeConfig) { let _: Result<Option<Credentials>, SecurityError> = <NodeConfig>::credentials(a); } }
    { fn f(a: &NodeConfig, b: Option<&Path>) { let _: Result<Destination, SecurityError> = <NodeConfig>::destination(a, b); } }
    { fn f(a: &NodeConfig) { let _: bool = <NodeConfig>::is_clients(a); } }
    { fn f(a: &NodeConfig) { let _: Result<Config, ConfigError> = <NodeConfig>::protocol(a); } }
    { fn f(a: NodeConfig) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    { fn f<'de>(a: NodeConfig) -> impl Deserialize<'de> { a } }
    { fn f(a: RedisClient) {
        let _: String = a.name;
        let _: Role = a.role;
    } }
    { fn f(a: &RedisClient, b: &[u8]) { let _: bool = <RedisClient>::has_password(a, b); } }
    { fn f(a: RedisClient) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    { fn f<'de>(a: RedisClient) -> impl Deserialize<'de> { a } }
    { fn f(a: RedisTls) {
        let _: PathBuf = a.certificate;
        let _: PathBuf = a.key;
    } }
    { fn f(a: RedisTls) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    { fn f<'de>(a: RedisTls) -> impl Deserialize<'de> { a } }
    { fn f(a: SecurityError) {
        match a {
            SecurityError::File(v0) => { let _: KeyFileError = v0; }
            SecurityError::Missing(v0) => { let _: &'static str = v0; }
            SecurityError::ServerKeys { keys, servers, .. } => { let _: usize = keys; let _: usize = servers; }
            SecurityError::KeyCount(v0) => { let _: String = v0; }
            SecurityError::SharedKey(v0, v1) => { let _: String = v0; let _: String = v1; }
            SecurityError::NotMine { path, server, public, .. } => { let _: PathBuf = path; let _: u8 = server; let _: PublicKey = public; }
            SecurityError::NotLoopback(v0) => { let _: Address = v0; }
            SecurityError::Contradiction(v0) => { let _: &'static str = v0; }
            _ => {}
        }
    } }
    { fn f(a: SecurityError) -> impl Send + Sync + Debug + std::error::Error + Display + From<KeyFileError> { a } }
    { fn f(a: StartError) -> impl From<SecurityError> { a } }
    { fn f(a: ServerKeys) {
        let _: Vec<PublicKey> = a.0;
    } }
    { fn f(a: ServerKeys) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    { fn f<'de>(a: ServerKeys) -> impl Deserialize<'de> { a } }
    { fn f(a: Warning) {
        let _: &'static str = a.key;
        let _: String = a.reason;
    } }
    { fn f(a: Warning) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    { fn f(a: &[Address]) { let _: usize = leasehold::config::datagram_bytes_between(a); } }
    { fn f(a: BeginError) {
        match a {
            BeginError::Config(v0) => { let _: ConfigError = v0; }
            BeginError::Log(v0) => { let _: LogError = v0; }
            BeginError::Alone => {}
            BeginError::TooHigh(v0) => { let _: Incarnation = v0; }
            BeginError::Whole { path, records, .. } => { let _: PathBuf = path; let _: usize = records; }
            _ => {}
        }
    } }
    { fn f(a: &BeginError) { let _: Exit = <BeginError>::exit(a); } }
    { fn f(a: BeginError) -> impl Send + Sync + Debug + std::error::Error + Display + From<ConfigError> + From<LogError> { a } }
    { fn f(a: Recover) {
        let _: Incarnation = a.at_least;
        let _: bool = a.force;
    } }
    { fn f(a: Recover) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug { a } }
    { fn f(a: Recovered) {
        let _: Incarnation = a.incarnation;
        let _: Option<PathBuf> = a.set_aside;
    } }
    { fn f(a: Recovered) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    { fn f(a: &NodeConfig) { let _: Result<(), BeginError> = leasehold::data::init(a); } }
    { fn f(a: &NodeConfig, b: Recover) { let _: Result<Recovered, BeginError> = leasehold::data::recover(a, b); } }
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
            _ => {}
        }
    } }
    { fn f(a: &LogError) { let _: Exit = <Exit>::of_log(a); } }
    { fn f(a: Exit) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug { a } }
    { fn f(a: ExitCode) -> impl From<Exit> { a } }
    { fn f(a: Failure) {
        let _: Exit = a.exit;
        let _: String = a.message;
    } }
    { fn f(a: Exit, b: impl Display) { let _: Failure = <Failure>::new(a, b); } }
    { fn f(a: impl Display) { let _: Failure = <Failure>::runtime(a); } }
    { fn f(a: impl Display) { let _: Failure = <Failure>::usage(a); } }
    { fn f(a: &std::io::Error) { let _: Failure = <Failure>::stdout(a); } }
    { fn f(a: Failure) -> impl Send + Sync + Debug + std::error::Error + Display { a } }
    { fn f(a: &impl Display) { let _: Result<(), Failure> = leasehold::exit::print(a); } }
    { fn f() { let _: Incarnation = <Generation>::INCARNATION_MAX; } }
    { fn f(a: Incarnation, b: u64) { let _: Generation = <Generation>::new(a, b); } }
    { fn f(a: u64) { let _: Generation = <Generation>::of_number(a); } }
    { fn f(a: Generation) { let _: u64 = <Generation>::number(a); } }
    { fn f(a: Generation) { let _: Incarnation = <Generation>::incarnation(a); } }
    { fn f(a: Generation) { let _: u64 = <Generation>::boots(a); } }
    { fn f(a: Generation) -> impl Send + Sync + Clone + Copy + Default + PartialEq + Eq + PartialOrd + Ord + Hash + Debug + Serialize + Display { a } }
    { fn f<'de>(a: Generation) -> impl Deserialize<'de> { a } }
    let _ = |a: &leasehold::handlers::Replica| { let _: &leasehold::spec::Replica<Payload, Rules> = a; };
    let _ = |a: &Rules| { let _: &Paxos = a; };
    { fn f() { let _: Rules = leasehold::handlers::rules(); } }
    let _ = |a: &Applied| { let _: &(Slot, Vec<u8>) = a; };
    { fn f(a: Diverged) {
        let _: u16 = a.group;
        let _: Slot = a.slot;
        let _: u64 = a.own;
        let _: String = a.others;
    } }
    { fn f(a: Diverged) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + std::error::Error + Display { a } }
    { fn f(a: Stopped) -> impl From<Diverged> { a } }
    { fn f(a: NodeError) {
        match a {
            NodeError::OutcomeUnknown => {}
            NodeError::Stopped => {}
            NodeError::Removed => {}
            NodeError::Busy => {}
            NodeError::TooLong { bytes, max, .. } => { let _: usize = bytes; let _: usize = max; }
            _ => {}
        }
    } }
    { fn f(a: NodeError) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + std::error::Error + Display { a } }
    { fn f<B>(a: Action<B>) {
        match a {
            Action::Get => {}
            Action::Look => {}
            Action::Put { value, lifetime, .. } => { let _: B = value; let _: Lifetime = lifetime; }
            Action::Delete => {}
            Action::Add(v0) => { let _: i64 = v0; }
            Action::Append(v0) => { let _: B = v0; }
            Action::Live(v0) => { let _: Lifetime = v0; }
            _ => {}
        }
    } }
    { fn f<B>(a: Action<B>) -> impl Send where B: Send { a } }
    { fn f<B>(a: Action<B>) -> impl Sync where B: Sync { a } }
    { fn f<B: Clone>(a: Action<B>) -> impl Clone { a } }
    { fn f<B: PartialEq>(a: Action<B>) -> impl PartialEq { a } }
    { fn f<B: Eq>(a: Action<B>) -> impl Eq { a } }
    { fn f<B: Hash>(a: Action<B>) -> impl Hash { a } }
    { fn f<B: Debug>(a: Action<B>) -> impl Debug { a } }
    { fn f<B>(a: Action<B>) -> impl Serialize where B: AsRef<[u8]> { a } }
    { fn f<'de, B>(a: Action<B>) -> impl Deserialize<'de> where B: From<&'de [u8]> { a } }
    { fn f<B>(a: leasehold::kv::Change<B>) {
        match a {
            leasehold::kv::Change::Put { key, value, .. } => { let _: B = key; let _: B = value; }
            leasehold::kv::Change::Delete { key, .. } => { let _: B = key; }
            leasehold::kv::Change::Swap { key, expected, value, .. } => { let _: B = key; let _: B = expected; let _: B = value; }
            leasehold::kv::Change::PutIfAbsent { key, value, .. } => { let _: B = key; let _: B = value; }
            leasehold::kv::Change::DeleteIfEqual { key, expected, .. } => { let _: B = key; let _: B = expected; }
            leasehold::kv::Change::Transaction { guards, steps, .. } => { let _: Vec<Guard<B>> = guards; let _: Vec<Step<B>> = steps; }
            leasehold::kv::Change::Tick(v0) => { let _: Tick<B> = v0; }
            leasehold::kv::Change::Prepare(v0) => { let _: Prepare<B> = v0; }
            leasehold::kv::Change::End { id, commit, since, .. } => { let _: TransactionId = id; let _: bool = commit; let _: Slot = since; }
            leasehold::kv::Change::Forget(v0) => { let _: Vec<Slot> = v0; }
            leasehold::kv::Change::Found { group, foundation, .. } => { let _: GroupId = group; let _: Vec<u8> = foundation; }
            leasehold::kv::Change::Close(v0) => { let _: GroupId = v0; }
            leasehold::kv::Change::Remove { group, last, .. } => { let _: GroupId = group; let _: Slot = last; }
            _ => {}
        }
    } }
    { fn f(a: Vec<Step>) { let _: leasehold::kv::Change = <leasehold::kv::Change>::steps(a); } }
    { fn f(a: &leasehold::kv::Change) { let _: Vec<u8> = <leasehold::kv::Change>::encode(a); } }
    { fn f(a: &[u8]) { let _: Option<leasehold::kv::Change> = <leasehold::kv::Change>::decode(a); } }
    { fn f<B: AsRef<[u8]>>(a: &leasehold::kv::Change<B>, b: Vec<u8>) { let _: Vec<u8> = <leasehold::kv::Change<B>>::encode_into(a, b); } }
    { fn f<B: AsRef<[u8]>>(a: &leasehold::kv::Change<B>) { let _: _ = <leasehold::kv::Change<B>>::keys(a); } }
    { fn f<B>(a: leasehold::kv::Change<B>) -> impl Send where B: Send { a } }
    { fn f<B>(a: leasehold::kv::Change<B>) -> impl Sync where B: Sync { a } }
    { fn f<B: Clone>(a: leasehold::kv::Change<B>) -> impl Clone { a } }
    { fn f<B: PartialEq>(a: leasehold::kv::Change<B>) -> impl PartialEq { a } }
    { fn f<B: Eq>(a: leasehold::kv::Change<B>) -> impl Eq { a } }
    { fn f<B: Hash>(a: leasehold::kv::Change<B>) -> impl Hash { a } }
    { fn f<B: Debug>(a: leasehold::kv::Change<B>) -> impl Debug { a } }
    { fn f<B>(a: leasehold::kv::Change<B>) -> impl Serialize where B: AsRef<[u8]> { a } }
    { fn f<'de, B>(a: leasehold::kv::Change<B>) -> impl Deserialize<'de> where B: From<&'de [u8]> { a } }
    { fn f<B>(a: Condition<B>) {
        match a {
            Condition::Always => {}
            Condition::Exists => {}
            Condition::Absent => {}
            Condition::Equals(v0) => { let _: B = v0; }
            Condition::UnchangedSince(v0) => { let _: Slot = v0; }
            _ => {}
        }
    } }
    { fn f<B>(a: Condition<B>) -> impl Send where B: Send { a } }
    { fn f<B>(a: Condition<B>) -> impl Sync where B: Sync { a } }
    { fn f<B: Clone>(a: Condition<B>) -> impl Clone { a } }
    { fn f<B: PartialEq>(a: Condition<B>) -> impl PartialEq { a } }
    { fn f<B: Eq>(a: Condition<B>) -> impl Eq { a } }
    { fn f<B: Hash>(a: Condition<B>) -> impl Hash { a } }
    { fn f<B: Debug>(a: Condition<B>) -> impl Debug { a } }
    { fn f<B>(a: Condition<B>) -> impl Serialize where B: AsRef<[u8]> { a } }
    { fn f<'de, B>(a: Condition<B>) -> impl Deserialize<'de> where B: From<&'de [u8]> { a } }
    { fn f(a: Entry) {
        let _: Vec<u8> = a.value;
        let _: Slot = a.revision;
        let _: Option<u64> = a.lives_ms;
    } }
    { fn f(a: Entry) -> impl Send + Sync + Clone + Default + PartialEq + Eq + Hash + Debug + Serialize { a } }
    { fn f<'de>(a: Entry) -> impl Deserialize<'de> { a } }
    let _: u16 = GROUPS_MAX;
    { fn f<B>(a: Guard<B>) {
        let _: B = a.key;
        let _: Condition<B> = a.condition;
    } }
    { fn f<B>(a: Guard<B>) -> impl Send where B: Send { a } }
    { fn f<B>(a: Guard<B>) -> impl Sync where B: Sync { a } }
    { fn f<B: Clone>(a: Guard<B>) -> impl Clone { a } }
    { fn f<B: PartialEq>(a: Guard<B>) -> impl PartialEq { a } }
    { fn f<B: Eq>(a: Guard<B>) -> impl Eq { a } }
    { fn f<B: Hash>(a: Guard<B>) -> impl Hash { a } }
    { fn f<B: Debug>(a: Guard<B>) -> impl Debug { a } }
    { fn f<B>(a: Guard<B>) -> impl Serialize where B: AsRef<[u8]> { a } }
    { fn f<'de, B>(a: Guard<B>) -> impl Deserialize<'de> where B: From<&'de [u8]> { a } }
    { fn f<B>(a: Key<B>) {
        let _: B = a.0;
    } }
    { fn f<B>(a: Key<B>) -> impl Send where B: Send { a } }
    { fn f<B>(a: Key<B>) -> impl Sync where B: Sync { a } }
    { fn f<B: Clone>(a: Key<B>) -> impl Clone { a } }
    { fn f<B: PartialEq>(a: Key<B>) -> impl PartialEq { a } }
    { fn f<B: Eq>(a: Key<B>) -> impl Eq { a } }
    { fn f<B: Hash>(a: Key<B>) -> impl Hash { a } }
    { fn f<B: Debug>(a: Key<B>) -> impl Debug { a } }
    { fn f<B>(a: Key<B>) -> impl Serialize where B: AsRef<[u8]> { a } }
    { fn f<'de, B>(a: Key<B>) -> impl Deserialize<'de> where B: From<&'de [u8]> { a } }
    { fn f(a: Lifetime) {
        match a {
            Lifetime::Endless => {}
            Lifetime::Kept => {}
            Lifetime::Millis(v0) => { let _: u64 = v0; }
            Lifetime::MillisMore(v0) => { let _: u64 = v0; }
            _ => {}
        }
    } }
    { fn f(a: Lifetime) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Hash + Debug + Serialize { a } }
    { fn f<'de>(a: Lifetime) -> impl Deserialize<'de> { a } }
    { fn f(a: leasehold::kv::Outcome) {
        match a {
            leasehold::kv::Outcome::Done => {}
            leasehold::kv::Outcome::Found(v0) => { let _: Entry = v0; }
            leasehold::kv::Outcome::Number(v0) => { let _: i64 = v0; }
            leasehold::kv::Outcome::NotFound => {}
            leasehold::kv::Outcome::Unmet => {}
            leasehold::kv::Outcome::NotANumber => {}
            leasehold::kv::Outcome::TooLong => {}
            _ => {}
        }
    } }
    { fn f(a: leasehold::kv::Outcome) -> impl Send + Sync + Clone + PartialEq + Eq + Hash + Debug + Serialize { a } }
    { fn f<'de>(a: leasehold::kv::Outcome) -> impl Deserialize<'de> { a } }
    { fn f<B>(a: Prepare<B>) {
        let _: Option<TransactionId> = a.id;
        let _: Vec<GroupId> = a.others;
        let _: Vec<Guard<B>> = a.guards;
        let _: Vec<Step<B>> = a.steps;
        let _: Vec<(Partition, Move)> = a.moves;
        let _: Slot = a.above;
        let _: bool = a.freezes;
    } }
    { fn f<B>(a: Prepare<B>) -> impl Send where B: Send { a } }
    { fn f<B>(a: Prepare<B>) -> impl Sync where B: Sync { a } }
    { fn f<B: Clone>(a: Prepare<B>) -> impl Clone { a } }
    { fn f<B: PartialEq>(a: Prepare<B>) -> impl PartialEq { a } }
    { fn f<B: Eq>(a: Prepare<B>) -> impl Eq { a } }
    { fn f<B: Hash>(a: Prepare<B>) -> impl Hash { a } }
    { fn f<B: Debug>(a: Prepare<B>) -> impl Debug { a } }
    { fn f<B>(a: Prepare<B>) -> impl Serialize where B: AsRef<[u8]> { a } }
    { fn f<'de, B>(a: Prepare<B>) -> impl Deserialize<'de> where B: From<&'de [u8]> { a } }
    { fn f<B>(a: Prepare<B>) -> impl Default { a } }
    { fn f(a: Question) {
        match a {
            Question::Get { key, .. } => { let _: Vec<u8> = key; }
            Question::List { prefix, after, .. } => { let _: Vec<u8> = prefix; let _: Option<Vec<u8>> = after; }
            Question::Read(v0) => { let _: Vec<Step> = v0; }
            Question::Scan { prefix, after, max, values, .. } => { let _: Vec<u8> = prefix; let _: Option<Vec<u8>> = after; let _: u32 = max; let _: bool = values; }
            Question::Directory => {}
            Question::Decision(v0) => { let _: Slot = v0; }
            Question::Unfinished => {}
            Question::Partitions { partitions, after, .. } => { let _: Vec<Partition> = partitions; let _: Option<Vec<u8>> = after; }
            _ => {}
        }
    } }
    { fn f(a: &Question) { let _: Vec<u8> = <Question>::encode(a); } }
    { fn f(a: Question) -> impl Send + Sync + Clone + PartialEq + Eq + Hash + Debug + Serialize { a } }
    { fn f<'de>(a: Question) -> impl Deserialize<'de> { a } }
    { fn f(a: Reply) {
        match a {
            Reply::Created => {}
            Reply::Replaced => {}
            Reply::Deleted => {}
            Reply::Swapped => {}
            Reply::Found(v0) => { let _: Vec<u8> = v0; }
            Reply::NotFound => {}
            Reply::Malformed => {}
            Reply::Listed { entries, more, .. } => { let _: Vec<(Vec<u8>, Vec<u8>)> = entries; let _: bool = more; }
            Reply::Elsewhere { shards, .. } => { let _: u16 = shards; }
            Reply::Outcomes(v0) => { let _: Vec<leasehold::kv::Outcome> = v0; }
            Reply::Unmet(v0) => { let _: u32 = v0; }
            Reply::Apart { shards, .. } => { let _: u16 = shards; }
            Reply::TooMuch => {}
            Reply::Scanned { entries, more, total, .. } => { let _: Vec<(Vec<u8>, Entry)> = entries; let _: bool = more; let _: u64 = total; }
            Reply::Locked { id, since, .. } => { let _: TransactionId = id; let _: Slot = since; }
            Reply::Revised { revision, outcomes, .. } => { let _: Slot = revision; let _: Vec<leasehold::kv::Outcome> = outcomes; }
            Reply::Prepared { revision, outcomes, .. } => { let _: Slot = revision; let _: Vec<leasehold::kv::Outcome> = outcomes; }
            Reply::Decided(v0) => { let _: Option<bool> = v0; }
            Reply::Directory { initial_groups, groups, moved, version, closed, removed, .. } => { let _: u16 = initial_groups; let _: u16 = groups; let _: Vec<(Partition, GroupId)> = moved; let _: Slot = version; let _: Vec<GroupId> = closed; let _: Vec<GroupId> = removed; }
            Reply::Unfinished { prepared, committed, .. } => { let _: Vec<(TransactionId, Slot)> = prepared; let _: Vec<(Slot, Vec<GroupId>)> = committed; }
            _ => {}
        }
    } }
    { fn f(a: &[u8]) { let _: _ = <Reply>::decode(a); } }
    { fn f(a: Reply) -> impl Send + Sync + Clone + PartialEq + Eq + Hash + Debug + Serialize { a } }
    { fn f<'de>(a: Reply) -> impl Deserialize<'de> { a } }
    let _: usize = STEPS_MAX;
    { fn f<B>(a: Step<B>) {
        let _: B = a.key;
        let _: Condition<B> = a.condition;
        let _: Action<B> = a.action;
    } }
    { fn f(a: impl Into<Vec<u8>>, b: Action) { let _: Step = <Step>::new(a, b); } }
    { fn f(a: Step, b: Condition) { let _: Step = <Step>::only_if(a, b); } }
    { fn f<B>(a: &Step<B>) { let _: bool = <Step<B>>::only_reads(a); } }
    { fn f<B>(a: Step<B>) -> impl Send where B: Send { a } }
    { fn f<B>(a: Step<B>) -> impl Sync where B: Sync { a } }
    { fn f<B: Clone>(a: Step<B>) -> impl Clone { a } }
    { fn f<B: PartialEq>(a: Step<B>) -> impl PartialEq { a } }
    { fn f<B: Eq>(a: Step<B>) -> impl Eq { a } }
    { fn f<B: Hash>(a: Step<B>) -> impl Hash { a } }
    { fn f<B: Debug>(a: Step<B>) -> impl Debug { a } }
    { fn f<B>(a: Step<B>) -> impl Serialize where B: AsRef<[u8]> { a } }
    { fn f<'de, B>(a: Step<B>) -> impl Deserialize<'de> where B: From<&'de [u8]> { a } }
    { fn f(a: GroupId, b: u16) { let _: Store = <Store>::shard(a, b); } }
    { fn f<B: AsRef<[u8]>>(a: &mut Store, b: Slot, c: &leasehold::kv::Change<B>) { let _: Reply = <Store>::change::<B>(a, b, c); } }
    { fn f(a: &mut Store, b: Store, c: impl Fn(&[u8]) -> bool) { let _: () = <Store>::merge(a, b, c); } }
    { fn f(a: &Store) { let _: _ = <Store>::entries(a); } }
    { fn f(a: Store) -> impl Send + Sync + Clone + Default + PartialEq + Eq + Debug + StateMachine { a } }
    { fn f<B>(a: Tick<B>) {
        let _: ServerId = a.server;
        let _: Slot = a.after;
        let _: Span = a.passed;
        let _: Slot = a.seen;
        let _: Vec<Key<B>> = a.expired;
    } }
    { fn f<B>(a: Tick<B>) -> impl Send where B: Send { a } }
    { fn f<B>(a: Tick<B>) -> impl Sync where B: Sync { a } }
    { fn f<B: Clone>(a: Tick<B>) -> impl Clone { a } }
    { fn f<B: PartialEq>(a: Tick<B>) -> impl PartialEq { a } }
    { fn f<B: Eq>(a: Tick<B>) -> impl Eq { a } }
    { fn f<B: Hash>(a: Tick<B>) -> impl Hash { a } }
    { fn f<B: Debug>(a: Tick<B>) -> impl Debug { a } }
    { fn f<B>(a: Tick<B>) -> impl Serialize where B: AsRef<[u8]> { a } }
    { fn f<'de, B>(a: Tick<B>) -> impl Deserialize<'de> where B: From<&'de [u8]> { a } }
    { fn f(a: &mut BTreeMap<GroupId, Store>) { let _: () = leasehold::kv::end_all(a); } }
    { fn f(a: &[u8], b: u16) { let _: Partition = leasehold::kv::partition_of(a, b); } }
    let _: usize = CLIENTS_PER_SOCKET;
    { fn f(a: Load) {
        let _: usize = a.clients;
        let _: Option<f64> = a.rate;
        let _: usize = a.value_bytes;
        let _: f64 = a.read_share;
        let _: u64 = a.keys;
        let _: Duration = a.warm_up;
        let _: Duration = a.duration;
        let _: u64 = a.seed;
        let _: bool = a.trace;
    } }
    { fn f(a: Load) -> impl Send + Sync + Clone + Debug + Default { a } }
    { fn f(a: leasehold::load::LoadError) {
        match a {
            leasehold::load::LoadError::Io(v0) => { let _: std::io::Error = v0; }
            leasehold::load::LoadError::NoAnswer(v0) => { let _: Duration = v0; }
            _ => {}
        }
    } }
    { fn f(a: leasehold::load::LoadError) -> impl Send + Sync + Debug + std::error::Error + Display + From<std::io::Error> { a } }
    { fn f(a: Measured) {
        let _: hdrhistogram::Histogram<u64> = a.updates;
        let _: hdrhistogram::Histogram<u64> = a.reads;
        let _: u64 = a.unknown;
        let _: u64 = a.unfinished;
        let _: Duration = a.elapsed;
        let _: Vec<Traced> = a.trace;
    } }
    { fn f(a: &Measured, b: Duration) { let _: Duration = <Measured>::longest_pause(a, b); } }
    { fn f(a: &Measured) { let _: hdrhistogram::Histogram<u64> = <Measured>::all(a); } }
    { fn f(a: &Measured) { let _: u64 = <Measured>::operations(a); } }
    { fn f(a: Measured) -> impl Send + Sync + Clone + Debug { a } }
    { fn f(a: Traced) {
        let _: Duration = a.meant;
        let _: Duration = a.latency;
        let _: bool = a.read;
    } }
    { fn f(a: Traced) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug { a } }
    { fn f(a: &Destination, b: &Load, c: Duration, d: &AtomicBool, e: impl FnOnce()) { let _: Result<Measured, leasehold::load::LoadError> = leasehold::load::run(a, b, c, d, e); } }
    { fn f(a: Contact) {
        let _: Address = a.address;
        let _: Vec<PublicKey> = a.keys;
    } }
    { fn f(a: Contact) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: Contact) -> impl Deserialize<'de> { a } }
    let _ = |a: &Contacts| { let _: &BTreeMap<ServerId, Contact> = a; };
    { fn f(a: &Members) { let _: Foundation = <Foundation>::like(a); } }
    { fn f(a: Foundation, b: ServerSet) { let _: Foundation = <Foundation>::at(a, b); } }
    { fn f(a: &Foundation) { let _: ServerSet = <Foundation>::members(a); } }
    { fn f(a: &Foundation) { let _: Vec<u8> = <Foundation>::encode(a); } }
    { fn f(a: &[u8]) { let _: Option<Foundation> = <Foundation>::decode(a); } }
    { fn f(a: Foundation) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: Foundation) -> impl Deserialize<'de> { a } }
    { fn f(a: Members) {
        let _: Epoch = a.epoch;
        let _: BTreeMap<ServerId, SocketAddr> = a.addresses;
        let _: Slot = a.committed;
        let _: ServerId = a.server;
        let _: Option<ServerId> = a.leader;
        let _: ServerSet = a.ready;
    } }
    { fn f(a: &Members) { let _: bool = <Members>::are_leaders(a); } }
    { fn f(a: &Members) { let _: bool = <Members>::may_removed_go(a); } }
    { fn f(a: &Members, b: &mut Vec<Address>, c: &mut Option<Credentials>) { let _: () = <Members>::add_to(a, b, c); } }
    { fn f(a: &Members, b: ServerSet, c: ServerSet, d: Contacts, e: u64) { let _: leasehold::spec::Change = <Members>::change(a, b, c, d, e); } }
    { fn f(a: Members) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: Members) -> impl Deserialize<'de> { a } }
    { fn f(a: &Epoch) { let _: Contacts = leasehold::members::contacts(a); } }
    { fn f(a: &Durable<Payload>) { let _: Option<(Slot, Membership)> = leasehold::members::latest(a); } }
    { fn f(a: ServerSet) { let _: String = leasehold::members::name(a); } }
    { fn f(a: Address) {
        match a {
            Address::Ip(v0) => { let _: SocketAddr = v0; }
            Address::Name(v0) => { let _: HostName = v0; }
            _ => {}
        }
    } }
    { fn f(a: &Address) { let _: Option<SocketAddr> = <Address>::ip(a); } }
    { fn f(a: &Address) { let _: u16 = <Address>::port(a); } }
    { fn f(a: &Address) { let _: bool = <Address>::is_loopback(a); } }
    { fn f(a: Address) -> impl Send + Sync + Clone + PartialEq + Eq + PartialOrd + Ord + Hash + Debug + From<SocketAddr> + Serialize + FromStr + Display { a } }
    { fn f<'de>(a: Address) -> impl Deserialize<'de> { a } }
    { fn f(a: HostName) -> impl Send + Sync + Clone + PartialEq + Eq + PartialOrd + Ord + Hash + Debug + Display { a } }
    { fn f(a: LookUpError) -> impl Send + Sync + Debug + std::error::Error + Display { a } }
    { fn f(a: NotAnAddress) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + std::error::Error + Display { a } }
    { fn f(a: impl Fn(&str, u16) -> std::io::Result<Vec<SocketAddr>> + Send + Sync + 'static) { let _: Resolver = <Resolver>::new(a); } }
    { fn f(a: Resolver) -> impl Send + Sync + Clone + Default + PartialEq + Eq + Debug { a } }
    let _: u16 = GROUP;
    { fn f(a: &Handle, b: u16) { let _: Handle = <Handle>::group(a, b); } }
    { fn f(a: &Handle, b: impl Into<Vec<u8>>) { let _: leasehold::node::Pending<Applied> = <Handle>::propose(a, b); } }
    { fn f(a: &Handle, b: impl Into<Vec<u8>>) { let _: leasehold::node::Pending<Vec<u8>> = <Handle>::read(a, b); } }
    { fn f(a: &Handle) { let _: Option<Status> = <Handle>::status(a); } }
    { fn f(a: &Handle, b: Slot) { let _: Option<leasehold::spec::Command<Payload>> = <Handle>::learnt(a, b); } }
    { fn f(a: &Handle, b: Option<ServerId>) { let _: bool = <Handle>::transfer(a, b); } }
    { fn f(a: &Handle) { let _: () = <Handle>::campaign(a); } }
    { fn f(a: Handle) -> impl Send + Sync + Clone + Debug { a } }
    { fn f(a: Notice) {
        match a {
            Notice::Started { boots, records, .. } => { let _: u64 = boots; let _: usize = records; }
            Notice::TornTail(v0) => { let _: TornTail = v0; }
            Notice::Insecure => {}
            Notice::Refused(v0) => { let _: String = v0; }
            Notice::Alarm(v0) => { let _: String = v0; }
            Notice::Page(v0) => { let _: SocketAddr = v0; }
            Notice::Redis(v0) => { let _: SocketAddr = v0; }
            Notice::Event(v0) => { let _: LoggedEvent = v0; }
            _ => {}
        }
    } }
    { fn f(a: Notice) -> impl Send + Sync + Clone + PartialEq + Debug + Display { a } }
    { fn f(a: StartError) {
        match a {
            StartError::Config(v0) => { let _: ConfigError = v0; }
            StartError::Log(v0) => { let _: LogError = v0; }
            StartError::Settings(v0) => { let _: SettingsError = v0; }
            StartError::OneMachine(v0) => { let _: u16 = v0; }
            StartError::Group(v0) => { let _: GroupError = v0; }
            StartError::Bind { address, source, .. } => { let _: SocketAddr = address; let _: std::io::Error = source; }
            StartError::Page(v0) => { let _: PageError = v0; }
            StartError::Redis(v0) => { let _: RedisError = v0; }
            StartError::NotTheStore => {}
            StartError::Security(v0) => { let _: SecurityError = v0; }
            StartError::Thread(v0) => { let _: std::io::Error = v0; }
            _ => {}
        }
    } }
    { fn f(a: &StartError) { let _: Exit = <StartError>::exit(a); } }
    { fn f(a: StartError) -> impl Send + Sync + Debug + std::error::Error + Display + From<ConfigError> + From<LogError> + From<SettingsError> + From<GroupError> + From<PageError> + From<RedisError> + From<SecurityError> { a } }
    { fn f(a: &Page) { let _: SocketAddr = <Page>::address(a); } }
    { fn f(a: Page) -> impl Send + Sync + Debug { a } }
    { fn f(a: PageError) {
        match a {
            PageError::Public(v0) => { let _: SocketAddr = v0; }
            PageError::OpenStore(v0) => { let _: SocketAddr = v0; }
            PageError::Bind { address, source, .. } => { let _: SocketAddr = address; let _: std::io::Error = source; }
            _ => {}
        }
    } }
    { fn f(a: PageError) -> impl Send + Sync + Debug + std::error::Error + Display { a } }
    { fn f(a: StartError) -> impl From<PageError> { a } }
    { fn f(a: Payload) {
        let _: Arc<[u8]> = a.0;
    } }
    { fn f(a: Payload) -> impl Send + Sync + Clone + Default + PartialEq + Eq + Hash + leasehold::spec::Value + Serialize + Debug + From<Vec<u8>> + From<&'static [u8]> + From<&'static str> { a } }
    { fn f<'de>(a: Payload) -> impl Deserialize<'de> { a } }
    { fn f<T, E>(a: leasehold::pending::Pending<T, E>) { let _: Result<T, E> = <leasehold::pending::Pending<T, E>>::wait(a); } }
    { fn f<T, E>(a: leasehold::pending::Pending<T, E>) -> impl Send where T: Send, E: Send { a } }
    { fn f<T, E>(a: leasehold::pending::Pending<T, E>) -> impl Future + Debug { a } }
    let _ = |a: &Arguments| { let _: &Vec<Vec<u8>> = a; };
    { fn f(a: Cursors) -> impl Send + Sync + Debug + Default { a } }
    let _ = |a: &Frame| { let _: &_ = a; };
    { fn f(a: RedisError) {
        match a {
            RedisError::Open { address, missing, .. } => { let _: SocketAddr = address; let _: &'static str = missing; }
            RedisError::File { path, source, .. } => { let _: PathBuf = path; let _: _ = source; }
            RedisError::Tls(v0) => { let _: _ = v0; }
            RedisError::Bind { address, source, .. } => { let _: SocketAddr = address; let _: std::io::Error = source; }
            _ => {}
        }
    } }
    { fn f(a: RedisError) -> impl Send + Sync + Debug + std::error::Error + Display { a } }
    { fn f(a: StartError) -> impl From<RedisError> { a } }
    { fn f(a: leasehold::redis::Request) {
        match a {
            leasehold::redis::Request::Update(v0) => { let _: leasehold::kv::Change = v0; }
            leasehold::redis::Request::Query(v0) => { let _: Question = v0; }
            _ => {}
        }
    } }
    { fn f(a: leasehold::redis::Request) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    { fn f(a: u64, b: Arc<Cursors>) { let _: leasehold::redis::Session = <leasehold::redis::Session>::new(a, b); } }
    { fn f(a: &mut leasehold::redis::Session, b: bool) { let _: () = <leasehold::redis::Session>::allow_writes(a, b); } }
    { fn f(a: &mut leasehold::redis::Session) { let _: () = <leasehold::redis::Session>::join_nothing(a); } }
    { fn f(a: &mut leasehold::redis::Session, b: Arguments) { let _: () = <leasehold::redis::Session>::push(a, b); } }
    { fn f(a: &mut leasehold::redis::Session, b: Frame) { let _: () = <leasehold::redis::Session>::say(a, b); } }
    { fn f(a: &leasehold::redis::Session) { let _: bool = <leasehold::redis::Session>::is_over(a); } }
    { fn f(a: &mut leasehold::redis::Session, b: &mut Vec<u8>) { let _: Option<leasehold::redis::Request> = <leasehold::redis::Session>::next(a, b); } }
    { fn f(a: &mut leasehold::redis::Session, b: Result<Reply, impl Display>, c: &mut Vec<u8>) { let _: () = <leasehold::redis::Session>::answer(a, b, c); } }
    { fn f(a: leasehold::redis::Session) -> impl Send + Sync + Debug { a } }
    { fn f(a: &[Vec<u8>]) { let _: Option<(&[u8], &[u8])> = leasehold::redis::credentials(a); } }
    { fn f(a: &[u8]) { let _: Result<Option<(Arguments, usize)>, String> = leasehold::redis::decode(a); } }
    { fn f<S>(a: Left<S>) {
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
            RefoundError::Apart { first, ours, other, theirs, .. } => { let _: PathBuf = first; let _: Identity = ours; let _: PathBuf = other; let _: Identity = theirs; }
            RefoundError::Empty => {}
            RefoundError::NoStart(v0) => { let _: u16 = v0; }
            RefoundError::State(v0) => { let _: NotASnapshot = v0; }
            _ => {}
        }
    } }
    { fn f(a: RefoundError) -> impl Send + Sync + Debug + std::error::Error + Display + From<LogError> + From<SettingsError> + From<NotASnapshot> { a } }
    { fn f(a: &[PathBuf]) { let _: Result<Survivors, RefoundError> = <Survivors>::read(a); } }
    { fn f(a: &Survivors) { let _: u16 = <Survivors>::groups(a); } }
    { fn f(a: &Survivors, b: u16) { let _: bool = <Survivors>::have(a, b); } }
    { fn f<S: StateMachine>(a: &Survivors, b: u16, c: Option<&Foundation>, d: S) { let _: Result<Left<S>, RefoundError> = <Survivors>::group::<S>(a, b, c, d); } }
    { fn f(a: Survivors) -> impl Send + Sync + Debug { a } }
    { fn f(a: u64) { let _: Rng = <Rng>::seeded(a); } }
    { fn f() { let _: Rng = <Rng>::from_system(); } }
    { fn f(a: &mut Rng) { let _: u64 = <Rng>::next_u64(a); } }
    { fn f(a: &mut Rng, b: u64) { let _: u64 = <Rng>::below(a, b); } }
    { fn f(a: &mut Rng, b: u64) { let _: bool = <Rng>::percent(a, b); } }
    { fn f(a: &mut Rng, b: Span) { let _: Span = <Rng>::up_to(a, b); } }
    { fn f(a: Rng) -> impl Send + Sync + Clone + Debug { a } }
    { fn f(a: FencedOff) {
        match a {
            FencedOff::NewerGeneration { by, later, own, .. } => { let _: ServerId = by; let _: Generation = later; let _: Generation = own; }
            FencedOff::DuplicateStart { by, own, .. } => { let _: ServerId = by; let _: Generation = own; }
            FencedOff::RolledBack { by, held, began, .. } => { let _: ServerId = by; let _: u64 = held; let _: u64 = began; }
            _ => {}
        }
    } }
    { fn f(a: FencedOff) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + std::error::Error + Display { a } }
    { fn f(a: Stopped) -> impl From<FencedOff> { a } }
    { fn f(a: GroupError) {
        match a {
            GroupError::Config(v0) => { let _: ConfigError = v0; }
            GroupError::Lost { group, slot, alarms, .. } => { let _: u16 = group; let _: Slot = slot; let _: String = alarms; }
            GroupError::State(v0) => { let _: NotASnapshot = v0; }
            _ => {}
        }
    } }
    { fn f(a: GroupError) -> impl Send + Sync + Debug + std::error::Error + Display + From<ConfigError> + From<NotASnapshot> { a } }
    { fn f(a: StartError) -> impl From<GroupError> { a } }
    { fn f(a: Stopped) -> impl From<GroupError> { a } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &mut Server<C, D, N, S>) { let _: Result<(), Stopped> = <Server<C, D, N, S>>::step(a); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &Server<C, D, N, S>) { let _: Option<LocalTime> = <Server<C, D, N, S>>::next_deadline(a); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &mut Server<C, D, N, S>, b: u16, c: Payload, d: Done<Applied>) { let _: () = <Server<C, D, N, S>>::propose(a, b, c, d); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &mut Server<C, D, N, S>, b: u16, c: Payload, d: Done<Vec<u8>>) { let _: () = <Server<C, D, N, S>>::query(a, b, c, d); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: Setup, b: C, c: D, d: Socket<N>, e: Rng) { let _: Server<C, D, N, S> = <Server<C, D, N, S>>::new(a, b, c, d, e); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: Server<C, D, N, S>, b: SnapshotPolicy) { let _: Server<C, D, N, S> = <Server<C, D, N, S>>::with_snapshots(a, b); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &mut Server<C, D, N, S>) { let _: () = <Server<C, D, N, S>>::begin_heartbeats(a); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &mut Server<C, D, N, S>, b: u16, c: Config, d: impl IntoIterator<Item = Record<Payload>>, e: S) { let _: Result<(), GroupError> = <Server<C, D, N, S>>::add_group(a, b, c, d, e); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &mut Server<C, D, N, S>, b: u16, c: Config, d: &Foundation, e: Vec<Record<Payload>>, g: S) { let _: Result<(), GroupError> = <Server<C, D, N, S>>::found_group(a, b, c, d, e, g); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &mut Server<C, D, N, S>, b: impl Fn(u16) -> bool) { let _: Option<(u16, Foundation)> = <Server<C, D, N, S>>::next_founded(a, b); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &Server<C, D, N, S>) { let _: usize = <Server<C, D, N, S>>::groups(a); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &mut Server<C, D, N, S>, b: u16, c: ServerId) { let _: bool = <Server<C, D, N, S>>::transfer(a, b, c); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &mut Server<C, D, N, S>, b: u16) { let _: () = <Server<C, D, N, S>>::campaign(a, b); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &Server<C, D, N, S>, b: u16) { let _: Option<ServerId> = <Server<C, D, N, S>>::successor(a, b); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &mut Server<C, D, N, S>) { let _: () = <Server<C, D, N, S>>::say_farewell(a); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &mut Server<C, D, N, S>, b: u16, c: leasehold::spec::Change) { let _: Result<(), leasehold::spec::Refusal> = <Server<C, D, N, S>>::change_members(a, b, c); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &Server<C, D, N, S>, b: u16) { let _: Option<Box<Members>> = <Server<C, D, N, S>>::members(a, b); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &mut Server<C, D, N, S>, b: ServerId, c: SocketAddr) { let _: () = <Server<C, D, N, S>>::set_address(a, b, c); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &mut Server<C, D, N, S>) { let _: Vec<(ServerId, Address)> = <Server<C, D, N, S>>::take_named(a); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &Server<C, D, N, S>, b: ServerId) { let _: bool = <Server<C, D, N, S>>::is_silent(a, b); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: Server<C, D, N, S>, b: impl Out + 'static) { let _: Server<C, D, N, S> = <Server<C, D, N, S>>::with_trace(a, b); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &Server<C, D, N, S>, b: u16) { let _: Option<Status> = <Server<C, D, N, S>>::status(a, b); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &Server<C, D, N, S>) { let _: Option<Report> = <Server<C, D, N, S>>::report(a); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &Server<C, D, N, S>) { let _: &Events = <Server<C, D, N, S>>::events(a); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &mut Server<C, D, N, S>) { let _: Vec<String> = <Server<C, D, N, S>>::take_alarms(a); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &mut Server<C, D, N, S>) { let _: Option<String> = <Server<C, D, N, S>>::take_warning(a); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &Server<C, D, N, S>) { let _: LocalTime = <Server<C, D, N, S>>::now(a); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &Server<C, D, N, S>, b: u16) { let _: Option<&leasehold::handlers::Replica> = <Server<C, D, N, S>>::replica(a, b); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &Server<C, D, N, S>, b: u16) { let _: Option<&S> = <Server<C, D, N, S>>::machine(a, b); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &Server<C, D, N, S>, b: u16, c: Slot) { let _: Option<leasehold::spec::Command<Payload>> = <Server<C, D, N, S>>::learnt(a, b, c); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &Server<C, D, N, S>) { let _: bool = <Server<C, D, N, S>>::has_state(a); } }
    { fn f<C, D, N, S>(a: Server<C, D, N, S>) -> impl Send where C: Send, D: Send, N: Send, S: Send { a } }
    { fn f<C: Debug, D: Debug, N: Debug, S: Debug>(a: Server<C, D, N, S>) -> impl Debug { a } }
    { fn f(a: Setup) {
        let _: u64 = a.cluster;
        let _: ServerId = a.server;
        let _: Generation = a.generation;
        let _: u64 = a.log_position;
        let _: Vec<Option<SocketAddr>> = a.addresses;
        let _: usize = a.datagram_bytes;
        let _: Rules = a.rules;
    } }
    { fn f(a: &Setup) { let _: leasehold_transport::Origin = <Setup>::origin(a); } }
    { fn f(a: Setup) -> impl Send + Sync + Clone + Debug { a } }
    { fn f(a: SnapshotPolicy) {
        let _: u64 = a.slots;
        let _: u64 = a.bytes;
    } }
    { fn f(a: SnapshotPolicy) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Default { a } }
    { fn f(a: Stopped) {
        match a {
            Stopped::Disk(v0) => { let _: StorageError = v0; }
            Stopped::Network(v0) => { let _: std::io::Error = v0; }
            Stopped::State(v0) => { let _: NotASnapshot = v0; }
            Stopped::Diverged(v0) => { let _: Diverged = v0; }
            Stopped::Group(v0) => { let _: GroupError = v0; }
            Stopped::FencedOff(v0) => { let _: FencedOff = v0; }
            _ => {}
        }
    } }
    { fn f(a: Stopped) -> impl Send + Sync + Debug + std::error::Error + Display + From<StorageError> + From<std::io::Error> + From<NotASnapshot> + From<Diverged> + From<GroupError> + From<FencedOff> { a } }
    { fn f(a: Settings) {
        let _: u8 = a.servers;
        let _: u8 = a.phase1_quorum;
        let _: u8 = a.phase2_quorum;
        let _: u16 = a.groups;
        let _: u64 = a.sessions;
    } }
    { fn f(a: Settings) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: Settings) -> impl Deserialize<'de> { a } }
    { fn f(a: Class) {
        match a {
            Class::Disk => {}
            Class::Network => {}
            Class::Clock => {}
            Class::Process => {}
            _ => {}
        }
    } }
    { fn f(a: Class) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug { a } }
    { fn f(a: Fault) {
        match a {
            Fault::PowerFailure => {}
            Fault::CutSync => {}
            Fault::SlowSync => {}
            Fault::Stall => {}
            Fault::FailedSync => {}
            Fault::Full => {}
            Fault::WipedDisk => {}
            Fault::Rot => {}
            Fault::Loss => {}
            Fault::Repeat => {}
            Fault::Late => {}
            Fault::Replay => {}
            Fault::Bent => {}
            Fault::OneWay => {}
            Fault::Deaf => {}
            Fault::Mute => {}
            Fault::Symmetric => {}
            Fault::Bridge => {}
            Fault::Clogged => {}
            Fault::Flapping => {}
            Fault::Unsent => {}
            Fault::RateChange => {}
            Fault::Suspension => {}
            Fault::RateBeyond => {}
            Fault::StandStill => {}
            Fault::Jump => {}
            Fault::Kill => {}
            Fault::Pause => {}
            Fault::BusyDeath => {}
            Fault::Duel => {}
            Fault::OtherMembers => {}
            _ => {}
        }
    } }
    { fn f() { let _: [Fault; 31] = <Fault>::ALL; } }
    { fn f(a: Fault) { let _: Class = <Fault>::class(a); } }
    { fn f(a: Fault) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + PartialOrd + Ord + Hash + Debug { a } }
    { fn f(a: &FaultCounts, b: Fault) { let _: u64 = <FaultCounts>::of(a, b); } }
    { fn f(a: &FaultCounts) { let _: _ = <FaultCounts>::kinds(a); } }
    { fn f(a: FaultCounts) -> impl Send + Sync + Clone + Copy + Default + PartialEq + Eq + Debug { a } }
    { fn f(a: Findings) {
        let _: u64 = a.acknowledged;
        let _: u64 = a.sessions_lost;
        let _: u64 = a.reads;
        let _: u64 = a.by_programs;
        let _: u64 = a.payments;
        let _: u64 = a.audits;
        let _: u64 = a.moves;
        let _: u64 = a.founded;
        let _: u64 = a.resettled;
        let _: u64 = a.removed;
        let _: u64 = a.records_lost;
        let _: FaultCounts = a.faults;
        let _: u64 = a.leader_changes;
        let _: u64 = a.leases_seen;
        let _: u64 = a.clock_alarms;
        let _: u64 = a.excused;
        let _: u64 = a.snapshots;
        let _: u64 = a.snapshots_fetched;
        let _: u64 = a.snapshots_failed;
        let _: u64 = a.snapshots_cut;
        let _: u64 = a.snapshots_damaged;
        let _: u64 = a.records_rotten;
        let _: u64 = a.records_trimmed;
        let _: u64 = a.disks_recovered;
        let _: u64 = a.unauthentic;
        let _: i64 = a.silent_ms;
        let _: i64 = a.waited_ms;
        let _: i64 = a.simulated_ms;
        let _: u64 = a.trace;
    } }
    { fn f(a: &mut Findings, b: &Findings) { let _: () = <Findings>::add(a, b); } }
    { fn f(a: Findings) -> impl Send + Sync + Clone + Copy + Default + PartialEq + Eq + Debug { a } }
    { fn f(a: Plan) {
        let _: u64 = a.seed;
        let _: u8 = a.servers;
        let _: u8 = a.spares;
        let _: u16 = a.shards;
        let _: Option<u8> = a.phase2_quorum;
        let _: u8 = a.clients;
        let _: u32 = a.lease_ms;
        let _: u32 = a.election_ms;
        let _: usize = a.sessions;
        let _: usize = a.datagram_bytes;
        let _: u64 = a.snapshot_slots;
        let _: u64 = a.loss_percent;
        let _: u64 = a.duplicate_percent;
        let _: Span = a.late_within;
        let _: Span = a.replay_within;
        let _: Span = a.clients_think;
        let _: u64 = a.reads_percent;
        let _: u64 = a.follower_reads_percent;
        let _: usize = a.rush_bytes;
        let _: Vec<Fault> = a.strikes;
        let _: Span = a.fault_every;
        let _: Span = a.faults_last;
        let _: Span = a.faults_for;
        let _: bool = a.keys;
        let _: bool = a.excuses_clocks;
        let _: Rules = a.rules;
    } }
    { fn f(a: u64) { let _: Plan = <Plan>::of_seed(a); } }
    { fn f(a: Plan) { let _: Plan = <Plan>::with_shards(a); } }
    { fn f(a: &Plan) { let _: Result<Findings, String> = <Plan>::run(a); } }
    { fn f(a: Plan) -> impl Send + Sync + Clone + Debug { a } }
    { fn f(a: NotASnapshot) {
        let _: String = a.0;
    } }
    { fn f(a: NotASnapshot) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + std::error::Error + Display { a } }
    { fn f(a: RefoundError) -> impl From<NotASnapshot> { a } }
    { fn f(a: Stopped) -> impl From<NotASnapshot> { a } }
    { fn f(a: GroupError) -> impl From<NotASnapshot> { a } }
    { struct Own<Inner>(Inner);
      impl<Inner: StateMachine> StateMachine for Own<Inner> {
        fn apply(self: &mut Self, _: Slot, _: &[u8]) -> Vec<u8> { loop {} }
        fn query(self: &Self, _: &[u8]) -> Vec<u8> { loop {} }
        fn was_refused(self: &Self, _: &[u8]) -> bool { loop {} }
        fn pass_time(self: &mut Self, _: ServerId, _: LocalTime) -> Option<Vec<u8>> { loop {} }
        fn founded(self: &Self) -> &[Vec<u8>] { loop {} }
        fn removed(self: &Self) -> &[(u16, Slot)] { loop {} }
        fn snapshot(self: &Self) -> Option<Vec<u8>> { loop {} }
        fn restore(self: &mut Self, _: &[u8]) -> Result<(), NotASnapshot> { loop {} }
    } }
    { fn f(a: Counters) {
        let _: u64 = a.datagrams_in;
        let _: u64 = a.datagrams_out;
        let _: u64 = a.datagrams_unsent;
        let _: u64 = a.datagrams_dropped;
        let _: u64 = a.datagrams_overflowed;
        let _: u64 = a.frames_dropped;
        let _: u64 = a.messages_too_long;
        let _: u64 = a.records;
        let _: u64 = a.syncs;
        let _: u64 = a.applied;
        let _: u64 = a.reads;
        let _: u64 = a.snapshots;
        let _: u64 = a.snapshots_fetched;
        let _: u64 = a.snapshots_failed;
        let _: u64 = a.messages_out;
        let _: u64 = a.bytes_out;
    } }
    { fn f(a: Counters) -> impl Send + Sync + Clone + Copy + Default + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: Counters) -> impl Deserialize<'de> { a } }
    { fn f(a: Health) {
        match a {
            Health::Well => {}
            Health::Impaired => {}
            Health::Waiting => {}
            Health::Unknown => {}
            _ => {}
        }
    } }
    { fn f(a: Health) { let _: &'static str = <Health>::name(a); } }
    { fn f(a: Health) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug { a } }
    { fn f(a: RecoveryProgress) {
        let _: Stage = a.stage;
        let _: Vec<ServerId> = a.waits_for;
    } }
    { fn f(a: RecoveryProgress) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + Serialize + Display { a } }
    { fn f<'de>(a: RecoveryProgress) -> impl Deserialize<'de> { a } }
    { fn f(a: Stage) {
        match a {
            Stage::Noting => {}
            Stage::Telling => {}
            Stage::Waiting => {}
            _ => {}
        }
    } }
    { fn f(a: Stage) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: Stage) -> impl Deserialize<'de> { a } }
    { fn f(a: Standing) {
        match a {
            Standing::Follower => {}
            Standing::Preparing => {}
            Standing::Leading => {}
            Standing::Recovering => {}
            Standing::Repairing => {}
            Standing::Isolated => {}
            Standing::Stopped => {}
            Standing::Joining => {}
            Standing::Removed => {}
            _ => {}
        }
    } }
    { fn f(a: Standing) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Serialize + Display { a } }
    { fn f<'de>(a: Standing) -> impl Deserialize<'de> { a } }
    { fn f(a: Status) {
        let _: u8 = a.server;
        let _: Incarnation = a.incarnation;
        let _: u64 = a.boots;
        let _: Standing = a.role;
        let _: Option<RecoveryProgress> = a.recovery;
        let _: View = a.view;
        let _: Slot = a.committed;
        let _: Slot = a.applied;
        let _: Option<f64> = a.lease_remaining_ms;
        let _: Vec<ServerId> = a.clocks_apart;
        let _: Counters = a.counters;
        let _: bool = a.disk_full;
        let _: u16 = a.groups;
        let _: Slot = a.epoch;
        let _: Membership = a.membership;
    } }
    { fn f(a: &Status) { let _: bool = <Status>::votes(a); } }
    { fn f(a: &Status) { let _: serde_json::Value = <Status>::to_json(a); } }
    { fn f(a: Status) -> impl Send + Sync + Clone + PartialEq + Debug + Serialize + Eq { a } }
    { fn f<'de>(a: Status) -> impl Deserialize<'de> { a } }
    { fn f() { let _: leasehold::status::Verdict = <leasehold::status::Verdict>::OF_REMOVED; } }
    { fn f<'a>(a: usize, b: impl IntoIterator<Item = &'a Status>) { let _: leasehold::status::Verdict = <leasehold::status::Verdict>::of(a, b); } }
    { fn f(a: &leasehold::status::Verdict) { let _: Health = <leasehold::status::Verdict>::health(a); } }
    { fn f(a: &leasehold::status::Verdict) { let _: bool = <leasehold::status::Verdict>::has_quorum(a); } }
    { fn f(a: leasehold::status::Verdict) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Display + Serialize { a } }
    { fn f(a: SnapshotError) {
        let _: PathBuf = a.path;
        let _: String = a.reason;
    } }
    { fn f(a: SnapshotError) -> impl Send + Sync + Debug + std::error::Error + Display { a } }
    { struct Own<Inner>(Inner);
      impl<Inner: Storage> Storage for Own<Inner> {
        fn note_settings(self: &mut Self, _: Settings) -> Result<(), StorageError> { loop {} }
        fn append(self: &mut Self, _: u16, _: &Record<Payload>) { loop {} }
        fn begin_sync(self: &mut Self, _: bool) -> Result<(), StorageError> { loop {} }
        fn end_sync(self: &mut Self, _: bool) -> Result<bool, StorageError> { loop {} }
        fn buffered_bytes(self: &Self) -> usize { loop {} }
        fn begin_snapshot(self: &mut Self, _: u16, _: Content) { loop {} }
        fn end_snapshot(self: &mut Self) -> Result<Option<WrittenSnapshot>, StorageError> { loop {} }
        fn snapshots(self: &Self, _: u16) -> Vec<Slot> { loop {} }
        fn read_snapshot(self: &Self, _: u16, _: Slot) -> Result<Content, SnapshotError> { loop {} }
    } }
    { fn f(a: StorageError) {
        match a {
            StorageError::Failed(v0) => { let _: Box<dyn std::error::Error + Send + Sync> = v0; }
            StorageError::Full(v0) => { let _: String = v0; }
            StorageError::Simulated => {}
            _ => {}
        }
    } }
    { fn f(a: StorageError) -> impl Send + Sync + From<LogError> + Debug + std::error::Error + Display { a } }
    { fn f(a: Stopped) -> impl From<StorageError> { a } }
    { fn f(a: WrittenSnapshot) {
        let _: u16 = a.group;
        let _: Content = a.content;
        let _: Result<(), String> = a.result;
    } }
    { fn f(a: WrittenSnapshot) -> impl Send + Sync + Debug { a } }
    { fn f(a: &Durable<Payload>, b: Slot) { let _: Vec<Record<Payload>> = leasehold::storage::checkpoint::checkpoint(a, b); } }
    { fn f(a: Identity) {
        let _: u64 = a.cluster;
        let _: u8 = a.server;
    } }
    { fn f(a: Identity) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Display { a } }
    { fn f(a: Content) {
        let _: Snapshot = a.protocol;
        let _: BTreeMap<SessionId, (Slot, Payload)> = a.results;
        let _: u64 = a.chain;
        let _: Payload = a.state;
    } }
    { fn f(a: &Content) { let _: Slot = <Content>::slot(a); } }
    { fn f(a: &Content) { let _: Vec<u8> = <Content>::encode(a); } }
    { fn f(a: &[u8]) { let _: Result<Content, Unusable> = <Content>::decode(a); } }
    { fn f(a: Content) -> impl Send + Sync + Clone + Default + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: Content) -> impl Deserialize<'de> { a } }
    let _: usize = HEADER_BYTES;
    { fn f(a: Unusable) {
        match a {
            Unusable::Length { found, expected, .. } => { let _: u64 = found; let _: u64 = expected; }
            Unusable::Header => {}
            Unusable::Body => {}
            Unusable::Version(v0) => { let _: u32 = v0; }
            Unusable::Foreign(v0) => { let _: String = v0; }
            Unusable::Undecodable => {}
            _ => {}
        }
    } }
    { fn f(a: Unusable) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + std::error::Error + Display { a } }
    let _: u32 = VERSION;
    { fn f(a: Identity, b: u16, c: Slot, d: &[u8]) { let _: [u8; 64] = leasehold::storage::snapshot::header(a, b, c, d); } }
    { fn f(a: Identity, b: u16, c: Slot, d: &[u8]) { let _: Result<Content, Unusable> = leasehold::storage::snapshot::read(a, b, c, d); } }
    { fn f(a: Damage) {
        match a {
            Damage::BeforeWholeRecords => {}
            Damage::MayBeAcknowledged => {}
            Damage::BeforeLaterSegment => {}
            Damage::Header => {}
            Damage::Chain => {}
            Damage::Undecodable => {}
            Damage::SegmentMissing => {}
            _ => {}
        }
    } }
    { fn f(a: Damage) { let _: &'static str = <Damage>::name(a); } }
    { fn f(a: Damage) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Display { a } }
    { fn f(a: DamagedRange) {
        let _: PathBuf = a.path;
        let _: u64 = a.offset;
        let _: Damage = a.damage;
        let _: PathBuf = a.end_path;
        let _: u64 = a.end_offset;
        let _: u64 = a.record;
        let _: u64 = a.records;
        let _: Vec<(u16, Slot)> = a.lacks;
    } }
    { fn f(a: &DamagedRange) { let _: bool = <DamagedRange>::is_harmless(a); } }
    { fn f(a: DamagedRange) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + Display { a } }
    { fn f(a: Examination) {
        let _: Option<Holder> = a.holder;
        let _: Option<Identity> = a.identity;
        let _: u64 = a.boots;
        let _: u64 = a.incarnation;
        let _: Vec<SegmentSummary> = a.segments;
        let _: Vec<(u16, Record<Payload>)> = a.records;
        let _: Option<TornTail> = a.torn;
        let _: Vec<DamagedRange> = a.damaged;
        let _: Option<LogError> = a.problem;
        let _: Vec<SnapshotSummary> = a.snapshots;
    } }
    { fn f(a: &Examination) { let _: bool = <Examination>::is_damaged(a); } }
    { fn f(a: Examination) -> impl Send + Sync + Debug { a } }
    { fn f(a: Holder) {
        let _: Option<u32> = a.pid;
    } }
    { fn f(a: Holder) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug { a } }
    { fn f(a: &Path, b: Identity, c: u64) { let _: Result<(), LogError> = <Log>::create(a, b, c); } }
    { fn f(a: &Path, b: Identity) { let _: Result<(Log, Opened), LogError> = <Log>::open(a, b); } }
    { fn f(a: &Path, b: Identity, c: LogOptions) { let _: Result<(Log, Opened), LogError> = <Log>::open_with(a, b, c); } }
    { fn f(a: &mut Log, b: u16, c: &Record<Payload>) { let _: () = <Log>::append(a, b, c); } }
    { fn f(a: &mut Log, b: impl Fn() + Clone + Send + 'static) { let _: std::io::Result<()> = <Log>::write_behind(a, b); } }
    { fn f(a: &mut Log) { let _: Result<(), LogError> = <Log>::sync(a); } }
    { fn f(a: &mut Log, b: bool) { let _: Result<(), LogError> = <Log>::begin_sync(a, b); } }
    { fn f(a: &mut Log, b: bool) { let _: Result<bool, LogError> = <Log>::end_sync(a, b); } }
    { fn f(a: &mut Log, b: u16, c: Content) { let _: () = <Log>::begin_snapshot(a, b, c); } }
    { fn f(a: &mut Log) { let _: Result<Option<WrittenSnapshot>, LogError> = <Log>::end_snapshot(a); } }
    { fn f(a: &Log, b: u16) { let _: Vec<Slot> = <Log>::snapshots(a, b); } }
    { fn f(a: &Log, b: u16, c: Slot) { let _: Result<Content, SnapshotError> = <Log>::read_snapshot(a, b, c); } }
    { fn f(a: &Log) { let _: usize = <Log>::buffered_bytes(a); } }
    { fn f(a: Log) -> impl Send + Debug + Storage { a } }
    { fn f(a: LogError) {
        match a {
            LogError::Damaged { path, offset, record, damage, .. } => { let _: PathBuf = path; let _: u64 = offset; let _: u64 = record; let _: Damage = damage; }
            LogError::NotBegun { path, .. } => { let _: PathBuf = path; }
            LogError::Begun { path, found, .. } => { let _: PathBuf = path; let _: PathBuf = found; }
            LogError::OtherVersion { path, found, supported, .. } => { let _: PathBuf = path; let _: u32 = found; let _: u32 = supported; }
            LogError::WrongIdentity { path, found, expected, .. } => { let _: PathBuf = path; let _: Identity = found; let _: Identity = expected; }
            LogError::Locked { path, pid, .. } => { let _: PathBuf = path; let _: Option<u32> = pid; }
            LogError::Disk { path, offset, operation, source, .. } => { let _: PathBuf = path; let _: u64 = offset; let _: &'static str = operation; let _: std::io::Error = source; }
            LogError::NoRoom { path, offset, source, .. } => { let _: PathBuf = path; let _: u64 = offset; let _: std::io::Error = source; }
            LogError::Poisoned { path, offset, .. } => { let _: PathBuf = path; let _: u64 = offset; }
            _ => {}
        }
    } }
    { fn f(a: &LogError) { let _: u8 = <LogError>::exit_code(a); } }
    { fn f(a: &LogError) { let _: &Path = <LogError>::path(a); } }
    { fn f(a: LogError) -> impl Send + Sync + Debug + std::error::Error + Display { a } }
    { fn f(a: BeginError) -> impl From<LogError> { a } }
    { fn f(a: StartError) -> impl From<LogError> { a } }
    { fn f(a: RefoundError) -> impl From<LogError> { a } }
    { fn f(a: SettingsError) -> impl From<LogError> { a } }
    { fn f(a: StorageError) -> impl From<LogError> { a } }
    { fn f(a: LogOptions) {
        let _: u64 = a.segment_bytes;
        let _: u64 = a.zero_fill_bytes;
    } }
    { fn f(a: LogOptions) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Default { a } }
    { fn f(a: Opened) {
        let _: Vec<(u16, Record<Payload>)> = a.records;
        let _: Option<TornTail> = a.torn;
        let _: u64 = a.boots;
        let _: u64 = a.incarnation;
        let _: u64 = a.position;
        let _: Vec<DamagedRange> = a.damaged;
    } }
    { fn f(a: Opened) -> impl Send + Sync + Default + Debug { a } }
    { fn f(a: SegmentState) {
        match a {
            SegmentState::Whole => {}
            SegmentState::Torn => {}
            SegmentState::Damaged => {}
            SegmentState::Unread => {}
            _ => {}
        }
    } }
    { fn f(a: SegmentState) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug { a } }
    { fn f(a: SegmentSummary) {
        let _: PathBuf = a.path;
        let _: u64 = a.bytes;
        let _: u64 = a.start;
        let _: u64 = a.frames;
        let _: u64 = a.records;
        let _: u64 = a.end;
        let _: u64 = a.zeros;
        let _: SegmentState = a.state;
    } }
    { fn f(a: SegmentSummary) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    { fn f(a: SettingsError) {
        match a {
            SettingsError::Changed { path, made_with, wanted, .. } => { let _: PathBuf = path; let _: Settings = made_with; let _: Settings = wanted; }
            SettingsError::Damaged(v0) => { let _: PathBuf = v0; }
            SettingsError::Disk(v0) => { let _: LogError = v0; }
            _ => {}
        }
    } }
    { fn f(a: SettingsError) -> impl Send + Sync + Debug + std::error::Error + Display + From<LogError> { a } }
    { fn f(a: StartError) -> impl From<SettingsError> { a } }
    { fn f(a: RefoundError) -> impl From<SettingsError> { a } }
    { fn f(a: SnapshotSummary) {
        let _: u16 = a.group;
        let _: Slot = a.slot;
        let _: PathBuf = a.path;
        let _: u64 = a.bytes;
        let _: Option<String> = a.damage;
    } }
    { fn f(a: SnapshotSummary) -> impl Send + Sync + Debug { a } }
    { fn f(a: TornTail) {
        let _: PathBuf = a.path;
        let _: u64 = a.offset;
        let _: u64 = a.bytes;
    } }
    { fn f(a: TornTail) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    { fn f(a: &Path) { let _: Result<Examination, LogError> = leasehold::storage::wal::examine(a); } }
    { fn f(a: &Path) { let _: Result<Option<PathBuf>, LogError> = leasehold::storage::wal::set_aside(a); } }
    let _: [f64; 16] = BOUNDS_S;
    { fn f(a: Drops) {
        let _: u64 = a.not_its_server;
        let _: u64 = a.buffer_full;
    } }
    { fn f(a: &Drops) { let _: u64 = <Drops>::unauthentic(a); } }
    { fn f(a: &Drops) { let _: u64 = <Drops>::malformed(a); } }
    { fn f(a: &Drops) { let _: _ = <Drops>::iter(a); } }
    { fn f(a: Drops) -> impl Send + Sync + Clone + Copy + Default + PartialEq + Eq + Debug { a } }
    let _: usize = EVENTS_MAX;
    { fn f(a: Echo) {
        let _: u64 = a.boots;
        let _: u64 = a.number;
        let _: Span = a.held;
    } }
    { fn f(a: Echo) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: Echo) -> impl Deserialize<'de> { a } }
    { fn f(a: leasehold::telemetry::Event) {
        match a {
            leasehold::telemetry::Event::Role { standing, view, .. } => { let _: Standing = standing; let _: View = view; }
            leasehold::telemetry::Event::View(v0) => { let _: View = v0; }
            leasehold::telemetry::Event::LeaseGained(v0) => { let _: View = v0; }
            leasehold::telemetry::Event::LeaseLost(v0) => { let _: View = v0; }
            leasehold::telemetry::Event::LeaseReleased(v0) => { let _: View = v0; }
            leasehold::telemetry::Event::CatchingUp { slots, .. } => { let _: u64 = slots; }
            leasehold::telemetry::Event::CaughtUp { slot, .. } => { let _: Slot = slot; }
            leasehold::telemetry::Event::PeerSilent(v0) => { let _: ServerId = v0; }
            leasehold::telemetry::Event::PeerStopped(v0) => { let _: ServerId = v0; }
            leasehold::telemetry::Event::PeerHeard(v0) => { let _: ServerId = v0; }
            leasehold::telemetry::Event::Verdict(v0) => { let _: leasehold::status::Verdict = v0; }
            leasehold::telemetry::Event::ClockApart { peer, pace, ppm, bound_ppm, .. } => { let _: ServerId = peer; let _: Pace = pace; let _: u64 = ppm; let _: u32 = bound_ppm; }
            leasehold::telemetry::Event::ClockAgrees(v0) => { let _: ServerId = v0; }
            leasehold::telemetry::Event::ClockWentBack { by, .. } => { let _: Span = by; }
            leasehold::telemetry::Event::Twin { server, at, .. } => { let _: ServerId = server; let _: SocketAddr = at; }
            leasehold::telemetry::Event::Dropped { reason, count, .. } => { let _: Reason = reason; let _: u64 = count; }
            leasehold::telemetry::Event::DiskFull => {}
            leasehold::telemetry::Event::DiskHasRoom => {}
            leasehold::telemetry::Event::Recovering { stage, waits_for, .. } => { let _: Stage = stage; let _: ServerSet = waits_for; }
            leasehold::telemetry::Event::Recovered => {}
            leasehold::telemetry::Event::Removed => {}
            leasehold::telemetry::Event::SlowSync { took, .. } => { let _: Span = took; }
            _ => {}
        }
    } }
    { fn f(a: &leasehold::telemetry::Event) { let _: &'static str = <leasehold::telemetry::Event>::name(a); } }
    { fn f(a: &leasehold::telemetry::Event) { let _: bool = <leasehold::telemetry::Event>::is_warning(a); } }
    { fn f(a: leasehold::telemetry::Event) -> impl Send + Sync + Clone + Copy + PartialEq + Debug + Display { a } }
    { fn f(a: EventCounts) {
        let _: u64 = a.view_changes;
        let _: u64 = a.elections;
        let _: u64 = a.elections_won;
        let _: u64 = a.leases_gained;
        let _: u64 = a.leases_renewed;
        let _: u64 = a.leases_lost;
        let _: u64 = a.catch_ups;
        let _: u64 = a.slow_syncs;
        let _: u64 = a.clock_alarms;
    } }
    { fn f(a: EventCounts) -> impl Send + Sync + Clone + Copy + Default + PartialEq + Eq + Debug + Serialize { a } }
    { fn f(a: LocalTime) { let _: Events = <Events>::new(a); } }
    { fn f(a: &Events, b: u64) { let _: _ = <Events>::after(a, b); } }
    { fn f(a: Events) -> impl Send + Sync + Debug { a } }
    { fn f(a: Heartbeat) {
        let _: u64 = a.number;
        let _: Option<Echo> = a.echo;
        let _: Span = a.running;
        let _: Status = a.status;
    } }
    { fn f(a: Heartbeat) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: Heartbeat) -> impl Deserialize<'de> { a } }
    { fn f(a: leasehold::telemetry::Histogram) {
        let _: [u64; 17] = a.counts;
        let _: f64 = a.sum_s;
    } }
    { fn f(a: &mut leasehold::telemetry::Histogram, b: Span) { let _: () = <leasehold::telemetry::Histogram>::note(a, b); } }
    { fn f(a: &mut leasehold::telemetry::Histogram, b: &leasehold::telemetry::Histogram) { let _: () = <leasehold::telemetry::Histogram>::add(a, b); } }
    { fn f(a: &leasehold::telemetry::Histogram, b: &leasehold::telemetry::Histogram) { let _: leasehold::telemetry::Histogram = <leasehold::telemetry::Histogram>::since(a, b); } }
    { fn f(a: &leasehold::telemetry::Histogram) { let _: Option<f64> = <leasehold::telemetry::Histogram>::percentile_99_s(a); } }
    { fn f(a: &leasehold::telemetry::Histogram) { let _: u64 = <leasehold::telemetry::Histogram>::count(a); } }
    { fn f(a: leasehold::telemetry::Histogram) -> impl Send + Sync + Clone + Copy + Default + PartialEq + Debug + Serialize { a } }
    { fn f(a: &LatestReport) { let _: bool = <LatestReport>::is_over(a); } }
    { fn f(a: &LatestReport) { let _: Option<Arc<Report>> = <LatestReport>::report(a); } }
    { fn f(a: &LatestReport, b: u64, c: u64, d: Duration) { let _: (u64, Option<Arc<Report>>, Vec<LoggedEvent>) = <LatestReport>::next(a, b, c, d); } }
    { fn f(a: LatestReport) -> impl Send + Sync + Debug + Default { a } }
    { fn f(a: LoggedEvent) {
        let _: u64 = a.number;
        let _: Span = a.at;
        let _: leasehold::telemetry::Event = a.what;
    } }
    { fn f(a: LoggedEvent) -> impl Send + Sync + Clone + Copy + PartialEq + Debug { a } }
    { fn f(a: PeerReport) {
        let _: ServerId = a.server;
        let _: Option<SocketAddr> = a.address;
        let _: Option<Span> = a.heard;
        let _: Option<f64> = a.loss;
        let _: Option<Span> = a.round_trip;
        let _: Option<Status> = a.status;
        let _: Option<Rates> = a.clock;
        let _: Option<Pace> = a.clock_apart;
    } }
    { fn f(a: &PeerReport) { let _: bool = <PeerReport>::is_heard(a); } }
    { fn f(a: PeerReport) -> impl Send + Sync + Clone + PartialEq + Debug { a } }
    { fn f(a: Reason) {
        match a {
            Reason::Datagram(v0) => { let _: DropReason = v0; }
            Reason::NotItsServer => {}
            Reason::BufferFull => {}
            _ => {}
        }
    } }
    { fn f(a: Reason) { let _: bool = <Reason>::is_harmless(a); } }
    { fn f(a: Reason) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Display { a } }
    { fn f(a: Report) {
        let _: u64 = a.cluster;
        let _: Span = a.uptime;
        let _: Span = a.lease_term;
        let _: Status = a.status;
        let _: Vec<PeerReport> = a.peers;
        let _: EventCounts = a.event_counts;
        let _: Drops = a.drops;
        let _: leasehold::telemetry::Histogram = a.syncs;
        let _: leasehold::telemetry::Histogram = a.updates;
        let _: Arc<[Work]> = a.history;
    } }
    { fn f(a: &Report) { let _: leasehold::status::Verdict = <Report>::verdict(a); } }
    { fn f(a: Report) -> impl Send + Sync + Clone + PartialEq + Debug { a } }
    { fn f(a: Work) {
        let _: f64 = a.at_ms;
        let _: f64 = a.updates_per_second;
        let _: Option<f64> = a.update_s;
        let _: Option<f64> = a.sync_s;
    } }
    { fn f(a: Work) -> impl Send + Sync + Clone + Copy + PartialEq + Debug + Serialize { a } }
    { fn f(a: &Path, b: u8, c: &str) { let _: Result<FreshKeys, KeyFileError> = <FreshKeys>::write(a, b, c); } }
    { fn f(a: &mut FreshKeys) { let _: Result<(), KeyFileError> = <FreshKeys>::add(a); } }
    { fn f(a: &FreshKeys) { let _: PathBuf = <FreshKeys>::client(a); } }
    { fn f(a: &FreshKeys, b: u8) { let _: String = <FreshKeys>::settings(a, b); } }
    { fn f(a: &FreshKeys) { let _: String = <FreshKeys>::client_settings(a); } }
    { fn f(a: FreshKeys) -> impl Send + Sync + Clone + Debug { a } }
    { fn f(a: &Path, b: Vec<SocketAddr>, c: bool, d: impl Fn(u8) -> String) { let _: Result<LocalServers, Failure> = <LocalServers>::new(a, b, c, d); } }
    { fn f(a: &mut LocalServers, b: SocketAddr, c: impl Fn(u8) -> String) { let _: Result<u8, Failure> = <LocalServers>::add(a, b, c); } }
    { fn f(a: &LocalServers, b: u8, c: &str) { let _: Result<(), Failure> = <LocalServers>::configure_with_keys(a, b, c); } }
    { fn f(a: &mut LocalServers) { let _: () = <LocalServers>::log_to_files(a); } }
    { fn f(a: &mut LocalServers, b: Failure) { let _: Failure = <LocalServers>::keep_for(a, b); } }
    { fn f(a: &LocalServers, b: u8, c: &str) { let _: Result<(), Failure> = <LocalServers>::configure(a, b, c); } }
    { fn f(a: &mut LocalServers) { let _: Result<(), Failure> = <LocalServers>::start(a); } }
    { fn f(a: &LocalServers, b: u8) { let _: Result<(), Failure> = <LocalServers>::init(a, b); } }
    { fn f(a: &mut LocalServers, b: u8) { let _: Result<(), Failure> = <LocalServers>::launch(a, b); } }
    { fn f(a: &mut LocalServers, b: u8, c: std::process::Command) { let _: Result<(), Failure> = <LocalServers>::launch_by(a, b, c); } }
    { fn f(a: &LocalServers, b: u8, c: &[&str]) { let _: Result<std::process::Command, Failure> = <LocalServers>::command(a, b, c); } }
    { fn f(a: &mut LocalServers, b: u8) { let _: Result<(), Failure> = <LocalServers>::kill(a, b); } }
    { fn f(a: &mut LocalServers, b: u8) { let _: Result<(), Failure> = <LocalServers>::stop(a, b); } }
    { fn f(a: &mut LocalServers, b: u8) { let _: Option<&mut Child> = <LocalServers>::process(a, b); } }
    { fn f(a: &LocalServers) { let _: Vec<u8> = <LocalServers>::running(a); } }
    { fn f(a: &LocalServers) { let _: Vec<u32> = <LocalServers>::process_ids(a); } }
    { fn f(a: &LocalServers) { let _: &Path = <LocalServers>::directory(a); } }
    { fn f(a: &LocalServers) { let _: &[SocketAddr] = <LocalServers>::addresses(a); } }
    { fn f(a: &LocalServers, b: u8) { let _: PathBuf = <LocalServers>::config_path(a, b); } }
    { fn f(a: &LocalServers) { let _: PathBuf = <LocalServers>::client_config_path(a); } }
    { fn f(a: &LocalServers, b: u8) { let _: PathBuf = <LocalServers>::log_path(a, b); } }
    { fn f(a: &LocalServers) { let _: Result<Destination, Failure> = <LocalServers>::destination(a); } }
    { fn f(a: LocalServers) -> impl Send + Sync { a } }
    { fn f(a: usize) { let _: std::io::Result<Vec<SocketAddr>> = leasehold::testbed::free_addresses(a); } }
    { fn f(a: &str) { let _: Option<Duration> = leasehold::testbed::processor_time(a); } }
    { fn f(a: &mut Timers, b: Timer, c: LocalTime, d: Span, e: Span, g: &mut Rng) { let _: LocalTime = <Timers>::arm(a, b, c, d, e, g); } }
    { fn f(a: &Timers) { let _: _ = <Timers>::running(a); } }
    { fn f(a: &mut Timers, b: LocalTime) { let _: Option<Timer> = <Timers>::take_due(a, b); } }
    { fn f(a: &Timers) { let _: Option<LocalTime> = <Timers>::next(a); } }
    { fn f(a: Timers) -> impl Send + Sync + Clone + Default + Debug { a } }
    { fn f(a: &Path) { let _: Directory = <Directory>::new(a); } }
    { fn f(a: Directory) -> impl Send + Sync + Debug + Out { a } }
    let _: Span = LEASE_TOLERANCE;
    { fn f(a: leasehold::trace::Origin) {
        let _: String = a.version;
        let _: u64 = a.cluster;
        let _: ServerId = a.server;
        let _: u64 = a.generation;
    } }
    { fn f(a: leasehold::trace::Origin) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: leasehold::trace::Origin) -> impl Deserialize<'de> { a } }
    { struct Own<Inner>(Inner);
      impl<Inner: Out> Out for Own<Inner> where Self: Debug + Send {
        fn begin(self: &mut Self, _: &leasehold::trace::Origin, _: u64) -> std::io::Result<()> { loop {} }
        fn write(self: &mut Self, _: &[u8]) -> std::io::Result<()> { loop {} }
        fn file_bytes(self: &Self) -> usize { loop {} }
    } }
    { fn f(a: Unreadable) {
        match a {
            Unreadable::NoTrace => {}
            Unreadable::Format(v0) => { let _: u8 = v0; }
            Unreadable::Version(v0) => { let _: String = v0; }
            Unreadable::Cluster { found, expected, .. } => { let _: u64 = found; let _: u64 = expected; }
            Unreadable::Damaged(v0) => { let _: usize = v0; }
            _ => {}
        }
    } }
    { fn f(a: Unreadable) -> impl Send + Sync + Debug + std::error::Error + Display { a } }
    { fn f(a: leasehold::trace::Verdict) {
        let _: usize = a.servers;
        let _: usize = a.starts;
        let _: u64 = a.inputs;
        let _: i64 = a.nanos;
        let _: usize = a.slots;
        let _: usize = a.leases;
        let _: Vec<String> = a.gaps;
        let _: Vec<Violation> = a.violations;
    } }
    { fn f(a: leasehold::trace::Verdict) -> impl Send + Sync + Default + Debug { a } }
    { fn f(a: &mut Verifier, b: &str, c: &[u8]) { let _: Result<(), Unreadable> = <Verifier>::read(a, b, c); } }
    { fn f(a: Verifier) { let _: leasehold::trace::Verdict = <Verifier>::end(a); } }
    { fn f(a: Verifier) -> impl Send + Sync + Default + Debug { a } }
    { fn f(a: Violation) {
        let _: ServerId = a.server;
        let _: String = a.file;
        let _: u64 = a.inputs;
        let _: i64 = a.wall;
        let _: String = a.input;
        let _: String = a.expected;
        let _: String = a.happened;
    } }
    { fn f(a: Violation) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + Display { a } }
    { fn f(a: Answer) {
        match a {
            Answer::Opened(v0) => { let _: SessionId = v0; }
            Answer::Applied { slot, result, .. } => { let _: Slot = slot; let _: Payload = result; }
            Answer::NoSession => {}
            Answer::Stale => {}
            Answer::Redirect { view, leader, .. } => { let _: View = view; let _: Option<SocketAddr> = leader; }
            Answer::Busy => {}
            Answer::Value { value, as_of, .. } => { let _: Payload = value; let _: Slot = as_of; }
            Answer::Status(v0) => { let _: Box<Status> = v0; }
            Answer::Learnt(v0) => { let _: Option<leasehold::spec::Command<Payload>> = v0; }
            Answer::Since(v0) => { let _: Vec<leasehold::client::Event> = v0; }
            Answer::Compacted(v0) => { let _: Slot = v0; }
            Answer::Leading(v0) => { let _: ServerId = v0; }
            Answer::Transferred(v0) => { let _: ServerId = v0; }
            Answer::NoSuccessor => {}
            Answer::Forbidden => {}
            Answer::Leader(v0) => { let _: SocketAddr = v0; }
            Answer::Settings(v0) => { let _: Settings = v0; }
            Answer::Members(v0) => { let _: Box<Members> = v0; }
            Answer::Changed(v0) => { let _: Slot = v0; }
            Answer::Superseded(v0) => { let _: Slot = v0; }
            Answer::Refused(v0) => { let _: leasehold::spec::Refusal = v0; }
            Answer::Removed(v0) => { let _: Slot = v0; }
            _ => {}
        }
    } }
    { fn f(a: Answer) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: Answer) -> impl Deserialize<'de> { a } }
    { fn f(a: Ask) {
        match a {
            Ask::Open { nonce, .. } => { let _: u64 = nonce; }
            Ask::Update(v0) => { let _: Update<Payload> = v0; }
            Ask::Read(v0) => { let _: Payload = v0; }
            Ask::Status => {}
            Ask::Learnt(v0) => { let _: Slot = v0; }
            Ask::ReadStale(v0) => { let _: Payload = v0; }
            Ask::Since(v0) => { let _: Slot = v0; }
            Ask::Transfer(v0) => { let _: Option<ServerId> = v0; }
            Ask::Settings => {}
            Ask::Members => {}
            Ask::Change(v0) => { let _: leasehold::spec::Change = v0; }
            Ask::ReadHere(v0) => { let _: Payload = v0; }
            _ => {}
        }
    } }
    { fn f(a: Ask) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: Ask) -> impl Deserialize<'de> { a } }
    { fn f(a: Edition) {
        let _: Slot = a.slot;
        let _: u64 = a.bytes;
        let _: u32 = a.checksum;
    } }
    { fn f(a: Edition) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: Edition) -> impl Deserialize<'de> { a } }
    { fn f(a: Fenced) {
        match a {
            Fenced::NewerGeneration(v0) => { let _: Generation = v0; }
            Fenced::RolledBack { incarnation, held, .. } => { let _: Incarnation = incarnation; let _: u64 = held; }
            Fenced::DuplicateStart { generation, start, .. } => { let _: Generation = generation; let _: u64 = start; }
            _ => {}
        }
    } }
    { fn f(a: Fenced) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: Fenced) -> impl Deserialize<'de> { a } }
    { fn f(a: LogExtent) {
        let _: u64 = a.start;
        let _: u64 = a.began;
        let _: u64 = a.durable;
    } }
    { fn f(a: LogExtent) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: LogExtent) -> impl Deserialize<'de> { a } }
    { fn f<M>(a: PeerMessage<M>) {
        match a {
            PeerMessage::Protocol(v0) => { let _: M = v0; }
            PeerMessage::TimeoutNow => {}
            PeerMessage::SnapshotAsk(v0) => { let _: SnapshotAsk = v0; }
            PeerMessage::SnapshotPiece(v0) => { let _: SnapshotPiece = v0; }
            PeerMessage::Heartbeat(v0) => { let _: Box<Heartbeat> = v0; }
            PeerMessage::StateHash(v0) => { let _: StateHash = v0; }
            PeerMessage::Settings { settings, asks, .. } => { let _: Settings = settings; let _: bool = asks; }
            PeerMessage::LogExtent(v0) => { let _: LogExtent = v0; }
            PeerMessage::Fenced(v0) => { let _: Fenced = v0; }
            PeerMessage::Read { number, query, .. } => { let _: u64 = number; let _: Payload = query; }
            PeerMessage::ReadAnswer { number, value, .. } => { let _: u64 = number; let _: Option<Payload> = value; }
            PeerMessage::Request(v0) => { let _: leasehold::wire::Request = v0; }
            PeerMessage::Response(v0) => { let _: Response = v0; }
            _ => {}
        }
    } }
    { fn f<M>(a: PeerMessage<M>) -> impl Send where M: Send { a } }
    { fn f<M>(a: PeerMessage<M>) -> impl Sync where M: Sync { a } }
    { fn f<M: Clone>(a: PeerMessage<M>) -> impl Clone { a } }
    { fn f<M: PartialEq>(a: PeerMessage<M>) -> impl PartialEq { a } }
    { fn f<M: Eq>(a: PeerMessage<M>) -> impl Eq { a } }
    { fn f<M: Debug>(a: PeerMessage<M>) -> impl Debug { a } }
    { fn f<M>(a: PeerMessage<M>) -> impl Serialize where M: Serialize { a } }
    { fn f<'de, M>(a: PeerMessage<M>) -> impl Deserialize<'de> where M: Deserialize<'de> { a } }
    { fn f(a: leasehold::wire::Request) {
        let _: u64 = a.number;
        let _: Ask = a.ask;
    } }
    { fn f(a: leasehold::wire::Request) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: leasehold::wire::Request) -> impl Deserialize<'de> { a } }
    { fn f(a: Response) {
        let _: u64 = a.number;
        let _: Answer = a.answer;
    } }
    { fn f(a: Response) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: Response) -> impl Deserialize<'de> { a } }
    { fn f(a: SnapshotAsk) {
        let _: Slot = a.least;
        let _: Option<Edition> = a.edition;
        let _: u64 = a.offset;
    } }
    { fn f(a: SnapshotAsk) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: SnapshotAsk) -> impl Deserialize<'de> { a } }
    { fn f(a: SnapshotPiece) {
        let _: Edition = a.edition;
        let _: u64 = a.offset;
        let _: Payload = a.bytes;
    } }
    { fn f(a: SnapshotPiece) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: SnapshotPiece) -> impl Deserialize<'de> { a } }
    { fn f(a: StateHash) {
        let _: Slot = a.slot;
        let _: u64 = a.hash;
    } }
    { fn f(a: StateHash) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: StateHash) -> impl Deserialize<'de> { a } }
}
