//! Inspects a log's content and condition, for operators. Changes nothing and keeps no lock, so it works beside a running server.

use std::fs;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use spec::Record;

use super::begin::is_no_log;
use super::damage::{DamagedRange, whole_frame};
use super::directory::own_files;
use super::error::LogError;
use super::format::{SEGMENT_HEADER_BYTES, SegmentHeader, seed};
use super::lock::{self, Holder};
use super::replay::{self, Replay, SegmentState, SegmentSummary, TornTail};
use super::segment::{self, path_of, segments_in};
use super::snapshots::{self, SnapshotSummary};
use crate::handlers::payload::Payload;
use crate::storage::identity::Identity;

/// Maximum attempts to read a running server's log: a write in progress looks like a torn write or damage.
const READS_MAX: usize = 5;
/// Maximum attempts, for each of those, during which the server trims a segment.
const TRIMS_MAX: usize = 20;

/// The result of [`examine`].
#[derive(Debug)]
pub struct Examination {
    /// The process that has the directory open.
    pub holder: Option<Holder>,
    /// The log's owner; none if no segment header is intact.
    pub identity: Option<Identity>,
    /// How often the directory was opened.
    pub boots: u64,
    /// Which of the server's disks it is on.
    pub incarnation: u64,
    /// Every segment, in order.
    pub segments: Vec<SegmentSummary>,
    /// Every record with its group, oldest first, with stand-ins in place of lost records.
    pub records: Vec<(u16, Record<Payload>)>,
    /// A torn write, or one that the holder still has in progress.
    pub torn: Option<TornTail>,
    /// Damaged ranges after which the log continues.
    pub damaged: Vec<DamagedRange>,
    /// Why [`super::Log::open`] would reject the log, ignoring the lock.
    pub problem: Option<LogError>,
    /// Every snapshot, oldest first, with any damage.
    pub snapshots: Vec<SnapshotSummary>,
}

impl Examination {
    /// Whether there is damage that does not prevent a server from starting.
    #[must_use]
    pub fn is_damaged(&self) -> bool {
        !self.damaged.is_empty() || self.snapshots.iter().any(|snapshot| snapshot.damage.is_some())
    }
}

/// Reads as much as possible of the log in `dir`, whichever server owns it.
///
/// # Errors
/// If the directory cannot be read, or a permission is lacking for one of its files.
pub fn examine(dir: &Path) -> Result<Examination, LogError> {
    check_access(dir)?;
    let mut examination = examine_between_trims(dir)?;
    for _ in 1..READS_MAX {
        let is_whole =
            examination.problem.is_none() && examination.torn.is_none() && examination.damaged.is_empty();
        if is_whole || examination.holder.is_none() {
            break;
        }
        examination = examine_between_trims(dir)?;
    }
    Ok(examination)
}

/// A segment that is trimmed after it was listed seems to be missing, or damaged if it is already being reused.
fn examine_between_trims(dir: &Path) -> Result<Examination, LogError> {
    let holder = lock::look(dir)?;
    for _ in 0..TRIMS_MAX {
        let present = segments_in(dir)?;
        let found = examine_once(dir, holder, &present);
        let is_whole = found.as_ref().is_ok_and(|found| found.problem.is_none() && found.damaged.is_empty());
        if is_whole || !present.iter().any(|&segment| is_gone(&path_of(dir, segment))) {
            return found;
        }
    }
    let reason =
        io::Error::other("the server trims it faster than it can be read; try again, or stop the server");
    Err(LogError::disk(dir, 0, "read the log")(reason))
}

fn is_gone(path: &Path) -> bool {
    path.symlink_metadata().is_err_and(|error| error.kind() == io::ErrorKind::NotFound)
}

fn examine_once(dir: &Path, holder: Option<Holder>, present: &[u64]) -> Result<Examination, LogError> {
    let identity = present.iter().find_map(|&segment| identity_in(dir, segment));
    let mut replay = Replay::default();
    // Without an intact header, nothing that depends on the identity is read.
    let assumed = identity.unwrap_or(Identity { cluster: 0, server: 0 });
    let read = replay::replay_into(&mut replay, dir, assumed);
    let no_log = || is_no_log(&replay).then(|| LogError::NotBegun { path: dir.to_owned() });
    let problem = read.err().or_else(no_log);
    let mut snapshots = snapshots::summaries(dir, assumed)?;
    snapshots.retain(|snapshot| snapshot.damage.is_none() || !is_gone(&snapshot.path));
    let mut segments = replay.segments;
    let unread = present.iter().map(|&segment| path_of(dir, segment));
    for path in unread.filter(|path| !segments.iter().any(|read| read.path == *path)).collect::<Vec<_>>() {
        segments.push(unread_segment(path)?);
    }
    Ok(Examination {
        holder,
        identity,
        boots: replay.position.boots,
        incarnation: replay.incarnation,
        segments,
        records: replay.records,
        torn: replay.torn,
        damaged: replay.damaged,
        problem,
        snapshots,
    })
}

/// The segment's owner, if its header is intact or the identity in it matches the first frame.
fn identity_in(dir: &Path, segment: u64) -> Option<Identity> {
    let mut bytes = [0; SEGMENT_HEADER_BYTES];
    let path = path_of(dir, segment);
    fs::File::open(&path).and_then(|mut file| file.read_exact(&mut bytes)).ok()?;
    if let Ok(header) = SegmentHeader::decode(&bytes) {
        return Some(header.identity);
    }
    let identity = SegmentHeader::identity_claimed(&bytes);
    let segment_bytes = segment::read(&path).ok()?;
    let first = whole_frame(&segment_bytes, SEGMENT_HEADER_BYTES, seed(identity, segment));
    first.is_some().then_some(identity)
}

fn unread_segment(path: PathBuf) -> Result<SegmentSummary, LogError> {
    let metadata = fs::metadata(&path).map_err(LogError::disk(&path, 0, "read the segment's length"))?;
    let state = SegmentState::Unread;
    Ok(SegmentSummary {
        path,
        bytes: metadata.len(),
        start: 0,
        frames: 0,
        records: 0,
        end: 0,
        zeros: 0,
        state,
    })
}

/// Fails if a permission is lacking for `dir` or for a file that a start reads. Such a file must not pass for damaged or missing.
pub(super) fn check_access(dir: &Path) -> Result<(), LogError> {
    let check = |path: &Path, operation| match fs::File::open(path) {
        Err(error) if error.kind() == io::ErrorKind::PermissionDenied => {
            Err(LogError::disk(path, 0, operation)(error))
        }
        _ => Ok(()),
    };
    check(dir, "open the directory")?;
    let is_read = |path: &&PathBuf| path.extension().is_none_or(|it| it == "log" || it == "snapshot");
    own_files(dir)
        .unwrap_or_default()
        .iter()
        .filter(is_read)
        .try_for_each(|path| check(path, "read the file"))
}
