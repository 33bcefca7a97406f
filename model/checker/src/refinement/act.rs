//! The actions of the machine, as a step of the handlers takes them.

use spec::{LocalTime, ServerSet, Slot, View};

use crate::state::Choice;

/// An action of the machine. The server that takes it is the parameter `n`, if the action has one.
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
    /// `None` stands for the chosen value, which a snapshot does not reveal.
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
    /// `until` is the holder's new lease expiry, if it changes.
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
    /// `round` is `None` if no round requested after the read arrived was granted.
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
    /// Once the record is durable. The preconditions are checked now.
    Announced,
    /// In this step; the preconditions were checked when it was announced.
    Written,
    /// Not yet: one more member is counted towards the quorum of the action.
    Counted,
}

/// An action, and when it is taken.
pub type Taken = (When, Act);
