//! A fault that never strikes proves nothing. These runs aim at each, and go on until it has struck, so no seed needs luck.

use leasehold::sim::{Fault, Findings, Plan};
use leasehold_engine::support::clock::millis;
use leasehold_testkit::sim::with_bad_clocks;
use leasehold_testkit::sim::workloads::ledger;
use leasehold_testkit::sim::world::Faults;

/// Far more runs than any aim needs.
const RUNS_MAX: u64 = 50;

/// A short run with frequent strikes, many snapshots and few sessions.
fn plan(seed: u64, strikes: Vec<Fault>) -> Plan {
    Plan {
        servers: 3,
        spares: if strikes.contains(&Fault::OtherMembers) { 2 } else { 0 },
        phase2_quorum: None,
        clients: 4,
        lease_ms: 250,
        sessions: 3,
        datagram_bytes: 1_400,
        snapshot_slots: 7,
        loss_percent: 2,
        duplicate_percent: 5,
        late_within: millis(200),
        clients_think: millis(100),
        reads_percent: 40,
        strikes,
        fault_every: millis(500),
        faults_last: millis(1_000),
        faults_for: millis(3_000),
        keys: false,
        ..Plan::of_seed(seed)
    }
}

/// What has not happened yet in these runs.
pub(super) fn unreached(sum: &Findings) -> Vec<&'static str> {
    let counts = [
        ("acknowledged", sum.acknowledged),
        ("bundled", sum.bundled),
        ("by_programs", sum.by_programs),
        ("clock_alarms", sum.clock_alarms),
        ("disks_recovered", sum.disks_recovered),
        ("leader_changes", sum.leader_changes),
        ("leases_seen", sum.leases_seen),
        ("reads", sum.reads),
        ("records_lost", sum.records_lost),
        ("records_rotten", sum.records_rotten),
        ("records_trimmed", sum.records_trimmed),
        ("sessions_lost", sum.sessions_lost),
        ("snapshots", sum.snapshots),
        ("snapshots_cut", sum.snapshots_cut),
        ("snapshots_damaged", sum.snapshots_damaged),
        ("snapshots_failed", sum.snapshots_failed),
        ("snapshots_fetched", sum.snapshots_fetched),
        ("unauthentic", sum.unauthentic),
    ];
    counts.into_iter().filter(|&(_, count)| count == 0).map(|(name, _)| name).collect()
}

#[needs::long]
#[test]
fn each_kind_of_fault_takes_effect() {
    let struck = [with_bad_clocks(), vec![Fault::BusyDeath, Fault::OtherMembers]].concat();
    for fault in Fault::ALL {
        // The others strike single operations, and a disk rots while its server is down.
        let strike = if struck.contains(&fault) { fault } else { Fault::Kill };
        let takes_effect = |seed| {
            let faults = Faults { kinds: [fault, strike].into_iter().collect(), script: None };
            let findings = ledger::world(&plan(seed, vec![strike]), faults).run();
            findings.unwrap_or_else(|failure| panic!("{fault:?}: {failure}")).faults.of(fault) > 0
        };
        assert!((0..RUNS_MAX).any(takes_effect), "{fault:?}");
    }
}

#[needs::long]
#[test]
fn disks_are_lost_and_snapshots_fail_in_every_way() {
    let strikes =
        [Fault::Kill, Fault::Kill, Fault::CutSync, Fault::Full, Fault::WipedDisk, Fault::RateBeyond];
    let mut sum = Findings::default();
    let reaches_all = |seed: u64| {
        let plan = Plan { keys: seed == 0, faults_for: millis(15_000), ..plan(seed, strikes.into()) };
        sum.add(&plan.run().unwrap_or_else(|failure| panic!("{failure}")));
        unreached(&sum).is_empty()
    };
    assert!((0..RUNS_MAX).any(reaches_all), "{:?}", unreached(&sum));
}
