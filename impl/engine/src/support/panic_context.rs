//! Context for failed assertions. A broken invariant stops the node, and debugging needs the record, message or update that broke
//! it.

use std::fmt;
use std::thread;

use crate::support::stderr::write_last_line;

/// A guard that prints the item being processed to standard error if this thread panics. It costs nothing otherwise.
pub(crate) struct PanicContext<F: Fn() -> W, W: fmt::Debug>(&'static str, F);

impl<F: Fn() -> W, W: fmt::Debug> PanicContext<F, W> {
    /// `what` is called in a panic only.
    pub(crate) fn new(what: F) -> Self {
        Self("invariant violated while handling", what)
    }

    /// The context for a call of the program's state machine. `what` is called in a panic only.
    pub(crate) fn of_machine(what: F) -> Self {
        Self("the state machine panicked on this slot and update", what)
    }
}

impl<F: Fn() -> W, W: fmt::Debug> Drop for PanicContext<F, W> {
    fn drop(&mut self) {
        if thread::panicking() {
            write_last_line(&format!("{}: {:?}", self.0, self.1()));
        }
    }
}
