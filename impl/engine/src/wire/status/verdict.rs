//! A one-line verdict on a cluster's health, derived from its servers' statuses.

use std::fmt;

use serde::{Serialize, Serializer};
use serde_json::json;
use spec::{Membership, ServerId, ServerSet};

use super::{ServerRole, Status};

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
    /// Members that take part, but lack chosen slots.
    catching_up: ServerSet,
    /// Voters whose data directory is gone.
    without_directory: ServerSet,
    /// Voters that are up, and that another voter does not hear.
    unheard: ServerSet,
    /// Members whose copy of the state answers nothing.
    doubted: ServerSet,
    /// Servers that see clocks out of step.
    apart: u8,
    /// If the finding is true of some groups only: the first of them, and how many more.
    groups: Option<(u16, usize)>,
}

/// Where groups differ, the first of these speaks for the cluster.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Finding {
    /// The reporting server has stood still, so what it knows is old.
    Stalled,
    /// The reporting server was removed from all groups.
    Removed,
    NoAnswer,
    NoQuorum,
    NoLeader,
    /// Updates are chosen, but no voter may give their results.
    AllDoubted,
    /// The leader needs the votes of servers that have no room for them until they have caught up.
    AwaitsCatchUp,
    /// Only this many servers were asked.
    TooFewAsked(u8),
    Works,
}

