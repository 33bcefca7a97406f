//! All that the commands do differently on Linux and on macOS. `--cfg leasehold_portable` selects the portable path on Linux too.

use std::fs::File;
use std::io;
use std::path::Path;

/// Whether the parent had SIGHUP ignored. To ask with `sigaction` would take unsafe code.
#[cfg(all(target_os = "linux", not(leasehold_portable)))]
pub(super) fn ignores_hangup() -> bool {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let ignored =
        status.lines().find_map(|line| u128::from_str_radix(line.strip_prefix("SigIgn:")?.trim(), 16).ok());
    ignored.is_some_and(|signals| signals & (1 << (nix::libc::SIGHUP - 1)) != 0)
}

/// A child inherits that a signal is ignored, and then survives it.
#[cfg(any(not(target_os = "linux"), leasehold_portable))]
pub(super) fn ignores_hangup() -> bool {
    let child = std::process::Command::new("/bin/sh").args(["-c", "kill -s HUP $$"]).output();
    child.is_ok_and(|child| child.status.success())
}

/// The times of all processors, as Linux tells them. Elsewhere a report leaves out how busy the machine was.
pub(super) fn machine_times() -> Option<String> {
    let is_told = cfg!(all(target_os = "linux", not(leasehold_portable)));
    is_told.then(|| std::fs::read_to_string("/proc/stat").ok())?
}

/// If `old` has no access control list, `new` loses the one that it may have from its directory.
#[cfg(target_os = "linux")]
pub(super) fn copy_acl(old: &Path, new: &File) -> io::Result<()> {
    use rustix::fs::{XattrFlags, fremovexattr, fsetxattr, getxattr};
    use rustix::io::Errno;

    /// The attribute that holds a file's access control list, and the most that Linux lets it hold.
    const ACL: &str = "system.posix_acl_access";
    const ACL_BYTES_MAX: usize = 64 * 1024;

    let mut list = vec![0; ACL_BYTES_MAX];
    match getxattr(old, ACL, &mut list[..]) {
        Ok(bytes) => Ok(fsetxattr(new, ACL, &list[..bytes], XattrFlags::empty())?),
        Err(Errno::NODATA | Errno::NOTSUP) => match fremovexattr(new, ACL) {
            Err(Errno::NODATA | Errno::NOTSUP) => Ok(()),
            removed => Ok(removed?),
        },
        Err(error) => Err(error.into()),
    }
}

/// On macOS only the mode is kept. A list there does not change what the mode's bits mean.
#[cfg(not(target_os = "linux"))]
pub(super) fn copy_acl(_: &Path, _: &File) -> io::Result<()> {
    Ok(())
}

/// Syncs a file that may be on a network share. Those refuse `F_FULLFSYNC`, which the standard library uses on macOS.
#[expect(clippy::disallowed_methods, reason = "it is all that such a file system offers")]
pub(super) fn sync_output(file: &File) -> io::Result<()> {
    use rustix::io::Errno;

    file.sync_all().or_else(|error| match Errno::from_io_error(&error) {
        Some(Errno::NOTSUP | Errno::NOTTY | Errno::INVAL) => Ok(rustix::fs::fsync(file)?),
        _ => Err(error),
    })
}
