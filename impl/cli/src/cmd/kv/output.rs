//! Where the lines of `kv list` and `kv export` go. An export that fails or is killed never looks complete.

use std::fs::{self, File, Metadata, Permissions};
use std::io::{self, Write};
use std::os::fd::AsFd;
use std::os::unix::fs::{MetadataExt, PermissionsExt, fchown};
use std::path::{Path, PathBuf};

use leasehold_node::exit::Failure;
use tempfile::NamedTempFile;

use crate::cmd::platform::{copy_acl, sync_output};

/// How many bytes are collected before a write.
const BUFFER_BYTES: usize = 64 * 1024;
/// How many bytes a write leaves for the next: a line's closing brace and line feed.
const HELD_BYTES: usize = 2;
/// As many symbolic links in a row as Linux follows.
const LINKS_MAX: usize = 40;
/// The group's bits of a mode. With an access control list they limit all its entries instead.
const GROUP_BITS: u32 = 0o070;
const OTHERS_BITS: u32 = 0o007;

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

/// Standard output without the standard library's buffer, which would end each write at the end of a line. A file that the shell has
/// just made for it becomes private.
pub(super) fn stdout() -> Result<File, Failure> {
    let out = unbuffered_stdout().map_err(|error| Failure::stdout(&error))?;
    if let Some(found) = out.metadata().ok().filter(|it| it.is_file() && it.len() == 0) {
        // This fails if the file is another user's, who has then chosen its mode.
        let _ = out.set_permissions(Permissions::from_mode(private_mode(&found)));
    }
    Ok(out)
}

fn unbuffered_stdout() -> io::Result<File> {
    io::stdout().as_fd().try_clone_to_owned().map(File::from)
}

/// The mode for an export in this file's place. One that lets everybody in is a umask's default; any other is somebody's choice.
fn private_mode(file: &Metadata) -> u32 {
    if file.mode() & OTHERS_BITS == 0 { file.mode() } else { file.mode() & !(GROUP_BITS | OTHERS_BITS) }
}

/// A file that is replaced as a whole, or not at all.
pub(super) struct Replacement {
    path: PathBuf,
    directory: PathBuf,
}

