//! The simulated network: datagrams in flight, and the faults that affect them.

use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;

use leasehold_engine::support::rng::Rng;
use leasehold_engine::wire::generation::Generation;
use spec::{ServerId, Span};

use super::routers::Routers;
use crate::sim::fault::{Fault, FaultCounts, FaultSet};
use crate::sim::plan::{Plan, Rates};

/// Highest loss rate at which servers still count as connected.
pub(crate) const CONNECTED_LOSS_PERCENT: u64 = 5;
/// Maximum normal delay.
const DELAY_MAX: Span = Span(400_000);
/// How many datagrams each link keeps for [`Links::replay_recent`].
const RECENT: usize = 32;

/// Source and destination.
pub(crate) type Link = (SocketAddr, SocketAddr);
/// A datagram in flight: source, destination and bytes.
pub(crate) type Flight = (SocketAddr, SocketAddr, Vec<u8>);
/// One start of a server.
pub type Start = (ServerId, Generation);
/// A datagram, and the start that sent it unless a client did.
type Traced = (Flight, Option<Start>);

/// A link that loses everything for a while.
#[derive(Clone, Copy)]
struct Cut {
    until: i64,
    /// The fault that caused the cut.
    fault: Fault,
    /// A flapping link is down in every other period; none for a continuous cut.
    period: Option<i64>,
}

/// A link that holds everything back for a while.
struct Clog {
    from: i64,
    until: i64,
    held: Vec<Traced>,
}

pub struct Links {
    rng: Rng,
    rates: Rates,
    loss_percent: u64,
    duplicate_percent: u64,
    late: Span,
    replay: Span,
    /// Whether faults are enabled.
    pub troubled: bool,
    /// The longest random delay while faults are disabled. With zero, datagrams arrive in the order in which they were sent.
    pub jitter: Span,
    kinds: FaultSet,
    flying: BTreeMap<(i64, u64), Traced>,
    flown: u64,
    cuts: BTreeMap<Link, Vec<Cut>>,
    clogs: BTreeMap<Link, Clog>,
    /// The latest datagrams of each link, and when each was sent; none in a run that never replays them.
    recent: Option<BTreeMap<Link, VecDeque<(i64, Traced)>>>,
    /// The links whose faults outlast the others: by how much each delays datagrams, or none if it loses them.
    pub lasting: BTreeMap<Link, Option<Span>>,
    /// None on a local network.
    pub routers: Option<Routers>,
    pub(crate) faults: FaultCounts,
}

impl Links {
    pub fn new(plan: &Plan, kinds: FaultSet, rng: Rng) -> Self {
        let percent = |fault, percent| if kinds.contains(fault) { percent } else { 0 };
        Self {
            rates: Rates::of_seed(plan.seed),
            rng,
            loss_percent: percent(Fault::Loss, plan.loss_percent),
            duplicate_percent: percent(Fault::Repeat, plan.duplicate_percent),
            late: plan.late_within,
            replay: plan.replay_within,
            troubled: true,
            jitter: DELAY_MAX,
            kinds,
            flying: BTreeMap::new(),
            flown: 0,
            cuts: BTreeMap::new(),
            clogs: BTreeMap::new(),
            recent: (kinds.contains(Fault::Replay) && plan.strikes.contains(&Fault::Duel))
                .then(BTreeMap::new),
            lasting: BTreeMap::new(),
            routers: None,
            faults: FaultCounts::default(),
        }
    }

    /// The time of the next arrival, or release of a clogged link.
    pub(crate) fn next(&self) -> Option<i64> {
        let arrival = self.flying.first_key_value().map(|(&(at, _), _)| at);
        arrival.into_iter().chain(self.clogs.values().map(|clog| clog.until)).min()
    }

    /// Takes one datagram that arrives by `now`.
    pub(crate) fn take(&mut self, now: i64) -> Option<Traced> {
        self.release(now);
        let first = self.flying.first_entry().filter(|first| first.key().0 <= now)?;
        Some(first.remove())
    }

    /// Drops some of the datagrams that are in flight.
    pub fn lose(&mut self, is_lost: impl Fn(&Flight) -> bool) {
        self.flying.retain(|_, (flight, _)| !is_lost(flight));
    }

    /// Makes a link drop every datagram.
    pub fn cut(&mut self, link: Link, until: i64, fault: Fault) {
        self.add(link, Cut { until, fault, period: None });
    }

    /// Makes a link go down and up repeatedly.
    pub fn flap(&mut self, link: Link, until: i64, period: Span) {
        self.add(link, Cut { until, fault: Fault::Flapping, period: Some(period.0.max(1)) });
    }

    /// Discards expired cuts.
    pub(crate) fn forget_mended(&mut self, now: i64) {
        self.cuts.values_mut().for_each(|cuts| cuts.retain(|cut| now < cut.until));
    }

    fn add(&mut self, link: Link, cut: Cut) {
        if self.kinds.contains(cut.fault) {
            self.cuts.entry(link).or_default().push(cut);
        }
    }

