//! Signals. SIGHUP ends a command as Ctrl-C does, but not a server, and not under `nohup`.

use std::sync::mpsc::{self, Receiver};
use std::thread;

use leasehold_node::exit::Failure;
use nix::sys::signal::{SigSet, Signal};

/// Delivers Ctrl-C, SIGTERM and SIGHUP on a channel, so that the caller can clean up.
pub(crate) fn on_interrupt() -> Result<Receiver<()>, Failure> {
    let (interrupted, receiver) = mpsc::channel();
    ctrlc::set_handler(move || {
        // If the receiver is gone, the program is exiting anyway.
        let _ = interrupted.send(());
    })
    .map_err(|error| Failure::runtime(format!("cannot handle Ctrl-C: {error}")))?;
    Ok(receiver)
}

/// Takes SIGHUP away from [`on_interrupt`], and delivers it on a channel of its own. Call it before any thread is started:
/// threads inherit which signals are blocked.
pub(crate) fn on_hangup() -> Result<Receiver<()>, Failure> {
    let failed = |error: &dyn std::fmt::Display| Failure::runtime(format!("cannot handle SIGHUP: {error}"));
    let hangup = SigSet::from(Signal::SIGHUP);
    hangup.thread_block().map_err(|error| failed(&error))?;
    let (heard, receiver) = mpsc::channel();
    let listen = move || while hangup.wait().is_ok() && heard.send(()).is_ok() {};
    thread::Builder::new().name("hangup".into()).spawn(listen).map_err(|error| failed(&error))?;
    Ok(receiver)
}

/// Blocks SIGHUP if the parent had it ignored, because a handler for Ctrl-C would undo that. Call it before any thread is started.
pub fn respect_nohup() {
    if crate::cmd::platform::ignores_hangup() {
        // It fails only for an invalid set.
        let _ = SigSet::from(Signal::SIGHUP).thread_block();
    }
}
