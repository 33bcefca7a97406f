//! A server's own measurement of the time that the store's clock has not counted yet. Not part of the replicated state.

use std::collections::BTreeMap;

use spec::{LocalTime, ServerId, Slot, Span};

/// The most arrivals that are remembered. Keys of earlier ones are not charged for the wait until their first tick.
const ARRIVALS_MAX: usize = 1024;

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
    /// When this server applied the slots in which keys with lifetimes came from another group.
    arrivals: BTreeMap<Slot, LocalTime>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Proposed {
    pub(super) server: ServerId,
    pub(super) measured: LocalTime,
    /// The tick that it was measured from.
    pub(super) after: Slot,
    /// It starts the lifetimes that were set up to this slot.
    pub(super) seen: Slot,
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

    /// Notes that keys with lifetimes arrive in the slot that is being applied.
    pub(super) fn note_arrival(&mut self, slot: Slot) {
        self.arrivals.extend(self.now.map(|now| (slot, now)));
        if self.arrivals.len() > ARRIVALS_MAX {
            self.arrivals.pop_first();
        }
    }

    /// The slots of arrivals, each with the nanoseconds from then until `now`.
    pub(super) fn ages(&self, now: LocalTime) -> impl Iterator<Item = (Slot, u64)> {
        self.arrivals.iter().map(move |(&slot, &then)| (slot, nanos(now - then)))
    }

    /// Nanoseconds that have passed since the last tick, which is `tick`. The next tick of this server counts no more for the time
    /// until now.
    pub(super) fn since_tick(&self, tick: Slot) -> u64 {
        let known = [self.counted, self.applied].into_iter().flatten().filter(|&(slot, _)| slot == tick);
        self.since(known.map(|(_, time)| time).min())
    }

    /// The same for a lifetime that was set in `slot`, and that no tick has started yet.
    pub(super) fn since_set(&self, slot: Slot, tick: Slot) -> u64 {
        let starting = self.proposed.filter(|proposed| proposed.after == tick && slot <= proposed.seen);
        self.since(self.arrivals.get(&slot).copied().or(starting.map(|proposed| proposed.measured)))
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
