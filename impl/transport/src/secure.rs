//! A network on which every datagram is authenticated and encrypted.
//!
//! [`Secure`] wraps a [`Network`]. Two addresses first perform a Noise handshake (pattern KKpsk0): each knows the other's static
//! key, and both know the cluster's secret. The resulting keys belong to one session between the two processes, so datagrams
//! cannot be replayed in another. Within a session, a sliding window rejects duplicates. Datagrams are authenticated before
//! decoding.
//!
//! - An index in each datagram names the receiver's session. Rekeying is a new handshake with a new index, so it tolerates
//!   reordering: for a while, the old keys still decrypt datagrams in flight.
//! - A responder uses new keys only after the initiator has, so a replayed initiation has no effect.
//! - If both sides initiate at once, both handshakes complete. Each side accepts both sessions and sends on the one established
//!   last.
//! - An unanswered initiation is retransmitted unchanged, with backoff, and gets the same response. Each side computes the keys
//!   once, however slow the link or the machines.
//! - Rejecting a sender without the secret costs one hash. Under a flood of handshakes made with the secret (or replayed),
//!   senders must prove their address before any asymmetric work (`cookie.rs`).
//! - A rejected peer that has the secret is told why (`refusal.rs`).
//! - A peer that lost its keys in a restart sends a reset, which triggers a new handshake at once (`reset.rs`).
//! - An unauthenticated datagram never gets a longer response.
//! - On a machine with several addresses, a server's session keeps the local address of its handshake. So an answer leaves from
//!   the address that was asked, and nothing unauthenticated can change that.
//! - All state is bounded: sessions, half-open handshakes, queued datagrams and log lines.
//!
//! There are no timers: sending triggers any retries.

mod cookie;
mod credentials;
mod entropy;
mod handshake;
mod keys;
mod log;
mod noise;
mod packet;
mod rate;
mod refusal;
mod reset;
mod route;
mod session;
#[cfg(test)]
mod tests;
mod window;

use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

pub use credentials::{ClientKeys, Credentials};
pub use entropy::Entropy;
pub use keys::{KeyFileError, NotAKey, PrivateKey, PublicKey, Secret, one_or_more};
pub use packet::OVERHEAD;
pub use refusal::Refusal;
pub use session::RekeyPolicy;

use crate::datagram::{Counters, DATAGRAM_BYTES_MAX, DropReason, Origin, Peer};
use crate::network::Network;
use cookie::Cookies;
use credentials::Claim;
use handshake::{Answered, initiation_key};
pub(crate) use log::RateLimitedLog;
use noise::HASH_BYTES;
use packet::Packet;
use rate::Rate;
use route::{RETRY, Route, SESSIONS_MAX, is_servers};
use session::Session;

/// Maximum datagrams examined per call: most of a flood is dropped here, and the caller's timers must still run.
const LOOKS_MAX: usize = 1024;
/// Maximum cached handshake responses. The oldest are evicted, along with their sessions if unused.
const ANSWERED_MAX: usize = 256;
/// Maximum clients with a session. The one silent for longest is evicted.
const CLIENTS_MAX: usize = 4096;

/// Maximum refusals and resets per second, to limit responses to a flood of garbage.
const ANSWERS_MAX: u32 = 1024;

/// A network that only those with a key can use.
#[derive(Debug)]
pub struct Secure<N> {
    network: N,
    entropy: Entropy,
    cluster: u64,
    /// The local identity.
    me: Claim,
    credentials: Credentials,
    /// The local public key, cached because it is slow to compute.
    public: PublicKey,
    /// MAC keys for incoming initiations, one per secret, so that rejecting a stranger costs one hash.
    initiation_keys: Vec<[u8; HASH_BYTES]>,
    policy: RekeyPolicy,
    /// Keyed by the index that the peer puts in its datagrams.
    sessions: BTreeMap<u32, Session>,
    answered: VecDeque<Answered>,
    routes: BTreeMap<SocketAddr, Route>,
    cookies: Cookies,
    log: RateLimitedLog,
    /// The rate of refusals and resets sent.
    answers: Rate,
    drops: Counters,
    /// Whether any server has ever accepted this endpoint. If so, its requests may have taken effect.
    was_let_in: bool,
    refusal: Option<Refusal>,
    sealed: Vec<u8>,
    buffer: Vec<u8>,
}

impl<N: Network> Secure<N> {
    /// Secures a network for the sender that `origin` names.
    pub fn new(network: N, mut entropy: Entropy, origin: Origin, credentials: Credentials) -> Self {
        let public = credentials.key.public();
        Self {
            network,
            cookies: Cookies::new(&mut entropy),
            entropy,
            cluster: origin.cluster,
            me: Claim::of(origin),
            initiation_keys: credentials
                .secrets
                .iter()
                .map(|secret| initiation_key(secret, &public))
                .collect(),
            public,
            credentials,
            policy: RekeyPolicy::default(),
            sessions: BTreeMap::new(),
            answered: VecDeque::new(),
            routes: BTreeMap::new(),
            log: RateLimitedLog::default(),
            answers: Rate::default(),
            drops: Counters::default(),
            was_let_in: false,
            refusal: None,
            sealed: Vec::new(),
            buffer: vec![0; DATAGRAM_BYTES_MAX],
        }
    }

