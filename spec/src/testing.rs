//! What the unit tests of the handlers share: a server, its peers, and how to give it a message.

use alloc::vec::Vec;
use core::fmt::Debug;

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::durable::Durable;
use crate::replica::Replica;
use crate::rules::Paxos;
use crate::types::command::{Command, SessionId, Update};
use crate::types::config::Config;
use crate::types::effect::{Effect, Effects, Timer, When};
use crate::types::history::Slot;
use crate::types::message::{Message, Report};
use crate::types::time::{LocalTime, Span};
use crate::types::view::{ServerId, View};

/// The server under test, and the other two of its group.
pub(crate) const ME: ServerId = ServerId(0);
pub(crate) const OTHER: ServerId = ServerId(1);
pub(crate) const THIRD: ServerId = ServerId(2);

/// When nothing depends on time.
pub(crate) const NOW: LocalTime = LocalTime(0);

/// The first view of the server under test.
pub(crate) const MINE: View = View::new(1, ME);

/// A group of three without leases.
pub(crate) fn three() -> Config {
    Config::new(ME, 3, Span::ZERO)
}

/// A group of three with lease reads, and a lease of 8 that is granted for 12.
pub(crate) fn with_leases() -> Config {
    Config { grant_term: Span(12), lease_reads: true, ..Config::new(ME, 3, Span(8)) }
}

/// A server that starts with an empty disk.
pub(crate) fn start(config: Config) -> Replica<u8> {
    start_from(config, Durable::default())
}

/// A server that starts with this disk.
pub(crate) fn start_from(config: Config, durable: Durable<u8>) -> Replica<u8> {
    Replica::start(config, Paxos, durable, NOW, &mut Effects::new()).expect("the configuration is safe")
}

/// A server that stood for its first view and has a quorum of promises, its own among them.
pub(crate) fn leader(config: Config) -> Replica<u8> {
    let mut replica = start(config);
    replica.campaign(NOW, &mut Effects::new());
    for from in [ME, OTHER] {
        give(&mut replica, ME, prepare(MINE, 0));
        give(&mut replica, from, promise(MINE));
    }
    replica
}

/// What a server does about a message.
pub(crate) fn give(replica: &mut Replica<u8>, from: ServerId, message: Message<u8>) -> Vec<Effect<u8>> {
    give_at(replica, from, message, NOW)
}

/// What a server does about a message that arrives at `now`.
pub(crate) fn give_at(
    replica: &mut Replica<u8>,
    from: ServerId,
    message: Message<u8>,
    now: LocalTime,
) -> Vec<Effect<u8>> {
    told(|effects| replica.receive(from, message, now, effects))
}

/// What a server does about a timer that runs out.
pub(crate) fn fire(replica: &mut Replica<u8>, timer: Timer, now: LocalTime) -> Vec<Effect<u8>> {
    told(|effects| replica.timeout(timer, now, effects))
}

/// The effects that are listed meanwhile.
pub(crate) fn told(input: impl FnOnce(&mut Effects<u8>)) -> Vec<Effect<u8>> {
    let mut effects = Effects::new();
    input(&mut effects);
    effects.drain().collect()
}

/// The messages among the effects, with their receivers.
pub(crate) fn sent(effects: &[Effect<u8>]) -> Vec<(ServerId, Message<u8>)> {
    let sent = effects.iter().filter_map(|effect| match effect {
        Effect::Send { to, message, .. } => Some((*to, message.clone())),
        _ => None,
    });
    sent.collect()
}

/// The delay with which the effects arm this timer, if they do.
pub(crate) fn armed(effects: &[Effect<u8>], wanted: Timer) -> Option<i64> {
    effects.iter().rev().find_map(|effect| match effect {
        Effect::Arm { timer, after, .. } if *timer == wanted => Some(after.0),
        _ => None,
    })
}

pub(crate) fn at_once(to: ServerId, message: Message<u8>) -> Effect<u8> {
    Effect::Send { to, message, when: When::AtOnce }
}

/// A promise by a server that has voted for nothing.
pub(crate) fn promise(view: View) -> Message<u8> {
    promise_of(view, 0, Vec::new())
}

/// A promise in one part.
pub(crate) fn promise_of(view: View, committed: u64, reports: Vec<Report<u8>>) -> Message<u8> {
    Message::Promise {
        view,
        committed: Slot(committed),
        reports,
        above: Slot::NONE,
        up_to: Slot::LAST,
        more: false,
    }
}

/// Asks for a promise, by a candidate that has committed so much.
pub(crate) fn prepare(view: View, committed: u64) -> Message<u8> {
    Message::Prepare { view, committed: Slot(committed), up_to: Slot::LAST, hears: false }
}

pub(crate) fn open(nonce: u64) -> Command<u8> {
    Command::Open { nonce }
}

/// An update of the session that slot 1 opened.
pub(crate) fn update(sequence: u64) -> Command<u8> {
    Command::Update(Update { session: SessionId(Slot(1)), sequence, value: 5 })
}

/// The values of some slots in a row, as another server sends them.
pub(crate) fn commit(first: u64, commands: impl IntoIterator<Item = Command<u8>>) -> Message<u8> {
    Message::Commit { first: Slot(first), commands: commands.into_iter().collect() }
}

/// A proposal by a leader that has committed nothing.
pub(crate) fn propose(view: View, slot: u64, command: Command<u8>) -> Message<u8> {
    Message::Propose { view, slot: Slot(slot), command, committed: Slot::NONE }
}

/// A request for the lease of [`with_leases`], by a leader that has committed nothing.
pub(crate) fn renew(view: View, round: u64) -> Message<u8> {
    Message::Renew { view, round, term: Span(8), committed: Slot::NONE }
}

/// Asserts that the value is written as these bytes and this JSON, and is read back from both.
pub(crate) fn assert_encoding<T: Serialize + DeserializeOwned + PartialEq + Debug>(
    value: &T,
    bytes: &[u8],
    json: &str,
) {
    assert_eq!(postcard::to_vec(value).unwrap(), bytes);
    assert_eq!(postcard::from_bytes::<T>(bytes).unwrap(), *value);
    assert_eq!(serde_json::to_string(value).unwrap(), json);
    assert_eq!(serde_json::from_str::<T>(json).unwrap(), *value);
}
