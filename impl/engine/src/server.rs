//! One server's single-threaded loop: it feeds inputs to the handlers and executes their effects. Generic over clock, storage and
//! network, so that a whole cluster also runs in a simulation.
//!
//! [`Server::step`] defines the order. A step gives the handlers datagrams, local requests and timers, sends the messages that need
//! no sync, writes all records in one batch, sends the messages whose records are durable, and only then applies and replies.
//! Snapshots are written in the background, and a step picks up those that are durable.
//!
//! A server hosts any number of groups over one socket and one log. A full disk is not fatal: the server gives up leadership and
//! stands aside until there is space. Meanwhile the handlers get no input that they would have to persist, so memory does not
//! grow; clients are redirected, and status requests are still answered.
//!
//! No group stands for the server. For each of which it is no member, it forwards local requests and redirects clients.

mod clocks;
mod directory;
mod endpoint;
mod error;
mod execute;
mod fencing;
mod forwarder;
mod group;
mod group_start;
mod group_table;
mod journal;
mod lag;
mod lineage;
mod membership;
mod peers;
mod remote_group;
mod report;
mod setup;
mod snapshot_fetch;
mod snapshot_io;
mod snapshot_receive;
mod snapshot_send;
mod snapshots;
mod survey;
mod tracing;

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use leasehold_transport::{self as transport, Network, Peer, Received, Socket, decode};
use spec::{
    Change, Command, Config, Epoch, Input, LocalTime, Membership, Message, Record, Refusal, RequestId,
    ServerId, ServerSet, Slot, Span, Timer, View,
};
use tokio::sync::oneshot::{self, error::TryRecvError};

use crate::clock::{Clock, Steady};
use crate::generation::Generation;
use crate::handlers::Replica;
use crate::host::local_reads::Leader;
use crate::host::{Applied, Diverged, Done, NodeError, Reply, ReplyTo};
use crate::members::{Contact, Foundation, Members};
use crate::names::Address;
use crate::panic_context::PanicContext;
use crate::payload::Payload;
use crate::rng::Rng;
use crate::settings::Settings;
use crate::state_machine::{NotASnapshot, StateMachine};
use crate::status::{Standing, Status};
use crate::storage::{Storage, StorageError, checkpoint, task};
use crate::telemetry::{Event, Events, Heartbeat, Report, Telemetry, verdict};
use crate::trace::{Origin as TraceOrigin, Out, Recorder};
use crate::wire::{Answer, Ask, PeerMessage, Request, Response};
#[doc(hidden)]
pub use clocks::AGREE_FOR;
use endpoint::Endpoint;
pub use error::{GroupError, Stopped};
use execute::Io;
pub use fencing::FencedOff;
use fencing::OwnStart;
use group::Group;
use group_start::GroupStart;
use group_table::GroupTable;
use journal::Begun;
use lineage::Lineage;
pub use lineage::OtherCluster;
use membership::Roster;
use peers::Peers;
use report::Reporter;
pub use setup::Setup;
pub use snapshots::SnapshotPolicy;
use survey::Survey;

