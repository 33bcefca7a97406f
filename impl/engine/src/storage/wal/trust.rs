//! The file `trust` of a server that is stopped.

use std::path::Path;

use spec::Slot;
use spec::internal::apply::Trust;

use super::error::LogError;
use super::lineage::{TRUST_FILE, read_trust};
use super::snapshots::{self, snapshot_path, snapshots_in};
use super::{begin, lock, settings};
use crate::storage::identity::Identity;
use crate::storage::snapshot::Body;
use crate::storage::trusts::Trusts;

/// What a data directory says of its state machines.
#[must_use]
pub fn noted_trusts(dir: &Path) -> Trusts {
    read_trust(dir).map_or_else(Trusts::default, |text| Trusts::parse(&text))
}

/// Creates the log that replaces a lost one, with the file `trust` of the directory `former`.
///
/// # Errors
/// As [`Log::create`](super::Log::create).
pub fn create_with_trust(
    dir: &Path,
    identity: Identity,
    incarnation: u64,
    former: &Path,
) -> Result<(), LogError> {
    let text = read_trust(former);
    begin::create(dir, identity, incarnation, || {
        text.map_or(Ok(()), |it| settings::write(dir, TRUST_FILE, &it))
    })
}

/// Rewrites each record, given the last number of its group's latest snapshot. Returns whether any has changed. A cluster was founded
/// with so many `groups`.
///
/// # Errors
/// If a server has the directory open, or the disk fails.
pub fn change_trusts(
    dir: &Path,
    identity: Identity,
    groups: u16,
    change: impl Fn(Trust, Slot) -> Trust,
) -> Result<bool, LogError> {
    let _lock = lock::take(dir)?;
    let (trusts, snapshots) = (noted_trusts(dir), snapshots_in(dir)?);
    let number = |&(group, slot): &(u16, Slot)| {
        let body = snapshots::open(&snapshot_path(dir, group, slot), identity, group, slot);
        body.and_then(Body::verify).map_or(slot, |snapshot| snapshot.head.number())
    };
    let latest = |group| snapshots.iter().rfind(|it| Some(it.0) == group).map_or(Slot::NONE, number);
    let groups = || (0..groups).chain(snapshots.iter().map(|it| it.0));
    let text = trusts.changed(groups(), |group, trust| change(trust, latest(group)));
    if text == trusts.changed(groups(), |_, trust| trust) {
        return Ok(false);
    }
    settings::write(dir, TRUST_FILE, &text).map(|()| true)
}
