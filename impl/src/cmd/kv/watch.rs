//! `kv watch`: each change as it is learnt.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, ErrorKind, Write};
use std::sync::mpsc::TryRecvError;
use std::thread;
use std::time::{Duration, Instant};

use leasehold::client::{Client, ClientError, StoreClient};
use leasehold::exit::{Exit, Failure};
use leasehold::kv::{Action, Change, Condition, Lifetime, Question, Step};
use leasehold::spec::Slot;
use leasehold::spec::merge::{Cuts, Merge};
use leasehold::spec::shard::GroupId;
use serde_json::{Map, Value, json};

use super::export::last_slot;
use super::feed::{Done, Feed};
use super::{failure, text};
use crate::cmd::{JSON_SCHEMA, on_interrupt};

/// How often to check for an interrupt.
const LOOK_EVERY: Duration = Duration::from_millis(100);
/// How long to sleep when there are several groups and all are idle.
const REST: Duration = Duration::from_millis(20);

/// How often to check for new groups.
const LOOK_FOR_GROUPS: Duration = Duration::from_secs(1);

/// What to do when a watch cannot go on.
const START_ANEW: &str = "Read the state with `leasehold kv export`, which says as of which slot, and watch from the slot after that";

/// The options of a watch.
pub(super) struct Wanted {
    pub(super) prefix: Vec<u8>,
    /// The starting slot of each group; empty to start from now.
    pub(super) from: Vec<Slot>,
    pub(super) count: Option<u64>,
    /// The interval between consistent cuts across all groups.
    pub(super) moments: Option<Duration>,
}

/// The groups' logs, and how much was printed.
struct Watcher<'a> {
    store: &'a StoreClient,
    wanted: &'a Wanted,
    feeds: BTreeMap<GroupId, Feed>,
    /// Removed groups whose logs were read to the end.
    removed: BTreeSet<GroupId>,
    printed: u64,
}

/// Why a watch ends.
enum End {
    Enough,
    Failed(Failure),
}

impl From<Failure> for End {
    fn from(failure: Failure) -> Self {
        Self::Failed(failure)
    }
}

/// Prints changes until Ctrl-C or until `count` is reached. Changes are ordered within each group, but not across groups. With
/// `moments`, output advances from one consistent cut to the next, at which no transaction is half done.
pub(super) fn watch(store: &StoreClient, wanted: &Wanted) -> Result<Exit, Failure> {
    let interrupted = on_interrupt()?;
    let mut watcher = Watcher::begin(store, wanted)?;
    eprintln!("watching from slot {}", watcher.next());
    let mut looked = Instant::now();
    loop {
        if !matches!(interrupted.try_recv(), Err(TryRecvError::Empty)) {
            break;
        }
        let went_on = match wanted.moments {
            Some(every) => watcher.print_moment(every),
            None => watcher.print_what_is_there(),
        };
        match went_on {
            Ok(()) => {}
            Err(End::Enough) => break,
            Err(End::Failed(failure)) => return Err(failure),
        }
        if looked.elapsed() >= LOOK_FOR_GROUPS {
            looked = Instant::now();
            store.partitions().wait().map_err(|error| failure(&error))?;
            watcher.add_groups();
        }
    }
    eprintln!("resume with --from {}", watcher.next());
    Ok(Exit::Done)
}

impl<'a> Watcher<'a> {
    fn begin(store: &'a StoreClient, wanted: &'a Wanted) -> Result<Self, Failure> {
        store.partitions().wait().map_err(|error| failure(&error))?;
        let clients: Vec<_> = store.shards().collect();
        let from = match wanted.from.len() {
            0 => clients
                .iter()
                .map(|(_, client)| last_slot(client).map(Slot::next))
                .collect::<Result<_, _>>()?,
            given if given == clients.len() => {
                clients
                    .iter()
                    .zip(&wanted.from)
                    .try_for_each(|((_, client), &first)| check_start(client, first))?;
                wanted.from.clone()
            }
            given => {
                let groups = clients.len();
                let message =
                    format!("--from has {given} slots, and there are {groups} groups: give one for each");
                return Err(Failure::usage(message));
            }
        };
        let feeds = clients
            .iter()
            .zip(from)
            .map(|((group, client), first)| (*group, Feed::new(*group, client, first)));
        Ok(Self { store, wanted, feeds: feeds.collect(), removed: BTreeSet::new(), printed: 0 })
    }

