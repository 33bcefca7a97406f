//! The counts that `tables/scopes.md` publishes, and the variants that must fall.

use model::exit::Exit;
use model::scope::{self, SCOPES, Scope};
use model::search::{self, Method, Outcome, Progress, Request};
use model::tell::published::{self, Counts};
use model::tell::report;
use model::variants::Variant;

fn explore(scopes: Vec<Scope>, variant: Variant) -> Vec<Outcome> {
    let progress = Progress::new(scopes.len());
    search::run(Method::default(), &Request::new(scopes, variant, 2), &progress)
}

#[test]
fn no_two_scopes_have_one_name() {
    let scopes = scope::all();
    let mut names: Vec<_> = scopes.map(|scope| scope.name).collect();
    names.sort_unstable();
    let twice = names.windows(2).find(|pair| pair[0] == pair[1]);
    assert_eq!(twice, None);
}

#[test]
fn the_first_scope_is_the_projects_claim() {
    let Scope { servers, views, slots, updates, begun, candidates, cut, probes, .. } = SCOPES[0];
    assert_eq!((servers, views, slots, updates, begun, candidates, cut), (3, 2, 2, 2, false, None, None));
    assert!(
        probes.contains(&"the lease moves to another server") && probes.contains(&"a second slot is applied")
    );
}

#[test]
fn large_scopes_come_last() {
    assert!(SCOPES.is_sorted_by_key(|scope| scope.large));
}

#[needs::long]
#[test]
fn the_table_publishes_the_counts_of_every_scope() {
    const SMALL: usize = 100_000;
    let uncounted: Vec<_> =
        scope::table().map(|scope| scope.name).filter(|name| published::state_sets(name).is_none()).collect();
    assert_eq!(uncounted, [""; 0]);
    let published = |scope: &Scope| published::counts(scope.name).expect(scope.name);
    let small = SCOPES
        .iter()
        .filter(|scope| published::counts(scope.name).is_some_and(|counts| counts.distinct < SMALL));
    let outcomes = explore(small.cloned().collect(), Variant::Correct);
    assert!(outcomes.len() >= 3, "only {} scopes are small", outcomes.len());
    for outcome in &outcomes {
        let counted =
            Counts { transitions: outcome.transitions, distinct: outcome.distinct, depth: outcome.depth };
        assert_eq!(published(&outcome.scope), counted, "{}", outcome.scope.name);
    }
    assert_eq!(report::exit(Variant::Correct, &outcomes), Exit::Done);
}

#[test]
fn a_scope_that_misses_a_probe_fails_and_an_interrupted_one_is_no_success() {
    let forwarding = scope::named("forwarding").expect("it is a scope");
    let silent = Scope { forward: false, ..forwarding.clone() };
    let outcomes = explore(vec![silent], Variant::Correct);
    assert_eq!(report::exit(Variant::Correct, &outcomes), Exit::NotReached);

    let progress = Progress::new(1);
    progress.stop.store(true, std::sync::atomic::Ordering::Relaxed);
    let scopes = vec![scope::named("agreement").expect("it is a scope").clone()];
    let request = Request::new(scopes, Variant::Correct, 1);
    let outcomes = search::run(Method::default(), &request, &progress);
    assert_eq!(report::exit(Variant::Correct, &outcomes), Exit::Incomplete);
}
