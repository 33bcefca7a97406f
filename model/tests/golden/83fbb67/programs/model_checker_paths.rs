// Every public item of `model_checker` in a release, used once. Written by `ci/release/releases.sh record`; never edit it.

use model_checker::{PaxosModel};
use model_checker::ask::{Answer, Ask, Unanswered};
use model_checker::machine::{SOURCES};
use model_checker::machine::ast::{Declared, Definition, Operator, Quantifier, Set, Sort, Statement, Symbol, Term, Variable};
use model_checker::machine::sexpr::{Content, Form, Position, Unread, Wrong};
use model_checker::paxos_model::{Holds, Narrator};
use model_checker::scope::{CLOCKS, Clocks, DEEP_SCOPES, ONE_PACE, OutOfBound, RESTART_CLOCKS, Reductions, SCOPES, SERVERS_MAX, SHORT_CLOCKS, Scope,
    TLC_SCOPES, UPDATES_MAX, VARIANT_SCOPES};
use model_checker::search::{Counterexample, Engine, Method, Outcome, Request};
use model_checker::search::engine::{End, Found, Path, Space};
use model_checker::search::engine::level::{CHUNK, Chunk, Filling, Level, Links};
use model_checker::search::engine::profile::{Profile};
use model_checker::search::engine::table::{Table};
use model_checker::search::onward::{Begun, Onward};
use model_checker::search::reduced::{Options, Visit};
use model_checker::search::reduced::shard::{Batch, Counts, Decoder, LinkId, Malformed, Shard, Shared, Sighting, Summary, Violation};
use model_checker::state::{Broken, Choice, Envelope, Facts, FactsRef, Ghost, GhostRef, Held, Kept, MESSAGES_MAX, MessageRef, MessageSet, NOW, NodeRef,
    WORDS};
use model_checker::state::intern::{Entry, Interned, Interner, Memo};
use model_checker::step::{Event, Local, Stepper};
use model_checker::step::durability::{Missing, Sent};
use model_checker::system::{System};
use model_checker::system::findings::{Findings};
use model_checker::system::liveness::{Amiss, Cycle, DEADLINE_TIMEOUTS, Happened, Lasso, Liveness, Network, Reason, RecoveryTimes, Stuck};
use model_checker::system::memory::{Memory};
use model_checker::system::observer::{Judged, Observer};
use model_checker::system::probes::{LIMITS, PROBES, Probe, Witness};
use model_checker::system::properties::{ANSWERS, BATCHES, NO_PANIC, PROPERTIES, RECOVERABILITY, REFINEMENT, STABLE_LEADER, Seen};
use model_checker::system::refinement::{Guard, Meaning, Outside, Refused, Whole};
use model_checker::system::refinement::abstraction::{Step};
use model_checker::system::refinement::act::{Act, Taken, When};
use model_checker::system::refinement::exercise::{WALKED};
use model_checker::system::refinement::history::{Run};
use model_checker::system::refinement::interpret::{Rigid, Structure, World};
use model_checker::system::tick::{ClockFault, Tick};
use model_checker::variants::{Description, Variant};
use model_checker::variants::boundary::{Cause};
use model_checker::variants::rules::{Branch, OUTCOMES, Watched};
use serde::{Deserialize, Serialize};
use spec::{Command, Config, ConfigError, Durable, Effect, Effects, Epoch, Incarnation, Leading, LocalTime, Membership, Message, Paxos, ReadId, Record,
    Replica, Rules, ServerId, ServerSet, SessionId, Slot, Snapshot, Span, Timer, View};
use stateright::{Model};
use std::borrow::{Cow};
use std::collections::{BTreeMap, BTreeSet};
use std::error::{Error};
use std::fmt::{Debug, Display};
use std::hash::{Hash};
use std::ops::{Deref};
use std::path::{PathBuf};
use std::sync::{Arc};
use std::sync::atomic::{AtomicBool, AtomicUsize};
use std::time::{Duration, Instant};

fn paths() {
    { use model_checker::{PaxosModel, ask, machine, paxos_model, scope, search, state, step, system, variants}; }
    { use model_checker::ask::{Answer, Ask, State, Unanswered}; }
    { use model_checker::machine::{SOURCES, ast, machines, read, sexpr, without}; }
    { use model_checker::machine::ast::{Action, Declared, Definition, Machine, Node, Operator, Quantifier, Set, Sort, Statement, Symbol, Term, Variable};
        }
    { use model_checker::machine::read::{read}; }
    { use model_checker::machine::sexpr::{Content, Form, Position, Unread, Wrong, read}; }
    { use model_checker::machine::without::{Part}; }
    { use model_checker::paxos_model::{Holds, Narrator, PaxosModel, always}; }
    { use model_checker::scope::{CLOCKS, Clocks, DEEP_SCOPES, FEATURES, Limits, ONE_PACE, OutOfBound, RESTART_CLOCKS, Reductions, SCOPES, SERVERS_MAX,
        SHORT_CLOCKS, Scope, TLC_SCOPES, UPDATES_MAX, VARIANT_SCOPES, Value, all, generated, named, table, topics}; }
    { use model_checker::scope::generated::{Coverage, deep, gap, has, planned, topics}; }
    { use model_checker::search::{Counterexample, Engine, Method, Outcome, Progress, Request, Verdict, engine, explore, explore_by, onward, outcome,
        reduced, run, run_and_tell, run_by, run_timed}; }
    { use model_checker::search::engine::{End, Found, Limits, Path, Progress, Space, level, profile, search, table}; }
    { use model_checker::search::engine::level::{CHUNK, Chunk, Filling, Level, Link, Links}; }
    { use model_checker::search::engine::profile::{Part, Profile, profile}; }
    { use model_checker::search::engine::table::{Table}; }
    { use model_checker::search::onward::{Begun, Onward, onward}; }
    { use model_checker::search::reduced::{Options, Visit, candidates, search, shard}; }
    { use model_checker::search::reduced::shard::{Batch, Counts, Decoder, Link, LinkId, Malformed, Shard, Shared, Sighting, Summary, Violation}; }
    { use model_checker::state::{Broken, Choice, Envelope, Facts, FactsRef, Ghost, GhostRef, Held, Kept, MESSAGES_MAX, MessageRef, MessageSet, NOW, Node,
        NodeRef, State, WORDS, intern, letter, members, ones}; }
    { use model_checker::state::intern::{Entry, Interned, Interner, Memo, content_hash}; }
    { use model_checker::step::{Event, Input, Local, Stepper, boundary, covered, durability, timer_bit}; }
    { use model_checker::step::durability::{Missing, Sent, covered, missing, sent, uncovered}; }
    { use model_checker::system::{Action, System, branch_coverage, findings, liveness, memory, observer, probes, properties, reduction, refinement, tick};
        }
    { use model_checker::system::branch_coverage::{Coverage, actions, branches, taken}; }
    { use model_checker::system::findings::{Findings}; }
    { use model_checker::system::liveness::{Amiss, Cycle, DEADLINE_TIMEOUTS, Happened, Lasso, Liveness, Network, Reason, RecoveryTimes, Stuck}; }
    { use model_checker::system::memory::{Memory}; }
    { use model_checker::system::observer::{Judged, Observer, refused, shows}; }
    { use model_checker::system::probes::{FEATURES, LIMITS, PROBES, Probe, Witness, mask, wide_mask}; }
    { use model_checker::system::properties::{ANSWERS, BATCHES, NO_PANIC, PROPERTIES, Property, RECOVERABILITY, REFINEMENT, STABLE_LEADER, Seen, can_fail,
        place}; }
    { use model_checker::system::reduction::{Says, dead, receiver_says, sender_says}; }
    { use model_checker::system::refinement::{Guard, Machine, Meaning, Outside, Refused, Verdict, Whole, abstraction, act, actions, exercise, file,
        global, guards, history, interpret, recovery_file}; }
    { use model_checker::system::refinement::abstraction::{Step, floor, leading, view_of}; }
    { use model_checker::system::refinement::act::{Act, Taken, When}; }
    { use model_checker::system::refinement::exercise::{WALKED, idle_guards, idle_without, walk}; }
    { use model_checker::system::refinement::global::{Whole}; }
    { use model_checker::system::refinement::guards::{Guard, Outside, Refused}; }
    { use model_checker::system::refinement::history::{History, Run, lost_disk}; }
    { use model_checker::system::refinement::history::lost_disk::{along}; }
    { use model_checker::system::refinement::interpret::{Rigid, Says, Structure, Value, World}; }
    { use model_checker::system::tick::{ClockFault, Tick, timed}; }
    { use model_checker::variants::{Description, Variant, all, apply, boundary, catalog, find, followed, named, rules, table}; }
    { use model_checker::variants::boundary::{Cause}; }
    { use model_checker::variants::rules::{Branch, OUTCOMES, Watched, take_outcomes}; }
    { use model_checker::variants::table::{Variant, markdown}; }
}

