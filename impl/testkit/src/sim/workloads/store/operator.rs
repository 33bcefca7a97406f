//! The operator: gives one command after another, mostly runs it again until it has succeeded, and takes it at its word.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use leasehold_engine::support::clock::{NANOS_PER_MILLI, millis};
use leasehold_engine::support::rng::Rng;
use leasehold_engine::wire::members::Contacts;
use leasehold_store::admin::{self, Cause, Command, Options, Outcome, Unfinished};
use leasehold_store::client::Client;
use spec::shard::DIRECTORY;
use spec::{Refusal, ServerId, Span};

use super::activity::{Activity, Counts};
use super::commands::Job;
use super::context::{Context, Stage};
use super::process::Task;
use crate::sim::checks::topology::members;
use crate::sim::hardware::machine::Machine;
use crate::sim::world::workload::Chore;

/// How long a command waits for servers to catch up.
const PATIENCE: Duration = Duration::from_secs(4);
/// How often a command that has not succeeded is given up, and the cluster left half changed.
const GIVES_UP_PERCENT: u64 = 15;
/// How often a server is dead for good before it is replaced.
const DEAD_PERCENT: u64 = 40;
/// How many of the members get a new disk when any does.
const OLD_DISK_PERCENT: u64 = 70;
/// How long the operator waits for all servers to be whole, so that a disk can be replaced.
const WHOLE_WITHIN: Span = millis(5_000);
/// By then no request of a command that was given up is on its way any more.
const REQUESTS_LAST: Span = millis(10_000);

pub(super) struct Operator {
    context: Rc<Context>,
    rng: Rng,
    /// Every server's address and keys.
    contacts: Contacts,
    founders: usize,
    /// The servers whose disks are to be replaced before the next command that changes anything.
    old_disks: Vec<ServerId>,
    /// When the next of those disks became due.
    disk_due_at: i64,
    /// The commands up to the last replaced disk. Every kind counts as untried after a recovery.
    before_new_disk: Counts,
    /// The servers that have not been started.
    spares: Vec<ServerId>,
    /// Without any, the first group keeps its members.
    had_spares: bool,
    /// The scripted commands that are left, the next one last.
    script: Vec<Command>,
    current: Option<Current>,
    /// When a command was last given up whose requests may still take effect. Later ones cannot be held to account for that.
    given_up_at: Option<i64>,
    /// A message that nothing was changed, and how many changes there had been before its command.
    unchanged: Option<(String, usize)>,
    /// The attempts so far, for the report of a failure.
    pub(super) log: Vec<String>,
}

struct Current {
    job: Job,
    /// It replaces a dead server, so it must be finished.
    is_needed: bool,
    /// Whether an attempt has ended without saying that it changed nothing, or is running.
    is_open: bool,
    /// Whether an earlier attempt has.
    was_open: bool,
    /// How many changes there had been before the first attempt and before the latest, and how many moves of clients.
    changes_at_first: usize,
    changes: usize,
    moves_of_clients: usize,
}

impl Operator {
    pub(super) fn new(context: Rc<Context>, contacts: Contacts, founders: u8) -> Self {
        let spares: Vec<_> = contacts.keys().copied().skip(founders.into()).collect();
        let rng = context.rng();
        Self {
            had_spares: !spares.is_empty(),
            script: context.data.script.iter().rev().cloned().collect(),
            context,
            rng,
            contacts,
            founders: founders.into(),
            old_disks: Vec::new(),
            disk_due_at: 0,
            before_new_disk: Counts::default(),
            spares,
            current: None,
            given_up_at: None,
            unchanged: None,
            log: Vec::new(),
        }
    }

    /// Decides what to run next; none if the last command is finished.
    pub(super) fn prepare(&mut self, servers: &[Machine]) -> Option<Activity> {
        // Once more, because a request that had timed out may have taken effect since.
        self.check_unchanged();
        self.unchanged = None;
        let (stage, now) = (self.context.stage.get(), self.context.now.get());
        let gives_up = stage == Stage::Faults
            && self.context.data.script.is_empty()
            && self.rng.percent(GIVES_UP_PERCENT);
        if self
            .current
            .take_if(|current| gives_up && !current.is_needed)
            .is_some_and(|current| current.is_open)
        {
            self.given_up_at = Some(now);
        }
        match &self.current {
            Some(current) => self.context.count(current.job.activity()).resumed += 1,
            None if stage >= Stage::LastCommand => return None,
            None => self.current = Some(self.next_job(servers)),
        }
        let (current, topology) = (self.current.as_mut()?, self.context.topology.borrow());
        current.was_open = std::mem::replace(&mut current.is_open, true);
        (current.changes, current.moves_of_clients) = (topology.changes.len(), topology.moves_of_clients);
        let Job { command, group, .. } = &current.job;
        let only = group.map_or(String::new(), |group| format!(" in group {group}"));
        self.log.push(format!("at {} ms, {command:?}{only}", now / NANOS_PER_MILLI));
        Some(current.job.activity())
    }

