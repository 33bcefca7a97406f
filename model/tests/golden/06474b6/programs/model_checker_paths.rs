// Every public item of `model_checker` in a release that no later list uses alike. Written by `ci/releases.sh record`; never edit it.

use model_checker::machine::ast::{Declared, Definition, Operator, Quantifier, Set, Sort, Statement, Symbol, Term, Variable};
use model_checker::machine::sexpr::{Content, Form, Position, Unread, Wrong};
use model_checker::scope::{CLOCKS, Clocks, DEEP_SCOPES, ONE_PACE, OutOfBound, RESTART_CLOCKS, Reductions, SCOPES, SERVERS_MAX, SHORT_CLOCKS, Scope,
    TLC_SCOPES, UPDATES_MAX, VARIANT_SCOPES};
use model_checker::search::{Counterexample, Outcome, Request};
use model_checker::search::engine::{End, Found, Limits, Path, Space};
use model_checker::search::engine::profile::{Profile};
use model_checker::search::onward::{Begun, Onward};
use model_checker::state::{Broken, Choice, Envelope, Facts, FactsRef, Ghost, GhostRef, Held, Kept, MESSAGES_MAX, MessageRef, MessageSet, NOW, NodeRef,
    State, WORDS};
use model_checker::state::intern::{Entry, Interned, Interner, Memo};
use model_checker::step::{Event, Local, Stepper};
use model_checker::system::{System};
use model_checker::system::liveness::{Amiss, Happened, Liveness, Network, Stuck};
use model_checker::system::observer::{Judged, Observer};
use model_checker::system::probes::{PROBES, Probe, Witness};
use model_checker::system::properties::{PROPERTIES, Property, RECOVERABILITY, REFINEMENT, Seen};
use model_checker::system::refinement::{Guard, Meaning, Outside, Refused, Whole};
use model_checker::system::refinement::abstraction::{Step};
use model_checker::system::refinement::act::{Act, Taken, When};
use model_checker::system::refinement::interpret::{Rigid, Structure, World};
use model_checker::system::tick::{ClockFault, Tick};
use model_checker::variants::{Description, Variant};
use model_checker::variants::boundary::{Cause};
use model_checker::variants::rules::{Branch, OUTCOMES, Watched};
use spec::{Command, Config, ConfigError, Durable, Effect, Effects, Epoch, Incarnation, Leading, LocalTime, Membership, Message, Paxos, Record,
    Replica, Rules, ServerId, ServerSet, SessionId, Slot, Snapshot, Span, Timer, View};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{Debug, Display};
use std::hash::{Hash};
use std::path::{PathBuf};
use std::sync::{Arc};
use std::sync::atomic::{AtomicBool, AtomicUsize};
use std::time::{Duration, Instant};

fn paths() {
    { use model_checker::{machine, scope, search, state, step, system, variants}; }
    { use model_checker::scope::{CLOCKS, Clocks, DEEP_SCOPES, ONE_PACE, OutOfBound, RESTART_CLOCKS, Reductions, SCOPES, SERVERS_MAX, SHORT_CLOCKS, Scope,
        TLC_SCOPES, UPDATES_MAX, VARIANT_SCOPES, Value, named}; }
    { use model_checker::search::{Counterexample, Outcome, Progress, Request, Verdict, engine, explore, onward, run, run_and_tell}; }
    { use model_checker::step::{Event, Input, Local, Stepper, boundary, covered, timer_bit}; }
    { use model_checker::system::{Action, System, branch_coverage, liveness, memory, observer, probes, properties, reduction, refinement, tick}; }
    { use model_checker::system::probes::{PROBES, Probe, Witness, mask}; }
    { use model_checker::system::properties::{PROPERTIES, Property, RECOVERABILITY, REFINEMENT, Seen, place}; }
}

