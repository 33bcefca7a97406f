//! What concerns the store as a whole: its quota, its revisions and its set of groups.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use leasehold_engine::support::error::Error;
use spec::Slot;
use spec::shard::{DIRECTORY, GroupId};

use super::commit::Prepared;
use super::{Directory, Groups, REMOVED, Router, TIMEOUT};
use crate::kv::control::{Control, Inquiry, Report};
use crate::kv::transaction::AHEAD_MAX;
use crate::kv::{Change, Prepare, Query, Reply, Usage};

impl<G: Groups> Router<G> {
    /// The size and quota of each group. One without partitions is left out if it does not answer.
    pub async fn usage(&self) -> Result<BTreeMap<GroupId, Usage>, Error> {
        self.learn().await?;
        let (mut usage, owners) = (BTreeMap::new(), self.read_directory(Directory::owners));
        for group in self.groups() {
            match self.report(group).await {
                Ok(report) => usage.extend(report.map(|report| (group, report.usage()))),
                Err(error) if group == DIRECTORY || owners.contains(&group) => return Err(error),
                Err(_) => {}
            }
        }
        Ok(usage)
    }

    /// None if the group was removed.
    pub(super) async fn report(&self, group: GroupId) -> Result<Option<Report>, Error> {
        match self.query(group, Inquiry::Report.encode()).await? {
            REMOVED => Ok(None),
            reply => Report::of(&reply).map(Some).ok_or_else(G::unexpected),
        }
    }

    /// Sets the quota in every group. Returns false, and changes nothing, if the store gets no first quota within the timeout.
    pub async fn set_quota(&self, bytes: u64) -> Result<bool, Error> {
        let mut waited = Duration::ZERO;
        let quota = loop {
            // The switch may be about to follow an upgrade.
            let (_, reply) = self.propose(DIRECTORY, Control::Set(bytes).encode()).await?;
            if reply != Reply::Malformed {
                break self
                    .report(DIRECTORY)
                    .await?
                    .and_then(|report| report.quota)
                    .ok_or_else(G::unexpected)?;
            }
            if self.rest(TIMEOUT / 4, &mut waited).await.is_err() {
                return Ok(false);
            }
        };
        // The groups' leaders would do this by themselves, a little later. That is soon enough for a group without keys.
        for group in self.other_owners().await? {
            self.propose(group, Control::Adopt(quota).encode()).await?;
        }
        Ok(true)
    }

    /// The groups that have partitions now, except the directory.
    async fn other_owners(&self) -> Result<BTreeSet<GroupId>, Error> {
        self.learn().await?;
        Ok(&self.read_directory(Directory::owners) - &[DIRECTORY].into())
    }

    /// Raises the revisions of all later changes above `at_least`.
    pub async fn raise_revisions(&self, at_least: Slot) -> Result<(), Error> {
        if at_least.0 >= AHEAD_MAX {
            return Err(G::unexpected());
        }
        // The directory goes first. It takes part in every move, so groups that get partitions later inherit its revisions.
        self.raise_group(DIRECTORY, at_least.next()).await?;
        for group in self.other_owners().await? {
            self.raise_group(group, at_least.next()).await?;
        }
        Ok(())
    }

    /// With a hold, like every freeze, so that transactions cannot starve it.
    async fn raise_group(&self, group: GroupId, above: Slot) -> Result<(), Error> {
        let hold = self.hold_all(group).await?;
        let raised = self.commit_bound(group, above).await;
        self.release(hold.map(|slot| (group, slot)).into_iter().collect()).await;
        raised
    }

    /// Commits a freeze with the bound that a move carries. Every release with groups applies that alike.
    async fn commit_bound(&self, group: GroupId, above: Slot) -> Result<(), Error> {
        let mut waited = Duration::ZERO;
        loop {
            match self.prepare(vec![(group, Prepare { above, freezes: true, ..Prepare::default() })]).await? {
                Ok(Prepared { id, .. }) if self.end(group, id, true, id.slot).await? => return Ok(()),
                Ok(_) => self.rest(TIMEOUT, &mut waited).await?, // A waiter has aborted it.
                Err((_, REMOVED)) => return Ok(()),
                Err((_, reply)) if self.heed(group, &reply, &mut waited).await? => {}
                Err(_) => return Err(G::unexpected()),
            }
        }
    }

    /// Founds a group with these members. Returns its number; none if all numbers are used.
    pub async fn found(&self, initial_epoch: Vec<u8>) -> Result<Option<GroupId>, Error> {
        loop {
            let group = self.read_directory(|directory| directory.groups);
            let is_founded =
                self.regroup(Change::Found { group, initial_epoch: initial_epoch.clone() }).await?;
            if is_founded || group == self.read_directory(|directory| directory.groups) {
                return Ok(is_founded.then_some(group));
            }
        }
    }

    /// Removes a group. Returns false, and changes nothing, if it has partitions or is getting some.
    pub async fn remove(&self, group: GroupId) -> Result<bool, Error> {
        if !self.regroup(Change::Close(group)).await? {
            return Ok(false);
        }
        // It coordinates nothing new, but other groups may still need its commit decisions.
        let (mut unfinished, mut waited) = (BTreeSet::new(), Duration::ZERO);
        loop {
            self.tend(group, &mut unfinished).await?;
            // Wait after the last check too, so that watchers can read the rest of the group's log.
            self.rest(TIMEOUT, &mut waited).await?;
            if unfinished.is_empty() {
                break;
            }
        }
        match self.query(group, Query::Directory.encode()).await? {
            Reply::Directory { version, .. } => self.regroup(Change::Remove { group, last: version }).await,
            REMOVED => Ok(true),
            _ => Err(G::unexpected()),
        }
    }

    /// Asks the directory to change which groups there are. Returns whether it did.
    async fn regroup(&self, change: Change) -> Result<bool, Error> {
        let (_, Reply::Decided(Some(is_done))) = self.propose(DIRECTORY, change.encode()).await? else {
            return Err(G::unexpected());
        };
        self.learn().await?;
        Ok(is_done)
    }
}
