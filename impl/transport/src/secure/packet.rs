//! The kinds of datagram on a secure network. The package's README gives the byte layout.
//!
//! An unauthenticated datagram never gets a longer response, which prevents amplification attacks.

use super::credentials::CLAIM_BYTES;
use super::noise::{EPHEMERAL_BYTES, MAC_BYTES, TAG_BYTES};

pub(super) const VERSION: u8 = 1;
pub(super) const INITIATION: u8 = 1;
pub(super) const RESPONSE: u8 = 2;
pub(super) const COOKIE: u8 = 3;
pub(super) const DATA: u8 = 4;
pub(super) const REFUSAL: u8 = 5;
pub(super) const RESET: u8 = 6;
/// A handshake message of Noise: a key and an encrypted claim.
pub(super) const NOISE_BYTES: usize = EPHEMERAL_BYTES + CLAIM_BYTES + TAG_BYTES;
pub(super) const INITIATION_BYTES: usize = 24 + NOISE_BYTES + 2 * MAC_BYTES;
pub(super) const RESPONSE_BYTES: usize = 12 + NOISE_BYTES;
pub(super) const COOKIE_BYTES: usize = 8 + 2 * MAC_BYTES;
pub(super) const REFUSAL_BYTES: usize = 8 + MAC_BYTES;
pub(super) const RESET_BYTES: usize = 16 + MAC_BYTES;
/// Offset of an initiation's MAC. The cookie MAC follows.
pub(super) const CODE_AT: usize = 24 + NOISE_BYTES;
pub(super) const COOKIE_CODE_AT: usize = CODE_AT + MAC_BYTES;
pub(super) const DATA_HEADER_BYTES: usize = 16;
/// Bytes that the secure layer adds to a datagram.
pub const OVERHEAD: usize = DATA_HEADER_BYTES + TAG_BYTES;
const _: () = assert!(RESPONSE_BYTES < INITIATION_BYTES && COOKIE_BYTES < INITIATION_BYTES);
const _: () = assert!(REFUSAL_BYTES < INITIATION_BYTES && RESET_BYTES <= OVERHEAD);

/// A datagram, classified by its length and first bytes.
pub(super) enum Packet<'a> {
    Initiation(&'a [u8; INITIATION_BYTES]),
    Response(&'a [u8; RESPONSE_BYTES]),
    Cookie(&'a [u8; COOKIE_BYTES]),
    Refusal(&'a [u8; REFUSAL_BYTES]),
    Reset(&'a [u8; RESET_BYTES]),
    Data { index: u32, number: u64, sealed: &'a [u8] },
}

impl<'a> Packet<'a> {
    pub(super) fn of(datagram: &'a [u8]) -> Option<Self> {
        let &[kind, VERSION, why, 0, ..] = datagram else { return None };
        if why != 0 && kind != REFUSAL {
            return None;
        }
        match kind {
            INITIATION => datagram.try_into().ok().map(Self::Initiation),
            RESPONSE => datagram.try_into().ok().map(Self::Response),
            COOKIE => datagram.try_into().ok().map(Self::Cookie),
            REFUSAL => datagram.try_into().ok().map(Self::Refusal),
            RESET => datagram.try_into().ok().map(Self::Reset),
            DATA if datagram.len() >= OVERHEAD => Some(Self::Data {
                index: number4(datagram, 4),
                number: number8(datagram, 8),
                sealed: &datagram[DATA_HEADER_BYTES..],
            }),
            _ => None,
        }
    }
}

/// The first four bytes of a packet of this kind.
pub(super) fn head(kind: u8) -> [u8; 4] {
    [kind, VERSION, 0, 0]
}

pub(super) fn number4(bytes: &[u8], at: usize) -> u32 {
    u32::from_le_bytes(std::array::from_fn(|index| bytes[at + index]))
}

pub(super) fn number8(bytes: &[u8], at: usize) -> u64 {
    u64::from_le_bytes(std::array::from_fn(|index| bytes[at + index]))
}
