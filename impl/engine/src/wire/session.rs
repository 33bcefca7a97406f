//! The client side of the protocol, without a socket or a clock: server selection, retries and response handling.

use std::net::SocketAddr;

use leasehold_transport::{Key, Network, PacedSocket};
use spec::{Change, LocalTime, Refusal, ServerId, SessionId, Slot, Span, Update, Value as _, View};

use crate::handlers::payload::Payload;
use crate::support::clock::{millis, to_span};
use crate::support::rng::Rng;
use crate::wire::client_message::{Answer, Request, RequestKind, Response};
use crate::wire::members::Members;

/// How long a client waits for an answer before it asks the next server, beyond the round trips that it has measured.
const RETRY_AFTER: Span = millis(150);
/// The retry timeout doubles up to this limit.
const RETRY_AFTER_MAX: Span = millis(600);
/// A longer value travels in several datagrams, any of which may be lost.
const LONG_BYTES: usize = 1_000;
/// Sends of a long request to one server before trying the next.
const LONG_SENDS: u8 = 3;
/// Back-off when no server could handle the request.
const PAUSE: Span = millis(20);
/// How long a client ignores leader hints that name an unresponsive server, at most. One late answer costs it only
/// [`AVOID_FOR`], since the way through a follower is slower; each further one multiplies that.
const SHUN_FOR: Span = millis(10_000);
const SHUN_GROWTH: i64 = 4;
/// How long a client avoids an unresponsive server, even if redirected to it: about the time its peers need to notice.
const AVOID_FOR: Span = millis(250);
/// Redirects that are followed immediately. The client then pauses, so that it does not spin between two servers that each
/// name the other as leader.
const HOPS_MAX: u8 = 2;
/// After so many answers that lead nowhere, a client doubts that it knows the right servers.
const FRUITLESS_MAX: u32 = 3;
/// A server that is still busy so long after it was first asked is left for the next. It may be cut off from the leader, or far away.
const BUSY_FOR: Span = millis(180);

/// The low bits of a request number are a counter. The high bits are the session's index on its socket.
const COUNTED_BITS: u32 = 40;

/// Round trips count up to this length. A longer one was measured while the server stood still.
const ROUND_TRIP_MAX: Span = millis(500);

/// What all copies of a request have in common.
#[must_use]
pub fn request_key(group: u16, number: u64) -> Key {
    Key::of((number, group))
}

/// A client operation.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Operation {
    /// Apply an update.
    Propose(Payload),
    /// Answer a query.
    Read(Payload),
    /// Answer a query linearizably, from the target server's state.
    ReadHere(Payload),
    /// Answer a query from the target server's state, however stale.
    ReadStale(Payload),
    /// Make this server the leader or, if none is named, the most up-to-date follower.
    Transfer(Option<ServerId>),
    /// List the members.
    Members,
    /// Change the members.
    Change(Change),
}

/// How an operation ended.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Outcome {
    /// The update is applied.
    Applied {
        /// Its position in the log.
        slot: Slot,
        /// The state machine's result.
        result: Payload,
    },
    /// The answer to the query.
    Value {
        /// The state machine's response.
        value: Payload,
        /// The last slot that its state reflects.
        as_of: Slot,
    },
    /// Leadership is being handed to this server.
    Transferred(ServerId),
    /// The leader knows of no server that could take over, and continues to lead.
    NoSuccessor,
    /// The session was evicted, or a server forbade the update after another may have accepted it. An earlier copy may or may
    /// not have been applied.
    SessionLost,
    /// The client's key does not allow it.
    Forbidden,
    /// The members.
    Members(Box<Members>),
    /// The requested membership is in effect.
    Changed,
    /// Another membership change came first, so this one had no effect.
    Superseded,
    /// The leader rejected the membership. Nothing was changed.
    Refused(Refusal),
    /// The group is removed, and nothing was changed. Its log changed nothing after this slot.
    Removed(Slot),
}

