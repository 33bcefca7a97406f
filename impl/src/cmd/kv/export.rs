//! Copies many keys as of one moment, for `kv list` and `kv export`.
//!
//! Pages are read in turn, each with the slot that it reflects. Between pages the log is followed, because servers keep only its
//! recent part, and changes to keys that are copied already are added to the [`Spill`]. Some changes depend on state that the copy
//! lacks: other keys, revisions, the time. Their keys are read again. The copy is whole at a slot where no such key is left.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use leasehold::client::{Client, ClientError, StoreClient};
use leasehold::exit::Failure;
use leasehold::kv::{Action, Change, Condition, Entry, Lifetime, Outcome, Question, Reply, STEPS_MAX, Step};
use leasehold::spec::Slot;
use leasehold::spec::shard::{GroupId, Partition};

use super::feed::{Done, Feed};
use super::spill::{Spill, overwrites};
use super::text::Pair;
use super::{failure, refused};

/// Approximate duration of a cross-group transaction.
const LOCKED_FOR: Duration = Duration::from_millis(2);
/// How long pages are read before the logs are followed again.
const PAGING: Duration = Duration::from_millis(100);
/// How long to wait for a server that has not learnt a chosen slot yet.
const LEARNT_WITHIN: Duration = Duration::from_millis(2);
/// Rounds of reading again before a single group is frozen. Each round reads only the keys changed since the previous one.
const ROUNDS_UNFROZEN: u32 = 16;
/// Maximum rounds of reading again, and of freezing.
const ROUNDS_MAX: u32 = 1000;
/// About how many bytes of keys are read again in one request.
const REREAD_BYTES: usize = 128 * 1024;

/// A tick that removes this many keys, or keys of this many bytes, may have left others for later ticks.
const FULL_TICK_KEYS: usize = 1024;
const FULL_TICK_BYTES: usize = 32 * 1024;

/// The keys with a prefix, as of one moment.
pub(super) struct Export {
    store: StoreClient,
    spill: Spill,
    /// Each group's slot at that moment.
    pub(super) slots: Vec<Slot>,
    /// False if each group is as of another moment, because the client may not freeze them.
    pub(super) is_one_moment: bool,
    /// An upper bound on the revisions up to that moment, as far as the slots and the copied keys show.
    pub(super) revision: Slot,
}

impl Export {
    /// Copies the keys as of one moment during the call. What does not fit in memory goes to a temporary file in `directory`.
    pub(super) fn take(store: &StoreClient, prefix: &[u8], directory: &Path) -> Result<Self, Failure> {
        let owners = || store.partitions().wait().map_err(|error| failure(&error));
        let (owners_before, mut spill) = (owners()?, Spill::new(directory));
        let mut copies = Vec::<GroupCopy<'_>>::new();
        for (group, client) in store.shards() {
            let mut copy = GroupCopy::begin(store, group, client, prefix)?;
            while copy.read_pages(&mut spill)? {
                copies.iter_mut().chain([&mut copy]).try_for_each(|copy| copy.keep_up(&mut spill))?;
            }
            copies.push(copy);
        }
        let is_whole = match &mut copies[..] {
            [only] => only.complete(only.now()?, ROUNDS_UNFROZEN, &mut spill)?,
            _ => false,
        };
        let is_frozen = !is_whole && complete_frozen(store, &mut copies, &mut spill)?;
        if !is_whole && !is_frozen {
            for copy in &mut copies {
                if !copy.complete(copy.now()?, ROUNDS_MAX, &mut spill)? {
                    return Err(Failure::runtime(
                        "keys change too fast for a client that may only read: export with a key that may write, which \
                         can pause writes for a moment",
                    ));
                }
            }
        }
        // Without a freeze, a key on its way between groups may have been missed on both sides.
        if !is_frozen && owners()? != owners_before {
            return Err(regrouped());
        }
        let slots = copies.iter().map(GroupCopy::slot).collect();
        let revision = copies.iter().map(GroupCopy::revision_max).max().unwrap_or(Slot::NONE);
        Ok(Self {
            store: store.clone(),
            spill,
            slots,
            is_one_moment: is_frozen || copies.len() == 1,
            revision,
        })
    }

