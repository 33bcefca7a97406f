//! The course of a run: faults at random, their end, and the operator's remedies if reads do not return by themselves.

use spec::internal::apply::Trust;
use spec::internal::copies::Dispute;
use spec::{Change, Command, Durable, Epoch, Input, Membership, ServerId, ServerSet, Slot};

use super::disk::Disk;
use super::machine::{Machine, State};
use super::oracle::RESOLVES;
use super::server::{Process, Server};
use super::surroundings::Surroundings;
use super::{Cluster, RECOVER_FORGETS, SALVAGE_TRUSTS_ALL, TERM};
use crate::decisions::world::Place;

const FAULTS_FOR: i64 = 16 * TERM;
/// The time in which reads must return.
const PATIENCE: i64 = 30 * TERM;
const FOREIGN_ORIGIN: u64 = u64::MAX;
/// No run gets that far.
const FAR_AHEAD: Slot = Slot(100_000);

#[derive(Clone, Copy)]
pub(super) enum Fault {
    Crash,
    Hang,
    Cut,
    Recover,
    LoseDirectory,
    EmptyDatabase,
    ForeignDatabase,
    ChangeMembers,
}

const FAULTS: [Fault; 8] = [
    Fault::Crash,
    Fault::Hang,
    Fault::Cut,
    Fault::Recover,
    Fault::LoseDirectory,
    Fault::EmptyDatabase,
    Fault::ForeignDatabase,
    Fault::ChangeMembers,
];

impl Cluster {
    pub(super) fn run(&mut self) {
        let random = &mut self.around.random;
        // Each run has only some kinds of fault, so that those meet often.
        let faults: Vec<_> = FAULTS.into_iter().filter(|_| random.one_in(3)).chain([Fault::Crash]).collect();
        let (odds, miscount_at) = (random.pick(&[25, 50, 100]), random.time_up_to(FAULTS_FOR));
        let slow_read_at = random.time_up_to(4 * FAULTS_FOR);
        while self.around.now < FAULTS_FOR {
            let server = self.around.random.below(self.servers.len());
            if self.around.now == miscount_at {
                self.servers[server].process.iter_mut().for_each(|it| it.host.miscounts = true);
            } else if self.around.now == slow_read_at {
                self.clients.begin_read(true, &mut self.around);
            } else if self.around.random.one_in(odds) {
                let fault = self.around.random.pick(&faults);
                self.strike(fault, server);
            }
            if self.around.cut.is_some_and(|(_, until)| self.around.now < until + TERM) {
                self.around.oracle.execute_slow_read.clear();
            }
            self.tick();
            self.salvage(server);
            self.fail_power_in_dispute();
        }
        self.end_faults();
        self.demand_reads();
        self.demand_end_of_disputes();
        if self.around.random.one_in(32) {
            self.demand_rest();
        }
    }

    /// The latest epoch that a running server knows.
    fn epoch(&self) -> Option<&Epoch> {
        self.servers.iter().flat_map(|it| &it.process).map(|it| it.replica.epoch()).max_by_key(|it| it.name)
    }

    /// Whether a disk was lost that some server does not know to be replaced. A second fault could then leave no majority.
    pub(super) fn is_any_recovering(&self) -> bool {
        self.servers.iter().filter(|it| it.disk.incarnation > 0).any(|Server { id, disk, .. }| {
            let durable: Durable<u8> = disk.records.iter().cloned().collect();
            let is_named =
                self.epoch().is_some_and(|it| it.membership.incarnations.get(id) == Some(&disk.incarnation));
            durable.recovering || durable.incarnation < disk.incarnation || !is_named
        })
    }

