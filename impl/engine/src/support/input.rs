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

/// Reads a short text in UTF-8, or in UTF-16 with a byte order mark.
///
/// # Errors
/// As [`read_file`]; of the kind `InvalidData` also if the text is damaged or in another encoding.
pub fn read_text(path: &Path) -> io::Result<String> {
    let bytes = read_file(path, TEXT_BYTES_MAX)?;
    match encoding_rs::UTF_8.decode(&bytes) {
        (text, _, false) => Ok(text.into()),
        (text, ..) => {
            let line =
                text.lines().take_while(|line| !line.contains(char::REPLACEMENT_CHARACTER)).count() + 1;
            let reason =
                format!("line {line} is damaged, or in an encoding such as Latin-1: save it as UTF-8");
            Err(io::Error::new(ErrorKind::InvalidData, reason))
        }
    }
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