    /// Gives `emit` each pair, in key order.
    pub(super) fn for_each(self, emit: impl FnMut(Pair) -> Result<(), Failure>) -> Result<(), Failure> {
        self.spill.merge(|group, key| self.store.is_in(group, key), emit) // Skips keys that moved away during the copy.
    }
}

/// Freezes all groups once the copies have nearly caught up, and completes them. Returns false if the client may not.
fn complete_frozen(
    store: &StoreClient,
    copies: &mut [GroupCopy<'_>],
    spill: &mut Spill,
) -> Result<bool, Failure> {
    for _ in 0..ROUNDS_MAX {
        // Twice, because much may be written during a long first round.
        for _ in 0..2 {
            copies.iter_mut().try_for_each(|copy| copy.keep_up(spill))?;
        }
        let frozen = match store.freeze().wait() {
            Ok(frozen) => frozen,
            Err(ClientError::Forbidden) => return Ok(false),
            Err(error) => return Err(failure(&error)),
        };
        let is_whole = match frozen.slots().keys().eq(copies.iter().map(|copy| &copy.group)) {
            true => copies.iter_mut().try_fold(true, |is_whole, copy| {
                copy.replays = false;
                Ok(is_whole && copy.complete(frozen.slots()[&copy.group], ROUNDS_UNFROZEN, spill)?)
            }),
            false => Err(regrouped()),
        };
        // Also after a failure, so that writers need not wait for the freeze to time out.
        let has_held = store.thaw(frozen).wait();
        if is_whole? && has_held.map_err(|error| failure(&error))? {
            return Ok(true);
        }
    }
    Err(too_much_is_written())
}

/// The copy of one group so far.
struct GroupCopy<'a> {
    store: &'a StoreClient,
    group: GroupId,
    client: Client,
    prefix: &'a [u8],
    feed: Feed,
    /// Each page's last key (none for the last page), and the slot that it reflects. Pages that the feed has passed count as one.
    pages: VecDeque<(Option<Vec<u8>>, Slot)>,
    /// The slot that each key which was read again reflects, until the feed has passed it.
    reread: BTreeMap<Vec<u8>, Slot>,
    /// Keys with a change that cannot be replayed.
    unsure: BTreeSet<Vec<u8>>,
    /// About how many bytes they take in a request.
    unsure_bytes: usize,
    /// The latest slot that any read reflects.
    read_up_to: Slot,
    /// The highest revision that was read.
    revision: Slot,
    /// The partitions that have moved away.
    left: BTreeSet<Partition>,
    /// False if the log may not show what a change did: other groups or a freeze can have it rejected, which not every server
    /// reports, and keys that expire in a crowd are gone before a tick names them.
    replays: bool,
}

impl<'a> GroupCopy<'a> {
    fn begin(
        store: &'a StoreClient,
        group: GroupId,
        client: Client,
        prefix: &'a [u8],
    ) -> Result<Self, Failure> {
        let now = last_slot(&client)?;
        Ok(Self::after(now, store, group, client, prefix))
    }

    fn after(slot: Slot, store: &'a StoreClient, group: GroupId, client: Client, prefix: &'a [u8]) -> Self {
        Self {
            store,
            group,
            feed: Feed::new(group, &client, slot.next()),
            client,
            prefix,
            pages: VecDeque::new(),
            reread: BTreeMap::new(),
            unsure: BTreeSet::new(),
            unsure_bytes: 0,
            read_up_to: slot,
            revision: Slot::NONE,
            left: BTreeSet::new(),
            replays: store.shards().count() == 1,
        }
    }

    fn now(&self) -> Result<Slot, Failure> {
        last_slot(&self.client)
    }

    /// The last slot that was followed.
    fn slot(&self) -> Slot {
        Slot(self.feed.next_slot().0 - 1)
    }

    /// An upper bound on the group's revisions. They are its slots plus an offset, which no key's revision is below.
    fn revision_max(&self) -> Slot {
        let offset = if self.revision > self.slot() || !self.replays { self.revision.0 } else { 0 };
        Slot(self.slot().0.saturating_add(offset))
    }

