//! Runs of one fault each, to see what that fault does.

use std::assert_matches;

use leasehold::sim::Fault;
use leasehold::sim::Findings;
use leasehold::sim::Plan;
use leasehold_engine::server::GroupError;
use leasehold_engine::support::clock::millis;
use leasehold_engine::trace::Memory;
use leasehold_node::node::GROUP;
use leasehold_store::kv::Store;
use leasehold_testkit::sim::hardware::machine::{Machine, Order};
use leasehold_testkit::sim::workloads::ledger;
use leasehold_testkit::sim::world::workload::Pace;
use leasehold_testkit::sim::world::{Faults, REST_WITHIN, World};
use spec::{Record, ServerId, Slot, Snapshot, Span, View};

pub(crate) fn ledger_world(plan: &Plan) -> World {
    ledger::world(plan, Faults::default())
}

/// How many of the first writes, syncs and sends of a server are tried.
const OPERATIONS: u64 = 100;

/// Cuts a server's power at each of its first operations, one run for each.
fn cut_power_of(server: usize) -> Findings {
    let mut sum = Findings::default();
    for operations in 0..OPERATIONS {
        let plan = Plan {
            servers: 3,
            loss_percent: 0,
            duplicate_percent: 0,
            faults_for: millis(2_500),
            spares: 0,
            ..Plan::of_seed(operations)
        };
        let mut world = ledger_world(&plan);
        world.next_fault = i64::MAX; // no other fault
        world.servers[server].hardware.borrow_mut().power_for = Some(operations);
        let findings = world.run();
        sum.add(&findings.unwrap_or_else(|failure| panic!("server {server}, {operations}: {failure}")));
    }
    sum
}

#[needs::long]
#[test]
fn power_may_fail_at_every_write_sync_and_send_of_any_server() {
    let mut sum = Findings::default();
    for thread in [0, 1, 2].map(|server| std::thread::spawn(move || cut_power_of(server))) {
        sum.add(&thread.join().expect("every run passes"));
    }
    let faults = |fault| sum.faults.of(fault);
    assert!(faults(Fault::PowerFailure) >= 250, "the power failed in most runs: {sum:?}");
    assert!(faults(Fault::CutSync) > 10 && sum.records_lost > 10 && sum.acknowledged > 0, "{sum:?}");
}

/// The trace files (name and content) of each server after a fault-free run.
pub(crate) fn traces(seed: u64, lasts_ms: i64) -> Vec<Vec<(String, Vec<u8>)>> {
    let mut world = calm_of(seed, lasts_ms);
    world.servers.iter_mut().for_each(|server| server.record = Memory::new(16 << 10));
    run_until(&mut world, lasts_ms);
    take_traces(&mut world)
}

/// The name and contents of each of a server's trace files.
type TraceFiles = Vec<(String, Vec<u8>)>;

/// Each server's trace files, of `file_bytes` each, after a run with a hand-over; and the server that handed over.
pub(crate) fn traces_of_handover(file_bytes: usize) -> (Vec<TraceFiles>, usize) {
    let mut world = calm(8_000);
    world.servers.iter_mut().for_each(|server| server.record = Memory::new(file_bytes));
    run_until(&mut world, 3_000);
    let leader = world.leader.expect("somebody leads");
    let heir = ServerId(u8::from(leader == 0));
    assert!(world.servers[leader].process.as_mut().unwrap().transfer(GROUP, heir));
    run_until(&mut world, 8_000);
    (take_traces(&mut world), leader)
}

fn take_traces(world: &mut World) -> Vec<Vec<(String, Vec<u8>)>> {
    let take = |server: &mut Machine| {
        server.process = None;
        server.record.take()
    };
    world.servers.iter_mut().map(take).collect()
}

/// Runs until a server matching `holder` holds the lease. Returns it and the simulated time elapsed.
fn until_holder(world: &mut World, holder: impl Fn(usize) -> bool) -> (usize, i64) {
    let begun = world.now;
    loop {
        world.advance(false, false).unwrap();
        match world.leader {
            Some(leader) if holder(leader) => return (leader, world.now - begun),
            _ => assert!(world.now - begun < REST_WITHIN.0, "nobody holds the lease"),
        }
    }
}

