//! A state machine for one group, with its operations and the checks of their answers. [`super::Requests`] makes a workload of it.

use leasehold_engine::state_machine::StateMachine;
use leasehold_engine::support::rng::Rng;
use spec::Slot;

use crate::sim::hardware::machine::Machine;
use crate::sim::hardware::state_cost::StateCost;
use crate::sim::world::workload::SharedCopies;

/// Who makes a request.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Caller {
    /// A client on the network.
    Client(u8),
    /// The program that embeds a server.
    Program(u8),
}

/// How an operation has ended.
#[derive(Clone, Copy, Debug)]
pub enum Answer<'a> {
    /// The update was applied.
    Applied { slot: Slot, result: &'a [u8] },
    /// The query was answered.
    Value(&'a [u8]),
    /// Its caller gave up, died or lost its session. An update may have been applied, or may be later.
    Unknown,
}

pub trait Application: 'static {
    /// What it remembers of an operation until that ends.
    type Ticket;

    /// An empty state machine, each time that a server starts.
    fn machine(&mut self, server: usize, cost: &StateCost) -> Box<dyn StateMachine>;

    /// An update that begins now; none if the caller sits this turn out. In a rush it should have `bytes` bytes.
    fn update(
        &mut self,
        caller: Caller,
        rng: &mut Rng,
        bytes: Option<usize>,
    ) -> Option<(Vec<u8>, Self::Ticket)>;

    /// A linearizable query that begins now; none if the caller sits this turn out.
    fn query(&mut self, caller: Caller, rng: &mut Rng) -> Option<(Vec<u8>, Self::Ticket)>;

    fn ended(&mut self, ticket: Self::Ticket, answer: Answer<'_>);

    /// The last checks, once all servers that are not switched off have applied the same slots.
    fn finish(&mut self, servers: &[Machine]);

    /// See [`SharedCopies`]; none if the programs do not read their machines themselves.
    fn shared_copies(&self) -> Option<&dyn SharedCopies> {
        None
    }
}
