//! Trace files: a magic number and the format version, then frames. A frame holds a length, a checksum and the entries of one
//! write. An incomplete last frame is the result of a crash and does not count as damage.

use std::fmt::Debug;
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

use serde::de::DeserializeOwned;
use thiserror::Error;

use super::{Origin, older_fields, shorten};
use crate::support::private;

/// The format's version. Version and magic number are read before anything else.
pub(super) const FORMAT: u8 = 14;
/// The oldest format that is read. Each has [other handlers](super::rules), and some [lack fields](older_fields).
const FORMAT_OLDEST: u8 = 6;
const MAGIC: [u8; 7] = *b"LEASTRC";
/// Length and checksum of a frame.
pub const FRAME_HEADER_BYTES: usize = 8;
/// Limit on the total size of a server's files; the oldest are removed.
const TOTAL_BYTES_MAX: u64 = 512 << 20;

/// A sink for trace files.
pub trait Out: Debug + Send {
    /// Closes the current file, if any, and starts file `number`.
    ///
    /// # Errors
    /// If the file cannot be created.
    fn begin(&mut self, origin: &Origin, number: u64) -> io::Result<()>;

    /// Writes to the file.
    ///
    /// # Errors
    /// If that fails.
    fn write(&mut self, bytes: &[u8]) -> io::Result<()>;

    /// Files are rotated after this many bytes of entries.
    fn file_bytes(&self) -> usize {
        48 << 20
    }
}

/// A directory on a disk.
#[derive(Debug)]
pub struct Directory {
    path: PathBuf,
    file: Option<File>,
}

impl Directory {
    /// Files will be created in `path`, which is itself created if missing.
    #[must_use]
    pub fn new(path: &Path) -> Self {
        Self { path: path.to_owned(), file: None }
    }

    /// Keeps earlier traces from other users, and the directory too unless it has other uses.
    fn restrict(&self) -> io::Result<()> {
        let paths = fs::read_dir(&self.path)?.flatten().map(|entry| entry.path());
        let (traces, others): (Vec<_>, Vec<_>) =
            paths.partition(|it| it.extension() == Some("trace".as_ref()));
        let directory = others.is_empty().then(|| self.path.canonicalize()).transpose()?;
        traces.iter().chain(&directory).for_each(|path| private::restrict(path));
        Ok(())
    }

    /// Removes the oldest files of a server until there is room for another one.
    fn make_room(&self, server: &str) -> io::Result<()> {
        let mut files = Vec::new();
        for entry in fs::read_dir(&self.path)? {
            let entry = entry?;
            if entry.file_name().to_string_lossy().starts_with(server) {
                files.push((entry.path(), entry.metadata()?.len()));
            }
        }
        files.sort();
        let mut bytes: u64 = files.iter().map(|(_, bytes)| bytes).sum();
        for (path, length) in files {
            if bytes <= TOTAL_BYTES_MAX {
                break;
            }
            fs::remove_file(path)?;
            bytes -= length;
        }
        Ok(())
    }
}

impl Out for Directory {
    fn begin(&mut self, origin: &Origin, number: u64) -> io::Result<()> {
        private::directory().recursive(true).create(&self.path)?;
        self.restrict()?;
        self.make_room(&server_prefix(origin))?;
        self.file = Some(private::file().truncate(true).open(self.path.join(name_of(origin, number)))?);
        Ok(())
    }

    fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.file.as_mut().map_or(Ok(()), |file| file.write_all(bytes))
    }
}

/// A server's file names sort in the order of writing.
fn name_of(origin: &Origin, number: u64) -> String {
    format!("{}{:016x}-{number:08}.trace", server_prefix(origin), origin.generation)
}

fn server_prefix(origin: &Origin) -> String {
    format!("server-{:02}-", origin.server.0)
}

/// Files with their names.
pub(crate) type Named = Vec<(String, Vec<u8>)>;

/// Files in memory, for simulations.
#[derive(Clone, Debug)]
pub struct Memory {
    files: Arc<Mutex<Named>>,
    file_bytes: usize,
}

impl Memory {
    /// Files are rotated after `file_bytes` bytes of entries.
    pub fn new(file_bytes: usize) -> Self {
        Self { files: Arc::default(), file_bytes }
    }

    /// The files so far.
    pub fn take(&self) -> Named {
        std::mem::take(&mut self.files.lock().expect("nobody panics with it"))
    }
}

