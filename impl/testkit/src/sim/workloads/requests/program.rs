//! The program that embeds a simulated server: issues concurrent proposals and reads through it.

use leasehold_engine::handlers::payload::Payload;
use leasehold_engine::host::{Applied, Done, NodeError};
use leasehold_engine::support::rng::Rng;
use leasehold_node::node::GROUP;
use tokio::sync::oneshot::error::TryRecvError;
use tokio::sync::oneshot::{self, Receiver};

use super::application::{Answer, Application, Caller};
use crate::sim::checks::judge::Judge;
use crate::sim::checks::probe::Probe;
use crate::sim::findings::Findings;
use crate::sim::hardware::machine::SimServer;

/// Maximum number of operations in flight.
const OPERATIONS_MAX: usize = 4;
/// Percentage of steps that start an operation.
const BEGINS_PERCENT: u64 = 3;
/// Percentage of updates that another update follows in the same step, so that the two share a bundle.
const BUNDLES_PERCENT: u64 = 40;

pub(crate) struct Program<T> {
    caller: Caller,
    judge: Judge,
    rng: Rng,
    operations: Vec<(T, Awaited)>,
    pub(crate) begins_percent: u64,
    /// Whether its server has fetched a snapshot since the last update ended.
    has_fetched: bool,
    /// Whether its server has room for fewer operations than it may have in flight.
    may_fill_queue: bool,
    /// Whether the next operation is an update that follows at once.
    goes_on: bool,
}

/// What the program asks, and where it awaits the answer.
pub(crate) enum Operation {
    Update(Payload, Done<Applied>),
    Read(Payload, Done<Vec<u8>>),
}

enum Awaited {
    Update(Receiver<Result<Applied, NodeError>>),
    Read { answer: Receiver<Result<Vec<u8>, NodeError>>, may_be_refused: bool },
}

impl<T> Program<T> {
    /// The program that embeds server `index`.
    pub(crate) fn new(index: u8, judge: Judge, rng: Rng) -> Self {
        Self {
            caller: Caller::Program(index),
            judge,
            rng,
            operations: Vec::new(),
            begins_percent: BEGINS_PERCENT,
            has_fetched: false,
            may_fill_queue: false,
            goes_on: false,
        }
    }

    /// Whether any operation is pending.
    pub(crate) fn waits(&self) -> bool {
        !self.operations.is_empty()
    }

    /// Lets the reads that are pending now end as [`NodeError::Busy`].
    pub(crate) fn allow_refusal_of_reads(&mut self) {
        for (_, awaited) in &mut self.operations {
            if let Awaited::Read { may_be_refused, .. } = awaited {
                *may_be_refused = true;
            }
        }
    }

    /// Drops the pending operations when the server goes down.
    pub(crate) fn end(&mut self, application: &mut impl Application<Ticket = T>) {
        self.operations.drain(..).for_each(|(ticket, _)| application.ended(ticket, Answer::Unknown));
    }

    /// Begins an operation now and then.
    pub(crate) fn act(&mut self, server: &mut SimServer, application: &mut impl Application<Ticket = T>) {
        self.has_fetched |= server.waits_for_fetched(GROUP);
        self.may_fill_queue =
            server.replica(GROUP).is_some_and(|it| it.config().waiting_max < OPERATIONS_MAX);
        while let Some(operation) = self.draw(application) {
            match operation {
                Operation::Update(update, done) => server.propose(GROUP, update, done),
                Operation::Read(query, done) => server.query(GROUP, query, done),
            }
        }
    }

    /// The next operation that it begins in this step, if any.
    pub(crate) fn draw(&mut self, application: &mut impl Application<Ticket = T>) -> Option<Operation> {
        let goes_on = std::mem::take(&mut self.goes_on);
        if self.operations.len() >= OPERATIONS_MAX || !(goes_on || self.rng.percent(self.begins_percent)) {
            return None;
        }
        if !goes_on && self.rng.percent(50) {
            let (query, ticket) = application.query(self.caller, &mut self.rng)?;
            let (done, answer) = oneshot::channel();
            self.operations.push((ticket, Awaited::Read { answer, may_be_refused: self.may_fill_queue }));
            return Some(Operation::Read(query.into(), done));
        }
        let (update, ticket) = application.update(self.caller, &mut self.rng, None)?;
        let (done, answer) = oneshot::channel();
        self.operations.push((ticket, Awaited::Update(answer)));
        self.goes_on = self.rng.percent(BUNDLES_PERCENT);
        Some(Operation::Update(update.into(), done))
    }

    /// Passes on the responses that have arrived.
    pub(crate) fn take_answers(
        &mut self,
        application: &mut impl Application<Ticket = T>,
        findings: &mut Findings,
    ) {
        for (ticket, mut awaited) in std::mem::take(&mut self.operations) {
            match &mut awaited {
                Awaited::Update(answer) => match answer.try_recv() {
                    Err(TryRecvError::Empty) => self.operations.push((ticket, awaited)),
                    Ok(Ok((slot, result))) => {
                        application.ended(ticket, Answer::Applied { slot, result: &result });
                        self.has_fetched = false;
                        findings.by_programs += 1;
                    }
                    Ok(Err(NodeError::OutcomeUnknown)) => {
                        self.judge
                            .reach_if(std::mem::take(&mut self.has_fetched), Probe::EvictedDuringRestore);
                        application.ended(ticket, Answer::Unknown);
                    }
                    Ok(Err(NodeError::Busy)) if self.may_fill_queue => {
                        application.ended(ticket, Answer::Unknown);
                    }
                    ended => {
                        self.judge.complain(|| format!("{ended:?} is not a valid response to an update"));
                    }
                },
                Awaited::Read { answer, may_be_refused } => match answer.try_recv() {
                    Err(TryRecvError::Empty) => self.operations.push((ticket, awaited)),
                    Ok(Ok(value)) => {
                        application.ended(ticket, Answer::Value(&value));
                        findings.by_programs += 1;
                    }
                    Ok(Err(NodeError::Busy)) if *may_be_refused => application.ended(ticket, Answer::Unknown),
                    ended => self.judge.complain(|| format!("{ended:?} is not a valid response to a read")),
                },
            }
        }
    }
}
