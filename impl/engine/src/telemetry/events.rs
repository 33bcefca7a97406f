//! A server's event log. Events are numbered, so that a polling reader misses none that is still retained.

use std::collections::VecDeque;
use std::fmt;
use std::net::SocketAddr;

use serde::Serialize;
use spec::{LocalTime, SERVERS_MAX, ServerId, ServerSet, Slot, Span, View};

use super::drops::Reason;
use crate::support::clock::{Pace, to_millis};
use crate::wire::status::{Health, RecoveryProgress, ServerRole, Stage, Verdict};

/// Number of events retained; older ones are evicted.
pub const EVENTS_MAX: usize = 1024;

/// One event.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct LoggedEvent {
    /// Sequence number, from 1 at server start.
    pub number: u64,
    /// Time since the server started.
    pub at: Span,
    /// The event itself.
    pub what: Event,
}

/// The kinds of event.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum Event {
    /// The server's role changed.
    Role {
        /// The new role.
        standing: ServerRole,
        /// The view that it is a candidate for, or else the one that it has promised.
        view: View,
    },
    /// It has promised a higher view of another server.
    View(View),
    /// It holds the lease.
    LeaseGained(View),
    /// Its lease ran out.
    LeaseLost(View),
    /// It gave up the lease along with the leadership.
    LeaseReleased(View),
    /// It lacks slots that a peer knows to be chosen.
    CatchingUp {
        /// Number of missing slots.
        slots: u64,
    },
    /// It has caught up.
    CaughtUp {
        /// The slot that it has reached.
        slot: Slot,
    },
    /// A peer was not heard for some time.
    PeerSilent(ServerId),
    /// A peer was told to stop.
    PeerStopped(ServerId),
    /// A peer is heard, for the first time or again.
    PeerHeard(ServerId),
    /// The verdict on the cluster's health changed.
    Verdict(Verdict),
    /// A peer's clock rate provably differs from this server's by more than the bound.
    ClockApart {
        /// The peer.
        peer: ServerId,
        /// Whether it runs faster.
        pace: Pace,
        /// The minimum difference, in parts per million.
        ppm: u64,
        /// The bound, in parts per million.
        bound_ppm: u32,
    },
    /// The peer's clock was proved to run within the bound again.
    ClockAgrees(ServerId),
    /// This server's own clock went back.
    ClockWentBack {
        /// The size of the jump.
        by: Span,
    },
    /// Datagrams with a server's id came from another address. Reported at most once a minute.
    Twin {
        /// The id that the sender claims.
        server: ServerId,
        /// The sender's address.
        at: SocketAddr,
    },
    /// Datagrams were dropped. Reported at most once a second.
    Dropped {
        /// Why they were dropped.
        reason: Reason,
        /// Number dropped since the last report.
        count: u64,
    },
    /// The disk is full, so the server stops participating.
    DiskFull,
    /// The disk has free space again.
    DiskHasRoom,
    /// It lost its disk, and may not vote yet.
    Recovering {
        /// The stage of recovery.
        stage: Stage,
        /// The servers that it is waiting for.
        waits_for: ServerSet,
    },
    /// It has recovered from a lost disk, and votes again.
    Recovered,
    /// It was removed, and no group needs it any more.
    Removed,
    /// A sync was slow. Reported at most once a second.
    SlowSync {
        /// The sync's duration.
        took: Span,
    },
}

impl Event {
    /// A machine-readable name.
    #[must_use]
    pub fn name(&self) -> &'static str {
        match self {
            Self::Role { .. } => "role",
            Self::View(_) => "view",
            Self::LeaseGained(_) => "lease_gained",
            Self::LeaseLost(_) => "lease_lost",
            Self::LeaseReleased(_) => "lease_released",
            Self::CatchingUp { .. } => "catching_up",
            Self::CaughtUp { .. } => "caught_up",
            Self::PeerSilent(_) => "peer_silent",
            Self::PeerStopped(_) => "peer_stopped",
            Self::PeerHeard(_) => "peer_heard",
            Self::Verdict(_) => "verdict",
            Self::ClockApart { .. } => "clock_apart",
            Self::ClockAgrees(_) => "clock_agrees",
            Self::ClockWentBack { .. } => "clock_went_back",
            Self::Twin { .. } => "twin",
            Self::Dropped { .. } => "dropped",
            Self::Recovering { .. } => "recovering",
            Self::Recovered => "recovered",
            Self::Removed => "removed",
            Self::SlowSync { .. } => "slow_sync",
            Self::DiskFull => "disk_full",
            Self::DiskHasRoom => "disk_has_room",
        }
    }

    /// Whether it needs an operator's attention.
    #[must_use]
    pub fn is_warning(&self) -> bool {
        match self {
            Self::Verdict(verdict) => verdict.health() == Health::Waiting,
            Self::LeaseLost(_)
            | Self::PeerSilent(_)
            | Self::ClockApart { .. }
            | Self::ClockWentBack { .. }
            | Self::Twin { .. }
            | Self::Dropped { .. }
            | Self::SlowSync { .. }
            | Self::Removed
            | Self::DiskFull => true,
            _ => false,
        }
    }
}

