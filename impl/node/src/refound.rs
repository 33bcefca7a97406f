//! Salvages the data of a cluster that has permanently lost its majority.
//!
//! Without a majority it is unknown which of the last updates were acknowledged, and the membership cannot change: a forced
//! change would create a second history under the same name. So a new cluster is started from the survivors' disks. It takes the
//! longest prefix that any of them knows to be committed, then for each later slot the vote of the highest view, as a new leader
//! would. An acknowledged update is lost only if every disk that held it is lost; some unacknowledged ones may survive.

mod store;

use std::fs;
use std::path::{Path, PathBuf};

use leasehold_engine::handlers::bundle;
use leasehold_engine::handlers::payload::Payload;
use leasehold_engine::host::is_marker;
use leasehold_engine::state_machine::{NotASnapshot, StateMachine};
use leasehold_engine::storage::checkpoint;
use leasehold_engine::storage::snapshot::{self, Content};
use leasehold_engine::storage::wal::{
    self, Examination, Identity, LogError, SettingsError, examine, noted_trusts,
};
use leasehold_engine::support::error::{Error, ErrorKind};
use leasehold_engine::wire::members::InitialEpoch;
use leasehold_engine::wire::settings::Settings;
use spec::internal::apply::Trust;
use spec::internal::lineage::are_apart;
use spec::internal::salvage::{self, Founding, Salvaged};
use spec::{Delivery, Incarnation, Record, ServerId, Slot};
pub use store::{GroupSalvage, Salvage};

use crate::kind::{Kind, Program};

/// Why the disks cannot be used. Nothing was changed.
#[derive(Debug, thiserror::Error)]
pub enum RefoundError {
    /// A directory cannot be read.
    #[error(transparent)]
    Log(#[from] LogError),
    /// A directory's settings cannot be read.
    #[error(transparent)]
    Settings(#[from] SettingsError),
    /// A server is still running: its later writes would be missed.
    #[error("{}: a server has it open. First stop all surviving servers for good", .0.display())]
    Open(PathBuf),
    /// The directories are not from different servers of one cluster.
    #[error(
        "{} belongs to {theirs}, and {} to {ours}: give directories of different servers in one cluster. \
         An earlier cluster with the same id has another number in its file `lineage`",
        .other.display(), .first.display()
    )]
    Apart {
        /// One directory.
        first: PathBuf,
        /// Its identity.
        ours: Identity,
        /// The conflicting directory.
        other: PathBuf,
        /// Its identity.
        theirs: Identity,
    },
    /// No directory holds an update.
    #[error("these directories hold no data")]
    Empty,
    /// No intact snapshot matches the logs.
    #[error(
        "group {0}: no server has an intact snapshot and the log that follows it. `leasehold doctor` says what is damaged. \
         A snapshot that was disputed or outvoted counts only after `leasehold resolve`"
    )]
    NoStart(u16),
    /// The state machine rejects a snapshot, or the data belongs to another kind of state machine.
    #[error(transparent)]
    State(#[from] NotASnapshot),
}

/// The disks of the servers that are left.
#[derive(Debug)]
pub struct Survivors {
    disks: Vec<Disk>,
    settings: Settings,
    /// Where the disks were read from, if from files.
    directories: Vec<(PathBuf, Identity)>,
}

/// What one server's disk holds.
#[derive(Debug)]
pub struct Disk {
    server: ServerId,
    records: Vec<(u16, Record<Payload>)>,
    /// Each with its group, oldest first.
    snapshots: Vec<(u16, Snapshot)>,
    /// False if its log could not be read to the end, or is as empty as `init` leaves it.
    is_whole: bool,
    incarnation: Incarnation,
}

#[derive(Debug)]
enum Snapshot {
    /// Read only if it is needed.
    File(Identity, Slot, PathBuf, Box<Trust>),
    Read(Box<Content>),
}

impl Disk {
    /// A disk with these records and intact snapshots, each with its group.
    #[must_use]
    pub fn new(
        server: ServerId,
        records: Vec<(u16, Record<Payload>)>,
        mut snapshots: Vec<(u16, Content)>,
    ) -> Self {
        snapshots.sort_by_key(|(_, content)| content.slot());
        let snapshots = snapshots.into_iter().map(|(group, content)| (group, Snapshot::Read(content.into())));
        Self { server, records, snapshots: snapshots.collect(), is_whole: true, incarnation: 0 }
    }

