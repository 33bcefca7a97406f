//! Simulated time for work in proportion to the state's size. Whichever thread makes a pass over the state pays for it, so a server
//! that does so between two steps of the protocol stands still, as a real one would.

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

use spec::Span;

/// A store of 1 GB takes about four seconds to serialise.
const NANOS_PER_BYTE: i64 = 4;

/// One computer's account. Clones share it.
#[derive(Clone, Default, Debug)]
pub struct StateCost {
    pass: Span,
    unpaid: Arc<AtomicI64>,
}

impl StateCost {
    pub fn of_bytes(bytes: i64) -> Self {
        Self { pass: Span(bytes * NANOS_PER_BYTE), unpaid: Arc::default() }
    }

    /// How long one pass over the state takes.
    pub(crate) fn pass(&self) -> Span {
        self.pass
    }

    pub(crate) fn charge_pass(&self) {
        self.charge(self.pass);
    }

    pub(crate) fn charge(&self, time: Span) {
        self.unpaid.fetch_add(time.0, Ordering::Relaxed);
    }

    pub(crate) fn unpaid(&self) -> Span {
        Span(self.unpaid.load(Ordering::Relaxed))
    }

    /// What was charged since the last call, outside the background.
    pub(crate) fn take(&self) -> Span {
        Span(self.unpaid.swap(0, Ordering::Relaxed))
    }

    /// Runs work as another thread would. Returns its result, and the time that it takes that thread.
    pub(crate) fn in_background<T>(&self, work: impl FnOnce() -> T) -> (T, Span) {
        let before = self.take();
        let result = work();
        (result, Span(self.unpaid.swap(before.0, Ordering::Relaxed)))
    }
}
