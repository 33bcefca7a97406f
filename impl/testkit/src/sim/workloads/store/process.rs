//! A client process: the real client on a simulated card, and one task, which may be paused or killed at any point.

use std::future::Future;
use std::net::SocketAddr;
use std::pin::Pin;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use leasehold_engine::support::rng::Rng;
use leasehold_store::client::{Client, Link, Multiplexer};
use leasehold_transport::{Credentials, Origin, Sender};
use spec::Span;

use crate::sim::hardware::card::{Card, Mail};
use crate::sim::hardware::keys;
use crate::sim::hardware::links::Flight;
use crate::sim::world::workload::CLUSTER;

/// Shorter than by default, so that a run has time for many commands, and some of them give up.
const TIMEOUT: Duration = Duration::from_millis(2_500);

/// Yields whether it has succeeded.
pub(super) type Task = Pin<Box<dyn Future<Output = bool>>>;

/// What a process reads from its configuration file.
pub(super) struct Settings {
    pub(super) servers: Vec<SocketAddr>,
    pub(super) groups: u16,
    pub(super) datagram_bytes: usize,
    pub(super) credentials: Option<Credentials>,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Signal {
    Kill,
    Pause(Span),
}

/// Why a process has stopped running.
pub(super) enum Stop {
    Exited(bool),
    Signalled(Signal),
}

pub(super) struct Process {
    pub(super) address: SocketAddr,
    card: Card,
    multiplexer: Multiplexer<Card>,
    task: Task,
    /// A signal, and after how many more turns it comes. In a turn the process takes a datagram, sends requests, or wakes up.
    signal: Option<(u64, Signal)>,
    paused_until: i64,
    /// What has arrived and is not read yet.
    inbox: Vec<Mail>,
    is_new: bool,
}

impl Process {
    /// `number` is that of no other process.
    pub(super) fn new(
        number: u16,
        settings: &Settings,
        signal: Option<(u64, Signal)>,
        (now, mut rng): (i64, Rng),
        task: impl FnOnce(Client) -> Task,
    ) -> Self {
        let origin = Origin { cluster: CLUSTER, sender: Sender::Client(number.into()), generation: 0 };
        let (card, credentials) = (Card::default(), settings.credentials.clone());
        card.set_time(now);
        let socket = keys::socket(card.clone(), origin, settings.datagram_bytes, credentials, rng.next_u64());
        let (client, multiplexer) =
            Client::over(Link::over(socket, &settings.servers), None, settings.groups, rng);
        Self {
            address: ([10, 0, 3, 1], number).into(),
            card,
            multiplexer,
            task: task(client.with_timeout(TIMEOUT)),
            signal,
            paused_until: now,
            inbox: Vec::new(),
            is_new: true,
        }
    }

    /// When it is next due to run.
    pub(super) fn next(&self) -> i64 {
        if self.is_new || !self.inbox.is_empty() {
            return self.paused_until;
        }
        self.multiplexer.next_due().map_or(i64::MAX, |at| Card::world_time(at.0).max(self.paused_until))
    }

    pub(super) fn deliver(&mut self, mail: Mail) {
        self.inbox.push(mail);
    }

    /// Takes one turn.
    pub(super) fn run(&mut self, now: i64, sent: &mut Vec<Flight>) -> Option<Stop> {
        if let Some((_, signal)) = self.signal.take_if(|(turns, _)| *turns == 0) {
            if let Signal::Pause(length) = signal {
                self.paused_until = now + length.0;
            }
            return Some(Stop::Signalled(signal));
        }
        self.signal.iter_mut().for_each(|(turns, _)| *turns -= 1);
        self.is_new = false;
        self.card.set_time(now);
        if !self.inbox.is_empty() {
            self.card.deliver(now, self.inbox.remove(0));
        }
        self.multiplexer.turn().expect("the simulated network returns no errors");
        let polled = self.task.as_mut().poll(&mut Context::from_waker(Waker::noop()));
        self.multiplexer.take_orders();
        sent.extend(self.card.take_sent(self.address));
        if let Poll::Ready(has_succeeded) = polled { Some(Stop::Exited(has_succeeded)) } else { None }
    }
}
