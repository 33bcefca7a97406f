//! Bounds on a peer's clock rate relative to ours, derived from messages and valid for any delays.
//!
//! Leases rest on a bound `ε` on that rate (4.3.4). A message cannot arrive before it was sent; nothing else is assumed
//! of the network:
//!
//! - the peer's send time was *not later* than our receipt of that message;
//! - the peer's receive time was *not earlier* than our sending of that message.
//!
//! Between a moment of one kind and a later moment of the other, our own timestamps give an upper or a lower bound on the elapsed
//! local time. That bounds the average rate from one side. Long delays widen the bounds but never invalidate them, so a clock
//! reported beyond `ε` really was. Each window keeps the moment with the shortest delay in each direction; older windows are
//! wider.

use std::collections::VecDeque;

use serde::Serialize;
use spec::{LocalTime, Span};

use super::millis;

const WINDOWS_MAX: usize = 48;
/// Older windows are dropped: they say little about the current rate.
const HORIZON: Span = millis(600_000);
/// How many of the latest windows are tried as the end of the interval with the tightest bounds.
const RECENT: usize = 8;
/// Maximum error in the difference of two clock readings.
const READING_ERROR_NANOS: i128 = 1_000;
const MILLION: i128 = 1_000_000;

/// The timestamps of one message from a peer.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Sample {
    /// The peer's clock, read before the message left.
    pub(crate) sent: Span,
    /// Our clock, read after it arrived.
    pub(crate) came: LocalTime,
    /// A message of ours that the peer had received by then.
    pub(crate) echo: Option<Reached>,
}

/// A message of ours that the peer has received.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Reached {
    /// Our clock, read before sending.
    pub(crate) left: LocalTime,
    /// The peer's clock, read after receipt.
    pub(crate) came: Span,
}

/// Bounds on how much faster a peer's clock ran than ours, in parts per million; negative if it ran slower.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
pub struct Rates {
    /// Lower bound.
    pub least_ppm: i64,
    /// Upper bound.
    pub most_ppm: i64,
}

/// The direction in which a peer's clock exceeds the drift bound.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Pace {
    /// Faster than ours.
    Faster,
    /// Slower.
    Slower,
}

impl Rates {
    fn width(self) -> u64 {
        self.most_ppm.abs_diff(self.least_ppm)
    }
}

/// A peer's timestamp, and a local timestamp that bounds it from above or below.
#[derive(Clone, Copy, Debug)]
struct Moment {
    theirs: i128,
    ours: i128,
}

impl Moment {
    fn new(theirs: Span, ours: LocalTime) -> Self {
        Self { theirs: theirs.0.into(), ours: ours.0.into() }
    }

    /// The delay of the message, plus a constant.
    fn delay(&self) -> i128 {
        self.ours - self.theirs
    }
}

#[derive(Clone, Copy, Debug)]
struct Window {
    begun: LocalTime,
    not_later: Moment,
    not_earlier: Option<Moment>,
}

impl Window {
    /// Merges the next window into this one.
    fn absorb(&mut self, next: &Self) {
        if next.not_later.delay() <= self.not_later.delay() {
            self.not_later = next.not_later;
        }
        let both = self.not_earlier.into_iter().chain(next.not_earlier);
        self.not_earlier = both.max_by_key(Moment::delay);
    }

    /// The bounds from this window to a later one.
    fn until(&self, end: &Self) -> Rates {
        let least = self.not_earlier.map(|start| {
            let (theirs, ours) = (end.not_later.theirs - start.theirs, end.not_later.ours - start.ours);
            ppm(theirs - READING_ERROR_NANOS, ours.max(0) + READING_ERROR_NANOS)
        });
        let most = end.not_earlier.and_then(|end| {
            let (theirs, ours) = (end.theirs - self.not_later.theirs, end.ours - self.not_later.ours);
            let ours = ours - READING_ERROR_NANOS;
            (ours > 0).then(|| ppm(theirs + READING_ERROR_NANOS, ours))
        });
        Rates { least_ppm: least.unwrap_or(i64::MIN), most_ppm: most.unwrap_or(i64::MAX) }
    }
}

/// By how many parts per million `theirs` exceeds `ours`, which must be positive.
fn ppm(theirs: i128, ours: i128) -> i64 {
    let ppm = theirs * MILLION / ours - MILLION;
    i64::try_from(ppm).unwrap_or(if ppm < 0 { i64::MIN } else { i64::MAX })
}

/// Measures one peer's clock rate.
#[derive(Clone, Default, Debug)]
pub(crate) struct RateMeter {
    windows: VecDeque<Window>,
}

impl RateMeter {
    /// Adds a sample, which must be the peer's latest so far.
    pub(crate) fn note(&mut self, sample: Sample) {
        let Sample { sent, came, echo } = sample;
        self.windows.push_back(Window {
            begun: came,
            not_later: Moment::new(sent, came),
            not_earlier: echo.map(|reached| Moment::new(reached.came, reached.left)),
        });
        while self.windows.front().is_some_and(|first| came - first.begun > HORIZON) {
            self.windows.pop_front();
        }
        if self.windows.len() > WINDOWS_MAX {
            self.merge(came);
        }
    }

    /// Merges the two adjacent windows that are oldest relative to their width.
    fn merge(&mut self, now: LocalTime) {
        let width_and_age = |at: usize| {
            let (first, next) = (self.windows[at].begun, self.windows.get(at + 2).map(|next| next.begun));
            let end = next.unwrap_or(now);
            (i128::from((end - first).0.max(1)), i128::from((now - end).0))
        };
        let best = (0..self.windows.len() - 1).max_by(|&one, &other| {
            let ((width, age), (other_width, other_age)) = (width_and_age(one), width_and_age(other));
            (age * other_width).cmp(&(other_age * width))
        });
        let Some(at) = best else { return };
        if let Some(next) = self.windows.remove(at + 1) {
            self.windows[at].absorb(&next);
        }
    }

    /// Drops all but the latest sample, for when the past rate no longer predicts the future.
    pub(crate) fn restart(&mut self) {
        let all_but_one = self.windows.len().saturating_sub(1);
        self.windows.drain(..all_but_one);
    }

    /// Drops all samples, for when the peer's new readings are not comparable with its old ones.
    pub(crate) fn clear(&mut self) {
        self.windows.clear();
    }

    /// For each earlier window: its age, and the bounds on the average rate from it to the latest message.
    pub(crate) fn until_now(&self) -> impl Iterator<Item = (Span, Rates)> {
        let latest = self.windows.back().into_iter();
        latest.flat_map(|latest| {
            let earlier = self.windows.iter().take(self.windows.len() - 1);
            earlier.map(|window| (latest.begun - window.begun, window.until(latest)))
        })
    }

    /// The tightest bounds on the recent rate; none until messages have gone both ways.
    pub(crate) fn rates(&self) -> Option<Rates> {
        let first_end = self.windows.len().saturating_sub(RECENT);
        let ends = self.windows.iter().enumerate().skip(first_end);
        let all = ends.flat_map(|(at, end)| self.windows.iter().take(at).map(|start| start.until(end)));
        let both_sided = all.filter(|rates| rates.least_ppm > i64::MIN && rates.most_ppm < i64::MAX);
        both_sided.min_by_key(|rates| rates.width())
    }
}

#[cfg(test)]
mod tests;
