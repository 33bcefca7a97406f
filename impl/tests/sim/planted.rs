//! What is planted in the second group fails a run, long after a clock was wrong.

use std::rc::Rc;

use leasehold::sim::Plan;
use leasehold_engine::support::clock::millis;
use leasehold_testkit::sim::checks::leases;
use leasehold_testkit::sim::workloads::ledger::{self, Ledger};
use leasehold_testkit::sim::workloads::machine::subject::Subject;
use leasehold_testkit::sim::workloads::merged::Merged;
use leasehold_testkit::sim::world::{Faults, World};
use spec::{Command, Record, Span};

use super::scripted::{calm, calmed};

fn run_for(world: &mut World, span: Span) -> Result<(), String> {
    let end = world.now + span.0;
    while world.now < end {
        world.advance(true, false)?;
    }
    Ok(())
}

/// A calm cluster, and a server that holds the lease of group 1, but not that of group 0.
fn with_two_leaders() -> (World, usize) {
    let subject =
        Rc::new(Subject { updates: Some(Box::new(ledger::update)), ..Subject::new(|| Ledger::new(true)) });
    let plan = Plan { clients: 3, keys: false, snapshot_slots: 100_000, ..calm(0).plan };
    let mut world = calmed(Merged::world(&plan, 2, Faults::default(), &subject, None));
    world.links.troubled = false;
    world.jump_clock(0, millis(1));
    run_for(&mut world, millis(12_000)).unwrap();
    match leases::holders(&world.servers, world.now)[..] {
        [(0, first), (1, second)] if first != second => (world, second),
        ref holders => panic!("the groups have no leaders of their own: {holders:?}"),
    }
}

#[test]
fn two_leases_of_the_second_group_fail_the_run() {
    let (mut world, holder) = with_two_leaders();
    // The holder is paused, and its clock is held back where the world does not see it. So nothing excuses its endless lease.
    world.servers[holder].busy_until = world.now + millis(60_000).0;
    let failure = (0..500).find_map(|_| {
        let mut hardware = world.servers[holder].hardware.borrow_mut();
        hardware.ahead = Span::ZERO;
        hardware.jump(millis(-200));
        drop(hardware);
        run_for(&mut world, millis(10)).err()
    });
    let failure = failure.expect("the overlap is noticed");
    assert!(failure.contains("hold a lease at the same time (group 1)"), "{failure}");
}

#[needs::long]
#[test]
fn a_second_value_in_one_view_of_the_second_group_fails_the_run() {
    let (mut world, holder) = with_two_leaders();
    let mut disk = world.servers[holder].hardware.borrow_mut();
    let vote = disk.durable.iter().rev().find_map(|record| match *record {
        (1, Record::Vote { view, slot, .. }) => {
            Some(Record::Vote { view, slot, command: Command::Open { nonce: 7 } })
        }
        _ => None,
    });
    disk.durable.push((1, vote.unwrap()));
    disk.position += 1;
    drop(disk);
    let failure = run_for(&mut world, millis(1_000)).unwrap_err();
    assert!(failure.contains("two values were proposed") && failure.contains("(group 1)"), "{failure}");
}