    /// Whether a link works, apart from a few percent of loss.
    pub(crate) fn connects(&self, link: Link, now: i64) -> bool {
        let is_cut = self.cuts.get(&link).into_iter().flatten().any(|cut| now < cut.until);
        let is_clogged = self.clogs.get(&link).is_some_and(|clog| (clog.from..clog.until).contains(&now));
        let is_sound = self.loss_percent <= CONNECTED_LOSS_PERCENT && !is_cut && !is_clogged;
        (!self.troubled || is_sound) && !self.lasting.contains_key(&link)
    }

    /// Makes a link hold datagrams back between `from` and `until`.
    pub(crate) fn clog(&mut self, link: Link, from: i64, until: i64) {
        if self.kinds.contains(Fault::Clogged) {
            self.clogs.entry(link).or_insert_with(|| Clog { from, until, held: Vec::new() });
        }
    }

    /// Delivers the latest datagrams of a link a second time.
    pub(crate) fn replay_recent(&mut self, link: Link, now: i64) {
        for (sent, flight) in self.recent.as_mut().and_then(|recent| recent.remove(&link)).unwrap_or_default()
        {
            self.faults.count(Fault::Replay);
            // A server's step may reach into the future, and no datagram arrives before it was sent.
            self.arrive(now.max(sent), DELAY_MAX, flight);
        }
    }

    /// Ends all faults and releases the held datagrams.
    pub fn heal(&mut self) {
        self.troubled = false;
        self.lasting.clear();
        self.release(i64::MAX);
    }

    /// Sends a datagram at time `at`.
    pub(crate) fn send(&mut self, at: i64, flight: Traced) {
        let ((from, to, ref datagram), _) = flight;
        let Some(at) =
            self.routers.as_mut().map_or(Some(at), |it| it.pass((from.ip(), to.ip()), datagram.len(), at))
        else {
            return;
        };
        if !self.troubled {
            if let Some(delay) = self.lasting.get(&(from, to)).copied().unwrap_or(Some(Span::ZERO)) {
                self.arrive(at + delay.0, self.jitter, flight);
            }
            return;
        }
        let mut cuts = self.cuts.get(&(from, to)).into_iter().flatten();
        if let Some(cut) = cuts.find(|cut| cut.is_down(at)) {
            return self.faults.count(cut.fault);
        }
        if self.rng.percent(self.loss_percent) {
            return self.faults.count(Fault::Loss);
        }
        if let Some(clog) =
            self.clogs.get_mut(&(from, to)).filter(|clog| (clog.from..clog.until).contains(&at))
        {
            clog.held.push(flight);
            return self.faults.count(Fault::Clogged);
        }
        if let Some(recent) = &mut self.recent {
            let recent = recent.entry((from, to)).or_default();
            recent.truncate(RECENT - 1);
            recent.push_front((at, flight.clone()));
        }
        self.disturb(at, flight);
    }

    /// Schedules a datagram, which may be duplicated, delayed or corrupted.
    fn disturb(&mut self, at: i64, mut flight: Traced) {
        if self.rng.percent(self.duplicate_percent) {
            self.faults.count(Fault::Repeat);
            self.arrive(at, DELAY_MAX, flight.clone());
        }
        if self.strikes(self.rates.replayed_per_10_000, Fault::Replay) {
            self.arrive(at, self.replay, flight.clone());
        }
        if self.strikes(self.rates.bent_per_10_000, Fault::Bent) {
            let ((_, _, datagram), _) = &mut flight;
            let bit = usize::try_from(self.rng.below(datagram.len() as u64 * 8)).unwrap_or(0);
            datagram[bit / 8] ^= 1 << (bit % 8);
        }
        let longest =
            if self.strikes(self.rates.late_per_10_000, Fault::Late) { self.late } else { DELAY_MAX };
        self.arrive(at, longest, flight);
    }

    fn strikes(&mut self, per_10_000: u64, fault: Fault) -> bool {
        let strikes = self.rng.below(10_000) < per_10_000 && self.kinds.contains(fault);
        if strikes {
            self.faults.count(fault);
        }
        strikes
    }

    fn arrive(&mut self, at: i64, longest: Span, flight: Traced) {
        self.flown += 1;
        self.flying.insert((at + self.rng.up_to(longest).0, self.flown), flight);
    }

    /// Releases the datagrams of clogs that have ended by `now`.
    fn release(&mut self, now: i64) {
        while let Some(&link) = self.clogs.iter().find(|(_, clog)| clog.until <= now).map(|(link, _)| link) {
            let Some(clog) = self.clogs.remove(&link) else { return };
            for flight in clog.held {
                self.arrive(clog.until, DELAY_MAX, flight);
            }
        }
    }
}

impl Cut {
    fn is_down(&self, at: i64) -> bool {
        at < self.until && self.period.is_none_or(|period| at / period % 2 == 0)
    }
}
