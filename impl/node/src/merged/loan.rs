//! An executor's machine while it is lent to the thread that calls it.

use std::sync::{Mutex, Weak};

use leasehold_engine::server::Work;
use leasehold_engine::state_machine::StateMachine;
use spec::LocalTime;

use super::call::Call;
use super::group_machine::{Shared, lock};

/// Each outcome reaches the executor at once, so a server that goes on meanwhile answers as results come.
pub struct Loan<M> {
    machine: M,
    next: Option<(Call, LocalTime)>,
    /// Weak, so that the requests of a server that has ended do not wait for a machine that hangs.
    shared: Weak<Mutex<Shared>>,
}

impl<M> Loan<M> {
    pub(super) fn new(machine: M, first: (Call, LocalTime), shared: Weak<Mutex<Shared>>) -> Self {
        Self { machine, next: Some(first), shared }
    }

    pub(super) fn into_machine(self) -> M {
        assert!(self.next.is_none(), "a loan is run before it is taken back");
        self.machine
    }
}

impl<M: StateMachine> Work for Loan<M> {
    fn run(&mut self, should_pause: &dyn Fn() -> bool) {
        let mut noted = None;
        while let Some((call, now)) = self.next.take() {
            if noted.replace(now) != Some(now) {
                self.machine.note_time(now);
            }
            let outcome = call.make(&mut self.machine, now);
            let (pauses, Some(shared)) = (should_pause(), self.shared.upgrade()) else { return };
            let Shared { streams, executor: Some(executor), .. } = &mut *lock(&shared) else { return };
            executor.finish(outcome);
            self.next = if pauses { None } else { executor.next_call(streams) };
        }
        let bytes = self.machine.snapshot_bytes_max();
        if let Some(shared) = self.shared.upgrade()
            && let Some(executor) = &mut lock(&shared).executor
        {
            executor.note_state_bytes(bytes);
        }
    }
}
