//! A state machine that shows an update which is lost, repeated or out of order.

use spec::Slot;

use crate::handlers::payload::Payload;
use crate::state_machine::{NotASnapshot, StateMachine};

/// So that a snapshot has more than one sector.
const FILLER: [u8; 500] = [0x5a; 500];

/// A group's update with this number, from 1. Some share a sector, and some have one to themselves.
pub(super) fn update(number: u8) -> Payload {
    vec![number; [20, 900, 90][usize::from(number % 3)]].into()
}

/// The numbers of the updates that were applied.
#[derive(Default)]
pub(super) struct Numbers(pub(super) Vec<u8>);

impl StateMachine for Numbers {
    fn apply(&mut self, _: Slot, bytes: &[u8]) -> Vec<u8> {
        assert!(*update(bytes[0]).0 == *bytes, "an update has changed");
        self.0.push(bytes[0]);
        Vec::new()
    }

    fn query(&self, _: &[u8]) -> Vec<u8> {
        self.0.clone()
    }

    fn snapshot(&self) -> Option<Vec<u8>> {
        Some([&FILLER[..], &self.0].concat())
    }

    fn restore(&mut self, snapshot: &[u8]) -> Result<(), NotASnapshot> {
        self.0 = snapshot.strip_prefix(&FILLER).expect("a snapshot has changed").to_vec();
        Ok(())
    }
}
