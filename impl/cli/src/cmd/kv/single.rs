//! `kv get`, `put`, `delete`, `cas` and `add`: single-key operations.

use std::io::{self, IsTerminal, Write};
use std::thread;
use std::time::{Duration, Instant};

use leasehold_engine::support::error::{Error, ErrorKind};
use leasehold_engine::wire::names::Address;
use leasehold_node::exit::{Exit, Failure};
use leasehold_store::client;
use leasehold_store::client::{Client, Stale, StoreClient};
use leasehold_store::kv::{Action, Condition, Entry, Outcome, Query, Reply, Step, partition_of};
use leasehold_store::pending::wait;
use serde_json::{Map, Value};
use spec::Slot;
use spec::shard::DIRECTORY;

use super::{failure, refused, text};
use crate::cmd::{JSON_SCHEMA, unreported};

/// How long a stale read waits before it looks for its key again.
const STALE_PAUSE: Duration = Duration::from_millis(2);
/// How much longer a failed request waits for the reason.
const EXPLANATION_TIMEOUT: Duration = Duration::from_secs(1);

/// A result to print.
struct Told {
    word: &'static str,
    value: Option<Vec<u8>>,
    revision: Option<Slot>,
    lives_ms: Option<u64>,
    stale: Option<Stale>,
}

impl Told {
    fn new(word: &'static str) -> Self {
        Self { word, value: None, revision: None, lives_ms: None, stale: None }
    }

    fn found(entry: Entry) -> Self {
        let Entry { value, revision, lives_ms } = entry;
        Self { value: Some(value), revision: Some(revision), lives_ms, ..Self::new("found") }
    }
}

/// Prints a key's value. The server `from` is asked first, if one is named.
pub(super) fn get(
    client: &Client,
    key: &[u8],
    may_be_stale: bool,
    from: Option<Address>,
    json: bool,
) -> Result<Exit, Failure> {
    let (mut found, stale) = match may_be_stale {
        true => read_stale(client, key, from.as_ref()).map(|(found, stale)| (found, Some(stale)))?,
        false => (read(client, key, from).map_err(|error| explained(client, key, &error))?, None),
    };
    let told = match found.pop() {
        Some(Outcome::Found(entry)) => Told::found(entry),
        _ => Told::new("not found"),
    };
    if let Some(stale) = &stale {
        eprintln!("stale: the state of {} as of slot {}", stale.server, stale.as_of);
    }
    let exit = if told.value.is_some() { Exit::Done } else { Exit::Runtime };
    print(&Told { stale, ..told }, json).map_err(|error| Failure::stdout(&error))?;
    Ok(exit)
}

/// Changes a key and prints the outcome. `done` is the word to print if the key had a value.
pub(super) fn change(client: &Client, step: &Step, done: &'static str, json: bool) -> Result<Exit, Failure> {
    let unmet = match step.condition {
        Condition::UnchangedSince(_) => "the key has changed since",
        _ => "the key has a different value",
    };
    let (revision, outcomes) =
        attempt(&client.store(), step).map_err(|error| explained(client, &step.key, &error))?;
    let (told, why) = match outcomes {
        [Outcome::NotFound, Outcome::Done] => (Told::new("created"), None),
        [_, Outcome::Done] => (Told::new(done), None),
        [_, Outcome::Number(sum)] => (Told { value: Some(sum.to_string().into()), ..Told::new(done) }, None),
        [Outcome::Found(entry), Outcome::NotANumber] => {
            (Told::found(entry), Some("the key holds no number, or one that is too large to add to"))
        }
        [Outcome::Found(entry), _] => (Told::found(entry), Some(unmet)),
        _ => (Told::new("not found"), Some("")),
    };
    let revision = if why.is_none() && done != "deleted" { Some(revision) } else { told.revision };
    let printed = print(&Told { revision, ..told }, json).map_err(|error| Failure::stdout(&error));
    let Some(why) = why else { return printed.map(|()| Exit::Done).map_err(unreported) };
    printed?;
    eprintln!("nothing was changed{}{why}", if why.is_empty() { "" } else { ": " });
    Ok(Exit::Runtime)
}

/// The failure of a request for a key. It names the group that the key waits for, if that is not its own.
fn explained(client: &Client, key: &[u8], error: &Error) -> Failure {
    let store = client.with_timeout(EXPLANATION_TIMEOUT).store();
    if error.kind() == ErrorKind::NoAnswer
        && store.shards().count() > 1
        && let Ok(Some(group)) = store.awaited_group(key).wait()
    {
        let message = format!(
            "the key is locked by a transaction that waits for group {group}; nothing was changed. `leasehold status` says \
             whether that group has a majority"
        );
        return Failure { message, ..failure(error) };
    }
    failure(error)
}

