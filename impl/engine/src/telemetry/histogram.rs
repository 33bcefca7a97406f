//! A latency histogram with fixed buckets.

use serde::Serialize;
use spec::Span;

/// The buckets' upper bounds in seconds; one more bucket holds longer durations.
pub const BOUNDS_S: [f64; 16] =
    [0.0001, 0.000_25, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 10.0];
const NANOS_PER_SECOND: f64 = 1e9;

/// Durations by bucket, counted since the node started.
#[derive(Clone, Copy, Default, PartialEq, Debug, Serialize)]
pub struct Histogram {
    /// The count per bucket (not cumulative), indexed like [`BOUNDS_S`]. The last is the overflow bucket.
    pub counts: [u64; BOUNDS_S.len() + 1],
    /// The sum of all durations, in seconds.
    pub sum_s: f64,
}

impl Histogram {
    /// Counts one duration. A negative one counts as zero.
    #[expect(clippy::cast_precision_loss, reason = "classes are coarse")]
    pub fn note(&mut self, took: Span) {
        let seconds = took.0.max(0) as f64 / NANOS_PER_SECOND;
        self.counts[BOUNDS_S.partition_point(|&bound| bound < seconds)] += 1;
        self.sum_s += seconds;
    }

    /// Merges another histogram into this one.
    pub fn add(&mut self, other: &Self) {
        self.counts.iter_mut().zip(other.counts).for_each(|(count, more)| *count += more);
        self.sum_s += other.sum_s;
    }

    /// The durations counted since `before`.
    #[must_use]
    pub fn since(&self, before: &Self) -> Self {
        let counts = std::array::from_fn(|class| self.counts[class].saturating_sub(before.counts[class]));
        Self { counts, sum_s: self.sum_s - before.sum_s }
    }

    /// The upper bound of the 99th percentile's bucket in seconds, capped at the highest bound; none if empty.
    #[must_use]
    pub fn percentile_99_s(&self) -> Option<f64> {
        let total = self.count();
        let within = |class: &usize| self.counts[..=*class].iter().sum::<u64>() * 100 >= total * 99;
        let class = (0..BOUNDS_S.len()).find(within).unwrap_or(BOUNDS_S.len() - 1);
        (total > 0).then_some(BOUNDS_S[class])
    }

    /// How many durations were counted.
    #[must_use]
    pub fn count(&self) -> u64 {
        self.counts.iter().sum()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::support::clock::millis;

    #[test]
    fn a_duration_falls_into_the_class_whose_bound_it_does_not_pass() {
        let mut histogram = Histogram::default();
        [Span(-1), Span(100_000), Span(100_001), millis(10_000), millis(10_001)]
            .into_iter()
            .for_each(|took| histogram.note(took));
        assert_eq!(histogram.counts[0], 2);
        assert_eq!(histogram.counts[1], 1);
        assert_eq!((histogram.counts[15], histogram.counts[16]), (1, 1));
        assert_eq!(histogram.count(), 5);
    }

    #[test]
    fn the_percentile_is_of_what_came_since() {
        let mut histogram = Histogram::default();
        histogram.note(millis(20_000));
        let before = histogram;
        assert_eq!(before.percentile_99_s(), Some(10.0));
        (0..99).for_each(|_| histogram.note(millis(2)));
        assert_eq!(histogram.since(&before).percentile_99_s(), Some(0.0025));
        histogram.note(millis(40));
        assert_eq!(histogram.since(&before).percentile_99_s(), Some(0.0025));
        histogram.note(millis(40));
        assert_eq!(histogram.since(&before).percentile_99_s(), Some(0.05));
        assert_eq!(histogram.since(&histogram).percentile_99_s(), None);
    }
}
