//! Snapshots of a group's state machine: content and file format.
//!
//! A file is a header of 64 bytes and a body, the [`Content`] in `postcard`. Numbers are little endian, checksums
//! are CRC32C. Only the body is sent between servers: the header names its server, while the body is the same everywhere.

pub(crate) mod stream;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use spec::{SessionId, Slot, Snapshot};
use thiserror::Error;

use crate::handlers::payload::Payload;
use crate::storage::identity::Identity;
use crate::wire::client_message::SnapshotId;
pub use stream::Body;
pub(crate) use stream::{State, Verified};

/// The format version. Other versions are rejected.
pub const VERSION: u32 = 1;
/// The length of a file's header in bytes.
pub const HEADER_BYTES: usize = 64;
const MAGIC: [u8; 8] = *b"LEASESNP";

/// The server-independent content of a snapshot.
#[derive(Clone, Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Content {
    /// The last slot that it covers, and the open sessions.
    pub protocol: Snapshot,
    /// The latest result of each session, and its slot.
    pub results: BTreeMap<SessionId, (Slot, Payload)>,
    /// A hash of every update up to the slot and its result.
    pub chain: u64,
    /// The state machine's own part.
    pub state: Payload,
}

impl Content {
    /// The last slot that it covers.
    #[must_use]
    pub fn slot(&self) -> Slot {
        self.protocol.slot
    }

    /// The last number that it covers.
    #[must_use]
    pub fn number(&self) -> Slot {
        self.protocol.number()
    }

    /// Serialises the content.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        postcard::to_vec(self).expect("a snapshot is plain data, and writing it to memory cannot fail")
    }

    /// Deserialises the content.
    ///
    /// # Errors
    /// If the bytes are not valid snapshot content.
    pub fn decode(bytes: &[u8]) -> Result<Self, Unusable> {
        match postcard::take_from_bytes(bytes) {
            Ok((content, [])) => Ok(content),
            _ => Err(Unusable::Undecodable),
        }
    }
}

/// Why a snapshot cannot be used.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
pub enum Unusable {
    /// Bytes are missing, or there are too many.
    #[error("it has {found} bytes instead of {expected}")]
    Length {
        /// The actual length in bytes.
        found: u64,
        /// The expected length in bytes.
        expected: u64,
    },
    /// The header is corrupt.
    #[error("its header fails its checksum")]
    Header,
    /// The body is corrupt.
    #[error("its content fails its checksum")]
    Body,
    /// It has another format version.
    #[error("it has format version {0}, and this program reads {VERSION}")]
    Version(u32),
    /// It belongs to another server, cluster, group or slot.
    #[error("it belongs elsewhere: {0}")]
    Foreign(String),
    /// It is intact, but does not decode as a snapshot.
    #[error("it is intact, but not a snapshot in this format")]
    Undecodable,
}

/// The header of a snapshot's file.
#[must_use]
pub fn header(identity: Identity, group: u16, slot: Slot, body: &[u8]) -> [u8; HEADER_BYTES] {
    header_of(identity, group, SnapshotId { slot, bytes: body.len() as u64, checksum: crc32c::crc32c(body) })
}

/// The header for a body with this slot, length and checksum.
pub(crate) fn header_of(identity: Identity, group: u16, body: SnapshotId) -> [u8; HEADER_BYTES] {
    let mut bytes = [0; HEADER_BYTES];
    bytes[..8].copy_from_slice(&MAGIC);
    bytes[8..12].copy_from_slice(&VERSION.to_le_bytes());
    bytes[12] = identity.server;
    bytes[14..16].copy_from_slice(&group.to_le_bytes());
    bytes[16..24].copy_from_slice(&identity.cluster.to_le_bytes());
    bytes[24..32].copy_from_slice(&body.slot.0.to_le_bytes());
    bytes[32..40].copy_from_slice(&body.bytes.to_le_bytes());
    bytes[56..60].copy_from_slice(&body.checksum.to_le_bytes());
    let checksum = crc32c::crc32c(&bytes[..60]);
    bytes[60..].copy_from_slice(&checksum.to_le_bytes());
    bytes
}

