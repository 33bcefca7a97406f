//! The source's side of a snapshot transfer. The file is checked and read in the background; the server's thread only cuts a window
//! out of a block in memory. A request that has to wait for either is answered when it is done.

use std::io;

use litemap::LiteMap;
use spec::{LocalTime, ServerId, Slot, Span};

use super::fetch::WINDOW_BYTES;
use crate::clock::millis;
use crate::payload::Payload;
use crate::storage::Storage;
use crate::storage::snapshot::Body;
use crate::storage::task::{Task, discard};
use crate::wire::{SnapshotAsk, SnapshotPiece};

/// Bytes read from the file at a time.
const BLOCK_BYTES: u64 = 16 * WINDOW_BYTES;
/// Space reserved in a piece's datagram for everything but its data.
const OVERHEAD_BYTES: usize = 160;
const PIECE_BYTES_MAX: usize = 16 << 10;
/// After a request, a snapshot stays open and the next is postponed for this long plus twice the transfer time so far: the
/// receiver has to load it, write it and learn the slots after it.
const KEPT_FOR_MIN: Span = millis(500);
/// Upper limit on that time.
const KEPT_FOR_MAX: Span = millis(60_000);

/// The snapshot that others are fetching from here.
#[derive(Debug, Default)]
pub(in crate::server) struct Sending {
    /// It has passed its checksum.
    current: Option<Body>,
    /// The search for an intact snapshot.
    checking: Option<Task<Option<Body>>>,
    receivers: LiteMap<ServerId, Receiver>,
    /// The time of the first request after an idle period.
    since: Option<LocalTime>,
    until: Option<LocalTime>,
}

/// A server that fetches the snapshot.
#[derive(Debug, Default)]
struct Receiver {
    /// Its latest request, until that is answered.
    waiting: Option<SnapshotAsk>,
    block: Block,
    reading: Option<Task<io::Result<Block>>>,
}

/// A part of the current snapshot.
#[derive(Debug, Default)]
struct Block {
    offset: u64,
    bytes: Vec<u8>,
}

impl Block {
    fn get(&self, from: u64, to: u64) -> Option<&[u8]> {
        let index = |offset: u64| usize::try_from(offset.checked_sub(self.offset)?).ok();
        self.bytes.get(index(from)?..index(to)?)
    }
}

/// The answer to a request.
#[derive(Debug)]
pub(in crate::server) enum Served {
    Pieces(ServerId, Vec<SnapshotPiece>),
    /// There is no intact snapshot up to this slot or later.
    Missing(Slot),
}

impl Sending {
    pub(in crate::server) fn is_in_use(&self, now: LocalTime) -> bool {
        self.until.is_some_and(|until| now < until)
    }

    /// Notes a request for [`Self::serve`], and extends the time that the snapshot is kept.
    pub(in crate::server) fn on_request(&mut self, from: ServerId, ask: SnapshotAsk, now: LocalTime) {
        self.receivers.entry(from).or_default().waiting = Some(ask);
        let on_its_way = now - *self.since.get_or_insert(now);
        let kept_for = KEPT_FOR_MIN.0.saturating_add(on_its_way.times(2).0);
        self.until = Some(now + Span(kept_for).min(KEPT_FOR_MAX));
    }

    /// When the snapshot may be closed.
    pub(in crate::server) fn next(&self) -> Option<LocalTime> {
        self.until
    }

    /// Closes the snapshot once requests have stopped.
    pub(in crate::server) fn forget_unused(&mut self, storage: &mut impl Storage, now: LocalTime) {
        if self.until.is_some() && !self.is_in_use(now) {
            discard(storage, std::mem::take(self));
        }
    }

    /// Answers the requests that can be answered now, in pieces that fit `datagram_bytes`, and starts the work for the others.
    pub(in crate::server) fn serve(
        &mut self,
        group: u16,
        storage: &mut impl Storage,
        datagram_bytes: usize,
    ) -> Vec<Served> {
        let mut served = self.open_if_needed(group, storage);
        let Some(body) = &self.current else { return served };
        let piece_bytes = datagram_bytes.saturating_sub(OVERHEAD_BYTES).clamp(64, PIECE_BYTES_MAX);
        for (&to, receiver) in &mut self.receivers {
            match receiver.serve(body, storage, piece_bytes) {
                Ok(pieces) => served.extend(pieces.map(|pieces| Served::Pieces(to, pieces))),
                Err(_) => {
                    // The next request has the file checked again, which decides whether another one is needed.
                    self.replace(None, storage);
                    break;
                }
            }
        }
        served
    }

