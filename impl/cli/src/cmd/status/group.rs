//! Asks the servers how each group is doing.

use std::thread;
use std::time::{Duration, Instant};

use leasehold_engine::clock::to_duration;
use leasehold_engine::internal::{Paths, with_broken};
use leasehold_engine::members::Members;
use leasehold_engine::status::{CATCHING_UP_AFTER, Health, Standing, Status, Verdict};
use leasehold_engine::wire::GROUP;
use leasehold_node::exit::Failure;
use leasehold_store::client::{Client, ClientError, Destination, poll_group};
use leasehold_store::kv::{Question, Reply};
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
        let groups = self.first.iter().map(|status| status.groups).max().unwrap_or(0);
        // At once, because each poll may wait for servers that are down.
        thread::scope(|scope| {
            let polls: Vec<_> = (0..groups).map(|id| scope.spawn(move || self.group(id))).collect();
            polls
                .into_iter()
                .filter_map(|poll| poll.join().expect("a poll does not panic").transpose())
                .collect()
        })
    }

    /// None if the group was removed.
    fn group(&self, id: u16) -> Result<Option<Group>, Failure> {
        let poll = || {
            let heard = poll_group(self.destination, id, self.timeout).map_err(Failure::runtime)?;
            Ok(heard.into_iter().filter_map(|(_, status)| status).collect())
        };
        let statuses: Vec<_> = if id == GROUP { self.first.to_vec() } else { poll()? };
        let answered = servers(self.first.iter());
        let mut group = Group {
            id,
            verdict: with_broken(
                Verdict::of(self.asked, &statuses),
                self.paths.broken(answered).map(|it| (it.from, it.to)),
            ),
            members: None,
            cut_off: ServerSet::EMPTY,
            statuses,
        };
        let is_unlisted = |it: ServerId| self.in_file.is_some_and(|listed| usize::from(it.0) >= listed);
        let may_be_elsewhere = id != GROUP && group.verdict.health() == Health::Waiting;
        if may_be_elsewhere || group.servers().without(answered).iter().any(is_unlisted) {
            let client = Client::connect(self.destination).map_err(Failure::runtime)?;
            match client.with_timeout(self.timeout).in_group(id).members().wait() {
                Err(ClientError::Removed(_)) => return Ok(None),
                members => group.members = members.ok(),
            }
        }
        if may_be_elsewhere {
            let known = latest(self.first).into_iter().flat_map(Membership::members).collect();
            group.verdict = group.verdict.of_some(self.asked, group.servers().union(known));
        }
        if group.verdict.health() != Health::Waiting {
            let patience = to_duration(CATCHING_UP_AFTER) + to_duration(self.paths.longest_round_trip());
            let unready = behind(&group.statuses, answered, patience, poll)?;
            group.cut_off = unready.intersection(without_known_peer(self.first));
            group.verdict = group.verdict.with_unready(unready, answered.without(group.cut_off));
        }
        Ok(Some(group))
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

    fn leader(&self) -> Option<u8> {
        let leaders = self.statuses.iter().filter(|status| status.role == Standing::Leading);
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
    let client = Client::connect(destination).map_err(Failure::runtime)?.with_timeout(timeout);
    let asked: Vec<_> = working
        .iter()
        .map(|it| (it.id, client.in_group(it.id).read(Question::Unfinished.encode())))
        .collect();
    let mut lines = Vec::new();
    for (group, answer) in asked {
        let Ok(Ok(Reply::Unfinished { prepared, .. })) = answer.wait().map(|it| Reply::decode(&it)) else {
            continue;
        };
        for Group { id, .. } in
            failed.iter().filter(|it| prepared.iter().any(|(id, _)| id.coordinator == it.id))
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

/// The members of a group that do not, within `patience`, apply what `statuses` show to be chosen. Under load every follower is
/// behind at any one moment, so a single poll cannot tell. Only the servers that have `answered` are waited for, and
/// only such learners count.
fn behind(
    statuses: &[Status],
    answered: ServerSet,
    patience: Duration,
    mut poll: impl FnMut() -> Result<Vec<Status>, Failure>,
) -> Result<ServerSet, Failure> {
    let Some(&Membership { voters, learners, .. }) = latest(statuses) else { return Ok(ServerSet::EMPTY) };
    let chosen = statuses.iter().map(|status| status.committed).max().unwrap_or(Slot::NONE);
    let takes_part = |status: &Status| status.votes() || learners.contains(ServerId(status.server));
    let ready =
        |statuses: &[Status]| servers(statuses.iter().filter(|it| takes_part(it) && it.applied >= chosen));
    let mut behind = voters.union(learners.intersection(answered)).without(ready(statuses));
    let (begun, mut is_over) = (Instant::now(), false);
    while !is_over && !behind.intersection(answered).is_empty() {
        thread::sleep(POLL_EVERY);
        is_over = begun.elapsed() >= patience;
        behind = behind.without(ready(&poll()?));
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
        let later = || Ok(vec![at(0, 19_000), at(1, 15_000), at(2, 8_999)]);
        let behind = behind(&[at(0, 9_000), at(1, 5_000), at(2, 5_000)], all, Duration::ZERO, later);
        assert_eq!(behind.unwrap(), [ServerId(2)].into_iter().collect());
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
        let all = [at(0, Standing::Leading, 120), at(1, Standing::Joining, 120), at(2, Standing::Joining, 0)];
        let behind = behind(&all, set(&[0, 1, 2]), Duration::ZERO, || Ok(all.to_vec()));
        assert_eq!(behind.unwrap(), set(&[2]));
    }
}