    /// Reads pages for a while. Returns whether more follow.
    fn read_pages(&mut self, spill: &mut Spill) -> Result<bool, Failure> {
        let begun = Instant::now();
        loop {
            let after = self.pages.back().and_then(|(end, _)| end.clone());
            let question =
                Question::Scan { prefix: self.prefix.to_vec(), after, max: u32::MAX, values: true };
            let (as_of, reply) = ask(&self.client, &question)?;
            let Reply::Scanned { entries, more, .. } = reply else { return Err(refused(&reply)) };
            self.pages.push_back((entries.last().filter(|_| more).map(|(key, _)| key.clone()), as_of));
            self.read_up_to = self.read_up_to.max(as_of);
            entries.into_iter().try_for_each(|(key, entry)| self.put(key, entry, spill))?;
            if !more || begun.elapsed() >= PAGING {
                return Ok(more);
            }
        }
    }

    fn put(&mut self, key: Vec<u8>, entry: Entry, spill: &mut Spill) -> Result<(), Failure> {
        let Entry { value, lives_ms, revision } = entry;
        self.revision = self.revision.max(revision);
        let action = match lives_ms {
            Some(0) => Action::Delete,
            _ => Action::Put { value, lifetime: lives_ms.map_or(Lifetime::Endless, Lifetime::Millis) },
        };
        spill.push(self.group, Step::new(key, action))
    }

    /// Takes in what has been written by now.
    fn keep_up(&mut self, spill: &mut Spill) -> Result<(), Failure> {
        self.follow(self.now()?, spill)?;
        self.reread_unsure(spill)
    }

    /// Makes the copy whole as of slot `least` or a later one. Returns false if keys were still changing after so many rounds.
    fn complete(&mut self, least: Slot, rounds: u32, spill: &mut Spill) -> Result<bool, Failure> {
        for _ in 0..rounds {
            self.follow(least.max(self.read_up_to), spill)?;
            if self.unsure.is_empty() && self.read_up_to <= self.slot() {
                return Ok(true);
            }
            self.reread_unsure(spill)?;
        }
        Ok(false)
    }

    /// Takes in the changes up to slot `last`, which is chosen.
    fn follow(&mut self, last: Slot, spill: &mut Spill) -> Result<(), Failure> {
        let (timeout, mut heard) = (self.client.timeout(), Instant::now());
        while self.slot() < last {
            let (is_there, done) = self.feed.next_within(LEARNT_WITHIN).map_err(|error| match error {
                ClientError::Compacted { .. } => too_much_is_written(),
                ClientError::Removed(_) => regrouped(),
                error => failure(&error),
            })?;
            if let Some(done) = done {
                self.apply(done, spill)?;
            }
            if self.unsure.len() >= STEPS_MAX || self.unsure_bytes >= REREAD_BYTES {
                self.reread_unsure(spill)?;
            }
            if is_there {
                heard = Instant::now();
            } else if heard.elapsed() >= timeout {
                return Err(failure(&ClientError::NoAnswer(timeout)));
            }
        }
        let slot = self.slot();
        self.reread.retain(|_, as_of| *as_of > slot);
        while self.pages.get(1).is_some_and(|&(_, as_of)| as_of <= slot) {
            self.pages.pop_front();
        }
        Ok(())
    }

    fn apply(&mut self, Done { slot, change, moves }: Done, spill: &mut Spill) -> Result<(), Failure> {
        for (partition, way) in moves {
            // The copy still has the keys that it left with, and would never learn which of them were deleted elsewhere.
            if way.to == self.group && self.left.contains(&partition) {
                return Err(regrouped());
            }
            self.left.extend((way.from == self.group).then_some(partition));
        }
        if let Change::Tick(tick) = &change {
            let bytes: usize = change.keys().map(<[u8]>::len).sum();
            self.replays &= tick.expired.len() < FULL_TICK_KEYS && bytes < FULL_TICK_BYTES;
        }
        let steps = match self.replays {
            true => independent_steps(change),
            false => Err(Box::new(change)),
        };
        match steps {
            Ok(steps) => {
                for step in steps {
                    if step.only_reads() || !self.lacks(slot, &step.key) {
                        continue;
                    }
                    if !is_replayable(&step) {
                        self.doubt(&step.key);
                        continue;
                    }
                    if overwrites(&step) {
                        self.unsure.remove(&step.key);
                    }
                    spill.push(self.group, step)?;
                }
            }
            Err(change) => {
                for key in change.keys() {
                    if self.lacks(slot, key) {
                        self.doubt(key);
                    }
                }
            }
        }
        Ok(())
    }

