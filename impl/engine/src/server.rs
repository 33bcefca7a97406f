//! One server's single-threaded loop: it feeds inputs to the handlers and executes their effects. Generic over clock, storage and
//! network, so that a whole cluster also runs in a simulation.
//!
//! [`Server::step`] defines the order. A step receives datagrams, runs the handlers, sends the messages that need no sync, writes
//! all records in one batch, sends the messages whose records are durable, and only then applies and replies. Snapshots are
//! written in the background, and a step picks up those that are durable.
//!
//! A server hosts any number of groups over one socket and one log. A full disk is not fatal: the server gives up leadership and
//! stands aside until there is space. Meanwhile the handlers get no input that they would have to persist, so memory does not
//! grow; clients are redirected, and status requests are still answered.

mod clocks;
mod elsewhere;
mod endpoint;
mod error;
mod execute;
mod fencing;
mod group;
mod journal;
mod peers;
mod snapshot_fetch;
mod snapshots;

use std::collections::BTreeMap;
use std::net::SocketAddr;

use spec::{
    Change, Command, Config, Effects, Input, LocalTime, Membership, Message, Record, Refusal, RequestId,
    Role, ServerId, ServerSet, Slot, Span, Timer, View,
};

use crate::clock::{Clock, Steady};
use crate::generation::Generation;
use crate::handlers::{self, Replica, Rules};
use crate::host::follower_reads::FollowerReads;
use crate::host::local_proposals::LocalProposals;
use crate::host::local_reads::{Leader, LocalReads};
use crate::host::{Applied, Asker, Diverged, Done, Host, Reply, Work};
use crate::members::{Contact, Foundation, Members, contacts};
use crate::names::Address;
use crate::panic_context::PanicContext;
use crate::payload::Payload;
use crate::rng::Rng;
use crate::settings::Settings;
use crate::state_machine::{NotASnapshot, StateMachine};
use crate::status::{Counters, RecoveryProgress, Standing, Status};
use crate::storage::checkpoint::{self, Start};
use crate::storage::{Storage, WrittenSnapshot};
use crate::telemetry::{Event, Events, Heartbeat, Histogram, Report, Telemetry, verdict};
use crate::trace::{Origin as TraceOrigin, Out, Recorder};
use crate::wire::{Answer, Ask, GROUP, PeerMessage, Request, Response, SnapshotAsk, SnapshotPiece};
#[doc(hidden)]
pub use clocks::AGREE_FOR;
use elsewhere::Elsewhere;
use endpoint::Endpoint;
pub use error::{GroupError, Stopped};
use execute::Io;
pub use fencing::FencedOff;
use fencing::OwnStart;
use group::Group;
use journal::Begun;
use leasehold_transport::{self as transport, Network, Peer, Received, Socket, decode};
use peers::Peers;
use snapshots::Origin;
pub use snapshots::SnapshotPolicy;

/// Maximum datagrams per step, so that timers and clients are not starved.
const DATAGRAMS_PER_STEP_MAX: usize = 1024;

/// A server's start-up parameters.
#[derive(Clone, Debug)]
pub struct Setup {
    /// The cluster's id: datagrams of another are dropped.
    pub cluster: u64,
    /// This server.
    pub server: ServerId,
    /// Its disk's incarnation and boot count.
    pub generation: Generation,
    /// The number of records ever written to its log.
    pub log_position: u64,
    /// The servers' addresses, by id; none where [`Server::set_address`] will supply it later.
    pub addresses: Vec<Option<SocketAddr>>,
    /// Maximum datagram size.
    pub datagram_bytes: usize,
    /// The rules that its handlers follow.
    pub rules: Rules,
}

impl Setup {
    /// The origin in the header of this server's datagrams.
    #[must_use]
    pub fn origin(&self) -> transport::Origin {
        transport::Origin {
            cluster: self.cluster,
            sender: transport::Sender::Server(self.server.0),
            generation: self.generation.number(),
        }
    }
}

/// A server of one or more groups.
#[derive(Debug)]
pub struct Server<C, D, N, S> {
    setup: Setup,
    clock: Steady<C>,
    /// The disk and the network.
    io: Io<D, N>,
    /// The latest datagram; kept to reuse its allocation.
    received: Received,
    peers: Peers,
    groups: BTreeMap<u16, Group<S>>,
    /// The number of groups in the configuration.
    configured_groups: usize,
    /// Groups hosted only on other servers, and removed groups.
    elsewhere: BTreeMap<u16, Elsewhere>,
    /// Total progress of the groups that this server has left, in thousandths of a snapshot interval.
    progress_of_left_groups: u64,
    replies: Vec<Reply>,
    /// Newly joined servers whose host names need resolving.
    named: Vec<(ServerId, Address)>,
    snapshot_policy: SnapshotPolicy,
    telemetry: Telemetry,
    /// Non-fatal problems that have not been reported yet.
    alarms: Vec<String>,
}

/// The loop, in the order in which an update passes through it.
impl<C: Clock, D: Storage, N: Network, S: StateMachine> Server<C, D, N, S> {
    /// Waits for something to do, and does all of it.
    ///
    /// # Errors
    /// If the disk or the socket failed. No held message was sent, and the server must not be used again.
    pub fn step(&mut self) -> Result<(), Stopped> {
        self.peers.introduce(&mut self.io.endpoint);
        let wait = self.next_due().map(|at| (at - self.clock.now()).max(Span::ZERO));
        self.io.endpoint.wait(wait)?;
        self.end_sync()?;
        self.receive()?;
        self.peers.check_own_start()?;
        self.tell_extent();
        self.run_timers();
        self.end_snapshots()?;
        self.deliver_to_self();
        self.flush();
        // Sync before replying: the other servers are waiting for these records, and more clients are waiting for those servers.
        self.sync()?;
        self.apply_and_reply()?;
        self.compare_states()?;
        self.leave_groups();
        self.begin_snapshots();
        self.observe();
        if self.send_heartbeat() {
            self.rebalance_leaders();
        }
        self.flush();
        self.go_on_tracing();
        Ok(())
    }

    /// Receives pending datagrams, up to the limit per step.
    fn receive(&mut self) -> Result<(), Stopped> {
        // Moved out of `self`, because its contents are borrowed while the handlers run.
        let mut received = std::mem::take(&mut self.received);
        for _ in 0..DATAGRAMS_PER_STEP_MAX {
            if !self.io.endpoint.receive(&mut received)? {
                break;
            }
            self.note_arrival();
            self.on_datagram(&received);
        }
        self.received = received;
        Ok(())
    }

