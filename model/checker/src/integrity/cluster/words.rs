//! The servers of a run in words.

use spec::Role;

use super::Cluster;
use super::server::{Process, Server};

impl Cluster {
    /// Gives the servers' present states to the steps that have none yet.
    pub(super) fn describe_steps(&mut self) {
        if self.describes && self.around.oracle.undescribed().next().is_some() {
            let parts: Vec<_> =
                self.servers.iter().map(|it| (format!("server {}", it.id), self.described(it))).collect();
            self.around.oracle.undescribed().for_each(|step| step.parts.clone_from(&parts));
        }
    }

    fn described(&self, server: &Server) -> String {
        let role = match &server.process {
            None => "Is down".into(),
            Some(Process { replica, .. }) => match replica.role() {
                _ if replica.recovering().is_some() => "Recovers its lost disk".into(),
                Role::Follower => "Follows".into(),
                Role::Preparing(it) => format!("Stands for leader of view {}", it.view),
                Role::Leading(it) => format!("Leads view {}", it.view),
            },
        };
        let (state, oracle) = (server.machine.state, &self.around.oracle);
        let quality = match () {
            () if state.is_foreign => ", and belongs to another cluster",
            () if !oracle.is_history_void && !oracle.is_right(state) => ", and is wrong",
            () => "",
        };
        let lineage = server.disk.lineage.map_or("no lineage".into(), |it| format!("the lineage {it:x}"));
        format!(
            "{role}. Its state machine is at slot {}{quality}. Its disk has {} records and {lineage}.",
            state.slot,
            server.disk.records.len()
        )
    }
}
