//! A typed client API for the key-value store.

use std::collections::BTreeMap;
use std::time::Duration;

use leasehold_engine::support::error::Error;
use leasehold_engine::wire::members::InitialEpoch;
use spec::shard::{DIRECTORY, GroupId, Move, Partition};
use spec::{Refusal, ServerSet, Slot};

use super::{Client, ClientError};
use crate::kv::router::{self, Listing, Router, Unsteady};
use crate::kv::{Action, Change, Entry, Outcome, Query, Reply, Step, Usage};
use crate::pending::Pending;

/// A client of the key-value store. If the store is sharded, each request goes to its key's group, and requests that span
/// groups are atomic.
#[derive(Clone, Debug)]
pub struct StoreClient(Router<Client>);

/// All groups of a store, frozen at one moment until [`StoreClient::thaw`], or for a second.
#[derive(Clone, Debug)]
pub struct Frozen(router::Frozen);

impl Frozen {
    /// The slot that each group has reached. A group that was removed during the freeze may be missing.
    #[must_use]
    pub fn slots(&self) -> &BTreeMap<GroupId, Slot> {
        &self.0.slots
    }
}

impl StoreClient {
    pub(super) fn new(router: Router<Client>) -> Self {
        Self(router)
    }

    /// Returns a key's value, or `None` if it is absent.
    pub fn get(&self, key: impl AsRef<[u8]>) -> Pending<Option<Vec<u8>>> {
        self.ask(Query::Get { key: key.as_ref().into() }, found)
    }

    /// Sets a key's value.
    pub fn put(&self, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) -> Pending<()> {
        let put = Change::Put { key: key.as_ref().into(), value: value.as_ref().into() };
        self.order(put, |_, reply| match reply {
            Reply::Created | Reply::Replaced => Ok(()),
            _ => Err(ClientError::Unexpected.into()),
        })
    }

    /// Sets a key if it is absent. Returns the existing value, or `None` if the key was set.
    pub fn put_if_absent(&self, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) -> Pending<Option<Vec<u8>>> {
        let put = Change::PutIfAbsent { key: key.as_ref().into(), value: value.as_ref().into() };
        self.order(put, |_, reply| match reply {
            Reply::Created => Ok(None),
            other => found(other),
        })
    }

    /// Sets a key if it has the expected value. Returns whether it was set.
    pub fn swap(
        &self,
        key: impl AsRef<[u8]>,
        expected: impl AsRef<[u8]>,
        value: impl AsRef<[u8]>,
    ) -> Pending<bool> {
        let (expected, value) = (expected.as_ref().into(), value.as_ref().into());
        self.order(Change::Swap { key: key.as_ref().into(), expected, value }, |_, reply| happened(&reply))
    }

    /// Removes a key. Returns whether it existed.
    pub fn delete(&self, key: impl AsRef<[u8]>) -> Pending<bool> {
        self.order(Change::Delete { key: key.as_ref().into() }, |_, reply| happened(&reply))
    }

    /// Removes a key if it has the expected value. Returns whether it was removed.
    pub fn delete_if_equal(&self, key: impl AsRef<[u8]>, expected: impl AsRef<[u8]>) -> Pending<bool> {
        let delete = Change::DeleteIfEqual { key: key.as_ref().into(), expected: expected.as_ref().into() };
        self.order(delete, |_, reply| happened(&reply))
    }

    /// Runs the steps in order, atomically. Returns the revision of their changes and each step's outcome. If the keys span
    /// groups there is no common revision, and it is 0.
    pub fn steps(&self, steps: Vec<Step>) -> Pending<(Slot, Vec<Outcome>)> {
        self.order(Change::steps(steps), |revision, reply| Ok((revision, outcomes(reply)?)))
    }

    /// Applies any change. Returns the revision, as `steps` does, and the store's reply.
    pub fn change(&self, change: Change) -> Pending<(Slot, Reply)> {
        self.order(change, |revision, reply| Ok((revision, reply)))
    }

    /// Acts on a key if its revision is exactly this one. Returns the new revision and the outcome, which is [`Outcome::Unmet`] if
    /// the key has another revision or no value.
    pub fn change_at(
        &self,
        key: impl AsRef<[u8]>,
        revision: Slot,
        action: Action,
    ) -> Pending<(Slot, Outcome)> {
        let (router, key) = (self.0.clone(), key.as_ref().to_vec());
        Pending::begin(async move {
            match router.change_at(&key, &[revision], action).await? {
                (_, router::OVER_QUOTA) => Err(ClientError::OverQuota.into()),
                (revision, reply) => Ok((revision, outcomes(reply)?.pop().ok_or(ClientError::Unexpected)?)),
            }
        })
    }

