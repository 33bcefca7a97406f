//! The client's thread. It multiplexes operations over one socket, each in its own session.

use std::collections::{BTreeSet, VecDeque};
use std::io;
use std::net::SocketAddr;
use std::sync::mpsc::{Receiver, TryRecvError};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use leasehold_engine::server::{MEMBERS_POLL_EVERY, MEMBERS_REQUEST};
use leasehold_engine::support::clock::millis;
use leasehold_engine::support::error::Error;
use leasehold_engine::support::rng::Rng;
use leasehold_engine::wire::client_message::{Answer, GROUP, Request, RequestKind, Response};
use leasehold_engine::wire::names::Address;
use leasehold_engine::wire::paths::Paths;
use leasehold_transport::{Network, Udp};
use litemap::LiteMap;
use spec::{LocalTime, Slot, Span};
use tokio::sync::oneshot;

use super::link::Link;
use super::{ClientError, Completion, Done, span};
use super::{Operation, Session};
use crate::kv::router::Router;
use crate::kv::{Query, Reply};

/// Maximum operations in flight per group. Each update in flight needs a session, and servers keep a limited number.
const SESSIONS_MAX: usize = 256;
/// A read begins only while fewer operations than this are in flight. More reads are no faster, and long answers overflow the socket.
const READS_MAX: usize = 64;
/// Interval between timeout checks for operations that wait for a session.
const SWEEP_EVERY: Span = millis(10);
/// Interval between membership requests to all servers while searching: the list may be full of servers that are gone.
const SEARCH_EVERY: Span = millis(500);
/// The request number for the first group's members; the other groups' count down from it. No session uses these.
const MEMBERS: u64 = MEMBERS_REQUEST;
/// The request number for the store's directory, below those.
const DIRECTORY: u64 = MEMBERS - (1 << u16::BITS);

/// An operation submitted by a caller.
#[derive(Debug)]
pub(super) struct Order {
    pub(super) group: u16,
    pub(super) operation: Operation,
    pub(super) target: Target,
    pub(super) timeout: Duration,
    /// Whether the timeout begins anew while long answers arrive.
    pub(super) is_patient: bool,
    pub(super) done: Done,
}

/// A command to the thread.
#[derive(Debug)]
pub(super) enum Ordered {
    Operation(Order),
    /// Tell the time after this delay.
    Pause(Duration, oneshot::Sender<LocalTime>),
}

/// Which server is asked first.
#[derive(Clone, Debug)]
pub(super) enum Target {
    /// The last server used.
    Any,
    /// The last server used, for a router's request. The request is withdrawn if its group is silent and turns out not to have its keys.
    Owner,
    Server(Address),
    /// The next server in rotation.
    Next,
    /// This server, or else the next, for this operation only.
    Aside(Option<SocketAddr>),
}

/// What the thread has learnt of the network, as of the latest answer about the members.
#[derive(Debug, Default)]
pub(crate) struct Measured {
    /// The round trip to the server that gave it.
    pub(crate) round_trip: Duration,
    pub(crate) paths: Paths,
    /// What the operating system last refused to send, as of the latest timeout.
    pub(crate) send_error: Option<String>,
}

/// All operations of a client.
#[derive(Debug)]
pub struct Multiplexer<N = Udp> {
    link: Link<N>,
    rng: Rng,
    orders: Receiver<Ordered>,
    /// Shares its directory with the client's routers.
    routes: Router<()>,
    pub(super) measured: Arc<Mutex<Measured>>,
    /// Pending pauses: the deadline, and the channel to signal.
    pauses: Vec<(LocalTime, oneshot::Sender<LocalTime>)>,
    /// A session's index here is encoded in its request numbers.
    lanes: Vec<Lane>,
    groups: LiteMap<u16, Group>,
    sweep_at: LocalTime,
    learn_at: LocalTime,
    search_at: LocalTime,
}

/// A session, and the caller that waits for its operation.
#[derive(Debug)]
struct Lane {
    group: u16,
    session: Session,
    current: Option<Current>,
}

#[derive(Debug)]
struct Current {
    /// The operation, if it is for a [`Whom::Owner`].
    routed: Option<Operation>,
    /// The session's server, if the operation is for a [`Whom::Aside`].
    returns_to: Option<SocketAddr>,
    done: Done,
    timeout: Duration,
    is_patient: bool,
    deadline: LocalTime,
}

#[derive(Debug, Default)]
struct Group {
    lanes: usize,
    /// Where the latest operation ended, and so where a new lane begins.
    server: Option<SocketAddr>,
    /// A stack of idle lanes' indices. The most recently used session is the likeliest to be known to the servers.
    free: Vec<usize>,
    /// Operations that wait for a lane, with their deadlines.
    waiting: VecDeque<(Order, LocalTime)>,
}

