//! Why the log could not be opened or written.

use std::fmt;
use std::io;
use std::path::{Path, PathBuf};

use crate::storage::identity::Identity;
use crate::support::error::{Error, ErrorKind};

/// The kind of damage to a part of the log that was once durable.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Damage {
    /// The frame or header fails its checksum, and intact data follows it.
    BeforeWholeRecords,
    /// The frame fails its checksum, is the last one, and shows no sign of a torn write.
    MayBeAcknowledged,
    /// The frame fails its checksum, and a later segment exists.
    BeforeLaterSegment,
    /// The segment's header fails its checksum or is missing.
    Header,
    /// Intact, but does not chain to its predecessor.
    Chain,
    /// Intact, but not a record of this format.
    Undecodable,
    /// The segment's file is missing, and a later one exists.
    SegmentMissing,
}

impl Damage {
    /// A stable, machine-readable name.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::BeforeWholeRecords => "before-whole-records",
            Self::MayBeAcknowledged => "may-be-acknowledged",
            Self::BeforeLaterSegment => "before-later-segment",
            Self::Header => "header",
            Self::Chain => "chain",
            Self::Undecodable => "undecodable",
            Self::SegmentMissing => "segment-missing",
        }
    }
}

impl fmt::Display for Damage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::BeforeWholeRecords => {
                "fails its checksum, and later records are intact, so this is damage and not a torn write"
            }
            Self::MayBeAcknowledged => {
                "fails its checksum although all of it was written, so this is damage and not a torn write, \
                 and the record may have been acknowledged"
            }
            Self::BeforeLaterSegment => {
                "fails its checksum, and a later segment exists, so this is damage and not a torn write"
            }
            Self::Header => "cannot be reached, because the segment's header fails its checksum",
            Self::Chain => "is out of sequence: a block is stale or misplaced, or the data before it is lost",
            Self::Undecodable => "is intact, but not a record in this format",
            Self::SegmentMissing => {
                "cannot be reached, because the segment is missing and a later one exists"
            }
        })
    }
}

/// Why the log could not be opened or written. Nothing was changed, except where a write failed.
#[derive(Debug, thiserror::Error)]
pub enum LogError {
    /// Data that was once durable is corrupt.
    #[error(
        "log segment {}, offset {}: record {} {damage}. No intact record after it shows what was promised, so this \
         server must not vote, and nothing was changed. If the other servers are healthy, run `leasehold recover`: it \
         asks all of them. Never start the server with an empty disk under its id: it may have voted",
        path.display(), grouped(*offset), grouped(*record)
    )]
    Damaged {
        /// The segment.
        path: PathBuf,
        /// Where in the segment the damage begins, in bytes.
        offset: u64,
        /// The number of the first record that cannot be read, counted from 1 over the whole log.
        record: u64,
        /// The kind of damage.
        damage: Damage,
    },
    /// There is no log.
    #[error("data directory {}: holds no log. Nothing was changed. {}", path.display(), without_log(path))]
    NotBegun {
        /// The directory.
        path: PathBuf,
    },
    /// A log, or what remains of one, exists where a log was to be created.
    #[error(
        "data directory {}: holds a log already, or what remains of one ({}). Nothing was changed. Start the server or, if \
         its log is lost, run `leasehold recover`. A new server needs its own directory", path.display(), found.display()
    )]
    Begun {
        /// The directory.
        path: PathBuf,
        /// The existing file.
        found: PathBuf,
    },
    /// Another release wrote this log.
    #[error(
        "log segment {}, offset 8: format version {found}, and this program reads version {supported}. \
         Nothing was changed. Start the release that wrote it",
        path.display()
    )]
    OtherVersion {
        /// The segment.
        path: PathBuf,
        /// The version in the segment's header.
        found: u32,
        /// The version that this program reads.
        supported: u32,
    },
    /// The directory belongs to another cluster or another server.
    #[error(
        "log segment {}: written by {found}, and this is {expected}. Using another server's votes would break agreement, \
         so nothing was read. Correct the directory or the ids in the configuration",
        path.display()
    )]
    WrongIdentity {
        /// The segment.
        path: PathBuf,
        /// The server that wrote it.
        found: Identity,
        /// The server that opened it.
        expected: Identity,
    },
    /// Another process has the directory open.
    #[error(
        "log directory {}: {} has it open, and two servers on one log would overwrite each other. Stop that \
         one first, or correct the directory in the configuration",
        path.display(), holder(*pid)
    )]
    Locked {
        /// The directory.
        path: PathBuf,
        /// The process id, if the lock file has one.
        pid: Option<u32>,
    },
    /// A system call failed.
    #[error("{}{}: cannot {operation}: {source}{}", path.display(), behind(*offset), remedy(source))]
    Disk {
        /// The file or directory.
        path: PathBuf,
        /// Where in the file, in bytes.
        offset: u64,
        /// The operation that failed.
        operation: &'static str,
        /// The operating system's error.
        source: io::Error,
    },
    /// The disk is full. No record was written, and the call may be retried.
    #[error("{}, offset {}: the disk is full ({source}). Nothing is lost; make room", path.display(), grouped(*offset))]
    NoRoom {
        /// The file that was to grow.
        path: PathBuf,
        /// How long it is, in bytes.
        offset: u64,
        /// The operating system's error.
        source: io::Error,
    },
    /// The open segment no longer has its name, so the next start would not find what is written to it.
    #[error(
        "log segment {}: this file or its directory was removed or replaced. If it was moved, move it back and start the \
         server. Otherwise run `leasehold recover --config FILE --force`",
        path.display()
    )]
    Gone {
        /// The segment.
        path: PathBuf,
    },
    /// A write or sync failed before.
    #[error(
        "log segment {}, offset {}: an earlier write or sync failed, and what reached the disk is unknown, so nothing \
         more is written. Restart the server once the disk is fixed",
        path.display(), grouped(*offset)
    )]
    Poisoned {
        /// The segment.
        path: PathBuf,
        /// Where the write that failed began, in bytes.
        offset: u64,
    },
}

