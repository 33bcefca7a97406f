//! Randomness for keys: from the operating system, or from a seed in tests and simulations.

use super::noise::{self, HASH_BYTES};
use crate::datagram::NumbersKey;

/// A source of random bytes.
#[derive(Debug)]
pub struct Entropy(Source);

#[derive(Debug)]
enum Source {
    System,
    Seeded { seed: u64, given: u64 },
}

impl Entropy {
    /// The operating system's random source.
    #[must_use]
    pub fn system() -> Self {
        Self(Source::System)
    }

    /// A deterministic source. For simulations only: its keys are not secret.
    #[must_use]
    pub fn seeded(seed: u64) -> Self {
        Self(Source::Seeded { seed, given: 0 })
    }

    /// Random bytes.
    ///
    /// # Panics
    /// If the operating system cannot supply any, since no key could be generated safely.
    pub(super) fn bytes(&mut self) -> [u8; HASH_BYTES] {
        match &mut self.0 {
            Source::System => from_system(),
            Source::Seeded { seed, given } => {
                *given += 1;
                noise::hmac(&[0; HASH_BYTES], &[&seed.to_le_bytes(), &given.to_le_bytes()])
            }
        }
    }

    /// A random number.
    pub(super) fn number(&mut self) -> u32 {
        let [a, b, c, d, ..] = self.bytes();
        u32::from_le_bytes([a, b, c, d])
    }

    /// An unpredictable key for message numbers.
    pub(crate) fn numbers_key(&mut self) -> NumbersKey {
        let bytes = self.bytes();
        let half = |half: usize| u64::from_le_bytes(std::array::from_fn(|index| bytes[8 * half + index]));
        NumbersKey::fixed([half(0), half(1)])
    }

    #[cfg(test)]
    pub(crate) fn percent(&mut self, percent: u32) -> bool {
        self.number() % 100 < percent
    }
}

fn from_system() -> [u8; HASH_BYTES] {
    let random = ring::rand::generate(&ring::rand::SystemRandom::new());
    random.expect("the operating system gives random bytes").expose()
}
