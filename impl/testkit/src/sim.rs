//! A whole cluster in one thread: several servers, on simulated clocks, disks and a simulated
//! network, with clients and faults. Everything follows from a seed, so whatever fails can be run again.
//!
//! **To test a state machine of your own, start at [`Simulation`].** The rest of this page describes the harsher runs of
//! [`Plan::of_seed`], with which Leasehold tests itself.
//!
//! A run lasts a minute of simulated time and has two phases. First every kind of [`Fault`] is injected: disks, links, clocks and
//! processes fail at any write, sync or send. Then the faults stop, and every client request must be answered.
//!
//! In a third of the runs faults are frequent, and most last less than four seconds. In another third they are rare and last up
//! to a minute: servers that can send but not receive, or the reverse, and leaders that die in a rush of large updates and stay
//! down. These runs test whether the others continue without them. In the last third servers duel: they stand for election one
//! after another, a few milliseconds apart.
//!
//! In some runs clocks also exceed the drift bound, stop and jump. Until that is detectable (see `sim/world/clocks.rs`) reads may
//! be stale, but nothing else may go wrong.
//!
//! In some runs the membership changes too: spare servers join, and others leave.
//!
//! The world is apart from what runs in it (`sim/workload.rs`). By default that is a ledger (`sim/ledger.rs`).
//! [`Plan::with_shards`] adds a key-value store of several groups, with its own clients (`sim/payments.rs`).
//! [`operations`] runs the real commands of an operator on a store.
//!
//! [`Findings`] are gathered throughout. The run fails, reporting its last events, as soon as
//!
//! - the servers' disks contradict a value chosen by a quorum, or a server wrongly considers a value chosen (in runs with fixed
//!   membership),
//! - two servers apply different updates in a slot, or an update is applied twice,
//! - an answer contradicts an earlier one: an acknowledged update is missing, or a read is stale,
//! - two servers hold the lease at the same time,
//! - a clock within the bound is reported as exceeding it,
//! - a server did not execute its handlers' effects, or not in order ([`trace`](leasehold_engine::trace)),
//! - nobody is answered for two seconds although a majority can talk (`sim/world/silence.rs` says what that means),
//! - or the cluster does not settle after the faults.

mod application;
mod card;
mod client;
#[cfg(test)]
mod clock_tests;
mod duel;
#[cfg(test)]
mod election_tests;
mod fault;
mod hardware;
mod inject;
mod judge;
mod keys;
mod ledger;
mod links;
mod machine;
mod members;
pub mod operations;
mod payers;
pub(crate) mod payments;
mod program;
mod report;
mod requests;
#[cfg(test)]
mod router_tests;
mod sharded;
mod simulation;
mod snapshot_store;
#[cfg(test)]
mod snapshot_tests;
mod state_cost;
#[cfg(test)]
pub(crate) mod tests;
mod trace;
#[cfg(test)]
mod trace_tests;
mod votes;
mod workload;
mod world;

use leasehold_engine::clock::millis;
use leasehold_engine::handlers::Rules;
pub use leasehold_engine::rng::Rng;
use leasehold_node::config::LEASE_MS_DEFAULT;
use spec::Span;

pub use fault::{Class, Fault, FaultCounts};
use inject::{DUELS, LASTING, STRIKES, with_bad_clocks};
use ledger::Ledger;
use requests::Requests;
use sharded::Sharded;
pub use simulation::{Cause, Failure, Simulation};
use world::{Faults, World};

/// The parameters of a run.
#[derive(Clone, Debug)]
pub struct Plan {
    /// The seed of all randomness in the run.
    pub seed: u64,
    /// How many servers there are.
    pub servers: u8,
    /// The number of extra servers, which join during the run.
    pub spares: u8,
    /// How many more groups the servers have, which share a key-value store.
    pub shards: u16,
    /// How many votes choose a value; more than half if not given.
    pub phase2_quorum: Option<u8>,
    /// How many clients there are.
    pub clients: u8,
    /// The leader's lease; zero switches leases off.
    pub lease_ms: u32,
    /// The election timeout. If it is short, only the grants keep a rival out.
    pub election_ms: u32,
    /// How many sessions are kept; fewer than clients means evictions.
    pub sessions: usize,
    /// Maximum datagram size; a small one fragments messages.
    pub datagram_bytes: usize,
    /// The snapshot interval, in slots.
    pub snapshot_slots: u64,
    /// The percentage of datagrams lost during the fault phase.
    pub loss_percent: u64,
    /// The percentage of datagrams duplicated.
    pub duplicate_percent: u64,
    /// Maximum delay of a reordered datagram.
    pub late_within: Span,
    /// Maximum delay of a replayed datagram.
    pub replay_within: Span,
    /// A client's maximum think time between operations.
    pub clients_think: Span,
    /// The percentage of operations that are reads.
    pub reads_percent: u64,
    /// The percentage of reads that any server may answer, leader or not.
    pub follower_reads_percent: u64,
    /// The size of updates in a rush.
    pub rush_bytes: usize,
    /// The faults injected periodically; others are triggered by individual operations.
    pub strikes: Vec<Fault>,
    /// The mean interval between injected faults.
    pub fault_every: Span,
    /// Maximum downtime of a failed link, or of a leader that died in a rush.
    pub faults_last: Span,
    /// The length of the fault phase.
    pub faults_for: Span,
    /// Whether datagrams are authenticated and encrypted.
    pub keys: bool,
    /// Whether lease violations are excused while a clock exceeds the bound undetectably.
    pub excuses_clocks: bool,
    /// The rules that the servers' handlers follow.
    pub rules: Rules,
}

