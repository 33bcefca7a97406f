//! What runs beside a server, in its process: the layer, the thread that calls its machine, and those that work in the background.

use std::cell::Cell;

use leasehold_engine::server::{Stopped, Work};
use leasehold_engine::state_machine::StateMachine;
use leasehold_engine::support::clock::millis;
use leasehold_engine::support::rng::Rng;
use leasehold_node::merged::{Job, Layer, Loan};
use spec::Span;

use crate::sim::hardware::machine::SimServer;
use crate::sim::hardware::state_cost::StateCost;

/// The longest time that work in the background takes.
const JOB_MAX: Span = millis(50);

/// How long most calls take at an executor that cannot keep up, and how long one in a hundred does.
const SLOW_MAX: Span = millis(30);
const VERY_SLOW_MAX: Span = millis(3_000);

pub(super) struct Process {
    pub(super) layer: Layer<Box<dyn StateMachine>>,
    pub(super) retained_bytes: u64,
    cost: StateCost,
    /// Each with the time at which it ends.
    jobs: Vec<(i64, Job)>,
    loan: Option<(i64, Loan<Box<dyn StateMachine>>)>,
    /// Until then the machine pays for its last call.
    busy_until: i64,
}

impl Process {
    pub(super) fn new(layer: Layer<Box<dyn StateMachine>>, cost: StateCost) -> Self {
        Self { layer, retained_bytes: 0, cost, jobs: Vec::new(), loan: None, busy_until: 0 }
    }

    pub(super) fn has_state(&self) -> bool {
        !self.layer.lacks_state()
    }

    pub(super) fn is_in_call(&self, now: i64) -> bool {
        now < self.busy_until || self.loan.is_some()
    }

    pub(super) fn wakes(&self) -> Option<i64> {
        self.jobs.iter().map(|&(at, _)| at).chain(self.loan.as_ref().map(|&(at, _)| at)).min()
    }

    pub(super) fn poll(
        &mut self,
        server: &mut SimServer,
        is_slow: bool,
        rng: &mut Rng,
        now: i64,
    ) -> Result<(), Stopped> {
        let Self { layer, cost, jobs, loan, busy_until, .. } = self;
        jobs.extract_if(.., |(at, _)| *at <= now).for_each(|(_, job)| _ = cost.in_background(job));
        loop {
            layer.poll(server, &mut |job| jobs.push((now + rng.up_to(JOB_MAX).0, job)))?;
            if let Some(lent) = layer.lend() {
                let longest = if rng.percent(1) { VERY_SLOW_MAX } else { SLOW_MAX };
                let delay = if is_slow { rng.up_to(longest) } else { Span::ZERO };
                *loan = Some((now.max(*busy_until) + delay.0, lent));
            }
            let Some((_, mut due)) = loan.take_if(|(at, _)| *at <= now) else { return Ok(()) };
            let took = Cell::new(Span::ZERO);
            cost.in_background(|| {
                due.run(&|| {
                    took.set(cost.take());
                    is_slow || took.get() > Span::ZERO
                });
            });
            *busy_until = now + took.get().0;
            layer.take_back(due);
        }
    }
}