#[test]
fn a_leader_hands_over_to_the_server_that_is_named_without_an_election_time_out() {
    let mut world = ledger_world(&Plan {
        servers: 3,
        clients: 0,
        loss_percent: 0,
        duplicate_percent: 0,
        lease_ms: 600,
        election_ms: 600,
        spares: 0,
        ..Plan::of_seed(1)
    });
    world.links.troubled = false;
    let (first, _) = until_holder(&mut world, |_| true);
    let heir = (first + 1) % 3;
    let other = (first + 2) % 3;
    let transfer = |world: &mut World, from: usize, to: usize| {
        let process = world.servers[from].process.as_mut().unwrap();
        process.transfer(GROUP, ServerId(u8::try_from(to).unwrap()))
    };
    assert!(!transfer(&mut world, other, heir), "only who leads can hand over");
    assert!(!transfer(&mut world, first, first), "not to itself");
    assert!(transfer(&mut world, first, heir));
    let (next, took) = until_holder(&mut world, |leader| leader != first);
    assert_eq!(next, heir);
    assert!(took < millis(300).0, "half an election time-out is enough: {took} ns of simulated time");
}

/// A run of three servers with leases and no random faults.
pub(crate) fn calm(faults_for_ms: i64) -> World {
    calm_of(1, faults_for_ms)
}

fn calm_of(seed: u64, faults_for_ms: i64) -> World {
    let plan = Plan {
        servers: 3,
        phase2_quorum: None,
        lease_ms: 600,
        lease_reads: false,
        election_ms: 600,
        sessions: 1000,
        loss_percent: 0,
        duplicate_percent: 0,
        reads_percent: 40,
        faults_last: millis(4_000),
        faults_for: millis(faults_for_ms),
        spares: 0,
        ..Plan::of_seed(seed)
    };
    calmed(ledger_world(&plan))
}

/// The world without strikes, and with sound computers.
pub(crate) fn calmed(mut world: World) -> World {
    world.next_fault = i64::MAX;
    world.servers.iter().for_each(|server| server.hardware.borrow_mut().troubled = false);
    world
}

#[needs::long]
#[test]
fn a_lost_disk_is_recovered_after_a_removal_has_left_a_quorum_of_all_voters() {
    let mut world = calmed(ledger_world(&Plan { servers: 5, phase2_quorum: Some(4), ..calm(12_000).plan }));
    run_until(&mut world, 3_000);
    let leader = world.leader.expect("somebody leads");
    world.servers[leader].order = Some(Order::ChangeMembers(1));
    run_until(&mut world, 7_000);
    let leader = world.servers[world.leader.expect("somebody leads")].process.as_ref().unwrap();
    let members = leader.replica(GROUP).unwrap().epoch().membership.clone();
    assert_eq!((members.voters.len(), members.phase2_quorum), (4, 4));
    world.wipe(members.voters.iter().next().unwrap().0.into());
    let findings = world.run().unwrap_or_else(|report| panic!("{report}"));
    assert_eq!(findings.disks_recovered, 1, "{findings:?}");
}

/// In some of these runs the spare meets its peers before they have a lineage, and has no reason to ask them again.
#[needs::long]
#[test]
fn a_server_that_is_no_member_learns_the_lineage() {
    for seed in 0..8 {
        let plan =
            Plan { servers: 3, spares: 1, phase2_quorum: None, loss_percent: 0, ..Plan::of_seed(seed) };
        let mut world = calmed(ledger_world(&Plan { faults_for: millis(3_000), ..plan }));
        run_until(&mut world, 3_000);
        let lineages: Vec<_> = world.servers.iter().map(|server| server.hardware.borrow().lineage).collect();
        assert!(lineages[0].is_some() && lineages == [lineages[0]; 4], "seed {seed}: {lineages:?}");
    }
}