/// Maximum datagrams per step, so that timers and clients are not starved.
const DATAGRAMS_PER_STEP_MAX: usize = 1024;
/// Stands for this server's forwarders where they are clients of its own replicas. No datagram comes from it.
const FORWARDER: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::UNSPECIFIED), 0);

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
    groups: GroupTable<S>,
    survey: Survey,
    /// The servers whose address and keys a group has supplied.
    contacted: ServerSet,
    /// The result of the update that records a group's members, while it is in flight.
    recording: Option<oneshot::Receiver<Result<Applied, NodeError>>>,
    replies: Vec<Reply>,
    /// Newly joined servers whose host names need resolving.
    unresolved: Vec<(ServerId, Address)>,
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
        self.send_log_extent();
        self.io.endpoint.send_due(self.clock.now());
        self.submit_local_reads();
        self.forward();
        self.run_timers();
        // After the timers, which may queue the state machine's own update for the time that has passed.
        self.submit_local_updates();
        self.advance_snapshots()?;
        self.deliver_to_self();
        self.flush();
        // Sync before replying: the other servers are waiting for these records, and more clients are waiting for those servers.
        self.sync()?;
        self.tend_lineage()?;
        self.apply_and_reply()?;
        self.compare_states()?;
        self.groups.leave_removed(&mut self.io);
        if !self.is_disk_full() {
            snapshot_io::begin_due(&mut self.groups, &mut self.io, &self.clock, &mut self.alarms);
        }
        self.observe();
        if self.send_heartbeat() {
            self.rebalance_leaders();
            self.record_members();
        }
        self.flush();
        tracing::advance(&mut self.io, &self.groups, &self.clock, &mut self.alarms);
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
            transport::Sender::Server(id) if self.is_current_peer(ServerId(id), received) => {
                for (group, body) in received.messages().filter(|(_, body)| !Lineage::is_claim(body)) {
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
        let is_stalled = ask == Ask::Status && self.reporter().stalled().is_some();
        if let Some(answer) = self.answer_as_outsider(id, &ask, address, now) {
            return self.replies.push(Reply::Client(address, id, Response { number, answer }));
        }
        let Some(Group { host, replica, .. }) = self.groups.get_mut(id) else {
            return self.io.endpoint.drop_frame();
        };
        let reply_to = ReplyTo::Client { address, number };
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
            Ask::Update(update) if !peer.may_operate() && host.machine().needs_operator(&update.value.0) => {
                Some(Answer::Forbidden)
            }
            Ask::Open { nonce } => {
                host.await_request(RequestId::Open { nonce }, reply_to, now);
                self.input_at(id, now, Input::Submit(Command::Open { nonce }));
                None
            }
            Ask::Update(update) => {
                let (session, sequence) = (update.session, update.sequence);
                host.await_request(RequestId::Update { session, sequence }, reply_to, now);
                self.input_at(id, now, Input::Submit(Command::Update(update)));
                None
            }
            Ask::Read(query) => {
                self.read(id, reply_to, query, now);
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
                    self.read(id, reply_to, query, now); // This server leads, or knows no leader.
                    None
                }
            },
            Ask::ReadStale(query) => Some(host.value(&query, replica)),
            Ask::Since(first) => Some(host.changes_since(first, replica)),
            Ask::Learnt(slot) => Some(Answer::Learnt(replica.history().committed_command(slot).cloned())),
            // As silent as when a sync blocks this thread, so that nobody counts on this server.
            Ask::Status if is_stalled => None,
            Ask::Status => self.status(id).map(|status| Answer::Status(Box::new(status))),
            Ask::Settings => self.settings_now().map(Answer::Settings),
            Ask::Transfer(to) => Some(self.on_transfer(id, to)),
            Ask::Members => self.members(id).map(Answer::Members),
            Ask::Change(change) => self.on_change(id, change, reply_to, now),
        };
        self.replies.extend(answer.map(|answer| Reply::Client(address, id, Response { number, answer })));
    }

    /// The answer to a request for a group of which this server is no member; none if its replica answers, or the group is unknown.
    fn answer_as_outsider(&self, id: u16, ask: &Ask, from: SocketAddr, now: LocalTime) -> Option<Answer> {
        if self.groups.serves(id) {
            return None;
        }
        let Some(epoch) = self.groups.directory().epoch(id) else {
            return self.groups.removed(id).map(Answer::Removed);
        };
        let (replica, leader) = (self.replica(id), self.survey.leader(id, &self.groups, now));
        let to = match (ask, replica) {
            // A client that asks without a replica here may know no member, and needs the redirect.
            (Ask::Members, _) if replica.is_some() || self.io.endpoint.is_server(from) => {
                let addresses = self.io.endpoint.addresses();
                let members =
                    membership::hearsay(self.groups.directory(), id, self.setup.server, leader, addresses);
                return members.map(|members| Answer::Members(Box::new(members)));
            }
            (Ask::Status | Ask::Settings | Ask::Learnt(_), Some(_)) => return None,
            (Ask::ReadStale(_) | Ask::Since(_), Some(_)) => Some(leader?),
            (_, Some(_)) => leader,
            (_, None) => leader.or_else(|| self.survey.in_turn(directory::members(epoch))),
        };
        // An arbitrary view: the target knows the real one.
        let leader = to.and_then(|to| self.io.endpoint.address(to));
        Some(Answer::Redirect { view: View::new(1, ServerId(0)), leader })
    }

    /// Like `input`, for one of several inputs that all arrived before `now` was read.
    fn input_at(&mut self, id: u16, now: LocalTime, input: Input<Payload>) {
        self.check_clock();
        let Some(group) = self.groups.get_mut(id) else { return self.io.endpoint.drop_frame() };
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
    fn read(&mut self, id: u16, reply_to: ReplyTo, query: Payload, now: LocalTime) {
        let Some(read) = self.groups.get_mut(id).map(|group| group.host.await_read(reply_to, query)) else {
            return;
        };
        self.input_at(id, now, Input::Read(read));
    }

    /// Whether a datagram really is from the current generation of this cluster's server `id`.
    fn is_current_peer(&mut self, id: ServerId, received: &Received) -> bool {
        let Some(address) = self.io.endpoint.address(id) else { return false };
        let (now, generation) = (self.clock.now(), Generation::of_number(received.generation));
        if received.from != address {
            self.telemetry.note_twin(id, received.from, now);
        }
        if id == self.setup.server || received.from != address {
            return false;
        }
        self.alarms.extend(self.peers.on_claims(id, received));
        !self.peers.lineage().is_foreign(id) && self.peers.hears(id, generation, now, &mut self.io.endpoint)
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
        if let Some(remote) = self.groups.remote_mut(group) {
            match message {
                PeerMessage::Request(_) | PeerMessage::Response(_) => {}
                // A replica that lags may ask anybody. Other protocol messages go only to members, and to servers that ask for them.
                PeerMessage::Protocol(Message::CatchUp { .. }) => return,
                PeerMessage::Protocol(_) => return remote.note_addressed(),
                _ => return,
            }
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
            PeerMessage::SnapshotAsk(ask) => {
                if let Some(group) = self.groups.get_mut(group) {
                    group.sending.on_request(from, ask, now);
                }
            }
            PeerMessage::SnapshotPiece(piece) => {
                if let Some(group) = self.groups.get_mut(group) {
                    group.fetching.on_piece(from, piece, now);
                }
            }
            PeerMessage::StateHash(report) => {
                if let Some(group) = self.groups.get_mut(group) {
                    group.host.digest().report(from, report);
                }
            }
            PeerMessage::Read { number, query } => {
                self.read(group, ReplyTo::Server(from, number), query, now);
            }
            PeerMessage::ReadAnswer { number, value } => {
                if let Some(group) = self.groups.get_mut(group) {
                    group.host.local_reads().on_answer(number, value.map(|value| value.0.to_vec()), now);
                }
            }
            PeerMessage::Request(request) => {
                if let Some(address) = self.io.endpoint.address(from) {
                    let peer = Peer::Server { id: from.0, generation: 0 };
                    self.on_request(group, (address, peer), request, now);
                }
            }
            PeerMessage::Response(response) => self.on_response(group, response, now),
            PeerMessage::Heartbeat(_)
            | PeerMessage::Settings { .. }
            | PeerMessage::LogExtent(_)
            | PeerMessage::Fenced(_) => {}
        }
    }

    /// Handles a peer's response to the survey, to a forwarded request, or to a follower's read.
    fn on_response(&mut self, id: u16, Response { number, answer }: Response, now: LocalTime) {
        match answer {
            Answer::Status(status) => {
                self.groups.directory_mut().note_committed(id, status.epoch, status.committed);
                self.survey.on_answer(id, number, *status, now);
            }
            Answer::Members(members) if self.groups.directory().epoch(id).is_some() => {
                self.groups.directory_mut().learn(id, &members.epoch, members.committed);
            }
            answer => {
                let reads = self.groups.get_mut(id).map(|group| group.host.follower_reads());
                if let Some((address, number)) = reads.and_then(|reads| reads.on_answer(number, &answer)) {
                    self.replies.push(Reply::Client(address, id, Response { number, answer }));
                } else if let Some(forwarder) = self.groups.used_forwarder(id) {
                    forwarder.on_response(Response { number, answer }, now);
                }
            }
        }
    }

    /// Picks up what has been done for snapshots in the background, and has the handlers drop some of the values that they cover.
    fn advance_snapshots(&mut self) -> Result<(), Stopped> {
        self.end_snapshot_writes()?;
        let Self { groups, io, setup, alarms, clock, .. } = self;
        snapshot_io::advance_transfers(groups, io, setup.datagram_bytes, alarms, clock.now())?;
        let policy = self.groups.snapshot_policy();
        let next = |group: &mut Group<S>| Some((group.id, group.next_install(policy)?));
        let install = self.groups.hosted_mut().find_map(next);
        if let Some((id, snapshot)) = install {
            self.input(id, Input::Install(snapshot));
        }
        Ok(())
    }

    fn end_snapshot_writes(&mut self) -> Result<(), Stopped> {
        while let Some(written) = self.io.journal.storage().end_snapshot()? {
            let noted = snapshot_io::on_written(&mut self.groups, &mut self.io, written, self.clock.now());
            self.alarms.extend(noted.err());
        }
        Ok(())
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
            Begun::HasRoom => self.resume_after_full_disk(),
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
        for group in self.groups.hosted_mut() {
            let begun = group.host.may_restore_from_bytes().then(|| self.clock.now());
            group.host.deliver_queued(&group.replica, now, &mut self.replies, self.io.recorder())?;
            if let Some(begun) = begun {
                self.alarms.extend(group.alarm_if_slow(
                    "restore",
                    "`loader` and `install`",
                    self.clock.now() - begun,
                ));
            }
            while let Some(state) = group.host.take_obsolete() {
                task::discard(self.io.journal.storage(), state);
            }
        }
        for reply in self.replies.drain(..) {
            match reply {
                Reply::Client(FORWARDER, group, response) => {
                    if let Some(forwarder) = self.groups.used_forwarder(group) {
                        forwarder.on_response(response, now);
                    }
                }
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
        [self.groups.next_due(), self.peers.next(), self.io.endpoint.next_due()].into_iter().flatten().min()
    }

    /// Gives the handlers their expired timers, and a leader's state machine the time.
    fn run_timers(&mut self) {
        if self.is_disk_full() {
            return;
        }
        let now = self.clock.now();
        snapshot_io::request_pieces(&mut self.groups, &mut self.io, now);
        for id in self.groups.hosted_ids() {
            while let Some(timer) = self.groups.get_mut(id).and_then(|group| group.timers.take_due(now)) {
                let _context = PanicContext::new(|| (id, timer));
                self.input(id, Input::Timeout(timer));
            }
            if let Some(group) = self.groups.get_mut(id).filter(|group| group.leads()) {
                group.host.pass_time(self.setup.server, now);
                if group.needs_a_slot() {
                    let nonce = self.io.rng().next_u64();
                    self.submit(id, Command::Open { nonce });
                }
            }
        }
    }

    /// Checks whether the local clock has gone back, before any decision relies on it.
    fn check_clock(&mut self) {
        let by = self.clock.went_back();
        if by > Span::ZERO {
            self.peers.doubt_all_clocks();
            self.telemetry.note(Event::ClockWentBack { by }, self.clock.now());
            self.input_suspect_clocks();
        }
    }

    /// Tells the handlers which servers' grants must not count towards a lease.
    fn input_suspect_clocks(&mut self) {
        let (doubted, now) = (self.peers.doubted(), self.clock.now());
        for group in self.groups.hosted_mut() {
            self.io.handle(group, Input::Doubt(doubted), now);
        }
    }

    fn is_disk_full(&self) -> bool {
        self.io.journal.full_until().is_some()
    }

    /// Resumes once the disk has space. Election timers restart as if the leader had just been heard.
    fn resume_after_full_disk(&mut self) {
        let now = self.clock.now();
        self.telemetry.note(Event::DiskHasRoom, now);
        for Group { id, replica, timers, .. } in self.groups.hosted_mut().filter(|group| !group.leads()) {
            let config = replica.config();
            let (after, spread) = (config.election_timeout, config.election_spread);
            let until = timers.arm(Timer::Election, now, after, spread, self.io.rng());
            if let Some(recorder) = self.io.recorder() {
                recorder.put_off(*id, Timer::Election, until);
            }
        }
    }
}

/// Local requests: those of the program that embeds the server, and of its front ends.
impl<C: Clock, D: Storage, N: Network, S: StateMachine> Server<C, D, N, S> {
    /// Proposes an update for the embedding program. Several may be in flight, and are applied in any order. `done` gets the
    /// result once the update is applied, here if this server is a member, which requires a reachable quorum. If the caller stops
    /// waiting, an update that is not yet in flight is dropped. The program must call [`Self::step`] afterwards.
    pub fn propose(&mut self, group: u16, value: Payload, done: Done<Applied>) {
        let serves = self.groups.serves(group);
        if let Some(group) = self.groups.get_mut(group).filter(|_| serves) {
            group.host.proposals().push(value, done);
        } else if let Some(forwarder) = self.groups.forwarder(group, &mut self.io) {
            forwarder.propose(value, done);
        } else if self.groups.removed(group).is_some() {
            let _ = done.send(Err(NodeError::Removed)); // The caller may have stopped waiting, here and below.
        }
    }

    /// Queries the state machine for the embedding program. `done` gets the leader's response. The program
    /// must call [`Self::step`] afterwards.
    pub fn query(&mut self, group: u16, query: Payload, done: Done<Vec<u8>>) {
        self.note_arrival();
        let serves = self.groups.serves(group);
        if let Some(group) = self.groups.get_mut(group).filter(|_| serves) {
            group.host.local_reads().push(query, done);
        } else if let Some(forwarder) = self.groups.forwarder(group, &mut self.io) {
            forwarder.query(query, done);
        } else if self.groups.removed(group).is_some() {
            let _ = done.send(Err(NodeError::Removed));
        }
    }

    /// Gives the handlers the updates that [`Self::propose`] has queued, and those that are due for a retry.
    fn submit_local_updates(&mut self) {
        if self.is_disk_full() {
            return;
        }
        let now = self.clock.now();
        for id in self.groups.hosted_ids() {
            while let Some(command) =
                self.groups.get_mut(id).and_then(|group| group.host.proposals().take(now))
            {
                self.submit(id, command);
            }
        }
    }

    /// Dispatches the reads that [`Self::query`] has queued: to the handlers if this server leads, else to the presumed leader, whose
    /// handlers decide whether it may answer.
    fn submit_local_reads(&mut self) {
        let now = self.clock.now();
        for id in self.groups.hosted_ids() {
            let leads = self.leads(id);
            let hint = self.replica(id).and_then(Replica::leader_hint);
            let leader = match hint {
                _ if leads => Leader::Here,
                Some(_) => Leader::There,
                None => Leader::Unknown,
            };
            while let Some((number, query)) =
                self.groups.get_mut(id).and_then(|group| group.host.local_reads().take(leader, now))
            {
                match hint.filter(|_| !leads) {
                    Some(to) => self.io.endpoint.send(to, id, &PeerMessage::Read { number, query }),
                    None => self.read(id, ReplyTo::Local(number), query, now),
                }
            }
        }
    }

    /// Sends the forwarders' requests: to a group's members or, while none of them is known to lead, to any server.
    fn forward(&mut self) {
        let (now, me) = (self.clock.now(), self.setup.server);
        for id in self.groups.forwarded_ids() {
            let (endpoint, leader) = (&self.io.endpoint, self.survey.leader(id, &self.groups, now));
            let is_asked = |server| leader.is_none() || self.groups.directory().is_member(id, server);
            let servers = endpoint.addresses().iter().filter(|(server, _)| is_asked(**server));
            let servers = servers.map(|(_, &address)| address).collect();
            let (leader, own) = (leader.and_then(|leader| endpoint.address(leader)), endpoint.address(me));
            let Some(forwarder) = self.groups.used_forwarder(id) else { continue };
            forwarder.set_servers(servers, leader, now);
            for (to, request) in forwarder.poll(now) {
                if Some(to) == own || self.leads(id) {
                    // This server may have become a member, and even the leader, since the request began.
                    self.note_arrival();
                    self.on_request(
                        id,
                        (FORWARDER, Peer::Server { id: me.0, generation: 0 }),
                        request,
                        self.clock.now(),
                    );
                } else {
                    self.io.endpoint.ask(to, id, request);
                }
            }
        }
    }
}

/// Starting: the server, then each of its groups.
impl<C: Clock, D: Storage, N: Network, S: StateMachine> Server<C, D, N, S> {
    /// A server without groups. The socket must use the setup's origin.
    pub fn new(setup: Setup, clock: C, storage: D, socket: Socket<N>, mut rng: Rng) -> Self {
        let clock = Steady::new(clock);
        let now = clock.now();
        let own = OwnStart::new(setup.generation, setup.log_position, rng.next_u64(), now);
        let lineage = storage.lineage().map_or_else(Lineage::default, Lineage::kept);
        let endpoint = Endpoint::new(setup.server, &setup.addresses, socket);
        let servers = (0..).map(ServerId).zip(&setup.addresses).map(|(server, _)| server).collect();
        Self {
            clock,
            io: Io::new(storage, endpoint, rng),
            received: Received::default(),
            peers: Peers::new(setup.server, servers, own, lineage),
            groups: GroupTable::new(setup.server),
            survey: Survey::default(),
            contacted: ServerSet::EMPTY,
            recording: None,
            replies: Vec::new(),
            unresolved: Vec::new(),
            telemetry: Telemetry::new(now),
            alarms: Vec::new(),
            setup,
        }
    }

    /// Overrides the default snapshot policy.
    #[must_use]
    pub fn with_snapshots(mut self, policy: SnapshotPolicy) -> Self {
        self.groups.set_snapshot_policy(policy);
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
        let records = records.into_iter().collect();
        self.start_group(GroupStart { id, config, foundation: None, records, machine })?;
        let settings = self.groups.mark_configured();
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
        self.start_group(GroupStart { id, config, foundation: Some(foundation), records, machine })
    }

    fn start_group(&mut self, start: GroupStart<'_, S>) -> Result<(), GroupError> {
        // Sent first: peers may ignore all other messages until they have it.
        self.send_log_extent();
        if let Some((epoch, tombstone)) = checkpoint::find_tombstone(&start.records, self.setup.server)
            && self.groups.first().is_some()
        {
            self.groups.note_left(start.id, epoch, tombstone.clone());
            self.follow_members();
            return Ok(());
        }
        let (progress, now) = (self.groups.total_progress(), self.clock.now());
        self.groups.host(start.run(
            &self.setup,
            &mut self.io,
            &mut self.peers,
            &mut self.alarms,
            progress,
            now,
        )?);
        self.apply_and_reply()?;
        Ok(())
    }

    /// The next group founded by a state machine that this server must start: it is a member, or was one, so that its disk
    /// `has_records` of the group.
    pub fn next_founded(&mut self, has_records: impl Fn(u16) -> bool) -> Option<(u16, Foundation)> {
        self.groups.next_to_start(has_records)
    }

    /// The number of groups, including removed ones and those hosted only on other servers.
    pub fn groups(&self) -> usize {
        self.groups.count()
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
        let successor = self.roster(id).and_then(|roster| match to {
            Some(to) => roster.is_live_voter(to).then_some(to),
            None => roster.successor(),
        });
        match successor {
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
        self.roster(group)?.successor()
    }

    /// Prepares to stop: gives up leadership and notifies the peers, so that they do not treat its silence as a fault.
    pub fn say_farewell(&mut self) {
        self.resign();
        let Some(group) = self.groups.first().map(|group| group.id) else { return };
        if let Some(status) = self.status(group) {
            let (status, now) = (Status { role: Standing::Stopped, ..status }, self.clock.now());
            self.peers.send_last_heartbeat(group, &status, now, &mut self.io.endpoint);
            self.flush();
        }
    }

    /// Gives up leading, so that another server can take over at once.
    fn resign(&mut self) {
        for id in self.groups.hosted_ids() {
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
        if self.groups.hosted().len() < 2 {
            return;
        }
        let now = self.clock.now();
        for id in self.groups.hosted_ids() {
            let home = self.roster(id).and_then(|roster| roster.waiting_home());
            if self.groups.get_mut(id).is_some_and(|group| group.may_go_home(home.is_some(), now))
                && let Some(home) = home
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
        self.groups.get(group).is_some_and(Group::leads)
    }
}

/// The other servers: members, addresses, settings and state hashes.
impl<C: Clock, D: Storage, N: Network, S: StateMachine> Server<C, D, N, S> {
    /// Handles a client's request for a membership change.
    fn on_change(&mut self, id: u16, change: Change, reply_to: ReplyTo, now: LocalTime) -> Option<Answer> {
        if !self.leads(id) {
            return Some(self.redirect(id));
        }
        let request = RequestId::Change { nonce: change.nonce };
        if let Err(refusal) = self.change_members(id, change) {
            return Some(Answer::Refused(refusal));
        }
        self.groups.get_mut(id)?.host.await_request(request, reply_to, now);
        None
    }

    /// Proposes a membership change for a group that this server leads. Only the leader knows which members are up.
    ///
    /// # Errors
    /// The reason for refusing. Nothing was changed.
    pub fn change_members(&mut self, group: u16, change: Change) -> Result<(), Refusal> {
        let Some(roster) = self.roster(group).filter(|roster| roster.members().are_leaders()) else {
            return Ok(());
        };
        let change = roster.check(change)?;
        self.submit(group, Command::Change(Box::new(change)));
        Ok(())
    }

    /// A group's members, as known to this server.
    pub fn members(&self, group: u16) -> Option<Box<Members>> {
        Some(Box::new(self.roster(group)?.members()))
    }

    /// The latest epoch of a group that this server knows, hosted here or not; none if the group is unknown or removed.
    pub fn members_of(&self, group: u16) -> Option<&Epoch> {
        self.groups.directory().epoch(group)
    }

    /// The members of all groups, as known to this server.
    pub fn all_members(&self) -> ServerSet {
        self.groups.directory().servers()
    }

    /// Whether this server was removed, and no group needs it any more.
    pub fn may_be_switched_off(&self) -> bool {
        self.survey.is_unneeded()
    }

    fn roster(&self, group: u16) -> Option<Roster<'_, S>> {
        let (addresses, now) = (self.io.endpoint.addresses(), self.clock.now());
        Some(Roster { group: self.groups.get(group)?, peers: &self.peers, addresses, now })
    }

    /// Applies membership changes. A new member's address and keys come from the change, unless this server's configuration file
    /// lists that member.
    fn follow_members(&mut self) {
        let news = self.groups.follow_members(&mut self.io);
        if news.is_empty() {
            return;
        }
        let in_file = self.setup.addresses.len();
        for id in news {
            let joined = membership::new_contacts(self.groups.directory(), id, self.contacted);
            for (server, Contact { address, keys }) in joined {
                if usize::from(server.0) < in_file {
                    continue;
                }
                self.contacted.insert(server);
                self.io.endpoint.set_keys(server, keys);
                match address.ip() {
                    Some(address) => self.set_address(server, address),
                    None => self.unresolved.push((server, address)),
                }
            }
        }
        self.peers.set_members(self.all_members());
    }

    /// Has the directory's state machine record a change of another group's members, if this server leads it. One at a time.
    fn record_members(&mut self) {
        if self.recording.as_mut().is_some_and(|result| result.try_recv() == Err(TryRecvError::Empty)) {
            return;
        }
        self.recording = self.groups.unrecorded().map(|(group, update)| {
            let (done, result) = oneshot::channel();
            self.propose(group, update.into(), done);
            result
        });
    }

    /// Sets a peer's address.
    pub fn set_address(&mut self, server: ServerId, address: SocketAddr) {
        self.io.endpoint.set_address(server, address);
        self.peers.admit(server);
        if let Some(address) = self.io.endpoint.address(server) {
            self.groups.set_address(server, address);
        }
    }

    /// Takes the newly joined servers that have host names. The caller resolves them and calls [`Self::set_address`].
    pub fn take_named(&mut self) -> Vec<(ServerId, Address)> {
        std::mem::take(&mut self.unresolved)
    }

    fn on_heartbeat(&mut self, from: ServerId, heartbeat: Heartbeat) {
        let now = self.clock.now();
        let bound_ppm = self.groups.hosted().map(|group| group.replica.config().drift_ppm).min();
        if let Some(found) = self.peers.on_heartbeat(from, heartbeat, bound_ppm, now) {
            self.telemetry.note(found, now);
            self.input_suspect_clocks();
        }
        if let Some((status, at)) = self.peers.mutual_status(from) {
            self.survey.on_heartbeat(status, at);
        }
    }

    /// Whether a server has not been heard from recently. Always false for this server.
    #[must_use]
    pub fn is_silent(&self, server: ServerId) -> bool {
        self.peers.is_silent(server, self.clock.now())
    }

    /// The settings that all servers share, with the first group's current membership.
    fn settings_now(&self) -> Option<Settings> {
        let Membership { voters, phase1_quorum, phase2_quorum, .. } =
            self.groups.first()?.replica.epoch().membership;
        Some(Settings { servers: voters.len(), phase1_quorum, phase2_quorum, ..self.peers.settings()? })
    }

    /// Stores the cluster's lineage once it is known. Fails if this server turns out to be of another cluster.
    fn tend_lineage(&mut self) -> Result<(), StorageError> {
        let Some(Group { replica, .. }) = self.groups.first() else { return Ok(()) };
        if let Some(lineage) = self.peers.lineage().find(replica) {
            match self.io.journal.storage().note_lineage(lineage) {
                // Without room it is found again at the next start.
                Ok(()) | Err(StorageError::Full(_)) => self.peers.set_lineage(lineage, &mut self.io.endpoint),
                Err(error) => return Err(error),
            }
        }
        self.peers.lineage().check(replica)
    }

    /// Sends the log's extent to the peers, when due.
    fn send_log_extent(&mut self) {
        let durable = self.io.journal.counts().durable;
        self.peers.tell_extent(durable, self.clock.now(), &mut self.io.endpoint);
    }

    /// Sends any new state hash to the peers, and checks the hashes that they sent.
    fn compare_states(&mut self) -> Result<(), Diverged> {
        for &mut Group { id, ref mut host, ref replica, .. } in self.groups.hosted_mut() {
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
}

/// Status and telemetry.
impl<C: Clock, D: Storage, N: Network, S: StateMachine> Server<C, D, N, S> {
    /// This server's status in a group.
    pub fn status(&self, group: u16) -> Option<Status> {
        self.reporter().status(group)
    }

    /// This server's status, counters and knowledge of its peers; none if it has no group.
    pub fn report(&self) -> Option<Report> {
        self.reporter().report(&self.telemetry)
    }

    fn reporter(&self) -> Reporter<'_, D, N, S> {
        let Self { setup, io, peers, groups, survey, .. } = self;
        Reporter { setup, io, peers, groups, survey, now: self.clock.now() }
    }

    /// Records this step's changes in the telemetry.
    fn observe(&mut self) {
        let Some(group) = self.groups.first() else { return };
        let (now, recovery) = (self.clock.now(), report::recovery(&self.groups));
        self.telemetry.note_recovery(recovery, now);
        self.telemetry.note_replica(&group.replica, now);
        self.survey.review_need(self.setup.server, &self.groups);
        self.telemetry.note_need(self.survey.is_unneeded(), now);
        if self.peers.has_heartbeats() {
            let committed = group.replica.history().committed();
            self.telemetry.note_lag(self.peers.furthest_committed(), committed, now);
        }
        if self.telemetry.looks_for_overflow(now) {
            self.io.endpoint.look_for_overflow();
        }
        self.telemetry.note_drops(self.io.endpoint.drops(), now);
    }

    /// Sends this server's status to its peers and asks for theirs, when due. Returns whether it did.
    fn send_heartbeat(&mut self) -> bool {
        let Some(id) = self.groups.first().map(|group| group.id) else { return false };
        let now = self.clock.now();
        let Some(changes) = self.peers.begin_heartbeat(now) else { return false };
        let Some(status) = self.status(id) else { return false };
        // Peers have no reason to contact a removed server.
        if self.all_members().contains(self.setup.server) || status.role != Standing::Removed {
            changes.into_iter().for_each(|change| self.telemetry.note(change, now));
        }
        let stalled = self.reporter().stalled();
        if stalled.is_none() {
            self.peers.send_heartbeat(id, &status, now, &mut self.io.endpoint);
        }
        self.survey.poll(&self.groups, &mut self.io.endpoint, now);
        self.telemetry.note_verdict(verdict(&status, &self.reporter().groups(), stalled), now);
        self.telemetry.note_work(status.counters.applied, report::update_latency(&self.groups), now);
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
        self.groups.get(group).map(|group| &group.replica)
    }

    /// A group's state machine.
    pub fn machine(&self, group: u16) -> Option<&S> {
        self.groups.get(group).map(|group| group.host.machine())
    }

    /// The command that this server knows to be chosen for a slot.
    pub fn learnt(&self, group: u16, slot: Slot) -> Option<Command<Payload>> {
        self.replica(group)?.history().committed_command(slot).cloned()
    }

    /// Whether every group's state is complete: none is still repairing a damaged disk or recovering from a lost one.
    pub fn has_state(&self) -> bool {
        let mut replicas = self.groups.hosted().map(|group| &group.replica);
        replicas.all(|replica| replica.repairing().is_none() && replica.recovering().is_none())
    }

    /// Whether the group is waiting for a fetched snapshot to be written to disk.
    #[doc(hidden)]
    pub fn waits_for_fetched(&self, group: u16) -> bool {
        self.groups.get(group).is_some_and(|group| group.snapshots.is_keeping_fetched())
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
