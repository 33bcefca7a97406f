//! Which files of a data directory are a server's, and what is set aside next to it.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use crate::storage::usage::NEXT_SEGMENT;
use crate::support::{input, private};

/// The lock file's name. The file stays when the lock is released; it is empty until a log has been opened.
pub(super) const LOCK: &str = "lock";
/// The small files beside the log. While one is being written, its name ends with `.new`.
const NOTES: [&str; 6] = ["groups", "lineage", "machine", "settings", "starts", "trust"];
/// How many of the [`lost_names`] a start looks for. An operator may have removed any of those directories.
const LOST_SOUGHT: usize = 64;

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
        Some("") if stem == LOCK => path.metadata().is_ok_and(|it| it.len() > 0),
        Some("" | "new") => NOTES.contains(&stem),
        _ => false,
    }
}

/// In a directory without a log: a file which shows that a server has run there. An interrupted `create` leaves only the first segment.
pub(super) fn sign_of_use(dir: &Path) -> Option<PathBuf> {
    own_files(dir).ok()?.into_iter().find(|path| !path.ends_with("00000001.log"))
}

/// The names for what is left of lost directories: `NAME.lost`, `NAME.lost-2` and so on.
pub(super) fn lost_names(dir: &Path) -> impl Iterator<Item = PathBuf> {
    (1_u64..).map(|number| {
        let mut name = dir.as_os_str().to_owned();
        name.push(if number == 1 { ".lost".into() } else { format!(".lost-{number}") });
        PathBuf::from(name)
    })
}

/// Keeps a data directory, and the lost ones beside it, from other users. An operator or an earlier release may have made them.
pub(super) fn restrict(dir: &Path) {
    let Ok(real) = dir.canonicalize() else { return };
    let is_there = |path: &PathBuf| path.symlink_metadata().is_ok_and(|it| it.is_dir());
    for dir in lost_names(&real).take(LOST_SOUGHT).filter(is_there).chain([real.clone()]) {
        private::restrict(&dir);
        own_files(&dir).iter().flatten().for_each(|file| private::restrict(file));
    }
}