#[needs::long]
#[test]
fn updates_go_on_while_the_disk_of_the_leader_or_a_follower_hangs_for_a_while() {
    for with_leader in [true, false] {
        let mut world = calm(10_000);
        run_until(&mut world, 5_000);
        let leader = world.leader.expect("somebody leads");
        let hanging = if with_leader { leader } else { (leader + 1) % 3 };
        world.servers[hanging].hardware.borrow_mut().hangs_until = millis(8_000).0;
        run_until(&mut world, 5_200);
        let before = world.findings.acknowledged;
        run_until(&mut world, 7_800);
        let meanwhile = world.findings.acknowledged - before;
        assert!(meanwhile > 5, "{meanwhile} updates; the leader's disk: {with_leader}");
        let findings = world.run().unwrap();
        // A leader that cannot write for a long time is replaced.
        assert!(findings.leader_changes <= u64::from(with_leader), "{findings:?}");
    }
}

#[needs::long]
#[test]
fn a_leader_whose_disk_hangs_is_replaced_if_only_the_followers_have_a_quorum() {
    let mut world = calm(10_000);
    run_until(&mut world, 4_500);
    let leader = world.leader.expect("somebody leads");
    // After a slow sync the next runs in the background, and so the leader goes on renewing its lease.
    world.servers[leader].hardware.borrow_mut().every_sync = Some(millis(5));
    run_until(&mut world, 5_000);
    let (until, ends) = (millis(9_000).0, [leader, (leader + 1) % 3].map(|it| world.addresses[it]));
    world.servers[leader].hardware.borrow_mut().hangs_until = until;
    world.links.cut((ends[0], ends[1]), until, Fault::Deaf);
    world.links.cut((ends[1], ends[0]), until, Fault::Deaf);
    let findings = world.run().unwrap_or_else(|report| panic!("{report}"));
    assert!(findings.leader_changes > 0, "{findings:?}");
}

#[test]
fn a_server_whose_background_sync_hangs_says_so_and_is_counted_as_down() {
    let mut world = with_one_client(2_000);
    let leader = world.leader.expect("somebody leads");
    let hanging = (leader + 1) % 3;
    // This disk counts its buffer in true bytes. Other simulated disks fill theirs with a few records, which blocks the thread.
    world.servers[hanging].hardware.borrow_mut().every_sync = Some(millis(1));
    world.servers[hanging].hardware.borrow_mut().hangs_until = millis(9_500).0;
    run_until(&mut world, 7_000);
    let verdict = |server: usize| {
        let report = world.servers[server].process.as_ref().unwrap().report();
        report.unwrap().verdict().to_string()
    };
    assert!(verdict(hanging).starts_with("stalled"), "{}", verdict(hanging));
    assert!(verdict(leader).contains("1 of 3 servers down"), "{}", verdict(leader));
}

/// One client of the leader, on sound links, that pauses for up to `think_ms` between updates.
fn with_one_client(think_ms: i64) -> World {
    let plan = Plan { clients: 1, reads_percent: 0, clients_think: millis(think_ms), ..calm(10_000).plan };
    // The servers' own programs read too, and their reads are to cost no round.
    let mut world = ledger_world(&Plan { datagram_bytes: 1_400, lease_reads: true, ..plan });
    world.next_fault = i64::MAX;
    world.links.troubled = false;
    world.servers.iter().for_each(|server| server.hardware.borrow_mut().troubled = false);
    run_until(&mut world, 3_000);
    world
}

#[needs::long]
#[test]
fn a_commit_notice_shares_the_datagram_of_the_next_proposal() {
    let mut world = with_one_client(1);
    let leader = world.leader.expect("somebody leads");
    let counts = |world: &World| {
        let status = world.servers[leader].process.as_ref().unwrap().status(GROUP).unwrap();
        (status.committed.0, status.counters.datagrams_out)
    };
    let before = counts(&world);
    run_until(&mut world, 4_000);
    let after = counts(&world);
    let (updates, datagrams) = (after.0 - before.0, after.1 - before.1);
    // Two proposals and an answer; two notices of their own would make five.
    assert!(updates > 100 && datagrams * 2 < updates * 7, "{datagrams} datagrams for {updates} updates");
}