    /// Asks a leader to keep at least three voters. Each other member becomes a learner, or is removed.
    fn change_members(&mut self) {
        let Some(leader) = self.servers.iter_mut().find(|it| it.process.as_ref().is_some_and(Process::leads))
        else {
            return;
        };
        let (Some(Process { replica, .. }), around) = (&leader.process, &mut self.around) else { return };
        let [voters, others] = [4, 3].map(|odds| {
            replica
                .epoch()
                .membership
                .members()
                .filter(|_| !around.random.one_in(odds))
                .collect::<ServerSet>()
        });
        if voters.len() >= 3 {
            let membership =
                replica.with_disks(Membership { learners: others.without(voters), ..Membership::of(voters) });
            let ids = |servers: ServerSet| servers.iter().map(|it| it.0).collect::<Vec<_>>();
            around.oracle.tell(
                Place::At(leader.id.0),
                format!(
                    "server {} is asked for the voters {:?} and the learners {:?}",
                    leader.id,
                    ids(voters),
                    ids(membership.learners)
                ),
            );
            let change = Change {
                nonce: around.now.unsigned_abs(),
                replaces: replica.epoch().name,
                membership,
                contacts: Vec::new(),
            };
            leader.give(Input::Submit(Command::Change(change.into())), around);
        }
    }

    pub(super) fn strike(&mut self, fault: Fault, id: usize) {
        if !self.around.choices.take(self.around.now) {
            return;
        }
        let may_recover = matches!(fault, Fault::Recover | Fault::LoseDirectory) && !self.is_any_recovering();
        let (server, around) = (&mut self.servers[id], &mut self.around);
        let until = around.now + around.random.time_up_to(6 * TERM);
        if may_recover && around.setting.has_database {
            around.oracle.no_witnesses.insert(server.id); // A snapshot is to replace that database.
        }
        let what = match fault {
            Fault::Crash => return server.crashes_in = Some(around.random.below(12)),
            Fault::ChangeMembers => return self.change_members(),
            Fault::Hang => {
                let Some(process) = &mut server.process else { return };
                process.host.busy_until = process.host.busy_until.max(until);
                "has a state machine that hangs for a while"
            }
            Fault::Cut => {
                around.cut = Some((server.id, until));
                "is cut off for a while"
            }
            Fault::Recover if may_recover => {
                server.stop(around);
                let trust =
                    if around.variant.is(RECOVER_FORGETS) { Trust::default() } else { server.disk.trust };
                server.disk = Disk { incarnation: server.disk.incarnation + 1, trust, ..Disk::default() };
                "is stopped for `recover --force`"
            }
            Fault::LoseDirectory if may_recover => {
                server.stop(around);
                server.disk = Disk { incarnation: server.disk.incarnation + 1, ..Disk::default() };
                around.oracle.forget_warnings(server.id);
                "loses its whole data directory, and is recovered"
            }
            Fault::EmptyDatabase if around.setting.has_database => {
                server.stop(around);
                server.machine = Machine::default();
                "is stopped, and loses its database"
            }
            Fault::ForeignDatabase if around.setting.has_database => {
                server.stop(around);
                // Nothing shows that a database is foreign which names no origin and is not ahead.
                let origin = around.setting.has_origin.then_some(FOREIGN_ORIGIN);
                let slot = if origin.is_some() && around.random.one_in(2) { Slot(2) } else { FAR_AHEAD };
                server.machine = Machine {
                    state: State { slot, is_foreign: true, ..State::default() },
                    origin,
                    ..Machine::default()
                };
                "is stopped, and gets another cluster's database"
            }
            _ => return,
        };
        around.oracle.tell(Place::Fault(self.servers[id].id.0), format!("server {id} {what}"));
    }

    /// Now and then all servers crash together while one is in a dispute. Each then has only what it has stored.
    fn fail_power_in_dispute(&mut self) {
        let around = &mut self.around;
        let is_disputed = |it: &Server| it.process.is_some() && it.disk.trust.dispute().is_some();
        let is_any_disputed = self.servers.iter().any(is_disputed);
        around.has_disputed |= is_any_disputed;
        if is_any_disputed
            && around.fails_power
            && around.random.one_in(16)
            && around.choices.take(FAULTS_FOR + around.now)
        {
            around.oracle.tell(Place::Across, "the power fails at all servers".into());
            self.servers.iter_mut().for_each(|server| server.stop(around));
        }
    }

    /// Shows the oracle the snapshot from which a salvage of a server's disk would begin. A checkpoint is no one server's.
    fn salvage(&mut self, id: usize) {
        let (Server { id, disk, process, .. }, around) = (&self.servers[id], &mut self.around);
        let may_take = |slot| disk.trust.vouches_for(slot) || around.variant.is(SALVAGE_TRUSTS_ALL);
        if process.is_none()
            && !around.setting.is_merged
            && let Some((_, image)) = disk.images.iter().rfind(|(slot, _)| may_take(**slot))
        {
            around.oracle.on_leaving(*id, "a salvage", image.state);
        }
    }

