//! The receiver's side of a snapshot transfer. It keeps telling the source how many bytes it has, and the source sends a limited
//! distance beyond them, as fast as the path allows. Lost, late or duplicate pieces are harmless. Received bytes are kept if
//! either side stalls, the source restarts, or another source with the same snapshot takes over.

use std::collections::BTreeMap;

use spec::{LocalTime, ServerId, Slot, Span};

use crate::handlers::payload::Payload;
use crate::support::clock::millis;
use crate::wire::client_message::{SnapshotId, SnapshotPiece, SnapshotRequest};

/// How far ahead of the receiver a source sends: the largest congestion window.
pub(crate) const AHEAD_BYTES_MAX: u64 = 16 << 20;
/// The receiver reports after so many bytes.
pub(crate) const WINDOW_BYTES: u64 = 64 << 10;
/// No more is requested while this many bytes wait for the disk.
const WAITING_BYTES_MAX: u64 = 64 * WINDOW_BYTES;
/// It also reports after this time.
const ASK_AGAIN_AFTER: Span = millis(50);
/// Limits of the timeout after which a silent source is replaced.
const SILENT_MIN: Span = millis(250);
const SILENT_MAX: Span = millis(1_000);
/// The round trips that a piece may take beyond that.
const SILENT_ROUND_TRIPS: i64 = 8;

/// What has arrived of a snapshot.
#[derive(PartialEq, Eq, Debug)]
pub(crate) enum Received {
    /// The next bytes. The offset is 0 again if the source has changed to another snapshot.
    Bytes { offset: u64, bytes: Vec<u8> },
    /// All bytes have been handed over, and the fetch is over. They are not checked yet.
    End { from: ServerId, snapshot_id: SnapshotId },
}

/// The snapshot that this server is fetching, if any.
#[derive(Debug, Default)]
pub(crate) struct Fetch(Option<Fetching>);

