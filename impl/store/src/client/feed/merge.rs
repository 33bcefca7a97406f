//! All groups' feeds as one.
//!
//! The directory's own feed says when a group is added or removed, so none is missed however short its life. The groups' slots
//! interleave freely, with one exception: where partitions arrive, their old group's changes come first.

use std::collections::{BTreeMap, BTreeSet};

use leasehold_engine::support::error::Error;
use litemap::LiteMap;
use spec::Slot;
use spec::shard::{DIRECTORY, GroupId, TransactionId};

use super::error::FeedError;
use super::group::{FOUNDED, GroupFeed};
use super::start::{Last, Position, Slots, Start, last_slots};
use crate::client::Client;
use crate::kv::effect::{Applied, Commit, Regroup};

/// What the feed is read for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Purpose {
    /// Every change counts, and each key's are in order.
    Watch,
    /// Each group is copied on its own, and a removed group's copy is not needed.
    Export,
}

/// A cross-group transaction that has committed in some of its groups, as far as the feed was read.
#[derive(Debug, Default)]
struct PartialCommit {
    committed: BTreeSet<GroupId>,
    /// Its groups beside the coordinator, once that has told them.
    others: BTreeSet<GroupId>,
}

#[derive(Debug)]
pub(super) struct Merge {
    client: Client,
    prefix: Vec<u8>,
    purpose: Purpose,
    feeds: LiteMap<GroupId, GroupFeed>,
    /// The groups that the directory has removed, as far as its feed was read. Their feeds stay until they are read to the end.
    retired: BTreeSet<GroupId>,
    /// The groups without partitions that were left out at the start. They are not followed, as if they were removed.
    silent: BTreeSet<GroupId>,
    split: BTreeMap<TransactionId, PartialCommit>,
    /// For a group whose next slot brings partitions, and their old group: how far that one's log went when the slot was known.
    sources: BTreeMap<(GroupId, GroupId), Slot>,
    /// The groups whose slots have changed the store since [`Self::forget_writes`].
    written: BTreeSet<GroupId>,
}

impl Merge {
    pub(super) async fn begin(
        client: &Client,
        prefix: &[u8],
        start: &Start,
        purpose: Purpose,
    ) -> Result<Self, Error> {
        let Position { slots, removed, silent } = start.resolve(client).await?;
        let mut merge = Self {
            client: client.clone(),
            prefix: prefix.to_vec(),
            purpose,
            feeds: LiteMap::new(),
            retired: BTreeSet::new(),
            silent,
            split: BTreeMap::new(),
            sources: BTreeMap::new(),
            written: BTreeSet::new(),
        };
        slots.into_iter().for_each(|(group, slot)| merge.add(group, slot));
        merge.retired = &removed | &merge.silent;
        Ok(merge)
    }

    fn add(&mut self, group: GroupId, after: Slot) {
        if !self.retired.contains(&group) {
            let feed = || {
                GroupFeed::after(after, &self.client, group, &self.prefix, self.purpose == Purpose::Export)
            };
            self.feeds.entry(group).or_insert_with(feed);
        }
    }

    pub(super) fn client(&self) -> &Client {
        &self.client
    }

    pub(super) fn silent(&self) -> &BTreeSet<GroupId> {
        &self.silent
    }

    pub(super) fn has_writes(&self) -> bool {
        !self.written.is_empty()
    }

    /// Call it right after a [catch-up](Self::catch_up), and catch up once more before [`Self::is_real`].
    pub(super) fn forget_writes(&mut self) {
        self.written.clear();
    }

    /// The last slot that was passed in each group.
    pub(super) fn slots(&self) -> Slots {
        self.feeds.iter().map(|(&group, feed)| (group, feed.taken())).collect()
    }

    /// Where another feed would go on. It names the groups unless their order tells them.
    pub(super) fn resume(&self) -> Start {
        let next = self.feeds.iter().map(|(&group, feed)| (group, feed.taken().next()));
        let is_in_place = |(&group, place)| group == place && !self.retired.contains(&group);
        match self.silent.is_empty() && self.feeds.keys().zip(0..).all(is_in_place) {
            true => Start::Slots(next.map(|(_, slot)| slot).collect()),
            false => Start::Groups(next.collect()),
        }
    }

