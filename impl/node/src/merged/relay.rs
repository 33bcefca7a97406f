//! Asks another executor, for a server that cannot execute because it is no member. A server can ask only the groups' leaders.

use leasehold_engine::clock::millis;
use spec::{LocalTime, Span};

use super::entry::{Question, Reply};
use super::request::{Groups, Request};

/// The pause between two questions doubles within these limits.
const PAUSE_MIN: Span = millis(1);
const PAUSE_MAX: Span = millis(250);
/// A question fails after every leader has said so often that it cannot help.
const REFUSALS_MAX: u16 = 8;

/// One question.
#[derive(Default)]
pub(super) struct Relay {
    request: Request,
    asked: u16,
    refusals: u16,
    pause: Option<Span>,
    ask_at: Option<LocalTime>,
}

impl Relay {
    pub(super) fn due(&self) -> Option<LocalTime> {
        self.ask_at
    }

    /// Returns the reply in the end, which is `NoExecutor` if nobody has one.
    pub(super) fn ask(
        &mut self,
        server: &mut dyn Groups,
        groups: u16,
        question: &Question,
        now: LocalTime,
    ) -> Option<Reply> {
        if let Some(reply) = self.request.take_reply() {
            match reply {
                Ok(Reply::Awaits(_)) => self.refusals = 0,
                Ok(Reply::NoExecutor | Reply::Forgotten) | Err(_) => self.refusals += 1,
                Ok(reply) => return Some(reply),
            }
            if self.refusals >= REFUSALS_MAX * groups {
                return Some(Reply::NoExecutor);
            }
            let pause = self.pause.map_or(PAUSE_MIN, |it| it.times(2).min(PAUSE_MAX));
            (self.pause, self.ask_at) = (Some(pause), Some(now + pause));
        }
        if self.request.is_idle() && self.ask_at <= Some(now) {
            // Twice at each: the first question begins a read, and the second fetches its answer.
            self.request = Request::ask(server, self.asked / 2 % groups, question);
            (self.asked, self.ask_at) = (self.asked.wrapping_add(1), None);
        }
        None
    }
}
