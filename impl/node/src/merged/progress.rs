//! What an executor tells each group: which turns to give up, how far it has executed, and what a shared snapshot covers.
//!
//! A turn is given up only when something waits behind it, or the cluster is idle. So a lone client that takes the groups in turn needs
//! one round of consensus for each batch, as with one group.

use spec::ServerId;
use spec::internal::apply::Trim;

use super::entry::{Entry, Turn, encode};
use super::executor::Executor;
use super::request::{Groups, Request};
use super::stream::{BACKLOG_BYTES_MAX, Stream};

/// An executor reports its progress at the latest after so many bytes of a stream.
const REPORT_BYTES: u64 = BACKLOG_BYTES_MAX / 16;

/// An executor's dealings with one group.
#[derive(Default)]
struct Reporting {
    request: Request,
    /// What it last reported. A server that lags does not see the effect, and must not repeat it for ever.
    sent: Option<Entry>,
    trim: Trim,
    /// How far the fastest executor was at the last tick.
    fastest: u64,
}

pub(super) struct Progress {
    me: ServerId,
    groups: Vec<Reporting>,
    /// The last turn that was taken at the last tick, and the turn before which all are to be over even if nobody asks here.
    seen: Option<Turn>,
    overdue: Option<Turn>,
    /// How many updates the fastest executor had applied at the last tick.
    fastest: u64,
    keeps_up: bool,
}

/// Each group's last turn.
fn last_turns(streams: &[Stream]) -> impl Iterator<Item = Turn> {
    (0..).zip(streams).filter_map(|(group, stream)| Some(Turn { round: stream.turns.checked_sub(1)?, group }))
}

impl Progress {
    pub(super) fn new(me: ServerId, groups: u16) -> Self {
        let groups = (0..groups).map(|_| Reporting::default()).collect();
        Self { me, groups, seen: None, overdue: None, fastest: 0, keeps_up: false }
    }

    /// Whether this executor is at most a tick behind the fastest.
    pub(super) fn keeps_up(&self) -> bool {
        self.keeps_up
    }

    pub(super) fn tick(&mut self, streams: &[Stream], executor: &Executor, fastest: u64) {
        self.keeps_up = executor.applied() >= std::mem::replace(&mut self.fastest, fastest)
            && self.groups.iter().zip(executor.offsets()).all(|(it, &offset)| offset >= it.fastest);
        let covered = streams[0].shared_snapshot.as_ref().map_or(&[][..], |it| &it.position().offsets);
        for (group, (reporting, stream)) in self.groups.iter_mut().zip(streams).enumerate() {
            reporting.trim.on_tick(covered.get(group).copied().unwrap_or(0));
            reporting.fastest = stream.executed;
        }
        let last = last_turns(streams).max();
        // An idle cluster ends its round, so that reads need no other group than the first.
        let is_idle = std::mem::replace(&mut self.seen, last) == last;
        self.overdue = last.map(|turn| if is_idle { Turn::first_of(turn.round + 1) } else { turn });
    }

    pub(super) fn report(&mut self, server: &mut dyn Groups, streams: &[Stream], executor: &Executor) {
        let last = last_turns(streams).max().unwrap_or_default();
        // A leader knows of a batch first. Other executors would only repeat it, unless a client waits there.
        let led = last_turns(streams).filter(|turn| server.leads(turn.group)).max();
        let goal = led
            .max(self.overdue)
            .unwrap_or_default()
            .max(executor.wanted().min(Turn::first_of(last.round + 1)));
        for ((group, reporting), (stream, &executed)) in
            (0..).zip(&mut self.groups).zip(streams.iter().zip(executor.offsets()))
        {
            let Reporting { request, sent, trim, .. } = reporting;
            // In a split the groups are to fill up, and then refuse batches.
            let (covered, executed) = (trim.offset(), if executor.applier.is_split() { 0 } else { executed });
            if let Some(Err(_)) = request.take_reply() {
                *sent = None;
            }
            // A server that has left a group never sees its stream move again.
            if server.servers_of(group).is_some_and(|servers| !servers.contains(self.me)) {
                continue;
            }
            let is_news = goal.turns_before(group) > stream.turns
                || executed >= stream.executed + REPORT_BYTES
                || covered > stream.first;
            let entry = Entry::Progress { turns: goal.max(last).turns_before(group), executed, covered };
            if is_news && request.is_idle() && sent.as_ref() != Some(&entry) {
                *request = Request::propose(server, group, encode(sent.insert(entry)));
            }
        }
    }
}