    /// Says which of its server's disks this is. One that replaces a lost disk has no votes until its records show a recovery.
    #[must_use]
    pub fn of_incarnation(self, incarnation: Incarnation) -> Self {
        Self { incarnation, ..self }
    }

    fn examined(directory: &Path, identity: Identity, found: Examination) -> Self {
        let trusts = noted_trusts(directory);
        let snapshots = found.snapshots.into_iter();
        let snapshots = snapshots.map(|snapshot| {
            (
                snapshot.group,
                Snapshot::File(
                    identity,
                    snapshot.slot,
                    snapshot.path,
                    trusts.get(Some(snapshot.group)).into(),
                ),
            )
        });
        let (server, is_whole) =
            (ServerId(identity.server), found.problem.is_none() && !found.records.is_empty());
        let incarnation = found.incarnation;
        Self { server, records: found.records, snapshots: snapshots.collect(), is_whole, incarnation }
    }

    fn records_of(&self, group: u16) -> Vec<Record<Payload>> {
        self.records.iter().filter(|(of, _)| *of == group).map(|(_, record)| record.clone()).collect()
    }

    /// A group's state on this disk, starting from its newest intact snapshot.
    fn start(
        &self,
        group: u16,
        initial_epoch: Option<&InitialEpoch>,
        founded: Option<&Content>,
    ) -> Option<(salvage::Disk<Payload>, Option<Content>)> {
        let mut records = initial_epoch.map_or_else(Vec::new, |it| it.records(self.server));
        records.extend(self.records_of(group));
        let snapshots = self.snapshots.iter().rev().filter(|(of, _)| *of == group);
        let contents = snapshots.filter_map(|(_, snapshot)| match snapshot {
            Snapshot::File(identity, slot, path, trust) => {
                let content = snapshot::read(*identity, group, *slot, &fs::read(path).ok()?).ok();
                content.filter(|content| trust.vouches_for(content.number()))
            }
            Snapshot::Read(content) => Some(Content::clone(content)),
        });
        contents.map(Some).chain([founded.cloned()]).find_map(|content| {
            let protocol = content.as_ref().map(|content| content.protocol.clone());
            let Self { server, incarnation, is_whole, .. } = *self;
            let durable = checkpoint::replay(protocol, &records)?;
            Some((salvage::Disk { server, incarnation, is_whole, durable }, content))
        })
    }
}

/// The salvaged state of a group.
#[derive(Debug)]
pub struct Left<S> {
    /// Its state.
    pub machine: S,
    /// The last slot that is known to be committed.
    pub certain: Slot,
    /// The last slot. Those after `certain` come from votes, and may never have been acknowledged.
    pub last: Slot,
}

impl Survivors {
    /// Reads the data directories of all servers that are left, and changes nothing.
    ///
    /// # Errors
    /// If one cannot be read, is in use, or does not belong to the others.
    pub fn read(directories: &[PathBuf]) -> Result<Self, RefoundError> {
        let (mut disks, mut settings) = (Vec::<(Identity, Examination)>::new(), None);
        for directory in directories {
            let found = examine(directory)?;
            if found.holder.is_some() {
                return Err(RefoundError::Open(directory.clone()));
            }
            let Some(identity) = found.identity else {
                return Err(found.problem.map_or(RefoundError::Empty, RefoundError::Log));
            };
            let lineage = wal::noted_lineage(directory);
            let is_apart = |(first, (ours, _)): &(&PathBuf, &(Identity, _))| {
                let is_earlier = are_apart(wal::noted_lineage(first), lineage);
                ours.cluster != identity.cluster || *ours == identity || is_earlier
            };
            if let Some((first, &(ours, _))) = directories.iter().zip(&disks).find(is_apart) {
                let first = first.clone();
                return Err(RefoundError::Apart { first, ours, other: directory.clone(), theirs: identity });
            }
            settings = settings.or(wal::noted_settings(directory)?);
            disks.push((identity, found));
        }
        let identities: Vec<_> = disks.iter().map(|(identity, _)| *identity).collect();
        let disks =
            directories.iter().zip(disks).map(|(at, (identity, found))| Disk::examined(at, identity, found));
        let directories = directories.iter().cloned().zip(identities).collect();
        Ok(Self { disks: disks.collect(), settings: settings.ok_or(RefoundError::Empty)?, directories })
    }

