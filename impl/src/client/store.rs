//! The key-value store, asked by its own words instead of bytes.

use std::collections::BTreeMap;
use std::time::Duration;

use spec::shard::{DIRECTORY, GroupId, Move, Partition};
use spec::{ServerSet, Slot};

use super::{Client, ClientError, Pending};
use crate::kv::router::{self, Router};
use crate::kv::{Change, Outcome, Question, Reply, Step};
use crate::members::Foundation;

/// A client of the key-value store. Where several groups share that, each request goes to the one of its key, and what is about keys of
/// several happens in all of them or in none.
#[derive(Clone, Debug)]
pub struct StoreClient(Router<Client>);

/// All groups of a store at one moment, which lasts until [`StoreClient::thaw`], or for a second.
#[derive(Clone, Debug)]
pub struct Frozen(router::Frozen);

impl Frozen {
    /// Up to which slot each group has come.
    #[must_use]
    pub fn slots(&self) -> &BTreeMap<GroupId, Slot> {
        &self.0.slots
    }
}

impl StoreClient {
    pub(super) fn new(router: Router<Client>) -> Self {
        Self(router)
    }

    /// A key's value; none if it has none.
    pub fn get(&self, key: impl AsRef<[u8]>) -> Pending<Option<Vec<u8>>> {
        self.ask(Question::Get { key: key.as_ref().into() }, found)
    }

    /// Gives a key a value.
    pub fn put(&self, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) -> Pending<()> {
        let put = Change::Put { key: key.as_ref().into(), value: value.as_ref().into() };
        self.order(put, |_, reply| match reply {
            Reply::Created | Reply::Replaced => Ok(()),
            _ => Err(ClientError::Unexpected),
        })
    }

    /// Gives a key a value if it has none. The value that it has instead; none if it was given this one.
    pub fn put_if_absent(&self, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) -> Pending<Option<Vec<u8>>> {
        let put = Change::PutIfAbsent { key: key.as_ref().into(), value: value.as_ref().into() };
        self.order(put, |_, reply| match reply {
            Reply::Created => Ok(None),
            other => found(other),
        })
    }

    /// Gives a key a value if it has the expected one. Whether it had.
    pub fn swap(
        &self,
        key: impl AsRef<[u8]>,
        expected: impl AsRef<[u8]>,
        value: impl AsRef<[u8]>,
    ) -> Pending<bool> {
        let (expected, value) = (expected.as_ref().into(), value.as_ref().into());
        self.order(Change::Swap { key: key.as_ref().into(), expected, value }, |_, reply| happened(&reply))
    }

    /// Removes a key. Whether it was there.
    pub fn delete(&self, key: impl AsRef<[u8]>) -> Pending<bool> {
        self.order(Change::Delete { key: key.as_ref().into() }, |_, reply| happened(&reply))
    }

    /// Removes a key if it has the expected value. Whether it had.
    pub fn delete_if_equal(&self, key: impl AsRef<[u8]>, expected: impl AsRef<[u8]>) -> Pending<bool> {
        let delete = Change::DeleteIfEqual { key: key.as_ref().into(), expected: expected.as_ref().into() };
        self.order(delete, |_, reply| happened(&reply))
    }

    /// Does steps in their order, so that nobody sees a state between two of them: the revision of what they have changed, and what
    /// became of each. Where the keys are in several groups there is no revision for all: it is 0.
    pub fn steps(&self, steps: Vec<Step>) -> Pending<(Slot, Vec<Outcome>)> {
        self.order(Change::steps(steps), |revision, reply| Ok((revision, outcomes(reply)?)))
    }

    /// Carries any change out: the revision, as above, and what the store said.
    pub fn change(&self, change: Change) -> Pending<(Slot, Reply)> {
        self.order(change, |revision, reply| Ok((revision, reply)))
    }

    /// What several keys hold at one moment: steps that only read.
    pub fn read(&self, steps: Vec<Step>) -> Pending<Vec<Outcome>> {
        self.ask(Question::Read(steps), outcomes)
    }