/// One client: at most one operation at a time.
#[derive(Debug)]
pub struct Session {
    servers: Vec<SocketAddr>,
    /// The server to rotate from.
    next: usize,
    /// The server that requests go to.
    target: SocketAddr,
    /// The last server that timed out, and when.
    silent: Option<(SocketAddr, LocalTime)>,
    shun_for: Span,
    /// Where and when an operation began, if nothing has been heard since. This and the next two outlast an abandoned operation,
    /// or a caller with a short timeout would stay with a dead server for ever.
    unheard: Option<(SocketAddr, LocalTime)>,
    /// Answers since the last outcome that named no server worth asking.
    fruitless: u32,
    /// The server that was asked last, and since when it has been asked without an outcome.
    asked: Option<(SocketAddr, LocalTime)>,
    rng: Rng,
    session: Option<SessionId>,
    /// The sequence number of the session's next update.
    sequence: u64,
    /// The number of the latest request.
    number: u64,
    current: Option<Current>,
    /// The servers for which the socket may still hold a long request, each with the number of the latest.
    undelivered: Vec<(SocketAddr, u64)>,
}

#[derive(Debug)]
struct Current {
    operation: Operation,
    /// Chosen for this operation, in case it opens a session.
    nonce: u64,
    send_at: LocalTime,
    retry_after: Span,
    /// Whether `send_at` allows for the round trips.
    is_extended: bool,
    /// Sends to the target server before trying the next.
    sends: u8,
    sends_left: u8,
    /// Whether the last request sent is unanswered.
    unanswered: bool,
    hops: u8,
    /// Whether a mutating request was sent.
    is_unsettled: bool,
    /// Whether the last request sent was a retransmission of a mutating request.
    is_repeated: bool,
}

impl Session {
    /// Creates a session for these servers, starting with a random one.
    ///
    /// # Panics
    /// If there is no server.
    #[must_use]
    pub fn new(servers: Vec<SocketAddr>, mut rng: Rng) -> Self {
        assert!(!servers.is_empty(), "a client needs a server to ask");
        let next = usize::try_from(rng.below(servers.len() as u64)).unwrap_or(0);
        let target = servers[next];
        // Start from a number that no earlier process at this address has used, so that late responses to that process are
        // not mistaken for ours.
        let number = rng.next_u64() >> 1;
        Self {
            servers,
            next,
            target,
            silent: None,
            shun_for: AVOID_FOR,
            unheard: None,
            fruitless: 0,
            asked: None,
            rng,
            session: None,
            sequence: 1,
            number,
            current: None,
            undelivered: Vec::new(),
        }
    }

    /// Encodes `place` in the request numbers, to distinguish sessions that share a socket.
    #[must_use]
    pub fn at_place(self, place: usize) -> Self {
        // Still random, but with room to count up.
        let counted = self.number >> (u64::BITS - COUNTED_BITS);
        Self { number: (place as u64) << COUNTED_BITS | counted, ..self }
    }

    /// The place of the session that an answer is for.
    pub fn place_of(number: u64) -> usize {
        usize::try_from(number >> COUNTED_BITS).unwrap_or(usize::MAX)
    }

    /// Replaces the server list.
    ///
    /// # Panics
    /// If the list is empty.
    pub fn set_servers(&mut self, servers: Vec<SocketAddr>, now: LocalTime) {
        let moved = self.servers.contains(&self.target) && !servers.contains(&self.target);
        self.servers = servers;
        self.next %= self.servers.len();
        if moved {
            self.target = self.servers[self.next];
            // The new target has not been tried yet.
            if let Some(current) = &mut self.current {
                (current.send_at, current.unanswered) = (now, false);
            }
        }
    }

    /// Whether the current operation is still pending after one server was silent, or several could not help.
    pub fn is_searching(&self) -> bool {
        let is_lost =
            |request: &Current| request.retry_after > RETRY_AFTER || self.fruitless >= FRUITLESS_MAX;
        self.current.as_ref().is_some_and(is_lost)
    }

    /// Asks `leader` next if it is not among the servers, which have only sent this client on. A request in flight is left alone,
    /// and so is a leader that was silent, so that one which is cut off cannot keep the client from the others.
    pub fn try_outsider(&mut self, leader: SocketAddr, now: LocalTime) {
        let is_between_servers = self.current.as_ref().is_some_and(|current| !current.unanswered);
        if self.is_searching()
            && is_between_servers
            && !self.servers.contains(&leader)
            && !self.was_silent(leader, SHUN_FOR, now)
        {
            self.target = leader;
        }
    }