    fn on_datagram(&mut self, received: &Received) {
        let (from, now) = (received.from, self.clock.now());
        match received.sender {
            // A joining server may send before this one knows of it.
            transport::Sender::Server(id) if self.io.endpoint.address(ServerId(id)).is_none() => {}
            transport::Sender::Server(id) if self.hears(ServerId(id), from, received.generation) => {
                for (group, body) in received.messages() {
                    let message = || decode::<PeerMessage<Message<Payload>>>(body).ok();
                    let _context = PanicContext::new(|| (group, id, message()));
                    self.on_message(group, ServerId(id), body, now);
                }
            }
            transport::Sender::Server(_) => self.io.endpoint.drop_datagram(),
            transport::Sender::Client(_) => {
                for (group, body) in received.messages() {
                    let _context = PanicContext::new(|| (group, from, decode::<Request>(body).ok()));
                    match decode(body) {
                        Ok(request) => self.on_request(group, (from, received.peer), request, now),
                        Err(_) => self.io.endpoint.drop_frame(),
                    }
                }
            }
        }
    }

    fn on_request(&mut self, id: u16, (address, peer): (SocketAddr, Peer), request: Request, now: LocalTime) {
        let (Request { number, ask }, is_disk_full) = (request, self.is_disk_full());
        let Some(Group { host, replica, .. }) = self.groups.get_mut(&id) else {
            match self.elsewhere.get_mut(&id).map(Elsewhere::redirect) {
                Some(answer) => self.replies.push(Reply::Client(address, id, Response { number, answer })),
                None => self.io.endpoint.drop_frame(),
            }
            return;
        };
        let asker = Asker::Client { address, number };
        let answer = match ask {
            Ask::Open { .. }
            | Ask::Update(_)
            | Ask::Read(_)
            | Ask::ReadHere(_)
            | Ask::Transfer(_)
            | Ask::Change(_)
                if is_disk_full =>
            {
                Some(Answer::Redirect { view: View::NONE, leader: None })
            }
            Ask::Open { .. } | Ask::Update(_) | Ask::Transfer(_) if !peer.may_write() => {
                Some(Answer::Forbidden)
            }
            Ask::Change(_) if !peer.may_operate() => Some(Answer::Forbidden),
            Ask::Open { nonce } => {
                host.await_request(RequestId::Open { nonce }, asker, now);
                self.input_at(id, now, Input::Submit(Command::Open { nonce }));
                None
            }
            Ask::Update(update) => {
                let (session, sequence) = (update.session, update.sequence);
                host.await_request(RequestId::Update { session, sequence }, asker, now);
                self.input_at(id, now, Input::Submit(Command::Update(update)));
                None
            }
            Ask::Read(query) => {
                self.read(id, asker, query, now);
                None
            }
            Ask::ReadHere(query) => match replica.leader_hint().and_then(|it| self.io.endpoint.address(it)) {
                Some(leader) => {
                    let number = host.follower_reads().push((address, number), query, now);
                    let ask = Ask::Read(Payload::default());
                    self.io.endpoint.ask(leader, id, Request { number, ask });
                    None
                }
                None => {
                    self.read(id, asker, query, now); // This server leads, or knows no leader.
                    None
                }
            },
            Ask::ReadStale(query) => Some(host.value(&query)),
            Ask::Since(first) => Some(host.changes_since(first, replica)),
            Ask::Learnt(slot) => Some(Answer::Learnt(replica.history().committed_command(slot).cloned())),
            Ask::Status => self.status(id).map(|status| Answer::Status(Box::new(status))),
            Ask::Settings => self.settings_now().map(Answer::Settings),
            Ask::Transfer(to) => Some(self.on_transfer(id, to)),
            Ask::Members => self.members(id).map(Answer::Members),
            Ask::Change(change) => self.on_change(id, change, asker, now),
        };
        self.replies.extend(answer.map(|answer| Reply::Client(address, id, Response { number, answer })));
    }

    /// Like `input`, for one of several inputs that all arrived before `now` was read.
    fn input_at(&mut self, id: u16, now: LocalTime, input: Input<Payload>) {
        self.check_clock();
        let Some(group) = self.groups.get_mut(&id) else { return self.io.endpoint.drop_frame() };
        self.io.handle(group, input, now);
    }

    /// Gives the handlers an input, with the time read after it arrived.
    fn input(&mut self, id: u16, input: Input<Payload>) {
        self.input_at(id, self.clock.now(), input);
    }

    fn submit(&mut self, group: u16, command: Command<Payload>) {
        self.input(group, Input::Submit(command));
    }

    /// `now` must have been read after the request arrived.
    fn read(&mut self, id: u16, asker: Asker, query: Payload, now: LocalTime) {
        let Some(read) = self.groups.get_mut(&id).map(|group| group.host.await_read(asker, query)) else {
            return;
        };
        self.input_at(id, now, Input::Read(read));
    }

    /// Whether a datagram really is from the current generation of server `id`.
    fn hears(&mut self, id: ServerId, from: SocketAddr, generation: u64) -> bool {
        let Some(address) = self.io.endpoint.address(id) else { return false };
        let now = self.clock.now();
        if from != address {
            self.telemetry.note_twin(id, from, now);
        }
        id != self.setup.server
            && from == address
            && self.peers.hears(id, Generation::of_number(generation), now, &mut self.io.endpoint)
    }

    fn on_message(&mut self, group: u16, from: ServerId, body: &[u8], now: LocalTime) {
        let (peers, endpoint, alarms) = (&mut self.peers, &mut self.io.endpoint, &mut self.alarms);
        let message = match decode(body) {
            Ok(PeerMessage::LogExtent(extent)) => return alarms.extend(peers.on_extent(from, extent)),
            Ok(PeerMessage::Fenced(fenced)) => return peers.on_fenced(from, fenced),
            Ok(PeerMessage::Settings { settings, asks }) => {
                return alarms.extend(peers.on_settings(from, settings, asks, endpoint));
            }
            Ok(PeerMessage::Heartbeat(heartbeat)) => return self.on_heartbeat(from, *heartbeat),
            Ok(message) if peers.agrees(from, endpoint) => message,
            Ok(_) => return,
            Err(_) => return endpoint.drop_frame(),
        };
        let Some(incarnation) = peers.incarnation_of(from) else { return peers.ask(from, endpoint) };
        if let Some(elsewhere) = self.elsewhere.get_mut(&group) {
            match message {
                PeerMessage::Response(response) => elsewhere.on_response(response, now),
                // Protocol messages are sent only to members, and to servers that ask for them.
                PeerMessage::Protocol(_) => elsewhere.call(),
                _ => {}
            }
            return;
        }
        match message {
            PeerMessage::Protocol(_) | PeerMessage::TimeoutNow | PeerMessage::SnapshotPiece(_)
                if self.is_disk_full() => {}
            PeerMessage::Read { number, .. } if self.is_disk_full() => {
                self.replies.push(Reply::Server(from, group, number, None));
            }
            PeerMessage::Protocol(message) => {
                self.peers.note_progress(from, group, &message, now);
                self.input_at(group, now, Input::Receive { from, incarnation, message });
            }
            PeerMessage::TimeoutNow => self.campaign(group),
            PeerMessage::SnapshotAsk(ask) => self.on_snapshot_ask(group, from, ask),
            PeerMessage::SnapshotPiece(piece) => self.on_snapshot_piece(group, from, piece),
            PeerMessage::StateHash(report) => {
                if let Some(group) = self.groups.get_mut(&group) {
                    group.host.digest().report(from, report);
                }
            }
            PeerMessage::Read { number, query } => self.read(group, Asker::Server(from, number), query, now),
            PeerMessage::ReadAnswer { number, value } => {
                if let Some(group) = self.groups.get_mut(&group) {
                    group.host.questions().on_answer(number, value.map(|value| value.0.to_vec()), now);
                }
            }
            PeerMessage::Request(request) => {
                if let Some(address) = self.io.endpoint.address(from) {
                    let peer = Peer::Server { id: from.0, generation: 0 };
                    self.on_request(group, (address, peer), request, now);
                }
            }
            PeerMessage::Response(Response { number, answer }) => {
                let reads = self.groups.get_mut(&group).map(|group| group.host.follower_reads());
                if let Some((address, number)) = reads.and_then(|reads| reads.on_answer(number, &answer)) {
                    self.replies.push(Reply::Client(address, group, Response { number, answer }));
                }
            }
            PeerMessage::Heartbeat(_)
            | PeerMessage::Settings { .. }
            | PeerMessage::LogExtent(_)
            | PeerMessage::Fenced(_) => {}
        }
    }