    /// Sets the limits on key lifetime.
    #[must_use]
    pub fn with_policy(mut self, policy: RekeyPolicy) -> Self {
        self.policy = policy;
        self
    }

    /// The reason a server rejected this endpoint, provided no server has ever accepted it.
    #[must_use]
    pub fn refusal(&self) -> Option<Refusal> {
        self.refusal.filter(|_| !self.was_let_in)
    }

    /// Handles a raw datagram. Returns the plaintext length and the peer; `None` for a handshake or if authentication fails.
    fn take(&mut self, length: usize, from: SocketAddr, out: &mut [u8]) -> Option<(usize, Peer)> {
        let buffer = std::mem::take(&mut self.buffer);
        let taken = match Packet::of(&buffer[..length]) {
            Some(Packet::Data { index, number, sealed }) => self.on_data(index, number, sealed, from, out),
            Some(Packet::Initiation(message)) => self.on_initiation(message, from).map(|()| None),
            Some(Packet::Response(message)) => self.on_response(message, from).map(|()| None),
            Some(Packet::Cookie(message)) => self.on_cookie(message, from).map(|()| None),
            Some(Packet::Refusal(message)) => self.on_refusal(message, from).map(|()| None),
            Some(Packet::Reset(message)) => self.on_reset(message, from).map(|()| None),
            None => Err(DropReason::NotAuthentic),
        };
        self.buffer = buffer;
        taken.unwrap_or_else(|reason| {
            self.drops.count_drop(reason);
            None
        })
    }

    /// Decrypts into `out`. Returns `None` for an empty datagram, which only confirms the keys.
    fn on_data(
        &mut self,
        index: u32,
        number: u64,
        sealed: &[u8],
        from: SocketAddr,
        out: &mut [u8],
    ) -> Result<Option<(usize, Peer)>, DropReason> {
        let now = self.network.now();
        let is_its = |session: &&mut Session| session.address == from && now < session.expires;
        let Some(session) = self.sessions.get_mut(&index).filter(is_its) else {
            self.send_reset(index, number, from);
            return Err(DropReason::NoSession);
        };
        let length = session.open(number, sealed, out)?;
        // If both sides initiated at once, the peer may be sending on the session that is the older one here.
        let in_use = (now + self.policy.grace).min(session.born + self.policy.reject_after);
        session.expires = session.expires.max(in_use);
        let (peer, born, is_worn) = (session.peer, session.born, session.is_worn(&self.policy));
        if !session.confirmed {
            session.confirmed = true;
            self.adopt(index, from, now);
            self.routes.entry(from).and_modify(|route| route.note_answer(born, now));
        }
        // Only the client can begin a handshake. A reset makes it do so, and it keeps these keys meanwhile.
        if is_worn && matches!(peer, Peer::Client(_)) && self.session_to(from, now) == Some(index) {
            self.send_reset(index, number, from);
        }
        let arrived_at = self.arrived_at();
        if let Some(route) = self.routes.get_mut(&from) {
            (route.silent_since, route.heard, route.known_as) = (None, now, arrived_at);
        }
        Ok((length > 0).then_some((length, peer)))
    }

    /// The local address of the datagram that is being handled. None on a client: any address will do for it, and the kernel's
    /// choice follows changes of the routes.
    fn arrived_at(&self) -> Option<IpAddr> {
        self.network.arrived_at().filter(|_| self.me != Claim::Client)
    }

    /// Answers the datagram that is being handled, outside any session.
    fn reply(&mut self, to: SocketAddr, datagram: &[u8]) {
        self.network.send_from(self.arrived_at(), to, datagram);
    }

    /// Makes this the session for sending to `address`.
    fn adopt(&mut self, index: u32, address: SocketAddr, now: Duration) {
        if !self.routes.contains_key(&address) {
            self.make_room();
        }
        let route = self.routes.entry(address).or_insert_with(|| Route::new(now));
        for old in &route.sessions {
            if let Some(session) = self.sessions.get_mut(old) {
                session.expires = session.expires.min(now + self.policy.grace);
            }
        }
        route.sessions.push_front(index);
        if route.sessions.len() > SESSIONS_MAX {
            route.sessions.pop_back().and_then(|old| self.sessions.remove(&old));
        }
        (route.silent_since, route.heard) = (None, now);
        (route.pause, route.pending) = (RETRY, Vec::new());
        self.was_let_in = true;
        for datagram in route.take_queue(now) {
            self.seal_and_send(index, address, &datagram);
        }
    }