impl Replacement {
    /// Checks that the file can be written, before any time is spent on its contents.
    pub(super) fn of(given: &Path) -> Result<Self, Failure> {
        let refuse = |what| {
            let advice = "name a file, or use `--to -` for standard output";
            Err(Failure::usage(format!("{} {what}: {advice}", given.display())))
        };
        let Some(path) = follow_links(given) else { return refuse("is a loop of symbolic links") };
        // The kernel must follow the links too, and to the same file: it refuses those that another user has put into /tmp.
        let unreachable = |error| Failure::runtime(format!("cannot write {}: {error}", given.display()));
        let id = |file: &Metadata| (file.dev(), file.ino());
        match existing(given).map_err(unreachable)? {
            Some(found) if !found.is_file() => return refuse("is not a regular file"),
            Some(found) if is_stdout(&found) => return refuse("is open as standard output"),
            found if found.as_ref().map(id) != existing(&path).map_err(unreachable)?.as_ref().map(id) => {
                return refuse("is a link whose target has changed");
            }
            _ => {}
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
        if let Some(old) = existing(&self.path)? {
            // Only root may give a file away, but its owner may choose among its own groups.
            let same_group = fchown(&new, Some(old.uid()), Some(old.gid()))
                .or_else(|_| fchown(&new, None, Some(old.gid())));
            // With another group or another list, the same bits would let others in.
            let is_same = same_group.and_then(|()| copy_acl(&self.path, new.as_file())).is_ok();
            let mode = if is_same { private_mode(&old) } else { private_mode(&old) & !GROUP_BITS };
            new.as_file().set_permissions(Permissions::from_mode(mode))?;
        }
        Ok(new)
    }

    /// Puts the new file in the old one's place, once it is on the disk.
    pub(super) fn commit(&self, new: NamedTempFile) -> io::Result<()> {
        sync_output(new.as_file())?;
        new.persist(&self.path).map(drop).map_err(|error| error.error)
    }

    /// Makes the replacement survive a power cut.
    pub(super) fn sync_directory(&self) -> io::Result<()> {
        sync_output(&File::open(&self.directory)?)
    }
}

fn existing(path: &Path) -> io::Result<Option<Metadata>> {
    match fs::metadata(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        found => found.map(Some),
    }
}

/// The file that a shell's `>` would write, even if it does not exist yet. None if the links never end.
fn follow_links(given: &Path) -> Option<PathBuf> {
    let mut path = given.to_owned();
    for _ in 0..LINKS_MAX {
        let Ok(target) = fs::read_link(&path) else { return Some(path) };
        path = path.parent()?.join(target);
    }
    None
}

fn is_stdout(file: &Metadata) -> bool {
    let out = unbuffered_stdout().ok().and_then(|out| out.metadata().ok());
    out.is_some_and(|out| (out.dev(), out.ino()) == (file.dev(), file.ino()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_replacement_follows_links_and_keeps_the_owner() {
        let directory = tempfile::tempdir().unwrap();
        let [link, target, circle] = ["link", "target", "circle"].map(|name| directory.path().join(name));
        std::os::unix::fs::symlink("target", &link).unwrap();
        let replace = || {
            let replacement = Replacement::of(&link).unwrap();
            replacement.commit(replacement.begin().unwrap()).unwrap();
            assert!(link.is_symlink());
            fs::metadata(&target).map(|it| (it.uid(), it.gid())).unwrap()
        };
        let mine = replace();
        let is_given_away = std::os::unix::fs::chown(&target, Some(4242), Some(4242)).is_ok();
        assert_eq!(replace(), if is_given_away { (4242, 4242) } else { mine });
        std::os::unix::fs::symlink("circle", &circle).unwrap();
        assert!(Replacement::of(&circle).is_err_and(|failure| failure.message.contains("loop")));
    }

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

    #[cfg(target_os = "linux")]
    #[test]
    fn a_replacement_has_the_old_access_control_list_and_not_that_of_its_directory() {
        use rustix::fs::{XattrFlags, getxattr};
        use rustix::io::Errno;

        const ACL: &str = "system.posix_acl_access";
        // Tag, rights and id of: the owner, a user who may read, the group, the mask, and all others.
        let entries = [
            (1_u16, 6_u16, u32::MAX),
            (2, 4, rustix::process::getuid().as_raw()),
            (4, 0, u32::MAX),
            (16, 4, u32::MAX),
            (32, 0, u32::MAX),
        ];
        let entries = entries.map(|(tag, rights, id)| {
            [&tag.to_le_bytes()[..], &rights.to_le_bytes(), &id.to_le_bytes()].concat()
        });
        let list = [&2_u32.to_le_bytes()[..], &entries.concat()].concat();
        for is_on_file in [true, false] {
            let directory = tempfile::tempdir().unwrap();
            let path = directory.path().join("backup");
            fs::write(&path, "").unwrap();
            let (on, name) =
                if is_on_file { (&*path, ACL) } else { (directory.path(), "system.posix_acl_default") };
            rustix::fs::setxattr(on, name, &list, XattrFlags::empty()).unwrap();
            let replacement = Replacement::of(&path).unwrap();
            replacement.commit(replacement.begin().unwrap()).unwrap();
            let mut found = [0; 100];
            let found = getxattr(&path, ACL, &mut found[..]).map(|bytes| &found[..bytes]);
            assert_eq!(found, if is_on_file { Ok(&list[..]) } else { Err(Errno::NODATA) });
        }
    }

    #[test]
    fn a_link_that_the_kernel_does_not_follow_is_refused() {
        let directory = tempfile::tempdir().unwrap();
        let link =
            |name, target: &str| std::os::unix::fs::symlink(target, directory.path().join(name)).unwrap();
        // Too many links for one look-up, but not for one after the other.
        link("here", ".");
        let detour = directory.path().join("here/".repeat(LINKS_MAX / 2));
        link("first", detour.join("second").to_str().unwrap());
        link("second", detour.join("target").to_str().unwrap());
        assert!(
            Replacement::of(&directory.path().join("first"))
                .is_err_and(|failure| failure.message.contains("cannot write"))
        );
    }
}
