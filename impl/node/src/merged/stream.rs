//! A group's replicated state: the turns that it has taken or given up since the latest shared snapshot, as a stream of records. The first
//! group also holds that shared snapshot.
//!
//! So an executor stores nothing of its own. Whatever it may need is in the groups' states, which the server already writes to snapshots,
//! repairs and sends to those who lag.

use std::collections::VecDeque;
use std::io::{self, BufRead, Read, Write};
use std::sync::Arc;

use leasehold_engine::handlers::payload::Payload;
use serde::{Deserialize, Serialize};
use spec::ServerId;
use spec::internal::audit::Audit;

use super::entry::{Entry, Position, Reply, Turn, UploadId, decode, encode};

/// A group refuses batches while so much of its stream waits for the fastest executor. Replicas must agree on it.
pub(super) const BACKLOG_BYTES_MAX: u64 = 16 << 20;
/// Records are kept in shared blocks of about this size, so that a long stream is cloned and trimmed quickly.
const BLOCK_BYTES: usize = 256 << 10;
pub(super) const PART_BYTES_MAX: usize = 256 << 10;
/// Begins a shared snapshot that has an audit.
const AUDITED: &[u8; 24] = b"\xffleasehold state\x3a\xc5\x91\x0e\x7d\xe8\x52\xb4";
const LENGTH_BYTES: usize = size_of::<u32>();
/// More than a snapshot's head takes, with two positions of 64 groups.
const HEAD_BYTES_MAX: u64 = 4 << 10;

/// The state machine's snapshot at one position, or its first parts.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct SharedSnapshot {
    id: UploadId,
    pub(super) bytes: u64,
    #[serde(skip)]
    parts: VecDeque<Payload>,
    #[serde(skip)]
    read: usize,
}

impl SharedSnapshot {
    /// What precedes the machine's snapshot in a shared snapshot that is written after the switch.
    pub(super) fn head(audit: &Audit) -> Vec<u8> {
        let mut head = AUDITED.to_vec();
        write_record(&mut head, &encode(audit)).expect("memory takes every write");
        head
    }

    pub(super) fn position(&self) -> &Position {
        &self.id.position
    }

    /// The audit of the shared snapshot's writer, if there is one, and a reader of the machine's snapshot.
    pub(super) fn open(&self) -> (Option<Audit>, Self) {
        let (mut rest, mut first) = (self.clone(), [0; AUDITED.len()]);
        let has_head = rest.read_exact(&mut first).is_ok() && first == *AUDITED;
        match has_head.then(|| decode(&read_record(&mut rest)?)).flatten() {
            Some(audit) => (Some(audit), rest),
            None => (None, self.clone()),
        }
    }
}

/// Consumes the parts, so read from a clone.
impl Read for SharedSnapshot {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        let Some(Payload(part)) = self.parts.front() else { return Ok(0) };
        let count = (&part[self.read..]).read(into)?;
        self.read += count;
        if self.read == part.len() {
            self.parts.pop_front();
            self.read = 0;
        }
        Ok(count)
    }
}

/// Offsets count the bytes of all records that the stream has ever had.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Stream {
    /// How many turns the group has taken or given up.
    pub(super) turns: u64,
    /// The offsets between which records are retained.
    pub(super) first: u64,
    pub(super) end: u64,
    /// The furthest offset that an executor has reported.
    pub(super) executed: u64,
    pub(super) primary: Option<ServerId>,
    pub(super) claims: u64,
    /// Its turns at the last claim, or in a later snapshot. Only timers depend on it.
    #[serde(skip)]
    pub(super) turns_at_claim: u64,
    pub(super) shared_snapshot: Option<SharedSnapshot>,
    unfinished: Option<SharedSnapshot>,
    /// Each with its offset. A record is an entry, behind its length.
    #[serde(skip)]
    blocks: VecDeque<(u64, Arc<Vec<u8>>)>,
}

impl Stream {
    /// A stream without entries that is trimmed up to `offset`.
    pub(super) fn beginning_at(offset: u64, shared_snapshot: Option<(Position, &[u8])>) -> Self {
        let shared_snapshot = shared_snapshot.map(|(position, snapshot)| SharedSnapshot {
            id: UploadId { server: ServerId(0), claim: 0, position },
            bytes: snapshot.len() as u64,
            parts: snapshot.chunks(PART_BYTES_MAX).map(Payload::from).collect(),
            read: 0,
        });
        Self { first: offset, end: offset, executed: offset, shared_snapshot, ..Self::default() }
    }

    /// Applies an entry of `group`'s log; none for a note.
    pub(super) fn apply(&mut self, group: u16, entry: Entry, encoded: &[u8]) -> Option<Reply> {
        Some(match entry {
            Entry::Batch(_) if self.end - self.executed >= BACKLOG_BYTES_MAX => Reply::Refused,
            Entry::Batch(_) | Entry::Audit(_) => {
                let turn = Turn { round: self.turns, group };
                self.turns = self.turns.checked_add(1)?;
                self.push(encoded);
                Reply::Ordered(turn)
            }
            Entry::Progress { turns, executed, covered } => {
                // Batches may have taken some or all of these turns since the executor asked.
                if turns > self.turns {
                    self.turns = turns;
                    self.push(encoded);
                }
                self.executed = executed.clamp(self.executed, self.end);
                self.trim(covered);
                Reply::Accepted
            }
            Entry::Claim { server, claims } if claims == self.claims => {
                (self.primary, self.claims) = (Some(server), claims + 1);
                self.turns_at_claim = self.turns;
                Reply::Accepted
            }
            Entry::Part { upload, offset, bytes, is_last } if self.primary == Some(upload.server) => {
                self.add_part(&upload, offset, bytes, is_last)
            }
            Entry::Claim { .. } | Entry::Part { .. } => Reply::Refused,
            Entry::Note(_) | Entry::InheritedNote(..) | Entry::SnapshotWanted => return None,
        })
    }

