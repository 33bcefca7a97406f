//! Asks for an export's pages ahead of its reader, as many as keep the path busy.
//!
//! A page begins where the one before ends, so the servers first say about where that will be.

use std::collections::VecDeque;

use leasehold_engine::support::error::{Error, ErrorKind};
use litemap::LiteMap;
use spec::shard::GroupId;
use spec::{LocalTime, Slot, Span};

use crate::client::Client;
use crate::kv::feed::{Answer, FeedQuery};
use crate::pending::Pending;

/// How many pages are asked for at once. The most is below a client's limit of requests.
const DEPTH_MIN: usize = 2;
const DEPTH_MAX: usize = 48;
/// A page that takes more round trips than this has waited behind others, so fewer will do.
const QUEUED_ROUND_TRIPS: i64 = 4;

/// The key after which a page begins, or with which it ends; none at either end of the group.
pub(super) type Bound = Option<Vec<u8>>;

/// A request for a page.
pub(super) struct Asked {
    pub(super) group: GroupId,
    pub(super) last: Bound,
    pub(super) answer: Pending<(Slot, Vec<u8>)>,
    pub(super) at: LocalTime,
}

/// The pages of a group that are not asked for yet.
struct Rest {
    after: Bound,
    bounds: VecDeque<Vec<u8>>,
    /// The request for more bounds, unless there are none.
    more: Option<Pending<Vec<u8>>>,
}

pub(super) struct Pages<'a> {
    client: &'a Client,
    prefix: &'a [u8],
    rests: LiteMap<GroupId, Rest>,
    /// In the order of each group's keys.
    pub(super) asked: VecDeque<Asked>,
    depth: usize,
}

impl<'a> Pages<'a> {
    pub(super) fn new(client: &'a Client, prefix: &'a [u8], groups: impl Iterator<Item = GroupId>) -> Self {
        let more =
            |group| Some(client.in_group(group).read(FeedQuery::Bounds { prefix, after: None }.encode()));
        let rests = groups
            .map(|group| (group, Rest { after: None, bounds: VecDeque::new(), more: more(group) }))
            .collect();
        Self { client, prefix, rests, asked: VecDeque::new(), depth: 4 * DEPTH_MIN }
    }

    /// Asks for more pages of the groups that have any, in turn.
    pub(super) async fn ask(&mut self, now: LocalTime) -> Result<(), Error> {
        while self.asked.len() < self.depth {
            let latest = self.asked.back().map(|asked| asked.group);
            let next = self.rests.keys().find(|&&it| Some(it) > latest).or(self.rests.keys().next());
            let Some(&group) = next else { break };
            let (client, prefix, rest) = (self.client.in_group(group), self.prefix, &mut self.rests[&group]);
            if let Some(more) = rest.more.take_if(|_| rest.bounds.is_empty()) {
                match more.await.map(|answer| Answer::decode(&answer)) {
                    Ok(Some(Answer::Bounds { keys, more })) => {
                        rest.bounds.extend(keys.into_iter().map(|key| key.0));
                        let query =
                            FeedQuery::Bounds { prefix, after: rest.bounds.back().map(Vec::as_slice) };
                        rest.more = more.then(|| client.read(query.encode()));
                    }
                    Err(error) if error.kind() != ErrorKind::Removed => return Err(error),
                    _ => {
                        self.rests.remove(&group);
                        continue;
                    }
                }
            }
            let last = rest.bounds.pop_front();
            let after = std::mem::replace(&mut rest.after, last.clone());
            if last.is_none() {
                self.rests.remove(&group);
            }
            self.asked.push_back(self.range(group, after.as_deref(), last, now));
        }
        Ok(())
    }

    /// Asks for the rest of a page that has grown beyond one answer. That of the last page may be endless, and is left to the reader.
    pub(super) fn ask_rest(&mut self, group: GroupId, after: Option<&[u8]>, last: Bound, at: LocalTime) {
        if last.is_some() {
            self.asked.push_front(self.range(group, after, last, at));
        }
    }

    fn range(&self, group: GroupId, after: Option<&[u8]>, last: Bound, at: LocalTime) -> Asked {
        let query = FeedQuery::Range { prefix: self.prefix, after, last: last.as_deref() };
        Asked { answer: self.client.in_group(group).read_as_of(query.encode()), group, last, at }
    }

    pub(super) fn note_answer(&mut self, took: Span, round_trip: Span) {
        let depth = if took > round_trip.times(QUEUED_ROUND_TRIPS) { self.depth - 1 } else { self.depth + 2 };
        self.depth = depth.clamp(DEPTH_MIN, DEPTH_MAX);
    }

    /// Leaves the rest of a group to the reader.
    pub(super) fn give_up(&mut self, group: GroupId) {
        self.rests.remove(&group);
        self.asked.retain(|asked| asked.group != group);
    }

    pub(super) fn has_more_of(&self, group: GroupId) -> bool {
        self.rests.contains_key(&group) || self.asked.iter().any(|asked| asked.group == group)
    }
}