    /// How many keys the store had at one moment during the call, with expired ones that are not removed yet.
    pub fn count(&self) -> Pending<Result<u64, Unsteady>> {
        let router = self.0.clone();
        Pending::begin(async move { router.count().await })
    }

    /// Begins to list the keys with a prefix as of one moment during the call. Writes go on while [`Self::next_page`] reads them.
    pub fn list(&self, prefix: impl AsRef<[u8]>, values: bool) -> Pending<Result<Listing, Unsteady>> {
        let (router, prefix) = (self.0.clone(), prefix.as_ref().to_vec());
        Pending::begin(async move { router.list(&prefix, values).await })
    }

    /// The next keys of a listing, in order, and the listing to go on with; none after the last.
    #[expect(clippy::type_complexity, reason = "an alias would only hide it from the caller")]
    pub fn next_page(
        &self,
        mut listing: Listing,
    ) -> Pending<Result<Option<(Vec<(Vec<u8>, Entry)>, Listing)>, Unsteady>> {
        let router = self.0.clone();
        Pending::begin(async move {
            let page = router.next_page(&mut listing).await?;
            Ok(page.map(|page| page.map(|entries| (entries, listing))))
        })
    }

    /// Reads several keys atomically. The steps must be read-only. Across groups this needs no right to write, but a client without
    /// it gets `NoAnswer` if its keys keep changing in several groups.
    pub fn read(&self, steps: Vec<Step>) -> Pending<Vec<Outcome>> {
        self.ask(Query::Read(steps), outcomes)
    }

    /// The timeout of each operation.
    #[must_use]
    pub fn timeout(&self) -> Duration {
        self.0.reach().timeout()
    }

    /// A client for a key's last known group.
    #[must_use]
    pub fn of_key(&self, key: &[u8]) -> Client {
        self.0.reach().in_group(self.0.group_of(key))
    }

    /// A client for each group.
    pub fn shards(&self) -> impl Iterator<Item = (GroupId, Client)> {
        self.0.groups().into_iter().map(|group| (group, self.0.reach().in_group(group)))
    }

    /// Whether a key is in this group, as far as is known.
    #[must_use]
    pub fn is_in(&self, group: GroupId, key: &[u8]) -> bool {
        self.0.group_of(key) == group
    }

    /// Freezes all groups until [`Self::thaw`], or for a second if a change is waiting. Keys still expire.
    pub fn freeze(&self) -> Pending<Frozen> {
        let router = self.0.clone();
        Pending::begin(async move { router.freeze().await.map(Frozen) })
    }

    /// Lets changes resume. Returns true if there was none during the freeze.
    pub fn thaw(&self, frozen: Frozen) -> Pending<bool> {
        let router = self.0.clone();
        Pending::begin(async move { router.thaw(&frozen.0).await })
    }

    /// Explains a request that got no answer: if a transaction across groups has locked this key, yields the other group that has to
    /// decide it. The key stays locked for as long as that group has no majority.
    pub fn awaited_group(&self, key: impl AsRef<[u8]>) -> Pending<Option<GroupId>> {
        let (router, keys) = (self.0.clone(), vec![key.as_ref().to_vec()]);
        Pending::begin(async move { router.awaited_group(keys).await })
    }

    /// Fetches the group of every partition, indexed by partition number.
    pub fn partitions(&self) -> Pending<Vec<GroupId>> {
        let router = self.0.clone();
        Pending::begin(async move { router.partitions().await })
    }

    /// Creates an empty group on these servers, or by default on the first group's. Returns its number once it is up, or
    /// `None` if the cluster has had [`GROUPS_MAX`](crate::kv::GROUPS_MAX) groups. Servers that are no members of the first group
    /// get `Refused`. [`AddGroup`](crate::admin::Command::AddGroup) also checks that they are up.
    pub fn add_group(&self, voters: Option<ServerSet>) -> Pending<Option<GroupId>> {
        let router = self.0.clone();
        Pending::begin(async move {
            let members = super::membership::members(&router.reach().in_group(DIRECTORY)).await?;
            let strangers = voters.unwrap_or_default().without(members.epoch.membership.members().collect());
            if !strangers.is_empty() {
                return Err(ClientError::NotTheseMembers(Refusal::Missing(strangers)).into());
            }
            let like = InitialEpoch::like(&members);
            let initial_epoch = if let Some(voters) = voters { like.at(voters) } else { like };
            let Some(group) = router.found(initial_epoch.encode()).await.map_err(midway)? else {
                return Ok(None);
            };
            router.reach().in_group(group).read(Query::Directory.encode()).await.map_err(midway)?;
            Ok(Some(group))
        })
    }

