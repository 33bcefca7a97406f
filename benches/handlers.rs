//! Handler throughput without disk or network: handler calls per second for a leader and for an acceptor
//! in the normal case, that is with an established view, a group of three and values of 256 B.
//!
//! - `leader`: one update at a time, five calls each: the client's request, the Propose and the Accept
//!   of its own acceptor, and the Accepts of the two others.
//! - `leader, full window`: like `leader`, with as many updates in flight as the window allows, so that every call
//!   finds the leader's tables full.
//! - `acceptor`: two calls per update: the Propose and the commit notice.
//! - `leader, bundles` and `acceptor, bundles`: 256 updates in each slot, as a loaded leader proposes them.
//!
//! Effects are drained after each call, as a driver does. All but the server's messages to itself are dropped.
//!
//! Compare with `floor/datagram`: most calls handle a message that came in a datagram, so a call should cost a small fraction
//! of that.

mod harness;

use benches::steps::{self, Server};
use criterion::{BatchSize, Criterion, SamplingMode, Throughput};

/// Updates per server before a new one replaces it, so that histories stay in memory.
const UPDATES: u64 = 4096;
const BUNDLE: u16 = 256;
const BUNDLES: u64 = UPDATES / BUNDLE as u64;
const CALLS_LEADER: u64 = 5;
const CALLS_ACCEPTOR: u64 = 2;

fn main() {
    harness::run(40, handlers);
}

fn handlers(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("handlers");
    group.sampling_mode(SamplingMode::Flat);
    let value = benches::value();
    group.throughput(Throughput::Elements(UPDATES * CALLS_LEADER));
    for (name, window) in [("leader", 1), ("leader, full window", steps::window())] {
        let lead = |leader: &mut Server| leader.lead(1..=UPDATES, window, &value);
        group.bench_function(name, |bencher| {
            bencher.iter_batched_ref(Server::leading, lead, BatchSize::PerIteration);
        });
    }
    let lead = |server: &mut Server| server.lead_bundles(BUNDLES, BUNDLE, &value);
    group.bench_function("leader, bundles", |bencher| {
        bencher.iter_batched_ref(Server::leading, lead, BatchSize::PerIteration);
    });
    group.throughput(Throughput::Elements(UPDATES * CALLS_ACCEPTOR));
    let follow = |acceptor: &mut Server| acceptor.follow(1..=UPDATES, &value);
    group.bench_function("acceptor", |bencher| {
        bencher.iter_batched_ref(Server::following, follow, BatchSize::PerIteration);
    });
    let follow = |server: &mut Server| server.follow_bundles(BUNDLES, BUNDLE, &value);
    group.bench_function("acceptor, bundles", |bencher| {
        bencher.iter_batched_ref(Server::following, follow, BatchSize::PerIteration);
    });
}
