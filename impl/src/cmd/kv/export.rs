//! `kv list` and `kv export`: many keys at once.
//!
//! An export is the store as of one slot, however long it takes and whatever is written meanwhile. Pages are read in turn, each
//! with the slot that it reflects, and later log entries are replayed on the copy. Some changes depend on state that the copy
//! lacks: other keys, revisions, the time. Their keys are re-read until none is left.

use std::collections::{BTreeMap, BTreeSet};
use std::thread;
use std::time::{Duration, Instant};

use leasehold::client::{Client, ClientError, StoreClient};
use leasehold::exit::Failure;
use leasehold::kv::{
    Action, Change, Condition, Entry, Lifetime, Outcome, Question, Reply, STEPS_MAX, Step, Store,
};
use leasehold::spec::Slot;
use leasehold::spec::shard::GroupId;

use super::feed::{Done, Feed};
use super::{failure, refused};

/// Approximate duration of a cross-group transaction.
const LOCKED_FOR: Duration = Duration::from_millis(2);
/// Maximum rounds of re-reading. Each round reads only the keys changed since the previous one.
const ROUNDS_MAX: u32 = 1000;

/// The copy of one group so far.
struct Export<'a> {
    client: Client,
    prefix: &'a [u8],
    store: Store,
    /// Each page's last key, and the slot that it reflects.
    pages: Vec<(Option<Vec<u8>>, Slot)>,
    /// The slot that each re-read key reflects.
    again: BTreeMap<Vec<u8>, Slot>,
    /// Keys with a change that cannot be replayed.
    unsure: BTreeSet<Vec<u8>>,
    /// The changes since the first page; none until all pages are read.
    feed: Option<Feed>,
    /// Whether there are other groups. If so, a change may have been rejected because of them, and not every server knows.
    is_shared: bool,
}

/// Copies the keys with a prefix as of one moment during the call. Also returns each group's slot at that moment.
///
/// With several groups, all are frozen once the copies have nearly caught up, and the copies are then completed. A read-only
/// client cannot freeze, so it gets each group as of a different moment; the returned flag is then false.
pub(super) fn export(store: &StoreClient, prefix: &[u8]) -> Result<(Vec<Slot>, bool, Store), Failure> {
    let failed = |error| failure(&error);
    store.partitions().wait().map_err(failed)?;
    let (mut copies, is_shared) = (Vec::new(), store.shards().count() > 1);
    for (group, client) in store.shards() {
        let mut copy = Export { is_shared, ..Export::new(client, prefix) };
        let up_to = copy.read_pages(group)?;
        let slot = copy.catch_up(up_to)?;
        copies.push((group, slot, copy));
    }
    let mut is_one_moment = !is_shared;
    let mut rounds = 0..ROUNDS_MAX;
    while !is_one_moment {
        rounds.next().ok_or_else(too_much_is_written)?;
        let frozen = match store.freeze().wait() {
            Ok(frozen) => frozen,
            Err(ClientError::Forbidden) => break,
            Err(error) => return Err(failed(error)),
        };
        if !frozen.slots().keys().eq(copies.iter().map(|(group, ..)| group)) {
            return Err(Failure::runtime("a group was added or removed during the export: export again"));
        }
        for (group, slot, copy) in &mut copies {
            *slot = copy.catch_up(frozen.slots()[group])?;
        }
        is_one_moment = store.thaw(frozen).wait().map_err(failed)?;
    }
    let mut all = Store::default();
    let slots = copies.iter().map(|(_, slot, _)| *slot).collect();
    for (group, _, copy) in copies {
        all.merge(copy.store, |key| store.is_in(group, key)); // Skips keys that moved away during the copy.
    }
    Ok((slots, is_one_moment, all))
}

impl<'a> Export<'a> {
    fn new(client: Client, prefix: &'a [u8]) -> Self {
        let (store, pages, again, unsure) = Default::default();
        Self { client, prefix, store, pages, again, unsure, feed: None, is_shared: false }
    }

    /// Brings the copy up to this slot, or a later one, which it returns.
    fn catch_up(&mut self, mut last: Slot) -> Result<Slot, Failure> {
        for _ in 0..ROUNDS_MAX {
            self.follow(last)?;
            if self.unsure.is_empty() {
                return Ok(last);
            }
            let keys = std::mem::take(&mut self.unsure).into_iter().collect::<Vec<_>>();
            last = self.read_again(&keys)?.max(last);
        }
        Err(too_much_is_written())
    }

    /// Reads all pages. Returns the slot that the last one reflects.
    fn read_pages(&mut self, group: GroupId) -> Result<Slot, Failure> {
        let mut after = None;
        loop {
            let question =
                Question::Scan { prefix: self.prefix.to_vec(), after, max: u32::MAX, values: true };
            let (as_of, reply) = ask(&self.client, &question)?;
            let Reply::Scanned { entries, more, .. } = reply else { return Err(refused(&reply)) };
            after = entries.last().map(|(key, _)| key.clone());
            for (key, entry) in entries {
                self.put(as_of, key, entry);
            }
            self.pages.push((after.clone().filter(|_| more), as_of));
            if !more {
                self.feed = Some(Feed::new(group, &self.client, self.pages[0].1.next()));
                return Ok(as_of);
            }
        }
    }

