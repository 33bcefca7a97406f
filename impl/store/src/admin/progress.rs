//! The record of a running command: what it has done, and how long it has waited for the next step.

use std::collections::BTreeMap;
use std::time::Duration;

use leasehold_engine::support::error::Error;
use spec::shard::GroupId;
use spec::{LocalTime, ServerId, ServerSet};

use super::error::{Cause, Unfinished};
use super::step::{Event, Step};
use super::survey::since;
use super::{Options, Outcome};
use crate::client::Client;

pub(super) struct Progress<'a, R> {
    pub(super) client: &'a Client,
    pub(super) options: &'a Options,
    pub(super) outcome: Outcome,
    report: R,
    last_event: Option<Event>,
    uncertain: Option<Step>,
    /// When the command began, the latest step took effect, or a transfer gained ground.
    stepped_at: LocalTime,
    /// The fewest bytes that each transfer has had left, by its receiver, its group and its kind.
    left: BTreeMap<(ServerId, GroupId, bool), u64>,
}

impl<'a, R: FnMut(Event)> Progress<'a, R> {
    pub(super) async fn new(client: &'a Client, options: &'a Options, report: R) -> Self {
        let (outcome, stepped_at) = (Outcome::default(), client.now().await);
        Self {
            client,
            options,
            outcome,
            report,
            last_event: None,
            uncertain: None,
            stepped_at,
            left: BTreeMap::new(),
        }
    }

    /// Records a step that has taken effect.
    pub(super) async fn note(&mut self, step: Step) {
        match (self.outcome.done.last_mut(), step) {
            (
                Some(Step::Move { from, to, partitions }),
                Step::Move { from: old, to: new, partitions: more },
            ) if (*from, *to) == (old, new) => {
                *partitions += more;
            }
            _ => self.outcome.done.push(step),
        }
        self.last_event = None;
        (self.report)(Event::Done(step));
        self.stepped_at = self.client.now().await;
    }

    /// Reports what the command waits for, unless it has just done so.
    pub(super) fn tell(&mut self, event: Event) {
        if self.last_event.replace(event) != Some(event) {
            (self.report)(event);
        }
    }

    /// Reports the longest transfer to these servers, and goes on waiting if any gains ground.
    pub(super) async fn follow_transfers(&mut self, servers: ServerSet) {
        let mut transfers = self.client.measured().paths.transfers.clone();
        transfers.retain(|it| servers.contains(it.to));
        for it in &transfers {
            let (least, left) = (
                self.left.entry((it.to, it.group, it.is_snapshot)).or_insert(u64::MAX),
                it.total_bytes.saturating_sub(it.bytes),
            );
            if left < *least {
                *least = left;
                self.stepped_at = self.client.now().await;
            }
        }
        transfers
            .into_iter()
            .max_by_key(|it| it.total_bytes)
            .map(Event::Transferring)
            .into_iter()
            .for_each(&mut self.report);
    }

    /// Records a step that failed in a way that leaves its outcome open.
    pub(super) fn doubt(&mut self, step: Step) {
        self.uncertain = Some(step);
    }

    /// The cause for a step that was one request to `group`, and failed.
    pub(super) fn failed(&mut self, step: Step, group: GroupId, error: Error) -> Cause {
        if error.may_be_applied() {
            self.doubt(step);
        }
        Cause::of(group, error)
    }

    /// Whether the next step has been impossible for too long.
    pub(super) async fn is_out_of_patience(&mut self) -> bool {
        self.has_waited(self.options.patience).await
    }

    pub(super) async fn has_waited(&mut self, length: Duration) -> bool {
        since(self.client, self.stepped_at).await >= length
    }

    pub(super) fn end(self, ended: Result<(), Cause>) -> Result<Outcome, Error> {
        match ended {
            Ok(()) => Ok(self.outcome),
            Err(cause) => {
                Err(Unfinished { done: self.outcome.done, uncertain: self.uncertain, cause }.into())
            }
        }
    }
}
