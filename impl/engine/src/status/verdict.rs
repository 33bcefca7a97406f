//! A one-line verdict on a cluster's health, derived from its servers' statuses.

use std::fmt;

use serde::{Serialize, Serializer};
use serde_json::json;
use spec::{Membership, ServerId, ServerSet};

use super::{Standing, Status};

/// The health of a whole cluster, as seen by the party that queried its servers.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Verdict {
    finding: Finding,
    /// Its voters.
    servers: ServerSet,
    /// Voters that do not answer.
    down: ServerSet,
    /// Voters that answer but do not vote.
    idle: ServerSet,
    /// Voters that vote, but lack chosen slots.
    catching_up: ServerSet,
    /// Servers that see clocks out of step.
    apart: u8,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Finding {
    Works,
    NoLeader,
    NoQuorum,
    NoAnswer,
    /// The reporting server was removed, and no longer hears from the others.
    Removed,
    /// Only this many servers were asked.
    TooFewAsked(u8),
}

/// How well a cluster works.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Health {
    /// All is well: every voter is up, votes, and has caught up.
    Well,
    /// It works, but needs attention.
    Impaired,
    /// Writes are not answered.
    Waiting,
    /// Too few servers were asked, or the one asked was removed.
    Unknown,
}

impl Health {
    /// A machine-readable name.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Well => "well",
            Self::Impaired => "impaired",
            Self::Waiting => "waiting",
            Self::Unknown => "unknown",
        }
    }
}

impl Verdict {
    /// A removed server's verdict on its former cluster.
    pub const OF_REMOVED: Self = Self {
        finding: Finding::Removed,
        servers: ServerSet::EMPTY,
        down: ServerSet::EMPTY,
        idle: ServerSet::EMPTY,
        catching_up: ServerSet::EMPTY,
        apart: 0,
    };

    /// The verdict after querying `asked` servers and receiving `answers`. Only voters of the latest reported epoch count.
    /// One round of answers cannot show who is catching up; [`Self::with_unready`] adds that.
    pub fn of<'a>(asked: usize, answers: impl IntoIterator<Item = &'a Status>) -> Self {
        let mut answers: Vec<_> = answers.into_iter().collect();
        let latest = answers.iter().max_by_key(|status| status.epoch).map(|status| status.membership.clone());
        let Membership { voters, phase1_quorum, phase2_quorum, .. } =
            latest.unwrap_or_else(|| Membership::of(ServerSet::EMPTY));
        answers.retain(|status| voters.contains(ServerId(status.server)));
        let those = |is: fn(&Status) -> bool| -> ServerSet {
            answers.iter().filter(|status| is(status)).map(|status| ServerId(status.server)).collect()
        };
        let (answered, voting) = (those(|_| true), those(Status::votes));
        let has_leader = !those(|status| status.role == Standing::Leading).is_empty();
        let needed = match has_leader {
            true => phase2_quorum,
            false => phase1_quorum.max(phase2_quorum),
        };
        let finding = match u8::try_from(asked) {
            _ if answered.is_empty() => Finding::NoAnswer,
            Ok(asked) if asked < voters.len() => Finding::TooFewAsked(asked),
            _ if voting.len() < needed => Finding::NoQuorum,
            _ if !has_leader => Finding::NoLeader,
            _ => Finding::Works,
        };
        Self {
            finding,
            servers: voters,
            down: voters.without(answered),
            idle: answered.without(voting),
            catching_up: ServerSet::EMPTY,
            apart: those(|status| !status.clocks_apart.is_empty()).len(),
        }
    }

    /// Adds voters, of any group, that could not stand in for a stopped server. Those that have `answered` are catching up, unless
    /// they have another fault already; the others are down.
    #[must_use]
    pub fn with_unready(self, unready: ServerSet, answered: ServerSet) -> Self {
        if self.finding != Finding::Works {
            return self; // Nobody can catch up then.
        }
        let down = self.down.union(unready.without(answered));
        let catching_up = self.catching_up.union(unready).without(down).without(self.idle);
        Self { servers: self.servers.union(unready), down, catching_up, ..self }
    }

    /// The verdict's severity.
    #[must_use]
    pub fn health(&self) -> Health {
        match self.finding {
            Finding::Works if self.faults().is_empty() => Health::Well,
            Finding::Works => Health::Impaired,
            Finding::NoLeader | Finding::NoQuorum | Finding::NoAnswer => Health::Waiting,
            Finding::Removed | Finding::TooFewAsked(_) => Health::Unknown,
        }
    }

    /// Whether enough servers vote to write or, without a leader, to elect one.
    #[must_use]
    pub fn has_quorum(&self) -> bool {
        matches!(self.finding, Finding::Works | Finding::NoLeader)
    }

    fn faults(&self) -> String {
        let mut faults = String::new();
        let all = [
            (self.down.len(), "down"),
            (self.idle.len(), "not voting"),
            (self.catching_up.len(), "catching up"),
            (self.apart, "seeing clocks out of step"),
        ];
        for (number, are) in all.into_iter().filter(|(number, _)| *number > 0) {
            if faults.is_empty() {
                faults = format!("{number} of {} servers {are}", self.servers.len());
            } else {
                faults += &format!(", {number} {are}");
            }
        }
        faults
    }
}

