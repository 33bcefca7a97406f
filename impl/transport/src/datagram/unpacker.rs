//! Unpacks datagrams into messages.

use std::ops::Range;

use super::control::{Control, Fragment, is_wrapped};
use super::reassembly::{Piece, Reassembly};
use super::received::Received;
use super::{
    Counters, DropReason, FRAME_HEADER_BYTES, HEADER_BYTES, KIND_CONTROL, KIND_FRAGMENT, KIND_PADDING,
    KIND_PIECE, KIND_WHOLE, Origin, PIECE_HEADER_BYTES,
};

/// Unpacks one cluster's datagrams and reassembles split messages. Holds at most 16 MiB of unfinished messages from servers, and
/// as much from clients; evicts those that have waited longest for a piece.
#[derive(Debug)]
pub struct Unpacker {
    cluster: u64,
    reassembly: Reassembly,
    counters: Counters,
    /// The last result of [`Self::receive`].
    latest: Received,
}

impl Unpacker {
    /// An unpacker for datagrams of `cluster`.
    pub fn new(cluster: u64) -> Self {
        Self {
            cluster,
            reassembly: Reassembly::default(),
            counters: Counters::default(),
            latest: Received::default(),
        }
    }

    /// Unpacks a datagram from an unauthenticated network.
    ///
    /// # Errors
    /// If it is dropped, which is counted.
    pub fn receive(&mut self, datagram: &[u8]) -> Result<&Received, DropReason> {
        let mut received = std::mem::take(&mut self.latest);
        received.datagram.clear();
        received.datagram.extend_from_slice(datagram);
        received.length = datagram.len();
        let taken = self.take_apart(&mut received);
        self.latest = received;
        taken.map(|()| &self.latest)
    }

    /// Unpacks a datagram in place. Drops all of it if the claimed sender is not the authenticated peer.
    ///
    /// # Errors
    /// If it is dropped, which is counted.
    pub fn take_apart(&mut self, received: &mut Received) -> Result<(), DropReason> {
        let taken = self.read(received);
        match taken {
            Ok(()) => self.counters.received += 1,
            Err(reason) => self.counters.count_drop(reason),
        }
        taken
    }

    /// Counts of datagrams accepted and dropped.
    pub fn counters(&self) -> &Counters {
        &self.counters
    }

    fn read(&mut self, received: &mut Received) -> Result<(), DropReason> {
        let Received {
            peer, sender, generation, datagram, length, whole, completed, control, fragments, ..
        } = received;
        let datagram = &datagram[..*length];
        whole.clear();
        completed.clear();
        fragments.clear();
        *control = None;
        let origin = Origin::decode(datagram, self.cluster)?;
        if !peer.may_be(origin.sender, origin.generation) {
            return Err(DropReason::Sender);
        }
        (*sender, *generation) = (origin.sender, origin.generation);
        let mut has_pieces = false;
        // Validate all frames before adding pieces, so that nothing is kept from a datagram with malformed frames.
        for frame in Frames::of(datagram) {
            let frame = frame?;
            let body = &datagram[frame.body.clone()];
            match frame.kind {
                KIND_WHOLE => whole.push((frame.channel, frame.body)),
                KIND_CONTROL if Control::decode(body).is_some() => *control = Some(frame.body),
                KIND_FRAGMENT if Fragment::decode(body).is_some() => {
                    fragments.push(frame.body);
                }
                KIND_PIECE => has_pieces = true,
                KIND_PADDING => {}
                _ => return Err(DropReason::Frame),
            }
        }
        if !has_pieces {
            return Ok(());
        }
        for frame in Frames::of(datagram).flatten().filter(|frame| frame.kind == KIND_PIECE) {
            let piece = Piece::decode(frame.channel, &datagram[frame.body]).ok_or(DropReason::Piece)?;
            let body = self.reassembly.add(origin.sender, origin.generation, &piece)?;
            completed.extend(body.map(|body| (piece.channel, body)));
        }
        Ok(())
    }
}

/// A frame and the position of its body in the datagram.
struct Frame {
    kind: u8,
    channel: u16,
    body: Range<usize>,
}

/// The frames of a datagram, up to the first malformed one.
struct Frames<'a> {
    datagram: &'a [u8],
    at: usize,
}

impl<'a> Frames<'a> {
    fn of(datagram: &'a [u8]) -> Self {
        Self { datagram, at: HEADER_BYTES }
    }

    fn read(&mut self) -> Option<Frame> {
        let &[kind, channel_low, channel_high, length_low, length_high] =
            self.datagram[self.at..].first_chunk::<FRAME_HEADER_BYTES>()?;
        let start = self.at + FRAME_HEADER_BYTES;
        let body = start..start + usize::from(u16::from_le_bytes([length_low, length_high]));
        let (channel, bytes) =
            (u16::from_le_bytes([channel_low, channel_high]), self.datagram.get(body.clone())?);
        self.at = body.end;
        Some(match kind {
            KIND_PIECE if is_wrapped(bytes) => {
                Frame { kind: KIND_CONTROL, channel, body: start + PIECE_HEADER_BYTES..body.end }
            }
            _ => Frame { kind, channel, body },
        })
    }
}

impl Iterator for Frames<'_> {
    type Item = Result<Frame, DropReason>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.at >= self.datagram.len() {
            return None;
        }
        let frame = self.read().ok_or(DropReason::Frame);
        if frame.is_err() {
            self.at = self.datagram.len();
        }
        Some(frame)
    }
}
