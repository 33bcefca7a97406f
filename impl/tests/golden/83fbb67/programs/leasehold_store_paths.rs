// Every public item of `leasehold_store` in a release, used once. Written by `ci/release/releases.sh record`; never edit it.

use leasehold_engine::members::{Contacts, Members};
use leasehold_engine::names::{Address, Resolver};
use leasehold_engine::reason::{Reason};
use leasehold_engine::settings::{Settings};
use leasehold_engine::state_machine::{Extension, StateMachine};
use leasehold_engine::status::{Status};
use leasehold_engine::telemetry::{Transfer};
use leasehold_store::admin::{Cause, Command, Options, Plan};
use leasehold_store::client::{Client, ClientError, Destination, REQUEST_BYTES_MAX, Stale, StoreClient, TIMEOUT, Watch};
use leasehold_store::client::feed::{Applied, Effect, Export, FeedError, Kind, Moment, Operation, Pair, Request, Scratch, Start, Watcher};
use leasehold_store::kv::{Action, Condition, Entry, GROUPS_MAX, Guard, Key, Lifetime, Listing, Prepare, Question, Reply, STEPS_MAX, Store, Tick,
    Unsteady, Usage};
use leasehold_transport::{Credentials};
use serde::{Deserialize, Serialize};
use spec::{Membership, ServerId, ServerSet, Slot, Span};
use spec::shard::{GroupId, Move, Partition, TransactionId};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{Debug, Display};
use std::hash::{Hash};
use std::net::{SocketAddr};
use std::str::{FromStr};
use std::time::{Duration};

fn paths() {
    { use leasehold_store::{admin, client, kv, pending}; }
    { use leasehold_store::admin::{Cause, Command, Error, Event, Options, Outcome, Plan, Step, groups, members, members_of, plan, run}; }
    { use leasehold_store::client::{Client, ClientError, Destination, Event, Operation, Outcome, Pending, REQUEST_BYTES_MAX, Session, Stale, StoreClient,
        TIMEOUT, Watch, feed, groups, poll_group, poll_status, settings, successor}; }
    { use leasehold_store::client::feed::{Applied, Effect, Export, FeedError, Kind, Moment, Operation, Pair, Request, Scratch, Start, Watcher, export}; }
    { use leasehold_store::kv::{Action, Change, Condition, Entry, GROUPS_MAX, Guard, Key, Lifetime, Listing, Outcome, Prepare, Question, Reply, STEPS_MAX,
        Step, Store, Tick, Unsteady, Usage, end_all, partition_of}; }
    { use leasehold_store::pending::{Pending, wait}; }
}

