//! What runs beside a server, in its process: the layer, the thread that calls its machine, and those that work in the background.

use leasehold_engine::clock::millis;
use leasehold_engine::internal::Work;
use leasehold_engine::rng::Rng;
use leasehold_engine::server::Stopped;
use leasehold_engine::state_machine::StateMachine;
use leasehold_node::merged::internal::{self, Loan};
use leasehold_node::merged::{Job, Layer};
use spec::Span;

use crate::sim::hardware::machine::SimServer;
use crate::sim::hardware::state_cost::StateCost;

/// The longest time that work in the background takes.
const JOB_MAX: Span = millis(50);

/// How long the calls of a machine take.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Speed {
    Instant,
    /// It keeps up with the clients.
    Moderate,
    /// It does not, and some calls outlast a lease.
    Slow,
}

impl Speed {
    fn draw(self, rng: &mut Rng) -> Span {
        match self {
            Self::Instant => Span::ZERO,
            Self::Moderate => rng.up_to(millis(1)),
            Self::Slow if rng.percent(1) => rng.up_to(millis(3_000)),
            Self::Slow => rng.up_to(millis(30)),
        }
    }
}

pub(super) struct Process {
    pub(super) layer: Layer<Box<dyn StateMachine>>,
    pub(super) retained_bytes: u64,
    cost: StateCost,
    /// Each with the time at which it ends.
    jobs: Vec<(i64, Job)>,
    loan: Option<(i64, Loan<Box<dyn StateMachine>>)>,
    /// Until then the machine pays for a pass over its state.
    busy_until: i64,
}

impl Process {
    pub(super) fn new(layer: Layer<Box<dyn StateMachine>>, cost: StateCost) -> Self {
        Self { layer, retained_bytes: 0, cost, jobs: Vec::new(), loan: None, busy_until: 0 }
    }

    pub(super) fn wakes(&self) -> Option<i64> {
        self.jobs.iter().map(|&(at, _)| at).chain(self.loan.as_ref().map(|&(at, _)| at)).min()
    }

    pub(super) fn tend(
        &mut self,
        server: &mut SimServer,
        speed: Speed,
        rng: &mut Rng,
        now: i64,
    ) -> Result<(), Stopped> {
        let Self { layer, cost, jobs, loan, busy_until, .. } = self;
        jobs.extract_if(.., |(at, _)| *at <= now).for_each(|(_, job)| _ = cost.in_background(job));
        loop {
            internal::tend(layer, server, &mut |job| jobs.push((now + rng.up_to(JOB_MAX).0, job)))?;
            if let Some(lent) = internal::lend(layer) {
                *loan = Some((now.max(*busy_until) + speed.draw(rng).0, lent));
            }
            let Some((_, mut due)) = loan.take_if(|(at, _)| *at <= now) else { return Ok(()) };
            let ((), took) = cost.in_background(|| due.run(&|| speed != Speed::Instant));
            *busy_until = now + took.0;
            internal::take_back(layer, due);
        }
    }
}
