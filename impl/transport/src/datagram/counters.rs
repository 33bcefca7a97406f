//! Counts datagrams, messages, and drops by reason.

use std::fmt;

/// Why a datagram was dropped.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum DropReason {
    /// Shorter than a header.
    TooShort,
    /// Longer than UDP carries.
    TooLong,
    /// Not a datagram of this program.
    Magic,
    /// A different format version: the cluster runs mixed releases.
    Version,
    /// Corrupted or truncated in transit.
    Checksum,
    /// From another cluster.
    Cluster,
    /// The sender is invalid, or differs from the authenticated peer.
    Sender,
    /// Intact, but its frames are malformed.
    Frame,
    /// Intact, but a piece is malformed or belongs to an oversized message.
    Piece,
    /// Failed authentication, which is checked before all of the above.
    NotAuthentic,
    /// The session or handshake is unknown. Peers of a restarted server send these until they have new keys.
    NoSession,
    /// The sequence number was seen before, or is too old to tell. Networks duplicate datagrams.
    Repeated,
}

impl DropReason {
    /// All reasons, in the order of their declaration.
    pub const ALL: [Self; 12] = [
        Self::TooShort,
        Self::TooLong,
        Self::Magic,
        Self::Version,
        Self::Checksum,
        Self::Cluster,
        Self::Sender,
        Self::Frame,
        Self::Piece,
        Self::NotAuthentic,
        Self::NoSession,
        Self::Repeated,
    ];

    /// Whether this also happens to honest senders on a healthy network.
    #[must_use]
    pub fn is_harmless(self) -> bool {
        matches!(self, Self::NoSession | Self::Repeated)
    }
}

impl fmt::Display for DropReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::TooShort => "shorter than a header",
            Self::TooLong => "longer than UDP carries",
            Self::Magic => "not from this program",
            Self::Version => "of another format version",
            Self::Checksum => "corrupted or truncated",
            Self::Cluster => "of another cluster",
            Self::Sender => "from an invalid sender",
            Self::Frame => "with malformed frames",
            Self::Piece => "with malformed pieces",
            Self::NotAuthentic => "that are not authentic",
            Self::NoSession => "of an unknown session",
            Self::Repeated => "already received",
        })
    }
}

/// Counts of datagrams and messages received, sent and dropped.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub struct Counters {
    /// Datagrams accepted.
    pub received: u64,
    /// Datagrams sent.
    pub sent: u64,
    /// Datagrams that the operating system rejected. One that waited in this process first is in `sent` too, which never falls.
    pub unsent: u64,
    /// Bytes sent, excluding encryption overhead.
    pub bytes_sent: u64,
    /// Messages sent, or buffered until their datagram is full.
    pub messages_sent: u64,
    /// Messages dropped for exceeding the size limit.
    pub messages_too_long: u64,
    dropped: [u64; DropReason::ALL.len()],
}

impl Counters {
    /// How many datagrams were dropped for this reason.
    pub fn dropped(&self, reason: DropReason) -> u64 {
        self.dropped[reason as usize]
    }

    /// How many datagrams were dropped.
    pub fn dropped_total(&self) -> u64 {
        self.dropped.iter().sum()
    }

    /// Adds the receive and drop counts of `other`.
    pub(crate) fn add_received(&mut self, other: &Self) {
        self.received += other.received;
        self.dropped.iter_mut().zip(other.dropped).for_each(|(all, more)| *all += more);
    }

    /// Counts a dropped datagram.
    pub fn count_drop(&mut self, reason: DropReason) {
        self.dropped[reason as usize] += 1;
    }
}

#[cfg(test)]
mod tests {
    use super::{Counters, DropReason};

    #[test]
    fn every_reason_has_its_own_counter() {
        let mut counters = Counters::default();
        for reason in DropReason::ALL {
            assert_eq!(counters.dropped(reason), 0, "{reason}");
            counters.count_drop(reason);
        }
        assert!(DropReason::ALL.iter().all(|&reason| counters.dropped(reason) == 1));
        assert_eq!(counters.dropped_total(), DropReason::ALL.len() as u64);
    }
}
