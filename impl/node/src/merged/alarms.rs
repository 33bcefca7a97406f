//! Notices when execution stands still, and says why.

use leasehold_engine::support::clock::{millis, to_millis};
use spec::{LocalTime, Span};

use super::entry::Turn;
use super::executor::Executor;
use super::stream::Stream;

const STALLED_AFTER: Span = millis(5_000);
const SLOW_AFTER: Span = millis(500);
const SLOW_TOLD_EVERY: Span = millis(60_000);

/// A condition, and when it is worth an alarm; none once that is raised.
#[derive(Default)]
struct Stall<T>(Option<(T, Option<LocalTime>)>);

impl<T: PartialEq> Stall<T> {
    /// True once for a condition that lasts.
    fn is_due(&mut self, condition: Option<T>, now: LocalTime) -> bool {
        self.0.take_if(|(seen, _)| Some(&*seen) != condition.as_ref());
        let Some(condition) = condition else { return false };
        self.0.get_or_insert((condition, Some(now + STALLED_AFTER))).1.take_if(|at| *at <= now).is_some()
    }
}

#[derive(Default)]
pub(super) struct Watch {
    turn: Stall<Turn>,
    claims: Stall<u64>,
    quiet_until: Option<LocalTime>,
}

impl Watch {
    pub(super) fn of_machine(&mut self, executor: &Executor, now: LocalTime) -> Option<String> {
        let (since, method) = executor
            .busy()
            .filter(|&(since, _)| now >= since + SLOW_AFTER && Some(now) >= self.quiet_until)?;
        self.quiet_until = Some(now + SLOW_TOLD_EVERY);
        let remedy = match method {
            "snapshot" => ". Implement `freeze`",
            "restore" => ". Implement `loader` and `install`",
            _ => "",
        };
        Some(format!(
            "the state machine is slow: it has been busy for {:.0} ms, now with `{method}`. This executor's requests wait for it, and \
             consensus goes on{remedy}",
            to_millis(now - since)
        ))
    }

    pub(super) fn of_executor(
        &mut self,
        streams: &[Stream],
        executor: &Executor,
        now: LocalTime,
    ) -> Option<String> {
        let next = executor.next_turn();
        self.turn.is_due(executor.lacks_entry(streams).then_some(next), now).then(|| {
            format!(
                "this server executes nothing, because it lacks the next entry of group {}. Does that group have a majority, and is \
                 this server an up-to-date member of it? See `leasehold status`",
                next.group
            )
        })
    }

    /// Any executor that keeps up would make a claim within that time.
    pub(super) fn of_orderer(
        &mut self,
        streams: &[Stream],
        has_primary: bool,
        now: LocalTime,
    ) -> Option<String> {
        let is_owed = !has_primary || streams.iter().any(|stream| stream.turns > streams[0].turns_at_claim);
        self.claims.is_due(is_owed.then_some(streams[0].claims), now).then(|| {
            "no executor is heard of, and without one no update is applied and no read is answered. Start a member with \
             `Node::start_merged`. If one runs, see whether group 0 has a majority: `leasehold status`"
                .into()
        })
    }
}
