//! The prover on a small machine: agreement alone.

use std::assert_matches;
use std::sync::atomic::AtomicBool;
use std::time::{Duration, Instant};

use model::proof::counterexample::Value;
use model::proof::obligation::{Hypotheses, Obligation, obligations};
use model::proof::query::{finite, query};
use model::proof::solver::{Answer, Budget, Kind, Solver};
use model::refinement::machine::ast::{Machine, Sort};
use model::refinement::machine::read::read;
use model::refinement::machine::sexpr::{self, Form, Position};

pub(crate) const PAXOS: &str = include_str!("prover/paxos.machine");

fn paxos() -> Machine {
    read("paxos.machine", PAXOS).unwrap_or_else(|wrong| panic!("{wrong}"))
}

/// The error for the fixture with `piece` replaced by `by`.
fn wrong(piece: &str, by: &str) -> String {
    assert_eq!(PAXOS.matches(piece).count(), 1, "the fixture must have this once: {piece}");
    let text = PAXOS.replace(piece, by);
    read("paxos.machine", &text)
        .err()
        .map_or_else(|| panic!("nothing is wrong with: {by}"), |it| it.to_string())
}

#[test]
fn every_action_must_keep_every_invariant() {
    let machine = paxos();
    let names: Vec<_> = obligations(&machine).iter().map(Obligation::name).collect();
    assert_eq!(names.len(), 5 + 4 * 5 + 1 + 1);
    for name in ["initially:closed", "vote:closed", "property:agreement", "lemma:slack"] {
        assert!(names.contains(&format!("paxos {name}")), "{name}: {names:?}");
    }
}

#[test]
fn a_query_can_be_read_by_a_person() {
    let machine = paxos();
    let all = obligations(&machine);
    let promise = all.iter().find(|it| it.name() == "paxos promise:promise-leaves").expect("it is there");
    assert_eq!(query(promise, Hypotheses::Named).text, include_str!("prover/promise-leaves.smt2"));
}

#[test]
fn a_finite_instance_has_no_quantifiers_and_asks_for_every_value() {
    let machine = paxos();
    for obligation in obligations(&machine).iter().filter(|it| it.action() != "lemma") {
        let query = finite(obligation, &[3, 2, 2, 3, 1]);
        assert!(!query.text.contains("(forall") && !query.text.contains("(exists"), "{}", obligation.name());
        assert!(query.asked.len() > 50, "{}", obligation.name());
    }
}

#[test]
fn what_is_wrong_with_a_machine_is_told_with_its_place() {
    let cases = [
        (
            "(not (left n v)))\n  (guard proposed",
            "(not (lft n v)))\n  (guard proposed",
            "nothing above is called 'lft'",
        ),
        ("(not (voted n i u x))", "(not (voted n u x))", "voted takes 4 arguments (server slot view value)"),
        ("(below u v) (not (= x y))", "(below u v) (not (= x u))", "expected sort value, found sort view"),
        (
            "(proposed i v x))\n  (set voted",
            "(proposed_next i v x))\n  (set voted",
            "a term can read only the state before",
        ),
        (
            "(set voted ((m server)",
            "(set member ((m server)",
            "only a name that an earlier 'state' declares can be set",
        ),
        (
            "(set chosen ((j slot) (u view)",
            "(set chosen ((u view) (j slot)",
            "chosen is over (slot view value)",
        ),
        ("(sort slot \"a", "(sort view \"a", "'view' is already declared"),
        ("(invariant one-value", "(invariant promise", "an earlier action is already called 'promise'"),
        ("(invariant closed", "(invariant one-value", "'one-value' is already declared"),
        ("(guard promised", "(guard first", "'first' is already declared"),
        ("(state left", "(state forall", "reserved by the solver"),
        ("(state left", "(state left_next", "reserved for the prover"),
        (
            "(sort slot \"a place in the log\")",
            "(sort slot)",
            "this form is written (sort NAME \"what it is\")",
        ),
        ("(by one-value votes-proposed chosen-voted closed)", "(by many-values)", "no such invariant"),
        (
            "(by one-value votes-proposed chosen-voted closed)",
            "(since closed)",
            "write (by INVARIANT ...) here",
        ),
        ("(lemma slack", "(theorem slack", "unknown form 'theorem'"),
        ("(forall ((q quorum) (r quorum))", "(forall ((q quorum) (r qorum))", "expected a sort"),
        (
            "(exists ((n server)) (and (member n q) (member n r)))",
            "(exists ((q server)) (member q r))",
            "'q' is already in use here",
        ),
        ("(not (below v v))", "(left v v)", "nothing above is called 'left'"),
        ("(< 0 l)", "(< 0 slot)", "nothing above is called 'slot'"),
        ("(<= (* l rate) g)", "(* l rate)", "expected sort Bool, found sort Real"),
        ("(machine paxos", "(sort machines \"\") (machine paxos", "a file begins with (machine NAME"),
    ];
    for (piece, by, told) in cases {
        let message = wrong(piece, by);
        assert!(message.contains(told), "{by}: {message}");
        let line = PAXOS[..PAXOS.find(piece).expect("it is there")].lines().count();
        let told: usize =
            message.split(':').nth(1).and_then(|line| line.parse().ok()).expect("it has a line");
        assert!((line..line + 3).contains(&told), "line {line}: {message}");
    }
}

