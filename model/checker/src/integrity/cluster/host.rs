//! What a server does between its replica and its state machine. It reports facts to the handlers, and obeys them.

use std::collections::VecDeque;

use litemap::LiteMap;
use spec::internal::apply::{Answer, Applier, MachineInfo, RestorePlan, Step, StoredTrust};
use spec::internal::slow_reads::SlowReads;
use spec::{LocalTime, Replica, ServerSet, Slot, Span};

use super::machine::{Image, Machine};
use super::oracle::TURNS_AWAY;
use super::packet::{Packet, Sender};
use super::surroundings::Surroundings;
use super::{SLOW_READ, SLOW_READ_REPEATED, TERM};

pub(super) enum Task {
    Apply(Slot),
    Reach(Slot),
    Restore(Box<Image>),
}

pub(super) struct Host {
    sender: Sender,
    pub(super) applier: Applier,
    pub(super) slow_reads: SlowReads,
    pub(super) executors: ServerSet,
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
    /// The copy may answer nothing, and no snapshot ever replaces it.
    pub(super) is_discarded: bool,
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
        applier.reach(Slot::NONE);
        let restore = image.map(|it| Task::Restore(Box::new(it.clone())));
        Self {
            sender,
            applier,
            slow_reads: SlowReads::default(),
            executors: ServerSet::EMPTY,
            tasks: restore.into_iter().collect(),
            reached: image.map_or(Slot::NONE, |it| it.protocol.slot),
            reads: LiteMap::new(),
            unanswered: None,
            waits_since: None,
            busy_until: 0,
            has_slow_read: false,
            is_discarded: false,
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

    pub(super) fn is_unfit(&self) -> bool {
        self.is_discarded || self.applier.is_unfit()
    }

    pub(super) fn delay(&self, now: i64) -> Span {
        Span(self.waits_since.map_or(0, |since| now - since))
    }

    /// Makes the calls that wait for the state machine.
    pub(super) fn work(&mut self, machine: &mut Machine, around: &mut Surroundings) {
        let me = self.sender.server;
        if self.is_discarded {
            return;
        } else if around.now < self.busy_until {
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
            let Some(task) = self.next_task() else { break };
            self.execute(task, machine, around);
        }
        if let Some(slot) =
            self.unanswered.take_if(|it| self.applier.answer(Some(*it), Some(*it)) == Answer::Kept)
        {
            around.oracle.on_result(me, slot, machine.state);
        }
        self.serve(machine, around);
    }

    fn next_task(&mut self) -> Option<Task> {
        if !self.applier.lacks_state() {
            return self.tasks.pop_front();
        }
        let replaces =
            |it: &Image| self.applier.plan_restore(it.protocol.slot, it.last_update) == RestorePlan::All;
        self.tasks.remove(
            self.tasks.iter().position(|task| matches!(task, Task::Restore(image) if replaces(image)))?,
        )
    }

    fn execute(&mut self, task: Task, machine: &mut Machine, around: &mut Surroundings) {
        match task {
            Task::Reach(slot) => _ = self.applier.reach(slot),
            Task::Apply(slot) => {
                if self.applier.on_update(slot) == Step::Apply {
                    (machine.state.slot, self.unanswered) = (slot, Some(slot));
                    machine.state.count += 1;
                }
            }
            Task::Restore(image) => {
                let plan = self.applier.plan_restore(image.protocol.slot, image.last_update);
                if plan == RestorePlan::All {
                    around.oracle.on_overwrite(machine.state);
                    machine.state = image.state;
                }
                self.applier.on_snapshot(image.protocol.slot, image.last_update);
                if plan == RestorePlan::Nothing && self.applier.lacks_state() {
                    // The log's end may yet show that the database is not ahead.
                    self.tasks.push_front(Task::Restore(image));
                }
            }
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

    /// A snapshot or a backup of all that the replica has delivered.
    pub(super) fn freeze(
        &mut self,
        replica: &Replica<u8>,
        machine: &Machine,
        around: &mut Surroundings,
    ) -> Option<Image> {
        (around.now >= self.busy_until && !self.is_discarded && self.applier.may_freeze(replica.applied()))
            .then(|| {
                around.oracle.on_leaving(self.sender.server, "a snapshot or a backup", machine.state);
                self.applier.on_confirmed(replica.applied());
                Image {
                    protocol: replica.snapshot(),
                    state: machine.state,
                    last_update: self.applier.last_update().unwrap_or(replica.applied()),
                }
            })
    }
}
