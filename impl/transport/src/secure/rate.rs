//! Counts events per second.

use std::time::Duration;

const SECOND: Duration = Duration::from_secs(1);

#[derive(Debug, Default)]
pub(super) struct Rate {
    second: Duration,
    count: u32,
}

impl Rate {
    /// Counts an event and returns the total for the current second.
    pub(super) fn count(&mut self, now: Duration) -> u32 {
        if now.abs_diff(self.second) >= SECOND {
            (self.second, self.count) = (now, 0);
        }
        self.count = self.count.saturating_add(1);
        self.count
    }
}