    /// Follows new groups from their start, since all their contents are new. Skips the first slot, which holds the membership.
    fn add_groups(&mut self) {
        for (group, client) in self.store.shards().filter(|(group, _)| !self.removed.contains(group)) {
            self.feeds.entry(group).or_insert_with(|| Feed::new(group, &client, Slot(2)));
        }
    }

    /// Where to resume.
    fn next(&self) -> String {
        self.feeds.values().map(|feed| feed.next_slot().to_string()).collect::<Vec<_>>().join(",")
    }

    /// Advances by one slot in each group that has a new one.
    fn print_what_is_there(&mut self) -> Result<(), End> {
        let groups: Vec<_> = self.feeds.keys().copied().collect();
        let wait = if groups.len() == 1 { LOOK_EVERY } else { Duration::ZERO };
        let mut is_quiet = true;
        for group in &groups {
            is_quiet &= !self.print_next(*group, wait)?;
        }
        if is_quiet && groups.len() > 1 {
            thread::sleep(REST);
        }
        Ok(())
    }

    /// Sleeps, briefly freezes all groups, and prints the changes up to that cut.
    fn print_moment(&mut self, every: Duration) -> Result<(), End> {
        thread::sleep(every);
        let failed = |error| failure(&error);
        let frozen = self.store.freeze().wait().map_err(failed)?;
        let slots = frozen.slots().clone();
        if !self.store.thaw(frozen).wait().map_err(failed)? {
            return Ok(()); // The freeze timed out, so something may have changed. Retry next round.
        }
        self.add_groups();
        let before = self.printed;
        let gone: Vec<_> = self.feeds.keys().copied().filter(|group| !slots.contains_key(group)).collect();
        for group in gone.into_iter().filter(|&group| self.store.is_closed(group)) {
            while self.print_next(group, self.store.timeout())? {}
        }
        let printed = self.feeds.iter().map(|(&group, feed)| (group, feed.next_slot().0 - 1));
        let mut cuts = Cuts::after(printed.collect());
        cuts.cut(slots.iter().map(|(&group, slot)| (group, slot.0)).collect());
        while let Some(group) = cuts.next() {
            if self.print_next(group, self.store.timeout())? || self.removed.contains(&group) {
                cuts.take();
            }
        }
        if self.printed > before {
            let slots: Vec<_> = slots.values().map(|slot| slot.0).collect();
            print(&json!({"schema": JSON_SCHEMA, "moment": slots}))?;
        }
        self.check_count()
    }

    fn check_count(&self) -> Result<(), End> {
        let is_enough = self.wanted.count.is_some_and(|count| self.printed >= count);
        if is_enough { Err(End::Enough) } else { Ok(()) }
    }

    /// Prints the changes in a group's next slot. Returns false if there was no slot within `wait`.
    fn print_next(&mut self, group: GroupId, wait: Duration) -> Result<bool, End> {
        if self.wanted.moments.is_none() {
            self.check_count()?;
        }
        let next = self.next();
        let Some(feed) = self.feeds.get_mut(&group) else { return Ok(false) };
        let (is_there, done) = match feed.next_within(wait) {
            Ok(next) => next,
            Err(ClientError::Removed(last)) if feed.next_slot() > last => {
                self.feeds.remove(&group);
                self.removed.insert(group);
                return Ok(false);
            }
            Err(ClientError::Compacted { asked, first }) => {
                let message = format!(
                    "slot {asked} is no longer in the log, which begins at slot {first}: changes were missed. {START_ANEW}"
                );
                return Err(Failure::runtime(message).into());
            }
            Err(ClientError::Removed(_)) => {
                let message =
                    format!("group {group} was removed before all its changes were read. {START_ANEW}");
                return Err(Failure::runtime(message).into());
            }
            Err(error) => {
                let Failure { exit, message } = failure(&error);
                return Err(Failure::new(exit, format!("{message}. Resume with --from {next}")).into());
            }
        };
        if let Some(Done { slot, change, .. }) = done.filter(|done| done.moves.is_empty()) {
            for mut line in lines(slot, &change, &self.wanted.prefix) {
                if self.feeds.len() + self.removed.len() > 1 {
                    line["group"] = group.into();
                }
                print(&line)?;
                self.printed += 1;
            }
        }
        Ok(is_there)
    }
}

fn print(line: &Value) -> Result<(), End> {
    writeln!(io::stdout().lock(), "{line}").map_err(|error| match error.kind() {
        ErrorKind::BrokenPipe => End::Enough, // The reader has seen enough.
        _ => End::Failed(Failure::stdout(&error)),
    })
}

