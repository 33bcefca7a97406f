//! Routes each store request to its group, and drives cross-group operations by the rules of `spec::shard`.
//!
//! A single-group request costs no more than with only one group. Only denied requests are retried, since they changed nothing.

mod admin;
mod commit;
mod directory;
mod freeze;
mod listing;
mod moves;
mod reads;
mod resolve;
mod routes;
mod scan;

use std::collections::BTreeSet;
use std::future::Future;
use std::sync::{Arc, PoisonError, RwLock};
use std::time::Duration;

use leasehold_engine::support::error::{Error, ErrorKind};
use spec::Slot;
use spec::shard::{DIRECTORY, GroupId};

use super::control::Trailer;
use super::{Action, Change, Condition, Dialect, Entry, Outcome, Query, Reply, Step, partitions};
use crate::pending::Pending;
pub use commit::Prepared;
use directory::Directory;
pub use freeze::Frozen;
pub use listing::{Census, Listing};
pub use reads::{Moment, Unsteady};
pub use scan::Scan;

/// How long to wait before aborting a blocking transaction, beyond [`Groups::extra_wait`].
const TIMEOUT: Duration = Duration::from_secs(1);
/// Initial and maximum polling backoff.
const PAUSE: Duration = Duration::from_millis(1);
const PAUSE_MAX: Duration = Duration::from_millis(20);

/// Access to the groups, from a client or from a server that hosts them all. Requests are sent eagerly.
pub trait Groups: Clone + Send + Sync + 'static {
    /// Proposes a change. Resolves to its slot and the store's reply.
    fn propose(&self, group: GroupId, change: Vec<u8>) -> Pending<(Slot, Vec<u8>)>;
    fn read(&self, group: GroupId, query: Vec<u8>) -> Pending<Vec<u8>>;
    /// Asks any one replica, which needs no majority.
    fn read_any(&self, group: GroupId, query: Vec<u8>) -> Pending<Vec<u8>> {
        self.read(group, query)
    }
    fn pause(&self, length: Duration) -> impl Future<Output = ()> + Send;
    /// The caller's timeout.
    fn timeout(&self) -> Duration;
    /// How much longer a transaction may take than on a local network.
    fn extra_wait(&self) -> Duration {
        Duration::ZERO
    }

    /// The error for a timeout that changed nothing.
    fn late(&self) -> Error;
    /// The error for a reply that does not match the request.
    fn unexpected() -> Error;
}

/// Routes keys to groups. Clones share the cached directory.
#[derive(Clone, Debug)]
pub struct Router<G> {
    groups: G,
    directory: Arc<RwLock<Directory>>,
    dialect: Dialect,
    /// See [`Self::confined_to`].
    confined: Option<BTreeSet<GroupId>>,
}

impl<G> Router<G> {
    /// A router that initially assumes `initial_groups` groups.
    pub fn new(groups: G, initial_groups: u16) -> Self {
        let initial_groups = initial_groups.max(1);
        let directory = Directory { initial_groups, groups: initial_groups, ..Directory::default() };
        Self { groups, directory: Arc::new(RwLock::new(directory)), dialect: Dialect::Native, confined: None }
    }

    /// This router, set to interpret transactions in `dialect`.
    #[must_use]
    pub fn in_dialect(self, dialect: Dialect) -> Self {
        Self { dialect, ..self }
    }

    /// A router that shares this directory but accesses the groups through `groups`.
    pub fn with<H>(&self, groups: H) -> Router<H> {
        Router { groups, directory: Arc::clone(&self.directory), dialect: self.dialect, confined: None }
    }

    /// This router, confined to keys in `groups`. A request whose keys turn out to be elsewhere gets [`MOVED`]. A query does
    /// not wait for an overdue key, since it may join those of several callers.
    #[must_use]
    pub fn confined_to(self, groups: BTreeSet<GroupId>) -> Self {
        Self { confined: Some(groups), ..self }
    }

    fn admits(&self, group: GroupId) -> bool {
        self.confined.as_ref().is_none_or(|groups| groups.contains(&group))
    }

    /// The underlying access to the groups.
    pub fn reach(&self) -> &G {
        &self.groups
    }

    /// The known groups, excluding removed ones.
    pub fn groups(&self) -> BTreeSet<GroupId> {
        self.read_directory(|directory| {
            (0..directory.groups).filter(|group| !directory.removed.contains(group)).collect()
        })
    }

    /// Whether a group no longer accepts partitions.
    pub(crate) fn is_closed(&self, group: GroupId) -> bool {
        self.read_directory(|directory| directory.closed.contains(&group))
    }

