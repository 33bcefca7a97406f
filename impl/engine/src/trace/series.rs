//! Reads the series of traces up to format 13: client commands, or proposals or votes for consecutive slots. Only the first input of a
//! series is written in full.

use spec::{Command, Input, Message, ServerId, Slot, View};

use crate::handlers::payload::Payload;

/// The next input of a series, without its command.
#[derive(Clone, Copy, Debug)]
pub(super) struct Series {
    pub(super) group: u16,
    /// None in a series of clients' commands.
    header: Option<Header>,
}

/// A received proposal or vote, without the command.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct Header {
    from: ServerId,
    incarnation: u64,
    view: View,
    slot: Slot,
    /// None in a vote.
    committed: Option<Slot>,
}

impl Series {
    /// Returns `None` if this kind of input cannot start a series.
    pub(super) fn begun_by(group: u16, input: &Input<Payload>) -> Option<Self> {
        let mut series = Self { group, header: header(input)? };
        series.advance();
        Some(series)
    }

    fn advance(&mut self) {
        if let Some(Header { slot, .. }) = &mut self.header {
            slot.0 = slot.0.wrapping_add(1);
        }
    }

    /// The next input; none if it needs a command and there is none.
    pub(super) fn input(self, command: Option<Command<Payload>>) -> Option<Input<Payload>> {
        let Some(Header { from, incarnation, view, slot, committed }) = self.header else {
            return command.map(Input::Submit);
        };
        let message = match committed {
            Some(committed) => Message::Propose { view, slot, command: command?, committed },
            None => Message::Accept { view, slot },
        };
        Some(Input::Receive { from, incarnation, message })
    }
}

fn header(input: &Input<Payload>) -> Option<Option<Header>> {
    match *input {
        Input::Submit(_) => Some(None),
        Input::Receive { from, incarnation, message: Message::Accept { view, slot } } => {
            Some(Some(Header { from, incarnation, view, slot, committed: None }))
        }
        Input::Receive { from, incarnation, message: Message::Propose { view, slot, committed, .. } } => {
            Some(Some(Header { from, incarnation, view, slot, committed: Some(committed) }))
        }
        _ => None,
    }
}
