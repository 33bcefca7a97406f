//! Snapshot transfer. The lagging server requests one window of bytes at a time, and the next once that is complete. So the
//! transfer never outruns either side or the network, and lost, late or duplicate pieces are harmless. Received bytes are kept if
//! either side stalls, the source restarts, or another source with the same snapshot takes over.

use std::collections::BTreeMap;

use spec::{LocalTime, ServerId, Slot, Span};
use thiserror::Error;

use crate::clock::millis;
use crate::payload::Payload;
use crate::storage::Storage;
use crate::storage::snapshot::Content;
use crate::wire::{Edition, SnapshotAsk, SnapshotPiece};

/// Bytes per request.
const WINDOW_BYTES: u64 = 64 << 10;
/// Space reserved in a piece's datagram for everything but its data.
const OVERHEAD_BYTES: usize = 160;
const PIECE_BYTES_MAX: usize = 16 << 10;
/// Maximum size of a fetched snapshot.
const SNAPSHOT_BYTES_MAX: u64 = 8 << 30;
/// Retransmission timeout.
const ASK_AGAIN_AFTER: Span = millis(50);
/// Timeout after which a silent source is replaced.
const SILENT_MAX: Span = millis(1_000);
/// After a request, a snapshot stays in memory and the next is postponed for this long plus twice the transfer time so far: the
/// receiver has to write it, restore it and learn the slots after it.
const KEPT_FOR_MIN: Span = millis(500);
/// Upper limit on that time.
const KEPT_FOR_MAX: Span = millis(5_000);

/// The snapshot that others are fetching from here.
#[derive(Debug, Default)]
pub(super) struct Sending {
    current: Option<(Edition, Payload)>,
    /// The time of the first request after an idle period.
    since: Option<LocalTime>,
    until: Option<LocalTime>,
}

impl Sending {
    pub(super) fn is_in_use(&self, now: LocalTime) -> bool {
        self.until.is_some_and(|until| now < until)
    }

    /// Notes a request, which extends the time that the snapshot is kept.
    fn note_ask(&mut self, now: LocalTime) {
        let on_its_way = now - *self.since.get_or_insert(now);
        let kept_for = KEPT_FOR_MIN.0.saturating_add(on_its_way.times(2).0);
        self.until = Some(now + Span(kept_for).min(KEPT_FOR_MAX));
    }

    /// When the snapshot may be dropped from memory.
    pub(super) fn next(&self) -> Option<LocalTime> {
        self.until
    }

    /// Drops the snapshot from memory once requests have stopped.
    pub(super) fn forget_unused(&mut self, now: LocalTime) {
        if !self.is_in_use(now) {
            *self = Self::default();
        }
    }

    /// The requested pieces, each sized to fit `datagram_bytes`; none if the group has no such snapshot.
    pub(super) fn pieces(
        &mut self,
        group: u16,
        ask: SnapshotAsk,
        storage: &impl Storage,
        datagram_bytes: usize,
        now: LocalTime,
    ) -> Option<Vec<SnapshotPiece>> {
        if self.current.as_ref().is_none_or(|(edition, _)| edition.slot < ask.least) {
            let slots = storage.snapshots(group).into_iter().filter(|&slot| slot >= ask.least);
            let content = slots.filter_map(|slot| storage.read_snapshot(group, slot).ok()).next()?;
            let body = Payload::from(content.encode());
            let checksum = crc32c::crc32c(&body.0);
            let edition = Edition { slot: content.slot(), bytes: body.0.len() as u64, checksum };
            self.current = Some((edition, body));
        }
        self.note_ask(now);
        let (edition, body) = self.current.clone()?;
        let offset = if ask.edition == Some(edition) { ask.offset } else { 0 };
        let piece_bytes = datagram_bytes.saturating_sub(OVERHEAD_BYTES).clamp(64, PIECE_BYTES_MAX);
        let start = usize::try_from(offset.min(edition.bytes)).unwrap_or(body.0.len());
        let end = usize::try_from((offset + WINDOW_BYTES).min(edition.bytes)).unwrap_or(body.0.len());
        let pieces = (start..end).step_by(piece_bytes).map(|at| {
            let bytes = Payload::from(&body.0[at..(at + piece_bytes).min(end)]);
            SnapshotPiece { edition, offset: at as u64, bytes }
        });
        Some(pieces.collect())
    }
}

