//! The disk that `floor`, `log` and `cluster` measure.

use std::path::{Path, PathBuf};
use std::process;
use std::sync::LazyLock;

use leasehold_testbed::testbed::BenchDirectory;

/// The directory for temporary data: the one that the user named, or else cargo's `target/tmp` if that is on a disk.
pub(crate) fn directory() -> &'static Path {
    static CHOSEN: LazyLock<PathBuf> = LazyLock::new(|| {
        let directory =
            BenchDirectory::choose(env!("CARGO_TARGET_TMPDIR").as_ref()).unwrap_or_else(|failure| {
                eprintln!("\nerror: {failure}");
                process::exit(failure.exit as i32)
            });
        if let Some(notice) = directory.notice {
            eprintln!("\n{notice}");
        }
        directory.path
    });
    &CHOSEN
}
