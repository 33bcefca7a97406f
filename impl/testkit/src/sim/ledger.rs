//! The application that tests consensus. An update appends its number and returns its position; a query returns the length. So a
//! response reveals what preceded it, and histories are easy to check.

mod history;
mod machine;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use leasehold_engine::rng::Rng;
use leasehold_engine::state_machine::StateMachine;
use leasehold_node::node::GROUP;
use spec::Slot;

use super::application::{Answer, Application, Caller};
use super::machine::{Machine, there};
use super::requests::Requests;
use super::state_cost::StateCost;
use super::workload::Wiring;
use history::{History, read_number};
use machine::LedgerMachine;

/// The longest update: more than fits a small datagram.
const UPDATE_BYTES_MAX: u64 = 3_000;
/// The first update of a program. Those of clients have lower numbers.
const FIRST_OF_PROGRAMS: u64 = 1 << 32;

pub(super) struct Ledger {
    history: Rc<RefCell<History>>,
    /// Whether the machines let other threads write and read their state.
    pub(super) streams: bool,
    /// How many clients and programs there are, which are the strides of their updates' numbers.
    clients: u64,
    programs: u64,
    /// How many updates each has begun.
    begun: BTreeMap<Caller, u64>,
}

pub(super) struct Ticket {
    /// The update's number; none for a read.
    update: Option<u64>,
    /// The longest ledger that any client had seen when the operation started.
    told: u64,
}

impl Ledger {
    pub(super) fn workload(wiring: &mut Wiring<'_>) -> Requests<Self> {
        let plan = wiring.plan;
        let ledger = Self {
            history: Rc::new(RefCell::new(History::new(wiring.judge.clone()))),
            streams: plan.seed.is_multiple_of(2),
            clients: plan.clients.into(),
            programs: (plan.servers + plan.spares).into(),
            begun: BTreeMap::new(),
        };
        Requests::new(wiring, ledger)
    }

    fn ticket(&self, update: Option<u64>) -> Ticket {
        Ticket { update, told: self.history.borrow().told() }
    }
}

impl Application for Ledger {
    type Ticket = Ticket;

    fn machine(&mut self, _: usize, cost: &StateCost) -> Box<dyn StateMachine> {
        Box::new(LedgerMachine::new(Rc::clone(&self.history), cost.clone(), self.streams))
    }

    fn update(&mut self, caller: Caller, rng: &mut Rng, bytes: Option<usize>) -> Option<(Vec<u8>, Ticket)> {
        let begun = self.begun.entry(caller).or_default();
        let number = match caller {
            Caller::Client(index) => u64::from(index) + *begun * self.clients,
            Caller::Program(index) => FIRST_OF_PROGRAMS + u64::from(index) + *begun * self.programs,
        };
        *begun += 1;
        let mut update = number.to_le_bytes().to_vec();
        if let Some(length) = bytes {
            update.resize(length, 0xA5);
        } else if matches!(caller, Caller::Client(_)) && rng.percent(10) {
            let more = usize::try_from(rng.below(UPDATE_BYTES_MAX)).unwrap_or(0);
            update.resize(update.len() + more, 0xA5);
        }
        Some((update, self.ticket(Some(number))))
    }

    fn query(&mut self, _: Caller, _: &mut Rng) -> Option<(Vec<u8>, Ticket)> {
        Some((Vec::new(), self.ticket(None)))
    }

    fn ended(&mut self, Ticket { update, told }: Ticket, answer: Answer<'_>) {
        let (mut history, number) = (self.history.borrow_mut(), |bytes| read_number(bytes).unwrap_or(0));
        match (answer, update) {
            (Answer::Applied { slot, result }, Some(update)) => {
                history.acknowledged(update, slot, number(result), told);
            }
            (Answer::Value(length), _) => history.read(number(length), told),
            _ => {}
        }
    }

    fn finish(&mut self, servers: &[Machine]) {
        for (index, server) in there(servers) {
            self.history.borrow().check_applied(index, server.applied(GROUP).unwrap_or(Slot::NONE));
        }
    }
}
