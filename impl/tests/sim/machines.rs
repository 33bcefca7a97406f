//! Users' machines that are slow, hang, give long answers, are upgraded or restored, or have their own disk: with one group, and behind three.

use std::collections::BTreeMap;
use std::rc::Rc;

use leasehold::sim::{Cause, Simulation};
use leasehold_engine::state_machine::{NotASnapshot, StateMachine};
use leasehold_testkit::sim::workloads::machine::subject::Subject;
use leasehold_testkit::sim::workloads::machine::traffic::Traffic;
use leasehold_testkit::sim::world::Faults;
use spec::Slot;

use super::{disputes, seeds};

/// The slot of the last update, and the sum of all.
type State = [u64; 2];

#[derive(Default)]
struct Sum {
    state: State,
    version: u32,
    wording: &'static str,
    /// Added to each update.
    bonus: u64,
    /// None if it has no disk. It is synced after some updates only.
    synced: Option<State>,
    results: BTreeMap<Slot, Vec<u8>>,
    origin: Option<u64>,
}

impl StateMachine for Sum {
    fn apply(&mut self, slot: Slot, update: &[u8]) -> Vec<u8> {
        self.state = [slot.0, self.state[1] + update.len() as u64 + self.bonus];
        self.synced = self.synced.map(|before| if update.len() > 1 { self.state } else { before });
        self.results.insert(slot, self.query(&[]));
        self.query(&[])
    }

    fn query(&self, _: &[u8]) -> Vec<u8> {
        format!("{}{}", self.wording, self.state[1]).into()
    }

    fn snapshot(&self) -> Option<Vec<u8>> {
        Some(self.state.map(u64::to_le_bytes).concat())
    }

    fn restore(&mut self, snapshot: &[u8]) -> Result<(), NotASnapshot> {
        self.state = [0, 1].map(|at| u64::from_le_bytes(snapshot.as_chunks().0[at]));
        Ok(())
    }

    fn version(&self) -> u32 {
        self.version
    }

    fn applied(&self) -> Option<Slot> {
        self.synced.map(|_| Slot(self.state[0]))
    }

    fn origin(&self) -> Option<u64> {
        self.origin
    }

    fn set_origin(&mut self, origin: u64) {
        self.origin = Some(origin);
    }

    fn recall(&self, slot: Slot) -> Option<Vec<u8>> {
        self.results.get(&slot).cloned()
    }
}

fn simulation(synced: Option<State>) -> Simulation<Sum> {
    let simulation = Simulation::new(move || Sum { synced, ..Sum::default() }).shrink_runs(false);
    simulation.updates(|rng| (0..rng.below(5)).map(|_| 1).collect::<Vec<u8>>())
}

fn upgraded(version: u32, bonus: u64) -> Simulation<Sum> {
    simulation(None).upgrade_to(move || Sum { version, bonus, wording: "sum: ", ..Sum::default() })
}

/// `recover` changes what a crash has left.
fn on_disk(recover: fn(&mut Sum)) -> Simulation<Sum> {
    simulation(Some([0; 2])).reopen(move |mut crashed| {
        recover(&mut crashed);
        crashed
    })
}

fn pass(groups: u16, seeds: std::ops::Range<u64>) {
    let findings = seeds::run(seeds, |seed| {
        // Five kinds, so that each meets every burden.
        let simulation = match seed % 5 {
            0 => simulation(None),
            1 => upgraded(2, 0),
            2 => on_disk(|it| it.state = it.synced.unwrap()),
            3 => on_disk(|it| it.results.clear()),
            _ => on_disk(|_| {}).upgrade_to(|| Sum {
                version: 1,
                wording: "=",
                synced: Some([0; 2]),
                ..Sum::default()
            }),
        };
        simulation.harsh().groups(groups).seeds(seed..seed + 1).run().map_err(|failure| failure.to_string())
    });
    seeds::assert_nearly_all(&findings, |it| it.acknowledged > 0 && it.reads > 0);
    assert!(findings.len() < 5 || findings.iter().any(|it| it.bundled > 0), "no run has had a bundle");
}

#[needs::long]
#[test]
fn sound_machines_pass_with_one_group() {
    pass(1, seeds::chosen(10));
}

#[needs::long]
#[test]
fn sound_machines_pass_with_three_groups() {
    pass(3, seeds::chosen(10));
}

/// With this seed, a server that needs a snapshot wins two views, and then stands again while it is deaf.
#[needs::long]
#[test]
fn a_leader_that_needs_a_snapshot_does_not_hold_up_a_quorum() {
    pass(3, 870_943_575..870_943_576);
}

