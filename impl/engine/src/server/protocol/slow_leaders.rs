//! The back-off of a leader that has handed over because it was slow. Its links look fast as soon as they are idle, so only time tells
//! whether it may lead again. It tells its peers for as long as the back-off lasts.

use litemap::LiteMap;
use spec::{LocalTime, ServerId, ServerSet, Span};

use super::delays::BELIEVED_FOR;
use crate::support::clock::millis;

/// The first back-off. Each return to a server that is still slow costs its clients a pause of over a second.
const BACKOFF_MIN: Span = millis(15_000);
/// The longest back-off. After this long without a back-off, the next one is `BACKOFF_MIN` again.
const BACKOFF_MAX: Span = millis(960_000);

#[derive(Debug, Default)]
pub(crate) struct SlowLeaders {
    /// The end and the length of this server's latest back-off.
    own: Option<(LocalTime, Span)>,
    /// The peers that are in a back-off, each with the time until which that is believed.
    peers: LiteMap<ServerId, LocalTime>,
}

impl SlowLeaders {
    /// Begins a back-off as this server hands over a group. Further hand-overs within the back-off do not double it.
    pub(crate) fn on_handover(&mut self, now: LocalTime) {
        let length = match self.own {
            Some((end, length)) if now < end => length,
            Some((end, length)) if now < end + BACKOFF_MAX => length.times(2).min(BACKOFF_MAX),
            _ => BACKOFF_MIN,
        };
        self.own = Some((now + length, length));
    }

    pub(crate) fn backs_off(&self, now: LocalTime) -> bool {
        self.own.is_some_and(|(end, _)| now < end)
    }

    pub(crate) fn on_notice(&mut self, from: ServerId, now: LocalTime) {
        self.peers.insert(from, now + BELIEVED_FOR);
    }

    /// See [`Delays::slow`](spec::internal::timeouts::Delays::slow).
    pub(crate) fn peers(&self, now: LocalTime) -> ServerSet {
        self.peers.iter().filter(|(_, until)| now < **until).map(|(&server, _)| server).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_handover_after_a_back_off_doubles_the_next_until_a_long_time_passes_without_one() {
        let mut slow = SlowLeaders::default();
        let lengths = [0, 1, 22, 60, 2_000].map(|second| {
            let now = LocalTime(0) + millis(1_000 * second);
            slow.on_handover(now);
            (1..).find(|&later| !slow.backs_off(now + millis(1_000 * later))).unwrap()
        });
        assert_eq!(lengths, [15, 15, 30, 60, 15]);
    }
}
