//! A network on which every datagram is authenticated and encrypted.
//!
//! [`Secure`] is laid over a [`Network`]. Before two addresses exchange anything, they shake hands with Noise
//! (pattern KKpsk0): each knows the other's static key, and both the cluster's secret. The keys that come of it
//! are for one session of the two processes, so nothing of it can be replayed in another; within a session a
//! sliding window takes each datagram once. A datagram is decoded only after it was found authentic.
//!
//! - An index in each datagram names the receiver's session. New keys are a new handshake with a new index, so
//!   datagrams may overtake each other while keys change: old keys open what is under way for a while.
//! - A responder uses new keys only once the initiator has: a replayed initiation comes to nothing.
//! - When both sides begin at once, both handshakes come through; either's keys open, and each side sends by those
//!   that came about last.
//! - A handshake that is not answered is sent again as it was, ever more seldom, and answered as before: however long the way
//!   and however slow the machines, both sides compute its keys once.
//! - Whoever lacks the secret costs one hash. Under a flood of handshakes from those who have it (or replay it),
//!   an address must be proved before any asymmetric work (`cookie.rs`).
//! - Whoever has the secret and is not let in is told why (`refusal.rs`).
//! - Whoever has forgotten the keys, because it was restarted, says so, and the other side shakes hands again at once
//!   (`reset.rs`).
//! - What is not authentic is answered by nothing that is longer.
//! - All that is kept is bounded: sessions, half-open handshakes, datagrams that wait, lines in the log.
//!
//! There are no timers: what must be tried again is tried when something is sent.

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
use std::net::SocketAddr;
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
use log::RateLimitedLog;
use noise::HASH_BYTES;
use packet::Packet;
use rate::Rate;
use route::{RETRY, Route, SESSIONS_MAX, is_servers};
use session::Session;

/// Datagrams that are looked at in one call before the caller gets on with other things: most of a flood is
/// dropped here, and timers must run meanwhile.
const LOOKS_MAX: usize = 1024;
/// Handshakes whose answers are kept, at most; the oldest make room, and their sessions if nobody has used them.
const ANSWERED_MAX: usize = 256;
/// Clients with a session at most; who was not heard of the longest makes room.
const CLIENTS_MAX: usize = 4096;

/// Refusals and resets in a second at most: a flood of nonsense is not worth more answers.
const ANSWERS_MAX: u32 = 1024;

/// A network that only those with a key can use.
#[derive(Debug)]
pub struct Secure<N> {
    network: N,
    entropy: Entropy,
    cluster: u64,
    /// Who one is.
    me: Claim,
    credentials: Credentials,
    /// The public key of one's own: it takes long to compute.
    public: PublicKey,
    /// What initiations to this one are authenticated with, for each secret: a stranger costs one hash.
    initiation_keys: Vec<[u8; HASH_BYTES]>,
    policy: RekeyPolicy,
    /// By the index that the other side puts into its datagrams.
    sessions: BTreeMap<u32, Session>,
    answered: VecDeque<Answered>,
    routes: BTreeMap<SocketAddr, Route>,
    cookies: Cookies,
    log: RateLimitedLog,
    /// Refusals and resets.
    answers: Rate,
    drops: Counters,
    /// Whether a server has ever let this one in: then what was said to it may have had an effect.
    was_let_in: bool,
    refusal: Option<Refusal>,
    sealed: Vec<u8>,
    buffer: Vec<u8>,
}

impl<N: Network> Secure<N> {
    /// Guards a network for whoever sends datagrams of this origin.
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

    /// The same with other limits to how long keys are used.
    #[must_use]
    pub fn with_policy(mut self, policy: RekeyPolicy) -> Self {
        self.policy = policy;
        self
    }

    /// Why a server does not let this one in, if none ever has.
    #[must_use]
    pub fn refusal(&self) -> Option<Refusal> {
        self.refusal.filter(|_| !self.was_let_in)
    }

    /// Takes a datagram as it came. The length of what was in it, and from whom; none if it was a handshake, or
    /// not authentic.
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

    /// What was in it; none if it is only a sign that the keys are there.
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
        // Where both sides began at once, the other one may send by keys that are the older ones here.
        let in_use = (now + self.policy.grace).min(session.born + self.policy.reject_after);
        session.expires = session.expires.max(in_use);
        let (peer, born) = (session.peer, session.born);
        if !session.confirmed {
            session.confirmed = true;
            self.adopt(index, from, now);
            self.routes.entry(from).and_modify(|route| route.note_answer(born, now));
        }
        if let Some(route) = self.routes.get_mut(&from) {
            (route.silent_since, route.heard) = (None, now);
        }
        Ok((length > 0).then_some((length, peer)))
    }

    /// Sends by this session from now on.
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

    /// Forgets the client that was not heard of the longest, if there are too many.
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

    /// The session to send by.
    fn session_to(&self, to: SocketAddr, now: Duration) -> Option<u32> {
        let &index = self.routes.get(&to)?.sessions.front()?;
        self.sessions
            .get(&index)
            .filter(|session| now < session.born + self.policy.reject_after)
            .map(|_| index)
    }

    fn seal_and_send(&mut self, index: u32, to: SocketAddr, datagram: &[u8]) -> bool {
        let Some(session) = self.sessions.get_mut(&index) else { return false };
        match session.seal(datagram, &mut self.sealed) {
            Some(sealed) => self.network.send(to, sealed),
            None => false,
        }
    }

    /// Forgets keys that are never used again, of one address.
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

    /// Takes one datagram that is there, without waiting: its length in `buffer`, where it came from, and who was
    /// proved to have sent it.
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

    /// Sends a datagram, which gets longer by [`OVERHEAD`]. Whether it left, or waits for a handshake.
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
                    Some(_) => route.repeat_unheard(), // By the old keys it may not be understood.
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

    /// A server has these keys from now on. Handshakes that were begun with others go on.
    pub fn set_keys(&mut self, server: u8, keys: Vec<PublicKey>) {
        let (servers, place) = (&mut self.credentials.servers, usize::from(server));
        servers.resize_with(servers.len().max(place + 1), || (None, Vec::new()));
        servers[place].1 = keys;
    }

    /// A server is at another address than before. What was under way to the old one is lost, as on any network.
    pub fn set_address(&mut self, server: u8, address: SocketAddr) {
        let Some((known, _)) = self.credentials.servers.get_mut(usize::from(server)) else { return };
        let old = known.replace(address);
        if old == Some(address) {
            return;
        }
        // Others may be there, too, and at either address other keys are tried from now on.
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

    /// The network beneath.
    pub fn network(&self) -> &N {
        &self.network
    }

    /// The network beneath, to wait for it.
    pub fn network_mut(&mut self) -> &mut N {
        &mut self.network
    }

    /// What was dropped because it was not authentic, or is not taken twice.
    pub fn drops(&self) -> &Counters {
        &self.drops
    }

    /// What is to be said about somebody who was not let in.
    pub fn take_warning(&mut self) -> Option<String> {
        self.log.take()
    }
}