    /// How long it waits for an answer.
    #[must_use]
    pub fn timeout(&self) -> Duration {
        self.0.reach().timeout()
    }

    /// The client of the group that a key is in, as far as is known.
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

    /// Keeps all groups as they are until [`Self::thaw`], or for a second where somebody waits to change something.
    pub fn freeze(&self) -> Pending<Frozen> {
        let router = self.0.clone();
        Pending::begin(async move { router.freeze().await.map(Frozen) })
    }

    /// Lets changes go on. Whether there was none until now.
    pub fn thaw(&self, frozen: Frozen) -> Pending<bool> {
        let router = self.0.clone();
        Pending::begin(async move { router.thaw(&frozen.0).await })
    }

    /// Where every partition is, by number, after asking.
    pub fn partitions(&self) -> Pending<Vec<GroupId>> {
        let router = self.0.clone();
        Pending::begin(async move { router.partitions().await })
    }

    /// Has another group founded, at these servers, or at those of the first one: its number, once it is there. It has no keys yet.
    /// None if the cluster has had [`GROUPS_MAX`](crate::kv::GROUPS_MAX) groups.
    pub fn add_group(&self, voters: Option<ServerSet>) -> Pending<Option<GroupId>> {
        let router = self.0.clone();
        Pending::begin(async move {
            let members = router.reach().in_group(DIRECTORY).members().await?;
            let like = Foundation::like(&members);
            let foundation = if let Some(voters) = voters { like.at(voters) } else { like };
            let Some(group) = router.found(foundation.encode()).await? else { return Ok(None) };
            router.reach().in_group(group).read(Question::Directory.encode()).await?;
            Ok(Some(group))
        })
    }

    /// Removes a group for good, which takes a few seconds. False if it has partitions or is the first one: then nothing has changed.
    /// After an error the group may be [closed](Self::is_closed); another call goes on from there.
    pub fn remove_group(&self, group: GroupId) -> Pending<bool> {
        let router = self.0.clone();
        Pending::begin(async move { router.remove(group).await })
    }

    /// Whether a group takes no partitions any more, because its removal has begun; as far as is known.
    #[must_use]
    pub fn is_closed(&self, group: GroupId) -> bool {
        self.0.is_closed(group)
    }

    /// Moves partitions from one group to another while they are used; changes of their keys wait meanwhile. Whether it was done. If
    /// not, nothing has changed, for something was in the way.
    pub fn move_partitions(&self, partitions: Vec<Partition>, way: Move) -> Pending<bool> {
        let router = self.0.clone();
        Pending::begin(async move { router.move_partitions(&partitions, way).await })
    }

    fn order<T: 'static>(
        &self,
        change: Change,
        read: fn(Slot, Reply) -> Result<T, ClientError>,
    ) -> Pending<T> {
        let router = self.0.clone();
        Pending::begin(async move {
            let (revision, reply) = router.change(change).await?;
            read(revision, reply)
        })
    }

    fn ask<T: 'static>(&self, question: Question, read: fn(Reply) -> Result<T, ClientError>) -> Pending<T> {
        let router = self.0.clone();
        Pending::begin(async move { read(router.ask(question).await?) })
    }
}

fn outcomes(reply: Reply) -> Result<Vec<Outcome>, ClientError> {
    match reply {
        Reply::Outcomes(outcomes) => Ok(outcomes),
        _ => Err(ClientError::Unexpected),
    }
}

fn found(reply: Reply) -> Result<Option<Vec<u8>>, ClientError> {
    match reply {
        Reply::Found(value) => Ok(Some(value)),
        Reply::NotFound => Ok(None),
        _ => Err(ClientError::Unexpected),
    }
}

/// Whether a change with a condition happened.
fn happened(reply: &Reply) -> Result<bool, ClientError> {
    match reply {
        Reply::Swapped | Reply::Deleted => Ok(true),
        Reply::Found(_) | Reply::NotFound => Ok(false),
        _ => Err(ClientError::Unexpected),
    }
}