/// Validates and decodes a file that should be this group's snapshot up to `slot`.
///
/// # Errors
/// If any part of the file fails validation.
pub fn read(identity: Identity, group: u16, slot: Slot, file: &[u8]) -> Result<Content, Unusable> {
    let (head, body) = file.split_at(file.len().min(HEADER_BYTES));
    if read_header(identity, group, slot, head, file.len() as u64)?.checksum != crc32c::crc32c(body) {
        return Err(Unusable::Body);
    }
    let content = Content::decode(body)?;
    if content.slot() == slot { Ok(content) } else { Err(Unusable::Undecodable) }
}

/// Validates the header of a file of `found` bytes. Returns what it says of the body.
pub(crate) fn read_header(
    identity: Identity,
    group: u16,
    slot: Slot,
    head: &[u8],
    found: u64,
) -> Result<SnapshotId, Unusable> {
    let Some(head) = head.first_chunk::<HEADER_BYTES>() else {
        return Err(Unusable::Length { found, expected: HEADER_BYTES as u64 });
    };
    let number_at = |at: usize| u32::from_le_bytes(std::array::from_fn(|index| head[at + index]));
    let version = number_at(8);
    if head[..8] == MAGIC && version != VERSION {
        return Err(Unusable::Version(version));
    }
    if crc32c::crc32c(&head[..60]) != number_at(60) {
        return Err(Unusable::Header);
    }
    let bytes = u64::from_le_bytes(std::array::from_fn(|index| head[32 + index]));
    let expected = bytes.saturating_add(HEADER_BYTES as u64);
    if found != expected {
        return Err(Unusable::Length { found, expected });
    }
    let body = SnapshotId { slot, bytes, checksum: number_at(56) };
    if *head != header_of(identity, group, body) {
        return Err(Unusable::Foreign(format!("not group {group} of {identity} at slot {slot}")));
    }
    Ok(body)
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    const IDENTITY: Identity = Identity { cluster: 7, server: 2 };

    fn file() -> Vec<u8> {
        let protocol = Snapshot { slot: Slot(9), ..Snapshot::default() };
        let results = [(SessionId(Slot(1)), (Slot(8), Payload::from("ok")))].into();
        let body = Content { protocol, results, chain: 300, state: Payload::from("state") }.encode();
        let mut file = header(IDENTITY, 3, Slot(9), &body).to_vec();
        file.extend(body);
        file
    }

    #[test]
    fn a_snapshot_is_written_as_it_always_was() {
        let hex = file().iter().fold(String::new(), |hex, byte| hex + &format!("{byte:02x}"));
        assert_eq!(hex, include_str!("../../../tests/golden/snapshot.txt").trim_end());
    }

    #[test]
    fn a_snapshot_that_is_cut_or_bent_anywhere_is_refused() {
        let file = file();
        assert_eq!(read(IDENTITY, 3, Slot(9), &file).unwrap().state, Payload::from("state"));
        for at in 0..file.len() {
            assert!(read(IDENTITY, 3, Slot(9), &file[..at]).is_err(), "cut at {at}");
            let mut bent = file.clone();
            bent[at] ^= 1;
            assert!(read(IDENTITY, 3, Slot(9), &bent).is_err(), "bent at {at}");
        }
    }

    #[test]
    fn a_snapshot_of_anything_else_is_refused() {
        let file = file();
        let others = [
            (Identity { server: 1, ..IDENTITY }, 3, 9),
            (Identity { cluster: 8, ..IDENTITY }, 3, 9),
            (IDENTITY, 4, 9),
            (IDENTITY, 3, 8),
        ];
        for (identity, group, slot) in others {
            assert_matches!(read(identity, group, Slot(slot), &file), Err(Unusable::Foreign(_)));
        }
    }
}
