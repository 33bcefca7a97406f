//! Long runs: dozens of clients fill hundreds of slots, first under faults and changes of members, and then without.
//!
//! `clients` asks, `faults` strikes, and `oracle` judges each step by the true history. In the end all work must be done.

mod clients;
mod faults;
mod oracle;

use super::Fault;
use super::cluster::Cluster;
use super::event::Step;
use super::setting::TERM;
use crate::system::liveness::DEADLINE_TIMEOUTS;
use crate::system::properties::RECOVERABILITY;
use clients::Clients;
use faults::Faults;
use oracle::Oracle;

/// Clients and faults get their turn so often.
const TURN: i64 = TERM.0 / 10;

/// Runs a new cluster, and adds its steps to `steps`.
pub(super) fn judge(mut cluster: Cluster<'_>, skipped: &[&str], steps: &mut Vec<Step>) -> Result<(), Fault> {
    let faults_end = TERM.0 * cluster.random.pick(&[6, 12, 24]);
    let load_ends = faults_end + TERM.0 * cluster.random.pick(&[0, 4, 12]);
    let deadline = load_ends + TERM.0 * DEADLINE_TIMEOUTS;
    let (mut clients, faults) = (Clients::new(&mut cluster.random), Faults::new(&mut cluster));
    let mut oracle = Oracle::new(cluster.setting, skipped);
    cluster.start();
    loop {
        let now = cluster.now;
        if now < faults_end {
            faults.strike(&mut cluster);
        } else {
            cluster.calm_down();
        }
        faults.compact(&mut cluster);
        faults::name_new_disks(&mut cluster);
        clients.ask(&mut cluster, now < load_ends);
        while cluster.next_time().map_err(|why| (RECOVERABILITY, why))?.is_some_and(|at| at < now + TURN) {
            let Some(step) = cluster.step() else { break };
            let verdict = oracle.judge(&step, &cluster);
            clients.hear(&step);
            steps.push(step);
            verdict?;
        }
        cluster.now = now + TURN;
        if now >= load_ends {
            let Some(undone) = clients.waiting().or_else(|| oracle.lagging(&cluster)) else { return Ok(()) };
            if now >= deadline {
                let why = format!(
                    "the servers get stuck: {undone}, although the last fault struck before time {faults_end}"
                );
                return oracle.demand(RECOVERABILITY, false, &|| why.clone());
            }
        }
    }
}
