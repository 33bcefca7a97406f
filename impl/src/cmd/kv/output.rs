//! Where the lines of `kv list` and `kv export` go. An export that fails or is killed never looks complete.

use std::fs::{self, File};
use std::io::{self, Write};
use std::os::fd::AsFd;
use std::path::{Path, PathBuf};

use leasehold::exit::Failure;
use tempfile::NamedTempFile;

/// How many bytes are collected before a write.
const BUFFER_BYTES: usize = 64 * 1024;
/// How many bytes a write leaves for the next: a line's closing brace and line feed.
const HELD_BYTES: usize = 2;

/// Buffers lines. Only the last write ends at the end of a line, so that `kv import` refuses what a killed export leaves behind.
pub(super) struct Lines<W> {
    out: W,
    buffer: Vec<u8>,
}

impl<W: Write> Lines<W> {
    pub(super) fn new(out: W) -> Self {
        Self { out, buffer: Vec::new() }
    }

    pub(super) fn push(&mut self, line: &[u8]) -> io::Result<()> {
        self.buffer.extend_from_slice(line);
        self.buffer.push(b'\n');
        if self.buffer.len() >= BUFFER_BYTES {
            let written = self.buffer.len() - HELD_BYTES;
            self.out.write_all(&self.buffer[..written])?;
            self.buffer.drain(..written);
        }
        Ok(())
    }

    pub(super) fn finish(mut self) -> io::Result<()> {
        self.out.write_all(&self.buffer)?;
        self.out.flush()
    }
}

/// Standard output without the standard library's buffer, which would end each write at the end of a line.
pub(super) fn stdout() -> Result<File, Failure> {
    io::stdout().as_fd().try_clone_to_owned().map(File::from).map_err(|error| Failure::stdout(&error))
}

/// A file that is replaced as a whole, or not at all.
pub(super) struct Replacement {
    path: PathBuf,
    directory: PathBuf,
}

impl Replacement {
    /// Checks that the file can be written, before any time is spent on its contents.
    pub(super) fn of(given: &Path) -> Result<Self, Failure> {
        // Follows a symbolic link, as a shell's `>` does.
        let path = fs::canonicalize(given).unwrap_or_else(|_| given.into());
        if fs::metadata(&path).is_ok_and(|found| !found.is_file()) {
            return Err(Failure::usage(format!(
                "{} is not a regular file: name one, or use `--to -` for standard output",
                given.display()
            )));
        }
        let parent = path.parent().filter(|parent| !parent.as_os_str().is_empty());
        let directory = parent.unwrap_or(Path::new(".")).to_owned();
        tempfile::tempfile_in(&directory).map_err(|error| {
            Failure::runtime(format!("cannot create a file in {}: {error}", directory.display()))
        })?;
        Ok(Self { path, directory })
    }

    pub(super) fn directory(&self) -> &Path {
        &self.directory
    }

    /// Creates the new file under another name. It is removed if it is dropped.
    pub(super) fn begin(&self) -> io::Result<NamedTempFile> {
        let mut prefix = self.path.file_name().unwrap_or_default().to_owned();
        prefix.push(".");
        let new = tempfile::Builder::new().prefix(&prefix).suffix(".partial").tempfile_in(&self.directory)?;
        if let Ok(old) = fs::metadata(&self.path) {
            new.as_file().set_permissions(old.permissions())?;
        }
        Ok(new)
    }

    /// Puts the new file in the old one's place, once it is on the disk.
    pub(super) fn commit(&self, new: NamedTempFile) -> io::Result<()> {
        new.as_file().sync_all()?;
        new.persist(&self.path).map(drop).map_err(|error| error.error)
    }

    /// Makes the replacement survive a power cut.
    pub(super) fn sync_directory(&self) -> io::Result<()> {
        File::open(&self.directory)?.sync_all()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_written_before_the_end_never_ends_with_a_whole_line() {
        let (mut lines, line) = (Lines::new(Vec::new()), br#"{"key":"k","value":"v"}"#);
        for _ in 0..10_000 {
            lines.push(line).unwrap();
            assert!(!matches!(lines.out.last(), Some(b'\n' | b'}')));
        }
        assert!(!lines.out.is_empty());
        assert_eq!(lines.out.len() + lines.buffer.len(), 10_000 * (line.len() + 1));
    }
}