impl Plan {
    /// Derives a plan from a seed.
    #[must_use]
    pub fn of_seed(seed: u64) -> Self {
        let mut rng = Rng::seeded(seed);
        let mut one_of = |choices: &[u64]| {
            let index = rng.below(choices.len() as u64);
            choices[usize::try_from(index).unwrap_or(0)]
        };
        let span_ms = |number: u64| millis(i64::try_from(number).unwrap_or(0));
        let small = |number: u64| u8::try_from(number).unwrap_or(u8::MAX);
        let plan = Self {
            seed,
            servers: small(one_of(&[1, 2, 3, 3, 3, 4, 5])),
            spares: 0,
            shards: 0,
            phase2_quorum: None,
            clients: small(one_of(&[2, 4, 6])),
            lease_ms: if one_of(&[0, 1, 1, 1]) == 0 { 0 } else { LEASE_MS_DEFAULT },
            election_ms: if one_of(&[0, 1]) == 0 { 100 } else { LEASE_MS_DEFAULT },
            sessions: usize::try_from(one_of(&[3, 1000, 1000])).unwrap_or(1000),
            datagram_bytes: usize::try_from(one_of(&[256, 1400, 60_000])).unwrap_or(1400),
            snapshot_slots: one_of(&[7, 40, 100_000]),
            loss_percent: one_of(&[0, 2, 10, 30]),
            duplicate_percent: one_of(&[0, 5, 30]),
            late_within: millis(3_000),
            replay_within: millis(60_000),
            clients_think: span_ms(one_of(&[100, 400, 1_000])),
            strikes: if one_of(&[0, 0, 0, 1]) == 0 { STRIKES.into() } else { with_bad_clocks() },
            reads_percent: 40,
            follower_reads_percent: 0,
            rush_bytes: 0,
            fault_every: span_ms(one_of(&[150, 500, 1_500])),
            faults_last: millis(4_000),
            faults_for: millis(55_000),
            keys: one_of(&[0, 1]) == 1,
            excuses_clocks: true,
            rules: Rules::default(),
        };
        let kind = one_of(&[0, 1, 2]);
        if kind == 0 {
            return plan.with_spares();
        }
        if kind == 1 {
            let servers = small(one_of(&[3, 4, 5, 5]));
            return Self {
                servers,
                // Of four servers any two choose, and any three elect.
                phase2_quorum: (servers == 4).then_some(2),
                // A lease keeps others from leading for most of a duel.
                lease_ms: if one_of(&[0, 1]) == 0 { 0 } else { LEASE_MS_DEFAULT },
                // Late and replayed datagrams should arrive while views are still changing.
                late_within: span_ms(one_of(&[20, 200])),
                replay_within: millis(400),
                clients_think: span_ms(one_of(&[20, 400])),
                strikes: DUELS.into(),
                fault_every: span_ms(one_of(&[500, 1_500])),
                faults_last: millis(1_000),
                keys: false,
                ..plan
            };
        }
        // Rare, long faults, to see how the other servers cope.
        Self {
            // Enough that a promise after a rush does not fit in one message.
            clients: 24,
            rush_bytes: if one_of(&[0, 1]) == 0 { 4_000 } else { (64 * plan.datagram_bytes).min(60_000) },
            servers: small(one_of(&[3, 5])),
            loss_percent: one_of(&[0, 1, 2, 5]),
            duplicate_percent: one_of(&[0, 5]),
            // Datagrams from a rush that were seconds late would make a dead leader seem alive for that long.
            late_within: millis(200),
            reads_percent: one_of(&[40, 40, 100]),
            strikes: LASTING.into(),
            fault_every: span_ms(one_of(&[5_000, 15_000])),
            faults_last: span_ms(one_of(&[10_000, 60_000])),
            // An unreachable server costs a handshake every tenth of a second.
            keys: one_of(&[0, 0, 0, 1]) == 1,
            ..plan
        }
        .with_spares()
    }

    /// Adds spares, which join and replace members, to half of the runs with three or more servers.
    fn with_spares(self) -> Self {
        if self.servers < 3 || Rng::seeded(self.seed.rotate_left(16)).percent(50) {
            return self;
        }
        let strikes = self.strikes.iter().copied().chain([Fault::OtherMembers; 3]).collect();
        Self { spares: 3, strikes, ..self }
    }