    /// Evicts the client silent for longest, if there are too many.
    fn make_room(&mut self) {
        if self.routes.len() < CLIENTS_MAX + self.credentials.servers.len() {
            return;
        }
        let servers = &self.credentials.servers;
        let clients = self.routes.iter().filter(|(address, _)| !is_servers(servers, **address));
        let oldest = clients.min_by_key(|(_, route)| route.heard).map(|(&address, _)| address);
        if let Some(route) = oldest.and_then(|address| self.routes.remove(&address)) {
            for index in route.sessions {
                self.sessions.remove(&index);
            }
        }
    }

    /// The session to send on.
    fn session_to(&self, to: SocketAddr, now: Duration) -> Option<u32> {
        let &index = self.routes.get(&to)?.sessions.front()?;
        self.sessions
            .get(&index)
            .filter(|session| now < session.born + self.policy.reject_after)
            .map(|_| index)
    }

    fn seal_and_send(&mut self, index: u32, to: SocketAddr, datagram: &[u8]) -> bool {
        let Some(session) = self.sessions.get_mut(&index) else { return false };
        let source = session.source;
        match session.seal(datagram, &mut self.sealed) {
            Some(sealed) => self.network.send_from(source, to, sealed),
            None => false,
        }
    }

    /// Removes an address's expired sessions.
    fn forget_expired(&mut self, address: SocketAddr, now: Duration) {
        let Some(route) = self.routes.get_mut(&address) else { return };
        route.sessions.retain(|index| {
            let lives = self.sessions.get(index).is_some_and(|session| now < session.expires);
            if !lives {
                self.sessions.remove(index);
            }
            lives
        });
    }

    /// Receives a datagram into `buffer` without blocking. Returns its length, source address and authenticated peer.
    ///
    /// # Errors
    /// If nothing can be received any more.
    pub fn receive(&mut self, buffer: &mut [u8]) -> io::Result<Option<(usize, SocketAddr, Peer)>> {
        for _ in 0..LOOKS_MAX {
            let Some((length, from)) = self.network.receive(&mut self.buffer)? else { return Ok(None) };
            if let Some((length, peer)) = self.take(length, from, buffer) {
                return Ok(Some((length, from, peer)));
            }
        }
        Ok(None)
    }

    /// Sends a datagram, adding [`OVERHEAD`] bytes. Returns true if it was sent, or queued for a handshake.
    pub fn send(&mut self, to: SocketAddr, datagram: &[u8]) -> bool {
        let now = self.network.now();
        self.forget_expired(to, now);
        let current = self.session_to(to, now);
        if is_servers(&self.credentials.servers, to) {
            let route = self.routes.entry(to).or_insert_with(|| Route::new(now));
            route.speak(datagram, self.me == Claim::Client, now);
            let worn = current
                .and_then(|index| self.sessions.get(&index))
                .is_none_or(|s| s.is_due(now, &self.policy));
            if worn || route.is_silent(now) {
                match current {
                    None => route.enqueue((now, datagram.to_vec())),
                    Some(_) => route.repeat_unheard(), // The peer may have lost the old keys.
                }
                self.shake_hands(to, now);
            }
            return match current {
                Some(index) => self.seal_and_send(index, to, datagram),
                None => true,
            };
        }
        current.is_some_and(|index| self.seal_and_send(index, to, datagram))
    }

    /// Sends a datagram that gets no answer, so the silence after it is no reason for a handshake.
    pub(crate) fn send_unanswered(&mut self, to: SocketAddr, datagram: &[u8]) -> bool {
        self.session_to(to, self.network.now()).is_some_and(|index| self.seal_and_send(index, to, datagram))
    }

    /// Replaces a server's keys. Handshakes started with other keys continue.
    pub fn set_keys(&mut self, server: u8, keys: Vec<PublicKey>) {
        let (servers, place) = (&mut self.credentials.servers, usize::from(server));
        servers.resize_with(servers.len().max(place + 1), || (None, Vec::new()));
        servers[place].1 = keys;
    }

    /// Changes a server's address. Datagrams in flight to the old one are lost, as on any network.
    pub fn set_address(&mut self, server: u8, address: SocketAddr) {
        let Some((known, _)) = self.credentials.servers.get_mut(usize::from(server)) else { return };
        let old = known.replace(address);
        if old == Some(address) {
            return;
        }
        // Other servers may share either address, and the keys to try change at both.
        for at in old.into_iter().chain([address]) {
            self.routes.entry(at).and_modify(|route| route.pending.clear());
        }
        if let Some(old) = old
            && !is_servers(&self.credentials.servers, old)
            && let Some(route) = self.routes.remove(&old)
        {
            for index in route.sessions {
                self.sessions.remove(&index);
            }
        }
    }

    /// The underlying network.
    pub fn network(&self) -> &N {
        &self.network
    }

    /// The underlying network, for waiting on it.
    pub fn network_mut(&mut self) -> &mut N {
        &mut self.network
    }

    /// Counts of datagrams dropped as unauthenticated or duplicate.
    pub fn drops(&self) -> &Counters {
        &self.drops
    }

    /// A warning about a rejected peer, if there is one.
    pub fn take_warning(&mut self) -> Option<String> {
        self.log.take()
    }
}
