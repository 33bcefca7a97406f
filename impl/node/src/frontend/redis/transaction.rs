//! MULTI, EXEC and WATCH; and single commands that have a [`Precondition`](super::task::Precondition).
//!
//! Preconditions are optimistic. Their keys are read, the preconditions are decided here, and the update is guarded by the
//! revisions that were read. If another client came between, all that is done again.

use std::collections::{BTreeMap, BTreeSet};

use leasehold_store::kv::{Action, Change, Condition, Guard, Lifetime, Outcome, Reply, Step, Store};
use leasehold_transport::MESSAGE_BYTES_MAX;
use redis_protocol::resp3::types::Resp3Frame;
use spec::Slot;

use super::client::{Client, ClientCommand};
use super::job::{Answer, Job, OnConflict, Progress, refusal};
use super::resp::{Frame, array, error, number, simple};
use super::task::{Request, Task, request};

/// Maximum keys in a client's transaction, counted once for each command.
const KEYS_MAX: usize = 2048;
/// How often a precondition is decided before the client is told to try again.
const ATTEMPTS_MAX: usize = 1000;

/// A command between MULTI and EXEC.
#[derive(Debug)]
pub(super) enum Part {
    Said(Frame),
    Client(ClientCommand),
    Task(Task),
}

/// The commands queued since MULTI.
#[derive(Default, Debug)]
pub(super) struct Multi {
    parts: Vec<Part>,
    keys: usize,
    bytes: usize,
    /// Whether a command was rejected, so that EXEC will fail.
    is_aborted: bool,
}

impl Multi {
    /// Queues a command for EXEC and returns the reply.
    pub(super) fn queue(&mut self, part: Part) -> Frame {
        match &part {
            Part::Said(frame) => self.bytes += size_of::<Part>() + frame.encode_len(false),
            Part::Client(ClientCommand::SetName(name)) => self.bytes += size_of::<Part>() + name.len(),
            Part::Client(_) => self.bytes += size_of::<Part>(),
            Part::Task(task) => {
                let is_one_key = matches!(&task.steps[..], [one, other] if one.key == other.key);
                self.keys += if is_one_key { 1 } else { task.steps.len() };
                self.bytes += task.bytes();
            }
        }
        if self.keys > KEYS_MAX {
            return self.abort(error(&format!("ERR a transaction has at most {KEYS_MAX} keys")));
        }
        if self.bytes > MESSAGE_BYTES_MAX {
            return self.abort(error("ERR a transaction has at most 1 MiB"));
        }
        if !self.is_aborted {
            self.parts.push(part);
        }
        simple("QUEUED")
    }

    /// Makes EXEC fail, and discards the commands. Returns `reason`.
    pub(super) fn abort(&mut self, reason: Frame) -> Frame {
        (self.is_aborted, self.parts) = (true, Vec::new());
        reason
    }

    /// The transaction to run; none if it was aborted.
    pub(super) fn exec(self, watched: Vec<Guard>) -> Option<Transaction> {
        (!self.is_aborted).then(|| Transaction::new(self.parts, watched, true))
    }
}

/// The guard that holds while a key stays as it was read.
pub(super) fn unchanged(key: Vec<u8>, read: &Outcome) -> Guard {
    let condition = match read {
        Outcome::Found(entry) => Condition::UnchangedSince(entry.revision),
        &Outcome::Absent(revision) => Condition::AbsentSince(revision),
        _ => Condition::Absent,
    };
    Guard { key, condition }
}

/// Commands that run as one update.
#[derive(Debug)]
pub(super) struct Transaction {
    parts: Vec<Part>,
    watched: Vec<Guard>,
    /// Whether the reply is EXEC's array, and not that of the only part.
    is_exec: bool,
    /// The reads on which the preconditions are decided.
    reads: Vec<Step>,
    /// None while those reads are due.
    decision: Option<Decision>,
    attempts: usize,
}

#[derive(Default, Debug)]
struct Decision {
    guards: Vec<Guard>,
    /// The indices of the parts whose precondition fails.
    skipped: BTreeSet<usize>,
}

impl Transaction {
    /// A command outside MULTI.
    pub(super) fn of(task: Task) -> Self {
        Self::new(vec![Part::Task(task)], Vec::new(), false)
    }

    fn new(parts: Vec<Part>, watched: Vec<Guard>, is_exec: bool) -> Self {
        let mut reads = BTreeMap::new();
        for (_, task) in tasks(&parts).filter(|(_, task)| task.precondition.is_some()) {
            reads.extend(task.steps.iter().map(|step| (&step.key, Action::Look)));
        }
        // A value matters only if it decides whether an earlier command runs.
        for step in tasks(&parts).flat_map(|(_, task)| &task.steps) {
            if let (Condition::Equals(_), Some(read)) = (&step.condition, reads.get_mut(&step.key)) {
                *read = Action::Get;
            }
        }
        let reads: Vec<_> = reads.into_iter().map(|(key, action)| Step::new(key.clone(), action)).collect();
        let decision = reads.is_empty().then(Decision::default);
        Self { parts, watched, is_exec, reads, decision, attempts: 0 }
    }

