//! Silences: periods without a response while a majority was connected. `leasehold::sim` applies the same rule.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

/// Shorter gaps are ignored.
const SHORTEST: Duration = Duration::from_millis(10);

/// The server or link that a fault impairs.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Harm {
    /// An unreliable server.
    Server(u8),
    /// A link that is cut in at least one direction.
    Link(u8, u8),
}

impl Harm {
    fn touches(self, majority: &BTreeSet<u8>) -> bool {
        match self {
            Self::Server(server) => majority.contains(&server),
            Self::Link(one, other) => majority.contains(&one) && majority.contains(&other),
        }
    }
}

/// Every minimal majority.
fn majorities(servers: u8) -> impl Iterator<Item = BTreeSet<u8>> {
    let members =
        move |set: u32| (0..servers).filter(|server| set >> server & 1 == 1).collect::<BTreeSet<_>>();
    (0..1_u32 << servers).map(members).filter(move |set| set.len() == usize::from(servers / 2 + 1))
}

/// Whether a majority is connected despite these harms.
pub(super) fn can_talk(servers: u8, harms: &[Harm]) -> bool {
    majorities(servers).any(|majority| !harms.iter().any(|harm| harm.touches(&majority)))
}

pub(super) struct Silences {
    /// Periods in which one fixed majority was connected.
    talks: Vec<Range<Duration>>,
    /// The gaps between responses within those periods.
    silences: Vec<Range<Duration>>,
}

impl Silences {
    /// Computes the silences from the times of responses and harms.
    pub(super) fn new(
        servers: u8,
        over: Range<Duration>,
        mut answers: Vec<Duration>,
        harms: &[(Harm, Range<Duration>)],
    ) -> Self {
        answers.extend([over.start, over.end]);
        answers.sort();
        let gaps =
            answers.windows(2).map(|pair| pair[0]..pair[1]).filter(|gap| gap.end - gap.start >= SHORTEST);
        let gaps: Vec<_> = gaps.collect();
        let mut harms = harms.to_vec();
        harms.sort_by_key(|(_, when)| when.start);
        let (mut talks, mut silences) = (Vec::new(), Vec::new());
        for majority in majorities(servers) {
            let touching =
                harms.iter().filter(|(harm, _)| harm.touches(&majority)).map(|(_, when)| when.clone());
            let mut from = over.start;
            for harmed in touching.chain([over.end..over.end]) {
                let talk = from..harmed.start;
                from = from.max(harmed.end);
                if talk.is_empty() {
                    continue;
                }
                let later = &gaps[gaps.partition_point(|gap| gap.end <= talk.start)..];
                let during = later.iter().take_while(|gap| gap.start < talk.end);
                silences.extend(during.map(|gap| gap.start.max(talk.start)..gap.end.min(talk.end)));
                talks.push(talk);
            }
        }
        Self { talks, silences }
    }

    /// The longest silence that overlaps `when`, unclipped; `None` if no majority was connected.
    pub(super) fn longest(&self, when: &Range<Duration>) -> Option<Range<Duration>> {
        let overlaps = |other: &&Range<Duration>| other.start < when.end && when.start < other.end;
        self.talks.iter().find(overlaps)?;
        let longest = self.silences.iter().filter(overlaps).max_by_key(|silence| length(silence));
        Some(longest.cloned().unwrap_or(when.start..when.start))
    }
}

pub(super) fn length(when: &Range<Duration>) -> Duration {
    when.end - when.start
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn s(seconds: u64) -> Duration {
        Duration::from_secs(seconds)
    }

    /// The longest silence of a minute in which one answer came each second, but none from the 20th to the 30th.
    fn longest(servers: u8, harms: &[(Harm, Range<Duration>)]) -> Option<Duration> {
        let answers = (0..=20).chain(30..60).map(s).collect();
        Silences::new(servers, s(0)..s(60), answers, harms)
            .longest(&(s(0)..s(60)))
            .map(|silence| length(&silence))
    }

    #[test]
    fn silence_counts_while_one_and_the_same_majority_can_talk() {
        let down = |server, from, until| (Harm::Server(server), s(from)..s(until));
        assert_eq!(longest(3, &[]), Some(s(10)));
        assert_eq!(longest(3, &[down(0, 0, 60)]), Some(s(10)), "two are left");
        assert_eq!(longest(3, &[down(0, 0, 60), down(1, 20, 30)]), Some(s(1)));
        assert_eq!(longest(3, &[down(0, 0, 60), down(1, 20, 27)]), Some(s(3)));
        assert_eq!(longest(3, &[down(0, 0, 60), down(1, 0, 60)]), None);
        let cut = |one, other| (Harm::Link(one, other), s(20)..s(30));
        assert_eq!(longest(3, &[cut(0, 1), cut(2, 1)]), Some(s(10)), "0 and 2 can talk");
        assert_eq!(longest(3, &[cut(0, 1), cut(2, 1), cut(2, 0)]), Some(s(1)));
        assert_eq!(longest(5, &[down(0, 0, 60), down(1, 0, 60), cut(2, 3)]), Some(s(1)));
        let in_turn = [down(0, 15, 25), down(1, 25, 35)];
        assert_eq!(longest(3, &in_turn), Some(s(5)), "nobody could talk to the same server for longer");
    }
}
