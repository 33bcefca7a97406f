//! A bug that strikes the executor which writes shared snapshots. Its results and snapshots are then wrong until it is found.

use std::cell::Cell;
use std::rc::Rc;

use leasehold_engine::state_machine::{NotASnapshot, StateMachine};
use spec::{LocalTime, ServerId, Slot};

const MARK: &[u8] = b"miscounted";

#[derive(Default)]
pub struct Bug {
    /// The server that it has struck.
    pub(crate) at: Cell<Option<usize>>,
    pub is_found: Cell<bool>,
}

impl Bug {
    pub(super) fn infect(
        self: &Rc<Self>,
        server: usize,
        machine: Box<dyn StateMachine>,
    ) -> Box<dyn StateMachine> {
        Box::new(Miscounting { bug: Rc::clone(self), server, machine, has_erred: false })
    }

    /// The right result. Until it is found, the wrong executor answers clients too.
    pub(super) fn corrected(result: &[u8]) -> &[u8] {
        result.strip_prefix(MARK).unwrap_or(result)
    }
}

struct Miscounting {
    bug: Rc<Bug>,
    server: usize,
    has_erred: bool,
    machine: Box<dyn StateMachine>,
}

impl Miscounting {
    fn is_wrong(&self) -> bool {
        self.bug.at.get() == Some(self.server) && !self.bug.is_found.get()
    }
}

impl StateMachine for Miscounting {
    fn apply(&mut self, slot: Slot, update: &[u8]) -> Vec<u8> {
        let result = self.machine.apply(slot, update);
        self.has_erred = self.is_wrong();
        if self.has_erred { [MARK, &result].concat() } else { result }
    }

    fn query(&self, query: &[u8]) -> Vec<u8> {
        self.machine.query(query)
    }

    fn snapshot(&self) -> Option<Vec<u8>> {
        if self.has_erred { Some(MARK.into()) } else { self.machine.snapshot() }
    }

    fn restore(&mut self, snapshot: &[u8]) -> Result<(), NotASnapshot> {
        self.has_erred = false;
        if snapshot == MARK {
            Err(NotASnapshot("a wrong executor wrote it".into()))
        } else {
            self.machine.restore(snapshot)
        }
    }

    fn pass_time(&mut self, _: ServerId, _: LocalTime) -> Option<Vec<u8>> {
        if self.bug.at.get().is_none() {
            self.bug.at.set(Some(self.server));
        }
        None
    }
}