fn items() {
    { fn f(a: PaxosModel) {
        let _: Arc<System> = a.system;
    } }
    { fn f(a: &Scope) { let _: PaxosModel = <PaxosModel>::new(a); } }
    { fn f(a: PaxosModel, b: &'static dyn Narrator) { let _: PaxosModel = <PaxosModel>::narrated_by(a, b); } }
    { fn f(a: PaxosModel) -> impl Send + Sync + Clone + From<System> + From<Arc<System>> + Model + Holds { a } }
    { fn f(a: Answer) {
        let _: bool = a.holds;
        let _: Option<Counterexample> = a.run;
    } }
    { fn f(a: Answer) -> impl Send + Sync { a } }
    { fn f(a: &Scope) { let _: Ask = <Ask>::new(a); } }
    { fn f(a: Ask, b: Engine) { let _: Ask = <Ask>::engine(a, b); } }
    { fn f(a: Ask, b: Duration) { let _: Ask = <Ask>::time_limit(a, b); } }
    { fn f(a: &Ask, b: &'static str, c: impl Fn(model_checker::ask::State<'_>) -> bool + Send + Sync + 'static) { let _: Result<Answer, Unanswered> = <Ask>::always(a, b, c); } }
    { fn f(a: &Ask, b: &'static str, c: impl Fn(model_checker::ask::State<'_>) -> bool + Send + Sync + 'static) { let _: Result<Answer, Unanswered> = <Ask>::sometimes(a, b, c); } }
    { fn f(a: Ask) -> impl Send + Sync + Clone + Debug { a } }
    { fn f<'a>(a: model_checker::ask::State<'a>) { let _: &'a [NodeRef] = <model_checker::ask::State<'a>>::servers(a); } }
    { fn f<'a>(a: model_checker::ask::State<'a>) { let _: &'a Ghost = <model_checker::ask::State<'a>>::ghost(a); } }
    { fn f<'a>(a: model_checker::ask::State<'a>) -> impl Send + Sync + Clone + Copy { a } }
    { fn f(a: Unanswered) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + Display + Error { a } }
    let _: &[(&str, &str)] = SOURCES;
    { fn f(a: model_checker::machine::ast::Action) {
        let model_checker::machine::ast::Action { name: _, parameters: _, doc: _, guards: _, sets: _ } = a;
        let _: String = a.name;
        let _: Vec<Variable> = a.parameters;
        let _: String = a.doc;
        let _: Vec<Statement> = a.guards;
        let _: Vec<Set> = a.sets;
    } }
    { fn f(a: model_checker::machine::ast::Action) -> impl Send + Sync + Clone + Debug { a } }
    { fn f(a: Declared) {
        let Declared { name: _, doc: _ } = a;
        let _: String = a.name;
        let _: String = a.doc;
    } }
    { fn f(a: Declared) -> impl Send + Sync + Clone + Debug { a } }
    { fn f(a: Definition) {
        let Definition { name: _, parameters: _, doc: _, body: _, mentions: _ } = a;
        let _: String = a.name;
        let _: Vec<Variable> = a.parameters;
        let _: String = a.doc;
        let _: Term = a.body;
        let _: Vec<usize> = a.mentions;
    } }
    { fn f(a: Definition) -> impl Send + Sync + Clone + Debug { a } }
    { fn f(a: model_checker::machine::ast::Machine) {
        let model_checker::machine::ast::Machine { file: _, text: _, name: _, doc: _, sorts: _, symbols: _, definitions: _, axioms: _, initially: _, actions: _, invariants: _, properties: _, lemmas: _ } = a;
        let _: String = a.file;
        let _: String = a.text;
        let _: String = a.name;
        let _: String = a.doc;
        let _: Vec<Declared> = a.sorts;
        let _: Vec<Symbol> = a.symbols;
        let _: Vec<Definition> = a.definitions;
        let _: Vec<Statement> = a.axioms;
        let _: Vec<Statement> = a.initially;
        let _: Vec<model_checker::machine::ast::Action> = a.actions;
        let _: Vec<Statement> = a.invariants;
        let _: Vec<Statement> = a.properties;
        let _: Vec<Statement> = a.lemmas;
    } }
    { fn f(a: &model_checker::machine::ast::Machine, b: Sort) { let _: &str = <model_checker::machine::ast::Machine>::sort_name(a, b); } }
    { fn f(a: &model_checker::machine::ast::Machine, b: &str) { let _: Option<usize> = <model_checker::machine::ast::Machine>::symbol(a, b); } }
    { fn f(a: &model_checker::machine::ast::Machine, b: &str) { let _: Option<&model_checker::machine::ast::Action> = <model_checker::machine::ast::Machine>::action(a, b); } }
    { fn f(a: &model_checker::machine::ast::Machine, b: &Term) { let _: Vec<usize> = <model_checker::machine::ast::Machine>::mentions(a, b); } }
    { fn f(a: &model_checker::machine::ast::Machine, b: model_checker::machine::without::Part) { let _: model_checker::machine::ast::Machine = <model_checker::machine::ast::Machine>::without(a, b); } }
    { fn f(a: model_checker::machine::ast::Machine) -> impl Send + Sync + Clone + Debug + Default { a } }
    { fn f(a: model_checker::machine::ast::Node) {
        match a {
            model_checker::machine::ast::Node::Truth(v0) => { let _: bool = v0; }
            model_checker::machine::ast::Node::Number(v0, v1) => { let _: i64 = v0; let _: i64 = v1; }
            model_checker::machine::ast::Node::Variable(v0) => { let _: usize = v0; }
            model_checker::machine::ast::Node::Apply(v0, v1) => { let _: usize = v0; let _: Vec<Term> = v1; }
            model_checker::machine::ast::Node::Call(v0, v1) => { let _: usize = v0; let _: Vec<Term> = v1; }
            model_checker::machine::ast::Node::Operation(v0, v1) => { let _: Operator = v0; let _: Vec<Term> = v1; }
            model_checker::machine::ast::Node::Quantified(v0, v1, v2) => { let _: Quantifier = v0; let _: Vec<Variable> = v1; let _: Box<Term> = v2; }
        }
    } }
    { fn f(a: model_checker::machine::ast::Node) -> impl Send + Sync + Clone + Debug { a } }
    { fn f(a: Operator) {
        match a {
            Operator::Not => {}
            Operator::And => {}
            Operator::Or => {}
            Operator::Implies => {}
            Operator::Equal => {}
            Operator::Distinct => {}
            Operator::If => {}
            Operator::Less => {}
            Operator::AtMost => {}
            Operator::Greater => {}
            Operator::AtLeast => {}
            Operator::Plus => {}
            Operator::Minus => {}
            Operator::Times => {}
            Operator::Over => {}
        }
    } }
    { fn f() { let _: &'static [(&'static str, Operator)] = <Operator>::ALL; } }
    { fn f(a: Operator) { let _: &'static str = <Operator>::name(a); } }
    { fn f(a: Operator) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Hash + Debug { a } }
    { fn f(a: Quantifier) {
        match a {
            Quantifier::All => {}
            Quantifier::Some => {}
        }
    } }
    { fn f(a: Quantifier) { let _: &'static str = <Quantifier>::name(a); } }
    { fn f(a: Quantifier) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug { a } }
    { fn f(a: Set) {
        let Set { symbol: _, variables: _, term: _ } = a;
        let _: usize = a.symbol;
        let _: Vec<Variable> = a.variables;
        let _: Term = a.term;
    } }
    { fn f(a: Set) -> impl Send + Sync + Clone + Debug { a } }
    { fn f(a: Sort) {
        match a {
            Sort::Bool => {}
            Sort::Int => {}
            Sort::Real => {}
            Sort::Declared(v0) => { let _: usize = v0; }
        }
    } }
    { fn f(a: Sort) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Hash + Debug { a } }
    { fn f(a: Statement) {
        let Statement { name: _, doc: _, term: _, by: _ } = a;
        let _: String = a.name;
        let _: String = a.doc;
        let _: Term = a.term;
        let _: Vec<usize> = a.by;
    } }
    { fn f(a: Statement) -> impl Send + Sync + Clone + Debug { a } }
    { fn f(a: Symbol) {
        let Symbol { name: _, arguments: _, result: _, doc: _, state: _ } = a;
        let _: String = a.name;
        let _: Vec<Sort> = a.arguments;
        let _: Sort = a.result;
        let _: String = a.doc;
        let _: bool = a.state;
    } }
    { fn f(a: Symbol) -> impl Send + Sync + Clone + Debug { a } }
    { fn f(a: Term) {
        let Term { node: _, sort: _, at: _ } = a;
        let _: model_checker::machine::ast::Node = a.node;
        let _: Sort = a.sort;
        let _: Position = a.at;
    } }
    { fn f<'a>(a: &'a Term, b: &mut impl FnMut(&'a Term)) { let _: () = <Term>::each(a, b); } }
    { fn f(a: Term) -> impl Send + Sync + Clone + Debug { a } }
    { fn f(a: Variable) {
        let Variable { name: _, sort: _ } = a;
        let _: String = a.name;
        let _: Sort = a.sort;
    } }
    { fn f(a: Variable) -> impl Send + Sync + Clone + Debug { a } }
    { fn f() { let _: Result<Vec<model_checker::machine::ast::Machine>, Wrong> = model_checker::machine::machines(); } }
    { fn f(a: &str, b: &str) { let _: Result<model_checker::machine::ast::Machine, Wrong> = model_checker::machine::read::read(a, b); } }
    { fn f(a: Content) {
        match a {
            Content::Atom(v0) => { let _: String = v0; }
            Content::Text(v0) => { let _: String = v0; }
            Content::List(v0) => { let _: Vec<Form> = v0; }
        }
    } }
    { fn f(a: Content) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    { fn f(a: Form) {
        let Form { at: _, content: _ } = a;
        let _: Position = a.at;
        let _: Content = a.content;
    } }
    { fn f(a: &Form) { let _: Option<&str> = <Form>::atom(a); } }
    { fn f(a: &Form) { let _: Option<&str> = <Form>::text(a); } }
    { fn f(a: &Form) { let _: Option<&[Form]> = <Form>::list(a); } }
    { fn f(a: Form) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    { fn f(a: Position) {
        let Position { line: _, column: _ } = a;
        let _: usize = a.line;
        let _: usize = a.column;
    } }
    { fn f(a: Position) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Default { a } }
    let _ = |a: &Unread| { let _: &(Position, String) = a; };
    { fn f(a: Wrong) {
        let Wrong { file: _, at: _, message: _ } = a;
        let _: String = a.file;
        let _: Position = a.at;
        let _: String = a.message;
    } }
    { fn f(a: Wrong) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + Display + Error { a } }
    { fn f(a: &str) { let _: Result<Vec<Form>, Unread> = model_checker::machine::sexpr::read(a); } }
    { fn f(a: model_checker::machine::without::Part) {
        match a {
            model_checker::machine::without::Part::Guard(v0, v1) => { let _: usize = v0; let _: usize = v1; }
            model_checker::machine::without::Part::Invariant(v0) => { let _: usize = v0; }
            model_checker::machine::without::Part::Axiom(v0) => { let _: usize = v0; }
        }
    } }
    { fn f(a: &model_checker::machine::ast::Machine) { let _: Vec<model_checker::machine::without::Part> = <model_checker::machine::without::Part>::guards(a); } }
    { fn f(a: &model_checker::machine::ast::Machine) { let _: Vec<model_checker::machine::without::Part> = <model_checker::machine::without::Part>::invariants(a); } }
    { fn f(a: &model_checker::machine::ast::Machine) { let _: Vec<model_checker::machine::without::Part> = <model_checker::machine::without::Part>::axioms(a); } }
    { fn f(a: &model_checker::machine::ast::Machine) { let _: Vec<model_checker::machine::without::Part> = <model_checker::machine::without::Part>::all(a); } }
    { fn f(a: model_checker::machine::without::Part, b: &model_checker::machine::ast::Machine) { let _: String = <model_checker::machine::without::Part>::name(a, b); } }
    { fn f(a: model_checker::machine::without::Part) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug { a } }
    { struct Own<Inner>(Inner);
      impl<Inner: Holds> Holds for Own<Inner> where Self: Model<State = model_checker::state::State> {
        fn holds(self: &Self, _: usize, _: &model_checker::state::State) -> bool { loop {} }
    } }
    { struct Own<Inner>(Inner);
      impl<Inner: Narrator> Narrator for Own<Inner> where Self: Sync {
        fn action(self: &Self, _: model_checker::system::Action) -> String { loop {} }
        fn step(self: &Self, _: &System, _: &model_checker::state::State, _: model_checker::system::Action, _: &model_checker::state::State) -> String { loop {} }
        fn diagram(self: &Self, _: &System, _: &[(model_checker::state::State, Option<model_checker::system::Action>)]) -> String { loop {} }
    } }
    { fn f<M: Holds>(a: u64) { let _: Vec<stateright::Property<M>> = model_checker::paxos_model::always::<M>(a); } }
    let _: Clocks = CLOCKS;
    { fn f(a: Clocks) {
        let Clocks { lease_term: _, grant_term: _, slow: _, fast: _ } = a;
        let _: u8 = a.lease_term;
        let _: u8 = a.grant_term;
        let _: u8 = a.slow;
        let _: u8 = a.fast;
    } }
    { fn f(a: Clocks) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: Clocks) -> impl Deserialize<'de> { a } }
    let _: &[Scope] = DEEP_SCOPES;
    let _: &[(&str, &str)] = model_checker::scope::FEATURES;
    { fn f(a: model_checker::scope::Limits) {
        let _: Option<u8> = a.window;
        let _: Option<u8> = a.window_values;
        let _: Option<u8> = a.list_values;
        let _: Option<u8> = a.slots_ahead_max;
        let _: Option<u8> = a.waiting_max;
        let _: Option<u8> = a.slow_rounds;
        let _: bool = a.opens;
        let _: bool = a.backoff;
        let _: bool = a.timers;
        let _: bool = a.repeats;
        let _: bool = a.load;
        let _: bool = a.changes_in_order;
        let _: bool = a.distinct_servers;
        let _: bool = a.distinct_updates;
        let _: bool = a.twins;
    } }
    { fn f() { let _: model_checker::scope::Limits = <model_checker::scope::Limits>::NONE; } }
    { fn f(a: &model_checker::scope::Limits) { let _: bool = <model_checker::scope::Limits>::is_none(a); } }
    { fn f(a: model_checker::scope::Limits) -> impl Send + Sync + Clone + Copy + Default + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: model_checker::scope::Limits) -> impl Deserialize<'de> where model_checker::scope::Limits: Default { a } }
    let _: Clocks = ONE_PACE;
    { fn f(a: OutOfBound) {
        let OutOfBound { server: _, doubts: _ } = a;
        let _: ServerId = a.server;
        let _: u8 = a.doubts;
    } }
    { fn f(a: &OutOfBound, b: ServerId, c: u8) { let _: ServerSet = <OutOfBound>::doubted_by(a, b, c); } }
    { fn f(a: OutOfBound) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: OutOfBound) -> impl Deserialize<'de> { a } }
    let _: Clocks = RESTART_CLOCKS;
    { fn f(a: Reductions) {
        let Reductions { own_at_once: _, drop_dead: _, symmetric: _ } = a;
        let _: bool = a.own_at_once;
        let _: bool = a.drop_dead;
        let _: bool = a.symmetric;
    } }
    { fn f() { let _: Reductions = <Reductions>::ON; } }
    { fn f() { let _: Reductions = <Reductions>::OFF; } }
    { fn f(a: Reductions) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: Reductions) -> impl Deserialize<'de> { a } }
    let _: &[Scope] = SCOPES;
    let _: usize = SERVERS_MAX;
    let _: Clocks = SHORT_CLOCKS;
    { fn f(a: Scope) {
        let Scope { name: _, purpose: _, large: _, servers: _, founders: _, change: _, other_change: _, learners: _, quorums: _, slots: _, views: _, views_each: _, candidates: _, begun: _, cut: _, updates: _, retries: _, crashes: _, crashes_together: _, rounds: _, rounds_together: _, resigns: _, reads: _, lease: _, out_of_bound: _, still: _, restart_lease: _, sessions_max: _, catch_up_max: _, part_votes: _, limits: _, pre_votes: _, message_max: _, compactions: _, wipes: _, damages: _, flush: _, forward: _, one_client: _, every_message: _, own_late: _, recovery: _, one_fault: _, patient: _, probes: _ } = a;
        let _: &'static str = a.name;
        let _: &'static str = a.purpose;
        let _: bool = a.large;
        let _: u8 = a.servers;
        let _: Option<u8> = a.founders;
        let _: Option<(u8, u8)> = a.change;
        let _: Option<(u8, u8)> = a.other_change;
        let _: bool = a.learners;
        let _: Option<(u8, u8)> = a.quorums;
        let _: u8 = a.slots;
        let _: u8 = a.views;
        let _: u8 = a.views_each;
        let _: Option<u8> = a.candidates;
        let _: bool = a.begun;
        let _: Option<[(u8, u8); 3]> = a.cut;
        let _: u8 = a.updates;
        let _: u8 = a.retries;
        let _: u8 = a.crashes;
        let _: Option<u8> = a.crashes_together;
        let _: u8 = a.rounds;
        let _: Option<u8> = a.rounds_together;
        let _: u8 = a.resigns;
        let _: u8 = a.reads;
        let _: Option<Clocks> = a.lease;
        let _: Option<OutOfBound> = a.out_of_bound;
        let _: bool = a.still;
        let _: Option<Clocks> = a.restart_lease;
        let _: Option<u8> = a.sessions_max;
        let _: Option<u8> = a.catch_up_max;
        let _: Option<u8> = a.part_votes;
        let _: model_checker::scope::Limits = a.limits;
        let _: bool = a.pre_votes;
        let _: Option<u8> = a.message_max;
        let _: u8 = a.compactions;
        let _: u8 = a.wipes;
        let _: u8 = a.damages;
        let _: bool = a.flush;
        let _: bool = a.forward;
        let _: bool = a.one_client;
        let _: bool = a.every_message;
        let _: bool = a.own_late;
        let _: bool = a.recovery;
        let _: bool = a.one_fault;
        let _: bool = a.patient;
        let _: &'static [&'static str] = a.probes;
    } }
    { fn f() { let _: Scope = <Scope>::custom(); } }
    { fn f(a: &Scope) { let _: Scope = <Scope>::unnamed(a); } }
    { fn f(a: &Scope, b: ServerId) { let _: Config = <Scope>::config(a, b); } }
    { fn f(a: &Scope, b: ServerId) { let _: Config = <Scope>::restart_config(a, b); } }
    { fn f(a: &Scope) { let _: Result<(), String> = <Scope>::validate(a); } }
    { fn f(a: &Scope) { let _: _ = <Scope>::changes(a); } }
    { fn f(a: &Scope) { let _: u8 = <Scope>::most_voters(a); } }
    { fn f(a: &Scope, b: ServerId, c: ServerId) { let _: bool = <Scope>::cuts(a, b, c); } }
    { fn f(a: &Scope, b: &Message<model_checker::scope::Value>) { let _: bool = <Scope>::is_too_long(a, b); } }
    { fn f(a: &Scope, b: model_checker::scope::Value) { let _: (SessionId, u64) = <Scope>::request(a, b); } }
    { fn f(a: &Scope) { let _: u64 = <Scope>::sessions(a); } }
    { fn f(a: &Scope) { let _: u64 = <Scope>::highest_slot(a); } }
    { fn f(a: &Scope) { let _: String = <Scope>::bounds(a); } }
    { fn f(a: &Scope) { let _: bool = <Scope>::is_refined(a); } }
    { fn f(a: &Scope) { let _: bool = <Scope>::promises_progress(a); } }
    { fn f(a: &Scope) { let _: bool = <Scope>::survives_a_fault(a); } }
    { fn f(a: &Scope) { let _: bool = <Scope>::disks_fail(a); } }
    { fn f(a: Scope) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: Scope) -> impl Deserialize<'de> { a } }
    let _: &[Scope] = TLC_SCOPES;
    let _: u8 = UPDATES_MAX;
    let _: &[Scope] = VARIANT_SCOPES;
    let _ = |a: &model_checker::scope::Value| { let _: &u8 = a; };
    { fn f() { let _: _ = model_checker::scope::all(); } }
    { fn f(a: model_checker::scope::generated::Coverage) {
        let _: usize = a.total;
        let _: Vec<String> = a.uncovered;
    } }
    { fn f(a: usize, b: &[&str]) { let _: model_checker::scope::generated::Coverage = <model_checker::scope::generated::Coverage>::of_size(a, b); } }
    { fn f(a: &[&str]) { let _: model_checker::scope::generated::Coverage = <model_checker::scope::generated::Coverage>::of_repeats(a); } }
    { fn f(a: model_checker::scope::generated::Coverage) -> impl Send + Sync + Debug { a } }
    { fn f() { let _: Vec<Scope> = model_checker::scope::generated::deep(); } }
    { fn f(a: &str) { let _: Option<&'static str> = model_checker::scope::generated::gap(a); } }
    { fn f(a: &str) { let _: bool = model_checker::scope::generated::has(a); } }
    { fn f() { let _: &'static [Scope] = model_checker::scope::generated::planned(); } }
    { fn f() { let _: [(&'static str, Vec<&'static Scope>); 2] = model_checker::scope::generated::topics(); } }
    { fn f(a: &str) { let _: Option<&'static Scope> = model_checker::scope::named(a); } }
    { fn f() { let _: _ = model_checker::scope::table(); } }
    { fn f() { let _: _ = model_checker::scope::topics(); } }
    { fn f(a: Counterexample) {
        let Counterexample { system: _, property: _, path: _, file: _ } = a;
        let _: Arc<System> = a.system;
        let _: &'static str = a.property;
        let _: Vec<(model_checker::state::State, Option<model_checker::system::Action>)> = a.path;
        let _: Option<PathBuf> = a.file;
    } }
    { fn f(a: &Counterexample) { let _: usize = <Counterexample>::steps(a); } }
    { fn f(a: &Counterexample) { let _: Option<Refused> = <Counterexample>::refused(a); } }
    { fn f(a: Counterexample) -> impl Send + Sync { a } }
    { fn f(a: Engine) {
        match a {
            Engine::Plain => {}
            Engine::Stateright => {}
            Engine::Reduced => {}
            Engine::StaterightSets => {}
            _ => {}
        }
    } }
    { fn f(a: Engine) { let _: &'static str = <Engine>::name(a); } }
    { fn f(a: Engine) { let _: &'static str = <Engine>::counts(a); } }
    { fn f(a: Engine) -> impl Send + Sync + Clone + Copy + Default + PartialEq + Eq + Debug { a } }
    { fn f(a: Method) -> impl From<Engine> { a } }
    { fn f(a: Method) {
        let _: Engine = a.engine;
        let _: bool = a.stops_at_first;
    } }
    { fn f(a: Method) -> impl Send + Sync + Clone + Copy + Default + PartialEq + Eq + Debug + From<Engine> { a } }
    { fn f(a: Outcome) {
        let Outcome { scope: _, transitions: _, distinct: _, depth: _, elapsed: _, peak_bytes: _, incomplete: _, verdicts: _, probes: _, exercised: _ } = a;
        let _: Scope = a.scope;
        let _: usize = a.transitions;
        let _: usize = a.distinct;
        let _: usize = a.depth;
        let _: Duration = a.elapsed;
        let _: usize = a.peak_bytes;
        let _: Option<&'static str> = a.incomplete;
        let _: Vec<model_checker::search::Verdict> = a.verdicts;
        let _: Vec<(&'static str, bool)> = a.probes;
        let _: BTreeSet<Branch> = a.exercised;
    } }
    { fn f(a: &Outcome) { let _: bool = <Outcome>::holds(a); } }
    { fn f(a: &Outcome) { let _: bool = <Outcome>::complete(a); } }
    { fn f(a: &Outcome) { let _: bool = <Outcome>::begun(a); } }
    { fn f(a: &Outcome, b: &str) { let _: bool = <Outcome>::tests(a, b); } }
    { fn f(a: &Outcome) { let _: bool = <Outcome>::all_reached(a); } }
    { fn f(a: &Outcome) { let _: f64 = <Outcome>::collision_chance(a); } }
    { fn f(a: Outcome) -> impl Send + Sync { a } }
    { fn f(a: model_checker::search::Progress) {
        let model_checker::search::Progress { searches: _, done: _, stop: _ } = a;
        let _: Vec<model_checker::search::engine::Progress> = a.searches;
        let _: Vec<AtomicBool> = a.done;
        let _: AtomicBool = a.stop;
    } }
    { fn f(a: usize) { let _: model_checker::search::Progress = <model_checker::search::Progress>::new(a); } }
    { fn f(a: model_checker::search::Progress) -> impl Send + Sync + Default { a } }
    { fn f(a: Request) {
        let Request { scopes: _, variant: _, reductions: _, threads: _, workers: _, memory_bytes: _, deadline: _, all: _, only: _, without: _ } = a;
        let _: Vec<Scope> = a.scopes;
        let _: Variant = a.variant;
        let _: Reductions = a.reductions;
        let _: usize = a.threads;
        let _: usize = a.workers;
        let _: Option<usize> = a.memory_bytes;
        let _: Option<Instant> = a.deadline;
        let _: bool = a.all;
        let _: Option<&'static str> = a.only;
        let _: Option<Guard> = a.without;
    } }
    { fn f(a: Vec<Scope>, b: Variant, c: usize) { let _: Request = <Request>::new(a, b, c); } }
    { fn f(a: &Request, b: usize) { let _: System = <Request>::system(a, b); } }
    { fn f(a: Request) -> impl Send + Sync + Clone { a } }
    { fn f(a: model_checker::search::Verdict) {
        let model_checker::search::Verdict { name: _, counterexample: _ } = a;
        let _: &'static str = a.name;
        let _: Option<Counterexample> = a.counterexample;
    } }
    { fn f(a: &model_checker::search::Verdict) { let _: bool = <model_checker::search::Verdict>::holds(a); } }
    { fn f(a: model_checker::search::Verdict) -> impl Send + Sync { a } }
    { fn f(a: End) {
        match a {
            End::Exhausted => {}
            End::Broken => {}
            End::Interrupted => {}
            End::Memory => {}
            End::Time => {}
        }
    } }
    { fn f(a: End) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: End) -> impl Deserialize<'de> { a } }
    { fn f<S: Space>(a: Found<S>) {
        let Found { end: _, transitions: _, distinct: _, depth: _, peak_bytes: _, broken: _ } = a;
        let _: End = a.end;
        let _: usize = a.transitions;
        let _: usize = a.distinct;
        let _: usize = a.depth;
        let _: usize = a.peak_bytes;
        let _: Vec<(u32, Path<S>)> = a.broken;
    } }
    { fn f<S: Space>(a: Found<S>) -> impl Send + Sync { a } }
    { fn f<'a>(a: model_checker::search::engine::Limits<'a>) {
        let model_checker::search::engine::Limits { threads: _, memory_bytes: _, deadline: _, stop: _, until_broken: _ } = a;
        let _: usize = a.threads;
        let _: Option<usize> = a.memory_bytes;
        let _: Option<Instant> = a.deadline;
        let _: &'a AtomicBool = a.stop;
        let _: u64 = a.until_broken;
    } }
    { fn f(a: &model_checker::search::engine::Limits<'_>, b: usize) { let _: Option<End> = <model_checker::search::engine::Limits<'_>>::reached(a, b); } }
    { fn f<'a>(a: model_checker::search::engine::Limits<'a>) -> impl Send + Sync { a } }
    { fn f(a: model_checker::search::engine::Progress) {
        let model_checker::search::engine::Progress { transitions: _, distinct: _ } = a;
        let _: AtomicUsize = a.transitions;
        let _: AtomicUsize = a.distinct;
    } }
    { fn f(a: model_checker::search::engine::Progress) -> impl Send + Sync + Default { a } }
    { struct Own<Inner>(Inner);
      impl<Inner: Space> Space for Own<Inner> where Self: Sync {
        type State = Inner::State;
        type Action = Inner::Action;
        type Worker = Inner::Worker;
        fn worker(self: &Self) -> Self::Worker { loop {} }
        fn initial(self: &Self) -> Vec<Self::State> { loop {} }
        fn expand(self: &Self, _: &mut Self::Worker, _: &Self::State, _: &mut impl FnMut(Self::Action, &Self::State)) { loop {} }
        fn fingerprint(self: &Self, _: &Self::State) -> u64 { loop {} }
        fn judge(self: &Self, _: &mut Self::Worker, _: &Self::State) -> u64 { loop {} }
        fn width(self: &Self, _: &Self::State) -> usize { loop {} }
        fn pack(self: &Self, _: &Self::State, _: &mut [u64]) { loop {} }
        fn unpack(self: &Self, _: &mut Self::Worker, _: &[u64]) -> Self::State { loop {} }
        fn caches_bytes(self: &Self) -> usize { loop {} }
    } }
    let _: usize = CHUNK;
    { fn f(a: &Chunk) { let _: usize = <Chunk>::count(a); } }
    { fn f(a: &Chunk) { let _: _ = <Chunk>::states(a); } }
    { fn f(a: Chunk) -> impl Send + Sync + Default { a } }
    { fn f<S: Space>(a: &mut Filling, b: &S, c: &S::State, d: usize, e: usize) { let _: () = <Filling>::push::<S>(a, b, c, d, e); } }
    { fn f(a: &Filling) { let _: usize = <Filling>::bytes(a); } }
    { fn f(a: &Filling) { let _: (usize, usize) = <Filling>::last(a); } }
    { fn f(a: Filling) -> impl Send + Sync + Default { a } }
    { fn f(a: Level) {
        let _: Vec<Chunk> = a.chunks;
        let _: Vec<usize> = a.starts;
    } }
    { fn f(a: impl IntoIterator<Item = Filling>) { let _: (Level, Vec<usize>) = <Level>::gather(a); } }
    { fn f(a: &Level) { let _: usize = <Level>::count(a); } }
    { fn f(a: &Level) { let _: usize = <Level>::bytes(a); } }
    { fn f(a: &Level, b: usize) { let _: model_checker::search::engine::level::Link = <Level>::link(a, b); } }
    { fn f(a: Level) { let _: Links = <Level>::into_links(a); } }
    { fn f(a: Level) -> impl Send + Sync + Default { a } }
    { fn f(a: model_checker::search::engine::level::Link) { let _: usize = <model_checker::search::engine::level::Link>::parent(a); } }
    { fn f(a: model_checker::search::engine::level::Link) { let _: usize = <model_checker::search::engine::level::Link>::ordinal(a); } }
    { fn f(a: model_checker::search::engine::level::Link) -> impl Send + Sync + Clone + Copy + Default { a } }
    { fn f(a: &Links, b: usize) { let _: model_checker::search::engine::level::Link = <Links>::get(a, b); } }
    { fn f(a: &Links) { let _: usize = <Links>::bytes(a); } }
    { fn f(a: Links) -> impl Send + Sync { a } }
    { fn f(a: model_checker::search::engine::profile::Part) {
        let model_checker::search::engine::profile::Part { name: _, elapsed: _ } = a;
        let _: &'static str = a.name;
        let _: Duration = a.elapsed;
    } }
    { fn f(a: model_checker::search::engine::profile::Part) -> impl Send + Sync + Clone + Copy + Debug { a } }
    { fn f(a: Profile) {
        let Profile { states: _, transitions: _, parts: _ } = a;
        let _: usize = a.states;
        let _: usize = a.transitions;
        let _: Vec<model_checker::search::engine::profile::Part> = a.parts;
    } }
    { fn f(a: Profile) -> impl Send + Sync { a } }
    { fn f<S: Space>(a: &S) { let _: Profile = model_checker::search::engine::profile::profile::<S>(a); } }
    { fn f<S: Space>(a: &S, b: &model_checker::search::engine::Limits<'_>, c: &model_checker::search::engine::Progress) { let _: Found<S> = model_checker::search::engine::search::<S>(a, b, c); } }
    { fn f(a: usize) { let _: Table = <Table>::new(a); } }
    { fn f(a: &Table) { let _: usize = <Table>::limit(a); } }
    { fn f(a: &Table) { let _: usize = <Table>::bytes(a); } }
    { fn f(a: &Table, b: u64) { let _: u64 = <Table>::first(a, b); } }
    { fn f(a: &Table, b: u64) { let _: bool = <Table>::insert(a, b); } }
    { fn f(a: &Table) { let _: Table = <Table>::grown(a); } }
    { fn f(a: Table) -> impl Send + Sync { a } }
    { fn f(a: &Request, b: usize, c: &model_checker::search::Progress) { let _: Outcome = model_checker::search::explore(a, b, c); } }
    { fn f(a: Method, b: &Request, c: usize, d: &model_checker::search::Progress) { let _: Outcome = model_checker::search::explore_by(a, b, c, d); } }
    { fn f<'a, W>(a: Begun<'a, W>) {
        let Begun { system: _, state: _, watch: _ } = a;
        let _: &'a System = a.system;
        let _: model_checker::state::State = a.state;
        let _: W = a.watch;
    } }
    { fn f<'a, W>(a: Begun<'a, W>) -> impl Send where W: Send { a } }
    { fn f<'a, W>(a: Begun<'a, W>) -> impl Sync where W: Sync { a } }
    { fn f<W: Fn(&model_checker::state::State, Option<(model_checker::system::Action, &model_checker::state::State)>) + Sync>(a: Begun<'_, W>) -> impl Space { a } }
    { fn f(a: Onward) {
        let Onward { path: _, distinct: _, steps: _, complete: _ } = a;
        let _: Option<Path<System>> = a.path;
        let _: usize = a.distinct;
        let _: usize = a.steps;
        let _: bool = a.complete;
    } }
    { fn f(a: Onward) -> impl Send + Sync { a } }
    { fn f(a: &System, b: &model_checker::state::State, c: usize) { let _: Onward = model_checker::search::onward::onward(a, b, c); } }
    { fn f(a: &Arc<System>, b: Found<System>, c: &model_checker::search::engine::Limits<'_>, d: Instant) { let _: Outcome = model_checker::search::outcome(a, b, c, d); } }
    { fn f<'a>(a: Options<'a>) {
        let _: bool = a.first;
        let _: usize = a.plain_bytes_max;
        let _: Option<Visit<'a>> = a.visit;
    } }
    { fn f<'a>(a: Options<'a>) -> impl Send + Sync + Clone + Copy { a } }
    { fn f(a: Options<'_>) -> impl Default { a } }
    { fn f(a: &System) { let _: u8 = model_checker::search::reduced::candidates(a); } }
    { fn f(a: &System, b: &model_checker::search::engine::Limits<'_>, c: Options<'_>, d: &model_checker::search::engine::Progress) { let _: Found<System> = model_checker::search::reduced::search(a, b, c, d); } }
    { fn f(a: Batch) -> impl Send + Sync + Default + Serialize { a } }
    { fn f<'de>(a: Batch) -> impl Deserialize<'de> { a } }
    { fn f(a: Counts) {
        let _: usize = a.expanded;
        let _: usize = a.transitions;
        let _: usize = a.depth;
        let _: bool = a.unbounded;
    } }
    { fn f(a: Counts, b: Counts) { let _: Counts = <Counts>::and(a, b); } }
    { fn f(a: Counts) -> impl Send + Sync + Clone + Copy + Default + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: Counts) -> impl Deserialize<'de> { a } }
    { fn f(a: Decoder) -> impl Send + Sync + Default { a } }
    { fn f(a: model_checker::search::reduced::shard::Link) { let _: u64 = <model_checker::search::reduced::shard::Link>::fingerprint(a); } }
    { fn f(a: model_checker::search::reduced::shard::Link) { let _: Option<LinkId> = <model_checker::search::reduced::shard::Link>::parent(a); } }
    { fn f(a: model_checker::search::reduced::shard::Link) -> impl Send + Sync + Clone + Copy + Debug + Serialize { a } }
    { fn f<'de>(a: model_checker::search::reduced::shard::Link) -> impl Deserialize<'de> { a } }
    { fn f(a: LinkId) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + PartialOrd + Ord + Debug + Serialize { a } }
    { fn f<'de>(a: LinkId) -> impl Deserialize<'de> { a } }
    { fn f(a: Malformed) -> impl Send + Sync + Debug + Display + Error { a } }
    { fn f<'a>(a: &'a System, b: &'a Shared, c: (usize, usize), d: &Summary) { let _: Shard<'a> = <Shard<'a>>::new(a, b, c, d); } }
    { fn f<'a>(a: Shard<'a>, b: Visit<'a>) { let _: Shard<'a> = <Shard<'a>>::visiting(a, b); } }
    { fn f<'a>(a: &mut Shard<'a>) { let _: () = <Shard<'a>>::add_initial(a); } }
    { fn f<'a>(a: &Shard<'a>) { let _: Option<u64> = <Shard<'a>>::lowest_rank(a); } }
    { fn f<'a>(a: &mut Shard<'a>, b: u64) { let _: () = <Shard<'a>>::begin(a, b); } }
    { fn f<'a>(a: &Shard<'a>) { let _: bool = <Shard<'a>>::is_busy(a); } }
    { fn f<'a>(a: &Shard<'a>) { let _: usize = <Shard<'a>>::spare(a); } }
    { fn f<'a>(a: &mut Shard<'a>, b: usize) { let _: () = <Shard<'a>>::give(a, b); } }
    { fn f<'a>(a: &mut Shard<'a>, b: &mut dyn FnMut(usize) -> bool) { let _: () = <Shard<'a>>::work(a, b); } }
    { fn f<'a>(a: &Shard<'a>) { let _: Counts = <Shard<'a>>::counts(a); } }
    { fn f<'a>(a: &Shard<'a>) { let _: usize = <Shard<'a>>::largest_part(a); } }
    { fn f<'a>(a: &mut Shard<'a>) { let _: Vec<Sighting> = <Shard<'a>>::take_sightings(a); } }
    { fn f<'a>(a: &Shard<'a>, b: LinkId) { let _: Option<model_checker::search::reduced::shard::Link> = <Shard<'a>>::link(a, b); } }
    { fn f<'a>(a: &Shard<'a>) { let _: usize = <Shard<'a>>::bytes(a); } }
    { fn f<'a>(a: &Shard<'a>) { let _: bool = <Shard<'a>>::is_sending(a); } }
    { fn f<'a>(a: &mut Shard<'a>, b: usize, c: usize) { let _: Option<Batch> = <Shard<'a>>::next_batch(a, b, c); } }
    { fn f<'a>(a: &mut Shard<'a>, b: usize, c: Batch) { let _: Result<(), Malformed> = <Shard<'a>>::receive(a, b, c); } }
    { fn f<'a, E>(a: &Shard<'a>, b: &mut dyn FnMut(Batch) -> Result<(), E>) { let _: Result<(), E> = <Shard<'a>>::save::<E>(a, b); } }
    { fn f<'a>(a: &mut Shard<'a>, b: &mut Decoder, c: Batch) { let _: Result<(), Malformed> = <Shard<'a>>::restore(a, b, c); } }
    { fn f<'a>(a: Shard<'a>) -> impl Send + Sync { a } }
    { fn f(a: &Shared, b: &System) { let _: usize = <Shared>::bytes(a, b); } }
    { fn f(a: Shared) -> impl Send + Sync + Default { a } }
    { fn f(a: Sighting) {
        let _: LinkId = a.link;
        let _: u64 = a.properties;
    } }
    { fn f(a: Sighting) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + PartialOrd + Ord + Debug + Serialize { a } }
    { fn f<'de>(a: Sighting) -> impl Deserialize<'de> { a } }
    { fn f(a: Summary) {
        let _: Counts = a.counts;
        let _: Findings = a.findings;
        let _: Vec<Violation> = a.violations;
        let _: u64 = a.rank;
        let _: usize = a.shards;
    } }
    { fn f(a: &Summary) { let _: u64 = <Summary>::violated(a); } }
    { fn f(a: &Summary, b: (&System, &Shared), c: &model_checker::search::engine::Limits<'_>, d: Options<'_>, e: (End, usize)) { let _: Found<System> = <Summary>::found(a, b, c, d, e); } }
    { fn f(a: Summary) -> impl Send + Sync + Clone + Default + Debug + Serialize { a } }
    { fn f<'de>(a: Summary) -> impl Deserialize<'de> { a } }
    { fn f(a: u64, b: &[u64]) { let _: Violation = <Violation>::new(a, b); } }
    { fn f(a: Violation) -> impl Send + Sync + Clone + Debug + Serialize { a } }
    { fn f<'de>(a: Violation) -> impl Deserialize<'de> { a } }
    { fn f(a: &Request, b: &model_checker::search::Progress) { let _: Vec<Outcome> = model_checker::search::run(a, b); } }
    { fn f(a: &Request, b: &model_checker::search::Progress, c: &(dyn Fn(&Outcome) + Sync)) { let _: Vec<Outcome> = model_checker::search::run_and_tell(a, b, c); } }
    { fn f(a: Method, b: &Request, c: &model_checker::search::Progress, d: &(dyn Fn(&Outcome) + Sync)) { let _: Vec<Outcome> = model_checker::search::run_by(a, b, c, d); } }
    { fn f(a: Method, b: &Request, c: &model_checker::search::Progress, d: &(dyn Fn(&Outcome) + Sync)) { let _: Vec<(Outcome, RecoveryTimes)> = model_checker::search::run_timed(a, b, c, d); } }
    { fn f(a: Broken) {
        match a {
            Broken::Agreement => {}
            Broken::Validity => {}
            Broken::OneValuePerView => {}
            Broken::OldViewUnderLease => {}
            Broken::Read => {}
            Broken::Uncovered => {}
            Broken::LeaderUnseated => {}
            Broken::NotRefined => {}
        }
    } }
    { fn f(a: Broken) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Hash + Debug { a } }
    { fn f(a: Choice) {
        match a {
            Choice::NoOp => {}
            Choice::Open(v0) => { let _: u64 = v0; }
            Choice::Update(v0) => { let _: model_checker::scope::Value = v0; }
            Choice::Change(v0, v1) => { let _: u8 = v0; let _: Slot = v1; }
        }
    } }
    { fn f(a: Choice) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + PartialOrd + Ord + Hash + Serialize + From<&'static Command<u8>> + Debug { a } }
    { fn f<'de>(a: Choice) -> impl Deserialize<'de> { a } }
    { fn f(a: Envelope) {
        let Envelope { from: _, incarnation: _, to: _, message: _, snapshot: _ } = a;
        let _: ServerId = a.from;
        let _: Incarnation = a.incarnation;
        let _: ServerId = a.to;
        let _: Message<model_checker::scope::Value> = a.message;
        let _: Option<Kept> = a.snapshot;
    } }
    { fn f(a: Envelope) -> impl Send + Sync + Clone + PartialEq + Eq + Hash + Debug + Serialize { a } }
    { fn f<'de>(a: Envelope) -> impl Deserialize<'de> { a } }
    { fn f(a: Facts) {
        let Facts { committed: _, disk: _, applied: _, applied_to: _, holder: _, readable: _, incarnation: _, recovered: _, lacks: _ } = a;
        let _: Vec<(Slot, Choice)> = a.committed;
        let _: Vec<(Slot, Choice)> = a.disk;
        let _: Vec<(Slot, model_checker::scope::Value)> = a.applied;
        let _: Slot = a.applied_to;
        let _: bool = a.holder;
        let _: Option<Slot> = a.readable;
        let _: Incarnation = a.incarnation;
        let _: Option<Slot> = a.recovered;
        let _: bool = a.lacks;
    } }
    { fn f(a: &spec::History<model_checker::scope::Value>, b: &[Kept], c: bool) { let _: Vec<(Slot, Choice)> = <Facts>::values(a, b, c); } }
    { fn f(a: Facts) -> impl Send + Sync + Clone + PartialEq + Eq + Hash + Debug + Serialize { a } }
    { fn f<'de>(a: Facts) -> impl Deserialize<'de> { a } }
    let _ = |a: &FactsRef| { let _: &Interned<Facts> = a; };
    { fn f(a: Ghost) {
        let Ghost { submitted: _, changes: _, votes: _, chosen: _, acknowledged: _, visible: _, reading: _, waiting_reads: _, reads: _, retries: _, resigns: _, broken: _ } = a;
        let _: u16 = a.submitted;
        let _: BTreeMap<u8, Membership> = a.changes;
        let _: BTreeMap<(Slot, View, Choice), ServerSet> = a.votes;
        let _: BTreeMap<Slot, Choice> = a.chosen;
        let _: BTreeMap<Slot, model_checker::scope::Value> = a.acknowledged;
        let _: Slot = a.visible;
        let _: Option<(ServerId, Slot)> = a.reading;
        let _: BTreeMap<(ServerId, ReadId), Slot> = a.waiting_reads;
        let _: u8 = a.reads;
        let _: u8 = a.retries;
        let _: u8 = a.resigns;
        let _: u16 = a.broken;
    } }
    { fn f(a: &mut Ghost, b: Broken) { let _: () = <Ghost>::break_it(a, b); } }
    { fn f(a: &Ghost, b: Broken) { let _: bool = <Ghost>::stands(a, b); } }
    { fn f(a: Ghost) -> impl Send + Sync + Clone + Default + PartialEq + Eq + Hash + Serialize + Debug { a } }
    { fn f<'de>(a: Ghost) -> impl Deserialize<'de> { a } }
    let _ = |a: &GhostRef| { let _: &Interned<Ghost> = a; };
    { fn f(a: Held) {
        let Held { to: _, message: _ } = a;
        let _: ServerId = a.to;
        let _: Message<model_checker::scope::Value> = a.message;
    } }
    { fn f(a: Held) -> impl Send + Sync + Clone + PartialEq + Eq + Hash + Debug + Serialize { a } }
    { fn f<'de>(a: Held) -> impl Deserialize<'de> { a } }
    { fn f(a: Kept) {
        let Kept { snapshot: _, applied: _ } = a;
        let _: Snapshot = a.snapshot;
        let _: Vec<(Slot, model_checker::scope::Value)> = a.applied;
    } }
    { fn f(a: Kept) -> impl Send + Sync + Clone + PartialEq + Eq + Hash + Debug + Serialize { a } }
    { fn f<'de>(a: Kept) -> impl Deserialize<'de> { a } }
    let _: usize = MESSAGES_MAX;
    let _ = |a: &MessageRef| { let _: &Interned<Envelope> = a; };
    { fn f(a: &mut MessageSet, b: MessageRef) { let _: bool = <MessageSet>::insert(a, b); } }
    { fn f(a: [u64; 8], b: &[MessageRef]) { let _: MessageSet = <MessageSet>::of(a, b); } }
    { fn f(a: &MessageSet) { let _: &[u64; 8] = <MessageSet>::bits(a); } }
    { fn f(a: &MessageSet) { let _: u64 = <MessageSet>::hash(a); } }
    { fn f(a: &mut MessageSet, b: MessageRef) { let _: () = <MessageSet>::remove(a, b); } }
    { fn f(a: &MessageSet, b: MessageRef) { let _: bool = <MessageSet>::contains(a, b); } }
    { fn f(a: &MessageSet) { let _: _ = <MessageSet>::indices(a); } }
    { fn f(a: MessageSet) -> impl Send + Sync + Clone + Copy + Default + PartialEq + Eq { a } }
    let _: LocalTime = NOW;
    { fn f(a: model_checker::state::Node) {
        let model_checker::state::Node { replica: _, durable: _, unwritten: _, held: _, applied: _, armed: _, snapshots: _, compactions: _, elections: _, requests: _, crashes: _, wipes: _, damages: _, doubts: _, holder: _, readable: _, facts: _ } = a;
        let _: Replica<model_checker::scope::Value, Watched> = a.replica;
        let _: Durable<model_checker::scope::Value> = a.durable;
        let _: Vec<Record<model_checker::scope::Value>> = a.unwritten;
        let _: Vec<Held> = a.held;
        let _: Vec<(Slot, model_checker::scope::Value)> = a.applied;
        let _: u8 = a.armed;
        let _: Vec<Kept> = a.snapshots;
        let _: u8 = a.compactions;
        let _: u8 = a.elections;
        let _: u8 = a.requests;
        let _: u8 = a.crashes;
        let _: u8 = a.wipes;
        let _: u8 = a.damages;
        let _: u8 = a.doubts;
        let _: bool = a.holder;
        let _: Option<Slot> = a.readable;
        let _: FactsRef = a.facts;
    } }
    { fn f(a: model_checker::state::Node) -> impl Send + Sync + Clone + PartialEq + Eq + Hash + Debug { a } }
    let _ = |a: &NodeRef| { let _: &Interned<model_checker::state::Node> = a; };
    { fn f(a: model_checker::state::State) {
        let model_checker::state::State { nodes: _, messages: _, ghost: _ } = a;
        let _: [NodeRef; 5] = a.nodes;
        let _: MessageSet = a.messages;
        let _: GhostRef = a.ghost;
    } }
    { fn f(a: &model_checker::state::State) { let _: &[NodeRef] = <model_checker::state::State>::servers(a); } }
    { fn f(a: model_checker::state::State) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Hash + Debug { a } }
    let _: usize = WORDS;
    { fn f<T>(a: Entry<T>) {
        let Entry { value: _, hash: _, index: _ } = a;
        let _: T = a.value;
        let _: u64 = a.hash;
        let _: usize = a.index;
    } }
    { fn f<T>(a: Entry<T>) -> impl Send where T: Send { a } }
    { fn f<T>(a: Entry<T>) -> impl Sync where T: Sync { a } }
    { fn f<T: 'static>(a: Interned<T>) {
        let Interned(_) = a;
        let _: &'static Entry<T> = a.0;
    } }
    { fn f<T: 'static>(a: Interned<T>) -> impl Send + Sync where T: Sync { a } }
    { fn f<T>(a: Interned<T>) -> impl Clone + Copy + PartialEq + Eq + Hash + Deref { a } }
    { fn f<T: Debug>(a: Interned<T>) -> impl Debug { a } }
    { fn f<T: Hash + Eq>(a: &Interner<T>, b: T) { let _: Interned<T> = <Interner<T>>::intern(a, b); } }
    { fn f<T: Hash + Eq>(a: &Interner<T>, b: impl Iterator<Item = usize>) { let _: Vec<Interned<T>> = <Interner<T>>::select(a, b); } }
    { fn f<T: Hash + Eq>(a: &Interner<T>, b: &mut Vec<Interned<T>>) { let _: () = <Interner<T>>::update(a, b); } }
    { fn f<T: 'static>(a: Interner<T>) -> impl Send + Sync where T: Sync { a } }
    { fn f<T>(a: Interner<T>) -> impl Default { a } }
    { fn f<R, T>(a: &Memo<R>, b: Interned<T>, c: u64, d: impl FnOnce() -> R) { let _: &'static R = <Memo<R>>::get::<T>(a, b, c, d); } }
    { fn f<R: 'static>(a: Memo<R>) -> impl Send + Sync where R: Sync { a } }
    { fn f<R>(a: Memo<R>) -> impl Default { a } }
    { fn f(a: &impl Hash) { let _: u64 = model_checker::state::intern::content_hash(a); } }
    { fn f(a: model_checker::scope::Value) { let _: char = model_checker::state::letter(a); } }
    { fn f(a: ServerSet) { let _: _ = model_checker::state::members(a); } }
    { fn f(a: u64) { let _: _ = model_checker::state::ones(a); } }
    { fn f(a: Event) {
        match a {
            Event::Submitted(v0) => { let _: model_checker::scope::Value = v0; }
            Event::ChangeSubmitted(v0, v1) => { let _: u8 = v0; let _: Membership = v1; }
            Event::ReadBegan => {}
            Event::Resigned => {}
            Event::Voted(v0, v1, v2) => { let _: Slot = v0; let _: View = v1; let _: Choice = v2; }
            Event::Acknowledged(v0, v1) => { let _: model_checker::scope::Value = v0; let _: Slot = v1; }
            Event::Served(v0) => { let _: Slot = v0; }
            Event::Refused => {}
            Event::Uncovered => {}
            Event::Wiped => {}
            Event::Noted(v0) => { let _: ServerId = v0; }
        }
    } }
    { fn f(a: Event) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    { fn f(a: model_checker::step::Input) {
        match a {
            model_checker::step::Input::Deliver(v0) => { let _: MessageRef = v0; }
            model_checker::step::Input::Elect => {}
            model_checker::step::Input::Renew => {}
            model_checker::step::Input::Retry => {}
            model_checker::step::Input::Forward => {}
            model_checker::step::Input::CatchUp => {}
            model_checker::step::Input::Submit(v0) => { let _: model_checker::scope::Value = v0; }
            model_checker::step::Input::Change(v0) => { let _: u8 = v0; }
            model_checker::step::Input::Read => {}
            model_checker::step::Input::Resign => {}
            model_checker::step::Input::Flush => {}
            model_checker::step::Input::Crash(v0) => { let _: u8 = v0; }
            model_checker::step::Input::Tick(v0) => { let _: u8 = v0; }
            model_checker::step::Input::Compact => {}
            model_checker::step::Input::Wipe => {}
            model_checker::step::Input::Damage(v0) => { let _: bool = v0; }
            model_checker::step::Input::Doubt(v0) => { let _: ServerSet = v0; }
        }
    } }
    { fn f(a: model_checker::step::Input) { let _: u64 = <model_checker::step::Input>::code(a); } }
    { fn f(a: model_checker::step::Input) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Hash + Debug { a } }
    { fn f(a: Local) {
        let Local { node: _, sent: _, events: _, outside: _, effects: _, armed: _ } = a;
        let _: NodeRef = a.node;
        let _: Vec<MessageRef> = a.sent;
        let _: Vec<Event> = a.events;
        let _: bool = a.outside;
        let _: Vec<Effect<model_checker::scope::Value>> = a.effects;
        let _: Vec<(Timer, Span, Span)> = a.armed;
    } }
    { fn f(a: &Local) { let _: _ = <Local>::served(a); } }
    { fn f(a: Local) -> impl Send + Sync { a } }
    { fn f(a: Scope, b: Variant, c: bool) { let _: Stepper = <Stepper>::new(a, b, c); } }
    { fn f(a: &Stepper, b: ServerId) { let _: NodeRef = <Stepper>::first(a, b); } }
    { fn f(a: &Stepper, b: &mut Vec<NodeRef>, c: &mut Vec<MessageRef>) { let _: () = <Stepper>::update(a, b, c); } }
    { fn f(a: &Stepper, b: impl Iterator<Item = usize>) { let _: Vec<MessageRef> = <Stepper>::messages(a, b); } }
    { fn f(a: &Stepper, b: &model_checker::state::Node) { let _: NodeRef = <Stepper>::afresh(a, b); } }
    { fn f(a: &Stepper, b: NodeRef, c: model_checker::step::Input) { let _: (Local, Vec<Branch>) = <Stepper>::step(a, b, c); } }
    { fn f(a: Stepper) -> impl Send + Sync { a } }
    { fn f(a: &Durable<model_checker::scope::Value>, b: &Message<model_checker::scope::Value>) { let _: bool = model_checker::step::covered(a, b); } }
    { fn f(a: Missing) {
        match a {
            Missing::Attempt(v0) => { let _: View = v0; }
            Missing::Promise(v0) => { let _: View = v0; }
            Missing::Vote(v0) => { let _: Slot = v0; }
            Missing::Commit(v0) => { let _: Slot = v0; }
            Missing::GrantTerm(v0) => { let _: Span = v0; }
            Missing::Incarnation(v0, v1) => { let _: ServerId = v0; let _: Incarnation = v1; }
            Missing::Snapshot(v0) => { let _: Slot = v0; }
            Missing::Recovery(v0) => { let _: Slot = v0; }
            _ => {}
        }
    } }
    { fn f(a: Missing) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Display { a } }
    { fn f<'a>(a: Sent<'a>) {
        let _: ServerId = a.to;
        let _: &'a Message<model_checker::scope::Value> = a.message;
        let _: Durable<model_checker::scope::Value> = a.disk;
    } }
    { fn f<'a>(a: Sent<'a>) -> impl Send + Sync { a } }
    { fn f(a: &model_checker::state::Node, b: &Durable<model_checker::scope::Value>, c: ServerId, d: &Message<model_checker::scope::Value>) { let _: Option<Missing> = model_checker::step::durability::missing(a, b, c, d); } }
    { fn f<'a>(a: &model_checker::state::Node, b: model_checker::step::Input, c: &'a Local, d: bool) { let _: Vec<Sent<'a>> = model_checker::step::durability::sent(a, b, c, d); } }
    { fn f(a: &model_checker::state::Node, b: model_checker::step::Input, c: &Local, d: bool) { let _: Option<(Message<model_checker::scope::Value>, Missing)> = model_checker::step::durability::uncovered(a, b, c, d); } }
    { fn f(a: Timer) { let _: u8 = model_checker::step::timer_bit(a); } }
    { fn f(a: model_checker::system::Action) {
        match a {
            model_checker::system::Action::At(v0, v1) => { let _: ServerId = v0; let _: model_checker::step::Input = v1; }
            model_checker::system::Action::Tick(v0) => { let _: Tick = v0; }
        }
    } }
    { fn f(a: model_checker::system::Action) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Hash + Debug { a } }
    { fn f(a: System) {
        let _: Scope = a.scope;
        let _: Variant = a.variant;
        let _: Option<Liveness> = a.liveness;
    } }
    { fn f(a: &System) { let _: Findings = <System>::findings(a); } }
    { fn f(a: &System, b: &Findings) { let _: () = <System>::add_findings(a, b); } }
    { fn f(a: &Scope, b: Variant, c: Reductions) { let _: System = <System>::new(a, b, c); } }
    { fn f(a: &Scope, b: Variant, c: Reductions, d: Option<Guard>) { let _: System = <System>::without_guard(a, b, c, d); } }
    { fn f(a: System, b: &'static str) { let _: System = <System>::only(a, b); } }
    { fn f(a: System, b: &'static str) { let _: System = <System>::until(a, b); } }
    { fn f(a: &System) { let _: Option<&'static Description> = <System>::followed(a); } }
    { fn f(a: &System) { let _: (bool, bool) = <System>::reduces(a); } }
    { fn f(a: &System) { let _: _ = <System>::servers(a); } }
    { fn f(a: &System, b: &model_checker::state::State) { let _: Vec<MessageRef> = <System>::in_flight(a, b); } }
    { fn f(a: &System, b: &model_checker::state::State, c: ServerId, d: model_checker::step::Input) { let _: &'static Judged = <System>::local(a, b, c, d); } }
    { fn f(a: &System, b: &model_checker::state::State, c: ServerId, d: model_checker::step::Input) { let _: Vec<Branch> = <System>::answers(a, b, c, d); } }
    { fn f(a: &System, b: usize, c: &model_checker::state::State) { let _: bool = <System>::holds(a, b, c); } }
    { fn f(a: &System) { let _: &Observer = <System>::observer(a); } }
    { fn f(a: &System, b: &model_checker::state::State, c: model_checker::system::Action, d: &model_checker::state::State) { let _: Option<Refused> = <System>::refused(a, b, c, d); } }
    { fn f(a: &System, b: &model_checker::state::State) { let _: Option<(Amiss, Vec<Happened>)> = <System>::amiss(a, b); } }
    { fn f(a: &System, b: &model_checker::state::State) { let _: Option<Lasso> = <System>::lasso(a, b); } }
    { fn f(a: &System) { let _: RecoveryTimes = <System>::recovery_times(a); } }
    { fn f(a: &System) { let _: u64 = <System>::looked_for(a); } }
    { fn f(a: &System) { let _: u64 = <System>::ends_with(a); } }
    { fn f(a: &System) { let _: BTreeSet<Branch> = <System>::exercised(a); } }
    { fn f(a: &System) { let _: Vec<(&'static str, bool)> = <System>::probes(a); } }
    { fn f(a: &System) { let _: bool = <System>::overflowed(a); } }
    { fn f(a: &System) { let _: model_checker::state::State = <System>::initial_state(a); } }
    { fn f(a: &System, b: &model_checker::state::State) { let _: Vec<model_checker::system::Action> = <System>::actions(a, b); } }
    { fn f(a: &System, b: &model_checker::state::State, c: model_checker::system::Action) { let _: Option<model_checker::state::State> = <System>::next_state(a, b, c); } }
    { fn f(a: &System, b: &mut Memory, c: &model_checker::state::State, d: &mut impl FnMut(model_checker::system::Action, &model_checker::state::State)) { let _: () = <System>::successors(a, b, c, d); } }
    { fn f(a: System) -> impl Send + Sync + Space { a } }
    { fn f(a: PaxosModel) -> impl From<System> { a } }
    { fn f(a: &model_checker::system::branch_coverage::Coverage, b: impl Iterator<Item = Branch>) { let _: () = <model_checker::system::branch_coverage::Coverage>::add(a, b); } }
    { fn f(a: &model_checker::system::branch_coverage::Coverage) { let _: BTreeSet<Branch> = <model_checker::system::branch_coverage::Coverage>::so_far(a); } }
    { fn f(a: model_checker::system::branch_coverage::Coverage) -> impl Send + Sync + Default { a } }
    { fn f() { let _: _ = model_checker::system::branch_coverage::actions(); } }
    { fn f() { let _: _ = model_checker::system::branch_coverage::branches(); } }
    { fn f(a: &model_checker::state::Node, b: model_checker::step::Input, c: &Judged) { let _: _ = model_checker::system::branch_coverage::taken(a, b, c); } }
    { fn f(a: &mut Findings, b: &Findings) { let _: () = <Findings>::merge(a, b); } }
    { fn f(a: Findings) -> impl Send + Sync + Clone + Default + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: Findings) -> impl Deserialize<'de> { a } }
    { fn f(a: Amiss) {
        let Amiss { stuck: _, network: _ } = a;
        let _: Stuck = a.stuck;
        let _: Network = a.network;
    } }
    { fn f(a: Amiss) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Display { a } }
    { fn f(a: Cycle) {
        let _: Vec<Happened> = a.events;
        let _: i64 = a.period;
        let _: bool = a.is_exact;
    } }
    { fn f(a: Cycle) -> impl Send + Sync { a } }
    let _: i64 = DEADLINE_TIMEOUTS;
    { fn f(a: Happened) {
        let Happened { time: _, server: _, input: _, local: _ } = a;
        let _: i64 = a.time;
        let _: ServerId = a.server;
        let _: model_checker::step::Input = a.input;
        let _: &'static Local = a.local;
    } }
    { fn f(a: Happened) -> impl Send + Sync { a } }
    { fn f(a: Lasso) {
        let _: Network = a.network;
        let _: bool = a.load;
        let _: Reason = a.reason;
        let _: Vec<Happened> = a.way_in;
        let _: Option<Cycle> = a.cycle;
        let _: ServerSet = a.asked;
        let _: Vec<NodeRef> = a.servers;
    } }
    { fn f(a: Lasso) -> impl Send + Sync { a } }
    { fn f(a: &Scope, b: Variant) { let _: Liveness = <Liveness>::new(a, b); } }
    { fn f(a: Liveness) { let _: Liveness = <Liveness>::without_shortcuts(a); } }
    { fn f(a: &Liveness, b: &[NodeRef], c: &BTreeMap<Slot, Choice>) { let _: Result<(), Amiss> = <Liveness>::attempt(a, b, c); } }
    { fn f(a: &Liveness, b: &[NodeRef], c: &BTreeMap<Slot, Choice>) { let _: Option<Lasso> = <Liveness>::lasso(a, b, c); } }
    { fn f(a: &Liveness, b: &[NodeRef], c: Amiss) { let _: Vec<Happened> = <Liveness>::story(a, b, c); } }
    { fn f(a: Liveness) -> impl Send + Sync { a } }
    { fn f(a: Network) {
        match a {
            Network::Whole => {}
            Network::Gone(v0) => { let _: ServerId = v0; }
            Network::Deaf(v0) => { let _: ServerId = v0; }
            Network::Mute(v0) => { let _: ServerId = v0; }
            Network::Cut { from, to } => { let _: ServerId = from; let _: ServerId = to; }
        }
    } }
    { fn f(a: &Config) { let _: Vec<Network> = <Network>::with_one_fault(a); } }
    { fn f(a: Network, b: ServerId, c: ServerId) { let _: bool = <Network>::delivers(a, b, c); } }
    { fn f(a: Network) { let _: _ = <Network>::excused(a); } }
    { fn f(a: Network, b: ServerId) { let _: bool = <Network>::asks_something_of(a, b); } }
    { fn f(a: Network) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Hash + Debug + Display { a } }
    { fn f(a: Reason) {
        match a {
            Reason::Stuck(v0) => { let _: Stuck = v0; }
            Reason::ReadWaits(v0) => { let _: ServerId = v0; }
            Reason::NoRead => {}
            Reason::Recovering(v0) => { let _: ServerId = v0; }
            Reason::Endless(v0) => { let _: ServerId = v0; }
            Reason::Grows(v0) => { let _: ServerId = v0; }
            Reason::Flood => {}
            Reason::Unsafe(v0) => { let _: &'static str = v0; }
            Reason::Panic(v0, v1) => { let _: ServerId = v0; let _: &'static str = v1; }
            _ => {}
        }
    } }
    { fn f(a: Reason) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Hash + Debug + Display { a } }
    { fn f(a: &RecoveryTimes) { let _: _ = <RecoveryTimes>::by_fault(a); } }
    { fn f(a: &mut RecoveryTimes, b: &RecoveryTimes) { let _: () = <RecoveryTimes>::merge(a, b); } }
    { fn f(a: RecoveryTimes) -> impl Send + Sync + Clone + Copy + Default + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: RecoveryTimes) -> impl Deserialize<'de> { a } }
    { fn f(a: Stuck) {
        match a {
            Stuck::NoLeader => {}
            Stuck::Waiting(v0) => { let _: ServerId = v0; }
            Stuck::Behind(v0) => { let _: ServerId = v0; }
            Stuck::MayNotVote(v0) => { let _: ServerId = v0; }
            Stuck::Lost(v0) => { let _: Slot = v0; }
            Stuck::NoProgress => {}
            Stuck::LaggingCandidate(v0) => { let _: ServerId = v0; }
        }
    } }
    { fn f(a: Stuck) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Hash + Debug + Display { a } }
    { fn f(a: Memory) -> impl Send + Sync + Default { a } }
    { fn f(a: Judged) {
        let Judged { local: _, meaning: _, quiet: _ } = a;
        let _: Local = a.local;
        let _: Meaning = a.meaning;
        let _: bool = a.quiet;
    } }
    { fn f(a: &model_checker::system::refinement::Machine, b: &model_checker::state::Node, c: model_checker::step::Input, d: Local) { let _: Judged = <Judged>::new(a, b, c, d); } }
    { fn f(a: Judged) -> impl Send + Sync + Deref { a } }
    { fn f(a: Scope, b: Variant) { let _: Observer = <Observer>::new(a, b); } }
    { fn f(a: &Observer, b: Ghost) { let _: GhostRef = <Observer>::first(a, b); } }
    { fn f(a: &Observer, b: &model_checker::state::State, c: &model_checker::state::State, d: ServerId, e: model_checker::step::Input, g: &'static Judged, h: (&model_checker::system::refinement::Machine, &dyn Fn() -> Vec<MessageRef>)) { let _: GhostRef = <Observer>::observe(a, b, c, d, e, g, h); } }
    { fn f(a: &Observer, b: GhostRef, c: impl Iterator<Item = &'static Judged>) { let _: GhostRef = <Observer>::after_tick(a, b, c); } }
    { fn f(a: &Observer, b: &mut Vec<GhostRef>) { let _: () = <Observer>::update(a, b); } }
    { fn f(a: &Observer, b: &Ghost, c: Slot, d: View, e: ServerSet) { let _: bool = <Observer>::chooses(a, b, c, d, e); } }
    { fn f(a: &Observer, b: &Ghost) { let _: Cow<'_, Epoch> = <Observer>::last_epoch(a, b); } }
    { fn f(a: &Observer) { let _: &Variant = <Observer>::rules(a); } }
    { fn f(a: Observer) -> impl Send + Sync { a } }
    { fn f(a: &model_checker::system::refinement::Machine, b: &Whole<'_>, c: &Judged) { let _: Option<Refused> = model_checker::system::observer::refused(a, b, c); } }
    { fn f(a: &model_checker::state::State) { let _: bool = model_checker::system::observer::shows(a); } }
    let _: &[Probe] = model_checker::system::probes::FEATURES;
    let _: &[Probe] = LIMITS;
    let _: &[Probe] = PROBES;
    { fn f(a: Probe) {
        let Probe { name: _, witnessed: _ } = a;
        let _: &'static str = a.name;
        let _: fn(&Witness<'_>) -> bool = a.witnessed;
    } }
    { fn f(a: Probe) -> impl Send + Sync { a } }
    { fn f<'a>(a: Witness<'a>) {
        let Witness { before: _, after: _, server: _, input: _, local: _ } = a;
        let _: &'a model_checker::state::State = a.before;
        let _: &'a model_checker::state::State = a.after;
        let _: ServerId = a.server;
        let _: model_checker::step::Input = a.input;
        let _: &'a Local = a.local;
    } }
    { fn f<'a>(a: Witness<'a>) -> impl Send + Sync { a } }
    { fn f(a: &[&str]) { let _: u64 = model_checker::system::probes::mask(a); } }
    { fn f(a: &[&str]) { let _: u128 = model_checker::system::probes::wide_mask(a); } }
    let _: &str = ANSWERS;
    let _: &str = BATCHES;
    let _: &str = NO_PANIC;
    let _: &[model_checker::system::properties::Property] = PROPERTIES;
    { fn f(a: model_checker::system::properties::Property) {
        let model_checker::system::properties::Property { name: _, says: _, holds: _ } = a;
        let _: &'static str = a.name;
        let _: &'static str = a.says;
        let _: fn(&Seen<'_>) -> bool = a.holds;
    } }
    { fn f(a: model_checker::system::properties::Property) -> impl Send + Sync { a } }
    let _: &str = RECOVERABILITY;
    let _: &str = REFINEMENT;
    let _: &str = STABLE_LEADER;
    { fn f<'a>(a: Seen<'a>) {
        let Seen { epoch: _, rules: _, servers: _, ghost: _, liveness: _ } = a;
        let _: &'a Epoch = a.epoch;
        let _: &'a Variant = a.rules;
        let _: &'a [FactsRef] = a.servers;
        let _: &'a Ghost = a.ghost;
        let _: Option<(&'a [NodeRef], &'a Liveness)> = a.liveness;
    } }
    { fn f<'a>(a: Seen<'a>) -> impl Send + Sync { a } }
    { fn f(a: &str, b: &Scope) { let _: bool = model_checker::system::properties::can_fail(a, b); } }
    { fn f(a: &str) { let _: Option<usize> = model_checker::system::properties::place(a); } }
    let _ = |a: &model_checker::system::reduction::Says| { let _: &[bool; 2] = a; };
    { fn f(a: &model_checker::state::State, b: MessageRef, c: bool) { let _: bool = model_checker::system::reduction::dead(a, b, c); } }
    { fn f(a: &model_checker::state::Node, b: &Envelope) { let _: model_checker::system::reduction::Says = model_checker::system::reduction::receiver_says(a, b); } }
    { fn f(a: &model_checker::state::Node, b: &Envelope, c: bool) { let _: model_checker::system::reduction::Says = model_checker::system::reduction::sender_says(a, b, c); } }
    { fn f(a: Guard) {
        let Guard(_, _) = a;
        let _: &'static str = a.0;
        let _: &'static str = a.1;
    } }
    { fn f() { let _: _ = <Guard>::all(); } }
    { fn f(a: Guard) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + PartialOrd + Ord + Hash + Debug + Display { a } }
    { fn f(a: &Scope) { let _: model_checker::system::refinement::Machine = <model_checker::system::refinement::Machine>::new(a); } }
    { fn f(a: model_checker::system::refinement::Machine, b: Option<Guard>) { let _: model_checker::system::refinement::Machine = <model_checker::system::refinement::Machine>::without(a, b); } }
    { fn f(a: &model_checker::system::refinement::Machine, b: &model_checker::state::Node, c: model_checker::step::Input, d: &Local) { let _: Meaning = <model_checker::system::refinement::Machine>::local(a, b, c, d); } }
    { fn f(a: &model_checker::system::refinement::Machine, b: &Whole<'_>, c: &[Act]) { let _: Option<Refused> = <model_checker::system::refinement::Machine>::global(a, b, c); } }
    { fn f(a: model_checker::system::refinement::Machine) -> impl Send + Sync { a } }
    { fn f(a: Meaning) {
        let Meaning { acts: _, asks: _, refused: _ } = a;
        let _: Vec<Taken> = a.acts;
        let _: Vec<Act> = a.asks;
        let _: Option<Refused> = a.refused;
    } }
    { fn f(a: Meaning) -> impl Send + Sync { a } }
    { fn f(a: Outside) {
        match a {
            Outside::Disk => {}
            Outside::Unwritten => {}
            Outside::Clock => {}
        }
    } }
    { fn f(a: Outside) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Hash + Debug + Display { a } }
    { fn f(a: Refused) {
        match a {
            Refused::Guard(v0) => { let _: Guard = v0; }
            Refused::Set(v0, v1) => { let _: &'static str = v0; let _: &'static str = v1; }
            Refused::Outside(v0) => { let _: Outside = v0; }
        }
    } }
    { fn f(a: Refused) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Hash + Debug + Display { a } }
    let _ = |a: &model_checker::system::refinement::Verdict| { let _: &Result<(), Refused> = a; };
    { fn f<'a>(a: Whole<'a>) {
        let Whole { before: _, after: _, ghost: _, was: _, in_flight: _ } = a;
        let _: &'a model_checker::state::State = a.before;
        let _: &'a model_checker::state::State = a.after;
        let _: &'a Ghost = a.ghost;
        let _: &'a model_checker::state::Node = a.was;
        let _: &'a dyn Fn() -> Vec<MessageRef> = a.in_flight;
    } }
    { fn f<'a>(a: Step<'a>) {
        let Step { was: _, is: _, input: _, local: _, flush: _, sessions: _ } = a;
        let _: &'a model_checker::state::Node = a.was;
        let _: &'a model_checker::state::Node = a.is;
        let _: model_checker::step::Input = a.input;
        let _: &'a Local = a.local;
        let _: bool = a.flush;
        let _: u64 = a.sessions;
    } }
    { fn f(a: &Step<'_>) { let _: Vec<Taken> = <Step<'_>>::acts(a); } }
    { fn f(a: &Step<'_>) { let _: ServerId = <Step<'_>>::me(a); } }
    { fn f(a: &Step<'_>) { let _: Option<(ServerId, &Message<model_checker::scope::Value>)> = <Step<'_>>::arrived(a); } }
    { fn f(a: &Step<'_>) { let _: _ = <Step<'_>>::sent(a); } }
    { fn f(a: &Step<'_>, b: impl Fn(&Record<model_checker::scope::Value>) -> bool) { let _: bool = <Step<'_>>::asks_for(a, b); } }
    { fn f(a: &Step<'_>, b: ServerId, c: impl Fn(&Message<model_checker::scope::Value>) -> bool) { let _: bool = <Step<'_>>::heard(a, b, c); } }
    { fn f(a: &Step<'_>, b: ServerSet, c: impl Fn(&Message<model_checker::scope::Value>) -> bool) { let _: ServerSet = <Step<'_>>::heard_of(a, b, c); } }
    { fn f<'a>(a: Step<'a>) -> impl Send + Sync { a } }
    { fn f(a: &Durable<model_checker::scope::Value>) { let _: View = model_checker::system::refinement::abstraction::floor(a); } }
    { fn f(a: &model_checker::state::Node, b: View) { let _: Option<&Leading<model_checker::scope::Value>> = model_checker::system::refinement::abstraction::leading(a, b); } }
    { fn f(a: &model_checker::state::Node) { let _: Option<View> = model_checker::system::refinement::abstraction::view_of(a); } }
    { fn f(a: Act) {
        match a {
            Act::Attempt { view } => { let _: View = view; }
            Act::Leave { view } => { let _: View = view; }
            Act::Promise { view } => { let _: View = view; }
            Act::Establish { view, quorum } => { let _: View = view; let _: ServerSet = quorum; }
            Act::Propose { slot, view, value } => { let _: Slot = slot; let _: View = view; let _: Choice = value; }
            Act::Vote { slot, view, value } => { let _: Slot = slot; let _: View = view; let _: Choice = value; }
            Act::Choose { slot, view, value, quorum } => { let _: Slot = slot; let _: View = view; let _: Choice = value; let _: ServerSet = quorum; }
            Act::Learn { slot, value } => { let _: Slot = slot; let _: Option<Choice> = value; }
            Act::Mark { slot, view, value } => { let _: Slot = slot; let _: View = view; let _: Option<Choice> = value; }
            Act::Follow { slot, view, value } => { let _: Slot = slot; let _: View = view; let _: Choice = value; }
            Act::Acknowledge { slot, value } => { let _: Slot = slot; let _: Choice = value; }
            Act::Change { slot, value, ends } => { let _: Slot = slot; let _: Choice = value; let _: Slot = ends; }
            Act::Tick => {}
            Act::Request { view, round } => { let _: View = view; let _: u64 = round; }
            Act::Grant { view, round, until } => { let _: View = view; let _: u64 = round; let _: LocalTime = until; }
            Act::Regrant { view, round, later } => { let _: View = view; let _: u64 = round; let _: u64 = later; }
            Act::Hold { view, round, quorum, until } => { let _: View = view; let _: u64 = round; let _: ServerSet = quorum; let _: Option<LocalTime> = until; }
            Act::Forget { view } => { let _: View = view; }
            Act::Restart { view, until } => { let _: View = view; let _: LocalTime = until; }
            Act::Serve { view, round, slot } => { let _: View = view; let _: u64 = round; let _: Slot = slot; }
            Act::Confirm { view, round, slot } => { let _: View = view; let _: Option<u64> = round; let _: Slot = slot; }
        }
    } }
    { fn f(a: &Act) { let _: &'static str = <Act>::name(a); } }
    { fn f(a: Act) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    let _ = |a: &Taken| { let _: &(When, Act) = a; };
    { fn f(a: When) {
        match a {
            When::Now => {}
            When::Announced => {}
            When::Written => {}
            When::Counted => {}
        }
    } }
    { fn f(a: When) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug { a } }
    { fn f() { let _: _ = model_checker::system::refinement::actions(); } }
    let _: &[&str] = WALKED;
    { fn f() { let _: &'static [Guard] = model_checker::system::refinement::exercise::idle_guards(); } }
    { fn f(a: Option<Guard>) { let _: Vec<Guard> = model_checker::system::refinement::exercise::idle_without(a); } }
    { fn f(a: &System, b: u64, c: usize) { let _: Vec<(model_checker::state::State, Option<model_checker::system::Action>)> = model_checker::system::refinement::exercise::walk(a, b, c); } }
    { fn f() { let _: &'static model_checker::machine::ast::Machine = model_checker::system::refinement::file(); } }
    { fn f(a: &System, b: &Run) { let _: model_checker::system::refinement::history::History = <model_checker::system::refinement::history::History>::new(a, b); } }
    { fn f(a: &model_checker::system::refinement::history::History, b: &System, c: &model_checker::state::State, d: model_checker::system::Action) { let _: Vec<&'static str> = <model_checker::system::refinement::history::History>::names(a, b, c, d); } }
    { fn f(a: &mut model_checker::system::refinement::history::History, b: &System, c: &model_checker::state::State, d: model_checker::system::Action) { let _: Result<(), Refused> = <model_checker::system::refinement::history::History>::step(a, b, c, d); } }
    { fn f(a: &model_checker::system::refinement::history::History) { let _: Vec<&str> = <model_checker::system::refinement::history::History>::broken_invariants(a); } }
    { fn f(a: &model_checker::system::refinement::history::History, b: &model_checker::state::State) { let _: Option<String> = <model_checker::system::refinement::history::History>::differs(a, b); } }
    let _ = |a: &Run| { let _: &[(model_checker::state::State, Option<model_checker::system::Action>)] = a; };
    { fn f(a: &System, b: &Run) { let _: Result<BTreeSet<&'static str>, (usize, String)> = model_checker::system::refinement::history::lost_disk::along(a, b); } }
    let _ = |a: &model_checker::system::refinement::interpret::Says| { let _: &_ = a; };
    { fn f<'a>(a: Structure<'a>) {
        let Structure { machine: _, domains: _, rigid: _, state: _ } = a;
        let _: &'a model_checker::machine::ast::Machine = a.machine;
        let _: Vec<Vec<u64>> = a.domains;
        let _: Box<Rigid<'a>> = a.rigid;
        let _: Vec<model_checker::system::refinement::interpret::Says> = a.state;
    } }
    { fn f<'a>(a: &'a model_checker::machine::ast::Machine, b: Vec<Vec<u64>>, c: impl Fn(&str, &[model_checker::system::refinement::interpret::Value]) -> model_checker::system::refinement::interpret::Value + 'a) { let _: Structure<'a> = <Structure<'a>>::new(a, b, c); } }
    { fn f<'a>(a: &Structure<'a>, b: &str, c: &[model_checker::system::refinement::interpret::Value]) { let _: model_checker::system::refinement::interpret::Value = <Structure<'a>>::says(a, b, c); } }
    { fn f<'a>(a: &Structure<'a>, b: &str) { let _: _ = <Structure<'a>>::all(a, b); } }
    { fn f<'a>(a: &mut Structure<'a>, b: &str, c: Vec<model_checker::system::refinement::interpret::Value>, d: model_checker::system::refinement::interpret::Value) { let _: () = <Structure<'a>>::set(a, b, c, d); } }
    { fn f<'a>(a: &Structure<'a>, b: &model_checker::machine::ast::Action, c: &[model_checker::system::refinement::interpret::Value]) { let _: Vec<model_checker::system::refinement::interpret::Says> = <Structure<'a>>::after(a, b, c); } }
    { fn f(a: Structure<'_>) -> impl World { a } }
    { fn f(a: model_checker::system::refinement::interpret::Value) {
        match a {
            model_checker::system::refinement::interpret::Value::Truth(v0) => { let _: bool = v0; }
            model_checker::system::refinement::interpret::Value::Element(v0) => { let _: u64 = v0; }
            model_checker::system::refinement::interpret::Value::Number(v0) => { let _: i64 = v0; }
        }
    } }
    { fn f(a: model_checker::system::refinement::interpret::Value) { let _: bool = <model_checker::system::refinement::interpret::Value>::holds(a); } }
    { fn f(a: model_checker::system::refinement::interpret::Value) { let _: u64 = <model_checker::system::refinement::interpret::Value>::element(a); } }
    { fn f(a: Sort) { let _: model_checker::system::refinement::interpret::Value = <model_checker::system::refinement::interpret::Value>::none(a); } }
    { fn f(a: model_checker::system::refinement::interpret::Value) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Hash + Debug { a } }
    { struct Own<Inner>(Inner);
      impl<Inner: World> World for Own<Inner> {
        fn machine(self: &Self) -> &model_checker::machine::ast::Machine { loop {} }
        fn says(self: &Self, _: usize, _: &[model_checker::system::refinement::interpret::Value]) -> model_checker::system::refinement::interpret::Value { loop {} }
        fn elements(self: &Self, _: usize) -> Vec<u64> { loop {} }
        fn value(self: &Self, _: &Term, _: &mut Vec<model_checker::system::refinement::interpret::Value>) -> model_checker::system::refinement::interpret::Value { loop {} }
    } }
    { fn f() { let _: &'static model_checker::machine::ast::Machine = model_checker::system::refinement::recovery_file(); } }
    { fn f(a: ClockFault) {
        match a {
            ClockFault::Still => {}
            ClockFault::Leap => {}
        }
    } }
    { fn f(a: ClockFault) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Hash + Debug + Serialize { a } }
    { fn f<'de>(a: ClockFault) -> impl Deserialize<'de> { a } }
    { fn f(a: Tick) {
        let Tick { fast: _, fault: _ } = a;
        let _: u8 = a.fast;
        let _: Option<ClockFault> = a.fault;
    } }
    { fn f(a: Tick, b: ServerId, c: Clocks, d: Option<OutOfBound>) { let _: u8 = <Tick>::step(a, b, c, d); } }
    { fn f(a: Tick) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Hash + Debug { a } }
    { fn f(a: &NodeRef) { let _: bool = model_checker::system::tick::timed(a); } }
    { fn f(a: Description) {
        let Description { variant: _, name: _, alias: _, deviation: _, source: _, rule: _, scope: _, falls: _, harmless: _, refused: _, reductions: _ } = a;
        let _: Variant = a.variant;
        let _: &'static str = a.name;
        let _: Option<&'static str> = a.alias;
        let _: &'static str = a.deviation;
        let _: &'static str = a.source;
        let _: &'static str = a.rule;
        let _: &'static str = a.scope;
        let _: Option<&'static str> = a.falls;
        let _: Option<&'static str> = a.harmless;
        let _: &'static str = a.refused;
        let _: Reductions = a.reductions;
    } }
    { fn f(a: &Description) { let _: Option<&'static str> = <Description>::refused_by(a); } }
    { fn f(a: &Description, b: &str) { let _: bool = <Description>::is_called(a, b); } }
    { fn f(a: Description) -> impl Send + Sync { a } }
    { fn f(a: Variant) {
        match a {
            Variant::Correct => {}
            Variant::QuorumHalf => {}
            Variant::QuorumsMiss => {}
            Variant::VoterCountedTwice => {}
            Variant::LastPromise => {}
            Variant::LowestView => {}
            Variant::MinorityVoteIgnored => {}
            Variant::UnsentTakenForHole => {}
            Variant::HoleFilledWithAnything => {}
            Variant::HolesStayOpen => {}
            Variant::UnfinishedSlots => {}
            Variant::NewUpdateInReportedSlot => {}
            Variant::ViewBelowSeen => {}
            Variant::VotePromisesNothing => {}
            Variant::AcceptsBelowPromise => {}
            Variant::PromisesBelow => {}
            Variant::StalePromise => {}
            Variant::RefusalIsPromise => {}
            Variant::OneViewField => {}
            Variant::PromiseOffByOne => {}
            Variant::CommittedForgotten => {}
            Variant::VotesOfAnyView => {}
            Variant::MarkOfAnyView => {}
            Variant::VotesPassedOn => {}
            Variant::RefutedLeaderStays => {}
            Variant::AppliedAcrossGap => {}
            Variant::NoRetry => {}
            Variant::PromiseWithoutItsEnd => {}
            Variant::PromiseInOnePiece => {}
            Variant::SilenceConfirms => {}
            Variant::CopiesRestartTimers => {}
            Variant::CommittedSlotIgnored => {}
            Variant::PromiseBeforeDurable => {}
            Variant::AcceptBeforeDurable => {}
            Variant::OwnVoteBeforeWrite => {}
            Variant::PrepareBeforeDurable => {}
            Variant::ViewFromClock => {}
            Variant::FailedWrite => {}
            Variant::VotesExpire => {}
            Variant::WipedDisk => {}
            Variant::RejectionRollsBack => {}
            Variant::LogReplayedTwice => {}
            Variant::RetryExecutedTwice => {}
            Variant::EvictedSessionApplied => {}
            Variant::GrantForgotten => {}
            Variant::GrantTermForgotten => {}
            Variant::GrantShortened => {}
            Variant::TermUnchecked => {}
            Variant::LateCopyExtends => {}
            Variant::GrantFromEarlier => {}
            Variant::GrantIgnored => {}
            Variant::StandsDespiteGrant => {}
            Variant::LateRelease => {}
            Variant::ReleaseWithRenewal => {}
            Variant::TransferKeepsLease => {}
            Variant::LeaseResumed => {}
            Variant::ViewTakenUpAgain => {}
            Variant::GrantsOfOtherViews => {}
            Variant::GrantsOfOtherRounds => {}
            Variant::GrantsUncounted => {}
            Variant::LeaseBeforePhase1 => {}
            Variant::LeaseFromAck => {}
            Variant::RequestKeepsRound => {}
            Variant::LeaseHeldAtItsEnd => {}
            Variant::TermOverBound => {}
            Variant::NoDriftMargin => {}
            Variant::ClockSetBack => {}
            Variant::ClockStops => {}
            Variant::RefusalQuits => {}
            Variant::DoubtedGrantsCount => {}
            Variant::LeaseOutlastsDoubt => {}
            Variant::RoundsOutlastDoubt => {}
            Variant::ReadByRole => {}
            Variant::ReadWithEarlierTime => {}
            Variant::ReadsBeforeOlderViews => {}
            Variant::MinorityUnreported => {}
            Variant::AcknowledgedWhenProposed => {}
            Variant::VotesWhileRecovering => {}
            Variant::VotesWhileDamaged => {}
            Variant::OldIncarnationHeard => {}
            Variant::OldVotesKept => {}
            Variant::RecoversFromQuorum => {}
            Variant::ReportedVotesDropped => {}
            Variant::RecoversWithoutWait => {}
            Variant::JoinsTooEarly => {}
            Variant::CommitsBehindChange => {}
            Variant::AnyChangeCounts => {}
            Variant::EverybodyCounts => {}
            Variant::OldNameAgain => {}
            Variant::RecoveredForEver => {}
            Variant::SnapshotWithoutEpoch => {}
            Variant::MembershipFromVote => {}
            Variant::ChangeWithoutQuorum => {}
            Variant::LeaseOutlivesEpoch => {}
            Variant::SwitchedOffAtOnce => {}
            Variant::EpochFromHearsay => {}
            Variant::ForgottenUnreported => {}
            Variant::ForgottenTakenForHole => {}
            Variant::SnapshotForgetsPromise => {}
            Variant::SnapshotRefutesNobody => {}
            Variant::OlderSnapshotTruncates => {}
            Variant::SnapshotWithoutSessions => {}
            Variant::StaleVoteOutlivesSnapshot => {}
            Variant::GrantBeforeItsRecord => {}
            Variant::MiddlePartFirst => {}
            Variant::ReadsShareConfirmation => {}
            Variant::LaggingServerElected => {}
        }
    } }
    { fn f(a: Variant, b: &Scope) { let _: Scope = <Variant>::scope(a, b); } }
    { fn f(a: Variant, b: &Config) { let _: LocalTime = <Variant>::time_of_reads(a, b); } }
    { fn f(a: Variant, b: &Scope, c: u8) { let _: Span = <Variant>::clock(a, b, c); } }
    { fn f(a: Variant, b: model_checker::step::Input, c: &model_checker::state::Node, d: &mut model_checker::state::Node) { let _: () = <Variant>::afterwards(a, b, c, d); } }
    { fn f<V: spec::Value, R: Rules + Clone>(a: Variant, b: &mut Replica<V, R>, c: spec::Input<V>, d: LocalTime, e: &mut Effects<V>) { let _: () = <Variant>::give::<V, R>(a, b, c, d, e); } }
    { fn f<V>(a: Variant, b: &Config, c: &spec::Input<V>, d: LocalTime) { let _: LocalTime = <Variant>::time::<V>(a, b, c, d); } }
    { fn f<V, R>(a: Variant, b: &Replica<V, R>, c: Snapshot) { let _: Snapshot = <Variant>::installed::<V, R>(a, b, c); } }
    { fn f<V: spec::Value, R>(a: Variant, b: &Replica<V, R>, c: Cause, d: impl Iterator<Item = Effect<V>>) { let _: Vec<Effect<V>> = <Variant>::effects::<V, R>(a, b, c, d); } }
    { fn f<V>(a: Variant, b: ServerId, c: &Effect<V>) { let _: Option<(&V, Slot)> = <Variant>::told_early::<V>(a, b, c); } }
    { fn f(a: Variant, b: Config) { let _: Config = <Variant>::config(a, b); } }
    { fn f<V: spec::Value>(a: Variant, b: Durable<V>, c: impl FnOnce() -> Durable<V>) { let _: Durable<V> = <Variant>::disk_after_crash::<V>(a, b, c); } }
    { fn f<V: spec::Value>(a: Variant, b: Config, c: Durable<V>, d: LocalTime, e: &mut Effects<V>) { let _: Result<Replica<V, Variant>, ConfigError> = <Variant>::restart::<V>(a, b, c, d, e); } }
    { fn f(a: Variant) { let _: Option<&'static Description> = <Variant>::description(a); } }
    { fn f(a: Variant) { let _: Option<&'static str> = <Variant>::falls(a); } }
    { fn f(a: Variant, b: Reductions) { let _: Reductions = <Variant>::reductions(a, b); } }
    { fn f(a: Variant) -> impl Send + Sync + Rules + Clone + Copy + Default + PartialEq + Eq + Hash + Debug + Serialize + From<Paxos> { a } }
    { fn f<'de>(a: Variant) -> impl Deserialize<'de> { a } }
    { fn f(a: Paxos) -> impl From<Variant> { a } }
    { fn f() { let _: _ = model_checker::variants::all(); } }
    { fn f(a: Option<&Description>, b: &Scope) { let _: Scope = model_checker::variants::apply(a, b); } }
    { fn f(a: Cause) {
        match a {
            Cause::Restart => {}
            Cause::Propose => {}
            Cause::Other => {}
        }
    } }
    { fn f<V>(a: &spec::Input<V>) { let _: Cause = <Cause>::of::<V>(a); } }
    { fn f(a: Cause) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug { a } }
    { fn f() { let _: _ = model_checker::variants::catalog(); } }
    { fn f(a: &str) { let _: Option<&'static Description> = model_checker::variants::find(a); } }
    { fn f(a: Variant, b: &Scope) { let _: Option<&'static Description> = model_checker::variants::followed(a, b); } }
    { fn f(a: &str) { let _: Option<&'static Description> = model_checker::variants::named(a); } }
    let _ = |a: &Branch| { let _: &(&'static str, &'static str) = a; };
    let _: &[Branch] = OUTCOMES;
    { fn f(a: Watched) {
        let Watched(_) = a;
        let _: Variant = a.0;
    } }
    { fn f(a: Watched) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Hash + Debug + Serialize + TryFrom<Option<usize>> + Rules { a } }
    { fn f<'de>(a: Watched) -> impl Deserialize<'de> { a } }
    { fn f(a: Option<usize>) -> impl From<Watched> { a } }
    { fn f() { let _: Vec<Branch> = model_checker::variants::rules::take_outcomes(); } }
    { fn f() { let _: String = model_checker::variants::table::markdown(); } }
}
