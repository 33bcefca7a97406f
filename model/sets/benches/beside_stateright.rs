//! State sets beside stateright's two checkers, on the same models and on all processors.
//!
//! `STATE_SETS_SIZE=4,3` replaces the two numbers of each model, and `STATE_SETS_THREADS` the number of threads. With `-- --test ROW`
//! a row runs once, so that `time -v` can tell its memory.

#[expect(dead_code, unreachable_pub, reason = "it is a program")]
#[path = "../examples/flexible_paxos.rs"]
mod flexible_paxos;
#[expect(dead_code, unreachable_pub, reason = "it is a program")]
#[path = "../examples/quorum_register.rs"]
mod quorum_register;
#[expect(dead_code, unreachable_pub, reason = "it is a program")]
#[path = "../examples/raft_election.rs"]
mod raft_election;

use std::borrow::Cow;
use std::env;
use std::time::Duration;

use criterion::{Criterion, SamplingMode, criterion_group, criterion_main};
use state_sets::Options;
use state_sets::actor::Checkable;
use stateright::actor::{Actor, ActorModel, Id, Out, model_timeout};
use stateright::{Checker, Expectation, Model};

/// Counts its timeouts, and announces each. Every step sends something new and no set covers another, so sets save no state.
#[derive(Clone)]
struct Announcer {
    rounds: u8,
}

impl Actor for Announcer {
    type Msg = u8;
    type State = u8;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> u8 {
        out.set_timer((), model_timeout());
        0
    }

    fn on_timeout(&self, _: Id, count: &mut Cow<'_, u8>, (): &(), out: &mut Out<Self>) {
        *count.to_mut() += 1;
        out.send(0.into(), **count);
        if **count < self.rounds {
            out.set_timer((), model_timeout());
        }
    }
}

fn announcers(actors: usize, rounds: u8) -> ActorModel<Announcer, u8> {
    let model = ActorModel::new(rounds, ()).actors(vec![Announcer { rounds }; actors]);
    model.property(Expectation::Always, "within the rounds", |model, whole| {
        whole.actor_states.iter().all(|count| **count <= model.cfg)
    })
}

/// Times the three checkers on a model of so many servers and ballots, terms, writes or rounds.
fn compare<A, C>(
    criterion: &mut Criterion,
    name: &str,
    size: (usize, u8),
    model: fn(usize, u8) -> ActorModel<A, C>,
) where
    A: Checkable + Send + 'static,
    C: Send + Sync + 'static,
{
    let (servers, depth) = env::var("STATE_SETS_SIZE").map_or(size, |text| {
        let numbers =
            text.split_once(',').and_then(|(first, second)| first.parse().ok().zip(second.parse().ok()));
        numbers.expect("STATE_SETS_SIZE is two numbers, such as 4,3")
    });
    let threads = match env::var("STATE_SETS_THREADS") {
        Ok(text) => text.parse().expect("STATE_SETS_THREADS is a number"),
        Err(_) => std::thread::available_parallelism().map_or(1, usize::from),
    };
    let mut group = criterion.benchmark_group(format!("{name} {servers},{depth}"));
    group
        .sample_size(10)
        .sampling_mode(SamplingMode::Flat)
        .warm_up_time(Duration::from_millis(100))
        .measurement_time(Duration::from_secs(2));
    let mut row = |checker: &str, search: &dyn Fn() -> usize| {
        let mut visited = None;
        group.bench_function(checker, |bencher| bencher.iter(|| visited = Some(search())));
        visited.inspect(|visited| println!("{checker} visited {visited}"));
    };
    row("state sets", &|| {
        let verdict = state_sets::check(
            model(servers, depth),
            Options { threads, on_progress: |_| {}, ..Options::default() },
        );
        let verdict = verdict.expect("state sets can check it");
        verdict.assert_properties();
        verdict.progress.sets
    });
    row("stateright, depth first", &|| {
        passed(&model(servers, depth).checker().threads(threads).spawn_dfs().join())
    });
    row("stateright, breadth first", &|| {
        passed(&model(servers, depth).checker().threads(threads).spawn_bfs().join())
    });
}

/// The states of a search that has passed.
fn passed<A: Checkable, C>(checker: &impl Checker<ActorModel<A, C>>) -> usize {
    checker.assert_properties();
    checker.unique_state_count()
}

fn all(criterion: &mut Criterion) {
    compare(criterion, "flexible paxos", (4, 2), |servers, ballots| {
        flexible_paxos::model(servers, ballots.into(), false)
    });
    compare(criterion, "raft election", (3, 2), |servers, terms| raft_election::model(servers, terms, false));
    compare(criterion, "quorum register", (2, 1), |servers, writes| {
        quorum_register::model(servers, writes, false)
    });
    compare(criterion, "announcers", (5, 6), announcers);
}

criterion_group!(benches, all);
criterion_main!(benches);
