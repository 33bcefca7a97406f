//! The store's snapshot formats, written and read as streams. All are in `postcard`, and the oldest that can hold the state is used.
//!
//! | format | used | content |
//! | --- | --- | --- |
//! | plain | until the first transaction | a list of keys and values |
//! | 1 | | [`VERSIONED`], the format, `since`, the clock, and a list of keys, values and metadata |
//! | 2 | once there is cross-group state | format 1, and [`Sharing`] |
//! | 3 | once a group was closed | format 2, and the retired groups |
//! | 4 | once there is a quota | format 3, [`Quota`], the last slot applied, [`Holds`], and the groups' members |
//! | 5 | after the switch | format 4, in which the quota is optional, and [`Tombstones`] |

use std::io::{self, BufRead, ErrorKind, Read, Write};

use leasehold_engine::state_machine::NotASnapshot;
use serde::Serialize;
use serde::de::DeserializeOwned;
use spec::Slot;

use super::holds::Holds;
use super::lifetimes::End;
use super::quota::Quota;
use super::record::{Metadata, Record};
use super::records::Records;
use super::sharing::Sharing;
use super::tombstones::Tombstones;

/// An impossible count of pairs, so that a release which knows only the plain format sees a corrupt snapshot, not an empty one.
const VERSIONED: u64 = u64::MAX;
const FORMAT_ALONE: u8 = 1;
const FORMAT_SHARED: u8 = 2;
const FORMAT_RETIRED: u8 = 3;
const FORMAT_QUOTA: u8 = 4;
const FORMAT_SWITCHED: u8 = 5;

/// The replicated state of a store, without what can be derived from it.
pub(super) struct Snapshot {
    pub(super) records: Records,
    pub(super) since: Slot,
    /// The store's clock, and the slot of its last tick.
    pub(super) clock: (u64, Slot),
    pub(super) sharing: Sharing,
    pub(super) quota: Option<Quota>,
    /// The last slot applied; none in the formats that lack it.
    pub(super) applied: Option<Slot>,
    pub(super) holds: Holds,
    pub(super) tombstones: Option<Tombstones>,
}

impl Snapshot {
    pub(super) fn write(&self, to: &mut dyn Write) -> io::Result<()> {
        let mut to = Writer { to, buffer: Vec::new() };
        let format = self.format();
        if let Some(format) = format {
            to.value(&(VERSIONED, format, self.since, self.clock))?;
        }
        to.value(&self.records.len())?;
        for record in self.records.iter() {
            let ((revision, end), value) = record.content();
            to.bytes(record.key())?;
            to.bytes(value)?;
            if format.is_some() {
                to.value(&(revision.max(self.since), end))?;
            }
        }
        if format >= Some(FORMAT_SHARED) {
            to.value(&self.sharing)?;
        }
        if format >= Some(FORMAT_RETIRED) {
            to.value(&self.sharing.retired)?;
        }
        let strict = (self.applied, &self.holds, &self.sharing.members);
        match (&self.tombstones, self.quota) {
            (Some(tombstones), quota) => to.value(&(quota, strict, tombstones)),
            (None, Some(quota)) => to.value(&(quota, strict)),
            (None, None) => Ok(()),
        }
    }

    /// None for the plain format.
    fn format(&self) -> Option<u8> {
        match &self.sharing {
            _ if self.tombstones.is_some() => Some(FORMAT_SWITCHED),
            _ if self.quota.is_some() => Some(FORMAT_QUOTA),
            _ if self.since == Slot::NONE => None,
            sharing if sharing.is_new() => Some(FORMAT_ALONE),
            sharing if sharing.retired.closed.is_empty() => Some(FORMAT_SHARED),
            _ => Some(FORMAT_RETIRED),
        }
    }

    /// Reads a snapshot to its end. `initial` is the cross-group state with which the reading store began, and `known` the
    /// records that it has now.
    pub(super) fn read(
        from: &mut dyn BufRead,
        initial: Sharing,
        known: &Records,
    ) -> Result<Self, NotASnapshot> {
        let no_store = |error: io::Error| NotASnapshot(format!("not a key-value store: {error}"));
        let shard = |sharing: &Sharing| (sharing.shard.group(), sharing.shard.initial_groups());
        let (mut from, own) = (Reader(from), shard(&initial));
        let (records, since, clock) = (Records::default(), Slot::NONE, (0, Slot::NONE));
        let mut snapshot = Self {
            records,
            since,
            clock,
            sharing: initial,
            quota: None,
            applied: None,
            holds: Holds::default(),
            tombstones: None,
        };
        match from.number().map_err(no_store)? {
            VERSIONED => match from.byte().map_err(no_store)? {
                format @ FORMAT_ALONE..=FORMAT_SWITCHED => snapshot.read_versioned(&mut from, format, known),
                format => {
                    let message = format!("a key-value store of a later release, in format {format}");
                    return Err(NotASnapshot(message));
                }
            },
            pairs => snapshot.read_plain(&mut from, pairs, known),
        }
        .map_err(no_store)?;
        match shard(&snapshot.sharing) {
            found if found == own => Ok(snapshot),
            (group, _) => Err(NotASnapshot(format!("the store of group {group}, not of {}", own.0))),
        }
    }

