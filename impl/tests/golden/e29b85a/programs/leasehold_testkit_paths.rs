// Every public item of `leasehold_testkit` in a release, used once. Written by `ci/releases.sh record`; never edit it.

use hdrhistogram::{Histogram};
use leasehold_engine::handlers::{Rules};
use leasehold_engine::state_machine::{StateMachine};
use leasehold_store::client::{Destination};
use leasehold_testkit::load::{CLIENTS_PER_SOCKET, Generator, KeyDistribution, Load, LoadError, Measured, Traced};
use leasehold_testkit::sim::{Cause, Class, Fault, FaultCounts, Findings, Plan, Rng, Simulation};
use leasehold_testkit::sim::operations::{Activity, Count, Counts, Report, Scenario};
use leasehold_testkit::testbed::{BenchDirectory, FreshKeys, LocalServers};
use leasehold_transport::{KeyFileError};
use spec::{Span};
use std::fmt::{Debug, Display};
use std::hash::{Hash};
use std::net::{SocketAddr};
use std::ops::{Range};
use std::path::{Path, PathBuf};
use std::process::{Child, Command};
use std::sync::atomic::{AtomicBool};
use std::time::{Duration};

fn paths() {
    { use leasehold_testkit::{load, sim, testbed}; }
    { use leasehold_testkit::load::{CLIENTS_PER_SOCKET, Generator, KeyDistribution, Load, LoadError, Measured, Traced, run}; }
    { use leasehold_testkit::sim::{Cause, Class, Failure, Fault, FaultCounts, Findings, Plan, Rng, Simulation, operations}; }
    { use leasehold_testkit::sim::operations::{Activity, Count, Counts, Report, Scenario}; }
    { use leasehold_testkit::testbed::{BenchDirectory, FreshKeys, LocalServers, free_addresses, is_in_memory, processor_time}; }
}