#[test]
fn followers_learn_the_last_update_without_waiting_for_the_next_renewal() {
    let mut world = with_one_client(400);
    // A notice that overtakes its proposal teaches a follower nothing, so the links keep the order.
    world.links.jitter = Span::ZERO;
    let (before, mut equal_at) = (world.findings.acknowledged, world.now);
    while world.now < millis(10_000).0 {
        let committed =
            |server: &Machine| Some(server.process.as_ref()?.replica(GROUP)?.history().committed());
        let were_equal = world.servers.iter().all(|it| committed(it) == committed(&world.servers[0]));
        world.advance(true, true).unwrap();
        if were_equal {
            equal_at = world.now;
        }
        assert!(world.now - equal_at < millis(5).0, "a server lags at {} ns of simulated time", world.now);
    }
    assert!(world.findings.acknowledged > before + 10);
}

#[needs::long]
#[test]
fn the_log_of_a_busy_group_is_trimmed_though_another_one_has_nothing_to_do() {
    let mut world = calm(30_000);
    (world.plan.snapshot_slots, world.layout.groups) = (20, 3);
    let findings = world.run().unwrap();
    assert!(findings.acknowledged > 200 && findings.records_trimmed > 500, "{findings:?}");
}

#[test]
fn a_lone_server_whose_log_rests_on_a_snapshot_that_is_not_here_is_refused() {
    let mut world = ledger_world(&Plan { servers: 1, ..calm(0).plan });
    run_until(&mut world, 1);
    let server = world.servers[0].process.as_mut().unwrap();
    let config = server.replica(GROUP).unwrap().config().clone();
    let record = Record::Snapshot(Snapshot { slot: Slot(3), ..Snapshot::default() });
    let added = server.add_group(1, config, [record], Box::new(Store::default()));
    assert_matches!(added, Err(GroupError::Lost { group: 1, slot: Slot(3), .. }));
}

/// The highest view that any server has promised.
fn highest_view(world: &World) -> View {
    let processes = world.servers.iter().filter_map(|server| server.process.as_ref());
    processes
        .filter_map(|process| Some(process.replica(GROUP)?.durable().promised))
        .max()
        .unwrap_or(View::NONE)
}

/// Lets time pass.
pub(crate) fn run_until(world: &mut World, ms: i64) {
    while world.now < millis(ms).0 {
        world.advance(true, true).unwrap();
    }
}

#[needs::long]
#[test]
fn a_flapping_link_to_the_leader_raises_at_most_two_views_each_time_that_it_comes_back() {
    const FLAPS_FOR_MS: i64 = 60_000;
    for period_ms in [50, 200, 450, 700, 1_500] {
        let mut world = calm(5_000 + FLAPS_FOR_MS);
        run_until(&mut world, 5_000);
        let (leader, before) = (world.leader.expect("somebody leads"), highest_view(&world));
        let (one, other) = (world.addresses[leader], world.addresses[(leader + 1) % 3]);
        for link in [(one, other), (other, one)] {
            world.links.flap(link, i64::MAX, millis(period_ms));
        }
        run_until(&mut world, 5_000 + FLAPS_FOR_MS);
        let views = highest_view(&world).number - before.number;
        // Each time the link comes back, the server may campaign once and the leader respond once, but at most once per election
        // timeout.
        let bound = 2 * u64::try_from(FLAPS_FOR_MS / (2 * period_ms).max(600)).unwrap_or(0);
        println!("period {period_ms} ms: {views} views, at most {bound}");
        assert!(views <= bound, "period {period_ms} ms: {views} views, more than {bound}");
        let findings = world.run().unwrap();
        assert_eq!(findings.leader_changes, 0, "the leader stays; period {period_ms} ms: {findings:?}");
        assert!(findings.faults.of(Fault::Flapping) > 100, "{findings:?}");
    }
}

#[needs::long]
#[test]
fn datagrams_that_come_again_minutes_late_change_nothing() {
    let plan =
        Plan { replay_within: millis(300_000), faults_for: millis(300_000), spares: 0, ..Plan::of_seed(2) };
    super::seeds::run(super::seeds::chosen(1), |seed| {
        // Without snapshots, the restarts of so long a run would take most of the time.
        let findings =
            Plan { seed, servers: 3, loss_percent: 2, snapshot_slots: 200, ..plan.clone() }.run()?;
        assert!(findings.faults.of(Fault::Replay) > 30, "{findings:?}");
        Ok(())
    });
}