    /// Afterwards one server may die or hang for good.
    fn end_faults(&mut self) {
        let around = &mut self.around;
        (around.is_lossy, around.cut, self.clients.are_idle) = (false, None, around.random.one_in(2));
        self.clients.reads.clear();
        around.oracle.tell(
            Place::Across,
            format!("the faults end{}", if self.clients.are_idle { ", and so do the updates" } else { "" }),
        );
        let (victim, lasting) = (around.random.below(self.servers.len()), around.random.below(3));
        for server in &mut self.servers {
            if server.machine.state.is_foreign {
                server.stop(around);
                server.machine = Machine::default();
            }
            (server.crashes_in, server.start_at) = (None, around.now + 3);
        }
        if lasting == 0 && !self.is_any_recovering() {
            self.around
                .oracle
                .tell(Place::Fault(self.servers[victim].id.0), format!("server {victim} dies for good"));
            self.servers[victim].stop(&mut self.around);
            self.servers[victim].start_at = i64::MAX;
        }
        (0..3 * TERM).for_each(|_| self.tick());
        let Server { id, process, .. } = &mut self.servers[victim];
        if let Some(process) = process.as_mut().filter(|_| lasting == 1) {
            self.around
                .oracle
                .tell(Place::Fault(id.0), format!("the state machine of server {victim} hangs for good"));
            process.host.busy_until = i64::MAX;
        }
    }

    fn demand_rest(&mut self) {
        self.around.oracle.tell(Place::Across, "the updates end, and all state machines hang".into());
        self.clients.are_idle = true;
        for _ in 0..PATIENCE {
            self.servers
                .iter_mut()
                .flat_map(|it| &mut it.process)
                .for_each(|it| it.host.busy_until = i64::MAX);
            self.tick();
        }
        if self.servers.iter().any(|it| it.restless_at + 4 * TERM > self.around.now) {
            self.around.oracle.fail_progress("leaders hand over or probe without end");
        }
    }

    /// Once all copies are right, and each has computed the results in question, nothing is left to dispute.
    fn demand_end_of_disputes(&mut self) {
        let is_needless = |it: &Self| {
            let is_comparable = |dispute: Dispute| {
                !it.around.setting.is_merged
                    || dispute.agreed.max(dispute.range.from) >= it.around.oracle.restored.0
            };
            !it.around.setting.has_database
                && it.around.oracle.skipped_mistake.is_empty()
                && it.right_copies().count() == it.servers.len()
                && it.servers.iter().any(|server| server.disk.trust.dispute().is_some_and(is_comparable))
        };
        for _ in 0..PATIENCE {
            if !is_needless(self) {
                return;
            }
            self.tick();
        }
        self.around.oracle.fail_progress("all copies are right and run, but a dispute goes on");
    }

    fn do_reads_return(&mut self) -> bool {
        let read = self.clients.begin_read(false, &mut self.around);
        (0..PATIENCE).any(|_| {
            self.tick();
            self.around.oracle.is_answered(read)
        })
    }

    /// The voters that have their log, and run a right state machine.
    fn right_copies(&self) -> impl Iterator<Item = &Server> {
        let works = |it: &Server| {
            it.process
                .as_ref()
                .is_some_and(|it| it.host.busy_until < i64::MAX && it.replica.recovering().is_none())
        };
        let voters = self.epoch().map(|it| it.membership.voters).unwrap_or_default();
        self.servers.iter().filter(move |it| {
            voters.contains(it.id) && works(it) && self.around.oracle.is_right(it.machine.state)
        })
    }