    fn deliver_to_self(&mut self) {
        let (from, incarnation) = (self.setup.server, self.setup.generation.incarnation());
        while let arrived @ 1.. = self.io.own_messages() {
            let now = self.clock.now();
            for _ in 0..arrived {
                let Some((group, message)) = self.io.take_own() else { return };
                self.input_at(group, now, Input::Receive { from, incarnation, message });
            }
        }
    }

    /// Starts a sync if one is due, and sends the messages held for a completed one.
    fn sync(&mut self) -> Result<(), Stopped> {
        self.end_sync()?;
        match self.io.journal.begin_sync(self.clock.now())? {
            Begun::Nothing | Begun::Full(None) => return Ok(()),
            Begun::Full(Some(reason)) => {
                self.telemetry.note(Event::DiskFull, self.clock.now());
                self.alarms.push(reason);
                self.resign();
                return Ok(());
            }
            Begun::HasRoom => self.come_back(),
            Begun::Sync => {}
        }
        self.end_sync()
    }

    /// If the sync in flight has completed, sends the messages held for it.
    fn end_sync(&mut self) -> Result<(), Stopped> {
        let Some((begun, mut held)) = self.io.journal.end_sync()? else { return Ok(()) };
        self.telemetry.note_sync(begun, self.clock.now());
        for (group, to, message) in held.drain(..) {
            self.io.send(group, to, message);
        }
        self.io.journal.keep_empty(held);
        self.deliver_to_self();
        self.flush();
        Ok(())
    }

    /// Applies committed updates and sends pending replies.
    fn apply_and_reply(&mut self) -> Result<(), NotASnapshot> {
        self.follow_members();
        let now = self.clock.now();
        for Group { host, replica, .. } in self.groups.values_mut() {
            host.deliver_queued(replica, now, &mut self.replies, self.io.recorder())?;
        }
        for reply in self.replies.drain(..) {
            match reply {
                Reply::Client(address, group, response) => {
                    self.io.endpoint.answer(address, group, response);
                }
                Reply::Server(to, group, number, value) => {
                    self.io.endpoint.send(to, group, &PeerMessage::ReadAnswer { number, value });
                }
            }
        }
        Ok(())
    }

    fn flush(&mut self) {
        self.io.endpoint.flush();
    }
}

/// Timers, clocks and full disks.
impl<C: Clock, D: Storage, N: Network, S: StateMachine> Server<C, D, N, S> {
    /// The next time, on the supplied clock, at which a step is due even if nothing arrives; none if there is no such time.
    pub fn next_deadline(&self) -> Option<LocalTime> {
        self.next_due().map(|at| self.clock.beneath(at))
    }

    fn next_due(&self) -> Option<LocalTime> {
        if let Some(until) = self.io.journal.full_until() {
            return self.peers.next_heartbeat().into_iter().chain([until]).min();
        }
        if self.io.is_due() {
            return Some(LocalTime(i64::MIN));
        }
        let elsewhere = self.elsewhere.values().map(Elsewhere::next_send);
        let network = [self.peers.next(), self.io.endpoint.next_due()];
        self.groups.values().map(Group::next).chain(elsewhere).chain(network).flatten().min()
    }

    fn run_timers(&mut self) {
        let now = self.clock.now();
        self.io.endpoint.send_due(now);
        self.ask_for_program(now);
        for (&id, group) in &mut self.elsewhere {
            for (to, request) in group.poll(now) {
                self.io.endpoint.ask(to, id, request);
            }
        }
        if self.is_disk_full() {
            return;
        }
        self.ask_for_snapshots(now);
        for id in self.group_ids() {
            while let Some(timer) = self.groups.get_mut(&id).and_then(|group| group.timers.take_due(now)) {
                let _context = PanicContext::new(|| (id, timer));
                self.input(id, Input::Timeout(timer));
            }
            if self.leads(id)
                && let Some(group) = self.groups.get_mut(&id)
            {
                group.host.pass_time(self.setup.server, now);
                if group.needs_a_slot() {
                    let nonce = self.io.rng().next_u64();
                    self.submit(id, Command::Open { nonce });
                }
            }
            while let Some(command) =
                self.groups.get_mut(&id).and_then(|group| group.host.proposals().take(now))
            {
                self.submit(id, command);
            }
        }
    }

    /// Checks whether the local clock has gone back, before any decision relies on it.
    fn check_clock(&mut self) {
        let by = self.clock.went_back();
        if by > Span::ZERO {
            self.peers.doubt_all_clocks();
            self.telemetry.note(Event::ClockWentBack { by }, self.clock.now());
            self.tell_doubts();
        }
    }

    /// Tells the handlers which servers' grants must not count towards a lease.
    fn tell_doubts(&mut self) {
        let (doubted, now) = (self.peers.doubted(), self.clock.now());
        for group in self.groups.values_mut() {
            self.io.handle(group, Input::Doubt(doubted), now);
        }
    }

    fn is_disk_full(&self) -> bool {
        self.io.journal.full_until().is_some()
    }

