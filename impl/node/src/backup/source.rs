//! Takes a backup from a running node.

use std::path::{Path, PathBuf};
use std::{io, thread};

use leasehold_engine::host::NodeError;
use leasehold_engine::internal::Backup;
use tokio::sync::oneshot;

use super::{Error, Pending};
use crate::handle::Handle;
use crate::kind::Kind;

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
    pub(crate) fn back_up(self, node: Handle, path: PathBuf) -> Pending {
        if node.machine_thread().get() == Some(&thread::current().id()) {
            return Pending::begin(async { Err(Error::FromMachine) });
        }
        let ((done, written), to) = (oneshot::channel(), path.clone());
        let spawned =
            thread::Builder::new().name("backup".into()).spawn(move || _ = done.send(self.write(&node, &to)));
        Pending::begin(async move {
            spawned.map_err(Error::file(&path))?;
            written
                .await
                .map_err(|_| Error::file(&path)(io::Error::other("the state machine's writer panicked")))?
        })
    }

    fn write(self, node: &Handle, path: &Path) -> Result<(), Error> {
        if self.kind == Kind::Store && self.groups > 1 {
            return Err(Error::SplitStore);
        }
        let machines = if self.kind == Kind::Merged { 1 } else { self.groups };
        let asked: Vec<_> = (0..machines).map(|group| (group, node.group(group).freeze())).collect();
        let parts = asked.into_iter().map(|(group, taken)| match taken.wait() {
            Ok(Some((head, state))) => Ok((head.slot(), state)),
            Ok(None) => Err(Error::NoSnapshots),
            Err(NodeError::Removed) => Err(Error::NoMember(group)),
            Err(error) => Err(error.into()),
        });
        let parts = parts.collect::<Result<_, _>>()?;
        // Asked after the snapshots, which may know of a group that was added just now.
        if node.status().ok_or(NodeError::Stopped)?.groups > self.groups {
            return Err(Error::SplitStore);
        }
        Backup { cluster: self.cluster, kind: self.kind as u8, parts }.write(path).map_err(Error::file(path))
    }
}