    /// Whether a server lacks a chosen slot that the leader has trimmed, and a dispute keeps snapshots from that server. Without a
    /// leader, all servers that have got further count.
    fn is_stranded(&self, server: &Server) -> bool {
        let Some(Process { replica, .. }) = &server.process else { return false };
        let has = replica.history().committed();
        let running = self.servers.iter().flat_map(|it| &it.process);
        let further: Vec<_> = running.filter(|it| it.replica.history().committed() > has).collect();
        let has_differed = |id| self.around.oracle.has_differed(id);
        let is_no_source = |it: &&Process| {
            it.replica.history().base() > has && (has_differed(it.sender.server) || has_differed(server.id))
        };
        let leader = further.iter().find(|it| it.leads());
        leader.map_or_else(|| !further.is_empty() && further.iter().all(is_no_source), is_no_source)
    }

    /// Whether every majority needs a voter that is stranded.
    fn needs_stranded_voter(&self) -> bool {
        let voters = self.epoch().map(|it| it.membership.voters).unwrap_or_default();
        let votes = |it: &&Server| {
            voters.contains(it.id) && it.process.as_ref().is_some_and(|it| it.replica.recovering().is_none())
        };
        let (stranded, able): (Vec<_>, Vec<_>) =
            self.servers.iter().filter(votes).partition(|it| self.is_stranded(it));
        !stranded.is_empty() && 2 * able.len() <= voters.len().into()
    }

    /// The most of these copies that can bear each other out.
    fn witnesses(&self, copies: &[ServerId]) -> usize {
        let Surroundings { oracle, setting, .. } = &self.around;
        let witnesses = copies.iter().copied().filter(|&it| !oracle.no_witnesses.contains(it));
        let disputed = |id: ServerId| self.servers[usize::from(id.0)].disk.trust.dispute().map(|it| it.range);
        let has_hash =
            |id, range| !(setting.is_merged && oracle.skipped_mistake.contains(id)) || disputed(id) == range;
        let with_hash = |range| witnesses.clone().filter(|&it| has_hash(it, range)).count();
        witnesses.clone().map(disputed).map(with_hash).max().unwrap_or(0)
    }

    fn demand_reads(&mut self) {
        if self.do_reads_return() {
            return;
        }
        self.clients.are_idle = true;
        (0..2 * TERM).for_each(|_| self.tick());
        let last = self.around.oracle.last();
        let is_current = |it: &&Server| it.machine.state.slot == last && !self.is_stranded(it);
        let current: Vec<_> = self.right_copies().filter(is_current).map(|it| it.id).collect();
        let witnesses = self.witnesses(&current);
        if witnesses >= 2
            && witnesses > self.around.oracle.tainted.len().into()
            && !self.needs_stranded_voter()
        {
            return self
                .around
                .oracle
                .fail_progress("two right copies run and have applied every update, but no read returns");
        }
        // As the manual says, the operator prefers a copy that does not lag.
        let applied =
            |it: &&ServerId| self.servers[usize::from(it.0)].process.as_ref().map(|it| it.replica.applied());
        let Some(&trusted) = current.iter().rev().max_by_key(applied) else { return };
        // A wrong copy that has not compared yet begins a new dispute, which the operator ends in the same way.
        let mut discarded = ServerSet::EMPTY;
        loop {
            discarded = discarded.union(self.resolve(trusted));
            if self.do_reads_return() {
                return;
            }
            let is_new =
                |it: &Server| it.id != trusted && !discarded.contains(it.id) && it.start_at < i64::MAX;
            if !self.servers.iter().any(|it| is_new(it) && it.disk.trust.dispute().is_some()) {
                return self
                    .around
                    .oracle
                    .fail_progress("no read returns, even after the operator has named the right copy");
            }
        }
    }

    /// Returns the servers whose copies are discarded.
    fn resolve(&mut self, trusted: ServerId) -> ServerSet {
        self.around
            .oracle
            .tell(Place::At(trusted.0), format!("the operator runs `resolve --trust {trusted}`"));
        self.around.oracle.reached.insert(RESOLVES);
        let mut discarded = ServerSet::EMPTY;
        for server in self.servers.iter_mut().filter(|it| it.start_at < i64::MAX) {
            server.stop(&mut self.around);
            server.start_at = self.around.now + 3;
            let Disk { trust, images, .. } = &mut server.disk;
            if server.id == trusted {
                *trust = trust.kept(images.keys().next_back().copied().unwrap_or_default());
            } else if trust.dispute().is_some() {
                *trust = trust.discarded();
                discarded.insert(server.id);
            }
        }
        discarded
    }
}
