//! What all clients, servers and checks of a run share.

use std::cell::{Cell, RefCell, RefMut};
use std::collections::BTreeMap;
use std::fmt::Display;
use std::time::Duration;

use leasehold_engine::support::clock::{millis, to_duration};
use leasehold_engine::support::rng::Rng;
use leasehold_store::admin::Command;
use spec::shard::GroupId;
use spec::{ServerId, Slot, Span};

use super::activity::{Activity, Count, Counts};
use crate::sim::checks::judge::Judge;
use crate::sim::checks::reference::Reference;
use crate::sim::checks::topology::Topology;
use crate::sim::checks::versions::{Found, Key, Sees, Version};
use crate::sim::fault::Fault;
use crate::sim::hardware::links::CONNECTED_LOSS_PERCENT;
use crate::sim::plan::Plan;
use crate::sim::world::workload::Chore;

/// A server that may be switched off is mostly destroyed at once. Otherwise it runs on for up to so long, for clients to leave it.
const AT_ONCE_PERCENT: u64 = 70;
const RUNS_ON_MAX: Span = millis(10_000);
const ACCOUNTS: u8 = 8;

/// How the store begins, and what is written to it.
pub struct Data {
    pub(super) groups: u16,
    pub(super) keys: Vec<Key>,
    pub(super) has_large_values: bool,
    /// Keys that only payments change. If there are any, clients pay and audit, and the fault budget is checked.
    pub(super) accounts: Vec<Key>,
    /// The operator's first commands, in place of drawn ones. The first attempt at each kind is killed, and no other.
    pub script: Vec<Command>,
    /// How many spares the operator first makes learners of the first group, as for servers that are to hold other groups.
    pub(crate) learners: usize,
    /// How often the operator replaces members' disks before a command.
    pub(crate) new_disks_percent: u64,
}

impl Data {
    pub fn new(groups: u16, keys: u8, has_large_values: bool) -> Self {
        let key = |index: u8| format!("{}/{index}", if index.is_multiple_of(2) { "a" } else { "b" }).into();
        let keys = (0..keys.max(1)).map(key).collect();
        let (accounts, script, learners, new_disks_percent) = Default::default();
        Self { groups: groups.max(1), keys, has_large_values, accounts, script, learners, new_disks_percent }
    }

    pub fn of_payments(groups: u16) -> Self {
        let accounts = (0..ACCOUNTS).map(|index| format!("account {index}").into()).collect();
        Self { accounts, ..Self::new(groups, 2, false) }
    }

    pub(super) fn has_payments(&self) -> bool {
        !self.accounts.is_empty()
    }

    pub(super) fn all_keys(&self) -> Vec<Key> {
        [&self.keys[..], &self.accounts].concat()
    }
}

/// How far a run is. Each stage after `Healed` waits for the one before.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Stage {
    Faults,
    Healed,
    /// The operator finishes the last command.
    LastCommand,
    /// Every client and server writes once more.
    LastWrites,
    /// Nothing changes any more, and every reader reads once more.
    LastReads,
}

pub(super) struct Context {
    pub(super) data: Data,
    pub(super) now: Cell<i64>,
    pub(super) stage: Cell<Stage>,
    pub(super) reference: RefCell<Reference>,
    /// The last update of each group that any server has applied, and so the reference has seen.
    pub(super) applied: RefCell<BTreeMap<GroupId, Slot>>,
    pub(super) topology: RefCell<Topology>,
    pub(super) counts: RefCell<Counts>,
    /// Acknowledged payments, and audits that got an answer.
    pub(super) payments: Cell<u64>,
    pub(super) audits: Cell<u64>,
    /// Whether so much is lost during the faults that no time limit holds.
    pub(super) is_lossy: bool,
    /// What the world is to do, and when.
    pub(super) chores: RefCell<Vec<(i64, Chore)>>,
    /// The servers that have been given leave to go, or were destroyed without it.
    gone: RefCell<Vec<ServerId>>,
    writes: Cell<u64>,
    thinks: Span,
    rng: RefCell<Rng>,
    pub(super) judge: Judge,
}

