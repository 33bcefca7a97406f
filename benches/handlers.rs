//! Handler throughput without disk or network: handler calls per second for a leader and for an acceptor
//! in the normal case, that is with an established view, a group of three and values of 256 B.
//!
//! - `leader`: one update at a time, five calls each: the client's request, the Propose and the Accept
//!   of its own acceptor, and the Accepts of the two others.
//! - `leader, full window`: like `leader`, with as many updates in flight as the window allows, so that every call
//!   finds the leader's tables full.
//! - `acceptor`: two calls per update: the Propose and the commit notice.
//!
//! Effects are drained after each call, as a driver does. All but the server's messages to itself are dropped.
//!
//! Compare with `floor/datagram`: most calls handle a message that came in a datagram, so a call should cost a small fraction
//! of that.

use benches::steps::{self, Server};

use crate::Bench;

/// Updates per server before a new one replaces it, so that histories stay in memory.
const UPDATES: u64 = 4096;
const CALLS_LEADER: u64 = 5;
const CALLS_ACCEPTOR: u64 = 2;

pub(crate) fn run(bench: &Bench) {
    let value = benches::value();
    for (name, window) in [("leader", 1), ("leader, full window", steps::window())] {
        let lead = |leader: &mut Server| leader.lead(1..=UPDATES, window, &value);
        bench.time_on(&format!("handlers/{name}"), UPDATES * CALLS_LEADER, Server::leading, lead);
    }
    let follow = |acceptor: &mut Server| acceptor.follow(1..=UPDATES, &value);
    bench.time_on("handlers/acceptor", UPDATES * CALLS_ACCEPTOR, Server::following, follow);
}