    /// A key's group, according to the cached directory.
    pub fn group_of(&self, key: &[u8]) -> GroupId {
        self.read_directory(|directory| directory.group_of(key))
    }

    /// The group of these keys; none if they span several.
    pub fn only_group<'a>(&self, keys: impl IntoIterator<Item = &'a [u8]>) -> Option<GroupId> {
        self.read_directory(|directory| directory.only_group(keys))
    }

    /// [`Self::only_group`] for each list of steps. All are looked up in the same directory, so a key has one group throughout.
    pub fn group_of_each(&self, lists: &[&[Step]]) -> Vec<Option<GroupId>> {
        self.read_directory(|directory| {
            lists
                .iter()
                .map(|steps| directory.only_group(steps.iter().map(|step| step.key.as_slice())))
                .collect()
        })
    }

    /// The groups that have partitions, according to the cached directory.
    pub fn owners(&self) -> BTreeSet<GroupId> {
        self.read_directory(Directory::owners)
    }

    fn read_directory<T>(&self, read: impl FnOnce(&Directory) -> T) -> T {
        read(&self.directory.read().unwrap_or_else(PoisonError::into_inner))
    }
}

impl<G: Groups> Router<G> {
    /// Executes a change. Returns its revision and the store's reply. A cross-group change has no single revision: read its keys
    /// to get theirs. A change that the quota refuses gets [`OVER_QUOTA`].
    pub async fn change(&self, change: Change) -> Result<(Slot, Reply), Error> {
        let mut waited = Duration::ZERO;
        loop {
            let (group, slot, reply) = match (self.only_group(change.named()), &change) {
                (Some(group), _) if !self.admits(group) => return Ok((Slot::NONE, MOVED)),
                (None, Change::Transaction { guards, steps }) => self.transact(guards, steps).await?,
                (group, _) => {
                    let group = group.unwrap_or(DIRECTORY);
                    let (slot, reply) = self.propose(group, self.dialect.encode(&change)).await?;
                    (group, slot, reply)
                }
            };
            match reply {
                Reply::Revised { revision, outcomes } => return Ok((revision, Reply::Outcomes(outcomes))),
                reply if !self.heed(group, &reply, &mut waited).await? => return Ok((slot, reply)),
                _ => {}
            }
        }
    }

    /// Acts on a key if it has exactly one of these revisions. The reply is that to a transaction of one step.
    pub async fn change_at(
        &self,
        key: &[u8],
        revisions: &[Slot],
        action: Action,
    ) -> Result<(Slot, Reply), Error> {
        let Reply::Outcomes(outcomes) = self.ask(Query::Read(vec![Step::new(key, Action::Look)])).await?
        else {
            return Err(G::unexpected());
        };
        match outcomes[..] {
            // A key's revisions only rise, so one that is not above this later is still the same.
            [Outcome::Found(Entry { revision, .. })] if revisions.contains(&revision) => {
                let step = Step::new(key, action).only_if(Condition::UnchangedSince(revision));
                self.change(Change::steps(vec![step])).await
            }
            _ => Ok((Slot::NONE, Reply::Outcomes(vec![Outcome::Unmet]))),
        }
    }

    /// Corrects the lifetimes that a change's `Look` steps have found, which are as of the last tick, by reading those keys again.
    /// The outcome for a key that has changed since stays as it is, and so do all if the read fails.
    pub async fn refresh_lifetimes(&self, steps: &[Step], outcomes: &mut [Outcome]) {
        let mut found: Vec<_> = steps
            .iter()
            .zip(outcomes)
            .filter_map(|(step, outcome)| match outcome {
                Outcome::Found(entry) if step.action == Action::Look && entry.lives_ms.is_some() => {
                    Some((step, entry))
                }
                _ => None,
            })
            .collect();
        if found.is_empty() {
            return;
        }
        let looks = found.iter().map(|(step, _)| Step::new(step.key.clone(), Action::Look)).collect();
        let Ok(Reply::Outcomes(later)) = self.ask(Query::Read(looks)).await else { return };
        for ((_, entry), later) in found.iter_mut().zip(later) {
            match later {
                Outcome::Found(later) if later.revision == entry.revision => {
                    entry.lives_ms = entry.lives_ms.min(later.lives_ms.or(entry.lives_ms));
                }
                _ => {}
            }
        }
    }

    /// Refreshes the directory and returns the owner of each partition.
    pub async fn partitions(&self) -> Result<Vec<GroupId>, Error> {
        self.learn().await?;
        Ok(self.read_directory(|directory| {
            (0..partitions(directory.initial_groups)).map(|partition| directory.owner(partition)).collect()
        }))
    }

