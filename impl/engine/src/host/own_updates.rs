//! The updates that a server proposes for its state machine: those of the time that passes, and [markers](super::chain).

use spec::{LocalTime, Span};
use tokio::sync::oneshot::{self, error::TryRecvError};

use super::chain::{Chain, marker};
use super::local_proposals::LocalProposals;
use super::{Applied, NodeError};
use crate::clock::millis;
use crate::payload::Payload;

/// The minimum interval between calls to the state machine's `pass_time`.
const TIME_INTERVAL: Span = millis(250);
/// A `pass_time` update of at least this many bytes may be partial, so the next call follows at once.
const TIME_UPDATE_LONG: usize = 32 * 1024;

/// At most one update in flight.
#[derive(Default)]
struct Proposed(Option<oneshot::Receiver<Result<Applied, NodeError>>>);

impl Proposed {
    fn begin(&mut self, update: Payload, proposals: &mut LocalProposals) {
        let (done, result) = oneshot::channel();
        proposals.push(update, done);
        self.0 = Some(result);
    }

    fn is_pending(&mut self) -> bool {
        self.0.as_mut().is_some_and(|result| result.try_recv() == Err(TryRecvError::Empty))
    }
}

#[derive(Default)]
pub(super) struct OwnUpdates {
    /// When `pass_time` is next due.
    time_at: Option<LocalTime>,
    time: Proposed,
    marker: Proposed,
    has_warned: bool,
}

impl OwnUpdates {
    /// Whether to call `pass_time` now. No other call is due before [`Self::on_time_passed`].
    pub(super) fn take_time(&mut self, now: LocalTime) -> bool {
        let is_due = self.time_at <= Some(now) && !self.time.is_pending();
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
            self.time.begin(update.into(), proposals);
        }
    }

    /// Proposes a marker if the hash is void. The highest version that runs has the last word. A lower one tries once in each
    /// start, which is enough after a rollback; then this returns an alarm.
    pub(super) fn renew_hash(
        &mut self,
        group: u16,
        chain: &Chain,
        proposals: &mut LocalProposals,
    ) -> Option<String> {
        if !chain.basis.is_void() || self.marker.is_pending() {
            return None;
        }
        if chain.version >= chain.basis.version || self.marker.0.is_none() {
            self.marker.begin(marker(chain.version), proposals);
            return None;
        }
        (!std::mem::replace(&mut self.has_warned, true)).then(|| {
            format!(
                "group {group}: another server runs version {} of the state machine, and this one version {}, so its results are \
                 compared with nobody's. Finish the upgrade; if that server is gone, restart this one",
                chain.basis.version, chain.version
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use spec::{Config, ServerId};

    use super::*;
    use crate::rng::Rng;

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
