//! The machine with which the simulation tests consensus. An update returns its position, and a query the number of updates, so
//! an answer reveals what preceded it. It runs, and is judged, as a user's machine is.

use std::any::Any;
use std::io::BufRead;
use std::rc::Rc;

use leasehold_engine::state_machine::{Frozen, Loader, NotASnapshot, StateMachine};
use leasehold_engine::support::rng::Rng;
use spec::Slot;

use super::machine::subject::Subject;
use super::machine::traffic::Traffic;
use crate::sim::plan::Plan;
use crate::sim::world::{Faults, World};

/// The longest update: more than fits a small datagram.
const UPDATE_BYTES_MAX: u64 = 3_000;

/// A world of ledgers. In every other run they let other threads write and read their state.
pub fn world(plan: &Plan, faults: Faults) -> World {
    world_of(plan, faults, plan.seed.is_multiple_of(2))
}

pub fn world_of(plan: &Plan, faults: Faults, streams: bool) -> World {
    let subject = Subject { updates: Some(Box::new(update)), ..Subject::new(move || Ledger::new(streams)) };
    Traffic::world(plan, faults, &Rc::new(subject), None)
}

/// One update in ten is long.
pub fn update(rng: &mut Rng) -> Vec<u8> {
    let bytes = if rng.percent(10) { rng.below(UPDATE_BYTES_MAX) } else { 0 };
    vec![0xA5; usize::try_from(bytes).unwrap_or(0)]
}

pub struct Ledger {
    length: u64,
    /// Whether it lets other threads write and read its state.
    streams: bool,
}

impl Ledger {
    pub fn new(streams: bool) -> Self {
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
