//! What happened in a run, in numbers.

use super::fault::FaultCounts;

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
    /// Updates that shared their slot with an earlier one.
    pub bundled: u64,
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
        self.bundled += other.bundled;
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
