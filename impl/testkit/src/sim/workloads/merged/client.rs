//! The real client of a merged cluster on a simulated card. It begins operations without waiting for the earlier ones.

use std::net::SocketAddr;
use std::pin::Pin;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use leasehold_engine::host::Applied;
use leasehold_engine::support::clock::{millis, to_millis};
use leasehold_engine::support::rng::Rng;
use leasehold_node::merged;
use leasehold_store::client::{self, Link, Multiplexer};
use leasehold_store::pending::Pending;
use leasehold_transport::{Origin, Sender};
use spec::Span;

use super::fifo::{Fifo, Ticket};
use crate::sim::findings::Findings;
use crate::sim::hardware::card::{Card, Mail};
use crate::sim::hardware::keys;
use crate::sim::workloads::requests::application::{Answer, Application, Caller};
use crate::sim::world::workload::{CLUSTER, Pace, Scene, Wiring};

const TIMEOUT: Duration = Duration::from_secs(3);
const OPERATIONS_MAX: usize = 3;
/// The longest time between two operations at a fast pace.
const HURRY_THINKS: Span = millis(5);

enum Awaited {
    Update(Pending<Applied>),
    Read(Pending<Vec<u8>>),
}

pub(super) struct Client {
    caller: Caller,
    pub(super) address: SocketAddr,
    card: Card,
    multiplexer: Multiplexer<Card>,
    client: merged::Client,
    sender: Pin<Box<dyn Future<Output = ()>>>,
    /// Oldest first, each with the time at which it began.
    operations: Vec<(i64, Ticket, Awaited)>,
    /// When the first operation began that has failed since the last answer. Giving up does not end a wait.
    failing_since: Option<i64>,
    rng: Rng,
    thinks: Span,
    reads_percent: u64,
    pace: Pace,
    rest_until: i64,
    due: Option<i64>,
}

impl Client {
    pub(super) fn new(index: u8, wiring: &mut Wiring<'_>) -> Self {
        let (plan, card, mut rng) = (wiring.plan, Card::default(), Rng::seeded(wiring.rng.next_u64()));
        let origin = Origin { cluster: CLUSTER, sender: Sender::Client(index.into()), generation: 0 };
        let socket = keys::socket(
            card.clone(),
            origin,
            plan.datagram_bytes,
            wiring.credentials(index),
            rng.next_u64(),
        );
        let (client, multiplexer) =
            client::Client::over(Link::over(socket, wiring.servers), None, 1, Rng::seeded(rng.next_u64()));
        let (client, sender) = merged::Client::with_sender(&client.with_timeout(TIMEOUT));
        Self {
            caller: Caller::Client(index),
            address: ([10, 0, 1, 1], 2000 + u16::from(index)).into(),
            card,
            multiplexer,
            client,
            sender: Box::pin(sender),
            operations: Vec::new(),
            failing_since: None,
            rng,
            thinks: plan.clients_think,
            reads_percent: plan.reads_percent,
            pace: Pace::Usual,
            rest_until: 0,
            due: None,
        }
    }

    pub(super) fn doing(&self, now: i64) -> String {
        self.waits_since()
            .map_or("thinks".into(), |since| format!("has waited for {} ms", to_millis(Span(now - since))))
    }

    pub(super) fn go_at(&mut self, pace: Pace, now: i64) {
        (self.pace, self.rest_until) = (pace, self.rest_until.min(now));
    }

    pub(super) fn is_idle(&self) -> bool {
        self.operations.is_empty()
    }

    pub(super) fn waits_since(&self) -> Option<i64> {
        self.operations.first().map(|&(begun, ..)| self.failing_since.unwrap_or(begun))
    }

    pub(super) fn next(&self, begins: bool) -> Option<i64> {
        let may_begin = begins && self.operations.len() < OPERATIONS_MAX;
        self.due.into_iter().chain(may_begin.then_some(self.rest_until)).min()
    }

    pub(super) fn deliver(&mut self, now: i64, mail: Mail) {
        self.card.deliver(now, mail);
    }

    pub(super) fn act(&mut self, scene: &mut Scene<'_>, application: &mut Fifo, begins: bool) {
        self.card.set_time(scene.now);
        self.multiplexer.turn().expect("the simulated network returns no errors");
        if begins && self.operations.len() < OPERATIONS_MAX && self.rest_until <= scene.now {
            self.begin(scene.now, application);
        }
        let _ = poll(&mut self.sender);
        self.take_answers(application, scene.findings);
        self.multiplexer.take_orders();
        self.due = self.multiplexer.next_due().map(|at| Card::world_time(at.0));
        scene.sent.extend(self.card.take_sent(self.address));
    }

    fn begin(&mut self, now: i64, application: &mut Fifo) {
        let (bytes, thinks) = match self.pace {
            Pace::Usual => (None, self.thinks),
            Pace::Fast => (None, HURRY_THINKS),
            Pace::Rush(bytes) => (Some(bytes), HURRY_THINKS),
            Pace::Steady(bytes, thinks) => (Some(bytes), thinks),
        };
        self.rest_until = now + 1 + self.rng.up_to(thinks).0;
        self.operations.extend(if bytes.is_none() && self.rng.percent(self.reads_percent) {
            let drawn = application.query(self.caller, &mut self.rng);
            drawn.map(|(query, ticket)| (now, ticket, Awaited::Read(self.client.read(query))))
        } else {
            let drawn = application.update(self.caller, &mut self.rng, bytes);
            drawn.map(|(update, ticket)| (now, ticket, Awaited::Update(self.client.propose(update))))
        });
    }

    fn take_answers(&mut self, application: &mut Fifo, findings: &mut Findings) {
        for (begun, ticket, mut awaited) in std::mem::take(&mut self.operations) {
            let polled = match &mut awaited {
                Awaited::Update(update) => poll(update).map_ok(|(slot, result)| (Some(slot), result)),
                Awaited::Read(read) => poll(read).map_ok(|value| (None, value)),
            };
            let Poll::Ready(ended) = polled else {
                self.operations.push((begun, ticket, awaited));
                continue;
            };
            self.failing_since = ended.as_ref().err().and(self.failing_since.or(Some(begun)));
            let answer = match &ended {
                Ok((Some(slot), result)) => {
                    findings.acknowledged += 1;
                    Answer::Applied { slot: *slot, result }
                }
                Ok((None, value)) => {
                    findings.reads += 1;
                    Answer::Value(value)
                }
                Err(_) => Answer::Unknown,
            };
            application.ended(ticket, answer);
        }
    }
}

fn poll<F: Future + Unpin>(future: &mut F) -> Poll<F::Output> {
    Pin::new(future).poll(&mut Context::from_waker(Waker::noop()))
}
