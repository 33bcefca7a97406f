//! The generated scopes: which combinations of features `check` explores, and which of them it cannot.
//!
//! A change of members counts as a feature, and each of its shapes has a scope of its own.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{LazyLock, Mutex};

use super::Scope;
use super::combination::{Combination, FEATURES, Feature, SHAPES, Shape};
use super::extra_bound::EXTRA_BOUNDS;

/// The generated scopes of the default check: those that find most for their time.
const DEFAULT: &str = include_str!("generated/default.txt");

/// A line for each planned scope that does not count, with the reason. `ci/model/generated.sh gaps` writes it.
const GAPS: &str = include_str!("generated/gaps.txt");

/// Triples that are too large among fixed members, and not with a swap, whose change takes the place of an update.
const SMALLER_WITH_SWAP: [&str; 4] = [
    "swap-one-doubt-flush-damaged",
    "swap-one-doubt-snapshot-parts",
    "swap-one-flush-snapshot-parts",
    "swap-one-lost-damaged-parts",
];

/// The word for a change of members among features.
const CHANGE: &str = "change";

/// Every scope with up to three features, with a feature that happens twice, or with an extra bound and a feature, and those of the default check.
pub fn planned() -> &'static [Scope] {
    static ALL: LazyLock<Vec<Scope>> = LazyLock::new(|| {
        let listed = DEFAULT
            .lines()
            .chain(SMALLER_WITH_SWAP)
            .map(|name| Combination::parse(name).expect("each is a combination"));
        scopes(
            listed
                .chain((1..=3).flat_map(of_size))
                .chain(repeated())
                .chain((0..=1).flat_map(with_extra_bound)),
        )
    });
    &ALL
}

/// Why a planned scope is not explored by `check --all`: it is `too large`, or its features `never meet` in one run.
pub fn gap(name: &str) -> Option<&'static str> {
    static ALL: LazyLock<BTreeMap<&str, &str>> =
        LazyLock::new(|| GAPS.lines().filter_map(|line| line.split_once(' ')).collect());
    ALL.get(name).copied()
}

/// The generated scopes of `check --all`, by topic.
pub fn topics() -> [(&'static str, Vec<&'static Scope>); 2] {
    let repeats = |scope: &&Scope| features(scope.name).windows(2).any(|pair| pair[0] == pair[1]);
    let (twice, once) = planned().iter().filter(|scope| gap(scope.name).is_none()).partition(repeats);
    [("Generated: features that meet in one run", once), ("Generated: features that happen twice", twice)]
}

/// The scopes that `check --deep` tries: every four features, each extra bound with two, and what is too large for `--all`.
pub fn deep() -> Vec<Scope> {
    let left = planned().iter().filter(|scope| gap(scope.name) == Some("too large"));
    scopes(
        of_size(4).chain(with_extra_bound(2)).chain(left.filter_map(|scope| Combination::parse(scope.name))),
    )
}

/// Whether the generator can make a scope of this name.
pub fn has(name: &str) -> bool {
    Combination::parse(name).is_some()
}

/// The scope of any combination, planned or not.
pub(super) fn named(name: &str) -> Option<&'static Scope> {
    static MADE: Mutex<BTreeMap<String, &Scope>> = Mutex::new(BTreeMap::new());
    let combination = Combination::parse(name)?;
    let mut made = MADE.lock().expect("no panics while held");
    Some(*made.entry(combination.name()).or_insert_with(|| Box::leak(Box::new(scope(&combination)))))
}

/// How many sets of features of one kind there are, and those that no scope covers.
#[derive(Debug)]
#[non_exhaustive]
pub struct Coverage {
    pub total: usize,
    /// Each as its features with dashes between them.
    pub uncovered: Vec<String>,
}

impl Coverage {
    /// Of all sets of so many different features, given the names of the scopes that count.
    pub fn of_size(size: usize, scopes: &[&str]) -> Self {
        Self::of(&subsets(&words(), size), scopes)
    }

    /// Of each feature twice, alone and beside each other feature.
    pub fn of_repeats(scopes: &[&str]) -> Self {
        Self::of(&doubled(&words()), scopes)
    }

    fn of(wanted: &[Vec<&str>], scopes: &[&str]) -> Self {
        let parts = |all: Vec<&'static str>| (1..=all.len()).flat_map(move |size| subsets(&all, size));
        let covered: BTreeSet<_> = scopes.iter().map(|name| features(name)).flat_map(parts).collect();
        let uncovered =
            wanted.iter().filter(|set| !covered.contains(*set)).map(|set| set.join("-")).collect();
        Self { total: wanted.len(), uncovered }
    }
}

