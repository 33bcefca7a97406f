//! The machine with which the simulation tests consensus. An update returns its position, and a query the number of updates.

use std::any::Any;
use std::io::BufRead;

use leasehold::StateMachine;
use leasehold::spec::Slot;
use leasehold::state_machine::{Frozen, Loader, NotASnapshot};

pub(super) struct Ledger {
    length: u64,
    /// Whether it lets other threads write and read its state.
    streams: bool,
}

impl Ledger {
    pub(super) fn new(streams: bool) -> Self {
        Self { length: 0, streams }
    }
}

impl StateMachine for Ledger {
    fn apply(&mut self, _: Slot, _: &[u8]) -> Vec<u8> {
        self.length += 1;
        self.query(b"")
    }

    fn query(&self, _: &[u8]) -> Vec<u8> {
        self.length.to_le_bytes().into()
    }

    fn snapshot(&self) -> Option<Vec<u8>> {
        Some(self.query(b""))
    }

    fn restore(&mut self, snapshot: &[u8]) -> Result<(), NotASnapshot> {
        self.length = u64::from_le_bytes(snapshot.try_into().map_err(|_| no_ledger())?);
        Ok(())
    }

    fn freeze(&self) -> Option<Frozen> {
        let length = self.length;
        self.streams.then_some(Box::new(move |out| out.write_all(&length.to_le_bytes())))
    }

    fn loader(&self) -> Option<Loader> {
        self.streams.then_some(Box::new(|snapshot: &mut dyn BufRead| {
            let mut length = [0; 8];
            snapshot.read_exact(&mut length).map_err(|_| no_ledger())?;
            Ok(Box::new(u64::from_le_bytes(length)))
        }))
    }

    fn install(&mut self, loaded: &mut (dyn Any + Send)) -> Result<(), NotASnapshot> {
        self.length = *loaded.downcast_ref().ok_or_else(no_ledger)?;
        Ok(())
    }
}

fn no_ledger() -> NotASnapshot {
    NotASnapshot("no ledger".into())
}
