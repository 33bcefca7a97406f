//! Adds a check to the [`Traffic`]: a caller's acknowledged updates were applied in the order in which it proposed them.

use std::collections::BTreeMap;
use std::rc::Rc;

use leasehold_engine::state_machine::StateMachine;
use leasehold_engine::support::rng::Rng;
use spec::Slot;

use super::miscount::Bug;
use crate::sim::checks::judge::Judge;
use crate::sim::hardware::machine::Machine;
use crate::sim::hardware::state_cost::StateCost;
use crate::sim::workloads::machine::traffic::{self, Traffic};
use crate::sim::workloads::requests::application::{Answer, Application, Caller};

/// With the caller, and the number of updates that had begun.
pub(super) type Ticket = (traffic::Ticket, Caller, u64);

pub(super) struct Fifo {
    pub(super) traffic: Traffic,
    pub(super) bug: Option<Rc<Bug>>,
    judge: Judge,
    begun: u64,
    /// The number and the slot of the update that each caller was answered last.
    last: BTreeMap<Caller, (u64, Slot)>,
}

impl Fifo {
    pub(super) fn new(traffic: Traffic, judge: Judge) -> Self {
        Self { traffic, bug: None, judge, begun: 0, last: BTreeMap::new() }
    }
}

impl Application for Fifo {
    type Ticket = Ticket;

    fn machine(&mut self, server: usize, cost: &StateCost) -> Box<dyn StateMachine> {
        let machine = self.traffic.machine(server, cost);
        match &self.bug {
            Some(bug) => bug.infect(server, machine),
            None => machine,
        }
    }

    fn update(&mut self, caller: Caller, rng: &mut Rng, bytes: Option<usize>) -> Option<(Vec<u8>, Ticket)> {
        self.begun += 1;
        self.traffic.update(caller, rng, bytes).map(|(update, ticket)| (update, (ticket, caller, self.begun)))
    }

    fn query(&mut self, caller: Caller, rng: &mut Rng) -> Option<(Vec<u8>, Ticket)> {
        self.traffic.query(caller, rng).map(|(query, ticket)| (query, (ticket, caller, self.begun)))
    }

    fn ended(&mut self, (ticket, caller, number): Ticket, answer: Answer<'_>) {
        let answer = match answer {
            Answer::Applied { slot, result } if self.bug.is_some() => {
                Answer::Applied { slot, result: Bug::corrected(result) }
            }
            other => other,
        };
        self.traffic.ended(ticket, answer);
        if let Answer::Applied { slot, .. } = answer
            && let Some((other_number, other)) = self.last.insert(caller, (number, slot))
            && number.cmp(&other_number) != slot.cmp(&other)
        {
            self.judge.complain(|| {
                format!(
                    "the updates of {caller:?} in the slots {other} and {slot} were executed out of order"
                )
            });
        }
    }

    fn finish(&mut self, _: &[Machine]) {}
}
