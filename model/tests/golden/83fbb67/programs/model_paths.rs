// Every public item of `model` in a release, used once. Written by `ci/release/releases.sh record`; never edit it.

use model::{PaxosModel};
use model::check::{Engine, Method};
use model::difference::{Change, NETWORK};
use model::exit::{Exit, Failure};
use model::explore::{Behind, Explored};
use model::explore::server::{Pages, World};
use model::groups::{Found, Told};
use model::groups::merging::{Entry, Executor};
use model::groups::shards::{Group, Journey, Work};
use model::html::{Cell};
use model::machine::ast::{Machine, Sort, Statement, Term, Variable};
use model::machine::sexpr::{Form};
use model::machine::without::{Part};
use model::mutation::{Trial};
use model::page::{Checked};
use model::passing::{ClockFault};
use model::paxos_model::{Holds};
use model::proof::necessity::{Necessity, Need};
use model::proof::obligation::{Goal, Hypotheses, Obligation};
use model::proof::prove::{Finding, INSTANCES, Settings};
use model::proof::query::{Query};
use model::proof::report::{Proved};
use model::proof::smt::{Sizes, Smt, Writer};
use model::proof::solver::{Answer, Budget, Kind, Solver};
use model::recovery::{RecoveryTimes};
use model::replay::{Replay, Run};
use model::report::{Table};
use model::saved::{Act, EVERY_PROPERTY, FORMAT, SCHEMA, Saved, SavedScope, SavedStep};
use model::scope::{Reductions};
use model::simulate::{Batch, Plan, Walk};
use model::state::{Envelope, Ghost, Kept, Node};
use model::tell::published::{Counts};
use model::tell::tour::{STOPS, Stop};
use model::tlc::{REPLACEMENTS, Replacement, SHARED, Shared};
use model::tlc::compare::{Difference, Projected};
use model::tlc::projection::{OBSERVED, Projection};
use model::variant::{Description};
use model::variant::rules::{Branch};
use model::why::{Steps};
use serde::{Deserialize, Serialize};
use spec::{Command, Incarnation, Message, Record, ServerId, Span};
use spec::shard::{GroupId};
use stateright::{Model};
use std::collections::{BTreeMap, BTreeSet};
use std::convert::{TryInto};
use std::fmt::{Debug, Display};
use std::hash::{Hash};
use std::io::{BufRead};
use std::net::{SocketAddr, TcpListener};
use std::ops::{Range};
use std::path::{Path, PathBuf};
use std::process::{ExitCode};
use std::sync::{Mutex};
use std::sync::atomic::{AtomicBool, AtomicUsize};
use std::time::{Duration, Instant, SystemTime};

