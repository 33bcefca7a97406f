//! All that the log does differently on Linux and on macOS. `--cfg leasehold_portable` selects the portable path on Linux too.
//!
//! Syncs need nothing here as long as they are the standard library's. On macOS `File::sync_data` and `sync_all` use `F_FULLFSYNC`,
//! which alone flushes the drive's cache (fsync(2)). `fsync` and `O_DSYNC` compile there and do not, so `clippy.toml` forbids the first.

use std::fs::File;
use std::io;
use std::path::Path;

use rustix::io::Errno;

/// The errors that mean bad stored data, rather than a failure to access it.
pub(crate) const MEDIUM_ERRORS: &[Errno] = &[
    Errno::IO,
    Errno::NODATA,
    Errno::BADMSG,
    #[cfg(target_os = "linux")]
    Errno::UCLEAN,
];

/// Opens a file for writes that bypass the page cache, with these further flags of open(2).
#[cfg(all(target_os = "linux", not(leasehold_portable)))]
pub(crate) fn open_direct(path: &Path, flags: i32) -> io::Result<File> {
    use std::os::unix::fs::OpenOptionsExt;

    File::options().write(true).custom_flags(libc::O_DIRECT | flags).open(path)
}

/// The log then writes through the page cache and syncs, as on a file system without direct I/O.
#[cfg(any(not(target_os = "linux"), leasehold_portable))]
pub(crate) fn open_direct(_: &Path, _: i32) -> io::Result<File> {
    Err(io::ErrorKind::Unsupported.into())
}

/// Extends a file to `to` with space that is reserved and reads as zeros, without writing it. Returns whether that worked.
#[cfg(all(target_os = "linux", not(leasehold_portable)))]
pub(crate) fn reserve(file: &File, from: u64, to: u64) -> bool {
    rustix::fs::fallocate(file, rustix::fs::FallocateFlags::empty(), from, to - from).is_ok()
}

#[cfg(any(not(target_os = "linux"), leasehold_portable))]
pub(crate) fn reserve(_: &File, _: u64, _: u64) -> bool {
    false
}

/// Whether `path` names this file. It asks for no times: Linux would then store a fine-grained time with the file's next write, which
/// makes a short sync half as long again.
#[cfg(all(target_os = "linux", not(leasehold_portable)))]
pub(crate) fn names(path: &Path, file: &File) -> io::Result<bool> {
    use rustix::fs::{AtFlags, CWD, Statx, StatxFlags, statx};

    let identity = |found: Statx| (found.stx_dev_major, found.stx_dev_minor, found.stx_ino);
    let named = statx(CWD, path, AtFlags::empty(), StatxFlags::INO)?;
    Ok(identity(named) == identity(statx(file, c"", AtFlags::EMPTY_PATH, StatxFlags::INO)?))
}

#[cfg(any(not(target_os = "linux"), leasehold_portable))]
pub(crate) fn names(path: &Path, file: &File) -> io::Result<bool> {
    use std::os::unix::fs::MetadataExt;

    let (named, open) = (path.metadata()?, file.metadata()?);
    Ok((named.dev(), named.ino()) == (open.dev(), open.ino()))
}

/// The bytes that this user may still write to a file system, and its size.
#[cfg(target_os = "linux")]
pub(crate) fn disk_bytes(dir: &Path) -> Option<(u64, u64)> {
    let disk = rustix::fs::statvfs(dir).ok()?;
    Some((disk.f_bavail.saturating_mul(disk.f_frsize), disk.f_blocks.saturating_mul(disk.f_frsize)))
}

/// On macOS `statvfs` counts blocks in 32 bits, which wrap on large volumes.
#[cfg(not(target_os = "linux"))]
pub(crate) fn disk_bytes(dir: &Path) -> Option<(u64, u64)> {
    let disk = rustix::fs::statfs(dir).ok()?;
    let block = u64::from(disk.f_bsize);
    Some((disk.f_bavail.saturating_mul(block), disk.f_blocks.saturating_mul(block)))
}
