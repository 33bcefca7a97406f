//! The bytes of a segment: a header of 64 bytes, then frames, then nothing or zeros. All numbers are
//! little endian.
//!
//! The data of one sync is a *write*: a frame of records and a summary frame, or, each time the log is opened, a summary frame
//! alone. A *frame* is a 32-byte header, the body, and 1 to 32 bytes of padding up to a multiple of 32. So every frame header
//! lies within one disk sector and is written atomically, a search for headers need only check every 32nd byte, and the non-zero
//! padding shows whether the end of a frame was ever written.

use crate::storage::identity::Identity;

/// The format version. Other versions are rejected. Version 1 had no summaries.
pub(super) const VERSION: u32 = 2;

/// Starts every segment.
const SEGMENT_MAGIC: [u8; 8] = *b"LEASELOG";
/// The length of a segment's header in bytes.
pub(super) const SEGMENT_HEADER_BYTES: usize = 64;
/// Starts every frame. Non-zero, to distinguish a header from unwritten space.
const FRAME_MAGIC: u16 = 0xF2A3;
/// The length of a frame's header in bytes, and the alignment of frames.
pub(super) const FRAME_HEADER_BYTES: usize = 32;
/// Pads a frame. Non-zero, to distinguish it from unwritten space.
const PADDING: u8 = 0xFF;
/// The smallest unit that a disk writes, in bytes.
pub(super) const SECTOR_BYTES: usize = 512;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct SegmentHeader {
    pub(super) identity: Identity,
    /// Which of the server's disks it is on.
    pub(super) incarnation: u64,
    /// The segment's number, from 1; the file is named after it.
    pub(super) segment: u64,
    /// The log's position at the start of the segment.
    pub(super) start: Position,
}

/// A position in the log. Each frame and segment stores the position that it follows, so lost or stale data is detected.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub(super) struct Position {
    /// How many records there are.
    pub(super) records: u64,
    /// How often the directory was opened.
    pub(super) boots: u64,
    /// The header checksum of the frame before; 0 before the first.
    pub(super) previous: u32,
}

/// Why a segment's header cannot be used.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum HeaderError {
    /// Too short, or all zeros: a torn write.
    Unwritten,
    /// It has another format version.
    Version(u32),
    Damaged,
}

impl SegmentHeader {
    pub(super) fn encode(&self) -> [u8; SEGMENT_HEADER_BYTES] {
        let mut bytes = [0; SEGMENT_HEADER_BYTES];
        bytes[..8].copy_from_slice(&SEGMENT_MAGIC);
        bytes[8..12].copy_from_slice(&VERSION.to_le_bytes());
        bytes[12] = self.identity.server;
        bytes[16..24].copy_from_slice(&self.identity.cluster.to_le_bytes());
        bytes[24..32].copy_from_slice(&self.segment.to_le_bytes());
        bytes[32..40].copy_from_slice(&self.start.records.to_le_bytes());
        bytes[40..48].copy_from_slice(&self.start.boots.to_le_bytes());
        bytes[48..52].copy_from_slice(&self.start.previous.to_le_bytes());
        bytes[52..60].copy_from_slice(&self.incarnation.to_le_bytes());
        let checksum = crc32c::crc32c(&bytes[..60]);
        bytes[60..].copy_from_slice(&checksum.to_le_bytes());
        bytes
    }

    /// The identity in a header, without checking that the header is intact.
    pub(super) fn identity_claimed(bytes: &[u8; SEGMENT_HEADER_BYTES]) -> Identity {
        Identity { cluster: u64_at(bytes, 16), server: bytes[12] }
    }