    /// Starts an operation, abandoning any pending one. Abandoning an update also abandons the session, because the update
    /// may yet be applied.
    #[inline]
    pub fn begin(&mut self, operation: Operation, now: LocalTime) {
        self.give_up();
        self.number += 1;
        let is_long = matches!(&operation, Operation::Propose(value) if value.size_bytes() > LONG_BYTES);
        let sends = if is_long { LONG_SENDS } else { 1 };
        self.current = Some(Current {
            operation,
            sends,
            sends_left: sends,
            nonce: self.rng.next_u64(),
            send_at: now,
            retry_after: RETRY_AFTER,
            is_extended: false,
            unanswered: false,
            hops: 0,
            is_unsettled: false,
            is_repeated: false,
        });
        self.unheard.take_if(|(server, _)| *server != self.target);
        if self.unheard.is_some_and(|(_, since)| since + RETRY_AFTER <= now) {
            self.on_silence(now);
        }
        self.unheard.get_or_insert((self.target, now));
    }

    /// Like [`Self::begin`], for an update that another sender may have sent with this session and sequence number.
    pub(crate) fn resume(&mut self, session: SessionId, sequence: u64, update: Operation, now: LocalTime) {
        self.begin(update, now);
        (self.session, self.sequence) = (Some(session), sequence);
        self.current.iter_mut().for_each(|current| current.is_unsettled = true);
    }

    /// The pending operation, if it may already have changed something.
    #[must_use]
    pub fn unsettled(&self) -> Option<&Operation> {
        self.current.as_ref().filter(|current| current.is_unsettled).map(|current| &current.operation)
    }

    /// Whether this server timed out recently.
    pub fn misses(&self, server: SocketAddr, now: LocalTime) -> bool {
        self.was_silent(server, SHUN_FOR, now)
    }

    /// The current or most recent target server.
    #[must_use]
    pub fn target(&self) -> SocketAddr {
        self.target
    }

    /// Asks this server next; others only if it does not answer.
    pub fn prefer(&mut self, server: SocketAddr) {
        (self.target, self.unheard) = (server, None);
    }

    /// Switches to the next server, skipping one that has just timed out.
    pub fn rotate(&mut self, now: LocalTime) {
        for _ in 0..self.servers.len() {
            self.next = (self.next + 1) % self.servers.len();
            self.target = self.servers[self.next];
            if !self.was_silent(self.target, AVOID_FOR, now) {
                break;
            }
        }
    }

    /// Abandons the pending operation, as [`Self::begin`] does.
    pub fn give_up(&mut self) {
        if self.current.take().is_some_and(|old| matches!(old.operation, Operation::Propose(_))) {
            self.session = None;
        }
    }

    /// Ends the pending operation if this is its request. Returns whether it was an update.
    pub fn fail(&mut self, number: u64) -> Option<bool> {
        self.unheard = None;
        let current = self.current.as_ref().filter(|_| number == self.number)?;
        let is_update = matches!(current.operation, Operation::Propose(_));
        self.give_up();
        Some(is_update)
    }

    /// The time of the next send, if an operation is pending.
    #[must_use]
    pub fn next_send(&self) -> Option<LocalTime> {
        self.current.as_ref().map(|current| current.send_at)
    }

