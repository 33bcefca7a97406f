//! How a node and the simulation drive a [`Layer`] without waiting for its machine. No release promises any of it.

use std::sync::Arc;

use leasehold_engine::clock::Clock;
use leasehold_engine::host::Done;
use leasehold_engine::internal::{
    Era, Freshness, Publisher, answer_diverted, set_gate, take_diverted, wake_at,
};
use leasehold_engine::server::{Server, Stopped};
use leasehold_engine::state_machine::StateMachine;
use leasehold_engine::storage::Storage;
use leasehold_engine::wire::GROUP;
use leasehold_transport::Network;

use super::background::Spawn;
pub use super::backup::initial_states;
use super::entry::encode;
use super::held::gate;
use super::layer::Layer;
pub use super::loan::Loan;

/// Does all that [`Layer::tend`] does but call the machine, and answers the clients that wait. Call it before each step.
///
/// # Errors
/// If the machine has rejected a checkpoint, or its results differ from the other executors'.
pub fn poll(
    layer: &mut Layer<impl StateMachine>,
    server: &mut Server<impl Clock, impl Storage, impl Network, impl StateMachine>,
    spawn: Spawn<'_>,
) -> Result<(), Stopped> {
    set_gate(server, gate);
    for (asker, reply) in layer.answer(take_diverted(server), server.now()) {
        answer_diverted(server, asker, Ok(encode(&reply)));
    }
    layer.coordinate(server, spawn)?;
    wake_at(server, layer.due());
    Ok(())
}

/// Gives away the machine, if it has something to do.
pub fn lend<M: StateMachine>(layer: &mut Layer<M>) -> Option<Loan<M>> {
    layer.lend()
}

/// Takes it back, after it has run.
pub fn take_back<M: StateMachine>(layer: &mut Layer<M>, loan: Loan<M>) {
    layer.take_back(loan);
}

/// Whether an executor has lost its state, and waits for a checkpoint.
pub fn lacks_state(layer: &Layer<impl StateMachine>) -> bool {
    layer.lacks_state()
}

/// Has an executor publish its eras there. It opens no read window, since no one lease covers the merged order.
pub fn share_freshness(layer: &mut Layer<impl StateMachine>, freshness: Arc<Freshness>) {
    layer.set_publisher(Some(Publisher::new(freshness, GROUP)));
}

/// Ends the last era, for a server that takes no more steps.
pub fn end_freshness(layer: &mut Layer<impl StateMachine>) {
    layer.set_publisher(None);
}

/// Answers once the executor's machine has every update that was acknowledged before.
pub fn await_fresh(layer: &mut Layer<impl StateMachine>, done: Done<Era>) {
    layer.await_fresh(done);
}