impl Context {
    pub(super) fn new(plan: &Plan, data: Data, judge: Judge, rng: Rng) -> Self {
        let bad_clocks = [Fault::RateBeyond, Fault::StandStill, Fault::Jump];
        let are_clocks_right = !plan.strikes.iter().any(|fault| bad_clocks.contains(fault));
        Self {
            reference: RefCell::new(Reference::new(&data.all_keys(), are_clocks_right)),
            applied: RefCell::default(),
            topology: RefCell::new(Topology::new(data.groups, plan.servers)),
            data,
            now: Cell::new(0),
            stage: Cell::new(Stage::Faults),
            counts: RefCell::default(),
            payments: Cell::new(0),
            audits: Cell::new(0),
            is_lossy: plan.loss_percent > CONNECTED_LOSS_PERCENT,
            chores: RefCell::default(),
            gone: RefCell::default(),
            writes: Cell::new(0),
            thinks: plan.clients_think,
            rng: RefCell::new(rng),
            judge,
        }
    }

    /// A generator of its own for a task.
    pub(super) fn rng(&self) -> Rng {
        Rng::seeded(self.rng.borrow_mut().next_u64())
    }

    pub(super) fn version(&self) -> Version {
        self.reference.borrow().history.version()
    }

    pub(super) fn is_applied(&self, group: GroupId, slot: Slot) -> bool {
        self.applied.borrow().get(&group).is_some_and(|&last| slot <= last)
    }

    /// A number that no other write has, as text. Additions to a value that holds it do not reach the next.
    pub(super) fn next_tag(&self) -> Vec<u8> {
        self.writes.set(self.writes.get() + 1);
        (self.writes.get() * 1_000).to_string().into_bytes()
    }

    /// How long a client waits between two requests.
    pub(super) fn think(&self, rng: &mut Rng) -> Duration {
        to_duration(rng.up_to(self.thinks))
    }

    pub(super) fn count(&self, activity: Activity) -> RefMut<'_, Count> {
        RefMut::map(self.counts.borrow_mut(), |counts| counts.of_mut(activity))
    }

    /// Counts an attempt that has ended, and passes on whether it succeeded.
    pub(super) fn ended(&self, activity: Activity, is_done: bool) -> bool {
        let mut count = self.count(activity);
        *if is_done { &mut count.done } else { &mut count.failed } += 1;
        is_done
    }

    /// Fails the run if a check of `what` has failed.
    pub(super) fn check(&self, what: impl Display, checked: Result<(), String>) {
        if let Err(complaint) = checked {
            self.judge.complain(|| format!("{what}: {complaint}"));
        }
    }

    /// Checks what a read has found that began at version `since`. A wrong clock can excuse old values, and nothing else.
    pub(super) fn check_read(&self, what: impl Display, found: Result<Found, String>, since: Version) {
        let history = &self.reference.borrow().history;
        let were_written =
            |found: &Found| found.iter().all(|(key, value)| history.find(key, 0, value).is_some());
        let may_be_stale = found.as_ref().is_ok_and(were_written);
        match found.and_then(|found| history.had(&found, since, Sees::Live)) {
            Err(complaint) if may_be_stale => {
                self.judge.complain_of_stale_read(|| format!("{what}: {complaint}"));
            }
            checked => self.check(what, checked),
        }
    }

    /// Takes `who` at its word that a server may be switched off.
    pub(super) fn may_switch_off(&self, who: impl Display, server: ServerId) {
        if let Some(group) = self.topology.borrow().needs(server) {
            let complaint =
                format!("server {server} \"may be switched off\", and is a member of group {group}");
            self.check(who, Err(complaint));
        }
        if !self.gone.borrow().contains(&server) {
            let mut rng = self.rng();
            self.destroy(
                server,
                if rng.percent(AT_ONCE_PERCENT) { Span::ZERO } else { rng.up_to(RUNS_ON_MAX) },
            );
            self.count(Activity::SwitchedOff).done += 1;
        }
    }

    /// Has the world destroy a server and its disk.
    pub(super) fn destroy(&self, server: ServerId, after: Span) {
        self.gone.borrow_mut().push(server);
        self.chores.borrow_mut().push((self.now.get() + after.0, Chore::Destroy(server.0.into())));
    }
}