    /// Looks for an intact snapshot if a request needs a later one than the current.
    fn open_if_needed(&mut self, group: u16, storage: &mut impl Storage) -> Vec<Served> {
        let current = self.current.as_ref().map(|body| body.edition().slot);
        let is_unmet = |ask: &SnapshotAsk| current.is_none_or(|slot| slot < ask.least);
        let unmet = self.receivers.values().filter_map(|receiver| receiver.waiting).filter(is_unmet);
        if let Some(least) = unmet.map(|ask| ask.least).min().filter(|_| self.checking.is_none()) {
            let slots = storage.snapshots(group).into_iter().filter(|&slot| slot >= least);
            let bodies: Vec<_> = slots.filter_map(|slot| storage.open_snapshot(group, slot).ok()).collect();
            let newest_intact = || bodies.into_iter().find_map(|body| Some(body.verify().ok()?.body));
            self.checking = Some(Task::spawn(storage, newest_intact));
        }
        match Task::take_ended(&mut self.checking) {
            None => Vec::new(),
            Some(Some(body)) => {
                self.replace(Some(body), storage);
                Vec::new()
            }
            Some(None) => {
                let unmet =
                    self.receivers.iter_mut().filter_map(|(_, it)| it.waiting.take_if(|ask| is_unmet(ask)));
                unmet.map(|ask| Served::Missing(ask.least)).collect()
            }
        }
    }

    fn replace(&mut self, body: Option<Body>, storage: &mut impl Storage) {
        for (_, receiver) in &mut self.receivers {
            *receiver = Receiver { waiting: receiver.waiting, ..Receiver::default() };
        }
        if let Some(former) = std::mem::replace(&mut self.current, body) {
            discard(storage, former);
        }
    }
}

impl Receiver {
    /// The pieces for its request, if it has one and their bytes have been read.
    fn serve(
        &mut self,
        body: &Body,
        storage: &mut impl Storage,
        piece_bytes: usize,
    ) -> io::Result<Option<Vec<SnapshotPiece>>> {
        let edition = body.edition();
        let Some(ask) = self.waiting.filter(|ask| ask.least <= edition.slot) else { return Ok(None) };
        let offset = if ask.edition == Some(edition) { ask.offset.min(edition.bytes) } else { 0 };
        let end = (offset + WINDOW_BYTES).min(edition.bytes);
        loop {
            if let Some(read) = Task::take_ended(&mut self.reading) {
                self.block = read?;
            }
            if let Some(window) = self.block.get(offset, end) {
                self.waiting = None;
                let pieces = (offset..).step_by(piece_bytes).zip(window.chunks(piece_bytes));
                let piece = |(offset, bytes)| SnapshotPiece { edition, offset, bytes: Payload::from(bytes) };
                return Ok(Some(pieces.map(piece).collect()));
            }
            if self.reading.is_some() {
                return Ok(None);
            }
            let body = body.clone();
            let read = move || Ok(Block { offset, bytes: body.read(offset, BLOCK_BYTES)? });
            self.reading = Some(Task::spawn(storage, read));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_snapshot_is_kept_for_longer_the_longer_it_has_been_on_its_way() {
        let kept_for = |asks: &[i64]| {
            let mut sending = Sending::default();
            let at = |ask: &i64| LocalTime(0) + millis(*ask);
            let request = SnapshotAsk { least: Slot(1), edition: None, offset: 0 };
            asks.iter().for_each(|ask| sending.on_request(ServerId(1), request, at(ask)));
            sending.next().unwrap() - at(asks.last().unwrap())
        };
        assert_eq!(kept_for(&[0]), millis(500));
        assert_eq!(kept_for(&[0, 100, 250]), millis(1_000));
        assert_eq!(kept_for(&[0, 60_000]), millis(60_000));
    }
}
