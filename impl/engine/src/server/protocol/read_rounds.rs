//! Keeps the rounds that confirm reads from flooding a member that the nearest quorum does not need.
//!
//! Those rounds follow each other as fast as that quorum answers, and their requests bypass the path's congestion window. So a member
//! whose grants have fallen far behind gets only the periodic renewals. If the leader has to wait for that member, the rounds stop, and
//! the member's next grant of a renewal is recent enough again.

use litemap::LiteMap;
use spec::{ServerId, View};

/// A member gets a read round's request only if its latest grant is at most this many rounds older.
const BEHIND_MAX: u64 = 64;

/// The latest view and round that each peer has granted.
#[derive(Debug, Default)]
pub(crate) struct ReadRounds(LiteMap<ServerId, (View, u64)>);

impl ReadRounds {
    pub(crate) fn on_grant(&mut self, from: ServerId, granted: (View, u64)) {
        let latest = self.0.entry(from).or_insert(granted);
        *latest = granted.max(*latest);
    }

    /// Whether a peer gets this round's request.
    pub(crate) fn admits(&self, to: ServerId, view: View, round: u64) -> bool {
        let granted = self.0.get(&to).filter(|it| it.0 == view).map_or(0, |it| it.1);
        round.saturating_sub(granted) <= BEHIND_MAX
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_peer_is_asked_while_its_latest_grant_of_the_view_is_recent() {
        let (mut rounds, peer) = (ReadRounds::default(), ServerId(1));
        let [view, next] = [1, 2].map(|number| View::new(number, ServerId(0)));
        let last = |rounds: &ReadRounds, view| (1..1_000).rfind(|&round| rounds.admits(peer, view, round));
        assert_eq!(last(&rounds, view), Some(BEHIND_MAX));
        [500, 7].into_iter().for_each(|round| rounds.on_grant(peer, (view, round)));
        assert_eq!([view, next].map(|it| last(&rounds, it)), [Some(500 + BEHIND_MAX), Some(BEHIND_MAX)]);
    }
}
