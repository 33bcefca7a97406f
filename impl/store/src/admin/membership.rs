//! Changes the members of several groups.
//!
//! It works in rounds. Each reads all groups, plans and checks the whole rest of the command, and takes the steps of the plan's first
//! stage. So a run that follows an interrupted one is like any later round, and a group that is added meanwhile is not missed. A
//! step applies only to the epoch that it was planned for.

mod goal;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use leasehold_engine::support::error::ErrorKind;
use leasehold_engine::wire::members::{Contacts, Members};
use spec::shard::{DIRECTORY, GroupId};
use spec::{Change, Epoch, Membership, Refusal, ServerId, ServerSet};

use super::error::Cause;
use super::progress::Progress;
use super::step::{Event, Step};
use super::survey::{self, Directory, LOOK_EVERY, Liveness};
use super::{Command, Options, Plan};
use crate::client::{Client, ClientError};
use crate::kv::router::Groups;
use goal::{Goal, Stage, everybody};

pub(super) async fn plan(client: &Client, command: &Command, options: &Options) -> Result<Plan, Cause> {
    let goal = checked_goal(client, command, options, &mut Liveness::default()).await?;
    Ok(Plan {
        steps: goal.steps().iter().map(|&(_, _, step)| step).collect(),
        memberships: goal.memberships(),
    })
}

pub(super) async fn run(
    progress: &mut Progress<'_, impl FnMut(Event)>,
    command: &Command,
) -> Result<(), Cause> {
    let (client, options) = (progress.client, progress.options);
    let (mut liveness, mut handed_over) = (Liveness::default(), BTreeSet::new());
    let mut leaving = ServerSet::EMPTY;
    loop {
        let goal = checked_goal(client, command, options, &mut liveness).await?;
        leaving = leaving.union(goal.leaving());
        let steps = goal.steps();
        let stage = steps.first().map(|&(stage, ..)| stage);
        if stage.is_none() {
            leaving = goal.gone(command, leaving, options);
        }
        if let Some(cause) = obstacle(progress, &goal, stage, leaving) {
            if let Cause::NotCaughtUp { servers, .. } = cause {
                progress.follow_transfers(servers).await;
            }
            // Little patience with a new server must not cut short the cluster's own work.
            let is_due =
                matches!(cause, Cause::NotCaughtUp { .. }) || progress.has_waited(client.timeout()).await;
            if is_due && progress.is_out_of_patience().await {
                return Err(cause);
            }
            client.pause(LOOK_EVERY).await;
            continue;
        }
        let Some(stage) = stage else {
            progress.outcome.members = goal.concerned();
            progress.outcome.may_switch_off = leaving;
            return Ok(());
        };
        for &(_, group, step) in steps.iter().filter(|(of, ..)| *of == stage) {
            // A transfer stalls clients less than removing the leader, which is the fallback if it fails.
            if let Some(heir) = heir(&goal.groups[&group], step).filter(|_| handed_over.insert(group)) {
                let _ = client.in_group(group).transfer(heir).await;
            } else {
                let change = goal.change(group, step, client.nonce());
                take(progress, group, step, change, &goal.groups[&group].epoch).await?;
            }
        }
    }
}

/// Reads the cluster, and returns the command's goal if every group can reach it.
async fn checked_goal(
    client: &Client,
    command: &Command,
    options: &Options,
    liveness: &mut Liveness,
) -> Result<Goal, Cause> {
    loop {
        let goal = Goal::new(read(client, command, options).await?, command, options)?;
        let first = &goal.groups[&DIRECTORY];
        if goal.steps().is_empty() || liveness.confirms(client, first, |up| goal.check_quorums(up)).await? {
            return Ok(goal);
        }
    }
}

/// The members of the groups that matter to the command. All do if a server may leave the first.
async fn read(
    client: &Client,
    command: &Command,
    options: &Options,
) -> Result<BTreeMap<GroupId, Members>, Cause> {
    let directory = match Directory::read_groups(client).await {
        Err(error) if error.kind() == ErrorKind::Incompatible => {
            let configured = || client.store().shards().map(|(group, _)| group).collect();
            let groups = options.groups.clone().unwrap_or_else(configured);
            Directory { next: 0, groups, closed: BTreeSet::new() }
        }
        read => read.map_err(|error| Cause::of(DIRECTORY, error))?,
    };
    options.group.map(|group| directory.check(group)).transpose()?;
    let only_adds = matches!(command, Command::AddVoter(_) | Command::AddLearner(_));
    let mut groups = match options.group {
        Some(group) if group != DIRECTORY || only_adds => [group].into(),
        _ => directory.groups,
    };
    groups.insert(DIRECTORY);
    let members = survey::members_of_all(client, &groups).await?;
    match [DIRECTORY].into_iter().chain(options.group).find(|group| !members.contains_key(group)) {
        Some(group) => Err(Cause::GroupRemoved(group)),
        None => Ok(members),
    }
}

