//! Keeps files with users' data from the other users of a computer.

use std::fs::{self, DirBuilder, File, OpenOptions, Permissions};
use std::os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt, PermissionsExt};
use std::path::Path;

/// The bits of a mode for the group and for all others.
const SHARED: u32 = 0o077;
/// Marks a directory that is meant for all users, such as `/tmp`.
const STICKY: u32 = 0o1000;

/// Opens a file for writing, and creates it if it is missing.
pub(crate) fn file() -> OpenOptions {
    let mut options = File::options();
    options.write(true).create(true).mode(0o600);
    options
}

/// Creates a directory.
pub(crate) fn directory() -> DirBuilder {
    let mut builder = DirBuilder::new();
    builder.mode(0o700);
    builder
}

/// Leaves an existing file or directory to its owner alone. Follows no link, and ignores what is not ours to change, such as the
/// root of a volume.
pub(crate) fn restrict(path: &Path) {
    let Ok(found) = path.symlink_metadata() else { return };
    if (found.is_file() || found.is_dir()) && found.mode() & SHARED != 0 && found.mode() & STICKY == 0 {
        let _ = fs::set_permissions(path, Permissions::from_mode(found.mode() & !SHARED));
    }
}
