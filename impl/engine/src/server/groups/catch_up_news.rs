//! What a group has noted about catch-ups at its heartbeats: its server's own, its peers', and for how long its commits have waited.

use litemap::LiteMap;
use spec::{LocalTime, Role, ServerId, Slot, Span};

use crate::handlers::Replica;
use crate::server::protocol::delays::BELIEVED_FOR;
use crate::telemetry::STALLED_AFTER;

#[derive(Debug, Default)]
pub(crate) struct CatchUpNews {
    /// This server's committed and applied slots, and since when it has been there without a sign of progress.
    position: Option<((Slot, Slot), LocalTime)>,
    /// A leader's oldest open slot, and since when it is the oldest.
    open: Option<(Slot, LocalTime)>,
    /// The peers whose catch-up advances, each with the time until which that is believed.
    advancing_until: LiteMap<ServerId, LocalTime>,
}

impl CatchUpNews {
    pub(crate) fn on_advance(&mut self, from: ServerId, now: LocalTime) {
        self.advancing_until.insert(from, now + BELIEVED_FOR);
    }

    /// The peers that have lately said that their catch-up advances.
    pub(crate) fn advancing(&self, now: LocalTime) -> impl Iterator<Item = ServerId> {
        self.advancing_until.iter().filter(move |(_, until)| now < **until).map(|(&server, _)| server)
    }

    /// Takes this server's position. Returns whether that has lately changed, or the server has been busy with a snapshot.
    pub(crate) fn advances(&mut self, position: (Slot, Slot), is_busy: bool, now: LocalTime) -> bool {
        let rests = self.position.filter(|&(before, _)| before == position && !is_busy);
        now - self.position.insert(rests.unwrap_or((position, now))).1 < STALLED_AFTER
    }

    /// For how long a leader has had its oldest open slot.
    pub(crate) fn open_for(&mut self, replica: &Replica, now: LocalTime) -> Span {
        let oldest = match replica.role() {
            Role::Leading(leading) => leading.proposals.keys().next().copied(),
            _ => None,
        };
        self.open = oldest.map(|oldest| self.open.filter(|it| it.0 == oldest).unwrap_or((oldest, now)));
        self.open.map_or(Span::ZERO, |(_, since)| now - since)
    }
}
