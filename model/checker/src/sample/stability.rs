//! Sampled runs that spare one quorum, and so tie `spec/proof/stability.machine` to the handlers.
//!
//! The scopes cannot judge deadlines, because any timer may be late there. Here time is fine-grained, and the links between a leader
//! and one quorum are as slow as the theorem allows. The other servers crash, lose disks, lag and stand for leader.
//!
//! `schedule` causes the faults. Two judges see each step: `claims` looks for the harm that the theorem rules out, and `refinement`
//! executes the machine beside the replicas.

mod claims;
mod refinement;
mod schedule;
mod structure;

use super::cluster::Cluster;
use super::setting::TERM;
use super::{Fault, Run};
use crate::properties::{REFINEMENT, STABLE_LEADER};
use claims::Claims;
use refinement::Refinement;

/// When a run ends.
const END: i64 = 4 * TERM.0;

/// Runs a new cluster, and adds its steps to `run`. Harm is told in preference to an earlier step that the machine refuses.
pub(super) fn judge(cluster: &mut Cluster<'_>, skipped: &[&str], run: &mut Run) -> Result<(), Fault> {
    let Run { steps, states, choices, .. } = run;
    let harm = |why: String| (STABLE_LEADER, why);
    schedule::elect(cluster).map_err(harm)?;
    schedule::plan(cluster, END, choices);
    let mut claims = Claims::new(cluster);
    let machine = (!skipped.contains(&REFINEMENT)).then(|| Refinement::new(cluster));
    let mut machine = machine.transpose().map_err(|why| (0, why));
    while let Some(at) = cluster.next_time().map_err(harm)?.filter(|&at| at <= END) {
        claims.until(at, cluster).map_err(harm)?;
        let Some(step) = cluster.step() else { break };
        if let Ok(Some(refinement)) = &mut machine
            && let Err(why) = refinement.follow(&step, cluster)
        {
            machine = Err((steps.len() + 1, why));
        }
        let verdict = claims.after(&step, cluster);
        states.extend(cluster.state_of(step.server));
        steps.push(step);
        verdict.map_err(harm)?;
    }
    claims.until(END, cluster).map_err(harm)?;
    machine.map(drop).map_err(|(taken, why)| {
        steps.truncate(taken);
        (REFINEMENT, why)
    })
}
