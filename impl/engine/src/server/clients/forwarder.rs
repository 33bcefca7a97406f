//! Forwards the embedding program's requests to a group of which this server is no member. They travel like a client's: several at
//! once, each in a session, and retried until they are answered.

use std::collections::VecDeque;
use std::net::SocketAddr;

use leasehold_transport::{Network, PacedSocket};
use spec::{LocalTime, SessionId};

use crate::handlers::payload::Payload;
use crate::host::backlog::WAITING_BYTES_MAX;
use crate::host::callers::Callers;
use crate::host::{Done, NodeError};
use crate::support::rng::Rng;
use crate::wire::client_message::{Request, Response};
use crate::wire::failure::Failure;
use crate::wire::session::{Operation, Outcome, Session};

/// Maximum requests in flight.
const SESSIONS_MAX: usize = 64;
/// Maximum requests waiting for a session.
const WAITING_MAX: usize = 10_000;

#[derive(Debug)]
pub(crate) struct Forwarder {
    /// The servers to ask.
    servers: Vec<SocketAddr>,
    /// The server to ask first.
    leader: Option<SocketAddr>,
    rng: Rng,
    lanes: Vec<Lane>,
    waiting: VecDeque<LocalRequest>,
    waiting_bytes: usize,
    /// Updates that the local replica had in flight, each with its session and sequence number.
    adopted: Vec<((SessionId, u64), LocalRequest)>,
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

impl LocalRequest {
    fn bytes(&self) -> usize {
        if let Operation::Propose(bytes) | Operation::Read(bytes) = &self.0 { bytes.0.len() } else { 0 }
    }
}

/// The channel for a request's response.
#[derive(Debug)]
enum Responder {
    Update(Callers),
    Query(Done<Vec<u8>>),
}

impl Responder {
    fn is_closed(&self) -> bool {
        match self {
            Self::Update(callers) => callers.are_gone(),
            Self::Query(done) => done.is_closed(),
        }
    }

