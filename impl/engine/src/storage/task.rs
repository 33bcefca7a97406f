//! Work that a server hands to its storage's background thread, because it takes time in proportion to the state.

use tokio::sync::oneshot;

use super::Storage;

/// The result of work in the background. Dropping this does not stop the work.
#[derive(Debug)]
pub(crate) struct Task<T>(oneshot::Receiver<T>);

impl<T: Send + 'static> Task<T> {
    pub(crate) fn spawn(storage: &mut impl Storage, work: impl FnOnce() -> T + Send + 'static) -> Self {
        let (done, result) = oneshot::channel();
        storage.spawn(Box::new(move || drop(done.send(work()))));
        Self(result)
    }

    /// Takes the result and the task out of `slot`, if it has ended.
    pub(crate) fn take_ended(slot: &mut Option<Self>) -> Option<T> {
        let result = slot.as_mut()?.0.try_recv().ok()?;
        *slot = None;
        Some(result)
    }
}

/// Drops a value in the background. Freeing a state takes long, and so does closing the last handle to a removed file.
pub(crate) fn discard(storage: &mut impl Storage, value: impl Send + 'static) {
    storage.spawn(Box::new(move || drop(value)));
}
