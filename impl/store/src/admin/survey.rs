//! What a plan rests on: linearizable reads of the directory and of the members, and fresh evidence of who is up.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::time::Duration;

use leasehold_engine::host::{INDEX_QUERY, IndexAnswer};
use leasehold_engine::support::error::{Error, ErrorKind};
use leasehold_engine::wire::members::Members;
use spec::shard::{DIRECTORY, GroupId};
use spec::{Change, LocalTime, Membership, ServerId, ServerSet, Slot};

use super::error::Cause;
pub(super) use crate::client::membership::{LOOK_EVERY, members, since};
use crate::client::membership::{members_since, read_index};
use crate::client::{Client, ClientError, unexpected};
use crate::kv::router::Groups;
use crate::kv::{Query, Reply};

/// The time within which a new leader hears from every live server.
const HEARD_WITHIN: Duration = Duration::from_secs(2);
/// The time within which a leader misses a dead server. One that it still hears after that is up, even if this client cannot reach it.
const MISSED_WITHIN: Duration = Duration::from_secs(5);

/// Which groups there are.
pub(super) struct Directory {
    /// The number that the next group gets.
    pub(super) next: GroupId,
    pub(super) groups: BTreeSet<GroupId>,
    /// Groups that accept no partitions, because their removal has begun.
    pub(super) closed: BTreeSet<GroupId>,
}

impl Directory {
    pub(super) async fn read(client: &Client) -> Result<Self, Error> {
        let reply = client.in_group(DIRECTORY).read(Query::Directory.encode()).await?;
        let Ok(Reply::Directory { groups: next, closed, removed, .. }) = Reply::decode(&reply) else {
            return Err(ClientError::Unexpected.into());
        };
        let groups = (0..next).filter(|group| !removed.contains(group)).collect();
        Ok(Self { next, groups, closed: closed.into_iter().collect() })
    }

    /// Reads the directory, or takes the leader's word if its state machine hangs or is in doubt. The leader names no closed groups.
    pub(super) async fn read_groups(client: &Client) -> Result<Self, Error> {
        let first = client.in_group(DIRECTORY);
        if let Some(answer) = IndexAnswer::decode(&read_index(&first).await?.1).filter(|it| it.is_stuck) {
            return Ok(Self::of_leader(answer));
        }
        match Self::read(client).await {
            Err(late) if late.kind() == ErrorKind::NoAnswer => {
                IndexAnswer::decode(&read_index(&first).await?.1).map(Self::of_leader).ok_or(late)
            }
            read => read,
        }
    }

    fn of_leader(IndexAnswer { groups, .. }: IndexAnswer) -> Self {
        let next = groups.iter().max().map_or(0, |last| last.saturating_add(1));
        Self { next, groups: groups.into_iter().collect(), closed: BTreeSet::new() }
    }

    /// Fails unless the group exists.
    pub(super) fn check(&self, group: GroupId) -> Result<(), Cause> {
        match group {
            _ if self.groups.contains(&group) => Ok(()),
            _ if group < self.next => Err(Cause::GroupRemoved(group)),
            _ => Err(Cause::NoSuchGroup { group, groups: self.groups.clone() }),
        }
    }
}

/// The store's groups, by a linearizable read of its directory. A leader whose state machine hangs or is in doubt names them itself.
///
/// # Errors
/// Of the kind `Incompatible` if the servers run another state machine.
pub async fn groups(client: &Client) -> Result<BTreeSet<GroupId>, Error> {
    Ok(Directory::read_groups(client).await?.groups)
}

/// [`members`] for several groups, which share one timeout if they are silent. Groups that were removed are left out.
pub async fn members_of(
    client: &Client,
    groups: &BTreeSet<GroupId>,
) -> BTreeMap<GroupId, Result<Members, Error>> {
    let reads: Vec<_> = groups.iter().map(|&group| (group, read_index(&client.in_group(group)))).collect();
    let mut all = BTreeMap::new();
    for (group, read) in reads {
        let members = async { members_since(&client.in_group(group), read.await?.0).await }.await;
        if !matches!(members, Err(ref error) if error.kind() == ErrorKind::Removed) {
            all.insert(group, members);
        }
    }
    all
}

/// Like [`members_of`], if every group answers.
pub(super) async fn members_of_all(
    client: &Client,
    groups: &BTreeSet<GroupId>,
) -> Result<BTreeMap<GroupId, Members>, Cause> {
    let all = members_of(client, groups).await.into_iter();
    all.map(|(group, members)| Ok((group, members.map_err(|error| Cause::of(group, error))?))).collect()
}

/// Fails unless the client has an operator's key. It asks for a membership without voters, which no server of any release
/// proposes: one refuses an operator for that reason, and anybody else for the key.
pub(super) async fn check_operator(client: &Client) -> Result<(), Cause> {
    let membership = Membership::of(ServerSet::EMPTY);
    let change = Change { nonce: client.nonce(), replaces: Slot::NONE, membership, contacts: Vec::new() };
    match client.in_group(DIRECTORY).change_members(change).await {
        Err(error) if matches!(error.downcast_ref(), Some(ClientError::NotTheseMembers(_))) => Ok(()),
        Err(error) => Err(Cause::of(DIRECTORY, error)),
        Ok(()) => Err(Cause::Client(unexpected())),
    }
}

/// Decides whether enough servers are up. A leader's word is not enough: it counts a server that died a moment ago, and a new
/// leader has not heard from everybody yet.
#[derive(Default)]
pub(super) struct Liveness {
    /// Since when the evidence has not sufficed.
    doubts_since: Option<LocalTime>,
    /// The servers that leaders hear and this client does not, as when they have other addresses for each other.
    vouched_for: ServerSet,
}

impl Liveness {
    /// Whether `check` passes. If not, the caller reads the members again and calls again, until that fails for good. `check` is given
    /// the servers that may count if a leader reports them ready; `first` are the first group's members.
    pub(super) async fn confirms(
        &mut self,
        client: &Client,
        first: &Members,
        check: impl Fn(ServerSet) -> Result<(), Cause>,
    ) -> Result<bool, Cause> {
        let answering = answering(client, first).await;
        if check(answering.union(self.vouched_for)).is_ok() {
            self.doubts_since = None;
            return Ok(true);
        }
        let now = client.now().await;
        let doubted =
            since(client, *self.doubts_since.get_or_insert(now)).await.saturating_sub(client.extra_wait());
        let everybody = (0..spec::SERVERS_MAX).map(ServerId).collect();
        match check(everybody) {
            Err(cause) if doubted >= HEARD_WITHIN => return Err(cause),
            Ok(()) if doubted >= MISSED_WITHIN => {
                let in_first: ServerSet = first.epoch.membership.members().collect();
                self.vouched_for = everybody.without(in_first).union(first.ready.without(answering));
                self.doubts_since = None;
                return Ok(true);
            }
            _ => client.pause(LOOK_EVERY).await,
        }
        Ok(false)
    }
}

/// The members that answer this client now.
async fn answering(client: &Client, first: &Members) -> ServerSet {
    let client = client.in_group(DIRECTORY);
    let ask =
        |(&server, &at): (_, &SocketAddr)| (server, at, client.read_stale(INDEX_QUERY, Some(at.into())));
    let asked: Vec<_> = first.addresses.iter().map(ask).collect();
    let mut answering = ServerSet::EMPTY;
    for (server, at, answer) in asked {
        // Another server answers in place of a silent one.
        if answer.await.is_ok_and(|answer| answer.server == at) {
            answering.insert(server);
        }
    }
    answering
}