/// The verdict in words: the same in `leasehold status`, on the page, in the log and in the metrics.
impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let faults = self.faults();
        let because = if faults.is_empty() { String::new() } else { format!(" ({faults})") };
        match self.finding {
            Finding::Works if faults.is_empty() => f.write_str("all well"),
            Finding::Works => f.write_str(&faults),
            Finding::NoLeader => write!(f, "no leader yet: writes wait{because}"),
            Finding::NoQuorum => write!(f, "no quorum: writes wait{because}"),
            Finding::NoAnswer => f.write_str("no server answers"),
            Finding::Removed => f.write_str("removed: ask the current members"),
            Finding::TooFewAsked(asked) => {
                write!(f, "only {asked} of {} servers asked: name all of them", self.servers.len())
            }
        }
    }
}

impl Serialize for Verdict {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        json!({"health": self.health().name(), "text": self.to_string()}).serialize(serializer)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::telemetry::sample::status;
    use Standing::{Follower, Isolated, Joining, Leading, Preparing, Recovering, Removed};

    fn first(servers: u8) -> Membership {
        Membership::of((0..servers).map(ServerId).collect())
    }

    /// Statuses of servers with the given roles and membership.
    fn answers(membership: &Membership, roles: &[Standing]) -> Vec<Status> {
        let of = |(server, &role)| Status {
            server,
            role,
            clocks_apart: Vec::new(),
            membership: membership.clone(),
            ..status()
        };
        (0..).zip(roles).map(of).collect()
    }

    /// The verdict when servers with these roles answer and the others are down.
    fn verdict(membership: &Membership, roles: &[Standing]) -> (Health, String) {
        let verdict = Verdict::of(membership.voters.len().into(), &answers(membership, roles));
        (verdict.health(), verdict.to_string())
    }

    #[test]
    fn the_verdict_says_whether_writes_are_answered_and_if_not_why() {
        let three = first(3);
        for (roles, health, text) in [
            (&[Follower, Leading, Follower][..], Health::Well, "all well"),
            (&[Leading, Follower], Health::Impaired, "1 of 3 servers down"),
            (&[Leading, Follower, Recovering], Health::Impaired, "1 of 3 servers not voting"),
            (&[Follower, Preparing, Follower], Health::Waiting, "no leader yet: writes wait"),
            (&[Follower, Follower], Health::Waiting, "no leader yet: writes wait (1 of 3 servers down)"),
            (&[Isolated], Health::Waiting, "no quorum: writes wait (2 of 3 servers down)"),
            // Its lease has not run out yet, but nobody is there to vote.
            (&[Leading], Health::Waiting, "no quorum: writes wait (2 of 3 servers down)"),
            (
                &[Leading, Recovering],
                Health::Waiting,
                "no quorum: writes wait (1 of 3 servers down, 1 not voting)",
            ),
            (&[], Health::Waiting, "no server answers"),
        ] {
            assert_eq!(verdict(&three, roles), (health, text.into()), "{roles:?}");
        }
        let apart = [0, 1, 2].map(|server| Status { server, ..status() });
        let apart = Verdict::of(3, &apart);
        assert_eq!(apart.to_string(), "3 of 3 servers seeing clocks out of step");
    }

    #[test]
    fn all_is_not_well_while_a_voter_of_any_group_is_catching_up_and_no_server_counts_twice() {
        let set = |servers: &[u8]| servers.iter().copied().map(ServerId).collect();
        for (roles, unready, text) in [
            ([Leading, Follower, Follower], &[][..], "all well"),
            ([Leading, Follower, Follower], &[2], "1 of 3 servers catching up"),
            ([Leading, Follower, Recovering], &[1, 2], "1 of 3 servers not voting, 1 catching up"),
            ([Leading, Follower, Follower], &[3], "1 of 4 servers down"),
        ] {
            let verdict =
                Verdict::of(3, &answers(&first(3), &roles)).with_unready(set(unready), set(&[0, 1, 2]));
            assert_eq!(verdict.to_string(), text);
            assert_eq!(verdict.health() == Health::Well, unready.is_empty());
        }
    }

    #[test]
    fn a_leader_needs_the_quorum_that_votes_and_an_election_the_larger_one() {
        let settings = Membership { phase1_quorum: 4, phase2_quorum: 2, ..first(5) };
        assert_eq!(verdict(&settings, &[Leading, Follower]).0, Health::Impaired);
        assert_eq!(verdict(&settings, &[Follower, Follower, Follower]).1[..10], *"no quorum:");
        assert_eq!(verdict(&settings, &[Follower; 4]).1[..10], *"no leader ");
    }

    #[test]
    fn those_count_who_vote_by_now_and_no_others() {
        let (old, mut new) = (first(3), first(4));
        new.voters.remove(ServerId(2));
        new = Membership::of(new.voters);
        let mut all = answers(&new, &[Leading, Follower, Removed, Follower]);
        all[2].membership = old;
        all.iter_mut().filter(|status| status.server != 2).for_each(|status| status.epoch = spec::Slot(9));
        assert_eq!(Verdict::of(4, &all).to_string(), "all well");
        all.pop();
        assert_eq!(
            Verdict::of(4, &all).to_string(),
            "1 of 3 servers down",
            "server 2 does not make up for it"
        );
        assert_eq!(verdict(&first(2), &[Leading, Follower, Joining]).1, "all well");
    }

    #[test]
    fn nothing_is_said_of_a_cluster_of_which_only_a_part_was_asked() {
        let verdict = Verdict::of(1, &[status()]);
        assert_eq!(verdict.health(), Health::Unknown, "{verdict}");
    }
}
