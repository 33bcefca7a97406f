//! The worst time to recover, by kind of lasting fault.
//!
//! It can be longer without a fault than with one: a faulty server need not recover, but without a fault every server must.

use serde::{Deserialize, Serialize};

use super::Network;

/// The kinds of lasting fault, by their names in reports.
const KINDS: [&str; 5] = ["none", "gone", "deaf", "mute", "cut"];

/// The parts of an election timeout in which times are kept. Every timeout of the model divides it.
const PARTS: u32 = 72;

/// The longest time from a reachable state until the healthy servers have done all their work, and served a new request and a new read.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct RecoveryTimes([Option<u32>; KINDS.len()]);

impl RecoveryTimes {
    /// Each kind of fault, and the worst time under it in election timeouts; `None` if no schedule had it.
    pub fn by_fault(&self) -> impl Iterator<Item = (&'static str, Option<f64>)> + use<> {
        KINDS.into_iter().zip(self.0.map(|parts| parts.map(|parts| f64::from(parts) / f64::from(PARTS))))
    }

    /// Keeps the worse of each.
    pub fn merge(&mut self, other: &Self) {
        self.0.iter_mut().zip(other.0).for_each(|(own, other)| *own = other.max(*own));
    }

    /// The place of a fault's kind.
    pub(super) fn kind(network: Network) -> usize {
        match network {
            Network::Whole => 0,
            Network::Gone(_) => 1,
            Network::Deaf(_) => 2,
            Network::Mute(_) => 3,
            Network::Cut { .. } => 4,
        }
    }

    /// From clock units, by kind.
    pub(super) fn of(units: [Option<u16>; KINDS.len()], election_timeout: i64) -> Self {
        let timeout = u32::try_from(election_timeout).expect("it is short");
        Self(units.map(|units| units.map(|units| u32::from(units) * PARTS / timeout)))
    }
}
