//! What a seed adds to the user's machine: time for each update, and padding that makes some results and answers long.

use leasehold_engine::support::clock::millis;
use leasehold_engine::support::rng::Rng;
use leasehold_transport::MESSAGE_BYTES_MAX;
use spec::Span;

use crate::sim::checks::order::Id;
use crate::sim::hardware::machine_thread::HANG;

/// Most slow updates take up to this long. A few take longer than a lease, though the fault budget must still hold.
const SLOW: Span = millis(6);
const VERY_SLOW: Span = millis(400);
const VERY_SLOW_ONE_IN: u64 = 200;
const HANGS_ONE_IN: u64 = 100;
const LONG_ONE_IN: u64 = 60;
const PADDING: u8 = 0x5A;

#[derive(Clone, Copy, Default, Debug)]
pub(crate) struct Burden {
    seed: u64,
    is_slow: bool,
    has_long_answers: bool,
    /// The server whose machine hangs now and then.
    pub(super) hangs: Option<usize>,
}

impl Burden {
    pub(crate) fn of_seed(seed: u64) -> Self {
        Self { seed, is_slow: seed % 2 == 1, has_long_answers: seed % 3 == 1, hangs: None }
    }

    fn rng(self, of: u64) -> Rng {
        Rng::seeded(Rng::seeded(!self.seed).next_u64() ^ of)
    }

    pub(crate) fn time(self, server: usize, update: Id) -> Span {
        let mut rng = self.rng(update ^ (server as u64 + 1) << 56);
        match self.is_slow {
            _ if self.hangs == Some(server) && rng.below(HANGS_ONE_IN) == 0 => HANG,
            true if rng.below(VERY_SLOW_ONE_IN) == 0 => VERY_SLOW,
            true => rng.up_to(SLOW),
            false => Span::ZERO,
        }
    }

    fn padding(self, request: Id) -> usize {
        // Every fourth client is of a release that takes no long answer.
        let is_long = self.has_long_answers && request % 4 != 1 && self.rng(request).below(LONG_ONE_IN) == 0;
        if is_long { MESSAGE_BYTES_MAX } else { 0 }
    }

    pub(crate) fn pad(self, request: Id, mut output: Vec<u8>) -> Vec<u8> {
        output.extend_from_slice(&vec![PADDING; self.padding(request)]);
        output
    }

    /// None unless all the padding has arrived.
    pub(crate) fn strip(self, request: Id, output: &[u8]) -> Option<&[u8]> {
        output.strip_suffix(&*vec![PADDING; self.padding(request)])
    }
}