impl Out for Memory {
    fn begin(&mut self, origin: &Origin, number: u64) -> io::Result<()> {
        self.files
            .lock()
            .expect("nobody panics with it")
            .push((name_of(origin, number), Vec::with_capacity(self.file_bytes)));
        Ok(())
    }

    fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        if let Some((_, file)) = self.files.lock().expect("nobody panics with it").last_mut() {
            file.extend_from_slice(bytes);
        }
        Ok(())
    }

    fn file_bytes(&self) -> usize {
        self.file_bytes
    }
}

/// Why a file cannot be replayed.
#[derive(Debug, Error)]
pub enum Unreadable {
    /// The file is not a trace.
    #[error("it is not a server trace")]
    NoTrace,
    /// The file has a different format version.
    #[error(
        "it is in format {0}, and this program reads formats {FORMAT_OLDEST} to {FORMAT}: use the version that wrote it"
    )]
    Format(u8),
    /// The file is from a different cluster than the previous files.
    #[error("it is from cluster {found}, but earlier files are from cluster {expected}")]
    Cluster {
        /// Its cluster.
        found: u64,
        /// The cluster of the previous files.
        expected: u64,
    },
    /// The file is corrupt.
    #[error("it is damaged at offset {0}. What comes after that was not checked")]
    Damaged(usize),
}

/// The magic number and format version.
pub fn preamble() -> [u8; MAGIC.len() + 1] {
    let mut bytes = [FORMAT; MAGIC.len() + 1];
    bytes[..MAGIC.len()].copy_from_slice(&MAGIC);
    bytes
}

/// Fills in the header reserved at the start of a frame.
pub fn seal(frame: &mut [u8]) {
    let (header, body) = frame.split_at_mut(FRAME_HEADER_BYTES);
    let length = u32::try_from(body.len()).expect("a frame is written long before it has four gigabytes");
    header[..4].copy_from_slice(&length.to_le_bytes());
    header[4..].copy_from_slice(&crc32c::crc32c(body).to_le_bytes());
}

/// Reads a file from its beginning to its end.
pub struct Frames<'a> {
    file: &'a [u8],
    at: usize,
}

impl<'a> Frames<'a> {
    pub fn new(file: &'a [u8]) -> Result<Self, Unreadable> {
        if file.len() < MAGIC.len() + 1 && MAGIC.starts_with(file) {
            return Ok(Self { file, at: file.len() }); // The file had only just been created.
        }
        match file.strip_prefix(&MAGIC) {
            Some([FORMAT_OLDEST..=FORMAT, ..]) => Ok(Self { file, at: MAGIC.len() + 1 }),
            Some([format, ..]) => Err(Unreadable::Format(*format)),
            _ => Err(Unreadable::NoTrace),
        }
    }

    pub(super) fn format(&self) -> u8 {
        self.file.get(MAGIC.len()).copied().unwrap_or(FORMAT)
    }

    /// The entries of the next frame; none at the end, or where a crash cut a write short.
    pub fn next_body(&mut self) -> Result<Option<&'a [u8]>, Unreadable> {
        let rest = &self.file[self.at..];
        let Some((header, rest)) = rest.split_first_chunk::<FRAME_HEADER_BYTES>() else { return Ok(None) };
        let [length, checksum] = [&header[..4], &header[4..]]
            .map(|part| u32::from_le_bytes(part.try_into().expect("it has four bytes")));
        let Some(body) = rest.get(..length as usize) else { return Ok(None) };
        let is_last = rest.len() == body.len() || rest[body.len()..].iter().all(|&byte| byte == 0);
        if crc32c::crc32c(body) != checksum || body.is_empty() {
            // After a power failure the tail may exist but hold other data than was written.
            return if is_last { Ok(None) } else { Err(Unreadable::Damaged(self.at)) };
        }
        self.at += FRAME_HEADER_BYTES + body.len();
        Ok(Some(body))
    }

    /// The next entry of a frame; none at its end.
    pub fn entry<T: DeserializeOwned>(&self, body: &mut &'a [u8]) -> Result<Option<T>, Unreadable> {
        if body.is_empty() {
            return Ok(None);
        }
        let is_origin =
            body.as_ptr() == self.file.as_ptr().wrapping_add(MAGIC.len() + 1 + FRAME_HEADER_BYTES);
        let read = if is_origin { shorten::read(body) } else { older_fields::read(self.format(), body) };
        let (entry, rest) = read.ok_or(Unreadable::Damaged(self.at))?;
        *body = rest;
        Ok(Some(entry))
    }
}