    /// Adds a key-value store that is sharded over two or three more groups.
    #[must_use]
    pub fn with_shards(self) -> Self {
        let shards = 2 + u16::from(self.seed % 2 == 1);
        // Each payer has several sessions.
        Self { shards, spares: 0, sessions: self.sessions.max(100), follower_reads_percent: 50, ..self }
    }

    /// Runs the simulation.
    ///
    /// # Errors
    /// Says what went wrong, and when.
    pub fn run(&self) -> Result<Findings, String> {
        if self.shards == 0 { self.ledger_world().run() } else { self.sharded_world().run() }
    }

    fn ledger_world(&self) -> World<Requests<Ledger>> {
        World::new(self.clone(), Requests::<Ledger>::layout(self), Faults::default(), Ledger::workload)
    }

    fn sharded_world(&self) -> World<Sharded> {
        World::new(self.clone(), Sharded::layout(self), Faults::default(), Sharded::new)
    }
}

/// A run's statistics: the faults that took effect, and the work done in spite of them.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub struct Findings {
    /// Updates that were acknowledged.
    pub acknowledged: u64,
    /// Updates whose session was evicted.
    pub sessions_lost: u64,
    /// Reads that were answered.
    pub reads: u64,
    /// Answered updates and reads of the embedding programs.
    pub by_programs: u64,
    /// Payments between accounts in a store of several groups.
    pub payments: u64,
    /// Atomic reads of all accounts.
    pub audits: u64,
    /// Moves of partitions from one group to another.
    pub moves: u64,
    /// Groups founded during the run, on some of the servers.
    pub founded: u64,
    /// Membership changes of those groups.
    pub resettled: u64,
    /// Groups that were removed.
    pub removed: u64,
    /// Records that a crash lost.
    pub records_lost: u64,
    /// The faults that struck.
    pub faults: FaultCounts,
    /// Changes of leader.
    pub leader_changes: u64,
    /// Times that some server was seen to hold the lease.
    pub leases_seen: u64,
    /// Times that a clock was found out of step, or gone back.
    pub clock_alarms: u64,
    /// Stale reads and overlapping leases while a clock exceeded the bound and that was not yet detectable.
    pub excused: u64,
    /// Snapshots that servers took.
    pub snapshots: u64,
    /// Snapshots that servers fetched from others.
    pub snapshots_fetched: u64,
    /// Snapshots that could not be written.
    pub snapshots_failed: u64,
    /// Snapshots that were being written when their server ended.
    pub snapshots_cut: u64,
    /// Snapshots that a disk damaged.
    pub snapshots_damaged: u64,
    /// Records that were damaged.
    pub records_rotten: u64,
    /// Records trimmed because snapshots cover them.
    pub records_trimmed: u64,
    /// Disks that were rebuilt from the other servers.
    pub disks_recovered: u64,
    /// Datagrams that servers with keys dropped: altered, replayed, or from an old generation.
    pub unauthentic: u64,
    /// The longest time without any response while a majority could talk, in simulated milliseconds.
    pub silent_ms: i64,
    /// The longest wait of one client while a majority could talk, in simulated milliseconds.
    pub waited_ms: i64,
    /// How long the run lasted, in simulated milliseconds.
    pub simulated_ms: i64,
    /// A hash of everything that happened: equal in two runs of one seed.
    pub trace: u64,
}

impl Findings {
    /// Adds another run's findings.
    pub fn add(&mut self, other: &Self) {
        self.acknowledged += other.acknowledged;
        self.sessions_lost += other.sessions_lost;
        self.reads += other.reads;
        self.by_programs += other.by_programs;
        self.payments += other.payments;
        self.audits += other.audits;
        self.moves += other.moves;
        self.founded += other.founded;
        self.resettled += other.resettled;
        self.removed += other.removed;
        self.records_lost += other.records_lost;
        self.faults.add(&other.faults);
        self.leader_changes += other.leader_changes;
        self.leases_seen += other.leases_seen;
        self.clock_alarms += other.clock_alarms;
        self.excused += other.excused;
        self.snapshots += other.snapshots;
        self.snapshots_fetched += other.snapshots_fetched;
        self.snapshots_failed += other.snapshots_failed;
        self.snapshots_cut += other.snapshots_cut;
        self.snapshots_damaged += other.snapshots_damaged;
        self.records_rotten += other.records_rotten;
        self.records_trimmed += other.records_trimmed;
        self.disks_recovered += other.disks_recovered;
        self.unauthentic += other.unauthentic;
        self.silent_ms = self.silent_ms.max(other.silent_ms);
        self.waited_ms = self.waited_ms.max(other.waited_ms);
        self.simulated_ms += other.simulated_ms;
        self.trace ^= other.trace;
    }
}