    /// Resumes once the disk has space. Election timers restart as if the leader had just been heard.
    fn come_back(&mut self) {
        let now = self.clock.now();
        self.telemetry.note(Event::DiskHasRoom, now);
        for Group { id, replica, timers, .. } in self.groups.values_mut() {
            if !matches!(replica.role(), Role::Leading(_)) {
                let config = replica.config();
                let (after, spread) = (config.election_timeout, config.election_spread);
                let until = timers.arm(Timer::Election, now, after, spread, self.io.rng());
                if let Some(recorder) = self.io.recorder() {
                    recorder.put_off(*id, Timer::Election, until);
                }
            }
        }
    }
}

/// The program that embeds the server.
impl<C: Clock, D: Storage, N: Network, S: StateMachine> Server<C, D, N, S> {
    /// Proposes an update for the embedding program. Several may be in flight, and are applied in any order. `done` gets the
    /// result once the update is learnt and applied here, which requires a reachable quorum. If the caller stops waiting, an
    /// update that is not yet in flight is dropped. The program must call [`Self::step`] afterwards.
    pub fn propose(&mut self, group: u16, value: Payload, done: Done<Applied>) {
        if let Some(group) = self.groups.get_mut(&group) {
            group.host.proposals().push(value, done);
        } else if let Some(group) = self.elsewhere.get_mut(&group) {
            group.propose(value, done);
        }
    }

    /// Queries the state machine for the embedding program. `done` gets the leader's response. The program
    /// must call [`Self::step`] afterwards.
    pub fn query(&mut self, group: u16, query: Payload, done: Done<Vec<u8>>) {
        self.note_arrival();
        if let Some(group) = self.groups.get_mut(&group) {
            group.host.questions().push(query, done);
        } else if let Some(group) = self.elsewhere.get_mut(&group) {
            group.query(query, done);
        }
    }

    /// Dispatches the embedding program's queries: locally if this server leads, else to the presumed leader, whose handlers
    /// decide whether it may answer.
    fn ask_for_program(&mut self, now: LocalTime) {
        for id in self.group_ids() {
            let leads = self.leads(id);
            let hint = self.replica(id).and_then(Replica::leader_hint);
            let leader = match hint {
                _ if leads => Leader::Here,
                Some(_) => Leader::There,
                None => Leader::Unknown,
            };
            while let Some((number, query)) =
                self.groups.get_mut(&id).and_then(|group| group.host.questions().take(leader, now))
            {
                match hint.filter(|_| !leads) {
                    Some(to) => self.io.endpoint.send(to, id, &PeerMessage::Read { number, query }),
                    None => self.read(id, Asker::Program(number), query, now),
                }
            }
        }
    }
}

/// Starting: the server, then each of its groups. Leaving a group.
impl<C: Clock, D: Storage, N: Network, S: StateMachine> Server<C, D, N, S> {
    /// A server without groups. The socket must use the setup's origin.
    pub fn new(setup: Setup, clock: C, storage: D, socket: Socket<N>, mut rng: Rng) -> Self {
        let clock = Steady::new(clock);
        let now = clock.now();
        let own = OwnStart::new(setup.generation, setup.log_position, rng.next_u64(), now);
        let endpoint = Endpoint::new(setup.server, &setup.addresses, socket);
        let servers = (0..).map(ServerId).zip(&setup.addresses).map(|(server, _)| server).collect();
        Self {
            clock,
            io: Io::new(storage, endpoint, rng),
            received: Received::default(),
            peers: Peers::new(setup.server, servers, own),
            groups: BTreeMap::new(),
            configured_groups: 0,
            elsewhere: BTreeMap::new(),
            progress_of_left_groups: 0,
            replies: Vec::new(),
            named: Vec::new(),
            snapshot_policy: SnapshotPolicy::default(),
            telemetry: Telemetry::new(now),
            alarms: Vec::new(),
            setup,
        }
    }

    /// Overrides the default snapshot policy.
    #[must_use]
    pub fn with_snapshots(mut self, policy: SnapshotPolicy) -> Self {
        self.snapshot_policy = policy;
        self
    }

    /// Starts sending this server's status to its peers a few times a second, so that each knows the status of all.
    pub fn begin_heartbeats(&mut self) {
        self.peers.begin_heartbeats(self.clock.now());
    }

    /// Adds a group, given its durable records (oldest first) and an empty state machine. Restores the latest snapshot and
    /// applies the updates committed since. If a snapshot is needed and none is readable, one is fetched from a peer first.
    ///
    /// # Errors
    /// If the group's configuration is unsafe, or its state cannot be restored.
    pub fn add_group(
        &mut self,
        id: u16,
        config: Config,
        records: impl IntoIterator<Item = Record<Payload>>,
        machine: S,
    ) -> Result<(), GroupError> {
        self.begin_group(id, config, None, records.into_iter().collect(), machine)?;
        self.configured_groups = self.groups();
        let settings = self.settings();
        self.peers.run_with(settings);
        self.io.journal.run_with(settings);
        Ok(())
    }

    /// Starts a group that was founded at run time, or resumes it from its records.
    ///
    /// # Errors
    /// As [`Self::add_group`].
    pub fn found_group(
        &mut self,
        id: u16,
        config: Config,
        foundation: &Foundation,
        records: Vec<Record<Payload>>,
        machine: S,
    ) -> Result<(), GroupError> {
        self.begin_group(id, config, Some(foundation), records, machine)
    }

    fn begin_group(
        &mut self,
        id: u16,
        config: Config,
        foundation: Option<&Foundation>,
        mut records: Vec<Record<Payload>>,
        machine: S,
    ) -> Result<(), GroupError> {
        // Sent first: peers may ignore all other messages until they have it.
        self.tell_extent();
        if let Some((epoch, tombstone)) = checkpoint::find_tombstone(&records, self.setup.server)
            && !self.groups.is_empty()
        {
            self.keep_away(id, &epoch.membership, tombstone.clone());
            return Ok(());
        }
        let now = self.clock.now();
        let founded = foundation.map(|foundation| {
            records.splice(..0, foundation.records(self.setup.server));
            checkpoint::founded(foundation, &machine)
        });
        let Start { mut durable, content, alarms } =
            checkpoint::start(self.io.journal.storage(), id, founded, &records);
        let snapshot = content.as_ref().map(|content| &content.protocol);
        let unlogged = snapshot.filter(|it| !checkpoint::is_logged(it.slot, &records)).cloned();
        let slot = durable.lacks;
        let members = durable.epoch.as_ref().map_or(config.servers, |epoch| epoch.membership.voters.len());
        if slot > durable.history.committed() && members < 2 {
            return Err(GroupError::Lost { group: id, slot, alarms: alarms.join("; ") });
        }
        self.alarms.extend(alarms);
        let incarnation = self.setup.generation.incarnation();
        if incarnation > durable.incarnation {
            // The records do not mention this incarnation, so the earlier state is lost. No extra sync is needed: the disk itself
            // stores its incarnation, and if this record is lost the next start gets here again.
            let record = Record::Recovering(incarnation);
            self.io.journal.append(id, &record);
            durable.apply(record);
        }
        self.peers.know_incarnations(&durable.noted);
        let proposals = LocalProposals::new(self.io.new_rng(), &config);
        let random = self.io.new_rng().next_u64();
        let (questions, reads) = (LocalReads::new(random, &config), FollowerReads::new(random));
        if let Some(recorder) = self.io.recorder() {
            recorder.start(id, now, &config, &durable);
        }
        let mut effects = Effects::new();
        let (replica, listed) = handlers::start(self.setup.rules, config, durable, now, &mut effects)?;
        let addresses = self.io.endpoint.addresses().clone();
        let host = Host::new(id, addresses, machine, (proposals, questions, reads), content);
        let mut group = Group::new(id, replica, host, now);
        self.io.execute(listed, &mut group, now);
        if let Some(snapshot) = unlogged {
            // A crash may come between a snapshot's file and its record. If the file is damaged later, only the record tells this
            // server that it has lost state and must not vote.
            group.log_checkpoint(snapshot, self.total_progress(), &mut self.io.journal);
        }
        self.io.handle(&mut group, Input::Doubt(self.peers.doubted()), now);
        self.groups.insert(id, group);
        self.elsewhere.remove(&id); // The program is told that its forwarded updates may have been applied.
        self.apply_and_reply()?;
        Ok(())
    }