/// How well a cluster works.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Health {
    /// All is well: in every group, every voter is up, votes and hears all others, and every member that is up has caught up.
    Well,
    /// It works, but needs attention.
    Impaired,
    /// Writes are not answered, in some group or by the server that was asked.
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
        without_directory: ServerSet::EMPTY,
        unheard: ServerSet::EMPTY,
        doubted: ServerSet::EMPTY,
        apart: 0,
        groups: None,
    };

    /// The verdict in a report that is old, or from a server whose disk does not respond.
    pub const OF_STALLED: Self = Self { finding: Finding::Stalled, ..Self::OF_REMOVED };

    /// The verdict on one group, after querying `asked` servers and receiving `answers`. Only voters of the latest reported epoch count.
    /// One round of answers cannot show who is catching up; [`Self::with_unready`] adds that.
    pub fn of<'a>(asked: usize, answers: impl IntoIterator<Item = &'a Status>) -> Self {
        let answers: Vec<_> = answers.into_iter().collect();
        let latest = answers.iter().max_by_key(|status| status.epoch).map(|status| &status.membership);
        Self::of_members(asked, latest.unwrap_or(&Membership::of(ServerSet::EMPTY)), answers.iter().copied())
    }

    /// The verdict on a group whose members are known, after querying `asked` servers and receiving `answers`.
    pub(crate) fn of_members<'a>(
        asked: usize,
        &Membership { voters, phase1_quorum, phase2_quorum, .. }: &Membership,
        answers: impl IntoIterator<Item = &'a Status>,
    ) -> Self {
        let mut answers: Vec<_> = answers.into_iter().collect();
        answers.retain(|status| voters.contains(ServerId(status.server)));
        let those = |is: fn(&Status) -> bool| -> ServerSet {
            answers.iter().filter(|status| is(status)).map(|status| ServerId(status.server)).collect()
        };
        let (answered, voting) = (those(|_| true), those(Status::votes));
        let has_leader = !those(|status| status.role == ServerRole::Leading).is_empty();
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
            without_directory: those(Status::is_directory_gone),
            unheard: ServerSet::EMPTY,
            doubted: ServerSet::EMPTY,
            apart: those(|status| !status.clocks_apart.is_empty()).len(),
            groups: None,
        }
    }

    /// The verdict on a cluster, from those on all its groups. If all groups work, a server counts once, with its gravest fault.
    /// Otherwise it is the verdict on the worst group, which it names unless all are alike.
    pub fn of_groups(groups: impl IntoIterator<Item = (u16, Self)>) -> Self {
        let groups: Vec<_> = groups.into_iter().collect();
        let Some(&(first, worst)) = groups.iter().min_by_key(|(_, verdict)| verdict.finding) else {
            return Self::of(0, []);
        };
        let verdicts = || groups.iter().map(|(_, verdict)| verdict);
        if worst.finding != Finding::Works {
            let alike = verdicts().filter(|verdict| verdict.finding == worst.finding).count();
            return Self { groups: (alike < groups.len()).then_some((first, alike - 1)), ..worst };
        }
        let all = |of: fn(&Self) -> ServerSet| verdicts().map(of).fold(ServerSet::EMPTY, ServerSet::union);
        let apart = verdicts().map(|verdict| verdict.apart).max().unwrap_or(0);
        // A server that answers for another group is up, and has yet to start this one.
        let down = all(|it| it.down).without(all(|it| it.servers.without(it.down)));
        let idle = all(|it| it.idle);
        let catching_up = all(|it| it.catching_up.union(it.down)).without(down).without(idle);
        let without_directory = all(|it| it.without_directory);
        Self {
            servers: all(|it| it.servers),
            down,
            idle,
            catching_up,
            without_directory,
            unheard: all(|it| it.unheard),
            doubted: all(|it| it.doubted),
            apart,
            ..worst
        }
    }

    /// Withdraws the finding that writes wait if fewer servers were `asked` than the cluster has: the others may be this group's.
    #[must_use]
    pub fn of_some(self, asked: usize, servers: ServerSet) -> Self {
        match u8::try_from(asked) {
            Ok(asked) if asked < servers.len() && self.health() == Health::Waiting => {
                Self { finding: Finding::TooFewAsked(asked), servers, ..self }
            }
            _ => self,
        }
    }

    /// Adds members that lack chosen slots, or could not stand in for a stopped server. Those that have `answered` are catching up, unless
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

    /// Adds the paths on which nothing arrives. Those between voters that are up count: any of them may be needed once a server stops.
    pub fn with_broken(self, paths: impl Iterator<Item = (ServerId, ServerId)>) -> Self {
        let up = self.servers.without(self.down);
        Self {
            unheard: paths
                .filter(|&(from, to)| up.contains(from) && up.contains(to))
                .map(|(from, _)| from)
                .collect(),
            ..self
        }
    }

    /// Adds the reporting server if it sees these peers' clocks out of step, voter or not: its clock decides which statuses are recent.
    pub(crate) fn with_own_clock(self, apart_from: &[ServerId]) -> Self {
        Self { apart: self.apart.max((!apart_from.is_empty()).into()), ..self }
    }

    /// Adds the members whose copy is disputed, or waits to be replaced.
    pub fn with_doubted(self, doubted: ServerSet) -> Self {
        let has_none =
            self.finding == Finding::Works && self.servers.without(self.down).without(doubted).is_empty();
        Self { finding: if has_none { Finding::AllDoubted } else { self.finding }, doubted, ..self }
    }

    /// Adds the leader's word that writes wait for a catch-up.
    pub fn with_writes_waiting(self) -> Self {
        let finding = if self.finding == Finding::Works { Finding::AwaitsCatchUp } else { self.finding };
        Self { finding, ..self }
    }

    pub(crate) fn awaits_catch_up(&self) -> bool {
        self.finding == Finding::AwaitsCatchUp
    }

    /// The verdict's severity.
    #[must_use]
    pub fn health(&self) -> Health {
        match self.finding {
            Finding::Works if self.faults().is_empty() => Health::Well,
            Finding::Works => Health::Impaired,
            Finding::AllDoubted
            | Finding::AwaitsCatchUp
            | Finding::NoLeader
            | Finding::NoQuorum
            | Finding::NoAnswer
            | Finding::Stalled => Health::Waiting,
            Finding::Removed | Finding::TooFewAsked(_) => Health::Unknown,
        }
    }

    /// Whether, in every group, enough servers vote to write or, without a leader, to elect one.
    #[must_use]
    pub fn has_quorum(&self) -> bool {
        matches!(
            self.finding,
            Finding::Works | Finding::NoLeader | Finding::AllDoubted | Finding::AwaitsCatchUp
        )
    }

    fn faults(&self) -> String {
        let mut faults = String::new();
        let all = [
            (self.down.len(), "down"),
            (self.idle.len(), "not voting"),
            (self.doubted.len(), "with a disputed or discarded state"),
            (self.catching_up.len(), "catching up"),
            (self.without_directory.len(), "without a data directory"),
            (self.unheard.without(self.down).len(), "not heard by all others"),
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
        let in_group = match self.groups {
            None => String::new(),
            Some((group, 0)) => format!(" in group {group}"),
            Some((group, more)) => format!(" in group {group} and {more} more"),
        };
        match self.finding {
            Finding::Works if faults.is_empty() => f.write_str("all well"),
            Finding::Works => f.write_str(&faults),
            Finding::NoLeader => write!(f, "no leader yet{in_group}: writes wait{because}"),
            Finding::AllDoubted => write!(f, "no trusted copy{in_group}: reads and writes wait{because}"),
            Finding::AwaitsCatchUp => {
                write!(f, "the quorum needs a server that lags{in_group}: writes wait{because}")
            }
            Finding::NoQuorum => write!(f, "no quorum{in_group}: writes wait{because}"),
            Finding::NoAnswer => write!(f, "no server answers{in_group}"),
            Finding::Stalled => f.write_str("stalled: this server stands still. Check its disk"),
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
    use ServerRole::{Follower, Isolated, Joining, Leading, Preparing, Recovering, Removed};

    fn first(servers: u8) -> Membership {
        Membership::of((0..servers).map(ServerId).collect())
    }

    /// Statuses of servers with the given roles and membership.
    fn answers(membership: &Membership, roles: &[ServerRole]) -> Vec<Status> {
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
    fn verdict(membership: &Membership, roles: &[ServerRole]) -> (Health, String) {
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
    fn the_worst_group_speaks_for_the_cluster_and_is_named_unless_all_are_alike() {
        let [well, one_down, no_leader, no_quorum, silent] =
            [&[Leading, Follower, Follower][..], &[Leading, Follower], &[Follower; 3], &[Follower], &[]]
                .map(|roles| Verdict::of(3, &answers(&first(3), roles)));
        for (groups, text) in [
            ([well, well, well], "all well"),
            ([one_down, one_down, one_down], "1 of 3 servers down"),
            ([well, well, one_down], "1 of 3 servers catching up"),
            ([well, no_leader, no_quorum], "no quorum in group 2: writes wait (2 of 3 servers down)"),
            ([well, no_leader, no_leader], "no leader yet in group 1 and 1 more: writes wait"),
            ([well, silent, well], "no server answers in group 1"),
            ([no_leader, no_leader, no_leader], "no leader yet: writes wait"),
        ] {
            let verdict = Verdict::of_groups((0..).zip(groups));
            assert_eq!(verdict.to_string(), text);
            assert_eq!(verdict.has_quorum(), groups.iter().all(Verdict::has_quorum));
        }
        let elsewhere = silent.of_some(3, first(6).voters);
        assert_eq!(elsewhere.to_string(), "only 3 of 6 servers asked: name all of them");
        let beside = |first| Verdict::of_groups([(0, first), (1, elsewhere)]).health();
        assert_eq!([well, no_quorum].map(beside), [Health::Unknown, Health::Waiting]);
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