    /// Decides the preconditions. Each sees the effects of the commands before it, so these run on a copy of the keys that were read.
    fn decide(&self, outcomes: Vec<Outcome>) -> Decision {
        let (mut copy, mut decision) = (Store::default(), Decision::default());
        let mut run = |step: Step| match copy.change(Slot(1), &Change::steps(vec![step])) {
            Reply::Outcomes(mut outcomes) => outcomes.pop().unwrap_or(Outcome::NotFound),
            _ => Outcome::NotFound,
        };
        for (Step { key, .. }, outcome) in self.reads.iter().zip(outcomes) {
            decision.guards.push(unchanged(key.clone(), &outcome));
            if let Outcome::Found(entry) = outcome {
                let lifetime = entry.lives_ms.map_or(Lifetime::Endless, Lifetime::Millis);
                run(Step::new(key.clone(), Action::Put { value: entry.value, lifetime }));
            }
        }
        let is_copied = |step: &&Step| self.reads.binary_search_by(|read| read.key.cmp(&step.key)).is_ok();
        for (index, task) in tasks(&self.parts) {
            let holds = task.precondition.is_none_or(|precondition| {
                task.steps
                    .iter()
                    .all(|step| precondition.holds(&run(Step::new(step.key.clone(), Action::Look))))
            });
            if holds {
                task.steps.iter().filter(is_copied).for_each(|step| _ = run(step.clone()));
            } else {
                decision.skipped.insert(index);
            }
        }
        decision
    }

    /// Guards the absent keys as the last release does. Returns whether there were any.
    fn weaken_watches(&mut self) -> bool {
        let absent = self.watched.iter_mut().filter(|it| matches!(it.condition, Condition::AbsentSince(_)));
        absent.map(|guard| guard.condition = Condition::Absent).count() > 0
    }

    fn reply(
        &mut self,
        skipped: &BTreeSet<usize>,
        mut outcomes: &mut [Outcome],
        client: &mut Client,
    ) -> Frame {
        let replies = self.parts.drain(..).enumerate().map(|(index, part)| match part {
            Part::Said(frame) => frame,
            Part::Client(command) => client.run(command),
            Part::Task(_) if skipped.contains(&index) => number(0),
            Part::Task(task) => task.say(&mut outcomes),
        });
        let mut replies: Vec<_> = replies.collect();
        if self.is_exec { array(replies) } else { replies.pop().unwrap_or(Frame::Null) }
    }
}

fn tasks(parts: &[Part]) -> impl Iterator<Item = (usize, &Task)> {
    let parts = parts.iter().enumerate();
    parts.filter_map(|(index, part)| if let Part::Task(task) = part { Some((index, task)) } else { None })
}

impl Job for Transaction {
    fn request(&mut self) -> (Request, OnConflict) {
        let Some(Decision { guards, skipped }) = &self.decision else {
            return (request(Vec::new(), self.reads.clone()), OnConflict::Wait);
        };
        let running = tasks(&self.parts).filter(|(index, _)| !skipped.contains(index));
        let steps = running.flat_map(|(_, task)| task.steps.iter().cloned()).collect();
        (request([&self.watched[..], guards].concat(), steps), OnConflict::Wait)
    }

    fn answer(&mut self, answer: Answer, client: &mut Client, out: &mut Vec<u8>) -> Progress {
        let watches = self.watched.len();
        let is_watched = |guard: u32| usize::try_from(guard).is_ok_and(|guard| guard < watches);
        let reply = match (self.decision.take(), answer) {
            (None, Ok(Reply::Outcomes(outcomes))) => {
                let decision = self.decide(outcomes);
                if self.is_exec || decision.skipped.is_empty() {
                    self.decision = Some(decision);
                    return Progress::Unfinished;
                }
                number(0) // The command does nothing, and the read was a moment at which that was right.
            }
            (Some(Decision { skipped, .. }), Ok(Reply::Outcomes(mut outcomes))) => {
                self.reply(&skipped, &mut outcomes, client)
            }
            // RESP2 encodes a null array differently from a null string.
            (_, Ok(Reply::Unmet(guard))) if is_watched(guard) && client.speaks_resp2() => {
                out.extend(b"*-1\r\n");
                return Progress::Finished;
            }
            (_, Ok(Reply::Unmet(guard))) if is_watched(guard) => Frame::Null,
            (_, Ok(Reply::Unmet(_))) => {
                self.attempts += 1;
                if self.attempts < ATTEMPTS_MAX {
                    return Progress::Unfinished;
                }
                error("TRYAGAIN other clients keep changing the key. Nothing was changed")
            }
            // Some server has yet to be upgraded.
            (decision, Ok(Reply::Malformed)) if self.weaken_watches() => {
                self.decision = decision;
                return Progress::Unfinished;
            }
            (_, other) => error(&refusal(other)),
        };
        client.write(reply, out);
        Progress::Finished
    }
}