    /// The groups that are known to be removed.
    pub(super) fn removed(&self) -> BTreeSet<GroupId> {
        let ended = self.feeds.iter().filter(|(_, feed)| feed.end().is_some()).map(|(&group, _)| group);
        ended.chain(self.retired.iter().copied()).collect()
    }

    /// Asks each group once for more. Returns whether any had some, and how far each is fetched.
    pub(super) async fn poll(&mut self) -> Result<(bool, Slots), Error> {
        let mut is_news = false;
        for (_, feed) in &mut self.feeds {
            is_news |= feed.poll().await?;
        }
        Ok((is_news, self.feeds.iter().map(|(&group, feed)| (group, feed.fetched())).collect()))
    }

    /// Whether some group is read no further until the reader takes something.
    pub(super) fn is_full(&self) -> bool {
        self.feeds.values().any(GroupFeed::is_full)
    }

    /// Adds the present end of the log for each group that `limits` lacks. Returns whether there was one.
    pub(super) async fn extend_to_now(&mut self, limits: &mut Slots) -> Result<bool, Error> {
        let groups: Vec<_> = self.feeds.keys().copied().filter(|group| !limits.contains_key(group)).collect();
        let now = self.now(groups).await?;
        let is_any = !now.is_empty();
        limits.extend(now);
        Ok(is_any)
    }

    async fn now(&mut self, groups: Vec<GroupId>) -> Result<Slots, Error> {
        let mut slots = Slots::new();
        for (group, last) in last_slots(&self.client, groups).await? {
            if let (Last::Removed(end), Some(feed)) = (last, self.feeds.get_mut(&group)) {
                feed.set_end(end);
            }
            slots.insert(group, last.slot());
        }
        Ok(slots)
    }

    /// Gives `sink` everything that was acknowledged before the call.
    pub(super) async fn catch_up<E: From<Error>>(
        &mut self,
        sink: &mut impl FnMut(Applied) -> Result<(), E>,
    ) -> Result<(), E> {
        let mut limits = Slots::new();
        while self.extend_to_now(&mut limits).await? {
            while let Some(applied) = self.next_until(&limits, None).await? {
                sink(applied)?;
            }
        }
        Ok(())
    }

    /// The next slot on the way to `limits`; none once they are passed. To keep a key's changes in order a group may go beyond its
    /// limit, but never beyond `cut`.
    pub(super) async fn next_until(
        &mut self,
        limits: &Slots,
        cut: Option<&Slots>,
    ) -> Result<Option<Applied>, Error> {
        loop {
            let behind = self.feeds.iter().find_map(|(&group, feed)| {
                let limit = if self.retired.contains(&group) { Slot::LAST } else { *limits.get(&group)? };
                (!feed.has_passed(limit)).then_some((group, limit))
            });
            let Some((group, limit)) = behind else {
                self.feeds.retain(|group, _| !self.retired.contains(group));
                return Ok(None);
            };
            if let Some(applied) = self.next_for(group, limit, cut).await? {
                return Ok(Some(applied));
            }
        }
    }

    /// A group's next slot up to `limit`, or another group's that has to come first.
    pub(super) async fn next_for(
        &mut self,
        mut group: GroupId,
        limit: Slot,
        cut: Option<&Slots>,
    ) -> Result<Option<Applied>, Error> {
        if !self.load(group, limit).await? {
            return Ok(None);
        }
        let mut waiting = Vec::new();
        while let Some(source) = self.awaited_by(group, cut).await? {
            waiting.push(group);
            if let Some(place) = waiting.iter().position(|&group| group == source) {
                // Partitions have crossed. An arrival's revision is above those of its keys' earlier changes, so whatever
                // the lowest one waits for has passed.
                let rank = |group: &GroupId| {
                    self.head(*group)
                        .map(|head| (head.revision, head.commit.as_ref().map(|commit| commit.id)))
                };
                group = waiting[place..].iter().copied().min_by_key(rank).unwrap_or(group);
                break;
            }
            group = source;
        }
        if let Some(Commit { moves: true, others, sources, .. }) =
            self.head(group).and_then(|it| it.commit.as_ref())
        {
            // A watch may have been resumed without a group whose last changes it had not seen.
            let sources = sources.iter().filter(|_| self.purpose == Purpose::Watch);
            if let Some(&silent) = others.iter().chain(sources).find(|it| self.silent.contains(it)) {
                return Err(FeedError::Silent(silent).into());
            }
        }
        Ok(self.take(group))
    }