    /// Keeps [`Self::poll`] from giving up a server that is far away, or whose bytes go on moving.
    pub fn follow_path(&mut self, group: u16, socket: &mut PacedSocket<impl Network>, now: LocalTime) {
        if !self.undelivered.is_empty() {
            self.withdraw_ended(group, socket);
        }
        let Some(current) = self.current.as_mut().filter(|it| it.unanswered && it.send_at <= now) else {
            return;
        };
        if socket.is_delivering(self.target, request_key(group, self.number)) {
            (current.send_at, current.is_extended) = (now + RETRY_AFTER, false);
        } else if !std::mem::replace(&mut current.is_extended, true) {
            // The server may ask the leader, and that a quorum. The median of the client's own paths stands for theirs.
            let measured =
                |&server: &SocketAddr| socket.round_trip(server).map(|it| to_span(it).min(ROUND_TRIP_MAX));
            let mut all: Vec<_> = self.servers.iter().filter_map(measured).collect();
            all.sort_unstable();
            let median = all.get(all.len().saturating_sub(1) / 2).copied().unwrap_or(Span::ZERO);
            let more = measured(&self.target).unwrap_or(median).0 + median.times(2).0;
            current.send_at = current.send_at + Span(more / i64::from(current.sends));
        }
        // Either may have been dropped from a full queue, so the same server is asked again.
        let may_be_queued =
            || socket.is_draining(self.target) || !current.is_unsettled && socket.is_receiving(self.target);
        if current.send_at <= now && may_be_queued() {
            current.sends_left = current.sends_left.max(1);
        }
    }

    /// A server that comes back needs its link to catch up, and not for requests that another has answered. Until the operation
    /// ends they stay, so that a client that returns to a server need not send the first part again.
    fn withdraw_ended(&mut self, group: u16, socket: &mut PacedSocket<impl Network>) {
        let pending = self.current.is_some().then_some(self.number);
        for (server, number) in self.undelivered.extract_if(.., |(_, number)| Some(*number) != pending) {
            socket.withdraw(server, request_key(group, number));
        }
    }

    /// The request that is due at `now`, if any, and its destination.
    #[inline]
    pub fn poll(&mut self, now: LocalTime) -> Option<(SocketAddr, Request)> {
        let current = self.current.as_mut().filter(|current| current.send_at <= now)?;
        if !current.unanswered {
            current.sends_left = current.sends;
        } else if current.sends_left == 0 {
            self.on_silence(now);
        }
        let current = self.current.as_mut()?;
        // While a silent leader is avoided, the others are asked a dozen times. Under loss one of those answers is likely to be
        // lost, and must not cost the long timeout as well.
        let is_avoiding = self.silent.is_some_and(|(_, at)| now < at + AVOID_FOR);
        let is_polling = is_avoiding && !current.unanswered && self.fruitless > 0 && current.hops == 0;
        let timeout = if is_polling { RETRY_AFTER } else { current.retry_after };
        (current.unanswered, current.is_extended) = (true, false);
        self.asked = self.asked.filter(|&(server, _)| server == self.target).or(Some((self.target, now)));
        current.sends_left -= 1;
        current.send_at = now + Span(timeout.0 / i64::from(current.sends));
        let ask = match (&current.operation, self.session) {
            (Operation::Read(query), _) => RequestKind::Read(query.clone()),
            (Operation::ReadHere(query), _) => RequestKind::ReadHere(query.clone()),
            (Operation::ReadStale(query), _) => RequestKind::ReadStale(query.clone()),
            (Operation::Transfer(to), _) => RequestKind::Transfer(*to),
            (Operation::Members, _) => RequestKind::Members,
            (Operation::Change(change), _) => RequestKind::Change(change.clone()),
            (Operation::Propose(_), None) => RequestKind::Open { nonce: current.nonce },
            (Operation::Propose(value), Some(session)) => {
                RequestKind::Update(Update { session, sequence: self.sequence, value: value.clone() })
            }
        };
        if current.sends == LONG_SENDS {
            self.undelivered.retain(|&(server, _)| server != self.target);
            self.undelivered.push((self.target, self.number));
        }
        current.is_repeated = current.is_unsettled;
        current.is_unsettled |=
            matches!(ask, RequestKind::Update(_) | RequestKind::Transfer(_) | RequestKind::Change(_));
        Some((self.target, Request { number: self.number, ask }))
    }