fn paths() {
    { use model::{PaxosModel, arms, ask, check, diagram, difference, engine, exit, explore, groups, html, intern, machine, mutation, observe, page,
        passing, paxos_model, probes, proof, properties, recovery, reduction, refinement, replay, report, saved, scope, search, simulate, state, step,
        system, tell, tlc, variant, variants, why, words}; }
    { use model::arms::{Coverage, actions, branches, taken, watched}; }
    { use model::arms::watched::{Watched}; }
    { use model::ask::{Answer, Ask, State, Unanswered}; }
    { use model::check::{Counterexample, Engine, Method, Outcome, Progress, Request, Verdict, engine, explore, explore_by, onward, outcome, reduced, run,
        run_and_tell, run_by, run_timed}; }
    { use model::check::engine::{End, Found, Limits, Path, Progress, Space, level, profile, search, table}; }
    { use model::check::engine::level::{CHUNK, Chunk, Filling, Level, Link, Links}; }
    { use model::check::engine::profile::{Part, Profile, profile}; }
    { use model::check::engine::table::{Table}; }
    { use model::check::onward::{Begun, Onward, onward}; }
    { use model::check::reduced::{Options, Visit, candidates, search, shard}; }
    { use model::check::reduced::shard::{Batch, Counts, Decoder, Link, LinkId, Malformed, Shard, Shared, Sighting, Summary, Violation}; }
    { use model::diagram::{svg, titled}; }
    { use model::difference::{Change, NETWORK, between}; }
    { use model::engine::{End, Found, Limits, Path, Progress, Space, level, profile, search, table}; }
    { use model::engine::level::{CHUNK, Chunk, Filling, Level, Link, Links}; }
    { use model::engine::profile::{Part, Profile, profile}; }
    { use model::engine::table::{Table}; }
    { use model::exit::{Exit, Failure}; }
    { use model::explore::{Behind, Error, Explored, counterexample, listen, meant, narrated, page, server}; }
    { use model::explore::meant::{invariants, reason}; }
    { use model::explore::page::{exported, live, menu}; }
    { use model::explore::server::{Asked, Pages, World}; }
    { use model::groups::{Found, Told, explore_scopes, merging, purpose, shards, shortest_run, variants}; }
    { use model::groups::merging::{Action, Entry, Executor, SCOPES, Scope, State, System, VARIANTS, Variant}; }
    { use model::groups::shards::{Action, Group, Journey, SCOPES, Scope, State, System, VARIANTS, Variant, Work}; }
    { use model::html::{Cell, escaped, markdown, page, scrolling, table, utc}; }
    { use model::intern::{Entry, Interned, Interner, Memo, content_hash}; }
    { use model::machine::{SOURCES, ast, machines, read, sexpr, without}; }
    { use model::machine::ast::{Action, Declared, Definition, Machine, Node, Operator, Quantifier, Set, Sort, Statement, Symbol, Term, Variable}; }
    { use model::machine::read::{read}; }
    { use model::machine::sexpr::{Content, Form, Position, Unread, Wrong, read}; }
    { use model::machine::without::{Part}; }
    { use model::mutation::{Trial, conclusion, details, exit, head, json, row, run, scopes}; }
    { use model::observe::{Judged, Observer, refused, shows}; }
    { use model::page::{Checked, check, check_of, counterexample, proof, variants}; }
    { use model::passing::{ClockFault, Passing, Stray, Tick, timed}; }
    { use model::paxos_model::{Holds, Narrator, PaxosModel, always}; }
    { use model::probes::{FEATURES, LIMITS, PROBES, Probe, Witness, mask, wide_mask}; }
    { use model::proof::{counterexample, necessity, obligation, prove, query, report, select, smt, solver, words}; }
    { use model::proof::counterexample::{Counterexample, Value}; }
    { use model::proof::necessity::{Necessity, Need, needs}; }
    { use model::proof::obligation::{Goal, Hypotheses, Obligation, obligations}; }
    { use model::proof::prove::{Finding, INSTANCES, Outcome, Progress, Settings, Verdict, parallel, prove, refute, sizes}; }
    { use model::proof::query::{Asked, Query, fewer, finite, query, step, together}; }
    { use model::proof::report::{Proved, list}; }
    { use model::proof::select::{names, parts, selected, without}; }
    { use model::proof::smt::{Sizes, Smt, Writer, combinations}; }
    { use model::proof::solver::{Answer, Budget, Kind, Solver, missing}; }
    { use model::proof::words::{words}; }
    { use model::properties::{ANSWERS, BATCHES, Facts, NO_PANIC, PROPERTIES, Property, RECOVERABILITY, REFINEMENT, Rule, STABLE_LEADER, Seen, can_fail,
        place}; }
    { use model::recovery::{Amiss, Cycle, DEADLINE_TIMEOUTS, Happened, Lasso, Liveness, Network, Reason, Recovery, RecoveryTimes, Stuck}; }
    { use model::reduction::{Says, dead, receiver_says, sender_says}; }
    { use model::refinement::{Guard, Machine, Meaning, Outside, Refused, Verdict, Whole, abstraction, act, actions, exercise, file, global, guards,
        history, interpret, recovery_file}; }
    { use model::refinement::abstraction::{Step, floor, leading, view_of}; }
    { use model::refinement::act::{Act, Taken, When}; }
    { use model::refinement::exercise::{WALKED, idle_guards, idle_without, walk}; }
    { use model::refinement::global::{Whole}; }
    { use model::refinement::guards::{Guard, Outside, Refused}; }
    { use model::refinement::history::{History, Run, lost_disk}; }
    { use model::refinement::history::lost_disk::{along}; }
    { use model::refinement::interpret::{Rigid, Says, Structure, Value, World}; }
    { use model::replay::{Refused, Replay, Run, perform, replay, violated}; }
    { use model::report::{Table, about, again, all_hold_throughout, conclusion, conclusion_of, counterexample, exercised, exit, fitted, grouped,
        headed_run, json, larger, missed, never_reached, sentence, symmetry, text, text_of, times_json, times_line, too_large_for, trouble,
        worst_times}; }
    { use model::saved::{Act, EVERY_PROPERTY, Error, FORMAT, SCHEMA, Saved, SavedScope, SavedStep}; }
    { use model::scope::{CLOCKS, Clocks, DEEP_SCOPES, FEATURES, Limits, ONE_PACE, OutOfBound, RESTART_CLOCKS, Reductions, SCOPES, SERVERS_MAX,
        SHORT_CLOCKS, Scope, TLC_SCOPES, UPDATES_MAX, VARIANT_SCOPES, Value, all, generated, named, table, topics}; }
    { use model::scope::generated::{Coverage, deep, gap, has, planned, topics}; }
    { use model::search::{Counterexample, Engine, Method, Outcome, Progress, Request, Verdict, engine, explore, explore_by, onward, outcome, reduced, run,
        run_and_tell, run_by, run_timed}; }
    { use model::search::engine::{End, Found, Limits, Path, Progress, Space, level, profile, search, table}; }
    { use model::search::engine::level::{CHUNK, Chunk, Filling, Level, Link, Links}; }
    { use model::search::engine::profile::{Part, Profile, profile}; }
    { use model::search::engine::table::{Table}; }
    { use model::search::onward::{Begun, Onward, onward}; }
    { use model::search::reduced::{Options, Visit, candidates, search, shard}; }
    { use model::search::reduced::shard::{Batch, Counts, Decoder, Link, LinkId, Malformed, Shard, Shared, Sighting, Summary, Violation}; }
    { use model::simulate::{Batch, Plan, Walk, minimise, timed, walk, wide}; }
    { use model::state::{Broken, Choice, Envelope, Facts, FactsRef, Ghost, GhostRef, Held, Kept, MESSAGES_MAX, MessageRef, MessageSet, NOW, Node, NodeRef,
        State, WORDS, intern, letter, members, ones}; }
    { use model::state::intern::{Entry, Interned, Interner, Memo, content_hash}; }
    { use model::step::{Event, Input, Local, Stepper, boundary, covered, durability, timer_bit}; }
    { use model::step::durability::{Missing, Sent, covered, missing, sent, uncovered}; }
    { use model::system::{Action, System, branch_coverage, findings, liveness, memory, observer, probes, properties, reduction, refinement, tick}; }
    { use model::system::branch_coverage::{Coverage, actions, branches, taken}; }
    { use model::system::findings::{Findings}; }
    { use model::system::liveness::{Amiss, Cycle, DEADLINE_TIMEOUTS, Happened, Lasso, Liveness, Network, Reason, RecoveryTimes, Stuck}; }
    { use model::system::memory::{Memory}; }
    { use model::system::observer::{Judged, Observer, refused, shows}; }
    { use model::system::probes::{FEATURES, LIMITS, PROBES, Probe, Witness, mask, wide_mask}; }
    { use model::system::properties::{ANSWERS, BATCHES, NO_PANIC, PROPERTIES, Property, RECOVERABILITY, REFINEMENT, STABLE_LEADER, Seen, can_fail, place};
        }
    { use model::system::reduction::{Says, dead, receiver_says, sender_says}; }
    { use model::system::refinement::{Guard, Machine, Meaning, Outside, Refused, Verdict, Whole, abstraction, act, actions, exercise, file, global,
        guards, history, interpret, recovery_file}; }
    { use model::system::refinement::abstraction::{Step, floor, leading, view_of}; }
    { use model::system::refinement::act::{Act, Taken, When}; }
    { use model::system::refinement::exercise::{WALKED, idle_guards, idle_without, walk}; }
    { use model::system::refinement::global::{Whole}; }
    { use model::system::refinement::guards::{Guard, Outside, Refused}; }
    { use model::system::refinement::history::{History, Run, lost_disk}; }
    { use model::system::refinement::history::lost_disk::{along}; }
    { use model::system::refinement::interpret::{Rigid, Says, Structure, Value, World}; }
    { use model::system::tick::{ClockFault, Tick, timed}; }
    { use model::tell::{act, diagram, difference, explore, html, itf, notation, page, published, refusal, replay, report, saved, standing, tour, trials,
        why, words}; }
    { use model::tell::act::{Act}; }
    { use model::tell::diagram::{svg, titled}; }
    { use model::tell::difference::{Change, NETWORK, between}; }
    { use model::tell::explore::{Behind, Error, Explored, counterexample, listen, meant, narrated, page, server}; }
    { use model::tell::explore::meant::{invariants, reason}; }
    { use model::tell::explore::page::{exported, live, menu}; }
    { use model::tell::explore::server::{Asked, Pages, World}; }
    { use model::tell::html::{Cell, escaped, markdown, page, scrolling, table, utc}; }
    { use model::tell::itf::{trace}; }
    { use model::tell::notation::{key, printed, set_up_slots, setting}; }
    { use model::tell::page::{Checked, check, check_of, counterexample, proof, variants}; }
    { use model::tell::published::{Counts, counts, state_sets}; }
    { use model::tell::refusal::{explained, mistake}; }
    { use model::tell::replay::{Refused, Replay, Run, perform, replay, violated}; }
    { use model::tell::report::{Table, about, again, all_hold_throughout, conclusion, conclusion_of, counterexample, exercised, exit, fitted, grouped,
        headed_run, json, larger, missed, never_reached, sentence, symmetry, text, text_of, times_json, times_line, too_large_for, trouble,
        worst_times}; }
    { use model::tell::saved::{EVERY_PROPERTY, Error, FORMAT, SCHEMA, Saved, SavedScope, SavedStep}; }
    { use model::tell::standing::{card, granted, sentences}; }
    { use model::tell::tour::{STOPS, Stop}; }
    { use model::tell::trials::{Trial, conclusion, details, exit, head, json, row, run, scopes}; }
    { use model::tell::why::{Steps, reason, why}; }
    { use model::tell::words::{act, act_in, action, at_server, at_server_in, command, message, record_words, remaining, servers, step, steps,
        the_servers}; }
    { use model::tlc::{REPLACEMENTS, Replacement, SHARED, Shared, compare, configuration, constants, has_property, invariant, projection, replacement,
        shared, value}; }
    { use model::tlc::compare::{Difference, Projected, project}; }
    { use model::tlc::projection::{OBSERVED, Projection}; }
    { use model::tlc::value::{Value, read_state}; }
    { use model::variant::{Description, Variant, all, apply, boundary, catalog, find, followed, named, rules, scopes, table}; }
    { use model::variant::boundary::{Cause}; }
    { use model::variant::rules::{Branch, OUTCOMES, Watched, take_outcomes}; }
    { use model::variant::scopes::{VARIANT_SCOPES}; }
    { use model::variant::table::{Variant, markdown}; }
    { use model::variants::{Description, Variant, all, apply, boundary, catalog, find, followed, named, rules, table}; }
    { use model::variants::boundary::{Cause}; }
    { use model::variants::rules::{Branch, OUTCOMES, Watched, take_outcomes}; }
    { use model::variants::table::{Variant, markdown}; }
    { use model::why::{Steps, reason, why}; }
    { use model::words::{act, act_in, action, at_server, at_server_in, command, members, message, record_words, remaining, servers, step, steps,
        the_servers}; }
}

