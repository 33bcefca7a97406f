//! Membership changes amid the other faults: servers join, leave and replace others. Spares run from the start, and keep asking
//! until they are made members. Removed servers keep running and asking, or are switched off.

use leasehold_engine::handlers::Replica;
use leasehold_engine::support::rng::Rng;
use leasehold_engine::wire::members::Contacts;
use leasehold_node::node::GROUP;
use spec::{Membership, ServerId, ServerSet, Span};

use super::World;
use super::workload::Chore;
use crate::sim::fault::Fault;
use crate::sim::hardware::machine::{NEVER, Order, SimServer};

/// With fewer voters, a lost disk may have held the only copy of some data.
const VOTERS_MIN: u8 = 3;

impl World {
    /// Orders the leader to change the membership. Permanently switches off about half of the removed servers that allow it.
    pub(crate) fn change_members(&mut self) {
        for index in self.removed() {
            if self.rng.percent(50) {
                self.switch_off(index);
            }
        }
        if let Some(leader) =
            self.leading().filter(|_| self.plan.spares > 0 && !self.workload.is_changing_members())
        {
            self.servers[leader].order = Some(Order::ChangeMembers(self.rng.next_u64()));
        }
    }

    /// Switches off removed servers that are recovering: the peers they would ask may be gone, and no others contact them.
    pub(crate) fn switch_off_who_lacks_all(&mut self) {
        if self.layout.is_operated {
            return;
        }
        for index in self.removed() {
            if self.servers[index].hardware.borrow().recovers() {
                self.switch_off(index);
            }
        }
    }

    pub fn carry_out(&mut self, chore: Chore) {
        match chore {
            Chore::Start(index) => {
                (self.servers[index].starts_at, self.listed) = (self.now, self.listed.max(index + 1));
            }
            Chore::Restart(index) if self.servers[index].process.is_some() => {
                self.servers[index].hardware.borrow_mut().crash(Fault::Kill);
                self.go_down(index, Span::ZERO);
            }
            Chore::Restart(_) => {}
            Chore::ReplaceDisk(index) => self.wipe(index),
            Chore::Destroy(index) => {
                self.switch_off(index);
                let mut hardware = self.servers[index].hardware.borrow_mut();
                hardware.durable.clear();
                hardware.snapshots.clear();
            }
        }
    }

    fn switch_off(&mut self, index: usize) {
        self.go_down(index, Span::ZERO);
        self.servers[index].starts_at = NEVER;
        let servers: Vec<_> = self.there().map(|index| self.addresses[index]).collect();
        self.workload.set_servers(&servers, self.now);
    }

    /// The most up-to-date replica that is running.
    pub(super) fn latest(&self) -> Option<&Replica> {
        let replicas = self.servers.iter().filter_map(|server| server.process.as_ref()?.replica(GROUP));
        replicas.max_by_key(|replica| (replica.epoch().name, replica.history().committed()))
    }

    /// Removed servers that may be switched off and have not been yet.
    fn removed(&self) -> Vec<usize> {
        let latest = self.latest().filter(|latest| latest.history().committed() > latest.epoch().name);
        let latest = latest.filter(|_| !self.workload.is_changing_members());
        let removed = latest.map_or(ServerSet::EMPTY, |latest| latest.epoch().removed);
        self.there().filter(|&index| removed.iter().any(|server| usize::from(server.0) == index)).collect()
    }

    /// The slot that began the current epoch, and its voters, according to the most up-to-date server.
    pub(crate) fn voters(&self) -> Option<(u64, Vec<usize>)> {
        let latest = self.latest()?.epoch();
        let voters = latest.membership.voters.iter().map(|server| usize::from(server.0));
        Some((latest.name.0, voters.collect()))
    }

    /// Makes a leader propose a new membership drawn from `servers` servers. Returns whether it did.
    pub(crate) fn propose_others(process: &mut SimServer, servers: usize, dice: u64) -> bool {
        let Some(members) = process.members(GROUP).filter(|members| members.are_leaders()) else {
            return false;
        };
        let mut rng = Rng::seeded(dice);
        let Membership { mut voters, mut learners, .. } = members.epoch.membership.clone();
        let known = voters.union(learners).union(members.epoch.removed);
        let new = (0..).map(ServerId).take(servers).find(|&server| !known.contains(server));
        if !learners.is_empty() {
            voters = voters.union(learners);
            learners = ServerSet::EMPTY;
        } else if let Some(new) = new {
            if rng.percent(50) { &mut learners } else { &mut voters }.insert(new);
        }
        if voters.len() > VOTERS_MIN {
            let leaves = usize::try_from(rng.below(voters.len().into())).unwrap_or(0);
            voters.iter().nth(leaves).into_iter().for_each(|server| voters.remove(server));
        }
        if (voters, learners) == (members.epoch.membership.voters, members.epoch.membership.learners) {
            return false;
        }
        let change = members.change(voters, learners, Contacts::new(), rng.next_u64());
        process.change_members(GROUP, change).is_ok()
    }
}
