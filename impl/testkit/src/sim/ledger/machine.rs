//! The ledger's state machine.

use std::any::Any;
use std::cell::RefCell;
use std::io::BufRead;
use std::rc::Rc;

use leasehold_engine::state_machine::{Frozen, Loader, NotASnapshot, StateMachine};
use spec::Slot;

use super::history::History;
use crate::sim::state_cost::StateCost;

/// The ledger at one server. It keeps only its length, and pays for passes over its state as if that were large.
#[derive(Debug)]
pub(super) struct LedgerMachine {
    history: Rc<RefCell<History>>,
    length: u64,
    cost: StateCost,
    /// Whether it lets other threads write and read its state.
    streams: bool,
}

impl LedgerMachine {
    pub(super) fn new(history: Rc<RefCell<History>>, cost: StateCost, streams: bool) -> Self {
        Self { history, length: 0, cost, streams }
    }
}

impl StateMachine for LedgerMachine {
    fn apply(&mut self, slot: Slot, update: &[u8]) -> Vec<u8> {
        self.length += 1;
        self.history.borrow_mut().applied(slot, update, self.length);
        self.length.to_le_bytes().to_vec()
    }

    fn query(&self, _: &[u8]) -> Vec<u8> {
        self.length.to_le_bytes().to_vec()
    }

    fn snapshot(&self) -> Option<Vec<u8>> {
        self.cost.charge_pass();
        Some(self.length.to_le_bytes().to_vec())
    }

    fn restore(&mut self, snapshot: &[u8]) -> Result<(), NotASnapshot> {
        self.cost.charge_pass();
        self.length = u64::from_le_bytes(snapshot.try_into().map_err(|_| no_ledger())?);
        Ok(())
    }

    fn freeze(&self) -> Option<Frozen> {
        let (length, cost) = (self.length, self.cost.clone());
        self.streams.then_some(Box::new(move |out| {
            cost.charge_pass();
            out.write_all(&length.to_le_bytes())
        }))
    }

    fn loader(&self) -> Option<Loader> {
        let cost = self.cost.clone();
        self.streams.then_some(Box::new(move |snapshot: &mut dyn BufRead| {
            cost.charge_pass();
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
