//! The actions of the machine, as a step of the handlers takes them.

use spec::{LocalTime, ServerSet, Slot, View};

use crate::state::Choice;

/// An action of the machine, by a server, which is the `n` of the machine where an action has one.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Act {
    Attempt {
        view: View,
    },
    Leave {
        view: View,
    },
    Promise {
        view: View,
    },
    Establish {
        view: View,
        quorum: ServerSet,
    },
    Propose {
        slot: Slot,
        view: View,
        value: Choice,
    },
    Vote {
        slot: Slot,
        view: View,
        value: Choice,
    },
    Choose {
        slot: Slot,
        view: View,
        value: Choice,
        quorum: ServerSet,
    },
    /// Without a value it is the one that was chosen: a snapshot does not tell.
    Learn {
        slot: Slot,
        value: Option<Choice>,
    },
    Mark {
        slot: Slot,
        view: View,
        value: Option<Choice>,
    },
    Follow {
        slot: Slot,
        view: View,
        value: Choice,
    },
    Acknowledge {
        slot: Slot,
        value: Choice,
    },
    Change {
        slot: Slot,
        value: Choice,
        ends: Slot,
    },
    Tick,
    Request {
        view: View,
        round: u64,
    },
    Grant {
        view: View,
        round: u64,
        until: LocalTime,
    },
    Regrant {
        view: View,
        round: u64,
        later: u64,
    },
    /// With the end of the lease that the holder then believes in, if it moves.
    Hold {
        view: View,
        round: u64,
        quorum: ServerSet,
        until: Option<LocalTime>,
    },
    Forget {
        view: View,
    },
    Restart {
        view: View,
        until: LocalTime,
    },
    Serve {
        view: View,
        round: u64,
        slot: Slot,
    },
    /// Without a round if none that was requested after the read arrived was granted.
    Confirm {
        view: View,
        round: Option<u64>,
        slot: Slot,
    },
}

impl Act {
    /// The name of its action in the file.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Attempt { .. } => "attempt",
            Self::Leave { .. } => "leave",
            Self::Promise { .. } => "promise",
            Self::Establish { .. } => "establish",
            Self::Propose { .. } => "propose",
            Self::Vote { .. } => "vote",
            Self::Choose { .. } => "choose",
            Self::Learn { .. } => "learn",
            Self::Mark { .. } => "mark",
            Self::Follow { .. } => "follow",
            Self::Acknowledge { .. } => "acknowledge",
            Self::Change { .. } => "change",
            Self::Tick => "tick",
            Self::Request { .. } => "request",
            Self::Grant { .. } => "grant",
            Self::Regrant { .. } => "regrant",
            Self::Hold { .. } => "hold",
            Self::Forget { .. } => "forget",
            Self::Restart { .. } => "restart",
            Self::Serve { .. } => "serve",
            Self::Confirm { .. } => "confirm",
        }
    }
}

/// When an action is taken.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum When {
    /// In this step.
    Now,
    /// When the disk has the record. Its reason is looked at now.
    Announced,
    /// In this step; its reason was looked at when it was announced.
    Written,
    /// Not yet: one more member is counted towards the quorum of the action.
    Counted,
}

/// An action, and when it is taken.
pub type Taken = (When, Act);
