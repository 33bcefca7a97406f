//! Tells other threads when a state machine is fresh, so that a program can read the state that it shares with the machine.
//!
//! A reader needs two things. *Before* its read, the machine must have every update that was acknowledged: the leader's
//! [`ReadWindow`] says so at once, and otherwise the server does after a read index. *After* its read, the copy must still be in the
//! same [`Era`], since a reader may be paused for any time.

use std::sync::Arc;
use std::sync::atomic::Ordering::{Acquire, Release, SeqCst};
use std::sync::atomic::{AtomicI64, AtomicU64, fence};

use spec::LocalTime;
use spec::internal::ReadWindow;

use crate::support::clock::Clock;

/// As many as a cluster can have.
const GROUPS_MAX: usize = 64;
const CLOSED: i64 = i64::MIN;

/// A period in which a copy was trusted and only applied updates. A doubt, a restore and the end of the group or server each end it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Era {
    group: u16,
    number: u64,
}

/// What a server publishes of all its groups.
#[derive(Debug)]
pub struct Freshness([GroupFreshness; GROUPS_MAX]);

impl Default for Freshness {
    fn default() -> Self {
        Self(std::array::from_fn(|_| GroupFreshness::default()))
    }
}

impl Freshness {
    /// None if no cluster has such a group.
    #[inline]
    pub fn of(&self, group: u16) -> Option<&GroupFreshness> {
        self.0.get(usize::from(group))
    }

    /// Whether an era lasts, and so has done during all that this thread has read since it got the era.
    #[inline]
    pub fn lasts(&self, era: Era) -> bool {
        self.of(era.group).is_some_and(|it| it.lasts(era))
    }
}

/// One cache line. Its times are those of the clock beneath the server's steady one.
#[derive(Debug)]
#[repr(align(64))]
pub struct GroupFreshness {
    /// Odd during an era.
    era: AtomicU64,
    /// The server's latest reading. A clock that shows less has gone back, and the server has yet to notice.
    since: AtomicI64,
    until: AtomicI64,
}

impl Default for GroupFreshness {
    fn default() -> Self {
        Self { era: 0.into(), since: CLOSED.into(), until: CLOSED.into() }
    }
}

/// For the simulation, which keeps what readers would have seen during a step.
impl Clone for GroupFreshness {
    fn clone(&self) -> Self {
        let (era, since, until) = (self.era.load(SeqCst), self.since.load(SeqCst), self.until.load(SeqCst));
        Self { era: era.into(), since: since.into(), until: until.into() }
    }
}

impl GroupFreshness {
    /// The present era, if the machine has every update that any server acknowledged before this call.
    ///
    /// The order matters. The window was open when `until` was loaded, and the clock shows afterwards that it had not ended.
    #[inline]
    pub fn begin_read(&self, group: u16, clock: &impl Clock) -> Option<Era> {
        let (number, since, until) =
            (self.era.load(SeqCst), self.since.load(SeqCst), self.until.load(SeqCst));
        (until != CLOSED && (since..until).contains(&clock.now().0)).then_some(Era { group, number })
    }

    /// See [`Freshness::lasts`].
    #[inline]
    pub fn lasts(&self, era: Era) -> bool {
        fence(Acquire);
        era.number % 2 == 1 && self.era.load(SeqCst) == era.number
    }
}

/// The server's side of one group. Dropping it ends the era.
#[derive(Debug)]
pub struct Publisher {
    freshness: Arc<Freshness>,
    era: Era,
    window: Option<ReadWindow>,
}

impl Publisher {
    /// No era has begun.
    pub fn new(freshness: Arc<Freshness>, group: u16) -> Self {
        let number = freshness.of(group).map_or(0, |it| it.era.load(SeqCst));
        Self { freshness, era: Era { group, number }, window: None }
    }

    /// The latest era, which may have ended.
    pub fn era(&self) -> Era {
        self.era
    }

    /// Whether an era lasts.
    pub(crate) fn is_trusted(&self) -> bool {
        self.era.number % 2 == 1
    }

