//! `kv import`: checks the whole input, raises the store's revisions if this is a restore, and puts the pairs in batches.

use std::collections::{BTreeMap, VecDeque};
use std::fs::File;
use std::io::{self, BufReader, IsTerminal, Read, Seek, stderr};
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant, SystemTime};

use leasehold_engine::support::error::Error;
use leasehold_node::exit::{Exit, Failure};
use leasehold_store::client;
use leasehold_store::client::{REQUEST_BYTES_MAX, StoreClient};
use leasehold_store::kv::{Action, Change, Lifetime, Outcome, Query, Reply, STEPS_MAX, Step, Usage};
use spec::Slot;
use spec::shard::GroupId;

use super::text::Pair;
use super::{backup, encoding, failure, refused};

/// About how many bytes a batch has. Applying one delays a server's other work by a millisecond or so.
const BATCH_BYTES: usize = 128 * 1024;
/// The most that a step takes beyond its key and value.
const STEP_BYTES: usize = 20;
/// Maximum batches in flight.
const BATCHES_MAX: usize = 4;
/// Approximate duration of a cross-group transaction.
const LOCKED_FOR: Duration = Duration::from_millis(2);
/// The Unix time from which [`first_revision`] counts: the start of 2025.
const REVISIONS_BEGIN: Duration = Duration::from_secs(1_735_689_600);
/// The time that [`first_revision`] allows for one revision. It leaves room below [`REVISIONS_END`] for 35 years.
const REVISION_TIME: Duration = Duration::from_micros(4);
/// More revisions than a cluster gives out between a backup and its loss: a million a second for twelve days.
const REVISIONS_UNSEEN: u64 = 1 << 40;
/// Servers raise their revisions to less than this.
const REVISIONS_END: u64 = 1 << 48;
/// A new store gets its quota just after its first write. An input that a default quota might not hold waits so long for that.
const QUOTA_WAIT: Duration = Duration::from_secs(2);
const QUOTA_LOOK_EVERY: Duration = Duration::from_millis(20);
const FITS_ANY_DEFAULT_BYTES: u64 = 16 << 20;

/// Imports the pairs after the first `skip` lines of a file, or of standard input if it is `-`.
pub(super) fn run(store: &StoreClient, path: &Path, skip: u64) -> Result<Exit, Failure> {
    let name = if path == Path::new("-") { String::new() } else { format!("{}, ", path.display()) };
    let untouched =
        |Failure { exit, message }| Failure::new(exit, format!("{} Nothing was imported", sentence(message)));
    let named = |Failure { exit, message }| Failure::new(exit, format!("{name}{message}"));
    let file = open(path).map_err(untouched)?;
    let Checked { revision, is_sorted, bytes } = check(&file, skip).map_err(named).map_err(untouched)?;
    let owners = store.partitions().wait().map_err(|error| untouched(failure(&error)))?;
    if is_sorted {
        check_quota(store, bytes).map_err(untouched)?;
    }
    let first = raise_revisions(store, &owners, revision).map_err(untouched)?;
    let mut import = Import::new(store, skip, is_sorted);
    import.put_all(&file).map_err(|Failure { exit, message }| {
        let Import { done, imported, .. } = import;
        let hint = format!(
            "Every line up to {done} is imported, {imported} in this run; later ones may be too. Continue with --skip {done}"
        );
        Failure::new(exit, format!("{name}{} {hint}", sentence(message)))
    })?;
    match (revision, import.imported, skip) {
        (Some(_), 0, 0) => eprintln!("0 pairs imported: the backup is whole, but empty"),
        (_, imported, _) => eprintln!("{imported} pairs imported"),
    }
    match first {
        Some(first) if revision.is_some() => eprintln!("revisions go on above {first}"),
        None if skip == 0 => eprintln!(
            "the store was not empty, so its revisions were not raised. To restore a lost cluster, import into an empty one"
        ),
        _ => {}
    }
    Ok(Exit::Done)
}

fn sentence(message: String) -> String {
    if message.ends_with('?') { message } else { message + "." }
}

