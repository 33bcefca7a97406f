//! The timely dataflow: an exchange among all workers, whose epochs are the rounds of the search.
//!
//! timely routes the messages, between threads and between processes, and its frontier tells each worker when a round has ended
//! everywhere. No worker begins the next before that, so no more than two rounds' messages are ever in flight.

use std::cell::RefCell;
use std::mem::ManuallyDrop;
use std::rc::Rc;
use std::time::{Duration, Instant};

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_bytes::ByteBuf;
use timely::WorkerConfig;
use timely::communication::allocator::ProcessBuilder;
use timely::communication::allocator::zero_copy::allocator::TcpBuilder;
use timely::communication::allocator::zero_copy::initialize::initialize_networking_from_sockets;
use timely::communication::{Allocator, Hooks};
use timely::container::CapacityContainerBuilder;
use timely::dataflow::InputHandle;
use timely::dataflow::channels::pact;
use timely::dataflow::operators::generic::operator::Operator;
use timely::worker::Worker;

use crate::connection::{Connection, Connections};
use crate::error::Error;

/// A waiting worker looks this often whether a process has failed.
const POLL: Duration = Duration::from_millis(20);
/// A wait is reported after so long, and whenever it has doubled. It is not ended: a large checkpoint may take any time.
const LONG_WAIT: Duration = Duration::from_secs(5);

/// Is told which worker waits, for which others, and for how long.
type OnLongWait<'a> = &'a dyn Fn(usize, &[usize], Duration);

/// The receiver, the sender, the round, and the payload.
type Letter = (u64, usize, u64, ByteBuf);

/// What it takes to make a worker's [`Exchange`], on that worker's thread.
pub(crate) struct Endpoint(TcpBuilder);

/// Starts timely's network threads on these connections. Returns an endpoint for each worker of this process.
pub(crate) fn endpoints(
    connections: Vec<Option<Connection>>,
    me: usize,
    workers: usize,
) -> Result<Vec<Endpoint>, Error> {
    let hooks = Hooks::default();
    let local = ProcessBuilder::new_typed_vector(workers, hooks.refill.clone(), None);
    let (builders, threads) = initialize_networking_from_sockets(local, connections, me, workers, hooks)
        .map_err(|error| Error::refused(format!("cannot start the network threads: {error}")))?;
    // Dropping it would wait for those threads, which never end.
    std::mem::forget(threads);
    Ok(builders.into_iter().map(Endpoint).collect())
}

#[derive(Default)]
struct Inbox {
    letters: Vec<Letter>,
    /// The first round that has not ended everywhere.
    frontier: u64,
}

/// One worker's end of the dataflow.
pub(crate) struct Exchange<'a> {
    /// Never dropped: timely's own shutdown needs every process to be alive. [`Connections`] has one that does not.
    worker: ManuallyDrop<Worker>,
    input: ManuallyDrop<InputHandle<u64, CapacityContainerBuilder<Vec<Letter>>>>,
    inbox: Rc<RefCell<Inbox>>,
    connections: &'a Connections,
    on_long_wait: OnLongWait<'a>,
}

impl<'a> Exchange<'a> {
    pub(crate) fn new(
        endpoint: Endpoint,
        connections: &'a Connections,
        on_long_wait: OnLongWait<'a>,
    ) -> Self {
        // A worker without a clock never parks, and would spin while it waits.
        let mut worker =
            Worker::new(WorkerConfig::default(), Allocator::Tcp(endpoint.0.build()), Some(Instant::now()));
        let (mut input, inbox) = (InputHandle::new(), Rc::new(RefCell::new(Inbox::default())));
        let filled = Rc::clone(&inbox);
        worker.dataflow::<u64, _, _>(|scope| {
            let by_receiver = pact::Exchange::new(|letter: &Letter| letter.0);
            input.to_stream(scope).sink(by_receiver, "inbox", move |(arrived, frontier)| {
                let mut inbox = filled.borrow_mut();
                arrived.for_each(|_, letters: &mut Vec<Letter>| inbox.letters.append(letters));
                inbox.frontier = frontier.frontier().first().copied().unwrap_or(u64::MAX);
            });
        });
        Self {
            worker: ManuallyDrop::new(worker),
            input: ManuallyDrop::new(input),
            inbox,
            connections,
            on_long_wait,
        }
    }

