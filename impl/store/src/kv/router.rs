//! Routes each store request to its group, and drives cross-group operations by the rules of `spec::shard`.
//!
//! A single-group request costs no more than with only one group. Only denied requests are retried, since they changed nothing.

use std::collections::{BTreeMap, BTreeSet};
use std::future::Future;
use std::sync::{Arc, PoisonError, RwLock};
use std::time::Duration;

use spec::Slot;
use spec::shard::{DIRECTORY, GroupId, Move, Partition, TransactionId};

use super::control::{Control, Inquiry, Report, Trailer};
use super::transaction::AHEAD_MAX;
use super::{
    Action, Change, Condition, Entry, Guard, Lifetime, Outcome, Prepare, Question, Reply, Step, Usage,
    partition_of, partitions,
};
use crate::pending::Pending;

/// How long to wait before aborting a blocking transaction, whose initiator may be on a slow link.
const TIMEOUT: Duration = Duration::from_secs(1);
/// Initial and maximum polling backoff.
const PAUSE: Duration = Duration::from_millis(1);
const PAUSE_MAX: Duration = Duration::from_millis(20);

/// Access to the groups, from a client or from a server that hosts them all. Requests are sent eagerly.
pub trait Groups: Clone + Send + Sync + 'static {
    type Error: Send + 'static;
    /// Proposes a change. Resolves to its slot and the store's reply.
    fn propose(&self, group: GroupId, change: Vec<u8>) -> Pending<(Slot, Vec<u8>), Self::Error>;
    fn read(&self, group: GroupId, question: Vec<u8>) -> Pending<Vec<u8>, Self::Error>;
    fn pause(&self, length: Duration) -> impl Future<Output = ()> + Send;
    /// The caller's timeout.
    fn timeout(&self) -> Duration;
    /// The error for a timeout that changed nothing.
    fn late(&self) -> Self::Error;
    /// The error for a reply that does not match the request.
    fn unexpected() -> Self::Error;
    /// Whether the error means that the group was removed, and the request changed nothing.
    fn is_removed(error: &Self::Error) -> bool;
}

/// The cached assignment of partitions to groups.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
struct Directory {
    initial_groups: u16,
    groups: u16,
    moved: BTreeMap<Partition, GroupId>,
    version: Slot,
    closed: Vec<GroupId>,
    removed: Vec<GroupId>,
}

impl Directory {
    fn owner(&self, partition: Partition) -> GroupId {
        self.moved.get(&partition).copied().unwrap_or(partition % self.initial_groups)
    }

    fn group_of(&self, key: &[u8]) -> GroupId {
        if self.initial_groups == 1 && self.moved.is_empty() {
            return DIRECTORY;
        }
        self.owner(partition_of(key, self.initial_groups))
    }
}

/// Routes keys to groups. Clones share the cached directory.
#[derive(Clone, Debug)]
pub struct Router<G> {
    groups: G,
    directory: Arc<RwLock<Directory>>,
}

/// A request for a page of at most `max` keys with a prefix, after a given key, with or without values.
#[derive(Clone, Debug)]
pub struct Scan {
    pub prefix: Vec<u8>,
    pub after: Option<Vec<u8>>,
    pub max: u32,
    pub values: bool,
}

/// Keys that were found, whether there are more, and how many the store holds in all.
pub(crate) type Page = (Vec<(Vec<u8>, Entry)>, bool, u64);

/// A freeze of all groups.
#[derive(Clone, Debug)]
pub struct Frozen {
    id: TransactionId,
    /// The slot at which each group is frozen.
    pub(crate) slots: BTreeMap<GroupId, Slot>,
}

/// One group's guards and steps, with their indices in the whole transaction.
#[derive(Default)]
struct Share {
    guards: Vec<(usize, Guard)>,
    steps: Vec<(usize, Step)>,
}