/// Refuses a start beyond the log's end, from which a watch would silently skip all changes until the log gets there.
fn check_start(client: &Client, first: Slot) -> Result<(), Failure> {
    // Any server can tell that a slot exists, even without a quorum. Only the leader can tell that it does not.
    let seen = client.read_stale(Question::Read(Vec::new()).encode(), None).wait();
    if first <= seen.map_err(|error| failure(&error))?.as_of.next() {
        return Ok(());
    }
    let last = last_slot(client)?;
    if first <= last.next() {
        return Ok(());
    }
    Err(Failure::usage(format!(
        "--from {first} is beyond the log, which ends at slot {last}. It may be a revision, or a slot of the cluster \
         that this one was restored from. {START_ANEW}"
    )))
}

/// One line for each affected key that has the prefix.
fn lines(slot: Slot, change: &Change, prefix: &[u8]) -> Vec<Value> {
    let line = |word: &str, key: &[u8], more: &[(&str, &[u8])]| {
        let mut object = Map::new();
        object.insert("schema".into(), JSON_SCHEMA.into());
        object.insert("slot".into(), slot.0.into());
        object.insert("change".into(), word.into());
        text::add(&mut object, "key", key);
        more.iter().for_each(|(name, bytes)| text::add(&mut object, name, bytes));
        object
    };
    let is_wanted = |key: &[u8]| key.starts_with(prefix);
    let single = match change {
        Change::Put { key, value } => line("put", key, &[("value", value)]),
        Change::Delete { key } => line("delete", key, &[]),
        Change::Swap { key, expected, value } => {
            line("cas", key, &[("expected", expected), ("value", value)])
        }
        Change::PutIfAbsent { key, value } => line("put_if_absent", key, &[("value", value)]),
        Change::DeleteIfEqual { key, expected } => line("delete_if_equal", key, &[("expected", expected)]),
        Change::Tick(_) => {
            return change
                .keys()
                .filter(|key| is_wanted(key))
                .map(|key| line("expire", key, &[]).into())
                .collect();
        }
        Change::Prepare(_)
        | Change::End { .. }
        | Change::Forget(_)
        | Change::Found { .. }
        | Change::Close(_)
        | Change::Remove { .. } => {
            return Vec::new();
        } // The feed reports the resulting changes.
        Change::Transaction { guards, steps } => {
            let steps = steps.iter().filter(|step| is_wanted(&step.key));
            return steps.filter_map(|step| of_step(step, guards.len(), line)).collect();
        }
    };
    if change.keys().any(is_wanted) { vec![single.into()] } else { Vec::new() }
}

/// A step's line; none if it only reads.
fn of_step(
    step: &Step,
    guards: usize,
    line: impl Fn(&str, &[u8], &[(&str, &[u8])]) -> Map<String, Value>,
) -> Option<Value> {
    let (mut object, lifetime) = match &step.action {
        Action::Get | Action::Look => return None,
        Action::Put { value, lifetime } => (line("put", &step.key, &[("value", value)]), *lifetime),
        Action::Delete => (line("delete", &step.key, &[]), Lifetime::Kept),
        Action::Append(value) => (line("append", &step.key, &[("value", value)]), Lifetime::Kept),
        Action::Live(lifetime) => (line("live", &step.key, &[]), *lifetime),
        Action::Add(by) => {
            let mut object = line("add", &step.key, &[]);
            object.insert("by".into(), (*by).into());
            (object, Lifetime::Kept)
        }
    };
    match lifetime {
        Lifetime::Endless | Lifetime::Kept => {}
        Lifetime::Millis(millis) => drop(object.insert("ttl_ms".into(), millis.into())),
        Lifetime::MillisMore(millis) => drop(object.insert("ttl_ms_more".into(), millis.into())),
    }
    match &step.condition {
        Condition::Always => {}
        Condition::Exists => drop(object.insert("only_if".into(), "exists".into())),
        Condition::Absent => drop(object.insert("only_if".into(), "absent".into())),
        Condition::Equals(value) => text::add(&mut object, "expected", value),
        Condition::UnchangedSince(slot) => drop(object.insert("unchanged_since".into(), slot.0.into())),
    }
    if guards > 0 {
        object.insert("guards".into(), guards.into()); // The step may not have been applied.
    }
    Some(object.into())
}
