//! Takes a backup from a running node.

use std::path::{Path, PathBuf};
use std::{io, thread};

use leasehold_engine::host::NodeError;
use leasehold_engine::storage::wal::Backup;
use leasehold_engine::support::error::{Error, ErrorKind};
use tokio::sync::oneshot;

use super::BackupError;
use crate::handle::Handle;
use crate::kind::Kind;
use crate::pending::Pending;

/// What a backup needs to know of its node.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Source {
    pub(crate) cluster: u64,
    pub(crate) kind: Kind,
    /// As configured.
    pub(crate) groups: u16,
}

impl Source {
    /// Writes the backup on a thread of its own.
    pub(crate) fn back_up(self, node: Handle, path: PathBuf) -> Pending<()> {
        if node.machine_thread().get() == Some(&thread::current().id()) {
            return Pending::begin(async { Err(BackupError::FromMachine.into()) });
        }
        let ((done, written), to) = (oneshot::channel(), path.clone());
        let spawned =
            thread::Builder::new().name("backup".into()).spawn(move || _ = done.send(self.write(&node, &to)));
        Pending::begin(async move {
            spawned.map_err(BackupError::file(&path))?;
            written.await.map_err(|_| {
                BackupError::file(&path)(io::Error::other("the state machine's writer panicked"))
            })?
        })
    }

    fn write(self, node: &Handle, path: &Path) -> Result<(), Error> {
        if self.kind == Kind::Store && self.groups > 1 {
            return Err(BackupError::SplitStore.into());
        }
        let machines = if self.kind == Kind::Merged { 1 } else { self.groups };
        let asked: Vec<_> = (0..machines).map(|group| (group, node.group(group).freeze())).collect();
        let parts = asked.into_iter().map(|(group, taken)| match taken.wait() {
            Ok(Some((head, state))) => Ok((head.number(), state)),
            Ok(None) => Err(BackupError::NoSnapshots.into()),
            Err(error) if error.kind() == ErrorKind::Removed => Err(BackupError::NoMember(group).into()),
            Err(error) => Err(error),
        });
        let parts = parts.collect::<Result<_, _>>()?;
        // Asked after the snapshots, which may know of a group that was added just now.
        if node.status().ok_or(NodeError::Stopped)?.groups > self.groups {
            return Err(BackupError::SplitStore.into());
        }
        let backup = Backup { cluster: self.cluster, kind: self.kind as u8, parts };
        Ok(backup.write(path).map_err(BackupError::file(path))?)
    }
}