/// The input as a file that can be read twice.
fn open(path: &Path) -> Result<File, Failure> {
    let input: Box<dyn Read> = if path == Path::new("-") {
        Box::new(io::stdin().lock())
    } else {
        let failed = |error| Failure::runtime(format!("{}: {error}", path.display()));
        let file = File::open(path).map_err(failed)?;
        let kind = file.metadata().map_err(failed)?.file_type();
        if kind.is_dir() {
            return Err(Failure::usage(format!(
                "{} is a directory: name the file of an export",
                path.display()
            )));
        }
        if kind.is_file() {
            return Ok(file);
        }
        Box::new(file)
    };
    let copied = tempfile::tempfile()
        .and_then(|copy| backup::copy(BufReader::new(input), io::BufWriter::new(&copy)).map(|()| copy));
    copied.map_err(|error| {
        Failure::runtime(format!(
            "cannot copy the input to {}, to check it first: {error}. Name a file, or another directory in TMPDIR",
            std::env::temp_dir().display()
        ))
    })
}

fn read(
    mut file: &File,
    skip: u64,
    each: impl FnMut(u64, Pair) -> Result<(), Failure>,
) -> Result<Option<Slot>, Failure> {
    file.rewind().map_err(Failure::runtime)?;
    backup::read(
        BufReader::with_capacity(
            BATCH_BYTES,
            encoding::Decoded::new(BufReader::with_capacity(BATCH_BYTES, file)),
        ),
        skip,
        each,
    )
}

/// What is known of an input that can be imported.
struct Checked {
    /// The highest revision, if it is a backup.
    revision: Option<Slot>,
    /// Whether its keys ascend, so that none comes twice.
    is_sorted: bool,
    /// What its pairs count against the quota.
    bytes: u64,
}

fn check(file: &File, skip: u64) -> Result<Checked, Failure> {
    let (mut last, mut is_sorted, mut counted) = (None, true, 0);
    let revision = read(file, skip, |line, pair| {
        if bytes_of(&pair) > REQUEST_BYTES_MAX {
            let bytes =
                changes(vec![step(pair.clone())]).iter().map(|it| it.encode().len()).max().unwrap_or(0);
            if bytes > REQUEST_BYTES_MAX {
                return Err(Failure::usage(format!(
                    "line {line}: the pair takes {bytes} bytes, and the limit is {REQUEST_BYTES_MAX}"
                )));
            }
        }
        counted += Usage::of_pair(&pair.0, &pair.1, pair.2.is_some());
        let key = Some(pair.0);
        is_sorted &= last < key;
        last = key;
        Ok(())
    })?;
    Ok(Checked { revision, is_sorted, bytes: counted })
}

/// Fails if the quota cannot hold so many bytes, whatever they replace. A restore would otherwise stop halfway.
fn check_quota(store: &StoreClient, bytes: u64) -> Result<(), Failure> {
    let begun = Instant::now();
    loop {
        let usage = store.usage().wait().map_err(|error| failure_of_part(&error))?;
        let held = usage.values().map(|usage| usage.bytes).sum();
        match usage.values().find_map(|usage| usage.quota) {
            Some(quota) if bytes > quota.max(held) => {
                let enough = (bytes + bytes / 4).div_ceil(1_000_000);
                return Err(Failure::runtime(format!(
                    "the quota is exceeded: the input takes {bytes} bytes in the store, whose quota is {quota}. If the servers \
                     have four times as much memory, run `leasehold quota --set {enough}MB`"
                )));
            }
            None if bytes > FITS_ANY_DEFAULT_BYTES && begun.elapsed() < QUOTA_WAIT => {
                store.steps(Vec::new()).wait().map_err(|error| failure_of_part(&error))?; // A write that changes no key.
                thread::sleep(QUOTA_LOOK_EVERY);
            }
            _ => return Ok(()),
        }
    }
}

