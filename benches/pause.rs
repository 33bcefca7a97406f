//! The pause that a fault causes for the clients of a traced load.

use std::time::Duration;

use leasehold_testbed::load::Traced;

/// The longest interval, from the load's start to `end`, in which no operation both began and completed.
///
/// The longest gap between completions would understate an outage: a server that learns a chosen value late answers its client
/// while nothing new can be chosen.
pub(crate) fn longest(trace: &[Traced], end: Duration) -> Duration {
    let mut operations: Vec<_> =
        trace.iter().map(|operation| (operation.meant + operation.latency, operation.meant)).collect();
    operations.push((end, end));
    operations.sort_unstable();
    let (mut longest, mut latest_start) = (Duration::ZERO, Duration::ZERO);
    for (ended, begun) in operations {
        longest = longest.max(ended.saturating_sub(latest_start));
        latest_start = latest_start.max(begun);
    }
    longest
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_pause_may_be_anywhere_and_a_late_answer_does_not_split_it() {
        use super::*;
        let ms = Duration::from_millis;
        let pause = |operations: &[(u64, u64)]| {
            let traced =
                |&(begun, ended)| Traced { meant: ms(begun), latency: ms(ended - begun), read: false };
            longest(&operations.iter().map(traced).collect::<Vec<_>>(), ms(100)).as_millis()
        };
        assert_eq!(pause(&[(10, 12), (11, 50), (12, 90), (90, 92)]), 80);
        assert_eq!(
            pause(&[(0, 95), (20, 30), (40, 50), (60, 70), (80, 90)]),
            30,
            "one slow client is no outage"
        );
        assert_eq!(pause(&[(58, 60), (60, 62)]), 60);
        assert_eq!(pause(&[(10, 12)]), 90);
        assert_eq!(pause(&[]), 100);
    }
}
