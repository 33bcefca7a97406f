//! How a node and the simulation drive a [`Layer`] without waiting for its machine.

use leasehold_engine::server::Environment;
use leasehold_engine::server::{Server, Stopped};
use leasehold_engine::state_machine::StateMachine;

use super::background::Spawn;
use super::entry::encode;
use super::held::gate;
use super::layer::Layer;

impl<M: StateMachine> Layer<M> {
    /// Does all that [`Self::tend`] does but call the machine, and answers the clients that wait. Call this before each step.
    ///
    /// # Errors
    /// If the machine has rejected a shared snapshot, or its results differ from the other executors'.
    pub fn poll(
        &mut self,
        server: &mut Server<impl Environment, impl StateMachine>,
        spawn: Spawn<'_>,
    ) -> Result<(), Stopped> {
        server.set_gate(gate);
        for (asker, reply) in self.answer(server.take_diverted(), server.now()) {
            server.answer_diverted(asker, Ok(encode(&reply)));
        }
        self.coordinate(server, spawn)?;
        server.wake_at(self.due());
        Ok(())
    }
}
