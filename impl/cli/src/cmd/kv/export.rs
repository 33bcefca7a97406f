//! Runs an export for `kv list` and `kv export`, with a temporary file for what does not fit in memory.

use std::fs::File;
use std::io::{self, Write};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use leasehold_engine::support::error::Error;
use leasehold_node::exit::Failure;
use leasehold_store::client::Client;
use leasehold_store::client::feed::{self, Export, Pair, Scratch};
use leasehold_store::pending::wait;

/// A temporary file, made on first use. It has no name, so it is gone however the process ends.
pub(super) struct TemporaryFile {
    directory: PathBuf,
    file: Option<File>,
}

impl TemporaryFile {
    fn explain(&self, error: &io::Error) -> io::Error {
        io::Error::other(format!(
            "a file in {}: {error}. It needs room for all keys and values. It goes beside the file that `export --to` \
             names, or else where TMPDIR says",
            self.directory.display()
        ))
    }
}

impl Scratch for TemporaryFile {
    fn append(&mut self, bytes: &[u8]) -> io::Result<()> {
        let file = self.file.take().map_or_else(|| tempfile::tempfile_in(&self.directory), Ok);
        file.and_then(|file| self.file.insert(file).write_all(bytes)).map_err(|error| self.explain(&error))
    }

    fn read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
        self.file
            .as_ref()
            .map_or(Ok(0), |file| file.read_at(buffer, offset))
            .map_err(|error| self.explain(&error))
    }
}

/// Copies the keys with a prefix. The temporary file goes to `directory`.
pub(super) fn take(
    client: &Client,
    prefix: &[u8],
    directory: &Path,
) -> Result<Export<TemporaryFile>, Failure> {
    let scratch = TemporaryFile { directory: directory.into(), file: None };
    wait(feed::export(client, prefix, scratch)).map_err(|error| Failed::from(error).0)
}

/// Gives `emit` each pair, in key order.
pub(super) fn for_each(
    export: Export<TemporaryFile>,
    mut emit: impl FnMut(Pair) -> Result<(), Failure>,
) -> Result<(), Failure> {
    export.for_each(|pair| emit(pair).map_err(Failed)).map_err(|Failed(failure)| failure)
}

struct Failed(Failure);

impl From<Error> for Failed {
    fn from(error: Error) -> Self {
        Self(error.into())
    }
}
