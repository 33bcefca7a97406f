//! The handshakes of [`Secure`]: initiations, responses and cookie challenges.

use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use super::cookie::{self, COOKIE_TERM};
use super::credentials::{CLAIM_BYTES, Claim, Owner};
use super::keys::{PublicKey, Secret};
use super::noise::{self, HASH_BYTES, HandshakeInputs, MAC_BYTES};
use super::packet::{
    self, CODE_AT, COOKIE, COOKIE_BYTES, COOKIE_CODE_AT, INITIATION, INITIATION_BYTES, RESPONSE,
    RESPONSE_BYTES,
};
use super::refusal::Refusal;
use super::route::{PENDING_TERM, Pending, RETRY, RETRY_MAX, keys_at};
use super::session::Session;
use super::{ANSWERED_MAX, Secure};
use crate::datagram::DropReason;
use crate::network::Network;

/// The MAC key for an initiation or a cookie. Needs no curve operation.
pub(super) fn code_key(what: &[u8], secret: &Secret, responder: &PublicKey) -> [u8; HASH_BYTES] {
    noise::hmac(&secret.0, &[what, &responder.0])
}

/// The MAC key for initiations to `responder`.
pub(super) fn initiation_key(secret: &Secret, responder: &PublicKey) -> [u8; HASH_BYTES] {
    code_key(b"initiation", secret, responder)
}

/// The MAC of a cookie reply.
fn cookie_code(
    text: &[u8],
    initiation: &[u8; INITIATION_BYTES],
    secret: &Secret,
    responder: &PublicKey,
) -> [u8; MAC_BYTES] {
    noise::mac(&code_key(b"cookie", secret, responder), &[text, &initiation[CODE_AT..COOKIE_CODE_AT]])
}

/// A cached handshake response. Duplicate initiations may arrive long afterwards, and cost no further computation.
#[derive(Debug)]
pub(super) struct Answered {
    /// The session's index.
    pub(super) index: u32,
    from: SocketAddr,
    /// The initiation's MAC, by which duplicates get the same response.
    code: [u8; MAC_BYTES],
    response: [u8; RESPONSE_BYTES],
}

impl<N: Network> Secure<N> {
    /// Attempts a handshake with the server at `to`, unless the last attempt is too recent. Each attempt uses the next pair of
    /// server key and secret.
    pub(super) fn shake_hands(&mut self, to: SocketAddr, now: Duration) {
        let Some(route) = self.routes.get_mut(&to) else { return };
        let pairs = keys_at(&self.credentials.servers, to).count() * self.credentials.secrets.len();
        let is_early = route.tried_at.is_some_and(|at| now.saturating_sub(at) < route.pause);
        if is_early || pairs == 0 {
            return;
        }
        let pair = route.next_pair % pairs;
        (route.tried_at, route.next_pair) = (Some(now), pair + 1);
        route.pending.retain(|pending| now.saturating_sub(pending.begun) < 2 * PENDING_TERM);
        if route.pending.iter().any(|pending| pending.pair == pair && pending.is_tried(now)) {
            route.pause = (2 * route.pause).min(RETRY_MAX);
        } else {
            route.pause = RETRY;
            let listed = match self.me {
                Claim::Server { id, .. } => {
                    self.credentials.servers.get(usize::from(id)).and_then(|own| own.0)
                }
                Claim::Client => None,
            };
            let source = route.next_source(listed.map(|listed| listed.ip()), pairs);
            let begun = self.begin(source, to, pair, now);
            self.routes.entry(to).and_modify(|route| route.pending.extend(begun));
        }
        self.send_initiation(to, pair, now);
    }

    /// Computes a handshake initiation.
    fn begin(
        &mut self,
        source: Option<IpAddr>,
        to: SocketAddr,
        pair: usize,
        now: Duration,
    ) -> Option<Pending> {
        let keys: Vec<_> = keys_at(&self.credentials.servers, to).collect();
        let ((server, key), secret) =
            (keys[pair % keys.len()], self.credentials.secrets[pair / keys.len()].clone());
        let inputs = HandshakeInputs {
            cluster: self.cluster,
            own: &self.credentials.key.0,
            other: &key.0,
            secret: &secret.0,
            random: self.entropy.bytes(),
        };
        let mut handshake = inputs.begin(true).ok()?;
        let index = self.entropy.number();
        let mut initiation = [0; INITIATION_BYTES];
        initiation[..4].copy_from_slice(&packet::head(INITIATION));
        initiation[4..8].copy_from_slice(&index.to_le_bytes());
        initiation[8..16].copy_from_slice(&self.public.id().to_le_bytes());
        initiation[16..24].copy_from_slice(&key.id().to_le_bytes());
        handshake.write_message(&self.me.encode(), &mut initiation[24..CODE_AT]).ok()?;
        let code = noise::mac(&initiation_key(&secret, &key), &[&initiation[..CODE_AT]]);
        initiation[CODE_AT..COOKIE_CODE_AT].copy_from_slice(&code);
        let owner = Owner::Server(server);
        Some(Pending {
            index,
            handshake,
            owner,
            key,
            secret,
            pair,
            begun: now,
            source,
            initiation,
            is_refused: false,
        })
    }

