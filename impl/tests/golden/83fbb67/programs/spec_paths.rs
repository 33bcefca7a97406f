// Every public item of `spec` in a release, used once. Written by `ci/release/releases.sh record`; never edit it.

use serde::{Deserialize, Serialize};
use spec::{Change, Command, Config, ConfigError, Delivery, DiskLoss, Durable, Effect, Effects, Entry, Epoch, Grant, History, Incarnation, Input,
    Leading, Lease, LocalTime, Membership, Message, Outcome, ParkedRead, Paxos, Phase, PreVotes, Preparing, Proposal, ReadId, Record, Recovering,
    Recovery, RecoveryRound, Refusal, Repairing, Replica, Report, Reported, RequestId, Role, Round, Rules, SERVERS_MAX, ServerId, ServerSet,
    SessionId, Sessions, Slot, Slots, Snapshot, Span, Timer, Update, Value, View, When};
use spec::merge::{Cuts, Merge, Turns};
use spec::rules::{Admission, Choice, Departure, Promised, Promises};
use spec::shard::{DIRECTORY, Denial, GroupId, Move, Part, Partition, Shard, TransactionId};
use std::borrow::{Borrow};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::error::{Error};
use std::fmt::{Debug, Display};
use std::hash::{Hash};
use std::ops::{Add, Sub};

fn paths() {
    { use spec::{Change, Command, Config, ConfigError, Delivery, DiskLoss, Durable, Effect, Effects, Entry, Epoch, Grant, History, Incarnation, Input,
        Leading, Lease, LocalTime, Membership, Message, Outcome, ParkedRead, Paxos, Phase, PreVotes, Preparing, Proposal, ReadId, Record, Recovering,
        Recovery, RecoveryRound, Refusal, Repairing, Replica, Report, Reported, RequestId, Role, Round, Rules, SERVERS_MAX, ServerId, ServerSet,
        SessionId, Sessions, Slot, Slots, Snapshot, Span, Timer, Update, Value, View, When, merge, recovery_epoch, recovery_id, rules, shard}; }
    { use spec::merge::{Cuts, Merge, Turns}; }
    { use spec::rules::{Admission, Choice, Departure, Paxos, Phase, Promised, Promises, RecoveryRound, Rules}; }
    { use spec::shard::{DIRECTORY, Denial, GroupId, Move, Part, Partition, Shard, TransactionId}; }
}

