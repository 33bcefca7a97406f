//! The primary is the executor that does what only one should: it writes shared snapshots into the first group's log, and passes the time
//! to its state machine. No leader can have that job, because a leader need not execute.
//!
//! It renews a claim in that log while updates come. Another executor takes over when the renewals stop, or in an idle cluster when its
//! server's heartbeats do. No result depends on there being only one.

use leasehold_engine::host::{Applied, NodeError};
use leasehold_engine::support::clock::millis;
use leasehold_engine::wire::client_message::GROUP;
use spec::{LocalTime, ServerId, Span};
use tokio::sync::oneshot::error::TryRecvError;
use tokio::sync::oneshot::{self, Receiver};

use super::entry::{Entry, Reply, encode};
use super::executor::Executor;
use super::local::Local;
use super::request::{Groups, Request};
use super::stream::Stream;

const RENEW_AFTER: Span = millis(1_000);
const TAKE_OVER_AFTER: Span = millis(2_500);
/// The least time after which a call of the machine counts as hung.
const HUNG_AFTER: Span = millis(2_000);
/// The least time after which `snapshot` counts as hung. The next primary takes one too, so giving up early would block all executors.
const SNAPSHOT_HUNG_AFTER: Span = millis(16_000);
const TIME_INTERVAL: Span = millis(250);
/// After a `pass_time` update of this size, the next call follows at once.
const TIME_UPDATE_LONG: usize = 32 << 10;

/// This executor's view of who the primary is.
pub(super) struct Election {
    me: ServerId,
    /// The number of claims that it saw last, and since when another is owed.
    seen: Option<(u64, LocalTime)>,
    /// Its latest claim, and the latest that was accepted.
    claiming: (u64, Request),
    accepted: Option<u64>,
}

impl Election {
    pub(super) fn new(me: ServerId) -> Self {
        Self { me, seen: None, claiming: (0, Request::Idle), accepted: None }
    }

    /// Returns this executor's claim, if it is the primary. It makes one only if it `is_fit`, and without updates only if
    /// the primary `is_in_doubt`.
    pub(super) fn poll(
        &mut self,
        server: &mut dyn Groups,
        first: &Stream,
        is_fit: bool,
        is_in_doubt: bool,
        now: LocalTime,
    ) -> Option<u64> {
        let (claim, request) = &mut self.claiming;
        if let Some(reply) = request.take_reply() {
            self.accepted = (reply == Ok(Reply::Accepted)).then_some(*claim);
            self.seen = None;
        }
        let is_primary = first.primary == Some(self.me);
        let is_owed =
            is_in_doubt || first.turns > first.turns_at_claim || is_primary && self.accepted.is_none();
        self.seen.take_if(|(claims, _)| *claims != first.claims);
        self.seen = is_owed.then(|| self.seen.unwrap_or((first.claims, now)));
        let (claims, since) = self.seen.unwrap_or((first.claims, now));
        let patience = if is_primary || first.primary.is_none() { RENEW_AFTER } else { TAKE_OVER_AFTER };
        if is_fit && request.is_idle() && now >= since + patience {
            let entry = encode(&Entry::Claim { server: self.me, claims });
            self.claiming = (claims, Request::propose(server, GROUP, entry));
        }
        self.accepted.filter(|_| is_primary)
    }
}

/// Notices a call of the machine that does not return. Every executor's snapshots may be slow, and one of them must be allowed to
/// finish, so the limit grows with the calls that did return.
#[derive(Default)]
pub(super) struct Watchdog {
    /// How many calls had ended when this one was first seen, and when that was.
    call: Option<(u64, LocalTime)>,
    longest: Span,
    nudge: Request,
}

impl Watchdog {
    pub(super) fn is_hung(&mut self, executor: &Executor, now: LocalTime) -> bool {
        if let Some((_, since)) = self.call.take_if(|(ended, _)| *ended != executor.changes()) {
            self.longest = self.longest.max(now - since);
        }
        self.call = executor.busy().map(|_| self.call.unwrap_or((executor.changes(), now)));
        let least =
            if matches!(executor.busy(), Some((_, "snapshot"))) { SNAPSHOT_HUNG_AFTER } else { HUNG_AFTER };
        self.call.is_some_and(|(_, since)| now - since > least.max(self.longest.times(2)))
    }

    /// Has the first group give up a turn. In an idle cluster nobody would miss the primary's renewals otherwise.
    pub(super) fn resign(&mut self, server: &mut dyn Groups, first: &Stream) {
        self.nudge.take_reply();
        if self.nudge.is_idle() && first.turns == first.turns_at_claim {
            let entry = Entry::Progress { turns: first.turns + 1, executed: 0, covered: 0 };
            self.nudge = Request::propose(server, GROUP, encode(&entry));
        }
    }
}

/// Passes the time to the primary's machine, and proposes what that returns.
#[derive(Default)]
pub(super) struct Timekeeper {
    at: Option<LocalTime>,
    called: Option<Receiver<Vec<u8>>>,
    proposed: Option<Receiver<Result<Applied, NodeError>>>,
}

impl Timekeeper {
    /// `primary` is this server, if it is that.
    pub(super) fn poll(
        &mut self,
        primary: Option<ServerId>,
        executor: &mut Executor,
        local: &mut Local,
        now: LocalTime,
    ) {
        match self.called.as_mut().map(Receiver::try_recv) {
            Some(Err(TryRecvError::Empty)) => return,
            Some(Ok(update)) => {
                let (done, result) = oneshot::channel();
                self.at = Some(if update.len() >= TIME_UPDATE_LONG { now } else { now + TIME_INTERVAL });
                self.proposed = Some(result);
                local.propose(update.into(), done);
            }
            Some(Err(TryRecvError::Closed)) => self.at = Some(now + TIME_INTERVAL),
            None => {}
        }
        self.proposed.take_if(|result| result.try_recv() != Err(TryRecvError::Empty));
        let is_due = self.at <= Some(now) && self.proposed.is_none();
        self.called = primary.filter(|_| is_due).map(|server| executor.pass_time(server));
    }
}
