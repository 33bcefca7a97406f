//! Wakes one caller for many results, and lets that caller wake the rest.
//!
//! A task that another thread wakes costs its runtime far more than a task that is woken from within: the runtime takes such tasks one
//! at a time, and may write to a socket or fall asleep after each. The woken caller may never ask for its result, so the server
//! wakes the rest itself after [`RELAY_WITHIN`].

use std::collections::VecDeque;
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Wake, Waker};
use std::time::{Duration, Instant};

const RELAY_WITHIN: Duration = Duration::from_millis(5);

#[derive(Default)]
pub(crate) struct Wakeups(Mutex<State>);

#[derive(Default)]
struct State {
    /// The callers whose results are set, and that nobody has woken yet.
    held: VecDeque<Arc<Wrapped>>,
    /// Since when callers are held. While this is none, a result outside [`Wakeups::after`] wakes its caller at once.
    since: Option<Instant>,
    /// Whether the server is setting results. A caller that relayed meanwhile would make the server wake the next, and so on.
    is_setting: bool,
    is_closed: bool,
}

impl Wakeups {
    /// No waker may be called under this lock.
    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The waker that a caller's result gets in place of the caller's own.
    pub(super) fn wrap(self: &Arc<Self>, caller: &Waker) -> Waker {
        Arc::new(Wrapped { wakeups: Arc::clone(self), caller: caller.clone() }).into()
    }

    /// Wakes the first caller only after `set_results`. Otherwise that caller could take this thread's processor after each result.
    pub(crate) fn after<T>(&self, set_results: impl FnOnce() -> T) -> T {
        self.lock().is_setting = true;
        let returned = set_results();
        let mut state = self.lock();
        state.is_setting = false;
        let first = state.held.pop_front();
        state.since = first.as_ref().map(|_| state.since.unwrap_or_else(Instant::now));
        drop(state);
        first.into_iter().for_each(|wrapped| wrapped.caller.wake_by_ref());
        returned
    }

    /// Every caller does this when it takes its result.
    pub(super) fn wake_all(&self) {
        let mut state = self.lock();
        if state.is_setting && !state.is_closed {
            return;
        }
        let held = std::mem::take(&mut state.held);
        state.since = None;
        drop(state);
        held.into_iter().for_each(|wrapped| wrapped.caller.wake_by_ref());
    }

    /// Wakes the callers if they have been held too long. Returns how soon to call this again.
    pub(crate) fn wake_overdue(&self) -> Option<Duration> {
        let since = Some(self.lock()).filter(|state| !state.held.is_empty())?.since?;
        let left = RELAY_WITHIN.checked_sub(since.elapsed());
        if left.is_none() {
            self.wake_all();
        }
        left
    }

    /// From now on no caller is held, because the server takes no further step.
    pub(crate) fn close(&self) {
        self.lock().is_closed = true;
        self.wake_all();
    }
}

impl fmt::Debug for Wakeups {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Wakeups").finish_non_exhaustive()
    }
}

struct Wrapped {
    wakeups: Arc<Wakeups>,
    caller: Waker,
}

impl Wake for Wrapped {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        let mut state = self.wakeups.lock();
        if (state.is_setting || state.since.is_some()) && !state.is_closed {
            return state.held.push_back(Arc::clone(self));
        }
        state.since = Some(Instant::now());
        drop(state);
        self.caller.wake_by_ref();
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};

    use super::*;

    #[derive(Default)]
    struct Counter(AtomicUsize);

    impl Wake for Counter {
        fn wake(self: Arc<Self>) {
            self.0.fetch_add(1, SeqCst);
        }
    }

    #[test]
    fn a_step_wakes_one_caller_and_the_rest_follow_by_relay_timeout_or_close() {
        fn time_out(wakeups: &Wakeups) {
            while let Some(left) = wakeups.wake_overdue() {
                std::thread::sleep(left);
            }
        }
        let ways: [(fn(&Wakeups), _); 3] = [(Wakeups::wake_all, 1), (time_out, 1), (Wakeups::close, 3)];
        for (release, woken_at_once) in ways {
            let (wakeups, counter) = (Arc::new(Wakeups::default()), Arc::new(Counter::default()));
            let set_three = || (0..3).for_each(|_| wakeups.wrap(&Arc::clone(&counter).into()).wake());
            let woken = || counter.0.swap(0, SeqCst);
            wakeups.after(|| {
                wakeups.wake_all(); // A caller takes the result of an earlier step.
                set_three();
                wakeups.wake_all();
                assert_eq!(woken(), 0);
            });
            assert_eq!(woken(), 1);
            release(&wakeups);
            assert_eq!(woken(), 2);
            wakeups.after(|| {});
            set_three();
            assert_eq!(woken(), woken_at_once);
        }
    }

    #[test]
    fn a_server_that_panics_while_it_sets_results_wakes_their_callers() {
        let (wakeups, counter) = (Arc::new(Wakeups::default()), Arc::new(Counter::default()));
        let step = || {
            wakeups.wrap(&Arc::clone(&counter).into()).wake();
            panic!("in a step")
        };
        std::panic::catch_unwind(|| wakeups.after::<()>(step)).unwrap_err();
        wakeups.close();
        assert_eq!(counter.0.load(SeqCst), 1);
    }
}
