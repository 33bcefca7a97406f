//! The runs in which disks are rolled back, and those in which the cluster is set up anew beside an earlier one's servers and clients.

use std::mem;

use spec::internal::lineage;
use spec::{Command, Input, Record, ServerId, SessionId, Slot, Update};

use super::disk::{Disk, backup};
use super::faults::Fault;
use super::machine::Image;
use super::packet::{Packet, Sender};
use super::provenance::{LEFTOVER_IGNORED, OUTGROWN_HALTS};
use super::server::{Process, Server};
use super::surroundings::Surroundings;
use super::{
    Cluster, EXTENT_IGNORED, LINEAGE_IS_CHECKSUM, PARTNER_DOUBTED, REPORT_EVERY, SNAPSHOT_WITHOUT_LINEAGE,
    STARTS_FORGOTTEN, TERM, sample,
};
use crate::integrity::world::{Decision, Place};
use crate::support::shorten::Choices;

const NO_SESSION: &str = "a server of a connected majority cannot open a session";
pub(in crate::integrity) const FENCING: Decision = Decision {
    name: "fencing",
    handler: "integrity/fencing.rs",
    claim: "a running peer accepts no start that lacks a record which it was told of",
    mistakes: &[EXTENT_IGNORED, STARTS_FORGOTTEN],
    explore: |task| sample(task, 400, &[OUTGROWN_HALTS], Cluster::run_with_rollbacks),
};

pub(in crate::integrity) const LINEAGE: Decision = Decision {
    name: "lineage",
    handler: "integrity/lineage.rs",
    claim: "a cluster gets one lineage, and a server that has it takes nothing of a leftover server",
    mistakes: &[LINEAGE_IS_CHECKSUM, SNAPSHOT_WITHOUT_LINEAGE, PARTNER_DOUBTED],
    explore: |task| sample(task, 3_000, &[LEFTOVER_IGNORED], Cluster::run_anew),
};

/// How many of a server's records add to its values, or commit some.
fn values_of(server: &Server) -> usize {
    let records = server.disk.records.iter().chain(server.process.iter().flat_map(|it| &it.unsynced));
    records
        .filter(|record| {
            matches!(
                record,
                Record::Vote { .. } | Record::Learnt { .. } | Record::Committed(_) | Record::Snapshot(_)
            )
        })
        .count()
}

/// Rolled-back disks.
impl Cluster {
    fn run_with_rollbacks(&mut self) {
        let (victim, odds) =
            (self.around.random.below(self.servers.len()), self.around.random.pick(&[8, 16]));
        let mut copy = None;
        while self.around.now < 16 * TERM {
            let any = self.around.random.below(self.servers.len());
            match self.around.random.below(12 * odds) {
                0..3 if !self.around.choices.take(self.around.now) => {}
                0..2 => {
                    self.around.provenance.number(&mut self.servers[victim].disk);
                    self.around.oracle.tell(
                        Place::At(self.servers[victim].id.0),
                        format!("the disk of server {victim} is copied"),
                    );
                    copy = Some(self.servers[victim].disk.clone());
                }
                2 => copy.iter_mut().for_each(|copy| self.roll_back(victim, copy)),
                3..6 => self.strike(Fault::Crash, victim),
                6 => self.strike(Fault::Crash, any),
                7..9 if self.around.provenance.rolled_back.is_empty()
                    && self.around.cut.is_none_or(|(_, until)| until <= self.around.now) =>
                {
                    self.strike(Fault::Cut, any);
                }
                9 if self.around.random.one_in(8) => self.strike(Fault::Recover, any),
                _ => {}
            }
            self.servers.iter_mut().for_each(|it| it.start_at = it.start_at.min(self.around.now + TERM / 2));
            self.tick();
        }
        self.calm_down();
        (0..REPORT_EVERY).for_each(|_| self.tick());
        let running = self.running();
        self.around.provenance.heard.clear();
        (0..2 * REPORT_EVERY).for_each(|_| self.tick());
        let mut lasting = self.running();
        lasting.retain(|it| running.contains(it));
        for (&start, peer) in
            lasting.iter().flat_map(|start| lasting.iter().map(move |peer| (start, peer.server)))
        {
            let provenance = &self.around.provenance;
            if provenance.lacks(start, peer) {
                self.around
                    .oracle
                    .fail_always("a server keeps running without a record that a running peer was told of");
            } else if peer != start.server && !provenance.heard.contains(&(peer, start.server)) {
                self.around.oracle.fail_progress("a server that has lost nothing is ignored");
            }
        }
    }