    /// Handles a response. Returns the outcome if the operation has ended.
    pub fn on_response(&mut self, response: Response, now: LocalTime) -> Option<Outcome> {
        self.unheard = None;
        let current = self.current.as_mut().filter(|_| response.number == self.number)?;
        let ended = match (response.answer, &current.operation) {
            (Answer::Opened(session), Operation::Propose(_)) => {
                self.session = Some(session);
                self.sequence = 1;
                self.number += 1; // Ignore late responses to the Open request.
                (current.send_at, current.unanswered) = (now, false);
                return None;
            }
            (Answer::Applied { slot, result }, Operation::Propose(_)) => {
                self.sequence += 1;
                Outcome::Applied { slot, result }
            }
            (Answer::NoSession | Answer::Stale, Operation::Propose(_)) => {
                self.session = None;
                Outcome::SessionLost
            }
            // An earlier copy may have been applied: at a server where the role has not changed yet, or before the group was emptied.
            (Answer::Forbidden | Answer::Removed(_), Operation::Propose(_)) if current.is_repeated => {
                self.session = None;
                Outcome::SessionLost
            }
            (Answer::Forbidden, _) => Outcome::Forbidden,
            (Answer::Removed(last), _) => Outcome::Removed(last),
            (
                Answer::Value { value, as_of },
                Operation::Read(_) | Operation::ReadHere(_) | Operation::ReadStale(_),
            ) => Outcome::Value { value, as_of },
            (Answer::Leading(to) | Answer::Transferred(to), Operation::Transfer(_)) => {
                Outcome::Transferred(to)
            }
            (Answer::NoSuccessor, Operation::Transfer(_)) => Outcome::NoSuccessor,
            (Answer::Members(members), Operation::Members) if members.are_leaders() => {
                Outcome::Members(members)
            }
            (Answer::Members(members), Operation::Members) => {
                let leader = members.leader.and_then(|leader| members.addresses.get(&leader).copied());
                self.on_redirect(View::new(1, members.server), leader, now);
                return None;
            }
            (Answer::Changed(_), Operation::Change(_)) => Outcome::Changed,
            (Answer::Superseded(_), Operation::Change(_)) => Outcome::Superseded,
            // Another leader, which hears other servers, may have accepted an earlier copy. Wait for the next response, or the timeout.
            (Answer::Refused(Refusal::Missing(_)), Operation::Change(_)) if current.is_repeated => {
                return None;
            }
            (Answer::Refused(refusal), Operation::Change(_)) => Outcome::Refused(refusal),
            (Answer::Redirect { view, leader }, _) => {
                self.on_redirect(view, leader, now);
                return None;
            }
            (Answer::Leader(leader), _) => {
                if !self.was_silent(leader, self.shun_for, now) {
                    self.target = leader;
                }
                return None;
            }
            (Answer::Busy, _) => {
                (current.send_at, current.unanswered) = (now + PAUSE, false);
                self.fruitless += 1;
                if self.asked.take_if(|(_, since)| *since + BUSY_FOR <= now).is_some() {
                    self.rotate(now);
                }
                return None;
            }
            _ => return None,
        };
        (self.current, self.fruitless, self.asked) = (None, 0, None);
        Some(ended)
    }

    /// Whether this server timed out within the last `span`.
    fn was_silent(&self, server: SocketAddr, span: Span, now: LocalTime) -> bool {
        self.silent.is_some_and(|(silent, at)| silent == server && now < at + span)
    }

    fn on_silence(&mut self, now: LocalTime) {
        let Some(current) = &mut self.current else { return };
        current.sends_left = current.sends;
        current.retry_after = (current.retry_after.times(2)).min(RETRY_AFTER_MAX);
        current.hops = 0;
        let is_silent_again = self.was_silent(self.target, SHUN_FOR.times(2), now);
        self.shun_for =
            if is_silent_again { self.shun_for.times(SHUN_GROWTH).min(SHUN_FOR) } else { AVOID_FOR };
        (self.silent, self.unheard) = (Some((self.target, now)), None);
        self.rotate(now);
    }