    /// This worker's number among those of all processes.
    pub(crate) fn me(&self) -> usize {
        self.worker.index()
    }

    pub(crate) fn workers(&self) -> usize {
        self.worker.peers()
    }

    /// A round in which each worker sends each other at most one message. Returns those for this one, by sender.
    pub(crate) fn scatter<T: Serialize + DeserializeOwned>(
        &mut self,
        messages: impl Iterator<Item = (usize, T)>,
    ) -> Result<Vec<(usize, T)>, Error> {
        let received = self.round(messages.map(|(to, message)| (to, encode(&message))).collect(), false)?;
        received.into_iter().map(|(from, bytes)| Ok((from, decode(from, &bytes)?))).collect()
    }

    /// A round in which each worker tells all the same. Returns what each has told.
    pub(crate) fn gather<T: Serialize + DeserializeOwned>(&mut self, message: &T) -> Result<Vec<T>, Error> {
        let bytes = encode(message);
        let received = self.round((0..self.workers()).map(|to| (to, bytes.clone())).collect(), true)?;
        // A worker that went unheard would count as one without work, and the search as exhausted.
        assert!(
            received.iter().map(|&(from, _)| from).eq(0..self.workers()),
            "a round ended before every worker had reported"
        );
        received.into_iter().map(|(from, bytes)| decode(from, &bytes)).collect()
    }

    /// Waits for all workers. It follows the use of a disk, because a wait in [`Self::scatter`] cannot tell who is late.
    pub(crate) fn meet(&mut self) -> Result<(), Error> {
        self.gather(&true).map(drop)
    }

    /// Whether another worker has begun the next round, or none will.
    pub(crate) fn is_awaited(&mut self) -> bool {
        self.worker.step();
        !self.inbox.borrow().letters.is_empty() || self.connections.check().is_err()
    }

    /// Sleeps until [`Self::is_awaited`].
    pub(crate) fn wait_for_others(&mut self) {
        while !self.is_awaited() {
            self.worker.step_or_park(Some(POLL));
        }
    }

    /// Keeps the dataflow going, for the others' sake, until `is_over`.
    pub(crate) fn serve_until(&mut self, is_over: impl Fn() -> bool) {
        while !is_over() {
            self.worker.step_or_park(Some(POLL));
        }
    }

    fn round(
        &mut self,
        messages: Vec<(usize, Vec<u8>)>,
        all_speak: bool,
    ) -> Result<Vec<(usize, Vec<u8>)>, Error> {
        let (me, round) = (self.me(), *self.input.time());
        for (to, bytes) in messages {
            self.input.send((to as u64, me, round, ByteBuf::from(bytes)));
        }
        self.input.advance_to(round + 1);
        let (begun, mut long_wait) = (Instant::now(), LONG_WAIT);
        while self.inbox.borrow().frontier <= round {
            self.connections.check()?;
            self.worker.step_or_park(Some(POLL));
            if all_speak && begun.elapsed() >= long_wait {
                let letters = &self.inbox.borrow().letters;
                let is_unheard =
                    |&worker: &usize| !letters.iter().any(|letter| (letter.1, letter.2) == (worker, round));
                (self.on_long_wait)(
                    me,
                    &(0..self.workers()).filter(is_unheard).collect::<Vec<_>>(),
                    long_wait,
                );
                long_wait *= 2;
            }
        }
        let letters = &mut self.inbox.borrow_mut().letters;
        let mut received: Vec<_> = letters
            .extract_if(.., |letter| letter.2 == round)
            .map(|(_, from, _, bytes)| (from, bytes.into_vec()))
            .collect();
        received.sort_unstable_by_key(|&(from, _)| from);
        Ok(received)
    }
}

fn encode(message: &impl Serialize) -> Vec<u8> {
    postcard::to_vec(message).expect("every sequence has a known length")
}

fn decode<T: DeserializeOwned>(from: usize, bytes: &[u8]) -> Result<T, Error> {
    postcard::from_bytes(bytes)
        .map_err(|error| Error::refused(format!("cannot read a message of worker {from}: {error}")))
}
