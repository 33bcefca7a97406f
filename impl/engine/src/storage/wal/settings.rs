//! A file that stores the settings a log's data was written with. Every later start is checked against it.
//!
//! Running servers [compare](Settings) their settings. That does not help if all are stopped, reconfigured and restarted: they
//! then agree, but new quorums need not intersect the old ones.
//!
//! The file is written before the first record that [depends on settings](Settings::affect), and so before any vote is sent. Until
//! then, a misconfigured server can still be corrected.

use std::io;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use spec::Record;

use super::directory::read_note;
use super::error::LogError;
use super::file::{self, DataFile};
use super::segment::sync_directory;
use crate::handlers::payload::Payload;
use crate::support::error::{Error, ErrorKind};
use crate::wire::settings::Settings;

const FILE: &str = "settings";
/// In directories that predate the settings file: the number of groups, unless it was 1.
const GROUPS_FILE: &str = "groups";

/// Why a server must not be started with these settings on this data. Nothing was changed.
#[derive(Debug, thiserror::Error)]
pub enum SettingsError {
    /// The data was written with other settings.
    #[error("{}: {}", path.display(), made_with.refusal(*wanted))]
    Changed {
        /// The data directory.
        path: PathBuf,
        /// The settings that the data was written with.
        made_with: Settings,
        /// The configured settings.
        wanted: Settings,
    },
    /// The file does not hold settings.
    #[error(
        "{}: damaged, so the data's original settings are unknown. Copy the file of the same name from another server's \
         data directory: it is the same at all servers",
        .0.display()
    )]
    Damaged(PathBuf),
    /// The disk failed.
    #[error(transparent)]
    Disk(#[from] LogError),
}

/// Checks `wanted` against the settings that the data in `dir`, with these `records`, was written with. If none are stored yet,
/// assumes that they were `wanted`.
///
/// # Errors
/// If the settings differ, or the disk fails.
pub fn check_settings(
    dir: &Path,
    wanted: Settings,
    records: &[(u16, Record<Payload>)],
) -> Result<(), SettingsError> {
    let noted = noted(dir)?;
    let made_with = match noted {
        Some(noted) => noted,
        None if records.iter().any(|(_, record)| Settings::affect(record)) => {
            let groups = read(&dir.join(GROUPS_FILE), |text| text.trim().parse().ok())?;
            Settings { groups: groups.unwrap_or(1), ..wanted }
        }
        None => return Ok(()),
    };
    if made_with != wanted {
        return Err(SettingsError::Changed { path: dir.to_owned(), made_with, wanted });
    }
    Ok(note(dir, wanted)?)
}

/// The settings stored in `dir`, if any.
///
/// # Errors
/// If the file is damaged, or the disk fails.
pub fn noted(dir: &Path) -> Result<Option<Settings>, SettingsError> {
    read(&dir.join(FILE), |text| toml::from_str(text).ok())
}

/// Reads and parses a file; none if it does not exist.
fn read<T>(path: &Path, parse: impl Fn(&str) -> Option<T>) -> Result<Option<T>, SettingsError> {
    let damaged = || SettingsError::Damaged(path.to_owned());
    match read_note(path) {
        Ok(text) => parse(&text).map(Some).ok_or_else(damaged),
        Err(error) if error.kind() == io::ErrorKind::InvalidData => Err(damaged()),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(LogError::disk(path, 0, "read the file")(error).into()),
    }
}

/// Durably stores the settings for `dir`.
pub(super) fn note(dir: &Path, settings: Settings) -> Result<(), LogError> {
    write(dir, FILE, &toml::to_string(&settings).expect("settings are a table of numbers"))
}

/// Durably writes a small file. Uses a temporary one, so that a crash leaves all or nothing.
///
/// # Errors
/// If the disk fails or is full.
pub fn write(dir: &Path, name: &str, text: &str) -> Result<(), LogError> {
    let (path, beside) = (dir.join(name), dir.join(name).with_extension("new"));
    if read_note(&path).is_ok_and(|there| there == text) {
        return sync_directory(dir); // Its writer may have died before syncing the directory.
    }
    let file = DataFile::create(beside.clone()).map_err(LogError::room(&beside, 0, "create the file"))?;
    file.write_all_at(text.as_bytes(), 0).map_err(LogError::room(&beside, 0, "write"))?;
    file.sync().map_err(LogError::room(&beside, 0, "sync what was written"))?;
    file::rename(&beside, &path).map_err(LogError::disk(&path, 0, "rename the file into place"))?;
    sync_directory(dir)
}

impl From<SettingsError> for Error {
    fn from(error: SettingsError) -> Self {
        let kind = match &error {
            SettingsError::Changed { .. } => ErrorKind::Invalid,
            SettingsError::Damaged(_) => ErrorKind::DamagedData,
            SettingsError::Disk(error) => error.kind(),
        };
        Self::new(kind, error)
    }
}

#[cfg(test)]
mod tests {
    use std::{assert_matches, fs};

    use spec::Slot;

    use super::*;

    #[test]
    fn a_directory_of_before_settings_were_noted_keeps_its_number_of_groups() {
        let dir = tempfile::tempdir().unwrap();
        let settings =
            |groups| Settings { servers: 3, phase1_quorum: 2, phase2_quorum: 2, groups, sessions: 9 };
        let records = [(0, Record::Committed(Slot(1)))];
        assert!(check_settings(dir.path(), settings(7), &[]).is_ok(), "there is no data yet");
        assert!(
            check_settings(dir.path(), settings(5), &records).is_err(),
            "one group, if nothing says more"
        );
        fs::write(dir.path().join(GROUPS_FILE), "5\n").unwrap();
        let error = check_settings(dir.path(), settings(1), &records).unwrap_err();
        assert_matches!(error, SettingsError::Changed { made_with, .. } if made_with == settings(5),
            "{error}");
        check_settings(dir.path(), settings(5), &records).unwrap();
        assert!(dir.path().join(FILE).exists());
    }
}
