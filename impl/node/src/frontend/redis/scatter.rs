//! A pipeline that keeps its order only by key: each group gets its commands in one request, and all groups at once.
//!
//! A key is in one request of a round, and a round ends before the next begins. So the order of a key's commands also holds while
//! it moves.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use leasehold_store::kv::Reply;
use leasehold_store::kv::router::OVER_QUOTA;

use super::client::Client;
use super::job::{Answer, OnConflict, Progress, refusal};
use super::pipeline::{Placement, VISIT_TASKS_MAX};
use super::resp::{Frame, error};
use super::task::{Request, Task, request};

/// Like a [`Job`](super::job::Job), with several requests at a time.
#[derive(Debug)]
pub(super) struct Scatter {
    /// Each with its reply, while that waits for earlier ones.
    tasks: VecDeque<(Task, Option<Frame>)>,
    placement: Arc<dyn Placement>,
    /// How many tasks a round looks at. Answered ones count, which limits the replies that wait.
    window: usize,
    /// The places of the tasks in each request under way.
    sent: Vec<Vec<usize>>,
}

impl Scatter {
    pub(super) fn new(tasks: VecDeque<Task>, placement: Arc<dyn Placement>) -> Self {
        let window = tasks.len().min(VISIT_TASKS_MAX);
        Self {
            tasks: tasks.into_iter().map(|task| (task, None)).collect(),
            placement,
            window,
            sent: Vec::new(),
        }
    }

    pub(super) fn requests(&mut self) -> Vec<(Request, OnConflict)> {
        let steps: Vec<_> = self.tasks.iter().take(self.window).map(|(task, _)| &task.steps[..]).collect();
        let open = self
            .placement
            .group_of_each(&steps)
            .into_iter()
            .enumerate()
            .filter(|&(at, _)| self.tasks[at].1.is_none());
        let mut parts = BTreeMap::<_, Vec<_>>::new();
        for (at, group) in open.map_while(|(at, group)| Some((at, group?))) {
            parts.entry(group).or_default().push(at);
        }
        // A command with keys in several groups goes alone.
        self.sent = if parts.is_empty() { vec![vec![0]] } else { parts.into_values().collect() };
        let of_part = |places: &Vec<usize>| {
            let steps = places.iter().flat_map(|&at| steps[at]).cloned().collect();
            (request(Vec::new(), steps), OnConflict::in_one_group(places.len()))
        };
        self.sent.iter().map(of_part).collect()
    }

    /// Takes the answers to the last requests, and appends the replies whose turn has come.
    pub(super) fn answer(&mut self, answers: Vec<Answer>, client: &Client, out: &mut Vec<u8>) -> Progress {
        let window = self.window;
        for (places, answer) in self.sent.drain(..).zip(answers) {
            match answer {
                Ok(Reply::Outcomes(mut outcomes)) => {
                    let mut outcomes = &mut outcomes[..];
                    places
                        .into_iter()
                        .for_each(|at| self.tasks[at].1 = Some(self.tasks[at].0.say(&mut outcomes)));
                }
                Ok(Reply::TooMuch | OVER_QUOTA) if places.len() > 1 => self.window = window / 2,
                other => {
                    let message = refusal(other);
                    places.into_iter().for_each(|at| self.tasks[at].1 = Some(error(&message)));
                }
            }
        }
        while let Some(reply) = self.tasks.front_mut().and_then(|(_, reply)| reply.take()) {
            self.tasks.pop_front();
            client.write(reply, out);
        }
        if self.tasks.is_empty() { Progress::Finished } else { Progress::Unfinished }
    }
}
