//! Records this thread's system calls on a log, and injects failures into them, for tests.

use std::cell::RefCell;
use std::io;
use std::path::{Path, PathBuf};

/// A system call that changes something.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Call {
    Create(PathBuf),
    Cut(PathBuf, u64),
    /// The file, the offset, and the bytes that the call accepted.
    Write(PathBuf, u64, Vec<u8>),
    Sync(PathBuf),
    /// The old and the new name.
    Rename(PathBuf, PathBuf),
    Remove(PathBuf),
    SyncDirectory,
}

#[derive(Default)]
struct State {
    calls: Vec<Call>,
    /// The index of the call that fails, from 0, and its error number.
    fails: Option<(usize, i32)>,
    /// The index of a call, and what another program does just before it.
    interference: Option<(usize, Box<dyn FnOnce()>)>,
    /// Whether writes are short, and every other one is interrupted.
    writes_are_short: bool,
    is_interrupted: bool,
}

thread_local! {
    static STATE: RefCell<State> = RefCell::default();
}

/// Resets the state and starts a new recording.
pub(super) fn begin() {
    STATE.with_borrow_mut(|state| *state = State::default());
}

/// Makes the call with this index, counted from [`begin`], fail with `errno`.
pub(super) fn fail(call: usize, errno: i32) {
    STATE.with_borrow_mut(|state| state.fails = Some((call, errno)));
}

/// Runs `action` just before the call with this index, counted from [`begin`].
pub(super) fn interfere(call: usize, action: impl FnOnce() + 'static) {
    STATE.with_borrow_mut(|state| state.interference = Some((call, Box::new(action))));
}

/// Stops injecting failures.
pub(super) fn heal() {
    STATE.with_borrow_mut(|state| state.fails = None);
}

/// Makes each later write accept only a few bytes, or be interrupted before it accepts any.
pub(super) fn shorten_writes() {
    STATE.with_borrow_mut(|state| state.writes_are_short = true);
}

/// The calls made since [`begin`].
pub(super) fn calls() -> Vec<Call> {
    STATE.with_borrow(|state| state.calls.clone())
}

/// The calls made since [`begin`] or the last time.
pub(super) fn take() -> Vec<Call> {
    STATE.with_borrow_mut(|state| std::mem::take(&mut state.calls))
}

/// Notes a call that is about to be made, unless it is the one that fails.
pub(super) fn call(call: Call) -> io::Result<()> {
    STATE.with_borrow_mut(|state| {
        if let Some((_, errno)) = state.fails.filter(|&(number, _)| number == state.calls.len()) {
            return Err(io::Error::from_raw_os_error(errno));
        }
        if let Some((_, action)) = state.interference.take_if(|(number, _)| *number == state.calls.len()) {
            action();
        }
        state.calls.push(call);
        Ok(())
    })
}

/// Records a write. Returns the accepted prefix of `bytes`.
pub(super) fn write<'a>(path: &Path, bytes: &'a [u8], offset: u64) -> io::Result<&'a [u8]> {
    const SHORT_BYTES: usize = 7;
    let taken = STATE.with_borrow_mut(|state| {
        if !state.writes_are_short {
            return Ok(bytes);
        }
        state.is_interrupted = !state.is_interrupted;
        if state.is_interrupted {
            return Err(io::ErrorKind::Interrupted.into());
        }
        Ok::<_, io::Error>(&bytes[..bytes.len().min(SHORT_BYTES)])
    })?;
    call(Call::Write(path.to_owned(), offset, taken.to_vec()))?;
    Ok(taken)
}

/// A directory in memory, if possible, for tests that make thousands of logs. Their failures are simulated, so real syncs would only take time.
pub(super) fn scratch_directory() -> tempfile::TempDir {
    tempfile::tempdir_in("/dev/shm").or_else(|_| tempfile::tempdir()).unwrap()
}
