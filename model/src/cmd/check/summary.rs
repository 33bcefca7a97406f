//! The verdict below the table of topics, and what a check of generated scopes has left uncovered.

use model::properties::{PROPERTIES, RECOVERABILITY, REFINEMENT, is_skipped};
use model::scope::Scope;
use model::scope::generated::{self, Coverage};
use model::search::Outcome;
use model::system::stakes::AT_STAKE;
use model::tell::report::{self, grouped, sentence};
use model::tell::violations::called;

/// The verdict of a check of the table that has found no violation: the answer, and then how far it reaches. stateright's checker has
/// explored `by_stateright` of the scopes.
pub(super) fn verdict(outcomes: &[Outcome], by_stateright: usize) -> String {
    let is_asked = |property: &&str| outcomes.iter().all(|outcome| !is_skipped(&outcome.scope, property));
    let (asked, unasked): (Vec<_>, Vec<_>) =
        PROPERTIES.iter().map(|property| property.name).partition(is_asked);
    let (central, others): (Vec<_>, Vec<_>) =
        asked.into_iter().partition(|name| AT_STAKE.iter().any(|stake| stake.1 == *name));
    let mut more = further(&others, outcomes);
    let (first, is_one) = match central.len() {
        0 => (std::mem::take(&mut more).join(", and "), others.len() == 1),
        count => (central.join(" and "), count == 1),
    };
    let unbounded = outcomes.iter().filter(|it| !it.scope.bounds_clocks()).count();
    let (scopes, verb) = (grouped(outcomes.len() - unbounded), if is_one { "holds" } else { "hold" });
    let mut text = format!("\n{}\n", sentence(&format!("{first} {verb} in every state of {scopes} scopes")));
    text += &line("Bounds", &bounds(&central, outcomes));
    if !more.is_empty() {
        text += &line("Also hold", &format!("{}.", more.join("; ")));
    }
    if unbounded > 0 && ["agreement", "reads"].iter().all(is_asked) {
        let clocks = "whose clocks stand still or run at any rate";
        text += &line(
            "Any clocks",
            &format!(
                "without lease reads, agreement holds and reads are fresh in {unbounded} more scopes, {clocks}."
            ),
        );
    }
    let search = match by_stateright {
        0 => "Leasehold's own search explored all scopes.".into(),
        all if all == outcomes.len() => {
            "stateright searched all scopes, over Leasehold's sets of states.".into()
        }
        some => format!(
            "stateright searched {some} scopes, over Leasehold's sets of states, and Leasehold's faster search the others."
        ),
    };
    text += &line("Search", &search);
    text + &match unasked.len() {
        0 => String::new(),
        1..=3 => line(
            "Skipped",
            &format!("{}, as you asked.", unasked.into_iter().map(called).collect::<Vec<_>>().join(", ")),
        ),
        many => line("Skipped", &format!("{many} properties, as you asked.")),
    }
}

/// The properties beside the central two.
fn further(asked: &[&str], outcomes: &[Outcome]) -> Vec<String> {
    let safety: Vec<_> =
        asked.iter().copied().filter(|name| ![RECOVERABILITY, REFINEMENT].contains(name)).collect();
    let with_progress = grouped(outcomes.iter().filter(|outcome| outcome.tests(RECOVERABILITY)).count());
    let safety = match safety.len() {
        0 => None,
        1 | 2 => Some(safety.join(" and ")),
        many => Some(format!("{many} other invariants")),
    };
    let refinement = asked.contains(&REFINEMENT).then(|| "refinement of the proved protocol".into());
    let progress = asked
        .contains(&RECOVERABILITY)
        .then(|| format!("progress (a healthy quorum can finish its work) in {with_progress} scopes"));
    [safety, refinement, progress].into_iter().flatten().collect()
}

/// How small the scopes are, and in how many of them each of these central properties was at stake.
fn bounds(central: &[&str], outcomes: &[Outcome]) -> String {
    let most = |bound: fn(&Scope) -> u8| outcomes.iter().map(|it| bound(&it.scope)).max().unwrap_or(0);
    let tested = AT_STAKE.into_iter().filter(|stake| central.contains(&stake.1)).map(|stake| {
        let count = outcomes.iter().filter(|it| it.exercised.contains(&stake) && it.tests(stake.1)).count();
        (grouped(count), stake.1)
    });
    let stakes = match &tested.collect::<Vec<_>>()[..] {
        [] => String::new(),
        [(count, only)] => format!(" {count} scopes put {only} to the test."),
        [(count, first), (others, second), ..] => {
            format!(" {count} scopes put {first} to the test, and {others} {second}.")
        }
    };
    format!(
        "scopes are small, with at most {} servers, {} views and {} slots.{stakes}",
        most(|it| it.servers),
        most(|it| it.views),
        most(|it| it.slots),
    )
}

/// A labelled line of the verdict, wrapped to 80 columns.
pub(super) fn line(label: &str, text: &str) -> String {
    const INDENT: usize = 12;
    const WIDTH: usize = 80;
    let mut lines = vec![format!("{:1$}", format!("{label}:"), INDENT - 1)];
    for word in text.split(' ') {
        if lines.last().is_some_and(|last| last.len() + 1 + word.len() > WIDTH) {
            lines.push(" ".repeat(INDENT - 1));
        }
        lines.last_mut().expect("there is one").extend([" ", word]);
    }
    lines.join("\n") + "\n"
}

/// A line for each probe that no scope had to reach.
pub(super) fn skipped_probes(probes: &[&str]) -> String {
    probes.iter().map(|probe| format!("Skipped:    the probe '{probe}'.\n")).collect()
}

/// What `check --all` has covered.
pub(super) fn triples(outcomes: &[Outcome]) -> String {
    let gaps = generated::planned().iter().filter(|scope| generated::gap(scope.name).is_some());
    format!(
        "Covered:    {} combinations of three features, and {} with one feature twice.\n            \
         With three voters: {} combinations.\n\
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
        "Covered:    {} combinations of four features.\n\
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
