//! Asks the servers how each group is doing.

use std::thread;
use std::time::{Duration, Instant};

use leasehold_engine::support::clock::to_duration;
use leasehold_engine::support::error::ErrorKind;
use leasehold_engine::wire::client_message::GROUP;
use leasehold_engine::wire::members::Members;
use leasehold_engine::wire::paths::Paths;
use leasehold_engine::wire::status::{CATCHING_UP_AFTER, Health, ServerRole, Status, Verdict};
use leasehold_node::exit::Failure;
use leasehold_store::client::poll::poll_groups;
use leasehold_store::client::{Client, Destination};
use leasehold_store::kv::{Query, Reply};
use serde_json::{Value, json};
use spec::{Membership, ServerId, ServerSet, Slot};

/// The pause between two polls of a group in which a member is behind.
pub(super) const POLL_EVERY: Duration = Duration::from_millis(20);

/// One group, by its servers' answers.
pub(super) struct Group {
    pub(super) id: u16,
    pub(super) verdict: Verdict,
    /// Its leader's word, if that was needed to find all members.
    pub(super) members: Option<Members>,
    /// The members that are up and behind, and know no other member of the first group.
    pub(super) cut_off: ServerSet,
    statuses: Vec<Status>,
}

/// What the first poll of the servers has shown.
pub(super) struct Poll<'a> {
    /// The servers worth asking again.
    pub(super) destination: &'a Destination,
    /// How many were asked.
    pub(super) asked: usize,
    /// Their statuses in the first group.
    pub(super) first: &'a [Status],
    /// If the servers come from a file: how many it lists. Those with higher ids can be looked up.
    pub(super) in_file: Option<usize>,
    pub(super) timeout: Duration,
    pub(super) paths: &'a Paths,
}

impl Poll<'_> {
    /// All groups that exist.
    pub(super) fn groups(&self) -> Result<Vec<Group>, Failure> {
        let Some(count) = self.first.iter().map(|status| status.groups).max() else { return Ok(Vec::new()) };
        let poll = |ids: &[u16]| poll_groups(self.destination, ids, self.timeout).map_err(Failure::runtime);
        let others = poll(&(GROUP + 1..count).collect::<Vec<_>>())?;
        let answered = servers(self.first.iter());
        let polled =
            (GROUP..count).zip([self.first.to_vec()].into_iter().chain(others)).map(|(id, statuses)| Group {
                id,
                verdict: Verdict::of(self.asked, &statuses)
                    .with_broken(self.paths.broken(answered).map(|it| (it.from, it.to))),
                members: None,
                cut_off: ServerSet::EMPTY,
                statuses,
            });
        let mut groups = self.with_members(polled.collect(), answered)?;
        let works = |group: &Group| group.verdict.health() != Health::Waiting;
        let working: Vec<_> =
            groups.iter().filter(|it| works(it)).map(|it| (it.id, &it.statuses[..])).collect();
        let patience = to_duration(CATCHING_UP_AFTER) + to_duration(self.paths.longest_round_trip());
        let unready = behind(&working, answered, patience, poll)?;
        for (group, unready) in groups.iter_mut().filter(|it| works(it)).zip(unready) {
            group.cut_off = unready.intersection(without_known_peer(self.first));
            group.verdict = group.verdict.with_unready(unready, answered.without(group.cut_off));
        }
        Ok(groups)
    }

    /// Asks the leaders of the groups that may have members which were not polled. Leaves out the groups that were removed.
    fn with_members(&self, groups: Vec<Group>, answered: ServerSet) -> Result<Vec<Group>, Failure> {
        let is_unlisted =
            |server: ServerId| self.in_file.is_some_and(|listed| usize::from(server.0) >= listed);
        let may_be_elsewhere = |group: &Group| group.id != GROUP && group.verdict.health() == Health::Waiting;
        let is_unsure =
            |it: &Group| may_be_elsewhere(it) || it.servers().without(answered).iter().any(is_unlisted);
        if !groups.iter().any(is_unsure) {
            return Ok(groups);
        }
        let client = Client::connect(self.destination)?.with_timeout(self.timeout);
        // At once, because each may wait for servers that are down.
        let asked: Vec<_> =
            groups.iter().map(|it| is_unsure(it).then(|| client.in_group(it.id).members())).collect();
        let known = latest(self.first).into_iter().flat_map(Membership::members).collect();
        let existing = groups.into_iter().zip(asked).filter_map(|(mut group, asked)| {
            let Some(asked) = asked else { return Some(group) };
            match asked.wait() {
                Err(error) if error.kind() == ErrorKind::Removed => return None,
                members => group.members = members.ok(),
            }
            if may_be_elsewhere(&group) {
                group.verdict = group.verdict.of_some(self.asked, group.servers().union(known));
            }
            Some(group)
        });
        Ok(existing.collect())
    }
}