fn items() {
    { fn f(a: Change) {
        let Change { nonce: _, replaces: _, membership: _, contacts: _ } = a;
        let _: u64 = a.nonce;
        let _: Slot = a.replaces;
        let _: Membership = a.membership;
        let _: Vec<u8> = a.contacts;
    } }
    { fn f(a: Change) -> impl Send + Sync + Clone + PartialEq + Eq + Hash + Debug + Serialize { a } }
    { fn f<'de>(a: Change) -> impl Deserialize<'de> { a } }
    { fn f<V>(a: Command<V>) {
        match a {
            Command::NoOp => {}
            Command::Open { nonce } => { let _: u64 = nonce; }
            Command::Update(v0) => { let _: Update<V> = v0; }
            Command::Change(v0) => { let _: Box<Change> = v0; }
        }
    } }
    { fn f<V>(a: &Command<V>) { let _: Option<RequestId> = <Command<V>>::request(a); } }
    { fn f<V: Value>(a: &Command<V>) { let _: usize = <Command<V>>::size_bytes(a); } }
    { fn f<V>(a: Command<V>) -> impl Send where V: Send { a } }
    { fn f<V>(a: Command<V>) -> impl Sync where V: Sync { a } }
    { fn f<V: Clone>(a: Command<V>) -> impl Clone { a } }
    { fn f<V: PartialEq>(a: Command<V>) -> impl PartialEq { a } }
    { fn f<V: Eq>(a: Command<V>) -> impl Eq { a } }
    { fn f<V: Hash>(a: Command<V>) -> impl Hash { a } }
    { fn f<V: Debug>(a: Command<V>) -> impl Debug + Display { a } }
    { fn f<V>(a: Command<V>) -> impl Serialize where V: Serialize { a } }
    { fn f<'de, V>(a: Command<V>) -> impl Deserialize<'de> where V: Deserialize<'de> { a } }
    { fn f(a: Config) {
        let Config { me: _, servers: _, joins: _, phase1_quorum: _, phase2_quorum: _, lease_term: _, grant_term: _, drift_ppm: _, renew_interval: _, election_timeout: _, election_spread: _, backoff_doublings_max: _, retry_interval: _, forward_interval: _, window: _, window_bytes: _, list_bytes: _, slots_ahead_max: _, part_bytes: _, catch_up_max: _, waiting_max: _, sessions_max: _ } = a;
        let _: ServerId = a.me;
        let _: u8 = a.servers;
        let _: bool = a.joins;
        let _: u8 = a.phase1_quorum;
        let _: u8 = a.phase2_quorum;
        let _: Span = a.lease_term;
        let _: Span = a.grant_term;
        let _: u32 = a.drift_ppm;
        let _: Span = a.renew_interval;
        let _: Span = a.election_timeout;
        let _: Span = a.election_spread;
        let _: u8 = a.backoff_doublings_max;
        let _: Span = a.retry_interval;
        let _: Span = a.forward_interval;
        let _: usize = a.window;
        let _: usize = a.window_bytes;
        let _: usize = a.list_bytes;
        let _: u64 = a.slots_ahead_max;
        let _: usize = a.part_bytes;
        let _: usize = a.catch_up_max;
        let _: usize = a.waiting_max;
        let _: usize = a.sessions_max;
    } }
    { fn f(a: ServerId, b: u8, c: Span) { let _: Config = <Config>::new(a, b, c); } }
    { fn f(a: &Config) { let _: Membership = <Config>::founders(a); } }
    { fn f(a: &Config) { let _: Result<(), ConfigError> = <Config>::validate(a); } }
    { fn f(a: &Config, b: Span) { let _: bool = <Config>::grant_fits(a, b); } }
    { fn f(a: Config) -> impl Send + Sync + Clone + PartialEq + Eq + Hash + Debug + Serialize { a } }
    { fn f<'de>(a: Config) -> impl Deserialize<'de> { a } }
    { fn f(a: ConfigError) {
        match a {
            ConfigError::Servers => {}
            ConfigError::NotAMember => {}
            ConfigError::Quorums => {}
            ConfigError::Terms => {}
            ConfigError::RenewInterval => {}
            ConfigError::Limits => {}
            ConfigError::QuorumOfOne => {}
        }
    } }
    { fn f(a: ConfigError) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Display + Error { a } }
    { fn f<V>(a: Delivery<V>) {
        match a {
            Delivery::Apply { slot, session, sequence, value } => { let _: Slot = slot; let _: SessionId = session; let _: u64 = sequence; let _: V = value; }
            Delivery::Evict(v0) => { let _: SessionId = v0; }
            Delivery::Restore(v0) => { let _: Slot = v0; }
            Delivery::Answer { request, outcome } => { let _: RequestId = request; let _: Outcome = outcome; }
            Delivery::Serve(v0) => { let _: ReadId = v0; }
            Delivery::Refuse { read, view } => { let _: ReadId = read; let _: View = view; }
        }
    } }
    { fn f<V>(a: Delivery<V>) -> impl Send where V: Send { a } }
    { fn f<V>(a: Delivery<V>) -> impl Sync where V: Sync { a } }
    { fn f<V: Clone>(a: Delivery<V>) -> impl Clone { a } }
    { fn f<V: PartialEq>(a: Delivery<V>) -> impl PartialEq { a } }
    { fn f<V: Eq>(a: Delivery<V>) -> impl Eq { a } }
    { fn f<V: Hash>(a: Delivery<V>) -> impl Hash { a } }
    { fn f<V: Debug>(a: Delivery<V>) -> impl Debug { a } }
    { fn f<V>(a: DiskLoss<V>) {
        match a {
            DiskLoss::Note(v0) => { let _: Incarnation = v0; }
            DiskLoss::Noted(v0) => { let _: Incarnation = v0; }
            DiskLoss::Tell { incarnation, first } => { let _: Incarnation = incarnation; let _: Slot = first; }
            DiskLoss::Told { incarnation, first, promised, seen, grant_term, reports, next } => { let _: Incarnation = incarnation; let _: Slot = first; let _: View = promised; let _: View = seen; let _: Span = grant_term; let _: Vec<Report<V>> = reports; let _: Option<Slot> = next; }
            DiskLoss::Lack { first, up_to } => { let _: Slot = first; let _: Slot = up_to; }
        }
    } }
    { fn f<V>(a: DiskLoss<V>) -> impl Send where V: Send { a } }
    { fn f<V>(a: DiskLoss<V>) -> impl Sync where V: Sync { a } }
    { fn f<V: Clone>(a: DiskLoss<V>) -> impl Clone { a } }
    { fn f<V: PartialEq>(a: DiskLoss<V>) -> impl PartialEq { a } }
    { fn f<V: Eq>(a: DiskLoss<V>) -> impl Eq { a } }
    { fn f<V: Hash>(a: DiskLoss<V>) -> impl Hash { a } }
    { fn f<V: Debug>(a: DiskLoss<V>) -> impl Debug { a } }
    { fn f<V>(a: DiskLoss<V>) -> impl Serialize where V: Serialize { a } }
    { fn f<'de, V>(a: DiskLoss<V>) -> impl Deserialize<'de> where V: Deserialize<'de> { a } }
    { fn f<V>(a: Durable<V>) {
        let Durable { attempted: _, promised: _, grant_term: _, history: _, sessions: _, epoch: _, incarnation: _, recovering: _, lacks: _, noted: _ } = a;
        let _: View = a.attempted;
        let _: View = a.promised;
        let _: Span = a.grant_term;
        let _: History<V> = a.history;
        let _: Sessions = a.sessions;
        let _: Option<Box<Epoch>> = a.epoch;
        let _: Incarnation = a.incarnation;
        let _: bool = a.recovering;
        let _: Slot = a.lacks;
        let _: BTreeMap<ServerId, Incarnation> = a.noted;
    } }
    { fn f<V: Value>(a: &mut Durable<V>, b: Record<V>) { let _: () = <Durable<V>>::apply(a, b); } }
    { fn f<V: Value>(a: &Durable<V>, b: ServerId, c: ServerId) { let _: Incarnation = <Durable<V>>::incarnation_of(a, b, c); } }
    { fn f<V: Value>(a: &mut Durable<V>, b: &impl Rules, c: Record<V>) { let _: () = <Durable<V>>::apply_by(a, b, c); } }
    { fn f<V>(a: Durable<V>) -> impl Send where V: Send { a } }
    { fn f<V>(a: Durable<V>) -> impl Sync where V: Sync { a } }
    { fn f<V: Clone>(a: Durable<V>) -> impl Clone { a } }
    { fn f<V: PartialEq>(a: Durable<V>) -> impl PartialEq { a } }
    { fn f<V: Eq>(a: Durable<V>) -> impl Eq { a } }
    { fn f<V: Hash>(a: Durable<V>) -> impl Hash { a } }
    { fn f<V: Debug>(a: Durable<V>) -> impl Debug { a } }
    { fn f<V>(a: Durable<V>) -> impl Serialize where V: Serialize { a } }
    { fn f<'de, V>(a: Durable<V>) -> impl Deserialize<'de> where V: Deserialize<'de> { a } }
    { fn f<V>(a: Durable<V>) -> impl Default { a } }
    { fn f<V: Value>(a: Durable<V>) -> impl FromIterator<Record<V>> { a } }
    { fn f<V>(a: Effect<V>) {
        match a {
            Effect::Persist(v0) => { let _: Record<V> = v0; }
            Effect::Send { to, message, when } => { let _: ServerId = to; let _: Message<V> = message; let _: When = when; }
            Effect::Deliver(v0) => { let _: Delivery<V> = v0; }
            Effect::Fetch { from, slot } => { let _: ServerId = from; let _: Slot = slot; }
            Effect::Arm { timer, after, spread } => { let _: Timer = timer; let _: Span = after; let _: Span = spread; }
        }
    } }
    { fn f<V>(a: Effect<V>) -> impl Send where V: Send { a } }
    { fn f<V>(a: Effect<V>) -> impl Sync where V: Sync { a } }
    { fn f<V: Clone>(a: Effect<V>) -> impl Clone { a } }
    { fn f<V: PartialEq>(a: Effect<V>) -> impl PartialEq { a } }
    { fn f<V: Eq>(a: Effect<V>) -> impl Eq { a } }
    { fn f<V: Hash>(a: Effect<V>) -> impl Hash { a } }
    { fn f<V: Debug>(a: Effect<V>) -> impl Debug { a } }
    { fn f<V>() { let _: Effects<V> = <Effects<V>>::new(); } }
    { fn f<V>(a: &mut Effects<V>) { let _: _ = <Effects<V>>::drain(a); } }
    { fn f<V>(a: &Effects<V>) { let _: &[Effect<V>] = <Effects<V>>::as_slice(a); } }
    { fn f<V>(a: &Effects<V>) { let _: bool = <Effects<V>>::is_empty(a); } }
    { fn f<V>(a: Effects<V>) -> impl Send where V: Send { a } }
    { fn f<V>(a: Effects<V>) -> impl Sync where V: Sync { a } }
    { fn f<V: Clone>(a: Effects<V>) -> impl Clone { a } }
    { fn f<V: PartialEq>(a: Effects<V>) -> impl PartialEq { a } }
    { fn f<V: Eq>(a: Effects<V>) -> impl Eq { a } }
    { fn f<V: Debug>(a: Effects<V>) -> impl Debug { a } }
    { fn f<V>(a: Effects<V>) -> impl Default { a } }
    { fn f<V>(a: Entry<V>) {
        let Entry { view: _, command: _, committed: _ } = a;
        let _: View = a.view;
        let _: Command<V> = a.command;
        let _: bool = a.committed;
    } }
    { fn f<V>(a: Entry<V>) -> impl Send where V: Send { a } }
    { fn f<V>(a: Entry<V>) -> impl Sync where V: Sync { a } }
    { fn f<V: Clone>(a: Entry<V>) -> impl Clone { a } }
    { fn f<V: PartialEq>(a: Entry<V>) -> impl PartialEq { a } }
    { fn f<V: Eq>(a: Entry<V>) -> impl Eq { a } }
    { fn f<V: Hash>(a: Entry<V>) -> impl Hash { a } }
    { fn f<V>(a: Entry<V>) -> impl Serialize where V: Serialize { a } }
    { fn f<'de, V>(a: Entry<V>) -> impl Deserialize<'de> where V: Deserialize<'de> { a } }
    { fn f<V: Debug>(a: Entry<V>) -> impl Debug { a } }
    { fn f(a: Epoch) {
        let Epoch { name: _, membership: _, contacts: _, removed: _ } = a;
        let _: Slot = a.name;
        let _: Membership = a.membership;
        let _: Vec<u8> = a.contacts;
        let _: ServerSet = a.removed;
    } }
    { fn f(a: &Epoch, b: &Membership, c: ServerSet) { let _: Option<Refusal> = <Epoch>::refuses(a, b, c); } }
    { fn f(a: Epoch) -> impl Send + Sync + Clone + PartialEq + Eq + Hash + Debug + Serialize { a } }
    { fn f<'de>(a: Epoch) -> impl Deserialize<'de> { a } }
    { fn f(a: Grant) {
        let Grant { view: _, round: _, until: _ } = a;
        let _: View = a.view;
        let _: u64 = a.round;
        let _: LocalTime = a.until;
    } }
    { fn f(a: &Grant, b: ServerId, c: LocalTime) { let _: bool = <Grant>::allows(a, b, c); } }
    { fn f(a: Grant) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Hash + Debug + Serialize { a } }
    { fn f<'de>(a: Grant) -> impl Deserialize<'de> { a } }
    { fn f<V>(a: &History<V>) { let _: Slot = <History<V>>::base(a); } }
    { fn f<V>(a: &History<V>) { let _: Slot = <History<V>>::committed(a); } }
    { fn f<V>(a: &History<V>) { let _: Slot = <History<V>>::last(a); } }
    { fn f<V>(a: &History<V>, b: Slot) { let _: Option<&Entry<V>> = <History<V>>::entry(a, b); } }
    { fn f<V>(a: &History<V>, b: Slot) { let _: bool = <History<V>>::is_committed(a, b); } }
    { fn f<V>(a: &History<V>, b: Slot) { let _: Option<&Command<V>> = <History<V>>::committed_command(a, b); } }
    { fn f<V>(a: &History<V>, b: Slot) { let _: _ = <History<V>>::above(a, b); } }
    { fn f<V>(a: &History<V>) { let _: usize = <History<V>>::ahead_bytes(a); } }
    { fn f<V>(a: History<V>) -> impl Send where V: Send { a } }
    { fn f<V>(a: History<V>) -> impl Sync where V: Sync { a } }
    { fn f<V: Clone>(a: History<V>) -> impl Clone { a } }
    { fn f<V: PartialEq>(a: History<V>) -> impl PartialEq { a } }
    { fn f<V: Eq>(a: History<V>) -> impl Eq { a } }
    { fn f<V: Hash>(a: History<V>) -> impl Hash { a } }
    { fn f<V>(a: History<V>) -> impl Serialize where V: Serialize { a } }
    { fn f<'de, V>(a: History<V>) -> impl Deserialize<'de> where V: Deserialize<'de> { a } }
    { fn f<V>(a: History<V>) -> impl Default { a } }
    { fn f<V: Debug>(a: History<V>) -> impl Debug { a } }
    let _ = |a: &Incarnation| { let _: &u64 = a; };
    { fn f<V>(a: Input<V>) {
        match a {
            Input::Receive { from, incarnation, message } => { let _: ServerId = from; let _: Incarnation = incarnation; let _: Message<V> = message; }
            Input::Timeout(v0) => { let _: Timer = v0; }
            Input::Submit(v0) => { let _: Command<V> = v0; }
            Input::Read(v0) => { let _: ReadId = v0; }
            Input::Install(v0) => { let _: Snapshot = v0; }
            Input::Campaign => {}
            Input::Resign => {}
            Input::Doubt(v0) => { let _: ServerSet = v0; }
        }
    } }
    { fn f<V>(a: Input<V>) -> impl Send where V: Send { a } }
    { fn f<V>(a: Input<V>) -> impl Sync where V: Sync { a } }
    { fn f<V: Clone>(a: Input<V>) -> impl Clone { a } }
    { fn f<V: PartialEq>(a: Input<V>) -> impl PartialEq { a } }
    { fn f<V: Eq>(a: Input<V>) -> impl Eq { a } }
    { fn f<V: Hash>(a: Input<V>) -> impl Hash { a } }
    { fn f<V: Debug>(a: Input<V>) -> impl Debug { a } }
    { fn f<V>(a: Input<V>) -> impl Serialize where V: Serialize { a } }
    { fn f<'de, V>(a: Input<V>) -> impl Deserialize<'de> where V: Deserialize<'de> { a } }
    { fn f<V>(a: Leading<V>) {
        let Leading { view: _, reported: _, next: _, proposals: _, proposals_bytes: _, unsent: _, pending: _, unapplied: _, lease: _, reads: _, committed_at_renewal: _, idle_renewals: _, stalled: _ } = a;
        let _: View = a.view;
        let _: Slot = a.reported;
        let _: Slot = a.next;
        let _: BTreeMap<Slot, Proposal<V>> = a.proposals;
        let _: usize = a.proposals_bytes;
        let _: Option<Slot> = a.unsent;
        let _: VecDeque<Command<V>> = a.pending;
        let _: BTreeSet<RequestId> = a.unapplied;
        let _: Lease = a.lease;
        let _: VecDeque<ParkedRead> = a.reads;
        let _: Slot = a.committed_at_renewal;
        let _: u8 = a.idle_renewals;
        let _: bool = a.stalled;
    } }
    { fn f<V>(a: Leading<V>) -> impl Send where V: Send { a } }
    { fn f<V>(a: Leading<V>) -> impl Sync where V: Sync { a } }
    { fn f<V: Clone>(a: Leading<V>) -> impl Clone { a } }
    { fn f<V: PartialEq>(a: Leading<V>) -> impl PartialEq { a } }
    { fn f<V: Eq>(a: Leading<V>) -> impl Eq { a } }
    { fn f<V: Hash>(a: Leading<V>) -> impl Hash { a } }
    { fn f<V: Debug>(a: Leading<V>) -> impl Debug { a } }
    { fn f<V>(a: Leading<V>) -> impl Serialize where V: Serialize { a } }
    { fn f<'de, V>(a: Leading<V>) -> impl Deserialize<'de> where V: Deserialize<'de> { a } }
    { fn f(a: Lease) {
        let Lease { rounds: _, requested: _, confirmed: _, until: _ } = a;
        let _: VecDeque<Round> = a.rounds;
        let _: u64 = a.requested;
        let _: u64 = a.confirmed;
        let _: Option<LocalTime> = a.until;
    } }
    { fn f(a: Lease) -> impl Send + Sync + Clone + Default + PartialEq + Eq + Hash + Debug + Serialize { a } }
    { fn f<'de>(a: Lease) -> impl Deserialize<'de> { a } }
    { fn f(a: LocalTime) {
        let LocalTime(_) = a;
        let _: i64 = a.0;
    } }
    { fn f(a: LocalTime) -> impl Send + Sync + Clone + Copy + Default + PartialEq + Eq + PartialOrd + Ord + Hash + Serialize + Debug + Add<Span> + Sub<Span> + Sub { a } }
    { fn f<'de>(a: LocalTime) -> impl Deserialize<'de> { a } }
    { fn f(a: Membership) {
        let Membership { voters: _, learners: _, incarnations: _, phase1_quorum: _, phase2_quorum: _ } = a;
        let _: ServerSet = a.voters;
        let _: ServerSet = a.learners;
        let _: BTreeMap<ServerId, Incarnation> = a.incarnations;
        let _: u8 = a.phase1_quorum;
        let _: u8 = a.phase2_quorum;
    } }
    { fn f(a: ServerSet) { let _: Membership = <Membership>::of(a); } }
    { fn f(a: &Membership) { let _: _ = <Membership>::members(a); } }
    { fn f(a: &Membership, b: ServerId) { let _: Option<Incarnation> = <Membership>::incarnation(a, b); } }
    { fn f(a: &Membership) { let _: bool = <Membership>::has_quorums(a); } }
    { fn f(a: Membership) -> impl Send + Sync + Clone + PartialEq + Eq + Hash + Debug + Serialize { a } }
    { fn f<'de>(a: Membership) -> impl Deserialize<'de> { a } }
    { fn f<V>(a: Message<V>) {
        match a {
            Message::Forward(v0) => { let _: Command<V> = v0; }
            Message::Redirect { request, view } => { let _: RequestId = request; let _: View = view; }
            Message::Prepare { view, committed, up_to, hears } => { let _: View = view; let _: Slot = committed; let _: Slot = up_to; let _: bool = hears; }
            Message::Promise { view, committed, reports, above, up_to, more } => { let _: View = view; let _: Slot = committed; let _: Vec<Report<V>> = reports; let _: Slot = above; let _: Slot = up_to; let _: bool = more; }
            Message::Reject { view, promised } => { let _: View = view; let _: View = promised; }
            Message::Propose { view, slot, command, committed } => { let _: View = view; let _: Slot = slot; let _: Command<V> = command; let _: Slot = committed; }
            Message::Accept { view, slot } => { let _: View = view; let _: Slot = slot; }
            Message::Commit { first, commands } => { let _: Slot = first; let _: Vec<Command<V>> = commands; }
            Message::Committed { view, up_to } => { let _: View = view; let _: Slot = up_to; }
            Message::CatchUp { first, last } => { let _: Slot = first; let _: Slot = last; }
            Message::Renew { view, round, term, committed } => { let _: View = view; let _: u64 = round; let _: Span = term; let _: Slot = committed; }
            Message::Grant { view, round, committed } => { let _: View = view; let _: u64 = round; let _: Slot = committed; }
            Message::Release { view } => { let _: View = view; }
            Message::SnapshotOffer { slot } => { let _: Slot = slot; }
            Message::DiskLoss(v0) => { let _: DiskLoss<V> = v0; }
            Message::PreVoteRequest { view, committed } => { let _: View = view; let _: Slot = committed; }
            Message::PreVote { view } => { let _: View = view; }
        }
    } }
    { fn f<V>(a: Message<V>) -> impl Send where V: Send { a } }
    { fn f<V>(a: Message<V>) -> impl Sync where V: Sync { a } }
    { fn f<V: Clone>(a: Message<V>) -> impl Clone { a } }
    { fn f<V: PartialEq>(a: Message<V>) -> impl PartialEq { a } }
    { fn f<V: Eq>(a: Message<V>) -> impl Eq { a } }
    { fn f<V: Hash>(a: Message<V>) -> impl Hash { a } }
    { fn f<V: Debug>(a: Message<V>) -> impl Debug { a } }
    { fn f<V>(a: Message<V>) -> impl Serialize where V: Serialize { a } }
    { fn f<'de, V>(a: Message<V>) -> impl Deserialize<'de> where V: Deserialize<'de> { a } }
    { fn f(a: Outcome) {
        match a {
            Outcome::Opened(v0) => { let _: SessionId = v0; }
            Outcome::Applied => {}
            Outcome::NoSession => {}
            Outcome::Stale => {}
            Outcome::Redirect(v0) => { let _: View = v0; }
            Outcome::Busy => {}
            Outcome::Changed(v0) => { let _: Slot = v0; }
            Outcome::Superseded(v0) => { let _: Slot = v0; }
            Outcome::NoQuorums => {}
        }
    } }
    { fn f(a: Outcome) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Hash + Debug + Serialize { a } }
    { fn f<'de>(a: Outcome) -> impl Deserialize<'de> { a } }
    { fn f(a: ParkedRead) {
        let ParkedRead { read: _, after_round: _ } = a;
        let _: ReadId = a.read;
        let _: u64 = a.after_round;
    } }
    { fn f(a: ParkedRead) -> impl Send + Sync + Clone + PartialEq + Eq + Hash + Debug + Serialize { a } }
    { fn f<'de>(a: ParkedRead) -> impl Deserialize<'de> { a } }
    { fn f(a: Paxos) {
        let _: Paxos = Paxos;
    } }
    { fn f(a: Paxos) -> impl Send + Sync + Clone + Copy + Default + PartialEq + Eq + Hash + Debug + Serialize + Rules { a } }
    { fn f<'de>(a: Paxos) -> impl Deserialize<'de> { a } }
    { fn f(a: Phase) {
        match a {
            Phase::One => {}
            Phase::Two => {}
        }
    } }
    { fn f(a: Phase) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Hash + Debug { a } }
    { fn f(a: PreVotes) {
        let PreVotes { view: _, from: _, went_first: _ } = a;
        let _: View = a.view;
        let _: ServerSet = a.from;
        let _: bool = a.went_first;
    } }
    { fn f(a: PreVotes) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Hash + Debug + Serialize { a } }
    { fn f<'de>(a: PreVotes) -> impl Deserialize<'de> { a } }
    { fn f<V>(a: Preparing<V>) {
        let Preparing { view: _, promises: _, reported: _, stalled: _ } = a;
        let _: View = a.view;
        let _: Promises<V> = a.promises;
        let _: BTreeMap<ServerId, Reported<V>> = a.reported;
        let _: bool = a.stalled;
    } }
    { fn f<V>(a: Preparing<V>) -> impl Send where V: Send { a } }
    { fn f<V>(a: Preparing<V>) -> impl Sync where V: Sync { a } }
    { fn f<V: Clone>(a: Preparing<V>) -> impl Clone { a } }
    { fn f<V: PartialEq>(a: Preparing<V>) -> impl PartialEq { a } }
    { fn f<V: Eq>(a: Preparing<V>) -> impl Eq { a } }
    { fn f<V: Hash>(a: Preparing<V>) -> impl Hash { a } }
    { fn f<V: Debug>(a: Preparing<V>) -> impl Debug { a } }
    { fn f<V>(a: Preparing<V>) -> impl Serialize where V: Serialize { a } }
    { fn f<'de, V>(a: Preparing<V>) -> impl Deserialize<'de> where V: Deserialize<'de> { a } }
    { fn f<V>(a: Proposal<V>) {
        let Proposal { command: _, votes: _, chosen: _ } = a;
        let _: Command<V> = a.command;
        let _: ServerSet = a.votes;
        let _: bool = a.chosen;
    } }
    { fn f<V>(a: Proposal<V>) -> impl Send where V: Send { a } }
    { fn f<V>(a: Proposal<V>) -> impl Sync where V: Sync { a } }
    { fn f<V: Clone>(a: Proposal<V>) -> impl Clone { a } }
    { fn f<V: PartialEq>(a: Proposal<V>) -> impl PartialEq { a } }
    { fn f<V: Eq>(a: Proposal<V>) -> impl Eq { a } }
    { fn f<V: Hash>(a: Proposal<V>) -> impl Hash { a } }
    { fn f<V: Debug>(a: Proposal<V>) -> impl Debug { a } }
    { fn f<V>(a: Proposal<V>) -> impl Serialize where V: Serialize { a } }
    { fn f<'de, V>(a: Proposal<V>) -> impl Deserialize<'de> where V: Deserialize<'de> { a } }
    let _ = |a: &ReadId| { let _: &u64 = a; };
    { fn f<V>(a: Record<V>) {
        match a {
            Record::Attempt(v0) => { let _: View = v0; }
            Record::Promise(v0) => { let _: View = v0; }
            Record::Vote { view, slot, command } => { let _: View = view; let _: Slot = slot; let _: Command<V> = command; }
            Record::Learnt { slot, command } => { let _: Slot = slot; let _: Command<V> = command; }
            Record::Committed(v0) => { let _: Slot = v0; }
            Record::GrantTerm(v0) => { let _: Span = v0; }
            Record::Snapshot(v0) => { let _: Snapshot = v0; }
            Record::Noted { server, incarnation } => { let _: ServerId = server; let _: Incarnation = incarnation; }
            Record::Recovering(v0) => { let _: Incarnation = v0; }
            Record::Recovered { promised, attempted, grant_term } => { let _: View = promised; let _: View = attempted; let _: Span = grant_term; }
            Record::Lacks { up_to, snapshot } => { let _: Slot = up_to; let _: bool = snapshot; }
        }
    } }
    { fn f<V>(a: Record<V>) -> impl Send where V: Send { a } }
    { fn f<V>(a: Record<V>) -> impl Sync where V: Sync { a } }
    { fn f<V: Value>(a: Durable<V>) -> impl FromIterator<Record<V>> { a } }
    { fn f<V: Clone>(a: Record<V>) -> impl Clone { a } }
    { fn f<V: PartialEq>(a: Record<V>) -> impl PartialEq { a } }
    { fn f<V: Eq>(a: Record<V>) -> impl Eq { a } }
    { fn f<V: Hash>(a: Record<V>) -> impl Hash { a } }
    { fn f<V: Debug>(a: Record<V>) -> impl Debug { a } }
    { fn f<V>(a: Record<V>) -> impl Serialize where V: Serialize { a } }
    { fn f<'de, V>(a: Record<V>) -> impl Deserialize<'de> where V: Deserialize<'de> { a } }
    { fn f(a: Recovering) {
        let _: ServerSet = a.noted;
        let _: ServerSet = a.told;
        let _: Option<LocalTime> = a.until;
    } }
    { fn f(a: &Recovering, b: ServerId) { let _: Option<Slot> = <Recovering>::asked(a, b); } }
    { fn f(a: &Recovering) { let _: View = <Recovering>::promised(a); } }
    { fn f(a: &Recovering) { let _: View = <Recovering>::seen(a); } }
    { fn f(a: &Recovering) { let _: Span = <Recovering>::grant_term(a); } }
    { fn f(a: Recovering) -> impl Send + Sync + Clone + Default + PartialEq + Eq + Hash + Debug + Serialize { a } }
    { fn f<'de>(a: Recovering) -> impl Deserialize<'de> { a } }
    { fn f(a: RecoveryRound) {
        match a {
            RecoveryRound::Note => {}
            RecoveryRound::Tell => {}
        }
    } }
    { fn f(a: RecoveryRound) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Hash + Debug { a } }
    { fn f(a: Refusal) {
        match a {
            Refusal::NoQuorums => {}
            Refusal::Removed(v0) => { let _: ServerSet = v0; }
            Refusal::Missing(v0) => { let _: ServerSet = v0; }
        }
    } }
    { fn f(a: Refusal) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: Refusal) -> impl Deserialize<'de> { a } }
    { fn f(a: Repairing) {
        let Repairing { next: _ } = a;
        let _: ServerId = a.next;
    } }
    { fn f(a: Repairing) -> impl Send + Sync + Clone + PartialEq + Eq + Hash + Debug + Serialize { a } }
    { fn f<'de>(a: Repairing) -> impl Deserialize<'de> { a } }
    { fn f<V: Value, R: Rules>(a: &Replica<V, R>) { let _: Option<&Recovering> = <Replica<V, R>>::recovering(a); } }
    { fn f<V: Value, R: Rules>(a: &Replica<V, R>, b: Membership) { let _: Membership = <Replica<V, R>>::with_disks(a, b); } }
    { fn f<V: Value, R: Rules>(a: &Replica<V, R>) { let _: bool = <Replica<V, R>>::may_be_switched_off(a); } }
    { fn f<V: Value, R: Rules>(a: &Replica<V, R>, b: Slot) { let _: bool = <Replica<V, R>>::is_far_ahead_of(a, b); } }
    { fn f<V: Value, R: Rules>(a: &Replica<V, R>) { let _: Option<&Repairing> = <Replica<V, R>>::repairing(a); } }
    { fn f<V: Value, R: Rules>(a: &Replica<V, R>) { let _: Snapshot = <Replica<V, R>>::snapshot(a); } }
    { fn f<V: Value, R: Rules>(a: &mut Replica<V, R>, b: LocalTime) { let _: () = <Replica<V, R>>::forget_expired(a, b); } }
    { fn f<V, R>(a: &mut Replica<V, R>, b: Span) { let _: () = <Replica<V, R>>::shift_time(a, b); } }
    { fn f<V: Value, R: Rules>(a: &Replica<V, R>) { let _: Option<ServerId> = <Replica<V, R>>::leader_hint(a); } }
    { fn f<V: Value, R: Rules>(a: &Replica<V, R>) { let _: View = <Replica<V, R>>::next_view(a); } }
    { fn f<V: Value, R: Rules>(a: &Replica<V, R>, b: LocalTime) { let _: bool = <Replica<V, R>>::holds_lease(a, b); } }
    { fn f<V: Value, R: Rules>(a: &Replica<V, R>, b: LocalTime) { let _: Option<Span> = <Replica<V, R>>::lease_remaining(a, b); } }
    { fn f<V: Value, R: Rules>(a: Config, b: R, c: Durable<V>, d: LocalTime, e: &mut Effects<V>) { let _: Result<Replica<V, R>, ConfigError> = <Replica<V, R>>::start(a, b, c, d, e); } }
    { fn f<V: Value, R: Rules>(a: &mut Replica<V, R>, b: Input<V>, c: LocalTime, d: &mut Effects<V>) { let _: () = <Replica<V, R>>::step(a, b, c, d); } }
    { fn f<V, R>(a: &Replica<V, R>) { let _: &Config = <Replica<V, R>>::config(a); } }
    { fn f<V, R>(a: &Replica<V, R>) { let _: &Epoch = <Replica<V, R>>::epoch(a); } }
    { fn f<V, R>(a: &Replica<V, R>) { let _: Message<V> = <Replica<V, R>>::catch_up_request(a); } }
    { fn f<V, R>(a: &Replica<V, R>) { let _: &R = <Replica<V, R>>::rules(a); } }
    { fn f<V, R>(a: &Replica<V, R>) { let _: &Durable<V> = <Replica<V, R>>::durable(a); } }
    { fn f<V, R>(a: &Replica<V, R>) { let _: &History<V> = <Replica<V, R>>::history(a); } }
    { fn f<V, R>(a: &Replica<V, R>) { let _: &Role<V> = <Replica<V, R>>::role(a); } }
    { fn f<V, R>(a: &Replica<V, R>) { let _: Option<Grant> = <Replica<V, R>>::grant(a); } }
    { fn f<V, R>(a: &Replica<V, R>) { let _: ServerSet = <Replica<V, R>>::doubted(a); } }
    { fn f<V, R>(a: &Replica<V, R>) { let _: Slot = <Replica<V, R>>::applied(a); } }
    { fn f<V, R>(a: &Replica<V, R>) { let _: &Sessions = <Replica<V, R>>::sessions(a); } }
    { fn f<V, R>(a: &Replica<V, R>) { let _: _ = <Replica<V, R>>::waiting(a); } }
    { fn f<V, R>(a: &Replica<V, R>) { let _: View = <Replica<V, R>>::seen(a); } }
    { fn f<V, R>(a: &Replica<V, R>) { let _: bool = <Replica<V, R>>::quiet(a); } }
    { fn f<V, R>(a: &Replica<V, R>) { let _: Option<LocalTime> = <Replica<V, R>>::quiet_until(a); } }
    { fn f<V, R>(a: Replica<V, R>) -> impl Send where R: Send, V: Send { a } }
    { fn f<V, R>(a: Replica<V, R>) -> impl Sync where R: Sync, V: Sync { a } }
    { fn f<V: Clone, R: Clone>(a: Replica<V, R>) -> impl Clone { a } }
    { fn f<V: PartialEq, R: PartialEq>(a: Replica<V, R>) -> impl PartialEq { a } }
    { fn f<V: Eq, R: Eq>(a: Replica<V, R>) -> impl Eq { a } }
    { fn f<V: Hash, R: Hash>(a: Replica<V, R>) -> impl Hash { a } }
    { fn f<V, R>(a: Replica<V, R>) -> impl Serialize where V: Serialize, R: Serialize { a } }
    { fn f<'de, V, R>(a: Replica<V, R>) -> impl Deserialize<'de> where V: Deserialize<'de>, R: Deserialize<'de> { a } }
    { fn f<V: Debug, R>(a: Replica<V, R>) -> impl Debug { a } }
    { fn f<V>(a: Report<V>) {
        let Report { slot: _, view: _, command: _, committed: _ } = a;
        let _: Slot = a.slot;
        let _: View = a.view;
        let _: Command<V> = a.command;
        let _: bool = a.committed;
    } }
    { fn f<V>(a: Report<V>) -> impl Send where V: Send { a } }
    { fn f<V>(a: Report<V>) -> impl Sync where V: Sync { a } }
    { fn f<V: Clone>(a: Report<V>) -> impl Clone { a } }
    { fn f<V: PartialEq>(a: Report<V>) -> impl PartialEq { a } }
    { fn f<V: Eq>(a: Report<V>) -> impl Eq { a } }
    { fn f<V: Hash>(a: Report<V>) -> impl Hash { a } }
    { fn f<V: Debug>(a: Report<V>) -> impl Debug { a } }
    { fn f<V>(a: Report<V>) -> impl Serialize where V: Serialize { a } }
    { fn f<'de, V>(a: Report<V>) -> impl Deserialize<'de> where V: Deserialize<'de> { a } }
    { fn f<V>(a: Reported<V>) {
        let Reported { said: _, missing: _ } = a;
        let _: Promised<V> = a.said;
        let _: Vec<Slots> = a.missing;
    } }
    { fn f<V>(a: Reported<V>) -> impl Send where V: Send { a } }
    { fn f<V>(a: Reported<V>) -> impl Sync where V: Sync { a } }
    { fn f<V: Clone>(a: Reported<V>) -> impl Clone { a } }
    { fn f<V: PartialEq>(a: Reported<V>) -> impl PartialEq { a } }
    { fn f<V: Eq>(a: Reported<V>) -> impl Eq { a } }
    { fn f<V: Hash>(a: Reported<V>) -> impl Hash { a } }
    { fn f<V: Debug>(a: Reported<V>) -> impl Debug { a } }
    { fn f<V>(a: Reported<V>) -> impl Serialize where V: Serialize { a } }
    { fn f<'de, V>(a: Reported<V>) -> impl Deserialize<'de> where V: Deserialize<'de> { a } }
    { fn f<V>(a: Reported<V>) -> impl Default { a } }
    { fn f(a: RequestId) {
        match a {
            RequestId::Open { nonce } => { let _: u64 = nonce; }
            RequestId::Update { session, sequence } => { let _: SessionId = session; let _: u64 = sequence; }
            RequestId::Change { nonce } => { let _: u64 = nonce; }
        }
    } }
    { fn f(a: RequestId) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + PartialOrd + Ord + Hash + Debug + Serialize { a } }
    { fn f<'de>(a: RequestId) -> impl Deserialize<'de> { a } }
    { fn f<V>(a: Role<V>) {
        match a {
            Role::Follower => {}
            Role::Preparing(v0) => { let _: Preparing<V> = v0; }
            Role::Leading(v0) => { let _: Leading<V> = v0; }
        }
    } }
    { fn f<V>(a: Role<V>) -> impl Send where V: Send { a } }
    { fn f<V>(a: Role<V>) -> impl Sync where V: Sync { a } }
    { fn f<V: Clone>(a: Role<V>) -> impl Clone { a } }
    { fn f<V: PartialEq>(a: Role<V>) -> impl PartialEq { a } }
    { fn f<V: Eq>(a: Role<V>) -> impl Eq { a } }
    { fn f<V: Hash>(a: Role<V>) -> impl Hash { a } }
    { fn f<V: Debug>(a: Role<V>) -> impl Debug { a } }
    { fn f<V>(a: Role<V>) -> impl Serialize where V: Serialize { a } }
    { fn f<'de, V>(a: Role<V>) -> impl Deserialize<'de> where V: Deserialize<'de> { a } }
    { fn f(a: Round) {
        let Round { number: _, sent: _, grants: _ } = a;
        let _: u64 = a.number;
        let _: LocalTime = a.sent;
        let _: ServerSet = a.grants;
    } }
    { fn f(a: Round) -> impl Send + Sync + Clone + PartialEq + Eq + Hash + Debug + Serialize { a } }
    { fn f<'de>(a: Round) -> impl Deserialize<'de> { a } }
    { struct Own<Inner>(Inner);
      impl<Inner: Rules> Rules for Own<Inner> {
        fn is_quorum(self: &Self, _: &Membership, _: Phase, _: ServerSet) -> bool { loop {} }
        fn next_view(self: &Self, _: ServerId, _: Slot, _: View, _: View) -> View { loop {} }
        fn may_promise(self: &Self, _: View, _: Option<Grant>, _: View, _: LocalTime) -> bool { loop {} }
        fn counts_promise(self: &Self, _: View, _: View) -> bool { loop {} }
        fn counts_promise_lacking(self: &Self, _: &[Slots]) -> bool { loop {} }
        fn value_to_propose<V: Value>(self: &Self, _: Slot, _: &Promises<V>) -> Choice<V> { loop {} }
        fn first_free_slot(self: &Self, _: Slot, _: Slot) -> Slot { loop {} }
        fn may_accept(self: &Self, _: View, _: View) -> bool { loop {} }
        fn promised_by_vote(self: &Self, _: View, _: View) -> View { loop {} }
        fn counts_vote(self: &Self, _: View, _: View) -> bool { loop {} }
        fn may_learn(self: &Self, _: View, _: View) -> bool { loop {} }
        fn refutes<V: Value>(self: &Self, _: Option<&Command<V>>, _: Option<&Command<V>>) -> bool { loop {} }
        fn may_pass_on(self: &Self, _: bool) -> bool { loop {} }
        fn may_apply(self: &Self, _: Slot, _: Slot) -> bool { loop {} }
        fn admit(self: &Self, _: Option<u64>, _: u64) -> Admission { loop {} }
        fn promised_by_snapshot(self: &Self, _: View) -> View { loop {} }
        fn may_grant(self: &Self, _: &Config, _: View, _: View, _: Span) -> bool { loop {} }
        fn grant_end(self: &Self, _: Option<Grant>, _: (View, u64), _: LocalTime, _: Span) -> LocalTime { loop {} }
        fn grant_after_restart(self: &Self, _: View, _: Span, _: LocalTime) -> Option<Grant> { loop {} }
        fn may_end_grant(self: &Self, _: View, _: View) -> bool { loop {} }
        fn next_round(self: &Self, _: u64) -> u64 { loop {} }
        fn counts_grant(self: &Self, _: (View, u64), _: (View, u64)) -> bool { loop {} }
        fn grants_to_rely_on(self: &Self, _: ServerSet, _: ServerSet) -> ServerSet { loop {} }
        fn doubt_ends_lease(self: &Self) -> bool { loop {} }
        fn doubt_ends_rounds(self: &Self) -> bool { loop {} }
        fn makes_lease(self: &Self, _: &Membership, _: ServerSet) -> bool { loop {} }
        fn lease_end(self: &Self, _: LocalTime, _: LocalTime, _: Span) -> LocalTime { loop {} }
        fn holds_lease(self: &Self, _: Option<LocalTime>, _: LocalTime) -> bool { loop {} }
        fn may_serve_read(self: &Self, _: bool, _: bool, _: Slot, _: Slot) -> bool { loop {} }
        fn departure(self: &Self, _: bool, _: bool) -> Departure { loop {} }
        fn grants_bind_across_views(self: &Self) -> bool { loop {} }
        fn grants_bind_despite_doubts(self: &Self) -> bool { loop {} }
        fn releases_when_giving_way(self: &Self) -> bool { loop {} }
        fn may_join(self: &Self, _: Slot, _: Slot) -> bool { loop {} }
        fn in_epoch(self: &Self, _: Slot, _: View) -> bool { loop {} }
        fn applies_slots_learnt_ahead(self: &Self) -> bool { loop {} }
        fn ends_epoch(self: &Self, _: Slot, _: Slot) -> bool { loop {} }
        fn epoch_by_snapshot(self: &Self, _: &Epoch, _: Epoch) -> Epoch { loop {} }
        fn lease_is_exclusive(self: &Self, _: bool) -> bool { loop {} }
        fn takes_part(self: &Self, _: bool) -> bool { loop {} }
        fn has_repaired(self: &Self, _: Slot, _: Slot) -> bool { loop {} }
        fn may_attempt(self: &Self, _: bool, _: bool) -> bool { loop {} }
        fn is_named(self: &Self, _: Incarnation, _: Incarnation) -> bool { loop {} }
        fn has_recovered(self: &Self, _: Slot, _: Slot) -> bool { loop {} }
        fn counts_incarnation(self: &Self, _: Incarnation, _: Incarnation) -> bool { loop {} }
        fn forgets_old_incarnation(self: &Self) -> bool { loop {} }
        fn recovery_round_ends(self: &Self, _: ServerSet, _: RecoveryRound, _: ServerSet) -> bool { loop {} }
        fn epoch_of_recovery(self: &Self, _: Slot) -> Slot { loop {} }
        fn may_report(self: &Self, _: Slot, _: Slot, _: bool) -> bool { loop {} }
        fn term_to_report(self: &Self, _: Span, _: Span) -> Span { loop {} }
        fn keeps_reported_vote(self: &Self, _: View, _: View) -> bool { loop {} }
        fn recovery_awaits_epoch(self: &Self, _: bool, _: bool) -> bool { loop {} }
        fn incarnation_to_name(self: &Self, _: Incarnation, _: Incarnation) -> Incarnation { loop {} }
        fn recovery_wait_ends(self: &Self, _: LocalTime, _: Span) -> LocalTime { loop {} }
        fn may_pre_vote(self: &Self, _: bool) -> bool { loop {} }
        fn says_it_hears(self: &Self, _: bool, _: bool) -> bool { loop {} }
        fn view_to_exceed(self: &Self, _: Slot, _: View, _: View) -> View { loop {} }
        fn repairs_alone(self: &Self) -> bool { loop {} }
        fn recovery_ends_repair(self: &Self) -> bool { loop {} }
        fn asks_back(self: &Self) -> bool { loop {} }
        fn proposes_again_after_snapshot(self: &Self) -> bool { loop {} }
        fn reads_await_later_slots(self: &Self) -> bool { loop {} }
        fn renewals_per_term(self: &Self, _: &Config) -> u64 { loop {} }
        fn asks_unknown_voter(self: &Self) -> bool { loop {} }
        fn asks_after_snapshot(self: &Self) -> bool { loop {} }
        fn asks_after_values(self: &Self) -> bool { loop {} }
        fn chosen_values_take_room(self: &Self) -> bool { loop {} }
        fn asks_for_next_piece(self: &Self, _: bool) -> bool { loop {} }
    } }
    let _: u8 = SERVERS_MAX;
    { fn f(a: ServerId) {
        let ServerId(_) = a;
        let _: u8 = a.0;
    } }
    { fn f(a: ServerId) -> impl Send + Sync + Clone + Copy + Default + PartialEq + Eq + PartialOrd + Ord + Hash + Serialize + Debug + Display { a } }
    { fn f<'de>(a: ServerId) -> impl Deserialize<'de> { a } }
    { fn f(a: ServerSet) -> impl FromIterator<ServerId> { a } }
    { fn f() { let _: ServerSet = <ServerSet>::EMPTY; } }
    { fn f(a: &mut ServerSet, b: ServerId) { let _: () = <ServerSet>::insert(a, b); } }
    { fn f(a: &mut ServerSet, b: ServerId) { let _: () = <ServerSet>::remove(a, b); } }
    { fn f(a: ServerSet, b: ServerId) { let _: bool = <ServerSet>::contains(a, b); } }
    { fn f(a: ServerSet) { let _: _ = <ServerSet>::iter(a); } }
    { fn f(a: ServerSet, b: ServerSet) { let _: ServerSet = <ServerSet>::union(a, b); } }
    { fn f(a: ServerSet, b: ServerSet) { let _: ServerSet = <ServerSet>::intersection(a, b); } }
    { fn f(a: ServerSet, b: ServerSet) { let _: ServerSet = <ServerSet>::without(a, b); } }
    { fn f(a: ServerSet) { let _: u8 = <ServerSet>::len(a); } }
    { fn f(a: ServerSet) { let _: bool = <ServerSet>::is_empty(a); } }
    { fn f(a: ServerSet) -> impl Send + Sync + Clone + Copy + Default + PartialEq + Eq + PartialOrd + Ord + Hash + Serialize + FromIterator<ServerId> + Debug { a } }
    { fn f<'de>(a: ServerSet) -> impl Deserialize<'de> { a } }
    { fn f(a: SessionId) {
        let SessionId(_) = a;
        let _: Slot = a.0;
    } }
    { fn f(a: SessionId) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + PartialOrd + Ord + Hash + Debug + Serialize { a } }
    { fn f<'de>(a: SessionId) -> impl Deserialize<'de> { a } }
    { fn f(a: &Sessions, b: SessionId) { let _: Option<u64> = <Sessions>::last(a, b); } }
    { fn f(a: Sessions) -> impl Send + Sync + Clone + Default + Eq + PartialEq + Hash + Debug + Serialize { a } }
    { fn f<'de>(a: Sessions) -> impl Deserialize<'de> { a } }
    { fn f(a: Slot) {
        let Slot(_) = a;
        let _: u64 = a.0;
    } }
    { fn f() { let _: Slot = <Slot>::NONE; } }
    { fn f() { let _: Slot = <Slot>::LAST; } }
    { fn f(a: Slot) { let _: Slot = <Slot>::next(a); } }
    { fn f(a: Slot) -> impl Send + Sync + Clone + Copy + Default + PartialEq + Eq + PartialOrd + Ord + Hash + Serialize + Debug + Display { a } }
    { fn f<'de>(a: Slot) -> impl Deserialize<'de> { a } }
    { fn f(a: Slots) {
        let Slots { above: _, up_to: _ } = a;
        let _: Slot = a.above;
        let _: Slot = a.up_to;
    } }
    { fn f() { let _: Slots = <Slots>::ALL; } }
    { fn f(a: Slots) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Hash + Debug + Serialize { a } }
    { fn f<'de>(a: Slots) -> impl Deserialize<'de> { a } }
    { fn f(a: Snapshot) {
        let Snapshot { slot: _, sessions: _, epoch: _ } = a;
        let _: Slot = a.slot;
        let _: Sessions = a.sessions;
        let _: Option<Box<Epoch>> = a.epoch;
    } }
    { fn f(a: Snapshot) -> impl Send + Sync + Clone + Default + PartialEq + Eq + Hash + Debug + Serialize { a } }
    { fn f<'de>(a: Snapshot) -> impl Deserialize<'de> { a } }
    { fn f(a: Span) {
        let Span(_) = a;
        let _: i64 = a.0;
    } }
    { fn f() { let _: Span = <Span>::ZERO; } }
    { fn f(a: Span, b: i64) { let _: Span = <Span>::times(a, b); } }
    { fn f(a: Span) -> impl Send + Sync + Clone + Copy + Default + PartialEq + Eq + PartialOrd + Ord + Hash + Serialize + Debug { a } }
    { fn f<'de>(a: Span) -> impl Deserialize<'de> { a } }
    { fn f(a: LocalTime) -> impl Add<Span> + Sub<Span> { a } }
    { fn f(a: Timer) {
        match a {
            Timer::Election => {}
            Timer::Renew => {}
            Timer::Retry => {}
            Timer::Forward => {}
            Timer::CatchUp => {}
        }
    } }
    { fn f(a: Timer) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + PartialOrd + Ord + Hash + Debug + Serialize { a } }
    { fn f<'de>(a: Timer) -> impl Deserialize<'de> { a } }
    { fn f<V>(a: Update<V>) {
        let Update { session: _, sequence: _, value: _ } = a;
        let _: SessionId = a.session;
        let _: u64 = a.sequence;
        let _: V = a.value;
    } }
    { fn f<V>(a: Update<V>) -> impl Send where V: Send { a } }
    { fn f<V>(a: Update<V>) -> impl Sync where V: Sync { a } }
    { fn f<V: Clone>(a: Update<V>) -> impl Clone { a } }
    { fn f<V: PartialEq>(a: Update<V>) -> impl PartialEq { a } }
    { fn f<V: Eq>(a: Update<V>) -> impl Eq { a } }
    { fn f<V: Hash>(a: Update<V>) -> impl Hash { a } }
    { fn f<V: Debug>(a: Update<V>) -> impl Debug { a } }
    { fn f<V>(a: Update<V>) -> impl Serialize where V: Serialize { a } }
    { fn f<'de, V>(a: Update<V>) -> impl Deserialize<'de> where V: Deserialize<'de> { a } }
    { struct Own<Inner>(Inner);
      impl<Inner: Value> Value for Own<Inner> where Self: Clone + Eq + Debug {
        fn size_bytes(self: &Self) -> usize { loop {} }
    } }
    { fn f(a: View) {
        let View { epoch: _, number: _, leader: _ } = a;
        let _: Slot = a.epoch;
        let _: u64 = a.number;
        let _: ServerId = a.leader;
    } }
    { fn f() { let _: View = <View>::NONE; } }
    { fn f(a: u64, b: ServerId) { let _: View = <View>::new(a, b); } }
    { fn f(a: View) -> impl Send + Sync + Clone + Copy + Default + PartialEq + Eq + PartialOrd + Ord + Hash + Debug + Display + Serialize { a } }
    { fn f<'de>(a: View) -> impl Deserialize<'de> { a } }
    { fn f(a: When) {
        match a {
            When::Durable => {}
            When::AtOnce => {}
            When::Soon => {}
        }
    } }
    { fn f(a: When) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Hash + Debug { a } }
    { fn f(a: BTreeMap<GroupId, u64>) { let _: Cuts = <Cuts>::after(a); } }
    { fn f(a: &mut Cuts, b: BTreeMap<GroupId, u64>) { let _: () = <Cuts>::cut(a, b); } }
    { fn f(a: Cuts) -> impl Send + Sync + Clone + Default + PartialEq + Eq + Hash + Debug + Merge { a } }
    { struct Own<Inner>(Inner);
      impl<Inner: Merge> Merge for Own<Inner> {
        fn next(self: &Self) -> Option<GroupId> { loop {} }
        fn take(self: &mut Self) { loop {} }
    } }
    { fn f(a: GroupId) { let _: Turns = <Turns>::new(a); } }
    { fn f(a: Vec<u64>) { let _: Turns = <Turns>::after(a); } }
    { fn f(a: &Turns) { let _: &[u64] = <Turns>::over(a); } }
    { fn f(a: &mut Turns, b: u64) { let _: () = <Turns>::give_up(a, b); } }
    { fn f(a: Turns) -> impl Send + Sync + Clone + PartialEq + Eq + Hash + Debug + Merge { a } }
    { fn f(a: u64, b: Incarnation) { let _: Slot = spec::recovery_epoch(a, b); } }
    { fn f(a: Incarnation, b: Slot) { let _: u64 = spec::recovery_id(a, b); } }
    { fn f(a: Admission) {
        match a {
            Admission::Fresh => {}
            Admission::Repeat => {}
            Admission::Stale => {}
            Admission::Unknown => {}
        }
    } }
    { fn f(a: Admission) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug { a } }
    { fn f<V>(a: Choice<V>) {
        match a {
            Choice::Learn(v0) => { let _: Command<V> = v0; }
            Choice::Fetch => {}
            Choice::Propose(v0) => { let _: Command<V> = v0; }
        }
    } }
    { fn f<V>(a: Choice<V>) -> impl Send where V: Send { a } }
    { fn f<V>(a: Choice<V>) -> impl Sync where V: Sync { a } }
    { fn f<V: Clone>(a: Choice<V>) -> impl Clone { a } }
    { fn f<V: PartialEq>(a: Choice<V>) -> impl PartialEq { a } }
    { fn f<V: Eq>(a: Choice<V>) -> impl Eq { a } }
    { fn f<V: Debug>(a: Choice<V>) -> impl Debug { a } }
    { fn f(a: Departure) {
        match a {
            Departure::StepDown => {}
            Departure::PrepareHigher => {}
            Departure::Stay => {}
        }
    } }
    { fn f(a: Departure) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug { a } }
    { fn f<V>(a: Promised<V>) {
        let Promised { committed: _, reports: _ } = a;
        let _: Slot = a.committed;
        let _: Vec<Report<V>> = a.reports;
    } }
    { fn f<V>(a: Promised<V>) -> impl Send where V: Send { a } }
    { fn f<V>(a: Promised<V>) -> impl Sync where V: Sync { a } }
    { fn f<V: Clone>(a: Promised<V>) -> impl Clone { a } }
    { fn f<V: PartialEq>(a: Promised<V>) -> impl PartialEq { a } }
    { fn f<V: Eq>(a: Promised<V>) -> impl Eq { a } }
    { fn f<V: Hash>(a: Promised<V>) -> impl Hash { a } }
    { fn f<V: Debug>(a: Promised<V>) -> impl Debug { a } }
    { fn f<V>(a: Promised<V>) -> impl Serialize where V: Serialize { a } }
    { fn f<'de, V>(a: Promised<V>) -> impl Deserialize<'de> where V: Deserialize<'de> { a } }
    let _: GroupId = DIRECTORY;
    { fn f(a: Denial) {
        match a {
            Denial::Elsewhere => {}
            Denial::Locked(v0) => { let _: TransactionId = v0; }
            Denial::Over => {}
        }
    } }
    { fn f(a: Denial) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Hash + Debug + Serialize { a } }
    { fn f<'de>(a: Denial) -> impl Deserialize<'de> { a } }
    let _ = |a: &GroupId| { let _: &u16 = a; };
    { fn f(a: Move) {
        let Move { from: _, to: _ } = a;
        let _: GroupId = a.from;
        let _: GroupId = a.to;
    } }
    { fn f(a: Move) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Hash + Debug + Serialize { a } }
    { fn f<'de>(a: Move) -> impl Deserialize<'de> { a } }
    { fn f<K: Ord, W>(a: Part<K, W>) {
        let Part { keys: _, moves: _, freezes: _, work: _, others: _ } = a;
        let _: BTreeMap<Partition, BTreeSet<K>> = a.keys;
        let _: BTreeMap<Partition, Move> = a.moves;
        let _: bool = a.freezes;
        let _: Vec<W> = a.work;
        let _: BTreeSet<GroupId> = a.others;
    } }
    { fn f<K: Ord, W>(a: Part<K, W>) -> impl Send where W: Send, K: Send { a } }
    { fn f<K: Ord, W>(a: Part<K, W>) -> impl Sync where W: Sync, K: Sync { a } }
    { fn f<K: Clone + Ord, W: Clone>(a: Part<K, W>) -> impl Clone { a } }
    { fn f<K: PartialEq + Ord, W: PartialEq>(a: Part<K, W>) -> impl PartialEq { a } }
    { fn f<K: Eq + Ord, W: Eq>(a: Part<K, W>) -> impl Eq { a } }
    { fn f<K: Hash + Ord, W: Hash>(a: Part<K, W>) -> impl Hash { a } }
    { fn f<K: Debug + Ord, W: Debug>(a: Part<K, W>) -> impl Debug { a } }
    { fn f<K, W>(a: Part<K, W>) -> impl Serialize where K: Serialize + Ord, W: Serialize { a } }
    { fn f<'de, K, W>(a: Part<K, W>) -> impl Deserialize<'de> where K: Deserialize<'de> + Ord, W: Deserialize<'de> { a } }
    { fn f<K: Ord, W>(a: Part<K, W>) -> impl Default { a } }
    let _ = |a: &Partition| { let _: &u16 = a; };
    { fn f<K: Ord, W>(a: GroupId, b: u16) { let _: Shard<K, W> = <Shard<K, W>>::new(a, b); } }
    { fn f<K: Ord, W>(a: &Shard<K, W>) { let _: bool = <Shard<K, W>>::is_whole(a); } }
    { fn f<K: Ord, W>(a: &Shard<K, W>, b: Partition) { let _: GroupId = <Shard<K, W>>::owner(a, b); } }
    { fn f<K: Ord, W>(a: &Shard<K, W>) { let _: &BTreeMap<Partition, GroupId> = <Shard<K, W>>::moved(a); } }
    { fn f<K: Ord, W>(a: &Shard<K, W>, b: GroupId, c: Partition) { let _: bool = <Shard<K, W>>::uses(a, b, c); } }
    { fn f<K: Ord, W>(a: &Shard<K, W>) { let _: GroupId = <Shard<K, W>>::group(a); } }
    { fn f<K: Ord, W>(a: &Shard<K, W>) { let _: u16 = <Shard<K, W>>::initial_groups(a); } }
    { fn f<K: Ord, W, Q: Ord + ?Sized>(a: &Shard<K, W>, b: Partition, c: &Q) where K: Borrow<Q> { let _: Result<(), Denial> = <Shard<K, W>>::may_read::<Q>(a, b, c); } }
    { fn f<K: Ord, W, Q: Ord + ?Sized>(a: &Shard<K, W>, b: Partition, c: &Q) where K: Borrow<Q> { let _: Result<(), Denial> = <Shard<K, W>>::may_change::<Q>(a, b, c); } }
    { fn f<K: Ord, W>(a: &mut Shard<K, W>, b: Slot, c: Part<K, W>) { let _: Result<TransactionId, Denial> = <Shard<K, W>>::begin(a, b, c); } }
    { fn f<K: Ord, W>(a: &mut Shard<K, W>, b: TransactionId, c: Part<K, W>) { let _: Result<(), Denial> = <Shard<K, W>>::prepare(a, b, c); } }
    { fn f<K: Ord, W>(a: &mut Shard<K, W>, b: Slot, c: bool) { let _: (bool, Option<Part<K, W>>) = <Shard<K, W>>::decide(a, b, c); } }
    { fn f<K: Ord, W>(a: &Shard<K, W>, b: Slot) { let _: Option<bool> = <Shard<K, W>>::decision(a, b); } }
    { fn f<K: Ord, W>(a: &mut Shard<K, W>, b: TransactionId, c: bool) { let _: Option<Part<K, W>> = <Shard<K, W>>::finish(a, b, c); } }
    { fn f<K: Ord, W>(a: &mut Shard<K, W>, b: TransactionId) { let _: () = <Shard<K, W>>::drop_part(a, b); } }
    { fn f<K: Ord, W>(a: &mut Shard<K, W>, b: Slot) { let _: () = <Shard<K, W>>::forget(a, b); } }
    { fn f<K: Ord, W>(a: &Shard<K, W>) { let _: &BTreeMap<TransactionId, Part<K, W>> = <Shard<K, W>>::prepared(a); } }
    { fn f<K: Ord, W>(a: &Shard<K, W>) { let _: &BTreeMap<Slot, BTreeSet<GroupId>> = <Shard<K, W>>::committed(a); } }
    { fn f<K: Ord, W>(a: Shard<K, W>) -> impl Send where W: Send, K: Send { a } }
    { fn f<K: Ord, W>(a: Shard<K, W>) -> impl Sync where W: Sync, K: Sync { a } }
    { fn f<K: Clone + Ord, W: Clone>(a: Shard<K, W>) -> impl Clone { a } }
    { fn f<K: PartialEq + Ord, W: PartialEq>(a: Shard<K, W>) -> impl PartialEq { a } }
    { fn f<K: Eq + Ord, W: Eq>(a: Shard<K, W>) -> impl Eq { a } }
    { fn f<K: Hash + Ord, W: Hash>(a: Shard<K, W>) -> impl Hash { a } }
    { fn f<K: Debug + Ord, W: Debug>(a: Shard<K, W>) -> impl Debug { a } }
    { fn f<K, W>(a: Shard<K, W>) -> impl Serialize where K: Serialize + Ord, W: Serialize { a } }
    { fn f<'de, K, W>(a: Shard<K, W>) -> impl Deserialize<'de> where K: Deserialize<'de> + Ord, W: Deserialize<'de> { a } }
    { fn f(a: TransactionId) {
        let TransactionId { coordinator: _, slot: _ } = a;
        let _: GroupId = a.coordinator;
        let _: Slot = a.slot;
    } }
    { fn f(a: TransactionId) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + PartialOrd + Ord + Hash + Debug + Serialize { a } }
    { fn f<'de>(a: TransactionId) -> impl Deserialize<'de> { a } }
}
