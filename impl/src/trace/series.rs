//! Under load, most inputs are proposals and votes that came in one datagram, for one slot after the other. Only the first of such a
//! series is written in full.

use spec::{Command, Input, Message, ServerId, Slot, View};

use crate::payload::Payload;

/// All of a received proposal or vote but the command.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Series {
    pub(super) group: u16,
    from: ServerId,
    incarnation: u64,
    view: View,
    slot: Slot,
    /// None in a vote.
    committed: Option<Slot>,
}

impl Series {
    /// Takes an input apart; none if it is neither a proposal nor a vote.
    #[inline]
    pub(super) fn split(group: u16, input: &Input<Payload>) -> Option<(Self, Option<&Command<Payload>>)> {
        let &Input::Receive { from, incarnation, ref message } = input else { return None };
        let (view, slot, committed, command) = match *message {
            Message::Propose { view, slot, ref command, committed } => {
                (view, slot, Some(committed), Some(command))
            }
            Message::Accept { view, slot } => (view, slot, None, None),
            _ => return None,
        };
        Some((Self { group, from, incarnation, view, slot, committed }, command))
    }

    /// The same for the next slot.
    pub(super) fn next(self) -> Self {
        Self { slot: Slot(self.slot.0.wrapping_add(1)), ..self }
    }

    /// Puts the input together again.
    pub(super) fn join(self, command: Option<Command<Payload>>) -> Input<Payload> {
        let Self { from, incarnation, view, slot, committed, .. } = self;
        let message = match command.zip(committed) {
            Some((command, committed)) => Message::Propose { view, slot, command, committed },
            None => Message::Accept { view, slot },
        };
        Input::Receive { from, incarnation, message }
    }
}
