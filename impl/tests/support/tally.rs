//! A state machine that is not the store.

use leasehold::StateMachine;
use leasehold::spec::Slot;
use leasehold::state_machine::NotASnapshot;

/// Counts its updates, and answers everything with the count.
#[derive(Default, Debug)]
pub(crate) struct Tally(u64);

impl StateMachine for Tally {
    fn apply(&mut self, _: Slot, _: &[u8]) -> Vec<u8> {
        self.0 += 1;
        self.query(b"")
    }

    fn query(&self, _: &[u8]) -> Vec<u8> {
        self.0.to_string().into()
    }

    fn snapshot(&self) -> Option<Vec<u8>> {
        Some(self.query(b""))
    }

    fn restore(&mut self, snapshot: &[u8]) -> Result<(), NotASnapshot> {
        self.0 = String::from_utf8_lossy(snapshot).parse().map_err(|_| NotASnapshot("not a count".into()))?;
        Ok(())
    }
}