/// The names of all features, in the order in which [`features`] has them.
fn words() -> Vec<&'static str> {
    FEATURES.iter().map(|row| row.1).chain([CHANGE]).collect()
}

/// The features of a scope, each as often as it happens; none if it is written by hand.
fn features(name: &str) -> Vec<&'static str> {
    let all =
        |it: Combination| it.words().chain(std::iter::repeat_n(CHANGE, it.shape.changes().into())).collect();
    Combination::parse(name).map(all).unwrap_or_default()
}

/// The combinations of so many different features.
fn of_size(size: usize) -> impl Iterator<Item = Combination> {
    let all = FEATURES.map(|row| row.0);
    let shaped = SHAPES.into_iter().flat_map(move |(shape, ..)| {
        subsets(&all, size - usize::from(shape.changes() > 0)).into_iter().flat_map(move |it| led(shape, it))
    });
    // Only a change makes a learner, and a swap does so with the fewest states.
    let learners = subsets(&all, size).into_iter().filter(|features| features.contains(&Feature::Learner));
    // Two leaders among three fixed members leave room for pairs at most.
    let fits =
        move |combination: &Combination| size < 3 || combination.shape != Shape::Three || !combination.rival;
    shaped.filter(fits).chain(learners.flat_map(|features| led(Shape::Swap, features)))
}

/// Each feature twice: alone in every shape, and beside each other feature on the fewest servers.
fn repeated() -> impl Iterator<Item = Combination> {
    doubled(&FEATURES.map(|row| row.0)).into_iter().flat_map(|features| {
        let learners = features.iter().filter(|&&feature| feature == Feature::Learner).count();
        let (fewest, is_alone) = ([Shape::Two, Shape::Same, Shape::Twice][learners], features.len() == 2);
        let shapes = SHAPES.into_iter().map(|row| row.0).filter(move |&shape| is_alone || shape == fewest);
        shapes.flat_map(move |shape| led(shape, features.clone()))
    })
}

/// Each extra bound with so many features, on the fewest servers. Two servers leave room for a rival.
fn with_extra_bound(size: usize) -> impl Iterator<Item = Combination> {
    let sets = subsets(&FEATURES.map(|row| row.0), size);
    let all = sets.into_iter().flat_map(|features| {
        EXTRA_BOUNDS.iter().enumerate().map(move |(at, bound)| {
            let shapes =
                if bound.needs_three { [Shape::Three, Shape::Shrink] } else { [Shape::Two, Shape::Swap] };
            let shape = shapes[usize::from(features.contains(&Feature::Learner))];
            let rival = shape == Shape::Two || features.contains(&Feature::PreVote);
            Combination { shape, rival, features: features.clone(), extra: Some(at) }
        })
    });
    all.filter(Combination::is_possible)
}

/// With one leader, and with a rival.
fn led(shape: Shape, features: Vec<Feature>) -> impl Iterator<Item = Combination> {
    let one = Combination { shape, rival: false, features, extra: None };
    [one.clone(), Combination { rival: true, ..one }].into_iter().filter(Combination::is_possible)
}

/// The scope of each different combination.
fn scopes(combinations: impl Iterator<Item = Combination>) -> Vec<Scope> {
    let mut names = BTreeSet::new();
    combinations.filter(|it| names.insert(it.name())).map(|it| scope(&it)).collect()
}

fn scope(combination: &Combination) -> Scope {
    let scope = combination.scope();
    Scope { large: DEFAULT.lines().all(|name| name != scope.name), ..scope }
}

/// Every way to take so many items, in their order.
fn subsets<T: Copy>(items: &[T], size: usize) -> Vec<Vec<T>> {
    let Some(rest) = size.checked_sub(1) else { return vec![Vec::new()] };
    let beginning =
        |at: usize| subsets(&items[at + 1..], rest).into_iter().map(move |it| [vec![items[at]], it].concat());
    (0..items.len()).flat_map(beginning).collect()
}

/// Each item twice, alone and with each other one, in their order.
fn doubled<T: Copy>(items: &[T]) -> Vec<Vec<T>> {
    let beside = subsets(items, 2)
        .into_iter()
        .flat_map(|pair| [vec![pair[0], pair[0], pair[1]], vec![pair[0], pair[1], pair[1]]]);
    items.iter().map(|&item| vec![item; 2]).chain(beside).collect()
}
