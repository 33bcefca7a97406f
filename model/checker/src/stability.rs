//! Sampled runs that spare one quorum, and so tie `spec/proof/stability.machine` to the handlers.
//!
//! The scopes cannot judge deadlines, because any timer may be late there. Here time is fine-grained, and the links between a leader
//! and one quorum are as slow as the theorem allows. The other servers crash, lose disks, lag and stand for leader.
//!
//! `setting` draws a run's parameters, `cluster` runs the replicas, and `schedule` causes the faults. Two judges see each step:
//! `claims` looks for the harm that the theorem rules out, and `refinement` executes the machine beside the replicas.

mod claims;
mod cluster;
mod refinement;
mod schedule;
mod setting;
mod structure;

use std::panic::{AssertUnwindSafe, catch_unwind};

use crate::random::Random;
use crate::system::properties::{NO_PANIC, REFINEMENT, STABLE_LEADER};
use crate::variants::rule_set::RuleSet;
use claims::Claims;
use cluster::Cluster;
pub use cluster::{Event, Step};
use refinement::Refinement;
pub use setting::Setting;

/// A run ends after so many lease terms.
const TERMS: i64 = 4;

/// One run, up to the step that violates a property, if any does.
pub struct TimelyRun {
    pub setting: Setting,
    /// Those since the leader got its first lease, which was at time 0.
    pub steps: Vec<Step>,
    /// How often the leader was refused and moved to a higher view.
    pub view_changes: usize,
    /// The property that is violated, and why.
    pub fault: Option<(&'static str, String)>,
}

/// Takes one run. Harm is told in preference to an earlier step that the machine refuses.
pub fn timely_run(rules: RuleSet, mut random: Random, checks_refinement: bool) -> TimelyRun {
    let setting = Setting::draw(&mut random);
    let mut run = TimelyRun { setting, steps: Vec::new(), view_changes: 0, fault: None };
    let judged = catch_unwind(AssertUnwindSafe(|| run.judge(rules, random, checks_refinement)));
    run.fault = judged.unwrap_or_else(|_| Err((NO_PANIC, "the next step panics".into()))).err();
    run
}

impl TimelyRun {
    fn judge(
        &mut self,
        rules: RuleSet,
        random: Random,
        checks_refinement: bool,
    ) -> Result<(), (&'static str, String)> {
        let (setting, harm) = (&self.setting, |why: String| (STABLE_LEADER, why));
        let end = TERMS * setting.config.lease_term.0;
        let mut cluster = Cluster::new(setting, rules, random);
        schedule::elect(&mut cluster).map_err(harm)?;
        schedule::plan(&mut cluster, end);
        let mut claims = Claims::new(&cluster);
        let machine = checks_refinement.then(|| Refinement::new(&cluster));
        let mut machine = machine.transpose().map_err(|why| (0, why));
        while let Some(at) = cluster.next_time().map_err(harm)?.filter(|&at| at <= end) {
            claims.until(at, &cluster).map_err(harm)?;
            let Some(step) = cluster.step() else { continue };
            if let Ok(Some(refinement)) = &mut machine
                && let Err(why) = refinement.follow(&step, &cluster)
            {
                machine = Err((self.steps.len() + 1, why));
            }
            let verdict = claims.after(&step, &cluster);
            self.view_changes += usize::from(step.server == setting.leader() && step.attempts());
            self.steps.push(step);
            verdict.map_err(harm)?;
        }
        machine.map(drop).map_err(|(steps, why)| {
            self.steps.truncate(steps);
            (REFINEMENT, why)
        })
    }
}
