//! A log file that is written as Leasehold writes its own: past the page cache, and synced by the same call. It is never read, and
//! is written over when it is full.

use std::fs::{File, OpenOptions};
use std::io;
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::Path;

const PAGE: usize = 4096;
const FILE_BYTES: usize = 64 << 20;

pub(super) struct Log {
    file: File,
    /// Holds the written part of the last page, from its first aligned address.
    buffer: Vec<u8>,
    end: usize,
}

impl Log {
    pub(super) fn create(path: &Path) -> io::Result<Self> {
        let flags = libc::O_DIRECT | libc::O_DSYNC;
        let file = OpenOptions::new().write(true).create_new(true).custom_flags(flags).open(path)?;
        let buffer = vec![0_u8; FILE_BYTES + PAGE];
        file.write_all_at(&buffer[buffer.as_ptr().align_offset(PAGE)..][..FILE_BYTES], 0)?;
        Ok(Self { file, buffer, end: 0 })
    }

    pub(super) fn append(&mut self, bytes: &[u8]) -> io::Result<()> {
        if self.end + bytes.len() > FILE_BYTES {
            self.end = 0;
        }
        let (start, head) = (self.buffer.as_ptr().align_offset(PAGE), self.end % PAGE);
        let used = head + bytes.len();
        let pages = &mut self.buffer[start..][..used.next_multiple_of(PAGE)];
        pages[head..used].copy_from_slice(bytes);
        pages[used..].fill(0);
        self.file.write_all_at(pages, (self.end - head) as u64)?;
        pages.copy_within(used / PAGE * PAGE..used, 0);
        self.end += bytes.len();
        Ok(())
    }
}
