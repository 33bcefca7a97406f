//! Judges a run by what `spec/PROOF.md` promises its users. It knows neither the machine nor the leader's bookkeeping.

use spec::{Delivery, Effect, Input, LocalTime, Message, Outcome, RequestId, Role, ServerSet, View};

use crate::sample::cluster::Cluster;
use crate::sample::event::{Event, Step};
use crate::sample::setting::Setting;

pub(super) struct Claims {
    first: View,
    has_changed_view: bool,
    doubted: ServerSet,
    /// Until when a change of view or of doubts excuses the lack of a lease.
    excused_until: i64,
    /// When each unanswered update was given to the leader.
    waiting: Vec<(RequestId, i64)>,
}

impl Claims {
    pub(super) fn new(cluster: &Cluster<'_>) -> Self {
        let (first, doubted) = (cluster.leader().durable().attempted, ServerSet::EMPTY);
        Self { first, has_changed_view: false, doubted, excused_until: -1, waiting: Vec::new() }
    }

    fn needs_lease(&self, at: i64) -> bool {
        self.doubted.is_empty() && at > self.excused_until
    }

    /// Judges the deadlines, if nothing happens before time `at`.
    pub(super) fn until(&self, at: i64, cluster: &Cluster<'_>) -> Result<(), String> {
        let Setting { delay, sync, .. } = cluster.setting;
        if self.needs_lease(at) && !cluster.leader().holds_lease(LocalTime(at)) {
            return Err(format!(
                "the leader has no lease at time {at}, and no change of view or doubts explains that"
            ));
        }
        let allowed = if self.has_changed_view { 6 * delay + 4 * sync } else { 2 * delay + sync };
        match self.waiting.iter().map(|&(_, since)| since).find(|since| at > since + allowed) {
            Some(since) => {
                Err(format!("the update of time {since} has no answer after the {allowed} that it may take"))
            }
            None => Ok(()),
        }
    }

    /// Judges a step that has just been taken.
    pub(super) fn after(&mut self, step: &Step, cluster: &Cluster<'_>) -> Result<(), String> {
        let (server, is_leader) = (step.server, step.server == cluster.setting.leader());
        match cluster.replica(server).role() {
            Role::Follower if is_leader => {
                Err(format!("server {server} has become a follower, although its quorum is timely"))
            }
            _ if is_leader => self.after_leader(step, cluster.setting),
            Role::Leading(rival) if rival.view > self.first => Err(format!(
                "server {server} has completed phase 1 for view {}, against a timely quorum",
                rival.view
            )),
            _ => Ok(()),
        }
    }

    fn after_leader(&mut self, step: &Step, setting: &Setting) -> Result<(), String> {
        let Setting { delay, sync, lateness, .. } = setting;
        match &step.event {
            Event::Input(Input::Receive { message: Message::Reject { .. }, .. }) if step.attempts() => {
                self.has_changed_view = true;
                self.excused_until = step.at + 4 * delay + 3 * sync + lateness;
            }
            _ if step.attempts() => {
                return Err("the leader changes its view, although nobody has refused it".into());
            }
            Event::Input(Input::Doubt(clocks)) if *clocks != self.doubted => {
                self.doubted = *clocks;
                self.excused_until = self.excused_until.max(step.at + 2 * delay + sync);
            }
            Event::Input(Input::Submit(command)) => {
                self.waiting.extend(command.request().map(|it| (it, step.at)));
            }
            Event::Input(Input::Read(read))
                if self.needs_lease(step.at)
                    && !step.effects.contains(&Effect::Deliver(Delivery::Serve(*read))) =>
            {
                return Err("the leader does not serve a read at once, although it holds the lease".into());
            }
            _ => {}
        }
        for effect in &step.effects {
            if let Effect::Deliver(Delivery::Answer { request, outcome: Outcome::Opened(_) }) = effect {
                self.waiting.retain(|(other, _)| other != request);
            }
        }
        Ok(())
    }
}