    /// Sends the result. The caller may have stopped waiting.
    fn end(self, ended: Result<Outcome, NodeError>) {
        match (self, ended) {
            (responder, Ok(Outcome::Removed(_))) => responder.end(Err(NodeError::Removed)),
            (Self::Update(callers), Ok(Outcome::Applied { slot, result })) => {
                callers.end(Ok((slot, &result.0)));
            }
            (Self::Update(callers), ended) => {
                callers.end(Err(ended.err().unwrap_or(NodeError::OutcomeUnknown)));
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

impl Forwarder {
    pub(crate) fn new(rng: Rng) -> Self {
        let (servers, lanes, waiting, adopted) = Default::default();
        Self { servers, leader: None, rng, lanes, waiting, waiting_bytes: 0, adopted }
    }

    /// Whether it holds any request.
    pub(crate) fn is_busy(&self) -> bool {
        !self.waiting.is_empty()
            || !self.adopted.is_empty()
            || self.lanes.iter().any(|lane| lane.responder.is_some())
    }

    /// Sets the servers to ask, unless there are none.
    pub(crate) fn set_servers(
        &mut self,
        servers: Vec<SocketAddr>,
        leader: Option<SocketAddr>,
        now: LocalTime,
    ) {
        self.leader = leader;
        if !servers.is_empty() && servers != self.servers {
            self.lanes.iter_mut().for_each(|lane| lane.session.set_servers(servers.clone(), now));
            self.servers = servers;
        }
    }

    /// Takes over an update that may have been sent. It keeps its session and sequence number, so it is applied at most once.
    pub(crate) fn adopt(&mut self, place: (SessionId, u64), update: Payload, callers: Callers) {
        self.adopted.push((place, LocalRequest(Operation::Propose(update), Responder::Update(callers))));
    }

    /// Ends all requests, because the group is removed.
    pub(crate) fn close(self) {
        for Lane { session, responder } in self.lanes {
            let error = session.unsettled().map_or(NodeError::Removed, |_| NodeError::OutcomeUnknown);
            responder.into_iter().for_each(|responder| responder.end(Err(error)));
        }
        self.adopted.into_iter().for_each(|(_, request)| request.1.end(Err(NodeError::OutcomeUnknown)));
        self.waiting.into_iter().for_each(|request| request.1.end(Err(NodeError::Removed)));
    }

    /// Queues an update from the embedding program.
    pub(crate) fn propose(&mut self, update: Payload, callers: Callers) {
        self.enqueue(LocalRequest(Operation::Propose(update), Responder::Update(callers)));
    }

    /// Queues a query from the embedding program.
    pub(crate) fn query(&mut self, query: Payload, done: Done<Vec<u8>>) {
        self.enqueue(LocalRequest(Operation::Read(query), Responder::Query(done)));
    }

    fn enqueue(&mut self, request: LocalRequest) {
        self.drop_abandoned();
        if self.waiting.len() < WAITING_MAX && self.waiting_bytes < WAITING_BYTES_MAX {
            self.waiting_bytes += request.bytes();
            self.waiting.push_back(request);
        } else {
            request.1.end(Err(NodeError::Busy));
        }
    }

    fn dequeue(&mut self) -> Option<LocalRequest> {
        self.waiting.pop_front().inspect(|request| self.waiting_bytes -= request.bytes())
    }

    /// Drops the oldest requests if they were never sent, and nobody waits for them.
    fn drop_abandoned(&mut self) {
        while self.waiting.front().is_some_and(|request| request.1.is_closed()) {
            self.dequeue();
        }
    }

    /// When the next send is due.
    pub(crate) fn next_send(&self) -> Option<LocalTime> {
        let is_free =
            self.lanes.len() < SESSIONS_MAX || self.lanes.iter().any(|lane| lane.responder.is_none());
        let begins =
            (is_free && !self.waiting.is_empty() || !self.adopted.is_empty()) && !self.servers.is_empty();
        let sends = self.lanes.iter().filter_map(|lane| lane.session.next_send());
        sends.chain(begins.then_some(LocalTime(i64::MIN))).min()
    }

    /// Lets requests wait for as long as their paths need.
    pub(crate) fn follow_paths(
        &mut self,
        group: u16,
        socket: &mut PacedSocket<impl Network>,
        now: LocalTime,
    ) {
        self.lanes.iter_mut().for_each(|lane| lane.session.follow_path(group, socket, now));
    }

    /// The requests to send at `now`, with their destinations.
    pub(crate) fn poll(&mut self, now: LocalTime) -> Vec<(SocketAddr, Request)> {
        for Lane { session, responder } in &mut self.lanes {
            // An update in flight may be applied even if its caller has gone.
            if session.unsettled().is_none() && responder.as_ref().is_some_and(Responder::is_closed) {
                session.give_up();
                *responder = None;
            }
        }
        if !self.servers.is_empty() {
            self.begin_waiting(now);
        }
        self.lanes.iter_mut().filter_map(|lane| lane.session.poll(now)).collect()
    }

    fn begin_waiting(&mut self, now: LocalTime) {
        while let Some(((session, sequence), LocalRequest(operation, responder))) = self.adopted.pop() {
            let place = self.add_lane();
            self.lanes[place].session.resume(session, sequence, operation, now);
            self.lanes[place].responder = Some(responder);
        }
        self.drop_abandoned();
        while !self.waiting.is_empty()
            && let Some(place) = self.free_lane()
            && let Some(LocalRequest(operation, responder)) = self.dequeue()
        {
            let lane = &mut self.lanes[place];
            lane.session.begin(operation, now);
            lane.responder = Some(responder);
            self.drop_abandoned();
        }
    }

    fn free_lane(&mut self) -> Option<usize> {
        let free = self.lanes.iter().position(|lane| lane.responder.is_none());
        free.or_else(|| (self.lanes.len() < SESSIONS_MAX).then(|| self.add_lane()))
    }

    fn add_lane(&mut self) -> usize {
        let (place, rng) = (self.lanes.len(), Rng::seeded(self.rng.next_u64()));
        let mut session = Session::new(self.servers.clone(), rng).at_place(place);
        self.leader.into_iter().for_each(|leader| session.prefer(leader));
        self.lanes.push(Lane { session, responder: None });
        place
    }

    pub(crate) fn on_failure(&mut self, number: u64, failure: Failure) {
        let Some(lane) = self.lanes.get_mut(Session::place_of(number)) else { return };
        if let Some(is_update) = lane.session.fail(number)
            && let Some(responder) = lane.responder.take()
        {
            responder.end(Err(if is_update { NodeError::Update(failure) } else { NodeError::Read(failure) }));
        }
    }

    /// Handles a response from one of the group's servers.
    pub(crate) fn on_response(&mut self, response: Response, now: LocalTime) {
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
    use std::assert_matches;

    use spec::{Slot, Update};
    use tokio::sync::oneshot;

    use super::*;
    use crate::wire::client_message::{Answer, RequestKind};

    const NOW: LocalTime = LocalTime(0);

    fn address(server: u8) -> SocketAddr {
        ([10, 0, 0, server], 1).into()
    }

    /// For a group on servers 1 and 2, which the latter leads.
    fn group() -> Forwarder {
        let mut group = Forwarder::new(Rng::seeded(1));
        group.set_servers(vec![address(1), address(2)], Some(address(2)), NOW);
        group
    }

    #[test]
    fn an_adopted_update_goes_to_the_leader_in_its_old_place_and_an_abandoned_one_nowhere() {
        let (mut group, (done, _applied), session) = (group(), oneshot::channel(), SessionId(Slot(7)));
        group.adopt((session, 4), "u".into(), done.into());
        group.propose("abandoned".into(), oneshot::channel().0.into());
        let [(to, request)] = &group.poll(NOW)[..] else { panic!("one request") };
        let update = RequestKind::Update(Update { session, sequence: 4, value: "u".into() });
        assert_eq!((*to, &request.ask), (address(2), &update));
    }

    #[test]
    fn the_program_is_answered_as_a_client_is() {
        let mut group = group();
        assert_eq!(group.next_send(), None);
        let ((update, mut applied), (query, mut value)) = (oneshot::channel(), oneshot::channel());
        group.propose("u".into(), update.into());
        group.query("q".into(), query);
        assert!(group.next_send().is_some());
        let [(_, open), (_, read)] = &group.poll(NOW)[..] else { panic!("two requests") };
        assert_matches!((&open.ask, &read.ask), (RequestKind::Open { .. }, RequestKind::Read(_)));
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
