//! All cryptographic primitives are chosen here: the Noise handshake (revision 34, through `snow`) and the MAC that guards it.

use snow::params::{CipherChoice, DHChoice, HashChoice};
use snow::resolvers::{CryptoResolver, DefaultResolver, RingResolver};
use snow::types::{Cipher, Dh, Hash, Random};
use snow::{Builder, HandshakeState};

/// Both sides know each other's static key beforehand (KK), and mix in the cluster's secret first (psk0).
const SUITE: &str = "Noise_KKpsk0_25519_AESGCM_BLAKE2s";
const PROLOGUE: &[u8; 12] = b"leasehold 1 ";
pub(super) const KEY_BYTES: usize = 32;
pub(super) const HASH_BYTES: usize = 32;
pub(super) const MAC_BYTES: usize = 16;
/// Encryption overhead in bytes.
pub(super) const TAG_BYTES: usize = 16;
/// Bytes of a public key at the beginning of each handshake message.
pub(super) const EPHEMERAL_BYTES: usize = 32;

/// The inputs to a handshake.
pub(super) struct HandshakeInputs<'a> {
    pub(super) cluster: u64,
    /// The local private key.
    pub(super) own: &'a [u8; KEY_BYTES],
    /// The peer's public key.
    pub(super) other: &'a [u8; KEY_BYTES],
    pub(super) secret: &'a [u8; KEY_BYTES],
    /// Random bytes for the ephemeral key.
    pub(super) random: [u8; KEY_BYTES],
}

impl HandshakeInputs<'_> {
    /// Builds the initial handshake state.
    pub(super) fn begin(&self, initiator: bool) -> Result<HandshakeState, snow::Error> {
        let prologue = [&PROLOGUE[..], &self.cluster.to_le_bytes()].concat();
        let builder = Builder::with_resolver(SUITE.parse()?, Box::new(Resolver(self.random)))
            .local_private_key(self.own)?
            .remote_public_key(self.other)?
            .psk(0, self.secret)?
            .prologue(&prologue)?;
        if initiator { builder.build_initiator() } else { builder.build_responder() }
    }
}

/// Takes ciphers from `ring`, for hardware acceleration, and the rest from pure Rust. The caller supplies the random bytes.
struct Resolver([u8; KEY_BYTES]);

impl CryptoResolver for Resolver {
    fn resolve_rng(&self) -> Option<Box<dyn Random>> {
        Some(Box::new(Once(Some(self.0))))
    }
    fn resolve_dh(&self, choice: &DHChoice) -> Option<Box<dyn Dh>> {
        curve(choice)
    }
    fn resolve_hash(&self, choice: &HashChoice) -> Option<Box<dyn Hash>> {
        DefaultResolver.resolve_hash(choice)
    }
    fn resolve_cipher(&self, choice: &CipherChoice) -> Option<Box<dyn Cipher>> {
        RingResolver.resolve_cipher(choice)
    }
}

/// Single-use random bytes for a handshake's ephemeral key.
struct Once(Option<[u8; KEY_BYTES]>);

impl Random for Once {
    fn try_fill_bytes(&mut self, wanted: &mut [u8]) -> Result<(), snow::Error> {
        let bytes = self.0.take().filter(|bytes| bytes.len() == wanted.len()).ok_or(snow::Error::Rng)?;
        wanted.copy_from_slice(&bytes);
        Ok(())
    }
}

#[cfg(test)]
thread_local! {
    /// The number of Diffie-Hellman contexts that this thread has created.
    pub(super) static CURVES: std::cell::Cell<usize> = const { std::cell::Cell::new(0) };
}

/// Creates a Diffie-Hellman context. Curve multiplication is by far the most expensive operation here.
fn curve(choice: &DHChoice) -> Option<Box<dyn Dh>> {
    #[cfg(test)]
    CURVES.set(CURVES.get() + 1);
    DefaultResolver.resolve_dh(choice)
}

/// The public key of a private one.
pub(super) fn public_of(private: &[u8; KEY_BYTES]) -> [u8; KEY_BYTES] {
    let mut dh = curve(&DHChoice::Curve25519).expect("X25519 is compiled in");
    dh.set(private);
    let mut public = [0; KEY_BYTES];
    public.copy_from_slice(dh.pubkey());
    public
}

/// HMAC-BLAKE2s of the concatenated parts.
pub(super) fn hmac(key: &[u8; HASH_BYTES], parts: &[&[u8]]) -> [u8; HASH_BYTES] {
    let mut hash = DefaultResolver.resolve_hash(&HashChoice::Blake2s).expect("BLAKE2s is compiled in");
    let mut out = [0; HASH_BYTES];
    hash.hmac(key, &parts.concat(), &mut out);
    out
}

/// Truncated [`hmac`].
pub(super) fn mac(key: &[u8; HASH_BYTES], parts: &[&[u8]]) -> [u8; MAC_BYTES] {
    let long = hmac(key, parts);
    std::array::from_fn(|index| long[index])
}

/// Compares two MACs in constant time.
pub(super) fn is_equal(one: &[u8], other: &[u8]) -> bool {
    one.len() == other.len()
        && std::hint::black_box(one.iter().zip(other).fold(0, |differ, (one, other)| differ | (one ^ other)))
            == 0
}
