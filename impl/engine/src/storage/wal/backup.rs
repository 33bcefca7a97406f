//! The file of a state machine's backup: a header, and then each *part* as a [snapshot file](crate::storage::snapshot) of server 0.
//! A part has a slot and a state, but no sessions or members: those end with their cluster.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::path::Path;

use spec::{Slot, Snapshot};

use super::file::{self, DataFile};
use super::snapshots;
use crate::state_machine::Frozen;
use crate::storage::Blob;
use crate::storage::identity::Identity;
use crate::storage::snapshot::{self, Body, Content, Unusable};

const MAGIC: [u8; 8] = *b"LEASEBAK";
const VERSION: u32 = 1;
const HEADER_BYTES: usize = 32;

/// What a backup holds.
pub struct Backup {
    /// The id of the cluster that it was taken from.
    pub cluster: u64,
    /// The node's number for the kind of state machine.
    pub kind: u8,
    /// Each state, with the last slot that it covers.
    pub parts: Vec<(Slot, Frozen)>,
}

impl Backup {
    /// Writes it durably. An existing file is replaced only by a whole one.
    ///
    /// # Errors
    /// If the disk or a state fails.
    pub fn write(self, path: &Path) -> io::Result<()> {
        let dir = path.parent().filter(|dir| !dir.as_os_str().is_empty()).unwrap_or(Path::new("."));
        let unfinished = tempfile::Builder::new().prefix("backup-").suffix(".unfinished").tempfile_in(dir)?;
        let file = DataFile::open(unfinished.path().into())?;
        let parts = u16::try_from(self.parts.len()).map_err(io::Error::other)?;
        file.write_all_at(&header(self.cluster, self.kind, parts), 0)?;
        let (owner, mut at) = (Identity { cluster: self.cluster, server: 0 }, HEADER_BYTES as u64);
        for (part, (slot, state)) in (0..).zip(self.parts) {
            snapshots::stream_into(&file, &mut at, owner, part, &head(slot), state)?;
        }
        file.sync()?;
        unfinished.persist(path)?;
        file::sync_directory(dir)
    }

    /// Checks all of a file. The states are read again when they are used. Also returns a sum of the content.
    ///
    /// # Errors
    /// If it cannot be read; of the kind `InvalidData` if it is no whole backup.
    pub fn open(path: &Path) -> io::Result<(Self, u32)> {
        let file = File::open(path)?;
        let length = file.metadata()?.len();
        if length < MAGIC.len() as u64 || read_at(&file, 0)? != MAGIC {
            return Err(invalid(
                "it is no backup of a state machine. Those of `leasehold kv export` are for `kv import`",
            ));
        }
        let found: [u8; HEADER_BYTES] = read_at(&file, 0)?;
        let version = u32::from_le_bytes(field(&found, 8));
        if version != VERSION {
            return Err(invalid(format!(
                "it has format version {version}, and this program reads {VERSION}"
            )));
        }
        let (kind, count) = (found[12], u16::from_le_bytes(field(&found, 14)));
        let cluster = u64::from_le_bytes(field(&found, 16));
        if found != header(cluster, kind, count) {
            return Err(damaged(&Unusable::Header));
        }
        let (owner, mut at) = (Identity { cluster, server: 0 }, HEADER_BYTES as u64);
        let (mut parts, mut sum) = (Vec::new(), 0);
        for part in 0..count {
            let found: [u8; snapshot::HEADER_BYTES] = read_at(&file, at)?;
            let [slot, bytes] = [24, 32].map(|offset| u64::from_le_bytes(field(&found, offset)));
            let (start, size) = (at + found.len() as u64, bytes.saturating_add(found.len() as u64));
            let snapshot_id =
                snapshot::read_header(owner, part, Slot(slot), &found, size).map_err(|it| damaged(&it))?;
            at = at.checked_add(size).filter(|&end| end <= length).ok_or_else(truncated)?;
            let body =
                Body::new(Blob::in_file(file.try_clone()?, start), snapshot_id, format!("of group {part}"));
            parts.push((Slot(slot), body.verify().map_err(|it| damaged(&it))?.state()));
            sum = crc32c::crc32c_append(sum, &snapshot_id.checksum.to_le_bytes());
        }
        if at != length {
            return Err(damaged(&Unusable::Length { found: length, expected: at }));
        }
        Ok((Self { cluster, kind, parts }, sum))
    }
}

/// The head of a snapshot without sessions, whose members are the founders.
pub(super) fn head(slot: Slot) -> Content {
    Content { protocol: Snapshot { slot, ..Snapshot::default() }, ..Content::default() }
}

fn header(cluster: u64, kind: u8, parts: u16) -> [u8; HEADER_BYTES] {
    let mut bytes = [0; HEADER_BYTES];
    bytes[..8].copy_from_slice(&MAGIC);
    bytes[8..12].copy_from_slice(&VERSION.to_le_bytes());
    bytes[12] = kind;
    bytes[14..16].copy_from_slice(&parts.to_le_bytes());
    bytes[16..24].copy_from_slice(&cluster.to_le_bytes());
    let checksum = crc32c::crc32c(&bytes[..28]);
    bytes[28..].copy_from_slice(&checksum.to_le_bytes());
    bytes
}

fn field<const BYTES: usize>(header: &[u8], offset: usize) -> [u8; BYTES] {
    std::array::from_fn(|index| header[offset + index])
}

fn read_at<const BYTES: usize>(file: &File, offset: u64) -> io::Result<[u8; BYTES]> {
    let mut bytes = [0; BYTES];
    match file.read_exact_at(&mut bytes, offset) {
        Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => Err(truncated()),
        read => read.map(|()| bytes),
    }
}

fn truncated() -> io::Error {
    invalid("it is truncated")
}

fn damaged(how: &impl std::fmt::Display) -> io::Error {
    invalid(format!("it is damaged: {how}"))
}

fn invalid(why: impl Into<String>) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, why.into())
}
