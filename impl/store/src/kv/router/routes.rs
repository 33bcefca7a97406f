//! How a router finds out where keys are. A route is only a guess, because a group refuses keys that it does not have. So routing
//! needs no majority of the first group: any replica's directory will do, and so will the word of a partition's former group.

use std::sync::PoisonError;

use leasehold_engine::support::error::Error;
use spec::Slot;
use spec::shard::{DIRECTORY, GroupId};

use super::directory::Directory;
use super::{Groups, Router, decode};
use crate::kv::control::{Inquiry, Subject};
use crate::kv::{Change, Query, Reply, Step, partitions};

impl<G> Router<G> {
    /// Takes a reply of the first group to [`Query::Directory`]. Returns whether it was newer; none if it is no directory.
    pub(crate) fn adopt(&self, reply: Reply) -> Option<bool> {
        if reply == Reply::Malformed {
            return Some(false); // From a release whose partitions never move.
        }
        let learnt = Directory::of(reply)?;
        let mut known = self.directory.write().unwrap_or_else(PoisonError::into_inner);
        let is_news = learnt.version > known.version || learnt.initial_groups != known.initial_groups;
        if is_news {
            *known = learnt;
        }
        Some(is_news)
    }

    /// Whether an update was sent to a group for keys that are no longer routed there.
    pub(crate) fn is_update_misrouted(&self, group: GroupId, update: &[u8]) -> bool {
        match postcard::from_bytes::<Change<&[u8]>>(update) {
            Ok(Change::Prepare(part)) if !part.moves.is_empty() => false,
            change => change.is_ok_and(|change| change.named().any(|key| self.group_of(key) != group)),
        }
    }

    /// Whether a query was sent to a group for keys that are no longer routed there.
    pub(crate) fn is_query_misrouted(&self, group: GroupId, query: &[u8]) -> bool {
        let is_elsewhere = |step: &Step| self.group_of(&step.key) != group;
        match (postcard::from_bytes(query), Inquiry::decode(query)) {
            (Ok(Query::Get { key }), _) => self.group_of(&key) != group,
            (Ok(Query::Read(steps)), _)
            | (_, Some(Inquiry::Observe { subject: Subject::Steps(steps), .. })) => {
                steps.iter().any(is_elsewhere)
            }
            (Ok(Query::Scan { .. }), _) | (_, Some(Inquiry::Observe { .. })) => {
                !self.owners().contains(&group)
            }
            _ => false,
        }
    }
}

impl<G: Groups> Router<G> {
    /// Refreshes the directory by a linearizable read. Returns whether it changed.
    pub async fn learn(&self) -> Result<bool, Error> {
        self.adopt(self.query(DIRECTORY, Query::Directory.encode()).await?).ok_or_else(G::unexpected)
    }

    /// Refreshes the directory from any replica. Returns whether it changed.
    pub async fn guess(&self) -> Result<bool, Error> {
        let reply = decode::<G>(self.groups.read_any(DIRECTORY, Query::Directory.encode()).await)?;
        self.adopt(reply).ok_or_else(G::unexpected)
    }

    /// Asks a group that has refused a key where its partitions have gone. The replicas of the directory that are left may never have
    /// learnt the last move. Returns whether a route changed.
    pub(super) async fn follow(&self, group: GroupId) -> Result<bool, Error> {
        let version = self.read_directory(|directory| directory.version);
        match self.prepared_moves(group).await?.filter(|_| group != DIRECTORY) {
            None => return self.learn().await,
            // Partitions may be on their way there, and the group would name their former owner.
            Some(moves) if !moves.is_empty() => return Ok(false),
            Some(_) => {}
        }
        let Some(theirs) = self.directory_of(group).await? else { return Ok(false) };
        let mut known = self.directory.write().unwrap_or_else(PoisonError::into_inner);
        if known.version != version {
            return Ok(true);
        }
        let routed_there = (0..partitions(known.initial_groups)).filter(|&it| known.route(it) == group);
        let gone: Vec<_> = routed_there
            .map(|partition| (partition, theirs.owner(partition)))
            .filter(|(_, to)| *to != group && !known.removed.contains(to))
            .collect();
        let is_news = !gone.is_empty();
        known.hints.extend(gone);
        Ok(is_news)
    }

    /// What one group knows: exactly which partitions it has, and where it has sent others.
    pub(super) async fn directory_of(&self, group: GroupId) -> Result<Option<Directory>, Error> {
        Ok(Directory::of(self.query(group, Query::Directory.encode()).await?))
    }

    /// Gets a later directory than the one of `version`, which was found wrong. Returns false if there is none yet.
    pub(super) async fn supersede(&self, version: Slot) -> Result<bool, Error> {
        Ok(self.guess().await? || self.read_directory(|it| it.version) > version || self.learn().await?)
    }
}
