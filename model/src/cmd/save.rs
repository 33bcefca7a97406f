//! Saves counterexamples to the requested path, or else to the user's cache, since they are reproducible. The current directory
//! is left alone.

use std::fs::File;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use model::exit::{Exit, Failure};
use model::tell::recorded::Recorded;
use model::tell::saved::{Error, Saved};
use serde_json::{Value, json};

pub(crate) enum Place {
    /// This file for the first, and files beside it for the others.
    File(PathBuf),
    /// A directory, each counterexample under a name of its own.
    Directory(PathBuf),
}

impl Place {
    /// The requested place, checked for writability before the search starts. Defaults to the cache.
    ///
    /// # Errors
    /// If nothing can be written to the place that was asked for.
    pub(crate) fn prepare(asked: Option<&Path>) -> Result<Self, Failure> {
        let Some(path) = asked else { return Ok(Self::Directory(cache())) };
        let place = if path.extension().is_some_and(|extension| extension == "json") && !path.is_dir() {
            Self::File(path.into())
        } else {
            Self::Directory(path.into())
        };
        place.probe()?;
        Ok(place)
    }

    fn directory(&self) -> &Path {
        match self {
            Self::Directory(path) => path,
            Self::File(path) => {
                path.parent().filter(|path| !path.as_os_str().is_empty()).unwrap_or(Path::new("."))
            }
        }
    }

    /// Writes and removes a test file, so as to fail before a long search rather than after it.
    ///
    /// # Errors
    /// If nothing can be written there.
    fn probe(&self) -> Result<(), Failure> {
        let directory = self.directory();
        let file = directory.join(format!(".model-{}", std::process::id()));
        std::fs::create_dir_all(directory)
            .and_then(|()| std::fs::write(&file, b""))
            .and_then(|()| std::fs::remove_file(&file))
            .map_err(|error| cannot_write(directory, &error))
    }

    /// Saves a counterexample and returns its path. Reports a failure on standard error.
    ///
    /// No other run is lost. In a directory the new one gets a name that is free. A file that was asked for gets the new run, and what
    /// it held is moved aside.
    pub(crate) fn save(&self, saved: &Saved, first: bool) -> Option<PathBuf> {
        self.put(&json!(saved), &saved.file_name(), first, &|file| saved.write(file))
    }

    /// Saves a recorded run and returns its path. Reports a failure on standard error.
    pub(crate) fn record(&self, run: &Recorded) -> Option<PathBuf> {
        self.put(&json!(run), &run.file_name(), true, &|file| run.write(file))
    }

    fn put(
        &self,
        run: &Value,
        name: &str,
        first: bool,
        write: &dyn Fn(&Path) -> Result<(), Error>,
    ) -> Option<PathBuf> {
        let file = match self {
            Self::File(path) if first => move_aside(path, run).map(|()| path.clone()),
            _ => claim(&self.directory().join(name), Some(run)),
        };
        let written = file
            .map_err(|error| Error::Io(self.directory().into(), error))
            .and_then(|file| write(&file).map(|()| file));
        written.inspect_err(|error| eprintln!("model: the counterexample could not be saved: {error}")).ok()
    }
}

/// The JSON in a file.
fn held(path: &Path) -> Option<Value> {
    serde_json::from_slice(&std::fs::read(path).ok()?).ok()
}

/// The first of `NAME.json`, `NAME-2.json`, … that holds this run already, or that can be created. It is created empty, so that
/// no other process takes it.
fn claim(path: &Path, run: Option<&Value>) -> std::io::Result<PathBuf> {
    std::fs::create_dir_all(path.parent().unwrap_or(path))?;
    let (mut file, mut number) = (path.to_owned(), 1);
    loop {
        match File::create_new(&file) {
            Err(error) if error.kind() != ErrorKind::AlreadyExists => return Err(error),
            Err(_) if run.is_none() || held(&file).as_ref() != run => number += 1,
            _ => return Ok(file),
        }
        let mut name = path.file_stem().unwrap_or_default().to_owned();
        name.push(format!("-{number}.json"));
        file.set_file_name(name);
    }
}

/// Gives a file another name and says so, unless it is empty or holds this run.
fn move_aside(path: &Path, run: &Value) -> std::io::Result<()> {
    if !path.metadata().is_ok_and(|found| found.is_file() && found.len() > 0) {
        return Ok(());
    }
    let former = held(path);
    if former.as_ref() != Some(run) {
        let kept = claim(&path.with_extension("old.json"), former.as_ref())?;
        std::fs::rename(path, &kept)?;
        eprintln!("model: {} gets the new run; what it held is now in {}", path.display(), kept.display());
    }
    Ok(())
}

fn cannot_write(path: &Path, error: &std::io::Error) -> Failure {
    Failure::new(Exit::Runtime, format!("cannot write to {}: {error}; choose another place", path.display()))
}

/// Makes sure that a report can be written, before the long work begins.
///
/// # Errors
/// If nothing can be written there.
pub(crate) fn prepare_report(directory: Option<&Path>) -> Result<(), Failure> {
    directory.map_or(Ok(()), |directory| Place::Directory(directory.into()).probe())
}

/// Writes a report and prints its path.
///
/// # Errors
/// If it cannot be written.
pub(crate) fn write_report(directory: &Path, name: &str, page: &str) -> Result<(), Failure> {
    write_quietly(directory, name, page)?;
    eprintln!("The report is {}", directory.join(name).display());
    Ok(())
}

/// Writes one of a report's files without printing its path.
///
/// # Errors
/// If it cannot be written.
pub(crate) fn write_quietly(directory: &Path, name: &str, text: &str) -> Result<(), Failure> {
    let file = directory.join(name);
    std::fs::write(&file, text).map_err(|error| cannot_write(&file, &error))
}

/// The user's cache by the XDG rules, or the system's directory for temporary files.
fn cache() -> PathBuf {
    let absolute = |name: &str| std::env::var_os(name).map(PathBuf::from).filter(|path| path.is_absolute());
    let home = || absolute("HOME").map(|home| home.join(".cache"));
    let cache = absolute("XDG_CACHE_HOME").or_else(home).unwrap_or_else(std::env::temp_dir);
    cache.join("leasehold").join("counterexamples")
}
