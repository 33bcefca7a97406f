//! The updates that a server proposes for its state machine, as time passes.

use spec::{LocalTime, Span};
use tokio::sync::oneshot::{self, error::TryRecvError};

use super::local_proposals::LocalProposals;
use super::{Applied, NodeError};
use crate::support::clock::millis;

/// The minimum interval between calls to the state machine's `pass_time`.
const TIME_INTERVAL: Span = millis(250);
/// A `pass_time` update of at least this many bytes may be partial, so the next call follows at once.
const TIME_UPDATE_LONG: usize = 32 * 1024;

#[derive(Default)]
pub(super) struct OwnUpdates {
    /// When `pass_time` is next due.
    time_at: Option<LocalTime>,
    /// The result of the update in flight. There is at most one.
    result: Option<oneshot::Receiver<Result<Applied, NodeError>>>,
}

impl OwnUpdates {
    /// Whether to call `pass_time` now. No other call is due before [`Self::on_time_passed`].
    pub(super) fn take_time(&mut self, now: LocalTime) -> bool {
        let is_due = self.time_at <= Some(now)
            && self.result.as_mut().is_none_or(|it| it.try_recv() != Err(TryRecvError::Empty));
        if is_due {
            self.time_at = Some(LocalTime(i64::MAX));
        }
        is_due
    }

    pub(super) fn on_time_passed(
        &mut self,
        update: Option<Vec<u8>>,
        proposals: &mut LocalProposals,
        now: LocalTime,
    ) {
        self.time_at =
            update.as_ref().is_none_or(|it| it.len() < TIME_UPDATE_LONG).then(|| now + TIME_INTERVAL);
        if let Some(update) = update {
            let (done, result) = oneshot::channel();
            proposals.push(update.into(), done);
            self.result = Some(result);
        }
    }
}

#[cfg(test)]
mod tests {
    use spec::{Config, ServerId};

    use super::*;
    use crate::support::rng::Rng;

    #[test]
    fn after_a_long_update_of_the_time_the_next_one_follows_at_once() {
        let mut config = Config::new(ServerId(0), 1, Span(1000));
        config.waiting_max = 0; // Every proposal completes at once.
        for (bytes, follows) in [(100, false), (TIME_UPDATE_LONG, true)] {
            let (mut own, now) = (OwnUpdates::default(), LocalTime(0));
            assert!(own.take_time(now) && !own.take_time(now + TIME_INTERVAL));
            own.on_time_passed(Some(vec![0; bytes]), &mut LocalProposals::new(Rng::seeded(1), &config), now);
            assert_eq!(own.take_time(now), follows, "{bytes} bytes");
        }
    }
}
