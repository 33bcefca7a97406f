//! The models of the handlers that decide which state is right.

use model_checker::internal::{DECISIONS, Task};

#[needs::long]
#[test]
fn each_claim_holds_and_falls_to_each_of_its_variants() {
    for decision in DECISIONS {
        let correct = (decision.explore)(Task::default());
        assert!(correct.run.is_none() && correct.unreached.is_empty(), "{}: {correct:?}", decision.name);
        for &mistake in decision.mistakes {
            assert!(
                (decision.explore)(Task { mistake: Some(mistake), ..Task::default() }).run.is_some(),
                "{} survives",
                mistake.name
            );
        }
    }
}

#[test]
fn a_memory_limit_leaves_a_small_model_incomplete() {
    let stop = &false.into();
    let limits = model::search::engine::Limits {
        threads: 1,
        memory_bytes: Some(1),
        deadline: None,
        stop,
        until_broken: 0,
    };
    let explored = (DECISIONS[0].explore)(Task { limits: Some(&limits), ..Task::default() });
    assert_eq!(
        (explored.incomplete, explored.unreached),
        (Some("the search would exceed its memory limit"), vec![])
    );
}