    /// The two disks change places, so that the next time puts the right one back.
    fn roll_back(&mut self, id: usize, copy: &mut Disk) {
        let (server, around) = (&mut self.servers[id], &mut self.around);
        server.stop(around);
        mem::swap(&mut server.disk, copy);
        let (now, before) = (server.disk.records.len(), copy.records.len());
        around.oracle.tell(
            Place::Fault(server.id.0),
            format!("server {id} is stopped, and its disk of {before} records swapped for the copy of {now}"),
        );
        around.provenance.rolled_back.insert(server.id);
        around.oracle.is_history_void = true;
    }

    fn running(&self) -> Vec<Sender> {
        self.servers.iter().filter_map(|it| Some(it.process.as_ref()?.sender)).collect()
    }

    fn calm_down(&mut self) {
        (self.around.is_lossy, self.around.cut) = (false, None);
        self.around.oracle.tell(Place::Across, "the faults end".into());
        for server in self.servers.iter_mut().filter(|it| it.start_at < i64::MAX) {
            (server.crashes_in, server.start_at) = (None, self.around.now + 3);
        }
    }
}

/// A cluster that is set up anew.
impl Cluster {
    fn run_anew(&mut self) {
        let (servers, random) = (self.servers.len(), &mut self.around.random);
        let backups = random.pick(&[
            [None; 2],
            [None; 2],
            [None; 2],
            [Some(7); 2],
            [Some(7), None],
            [None, Some(7)],
            [Some(7), Some(8)],
        ]);
        let (new, odds) = (servers - random.below(servers / 2 + 1), random.pick(&[8, 20, 60]));
        let mut old_clients = if random.one_in(20) { 0..300 } else { 0..random.pick(&[0, 2, 8]) };
        self.around.sessions_from = random.time_up_to(6 * TERM);
        if backups != [None; 2] {
            let setting = &mut self.around.setting;
            (setting.is_merged, setting.has_database, setting.has_origin) = Default::default();
            setting.snapshot_slots.get_or_insert(1_000);
        }
        self.restore(backups[0]);
        if new < servers {
            self.leave_over(new, backups[1]);
        }
        self.servers[0].start_at = self.around.random.pick(&[0, 0, 0, 3 * TERM, 9 * TERM]);
        // A server may die when the faults end, also soon after the first session.
        let soon = self.around.sessions_from + self.around.random.time_up_to(2 * TERM);
        let faults_end = self.around.random.pick(&[9 * TERM, 9 * TERM, soon]);
        while self.around.now < faults_end {
            let server = self.around.random.below(new);
            if self.around.random.one_in(odds) {
                let fault = if self.around.random.one_in(16) && new == servers {
                    Fault::Recover
                } else {
                    self.around.random.pick(&[Fault::Crash, Fault::Cut])
                };
                self.strike(fault, server);
            }
            if !old_clients.is_empty() && self.servers[server].process.as_ref().is_some_and(Process::leads) {
                self.around.oracle.tell(
                    Place::At(self.servers[server].id.0),
                    format!(
                        "{} clients of the earlier cluster repeat their updates at server {server}",
                        old_clients.end
                    ),
                );
                for session in old_clients.by_ref().map(|client| SessionId(Slot(1_000_000 + client))) {
                    self.servers[server].give(
                        Input::Submit(Command::Update(Update { session, sequence: 1, value: 0 })),
                        &mut self.around,
                    );
                }
            }
            self.tick();
        }
        self.calm_down();
        self.demand_lineage(new);
    }

    fn restore(&mut self, checksum: Option<u32>) {
        let Some(checksum) = checksum else { return };
        self.around.oracle.tell(Place::Across, format!("the cluster is restored from backup {checksum}"));
        let lineage = if self.around.variant.is(LINEAGE_IS_CHECKSUM) {
            checksum.into()
        } else {
            lineage::of_backup(checksum)
        };
        for Server { disk, .. } in &mut self.servers {
            (disk.records, disk.lineage) = (vec![Record::Snapshot(backup())], Some(lineage));
            disk.images.insert(backup().slot, Image { protocol: backup(), ..Image::default() });
        }
    }

