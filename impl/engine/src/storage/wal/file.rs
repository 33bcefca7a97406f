//! The system calls that change a log, in one place so that tests can observe them and inject failures.

use std::fs::{self, File, OpenOptions};
use std::io;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use super::direct;
#[cfg(test)]
use super::faults::{self, Call};
use crate::support::{platform, private};

/// How a file gets its zeros.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Zeros {
    /// Later syncs change nothing but data, which makes short ones fastest.
    Written,
    /// Where the file system can. Each later sync also notes which blocks are now in use, but the disk has half as much to write.
    Reserved,
}

/// A segment's file, open for writing.
#[derive(Debug)]
pub(super) struct DataFile {
    pub(super) path: PathBuf,
    file: File,
}

impl DataFile {
    /// Creates the file, truncating any existing one.
    pub(super) fn create(path: PathBuf) -> io::Result<Self> {
        #[cfg(test)]
        faults::call(Call::Create(path.clone()))?;
        let file = private::file().truncate(true).open(&path)?;
        Ok(Self { path, file })
    }

    pub(super) fn open(path: PathBuf) -> io::Result<Self> {
        let file = OpenOptions::new().write(true).open(&path)?;
        Ok(Self { path, file })
    }

    /// Zero-fills `from..to` without syncing, in the way that `zeros` says. Stops early if `goes_on` returns false.
    pub(super) fn fill_with(
        &self,
        zeros: Zeros,
        from: u64,
        mut to: u64,
        goes_on: impl Fn() -> bool,
    ) -> io::Result<()> {
        // What the file holds already must be overwritten in any case.
        let end = self.bytes()?.max(from);
        if zeros == Zeros::Reserved && end < to && platform::reserve(&self.file, end, to) {
            #[cfg(test)]
            faults::call(Call::Write(
                self.path.clone(),
                end,
                vec![0; usize::try_from(to - end).unwrap_or(0)],
            ))?;
            to = end;
        }
        if from < to { direct::fill(&self.path, &self.file, from, to, goes_on) } else { Ok(()) }
    }

    /// Zero-fills `from..to` without syncing; `to` becomes the end of the file.
    pub(super) fn fill(&self, from: u64, to: u64) -> io::Result<()> {
        direct::fill(&self.path, &self.file, from, to, || true)
    }

    /// Its length in bytes.
    pub(super) fn bytes(&self) -> io::Result<u64> {
        Ok(self.file.metadata()?.len())
    }

    /// Whether its path now names another file, or none.
    pub(super) fn is_gone(&self) -> bool {
        match platform::names(&self.path, &self.file) {
            Ok(is_named) => !is_named,
            Err(error) => matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::NotADirectory),
        }
    }

    /// Truncates the file.
    pub(super) fn cut(&self, bytes: u64) -> io::Result<()> {
        #[cfg(test)]
        faults::call(Call::Cut(self.path.clone(), bytes))?;
        self.file.set_len(bytes)
    }

    /// Makes earlier writes durable.
    pub(super) fn sync(&self) -> io::Result<()> {
        #[cfg(test)]
        faults::call(Call::Sync(self.path.clone()))?;
        self.file.sync_data()
    }
}

/// Writes may be short or interrupted; [`FileExt::write_all_at`] goes on until everything is written.
impl FileExt for DataFile {
    fn read_at(&self, bytes: &mut [u8], offset: u64) -> io::Result<usize> {
        self.file.read_at(bytes, offset)
    }

    fn write_at(&self, bytes: &[u8], offset: u64) -> io::Result<usize> {
        #[cfg(test)]
        let bytes = faults::write(&self.path, bytes, offset)?;
        self.file.write_at(bytes, offset)
    }
}

/// Renames a file, replacing any existing one.
pub(super) fn rename(from: &Path, to: &Path) -> io::Result<()> {
    #[cfg(test)]
    faults::call(Call::Rename(from.to_owned(), to.to_owned()))?;
    fs::rename(from, to)
}

pub(super) fn remove(path: &Path) -> io::Result<()> {
    #[cfg(test)]
    faults::call(Call::Remove(path.to_owned()))?;
    fs::remove_file(path)
}

/// Makes the names in a directory durable.
pub(super) fn sync_directory(dir: &Path) -> io::Result<()> {
    #[cfg(test)]
    faults::call(Call::SyncDirectory)?;
    File::open(dir)?.sync_all()
}

#[test]
fn zeros_replace_what_a_file_held_whether_they_are_written_or_reserved() {
    let file = tempfile::NamedTempFile::new().unwrap();
    for zeros in [Zeros::Written, Zeros::Reserved] {
        for (held, from) in [(0, 0), (100, 100), (9_000, 100), (20_000, 100)] {
            fs::write(&file, vec![7; held]).unwrap();
            DataFile::open(file.path().into())
                .unwrap()
                .fill_with(zeros, from as u64, 20_000, || true)
                .unwrap();
            assert!(
                fs::read(&file).unwrap() == [vec![7; from], vec![0; 20_000 - from]].concat(),
                "{zeros:?} {held}"
            );
        }
    }
}
