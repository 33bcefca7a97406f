//! Asks another executor, for a server that cannot execute because it is no member, or whose copy is in doubt. A server can ask
//! only the groups' leaders.

use leasehold_engine::support::clock::millis;
use spec::{LocalTime, Span};

use super::entry::{Query, Reply};
use super::request::{Groups, Request};

/// The pause between two queries doubles within these limits.
const PAUSE_MIN: Span = millis(1);
const PAUSE_MAX: Span = millis(250);
/// A query fails after every leader has said so often that it cannot help.
const REFUSALS_MAX: u16 = 8;

/// The next leader is asked after so many answers to wait. By then the executor of a slow read has told its peers of that read.
const WAITS_MAX: u8 = 8;

/// One query.
#[derive(Default)]
pub(super) struct Relay {
    request: Request,
    /// The group whose leader is asked, and how often that leader has said to wait.
    group: u16,
    waits: u8,
    refusals: u16,
    pause: Option<Span>,
    ask_at: Option<LocalTime>,
}

impl Relay {
    pub(super) fn due(&self) -> Option<LocalTime> {
        self.ask_at
    }

    /// Returns the reply in the end, which is `NoExecutor` if nobody has one. A member goes on asking, since its own executor
    /// may come to answer.
    pub(super) fn ask(
        &mut self,
        server: &mut dyn Groups,
        groups: u16,
        query: &Query,
        is_member: bool,
        now: LocalTime,
    ) -> Option<Reply> {
        if let Some(reply) = self.request.take_reply() {
            match reply {
                Ok(Reply::Awaits(_)) => (self.refusals, self.waits) = (0, self.waits + 1),
                Ok(Reply::NoExecutor | Reply::Forgotten) | Err(_) => {
                    (self.refusals, self.waits) = (self.refusals.saturating_add(1), WAITS_MAX);
                }
                Ok(reply) => return Some(reply),
            }
            if self.refusals >= REFUSALS_MAX * groups && !is_member {
                return Some(Reply::NoExecutor);
            }
            if self.waits == WAITS_MAX {
                (self.group, self.waits) = ((self.group + 1) % groups, 0);
            } else if self.waits == 1 {
                self.pause = None;
            }
            let pause = self.pause.map_or(PAUSE_MIN, |it| it.times(2).min(PAUSE_MAX));
            (self.pause, self.ask_at) = (Some(pause), Some(now + pause));
        }
        if self.request.is_idle() && self.ask_at <= Some(now) {
            (self.request, self.ask_at) = (Request::ask(server, self.group, query), None);
        }
        None
    }
}
