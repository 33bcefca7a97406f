//! Collects a server's telemetry, at a few comparisons per step. No decision depends on it.

use std::net::SocketAddr;
use std::sync::Arc;

use spec::{LocalTime, ServerId, Slot, Span, View};

use super::drops::{Drops, Reason};
use super::events::{Event, EventCounts, Events};
use super::histogram::Histogram;
use super::history::{Done, History, Work};
use crate::handlers::Replica;
use crate::support::clock::millis;
use crate::wire::status::{Health, RecoveryProgress, ServerRole, Verdict};

/// A sync that takes longer is slow.
const SLOW_SYNC: Span = millis(100);
/// A server that lags a peer by this many slots for `LAG_LASTS` is catching up. A busy server often lags as much for a moment.
const LAG_SLOTS: u64 = 64;
const LAG_LASTS: Span = millis(100);
/// Minimum interval between reports of events that can occur at any rate.
const TOLD_EVERY: Span = millis(1_000);
/// Polling interval for the operating system's drop count.
const LOOK_EVERY: Span = millis(1_000);
/// A cluster without a leader for this long is in trouble.
const ELECTED_WITHIN: Span = millis(2_000);
/// Time allowed for a whole cluster to start.
const STARTS_WITHIN: Span = millis(10_000);
/// Minimum interval between reports of a duplicate server id.
const TWIN_TOLD_EVERY: Span = millis(60_000);

#[derive(Debug)]
pub(crate) struct Telemetry {
    events: Events,
    event_counts: EventCounts,
    syncs: Histogram,
    standing: Option<ServerRole>,
    view: View,
    recovery: Option<RecoveryProgress>,
    /// The end of the lease that it holds, and its view.
    lease: Option<(View, LocalTime)>,
    /// When it began to lag, and whether that was reported.
    lags: Option<(LocalTime, bool)>,
    told_drops: (LocalTime, Drops),
    /// When to poll the operating system's drop count next.
    look_at: LocalTime,
    told_slow: Option<LocalTime>,
    told_twin: Option<LocalTime>,
    /// The latest verdict, and when it last changed.
    verdict: Option<(Verdict, LocalTime)>,
    told_verdict: Option<Verdict>,
    /// Whether it has been reported that the server may be switched off.
    told_removed: bool,
    history: History,
}

impl Telemetry {
    pub(crate) fn new(now: LocalTime) -> Self {
        Self {
            events: Events::new(now),
            event_counts: EventCounts::default(),
            syncs: Histogram::default(),
            standing: None,
            view: View::NONE,
            recovery: None,
            lease: None,
            lags: None,
            told_drops: (now, Drops::default()),
            look_at: now,
            told_slow: None,
            told_twin: None,
            verdict: None,
            told_verdict: None,
            told_removed: false,
            history: History::new(now),
        }
    }

    /// The latest events.
    pub(crate) fn events(&self) -> &Events {
        &self.events
    }

    pub(crate) fn event_counts(&self) -> EventCounts {
        self.event_counts
    }

    /// How long syncs took.
    pub(crate) fn syncs(&self) -> &Histogram {
        &self.syncs
    }

    /// The recent load.
    pub(crate) fn history(&self) -> Arc<[Work]> {
        self.history.points()
    }

    /// Samples the cumulative counts for the history.
    pub(crate) fn note_work(&mut self, applied: u64, updates: Histogram, now: LocalTime) {
        self.history.note(Done { at: now, applied, updates, syncs: self.syncs });
    }

    /// Notes the cluster's verdict. It is reported only once it has been stable for long enough that an election would have
    /// finished or, after a start, the peers would be up.
    pub(crate) fn note_verdict(&mut self, verdict: Verdict, now: LocalTime) {
        let since = self.verdict.filter(|&(before, _)| before == verdict).map_or(now, |(_, since)| since);
        self.verdict = Some((verdict, since));
        let is_starting = self.told_verdict.is_none() && verdict.health() == Health::Waiting;
        let timeout = if is_starting { STARTS_WITHIN } else { ELECTED_WITHIN };
        if self.told_verdict != Some(verdict) && now - since >= timeout {
            self.told_verdict = Some(verdict);
            self.note(Event::Verdict(verdict), now);
        }
    }

