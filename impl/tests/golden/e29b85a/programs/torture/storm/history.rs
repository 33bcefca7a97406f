//! Client histories, and a per-key linearizability check.

use std::collections::HashSet;
use std::time::Duration;

/// The maximum number of calls per key that can be checked.
const CALLS_MAX: usize = 128;

/// An operation on a key, which holds a number or nothing.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Act {
    Get,
    Put(i64),
    Delete,
    Swap { expected: i64, value: i64 },
    Add(i64),
}

impl Act {
    /// Returns the key's new value and the response: a value, or whether the operation had an effect.
    fn on(self, held: Option<i64>) -> (Option<i64>, Option<i64>) {
        match self {
            Self::Get => (held, held),
            Self::Put(value) => (Some(value), None),
            Self::Delete => (None, Some(held.is_some().into())),
            Self::Swap { expected, value } if held == Some(expected) => (Some(value), Some(1)),
            Self::Swap { .. } => (held, Some(0)),
            Self::Add(by) => {
                let sum = held.unwrap_or(0) + by;
                (Some(sum), Some(sum))
            }
        }
    }
}

/// One call of a client.
#[derive(Clone, Copy, Debug)]
pub(super) struct Call {
    pub(super) client: usize,
    pub(super) act: Act,
    pub(super) begun: Duration,
    /// The response's time and value. `None` if the outcome is unknown: the call may take effect at any later time, or never.
    pub(super) answer: Option<(Duration, Option<i64>)>,
}

/// Whether a key's calls can be ordered so that each takes effect between its start and end, and gets its recorded response.
/// Uses Wing and Gong's search, memoised on the set of calls and the resulting value (Lowe).
pub(super) fn is_linearizable(calls: &[Call]) -> bool {
    assert!(calls.len() <= CALLS_MAX, "{} calls of one key", calls.len());
    let mut calls = calls.to_vec();
    calls.sort_by_key(ended);
    let answered = calls.iter().filter(|call| call.answer.is_some()).count();
    let (mut seen, mut open) = (HashSet::new(), vec![(0_u128, None)]);
    while let Some((done, held)) = open.pop() {
        // Answered calls are sorted by end time; the others come last.
        let Some(first) = (0..answered).find(|at| done >> at & 1 == 0) else { return true };
        if !seen.insert((done, held)) {
            continue;
        }
        // A call that started after another ended must follow it.
        let first_end = ended(&calls[first]);
        for at in (first..calls.len()).rev().filter(|at| done >> at & 1 == 0 && calls[*at].begun <= first_end)
        {
            let (holds, told) = calls[at].act.on(held);
            // An unanswered call matters only if it changes the value.
            if calls[at].answer.map_or(holds != held, |(_, answer)| answer == told) {
                open.push((done | 1 << at, holds));
            }
        }
    }
    false
}

fn ended(call: &Call) -> Duration {
    call.answer.map_or(Duration::MAX, |(ended, _)| ended)
}

