//! What a server does between its replica and its state machine. It reports facts to the handlers, and obeys them.

use std::collections::VecDeque;

use litemap::LiteMap;
use spec::internal::apply::{Answer, Applier, MachineInfo, RestorePlan, Step, StoredTrust};
use spec::internal::copies::{Claim, Copies, Range};
use spec::internal::slow_reads::SlowReads;
use spec::{LocalTime, Replica, ServerId, ServerSet, Slot, Span};

use super::hashes::Hashes;
use super::machine::{Image, MARKER, Machine};
use super::oracle::TURNS_AWAY;
use super::packet::{Packet, Sender};
use super::surroundings::Surroundings;
use super::{DISPUTE_FORGOTTEN, HEIR_IS_WITNESS, SLOW_READ, SLOW_READ_REPEATED, TERM};
use crate::decisions::world::Place;

pub(super) enum Task {
    Apply(Slot, u8),
    Reach(Slot),
    Restore { image: Box<Image>, is_own: bool },
}

pub(super) struct Host {
    sender: Sender,
    pub(super) applier: Applier,
    pub(super) copies: Copies,
    pub(super) slow_reads: SlowReads,
    pub(super) executors: ServerSet,
    members: ServerSet,
    pub(super) hashes: Hashes,
    is_compared: bool,
    tasks: VecDeque<Task>,
    reached: Slot,
    /// Each with the slot that it must reflect.
    reads: LiteMap<u64, Slot>,
    /// The latest update whose result is not given yet.
    unanswered: Option<Slot>,
    waits_since: Option<i64>,
    /// The state machine does nothing until then, because it hangs or executes the slow read.
    pub(super) busy_until: i64,
    has_slow_read: bool,
    pub(super) miscounts: bool,
}

impl Host {
    pub(super) fn start(
        sender: Sender,
        directory: StoredTrust,
        image: Option<&Image>,
        machine: &Machine,
        around: &Surroundings,
    ) -> Self {
        let setting = around.setting;
        let opened = MachineInfo {
            applied: setting.has_database.then_some(machine.state.slot),
            origin: machine.origin,
            version: 0,
        };
        let mut applier = Applier::start(directory, opened, || setting.snapshot_slots.is_some());
        if setting.is_merged {
            applier = applier.with_checkpoints(directory);
        }
        applier.reach(Slot::NONE);
        let mut copies =
            if around.variant.is(DISPUTE_FORGOTTEN) { Copies::default() } else { applier.trust().copies() };
        copies.set_others(around.others(sender.server));
        let resumed = image.filter(|it| setting.is_merged || applier.resumes_from(it.protocol.slot));
        let restore =
            resumed.map(|it| Task::Restore { image: Box::new(it.clone()), is_own: !setting.is_merged });
        Self {
            sender,
            applier,
            copies,
            slow_reads: SlowReads::default(),
            executors: ServerSet::EMPTY,
            members: ServerSet::EMPTY,
            hashes: Hashes::new(setting.is_merged),
            is_compared: true,
            tasks: restore.into_iter().collect(),
            reached: image.map_or(Slot::NONE, |it| it.protocol.slot),
            reads: LiteMap::new(),
            unanswered: None,
            waits_since: None,
            busy_until: 0,
            has_slow_read: false,
            miscounts: false,
        }
    }

    pub(super) fn push(&mut self, task: Task) {
        self.tasks.push_back(task);
    }

    pub(super) fn reach(&mut self, slot: Slot) {
        while self.reached < slot {
            self.reached = self.reached.next();
            self.push(Task::Reach(self.reached));
        }
    }

    pub(super) fn on_read(&mut self, read: u64, index: Slot) {
        self.reads.entry(read).or_insert(index);
    }

    pub(super) fn delay(&self, now: i64) -> Span {
        Span(self.waits_since.map_or(0, |since| now - since))
    }

    pub(super) fn needs_marker(&self) -> bool {
        self.hashes.running.1.is_void() && self.applier.is_current() && self.tasks.is_empty()
    }

