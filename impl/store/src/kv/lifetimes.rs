//! Key expiry. The store has its own clock, which only [`Tick`](super::Tick)s advance: the leader proposes the time elapsed on
//! its clock, and all servers apply it.
//!
//! A key never expires early, because no time is counted that it did not live through:
//!
//! - two ticks never count the same time. Each names the tick that it was measured from, and is ignored if another came between.
//!   That tick's proposer continues from its own measurement; any other server starts afresh;
//! - a lifetime starts with the first tick whose proposer read its clock after applying the change that set the lifetime. That tick
//!   also says how long before the proposer had applied the change, and charges the key that time. So a lifetime is not longer
//!   because ticks had to wait;
//! - a key that moves takes along what was left of its lifetime when the old group read it, and counts from its arrival in the new
//!   group. So a move costs only the key's way from one group to the other, however often it moves between two ticks.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use spec::{Slot, Span};

use super::request::Lifetime;

const NANOS_PER_MILLI: u64 = 1_000_000;
/// One tick counts an hour at most, because any writer can send one and the clock never goes back.
const TICK_NANOS_MAX: u64 = 3_600_000 * NANOS_PER_MILLI;
/// How long after its end a key may still be read.
const LATE_NANOS_MAX: u64 = 500 * NANOS_PER_MILLI;
/// The most keys that one tick removes, and about the most lifetimes that it starts. The rest go in the next tick.
pub(super) const TICK_KEYS_MAX: usize = 4096;
/// About the most bytes of expired keys in one tick.
const EXPIRED_BYTES_MAX: usize = 256 * 1024;
/// What an expiring key costs in the index, beside a copy of the key.
pub(super) const EXPIRY_OVERHEAD: u64 = 128;

/// A key's expiry time. Lifetimes that have not started sort first, then the others by time.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub(super) enum End {
    /// `nanos` after the first tick that has seen `slot`.
    Later { slot: Slot, nanos: u64 },
    /// At this time on the store's clock.
    At(u64),
}

impl End {
    pub(super) const FIRST: Self = Self::At(0);

    fn put_off(self, by: u64) -> Self {
        match self {
            Self::Later { slot, nanos } => Self::Later { slot, nanos: nanos.saturating_add(by) },
            Self::At(at) => Self::At(at.saturating_add(by)),
        }
    }
}

/// The nanoseconds since lifetimes were set, by the slot that set them. It follows a tick in its update.
pub(super) type Ages = BTreeMap<Slot, u64>;

/// The store's clock, and the keys that expire.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub(super) struct Lifetimes {
    /// All the time that was counted, in nanoseconds.
    now: u64,
    /// The slot of the last tick counted.
    tick: Slot,
    ends: BTreeSet<(End, Vec<u8>)>,
    /// The size of `ends`.
    bytes: u64,
}

impl Lifetimes {
    pub(super) fn new(now: u64, tick: Slot) -> Self {
        Self { now, tick, ends: BTreeSet::new(), bytes: 0 }
    }

    /// The clock's value, and the slot of the last tick.
    pub(super) fn clock(&self) -> (u64, Slot) {
        (self.now, self.tick)
    }

    /// True if no key has an expiry time.
    pub(super) fn is_empty(&self) -> bool {
        self.ends.is_empty()
    }

    /// How many keys have an expiry time.
    pub(super) fn len(&self) -> u64 {
        self.ends.len() as u64
    }

    /// Whether a key's time is up, and no tick has removed it yet.
    pub(super) fn has_overdue(&self) -> bool {
        self.ends.range((End::FIRST, Vec::new())..).next().is_some_and(|&(end, _)| self.is_over(end))
    }

    /// The size of the index of expiring keys, as the quota counts it.
    pub(super) fn bytes(&self) -> u64 {
        self.bytes
    }

    pub(super) fn add(&mut self, key: &[u8], end: End) {
        if self.ends.insert((end, key.to_vec())) {
            self.bytes += key.len() as u64 + EXPIRY_OVERHEAD;
        }
    }

    pub(super) fn remove(&mut self, key: &[u8], end: End) {
        if self.ends.remove(&(end, key.to_vec())) {
            self.bytes -= key.len() as u64 + EXPIRY_OVERHEAD;
        }
    }

    /// Sets the lifetime of a key that expires at `old`, in `slot`. Returns its new expiry time.
    pub(super) fn change(
        &mut self,
        key: &[u8],
        old: Option<End>,
        lifetime: Lifetime,
        slot: Slot,
    ) -> Option<End> {
        let new = match lifetime {
            Lifetime::Kept => return old,
            Lifetime::Endless => None,
            Lifetime::Millis(millis) => Some(End::Later { slot, nanos: nanos(millis) }),
            Lifetime::MillisMore(millis) => old.map(|end| end.put_off(nanos(millis))),
        };
        old.into_iter().for_each(|old| self.remove(key, old));
        new.inspect(|&new| self.add(key, new))
    }

    /// The remaining lifetime, in milliseconds.
    pub(super) fn left(&self, end: End) -> u64 {
        self.left_after(end, 0)
    }