    /// Sends the initiation for this pair of key and secret, with the cookie if there is one.
    fn send_initiation(&mut self, to: SocketAddr, pair: usize, now: Duration) {
        let Some(route) = self.routes.get_mut(&to) else { return };
        let Some(pending) = route.pending.iter_mut().rfind(|pending| pending.pair == pair) else { return };
        if let Some((cookie, _)) = route.cookie.filter(|&(_, at)| now.saturating_sub(at) < COOKIE_TERM) {
            let (message, proof) = pending.initiation.split_at_mut(COOKIE_CODE_AT);
            proof.copy_from_slice(&cookie::prove(&cookie, message));
        }
        self.network.send_from(pending.source, to, &pending.initiation);
    }

    /// Answers a handshake.
    pub(super) fn on_initiation(
        &mut self,
        message: &[u8; INITIATION_BYTES],
        from: SocketAddr,
    ) -> Result<(), DropReason> {
        let now = self.network.now();
        if packet::number8(message, 16) != self.public.id() {
            let secret = self.credentials.secrets.first().cloned();
            return Err(self.refuse(message, from, now, secret.as_ref(), Refusal::OtherServerKey));
        }
        let code = &message[CODE_AT..COOKIE_CODE_AT];
        let is_right = |key: &_| noise::is_equal(code, &noise::mac(key, &[&message[..CODE_AT]]));
        let known = self.initiation_keys.iter().position(is_right);
        let Some(secret) = known.and_then(|at| self.credentials.secrets.get(at).cloned()) else {
            let why = "does not know the cluster's secret, or was altered on its way";
            return Err(self.complain(message, from, now, why));
        };
        if let Some(answered) = self.answered.iter().find(|old| old.from == from && old.code == code) {
            let response = answered.response;
            self.reply(from, &response);
            return Ok(());
        }
        if self.cookies.count(now) && !self.cookies.is_proved(from, now, message) {
            self.send_cookie(message, from, now, &secret);
            return Ok(());
        }
        let Some((owner, other)) = self.credentials.owner_of(packet::number8(message, 8)) else {
            return Err(self.refuse(message, from, now, Some(&secret), Refusal::UnknownKey));
        };
        let inputs = HandshakeInputs {
            cluster: self.cluster,
            own: &self.credentials.key.0,
            other: &other.0,
            secret: &secret.0,
            random: self.entropy.bytes(),
        };
        let mut handshake = inputs.begin(false).map_err(|_| DropReason::NotAuthentic)?;
        let mut claim = [0; CLAIM_BYTES];
        let opened = handshake.read_message(&message[24..CODE_AT], &mut claim);
        if opened != Ok(CLAIM_BYTES) {
            return Err(self.refuse(message, from, now, Some(&secret), Refusal::Unproved));
        }
        let Some(peer) = Claim::decode(&claim).and_then(|claim| self.credentials.peer(owner, claim)) else {
            return Err(self.refuse(message, from, now, Some(&secret), Refusal::NotItsKey));
        };
        let index = self.free_index();
        let mut response = [0; RESPONSE_BYTES];
        response[..4].copy_from_slice(&packet::head(RESPONSE));
        response[4..8].copy_from_slice(&index.to_le_bytes());
        response[8..12].copy_from_slice(&message[4..8]);
        let written = handshake.write_message(&self.me.encode(), &mut response[12..]);
        let transport = written.and_then(|_| handshake.into_stateless_transport_mode());
        let transport = transport.map_err(|_| DropReason::NotAuthentic)?;
        let ends = (from, self.arrived_at());
        let session = Session::new(peer, ends, packet::number4(message, 4), transport, now, &self.policy);
        self.sessions.insert(index, session);
        let code = std::array::from_fn(|at| message[CODE_AT + at]);
        self.answered.push_back(Answered { index, from, code, response });
        if self.answered.len() > ANSWERED_MAX
            && let Some(Answered { index, .. }) = self.answered.pop_front()
            && self.sessions.get(&index).is_some_and(|session| !session.confirmed)
        {
            self.sessions.remove(&index);
        }
        self.reply(from, &response);
        Ok(())
    }