    /// Makes the calls that wait for the state machine.
    pub(super) fn work(&mut self, machine: &mut Machine, around: &mut Surroundings) {
        let me = self.sender.server;
        if around.now < self.busy_until {
            if self.has_slow_read && !around.variant.is(SLOW_READ_REPEATED) {
                around.broadcast(self.sender, &Packet::SlowRead(SLOW_READ));
            }
            if !(self.tasks.is_empty() && self.reads.is_empty()) {
                self.waits_since.get_or_insert(around.now);
            }
            return;
        }
        self.waits_since = None;
        if std::mem::take(&mut self.has_slow_read) {
            around.oracle.execute_slow_read.retain(|it| it.0 != me);
            if self.reads.remove(&SLOW_READ).is_some() && self.applier.is_trusted() {
                around.oracle.on_answer(me, SLOW_READ, machine.state);
            }
        }
        loop {
            if let Some(origin) = self.applier.origin_to_store() {
                machine.origin = around.setting.has_origin.then_some(origin);
                self.applier.on_origin_stored(machine.origin);
            }
            let Some(task) = self.next_task(around.setting.is_merged) else { break };
            self.execute(task, machine, around);
        }
        if let Some(slot) =
            self.unanswered.take_if(|it| self.applier.answer(Some(*it), Some(*it)) == Answer::Kept)
        {
            around.oracle.on_result(me, slot, machine.state);
        }
        self.serve(machine, around);
    }

    fn next_task(&mut self, is_merged: bool) -> Option<Task> {
        let replaces =
            |it: &Image| self.applier.plan_restore(it.protocol.slot, it.last_update) == RestorePlan::All;
        if self.applier.lacks_state() {
            let helps = |task: &Task| matches!(task, Task::Restore { image, .. } if replaces(image));
            return self.tasks.remove(self.tasks.iter().position(helps)?);
        }
        match self.tasks.front()? {
            Task::Restore { image, .. }
                if is_merged && replaces(image) && !self.applier.admits(image.protocol.slot) =>
            {
                None
            }
            _ => self.tasks.pop_front(),
        }
    }

    fn execute(&mut self, task: Task, machine: &mut Machine, around: &mut Surroundings) {
        match task {
            Task::Reach(slot) => {
                self.applier.reach(slot);
                if self.applier.position() == slot {
                    self.hashes.reach(slot.0);
                }
            }
            Task::Apply(slot, MARKER) => {
                if self.applier.reach(slot) {
                    self.hashes.begin_anew(slot.0);
                }
            }
            Task::Apply(slot, counter) => {
                let result = match self.applier.on_update(slot) {
                    Step::Apply => {
                        if self.miscounts {
                            around.oracle.on_miscount(self.sender.server, slot);
                        }
                        Some(machine.apply(slot, counter, std::mem::take(&mut self.miscounts)))
                    }
                    Step::Recall { .. } => {
                        machine.results.get(&slot).copied().filter(|_| around.setting.recalls)
                    }
                    Step::Skip => return,
                };
                self.hashes.add(slot.0, result);
                self.unanswered = result.map(|_| slot);
            }
            Task::Restore { image, is_own } => self.restore(&image, is_own, machine, around),
        }
    }

    fn restore(&mut self, image: &Image, is_own: bool, machine: &mut Machine, around: &mut Surroundings) {
        let (me, slot) = (self.sender.server, image.protocol.slot);
        let take = self.applier.plan_restore(slot, image.last_update);
        match take {
            RestorePlan::Nothing => return,
            RestorePlan::Head => {}
            RestorePlan::All => {
                if around.setting.has_database {
                    around.oracle.on_overwrite(me, machine.state, image.state);
                }
                if !is_own {
                    around.oracle.on_inherit(me, image.state);
                    around.oracle.forget_warnings(me);
                }
                (machine.state, machine.results) = (image.state, LiteMap::new());
            }
        }
        around.oracle.on_restore(me, slot);
        self.applier.on_snapshot(slot, image.last_update);
        let mut hash = image.hash;
        if !around.setting.is_merged && !self.applier.adopts_hash(take, slot, image.inherited) {
            hash.1.on_incomparable();
        }
        self.hashes.restore(slot.0, hash, image.begun);
        if !around.setting.is_merged {
            self.copies.on_snapshot(image.inherited, take == RestorePlan::All);
        } else if take == RestorePlan::All {
            self.copies.on_checkpoint(slot.0);
        }
    }

    fn serve(&mut self, machine: &Machine, around: &mut Surroundings) {
        let waiting = self.reads.len();
        let mut of_peers = self.slow_reads.clone();
        if around.setting.is_merged {
            of_peers.admit_overdue(self.sender.server, self.executors, Span(4 * TERM), LocalTime(around.now));
        }
        self.reads.retain(|&read, _| !of_peers.is_elsewhere(read));
        around.oracle.reached.extend((self.reads.len() < waiting).then_some(TURNS_AWAY));
        self.slow_reads.expire(LocalTime(around.now));
        while let Some((&read, _)) = self.reads.iter().rfind(|(_, index)| self.applier.may_read(**index)) {
            if read == SLOW_READ {
                (self.has_slow_read, self.busy_until) = (true, around.now + 6 * TERM);
                return around.oracle.on_slow_read(self.sender.server, around.now, around.setting.is_merged);
            }
            self.reads.remove(&read);
            around.oracle.on_answer(self.sender.server, read, machine.state);
        }
    }

