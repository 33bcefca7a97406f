//! Load measurements: latencies of operations that completed in time, the retry count, and the longest pause.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use hdrhistogram::Histogram;
use serde_json::{Value, json};

/// The histogram's upper bound and significant digits, as in `leasehold::load`.
const LATENCY_NANOS_MAX: u64 = 600_000_000_000;
const LATENCY_DIGITS: u8 = 3;
const QUANTILES: [(&str, f64); 5] =
    [("p50", 0.5), ("p90", 0.9), ("p99", 0.99), ("p999", 0.999), ("max", 1.0)];

#[derive(Debug)]
pub(crate) struct Measured {
    latencies: Histogram<u64>,
    /// Attempts that failed or timed out.
    pub(crate) retries: u64,
}

impl Measured {
    pub(crate) fn new() -> Self {
        let latencies = Histogram::new_with_bounds(1, LATENCY_NANOS_MAX, LATENCY_DIGITS);
        Self { latencies: latencies.expect("the bounds are constants"), retries: 0 }
    }

    pub(crate) fn record(&mut self, latency: Duration) {
        self.latencies.saturating_record(u64::try_from(latency.as_nanos()).unwrap_or(u64::MAX).max(1));
    }

    pub(crate) fn add(&mut self, other: &Self) {
        self.latencies.add(&other.latencies).expect("all histograms have the same bounds");
        self.retries += other.retries;
    }

    pub(crate) fn object(&self, measured: Duration, progress: &Progress) -> Value {
        let micros = |part| self.latencies.value_at_quantile(part) as f64 / 1000.0;
        let latency: Value = QUANTILES.into_iter().map(|(name, part)| (name, json!(micros(part)))).collect();
        let seconds = measured.as_secs_f64();
        json!({
            "ops": self.latencies.len(),
            "seconds": seconds,
            "ops_per_s": self.latencies.len() as f64 / seconds,
            "latency_us": latency,
            "retries": self.retries,
            "per_100_ms": progress.parts(),
            "longest_pause_ms": progress.longest_pause().as_secs_f64() * 1000.0,
        })
    }
}

/// Width of the buckets in which completions are counted.
const PART: Duration = Duration::from_millis(100);

/// Progress across all threads: the longest pause, as `benches/pause.rs` defines it, and completions per bucket.
#[derive(Debug)]
pub(crate) struct Progress {
    from: Instant,
    until: Instant,
    /// The latest start of a completed operation, in nanoseconds after `from`.
    latest_start: AtomicU64,
    longest: AtomicU64,
    parts: Vec<AtomicU64>,
}

impl Progress {
    pub(crate) fn new(from: Instant, until: Instant) -> Self {
        let parts = (until - from).as_nanos().div_ceil(PART.as_nanos());
        let parts = (0..parts).map(|_| AtomicU64::new(0)).collect();
        Self { from, until, latest_start: AtomicU64::new(0), longest: AtomicU64::new(0), parts }
    }

    /// Records a completion within the measurement window.
    pub(crate) fn ended(&self, begun: Instant, at: Instant) {
        let at = at.duration_since(self.from);
        if let Some(part) = self.parts.get((at.as_nanos() / PART.as_nanos()) as usize) {
            part.fetch_add(1, Ordering::Relaxed);
        }
        let Some(begun) = begun.checked_duration_since(self.from) else { return };
        let [begun, at] = [begun, at].map(|time| u64::try_from(time.as_nanos()).unwrap_or(u64::MAX));
        let before = self.latest_start.fetch_max(begun, Ordering::Relaxed);
        self.longest.fetch_max(at.saturating_sub(before), Ordering::Relaxed);
    }

    pub(crate) fn parts(&self) -> Vec<u64> {
        self.parts.iter().map(|part| part.load(Ordering::Relaxed)).collect()
    }

    /// Includes a pause that lasts until the end.
    pub(crate) fn longest_pause(&self) -> Duration {
        self.ended(self.until, self.until);
        Duration::from_nanos(self.longest.load(Ordering::Relaxed))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_longest_pause_may_be_at_the_begin_between_or_at_the_end() {
        let pause = |ends: &[u64]| {
            let from = Instant::now();
            let progress = Progress::new(from, from + Duration::from_millis(100));
            ends.iter().map(|&at| from + Duration::from_millis(at)).for_each(|at| progress.ended(at, at));
            progress.longest_pause().as_millis()
        };
        assert_eq!(pause(&[60, 70, 80]), 60);
        assert_eq!(pause(&[10, 20, 75]), 55);
        assert_eq!(pause(&[10, 20, 30]), 70);
        assert_eq!(pause(&[]), 100);
    }

    #[test]
    fn a_late_answer_does_not_split_the_pause() {
        let from = Instant::now();
        let at = |millis| from + Duration::from_millis(millis);
        let progress = Progress::new(from, at(100));
        for (begun, ended) in [(10, 12), (11, 50), (12, 90), (90, 92)] {
            progress.ended(at(begun), at(ended));
        }
        assert_eq!(progress.longest_pause().as_millis(), 80);
    }

    #[test]
    fn what_several_threads_measured_is_added_up() {
        let mut all = Measured::new();
        for millis in [1, 2, 3] {
            let mut one = Measured::new();
            one.record(Duration::from_millis(millis));
            one.retries = 1;
            all.add(&one);
        }
        let from = Instant::now();
        let progress = Progress::new(from, from + 2 * PART);
        progress.ended(from, from + PART);
        let object = all.object(Duration::from_secs(2), &progress);
        assert_eq!(object["per_100_ms"], json!([0, 1]));
        assert_eq!(
            (&object["ops"], &object["ops_per_s"], &object["retries"]),
            (&json!(3), &json!(1.5), &json!(3))
        );
        let median = object["latency_us"]["p50"].as_f64().expect("it is a number");
        assert!((1990.0..2010.0).contains(&median), "{median}");
    }
}
