// Every public item of `leasehold_engine` in a release, used once. Written by `ci/release/releases.sh record`; never edit it.

use leasehold_engine::clock::{BootClock, Clock, NANOS_PER_MILLI, Pace, Rates};
use leasehold_engine::generation::{Generation};
use leasehold_engine::handlers::{Rules};
use leasehold_engine::host::{Applied, Diverged, Done, NodeError};
use leasehold_engine::members::{Contact, Contacts, Foundation, Members};
use leasehold_engine::names::{Address, HostName, LookUpError, NotAnAddress, Resolver};
use leasehold_engine::payload::{Payload};
use leasehold_engine::reason::{OtherCluster};
use leasehold_engine::rng::{Rng};
use leasehold_engine::server::{FencedOff, GroupError, Server, Setup, SnapshotPolicy, Stopped};
use leasehold_engine::session::{Operation, Outcome, Session};
use leasehold_engine::settings::{Settings};
use leasehold_engine::state_machine::{ANSWER_BYTES_MAX, AppliedLog, Extension, Frozen, Loader, NotASnapshot, StateMachine};
use leasehold_engine::status::{CATCHING_UP_AFTER, Counters, Health, RecoveryProgress, Stage, Standing, Status};
use leasehold_engine::storage::{Blob, SnapshotError, Space, Storage, StorageError, WrittenSnapshot};
use leasehold_engine::storage::identity::{Identity};
use leasehold_engine::storage::snapshot::{Body, Content, HEADER_BYTES, Unusable, VERSION};
use leasehold_engine::storage::wal::{Damage, DamagedRange, Examination, Holder, Log, LogError, LogOptions, Opened, SegmentState, SegmentSummary,
    SettingsError, SnapshotSummary, TornTail};
use leasehold_engine::telemetry::{BOUNDS_S, Drops, EVENTS_MAX, Echo, EventCounts, Events, GroupReport, Heartbeat, Histogram, LatestReport,
    LoggedEvent, PeerReport, Report, STALLED_AFTER, Transfer};
use leasehold_engine::timers::{Timers};
use leasehold_engine::trace::{Directory, LEASE_TOLERANCE, Out, Unreadable, Verifier, Violation};
use leasehold_engine::wire::{Answer, Ask, Edition, Fenced, GROUP, LogExtent, PeerMessage, Request, Response, SnapshotAsk, SnapshotPiece, StateHash};
use leasehold_transport::{Credentials, DropReason, Network, PublicKey, Socket};
use serde::{Deserialize, Serialize};
use spec::{Change, Command, Config, ConfigError, Durable, Epoch, Incarnation, LocalTime, Membership, Paxos, Record, Refusal, ServerId, ServerSet,
    SessionId, Slot, Snapshot, Span, Timer, Update, View};
use std::any::{Any};
use std::collections::{BTreeMap};
use std::fmt::{Debug, Display};
use std::fs::{File};
use std::hash::{Hash};
use std::io::{BufRead, Write};
use std::net::{SocketAddr};
use std::path::{Path, PathBuf};
use std::str::{FromStr};
use std::sync::{Arc};
use std::time::{Duration};

fn paths() {
    { use leasehold_engine::{clock, generation, handlers, host, members, names, payload, reason, rng, server, session, settings, state_machine, status,
        storage, telemetry, timers, trace, wire}; }
    { use leasehold_engine::clock::{BootClock, Clock, NANOS_PER_MILLI, Pace, Rates, millis, to_duration, to_millis}; }
    { use leasehold_engine::generation::{Generation}; }
    { use leasehold_engine::handlers::{Replica, Rules, rules}; }
    { use leasehold_engine::host::{Applied, Diverged, Done, NodeError}; }
    { use leasehold_engine::members::{Contact, Contacts, Foundation, Members, contacts, latest, name}; }
    { use leasehold_engine::names::{Address, HostName, LookUpError, NotAnAddress, Resolver}; }
    { use leasehold_engine::payload::{Payload}; }
    { use leasehold_engine::reason::{OtherCluster, Reason}; }
    { use leasehold_engine::rng::{Rng}; }
    { use leasehold_engine::server::{FencedOff, GroupError, OtherCluster, Server, Setup, SnapshotPolicy, Stopped}; }
    { use leasehold_engine::session::{Operation, Outcome, Session}; }
    { use leasehold_engine::settings::{Settings}; }
    { use leasehold_engine::state_machine::{ANSWER_BYTES_MAX, AppliedLog, Extension, Frozen, Loader, NotASnapshot, StateMachine}; }
    { use leasehold_engine::status::{CATCHING_UP_AFTER, Counters, Health, RecoveryProgress, Stage, Standing, Status, Verdict}; }
    { use leasehold_engine::storage::{Blob, SnapshotError, Space, Storage, StorageError, Work, WrittenSnapshot, checkpoint, identity, snapshot, wal}; }
    { use leasehold_engine::storage::checkpoint::{checkpoint}; }
    { use leasehold_engine::storage::identity::{Identity}; }
    { use leasehold_engine::storage::snapshot::{Body, Content, HEADER_BYTES, Unusable, VERSION, header, read}; }
    { use leasehold_engine::storage::wal::{Damage, DamagedRange, Examination, Holder, Identity, Log, LogError, LogOptions, Opened, SegmentState,
        SegmentSummary, SettingsError, SnapshotSummary, TornTail, check_settings, examine, noted_settings, set_aside}; }
    { use leasehold_engine::telemetry::{BOUNDS_S, Drops, EVENTS_MAX, Echo, Event, EventCounts, Events, GroupReport, Heartbeat, Histogram, LatestReport,
        LoggedEvent, PeerReport, Reason, Report, STALLED_AFTER, Transfer, Work}; }
    { use leasehold_engine::timers::{Timers}; }
    { use leasehold_engine::trace::{Directory, LEASE_TOLERANCE, Origin, Out, Unreadable, Verdict, Verifier, Violation}; }
    { use leasehold_engine::wire::{Answer, Ask, Edition, Event, Fenced, GROUP, LogExtent, PeerMessage, Request, Response, Settings, SnapshotAsk,
        SnapshotPiece, StateHash}; }
}

