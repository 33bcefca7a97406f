//! Bytes that several threads read and write at offsets.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::sync::{Arc, Mutex, PoisonError};

/// Bytes in a file or in memory. Clones refer to the same bytes.
#[derive(Clone, Debug)]
pub struct Blob(Place);

#[derive(Clone, Debug)]
enum Place {
    /// The part of a file from an offset on.
    File(Arc<File>, u64),
    Memory(Arc<Mutex<Vec<u8>>>),
}

impl Blob {
    /// The bytes of `file` from `start` on. They stay readable if the file is removed.
    #[must_use]
    pub fn in_file(file: File, start: u64) -> Self {
        Self(Place::File(Arc::new(file), start))
    }

    /// These bytes.
    #[must_use]
    pub fn in_memory(bytes: Vec<u8>) -> Self {
        Self(Place::Memory(Arc::new(Mutex::new(bytes))))
    }

    pub(crate) fn read_exact_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        match &self.0 {
            Place::File(file, start) => file.read_exact_at(buffer, start + offset),
            Place::Memory(bytes) => {
                let bytes = bytes.lock().unwrap_or_else(PoisonError::into_inner);
                let found = bytes.get(index(offset)?..).and_then(|rest| rest.get(..buffer.len()));
                buffer.copy_from_slice(found.ok_or(io::ErrorKind::UnexpectedEof)?);
                Ok(())
            }
        }
    }

    pub(crate) fn write_all_at(&self, new: &[u8], offset: u64) -> io::Result<()> {
        match &self.0 {
            Place::File(file, start) => file.write_all_at(new, start + offset),
            Place::Memory(bytes) => {
                let (mut bytes, offset) =
                    (bytes.lock().unwrap_or_else(PoisonError::into_inner), index(offset)?);
                let length = bytes.len().max(offset + new.len());
                bytes.resize(length, 0);
                bytes[offset..][..new.len()].copy_from_slice(new);
                Ok(())
            }
        }
    }
}

fn index(offset: u64) -> io::Result<usize> {
    usize::try_from(offset).map_err(|_| io::ErrorKind::OutOfMemory.into())
}
