//! Creates a log's first segment, and moves a lost log aside.
//!
//! A log is created by an explicit command, never at start-up. A server that finds no log cannot tell whether it never ran or
//! lost its disk; if it acted as new after it had promised or voted, it would break those commitments.

use std::io;
use std::path::{Path, PathBuf};

use super::error::LogError;
use super::format::{Position, SegmentHeader};
use super::replay::Replay;
use super::segment::{self, Segment, path_of, segments_in, sync_directory};
use super::snapshots::snapshots_in;
use super::{directory, file, lineage, lock, replay};
use crate::storage::identity::Identity;

/// Implements [`Log::create`](super::Log::create). `prepare` writes what must be there before a server can start.
pub(super) fn create(
    dir: &Path,
    identity: Identity,
    incarnation: u64,
    prepare: impl FnOnce() -> Result<(), LogError>,
) -> Result<(), LogError> {
    segment::create_directory(dir)?;
    let _lock = lock::take(dir)?;
    if let Some(found) = first_file(dir)? {
        let is_remnant =
            found == path_of(dir, 1) && replay::replay(dir, identity).is_ok_and(|replay| is_no_log(&replay));
        if !is_remnant {
            return Err(LogError::Begun { path: dir.to_owned(), found });
        }
    }
    if let Some(found) = directory::sign_of_use(dir).filter(|_| incarnation == 0) {
        return Err(LogError::Begun { path: dir.to_owned(), found });
    }
    directory::restrict(dir);
    lineage::forget(dir)?;
    prepare()?;
    let header = SegmentHeader { identity, incarnation, segment: 1, start: Position::default() };
    Segment::create(dir, &header).map(drop)
}

/// Whether at most a part of the first segment's header was ever written.
pub(super) fn is_no_log(replay: &Replay) -> bool {
    replay.segment <= 1 && replay.end == 0
}

/// Atomically renames a directory that holds any log files, and returns its new path. None if it holds none or does not exist.
/// An empty one takes its place. A symbolic link is followed, so that the next log is on the same disk.
///
/// # Errors
/// If a process has it open, or the operating system refuses.
pub fn set_aside(dir: &Path) -> Result<Option<PathBuf>, LogError> {
    if !dir.is_dir() || first_file(dir)?.is_none() {
        return Ok(None);
    }
    let _lock = lock::take(dir)?;
    let refused = |what| LogError::disk(dir, 0, what);
    // `Path` drops a final dot, and would name the directory of the configuration and the keys.
    let last = dir.as_os_str().as_encoded_bytes().rsplit(|&byte| byte == b'/').find(|name| !name.is_empty());
    if matches!(last, None | Some(b"." | b"..")) {
        let what = "move a directory that has no name of its own (move its `*.log` and `*.snapshot` elsewhere by hand)";
        return Err(refused(what)(io::ErrorKind::InvalidInput.into()));
    }
    let plain: PathBuf = dir.components().collect();
    let is_link = plain.is_symlink();
    let real = if is_link { plain.canonicalize().map_err(refused("follow the link"))? } else { plain };
    directory::restrict(&real);
    let is_free = |path: &PathBuf| path.symlink_metadata().is_err();
    let aside = directory::lost_names(&real).find(is_free).expect("a directory is finite");
    file::rename(&real, &aside).map_err(|error| match error.kind() {
        io::ErrorKind::ResourceBusy => {
            refused("move a mount point (move its files elsewhere by hand)")(error)
        }
        _ => refused("move the directory out of the way")(error),
    })?;
    sync_directory(aside.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new(".")))?;
    segment::create_directory(&real)?;
    Ok(Some(aside))
}

/// The first segment or snapshot file in `dir`, if any.
fn first_file(dir: &Path) -> Result<Option<PathBuf>, LogError> {
    if let Some(&segment) = segments_in(dir)?.first() {
        return Ok(Some(path_of(dir, segment)));
    }
    let snapshots = snapshots_in(dir)?;
    Ok(snapshots.first().map(|&(group, slot)| super::snapshots::snapshot_path(dir, group, slot)))
}