/// A short run with frequent faults of every kind.
fn eventful(faults: Faults) -> World {
    let plan = Plan {
        strikes: leasehold_testkit::sim::with_bad_clocks(),
        fault_every: millis(150),
        loss_percent: 5,
        duplicate_percent: 5,
        keys: false,
        ..calm(4_000).plan
    };
    ledger::world(&plan, faults)
}

#[needs::long]
#[test]
fn only_the_chosen_kinds_of_fault_occur() {
    for kinds in [vec![], vec![Fault::Late, Fault::Kill, Fault::Duel]] {
        let faults = Faults { kinds: kinds.iter().copied().collect(), script: None };
        assert_eq!(eventful(faults).run().unwrap().faults.kinds().collect::<Vec<_>>(), kinds);
    }
}

#[needs::long]
#[test]
fn the_strikes_of_a_run_repeat_it_and_any_of_them_can_be_left_out() {
    let mut first = eventful(Faults::default());
    let findings = first.run().unwrap();
    let again = |script| eventful(Faults { script: Some(script), ..Faults::default() });
    assert_eq!(again(first.struck.iter().cloned().collect()).run().unwrap(), findings);
    let mut fewer = again(first.struck.iter().step_by(2).cloned().collect());
    fewer.run().unwrap();
    let kinds =
        |world: &World, step| world.struck.iter().step_by(step).map(|it| it.fault).collect::<Vec<_>>();
    assert!(first.struck.len() > 10 && kinds(&fewer, 1) == kinds(&first, 2));
}

#[needs::long]
#[test]
fn a_server_recovers_its_disk_though_the_others_trim_their_logs_faster_than_it_asks_again() {
    let mut world = calm(20_000);
    world.plan.snapshot_slots = 7;
    run_until(&mut world, 2_000);
    let lost = (world.leader.expect("somebody leads") + 1) % 3;
    world.workload.set_pace(Pace::Rush(0), world.now);
    world.wipe(lost);
    world.servers[lost].starts_at = world.now;
    // Without answers it asks ever less often.
    for &other in &world.addresses {
        world.links.cut((other, world.addresses[lost]), millis(5_000).0, Fault::Deaf);
    }
    run_until(&mut world, 5_000);
    assert!(!world.servers[lost].is_whole());
    while !world.servers[lost].is_whole() {
        world.advance(true, true).unwrap();
        assert!(world.now < millis(15_000).0, "it has not recovered");
    }
    let status = world.servers[lost].process.as_ref().unwrap().status(GROUP).unwrap();
    assert!(status.counters.snapshots_fetched > 0, "{status:?}");
}

/// The result of a run in which the selected servers, or all clients, become mute after three seconds.
fn with_mute(is_mute: impl Fn(usize) -> bool, are_clients_mute: bool) -> Result<i64, String> {
    let mut world = calm(20_000);
    while world.now < millis(3_000).0 {
        world.advance(true, true)?;
    }
    let clients = world.workload.clients();
    let servers = world.addresses.clone();
    let mute = servers.iter().enumerate().filter(|&(index, _)| is_mute(index)).map(|(_, &address)| address);
    let mute: Vec<_> = mute.chain(clients.into_iter().filter(|_| are_clients_mute)).collect();
    for (&from, &to) in mute.iter().flat_map(|from| servers.iter().map(move |to| (from, to))) {
        world.links.cut((from, to), i64::MAX, Fault::Mute);
    }
    world.run().map(|findings| findings.silent_ms)
}

#[needs::long]
#[test]
fn a_run_fails_in_which_nobody_is_answered_though_a_majority_can_talk_and_only_then() {
    assert!(with_mute(|_| false, false).unwrap() < 1_000, "nothing is wrong");
    let failure = with_mute(|_| false, true).unwrap_err();
    assert!(failure.contains("no client got a response") && failure.contains("asks again in"), "{failure}");
    with_mute(|server| server > 0, false).expect("no two servers can talk");
    (0..3).for_each(|mute| _ = with_mute(|server| server == mute, false).expect("the others go on"));
}
