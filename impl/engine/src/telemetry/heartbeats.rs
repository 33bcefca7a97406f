//! Servers exchange heartbeats a few times a second, which give each one its peers' status, round-trip times and loss rates.
//! Their timestamps also reveal clocks whose rates are too far apart for a lease.

use std::collections::VecDeque;
use std::net::SocketAddr;

use spec::{LocalTime, ServerId, Slot, Span};

use crate::support::clock::{Pace, Rates, Reached, Sample, millis};
use crate::wire::generation::Generation;
use crate::wire::heartbeat::{Echo, Heartbeat};
use crate::wire::status::{ServerRole, Status};

pub(crate) const HEARTBEAT_INTERVAL: Span = millis(250);
/// A peer that is not heard for this long counts as silent.
pub(crate) const SILENT_AFTER: Span = millis(1_000);
/// A peer whose heartbeat echoes none of this server's from so long before counts as deaf.
const DEAF_AFTER: Span = millis(2_000);
/// Number of heartbeats over which loss is measured.
const WINDOW: u32 = u64::BITS;
/// Number of heartbeats whose send time is remembered.
const SENT_MAX: usize = 16;
/// A new round-trip sample has weight `1 / SMOOTHING` in the mean.
const SMOOTHING: i64 = 4;

/// A server's information about one peer.
#[derive(Clone, PartialEq, Debug)]
pub struct PeerReport {
    /// The peer.
    pub server: ServerId,
    /// Its address, once known.
    pub address: Option<SocketAddr>,
    /// How long ago it was heard; none if never.
    pub heard: Option<Span>,
    /// The fraction of its recent heartbeats that were lost, from 0 to 1; none if it was never heard.
    pub loss: Option<f64>,
    /// Smoothed round-trip time.
    pub round_trip: Option<Span>,
    /// Its last reported status.
    pub status: Option<Status>,
    /// How much faster its clock runs than this server's; none before that was measured.
    pub clock: Option<Rates>,
    /// The direction in which its clock is out of step, if it is known to be.
    pub clock_apart: Option<Pace>,
}

impl PeerReport {
    /// Whether the peer is presumed to be running.
    #[must_use]
    pub fn is_heard(&self) -> bool {
        self.heard.is_some_and(|heard| heard < SILENT_AFTER) && !has_stopped(self.status.as_ref())
    }
}

/// Whether a server's last status announced its shutdown.
fn has_stopped(status: Option<&Status>) -> bool {
    status.is_some_and(|status| status.role == ServerRole::Stopped)
}

/// A peer's status and link quality, derived from its heartbeats.
#[derive(Debug, Default)]
pub(crate) struct Reachability {
    heard: Option<LocalTime>,
    number: u64,
    /// Bit i: whether heartbeat `number - i` arrived.
    came: u64,
    round_trip: Option<Span>,
    status: Option<Status>,
    was_heard: bool,
    /// Whether its latest heartbeat showed that it hears this server.
    hears: bool,
    /// Whether its latest heartbeat showed that this server's clock has lost two heartbeats against its own.
    pub(crate) outruns: bool,
}

impl Reachability {
    /// Whether the peer has restarted since its last heartbeat.
    pub(crate) fn is_of_another_start(&self, heartbeat: &Heartbeat) -> bool {
        let start = |status: &Status| (status.incarnation, status.boots);
        self.status.as_ref().is_some_and(|status| start(status) != start(&heartbeat.status))
    }

    /// Whether the peer is presumed to be running.
    pub(crate) fn is_heard(&self, now: LocalTime) -> bool {
        self.heard.is_some_and(|heard| now - heard < SILENT_AFTER) && !self.has_stopped()
    }

    /// Whether the peer has announced its shutdown.
    pub(crate) fn has_stopped(&self) -> bool {
        has_stopped(self.status.as_ref())
    }

    /// The new value of `is_heard`, if it has changed since the last call.
    pub(crate) fn change(&mut self, now: LocalTime) -> Option<bool> {
        let is_heard = self.is_heard(now);
        let was_heard = std::mem::replace(&mut self.was_heard, is_heard);
        (is_heard != was_heard).then_some(is_heard)
    }

    /// The last slot that the peer knows to be chosen.
    pub(crate) fn committed(&self) -> Option<Slot> {
        self.status.as_ref().map(|status| status.committed)
    }

