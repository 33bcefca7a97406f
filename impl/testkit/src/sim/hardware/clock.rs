//! The clock that a simulated server reads.

use std::cell::RefCell;
use std::rc::Rc;

use leasehold_engine::support::clock::Clock;
use spec::LocalTime;

use super::computer::Hardware;

/// Maximum clock reads at one instant. More mean that the server is in an endless loop.
const LOOKS_MAX: u32 = 100_000;

/// A computer's clock.
#[derive(Clone, Debug)]
pub struct SimClock(pub(crate) Rc<RefCell<Hardware>>);

impl Clock for SimClock {
    fn now(&self) -> LocalTime {
        let mut hardware = self.0.borrow_mut();
        let (moment, (before, looks)) = (hardware.world + hardware.ahead.0, hardware.looked);
        hardware.looked = (moment, if moment == before { looks + 1 } else { 1 });
        assert!(
            hardware.looked.1 < LOOKS_MAX,
            "a server is in an endless loop: it keeps working while no time passes"
        );
        hardware.local_time()
    }

    fn wall(&self) -> i64 {
        let hardware = self.0.borrow();
        hardware.world + hardware.ahead.0
    }
}
