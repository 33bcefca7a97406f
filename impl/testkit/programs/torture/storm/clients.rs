//! Clients that record every call.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread::sleep;
use std::time::{Duration, Instant};

use leasehold::client::{Client, Destination, StoreClient};
use leasehold::kv::{Action, Outcome, Step};
use leasehold::{Error, ErrorKind};
use leasehold_engine::support::rng::Rng;
use leasehold_store::client;

use super::history::{Act, Call};

/// Half the clients use the default timeout. The rest give up early, which yields more unknown outcomes.
const TIMEOUTS: [Duration; 2] = [leasehold::client::TIMEOUT, Duration::from_millis(500)];
/// How many keys are in use at a time.
const KEYS: u64 = 4;
/// How many calls are made before the next keys are used.
const CALLS: u64 = 36;
/// One call in this many reads an older key.
const LOOKS_BACK: u64 = 9;
/// The longest pause between two calls of a client.
const PAUSE_MS_MAX: u64 = 20;
/// How many keys are read at once at the end.
const READS_AT_ONCE: usize = 64;

/// State shared by the clients.
pub(super) struct Clients<'a> {
    pub(super) destination: &'a Destination,
    pub(super) begun: Instant,
    seed: u64,
    /// How many calls were begun.
    calls: AtomicU64,
    /// Counts updates that definitely failed, and unanswered reads. Histories omit both.
    pub(super) void: AtomicU64,
    /// Counts clients that got no answer even after the storm. Silences do not show them while any other client gets answers.
    pub(super) lost: AtomicU64,
    pub(super) is_over: AtomicBool,
}

/// The calls of each key.
pub(super) type Histories = BTreeMap<u64, Vec<Call>>;

impl<'a> Clients<'a> {
    pub(super) fn new(destination: &'a Destination, seed: u64) -> Self {
        let (calls, void, lost, is_over) = Default::default();
        Self { destination, begun: Instant::now(), seed, calls, void, lost, is_over }
    }

    /// Pauses, unless the storm ends first. Returns whether it goes on.
    pub(super) fn rest(&self, length: Duration) -> bool {
        let begun = Instant::now();
        while !self.is_over.load(Ordering::Relaxed) && begun.elapsed() < length {
            sleep(Duration::from_millis(PAUSE_MS_MAX));
        }
        !self.is_over.load(Ordering::Relaxed)
    }

    /// A number above every key that was used so far.
    pub(super) fn keys_used(&self) -> u64 {
        (self.calls.load(Ordering::Relaxed) / (KEYS * CALLS) + 1) * KEYS
    }

    /// Runs one client until the storm ends.
    pub(super) fn run(&self, client: usize) -> Result<Histories, Error> {
        let mut rng = Rng::seeded(self.seed ^ (client as u64) << 32);
        let connection = Client::connect(self.destination)?;
        let store = connection.with_timeout(TIMEOUTS[client % 2]).store();
        let (mut histories, mut seen) = (Histories::new(), 0);
        while !self.is_over.load(Ordering::Relaxed) {
            let number = self.calls.fetch_add(1, Ordering::Relaxed);
            let newest = number / (KEYS * CALLS) * KEYS + number % KEYS;
            let looks_back = number.is_multiple_of(LOOKS_BACK);
            let key = if looks_back { newest / 2 } else { newest };
            // Written values are unique, and too far apart for additions to turn one into another.
            let value = i64::try_from(number * 1_000).unwrap_or(i64::MAX);
            let act = match rng.below(20) {
                _ if looks_back => Act::Get,
                0..5 => Act::Put(value),
                5..7 => Act::Delete,
                7..10 => Act::Swap { expected: seen, value },
                10..12 => Act::Add(1),
                _ => Act::Get,
            };
            let begun = self.begun.elapsed();
            let answer = match call(&store, key, act) {
                Ok(told) => {
                    seen = told.filter(|_| matches!(act, Act::Get | Act::Add(_))).unwrap_or(seen);
                    Some((self.begun.elapsed(), told))
                }
                Err(error) if error.kind() == ErrorKind::OutcomeUnknown => None,
                // This error promises that nothing changed. If that is false, the history is inconsistent without the call.
                Err(error) if error.kind() == ErrorKind::NoAnswer => {
                    self.void.fetch_add(1, Ordering::Relaxed);
                    continue;
                }
                Err(other) => return Err(other),
            };
            histories.entry(key).or_default().push(Call { client, act, begun, answer });
            sleep(Duration::from_millis(rng.below(PAUSE_MS_MAX)));
        }
        match call(&connection.with_timeout(super::REST).store(), 0, Act::Get) {
            Err(error) if error.kind() == ErrorKind::NoAnswer => {
                _ = self.lost.fetch_add(1, Ordering::Relaxed);
            }
            other => _ = other?,
        }
        Ok(histories)
    }

    /// Reads all keys once more: nothing that was acknowledged may be lost.
    pub(super) fn read_all(
        &self,
        destination: &Destination,
        client: usize,
        histories: &mut Histories,
    ) -> Result<(), Error> {
        let store = Client::connect(destination)?.store();
        let mut all: Vec<_> = histories.iter_mut().collect();
        for some in all.chunks_mut(READS_AT_ONCE) {
            let begun = self.begun.elapsed();
            let reads: Vec<_> = some.iter().map(|(key, _)| store.get(name(**key))).collect();
            for ((_, history), read) in some.iter_mut().zip(reads) {
                let value = number(read.wait()?)?;
                let answer = Some((self.begun.elapsed(), value));
                history.push(Call { client, act: Act::Get, begun, answer });
            }
        }
        Ok(())
    }
}

fn call(store: &StoreClient, key: u64, act: Act) -> Result<Option<i64>, Error> {
    let key = name(key);
    match act {
        Act::Get => number(store.get(key).wait()?),
        Act::Put(value) => store.put(key, value.to_string()).wait().map(|()| None),
        Act::Delete => store.delete(key).wait().map(|was_there| Some(was_there.into())),
        Act::Swap { expected, value } => {
            let swapped = store.swap(key, expected.to_string(), value.to_string()).wait();
            swapped.map(|swapped| Some(swapped.into()))
        }
        Act::Add(by) => match store.steps(vec![Step::new(key, Action::Add(by))]).wait()?.1[..] {
            [Outcome::Number(sum)] => Ok(Some(sum)),
            _ => Err(client::unexpected()),
        },
    }
}

fn name(key: u64) -> String {
    format!("storm-{key}")
}

/// The inverse of [`name`].
pub(super) fn key_of(name: &str) -> Option<u64> {
    name.strip_prefix("storm-")?.parse().ok()
}

fn number(value: Option<Vec<u8>>) -> Result<Option<i64>, Error> {
    let number = |value: Vec<u8>| String::from_utf8(value).ok()?.parse().ok();
    let damaged = || Error::new(ErrorKind::DamagedData, "a key holds what nobody wrote");
    value.map(|value| number(value).ok_or_else(damaged)).transpose()
}