    fn put(&mut self, as_of: Slot, key: Vec<u8>, Entry { value, lives_ms, .. }: Entry) {
        let lifetime = lives_ms.map_or(Lifetime::Endless, Lifetime::Millis);
        self.store.change(as_of, &Change::steps(vec![Step::new(key, Action::Put { value, lifetime })]));
    }

    /// Replays changes on the copy up to slot `last`.
    fn follow(&mut self, last: Slot) -> Result<(), Failure> {
        let timeout = self.client.timeout();
        let Some(mut feed) = self.feed.take() else { return Ok(()) };
        while feed.next_slot() <= last {
            let done = feed.next_within(timeout).and_then(|(is_there, done)| {
                if is_there { Ok(done) } else { Err(ClientError::NoAnswer(timeout)) }
            });
            let done = done.map_err(|error| match error {
                ClientError::Compacted { .. } => too_much_is_written(),
                error => failure(&error),
            })?;
            if let Some(Done { slot, change, .. }) = done {
                self.apply(slot, change);
            }
        }
        self.feed = Some(feed);
        Ok(())
    }

    fn apply(&mut self, slot: Slot, change: Change) {
        match change {
            // The steps are independent. If any reads a value, the store may have rejected them all for too long a reply.
            Change::Transaction { guards, steps }
                if !self.is_shared
                    && guards.is_empty()
                    && steps.len() <= STEPS_MAX
                    && !steps.iter().any(|step| matches!(step.action, Action::Get)) =>
            {
                for step in steps {
                    match step.condition {
                        _ if !self.lacks(slot, &step.key) => {}
                        Condition::UnchangedSince(_) => _ = self.unsure.insert(step.key),
                        _ => _ = self.store.change(slot, &Change::steps(vec![step])),
                    }
                }
            }
            _ if self.is_shared || matches!(change, Change::Transaction { .. } | Change::Tick(_)) => {
                let keys = change.keys().filter(|key| self.lacks(slot, key)).map(<[u8]>::to_vec);
                let keys: Vec<_> = keys.collect();
                self.unsure.extend(keys);
            }
            simple if simple.keys().all(|key| self.lacks(slot, key)) => _ = self.store.change(slot, &simple),
            _ => {}
        }
    }

    /// Whether the copy still needs this slot's change to this key.
    fn lacks(&self, slot: Slot, key: &[u8]) -> bool {
        // The key is covered by the first page that ends at or after it.
        let page = || self.pages.iter().find(|(end, _)| end.as_deref().is_none_or(|end| key <= end));
        let as_of = self.again.get(key).copied().or_else(|| page().map(|&(_, as_of)| as_of));
        key.starts_with(self.prefix) && as_of.is_some_and(|as_of| slot > as_of)
    }

    /// Re-reads keys. Returns the latest slot that the reads reflect.
    fn read_again(&mut self, keys: &[Vec<u8>]) -> Result<Slot, Failure> {
        let steps = keys.iter().map(|key| Step::new(key.clone(), Action::Get)).collect();
        let (as_of, reply) = ask(&self.client, &Question::Read(steps))?;
        let outcomes = match reply {
            Reply::Outcomes(outcomes) => outcomes,
            Reply::TooMuch if keys.len() > 1 => {
                let (some, others) = keys.split_at(keys.len() / 2);
                return Ok(self.read_again(some)?.max(self.read_again(others)?));
            }
            reply => return Err(refused(&reply)),
        };
        for (key, outcome) in keys.iter().zip(outcomes) {
            self.again.insert(key.clone(), as_of);
            match outcome {
                Outcome::Found(entry) => self.put(as_of, key.clone(), entry),
                _ => _ = self.store.change(as_of, &Change::Delete { key: key.clone() }),
            }
        }
        Ok(as_of)
    }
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

fn too_much_is_written() -> Failure {
    Failure::runtime(
        "so much was written during the export that it could not keep up: retry, ideally under a lighter load",
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_are_read_again_after_a_transaction_that_may_have_been_refused() {
        let add = || Step::new("n", Action::Add(1));
        let refused = [vec![add(), Step::new("x", Action::Get)], vec![add(); STEPS_MAX + 1]];
        for (steps, is_unsure) in refused.map(|steps| (steps, true)).into_iter().chain([(vec![add()], false)])
        {
            let destination =
                leasehold::config::NodeConfig::new(0, "".into(), vec![([127, 0, 0, 1], 1).into()]);
            let client = Client::connect(&destination.destination(None).unwrap()).unwrap();
            let mut copy = Export { pages: vec![(None, Slot(1))], ..Export::new(client, b"") };
            copy.apply(Slot(2), Change::steps(steps));
            assert_eq!(
                (copy.unsure.len(), copy.store.entries().count()),
                if is_unsure { (1, 0) } else { (0, 1) }
            );
        }
    }
}
