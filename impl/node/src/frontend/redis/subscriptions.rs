//! Subscriptions to Sentinel's events.

use std::collections::BTreeSet;

use super::pattern;
use super::resp::{Arguments, Frame, bulk, count, error, is};
use super::task::{Failure, unsupported};

/// Maximum subscriptions of a connection, and maximum length of each. Sentinel has fewer events, with shorter names.
const CHANNELS_MAX: usize = 64;
const CHANNEL_BYTES_MAX: usize = 64;

/// SUBSCRIBE, UNSUBSCRIBE, or their forms for patterns.
#[derive(Debug)]
pub(super) struct Subscription {
    command: &'static str,
    channels: Arguments,
}

impl Subscription {
    /// `PSUBSCRIBE *`.
    pub(super) fn to_everything() -> Self {
        Self { command: "psubscribe", channels: vec![b"*".into()] }
    }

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

/// A connection's subscriptions.
#[derive(Default, Debug)]
pub(super) struct Subscriptions {
    channels: BTreeSet<Vec<u8>>,
    patterns: BTreeSet<Vec<u8>>,
}

impl Subscriptions {
    pub(super) fn is_empty(&self) -> bool {
        self.channels.is_empty() && self.patterns.is_empty()
    }

    /// The messages that tell this client of an event.
    pub(super) fn messages(&self, channel: &'static str, text: &str) -> Vec<Frame> {
        let direct = self.channels.contains(channel.as_bytes()).then(|| vec![bulk("message")]);
        let matching = self.patterns.iter().filter(|it| pattern::matches(it, channel.as_bytes()));
        let heads = direct.into_iter().chain(matching.map(|it| vec![bulk("pmessage"), bulk(it.clone())]));
        let message = |head| [head, vec![bulk(channel), bulk(text.to_owned())]].concat();
        heads.map(|head| Frame::Push { data: message(head), attributes: None }).collect()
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
