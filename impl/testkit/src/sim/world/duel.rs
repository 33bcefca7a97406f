//! Duels: for a while servers needlessly stand for election one after another, and leaders hand over, so that views overtake each
//! other during client requests. Candidates skip the pre-vote, like the successor in a leadership transfer. One server may lose
//! power, and restart either before the messages in flight to it arrive, or much later.
//!
//! Meanwhile links fail, in one of four ways:
//!
//! - any server's links, briefly, so that each has votes that others lack;
//! - the leader's links, throughout. The others stand so often that one leads as soon as the lease allows, which exposes a lease
//!   that is counted a few milliseconds too long;
//! - without leases, the links of each new leader, just after its first proposals have left. Their values are chosen and nobody
//!   knows it, while the leader before holds votes for others;
//! - the links of a minority, a different one at each turn; or the links between two halves, each of which forms a majority with
//!   the server that bridges them. So the quorums of successive views overlap as little as possible.
//!
//! Datagrams are also replayed when they are most likely to mislead. A candidate receives the replies to its earlier attempts again,
//! and the followers of a leader that is cut off receive its last lease requests again.

use leasehold_engine::support::clock::millis;
use leasehold_node::node::GROUP;
use spec::{Role, ServerId, Span};

use super::workload::Pace;
use super::{Duel, World};
use crate::sim::fault::Fault;
use crate::sim::hardware::machine::Order;

/// How long a duel lasts, at most: more than two leases.
const LASTS_MAX: Span = millis(600);
/// Maximum gaps between turns: from about the time that a promise takes to many times that.
const GAPS_MAX: [Span; 3] = [millis(1), millis(5), millis(30)];
/// Maximum gaps between turns in duels that isolate different servers at each turn; some outlast a lease. Such a duel lasts up to
/// `LEFT_OUT_TURNS` gaps.
const LEFT_OUT_MAX: [Span; 3] = [millis(6), millis(20), millis(600)];
const LEFT_OUT_TURNS: i64 = 12;
/// The percentage of duels without leases that cut off each new leader, and their longest gap: enough for most elections.
const CHASES_PERCENT: u64 = 30;
const CHASE_GAP_MAX: Span = millis(15);
/// A duel ends after this many views.
const VIEWS_MAX: u64 = 40;
/// The percentage of duels in which a server loses power.
const DIES_PERCENT: u64 = 50;
/// That server's maximum downtime, if it restarts quickly.
const SOON: Span = millis(2);
/// The percentage of turns in which a server's links fail, and the maximum duration, in gaps.
const FALTERS_PERCENT: u64 = 12;
const FALTERS_FOR: i64 = 4;
/// The chance that a leader hands over on its turn.
const GIVES_WAY_PERCENT: u64 = 30;
/// The chance that a candidate receives its peers' latest datagrams again.
const REPLAYS_PERCENT: u64 = 30;

impl World {
    pub(crate) fn begin_duel(&mut self) {
        if self.duel.is_some() || self.rush_ends.is_some() || self.servers.len() < 2 {
            return;
        }
        self.links.forget_mended(self.now);
        let chases = self.plan.lease_ms == 0 && self.rng.percent(CHASES_PERCENT);
        let leaves_out = !chases && self.rng.percent(40);
        let gaps = if leaves_out { LEFT_OUT_MAX } else { GAPS_MAX };
        let gap = if chases { CHASE_GAP_MAX } else { gaps[self.any(gaps.len())] };
        let lasts = if leaves_out { gap.times(LEFT_OUT_TURNS) } else { LASTS_MAX };
        let until = self.lasting(lasts);
        let death = self.rng.percent(DIES_PERCENT).then(|| self.lasting(lasts));
        let last_view = self.highest_view() + VIEWS_MAX;
        self.duel =
            Some(Duel { next: self.now, until, gap, leaves_out, chases, chased: None, last_view, death });
        self.findings.faults.count(Fault::Duel);
        self.workload.set_pace(Pace::Fast, self.now);
        if let Some(leader) = self.leading().filter(|_| !leaves_out && !chases && self.rng.percent(50)) {
            self.cut_off(leader, until);
            (0..self.servers.len()).for_each(|follower| self.replay_to(follower));
        }
    }

    pub(crate) fn end_duel(&mut self) {
        if self.duel.take().is_some() {
            self.workload.set_pace(Pace::Usual, self.now);
        }
    }

    /// Plays the duel's next turn, if it is due.
    pub(crate) fn go_on_duelling(&mut self) {
        let is_due = |duel: &Duel| duel.next <= self.now || duel.chases && self.leading() != duel.chased;
        let Some(mut duel) = self.duel.filter(is_due) else { return };
        if duel.until <= self.now || self.highest_view() > duel.last_view {
            return self.end_duel();
        }
        duel.next = self.now + 1 + self.rng.up_to(duel.gap).0;
        let index = self.any(self.servers.len());
        if duel.death.take_if(|at| *at <= self.now).is_some() {
            let down = if self.rng.percent(50) { SOON } else { self.plan.faults_last };
            self.end(index, Fault::PowerFailure, down);
        } else if duel.chases {
            duel.chased = self.leading();
            duel.chased.into_iter().for_each(|leader| self.cut_off(leader, duel.next));
            let another = self.another(duel.chased.unwrap_or(index));
            self.campaign(another);
        } else if duel.leaves_out {
            self.leave_out(index, duel.next);
            let another = self.another(index);
            self.campaign_or_hand_over(another);
        } else if self.rng.percent(FALTERS_PERCENT) {
            let until = self.lasting(duel.gap.times(FALTERS_FOR));
            self.cut_off(index, until);
        } else {
            self.campaign_or_hand_over(index);
        }
        self.duel = Some(duel);
    }

    /// Isolates a minority that includes this server or the leader, or splits the others into halves bridged by this server.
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

    pub(crate) fn another(&mut self, index: usize) -> usize {
        (index + 1 + self.any(self.servers.len() - 1)) % self.servers.len()
    }

    fn campaign_or_hand_over(&mut self, index: usize) {
        let Some(replica) = self.servers[index].process.as_ref().and_then(|process| process.replica(GROUP))
        else {
            return;
        };
        if !matches!(replica.role(), Role::Leading(_)) {
            return self.campaign(index);
        }
        let heir = u8::try_from(self.any(self.servers.len())).ok().map(ServerId);
        self.servers[index].order = heir.filter(|_| self.rng.percent(GIVES_WAY_PERCENT)).map(Order::GiveWay);
    }

    fn campaign(&mut self, index: usize) {
        self.servers[index].order = Some(Order::Campaign);
        if self.rng.percent(REPLAYS_PERCENT) {
            self.replay_to(index);
        }
    }

    fn replay_to(&mut self, index: usize) {
        for &peer in &self.addresses {
            self.links.replay_recent((peer, self.addresses[index]), self.now);
        }
    }

    /// The number of the highest view that a server has heard of.
    fn highest_view(&self) -> u64 {
        let replicas = self.servers.iter().filter_map(|server| server.process.as_ref()?.replica(GROUP));
        replicas.map(|replica| replica.seen().number).max().unwrap_or(0)
    }

    /// Cuts a server off from its peers, in one or both directions. Clients still reach it.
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
