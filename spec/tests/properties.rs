//! What holds of the handlers in every schedule: random ones, with loss, duplication, reordering, crashes that
//! lose a suffix of the records not yet written, and clocks that drift as far apart as the bound allows.
//!
//! The schedules are the same in every run. `PROPERTY_SEED=7` draws others, and `PROPERTY_CASES=8000` as many as the soak.

use proptest::prelude::Rng;
use proptest::test_runner::{Config as Cases, RngAlgorithm, TestCaseError, TestRng, TestRunner};
use spec::internal::{
    Batch, MessageBatch, Proposals, SendBatch, Votes, equals_its_inputs, equals_its_reads, step_batch,
};
use spec::{
    Change, Command, Durable, Effects, LocalTime, Membership, Paxos, Replica, ServerId, SessionId, Slot,
    Span, Update, View,
};

use crate::support::judge::Judge;
use crate::support::schedule::{Event, Schedule, steps};

/// Draws `cases` schedules of up to `length` steps, and runs each to its end.
fn in_every_schedule(cases: u32, length: usize, test: impl Fn(Schedule) -> Result<(), TestCaseError>) {
    let seed: u64 =
        std::env::var("PROPERTY_SEED").map_or(1, |seed| seed.parse().expect("a seed is a number"));
    println!("PROPERTY_SEED={seed}");
    let [low, high @ ..] = seed.to_le_bytes();
    let mut key = [low; 32];
    key.iter_mut().zip(high).for_each(|(byte, high)| *byte ^= high);
    let rng = TestRng::from_seed(RngAlgorithm::ChaCha, &key);
    let cases = Cases { cases, failure_persistence: None, ..Cases::default() };
    let mut runner = TestRunner::new_with_rng(cases, rng);
    let result = runner.run(&steps(length), |steps| test(Schedule::new(steps)));
    if let Err(failure) = result {
        panic!("PROPERTY_SEED={seed}: {failure}");
    }
}

#[test]
fn servers_agree_one_holds_the_lease_and_each_update_is_applied_at_most_once() {
    let seen = std::cell::RefCell::new(Judge::default());
    let cases = std::env::var("PROPERTY_CASES").map_or(1_000, |cases| cases.parse().expect("it is a number"));
    in_every_schedule(cases, 1_500, |mut schedule| {
        let mut judge = Judge::default();
        while let Some(event) = schedule.step() {
            judge.look_at(&schedule.group, &event)?;
        }
        seen.borrow_mut().add_counts(&judge);
        Ok(())
    });
    // No claim may hold only because nothing happened.
    seen.borrow().assert_that_much_happened();
}

#[test]
fn replaying_the_emitted_records_rebuilds_the_durable_state() {
    in_every_schedule(100, 300, |mut schedule| {
        while schedule.step().is_some() {
            for server in &schedule.group.servers {
                let records = server.disk.iter().chain(server.unwritten()).cloned();
                if let Some(replica) = &server.replica
                    && *replica.durable() != records.collect::<Durable<u8>>()
                {
                    return Err(TestCaseError::fail(format!("server {} is {replica:?}", server.config.me)));
                }
            }
        }
        Ok(())
    });
}

/// A batch around the slots and the view that a server is at.
fn any_batch(replica: &Replica<u8>, rng: &mut TestRng) -> Batch<u8> {
    let mut below = |end: u64| rng.next_u64() % end;
    let (history, promised) = (replica.history(), replica.durable().promised);
    let from = ServerId(u8::try_from(below(4)).unwrap());
    let view = if below(8) == 0 {
        View { epoch: replica.epoch().name, ..View::new(promised.number + below(2), from) }
    } else {
        promised
    };
    let (count, incarnation) = (below(5), u64::from(below(30) == 0));
    let command = |_| match below(12) {
        0 => {
            let membership = Membership::of((0..3).map(ServerId).filter(|&it| it != from).collect());
            Command::Change(
                Change { nonce: below(9), replaces: replica.epoch().name, membership, contacts: Vec::new() }
                    .into(),
            )
        }
        1..6 => Command::Open { nonce: below(20) },
        _ => Command::Update(Update {
            session: SessionId(Slot(below(history.last().0 + 1))),
            sequence: below(3),
            value: 0,
        }),
    };
    let commands = (0..count).map(command).collect();
    let mut near = |slot: Slot| Slot(slot.0 + below(2) + below(2));
    let (low, high) = (near(history.committed()), near(history.last()));
    match below(5) {
        0 => Batch::Submit(commands),
        1 if view.leader != replica.config().me => Batch::Receive(
            (view.leader, incarnation),
            MessageBatch::Propose(Proposals { view, first: high, committed: low, commands }),
        ),
        _ => Batch::Receive(
            (from, incarnation),
            MessageBatch::Accept(Votes { view, first: low, count: count.try_into().unwrap() }),
        ),
    }
}

