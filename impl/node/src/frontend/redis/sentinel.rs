//! Answers as Redis Sentinel does, so that a client whose server fails finds another.
//!
//! Every server takes writes. So each names itself as the master while it reaches a majority, and a client that knows several
//! servers goes on to the next if one is dead or declines.

use std::collections::BTreeSet;
use std::fmt::Debug;
use std::sync::Arc;

use super::resp::{Arguments, Frame, array, bulk, count, error, is, map};
use super::table::unknown_subcommand;
use super::task::{Failure, take, unsupported};
use crate::config::RedisAddress;

/// The name by which clients ask for the master.
const MASTER_NAME: &str = "leasehold";
/// Maximum subscriptions of a connection, and maximum length of each. Sentinel has fewer events, with shorter names.
const CHANNELS_MAX: usize = 64;
const CHANNEL_BYTES_MAX: usize = 64;

/// A subcommand of SENTINEL.
#[derive(Clone, Copy, Debug)]
pub(super) enum Question {
    Address,
    Master,
    Masters,
    Replicas,
    Sentinels,
}

impl Question {
    pub(super) fn parse(mut words: Arguments) -> Result<Self, Failure> {
        let subcommand = words.remove(0).to_ascii_lowercase();
        let question = match subcommand.as_slice() {
            b"get-master-addr-by-name" => Self::Address,
            b"master" => Self::Master,
            b"masters" => return take(words, "sentinel|masters").map(|[]| Self::Masters),
            b"replicas" | b"slaves" => Self::Replicas,
            b"sentinels" => Self::Sentinels,
            _ => {
                let known = "SENTINEL GET-MASTER-ADDR-BY-NAME, MASTER, MASTERS, REPLICAS and SENTINELS";
                return Err(unknown_subcommand(&subcommand, known));
            }
        };
        let [name] = take(words, &format!("sentinel|{}", subcommand.escape_ascii()))?;
        if name != MASTER_NAME.as_bytes() {
            return Err(format!("ERR No such master with that name: it is called '{MASTER_NAME}'").into());
        }
        Ok(question)
    }
}

/// The server, as far as Sentinel's answers depend on it.
pub(super) trait Candidate: Debug + Send + Sync {
    /// Whether the client that asks should use this server.
    fn offers_itself(&self) -> bool;
}

/// What one connection is told about the servers.
#[derive(Debug)]
pub(super) struct Sentinel {
    pub(super) server: Arc<dyn Candidate>,
    pub(super) own: RedisAddress,
    pub(super) others: Arc<[RedisAddress]>,
}

impl Sentinel {
    pub(super) fn answer(&self, question: Question) -> Frame {
        let master = |flags| {
            let more = [("num-other-sentinels", self.others.len().to_string()), ("num-slaves", "0".into())];
            map(describe(MASTER_NAME.into(), &self.own, flags).into_iter().chain(more))
        };
        match (question, self.server.offers_itself()) {
            (Question::Replicas, _) => array(Vec::new()),
            (Question::Sentinels, _) => array(
                self.others
                    .iter()
                    .map(|it| map(describe(format!("{}:{}", it.host, it.port), it, "sentinel")))
                    .collect(),
            ),
            (Question::Address, true) => {
                array(vec![bulk(self.own.host.clone()), bulk(self.own.port.to_string())])
            }
            (Question::Master, true) => master("master"),
            (Question::Masters, true) => array(vec![master("master")]),
            // To make it ask the next server, redis-py needs this flag, and node-redis an error.
            (Question::Masters, false) => array(vec![master("s_down,master")]),
            (Question::Address | Question::Master, false) => {
                error("CLUSTERDOWN this server does not reach a majority of the servers. Ask another")
            }
        }
    }
}

fn describe(name: String, address: &RedisAddress, flags: &str) -> [(&'static str, String); 4] {
    [
        ("name", name),
        ("ip", address.host.clone()),
        ("port", address.port.to_string()),
        ("flags", flags.into()),
    ]
}

/// SUBSCRIBE, UNSUBSCRIBE, or their forms for patterns.
#[derive(Debug)]
pub(super) struct Subscription {
    command: &'static str,
    channels: Arguments,
}

impl Subscription {
    /// Takes only Sentinel's channels: a client that subscribes to any other would wait for ever.
    pub(super) fn parse(command: &'static str, channels: Arguments) -> Result<Self, Failure> {
        let is_event = |channel: &Vec<u8>| {
            let has_sign = ["+", "-", "[-+]"].iter().any(|sign| channel.starts_with(sign.as_bytes()));
            channel.len() <= CHANNEL_BYTES_MAX && (has_sign || is(channel, "switch-master"))
        };
        if !command.contains("unsubscribe") && !channels.iter().all(is_event) {
            let what = format!("{}, except to Sentinel's events,", command.to_ascii_uppercase());
            return Err(unsupported(what, "To follow changes, use `leasehold kv watch`"));
        }
        Ok(Self { command, channels })
    }
}

/// A connection's subscriptions. Clients insist on them, but nothing is ever published: a server that fails closes the connection.
#[derive(Default, Debug)]
pub(super) struct Subscriptions {
    channels: BTreeSet<Vec<u8>>,
    patterns: BTreeSet<Vec<u8>>,
}

impl Subscriptions {
    pub(super) fn is_empty(&self) -> bool {
        self.channels.is_empty() && self.patterns.is_empty()
    }

    /// Returns the replies: one for each channel.
    pub(super) fn change(&mut self, Subscription { command, mut channels }: Subscription) -> Vec<Frame> {
        let (changed, others) = match command.starts_with('p') {
            true => (&mut self.patterns, self.channels.len()),
            false => (&mut self.channels, self.patterns.len()),
        };
        let confirm = |channel, left: usize| Frame::Push {
            data: vec![bulk(command), channel, count(left)],
            attributes: None,
        };
        let is_added = !command.contains("unsubscribe");
        if is_added && changed.len() + channels.len() > CHANNELS_MAX {
            return vec![error(&format!("ERR a connection has at most {CHANNELS_MAX} subscriptions"))];
        }
        if channels.is_empty() {
            channels.extend(changed.iter().cloned());
        }
        if channels.is_empty() {
            return vec![confirm(Frame::Null, others)];
        }
        let change = |channel: Vec<u8>| {
            _ = if is_added { changed.insert(channel.clone()) } else { changed.remove(&channel) };
            confirm(bulk(channel), changed.len() + others)
        };
        channels.into_iter().map(change).collect()
    }
}
