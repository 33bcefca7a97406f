//! One wrong update at one server. It stays in that copy's state, and so marks all later results, answers and snapshots.

use std::cell::Cell;

use spec::Slot;

const MARK: &[u8] = b"\xffmistaken";

#[derive(Default)]
pub struct Mistake {
    /// The server that makes it, with its next update.
    pub server: Cell<Option<usize>>,
    /// Whether that server has reported a dispute. Nothing wrong may leave it from then on.
    pub is_known: Cell<bool>,
    pub has_halted: Cell<bool>,
    slot: Cell<Option<Slot>>,
    /// Whether the server's present state has it.
    pub is_in_state: Cell<bool>,
}

impl Mistake {
    pub(crate) fn is_of(&self, server: usize) -> bool {
        self.server.get() == Some(server)
    }

    /// `applied` is the last update on the machine's own disk.
    pub(super) fn on_start(&self, server: usize, applied: Slot) {
        if self.is_of(server) && Some(applied) < self.slot.get() {
            self.is_in_state.set(false);
        }
    }

    /// The server repeats its mistake in that slot, until it has halted.
    pub(super) fn on_update(&self, server: usize, slot: Slot) {
        if self.is_of(server) && !self.has_halted.get() && self.slot.get().is_none_or(|it| it == slot) {
            self.slot.set(Some(slot));
            self.is_in_state.set(true);
        }
    }

    /// Returns whether the mistake spreads.
    pub(super) fn on_restore(&self, server: usize, snapshot: &[u8]) -> bool {
        if self.is_of(server) {
            self.is_in_state.set(snapshot.ends_with(MARK));
        }
        !self.is_of(server) && snapshot.ends_with(MARK)
    }

    /// Marks what a server's state gives: that of an earlier slot, or the present one.
    pub(super) fn mark(&self, server: usize, slot: Option<Slot>, mut output: Vec<u8>) -> Vec<u8> {
        if self.is_of(server) && self.is_in_state.get() && (slot.is_none() || slot >= self.slot.get()) {
            output.extend(MARK);
        }
        output
    }

    /// The right output, if this one is wrong.
    pub(super) fn corrected<'a>(&self, output: &'a [u8]) -> Option<&'a [u8]> {
        self.server.get().and(output.strip_suffix(MARK))
    }
}
