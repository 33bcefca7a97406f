//! The thread that checks, reads, receives, loads and frees snapshots. It is not the one that writes them, so that a peer is served
//! while this server writes its own.

use std::io;
use std::sync::mpsc::{self, Sender};
use std::thread::{self, JoinHandle};

use super::segment::Wake;
use crate::storage::Work;

/// Runs work in order. Dropping this ends the thread once it has none left. That is not waited for: it changes no file that stays.
#[derive(Debug)]
pub(super) struct Background {
    work: Sender<Work>,
    thread: JoinHandle<()>,
}

impl Background {
    /// Starts the thread, which calls `wake` after each piece of work.
    pub(super) fn start(wake: Wake) -> io::Result<Self> {
        let (work, to_do) = mpsc::channel::<Work>();
        let run = move || {
            for work in to_do {
                work();
                wake();
            }
        };
        Ok(Self { work, thread: thread::Builder::new().name("transfers".into()).spawn(run)? })
    }

    pub(super) fn spawn(&self, work: Work) {
        // Fails only if the thread has panicked, which `check` reports.
        let _ = self.work.send(work);
    }

    /// # Panics
    /// If the thread has panicked, as it does when a state machine's loader does.
    pub(super) fn check(&self) {
        assert!(!self.thread.is_finished(), "the thread that reads snapshots has panicked");
    }
}
