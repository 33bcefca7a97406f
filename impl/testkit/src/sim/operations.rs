//! A key-value store that is operated while faults strike: the real logic of `members`, `groups`, export, watch and `refound`, on a
//! cluster that is laid out as a real one.
//!
//! Each command runs in a client process of its own, which may be paused or killed at any point, and is then mostly run again.
//! Meanwhile clients write, through the network and through every server, and move their keys between groups.
//!
//! **Messages are taken at their word.** A server that *may be switched off* loses its disk for good. After *nothing was changed*,
//! members, groups and the owners of partitions must be as they were. A server that says *all well* must get a write through to
//! every group.
//!
//! **One reference map judges every reader.** It is a plain map, to which the clients' writes are applied as they commit. Reads,
//! lists, counts, exports and salvaged disks must give a state that it had, over all keys; a watch must report its changes, each
//! once and in order; and a key's revisions must only rise.
//!
//! After the faults the last command must finish, every server must say *all well* and serve every group, and every watch must catch
//! up. The checks of consensus and leases hold as in [every run](super).
//!
//! Clocks exceed their bound only in runs without leases, so no stale read is excused.

use leasehold_engine::support::clock::millis;
use leasehold_engine::support::rng::Rng;

use super::circumstances::Circumstances;
use super::fault::Fault;
use super::findings::Findings;
use super::plan::one_of;
use super::plan::{Plan, STRIKES, with_bad_clocks};
pub use super::workloads::store::activity::{Activity, Count, Counts};
use super::workloads::store::{self, Data};

/// The parameters of a run.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Scenario {
    /// Servers and faults. Its spares start when the operator wants them.
    pub plan: Plan,
    /// How many groups the servers are configured with.
    pub groups: u16,
    /// How many keys are written. With few, whole groups are often empty.
    pub keys: u8,
    /// Whether some values are so large that lists, exports and moves take several pages.
    pub has_large_values: bool,
    circumstances: Circumstances,
    /// See the fields of [`Data`].
    learners: usize,
    new_disks_percent: u64,
}

/// What happened in a run.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Report {
    /// The faults, and what they did to the servers.
    pub findings: Findings,
    /// The commands, and the checks.
    pub counts: Counts,
}

impl Scenario {
    /// Derives a scenario from a seed.
    #[must_use]
    pub fn of_seed(seed: u64) -> Self {
        let rng = &mut Rng::seeded(seed.rotate_left(24));
        let usual = Plan::of_seed(seed);
        // Clocks go wrong only where no lease rests on them, so that no stale read is ever excused.
        let strikes = if usual.lease_ms == 0 { with_bad_clocks() } else { STRIKES.into() };
        let has_large_values = rng.percent(12);
        let plan = Plan {
            servers: one_of(rng, &[3, 3, 3, 4]),
            spares: 6,
            phase2_quorum: None,
            sessions: one_of(rng, &[20, 1000, 1000]),
            datagram_bytes: if has_large_values { 60_000 } else { one_of(rng, &[1400, 60_000]) },
            snapshot_slots: one_of(rng, &[60, 300, 100_000]),
            loss_percent: one_of(rng, &[0, 0, 2, 5]),
            duplicate_percent: one_of(rng, &[0, 5]),
            late_within: millis(one_of(rng, &[100, 1_000])),
            replay_within: millis(5_000),
            clients_think: millis(one_of(rng, &[300, 1_000])),
            strikes: strikes.into_iter().chain([Fault::BusyDeath, Fault::WipedDisk]).collect(),
            fault_every: millis(one_of(rng, &[700, 2_000, 4_000])),
            faults_last: millis(one_of(rng, &[2_000, 2_000, 10_000])),
            faults_for: millis(25_000),
            // Only keys can make a client read-only, and each process then needs handshakes.
            keys: rng.percent(15),
            excuses_clocks: false,
            ..usual
        };
        let keys = if has_large_values { 12 } else { one_of(rng, &[2, 6, 20]) };
        let (groups, circumstances) = (one_of(rng, &[1, 1, 2, 2, 3]), Circumstances::default());
        Self { plan, groups, keys, has_large_values, circumstances, learners: 0, new_disks_percent: 0 }
    }

    /// Adds what operators meet, as the seed gives it: faults during the cluster's first second, any accepted quorums and lease,
    /// servers that only learn the first group, and disks that are replaced before commands.
    #[must_use]
    pub fn with_upkeep(mut self) -> Self {
        let rng = &mut Rng::seeded(self.plan.seed.rotate_left(12) ^ 0x0B5);
        (self.learners, self.new_disks_percent) = (one_of(rng, &[0, 1, 2, 2]), one_of(rng, &[0, 20, 50, 50]));
        // A disk is only replaced while all servers are whole, which they rarely are amid other faults.
        if self.new_disks_percent > 0 && rng.percent(50) {
            self.plan.fault_every = self.plan.faults_for;
        }
        Self { circumstances: Circumstances::draw(&self.plan), ..self }
    }

    /// Runs the simulation.
    ///
    /// # Errors
    /// Says what went wrong, and when, with the operator's commands so far.
    pub fn run(&self) -> Result<Report, String> {
        let mut data = Data::new(self.groups, self.keys, self.has_large_values);
        (data.learners, data.new_disks_percent) = (self.learners, self.new_disks_percent);
        let mut world = store::world(&self.plan, data).under_circumstances(self.circumstances);
        let findings = world.run()?;
        Ok(Report { findings, counts: world.workload_as::<store::Cluster>().counts() })
    }
}

impl Report {
    /// Adds another run's report.
    pub fn add(&mut self, other: &Self) {
        self.findings.add(&other.findings);
        self.counts.add(&other.counts);
    }
}