impl Group {
    pub(super) const HEADER: [&str; 6] = ["GROUP", "LEADER", "VOTERS", "LEARNERS", "COMMITTED", "HEALTH"];

    /// None if no server has said.
    pub(super) fn membership(&self) -> Option<&Membership> {
        self.members.as_ref().map(|members| &members.epoch.membership).or_else(|| latest(&self.statuses))
    }

    /// Its voters and learners.
    pub(super) fn servers(&self) -> ServerSet {
        self.membership().into_iter().flat_map(Membership::members).collect()
    }

    /// Each voter whose log lacks a newer member, with that member, if the member does not hear the voter.
    pub(super) fn missed_members(&self, paths: &Paths) -> Vec<(ServerId, ServerId)> {
        let has_missed = |&(old, new): &(ServerId, ServerId)| {
            let lacks_new = |status: &Status| status.membership.members().all(|it| it != new);
            self.statuses.iter().any(|status| status.server == old.0 && status.votes() && lacks_new(status))
        };
        paths.broken(self.servers()).map(|path| (path.from, path.to)).filter(has_missed).collect()
    }

    fn leader(&self) -> Option<u8> {
        let leaders = self.statuses.iter().filter(|status| status.role == ServerRole::Leading);
        leaders.max_by_key(|status| status.view).map(|status| status.server)
    }

    fn committed(&self) -> Option<Slot> {
        self.statuses.iter().map(|status| status.committed).max()
    }

    fn ids(&self, of: fn(&Membership) -> ServerSet) -> Vec<ServerId> {
        self.membership().map_or(ServerSet::EMPTY, of).iter().collect()
    }

    pub(super) fn row(&self) -> [String; 6] {
        let list = |of| self.ids(of).iter().map(ToString::to_string).reduce(|all, id| all + "," + &id);
        let (leader, committed) =
            (self.leader().map(|id| id.to_string()), self.committed().map(|it| it.to_string()));
        let (id, verdict) = (Some(self.id.to_string()), Some(self.verdict.to_string()));
        [id, leader, list(|it| it.voters), list(|it| it.learners), committed, verdict]
            .map(|cell| cell.unwrap_or_else(|| "-".into()))
    }

    pub(super) fn object(&self) -> Value {
        json!({
            "group": self.id,
            "verdict": self.verdict,
            "leader": self.leader(),
            "voters": self.ids(|it| it.voters),
            "learners": self.ids(|it| it.learners),
            "committed": self.committed(),
        })
    }
}

/// A line for each group that works, and has keys locked by transactions that a group without a majority has to decide.
pub(super) fn blocked(
    groups: &[Group],
    destination: &Destination,
    timeout: Duration,
) -> Result<Vec<String>, Failure> {
    let (failed, working): (Vec<_>, Vec<_>) =
        groups.iter().partition(|it| it.verdict.health() == Health::Waiting);
    if failed.is_empty() || working.is_empty() {
        return Ok(Vec::new());
    }
    let client = Client::connect(destination)?.with_timeout(timeout);
    let asked: Vec<_> =
        working.iter().map(|it| (it.id, client.in_group(it.id).read(Query::Unfinished.encode()))).collect();
    let mut lines = Vec::new();
    for (group, answer) in asked {
        let Ok(Ok(Reply::Unfinished { prepared, .. })) = answer.wait().map(|it| Reply::decode(&it)) else {
            continue;
        };
        for Group { id, .. } in
            failed.iter().filter(|group| prepared.iter().any(|(id, _)| id.coordinator == group.id))
        {
            lines.push(format!("group {group} has keys locked by a transaction that waits for group {id}"));
        }
    }
    Ok(lines)
}

/// The servers that are the only one left of the members in their own log.
fn without_known_peer(statuses: &[Status]) -> ServerSet {
    let present: ServerSet = latest(statuses).into_iter().flat_map(Membership::members).collect();
    servers(statuses.iter().filter(|status| {
        status.membership.members().filter(|&it| present.contains(it)).eq([ServerId(status.server)])
    }))
}