    fn doubt(&mut self, key: &[u8]) {
        if self.unsure.insert(key.to_vec()) {
            self.unsure_bytes += key.len();
        }
    }

    /// Whether the copy still needs this slot's change to this key. A page that is read later will reflect it.
    fn lacks(&self, slot: Slot, key: &[u8]) -> bool {
        // The key is covered by the first page that ends at or after it.
        let page = self.pages.partition_point(|(end, _)| end.as_deref().is_some_and(|end| end < key));
        let as_of = self.reread.get(key).or(self.pages.get(page).map(|(_, as_of)| as_of));
        key.starts_with(self.prefix) && as_of.is_some_and(|&as_of| slot > as_of)
    }

    fn reread_unsure(&mut self, spill: &mut Spill) -> Result<(), Failure> {
        let keys: Vec<_> = std::mem::take(&mut self.unsure).into_iter().collect();
        self.unsure_bytes = 0;
        self.reread(&keys, spill)
    }

    fn reread(&mut self, keys: &[Vec<u8>], spill: &mut Spill) -> Result<(), Failure> {
        if keys.is_empty() {
            return Ok(());
        }
        let bytes: usize = keys.iter().map(Vec::len).sum();
        let is_too_long = keys.len() > STEPS_MAX || (keys.len() > 1 && bytes > 2 * REREAD_BYTES);
        let steps = || keys.iter().map(|key| Step::new(key.clone(), Action::Get)).collect();
        let answer = if is_too_long { None } else { Some(ask(&self.client, &Question::Read(steps()))?) };
        let (as_of, outcomes) = match answer {
            Some((as_of, Reply::Outcomes(outcomes))) => (as_of, outcomes),
            None | Some((_, Reply::TooMuch)) if keys.len() > 1 => {
                let (some, others) = keys.split_at(keys.len() / 2);
                return self.reread(some, spill).and_then(|()| self.reread(others, spill));
            }
            Some((_, Reply::Elsewhere { .. } | Reply::Apart { .. })) => {
                // Keys that have moved away are in the copy of their new group.
                self.store.partitions().wait().map_err(|error| failure(&error))?;
                let here = keys.iter().filter(|key| self.store.is_in(self.group, key));
                let here: Vec<_> = here.cloned().collect();
                return if here.len() < keys.len() { self.reread(&here, spill) } else { Err(regrouped()) };
            }
            other => return Err(refused(&other.map_or(Reply::TooMuch, |(_, reply)| reply))),
        };
        self.read_up_to = self.read_up_to.max(as_of);
        for (key, outcome) in keys.iter().zip(outcomes) {
            self.reread.insert(key.clone(), as_of);
            match outcome {
                Outcome::Found(entry) => self.put(key.clone(), entry, spill)?,
                _ => spill.push(self.group, Step::new(key.clone(), Action::Delete))?,
            }
        }
        Ok(())
    }
}

/// Whether a step's result follows from its key's value alone, and neither from its revision nor from the time.
fn is_replayable(step: &Step) -> bool {
    let expires_at_once = matches!(
        step.action,
        Action::Put { lifetime: Lifetime::Millis(0), .. } | Action::Live(Lifetime::Millis(0))
    );
    !expires_at_once && !matches!(step.condition, Condition::UnchangedSince(_))
}