fn items() {
    { fn f(a: model_checker::machine::ast::Action) {
        let _: String = a.name;
        let _: Vec<Variable> = a.parameters;
        let _: String = a.doc;
        let _: Vec<Statement> = a.guards;
        let _: Vec<Set> = a.sets;
    } }
    { fn f(a: Declared) {
        let _: String = a.name;
        let _: String = a.doc;
    } }
    { fn f(a: Definition) {
        let _: String = a.name;
        let _: Vec<Variable> = a.parameters;
        let _: String = a.doc;
        let _: Term = a.body;
        let _: Vec<usize> = a.mentions;
    } }
    { fn f(a: model_checker::machine::ast::Machine) {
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
    { fn f(a: model_checker::machine::ast::Node) {
        match a {
            model_checker::machine::ast::Node::Truth(v0) => { let _: bool = v0; }
            model_checker::machine::ast::Node::Number(v0, v1) => { let _: i64 = v0; let _: i64 = v1; }
            model_checker::machine::ast::Node::Variable(v0) => { let _: usize = v0; }
            model_checker::machine::ast::Node::Apply(v0, v1) => { let _: usize = v0; let _: Vec<Term> = v1; }
            model_checker::machine::ast::Node::Call(v0, v1) => { let _: usize = v0; let _: Vec<Term> = v1; }
            model_checker::machine::ast::Node::Operation(v0, v1) => { let _: Operator = v0; let _: Vec<Term> = v1; }
            model_checker::machine::ast::Node::Quantified(v0, v1, v2) => { let _: Quantifier = v0; let _: Vec<Variable> = v1; let _: Box<Term> = v2; }
            _ => {}
        }
    } }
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
            _ => {}
        }
    } }
    { fn f(a: Quantifier) {
        match a {
            Quantifier::All => {}
            Quantifier::Some => {}
            _ => {}
        }
    } }
    { fn f(a: Set) {
        let _: usize = a.symbol;
        let _: Vec<Variable> = a.variables;
        let _: Term = a.term;
    } }
    { fn f(a: Sort) {
        match a {
            Sort::Bool => {}
            Sort::Int => {}
            Sort::Real => {}
            Sort::Declared(v0) => { let _: usize = v0; }
            _ => {}
        }
    } }
    { fn f(a: Statement) {
        let _: String = a.name;
        let _: String = a.doc;
        let _: Term = a.term;
        let _: Vec<usize> = a.by;
    } }
    { fn f(a: Symbol) {
        let _: String = a.name;
        let _: Vec<Sort> = a.arguments;
        let _: Sort = a.result;
        let _: String = a.doc;
        let _: bool = a.state;
    } }
    { fn f(a: Term) {
        let _: model_checker::machine::ast::Node = a.node;
        let _: Sort = a.sort;
        let _: Position = a.at;
    } }
    { fn f(a: Variable) {
        let _: String = a.name;
        let _: Sort = a.sort;
    } }
    { fn f(a: Content) {
        match a {
            Content::Atom(v0) => { let _: String = v0; }
            Content::Text(v0) => { let _: String = v0; }
            Content::List(v0) => { let _: Vec<Form> = v0; }
            _ => {}
        }
    } }
    { fn f(a: Form) {
        let _: Position = a.at;
        let _: Content = a.content;
    } }
    { fn f(a: Position) {
        let _: usize = a.line;
        let _: usize = a.column;
    } }
    { fn f(a: Wrong) {
        let _: String = a.file;
        let _: Position = a.at;
        let _: String = a.message;
    } }
    { fn f(a: model_checker::machine::without::Part) {
        match a {
            model_checker::machine::without::Part::Guard(v0, v1) => { let _: usize = v0; let _: usize = v1; }
            model_checker::machine::without::Part::Invariant(v0) => { let _: usize = v0; }
            model_checker::machine::without::Part::Axiom(v0) => { let _: usize = v0; }
            _ => {}
        }
    } }
    { fn f(a: Clocks) {
        let _: u8 = a.lease_term;
        let _: u8 = a.grant_term;
        let _: u8 = a.slow;
        let _: u8 = a.fast;
    } }
    { fn f(a: OutOfBound) {
        let _: ServerId = a.server;
        let _: u8 = a.doubts;
    } }
    { fn f(a: Reductions) {
        let _: bool = a.own_at_once;
        let _: bool = a.drop_dead;
        let _: bool = a.symmetric;
    } }
    { fn f(a: Scope) {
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
    { fn f(a: Counterexample) {
        let _: Arc<System> = a.system;
        let _: &'static str = a.property;
        let _: Vec<(State, Option<model_checker::system::Action>)> = a.path;
        let _: Option<PathBuf> = a.file;
    } }
    { fn f(a: Outcome) {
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
    { fn f(a: model_checker::search::Progress) {
        let _: Vec<model_checker::search::engine::Progress> = a.searches;
        let _: Vec<AtomicBool> = a.done;
        let _: AtomicBool = a.stop;
    } }
    { fn f(a: Request) {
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
    { fn f(a: model_checker::search::Verdict) {
        let _: &'static str = a.name;
        let _: Option<Counterexample> = a.counterexample;
    } }
    { fn f(a: End) {
        match a {
            End::Exhausted => {}
            End::Broken => {}
            End::Interrupted => {}
            End::Memory => {}
            End::Time => {}
            _ => {}
        }
    } }
    { fn f(a: End) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug { a } }
    { fn f<S: Space>(a: Found<S>) {
        let _: End = a.end;
        let _: usize = a.transitions;
        let _: usize = a.distinct;
        let _: usize = a.depth;
        let _: usize = a.peak_bytes;
        let _: Vec<(u32, Path<S>)> = a.broken;
    } }
    { fn f<'a>(a: Limits<'a>) {
        let _: usize = a.threads;
        let _: Option<usize> = a.memory_bytes;
        let _: Option<Instant> = a.deadline;
        let _: &'a AtomicBool = a.stop;
        let _: u64 = a.until_broken;
    } }
    { fn f(a: model_checker::search::engine::Progress) {
        let _: AtomicUsize = a.transitions;
        let _: AtomicUsize = a.distinct;
    } }
    { fn f(a: model_checker::search::engine::profile::Part) {
        let _: &'static str = a.name;
        let _: Duration = a.elapsed;
    } }
    { fn f(a: Profile) {
        let _: usize = a.states;
        let _: usize = a.transitions;
        let _: Vec<model_checker::search::engine::profile::Part> = a.parts;
    } }
    { fn f<'a, W>(a: Begun<'a, W>) {
        let _: &'a System = a.system;
        let _: State = a.state;
        let _: W = a.watch;
    } }
    { fn f(a: Onward) {
        let _: Option<Path<System>> = a.path;
        let _: usize = a.distinct;
        let _: usize = a.steps;
        let _: bool = a.complete;
    } }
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
            _ => {}
        }
    } }
    { fn f(a: Choice) {
        match a {
            Choice::NoOp => {}
            Choice::Open(v0) => { let _: u64 = v0; }
            Choice::Update(v0) => { let _: model_checker::scope::Value = v0; }
            Choice::Change(v0, v1) => { let _: u8 = v0; let _: Slot = v1; }
            _ => {}
        }
    } }
    { fn f(a: Choice) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + PartialOrd + Ord + Hash + From<&'static Command<u8>> + Debug { a } }
    { fn f(a: Envelope) {
        let _: ServerId = a.from;
        let _: Incarnation = a.incarnation;
        let _: ServerId = a.to;
        let _: Message<model_checker::scope::Value> = a.message;
        let _: Option<Kept> = a.snapshot;
    } }
    { fn f(a: Envelope) -> impl Send + Sync + Clone + PartialEq + Eq + Hash + Debug { a } }
    { fn f(a: Facts) {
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
    { fn f(a: Facts) -> impl Send + Sync + Clone + PartialEq + Eq + Hash + Debug { a } }
    { fn f(a: Ghost) {
        let _: u16 = a.submitted;
        let _: BTreeMap<u8, Membership> = a.changes;
        let _: BTreeMap<(Slot, View, Choice), ServerSet> = a.votes;
        let _: BTreeMap<Slot, Choice> = a.chosen;
        let _: BTreeMap<Slot, model_checker::scope::Value> = a.acknowledged;
        let _: Slot = a.visible;
        let _: Option<(ServerId, Slot)> = a.reading;
        let _: u8 = a.reads;
        let _: u8 = a.retries;
        let _: u8 = a.resigns;
        let _: u16 = a.broken;
    } }
    { fn f(a: Ghost) -> impl Send + Sync + Clone + Default + PartialEq + Eq + Hash + Debug { a } }
    { fn f(a: Held) {
        let _: ServerId = a.to;
        let _: Message<model_checker::scope::Value> = a.message;
    } }
    { fn f(a: Held) -> impl Send + Sync + Clone + PartialEq + Eq + Hash + Debug { a } }
    { fn f(a: Kept) {
        let _: Snapshot = a.snapshot;
        let _: Vec<(Slot, model_checker::scope::Value)> = a.applied;
    } }
    { fn f(a: model_checker::state::Node) {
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
    { fn f(a: State) {
        let _: [NodeRef; 5] = a.nodes;
        let _: MessageSet = a.messages;
        let _: GhostRef = a.ghost;
    } }
    { fn f<T>(a: Entry<T>) {
        let _: T = a.value;
        let _: u64 = a.hash;
        let _: usize = a.index;
    } }
    { fn f<T: 'static>(a: Interned<T>) {
        let _: &'static Entry<T> = a.0;
    } }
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
            _ => {}
        }
    } }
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
            _ => {}
        }
    } }
    { fn f(a: Local) {
        let _: NodeRef = a.node;
        let _: Vec<MessageRef> = a.sent;
        let _: Vec<Event> = a.events;
        let _: bool = a.outside;
        let _: Vec<Effect<model_checker::scope::Value>> = a.effects;
        let _: Vec<(Timer, Span, Span)> = a.armed;
    } }
    { fn f(a: model_checker::system::Action) {
        match a {
            model_checker::system::Action::At(v0, v1) => { let _: ServerId = v0; let _: model_checker::step::Input = v1; }
            model_checker::system::Action::Tick(v0) => { let _: Tick = v0; }
            _ => {}
        }
    } }
    { fn f(a: Amiss) {
        let _: Stuck = a.stuck;
        let _: Network = a.network;
    } }
    { fn f(a: Happened) {
        let _: i64 = a.time;
        let _: ServerId = a.server;
        let _: model_checker::step::Input = a.input;
        let _: &'static Local = a.local;
    } }
    { fn f(a: Network) {
        match a {
            Network::Whole => {}
            Network::Gone(v0) => { let _: ServerId = v0; }
            Network::Deaf(v0) => { let _: ServerId = v0; }
            Network::Mute(v0) => { let _: ServerId = v0; }
            Network::Cut { from, to, .. } => { let _: ServerId = from; let _: ServerId = to; }
            _ => {}
        }
    } }
    { fn f(a: Stuck) {
        match a {
            Stuck::NoLeader => {}
            Stuck::Waiting(v0) => { let _: ServerId = v0; }
            Stuck::Behind(v0) => { let _: ServerId = v0; }
            Stuck::MayNotVote(v0) => { let _: ServerId = v0; }
            Stuck::Lost(v0) => { let _: Slot = v0; }
            Stuck::NoProgress => {}
            _ => {}
        }
    } }
    { fn f(a: Judged) {
        let _: Local = a.local;
        let _: Meaning = a.meaning;
        let _: bool = a.quiet;
    } }
    { fn f(a: Probe) {
        let _: &'static str = a.name;
        let _: fn(&Witness<'_>) -> bool = a.witnessed;
    } }
    { fn f<'a>(a: Witness<'a>) {
        let _: &'a State = a.before;
        let _: &'a State = a.after;
        let _: ServerId = a.server;
        let _: model_checker::step::Input = a.input;
        let _: &'a Local = a.local;
    } }
    { fn f(a: Property) {
        let _: &'static str = a.name;
        let _: &'static str = a.says;
        let _: fn(&Seen<'_>) -> bool = a.holds;
    } }
    { fn f<'a>(a: Seen<'a>) {
        let _: &'a Epoch = a.epoch;
        let _: &'a Variant = a.rules;
        let _: &'a [FactsRef] = a.servers;
        let _: &'a Ghost = a.ghost;
        let _: Option<(&'a [NodeRef], &'a Liveness)> = a.liveness;
    } }
    { fn f(a: Guard) {
        let _: &'static str = a.0;
        let _: &'static str = a.1;
    } }
    { fn f(a: Meaning) {
        let _: Vec<Taken> = a.acts;
        let _: Vec<Act> = a.asks;
        let _: Option<Refused> = a.refused;
    } }
    { fn f(a: Outside) {
        match a {
            Outside::Disk => {}
            Outside::Unwritten => {}
            Outside::Clock => {}
            _ => {}
        }
    } }
    { fn f(a: Refused) {
        match a {
            Refused::Guard(v0) => { let _: Guard = v0; }
            Refused::Set(v0, v1) => { let _: &'static str = v0; let _: &'static str = v1; }
            Refused::Outside(v0) => { let _: Outside = v0; }
            _ => {}
        }
    } }
    { fn f<'a>(a: Whole<'a>) {
        let _: &'a State = a.before;
        let _: &'a State = a.after;
        let _: &'a Ghost = a.ghost;
        let _: &'a model_checker::state::Node = a.was;
        let _: &'a dyn Fn() -> Vec<MessageRef> = a.in_flight;
    } }
    { fn f<'a>(a: Step<'a>) {
        let _: &'a model_checker::state::Node = a.was;
        let _: &'a model_checker::state::Node = a.is;
        let _: model_checker::step::Input = a.input;
        let _: &'a Local = a.local;
        let _: bool = a.flush;
        let _: u64 = a.sessions;
    } }
    { fn f(a: Act) {
        match a {
            Act::Attempt { view, .. } => { let _: View = view; }
            Act::Leave { view, .. } => { let _: View = view; }
            Act::Promise { view, .. } => { let _: View = view; }
            Act::Establish { view, quorum, .. } => { let _: View = view; let _: ServerSet = quorum; }
            Act::Propose { slot, view, value, .. } => { let _: Slot = slot; let _: View = view; let _: Choice = value; }
            Act::Vote { slot, view, value, .. } => { let _: Slot = slot; let _: View = view; let _: Choice = value; }
            Act::Choose { slot, view, value, quorum, .. } => { let _: Slot = slot; let _: View = view; let _: Choice = value; let _: ServerSet = quorum; }
            Act::Learn { slot, value, .. } => { let _: Slot = slot; let _: Option<Choice> = value; }
            Act::Mark { slot, view, value, .. } => { let _: Slot = slot; let _: View = view; let _: Option<Choice> = value; }
            Act::Follow { slot, view, value, .. } => { let _: Slot = slot; let _: View = view; let _: Choice = value; }
            Act::Acknowledge { slot, value, .. } => { let _: Slot = slot; let _: Choice = value; }
            Act::Change { slot, value, ends, .. } => { let _: Slot = slot; let _: Choice = value; let _: Slot = ends; }
            Act::Tick => {}
            Act::Request { view, round, .. } => { let _: View = view; let _: u64 = round; }
            Act::Grant { view, round, until, .. } => { let _: View = view; let _: u64 = round; let _: LocalTime = until; }
            Act::Regrant { view, round, later, .. } => { let _: View = view; let _: u64 = round; let _: u64 = later; }
            Act::Hold { view, round, quorum, until, .. } => { let _: View = view; let _: u64 = round; let _: ServerSet = quorum; let _: Option<LocalTime> = until; }
            Act::Forget { view, .. } => { let _: View = view; }
            Act::Restart { view, until, .. } => { let _: View = view; let _: LocalTime = until; }
            Act::Serve { view, round, slot, .. } => { let _: View = view; let _: u64 = round; let _: Slot = slot; }
            Act::Confirm { view, round, slot, .. } => { let _: View = view; let _: Option<u64> = round; let _: Slot = slot; }
            _ => {}
        }
    } }
    { fn f(a: When) {
        match a {
            When::Now => {}
            When::Announced => {}
            When::Written => {}
            When::Counted => {}
            _ => {}
        }
    } }
    { fn f<'a>(a: Structure<'a>) {
        let _: &'a model_checker::machine::ast::Machine = a.machine;
        let _: Vec<Vec<u64>> = a.domains;
        let _: Box<Rigid<'a>> = a.rigid;
        let _: Vec<model_checker::system::refinement::interpret::Says> = a.state;
    } }
    { fn f(a: model_checker::system::refinement::interpret::Value) {
        match a {
            model_checker::system::refinement::interpret::Value::Truth(v0) => { let _: bool = v0; }
            model_checker::system::refinement::interpret::Value::Element(v0) => { let _: u64 = v0; }
            model_checker::system::refinement::interpret::Value::Number(v0) => { let _: i64 = v0; }
            _ => {}
        }
    } }
    { fn f(a: ClockFault) {
        match a {
            ClockFault::Still => {}
            ClockFault::Leap => {}
            _ => {}
        }
    } }
    { fn f(a: Tick) {
        let _: u8 = a.fast;
        let _: Option<ClockFault> = a.fault;
    } }
    { fn f(a: Description) {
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
            _ => {}
        }
    } }
    { fn f(a: Cause) {
        match a {
            Cause::Restart => {}
            Cause::Propose => {}
            Cause::Other => {}
            _ => {}
        }
    } }
    { fn f(a: Watched) {
        let _: Variant = a.0;
    } }
    { fn f(a: Watched) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Hash + Debug + Rules { a } }
}
