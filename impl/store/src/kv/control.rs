//! What servers and this crate's client say to the store beside [`Change`](super::Change)s and [`Query`](super::Query)s.
//!
//! Each message begins with a tag that no change or query has, so a release without it answers [`Reply::Malformed`] and changes
//! nothing.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use spec::shard::Partition;
use spec::{ServerId, Slot};

pub use super::observation::Subject;
pub use super::quota::Quota;
use super::quota::{self, Usage};
use super::{Reply, encode};

const TAG: u8 = 0x7F;

/// An update that concerns the quota.
///
/// A roll call collects what the servers' memory allows. Its updates change nothing, and are answered as malformed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Control {
    /// Begins a roll call, with a random number for its name.
    Call(u64),
    /// Answers a roll call, with the quota that the server's memory allows.
    Present { call: u64, server: ServerId, affords: u64 },
    /// Sets the quota unless there is one.
    Begin(u64),
    /// Changes the quota if there is one, or the store has had the switch. Sent to the first group.
    Set(u64),
    /// Adopts the first group's quota, unless a later one is known.
    Adopt(Quota),
}

/// A query about the store itself.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Inquiry {
    /// Asks for a [`Report`].
    Report,
    /// Like [`Query::Partitions`](super::Query::Partitions), in bounded time: a page may end with a key of another partition.
    Partitions { partitions: Vec<Partition>, after: Option<Vec<u8>> },
    /// One round of a read across groups: reads the subject, unless it is unchanged since an earlier reading's stamp.
    Observe { subject: Subject, since: Option<Slot> },
    /// The next page of the snapshot that a [`Subject::List`] created. The reply is the same as for a scan, or `NotFound` if the
    /// snapshot has been dropped.
    Page { stamp: Slot, prefix: Vec<u8>, after: Option<Vec<u8>>, values: bool },
    /// How many keys there are, and how many of them have a lifetime.
    Census,
    /// The moves that are prepared, each with the slot of its latest part.
    Moves,
}

/// What follows a [`Reply`] in a store with a quota. Clients of earlier releases ignore it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) enum Trailer {
    /// Follows [`Reply::TooMuch`].
    OverQuota,
    /// The revision of a change whose reply has no field for one, if it is not the slot.
    Revision(Slot),
}

/// The latest roll call that a server has applied. Not in snapshots: a server that misses one waits for the next.
#[derive(Clone, Default, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct RollCall {
    pub call: Option<u64>,
    /// Who has answered, and which quota each can afford.
    pub present: BTreeMap<ServerId, u64>,
}

/// Always equal: it is not replicated state.
impl PartialEq for RollCall {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for RollCall {}

/// A group's size and quota.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Report {
    pub keys: u64,
    pub bytes: u64,
    pub quota: Option<Quota>,
    /// How many partitions the group has, and how many there are.
    pub partitions: (u16, u16),
    pub roll_call: RollCall,
}

impl Report {
    /// The report in a reply to [`Inquiry::Report`]; none from an earlier release.
    #[must_use]
    pub fn of(reply: &Reply) -> Option<Self> {
        let Reply::Found(report) = reply else { return None };
        postcard::from_bytes(report).ok()
    }

    #[must_use]
    pub fn usage(&self) -> Usage {
        let quota = self.quota.map(|quota| quota.bytes);
        let share = quota.map(|bytes| quota::share(bytes, self.partitions));
        Usage { keys: self.keys, bytes: self.bytes, quota, share }
    }
}

impl Control {
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        encode(&(TAG, self))
    }

    pub(super) fn decode(update: &[u8]) -> Option<Self> {
        postcard::from_bytes(update.strip_prefix(&[TAG])?).ok()
    }
}

impl Inquiry {
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        encode(&(TAG, self))
    }

    pub(super) fn decode(query: &[u8]) -> Option<Self> {
        postcard::from_bytes(query.strip_prefix(&[TAG])?).ok()
    }
}

impl Trailer {
    pub(super) fn after(self, reply: &Reply) -> Vec<u8> {
        encode(&(reply, self))
    }

    /// Decodes a reply and its trailer.
    pub(super) fn split(bytes: &[u8]) -> Option<(Reply, Option<Self>)> {
        let (reply, rest) = postcard::take_from_bytes(bytes).ok()?;
        Some((reply, postcard::from_bytes(rest).ok()))
    }
}