impl<G> Router<G> {
    /// A router that initially assumes `initial_groups` groups.
    pub fn new(groups: G, initial_groups: u16) -> Self {
        let initial_groups = initial_groups.max(1);
        let directory = Directory { initial_groups, groups: initial_groups, ..Directory::default() };
        Self { groups, directory: Arc::new(RwLock::new(directory)) }
    }

    /// A router that shares this directory but accesses the groups through `groups`.
    pub(crate) fn with<H>(&self, groups: H) -> Router<H> {
        Router { groups, directory: Arc::clone(&self.directory) }
    }

    /// The underlying access to the groups.
    pub fn reach(&self) -> &G {
        &self.groups
    }

    /// The known groups, excluding removed ones.
    pub fn groups(&self) -> BTreeSet<GroupId> {
        self.read_directory(|it| (0..it.groups).filter(|group| !it.removed.contains(group)).collect())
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
        self.read_directory(|directory| {
            let mut groups = keys.into_iter().map(|key| directory.group_of(key));
            let first = groups.next().unwrap_or(DIRECTORY);
            groups.all(|group| group == first).then_some(first)
        })
    }

    fn read_directory<T>(&self, read: impl FnOnce(&Directory) -> T) -> T {
        read(&self.directory.read().unwrap_or_else(PoisonError::into_inner))
    }
}