    fn read_plain(&mut self, from: &mut Reader<'_>, pairs: u64, known: &Records) -> io::Result<()> {
        self.read_records(from, pairs, known, |_| Ok((Slot::NONE, None)))?;
        match io::copy(from.0, &mut io::sink())? {
            0 => Ok(()),
            extra => Err(invalid(format!("{extra} extra bytes"))),
        }
    }

    fn read_versioned(&mut self, from: &mut Reader<'_>, format: u8, known: &Records) -> io::Result<()> {
        self.since = Slot(from.number()?);
        self.clock = (from.number()?, Slot(from.number()?));
        let count = from.number()?;
        self.read_records(from, count, known, Reader::metadata)?;
        let mut rest = Vec::new();
        from.0.read_to_end(&mut rest)?;
        let rest = &mut rest.as_slice();
        if format >= FORMAT_SHARED {
            self.sharing = take(rest)?;
        }
        if format >= FORMAT_RETIRED {
            self.sharing.retired = take(rest)?;
        }
        if format >= FORMAT_QUOTA {
            self.quota = if format >= FORMAT_SWITCHED { take(rest)? } else { Some(take(rest)?) };
            (self.applied, self.holds, self.sharing.members) = take(rest)?;
        }
        if format >= FORMAT_SWITCHED {
            self.tombstones = Some(take(rest)?);
        }
        Ok(())
    }

    fn read_records<'a>(
        &mut self,
        from: &mut Reader<'a>,
        count: u64,
        known: &Records,
        metadata: impl Fn(&mut Reader<'a>) -> io::Result<Metadata>,
    ) -> io::Result<()> {
        let (mut key, mut value) = (Vec::new(), Vec::new());
        let mut deduplicate = known.deduplicator();
        for _ in 0..count {
            from.bytes(&mut key)?;
            from.bytes(&mut value)?;
            let record = deduplicate(Record::new(&key, &value, metadata(from)?));
            self.records.insert(record);
        }
        Ok(())
    }
}

struct Writer<'a> {
    to: &'a mut dyn Write,
    buffer: Vec<u8>,
}

impl Writer<'_> {
    fn value(&mut self, value: &impl Serialize) -> io::Result<()> {
        self.buffer.clear();
        leasehold_transport::append(&mut self.buffer, value);
        self.to.write_all(&self.buffer)
    }

    fn bytes(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.value(&bytes.len())?;
        self.to.write_all(bytes)
    }
}

/// Reads `postcard` by hand, because its own stream decoder needs a buffer for all byte strings together.
struct Reader<'a>(&'a mut dyn BufRead);

impl Reader<'_> {
    fn byte(&mut self) -> io::Result<u8> {
        let mut byte = [0];
        self.0.read_exact(&mut byte).map(|()| byte[0])
    }

    /// Seven bits in each byte, the lowest first; the eighth says that more follow.
    fn number(&mut self) -> io::Result<u64> {
        let mut number = 0;
        for shift in (0..u64::BITS).step_by(7) {
            let byte = self.byte()?;
            number |= u64::from(byte & 0x7F) << shift;
            if byte < 0x80 && u64::from(byte) <= u64::MAX >> shift {
                return Ok(number);
            }
        }
        Err(invalid("a number is too large"))
    }

    /// Allocates only for bytes that are there, whatever length is claimed.
    fn bytes(&mut self, into: &mut Vec<u8>) -> io::Result<()> {
        let length = self.number()?;
        into.clear();
        let read = (&mut *self.0).take(length).read_to_end(into)?;
        if read as u64 == length { Ok(()) } else { Err(ErrorKind::UnexpectedEof.into()) }
    }

    fn metadata(&mut self) -> io::Result<Metadata> {
        let revision = Slot(self.number()?);
        let end = match self.byte()? {
            0 => None,
            1 => Some(match self.number()? {
                0 => End::Later { slot: Slot(self.number()?), nanos: self.number()? },
                1 => End::At(self.number()?),
                _ => return Err(invalid("an unknown kind of expiry time")),
            }),
            _ => return Err(invalid("a malformed expiry time")),
        };
        Ok((revision, end))
    }
}

fn take<T: DeserializeOwned>(bytes: &mut &[u8]) -> io::Result<T> {
    let (value, rest) = postcard::take_from_bytes(bytes).map_err(invalid)?;
    *bytes = rest;
    Ok(value)
}

fn invalid(why: impl std::fmt::Display) -> io::Error {
    io::Error::new(ErrorKind::InvalidData, why.to_string())
}
