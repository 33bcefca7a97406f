//! Requests to the first group that wait for no lock and for no other group, so that the fault budget covers them.

use leasehold_engine::state_machine::StateMachine;
use leasehold_engine::support::rng::Rng;
use spec::Slot;

use crate::sim::checks::judge::Judge;
use crate::sim::hardware::machine::Machine;
use crate::sim::hardware::state_cost::StateCost;
use crate::sim::workloads::requests::application::{Answer, Application, Caller};

/// No update or query of the store begins with it, so the store answers at once and changes nothing.
const MALFORMED: u8 = 0xFF;

pub(super) struct Probes {
    judge: Judge,
    /// The latest slot in any answer so far.
    told: Slot,
}

impl Probes {
    pub(super) fn new(judge: Judge) -> Self {
        Self { judge, told: Slot::NONE }
    }
}

impl Application for Probes {
    /// What was told when the operation began.
    type Ticket = Slot;

    fn machine(&mut self, _: usize, _: &StateCost) -> Box<dyn StateMachine> {
        unreachable!("the store's workload makes the machines")
    }

    fn update(&mut self, _: Caller, _: &mut Rng, bytes: Option<usize>) -> Option<(Vec<u8>, Slot)> {
        Some((vec![MALFORMED; bytes.unwrap_or(0).max(8)], self.told))
    }

    fn query(&mut self, _: Caller, _: &mut Rng) -> Option<(Vec<u8>, Slot)> {
        Some((vec![MALFORMED], self.told))
    }

    fn ended(&mut self, told: Slot, answer: Answer<'_>) {
        let Answer::Applied { slot, .. } = answer else { return };
        if slot <= told {
            self.judge.complain(|| {
                format!("an update began after a client knew of slot {told}, and is in slot {slot}")
            });
        }
        self.told = self.told.max(slot);
    }

    fn finish(&mut self, _: &[Machine]) {}
}
