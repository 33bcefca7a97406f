//! A thread, separate from the log writer, for slow work that should block nothing: writing snapshots and removing the files that
//! they make obsolete. Without the thread, the work is done synchronously.

use std::collections::VecDeque;
use std::sync::mpsc::{self, Receiver, Sender, TryRecvError};
use std::thread::{self, JoinHandle};
use std::{fmt, io};

use super::error::LogError;
use super::segment::Wake;
use super::snapshots::{self, DataDir, Marks};
use super::spares::Spares;
use crate::state_machine::Frozen;
use crate::storage::WrittenSnapshot;
use crate::storage::snapshot::Content;

enum Job {
    Write(u16, Content),
    /// Write a snapshot from its head and its state.
    WriteFrozen(u16, Content, Frozen),
    /// Remove the segments and snapshots before these marks.
    Trim(Marks),
}

/// The result of a job.
enum Done {
    Written(WrittenSnapshot),
    Trimmed(Result<(), LogError>),
}

impl DataDir {
    fn write(&self, group: u16, content: Content) -> WrittenSnapshot {
        let result = snapshots::write(self, group, content.slot(), &content.encode());
        WrittenSnapshot { group, content, result: result.map_err(|error| error.to_string()) }
    }

    fn write_frozen(&self, group: u16, head: Content, state: Frozen) -> WrittenSnapshot {
        let result = snapshots::write_frozen(self, group, &head, state);
        WrittenSnapshot { group, content: head, result: result.map_err(|error| error.to_string()) }
    }

    fn carry_out(&self, job: Job, spares: &Spares) -> Done {
        match job {
            Job::Write(group, content) => Done::Written(self.write(group, content)),
            Job::WriteFrozen(group, head, state) => Done::Written(self.write_frozen(group, head, state)),
            Job::Trim(marks) => Done::Trimmed(snapshots::trim(&self.dir, &marks, spares)),
        }
    }
}

/// Runs jobs one at a time, in order, either on the thread or synchronously.
pub(super) struct SnapshotWriter {
    directory: DataDir,
    spares: Spares,
    /// Results of synchronous writes.
    written: VecDeque<WrittenSnapshot>,
    worker: Option<Worker>,
}

impl SnapshotWriter {
    /// Creates a synchronous writer.
    pub(super) fn new(directory: DataDir, spares: Spares) -> Self {
        Self { directory, spares, written: VecDeque::new(), worker: None }
    }

    /// Starts the background thread, which calls `wake` after each job.
    pub(super) fn start(&mut self, wake: Wake) -> io::Result<()> {
        self.worker = Some(Worker::start(self.directory.clone(), self.spares.clone(), wake)?);
        Ok(())
    }

    /// Submits a snapshot write.
    pub(super) fn write(&mut self, group: u16, content: Content) {
        match &self.worker {
            Some(worker) => worker.submit(Job::Write(group, content)),
            None => self.written.push_back(self.directory.write(group, content)),
        }
    }

    pub(super) fn write_frozen(&mut self, group: u16, head: Content, state: Frozen) {
        match &self.worker {
            Some(worker) => worker.submit(Job::WriteFrozen(group, head, state)),
            None => self.written.push_back(self.directory.write_frozen(group, head, state)),
        }
    }

    /// Submits a trim up to these marks. Errors on the thread are reported by [`Self::next`].
    pub(super) fn trim(&mut self, marks: Marks) -> Result<(), LogError> {
        match &self.worker {
            Some(worker) => worker.submit(Job::Trim(marks)),
            None => snapshots::trim(&self.directory.dir, &marks, &self.spares)?,
        }
        Ok(())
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
                Done::Trimmed(trimmed) => trimmed?,
            }
        }
        Ok(None)
    }
}

/// The thread and its channels. Dropping this waits for the current job and discards the queued ones.
struct Worker {
    /// None only during drop: closing the channel ends the thread.
    jobs: Option<Sender<Job>>,
    /// None only during drop: closing this channel also ends the thread.
    done: Option<Receiver<Done>>,
    thread: Option<JoinHandle<()>>,
}

impl Worker {
    fn start(directory: DataDir, spares: Spares, wake: Wake) -> io::Result<Self> {
        let (jobs, to_do) = mpsc::channel();
        let (tell, done) = mpsc::channel();
        let run = move || {
            let mut has_failed = false;
            for job in to_do {
                // A record is logged when its write begins, so these marks may count a snapshot that is not there. Trimming by
                // them would leave a single snapshot.
                if has_failed && matches!(job, Job::Trim(_)) {
                    continue;
                }
                let done = directory.carry_out(job, &spares);
                has_failed = matches!(&done, Done::Written(written) if written.result.is_err());
                if has_failed {
                    spares.keep(0); // The next attempt may need their room.
                }
                if tell.send(done).is_err() {
                    return;
                }
                wake();
            }
        };
        let thread = thread::Builder::new().name("snapshots".into()).spawn(run)?;
        Ok(Self { jobs: Some(jobs), done: Some(done), thread: Some(thread) })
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
        if let Some(thread) = self.thread.take() {
            // A panic in the thread no longer matters: an incomplete snapshot still has its temporary name.
            let _ = thread.join();
        }
    }
}

impl fmt::Debug for SnapshotWriter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SnapshotWriter").field("directory", &self.directory).finish_non_exhaustive()
    }
}
