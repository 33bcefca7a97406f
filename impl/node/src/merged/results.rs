//! The results that an executor keeps for its clients. None goes while its client may be about to fetch it: execution waits instead.

use std::collections::VecDeque;

use leasehold_engine::handlers::payload::Payload;
use leasehold_engine::state_machine::ANSWER_BYTES_MAX;
use leasehold_engine::support::clock::millis;
use spec::{LocalTime, Slot, Span};

use super::entry::{Reply, Turn};

/// Up to this size results stay, whether anybody wants them or not.
const KEPT_BYTES: usize = 64 << 20;
/// At this size execution waits.
const KEPT_BYTES_MAX: usize = 256 << 20;
/// About what a kept result takes beside its bytes.
const RESULT_BYTES: usize = 96;
/// A reply has one result, and more as far as they fit in this size.
const REPLY_BYTES_MAX: usize = 256 << 10;
/// A client has this long to ask for a new result. Most never do, because they ask another executor.
const ASK_WITHIN: Span = millis(1_000);
/// A client that has asked for some results of its batch has this long to ask for more.
const RETURN_WITHIN: Span = millis(5_000);

/// The results of a batch.
struct Kept {
    turn: Turn,
    first: Slot,
    /// How many updates it has, how many of their results its client has, and how many are gone.
    count: usize,
    fetched: usize,
    dropped: usize,
    /// None where a machine on its own disk did not recall one.
    results: VecDeque<Option<Payload>>,
    new_until: LocalTime,
    wanted_until: LocalTime,
}

fn length(result: Option<&Payload>) -> usize {
    result.map_or(0, |it| it.0.len())
}

#[derive(Default)]
pub(super) struct Results {
    /// In the merged order.
    kept: VecDeque<Kept>,
    bytes: usize,
}

impl Results {
    pub(super) fn begin_batch(&mut self, turn: Turn, first: Slot, count: usize, now: LocalTime) {
        let results = VecDeque::with_capacity(count);
        self.kept.push_back(Kept {
            turn,
            first,
            count,
            fetched: 0,
            dropped: 0,
            results,
            new_until: now,
            wanted_until: now,
        });
    }

    pub(super) fn push(&mut self, result: Option<Payload>, now: LocalTime) {
        let kept = self.kept.back_mut().expect("a batch stays until it has all its results");
        self.bytes += RESULT_BYTES + length(result.as_ref());
        kept.results.push_back(result);
        kept.new_until = now + ASK_WITHIN;
    }

    pub(super) fn is_full(&self) -> bool {
        self.bytes >= KEPT_BYTES_MAX
    }

    pub(super) fn evict(&mut self, now: LocalTime) {
        let mut index = 0;
        while self.bytes > KEPT_BYTES
            && let Some(kept) = self.kept.get_mut(index)
        {
            let is_new = now < kept.new_until;
            let needless = if is_new || now < kept.wanted_until { kept.fetched } else { kept.count };
            while kept.dropped < needless
                && let Some(result) = kept.results.pop_front()
            {
                kept.dropped += 1;
                self.bytes -= RESULT_BYTES + length(result.as_ref());
            }
            if kept.dropped == kept.count {
                self.kept.remove(index);
            } else if is_new {
                return; // So are all behind it.
            } else {
                index += 1;
            }
        }
    }

    /// The results after the first `skip` of a batch whose turn has come; none if they are still being made. The limits of a message
    /// apply only if they `travel`.
    pub(super) fn fetch(&mut self, turn: Turn, skip: usize, travel: bool, now: LocalTime) -> Option<Reply> {
        let found = self.kept.binary_search_by_key(&turn, |kept| kept.turn).ok().map(|at| &mut self.kept[at]);
        let Some(kept) = found.filter(|kept| (kept.dropped..kept.count).contains(&skip)) else {
            return Some(Reply::Forgotten);
        };
        (kept.fetched, kept.wanted_until) = (skip, now + RETURN_WITHIN);
        let mut rest = kept.results.iter().skip(skip - kept.dropped);
        let Some(first) = rest.next()? else { return Some(Reply::Forgotten) };
        let mut bytes = first.0.len();
        if travel && bytes > ANSWER_BYTES_MAX {
            return Some(Reply::TooLong(bytes));
        }
        let more = rest.map_while(Option::as_ref).take_while(|result| {
            bytes += result.0.len();
            !travel || bytes <= REPLY_BYTES_MAX
        });
        let results: Vec<_> = [first].into_iter().chain(more).cloned().collect();
        if !travel {
            kept.fetched += results.len();
        } else if skip + results.len() == kept.count {
            kept.wanted_until = now + ASK_WITHIN;
        }
        Some(Reply::Results(Slot(kept.first.0 + skip as u64), results))
    }
}