/// A change as steps, each of which depends on its own key alone; or the change itself if it is not of that kind.
fn independent_steps(change: Change) -> Result<Vec<Step>, Box<Change>> {
    let put = |key, value, lifetime| Step::new(key, Action::Put { value, lifetime });
    Ok(vec![match change {
        Change::Put { key, value } => put(key, value, Lifetime::Endless),
        Change::Delete { key } => Step::new(key, Action::Delete),
        Change::Swap { key, expected, value } => {
            put(key, value, Lifetime::Kept).only_if(Condition::Equals(expected))
        }
        Change::PutIfAbsent { key, value } => put(key, value, Lifetime::Endless).only_if(Condition::Absent),
        Change::DeleteIfEqual { key, expected } => {
            Step::new(key, Action::Delete).only_if(Condition::Equals(expected))
        }
        // If any step reads a value, the store may have rejected them all for too long a reply.
        Change::Transaction { guards, steps }
            if guards.is_empty()
                && steps.len() <= STEPS_MAX
                && !steps.iter().any(|step| matches!(step.action, Action::Get)) =>
        {
            return Ok(steps);
        }
        other => return Err(Box::new(other)),
    }])
}

/// A group's last slot, by a linearizable read.
pub(super) fn last_slot(client: &Client) -> Result<Slot, Failure> {
    let read = client.read_as_of(Question::Read(Vec::new()).encode()).wait();
    Ok(read.map_err(|error| failure(&error))?.0)
}

/// Queries a group, and returns the reply with the slot that it reflects. Waits for keys locked by a transaction: the servers end
/// it if nobody else does.
pub(crate) fn ask(client: &Client, question: &Question) -> Result<(Slot, Reply), Failure> {
    let begun = Instant::now();
    loop {
        let (as_of, bytes) = client.read_as_of(question.encode()).wait().map_err(|error| failure(&error))?;
        match Reply::decode(&bytes).unwrap_or(Reply::Malformed) {
            Reply::Locked { .. } if begun.elapsed() < client.timeout() => thread::sleep(LOCKED_FOR),
            reply => return Ok((as_of, reply)),
        }
    }
}

fn regrouped() -> Failure {
    Failure::runtime(
        "the groups changed during the export: export again when `leasehold groups` has finished",
    )
}

fn too_much_is_written() -> Failure {
    Failure::runtime(
        "this client cannot read the log as fast as it is written: export from a machine that is less busy or nearer to \
         the servers, or under a lighter load",
    )
}

#[cfg(test)]
mod tests {
    use std::net::UdpSocket;

    use leasehold::config::NodeConfig;

    use super::*;

    /// Applies a change in slot 5 to a copy of the keys up to `f` as of slot 1, and up to `p` as of slot 9. Returns how many
    /// keys are to be read again, and how many were replayed.
    fn after(change: Change) -> (usize, usize) {
        let silent = UdpSocket::bind("127.0.0.1:0").unwrap();
        let config = NodeConfig::new(0, "".into(), vec![silent.local_addr().unwrap()]);
        let client = Client::connect(&config.destination(None).unwrap()).unwrap();
        let (store, mut spill, mut replayed) = (client.store(), Spill::new(Path::new("")), 0);
        let mut copy = GroupCopy::after(Slot(1), &store, 0, client, b"");
        copy.pages = [(Some(b"f".into()), Slot(1)), (Some(b"p".into()), Slot(9))].into();
        copy.apply(Done { slot: Slot(5), change, moves: Vec::new() }, &mut spill).unwrap();
        let count = |_| {
            replayed += 1;
            Ok(())
        };
        spill.merge(|_, _| true, count).unwrap();
        (copy.unsure.len(), replayed)
    }

    #[test]
    fn keys_are_read_again_after_a_transaction_that_may_have_been_refused() {
        let add = || Step::new("a", Action::Add(1));
        assert_eq!(after(Change::steps(vec![add(), Step::new("x", Action::Get)])), (1, 0));
        assert_eq!(after(Change::steps(vec![add(); STEPS_MAX + 1])), (1, 0));
        assert_eq!(after(Change::steps(vec![add()])), (0, 1));
    }

    #[test]
    fn a_change_is_replayed_only_on_a_page_that_was_read_before_it() {
        let replayed = |key| after(Change::steps(vec![Step::new(key, Action::Add(1))])).1;
        assert_eq!(["f", "g", "p", "q"].map(replayed), [1, 0, 0, 0]);
    }
}