#[test]
fn a_batch_equals_its_single_inputs() {
    let cases = std::env::var("PROPERTY_CASES").map_or(300, |cases| cases.parse().expect("it is a number"));
    // How often a run was proposed, voted for, and committed.
    let seen = std::cell::RefCell::new([0; 3]);
    in_every_schedule(cases, 600, |mut schedule| {
        let mut rng = TestRng::deterministic_rng(RngAlgorithm::XorShift);
        while let Some(event) = schedule.step() {
            let Event::Input { id, now, .. } = event else { continue };
            let (mut replica, mut own) = (schedule.group.server(id).replica.clone().unwrap(), None);
            proptest::prop_assert!(equals_its_reads(&replica, 1000..1009, now), "reads at {replica:?}");
            for _ in 0..12 {
                let batch = own.take().unwrap_or_else(|| any_batch(&replica, &mut rng));
                proptest::prop_assert!(
                    equals_its_inputs(&replica, batch.clone(), now),
                    "{batch:?} at {replica:?}"
                );
                let (before, is_votes) =
                    (replica.applied(), matches!(batch, Batch::Receive(_, MessageBatch::Accept(_))));
                if let Some(SendBatch { to, run, .. }) =
                    step_batch(&mut replica, batch, now, &mut Effects::new())
                {
                    proptest::prop_assert!(!run.clone().into_messages().is_empty());
                    seen.borrow_mut()[usize::from(matches!(run, MessageBatch::Accept(_)))] += 1;
                    own = (to.contains(id) && !rng.next_u64().is_multiple_of(4))
                        .then_some(Batch::Receive((id, 0), run));
                }
                seen.borrow_mut()[2] += u32::from(is_votes && replica.applied() > before.next());
            }
        }
        Ok(())
    });
    assert!(seen.borrow().iter().all(|&times| times > cases), "{seen:?}");
}

/// Runs a schedule with a twin beside each server. `twin` prepares it before each input, given the time of the
/// server and how many inputs there were, and says what time it is there.
fn every_twin_does_the_same(twin: impl Fn(&mut Replica<u8>, LocalTime, usize) -> Span) {
    in_every_schedule(1_000, 1_000, |mut schedule| {
        let mut twins: Vec<Option<Replica<u8>>> =
            schedule.group.servers.iter().map(|server| server.replica.clone()).collect();
        let mut inputs = 0;
        while let Some(event) = schedule.step() {
            let Event::Input { id, now, input, effects } = event else {
                for (twin, server) in twins.iter_mut().zip(&schedule.group.servers) {
                    match (&twin, &server.replica) {
                        (Some(_), None) => *twin = None,
                        (None, Some(replica)) => *twin = Some(replica.clone()),
                        _ => {}
                    }
                }
                continue;
            };
            let Some(replica) = &mut twins[usize::from(id.0)] else { continue };
            inputs += 1;
            let shift = twin(replica, now, inputs);
            replica.shift_time(shift);
            let mut same = Effects::new();
            replica.step(input.clone(), now + shift, &mut same);
            let same: Vec<_> = same.drain().collect();
            replica.shift_time(Span(-shift.0));
            if same != effects {
                return Err(TestCaseError::fail(format!("{input:?}: {effects:?}, and the twin {same:?}")));
            }
        }
        Ok(())
    });
}

#[needs::long]
#[test]
fn shifting_every_local_time_changes_no_effect() {
    every_twin_does_the_same(|_, _, inputs| Span([0, 1_000_003, -77, -4_000_000_007][inputs % 4]));
}

#[needs::long]
#[test]
fn forgetting_what_has_expired_changes_no_later_effect() {
    every_twin_does_the_same(|replica, now, inputs| {
        if inputs % 3 == 0 {
            replica.forget_expired(now);
        }
        Span::ZERO
    });
}

#[test]
fn forgetting_and_shifting_to_time_zero_makes_servers_that_behave_alike_equal() {
    let start = |now: i64| {
        let config = spec::Config::new(spec::ServerId(0), 1, Span(1_000));
        let mut effects = Effects::new();
        let durable = Durable { grant_term: Span(1_100), ..Durable::default() };
        Replica::<u8>::start(config, Paxos, durable, LocalTime(now), &mut effects).unwrap()
    };
    let at_zero = |mut replica: Replica<u8>, now: i64| {
        replica.forget_expired(LocalTime(now));
        replica.shift_time(Span(-now));
        replica
    };
    assert_eq!(at_zero(start(50), 2_000), at_zero(start(-7), 9_999));
}
