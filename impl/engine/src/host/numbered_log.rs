//! A group's log as programs see it: each update has a [number](spec::Replica::number) of its own, also in a bundle.

use spec::internal::Numbering;
use spec::{Command, History, Slot, Update};

use crate::handlers::bundle;
use crate::handlers::payload::Payload;

#[derive(Clone, Copy)]
pub(crate) struct NumberedLog<'a> {
    pub(super) history: &'a History<Payload>,
    pub(super) numbering: &'a Numbering,
}

impl<'a> NumberedLog<'a> {
    /// The last number that the log has forgotten.
    pub(super) fn base(self) -> Slot {
        self.numbering.number(self.history.base())
    }

    /// The proposal that contains the update with this number, and that update's bytes.
    pub(super) fn update(self, number: Slot) -> Option<(&'a Update<Payload>, &'a [u8])> {
        let (proposed, place) = self.numbering.update(self.history, number)?;
        Some((proposed, bundle::update_at(&proposed.value.0, place.try_into().ok()?)?))
    }

    /// The command with this number, as if each update had a slot of its own.
    pub(crate) fn command(self, number: Slot) -> Option<Command<Payload>> {
        if let Some((proposed, update)) = self.update(number) {
            return Some(Command::Update(Update { value: update.into(), ..*proposed }));
        }
        let slot = self.numbering.slot(number);
        let is_meant =
            |command: &&Command<_>| command.updates().is_empty() && slot <= self.numbering.applied();
        self.history.committed_command(slot).filter(is_meant).cloned()
    }
}
