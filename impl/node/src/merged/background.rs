//! Work in proportion to the state, which the server's thread must not do.

use tokio::sync::oneshot::{self, Receiver};

/// Work for another thread.
pub type Job = Box<dyn FnOnce() + Send>;
/// Starts a job, and wakes the server when it has ended.
pub type Spawn<'a> = &'a mut dyn FnMut(Job);

/// The channel closes without a result if the work panics, or gets no thread.
pub(super) fn run<T: Send + 'static>(
    spawn: Spawn<'_>,
    work: impl FnOnce() -> T + Send + 'static,
) -> Receiver<T> {
    let (done, result) = oneshot::channel();
    spawn(Box::new(move || drop(done.send(work()))));
    result
}

pub(super) fn discard(spawn: Spawn<'_>, large: impl Send + 'static) {
    spawn(Box::new(move || drop(large)));
}
