//! Models without end, and very large ones.

use std::borrow::Cow;
use std::hash::{Hash, Hasher};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use state_sets::actor::Limit;
use state_sets::{Options, check};
use stateright::Expectation;
use stateright::actor::{Actor, ActorModel, Id, Out, model_timeout};

use crate::oracle::only_sets;

/// Actors that count without end, each in a way that keeps another loop of the search busy.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Counter {
    /// Counts its timeouts, and sends nothing.
    Silent,
    /// Answers each number with the next, and keeps the highest.
    Keeping,
    /// Answers each number with the next, and never changes.
    Stateless,
}

impl Actor for Counter {
    type Msg = u32;
    type State = u32;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) -> u32 {
        match self {
            Self::Silent => out.set_timer((), model_timeout()),
            _ if id == 0.into() => out.send(1.into(), 1),
            _ => {}
        }
        0
    }

    fn on_timeout(&self, _: Id, count: &mut Cow<'_, u32>, (): &(), out: &mut Out<Self>) {
        *count.to_mut() += 1;
        out.set_timer((), model_timeout());
    }

    fn on_msg(&self, _: Id, count: &mut Cow<'_, u32>, from: Id, number: u32, out: &mut Out<Self>) {
        if number > **count {
            if matches!(self, Self::Keeping) {
                *count.to_mut() = number;
            }
            out.send(from, number + 1);
        }
    }
}

pub(crate) fn counters(kind: Counter) -> ActorModel<Counter> {
    ActorModel::new((), ()).actors([kind; 2]).property(Expectation::Always, "anything", |_, _| true)
}

#[test]
fn a_model_without_end_meets_either_limit_and_never_passes() {
    let (timeout, max_bytes) = (Duration::from_millis(30), 100_000);
    for kind in [Counter::Silent, Counter::Keeping, Counter::Stateless] {
        let limits = [
            (Options { timeout, threads: 2, ..only_sets() }, Limit::Time(timeout), "time limit of 30ms"),
            (Options { max_bytes, ..only_sets() }, Limit::Memory(max_bytes), "memory limit"),
        ];
        for (options, limit, words) in limits {
            let verdict = check(counters(kind), options).unwrap();
            assert_eq!(
                (verdict.has_passed(), verdict.discovery("anything")),
                (false, Err(limit)),
                "{kind:?}"
            );
            let report = verdict.to_string();
            assert!(report.starts_with("anything: UNKNOWN\n") && report.contains(words), "{report}");
        }
    }
}

/// A megabyte that the state's hash leaves out, as stateright's own example of Raft leaves out its buffer.
#[derive(Clone, PartialEq, Debug)]
struct Unhashed(Vec<u8>);

impl Hash for Unhashed {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

struct Hoarder;

impl Actor for Hoarder {
    type Msg = ();
    type State = (u32, Unhashed);
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> Self::State {
        out.set_timer((), model_timeout());
        (0, Unhashed(vec![1; 1 << 20]))
    }

    fn on_timeout(&self, _: Id, state: &mut Cow<'_, Self::State>, (): &(), out: &mut Out<Self>) {
        state.to_mut().0 += 1;
        out.set_timer((), model_timeout());
    }
}

#[test]
fn the_memory_limit_counts_what_a_hash_leaves_out() {
    let model = ActorModel::new((), ()).actor(Hoarder);
    let model = model.within_boundary(|(), whole| whole.actor_states[0].0 < 1_000);
    let verdict = check(model, Options { max_bytes: 100 << 20, ..only_sets() }).unwrap();
    assert_eq!(verdict.limit, Some(Limit::Memory(100 << 20)));
}

#[test]
fn a_violation_beside_an_endless_run_is_found() {
    let model = counters(Counter::Silent)
        .property(Expectation::Always, "low", |_, whole| *whole.actor_states[1] < 20);
    let verdict =
        check(model, Options { max_bytes: 100_000, plain_steps: 20, ..Options::default() }).unwrap();
    assert_eq!(verdict.discovery("low").unwrap().unwrap().clone().into_actions().len(), 20);
    assert_eq!(verdict.discovery("anything"), Err(Limit::Memory(100_000)));
}

#[test]
fn a_model_may_have_thousands_of_messages_and_many_actors() {
    let model = counters(Counter::Keeping)
        .actors([Counter::Stateless; 70])
        .within_boundary(|(), whole| whole.actor_states.iter().all(|count| **count <= 1_200))
        .property(Expectation::Always, "within the bound", |_, whole| *whole.actor_states[1] < 1_200);
    let verdict = check(model, only_sets()).unwrap();
    verdict.assert_properties();
    assert_eq!(verdict.progress.sets, 1_201);
}

#[test]
fn a_long_search_reports_its_progress() {
    static REPORTS: AtomicUsize = AtomicUsize::new(0);
    let on_progress = |_| _ = REPORTS.fetch_add(1, Ordering::Relaxed);
    let options = Options { timeout: Duration::from_millis(2_050), on_progress, ..only_sets() };
    let slow = counters(Counter::Keeping).property(Expectation::Always, "slow", |_, _| {
        std::thread::sleep(Duration::from_millis(10));
        true
    });
    assert!(check(slow, options).unwrap().limit.is_some());
    assert!(REPORTS.load(Ordering::Relaxed) > 0);
}

#[test]
fn a_panic_of_the_model_ends_all_threads() {
    let model = counters(Counter::Keeping).property(Expectation::Always, "panics", |_, whole| {
        assert!(*whole.actor_states[0] < 10, "on purpose");
        true
    });
    assert!(
        std::panic::catch_unwind(|| check(model, Options { threads: 3, ..only_sets() }).is_ok()).is_err()
    );
}
