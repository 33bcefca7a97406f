//! One process per directory: a lock that the operating system releases when its holder exits.

use std::fs::{File, OpenOptions};
use std::io::{self, Read, Write};
use std::path::Path;
use std::thread::sleep;
use std::time::Duration;

use rustix::fs::{FlockOperation, flock};
use rustix::io::Errno;

use super::error::LogError;

/// The lock file's name. The file stays when the lock is released; its presence means nothing.
const NAME: &str = "lock";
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

/// Holds the directory's lock while the returned file is open, and writes this process's id to it.
pub(super) fn take(dir: &Path) -> Result<File, LogError> {
    let path = dir.join(NAME);
    let mut file = OpenOptions::new()
        .create(true)
        .truncate(false) // it contains the holder's pid
        .read(true)
        .write(true)
        .open(&path)
        .map_err(LogError::disk(&path, 0, "open the lock file"))?;
    match lock(&file, FlockOperation::NonBlockingLockExclusive) {
        Ok(()) => {}
        Err(Errno::WOULDBLOCK) => {
            return Err(LogError::Locked { path: dir.to_owned(), pid: holder(&mut file) });
        }
        Err(error) => return Err(LogError::disk(&path, 0, "lock the file")(error)),
    }
    file.set_len(0).and_then(|()| writeln!(file, "{}", std::process::id())).map_err(LogError::disk(
        &path,
        0,
        "write the lock file",
    ))?;
    Ok(file)
}

/// The process that has the directory open, if any. Changes nothing, and takes a shared lock only briefly.
pub(super) fn look(dir: &Path) -> Result<Option<Holder>, LogError> {
    let path = dir.join(NAME);
    let mut file = match File::open(&path) {
        Ok(file) => file,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(LogError::disk(&path, 0, "open the lock file")(error)),
    };
    match lock(&file, FlockOperation::NonBlockingLockShared) {
        Ok(()) => Ok(None), // released when the file closes
        Err(Errno::WOULDBLOCK) => Ok(Some(Holder { pid: holder(&mut file) })),
        Err(error) => Err(LogError::disk(&path, 0, "check the lock")(error)),
    }
}

/// Takes the lock, retrying briefly if it is held.
fn lock(file: &File, how: FlockOperation) -> Result<(), Errno> {
    for _ in 1..TRIES {
        match flock(file, how) {
            Err(Errno::WOULDBLOCK) => sleep(TRY_EVERY),
            result => return result,
        }
    }
    flock(file, how)
}

/// The pid of the lock's holder, which may have exited, or not have written its pid yet.
fn holder(file: &mut File) -> Option<u32> {
    let mut text = String::new();
    file.read_to_string(&mut text).ok()?;
    text.trim().parse().ok()
}