pub(super) fn latest(statuses: &[Status]) -> Option<&Membership> {
    statuses.iter().max_by_key(|status| status.epoch).map(|status| &status.membership)
}

pub(super) fn servers<'a>(statuses: impl Iterator<Item = &'a Status>) -> ServerSet {
    statuses.map(|status| ServerId(status.server)).collect()
}

/// The members of each group that do not, within `patience`, apply what its statuses show to be chosen. Under load every follower is
/// behind at any one moment, so a single poll cannot tell. Only the servers that have `answered` are waited for, and
/// only such learners count.
fn behind(
    groups: &[(u16, &[Status])],
    answered: ServerSet,
    patience: Duration,
    mut poll: impl FnMut(&[u16]) -> Result<Vec<Vec<Status>>, Failure>,
) -> Result<Vec<ServerSet>, Failure> {
    let unready = |first: &[Status], later: &[Status]| {
        let Some(&Membership { voters, learners, .. }) = latest(first) else { return ServerSet::EMPTY };
        let chosen = first.iter().map(|status| status.committed).max().unwrap_or(Slot::NONE);
        let takes_part = |status: &Status| status.votes() || learners.contains(ServerId(status.server));
        let ready = servers(later.iter().filter(|it| takes_part(it) && it.applied >= chosen));
        voters.union(learners.intersection(answered)).without(ready)
    };
    let mut behind: Vec<_> = groups.iter().map(|(_, first)| unready(first, first)).collect();
    let is_awaited = |behind: &ServerSet| !behind.intersection(answered).is_empty();
    let (begun, mut is_over) = (Instant::now(), false);
    while !is_over && behind.iter().any(is_awaited) {
        thread::sleep(POLL_EVERY);
        is_over = begun.elapsed() >= patience;
        let awaited: Vec<_> = groups.iter().zip(&mut behind).filter(|(_, it)| is_awaited(it)).collect();
        let ids: Vec<_> = awaited.iter().map(|((id, _), _)| *id).collect();
        for (((_, first), behind), later) in awaited.into_iter().zip(poll(&ids)?) {
            *behind = behind.intersection(unready(first, &later));
        }
    }
    Ok(behind)
}

#[cfg(test)]
mod tests {
    use leasehold_engine::telemetry::sample::status;

    use super::*;

    #[test]
    fn a_member_is_cut_off_if_all_others_in_its_log_have_left() {
        let at = |server, epoch, voters: [u8; 3]| Status {
            server,
            epoch: Slot(epoch),
            membership: Membership::of(voters.into_iter().map(ServerId).collect()),
            ..status()
        };
        let all = [at(2, 0, [0, 1, 2]), at(3, 5, [0, 2, 3]), at(4, 9, [2, 3, 4]), at(5, 0, [0, 1, 2])];
        assert_eq!(without_known_peer(&all), [ServerId(2)].into_iter().collect());
    }

    #[test]
    fn a_follower_that_trails_a_busy_leader_is_ready_and_one_that_stays_behind_is_not() {
        let at = |server, slot| Status { server, committed: Slot(slot), applied: Slot(slot), ..status() };
        let all = (0..3).map(ServerId).collect();
        let later = |ids: &[u16]| {
            assert_eq!(ids, [7]);
            Ok(vec![vec![at(0, 19_000), at(1, 15_000), at(2, 8_999)]])
        };
        let (idle, busy) = ([at(0, 1), at(1, 1), at(2, 1)], [at(0, 9_000), at(1, 5_000), at(2, 5_000)]);
        let behind = behind(&[(0, &idle), (7, &busy)], all, Duration::ZERO, later);
        assert_eq!(behind.unwrap(), [ServerSet::EMPTY, [ServerId(2)].into_iter().collect()]);
    }

    #[test]
    fn a_learner_that_is_up_and_makes_no_progress_is_behind() {
        let set = |ids: &[u8]| ids.iter().copied().map(ServerId).collect();
        let membership = Membership { learners: set(&[1, 2, 3]), ..Membership::of(set(&[0])) };
        let at = |server, role, slot| Status {
            server,
            role,
            applied: Slot(slot),
            membership: membership.clone(),
            ..status()
        };
        let all =
            [at(0, ServerRole::Leading, 120), at(1, ServerRole::Joining, 120), at(2, ServerRole::Joining, 0)];
        let behind = behind(&[(0, &all)], set(&[0, 1, 2]), Duration::ZERO, |_| Ok(vec![all.to_vec()]));
        assert_eq!(behind.unwrap(), [set(&[2])]);
    }
}