/// The snapshot that this server is fetching, if any.
#[derive(Debug, Default)]
pub(super) struct Fetch(Option<Fetching>);

impl Fetch {
    /// Fetches a snapshot up to `least` or later from `from`. If `may` is false, no new fetch starts, but a current one
    /// continues.
    pub(super) fn want(&mut self, from: ServerId, least: Slot, now: LocalTime, may: bool) {
        match &mut self.0 {
            None if !may => {}
            None => self.0 = Some(Fetching::new(from, least, now)),
            Some(fetching) if fetching.is_silent(now) => {
                (fetching.from, fetching.least, fetching.has_answered) = (from, least, false);
                (fetching.ask_at, fetching.heard_at) = (now, now);
            }
            Some(_) => {}
        }
    }

    /// When the next request is due.
    pub(super) fn next(&self) -> Option<LocalTime> {
        self.0.as_ref().map(|fetching| fetching.ask_at)
    }

    /// The next request and its destination, if due. Cancels the fetch if `committed` has caught up meanwhile.
    pub(super) fn ask_if_due(&mut self, committed: Slot, now: LocalTime) -> Option<(ServerId, SnapshotAsk)> {
        let fetching = self.0.as_mut().filter(|fetching| fetching.ask_at <= now)?;
        if committed >= fetching.least {
            self.0 = None;
            return None;
        }
        Some((fetching.from, fetching.ask(now)))
    }

    /// Takes a piece. Returns the snapshot once it is complete.
    ///
    /// # Errors
    /// If the snapshot is corrupt.
    pub(super) fn take(
        &mut self,
        from: ServerId,
        piece: SnapshotPiece,
        now: LocalTime,
    ) -> Result<Option<Content>, Altered> {
        if !self.0.as_mut().is_some_and(|fetching| fetching.take(from, piece, now)) {
            return Ok(None);
        }
        self.0.take().and_then(Fetching::finish).map(Some).ok_or(Altered { from })
    }
}

/// A fetched snapshot is corrupt.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Error)]
#[error("a snapshot from server {from} arrived corrupt, and will be fetched again if still needed")]
pub(super) struct Altered {
    from: ServerId,
}

/// The state of a fetch in progress.
#[derive(Debug)]
struct Fetching {
    from: ServerId,
    /// Whether this source has responded. Until it has, a snapshot older than an earlier source's is accepted.
    has_answered: bool,
    /// The lowest acceptable slot.
    least: Slot,
    edition: Option<Edition>,
    received: Vec<u8>,
    /// Pieces that arrived out of order.
    early: BTreeMap<u64, Payload>,
    ask_at: LocalTime,
    heard_at: LocalTime,
    /// The end of the last requested window.
    window_end: u64,
}

impl Fetching {
    fn new(from: ServerId, least: Slot, now: LocalTime) -> Self {
        Self {
            from,
            has_answered: false,
            least,
            edition: None,
            received: Vec::new(),
            early: BTreeMap::new(),
            ask_at: now,
            heard_at: now,
            window_end: 0,
        }
    }

    fn ask(&mut self, now: LocalTime) -> SnapshotAsk {
        let offset = self.received.len() as u64;
        self.ask_at = now + ASK_AGAIN_AFTER;
        self.window_end = offset + WINDOW_BYTES;
        SnapshotAsk { least: self.least, edition: self.edition, offset }
    }

    fn is_silent(&self, now: LocalTime) -> bool {
        now - self.heard_at > SILENT_MAX
    }

