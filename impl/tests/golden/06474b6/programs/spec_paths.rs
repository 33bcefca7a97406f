// Every public item of `spec` in a release that no later list uses alike. Written by `ci/releases.sh record`; never edit it.

use spec::{Change, Command, Config, ConfigError, Delivery, DiskLoss, Durable, Effect, Effects, Entry, Epoch, Grant, History, Incarnation, Input,
    Leading, Lease, LocalTime, Membership, Message, Outcome, ParkedRead, Paxos, Phase, PreVotes, Preparing, Proposal, ReadId, Record, Recovering,
    RecoveryRound, Refusal, Repairing, Replica, Report, Reported, RequestId, Role, Round, Rules, SERVERS_MAX, ServerId, ServerSet, SessionId,
    Sessions, Slot, Slots, Snapshot, Span, Timer, Update, Value, View, When};
use spec::rules::{Admission, Choice, Departure, Promised, Promises};
use spec::shard::{DIRECTORY, Denial, GroupId, Move, Part, Partition, Shard, TransactionId};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

fn paths() {
    { use spec::{Change, Command, Config, ConfigError, Delivery, DiskLoss, Durable, Effect, Effects, Entry, Epoch, Grant, History, Incarnation, Input,
        Leading, Lease, LocalTime, Membership, Message, Outcome, ParkedRead, Paxos, Phase, PreVotes, Preparing, Proposal, ReadId, Record, Recovering,
        RecoveryRound, Refusal, Repairing, Replica, Report, Reported, RequestId, Role, Round, Rules, SERVERS_MAX, ServerId, ServerSet, SessionId,
        Sessions, Slot, Slots, Snapshot, Span, Timer, Update, Value, View, When, merge, rules, shard}; }
}