    /// The peer's latest status and its arrival, if the peer heard this server then, or has announced its shutdown.
    pub(crate) fn mutual_status(&self) -> Option<(&Status, LocalTime)> {
        self.status.as_ref().zip(self.heard).filter(|_| self.hears || self.has_stopped())
    }

    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "it is from 0 to 100")]
    pub(crate) fn loss_percent(&self, now: LocalTime) -> u8 {
        self.heard.map_or(100, |heard| (100.0 * loss(self.came, now - heard)).round() as u8)
    }

    /// A report on the peer, without its address and clock.
    pub(crate) fn report(&self, server: ServerId, now: LocalTime) -> PeerReport {
        let heard = self.heard.map(|heard| now - heard);
        PeerReport {
            server,
            address: None,
            heard,
            loss: heard.map(|heard| loss(self.came, heard)),
            round_trip: self.round_trip,
            status: self.status.clone(),
            clock: None,
            clock_apart: None,
        }
    }
}

/// Produces a server's heartbeats and processes its peers'.
#[derive(Debug)]
pub(crate) struct Heartbeats {
    generation: Generation,
    begun: LocalTime,
    next: LocalTime,
    number: u64,
    sent: VecDeque<(u64, LocalTime)>,
}

impl Heartbeats {
    pub(crate) fn new(generation: Generation, now: LocalTime) -> Self {
        Self { generation, begun: now, next: now, number: 0, sent: VecDeque::with_capacity(SENT_MAX) }
    }

    /// When the next heartbeat is due.
    pub(crate) fn next(&self) -> LocalTime {
        self.next
    }

    /// Starts a round of heartbeats.
    pub(crate) fn begin(&mut self, now: LocalTime) {
        self.next = now + HEARTBEAT_INTERVAL;
        self.number += 1;
        if self.sent.len() == SENT_MAX {
            self.sent.pop_front();
        }
        self.sent.push_back((self.number, now));
    }

    /// The current round's heartbeat for one peer.
    pub(crate) fn to(&self, peer: &Reachability, status: Status, now: LocalTime) -> Heartbeat {
        let echo = peer.status.as_ref().zip(peer.heard).map(|(status, heard)| {
            let boots = Generation::new(status.incarnation, status.boots).number();
            Echo { boots, number: peer.number, held: now - heard }
        });
        Heartbeat { number: self.number, echo, running: now - self.begun, status }
    }

    /// Processes a peer's heartbeat. Returns a clock sample, or none if the heartbeat is not the latest.
    pub(crate) fn receive(
        &self,
        peer: &mut Reachability,
        heartbeat: Heartbeat,
        now: LocalTime,
    ) -> Option<Sample> {
        let own = self.generation.number();
        let echo = heartbeat.echo.filter(|echo| echo.boots == own && echo.held >= Span::ZERO);
        let echo = echo.and_then(|echo| {
            let sent = self.sent.iter().find(|(number, _)| *number == echo.number);
            sent.map(|&(_, left)| (left, echo.held))
        });
        let took = echo.map(|(left, held)| Span((now - left).0.saturating_sub(held.0)));
        if peer.is_of_another_start(&heartbeat) {
            *peer = Reachability { was_heard: peer.was_heard, ..Reachability::default() };
        }
        if let Some(took) = took.filter(|took| *took >= Span::ZERO) {
            let mean = peer.round_trip.map_or(took, |mean| Span(mean.0 + (took.0 - mean.0) / SMOOTHING));
            peer.round_trip = Some(mean);
        }
        if heartbeat.number <= peer.number {
            let age = peer.number - heartbeat.number;
            peer.came |= if age < u64::from(WINDOW) { 1 << age } else { 0 };
            return None;
        }
        let passed = if peer.heard.is_some() { heartbeat.number - peer.number } else { 1 };
        let kept = if passed < u64::from(WINDOW) { peer.came << passed } else { 0 };
        // Heartbeats from before the peer was first heard do not count as lost.
        peer.came = if peer.heard.is_some() { kept | 1 } else { u64::MAX };
        (peer.heard, peer.number, peer.status) = (Some(now), heartbeat.number, Some(heartbeat.status));
        peer.outruns = took.is_some_and(|took| took < HEARTBEAT_INTERVAL.times(-2));
        peer.hears = echo.is_some_and(|(left, _)| now - left < DEAF_AFTER);
        let echo =
            echo.map(|(left, held)| Reached { left, came: Span(heartbeat.running.0.saturating_sub(held.0)) });
        Some(Sample { sent: heartbeat.running, came: now, echo })
    }
}

