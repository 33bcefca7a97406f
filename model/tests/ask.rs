//! Users' own questions: closures, chosen properties, runs to probes, and runs as data.

use std::time::Duration;

use model::ask::{Ask, State};
use model::exit::Exit;
use model::scope::{self, Scope};
use model::search::Engine;
use model::state::MessageRef;
use model::step::Input;
use serde_json::{Value, json};
use spec::{Message, Role, View};

use crate::command::{directory, json, printed, refused, text};

pub(crate) const ENGINES: [Engine; 4] =
    [Engine::Reduced, Engine::Plain, Engine::Stateright, Engine::StaterightSets];

fn leads(state: State<'_>, server: usize) -> bool {
    matches!(state.servers()[server].replica.role(), Role::Leading(_))
}

#[test]
fn every_engine_answers_always_and_sometimes_with_a_shortest_run() {
    for engine in ENGINES {
        let ask = Ask::new(&Scope { slots: 0, updates: 0, ..Scope::custom() }).engine(engine);
        let answers = [
            ask.always("three servers", |state| state.servers().len() == 3),
            ask.always("one leader", |state| !(leads(state, 0) && leads(state, 1))),
            ask.sometimes("the last server leads", |state| leads(state, 2)),
            ask.sometimes("all promise", |state| {
                state.servers().iter().all(|it| it.durable.promised > View::NONE)
            }),
            ask.sometimes("a value is chosen", |state| !state.ghost().chosen.is_empty()),
            ask.always("never", |_| false),
        ];
        let found = answers.map(Result::unwrap).map(|it| (it.holds, it.run.map(|run| run.steps())));
        let expected = [
            (true, None),
            (false, Some(10)),
            (true, Some(5)),
            (true, Some(4)),
            (false, None),
            (false, Some(0)),
        ];
        assert_eq!(found, expected, "{engine:?}");
    }
}

#[test]
fn every_engine_checks_invariants_of_steps_and_of_messages() {
    let is_prepare = |sent: &MessageRef| matches!(sent.message, Message::Prepare { .. });
    for engine in ENGINES {
        let ask = Ask::new(&Scope { servers: 2, slots: 0, updates: 0, ..Scope::custom() }).engine(engine);
        let answers = [
            ask.every_step("rises", |it| it.before().durable.promised <= it.after().durable.promised),
            ask.every_step("stays", |it| it.before().durable.promised == it.after().durable.promised),
            ask.every_step("silent", |it| it.input() != Input::Elect || it.sent().is_empty()),
            ask.always_with_messages("asked", move |_, sent| sent.is_empty() || sent.iter().any(is_prepare)),
            // Only a search that keeps different networks apart sees a state without some message.
            ask.always_with_messages("answered", move |_, sent| {
                sent.is_empty() || !sent.iter().all(is_prepare)
            }),
        ];
        let found = answers.map(|it| it.unwrap().run.map(|run| run.steps()));
        assert_eq!(found, [None, Some(2), Some(1), None, Some(1)], "{engine:?}");
    }
}

#[test]
fn a_question_that_is_cut_short_or_has_invalid_bounds_gets_no_answer() {
    for engine in ENGINES {
        let ask = Ask::new(scope::named("agreement").unwrap()).engine(engine).time_limit(Duration::ZERO);
        assert!(ask.always("true", |_| true).err().unwrap().to_string().contains("its time was up"));
    }
    let error = Ask::new(&Scope { servers: 9, ..Scope::custom() }).sometimes("true", |_| true).err().unwrap();
    assert!(error.to_string().contains("servers must be 1 to 5"), "{error}");
}

#[test]
fn only_and_skip_choose_the_properties_and_the_verdict_claims_no_others() {
    let report = json(
        &["check", "evicted", "--only", "agreement,at-most-once", "--skip=agreement", "--json"],
        Exit::Done,
    );
    let checked = report["scopes"][0]["properties"].as_array().unwrap();
    assert_eq!((checked.len(), &checked[0]["name"]), (1, &json!("at most once")));
    let said = printed(&["check", "evicted", "--skip", "progress,validity"], Exit::Done);
    assert!(said.contains("as you asked: validity.") && said.contains("Progress:   not checked"), "{said}");
    printed(
        &["check", "--variant", "promises-below", "--only", "agreement", "--engine=reduced"],
        Exit::Survived,
    );
    assert!(refused(&["check", "--only", "agrement"]).contains("did you mean 'agreement'"));
    assert!(
        refused(&["check", "evicted", "--only", "lease exclusivity"]).contains("can fail in scope evicted")
    );
}

#[test]
fn the_run_to_each_probe_of_a_scope_is_told_and_replays() {
    let file = directory("reach").join("run.json");
    for scope in ["lease-rounds", "evicted", "two-rival-read"] {
        for probe in scope::named(scope).unwrap().probes {
            let said = printed(&["check", scope, "--reach", probe, "--save", text(&file)], Exit::Done);
            assert!(said.contains(&format!("'{probe}' is reached")), "{said}");
            assert!(printed(&["replay", text(&file)], Exit::Done).contains("Every property holds"));
        }
    }
    printed(&["check", "evicted", "--reach", "a lease is acquired"], Exit::NotReached);
    assert!(refused(&["check", "--reach", "lease is acquired"]).contains("did you mean"));
}

#[test]
fn a_passing_walk_is_saved_and_its_states_come_as_itf() {
    let file = directory("walk").join("walk.json");
    printed(
        &["simulate", "--scope=agreement", "--seed=7", "--walks=1", "--steps=9", "--save", text(&file)],
        Exit::Done,
    );
    let trace: Value = serde_json::from_str(&printed(&["replay", text(&file), "--itf"], Exit::Done)).unwrap();
    let states = trace["states"].as_array().unwrap();
    let steps = model::tell::saved::Saved::read(&file).unwrap().steps.len();
    assert!((1..=9).contains(&steps), "{steps}");
    assert_eq!((states.len(), states[0]["servers"].as_array().unwrap().len()), (steps + 1, 3));
    let replica = &states[0]["servers"][1]["replica"];
    assert_eq!(replica["role"], json!({"tag": "Follower", "value": {"#tup": []}}));
    assert_eq!(replica["epoch"]["membership"]["voters"]["#set"][2], json!({"#bigint": "2"}));
    assert_ne!(states[0]["servers"], states[steps]["servers"]);
}
