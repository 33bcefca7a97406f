//! The primary is the executor that does what only one should: it writes checkpoints into the first group's log, and passes the time
//! to its state machine. No leader can have that job, because a leader need not execute.
//!
//! It renews a claim in that log, and another executor takes over when the renewals stop. No result depends on there being only one.

use std::io;

use leasehold_engine::clock::millis;
use leasehold_engine::server::SnapshotPolicy;
use leasehold_engine::state_machine::{Frozen, StateMachine};
use leasehold_engine::wire::GROUP;
use spec::{LocalTime, ServerId, Span};
use tokio::sync::oneshot::Receiver;
use tokio::sync::oneshot::error::TryRecvError;

use super::background::{self, Spawn};
use super::entry::{Entry, Position, Reply, UploadId, encode};
use super::executor::Executor;
use super::request::{Groups, Request};
use super::stream::{Checkpoint, PART_BYTES_MAX, Stream};

const RENEW_AFTER: Span = millis(1_000);
const TAKE_OVER_AFTER: Span = millis(2_500);
/// A checkpoint waits for updates of so many times its size, which bounds its share of the network.
const UPDATES_PER_STATE: u64 = 2;
/// Checkpoints come so many times as often as a group's snapshots, which hold all that no checkpoint covers.
const PER_SNAPSHOT: u64 = 4;

/// This executor's view of who the primary is.
pub(super) struct Election {
    me: ServerId,
    /// The number of claims that it saw last, and since when.
    seen: Option<(u64, LocalTime)>,
    /// Its latest claim, and the latest that was accepted.
    claiming: (u64, Request),
    accepted: Option<u64>,
}

impl Election {
    pub(super) fn new(me: ServerId) -> Self {
        Self { me, seen: None, claiming: (0, Request::Idle), accepted: None }
    }

    /// Returns this executor's claim, if it is the primary. One that does not keep up with the others makes none.
    pub(super) fn tend(
        &mut self,
        server: &mut dyn Groups,
        first: &Stream,
        keeps_up: bool,
        now: LocalTime,
    ) -> Option<u64> {
        let (claim, request) = &mut self.claiming;
        if let Some(reply) = request.take_reply() {
            self.accepted = (reply == Ok(Reply::Accepted)).then_some(*claim);
            self.seen = None;
        }
        self.seen.take_if(|(claims, _)| *claims != first.claims);
        let (claims, since) = *self.seen.get_or_insert((first.claims, now));
        let is_primary = first.primary == Some(self.me);
        let patience = if is_primary || first.primary.is_none() { RENEW_AFTER } else { TAKE_OVER_AFTER };
        if keeps_up && request.is_idle() && now >= since + patience {
            let entry = encode(&Entry::Claim { server: self.me, claims });
            self.claiming = (claims, Request::propose(server, GROUP, entry));
        }
        self.accepted.filter(|_| is_primary)
    }
}

enum Upload {
    Serialising(UploadId, Receiver<io::Result<Vec<u8>>>),
    /// `sent` includes the part in flight.
    Sending {
        id: UploadId,
        snapshot: Vec<u8>,
        sent: usize,
        request: Request,
    },
}

/// Writes checkpoints, a part at a time.
pub(super) struct Checkpoints {
    policy: SnapshotPolicy,
    /// Where the last was begun here. After a failure, the next waits as long as after a success.
    tried: Position,
    upload: Option<Upload>,
}

impl Checkpoints {
    pub(super) fn new(policy: SnapshotPolicy) -> Self {
        Self { policy, tried: Position::default(), upload: None }
    }

    pub(super) fn begin_if_due(
        &mut self,
        (server, claim): (ServerId, u64),
        executor: &Executor<impl StateMachine>,
        first: &Stream,
        spawn: Spawn<'_>,
    ) {
        let (position, machine) = (executor.position(), &executor.machine);
        let latest = first.checkpoint.as_ref();
        let last = latest
            .map(Checkpoint::position)
            .filter(|it| it.bytes() > self.tried.bytes())
            .unwrap_or(&self.tried);
        let (updates, bytes) =
            (position.applied.saturating_sub(last.applied), position.bytes().saturating_sub(last.bytes()));
        let state = latest.map_or(0, |it| it.bytes).min(machine.snapshot_bytes_max().unwrap_or(u64::MAX));
        let is_far = updates >= self.policy.slots || bytes > self.policy.bytes / PER_SNAPSHOT;
        if self.upload.is_some() || !is_far || bytes < UPDATES_PER_STATE * state {
            return;
        }
        self.tried = position.clone();
        let serialised =
            || machine.snapshot().map::<Frozen, _>(|bytes| Box::new(move |out| out.write_all(&bytes)));
        let Some(frozen) = machine.freeze().or_else(serialised) else { return };
        let snapshot = background::run(spawn, || {
            let mut bytes = Vec::new();
            frozen(&mut bytes).map(|()| bytes)
        });
        self.upload = Some(Upload::Serialising(UploadId { server, claim, position }, snapshot));
    }

    /// Sends the next part, if that is due. A part that is refused ends the upload: another executor is the primary.
    pub(super) fn advance(&mut self, server: &mut dyn Groups, spawn: Spawn<'_>) -> io::Result<()> {
        self.upload = match self.upload.take() {
            None => None,
            Some(Upload::Serialising(id, mut snapshot)) => match snapshot.try_recv() {
                Ok(snapshot) => Some(send_part(server, id, snapshot?, 0)),
                Err(TryRecvError::Empty) => Some(Upload::Serialising(id, snapshot)),
                Err(TryRecvError::Closed) => {
                    return Err(io::Error::other(
                        "the frozen state panicked, or no thread could be started for it",
                    ));
                }
            },
            Some(Upload::Sending { id, snapshot, sent, mut request }) => match request.take_reply() {
                None => Some(Upload::Sending { id, snapshot, sent, request }),
                Some(Ok(Reply::Accepted)) if sent < snapshot.len() => {
                    Some(send_part(server, id, snapshot, sent))
                }
                Some(_) => {
                    background::discard(spawn, snapshot);
                    None
                }
            },
        };
        Ok(())
    }
}

fn send_part(server: &mut dyn Groups, id: UploadId, snapshot: Vec<u8>, offset: usize) -> Upload {
    // A small state is divided too, so that tests take the path that a large one takes.
    let sent = (offset + snapshot.len().div_ceil(2).min(PART_BYTES_MAX)).min(snapshot.len());
    let (bytes, is_last) = (snapshot[offset..sent].into(), sent == snapshot.len());
    let part = Entry::Part { upload: id.clone(), offset: offset as u64, bytes, is_last };
    Upload::Sending { id, snapshot, sent, request: Request::propose(server, GROUP, encode(&part)) }
}