    /// Takes a piece. Returns whether the snapshot is complete.
    fn take(&mut self, from: ServerId, piece: SnapshotPiece, now: LocalTime) -> bool {
        let SnapshotPiece { edition, offset, bytes } = piece;
        let is_older = self.has_answered && self.edition.is_some_and(|current| edition.slot < current.slot);
        if from != self.from || edition.slot < self.least || is_older || edition.bytes > SNAPSHOT_BYTES_MAX {
            return false;
        }
        if self.edition != Some(edition) {
            // The source has a different snapshot now, so start again.
            self.edition = Some(edition);
            self.received.clear();
            self.early.clear();
        }
        (self.heard_at, self.has_answered) = (now, true);
        let have = self.received.len() as u64;
        let end = offset.saturating_add(bytes.0.len() as u64);
        if offset < have || end > (have + WINDOW_BYTES * 2).min(edition.bytes) {
            return false;
        }
        self.early.insert(offset, bytes);
        while let Some(next) = self.early.remove(&(self.received.len() as u64)) {
            self.received.extend_from_slice(&next.0);
        }
        let have = self.received.len() as u64;
        self.early.retain(|&offset, _| offset > have);
        if have >= self.window_end {
            self.ask_at = now;
        }
        have == edition.bytes
    }

    /// The received snapshot, if its checksum matches.
    fn finish(self) -> Option<Content> {
        let edition = self.edition?;
        let is_whole = crc32c::crc32c(&self.received) == edition.checksum;
        let content = Content::decode(&self.received).ok().filter(|content| content.slot() == edition.slot);
        content.filter(|_| is_whole)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::{any, proptest};
    use spec::Snapshot;

    use super::*;

    const SOURCE: ServerId = ServerId(1);
    const NOW: LocalTime = LocalTime(0);

    fn edition(body: &[u8]) -> Edition {
        Edition { slot: Slot(9), bytes: body.len() as u64, checksum: crc32c::crc32c(body) }
    }

    fn content() -> Content {
        let protocol = Snapshot { slot: Slot(9), ..Snapshot::default() };
        let state: Vec<u8> = (0..200_000_u32).map(|at| at.to_le_bytes()[0]).collect();
        Content { protocol, state: state.into(), ..Content::default() }
    }

    /// The pieces that answer a request.
    fn pieces(body: &[u8], ask: SnapshotAsk) -> Vec<SnapshotPiece> {
        let window = ask.offset..(ask.offset + WINDOW_BYTES).min(body.len() as u64);
        let edition = edition(body);
        let piece = |offset: u64| {
            let (at, end) = (usize::try_from(offset).unwrap(), usize::try_from(window.end).unwrap());
            let bytes = body[at..(at + 1_000).min(end)].to_vec();
            SnapshotPiece { edition, offset, bytes: bytes.into() }
        };
        window.clone().step_by(1_000).map(piece).collect()
    }

    proptest! {
        #[test]
        fn a_snapshot_arrives_whole_however_its_pieces_are_lost_repeated_and_mixed(seed in any::<u64>()) {
            let mut rng = crate::rng::Rng::seeded(seed);
            let body = content().encode();
            let mut fetching = Fetching::new(SOURCE, Slot(5), NOW);
            let mut flying = Vec::new();
            for round in 0.. {
                assert!(round < 1_000, "it does not come to an end");
                flying.extend(pieces(&body, fetching.ask(NOW)).into_iter().filter(|_| rng.percent(70)));
                let mut complete = false;
                for _ in 0..flying.len() {
                    let at = usize::try_from(rng.below(flying.len() as u64)).unwrap();
                    let piece = if rng.percent(20) { flying[at].clone() } else { flying.swap_remove(at) };
                    complete = fetching.take(SOURCE, piece, NOW);
                    assert!(fetching.early.len() as u64 <= WINDOW_BYTES * 2 / 1_000 + 1, "memory is bounded");
                    if complete || flying.is_empty() || rng.percent(5) {
                        break;
                    }
                }
                if complete {
                    break;
                }
            }
            assert_eq!(fetching.received, body);
            assert_eq!(fetching.finish().unwrap(), content());
        }
    }

    #[test]
    fn what_has_come_is_kept_when_another_source_has_the_same_snapshot() {
        let body = content().encode();
        let mut fetching = Fetching::new(SOURCE, Slot(5), NOW);
        for piece in pieces(&body, fetching.ask(NOW)) {
            fetching.take(SOURCE, piece, NOW);
        }
        fetching.from = ServerId(2);
        let ask = fetching.ask(NOW);
        assert_eq!((ask.offset, ask.edition), (WINDOW_BYTES, Some(edition(&body))));
        fetching.take(ServerId(2), pieces(&body, ask).remove(0), NOW);
        assert_eq!(fetching.received.len() as u64, WINDOW_BYTES + 1_000);
    }

    #[test]
    fn an_older_snapshot_will_do_if_its_source_is_the_only_one_left() {
        let (newer, older) =
            (content(), Content { protocol: Snapshot { slot: Slot(7), ..Snapshot::default() }, ..content() });
        let pieces = |content: &Content, ask| {
            let body = content.encode();
            let edition = Edition { slot: content.slot(), ..edition(&body) };
            let of_it = |piece| SnapshotPiece { edition, ..piece };
            pieces(&body, ask).into_iter().map(of_it).collect::<Vec<_>>()
        };
        let mut fetch = Fetch::default();
        fetch.want(SOURCE, Slot(8), NOW, true);
        let (_, ask) = fetch.ask_if_due(Slot(3), NOW).unwrap();
        for piece in pieces(&newer, ask) {
            assert_eq!(fetch.take(SOURCE, piece, NOW), Ok(None));
        }

        let (other, mut later) = (ServerId(2), NOW + SILENT_MAX + Span(1));
        fetch.want(other, Slot(5), later, true);
        for _ in 0..100 {
            let (from, ask) = fetch.ask_if_due(Slot(3), later).unwrap();
            assert_eq!((from, ask.least), (other, Slot(5)));
            // Like a real source, start again if the received bytes belong to another snapshot.
            let goes_on = ask.edition.is_some_and(|edition| edition.slot == older.slot());
            let ask = SnapshotAsk { offset: if goes_on { ask.offset } else { 0 }, ..ask };
            for piece in pieces(&older, ask) {
                if let Some(content) = fetch.take(other, piece, later).unwrap() {
                    assert_eq!(content, older);
                    return;
                }
            }
            later = later + ASK_AGAIN_AFTER;
        }
        panic!("it never comes");
    }

    #[test]
    fn a_snapshot_is_kept_for_longer_the_longer_it_has_been_on_its_way() {
        let kept_for = |asks: &[i64]| {
            let mut sending = Sending::default();
            let at = |ask: &i64| NOW + millis(*ask);
            asks.iter().for_each(|ask| sending.note_ask(at(ask)));
            sending.next().unwrap() - at(asks.last().unwrap())
        };
        assert_eq!(kept_for(&[0]), millis(500));
        assert_eq!(kept_for(&[0, 100, 250]), millis(1_000));
        assert_eq!(kept_for(&[0, 60_000]), millis(5_000));
    }

    #[test]
    fn a_snapshot_that_is_not_what_was_sent_is_not_taken() {
        let mut body = content().encode();
        let sent = edition(&body);
        body[1_000] ^= 1;
        let mut fetching = Fetching::new(SOURCE, Slot(5), NOW);
        (fetching.edition, fetching.received) = (Some(sent), body);
        assert_eq!(fetching.finish(), None);
    }

    #[test]
    fn pieces_of_strangers_of_older_snapshots_and_beyond_the_window_are_ignored() {
        let piece = |slot, offset, bytes| SnapshotPiece {
            edition: Edition { slot: Slot(slot), bytes, checksum: 0 },
            offset,
            bytes: Payload::from("abc"),
        };
        let mut fetching = Fetching::new(SOURCE, Slot(5), NOW);
        fetching.take(ServerId(2), piece(6, 0, 1_000), NOW);
        fetching.take(SOURCE, piece(4, 0, 1_000), NOW);
        fetching.take(SOURCE, piece(6, 0, u64::MAX), NOW);
        fetching.take(SOURCE, piece(6, WINDOW_BYTES * 3, WINDOW_BYTES * 4), NOW);
        fetching.take(SOURCE, piece(6, u64::MAX, WINDOW_BYTES * 4), NOW);
        assert!(fetching.received.is_empty() && fetching.early.is_empty());
    }
}
