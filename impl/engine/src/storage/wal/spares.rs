//! Trimmed segments that wait to be written over. To fill a new file with zeros instead would double the log's disk traffic.
//!
//! Only a segment that this process wrote whole is kept, because its [`SectorSums`] are known without reading it. A start removes
//! the spares of earlier processes.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::{fs, io};

use super::file;
use super::sector_sums::SectorSums;

const EXTENSION: &str = "spare";

/// A trimmed segment's file, and what it holds.
#[derive(Debug)]
pub(super) struct Spare {
    pub(super) path: PathBuf,
    pub(super) sums: SectorSums,
}

/// The spares of one log. Clones share them: one thread closes segments, one trims them, and one prepares the next.
#[derive(Clone, Default, Debug)]
pub(super) struct Spares(Arc<Mutex<Shared>>);

#[derive(Default, Debug)]
struct Shared {
    /// The segments that are still part of the log, and can be reused after that.
    closed: BTreeMap<u64, SectorSums>,
    trimmed: Vec<Spare>,
}

impl Spares {
    /// Notes that a segment may be reused once it is trimmed.
    pub(super) fn note_closed(&self, segment: u64, sums: SectorSums) {
        self.lock().closed.insert(segment, sums);
    }

    /// Takes a segment out of the log. [`Self::add`] may get the result once the directory is synced: written over before that, it
    /// could come back as a damaged segment.
    pub(super) fn retire(&self, segment: u64, path: &Path) -> io::Result<Option<Spare>> {
        let sums = self.lock().closed.remove(&segment);
        let Some(sums) = sums else { return file::remove(path).map(|()| None) };
        let spare = Spare { path: path.with_extension(EXTENSION), sums };
        file::rename(path, &spare.path)?;
        Ok(Some(spare))
    }

    pub(super) fn add(&self, spare: Spare) {
        self.lock().trimmed.push(spare);
    }

    pub(super) fn take(&self) -> Option<Spare> {
        self.lock().trimmed.pop()
    }

    /// Removes all but `most` spares.
    pub(super) fn keep(&self, most: usize) {
        let surplus: Vec<Spare> = {
            let trimmed = &mut self.lock().trimmed;
            trimmed.split_off(most.min(trimmed.len()))
        };
        for spare in surplus {
            let _ = file::remove(&spare.path); // If this fails, the next start removes it.
        }
    }

    fn lock(&self) -> MutexGuard<'_, Shared> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Removes the spares that an earlier process left.
pub(super) fn remove_left(dir: &Path) -> io::Result<()> {
    for entry in fs::read_dir(dir)? {
        let path = entry?.path();
        let number = path.file_stem().and_then(|stem| stem.to_str()?.parse::<u64>().ok());
        if number.is_some() && path.extension().is_some_and(|extension| extension == EXTENSION) {
            file::remove(&path)?;
        }
    }
    Ok(())
}
