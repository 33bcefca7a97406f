//! Preallocates the next segment: a thread zero-fills it while the current one is written, so that no sync waits for space. The
//! file has a temporary name until it becomes a segment, and any leftover is removed at start-up.

use std::io;
use std::mem;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};

use super::file::{self, DataFile};

/// A preallocated file, ready or in progress.
#[derive(Debug, Default)]
pub(super) enum Preallocated {
    #[default]
    None,
    Making(Preallocator),
    #[cfg(test)]
    Made(DataFile),
    /// The disk was full or failed. The next segment is created on demand, which reports the error.
    Failed,
}

/// The preallocating thread. Dropping this stops it.
#[derive(Debug)]
pub(super) struct Preallocator {
    stops: Arc<AtomicBool>,
    thread: Option<JoinHandle<io::Result<DataFile>>>,
}

impl Preallocated {
    /// Starts preallocating a file of `bytes` bytes, unless that has already started or failed.
    pub(super) fn begin(&mut self, dir: &Path, bytes: u64) {
        if matches!(self, Self::None) {
            *self = Preallocator::start(path_in(dir), bytes).map_or(Self::Failed, Self::Making);
        }
    }

    /// Takes the file if it is ready. Another may then be started.
    pub(super) fn take(&mut self) -> Option<DataFile> {
        match mem::take(self) {
            Self::None | Self::Failed => None,
            #[cfg(test)]
            Self::Made(file) => Some(file),
            Self::Making(preallocator) if preallocator.is_done() => preallocator.finish().ok(),
            Self::Making(preallocator) => {
                *self = Self::Making(preallocator); // Keep it for the next rollover.
                None
            }
        }
    }

    /// Whether a file is ready.
    #[cfg(test)]
    pub(super) fn is_there(&self) -> bool {
        matches!(self, Self::Made(_)) || matches!(self, Self::Making(preallocator) if preallocator.is_done())
    }

    /// Preallocates synchronously.
    #[cfg(test)]
    pub(super) fn make(&mut self, dir: &Path, bytes: u64) -> io::Result<()> {
        *self = Self::Made(make(&path_in(dir), bytes, &AtomicBool::new(false))?);
        Ok(())
    }
}

impl Preallocator {
    fn start(path: PathBuf, bytes: u64) -> io::Result<Self> {
        let stops = Arc::new(AtomicBool::new(false));
        let stop = Arc::clone(&stops);
        let run = move || make(&path, bytes, &stop);
        let thread = Some(thread::Builder::new().name("next segment".into()).spawn(run)?);
        Ok(Self { stops, thread })
    }

    fn is_done(&self) -> bool {
        self.thread.as_ref().is_none_or(JoinHandle::is_finished)
    }

    fn finish(mut self) -> io::Result<DataFile> {
        let ended = self.thread.take().and_then(|thread| thread.join().ok());
        ended.unwrap_or_else(|| Err(io::Error::other("the thread that fills the next segment has panicked")))
    }
}

impl Drop for Preallocator {
    fn drop(&mut self) {
        self.stops.store(true, Ordering::Relaxed);
        if let Some(thread) = self.thread.take() {
            // Its file is no longer needed; the next start removes it.
            let _ = thread.join();
        }
    }
}

/// Creates the file. Removes it on failure, because it may occupy the last free space.
fn make(path: &Path, bytes: u64, stops: &AtomicBool) -> io::Result<DataFile> {
    let made = DataFile::create_filled(path.to_owned(), bytes, || !stops.load(Ordering::Relaxed));
    if made.is_err() {
        let _ = file::remove(path); // If this fails, the next start removes it.
    }
    made
}

/// Removes a preallocated file left by an earlier process.
pub(super) fn remove_left(dir: &Path) -> io::Result<()> {
    let path = path_in(dir);
    if path.try_exists()? { file::remove(&path) } else { Ok(()) }
}

fn path_in(dir: &Path) -> PathBuf {
    dir.join("next.unfinished")
}
