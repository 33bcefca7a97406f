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

