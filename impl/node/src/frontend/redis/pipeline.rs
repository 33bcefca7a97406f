//! Joins the consecutive commands of a connection into few requests.
//!
//! Each request is atomic, and is answered before the next is sent. So the commands take effect in their order, also across
//! groups: whoever sees a later write sees the earlier ones. A transaction keeps its keys locked while its coordinator has no
//! majority, and a pipeline has not asked for that. So it is joined only across groups that fail together anyway.

use std::collections::{BTreeSet, VecDeque};
use std::fmt::Debug;
use std::sync::Arc;

use leasehold_store::kv::router::OVER_QUOTA;
use leasehold_store::kv::{Reply, STEPS_MAX, Step};
use spec::shard::GroupId;

use super::client::Client;
use super::job::{Answer, Job, OnConflict, Progress, refusal};
use super::resp::error;
use super::task::{Request, Task, request};

/// Approximate maximum bytes in one request.
const BYTES_MAX: usize = 256 * 1024;
/// Maximum tasks in a request to one group, which applies them without a pause. A transaction across groups may have more.
pub(super) const VISIT_TASKS_MAX: usize = 1024;
/// A transaction across groups takes about this many round trips, and locks its keys. For fewer visits to groups it does not pay.
const TRANSACTION_ROUND_TRIPS: usize = 4;

/// Where keys are, as far as this server knows. A wrong answer costs time, and nothing else.
pub(super) trait Placement: Debug + Send + Sync {
    /// The group of each list's keys, all as of one moment; none for a list with keys in several.
    fn group_of_each(&self, lists: &[&[Step]]) -> Vec<Option<GroupId>>;

    /// The groups that have a majority, and the same voters as this one.
    fn joinable_with(&self, group: GroupId) -> BTreeSet<GroupId>;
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

    pub(super) fn into_tasks(self) -> VecDeque<Task> {
        self.tasks
    }

    /// How many tasks to send next: those of one group, or of several if that is faster and they may be joined.
    fn next_part(&mut self) -> (usize, OnConflict) {
        let all = self.tasks.len().min(self.sent_max);
        let Some(placement) = self.placement.as_ref().filter(|_| all > 1) else {
            return (all.min(VISIT_TASKS_MAX), OnConflict::Wait);
        };
        if self.groups.is_empty() {
            self.groups =
                placement.group_of_each(&self.tasks.iter().map(|task| &task.steps[..]).collect::<Vec<_>>());
        }
        let groups = &self.groups[self.groups.len() - self.tasks.len()..][..all];
        let pays = |groups| visits(groups).nth(TRANSACTION_ROUND_TRIPS).is_some();
        if pays(groups) {
            // Tasks with keys in several groups are left to the backend, which looks at every key.
            let joinable = groups
                .iter()
                .flatten()
                .next()
                .map(|&first| placement.joinable_with(first))
                .unwrap_or_default();
            let joined =
                groups.iter().take_while(|group| group.is_none_or(|it| joinable.contains(&it))).count();
            if pays(&groups[..joined]) {
                return (joined, OnConflict::Split);
            }
        }
        let tasks = visits(groups).next().unwrap_or(1).min(VISIT_TASKS_MAX);
        (tasks, OnConflict::in_one_group(tasks))
    }
}

/// The length of each run of tasks for one group.
fn visits(groups: &[Option<GroupId>]) -> impl Iterator<Item = usize> {
    groups.chunk_by(|one, next| one.is_some() && one == next).map(<[_]>::len)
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
            Ok(Reply::TooMuch | OVER_QUOTA) if self.sent > 1 => {
                self.sent_max = self.sent / 2;
                self.groups.clear();
            }
            other => {
                let message = refusal(other);
                self.tasks.drain(..self.sent).for_each(|_| client.write(error(&message), out));
            }
        }
        if self.tasks.is_empty() { Progress::Finished } else { Progress::Unfinished }
    }
}