    /// Answers a query.
    pub async fn ask(&self, query: Query) -> Result<Reply, Error> {
        let mut waited = Duration::ZERO;
        let keys: Vec<&[u8]> = match &query {
            Query::Get { key } => vec![key],
            Query::Read(steps) => steps.iter().map(|step| step.key.as_slice()).collect(),
            Query::List { prefix, after } => {
                let scan = Scan { prefix: prefix.clone(), after: after.clone(), max: u32::MAX, values: true };
                let (entries, more, _) = self.scan(scan).await?;
                let entries = entries.into_iter().map(|(key, entry)| (key, entry.value)).collect();
                return Ok(Reply::Listed { entries, more });
            }
            Query::Scan { prefix, after, max, values } => {
                let (prefix, after) = (prefix.clone(), after.clone());
                let (entries, more, total) =
                    self.scan(Scan { prefix, after, max: *max, values: *values }).await?;
                return Ok(Reply::Scanned { entries, more, total });
            }
            _ => Vec::new(),
        };
        let encoded = query.encode();
        loop {
            let (group, reply) = match (self.only_group(keys.iter().copied()), &query) {
                (Some(group), _) if !self.admits(group) => return Ok(MOVED),
                (None, Query::Read(steps)) => self.read_across(steps, &mut waited).await?,
                (group, _) => {
                    let group = group.unwrap_or(DIRECTORY);
                    (group, self.query(group, encoded.clone()).await?)
                }
            };
            if !self.heed(group, &reply, &mut waited).await? {
                return Ok(reply);
            }
        }
    }

    async fn propose(&self, group: GroupId, change: Vec<u8>) -> Result<(Slot, Reply), Error> {
        decode_applied::<G>(self.groups.propose(group, change).await)
    }

    async fn query(&self, group: GroupId, query: Vec<u8>) -> Result<Reply, Error> {
        decode::<G>(self.groups.read(group, query).await)
    }

    /// Handles a denial. Returns whether to retry the request.
    async fn heed(&self, group: GroupId, reply: &Reply, waited: &mut Duration) -> Result<bool, Error> {
        match *reply {
            OVER_QUOTA | MOVED => return Ok(false),
            Reply::InOtherGroup { .. } | Reply::Apart { .. } => {
                if !self.guess().await? && (*reply == REMOVED || !self.follow(group).await?) {
                    self.rest(PAUSE, waited).await?; // The partition is still moving.
                }
            }
            Reply::Locked { id, since } => self.await_end(group, id, since, waited).await?,
            Reply::Overdue if self.confined.is_none() => self.rest(PAUSE_MAX, waited).await?,
            _ => return Ok(false),
        }
        Ok(true)
    }

    /// Sleeps, or fails if the total wait has reached the timeout.
    async fn rest(&self, length: Duration, waited: &mut Duration) -> Result<(), Error> {
        if *waited >= self.groups.timeout() {
            return Err(self.groups.late());
        }
        *waited += length;
        self.groups.pause(length).await;
        Ok(())
    }
}

/// The stand-in reply for a removed group: all keys are elsewhere, and any transaction still waiting for it was aborted.
const REMOVED: Reply = Reply::InOtherGroup { shards: 0 };

/// The stand-in reply of a [confined](Router::confined_to) router for keys in other groups. Nothing was changed.
pub const MOVED: Reply = Reply::InOtherGroup { shards: u16::MAX };

/// The stand-in reply for a change that would grow the store beyond its quota, and changed nothing. No store has no groups, so no
/// store gives this reply itself.
pub const OVER_QUOTA: Reply = Reply::Apart { shards: 0 };

fn decode<G: Groups>(answer: Result<Vec<u8>, Error>) -> Result<Reply, Error> {
    decode_applied::<G>(answer.map(|reply| (Slot::NONE, reply))).map(|(_, reply)| reply)
}

/// Decodes a result. Its slot is replaced by its revision if the store has added that.
fn decode_applied<G: Groups>(answer: Result<(Slot, Vec<u8>), Error>) -> Result<(Slot, Reply), Error> {
    let (slot, reply) = match answer {
        Err(error) if error.kind() == ErrorKind::Removed => return Ok((Slot::NONE, REMOVED)),
        answer => answer?,
    };
    Ok(match Trailer::split(&reply).ok_or_else(G::unexpected)? {
        (reply, None) => (slot, reply),
        (reply, Some(Trailer::Revision(revision))) => (revision, reply),
        (_, Some(Trailer::OverQuota)) => (slot, OVER_QUOTA),
    })
}

#[cfg(test)]
mod tests;
