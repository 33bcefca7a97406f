//! The address at which clients reach a server's front end. A server that has joined sends it with its heartbeats, because the
//! files of earlier members do not list it.

use std::collections::BTreeMap;

use leasehold_transport::decode;
use spec::ServerId;

/// No [`PeerMessage`](crate::wire::PeerMessage) begins with it, so earlier releases drop the frame.
const TAG: u8 = 126;
/// The longest host name, with a port.
const BYTES_MAX: usize = 261;

/// A message between servers: [`TAG`], and the sender's address.
pub(super) type Announcement = (u8, String);

#[derive(Debug, Default)]
pub(super) struct Announcements {
    pub(super) own: Option<Announcement>,
    pub(super) of_peers: BTreeMap<ServerId, String>,
}

impl Announcements {
    pub(super) fn set_own(&mut self, address: String) {
        self.own = Some((TAG, address));
    }

    /// Takes a frame of a peer. Returns whether it was an announcement.
    pub(super) fn hear(&mut self, from: ServerId, body: &[u8]) -> bool {
        match decode::<Announcement>(body) {
            Ok((TAG, address)) if address.len() <= BYTES_MAX => {
                self.of_peers.insert(from, address);
                true
            }
            _ => false,
        }
    }
}