impl Group {
    /// The operation that has waited longest, if it may begin.
    fn take_next(&mut self) -> Option<(Order, LocalTime)> {
        let in_flight = self.lanes - self.free.len();
        self.waiting.pop_front_if(|(order, _)| {
            in_flight
                < if matches!(order.operation, Operation::Propose(_)) { SESSIONS_MAX } else { READS_MAX }
        })
    }
}

impl<N: Network> Multiplexer<N> {
    pub(super) fn new(link: Link<N>, orders: Receiver<Ordered>, routes: Router<()>, rng: Rng) -> Self {
        let now = link.now();
        let (pauses, lanes, groups) = (Vec::new(), Vec::new(), LiteMap::new());
        Self {
            link,
            rng,
            orders,
            routes,
            measured: Arc::default(),
            pauses,
            lanes,
            groups,
            sweep_at: now,
            learn_at: now,
            search_at: now,
        }
    }

    /// Runs until all clones of the client are dropped and no caller awaits a result.
    pub(super) fn run(mut self) {
        while self.take_orders() || self.is_awaited() {
            if let Err(error) = self.turn() {
                return self.fail(&error);
            }
        }
    }

    /// Drains the order channel. Returns false once it is closed.
    pub fn take_orders(&mut self) -> bool {
        loop {
            match self.orders.try_recv() {
                Ok(Ordered::Pause(length, done)) => self.pauses.push((self.link.now() + span(length), done)),
                Ok(Ordered::Operation(order)) => {
                    let (group, deadline) = (order.group, self.link.now() + span(order.timeout));
                    self.group(group).waiting.push_back((order, deadline));
                    self.begin_waiting(group);
                }
                Err(TryRecvError::Empty) => return true,
                Err(TryRecvError::Disconnected) => return false,
            }
        }
    }

    fn is_awaited(&self) -> bool {
        let under_way = self.lanes.iter().filter_map(|lane| lane.current.as_ref()).map(|it| &it.done);
        let waiting = self.groups.values().flat_map(|group| &group.waiting).map(|(order, _)| &order.done);
        under_way.chain(waiting).any(|done| !done.is_closed())
    }

    /// Sends the requests that are due, waits, and handles the responses.
    pub fn turn(&mut self) -> io::Result<()> {
        let now = self.link.now();
        for Lane { group, session, .. } in &mut self.lanes {
            self.link.ask_if_due(session, *group, now);
        }
        if self.search_at <= now && self.lanes.iter().any(|lane| lane.session.is_searching()) {
            self.search_at = now + SEARCH_EVERY;
            self.search();
        }
        self.link.flush();
        self.link.wait(self.next_due())?;
        let mut is_news = false;
        while let Some((server, responses)) = self.link.receive()? {
            let now = self.link.now();
            if let Some(paths) = self.link.paths.remove(&server) {
                let round_trip = self.link.socket.round_trip(server).unwrap_or_default();
                *self.measured.lock().unwrap_or_else(PoisonError::into_inner) =
                    Measured { round_trip, paths, send_error: None };
            }
            while let Some((number, failure)) = self.link.failures.pop() {
                let place = Session::place_of(number);
                if let Some(lane) = self.lanes.get_mut(place)
                    && let Some(is_update) = lane.session.fail(number)
                {
                    self.end(place, Err(failure.error(is_update)));
                }
            }
            for response in responses {
                if let Response { number: DIRECTORY, answer: Answer::Value { value, .. } } = &response {
                    self.on_directory(&value.0);
                    continue;
                }
                let place = Session::place_of(response.number);
                let lane = self.lanes.get_mut(place);
                let Some(Lane { session, group, .. }) = lane else {
                    is_news |= self.on_members(server, &response, now);
                    continue;
                };
                is_news |= *group == GROUP && self.link.learn(&response);
                let leader = match &response.answer {
                    Answer::Redirect { leader, .. } => *leader,
                    Answer::Leader(leader) => Some(*leader),
                    _ => None,
                };
                let is_stranger = leader.is_some_and(|leader| !self.link.knows(leader));
                let outcome = session.on_response(response, now);
                if is_stranger || (outcome.is_some() && self.learn_at <= now) {
                    self.learn_at = now + MEMBERS_POLL_EVERY;
                    self.ask_for_members(server, GROUP);
                }
                if let Some(outcome) = outcome {
                    self.end(place, Ok(Completion { outcome, server }));
                }
            }
        }
        self.expire();
        let (lanes, now) = (&self.lanes, self.link.now());
        if self.link.look_for(|server| lanes.iter().any(|lane| lane.session.misses(server, now))) || is_news {
            let addresses = self.link.addresses();
            self.lanes.iter_mut().for_each(|lane| lane.session.set_servers(addresses.clone(), now));
        }
        Ok(())
    }

