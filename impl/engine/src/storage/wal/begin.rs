//! Creates a log's first segment, and moves a lost log aside.
//!
//! A log is created by an explicit command, never at start-up. A server that finds no log cannot tell whether it never ran or
//! lost its disk; if it acted as new after it had promised or voted, it would break those commitments.

use std::path::{Path, PathBuf};

use super::error::LogError;
use super::format::{Position, SegmentHeader};
use super::replay::Replay;
use super::segment::{self, Segment, path_of, segments_in, sync_directory};
use super::snapshots::snapshots_in;
use super::{file, lineage, lock, replay};
use crate::storage::identity::Identity;

/// Implements [`Log::create`](super::Log::create).
pub(super) fn create(dir: &Path, identity: Identity, incarnation: u64) -> Result<(), LogError> {
    segment::create_directory(dir)?;
    let _lock = lock::take(dir)?;
    if let Some(found) = first_file(dir)? {
        let is_remnant =
            found == path_of(dir, 1) && replay::replay(dir, identity).is_ok_and(|replay| is_no_log(&replay));
        if !is_remnant {
            return Err(LogError::Begun { path: dir.to_owned(), found });
        }
    }
    lineage::forget(dir)?;
    let header = SegmentHeader { identity, incarnation, segment: 1, start: Position::default() };
    Segment::create(dir, &header).map(drop)
}

/// Whether at most a part of the first segment's header was ever written.
pub(super) fn is_no_log(replay: &Replay) -> bool {
    replay.segment <= 1 && replay.end == 0
}

/// Atomically renames a directory that holds any log files, and returns its new path. None if it holds none or does not exist.
///
/// # Errors
/// If a process has it open, or the operating system refuses. Then nothing was moved.
pub fn set_aside(dir: &Path) -> Result<Option<PathBuf>, LogError> {
    if !dir.is_dir() || first_file(dir)?.is_none() {
        return Ok(None);
    }
    let _lock = lock::take(dir)?;
    let mut aside = dir.as_os_str().to_owned();
    aside.push(".lost");
    let aside = PathBuf::from(aside);
    let numbered = (2..).map(|number: u32| aside.with_extension(format!("lost-{number}")));
    let aside = std::iter::once(aside.clone()).chain(numbered).find(|path| !path.exists()).unwrap_or(aside);
    file::rename(dir, &aside).map_err(LogError::disk(
        dir,
        0,
        "move the directory out of the way (a mount point cannot be moved: move its files elsewhere by hand)",
    ))?;
    sync_directory(aside.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new(".")))?;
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
