//! Which files of a data directory are a server's, and whether this process may read them.

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use super::error::LogError;
use crate::input;
use crate::storage::usage::NEXT_SEGMENT;

/// The small files beside the log. While one is being written, its name ends with `.new`.
const NOTES: [&str; 6] = ["groups", "lineage", "machine", "settings", "starts", "trust"];

/// The text of such a file.
///
/// # Errors
/// Of the kind `InvalidData` if no server can have written the file.
pub fn read_note(path: &Path) -> io::Result<String> {
    String::from_utf8(input::read_file(path, input::TEXT_BYTES_MAX)?)
        .map_err(|_| ErrorKind::InvalidData.into())
}

/// The files in `dir` that a server has written, in the order of their names.
pub(super) fn own_files(dir: &Path) -> io::Result<Vec<PathBuf>> {
    let mut files = fs::read_dir(dir)?.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
    files.retain(|path| is_own(path));
    files.sort_unstable();
    Ok(files)
}

fn is_own(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let (stem, ending) = name.split_once('.').unwrap_or((&name, ""));
    let is_number = |text: &str, digits| text.len() >= digits && text.parse::<u64>().is_ok();
    // A tool that rotates logs appends an ending of its own.
    match ending.split(['.', '-']).next() {
        _ if name == NEXT_SEGMENT => true,
        Some("log") => is_number(stem, 8),
        Some("snapshot") => stem.split_once('-').is_some_and(|(_, slot)| is_number(slot, 20)),
        Some("spare" | "unfinished") => is_number(stem, 1),
        // Only a process that has opened a log writes into this file.
        Some("") if stem == super::lock::NAME => path.metadata().is_ok_and(|it| it.len() > 0),
        Some("" | "new") => NOTES.contains(&stem),
        _ => false,
    }
}

/// Fails if a permission is lacking for `dir` or for a file that a start reads. Such a file must not pass for damaged or missing.
pub(super) fn check_access(dir: &Path) -> Result<(), LogError> {
    let check = |path: &Path, operation| match File::open(path) {
        Err(error) if error.kind() == ErrorKind::PermissionDenied => {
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
