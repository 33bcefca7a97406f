//! The models of the handlers that decide which state is right.

use model_checker::internal::DECISIONS;

#[test]
fn each_claim_holds_and_falls_to_each_of_its_variants() {
    for decision in DECISIONS {
        let correct = (decision.explore)(None);
        assert!(correct.run.is_none() && correct.unreached.is_empty(), "{}: {correct:?}", decision.name);
        for &mistake in decision.mistakes {
            assert!((decision.explore)(Some(mistake)).run.is_some(), "{} survives", mistake.name);
        }
    }
}