/// Clients may hold revisions of the cluster that the input came from, so a restore must not give them out again. A backup is
/// always restored; a plain export is taken to be if the store is empty. Returns the revision that all later ones are above.
fn raise_revisions(
    store: &StoreClient,
    owners: &[GroupId],
    highest: Option<Slot>,
) -> Result<Option<Slot>, Failure> {
    if highest.is_none() && !is_empty(store, owners)? {
        return Ok(None);
    }
    let now = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
    let first = first_revision(highest.unwrap_or(Slot::NONE), now);
    if first.0 >= REVISIONS_END {
        return Err(Failure::usage(
            "the backup's revisions are too high to go on above them. To begin with lower ones, import it without its first \
             and last line",
        ));
    }
    store.raise_revisions(first).wait().map_err(|error| failure_of_part(&error))?;
    Ok(Some(first))
}

/// Where a restored store's revisions begin, at this Unix time.
///
/// The backup's highest revision is not enough: the lost cluster went on after the backup, and so did any that was restored from
/// it before. The clock is above all of those, as long as no group averages more than a slot in [`REVISION_TIME`]. If the clock
/// is evidently wrong, a wide margin has to do.
fn first_revision(highest: Slot, now: Duration) -> Slot {
    let by_clock = now.saturating_sub(REVISIONS_BEGIN).as_micros() / REVISION_TIME.as_micros();
    let plausible = highest.0.max(REVISIONS_UNSEEN)..REVISIONS_END;
    let by_clock = u64::try_from(by_clock).ok().filter(|revision| plausible.contains(revision));
    Slot(by_clock.unwrap_or(highest.0.saturating_add(REVISIONS_UNSEEN)))
}

fn is_empty(store: &StoreClient, owners: &[GroupId]) -> Result<bool, Failure> {
    let count = Query::Scan { prefix: Vec::new(), after: None, max: 0, values: false };
    let begun = Instant::now();
    for (_, client) in store.shards().filter(|(group, _)| owners.contains(group)) {
        loop {
            let reply = client.read(count.encode()).wait().map_err(|error| failure(&error))?;
            match Reply::decode(&reply).unwrap_or(Reply::Malformed) {
                Reply::Scanned { total: 0, .. } => break,
                Reply::Scanned { .. } => return Ok(false),
                Reply::Locked { .. } if begun.elapsed() < store.timeout() => thread::sleep(LOCKED_FOR),
                Reply::Locked { .. } => {
                    let waited = store.timeout().as_millis();
                    return Err(Failure::new(
                        Exit::OutcomeUnknown,
                        format!("another transaction has kept keys locked for {waited} ms"),
                    ));
                }
                other => return Err(refused(&other)),
            }
        }
    }
    Ok(true)
}

/// An import in progress.
struct Import<'a> {
    store: &'a StoreClient,
    groups: Vec<GroupId>,
    /// The batch that is being filled.
    next: Batch,
    /// The last line and number of pairs of each batch in flight, oldest first, and what waits for each group's part of it.
    under_way: VecDeque<(u64, usize, Vec<Wait>)>,
    batches_max: usize,
    /// All lines up to this one are imported.
    done: u64,
    imported: usize,
}

/// The steps of consecutive lines, by group: a change within one group needs no transaction.
#[derive(Default)]
struct Batch {
    steps: BTreeMap<GroupId, Vec<Step>>,
    pairs: usize,
    bytes: usize,
    last_line: u64,
}

type Wait = Box<dyn FnOnce() -> Result<(), Error>>;

impl<'a> Import<'a> {
    fn new(store: &'a StoreClient, skip: u64, is_sorted: bool) -> Self {
        // Two puts of one key must not overtake each other.
        let batches_max = if is_sorted { BATCHES_MAX } else { 1 };
        let (groups, next) = (store.shards().map(|(group, _)| group).collect(), Batch::default());
        Self { store, groups, next, under_way: VecDeque::new(), batches_max, done: skip, imported: 0 }
    }

    fn put_all(&mut self, file: &File) -> Result<(), Failure> {
        read(file, self.done, |line, pair| self.push(line, pair))?;
        self.send()?;
        while !self.under_way.is_empty() {
            self.await_oldest()?;
        }
        Ok(())
    }

    fn push(&mut self, line: u64, pair: Pair) -> Result<(), Failure> {
        if self.next.pairs == STEPS_MAX || self.next.bytes + bytes_of(&pair) > BATCH_BYTES {
            self.send()?;
        }
        let group = self.groups.iter().copied().find(|&group| self.store.is_in(group, &pair.0));
        let Batch { steps, pairs, bytes, last_line } = &mut self.next;
        (*pairs, *bytes, *last_line) = (*pairs + 1, *bytes + bytes_of(&pair), line);
        steps.entry(group.unwrap_or_default()).or_default().push(step(pair));
        Ok(())
    }

