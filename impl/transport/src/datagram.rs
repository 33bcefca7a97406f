//! The datagrams between servers, and between clients and servers.
//!
//! Messages to one destination share datagrams ([`Packer`]). A message too long for one datagram is split into pieces, which the
//! receiver reassembles ([`Unpacker`]). A retransmitted message keeps its number, so its pieces fill the gaps left by losses.
//! Datagrams that are corrupt, truncated, foreign or in another format are dropped and counted, never answered. The package's
//! README gives the byte layout.
//!
//! The checksum only detects accidental corruption. [`Secure`](crate::secure::Secure) keeps attackers out: it decrypts a datagram
//! before this module sees it.

pub(crate) mod control;
mod counters;
mod packer;
mod reassembly;
mod received;
mod sender;
#[cfg(test)]
mod tests;
mod unpacker;

use serde::de::DeserializeOwned;

pub use counters::{Counters, DropReason};
pub use packer::{NumbersKey, Packer, TooLong};
pub use received::Received;
pub use sender::{Peer, Role, Sender};
pub use unpacker::Unpacker;

/// Maximum message size in bytes, across all its pieces.
pub const MESSAGE_BYTES_MAX: usize = 1 << 20;
/// A datagram size that, with the IP and UDP headers, fits an MTU of 1,280: the least that IPv6 allows, and that of common tunnels.
pub const DATAGRAM_BYTES_DEFAULT: usize = 1_200;
/// The datagram size when no network frame limits it.
pub const DATAGRAM_BYTES_LOOPBACK: usize = crate::platform::LOOPBACK_BYTES;
/// The lowest allowed datagram size limit: shorter datagrams would be mostly headers.
pub const DATAGRAM_BYTES_MIN: usize = 512;
/// Maximum UDP payload over IPv4, in bytes.
pub const DATAGRAM_BYTES_MAX: usize = 65_507;

const MAGIC: [u8; 2] = *b"LH";
const VERSION: u8 = 1;
pub(crate) const HEADER_BYTES: usize = 32;
pub(crate) const FRAME_HEADER_BYTES: usize = 5;
const PIECE_HEADER_BYTES: usize = 16;
const KIND_WHOLE: u8 = 0;
const KIND_PIECE: u8 = 1;
const KIND_CONTROL: u8 = 2;
const KIND_FRAGMENT: u8 = 3;
pub(crate) const KIND_PADDING: u8 = 4;

/// The header fields common to all of a sender's datagrams.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Origin {
    /// The cluster that the sender belongs to.
    pub cluster: u64,
    /// The sender.
    pub sender: Sender,
    /// Which start of the sender this is.
    pub generation: u64,
}

impl Origin {
    /// A datagram's header, without its checksum.
    pub(crate) fn encode(&self) -> [u8; HEADER_BYTES] {
        let (kind, id) = match self.sender {
            Sender::Server(id) => (0, id.into()),
            Sender::Client(id) => (1, id),
        };
        let mut header = [0; HEADER_BYTES];
        header[..2].copy_from_slice(&MAGIC);
        header[2] = VERSION;
        header[3] = kind;
        header[8..16].copy_from_slice(&self.cluster.to_le_bytes());
        header[16..24].copy_from_slice(&id.to_le_bytes());
        header[24..].copy_from_slice(&self.generation.to_le_bytes());
        header
    }

    /// Decodes and validates a datagram's header.
    fn decode(datagram: &[u8], cluster: u64) -> Result<Self, DropReason> {
        let header = datagram.first_chunk::<HEADER_BYTES>().ok_or(DropReason::TooShort)?;
        if datagram.len() > DATAGRAM_BYTES_MAX {
            return Err(DropReason::TooLong);
        }
        if header[..2] != MAGIC {
            return Err(DropReason::Magic);
        }
        if header[2] != VERSION {
            return Err(DropReason::Version); // its checksum may be elsewhere
        }
        if header[4..8] != checksum(datagram).to_le_bytes() {
            return Err(DropReason::Checksum);
        }
        let number = |at: usize| u64::from_le_bytes(std::array::from_fn(|index| header[at + index]));
        if number(8) != cluster {
            return Err(DropReason::Cluster);
        }
        let sender = match (header[3], u8::try_from(number(16))) {
            (0, Ok(id)) => Sender::Server(id),
            (1, _) => Sender::Client(number(16)),
            _ => return Err(DropReason::Sender),
        };
        Ok(Self { cluster, sender, generation: number(24) })
    }
}

/// How much of a message fits into a datagram beside the headers, in bytes.
const fn piece_bytes(datagram_bytes: usize) -> usize {
    datagram_bytes - HEADER_BYTES - FRAME_HEADER_BYTES - PIECE_HEADER_BYTES
}

/// A datagram's checksum, which covers every byte except the checksum field.
fn checksum(datagram: &[u8]) -> u32 {
    crc32c::crc32c_append(crc32c::crc32c(&datagram[..4]), &datagram[8..])
}

/// Writes a datagram's checksum into its header.
pub(crate) fn seal(datagram: &mut [u8]) {
    let checksum = checksum(datagram);
    datagram[4..8].copy_from_slice(&checksum.to_le_bytes());
}

/// Appends a frame's header. A length beyond any datagram's stands for the rest of a batch.
#[inline]
pub(crate) fn begin_frame(frames: &mut Vec<u8>, kind: u8, channel: u16, length: usize) {
    let (channel, length) = (channel.to_le_bytes(), u16::try_from(length).unwrap_or(u16::MAX).to_le_bytes());
    frames.extend_from_slice(&[kind, channel[0], channel[1], length[0], length[1]]);
}

/// Appends a whole message's frame.
pub(crate) fn push_message(frames: &mut Vec<u8>, channel: u16, body: &[u8]) {
    begin_frame(frames, KIND_WHOLE, channel, body.len());
    frames.extend_from_slice(body);
}

/// A message body could not be decoded as the expected type.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
#[error("a message's body is not of the expected kind, or has bytes left over")]
pub struct Undecodable;

/// Reads a message's body.
///
/// # Errors
/// If it is of another kind, or bytes are left over.
pub fn decode<T: DeserializeOwned>(body: &[u8]) -> Result<T, Undecodable> {
    match postcard::take_from_bytes(body) {
        Ok((message, [])) => Ok(message),
        _ => Err(Undecodable),
    }
}
