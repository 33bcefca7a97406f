//! Decides where keys are stored: adds and removes groups, and moves partitions between them.

use std::collections::BTreeSet;

use leasehold_engine::support::error::{Error, ErrorKind};
use leasehold_engine::wire::members::{InitialEpoch, Intent, Members};
use spec::shard::{DIRECTORY, GroupId, Move};
use spec::{Refusal, ServerSet, Slot};

use super::error::Cause;
use super::progress::Progress;
use super::step::{Event, Step};
use super::survey::{self, Directory, LOOK_EVERY, Liveness, since};
use super::{Options, Plan, balance};
use crate::client::{Client, ClientError, unexpected};
use crate::kv::router::Groups;
use crate::kv::{Change, GROUPS_MAX, Query, Reply};

/// The plan for a new group, and the update that founds it unless another takes its number first.
pub(super) async fn plan_add(
    client: &Client,
    at: Option<ServerSet>,
    options: &Options,
) -> Result<(Plan, Change), Cause> {
    let mut liveness = Liveness::default();
    loop {
        let group = directory(client).await?.next;
        if group >= GROUPS_MAX {
            return Err(Cause::TooManyGroups);
        }
        let first = survey::members(&client.in_group(DIRECTORY)).await.map_err(of_directory)?;
        let founders = founders(group, &first, at, options)?;
        let membership = &founders.epoch.membership;
        // Named servers must all be up. The first group's members need a quorum, like that group itself.
        let check = |up: ServerSet| {
            let up = up.intersection(first.ready);
            match (at.map(|named| named.without(up)), first.epoch.refuses(membership, up)) {
                (Some(down), _) if !down.is_empty() => Err(Cause::Down(down)),
                (_, Some(Refusal::Missing(down))) => Err(Cause::Down(down)),
                _ => Ok(()),
            }
        };
        if liveness.confirms(client, &first, check).await? {
            let steps = vec![Step::Found { group, servers: membership.members().collect() }];
            let found = Change::Found { group, initial_epoch: InitialEpoch::like(&founders).encode() };
            return Ok((Plan { steps, memberships: [(group, membership.clone())].into() }, found));
        }
    }
}

/// The first group's members, narrowed to the servers `at`.
fn founders(
    group: GroupId,
    first: &Members,
    at: Option<ServerSet>,
    options: &Options,
) -> Result<Members, Cause> {
    let mut founders = first.clone();
    let Some(voters) = at else { return Ok(founders) };
    let (present, mut intent) = (&first.epoch.membership, Intent::of(&first.epoch));
    let members = present.members().collect();
    intent.vacated = ServerSet::EMPTY;
    if voters.is_empty() {
        return Err(Cause::Refused { group, refusal: Refusal::NoQuorums });
    }
    if !voters.without(members).is_empty() {
        return Err(Cause::NotInCluster { servers: voters.without(members), members });
    }
    let configured = options.configured_phase2_quorum.filter(|&quorum| quorum == present.phase2_quorum);
    intent.phase2_quorum = intent.phase2_quorum.or(configured);
    if let Some(quorum) = intent.phase2_quorum.filter(|&quorum| quorum > voters.len()) {
        return Err(Cause::TooFewVoters { group, quorum, voters: voters.len() });
    }
    let mut membership = intent.membership(voters, ServerSet::EMPTY);
    membership.incarnations.clone_from(&present.incarnations);
    membership.incarnations.retain(|server, _| voters.contains(*server));
    founders.epoch.membership = membership;
    founders.epoch.contacts = intent.after(&leasehold_engine::wire::members::contacts(&first.epoch));
    Ok(founders)
}

pub(super) async fn add(
    progress: &mut Progress<'_, impl FnMut(Event)>,
    at: Option<ServerSet>,
) -> Result<(), Cause> {
    let client = progress.client;
    loop {
        let (plan, found) = plan_add(client, at, progress.options).await?;
        let [step @ Step::Found { group, servers }] = plan.steps[..] else {
            return Err(Cause::Client(unexpected()));
        };
        if regroup(progress, step, &found).await? {
            // A command that removes one of the founders later sees this group. One that has done so meanwhile may not have.
            let first = survey::members(&client.in_group(DIRECTORY)).await.map_err(of_directory)?;
            let gone = servers.intersection(first.epoch.removed);
            if !gone.is_empty() {
                return Err(Cause::LeftMeanwhile(gone));
            }
            let members = survey::members(&client.in_group(group)).await;
            progress.outcome.members.insert(group, members.map_err(|error| Cause::of(group, error))?);
            progress.outcome.added = Some(group);
            return Ok(());
        }
        if directory(client).await?.next == group {
            return Err(Cause::Client(unexpected())); // No other group has taken the number.
        }
    }
}

