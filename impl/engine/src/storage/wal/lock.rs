//! One process per directory: a lock that the operating system releases when its holder exits.
//!
//! The lock is on the directory itself, which nobody removes for being stale. A file in it is locked too: NFS shows other machines
//! only the locks on files.

use std::fs::{File, TryLockError};
use std::io::{self, ErrorKind};
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::thread::sleep;
use std::time::Duration;

use super::directory::{LOCK, read_note};
use super::error::LogError;
use crate::support::private;

/// Attempts to take the lock. A process that only [looks](look) holds it briefly, as does a child of the last holder that has not
/// yet called `exec`.
const TRIES: u32 = 5;
const TRY_EVERY: Duration = Duration::from_millis(20);

/// The process that has a directory open.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Holder {
    /// The process id, if the lock file has one.
    pub pid: Option<u32>,
}

/// Holds a directory's lock until it is dropped.
#[derive(Debug)]
pub(super) struct Lock {
    file: Option<File>,
    _directory: File,
}

impl Lock {
    /// Writes this process' id into the file, if there is room.
    pub(super) fn sign(&self) {
        let line = format!("{}\n", std::process::id());
        if let Some(file) = &self.file {
            let _ = file.set_len(0).and_then(|()| file.write_all_at(line.as_bytes(), 0));
        }
    }
}

/// Takes the directory's lock. That needs no room on the disk, because a full server has to start before it can free any.
pub(super) fn take(dir: &Path) -> Result<Lock, LogError> {
    let path = dir.join(LOCK);
    let refusal = |error| match error {
        TryLockError::WouldBlock => LogError::Locked { path: dir.to_owned(), pid: holder(dir) },
        TryLockError::Error(error) => LogError::disk(dir, 0, "lock the directory")(error),
    };
    let directory = File::open(dir).map_err(LogError::disk(dir, 0, "open the directory"))?;
    // A file system that locks only files is no reason to refuse.
    let locked = lock(&directory, File::try_lock);
    if matches!(locked, Err(TryLockError::WouldBlock)) {
        return Err(refusal(TryLockError::WouldBlock));
    }
    let is_full =
        |error: &io::Error| matches!(error.kind(), ErrorKind::StorageFull | ErrorKind::QuotaExceeded);
    // Not truncated yet: it may name the holder.
    let file = match private::file().open(&path) {
        Err(error) if is_full(&error) && locked.is_ok() => {
            return Ok(Lock { file: None, _directory: directory });
        }
        opened => opened.map_err(LogError::disk(&path, 0, "open the lock file"))?,
    };
    lock(&file, File::try_lock).map_err(refusal)?;
    let names_another = file.metadata().is_ok_and(|it| it.len() > 0);
    let lock = Lock { file: Some(file), _directory: directory };
    if names_another {
        lock.sign();
    }
    Ok(lock)
}

/// The process that has the directory open, if any. Changes nothing, and takes shared locks only briefly.
pub(super) fn look(dir: &Path) -> Result<Option<Holder>, LogError> {
    let is_held = |path: &Path| match File::open(path).map(|file| lock(&file, File::try_lock_shared)) {
        Ok(Ok(())) => Ok(false),
        Ok(Err(TryLockError::WouldBlock)) => Ok(true),
        Ok(Err(TryLockError::Error(error))) => Err(LogError::disk(path, 0, "check the lock")(error)),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(false),
        Err(error) => Err(LogError::disk(path, 0, "open the lock file")(error)),
    };
    let is_held = is_held(&dir.join(LOCK))? || is_held(dir).unwrap_or(false);
    Ok(is_held.then(|| Holder { pid: holder(dir) }))
}

/// Takes the lock, retrying briefly if it is held.
fn lock(file: &File, try_lock: fn(&File) -> Result<(), TryLockError>) -> Result<(), TryLockError> {
    for _ in 1..TRIES {
        match try_lock(file) {
            Err(TryLockError::WouldBlock) => sleep(TRY_EVERY),
            result => return result,
        }
    }
    try_lock(file)
}

/// The pid of the lock's holder, which may have exited, or not have written its pid yet.
fn holder(dir: &Path) -> Option<u32> {
    read_note(&dir.join(LOCK)).ok()?.trim().parse().ok()
}

#[cfg(test)]
mod tests {
    use std::assert_matches;
    use std::fs;

    use super::*;

    fn assert_held(dir: &Path) {
        assert_matches!(take(dir), Err(LogError::Locked { .. }), "a second process gets in");
        assert!(look(dir).unwrap().is_some());
    }

    #[test]
    fn the_lock_holds_without_its_file() {
        let dir = tempfile::tempdir().unwrap();
        let first = take(dir.path()).unwrap();
        fs::remove_file(dir.path().join(LOCK)).unwrap();
        assert_held(dir.path());
        drop(first);
        take(dir.path()).unwrap();
    }

    #[test]
    fn a_process_that_sees_only_the_lock_on_the_file_is_kept_out_and_keeps_others_out() {
        let dir = tempfile::tempdir().unwrap();
        let (ours, theirs) = (take(dir.path()).unwrap(), File::open(dir.path().join(LOCK)).unwrap());
        assert_matches!(theirs.try_lock(), Err(TryLockError::WouldBlock));
        drop(ours);
        theirs.lock().unwrap();
        assert_held(dir.path());
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn the_lock_is_taken_although_its_file_takes_no_byte() {
        let dir = tempfile::tempdir().unwrap();
        std::os::unix::fs::symlink("/dev/full", dir.path().join(LOCK)).unwrap();
        take(dir.path()).unwrap().sign();
    }
}