    /// The remaining lifetime in milliseconds, after `uncounted` nanoseconds that the store's clock has not counted.
    pub(super) fn left_after(&self, end: End, uncounted: u64) -> u64 {
        self.left_nanos(end).saturating_sub(uncounted).div_ceil(NANOS_PER_MILLI)
    }

    fn left_nanos(&self, end: End) -> u64 {
        match end {
            End::Later { nanos, .. } => nanos,
            End::At(at) => at.saturating_sub(self.now),
        }
    }

    /// Whether a key would expire too late, after so many nanoseconds that the store's clock has not counted.
    pub(super) fn is_late(&self, end: End, uncounted: u64) -> bool {
        uncounted >= self.left_nanos(end).saturating_add(LATE_NANOS_MAX)
    }

    /// The keys whose lifetimes have not started.
    pub(super) fn unstarted(&self) -> impl Iterator<Item = &(End, Vec<u8>)> {
        self.ends.range(..(End::FIRST, Vec::new()))
    }

    /// The keys whose lifetimes have started and are not over, those that end first at the front.
    pub(super) fn running(&self) -> impl Iterator<Item = &(End, Vec<u8>)> {
        self.ends.range((End::At(self.now.saturating_add(1)), Vec::new())..)
    }

    /// The end, on this clock, that is as far away as `end` is on the clock of `other`.
    pub(super) fn adopt(&self, end: End, other: &Self) -> End {
        match end {
            End::Later { .. } => end,
            End::At(at) => End::At(self.now.saturating_add(at.saturating_sub(other.now))),
        }
    }

    pub(super) fn is_over(&self, end: End) -> bool {
        matches!(end, End::At(at) if at <= self.now)
    }

    /// The slots that set the lifetimes which have not started yet, in order.
    fn pending(&self) -> impl DoubleEndedIterator<Item = Slot> {
        let pending = self.ends.range(..(End::FIRST, Vec::new()));
        pending.filter_map(|(end, _)| if let End::Later { slot, .. } = end { Some(*slot) } else { None })
    }

    /// The slot up to which the next tick starts lifetimes.
    pub(super) fn seen(&self) -> Slot {
        self.pending().take(TICK_KEYS_MAX).max().unwrap_or(Slot::NONE)
    }

    /// The ages of the lifetimes that the next tick starts.
    pub(super) fn ages(&self, age: impl Fn(Slot) -> u64) -> Ages {
        self.pending().take(TICK_KEYS_MAX).map(|slot| (slot, age(slot))).filter(|&(_, age)| age > 0).collect()
    }

    /// Whether a tick that starts lifetimes up to `seen`, and removes `expired` keys after `passed`, leaves work for another.
    pub(super) fn has_more(&self, seen: Slot, passed: Span, ages: &Ages, expired: usize) -> bool {
        self.pending().next_back() > Some(seen) || self.ended_after(passed, ages).nth(expired).is_some()
    }

    /// The keys that will have expired after a tick of `passed` and these ages, as many as fit that tick.
    pub(super) fn over_after(&self, passed: Span, ages: &Ages) -> impl Iterator<Item = &[u8]> {
        let mut bytes = 0;
        let fits = move |key: &&[u8]| {
            let is_first = bytes == 0;
            bytes += key.len();
            is_first || bytes <= EXPIRED_BYTES_MAX
        };
        self.ended_after(passed, ages).take_while(fits).take(TICK_KEYS_MAX)
    }

    fn ended_after(&self, passed: Span, ages: &Ages) -> impl Iterator<Item = &[u8]> {
        let then = End::At(self.now.saturating_add(length(passed)));
        let started = self.ends.range((End::FIRST, Vec::new())..).take_while(move |(end, _)| *end <= then);
        let spent = self.unstarted().take(TICK_KEYS_MAX).filter(|(end, _)| {
            matches!(end, End::Later { slot, nanos } if ages.get(slot).is_some_and(|age| age >= nanos))
        });
        started.chain(spent).map(|(_, key)| key.as_slice())
    }

    /// Advances the clock by the tick at `slot`.
    pub(super) fn tick(&mut self, slot: Slot, passed: Span) {
        self.now = self.now.saturating_add(length(passed));
        self.tick = slot;
    }

    /// Starts the next pending lifetime set at or before `seen`, counting from the last tick. Returns the key and its expiry
    /// time.
    pub(super) fn begin_next(&mut self, seen: Slot, ages: &Ages) -> Option<(Vec<u8>, End)> {
        let &(End::Later { slot, nanos }, _) = self.ends.first()? else { return None };
        if slot > seen {
            return None;
        }
        let (_, key) = self.ends.pop_first()?;
        let nanos = nanos.saturating_sub(ages.get(&slot).copied().unwrap_or(0));
        let end = End::At(self.now.saturating_add(nanos));
        self.ends.insert((end, key.clone()));
        Some((key, end))
    }
}

fn nanos(millis: u64) -> u64 {
    millis.saturating_mul(NANOS_PER_MILLI)
}

/// The nanoseconds that a tick counts, after clamping.
fn length(span: Span) -> u64 {
    u64::try_from(span.0).unwrap_or(0).min(TICK_NANOS_MAX)
}
