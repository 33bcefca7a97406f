//! Gets a state machine's data back: a backup from a running node or from the disks that are left, and a new cluster from it.
//!
//! | to | call |
//! | --- | --- |
//! | back up a running cluster | [`Node::back_up`](crate::node::Node::back_up) |
//! | make a backup after a majority is lost for good | [`salvage`] |
//! | found a new cluster from either | [`restore`] at each founder, in place of [`data::init`] |
//!
//! The machine must take [snapshots](StateMachine::snapshot). `examples/ledger.rs` in the repository uses all three calls.
//!
//! Sessions are not restored. [`salvage`] reads the logs and snapshots into memory, and [`restore`] holds three copies of a merged state.

mod error;
mod source;

use std::any::TypeId;
use std::path::{Path, PathBuf};

use leasehold_engine::state_machine::{Frozen, StateMachine};
use leasehold_engine::storage::wal::{Backup, Seed};
use leasehold_engine::support::error::Error;
use leasehold_store::kv::GROUPS_MAX;
use spec::Slot;
use spec::internal::lineage;
use spec::internal::salvage::restored_slot;

use crate::config::NodeConfig;
use crate::data;
use crate::kind::{Kind, Program};
use crate::merged;
use crate::refound::{RefoundError, Survivors};
use error::BackupError;
pub(crate) use source::Source;

/// Initialises the data directory of a new cluster's founder from a backup. Call it for **every** founder, with the same file, and
/// start them as usual.
///
/// The new cluster needs another `cluster` id, and may have any members. It has the backup's number of groups, unless they are
/// merged. Its slots begin 2⁴⁰ above the backup's, and so above those that the old cluster used afterwards. Make a new backup before
/// clients connect: a second restore of the same file would use the same slots again.
///
/// # Errors
/// If the file is no whole backup or does not fit the configuration, which is checked before anything is written; and as
/// [`data::init`]. If the process dies meanwhile, remove the directory and call this again.
pub fn restore(config: &NodeConfig, from: impl AsRef<Path>) -> Result<(), Error> {
    let path = from.as_ref();
    let joins = config.protocol()?.joins;
    let (backup, sum) = Backup::open(path).map_err(BackupError::file(path))?;
    let unfit = |why| BackupError::Unfit { path: path.into(), why };
    let kind = check_fit(&backup, config, joins).map_err(unfit)?;
    let mut groups = Vec::new();
    for (slot, state) in backup.parts {
        let slot = restored_slot(slot).ok_or_else(|| unfit("its slots are used up".into()))?;
        if kind == Kind::Merged {
            let mut snapshot = Vec::new();
            state(&mut snapshot).map_err(BackupError::file(path))?;
            let states = merged::initial_states(config.groups, slot.0, &snapshot);
            groups.extend(states.into_iter().map(|state| (slot, frozen(state))));
        } else {
            groups.push((slot, state));
        }
    }
    let seed = Seed { settings: config.settings(), lineage: lineage::of_backup(sum), groups };
    let created = seed.create_log(&config.data, data::identity(config), || kind.note(&config.data));
    Ok(created?)
}

/// The backup's kind, or why this server cannot begin with it.
fn check_fit(backup: &Backup, config: &NodeConfig, joins: bool) -> Result<Kind, String> {
    let kind = Kind::ALL.into_iter().find(|&kind| kind as u8 == backup.kind);
    let kind =
        kind.ok_or("a later release wrote it, for a kind of state machine that this one does not know")?;
    let (parts, groups) = (backup.parts.len(), config.groups);
    if joins {
        Err(format!(
            "server {} is no founder. Initialise it as usual, and add it to the new cluster",
            config.server
        ))
    } else if backup.cluster == config.cluster {
        Err("the configuration has the old cluster's id, whose servers and clients would mix with the new. Configure \
             another `cluster` id".into())
    } else if !(1..=GROUPS_MAX).contains(&groups) {
        Err(crate::config::too_many_groups(groups))
    } else if parts != if kind == Kind::Merged { 1 } else { groups.into() } {
        Err(format!("it was made with groups = {parts}, and the configuration has groups = {groups}"))
    } else {
        Ok(kind)
    }
}

/// What can be said of a salvaged backup. In any case it may have updates that were never acknowledged.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
#[must_use = "acknowledged updates may be missing"]
pub struct Salvaged {
    /// Whether every quorum had one of these disks, so that no acknowledged update is missing. Otherwise some of the last may be,
    /// even if later ones are there.
    pub is_complete: bool,
}

/// Writes a backup from the data directories of **all** surviving servers, and does not change them. Stop those servers first, and
/// never start them again once the new cluster runs.
///
/// `machine` makes a group's empty state machine; for merged groups it is called once. The logs are applied to it, so a machine that
/// took no snapshots can be given them now. One with its own disk needs an empty scratch database.
///
/// # Errors
/// If a directory is in use, or of another cluster or kind of machine; if nothing usable is left of a group; or as
/// [`Node::back_up`](crate::node::Node::back_up).
pub fn salvage<S: StateMachine + 'static>(
    directories: &[PathBuf],
    mut machine: impl FnMut(u16) -> S,
    to: impl AsRef<Path>,
) -> Result<Salvaged, Error> {
    let survivors = Survivors::read(directories)?;
    let mut empty = |group| {
        Some(machine(group))
            .filter(|machine| machine.applied().is_none_or(|slot| slot == Slot::NONE))
            .ok_or(BackupError::NotEmpty)
    };
    let (first, groups) = (empty(0)?, survivors.groups());
    let is_merged = survivors.kinds().any(|kind| kind == Kind::Merged);
    let program = if is_merged { Program::Merged } else { Program::of(&first, TypeId::of::<S>()) };
    survivors.check_kind(program)?;
    let kind = program.kind();
    if kind == Kind::Store && groups > 1 {
        return Err(BackupError::SplitStore.into());
    }
    if let Some(group) = (0..groups).find(|&group| !survivors.have(group)) {
        return Err(RefoundError::NoStart(group).into());
    }

    // The machines outlive the write: a frozen state may read from its machine's database.
    let (mut machines, mut is_complete) = (Vec::new(), true);
    if is_merged {
        let (machine, applied) = merged::salvage(groups, first, |group, stream| {
            survivors.rebuild(group, None, stream).map(|(_, has_quorum)| is_complete &= has_quorum)
        })?;
        machines.push((Slot(applied), machine));
    } else {
        for (group, machine) in (0..).zip([Ok(first)].into_iter().chain((1..groups).map(empty))) {
            let (left, has_quorum) = survivors.rebuild(group, None, machine?)?;
            if left.machine.extension().is_some_and(|it| !it.founded_groups().is_empty()) {
                return Err(BackupError::SplitStore.into());
            }
            is_complete &= has_quorum;
            machines.push((left.last, left.machine));
        }
    }
    let parts =
        machines.iter().map(|(slot, it)| Some((*slot, it.freeze().or_else(|| it.snapshot().map(frozen))?)));
    let parts = parts.collect::<Option<_>>().ok_or(BackupError::NoSnapshots)?;
    let cluster = survivors.cluster().ok_or(RefoundError::Empty)?;
    Backup { cluster, kind: kind as u8, parts }.write(to.as_ref()).map_err(BackupError::file(to.as_ref()))?;
    Ok(Salvaged { is_complete })
}

fn frozen(state: Vec<u8>) -> Frozen {
    Box::new(move |out| out.write_all(&state))
}
