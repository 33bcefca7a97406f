//! Reassembles pieces into messages, in bounded memory for any input.
//!
//! A retransmitted message keeps its number, so its pieces fill the gaps left by losses. A completed message is forgotten. Like
//! an unsplit message, it is delivered again if it arrives again, because the response may have been lost.

use std::collections::HashMap;

use super::{DATAGRAM_BYTES_MIN, DropReason, MESSAGE_BYTES_MAX, PIECE_HEADER_BYTES, Sender, piece_bytes};

/// Memory limit for unfinished messages. It applies to servers and clients separately, so clients cannot evict a server's
/// messages.
pub(super) const UNFINISHED_BYTES_MAX: usize = 16 << 20;
/// Minimum size of any piece but the last: the capacity of the smallest datagram. Bounds the number of pieces.
const PIECE_BYTES_MIN: usize = piece_bytes(DATAGRAM_BYTES_MIN);

/// One piece of a message, as a frame carries it.
#[derive(Clone, Copy, Debug)]
pub(super) struct Piece<'a> {
    pub(super) channel: u16,
    message: u64,
    /// The length of the whole message in bytes.
    message_bytes: usize,
    /// The length of each piece but the last in bytes.
    piece_bytes: usize,
    index: usize,
    bytes: &'a [u8],
}

impl<'a> Piece<'a> {
    /// Decodes a piece from a frame's body. Validates its header before anything is allocated for it.
    pub(super) fn decode(channel: u16, frame: &'a [u8]) -> Option<Self> {
        let (header, bytes) = frame.split_first_chunk::<PIECE_HEADER_BYTES>()?;
        let number = |at: usize, length: usize| {
            header[at..at + length].iter().rev().fold(0_u64, |number, &byte| number << 8 | u64::from(byte))
        };
        let [message_bytes, piece_bytes, index] = [(8, 4), (12, 2), (14, 2)]
            .map(|(at, length)| usize::try_from(number(at, length)).unwrap_or(usize::MAX));
        let is_possible = message_bytes <= MESSAGE_BYTES_MAX
            && piece_bytes >= PIECE_BYTES_MIN
            && index < message_bytes.div_ceil(piece_bytes)
            && bytes.len() == piece_bytes.min(message_bytes - index * piece_bytes);
        let message = number(0, 8);
        is_possible.then_some(Self { channel, message, message_bytes, piece_bytes, index, bytes })
    }
}

/// Identifies a message: sender, sender's generation, channel and message number.
type Id = (Sender, u64, u16, u64);

/// A message of which pieces are missing.
#[derive(Debug)]
struct Message {
    piece_bytes: usize,
    /// The pieces received so far, at their offsets.
    body: Vec<u8>,
    is_here: Vec<bool>,
    missing: usize,
}

impl Message {
    fn new(piece: &Piece<'_>) -> Self {
        let pieces = piece.message_bytes.div_ceil(piece.piece_bytes);
        Self {
            piece_bytes: piece.piece_bytes,
            body: vec![0; piece.message_bytes],
            is_here: vec![false; pieces],
            missing: pieces,
        }
    }

    fn add(&mut self, piece: &Piece<'_>) -> Result<(), DropReason> {
        if (self.body.len(), self.piece_bytes) != (piece.message_bytes, piece.piece_bytes) {
            return Err(DropReason::Piece);
        }
        if !std::mem::replace(&mut self.is_here[piece.index], true) {
            let start = piece.index * piece.piece_bytes;
            self.body[start..start + piece.bytes.len()].copy_from_slice(piece.bytes);
            self.missing -= 1;
        }
        Ok(())
    }
}

/// Unfinished messages, and how many bytes they take.
#[derive(Debug, Default)]
struct Generation {
    messages: HashMap<Id, Message>,
    bytes: usize,
}

impl Generation {
    fn insert(&mut self, id: Id, message: Message) {
        self.bytes += message.body.len();
        self.messages.insert(id, message);
    }

    fn remove(&mut self, id: &Id) -> Option<Message> {
        let message = self.messages.remove(id)?;
        self.bytes -= message.body.len();
        Some(message)
    }
}

/// The unfinished messages of all servers, or of all clients. Evicts those that have waited longest for a piece, so messages
/// still being retransmitted stay.
#[derive(Debug, Default)]
struct Unfinished {
    /// A message moves here whenever one of its pieces arrives.
    young: Generation,
    /// Messages that were in `young` when it last filled up and have had no piece since. Dropped when it fills up again.
    old: Generation,
}

impl Unfinished {
    fn add(&mut self, id: Id, piece: &Piece<'_>) -> Result<Option<Vec<u8>>, DropReason> {
        let known = self.young.remove(&id).or_else(|| self.old.remove(&id));
        let mut message = known.unwrap_or_else(|| Message::new(piece));
        let added = message.add(piece);
        if message.missing == 0 {
            return Ok(Some(message.body));
        }
        if self.young.bytes + message.body.len() > UNFINISHED_BYTES_MAX / 2 {
            self.old = std::mem::take(&mut self.young);
        }
        self.young.insert(id, message);
        added.map(|()| None)
    }
}

#[derive(Debug, Default)]
pub(super) struct Reassembly {
    of_servers: Unfinished,
    of_clients: Unfinished,
}

impl Reassembly {
    /// Adds a piece. Returns the message's body if it is now complete.
    pub(super) fn add(
        &mut self,
        sender: Sender,
        generation: u64,
        piece: &Piece<'_>,
    ) -> Result<Option<Vec<u8>>, DropReason> {
        let unfinished = match sender {
            Sender::Server(_) => &mut self.of_servers,
            Sender::Client(_) => &mut self.of_clients,
        };
        unfinished.add((sender, generation, piece.channel, piece.message), piece)
    }
}
