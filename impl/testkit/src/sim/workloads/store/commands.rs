//! Which command an operator gives next, and what must be true once it has succeeded.
//!
//! A command's logic must wait only through its `Client`. Add a new command here, and to the script in `tests/sim/operations.rs`.

use std::collections::{BTreeMap, BTreeSet};

use leasehold_engine::support::rng::Rng;
use leasehold_store::admin::Command;
use spec::shard::{DIRECTORY, GroupId};
use spec::{Membership, ServerId, ServerSet};

use super::activity::Activity;
use crate::sim::checks::topology::{Topology, VOTERS_MIN, members};
use crate::sim::plan::one_of;

/// A larger cluster would only take longer to simulate.
const SERVERS_MAX: u8 = 5;
const GROUPS_MAX: usize = 4;
/// How many commands are drawn to choose from. Some make no sense in the cluster as it is.
const DRAWS: usize = 16;
/// Partitions are hashed into a multiple of the initial groups that is at least this.
const PARTITIONS: u16 = 4096;

#[derive(Clone, Debug)]
pub(super) struct Job {
    pub(super) command: Command,
    /// `members --group`.
    pub(super) group: Option<GroupId>,
    /// Each group's members before the first attempt.
    before: BTreeMap<GroupId, Membership>,
}

impl Job {
    pub(super) fn new(command: Command, group: Option<GroupId>, topology: &Topology) -> Self {
        Self { command, group, before: topology.groups().map(|(group, it)| (group, it.clone())).collect() }
    }

    /// A command that makes sense, mostly; and if possible one of a kind that has not succeeded yet, so that every run tries most
    /// kinds. `spares` are the servers that have never been members; none at all if the first group's members are fixed.
    pub(super) fn draw(
        topology: &Topology,
        spares: Option<&[ServerId]>,
        is_tried: impl Fn(Activity) -> bool,
        rng: &mut Rng,
    ) -> Self {
        let job = |(command, group)| Self::new(command, group, topology);
        if rng.percent(if is_tried(Activity::NothingChanged) { 5 } else { 30 }) {
            return job((mistake(topology, rng), None));
        }
        let draw = |_| match rng.percent(55) {
            true => of_members(topology, spares.unwrap_or_default(), rng)
                .filter(|(_, group)| spares.is_some() || group.is_some()),
            false => of_groups(topology, rng).map(|command| (command, None)),
        };
        let chosen = (0..DRAWS).filter_map(draw).map(job).min_by_key(|job| is_tried(job.activity()));
        chosen.unwrap_or_else(|| job((Command::Spread(BTreeSet::new()), None)))
    }

    pub(super) fn activity(&self) -> Activity {
        match self.command {
            Command::AddVoter(_) | Command::AddLearner(_) => Activity::MembersAdd,
            Command::Remove(_) => Activity::MembersRemove,
            Command::Replace { .. } => Activity::MembersReplace,
            Command::AddGroup(None) => Activity::GroupsAdd,
            Command::AddGroup(Some(_)) => Activity::GroupsAddAt,
            Command::Spread(_) => Activity::GroupsSpread,
            Command::RemoveGroup(_) => Activity::GroupsRemove,
            _ => Activity::MembersSet,
        }
    }

    /// The servers that must run for it.
    pub(super) fn joining(&self) -> ServerSet {
        match self.command {
            Command::AddVoter(new) | Command::AddLearner(new) | Command::Replace { new, .. } => {
                [new].into_iter().collect()
            }
            Command::Set(servers) => servers,
            _ => ServerSet::EMPTY,
        }
    }

    /// Checks the cluster after the command has succeeded. Clients have moved `strays` partitions meanwhile.
    pub(super) fn check(
        &self,
        topology: &Topology,
        added: Option<GroupId>,
        strays: usize,
        founded: u16,
    ) -> Result<(), String> {
        if let Command::Spread(over) = &self.command {
            return check_spread(topology, over, strays, founded);
        }
        if matches!(self.command, Command::AddGroup(_))
            && topology.groups().all(|(group, _)| Some(group) != added)
        {
            return Err(format!("there is no group {added:?}"));
        }
        for (group, now) in
            topology.groups().filter(|&(group, _)| self.group.is_none_or(|only| only == group))
        {
            let (all, before) = (members(now), self.before.get(&group));
            let is_reached = match self.command {
                Command::AddVoter(server) => now.voters.contains(server),
                Command::AddLearner(server) => all.contains(server),
                Command::Remove(server) => !all.contains(server),
                Command::Replace { old, new } => {
                    let votes =
                        before.filter(|it| members(it).contains(old)).map(|it| it.voters.contains(old));
                    !all.contains(old)
                        && votes
                            .is_none_or(|votes| if votes { now.voters } else { now.learners }.contains(new))
                }
                Command::Set(servers) => all == servers,
                Command::AddGroup(Some(servers)) if Some(group) == added => all == servers,
                Command::RemoveGroup(removed) => group != removed,
                _ => true,
            };
            if !is_reached {
                return Err(format!(
                    "group {group} has the voters {:?} and the learners {:?}",
                    now.voters, now.learners
                ));
            }
        }
        Ok(())
    }
}

