//! A group hosted on other servers. Clients are redirected to them. The embedding program's requests are forwarded like a
//! client's: several at once, each in a session, and retried until they are answered.
//!
//! A server that has left a group keeps one record of it, a *tombstone*. It must never act as a member again, because it has
//! forgotten its promises. A removed group has been left by all servers, and requests for it get a response that says so.

use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;

use spec::{LocalTime, Record, ServerId, ServerSet, Slot, View};

use crate::host::{Applied, Done, NodeError};
use crate::payload::Payload;
use crate::rng::Rng;
use crate::session::{Operation, Outcome, Session};
use crate::wire::{Answer, Request, Response};

/// Maximum requests in flight.
const SESSIONS_MAX: usize = 64;
/// Maximum requests waiting for a session.
const WAITING_MAX: usize = 10_000;
/// The total progress of all groups after which the tombstone is logged again, in thousandths of a snapshot interval.
const LOGGED_EVERY: u64 = 1000;

#[derive(Debug)]
pub(super) struct RemoteGroup {
    members: ServerSet,
    /// The members' known addresses.
    addresses: Vec<SocketAddr>,
    /// All servers' addresses: the membership may have changed, and any server knows some members.
    servers: Vec<SocketAddr>,
    /// The record that the log must keep, if this server was a member.
    tombstone: Option<Record<Payload>>,
    /// Total progress of all groups when the tombstone was last logged.
    logged_at: u64,
    /// Round-robin index for redirects.
    next: usize,
    /// Whether the group has addressed this server as a member.
    is_addressed: bool,
    /// If the group is removed: the last slot that changed anything.
    removed: Option<Slot>,
    rng: Rng,
    lanes: Vec<Lane>,
    waiting: VecDeque<LocalRequest>,
}

/// A session and its request in flight.
#[derive(Debug)]
struct Lane {
    session: Session,
    responder: Option<Responder>,
}

/// A request from the embedding program.
#[derive(Debug)]
struct LocalRequest(Operation, Responder);

/// The channel for a request's response.
#[derive(Debug)]
enum Responder {
    Update(Done<Applied>),
    Query(Done<Vec<u8>>),
}

impl Responder {
    fn is_closed(&self) -> bool {
        match self {
            Self::Update(done) => done.is_closed(),
            Self::Query(done) => done.is_closed(),
        }
    }

    /// Sends the result. The caller may have stopped waiting.
    fn end(self, ended: Result<Outcome, NodeError>) {
        match (self, ended) {
            (responder, Ok(Outcome::Removed(_))) => responder.end(Err(NodeError::Removed)),
            (Self::Update(done), Ok(Outcome::Applied { slot, result })) => {
                let _ = done.send(Ok((slot, result.0.to_vec())));
            }
            (Self::Update(done), ended) => {
                let _ = done.send(Err(ended.err().unwrap_or(NodeError::OutcomeUnknown)));
            }
            (Self::Query(done), Ok(Outcome::Value { value, .. })) => {
                let _ = done.send(Ok(value.0.to_vec()));
            }
            (Self::Query(done), ended) => {
                let _ = done.send(Err(ended.err().unwrap_or(NodeError::Busy)));
            }
        }
    }
}

impl RemoteGroup {
    /// A group hosted on `members`.
    pub(super) fn new(members: ServerSet, all: &BTreeMap<ServerId, SocketAddr>, rng: Rng) -> Self {
        let mut group = Self {
            members,
            addresses: Vec::new(),
            servers: Vec::new(),
            tombstone: None,
            logged_at: 0,
            next: 0,
            is_addressed: false,
            removed: None,
            rng,
            lanes: Vec::new(),
            waiting: VecDeque::new(),
        };
        group.set_addresses(all, LocalTime(0));
        group
    }

    /// Sets the tombstone that the log must keep.
    #[must_use]
    pub(super) fn with_tombstone(self, tombstone: Record<Payload>) -> Self {
        Self { tombstone: Some(tombstone), ..self }
    }

    /// Marks the group as removed. Requests in flight learn this from the server that they are sent to.
    pub(super) fn remove(&mut self, last: Slot) {
        self.removed = Some(last);
    }

    /// The tombstone, if it is due to be logged again at total progress `all`: the log starts at the oldest record still needed.
    pub(super) fn log_again(&mut self, all: u64) -> Option<&Record<Payload>> {
        if all < self.logged_at.saturating_add(LOGGED_EVERY) {
            return None;
        }
        self.logged_at = all;
        self.tombstone.as_ref()
    }

    pub(super) fn set_addresses(&mut self, all: &BTreeMap<ServerId, SocketAddr>, now: LocalTime) {
        let members = all.iter().filter(|(server, _)| self.members.contains(**server));
        self.addresses = members.map(|(_, &address)| address).collect();
        self.servers = all.values().copied().collect();
        if !self.servers.is_empty() {
            self.lanes.iter_mut().for_each(|lane| lane.session.set_servers(self.servers.clone(), now));
        }
    }

    /// Notes that a peer addressed this server as a member. Ignored after a removal: the message or its sender is out of date.
    pub(super) fn note_addressed(&mut self) {
        self.is_addressed = self.tombstone.is_none() && self.removed.is_none();
    }

    /// Whether this server should host the group too.
    pub(super) fn is_addressed(&self) -> bool {
        self.is_addressed
    }

    /// The response to a client that asks here for this group.
    pub(super) fn redirect(&mut self) -> Answer {
        if let Some(last) = self.removed {
            return Answer::Removed(last);
        }
        self.next = (self.next + 1) % self.addresses.len().max(1);
        let leader = self.addresses.get(self.next).copied();
        // An arbitrary view: the target knows the real one.
        Answer::Redirect { view: View::new(1, ServerId(0)), leader }
    }

