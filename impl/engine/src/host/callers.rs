//! The callers of the embedding program who wait for one value: one, or those of a [bundle](crate::handlers::bundle).

use spec::Slot;
use tokio::sync::oneshot;

use super::error::NodeError;
use crate::handlers::bundle;

/// The response channel to the embedding application.
pub type Done<T> = oneshot::Sender<Result<T, NodeError>>;

/// An applied update's number and result.
pub type Applied = (Slot, Vec<u8>);

/// The callers that wait for one value, in the order of their updates.
#[derive(Debug)]
pub(crate) struct Callers(pub(super) Vec<Done<Applied>>);

impl From<Done<Applied>> for Callers {
    fn from(done: Done<Applied>) -> Self {
        Self(vec![done])
    }
}

impl Callers {
    /// Whether all have stopped waiting.
    pub(crate) fn are_gone(&self) -> bool {
        self.0.iter().all(Done::is_closed)
    }

    /// Gives each caller its part of the value's result. `ended` has the value's first number.
    pub(crate) fn end(self, ended: Result<(Slot, &[u8]), NodeError>) {
        let is_bundle = self.0.len() > 1;
        let mut parts = bundle::results(ended.map_or(&[], |(_, result)| result));
        for (place, done) in (0..).zip(self.0) {
            let _ = done.send(ended.and_then(|(first, whole)| {
                let own = if is_bundle { parts.next().flatten() } else { Some(whole) };
                Ok((Slot(first.0 + place), own.ok_or(NodeError::OutcomeUnknown)?.to_vec()))
            }));
        }
    }
}
