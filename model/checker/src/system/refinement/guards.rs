//! The guards of the machine by their names, and what it means that a step is refused.

use std::fmt;

use super::{LOST_DISKS, file};

/// A guard of the machine: its action, and its name there.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Guard(pub &'static str, pub &'static str);

impl Guard {
    /// Every guard of the file that can refuse a step, in its order.
    pub fn all() -> impl Iterator<Item = Self> {
        file()
            .actions
            .iter()
            .flat_map(|action| action.guards.iter().map(|guard| Self(&action.name, &guard.name)))
            .filter(|guard| guard.1 != LOST_DISKS.1)
    }
}

impl fmt::Display for Guard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.0, self.1)
    }
}

/// Why a step is none of the machine.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Refused {
    /// A guard of an action does not hold.
    Guard(Guard),
    /// An action is taken, and does not do to this part of the state what it does in the machine.
    Set(&'static str, &'static str),
    /// It is outside of the machine: something that the machine takes for granted is not so.
    Outside(Outside),
}

/// What the machine takes for granted.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Outside {
    /// What is durable stays.
    Disk,
    /// A message leaves after the records that it speaks of are durable.
    Unwritten,
    /// Clocks go on, within their drift.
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