fn items() {
    { fn f(a: &model::system::System, b: &Steps) { let _: String = model::diagram::svg(a, b); } }
    { fn f(a: &model::system::System, b: &Steps, c: &str, d: &str) { let _: String = model::diagram::titled(a, b, c, d); } }
    { fn f(a: Change) {
        let Change { of: _, what: _, was: _, is: _ } = a;
        let _: String = a.of;
        let _: String = a.what;
        let _: Option<String> = a.was;
        let _: Option<String> = a.is;
    } }
    { fn f(a: Change) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + Serialize { a } }
    let _: &str = NETWORK;
    { fn f(a: &model::system::System, b: &model::state::State, c: &model::state::State) { let _: Vec<Change> = model::difference::between(a, b, c); } }
    { fn f(a: Exit) {
        match a {
            Exit::Done => {}
            Exit::Runtime => {}
            Exit::Usage => {}
            Exit::Violated => {}
            Exit::NotReached => {}
            Exit::Survived => {}
            Exit::Incomplete => {}
            Exit::DamagedData => {}
            Exit::Interrupted => {}
        }
    } }
    { fn f(a: Exit) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug { a } }
    { fn f(a: ExitCode) -> impl From<Exit> { a } }
    { fn f(a: Failure) {
        let Failure { exit: _, message: _ } = a;
        let _: Exit = a.exit;
        let _: String = a.message;
    } }
    { fn f(a: Exit, b: impl Display) { let _: Failure = <Failure>::new(a, b); } }
    { fn f(a: Failure) -> impl Send + Sync + Debug + From<model::saved::Error> { a } }
    { fn f(a: Behind) -> impl Send + Sync { a } }
    { fn f(a: model::explore::Error) {
        match a {
            model::explore::Error::Address(v0, v1) => { let _: SocketAddr = v0; let _: std::io::Error = v1; }
            model::explore::Error::Survived => {}
        }
    } }
    { fn f(a: model::explore::Error) -> impl Send + Sync + Debug + Display + std::error::Error { a } }
    { fn f(a: Explored) {
        let Explored(_) = a;
        let _: model::system::System = a.0;
    } }
    { fn f(a: Explored) -> impl Send + Sync + Holds + Model { a } }
    { fn f(a: (&model::scope::Scope, model::variant::Variant, Reductions), b: &str, c: &model::system::System) { let _: Result<Run, model::explore::Error> = model::explore::counterexample(a, b, c); } }
    { fn f(a: SocketAddr) { let _: Result<TcpListener, model::explore::Error> = model::explore::listen(a); } }
    { fn f() { let _: _ = model::explore::meant::invariants(); } }
    { fn f(a: &str) { let _: String = model::explore::meant::reason(a); } }
    { fn f(a: PaxosModel) { let _: PaxosModel = model::explore::narrated(a); } }
    { fn f(a: &(String, String), b: &serde_json::Value) { let _: String = model::explore::page::exported(a, b); } }
    { fn f(a: &(String, String)) { let _: String = model::explore::page::live(a); } }
    { fn f() { let _: serde_json::Value = model::explore::page::menu(); } }
    { fn f<'a>(a: model::explore::server::Asked<'a>) {
        let model::explore::server::Asked(_) = a;
        let _: &'a str = a.0;
    } }
    { fn f<'a>(a: model::explore::server::Asked<'a>) -> impl Send + Sync { a } }
    { fn f(a: World) { let _: Pages = <Pages>::new(a); } }
    { fn f(a: &Pages) { let _: Result<String, model::explore::Error> = <Pages>::link(a); } }
    { fn f(a: &Pages) { let _: Result<String, model::explore::Error> = <Pages>::explorer_link(a); } }
    { fn f(a: &Pages, b: TcpListener) { let _: Result<(), model::explore::Error> = <Pages>::serve(a, b); } }
    { fn f(a: &Pages, b: &model::explore::server::Asked<'_>) { let _: Result<serde_json::Value, (u16, String)> = <Pages>::place(a, b); } }
    { fn f(a: Pages) -> impl Send + Sync { a } }
    { fn f(a: World) {
        let _: model::system::System = a.system;
    } }
    { fn f(a: &model::scope::Scope, b: model::variant::Variant, c: Reductions) { let _: World = <World>::new(a, b, c); } }
    { fn f(a: &Saved) { let _: Result<World, String> = <World>::saved(a); } }
    { fn f(a: &World) { let _: Result<&str, model::explore::Error> = <World>::opened(a); } }
    { fn f(a: &World) { let _: Result<Run, model::explore::Error> = <World>::run(a); } }
    { fn f(a: &World) { let _: Result<usize, model::explore::Error> = <World>::turn(a); } }
    { fn f(a: &World) { let _: Result<String, String> = <World>::export(a); } }
    { fn f(a: World) -> impl Send + Sync { a } }
    { fn f(a: Found) {
        let Found { states: _, fallen: _ } = a;
        let _: usize = a.states;
        let _: Vec<(&'static str, Vec<String>)> = a.fallen;
    } }
    { fn f(a: Found) -> impl Send + Sync + Debug { a } }
    { fn f(a: Told) {
        let Told { name: _, instead: _, falls: _, setting: _ } = a;
        let _: &'static str = a.name;
        let _: &'static str = a.instead;
        let _: &'static str = a.falls;
        let _: &'static str = a.setting;
    } }
    { fn f(a: Told) -> impl Send + Sync + Clone + Copy + Debug { a } }
    { fn f() { let _: Vec<(&'static str, Found)> = model::groups::explore_scopes(); } }
    { fn f(a: model::groups::merging::Action) {
        match a {
            model::groups::merging::Action::Choose(v0) => { let _: u8 = v0; }
            model::groups::merging::Action::GiveUp(v0, v1) => { let _: usize = v0; let _: u64 = v1; }
            model::groups::merging::Action::Cut(v0) => { let _: [usize; 2] = v0; }
            model::groups::merging::Action::Execute(v0) => { let _: usize = v0; }
            model::groups::merging::Action::PassBy(v0) => { let _: usize = v0; }
        }
    } }
    { fn f(a: model::groups::merging::Action) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Hash + Debug + Display { a } }
    { fn f(a: Entry) {
        match a {
            Entry::Command(v0) => { let _: u8 = v0; }
            Entry::GiveUp(v0) => { let _: u64 = v0; }
        }
    } }
    { fn f(a: Entry) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Hash + Debug { a } }
    { fn f(a: Executor) -> impl Send + Sync + Clone + PartialEq + Eq + Hash + Debug { a } }
    let _: [model::groups::merging::Scope; 2] = model::groups::merging::SCOPES;
    { fn f(a: model::groups::merging::Scope) {
        let _: &'static str = a.name;
    } }
    { fn f(a: model::groups::merging::Scope) -> impl Send + Sync + Clone + Copy + Debug { a } }
    { fn f(a: model::groups::merging::State) -> impl Send + Sync + Clone + PartialEq + Eq + Hash + Debug { a } }
    { fn f(a: model::groups::merging::System) {
        let model::groups::merging::System { scope: _, variant: _ } = a;
        let _: model::groups::merging::Scope = a.scope;
        let _: Option<(model::groups::merging::Variant, Told)> = a.variant;
    } }
    { fn f(a: model::groups::merging::System) -> impl Send + Sync + Clone + Copy + Debug + Model { a } }
    let _: [(model::groups::merging::Variant, Told); 4] = model::groups::merging::VARIANTS;
    { fn f(a: model::groups::merging::Variant) {
        match a {
            model::groups::merging::Variant::GivesUpForOthers => {}
            model::groups::merging::Variant::CountsFromTheCut => {}
            model::groups::merging::Variant::Overtakes => {}
            model::groups::merging::Variant::AnswersEarly => {}
        }
    } }
    { fn f(a: model::groups::merging::Variant) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug { a } }
    { fn f(a: &str) { let _: Option<&'static str> = model::groups::purpose(a); } }
    { fn f(a: model::groups::shards::Action) {
        match a {
            model::groups::shards::Action::Begin(v0, v1) => { let _: usize = v0; let _: GroupId = v1; }
            model::groups::shards::Action::Prepare(v0, v1, v2) => { let _: usize = v0; let _: usize = v1; let _: GroupId = v2; }
            model::groups::shards::Action::Commit(v0) => { let _: usize = v0; }
            model::groups::shards::Action::Abort(v0) => { let _: usize = v0; }
            model::groups::shards::Action::FindWaiting(v0, v1) => { let _: usize = v0; let _: GroupId = v1; }
            model::groups::shards::Action::AskDecision(v0, v1) => { let _: usize = v0; let _: GroupId = v1; }
            model::groups::shards::Action::Finish(v0, v1) => { let _: usize = v0; let _: GroupId = v1; }
            model::groups::shards::Action::Forget(v0) => { let _: usize = v0; }
            model::groups::shards::Action::Change(v0) => { let _: GroupId = v0; }
        }
    } }
    { fn f(a: model::groups::shards::Action) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Hash + Debug + Display { a } }
    { fn f(a: Group) -> impl Send + Sync + Clone + PartialEq + Eq + Hash + Debug { a } }
    { fn f(a: Journey) -> impl Send + Sync + Clone + Default + PartialEq + Eq + Hash + Debug { a } }
    let _: [model::groups::shards::Scope; 4] = model::groups::shards::SCOPES;
    { fn f(a: model::groups::shards::Scope) {
        let _: &'static str = a.name;
    } }
    { fn f(a: model::groups::shards::Scope) -> impl Send + Sync + Clone + Copy + Debug { a } }
    { fn f(a: model::groups::shards::State) -> impl Send + Sync + Clone + PartialEq + Eq + Hash + Debug { a } }
    { fn f(a: model::groups::shards::System) {
        let model::groups::shards::System { scope: _, variant: _ } = a;
        let _: model::groups::shards::Scope = a.scope;
        let _: Option<(model::groups::shards::Variant, Told)> = a.variant;
    } }
    { fn f(a: model::groups::shards::System) -> impl Send + Sync + Clone + Copy + Debug + Model { a } }
    let _: [(model::groups::shards::Variant, Told); 9] = model::groups::shards::VARIANTS;
    { fn f(a: model::groups::shards::Variant) {
        match a {
            model::groups::shards::Variant::CommitsEarly => {}
            model::groups::shards::Variant::GivesUpUnasked => {}
            model::groups::shards::Variant::ForgetsEarly => {}
            model::groups::shards::Variant::ChangesItsMind => {}
            model::groups::shards::Variant::ReadsThroughLocks => {}
            model::groups::shards::Variant::CopiesUnlocked => {}
            model::groups::shards::Variant::OldOwnerServes => {}
            model::groups::shards::Variant::NewOwnerServes => {}
            model::groups::shards::Variant::AsksElsewhere => {}
        }
    } }
    { fn f(a: model::groups::shards::Variant) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug { a } }
    { fn f(a: Work) {
        match a {
            Work::Put(v0, v1) => { let _: u8 = v0; let _: i8 = v1; }
            Work::Add(v0, v1) => { let _: u8 = v0; let _: i8 = v1; }
        }
    } }
    { fn f(a: Work) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Hash + Debug { a } }
    { fn f(a: &Told) { let _: Option<Vec<String>> = model::groups::shortest_run(a); } }
    { fn f() { let _: _ = model::groups::variants(); } }
    { fn f(a: Cell) {
        match a {
            Cell::Text(v0) => { let _: String = v0; }
            Cell::Code(v0) => { let _: String = v0; }
            Cell::Number(v0) => { let _: String = v0; }
            Cell::Mark(v0, v1) => { let _: bool = v0; let _: String = v1; }
        }
    } }
    { fn f(a: impl Into<String>) { let _: Cell = <Cell>::text(a); } }
    { fn f(a: Cell) -> impl Send + Sync { a } }
    { fn f(a: &str) { let _: String = model::html::escaped(a); } }
    { fn f(a: &str) { let _: String = model::html::markdown(a); } }
    { fn f(a: &str, b: &str, c: &[(&str, &str, String)]) { let _: String = model::html::page(a, b, c); } }
    { fn f(a: &str) { let _: String = model::html::scrolling(a); } }
    { fn f(a: &str, b: &[&str], c: &[Vec<Cell>]) { let _: String = model::html::table(a, b, c); } }
    { fn f(a: SystemTime) { let _: String = model::html::utc(a); } }
    { fn f(a: Trial) {
        let Trial { description: _, outcome: _, refused: _ } = a;
        let _: &'static Description = a.description;
        let _: model::check::Outcome = a.outcome;
        let _: Option<model::refinement::Refused> = a.refused;
    } }
    { fn f(a: &Trial) { let _: Option<&model::check::Verdict> = <Trial>::fell(a); } }
    { fn f(a: &Trial) { let _: Vec<&'static str> = <Trial>::also(a); } }
    { fn f(a: &Trial) { let _: bool = <Trial>::as_the_machine_says(a); } }
    { fn f(a: &Trial) { let _: Option<usize> = <Trial>::steps(a); } }
    { fn f(a: &Trial) { let _: Exit = <Trial>::exit(a); } }
    { fn f(a: Trial) -> impl Send + Sync { a } }
    { fn f(a: &[Trial], b: &str) { let _: String = model::mutation::conclusion(a, b); } }
    { fn f(a: &[Trial]) { let _: String = model::mutation::details(a); } }
    { fn f(a: &[Trial]) { let _: Exit = model::mutation::exit(a); } }
    { fn f(a: Option<usize>) { let _: String = model::mutation::head(a); } }
    { fn f(a: &[Trial]) { let _: serde_json::Value = model::mutation::json(a); } }
    { fn f(a: &Trial, b: Option<usize>) { let _: String = model::mutation::row(a, b); } }
    { fn f(a: &[&'static Description], b: usize, c: &model::check::Progress, d: &(dyn Fn(&Trial) + Sync)) { let _: Vec<Trial> = model::mutation::run(a, b, c, d); } }
    { fn f(a: &[&'static Description]) { let _: Vec<model::scope::Scope> = model::mutation::scopes(a); } }
    { fn f<'a>(a: Checked<'a>) {
        let Checked { variant: _, outcomes: _, saved: _, moment: _ } = a;
        let _: model::variant::Variant = a.variant;
        let _: &'a [model::check::Outcome] = a.outcomes;
        let _: &'a [Saved] = a.saved;
        let _: SystemTime = a.moment;
    } }
    { fn f<'a>(a: Checked<'a>) -> impl Send + Sync { a } }
    { fn f(a: &Checked<'_>) { let _: String = model::page::check(a); } }
    { fn f(a: Engine, b: &Checked<'_>) { let _: String = model::page::check_of(a, b); } }
    { fn f(a: &Saved, b: &str) { let _: String = model::page::counterexample(a, b); } }
    { fn f(a: &[Machine], b: &Proved<'_>, c: SystemTime) { let _: String = model::page::proof(a, b, c); } }
    { fn f(a: &[Trial], b: SystemTime) { let _: String = model::page::variants(a, b); } }
    { fn f(a: model::proof::counterexample::Counterexample) {
        let model::proof::counterexample::Counterexample { sizes: _, values: _ } = a;
        let _: Vec<usize> = a.sizes;
        let _: Vec<(model::proof::query::Asked, model::proof::counterexample::Value)> = a.values;
    } }
    { fn f(a: &Machine, b: &[usize], c: &Query, d: &[Form]) { let _: Result<model::proof::counterexample::Counterexample, String> = <model::proof::counterexample::Counterexample>::read(a, b, c, d); } }
    { fn f(a: &model::proof::counterexample::Counterexample, b: &Machine) { let _: usize = <model::proof::counterexample::Counterexample>::facts(a, b); } }
    { fn f(a: model::proof::counterexample::Counterexample) -> impl Send + Sync + Clone + Debug { a } }
    { fn f(a: model::proof::counterexample::Value) {
        match a {
            model::proof::counterexample::Value::Truth(v0) => { let _: bool = v0; }
            model::proof::counterexample::Value::Number(v0, v1) => { let _: i64 = v0; let _: i64 = v1; }
            model::proof::counterexample::Value::Element(v0, v1) => { let _: usize = v0; let _: usize = v1; }
        }
    } }
    { fn f(a: Sort, b: &Form) { let _: Option<model::proof::counterexample::Value> = <model::proof::counterexample::Value>::read(a, b); } }
    { fn f(a: model::proof::counterexample::Value) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Display { a } }
    { fn f<'a>(a: Necessity<'a>) {
        let Necessity { machines: _, idle: _ } = a;
        let _: Vec<(&'a Machine, Vec<Need>)> = a.machines;
        let _: Vec<(&'a str, &'a str)> = a.idle;
    } }
    { fn f<'a>(a: &'a [Machine], b: &Solver, c: usize, d: &AtomicBool) { let _: Result<Necessity<'a>, String> = <Necessity<'a>>::of(a, b, c, d); } }
    { fn f<'a>(a: &Necessity<'a>) { let _: Exit = <Necessity<'a>>::exit(a); } }
    { fn f<'a>(a: &Necessity<'a>, b: &str, c: fn(Part) -> bool) { let _: String = <Necessity<'a>>::markdown(a, b, c); } }
    { fn f<'a>(a: &Necessity<'a>) { let _: String = <Necessity<'a>>::text(a); } }
    { fn f<'a>(a: &Necessity<'a>) { let _: serde_json::Value = <Necessity<'a>>::json(a); } }
    { fn f<'a>(a: Necessity<'a>) -> impl Send + Sync { a } }
    { fn f(a: Need) {
        let Need { part: _, name: _, refuted: _, claim: _ } = a;
        let _: Part = a.part;
        let _: String = a.name;
        let _: Vec<String> = a.refuted;
        let _: bool = a.claim;
    } }
    { fn f(a: &Need) { let _: bool = <Need>::is_needed(a); } }
    { fn f(a: Need) -> impl Send + Sync + Clone + Debug { a } }
    { fn f(a: &Machine, b: &[Part], c: &Solver, d: (usize, &AtomicBool)) { let _: Result<Vec<Need>, String> = model::proof::necessity::needs(a, b, c, d); } }
    { fn f(a: Goal) {
        match a {
            Goal::Initially(v0) => { let _: usize = v0; }
            Goal::Keeps(v0, v1) => { let _: usize = v0; let _: usize = v1; }
            Goal::Property(v0) => { let _: usize = v0; }
            Goal::Lemma(v0) => { let _: usize = v0; }
        }
    } }
    { fn f(a: Goal) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug { a } }
    { fn f(a: Hypotheses) {
        match a {
            Hypotheses::Named => {}
            Hypotheses::All => {}
        }
    } }
    { fn f(a: Hypotheses) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug { a } }
    { fn f<'a>(a: Obligation<'a>) {
        let Obligation { machine: _, goal: _ } = a;
        let _: &'a Machine = a.machine;
        let _: Goal = a.goal;
    } }
    { fn f<'a>(a: &Obligation<'a>) { let _: &'a str = <Obligation<'a>>::action(a); } }
    { fn f<'a>(a: &Obligation<'a>) { let _: &'a Statement = <Obligation<'a>>::statement(a); } }
    { fn f<'a>(a: &Obligation<'a>, b: Hypotheses) { let _: Vec<&'a Statement> = <Obligation<'a>>::hypotheses(a, b); } }
    { fn f<'a>(a: &Obligation<'a>) { let _: String = <Obligation<'a>>::name(a); } }
    { fn f<'a>(a: Obligation<'a>) -> impl Send + Sync + Clone + Copy + Debug { a } }
    { fn f(a: &Machine) { let _: Vec<Obligation<'_>> = model::proof::obligation::obligations(a); } }
    { fn f(a: Finding) {
        let Finding { solver: _, verdict: _, elapsed: _ } = a;
        let _: Kind = a.solver;
        let _: model::proof::prove::Verdict = a.verdict;
        let _: Duration = a.elapsed;
    } }
    { fn f(a: &Finding) { let _: bool = <Finding>::was_interrupted(a); } }
    { fn f(a: Finding) -> impl Send + Sync + Clone + Debug { a } }
    let _: &[[usize; 3]] = INSTANCES;
    { fn f<'a>(a: model::proof::prove::Outcome<'a>) {
        let model::proof::prove::Outcome { obligation: _, findings: _ } = a;
        let _: Obligation<'a> = a.obligation;
        let _: Vec<Finding> = a.findings;
    } }
    { fn f(a: &model::proof::prove::Outcome<'_>) { let _: &model::proof::prove::Verdict = <model::proof::prove::Outcome<'_>>::verdict(a); } }
    { fn f<'a>(a: model::proof::prove::Outcome<'a>) -> impl Send + Sync + Debug { a } }
    { fn f(a: model::proof::prove::Progress) {
        let model::proof::prove::Progress { stop: _, done: _, running: _ } = a;
        let _: AtomicBool = a.stop;
        let _: AtomicUsize = a.done;
        let _: Mutex<Vec<String>> = a.running;
    } }
    { fn f(a: model::proof::prove::Progress) -> impl Send + Sync + Default { a } }
    { fn f(a: Settings) {
        let Settings { solvers: _, workers: _, limit: _ } = a;
        let _: Vec<Solver> = a.solvers;
        let _: usize = a.workers;
        let _: Duration = a.limit;
    } }
    { fn f(a: Settings) -> impl Send + Sync { a } }
    { fn f(a: model::proof::prove::Verdict) {
        match a {
            model::proof::prove::Verdict::Proved => {}
            model::proof::prove::Verdict::Refuted(v0) => { let _: Box<model::proof::counterexample::Counterexample> = v0; }
            model::proof::prove::Verdict::Unknown(v0) => { let _: String = v0; }
        }
    } }
    { fn f(a: &model::proof::prove::Verdict) { let _: &'static str = <model::proof::prove::Verdict>::word(a); } }
    { fn f(a: model::proof::prove::Verdict) -> impl Send + Sync + Clone + Debug { a } }
    { fn f<T: Sync, R: Send>(a: &[T], b: usize, c: impl Fn(&T) -> R + Sync) { let _: Vec<R> = model::proof::prove::parallel::<T, R>(a, b, c); } }
    { fn f<'a>(a: &[Obligation<'a>], b: &Settings, c: &model::proof::prove::Progress) { let _: Vec<model::proof::prove::Outcome<'a>> = model::proof::prove::prove(a, b, c); } }
    { fn f(a: &Obligation<'_>, b: &Solver, c: Budget<'_>) { let _: Result<Option<model::proof::counterexample::Counterexample>, String> = model::proof::prove::refute(a, b, c); } }
    { fn f(a: &Machine, b: [usize; 3]) { let _: Vec<usize> = model::proof::prove::sizes(a, b); } }
    { fn f(a: model::proof::query::Asked) {
        match a {
            model::proof::query::Asked::Before(v0, v1) => { let _: usize = v0; let _: Vec<usize> = v1; }
            model::proof::query::Asked::After(v0, v1) => { let _: usize = v0; let _: Vec<usize> = v1; }
            model::proof::query::Asked::Parameter(v0) => { let _: Variable = v0; }
            model::proof::query::Asked::Witness(v0) => { let _: Variable = v0; }
        }
    } }
    { fn f(a: &model::proof::query::Asked, b: &Machine) { let _: Sort = <model::proof::query::Asked>::sort(a, b); } }
    { fn f(a: &model::proof::query::Asked, b: &Machine) { let _: bool = <model::proof::query::Asked>::is_fact(a, b); } }
    { fn f(a: model::proof::query::Asked) -> impl Send + Sync + Clone + Debug { a } }
    { fn f(a: Query) {
        let Query { text: _, asked: _ } = a;
        let _: String = a.text;
        let _: Vec<model::proof::query::Asked> = a.asked;
    } }
    { fn f(a: Query) -> impl Send + Sync { a } }
    { fn f(a: &Obligation<'_>, b: &Sizes, c: usize) { let _: Query = model::proof::query::fewer(a, b, c); } }
    { fn f(a: &Obligation<'_>, b: &Sizes) { let _: Query = model::proof::query::finite(a, b); } }
    { fn f(a: &Obligation<'_>, b: Hypotheses) { let _: Query = model::proof::query::query(a, b); } }
    { fn f(a: &Obligation<'_>, b: &Sizes) { let _: String = model::proof::query::step(a, b); } }
    { fn f(a: &[Obligation<'_>], b: &Sizes) { let _: String = model::proof::query::together(a, b); } }
    { fn f<'a>(a: Proved<'a>) {
        let Proved { outcomes: _, solvers: _, dropped: _, elapsed: _ } = a;
        let _: Vec<model::proof::prove::Outcome<'a>> = a.outcomes;
        let _: Vec<Kind> = a.solvers;
        let _: Option<String> = a.dropped;
        let _: Duration = a.elapsed;
    } }
    { fn f(a: &Proved<'_>) { let _: Exit = <Proved<'_>>::exit(a); } }
    { fn f(a: &Proved<'_>) { let _: String = <Proved<'_>>::conclusion(a); } }
    { fn f(a: &Proved<'_>) { let _: Option<String> = <Proved<'_>>::interruption(a); } }
    { fn f(a: &Proved<'_>) { let _: _ = <Proved<'_>>::left(a); } }
    { fn f(a: &Proved<'_>) { let _: serde_json::Value = <Proved<'_>>::json(a); } }
    { fn f(a: &Proved<'_>, b: bool) { let _: String = <Proved<'_>>::text(a, b); } }
    { fn f<'a>(a: Proved<'a>) -> impl Send + Sync { a } }
    { fn f(a: &[Machine]) { let _: String = model::proof::report::list(a); } }
    { fn f(a: &[Machine]) { let _: Vec<String> = model::proof::select::names(a); } }
    { fn f(a: &[Machine]) { let _: Vec<String> = model::proof::select::parts(a); } }
    { fn f<'a>(a: &'a [Machine], b: &[String]) { let _: Result<Vec<Obligation<'a>>, String> = model::proof::select::selected(a, b); } }
    { fn f(a: &[Machine], b: &str) { let _: Vec<Machine> = model::proof::select::without(a, b); } }
    let _ = |a: &Sizes| { let _: &[usize] = a; };
    { fn f(a: Smt) {
        match a {
            Smt::Atom(v0) => { let _: String = v0; }
            Smt::List(v0) => { let _: Vec<Smt> = v0; }
        }
    } }
    { fn f(a: impl Into<String>) { let _: Smt = <Smt>::atom(a); } }
    { fn f(a: &str, b: Vec<Smt>) { let _: Smt = <Smt>::apply(a, b); } }
    { fn f(a: &Smt, b: usize) { let _: String = <Smt>::layout(a, b); } }
    { fn f(a: Smt) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    { fn f<'a>(a: Writer<'a>) {
        let Writer { machine: _, changed: _, sizes: _ } = a;
        let _: &'a Machine = a.machine;
        let _: Vec<usize> = a.changed;
        let _: Option<&'a Sizes> = a.sizes;
    } }
    { fn f(a: &Writer<'_>, b: &Term, c: &mut Vec<Smt>, d: bool) { let _: Smt = <Writer<'_>>::term(a, b, c, d); } }
    { fn f(a: &Writer<'_>, b: usize, c: bool) { let _: String = <Writer<'_>>::symbol(a, b, c); } }
    { fn f(a: &Writer<'_>, b: usize, c: bool) { let _: String = <Writer<'_>>::definition(a, b, c); } }
    { fn f(a: &Writer<'_>, b: usize) { let _: bool = <Writer<'_>>::changes(a, b); } }
    { fn f(a: &Writer<'_>, b: &[Variable]) { let _: Smt = <Writer<'_>>::variables(a, b); } }
    { fn f(a: &Writer<'_>, b: usize, c: usize) { let _: Smt = <Writer<'_>>::element(a, b, c); } }
    { fn f<'a>(a: Writer<'a>) -> impl Send + Sync + Clone { a } }
    { fn f(a: &Sizes, b: &[Variable]) { let _: Vec<Vec<usize>> = model::proof::smt::combinations(a, b); } }
    { fn f(a: Answer) {
        match a {
            Answer::Unsat => {}
            Answer::Sat(v0) => { let _: Vec<Form> = v0; }
            Answer::Unknown(v0) => { let _: String = v0; }
        }
    } }
    { fn f(a: Answer) -> impl Send + Sync + Debug { a } }
    { fn f<'a>(a: Budget<'a>) {
        let Budget { until: _, stop: _ } = a;
        let _: Instant = a.until;
        let _: &'a AtomicBool = a.stop;
    } }
    { fn f(a: Budget<'_>, b: Duration) { let _: Budget<'_> = <Budget<'_>>::at_most(a, b); } }
    { fn f(a: &Budget<'_>) { let _: Option<&'static str> = <Budget<'_>>::over(a); } }
    { fn f<'a>(a: Budget<'a>) -> impl Send + Sync + Clone + Copy { a } }
    { fn f(a: Kind) {
        match a {
            Kind::Z3 => {}
            Kind::Cvc5 => {}
        }
    } }
    { fn f(a: Kind) { let _: &'static str = <Kind>::name(a); } }
    { fn f(a: Kind) { let _: &'static str = <Kind>::install(a); } }
    { fn f(a: Kind) { let _: &'static str = <Kind>::seed(a); } }
    { fn f(a: Kind) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug { a } }
    { fn f(a: Solver) {
        let Solver { kind: _, program: _ } = a;
        let _: Kind = a.kind;
        let _: PathBuf = a.program;
    } }
    { fn f(a: Kind) { let _: Option<Solver> = <Solver>::find(a); } }
    { fn f(a: &Solver, b: &str, c: bool, d: Budget<'_>) { let _: Answer = <Solver>::ask(a, b, c, d); } }
    { fn f(a: &Solver, b: &str, c: Budget<'_>) { let _: Result<Vec<bool>, String> = <Solver>::ask_all(a, b, c); } }
    { fn f(a: &Solver, b: &str) { let _: Answer = <Solver>::understand(a, b); } }
    { fn f(a: Solver) -> impl Send + Sync + Clone + Debug { a } }
    { fn f(a: Kind) { let _: String = model::proof::solver::missing(a); } }
    { fn f(a: &Obligation<'_>, b: &model::proof::counterexample::Counterexample) { let _: Vec<String> = model::proof::words::words(a, b); } }
    { fn f(a: model::replay::Refused) {
        let model::replay::Refused { step: _, action: _, offered: _ } = a;
        let _: usize = a.step;
        let _: String = a.action;
        let _: Vec<String> = a.offered;
    } }
    { fn f(a: model::replay::Refused) -> impl Send + Sync + Debug + Display { a } }
    { fn f(a: Replay) {
        let Replay { run: _, violated: _, refused: _ } = a;
        let _: Run = a.run;
        let _: Option<usize> = a.violated;
        let _: Option<model::replay::Refused> = a.refused;
    } }
    { fn f(a: Replay) -> impl Send + Sync { a } }
    let _ = |a: &Run| { let _: &Vec<(model::state::State, Option<model::system::Action>)> = a; };
    { fn f(a: &model::system::System, b: &model::state::State, c: &Act) { let _: Option<(model::system::Action, model::state::State)> = model::replay::perform(a, b, c); } }
    { fn f(a: &model::system::System, b: &Saved) { let _: Replay = model::replay::replay(a, b); } }
    { fn f(a: &model::system::System, b: &Saved, c: &model::state::State) { let _: Option<&'static str> = model::replay::violated(a, b, c); } }
    { fn f(a: &[model::scope::Scope], b: Option<usize>) { let _: Table = <Table>::new(a, b); } }
    { fn f(a: Table, b: Engine) { let _: Table = <Table>::of(a, b); } }
    { fn f(a: &Table) { let _: String = <Table>::head(a); } }
    { fn f(a: &Table, b: &model::check::Outcome) { let _: String = <Table>::row(a, b); } }
    { fn f(a: Table) -> impl Send + Sync { a } }
    { fn f(a: Duration) { let _: String = model::report::about(a); } }
    { fn f(a: &str, b: &Path) { let _: String = model::report::again(a, b); } }
    { fn f(a: model::variant::Variant, b: &[model::check::Outcome]) { let _: bool = model::report::all_hold_throughout(a, b); } }
    { fn f(a: model::variant::Variant, b: &[model::check::Outcome]) { let _: String = model::report::conclusion(a, b); } }
    { fn f(a: Engine, b: model::variant::Variant, c: &[model::check::Outcome]) { let _: String = model::report::conclusion_of(a, b, c); } }
    { fn f(a: &model::check::Counterexample, b: &str) { let _: String = model::report::counterexample(a, b); } }
    { fn f(a: &[model::check::Outcome]) { let _: BTreeSet<Branch> = model::report::exercised(a); } }
    { fn f(a: model::variant::Variant, b: &[model::check::Outcome]) { let _: Exit = model::report::exit(a, b); } }
    { fn f(a: &str, b: Option<usize>) { let _: String = model::report::fitted(a, b); } }
    { fn f(a: usize) { let _: String = model::report::grouped(a); } }
    { fn f(a: &str, b: &model::check::Counterexample) { let _: String = model::report::headed_run(a, b); } }
    { fn f(a: model::variant::Variant, b: &[model::check::Outcome]) { let _: serde_json::Value = model::report::json(a, b); } }
    { fn f(a: &[model::check::Outcome], b: Duration, c: &str) { let _: String = model::report::larger(a, b, c); } }
    { fn f(a: model::variant::Variant, b: &[model::check::Outcome]) { let _: _ = model::report::missed(a, b); } }
    { fn f(a: model::variant::Variant, b: &[model::check::Outcome]) { let _: String = model::report::never_reached(a, b); } }
    { fn f(a: &str) { let _: String = model::report::sentence(a); } }
    { fn f(a: &[model::check::Outcome]) { let _: String = model::report::symmetry(a); } }
    { fn f(a: model::variant::Variant, b: &[model::check::Outcome], c: &str, d: bool) { let _: String = model::report::text(a, b, c, d); } }
    { fn f(a: Method, b: model::variant::Variant, c: &[model::check::Outcome], d: &str, e: bool) { let _: String = model::report::text_of(a, b, c, d, e); } }
    { fn f(a: &RecoveryTimes) { let _: serde_json::Value = model::report::times_json(a); } }
    { fn f(a: &RecoveryTimes) { let _: String = model::report::times_line(a); } }
    { fn f(a: Engine, b: &[model::check::Outcome], c: &str) { let _: String = model::report::too_large_for(a, b, c); } }
    { fn f(a: &model::check::Outcome) { let _: Option<String> = model::report::trouble(a); } }
    { fn f<'a>(a: impl Iterator<Item = (&'a model::check::Outcome, &'a RecoveryTimes)>) { let _: RecoveryTimes = model::report::worst_times(a); } }
    { fn f(a: Act) {
        match a {
            Act::Deliver { from, to, incarnation, message, snapshot } => { let _: ServerId = from; let _: ServerId = to; let _: Incarnation = incarnation; let _: Message<model::scope::Value> = message; let _: Option<Box<Kept>> = snapshot; }
            Act::Elect { server } => { let _: ServerId = server; }
            Act::Renew { server } => { let _: ServerId = server; }
            Act::Retry { server } => { let _: ServerId = server; }
            Act::Forward { server } => { let _: ServerId = server; }
            Act::CatchUp { server } => { let _: ServerId = server; }
            Act::Submit { server, update } => { let _: ServerId = server; let _: char = update; }
            Act::Change { server, number } => { let _: ServerId = server; let _: u8 = number; }
            Act::Read { server } => { let _: ServerId = server; }
            Act::Resign { server } => { let _: ServerId = server; }
            Act::Flush { server } => { let _: ServerId = server; }
            Act::Crash { server, kept } => { let _: ServerId = server; let _: u8 = kept; }
            Act::Clock { server, advance } => { let _: ServerId = server; let _: u8 = advance; }
            Act::Compact { server } => { let _: ServerId = server; }
            Act::Wipe { server } => { let _: ServerId = server; }
            Act::Damage { server, snapshot } => { let _: ServerId = server; let _: bool = snapshot; }
            Act::Doubt { server, clocks } => { let _: ServerId = server; let _: Vec<ServerId> = clocks; }
            Act::Tick { fast, fault } => { let _: Vec<ServerId> = fast; let _: Option<ClockFault> = fault; }
        }
    } }
    { fn f(a: &Act, b: model::system::Action) { let _: bool = <Act>::is(a, b); } }
    { fn f(a: Act) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + Serialize + From<model::system::Action> { a } }
    { fn f<'de>(a: Act) -> impl Deserialize<'de> { a } }
    let _: &str = EVERY_PROPERTY;
    { fn f(a: model::saved::Error) {
        match a {
            model::saved::Error::Io(v0, v1) => { let _: PathBuf = v0; let _: std::io::Error = v1; }
            model::saved::Error::Damaged(v0, v1) => { let _: PathBuf = v0; let _: String = v1; }
            model::saved::Error::Unknown(v0, v1) => { let _: PathBuf = v0; let _: String = v1; }
        }
    } }
    { fn f(a: model::saved::Error) -> impl Send + Sync + Debug + Display + std::error::Error { a } }
    { fn f(a: Failure) -> impl From<model::saved::Error> { a } }
    let _: &str = FORMAT;
    let _: u32 = SCHEMA;
    { fn f(a: Saved) {
        let Saved { schema: _, format: _, scope: _, variant: _, reductions: _, property: _, why: _, steps: _ } = a;
        let _: u32 = a.schema;
        let _: String = a.format;
        let _: SavedScope = a.scope;
        let _: Option<String> = a.variant;
        let _: Reductions = a.reductions;
        let _: String = a.property;
        let _: String = a.why;
        let _: Vec<SavedStep> = a.steps;
    } }
    { fn f(a: (&model::scope::Scope, model::variant::Variant, Reductions), b: &model::check::Counterexample) { let _: Saved = <Saved>::new(a, b); } }
    { fn f(a: &Saved) { let _: String = <Saved>::file_name(a); } }
    { fn f(a: &Saved, b: &Path) { let _: Result<(), model::saved::Error> = <Saved>::write(a, b); } }
    { fn f(a: &Path) { let _: Result<Saved, model::saved::Error> = <Saved>::read(a); } }
    { fn f(a: &Saved) { let _: Result<model::variant::Variant, String> = <Saved>::variant(a); } }
    { fn f(a: &Saved) { let _: model::scope::Scope = <Saved>::scope(a); } }
    { fn f(a: &Saved, b: Option<model::variant::Variant>) { let _: Result<model::system::System, String> = <Saved>::system(a, b); } }
    { fn f(a: Saved) -> impl Send + Sync + Clone + PartialEq + Debug + Serialize { a } }
    { fn f<'de>(a: Saved) -> impl Deserialize<'de> { a } }
    { fn f(a: SavedScope) {
        let SavedScope { name: _, bounds: _ } = a;
        let _: String = a.name;
        let _: model::scope::Scope = a.bounds;
    } }
    { fn f(a: SavedScope) -> impl Send + Sync + Clone + PartialEq + Debug + Serialize { a } }
    { fn f<'de>(a: SavedScope) -> impl Deserialize<'de> { a } }
    { fn f(a: SavedStep) {
        let SavedStep { action: _, words: _ } = a;
        let _: Act = a.action;
        let _: Vec<String> = a.words;
    } }
    { fn f(a: SavedStep) -> impl Send + Sync + Clone + PartialEq + Debug + Serialize { a } }
    { fn f<'de>(a: SavedStep) -> impl Deserialize<'de> { a } }
    { fn f(a: Batch) {
        let Batch { walks: _, steps: _, longest: _, overflowed: _, reached: _, failed: _ } = a;
        let _: u64 = a.walks;
        let _: u64 = a.steps;
        let _: u64 = a.longest;
        let _: u64 = a.overflowed;
        let _: BTreeSet<String> = a.reached;
        let _: Option<u64> = a.failed;
    } }
    { fn f(a: &Plan, b: Range<u64>) { let _: Batch = <Batch>::run(a, b); } }
    { fn f(a: &mut Batch, b: Batch) { let _: () = <Batch>::add(a, b); } }
    { fn f(a: Batch) -> impl Send + Sync + Clone + Default + Debug + Serialize { a } }
    { fn f<'de>(a: Batch) -> impl Deserialize<'de> { a } }
    { fn f(a: Plan) {
        let Plan { scope: _, variant: _, reductions: _, seed: _, steps_max: _ } = a;
        let _: model::scope::Scope = a.scope;
        let _: model::variant::Variant = a.variant;
        let _: Reductions = a.reductions;
        let _: u64 = a.seed;
        let _: usize = a.steps_max;
    } }
    { fn f(a: Plan) -> impl Send + Sync + Clone { a } }
    { fn f(a: Walk) {
        let Walk { scope: _, steps: _, reached: _, overflowed: _, run: _, fell: _ } = a;
        let _: model::scope::Scope = a.scope;
        let _: usize = a.steps;
        let _: Vec<&'static str> = a.reached;
        let _: bool = a.overflowed;
        let _: Run = a.run;
        let _: Option<&'static str> = a.fell;
    } }
    { fn f(a: Walk) -> impl Send + Sync { a } }
    { fn f(a: &Plan, b: &model::scope::Scope, c: &str, d: &Run) { let _: (model::system::System, Run) = model::simulate::minimise(a, b, c, d); } }
    { fn f() { let _: model::scope::Scope = model::simulate::timed(); } }
    { fn f(a: &Plan, b: u64) { let _: Walk = model::simulate::walk(a, b); } }
    { fn f(a: u8) { let _: model::scope::Scope = model::simulate::wide(a); } }
    { fn f(a: &model::system::System, b: &Steps) { let _: serde_json::Value = model::tell::itf::trace(a, b); } }
    { fn f(a: &model::scope::Scope, b: &str) { let _: Vec<String> = model::tell::notation::key(a, b); } }
    { fn f(a: &model::scope::Scope, b: &str) { let _: String = model::tell::notation::printed(a, b); } }
    { fn f(a: &model::scope::Scope) { let _: Option<String> = model::tell::notation::set_up_slots(a); } }
    { fn f(a: &model::scope::Scope) { let _: Vec<String> = model::tell::notation::setting(a); } }
    { fn f(a: Counts) {
        let Counts { transitions: _, distinct: _, depth: _ } = a;
        let _: usize = a.transitions;
        let _: usize = a.distinct;
        let _: usize = a.depth;
    } }
    { fn f(a: Counts) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug { a } }
    { fn f(a: &str) { let _: Option<Counts> = model::tell::published::counts(a); } }
    { fn f(a: &str) { let _: Option<usize> = model::tell::published::state_sets(a); } }
    { fn f(a: &str, b: model::refinement::Refused) { let _: String = model::tell::refusal::explained(a, b); } }
    { fn f(a: model::refinement::Refused) { let _: Option<&'static str> = model::tell::refusal::mistake(a); } }
    { fn f(a: &model::scope::Scope, b: &Node) { let _: Vec<String> = model::tell::standing::card(a, b); } }
    { fn f(a: &Node) { let _: Option<ServerId> = model::tell::standing::granted(a); } }
    { fn f(a: &Node) { let _: Vec<String> = model::tell::standing::sentences(a); } }
    let _: &[Stop] = STOPS;
    { fn f(a: Stop) {
        let Stop { variant: _, title: _, before: _, question: _, answer: _ } = a;
        let _: &'static str = a.variant;
        let _: &'static str = a.title;
        let _: &'static str = a.before;
        let _: &'static str = a.question;
        let _: &'static str = a.answer;
    } }
    { fn f(a: Stop) -> impl Send + Sync { a } }
    let _ = |a: &Steps| { let _: &[(model::state::State, Option<model::system::Action>)] = a; };
    { fn f(a: &model::check::Counterexample) { let _: String = model::why::reason(a); } }
    { fn f(a: &model::system::System, b: &str, c: &Steps) { let _: String = model::why::why(a, b, c); } }
    { fn f(a: &Act) { let _: String = model::words::act(a); } }
    { fn f(a: &model::scope::Scope, b: &Act) { let _: String = model::words::act_in(a, b); } }
    { fn f(a: model::system::Action) { let _: String = model::words::action(a); } }
    { fn f(a: &Act) { let _: String = model::words::at_server(a); } }
    { fn f(a: &model::scope::Scope, b: &Act) { let _: String = model::words::at_server_in(a, b); } }
    { fn f(a: &Command<model::scope::Value>) { let _: String = model::words::command(a); } }
    { fn f(a: &Message<model::scope::Value>) { let _: String = model::words::message(a); } }
    { fn f(a: &Record<model::scope::Value>) { let _: String = model::words::record_words(a); } }
    { fn f(a: Span) { let _: String = model::words::remaining(a); } }
    { fn f(a: impl IntoIterator<Item = ServerId>) { let _: String = model::words::servers(a); } }
    { fn f(a: &model::system::System, b: &model::state::State, c: model::system::Action, d: &model::state::State) { let _: Vec<String> = model::words::step(a, b, c, d); } }
    { fn f(a: &model::check::Counterexample) { let _: Vec<String> = model::words::steps(a); } }
    { fn f(a: impl IntoIterator<Item = ServerId>) { let _: String = model::words::the_servers(a); } }
    let _: &[Replacement] = REPLACEMENTS;
    { fn f(a: Replacement) {
        let Replacement { variant: _, operator: _, scope: _, long: _ } = a;
        let _: &'static str = a.variant;
        let _: Option<&'static str> = a.operator;
        let _: &'static str = a.scope;
        let _: bool = a.long;
    } }
    { fn f(a: Replacement) -> impl Send + Sync { a } }
    let _: &[Shared] = SHARED;
    { fn f(a: Shared) {
        let Shared { scope: _, reductions: _, configuration: _, long: _ } = a;
        let _: &'static str = a.scope;
        let _: Reductions = a.reductions;
        let _: &'static str = a.configuration;
        let _: bool = a.long;
    } }
    { fn f(a: Shared) -> impl Send + Sync { a } }
    { fn f(a: Difference) {
        let Difference { only_tlc: _, only_model: _ } = a;
        let _: Vec<String> = a.only_tlc;
        let _: Vec<String> = a.only_model;
    } }
    { fn f(a: &Difference) { let _: bool = <Difference>::is_empty(a); } }
    { fn f(a: Difference) -> impl Send + Sync + Default { a } }
    { fn f(a: Projected) {
        let _: usize = a.distinct;
    } }
    { fn f(a: &Projected) { let _: usize = <Projected>::count(a); } }
    { fn f(a: &Projected) { let _: String = <Projected>::dump(a); } }
    { fn f(a: &Projected, b: impl BufRead) { let _: Result<Difference, String> = <Projected>::against(a, b); } }
    { fn f(a: Projected) -> impl Send + Sync { a } }
    { fn f(a: &model::system::System) { let _: Projected = model::tlc::compare::project(a); } }
    { fn f(a: &model::scope::Scope, b: model::variant::Variant, c: Reductions) { let _: Result<String, String> = model::tlc::configuration(a, b, c); } }
    { fn f(a: &model::scope::Scope, b: model::variant::Variant, c: Reductions) { let _: Vec<(&'static str, String)> = model::tlc::constants(a, b, c); } }
    { fn f(a: &str) { let _: bool = model::tlc::has_property(a); } }
    { fn f(a: &str) { let _: String = model::tlc::invariant(a); } }
    let _: [&str; 8] = OBSERVED;
    { fn f(a: &model::scope::Scope) { let _: Projection = <Projection>::new(a); } }
    { fn f(a: &Projection, b: &Node) { let _: model::tlc::value::Value = <Projection>::node(a, b); } }
    { fn f(a: &Projection, b: &Envelope) { let _: model::tlc::value::Value = <Projection>::message(a, b); } }
    { fn f(a: &Projection, b: &Ghost) { let _: [model::tlc::value::Value; 8] = <Projection>::ghost(a, b); } }
    { fn f(a: Projection) -> impl Send + Sync { a } }
    { fn f(a: model::variant::Variant) { let _: Option<&'static Replacement> = model::tlc::replacement(a); } }
    { fn f(a: &str) { let _: Option<&'static Shared> = model::tlc::shared(a); } }
    { fn f(a: model::tlc::value::Value) {
        match a {
            model::tlc::value::Value::Truth(v0) => { let _: bool = v0; }
            model::tlc::value::Value::Number(v0) => { let _: i64 = v0; }
            model::tlc::value::Value::Text(v0) => { let _: String = v0; }
            model::tlc::value::Value::Set(v0) => { let _: BTreeSet<model::tlc::value::Value> = v0; }
            model::tlc::value::Value::Function(v0) => { let _: BTreeMap<model::tlc::value::Value, model::tlc::value::Value> = v0; }
        }
    } }
    { fn f(a: &str) { let _: model::tlc::value::Value = <model::tlc::value::Value>::text(a); } }
    { fn f(a: impl TryInto<i64>) { let _: model::tlc::value::Value = <model::tlc::value::Value>::number(a); } }
    { fn f<const N: usize>(a: [(&str, model::tlc::value::Value); N]) { let _: model::tlc::value::Value = <model::tlc::value::Value>::record::<N>(a); } }
    { fn f(a: impl IntoIterator<Item = model::tlc::value::Value>) { let _: model::tlc::value::Value = <model::tlc::value::Value>::sequence(a); } }
    { fn f(a: impl IntoIterator<Item = model::tlc::value::Value>) { let _: model::tlc::value::Value = <model::tlc::value::Value>::set(a); } }
    { fn f(a: impl IntoIterator<Item = (model::tlc::value::Value, model::tlc::value::Value)>) { let _: model::tlc::value::Value = <model::tlc::value::Value>::function(a); } }
    { fn f(a: model::tlc::value::Value) -> impl Send + Sync + Clone + PartialEq + Eq + PartialOrd + Ord + Debug + From<BTreeMap<model::tlc::value::Value, model::tlc::value::Value>> + Display { a } }
    { fn f(a: &str) { let _: Result<BTreeMap<String, model::tlc::value::Value>, String> = model::tlc::value::read_state(a); } }
}
