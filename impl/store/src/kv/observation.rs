//! What a reader and a group say to each other in a read across groups. `router/reads.rs` has the protocol.

use serde::{Deserialize, Serialize};
use spec::Slot;

use super::holds::Hold;
use super::reply::Outcome;
use super::request::Step;

/// What a reader wants to know of one group.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Subject {
    /// The outcomes of steps that only read.
    Steps(Vec<Step>),
    /// How many keys there are.
    Count,
    /// Which keys there are. The group keeps a view to read them from.
    List {
        /// How they begin.
        prefix: Vec<u8>,
        /// Whether their values matter.
        values: bool,
    },
}

impl Subject {
    /// The hold that keeps it from changing.
    pub(super) fn hold(&self) -> Hold {
        match self {
            Self::Steps(steps) => Hold::Keys(steps.iter().map(|step| step.key.clone()).collect()),
            Self::Count => Hold::Prefix(Vec::new()),
            Self::List { prefix, .. } => Hold::Prefix(prefix.clone()),
        }
    }
}

/// A group's answer about a [`Subject`].
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Observation {
    /// It has been the same at all times since the stamp that the reader named.
    Unchanged,
    New(Reading),
}

/// A subject at one moment.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Reading {
    /// The last slot applied.
    pub(super) slot: Slot,
    /// That slot's revision: every later change has a higher one.
    pub(super) stamp: Slot,
    /// For [`Subject::Steps`].
    pub(super) outcomes: Vec<Outcome>,
    /// How many keys the group has.
    pub(super) keys: u64,
    /// For the other subjects: how many partitions the group has, and how many there are.
    pub(super) partitions: (u16, u16),
}
