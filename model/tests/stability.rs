//! The sampled runs that spare one quorum, and actions that must never happen.

use std::process::Command;
use std::sync::atomic::AtomicBool;

use model::exit::Exit;
use model::proof::necessity::Necessity;
use model::proof::solver::{Kind, Solver};
use model::refinement::machine::read::read;

pub(crate) fn model(line: &str) -> (Option<i32>, String) {
    let output = Command::new(env!("CARGO_BIN_EXE_model")).args(line.split_whitespace()).output().unwrap();
    (output.status.code(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

fn timely(options: &str) -> (Option<i32>, String) {
    model(&format!("simulate --timely-quorum --seed 7 {options}"))
}

#[test]
fn a_timely_quorum_keeps_its_leader_through_changes_of_view() {
    let (code, said) = timely("--walks 30 --json");
    let report: serde_json::Value = serde_json::from_str(said.lines().next().unwrap()).unwrap();
    assert_eq!((code, report["walks"].as_u64()), (Some(0), Some(30)), "{said}");
    assert!(report["view_changes"].as_u64() > Some(20), "{said}");
}

#[test]
fn timely_runs_tell_how_a_leader_is_unseated_and_their_command_repeats_the_run() {
    for variant in ["second-refusal-unseats", "doubt-unseats", "thesis-refusal-quits"] {
        let (code, said) = timely(&format!("--walks 200 --skip refinement --variant {variant}"));
        assert!(code == Some(10) && said.contains("has become a follower"), "{variant}: {said}");
        let again = said.lines().find_map(|line| Some(&line[line.find("simulate --timely")?..])).unwrap();
        assert_eq!(model(again.trim_end_matches("--json")), (code, said.clone()));
    }
}

#[test]
fn the_stability_machine_refuses_a_view_without_quiet_time_before_any_harm() {
    let refuses = |first| {
        let (_, said) = timely(&format!("--first {first} --walks 1 --variant second-refusal-unseats"));
        said.contains("differs from spec/proof/stability.machine")
    };
    assert!((0..30).any(refuses));
}

#[test]
fn timely_runs_refuse_a_variant_that_they_cannot_follow() {
    let (code, said) = timely("--variant reads-dropped");
    assert!(code == Some(2) && said.contains("leave out --timely-quorum"), "{said}");
}

#[needs::program("z3")]
#[test]
fn a_never_action_that_can_happen_fails_the_proof_and_the_check_of_necessity() {
    for (below, proof, necessity) in [(0, 0, Exit::Done), (5, 10, Exit::Survived)] {
        let text = format!(
            r#"(machine count "counts") (state n () Int "the count") (initially zero (= n 0))
               (action add () "adds" (set n () (+ n 1)))
               (invariant natural "not negative" (<= 0 n))
               (never undo ((by-how-much Int)) "subtracts" (by natural) (guard low "low" (< n {below})) (set n () (- n by-how-much)))"#
        );
        let file = format!("{}/never-{below}.machine", env!("CARGO_TARGET_TMPDIR"));
        std::fs::write(&file, &text).unwrap();
        let proved = Command::new(env!("CARGO_BIN_EXE_model"))
            .args(["prove", "--only", "property:undo", "--machine", &file])
            .output();
        assert_eq!(proved.unwrap().status.code(), Some(proof));
        let machines = [read(&file, &text).unwrap_or_else(|wrong| panic!("{wrong}"))];
        let found =
            Necessity::of(&machines, &Solver::find(Kind::Z3).unwrap(), 1, &AtomicBool::new(false)).unwrap();
        assert_eq!(found.exit(), necessity, "{}", found.text());
    }
}