    /// A snapshot, a checkpoint or a backup of all that the replica has delivered.
    pub(super) fn freeze(
        &self,
        replica: &Replica<u8>,
        machine: &Machine,
        around: &mut Surroundings,
    ) -> Option<Image> {
        (around.now >= self.busy_until && self.applier.may_freeze(replica.applied())).then(|| {
            around.oracle.on_leaving(self.sender.server, "a snapshot or a backup", machine.state);
            Image {
                protocol: replica.snapshot(),
                state: machine.state,
                last_update: self.applier.last_update().unwrap_or(replica.applied()),
                hash: self.hashes.running,
                begun: self.hashes.begun,
                inherited: self.copies.inherited(),
            }
        })
    }
}

/// The comparison of copies.
impl Host {
    pub(super) fn set_members(&mut self, mut members: ServerSet) {
        if std::mem::replace(&mut self.members, members) != members {
            members.remove(self.sender.server);
            self.copies.set_others(members);
        }
    }

    /// A removed server gets no hashes, and is asked for no snapshot.
    pub(super) fn send_to_members(&self, packet: &Packet, around: &mut Surroundings) {
        let others = around.others(self.sender.server).intersection(self.members);
        others.iter().for_each(|to| around.send(self.sender, to, packet.clone()));
    }

    pub(super) fn on_peer_start(&mut self, peer: ServerId) {
        self.hashes.claims.iter_mut().for_each(|(_, claims)| _ = claims.remove(&peer));
    }

    pub(super) fn on_claim(&mut self, peer: ServerId, range: Range, claim: Claim) {
        self.hashes.claims.entry(range).or_default().insert(peer, claim);
        self.is_compared = false;
    }

    pub(super) fn send_hashes(&mut self, checkpoint: Slot, around: &mut Surroundings) {
        let checkpoint = if around.setting.is_merged { checkpoint.0 } else { 0 };
        self.hashes.choose_ranges(self.sender.server, checkpoint, self.copies.dispute());
        let inherited = if around.variant.is(HEIR_IS_WITNESS) { 0 } else { self.copies.inherited() };
        for &range in self.hashes.claims.keys() {
            if let Some((_, hash)) = self.hashes.own(range, self.copies.dispute()) {
                self.send_to_members(&Packet::Hash(range, Claim { hash, inherited }), around);
            }
        }
    }

    /// Returns whether the server must stop.
    pub(super) fn compare(
        &mut self,
        voters: ServerSet,
        machine: &Machine,
        around: &mut Surroundings,
    ) -> bool {
        let (me, is_due) = (self.sender.server, !std::mem::replace(&mut self.is_compared, true));
        let halt = self.hashes.claims.iter().take_while(|_| is_due).find_map(|(&key, claims)| {
            let (range, own) = self.hashes.own(key, self.copies.dispute())?;
            let mut against = ServerSet::EMPTY;
            for (&peer, claim) in claims.iter().filter(|(peer, _)| self.members.contains(**peer)) {
                if claim.hash == own {
                    around.oracle.on_agreement(me, peer, Slot(range.to), self.members);
                } else {
                    around.oracle.on_difference(me, peer, range.to);
                    against.insert(peer);
                }
            }
            let Some(halt) = self.copies.compare(range, own, claims) else {
                around.oracle.on_going_on(against, around.setting.servers);
                return None;
            };
            (!self.copies.puts_off(halt, claims.keys().copied().collect(), voters)).then_some(halt)
        });
        if self.applier.trust().dispute().is_some() && self.copies.dispute().is_none() {
            around.oracle.tell(Place::At(me.0), format!("server {me} takes its dispute for ended"));
        }
        self.applier.on_compared(&self.copies);
        if let Some(halt) = halt {
            self.applier.on_halt(halt);
            around.oracle.on_halt(me);
        } else if self.applier.refusal().is_some() {
            around.oracle.on_refusal(me, machine.state);
        }
        halt.is_some() || self.applier.refusal().is_some()
    }
}
