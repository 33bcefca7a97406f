// Every public item of `model` in a release that no later list uses alike. Written by `ci/releases.sh record`; never edit it.

use model::exit::{Exit, Failure};
use model::groups::{Found, Told};
use model::groups::merging::{Entry, Executor};
use model::groups::shards::{Group, Journey, Work};
use model::machine::ast::{Machine, Sort, Statement, Term, Variable};
use model::machine::sexpr::{Form};
use model::machine::without::{Part};
use model::proof::necessity::{Necessity, Need};
use model::proof::obligation::{Goal, Hypotheses, Obligation};
use model::proof::prove::{Finding, INSTANCES, Settings};
use model::proof::query::{Query};
use model::proof::report::{Proved};
use model::proof::smt::{Sizes, Smt, Writer};
use model::proof::solver::{Answer, Budget, Kind, Solver};
use model::scope::{Reductions};
use model::simulate::{Batch, Plan, Walk};
use model::state::{Envelope, Ghost, Kept, Node};
use model::system::tick::{ClockFault};
use model::tell::act::{Act};
use model::tell::difference::{Change, NETWORK};
use model::tell::explore::{Behind, Explored};
use model::tell::explore::server::{Pages, World};
use model::tell::html::{Cell};
use model::tell::page::{Checked};
use model::tell::published::{Counts};
use model::tell::replay::{Replay, Run};
use model::tell::report::{Table};
use model::tell::saved::{FORMAT, SCHEMA, Saved, SavedScope, SavedStep};
use model::tell::tour::{STOPS, Stop};
use model::tell::trials::{Trial};
use model::tell::why::{Steps};
use model::tlc::{REPLACEMENTS, Replacement, SHARED, Shared};
use model::tlc::compare::{Difference, Projected};
use model::variants::{Description};
use model::variants::rules::{Branch};
use serde::{Deserialize, Serialize};
use spec::{Command, Incarnation, Message, Record, ServerId, Span};
use spec::shard::{GroupId};
use stateright::{Model};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{Debug, Display};
use std::net::{SocketAddr, TcpListener};
use std::path::{Path, PathBuf};
use std::sync::{Mutex};
use std::sync::atomic::{AtomicBool, AtomicUsize};
use std::time::{Duration, Instant, SystemTime};

fn paths() {
    { use model::{exit, groups, machine, proof, scope, search, simulate, state, step, system, tell, tlc, variants}; }
    { use model::groups::{Found, Told, explore_scopes, merging, shards, shortest_run, variants}; }
    { use model::scope::{CLOCKS, Clocks, DEEP_SCOPES, ONE_PACE, OutOfBound, RESTART_CLOCKS, Reductions, SCOPES, SERVERS_MAX, SHORT_CLOCKS, Scope,
        TLC_SCOPES, UPDATES_MAX, VARIANT_SCOPES, Value, named}; }
    { use model::search::{Counterexample, Outcome, Progress, Request, Verdict, engine, explore, onward, run, run_and_tell}; }
    { use model::step::{Event, Input, Local, Stepper, boundary, covered, timer_bit}; }
    { use model::system::{Action, System, branch_coverage, liveness, memory, observer, probes, properties, reduction, refinement, tick}; }
    { use model::system::probes::{PROBES, Probe, Witness, mask}; }
    { use model::system::properties::{PROPERTIES, Property, RECOVERABILITY, REFINEMENT, Seen, place}; }
    { use model::tell::{act, diagram, difference, explore, html, page, published, replay, report, saved, standing, tour, trials, why, words}; }
    { use model::tell::explore::{Behind, Error, Explored, counterexample, listen, meant, page, server}; }
    { use model::tell::explore::meant::{reason}; }
    { use model::tell::page::{Checked, check, counterexample, proof, variants}; }
    { use model::tell::published::{Counts, counts}; }
    { use model::tell::report::{Table, about, again, conclusion, counterexample, exercised, exit, fitted, grouped, json, larger, missed, sentence, text};
        }
    { use model::tell::standing::{granted, sentences}; }
    { use model::tell::words::{act, action, at_server, command, message, record_words, remaining, servers, step, steps, the_servers}; }
}

