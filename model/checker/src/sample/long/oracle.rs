//! The true history of a long run. The oracle sees every vote, and works out what each slot means with a plain table of sessions of
//! its own. It asks the handlers only which sets are quorums.

use std::collections::BTreeMap;

use spec::internal::apply::slot_of;
use spec::{
    Command, Delivery, Effect, Input, Membership, Message, Outcome, Phase, Record, RequestId, ServerId,
    SessionId, Slot, Update, View,
};

use crate::properties::{BATCHES, REFINEMENT};
use crate::sample::Fault;
use crate::sample::cluster::Cluster;
use crate::sample::event::{Event, Step};
use crate::sample::setting::Setting;
use crate::scope::Value;
use crate::state::quorums::is_quorum;

/// A chosen slot, and the state after it.
#[derive(Clone)]
struct Decided {
    command: Command<Value>,
    /// What a state machine is told to do.
    deliveries: Vec<Delivery<Value>>,
    /// How many commands and bundled updates there have been.
    count: u64,
    /// The open sessions with their latest updates, the idlest first.
    sessions: Vec<(SessionId, u64)>,
    epoch: Slot,
    members: Membership,
}

impl Decided {
    fn then(&self, slot: Slot, command: &Command<Value>, sessions_max: usize) -> Self {
        let mut next =
            Self { command: command.clone(), deliveries: Vec::new(), count: self.count + 1, ..self.clone() };
        match *command {
            Command::Open { .. } => {
                next.sessions.push((SessionId(slot), 0));
                let evicted = (next.sessions.len() > sessions_max).then(|| next.sessions.remove(0).0);
                next.deliveries.extend(evicted.map(Delivery::Evict));
            }
            Command::Update(_) | Command::Bundle(_) => {
                for (number, &Update { session, sequence, value }) in (next.count..).zip(command.updates()) {
                    let is_fresh = |&(open, latest): &(SessionId, u64)| open == session && latest < sequence;
                    if let Some(at) = next.sessions.iter().position(is_fresh) {
                        next.sessions.remove(at);
                        next.sessions.push((session, sequence));
                        next.deliveries.push(Delivery::Apply {
                            slot: Slot(number),
                            session,
                            sequence,
                            value,
                        });
                    }
                    next.count = number;
                }
            }
            Command::Change(ref change) if change.replaces == self.epoch => {
                (next.epoch, next.members) = (slot, change.membership.clone());
            }
            Command::Change(_) | Command::NoOp => {}
        }
        next
    }
}

pub(super) struct Oracle<'a> {
    skipped: &'a [&'a str],
    /// By slot, beginning with the state before the first.
    log: Vec<Decided>,
    /// Every vote for a slot that no server has applied.
    votes: Vec<(Slot, View, Command<Value>, ServerId)>,
    /// The views that have had a vote for another value than was chosen, with the slot.
    refuted: Vec<(View, Slot)>,
    /// How far each server has applied.
    applied: Vec<usize>,
    /// The highest slot whose effect a client has seen.
    visible: usize,
    /// What was visible when each read began, by the read's id.
    reads: BTreeMap<u64, usize>,
}

fn index(number: u64) -> usize {
    usize::try_from(number).unwrap_or(usize::MAX)
}

