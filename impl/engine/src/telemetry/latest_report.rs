//! Publishes reports from a node's thread to other threads.

use std::collections::{BTreeMap, VecDeque};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use spec::{ServerId, Span};

use super::events::{EVENTS_MAX, Events, LoggedEvent};
use super::report::{Report, STALLED_AFTER};
use crate::support::clock::millis;
use crate::wire::paths::Paths;
use crate::wire::status::ServerRole;

/// The front ends' timeouts allow for a fail-over with this election timeout, which may take so many of them.
const USUAL_ELECTION_TIMEOUT: Span = millis(250);
const FAIL_OVER_TIMEOUTS: i64 = 4;
/// A transaction across groups has several stages, and each goes to a leader and from there to a quorum.
const TRANSACTION_ROUND_TRIPS: i64 = 16;

#[derive(Debug, Default)]
struct Shown {
    report: Option<Arc<Report>>,
    published: Option<Instant>,
    /// Counts the reports.
    edition: u64,
    events: VecDeque<LoggedEvent>,
    announced: BTreeMap<ServerId, String>,
    paths: Paths,
    is_over: bool,
}

impl Shown {
    /// The report, marked if it is old. The node cannot say that itself: a hung disk blocks its thread.
    fn report(&self) -> Option<Arc<Report>> {
        let report = self.report.as_ref()?;
        let age = Span(self.published?.elapsed().as_nanos().try_into().unwrap_or(i64::MAX));
        Some(match age < STALLED_AFTER {
            true => Arc::clone(report),
            false => Arc::new(Report { stalled: Some(age), ..Report::clone(report) }),
        })
    }
}

/// The latest report and events. The node never blocks on readers: if one holds the lock, the node retries later.
#[derive(Debug, Default)]
pub struct LatestReport {
    shown: Mutex<Shown>,
    changed: Condvar,
    disk_lacking: AtomicU64,
    extra_wait_ns: AtomicU64,
}

impl LatestReport {
    /// Publishes a report and any new events. Returns false if that would block.
    pub fn publish(&self, report: Report, events: &Events) -> bool {
        let Ok(mut shown) = self.shown.try_lock() else { return false };
        let last = shown.events.back().map_or(0, |event| event.number);
        shown.events.extend(events.after(last));
        let surplus = shown.events.len().saturating_sub(EVENTS_MAX);
        shown.events.drain(..surplus);
        (shown.report, shown.published) = (Some(Arc::new(report)), Some(Instant::now()));
        shown.edition += 1;
        self.changed.notify_all();
        true
    }

    /// Publishes [`Self::disk_lacking`], for which a [`Report`] has no field.
    pub fn set_disk_lacking(&self, bytes: u64) {
        self.disk_lacking.store(bytes, Ordering::Relaxed);
    }

    /// How many bytes the disk lacks for the server's next snapshot, its own or a peer's, after all that the server could free.
    pub fn disk_lacking(&self) -> u64 {
        self.disk_lacking.load(Ordering::Relaxed)
    }

    /// Publishes [`Self::announced`], unless that would block.
    pub fn set_announced(&self, announced: &BTreeMap<ServerId, String>) {
        if let Ok(mut shown) = self.shown.try_lock() {
            shown.announced.clone_from(announced);
        }
    }

    /// The address that a peer has [announced](crate::server::Server::announce).
    pub fn announced(&self, server: ServerId) -> Option<String> {
        self.lock().announced.get(&server).cloned()
    }

    /// Publishes a server's paths.
    pub fn set_paths(&self, paths: &Paths, election_timeout: Span) {
        let fail_over =
            Span((election_timeout.0 - USUAL_ELECTION_TIMEOUT.0).max(0)).times(FAIL_OVER_TIMEOUTS);
        let extra = fail_over.0.saturating_add(paths.longest_round_trip().times(TRANSACTION_ROUND_TRIPS).0);
        self.extra_wait_ns.store(extra.unsigned_abs(), Ordering::Relaxed);
        if let Ok(mut shown) = self.shown.try_lock() {
            shown.paths.clone_from(paths);
        }
    }

