//! Per-address state: active sessions, pending handshakes and the datagrams queued for them.

use std::collections::VecDeque;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use snow::HandshakeState;

use super::cookie::Cookie;
use super::credentials::Owner;
use super::keys::{PublicKey, Secret};
use super::packet::INITIATION_BYTES;

/// Maximum datagrams queued for a handshake. The oldest are dropped.
const QUEUE_MAX: usize = 64;
/// Maximum time in the queue. By then the caller has retried, or has given up and its request must not be delivered.
const QUEUE_TERM: Duration = Duration::from_secs(1);
/// Maximum concurrent sessions per address. If both sides initiate at once, both handshakes complete.
pub(super) const SESSIONS_MAX: usize = 4;
/// Initial handshake retransmission timeout. It doubles with each retransmission.
pub(super) const RETRY: Duration = Duration::from_millis(100);
/// Maximum retransmission timeout.
pub(super) const RETRY_MAX: Duration = Duration::from_millis(400);
/// How long the same handshake is tried before a new one is computed.
pub(super) const PENDING_TERM: Duration = Duration::from_millis(10_000);
/// Minimum time without a response before a new handshake is tried, in case the peer has restarted.
pub(super) const SILENCE: Duration = Duration::from_millis(400);
/// Cap on the round-trip estimate. A handshake with a server that was down takes longer, but does not reflect the link's latency.
const ANSWER_MAX: Duration = Duration::from_secs(4);

/// A locally initiated handshake. It is retransmitted unchanged: the response may arrive after the next retry, and a new
/// handshake would repeat the work on both sides.
pub(super) struct Pending {
    pub(super) index: u32,
    pub(super) handshake: HandshakeState,
    pub(super) owner: Owner,
    pub(super) key: PublicKey,
    pub(super) secret: Secret,
    /// Which pair of the server's keys and the secrets this is.
    pub(super) pair: usize,
    pub(super) begun: Duration,
    /// The local address that the initiation leaves from; none leaves that to the kernel.
    pub(super) source: Option<IpAddr>,
    pub(super) initiation: [u8; INITIATION_BYTES],
    /// Whether the server has sent a refusal.
    pub(super) is_refused: bool,
}

impl Pending {
    /// Whether it is still retransmitted. A response is accepted for one more term, as it may be in flight.
    pub(super) fn is_tried(&self, now: Duration) -> bool {
        now.saturating_sub(self.begun) < PENDING_TERM
    }
}

impl std::fmt::Debug for Pending {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Pending({})", self.index)
    }
}

/// A datagram and its send time.
type Said = (Duration, Vec<u8>);

#[derive(Debug)]
pub(super) struct Route {
    /// Confirmed sessions, newest first. The first is used for sending.
    pub(super) sessions: VecDeque<u32>,
    /// At most two for each pair of the server's keys and the secrets, the newest last.
    pub(super) pending: Vec<Pending>,
    pub(super) tried_at: Option<Duration>,
    /// The current retransmission timeout.
    pub(super) pause: Duration,
    /// The pair of keys and secrets to try next.
    pub(super) next_pair: usize,
    pub(super) cookie: Option<(Cookie, Duration)>,
    /// The time of the first send since the peer was last heard from.
    pub(super) silent_since: Option<Duration>,
    pub(super) heard: Duration,
    /// The local address that the peer's data last arrived at, which is the one that it knows this side by.
    pub(super) known_as: Option<IpAddr>,
    /// How many handshakes were begun with a guess at that address.
    guesses: usize,
    /// The handshake's duration, a lower bound on the response time.
    answer_takes: Duration,
    /// On a client, the last datagram sent since `silent_since`.
    unheard: Said,
    queue: VecDeque<Said>,
}

impl Route {
    pub(super) fn new(now: Duration) -> Self {
        Self {
            sessions: VecDeque::new(),
            pending: Vec::new(),
            tried_at: None,
            pause: RETRY,
            next_pair: 0,
            cookie: None,
            silent_since: None,
            heard: now,
            known_as: None,
            guesses: 0,
            answer_takes: Duration::ZERO,
            unheard: (now, Vec::new()),
            queue: VecDeque::new(),
        }
    }

    /// Updates the round-trip estimate from a response to a datagram sent at `asked` or later.
    pub(super) fn note_answer(&mut self, asked: Duration, now: Duration) {
        self.answer_takes = now.saturating_sub(asked).min(ANSWER_MAX);
    }

    /// The local address for a new handshake. A peer ignores a server that speaks from another address than it expects, which is
    /// usually the `listed` one. But a name may mean something else there, so the kernel's choice gets every other round of `pairs`
    /// handshakes, until the peer's data settles it.
    pub(super) fn next_source(&mut self, listed: Option<IpAddr>, pairs: usize) -> Option<IpAddr> {
        if self.known_as.is_some() || listed.is_none() {
            return self.known_as;
        }
        let round = self.guesses / pairs;
        self.guesses += 1;
        listed.filter(|_| round.is_multiple_of(2))
    }

    pub(super) fn enqueue(&mut self, said: Said) {
        if self.queue.len() >= QUEUE_MAX {
            self.queue.pop_front();
        }
        self.queue.push_back(said);
    }

    /// Notes a send to the peer. A client keeps its last datagram until it gets a response, as its retry may go to another
    /// server.
    pub(super) fn speak(&mut self, datagram: &[u8], is_client: bool, now: Duration) {
        if is_client {
            self.unheard.0 = now;
            self.unheard.1.clear();
            self.unheard.1.extend_from_slice(datagram);
        }
        self.silent_since.get_or_insert(now);
    }

    /// Queues the last datagram for retransmission under new keys, unless the peer has been heard from since.
    pub(super) fn repeat_unheard(&mut self) {
        if self.silent_since.is_some() && !self.unheard.1.is_empty() {
            let unheard = std::mem::take(&mut self.unheard);
            self.enqueue(unheard);
        }
    }

    /// Drains the queue, skipping expired datagrams.
    pub(super) fn take_queue(&mut self, now: Duration) -> impl Iterator<Item = Vec<u8>> + use<> {
        let is_wanted = move |(at, _): &Said| now.saturating_sub(*at) <= QUEUE_TERM;
        std::mem::take(&mut self.queue).into_iter().filter(is_wanted).map(|(_, datagram)| datagram)
    }

    /// Whether a response is overdue: after three times the first round trip, as in TCP (RFC 6298).
    pub(super) fn is_silent(&self, now: Duration) -> bool {
        self.silent_since.is_some_and(|since| now.saturating_sub(since) >= SILENCE.max(3 * self.answer_takes))
    }
}

/// Every pair of server and key that may be at an address. There are several servers if one has taken over the address of another
/// that was removed, or whose new address is not yet known. The latest server comes first, because ids only rise.
pub(super) fn keys_at(
    servers: &[(Option<SocketAddr>, Vec<PublicKey>)],
    at: SocketAddr,
) -> impl Iterator<Item = (u8, PublicKey)> {
    let there = (0..=u8::MAX).zip(servers).rev().filter(move |(_, (address, _))| *address == Some(at));
    there.flat_map(|(server, (_, keys))| keys.iter().map(move |key| (server, *key)))
}

/// Whether it is a server's address.
pub(super) fn is_servers(servers: &[(Option<SocketAddr>, Vec<PublicKey>)], at: SocketAddr) -> bool {
    keys_at(servers, at).next().is_some()
}
