// Every public item of `cluster` in a release, used once. Written by `ci/release/releases.sh record`; never edit it.

use cluster::client::{Client, Ended, Operation, Parts, Pool, Stale, Ticket, Watch};
use cluster::config::{LoadError, Warning};
use cluster::data::{BeginError, GroupsError, Recover, Recovered};
use cluster::driver::{GroupError, Learnt, SessionLost, SnapshotPolicy, Stopped};
use cluster::exit::{Exit};
use cluster::kv::{Change, Question, Reply, Store};
use cluster::log::{LogError, TornTail};
use cluster::memory_log::{MemoryLogError};
use cluster::node::{Node, Notice};
use cluster::page::{PageError};
use cluster::payload::{Payload};
use cluster::secure::{ClientKeys, Credentials, KEY_BYTES};
use cluster::secure::config::{SecurityError, ServerKeys};
use cluster::spec::{Command, Config, ConfigError, ServerId, Slot, View};
use cluster::state_machine::{StateMachine};
use cluster::status::{Status};
use serde::{Deserialize, Serialize};
use std::fmt::{Debug, Display};
use std::hash::{Hash};
use std::net::{SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::mpsc::{Receiver};
use std::time::{Duration};

fn paths() {
    { use cluster::{client, clock, config, data, datagram, disk, driver, exit, kv, life, log, memory_log, network, node, page, payload, rng, secure, sim,
        snapshot, spec, state_machine, status, timers, watch, wire}; }
    { use cluster::client::{Client, ClientError, Destination, Ended, Event, Operation, Parts, Pool, REQUEST_BYTES_MAX, Stale, Ticket, Watch, first_status,
        survey}; }
    { use cluster::clock::{BootClock, Clock, NANOS_PER_MILLI, Pace, Rates, millis, to_duration, to_millis}; }
    { use cluster::config::{DEFAULT_CLUSTER, DEFAULT_DATAGRAM_BYTES, GROUPS_MAX, LoadError, NodeConfig, Warning, datagram_bytes_between}; }
    { use cluster::data::{BeginError, GroupsError, Recover, Recovered, init, recover}; }
    { use cluster::datagram::{Counters, DATAGRAM_BYTES_DEFAULT, DATAGRAM_BYTES_LOOPBACK, DATAGRAM_BYTES_MAX, DATAGRAM_BYTES_MIN, DropReason,
        MESSAGE_BYTES_MAX, NumbersKey, Origin, Packer, Peer, Received, Role, Sender, TooLong, Undecodable, Unpacker, decode}; }
    { use cluster::disk::{Disk, DiskError, SnapshotError, WrittenSnapshot}; }
    { use cluster::driver::{Diverged, GroupError, Learnt, SessionLost, SnapshotPolicy, Stopped, Superseded, checkpoint}; }
    { use cluster::exit::{Exit, Failure, print}; }
    { use cluster::kv::{Change, Question, Reply, Store, part_of}; }
    { use cluster::life::{Life}; }
    { use cluster::log::{Damage, DamagedRange, Examination, Gap, Holder, Identity, Log, LogError, LogOptions, Opened, Recovery, SegmentState,
        SegmentSummary, SettingsError, SnapshotSummary, TornTail, check_settings, examine, noted_settings, set_aside}; }
    { use cluster::memory_log::{MemoryLogError}; }
    { use cluster::network::{Network, Udp, Waker, free_addresses}; }
    { use cluster::node::{GROUP, Node, Notice, StartError}; }
    { use cluster::page::{Page, PageError}; }
    { use cluster::payload::{Payload}; }
    { use cluster::rng::{Rng}; }
    { use cluster::secure::{ClientKeys, Credentials, Entropy, FreshKeys, KEY_BYTES, KeyFileError, NotAKey, OVERHEAD, Peer, PrivateKey, PublicKey, Refusal,
        RekeyPolicy, Role, Secret, Secure, Wear, config, one_or_more}; }
    { use cluster::secure::config::{SecurityError, ServerKeys}; }
    { use cluster::sim::{Cause, Class, Failure, Fault, FaultCounts, Findings, Plan, Rng, Simulation, Tally, operations}; }
    { use cluster::sim::operations::{Activity, Count, Counts, Report, Scenario}; }
    { use cluster::snapshot::{Body, Content, HEADER_BYTES, Unusable, VERSION, header, read}; }
    { use cluster::spec::{Change, Command, Config, ConfigError, Delivery, DiskLoss, Durable, Effect, Effects, Entry, Epoch, Grant, History, Incarnation,
        Input, Leading, Lease, LocalTime, Membership, Message, Outcome, ParkedRead, Paxos, Phase, PreVotes, Preparing, Proposal, ReadId, Record,
        Recovering, Recovery, RecoveryRound, Refusal, Repairing, Replica, Report, Reported, RequestId, Role, Round, Rules, SERVERS_MAX, ServerId,
        ServerSet, SessionId, Sessions, Slot, Slots, Snapshot, Span, Timer, Update, Value, View, When, merge, recovery_epoch, recovery_id, rules,
        shard}; }
    { use cluster::spec::merge::{Cuts, Merge, Turns}; }
    { use cluster::spec::rules::{Admission, Choice, Departure, Paxos, Phase, Promised, Promises, RecoveryRound, Rules}; }
    { use cluster::spec::shard::{DIRECTORY, Denial, GroupId, Move, Part, Partition, Shard, TransactionId}; }
    { use cluster::state_machine::{ANSWER_BYTES_MAX, AppliedLog, Extension, Frozen, Loader, NotASnapshot, StateMachine}; }
    { use cluster::status::{CATCHING_UP_AFTER, Counters, Health, Recovery, RecoveryProgress, Stage, Standing, Status, Verdict}; }
    { use cluster::timers::{Timers}; }
    { use cluster::watch::{BOUNDS_S, Beat, Board, Drops, EVENTS_MAX, Echo, Event, Events, Happening, Histogram, PeerReport, Reason, Report, Tally}; }
    { use cluster::wire::{Answer, Ask, Between, Edition, Event, Fenced, GROUP, Holding, LogExtent, PeerMessage, Request, Response, Settings, SnapshotAsk,
        SnapshotPiece, StateHash, Void}; }
}

fn items() {
    { fn f(a: &cluster::client::Destination, b: Duration) { let _: std::io::Result<Client> = <Client>::new(a, b); } }
    { fn f(a: &Client) { let _: Duration = <Client>::patience(a); } }
    { fn f(a: &mut Client, b: Duration) { let _: () = <Client>::set_patience(a, b); } }
    { fn f(a: &mut Client, b: &[u8]) { let _: Result<(Slot, Vec<u8>), cluster::client::ClientError> = <Client>::propose(a, b); } }
    { fn f(a: &mut Client, b: &[u8]) { let _: Result<Vec<u8>, cluster::client::ClientError> = <Client>::read(a, b); } }
    { fn f(a: &mut Client, b: &[u8]) { let _: Result<(Slot, Vec<u8>), cluster::client::ClientError> = <Client>::read_as_of(a, b); } }
    { fn f(a: &mut Client, b: &[u8], c: Option<SocketAddr>) { let _: Result<Stale, cluster::client::ClientError> = <Client>::read_stale(a, b, c); } }
    { fn f(a: &mut Client, b: Slot) { let _: Watch<'_> = <Client>::watch(a, b); } }
    { fn f(a: &mut Client, b: Option<ServerId>) { let _: Result<ServerId, cluster::client::ClientError> = <Client>::transfer(a, b); } }
    { fn f(a: Client) -> impl Send + Sync + Debug { a } }
    { fn f(a: cluster::client::ClientError) {
        match a {
            cluster::client::ClientError::OutcomeUnknown(v0) => { let _: Duration = v0; }
            cluster::client::ClientError::SessionLost => {}
            cluster::client::ClientError::NoAnswer(v0) => { let _: Duration = v0; }
            cluster::client::ClientError::TooLong { bytes, max } => { let _: usize = bytes; let _: usize = max; }
            cluster::client::ClientError::Compacted { asked, first } => { let _: Slot = asked; let _: Slot = first; }
            cluster::client::ClientError::NoSuccessor => {}
            cluster::client::ClientError::Forbidden => {}
            cluster::client::ClientError::Io(v0) => { let _: std::io::Error = v0; }
        }
    } }
    { fn f(a: cluster::client::ClientError) -> impl Send + Sync + Debug + std::error::Error + Display + From<std::io::Error> + From<leasehold_store::client::ClientError> { a } }
    { fn f(a: cluster::client::Destination) {
        let cluster::client::Destination { cluster: _, group: _, servers: _, datagram_bytes: _, credentials: _ } = a;
        let _: u64 = a.cluster;
        let _: u16 = a.group;
        let _: Vec<SocketAddr> = a.servers;
        let _: usize = a.datagram_bytes;
        let _: Option<Credentials> = a.credentials;
    } }
    { fn f(a: cluster::client::Destination) -> impl Send + Sync + Clone + Debug { a } }
    { fn f(a: leasehold_store::client::Destination) -> impl From<&'static cluster::client::Destination> { a } }
    { fn f(a: Ended) {
        match a {
            Ended::Applied { slot, result } => { let _: Slot = slot; let _: Payload = result; }
            Ended::Value { value, as_of } => { let _: Payload = value; let _: Slot = as_of; }
            Ended::Since(v0) => { let _: Vec<cluster::client::Event> = v0; }
            Ended::Compacted(v0) => { let _: Slot = v0; }
            Ended::Transferred(v0) => { let _: ServerId = v0; }
            Ended::NoSuccessor => {}
            Ended::SessionLost => {}
            Ended::Forbidden => {}
        }
    } }
    { fn f(a: Ended) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    { fn f(a: Operation) {
        match a {
            Operation::Propose(v0) => { let _: Payload = v0; }
            Operation::Read(v0) => { let _: Payload = v0; }
            Operation::ReadStale(v0) => { let _: Payload = v0; }
            Operation::Since(v0) => { let _: Slot = v0; }
            Operation::Transfer(v0) => { let _: Option<ServerId> = v0; }
        }
    } }
    { fn f(a: Operation) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    { fn f(a: &cluster::client::Destination, b: u16, c: Duration) { let _: Parts = <Parts>::new(a, b, c); } }
    { fn f(a: &Parts) { let _: u16 = <Parts>::count(a); } }
    { fn f(a: &mut Parts, b: &[u8]) { let _: std::io::Result<&mut Client> = <Parts>::of_key(a, b); } }
    { fn f(a: &mut Parts, b: u16) { let _: std::io::Result<&mut Client> = <Parts>::of_part(a, b); } }
    { fn f(a: Parts) -> impl Send + Sync + Debug { a } }
    { fn f(a: &cluster::client::Destination, b: usize) { let _: std::io::Result<Pool> = <Pool>::new(a, b); } }
    { fn f(a: &mut Pool, b: Operation, c: Duration) { let _: Ticket = <Pool>::begin(a, b, c); } }
    { fn f(a: &Pool) { let _: usize = <Pool>::pending(a); } }
    { fn f(a: &mut Pool) { let _: std::io::Result<Option<(Ticket, Result<Ended, cluster::client::ClientError>)>> = <Pool>::next_ended(a); } }
    { fn f(a: Pool) -> impl Send + Debug { a } }
    let _ = |a: &Ticket| { let _: &u64 = a; };
    { fn f(a: &Watch<'_>) { let _: Slot = <Watch<'_>>::next_slot(a); } }
    { fn f(a: &mut Watch<'_>, b: Duration) { let _: Result<Option<cluster::client::Event>, cluster::client::ClientError> = <Watch<'_>>::next_within(a, b); } }
    { fn f<'a>(a: Watch<'a>) -> impl Send + Sync + Debug { a } }
    { fn f(a: &cluster::client::Destination, b: Duration) { let _: std::io::Result<Option<Status>> = cluster::client::first_status(a, b); } }
    { fn f(a: &cluster::client::Destination, b: Duration) { let _: std::io::Result<Vec<(SocketAddr, Option<Status>)>> = cluster::client::survey(a, b); } }
    { fn f(a: LoadError) {
        match a {
            LoadError::Read { path, source } => { let _: PathBuf = path; let _: std::io::Error = source; }
            LoadError::Parse { path, source } => { let _: PathBuf = path; let _: _ = source; }
        }
    } }
    { fn f(a: LoadError) -> impl Send + Sync + Debug + std::error::Error + Display { a } }
    { fn f(a: cluster::config::NodeConfig) {
        let cluster::config::NodeConfig { cluster: _, server: _, data: _, servers: _, listen: _, lease_ms: _, renew_ms: _, drift_ppm: _, phase1_quorum: _, phase2_quorum: _, groups: _, window: _, window_bytes: _, waiting: _, sessions: _, datagram_bytes: _, snapshot_slots: _, snapshot_bytes: _, page: _, page_public: _, page_hosts: _, key: _, secret: _, server_keys: _, clients: _, memory_log: _, insecure: _ } = a;
        let _: u64 = a.cluster;
        let _: u8 = a.server;
        let _: PathBuf = a.data;
        let _: Vec<SocketAddr> = a.servers;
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
        let _: Option<PathBuf> = a.key;
        let _: Vec<PathBuf> = a.secret;
        let _: Vec<ServerKeys> = a.server_keys;
        let _: Vec<ClientKeys> = a.clients;
        let _: bool = a.memory_log;
        let _: bool = a.insecure;
    } }
    { fn f(a: u8, b: PathBuf, c: Vec<SocketAddr>) { let _: cluster::config::NodeConfig = <cluster::config::NodeConfig>::new(a, b, c); } }
    { fn f(a: &Path) { let _: Result<cluster::config::NodeConfig, LoadError> = <cluster::config::NodeConfig>::load(a); } }
    { fn f(a: &cluster::config::NodeConfig) { let _: usize = <cluster::config::NodeConfig>::datagram_bytes(a); } }
    { fn f(a: &cluster::config::NodeConfig) { let _: SnapshotPolicy = <cluster::config::NodeConfig>::snapshots(a); } }
    { fn f(a: &cluster::config::NodeConfig) { let _: Option<SocketAddr> = <cluster::config::NodeConfig>::bind_address(a); } }
    { fn f(a: &cluster::config::NodeConfig, b: u64) { let _: Result<Option<Credentials>, SecurityError> = <cluster::config::NodeConfig>::credentials(a, b); } }
    { fn f(a: &cluster::config::NodeConfig, b: Option<&Path>) { let _: Result<Option<Credentials>, SecurityError> = <cluster::config::NodeConfig>::client_credentials(a, b); } }
    { fn f(a: &cluster::config::NodeConfig) { let _: Result<Config, ConfigError> = <cluster::config::NodeConfig>::protocol(a); } }
    { fn f(a: &cluster::config::NodeConfig) { let _: Vec<Warning> = <cluster::config::NodeConfig>::warnings(a); } }
    { fn f(a: cluster::config::NodeConfig) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    { fn f(a: leasehold_node::NodeConfig) -> impl From<&'static cluster::config::NodeConfig> { a } }
    { fn f<'de>(a: cluster::config::NodeConfig) -> impl Deserialize<'de> { a } }
    { fn f(a: &[SocketAddr]) { let _: usize = cluster::config::datagram_bytes_between(a); } }
    { fn f(a: GroupsError) {
        match a {
            GroupsError::Other { path, begun, asked } => { let _: PathBuf = path; let _: u16 = begun; let _: u16 = asked; }
            GroupsError::OneMachine(v0) => { let _: u16 = v0; }
            GroupsError::Damaged(v0) => { let _: PathBuf = v0; }
            GroupsError::Disk { path, source } => { let _: PathBuf = path; let _: std::io::Error = source; }
        }
    } }
    { fn f(a: &GroupsError) { let _: Exit = <GroupsError>::exit(a); } }
    { fn f(a: GroupsError) -> impl Send + Sync + Debug + std::error::Error + Display { a } }
    { fn f(a: cluster::node::StartError) -> impl From<GroupsError> { a } }
    { fn f(a: &cluster::config::NodeConfig) { let _: Result<(), BeginError> = cluster::data::init(a); } }
    { fn f(a: &cluster::config::NodeConfig, b: Recover) { let _: Result<Recovered, BeginError> = cluster::data::recover(a, b); } }
    let _ = |a: &Learnt| { let _: &Result<(Slot, Vec<u8>), SessionLost> = a; };
    { fn f(a: SessionLost) {
        let _: SessionLost = SessionLost;
    } }
    { fn f(a: SessionLost) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + std::error::Error + Display { a } }
    { fn f<B>(a: Change<B>) {
        match a {
            Change::Put { key, value } => { let _: B = key; let _: B = value; }
            Change::Delete { key } => { let _: B = key; }
            Change::Swap { key, expected, value } => { let _: B = key; let _: B = expected; let _: B = value; }
        }
    } }
    { fn f(a: &Change) { let _: Vec<u8> = <Change>::encode(a); } }
    { fn f(a: &[u8]) { let _: Option<Change> = <Change>::decode(a); } }
    { fn f<B: AsRef<[u8]>>(a: &Change<B>, b: Vec<u8>) { let _: Vec<u8> = <Change<B>>::encode_into(a, b); } }
    { fn f<B: AsRef<[u8]>>(a: &Change<B>) { let _: &[u8] = <Change<B>>::key(a); } }
    { fn f<B>(a: Change<B>) -> impl Send where B: Send { a } }
    { fn f<B>(a: Change<B>) -> impl Sync where B: Sync { a } }
    { fn f<B: Clone>(a: Change<B>) -> impl Clone { a } }
    { fn f<B: PartialEq>(a: Change<B>) -> impl PartialEq { a } }
    { fn f<B: Eq>(a: Change<B>) -> impl Eq { a } }
    { fn f<B: Hash>(a: Change<B>) -> impl Hash { a } }
    { fn f<B: Debug>(a: Change<B>) -> impl Debug { a } }
    { fn f<B>(a: Change<B>) -> impl Serialize where B: AsRef<[u8]> { a } }
    { fn f<'de, B>(a: Change<B>) -> impl Deserialize<'de> where B: From<&'de [u8]> { a } }
    { fn f(a: Question) {
        match a {
            Question::Get { key } => { let _: Vec<u8> = key; }
            Question::List { prefix, after } => { let _: Vec<u8> = prefix; let _: Option<Vec<u8>> = after; }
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
            Reply::Listed { entries, more } => { let _: Vec<(Vec<u8>, Vec<u8>)> = entries; let _: bool = more; }
            Reply::Elsewhere { parts } => { let _: u16 = parts; }
        }
    } }
    { fn f(a: &[u8]) { let _: _ = <Reply>::decode(a); } }
    { fn f(a: Reply) -> impl Send + Sync + Clone + PartialEq + Eq + Hash + Debug + Serialize { a } }
    { fn f<'de>(a: Reply) -> impl Deserialize<'de> { a } }
    { fn f(a: u16, b: u16) { let _: Store = <Store>::part(a, b); } }
    { fn f<B: AsRef<[u8]>>(a: &mut Store, b: &Change<B>) { let _: Reply = <Store>::change::<B>(a, b); } }
    { fn f(a: &mut Store, b: Store) { let _: () = <Store>::merge(a, b); } }
    { fn f(a: &Store) { let _: _ = <Store>::entries(a); } }
    { fn f(a: Store) -> impl Send + Sync + Clone + Default + Debug + PartialEq + Eq + StateMachine { a } }
    { fn f(a: &[u8], b: u16) { let _: u16 = cluster::kv::part_of(a, b); } }
    { fn f<S>(a: &cluster::config::NodeConfig, b: S) where S: StateMachine + Send + 'static { let _: Result<Node, cluster::node::StartError> = <Node>::start::<S>(a, b); } }
    { fn f<S>(a: &cluster::config::NodeConfig, b: S, c: impl FnMut(&Notice) + Send + 'static) where S: StateMachine + Send + 'static { let _: Result<Node, cluster::node::StartError> = <Node>::start_with::<S>(a, b, c); } }
    { fn f<S>(a: &cluster::config::NodeConfig, b: impl FnMut(u16) -> S, c: impl FnMut(&Notice) + Send + 'static) where S: StateMachine + Send + 'static { let _: Result<Node, cluster::node::StartError> = <Node>::start_groups::<S>(a, b, c); } }
    { fn f(a: &Node) { let _: SocketAddr = <Node>::address(a); } }
    { fn f(a: &Node) { let _: Option<SocketAddr> = <Node>::page(a); } }
    { fn f(a: &Node, b: impl Into<Vec<u8>>) { let _: Receiver<Learnt> = <Node>::propose(a, b); } }
    { fn f(a: &Node, b: impl Into<Vec<u8>>) { let _: Receiver<Result<Vec<u8>, View>> = <Node>::read(a, b); } }
    { fn f(a: &Node) { let _: Option<Status> = <Node>::status(a); } }
    { fn f(a: &Node, b: Slot) { let _: Option<Command<Payload>> = <Node>::learnt(a, b); } }
    { fn f(a: &Node, b: Option<ServerId>) { let _: bool = <Node>::transfer(a, b); } }
    { fn f(a: &Node) { let _: () = <Node>::stand(a); } }
    { fn f(a: &Node) { let _: bool = <Node>::is_finished(a); } }
    { fn f(a: Node) { let _: Result<(), Stopped> = <Node>::stop(a); } }
    { fn f(a: Node) -> impl Send + Sync + Debug { a } }
    { fn f(a: Notice) {
        match a {
            Notice::Started { boots, records } => { let _: u64 = boots; let _: usize = records; }
            Notice::TornTail(v0) => { let _: TornTail = v0; }
            Notice::Insecure => {}
            Notice::Forgetful => {}
            Notice::Refused(v0) => { let _: String = v0; }
            Notice::Alarm(v0) => { let _: String = v0; }
            Notice::Page(v0) => { let _: SocketAddr = v0; }
            Notice::Event(v0) => { let _: cluster::watch::Event = v0; }
        }
    } }
    { fn f(a: Notice) -> impl Send + Sync + Clone + PartialEq + Debug + Display { a } }
    { fn f(a: cluster::node::StartError) {
        match a {
            cluster::node::StartError::Config(v0) => { let _: ConfigError = v0; }
            cluster::node::StartError::Log(v0) => { let _: LogError = v0; }
            cluster::node::StartError::MemoryLog(v0) => { let _: MemoryLogError = v0; }
            cluster::node::StartError::Groups(v0) => { let _: GroupsError = v0; }
            cluster::node::StartError::Group(v0) => { let _: GroupError = v0; }
            cluster::node::StartError::Bind { address, source } => { let _: SocketAddr = address; let _: std::io::Error = source; }
            cluster::node::StartError::Page(v0) => { let _: PageError = v0; }
            cluster::node::StartError::Security(v0) => { let _: SecurityError = v0; }
            cluster::node::StartError::Thread(v0) => { let _: std::io::Error = v0; }
        }
    } }
    { fn f(a: &cluster::node::StartError) { let _: Exit = <cluster::node::StartError>::exit(a); } }
    { fn f(a: cluster::node::StartError) -> impl Send + Sync + Debug + std::error::Error + Display + From<ConfigError> + From<LogError> + From<MemoryLogError> + From<GroupsError> + From<GroupError> + From<PageError> + From<SecurityError> + From<leasehold_node::node::StartError> { a } }
    let _: usize = KEY_BYTES;
}
