//! The queries of the change feed, and their answers.
//!
//! Both begin with a tag that no query and no reply has. So a release without them answers
//! [`Reply::Malformed`](super::Reply::Malformed), and a client can tell.

use std::borrow::Cow;

use leasehold_engine::state_machine::{AppliedLog, Extension, StateMachine};
use serde::{Deserialize, Serialize};
use spec::Slot;

use super::request::{Change, Condition, Key};
use super::{Entry, encode};
use crate::byte_string;

const TAG: u8 = 0x7E;
/// About the most bytes in an answer. A client's socket must hold them.
pub(super) const ANSWER_BYTES: usize = 256 * 1024;
pub(super) const PAGE_BYTES: usize = ANSWER_BYTES / 2;
/// The most pages that one answer passes over.
pub(super) const BOUNDS_MAX: usize = 32;
/// The most slots that one answer passes over.
const ANSWER_SLOTS: usize = 8192;
/// About what a piece takes beside its bytes.
const PIECE_BYTES: usize = 16;

#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum FeedQuery<'a> {
    /// Asks for the updates and their notes from a slot on, without the first `offset` bytes of that slot's.
    Effects { first: Slot, offset: usize },
    /// Asks for the next records with a prefix.
    Page { prefix: &'a [u8], after: Option<&'a [u8]> },
    /// Asks for the keys with which the next pages would end now.
    Bounds { prefix: &'a [u8], after: Option<&'a [u8]> },
    /// Asks for the next records with a prefix, up to a key that `Bounds` has returned.
    Range { prefix: &'a [u8], after: Option<&'a [u8]>, last: Option<&'a [u8]> },
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Answer {
    /// The slots with notes. All up to `last` are whole now; a piece beyond it continues in the next answer.
    Effects { pieces: Vec<Piece>, last: Slot },
    /// This server's notes begin at a later slot.
    Trimmed(Slot),
    /// `revision` is that of the slot which the page reflects.
    Page { entries: Vec<(Key, Entry)>, more: bool, revision: Slot },
    /// Unless there are `more`, the page after the last key is the last.
    Bounds { keys: Vec<Key>, more: bool },
    /// In place of a page: see [`Reply::Overdue`](super::Reply::Overdue).
    Overdue,
}

/// All or part of a slot's update, followed by its notes.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Piece {
    pub(crate) slot: Slot,
    /// The length of the update; 0 if the notes do not refer to it.
    pub(crate) update_bytes: usize,
    #[serde(with = "byte_string")]
    pub(crate) bytes: Vec<u8>,
}

impl<'a> FeedQuery<'a> {
    pub(crate) fn encode(&self) -> Vec<u8> {
        encode(&(TAG, self))
    }

    pub(super) fn decode(query: &'a [u8]) -> Option<Self> {
        postcard::from_bytes(query.strip_prefix(&[TAG])?).ok()
    }
}

impl Answer {
    pub(super) fn encode(&self) -> Vec<u8> {
        encode(&(TAG, self))
    }

    /// None if the server does not know the query.
    pub(crate) fn decode(answer: &[u8]) -> Option<Self> {
        postcard::from_bytes(answer.strip_prefix(&[TAG])?).ok()
    }
}

/// Whether a machine is the store, or wraps the store and forwards its extension.
#[must_use]
pub fn is_store(machine: &dyn StateMachine) -> bool {
    machine.extension().is_some_and(Extension::is_store)
}

/// What kind of [`Change`](super::Change) an update is, by its tag. Decoding it again would slow every write.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Shape {
    Single,
    Transaction,
    /// Its notes are complete without it.
    Other,
}

impl Shape {
    pub(super) fn of(update: &[u8]) -> Self {
        match postcard::from_bytes::<u32>(update) {
            Ok(0..=4) => Self::Single,
            Ok(5) => Self::Transaction,
            _ => Self::Other,
        }
    }
}

/// What a reader of the feed needs of an update. A reader only counts a transaction's guards, so those lose their conditions if a client
/// from before the [switch](spec::internal::switch) could not decode one.
pub(super) fn for_readers(update: &[u8]) -> Cow<'_, [u8]> {
    match Shape::of(update) {
        Shape::Other => Cow::Borrowed(&[]),
        // The second byte begins the number of guards.
        Shape::Transaction
            if update.get(1) != Some(&0)
                && let Ok(change) = postcard::from_bytes::<Change<&[u8]>>(update)
                && !change.is_known(false)
                && let Change::Transaction { mut guards, steps } = change =>
        {
            guards.iter_mut().for_each(|guard| guard.condition = Condition::Always);
            encode(&Change::Transaction { guards, steps }).into()
        }
        Shape::Single | Shape::Transaction => update.into(),
    }
}

/// Answers [`FeedQuery::Effects`].
pub(super) fn effects_from(log: &dyn AppliedLog, first: Slot, mut offset: usize) -> Answer {
    if first < log.first() {
        return Answer::Trimmed(log.first());
    }
    let (mut pieces, mut room, mut last) = (Vec::new(), ANSWER_BYTES, Slot(first.0.saturating_sub(1)));
    for slot in (first.0..=log.last().0).map(Slot).take(ANSWER_SLOTS) {
        if let Some((update, notes)) = log.noted(slot) {
            let update = for_readers(update);
            let mut bytes = Vec::new();
            for part in [&update, notes] {
                let rest = part.get(offset..).unwrap_or_default();
                offset = offset.saturating_sub(part.len());
                bytes.extend_from_slice(&rest[..rest.len().min(room + 1 - bytes.len())]);
            }
            // One byte more than there is room for shows that the slot goes on.
            let is_whole = bytes.len() <= room;
            bytes.truncate(room);
            room = room.saturating_sub(bytes.len() + PIECE_BYTES);
            pieces.push(Piece { slot, update_bytes: update.len(), bytes });
            if !is_whole {
                break;
            }
        }
        (last, offset) = (slot, 0);
    }
    Answer::Effects { pieces, last }
}