    fn send(&mut self) -> Result<(), Failure> {
        let Batch { steps, pairs, last_line, .. } = std::mem::take(&mut self.next);
        if pairs == 0 {
            return Ok(());
        }
        if self.under_way.len() == self.batches_max {
            self.await_oldest()?;
        }
        let parts = steps.into_values().map(|steps| put(self.store, changes(steps))).collect();
        self.under_way.push_back((last_line, pairs, parts));
        Ok(())
    }

    fn await_oldest(&mut self) -> Result<(), Failure> {
        let Some((last_line, pairs, parts)) = self.under_way.pop_front() else { return Ok(()) };
        parts.into_iter().try_for_each(|wait| wait()).map_err(|error| {
            let Failure { exit, message } = failure_of_part(&error);
            Failure::new(exit, format!("the batch of lines {} to {last_line}: {message}", self.done + 1))
        })?;
        (self.done, self.imported) = (last_line, self.imported + pairs);
        if stderr().is_terminal() {
            eprint!("{} imported\r", self.imported);
        }
        Ok(())
    }
}

/// The failure of one request among many. The client's "nothing was changed" is true only of that one.
fn failure_of_part(error: &Error) -> Failure {
    let Failure { exit, message } = failure(error);
    Failure::new(exit, message.replace("; nothing was changed", ""))
}

/// Sends one group's part of a batch. Each of its changes waits for the one before.
fn put(store: &StoreClient, changes: Vec<Change>) -> Wait {
    let store = store.clone();
    let mut sent = changes.into_iter().map(move |change| store.change(change));
    let first = sent.next();
    Box::new(|| {
        first.into_iter().chain(sent).try_for_each(|sent| match sent.wait()?.1 {
            Reply::Created | Reply::Replaced => Ok(()),
            Reply::Outcomes(outcomes) if outcomes.iter().all(|outcome| *outcome == Outcome::Done) => Ok(()),
            _ => Err(client::unexpected()),
        })
    })
}

/// The changes that carry out these puts. The largest pairs fit only a plain put, and get their lifetime afterwards.
fn changes(mut steps: Vec<Step>) -> Vec<Change> {
    let is_too_long = steps.len() == 1 && Change::steps(steps.clone()).encode().len() > REQUEST_BYTES_MAX;
    match &mut steps[..] {
        [Step { key, action: Action::Put { value, lifetime }, .. }]
            if is_too_long || *lifetime == Lifetime::Endless =>
        {
            let live =
                (*lifetime != Lifetime::Endless).then(|| Step::new(key.clone(), Action::Live(*lifetime)));
            let put = Change::Put { key: std::mem::take(key), value: std::mem::take(value) };
            [put].into_iter().chain(live.map(|live| Change::steps(vec![live]))).collect()
        }
        _ => vec![Change::steps(steps)],
    }
}

fn step((key, value, ttl_ms): Pair) -> Step {
    Step::new(key, Action::Put { value, lifetime: ttl_ms.map_or(Lifetime::Endless, Lifetime::Millis) })
}

fn bytes_of((key, value, _): &Pair) -> usize {
    key.len() + value.len() + STEP_BYTES
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_restore_begins_above_what_any_earlier_cluster_gave_out_even_if_the_clock_is_wrong() {
        let (day, per_day) = (Duration::from_secs(86_400), 86_400 * 200_000);
        let first = first_revision(Slot(500), REVISIONS_BEGIN + 400 * day);
        assert!(first.0 > 500 + per_day);
        let from_the_same_backup = first_revision(Slot(500), REVISIONS_BEGIN + 401 * day);
        assert!(from_the_same_backup.0 > first.0 + per_day);
        for wrong in [Duration::ZERO, Duration::MAX] {
            assert!((first.0 + per_day..REVISIONS_END).contains(&first_revision(first, wrong).0));
        }
    }
}
