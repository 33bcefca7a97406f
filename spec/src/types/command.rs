//! What a slot holds, and how a client names what it asked for (4.1.1: 'update id should contain two
//! values').

use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt::Debug;

use serde::{Deserialize, Serialize};

use crate::types::history::Slot;
use crate::types::membership::Membership;
use crate::types::view::View;

/// The value of an update: opaque to the protocol, which needs to copy it, to compare it in
/// assertions, and to know its size so that no message grows without bound.
pub trait Value: Clone + Eq + Debug {
    /// About how many bytes the value takes in a message.
    fn size_bytes(&self) -> usize;

    /// How many updates the value stands for. Callers that share a session may put theirs into one value, which then takes as many
    /// [numbers](crate::Replica::number).
    fn count(&self) -> u64 {
        1
    }
}

impl Value for u8 {
    fn size_bytes(&self) -> usize {
        1
    }
}

/// A client's session: the slot whose [`Command::Open`] opened it. A slot is decided once, so a session
/// that was evicted can never come back to life under its old name (the `clientId` of Figure 5.2, made
/// safe against late duplicates).
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct SessionId(pub Slot);

/// One client update (message Update, Figure 5.2).
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Update<V> {
    /// `clientId`: the session in which the client counts its updates.
    pub session: SessionId,
    /// `clientUpdateSeq`: 1, 2, 3, … within the session, one outstanding at a time.
    pub sequence: u64,
    /// The update itself.
    pub value: V,
}

impl<V> Update<V> {
    /// The request that asks for this update.
    pub fn request(&self) -> RequestId {
        RequestId::Update { session: self.session, sequence: self.sequence }
    }
}

/// What a slot can hold.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Command<V> {
    /// Fills a hole that a former leader left; applied as nothing.
    NoOp,
    /// Opens a session named after the slot that it is decided in. The nonce tells the client's
    /// request apart from others; asking twice opens two sessions, the second of which goes unused.
    Open {
        /// Chosen by the client at random.
        nonce: u64,
    },
    /// A client's update.
    Update(Update<V>),
    /// An operator's change of the membership, which ends an epoch. Boxed, because it is rare and would make every entry larger.
    Change(Box<Change>),
    /// Updates that share a slot. They are applied in order, each in its own session, as if each had a slot.
    Bundle(Arc<[Update<V>]>),
}

/// Replaces an epoch's membership, from the next slot on. Any membership may follow any other.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Change {
    /// Chosen by the operator at random, as for [`Command::Open`].
    pub nonce: u64,
    /// The epoch whose membership the operator saw. In another one the change is void.
    pub replaces: Slot,
    /// Who counts in the next epoch.
    pub membership: Membership,
    /// How its members are reached: opaque to the protocol, like the value of an update.
    pub contacts: Vec<u8>,
}

impl<V> Command<V> {
    /// The one request that this command answers. A no-op answers none, and a bundle [several](Self::requests).
    pub fn request(&self) -> Option<RequestId> {
        match self {
            Self::NoOp | Self::Bundle(_) => None,
            Self::Open { nonce } => Some(RequestId::Open { nonce: *nonce }),
            Self::Update(update) => Some(update.request()),
            Self::Change(change) => Some(RequestId::Change { nonce: change.nonce }),
        }
    }

    /// All requests that this command answers.
    pub fn requests(&self) -> impl Iterator<Item = RequestId> + '_ {
        let bundled = if let Self::Bundle(updates) = self { &updates[..] } else { &[] };
        self.request().into_iter().chain(bundled.iter().map(Update::request))
    }

    /// The clients' updates in this command.
    pub fn updates(&self) -> &[Update<V>] {
        match self {
            Self::Update(update) => core::slice::from_ref(update),
            Self::Bundle(updates) => updates,
            Self::NoOp | Self::Open { .. } | Self::Change(_) => &[],
        }
    }
}

impl<V: Value> Command<V> {
    /// About how many bytes the command takes in a message.
    pub fn size_bytes(&self) -> usize {
        const HEADER_BYTES: usize = 24;
        match self {
            Self::NoOp | Self::Open { .. } => HEADER_BYTES,
            Self::Change(change) => HEADER_BYTES + change.contacts.len(),
            Self::Update(update) => HEADER_BYTES + update.value.size_bytes(),
            Self::Bundle(updates) => updates.iter().map(|it| HEADER_BYTES + it.value.size_bytes()).sum(),
        }
    }

    /// How many numbers the command takes beyond the one that every slot has.
    pub(crate) fn surplus(&self) -> u64 {
        self.updates().iter().map(|update| update.value.count()).sum::<u64>().saturating_sub(1)
    }
}

/// Names a client's request, so that it can be recognised when it is decided, or asked again.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum RequestId {
    /// Opening a session.
    Open {
        /// The client's nonce.
        nonce: u64,
    },
    /// An update.
    Update {
        /// The session.
        session: SessionId,
        /// The client's sequence number.
        sequence: u64,
    },
    /// Changing the membership.
    Change {
        /// The operator's nonce.
        nonce: u64,
    },
}

/// What became of a request.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Outcome {
    /// The session is open.
    Opened(SessionId),
    /// The update is applied, now or by an earlier copy of the same request: the result to give is
    /// the one that the caller kept when it applied the session's latest update.
    Applied,
    /// The session is unknown here or was evicted: this copy of the update was not applied and never will be.
    /// An earlier copy may have been, if its answer was lost before the session was evicted.
    NoSession,
    /// A later update of the same session is applied already, so the client has had its answer and the
    /// result is no longer kept.
    Stale,
    /// Ask the leader of this view instead ([`View::NONE`]: no leader is known). The outcome of an
    /// update that was redirected is open: ask again with the same sequence number.
    Redirect(View),
    /// Too many requests are waiting here; nothing was done.
    Busy,
    /// The membership that was asked for is in force, since this slot.
    Changed(Slot),
    /// Another change came first, and began the epoch of this name: nothing was done.
    Superseded(Slot),
    /// The requested membership has no quorums, or quorums that need not intersect: nothing was done.
    NoQuorums,
}

/// As a person would write it: `no-op`, `open(7)`, or the values.
impl<V: Debug> core::fmt::Display for Command<V> {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        match self {
            Self::NoOp => f.write_str("no-op"),
            Self::Open { nonce } => write!(f, "open({nonce})"),
            Self::Update(update) => write!(f, "{:?}", update.value),
            Self::Bundle(updates) => f.debug_list().entries(updates.iter().map(|it| &it.value)).finish(),
            Self::Change(change) => {
                let Change { replaces, membership, .. } = &**change;
                write!(f, "members {:?} after epoch {replaces}", membership.voters)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{open, update};

    // A message that is filled up to a limit must not grow without bound because small commands weigh nothing.
    #[test]
    fn a_command_weighs_a_header_and_its_value() {
        assert_eq!([Command::NoOp, open(7), update(1)].map(|command| command.size_bytes()), [24, 24, 25]);
    }
}