/// The fraction of heartbeats lost, including overdue ones.
fn loss(came: u64, heard: Span) -> f64 {
    let overdue = u32::try_from(heard.0 / HEARTBEAT_INTERVAL.0 - 1).unwrap_or(0).min(WINDOW);
    let came = came.checked_shl(overdue).unwrap_or(0);
    f64::from(came.count_zeros()) / f64::from(WINDOW)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::status::Counters;
    use spec::View;

    fn status(boots: u64, committed: u64) -> Status {
        let mut status = crate::telemetry::sample::status();
        (status.boots, status.committed) = (boots, Slot(committed));
        (status.role, status.view, status.counters) = (ServerRole::Follower, View::NONE, Counters::default());
        status
    }

    fn heartbeat(number: u64) -> Heartbeat {
        Heartbeat { number, echo: None, running: Span(0), status: status(1, number) }
    }

    fn begun() -> (Heartbeats, Reachability) {
        (Heartbeats::new(Generation::new(0, 1), LocalTime(0)), Reachability::default())
    }

    fn report(peer: &Reachability, now: i64) -> PeerReport {
        peer.report(ServerId(1), LocalTime(now))
    }

    #[test]
    fn heartbeats_that_are_missing_are_the_loss_and_late_ones_are_not() {
        let (own, mut peer) = begun();
        assert_eq!(report(&peer, 0).loss, None);
        for number in (1..=64).filter(|number| number % 4 != 0) {
            own.receive(&mut peer, heartbeat(number), LocalTime(0));
        }
        assert_eq!(report(&peer, 0).loss, Some(15.0 / 64.0));
        own.receive(&mut peer, heartbeat(60), LocalTime(0));
        assert_eq!(report(&peer, 0).loss, Some(14.0 / 64.0));
        assert_eq!(report(&peer, 1_000 * HEARTBEAT_INTERVAL.0).loss, Some(1.0));
        assert_eq!(peer.committed(), Some(Slot(63)));
    }

    #[test]
    fn the_round_trip_leaves_out_how_long_the_peer_held_the_heartbeat() {
        let (mut own, mut peer) = begun();
        own.begin(LocalTime(0));
        assert_eq!(own.next(), LocalTime(HEARTBEAT_INTERVAL.0));
        let echo = Some(Echo { boots: Generation::new(0, 1).number(), number: 1, held: Span(70) });
        own.receive(&mut peer, Heartbeat { echo, ..heartbeat(1) }, LocalTime(100));
        assert_eq!(report(&peer, 100).round_trip, Some(Span(30)));
        assert!(peer.mutual_status().is_some());
        let of_an_earlier_start = Some(Echo { boots: 0, number: 1, held: Span(10) });
        let second = Heartbeat { echo: of_an_earlier_start, ..heartbeat(2) };
        let sample = own.receive(&mut peer, second, LocalTime(100));
        assert_eq!(sample.map(|sample| sample.echo), Some(None), "that was another one");
        assert!(peer.mutual_status().is_none(), "a peer that does not hear this server is no help to it");
    }

    #[test]
    fn a_peer_that_restarts_begins_anew_and_its_silence_is_told_once() {
        let (own, mut peer) = begun();
        own.receive(&mut peer, heartbeat(900), LocalTime(0));
        assert_eq!(report(&peer, 0).loss, Some(0.0));
        assert_eq!(peer.change(LocalTime(0)), Some(true));
        let later = LocalTime(SILENT_AFTER.0);
        assert_eq!((peer.change(later), peer.change(later)), (Some(false), None));
        own.receive(&mut peer, Heartbeat { status: status(2, 5), ..heartbeat(1) }, later);
        assert_eq!(report(&peer, later.0).loss, Some(0.0));
        assert_eq!(peer.change(later), Some(true));
    }

    #[test]
    fn a_peer_that_stops_says_so_and_is_down_at_once() {
        let (own, mut peer) = begun();
        own.receive(&mut peer, heartbeat(1), LocalTime(0));
        assert_eq!(peer.change(LocalTime(0)), Some(true));
        let last = Status { role: ServerRole::Stopped, ..status(1, 3) };
        own.receive(&mut peer, Heartbeat { status: last, ..heartbeat(3) }, LocalTime(0));
        own.receive(&mut peer, heartbeat(2), LocalTime(0)); // Late: it changes nothing.
        assert_eq!((peer.change(LocalTime(0)), peer.has_stopped()), (Some(false), true));
        own.receive(&mut peer, Heartbeat { status: status(2, 3), ..heartbeat(1) }, LocalTime(0));
        assert_eq!((peer.change(LocalTime(0)), peer.has_stopped()), (Some(true), false));
    }

    #[test]
    fn no_heartbeat_makes_the_reckoning_panic() {
        let (mut own, mut peer) = begun();
        let boots = Generation::new(0, 1).number();
        for (number, held) in
            [(0, Span(i64::MIN)), (u64::MAX, Span(i64::MAX)), (1, Span(0)), (u64::MAX, Span(-1))]
        {
            let echo = Some(Echo { boots, number, held });
            own.begin(own.next());
            own.receive(&mut peer, Heartbeat { echo, ..heartbeat(number) }, LocalTime(1));
        }
        assert!(report(&peer, 1).loss.is_some());
    }
}