fn of_members(topology: &Topology, spares: &[ServerId], rng: &mut Rng) -> Option<(Command, Option<GroupId>)> {
    let (first, new) = (topology.first(), spares.first().copied());
    let (all, old) = (members(first), some_of(members(first), 1, rng).iter().next()?);
    let joins = new.filter(|_| all.len() < SERVERS_MAX);
    Some(match rng.below(12) {
        0 | 9 => (Command::AddVoter(first.learners.iter().next().or(joins)?), None),
        1 => (Command::AddLearner(joins?), rng.percent(50).then_some(DIRECTORY)),
        2..4 | 10 | 11 => {
            let can_spare =
                |(_, it): (_, &Membership)| !it.voters.contains(old) || it.voters.len() > VOTERS_MIN;
            (topology.groups().all(can_spare).then_some(Command::Remove(old))?, None)
        }
        4..6 => (Command::Replace { old, new: new? }, None),
        6 => {
            let others =
                topology.groups().filter(|(group, it)| *group != DIRECTORY && it.voters.contains(old));
            let (group, new) = others
                .filter_map(|(group, it)| Some((group, all.without(members(it)).iter().next()?)))
                .last()?;
            (Command::Replace { old, new }, Some(group))
        }
        _ if spares.is_empty() => return None,
        _ => {
            let new: ServerSet = spares.iter().copied().take(one_of(rng, &[1, 2, 3])).collect();
            (Command::Set(new.union(some_of(first.voters, VOTERS_MIN - new.len(), rng))), None)
        }
    })
}

fn of_groups(topology: &Topology, rng: &mut Rng) -> Option<Command> {
    let groups: Vec<_> = topology.groups().map(|(group, _)| group).collect();
    let has_room = groups.len() < GROUPS_MAX;
    match rng.below(8) {
        0 => has_room.then_some(Command::AddGroup(None)),
        // Servers are mostly added so that they can hold a group.
        1 if !topology.first().learners.is_empty() => {
            let Membership { voters, learners, .. } = *topology.first();
            let others = some_of(voters, VOTERS_MIN.saturating_sub(learners.len()), rng);
            has_room.then(|| Command::AddGroup(Some(learners.union(others))))
        }
        1..3 => {
            has_room.then(|| Command::AddGroup(Some(some_of(members(topology.first()), VOTERS_MIN, rng))))
        }
        _ if groups.len() == 1 => None,
        3 => Some(Command::Spread(BTreeSet::new())),
        4..6 => Some(Command::Spread((0..2).map(|_| one_of(rng, &groups)).collect())),
        _ => Some(Command::RemoveGroup(one_of(rng, &groups[1..]))),
    }
}

/// A command that must be refused.
fn mistake(topology: &Topology, rng: &mut Rng) -> Command {
    let (member, stranger) = (some_of(topology.first().voters, 1, rng), ServerId(40));
    let old = member.iter().next().unwrap_or(stranger);
    let with_stranger = member.iter().chain([stranger]).collect();
    let mistakes = [
        Command::Replace { old, new: old },
        Command::Replace { old, new: stranger },
        Command::Set(with_stranger),
        Command::AddGroup(Some(with_stranger)),
        Command::Spread([DIRECTORY, 60].into()),
        Command::RemoveGroup(DIRECTORY),
    ];
    one_of(rng, &mistakes)
}

fn some_of(mut servers: ServerSet, count: u8, rng: &mut Rng) -> ServerSet {
    while servers.len() > count {
        servers.remove(one_of(rng, &servers.iter().collect::<Vec<_>>()));
    }
    servers
}

fn check_spread(
    topology: &Topology,
    over: &BTreeSet<GroupId>,
    strays: usize,
    founded: u16,
) -> Result<(), String> {
    let open = topology.open();
    let over = if over.is_empty() { open } else { over & &open };
    let (partitions, mut counts) = (PARTITIONS.next_multiple_of(founded), BTreeMap::<_, usize>::new());
    (0..partitions).for_each(|partition| *counts.entry(topology.owner(partition)).or_default() += 1);
    let has_its_share = |(group, _)| {
        let share = if over.contains(&group) { usize::from(partitions) / over.len() } else { 0 };
        counts.get(&group).unwrap_or(&0).abs_diff(share) <= strays + usize::from(share > 0)
    };
    if topology.groups().all(has_its_share) {
        Ok(())
    } else {
        Err(format!("the partitions are spread unevenly over the groups: {counts:?}"))
    }
}
