//! Holds clients' queries until the executor can answer them, so that nobody polls.

use std::collections::BTreeMap;

use leasehold_engine::handlers::bundle;
use leasehold_engine::handlers::payload::Payload;
use leasehold_engine::host::INDEX_QUERY;
use leasehold_engine::server::{Admission, Asker};
use leasehold_engine::support::clock::millis;
use leasehold_engine::wire::client_message::{GROUP, RequestKind};
use leasehold_store::kv;
use spec::{LocalTime, Span};

use super::entry::{Query, Reply, decode, is_ours};
use super::group_machine::Shared;

/// After this long a client hears what execution waits for. A little later it would take this server for dead.
const HOLD_FOR: Span = millis(100);
const HELD_BYTES_MAX: usize = 16 << 20;
/// About what a query takes beside its bytes.
const QUERY_BYTES: usize = 512;

/// Refuses the requests of a client that does not know of the layer, and diverts those that may have to wait.
pub(super) fn gate(ask: &RequestKind) -> Admission {
    match ask {
        // A server that has left a group passes on the bundles that it had begun.
        RequestKind::Update(update) if !bundle::updates(&update.value.0).all(is_ours) => Admission::Refuse,
        RequestKind::Read(query) | RequestKind::ReadStale(query)
            if !is_ours(&query.0) && !is_probe(&query.0) =>
        {
            Admission::Refuse
        }
        RequestKind::ReadHere(query) if !is_ours(&query.0) => Admission::Refuse,
        RequestKind::ReadStale(query) if decode(&query.0).is_some_and(|it: Query| it != Query::Turns) => {
            Admission::Divert
        }
        _ => Admission::Pass,
    }
}

/// With these queries the commands of all releases read a group's slot, and find that the machine is not the store.
fn is_probe(query: &[u8]) -> bool {
    query.is_empty()
        || query == INDEX_QUERY
        || [kv::Query::Directory, kv::Query::Unfinished].iter().any(|it| it.encode() == query)
}

#[derive(Default)]
pub(super) struct Held {
    /// Each with its size and the end of its time.
    queries: BTreeMap<Asker, (Query, usize, LocalTime)>,
    bytes: usize,
    due: Option<LocalTime>,
    /// The executor's [changes](super::executor::Executor::changes) when all were last asked.
    seen: u64,
}

impl Held {
    pub(super) fn due(&self) -> Option<LocalTime> {
        self.due
    }

    /// Takes new queries, and returns the replies that are ready or due.
    pub(super) fn poll(
        &mut self,
        new: Vec<(Asker, Payload)>,
        shared: &mut Shared,
        now: LocalTime,
    ) -> Vec<(Asker, Reply)> {
        let mut replies = Vec::new();
        for (asker, query) in new {
            let Some(asked) = decode(&query.0).filter(|_| !self.queries.contains_key(&asker)) else {
                continue;
            };
            match shared.answer(GROUP, &asked) {
                Reply::Awaits(_) if self.bytes < HELD_BYTES_MAX => {
                    let bytes = QUERY_BYTES + query.0.len();
                    self.bytes += bytes;
                    self.due.get_or_insert(now + HOLD_FOR);
                    self.queries.insert(asker, (asked, bytes, now + HOLD_FOR));
                }
                reply => replies.push((asker, reply)),
            }
        }
        let Some(executor) = &shared.executor else { return replies };
        if std::mem::replace(&mut self.seen, executor.changes()) != self.seen
            || self.due.is_some_and(|at| at <= now)
        {
            self.queries.retain(|&asker, (asked, bytes, until)| match shared.answer(GROUP, asked) {
                Reply::Awaits(_) if now < *until => true,
                reply => {
                    self.bytes -= *bytes;
                    replies.push((asker, reply));
                    false
                }
            });
            self.due = self.queries.values().map(|&(.., until)| until).min();
        }
        replies
    }
}
