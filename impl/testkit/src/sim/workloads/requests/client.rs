//! A simulated client: proposes and reads, one operation after another.

use std::net::SocketAddr;

use leasehold_engine::support::clock::{millis, to_millis};
use leasehold_engine::support::rng::Rng;
use leasehold_engine::wire::client_message::Response;
use leasehold_engine::wire::session::request_key;
use leasehold_node::node::GROUP;
use leasehold_store::client::{Operation, Outcome, Session};
use leasehold_transport::{Origin, PacedSocket, Priority, Received, Sender, decode};
use spec::{LocalTime, Span};

use super::application::{Answer, Application, Caller};
use crate::sim::checks::judge::Judge;
use crate::sim::hardware::card::{Card, Mail};
use crate::sim::hardware::keys;
use crate::sim::world::workload::{CLUSTER, Pace, Scene, Wiring};

/// The client's timeout during the fault phase.
const TIMEOUT: Span = millis(3_000);
/// Maximum think time between operations at a fast pace.
const HURRY_THINKS: Span = millis(5);

pub(super) struct Client<T> {
    caller: Caller,
    pub(super) address: SocketAddr,
    judge: Judge,
    card: Card,
    socket: PacedSocket<Card>,
    /// Whether it uses the socket beneath, as a client may that only follows the README of the transport.
    pub(super) is_plain: bool,
    pub(super) flush_at: Option<i64>,
    received: Received,
    session: Session,
    rng: Rng,
    current: Option<Current<T>>,
    /// Maximum think time between operations.
    thinks: Span,
    /// The percentage of operations that are reads, and the percentage of those that any server may answer.
    reads_percent: u64,
    follower_reads_percent: u64,
    pace: Pace,
    rest_until: i64,
}

/// The operation in flight.
struct Current<T> {
    ticket: T,
    is_update: bool,
    begun: i64,
}

impl<T> Client<T> {
    pub(super) fn new(index: u8, wiring: &mut Wiring<'_>) -> Self {
        let (plan, credentials, mut rng) =
            (wiring.plan, wiring.credentials(index), Rng::seeded(wiring.rng.next_u64()));
        let origin = Origin { cluster: CLUSTER, sender: Sender::Client(u64::from(index)), generation: 0 };
        let card = Card::default();
        let socket = keys::socket(card.clone(), origin, plan.datagram_bytes, credentials, rng.next_u64());
        Self {
            caller: Caller::Client(index),
            judge: wiring.judge.clone(),
            card,
            socket: PacedSocket::new(socket),
            is_plain: index % 4 == 1,
            flush_at: None,
            received: Received::default(),
            address: ([10, 0, 1, 1], 2000 + u16::from(index)).into(),
            session: Session::new(wiring.servers.to_vec(), Rng::seeded(rng.next_u64())),
            rng,
            current: None,
            thinks: plan.clients_think,
            reads_percent: plan.reads_percent,
            follower_reads_percent: plan.follower_reads_percent,
            pace: Pace::Usual,
            rest_until: 0,
        }
    }

    /// Updates the list of servers after a membership change.
    pub(super) fn set_servers(&mut self, servers: Vec<SocketAddr>, now: i64) {
        self.session.set_servers(servers, LocalTime(now));
    }

