//! The datagrams in flight on a path: finds out which arrived and which were lost (RFC 9002, section 6), and tells the window.
//!
//! Losses are found by time alone, as in RFC 8985, and that time grows on a path that reorders. A probe is an empty datagram.

use std::collections::VecDeque;
use std::ops::Range;
use std::time::Duration;

use super::congestion::Congestion;
use super::mtu::Mtu;
use super::queue::{Parts, Queue};
use super::round_trip::RoundTrip;
use crate::datagram::control::{Acknowledge, Control, Run};

/// A loss after so many probes without an answer is persistent congestion.
const PERSISTENT_PROBES: u32 = 3;
/// A peer is given up after so many probe timeouts, but not within the time for which a process may just be held up.
const PATIENCE_TIMEOUTS: u32 = 8;
const PATIENCE_MIN: Duration = Duration::from_secs(2);
/// A caller that is held back gets a probe after this time at the latest. The probe timeout may be far too long, after a back-off or
/// if the only round trip was measured while a process stood still.
const DEMANDED_PROBE_AFTER: Duration = Duration::from_millis(100);
/// A path counts as lossless again so many datagrams after a loss.
const LOSSLESS_AFTER: u64 = 4096;
/// So many lost datagrams are remembered, in case they were only late.
const LOST_MAX: usize = 256;

/// What a datagram carries.
#[derive(Clone, Copy, Debug)]
pub(super) enum Contents {
    /// Only messages that are not sent again. Nobody waits for its acknowledgement.
    Urgent,
    Parts(Parts),
    Probe,
    SizeProbe,
}

#[derive(Debug)]
struct Sent {
    at: Duration,
    bytes: usize,
    contents: Contents,
    window: usize,
    /// Whether enough was in flight to fill a queue. If not, its round trip is the path's own.
    was_loaded: bool,
}

/// The latest reduction of the window, while it may still prove needless.
#[derive(Debug)]
struct Reduction {
    before: Congestion,
    /// The datagram that caused it, and how many from that one on count as lost.
    first: u64,
    missing: usize,
}

#[derive(Debug)]
pub(super) struct Recovery {
    pub(super) round_trip: RoundTrip,
    pub(super) congestion: Congestion,
    pub(super) mtu: Mtu,
    /// The datagrams from number `first` on; none for those that were acknowledged.
    sent: VecDeque<Option<Sent>>,
    first: u64,
    /// The numbers of the latest lost datagrams with parts, in order, and when each was sent.
    lost: VecDeque<(u64, Duration)>,
    reduction: Option<Reduction>,
    largest_acked: u64,
    lossless_from: u64,
    flight_bytes: usize,
    /// The bytes since an acknowledgement was last asked for at once.
    unasked_bytes: usize,
    /// The window was last reduced, and last held something back, just before these datagrams.
    reduced_before: u64,
    limited_before: u64,
    /// Since when the window has held nothing back, and the most that was in flight.
    unused_since: Duration,
    peak_bytes: usize,
    /// Since when an acknowledgement is awaited, and since when the probe timeout runs.
    awaited_since: Duration,
    asked_at: Duration,
    /// Probes since the last acknowledgement.
    probes: u32,
    /// Whether the caller was held back since the last look for a probe, and when a datagram last entered the flight.
    is_demanded: bool,
    sent_at: Duration,
    /// When some of the queue last arrived.
    pub(super) progress_at: Option<Duration>,
}

impl Recovery {
    pub(super) fn new(first: u32, mtu: Mtu, now: Duration) -> Self {
        Self {
            round_trip: RoundTrip::default(),
            congestion: Congestion::new(mtu.bytes()),
            mtu,
            sent: VecDeque::new(),
            first: first.into(),
            lost: VecDeque::new(),
            reduction: None,
            largest_acked: 0,
            lossless_from: 0,
            flight_bytes: 0,
            unasked_bytes: 0,
            reduced_before: 0,
            limited_before: 0,
            unused_since: now,
            peak_bytes: 0,
            awaited_since: now,
            asked_at: now,
            probes: 0,
            is_demanded: false,
            sent_at: now,
            progress_at: None,
        }
    }

    fn next(&self) -> u64 {
        self.first + self.sent.len() as u64
    }

    /// The next datagram's number on the wire.
    #[expect(clippy::cast_possible_truncation, reason = "numbers wrap around")]
    pub(super) fn next_number(&self) -> u32 {
        self.next() as u32
    }

    pub(super) fn is_idle(&self) -> bool {
        self.flight_bytes == 0
    }

    /// Whether a whole datagram fits the window (RFC 9002, section 7). A few senders that each exceed it can flood a short queue.
    pub(super) fn has_room(&self) -> bool {
        self.flight_bytes + self.mtu.bytes() <= self.congestion.window()
    }