    /// Completes a locally initiated handshake.
    pub(super) fn on_response(
        &mut self,
        message: &[u8; RESPONSE_BYTES],
        from: SocketAddr,
    ) -> Result<(), DropReason> {
        let now = self.network.now();
        let index = packet::number4(message, 8);
        let route = self.routes.get_mut(&from).ok_or(DropReason::NoSession)?;
        let at = route.pending.iter().position(|pending| pending.index == index);
        let at = at.ok_or(DropReason::NoSession)?;
        // A response that fails authentication does not abort the handshake: the real one may still arrive.
        let pending = &mut route.pending[at];
        let mut claim = [0; CLAIM_BYTES];
        let opened = pending.handshake.read_message(&message[12..], &mut claim);
        let claim = Claim::decode(&claim).filter(|_| opened == Ok(CLAIM_BYTES));
        let Some(peer) = claim.and_then(|claim| self.credentials.peer(pending.owner, claim)) else {
            let name = self.credentials.name(pending.owner);
            self.log.say(&name, now, || {
                format!("{name} at {from} answered a handshake without the key expected of it")
            });
            return Err(DropReason::NotAuthentic);
        };
        let pending = route.pending.swap_remove(at);
        route.note_answer(pending.begun, now);
        // The next handshake starts with the pair that just worked.
        route.next_pair = pending.pair;
        let transport = pending.handshake.into_stateless_transport_mode();
        let transport = transport.map_err(|_| DropReason::NotAuthentic)?;
        let ends = (from, self.arrived_at());
        let session = Session::new(peer, ends, packet::number4(message, 4), transport, now, &self.policy);
        if self.sessions.contains_key(&index) {
            return Err(DropReason::NoSession);
        }
        self.sessions.insert(index, session);
        // The responder uses the keys only after receiving a datagram under them, so always send one.
        self.adopt(index, from, now);
        self.seal_and_send(index, from, &[]);
        Ok(())
    }

    /// Replies with a cookie, keeping no state. The reply's MAC covers the initiation's, which binds it to that initiation.
    fn send_cookie(
        &mut self,
        message: &[u8; INITIATION_BYTES],
        from: SocketAddr,
        now: Duration,
        secret: &Secret,
    ) {
        let mut answer = [0; COOKIE_BYTES];
        answer[..4].copy_from_slice(&packet::head(COOKIE));
        answer[4..8].copy_from_slice(&message[4..8]);
        answer[8..24].copy_from_slice(&self.cookies.make(from, now));
        let (text, code) = answer.split_at_mut(COOKIE_BYTES - MAC_BYTES);
        code.copy_from_slice(&cookie_code(text, message, secret, &self.public));
        self.reply(from, &answer);
    }

    /// Keeps a cookie for the next try.
    pub(super) fn on_cookie(
        &mut self,
        message: &[u8; COOKIE_BYTES],
        from: SocketAddr,
    ) -> Result<(), DropReason> {
        let (now, index) = (self.network.now(), packet::number4(message, 4));
        let route = self.routes.get_mut(&from).ok_or(DropReason::NoSession)?;
        let pending = route.pending.iter().find(|pending| pending.index == index);
        let Pending { initiation, secret, key, pair, .. } = pending.ok_or(DropReason::NoSession)?;
        let (text, code) = message.split_at(COOKIE_BYTES - MAC_BYTES);
        if !noise::is_equal(code, &cookie_code(text, initiation, secret, key)) {
            return Err(DropReason::NotAuthentic);
        }
        let pair = *pair;
        let cookie = std::array::from_fn(|at| message[8 + at]);
        // Retry with the same keys, immediately if the cookie is new: it will not be challenged again.
        let is_first = route.cookie.is_none_or(|(known, _)| known != cookie);
        (route.cookie, route.next_pair) = (Some((cookie, now)), pair);
        if is_first {
            route.tried_at = Some(now);
            self.send_initiation(from, pair, now);
        }
        Ok(())
    }

    fn free_index(&mut self) -> u32 {
        loop {
            let index = self.entropy.number();
            if !self.sessions.contains_key(&index) {
                return index;
            }
        }
    }

    /// Logs a rejected peer and the reason.
    pub(super) fn complain(
        &mut self,
        message: &[u8; INITIATION_BYTES],
        from: SocketAddr,
        now: Duration,
        why: &str,
    ) -> DropReason {
        let owner = self.credentials.owner_of(packet::number8(message, 8)).map(|(owner, _)| owner);
        let place = keys_at(&self.credentials.servers, from).next();
        let name = match (owner, place) {
            (Some(owner), _) => format!("{}, or somebody with its name,", self.credentials.name(owner)),
            (None, Some((server, _))) => format!("whoever is at the address of server {server}"),
            (None, None) => "somebody unknown".into(),
        };
        self.log.say(&name, now, || {
            format!(
                "{name} at {from} was rejected: it {why}. Compare `key`, `server_keys`, `clients` and `secret` on both \
                 sides; repeats are not logged for a minute"
            )
        });
        DropReason::NotAuthentic
    }
}
