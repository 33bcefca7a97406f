//! Duels: for a while servers stand for election one after another though nobody has to, and leaders hand over, so that views overtake
//! each other in the midst of what clients ask for. Whoever stands asks nobody before, like the heir of a leader that gives way. One
//! of the servers may lose power, to be back before what was said to it has arrived, or much later.
//!
//! Meanwhile links fail, in one of three ways:
//!
//! - those of any server, for moments, so that each has votes that others lack;
//! - those of the leader, all the while. The others stand so often that one of them leads as soon as its lease allows it: a lease that
//!   is counted a few milliseconds too long shows there;
//! - those of all but a majority, of others at each turn; or those between two halves, of which each is a majority with the server between
//!   them. So the quorums of one view after the other have as little in common as they may.

use spec::{Role, ServerId, Span};

use super::client::Pace;
use super::fault::Fault;
use super::world::{Duel, Order, World};
use crate::clock::millis;
use crate::node::GROUP;

/// How long a duel lasts, at most: more than two leases.
const LASTS_MAX: Span = millis(600);
/// How long it is from one turn to the next, at most: from about the time that a promise takes to many times that.
const GAPS_MAX: [Span; 3] = [millis(1), millis(5), millis(30)];
/// The same where others are left out at each turn: some of these outlast a lease. Such a duel lasts for so many of them.
const LEFT_OUT_MAX: [Span; 3] = [millis(6), millis(20), millis(600)];
const LEFT_OUT_TURNS: i64 = 12;
/// After so many views a duel ends.
const VIEWS_MAX: u64 = 40;
/// In how many of a hundred a server loses power.
const DIES_PERCENT: u64 = 50;
/// How soon that server is back, at most, if it is soon.
const SOON: Span = millis(2);
/// In how many of a hundred turns links of a server fail, and for how many gaps, at most.
const FALTERS_PERCENT: u64 = 12;
const FALTERS_FOR: i64 = 4;
/// How many in a hundred give way that lead when it is their turn.
const GIVES_WAY_PERCENT: u64 = 30;

impl World {
    pub(super) fn begin_duel(&mut self) {
        if self.duel.is_some() || self.rush_ends.is_some() || self.servers.len() < 2 {
            return;
        }
        self.links.forget_mended(self.now);
        let leaves_out = self.rng.percent(40);
        let gap = if leaves_out { LEFT_OUT_MAX } else { GAPS_MAX }[self.any(GAPS_MAX.len())];
        let lasts = if leaves_out { gap.times(LEFT_OUT_TURNS) } else { LASTS_MAX };
        let until = self.lasting(lasts);
        let death = self.rng.percent(DIES_PERCENT).then(|| self.lasting(lasts));
        let last_view = self.highest_view() + VIEWS_MAX;
        self.duel = Some(Duel { next: self.now, until, gap, leaves_out, last_view, death });
        self.findings.faults.count(Fault::Duel);
        self.clients.iter_mut().for_each(|client| client.go_at(Pace::Fast, self.now));
        if let Some(leader) = self.leading().filter(|_| !leaves_out && self.rng.percent(50)) {
            self.cut_off(leader, until);
        }
    }

    pub(super) fn end_duel(&mut self) {
        if self.duel.take().is_some() {
            self.clients.iter_mut().for_each(|client| client.go_at(Pace::Usual, self.now));
        }
    }

    /// Has the next one stand if it is time.
    pub(super) fn go_on_duelling(&mut self) {
        let Some(mut duel) = self.duel.filter(|duel| duel.next <= self.now) else { return };
        if duel.until <= self.now || self.highest_view() > duel.last_view {
            return self.end_duel();
        }
        duel.next = self.now + 1 + self.rng.up_to(duel.gap).0;
        let index = self.any(self.servers.len());
        if duel.death.take_if(|at| *at <= self.now).is_some() {
            let down = if self.rng.percent(50) { SOON } else { self.plan.faults_last };
            self.end(index, Fault::PowerFailure, down);
        } else if duel.leaves_out {
            self.leave_out(index, duel.next);
            let another = self.another(index);
            self.servers[another].order = self.order(another);
        } else if self.rng.percent(FALTERS_PERCENT) {
            let until = self.lasting(duel.gap.times(FALTERS_FOR));
            self.cut_off(index, until);
        } else {
            self.servers[index].order = self.order(index);
        }
        self.duel = Some(duel);
    }

    /// Leaves all but a majority out, this server or the leader among them; or has two halves of the others hear this server, and not
    /// each other.
    fn leave_out(&mut self, index: usize, until: i64) {
        let servers = self.servers.len();
        if self.rng.percent(50) {
            let others: Vec<_> = (1..servers).map(|next| self.addresses[(index + next) % servers]).collect();
            let (here, there) = others.split_at(others.len() / 2);
            for (&one, &other) in here.iter().flat_map(|one| there.iter().map(move |other| (one, other))) {
                self.links.cut((one, other), until, Fault::Bridge);
                self.links.cut((other, one), until, Fault::Bridge);
            }
            return;
        }
        let leader = self.leading().filter(|_| self.rng.percent(50));
        let one = leader.unwrap_or(index);
        self.cut_off(one, until);
        if servers > 4 {
            let other = self.another(one);
            self.cut_off(other, until);
        }
    }

    pub(super) fn another(&mut self, index: usize) -> usize {
        (index + 1 + self.any(self.servers.len() - 1)) % self.servers.len()
    }

    fn order(&mut self, index: usize) -> Option<Order> {
        let leads = matches!(self.servers[index].process.as_ref()?.replica(GROUP)?.role(), Role::Leading(_));
        if !leads {
            return Some(Order::Campaign);
        }
        let heir = ServerId(u8::try_from(self.any(self.servers.len())).ok()?);
        self.rng.percent(GIVES_WAY_PERCENT).then_some(Order::GiveWay(heir))
    }

    /// The number of the highest view that a server has heard of.
    fn highest_view(&self) -> u64 {
        let replicas = self.servers.iter().filter_map(|server| server.process.as_ref()?.replica(GROUP));
        replicas.map(|replica| replica.seen().number).max().unwrap_or(0)
    }

    /// Other servers do not hear one, or it does not hear them, or neither; clients reach it all the while.
    fn cut_off(&mut self, index: usize, until: i64) {
        let fault = [Fault::Symmetric, Fault::Mute, Fault::Deaf][self.any(3)];
        let one = self.addresses[index];
        for &other in self.addresses.iter().filter(|&&other| other != one) {
            if fault != Fault::Deaf {
                self.links.cut((one, other), until, fault);
            }
            if fault != Fault::Mute {
                self.links.cut((other, one), until, fault);
            }
        }
    }
}