impl<G: Groups> Router<G> {
    /// Executes a change. Returns its revision and the store's reply. A cross-group change has no single revision: read its keys
    /// to get theirs. A change that the quota refuses gets [`OVER_QUOTA`].
    pub async fn change(&self, change: Change) -> Result<(Slot, Reply), G::Error> {
        let mut waited = Duration::ZERO;
        loop {
            let (group, slot, reply) = match (self.only_group(change.named()), &change) {
                (None, Change::Transaction { guards, steps }) => self.transact(guards, steps).await?,
                (group, _) => {
                    let group = group.unwrap_or(DIRECTORY);
                    let (slot, reply) = self.propose(group, change.encode()).await?;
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

    /// Refreshes the directory and returns the owner of each partition.
    pub async fn partitions(&self) -> Result<Vec<GroupId>, G::Error> {
        self.learn().await?;
        Ok(self.read_directory(|directory| {
            (0..partitions(directory.initial_groups)).map(|partition| directory.owner(partition)).collect()
        }))
    }

    /// Answers a question.
    pub async fn ask(&self, question: Question) -> Result<Reply, G::Error> {
        let mut waited = Duration::ZERO;
        let keys: Vec<&[u8]> = match &question {
            Question::Get { key } => vec![key],
            Question::Read(steps) => steps.iter().map(|step| step.key.as_slice()).collect(),
            Question::List { prefix, after } => {
                let scan = Scan { prefix: prefix.clone(), after: after.clone(), max: u32::MAX, values: true };
                let (entries, more, _) = self.scan(scan).await?;
                let entries = entries.into_iter().map(|(key, entry)| (key, entry.value)).collect();
                return Ok(Reply::Listed { entries, more });
            }
            Question::Scan { prefix, after, max, values } => {
                let (prefix, after) = (prefix.clone(), after.clone());
                let (entries, more, total) =
                    self.scan(Scan { prefix, after, max: *max, values: *values }).await?;
                return Ok(Reply::Scanned { entries, more, total });
            }
            _ => Vec::new(),
        };
        let encoded = question.encode();
        loop {
            let (group, reply) = match (self.only_group(keys.iter().copied()), &question) {
                // Read atomically, in a read-only transaction.
                (None, Question::Read(steps)) => {
                    let (group, _, reply) = self.transact(&[], steps).await?;
                    (group, reply)
                }
                (group, _) => {
                    let group = group.unwrap_or(DIRECTORY);
                    (group, self.question(group, encoded.clone()).await?)
                }
            };
            if !self.heed(group, &reply, &mut waited).await? {
                return Ok(reply);
            }
        }
    }

    /// A page of keys from all groups. Each key is read at some point during the call.
    pub async fn scan(&self, mut scan: Scan) -> Result<Page, G::Error> {
        loop {
            let (mut entries, more, total) = self.scan_once(&scan).await?;
            let last = entries.last().map(|(key, _)| key.clone());
            entries.retain(|(_, entry)| entry.lives_ms != Some(0));
            if !entries.is_empty() || !more || last.is_none() {
                return Ok((entries, more, total));
            }
            scan.after = last;
        }
    }

    /// Like [`Self::scan`], with the expired keys at which groups have ended their pages.
    async fn scan_once(&self, scan: &Scan) -> Result<Page, G::Error> {
        let mut waited = Duration::ZERO;
        let question = || {
            let Scan { prefix, after, max, values } = scan.clone();
            Question::Scan { prefix, after, max, values }.encode()
        };
        'anew: loop {
            let version = self.read_directory(|directory| directory.version);
            let groups = self.groups();
            let asked: Vec<_> =
                groups.iter().map(|&group| (group, self.groups.read(group, question()))).collect();
            let (mut found, mut end, mut total) = (BTreeMap::new(), None::<Vec<u8>>, 0);
            for (group, answer) in asked {
                let mut reply = decode::<G>(answer.await)?;
                while self.heed(group, &reply, &mut waited).await? {
                    if reply == REMOVED {
                        continue 'anew;
                    }
                    reply = self.question(group, question()).await?;
                }
                let Reply::Scanned { entries, more, total: held } = reply else {
                    return Err(G::unexpected());
                };
                if more {
                    // Later keys go on a later page, because this group may have more that precede them.
                    let last = entries.last().map(|(key, _)| key.clone()).unwrap_or_default();
                    end = Some(end.map_or(last.clone(), |end| end.min(last)));
                }
                total += held;
                found.extend(entries);
            }
            // A key that has moved meanwhile may have been missed on both sides.
            if self.learn().await? || self.read_directory(|directory| directory.version) != version {
                continue 'anew;
            }
            let mut more = end.is_some();
            if let Some(end) = end {
                found.retain(|key, _| *key <= end);
            }
            let max = usize::try_from(scan.max).unwrap_or(usize::MAX);
            more |= found.len() > max;
            return Ok((found.into_iter().take(max).collect(), more, total));
        }
    }

    async fn propose(&self, group: GroupId, change: Vec<u8>) -> Result<(Slot, Reply), G::Error> {
        decode_applied::<G>(self.groups.propose(group, change).await)
    }

    async fn question(&self, group: GroupId, question: Vec<u8>) -> Result<Reply, G::Error> {
        decode::<G>(self.groups.read(group, question).await)
    }

    /// Handles a denial. Returns whether to retry the request.
    async fn heed(&self, group: GroupId, reply: &Reply, waited: &mut Duration) -> Result<bool, G::Error> {
        match *reply {
            OVER_QUOTA => return Ok(false),
            Reply::Elsewhere { .. } | Reply::Apart { .. } => {
                if !self.learn().await? {
                    self.rest(PAUSE, waited).await?; // The partition is still moving.
                }
            }
            Reply::Locked { id, since } => self.await_end(group, id, since, waited).await?,
            _ => return Ok(false),
        }
        Ok(true)
    }

    /// Sleeps, or fails if the total wait has reached the timeout.
    async fn rest(&self, length: Duration, waited: &mut Duration) -> Result<(), G::Error> {
        if *waited >= self.groups.timeout() {
            return Err(self.groups.late());
        }
        *waited += length;
        self.groups.pause(length).await;
        Ok(())
    }

    /// Refreshes the directory. Returns whether it changed.
    pub async fn learn(&self) -> Result<bool, G::Error> {
        let reply = self.question(DIRECTORY, Question::Directory.encode()).await?;
        let learnt = match reply {
            Reply::Directory { initial_groups, groups, moved, version, closed, removed } => {
                let moved = moved.into_iter().collect();
                Directory { initial_groups: initial_groups.max(1), groups, moved, version, closed, removed }
            }
            Reply::Malformed => return Ok(false), // From a release whose partitions never move.
            _ => return Err(G::unexpected()),
        };
        let mut known = self.directory.write().unwrap_or_else(PoisonError::into_inner);
        let is_news = learnt.version > known.version || learnt.initial_groups != known.initial_groups;
        if is_news {
            *known = learnt;
        }
        Ok(is_news)
    }

    /// Waits for a transaction to end in a group. Aborts it after `TIMEOUT`, since its initiator may have died.
    async fn await_end(
        &self,
        group: GroupId,
        id: TransactionId,
        since: Slot,
        waited: &mut Duration,
    ) -> Result<(), G::Error> {
        let (met, mut pause) = (*waited, PAUSE);
        loop {
            self.rest(pause, waited).await?;
            pause = (2 * pause).min(PAUSE_MAX);
            let decided = self.question(id.coordinator, Question::Decision(id.slot).encode()).await?;
            match if decided == REMOVED { Reply::Decided(Some(false)) } else { decided } {
                Reply::Decided(Some(_)) if group == id.coordinator => return Ok(()),
                // A read-only client cannot end it, and waits for someone else to.
                Reply::Decided(Some(commit)) => {
                    let _ = self.end(group, id, commit, since).await;
                    return Ok(());
                }
                Reply::Decided(None) if *waited >= met + TIMEOUT => {
                    let _ = self.end(id.coordinator, id, false, Slot::NONE).await;
                }
                Reply::Decided(None) => {}
                _ => return Err(G::unexpected()),
            }
        }
    }

    /// Ends a transaction in a group. Returns whether it committed.
    pub async fn end(
        &self,
        group: GroupId,
        id: TransactionId,
        commit: bool,
        since: Slot,
    ) -> Result<bool, G::Error> {
        match self.propose(group, Change::End { id, commit, since }.encode()).await? {
            (_, Reply::Decided(Some(committed))) => Ok(committed),
            (_, REMOVED) => Ok(false),
            _ => Err(G::unexpected()),
        }
    }

    /// Runs a cross-group transaction. Returns the group that rejected it (or else the coordinator), a revision, and the reply.
    async fn transact(&self, guards: &[Guard], steps: &[Step]) -> Result<(GroupId, Slot, Reply), G::Error> {
        let mut shares = BTreeMap::<GroupId, Share>::new();
        for (place, guard) in guards.iter().enumerate() {
            shares.entry(self.group_of(&guard.key)).or_default().guards.push((place, guard.clone()));
        }
        for (place, step) in steps.iter().enumerate() {
            shares.entry(self.group_of(&step.key)).or_default().steps.push((place, step.clone()));
        }
        let parts = shares.iter().map(|(&group, share)| {
            let guards = share.guards.iter().map(|(_, guard)| guard.clone()).collect();
            let steps = share.steps.iter().map(|(_, step)| step.clone()).collect();
            (group, Prepare { guards, steps, ..Prepare::default() })
        });
        let prepared = match self.prepare(parts.collect()).await? {
            Ok(prepared) => prepared,
            Err((group, Reply::Unmet(index))) => {
                let place = usize::try_from(index).ok().and_then(|index| shares[&group].guards.get(index));
                let place = place.map_or(0, |(place, _)| u32::try_from(*place).unwrap_or(u32::MAX));
                return Ok((group, Slot::NONE, Reply::Unmet(place)));
            }
            Err((group, reply)) => return Ok((group, Slot::NONE, reply)),
        };
        let (id, since) = (prepared.id, prepared.slots[&prepared.id.coordinator]);
        if !self.end(id.coordinator, id, true, since).await? {
            // A waiter timed out and aborted it. Nothing has changed.
            self.finish(&prepared, false).await;
            return Ok((id.coordinator, Slot::NONE, Reply::Locked { id, since }));
        }
        self.finish(&prepared, true).await;
        let mut outcomes = vec![Outcome::Unmet; steps.len()];
        for (group, of_group) in prepared.outcomes {
            for ((place, _), outcome) in shares[&group].steps.iter().zip(of_group) {
                outcomes[*place] = outcome;
            }
        }
        // Revisions are per group, so a common one might be higher than a key's real revision.
        Ok((id.coordinator, Slot::NONE, Reply::Outcomes(outcomes)))
    }

    /// Prepares each group's part, with the first as coordinator. If a group refuses, aborts and returns that group and its
    /// reply.
    pub async fn prepare(
        &self,
        parts: Vec<(GroupId, Prepare)>,
    ) -> Result<Result<Prepared, (GroupId, Reply)>, G::Error> {
        let mut parts = parts.into_iter();
        let Some((coordinator, mut first)) = parts.next() else { return Err(G::unexpected()) };
        first.others = parts.as_slice().iter().map(|(group, _)| *group).collect();
        let (slot, reply) = self.propose(coordinator, Change::Prepare(first).encode()).await?;
        let Reply::Prepared { revision, outcomes } = reply else { return Ok(Err((coordinator, reply))) };
        let id = TransactionId { coordinator, slot };
        let (slots, outcomes) = ([(coordinator, slot)].into(), [(coordinator, outcomes)].into());
        let mut prepared = Prepared { id, slots, outcomes, revision };
        let asked: Vec<_> = parts
            .map(|(group, part)| {
                let part = Change::Prepare(Prepare { id: Some(id), ..part });
                (group, self.groups.propose(group, part.encode()))
            })
            .collect();
        let mut refused = None;
        for (group, answer) in asked {
            match decode_applied::<G>(answer.await) {
                Ok((slot, Reply::Prepared { revision, outcomes })) => {
                    prepared.slots.insert(group, slot);
                    prepared.outcomes.insert(group, outcomes);
                    prepared.revision = prepared.revision.max(revision);
                }
                Ok((_, reply)) => refused = Some(Ok((group, reply))),
                Err(error) => refused = Some(Err(error)),
            }
        }
        let Some(refused) = refused else { return Ok(Ok(prepared)) };
        self.give_up(&prepared).await;
        refused.map(Err)
    }

    /// Aborts a transaction. Parts that do not respond are cleaned up by the requests that they block.
    async fn give_up(&self, prepared: &Prepared) {
        let id = prepared.id;
        if let Ok(false) = self.end(id.coordinator, id, false, Slot::NONE).await {
            self.finish(prepared, false).await;
        }
    }

    /// Sends the coordinator's decision to the other groups.
    async fn finish(&self, prepared: &Prepared, commit: bool) {
        let Prepared { id, slots, .. } = prepared;
        let others = slots.iter().filter(|(group, _)| **group != id.coordinator);
        let ends = others.map(|(&group, &since)| {
            self.groups.propose(group, Change::End { id: *id, commit, since }.encode())
        });
        for end in ends.collect::<Vec<_>>() {
            let _ = end.await; // On failure, the next request that it blocks ends it there.
        }
    }

    /// Blocks all changes until [`Self::thaw`], or until a waiter times out and aborts the freeze.
    pub async fn freeze(&self) -> Result<Frozen, G::Error> {
        let mut waited = Duration::ZERO;
        loop {
            self.learn().await?;
            let freeze = || Prepare { freezes: true, ..Prepare::default() };
            match self.prepare(self.groups().into_iter().map(|group| (group, freeze())).collect()).await? {
                Ok(prepared) => {
                    // Keys may have moved to a new group since the directory was asked. From now on none can.
                    self.learn().await?;
                    if self.groups().iter().all(|group| prepared.slots.contains_key(group)) {
                        return Ok(Frozen { id: prepared.id, slots: prepared.slots });
                    }
                    self.give_up(&prepared).await;
                }
                Err((group, reply)) => {
                    if !self.heed(group, &reply, &mut waited).await? {
                        return Err(G::unexpected());
                    }
                }
            }
        }
    }

    /// Ends a freeze. Returns whether it held throughout, so that nothing changed.
    pub async fn thaw(&self, frozen: &Frozen) -> Result<bool, G::Error> {
        let Frozen { id, slots } = frozen;
        let was_frozen = self.end(id.coordinator, *id, true, slots[&id.coordinator]).await?;
        let prepared =
            Prepared { id: *id, slots: slots.clone(), outcomes: BTreeMap::new(), revision: Slot::NONE };
        self.finish(&prepared, was_frozen).await;
        Ok(was_frozen)
    }

    /// Moves partitions between groups online. Returns false, and changes nothing, if there was a conflict.
    pub async fn move_partitions(&self, partitions: &[Partition], way: Move) -> Result<bool, G::Error> {
        self.learn().await?; // A key's partition depends on the initial number of groups.
        let moves: Vec<_> = partitions.iter().map(|&partition| (partition, way)).collect();
        let part = || Prepare { moves: moves.clone(), ..Prepare::default() };
        let groups: BTreeSet<_> = [DIRECTORY, way.from, way.to].into();
        let parts = groups.into_iter().map(|group| (group, part())).collect();
        let mut waited = Duration::ZERO;
        let prepared = match self.prepare(parts).await? {
            Ok(prepared) => prepared,
            Err((group, reply)) => {
                self.heed(group, &reply, &mut waited).await?;
                return Ok(false);
            }
        };
        match self.copy(partitions, way, &prepared, &part).await {
            Ok(true) => {}
            Ok(false) => return Ok(false),
            Err(error) => {
                self.give_up(&prepared).await;
                return Err(error);
            }
        }
        let (id, since) = (prepared.id, prepared.slots[&DIRECTORY]);
        let committed = self.end(DIRECTORY, id, true, since).await?;
        self.finish(&prepared, committed).await;
        self.learn().await?;
        Ok(committed)
    }

    /// Copies the partitions' contents from the old group to the new one. They are locked meanwhile.
    async fn copy(
        &self,
        partitions: &[Partition],
        way: Move,
        prepared: &Prepared,
        part: &impl Fn() -> Prepare,
    ) -> Result<bool, G::Error> {
        let initial_groups = self.read_directory(|directory| directory.initial_groups);
        let (id, mut after) = (Some(prepared.id), None);
        loop {
            let reply = self.contents(way.from, partitions, after).await?;
            if reply == REMOVED {
                return Ok(false); // This move was aborted, and another one has emptied the group.
            }
            let Reply::Scanned { mut entries, more, .. } = reply else { return Err(G::unexpected()) };
            after = entries.last().map(|(key, _)| key.clone());
            entries.pop_if(|(key, _)| !partitions.contains(&partition_of(key, initial_groups)));
            if entries.is_empty() && more {
                continue;
            }
            // The old group is told which keys leave, so that it need not search for them. Guards do that and change nothing.
            let guards =
                entries.iter().map(|(key, _)| Guard { key: key.clone(), condition: Condition::Always });
            let leaving = Prepare { id, guards: guards.collect(), ..part() };
            let steps = entries.into_iter().map(|(key, Entry { value, lives_ms, .. })| {
                let lifetime = lives_ms.map_or(Lifetime::Endless, Lifetime::Millis);
                Step::new(key, Action::Put { value, lifetime })
            });
            // Sent even if it is empty: a key that is absent now may have had revisions, which must not repeat.
            let content = Prepare { id, steps: steps.collect(), above: prepared.revision, ..part() };
            let asked = [(way.from, leaving), (way.to, content)]
                .map(|(group, part)| self.groups.propose(group, Change::Prepare(part).encode()));
            let mut is_prepared = true;
            for answer in asked {
                is_prepared &= matches!(decode_applied::<G>(answer.await)?, (_, Reply::Prepared { .. }));
            }
            if !is_prepared {
                self.give_up(prepared).await;
            }
            if !is_prepared || !more {
                return Ok(is_prepared);
            }
        }
    }

    /// A page of some partitions' contents. Its last key may be of another partition.
    async fn contents(
        &self,
        group: GroupId,
        partitions: &[Partition],
        after: Option<Vec<u8>>,
    ) -> Result<Reply, G::Error> {
        let inquiry = Inquiry::Partitions { partitions: partitions.to_vec(), after: after.clone() };
        match self.question(group, inquiry.encode()).await? {
            // From an earlier release.
            Reply::Malformed => {
                self.question(group, Question::Partitions { partitions: partitions.to_vec(), after }.encode())
                    .await
            }
            reply => Ok(reply),
        }
    }

    /// The size and quota of each group.
    pub async fn usage(&self) -> Result<BTreeMap<GroupId, Usage>, G::Error> {
        self.learn().await?;
        let mut usage = BTreeMap::new();
        for group in self.groups() {
            usage.extend(self.report(group).await?.map(|report| (group, report.usage())));
        }
        Ok(usage)
    }

    /// None if the group was removed.
    async fn report(&self, group: GroupId) -> Result<Option<Report>, G::Error> {
        match self.question(group, Inquiry::Report.encode()).await? {
            REMOVED => Ok(None),
            reply => Report::of(&reply).map(Some).ok_or_else(G::unexpected),
        }
    }

    /// Sets the quota in every group. Returns false, and changes nothing, if the store gets no first quota within the timeout.
    pub async fn set_quota(&self, bytes: u64) -> Result<bool, G::Error> {
        let mut waited = Duration::ZERO;
        let quota = loop {
            // A new cluster needs a moment for its roll call.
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
        // The groups' leaders would do this by themselves, a little later.
        self.learn().await?;
        for group in self.groups().into_iter().filter(|&group| group != DIRECTORY) {
            self.propose(group, Control::Adopt(quota).encode()).await?;
        }
        Ok(true)
    }

    /// Raises every group's revisions above `at_least`.
    pub async fn raise_revisions(&self, at_least: Slot) -> Result<(), G::Error> {
        if at_least.0 >= AHEAD_MAX {
            return Err(G::unexpected());
        }
        // The directory goes first. It takes part in every move, so groups that are founded later inherit its revisions.
        self.raise_group(DIRECTORY, at_least.next()).await?;
        self.learn().await?;
        for group in self.groups().into_iter().filter(|&group| group != DIRECTORY) {
            self.raise_group(group, at_least.next()).await?;
        }
        Ok(())
    }

    /// Commits a freeze with the bound that a move carries. Every release with groups applies that alike.
    async fn raise_group(&self, group: GroupId, above: Slot) -> Result<(), G::Error> {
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
    pub async fn found(&self, foundation: Vec<u8>) -> Result<Option<GroupId>, G::Error> {
        loop {
            let group = self.read_directory(|directory| directory.groups);
            let is_founded = self.regroup(Change::Found { group, foundation: foundation.clone() }).await?;
            if is_founded || group == self.read_directory(|directory| directory.groups) {
                return Ok(is_founded.then_some(group));
            }
        }
    }

    /// Removes a group. Returns false, and changes nothing, if it has partitions or is getting some.
    pub async fn remove(&self, group: GroupId) -> Result<bool, G::Error> {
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
        match self.question(group, Question::Directory.encode()).await? {
            Reply::Directory { version, .. } => self.regroup(Change::Remove { group, last: version }).await,
            REMOVED => Ok(true),
            _ => Err(G::unexpected()),
        }
    }

    /// Asks the directory to change which groups there are. Returns whether it did.
    async fn regroup(&self, change: Change) -> Result<bool, G::Error> {
        let (_, Reply::Decided(Some(is_done))) = self.propose(DIRECTORY, change.encode()).await? else {
            return Err(G::unexpected());
        };
        self.learn().await?;
        Ok(is_done)
    }

    /// Ends abandoned transactions that a group prepared or coordinated. `known` holds those found by the previous call, which
    /// should be long ago.
    pub async fn tend(&self, group: GroupId, known: &mut BTreeSet<TransactionId>) -> Result<(), G::Error> {
        let (prepared, committed) = self.unfinished(group).await?;
        let mut found = BTreeSet::new();
        for (id, since) in prepared {
            found.insert(id);
            if !known.contains(&id) {
                continue;
            }
            if !self.groups().contains(&id.coordinator) {
                self.learn().await?; // It may be a new group, which has committed.
            }
            let is_there = self.groups().contains(&id.coordinator); // A client can name any group.
            let commit = is_there && self.end(id.coordinator, id, false, Slot::NONE).await?;
            if id.coordinator != group {
                self.end(group, id, commit, since).await?;
            }
        }
        // Each of the other groups is asked once, after all of these were committed.
        let (mut over, mut elsewhere) = (Vec::new(), BTreeMap::new());
        for (slot, others) in committed {
            let id = TransactionId { coordinator: group, slot };
            let mut is_over = known.contains(&id);
            for other in others {
                if is_over && !elsewhere.contains_key(&other) {
                    elsewhere.insert(other, self.unfinished(other).await?.0);
                }
                is_over = is_over && elsewhere[&other].iter().all(|&(prepared, _)| prepared != id);
            }
            if is_over {
                over.push(slot);
            } else {
                found.insert(id);
            }
        }
        if !over.is_empty() {
            self.propose(group, Change::Forget(over).encode()).await?;
        }
        *known = found;
        Ok(())
    }

    async fn unfinished(&self, group: GroupId) -> Result<Unfinished, G::Error> {
        match self.question(group, Question::Unfinished.encode()).await? {
            Reply::Unfinished { prepared, committed } => Ok((prepared, committed)),
            REMOVED => Ok(Unfinished::default()),
            _ => Err(G::unexpected()),
        }
    }
}

/// The fields of [`Reply::Unfinished`].
type Unfinished = (Vec<(TransactionId, Slot)>, Vec<(Slot, Vec<GroupId>)>);

/// A transaction prepared in all its groups.
pub struct Prepared {
    pub id: TransactionId,
    /// The slot in which each group prepared it.
    slots: BTreeMap<GroupId, Slot>,
    outcomes: BTreeMap<GroupId, Vec<Outcome>>,
    /// An upper bound on the revisions that the groups have reported.
    revision: Slot,
}

/// The stand-in reply for a removed group: all keys are elsewhere, and any transaction still waiting for it was aborted.
const REMOVED: Reply = Reply::Elsewhere { shards: 0 };

/// The stand-in reply for a change that would grow the store beyond its quota, and changed nothing. No store has no groups, so no
/// store gives this reply itself.
pub const OVER_QUOTA: Reply = Reply::Apart { shards: 0 };

fn decode<G: Groups>(answer: Result<Vec<u8>, G::Error>) -> Result<Reply, G::Error> {
    decode_applied::<G>(answer.map(|reply| (Slot::NONE, reply))).map(|(_, reply)| reply)
}

/// Decodes a result. Its slot is replaced by its revision if the store has added that.
fn decode_applied<G: Groups>(answer: Result<(Slot, Vec<u8>), G::Error>) -> Result<(Slot, Reply), G::Error> {
    let (slot, reply) = match answer {
        Err(error) if G::is_removed(&error) => return Ok((Slot::NONE, REMOVED)),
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
