//! Servers put off the repetition of forwarded requests, as [`timeouts::decide`] tells a real server to.
//!
//! Each repetition can take a slot, so a server that lags would otherwise lengthen the log that it has to learn. That holds only once the
//! faults are over. Until then every timeout reaches the handlers, which must be safe with any number of repetitions.

use std::collections::BTreeMap;

use spec::internal::timeouts::{self, Delays, Forwarded, Verdict};
use spec::{Input, ServerId, Slot, Span, Timer};

use crate::sample::cluster::{Cluster, Due};
use crate::sample::event::Event;

pub(super) struct Forwards {
    /// The last slot that was committed when the faults ended. A server that has not applied that slot is behind.
    committed: Slot,
    forwarded: BTreeMap<ServerId, Option<Forwarded>>,
    /// For each timer that was put off, the time for which the handlers had armed it.
    armed_for: BTreeMap<Due, i64>,
}

impl Forwards {
    pub(super) fn after_faults(cluster: &Cluster<'_>) -> Self {
        let committed = cluster.running().map(|it| cluster.replica(it).history().committed()).max();
        Self {
            committed: committed.unwrap_or(Slot::NONE),
            forwarded: BTreeMap::new(),
            armed_for: BTreeMap::new(),
        }
    }

    /// Puts off the next event, if that is a forward timeout which a real server would put off. Returns whether it was put off.
    pub(super) fn put_off_next(&mut self, cluster: &mut Cluster<'_>) -> bool {
        let Some((due, server, Event::Input(Input::Timeout(Timer::Forward)))) = cluster.peek() else {
            return false;
        };
        cluster.now = due.0.max(cluster.now);
        let (replica, armed_for) =
            (cluster.replica(server), self.armed_for.remove(&due).unwrap_or(cluster.now));
        let forwarded = self.forwarded.entry(server).or_default();
        let delays = Delays {
            overdue: Span(cluster.now - armed_for),
            forwarded: *forwarded,
            is_behind: replica.applied() < self.committed,
            ..Delays::default()
        };
        *forwarded = timeouts::forwarded(replica, Timer::Forward, &delays);
        let Verdict::PutOff(after, spread) = timeouts::decide(replica, Timer::Forward, &delays) else {
            return false;
        };
        self.armed_for.insert(cluster.arm(server, Timer::Forward, after, spread), armed_for);
        true
    }
}