    /// The next group founded by a state machine that this server must start: it is a member, or was one, so that its disk
    /// `has_records` of the group.
    pub fn next_founded(&mut self, has_records: impl Fn(u16) -> bool) -> Option<(u16, Foundation)> {
        let machines = self.groups.values().map(|group| group.host.machine());
        let founded = machines.map(StateMachine::founded).find(|founded| !founded.is_empty())?;
        for (id, foundation) in (u16::try_from(self.configured_groups).ok()?..).zip(founded) {
            let elsewhere = self.elsewhere.get(&id);
            if self.groups.contains_key(&id) || elsewhere.is_some_and(|group| !group.calls()) {
                continue;
            }
            let foundation = Foundation::decode(foundation)?;
            let members = foundation.members();
            if elsewhere.is_some() || members.contains(self.setup.server) || has_records(id) {
                return Some((id, foundation));
            }
            let rng = self.io.new_rng();
            let group = Elsewhere::new(members, self.io.endpoint.addresses(), rng);
            self.elsewhere.insert(id, group);
        }
        None
    }

    /// Stops removed groups, and groups that this server was removed from; never the first group, which every server hosts.
    fn leave_groups(&mut self) {
        let (mut removed, mut left) = (Vec::new(), Vec::new());
        for (&id, Group { replica, host, .. }) in &self.groups {
            removed.extend(host.machine().removed().iter().map(|&(group, last)| (id + group, last)));
            if id != GROUP && replica.applied() > replica.epoch().name && replica.may_be_switched_off() {
                left.push(id);
            }
        }
        left.into_iter().for_each(|id| self.leave_group(id));
        for (id, last) in removed {
            self.leave_group(id);
            if let Some(group) = self.elsewhere.get_mut(&id) {
                group.remove(last);
            }
        }
    }

    fn leave_group(&mut self, id: u16) {
        let Some(Group { replica, host, .. }) = self.groups.remove(&id) else { return };
        self.progress_of_left_groups += progress(self.snapshot_policy, host.work());
        if let Some(recorder) = self.io.recorder() {
            recorder.left(id);
        }
        let tombstone = checkpoint::tombstone(replica.epoch(), replica.applied(), self.setup.server);
        self.io.journal.append(id, &tombstone);
        self.keep_away(id, &replica.epoch().membership, tombstone);
    }

    /// Notes a group that this server has left.
    fn keep_away(&mut self, id: u16, membership: &Membership, tombstone: Record<Payload>) {
        let (members, rng) = (membership.members().collect(), self.io.new_rng());
        let group = Elsewhere::new(members, self.io.endpoint.addresses(), rng);
        self.elsewhere.insert(id, group.keeping(tombstone));
    }

    /// The number of groups, including removed ones and those hosted only on other servers.
    pub fn groups(&self) -> usize {
        self.groups.len() + self.elsewhere.len()
    }

    fn group_ids(&self) -> Vec<u16> {
        self.groups.keys().copied().collect()
    }
}

/// Snapshots.
impl<C: Clock, D: Storage, N: Network, S: StateMachine> Server<C, D, N, S> {
    /// Starts a snapshot of each group that is due for one. All effects must have been executed.
    fn begin_snapshots(&mut self) {
        if self.is_disk_full() {
            return;
        }
        let (policy, now, all) = (self.snapshot_policy, self.clock.now(), self.total_progress());
        let groups = self.groups.len() as u64;
        for group in self.groups.values_mut() {
            if let Some(content) = group.snapshot_if_due(policy, now) {
                self.io.journal.storage().begin_snapshot(group.id, content);
            } else if groups > 1 {
                group.unblock_trimming(policy, (all, groups), &mut self.io.journal);
            }
        }
        for (&id, group) in &mut self.elsewhere {
            group.log_again(all).iter().for_each(|record| self.io.journal.append(id, record));
        }
    }

    /// Total progress of all groups since the start, in thousandths of a snapshot interval.
    fn total_progress(&self) -> u64 {
        let each = self.groups.values().map(|group| progress(self.snapshot_policy, group.host.work()));
        self.progress_of_left_groups + each.sum::<u64>()
    }

    /// Logs and installs the snapshots that have become durable.
    fn end_snapshots(&mut self) -> Result<(), Stopped> {
        while let Some(WrittenSnapshot { group: id, content, result }) =
            self.io.journal.storage().end_snapshot()?
        {
            let all = self.total_progress();
            let Some(group) = self.groups.get_mut(&id) else { continue };
            match group.log_snapshot(content, result, (self.clock.now(), all), &mut self.io.journal) {
                Ok(Some(snapshot)) => {
                    self.input(id, Input::Install(snapshot));
                }
                Ok(None) => {}
                Err(alarm) => self.alarms.push(alarm),
            }
        }
        Ok(())
    }

    /// Requests the missing parts of snapshots being fetched, when due.
    fn ask_for_snapshots(&mut self, now: LocalTime) {
        for Group { id, replica, sending, fetching, .. } in self.groups.values_mut() {
            sending.forget_unused(now);
            if let Some((to, ask)) = fetching.ask_if_due(replica.history().committed(), now) {
                self.io.endpoint.send(to, *id, &PeerMessage::SnapshotAsk(ask));
            }
        }
    }

