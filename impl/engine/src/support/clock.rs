//! Sources of local time.

mod rate;
mod steady;

use std::time::Duration;

use leasehold_transport::boot_time;
use rustix::time::{ClockId, Timespec, clock_gettime};
use spec::{LocalTime, Span};

pub use rate::{Pace, Rates};
pub(crate) use rate::{RateMeter, Reached, Sample};
pub(crate) use steady::Steady;

/// Nanoseconds in a millisecond.
pub const NANOS_PER_MILLI: i64 = 1_000_000;
const NANOS_PER_SECOND: i64 = 1_000_000_000;

/// The inverse of [`to_duration`].
pub fn to_span(duration: Duration) -> Span {
    Span(i64::try_from(duration.as_nanos()).unwrap_or(i64::MAX))
}

/// A server's clock. Only its rate matters, never its absolute value.
pub trait Clock {
    /// The local time, in nanoseconds. It should never be earlier than what was returned before; a server notices if it is.
    fn now(&self) -> LocalTime;

    /// Wall-clock time in nanoseconds since 1970, for display and for comparing servers' traces. No decision depends on it.
    fn wall(&self) -> i64 {
        nanos(clock_gettime(ClockId::Realtime))
    }

    /// Reads local and wall-clock time together. Retries if the readings are far apart, as they can be on a busy machine.
    fn both(&self) -> (LocalTime, i64) {
        let mut now = self.now();
        for _ in 0..READS_MAX {
            let (wall, after) = (self.wall(), self.now());
            if after - now <= APART_MAX {
                return (now, wall);
            }
            now = after;
        }
        (now, self.wall())
    }
}

/// Maximum gap between readings of two clocks that will be compared, and maximum number of attempts.
const APART_MAX: Span = millis(1);
const READS_MAX: u32 = 10;

/// A monotonic clock that keeps running during suspend: `CLOCK_BOOTTIME` on Linux. With one that stops, a leader could wake up and
/// trust a lease that expired long ago.
#[derive(Clone, Copy, Default, Debug)]
pub struct BootClock;

impl Clock for BootClock {
    fn now(&self) -> LocalTime {
        LocalTime(to_span(boot_time()).0)
    }
}

fn nanos(time: Timespec) -> i64 {
    time.tv_sec.saturating_mul(NANOS_PER_SECOND).saturating_add(time.tv_nsec)
}

/// A span of whole milliseconds.
#[must_use]
pub const fn millis(count: i64) -> Span {
    Span(count.saturating_mul(NANOS_PER_MILLI))
}

/// Converts a span to a `Duration`; zero if it is negative.
#[must_use]
pub fn to_duration(span: Span) -> Duration {
    Duration::from_nanos(u64::try_from(span.0).unwrap_or(0))
}

/// The time since the earliest representable local time.
pub fn since_ever(time: LocalTime) -> Duration {
    Duration::from_nanos(time.0.abs_diff(i64::MIN))
}

/// A span in milliseconds, for people and for JSON.
#[must_use]
#[expect(clippy::cast_precision_loss, reason = "it is shown with a few digits")]
pub fn to_millis(span: Span) -> f64 {
    span.0 as f64 / NANOS_PER_MILLI as f64
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    /// A clock whose process is preempted before each of the first `times` readings.
    struct Interrupted {
        times: Cell<u8>,
        world: Cell<i64>,
    }

    impl Interrupted {
        fn look(&self) -> i64 {
            if let Some(left) = self.times.get().checked_sub(1) {
                self.times.set(left);
                self.world.set(self.world.get() + millis(80).0);
            }
            self.world.get()
        }
    }

    impl Clock for Interrupted {
        fn now(&self) -> LocalTime {
            LocalTime(self.look())
        }

        fn wall(&self) -> i64 {
            self.look()
        }
    }

    #[test]
    fn clocks_that_are_compared_are_read_at_one_moment_however_busy_the_machine_is() {
        for times in 0..10 {
            let (now, wall) = Interrupted { times: Cell::new(times), world: Cell::new(0) }.both();
            assert_eq!(now, LocalTime(wall), "{times} interruptions");
        }
    }

    #[test]
    fn the_boot_clock_does_not_go_back() {
        let times: Vec<_> = std::iter::repeat_with(|| BootClock.now()).take(1000).collect();
        assert!(times.is_sorted());
    }
}
