//! Address validation before any expensive work. Under a flood of handshakes, a responder replies with a stateless cookie derived
//! from the sender's address, and proceeds only with senders that present it (as WireGuard does, section 5.4.7 of its paper).

use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use super::entropy::Entropy;
use super::noise::{self, MAC_BYTES};
use super::rate::Rate;

/// Handshakes per second above which cookies are required.
pub(super) const LOADED_AT: u32 = 64;
/// How long cookies remain required after that.
const LOADED_FOR: Duration = Duration::from_millis(2_000);
/// The cookie rotation period. A cookie is valid for one to two periods.
pub(super) const COOKIE_TERM: Duration = Duration::from_millis(60_000);

pub(super) type Cookie = [u8; MAC_BYTES];

/// Makes and checks cookies, and knows when to ask for them.
#[derive(Debug)]
pub(super) struct Cookies {
    key: [u8; 32],
    handshakes: Rate,
    loaded_until: Duration,
}

impl Cookies {
    pub(super) fn new(entropy: &mut Entropy) -> Self {
        Self { key: entropy.bytes(), handshakes: Rate::default(), loaded_until: Duration::ZERO }
    }

    /// Counts a handshake. Returns true if the load is so high that its sender must present a cookie.
    pub(super) fn count(&mut self, now: Duration) -> bool {
        if self.handshakes.count(now) > LOADED_AT {
            self.loaded_until = now + LOADED_FOR;
        }
        now < self.loaded_until
    }

    /// The cookie of an address at this time.
    pub(super) fn make(&self, from: SocketAddr, now: Duration) -> Cookie {
        self.of_term(from, term(now))
    }

    /// Whether a message ends with a MAC made with this address's cookie.
    pub(super) fn is_proved(&self, from: SocketAddr, now: Duration, message: &[u8]) -> bool {
        let Some((message, code)) = message.split_last_chunk::<MAC_BYTES>() else { return false };
        let term = term(now);
        let terms = [term, term.wrapping_sub(1)];
        terms.iter().any(|&term| noise::is_equal(code, &prove(&self.of_term(from, term), message)))
    }

    fn of_term(&self, from: SocketAddr, term: u64) -> Cookie {
        let address = match from.ip() {
            IpAddr::V4(ip) => ip.to_ipv6_mapped().octets(),
            IpAddr::V6(ip) => ip.octets(),
        };
        noise::mac(&self.key, &[&term.to_le_bytes(), &address, &from.port().to_le_bytes()])
    }
}

/// The number of the current rotation period.
fn term(now: Duration) -> u64 {
    now.as_secs() / COOKIE_TERM.as_secs()
}

/// The MAC that proves possession of a cookie.
pub(super) fn prove(cookie: &Cookie, message: &[u8]) -> [u8; MAC_BYTES] {
    let mut key = [0; 32];
    key[..MAC_BYTES].copy_from_slice(cookie);
    noise::mac(&key, &[message])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cookie_is_good_for_its_address_and_for_a_while() {
        let cookies = Cookies::new(&mut Entropy::seeded(3));
        let [one, other]: [SocketAddr; 2] = [([10, 0, 0, 1], 5).into(), ([10, 0, 0, 1], 6).into()];
        let now = 5 * COOKIE_TERM;
        let message = [&b"hello"[..], &prove(&cookies.make(one, now), b"hello")].concat();
        assert!(cookies.is_proved(one, now, &message) && cookies.is_proved(one, now + COOKIE_TERM, &message));
        assert!(!cookies.is_proved(other, now, &message));
        assert!(!cookies.is_proved(one, now + 2 * COOKIE_TERM, &message));
        assert!(!cookies.is_proved(one, now, &message[1..]) && !cookies.is_proved(one, now, b""));
    }
}
