//! The primary's shared snapshots. One replaces everybody's updates once its last part is in the first group's log, so none is sent before
//! the other executors have confirmed the results that led to it.

use std::io;

use leasehold_engine::server::SnapshotPolicy;
use leasehold_engine::wire::client_message::GROUP;
use spec::internal::audit::Need;
use spec::{ServerId, Slot};
use tokio::sync::oneshot::Receiver;
use tokio::sync::oneshot::error::TryRecvError;

use super::background::{self, Spawn};
use super::entry::{Entry, Position, Reply, UploadId, encode};
use super::executor::{Executor, Snapshot};
use super::request::{Groups, Request};
use super::stream::{PART_BYTES_MAX, SharedSnapshot, Stream};

/// A shared snapshot waits for updates of so many times its size, which bounds its share of the network.
const UPDATES_PER_STATE: u64 = 2;
/// Shared snapshots come so many times as often as a group's snapshots, which hold all that no shared snapshot covers.
const PER_SNAPSHOT: u64 = 4;

enum Upload {
    /// With the claim under which it began.
    Taking((ServerId, u64), Receiver<Snapshot>),
    Serialising(UploadId, Receiver<io::Result<Vec<u8>>>),
    Confirming(UploadId, Vec<u8>),
    /// `sent` includes the part in flight.
    Sending {
        id: UploadId,
        snapshot: Vec<u8>,
        sent: usize,
        request: Request,
    },
}

/// Writes shared snapshots, a part at a time.
pub(super) struct SnapshotWriter {
    policy: SnapshotPolicy,
    /// Where the last was begun here. After a failure, the next waits as long as after a success.
    tried: Position,
    upload: Option<Upload>,
    /// Whether an executor can do nothing until there is a new one.
    pub(super) is_wanted: bool,
}

impl SnapshotWriter {
    pub(super) fn new(policy: SnapshotPolicy) -> Self {
        Self { policy, tried: Position::default(), upload: None, is_wanted: false }
    }

    /// Whether one is being made or sent, and does not just wait.
    pub(super) fn is_at_work(&self, executor: &Executor) -> bool {
        match self.upload {
            Some(Upload::Taking(..)) => executor.is_between_batches(),
            Some(Upload::Serialising(..) | Upload::Sending { .. }) => true,
            Some(Upload::Confirming(..)) | None => false,
        }
    }

    /// Executors that are gone for good must not fill the others' disks. So a shared snapshot is overdue once a group's whole snapshot
    /// interval has piled up behind it, or an executor needs it.
    pub(super) fn need(&self, executor: &Executor) -> Need {
        let Some(Upload::Serialising(id, _) | Upload::Confirming(id, _)) = &self.upload else {
            return Need::Routine;
        };
        let behind = || executor.position().bytes().saturating_sub(id.position.bytes());
        match executor.confirms(Slot(id.position.applied)) {
            true => Need::Routine,
            false if self.is_wanted || behind() > self.policy.bytes => Need::Overdue,
            false => Need::Waiting,
        }
    }

    pub(super) fn begin_if_due(&mut self, claim: (ServerId, u64), executor: &mut Executor, first: &Stream) {
        let position = executor.position();
        let latest = first.shared_snapshot.as_ref();
        let last = latest
            .map(SharedSnapshot::position)
            .filter(|it| it.bytes() > self.tried.bytes())
            .unwrap_or(&self.tried);
        let (updates, bytes) =
            (position.applied.saturating_sub(last.applied), position.bytes().saturating_sub(last.bytes()));
        let state = latest.map_or(0, |it| it.bytes).min(executor.state_bytes().unwrap_or(u64::MAX));
        let is_far = updates >= self.policy.slots || bytes > self.policy.bytes / PER_SNAPSHOT;
        let is_due = is_far && bytes >= UPDATES_PER_STATE * state || self.is_wanted && updates > 0;
        if self.upload.is_some() || !is_due {
            return;
        }
        self.tried = position;
        self.upload = Some(Upload::Taking(claim, executor.take_snapshot()));
    }

    /// Begins to send a shared snapshot that is confirmed. If this executor has restored a later one meanwhile, the group refuses it.
    pub(super) fn release(&mut self, server: &mut dyn Groups, executor: &Executor) {
        if let Some(Upload::Confirming(id, snapshot)) = &mut self.upload
            && executor.confirms(Slot(id.position.applied))
        {
            self.upload = Some(send_part(server, id.clone(), std::mem::take(snapshot), 0));
        }
    }

    /// Frees a shared snapshot that waits, because another executor is the primary.
    pub(super) fn abandon(&mut self, spawn: Spawn<'_>) {
        if let Some(upload) = self.upload.take_if(|it| matches!(it, Upload::Confirming(..))) {
            self.tried = Position::default();
            background::discard(spawn, upload);
        }
    }

    /// Takes the next step, if that is due. A part that is refused ends the upload: another executor is the primary.
    pub(super) fn advance(&mut self, server: &mut dyn Groups, spawn: Spawn<'_>) -> io::Result<()> {
        self.upload = match self.upload.take() {
            waiting @ (None | Some(Upload::Confirming(..))) => waiting,
            Some(Upload::Taking((primary, claim), mut taken)) => match taken.try_recv() {
                Ok((position, audit, frozen)) => {
                    let mut bytes =
                        if server.is_switched() { SharedSnapshot::head(&audit) } else { Vec::new() };
                    let snapshot = background::run(spawn, || frozen(&mut bytes).map(|()| bytes));
                    Some(Upload::Serialising(UploadId { server: primary, claim, position }, snapshot))
                }
                Err(TryRecvError::Empty) => Some(Upload::Taking((primary, claim), taken)),
                Err(TryRecvError::Closed) => None,
            },
            Some(Upload::Serialising(id, mut snapshot)) => match snapshot.try_recv() {
                Ok(snapshot) => Some(Upload::Confirming(id, snapshot?)),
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