    /// A one-line description of its state.
    pub(super) fn doing(&self, now: i64) -> String {
        let Some(Current { is_update, begun, .. }) = self.current else { return "thinks".into() };
        let (what, waits) = (if is_update { "an update" } else { "a read" }, to_millis(Span(now - begun)));
        let next = self.session.next_send().map_or(0.0, |at| to_millis(Span(at.0 - now)));
        let asked = self.session.target();
        format!("has waited {waits} ms for {what}, has asked {asked}, asks again in {next} ms")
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

    /// Starts an operation or retransmits, whichever is due.
    pub(super) fn act(
        &mut self,
        scene: &mut Scene<'_>,
        application: &mut impl Application<Ticket = T>,
        impatient: bool,
    ) {
        let now = scene.now;
        let is_late =
            |current: &mut Current<T>| impatient && current.is_update && now - current.begun >= TIMEOUT.0;
        let given_up = self.current.take_if(is_late).map(|it| application.ended(it.ticket, Answer::Unknown));
        if self.current.is_none() && self.begin(now, application).is_none() {
            given_up.inspect(|()| self.session.give_up());
            self.rest_until = now + 1 + self.rng.up_to(self.thinks).0;
        }
        self.card.set_time(now);
        self.session.follow_path(GROUP, &mut self.socket, LocalTime(now));
        while let Some((to, request)) = self.session.poll(LocalTime(now)) {
            if self.is_plain {
                self.socket.socket_mut().send(to, GROUP, &request);
            } else {
                self.socket.send(
                    to,
                    GROUP,
                    Priority::Normal,
                    Some(request_key(GROUP, request.number)),
                    &request,
                );
            }
        }
        self.flush(scene);
    }

    pub(super) fn flush(&mut self, scene: &mut Scene<'_>) {
        self.card.set_time(scene.now);
        self.socket.flush();
        self.flush_at =
            self.socket.due_in().and_then(|wait| Some(scene.now + i64::try_from(wait.as_nanos()).ok()?));
        scene.sent.extend(self.card.take_sent(self.address));
    }

    /// None if the application has no operation for it.
    fn begin(&mut self, now: i64, application: &mut impl Application<Ticket = T>) -> Option<()> {
        let bytes =
            if let Pace::Rush(bytes) | Pace::Steady(bytes, _) = self.pace { Some(bytes) } else { None };
        let is_update = bytes.is_some() || !self.rng.percent(self.reads_percent);
        let (operation, ticket) = if is_update {
            let (update, ticket) = application.update(self.caller, &mut self.rng, bytes)?;
            (Operation::Propose(update.into()), ticket)
        } else {
            let (query, ticket) = application.query(self.caller, &mut self.rng)?;
            if self.follower_reads_percent > 0 && self.rng.percent(self.follower_reads_percent) {
                self.session.rotate(LocalTime(now));
                (Operation::ReadHere(query.into()), ticket)
            } else {
                (Operation::Read(query.into()), ticket)
            }
        };
        self.session.begin(operation, LocalTime(now));
        self.current = Some(Current { ticket, is_update, begun: now });
        Some(())
    }

    pub(super) fn receive(
        &mut self,
        scene: &mut Scene<'_>,
        mail: Mail,
        application: &mut impl Application<Ticket = T>,
    ) {
        let now = scene.now;
        self.card.deliver(now, mail);
        let received = if self.is_plain {
            self.socket.socket_mut().receive(&mut self.received)
        } else {
            self.socket.receive(&mut self.received)
        };
        self.flush(scene);
        if !received.expect("the simulated network returns no errors") {
            return;
        }
        let responses = self.received.messages().filter_map(|(_, body)| decode(body).ok());
        let responses: Vec<Response> = responses.collect();
        for response in responses {
            if let Some(ended) = self.session.on_response(response, LocalTime(now)) {
                self.session.follow_path(GROUP, &mut self.socket, LocalTime(now));
                self.on_ended(scene, &ended, application);
                let thinks = match self.pace {
                    Pace::Usual => self.thinks,
                    Pace::Steady(_, thinks) => thinks,
                    Pace::Fast | Pace::Rush(_) => HURRY_THINKS,
                };
                self.rest_until = now + self.rng.up_to(thinks).0;
            }
        }
    }

    fn on_ended(
        &mut self,
        scene: &mut Scene<'_>,
        ended: &Outcome,
        application: &mut impl Application<Ticket = T>,
    ) {
        let Some(Current { ticket, is_update, .. }) = self.current.take() else {
            return self.judge.complain(|| "a response arrived that matches no pending request".into());
        };
        let findings = &mut *scene.findings;
        let (answer, count) = match ended {
            Outcome::Applied { slot, result } if is_update => {
                (Answer::Applied { slot: *slot, result: &result.0 }, &mut findings.acknowledged)
            }
            Outcome::SessionLost if is_update => (Answer::Unknown, &mut findings.sessions_lost),
            Outcome::Value { value, .. } if !is_update => (Answer::Value(&value.0), &mut findings.reads),
            _ => return self.judge.complain(|| format!("{ended:?} is not a valid response to the request")),
        };
        *count += 1;
        application.ended(ticket, answer);
    }
}
