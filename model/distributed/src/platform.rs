//! All that a distributed search does differently on Linux, on macOS and on Windows.

use std::fs::File;
use std::io;
use std::path::Path;

/// Makes the names in a directory durable. Only Unix can.
pub(crate) fn sync_directory(directory: &Path) -> io::Result<()> {
    if cfg!(unix) { File::open(directory)?.sync_all() } else { Ok(()) }
}

/// This process' executable. Linux finds it even if a build has replaced the file since.
pub(crate) fn own_executable() -> io::Result<File> {
    File::open("/proc/self/exe").or_else(|_| File::open(std::env::current_exe()?))
}
