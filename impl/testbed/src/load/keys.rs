//! Which keys a load uses, and how often each.

use std::sync::Arc;

use leasehold_engine::support::rng::Rng;

/// YCSB's exponent.
const ZIPF_EXPONENT: f64 = 0.99;

/// How often a load uses each of its keys.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
#[non_exhaustive]
pub enum KeyDistribution {
    /// All equally often.
    #[default]
    Uniform,
    /// The k-th key in proportion to 1 / k^0.99, as in YCSB: a few keys get most operations.
    Zipf,
}

/// A number of keys and their distribution. Clones share the table.
#[derive(Clone, Debug)]
pub(super) enum Keys {
    Uniform(u64),
    /// For each key, the sum of the weights up to and including its own.
    Weighted(Arc<[f64]>),
}

#[expect(clippy::cast_precision_loss, reason = "all numbers are below 2⁵³")]
impl Keys {
    /// `count` keys, and at least one.
    pub(super) fn new(count: u64, distribution: KeyDistribution) -> Self {
        let count = count.max(1);
        match distribution {
            KeyDistribution::Uniform => Self::Uniform(count),
            KeyDistribution::Zipf => {
                let mut sum = 0.0;
                let add = |rank: u64| {
                    sum += (rank as f64).powf(-ZIPF_EXPONENT);
                    sum
                };
                Self::Weighted((1..=count).map(add).collect())
            }
        }
    }

    /// The number of the next key, from 0.
    pub(super) fn draw(&self, rng: &mut Rng) -> u64 {
        const PARTS: u64 = 1 << 53;
        match self {
            Self::Uniform(count) => rng.below(*count),
            Self::Weighted(sums) => {
                let point = rng.below(PARTS) as f64 / PARTS as f64 * sums[sums.len() - 1];
                sums.partition_point(|&sum| sum < point) as u64
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// How often each of `count` keys comes up in 100,000 draws.
    fn drawn(count: usize, distribution: KeyDistribution) -> Vec<u32> {
        let (keys, mut rng) = (Keys::new(count as u64, distribution), Rng::seeded(7));
        let mut times = vec![0; count.max(1)];
        (0..100_000).for_each(|_| times[usize::try_from(keys.draw(&mut rng)).unwrap()] += 1);
        times
    }

    #[test]
    fn uniform_keys_are_drawn_equally_often_and_zipf_keys_by_their_rank() {
        assert!(drawn(100, KeyDistribution::Uniform).iter().all(|times| (850..1150).contains(times)));
        // The weights of 100 keys add up to 5.295, so the first gets 18.9 %, the tenth 1.93 % and the last 0.198 %.
        let zipf = drawn(100, KeyDistribution::Zipf);
        assert!((18_400..19_400).contains(&zipf[0]), "{zipf:?}");
        assert!((1_780..2_080).contains(&zipf[9]), "{zipf:?}");
        assert!((150..250).contains(&zipf[99]), "{zipf:?}");
    }

    #[test]
    fn a_load_without_keys_uses_one() {
        for distribution in [KeyDistribution::Uniform, KeyDistribution::Zipf] {
            assert_eq!(drawn(0, distribution), [100_000]);
        }
    }
}