impl Fetch {
    /// Fetches a snapshot up to `least` or later from `from`. If `may` is false, no new fetch starts, but a current one
    /// continues.
    pub(crate) fn want(&mut self, from: ServerId, least: Slot, now: LocalTime, may: bool) {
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

    /// The server that is asked, and the least slot that its snapshot must have.
    pub(crate) fn source(&self) -> Option<(ServerId, Slot)> {
        self.0.as_ref().map(|fetching| (fetching.from, fetching.least))
    }

    /// Takes the round trip to the source.
    pub(crate) fn note_path(&mut self, round_trip_to: impl Fn(ServerId) -> Span) {
        self.0.iter_mut().for_each(|it| it.round_trip = round_trip_to(it.from));
    }

    /// When the next request is due.
    pub(crate) fn next(&self) -> Option<LocalTime> {
        self.0.as_ref().map(|fetching| fetching.ask_at)
    }

    /// The next request and its destination, if due. Cancels the fetch if `committed` has caught up meanwhile.
    pub(crate) fn ask_if_due(
        &mut self,
        committed: Slot,
        now: LocalTime,
    ) -> Option<(ServerId, SnapshotRequest)> {
        let fetching = self.0.as_mut().filter(|fetching| fetching.ask_at <= now)?;
        if committed >= fetching.least {
            self.0 = None;
            return None;
        }
        let ask = fetching.ask(now);
        (!fetching.is_complete() && !fetching.is_backed_up()).then_some((fetching.from, ask))
    }

    pub(crate) fn is_active(&self) -> bool {
        self.0.is_some()
    }

    /// Whether a piece has arrived.
    pub(crate) fn has_begun(&self) -> bool {
        self.0.as_ref().is_some_and(|fetching| fetching.snapshot_id.is_some())
    }

    /// Whether pieces arrive, or wait for the disk.
    pub(crate) fn is_arriving(&self, now: LocalTime) -> bool {
        self.0
            .as_ref()
            .is_some_and(|fetch| fetch.has_answered && (fetch.is_backed_up() || !fetch.is_silent(now)))
    }

    /// The snapshot that is arriving, until the first of its bytes are handed over.
    pub(crate) fn announced(&self) -> Option<SnapshotId> {
        self.0.as_ref().filter(|fetching| fetching.handed_over == 0)?.snapshot_id
    }

    pub(crate) fn cancel(&mut self) {
        self.0 = None;
    }

    pub(crate) fn on_piece(&mut self, from: ServerId, piece: SnapshotPiece, now: LocalTime) {
        if let Some(fetching) = &mut self.0 {
            fetching.take(from, piece, now);
        }
    }

    /// Hands over what has arrived, a window or more at a time.
    pub(crate) fn take_received(&mut self, now: LocalTime) -> Option<Received> {
        let fetching = self.0.as_mut()?;
        let length = fetching.received.len() as u64;
        if fetching.is_complete() && length == 0 {
            let Fetching { from, snapshot_id, .. } = self.0.take()?;
            return Some(Received::End { from, snapshot_id: snapshot_id? });
        }
        if length < WINDOW_BYTES && !fetching.is_complete() {
            return None;
        }
        if fetching.is_backed_up() {
            // The source was silent only because it was not asked.
            (fetching.ask_at, fetching.heard_at) = (now, now);
        }
        let offset = fetching.handed_over;
        fetching.handed_over += length;
        Some(Received::Bytes { offset, bytes: std::mem::take(&mut fetching.received) })
    }
}

/// The state of a fetch in progress.
#[derive(Debug)]
struct Fetching {
    from: ServerId,
    /// Whether this source has responded. Until it has, a snapshot older than an earlier source's is accepted.
    has_answered: bool,
    /// The lowest acceptable slot.
    least: Slot,
    snapshot_id: Option<SnapshotId>,
    /// How many bytes were handed over, and those after them.
    handed_over: u64,
    received: Vec<u8>,
    /// Pieces that arrived out of order.
    early: BTreeMap<u64, Payload>,
    ask_at: LocalTime,
    heard_at: LocalTime,
    /// The time of the first request, to any source.
    begun_at: LocalTime,
    /// The end of the last requested window.
    window_end: u64,
    round_trip: Span,
}

impl Fetching {
    fn new(from: ServerId, least: Slot, now: LocalTime) -> Self {
        Self {
            from,
            has_answered: false,
            least,
            snapshot_id: None,
            handed_over: 0,
            received: Vec::new(),
            early: BTreeMap::new(),
            ask_at: now,
            heard_at: now,
            begun_at: now,
            window_end: 0,
            round_trip: Span::ZERO,
        }
    }

    fn ask(&mut self, now: LocalTime) -> SnapshotRequest {
        let offset = self.offset();
        self.ask_at = now + ASK_AGAIN_AFTER;
        self.window_end = offset + WINDOW_BYTES;
        SnapshotRequest { least: self.least, snapshot_id: self.snapshot_id, offset }
    }

    /// How many bytes have arrived in order.
    fn offset(&self) -> u64 {
        self.handed_over + self.received.len() as u64
    }

    fn is_complete(&self) -> bool {
        self.snapshot_id.is_some_and(|snapshot_id| snapshot_id.bytes == self.offset())
    }

    fn is_backed_up(&self) -> bool {
        self.received.len() as u64 >= WAITING_BYTES_MAX
    }

    /// The source is usually the leader. If it dies, the election may need this server, so the timeout starts short. It grows with the
    /// age of the fetch, because more bytes may be lost by a change of source, and because all sources may be slow to answer.
    fn is_silent(&self, now: LocalTime) -> bool {
        let Span(age) = self.heard_at - self.begun_at;
        now - self.round_trip.times(SILENT_ROUND_TRIPS) - self.heard_at
            > Span(age / 2).clamp(SILENT_MIN, SILENT_MAX)
    }