    /// Removes a group permanently, which takes a few seconds. Returns false, and changes nothing, if it has partitions or is
    /// the first group. After an error the group may be [closed](Self::is_closed); another call resumes the removal.
    pub fn remove_group(&self, group: GroupId) -> Pending<bool> {
        let router = self.0.clone();
        Pending::begin(async move {
            router.learn().await?;
            router.remove(group).await.map_err(midway)
        })
    }

    /// Whether a group is known to accept no more partitions because its removal has started.
    #[must_use]
    pub fn is_closed(&self, group: GroupId) -> bool {
        self.0.is_closed(group)
    }

    /// Moves partitions between groups online; changes to their keys wait meanwhile. Returns false, and changes nothing, if
    /// the move was blocked.
    pub fn move_partitions(&self, partitions: Vec<Partition>, way: Move) -> Pending<bool> {
        let router = self.0.clone();
        Pending::begin(async move { router.move_partitions(&partitions, way).await })
    }

    /// Moves partitions between groups online. Returns in how many pages the keys were read; none if the move was blocked.
    pub(crate) async fn move_in_pages(
        &self,
        partitions: &[Partition],
        way: Move,
    ) -> Result<Option<usize>, Error> {
        self.0.move_in_pages(partitions, way).await
    }

    /// Makes every later revision, in every group, higher than `at_least`, so that a store which is restored from a backup
    /// repeats no revision or fencing token of the lost one. Call it before the keys are written. Calling it again does no harm.
    ///
    /// Revisions are then no longer log slots, which [`Client::propose`] goes on using. A value of 2⁴⁸ or more
    /// gets `Incompatible`.
    pub fn raise_revisions(&self, at_least: Slot) -> Pending<()> {
        let router = self.0.clone();
        Pending::begin(async move {
            router.learn().await?;
            router.raise_revisions(at_least).await.map_err(midway)
        })
    }

    /// Fetches the size and quota of each group. One without partitions is left out if it does not answer.
    pub fn usage(&self) -> Pending<BTreeMap<GroupId, Usage>> {
        let router = self.0.clone();
        Pending::begin(async move { router.usage().await })
    }

    /// Sets the quota of the whole store, in bytes. It may be less than the store holds. Returns false, and changes nothing, if the
    /// store has no quota yet, because an upgrade has not reached every member.
    pub fn set_quota(&self, bytes: u64) -> Pending<bool> {
        let router = self.0.clone();
        Pending::begin(async move {
            router.learn().await?;
            router.set_quota(bytes).await.map_err(midway)
        })
    }

    fn order<T: 'static>(&self, change: Change, read: fn(Slot, Reply) -> Result<T, Error>) -> Pending<T> {
        let router = self.0.clone();
        Pending::begin(async move {
            match router.change(change).await? {
                (_, router::OVER_QUOTA) => Err(ClientError::OverQuota.into()),
                (revision, reply) => read(revision, reply),
            }
        })
    }

    fn ask<T: 'static>(&self, query: Query, read: fn(Reply) -> Result<T, Error>) -> Pending<T> {
        let router = self.0.clone();
        Pending::begin(async move { read(router.ask(query).await?) })
    }
}

/// The error of an operation of several updates. That one request changed nothing does not mean that the earlier ones did not. Such an
/// operation begins with a read, so that a cluster which does not answer at all is still reported as unchanged.
fn midway(error: Error) -> Error {
    if let Some(&ClientError::NoAnswer(timeout)) = error.downcast_ref() {
        ClientError::OutcomeUnknown(timeout).into()
    } else {
        error
    }
}

fn outcomes(reply: Reply) -> Result<Vec<Outcome>, Error> {
    match reply {
        Reply::Outcomes(outcomes) => Ok(outcomes),
        _ => Err(ClientError::Unexpected.into()),
    }
}

fn found(reply: Reply) -> Result<Option<Vec<u8>>, Error> {
    match reply {
        Reply::Found(value) => Ok(Some(value)),
        Reply::NotFound => Ok(None),
        _ => Err(ClientError::Unexpected.into()),
    }
}

/// Whether a conditional change was applied.
fn happened(reply: &Reply) -> Result<bool, Error> {
    match reply {
        Reply::Swapped | Reply::Deleted => Ok(true),
        Reply::Found(_) | Reply::NotFound => Ok(false),
        _ => Err(ClientError::Unexpected.into()),
    }
}