    /// Asks every server that was ever known for the members of the first group, which includes every server. Those that have left
    /// it are also asked about the groups that are searched for: a command of an earlier release may have left one behind there.
    fn search(&mut self) {
        let searching = self.lanes.iter().filter(|lane| lane.group != GROUP && lane.session.is_searching());
        let (groups, members): (BTreeSet<_>, _) =
            (searching.map(|lane| lane.group).collect(), self.link.addresses());
        let is_routed = |lane: &Lane| lane.current.as_ref().is_some_and(|it| it.routed.is_some());
        // A group without a majority cannot refuse keys that have left it.
        if self.lanes.iter().any(|lane| lane.session.is_searching() && is_routed(lane)) {
            let request =
                Request { number: DIRECTORY, ask: RequestKind::ReadStale(Query::Directory.encode().into()) };
            members.iter().for_each(|&server| self.link.push(server, GROUP, &request));
        }
        for server in self.link.known().collect::<Vec<_>>() {
            self.ask_for_members(server, GROUP);
            if !members.contains(&server) {
                groups.iter().for_each(|&group| self.ask_for_members(server, group));
            }
        }
    }

    /// Withdraws the requests that wait at the wrong group, except updates that it may have applied. Their router treats that group
    /// as it treats a removed one, and routes them anew.
    fn on_directory(&mut self, reply: &[u8]) {
        if Reply::decode(reply).ok().and_then(|reply| self.routes.adopt(reply)).is_none() {
            return;
        }
        for place in 0..self.lanes.len() {
            // Ending one begins the next that waits.
            while self.is_misrouted(&self.lanes[place]) {
                self.lanes[place].session.give_up();
                self.end(place, Err(ClientError::Removed(Slot::NONE).into()));
            }
        }
    }

    fn is_misrouted(&self, Lane { group, session, current }: &Lane) -> bool {
        match current.as_ref().and_then(|it| it.routed.as_ref()).filter(|_| session.unsettled().is_none()) {
            Some(Operation::Propose(update)) => self.routes.is_update_misrouted(*group, &update.0),
            Some(Operation::Read(query)) => self.routes.is_query_misrouted(*group, &query.0),
            _ => false,
        }
    }

    fn ask_for_members(&mut self, server: SocketAddr, group: u16) {
        self.link.push(
            server,
            group,
            &Request { number: MEMBERS - u64::from(group), ask: RequestKind::Members },
        );
    }

    /// Handles an answer to [`Self::ask_for_members`]. Returns whether the servers have changed.
    fn on_members(&mut self, server: SocketAddr, response: &Response, now: LocalTime) -> bool {
        match (u16::try_from(MEMBERS - response.number), &response.answer) {
            (Ok(GROUP), _) => return self.link.learn(response),
            (Ok(group), Answer::Members(members)) if members.are_leaders() => {
                let lanes = self.lanes.iter_mut().filter(|lane| lane.group == group);
                lanes.for_each(|lane| lane.session.try_outsider(server, now));
            }
            _ => {}
        }
        false
    }

    /// The next timer deadline, if any.
    pub fn next_due(&self) -> Option<LocalTime> {
        let lanes = self.lanes.iter().filter_map(|lane| {
            let deadline = lane.current.as_ref()?.deadline;
            Some(lane.session.next_send().map_or(deadline, |at| at.min(deadline)))
        });
        let waits = self.groups.values().any(|group| !group.waiting.is_empty());
        let pauses = self.pauses.iter().map(|(until, _)| *until);
        lanes.chain(pauses).chain(waits.then_some(self.sweep_at)).chain(self.link.next_due()).min()
    }

    fn group(&mut self, group: u16) -> &mut Group {
        self.groups.entry(group).or_default()
    }

    fn begin_waiting(&mut self, group: u16) {
        while let Some((order, deadline)) = self.group(group).take_next() {
            let place = self.free_lane(group);
            self.begin(place, order, deadline);
        }
    }

    /// Returns an idle lane, creating one if needed.
    fn free_lane(&mut self, id: u16) -> usize {
        let place = self.lanes.len();
        let group = self.group(id);
        if let Some(place) = group.free.pop() {
            return place;
        }
        group.lanes += 1;
        let rng = Rng::seeded(self.rng.next_u64());
        let mut session = Session::new(self.link.addresses(), rng).at_place(place);
        self.group(id).server.into_iter().for_each(|server| session.prefer(server));
        self.lanes.push(Lane { group: id, session, current: None });
        place
    }

