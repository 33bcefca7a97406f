//! Key expiry. The store has its own clock, which only [`Tick`](super::Tick)s advance: the leader proposes the time elapsed on
//! its clock, and all servers apply it.
//!
//! A key never expires early, because no time is counted that it did not live through:
//!
//! - two ticks never count the same time. Each names the tick that it was measured from, and is ignored if another came between.
//!   That tick's proposer continues from its own measurement; any other server starts afresh;
//! - a lifetime starts with the first tick whose proposer read its clock after applying the change that set the lifetime. Earlier
//!   time is not charged to the key;
//! - a key that moves takes along what was left of its lifetime when the old group read it. The tick that starts this in the new
//!   group also says how long ago the key arrived there, and charges it that time. So a move costs only the key's way from one
//!   group to the other, however often it moves between two ticks.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use spec::{Slot, Span};

use super::request::Lifetime;

const NANOS_PER_MILLI: u64 = 1_000_000;
/// One tick counts an hour at most, because any writer can send one and the clock never goes back.
const TICK_NANOS_MAX: u64 = 3_600_000 * NANOS_PER_MILLI;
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
    const FIRST: Self = Self::At(0);

    fn put_off(self, by: u64) -> Self {
        match self {
            Self::Later { slot, nanos } => Self::Later { slot, nanos: nanos.saturating_add(by) },
            Self::At(at) => Self::At(at.saturating_add(by)),
        }
    }
}

/// The nanoseconds since keys came from another group, by the slot in which they did. It follows a tick in its update.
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

    /// Whether a lifetime that was set in this slot has not started yet.
    pub(super) fn is_pending(&self, slot: Slot) -> bool {
        let next = self.ends.range((End::Later { slot, nanos: 0 }, Vec::new())..).next();
        matches!(next, Some(&(End::Later { slot: set, .. }, _)) if set == slot)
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

    /// The same after so many nanoseconds that the store's clock has not counted.
    pub(super) fn left_after(&self, end: End, uncounted: u64) -> u64 {
        let nanos = match end {
            End::Later { nanos, .. } => nanos,
            End::At(at) => at.saturating_sub(self.now),
        };
        nanos.saturating_sub(uncounted).div_ceil(NANOS_PER_MILLI)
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

    /// Whether a tick that starts lifetimes up to `seen`, and removes `expired` keys after `passed`, leaves work for another.
    pub(super) fn has_more(&self, seen: Slot, passed: Span, expired: usize) -> bool {
        let then = End::At(self.now.saturating_add(length(passed)));
        let next = self.ends.range((End::FIRST, Vec::new())..).nth(expired);
        self.pending().next_back() > Some(seen) || next.is_some_and(|(end, _)| *end <= then)
    }

    /// The keys that will have expired after `passed`, as many as fit one tick.
    pub(super) fn over_after(&self, passed: Span) -> impl Iterator<Item = &[u8]> {
        let then = End::At(self.now.saturating_add(length(passed)));
        let mut bytes = 0;
        self.ends
            .range((End::FIRST, Vec::new())..)
            .take_while(move |(end, key)| {
                let is_first = bytes == 0;
                bytes += key.len();
                *end <= then && (is_first || bytes <= EXPIRED_BYTES_MAX)
            })
            .take(TICK_KEYS_MAX)
            .map(|(_, key)| key.as_slice())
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
