//! A linearizable read of state that the program shares with its state machine.

use std::fmt;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use leasehold_engine::host::freshness::Era;
use leasehold_engine::support::clock::BootClock;
use leasehold_engine::support::error::Error;

use super::Handle;
use leasehold_store::pending::Pending;

/// The future of [`Handle::read_fresh`]: await it in any executor, or [wait](Self::wait) for it. It begins when it is first polled.
#[must_use = "nothing is read until it is awaited, or `wait` is called"]
pub struct FreshRead<'a, F> {
    handle: &'a Handle,
    read: F,
    /// The question to the server, if the lease has not sufficed.
    asked: Option<Pending<Era>>,
}

impl<'a, T, F: FnMut() -> T> FreshRead<'a, F> {
    #[inline]
    pub(super) fn new(handle: &'a Handle, read: F) -> Self {
        Self { handle, read, asked: None }
    }

    /// Blocks until the state has been read. Do not call this from asynchronous code.
    ///
    /// # Errors
    /// The error that awaiting it would return.
    #[inline]
    pub fn wait(mut self) -> Result<T, Error> {
        self.under_lease().map_or_else(|| leasehold_store::pending::wait(self), Ok)
    }

    #[inline]
    fn under_lease(&mut self) -> Option<T> {
        let Handle { group, freshness, .. } = self.handle;
        self.during(freshness.of(*group)?.begin_read(*group, &BootClock)?)
    }

    /// None if the era has ended before the read has, so that its result may be of a copy that is in doubt or half restored.
    #[inline]
    fn during(&mut self, era: Era) -> Option<T> {
        let freshness = &self.handle.freshness;
        freshness.lasts(era).then(&mut self.read).filter(|_| freshness.lasts(era))
    }
}

impl<T, F: FnMut() -> T> Future for FreshRead<'_, F> {
    type Output = Result<T, Error>;

    #[inline]
    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        loop {
            let read = match &mut self.asked {
                None => self.under_lease(),
                Some(asked) => {
                    let era = ready!(Pin::new(asked).poll(context))?;
                    self.during(era)
                }
            };
            match read {
                Some(value) => return Poll::Ready(Ok(value)),
                None => self.asked = Some(self.handle.await_fresh()),
            }
        }
    }
}

// The closure is never pinned.
impl<F> Unpin for FreshRead<'_, F> {}

impl<F> fmt::Debug for FreshRead<'_, F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("FreshRead").field("asked", &self.asked).finish_non_exhaustive()
    }
}
