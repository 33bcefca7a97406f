//! Disk usage of a data directory.

use std::ffi::OsStr;
use std::fs;
use std::path::Path;

/// Disk usage in bytes.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub struct BytesOnDisk {
    pub log: u64,
    /// The latest two snapshots of each group.
    pub snapshots: u64,
}

/// Sums the sizes of a directory's files. A file removed meanwhile counts as zero.
pub fn bytes_on_disk(directory: &Path) -> BytesOnDisk {
    let files = fs::read_dir(directory).into_iter().flatten().flatten();
    files.fold(BytesOnDisk::default(), |mut bytes, file| {
        let size = file.metadata().map_or(0, |metadata| metadata.len());
        match file.path().extension().and_then(OsStr::to_str) {
            Some("log" | "spare") => bytes.log += size,
            Some("snapshot") => bytes.snapshots += size,
            _ => {}
        }
        bytes
    })
}
