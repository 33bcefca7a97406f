//! Disk usage of a data directory.

use std::ffi::OsStr;
use std::fs;
use std::path::Path;

/// The name of the file that is preallocated for the log's next segment.
pub(super) const NEXT_SEGMENT: &str = "next.unfinished";

/// Disk usage in bytes.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub struct BytesOnDisk {
    pub log: u64,
    /// The snapshots of all groups, also one that is being written.
    pub snapshots: u64,
}

/// Sums the sizes of a directory's files. A file removed meanwhile counts as zero.
pub fn bytes_on_disk(directory: &Path) -> BytesOnDisk {
    let files = fs::read_dir(directory).into_iter().flatten().flatten();
    files.fold(BytesOnDisk::default(), |mut bytes, file| {
        let size = file.metadata().map_or(0, |metadata| metadata.len());
        match file.path().extension().and_then(OsStr::to_str) {
            Some("log" | "spare") => bytes.log += size,
            Some("unfinished") if file.file_name() == NEXT_SEGMENT => bytes.log += size,
            Some("snapshot" | "unfinished") => bytes.snapshots += size,
            _ => {}
        }
        bytes
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_count_while_they_are_unfinished() {
        let dir = tempfile::tempdir().unwrap();
        let names = ["1.log", "1.spare", NEXT_SEGMENT, "0-1.snapshot", "0.unfinished", "notes.txt"];
        names.into_iter().for_each(|name| fs::write(dir.path().join(name), "x").unwrap());
        assert_eq!(bytes_on_disk(dir.path()), BytesOnDisk { log: 3, snapshots: 2 });
    }
}
