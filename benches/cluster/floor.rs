//! How far a row is from what disk and network alone take. That is measured right after the row, because a machine's speed drifts.

use std::time::{Duration, Instant};

use crate::primitives::{for_each_round_trip, overwrites};

const CALLS: usize = 101;

/// What a request must wait for at the least.
#[derive(Clone, Copy)]
pub(crate) struct Floor {
    syncs: u32,
    round_trips: u32,
    in_words: &'static str,
}

pub(crate) const UPDATE: Floor = Floor { syncs: 1, round_trips: 2, in_words: "a sync and two round trips" };
pub(crate) const LEASE_READ: Floor = Floor { syncs: 0, round_trips: 1, in_words: "a round trip" };
pub(crate) const QUORUM_READ: Floor = Floor { syncs: 0, round_trips: 2, in_words: "two round trips" };

/// All iterations of a row, those of its warm-up too.
#[derive(Default)]
pub(crate) struct Row {
    iterations: u64,
    elapsed: Duration,
}

impl Row {
    pub(crate) fn add(&mut self, iterations: u64, elapsed: Duration) -> Duration {
        self.iterations += iterations;
        self.elapsed += elapsed;
        elapsed
    }

    /// Prints a line below criterion's, unless the row was left out or only tested. Several clients wait for each
    /// other, so their row gets no line. The row's servers should be gone.
    pub(crate) fn compare_with(&self, Floor { syncs, round_trips, in_words }: Floor, clients: u64) {
        if self.iterations <= 1 || clients > 1 {
            return;
        }
        let mut round_trip = Duration::MAX;
        for_each_round_trip(|_, call| round_trip = round_trip.min(median(call)));
        let sync = if syncs > 0 { median(&mut overwrites()) } else { Duration::ZERO };
        let floor = sync * syncs + round_trip * round_trips;
        let times = self.elapsed.div_duration_f64(floor) / self.iterations as f64;
        eprintln!("{:24}floor:  {floor:.1?} for {in_words}; this row takes {times:.1} times as long", "");
    }
}

fn median(call: &mut dyn FnMut()) -> Duration {
    let mut times = [(); CALLS].map(|()| {
        let begun = Instant::now();
        call();
        begun.elapsed()
    });
    *times.select_nth_unstable(CALLS / 2).1
}
