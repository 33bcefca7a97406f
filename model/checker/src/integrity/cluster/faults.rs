//! The course of a run: faults at random, their end, and the reads that must then return.

use spec::{Change, Command, Durable, Epoch, Input, Membership, ServerSet, Slot};

use super::disk::Disk;
use super::machine::{Machine, State};
use super::server::{Process, Server};
use super::{Cluster, TERM};
use crate::integrity::world::Place;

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
        let odds = random.pick(&[25, 50, 100]);
        let slow_read_at = random.time_up_to(4 * FAULTS_FOR);
        while self.around.now < FAULTS_FOR {
            let server = self.around.random.below(self.servers.len());
            if self.around.now == slow_read_at {
                self.clients.begin_read(true, &mut self.around);
            } else if self.around.random.one_in(odds) {
                let fault = self.around.random.pick(&faults);
                self.strike(fault, server);
            }
            if self.around.cut.is_some_and(|(_, until)| self.around.now < until + TERM) {
                self.around.oracle.execute_slow_read.clear();
            }
            self.tick();
        }
        self.end_faults();
        self.demand_reads();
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
                let trust = server.disk.trust;
                server.disk = Disk { incarnation: server.disk.incarnation + 1, trust, ..Disk::default() };
                "is stopped for `recover --force`"
            }
            Fault::LoseDirectory if may_recover => {
                server.stop(around);
                server.disk = Disk { incarnation: server.disk.incarnation + 1, ..Disk::default() };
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
                server.machine =
                    Machine { state: State { slot, is_foreign: true, ..State::default() }, origin };
                "is stopped, and gets another cluster's database"
            }
            _ => return,
        };
        around.oracle.tell(Place::Fault(self.servers[id].id.0), format!("server {id} {what}"));
    }

    /// Afterwards one server may die, hang or lose its state for good.
    fn end_faults(&mut self) {
        let around = &mut self.around;
        (around.is_lossy, around.cut, self.clients.are_idle) = (false, None, around.random.one_in(2));
        self.clients.reads.clear();
        around.oracle.tell(
            Place::Across,
            format!("the faults end{}", if self.clients.are_idle { ", and so do the updates" } else { "" }),
        );
        let (victim, lasting) = (around.random.below(self.servers.len()), around.random.below(4));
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
        } else if let Some(process) = process.as_mut().filter(|_| lasting == 2) {
            self.around
                .oracle
                .tell(Place::Fault(id.0), format!("the state of server {victim} is discarded for good"));
            process.host.is_discarded = true;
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

    fn do_reads_return(&mut self) -> bool {
        let read = self.clients.begin_read(false, &mut self.around);
        (0..PATIENCE).any(|_| {
            self.tick();
            self.around.oracle.is_answered(read)
        })
    }

    /// The voters that have their log, and run a right state machine.
    fn right_copies(&self) -> impl Iterator<Item = &Server> {
        let works = |server: &Server| {
            server.process.as_ref().is_some_and(|process| {
                process.host.busy_until < i64::MAX && process.replica.recovering().is_none()
            })
        };
        let voters = self.epoch().map(|it| it.membership.voters).unwrap_or_default();
        self.servers.iter().filter(move |server| {
            voters.contains(server.id) && works(server) && self.around.oracle.is_right(server.machine.state)
        })
    }

    fn demand_reads(&mut self) {
        if self.do_reads_return() {
            return;
        }
        self.clients.are_idle = true;
        (0..2 * TERM).for_each(|_| self.tick());
        let has_state =
            |server: &Server| server.process.as_ref().is_some_and(|process| !process.host.is_unfit());
        if self.right_copies().any(has_state) {
            self.around.oracle.fail_progress("a voter runs and has a state, but no read returns");
        }
    }
}
