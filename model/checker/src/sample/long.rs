//! Long runs: up to dozens of clients fill up to hundreds of slots, first under faults and changes of members, and then without. In the
//! end all work must be done, also if some servers stay down.
//!
//! `clients` asks, `faults` strikes as far as `operator` allows, and `oracle` judges each step by the true history. `script` takes a run
//! again, and shortens it.

mod clients;
mod faults;
mod forwards;
mod operator;
mod oracle;
pub(super) mod script;

use spec::{Input, ServerId};

use super::cluster::Cluster;
use super::event::{Event, Step};
use super::setting::TERM;
use super::{Fault, Run};
use crate::progress::DEADLINE_TIMEOUTS;
use crate::properties::RECOVERABILITY;
use clients::Clients;
use faults::Faults;
use forwards::Forwards;
use operator::Operator;
use oracle::Oracle;

/// Clients and faults get their turn so often.
const TURN: i64 = TERM.0 / 10;

/// Runs a new cluster, and adds its steps to `run`.
pub(super) fn judge(cluster: &mut Cluster<'_>, skipped: &[&str], run: &mut Run) -> Result<(), Fault> {
    // Runs that compare caches need many slots. The others are brief, so that there can be many.
    let (is_large, random) = (cluster.setting.compares, &mut cluster.random);
    let faults_end = TERM.0 * random.pick(if is_large { &[6, 12, 24] } else { &[2, 4, 10] });
    let load = TERM.0 * random.pick(if is_large { &[0, 4, 12] } else { &[0, 0, 1] });
    let (clients, mut faults) = (Clients::draw(is_large, random), Faults::draw(cluster));
    let mut long = Long::start(cluster, skipped, clients, run);
    let first = long.cluster.likely_leader();
    long.take(first, Event::Input(Input::Campaign))?;
    while long.cluster.now < faults_end {
        faults.strike(&mut long)?;
        long.turn(true, Some(&mut faults))?;
    }
    faults.stop_some(&mut long)?;
    long.finish(load, Some(&mut faults))
}

/// A run that is under way.
struct Long<'a, 'b> {
    cluster: &'a mut Cluster<'b>,
    oracle: Oracle<'a>,
    operator: Operator,
    clients: Clients,
    /// Once the faults are over.
    forwards: Option<Forwards>,
    run: &'a mut Run,
}

impl<'a, 'b> Long<'a, 'b> {
    fn start(
        cluster: &'a mut Cluster<'b>,
        skipped: &'a [&'a str],
        clients: Clients,
        run: &'a mut Run,
    ) -> Self {
        cluster.start();
        Self {
            oracle: Oracle::new(cluster.setting, skipped),
            operator: Operator::default(),
            cluster,
            clients,
            forwards: None,
            run,
        }
    }

    /// Lets an event happen at once, unless the protocol would promise no progress after it. Returns whether it has happened.
    fn take(&mut self, server: ServerId, event: Event) -> Result<bool, Fault> {
        if !self.operator.allows(server, &event, self.cluster, &self.oracle) {
            return Ok(false);
        }
        let step = self.cluster.take(self.cluster.now, server, event);
        self.note(step).map(|()| true)
    }

    fn note(&mut self, step: Step) -> Result<(), Fault> {
        let verdict = self.oracle.judge(&step, self.cluster);
        self.operator.see(&step);
        self.clients.hear(&step);
        self.run.states.extend(self.cluster.state_of(step.server));
        self.run.steps.push(step);
        verdict
    }

    /// Lets the time of one turn pass. Idle clients begin something only if they `may_begin`.
    fn turn(&mut self, may_begin: bool, mut faults: Option<&mut Faults>) -> Result<(), Fault> {
        let end = self.cluster.now + TURN;
        faults.iter().for_each(|it| it.compact(self.cluster));
        operator::name_new_disks(self.cluster);
        self.clients.ask(self.cluster, may_begin);
        while self.cluster.next_time().map_err(|why| (RECOVERABILITY, why))?.is_some_and(|at| at < end) {
            if self.forwards.as_mut().is_some_and(|it| it.put_off_next(self.cluster)) {
                continue;
            }
            let Some(step) = self.cluster.step() else { break };
            self.note(step)?;
            if let Some(faults) = faults.as_mut().filter(|_| self.run.calm_from.is_none()) {
                faults.follow(self)?;
            }
        }
        self.cluster.now = end;
        Ok(())
    }

    /// Ends the faults. The clients go on for the time of `load`, and then all work must get done.
    fn finish(&mut self, load: i64, mut faults: Option<&mut Faults>) -> Result<(), Fault> {
        let faults_end = self.cluster.now;
        self.run.calm_from = Some(self.run.steps.len());
        self.cluster.calm_down();
        self.forwards = Some(Forwards::after_faults(self.cluster));
        self.clients.add_last();
        loop {
            let calm_for = self.cluster.now - faults_end;
            self.turn(calm_for < load, faults.as_deref_mut())?;
            let undone = self.clients.waiting().or_else(|| self.oracle.lagging(self.cluster));
            match undone {
                None if calm_for >= load => return Ok(()),
                Some(undone) if calm_for >= load + TERM.0 * DEADLINE_TIMEOUTS => {
                    let why = format!(
                        "the servers get stuck: {undone}, although the faults ended at time {faults_end}"
                    );
                    return self.oracle.demand(RECOVERABILITY, false, &|| why.clone());
                }
                _ => {}
            }
        }
    }
}