    /// Handles a peer's request for part of a snapshot.
    fn on_snapshot_ask(&mut self, id: u16, from: ServerId, ask: SnapshotAsk) {
        let Some(group) = self.groups.get_mut(&id) else { return };
        let (storage, datagram_bytes) = (self.io.journal.storage(), self.setup.datagram_bytes);
        match group.sending.pieces(id, ask, storage, datagram_bytes, self.clock.now()) {
            Some(pieces) => {
                for piece in pieces {
                    self.io.endpoint.send(from, id, &PeerMessage::SnapshotPiece(piece));
                }
            }
            None => group.snapshots.ask(ask.least, group.replica.applied()),
        }
    }

    /// Handles a snapshot piece. A complete snapshot is written to disk before the handlers are told of it.
    fn on_snapshot_piece(&mut self, id: u16, from: ServerId, piece: SnapshotPiece) {
        let now = self.clock.now();
        let Some(group) = self.groups.get_mut(&id) else { return };
        match group.fetching.take(from, piece, now) {
            Ok(Some(content)) if content.slot() > group.snapshots.logged() => {
                group.snapshots.begin(Origin::Fetched);
                self.io.journal.storage().begin_snapshot(id, content);
            }
            Ok(_) => {}
            Err(altered) => self.alarms.push(altered.to_string()),
        }
    }

    /// Whether the group is waiting for a fetched snapshot to be written to disk.
    #[doc(hidden)]
    pub fn waits_for_fetched(&self, group: u16) -> bool {
        self.groups.get(&group).is_some_and(|group| group.snapshots.is_keeping_fetched())
    }
}

/// Transfer of leadership.
impl<C: Clock, D: Storage, N: Network, S: StateMachine> Server<C, D, N, S> {
    /// Handles a client's transfer request. Never transfers to a silent server, which would cause an outage.
    fn on_transfer(&mut self, id: u16, to: Option<ServerId>) -> Answer {
        if !self.leads(id) {
            return self.redirect(id);
        }
        if to == Some(self.setup.server) {
            return Answer::Leading(self.setup.server);
        }
        let (since, voters) = (self.lately(id), self.voters(id));
        let is_alive = |to: &ServerId| {
            voters.contains(*to) && since.is_some_and(|since| self.peers.is_alive(*to, id, since))
        };
        match to.map_or_else(|| self.successor(id), |to| Some(to).filter(is_alive)) {
            Some(to) if self.transfer(id, to) => Answer::Transferred(to),
            _ => Answer::NoSuccessor,
        }
    }

    /// Transfers leadership of a group to server `to`, if this server leads it. Returns whether it did.
    ///
    /// The Release precedes `TimeoutNow` in the same datagram, so the successor's own grant ends first. If another server's grant
    /// has not ended, the successor asks it again after the retry interval.
    pub fn transfer(&mut self, group: u16, to: ServerId) -> bool {
        if to == self.setup.server || self.io.endpoint.address(to).is_none() || !self.leads(group) {
            return false;
        }
        self.input(group, Input::Resign);
        self.io.endpoint.send(to, group, &PeerMessage::TimeoutNow);
        self.flush();
        true
    }

    /// Stands for election in a group whose leader is handing over to this server. Safe for any caller at any time; it has no
    /// immediate effect while another server's lease is valid.
    pub fn campaign(&mut self, group: u16) {
        self.input(group, Input::Campaign);
    }

    /// The best successor as leader of a group: the most up-to-date voter that was heard from recently, if any.
    pub fn successor(&self, group: u16) -> Option<ServerId> {
        self.peers.furthest(self.voters(group), group, self.lately(group)?)
    }

    /// Prepares to stop: gives up leadership and notifies the peers, so that they do not treat its silence as a fault.
    pub fn say_farewell(&mut self) {
        self.resign();
        let Some(&group) = self.groups.keys().next() else { return };
        if let Some(status) = self.status(group) {
            let (status, now) = (Status { role: Standing::Stopped, ..status }, self.clock.now());
            self.peers.send_last_heartbeat(group, &status, now, &mut self.io.endpoint);
            self.flush();
        }
    }

    /// Gives up leading, so that another server can take over at once.
    fn resign(&mut self) {
        for id in self.group_ids() {
            let successor = self.successor(id);
            if !successor.is_some_and(|to| self.transfer(id, to)) {
                self.input(id, Input::Resign);
            }
        }
        self.flush();
    }

    /// Spreads leadership over the servers. Each group has a home server, determined by its id. Any other leader hands over once
    /// the home server has been back for a while and has almost caught up.
    fn rebalance_leaders(&mut self) {
        if self.groups.len() < 2 {
            return;
        }
        let now = self.clock.now();
        for id in self.group_ids() {
            let voters = self.voters(id);
            let place = usize::from(id) % usize::from(voters.len().max(1));
            let home = voters.iter().nth(place).filter(|home| *home != self.setup.server && self.leads(id));
            let is_ready =
                |home: &ServerId| self.members(id).is_some_and(|members| members.ready.contains(*home));
            let ready = home.filter(is_ready);
            let Some(group) = self.groups.get_mut(&id) else { continue };
            if group.may_go_home(ready.is_some(), now)
                && let Some(home) = ready
            {
                self.transfer(id, home);
            }
        }
    }

    /// Redirects a client to the leader.
    fn redirect(&self, id: u16) -> Answer {
        let view = self.replica(id).map_or(View::NONE, |replica| replica.durable().promised);
        let leader = self.io.endpoint.address(view.leader);
        Answer::Redirect { view, leader: leader.filter(|_| view.leader != self.setup.server) }
    }

    fn leads(&self, group: u16) -> bool {
        self.replica(group).is_some_and(|replica| matches!(replica.role(), Role::Leading(_)))
    }
}

/// The other servers: members, addresses, settings and state hashes.
impl<C: Clock, D: Storage, N: Network, S: StateMachine> Server<C, D, N, S> {
    /// Handles a client's request for a membership change.
    fn on_change(&mut self, id: u16, change: Change, asker: Asker, now: LocalTime) -> Option<Answer> {
        if !self.leads(id) {
            return Some(self.redirect(id));
        }
        let request = RequestId::Change { nonce: change.nonce };
        if let Err(refusal) = self.change_members(id, change) {
            return Some(Answer::Refused(refusal));
        }
        self.groups.get_mut(&id)?.host.await_request(request, asker, now);
        None
    }

    /// Proposes a membership change for a group that this server leads. Only the leader knows which members are up.
    ///
    /// # Errors
    /// The reason for refusing. Nothing was changed.
    pub fn change_members(&mut self, group: u16, change: Change) -> Result<(), Refusal> {
        let members = self.members(group).filter(|members| members.are_leaders());
        let Some((members, replica)) = members.zip(self.replica(group)) else { return Ok(()) };
        let change = Change { membership: replica.with_disks(change.membership), ..change };
        let request = RequestId::Change { nonce: change.nonce };
        let is_new = change.replaces == members.epoch.name && !replica.waiting().any(|it| it == request);
        match members.epoch.refuses(&change.membership, members.ready).filter(|_| is_new) {
            Some(refusal) => Err(refusal),
            None => {
                self.submit(group, Command::Change(Box::new(change)));
                Ok(())
            }
        }
    }