fn items() {
    { fn f(a: BootClock) {
        let _: BootClock = BootClock;
    } }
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
        }
    } }
    { fn f(a: Pace) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Serialize { a } }
    { fn f(a: Rates) {
        let Rates { least_ppm: _, most_ppm: _ } = a;
        let _: i64 = a.least_ppm;
        let _: i64 = a.most_ppm;
    } }
    { fn f(a: Rates) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Serialize { a } }
    { fn f(a: i64) { let _: Span = leasehold_engine::clock::millis(a); } }
    { fn f(a: Span) { let _: Duration = leasehold_engine::clock::to_duration(a); } }
    { fn f(a: Span) { let _: f64 = leasehold_engine::clock::to_millis(a); } }
    let _ = |a: &leasehold_engine::handlers::Replica| { let _: &spec::Replica<Payload, Rules> = a; };
    let _ = |a: &Rules| { let _: &Paxos = a; };
    { fn f() { let _: Rules = leasehold_engine::handlers::rules(); } }
    let _ = |a: &Applied| { let _: &(Slot, Vec<u8>) = a; };
    { fn f(a: Diverged) {
        let Diverged { group: _, slot: _, own: _, others: _ } = a;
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
            NodeError::TooLong { bytes, max } => { let _: usize = bytes; let _: usize = max; }
        }
    } }
    { fn f(a: NodeError) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + std::error::Error + Display { a } }
    { fn f(a: Contact) {
        let Contact { address: _, keys: _ } = a;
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
        let Members { epoch: _, addresses: _, committed: _, server: _, leader: _, ready: _ } = a;
        let _: Epoch = a.epoch;
        let _: BTreeMap<ServerId, SocketAddr> = a.addresses;
        let _: Slot = a.committed;
        let _: ServerId = a.server;
        let _: Option<ServerId> = a.leader;
        let _: ServerSet = a.ready;
    } }
    { fn f(a: &Members) { let _: bool = <Members>::are_leaders(a); } }
    { fn f(a: &Members) { let _: bool = <Members>::may_removed_go(a); } }
    { fn f(a: &Members, b: ServerId) { let _: bool = <Members>::needs(a, b); } }
    { fn f(a: &Members, b: &mut Vec<Address>, c: &mut Option<Credentials>) { let _: () = <Members>::add_to(a, b, c); } }
    { fn f(a: &Members, b: ServerSet, c: ServerSet, d: Contacts, e: u64) { let _: Change = <Members>::change(a, b, c, d, e); } }
    { fn f(a: Members) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: Members) -> impl Deserialize<'de> { a } }
    { fn f(a: &Epoch) { let _: Contacts = leasehold_engine::members::contacts(a); } }
    { fn f(a: &Durable<Payload>) { let _: Option<(Slot, Membership)> = leasehold_engine::members::latest(a); } }
    { fn f(a: ServerSet) { let _: String = leasehold_engine::members::name(a); } }
    { fn f(a: Address) {
        match a {
            Address::Ip(v0) => { let _: SocketAddr = v0; }
            Address::Name(v0) => { let _: HostName = v0; }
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
    { fn f(a: Payload) {
        let Payload(_) = a;
        let _: Arc<[u8]> = a.0;
    } }
    { fn f(a: Payload) -> impl Send + Sync + Clone + Default + PartialEq + Eq + Hash + spec::Value + Serialize + Debug + From<Vec<u8>> + From<&'static [u8]> + From<&'static str> { a } }
    { fn f<'de>(a: Payload) -> impl Deserialize<'de> { a } }
    { fn f(a: OtherCluster) {
        let _: ServerSet = a.others;
    } }
    { fn f(a: OtherCluster) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + std::error::Error + Display { a } }
    { fn f(a: leasehold_engine::reason::Reason) {
        match a {
            leasehold_engine::reason::Reason::OtherCluster(v0) => { let _: OtherCluster = v0; }
            leasehold_engine::reason::Reason::OtherMachine(v0) => { let _: String = v0; }
            leasehold_engine::reason::Reason::NotMerged => {}
            leasehold_engine::reason::Reason::Groups(v0) => { let _: u16 = v0; }
            leasehold_engine::reason::Reason::Merged => {}
            leasehold_engine::reason::Reason::QueryPanicked => {}
            leasehold_engine::reason::Reason::AnswerTooLong(v0) => { let _: usize = v0; }
            leasehold_engine::reason::Reason::ResultTooLong(v0) => { let _: usize = v0; }
            leasehold_engine::reason::Reason::MachineAhead(v0) => { let _: Slot = v0; }
            leasehold_engine::reason::Reason::OtherOrigin => {}
            leasehold_engine::reason::Reason::NoOrigin => {}
            leasehold_engine::reason::Reason::Invariant(v0) => { let _: String = v0; }
            _ => {}
        }
    } }
    { fn f(a: leasehold_engine::reason::Reason) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + std::error::Error + Display { a } }
    { fn f(a: Stopped) -> impl From<leasehold_engine::reason::Reason> { a } }
    { fn f(a: u64) { let _: Rng = <Rng>::seeded(a); } }
    { fn f() { let _: Rng = <Rng>::from_system(); } }
    { fn f(a: &mut Rng) { let _: u64 = <Rng>::next_u64(a); } }
    { fn f(a: &mut Rng, b: u64) { let _: u64 = <Rng>::below(a, b); } }
    { fn f(a: &mut Rng, b: u64) { let _: bool = <Rng>::percent(a, b); } }
    { fn f(a: &mut Rng, b: Span) { let _: Span = <Rng>::up_to(a, b); } }
    { fn f(a: Rng) -> impl Send + Sync + Clone + Debug { a } }
    { fn f(a: FencedOff) {
        match a {
            FencedOff::NewerGeneration { by, later, own } => { let _: ServerId = by; let _: Generation = later; let _: Generation = own; }
            FencedOff::DuplicateStart { by, own } => { let _: ServerId = by; let _: Generation = own; }
            FencedOff::RolledBack { by, held, began } => { let _: ServerId = by; let _: u64 = held; let _: u64 = began; }
        }
    } }
    { fn f(a: FencedOff) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + std::error::Error + Display { a } }
    { fn f(a: Stopped) -> impl From<FencedOff> { a } }
    { fn f(a: GroupError) {
        match a {
            GroupError::Config(v0) => { let _: ConfigError = v0; }
            GroupError::Lost { group, slot, alarms } => { let _: u16 = group; let _: Slot = slot; let _: String = alarms; }
            GroupError::State(v0) => { let _: NotASnapshot = v0; }
        }
    } }
    { fn f(a: GroupError) -> impl Send + Sync + Debug + std::error::Error + Display + From<ConfigError> + From<NotASnapshot> { a } }
    { fn f(a: Stopped) -> impl From<GroupError> { a } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &mut Server<C, D, N, S>) { let _: Result<(), Stopped> = <Server<C, D, N, S>>::step(a); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &Server<C, D, N, S>) { let _: Option<LocalTime> = <Server<C, D, N, S>>::next_deadline(a); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: Setup, b: C, c: D, d: Socket<N>, e: Rng) { let _: Server<C, D, N, S> = <Server<C, D, N, S>>::new(a, b, c, d, e); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: Server<C, D, N, S>, b: SnapshotPolicy) { let _: Server<C, D, N, S> = <Server<C, D, N, S>>::with_snapshots(a, b); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: Server<C, D, N, S>, b: impl Out + 'static) { let _: Server<C, D, N, S> = <Server<C, D, N, S>>::with_trace(a, b); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &mut Server<C, D, N, S>) { let _: () = <Server<C, D, N, S>>::begin_heartbeats(a); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &mut Server<C, D, N, S>, b: u16, c: Config, d: impl IntoIterator<Item = Record<Payload>>, e: S) { let _: Result<(), GroupError> = <Server<C, D, N, S>>::add_group(a, b, c, d, e); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &mut Server<C, D, N, S>, b: u16, c: Config, d: &Foundation, e: Vec<Record<Payload>>, g: S) { let _: Result<(), GroupError> = <Server<C, D, N, S>>::found_group(a, b, c, d, e, g); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &mut Server<C, D, N, S>, b: impl Fn(u16) -> bool) { let _: Option<(u16, Foundation)> = <Server<C, D, N, S>>::next_founded(a, b); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &mut Server<C, D, N, S>, b: u16, c: Payload, d: Done<Applied>) { let _: () = <Server<C, D, N, S>>::propose(a, b, c, d); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &mut Server<C, D, N, S>, b: u16, c: Payload, d: Done<Vec<u8>>) { let _: () = <Server<C, D, N, S>>::query(a, b, c, d); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &mut Server<C, D, N, S>, b: u16, c: ServerId) { let _: bool = <Server<C, D, N, S>>::transfer(a, b, c); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &mut Server<C, D, N, S>, b: u16) { let _: () = <Server<C, D, N, S>>::campaign(a, b); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &mut Server<C, D, N, S>) { let _: () = <Server<C, D, N, S>>::say_farewell(a); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &mut Server<C, D, N, S>, b: u16, c: Change) { let _: Result<(), Refusal> = <Server<C, D, N, S>>::change_members(a, b, c); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &mut Server<C, D, N, S>, b: ServerId, c: SocketAddr) { let _: () = <Server<C, D, N, S>>::set_address(a, b, c); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &mut Server<C, D, N, S>) { let _: Vec<(ServerId, Address)> = <Server<C, D, N, S>>::take_named(a); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &mut Server<C, D, N, S>) { let _: Vec<String> = <Server<C, D, N, S>>::take_alarms(a); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &mut Server<C, D, N, S>) { let _: Option<String> = <Server<C, D, N, S>>::take_warning(a); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &Server<C, D, N, S>) { let _: usize = <Server<C, D, N, S>>::groups(a); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &Server<C, D, N, S>, b: u16) { let _: Option<ServerId> = <Server<C, D, N, S>>::successor(a, b); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &Server<C, D, N, S>, b: u16) { let _: Option<Box<Members>> = <Server<C, D, N, S>>::members(a, b); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &Server<C, D, N, S>, b: u16) { let _: Option<&Epoch> = <Server<C, D, N, S>>::members_of(a, b); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &Server<C, D, N, S>) { let _: ServerSet = <Server<C, D, N, S>>::all_members(a); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &Server<C, D, N, S>) { let _: bool = <Server<C, D, N, S>>::may_be_switched_off(a); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &Server<C, D, N, S>, b: ServerId) { let _: bool = <Server<C, D, N, S>>::is_silent(a, b); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &Server<C, D, N, S>, b: u16) { let _: Option<Status> = <Server<C, D, N, S>>::status(a, b); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &Server<C, D, N, S>) { let _: Option<Report> = <Server<C, D, N, S>>::report(a); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &Server<C, D, N, S>) { let _: u64 = <Server<C, D, N, S>>::disk_lacking(a); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &Server<C, D, N, S>) { let _: &Events = <Server<C, D, N, S>>::events(a); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &Server<C, D, N, S>) { let _: LocalTime = <Server<C, D, N, S>>::now(a); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &Server<C, D, N, S>, b: u16) { let _: Option<&leasehold_engine::handlers::Replica> = <Server<C, D, N, S>>::replica(a, b); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &Server<C, D, N, S>, b: u16) { let _: Option<&S> = <Server<C, D, N, S>>::machine(a, b); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &Server<C, D, N, S>, b: u16, c: Slot) { let _: Option<Command<Payload>> = <Server<C, D, N, S>>::learnt(a, b, c); } }
    { fn f<C: Clock, D: Storage, N: Network, S: StateMachine>(a: &Server<C, D, N, S>) { let _: bool = <Server<C, D, N, S>>::has_state(a); } }
    { fn f<C, D, N, S>(a: Server<C, D, N, S>) -> impl Send where C: Send, D: Send, N: Send, S: Send { a } }
    { fn f<C: Debug, D: Debug, N: Debug, S: Debug>(a: Server<C, D, N, S>) -> impl Debug { a } }
    { fn f(a: Setup) {
        let Setup { cluster: _, server: _, generation: _, log_position: _, addresses: _, datagram_bytes: _, rules: _ } = a;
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
        let SnapshotPolicy { slots: _, bytes: _ } = a;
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
        }
    } }
    { fn f(a: &Stopped) { let _: Option<leasehold_engine::reason::Reason> = <Stopped>::reason(a); } }
    { fn f(a: Stopped) -> impl Send + Sync + Debug + std::error::Error + Display + From<StorageError> + From<std::io::Error> + From<NotASnapshot> + From<Diverged> + From<GroupError> + From<FencedOff> + From<leasehold_engine::reason::Reason> { a } }
    { fn f(a: Operation) {
        match a {
            Operation::Propose(v0) => { let _: Payload = v0; }
            Operation::Read(v0) => { let _: Payload = v0; }
            Operation::ReadHere(v0) => { let _: Payload = v0; }
            Operation::ReadStale(v0) => { let _: Payload = v0; }
            Operation::Since(v0) => { let _: Slot = v0; }
            Operation::Transfer(v0) => { let _: Option<ServerId> = v0; }
            Operation::Members => {}
            Operation::Change(v0) => { let _: Change = v0; }
        }
    } }
    { fn f(a: Operation) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    { fn f(a: Outcome) {
        match a {
            Outcome::Applied { slot, result } => { let _: Slot = slot; let _: Payload = result; }
            Outcome::Value { value, as_of } => { let _: Payload = value; let _: Slot = as_of; }
            Outcome::Since(v0) => { let _: Vec<leasehold_engine::wire::Event> = v0; }
            Outcome::Compacted(v0) => { let _: Slot = v0; }
            Outcome::Transferred(v0) => { let _: ServerId = v0; }
            Outcome::NoSuccessor => {}
            Outcome::SessionLost => {}
            Outcome::Forbidden => {}
            Outcome::Members(v0) => { let _: Box<Members> = v0; }
            Outcome::Changed => {}
            Outcome::Superseded => {}
            Outcome::Refused(v0) => { let _: Refusal = v0; }
            Outcome::Removed(v0) => { let _: Slot = v0; }
        }
    } }
    { fn f(a: Outcome) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    { fn f(a: Vec<SocketAddr>, b: Rng) { let _: Session = <Session>::new(a, b); } }
    { fn f(a: &mut Session, b: Operation, c: LocalTime) { let _: () = <Session>::begin(a, b, c); } }
    { fn f(a: &Session) { let _: Option<&Operation> = <Session>::unsettled(a); } }
    { fn f(a: &Session) { let _: SocketAddr = <Session>::target(a); } }
    { fn f(a: &mut Session, b: SocketAddr) { let _: () = <Session>::prefer(a, b); } }
    { fn f(a: &mut Session, b: LocalTime) { let _: () = <Session>::rotate(a, b); } }
    { fn f(a: &mut Session) { let _: () = <Session>::give_up(a); } }
    { fn f(a: &Session) { let _: Option<LocalTime> = <Session>::next_send(a); } }
    { fn f(a: &mut Session, b: LocalTime) { let _: Option<(SocketAddr, Request)> = <Session>::poll(a, b); } }
    { fn f(a: &mut Session, b: Response, c: LocalTime) { let _: Option<Outcome> = <Session>::on_response(a, b, c); } }
    { fn f(a: Session) -> impl Send + Sync + Debug { a } }
    { fn f(a: Settings) {
        let Settings { servers: _, phase1_quorum: _, phase2_quorum: _, groups: _, sessions: _ } = a;
        let _: u8 = a.servers;
        let _: u8 = a.phase1_quorum;
        let _: u8 = a.phase2_quorum;
        let _: u16 = a.groups;
        let _: u64 = a.sessions;
    } }
    { fn f(a: Settings) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: Settings) -> impl Deserialize<'de> { a } }
    let _: usize = ANSWER_BYTES_MAX;
    { struct Own<Inner>(Inner);
      impl<Inner: AppliedLog> AppliedLog for Own<Inner> {
        fn first(self: &Self) -> Slot { loop {} }
        fn last(self: &Self) -> Slot { loop {} }
        fn noted(self: &Self, _: Slot) -> Option<(&[u8], &[u8])> { loop {} }
    } }
    { struct Own<Inner>(Inner);
      impl<Inner: Extension> Extension for Own<Inner> {
        fn is_refusal(self: &Self, _: &[u8]) -> bool { loop {} }
        fn prefetch(self: &Self, _: &mut dyn Iterator<Item = &[u8]>) { loop {} }
        fn notes(self: &Self, _: Slot) -> &[u8] { loop {} }
        fn answer_from_log(self: &Self, _: &[u8], _: &dyn AppliedLog) -> Option<Vec<u8>> { loop {} }
        fn founded_groups(self: &Self) -> &[Vec<u8>] { loop {} }
        fn removed_groups(self: &Self) -> &[(u16, Slot)] { loop {} }
        fn recorded_epochs(self: &Self) -> &[(u16, Epoch)] { loop {} }
        fn record_epoch(self: &Self, _: u16, _: &Epoch) -> Option<Vec<u8>> { loop {} }
        fn requires_operator(self: &Self, _: &[u8]) -> bool { loop {} }
    } }
    let _ = |a: &Frozen| { let _: &Box<dyn FnOnce(&mut dyn Write) -> std::io::Result<()> + Send> = a; };
    let _ = |a: &Loader| { let _: &Box<dyn FnOnce(&mut dyn BufRead) -> Result<Box<dyn Any + Send>, NotASnapshot> + Send> = a; };
    { fn f(a: NotASnapshot) {
        let NotASnapshot(_) = a;
        let _: String = a.0;
    } }
    { fn f(a: NotASnapshot) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + std::error::Error + Display { a } }
    { fn f(a: Stopped) -> impl From<NotASnapshot> { a } }
    { fn f(a: GroupError) -> impl From<NotASnapshot> { a } }
    { struct Own<Inner>(Inner);
      impl<Inner: StateMachine> StateMachine for Own<Inner> {
        fn apply(self: &mut Self, _: Slot, _: &[u8]) -> Vec<u8> { loop {} }
        fn query(self: &Self, _: &[u8]) -> Vec<u8> { loop {} }
        fn snapshot(self: &Self) -> Option<Vec<u8>> { loop {} }
        fn restore(self: &mut Self, _: &[u8]) -> Result<(), NotASnapshot> { loop {} }
        fn snapshot_bytes_max(self: &Self) -> Option<u64> { loop {} }
        fn freeze(self: &Self) -> Option<Frozen> { loop {} }
        fn loader(self: &Self) -> Option<Loader> { loop {} }
        fn install(self: &mut Self, _: &mut (dyn Any + Send)) -> Result<(), NotASnapshot> { loop {} }
        fn version(self: &Self) -> u32 { loop {} }
        fn applied(self: &Self) -> Option<Slot> { loop {} }
        fn recall(self: &Self, _: Slot) -> Option<Vec<u8>> { loop {} }
        fn origin(self: &Self) -> Option<u64> { loop {} }
        fn set_origin(self: &mut Self, _: u64) { loop {} }
        fn pass_time(self: &mut Self, _: ServerId, _: LocalTime) -> Option<Vec<u8>> { loop {} }
        fn note_time(self: &mut Self, _: LocalTime) { loop {} }
        fn extension(self: &Self) -> Option<&dyn Extension> { loop {} }
    } }
    let _: Span = CATCHING_UP_AFTER;
    { fn f(a: Counters) {
        let Counters { datagrams_in: _, datagrams_out: _, datagrams_unsent: _, datagrams_dropped: _, datagrams_overflowed: _, frames_dropped: _, messages_too_long: _, records: _, syncs: _, applied: _, reads: _, snapshots: _, snapshots_fetched: _, snapshots_failed: _, messages_out: _, bytes_out: _ } = a;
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
        }
    } }
    { fn f(a: Health) { let _: &'static str = <Health>::name(a); } }
    { fn f(a: Health) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug { a } }
    { fn f(a: RecoveryProgress) {
        let RecoveryProgress { stage: _, waits_for: _ } = a;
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
        }
    } }
    { fn f(a: Standing) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Serialize + Display { a } }
    { fn f<'de>(a: Standing) -> impl Deserialize<'de> { a } }
    { fn f(a: Status) {
        let Status { server: _, incarnation: _, boots: _, role: _, recovery: _, view: _, committed: _, applied: _, lease_remaining_ms: _, clocks_apart: _, counters: _, disk_full: _, groups: _, epoch: _, membership: _ } = a;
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
    { fn f(a: &Status) { let _: bool = <Status>::is_directory_gone(a); } }
    { fn f(a: &Status) { let _: serde_json::Value = <Status>::to_json(a); } }
    { fn f(a: Status) -> impl Send + Sync + Clone + PartialEq + Debug + Serialize + Eq { a } }
    { fn f<'de>(a: Status) -> impl Deserialize<'de> { a } }
    { fn f() { let _: leasehold_engine::status::Verdict = <leasehold_engine::status::Verdict>::OF_REMOVED; } }
    { fn f() { let _: leasehold_engine::status::Verdict = <leasehold_engine::status::Verdict>::OF_STALLED; } }
    { fn f<'a>(a: usize, b: impl IntoIterator<Item = &'a Status>) { let _: leasehold_engine::status::Verdict = <leasehold_engine::status::Verdict>::of(a, b); } }
    { fn f(a: impl IntoIterator<Item = (u16, leasehold_engine::status::Verdict)>) { let _: leasehold_engine::status::Verdict = <leasehold_engine::status::Verdict>::of_groups(a); } }
    { fn f(a: leasehold_engine::status::Verdict, b: usize, c: ServerSet) { let _: leasehold_engine::status::Verdict = <leasehold_engine::status::Verdict>::of_some(a, b, c); } }
    { fn f(a: leasehold_engine::status::Verdict, b: ServerSet, c: ServerSet) { let _: leasehold_engine::status::Verdict = <leasehold_engine::status::Verdict>::with_unready(a, b, c); } }
    { fn f(a: &leasehold_engine::status::Verdict) { let _: Health = <leasehold_engine::status::Verdict>::health(a); } }
    { fn f(a: &leasehold_engine::status::Verdict) { let _: bool = <leasehold_engine::status::Verdict>::has_quorum(a); } }
    { fn f(a: leasehold_engine::status::Verdict) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Display + Serialize { a } }
    { fn f(a: File, b: u64) { let _: Blob = <Blob>::in_file(a, b); } }
    { fn f(a: Vec<u8>) { let _: Blob = <Blob>::in_memory(a); } }
    { fn f(a: Blob) -> impl Send + Sync + Clone + Debug { a } }
    { fn f(a: SnapshotError) {
        let SnapshotError { path: _, reason: _ } = a;
        let _: PathBuf = a.path;
        let _: String = a.reason;
    } }
    { fn f(a: SnapshotError) -> impl Send + Sync + Debug + std::error::Error + Display { a } }
    { fn f(a: Space) {
        let _: u64 = a.free;
        let _: u64 = a.total;
        let _: bool = a.is_trimming;
    } }
    { fn f(a: u64, b: u64) { let _: Space = <Space>::new(a, b); } }
    { fn f(a: Space) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug { a } }
    { struct Own<Inner>(Inner);
      impl<Inner: Storage> Storage for Own<Inner> {
        fn note_settings(self: &mut Self, _: Settings) -> Result<(), StorageError> { loop {} }
        fn lineage(self: &Self) -> Option<Option<u64>> { loop {} }
        fn note_lineage(self: &mut Self, _: u64) -> Result<(), StorageError> { loop {} }
        fn starts(self: &Self) -> Vec<(u64, u64)> { loop {} }
        fn note_starts(self: &mut Self, _: &[(u64, u64)]) -> Result<(), StorageError> { loop {} }
        fn trust(self: &Self) -> Option<String> { loop {} }
        fn note_trust(self: &mut Self, _: &str) -> Result<(), StorageError> { loop {} }
        fn append(self: &mut Self, _: u16, _: &Record<Payload>) { loop {} }
        fn append_votes(self: &mut Self, _: u16, _: View, _: &[(Slot, Command<Payload>)]) { loop {} }
        fn begin_sync(self: &mut Self, _: bool) -> Result<(), StorageError> { loop {} }
        fn prepare_sync(self: &mut Self) -> bool { loop {} }
        fn end_sync(self: &mut Self, _: bool) -> Result<bool, StorageError> { loop {} }
        fn buffered_bytes(self: &Self) -> usize { loop {} }
        fn begin_snapshot(self: &mut Self, _: u16, _: Content) { loop {} }
        fn end_snapshot(self: &mut Self) -> Result<Option<WrittenSnapshot>, StorageError> { loop {} }
        fn snapshots(self: &Self, _: u16) -> Vec<Slot> { loop {} }
        fn read_snapshot(self: &Self, _: u16, _: Slot) -> Result<Content, SnapshotError> { loop {} }
        fn begin_frozen_snapshot(self: &mut Self, _: u16, _: Content, _: Frozen) -> std::io::Result<()> { loop {} }
        fn open_snapshot(self: &Self, _: u16, _: Slot) -> Result<Body, SnapshotError> { loop {} }
        fn scratch(self: &mut Self) -> std::io::Result<Blob> { loop {} }
        fn spawn(self: &mut Self, _: leasehold_engine::storage::Work) { loop {} }
        fn logged_bytes(self: &Self) -> Option<u64> { loop {} }
        fn space(self: &Self) -> Option<Space> { loop {} }
        fn save_space(self: &mut Self, _: bool) -> Result<(), StorageError> { loop {} }
        fn is_gone(self: &Self) -> bool { loop {} }
    } }
    { fn f(a: StorageError) {
        match a {
            StorageError::Failed(v0) => { let _: Box<dyn std::error::Error + Send + Sync> = v0; }
            StorageError::Full(v0) => { let _: String = v0; }
            StorageError::Simulated => {}
        }
    } }
    { fn f(a: StorageError) -> impl Send + Sync + From<LogError> + Debug + std::error::Error + Display { a } }
    { fn f(a: Stopped) -> impl From<StorageError> { a } }
    let _ = |a: &leasehold_engine::storage::Work| { let _: &Box<dyn FnOnce() + Send> = a; };
    { fn f(a: WrittenSnapshot) {
        let WrittenSnapshot { group: _, content: _, result: _ } = a;
        let _: u16 = a.group;
        let _: Content = a.content;
        let _: Result<(), String> = a.result;
    } }
    { fn f(a: WrittenSnapshot) -> impl Send + Sync + Debug { a } }
    { fn f(a: &Durable<Payload>, b: Slot) { let _: Vec<Record<Payload>> = leasehold_engine::storage::checkpoint::checkpoint(a, b); } }
    { fn f(a: Identity) {
        let Identity { cluster: _, server: _ } = a;
        let _: u64 = a.cluster;
        let _: u8 = a.server;
    } }
    { fn f(a: Identity) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Display { a } }
    { fn f(a: Blob, b: Edition, c: String) { let _: Body = <Body>::new(a, b, c); } }
    { fn f(a: Vec<u8>, b: Slot, c: String) { let _: Body = <Body>::in_memory(a, b, c); } }
    { fn f(a: Body) -> impl Send + Sync + Clone + Debug { a } }
    { fn f(a: Content) {
        let Content { protocol: _, results: _, chain: _, state: _ } = a;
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
            Unusable::Length { found, expected } => { let _: u64 = found; let _: u64 = expected; }
            Unusable::Header => {}
            Unusable::Body => {}
            Unusable::Version(v0) => { let _: u32 = v0; }
            Unusable::Foreign(v0) => { let _: String = v0; }
            Unusable::Undecodable => {}
        }
    } }
    { fn f(a: Unusable) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + std::error::Error + Display { a } }
    let _: u32 = VERSION;
    { fn f(a: Identity, b: u16, c: Slot, d: &[u8]) { let _: [u8; 64] = leasehold_engine::storage::snapshot::header(a, b, c, d); } }
    { fn f(a: Identity, b: u16, c: Slot, d: &[u8]) { let _: Result<Content, Unusable> = leasehold_engine::storage::snapshot::read(a, b, c, d); } }
    { fn f(a: Damage) {
        match a {
            Damage::BeforeWholeRecords => {}
            Damage::MayBeAcknowledged => {}
            Damage::BeforeLaterSegment => {}
            Damage::Header => {}
            Damage::Chain => {}
            Damage::Undecodable => {}
            Damage::SegmentMissing => {}
        }
    } }
    { fn f(a: Damage) { let _: &'static str = <Damage>::name(a); } }
    { fn f(a: Damage) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Display { a } }
    { fn f(a: DamagedRange) {
        let DamagedRange { path: _, offset: _, damage: _, end_path: _, end_offset: _, record: _, records: _, lacks: _ } = a;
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
        let Examination { holder: _, identity: _, boots: _, incarnation: _, segments: _, records: _, torn: _, damaged: _, problem: _, snapshots: _ } = a;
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
        let Holder { pid: _ } = a;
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
            LogError::Damaged { path, offset, record, damage } => { let _: PathBuf = path; let _: u64 = offset; let _: u64 = record; let _: Damage = damage; }
            LogError::NotBegun { path } => { let _: PathBuf = path; }
            LogError::Begun { path, found } => { let _: PathBuf = path; let _: PathBuf = found; }
            LogError::OtherVersion { path, found, supported } => { let _: PathBuf = path; let _: u32 = found; let _: u32 = supported; }
            LogError::WrongIdentity { path, found, expected } => { let _: PathBuf = path; let _: Identity = found; let _: Identity = expected; }
            LogError::Locked { path, pid } => { let _: PathBuf = path; let _: Option<u32> = pid; }
            LogError::Disk { path, offset, operation, source } => { let _: PathBuf = path; let _: u64 = offset; let _: &'static str = operation; let _: std::io::Error = source; }
            LogError::NoRoom { path, offset, source } => { let _: PathBuf = path; let _: u64 = offset; let _: std::io::Error = source; }
            LogError::Poisoned { path, offset } => { let _: PathBuf = path; let _: u64 = offset; }
        }
    } }
    { fn f(a: &LogError) { let _: u8 = <LogError>::exit_code(a); } }
    { fn f(a: &LogError) { let _: &Path = <LogError>::path(a); } }
    { fn f(a: LogError) -> impl Send + Sync + Debug + std::error::Error + Display { a } }
    { fn f(a: SettingsError) -> impl From<LogError> { a } }
    { fn f(a: StorageError) -> impl From<LogError> { a } }
    { fn f(a: LogOptions) {
        let LogOptions { segment_bytes: _, zero_fill_bytes: _ } = a;
        let _: u64 = a.segment_bytes;
        let _: u64 = a.zero_fill_bytes;
    } }
    { fn f(a: LogOptions) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Default { a } }
    { fn f(a: Opened) {
        let Opened { records: _, torn: _, boots: _, incarnation: _, position: _, damaged: _ } = a;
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
        }
    } }
    { fn f(a: SegmentState) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug { a } }
    { fn f(a: SegmentSummary) {
        let SegmentSummary { path: _, bytes: _, start: _, frames: _, records: _, end: _, zeros: _, state: _ } = a;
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
            SettingsError::Changed { path, made_with, wanted } => { let _: PathBuf = path; let _: Settings = made_with; let _: Settings = wanted; }
            SettingsError::Damaged(v0) => { let _: PathBuf = v0; }
            SettingsError::Disk(v0) => { let _: LogError = v0; }
        }
    } }
    { fn f(a: SettingsError) -> impl Send + Sync + Debug + std::error::Error + Display + From<LogError> { a } }
    { fn f(a: SnapshotSummary) {
        let SnapshotSummary { group: _, slot: _, path: _, bytes: _, damage: _ } = a;
        let _: u16 = a.group;
        let _: Slot = a.slot;
        let _: PathBuf = a.path;
        let _: u64 = a.bytes;
        let _: Option<String> = a.damage;
    } }
    { fn f(a: SnapshotSummary) -> impl Send + Sync + Debug { a } }
    { fn f(a: TornTail) {
        let TornTail { path: _, offset: _, bytes: _ } = a;
        let _: PathBuf = a.path;
        let _: u64 = a.offset;
        let _: u64 = a.bytes;
    } }
    { fn f(a: TornTail) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    { fn f(a: &Path, b: Settings, c: &[(u16, Record<Payload>)]) { let _: Result<(), SettingsError> = leasehold_engine::storage::wal::check_settings(a, b, c); } }
    { fn f(a: &Path) { let _: Result<Examination, LogError> = leasehold_engine::storage::wal::examine(a); } }
    { fn f(a: &Path) { let _: Result<Option<Settings>, SettingsError> = leasehold_engine::storage::wal::noted_settings(a); } }
    { fn f(a: &Path) { let _: Result<Option<PathBuf>, LogError> = leasehold_engine::storage::wal::set_aside(a); } }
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
        let Echo { boots: _, number: _, held: _ } = a;
        let _: u64 = a.boots;
        let _: u64 = a.number;
        let _: Span = a.held;
    } }
    { fn f(a: Echo) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: Echo) -> impl Deserialize<'de> { a } }
    { fn f(a: leasehold_engine::telemetry::Event) {
        match a {
            leasehold_engine::telemetry::Event::Role { standing, view } => { let _: Standing = standing; let _: View = view; }
            leasehold_engine::telemetry::Event::View(v0) => { let _: View = v0; }
            leasehold_engine::telemetry::Event::LeaseGained(v0) => { let _: View = v0; }
            leasehold_engine::telemetry::Event::LeaseLost(v0) => { let _: View = v0; }
            leasehold_engine::telemetry::Event::LeaseReleased(v0) => { let _: View = v0; }
            leasehold_engine::telemetry::Event::CatchingUp { slots } => { let _: u64 = slots; }
            leasehold_engine::telemetry::Event::CaughtUp { slot } => { let _: Slot = slot; }
            leasehold_engine::telemetry::Event::PeerSilent(v0) => { let _: ServerId = v0; }
            leasehold_engine::telemetry::Event::PeerStopped(v0) => { let _: ServerId = v0; }
            leasehold_engine::telemetry::Event::PeerHeard(v0) => { let _: ServerId = v0; }
            leasehold_engine::telemetry::Event::Verdict(v0) => { let _: leasehold_engine::status::Verdict = v0; }
            leasehold_engine::telemetry::Event::ClockApart { peer, pace, ppm, bound_ppm } => { let _: ServerId = peer; let _: Pace = pace; let _: u64 = ppm; let _: u32 = bound_ppm; }
            leasehold_engine::telemetry::Event::ClockAgrees(v0) => { let _: ServerId = v0; }
            leasehold_engine::telemetry::Event::ClockWentBack { by } => { let _: Span = by; }
            leasehold_engine::telemetry::Event::Twin { server, at } => { let _: ServerId = server; let _: SocketAddr = at; }
            leasehold_engine::telemetry::Event::Dropped { reason, count } => { let _: leasehold_engine::telemetry::Reason = reason; let _: u64 = count; }
            leasehold_engine::telemetry::Event::DiskFull => {}
            leasehold_engine::telemetry::Event::DiskHasRoom => {}
            leasehold_engine::telemetry::Event::Recovering { stage, waits_for } => { let _: Stage = stage; let _: ServerSet = waits_for; }
            leasehold_engine::telemetry::Event::Recovered => {}
            leasehold_engine::telemetry::Event::Removed => {}
            leasehold_engine::telemetry::Event::SlowSync { took } => { let _: Span = took; }
        }
    } }
    { fn f(a: &leasehold_engine::telemetry::Event) { let _: &'static str = <leasehold_engine::telemetry::Event>::name(a); } }
    { fn f(a: &leasehold_engine::telemetry::Event) { let _: bool = <leasehold_engine::telemetry::Event>::is_warning(a); } }
    { fn f(a: leasehold_engine::telemetry::Event) -> impl Send + Sync + Clone + Copy + PartialEq + Debug + Display { a } }
    { fn f(a: EventCounts) {
        let EventCounts { view_changes: _, elections: _, elections_won: _, leases_gained: _, leases_renewed: _, leases_lost: _, catch_ups: _, slow_syncs: _, clock_alarms: _ } = a;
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
    { fn f(a: GroupReport) {
        let _: u16 = a.group;
        let _: Slot = a.epoch;
        let _: Membership = a.membership;
        let _: bool = a.is_member;
        let _: bool = a.is_behind;
        let _: bool = a.is_stuck;
        let _: ServerSet = a.disputers;
        let _: ServerSet = a.working_peers;
        let _: Option<ServerId> = a.leader;
        let _: bool = a.lacks_leader;
        let _: leasehold_engine::status::Verdict = a.verdict;
        let _: Option<Status> = a.status;
    } }
    { fn f(a: GroupReport) -> impl Send + Sync + Clone + PartialEq + Debug { a } }
    { fn f(a: Heartbeat) {
        let Heartbeat { number: _, echo: _, running: _, status: _ } = a;
        let _: u64 = a.number;
        let _: Option<Echo> = a.echo;
        let _: Span = a.running;
        let _: Status = a.status;
    } }
    { fn f(a: Heartbeat) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: Heartbeat) -> impl Deserialize<'de> { a } }
    { fn f(a: Histogram) {
        let Histogram { counts: _, sum_s: _ } = a;
        let _: [u64; 17] = a.counts;
        let _: f64 = a.sum_s;
    } }
    { fn f(a: &mut Histogram, b: Span) { let _: () = <Histogram>::note(a, b); } }
    { fn f(a: &mut Histogram, b: &Histogram) { let _: () = <Histogram>::add(a, b); } }
    { fn f(a: &Histogram, b: &Histogram) { let _: Histogram = <Histogram>::since(a, b); } }
    { fn f(a: &Histogram) { let _: Option<f64> = <Histogram>::percentile_99_s(a); } }
    { fn f(a: &Histogram) { let _: u64 = <Histogram>::count(a); } }
    { fn f(a: Histogram) -> impl Send + Sync + Clone + Copy + Default + PartialEq + Debug + Serialize { a } }
    { fn f(a: &LatestReport) { let _: u64 = <LatestReport>::disk_lacking(a); } }
    { fn f(a: &LatestReport) { let _: bool = <LatestReport>::is_over(a); } }
    { fn f(a: &LatestReport) { let _: Option<Arc<Report>> = <LatestReport>::report(a); } }
    { fn f(a: &LatestReport, b: u64, c: u64, d: Duration) { let _: (u64, Option<Arc<Report>>, Vec<LoggedEvent>) = <LatestReport>::next(a, b, c, d); } }
    { fn f(a: LatestReport) -> impl Send + Sync + Debug + Default { a } }
    { fn f(a: LoggedEvent) {
        let LoggedEvent { number: _, at: _, what: _ } = a;
        let _: u64 = a.number;
        let _: Span = a.at;
        let _: leasehold_engine::telemetry::Event = a.what;
    } }
    { fn f(a: LoggedEvent) -> impl Send + Sync + Clone + Copy + PartialEq + Debug { a } }
    { fn f(a: PeerReport) {
        let PeerReport { server: _, address: _, heard: _, loss: _, round_trip: _, status: _, clock: _, clock_apart: _ } = a;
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
    { fn f(a: leasehold_engine::telemetry::Reason) {
        match a {
            leasehold_engine::telemetry::Reason::Datagram(v0) => { let _: DropReason = v0; }
            leasehold_engine::telemetry::Reason::NotItsServer => {}
            leasehold_engine::telemetry::Reason::BufferFull => {}
        }
    } }
    { fn f(a: leasehold_engine::telemetry::Reason) { let _: bool = <leasehold_engine::telemetry::Reason>::is_harmless(a); } }
    { fn f(a: leasehold_engine::telemetry::Reason) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Display { a } }
    { fn f(a: Report) {
        let Report { cluster: _, uptime: _, lease_term: _, status: _, peers: _, groups: _, stalled: _, event_counts: _, drops: _, syncs: _, updates: _, history: _ } = a;
        let _: u64 = a.cluster;
        let _: Span = a.uptime;
        let _: Span = a.lease_term;
        let _: Status = a.status;
        let _: Vec<PeerReport> = a.peers;
        let _: Vec<GroupReport> = a.groups;
        let _: Option<Span> = a.stalled;
        let _: EventCounts = a.event_counts;
        let _: Drops = a.drops;
        let _: Histogram = a.syncs;
        let _: Histogram = a.updates;
        let _: Arc<[leasehold_engine::telemetry::Work]> = a.history;
    } }
    { fn f(a: &Report) { let _: leasehold_engine::status::Verdict = <Report>::verdict(a); } }
    { fn f(a: &Report) { let _: bool = <Report>::is_serving(a); } }
    { fn f(a: &Report, b: impl Fn(u16) -> bool) { let _: Option<&'static str> = <Report>::why_not_ready(a, b); } }
    { fn f(a: &Report, b: u16) { let _: bool = <Report>::is_down_alone(a, b); } }
    { fn f(a: Report) -> impl Send + Sync + Clone + PartialEq + Debug { a } }
    let _: Span = STALLED_AFTER;
    { fn f(a: Transfer) {
        let _: u16 = a.group;
        let _: ServerId = a.from;
        let _: ServerId = a.to;
        let _: bool = a.is_snapshot;
        let _: u64 = a.bytes;
        let _: u64 = a.total_bytes;
        let _: u64 = a.bytes_per_second;
    } }
    { fn f(a: Transfer) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Serialize + Display { a } }
    { fn f<'de>(a: Transfer) -> impl Deserialize<'de> { a } }
    { fn f(a: leasehold_engine::telemetry::Work) {
        let leasehold_engine::telemetry::Work { at_ms: _, updates_per_second: _, update_s: _, sync_s: _ } = a;
        let _: f64 = a.at_ms;
        let _: f64 = a.updates_per_second;
        let _: Option<f64> = a.update_s;
        let _: Option<f64> = a.sync_s;
    } }
    { fn f(a: leasehold_engine::telemetry::Work) -> impl Send + Sync + Clone + Copy + PartialEq + Debug + Serialize { a } }
    { fn f(a: &mut Timers, b: Timer, c: LocalTime, d: Span, e: Span, g: &mut Rng) { let _: LocalTime = <Timers>::arm(a, b, c, d, e, g); } }
    { fn f(a: &Timers) { let _: _ = <Timers>::running(a); } }
    { fn f(a: &mut Timers, b: LocalTime) { let _: Option<Timer> = <Timers>::take_due(a, b); } }
    { fn f(a: &Timers) { let _: Option<LocalTime> = <Timers>::next(a); } }
    { fn f(a: Timers) -> impl Send + Sync + Clone + Default + Debug { a } }
    { fn f(a: &Path) { let _: Directory = <Directory>::new(a); } }
    { fn f(a: Directory) -> impl Send + Sync + Debug + Out { a } }
    let _: Span = LEASE_TOLERANCE;
    { fn f(a: leasehold_engine::trace::Origin) {
        let leasehold_engine::trace::Origin { version: _, cluster: _, server: _, generation: _ } = a;
        let _: String = a.version;
        let _: u64 = a.cluster;
        let _: ServerId = a.server;
        let _: u64 = a.generation;
    } }
    { fn f(a: leasehold_engine::trace::Origin) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: leasehold_engine::trace::Origin) -> impl Deserialize<'de> { a } }
    { struct Own<Inner>(Inner);
      impl<Inner: Out> Out for Own<Inner> where Self: Debug + Send {
        fn begin(self: &mut Self, _: &leasehold_engine::trace::Origin, _: u64) -> std::io::Result<()> { loop {} }
        fn write(self: &mut Self, _: &[u8]) -> std::io::Result<()> { loop {} }
        fn file_bytes(self: &Self) -> usize { loop {} }
    } }
    { fn f(a: Unreadable) {
        match a {
            Unreadable::NoTrace => {}
            Unreadable::Format(v0) => { let _: u8 = v0; }
            Unreadable::Version(v0) => { let _: String = v0; }
            Unreadable::Cluster { found, expected } => { let _: u64 = found; let _: u64 = expected; }
            Unreadable::Damaged(v0) => { let _: usize = v0; }
        }
    } }
    { fn f(a: Unreadable) -> impl Send + Sync + Debug + std::error::Error + Display { a } }
    { fn f(a: leasehold_engine::trace::Verdict) {
        let leasehold_engine::trace::Verdict { servers: _, starts: _, inputs: _, nanos: _, slots: _, leases: _, gaps: _, violations: _ } = a;
        let _: usize = a.servers;
        let _: usize = a.starts;
        let _: u64 = a.inputs;
        let _: i64 = a.nanos;
        let _: usize = a.slots;
        let _: usize = a.leases;
        let _: Vec<String> = a.gaps;
        let _: Vec<Violation> = a.violations;
    } }
    { fn f(a: leasehold_engine::trace::Verdict) -> impl Send + Sync + Default + Debug { a } }
    { fn f(a: &mut Verifier, b: &str, c: &[u8]) { let _: Result<(), Unreadable> = <Verifier>::read(a, b, c); } }
    { fn f(a: Verifier) { let _: leasehold_engine::trace::Verdict = <Verifier>::end(a); } }
    { fn f(a: Verifier) -> impl Send + Sync + Default + Debug { a } }
    { fn f(a: Violation) {
        let Violation { server: _, file: _, inputs: _, wall: _, input: _, expected: _, happened: _ } = a;
        let _: ServerId = a.server;
        let _: String = a.file;
        let _: u64 = a.inputs;
        let _: i64 = a.wall;
        let _: String = a.input;
        let _: String = a.expected;
        let _: String = a.happened;
    } }
    { fn f(a: &Violation) { let _: bool = <Violation>::is_overlap_of_leases(a); } }
    { fn f(a: Violation) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + Display { a } }
    { fn f(a: Answer) {
        match a {
            Answer::Opened(v0) => { let _: SessionId = v0; }
            Answer::Applied { slot, result } => { let _: Slot = slot; let _: Payload = result; }
            Answer::NoSession => {}
            Answer::Stale => {}
            Answer::Redirect { view, leader } => { let _: View = view; let _: Option<SocketAddr> = leader; }
            Answer::Busy => {}
            Answer::Value { value, as_of } => { let _: Payload = value; let _: Slot = as_of; }
            Answer::Status(v0) => { let _: Box<Status> = v0; }
            Answer::Learnt(v0) => { let _: Option<Command<Payload>> = v0; }
            Answer::Since(v0) => { let _: Vec<leasehold_engine::wire::Event> = v0; }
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
            Answer::Refused(v0) => { let _: Refusal = v0; }
            Answer::Removed(v0) => { let _: Slot = v0; }
        }
    } }
    { fn f(a: Answer) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: Answer) -> impl Deserialize<'de> { a } }
    { fn f(a: Ask) {
        match a {
            Ask::Open { nonce } => { let _: u64 = nonce; }
            Ask::Update(v0) => { let _: Update<Payload> = v0; }
            Ask::Read(v0) => { let _: Payload = v0; }
            Ask::Status => {}
            Ask::Learnt(v0) => { let _: Slot = v0; }
            Ask::ReadStale(v0) => { let _: Payload = v0; }
            Ask::Since(v0) => { let _: Slot = v0; }
            Ask::Transfer(v0) => { let _: Option<ServerId> = v0; }
            Ask::Settings => {}
            Ask::Members => {}
            Ask::Change(v0) => { let _: Change = v0; }
            Ask::ReadHere(v0) => { let _: Payload = v0; }
        }
    } }
    { fn f(a: Ask) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: Ask) -> impl Deserialize<'de> { a } }
    { fn f(a: Edition) {
        let Edition { slot: _, bytes: _, checksum: _ } = a;
        let _: Slot = a.slot;
        let _: u64 = a.bytes;
        let _: u32 = a.checksum;
    } }
    { fn f(a: Edition) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: Edition) -> impl Deserialize<'de> { a } }
    { fn f(a: leasehold_engine::wire::Event) {
        let leasehold_engine::wire::Event { slot: _, command: _, applied: _ } = a;
        let _: Slot = a.slot;
        let _: Command<Payload> = a.command;
        let _: bool = a.applied;
    } }
    { fn f(a: leasehold_engine::wire::Event) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: leasehold_engine::wire::Event) -> impl Deserialize<'de> { a } }
    let _: u16 = GROUP;
    { fn f<M>(a: PeerMessage<M>) {
        match a {
            PeerMessage::Protocol(v0) => { let _: M = v0; }
            PeerMessage::TimeoutNow => {}
            PeerMessage::SnapshotAsk(v0) => { let _: SnapshotAsk = v0; }
            PeerMessage::SnapshotPiece(v0) => { let _: SnapshotPiece = v0; }
            PeerMessage::Heartbeat(v0) => { let _: Box<Heartbeat> = v0; }
            PeerMessage::StateHash(v0) => { let _: StateHash = v0; }
            PeerMessage::Settings { settings, asks } => { let _: Settings = settings; let _: bool = asks; }
            PeerMessage::LogExtent(v0) => { let _: LogExtent = v0; }
            PeerMessage::Fenced(v0) => { let _: Fenced = v0; }
            PeerMessage::Read { number, query } => { let _: u64 = number; let _: Payload = query; }
            PeerMessage::ReadAnswer { number, value } => { let _: u64 = number; let _: Option<Payload> = value; }
            PeerMessage::Request(v0) => { let _: Request = v0; }
            PeerMessage::Response(v0) => { let _: Response = v0; }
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
    { fn f(a: Request) {
        let Request { number: _, ask: _ } = a;
        let _: u64 = a.number;
        let _: Ask = a.ask;
    } }
    { fn f(a: Request) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: Request) -> impl Deserialize<'de> { a } }
    { fn f(a: Response) {
        let Response { number: _, answer: _ } = a;
        let _: u64 = a.number;
        let _: Answer = a.answer;
    } }
    { fn f(a: Response) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: Response) -> impl Deserialize<'de> { a } }
    { fn f(a: SnapshotAsk) {
        let SnapshotAsk { least: _, edition: _, offset: _ } = a;
        let _: Slot = a.least;
        let _: Option<Edition> = a.edition;
        let _: u64 = a.offset;
    } }
    { fn f(a: SnapshotAsk) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: SnapshotAsk) -> impl Deserialize<'de> { a } }
    { fn f(a: SnapshotPiece) {
        let SnapshotPiece { edition: _, offset: _, bytes: _ } = a;
        let _: Edition = a.edition;
        let _: u64 = a.offset;
        let _: Payload = a.bytes;
    } }
    { fn f(a: SnapshotPiece) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: SnapshotPiece) -> impl Deserialize<'de> { a } }
    { fn f(a: StateHash) {
        let StateHash { slot: _, hash: _ } = a;
        let _: Slot = a.slot;
        let _: u64 = a.hash;
    } }
    { fn f(a: StateHash) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: StateHash) -> impl Deserialize<'de> { a } }
}
