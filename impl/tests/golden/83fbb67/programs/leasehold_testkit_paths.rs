// Every public item of `leasehold_testkit` in a release, used once. Written by `ci/release/releases.sh record`; never edit it.

use leasehold_engine::handlers::{Rules};
use leasehold_engine::state_machine::{StateMachine};
use leasehold_testkit::sim::{Cause, Class, Failure, Fault, FaultCounts, Findings, Plan, Rng, Simulation};
use leasehold_testkit::sim::operations::{Activity, Count, Counts, Report, Scenario};
use spec::{Span};
use std::error::{Error};
use std::fmt::{Debug, Display};
use std::hash::{Hash};
use std::ops::{Range};
use std::time::{Duration};

fn paths() {
    { use leasehold_testkit::{load, sim, testbed}; }
    { use leasehold_testkit::load::{CLIENTS_PER_SOCKET, Generator, KeyDistribution, Load, LoadError, Measured, Traced, run}; }
    { use leasehold_testkit::sim::{Cause, Class, Failure, Fault, FaultCounts, Findings, Plan, Rng, Simulation, operations}; }
    { use leasehold_testkit::sim::operations::{Activity, Count, Counts, Report, Scenario}; }
    { use leasehold_testkit::testbed::{BenchDirectory, FreshKeys, LocalServers, free_addresses, is_in_memory, processor_time}; }
}

fn items() {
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
            Cause::Upgrade => {}
            Cause::OwnDisk => {}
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
    { fn f(a: Failure) {
        let _: Cause = a.cause;
        let _: Option<u64> = a.seed;
        let _: usize = a.updates;
    } }
    { fn f(a: Failure) -> impl Send + Sync + Clone + Error + Display + Debug { a } }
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
    { fn f<M: StateMachine + 'static, N: StateMachine + 'static>(a: Simulation<M>, b: impl Fn() -> N + 'static) { let _: Simulation<M> = <Simulation<M>>::upgrade_to::<N>(a, b); } }
    { fn f<M: StateMachine + 'static>(a: Simulation<M>, b: impl Fn(M) -> M + 'static) { let _: Simulation<M> = <Simulation<M>>::reopen(a, b); } }
    { fn f<M: StateMachine + 'static>(a: Simulation<M>, b: Range<u64>) { let _: Simulation<M> = <Simulation<M>>::seeds(a, b); } }
    { fn f<M: StateMachine + 'static>(a: Simulation<M>, b: u8) { let _: Simulation<M> = <Simulation<M>>::servers(a, b); } }
    { fn f<M: StateMachine + 'static>(a: Simulation<M>, b: u16) { let _: Simulation<M> = <Simulation<M>>::groups(a, b); } }
    { fn f<M: StateMachine + 'static>(a: Simulation<M>, b: Duration) { let _: Simulation<M> = <Simulation<M>>::length(a, b); } }
    { fn f<M: StateMachine + 'static>(a: Simulation<M>, b: Duration) { let _: Simulation<M> = <Simulation<M>>::lasting_faults(a, b); } }
    { fn f<M: StateMachine + 'static>(a: Simulation<M>, b: impl IntoIterator<Item = Fault>) { let _: Simulation<M> = <Simulation<M>>::faults(a, b); } }
    { fn f<M: StateMachine + 'static>(a: Simulation<M>, b: bool) { let _: Simulation<M> = <Simulation<M>>::malformed(a, b); } }
    { fn f<M: StateMachine + 'static>(a: Simulation<M>, b: impl Fn(u64) -> Plan + 'static) { let _: Simulation<M> = <Simulation<M>>::plans(a, b); } }
    { fn f<M: StateMachine + 'static>(a: Simulation<M>, b: bool) { let _: Simulation<M> = <Simulation<M>>::shrink_runs(a, b); } }
    { fn f<M: StateMachine + 'static>(a: Simulation<M>) { let _: Result<Findings, Failure> = <Simulation<M>>::run(a); } }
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
}