impl LogError {
    /// Its kind as an [`Error`]. Damage that a recovery mends counts as a need for that recovery.
    pub fn kind(&self) -> ErrorKind {
        match self {
            Self::Damaged { damage: Damage::Undecodable, .. } => ErrorKind::DamagedData,
            Self::WrongIdentity { .. } => ErrorKind::WrongIdentity,
            Self::Damaged { .. } | Self::NotBegun { .. } | Self::Gone { .. } => ErrorKind::RecoverNeeded,
            Self::Disk { .. } | Self::NoRoom { .. } | Self::Poisoned { .. } => ErrorKind::Disk,
            Self::OtherVersion { .. } | Self::Locked { .. } | Self::Begun { .. } => ErrorKind::Other,
        }
    }

    /// The file or directory concerned.
    #[must_use]
    pub fn path(&self) -> &Path {
        match self {
            Self::Damaged { path, .. }
            | Self::NotBegun { path }
            | Self::Gone { path }
            | Self::Begun { path, .. }
            | Self::OtherVersion { path, .. }
            | Self::WrongIdentity { path, .. }
            | Self::Locked { path, .. }
            | Self::Disk { path, .. }
            | Self::NoRoom { path, .. }
            | Self::Poisoned { path, .. } => path,
        }
    }

    /// For `map_err`: the operating system refused `operation`.
    pub(super) fn disk<E: Into<io::Error>>(
        path: &Path,
        offset: u64,
        operation: &'static str,
    ) -> impl FnOnce(E) -> Self {
        move |source| Self::Disk { path: path.to_owned(), offset, operation, source: source.into() }
    }

    /// For `map_err`: extending a file failed before any record was written.
    pub(super) fn room(path: &Path, offset: u64, operation: &'static str) -> impl FnOnce(io::Error) -> Self {
        move |source| match source.kind() {
            io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded | io::ErrorKind::FileTooLarge => {
                Self::NoRoom { path: path.to_owned(), offset, source }
            }
            _ => Self::Disk { path: path.to_owned(), offset, operation, source },
        }
    }
}

/// The remedy for a missing log. It depends on what is left in the directory.
fn without_log(dir: &Path) -> String {
    let cause = match super::directory::sign_of_use(dir) {
        Some(file) => format!("{} shows that this server has run, so its promises and votes are missing.", file.display()),
        None => "If this server never ran, `leasehold init --config FILE` initialises it. If it did, its promises and votes are \
                 missing, and it must not vote as if it were new: is the disk mounted, and is `data` right in the configuration?".into(),
    };
    format!("{cause} If the log is lost for good, `leasehold recover --config FILE` creates a new one")
}

fn remedy(error: &io::Error) -> &'static str {
    match error.kind() {
        io::ErrorKind::PermissionDenied => {
            ". Run this as the server's user, who must own the data directory and its files (`chown -R`)"
        }
        _ => "",
    }
}

fn holder(pid: Option<u32>) -> String {
    pid.map_or_else(|| "another process".to_owned(), |pid| format!("process {pid}"))
}

/// Formats an offset. Empty for 0, which is also used for a whole file or directory.
fn behind(offset: u64) -> String {
    if offset == 0 { String::new() } else { format!(", offset {}", grouped(offset)) }
}

/// Formats a number with thousands separators: `81,920`.
pub(super) fn grouped(number: u64) -> String {
    let digits = number.to_string();
    let mut text = String::new();
    for (index, digit) in digits.chars().enumerate() {
        if index > 0 && (digits.len() - index).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

impl From<LogError> for Error {
    fn from(error: LogError) -> Self {
        Self::new(error.kind(), error)
    }
}

#[cfg(test)]
mod tests {
    use super::{Damage, LogError, grouped};

    #[test]
    fn thousands_are_set_apart() {
        assert_eq!([0, 999, 1_000, 81_920, 1_234_567].map(grouped).join(" "), "0 999 1,000 81,920 1,234,567");
    }

    #[test]
    fn damage_names_path_offset_record_reason_and_way_out() {
        let error = LogError::Damaged {
            path: "data/2/00000003.log".into(),
            offset: 81_920,
            record: 1_204,
            damage: Damage::BeforeWholeRecords,
        };
        assert_eq!(
            error.to_string(),
            "log segment data/2/00000003.log, offset 81,920: record 1,204 fails its checksum, and later \
             records are intact, so this is damage and not a torn write. No intact record after it shows what was \
             promised, so this server must not vote, and nothing was changed. If the other servers are healthy, run `leasehold \
             recover`: it asks all of them. Never start the server with an empty disk under its id: it may have voted"
        );
    }
}