/// The plan for spreading the partitions, and the groups that get them.
pub(super) async fn plan_spread(
    client: &Client,
    over: &BTreeSet<GroupId>,
) -> Result<(Plan, BTreeSet<GroupId>), Cause> {
    let directory = directory(client).await?;
    over.iter().try_for_each(|&group| directory.check(group))?;
    if !over.is_disjoint(&directory.closed) {
        return Err(Cause::Closed);
    }
    let over = if over.is_empty() { &directory.groups } else { over } - &directory.closed;
    Ok((plan_moves(client, owners(client).await?, &over).await?, over))
}

/// The moves, if every group that takes part in one answers, and none gets keys that counts on a removed server.
async fn plan_moves(client: &Client, owners: Vec<GroupId>, over: &BTreeSet<GroupId>) -> Result<Plan, Cause> {
    let steps = balance::moves(owners, over);
    let ends = steps.iter().flat_map(|step| match *step {
        Step::Move { from, to, .. } => vec![from, to],
        _ => Vec::new(),
    });
    let involved = ends.chain([DIRECTORY]).collect();
    let members = survey::members_of_all(client, &involved).await?;
    // A group may have been founded on a server just as that was told that it may be switched off.
    let removed = members.get(&DIRECTORY).map_or(ServerSet::EMPTY, |first| first.epoch.removed);
    for (&group, Members { epoch, .. }) in &members {
        let servers = removed.intersection(epoch.membership.members().collect());
        let gets_keys = steps.iter().any(|step| matches!(*step, Step::Move { to, .. } if to == group));
        if gets_keys && !servers.is_empty() {
            return Err(Cause::CountsOnRemoved { group, servers });
        }
    }
    Ok(Plan { steps, ..Plan::default() })
}

pub(super) async fn spread(
    progress: &mut Progress<'_, impl FnMut(Event)>,
    over: &BTreeSet<GroupId>,
) -> Result<(), Cause> {
    let (_, over) = plan_spread(progress.client, over).await?;
    move_partitions(progress, &over).await
}

/// Moves partitions until they are spread evenly over the groups in `over`, a batch at a time.
async fn move_partitions(
    progress: &mut Progress<'_, impl FnMut(Event)>,
    over: &BTreeSet<GroupId>,
) -> Result<(), Cause> {
    let (client, store, mut batch) = (progress.client, progress.client.store(), balance::Batch::default());
    loop {
        let owners = owners(client).await?;
        let open: BTreeSet<_> = over.iter().copied().filter(|&group| !store.is_closed(group)).collect();
        if open.is_empty() {
            return Err(Cause::Closed);
        }
        let Some((way, mut partitions)) = balance::next_move(&owners, &open) else { return Ok(()) };
        partitions.truncate(batch.partitions);
        let (Move { from, to }, count, begun) = (way, partitions.len(), client.now().await);
        let step = Step::Move { from, to, partitions: count };
        let pages = match store.move_in_pages(&partitions, way).await {
            Ok(Some(pages)) => pages,
            Ok(None) if progress.is_out_of_patience().await => {
                return Err(Cause::Blocked(progress.options.patience));
            }
            Ok(None) => {
                batch.note_conflict();
                continue;
            }
            Err(error) => {
                // A move is many requests, and the error speaks of one.
                progress.doubt(step);
                return Err(match Cause::of(DIRECTORY, error) {
                    Cause::NoAnswer { .. } => Cause::MoveUnanswered { from, to },
                    cause => cause,
                });
            }
        };
        let took = since(client, begun).await;
        progress.outcome.moved += count;
        progress.outcome.longest = progress.outcome.longest.max(took);
        progress.note(step).await;
        batch.adapt(count, pages, took);
    }
}

/// How a group is removed.
pub(super) struct Removal {
    /// The groups that get its partitions; none if it has none.
    heirs: BTreeSet<GroupId>,
    is_closed: bool,
    /// Whether it has a majority.
    answers: bool,
}