    fn next_job(&mut self, servers: &[Machine]) -> Current {
        let (context, topology) = (&self.context, self.context.topology.borrow());
        let spares = self.had_spares.then_some(&self.spares[..]);
        let adds_learner = self.contacts.len() - self.spares.len() < self.founders + context.data.learners;
        let learner = self.spares.first().filter(|_| adds_learner);
        let percent =
            context.data.new_disks_percent * u64::from(!adds_learner && context.stage.get() == Stage::Faults);
        if percent > 0
            && self.old_disks.is_empty()
            && topology.may_lose_a_disk(servers)
            && self.rng.percent(percent)
        {
            self.old_disks =
                members(topology.first()).iter().filter(|_| self.rng.percent(OLD_DISK_PERCENT)).collect();
            self.disk_due_at = context.now.get();
        }
        // One disk at a time, once all servers are whole. If they do not become so, the operator leaves the disks as they are.
        let replaces_disk = !self.old_disks.is_empty() && topology.may_lose_a_disk(servers);
        if !replaces_disk && context.now.get() - self.disk_due_at > WHOLE_WITHIN.0 {
            self.old_disks.clear();
        }
        if replaces_disk {
            (self.disk_due_at, self.before_new_disk) = (context.now.get(), context.counts.borrow().clone());
            let replace = |server: ServerId| (context.now.get(), Chore::ReplaceDisk(server.0.into()));
            context.chores.borrow_mut().extend(self.old_disks.pop().map(replace));
        }
        let job = match (self.script.pop(), learner) {
            (None, None) if !self.old_disks.is_empty() => {
                Job::new(Command::Spread([].into()), None, &topology)
            }
            (Some(command), _) => Job::new(command, None, &topology),
            (None, Some(&spare)) => Job::new(Command::AddLearner(spare), Some(DIRECTORY), &topology),
            (None, None) => {
                let counts = context.counts.borrow();
                let is_tried = |fault| counts.of(fault).done > self.before_new_disk.of(fault).done;
                Job::draw(&topology, spares, is_tried, &mut self.rng)
            }
        };
        let starting: Vec<_> = self.spares.extract_if(.., |spare| job.joining().contains(*spare)).collect();
        let start = |spare: &ServerId| (context.now.get(), Chore::Start(spare.0.into()));
        context.chores.borrow_mut().extend(starting.iter().map(start));
        let mut is_needed = false;
        if let Command::Replace { old, .. } = job.command {
            let is_safe = !starting.is_empty()
                && !replaces_disk
                && self.given_up_at.is_none()
                && topology.may_lose_a_disk(servers);
            is_needed = is_safe && self.rng.percent(DEAD_PERCENT);
            if is_needed {
                context.destroy(old, Span::ZERO);
                self.log.push(format!("server {old} dies for good"));
            }
        }
        let (changes, moves_of_clients) = (topology.changes.len(), topology.moves_of_clients);
        Current {
            job,
            is_needed,
            is_open: false,
            was_open: false,
            changes_at_first: changes,
            changes,
            moves_of_clients,
        }
    }

    /// The attempt that was prepared.
    pub(super) fn attempt(operator: Rc<RefCell<Self>>, client: Client) -> Task {
        Box::pin(async move {
            let Some(job) = operator.borrow().current.as_ref().map(|current| current.job.clone()) else {
                return true;
            };
            let mut options = Options::default();
            (options.group, options.patience) = (job.group, PATIENCE);
            options.contacts = operator.borrow().contacts.clone();
            let ended = admin::run(&client, &job.command, &options, |_| {}).await;
            let mut operator = operator.borrow_mut();
            match &ended {
                Ok(outcome) => operator.on_success(&job, outcome),
                Err(error) => {
                    operator.on_failure(&job, error.downcast_ref().expect("a command says how far it came"));
                }
            }
            operator.context.ended(job.activity(), ended.is_ok())
        })
    }

    fn on_success(&mut self, job: &Job, outcome: &Outcome) {
        let Some(current) = self.current.take() else { return };
        self.note("done");
        let (context, what) = (&self.context, format!("{:?} has succeeded", job.command));
        for server in outcome.may_switch_off.iter() {
            context.may_switch_off(&what, server);
        }
        if self.given_up_at.is_none() {
            let topology = context.topology.borrow();
            let strays = topology.moves_of_clients - current.moves_of_clients;
            context.check(&what, job.check(&topology, outcome.added, strays, context.data.groups));
        }
        self.given_up_at.take_if(|at| context.now.get() - *at > REQUESTS_LAST.0);
    }

    fn on_failure(&mut self, job: &Job, error: &Unfinished) {
        let message = error.to_string();
        self.note(&message);
        let Some(current) = &mut self.current else { return };
        let what = format!("{:?} says \"{message}\"", job.command);
        if message.contains("Nothing was changed") {
            current.is_open = current.was_open;
            if !current.is_open && self.given_up_at.is_none() {
                self.unchanged = Some((what.clone(), current.changes));
                self.context.count(Activity::NothingChanged).done += 1;
            }
        }
        let is_final = matches!(error.cause, Cause::Refused { refusal: Refusal::Removed(_), .. })
            || error.cause.is_invalid();
        if is_final {
            let has_begun = self.context.topology.borrow().changes.len() > current.changes_at_first;
            if has_begun && self.given_up_at.is_none() && !matches!(error.cause, Cause::GroupRemoved(_)) {
                self.context.check(&what, Err("it has begun, and cannot be finished".into()));
            }
            if self.current.take().is_some_and(|current| current.is_open) {
                self.given_up_at = Some(self.context.now.get());
            }
        }
        self.check_unchanged();
    }

    fn check_unchanged(&self) {
        let Some((what, before)) = &self.unchanged else { return };
        let changes = self.context.topology.borrow().changes[*before..].join("; ");
        self.context.check(what, if changes.is_empty() { Ok(()) } else { Err(format!("but {changes}")) });
    }

    /// Adds to the log how the latest attempt has ended.
    pub(super) fn note(&mut self, ending: &str) {
        let now = self.context.now.get() / NANOS_PER_MILLI;
        self.log.last_mut().into_iter().for_each(|line| line.push_str(&format!("; at {now} ms: {ending}")));
    }
}
