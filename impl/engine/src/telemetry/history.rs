//! A server's load over the last few minutes, so that its page can also plot the time before it was opened.

use std::sync::Arc;

use serde::Serialize;
use spec::{LocalTime, Span};

use super::histogram::Histogram;
use crate::support::clock::{millis, to_millis};

/// Minimum interval covered by a point.
const EVERY: Span = millis(1_000);
/// How many points are kept: five minutes.
const POINTS_MAX: usize = 300;

/// A point of the plots.
#[derive(Clone, Copy, PartialEq, Debug, Serialize)]
pub struct Work {
    /// When, in milliseconds since the server started.
    pub at_ms: f64,
    /// Updates applied per second.
    pub updates_per_second: f64,
    /// 99th percentile latency of client updates, in seconds; none if there were none.
    pub update_s: Option<f64>,
    /// 99th percentile latency of syncs, in seconds; none if there were none.
    pub sync_s: Option<f64>,
}

/// A sample of a server's cumulative counts.
#[derive(Clone, Copy, Debug)]
pub(super) struct Done {
    pub(super) at: LocalTime,
    pub(super) applied: u64,
    pub(super) updates: Histogram,
    pub(super) syncs: Histogram,
}

#[derive(Debug)]
pub(super) struct History {
    started: LocalTime,
    points: Arc<[Work]>,
    /// The sample at the end of the latest point.
    before: Option<Done>,
}

impl History {
    pub(super) fn new(started: LocalTime) -> Self {
        Self { started, points: Arc::new([]), before: None }
    }

    /// The latest points, oldest first.
    pub(super) fn points(&self) -> Arc<[Work]> {
        Arc::clone(&self.points)
    }

    /// Adds a point if one is due. Work before the first call, including log replay, is not counted.
    #[expect(clippy::cast_precision_loss, reason = "a plot is coarse")]
    pub(super) fn note(&mut self, done: Done) {
        let before = *self.before.get_or_insert(done);
        let took = done.at - before.at;
        if took < EVERY {
            return;
        }
        self.before = Some(done);
        let applied = done.applied.saturating_sub(before.applied);
        let point = Work {
            at_ms: to_millis(done.at - self.started),
            updates_per_second: applied as f64 * 1_000.0 / to_millis(took),
            update_s: done.updates.since(&before.updates).percentile_99_s(),
            sync_s: done.syncs.since(&before.syncs).percentile_99_s(),
        };
        let surplus = (self.points.len() + 1).saturating_sub(POINTS_MAX);
        self.points = self.points[surplus..].iter().copied().chain([point]).collect();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_point_is_the_work_of_its_second_and_old_ones_make_room() {
        let (none, mut history) = (Histogram::default(), History::new(LocalTime(0)));
        let mut done = Done { at: LocalTime(0), applied: 1_000_000, updates: none, syncs: none };
        history.note(done);
        for _ in 0..4 * (POINTS_MAX + 5) {
            done.at = done.at + millis(250);
            done.applied += 10;
            done.updates.note(millis(2));
            history.note(done);
        }
        let points = history.points();
        assert_eq!(points.len(), POINTS_MAX);
        assert_eq!(points[0].at_ms.to_bits(), 6_000_f64.to_bits());
        let last = Work { at_ms: 305_000.0, updates_per_second: 40.0, update_s: Some(0.0025), sync_s: None };
        assert_eq!(points.last(), Some(&last));
    }
}
