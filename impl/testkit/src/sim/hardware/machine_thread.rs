//! The thread of a node that calls the state machines. While simulated time passes in them, the server's steps go on.

use std::cell::RefCell;
use std::ops::Range;

use leasehold_engine::server::{Loan, Server, Stopped, Work};
use leasehold_engine::state_machine::StateMachine;
use leasehold_engine::support::clock::millis;
use spec::Span;

use super::clock::SimClock;
use super::computer::Hardware;
use super::disk::SimDisk;
use super::network::SimNetwork;
use super::shared_state::SharedState;

/// As in a node.
const SLICE: Span = millis(10);
/// Longer than any client may wait, so a leader must hand over.
pub(crate) const HANG: Span = millis(7_000);

type Boxed = Box<dyn StateMachine>;

/// The machines that are lent, and when they come back. Their calls are made at once, so a crash finds them ahead of the server.
#[derive(Default)]
pub(crate) struct MachineThread(Option<(Loan<Boxed>, Range<i64>)>);

impl MachineThread {
    pub(crate) fn busy_until(&self) -> Option<i64> {
        self.0.as_ref().map(|(_, time)| time.end)
    }

    /// Whether a call takes so long that it counts as a fault.
    pub(crate) fn is_hung(&self) -> bool {
        self.0.as_ref().is_some_and(|(_, time)| time.end - time.start >= HANG.0)
    }

    pub(crate) fn step(
        &mut self,
        server: &mut Server<(SimClock, SimDisk, SimNetwork), Boxed>,
        hardware: &RefCell<Hardware>,
        state: impl Fn() -> Option<SharedState>,
        now: i64,
    ) -> Result<(), Stopped> {
        let cost = &hardware.borrow().cost.clone();
        // To other threads, the calls of a loan take effect when it ends.
        let show = || hardware.borrow_mut().shared.state = state();
        if let Some((loan, _)) = self.0.take_if(|(_, time)| time.end <= now) {
            show();
            server.take_back(loan)?;
            server.end_step()?;
        }
        server.wait(None)?;
        server.begin_step()?;
        while self.0.is_none()
            && let Some(mut loan) = server.lend()
        {
            match cost.in_background(|| loan.run(&|| cost.unpaid() >= SLICE)) {
                ((), Span::ZERO) => {
                    show();
                    server.take_back(loan)?;
                }
                ((), took) => {
                    let mut hardware = hardware.borrow_mut();
                    if let Some((shown, coming)) = hardware.shared.state.as_mut().zip(state()) {
                        shown.is_torn = coming.restores > shown.restores;
                    }
                    hardware.after_effect();
                    self.0 = Some((loan, now..now + took.0));
                }
            }
        }
        server.end_step()
    }
}
