//! Fault scheduling: the next fault, its target, and its end.

use std::error::Error;
use std::fmt;
use std::mem;
use std::ops::Range;
use std::thread::sleep;
use std::time::{Duration, Instant};

use leasehold_engine::support::rng::Rng;

use super::faults::{Fault, Kind};
use super::silence::{Harm, can_talk};
use super::{AFTERMATH, LOOK_EVERY, Storm};
use crate::servers::Servers;

/// A fault's minimum duration, and the maximum added to that.
const LASTS_MS: (u64, u64) = (2_000, 10_000);
/// The longest pause between the starts of two faults.
const PAUSE_MS_MAX: u64 = 3_000;
/// The percentage of faults that target the leader, and of those allowed to leave no connected majority.
const AT_LEADER: u64 = 50;
const MAY_SILENCE: u64 = 15;
/// Timeout for a server to return after its fault.
const AWAY_MAX: Duration = Duration::from_secs(120);

/// The next fault, drawn from the seed. Its target depends on the leader and on the active faults.
struct Next {
    kind: Kind,
    /// The earliest start, a pause after the previous fault's.
    at: Duration,
    lasts: Duration,
    at_leader: bool,
    may_silence: bool,
    /// Selects the first candidate server.
    turn: usize,
    amount: u64,
}

/// Draws kinds as from a pack of cards: each occurs once before any repeats.
struct Pack<'a> {
    rng: Rng,
    kinds: &'a [Kind],
    left: Vec<Kind>,
}

impl Pack<'_> {
    fn next(&mut self, now: Duration) -> Next {
        if self.left.is_empty() {
            self.left = self.kinds.to_vec();
        }
        let rng = &mut self.rng;
        let card = usize::try_from(rng.below(self.left.len() as u64)).unwrap_or(0);
        let kind = self.left.swap_remove(card);
        Next {
            kind,
            at: now + Duration::from_millis(rng.below(PAUSE_MS_MAX)),
            lasts: kind.lasts(Duration::from_millis(LASTS_MS.0 + rng.below(LASTS_MS.1))),
            at_leader: rng.percent(AT_LEADER),
            may_silence: rng.percent(MAY_SILENCE),
            turn: usize::try_from(rng.below(1_000)).unwrap_or(0),
            amount: rng.next_u64(),
        }
    }
}

impl Storm {
    /// Injects one fault after another, and waits until all are over.
    pub(super) fn inject(&self, servers: &mut Servers, begun: Instant) -> Result<Vec<Past>, Box<dyn Error>> {
        let until = Duration::from_secs_f64(self.minutes * 60.0);
        let mut pack = Pack { rng: Rng::seeded(self.seed), kinds: &self.kinds, left: Vec::new() };
        let mut next = pack.next(AFTERMATH);
        let (mut present, mut past) = (Vec::new(), Vec::new());
        while begun.elapsed() < until || !present.is_empty() {
            let now = begun.elapsed();
            if next.kind.replaces() && !servers.can_replace() {
                next = pack.next(now);
            }
            if now >= next.at
                && now + next.lasts < until
                && let Some(whom) = self.whom(&next, servers, &present)?
            {
                let fault = Fault::begin(servers, next.kind, whom, (now, next.lasts), next.amount)?;
                eprintln!("{:>6.1} s: {fault}", now.as_secs_f32());
                servers.note(fault.server, &format!("{:.3} s: {fault}", now.as_secs_f32()))?;
                present.push(fault);
                next = pack.next(now);
            }
            for mut fault in mem::take(&mut present) {
                let now = begun.elapsed();
                if fault.goes_on(now) {
                    fault.keep(servers, now)?;
                } else if fault.took.is_none() {
                    fault.mend(servers, &self.program)?;
                }
                if fault.is_over(servers)? {
                    past.push(Past { fault, over: begun.elapsed() });
                } else if now > fault.ends + AWAY_MAX {
                    return Err(format!("after {fault}: it does not come back").into());
                } else {
                    present.push(fault);
                }
            }
            if let Some((server, status)) = servers.ended()? {
                return Err(format!("server {server} ended by itself: {status}").into());
            }
            sleep(LOOK_EVERY);
        }
        sleep(AFTERMATH);
        Ok(past)
    }

    /// Picks the next fault's target and a second server. Returns `None` if the fault cannot start now.
    fn whom(
        &self,
        next: &Next,
        servers: &Servers,
        present: &[Fault],
    ) -> Result<Option<(u8, u8)>, Box<dyn Error>> {
        let leader = servers.leads()?;
        let mut all: Vec<_> = (0..self.servers).collect();
        all.rotate_left(next.turn % usize::from(self.servers));
        if next.kind.replaces() {
            // Oldest first, so that every server is eventually replaced.
            all.sort_by_key(|&server| servers.id(server));
        } else if next.at_leader {
            all.sort_by_key(|&server| Some(server) != leader);
        }
        let harms: Vec<_> = present.iter().filter_map(Fault::harm).collect();
        let is_away =
            |server| present.iter().any(|fault| fault.server == server && fault.kind.takes_process());
        let repeats = |fault: &Fault, server| next.kind.excludes(fault.kind, fault.server == server);
        let is_possible = |&(server, other): &(u8, u8)| {
            let harm = next.kind.harm(server, other);
            let with_it: Vec<_> = harms.iter().copied().chain(harm).collect();
            let has_effect = match next.kind {
                Kind::OneWay | Kind::Bridge => !is_away(other),
                Kind::Transfer => Some(server) != leader && !harms.contains(&Harm::Server(server)),
                _ => true,
            };
            has_effect
                && !is_away(server)
                && !present.iter().any(|fault| repeats(fault, server))
                && (next.may_silence && harm.is_some() || can_talk(self.servers, &with_it))
        };
        let others = |&server: &u8| {
            all.iter().filter(move |&&other| other != server).map(move |&other| (server, other))
        };
        Ok(all.iter().flat_map(others).find(is_possible))
    }
}

/// A fault that is over.
pub(super) struct Past {
    pub(super) fault: Fault,
    pub(super) over: Duration,
}

/// Each past harm and its time range.
pub(super) fn harms(past: &[Past]) -> Vec<(Harm, Range<Duration>)> {
    past.iter().filter_map(|past| Some((past.fault.harm()?, past.when()))).collect()
}

impl Past {
    fn when(&self) -> Range<Duration> {
        self.fault.begun..self.over
    }
}

impl fmt::Display for Past {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Range { start, end } = self.when();
        let effect = if self.fault.took == Some(true) { "" } else { ", without effect" };
        write!(f, "{:.3} to {:.3} s: {}{effect}", start.as_secs_f32(), end.as_secs_f32(), self.fault)
    }
}