    pub(super) fn paced_until(&mut self, now: Duration) -> Option<Duration> {
        self.congestion.paced_until(self.flight_bytes, &self.round_trip, now)
    }

    /// Whether no message was lost lately.
    pub(super) fn is_lossless(&self) -> bool {
        self.next() >= self.lossless_from
    }

    /// Whether several probes went unanswered.
    pub(super) fn is_unanswered(&self) -> bool {
        self.probes >= PERSISTENT_PROBES
    }

    pub(super) fn patience(&self) -> Duration {
        (PATIENCE_TIMEOUTS * self.round_trip.probe_timeout()).max(PATIENCE_MIN)
    }

    /// Notes that the window or the pacer holds something back. Only then does the window grow (RFC 9002, section 7.8).
    pub(super) fn note_limited(&mut self, now: Duration) {
        (self.limited_before, self.unused_since) = (self.next(), now);
    }

    /// Notes that a message of the caller is held back, by the window or as a repetition.
    pub(super) fn note_demand(&mut self) {
        self.is_demanded = true;
    }

    /// A window that is not used says nothing about the path any more (RFC 7661). The next transfer finds it anew, as a new
    /// connection would.
    pub(super) fn validate_window(&mut self, now: Duration) {
        if !self.has_waited_too_long(self.unused_since, now) {
            return;
        }
        self.reduction = None;
        self.congestion.restart(
            (2 * self.peak_bytes).min(self.congestion.window()).max(self.congestion.initial_window()),
        );
        if self.is_idle() {
            // Urgent datagrams to a peer that is gone.
            while self
                .sent
                .front()
                .is_some_and(|front| front.as_ref().is_none_or(|sent| sent.at < self.unused_since))
            {
                self.pop();
            }
        }
        (self.unused_since, self.peak_bytes) = (now, self.flight_bytes);
    }

    /// Notes the next datagram, and returns when it should be acknowledged: a few times in each window, if that is in use.
    pub(super) fn on_sent(&mut self, contents: Contents, bytes: usize, now: Duration) -> Acknowledge {
        let window = self.congestion.window();
        if !matches!(contents, Contents::Urgent) {
            if self.is_idle() {
                self.awaited_since = now;
            }
            if self.is_idle() || !matches!(contents, Contents::Probe) {
                self.asked_at = now;
            }
            self.sent_at = now;
            self.flight_bytes += bytes;
            self.unasked_bytes += bytes;
            self.peak_bytes = self.peak_bytes.max(self.flight_bytes);
            self.congestion.spend(bytes);
        }
        let was_loaded = 2 * self.flight_bytes >= window.min(self.congestion.initial_window());
        self.sent.push_back(Some(Sent { at: now, bytes, contents, window, was_loaded }));
        match contents {
            Contents::Urgent => Acknowledge::Sometime,
            Contents::Parts(_)
                if self.has_room() && (2 * self.flight_bytes < window || 8 * self.unasked_bytes < window) =>
            {
                Acknowledge::Soon
            }
            _ => {
                self.unasked_bytes = 0;
                Acknowledge::AtOnce
            }
        }
    }

    /// Takes a control frame's acknowledgements. Returns whether any was new.
    pub(super) fn on_control(&mut self, control: &Control<'_>, queue: &mut Queue, now: Duration) -> bool {
        let (mut is_news, mut growth) = (false, 0);
        for (index, Run { last, count }) in control.runs().enumerate() {
            let later = self.next_number().wrapping_sub(last).wrapping_sub(1) as usize;
            let after = self.next().saturating_sub(later as u64);
            self.on_late(after.saturating_sub(count.into())..after, now.saturating_sub(control.delay));
            let end = self.sent.len().saturating_sub(later);
            for place in end.saturating_sub(count.into())..end {
                let Some(sent) = self.sent[place].take() else { continue };
                if index == 0 && place + 1 == end {
                    self.round_trip.note((sent.at, now), control.delay, sent.was_loaded);
                }
                let number = self.first + place as u64;
                if (self.reduced_before..self.limited_before).contains(&number)
                    && matches!(sent.contents, Contents::Parts(_))
                {
                    growth += sent.bytes;
                }
                (is_news, self.largest_acked) = (true, self.largest_acked.max(number));
                self.on_arrived(&sent, queue, now);
            }
        }
        if growth > 0 && self.congestion.window() < 4 * self.peak_bytes {
            let window_then = self.sent.iter().flatten().next().map(|oldest| oldest.window);
            let numbers = (self.largest_acked, self.next());
            self.congestion.grow(growth, numbers, window_then, &self.round_trip, now);
        }
        if is_news {
            self.detect_losses(queue, now);
            (self.probes, self.awaited_since) = (0, now);
        }
        is_news
    }