    pub(crate) fn note(&mut self, what: Event, now: LocalTime) {
        let alarm = matches!(what, Event::ClockApart { .. } | Event::ClockWentBack { .. });
        self.event_counts.clock_alarms += u64::from(alarm);
        self.events.note(what, now);
    }

    /// Notes a replica's current role, view and lease.
    pub(crate) fn note_replica(&mut self, replica: &Replica, now: LocalTime) {
        let (view, attempted) = (replica.durable().promised, replica.durable().attempted);
        self.note_role(ServerRole::of(replica), view, attempted, now);
        self.note_lease(replica.lease_remaining(now).map(|left| (view, now + left)), now);
    }

    /// Notes whether the server may be switched off.
    pub(crate) fn note_need(&mut self, is_unneeded: bool, now: LocalTime) {
        if !std::mem::replace(&mut self.told_removed, is_unneeded) && is_unneeded {
            self.note(Event::Removed, now);
        }
    }

    fn note_role(&mut self, standing: ServerRole, view: View, attempted: View, now: LocalTime) {
        let before = self.standing.replace(standing);
        if view > self.view {
            self.event_counts.view_changes += u64::from(before.is_some());
            self.view = view;
            // Its own views are reported with its role.
            if before.is_some() && standing == ServerRole::Follower {
                self.note(Event::View(view), now);
            }
        }
        if before == Some(standing) {
            return;
        }
        self.event_counts.elections += u64::from(standing == ServerRole::Preparing);
        self.event_counts.elections_won += u64::from(standing == ServerRole::Leading);
        // A candidate does not promise its own view until that view is durable.
        let view = if standing == ServerRole::Preparing { attempted } else { view };
        self.note(Event::Role { standing, view }, now);
    }

    pub(crate) fn note_recovery(&mut self, recovery: Option<RecoveryProgress>, now: LocalTime) {
        if self.recovery == recovery {
            return;
        }
        let what = match &recovery {
            Some(RecoveryProgress { stage, waits_for }) => {
                Event::Recovering { stage: *stage, waits_for: waits_for.iter().copied().collect() }
            }
            None => Event::Recovered,
        };
        self.recovery = recovery;
        self.note(what, now);
    }

    fn note_lease(&mut self, lease: Option<(View, LocalTime)>, now: LocalTime) {
        match (std::mem::replace(&mut self.lease, lease), lease) {
            (Some((before, _)), Some((view, _))) if before != view => {
                (self.event_counts.leases_lost, self.event_counts.leases_gained) =
                    (self.event_counts.leases_lost + 1, self.event_counts.leases_gained + 1);
                self.note(Event::LeaseReleased(before), now);
                self.note(Event::LeaseGained(view), now);
            }
            (Some((_, before)), Some((_, until))) => {
                self.event_counts.leases_renewed += u64::from(until > before);
            }
            (None, Some((view, _))) => {
                self.event_counts.leases_gained += 1;
                self.note(Event::LeaseGained(view), now);
            }
            (Some((view, until)), None) => {
                self.event_counts.leases_lost += 1;
                let ran_out = now >= until;
                self.note(if ran_out { Event::LeaseLost(view) } else { Event::LeaseReleased(view) }, now);
            }
            (None, None) => {}
        }
    }

    /// Notes whether this server lags far behind a peer's commit point.
    pub(crate) fn note_lag(&mut self, furthest: Slot, committed: Slot, now: LocalTime) {
        let slots = furthest.0.saturating_sub(committed.0);
        match self.lags {
            _ if slots < LAG_SLOTS => {
                if let Some((_, true)) = self.lags.take() {
                    self.note(Event::CaughtUp { slot: committed }, now);
                }
            }
            None => self.lags = Some((now, false)),
            Some((since, false)) if now - since >= LAG_LASTS => {
                self.lags = Some((since, true));
                self.event_counts.catch_ups += 1;
                self.note(Event::CatchingUp { slots }, now);
            }
            Some(_) => {}
        }
    }

