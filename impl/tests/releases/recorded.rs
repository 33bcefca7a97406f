//! Where the records of releases are. The tests of `model` and `benches` use this file, too, each for its own `golden/`.

use std::fs;
use std::path::{Path, PathBuf};

/// The releases that `ci/release/releases.sh record` has recorded, oldest first.
const RELEASES: &[&str] = &["06474b6", "e29b85a", "56a154b", "f578dc5", "27fee3b", "83fbb67", "451f784"];

pub(crate) fn directory(release: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/golden").join(release)
}

/// A list of the last release's commands or keys. Older releases' lists promise nothing.
pub(crate) fn last(name: &str) -> PathBuf {
    directory(RELEASES[RELEASES.len() - 1]).join(name)
}

/// A file or directory as each release has left it.
pub(crate) fn each(name: &str) -> impl Iterator<Item = PathBuf> {
    since(RELEASES[0], name)
}

/// A file or directory as each release from `first` on has left it.
pub(crate) fn since(first: &str, name: &str) -> impl Iterator<Item = PathBuf> {
    let first = RELEASES.iter().position(|release| *release == first).expect("it is a release");
    RELEASES[first..].iter().map(move |release| directory(release).join(name))
}

pub(crate) fn read(path: &Path) -> String {
    fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}