fn items() {
    { fn f(a: Change) {
        let _: u64 = a.nonce;
        let _: Slot = a.replaces;
        let _: Membership = a.membership;
        let _: Vec<u8> = a.contacts;
    } }
    { fn f<V>(a: Command<V>) {
        match a {
            Command::NoOp => {}
            Command::Open { nonce, .. } => { let _: u64 = nonce; }
            Command::Update(v0) => { let _: Update<V> = v0; }
            Command::Change(v0) => { let _: Box<Change> = v0; }
            _ => {}
        }
    } }
    { fn f(a: Config) {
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
    { fn f(a: ConfigError) {
        match a {
            ConfigError::Servers => {}
            ConfigError::NotAMember => {}
            ConfigError::Quorums => {}
            ConfigError::Terms => {}
            ConfigError::RenewInterval => {}
            ConfigError::Limits => {}
            ConfigError::QuorumOfOne => {}
            _ => {}
        }
    } }
    { fn f<V>(a: Delivery<V>) {
        match a {
            Delivery::Apply { slot, session, sequence, value, .. } => { let _: Slot = slot; let _: SessionId = session; let _: u64 = sequence; let _: V = value; }
            Delivery::Evict(v0) => { let _: SessionId = v0; }
            Delivery::Restore(v0) => { let _: Slot = v0; }
            Delivery::Answer { request, outcome, .. } => { let _: RequestId = request; let _: Outcome = outcome; }
            Delivery::Serve(v0) => { let _: ReadId = v0; }
            Delivery::Refuse { read, view, .. } => { let _: ReadId = read; let _: View = view; }
            _ => {}
        }
    } }
    { fn f<V>(a: DiskLoss<V>) {
        match a {
            DiskLoss::Note(v0) => { let _: Incarnation = v0; }
            DiskLoss::Noted(v0) => { let _: Incarnation = v0; }
            DiskLoss::Tell { incarnation, first, .. } => { let _: Incarnation = incarnation; let _: Slot = first; }
            DiskLoss::Told { incarnation, first, promised, seen, grant_term, reports, next, .. } => { let _: Incarnation = incarnation; let _: Slot = first; let _: View = promised; let _: View = seen; let _: Span = grant_term; let _: Vec<Report<V>> = reports; let _: Option<Slot> = next; }
            DiskLoss::Lack { first, up_to, .. } => { let _: Slot = first; let _: Slot = up_to; }
            _ => {}
        }
    } }
    { fn f<V>(a: Durable<V>) {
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
    { fn f<V>(a: Effect<V>) {
        match a {
            Effect::Persist(v0) => { let _: Record<V> = v0; }
            Effect::Send { to, message, when, .. } => { let _: ServerId = to; let _: Message<V> = message; let _: When = when; }
            Effect::Deliver(v0) => { let _: Delivery<V> = v0; }
            Effect::Fetch { from, slot, .. } => { let _: ServerId = from; let _: Slot = slot; }
            Effect::Arm { timer, after, spread, .. } => { let _: Timer = timer; let _: Span = after; let _: Span = spread; }
            _ => {}
        }
    } }
    { fn f<V>(a: Entry<V>) {
        let _: View = a.view;
        let _: Command<V> = a.command;
        let _: bool = a.committed;
    } }
    { fn f(a: Epoch) {
        let _: Slot = a.name;
        let _: Membership = a.membership;
        let _: Vec<u8> = a.contacts;
        let _: ServerSet = a.removed;
    } }
    { fn f(a: Grant) {
        let _: View = a.view;
        let _: u64 = a.round;
        let _: LocalTime = a.until;
    } }
    { fn f<V>(a: Input<V>) {
        match a {
            Input::Receive { from, incarnation, message, .. } => { let _: ServerId = from; let _: Incarnation = incarnation; let _: Message<V> = message; }
            Input::Timeout(v0) => { let _: Timer = v0; }
            Input::Submit(v0) => { let _: Command<V> = v0; }
            Input::Read(v0) => { let _: ReadId = v0; }
            Input::Install(v0) => { let _: Snapshot = v0; }
            Input::Campaign => {}
            Input::Resign => {}
            Input::Doubt(v0) => { let _: ServerSet = v0; }
            _ => {}
        }
    } }
    { fn f<V>(a: Leading<V>) {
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
    { fn f(a: Lease) {
        let _: VecDeque<Round> = a.rounds;
        let _: u64 = a.requested;
        let _: u64 = a.confirmed;
        let _: Option<LocalTime> = a.until;
    } }
    { fn f(a: LocalTime) {
        let _: i64 = a.0;
    } }
    { fn f(a: Membership) {
        let _: ServerSet = a.voters;
        let _: ServerSet = a.learners;
        let _: BTreeMap<ServerId, Incarnation> = a.incarnations;
        let _: u8 = a.phase1_quorum;
        let _: u8 = a.phase2_quorum;
    } }
    { fn f<V>(a: Message<V>) {
        match a {
            Message::Forward(v0) => { let _: Command<V> = v0; }
            Message::Redirect { request, view, .. } => { let _: RequestId = request; let _: View = view; }
            Message::Prepare { view, committed, up_to, hears, .. } => { let _: View = view; let _: Slot = committed; let _: Slot = up_to; let _: bool = hears; }
            Message::Promise { view, committed, reports, above, up_to, more, .. } => { let _: View = view; let _: Slot = committed; let _: Vec<Report<V>> = reports; let _: Slot = above; let _: Slot = up_to; let _: bool = more; }
            Message::Reject { view, promised, .. } => { let _: View = view; let _: View = promised; }
            Message::Propose { view, slot, command, committed, .. } => { let _: View = view; let _: Slot = slot; let _: Command<V> = command; let _: Slot = committed; }
            Message::Accept { view, slot, .. } => { let _: View = view; let _: Slot = slot; }
            Message::Commit { first, commands, .. } => { let _: Slot = first; let _: Vec<Command<V>> = commands; }
            Message::Committed { view, up_to, .. } => { let _: View = view; let _: Slot = up_to; }
            Message::CatchUp { first, last, .. } => { let _: Slot = first; let _: Slot = last; }
            Message::Renew { view, round, term, committed, .. } => { let _: View = view; let _: u64 = round; let _: Span = term; let _: Slot = committed; }
            Message::Grant { view, round, committed, .. } => { let _: View = view; let _: u64 = round; let _: Slot = committed; }
            Message::Release { view, .. } => { let _: View = view; }
            Message::SnapshotOffer { slot, .. } => { let _: Slot = slot; }
            Message::DiskLoss(v0) => { let _: DiskLoss<V> = v0; }
            Message::PreVoteRequest { view, committed, .. } => { let _: View = view; let _: Slot = committed; }
            Message::PreVote { view, .. } => { let _: View = view; }
            _ => {}
        }
    } }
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
            _ => {}
        }
    } }
    { fn f(a: ParkedRead) {
        let _: ReadId = a.read;
        let _: u64 = a.after_round;
    } }
    { fn f(a: Phase) {
        match a {
            Phase::One => {}
            Phase::Two => {}
            _ => {}
        }
    } }
    { fn f(a: PreVotes) {
        let _: View = a.view;
        let _: ServerSet = a.from;
        let _: bool = a.went_first;
    } }
    { fn f<V>(a: Preparing<V>) {
        let _: View = a.view;
        let _: Promises<V> = a.promises;
        let _: BTreeMap<ServerId, Reported<V>> = a.reported;
        let _: bool = a.stalled;
    } }
    { fn f<V>(a: Proposal<V>) {
        let _: Command<V> = a.command;
        let _: ServerSet = a.votes;
        let _: bool = a.chosen;
    } }
    { fn f<V>(a: Record<V>) {
        match a {
            Record::Attempt(v0) => { let _: View = v0; }
            Record::Promise(v0) => { let _: View = v0; }
            Record::Vote { view, slot, command, .. } => { let _: View = view; let _: Slot = slot; let _: Command<V> = command; }
            Record::Learnt { slot, command, .. } => { let _: Slot = slot; let _: Command<V> = command; }
            Record::Committed(v0) => { let _: Slot = v0; }
            Record::GrantTerm(v0) => { let _: Span = v0; }
            Record::Snapshot(v0) => { let _: Snapshot = v0; }
            Record::Noted { server, incarnation, .. } => { let _: ServerId = server; let _: Incarnation = incarnation; }
            Record::Recovering(v0) => { let _: Incarnation = v0; }
            Record::Recovered { promised, attempted, grant_term, .. } => { let _: View = promised; let _: View = attempted; let _: Span = grant_term; }
            Record::Lacks { up_to, snapshot, .. } => { let _: Slot = up_to; let _: bool = snapshot; }
            _ => {}
        }
    } }
    { fn f(a: RecoveryRound) {
        match a {
            RecoveryRound::Note => {}
            RecoveryRound::Tell => {}
            _ => {}
        }
    } }
    { fn f(a: Refusal) {
        match a {
            Refusal::NoQuorums => {}
            Refusal::Removed(v0) => { let _: ServerSet = v0; }
            Refusal::Missing(v0) => { let _: ServerSet = v0; }
            _ => {}
        }
    } }
    { fn f(a: Repairing) {
        let _: ServerId = a.next;
    } }
    { fn f<V>(a: Report<V>) {
        let _: Slot = a.slot;
        let _: View = a.view;
        let _: Command<V> = a.command;
        let _: bool = a.committed;
    } }
    { fn f<V>(a: Reported<V>) {
        let _: Promised<V> = a.said;
        let _: Vec<Slots> = a.missing;
    } }
    { fn f(a: RequestId) {
        match a {
            RequestId::Open { nonce, .. } => { let _: u64 = nonce; }
            RequestId::Update { session, sequence, .. } => { let _: SessionId = session; let _: u64 = sequence; }
            RequestId::Change { nonce, .. } => { let _: u64 = nonce; }
            _ => {}
        }
    } }
    { fn f<V>(a: Role<V>) {
        match a {
            Role::Follower => {}
            Role::Preparing(v0) => { let _: Preparing<V> = v0; }
            Role::Leading(v0) => { let _: Leading<V> = v0; }
            _ => {}
        }
    } }
    { fn f(a: Round) {
        let _: u64 = a.number;
        let _: LocalTime = a.sent;
        let _: ServerSet = a.grants;
    } }
    { struct Own<Inner>(Inner);
      impl<Inner: Rules> Rules for Own<Inner> {
        fn is_quorum(self: &Self, _: &Membership, _: Phase, _: ServerSet) -> bool { loop {} }
        fn may_join(self: &Self, _: Slot, _: Slot) -> bool { loop {} }
        fn is_named(self: &Self, _: Incarnation, _: Incarnation) -> bool { loop {} }
        fn has_recovered(self: &Self, _: Slot, _: Slot) -> bool { loop {} }
        fn in_epoch(self: &Self, _: Slot, _: View) -> bool { loop {} }
        fn ends_epoch(self: &Self, _: Slot, _: Slot) -> bool { loop {} }
        fn epoch_by_snapshot(self: &Self, _: &Epoch, _: Epoch) -> Epoch { loop {} }
        fn may_promise(self: &Self, _: View, _: Option<Grant>, _: View, _: LocalTime) -> bool { loop {} }
        fn counts_promise(self: &Self, _: View, _: View) -> bool { loop {} }
        fn counts_promise_lacking(self: &Self, _: &[Slots]) -> bool { loop {} }
        fn may_accept(self: &Self, _: View, _: View) -> bool { loop {} }
        fn promised_by_vote(self: &Self, _: View, _: View) -> View { loop {} }
        fn promised_by_snapshot(self: &Self, _: View) -> View { loop {} }
        fn value_to_propose<V: Value>(self: &Self, _: Slot, _: &Promises<V>) -> Choice<V> { loop {} }
        fn first_free_slot(self: &Self, _: Slot, _: Slot) -> Slot { loop {} }
        fn next_view(self: &Self, _: ServerId, _: Slot, _: View, _: View) -> View { loop {} }
        fn counts_vote(self: &Self, _: View, _: View) -> bool { loop {} }
        fn may_learn(self: &Self, _: View, _: View) -> bool { loop {} }
        fn refutes<V: Value>(self: &Self, _: Option<&Command<V>>, _: Option<&Command<V>>) -> bool { loop {} }
        fn may_pass_on(self: &Self, _: bool) -> bool { loop {} }
        fn may_apply(self: &Self, _: Slot, _: Slot) -> bool { loop {} }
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
        fn admit(self: &Self, _: Option<u64>, _: u64) -> Admission { loop {} }
        fn departure(self: &Self, _: bool, _: bool) -> Departure { loop {} }
        fn takes_part(self: &Self, _: bool) -> bool { loop {} }
        fn has_repaired(self: &Self, _: Slot, _: Slot) -> bool { loop {} }
        fn counts_incarnation(self: &Self, _: Incarnation, _: Incarnation) -> bool { loop {} }
        fn forgets_old_incarnation(self: &Self) -> bool { loop {} }
        fn recovery_round_ends(self: &Self, _: ServerSet, _: RecoveryRound, _: ServerSet) -> bool { loop {} }
        fn keeps_reported_vote(self: &Self, _: View, _: View) -> bool { loop {} }
        fn recovery_wait_ends(self: &Self, _: LocalTime, _: Span) -> LocalTime { loop {} }
    } }
    { fn f(a: ServerId) {
        let _: u8 = a.0;
    } }
    { fn f(a: SessionId) {
        let _: Slot = a.0;
    } }
    { fn f(a: Slot) {
        let _: u64 = a.0;
    } }
    { fn f(a: Slots) {
        let _: Slot = a.above;
        let _: Slot = a.up_to;
    } }
    { fn f(a: Snapshot) {
        let _: Slot = a.slot;
        let _: Sessions = a.sessions;
        let _: Option<Box<Epoch>> = a.epoch;
    } }
    { fn f(a: Span) {
        let _: i64 = a.0;
    } }
    { fn f(a: Timer) {
        match a {
            Timer::Election => {}
            Timer::Renew => {}
            Timer::Retry => {}
            Timer::Forward => {}
            Timer::CatchUp => {}
            _ => {}
        }
    } }
    { fn f<V>(a: Update<V>) {
        let _: SessionId = a.session;
        let _: u64 = a.sequence;
        let _: V = a.value;
    } }
    { fn f(a: View) {
        let _: Slot = a.epoch;
        let _: u64 = a.number;
        let _: ServerId = a.leader;
    } }
    { fn f(a: When) {
        match a {
            When::Durable => {}
            When::AtOnce => {}
            When::Soon => {}
            _ => {}
        }
    } }
    { fn f(a: Admission) {
        match a {
            Admission::Fresh => {}
            Admission::Repeat => {}
            Admission::Stale => {}
            Admission::Unknown => {}
            _ => {}
        }
    } }
    { fn f<V>(a: Choice<V>) {
        match a {
            Choice::Learn(v0) => { let _: Command<V> = v0; }
            Choice::Fetch => {}
            Choice::Propose(v0) => { let _: Command<V> = v0; }
            _ => {}
        }
    } }
    { fn f(a: Departure) {
        match a {
            Departure::StepDown => {}
            Departure::PrepareHigher => {}
            Departure::Stay => {}
            _ => {}
        }
    } }
    { fn f<V>(a: Promised<V>) {
        let _: Slot = a.committed;
        let _: Vec<Report<V>> = a.reports;
    } }
    { fn f(a: Denial) {
        match a {
            Denial::Elsewhere => {}
            Denial::Locked(v0) => { let _: TransactionId = v0; }
            Denial::Over => {}
            _ => {}
        }
    } }
    { fn f(a: Move) {
        let _: GroupId = a.from;
        let _: GroupId = a.to;
    } }
    { fn f<K: Ord, W>(a: Part<K, W>) {
        let _: BTreeMap<Partition, BTreeSet<K>> = a.keys;
        let _: BTreeMap<Partition, Move> = a.moves;
        let _: bool = a.freezes;
        let _: Vec<W> = a.work;
        let _: BTreeSet<GroupId> = a.others;
    } }
    { fn f(a: TransactionId) {
        let _: GroupId = a.coordinator;
        let _: Slot = a.slot;
    } }
}