    /// Looks among acknowledged numbers for those that counted as lost.
    fn on_late(&mut self, numbers: Range<u64>, at: Duration) {
        let [start, end] =
            [numbers.start, numbers.end].map(|number| self.lost.partition_point(|it| it.0 < number));
        for (number, sent_at) in self.lost.drain(start..end) {
            self.round_trip.note_late(at.saturating_sub(sent_at));
            self.reduction.iter_mut().filter(|it| it.first <= number).for_each(|it| it.missing -= 1);
        }
        if let Some(Reduction { before, first, .. }) = self.reduction.take_if(|it| it.missing == 0) {
            self.congestion.undo(before);
            self.reduced_before = first;
        }
    }

    fn on_arrived(&mut self, sent: &Sent, queue: &mut Queue, now: Duration) {
        self.land(sent);
        self.mtu.on_arrived(sent.bytes);
        let Contents::Parts(parts) = sent.contents else { return };
        self.progress_at = Some(now);
        let until = |bytes| {
            now + self.round_trip.callers_wait(1) + 2 * self.congestion.time_for(bytes, &self.round_trip)
        };
        parts.into_iter().flatten().for_each(|part| queue.on_arrived(part, until));
    }

    fn land(&mut self, sent: &Sent) {
        if !matches!(sent.contents, Contents::Urgent) {
            self.flight_bytes -= sent.bytes;
        }
    }

    fn pop(&mut self) -> Option<Sent> {
        let sent = self.sent.pop_front()?;
        self.first += 1;
        sent
    }

    /// When the oldest datagram counts as lost, if a later one has arrived.
    fn loss_time(&self) -> Option<Duration> {
        let oldest = self.sent.front()?.as_ref().filter(|_| self.first < self.largest_acked)?;
        Some(oldest.at + self.round_trip.loss_delay())
    }

    pub(super) fn detect_losses(&mut self, queue: &mut Queue, now: Duration) {
        while matches!(self.sent.front(), Some(None)) || self.loss_time().is_some_and(|at| at <= now) {
            let (number, next) = (self.first, self.next());
            let Some(sent) = self.pop() else { continue };
            self.land(&sent);
            if matches!(sent.contents, Contents::SizeProbe) {
                self.mtu.on_probe_lost(now);
                continue;
            }
            self.mtu.on_lost(sent.bytes, number, next);
            self.lossless_from = next + LOSSLESS_AFTER;
            let Contents::Parts(parts) = sent.contents else { continue };
            parts.into_iter().flatten().for_each(|part| queue.on_lost(part));
            if number >= self.reduced_before {
                self.reduced_before = next;
                self.reduction =
                    Some(Reduction { before: self.congestion.clone(), first: number, missing: 0 });
                self.round_trip.note_loss();
                if self.is_unanswered() {
                    self.congestion.restart(0);
                } else {
                    self.congestion.reduce(now);
                }
            }
            self.reduction.iter_mut().for_each(|it| it.missing += 1);
            if self.lost.len() == LOST_MAX {
                self.lost.pop_front();
            }
            self.lost.push_back((number, sent.at));
        }
        self.congestion.follow_mtu(self.mtu.bytes());
    }

    fn probe_time(&self) -> Option<Duration> {
        (!self.is_idle())
            .then(|| self.asked_at + self.round_trip.probe_timeout() * 2_u32.saturating_pow(self.probes))
    }

    /// Whether a probe is due. The caller must send it.
    pub(super) fn take_probe(&mut self, now: Duration) -> bool {
        let is_due = self.probe_time().is_some_and(|at| at <= now);
        if is_due {
            (self.probes, self.asked_at) = (self.probes + 1, now);
        }
        std::mem::take(&mut self.is_demanded) && !self.is_idle() && now >= self.sent_at + DEMANDED_PROBE_AFTER
            || is_due
    }

    pub(super) fn next_due(&self) -> Option<Duration> {
        self.loss_time().into_iter().chain(self.probe_time()).min()
    }

    /// Whether nothing was acknowledged for so long that what is queued is of no use.
    pub(super) fn is_hopeless(&self, now: Duration) -> bool {
        !self.is_idle() && self.has_waited_too_long(self.awaited_since, now)
    }

    pub(super) fn has_waited_too_long(&self, since: Duration, now: Duration) -> bool {
        let waited = now.saturating_sub(since);
        waited >= PATIENCE_MIN && waited >= self.patience()
    }

    /// Forgets all that is in flight.
    pub(super) fn clear(&mut self) {
        (self.first, self.sent, self.flight_bytes) = (self.next(), VecDeque::new(), 0);
        self.congestion.restart(self.congestion.initial_window());
        self.reduction = None;
        self.mtu.forget_probe();
        self.probes = self.probes.min(PERSISTENT_PROBES);
    }
}