    /// A group's members, as known to this server.
    pub fn members(&self, group: u16) -> Option<Box<Members>> {
        let (replica, server, leads) = (self.replica(group)?, self.setup.server, self.leads(group));
        let committed = replica.history().committed();
        let mut epoch = replica.epoch().clone();
        epoch.membership = replica.with_disks(epoch.membership);
        let least = Slot(committed.0.saturating_sub(replica.config().window as u64));
        let mut ready = self.peers.who_has(least, group, self.lately(group)?);
        ready.insert(server);
        let all: ServerSet = epoch.membership.members().collect();
        let addresses = self.io.endpoint.addresses().iter().filter(|(server, _)| all.contains(**server));
        let addresses = addresses.map(|(&server, &address)| (server, address)).collect();
        let leader = if leads { Some(server) } else { replica.leader_hint() };
        Some(Box::new(Members { epoch, addresses, committed, server, leader, ready }))
    }

    fn voters(&self, group: u16) -> ServerSet {
        self.replica(group).map_or(ServerSet::EMPTY, |replica| replica.epoch().membership.voters)
    }

    /// Applies membership changes. A new member's address and keys come from the change, unless this server's configuration file
    /// lists that member.
    fn follow_members(&mut self) {
        let news: Vec<_> = self.groups.values_mut().filter_map(Group::new_epoch).map(contacts).collect();
        if news.is_empty() {
            return;
        }
        let in_file = self.setup.addresses.len();
        let joined = news.into_iter().flatten().filter(|(server, _)| usize::from(server.0) >= in_file);
        for (server, Contact { address, keys }) in joined {
            self.io.endpoint.set_keys(server, keys);
            match address.ip() {
                Some(address) => self.set_address(server, address),
                None => self.named.push((server, address)),
            }
        }
        let memberships = self.groups.values().map(|group| &group.replica.epoch().membership);
        self.peers.set_members(memberships.flat_map(Membership::members).collect());
    }

    /// Sets a peer's address.
    pub fn set_address(&mut self, server: ServerId, address: SocketAddr) {
        self.io.endpoint.set_address(server, address);
        self.groups.values_mut().for_each(|group| group.host.set_address(server, address));
        let (addresses, now) = (self.io.endpoint.addresses(), self.clock.now());
        self.elsewhere.values_mut().for_each(|group| group.set_addresses(addresses, now));
    }

    /// Takes the newly joined servers that have host names. The caller resolves them and calls [`Self::set_address`].
    pub fn take_named(&mut self) -> Vec<(ServerId, Address)> {
        std::mem::take(&mut self.named)
    }

    fn on_heartbeat(&mut self, from: ServerId, heartbeat: Heartbeat) {
        let now = self.clock.now();
        let bound_ppm = self.groups.values().map(|group| group.replica.config().drift_ppm).min();
        if let Some(found) = self.peers.on_heartbeat(from, heartbeat, bound_ppm, now) {
            self.telemetry.note(found, now);
            self.tell_doubts();
        }
    }

    /// Whether a server has not been heard from recently. Always false for this server.
    #[must_use]
    pub fn is_silent(&self, server: ServerId) -> bool {
        self.peers.is_silent(server, self.clock.now())
    }

    /// The liveness cut-off: a live server has been heard from since this time, unless two renewals were lost.
    fn lately(&self, group: u16) -> Option<LocalTime> {
        let Span(timeout) = self.replica(group)?.config().election_timeout;
        Some(self.clock.now() - Span(timeout))
    }

    /// The settings that all servers must share: those of the first group, and the number of groups.
    fn settings(&self) -> Settings {
        let config = self.groups.values().next().expect("a group was added").replica.config();
        Settings {
            servers: config.servers,
            phase1_quorum: config.phase1_quorum,
            phase2_quorum: config.phase2_quorum,
            groups: u16::try_from(self.configured_groups).unwrap_or(u16::MAX),
            sessions: config.sessions_max as u64,
        }
    }

    /// Like `settings`, with the first group's current membership.
    fn settings_now(&self) -> Option<Settings> {
        let Membership { voters, phase1_quorum, phase2_quorum, .. } =
            self.groups.values().next()?.replica.epoch().membership;
        Some(Settings { servers: voters.len(), phase1_quorum, phase2_quorum, ..self.peers.settings()? })
    }

    /// Sends the log's extent to the peers, when due.
    fn tell_extent(&mut self) {
        let durable = self.io.journal.counts().durable;
        self.peers.tell_extent(durable, self.clock.now(), &mut self.io.endpoint);
    }

    /// Sends any new state hash to the peers, and checks the hashes that they sent.
    fn compare_states(&mut self) -> Result<(), Diverged> {
        for (&id, Group { host, replica, .. }) in &mut self.groups {
            let (digest, membership) = (host.digest(), &replica.epoch().membership);
            digest.check(id, membership.members().count())?;
            for hash in digest.take_news() {
                for to in membership.members().filter(|&to| to != self.setup.server) {
                    self.io.endpoint.send(to, id, &PeerMessage::StateHash(hash));
                }
            }
        }
        Ok(())
    }
}

/// Traces.
impl<C: Clock, D: Storage, N: Network, S: StateMachine> Server<C, D, N, S> {
    /// Traces the handlers' inputs and the execution of their effects. Call this before adding any group.
    #[must_use]
    pub fn with_trace(mut self, out: impl Out + 'static) -> Self {
        let Setup { cluster, server, generation, .. } = self.setup;
        let version = env!("CARGO_PKG_VERSION").into();
        let mut recorder =
            Recorder::new(TraceOrigin { version, cluster, server, generation: generation.number() }, out);
        recorder.clocks(self.clock.both());
        self.io.journal.begin_trace(recorder);
        self
    }

    /// Traces the arrival of a possible input. Replay checks that the input was given a later time.
    fn note_arrival(&mut self) {
        if let Some(recorder) = self.io.recorder() {
            recorder.arrived(self.clock.now());
        }
    }

