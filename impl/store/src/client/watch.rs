//! Follows the log slot by slot, without gaps, across leader changes.
//!
//! A slot's value never changes once it is learnt, so any server may be asked, and a server that dies or falls
//! behind is replaced by the next without a gap or a repetition. The client asks for the slot that it wants next:
//! the servers remember nothing, and a watch that was interrupted is resumed by the number of its next slot.

use std::collections::VecDeque;
use std::thread;
use std::time::{Duration, Instant};

use spec::Slot;

use super::multiplexer::Target;
use super::{Client, ClientError, Completion, Event, Operation, Outcome, Pending, refused};

/// Polling interval while there are no new events.
const REST: Duration = Duration::from_millis(20);
/// Empty responses before switching servers, in case this one is cut off from the others.
const IDLE_ANSWERS_MAX: u32 = 16;

/// An answer with this many bytes or slots suggests that more are waiting.
const LARGE_BYTES: usize = 16 * 1024;
const LARGE_SLOTS: usize = 256;
/// Limits on what is asked for at once. The socket's buffer must hold the answers.
const REQUESTS_MAX: usize = 8;
const IN_FLIGHT_BYTES: usize = 384 * 1024;

/// How many requests to send at once, and how many slots apart. With one answer a round trip, a watch of a busy group would fall
/// behind until the log is trimmed.
pub(super) type Ahead = (usize, usize);
pub(super) const ONE_REQUEST: Ahead = (1, 1);

/// A stream of learnt commands, starting at a slot. Created by [`Client::watch`]. These are requests: what they did to the
/// key-value store is told by a [`Watcher`](super::feed::Watcher).
#[derive(Debug)]
pub struct Watch {
    client: Client,
    next: Slot,
    events: VecDeque<Event>,
    idle: u32,
    ahead: Ahead,
}

impl Watch {
    pub(super) fn new(client: Client, first: Slot) -> Self {
        Self { client, next: first.max(Slot(1)), events: VecDeque::new(), idle: 0, ahead: ONE_REQUEST }
    }

    /// The slot of the next event: where to resume.
    #[must_use]
    pub fn next_slot(&self) -> Slot {
        self.next
    }

    /// The next slot's event; none if nothing was learnt there within `wait`.
    ///
    /// # Errors
    /// [`ClientError::Compacted`] names the first slot that can be watched; [`ClientError::NoAnswer`] if no server
    /// answers. The watch may be continued after either.
    pub fn next_within(&mut self, wait: Duration) -> Result<Option<Event>, ClientError> {
        let begun = Instant::now();
        while self.events.is_empty() {
            self.ask()?;
            if self.events.is_empty() {
                if begun.elapsed() >= wait {
                    return Ok(None);
                }
                thread::sleep(REST.min(wait));
            }
        }
        let event = self.events.pop_front();
        self.next = event.as_ref().map_or(self.next, |event| event.slot.next());
        Ok(event)
    }

    fn ask(&mut self) -> Result<(), ClientError> {
        let target = if self.idle < IDLE_ANSWERS_MAX { Target::Any } else { Target::Next };
        let asked =
            fetch(self.client.clone(), target, self.next, std::mem::replace(&mut self.ahead, ONE_REQUEST));
        (self.events, self.ahead) = Pending::begin(asked).wait()?;
        let is_idle = self.events.is_empty() && self.idle < IDLE_ANSWERS_MAX;
        self.idle = if is_idle { self.idle + 1 } else { 0 };
        Ok(())
    }
}

/// The consecutive events from `next` on that a server has, and how to ask for those after them.
pub(super) async fn fetch(
    client: Client,
    target: Target,
    next: Slot,
    (requests, stride): Ahead,
) -> Result<(VecDeque<Event>, Ahead), ClientError> {
    let asked = since(&client, target, next);
    let later = (1..requests).map(|place| Slot(next.0.saturating_add((place * stride) as u64)));
    let later: Vec<_> = later.map(|first| since(&client, Target::Any, first)).collect();
    let events = asked.await?.map_err(|first| ClientError::Compacted { asked: next, first })?;
    let (ahead, mut all) = (ahead(&events), gapless(next, events));
    for asked in later {
        // What is missing or fails here is asked for again, and then reported.
        let Some(last) = all.back().map(|event| event.slot) else { break };
        let Ok(Ok(mut events)) = asked.await else { break };
        events.retain(|event| event.slot > last);
        all.extend(gapless(last.next(), events));
    }
    Ok((all, ahead))
}

/// Asks for the events from `first` on. The inner error is the slot at which the log begins.
fn since(client: &Client, target: Target, first: Slot) -> Pending<Result<Vec<Event>, Slot>> {
    client.begin_at(target, Operation::Since(first), |Completion { outcome, .. }| match outcome {
        Outcome::Since(events) => Ok(Ok(events)),
        Outcome::Compacted(first) => Ok(Err(first)),
        other => Err(refused(&other)),
    })
}

/// How many requests to send after this answer, and how many slots apart. They overlap a little, because commands differ in size.
fn ahead(events: &[Event]) -> Ahead {
    let bytes: usize = events.iter().map(|event| event.command.size_bytes()).sum();
    if bytes < LARGE_BYTES && events.len() < LARGE_SLOTS {
        return ONE_REQUEST;
    }
    ((IN_FLIGHT_BYTES / bytes.max(1)).clamp(1, REQUESTS_MAX), events.len() - events.len() / 8)
}

/// The consecutive events that start at `next`. A server of this release sends no others.
fn gapless(next: Slot, events: Vec<Event>) -> VecDeque<Event> {
    let expected = (next.0..).map(Slot);
    events
        .into_iter()
        .zip(expected)
        .take_while(|(event, slot)| event.slot == *slot)
        .map(|(event, _)| event)
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use spec::Command;

    #[test]
    fn what_does_not_follow_without_a_gap_is_not_believed() {
        let event = |slot| Event { slot: Slot(slot), command: Command::NoOp, applied: false };
        let slots = |next, given: &[u64]| -> Vec<u64> {
            let events = given.iter().map(|&slot| event(slot)).collect();
            gapless(Slot(next), events).iter().map(|event| event.slot.0).collect()
        };
        assert_eq!(slots(3, &[3, 4, 5]), [3, 4, 5]);
        assert_eq!(slots(3, &[3, 5]), [3]);
        assert!(slots(3, &[2, 3]).is_empty() && slots(3, &[4]).is_empty());
    }
}