impl<'a> Oracle<'a> {
    pub(super) fn new(setting: &Setting, skipped: &'a [&'a str]) -> Self {
        let (command, members) = (Command::NoOp, setting.config.founders());
        let log = vec![Decided {
            command,
            deliveries: Vec::new(),
            count: 0,
            sessions: Vec::new(),
            epoch: Slot::NONE,
            members,
        }];
        Self {
            skipped,
            log,
            votes: Vec::new(),
            refuted: Vec::new(),
            applied: vec![0; setting.servers.into()],
            visible: 0,
            reads: BTreeMap::new(),
        }
    }

    /// Fails unless the property `holds`, or is skipped.
    pub(super) fn demand(
        &self,
        property: &'static str,
        holds: bool,
        why: &dyn Fn() -> String,
    ) -> Result<(), Fault> {
        if holds || self.skipped.contains(&property) { Ok(()) } else { Err((property, why())) }
    }

    /// Judges a step that has just been taken.
    pub(super) fn judge(&mut self, step: &Step, cluster: &Cluster<'_>) -> Result<(), Fault> {
        for input in step.event.inputs() {
            if let Input::Read(read) = *input {
                self.reads.entry(read).or_insert(self.visible);
            }
        }
        for effect in &step.effects {
            if let Effect::Persist(Record::Vote { view, slot, command }) = effect {
                self.votes.push((*slot, *view, command.clone(), step.server));
            }
        }
        self.demand(BATCHES, !cluster.has_unequal_batch, &|| {
            "the last batch does not equal its single inputs".into()
        })?;
        self.judge_applied(step, cluster)?;
        self.judge_marks(step)?;
        self.judge_answers(step)?;
        if let Some(violation) = cluster.failed_assertion {
            self.demand("agreement", false, &|| {
                format!("server {} would stop itself: {violation:?}", step.server)
            })?;
        }
        if let Some(guard) = cluster.broken_guard {
            self.demand(REFINEMENT, false, &|| {
                format!("server {} would stop itself at the guard {guard:?}", step.server)
            })?;
        }
        let holds = |server: &ServerId| cluster.replica(*server).holds_lease(cluster.clock(*server, step.at));
        let holders = cluster.running().filter(holds).count();
        self.demand("lease exclusivity", holders <= 1, &|| {
            format!("server {} and another both hold a lease", step.server)
        })
    }

    /// Compares what a server has applied in a step, and its sessions and members afterwards, with the true history.
    fn judge_applied(&mut self, step: &Step, cluster: &Cluster<'_>) -> Result<(), Fault> {
        let (server, replica) = (step.server, cluster.replica(step.server));
        let to = index(replica.applied().0);
        let before = std::mem::replace(&mut self.applied[usize::from(server.0)], to);
        let restored = step
            .delivered()
            .find_map(|it| if let Delivery::Restore(slot) = it { Some(index(slot.0)) } else { None });
        let restarts = matches!(step.event, Event::Restart | Event::Wipe | Event::Damage { .. });
        let from = restored.unwrap_or(if restarts { 0 } else { before });
        for slot in (from + 1..=to).map(|at| Slot(at as u64)) {
            let command = replica.history().committed_command(slot);
            if let Some(command) = command.filter(|_| index(slot.0) == self.log.len()) {
                self.decide(slot, command, cluster.setting)?;
            }
            let known = self.log.get(index(slot.0)).map(|it| &it.command);
            self.demand("agreement", command == known, &|| {
                let [own, other] =
                    [command, known].map(|it| it.map_or("nothing".into(), ToString::to_string));
                format!(
                    "server {server} has committed {own} in slot {slot}, where {other} was committed before"
                )
            })?;
        }
        let Some((truth, between)) = self.log.get(to).zip(self.log.get(from + 1..=to)) else {
            return self.demand("prefixes", false, &|| {
                format!("server {server} has gone from slot {from} to slot {to}")
            });
        };
        let told = step.delivered().filter(|it| matches!(it, Delivery::Apply { .. } | Delivery::Evict(_)));
        self.demand("prefixes", told.eq(between.iter().flat_map(|it| &it.deliveries)), &|| {
            format!(
                "server {server} applies other updates or evicts other sessions than the slots up to {to} say"
            )
        })?;
        let knows = |&(session, latest): &(SessionId, u64)| replica.sessions().last(session) == Some(latest);
        self.demand("at most once", restored.is_none() || truth.sessions.iter().all(knows), &|| {
            format!("server {server} has lost track of a session's latest update by slot {to}")
        })?;
        if let Some(&Delivery::Apply { slot, session, sequence, .. }) = truth.deliveries.last() {
            self.demand(
                "at most once",
                slot_of(replica.sessions(), session, sequence) == Some(slot),
                &|| format!("server {server} does not know that a session's latest update has number {slot}"),
            )?;
        }
        let is_needed = || truth.members.members().any(|it| it == server) || index(truth.epoch.0) == to;
        self.demand("acknowledged survives", !(replica.may_be_switched_off() && is_needed()), &|| {
            format!("server {server} says that it may be switched off before other members have committed a slot without it")
        })?;
        let epoch = replica.epoch();
        self.demand("prefixes", (epoch.name, &epoch.membership) == (truth.epoch, &truth.members), &|| {
            format!("server {server} has another membership than the slots up to {to} say")
        })
    }

    /// A server is the first to apply this slot.
    fn decide(&mut self, slot: Slot, command: &Command<Value>, setting: &Setting) -> Result<(), Fault> {
        let last = self.log.last().expect("the log begins with the first state");
        let votes = || {
            self.votes.iter().filter(|vote| (vote.0, vote.1.epoch, &vote.2) == (slot, last.epoch, command))
        };
        let voters = |view: View| votes().filter(|it| it.1 == view).map(|it| it.3).collect();
        let is_chosen = votes().any(|it| is_quorum(&last.members, Phase::Two, voters(it.1)));
        self.demand("learnt is chosen", is_chosen, &|| {
            format!("no quorum has voted for {command} in slot {slot} in one view of that slot's epoch")
        })?;
        self.log.push(last.then(slot, command, setting.config.sessions_max));
        Ok(())
    }

    /// Invariant `I7-mark` of the proof. A false commit mark does harm only if it reaches a server that has missed the later view, which is rare.
    fn judge_marks(&mut self, step: &Step) -> Result<(), Fault> {
        self.votes.retain(|(slot, view, command, _)| {
            let chosen = self.log.get(index(slot.0));
            self.refuted.extend(chosen.filter(|it| it.command != *command).map(|_| (*view, *slot)));
            chosen.is_none()
        });
        for message in step.sent() {
            if let Message::Committed { view, up_to: mark }
            | Message::Propose { view, committed: mark, .. }
            | Message::Renew { view, committed: mark, .. } = *message
                && let Some((_, slot)) = self.refuted.iter().find(|it| it.0 == view && it.1 <= mark)
            {
                self.demand(REFINEMENT, false, &|| {
                    format!(
                        "the leader of view {view} marks its value in slot {slot} as chosen, but another was"
                    )
                })?;
            }
        }
        Ok(())
    }

    fn judge_answers(&mut self, step: &Step) -> Result<(), Fault> {
        let (server, applied) = (step.server, self.applied[usize::from(step.server.0)]);
        for delivery in step.delivered() {
            let shown = match *delivery {
                Delivery::Serve(read) => {
                    let needed = self.reads.get(&read).copied().unwrap_or(0);
                    self.demand("reads", applied >= needed, &|| {
                        format!("server {server} serves a read at slot {applied}, and a client had seen slot {needed} before")
                    })?;
                    applied
                }
                Delivery::Answer {
                    request: RequestId::Update { session, sequence },
                    outcome: Outcome::Applied,
                } => {
                    let applies = |delivery: &Delivery<Value>| matches!(*delivery, Delivery::Apply { session: of, sequence: at, .. } if (of, at) == (session, sequence));
                    let slot = self.log.iter().rposition(|it| it.deliveries.iter().any(applies));
                    self.demand("acknowledged survives", slot.is_some(), &|| {
                        format!("server {server} acknowledges an update that no slot has applied")
                    })?;
                    slot.unwrap_or(0)
                }
                _ => 0,
            };
            self.visible = self.visible.max(shown);
        }
        Ok(())
    }

    /// The members of the latest epoch.
    pub(super) fn members(&self) -> &Membership {
        &self.log[self.log.len() - 1].members
    }

    /// Which running member has not caught up, if any.
    pub(super) fn lagging(&self, cluster: &Cluster<'_>) -> Option<String> {
        let lags = |server: &ServerId| {
            let replica = cluster.replica(*server);
            index(replica.applied().0) + 1 < self.log.len()
                || replica.recovering().is_some()
                || replica.repairing().is_some()
        };
        let server = self.members().members().filter(|&it| !cluster.stopped.contains(it)).find(lags)?;
        Some(format!("server {server} does not catch up or recover ({:?})", cluster.replica(server)))
    }
}