    fn on_redirect(&mut self, view: View, leader: Option<SocketAddr>, now: LocalTime) {
        let leader =
            leader.filter(|&leader| leader != self.target && !self.was_silent(leader, AVOID_FOR, now));
        let Some(current) = &mut self.current else { return };
        current.unanswered = false;
        match leader.filter(|_| view > View::NONE && current.hops < HOPS_MAX) {
            Some(leader) => {
                current.hops += 1;
                current.send_at = now;
                self.target = leader;
            }
            None => {
                current.hops = 0;
                self.fruitless += 1;
                current.send_at = now + PAUSE;
                self.rotate(now);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    fn servers() -> Vec<SocketAddr> {
        (1..=3).map(|port| ([127, 0, 0, 1], port).into()).collect()
    }

    fn respond(client: &mut Session, answer: Answer, now: LocalTime) -> Option<Outcome> {
        client.on_response(Response { number: client.number, answer }, now)
    }

    #[test]
    fn an_update_opens_a_session_once_and_counts_its_sequence() {
        let mut client = Session::new(servers(), Rng::seeded(1));
        let now = LocalTime(0);
        client.begin(Operation::Propose("a".into()), now);
        assert_matches!(client.poll(now), Some((_, Request { ask: RequestKind::Open { .. }, .. })));
        let session = SessionId(Slot(7));
        assert_eq!(respond(&mut client, Answer::Opened(session), now), None);
        for sequence in 1..3 {
            let (_, request) = client.poll(now).unwrap();
            assert_matches!(request.ask, RequestKind::Update(update) if update.sequence == sequence);
            let applied = Answer::Applied { slot: Slot(8), result: "r".into() };
            assert_matches!(respond(&mut client, applied, now), Some(Outcome::Applied { .. }));
            client.begin(Operation::Propose("b".into()), now);
        }
    }

    #[test]
    fn an_answer_that_is_lost_while_the_leader_is_avoided_costs_only_the_shortest_timeout() {
        let mut client = Session::new(servers(), Rng::seeded(1));
        client.begin(Operation::Read("a".into()), LocalTime(0));
        let (leader, _) = client.poll(LocalTime(0)).unwrap();
        let late = client.next_send().unwrap();
        client.poll(late).unwrap();
        assert_eq!(client.next_send(), Some(late + RETRY_AFTER.times(2)));
        respond(
            &mut client,
            Answer::Redirect { view: View::new(1, ServerId(0)), leader: Some(leader) },
            late,
        );
        assert_ne!(client.poll(late + PAUSE).unwrap().0, leader);
        assert_eq!(client.next_send(), Some(late + PAUSE + RETRY_AFTER));
    }

    #[test]
    fn a_client_goes_to_the_leader_that_it_is_told_of_unless_that_one_was_silent_lately() {
        let mut client = Session::new(servers(), Rng::seeded(1));
        let update = |client: &mut Session, now| {
            client.begin(Operation::Propose("a".into()), now);
            let (target, _) = client.poll(now).unwrap();
            target
        };
        let first = update(&mut client, LocalTime(0));
        let leader = servers().into_iter().find(|&server| server != first).unwrap();
        let session = Answer::Opened(SessionId(Slot(7)));
        let applied = || Answer::Applied { slot: Slot(8), result: "r".into() };
        respond(&mut client, Answer::Leader(leader), LocalTime(0));
        respond(&mut client, session, LocalTime(0));
        assert_eq!(client.poll(LocalTime(0)).unwrap().0, leader);
        respond(&mut client, applied(), LocalTime(0));

        assert_eq!(update(&mut client, LocalTime(1)), leader);
        for shunned in [250, 1_000, 4_000, 10_000, 10_000] {
            let late = client.next_send().unwrap();
            let (other, _) = client.poll(late).unwrap();
            assert_ne!(other, leader, "it was silent");
            for (now, asked) in [(late + millis(shunned - 1), other), (late + millis(shunned), leader)] {
                respond(&mut client, Answer::Leader(leader), now);
                respond(&mut client, applied(), now);
                assert_eq!(update(&mut client, now), asked, "{shunned} ms");
            }
        }
    }

    #[test]
    fn silence_moves_the_client_to_the_next_server_with_the_same_request() {
        let mut client = Session::new(servers(), Rng::seeded(1));
        client.begin(Operation::Read("q".into()), LocalTime(0));
        let (first, request) = client.poll(LocalTime(0)).unwrap();
        assert_eq!(client.poll(LocalTime(0)), None);
        let (second, repeated) = client.poll(client.next_send().unwrap()).unwrap();
        assert_ne!(first, second);
        assert_eq!(request, repeated);
    }

    /// Whether one of 100 reads is answered within its timeout. Server 0 leads, 1 follows, and 2 gives the useless answer, if any.
    fn reaches_the_leader(seed: u64, useless: Option<&Answer>) -> bool {
        let (mut rng, servers) = (Rng::seeded(seed), servers());
        let mut up_to = |ms: u64| Span(i64::try_from(rng.below(ms * 1_000_000)).unwrap());
        let round_trip = up_to(if seed.is_multiple_of(2) { 2 } else { 140 });
        let (timeout, rest) = (
            Span(round_trip.0 + millis(5).0 + up_to(300).0),
            up_to(if seed.is_multiple_of(3) { 30_000 } else { 1 }),
        );
        let answers = [
            Some(Answer::Value { value: "v".into(), as_of: Slot(1) }),
            Some(Answer::Redirect { view: View::new(1, ServerId(0)), leader: Some(servers[0]) }),
            useless.cloned(),
        ];
        let (mut client, mut begun) = (Session::new(servers, rng), LocalTime(0));
        for _ in 0..100 {
            client.begin(Operation::Read("q".into()), begun);
            while let Some(now) = client.next_send().filter(|&at| at < begun + timeout) {
                let answer = answers[usize::from(client.poll(now).unwrap().0.port() - 1)].clone();
                if let Some(answer) = answer.filter(|_| now + round_trip < begun + timeout)
                    && respond(&mut client, answer, now + round_trip).is_some()
                {
                    return true;
                }
            }
            client.give_up();
            begun = begun + timeout + rest;
        }
        false
    }

    #[test]
    fn a_caller_with_any_timeout_above_a_round_trip_gets_away_from_a_useless_server() {
        for useless in [None, Some(Answer::Busy), Some(Answer::Redirect { view: View::NONE, leader: None })] {
            let stuck: Vec<_> =
                (0..3_000).filter(|&seed| !reaches_the_leader(seed, useless.as_ref())).collect();
            assert!(stuck.is_empty(), "{useless:?}: {} seeds, first {}", stuck.len(), stuck[0]);
        }
    }

    #[test]
    fn a_server_is_not_left_for_an_abandoned_request_if_it_answers_late_or_is_asked_for() {
        for is_asked_for in [false, true] {
            let (mut client, later) = (Session::new(servers(), Rng::seeded(1)), LocalTime(0) + SHUN_FOR);
            client.begin(Operation::Read("q".into()), LocalTime(0));
            let (server, _) = client.poll(LocalTime(0)).unwrap();
            client.give_up();
            if is_asked_for {
                client.prefer(server);
            } else {
                respond(&mut client, Answer::Value { value: "v".into(), as_of: Slot(1) }, later);
            }
            client.begin(Operation::Read("q".into()), later);
            assert_eq!(client.poll(later).unwrap().0, server);
        }
    }

    #[test]
    fn a_server_that_is_found_elsewhere_is_asked_there_before_the_next() {
        let mut client = Session::new(servers(), Rng::seeded(1));
        client.begin(Operation::Read("q".into()), LocalTime(0));
        let (old, _) = client.poll(LocalTime(0)).unwrap();
        let new = SocketAddr::from(([127, 0, 0, 1], 9));
        let servers = servers().into_iter().map(|at| if at == old { new } else { at }).collect();
        client.set_servers(servers, LocalTime(1));
        assert_eq!(client.poll(LocalTime(1)).unwrap().0, new);
    }

    #[test]
    fn a_client_does_not_follow_a_redirection_to_the_server_that_was_silent() {
        let mut client = Session::new(servers(), Rng::seeded(1));
        client.begin(Operation::Read("q".into()), LocalTime(0));
        let (dead, _) = client.poll(LocalTime(0)).unwrap();
        let now = client.next_send().unwrap();
        client.poll(now).unwrap();
        let view = View::new(1, spec::ServerId(0));
        respond(&mut client, Answer::Redirect { view, leader: Some(dead) }, now);
        let again = client.next_send().unwrap();
        assert_eq!(again, now + PAUSE);
        assert_ne!(client.poll(again).unwrap().0, dead);
    }

    #[test]
    fn a_long_value_goes_to_one_server_several_times_before_the_next_is_asked() {
        let mut client = Session::new(servers(), Rng::seeded(1));
        client.begin(Operation::Propose(vec![0; LONG_BYTES + 1].into()), LocalTime(0));
        let mut now = LocalTime(0);
        let asked: Vec<_> = (0..7)
            .map(|_| {
                let (server, _) = client.poll(now).unwrap();
                now = client.next_send().unwrap();
                server
            })
            .collect();
        assert_eq!(asked[0..3], [asked[0]; 3]);
        assert_eq!(asked[3..6], [asked[3]; 3]);
        assert!(asked[0] != asked[3] && asked[3] != asked[6]);
    }

    #[test]
    fn servers_that_redirect_in_circles_are_asked_again_only_after_a_pause() {
        let mut client = Session::new(servers(), Rng::seeded(1));
        let now = LocalTime(0);
        client.begin(Operation::Read("q".into()), now);
        let mut asked = 0;
        while let Some((target, _)) = client.poll(now) {
            asked += 1;
            let other = servers().into_iter().find(|&server| server != target);
            let view = View::new(1, spec::ServerId(0));
            respond(&mut client, Answer::Redirect { view, leader: other }, now);
        }
        assert_eq!(asked, u32::from(HOPS_MAX) + 1);
        assert!(client.next_send() > Some(now));
    }

    #[test]
    fn a_busy_server_is_left_after_a_time_however_few_answers_that_takes() {
        for (round_trip_ms, answers) in [(0, 10), (30, 4), (280, 1)] {
            let mut client = Session::new(servers(), Rng::seeded(1));
            client.begin(Operation::Read("q".into()), LocalTime(0));
            let (first, mut busy) = (client.target(), 0);
            while client.target() == first {
                let now = client.next_send().unwrap();
                client.poll(now).unwrap();
                respond(&mut client, Answer::Busy, now + millis(round_trip_ms));
                busy += 1;
            }
            assert_eq!(busy, answers, "with a round trip of {round_trip_ms} ms");
        }
    }

    #[test]
    fn servers_that_answer_but_cannot_help_make_a_client_look_for_others() {
        for useless in [Answer::Redirect { view: View::NONE, leader: None }, Answer::Busy] {
            let mut client = Session::new(servers(), Rng::seeded(1));
            client.begin(Operation::Read("q".into()), LocalTime(0));
            let mut asked = std::collections::BTreeSet::new();
            for _ in 0..30 {
                let now = client.next_send().unwrap();
                asked.insert(client.poll(now).unwrap().0);
                respond(&mut client, useless.clone(), now);
            }
            assert!(client.is_searching() && asked.len() == 3, "{useless:?}");
            let (outsider, now) = (SocketAddr::from(([127, 0, 0, 1], 9)), client.next_send().unwrap());
            client.try_outsider(outsider, now);
            assert_eq!(client.poll(now).unwrap().0, outsider);
        }
    }

    #[test]
    fn an_update_that_is_forbidden_after_a_copy_was_sent_may_have_been_applied_and_ends_its_session() {
        let mut client = Session::new(servers(), Rng::seeded(1));
        let now = LocalTime(0);
        client.begin(Operation::Propose("a".into()), now);
        respond(&mut client, Answer::Opened(SessionId(Slot(7))), now);
        client.poll(now).unwrap();
        let later = client.next_send().unwrap();
        client.poll(later).unwrap();
        assert_eq!(respond(&mut client, Answer::Forbidden, later), Some(Outcome::SessionLost));
        client.begin(Operation::Propose("b".into()), later);
        assert_matches!(client.poll(later), Some((_, Request { ask: RequestKind::Open { .. }, .. })));
    }

    #[test]
    fn giving_an_update_up_gives_its_session_up() {
        let mut client = Session::new(servers(), Rng::seeded(1));
        let now = LocalTime(0);
        client.begin(Operation::Propose("a".into()), now);
        respond(&mut client, Answer::Opened(SessionId(Slot(7))), now);
        client.begin(Operation::Propose("b".into()), now);
        assert_matches!(client.poll(now), Some((_, Request { ask: RequestKind::Open { .. }, .. })));
    }
}
