mod cluster;
mod copies;
mod requests;

use leasehold_engine::handlers::payload::Payload;
use leasehold_engine::host::{Applied, Done};
use leasehold_engine::server::SnapshotPolicy;
use leasehold_engine::state_machine::StateMachine;
use spec::{LocalTime, ServerId, Slot};
use tokio::sync::oneshot;

use super::entry::{Entry, Position, Reply, Turn, UploadId, decode, encode};
use super::stream::{BACKLOG_BYTES_MAX, Stream};
use super::{Groups, Layer};

fn apply(stream: &mut Stream, entry: &Entry) -> Reply {
    stream.apply(0, entry.clone(), &encode(entry)).unwrap()
}

fn batch(update: &[u8]) -> Entry {
    Entry::Batch(vec![update.into()])
}

fn part(server: u8, at: u64, offset: u64, is_last: bool) -> Entry {
    let position = Position { applied: 1, turns: vec![1], offsets: vec![at] };
    Entry::Part {
        upload: UploadId { server: ServerId(server), claim: 0, position },
        offset,
        bytes: "s".into(),
        is_last,
    }
}

#[test]
fn a_group_gives_up_only_turns_that_it_has_not_taken() {
    let mut stream = Stream::default();
    let rounds = [0, 5, 2].map(|turns| {
        apply(&mut stream, &Entry::Progress { turns, executed: 0, covered: 0 });
        apply(&mut stream, &batch(b"u"))
    });
    assert_eq!(rounds, [0, 5, 6].map(|round| Reply::Ordered(Turn { round, group: 0 })));
}

#[test]
fn a_full_backlog_refuses_batches_until_an_executor_reports() {
    let (mut stream, long) = (Stream::default(), batch(&vec![0; 1 << 20]));
    let ordered = (0..40).filter(|_| apply(&mut stream, &long) != Reply::Refused).count();
    assert_eq!(ordered as u64, BACKLOG_BYTES_MAX >> 20);
    apply(&mut stream, &Entry::Progress { turns: 0, executed: u64::MAX, covered: 0 });
    assert_ne!(apply(&mut stream, &long), Reply::Refused);
}

#[test]
fn a_shared_snapshot_is_whole_from_one_primary_and_newer_than_the_last() {
    let claim = |server, claims| Entry::Claim { server: ServerId(server), claims };
    let mut stream = Stream::default();
    for (entry, is_accepted) in [
        (claim(0, 0), true),
        (claim(1, 0), false),
        (part(1, 9, 0, false), false),
        (part(0, 9, 0, false), true),
        (part(0, 9, 2, true), false),
        (part(0, 8, 1, true), false),
        (part(0, 9, 1, true), true),
        (claim(1, 1), true),
        (part(1, 8, 0, true), false),
    ] {
        assert_eq!(apply(&mut stream, &entry) == Reply::Accepted, is_accepted, "{entry:?}");
    }
    assert_eq!(std::io::read_to_string(stream.shared_snapshot.unwrap()).unwrap(), "ss");
}

#[test]
fn entries_and_snapshots_keep_their_stored_format() {
    let entries: [&[u8]; 6] = [
        b"\xFFLM\x01\x00\x01\x01a",
        b"\xFFLM\x01\x00\x01\x01b",
        b"\xFFLM\x01\x02\x02\x00",
        b"\xFFLM\x01\x03\x02\x00\x01\x01\x01\x01\x0C\x00\x01s\x01",
        b"\xFFLM\x01\x01\x05\x18\x0C",
        b"\xFFLM\x01\x03\x02\x00\x02\x01\x02\x01\x18\x00\x01t\x00",
    ];
    let snapshot: &[u8] = b"\x1D\0\0\0\xFFLM\x01\x05\x0C\x24\x18\x01\x02\x01\
        \x01\x02\x00\x01\x01\x01\x01\x0C\x01\x01\x02\x00\x02\x01\x02\x01\x18\x01\
        \x01\0\0\0s\x01\0\0\0t\x08\0\0\0\xFFLM\x01\x00\x01\x01b\x08\0\0\0\xFFLM\x01\x01\x05\x18\x0C";
    let mut stream = Stream::default();
    entries.iter().for_each(|entry| {
        assert_ne!(stream.apply(0, decode(entry).unwrap(), entry).unwrap(), Reply::Refused);
    });
    for stream in [stream, Stream::read(&mut &*snapshot).unwrap()] {
        let mut written = Vec::new();
        stream.write(&mut written).unwrap();
        assert_eq!(written, snapshot);
        assert_eq!([0, 12].map(|offset| stream.entry_at(offset)), [None, Some((batch(b"b"), 24))]);
    }
    assert!((0..snapshot.len()).all(|length| Stream::read(&mut &snapshot[..length]).is_none()));
}

