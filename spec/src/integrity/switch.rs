//! *No server of an earlier release is sent a log entry that it does not know, and a new cluster never behaves as an earlier release.*
//!
//! The *switch* is an entry of a group's log. New kinds of entry count only after it, so every copy changes its behaviour in the same
//! slot. A cluster that has updates waits until every member is known to be upgraded. A new cluster does not wait for a founder that
//! is down, and puts the switch before its first update. A server that has seen a switch ignores the peers of earlier releases.

use crate::ServerSet;

/// How far a group's log has come, as one server has applied it.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Stage {
    /// It has no update.
    #[default]
    Unused,
    /// It has updates, and no switch.
    Earlier,
    /// It has the switch.
    Switched,
}

impl Stage {
    /// Whether a server that has applied the log so far may propose bundles. An earlier release cannot read them.
    pub fn allows_bundles(self) -> bool {
        self == Self::Switched
    }
}

/// What a server knows of its cluster.
#[derive(Clone, Copy, Debug)]
pub struct Facts {
    /// The furthest stage of its groups.
    pub furthest: Stage,
    /// Whether a client has begun to write. Until then the settings of a new cluster may be corrected, so the logs must stay empty.
    pub has_log: bool,
    /// The other members of all groups.
    pub peers: ServerSet,
    /// The peers that this server has heard since its own start, and in their latest start.
    pub heard: ServerSet,
    /// The peers in `heard` that know the switch.
    pub upgraded: ServerSet,
}

impl Facts {
    /// Whether every group is to get the switch.
    fn is_due(&self) -> bool {
        match self.furthest {
            Stage::Unused => self.heard.intersection(self.peers).without(self.upgraded).is_empty(),
            Stage::Earlier => self.peers.without(self.upgraded).is_empty(),
            Stage::Switched => true,
        }
    }

    /// Whether the leader of a group in this stage proposes the switch. The leader must have applied all that its promises reported:
    /// a server that lags would take an old cluster for a new one.
    pub fn proposes(&self, group: Stage, has_caught_up: bool) -> bool {
        group != Stage::Switched && has_caught_up && self.has_log && self.is_due()
    }

    /// Whether this server holds back the updates of a group in this stage. An update that followed the switch at once could be chosen
    /// without it.
    pub fn holds_updates(&self, group: Stage) -> bool {
        group == Stage::Unused && self.is_due()
    }
}

/// Whether a server listens to a peer, given the furthest stage of the server's groups.
pub fn listens(furthest: Stage, is_peer_upgraded: bool) -> bool {
    is_peer_upgraded || furthest != Stage::Switched
}
