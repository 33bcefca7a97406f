//! Resets: a side that lost its keys in a restart tells its peer, which starts a new handshake at once instead of timing out.
//!
//! A reset requires the cluster's secret and must refer to a datagram that was really sent. Its receiver loses nothing: the keys
//! stay in use until replaced. Resets are rate-limited and no longer than the shortest datagram they answer, so they cannot be
//! abused for amplification or load.

use std::net::SocketAddr;

use super::handshake::code_key;
use super::noise::{self, MAC_BYTES};
use super::packet::{self, RESET, RESET_BYTES};
use super::route::keys_at;
use super::{ANSWERS_MAX, Secure};
use crate::datagram::DropReason;
use crate::network::Network;

/// Offset of the MAC.
const CODE_AT: usize = RESET_BYTES - MAC_BYTES;

impl<N: Network> Secure<N> {
    /// Tells the sender of a datagram that its keys are not known here.
    pub(super) fn send_reset(&mut self, index: u32, number: u64, to: SocketAddr) {
        let now = self.network.now();
        let Some(secret) = self.credentials.secrets.first() else { return };
        if self.answers.count(now) > ANSWERS_MAX {
            return;
        }
        let mut notice = [0; RESET_BYTES];
        notice[..4].copy_from_slice(&packet::head(RESET));
        notice[4..8].copy_from_slice(&index.to_le_bytes());
        notice[8..CODE_AT].copy_from_slice(&number.to_le_bytes());
        let code = noise::mac(&code_key(b"forgotten", secret, &self.public), &[&notice[..CODE_AT]]);
        notice[CODE_AT..].copy_from_slice(&code);
        self.reply(to, &notice);
    }

    /// Starts a new handshake with a server that lost the keys, and queues the unanswered datagram for retransmission.
    pub(super) fn on_reset(
        &mut self,
        notice: &[u8; RESET_BYTES],
        from: SocketAddr,
    ) -> Result<(), DropReason> {
        let (index, number) = (packet::number4(notice, 4), packet::number8(notice, 8));
        let route = self.routes.get_mut(&from).ok_or(DropReason::NoSession)?;
        let sent_by =
            |own: &&u32| self.sessions.get(own).is_some_and(|session| session.has_sent(index, number));
        let own = route.sessions.iter().find(sent_by).copied().ok_or(DropReason::NoSession)?;
        let (text, code) = notice.split_at(CODE_AT);
        let is_authentic = self.credentials.secrets.iter().any(|secret| {
            let mut keys = keys_at(&self.credentials.servers, from);
            keys.any(|(_, key)| {
                noise::is_equal(code, &noise::mac(&code_key(b"forgotten", secret, &key), &[text]))
            })
        });
        if !is_authentic {
            return Err(DropReason::NotAuthentic);
        }
        route.repeat_unheard();
        // Skip the backoff, since the server is up again. Duplicate resets do not skip it.
        let session = self.sessions.get_mut(&own).ok_or(DropReason::NoSession)?;
        if !std::mem::replace(&mut session.is_forgotten, true) {
            route.tried_at = None;
        }
        self.shake_hands(from, self.network.now());
        Ok(())
    }
}
