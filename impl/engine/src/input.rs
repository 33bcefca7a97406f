//! Limits on the files that are read whole, and on what a message quotes of them.

use std::fs::File;
use std::io::{self, ErrorKind, Read};
use std::path::Path;

/// The limit for a configuration, a certificate, or a small file of a data directory.
pub const TEXT_BYTES_MAX: u64 = 1 << 20;
/// How many characters an excerpt keeps of each end of a line.
const END_CHARACTERS: usize = 80;

/// Reads a file, which may be a pipe or a device.
///
/// # Errors
/// If the file cannot be read; of the kind `InvalidData` if it is longer than the limit.
pub fn read_file(path: &Path, bytes_max: u64) -> io::Result<Vec<u8>> {
    let (file, mut bytes) = (File::open(path)?, Vec::new());
    let length = file.metadata()?.len();
    if length <= bytes_max {
        bytes.try_reserve_exact(usize::try_from(length).unwrap_or(usize::MAX))?;
        if file.take(bytes_max + 1).read_to_end(&mut bytes)? as u64 <= bytes_max {
            return Ok(bytes);
        }
    }
    let reason =
        format!("the file is longer than the limit of {} MiB. Is it the right file?", bytes_max >> 20);
    Err(io::Error::new(ErrorKind::InvalidData, reason))
}

/// A text without its middle, if it is longer than a line.
#[must_use]
pub fn excerpt(text: &str) -> String {
    let mut places = text.char_indices().map(|(at, _)| at);
    match places.nth(END_CHARACTERS).zip(places.nth_back(END_CHARACTERS - 1)) {
        Some((from, to)) => format!("{}…{}", &text[..from], &text[to..]),
        None => text.into(),
    }
}
