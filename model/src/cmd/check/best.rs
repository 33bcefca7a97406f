//! Finds the best counterexample of a check that reports one: a violation of safety before one of progress, and then the shortest.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use model::exit::{Exit, Failure};
use model::scope::Scope;
use model::search::{Counterexample, Outcome, Progress, Request};
use model::tell::published;
use model::tell::report::{self, grouped, is_only_stuck};
use model::tell::saved::Saved;

use super::beside::Beside;
use super::{Arguments, search};
use crate::cmd::save::Place;
use crate::cmd::skip::Skipped;
use crate::cmd::{print, program};

/// After a sampled violation, the scopes with up to so many state sets are searched for a shorter trace. They take a few seconds together.
const SMALL_SETS_MAX: usize = 25_000;

/// A check that reports one violation.
pub(super) struct Best<'a> {
    pub(super) arguments: &'a Arguments,
    pub(super) request: &'a Request,
    pub(super) skipped: &'a Skipped,
    pub(super) progress: &'a Arc<Progress>,
}

/// The scope without its check of progress.
pub(super) fn without_progress(scope: &mut Scope) {
    (scope.recovery, scope.one_fault, scope.limits.load) = (false, false, false);
}

fn counterexamples(outcome: &Outcome) -> impl Iterator<Item = &Counterexample> {
    outcome.verdicts.iter().filter_map(|it| it.counterexample.as_ref())
}

fn is_unsafe(outcomes: &[Outcome]) -> bool {
    outcomes.iter().flat_map(counterexamples).any(|it| !is_only_stuck(it))
}

impl Best<'_> {
    /// Searches some scopes, the smallest first and without a table, until one has a violation.
    fn search(&self, with_progress: bool, takes: impl Fn(&Scope) -> bool) -> Result<Vec<Outcome>, Failure> {
        let mut request = self.request.clone();
        request.scopes.iter_mut().filter(|_| !with_progress).for_each(without_progress);
        let mut order: Vec<_> = (0..request.scopes.len()).filter(|&at| takes(&request.scopes[at])).collect();
        order.sort_by_cached_key(|&at| published::state_sets(request.scopes[at].name));
        self.progress.stop.store(false, Ordering::Relaxed); // The end of an earlier search has set it.
        self.progress.done.iter().for_each(|done| done.store(false, Ordering::Relaxed));
        Ok(search(&request, self.arguments, self.skipped, self.progress, Some(order))?.outcomes)
    }

    /// Looks for a shorter trace than that of a sampled violation, if there is one.
    pub(super) fn search_small_scopes(&self, beside: &Beside<'_>) -> Result<Vec<Outcome>, Failure> {
        let Some(found) = beside.best.as_ref().filter(|it| it.has_replicas) else { return Ok(Vec::new()) };
        if !found.is_stuck {
            eprintln!(
                "The check has failed: a sampled run violates {}. Searching the small scopes for a shorter trace …",
                found.claim
            );
        }
        self.search(found.is_stuck, |it| !it.large && published::state_sets(it.name) <= Some(SMALL_SETS_MAX))
    }

    /// After a failure of progress, checks safety in the scopes that these `outcomes` have not exhausted. Returns whether safety holds in all.
    pub(super) fn finish_safety(
        &self,
        outcomes: &mut Vec<Outcome>,
        beside: &mut Beside<'_>,
    ) -> Result<bool, Failure> {
        if beside.is_unsafe() || is_unsafe(outcomes) {
            return Ok(false);
        }
        beside.note_stuck();
        let is_done = |name| {
            outcomes.iter().any(|outcome| outcome.scope.name == name && outcome.complete() && outcome.holds())
        };
        let again = self.search(false, |scope| !is_done(scope.name))?;
        let holds = again.iter().all(|it| it.complete() && it.holds());
        outcomes.extend(again);
        Ok(holds)
    }

    /// Saves and prints the best of all violations. `is_safe` says whether safety holds in every scope.
    pub(super) fn report(
        &self,
        mut outcomes: Vec<Outcome>,
        beside: &Beside<'_>,
        is_safe: bool,
        place: Option<&Place>,
    ) -> Result<Exit, Failure> {
        let rank = |outcome: &Outcome| counterexamples(outcome).map(report::rank).min();
        outcomes.retain(|it| !it.holds());
        outcomes.sort_by_cached_key(rank);
        outcomes.truncate(1);
        let of_scope = outcomes.iter().flat_map(counterexamples).min_by_key(|it| report::rank(it));
        let of_scope = of_scope.map(|it| (is_only_stuck(it), it.steps()));
        let (is_stuck, exit) =
            match beside.best.as_ref().filter(|best| of_scope.is_none_or(|scope| best.rank() < scope)) {
                Some(sampled) => {
                    print(&format!("{}\n", sampled.report(place).1))?;
                    (sampled.is_stuck, Exit::Violated)
                }
                None => (of_scope.is_some_and(|it| it.0), self.report_scope(&mut outcomes, place)?),
            };
        let scopes = match self.request.scopes.len() {
            1 => "the scope".into(),
            many => format!("all {} scopes", grouped(many)),
        };
        print(&match (is_stuck, beside.is_stuck) {
            (true, _) if is_safe => {
                format!(
                    "Progress is violated. The safety properties that were checked hold in {scopes}.\nWith --keep-going the check reports every violation.\n"
                )
            }
            (true, _) => {
                "Progress is violated. Safety has no verdict: check it with --skip progress.\n".into()
            }
            (false, true) => {
                "Progress is violated too. With --keep-going the check reports every violation.\n".into()
            }
            (false, false) => {
                "The check stopped at this violation. With --keep-going it reports every violation.\n".into()
            }
        })?;
        Ok(exit)
    }

    fn report_scope(&self, outcomes: &mut [Outcome], place: Option<&Place>) -> Result<Exit, Failure> {
        let Request { scopes, variant, reductions, .. } = self.request;
        for outcome in outcomes.iter_mut() {
            let scope = scopes.iter().find(|it| it.name == outcome.scope.name).unwrap_or(&outcome.scope);
            let scope = Scope { recovery: outcome.scope.recovery, ..scope.clone() };
            let all = outcome.verdicts.iter_mut().filter_map(|it| it.counterexample.as_mut());
            if let Some(found) = all.min_by_key(|it| report::rank(it)) {
                found.file =
                    place.and_then(|it| it.save(&Saved::new((&scope, *variant, *reductions), found), true));
            }
        }
        let (method, verbose) = (self.arguments.method(), self.arguments.verbose);
        print(&(report::text_of(method, *variant, outcomes, &program(), verbose) + "\n"))?;
        Ok(report::exit(*variant, outcomes))
    }
}