impl fmt::Display for Event {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Role { standing, view } => write!(f, "{standing} (view {view})"),
            Self::View(view) => write!(f, "promised view {view}, of server {}", view.leader),
            Self::LeaseGained(view) => write!(f, "holds the lease of view {view}"),
            Self::LeaseLost(view) => write!(f, "lost the lease of view {view}"),
            Self::LeaseReleased(view) => write!(f, "gave up the lease of view {view}"),
            Self::CatchingUp { slots } => write!(f, "catching up: lacks {slots} slots"),
            Self::CaughtUp { slot } => write!(f, "caught up to slot {slot}"),
            Self::PeerSilent(peer) => write!(f, "server {peer} is silent"),
            Self::PeerStopped(peer) => write!(f, "server {peer} was stopped"),
            Self::PeerHeard(peer) => write!(f, "server {peer} is heard"),
            Self::Verdict(verdict) => write!(f, "{verdict}"),
            Self::ClockApart { peer, pace, ppm, bound_ppm } => {
                let (pace, effect) = match pace {
                    Pace::Faster => ("faster", "this server's leases do not count its grants"),
                    Pace::Slower => ("slower", "its leases cannot count on this server's grants"),
                };
                write!(
                    f,
                    "the clock of server {peer} runs {pace} than this one's by {ppm} ppm or more, beyond drift_ppm = \
                     {bound_ppm}: {effect}, and reads use a quorum if too few grantors are left. Check both clocks"
                )
            }
            Self::ClockAgrees(peer) => write!(f, "the clock of server {peer} is within the bound again"),
            Self::ClockWentBack { by } => write!(
                f,
                "this server's clock went back by {:.3} ms: it uses no leases until the others' clocks are seen to agree \
                 with it",
                to_millis(*by)
            ),
            Self::Twin { server, at } => write!(
                f,
                "ignoring {at}, which claims to be server {server} but is not at its address. If the server was started twice, stop \
                 one of them: two servers with one id can lose acknowledged writes. Otherwise its address is wrong in some \
                 configuration, or NAT has changed it: behind a published port, run `conntrack -D -p udp` on its host"
            ),
            Self::Dropped { reason, count } => write!(f, "dropped datagrams {reason}: {count}"),
            Self::DiskFull => write!(f, "the disk is full: stands aside until there is room"),
            Self::DiskHasRoom => write!(f, "the disk has room again"),
            Self::Recovering { stage, waits_for } => {
                let waits_for = (0..SERVERS_MAX).map(ServerId).filter(|&server| waits_for.contains(server));
                write!(
                    f,
                    "recovering: {}",
                    RecoveryProgress { stage: *stage, waits_for: waits_for.collect() }
                )
            }
            Self::Recovered => f.write_str("recovered: votes again"),
            Self::Removed => {
                f.write_str("this server is no longer a member and is not needed: it may be switched off")
            }
            Self::SlowSync { took } => write!(f, "a sync took {:.0} ms", to_millis(*took)),
        }
    }
}

/// Event counts since the server started.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug, Serialize)]
pub struct EventCounts {
    /// Times that the promised view rose.
    pub view_changes: u64,
    /// Times that this server stood for election.
    pub elections: u64,
    /// Times that it was elected.
    pub elections_won: u64,
    /// Times that it got a lease.
    pub leases_gained: u64,
    /// Times that it renewed a lease.
    pub leases_renewed: u64,
    /// Times that its lease ended.
    pub leases_lost: u64,
    /// Times that it lagged.
    pub catch_ups: u64,
    /// Number of slow syncs.
    pub slow_syncs: u64,
    /// Times that a clock was found out of step, or this server's own went back.
    pub clock_alarms: u64,
}

/// The latest events.
#[derive(Debug)]
pub struct Events {
    started: LocalTime,
    last: u64,
    kept: VecDeque<LoggedEvent>,
}

impl Events {
    /// Creates an empty event log.
    #[must_use]
    pub fn new(started: LocalTime) -> Self {
        Self { started, last: 0, kept: VecDeque::new() }
    }

    pub(crate) fn started(&self) -> LocalTime {
        self.started
    }

    pub fn note(&mut self, what: Event, now: LocalTime) {
        self.last += 1;
        if self.kept.len() == EVENTS_MAX {
            self.kept.pop_front();
        }
        self.kept.push_back(LoggedEvent { number: self.last, at: now - self.started, what });
    }

    /// The retained events after `number`, oldest first.
    pub fn after(&self, number: u64) -> impl Iterator<Item = &LoggedEvent> {
        let new = usize::try_from(self.last.saturating_sub(number)).unwrap_or(usize::MAX);
        self.kept.iter().skip(self.kept.len().saturating_sub(new))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_warning_of_a_twin_names_nat_and_its_remedy() {
        let said = Event::Twin { server: ServerId(2), at: ([10, 0, 0, 3], 1024).into() }.to_string();
        assert!(["started twice", "NAT", "conntrack"].iter().all(|it| said.contains(it)), "{said}");
    }

    #[test]
    fn the_latest_events_are_kept_and_nobody_sees_one_twice() {
        let mut events = Events::new(LocalTime(5));
        for slots in 0..EVENTS_MAX as u64 + 10 {
            events.note(Event::CatchingUp { slots }, LocalTime(6));
        }
        assert_eq!(events.after(0).count(), EVENTS_MAX);
        assert_eq!(events.after(0).next().unwrap().number, 11);
        let last = EVENTS_MAX as u64 + 10;
        let numbers: Vec<_> = events.after(last - 2).map(|event| event.number).collect();
        assert_eq!(numbers, [last - 1, last]);
        assert_eq!(events.after(last).count() + events.after(u64::MAX).count(), 0);
        assert!(events.after(0).all(|event| event.at == Span(1)));
    }
}