    /// The disks of different servers in one cluster, which was founded with these settings.
    #[must_use]
    pub fn of(settings: Settings, disks: Vec<Disk>) -> Self {
        Self { disks, settings, directories: Vec::new() }
    }

    pub(crate) fn cluster(&self) -> Option<u64> {
        self.directories.first().map(|(_, identity)| identity.cluster)
    }

    /// What the directories seem to belong to.
    pub(crate) fn kinds(&self) -> impl Iterator<Item = Kind> {
        self.directories.iter().filter_map(|(directory, identity)| Kind::likeliest(directory, *identity))
    }

    /// Fails if a directory belongs to another kind of program, whose updates this one would skip or misread.
    pub(crate) fn check_kind(&self, program: Program<'_>) -> Result<(), RefoundError> {
        for (directory, identity) in &self.directories {
            program.check(directory, *identity).map_err(|found| {
                let advice = match found {
                    Kind::Store => "Salvage it with `leasehold refound`",
                    _ => "Have the program that wrote it call `backup::salvage`",
                };
                NotASnapshot(program.refusal(directory, found, advice))
            })?;
        }
        Ok(())
    }

    /// How many groups the cluster had.
    #[must_use]
    pub fn groups(&self) -> u16 {
        self.settings.groups
    }

    /// Whether any disk has data of a group, which may have been hosted only on other servers.
    #[must_use]
    pub fn have(&self, group: u16) -> bool {
        self.disks.iter().any(|disk| {
            let records = disk.records_of(group);
            !records.is_empty() && checkpoint::find_tombstone(&records, disk.server).is_none()
        })
    }

    /// Rebuilds a group's state in an empty machine. A group that was founded at run time needs its `initial_epoch`.
    ///
    /// # Errors
    /// If there is no usable state to start from.
    pub fn group<S: StateMachine>(
        &self,
        group: u16,
        initial_epoch: Option<&InitialEpoch>,
        machine: S,
    ) -> Result<Left<S>, RefoundError> {
        self.rebuild(group, initial_epoch, machine).map(|(left, _)| left)
    }

    /// Like [`Self::group`]. Also returns whether the disks include one of every quorum that can have acknowledged an update.
    pub(crate) fn rebuild<S: StateMachine>(
        &self,
        group: u16,
        initial_epoch: Option<&InitialEpoch>,
        mut machine: S,
    ) -> Result<(Left<S>, bool), RefoundError> {
        let founded = initial_epoch.map(|initial_epoch| checkpoint::founded(initial_epoch, &machine));
        let (disks, contents): (Vec<_>, Vec<_>) =
            self.disks.iter().filter_map(|disk| disk.start(group, initial_epoch, founded.as_ref())).unzip();
        let Settings { servers, phase2_quorum, sessions, .. } = self.settings;
        let founding =
            Founding { servers, phase2_quorum, sessions_max: sessions.try_into().unwrap_or(usize::MAX) };
        let Salvaged { source, deliveries, certain, last, is_complete } =
            salvage::salvage(&disks, founding).ok_or(RefoundError::NoStart(group))?;
        for delivery in deliveries {
            match (delivery, &contents[source]) {
                (Delivery::Restore(_), Some(content)) => match machine.loader() {
                    Some(load) => machine.install(&mut *load(&mut &content.state.0[..])?)?,
                    None => machine.restore(&content.state.0)?,
                },
                (Delivery::Apply { slot, value, .. }, _) if !is_marker(&value.0) => {
                    let updates = (slot.0..).map(Slot).zip(bundle::updates(&value.0));
                    updates.for_each(|(number, update)| _ = machine.apply(number, update));
                }
                _ => {}
            }
        }
        Ok((Left { machine, certain, last }, is_complete))
    }
}

impl From<RefoundError> for Error {
    fn from(error: RefoundError) -> Self {
        let kind = match &error {
            RefoundError::Log(error) => error.kind(),
            _ => ErrorKind::Other,
        };
        Self::new(kind, error)
    }
}