/// Returns each update, and proposes one whenever it is passed the time.
struct Echo;

impl StateMachine for Echo {
    fn apply(&mut self, _: Slot, update: &[u8]) -> Vec<u8> {
        update.into()
    }

    fn query(&self, _: &[u8]) -> Vec<u8> {
        Vec::new()
    }

    fn pass_time(&mut self, _: ServerId, _: LocalTime) -> Option<Vec<u8>> {
        Some(b"time".into())
    }
}

/// A server that leads the last of three groups. Its clock stands still unless a test moves it.
#[derive(Default)]
struct Scripted {
    proposed: Vec<(u16, Payload, Done<Applied>)>,
    millis: i64,
}

impl Groups for Scripted {
    fn propose(&mut self, group: u16, update: Payload, done: Done<Applied>) {
        self.proposed.push((group, update, done));
    }

    fn query(&mut self, _: u16, _: Payload, _: Done<Vec<u8>>) {}

    fn catch_up_from_followers(&mut self, _: u16) {}

    fn leads(&self, group: u16) -> bool {
        group == 2
    }

    fn now(&self) -> LocalTime {
        LocalTime(self.millis * 1_000_000)
    }
}

impl Scripted {
    /// One round of consensus in all groups. Returns what was chosen.
    fn round(&mut self, layer: &mut Layer<Echo>) -> Vec<(u16, Entry)> {
        layer.tend(self, &mut |job| job()).unwrap();
        let choose = |(group, entry, done): (_, Payload, Done<_>)| {
            done.send(Ok((Slot(1), layer.machine(group).apply(Slot(1), &entry.0)))).unwrap();
            (group, decode(&entry.0).unwrap())
        };
        self.proposed.drain(..).map(choose).collect()
    }
}

fn executor() -> (Layer<Echo>, Scripted) {
    (Layer::new(ServerId(0), 3, Some(Echo), SnapshotPolicy::default(), 9), Scripted::default())
}

#[test]
fn idle_groups_cost_one_entry_each_and_one_more_round_without_any_timer() {
    let (mut layer, mut server) = executor();
    (0..99).for_each(|_| drop(layer.machine(2).apply(Slot(1), &encode(&batch(b"other")))));
    let give_up = |turns| [0, 1].map(|group| (group, Entry::Progress { turns, executed: 0, covered: 0 }));
    assert_eq!(server.round(&mut layer), give_up(99));
    let (done, mut result) = oneshot::channel();
    layer.propose("u".into(), done);
    assert_eq!([(); 3].map(|()| server.round(&mut layer).len()), [1, 2, 0]);
    assert_eq!(result.try_recv().unwrap(), Ok((Slot(100), b"u".into())));
}

#[test]
fn an_executor_passes_the_time_once_the_primary_has_stopped_renewing() {
    let (mut layer, mut server) = executor();
    let passed_at = (0..20).find(|&second| {
        if second < 9 {
            layer.machine(0).apply(Slot(1), &encode(&Entry::Claim { server: ServerId(1), claims: second }));
        }
        server.millis += 1_000;
        server.round(&mut layer).contains(&(2, batch(b"time")))
    });
    assert_eq!(passed_at, Some(12));
}
