//! One worker's file of a checkpoint: a line that names the format, and then records.
//!
//! A record is its length, a CRC-32C and its value in postcard's encoding. Each checksum continues the one before, and the first that
//! of the file's name, so records and files cannot be swapped unnoticed. An empty record ends the file.

use std::fs::{self, File};
use std::io::{self, BufReader, BufWriter, Read, Write};
use std::path::{Path, PathBuf};

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::error::{Error, ErrorKind};

const MAGIC: &[u8] = b"leasehold model checkpoint 1\n";

/// A file has this ending until it is whole and durable.
pub(crate) const UNFINISHED: &str = ".unfinished";

/// Writes a file that appears under its name whole, or not at all.
pub(crate) struct Writer {
    directory: PathBuf,
    name: String,
    file: BufWriter<File>,
    checksum: u32,
}

impl Writer {
    pub(crate) fn create(directory: &Path, name: String) -> io::Result<Self> {
        let file = BufWriter::new(File::create(directory.join(name.clone() + UNFINISHED))?);
        let mut writer =
            Self { directory: directory.into(), checksum: crc32c::crc32c(name.as_bytes()), name, file };
        writer.file.write_all(MAGIC)?;
        Ok(writer)
    }

    pub(crate) fn write(&mut self, value: &impl Serialize) -> io::Result<()> {
        self.record(&postcard::to_vec(value).map_err(|error| io::Error::other(error.to_string()))?)
    }

    pub(crate) fn finish(mut self) -> io::Result<()> {
        self.record(&[])?;
        self.file.flush()?;
        self.file.get_ref().sync_all()?;
        fs::rename(self.unfinished(), self.directory.join(&self.name))?;
        crate::platform::sync_directory(&self.directory)
    }

    fn record(&mut self, payload: &[u8]) -> io::Result<()> {
        let length = u32::try_from(payload.len()).map_err(io::Error::other)?.to_le_bytes();
        self.checksum = continued(self.checksum, length, payload);
        [&length, &self.checksum.to_le_bytes(), payload]
            .iter()
            .try_for_each(|bytes| self.file.write_all(bytes))
    }

    fn unfinished(&self) -> PathBuf {
        self.directory.join(self.name.clone() + UNFINISHED)
    }
}

/// After an error, such as a full disk, the space is given back.
impl Drop for Writer {
    fn drop(&mut self) {
        _ = fs::remove_file(self.unfinished());
    }
}

fn continued(checksum: u32, length: [u8; 4], payload: &[u8]) -> u32 {
    crc32c::crc32c_append(crc32c::crc32c_append(checksum, &length), payload)
}

/// Reads a file, and gives out only what has passed its checksum.
pub(crate) struct Reader {
    path: PathBuf,
    file: BufReader<File>,
    /// Where the record that was read last begins.
    offset: u64,
    read: u64,
    length: u64,
    checksum: u32,
}

impl Reader {
    pub(crate) fn open(directory: &Path, name: &str) -> Result<Self, Error> {
        let path = directory.join(name);
        let opened = File::open(&path).and_then(|file| Ok((file.metadata()?.len(), BufReader::new(file))));
        let (length, file) = opened.map_err(|error| unreadable(&path, &error))?;
        let mut reader =
            Self { path, file, offset: 0, read: 0, length, checksum: crc32c::crc32c(name.as_bytes()) };
        if reader.bytes(MAGIC.len())? != MAGIC {
            return Err(reader.damaged("it has no checkpoint header"));
        }
        Ok(reader)
    }

    /// The next record, or `None` at the proper end.
    pub(crate) fn next<T: DeserializeOwned>(&mut self) -> Result<Option<T>, Error> {
        self.offset = self.read;
        let (length, checksum) = (self.word()?, self.word()?);
        let payload = self.bytes(u32::from_le_bytes(length) as usize)?;
        self.checksum = continued(self.checksum, length, &payload);
        if self.checksum != u32::from_le_bytes(checksum) {
            return Err(self.damaged("a record fails its checksum"));
        }
        match payload[..] {
            [] if self.read < self.length => Err(self.damaged("something follows its last record")),
            [] => Ok(None),
            _ => postcard::from_bytes(&payload).map(Some).map_err(|error| self.damaged(&error.to_string())),
        }
    }

    /// The next record, which must be there.
    pub(crate) fn required<T: DeserializeOwned>(&mut self) -> Result<T, Error> {
        self.next()?.ok_or_else(|| self.damaged("a record is missing"))
    }

    /// The error for the record that was read last.
    pub(crate) fn damaged(&self, what: &str) -> Error {
        let (path, offset) = (self.path.display(), self.offset);
        let message = format!(
            "the checkpoint file {path} is damaged at byte {offset}: {what}. It is left as it is. Replace it \
             with a good copy, or start over in another directory"
        );
        Error::new(ErrorKind::Damaged, message)
    }

    fn word(&mut self) -> Result<[u8; 4], Error> {
        Ok(self.bytes(4)?.try_into().expect("there are four"))
    }

    fn bytes(&mut self, count: usize) -> Result<Vec<u8>, Error> {
        // Before anything is allocated: a damaged length may be huge.
        if count as u64 > self.length - self.read {
            return Err(self.damaged("it ends too early"));
        }
        let mut bytes = vec![0; count];
        self.file.read_exact(&mut bytes).map_err(|error| unreadable(&self.path, &error))?;
        self.read += count as u64;
        Ok(bytes)
    }
}

fn unreadable(path: &Path, error: &io::Error) -> Error {
    Error::refused(format!("cannot read the checkpoint file {}: {error}", path.display()))
}