    /// Notes the drops since the last report.
    pub(crate) fn note_drops(&mut self, drops: Drops, now: LocalTime) {
        let (told_at, told) = std::mem::replace(&mut self.told_drops, (now, drops));
        if drops == told {
            return;
        }
        if now - told_at < TOLD_EVERY {
            self.told_drops = (told_at, told);
            return;
        }
        let more: Vec<(Reason, u64)> = drops
            .iter()
            .zip(told.iter())
            .map(|((reason, count), (_, before))| (reason, count.saturating_sub(before)))
            .filter(|&(reason, count)| count > 0 && !reason.is_harmless())
            .collect();
        more.into_iter().for_each(|(reason, count)| self.note(Event::Dropped { reason, count }, now));
    }

    /// Whether it is time to poll the operating system's drop count.
    pub(crate) fn looks_for_overflow(&mut self, now: LocalTime) -> bool {
        let is_due = now >= self.look_at;
        if is_due {
            self.look_at = now + LOOK_EVERY;
        }
        is_due
    }

    /// Notes that a server's id is being used from another address.
    pub(crate) fn note_twin(&mut self, server: ServerId, at: SocketAddr, now: LocalTime) {
        if self.told_twin.is_none_or(|told| now - told >= TWIN_TOLD_EVERY) {
            self.told_twin = Some(now);
            self.note(Event::Twin { server, at }, now);
        }
    }

    /// Notes the completion of a sync that started at `begun`.
    pub(crate) fn note_sync(&mut self, begun: LocalTime, now: LocalTime) {
        let took = now - begun;
        self.syncs.note(took);
        if took < SLOW_SYNC {
            return;
        }
        self.event_counts.slow_syncs += 1;
        if self.told_slow.is_none_or(|told| now - told >= TOLD_EVERY) {
            self.told_slow = Some(now);
            self.note(Event::SlowSync { took }, now);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::telemetry::sample::report;
    use leasehold_transport::{Counters, DropReason};

    #[test]
    fn what_honest_senders_cause_is_counted_and_no_event() {
        let mut telemetry = Telemetry::new(LocalTime(0));
        let mut counters = Counters::default();
        let mut events_after = |reason: DropReason, seconds: i64| {
            counters.count_drop(reason);
            let drops = Drops::of(&counters, 0, 0);
            telemetry.note_drops(drops, LocalTime(0) + TOLD_EVERY.times(seconds));
            (drops.unauthentic(), telemetry.events().after(0).count())
        };
        assert_eq!(events_after(DropReason::NoSession, 1), (1, 0));
        assert_eq!(events_after(DropReason::Repeated, 2), (2, 0));
        assert_eq!(events_after(DropReason::NotAuthentic, 3), (3, 1));
    }

    #[test]
    fn a_server_that_is_busy_is_behind_for_a_moment_and_says_so_only_when_it_lasts() {
        let mut telemetry = Telemetry::new(LocalTime(0));
        let mut said = |furthest, committed, ms| {
            telemetry.note_lag(Slot(furthest), Slot(committed), LocalTime(0) + millis(ms));
            telemetry.events().after(0).map(|told| told.what.to_string()).last()
        };
        assert_eq!(
            [said(500, 100, 0), said(500, 600, 5), said(1_000, 700, 200), said(1_200, 900, 299)],
            [None, None, None, None]
        );
        assert_eq!(said(1_200, 1_000, 300).unwrap(), "catching up: lacks 200 slots");
        assert_eq!(said(1_200, 1_190, 310).unwrap(), "caught up to slot 1190");
    }

    #[test]
    fn a_verdict_is_told_once_it_has_lasted_and_a_start_has_more_time() {
        let mut telemetry = Telemetry::new(LocalTime(0));
        let well = report().verdict();
        let mut told = |verdict: Verdict, second: i64| {
            telemetry.note_verdict(verdict, LocalTime(0) + millis(1_000).times(second));
            telemetry.events().after(0).count()
        };
        let waiting = Verdict::of(3, [&report().status]);
        assert_eq!(
            waiting.to_string(),
            "no quorum: writes wait (2 of 3 servers down, 1 seeing clocks out of step)"
        );
        assert_eq!([told(waiting, 0), told(waiting, 9), told(waiting, 10), told(waiting, 20)], [0, 0, 1, 1]);
        assert_eq!([told(well, 21), told(waiting, 22), told(well, 23), told(well, 25)], [1, 1, 1, 2]);
        assert_eq!([told(waiting, 26), told(waiting, 27), told(waiting, 28)], [2, 2, 3]);
    }
}
