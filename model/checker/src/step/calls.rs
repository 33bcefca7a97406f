//! Guards calls of the handlers, which a user may have changed: a panic becomes a value, and a call that never returns can be named.

use std::cell::Cell;
use std::panic::{self, AssertUnwindSafe};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, Once, Weak};

use spec::ServerId;

use super::Input;

/// A call of the handlers.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Call {
    /// A step of a server in a scope.
    Step {
        scope: &'static str,
        server: ServerId,
        role: &'static str,
        /// `None` for the first start. For a batch, its first input.
        input: Option<Input>,
    },
    /// Some calls in another part of the check, which this names.
    In(&'static str),
}

/// The number of a thread's latest call, and the call that the thread is in.
type Running = Mutex<(u64, Option<Call>)>;

static THREADS: Mutex<Vec<Weak<Running>>> = Mutex::new(Vec::new());

/// Each thread numbers its calls in a range of its own, so that the calls of two threads do not look like one long call.
static NEXT_RANGE: AtomicU64 = AtomicU64::new(0);

thread_local! {
    static RUNNING: Arc<Running> = {
        let own = Arc::new(Mutex::new((NEXT_RANGE.fetch_add(1 << 40, Ordering::Relaxed), None)));
        let mut all = THREADS.lock().expect("no panics while held");
        all.retain(|other| other.strong_count() > 0);
        all.push(Arc::downgrade(&own));
        own
    };
    static IS_GUARDED: Cell<bool> = const { Cell::new(false) };
    static PANIC: Cell<String> = const { Cell::new(String::new()) };
}

/// The calls that are under way, each with a number that no other call has.
pub fn running_calls() -> Vec<(u64, Call)> {
    let of = |thread: &Weak<Running>| {
        let (number, call) = *thread.upgrade()?.lock().expect("no panics while held");
        Some((number, call?))
    };
    THREADS.lock().expect("no panics while held").iter().filter_map(of).collect()
}

/// The result of `work`, or the message and place of its panic.
pub(crate) fn guarded<T>(call: Call, work: impl FnOnce() -> T) -> Result<T, String> {
    set_running(Some(call));
    let result = panic::catch_unwind(AssertUnwindSafe(work));
    set_running(None);
    result.map_err(|_| PANIC.take())
}

/// The result of `work` that belongs to no scope, or the message and place of its panic.
pub fn guarded_in<T>(part: &'static str, work: impl FnOnce() -> T) -> Result<T, String> {
    guarded(Call::In(part), work)
}

fn set_running(call: Option<Call>) {
    // Only a hook learns where a panic happened. It also keeps a search from printing the same one a thousand times.
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let other = panic::take_hook();
        panic::set_hook(Box::new(move |info| match IS_GUARDED.get() {
            true => PANIC.set(info.to_string().replace('\n', " ")),
            false => other(info),
        }));
    });
    IS_GUARDED.set(call.is_some());
    RUNNING.with(|running| {
        let mut running = running.lock().expect("no panics while held");
        *running = (running.0 + 1, call);
    });
}