pub(super) async fn plan_remove(client: &Client, group: GroupId) -> Result<(Plan, Removal), Cause> {
    if group == DIRECTORY {
        return Err(Cause::FirstGroup);
    }
    let directory = directory(client).await?;
    directory.check(group)?;
    let owners = owners(client).await?;
    let (mut plan, mut heirs, mut answers) = (Plan::default(), BTreeSet::new(), true);
    if owners.contains(&group) {
        heirs.extend(owners.iter().filter(|&&owner| owner != group));
        if heirs.is_empty() {
            heirs.extend(directory.groups.difference(&directory.closed).filter(|&&other| other != group));
        }
        plan = plan_moves(client, owners, &heirs).await?;
    } else {
        match survey::members(&client.in_group(group)).await {
            Ok(_) => {}
            Err(error) if error.kind() == ErrorKind::NoAnswer => {
                answers = false;
                check_nothing_waits_for(client, group).await?;
            }
            Err(error) => return Err(Cause::of(group, error)),
        }
    }
    let is_closed = directory.closed.contains(&group);
    plan.steps.extend((!is_closed).then_some(Step::Close { group }));
    plan.steps.push(Step::Remove { group });
    Ok((plan, Removal { heirs, is_closed, answers }))
}

pub(super) async fn remove(
    progress: &mut Progress<'_, impl FnMut(Event)>,
    group: GroupId,
) -> Result<(), Cause> {
    let client = progress.client;
    let answers = loop {
        let (_, Removal { heirs, is_closed, answers }) = plan_remove(client, group).await?;
        if !heirs.is_empty() {
            move_partitions(progress, &heirs).await?;
        }
        if is_closed || regroup(progress, Step::Close { group }, &Change::Close(group)).await? {
            break answers;
        }
        // Another move to the group is under way.
        if progress.is_out_of_patience().await {
            return Err(Cause::Blocked(progress.options.patience));
        }
        client.pause(LOOK_EVERY).await;
    };
    let step = Step::Remove { group };
    let is_removed = if answers {
        let removed = client.store().remove_group(group).await;
        let is_removed = removed.map_err(|error| {
            progress.doubt(step); // That is many requests, and the error speaks of one.
            Cause::of(group, error)
        })?;
        if is_removed {
            progress.note(step).await;
        }
        is_removed
    } else {
        check_nothing_waits_for(client, group).await?;
        // Nobody knows where its log ends, so a watcher is told that it may have missed changes.
        regroup(progress, step, &Change::Remove { group, last: Slot::LAST }).await?
    };
    if is_removed { Ok(()) } else { Err(Cause::Client(unexpected())) }
}

/// Fails if a group with keys has prepared a transaction that `silent` coordinates. Once that is removed, such a transaction counts as
/// aborted, though it may have committed elsewhere.
///
/// None can commit later: its coordinator would have to own one of its keys. And one that has committed was prepared everywhere before
/// the last partition left, so these reads see it.
async fn check_nothing_waits_for(client: &Client, silent: GroupId) -> Result<(), Cause> {
    for waiting in BTreeSet::from_iter(owners(client).await?) {
        let reply = client.in_group(waiting).read(Query::Unfinished.encode()).await;
        let reply = Reply::decode(&reply.map_err(|error| Cause::of(waiting, error))?);
        let Ok(Reply::Unfinished { prepared, .. }) = reply else {
            return Err(Cause::Client(unexpected()));
        };
        if prepared.iter().any(|(id, _)| id.coordinator == silent) {
            return Err(Cause::Undecided { group: silent, waiting });
        }
    }
    Ok(())
}

/// Takes a step that is one update of the directory. Returns whether the directory agreed.
async fn regroup(
    progress: &mut Progress<'_, impl FnMut(Event)>,
    step: Step,
    change: &Change,
) -> Result<bool, Cause> {
    let applied = progress.client.in_group(DIRECTORY).propose(change.encode()).await;
    let decided = applied.and_then(|(_, reply)| match Reply::decode(&reply) {
        Ok(Reply::Decided(Some(is_done))) => Ok(is_done),
        _ => Err(ClientError::Unexpected.into()),
    });
    let is_done = decided.map_err(|error| progress.failed(step, DIRECTORY, error))?;
    if is_done {
        progress.note(step).await;
    }
    Ok(is_done)
}

async fn directory(client: &Client) -> Result<Directory, Cause> {
    Directory::read(client).await.map_err(of_directory)
}

/// The group of each partition.
async fn owners(client: &Client) -> Result<Vec<GroupId>, Cause> {
    client.store().partitions().await.map_err(of_directory)
}

fn of_directory(error: Error) -> Cause {
    Cause::of(DIRECTORY, error)
}
