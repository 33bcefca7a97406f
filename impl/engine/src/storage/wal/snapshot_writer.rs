//! A thread, separate from the log writer, for slow work that should block nothing: writing snapshots and removing the files that
//! they make obsolete. Without the thread, the work is done synchronously.

use std::collections::VecDeque;
use std::io::Write;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, Receiver, Sender, TryRecvError};
use std::thread::{self, JoinHandle};
use std::{fmt, io};

use litemap::LiteMap;
use spec::Slot;

use super::error::LogError;
use super::segment::{Wake, sync_directory};
use super::snapshots::{self, DataDir, Marks};
use super::spares::Spares;
use crate::state_machine::Frozen;
use crate::storage::WrittenSnapshot;
use crate::storage::snapshot::{Body, Content};

enum Job {
    Write(u16, Content),
    /// Write a snapshot from its head and its state.
    WriteFrozen(u16, Content, Frozen),
    /// Remove the segments and snapshots before these marks.
    Trim(Marks),
    /// Remove all that a start can do without.
    TrimToNewest(Marks),
}

/// The result of a job.
enum Done {
    Written(WrittenSnapshot),
    Trimmed(Result<(), LogError>),
}

/// Carries out jobs.
#[derive(Clone)]
struct Files {
    directory: DataDir,
    spares: Spares,
    /// Whether the latest write has failed.
    has_failed: bool,
    /// Each group's latest snapshot that was read back and found intact.
    verified: LiteMap<u16, Slot>,
    is_closed: Arc<AtomicBool>,
}

/// A state's writer, which fails once the log is closed. No start needs an unfinished snapshot.
struct UntilClosed<'a>(&'a mut dyn Write, &'a AtomicBool);

impl Write for UntilClosed<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.1.load(Ordering::Relaxed) {
            Err(io::Error::other("the server stops"))
        } else {
            self.0.write(bytes)
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}

impl Files {
    fn carry_out(&mut self, job: Job) -> Done {
        let (result, group, content) = match job {
            Job::Write(group, content) => {
                (snapshots::write(&self.directory, group, content.slot(), &content.encode()), group, content)
            }
            Job::WriteFrozen(group, head, state) => {
                let is_closed = Arc::clone(&self.is_closed);
                let state = Box::new(move |out: &mut dyn Write| state(&mut UntilClosed(out, &is_closed)));
                (snapshots::write_frozen(&self.directory, group, &head, state), group, head)
            }
            // A record is logged when its write begins, so these marks may count a snapshot that is not there. Trimming by them
            // would leave a single snapshot.
            Job::Trim(_) if self.has_failed => return Done::Trimmed(Ok(())),
            Job::Trim(marks) => {
                return Done::Trimmed(snapshots::trim(&self.directory.dir, &marks, &self.spares));
            }
            Job::TrimToNewest(marks) => return Done::Trimmed(self.trim_to_newest(marks)),
        };
        self.has_failed = result.is_err();
        if self.has_failed {
            self.spares.keep(0); // The next attempt may need their room.
        }
        Done::Written(WrittenSnapshot { group, content, result: result.map_err(|error| error.to_string()) })
    }

    fn trim_to_newest(&mut self, mut marks: Marks) -> Result<(), LogError> {
        let DataDir { dir, identity } = &self.directory;
        sync_directory(dir)?; // A write that failed at its last step has left a name that is not durable.
        marks.keep_newest(|group, slot| {
            let open =
                || snapshots::open(&snapshots::snapshot_path(dir, group, slot), *identity, group, slot);
            let is_intact = self.verified.get(&group) == Some(&slot) || open().and_then(Body::verify).is_ok();
            if is_intact {
                self.verified.insert(group, slot);
            }
            is_intact
        });
        snapshots::trim(dir, &marks, &self.spares)?;
        self.spares.keep(0);
        Ok(())
    }
}

/// Runs jobs one at a time, in order, either on the thread or synchronously.
pub(super) struct SnapshotWriter {
    files: Files,
    /// Results of synchronous writes.
    written: VecDeque<WrittenSnapshot>,
    worker: Option<Worker>,
    /// How many trims the thread has not reported yet.
    trims: usize,
}

