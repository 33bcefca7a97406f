//! One run of a cluster, and how it is shrunk if no trial explains its failure.

use std::collections::BTreeSet;
use std::rc::Rc;

use leasehold_engine::support::clock::NANOS_PER_MILLI;
use spec::Span;

use super::failure::{Cause, Explanation};
use super::shrink::shrink;
use crate::sim::checks::order::{Blame, History, Id};
use crate::sim::checks::symptom::quoted;
use crate::sim::fault::Fault;
use crate::sim::findings::Findings;
use crate::sim::plan::Plan;
use crate::sim::workloads::machine::panics::catch;
use crate::sim::workloads::machine::subject::Subject;
use crate::sim::workloads::machine::traffic::Traffic;
use crate::sim::workloads::merged::Merged;
use crate::sim::workloads::requests::Requests;
use crate::sim::world::workload::Workload;
use crate::sim::world::{Faults, Strike, World};

/// How many runs are spent on each of the strikes, the kinds of fault and the updates.
const SHRINK_RUNS: usize = 50;
/// How many strikes, and how many updates, a report lists.
const LINES_SHOWN: usize = 20;

/// All that a run follows from.
#[derive(Clone)]
pub(super) struct Scenario {
    plan: Plan,
    groups: u16,
    kinds: Vec<Fault>,
    lasting_for: Span,
    /// These strikes in place of random ones.
    strikes: Option<Vec<Strike>>,
    /// Only these updates.
    updates: Option<BTreeSet<Id>>,
}

pub(super) struct Run {
    /// The findings, or what went wrong.
    pub(super) outcome: Result<Findings, String>,
    pub(super) history: History,
    /// The servers' states and the last events of a failed run.
    details: String,
    struck: Vec<Strike>,
    ended: i64,
}

impl Run {
    /// What went wrong, without the numbers, which change as the run shrinks.
    fn signature(&self) -> Option<(Blame, String)> {
        let mut words = self.outcome.as_ref().err()?.lines().next()?.rsplit("\", ").next()?.to_string();
        words.retain(char::is_alphabetic);
        Some((self.history.blame, words))
    }
}

impl Scenario {
    pub(super) fn new(plan: Plan, groups: u16, kinds: Vec<Fault>, lasting_for: Span) -> Self {
        Self { plan, groups, kinds, lasting_for, strikes: None, updates: None }
    }

    pub(super) fn run(&self, subject: &Rc<Subject>) -> Run {
        let faults = Faults {
            kinds: self.kinds.iter().copied().collect(),
            script: self.strikes.clone().map(Into::into),
        };
        let only = self.updates.clone();
        match self.groups {
            1 => self
                .run_in(Traffic::world(&self.plan, faults, subject, only), |requests: &Requests<Traffic>| {
                    requests.application.history.take()
                }),
            groups => {
                self.run_in(Merged::world(&self.plan, groups, faults, subject, only), Merged::take_history)
            }
        }
    }

    fn run_in<W: Workload>(&self, mut world: World, take_history: fn(&W) -> History) -> Run {
        world.lasting_for = self.lasting_for;
        let mut details = String::new();
        let outcome = catch(|| world.run()).unwrap_or_else(|panic| {
            Err(format!("Leasehold {panic}\nwhat happened last:{}", world.trace.tail()))
        });
        let outcome = outcome.map_err(|report| {
            let first_line = || report.lines().next().unwrap_or_default().into();
            let complaint = world.judge.complaint().unwrap_or_else(first_line);
            details = report.split_once(&complaint).map_or("", |(_, details)| details).into();
            complaint
        });
        let history = take_history(world.workload_as());
        Run { outcome, history, details, struck: std::mem::take(&mut world.struck), ended: world.now }
    }

    /// Explains a failed run by the cluster alone. Returns none if the machine does not fail in the same way again.
    pub(super) fn explain(
        mut self,
        subject: &Rc<Subject>,
        mut run: Run,
        shrinks: bool,
    ) -> Option<Explanation> {
        let (seen, signature) = (run.outcome.clone().err()?, run.signature());
        let cause = match run.history.blame {
            Blame::Machine if subject.upgrade.is_some() => Cause::Upgrade,
            Blame::Machine if subject.reopen.is_some() => Cause::OwnDisk,
            Blame::Machine => Cause::Unexplained,
            _ => Cause::Leasehold,
        };
        if cause != Cause::Leasehold && self.run(subject).outcome != run.outcome {
            return None;
        }
        if shrinks {
            self.plan.faults_for = self.plan.faults_for.min(Span(run.ended + 1));
            let (strikes, kinds) = (run.struck.clone(), self.kinds.clone());
            let updates = run.history.proposals().keys().copied().collect();
            let mut fails = |smaller: &Self| {
                let again = smaller.run(subject);
                (again.signature() == signature).then(|| run = again).is_some()
            };
            self.reduce(strikes, |it, strikes| it.strikes = Some(strikes.into()), &mut fails);
            // Before the updates: a run with the fewest updates may fail only with the timing that needless faults give it.
            self.reduce(kinds, |it, kinds| it.kinds = kinds.into(), &mut fails);
            self.reduce(updates, |it, ids| it.updates = Some(ids.iter().copied().collect()), &mut fails);
        }
        let (case, updates) = (self.describe(&run), run.history.proposals().len());
        Some(Explanation { cause, seen, case, updates, needs_time: false })
    }

    fn reduce<T: Clone>(
        &mut self,
        items: Vec<T>,
        set: fn(&mut Self, &[T]),
        fails: &mut impl FnMut(&Self) -> bool,
    ) {
        let mut runs = 0..SHRINK_RUNS;
        shrink(items, |items| {
            let mut smaller = self.clone();
            set(&mut smaller, items);
            (runs.next().is_some() && fails(&smaller)).then(|| *self = smaller).is_some()
        });
    }

    fn describe(&self, run: &Run) -> String {
        let strike = |strike: &Strike| {
            format!("at {} ms: {:?}, server {}", strike.at / NANOS_PER_MILLI, strike.fault, strike.server)
        };
        let kinds =
            if self.kinds.len() == Fault::ALL.len() { "all".into() } else { format!("{:?}", self.kinds) };
        format!(
            "The smallest run found has {} servers.\n  kinds of fault: {kinds}{}{}\nAt {} ms: {}{}",
            self.plan.servers,
            list("faults injected", run.struck.iter().map(strike)),
            list("updates proposed", run.history.proposals().values().map(|update| quoted(update))),
            run.ended / NANOS_PER_MILLI,
            run.outcome.as_ref().err().map_or("", String::as_str),
            run.details,
        )
    }
}

fn list(title: &str, lines: impl ExactSizeIterator<Item = String>) -> String {
    let (count, mut text) = (lines.len(), String::new());
    lines.take(LINES_SHOWN).for_each(|line| text.push_str(&format!("\n    {line}")));
    format!("\n  {title}: {count}{text}{}", if count > LINES_SHOWN { "\n    ..." } else { "" })
}
