//! The state machine's notes on the updates in the log. They are dropped with the log, so its limits bound them too.

use std::collections::VecDeque;

use spec::Slot;

use super::numbered_log::NumberedLog;
use crate::state_machine::AppliedLog;

/// The limits of a chunk. Small chunks grow and are freed in bounded time, however long the log is.
const CHUNK_SLOTS: u64 = 4096;
const CHUNK_BYTES: usize = 64 * 1024;

/// The notes of consecutive slots, end to end.
#[derive(Debug)]
struct Chunk {
    first: Slot,
    /// Where each slot's notes begin.
    starts: Vec<u16>,
    bytes: Vec<u8>,
}

/// The notes of all slots in the log. They cost two bytes per slot, beside the notes themselves.
#[derive(Debug, Default)]
pub(super) struct Notes {
    chunks: VecDeque<Chunk>,
    /// Lent to the state machine, and kept for its allocation.
    buffer: Vec<u8>,
}

impl Notes {
    /// Keeps what `apply` notes for a slot, which must follow all earlier ones.
    pub(super) fn record<T>(&mut self, slot: Slot, apply: impl FnOnce(&mut Vec<u8>) -> T) -> T {
        let result = apply(&mut self.buffer);
        if self.buffer.is_empty() {
            return result;
        }
        let has_room = |chunk: &&mut Chunk| {
            slot.0 - chunk.first.0 < CHUNK_SLOTS && chunk.bytes.len() + self.buffer.len() < CHUNK_BYTES
        };
        if let Some(Chunk { first, starts, bytes }) = self.chunks.back_mut().filter(has_room) {
            let start = u16::try_from(bytes.len()).expect("the chunk has room");
            starts.resize(usize::try_from(slot.0 - first.0).expect("the chunk has room") + 1, start);
            bytes.append(&mut self.buffer);
        } else {
            self.chunks.back_mut().into_iter().for_each(|full| full.bytes.shrink_to_fit());
            self.chunks.push_back(Chunk {
                first: slot,
                starts: vec![0],
                bytes: std::mem::take(&mut self.buffer),
            });
        }
        result
    }

    /// Drops the chunks that hold nothing above `base`.
    pub(super) fn trim(&mut self, base: Slot) {
        while self.chunks.front().is_some_and(|chunk| chunk.first.0 + chunk.starts.len() as u64 <= base.0 + 1)
        {
            self.chunks.pop_front();
        }
    }

    fn get(&self, slot: Slot) -> Option<&[u8]> {
        let chunk = &self.chunks[self.chunks.partition_point(|chunk| chunk.first <= slot).checked_sub(1)?];
        let place = usize::try_from(slot.0 - chunk.first.0).ok()?;
        let start = usize::from(*chunk.starts.get(place)?);
        let end = chunk.starts.get(place + 1).map_or(chunk.bytes.len(), |&end| end.into());
        (start < end).then(|| &chunk.bytes[start..end])
    }
}

/// The log with its notes, as a state machine reads it.
pub(super) struct NotedLog<'a> {
    pub(super) notes: &'a Notes,
    pub(super) log: NumberedLog<'a>,
    pub(super) first: Slot,
    pub(super) last: Slot,
}

impl AppliedLog for NotedLog<'_> {
    fn first(&self) -> Slot {
        self.first
    }

    fn last(&self) -> Slot {
        self.last
    }

    fn noted(&self, slot: Slot) -> Option<(&[u8], &[u8])> {
        let notes = self.notes.get(slot)?;
        Some((self.log.update(slot)?.1, notes))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn notes_of_any_size_are_found_by_their_slot_and_go_with_the_log() {
        let of = |slot: u64| match slot {
            _ if slot.is_multiple_of(3) || (9_000..20_000).contains(&slot) => Vec::new(),
            100 | 101 => vec![7; 3 * CHUNK_BYTES],
            _ => slot.to_string().repeat(if slot < 3_000 { 30 } else { 1 }).into_bytes(),
        };
        let mut notes = Notes::default();
        (1..25_000).for_each(|slot| notes.record(Slot(slot), |buffer| buffer.extend(of(slot))));
        for base in [0, 100, 8_000, 24_998] {
            notes.trim(Slot(base));
            for slot in base + 1..25_000 {
                assert_eq!(notes.get(Slot(slot)).unwrap_or_default(), of(slot), "{slot}");
            }
            assert!(notes.chunks.iter().skip(1).all(|chunk| chunk.first.0 > base));
        }
        assert!(notes.chunks.is_empty());
    }
}