/// Runs a step. Returns its revision, what the key had before, and the step's outcome. The value is included if the step fails.
///
/// Servers keep each session's last result in memory and in snapshots, so the value comes from a read if that finds it unchanged.
fn attempt(store: &StoreClient, step: &Step) -> Result<(Slot, [Outcome; 2]), Error> {
    let run = |action| {
        let (revision, outcomes) =
            store.steps(vec![Step::new(step.key.clone(), action), step.clone()]).wait()?;
        Ok::<_, Error>((revision, <[Outcome; 2]>::try_from(outcomes).map_err(|_| client::unexpected())?))
    };
    match run(Action::Look)? {
        (revision, [Outcome::Found(seen), failed @ (Outcome::Unmet | Outcome::NotANumber)]) => {
            match store.read(vec![Step::new(step.key.clone(), Action::Get)]).wait()?.pop() {
                Some(Outcome::Found(entry)) if entry.revision == seen.revision => {
                    Ok((revision, [Outcome::Found(entry), failed]))
                }
                _ => run(Action::Get), // The first attempt has changed nothing.
            }
        }
        done => Ok(done),
    }
}

/// Reads a key linearizably, at the server `from` if one is named.
fn read(client: &Client, key: &[u8], from: Option<Address>) -> Result<Vec<Outcome>, Error> {
    let (store, steps) = (client.store(), vec![Step::new(key, Action::Get)]);
    if let Some(from) = from {
        for _ in 0..2 {
            wait(client.router().guess())?;
            match store.of_key(key).read_at(Query::Read(steps.clone()).encode(), from.clone()).wait() {
                Err(error) if error.kind() == ErrorKind::Removed => {}
                answer => {
                    if let Ok(Reply::Outcomes(found)) = Reply::decode(&answer?) {
                        return Ok(found);
                    }
                }
            }
        }
    }
    store.read(steps).wait()
}

/// Reads a key from one server's state. It needs no quorum: a group that lacks the key says where it has gone, as far as it knows.
fn read_stale(client: &Client, key: &[u8], from: Option<&Address>) -> Result<(Vec<Outcome>, Stale), Failure> {
    let ask = |group: &Client, query: &Query| match group.read_stale(query.encode(), from.cloned()).wait() {
        Ok(stale) => Ok(Some((Reply::decode(&stale.value).unwrap_or(Reply::Malformed), stale))),
        Err(error) if error.kind() == ErrorKind::Removed => Ok(None),
        Err(error) => Err(failure(&error)),
    };
    let (query, begun) = (Query::Read(vec![Step::new(key, Action::Get)]), Instant::now());
    wait(client.router().guess()).map_err(|error| failure(&error))?; // The key's first group may be gone.
    let mut group = client.store().of_key(key);
    loop {
        let guide = match ask(&group, &query)? {
            Some((Reply::Outcomes(found), stale)) => return Ok((found, stale)),
            Some((Reply::Locked { .. } | Reply::InOtherGroup { .. } | Reply::Overdue, _)) => group,
            Some((other, _)) => return Err(refused(&other)),
            None => client.in_group(DIRECTORY),
        };
        if begun.elapsed() >= client.timeout() {
            return Err(Failure::new(
                Exit::OutcomeUnknown,
                "the key is locked, moving or about to expire, as far as this server knows: read it without --stale, or --from another",
            ));
        }
        let owner = match ask(&guide, &Query::Directory)? {
            Some((Reply::Directory { initial_groups, moved, .. }, _)) => {
                let partition = partition_of(key, initial_groups);
                let moved = moved.into_iter().find(|&(other, _)| other == partition);
                moved.map_or(partition % initial_groups.max(1), |(_, group)| group)
            }
            _ => DIRECTORY,
        };
        group = client.in_group(owner);
        thread::sleep(STALE_PAUSE);
    }
}

/// Writes a value to standard output, verbatim unless that is a terminal, and a status message to standard error.
fn print(told: &Told, json: bool) -> io::Result<()> {
    if json {
        return writeln!(io::stdout().lock(), "{}", text::json(&object(told)));
    }
    let Some(value) = &told.value else {
        eprintln!("{}", told.word);
        return Ok(());
    };
    let mut out = io::stdout().lock();
    if out.is_terminal() {
        writeln!(out, "{}", text::readable(value))
    } else {
        out.write_all(&[value, &b"\n"[..]].concat())
    }
}

fn object(told: &Told) -> Value {
    let mut object = Map::new();
    object.insert("schema".into(), JSON_SCHEMA.into());
    object.insert("command".into(), "kv".into());
    object.insert("outcome".into(), told.word.into());
    match &told.value {
        Some(value) => text::add(&mut object, "value", value),
        None => drop(object.insert("value".into(), Value::Null)),
    }
    if let Some(revision) = told.revision {
        object.insert("revision".into(), revision.0.into());
    }
    if let Some(lives_ms) = told.lives_ms {
        object.insert("ttl_ms".into(), lives_ms.into());
    }
    if let Some(stale) = &told.stale {
        object.insert("stale".into(), true.into());
        object.insert("server".into(), stale.server.to_string().into());
        object.insert("as_of".into(), stale.as_of.0.into());
    }
    object.into()
}

/// Parses a duration given in seconds.
pub(super) fn seconds(text: &str) -> Result<Duration, String> {
    let seconds = text.parse().ok().and_then(|seconds| Duration::try_from_secs_f64(seconds).ok());
    seconds
        .filter(|time| time.as_millis() > 0)
        .ok_or_else(|| "expected a number of seconds, from 0.001 to 1e19".into())
}