/// What the next stage, or the end of the command, has to wait for.
fn obstacle(
    progress: &mut Progress<'_, impl FnMut(Event)>,
    goal: &Goal,
    stage: Option<Stage>,
    leaving: ServerSet,
) -> Option<Cause> {
    if let Some((group, servers)) = stage.and_then(|stage| goal.lagging(stage)) {
        progress.tell(Event::CatchingUp { group, servers });
        let of = |server| whereabouts(&goal.groups[&group], server, &progress.options.contacts);
        return Some(Cause::NotCaughtUp { group, servers, whereabouts: servers.iter().map(of).collect() });
    }
    // A server takes its removal from the first group as leave to go, so by then no other group may need it.
    let is_needed = |members: &Members| {
        !members.epoch.removed.intersection(leaving).is_empty() && !members.may_removed_go()
    };
    let needs = goal.groups.iter().find(|(_, members)| is_needed(members));
    needs
        .filter(|_| matches!(stage, None | Some(Stage::ChangeFirst)))
        .map(|(&group, _)| Cause::NotTakenOver(group))
}

/// A sentence on where the leader looks for a server, and where the client's file has it if that is elsewhere.
fn whereabouts(members: &Members, server: ServerId, in_file: &Contacts) -> String {
    let Some(&used) = members.addresses.get(&server) else {
        return format!("The leader cannot resolve the name of server {server}. ");
    };
    match in_file.get(&server).and_then(|contact| contact.address.ip()).filter(|&address| address != used) {
        Some(in_file) => format!(
            "The leader looks for server {server} at {used}, and this file has {in_file}: correct `servers` in each file that \
             is wrong, and restart its server. "
        ),
        None => format!("The leader looks for server {server} at {used}. "),
    }
}

/// A voter that could take over from a leader whom the step removes.
fn heir(members: &Members, step: Step) -> Option<ServerId> {
    let Step::Change { voters, .. } = step else { return None };
    let heirs = voters.intersection(members.ready).intersection(members.epoch.membership.voters);
    heirs.iter().next().filter(|_| !voters.contains(members.server))
}

/// Takes a step, unless the leader misses a server or has just named a new disk; the next round's check then decides.
async fn take(
    progress: &mut Progress<'_, impl FnMut(Event)>,
    group: GroupId,
    step: Step,
    change: Change,
    planned_for: &Epoch,
) -> Result<(), Cause> {
    let client = progress.client.in_group(group);
    // This leads the session to the leader. After a redirect, a refusal would not prove that no copy was accepted.
    match client.members().await {
        Err(error) if error.kind() != ErrorKind::Removed => return Err(Cause::of(group, error)),
        _ => {}
    }
    match client.change_members(change.clone()).await {
        Ok(()) => {}
        Err(error)
            if matches!(error.downcast_ref(), Some(ClientError::NotTheseMembers(Refusal::Missing(_))))
                && !progress.is_out_of_patience().await =>
        {
            client.pause(LOOK_EVERY).await;
            return Ok(());
        }
        Err(error) if error.kind() == ErrorKind::Removed => return Ok(()),
        Err(error)
            if matches!(error.downcast_ref(), Some(ClientError::Superseded))
                && has_only_other_disks(&client, planned_for).await =>
        {
            return Ok(());
        }
        Err(error)
            if matches!(error.downcast_ref(), Some(ClientError::ChangeUnknown(_)))
                && is_in_force(&client, &change).await => {}
        Err(error) => return Err(progress.failed(step, group, error)),
    }
    progress.note(step).await;
    Ok(())
}

/// Whether a group has the members of an earlier epoch. Its leader begins such an epoch by itself, for a server with a new disk.
async fn has_only_other_disks(client: &Client, earlier: &Epoch) -> bool {
    survey::members(client).await.is_ok_and(|Members { epoch, .. }| {
        let incarnations = earlier.membership.incarnations.clone();
        Membership { incarnations, ..epoch.membership } == earlier.membership
            && epoch.contacts == earlier.contacts
    })
}

/// Whether a change whose answer was lost has taken effect.
async fn is_in_force(client: &Client, change: &Change) -> bool {
    survey::members(client).await.is_ok_and(|Members { epoch, .. }| {
        epoch.name > change.replaces
            && epoch.membership.voters == change.membership.voters
            && everybody(&epoch.membership) == everybody(&change.membership)
            && epoch.contacts == change.contacts
    })
}
