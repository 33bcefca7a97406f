//! A simulated client: proposes and reads, one operation after another.

use std::net::SocketAddr;

use leasehold_engine::clock::{millis, to_millis};
use leasehold_engine::rng::Rng;
use leasehold_engine::wire::Response;
use leasehold_node::node::GROUP;
use leasehold_store::client::{Operation, Outcome, Session};
use leasehold_transport::{Credentials, Origin, Received, Sender, Socket, decode};
use spec::{LocalTime, Span};

use super::card::{Card, Mail};
use super::judge::{Judge, read_number};
use super::{Findings, Plan, keys};

/// The longest update: more than fits a small datagram.
const UPDATE_BYTES_MAX: u64 = 3_000;
/// The client's timeout during the fault phase.
const TIMEOUT: Span = millis(3_000);
/// Maximum think time between operations at a fast pace.
const HURRY_THINKS: Span = millis(5);

/// A client's request rate.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Pace {
    /// As the plan says.
    Usual,
    /// Back-to-back operations.
    Fast,
    /// Like `Fast`, but all operations are updates of this many bytes.
    Rush(usize),
}

#[derive(Debug)]
pub(super) struct Client {
    pub(super) address: SocketAddr,
    card: Card,
    socket: Socket<Card>,
    received: Received,
    session: Session,
    rng: Rng,
    /// The number of its next update, unique across clients.
    next_update: u64,
    /// The number of clients, which is the stride of update numbers.
    clients: u64,
    current: Option<Current>,
    /// Maximum think time between operations.
    thinks: Span,
    /// The percentage of operations that are reads, and the percentage of those that any server may answer.
    reads_percent: u64,
    follower_reads_percent: u64,
    pace: Pace,
    rest_until: i64,
}

/// The operation in flight.
#[derive(Debug)]
struct Current {
    /// The update's number; none for a read.
    update: Option<u64>,
    /// The longest ledger that any client had seen when the operation started.
    told: u64,
    begun: i64,
}

impl Client {
    pub(super) fn new(
        index: u8,
        plan: &Plan,
        cluster: u64,
        servers: &[SocketAddr],
        credentials: Option<Credentials>,
        mut rng: Rng,
    ) -> Self {
        let sender = Sender::Client(u64::from(index));
        let origin = Origin { cluster, sender, generation: 0 };
        let card = Card::default();
        let socket = keys::socket(card.clone(), origin, plan.datagram_bytes, credentials, rng.next_u64());
        Self {
            card,
            socket,
            received: Received::default(),
            address: ([10, 0, 1, 1], 2000 + u16::from(index)).into(),
            session: Session::new(servers.to_vec(), Rng::seeded(rng.next_u64())),
            rng,
            next_update: u64::from(index),
            clients: u64::from(plan.clients),
            current: None,
            thinks: plan.clients_think,
            reads_percent: plan.reads_percent,
            follower_reads_percent: plan.follower_reads_percent,
            pace: Pace::Usual,
            rest_until: 0,
        }
    }

    /// Whether it waits for an answer.
    pub(super) fn waits(&self) -> bool {
        self.current.is_some()
    }

    /// Updates the list of servers after a membership change.
    pub(super) fn set_servers(&mut self, servers: Vec<SocketAddr>, now: i64) {
        self.session.set_servers(servers, LocalTime(now));
    }

    /// A one-line description of its state.
    pub(super) fn doing(&self, now: i64) -> String {
        let Some(Current { update, begun, .. }) = self.current else { return "thinks".into() };
        let (what, waits) =
            (if update.is_some() { "an update" } else { "a read" }, to_millis(Span(now - begun)));
        let next = self.session.next_send().map_or(0.0, |at| to_millis(Span(at.0 - now)));
        let asked = self.session.target();
        format!("waits for {what} since {waits} ms, has asked {asked}, asks again in {next} ms")
    }

    /// Changes its pace.
    pub(super) fn go_at(&mut self, pace: Pace, now: i64) {
        self.pace = pace;
        self.rest_until = self.rest_until.min(now);
    }

