//! The application that embeds a simulated server: issues concurrent proposals and reads through it.

use leasehold_engine::clock::Clock;
use leasehold_engine::host::{Applied, NodeError};
use leasehold_engine::rng::Rng;
use leasehold_engine::server::Server;
use leasehold_engine::state_machine::StateMachine;
use leasehold_engine::storage::Storage;
use leasehold_node::node::GROUP;
use leasehold_transport::Network;
use tokio::sync::oneshot::error::TryRecvError;
use tokio::sync::oneshot::{self, Receiver};

use super::Findings;
use super::judge::{Judge, read_number};

/// Maximum number of operations in flight.
const OPERATIONS_MAX: usize = 4;
/// Percentage of steps that start an operation.
const BEGINS_PERCENT: u64 = 3;
/// Updates of clients have lower numbers.
const FIRST_UPDATE: u64 = 1 << 32;

#[derive(Debug)]
pub(super) struct Program {
    rng: Rng,
    /// The number of its next update; unique across programs.
    next_update: u64,
    programs: u64,
    operations: Vec<Operation>,
}

#[derive(Debug)]
struct Operation {
    /// The latest state that any client had observed when the operation started.
    told: u64,
    answer: Answer,
}

#[derive(Debug)]
enum Answer {
    Update(u64, Receiver<Result<Applied, NodeError>>),
    Read(Receiver<Result<Vec<u8>, NodeError>>),
}

impl Program {
    /// The program that embeds server `index` out of `servers`.
    pub(super) fn new(index: u8, servers: u8, rng: Rng) -> Self {
        let next_update = FIRST_UPDATE + u64::from(index);
        Self { rng, next_update, programs: servers.into(), operations: Vec::new() }
    }

    /// Whether any operation is pending.
    pub(super) fn waits(&self) -> bool {
        !self.operations.is_empty()
    }

    /// Drops the pending operations when the server goes down.
    pub(super) fn end(&mut self) {
        self.operations.clear();
    }

    /// Begins an operation now and then.
    pub(super) fn act(
        &mut self,
        server: &mut Server<impl Clock, impl Storage, impl Network, impl StateMachine>,
        judge: &Judge,
    ) {
        if self.operations.len() >= OPERATIONS_MAX || !self.rng.percent(BEGINS_PERCENT) {
            return;
        }
        let answer = if self.rng.percent(50) {
            let (done, answer) = oneshot::channel();
            server.query(GROUP, Vec::new().into(), done);
            Answer::Read(answer)
        } else {
            let (done, answer) = oneshot::channel();
            let update = self.next_update;
            self.next_update += self.programs;
            server.propose(GROUP, update.to_le_bytes().to_vec().into(), done);
            Answer::Update(update, answer)
        };
        self.operations.push(Operation { told: judge.told(), answer });
    }

    /// Collects and checks the responses that have arrived.
    pub(super) fn take_answers(&mut self, judge: &mut Judge, findings: &mut Findings) {
        self.operations.retain_mut(|Operation { told, answer }| {
            match answer {
                Answer::Update(update, answer) => match answer.try_recv() {
                    Err(TryRecvError::Empty) => return true,
                    Ok(Ok((slot, result))) => {
                        judge.acknowledged(*update, slot, read_number(&result).unwrap_or(0), *told);
                        findings.by_programs += 1;
                    }
                    Ok(Err(NodeError::OutcomeUnknown)) => {}
                    ended => judge.complain(|| format!("{ended:?} is no answer to an update")),
                },
                Answer::Read(answer) => match answer.try_recv() {
                    Err(TryRecvError::Empty) => return true,
                    Ok(Ok(length)) => {
                        judge.read(read_number(&length).unwrap_or(0), *told);
                        findings.by_programs += 1;
                    }
                    ended => judge.complain(|| format!("{ended:?} is no answer to a read")),
                },
            }
            false
        });
    }
}
