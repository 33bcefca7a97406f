//! `kv get`, `put`, `delete`, `cas` and `add`: single-key operations.

use std::io::{self, Write};
use std::time::Duration;

use leasehold::client::{Stale, StoreClient};
use leasehold::exit::{Exit, Failure};
use leasehold::kv::{Action, Condition, Entry, Outcome, Question, Reply, Step};
use leasehold::names::Address;
use leasehold::spec::Slot;
use serde_json::{Map, Value};

use super::{failure, refused, text};
use crate::cmd::JSON_SCHEMA;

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
    store: &StoreClient,
    key: &[u8],
    may_be_stale: bool,
    from: Option<Address>,
    json: bool,
) -> Result<Exit, Failure> {
    let steps = vec![Step::new(key, Action::Get)];
    let question = Question::Read(steps.clone()).encode();
    let here = from.clone().filter(|_| !may_be_stale).map(|from| store.of_key(key).read_at(&question, from));
    let here = here.map(|read| read.wait().map_err(|error| failure(&error))).transpose()?;
    let (mut found, stale) = match here.as_deref().map(Reply::decode) {
        Some(Ok(Reply::Outcomes(found))) => (found, None),
        // The key is moving, or has moved to another group.
        _ if !may_be_stale => (store.read(steps).wait().map_err(|error| failure(&error))?, None),
        _ => {
            let stale = store.of_key(key).read_stale(&question, from).wait();
            let stale = stale.map_err(|error| failure(&error))?;
            (outcomes(&stale.value)?, Some(stale))
        }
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
pub(super) fn change(
    store: &StoreClient,
    step: Step,
    done: &'static str,
    json: bool,
) -> Result<Exit, Failure> {
    // Read the current value if it could explain a rejection.
    let may_refuse = step.condition != Condition::Always || matches!(step.action, Action::Add(_));
    let before = Step::new(step.key.clone(), if may_refuse { Action::Get } else { Action::Look });
    let unmet = match step.condition {
        Condition::UnchangedSince(_) => "the key has changed since",
        _ => "the key has a different value",
    };
    let (revision, outcomes) = store.steps(vec![before, step]).wait().map_err(|error| failure(&error))?;
    let outcomes: [Outcome; 2] = outcomes.try_into().map_err(|_| refused(&Reply::Malformed))?;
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
    print(&Told { revision, ..told }, json).map_err(|error| Failure::stdout(&error))?;
    let Some(why) = why else { return Ok(Exit::Done) };
    eprintln!("nothing was changed{}{why}", if why.is_empty() { "" } else { ": " });
    Ok(Exit::Runtime)
}

fn outcomes(bytes: &[u8]) -> Result<Vec<Outcome>, Failure> {
    match Reply::decode(bytes) {
        Ok(Reply::Outcomes(outcomes)) => Ok(outcomes),
        Ok(reply) => Err(refused(&reply)),
        Err(_) => Err(refused(&Reply::Malformed)),
    }
}

/// Writes a value verbatim to standard output, and a status message to standard error.
fn print(told: &Told, json: bool) -> io::Result<()> {
    if json {
        return writeln!(io::stdout().lock(), "{}", object(told));
    }
    let Some(value) = &told.value else {
        eprintln!("{}", told.word);
        return Ok(());
    };
    let mut out = io::stdout().lock();
    out.write_all(value)?;
    out.write_all(b"\n")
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
    seconds.filter(|time| time.as_millis() > 0).ok_or_else(|| "expected at least 0.001 seconds".into())
}
