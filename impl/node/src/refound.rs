//! Salvages the data of a cluster that has permanently lost its majority.
//!
//! Without a majority it is unknown which of the last updates were acknowledged, and the membership cannot change: a forced
//! change would create a second history under the same name. So a new cluster is started from the survivors' disks. It takes the
//! longest prefix that any of them knows to be committed, then for each later slot the vote of the highest view, as a new leader
//! would. An acknowledged update is lost only if every disk that held it is lost; some unacknowledged ones may survive.

use std::fs;
use std::path::{Path, PathBuf};

use leasehold_engine::members::Foundation;
use leasehold_engine::payload::Payload;
use leasehold_engine::settings::Settings;
use leasehold_engine::state_machine::{NotASnapshot, StateMachine};
use leasehold_engine::storage::checkpoint;
use leasehold_engine::storage::snapshot::{self, Content};
use leasehold_engine::storage::wal::{self, Examination, Identity, LogError, SettingsError, examine};
use spec::{
    Command, Config, Delivery, Durable, Effect, Effects, LocalTime, Paxos, Record, Replica, ServerId, Slot,
    Span,
};
use thiserror::Error;

/// Why the disks cannot be used. Nothing was changed.
#[derive(Debug, Error)]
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
        "{} belongs to {theirs}, and {} to {ours}: give directories of different servers in one cluster",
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
        "group {0}: no server has an intact snapshot and the log that follows it. `leasehold doctor` says what is damaged"
    )]
    NoStart(u16),
    /// The state machine rejects a snapshot.
    #[error(transparent)]
    State(#[from] NotASnapshot),
}

/// The disks of the servers that are left.
#[derive(Debug)]
pub struct Survivors {
    disks: Vec<(Identity, Examination)>,
    settings: Settings,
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
            if let Some((first, _)) =
                disks.iter().find(|(it, _)| it.cluster != identity.cluster || *it == identity)
            {
                let (first, ours) = (directories[0].clone(), *first);
                return Err(RefoundError::Apart { first, ours, other: directory.clone(), theirs: identity });
            }
            settings = settings.or(wal::noted_settings(directory)?);
            disks.push((identity, found));
        }
        Ok(Self { disks, settings: settings.ok_or(RefoundError::Empty)? })
    }

    /// How many groups the cluster had.
    #[must_use]
    pub fn groups(&self) -> u16 {
        self.settings.groups
    }

    /// Whether any disk has data of a group, which may have been hosted only on other servers.
    #[must_use]
    pub fn have(&self, group: u16) -> bool {
        self.disks.iter().any(|(identity, found)| {
            let records = records_of(found, group);
            !records.is_empty() && checkpoint::find_tombstone(&records, ServerId(identity.server)).is_none()
        })
    }

    /// Rebuilds a group's state in an empty machine. A group that was founded at run time needs its `foundation`.
    ///
    /// # Errors
    /// If there is no usable state to start from.
    pub fn group<S: StateMachine>(
        &self,
        group: u16,
        foundation: Option<&Foundation>,
        mut machine: S,
    ) -> Result<Left<S>, RefoundError> {
        let founded = foundation.map(|foundation| checkpoint::founded(foundation, &machine));
        let starts =
            self.disks.iter().filter_map(|(identity, found)| start(*identity, found, group, &founded));
        let starts: Vec<_> = starts.collect();
        let best = starts.iter().max_by_key(|(durable, _)| durable.history.committed());
        let (durable, content) = best.ok_or(RefoundError::NoStart(group))?;
        let (mut durable, certain) = (durable.clone(), durable.history.committed());
        let last =
            starts.iter().map(|(durable, _)| durable.history.last()).max().unwrap_or(certain).max(certain);
        for slot in (certain.0 + 1..=last.0).map(Slot) {
            // A hole is filled as a new leader would.
            let command = vote(&starts, slot).unwrap_or(Command::NoOp);
            durable.apply(Record::Learnt { slot, command });
        }
        for delivery in deliveries(durable, &self.settings) {
            match (delivery, content) {
                (Delivery::Restore(_), Some(content)) => machine.restore(&content.state.0)?,
                (Delivery::Apply { slot, value, .. }, _) => _ = machine.apply(slot, &value.0),
                _ => {}
            }
        }
        Ok(Left { machine, certain, last })
    }
}

type Start = (Durable<Payload>, Option<Content>);

/// A group's state on one disk, starting from its newest intact snapshot.
fn start(identity: Identity, found: &Examination, group: u16, founded: &Option<Content>) -> Option<Start> {
    let records = records_of(found, group);
    let snapshots = found.snapshots.iter().rev().filter(|it| it.group == group);
    let contents = snapshots.filter_map(|it| read(identity, group, it.slot, &it.path));
    let mut starts = contents.map(Some).chain([founded.clone()]).filter_map(|content| {
        let protocol = content.as_ref().map(|content| content.protocol.clone());
        Some((checkpoint::replay(protocol, &records)?, content))
    });
    starts.next()
}

fn records_of(found: &Examination, group: u16) -> Vec<Record<Payload>> {
    found.records.iter().filter(|(of, _)| *of == group).map(|(_, record)| record.clone()).collect()
}

fn read(identity: Identity, group: u16, slot: Slot, path: &Path) -> Option<Content> {
    snapshot::read(identity, group, slot, &fs::read(path).ok()?).ok()
}

/// The command that a new leader would propose for a slot, given these disks.
fn vote(starts: &[Start], slot: Slot) -> Option<Command<Payload>> {
    let entries = starts.iter().filter_map(|(durable, _)| durable.history.entry(slot));
    entries.max_by_key(|entry| (entry.committed, entry.view)).map(|entry| entry.command.clone())
}

/// The deliveries that the handlers emit when they start from `durable`.
fn deliveries(durable: Durable<Payload>, settings: &Settings) -> Vec<Delivery<Payload>> {
    // A non-member with no duties: it only applies the history.
    let mut config = Config::new(ServerId(settings.servers), settings.servers, Span::ZERO);
    (config.joins, config.sessions_max) = (true, usize::try_from(settings.sessions).unwrap_or(usize::MAX));
    let mut effects = Effects::new();
    let started = Replica::start(config, Paxos, durable, LocalTime(0), &mut effects);
    assert!(started.is_ok(), "{:?}", started.err());
    let deliveries = effects.drain().filter_map(|effect| match effect {
        Effect::Deliver(delivery) => Some(delivery),
        _ => None,
    });
    deliveries.collect()
}
