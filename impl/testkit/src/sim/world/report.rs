//! The report of a failed run: the failure and its time, the state of each server and client, and the latest events.

use leasehold_engine::handlers::Replica;
use leasehold_engine::support::clock::to_millis;
use leasehold_node::node::GROUP;
use leasehold_store::kv::GROUPS_MAX;
use spec::Role;

use super::World;

impl World {
    pub fn report(&self, complaint: &str) -> String {
        let mut report = format!("seed {}, at {} ms: {complaint}", self.plan.seed, self.now / 1_000_000);
        for index in 0..self.servers.len() {
            report.push_str(&format!("\n  server {index}: {}", self.doing(index)));
        }
        for line in self.workload.describe(self.now) {
            report.push_str(&format!("\n  {line}"));
        }
        report.push_str("\nwhat happened last:");
        report.push_str(&self.trace.tail());
        report
    }

    /// A one-line summary of a server's state.
    fn doing(&self, index: usize) -> String {
        let server = &self.servers[index];
        let process = server.process.as_ref();
        let (Some(replica), Some(status)) = (
            process.and_then(|process| process.replica(GROUP)),
            process.and_then(|process| process.status(GROUP)),
        ) else {
            return "down".into();
        };
        let mut parts = vec![leads(replica), format!("promised {}", status.view)];
        parts.push(format!("epoch {} {:?}", replica.epoch().name, replica.epoch().membership.voters));
        let shown = server.hardware.borrow().local_time();
        if let Some(grant) = replica.grant().filter(|grant| grant.until > shown) {
            parts.push(format!("granted {} for {} ms", grant.view, to_millis(grant.until - shown)));
        }
        parts.push(format!("committed {}, applied {}", status.committed, status.applied));
        let (base, files) = (replica.history().base(), server.hardware.borrow().snapshots.slots(GROUP));
        parts.push(format!("values above {base}, snapshots {files:?}"));
        let votes = replica.history().above(replica.history().committed());
        let votes: Vec<_> = votes.map(|(_, entry)| entry.command.size_bytes()).collect();
        parts.push(format!("{} votes of {} B above", votes.len(), votes.iter().sum::<usize>()));
        parts.extend(status.recovery.map(|recovery| recovery.to_string()));
        if status.counters.messages_too_long > 0 {
            parts.push(format!("{} messages too long", status.counters.messages_too_long));
        }
        if !server.is_well(self.now) {
            parts.push("not well".into());
        }
        for (group, replica) in (GROUP + 1..GROUPS_MAX).filter_map(|id| Some((id, process?.replica(id)?))) {
            let (epoch, applied) = (replica.epoch(), replica.applied());
            let (name, voters) = (epoch.name, epoch.membership.voters);
            parts.push(format!("[{group}: {}, epoch {name} {voters:?}, applied {applied}]", leads(replica)));
        }
        let others = (0..self.servers.len()).filter(|&other| other != index);
        let hears =
            |&other: &usize| self.links.connects((self.addresses[other], self.addresses[index]), self.now);
        parts.push(format!("hears {:?}", others.filter(hears).collect::<Vec<_>>()));
        parts.join(", ")
    }
}

/// Describes a replica's role.
fn leads(replica: &Replica) -> String {
    match replica.role() {
        Role::Follower => "follows".into(),
        Role::Preparing(preparing) => {
            format!("stands for {} with promises of {:?}", preparing.view, preparing.promises.keys())
        }
        Role::Leading(leading) => {
            let (proposals, reads) = (leading.proposals.len(), leading.reads.len());
            format!("leads in {} with {proposals} proposals and {reads} reads", leading.view)
        }
    }
}