fn items() {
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
            _ => {}
        }
    } }
    { fn f(a: Failure) {
        let _: Exit = a.exit;
        let _: String = a.message;
    } }
    { fn f(a: Failure) -> impl Send + Sync + Debug + From<model::tell::saved::Error> { a } }
    { fn f(a: Found) {
        let _: usize = a.states;
        let _: Vec<(&'static str, Vec<String>)> = a.fallen;
    } }
    { fn f(a: Told) {
        let _: &'static str = a.name;
        let _: &'static str = a.instead;
        let _: &'static str = a.falls;
        let _: &'static str = a.setting;
    } }
    { fn f(a: model::groups::merging::Action) {
        match a {
            model::groups::merging::Action::Choose(v0) => { let _: u8 = v0; }
            model::groups::merging::Action::GiveUp(v0, v1) => { let _: usize = v0; let _: u64 = v1; }
            model::groups::merging::Action::Cut(v0) => { let _: [usize; 2] = v0; }
            model::groups::merging::Action::Execute(v0) => { let _: usize = v0; }
            model::groups::merging::Action::PassBy(v0) => { let _: usize = v0; }
            _ => {}
        }
    } }
    { fn f(a: Entry) {
        match a {
            Entry::Command(v0) => { let _: u8 = v0; }
            Entry::GiveUp(v0) => { let _: u64 = v0; }
            _ => {}
        }
    } }
    { fn f(a: model::groups::merging::System) {
        let _: model::groups::merging::Scope = a.scope;
        let _: Option<(model::groups::merging::Variant, Told)> = a.variant;
    } }
    { fn f(a: model::groups::merging::Variant) {
        match a {
            model::groups::merging::Variant::GivesUpForOthers => {}
            model::groups::merging::Variant::CountsFromTheCut => {}
            model::groups::merging::Variant::Overtakes => {}
            model::groups::merging::Variant::AnswersEarly => {}
            _ => {}
        }
    } }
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
            _ => {}
        }
    } }
    { fn f(a: model::groups::shards::System) {
        let _: model::groups::shards::Scope = a.scope;
        let _: Option<(model::groups::shards::Variant, Told)> = a.variant;
    } }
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
            _ => {}
        }
    } }
    { fn f(a: Work) {
        match a {
            Work::Put(v0, v1) => { let _: u8 = v0; let _: i8 = v1; }
            Work::Add(v0, v1) => { let _: u8 = v0; let _: i8 = v1; }
            _ => {}
        }
    } }
    { fn f(a: model::proof::counterexample::Counterexample) {
        let _: Vec<usize> = a.sizes;
        let _: Vec<(model::proof::query::Asked, model::proof::counterexample::Value)> = a.values;
    } }
    { fn f(a: model::proof::counterexample::Value) {
        match a {
            model::proof::counterexample::Value::Truth(v0) => { let _: bool = v0; }
            model::proof::counterexample::Value::Number(v0, v1) => { let _: i64 = v0; let _: i64 = v1; }
            model::proof::counterexample::Value::Element(v0, v1) => { let _: usize = v0; let _: usize = v1; }
            _ => {}
        }
    } }
    { fn f<'a>(a: Necessity<'a>) {
        let _: Vec<(&'a Machine, Vec<Need>)> = a.machines;
        let _: Vec<(&'a str, &'a str)> = a.idle;
    } }
    { fn f(a: Need) {
        let _: Part = a.part;
        let _: String = a.name;
        let _: Vec<String> = a.refuted;
        let _: bool = a.claim;
    } }
    { fn f(a: Goal) {
        match a {
            Goal::Initially(v0) => { let _: usize = v0; }
            Goal::Keeps(v0, v1) => { let _: usize = v0; let _: usize = v1; }
            Goal::Property(v0) => { let _: usize = v0; }
            Goal::Lemma(v0) => { let _: usize = v0; }
            _ => {}
        }
    } }
    { fn f(a: Hypotheses) {
        match a {
            Hypotheses::Named => {}
            Hypotheses::All => {}
            _ => {}
        }
    } }
    { fn f<'a>(a: Obligation<'a>) {
        let _: &'a Machine = a.machine;
        let _: Goal = a.goal;
    } }
    { fn f(a: Finding) {
        let _: Kind = a.solver;
        let _: model::proof::prove::Verdict = a.verdict;
        let _: Duration = a.elapsed;
    } }
    { fn f<'a>(a: model::proof::prove::Outcome<'a>) {
        let _: Obligation<'a> = a.obligation;
        let _: Vec<Finding> = a.findings;
    } }
    { fn f(a: model::proof::prove::Progress) {
        let _: AtomicBool = a.stop;
        let _: AtomicUsize = a.done;
        let _: Mutex<Vec<String>> = a.running;
    } }
    { fn f(a: Settings) {
        let _: Vec<Solver> = a.solvers;
        let _: usize = a.workers;
        let _: Duration = a.limit;
    } }
    { fn f(a: model::proof::prove::Verdict) {
        match a {
            model::proof::prove::Verdict::Proved => {}
            model::proof::prove::Verdict::Refuted(v0) => { let _: Box<model::proof::counterexample::Counterexample> = v0; }
            model::proof::prove::Verdict::Unknown(v0) => { let _: String = v0; }
            _ => {}
        }
    } }
    { fn f(a: model::proof::query::Asked) {
        match a {
            model::proof::query::Asked::Before(v0, v1) => { let _: usize = v0; let _: Vec<usize> = v1; }
            model::proof::query::Asked::After(v0, v1) => { let _: usize = v0; let _: Vec<usize> = v1; }
            model::proof::query::Asked::Parameter(v0) => { let _: Variable = v0; }
            model::proof::query::Asked::Witness(v0) => { let _: Variable = v0; }
            _ => {}
        }
    } }
    { fn f(a: Query) {
        let _: String = a.text;
        let _: Vec<model::proof::query::Asked> = a.asked;
    } }
    { fn f<'a>(a: Proved<'a>) {
        let _: Vec<model::proof::prove::Outcome<'a>> = a.outcomes;
        let _: Vec<Kind> = a.solvers;
        let _: Option<String> = a.dropped;
        let _: Duration = a.elapsed;
    } }
    { fn f(a: Smt) {
        match a {
            Smt::Atom(v0) => { let _: String = v0; }
            Smt::List(v0) => { let _: Vec<Smt> = v0; }
            _ => {}
        }
    } }
    { fn f<'a>(a: Writer<'a>) {
        let _: &'a Machine = a.machine;
        let _: Vec<usize> = a.changed;
        let _: Option<&'a Sizes> = a.sizes;
    } }
    { fn f(a: Answer) {
        match a {
            Answer::Unsat => {}
            Answer::Sat(v0) => { let _: Vec<Form> = v0; }
            Answer::Unknown(v0) => { let _: String = v0; }
            _ => {}
        }
    } }
    { fn f<'a>(a: Budget<'a>) {
        let _: Instant = a.until;
        let _: &'a AtomicBool = a.stop;
    } }
    { fn f(a: Kind) {
        match a {
            Kind::Z3 => {}
            Kind::Cvc5 => {}
            _ => {}
        }
    } }
    { fn f(a: Solver) {
        let _: Kind = a.kind;
        let _: PathBuf = a.program;
    } }
    { fn f(a: Batch) {
        let _: u64 = a.walks;
        let _: u64 = a.steps;
        let _: u64 = a.longest;
        let _: u64 = a.overflowed;
        let _: BTreeSet<String> = a.reached;
        let _: Option<u64> = a.failed;
    } }
    { fn f(a: Plan) {
        let _: model::scope::Scope = a.scope;
        let _: model::variants::Variant = a.variant;
        let _: Reductions = a.reductions;
        let _: u64 = a.seed;
        let _: usize = a.steps_max;
    } }
    { fn f(a: Walk) {
        let _: model::scope::Scope = a.scope;
        let _: usize = a.steps;
        let _: Vec<&'static str> = a.reached;
        let _: bool = a.overflowed;
        let _: Run = a.run;
        let _: Option<&'static str> = a.fell;
    } }
    { fn f(a: &Plan, b: &model::scope::Scope, c: &str, d: &Run) { let _: (model::system::System, Run) = model::simulate::minimise(a, b, c, d); } }
    { fn f(a: Act) {
        match a {
            Act::Deliver { from, to, incarnation, message, snapshot, .. } => { let _: ServerId = from; let _: ServerId = to; let _: Incarnation = incarnation; let _: Message<model::scope::Value> = message; let _: Option<Box<Kept>> = snapshot; }
            Act::Elect { server, .. } => { let _: ServerId = server; }
            Act::Renew { server, .. } => { let _: ServerId = server; }
            Act::Retry { server, .. } => { let _: ServerId = server; }
            Act::Forward { server, .. } => { let _: ServerId = server; }
            Act::CatchUp { server, .. } => { let _: ServerId = server; }
            Act::Submit { server, update, .. } => { let _: ServerId = server; let _: char = update; }
            Act::Change { server, number, .. } => { let _: ServerId = server; let _: u8 = number; }
            Act::Read { server, .. } => { let _: ServerId = server; }
            Act::Resign { server, .. } => { let _: ServerId = server; }
            Act::Flush { server, .. } => { let _: ServerId = server; }
            Act::Crash { server, kept, .. } => { let _: ServerId = server; let _: u8 = kept; }
            Act::Clock { server, advance, .. } => { let _: ServerId = server; let _: u8 = advance; }
            Act::Compact { server, .. } => { let _: ServerId = server; }
            Act::Wipe { server, .. } => { let _: ServerId = server; }
            Act::Damage { server, snapshot, .. } => { let _: ServerId = server; let _: bool = snapshot; }
            Act::Doubt { server, clocks, .. } => { let _: ServerId = server; let _: Vec<ServerId> = clocks; }
            Act::Tick { fast, fault, .. } => { let _: Vec<ServerId> = fast; let _: Option<ClockFault> = fault; }
            _ => {}
        }
    } }
    { fn f(a: &Act, b: model::system::Action) { let _: bool = <Act>::is(a, b); } }
    { fn f(a: Act) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + Serialize + From<model::system::Action> { a } }
    { fn f<'de>(a: Act) -> impl Deserialize<'de> { a } }
    { fn f(a: &model::system::System, b: &Steps) { let _: String = model::tell::diagram::svg(a, b); } }
    { fn f(a: &model::system::System, b: &Steps, c: &str, d: &str) { let _: String = model::tell::diagram::titled(a, b, c, d); } }
    { fn f(a: Change) {
        let _: String = a.of;
        let _: String = a.what;
        let _: Option<String> = a.was;
        let _: Option<String> = a.is;
    } }
    { fn f(a: Change) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + Serialize { a } }
    let _: &str = NETWORK;
    { fn f(a: &model::system::System, b: &model::state::State, c: &model::state::State) { let _: Vec<Change> = model::tell::difference::between(a, b, c); } }
    { fn f(a: Behind) -> impl Send + Sync { a } }
    { fn f(a: model::tell::explore::Error) {
        match a {
            model::tell::explore::Error::Address(v0, v1) => { let _: SocketAddr = v0; let _: std::io::Error = v1; }
            model::tell::explore::Error::Survived => {}
            _ => {}
        }
    } }
    { fn f(a: model::tell::explore::Error) -> impl Send + Sync + Debug + Display + std::error::Error { a } }
    { fn f(a: Explored) {
        let _: model::system::System = a.0;
    } }
    { fn f(a: Explored) -> impl Send + Sync + Model { a } }
    { fn f(a: (&model::scope::Scope, model::variants::Variant, Reductions), b: &str, c: &model::system::System) { let _: Result<Run, model::tell::explore::Error> = model::tell::explore::counterexample(a, b, c); } }
    { fn f(a: SocketAddr) { let _: Result<TcpListener, model::tell::explore::Error> = model::tell::explore::listen(a); } }
    { fn f(a: &str) { let _: String = model::tell::explore::meant::reason(a); } }
    { fn f(a: &(String, String), b: &serde_json::Value) { let _: String = model::tell::explore::page::exported(a, b); } }
    { fn f(a: &(String, String)) { let _: String = model::tell::explore::page::live(a); } }
    { fn f() { let _: serde_json::Value = model::tell::explore::page::menu(); } }
    { fn f<'a>(a: model::tell::explore::server::Asked<'a>) {
        let _: &'a str = a.0;
    } }
    { fn f<'a>(a: model::tell::explore::server::Asked<'a>) -> impl Send + Sync { a } }
    { fn f(a: World) { let _: Pages = <Pages>::new(a); } }
    { fn f(a: &Pages) { let _: Result<String, model::tell::explore::Error> = <Pages>::link(a); } }
    { fn f(a: &Pages, b: TcpListener) { let _: Result<(), model::tell::explore::Error> = <Pages>::serve(a, b); } }
    { fn f(a: &Pages, b: &model::tell::explore::server::Asked<'_>) { let _: Result<serde_json::Value, (u16, String)> = <Pages>::place(a, b); } }
    { fn f(a: Pages) -> impl Send + Sync { a } }
    { fn f(a: World) {
        let _: model::system::System = a.system;
    } }
    { fn f(a: &model::scope::Scope, b: model::variants::Variant, c: Reductions) { let _: World = <World>::new(a, b, c); } }
    { fn f(a: &Saved) { let _: Result<World, String> = <World>::saved(a); } }
    { fn f(a: &World) { let _: Result<&str, model::tell::explore::Error> = <World>::opened(a); } }
    { fn f(a: &World) { let _: Result<Run, model::tell::explore::Error> = <World>::run(a); } }
    { fn f(a: &World) { let _: Result<usize, model::tell::explore::Error> = <World>::turn(a); } }
    { fn f(a: &World) { let _: Result<String, String> = <World>::export(a); } }
    { fn f(a: World) -> impl Send + Sync { a } }
    { fn f(a: Cell) {
        match a {
            Cell::Text(v0) => { let _: String = v0; }
            Cell::Code(v0) => { let _: String = v0; }
            Cell::Number(v0) => { let _: String = v0; }
            Cell::Mark(v0, v1) => { let _: bool = v0; let _: String = v1; }
            _ => {}
        }
    } }
    { fn f(a: impl Into<String>) { let _: Cell = <Cell>::text(a); } }
    { fn f(a: Cell) -> impl Send + Sync { a } }
    { fn f(a: &str) { let _: String = model::tell::html::escaped(a); } }
    { fn f(a: &str) { let _: String = model::tell::html::markdown(a); } }
    { fn f(a: &str, b: &str, c: &[(&str, &str, String)]) { let _: String = model::tell::html::page(a, b, c); } }
    { fn f(a: &str) { let _: String = model::tell::html::scrolling(a); } }
    { fn f(a: &str, b: &[&str], c: &[Vec<Cell>]) { let _: String = model::tell::html::table(a, b, c); } }
    { fn f(a: SystemTime) { let _: String = model::tell::html::utc(a); } }
    { fn f<'a>(a: Checked<'a>) {
        let _: model::variants::Variant = a.variant;
        let _: &'a [model::search::Outcome] = a.outcomes;
        let _: &'a [Saved] = a.saved;
        let _: SystemTime = a.moment;
    } }
    { fn f<'a>(a: Checked<'a>) -> impl Send + Sync { a } }
    { fn f(a: &Checked<'_>) { let _: String = model::tell::page::check(a); } }
    { fn f(a: &Saved, b: &str) { let _: String = model::tell::page::counterexample(a, b); } }
    { fn f(a: &[Machine], b: &Proved<'_>, c: SystemTime) { let _: String = model::tell::page::proof(a, b, c); } }
    { fn f(a: &[Trial], b: SystemTime) { let _: String = model::tell::page::variants(a, b); } }
    { fn f(a: Counts) {
        let _: usize = a.transitions;
        let _: usize = a.distinct;
        let _: usize = a.depth;
    } }
    { fn f(a: model::tell::replay::Refused) {
        let _: usize = a.step;
        let _: String = a.action;
        let _: Vec<String> = a.offered;
    } }
    { fn f(a: model::tell::replay::Refused) -> impl Send + Sync + Debug + Display { a } }
    { fn f(a: Replay) {
        let _: Run = a.run;
        let _: Option<usize> = a.violated;
        let _: Option<model::tell::replay::Refused> = a.refused;
    } }
    { fn f(a: Replay) -> impl Send + Sync { a } }
    let _ = |a: &Run| { let _: &Vec<(model::state::State, Option<model::system::Action>)> = a; };
    { fn f(a: &model::system::System, b: &model::state::State, c: &Act) { let _: Option<(model::system::Action, model::state::State)> = model::tell::replay::perform(a, b, c); } }
    { fn f(a: &model::system::System, b: &Saved) { let _: Replay = model::tell::replay::replay(a, b); } }
    { fn f(a: &[model::scope::Scope], b: Option<usize>) { let _: Table = <Table>::new(a, b); } }
    { fn f(a: &Table) { let _: String = <Table>::head(a); } }
    { fn f(a: &Table, b: &model::search::Outcome) { let _: String = <Table>::row(a, b); } }
    { fn f(a: Table) -> impl Send + Sync { a } }
    { fn f(a: Duration) { let _: String = model::tell::report::about(a); } }
    { fn f(a: &str, b: &Path) { let _: String = model::tell::report::again(a, b); } }
    { fn f(a: model::variants::Variant, b: &[model::search::Outcome]) { let _: String = model::tell::report::conclusion(a, b); } }
    { fn f(a: &model::search::Counterexample, b: &str) { let _: String = model::tell::report::counterexample(a, b); } }
    { fn f(a: &[model::search::Outcome]) { let _: BTreeSet<Branch> = model::tell::report::exercised(a); } }
    { fn f(a: model::variants::Variant, b: &[model::search::Outcome]) { let _: Exit = model::tell::report::exit(a, b); } }
    { fn f(a: &str, b: Option<usize>) { let _: String = model::tell::report::fitted(a, b); } }
    { fn f(a: usize) { let _: String = model::tell::report::grouped(a); } }
    { fn f(a: model::variants::Variant, b: &[model::search::Outcome]) { let _: serde_json::Value = model::tell::report::json(a, b); } }
    { fn f(a: &[model::search::Outcome], b: Duration, c: &str) { let _: String = model::tell::report::larger(a, b, c); } }
    { fn f(a: model::variants::Variant, b: &[model::search::Outcome]) { let _: _ = model::tell::report::missed(a, b); } }
    { fn f(a: &str) { let _: String = model::tell::report::sentence(a); } }
    { fn f(a: model::variants::Variant, b: &[model::search::Outcome], c: &str, d: bool) { let _: String = model::tell::report::text(a, b, c, d); } }
    { fn f(a: model::tell::saved::Error) {
        match a {
            model::tell::saved::Error::Io(v0, v1) => { let _: PathBuf = v0; let _: std::io::Error = v1; }
            model::tell::saved::Error::Damaged(v0, v1) => { let _: PathBuf = v0; let _: String = v1; }
            model::tell::saved::Error::Unknown(v0, v1) => { let _: PathBuf = v0; let _: String = v1; }
            _ => {}
        }
    } }
    { fn f(a: model::tell::saved::Error) -> impl Send + Sync + Debug + Display + std::error::Error { a } }
    { fn f(a: Failure) -> impl From<model::tell::saved::Error> { a } }
    let _: &str = FORMAT;
    let _: u32 = SCHEMA;
    { fn f(a: Saved) {
        let _: u32 = a.schema;
        let _: String = a.format;
        let _: SavedScope = a.scope;
        let _: Option<String> = a.variant;
        let _: Reductions = a.reductions;
        let _: String = a.property;
        let _: String = a.why;
        let _: Vec<SavedStep> = a.steps;
    } }
    { fn f(a: (&model::scope::Scope, model::variants::Variant, Reductions), b: &model::search::Counterexample) { let _: Saved = <Saved>::new(a, b); } }
    { fn f(a: &Saved) { let _: String = <Saved>::file_name(a); } }
    { fn f(a: &Saved, b: &Path) { let _: Result<(), model::tell::saved::Error> = <Saved>::write(a, b); } }
    { fn f(a: &Path) { let _: Result<Saved, model::tell::saved::Error> = <Saved>::read(a); } }
    { fn f(a: &Saved) { let _: Result<model::variants::Variant, String> = <Saved>::variant(a); } }
    { fn f(a: &Saved) { let _: model::scope::Scope = <Saved>::scope(a); } }
    { fn f(a: &Saved, b: Option<model::variants::Variant>) { let _: Result<model::system::System, String> = <Saved>::system(a, b); } }
    { fn f(a: Saved) -> impl Send + Sync + Clone + PartialEq + Debug + Serialize { a } }
    { fn f<'de>(a: Saved) -> impl Deserialize<'de> { a } }
    { fn f(a: SavedScope) {
        let _: String = a.name;
        let _: model::scope::Scope = a.bounds;
    } }
    { fn f(a: SavedScope) -> impl Send + Sync + Clone + PartialEq + Debug + Serialize { a } }
    { fn f<'de>(a: SavedScope) -> impl Deserialize<'de> { a } }
    { fn f(a: SavedStep) {
        let _: Act = a.action;
        let _: Vec<String> = a.words;
    } }
    { fn f(a: SavedStep) -> impl Send + Sync + Clone + PartialEq + Debug + Serialize { a } }
    { fn f<'de>(a: SavedStep) -> impl Deserialize<'de> { a } }
    { fn f(a: Stop) {
        let _: &'static str = a.variant;
        let _: &'static str = a.title;
        let _: &'static str = a.before;
        let _: &'static str = a.question;
        let _: &'static str = a.answer;
    } }
    { fn f(a: Trial) {
        let _: &'static Description = a.description;
        let _: model::search::Outcome = a.outcome;
        let _: Option<model::system::refinement::Refused> = a.refused;
    } }
    { fn f(a: &Trial) { let _: Option<&model::search::Verdict> = <Trial>::fell(a); } }
    { fn f(a: &Trial) { let _: Vec<&'static str> = <Trial>::also(a); } }
    { fn f(a: &Trial) { let _: bool = <Trial>::as_the_machine_says(a); } }
    { fn f(a: &Trial) { let _: Option<usize> = <Trial>::steps(a); } }
    { fn f(a: &Trial) { let _: Exit = <Trial>::exit(a); } }
    { fn f(a: Trial) -> impl Send + Sync { a } }
    { fn f(a: &[Trial], b: &str) { let _: String = model::tell::trials::conclusion(a, b); } }
    { fn f(a: &[Trial]) { let _: String = model::tell::trials::details(a); } }
    { fn f(a: &[Trial]) { let _: Exit = model::tell::trials::exit(a); } }
    { fn f(a: Option<usize>) { let _: String = model::tell::trials::head(a); } }
    { fn f(a: &[Trial]) { let _: serde_json::Value = model::tell::trials::json(a); } }
    { fn f(a: &Trial, b: Option<usize>) { let _: String = model::tell::trials::row(a, b); } }
    { fn f(a: &[&'static Description], b: usize, c: &model::search::Progress, d: &(dyn Fn(&Trial) + Sync)) { let _: Vec<Trial> = model::tell::trials::run(a, b, c, d); } }
    { fn f(a: &[&'static Description]) { let _: Vec<model::scope::Scope> = model::tell::trials::scopes(a); } }
    let _ = |a: &Steps| { let _: &[(model::state::State, Option<model::system::Action>)] = a; };
    { fn f(a: &model::search::Counterexample) { let _: String = model::tell::why::reason(a); } }
    { fn f(a: &model::system::System, b: &str, c: &Steps) { let _: String = model::tell::why::why(a, b, c); } }
    { fn f(a: &Act) { let _: String = model::tell::words::act(a); } }
    { fn f(a: model::system::Action) { let _: String = model::tell::words::action(a); } }
    { fn f(a: &Act) { let _: String = model::tell::words::at_server(a); } }
    { fn f(a: &Command<model::scope::Value>) { let _: String = model::tell::words::command(a); } }
    { fn f(a: &Message<model::scope::Value>) { let _: String = model::tell::words::message(a); } }
    { fn f(a: &Record<model::scope::Value>) { let _: String = model::tell::words::record_words(a); } }
    { fn f(a: Span) { let _: String = model::tell::words::remaining(a); } }
    { fn f(a: impl IntoIterator<Item = ServerId>) { let _: String = model::tell::words::servers(a); } }
    { fn f(a: &model::system::System, b: &model::state::State, c: model::system::Action, d: &model::state::State) { let _: Vec<String> = model::tell::words::step(a, b, c, d); } }
    { fn f(a: &model::search::Counterexample) { let _: Vec<String> = model::tell::words::steps(a); } }
    { fn f(a: impl IntoIterator<Item = ServerId>) { let _: String = model::tell::words::the_servers(a); } }
    { fn f(a: Replacement) {
        let _: &'static str = a.variant;
        let _: Option<&'static str> = a.operator;
        let _: &'static str = a.scope;
        let _: bool = a.long;
    } }
    { fn f(a: Shared) {
        let _: &'static str = a.scope;
        let _: Reductions = a.reductions;
        let _: &'static str = a.configuration;
        let _: bool = a.long;
    } }
    { fn f(a: Difference) {
        let _: Vec<String> = a.only_tlc;
        let _: Vec<String> = a.only_model;
    } }
    { fn f(a: &model::scope::Scope, b: model::variants::Variant, c: Reductions) { let _: Result<String, String> = model::tlc::configuration(a, b, c); } }
    { fn f(a: &model::scope::Scope, b: model::variants::Variant, c: Reductions) { let _: Vec<(&'static str, String)> = model::tlc::constants(a, b, c); } }
    { fn f(a: model::variants::Variant) { let _: Option<&'static Replacement> = model::tlc::replacement(a); } }
    { fn f(a: model::tlc::value::Value) {
        match a {
            model::tlc::value::Value::Truth(v0) => { let _: bool = v0; }
            model::tlc::value::Value::Number(v0) => { let _: i64 = v0; }
            model::tlc::value::Value::Text(v0) => { let _: String = v0; }
            model::tlc::value::Value::Set(v0) => { let _: BTreeSet<model::tlc::value::Value> = v0; }
            model::tlc::value::Value::Function(v0) => { let _: BTreeMap<model::tlc::value::Value, model::tlc::value::Value> = v0; }
            _ => {}
        }
    } }
}