impl SnapshotWriter {
    /// Creates a synchronous writer.
    pub(super) fn new(directory: DataDir, spares: Spares) -> Self {
        let files = Files {
            directory,
            spares,
            has_failed: false,
            verified: LiteMap::new(),
            is_closed: Arc::default(),
        };
        Self { files, written: VecDeque::new(), worker: None, trims: 0 }
    }

    /// Starts the background thread, which calls `wake` after each job.
    pub(super) fn start(&mut self, wake: Wake) -> io::Result<()> {
        self.worker = Some(Worker::start(self.files.clone(), wake)?);
        Ok(())
    }

    /// Submits a snapshot write.
    pub(super) fn write(&mut self, group: u16, content: Content) {
        self.submit(Job::Write(group, content));
    }

    pub(super) fn write_frozen(&mut self, group: u16, head: Content, state: Frozen) {
        self.submit(Job::WriteFrozen(group, head, state));
    }

    /// Submits a trim up to these marks, or up to the newest ones. Errors on the thread are reported by [`Self::next`].
    pub(super) fn trim(&mut self, marks: Marks, to_newest: bool) -> Result<(), LogError> {
        self.trims += usize::from(self.worker.is_some());
        self.submit(if to_newest { Job::TrimToNewest(marks) } else { Job::Trim(marks) }).unwrap_or(Ok(()))
    }

    pub(super) fn is_trimming(&self) -> bool {
        self.trims > 0
    }

    /// Returns the result of a synchronous trim.
    fn submit(&mut self, job: Job) -> Option<Result<(), LogError>> {
        match &self.worker {
            Some(worker) => worker.submit(job),
            None => match self.files.carry_out(job) {
                Done::Written(written) => self.written.push_back(written),
                Done::Trimmed(trimmed) => return Some(trimmed),
            },
        }
        None
    }

    /// The next completed snapshot write.
    ///
    /// # Errors
    /// If something could not be removed.
    pub(super) fn next(&mut self) -> Result<Option<WrittenSnapshot>, LogError> {
        if let Some(written) = self.written.pop_front() {
            return Ok(Some(written));
        }
        while let Some(done) = self.worker.as_ref().and_then(Worker::look) {
            match done {
                Done::Written(written) => return Ok(Some(written)),
                Done::Trimmed(trimmed) => {
                    self.trims -= 1;
                    trimmed?;
                }
            }
        }
        Ok(None)
    }
}

/// The thread and its channels. Dropping this cuts the current job short, waits for it, and discards the queued ones.
struct Worker {
    /// None only during drop: closing the channel ends the thread.
    jobs: Option<Sender<Job>>,
    /// None only during drop: closing this channel also ends the thread.
    done: Option<Receiver<Done>>,
    thread: Option<JoinHandle<()>>,
    is_closed: Arc<AtomicBool>,
}

impl Worker {
    fn start(mut files: Files, wake: Wake) -> io::Result<Self> {
        let (jobs, to_do) = mpsc::channel();
        let (tell, done) = mpsc::channel();
        let is_closed = Arc::clone(&files.is_closed);
        let run = move || {
            for job in to_do {
                if tell.send(files.carry_out(job)).is_err() {
                    return;
                }
                wake();
            }
        };
        let thread = thread::Builder::new().name("snapshots".into()).spawn(run)?;
        Ok(Self { jobs: Some(jobs), done: Some(done), thread: Some(thread), is_closed })
    }

    fn submit(&self, job: Job) {
        if let Some(jobs) = &self.jobs {
            // Fails only if the thread has panicked, which `look` reports.
            let _ = jobs.send(job);
        }
    }

    /// The next job result, if one is ready.
    ///
    /// # Panics
    /// If the thread has panicked.
    fn look(&self) -> Option<Done> {
        match self.done.as_ref()?.try_recv() {
            Ok(done) => Some(done),
            Err(TryRecvError::Empty) => None,
            Err(TryRecvError::Disconnected) => panic!("the thread that writes snapshots has panicked"),
        }
    }
}

impl Drop for Worker {
    fn drop(&mut self) {
        (self.jobs, self.done) = (None, None);
        self.is_closed.store(true, Ordering::Relaxed);
        if let Some(thread) = self.thread.take() {
            // A panic in the thread no longer matters: an incomplete snapshot still has its temporary name.
            let _ = thread.join();
        }
    }
}

impl fmt::Debug for SnapshotWriter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SnapshotWriter").field("directory", &self.files.directory).finish_non_exhaustive()
    }
}
