//! The records that handlers ask to be made durable.

use serde::{Deserialize, Serialize};

use crate::types::command::Command;
use crate::types::history::Slot;
use crate::types::incarnation::Incarnation;
use crate::types::snapshot::Snapshot;
use crate::types::time::Span;
use crate::types::view::{ServerId, View};

/// One change of durable state.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Record<V> {
    /// This server attempts a view. Durable before its Prepare leaves.
    Attempt(View),
    /// This acceptor promised a view. Durable before its Promise leaves.
    Promise(View),
    /// This acceptor voted, and thereby promised the view. Durable before its Accept leaves.
    Vote {
        /// The proposal's view.
        view: View,
        /// The proposal's slot.
        slot: Slot,
        /// The proposed value.
        command: Command<V>,
    },
    /// A value was learnt to be chosen, from a message that carries it.
    Learnt {
        /// The slot.
        slot: Slot,
        /// The chosen value.
        command: Command<V>,
    },
    /// Every slot up to this one is chosen with the value that this server holds for it now.
    Committed(Slot),
    /// The longest term for which this server has granted leases. Durable before a grant of that term
    /// leaves.
    GrantTerm(Span),
    /// The caller holds this snapshot of the state machine, durable before this record: it stands for every
    /// slot up to its own.
    Snapshot(Snapshot),
    /// Another server has recovered, or is about to, with this incarnation. Durable before it is told so.
    Noted {
        /// The other server.
        server: ServerId,
        /// The lowest incarnation whose messages count from now on.
        incarnation: Incarnation,
    },
    /// The disk before this one is lost: the first record of a server that may not vote.
    Recovering(Incarnation),
    /// The recovery is complete: every other server has reported all that the lost disk held and anybody relied on. The votes are
    /// in earlier records.
    Recovered {
        /// The highest view that anybody has promised.
        promised: View,
        /// The highest view that anybody has heard of.
        attempted: View,
        /// The longest term of a grant.
        grant_term: Span,
    },
    /// The disk lost records **in this place**. Those before and after it are intact, and no promise (even one that a lost vote
    /// implied), attempt, grant or incarnation is lost. It must be replayed at the gap: otherwise a later `Committed` could commit
    /// a stale vote. The server may not vote before it knows every slot up to `up_to` as chosen, see [`crate::Repairing`].
    Lacks {
        /// No lost record is about a higher slot.
        up_to: Slot,
        /// Whether the snapshot that stands for the slots up to the base is lost as well.
        snapshot: bool,
    },
}
