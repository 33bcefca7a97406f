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

#[cfg(test)]
mod tests {
    use leasehold_engine::support::rng::Rng;
    use stateright::semantics::{ConsistencyTester, LinearizabilityTester, SequentialSpec};

    use super::*;

    const fn at(moment: u64) -> Duration {
        Duration::from_millis(moment)
    }

    fn told(act: Act, begun: u64, ended: u64, answer: Option<i64>) -> Call {
        Call { client: 0, act, begun: at(begun), answer: Some((at(ended), answer)) }
    }

    fn unknown(act: Act, begun: u64) -> Call {
        Call { client: 0, act, begun: at(begun), answer: None }
    }

    #[test]
    fn stale_reads_lost_writes_and_updates_applied_twice_are_found() {
        let put = |value, begun| told(Act::Put(value), begun, begun + 1, None);
        let get = |begun, answer| told(Act::Get, begun, begun + 1, answer);
        let judge = |calls: &[Call]| is_linearizable(calls);
        assert!(judge(&[put(1, 0), put(2, 2), get(4, Some(2))]));
        assert!(!judge(&[put(1, 0), put(2, 2), get(4, Some(1))]), "a stale read");
        assert!(judge(&[put(1, 0), told(Act::Put(2), 2, 9, None), get(4, Some(1))]), "it was not over yet");
        assert!(!judge(&[put(1, 0), get(2, None)]), "a write that was lost");
        let add = told(Act::Add(1), 2, 3, Some(11));
        assert!(judge(&[put(10, 0), add, get(4, Some(11))]));
        assert!(!judge(&[put(10, 0), add, get(4, Some(12))]), "an addition that was made twice");
        assert!(!judge(&[put(1, 0), put(2, 2), get(4, Some(2)), get(6, Some(1))]), "a write that came again");
        let swap = Act::Swap { expected: 1, value: 2 };
        assert!(!judge(&[put(1, 0), told(swap, 2, 3, Some(1)), told(swap, 4, 5, Some(1))]), "once only");
    }

    #[test]
    fn what_has_no_answer_takes_effect_once_at_any_later_time_or_never() {
        let calls = [told(Act::Put(1), 0, 1, None), unknown(Act::Put(2), 2)];
        let then = |reads: &[i64]| {
            let reads = (10..)
                .step_by(2)
                .zip(reads)
                .map(|(begun, &read)| told(Act::Get, begun, begun + 1, Some(read)));
            is_linearizable(&calls.into_iter().chain(reads).collect::<Vec<_>>())
        };
        assert!(then(&[1, 1]) && then(&[2, 2]) && then(&[1, 2]));
        assert!(!then(&[2, 1]) && !then(&[1, 2, 1]) && !then(&[3]));
        let early = [told(Act::Get, 0, 1, Some(2)), unknown(Act::Put(2), 2)];
        assert!(!is_linearizable(&early), "nobody reads what was not written yet");
    }

    #[derive(Clone, Debug)]
    struct Key(Option<i64>);

    impl SequentialSpec for Key {
        type Op = Act;
        type Ret = Option<i64>;

        fn invoke(&mut self, act: &Act) -> Option<i64> {
            let (holds, told) = act.on(self.0);
            self.0 = holds;
            told
        }
    }

    /// A few overlapping calls with correct responses. In half the histories, one response is made up.
    fn random_history(seed: u64) -> Vec<Call> {
        let mut rng = Rng::seeded(seed);
        let mut small = |limit| i64::try_from(rng.below(limit)).unwrap();
        let mut calls: Vec<_> = (0..7)
            .map(|client| {
                let act = match small(5) {
                    0 => Act::Put(small(3)),
                    1 => Act::Delete,
                    2 => Act::Swap { expected: small(3), value: small(3) },
                    3 => Act::Add(1),
                    _ => Act::Get,
                };
                let begun = u64::try_from(small(20)).unwrap();
                let effect = begun + u64::try_from(small(6)).unwrap();
                let ended = (small(4) > 0).then(|| effect + u64::try_from(small(6)).unwrap());
                (effect, Call { client, act, begun: at(begun), answer: ended.map(|ended| (at(ended), None)) })
            })
            .collect();
        calls.sort_by_key(|&(effect, _)| effect);
        let mut key = Key(None);
        for (_, call) in &mut calls {
            let told = key.invoke(&call.act);
            call.answer = call.answer.map(|(ended, _)| (ended, told));
        }
        let (bent, answer) = (usize::try_from(small(14)).unwrap(), Some(small(3)));
        if let Some((_, Call { answer: Some((_, told)), .. })) = calls.get_mut(bent) {
            *told = answer;
        }
        calls.into_iter().map(|(_, call)| call).collect()
    }

    #[test]
    fn it_judges_random_histories_as_stateright_does() {
        let mut verdicts = [0, 0];
        for seed in 0..2_000 {
            let calls = random_history(seed);
            let mut moments: Vec<_> = calls.iter().map(|call| (call.begun, false, call)).collect();
            moments.extend(calls.iter().filter_map(|call| Some((call.answer?.0, true, call))));
            moments.sort_by_key(|&(moment, is_end, call)| (moment, is_end, call.client));
            let mut tester = LinearizabilityTester::new(Key(None));
            for (_, is_end, call) in moments {
                match call.answer {
                    Some((_, told)) if is_end => tester.on_return(call.client, told).unwrap(),
                    _ => tester.on_invoke(call.client, call.act).unwrap(),
                };
            }
            let is_consistent = tester.is_consistent();
            assert_eq!(is_linearizable(&calls), is_consistent, "seed {seed}: {calls:#?}");
            verdicts[usize::from(is_consistent)] += 1;
        }
        assert!(verdicts.iter().all(|&count| count > 200), "{verdicts:?}");
    }
}
