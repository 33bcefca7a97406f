//! The verdicts below the table of topics, and what a check of generated scopes has left uncovered.

use model::scope::generated::{self, Coverage};
use model::search::Outcome;
use model::system::liveness::RecoveryTimes;
use model::system::properties::{PROPERTIES, RECOVERABILITY};
use model::tell::report::{self, grouped};

/// The verdicts of a check of the table that has passed, in lines of 80 columns.
pub(super) fn verdicts(outcomes: &[Outcome], worst: &RecoveryTimes) -> String {
    /// Agreement, lease exclusivity, progress and refinement.
    const NAMED: usize = 4;
    let checked = || outcomes.iter().filter(|outcome| outcome.tests(RECOVERABILITY));
    format!(
        "\nSafety:     agreement, lease exclusivity and {} more hold in all {} scopes.\n\
         Progress:   from every state of {} scopes the servers finish their work,\n            \
         and in {} also if one server or link stays down. That takes at\n            \
         most {:.1} election timeouts, with no latency or back-off.\n\
         Refinement: every step follows the abstract protocol that spec/PROOF.md proves.\n",
        PROPERTIES.len() - NAMED,
        grouped(outcomes.len()),
        grouped(checked().count()),
        grouped(checked().filter(|outcome| outcome.scope.survives_a_fault()).count()),
        worst.by_fault().filter_map(|(_, time)| time).fold(0.0, f64::max),
    )
}

/// What `check --all` has covered.
pub(super) fn triples(outcomes: &[Outcome]) -> String {
    let gaps = generated::planned().iter().filter(|scope| generated::gap(scope.name).is_some());
    format!(
        "Covered:    {} triples of features, and {} cases of one twice.\n            \
         With three voters: {} triples.\n\
         Left out:   {} generated scopes; model/tables/generated.md says why.\n",
        share(&Coverage::of_size(3, &passed(outcomes))),
        share(&Coverage::of_repeats(&passed(outcomes))),
        share(&Coverage::of_size(3, &passed(outcomes.iter().filter(|it| it.scope.most_voters() >= 3)))),
        grouped(gaps.count()),
    )
}

/// What `check --deep` has covered. The rows of the scopes that were `given_up` say why.
pub(super) fn fours(outcomes: &[Outcome], given_up: usize) -> String {
    format!(
        "Covered:    {} sets of four features.\n\
         Left out:   {} generated scopes above, which were too large or missed a probe.\n",
        share(&Coverage::of_size(4, &passed(outcomes))),
        grouped(given_up),
    )
}

fn passed<'a>(outcomes: impl IntoIterator<Item = &'a Outcome>) -> Vec<&'static str> {
    outcomes.into_iter().filter(|it| report::trouble(it).is_none()).map(|it| it.scope.name).collect()
}

fn share(coverage: &Coverage) -> String {
    format!("{} of {}", grouped(coverage.total - coverage.uncovered.len()), grouped(coverage.total))
}
