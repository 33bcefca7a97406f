//! The names of the machine's guards, and the reasons for rejecting a step.

use std::fmt;

use super::{file, recovery_file};
use crate::refinement::machine::ast::Machine;

/// The guards that the machine for lost disks adds to the actions that both machines have.
const TAKING_PART: [&str; 2] = ["active", "calm"];

/// A guard of the machine: its action, and its name there.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Guard(pub &'static str, pub &'static str);

impl Guard {
    /// Every guard that can reject a step, in file order: those of the first machine, then those that the machine for lost disks adds.
    pub fn all() -> impl Iterator<Item = Self> {
        let of = |machine: &'static Machine| {
            let actions = machine.actions.iter();
            actions.flat_map(|action| action.guards.iter().map(|guard| Self(&action.name, &guard.name)))
        };
        let is_added = |guard: &Self| file().action(guard.0).is_none() || TAKING_PART.contains(&guard.1);
        let is_new = move |guard: &Self| of(file()).all(|known| known != *guard);
        of(file()).chain(of(recovery_file()).filter(is_added).filter(is_new))
    }
}

impl fmt::Display for Guard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.0, self.1)
    }
}

/// Why the machine rejects a step.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Refused {
    /// A guard of an action does not hold.
    Guard(Guard),
    /// An action changes this part of the state differently than in the machine.
    Set(&'static str, &'static str),
    /// An assumption of the machine is violated.
    Outside(Outside),
}

/// The machine's assumptions.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Outside {
    /// Durable state is never lost.
    Disk,
    /// A message is sent only after the records that back it are durable.
    Unwritten,
    /// Clocks advance within the drift bound.
    Clock,
}

impl fmt::Display for Outside {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Disk => "disk: what was durable is lost",
            Self::Unwritten => "disk: a message says what is not durable yet",
            Self::Clock => "clock: it did not go on by what passed",
        })
    }
}

impl fmt::Display for Refused {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Guard(guard) => guard.fmt(f),
            Self::Set(action, state) => write!(f, "{action} sets {state}"),
            Self::Outside(outside) => outside.fmt(f),
        }
    }
}
