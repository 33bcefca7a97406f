//! The world changes the members of the first group. The other groups follow, as they do under an operator's command.

use std::collections::BTreeMap;

use leasehold_engine::support::clock::millis;
use leasehold_engine::support::rng::Rng;
use leasehold_engine::wire::members::Contacts;
use leasehold_node::node::GROUP;
use spec::{ServerSet, Slot, Span};

use crate::sim::hardware::machine::{SimServer, replicas};

const TRY_EVERY: Span = millis(100);

/// The latest epoch of a group that any server has seen.
struct Latest {
    /// Its name, and whether it has chosen anything.
    age: (Slot, bool),
    /// Its voters and its learners.
    servers: (ServerSet, ServerSet),
}

#[derive(Default)]
pub(super) struct Members {
    groups: BTreeMap<u16, Latest>,
    try_at: BTreeMap<usize, i64>,
    changed_at: i64,
}

impl Members {
    /// Since when all groups have the same members; none if they do not.
    pub(super) fn alike_since(&self) -> Option<i64> {
        let follows = |latest: &Latest| {
            latest.servers == self.groups[&GROUP].servers && (latest.age.1 || latest.age.0 == Slot::NONE)
        };
        self.groups.values().skip(1).all(follows).then_some(self.changed_at)
    }

    pub(super) fn contains(&self, server: usize) -> bool {
        let mut all =
            self.groups.get(&GROUP).into_iter().flat_map(|it| it.servers.0.union(it.servers.1).iter());
        all.any(|it| usize::from(it.0) == server)
    }

    pub(super) fn follow(&mut self, index: usize, server: &mut SimServer, rng: &mut Rng, now: i64) {
        for (group, replica) in replicas(server) {
            let epoch = replica.epoch();
            let age = (epoch.name, replica.history().committed() > epoch.name);
            if self.groups.get(&group).is_none_or(|it| it.age < age) {
                self.groups.insert(
                    group,
                    Latest { age, servers: (epoch.membership.voters, epoch.membership.learners) },
                );
                self.changed_at = if epoch.name > Slot::NONE { now } else { self.changed_at };
            }
        }
        if self.alike_since().is_some() || self.try_at.get(&index).is_some_and(|&at| now < at) {
            return;
        }
        self.try_at.insert(index, now + TRY_EVERY.0);
        let (voters, learners) = self.groups[&GROUP].servers;
        for (&group, _) in self.groups.iter().filter(|(_, it)| it.servers != (voters, learners)) {
            if let Some(members) = server.members(group).filter(|it| it.are_leaders()) {
                // It is refused while too few of them are heard.
                let _ = server
                    .change_members(group, members.change(voters, learners, Contacts::new(), rng.next_u64()));
            }
        }
    }
}