    /// Writes the trace, if any, when due. Starts a new file once the current one is long enough.
    fn go_on_tracing(&mut self) {
        let Some(recorder) = self.io.recorder() else { return };
        if recorder.is_due(self.clock.now()) {
            recorder.clocks(self.clock.both());
            self.alarms.extend(recorder.take_alarm());
        }
        if self.io.own_messages() == 0
            && let Some(recorder) = self.io.recorder()
            && recorder.begins_another()
        {
            let waiting: Vec<_> =
                self.io.journal.waiting().map(|(records, held)| (records, held.clone())).collect();
            let Some(recorder) = self.io.recorder() else { return };
            recorder.clocks(self.clock.both());
            for Group { id, replica, timers, snapshots, .. } in self.groups.values() {
                recorder.state(*id, replica, timers.running().collect(), snapshots.logged());
            }
            for (records, (group, to, message)) in waiting {
                recorder.held(group, to, &message, records as u64);
            }
            recorder.end_head();
        }
    }
}

/// Status and telemetry.
impl<C: Clock, D: Storage, N: Network, S: StateMachine> Server<C, D, N, S> {
    /// This server's status in a group.
    pub fn status(&self, group: u16) -> Option<Status> {
        let replica = self.replica(group)?;
        let now = self.clock.now();
        let groups = u16::try_from(self.groups()).unwrap_or(u16::MAX);
        let status = Status::of(replica, now, self.setup.generation, self.counters(), groups);
        let membership = &replica.epoch().membership;
        let is_isolated = status.role == Standing::Leading
            && status.lease_remaining_ms.is_none()
            && self.peers.hears_fewer_than(membership.phase2_quorum, membership.voters, now);
        let role = if is_isolated { Standing::Isolated } else { status.role };
        let (disk_full, clocks_apart) = (self.is_disk_full(), self.clocks_apart());
        Some(Status { role, disk_full, clocks_apart, recovery: self.recovery(), ..status })
    }

    /// The counters of all components, summed over all groups.
    fn counters(&self) -> Counters {
        let (mut counters, written) = (self.io.endpoint.counters(), self.io.journal.counts());
        (counters.records, counters.syncs) = (written.records, written.syncs);
        for group in self.groups.values() {
            let (work, snapshots) = (group.host.work(), group.snapshots.counts());
            counters.applied += work.applied;
            counters.reads += work.reads;
            counters.snapshots += snapshots.taken;
            counters.snapshots_fetched += snapshots.fetched;
            counters.snapshots_failed += snapshots.failed;
        }
        counters
    }

    /// Recovery progress of the first group that may not vote; none if all may.
    fn recovery(&self) -> Option<RecoveryProgress> {
        self.groups.values().find_map(|group| RecoveryProgress::of(&group.replica))
    }

    /// This server's status, counters and knowledge of its peers; none if it has no group.
    pub fn report(&self) -> Option<Report> {
        let (&id, group) = self.groups.first_key_value()?;
        let now = self.clock.now();
        Some(Report {
            cluster: self.setup.cluster,
            uptime: now - self.telemetry.events().started(),
            lease_term: group.replica.config().lease_term,
            status: self.status(id)?,
            peers: self.peers.reports(now, self.io.endpoint.addresses()),
            event_counts: self.telemetry.event_counts(),
            drops: self.io.endpoint.drops(),
            syncs: *self.telemetry.syncs(),
            updates: self.updates(),
            history: self.telemetry.history(),
        })
    }

    /// The latency of client updates, over all groups.
    fn updates(&self) -> Histogram {
        let mut updates = Histogram::default();
        self.groups.values().for_each(|group| updates.add(group.host.waited()));
        updates
    }

    /// Records this step's changes in the telemetry.
    fn observe(&mut self) {
        let Some(group) = self.groups.values().next() else { return };
        let (now, recovery) = (self.clock.now(), self.recovery());
        self.telemetry.note_recovery(recovery, now);
        self.telemetry.note_replica(&group.replica, now);
        if self.peers.has_heartbeats() {
            let committed = group.replica.history().committed();
            self.telemetry.note_lag(self.peers.furthest_committed(), committed, now);
        }
        if self.telemetry.looks_for_overflow(now) {
            self.io.endpoint.look_for_overflow();
        }
        self.telemetry.note_drops(self.io.endpoint.drops(), now);
    }

    /// Sends this server's status to its peers, when due. Returns whether it did.
    fn send_heartbeat(&mut self) -> bool {
        let (Some(&id), now) = (self.groups.keys().next(), self.clock.now()) else { return false };
        let Some(changes) = self.peers.begin_heartbeat(now) else { return false };
        let Some(status) = self.status(id) else { return false };
        // Peers have no reason to contact a removed server.
        if status.role != Standing::Removed {
            changes.into_iter().for_each(|change| self.telemetry.note(change, now));
        }
        self.peers.send_heartbeat(id, &status, now, &mut self.io.endpoint);
        let peers = self.peers.reports(now, self.io.endpoint.addresses());
        self.telemetry.note_verdict(verdict(&status, &peers), now);
        self.telemetry.note_work(status.counters.applied, self.updates(), now);
        true
    }

    /// The latest events.
    pub fn events(&self) -> &Events {
        self.telemetry.events()
    }

    /// Takes the non-fatal problems since the last call.
    pub fn take_alarms(&mut self) -> Vec<String> {
        std::mem::take(&mut self.alarms)
    }

    /// A warning about a rejected peer, if there is one.
    pub fn take_warning(&mut self) -> Option<String> {
        self.io.endpoint.take_warning()
    }

    /// The local time.
    pub fn now(&self) -> LocalTime {
        self.clock.now()
    }

    /// A group's replica.
    pub fn replica(&self, group: u16) -> Option<&Replica> {
        self.groups.get(&group).map(|group| &group.replica)
    }

    /// A group's state machine.
    pub fn machine(&self, group: u16) -> Option<&S> {
        self.groups.get(&group).map(|group| group.host.machine())
    }

    /// The command that this server knows to be chosen for a slot.
    pub fn learnt(&self, group: u16, slot: Slot) -> Option<Command<Payload>> {
        self.replica(group)?.history().committed_command(slot).cloned()
    }

    /// Whether every group's state is complete: none is still repairing a damaged disk or recovering from a lost one.
    pub fn has_state(&self) -> bool {
        let mut replicas = self.groups.values().map(|group| &group.replica);
        replicas.all(|replica| replica.repairing().is_none() && replica.recovering().is_none())
    }

    /// The servers whose clocks are known to be out of step with this one.
    #[doc(hidden)]
    pub fn clocks_apart(&self) -> Vec<ServerId> {
        self.peers.clocks_apart()
    }

    /// Whether this server would hold a group's lease when the supplied clock reads `shown`.
    #[doc(hidden)]
    pub fn holds_lease(&self, group: u16, shown: LocalTime) -> bool {
        self.replica(group).is_some_and(|replica| replica.holds_lease(self.clock.above(shown)))
    }
}

/// A group's progress, in thousandths of a snapshot interval.
fn progress(policy: SnapshotPolicy, work: Work) -> u64 {
    policy.progress(work.applied, work.applied_bytes)
}