    async fn load(&mut self, group: GroupId, limit: Slot) -> Result<bool, Error> {
        match self.feeds.get_mut(&group) {
            Some(feed) => feed.load(limit).await,
            None => Ok(false),
        }
    }

    fn head(&self, group: GroupId) -> Option<&Applied> {
        self.feeds.get(&group)?.ahead().next()
    }

    /// If a group's next slot brings partitions: their old group, while that may have changes to them still to come.
    async fn awaited_by(&mut self, group: GroupId, cut: Option<&Slots>) -> Result<Option<GroupId>, Error> {
        let commit = self.head(group).and_then(|applied| applied.commit.as_ref());
        let Some(Commit { id, sources, .. }) =
            commit.filter(|it| it.moves && self.purpose == Purpose::Watch).cloned()
        else {
            return Ok(None);
        };
        for source in sources {
            self.add(source, FOUNDED); // The directory's feed may not have got to its founding yet.
            if !self.feeds.contains_key(&source)
                || self.split.get(&id).is_some_and(|it| it.committed.contains(&source))
            {
                continue;
            }
            if !self.sources.contains_key(&(group, source)) {
                let now = self.now(vec![source]).await?[&source];
                self.sources.insert((group, source), now);
            }
            let at_cut = cut.and_then(|cut| cut.get(&source)).copied().unwrap_or(Slot::LAST);
            if self.load(source, self.sources[&(group, source)].min(at_cut)).await? {
                return Ok(Some(source));
            }
        }
        Ok(None)
    }

    fn take(&mut self, group: GroupId) -> Option<Applied> {
        let applied = self.feeds.get_mut(&group)?.take()?;
        self.written.extend(applied.has_writes().then_some(group));
        if let Some(Commit { id, others, .. }) = &applied.commit {
            self.sources.retain(|&(waiting, _), _| waiting != group);
            let split = self.split.entry(*id).or_default();
            split.committed.insert(group);
            split.others.extend(others);
            if split.committed.contains(&id.coordinator) && split.others.is_subset(&split.committed) {
                self.split.remove(id);
            }
        }
        match applied.regroup.filter(|_| group == DIRECTORY) {
            Some(Regroup::Founded(group)) => self.add(group, FOUNDED),
            Some(Regroup::Removed(group, end)) => {
                self.feeds.get_mut(&group).into_iter().for_each(|feed| feed.set_end(end));
                self.retired.insert(group);
            }
            None => {}
        }
        Some(applied)
    }

    /// The transactions that have committed in some of their groups and, as far as the feed has shown, not in all.
    pub(super) fn split(&self) -> BTreeSet<TransactionId> {
        self.split.keys().copied().collect()
    }

    /// Takes it that a transaction has committed in its other groups before the feed began.
    pub(super) fn forget(&mut self, id: TransactionId) {
        self.split.remove(&id);
    }

    /// A group that has to go on, because a transaction is split.
    pub(super) fn lagging(&mut self) -> Option<GroupId> {
        while let Some((id, PartialCommit { committed, others })) = self.split.first_key_value() {
            let mut missing = others
                .iter()
                .chain(std::slice::from_ref(&id.coordinator))
                .filter(|group| !committed.contains(group));
            let lagging = missing.find_map(|&group| match self.feeds.get(&group) {
                Some(feed) => (!feed.has_passed(Slot::LAST)).then_some(group),
                None => (!self.retired.contains(&group)).then_some(DIRECTORY), // Its founding is still to come.
            });
            if lagging.is_some() {
                return lagging;
            }
            self.split.pop_first();
        }
        None
    }

    /// Whether the store really had the state of the slots that were passed. It had if no group has changed since, or if all groups
    /// but one were unchanged from [`Self::forget_writes`] until the call.
    pub(super) async fn is_real(&mut self) -> Result<bool, Error> {
        let mut changed = self.written.clone();
        for (group, now) in self.now(self.feeds.keys().copied().collect()).await? {
            let Some(feed) = self.feeds.get_mut(&group) else { continue };
            let is_news = |applied: &Applied| {
                applied.slot <= now && (applied.has_writes() || applied.regroup.is_some())
            };
            if !feed.look_ahead(now).await? || feed.ahead().any(is_news) {
                changed.insert(group);
                if changed.len() > 1 {
                    return Ok(false);
                }
            }
        }
        Ok(true)
    }
}
