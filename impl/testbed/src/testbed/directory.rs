//! Where a benchmark keeps its data. In a file system in memory a sync costs nothing, so the results would flatter.

use std::path::{self, Path, PathBuf};
use std::{env, io};

use leasehold_node::exit::Failure;
use leasehold_node::platform::file_system;

/// Whether a path is on a file system in memory (tmpfs or ramfs).
///
/// # Errors
/// If the path does not exist or cannot be reached.
pub fn is_in_memory(path: &Path) -> io::Result<bool> {
    Ok(matches!(&*file_system(path)?, "tmpfs" | "ramfs"))
}

/// A writable directory for a benchmark's data.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct BenchDirectory {
    /// Its absolute path.
    pub path: PathBuf,
    /// Whether it is in memory, where nothing is durable.
    pub is_in_memory: bool,
    /// What to tell the user: that it is in memory, or that it replaces a directory that is.
    pub notice: Option<String>,
}

impl BenchDirectory {
    /// The environment variable that names the directory.
    pub const VARIABLE: &str = "LEASEHOLD_BENCH_DATA";

    /// The directory that [`Self::VARIABLE`] names, or else `default`. If `default` is in memory, the first of `/var/tmp`, the
    /// working directory and the home directory that is on a disk takes its place.
    ///
    /// # Errors
    /// If the named or the default directory cannot be written.
    pub fn choose(default: &Path) -> Result<Self, Failure> {
        match env::var_os(Self::VARIABLE).filter(|named| !named.is_empty()) {
            Some(named) => Self::named(named.as_ref()),
            None => {
                let others = [Some("/var/tmp".into()), env::current_dir().ok(), env::home_dir()];
                Self::on_disk(default, others.into_iter().flatten())
            }
        }
    }

    /// The directory that the user named, even if it is in memory.
    ///
    /// # Errors
    /// If it cannot be written.
    pub fn named(path: &Path) -> Result<Self, Failure> {
        let path = path::absolute(path).unwrap_or_else(|_| path.to_owned());
        // Only writing shows whether it can be written: permissions say nothing of read-only mounts.
        let checked = tempfile::tempfile_in(&path).and_then(|_| is_in_memory(&path));
        let is_in_memory = checked.map_err(|error| {
            Failure::usage(format!(
                "cannot keep the benchmark's data in {}: {}. Name a directory that exists and can be written",
                path.display(),
                error.kind()
            ))
        })?;
        let notice = is_in_memory.then(|| {
            format!(
                "warning: {} is in memory: nothing is durable, and the results leave out the cost of a disk",
                path.display()
            )
        });
        Ok(Self { path, is_in_memory, notice })
    }

    fn on_disk(default: &Path, others: impl IntoIterator<Item = PathBuf>) -> Result<Self, Failure> {
        let remedy = format!("{} names another directory", Self::VARIABLE);
        let default = Self::named(default)
            .map_err(|failure| Failure::runtime(format!("{} in {}", failure.message, Self::VARIABLE)))?;
        let Some(warning) = &default.notice else { return Ok(default) };
        let mut usable = others.into_iter().filter_map(|path| Self::named(&path).ok());
        Ok(match usable.find(|other| !other.is_in_memory) {
            Some(other) => {
                let (from, to) = (default.path.display(), other.path.display());
                let notice = format!("note: {from} is in memory, so the data goes to {to}. {remedy}");
                Self { notice: Some(notice), ..other }
            }
            None => Self {
                notice: Some(format!("{warning}. No directory on a disk was found; {remedy}")),
                ..default
            },
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MEMORY: &str = "/dev/shm";
    const DISK: &str = "/var/tmp";

    fn chosen(default: &str, others: &[&str]) -> BenchDirectory {
        BenchDirectory::on_disk(default.as_ref(), others.iter().map(PathBuf::from)).unwrap()
    }

    #[test]
    fn a_default_on_a_disk_is_taken_in_silence() {
        let directory = chosen(DISK, &[MEMORY]);
        assert_eq!((directory.path, directory.is_in_memory, directory.notice), (DISK.into(), false, None));
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn a_default_in_memory_gives_way_to_the_first_usable_directory_on_a_disk() {
        let directory = chosen(MEMORY, &["/no/such/directory", MEMORY, DISK]);
        assert_eq!((directory.path, directory.is_in_memory), (DISK.into(), false));
        assert!(directory.notice.unwrap().contains("/dev/shm is in memory, so the data goes to /var/tmp"));
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn without_a_disk_the_default_stays_with_a_warning() {
        let directory = chosen(MEMORY, &["/no/such/directory"]);
        assert_eq!((directory.path, directory.is_in_memory), (MEMORY.into(), true));
        let notice = directory.notice.unwrap();
        assert!(notice.contains("nothing is durable") && notice.contains("LEASEHOLD_BENCH_DATA"), "{notice}");
    }
}
