//! The pause after a snapshot could not be written. Each attempt costs a pass over the state, here or at a peer.

use spec::{LocalTime, Span};

use crate::support::clock::millis;

const PAUSE_MIN: Span = millis(1_000);
const PAUSE_MAX: Span = millis(60_000);
/// So many failures in a row may be chance. Each further one doubles the pause.
const QUICK_TRIES: u32 = 3;

#[derive(Debug, Default)]
pub(super) struct Backoff {
    failures: u32,
    until: Option<LocalTime>,
}

impl Backoff {
    pub(super) fn fail(&mut self, now: LocalTime) {
        self.failures = self.failures.saturating_add(1);
        let times = 2_i64.saturating_pow(self.failures.saturating_sub(QUICK_TRIES));
        self.until = Some(now + Span(PAUSE_MIN.0.saturating_mul(times)).min(PAUSE_MAX));
    }

    /// Whether the latest attempt has failed.
    pub(super) fn has_failed(&self) -> bool {
        self.failures > 0
    }

    pub(super) fn is_over(&self, now: LocalTime) -> bool {
        self.until.is_none_or(|until| until <= now)
    }

    /// Allows the next attempt at once, because the cause seems to have gone.
    pub(super) fn end(&mut self) {
        self.until = None;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_grow_up_to_a_minute() {
        let mut backoff = Backoff::default();
        let seconds = [(); 100].map(|()| {
            backoff.fail(LocalTime(0));
            (0..99).find(|second| backoff.is_over(LocalTime(0) + millis(second * 1_000))).unwrap()
        });
        assert_eq!((&seconds[..9], seconds[99]), (&[1, 1, 1, 2, 4, 8, 16, 32, 60][..], 60));
    }
}