#[test]
fn an_axiom_is_about_what_never_changes() {
    let late = format!("{PAXOS}\n(axiom late \"\" (forall ((n server) (v view)) (left n v)))");
    let told = read("paxos.machine", &late).expect_err("it is about state").to_string();
    assert!(told.contains("only rigid functions are allowed here, but left is state"), "{told}");
}

#[test]
fn an_invariant_names_what_its_proof_takes_for_granted() {
    let machine = paxos();
    let all = obligations(&machine);
    let count =
        |name: &str, which| all.iter().find(|it| it.name() == name).map(|it| it.hypotheses(which).len());
    assert_eq!(count("paxos vote:votes-proposed", Hypotheses::Named), Some(1));
    assert_eq!(count("paxos vote:closed", Hypotheses::Named), Some(4));
    assert_eq!(count("paxos property:agreement", Hypotheses::Named), Some(4));
    assert_eq!(count("paxos vote:closed", Hypotheses::All), Some(5));
    assert_eq!(count("paxos initially:closed", Hypotheses::All), Some(0));
}

#[test]
fn forms_have_their_places_and_comments_are_left_out() {
    let forms = sexpr::read("; first\n(a \"say \"\"b\"\"\" ; second\n  (c))\n").expect("it is well-formed");
    let list = forms[0].list().expect("it is a list");
    assert_eq!((list[0].atom(), list[1].text()), (Some("a"), Some("say \"b\"")));
    let inner = &list[2];
    assert_eq!((inner.at, inner.list().map(<[Form]>::len)), (Position { line: 3, column: 3 }, Some(1)));
}

#[test]
fn what_is_not_closed_is_told_where_it_was_opened() {
    for (text, line, column) in [("(a\n (b", 2, 2), ("(a)\n)", 2, 1), ("(a \"b)", 1, 4)] {
        let (at, message) = sexpr::read(text).expect_err(text);
        assert_eq!(at, Position { line, column }, "{text}: {message}");
    }
}

#[test]
fn numbers_are_read_as_either_solver_writes_them() {
    for (text, wanted) in [
        ("3", "3"),
        ("2.50", "25/10"),
        ("(- 3.0)", "-3"),
        ("(/ 1.0 2.0)", "1/2"),
        ("(/ (- 1) 3)", "-1/3"),
        ("(- (/ 4 2))", "-2"),
    ] {
        let form = &sexpr::read(text).expect(text)[0];
        assert_eq!(Value::read(Sort::Real, form).map(|it| it.to_string()).as_deref(), Some(wanted), "{text}");
    }
    assert_eq!(Value::read(Sort::Bool, &sexpr::read("maybe").expect("it is a form")[0]), None);
}

fn solver() -> Solver {
    Solver { kind: Kind::Z3, program: "z3".into() }
}

#[test]
fn what_a_solver_says_is_told_apart() {
    assert_matches!(solver().understand("unsat\n(error \"no model\")\n"), Answer::Unsat);
    let Answer::Sat(values) = solver().understand("sat\n((n server_0)\n (v view_1))\n") else { panic!() };
    assert_eq!(values[0].list().map(<[Form]>::len), Some(2));
    for (said, told) in [("unknown\n", "gave up"), ("(error \"line 3\")\nunsat\n", "line 3"), ("", "says")] {
        let Answer::Unknown(why) = solver().understand(said) else { panic!("{said}") };
        assert!(why.contains(told), "{why}");
    }
}

#[test]
fn a_program_that_is_not_there_is_no_answer() {
    let stop = AtomicBool::new(false);
    let budget = Budget { until: Instant::now() + Duration::from_secs(9), stop: &stop };
    let solver = Solver { kind: Kind::Z3, program: "/nowhere/z3".into() };
    let Answer::Unknown(why) = solver.ask("(check-sat)", false, budget) else { panic!() };
    assert!(why.contains("cannot start /nowhere/z3"), "{why}");
}

#[test]
fn no_solver_is_started_after_an_interrupt() {
    let stop = AtomicBool::new(true);
    let budget = Budget { until: Instant::now() + Duration::from_secs(9), stop: &stop };
    // An attempt to start this one would be reported.
    let solver = Solver { kind: Kind::Z3, program: "/nowhere/z3".into() };
    assert_eq!(solver.ask_all("(check-sat)", budget), Err("interrupted".into()));
}
