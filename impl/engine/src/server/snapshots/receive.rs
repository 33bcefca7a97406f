//! What becomes of a fetched snapshot's bytes, all in the background: they are collected in a scratch file, checked, and loaded
//! into a new state. The server then writes the snapshot like one of its own, and only then tells the handlers.

use std::io;

use spec::ServerId;

use crate::state_machine::{Loader, NotASnapshot};
use crate::storage::snapshot::{Body, State, Verified};
use crate::storage::task::{Task, discard};
use crate::storage::{Blob, Storage};
use crate::wire::client_message::SnapshotId;

/// Why a fetched snapshot is of no use.
#[derive(Debug)]
pub(crate) enum Failure {
    /// The disk did not take it.
    Disk(String),
    /// It is not what this server sent.
    Corrupt(ServerId),
    /// The state machine rejects it.
    Rejected(NotASnapshot),
}

impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Self {
        Self::Disk(error.to_string())
    }
}

/// The bytes of the snapshot that is being fetched.
#[derive(Debug, Default)]
pub(crate) struct Receiving {
    scratch: Option<Blob>,
    writing: Option<Task<io::Result<()>>>,
    whole: Option<(ServerId, Body)>,
    loading: Option<Task<Result<(Verified, State), Failure>>>,
}

impl Receiving {
    /// Whether the latest write has ended, so that [`Self::write`] or [`Self::end`] may be called.
    pub(crate) fn is_ready(&mut self) -> io::Result<bool> {
        Task::take_ended(&mut self.writing).transpose()?;
        Ok(self.writing.is_none())
    }

    pub(crate) fn write(
        &mut self,
        storage: &mut impl Storage,
        offset: u64,
        bytes: Vec<u8>,
    ) -> io::Result<()> {
        let scratch = self.scratch.take().map_or_else(|| storage.scratch(), Ok)?;
        self.scratch = Some(scratch.clone());
        self.writing = Some(Task::spawn(storage, move || scratch.write_all_at(&bytes, offset)));
        Ok(())
    }

    /// Notes that what was written should be `snapshot_id`, as server `from` has it.
    pub(crate) fn end(&mut self, from: ServerId, snapshot_id: SnapshotId) {
        let scratch = self.scratch.take().unwrap_or_else(|| Blob::in_memory(Vec::new()));
        self.whole = Some((from, Body::new(scratch, snapshot_id, format!("the copy from server {from}"))));
    }

    /// Starts to check and load it, if it has ended.
    pub(crate) fn load(&mut self, storage: &mut impl Storage, loader: impl FnOnce() -> Option<Loader>) {
        let Some((from, body)) = self.whole.take() else { return };
        let loader = loader();
        self.loading = Some(Task::spawn(storage, move || {
            let verified = body.verify().map_err(|_| Failure::Corrupt(from))?;
            let state = verified.load(loader).map_err(Failure::Rejected)?;
            Ok((verified, state))
        }));
    }

    /// The result of [`Self::load`], once there is one.
    pub(crate) fn take_loaded(&mut self) -> Option<Result<(Verified, State), Failure>> {
        Task::take_ended(&mut self.loading)
    }

    /// Gives up what was written.
    pub(crate) fn cancel(&mut self, storage: &mut impl Storage) {
        self.writing = None;
        if let Some(scratch) = self.scratch.take() {
            discard(storage, scratch);
        }
    }
}
