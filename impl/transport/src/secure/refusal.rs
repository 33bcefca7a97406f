//! A rejected peer is told why, if it knows the cluster's secret. Without the secret it could not trust the refusal.
//!
//! A refusal is bound to one server and one initiation, so it cannot be confused with one from another server or to another peer.
//! It is not final: retries continue, because the server may learn the key later.

use std::net::SocketAddr;
use std::time::Duration;

use super::credentials::Claim;
use super::keys::{PublicKey, Secret};
use super::noise::{self, MAC_BYTES};
use super::packet::{self, COOKIE_CODE_AT, INITIATION_BYTES, REFUSAL, REFUSAL_BYTES};
use super::route::keys_at;
use super::{ANSWERS_MAX, Secure};
use crate::datagram::DropReason;
use crate::network::Network;

/// The reason a peer is rejected.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum Refusal {
    /// Its key is unknown.
    #[error("uses a key that the server does not list")]
    UnknownKey,
    /// Its key is known, but belongs to a different identity than it claims.
    #[error("claims an identity that does not match its key")]
    NotItsKey,
    /// It expects a server with another key.
    #[error("expects a different server public key")]
    OtherServerKey,
    /// It did not prove possession of the private key for the public key it names.
    #[error("does not have the private key that belongs to its name, or is in another cluster")]
    Unproved,
}

impl Refusal {
    const ALL: [Self; 4] = [Self::UnknownKey, Self::NotItsKey, Self::OtherServerKey, Self::Unproved];
}

/// Offset of the reason in a refusal.
const WHY_AT: usize = 2;
const REFUSAL_CODE_AT: usize = REFUSAL_BYTES - MAC_BYTES;

/// A refusal's MAC. It requires the secret, and is bound to this server and initiation.
fn refusal_code(
    server: u8,
    text: &[u8],
    initiation: &[u8; INITIATION_BYTES],
    secret: &Secret,
) -> [u8; MAC_BYTES] {
    let key = noise::hmac(&secret.0, &[b"refusal", &[server]]);
    noise::mac(&key, &[text, &initiation[..COOKIE_CODE_AT]])
}

impl<N: Network> Secure<N> {
    /// Sends a refusal to the peer and logs the reason.
    pub(super) fn refuse(
        &mut self,
        initiation: &[u8; INITIATION_BYTES],
        from: SocketAddr,
        now: Duration,
        secret: Option<&Secret>,
        why: Refusal,
    ) -> DropReason {
        if let (Claim::Server { id, .. }, Some(secret)) = (self.me, secret)
            && self.answers.count(now) <= ANSWERS_MAX
        {
            let mut refusal = [0; REFUSAL_BYTES];
            refusal[..4].copy_from_slice(&packet::head(REFUSAL));
            refusal[WHY_AT] = why as u8;
            refusal[4..8].copy_from_slice(&initiation[4..8]);
            let (text, code) = refusal.split_at_mut(REFUSAL_CODE_AT);
            code.copy_from_slice(&refusal_code(id, text, initiation, secret));
            self.reply(from, &refusal);
        }
        if why == Refusal::OtherServerKey && self.is_for_predecessor(initiation) {
            return DropReason::NoSession;
        }
        self.complain(initiation, from, now, &why.to_string())
    }

    /// Whether an initiation is for an earlier server at this server's address. A peer that gets no answer tries the keys of both.
    fn is_for_predecessor(&self, initiation: &[u8; INITIATION_BYTES]) -> bool {
        let (Claim::Server { id, .. }, servers) = (self.me, &self.credentials.servers) else { return false };
        let own = servers.get(usize::from(id)).and_then(|own| own.0);
        let is_meant =
            |(server, key): (u8, PublicKey)| server < id && key.id() == packet::number8(initiation, 16);
        own.is_some_and(|at| keys_at(servers, at).any(is_meant))
    }

    /// Records why this endpoint was rejected, for reporting to waiting callers.
    pub(super) fn on_refusal(
        &mut self,
        refusal: &[u8; REFUSAL_BYTES],
        from: SocketAddr,
    ) -> Result<(), DropReason> {
        let (index, now) = (packet::number4(refusal, 4), self.network.now());
        let route = self.routes.get_mut(&from).ok_or(DropReason::NoSession)?;
        let pending = route.pending.iter_mut().find(|pending| pending.index == index);
        let pending = pending.ok_or(DropReason::NoSession)?;
        let (text, code) = refusal.split_at(REFUSAL_CODE_AT);
        let is_by = |server: u8| {
            let is_code =
                |secret| noise::is_equal(code, &refusal_code(server, text, &pending.initiation, secret));
            self.credentials.secrets.iter().any(is_code)
        };
        // Accept a refusal from any server at that address, even if another was expected.
        let server =
            keys_at(&self.credentials.servers, from).map(|(server, _)| server).find(|&server| is_by(server));
        let server = server.ok_or(DropReason::NotAuthentic)?;
        let why = Refusal::ALL.get(usize::from(refusal[WHY_AT])).copied().ok_or(DropReason::NotAuthentic)?;
        if std::mem::replace(&mut pending.is_refused, true) {
            return Ok(()); // A duplicate.
        }
        let is_refused =
            |key: PublicKey| route.pending.iter().any(|pending| pending.key == key && pending.is_refused);
        let are_all_refused = keys_at(&self.credentials.servers, from).all(|(_, key)| is_refused(key));
        if why == Refusal::OtherServerKey && !are_all_refused {
            // The server has a different key: try the next one immediately.
            route.tried_at = None;
            self.shake_hands(from, now);
            return Ok(());
        }
        self.refusal = Some(why);
        self.log.say(&format!("server {server}"), now, || {
            format!(
                "server {server} at {from} rejects this peer because it {why}. Compare `key` and `server_keys` here with \
                 `server_keys` and `clients` there. A new server is accepted once it is a member"
            )
        });
        Ok(())
    }
}