    /// Queues an update from the embedding program.
    pub(super) fn propose(&mut self, update: Payload, done: Done<Applied>) {
        self.enqueue(LocalRequest(Operation::Propose(update), Responder::Update(done)));
    }

    /// Queues a query from the embedding program.
    pub(super) fn query(&mut self, query: Payload, done: Done<Vec<u8>>) {
        self.enqueue(LocalRequest(Operation::Read(query), Responder::Query(done)));
    }

    fn enqueue(&mut self, request: LocalRequest) {
        if self.removed.is_some() {
            request.1.end(Err(NodeError::Removed));
        } else if self.waiting.len() < WAITING_MAX {
            self.waiting.push_back(request);
        } else {
            request.1.end(Err(NodeError::Busy));
        }
    }

    /// When the next send is due.
    pub(super) fn next_send(&self) -> Option<LocalTime> {
        let is_free =
            self.lanes.len() < SESSIONS_MAX || self.lanes.iter().any(|lane| lane.responder.is_none());
        let begins = is_free && !self.waiting.is_empty() && !self.servers.is_empty();
        let sends = self.lanes.iter().filter_map(|lane| lane.session.next_send());
        sends.chain(begins.then_some(LocalTime(i64::MIN))).min()
    }

    /// The requests to send at `now`, with their destinations.
    pub(super) fn poll(&mut self, now: LocalTime) -> Vec<(SocketAddr, Request)> {
        for Lane { session, responder } in &mut self.lanes {
            // An update in flight may be applied even if its caller has gone.
            if session.unsettled().is_none() && responder.as_ref().is_some_and(Responder::is_closed) {
                session.give_up();
                *responder = None;
            }
        }
        while !self.servers.is_empty()
            && !self.waiting.is_empty()
            && let Some(place) = self.free_lane()
            && let Some(LocalRequest(operation, responder)) = self.waiting.pop_front()
        {
            let lane = &mut self.lanes[place];
            lane.session.begin(operation, now);
            lane.responder = Some(responder);
        }
        self.lanes.iter_mut().filter_map(|lane| lane.session.poll(now)).collect()
    }

    fn free_lane(&mut self) -> Option<usize> {
        let free = self.lanes.iter().position(|lane| lane.responder.is_none());
        free.or_else(|| {
            let place = self.lanes.len();
            (place < SESSIONS_MAX).then(|| {
                let rng = Rng::seeded(self.rng.next_u64());
                let mut session = Session::new(self.servers.clone(), rng).at_place(place);
                self.addresses.first().into_iter().for_each(|&member| session.prefer(member));
                self.lanes.push(Lane { session, responder: None });
                place
            })
        })
    }

    /// Handles a response from one of the group's servers.
    pub(super) fn on_response(&mut self, response: Response, now: LocalTime) {
        let Some(lane) = self.lanes.get_mut(Session::place_of(response.number)) else { return };
        if let Some(outcome) = lane.session.on_response(response, now)
            && let Some(responder) = lane.responder.take()
        {
            responder.end(Ok(outcome));
        }
    }
}

#[cfg(test)]
mod tests {
    use spec::SessionId;
    use tokio::sync::oneshot;

    use super::*;
    use crate::wire::Ask;

    const NOW: LocalTime = LocalTime(0);

    fn address(server: u8) -> SocketAddr {
        ([10, 0, 0, server], 1).into()
    }

    /// A group hosted on servers 1 and 2 of four, as seen by server 0.
    fn group() -> RemoteGroup {
        let all = (1..4).map(|server| (ServerId(server), address(server))).collect();
        RemoteGroup::new([ServerId(1), ServerId(2)].into_iter().collect(), &all, Rng::seeded(1))
    }

    #[test]
    fn clients_are_sent_to_every_server_that_has_the_group_and_to_no_other() {
        let mut group = group();
        let mut sent = || match group.redirect() {
            Answer::Redirect { leader, .. } => leader,
            answer => panic!("{answer:?}"),
        };
        let sent = [sent(), sent()];
        assert!([1, 2].iter().all(|&server| sent.contains(&Some(address(server)))), "{sent:?}");
    }

    #[test]
    fn the_program_is_answered_as_a_client_is() {
        let mut group = group();
        assert_eq!(group.next_send(), None);
        let ((update, mut applied), (query, mut value)) = (oneshot::channel(), oneshot::channel());
        group.propose("u".into(), update);
        group.query("q".into(), query);
        assert!(group.next_send().is_some());
        let [(_, open), (_, read)] = &group.poll(NOW)[..] else { panic!("two requests") };
        assert!(matches!((&open.ask, &read.ask), (Ask::Open { .. }, Ask::Read(_))));
        let (slot, as_of) = (Slot(9), Slot(9));
        let answer = |number, answer| Response { number, answer };
        group.on_response(answer(read.number, Answer::Value { value: "1".into(), as_of }), NOW);
        group.on_response(answer(open.number, Answer::Opened(SessionId(Slot(7)))), NOW);
        let [(_, update)] = &group.poll(NOW)[..] else { panic!("one request") };
        group.on_response(answer(update.number, Answer::Applied { slot, result: "2".into() }), NOW);
        assert_eq!(value.try_recv().unwrap(), Ok(b"1".to_vec()));
        assert_eq!(applied.try_recv().unwrap(), Ok((slot, b"2".to_vec())));
        assert_eq!(group.next_send(), None);
    }
}
