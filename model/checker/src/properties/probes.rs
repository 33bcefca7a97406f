//! Probes: situations that must occur somewhere in a scope, so that no property holds vacuously. A probe that is never
//! reached fails the check.
//!
//! A new probe that reads a second server, or the observer's state, must also be listed in `OF_OTHERS`.

mod features;
mod limits;
mod protocol;

use std::sync::atomic::{AtomicU64, Ordering};

use spec::{Delivery, Effect, Message, Record, ServerId};

use crate::state::{Node, State, ones};
use crate::step::{Input, Local};
pub use features::FEATURES;
use features::GENERATED;
pub use limits::LIMITS;
use protocol::PROTOCOL;
pub(crate) use protocol::{OF_OTHERS, may_look_at_others};

/// A step at one server, as a probe sees it.
pub struct Witness<'a> {
    /// The system before.
    pub before: &'a State,
    /// The system after, before dead messages are dropped.
    pub after: &'a State,
    pub server: ServerId,
    pub input: Input,
    /// The step's result.
    pub local: &'a Local,
}

/// A situation that must occur.
pub struct Probe {
    pub name: &'static str,
    /// Whether a step shows it.
    pub witnessed: fn(&Witness<'_>) -> bool,
}

/// All probes; a scope names those that it must reach.
pub const PROBES: &[Probe] = &{
    let tables = [PROTOCOL, FEATURES, LIMITS, GENERATED];
    let mut all = [const { Probe { name: "", witnessed: |_| false } };
        PROTOCOL.len() + FEATURES.len() + LIMITS.len() + GENERATED.len()];
    let (mut table, mut row, mut place) = (0, 0, 0);
    while place < all.len() {
        let Probe { name, witnessed } = tables[table][row];
        all[place] = Probe { name, witnessed };
        (table, row) = if row + 1 < tables[table].len() { (table, row + 1) } else { (table + 1, 0) };
        place += 1;
    }
    assert!(all.len() <= u128::BITS as usize, "a mask has a bit for each probe");
    all
};

/// The bitmask of the named probes, by their places in [`PROBES`].
///
/// # Panics
/// If a name is unknown.
pub fn wide_mask(names: &[&str]) -> u128 {
    let bit = |name: &&str| {
        let index = PROBES.iter().position(|probe| probe.name == *name);
        1 << index.unwrap_or_else(|| panic!("no probe is called '{name}'"))
    };
    names.iter().map(bit).fold(0, |mask, bit: u128| mask | bit)
}

/// Like [`wide_mask`], for the first 64 probes.
///
/// # Panics
/// If a name is unknown, or that of a later probe.
pub fn mask(names: &[&str]) -> u64 {
    u64::try_from(wide_mask(names)).unwrap_or_else(|_| panic!("{names:?} do not fit 64 bits: use wide_mask"))
}

/// The probes that a search must reach, and which of them its threads have reached.
pub(crate) struct Reached {
    /// The two halves of a [`wide_mask`]: there are no atomics of that width.
    wanted: [u64; 2],
    reached: [AtomicU64; 2],
}

impl Reached {
    pub(crate) fn new(wanted: &[&str]) -> Self {
        let mask = wide_mask(wanted);
        let half = |shift: u32| u64::try_from((mask >> shift) & u128::from(u64::MAX)).expect("it is masked");
        Self { wanted: [half(0), half(u64::BITS)], reached: Default::default() }
    }

    /// Notes the probes that a step is the first to show.
    pub(crate) fn note(&self, step: &Witness<'_>) {
        for (half, reached) in self.reached.iter().enumerate() {
            for bit in ones(self.wanted[half] & !reached.load(Ordering::Relaxed)) {
                if (PROBES[half * 64 + bit].witnessed)(step) {
                    reached.fetch_or(1 << bit, Ordering::Relaxed);
                }
            }
        }
    }

    /// Notes a probe that another process or search has reached.
    pub(crate) fn add(&self, name: &str) {
        let place = wide_mask(&[name]).trailing_zeros() as usize;
        self.reached[place / 64].fetch_or(1 << (place % 64), Ordering::Relaxed);
    }

    /// Each wanted probe, and whether it was reached.
    pub(crate) fn list(&self) -> Vec<(&'static str, bool)> {
        let of_half = |half: usize| {
            let reached = self.reached[half].load(Ordering::Relaxed);
            ones(self.wanted[half]).map(move |bit| (PROBES[half * 64 + bit].name, reached & (1 << bit) != 0))
        };
        (0..self.wanted.len()).flat_map(of_half).collect()
    }
}

impl Witness<'_> {
    fn was(&self) -> &Node {
        &self.before.nodes[usize::from(self.server.0)]
    }

    fn is(&self) -> &Node {
        &self.after.nodes[usize::from(self.server.0)]
    }

    fn message(&self) -> Option<&Message<u8>> {
        match &self.input {
            Input::Deliver(message) => Some(&message.message),
            _ => None,
        }
    }

    fn sent(&self) -> impl Iterator<Item = &Message<u8>> {
        self.local.effects.iter().filter_map(|effect| match effect {
            Effect::Send { message, .. } => Some(message),
            _ => None,
        })
    }

    fn sends(&self, what: impl Fn(&Message<u8>) -> bool) -> bool {
        self.sent().any(what)
    }

    fn delivers(&self, what: impl Fn(&Delivery<u8>) -> bool) -> bool {
        self.local.effects.iter().any(|effect| matches!(effect, Effect::Deliver(delivery) if what(delivery)))
    }

    fn serves(&self) -> bool {
        self.delivers(|delivery| matches!(delivery, Delivery::Serve(_)))
    }

    fn restarts(&self) -> bool {
        matches!(self.input, Input::Crash(_) | Input::Wipe | Input::Damage(_))
    }

    fn persists(&self, what: impl Fn(&Record<u8>) -> bool) -> bool {
        self.local.effects.iter().any(|effect| matches!(effect, Effect::Persist(record) if what(record)))
    }

    fn establishes(&self) -> bool {
        !self.was().leads() && self.is().leads()
    }
}
