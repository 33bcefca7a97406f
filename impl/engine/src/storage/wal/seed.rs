//! Creates a founder's log that begins with a snapshot of each group, in place of empty states.

use std::path::Path;

use spec::{Record, Slot};

use super::backup::head;
use super::directory::own_files;
use super::error::LogError;
use super::snapshots::{self, DataDir};
use super::{Log, begin, file, lineage, settings};
use crate::state_machine::Frozen;
use crate::storage::identity::Identity;
use crate::wire::settings::Settings;

/// What all founders of a cluster begin with.
pub struct Seed {
    /// The cluster's settings.
    pub settings: Settings,
    /// Its lineage, which no first slot will give it.
    pub lineage: u64,
    /// Each group's last slot and state.
    pub groups: Vec<(Slot, Frozen)>,
}

impl Seed {
    /// Writes the groups' states, calls `prepare`, and creates the log last, so that no server starts from a part of the states.
    ///
    /// # Errors
    /// As [`Log::create`], and if a state cannot be written.
    pub fn create_log(
        self,
        dir: &Path,
        identity: Identity,
        prepare: impl FnOnce() -> Result<(), LogError>,
    ) -> Result<(), LogError> {
        let directory = DataDir { dir: dir.to_owned(), identity };
        let slots: Vec<_> = (0..).zip(self.groups.iter().map(|(slot, _)| *slot)).collect();
        begin::create(dir, identity, 0, || {
            let write =
                |(group, (slot, state))| snapshots::write_frozen(&directory, group, &head(slot), state);
            let written = (0..).zip(self.groups).try_for_each(write).and_then(|()| {
                lineage::note(dir, self.lineage)?;
                prepare()?;
                settings::note(dir, self.settings)
            });
            if written.is_err() {
                // They would stand in the way of another attempt.
                own_files(dir).iter().flatten().for_each(|path| _ = file::remove(path));
            }
            written
        })?;
        // If a file is damaged before the first start, only its record tells the server that its state is not empty.
        let (mut log, _) = Log::open(dir, identity)?;
        slots.iter().for_each(|&(group, slot)| log.append(group, &Record::Snapshot(head(slot).protocol)));
        log.sync()
    }
}
