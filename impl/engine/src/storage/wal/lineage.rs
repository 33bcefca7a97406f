//! The files that say whose data this is: the cluster's lineage, and what is known of the state machines. Earlier releases ignore them.

use std::fs;
use std::io::ErrorKind;
use std::path::Path;

use super::directory::read_note;
use super::error::LogError;
use super::settings;

const FILE: &str = "lineage";
pub(super) const TRUST_FILE: &str = "trust";

/// With a checksum, because a wrong number would shut a server out of its own cluster.
fn text(lineage: u64) -> String {
    format!("{lineage:016x} {:08x}\n", crc32c::crc32c(&lineage.to_le_bytes()))
}

/// The stored lineage. A missing or damaged file gives none, and the server learns it again.
#[must_use]
pub fn read(dir: &Path) -> Option<u64> {
    let found = read_note(&dir.join(FILE)).ok()?;
    u64::from_str_radix(found.get(..16)?, 16).ok().filter(|&lineage| text(lineage) == found)
}

pub(super) fn note(dir: &Path, lineage: u64) -> Result<(), LogError> {
    settings::write(dir, FILE, &text(lineage))
}

/// A file that cannot be read counts as empty, and so as damaged.
pub(super) fn read_trust(dir: &Path) -> Option<String> {
    let path = dir.join(TRUST_FILE);
    path.exists().then(|| read_note(&path).unwrap_or_default())
}

/// Removes the files that an earlier log may have left behind.
pub(super) fn forget(dir: &Path) -> Result<(), LogError> {
    [FILE, TRUST_FILE].iter().try_for_each(|name| remove(&dir.join(name)))
}

fn remove(path: &Path) -> Result<(), LogError> {
    match fs::remove_file(path) {
        Err(error) if error.kind() != ErrorKind::NotFound => {
            Err(LogError::disk(path, 0, "remove the file")(error))
        }
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::wal::{Identity, Log};

    #[test]
    fn a_lineage_is_kept_unless_it_is_damaged_or_a_new_log_is_begun() {
        let dir = tempfile::tempdir().unwrap();
        note(dir.path(), 7).unwrap();
        assert_eq!(read(dir.path()), Some(7));
        Log::create(dir.path(), Identity { cluster: 1, server: 0 }, 1).unwrap();
        assert_eq!(read(dir.path()), None);
        fs::write(dir.path().join(FILE), text(7).replacen('0', "1", 1)).unwrap();
        assert_eq!(read(dir.path()), None);
    }
}
