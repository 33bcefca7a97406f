//! Warnings about peers, limited to one line per peer and interval.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

/// Minimum interval between warnings about the same peer.
pub(super) const QUIET: Duration = Duration::from_millis(60_000);
/// Maximum peers tracked. At the limit, warnings about others are dropped.
const PEERS_MAX: usize = 64;
/// Maximum unread lines.
const LINES_MAX: usize = 64;

#[derive(Debug, Default)]
pub(crate) struct RateLimitedLog {
    said: BTreeMap<String, Duration>,
    lines: VecDeque<String>,
}

impl RateLimitedLog {
    /// Logs a line about `whom`, unless one was logged recently.
    pub(crate) fn say(&mut self, whom: &str, now: Duration, line: impl FnOnce() -> String) {
        if self.said.get(whom).is_some_and(|&at| now.saturating_sub(at) < QUIET) {
            return;
        }
        if self.said.len() >= PEERS_MAX {
            self.said.retain(|_, at| now.saturating_sub(*at) < QUIET);
        }
        if self.said.len() < PEERS_MAX && self.lines.len() < LINES_MAX {
            self.said.insert(whom.to_owned(), now);
            self.lines.push_back(line());
        }
    }

    pub(crate) fn take(&mut self) -> Option<String> {
        self.lines.pop_front()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_line_a_peer_and_a_while_and_never_more_than_fits() {
        let mut log = RateLimitedLog::default();
        for time in 0..1000 {
            log.say("server 1", Duration::from_nanos(time), || "no".into());
        }
        assert_eq!((log.take(), log.take()), (Some("no".into()), None));
        log.say("server 1", QUIET, || "still not".into());
        assert_eq!(log.take().as_deref(), Some("still not"));
        for peer in 0..1000 {
            log.say(&peer.to_string(), QUIET, || "no".into());
        }
        assert!(log.said.len() <= PEERS_MAX && log.lines.len() <= LINES_MAX);
    }
}
