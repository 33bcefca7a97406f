//! Session keys and their expiry.

use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use snow::StatelessTransportState;

use super::packet::{self, DATA, DATA_HEADER_BYTES, OVERHEAD};
use super::window::Window;
use crate::datagram::{DropReason, Peer};

/// With AES-GCM, 2^24.5 records of 2^14 bytes leave an attacker a chance of 2^-57 (RFC 8446, section 5.5); a datagram can
/// be four times as long.
const DATAGRAMS_MAX: u64 = 1 << 22;

/// When keys are renewed and thrown away.
#[derive(Clone, Copy, Debug)]
pub struct RekeyPolicy {
    /// The number of datagrams after which the sender rekeys.
    pub datagrams: u64,
    /// The session age at which the sender rekeys.
    pub renew_after: Duration,
    /// Time after which old keys are never used again.
    pub reject_after: Duration,
    /// How long old keys still decrypt datagrams in flight after the peer last used them.
    pub grace: Duration,
}

impl Default for RekeyPolicy {
    fn default() -> Self {
        Self {
            datagrams: DATAGRAMS_MAX,
            renew_after: Duration::from_millis(120_000),
            reject_after: Duration::from_millis(180_000),
            grace: Duration::from_millis(10_000),
        }
    }
}

/// One pair of keys.
#[derive(Debug)]
pub(super) struct Session {
    pub(super) peer: Peer,
    /// The only address that this session sends to and receives from.
    pub(super) address: SocketAddr,
    /// The local address that the other side knows this session by, if there is a choice.
    pub(super) source: Option<IpAddr>,
    /// Whether the other side has proved that it has the keys, too.
    pub(super) confirmed: bool,
    pub(super) born: Duration,
    pub(super) expires: Duration,
    remote: u32,
    noise: StatelessTransportState,
    window: Window,
    sent: u64,
    /// Whether the peer has sent a reset for this session.
    pub(super) is_forgotten: bool,
}

impl Session {
    pub(super) fn new(
        peer: Peer,
        (address, source): (SocketAddr, Option<IpAddr>),
        remote: u32,
        noise: StatelessTransportState,
        now: Duration,
        policy: &RekeyPolicy,
    ) -> Self {
        let confirmed = noise.is_initiator();
        let expires = now + policy.reject_after;
        Self {
            peer,
            address,
            source,
            confirmed,
            born: now,
            expires,
            remote,
            noise,
            window: Window::default(),
            sent: 0,
            is_forgotten: false,
        }
    }

    /// Whether this session has sent a datagram of this number to the other side's session `remote`.
    pub(super) fn has_sent(&self, remote: u32, number: u64) -> bool {
        self.remote == remote && number < self.sent
    }

    pub(super) fn is_worn(&self, policy: &RekeyPolicy) -> bool {
        self.sent >= policy.datagrams
    }

    pub(super) fn is_due(&self, now: Duration, policy: &RekeyPolicy) -> bool {
        self.is_worn(policy) || now.saturating_sub(self.born) >= policy.renew_after
    }

    /// Encrypts a datagram into `out`; none if it is longer than UDP carries.
    pub(super) fn seal<'a>(&mut self, datagram: &[u8], out: &'a mut Vec<u8>) -> Option<&'a [u8]> {
        out.clear();
        out.extend_from_slice(&packet::head(DATA));
        out.extend_from_slice(&self.remote.to_le_bytes());
        out.extend_from_slice(&self.sent.to_le_bytes());
        out.resize(datagram.len() + OVERHEAD, 0);
        self.noise.write_message(self.sent, datagram, &mut out[DATA_HEADER_BYTES..]).ok()?;
        self.sent += 1;
        Some(out)
    }

    /// Decrypts into `out` and returns the length. Rejects replays.
    pub(super) fn open(&mut self, number: u64, sealed: &[u8], out: &mut [u8]) -> Result<usize, DropReason> {
        if !self.window.is_new(number) {
            return Err(DropReason::Repeated);
        }
        let length = self.noise.read_message(number, sealed, out).map_err(|_| DropReason::NotAuthentic)?;
        self.window.mark(number);
        Ok(length)
    }
}
