//! What can be tested of traces without a cluster. The test kit plants faults in the traces of simulated ones.

use spec::View;

use super::judge::{Clocks, Judge, Lease};
use super::rules::RulesOf;
use super::*;
use crate::support::clock::millis;

const RULES: RulesOf = RulesOf { format: files::FORMAT };

#[test]
fn two_servers_that_held_the_lease_at_once_are_found_and_a_handover_is_none() {
    let held = |second_from_ms: i64| {
        let mut judge = Judge::default();
        for (server, from) in [(0, 0), (1, second_from_ms)] {
            let mut clocks = Clocks::default();
            clocks.note(LocalTime(1_000 * i64::from(server)), 0);
            let from = LocalTime(1_000 * i64::from(server)) + millis(from);
            let view = View::new(1, ServerId(server));
            judge.held(
                ServerId(server),
                &Lease { group: 0, rules: RULES, view, from, until: from + millis(250) },
                &clocks,
            );
        }
        judge.held_twice(&|_| false)
    };
    assert!(held(250).is_none() && held(210).is_none());
    assert!(held(100).unwrap().happened.contains("150.0 ms more"));
}

#[test]
fn a_release_ends_a_lease_only_where_its_holders_trace_is_cut_off() {
    let mut clocks = Clocks::default();
    clocks.note(LocalTime(0), 0);
    let lease = |server, from| {
        let from = LocalTime(0) + millis(from);
        Lease {
            group: 0,
            rules: RULES,
            view: View::new(1, ServerId(server)),
            from,
            until: from + millis(250),
        }
    };
    let overlaps = |is_cut_off, released: View| {
        let mut judge = Judge::default();
        let held = if is_cut_off { Judge::held_to_the_end } else { Judge::held };
        held(&mut judge, ServerId(0), &lease(0, 0), &clocks);
        judge.held(ServerId(1), &lease(1, 100), &clocks);
        judge.released(0, released, millis(90).0);
        judge.held_twice(&|_| false).is_some()
    };
    assert!(!overlaps(true, lease(0, 0).view));
    assert!(overlaps(false, lease(0, 0).view), "its own trace shows that it kept the lease");
    assert!(overlaps(true, View::new(7, ServerId(0))));
}

#[test]
fn beside_a_later_epoch_a_lease_counts_only_as_far_as_its_holders_trace_goes() {
    let overlaps = |trace_ends_ms, later_epoch| {
        let (mut judge, mut clocks) = (Judge::default(), Clocks::default());
        clocks.note(LocalTime(0) + millis(trace_ends_ms), millis(trace_ends_ms).0);
        let lease = |view| Lease {
            group: 0,
            rules: RULES,
            view,
            from: LocalTime(0),
            until: LocalTime(0) + millis(250),
        };
        judge.held_to_the_end(ServerId(0), &lease(View::new(1, ServerId(0))), &clocks);
        judge.held(
            ServerId(1),
            &lease(View { epoch: spec::Slot(later_epoch), ..View::new(2, ServerId(1)) }),
            &clocks,
        );
        judge.held_twice(&|_| false).is_some()
    };
    assert_eq!([overlaps(0, 4), overlaps(100, 4), overlaps(0, 0)], [false, true, true]);
}

#[test]
fn a_disk_that_takes_no_trace_ends_the_trace_with_one_alarm() {
    #[derive(Debug)]
    struct Full;

    impl Out for Full {
        fn begin(&mut self, _: &Origin, _: u64) -> std::io::Result<()> {
            Ok(())
        }

        fn write(&mut self, _: &[u8]) -> std::io::Result<()> {
            Err(std::io::ErrorKind::StorageFull.into())
        }
    }

    let origin = Origin { version: String::new(), cluster: 1, server: ServerId(0), generation: 1 };
    let mut recorder = Recorder::new(origin, Full);
    recorder.clocks((LocalTime(0), 0));
    assert!(recorder.take_alarm().unwrap().contains("the server continues"));
    recorder.clocks((LocalTime(1), 1));
    assert_eq!((recorder.take_alarm(), recorder.begins_another()), (None, false));
}
