//! The parameters of a run, and how a seed gives them.

use leasehold_engine::handlers::Rules;
use leasehold_engine::support::clock::millis;
use leasehold_engine::support::rng::Rng;
use leasehold_node::config::LEASE_MS_DEFAULT;
use spec::Span;

use super::fault::Fault;

/// One of some choices, of which there must be any.
pub(crate) fn one_of<T: Clone>(rng: &mut Rng, choices: &[T]) -> T {
    choices[usize::try_from(rng.below(choices.len() as u64)).unwrap_or(0)].clone()
}

/// The default set of periodically injected faults.
pub(crate) const STRIKES: [Fault; 18] = [
    Fault::PowerFailure,
    Fault::CutSync,
    Fault::Stall,
    Fault::FailedSync,
    Fault::Full,
    Fault::WipedDisk,
    Fault::OneWay,
    Fault::Deaf,
    Fault::Mute,
    Fault::Symmetric,
    Fault::Bridge,
    Fault::Clogged,
    Fault::Flapping,
    Fault::RateChange,
    Fault::Suspension,
    Fault::Kill,
    Fault::Pause,
    Fault::Duel,
];

/// The set for runs with rare, long faults, which measure how long the cluster is unavailable.
const LASTING: [Fault; 8] = [
    Fault::OneWay,
    Fault::Deaf,
    Fault::Mute,
    Fault::Symmetric,
    Fault::Bridge,
    Fault::Flapping,
    Fault::BusyDeath,
    Fault::Duel,
];

/// The set for runs with constant elections, in which servers sometimes lose their promises.
const DUELS: [Fault; 10] = [
    Fault::Duel,
    Fault::Duel,
    Fault::Duel,
    Fault::Duel,
    Fault::Duel,
    Fault::CutSync,
    Fault::WipedDisk,
    Fault::OneWay,
    Fault::RateChange,
    Fault::Kill,
];

/// The set for runs in which clocks violate the lease assumptions.
pub fn with_bad_clocks() -> Vec<Fault> {
    let bad = [Fault::RateBeyond, Fault::StandStill, Fault::Jump];
    STRIKES.into_iter().chain(bad).collect()
}

/// The parameters of a run.
#[derive(Clone, Debug)]
pub struct Plan {
    /// The seed of all randomness in the run.
    pub seed: u64,
    /// How many servers there are.
    pub servers: u8,
    /// The number of extra servers, which join during the run.
    pub spares: u8,
    /// If not zero, the servers run a key-value store of so many groups, in place of the ledger.
    pub shards: u16,
    /// How many votes choose a value; more than half if not given.
    pub phase2_quorum: Option<u8>,
    /// How many clients there are.
    pub clients: u8,
    /// The leader's lease; zero switches leases off.
    pub lease_ms: u32,
    /// Whether a leader answers reads under its lease. Otherwise no clock excuses a stale read.
    pub lease_reads: bool,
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
            lease_reads: Rng::seeded(seed.rotate_left(48) ^ 0x1EA5E).percent(50),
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
            // Enough that a promise after a rush has many parts.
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

    /// Runs a key-value store of two or three groups, whose clients pay each other while an operator moves their accounts.
    #[must_use]
    pub fn with_shards(self) -> Self {
        let shards = 2 + u16::from(self.seed % 2 == 1);
        let strikes = self.strikes.into_iter().filter(|&fault| fault != Fault::OtherMembers).collect();
        // Each payer has several sessions.
        Self {
            shards,
            spares: 0,
            strikes,
            sessions: self.sessions.max(100),
            follower_reads_percent: 50,
            ..self
        }
    }
}

/// How often the faults strike that single operations trigger. A fixed rate could keep a bug out of sight in every run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Rates {
    pub(crate) snapshot_fails_percent: u64,
    pub(crate) snapshot_stalls_percent: u64,
    pub(crate) slow_sync_once_in: u64,
    /// Of the sends. A full card then rejects sends for a while.
    pub(crate) card_full_once_in: u64,
    /// Of the writes and sends.
    pub(crate) pause_once_in: u64,
    pub(crate) late_per_10_000: u64,
    pub(crate) replayed_per_10_000: u64,
    pub(crate) bent_per_10_000: u64,
    /// Of the times that a server goes down.
    pub(crate) snapshots_rot_percent: u64,
    pub(crate) log_rots_percent: u64,
}

impl Rates {
    pub(crate) fn of_seed(seed: u64) -> Self {
        let mut rng = Rng::seeded(seed.rotate_left(40) ^ u64::MAX >> 1);
        let mut between = |least: u64, most: u64| least + rng.below(most - least + 1);
        Self {
            snapshot_fails_percent: between(1, 10),
            snapshot_stalls_percent: between(5, 15),
            slow_sync_once_in: between(50, 200),
            card_full_once_in: between(2_500, 10_000),
            pause_once_in: between(10_000, 40_000),
            late_per_10_000: between(100, 300),
            replayed_per_10_000: between(25, 75),
            bent_per_10_000: between(25, 75),
            snapshots_rot_percent: between(15, 45),
            log_rots_percent: between(10, 30),
        }
    }
}