/// With this seed, a restarted server's database is ahead of its log, and of the only snapshot. The election needs that server.
#[needs::long]
#[test]
fn a_database_that_is_ahead_of_the_only_snapshot_does_not_hold_up_an_election() {
    pass(1, 125_718_143..125_718_144);
}

/// With this seed, a server loses its disk twice while nothing is chosen. A second server would lose its disk while the change that names
/// the first server's lost disk can still be chosen.
#[needs::long]
#[test]
fn a_recovery_that_a_pending_change_would_undo_does_not_count_as_complete() {
    pass(1, 540_711_367..540_711_368);
}

/// With this seed, the only other executor would lose its data directory while the first still waits for a shared snapshot.
#[needs::long]
#[test]
fn an_executor_that_waits_for_a_shared_snapshot_does_not_count_as_a_copy() {
    pass(3, 117_157..117_158);
}

/// With this seed, a server votes in the second group, and a cut link keeps the first session from it. Then the third server's disk fills.
#[needs::long]
#[test]
fn a_server_that_has_voted_in_another_group_takes_the_lineage_of_a_peer() {
    pass(3, 159..160);
}

/// With this seed, a server votes before the first session, and its only peer then has a lineage.
#[needs::long]
#[test]
fn a_server_takes_the_lineage_of_its_only_peer() {
    pass(1, 8_810_184..8_810_185);
}

/// With these seeds, the only executor of the connected majority restarts, and its state machine takes two seconds to catch up.
#[needs::long]
#[test]
fn the_calls_of_a_majoritys_only_executor_do_not_count_as_silence() {
    [51_290_613, 51_291_201, 51_291_511].into_iter().for_each(|seed| pass(3, seed..seed + 1));
}

/// With this seed, one state machine hangs nine times after the other faults have ended, for longer than the cluster has to converge.
#[needs::long]
#[test]
fn the_time_to_converge_does_not_run_while_a_state_machine_hangs() {
    pass(1, 835_364_343..835_364_344);
}

/// In memory, or on a disk that keeps all or falls back.
pub(super) fn subject(seed: u64) -> Rc<Subject> {
    let synced = (!seed.is_multiple_of(3)).then_some([0; 2]);
    let mut subject = Subject::new(move || Sum { synced, ..Sum::default() });
    subject.updates = Some(Box::new(|rng| (0..rng.below(5)).map(|_| 1).collect()));
    subject.reopen = Some(Box::new(move |crashed| {
        let crashed = crashed.downcast::<Sum>().ok()?;
        let state = if seed % 3 == 1 { crashed.state } else { crashed.synced? };
        Some(Box::new(Sum { state, ..*crashed }))
    }));
    subject.reopen.take_if(|_| synced.is_none());
    Rc::new(subject)
}

fn dispute(seeds: std::ops::Range<u64>) {
    seeds::run(seeds, |seed| {
        let subject = subject(seed);
        disputes::run(
            Traffic::world(&disputes::plan(seed), Faults::default(), &subject, None),
            &subject.mistake,
        )
    });
}

#[needs::long]
#[test]
fn a_dispute_outlasts_crashes_until_the_third_copy_decides() {
    dispute(seeds::chosen(3));
}

/// With this seed, the leader's only snapshot is damaged, and the dispute keeps the leader from taking another.
#[needs::long]
#[test]
fn the_third_copy_fetches_the_snapshot_of_a_follower_if_the_leader_has_none() {
    dispute(741_963_186..741_963_187);
}

/// With this seed, a second log would be damaged while the first lacks values that only a damaged snapshot covers.
#[needs::long]
#[test]
fn a_damaged_snapshot_does_not_count_as_the_repair_of_a_log() {
    dispute(613_778_365..613_778_366);
}

#[needs::long]
#[test]
fn an_upgrade_fails_if_it_keeps_its_version_or_changes_what_an_update_does() {
    for simulation in [upgraded(0, 0), upgraded(2, 1)] {
        let failure = simulation.run().unwrap_err();
        assert_eq!(failure.cause, Cause::Upgrade, "{failure}");
    }
}

#[test]
fn a_disk_fails_if_it_names_another_slot_than_its_state_has_or_recalls_another_result() {
    let loses_its_slot = on_disk(|it| it.state[0] = it.synced.unwrap()[0]);
    for simulation in [loses_its_slot, on_disk(|it| it.results.values_mut().for_each(Vec::clear))] {
        let failure = simulation.run().unwrap_err();
        assert_eq!(failure.cause, Cause::OwnDisk, "{failure}");
    }
}