    /// Begins or ends an era. End it before the machine is given a snapshot, and before anybody is told of a doubt.
    pub fn set_trusted(&mut self, is_trusted: bool) {
        if is_trusted != self.is_trusted() {
            self.close_window();
            self.era.number += 1;
            self.words().into_iter().for_each(|it| it.era.store(self.era.number, SeqCst));
            fence(Release);
        }
    }

    /// Call it after each input, and before the input's effects.
    #[inline]
    pub(crate) fn close_window_unless_covered(&mut self, after_input: impl FnOnce() -> Option<ReadWindow>) {
        if self.window.is_some_and(|open| !after_input().is_some_and(|it| it.covers(open))) {
            self.close_window();
        }
    }

    pub(crate) fn close_window(&mut self) {
        if self.window.take().is_some() {
            self.words().into_iter().for_each(|it| it.until.store(CLOSED, SeqCst));
        }
    }

    /// Opens or extends the window of a machine that has its slot. Both times are of the readers' clock.
    pub(crate) fn open_window(&mut self, window: ReadWindow, now: LocalTime, until: LocalTime) {
        if let Some(words) = self.words().filter(|_| self.is_trusted()) {
            words.since.store(now.0, Release);
            words.until.store(until.0, Release);
            self.window = Some(window);
        }
    }

    fn words(&self) -> Option<&GroupFreshness> {
        self.freshness.of(self.era.group)
    }
}

impl Drop for Publisher {
    fn drop(&mut self) {
        self.set_trusted(false);
    }
}

#[cfg(test)]
mod tests {
    use spec::Slot;

    use super::*;

    struct At(i64);

    impl Clock for At {
        fn now(&self) -> LocalTime {
            LocalTime(self.0)
        }
    }

    const WINDOW: ReadWindow = ReadWindow { until: LocalTime(20), slot: Slot(5) };

    fn open() -> (Arc<Freshness>, Publisher) {
        let freshness = Arc::<Freshness>::default();
        let mut publisher = Publisher::new(Arc::clone(&freshness), 1);
        publisher.set_trusted(true);
        publisher.open_window(WINDOW, LocalTime(10), WINDOW.until);
        (freshness, publisher)
    }

    fn read(freshness: &Freshness, time: i64) -> Option<Era> {
        freshness.of(1).unwrap().begin_read(1, &At(time))
    }

    #[test]
    fn a_read_window_is_open_from_the_servers_last_reading_until_the_lease_ends() {
        let (freshness, _publisher) = open();
        assert_eq!([9, 10, 19, 20].map(|time| read(&freshness, time).is_some()), [false, true, true, false]);
        assert_eq!(freshness.of(0).unwrap().begin_read(0, &At(15)), None);
    }

    #[test]
    fn a_commit_or_a_shorter_lease_closes_the_read_window_and_leaves_the_era() {
        let (renewed, shortened) = (LocalTime(30), LocalTime(19));
        for (after, stays) in [
            (Some(ReadWindow { until: renewed, ..WINDOW }), true),
            (Some(ReadWindow { until: shortened, ..WINDOW }), false),
            (Some(ReadWindow { slot: Slot(6), ..WINDOW }), false),
            (None, false),
        ] {
            let (freshness, mut publisher) = open();
            let era = read(&freshness, 15).unwrap();
            publisher.close_window_unless_covered(|| after);
            assert_eq!((read(&freshness, 15).is_some(), freshness.lasts(era)), (stays, true), "{after:?}");
        }
    }

    #[test]
    fn an_era_that_has_ended_never_returns() {
        let (freshness, mut publisher) = open();
        let first = read(&freshness, 15).unwrap();
        publisher.set_trusted(false);
        publisher.open_window(WINDOW, LocalTime(10), WINDOW.until);
        assert!(read(&freshness, 15).is_none() && !freshness.lasts(publisher.era()));
        publisher.set_trusted(true);
        let second = publisher.era();
        assert!(freshness.lasts(second) && !freshness.lasts(first));
        drop(publisher);
        let mut next = Publisher::new(Arc::clone(&freshness), 1);
        next.set_trusted(true);
        assert!(!freshness.lasts(first) && !freshness.lasts(second));
    }
}
