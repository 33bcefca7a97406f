//! Preallocates the next segment while the current one is written, so that no sync waits for space. A thread prepares a
//! [spare](super::spares) for it, or else fills a new file with zeros. The file has a temporary name until it becomes a segment, and
//! any leftover is removed at start-up.

use std::io;
use std::mem;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};

use super::direct::PAGE_BYTES;
use super::file::{self, DataFile, Zeros};
use super::spares::{Spare, Spares};
use crate::storage::usage::NEXT_SEGMENT;

/// The file for the next segment.
#[derive(Debug)]
pub(super) struct NextFile {
    pub(super) file: DataFile,
    /// How many bytes of it a segment may write.
    pub(super) bytes: u64,
    /// Whether those hold an earlier segment, and a trailer follows them. Otherwise they are zeros.
    pub(super) is_reused: bool,
}

/// A preallocated file, ready or in progress.
#[derive(Debug, Default)]
pub(super) enum Preallocated {
    #[default]
    None,
    Making(Preallocator),
    Made(NextFile),
    /// The disk had too little room, or failed. The next segment is created on demand, which reports the error.
    Failed,
}

/// The preallocating thread. Dropping this stops it.
#[derive(Debug)]
pub(super) struct Preallocator {
    stops: Arc<AtomicBool>,
    thread: Option<JoinHandle<io::Result<NextFile>>>,
}

impl Preallocated {
    /// Starts preallocating a file of `bytes` bytes.
    pub(super) fn begin(dir: &Path, bytes: u64, zeros: Zeros, spares: &Spares) -> Self {
        Preallocator::start(path_in(dir), bytes, zeros, spares.take()).map_or(Self::Failed, Self::Making)
    }

    /// Takes the file if it is ready. Another may then be started.
    pub(super) fn take(&mut self) -> Option<NextFile> {
        self.collect();
        match mem::take(self) {
            Self::None | Self::Failed => None,
            Self::Made(file) => Some(file),
            Self::Making(preallocator) => {
                *self = Self::Making(preallocator); // Keep it for the next rollover.
                None
            }
        }
    }

    /// Whether a file is ready.
    pub(super) fn is_there(&mut self) -> bool {
        self.collect();
        matches!(self, Self::Made(_))
    }

    /// Takes the thread's result, if it has ended.
    fn collect(&mut self) {
        *self = match mem::take(self) {
            Self::Making(preallocator) if preallocator.is_done() => {
                preallocator.finish().map_or(Self::Failed, Self::Made)
            }
            other => other,
        };
    }

    /// Preallocates synchronously.
    #[cfg(test)]
    pub(super) fn make(&mut self, dir: &Path, bytes: u64, spares: &Spares) -> io::Result<()> {
        *self =
            Self::Made(make(&path_in(dir), bytes, Zeros::Reserved, spares.take(), &AtomicBool::new(false))?);
        Ok(())
    }
}

impl Preallocator {
    fn start(path: PathBuf, bytes: u64, zeros: Zeros, spare: Option<Spare>) -> io::Result<Self> {
        let stops = Arc::new(AtomicBool::new(false));
        let stop = Arc::clone(&stops);
        let run = move || make(&path, bytes, zeros, spare, &stop);
        let thread = Some(thread::Builder::new().name("next segment".into()).spawn(run)?);
        Ok(Self { stops, thread })
    }

    fn is_done(&self) -> bool {
        self.thread.as_ref().is_none_or(JoinHandle::is_finished)
    }

    fn finish(mut self) -> io::Result<NextFile> {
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
fn make(
    path: &Path,
    bytes: u64,
    zeros: Zeros,
    spare: Option<Spare>,
    stops: &AtomicBool,
) -> io::Result<NextFile> {
    let fill = |file: &DataFile, from, to| file.fill_with(zeros, from, to, || !stops.load(Ordering::Relaxed));
    let made = match spare {
        Some(spare) => reuse(path, bytes, spare, &fill),
        None => create(path, bytes, &fill),
    };
    if made.is_err() {
        let _ = file::remove(path); // If this fails, the next start removes it.
    }
    made
}

type Fill<'a> = &'a dyn Fn(&DataFile, u64, u64) -> io::Result<()>;

fn create(path: &Path, bytes: u64, fill: Fill<'_>) -> io::Result<NextFile> {
    let file = DataFile::create(path.to_owned())?;
    fill(&file, 0, bytes)?;
    file.sync()?;
    Ok(NextFile { file, bytes, is_reused: false })
}

/// Brings a spare to its full length, and adds the trailer that says what it holds.
fn reuse(
    path: &Path,
    bytes: u64,
    Spare { path: spare, sums }: Spare,
    fill: Fill<'_>,
) -> io::Result<NextFile> {
    file::rename(&spare, path)?;
    let file = DataFile::open(path.to_owned())?;
    let bytes = bytes.max(sums.bytes()).next_multiple_of(PAGE_BYTES as u64);
    fill(&file, sums.bytes(), bytes)?;
    file.write_all_at(&sums.into_trailer(bytes), bytes)?;
    file.sync()?;
    Ok(NextFile { file, bytes, is_reused: true })
}

/// Removes a preallocated file that nobody is going to use.
pub(super) fn remove_left(dir: &Path) -> io::Result<()> {
    let path = path_in(dir);
    if path.try_exists()? { file::remove(&path) } else { Ok(()) }
}

fn path_in(dir: &Path) -> PathBuf {
    dir.join(NEXT_SEGMENT)
}