    /// The paths between all servers, as one of them knows them.
    pub fn paths(&self) -> Paths {
        self.lock().paths.clone()
    }

    /// How much longer a request may take than on a local network with the default lease.
    pub fn extra_wait(&self) -> Duration {
        Duration::from_nanos(self.extra_wait_ns.load(Ordering::Relaxed))
    }

    /// Ends publishing, and wakes all waiting readers.
    pub fn close(&self) {
        let mut shown = self.lock();
        shown.is_over = true;
        // The front ends may outlive the server, and must not say that it leads.
        if let Some(Report { status, groups, .. }) = shown.report.as_mut().map(Arc::make_mut) {
            let me = ServerId(status.server);
            groups.iter_mut().for_each(|group| _ = group.leader.take_if(|it| *it == me));
            for status in groups.iter_mut().filter_map(|group| group.status.as_mut()).chain([status]) {
                (status.role, status.lease_remaining_ms) = (ServerRole::Stopped, None);
            }
        }
        self.changed.notify_all();
    }

    /// Whether publishing has ended.
    pub fn is_over(&self) -> bool {
        self.lock().is_over
    }

    /// The latest report; none before the first. An old one is marked as [stalled](Report::stalled).
    pub fn report(&self) -> Option<Arc<Report>> {
        self.lock().report()
    }

    /// Waits up to `timeout` for a report newer than `edition`. Returns its edition, the report, and the events after `event`.
    pub fn next(
        &self,
        edition: u64,
        event: u64,
        timeout: Duration,
    ) -> (u64, Option<Arc<Report>>, Vec<LoggedEvent>) {
        let is_old = |shown: &mut Shown| shown.edition <= edition && !shown.is_over;
        let waited = self.changed.wait_timeout_while(self.lock(), timeout, is_old);
        let (shown, _) = waited.unwrap_or_else(PoisonError::into_inner);
        let events = shown.events.iter().filter(|known| known.number > event).copied().collect();
        (shown.edition, shown.report(), events)
    }

    fn lock(&self) -> MutexGuard<'_, Shown> {
        // Poisoning is harmless: the state is consistent wherever a panic could occur.
        self.shown.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::telemetry::Event;
    use crate::telemetry::sample::report;
    use spec::LocalTime;

    #[test]
    fn an_old_report_has_a_verdict_of_its_own_until_the_next_comes() {
        let (latest, events) = (LatestReport::default(), Events::new(LocalTime(0)));
        latest.publish(report(), &events);
        latest.lock().published = Instant::now().checked_sub(Duration::from_secs(3));
        let verdict = latest.report().unwrap().verdict();
        assert!(verdict.to_string().starts_with("stalled") && !verdict.has_quorum(), "{verdict}");
        latest.publish(report(), &events);
        assert_eq!(latest.report().unwrap().verdict(), report().verdict());
    }

    #[test]
    fn whoever_comes_back_is_told_what_happened_meanwhile_and_nobody_delays_the_node() {
        let (latest, mut events) = (LatestReport::default(), Events::new(LocalTime(0)));
        for slots in 1..=5 {
            events.note(Event::CatchingUp { slots }, LocalTime(0));
            assert!(latest.publish(report(), &events));
        }
        let (edition, shown, missed) = latest.next(2, 3, Duration::ZERO);
        assert_eq!((edition, shown.is_some()), (5, true));
        assert_eq!(missed.iter().map(|event| event.number).collect::<Vec<_>>(), [4, 5]);
        let looking = latest.lock();
        assert!(!latest.publish(report(), &events));
        drop(looking);
        latest.close();
        assert!(latest.next(5, 5, Duration::MAX).2.is_empty() && latest.is_over());
    }
}