    /// Runs an earlier cluster, whose servers from `first` on take the places of this cluster's.
    fn leave_over(&mut self, first: usize, checksum: Option<u32>) {
        let mut earlier = Self::new(Surroundings::new(
            (self.around.random.below(usize::MAX) as u64, 0),
            self.around.variant,
            Choices::default(),
        ));
        (earlier.around.setting, earlier.around.is_lossy) = (self.around.setting, false);
        earlier.servers = self.servers.iter().map(|it| Server::new(it.id)).collect();
        earlier.restore(checksum);
        while earlier.around.now < 20 * TERM
            && earlier.servers.iter().any(|it| it.machine.state.slot == Slot::NONE)
        {
            earlier.tick();
        }
        (0..=self.around.random.time_up_to(TERM)).for_each(|_| earlier.tick());
        for mut server in earlier.servers.drain(first..) {
            server.stop(&mut earlier.around);
            server.start_at = self.around.random.time_up_to(6 * TERM);
            let lineage = server.disk.lineage.unwrap_or_default();
            self.around.oracle.tell(
                Place::At(server.id.0),
                format!(
                    "server {} is left over from an earlier cluster, with the lineage {lineage:x}",
                    server.id
                ),
            );
            self.around.provenance.left_over.insert(server.id);
            self.servers[usize::from(server.id.0)].start_at = i64::MAX;
            self.leftovers.push(server);
        }
    }

    /// Lets the leftover servers act. Their states are of another history, so this cluster's oracle does not see them.
    pub(super) fn with_leftovers(&mut self, mut act: impl FnMut(&mut Server, &mut Surroundings)) {
        for server in &mut self.leftovers {
            let oracle = mem::take(&mut self.around.oracle);
            act(server, &mut self.around);
            self.around.oracle = oracle;
        }
    }

    /// Hands a packet to its receiver, and sees whether values pass from the earlier cluster to the new one.
    pub(super) fn deliver(&mut self, from: Sender, to: ServerId, packet: Packet) {
        let (server, around) = (&mut self.servers[usize::from(to.0)], &mut self.around);
        if around.provenance.left_over.contains(to) {
            return self.with_leftovers(|it, around| {
                if it.id == to {
                    it.receive(from, packet.clone(), around);
                }
            });
        }
        let Some(leftover) =
            self.leftovers.iter().find(|it| it.id == from.server && server.process.is_some())
        else {
            return server.receive(from, packet, around);
        };
        let (before, lineage) = (values_of(server), server.disk.lineage);
        // Until the first session, a restored cluster's lineage has all bits of its upper half set, and a checksum in the lower.
        let halves = |lineage: u64| (lineage >> 32, lineage << 32);
        let is_exposed = lineage.map(halves).is_none_or(|(upper, lower)| {
            upper == u64::from(u32::MAX) && leftover.disk.lineage.is_some_and(|it| halves(it).1 == lower)
        });
        around.oracle.reached.extend((!is_exposed).then_some(LEFTOVER_IGNORED));
        server.receive(from, packet, around);
        let takes_lineage = lineage != server.disk.lineage && server.disk.lineage == leftover.disk.lineage;
        if values_of(server) > before || takes_lineage {
            around.oracle.tell(
                Place::Arrow { from: from.server.0, to: to.0 },
                format!("server {to} takes the history of server {}", from.server),
            );
            around.oracle.is_history_void |= is_exposed;
            around.oracle.fail("a server that could know better has taken another cluster's history");
        }
    }

    /// Of the first `new` servers, one may die for good.
    fn demand_lineage(&mut self, new: usize) {
        let dies =
            new > self.servers.len() / 2 + 1 && self.around.random.one_in(2) && !self.is_any_recovering();
        if dies {
            self.around.oracle.tell(Place::Fault(1), "server 1 dies for good".into());
            self.servers[1].stop(&mut self.around);
            self.servers[1].start_at = i64::MAX;
        }
        let end = self.around.now + 40 * TERM;
        while self.around.now < end && !self.around.oracle.is_history_void && self.lack().is_some() {
            self.tick();
        }
        match self.lack() {
            Some(NO_SESSION) => self.around.oracle.fail_progress(NO_SESSION),
            fault => fault.into_iter().for_each(|fault| self.around.oracle.fail(fault)),
        }
    }

    fn lack(&self) -> Option<&'static str> {
        let up = || self.servers.iter().filter(|it| it.start_at < i64::MAX);
        if up().any(|server| server.process.as_ref().is_none_or(|process| process.session.is_none())) {
            Some(NO_SESSION)
        } else if up().any(|it| it.disk.lineage.is_none()) {
            Some("a server has a session, but no lineage")
        } else if up().any(|it| it.disk.lineage != self.servers[0].disk.lineage) {
            Some("two servers of one cluster have different lineages")
        } else {
            let provenance = &self.around.provenance;
            (provenance.stopped_for_good != provenance.left_over).then_some("a leftover server keeps running")
        }
    }
}