fn items() {
    { fn f(a: Cause) {
        match a {
            Cause::NoOperator => {}
            Cause::NoSuchGroup { group, groups } => { let _: GroupId = group; let _: BTreeSet<GroupId> = groups; }
            Cause::GroupRemoved(v0) => { let _: GroupId = v0; }
            Cause::NoSuchServer(v0) => { let _: ServerId = v0; }
            Cause::NotAMember { servers, members } => { let _: ServerSet = servers; let _: ServerSet = members; }
            Cause::NotInCluster { servers, members } => { let _: ServerSet = servers; let _: ServerSet = members; }
            Cause::ReplacesItself(v0) => { let _: ServerId = v0; }
            Cause::NoContact(v0) => { let _: ServerId = v0; }
            Cause::AddressInUse { server, other, address } => { let _: ServerId = server; let _: ServerId = other; let _: Address = address; }
            Cause::StillNeeded { servers, group } => { let _: ServerSet = servers; let _: GroupId = group; }
            Cause::WhoVotes { group, learners } => { let _: GroupId = group; let _: ServerSet = learners; }
            Cause::TooFewVoters { group, quorum, voters } => { let _: GroupId = group; let _: u8 = quorum; let _: u8 = voters; }
            Cause::Refused { group, refusal } => { let _: GroupId = group; let _: spec::Refusal = refusal; }
            Cause::Down(v0) => { let _: ServerSet = v0; }
            Cause::NotCaughtUp { group, servers, whereabouts } => { let _: GroupId = group; let _: ServerSet = servers; let _: String = whereabouts; }
            Cause::NotTakenOver(v0) => { let _: GroupId = v0; }
            Cause::Superseded(v0) => { let _: GroupId = v0; }
            Cause::LeftMeanwhile(v0) => { let _: ServerSet = v0; }
            Cause::CountsOnRemoved { group, servers } => { let _: GroupId = group; let _: ServerSet = servers; }
            Cause::TooManyGroups => {}
            Cause::FirstGroup => {}
            Cause::Closed => {}
            Cause::Blocked(v0) => { let _: Duration = v0; }
            Cause::Undecided { group, waiting } => { let _: GroupId = group; let _: GroupId = waiting; }
            Cause::NoAnswer { group, timeout } => { let _: GroupId = group; let _: Duration = timeout; }
            Cause::MoveUnanswered { from, to } => { let _: GroupId = from; let _: GroupId = to; }
            Cause::Client(v0) => { let _: ClientError = v0; }
            _ => {}
        }
    } }
    { fn f(a: &Cause) { let _: bool = <Cause>::is_invalid(a); } }
    { fn f(a: &Cause) { let _: bool = <Cause>::is_timeout(a); } }
    { fn f(a: GroupId, b: ClientError) { let _: Cause = <Cause>::of(a, b); } }
    { fn f(a: Cause) -> impl Send + Sync + Debug + std::error::Error + Display { a } }
    { fn f(a: Command) {
        match a {
            Command::AddVoter(v0) => { let _: ServerId = v0; }
            Command::AddLearner(v0) => { let _: ServerId = v0; }
            Command::Remove(v0) => { let _: ServerId = v0; }
            Command::Replace { old, new } => { let _: ServerId = old; let _: ServerId = new; }
            Command::Set(v0) => { let _: ServerSet = v0; }
            Command::AddGroup(v0) => { let _: Option<ServerSet> = v0; }
            Command::Spread(v0) => { let _: BTreeSet<GroupId> = v0; }
            Command::RemoveGroup(v0) => { let _: GroupId = v0; }
            _ => {}
        }
    } }
    { fn f(a: Command) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    { fn f(a: leasehold_store::admin::Error) {
        let _: Vec<leasehold_store::admin::Step> = a.done;
        let _: Option<leasehold_store::admin::Step> = a.uncertain;
        let _: Cause = a.cause;
    } }
    { fn f(a: &leasehold_store::admin::Error) { let _: bool = <leasehold_store::admin::Error>::changed_nothing(a); } }
    { fn f(a: leasehold_store::admin::Error) -> impl Send + Sync + Debug + Display + std::error::Error { a } }
    { fn f(a: leasehold_store::admin::Event) {
        match a {
            leasehold_store::admin::Event::Done(v0) => { let _: leasehold_store::admin::Step = v0; }
            leasehold_store::admin::Event::CatchingUp { group, servers } => { let _: GroupId = group; let _: ServerSet = servers; }
            leasehold_store::admin::Event::Transferring(v0) => { let _: Transfer = v0; }
            _ => {}
        }
    } }
    { fn f(a: leasehold_store::admin::Event) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug { a } }
    { fn f(a: Options) {
        let _: Option<GroupId> = a.group;
        let _: Contacts = a.contacts;
        let _: Duration = a.patience;
        let _: Option<u8> = a.phase2_quorum;
        let _: Option<u8> = a.configured_phase2_quorum;
        let _: Option<BTreeSet<GroupId>> = a.groups;
    } }
    { fn f(a: Options) -> impl Send + Sync + Clone + Debug + Default { a } }
    { fn f(a: leasehold_store::admin::Outcome) {
        let _: Vec<leasehold_store::admin::Step> = a.done;
        let _: BTreeMap<GroupId, Members> = a.members;
        let _: ServerSet = a.may_switch_off;
        let _: Option<GroupId> = a.added;
        let _: usize = a.moved;
        let _: Duration = a.longest;
    } }
    { fn f(a: leasehold_store::admin::Outcome) -> impl Send + Sync + Clone + Default + Debug { a } }
    { fn f(a: Plan) {
        let _: Vec<leasehold_store::admin::Step> = a.steps;
        let _: BTreeMap<GroupId, Membership> = a.memberships;
    } }
    { fn f(a: Plan) -> impl Send + Sync + Clone + Default + Debug { a } }
    { fn f(a: leasehold_store::admin::Step) {
        match a {
            leasehold_store::admin::Step::Readdress { group, servers } => { let _: GroupId = group; let _: ServerSet = servers; }
            leasehold_store::admin::Step::Join { group, servers } => { let _: GroupId = group; let _: ServerSet = servers; }
            leasehold_store::admin::Step::Change { group, voters, learners } => { let _: GroupId = group; let _: ServerSet = voters; let _: ServerSet = learners; }
            leasehold_store::admin::Step::Found { group, servers } => { let _: GroupId = group; let _: ServerSet = servers; }
            leasehold_store::admin::Step::Move { from, to, partitions } => { let _: GroupId = from; let _: GroupId = to; let _: usize = partitions; }
            leasehold_store::admin::Step::Close { group } => { let _: GroupId = group; }
            leasehold_store::admin::Step::Remove { group } => { let _: GroupId = group; }
            _ => {}
        }
    } }
    { fn f(a: &leasehold_store::admin::Step) { let _: String = <leasehold_store::admin::Step>::in_the_past(a); } }
    { fn f(a: leasehold_store::admin::Step) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Display { a } }
    { fn f(a: &Client) { let _: _ = leasehold_store::admin::groups(a); } }
    { fn f(a: &Client) { let _: _ = leasehold_store::admin::members(a); } }
    { fn f(a: &Client, b: &BTreeSet<GroupId>) { let _: _ = leasehold_store::admin::members_of(a, b); } }
    { fn f(a: &Client, b: &Command, c: &Options) { let _: _ = leasehold_store::admin::plan(a, b, c); } }
    { fn f(a: &Client, b: &Command, c: &Options, d: impl FnMut(leasehold_store::admin::Event)) { let _: _ = leasehold_store::admin::run(a, b, c, d); } }
    { fn f(a: &Destination) { let _: std::io::Result<Client> = <Client>::connect(a); } }
    { fn f(a: &Client, b: Duration) { let _: Client = <Client>::with_timeout(a, b); } }
    { fn f(a: &Client) { let _: Duration = <Client>::timeout(a); } }
    { fn f(a: &Client, b: u16) { let _: Client = <Client>::in_group(a, b); } }
    { fn f(a: &Client) { let _: StoreClient = <Client>::store(a); } }
    { fn f(a: &Client, b: impl AsRef<[u8]>) { let _: leasehold_store::client::Pending<(Slot, Vec<u8>)> = <Client>::propose(a, b); } }
    { fn f(a: &Client, b: impl AsRef<[u8]>) { let _: leasehold_store::client::Pending<Vec<u8>> = <Client>::read(a, b); } }
    { fn f(a: &Client, b: impl AsRef<[u8]>) { let _: leasehold_store::client::Pending<(Slot, Vec<u8>)> = <Client>::read_as_of(a, b); } }
    { fn f(a: &Client, b: impl AsRef<[u8]>, c: Address) { let _: leasehold_store::client::Pending<Vec<u8>> = <Client>::read_at(a, b, c); } }
    { fn f(a: &Client, b: impl AsRef<[u8]>, c: Option<Address>) { let _: leasehold_store::client::Pending<Stale> = <Client>::read_stale(a, b, c); } }
    { fn f(a: &Client, b: Slot) { let _: Watch = <Client>::watch(a, b); } }
    { fn f(a: &Client, b: ServerId) { let _: leasehold_store::client::Pending<()> = <Client>::transfer(a, b); } }
    { fn f(a: &Client) { let _: leasehold_store::client::Pending<Members> = <Client>::members(a); } }
    { fn f(a: &Client, b: spec::Change) { let _: leasehold_store::client::Pending<()> = <Client>::change_members(a, b); } }
    { fn f(a: Client) -> impl Send + Sync + Clone + Debug { a } }
    { fn f(a: ClientError) {
        match a {
            ClientError::OutcomeUnknown(v0) => { let _: Duration = v0; }
            ClientError::SessionLost => {}
            ClientError::NoAnswer(v0) => { let _: Duration = v0; }
            ClientError::TooLong { bytes, max } => { let _: usize = bytes; let _: usize = max; }
            ClientError::TransferUnknown(v0) => { let _: Duration = v0; }
            ClientError::ChangeUnknown(v0) => { let _: Duration = v0; }
            ClientError::Superseded => {}
            ClientError::NoOperator => {}
            ClientError::NotTheseMembers(v0) => { let _: spec::Refusal = v0; }
            ClientError::Compacted { asked, first } => { let _: Slot = asked; let _: Slot = first; }
            ClientError::Removed(v0) => { let _: Slot = v0; }
            ClientError::NoSuccessor => {}
            ClientError::Forbidden => {}
            ClientError::Refused(v0) => { let _: leasehold_transport::Refusal = v0; }
            ClientError::Unexpected => {}
            ClientError::Io(v0) => { let _: std::io::Error = v0; }
            ClientError::Closed => {}
            ClientError::OverQuota => {}
        }
    } }
    { fn f(a: &ClientError) { let _: Option<Reason> = <ClientError>::reason(a); } }
    { fn f(a: ClientError) -> impl Send + Sync + Debug + std::error::Error + Display + From<std::io::Error> + From<Reason> { a } }
    { fn f(a: FeedError) -> impl From<ClientError> { a } }
    { fn f(a: Destination) {
        let Destination { cluster: _, groups: _, servers: _, resolver: _, datagram_bytes: _, credentials: _ } = a;
        let _: u64 = a.cluster;
        let _: u16 = a.groups;
        let _: Vec<Address> = a.servers;
        let _: Resolver = a.resolver;
        let _: usize = a.datagram_bytes;
        let _: Option<Credentials> = a.credentials;
    } }
    { fn f(a: Destination) -> impl Send + Sync + Clone + Debug { a } }
    let _: usize = REQUEST_BYTES_MAX;
    { fn f(a: Stale) {
        let Stale { value: _, as_of: _, server: _ } = a;
        let _: Vec<u8> = a.value;
        let _: Slot = a.as_of;
        let _: SocketAddr = a.server;
    } }
    { fn f(a: Stale) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    { fn f(a: &StoreClient, b: impl AsRef<[u8]>) { let _: leasehold_store::client::Pending<Option<Vec<u8>>> = <StoreClient>::get(a, b); } }
    { fn f(a: &StoreClient, b: impl AsRef<[u8]>, c: impl AsRef<[u8]>) { let _: leasehold_store::client::Pending<()> = <StoreClient>::put(a, b, c); } }
    { fn f(a: &StoreClient, b: impl AsRef<[u8]>, c: impl AsRef<[u8]>) { let _: leasehold_store::client::Pending<Option<Vec<u8>>> = <StoreClient>::put_if_absent(a, b, c); } }
    { fn f(a: &StoreClient, b: impl AsRef<[u8]>, c: impl AsRef<[u8]>, d: impl AsRef<[u8]>) { let _: leasehold_store::client::Pending<bool> = <StoreClient>::swap(a, b, c, d); } }
    { fn f(a: &StoreClient, b: impl AsRef<[u8]>) { let _: leasehold_store::client::Pending<bool> = <StoreClient>::delete(a, b); } }
    { fn f(a: &StoreClient, b: impl AsRef<[u8]>, c: impl AsRef<[u8]>) { let _: leasehold_store::client::Pending<bool> = <StoreClient>::delete_if_equal(a, b, c); } }
    { fn f(a: &StoreClient, b: Vec<leasehold_store::kv::Step>) { let _: leasehold_store::client::Pending<(Slot, Vec<leasehold_store::kv::Outcome>)> = <StoreClient>::steps(a, b); } }
    { fn f(a: &StoreClient, b: leasehold_store::kv::Change) { let _: leasehold_store::client::Pending<(Slot, Reply)> = <StoreClient>::change(a, b); } }
    { fn f(a: &StoreClient, b: impl AsRef<[u8]>, c: Slot, d: Action) { let _: leasehold_store::client::Pending<(Slot, leasehold_store::kv::Outcome)> = <StoreClient>::change_at(a, b, c, d); } }
    { fn f(a: &StoreClient) { let _: leasehold_store::client::Pending<Result<u64, Unsteady>> = <StoreClient>::count(a); } }
    { fn f(a: &StoreClient, b: impl AsRef<[u8]>, c: bool) { let _: leasehold_store::client::Pending<Result<Listing, Unsteady>> = <StoreClient>::list(a, b, c); } }
    { fn f(a: &StoreClient, b: Listing) { let _: leasehold_store::client::Pending<Result<Option<(Vec<(Vec<u8>, Entry)>, Listing)>, Unsteady>> = <StoreClient>::next_page(a, b); } }
    { fn f(a: &StoreClient, b: Vec<leasehold_store::kv::Step>) { let _: leasehold_store::client::Pending<Vec<leasehold_store::kv::Outcome>> = <StoreClient>::read(a, b); } }
    { fn f(a: &StoreClient) { let _: Duration = <StoreClient>::timeout(a); } }
    { fn f(a: &StoreClient, b: &[u8]) { let _: Client = <StoreClient>::of_key(a, b); } }
    { fn f(a: &StoreClient) { let _: _ = <StoreClient>::shards(a); } }
    { fn f(a: &StoreClient, b: GroupId, c: &[u8]) { let _: bool = <StoreClient>::is_in(a, b, c); } }
    { fn f(a: &StoreClient) { let _: _ = <StoreClient>::freeze(a); } }
    { fn f() { let _ = <StoreClient>::thaw; } }
    { fn f(a: &StoreClient, b: impl AsRef<[u8]>) { let _: leasehold_store::client::Pending<Option<GroupId>> = <StoreClient>::awaited_group(a, b); } }
    { fn f(a: &StoreClient) { let _: leasehold_store::client::Pending<Vec<GroupId>> = <StoreClient>::partitions(a); } }
    { fn f(a: &StoreClient, b: Option<ServerSet>) { let _: leasehold_store::client::Pending<Option<GroupId>> = <StoreClient>::add_group(a, b); } }
    { fn f(a: &StoreClient, b: GroupId) { let _: leasehold_store::client::Pending<bool> = <StoreClient>::remove_group(a, b); } }
    { fn f(a: &StoreClient, b: GroupId) { let _: bool = <StoreClient>::is_closed(a, b); } }
    { fn f(a: &StoreClient, b: Vec<Partition>, c: Move) { let _: leasehold_store::client::Pending<bool> = <StoreClient>::move_partitions(a, b, c); } }
    { fn f(a: &StoreClient, b: Slot) { let _: leasehold_store::client::Pending<()> = <StoreClient>::raise_revisions(a, b); } }
    { fn f(a: &StoreClient) { let _: leasehold_store::client::Pending<BTreeMap<GroupId, Usage>> = <StoreClient>::usage(a); } }
    { fn f(a: &StoreClient, b: u64) { let _: leasehold_store::client::Pending<bool> = <StoreClient>::set_quota(a, b); } }
    { fn f(a: StoreClient) -> impl Send + Sync + Clone + Debug { a } }
    let _: Duration = TIMEOUT;
    { fn f(a: &Watch) { let _: Slot = <Watch>::next_slot(a); } }
    { fn f(a: &mut Watch, b: Duration) { let _: Result<Option<leasehold_store::client::Event>, ClientError> = <Watch>::next_within(a, b); } }
    { fn f(a: Watch) -> impl Send + Sync + Debug { a } }
    { fn f(a: Applied) {
        let _: GroupId = a.group;
        let _: Slot = a.slot;
        let _: Option<Slot> = a.revision;
        let _: Vec<Effect> = a.effects;
    } }
    { fn f(a: Applied) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    { fn f(a: Effect) {
        let _: Vec<u8> = a.key;
        let _: Kind = a.kind;
        let _: Option<u64> = a.lives_ms;
        let _: Option<Request> = a.request;
        let _: bool = a.is_confirmed;
    } }
    { fn f(a: &Effect) { let _: bool = <Effect>::is_move(a); } }
    { fn f(a: Effect) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    { fn f<S>(a: Export<S>) {
        let _: BTreeMap<GroupId, Slot> = a.slots;
        let _: bool = a.is_one_moment;
        let _: Slot = a.revision;
        let _: BTreeSet<GroupId> = a.left_out;
    } }
    { fn f<S: Scratch, E: From<FeedError>>(a: Export<S>, b: impl FnMut(Pair) -> Result<(), E>) { let _: Result<(), E> = <Export<S>>::for_each::<E>(a, b); } }
    { fn f<S>(a: Export<S>) -> impl Send where S: Send { a } }
    { fn f<S>(a: Export<S>) -> impl Sync where S: Sync { a } }
    { fn f<S: Debug>(a: Export<S>) -> impl Debug { a } }
    { fn f(a: FeedError) {
        match a {
            FeedError::Client(v0) => { let _: ClientError = v0; }
            FeedError::Trimmed { group, asked, first } => { let _: GroupId = group; let _: Slot = asked; let _: Slot = first; }
            FeedError::Removed(v0) => { let _: GroupId = v0; }
            FeedError::Start(v0) => { let _: String = v0; }
            FeedError::TooBusy => {}
            FeedError::Regrouped => {}
            FeedError::Silent(v0) => { let _: GroupId = v0; }
            FeedError::Scratch(v0) => { let _: std::io::Error = v0; }
            _ => {}
        }
    } }
    { fn f(a: FeedError) -> impl Send + Sync + Debug + std::error::Error + Display + From<ClientError> { a } }
    { fn f(a: Kind) {
        match a {
            Kind::Put(v0) => { let _: Vec<u8> = v0; }
            Kind::Append { tail, length } => { let _: Vec<u8> = tail; let _: Option<u64> = length; }
            Kind::Live => {}
            Kind::Delete => {}
            Kind::Expire => {}
            Kind::Arrive(v0) => { let _: Vec<u8> = v0; }
            Kind::Leave => {}
            Kind::Unknown => {}
            _ => {}
        }
    } }
    { fn f(a: Kind) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    { fn f(a: Moment) {
        let _: BTreeMap<GroupId, Slot> = a.slots;
        let _: bool = a.is_simultaneous;
    } }
    { fn f(a: Moment) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    { fn f(a: Operation) {
        match a {
            Operation::Put => {}
            Operation::Delete => {}
            Operation::Swap => {}
            Operation::PutIfAbsent => {}
            Operation::DeleteIfEqual => {}
            Operation::Add(v0) => { let _: i64 = v0; }
            Operation::Append => {}
            Operation::Live => {}
            _ => {}
        }
    } }
    { fn f(a: Operation) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug { a } }
    let _ = |a: &Pair| { let _: &(Vec<u8>, Vec<u8>, Option<u64>) = a; };
    { fn f(a: Request) {
        let _: Operation = a.operation;
        let _: Condition = a.condition;
        let _: Lifetime = a.lifetime;
        let _: usize = a.guards;
    } }
    { fn f(a: Request) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    { struct Own<Inner>(Inner);
      impl<Inner: Scratch> Scratch for Own<Inner> {
        fn append(self: &mut Self, _: &[u8]) -> std::io::Result<()> { loop {} }
        fn read_at(self: &Self, _: &mut [u8], _: u64) -> std::io::Result<usize> { loop {} }
    } }
    { fn f(a: Start) {
        match a {
            Start::Now => {}
            Start::Slots(v0) => { let _: Vec<Slot> = v0; }
            Start::Groups(v0) => { let _: BTreeMap<GroupId, Slot> = v0; }
            _ => {}
        }
    } }
    { fn f(a: Start) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + Display + FromStr { a } }
    { fn f(a: &Client, b: &[u8], c: Start, d: Option<Duration>) { let _: _ = <Watcher>::begin(a, b, c, d); } }
    { fn f(a: &Watcher) { let _: &BTreeSet<GroupId> = <Watcher>::left_out(a); } }
    { fn f(a: &Watcher) { let _: Start = <Watcher>::resume(a); } }
    { fn f<E: From<FeedError>>(a: &mut Watcher, b: &mut impl FnMut(Applied) -> Result<(), E>) { let _: _ = <Watcher>::advance::<E>(a, b); } }
    { fn f(a: Watcher) -> impl Send + Sync + Debug { a } }
    { fn f<S: Scratch>(a: &Client, b: &[u8], c: S) { let _: _ = leasehold_store::client::feed::export::<S>(a, b, c); } }
    { fn f(a: &Destination, b: Duration) { let _: std::io::Result<Option<Vec<u16>>> = leasehold_store::client::groups(a, b); } }
    { fn f(a: &Destination, b: u16, c: Duration) { let _: std::io::Result<Vec<(Address, Option<Status>)>> = leasehold_store::client::poll_group(a, b, c); } }
    { fn f(a: &Destination, b: Duration) { let _: std::io::Result<Vec<(Address, Option<Status>)>> = leasehold_store::client::poll_status(a, b); } }
    { fn f(a: &Destination, b: Duration) { let _: std::io::Result<Option<Settings>> = leasehold_store::client::settings(a, b); } }
    { fn f<'a>(a: impl IntoIterator<Item = &'a Status>) { let _: Option<ServerId> = leasehold_store::client::successor(a); } }
    { fn f<B>(a: Action<B>) {
        match a {
            Action::Get => {}
            Action::Look => {}
            Action::Put { value, lifetime } => { let _: B = value; let _: Lifetime = lifetime; }
            Action::Delete => {}
            Action::Add(v0) => { let _: i64 = v0; }
            Action::Append(v0) => { let _: B = v0; }
            Action::Live(v0) => { let _: Lifetime = v0; }
        }
    } }
    { fn f<B>(a: Action<B>) -> impl Send where B: Send { a } }
    { fn f<B>(a: Action<B>) -> impl Sync where B: Sync { a } }
    { fn f<B: Clone>(a: Action<B>) -> impl Clone { a } }
    { fn f<B: PartialEq>(a: Action<B>) -> impl PartialEq { a } }
    { fn f<B: Eq>(a: Action<B>) -> impl Eq { a } }
    { fn f<B: Hash>(a: Action<B>) -> impl Hash { a } }
    { fn f<B: Debug>(a: Action<B>) -> impl Debug { a } }
    { fn f<B>(a: Action<B>) -> impl Serialize where B: AsRef<[u8]> { a } }
    { fn f<'de, B>(a: Action<B>) -> impl Deserialize<'de> where B: From<&'de [u8]> { a } }
    { fn f<B>(a: leasehold_store::kv::Change<B>) {
        match a {
            leasehold_store::kv::Change::Put { key, value } => { let _: B = key; let _: B = value; }
            leasehold_store::kv::Change::Delete { key } => { let _: B = key; }
            leasehold_store::kv::Change::Swap { key, expected, value } => { let _: B = key; let _: B = expected; let _: B = value; }
            leasehold_store::kv::Change::PutIfAbsent { key, value } => { let _: B = key; let _: B = value; }
            leasehold_store::kv::Change::DeleteIfEqual { key, expected } => { let _: B = key; let _: B = expected; }
            leasehold_store::kv::Change::Transaction { guards, steps } => { let _: Vec<Guard<B>> = guards; let _: Vec<leasehold_store::kv::Step<B>> = steps; }
            leasehold_store::kv::Change::Tick(v0) => { let _: Tick<B> = v0; }
            leasehold_store::kv::Change::Prepare(v0) => { let _: Prepare<B> = v0; }
            leasehold_store::kv::Change::End { id, commit, since } => { let _: TransactionId = id; let _: bool = commit; let _: Slot = since; }
            leasehold_store::kv::Change::Forget(v0) => { let _: Vec<Slot> = v0; }
            leasehold_store::kv::Change::Found { group, foundation } => { let _: GroupId = group; let _: Vec<u8> = foundation; }
            leasehold_store::kv::Change::Close(v0) => { let _: GroupId = v0; }
            leasehold_store::kv::Change::Remove { group, last } => { let _: GroupId = group; let _: Slot = last; }
        }
    } }
    { fn f(a: Vec<leasehold_store::kv::Step>) { let _: leasehold_store::kv::Change = <leasehold_store::kv::Change>::steps(a); } }
    { fn f(a: &leasehold_store::kv::Change) { let _: Vec<u8> = <leasehold_store::kv::Change>::encode(a); } }
    { fn f(a: &[u8]) { let _: Option<leasehold_store::kv::Change> = <leasehold_store::kv::Change>::decode(a); } }
    { fn f<B: AsRef<[u8]>>(a: &leasehold_store::kv::Change<B>, b: Vec<u8>) { let _: Vec<u8> = <leasehold_store::kv::Change<B>>::encode_into(a, b); } }
    { fn f<B: AsRef<[u8]>>(a: &leasehold_store::kv::Change<B>) { let _: _ = <leasehold_store::kv::Change<B>>::keys(a); } }
    { fn f<B>(a: leasehold_store::kv::Change<B>) -> impl Send where B: Send { a } }
    { fn f<B>(a: leasehold_store::kv::Change<B>) -> impl Sync where B: Sync { a } }
    { fn f<B: Clone>(a: leasehold_store::kv::Change<B>) -> impl Clone { a } }
    { fn f<B: PartialEq>(a: leasehold_store::kv::Change<B>) -> impl PartialEq { a } }
    { fn f<B: Eq>(a: leasehold_store::kv::Change<B>) -> impl Eq { a } }
    { fn f<B: Hash>(a: leasehold_store::kv::Change<B>) -> impl Hash { a } }
    { fn f<B: Debug>(a: leasehold_store::kv::Change<B>) -> impl Debug { a } }
    { fn f<B>(a: leasehold_store::kv::Change<B>) -> impl Serialize where B: AsRef<[u8]> { a } }
    { fn f<'de, B>(a: leasehold_store::kv::Change<B>) -> impl Deserialize<'de> where B: From<&'de [u8]> { a } }
    { fn f<B>(a: Condition<B>) {
        match a {
            Condition::Always => {}
            Condition::Exists => {}
            Condition::Absent => {}
            Condition::Equals(v0) => { let _: B = v0; }
            Condition::UnchangedSince(v0) => { let _: Slot = v0; }
        }
    } }
    { fn f<B>(a: Condition<B>) -> impl Send where B: Send { a } }
    { fn f<B>(a: Condition<B>) -> impl Sync where B: Sync { a } }
    { fn f<B: Clone>(a: Condition<B>) -> impl Clone { a } }
    { fn f<B: PartialEq>(a: Condition<B>) -> impl PartialEq { a } }
    { fn f<B: Eq>(a: Condition<B>) -> impl Eq { a } }
    { fn f<B: Hash>(a: Condition<B>) -> impl Hash { a } }
    { fn f<B: Debug>(a: Condition<B>) -> impl Debug { a } }
    { fn f<B>(a: Condition<B>) -> impl Serialize where B: AsRef<[u8]> { a } }
    { fn f<'de, B>(a: Condition<B>) -> impl Deserialize<'de> where B: From<&'de [u8]> { a } }
    { fn f(a: Entry) {
        let Entry { value: _, revision: _, lives_ms: _ } = a;
        let _: Vec<u8> = a.value;
        let _: Slot = a.revision;
        let _: Option<u64> = a.lives_ms;
    } }
    { fn f(a: Entry) -> impl Send + Sync + Clone + Default + PartialEq + Eq + Hash + Debug + Serialize { a } }
    { fn f<'de>(a: Entry) -> impl Deserialize<'de> { a } }
    let _: u16 = GROUPS_MAX;
    { fn f<B>(a: Guard<B>) {
        let Guard { key: _, condition: _ } = a;
        let _: B = a.key;
        let _: Condition<B> = a.condition;
    } }
    { fn f<B>(a: Guard<B>) -> impl Send where B: Send { a } }
    { fn f<B>(a: Guard<B>) -> impl Sync where B: Sync { a } }
    { fn f<B: Clone>(a: Guard<B>) -> impl Clone { a } }
    { fn f<B: PartialEq>(a: Guard<B>) -> impl PartialEq { a } }
    { fn f<B: Eq>(a: Guard<B>) -> impl Eq { a } }
    { fn f<B: Hash>(a: Guard<B>) -> impl Hash { a } }
    { fn f<B: Debug>(a: Guard<B>) -> impl Debug { a } }
    { fn f<B>(a: Guard<B>) -> impl Serialize where B: AsRef<[u8]> { a } }
    { fn f<'de, B>(a: Guard<B>) -> impl Deserialize<'de> where B: From<&'de [u8]> { a } }
    { fn f<B>(a: Key<B>) {
        let Key(_) = a;
        let _: B = a.0;
    } }
    { fn f<B>(a: Key<B>) -> impl Send where B: Send { a } }
    { fn f<B>(a: Key<B>) -> impl Sync where B: Sync { a } }
    { fn f<B: Clone>(a: Key<B>) -> impl Clone { a } }
    { fn f<B: PartialEq>(a: Key<B>) -> impl PartialEq { a } }
    { fn f<B: Eq>(a: Key<B>) -> impl Eq { a } }
    { fn f<B: Hash>(a: Key<B>) -> impl Hash { a } }
    { fn f<B: Debug>(a: Key<B>) -> impl Debug { a } }
    { fn f<B>(a: Key<B>) -> impl Serialize where B: AsRef<[u8]> { a } }
    { fn f<'de, B>(a: Key<B>) -> impl Deserialize<'de> where B: From<&'de [u8]> { a } }
    { fn f(a: Lifetime) {
        match a {
            Lifetime::Endless => {}
            Lifetime::Kept => {}
            Lifetime::Millis(v0) => { let _: u64 = v0; }
            Lifetime::MillisMore(v0) => { let _: u64 = v0; }
        }
    } }
    { fn f(a: Lifetime) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Hash + Debug + Serialize { a } }
    { fn f<'de>(a: Lifetime) -> impl Deserialize<'de> { a } }
    { fn f(a: &Listing) { let _: Slot = <Listing>::revision(a); } }
    { fn f(a: &Listing) { let _: BTreeMap<GroupId, Slot> = <Listing>::slots(a); } }
    { fn f(a: Listing) -> impl Send + Sync + Clone + Debug { a } }
    { fn f(a: leasehold_store::kv::Outcome) {
        match a {
            leasehold_store::kv::Outcome::Done => {}
            leasehold_store::kv::Outcome::Found(v0) => { let _: Entry = v0; }
            leasehold_store::kv::Outcome::Number(v0) => { let _: i64 = v0; }
            leasehold_store::kv::Outcome::NotFound => {}
            leasehold_store::kv::Outcome::Unmet => {}
            leasehold_store::kv::Outcome::NotANumber => {}
            leasehold_store::kv::Outcome::TooLong => {}
        }
    } }
    { fn f(a: leasehold_store::kv::Outcome) -> impl Send + Sync + Clone + PartialEq + Eq + Hash + Debug + Serialize { a } }
    { fn f<'de>(a: leasehold_store::kv::Outcome) -> impl Deserialize<'de> { a } }
    { fn f<B>(a: Prepare<B>) {
        let Prepare { id: _, others: _, guards: _, steps: _, moves: _, above: _, freezes: _ } = a;
        let _: Option<TransactionId> = a.id;
        let _: Vec<GroupId> = a.others;
        let _: Vec<Guard<B>> = a.guards;
        let _: Vec<leasehold_store::kv::Step<B>> = a.steps;
        let _: Vec<(Partition, Move)> = a.moves;
        let _: Slot = a.above;
        let _: bool = a.freezes;
    } }
    { fn f<B>(a: Prepare<B>) -> impl Send where B: Send { a } }
    { fn f<B>(a: Prepare<B>) -> impl Sync where B: Sync { a } }
    { fn f<B: Clone>(a: Prepare<B>) -> impl Clone { a } }
    { fn f<B: PartialEq>(a: Prepare<B>) -> impl PartialEq { a } }
    { fn f<B: Eq>(a: Prepare<B>) -> impl Eq { a } }
    { fn f<B: Hash>(a: Prepare<B>) -> impl Hash { a } }
    { fn f<B: Debug>(a: Prepare<B>) -> impl Debug { a } }
    { fn f<B>(a: Prepare<B>) -> impl Serialize where B: AsRef<[u8]> { a } }
    { fn f<'de, B>(a: Prepare<B>) -> impl Deserialize<'de> where B: From<&'de [u8]> { a } }
    { fn f<B>(a: Prepare<B>) -> impl Default { a } }
    { fn f(a: Question) {
        match a {
            Question::Get { key } => { let _: Vec<u8> = key; }
            Question::List { prefix, after } => { let _: Vec<u8> = prefix; let _: Option<Vec<u8>> = after; }
            Question::Read(v0) => { let _: Vec<leasehold_store::kv::Step> = v0; }
            Question::Scan { prefix, after, max, values } => { let _: Vec<u8> = prefix; let _: Option<Vec<u8>> = after; let _: u32 = max; let _: bool = values; }
            Question::Directory => {}
            Question::Decision(v0) => { let _: Slot = v0; }
            Question::Unfinished => {}
            Question::Partitions { partitions, after } => { let _: Vec<Partition> = partitions; let _: Option<Vec<u8>> = after; }
        }
    } }
    { fn f(a: &Question) { let _: Vec<u8> = <Question>::encode(a); } }
    { fn f(a: Question) -> impl Send + Sync + Clone + PartialEq + Eq + Hash + Debug + Serialize { a } }
    { fn f<'de>(a: Question) -> impl Deserialize<'de> { a } }
    { fn f(a: Reply) {
        match a {
            Reply::Created => {}
            Reply::Replaced => {}
            Reply::Deleted => {}
            Reply::Swapped => {}
            Reply::Found(v0) => { let _: Vec<u8> = v0; }
            Reply::NotFound => {}
            Reply::Malformed => {}
            Reply::Listed { entries, more } => { let _: Vec<(Vec<u8>, Vec<u8>)> = entries; let _: bool = more; }
            Reply::Elsewhere { shards } => { let _: u16 = shards; }
            Reply::Outcomes(v0) => { let _: Vec<leasehold_store::kv::Outcome> = v0; }
            Reply::Unmet(v0) => { let _: u32 = v0; }
            Reply::Apart { shards } => { let _: u16 = shards; }
            Reply::TooMuch => {}
            Reply::Scanned { entries, more, total } => { let _: Vec<(Vec<u8>, Entry)> = entries; let _: bool = more; let _: u64 = total; }
            Reply::Locked { id, since } => { let _: TransactionId = id; let _: Slot = since; }
            Reply::Revised { revision, outcomes } => { let _: Slot = revision; let _: Vec<leasehold_store::kv::Outcome> = outcomes; }
            Reply::Prepared { revision, outcomes } => { let _: Slot = revision; let _: Vec<leasehold_store::kv::Outcome> = outcomes; }
            Reply::Decided(v0) => { let _: Option<bool> = v0; }
            Reply::Directory { initial_groups, groups, moved, version, closed, removed } => { let _: u16 = initial_groups; let _: u16 = groups; let _: Vec<(Partition, GroupId)> = moved; let _: Slot = version; let _: Vec<GroupId> = closed; let _: Vec<GroupId> = removed; }
            Reply::Unfinished { prepared, committed } => { let _: Vec<(TransactionId, Slot)> = prepared; let _: Vec<(Slot, Vec<GroupId>)> = committed; }
        }
    } }
    { fn f(a: &[u8]) { let _: _ = <Reply>::decode(a); } }
    { fn f(a: Reply) -> impl Send + Sync + Clone + PartialEq + Eq + Hash + Debug + Serialize { a } }
    { fn f<'de>(a: Reply) -> impl Deserialize<'de> { a } }
    let _: usize = STEPS_MAX;
    { fn f<B>(a: leasehold_store::kv::Step<B>) {
        let leasehold_store::kv::Step { key: _, condition: _, action: _ } = a;
        let _: B = a.key;
        let _: Condition<B> = a.condition;
        let _: Action<B> = a.action;
    } }
    { fn f(a: impl Into<Vec<u8>>, b: Action) { let _: leasehold_store::kv::Step = <leasehold_store::kv::Step>::new(a, b); } }
    { fn f(a: leasehold_store::kv::Step, b: Condition) { let _: leasehold_store::kv::Step = <leasehold_store::kv::Step>::only_if(a, b); } }
    { fn f<B>(a: &leasehold_store::kv::Step<B>) { let _: bool = <leasehold_store::kv::Step<B>>::only_reads(a); } }
    { fn f<B>(a: leasehold_store::kv::Step<B>) -> impl Send where B: Send { a } }
    { fn f<B>(a: leasehold_store::kv::Step<B>) -> impl Sync where B: Sync { a } }
    { fn f<B: Clone>(a: leasehold_store::kv::Step<B>) -> impl Clone { a } }
    { fn f<B: PartialEq>(a: leasehold_store::kv::Step<B>) -> impl PartialEq { a } }
    { fn f<B: Eq>(a: leasehold_store::kv::Step<B>) -> impl Eq { a } }
    { fn f<B: Hash>(a: leasehold_store::kv::Step<B>) -> impl Hash { a } }
    { fn f<B: Debug>(a: leasehold_store::kv::Step<B>) -> impl Debug { a } }
    { fn f<B>(a: leasehold_store::kv::Step<B>) -> impl Serialize where B: AsRef<[u8]> { a } }
    { fn f<'de, B>(a: leasehold_store::kv::Step<B>) -> impl Deserialize<'de> where B: From<&'de [u8]> { a } }
    { fn f(a: GroupId, b: u16) { let _: Store = <Store>::shard(a, b); } }
    { fn f<B: AsRef<[u8]>>(a: &mut Store, b: Slot, c: &leasehold_store::kv::Change<B>) { let _: Reply = <Store>::change::<B>(a, b, c); } }
    { fn f(a: &mut Store, b: Store, c: impl Fn(&[u8]) -> bool) { let _: () = <Store>::merge(a, b, c); } }
    { fn f(a: &Store) { let _: _ = <Store>::entries(a); } }
    { fn f(a: Store) -> impl Send + Sync + StateMachine + Extension + Clone + Default + PartialEq + Eq + Debug { a } }
    { fn f<B>(a: Tick<B>) {
        let Tick { server: _, after: _, passed: _, seen: _, expired: _ } = a;
        let _: ServerId = a.server;
        let _: Slot = a.after;
        let _: Span = a.passed;
        let _: Slot = a.seen;
        let _: Vec<Key<B>> = a.expired;
    } }
    { fn f<B>(a: Tick<B>) -> impl Send where B: Send { a } }
    { fn f<B>(a: Tick<B>) -> impl Sync where B: Sync { a } }
    { fn f<B: Clone>(a: Tick<B>) -> impl Clone { a } }
    { fn f<B: PartialEq>(a: Tick<B>) -> impl PartialEq { a } }
    { fn f<B: Eq>(a: Tick<B>) -> impl Eq { a } }
    { fn f<B: Hash>(a: Tick<B>) -> impl Hash { a } }
    { fn f<B: Debug>(a: Tick<B>) -> impl Debug { a } }
    { fn f<B>(a: Tick<B>) -> impl Serialize where B: AsRef<[u8]> { a } }
    { fn f<'de, B>(a: Tick<B>) -> impl Deserialize<'de> where B: From<&'de [u8]> { a } }
    { fn f(a: Unsteady) {
        match a {
            Unsteady::Busy => {}
            Unsteady::Lost => {}
            Unsteady::Unsupported => {}
            _ => {}
        }
    } }
    { fn f(a: Unsteady) { let _: bool = <Unsteady>::is_unsupported(a); } }
    { fn f(a: Unsteady) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + std::error::Error + Display { a } }
    { fn f(a: Usage) {
        let _: u64 = a.keys;
        let _: u64 = a.bytes;
        let _: Option<u64> = a.quota;
        let _: Option<u64> = a.share;
    } }
    { fn f(a: &[u8], b: &[u8], c: bool) { let _: u64 = <Usage>::of_pair(a, b, c); } }
    { fn f(a: Usage) -> impl Send + Sync + Clone + Copy + Default + PartialEq + Eq + Debug { a } }
    { fn f(a: &mut BTreeMap<GroupId, Store>) { let _: () = leasehold_store::kv::end_all(a); } }
    { fn f(a: &[u8], b: u16) { let _: Partition = leasehold_store::kv::partition_of(a, b); } }
    { fn f<T, E>(a: leasehold_store::pending::Pending<T, E>) { let _: Result<T, E> = <leasehold_store::pending::Pending<T, E>>::wait(a); } }
    { fn f<T, E>(a: leasehold_store::pending::Pending<T, E>) -> impl Send where T: Send, E: Send { a } }
    { fn f<T, E>(a: leasehold_store::pending::Pending<T, E>) -> impl Future + Debug { a } }
    { fn f<T>(a: impl Future<Output = T>) { let _: T = leasehold_store::pending::wait::<T>(a); } }
}
