//! openraft's log: entries in memory, to replicate and apply, and a file that is synced before any acknowledgement.
//!
//! openraft leaves the log to its user. This log is as fast as we can make it: a thread of its own writes and syncs, whatever came in
//! during the last sync goes into the next, and the file is filled with zeros ahead, so that a sync writes no metadata.
//! Benchmark servers never restart, so the file is never read. When it is full it is written over, as a reused segment would be.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::fs::{self, File};
use std::io;
use std::ops::RangeBounds;
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::sync::mpsc::{self, Receiver, Sender};
use std::sync::{Arc, Mutex, MutexGuard};
use std::thread;

use openraft::storage::{IOFlushed, RaftLogStorage};
use openraft::type_config::alias::{EntryOf, LogIdOf, VoteOf};
use openraft::{LogIdOptionExt, LogState, OptionalSend, RaftLogReader};
use tokio::sync::oneshot;

use super::Types;

/// The file's size, unless a single write needs more.
const CHUNK_BYTES: u64 = 64 << 20;

/// The log. Clones share one.
#[derive(Clone, Debug)]
pub(super) struct Log {
    memory: Arc<Mutex<Memory>>,
    writes: Sender<Write>,
}

#[derive(Default, Debug)]
struct Memory {
    entries: BTreeMap<u64, EntryOf<Types>>,
    purged: Option<LogIdOf<Types>>,
    vote: Option<VoteOf<Types>>,
    committed: Option<LogIdOf<Types>>,
}

/// Bytes to make durable, and the notification to send afterwards.
struct Write {
    bytes: Vec<u8>,
    then: Then,
}

enum Then {
    Tell(oneshot::Sender<io::Result<()>>),
    Flushed(IOFlushed<Types>),
}

impl Log {
    pub(super) fn create(directory: &Path) -> io::Result<Self> {
        fs::create_dir_all(directory)?;
        let mut file = Zeroed::create(&directory.join("log"))?;
        let (writes, arrivals) = mpsc::channel();
        thread::spawn(move || write_all(&mut file, &arrivals));
        Ok(Self { memory: Arc::default(), writes })
    }

    fn memory(&self) -> MutexGuard<'_, Memory> {
        self.memory.lock().expect("nobody panics with it")
    }

    /// Returns when the record is on disk.
    async fn write(&self, record: &impl serde::Serialize) -> io::Result<()> {
        let (tell, told) = oneshot::channel();
        let bytes = bincode::serialize(record).map_err(io::Error::other)?;
        let lost = || io::Error::other("the thread that writes has ended");
        self.writes.send(Write { bytes, then: Then::Tell(tell) }).map_err(|_| lost())?;
        told.await.map_err(|_| lost())?
    }
}

/// The writer loop: one sync covers all queued writes.
fn write_all(file: &mut Zeroed, arrivals: &Receiver<Write>) {
    let mut bytes = Vec::new();
    let mut waiting = Vec::new();
    while let Ok(first) = arrivals.recv() {
        for write in std::iter::once(first).chain(arrivals.try_iter()) {
            bytes.extend_from_slice(&write.bytes);
            waiting.push(write.then);
        }
        let written = file.append(&bytes);
        bytes.clear();
        for then in waiting.drain(..) {
            let result =
                written.as_ref().copied().map_err(|error| io::Error::new(error.kind(), error.to_string()));
            match then {
                Then::Tell(tell) => {
                    // The caller may have stopped waiting.
                    let _ = tell.send(result);
                }
                Then::Flushed(flushed) => flushed.io_completed(result),
            }
        }
    }
}

/// A file that is filled with zeros before it is written.
struct Zeroed {
    file: File,
    /// Where the next record goes.
    end: u64,
    /// The end of the zero-filled region.
    filled: u64,
}

impl Zeroed {
    fn create(path: &Path) -> io::Result<Self> {
        let mut zeroed = Self { file: File::create_new(path)?, end: 0, filled: 0 };
        zeroed.fill()?;
        Ok(zeroed)
    }

    fn fill(&mut self) -> io::Result<()> {
        let zeros = vec![0; 1 << 20];
        let until = self.filled + CHUNK_BYTES;
        while self.filled < until {
            self.file.write_all_at(&zeros, self.filled)?;
            self.filled += zeros.len() as u64;
        }
        self.file.sync_all()
    }

    fn append(&mut self, bytes: &[u8]) -> io::Result<()> {
        if self.end + bytes.len() as u64 > self.filled {
            self.end = 0;
        }
        while self.end + bytes.len() as u64 > self.filled {
            self.fill()?;
        }
        self.file.write_all_at(bytes, self.end)?;
        self.end += bytes.len() as u64;
        self.file.sync_data()
    }
}

impl RaftLogReader<Types> for Log {
    async fn try_get_log_entries<RB: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: RB,
    ) -> io::Result<Vec<EntryOf<Types>>> {
        Ok(self.memory().entries.range(range).map(|(_, entry)| entry.clone()).collect())
    }

    async fn read_vote(&mut self) -> io::Result<Option<VoteOf<Types>>> {
        Ok(self.memory().vote)
    }
}

impl RaftLogStorage<Types> for Log {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<Types>> {
        let memory = self.memory();
        let last = memory.entries.values().next_back().map(|entry| entry.log_id);
        Ok(LogState { last_purged_log_id: memory.purged, last_log_id: last.or(memory.purged) })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &VoteOf<Types>) -> io::Result<()> {
        self.write(vote).await?;
        self.memory().vote = Some(*vote);
        Ok(())
    }

    async fn save_committed(&mut self, committed: Option<LogIdOf<Types>>) -> io::Result<()> {
        self.memory().committed = committed;
        Ok(())
    }

    async fn read_committed(&mut self) -> io::Result<Option<LogIdOf<Types>>> {
        Ok(self.memory().committed)
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<Types>) -> io::Result<()>
    where
        I: IntoIterator<Item = EntryOf<Types>> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let mut bytes = Vec::new();
        {
            let mut memory = self.memory();
            for entry in entries {
                bincode::serialize_into(&mut bytes, &entry).map_err(io::Error::other)?;
                memory.entries.insert(entry.log_id.index, entry);
            }
        }
        if let Err(mpsc::SendError(Write { then: Then::Flushed(callback), .. })) =
            self.writes.send(Write { bytes, then: Then::Flushed(callback) })
        {
            callback.io_completed(Err(io::Error::other("the thread that writes has ended")));
        }
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogIdOf<Types>>) -> io::Result<()> {
        self.write(&last).await?;
        self.memory().entries.split_off(&last.next_index());
        Ok(())
    }

    async fn purge(&mut self, log_id: LogIdOf<Types>) -> io::Result<()> {
        let mut memory = self.memory();
        memory.purged = Some(log_id);
        memory.entries = memory.entries.split_off(&(log_id.index + 1));
        Ok(())
    }
}
