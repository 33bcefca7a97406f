//! A server's own measurement of the time that the store's clock has not counted yet. Not part of the replicated state.

use std::collections::VecDeque;

use spec::{LocalTime, ServerId, Slot, Span};

/// The slots of so many nanoseconds share one reading of the clock.
const READING_NANOS: i64 = 1_000_000;
/// The most readings that are remembered. Earlier slots count from the oldest reading.
const READINGS_MAX: usize = 4096;

#[derive(Clone, Default, Debug)]
pub(super) struct Stopwatch {
    /// The server's clock, as it last told it.
    now: Option<LocalTime>,
    /// A tick's slot, and the local time counted so far; valid while that is the last tick.
    counted: Option<(Slot, LocalTime)>,
    /// The last tick's slot, and when this server applied it.
    applied: Option<(Slot, LocalTime)>,
    /// This server's latest tick, which may not be in the log yet.
    proposed: Option<Proposed>,
    /// By when this server had applied a slot, in their order.
    readings: VecDeque<(Slot, LocalTime)>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Proposed {
    pub(super) server: ServerId,
    pub(super) measured: LocalTime,
}

impl Stopwatch {
    pub(super) fn set(&mut self, now: LocalTime) {
        self.now = Some(now);
    }

    /// The uncounted time at `now`, given that `tick` was the last tick.
    pub(super) fn passed(&mut self, tick: Slot, now: LocalTime) -> Span {
        let (_, since) =
            *self.counted.insert(self.counted.filter(|&(slot, _)| slot == tick).unwrap_or((tick, now)));
        (now - since).max(Span::ZERO)
    }

    /// Notes that a tick is being proposed.
    pub(super) fn propose(&mut self, tick: Proposed) {
        self.proposed = Some(tick);
    }

    /// Called when `server`'s tick at `slot` is counted. If it is ours, measurement continues from it. If we have proposed
    /// another since, which will be ignored, measurement continues from that one and skips the time between.
    pub(super) fn counts(&mut self, server: ServerId, slot: Slot) {
        self.applied = self.now.map(|now| (slot, now));
        if let Some(proposed) = self.proposed.filter(|proposed| proposed.server == server) {
            self.counted = Some((slot, proposed.measured));
        }
    }

    /// Notes that a slot is applied by now, which may have set lifetimes.
    pub(super) fn note_slot(&mut self, slot: Slot) {
        let Some(now) = self.now else { return };
        match self.readings.back_mut() {
            Some((last, _)) if *last >= slot => {}
            Some(reading) if reading.1.0 / READING_NANOS == now.0 / READING_NANOS => *reading = (slot, now),
            _ => self.readings.push_back((slot, now)),
        }
        if self.readings.len() > READINGS_MAX {
            self.readings.pop_front();
        }
    }

    /// At least so many nanoseconds lie between a slot and `now`.
    pub(super) fn age(&self, slot: Slot, now: LocalTime) -> u64 {
        let reading = self.readings.get(self.readings.partition_point(|&(last, _)| last < slot));
        reading.map_or(0, |&(_, then)| nanos(now - then))
    }

    /// Nanoseconds that have passed since the last tick, which is `tick`. The next tick of this server counts no more for the time
    /// until now.
    pub(super) fn since_tick(&self, tick: Slot) -> u64 {
        let known = [self.counted, self.applied].into_iter().flatten().filter(|&(slot, _)| slot == tick);
        self.since(known.map(|(_, time)| time).min())
    }

    /// Nanoseconds that have passed since a lifetime was set in `slot`.
    pub(super) fn since_set(&self, slot: Slot) -> u64 {
        self.now.map_or(0, |now| self.age(slot, now))
    }

    fn since(&self, then: Option<LocalTime>) -> u64 {
        self.now.zip(then).map_or(0, |(now, then)| nanos(now - then))
    }
}

fn nanos(span: Span) -> u64 {
    u64::try_from(span.0).unwrap_or(0)
}

/// Always equal: servers with the same state have different measurements.
impl PartialEq for Stopwatch {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for Stopwatch {}