    /// The start time of the operation in flight, if any.
    pub(super) fn waits_since(&self) -> Option<i64> {
        self.current.as_ref().map(|current| current.begun)
    }

    /// The time of its next action. `begins`: whether it may start another operation.
    pub(super) fn next(&self, begins: bool) -> Option<i64> {
        match self.current {
            Some(_) => self.session.next_send().map(|at| at.0),
            None => begins.then_some(self.rest_until),
        }
    }

    /// Starts an operation or retransmits, whichever is due at `now`.
    pub(super) fn act(&mut self, now: i64, judge: &Judge, impatient: bool) {
        let patient =
            |current: &Current| !impatient || now - current.begun < TIMEOUT.0 || current.update.is_none();
        if !self.current.as_ref().is_some_and(patient) {
            self.begin(now, judge);
        }
        self.card.set_time(now);
        while let Some((to, request)) = self.session.poll(LocalTime(now)) {
            self.socket.send(to, GROUP, &request);
            self.socket.flush();
        }
    }

    /// Takes the datagrams sent since the last call.
    pub(super) fn take_sent(&mut self) -> Vec<Mail> {
        self.card.take_sent()
    }

    fn begin(&mut self, now: i64, judge: &Judge) {
        let is_rush = matches!(self.pace, Pace::Rush(_));
        let reads = !is_rush && self.rng.percent(self.reads_percent);
        let (update, operation) =
            if reads && self.follower_reads_percent > 0 && self.rng.percent(self.follower_reads_percent) {
                self.session.rotate(LocalTime(now));
                (None, Operation::ReadHere(Vec::new().into()))
            } else if reads {
                (None, Operation::Read(Vec::new().into()))
            } else {
                let number = self.next_update;
                self.next_update += self.clients;
                let mut bytes = number.to_le_bytes().to_vec();
                if let Pace::Rush(length) = self.pace {
                    bytes.resize(length, 0xA5);
                } else if self.rng.percent(10) {
                    let more = usize::try_from(self.rng.below(UPDATE_BYTES_MAX)).unwrap_or(0);
                    bytes.resize(bytes.len() + more, 0xA5);
                }
                (Some(number), Operation::Propose(bytes.into()))
            };
        self.session.begin(operation, LocalTime(now));
        self.current = Some(Current { update, told: judge.told(), begun: now });
    }

    pub(super) fn receive(
        &mut self,
        from: SocketAddr,
        datagram: Vec<u8>,
        now: i64,
        judge: &mut Judge,
        findings: &mut Findings,
    ) {
        self.card.deliver(now, (from, datagram));
        if !self.socket.receive(&mut self.received).expect("a simulated card has no errors") {
            return;
        }
        let responses = self.received.messages().filter_map(|(_, body)| decode(body).ok());
        let responses: Vec<Response> = responses.collect();
        for response in responses {
            if let Some(ended) = self.session.on_response(response, LocalTime(now)) {
                self.on_ended(&ended, judge, findings);
                let thinks = if self.pace == Pace::Usual { self.thinks } else { HURRY_THINKS };
                self.rest_until = now + self.rng.up_to(thinks).0;
            }
        }
    }

    fn on_ended(&mut self, ended: &Outcome, judge: &mut Judge, findings: &mut Findings) {
        let Some(Current { update, told, .. }) = self.current.take() else {
            judge.complain(|| "an answer came that nobody waits for".into());
            return;
        };
        match (ended, update) {
            (Outcome::Applied { slot, result }, Some(update)) => {
                let place = read_number(&result.0).unwrap_or(0);
                judge.acknowledged(update, *slot, place, told);
                findings.acknowledged += 1;
            }
            (Outcome::SessionLost, Some(_)) => findings.sessions_lost += 1,
            (Outcome::Value { value, .. }, None) => {
                judge.read(read_number(&value.0).unwrap_or(0), told);
                findings.reads += 1;
            }
            _ => judge.complain(|| format!("{ended:?} is no answer to what was asked")),
        }
    }
}
