//! What a reused segment held before: a checksum of each sector, kept in a trailer of the file while it is being written.
//!
//! A torn write shows by the zeros of the sectors that it did not reach. In a reused file such a sector still has its former content,
//! and its checksum says so. The reader puts zeros in its place, and keeps in mind which zeros are of this kind.
//!
//! The trailer is the checksums, their own checksum, and [`MAGIC`]. It is cut off, with all former content, when the segment is
//! closed or reopened.

use super::format::{FRAME_HEADER_BYTES, SECTOR_BYTES, SEGMENT_HEADER_BYTES};

const MAGIC: [u8; 8] = *b"LEASESUM";
const SUM_BYTES: usize = size_of::<u32>();

/// The checksums of the sectors of a file that is written from its beginning.
#[derive(Default, Debug)]
pub(super) struct SectorSums {
    sums: Vec<u32>,
    /// How many bytes they cover; the last may cover a part of its sector.
    bytes: usize,
}

impl SectorSums {
    pub(super) fn append(&mut self, mut bytes: &[u8]) {
        while !bytes.is_empty() {
            let filled = self.bytes % SECTOR_BYTES;
            let (part, rest) = bytes.split_at(bytes.len().min(SECTOR_BYTES - filled));
            let before = if filled > 0 { self.sums.pop() } else { None };
            self.sums.push(crc32c::crc32c_append(before.unwrap_or(0), part));
            self.bytes += part.len();
            bytes = rest;
        }
    }

    /// How many bytes were appended.
    pub(super) fn bytes(&self) -> u64 {
        self.bytes as u64
    }

    /// The trailer for the file once zeros fill it up to `bytes`, a number of whole sectors.
    pub(super) fn into_trailer(mut self, bytes: u64) -> Vec<u8> {
        while self.bytes() < bytes {
            self.append(&[0; SECTOR_BYTES][self.bytes % SECTOR_BYTES..]);
        }
        let mut trailer: Vec<u8> = self.sums.into_iter().flat_map(u32::to_le_bytes).collect();
        trailer.extend(crc32c::crc32c(&trailer).to_le_bytes());
        trailer.extend(MAGIC);
        trailer
    }

    /// Takes the trailer off a segment's bytes, if they end with an intact one.
    pub(super) fn split_off(segment: &mut Vec<u8>) -> Option<Self> {
        let (rest, checksum) = segment.strip_suffix(&MAGIC)?.split_last_chunk::<SUM_BYTES>()?;
        let bytes = rest.len() / (SECTOR_BYTES + SUM_BYTES) * SECTOR_BYTES;
        let sums = &rest[bytes..];
        if crc32c::crc32c(sums).to_le_bytes() != *checksum {
            return None;
        }
        let sums = sums.as_chunks().0.iter().copied().map(u32::from_le_bytes).collect();
        segment.truncate(bytes);
        Some(Self { sums, bytes })
    }

    /// Puts zeros into the sectors that still have their former content. `frame_at` gives the length of the intact frame at an offset,
    /// if there is one. Such a frame is left alone, since it may well repeat what a sector, or the beginning of one, held before.
    /// Returns for each sector whether it had its former content.
    pub(super) fn blank(
        &self,
        segment: &mut [u8],
        frame_at: impl Fn(&[u8], usize) -> Option<usize>,
    ) -> Vec<bool> {
        let sectors = segment.chunks(SECTOR_BYTES).zip(&self.sums);
        let is_former: Vec<bool> = sectors.map(|(sector, &sum)| crc32c::crc32c(sector) == sum).collect();
        let mut offset = SEGMENT_HEADER_BYTES;
        while offset < segment.len() {
            let frame = frame_at(segment, offset);
            if frame.is_none() && is_former[offset / SECTOR_BYTES] {
                segment[offset..offset + FRAME_HEADER_BYTES].fill(0);
            }
            offset += frame.unwrap_or(FRAME_HEADER_BYTES);
        }
        is_former
    }
}
