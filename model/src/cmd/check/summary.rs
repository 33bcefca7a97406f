//! The verdicts below the table of topics, and what a check of generated scopes has left uncovered.

use model::scope::generated::{self, Coverage};
use model::search::Outcome;
use model::system::liveness::RecoveryTimes;
use model::system::properties::{PROPERTIES, RECOVERABILITY, REFINEMENT};
use model::tell::report::{self, grouped};
use model_checker::internal::{AT_STAKE, is_skipped};

const NOT_CHECKED: &str = "not checked, as you asked";

/// The verdicts of a check of the table that has found no violation, in lines of 80 columns.
pub(super) fn verdicts(outcomes: &[Outcome], worst: &RecoveryTimes) -> String {
    let is_asked = |property: &str| outcomes.iter().all(|outcome| !is_skipped(&outcome.scope, property));
    let checked = || outcomes.iter().filter(|outcome| outcome.tests(RECOVERABILITY));
    let progress = format!(
        "from every state of {} scopes, one run with working timers finishes\n            \
         the work; in {} also while one server or link stays down. The\n            \
         slowest took {:.1} election timeouts, with no latency or back-off",
        grouped(checked().count()),
        grouped(checked().filter(|outcome| outcome.scope.survives_a_fault()).count()),
        worst.by_fault().filter_map(|(_, time)| time).fold(0.0, f64::max),
    );
    let refinement =
        "every step in the scopes follows the abstract protocol that\n            spec/PROOF.md proves safe";
    format!(
        "\nSafety:     {}.\nProgress:   {}.\nRefinement: {}.\n",
        safety(is_asked, outcomes),
        if is_asked(RECOVERABILITY) { &progress } else { NOT_CHECKED },
        if is_asked(REFINEMENT) { refinement } else { NOT_CHECKED },
    )
}

/// Counts the properties that were checked, and says of each central one in how many scopes it was at stake.
fn safety(is_asked: impl Fn(&str) -> bool, outcomes: &[Outcome]) -> String {
    let all = PROPERTIES.iter().map(|property| property.name);
    let (asked, unasked): (Vec<_>, Vec<_>) =
        all.filter(|name| ![RECOVERABILITY, REFINEMENT].contains(name)).partition(|name| is_asked(name));
    let subject = match asked[..] {
        [] => return NOT_CHECKED.into(),
        [_] | [_, _] => asked.join(" or "),
        _ => format!("any of {} properties", asked.len()),
    };
    let mut stakes = String::new();
    for (stake, place) in
        AT_STAKE.into_iter().zip(["two values compete for a slot", "two servers get a lease"])
    {
        let count = outcomes.iter().filter(|it| it.exercised.contains(&stake) && it.tests(stake.1)).count();
        if is_asked(stake.1) {
            stakes += &format!(";\n            {} could fail in {}, where {place}", stake.1, grouped(count));
        }
    }
    let rest = match unasked.len() {
        0 => String::new(),
        1..=3 => format!(".\n            Not checked, as you asked: {}", unasked.join(", ")),
        many => format!(".\n            {many} other properties were {NOT_CHECKED}"),
    };
    format!("no state of the {} scopes violates {subject}{stakes}{rest}", grouped(outcomes.len()))
}

/// A line for each probe that no scope had to reach.
pub(super) fn skipped_probes(probes: &[&str]) -> String {
    probes.iter().map(|probe| format!("Skipped:    the probe '{probe}'.\n")).collect()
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
