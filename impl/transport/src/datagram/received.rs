//! A received datagram and its messages.

use std::net::{Ipv4Addr, SocketAddr};
use std::ops::Range;

use super::{DATAGRAM_BYTES_MAX, Peer, Sender};

/// The messages of one datagram. The buffers are reused for the next.
#[derive(Debug)]
pub struct Received {
    /// The source address.
    pub from: SocketAddr,
    /// The authenticated peer.
    pub peer: Peer,
    /// The sender named in the header, checked against `peer`.
    pub sender: Sender,
    /// The sender's generation.
    pub generation: u64,
    /// The first `length` bytes hold the datagram.
    pub(crate) datagram: Vec<u8>,
    pub(crate) length: usize,
    /// The unsplit messages in this datagram.
    pub(super) whole: Vec<(u16, Range<usize>)>,
    /// The split messages that this datagram completed.
    pub(crate) completed: Vec<(u16, Vec<u8>)>,
    /// The bodies of the frames that only a paced socket reads.
    pub(crate) control: Option<Range<usize>>,
    pub(crate) fragments: Vec<Range<usize>>,
}

impl Default for Received {
    /// An empty value. Does not allocate until something is received.
    fn default() -> Self {
        Self {
            from: (Ipv4Addr::UNSPECIFIED, 0).into(),
            peer: Peer::Anybody,
            sender: Sender::Client(0),
            generation: 0,
            datagram: Vec::new(),
            length: 0,
            whole: Vec::new(),
            completed: Vec::new(),
            control: None,
            fragments: Vec::new(),
        }
    }
}

impl From<Vec<u8>> for Received {
    /// Wraps a raw datagram for [`Unpacker::take_apart`](super::Unpacker::take_apart).
    fn from(datagram: Vec<u8>) -> Self {
        Self { length: datagram.len(), datagram, ..Self::default() }
    }
}

impl Received {
    /// The messages, each with its channel and its body.
    pub fn messages(&self) -> impl Iterator<Item = (u16, &[u8])> {
        let whole = self.whole.iter().map(|(channel, range)| (*channel, &self.datagram[range.clone()]));
        // A message that this datagram completes was begun in an earlier one.
        self.completed.iter().map(|(channel, body)| (*channel, body.as_slice())).chain(whole)
    }

    /// A buffer large enough for any datagram.
    pub(crate) fn room(&mut self) -> &mut [u8] {
        if self.datagram.len() < DATAGRAM_BYTES_MAX {
            self.datagram.resize(DATAGRAM_BYTES_MAX, 0);
        }
        &mut self.datagram
    }
}
