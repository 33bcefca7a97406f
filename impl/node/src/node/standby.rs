//! Keeps a server going while its thread is in a user's code.
//!
//! That thread makes the calls itself, so a fast state machine costs no switch of threads. It unlocks the server first. A second
//! thread looks now and then, and takes the server's steps if the same calls are still running.

use std::cell::Cell;
use std::sync::OnceLock;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::thread::{self, Thread};
use std::time::{Duration, Instant};

use leasehold_engine::server::Work;
use leasehold_transport::Waker;

/// How often the standby looks, and how often slow work pauses so that its results leave. Short leases shorten it.
const SLICE_MAX: Duration = Duration::from_millis(10);
const SLICES_PER_ELECTION_MIN: u32 = 16;

pub(super) struct Standby {
    slice: Duration,
    /// Rises when work begins and when it ends, so it is odd in between.
    turn: AtomicU64,
    /// Whether the last work took long. The next is then covered from its start.
    was_slow: AtomicBool,
    is_asleep: AtomicBool,
    is_covering: AtomicBool,
    is_dismissed: AtomicBool,
    thread: OnceLock<Thread>,
    /// Ends the wait within a step.
    waker: Waker,
}

impl Standby {
    pub(super) fn new(election_timeout: Duration, waker: Waker) -> Self {
        let (turn, was_slow, is_asleep, is_covering, is_dismissed, thread) = Default::default();
        let slice = SLICE_MAX.min(election_timeout / SLICES_PER_ELECTION_MIN);
        Self { slice, turn, was_slow, is_asleep, is_covering, is_dismissed, thread, waker }
    }

    /// Does the work on this thread, which must have unlocked the server. Afterwards the standby lets go of it too.
    pub(super) fn run(&self, work: &mut dyn Work) {
        self.turn.fetch_add(1, SeqCst);
        if self.was_slow.load(SeqCst) || self.is_asleep.load(SeqCst) {
            self.unpark();
        }
        let begun = Instant::now();
        let pause_at = Cell::new(begun + self.slice);
        work.run(&|| {
            let late = self.is_covering.load(SeqCst).then(Instant::now).filter(|&now| now >= pause_at.get());
            late.inspect(|&now| pause_at.set(now + self.slice)).is_some()
        });
        self.turn.fetch_add(1, SeqCst);
        self.was_slow.store(begun.elapsed() > self.slice / 4, SeqCst);
        if self.is_covering.load(SeqCst) {
            self.waker.wake();
        }
    }

    /// The standby's own loop. `cover` takes steps for as long as its argument says that the work lasts.
    pub(super) fn watch(&self, mut cover: impl FnMut(&dyn Fn() -> bool)) {
        self.thread.get_or_init(thread::current);
        // The turn that it saw last, and until when that may last.
        let mut seen = (0, Instant::now());
        while !self.is_dismissed.load(SeqCst) {
            let (turn, now) = (self.turn.load(SeqCst), Instant::now());
            if turn != seen.0 {
                seen = (turn, now + self.slice);
            }
            let lasts = || self.turn.load(SeqCst) == turn && !self.is_dismissed.load(SeqCst);
            if turn % 2 == 1 && (now >= seen.1 || self.was_slow.load(SeqCst)) {
                self.is_covering.store(true, SeqCst);
                cover(&lasts);
                self.is_covering.store(false, SeqCst);
            } else if now < seen.1 {
                thread::park_timeout(seen.1 - now);
            } else {
                self.is_asleep.store(true, SeqCst);
                if lasts() {
                    thread::park();
                }
                self.is_asleep.store(false, SeqCst);
            }
        }
    }

    /// Ends [`Self::watch`].
    pub(super) fn dismiss(&self) {
        self.is_dismissed.store(true, SeqCst);
        self.unpark();
        self.waker.wake();
    }

    fn unpark(&self) {
        self.thread.get().into_iter().for_each(Thread::unpark);
    }
}
