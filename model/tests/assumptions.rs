//! What the search assumes of the handlers is audited. The cases that need changed handlers are in `ci/model/planted-handlers`.

use std::collections::HashSet;
use std::mem::discriminant;

use model::exit::Exit;
use model::scope::{self, Reductions, Scope, generated};
use model::search::{self, Engine, Outcome, Progress, Request, reachable};
use model::state::quorums::disjoint_quorums;
use model::step::Input;
use model::system::branch_coverage::{branches, message_kinds};
use model::system::{Action, System};
use model::tell::{report, why};
use model::variants::{self, Variant};
use spec::{Membership, ServerId};

use crate::ask::ENGINES;
use crate::command::printed;
use crate::probes::scope;

fn explore(engine: Engine, scope: &Scope, variant: Variant) -> Outcome {
    let request = Request { all: true, ..Request::new(vec![scope.clone()], variant, 1) };
    search::explore(engine.into(), &request, 0, &Progress::new(1))
}

#[test]
fn every_engine_finds_the_run_to_a_panic_and_to_an_unequal_batch() {
    for (name, words) in
        [("late-prepare-asserted", "views only rise"), ("batch-cut-short", "three reads in one batch")]
    {
        let variant = variants::find(name).unwrap();
        for engine in ENGINES {
            let outcome = explore(
                engine,
                &variants::apply(Some(variant), scope::named(variant.scope).unwrap()),
                variant.variant,
            );
            let runs: Vec<_> = outcome.verdicts.iter().filter_map(|it| it.counterexample.as_ref()).collect();
            assert_eq!(
                runs.iter().map(|run| run.property).collect::<Vec<_>>(),
                [variant.violates.unwrap()],
                "{engine:?}"
            );
            assert!(why::reason(runs[0]).contains(words), "{}", why::reason(runs[0]));
        }
    }
}

#[test]
fn a_panic_is_no_pass_even_if_its_property_is_skipped() {
    let said = printed(
        &["check", "--variant=late-prepare-asserted", "--only=agreement", "--engine=reduced"],
        Exit::Incomplete,
    );
    assert!(said.contains("views only rise"), "{said}");
}

#[test]
fn symmetry_is_given_up_just_where_servers_or_updates_differ() {
    let alike = Scope { slots: 1, views: 1, ..Scope::custom() };
    let cut = Scope { cut: Some([(0, 1); 3]), ..alike.clone() };
    // Updates that wait for an election are proposed in the order of their sessions.
    let waiting = Scope { servers: 2, slots: 2, forward: true, ..alike.clone() };
    for (scope, expected) in [(alike, (false, false)), (cut, (true, false)), (waiting, (false, true))] {
        for engine in ENGINES {
            let outcome = explore(engine, &scope, Variant::Correct);
            let limits = outcome.scope.limits;
            assert!(outcome.complete() && outcome.holds());
            assert_eq!((limits.distinct_servers, limits.distinct_updates), expected, "{engine:?}");
            assert_eq!(report::symmetry(&[outcome]).contains("without symmetry"), expected != (false, false));
        }
    }
}

#[test]
fn updates_and_changes_reach_a_server_in_every_role() {
    let scope = scope("begun=false; forward=true; change=[1,1]");
    let mut given = HashSet::new();
    reachable(&System::new(&scope, Variant::Correct, Reductions::ON), &mut |before, action, _| {
        if let Action::At(server, input @ (Input::Submit(_) | Input::Change(_))) = action {
            given.insert((
                discriminant(&input),
                discriminant(before.servers()[usize::from(server.0)].replica.role()),
            ));
        }
    });
    assert_eq!(given.len(), 2 * 3);
}

#[test]
fn the_default_check_names_a_kind_of_message_that_no_scope_delivered() {
    let listed = |kind: &&str| branches().any(|(of, what)| of == *kind && what != "delivered");
    assert!(message_kinds().len() == 21 && message_kinds().iter().all(listed), "{:?}", message_kinds());
    let tiny = Scope { servers: 1, views: 1, slots: 0, updates: 0, ..Scope::custom() };
    let default = scope::table().chain(generated::planned()).filter(|scope| !scope.large);
    let exercised: std::collections::BTreeSet<_> = branches().filter(|(of, _)| *of != "Release").collect();
    let passed = |scope: &Scope| Outcome {
        scope: scope.clone(),
        exercised: exercised.clone(),
        ..explore(Engine::Reduced, &tiny, Variant::Correct)
    };
    let outcomes: Vec<_> = default.map(passed).collect();
    assert_eq!(
        Vec::from_iter(report::missed(Variant::Correct, &outcomes).map(|(kind, _)| kind)),
        ["Release"]
    );
    assert_eq!(report::exit(Variant::Correct, &outcomes), Exit::NotReached);
}

#[test]
fn quorums_that_do_not_intersect_are_named() {
    let servers = |ids: std::ops::Range<u8>| ids.map(ServerId).collect();
    let of_four =
        |phase1_quorum| Membership { phase1_quorum, phase2_quorum: 2, ..Membership::of(servers(0..4)) };
    assert_eq!(disjoint_quorums(&of_four(3)), None);
    assert_eq!(disjoint_quorums(&of_four(2)), Some((servers(0..2), servers(2..4))));
}
