//! Paths and names of the first release (4d49e32) keep working. `docs/upgrade.md` accounts for those that are not here.
#![allow(deprecated)]

use model::check::{Engine, Progress, Request, run};
use model::system::{Reductions, System};
use model::{scope, variant};
use stateright::{Checker, Model};

/// Compiles only while each of these imports does. Each has a scope of its own, because names repeat.
macro_rules! still_there {
    ($($($module:ident::)+{$($name:ident),+};)+) => {$(
        #[allow(unused_imports)]
        const _: () = { use $($module::)+{$($name),+}; };
    )+};
}

still_there! {
    model::arms::{Coverage};
    model::arms::watched::{Watched};
    model::check::{Counterexample, Engine, Outcome, Progress, Request, Verdict, explore, run};
    model::diagram::{svg, titled};
    model::difference::{Change, NETWORK, between};
    model::engine::{End, Found, Limits, Path, Progress, Space, search};
    model::engine::level::{CHUNK, Chunk, Filling, Level, Link, Links};
    model::engine::profile::{Part, Profile, profile};
    model::engine::table::{Table};
    model::exit::{Exit, Failure};
    model::explore::{Error};
    model::html::{Cell, escaped, markdown, page, scrolling, table, utc};
    model::intern::{Entry, Interned, Interner, content_hash};
    model::mutation::{Trial, exit, json, run, scopes};
    model::observe::{Observer, refused, shows};
    model::page::{Checked, check, counterexample, proof, variants};
    model::passing::{Passing, Stray};
    model::probes::{PROBES, Probe, Witness, mask};
    model::proof::{SOURCES, machines};
    model::proof::ast::{Action, Declared, Definition, Machine, Node, Operator, Quantifier, Set, Sort,
        Statement, Symbol, Term, Variable};
    model::proof::counterexample::{Counterexample, Value};
    model::proof::necessity::{Necessity, Need, needs};
    model::proof::obligation::{Goal, Hypotheses, Obligation, obligations};
    model::proof::prove::{Finding, INSTANCES, Outcome, Progress, Settings, Verdict, parallel, prove, refute,
        sizes};
    model::proof::query::{Asked, Query, fewer, finite, query, step, together};
    model::proof::read::{read};
    model::proof::report::{Proved, list};
    model::proof::select::{names, parts, selected, without};
    model::proof::sexpr::{Content, Form, Position, Unread, Wrong, read};
    model::proof::smt::{Sizes, Smt, Writer, combinations};
    model::proof::solver::{Answer, Kind, Patience, Solver, missing};
    model::proof::without::{Part};
    model::proof::words::{words};
    model::properties::{Facts, PROPERTIES, RECOVERABILITY, REFINEMENT, Rule, Seen};
    model::recovery::{Amiss, Recovery, Stuck};
    model::reduction::{Says, dead, receiver_says, sender_says};
    model::refinement::{Guard, Machine, Meaning, Outside, Refused, Verdict, Whole};
    model::refinement::abstraction::{Step, floor, leading, view_of};
    model::refinement::act::{Act, Taken, When};
    model::refinement::exercise::{WALKED, idle_guards, idle_without, walk};
    model::refinement::global::{Whole};
    model::refinement::guards::{Guard, Outside, Refused};
    model::refinement::history::{History, Run};
    model::refinement::interpret::{Rigid, Says, Structure, Value};
    model::replay::{Refused, Replay, Run, perform, replay};
    model::report::{again, conclusion, counterexample, exercised, exit, grouped, json, missed, sentence,
        text};
    model::saved::{Act, Error, FORMAT, SCHEMA, Saved, SavedScope, SavedStep};
    model::scope::{Astray, CLOCKS, Clocks, DEEP_SCOPES, ONE_PACE, RESTART_CLOCKS, SCOPES, SERVERS_MAX,
        SHORT_CLOCKS, Scope, UPDATES_MAX, named};
    model::simulate::{Batch, Plan, Walk, minimise, walk, wide};
    model::state::{Broken, Choice, Envelope, FactsRef, Ghost, GhostRef, Held, Kept, MESSAGES_MAX, MessageRef,
        MessageSet, NOW, Node, NodeRef, State, Value, WORDS, letter, ones};
    model::step::{Event, Input, Local, Stepper, timer_bit};
    model::system::{Action, Reductions, System};
    model::tlc::{REPLACEMENTS, Replacement, SCOPES, SHARED, Shared, configuration, constants, has_property,
        invariant, replacement, shared};
    model::tlc::compare::{Difference, Projected, project};
    model::tlc::projection::{OBSERVED, Projection};
    model::tlc::value::{Value, read_state};
    model::variant::{Description, Variant, all, named};
    model::variant::scopes::{VARIANT_SCOPES};
    model::variant::table::{markdown};
    model::why::{Steps, why};
    model::words::{act, action, at_server, command, members, message, record_words, servers, step,
        the_servers};
}

#[test]
fn scopes_answer_to_their_old_names() {
    for (old, new) in [("astray", "out-of-bound"), ("deep-astray", "deep-out-of-bound")] {
        assert_eq!(scope::named(old).map(|scope| scope.name), Some(new));
    }
}

#[test]
fn a_check_by_the_old_paths_finds_a_counterexample() {
    let broken = variant::named("quorum-half").unwrap();
    let request = Request::new(model::mutation::scopes(&[broken]), broken.variant, 1);
    assert_eq!(Engine::default(), Engine::Own);
    let outcomes = run(&request, &Progress::new(1));
    assert!(outcomes.iter().flat_map(|outcome| &outcome.verdicts).any(|verdict| !verdict.holds()));
}

#[test]
fn a_system_is_still_a_model_for_stateright() {
    let broken = variant::named("quorum-half").unwrap();
    let system = System::new(scope::named(broken.scope).unwrap(), broken.variant, Reductions::ON);
    let checked = system.checker().finish_when(stateright::HasDiscoveries::Any).spawn_bfs().join();
    assert!(!checked.discoveries().is_empty());
}

#[test]
fn a_message_set_still_has_its_bitmap_of_eight_words() {
    let system = System::new(scope::named("agreement").unwrap(), variant::Variant::Correct, Reductions::ON);
    let states = system.next_states(&system.initial_state());
    let state = states.iter().find(|state| state.messages.indices().count() > 1).unwrap();
    let last = state.messages.indices().max().unwrap();
    let sent = states.iter().flat_map(|state| system.in_flight(state));
    let by_index: std::collections::BTreeMap<_, _> = sent.map(|message| (message.0.index, message)).collect();
    let messages: Vec<_> = (0..=last).map(|index| by_index[&index]).collect();
    let bits: [u64; 8] = *state.messages.bits();
    assert!(model::state::MessageSet::of(bits, &messages) == state.messages);
}