    fn begin(&mut self, place: usize, order: Order, deadline: LocalTime) {
        let Order { operation, target, timeout, is_patient, done, .. } = order;
        let now = self.link.now();
        let Lane { session, current, .. } = &mut self.lanes[place];
        let routed = matches!(target, Target::Owner).then(|| operation.clone());
        let returns_to = matches!(target, Target::Aside(_)).then(|| session.target());
        match target {
            Target::Any | Target::Owner => {}
            Target::Server(server) => {
                self.link.address_of(&server).into_iter().for_each(|address| session.prefer(address));
            }
            Target::Aside(Some(server)) => session.prefer(server),
            Target::Next | Target::Aside(None) => session.rotate(now),
        }
        session.begin(operation, now);
        *current = Some(Current { routed, returns_to, done, timeout, is_patient, deadline });
    }

    /// Reports an operation's result, and starts the next one in its lane.
    fn end(&mut self, place: usize, ended: Result<Completion, Error>) {
        let Lane { group, current, session } = &mut self.lanes[place];
        let (id, current) = (*group, current.take());
        if let Some(Current { done, returns_to, .. }) = current {
            returns_to.into_iter().for_each(|server| session.prefer(server));
            let _ = done.send(ended); // The caller may have stopped waiting.
        }
        self.group(id).server = Some(self.lanes[place].session.target());
        self.group(id).free.push(place);
        self.begin_waiting(id);
    }

    /// Ends the pauses and operations whose deadline has passed.
    fn expire(&mut self) {
        let now = self.link.now();
        for (_, done) in self.pauses.extract_if(.., |(until, _)| *until <= now) {
            let _ = done.send(now); // The caller may have stopped waiting.
        }
        for place in 0..self.lanes.len() {
            let Lane { session, current, .. } = &mut self.lanes[place];
            if let Some(it) = current.as_mut().filter(|it| it.is_patient)
                && self.link.socket.is_receiving(session.target())
            {
                it.deadline = now + span(it.timeout);
            }
            let Some(timeout) = current.as_ref().filter(|it| it.deadline <= now).map(|it| it.timeout) else {
                continue;
            };
            let late: fn(Duration) -> ClientError = match session.unsettled() {
                Some(Operation::Propose(_)) => ClientError::OutcomeUnknown,
                Some(Operation::Change(_)) => ClientError::ChangeUnknown,
                Some(_) => ClientError::TransferUnknown,
                None => ClientError::NoAnswer,
            };
            session.give_up();
            if let Some((_, error)) = self.link.socket.take_send_error() {
                self.measured.lock().unwrap_or_else(PoisonError::into_inner).send_error = Some(error);
            }
            let error = self.link.refusal().map_or_else(|| late(timeout), ClientError::Refused);
            self.end(place, Err(error.into()));
        }
        if now < self.sweep_at {
            return;
        }
        self.sweep_at = now + SWEEP_EVERY;
        for (_, group) in self.groups.iter_mut().filter(|(_, group)| !group.waiting.is_empty()) {
            let waiting = std::mem::take(&mut group.waiting);
            let (late, waiting): (VecDeque<_>, _) =
                waiting.into_iter().partition(|(_, deadline)| *deadline <= now);
            group.waiting = waiting;
            for (Order { done, timeout, .. }, _) in late {
                let _ = done.send(Err(ClientError::NoAnswer(timeout).into())); // It was never sent.
            }
        }
    }

    /// Reports a socket failure to the waiting callers. An update that was sent may still be applied.
    fn fail(self, error: &io::Error) {
        for Lane { session, current, .. } in self.lanes {
            let Some(Current { done, timeout, .. }) = current else { continue };
            let is_open = matches!(session.unsettled(), Some(Operation::Propose(_)));
            let _ = done.send(Err(if is_open {
                ClientError::OutcomeUnknown(timeout)
            } else {
                ClientError::Io(io::Error::new(error.kind(), error.to_string()))
            }
            .into()));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn more_updates_than_reads_may_be_in_flight() {
        let (update, read) = (Operation::Propose("u".into()), Operation::Read("q".into()));
        for (operation, limit) in [(update, SESSIONS_MAX), (read, READS_MAX)] {
            let may_begin = |in_flight: usize| {
                let (operation, (done, _)) = (operation.clone(), oneshot::channel());
                let order = Order {
                    group: GROUP,
                    operation,
                    target: Target::Any,
                    timeout: Duration::ZERO,
                    is_patient: false,
                    done,
                };
                let waiting = [(order, LocalTime(0))].into();
                Group {
                    lanes: SESSIONS_MAX,
                    server: None,
                    free: (in_flight..SESSIONS_MAX).collect(),
                    waiting,
                }
                .take_next()
                .is_some()
            };
            assert_eq!([limit - 1, limit].map(may_begin), [true, false]);
        }
    }
}
