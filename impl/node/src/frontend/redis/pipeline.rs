//! Joins the consecutive commands of a connection into few requests.
//!
//! Each request is atomic, and is answered before the next is sent. So the commands take effect in their order, also across
//! groups: whoever sees a later write sees the earlier ones.

use std::collections::VecDeque;
use std::fmt::Debug;
use std::sync::Arc;

use leasehold_store::kv::router::OVER_QUOTA;
use leasehold_store::kv::{Reply, STEPS_MAX};
use spec::shard::GroupId;

use super::client::Client;
use super::job::{Answer, Job, OnConflict, Progress, refusal};
use super::resp::error;
use super::task::{Request, Task, request};

/// Approximate maximum bytes in one request.
const BYTES_MAX: usize = 256 * 1024;
/// Maximum tasks in a request to one group, which applies them without a pause. A transaction across groups may have more.
const VISIT_TASKS_MAX: usize = 1024;
/// A transaction across groups takes about this many round trips, and locks its keys. For fewer visits to groups it does not pay.
const TRANSACTION_ROUND_TRIPS: usize = 4;

/// Where keys are, as far as this server knows. A wrong answer costs time, and nothing else.
pub(super) trait Placement: Debug + Send + Sync {
    /// The group of a task's keys; none if they are in several.
    fn group_of(&self, task: &Task) -> Option<GroupId>;

    fn reaches_majority(&self, group: GroupId) -> bool;
}

/// Consecutive tasks without preconditions.
#[derive(Debug)]
pub(super) struct Pipeline {
    tasks: VecDeque<Task>,
    steps: usize,
    bytes: usize,
    writes: bool,
    tells_lifetime: bool,
    /// None if there is one group.
    placement: Option<Arc<dyn Placement>>,
    /// The group of each task, also of those that are answered. Empty until it is needed.
    groups: Vec<Option<GroupId>>,
    /// How many tasks are in the request under way, and how many may be in the next.
    sent: usize,
    sent_max: usize,
}

impl Pipeline {
    pub(super) fn new(first: Task, placement: Option<Arc<dyn Placement>>) -> Self {
        let (steps, bytes) = (first.steps.len(), first.bytes());
        let (writes, tells_lifetime) = (first.writes(), first.tells_lifetime);
        Self {
            tasks: [first].into(),
            steps,
            bytes,
            writes,
            tells_lifetime,
            placement,
            groups: Vec::new(),
            sent: 0,
            sent_max: usize::MAX,
        }
    }

    /// Appends a task, or returns it if it does not belong here.
    pub(super) fn push(&mut self, task: Task) -> Result<(), Task> {
        let (steps, bytes) = (self.steps + task.steps.len(), self.bytes + task.bytes());
        let (writes, tells_lifetime) =
            (self.writes || task.writes(), self.tells_lifetime || task.tells_lifetime);
        if steps > STEPS_MAX || bytes > BYTES_MAX || (writes && tells_lifetime) || task.precondition.is_some()
        {
            return Err(task);
        }
        (self.steps, self.bytes, self.writes, self.tells_lifetime) = (steps, bytes, writes, tells_lifetime);
        self.tasks.push_back(task);
        Ok(())
    }

    /// How many tasks to send next: those of one group, or all if that is faster and all their groups can answer.
    fn next_part(&mut self) -> (usize, OnConflict) {
        let all = self.tasks.len().min(self.sent_max);
        let Some(placement) = self.placement.as_ref().filter(|_| all > 1) else {
            return (all.min(VISIT_TASKS_MAX), OnConflict::Wait);
        };
        if self.groups.is_empty() {
            self.groups.extend(self.tasks.iter().map(|task| placement.group_of(task)));
        }
        let groups = &self.groups[self.groups.len() - self.tasks.len()..][..all];
        let visits = || groups.chunk_by(|one, next| one.is_some() && one == next);
        let can_answer = |&group| placement.reaches_majority(group);
        if visits().nth(TRANSACTION_ROUND_TRIPS).is_some() && groups.iter().flatten().all(can_answer) {
            return (all, OnConflict::Split);
        }
        (visits().next().map_or(1, <[_]>::len).min(VISIT_TASKS_MAX), OnConflict::Wait)
    }
}

impl Job for Pipeline {
    fn request(&mut self) -> (Request, OnConflict) {
        let on_conflict;
        (self.sent, on_conflict) = self.next_part();
        let steps = self.tasks.iter().take(self.sent).flat_map(|task| task.steps.iter().cloned());
        (request(Vec::new(), steps.collect()), on_conflict)
    }

    fn answer(&mut self, answer: Answer, client: &mut Client, out: &mut Vec<u8>) -> Progress {
        match answer {
            Ok(Reply::Outcomes(mut outcomes)) => {
                let mut outcomes = &mut outcomes[..];
                self.tasks.drain(..self.sent).for_each(|task| client.write(task.say(&mut outcomes), out));
            }
            // Too much for a reply or for the quota, or in conflict. Nothing was applied, so retry in halves.
            Ok(Reply::TooMuch | OVER_QUOTA) if self.sent > 1 => self.sent_max = self.sent / 2,
            other => {
                let message = refusal(other);
                self.tasks.drain(..self.sent).for_each(|_| client.write(error(&message), out));
            }
        }
        if self.tasks.is_empty() { Progress::Finished } else { Progress::Unfinished }
    }
}