fn items() {
    let _: usize = CLIENTS_PER_SOCKET;
    { fn f(a: &Destination, b: &Load, c: KeyDistribution, d: Duration, e: &AtomicBool) { let _: Result<Generator, LoadError> = <Generator>::connect(a, b, c, d, e); } }
    { fn f(a: Generator, b: &AtomicBool, c: impl FnOnce()) { let _: Result<Measured, LoadError> = <Generator>::run(a, b, c); } }
    { fn f(a: &mut Generator, b: u64) { let _: Result<Measured, LoadError> = <Generator>::run_operations(a, b); } }
    { fn f(a: Generator) -> impl Send + Debug { a } }
    { fn f(a: KeyDistribution) {
        match a {
            KeyDistribution::Uniform => {}
            KeyDistribution::Zipf => {}
            _ => {}
        }
    } }
    { fn f(a: KeyDistribution) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Default + Debug { a } }
    { fn f(a: Load) {
        let Load { clients: _, rate: _, value_bytes: _, read_share: _, keys: _, warm_up: _, duration: _, seed: _, trace: _ } = a;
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
    { fn f(a: LoadError) {
        match a {
            LoadError::Io(v0) => { let _: std::io::Error = v0; }
            LoadError::NoAnswer(v0) => { let _: Duration = v0; }
        }
    } }
    { fn f(a: LoadError) -> impl Send + Sync + Debug + std::error::Error + Display + From<std::io::Error> { a } }
    { fn f(a: Measured) {
        let Measured { updates: _, reads: _, unknown: _, unfinished: _, elapsed: _, trace: _ } = a;
        let _: Histogram<u64> = a.updates;
        let _: Histogram<u64> = a.reads;
        let _: u64 = a.unknown;
        let _: u64 = a.unfinished;
        let _: Duration = a.elapsed;
        let _: Vec<Traced> = a.trace;
    } }
    { fn f(a: &Measured, b: Duration) { let _: Duration = <Measured>::longest_pause(a, b); } }
    { fn f(a: &Measured) { let _: Histogram<u64> = <Measured>::all(a); } }
    { fn f(a: &Measured) { let _: u64 = <Measured>::operations(a); } }
    { fn f(a: Measured) -> impl Send + Sync + Clone + Debug { a } }
    { fn f(a: Traced) {
        let Traced { meant: _, latency: _, read: _ } = a;
        let _: Duration = a.meant;
        let _: Duration = a.latency;
        let _: bool = a.read;
    } }
    { fn f(a: Traced) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug { a } }
    { fn f(a: &Destination, b: &Load, c: Duration, d: &AtomicBool, e: impl FnOnce()) { let _: Result<Measured, LoadError> = leasehold_testkit::load::run(a, b, c, d, e); } }
    { fn f(a: Cause) {
        match a {
            Cause::IterationOrder => {}
            Cause::Clock => {}
            Cause::LocalTime => {}
            Cause::IncompleteSnapshot => {}
            Cause::RestoreKeepsState => {}
            Cause::SnapshotError => {}
            Cause::FrozenView => {}
            Cause::QueryWrites => {}
            Cause::Panic => {}
            Cause::Invariant => {}
            Cause::Unexplained => {}
            Cause::Setup => {}
            Cause::Leasehold => {}
            _ => {}
        }
    } }
    { fn f(a: Cause) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Display { a } }
    { fn f(a: Class) {
        match a {
            Class::Disk => {}
            Class::Network => {}
            Class::Clock => {}
            Class::Process => {}
        }
    } }
    { fn f(a: Class) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug { a } }
    { fn f(a: leasehold_testkit::sim::Failure) {
        let _: Cause = a.cause;
        let _: Option<u64> = a.seed;
        let _: usize = a.updates;
    } }
    { fn f(a: leasehold_testkit::sim::Failure) -> impl Send + Sync + Clone + std::error::Error + Display + Debug { a } }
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
        }
    } }
    { fn f() { let _: [Fault; 31] = <Fault>::ALL; } }
    { fn f(a: Fault) { let _: Class = <Fault>::class(a); } }
    { fn f(a: Fault) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + PartialOrd + Ord + Hash + Debug { a } }
    { fn f(a: &FaultCounts, b: Fault) { let _: u64 = <FaultCounts>::of(a, b); } }
    { fn f(a: &FaultCounts) { let _: _ = <FaultCounts>::kinds(a); } }
    { fn f(a: FaultCounts) -> impl Send + Sync + Clone + Copy + Default + PartialEq + Eq + Debug { a } }
    { fn f(a: Findings) {
        let Findings { acknowledged: _, sessions_lost: _, reads: _, by_programs: _, payments: _, audits: _, moves: _, founded: _, resettled: _, removed: _, records_lost: _, faults: _, leader_changes: _, leases_seen: _, clock_alarms: _, excused: _, snapshots: _, snapshots_fetched: _, snapshots_failed: _, snapshots_cut: _, snapshots_damaged: _, records_rotten: _, records_trimmed: _, disks_recovered: _, unauthentic: _, silent_ms: _, waited_ms: _, simulated_ms: _, trace: _ } = a;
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
        let Plan { seed: _, servers: _, spares: _, shards: _, phase2_quorum: _, clients: _, lease_ms: _, election_ms: _, sessions: _, datagram_bytes: _, snapshot_slots: _, loss_percent: _, duplicate_percent: _, late_within: _, replay_within: _, clients_think: _, reads_percent: _, follower_reads_percent: _, rush_bytes: _, strikes: _, fault_every: _, faults_last: _, faults_for: _, keys: _, excuses_clocks: _, rules: _ } = a;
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
    { fn f<M: StateMachine + 'static>(a: impl Fn() -> M + 'static) { let _: Simulation<M> = <Simulation<M>>::new(a); } }
    { fn f<M: StateMachine + 'static, B: Into<Vec<u8>>>(a: Simulation<M>, b: impl Fn(&mut Rng) -> B + 'static) { let _: Simulation<M> = <Simulation<M>>::updates::<B>(a, b); } }
    { fn f<M: StateMachine + 'static, B: Into<Vec<u8>>>(a: Simulation<M>, b: impl Fn(&mut Rng) -> B + 'static) { let _: Simulation<M> = <Simulation<M>>::queries::<B>(a, b); } }
    { fn f<M: StateMachine + 'static>(a: Simulation<M>, b: &str, c: impl Fn(&M) -> bool + 'static) { let _: Simulation<M> = <Simulation<M>>::invariant(a, b, c); } }
    { fn f<M: StateMachine + 'static>(a: Simulation<M>, b: Range<u64>) { let _: Simulation<M> = <Simulation<M>>::seeds(a, b); } }
    { fn f<M: StateMachine + 'static>(a: Simulation<M>, b: u8) { let _: Simulation<M> = <Simulation<M>>::servers(a, b); } }
    { fn f<M: StateMachine + 'static>(a: Simulation<M>, b: Duration) { let _: Simulation<M> = <Simulation<M>>::length(a, b); } }
    { fn f<M: StateMachine + 'static>(a: Simulation<M>, b: impl IntoIterator<Item = Fault>) { let _: Simulation<M> = <Simulation<M>>::faults(a, b); } }
    { fn f<M: StateMachine + 'static>(a: Simulation<M>, b: bool) { let _: Simulation<M> = <Simulation<M>>::malformed(a, b); } }
    { fn f<M: StateMachine + 'static>(a: Simulation<M>, b: impl Fn(u64) -> Plan + 'static) { let _: Simulation<M> = <Simulation<M>>::plans(a, b); } }
    { fn f<M: StateMachine + 'static>(a: Simulation<M>, b: bool) { let _: Simulation<M> = <Simulation<M>>::shrink_runs(a, b); } }
    { fn f<M: StateMachine + 'static>(a: Simulation<M>) { let _: Result<Findings, leasehold_testkit::sim::Failure> = <Simulation<M>>::run(a); } }
    { fn f<M: StateMachine + 'static>(a: Simulation<M>) { let _: Findings = <Simulation<M>>::check(a); } }
    { fn f(a: Activity) {
        match a {
            Activity::MembersAdd => {}
            Activity::MembersRemove => {}
            Activity::MembersSet => {}
            Activity::MembersReplace => {}
            Activity::GroupsAdd => {}
            Activity::GroupsAddAt => {}
            Activity::GroupsSpread => {}
            Activity::GroupsRemove => {}
            Activity::Export => {}
            Activity::Watch => {}
            Activity::WatchMoments => {}
            Activity::Refound => {}
            Activity::Write => {}
            Activity::Read => {}
            Activity::List => {}
            Activity::CountKeys => {}
            Activity::Move => {}
            Activity::Expiry => {}
            Activity::Effect => {}
            Activity::Moment => {}
            Activity::SwitchedOff => {}
            Activity::NothingChanged => {}
            Activity::AllWell => {}
            _ => {}
        }
    } }
    { fn f() { let _: [Activity; 11] = <Activity>::COMMANDS; } }
    { fn f() { let _: [Activity; 12] = <Activity>::OTHERS; } }
    { fn f(a: Activity) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + PartialOrd + Ord + Hash + Debug { a } }
    { fn f(a: Count) {
        let _: u64 = a.done;
        let _: u64 = a.failed;
        let _: u64 = a.killed;
        let _: u64 = a.paused;
        let _: u64 = a.resumed;
    } }
    { fn f(a: Count) -> impl Send + Sync + Clone + Copy + Default + PartialEq + Eq + Debug { a } }
    { fn f(a: &Counts, b: Activity) { let _: Count = <Counts>::of(a, b); } }
    { fn f(a: Counts) -> impl Send + Sync + Clone + Default + PartialEq + Eq + Debug { a } }
    { fn f(a: Report) {
        let _: Findings = a.findings;
        let _: Counts = a.counts;
    } }
    { fn f(a: &mut Report, b: &Report) { let _: () = <Report>::add(a, b); } }
    { fn f(a: Report) -> impl Send + Sync + Clone + Default + PartialEq + Eq + Debug { a } }
    { fn f(a: Scenario) {
        let _: Plan = a.plan;
        let _: u16 = a.groups;
        let _: u8 = a.keys;
        let _: bool = a.has_large_values;
    } }
    { fn f(a: u64) { let _: Scenario = <Scenario>::of_seed(a); } }
    { fn f(a: &Scenario) { let _: Result<Report, String> = <Scenario>::run(a); } }
    { fn f(a: Scenario) -> impl Send + Sync + Clone + Debug { a } }
    { fn f(a: BenchDirectory) {
        let _: PathBuf = a.path;
        let _: bool = a.is_in_memory;
        let _: Option<String> = a.notice;
    } }
    { fn f() { let _: &str = <BenchDirectory>::VARIABLE; } }
    { fn f(a: &Path) { let _: Result<BenchDirectory, leasehold_node::exit::Failure> = <BenchDirectory>::choose(a); } }
    { fn f(a: &Path) { let _: Result<BenchDirectory, leasehold_node::exit::Failure> = <BenchDirectory>::named(a); } }
    { fn f() { let _: Result<BenchDirectory, leasehold_node::exit::Failure> = <BenchDirectory>::in_memory(); } }
    { fn f(a: BenchDirectory) -> impl Send + Sync + Clone + Debug { a } }
    { fn f(a: &Path, b: u8, c: &str) { let _: Result<FreshKeys, KeyFileError> = <FreshKeys>::write(a, b, c); } }
    { fn f(a: &mut FreshKeys) { let _: Result<(), KeyFileError> = <FreshKeys>::add(a); } }
    { fn f(a: &FreshKeys) { let _: PathBuf = <FreshKeys>::client(a); } }
    { fn f(a: &FreshKeys, b: u8) { let _: String = <FreshKeys>::settings(a, b); } }
    { fn f(a: &FreshKeys) { let _: String = <FreshKeys>::client_settings(a); } }
    { fn f(a: FreshKeys) -> impl Send + Sync + Clone + Debug { a } }
    { fn f(a: &Path, b: Vec<SocketAddr>, c: bool, d: impl Fn(u8) -> String) { let _: Result<LocalServers, leasehold_node::exit::Failure> = <LocalServers>::new(a, b, c, d); } }
    { fn f(a: &mut LocalServers, b: SocketAddr, c: impl Fn(u8) -> String) { let _: Result<u8, leasehold_node::exit::Failure> = <LocalServers>::add(a, b, c); } }
    { fn f(a: &LocalServers, b: u8, c: &str) { let _: Result<(), leasehold_node::exit::Failure> = <LocalServers>::configure_with_keys(a, b, c); } }
    { fn f(a: &mut LocalServers) { let _: () = <LocalServers>::log_to_files(a); } }
    { fn f(a: &mut LocalServers, b: leasehold_node::exit::Failure) { let _: leasehold_node::exit::Failure = <LocalServers>::keep_for(a, b); } }
    { fn f(a: &LocalServers, b: u8, c: &str) { let _: Result<(), leasehold_node::exit::Failure> = <LocalServers>::configure(a, b, c); } }
    { fn f(a: &mut LocalServers) { let _: Result<(), leasehold_node::exit::Failure> = <LocalServers>::start(a); } }
    { fn f(a: &LocalServers, b: u8) { let _: Result<(), leasehold_node::exit::Failure> = <LocalServers>::init(a, b); } }
    { fn f(a: &mut LocalServers, b: u8) { let _: Result<(), leasehold_node::exit::Failure> = <LocalServers>::launch(a, b); } }
    { fn f(a: &mut LocalServers, b: u8, c: Command) { let _: Result<(), leasehold_node::exit::Failure> = <LocalServers>::launch_by(a, b, c); } }
    { fn f(a: &LocalServers, b: u8, c: &[&str]) { let _: Result<Command, leasehold_node::exit::Failure> = <LocalServers>::command(a, b, c); } }
    { fn f(a: &mut LocalServers, b: u8) { let _: Result<(), leasehold_node::exit::Failure> = <LocalServers>::kill(a, b); } }
    { fn f(a: &mut LocalServers, b: u8) { let _: Result<(), leasehold_node::exit::Failure> = <LocalServers>::stop(a, b); } }
    { fn f(a: &mut LocalServers, b: u8) { let _: Option<&mut Child> = <LocalServers>::process(a, b); } }
    { fn f(a: &LocalServers) { let _: Vec<u8> = <LocalServers>::running(a); } }
    { fn f(a: &LocalServers) { let _: Vec<u32> = <LocalServers>::process_ids(a); } }
    { fn f(a: &LocalServers) { let _: &Path = <LocalServers>::directory(a); } }
    { fn f(a: &LocalServers) { let _: &[SocketAddr] = <LocalServers>::addresses(a); } }
    { fn f(a: &LocalServers, b: u8) { let _: PathBuf = <LocalServers>::config_path(a, b); } }
    { fn f(a: &LocalServers) { let _: PathBuf = <LocalServers>::client_config_path(a); } }
    { fn f(a: &LocalServers, b: u8) { let _: PathBuf = <LocalServers>::log_path(a, b); } }
    { fn f(a: &LocalServers) { let _: Result<Destination, leasehold_node::exit::Failure> = <LocalServers>::destination(a); } }
    { fn f(a: LocalServers) -> impl Send + Sync { a } }
    { fn f(a: usize) { let _: std::io::Result<Vec<SocketAddr>> = leasehold_testkit::testbed::free_addresses(a); } }
    { fn f(a: &Path) { let _: std::io::Result<bool> = leasehold_testkit::testbed::is_in_memory(a); } }
    { fn f(a: &str) { let _: Option<Duration> = leasehold_testkit::testbed::processor_time(a); } }
}