    /// How many bytes of all streams the latest shared snapshot covers.
    pub(super) fn covered_bytes(&self) -> u64 {
        self.shared_snapshot.as_ref().map_or(0, |it| it.position().bytes())
    }

    fn add_part(&mut self, id: &UploadId, offset: u64, part: Payload, is_last: bool) -> Reply {
        let is_newer =
            self.shared_snapshot.as_ref().is_none_or(|it| it.position().bytes() < id.position.bytes());
        if offset == 0 && is_newer {
            self.unfinished =
                Some(SharedSnapshot { id: id.clone(), bytes: 0, parts: VecDeque::new(), read: 0 });
        }
        let Some(unfinished) = self.unfinished.as_mut().filter(|it| it.id == *id && it.bytes == offset)
        else {
            return Reply::Refused;
        };
        unfinished.bytes += part.0.len() as u64;
        unfinished.parts.extend(Some(part).filter(|part| !part.0.is_empty()));
        if is_last {
            self.shared_snapshot = self.unfinished.take();
        }
        Reply::Accepted
    }

    fn push(&mut self, entry: &[u8]) {
        let bytes = LENGTH_BYTES + entry.len();
        if self.blocks.back().is_none_or(|(_, block)| block.len() + bytes > BLOCK_BYTES) {
            self.blocks.push_back((self.end, Arc::default()));
        }
        let (_, block) = self.blocks.back_mut().expect("there is one now");
        write_record(Arc::<Vec<u8>>::make_mut(block), entry).expect("an entry fits in a message");
        self.end += bytes as u64;
    }

    fn trim(&mut self, covered: u64) {
        self.first = covered.clamp(self.first, self.end);
        while self.blocks.front().is_some_and(|(offset, block)| offset + block.len() as u64 <= self.first) {
            self.blocks.pop_front();
        }
    }

    /// The entry at an offset, and the offset of the next; none if it is trimmed, or not learnt yet.
    pub(super) fn entry_at(&self, offset: u64) -> Option<(Entry, u64)> {
        let index = self.blocks.partition_point(|&(start, _)| start <= offset).checked_sub(1);
        let (start, block) = &self.blocks[index.filter(|_| offset >= self.first)?];
        let (length, rest) = block.get(usize::try_from(offset - start).ok()?..)?.split_first_chunk()?;
        let entry = rest.get(..u32::from_le_bytes(*length) as usize)?;
        Some((decode(entry)?, offset + (LENGTH_BYTES + entry.len()) as u64))
    }

    pub(super) fn snapshot_bytes_max(&self) -> u64 {
        let size = |snapshot: &SharedSnapshot| snapshot.bytes + (LENGTH_BYTES * snapshot.parts.len()) as u64;
        let shared_snapshots: u64 = self.shared_snapshot.iter().chain(&self.unfinished).map(size).sum();
        HEAD_BYTES_MAX + shared_snapshots + self.end - self.first
    }

    /// Writes the group's snapshot: the head, the shared snapshots' parts and the retained entries, each as a record.
    pub(super) fn write(&self, out: &mut dyn Write) -> io::Result<()> {
        write_record(out, &encode(self))?;
        for part in self.shared_snapshot.iter().chain(&self.unfinished).flat_map(|it| &it.parts) {
            write_record(out, &part.0)?;
        }
        self.blocks.iter().try_for_each(|(offset, block)| {
            let trimmed = usize::try_from(self.first.saturating_sub(*offset)).map_err(io::Error::other)?;
            out.write_all(&block[trimmed..])
        })
    }

    /// None if that is no stream's snapshot.
    pub(super) fn read(snapshot: &mut dyn BufRead) -> Option<Self> {
        let mut stream: Self = decode(&read_record(snapshot)?)?;
        for shared_snapshot in stream.shared_snapshot.iter_mut().chain(&mut stream.unfinished) {
            let mut lacking = shared_snapshot.bytes;
            while lacking > 0 {
                let part = read_record(snapshot)?;
                lacking = lacking.checked_sub(part.len() as u64)?;
                shared_snapshot.parts.push_back(part.into());
            }
        }
        stream.turns_at_claim = stream.turns;
        let end = std::mem::replace(&mut stream.end, stream.first);
        while !snapshot.fill_buf().ok()?.is_empty() {
            stream.push(&read_record(snapshot)?);
        }
        (stream.end == end && stream.executed <= end).then_some(stream)
    }
}

fn write_record(out: &mut dyn Write, bytes: &[u8]) -> io::Result<()> {
    out.write_all(&u32::try_from(bytes.len()).map_err(io::Error::other)?.to_le_bytes())?;
    out.write_all(bytes)
}

fn read_record(from: &mut dyn Read) -> Option<Vec<u8>> {
    let (mut length, mut bytes) = ([0; LENGTH_BYTES], Vec::new());
    from.read_exact(&mut length).ok()?;
    let length = u64::from(u32::from_le_bytes(length));
    (from.take(length).read_to_end(&mut bytes).ok()? as u64 == length).then_some(bytes)
}