    /// Reads the header at the beginning of a segment.
    pub(super) fn decode(segment: &[u8]) -> Result<Self, HeaderError> {
        let Some(bytes) = segment.first_chunk::<SEGMENT_HEADER_BYTES>() else {
            return Err(HeaderError::Unwritten);
        };
        if is_zero(bytes) {
            return Err(HeaderError::Unwritten);
        }
        let version = u32_at(bytes, 8);
        if bytes[..8] == SEGMENT_MAGIC && version != VERSION {
            return Err(HeaderError::Version(version)); // its checksum may be elsewhere
        }
        let header = Self {
            identity: Self::identity_claimed(bytes),
            incarnation: u64_at(bytes, 52),
            segment: u64_at(bytes, 24),
            start: Position {
                records: u64_at(bytes, 32),
                boots: u64_at(bytes, 40),
                previous: u32_at(bytes, 48),
            },
        };
        // Re-encoding checks the magic, version, checksum and unused bytes all at once.
        if header.encode() == *bytes { Ok(header) } else { Err(HeaderError::Damaged) }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum FrameKind {
    /// Records, each preceded by its group.
    Records = 1,
    /// A [`Summary`](super::summary::Summary) of the log so far.
    Summary = 2,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct FrameHeader {
    pub(super) kind: FrameKind,
    /// The header checksum of the frame before.
    pub(super) previous: u32,
    /// The length of the body in bytes, without the padding.
    pub(super) body_bytes: u32,
    /// How many bytes before this frame its write begins.
    pub(super) back: u32,
    /// How many records come before this frame.
    pub(super) records: u64,
    /// Covers the body and the padding.
    pub(super) body_checksum: u32,
    /// Covers the header and its location.
    pub(super) checksum: u32,
}

impl FrameHeader {
    /// Reads the frame header at `offset` of the segment, if it is intact. `seed` is the segment's [`seed`].
    pub(super) fn decode(segment: &[u8], offset: usize, seed: u32) -> Option<Self> {
        let bytes = segment.get(offset..)?.first_chunk::<FRAME_HEADER_BYTES>()?;
        if u16_at(bytes, 0) != FRAME_MAGIC || u32_at(bytes, 28) != header_checksum(bytes, offset as u64, seed)
        {
            return None;
        }
        let kind = match u16_at(bytes, 2) {
            1 => FrameKind::Records,
            2 => FrameKind::Summary,
            _ => return None,
        };
        Some(Self {
            kind,
            previous: u32_at(bytes, 4),
            body_bytes: u32_at(bytes, 8),
            back: u32_at(bytes, 12),
            records: u64_at(bytes, 16),
            body_checksum: u32_at(bytes, 24),
            checksum: u32_at(bytes, 28),
        })
    }

    /// The length of the whole frame in bytes.
    pub(super) fn frame_bytes(&self) -> usize {
        frame_bytes(self.body_bytes as usize)
    }
}

/// The total length of a frame with a body of `body_bytes`.
pub(super) fn frame_bytes(body_bytes: usize) -> usize {
    (FRAME_HEADER_BYTES + body_bytes + 1).next_multiple_of(FRAME_HEADER_BYTES)
}

/// Pads the frame at `start`, which consists of space for the header and a complete body. Returns the body's length in bytes.
pub(super) fn pad(bytes: &mut Vec<u8>, start: usize) -> u32 {
    let body_bytes = bytes.len() - start - FRAME_HEADER_BYTES;
    bytes.resize(start + frame_bytes(body_bytes), PADDING);
    u32::try_from(body_bytes).expect("what waits for one sync is far less than 4 GiB")
}

/// The inputs to a frame's header that cannot be derived from the frame's bytes.
#[derive(Clone, Copy, Debug)]
pub(super) struct Label {
    pub(super) kind: FrameKind,
    pub(super) body_bytes: u32,
    pub(super) back: usize,
    /// The frame's offset in the segment, in bytes.
    pub(super) offset: u64,
    /// The segment's [`seed`].
    pub(super) seed: u32,
}

/// Writes the header of a padded frame that comes after `position`. Returns its checksum.
pub(super) fn seal(frame: &mut [u8], label: &Label, position: Position) -> u32 {
    let (header, body) = frame.split_at_mut(FRAME_HEADER_BYTES);
    header[..2].copy_from_slice(&FRAME_MAGIC.to_le_bytes());
    header[2..4].copy_from_slice(&(label.kind as u16).to_le_bytes());
    header[4..8].copy_from_slice(&position.previous.to_le_bytes());
    header[8..12].copy_from_slice(&label.body_bytes.to_le_bytes());
    let back = u32::try_from(label.back).expect("what waits for one sync is far less than 4 GiB");
    header[12..16].copy_from_slice(&back.to_le_bytes());
    header[16..24].copy_from_slice(&position.records.to_le_bytes());
    header[24..28].copy_from_slice(&crc32c::crc32c(body).to_le_bytes());
    let checksum = header_checksum(header, label.offset, label.seed);
    header[28..].copy_from_slice(&checksum.to_le_bytes());
    checksum
}

/// The checksum seed for a segment's frames, so that a frame from another cluster, server or segment fails its checksum.
pub(super) fn seed(identity: Identity, segment: u64) -> u32 {
    let seed = crc32c::crc32c(&identity.cluster.to_le_bytes());
    let seed = crc32c::crc32c_append(seed, &[identity.server]);
    crc32c::crc32c_append(seed, &segment.to_le_bytes())
}

/// Covers the header's location and, through the body's checksum, the body.
fn header_checksum(header: &[u8], offset: u64, seed: u32) -> u32 {
    crc32c::crc32c_append(crc32c::crc32c_append(seed, &offset.to_le_bytes()), &header[..28])
}

pub(super) fn is_zero(bytes: &[u8]) -> bool {
    bytes.iter().all(|&byte| byte == 0)
}

fn u16_at(bytes: &[u8], at: usize) -> u16 {
    u16::from_le_bytes([bytes[at], bytes[at + 1]])
}

fn u32_at(bytes: &[u8], at: usize) -> u32 {
    u32::from(u16_at(bytes, at)) | u32::from(u16_at(bytes, at + 2)) << 16
}

fn u64_at(bytes: &[u8], at: usize) -> u64 {
    u64::from(u32_at(bytes, at)) | u64::from(u32_at(bytes, at + 4)) << 32
}
