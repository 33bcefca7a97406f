//! The models of the handlers that decide which state is right.

use model_checker::integrity::{DECISIONS, Task};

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

#[needs::long]
#[test]
fn no_claim_of_progress_is_checked_once_progress_is_skipped() {
    for (variant, is_stuck) in
        [("hung-leader-stays", true), ("trimmed-as-executed", true), ("origin-ignored", false)]
    {
        let mut all = DECISIONS.iter().flat_map(|model| model.mistakes.iter().map(move |it| (model, *it)));
        let (model, mistake) = all.find(|(_, it)| it.name == variant).unwrap();
        let found = [false, true].map(|skips_progress| {
            (model.explore)(Task { mistake: Some(mistake), skips_progress, ..Task::default() })
                .run
                .map(|it| it.is_stuck)
        });
        assert_eq!(found, [Some(is_stuck), (!is_stuck).then_some(false)], "{variant}");
    }
}