    fn take(&mut self, from: ServerId, piece: SnapshotPiece, now: LocalTime) {
        let SnapshotPiece { snapshot_id, offset, bytes } = piece;
        let is_older =
            self.has_answered && self.snapshot_id.is_some_and(|current| snapshot_id.slot < current.slot);
        if from != self.from || snapshot_id.slot < self.least || is_older {
            return;
        }
        if self.snapshot_id != Some(snapshot_id) {
            // The source has a different snapshot now, so start again.
            self.snapshot_id = Some(snapshot_id);
            self.handed_over = 0;
            self.received.clear();
            self.early.clear();
        }
        (self.heard_at, self.has_answered) = (now, true);
        let have = self.offset();
        let end = offset.saturating_add(bytes.0.len() as u64);
        if offset < have || end > (have + AHEAD_BYTES_MAX).min(snapshot_id.bytes) {
            return;
        }
        self.early.insert(offset, bytes);
        while let Some(next) = self.early.remove(&self.offset()) {
            self.received.extend_from_slice(&next.0);
        }
        let have = self.offset();
        self.early = self.early.split_off(&have);
        if have >= self.window_end {
            self.ask_at = now;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use proptest::prelude::{any, proptest};
    use spec::Snapshot;

    use super::*;
    use crate::storage::snapshot::Content;

    const SOURCE: ServerId = ServerId(1);
    const NOW: LocalTime = LocalTime(0);

    fn snapshot_id(body: &[u8]) -> SnapshotId {
        SnapshotId { slot: Slot(9), bytes: body.len() as u64, checksum: crc32c::crc32c(body) }
    }

    fn content() -> Content {
        let protocol = Snapshot { slot: Slot(9), ..Snapshot::default() };
        let state: Vec<u8> = (0..200_000_u32).map(|at| at.to_le_bytes()[0]).collect();
        Content { protocol, state: state.into(), ..Content::default() }
    }

    /// The pieces that answer a request.
    fn pieces(body: &[u8], ask: SnapshotRequest) -> Vec<SnapshotPiece> {
        let window = ask.offset..(ask.offset + WINDOW_BYTES).min(body.len() as u64);
        let snapshot_id = snapshot_id(body);
        let piece = |offset: u64| {
            let (at, end) = (usize::try_from(offset).unwrap(), usize::try_from(window.end).unwrap());
            let bytes = body[at..(at + 1_000).min(end)].to_vec();
            SnapshotPiece { snapshot_id, offset, bytes: bytes.into() }
        };
        window.clone().step_by(1_000).map(piece).collect()
    }

    proptest! {
        #[needs::long]
        #[test]
        fn a_snapshot_arrives_whole_however_its_pieces_are_lost_repeated_and_mixed(seed in any::<u64>()) {
            let mut rng = crate::support::rng::Rng::seeded(seed);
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
                    fetching.take(SOURCE, piece, NOW);
                    complete = fetching.is_complete();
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
        assert_eq!((ask.offset, ask.snapshot_id), (WINDOW_BYTES, Some(snapshot_id(&body))));
        fetching.take(ServerId(2), pieces(&body, ask).remove(0), NOW);
        assert_eq!(fetching.received.len() as u64, WINDOW_BYTES + 1_000);
    }

    /// The milliseconds for which the current source is still asked, if it is silent from `since` on while another one makes offers.
    fn waits_ms(fetch: &mut Fetch, since: LocalTime) -> i64 {
        let source = |fetch: &Fetch| fetch.0.as_ref().unwrap().from;
        let other = ServerId(3 - source(fetch).0);
        let is_replaced = |&ms: &i64| {
            fetch.want(other, Slot(5), since + millis(ms) + Span(1), true);
            source(fetch) == other
        };
        (0..60_000).find(is_replaced).expect("it waits for ever")
    }

    #[test]
    fn a_source_that_dies_is_replaced_the_sooner_the_less_is_lost() {
        let body = content().encode();
        let waits = [0, 400, 1_200, 60_000].map(|dies_at_ms| {
            let (mut fetch, dies_at) = (Fetch::default(), NOW + millis(dies_at_ms));
            fetch.want(SOURCE, Slot(5), NOW, true);
            let (_, ask) = fetch.ask_if_due(Slot(3), NOW).unwrap();
            fetch.on_piece(SOURCE, pieces(&body, ask).remove(0), dies_at);
            waits_ms(&mut fetch, dies_at)
        });
        assert_eq!(waits, [250, 250, 600, 1_000]);
    }

    #[test]
    fn sources_that_are_all_slow_to_answer_get_more_time_in_turn() {
        let (mut fetch, mut now) = (Fetch::default(), NOW);
        fetch.want(SOURCE, Slot(5), now, true);
        let waits = [(); 7].map(|()| {
            let ms = waits_ms(&mut fetch, now);
            now = now + millis(ms) + Span(1);
            ms
        });
        assert!(waits.is_sorted() && waits[0] == 250 && waits[6] == 1_000, "{waits:?}");
    }

    #[test]
    fn an_older_snapshot_will_do_if_its_source_is_the_only_one_left() {
        let (newer, older) =
            (content(), Content { protocol: Snapshot { slot: Slot(7), ..Snapshot::default() }, ..content() });
        let pieces = |content: &Content, ask| {
            let body = content.encode();
            let snapshot_id = SnapshotId { slot: content.slot(), ..snapshot_id(&body) };
            let of_it = |piece| SnapshotPiece { snapshot_id, ..piece };
            pieces(&body, ask).into_iter().map(of_it).collect::<Vec<_>>()
        };
        let mut fetch = Fetch::default();
        fetch.want(SOURCE, Slot(8), NOW, true);
        let (_, ask) = fetch.ask_if_due(Slot(3), NOW).unwrap();
        for piece in pieces(&newer, ask) {
            fetch.on_piece(SOURCE, piece, NOW);
        }
        assert_matches!(fetch.take_received(NOW), Some(Received::Bytes { offset: 0, .. }));

        let (other, mut later) = (ServerId(2), NOW + SILENT_MAX + Span(1));
        fetch.want(other, Slot(5), later, true);
        let mut body = Vec::new();
        for _ in 0..100 {
            let (from, ask) = fetch.ask_if_due(Slot(3), later).unwrap();
            assert_eq!((from, ask.least), (other, Slot(5)));
            // Like a real source, start again if the received bytes belong to another snapshot.
            let goes_on = ask.snapshot_id.is_some_and(|snapshot_id| snapshot_id.slot == older.slot());
            let ask = SnapshotRequest { offset: if goes_on { ask.offset } else { 0 }, ..ask };
            for piece in pieces(&older, ask) {
                fetch.on_piece(other, piece, later);
            }
            while let Some(received) = fetch.take_received(later) {
                let Received::Bytes { offset, bytes } = received else {
                    return assert_eq!(Content::decode(&body).unwrap(), older);
                };
                assert_eq!(offset, body.len() as u64);
                body.extend(bytes);
            }
            later = later + ASK_AGAIN_AFTER;
        }
        panic!("it never comes");
    }

    #[test]
    fn a_snapshot_of_any_size_is_fetched_and_a_slow_disk_holds_the_requests_back() {
        let snapshot_id = SnapshotId { slot: Slot(9), bytes: 100 << 30, checksum: 0 };
        let mut fetch = Fetch::default();
        fetch.want(SOURCE, Slot(5), NOW, true);
        while let Some((_, SnapshotRequest { offset, .. })) = fetch.ask_if_due(Slot(3), NOW) {
            assert!(offset < WAITING_BYTES_MAX, "memory is bounded");
            fetch.on_piece(
                SOURCE,
                SnapshotPiece { snapshot_id, offset, bytes: vec![0; 64 << 10].into() },
                NOW,
            );
        }
        assert!(fetch.take_received(NOW).is_some());
        assert_eq!(fetch.ask_if_due(Slot(3), NOW).unwrap().1.offset, WAITING_BYTES_MAX);
    }

    #[test]
    fn pieces_of_strangers_of_older_snapshots_and_beyond_the_window_are_ignored() {
        let piece = |slot, offset, bytes| SnapshotPiece {
            snapshot_id: SnapshotId { slot: Slot(slot), bytes, checksum: 0 },
            offset,
            bytes: Payload::from("abc"),
        };
        let mut fetching = Fetching::new(SOURCE, Slot(5), NOW);
        fetching.take(ServerId(2), piece(6, 0, 1_000), NOW);
        fetching.take(SOURCE, piece(4, 0, 1_000), NOW);
        fetching.take(SOURCE, piece(6, AHEAD_BYTES_MAX, AHEAD_BYTES_MAX * 2), NOW);
        fetching.take(SOURCE, piece(6, u64::MAX, AHEAD_BYTES_MAX * 2), NOW);
        assert!(fetching.received.is_empty() && fetching.early.is_empty());
    }
}
