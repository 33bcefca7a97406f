//! Plans against groups that apply each change at once. Every step is planned anew, as after an interruption.

use std::assert_matches;
use std::net::SocketAddr;

use leasehold_engine::wire::members::Contact;
use spec::{Epoch, Membership, Slot};

use super::*;

type Cluster = BTreeMap<GroupId, Members>;

fn set(servers: &[u8]) -> ServerSet {
    servers.iter().copied().map(ServerId).collect()
}

fn address(server: ServerId) -> SocketAddr {
    ([10, 0, 0, server.0], 7000).into()
}

/// Groups with these voters and learners.
fn cluster(groups: &[(&[u8], &[u8])]) -> Cluster {
    let group = |&(voters, learners): &(&[u8], &[u8])| {
        let membership = Membership { learners: set(learners), ..Membership::of(set(voters)) };
        Members {
            addresses: membership.members().map(|server| (server, address(server))).collect(),
            ready: everybody(&membership),
            epoch: Epoch { name: Slot::NONE, membership, contacts: Vec::new(), removed: ServerSet::EMPTY },
            committed: Slot(1),
            server: ServerId(voters[0]),
            leader: Some(ServerId(voters[0])),
        }
    };
    (0..).zip(groups.iter().map(group)).collect()
}

fn options(group: Option<GroupId>) -> Options {
    let contact = |server| (server, Contact { address: address(server).into(), keys: Vec::new() });
    Options { group, contacts: (0..9).map(ServerId).map(contact).collect(), ..Options::default() }
}

fn replace(old: u8, new: u8) -> Command {
    Command::Replace { old: ServerId(old), new: ServerId(new) }
}

/// Runs a command to its end. The rest of the first plan must be the plan after each step, and no server may be outside the first group.
fn finish(cluster: &mut Cluster, command: &Command, options: &Options) -> Result<Vec<Step>, Cause> {
    let planned = Goal::new(cluster.clone(), command, options)?.steps();
    for (done, &(_, group, step)) in planned.iter().enumerate() {
        let goal = Goal::new(cluster.clone(), command, options).unwrap();
        assert_eq!(goal.steps(), planned[done..]);
        goal.check_quorums(set(&[0, 1, 2, 3, 4, 5, 6, 7, 8]))?;
        let Change { membership, contacts, .. } = goal.change(group, step, 0);
        let Members { epoch, ready, .. } = cluster.get_mut(&group).unwrap();
        let removed = epoch.removed.union(everybody(&epoch.membership).without(everybody(&membership)));
        *ready = everybody(&membership);
        *epoch = Epoch { name: epoch.name.next(), membership, contacts, removed };
        let first = everybody(&cluster[&DIRECTORY].epoch.membership);
        assert!(cluster.values().all(|it| everybody(&it.epoch.membership).without(first).is_empty()));
    }
    assert_eq!(Goal::new(cluster.clone(), command, options).unwrap().steps(), []);
    Ok(planned.into_iter().map(|(.., step)| step).collect())
}

/// Asserts the groups' voters and learners after a command.
#[track_caller]
fn assert_leads_to(before: &[(&[u8], &[u8])], command: &Command, after: &[(&[u8], &[u8])]) {
    let mut changed = cluster(before);
    finish(&mut changed, command, &options(None)).unwrap();
    let memberships = |all: Cluster| all.into_values().map(|it| it.epoch.membership).collect::<Vec<_>>();
    assert_eq!(memberships(changed), memberships(cluster(after)));
}

#[test]
fn the_first_group_gains_first_and_loses_last() {
    let (mut cluster, new) = (cluster(&[(&[0, 1, 2], &[]), (&[0, 1, 2], &[])]), set(&[3, 4, 5]));
    let join = |group| Step::Join { group, servers: new };
    let change = |group| Step::Change { group, voters: new, learners: ServerSet::EMPTY };
    let steps = finish(&mut cluster, &Command::Set(new), &options(None)).unwrap();
    assert_eq!(steps, [join(0), join(1), change(1), change(0)]);
}

#[test]
fn a_replacement_takes_the_role_that_the_old_server_had_in_each_group() {
    assert_leads_to(
        &[(&[0, 1, 2], &[3]), (&[1, 2, 3], &[]), (&[0, 1, 2], &[])],
        &replace(3, 4),
        &[(&[0, 1, 2], &[4]), (&[1, 2, 4], &[]), (&[0, 1, 2], &[])],
    );
}

#[test]
fn a_group_that_the_old_server_left_long_ago_does_not_get_the_new_one() {
    let mut cluster = cluster(&[(&[0, 1, 2, 3], &[]), (&[0, 1, 2, 3], &[])]);
    finish(&mut cluster, &Command::Remove(ServerId(3)), &options(Some(1))).unwrap();
    finish(&mut cluster, &replace(3, 4), &options(None)).unwrap();
    assert_eq!(everybody(&cluster[&1].epoch.membership), set(&[0, 1, 2]));
}

#[test]
fn a_learner_that_gets_a_vote_in_the_first_group_joins_the_others_with_one() {
    let all = (&[2, 3, 4][..], &[][..]);
    assert_leads_to(&[(&[0, 1, 2], &[3, 4]), (&[0, 1, 2, 3], &[])], &Command::Set(set(all.0)), &[all, all]);
}

#[test]
fn a_learner_stays_one_unless_it_is_named_in_the_place_of_a_voter() {
    let (before, named) = (&[(&[0, 1, 2][..], &[3][..])], |servers| Command::Set(set(servers)));
    assert_leads_to(before, &named(&[0, 1, 2, 3]), before);
    assert_leads_to(before, &named(&[0, 1, 3, 4]), &[(&[0, 1, 4], &[3])]);
    assert_leads_to(before, &named(&[0, 1, 2, 3, 4, 5]), &[(&[0, 1, 2, 4, 5], &[3])]);
    assert_leads_to(before, &named(&[0, 1, 3]), &[(&[0, 1, 3], &[])]);
    assert_leads_to(&[(&[0, 1, 2, 4, 5], &[3])], &named(&[0, 1, 2, 3]), before);
    let unclear = finish(&mut cluster(&[(&[0, 1, 2], &[3, 4])]), &named(&[0, 1, 3, 4]), &options(None));
    assert_matches!(unclear, Err(Cause::WhoVotes { .. }));
}

#[test]
fn a_command_for_one_group_keeps_every_server_in_the_first() {
    let mut cluster = cluster(&[(&[0, 1, 2], &[]), (&[0, 1, 2], &[])]);
    finish(&mut cluster, &replace(2, 3), &options(Some(1))).unwrap();
    assert_eq!(cluster[&0].epoch.membership.learners, set(&[3]));
    let refused = finish(&mut cluster, &Command::Remove(ServerId(3)), &options(Some(0)));
    assert_matches!(refused, Err(Cause::StillNeeded { group: 1, .. }));
}

#[test]
fn one_group_that_cannot_do_without_a_server_stops_the_whole_plan() {
    let mut alone = cluster(&[(&[0, 1, 2], &[3]), (&[3], &[])]);
    let refused = finish(&mut alone, &Command::Remove(ServerId(3)), &options(None));
    assert_matches!(refused, Err(Cause::Refused { group: 1, refusal: Refusal::NoQuorums }));
    let cluster = cluster(&[(&[0, 1, 2, 3, 4], &[]), (&[2, 3, 4], &[])]);
    let goal = Goal::new(cluster, &Command::Remove(ServerId(3)), &options(None)).unwrap();
    assert_matches!(goal.check_quorums(set(&[0, 1, 2, 3])), Err(Cause::Refused { group: 1, .. }));
}

#[test]
fn a_phase_2_quorum_is_lowered_only_on_request() {
    let (mut cluster, mut options) = (cluster(&[(&[0, 1, 2, 3, 4], &[])]), options(None));
    options.configured_phase2_quorum = Some(3);
    let quorum = |cluster: &Cluster| cluster[&0].epoch.membership.phase2_quorum;
    finish(&mut cluster, &Command::Set(set(&[0, 1, 2])), &options).unwrap();
    assert_eq!(quorum(&cluster), 3);
    options.configured_phase2_quorum = None;
    let refused = finish(&mut cluster, &Command::Remove(ServerId(2)), &options);
    assert_matches!(refused, Err(Cause::TooFewVoters { quorum: 3, voters: 2, .. }));
    options.phase2_quorum = Some(2);
    finish(&mut cluster, &Command::Remove(ServerId(2)), &options).unwrap();
    assert_eq!(quorum(&cluster), 2);
}

#[test]
fn servers_that_cannot_be_meant_are_refused() {
    let refused = |command| finish(&mut cluster(&[(&[0, 1, 2], &[])]), &command, &options(None)).unwrap_err();
    assert_matches!(refused(replace(2, 2)), Cause::ReplacesItself(_));
    assert_matches!(refused(replace(7, 3)), Cause::NotAMember { .. });
    assert_matches!(refused(replace(2, 200)), Cause::NoSuchServer(_));
    assert_matches!(refused(replace(2, 9)), Cause::NoContact(_));
}

#[test]
fn a_late_replacement_joins_only_the_groups_that_the_removed_server_had_last() {
    let mut cluster = cluster(&[(&[0, 1, 2], &[3, 4, 5]), (&[0, 1, 2], &[]), (&[2, 3, 4], &[])]);
    finish(&mut cluster, &Command::Set(set(&[3, 4, 5])), &options(Some(1))).unwrap();
    finish(&mut cluster, &Command::Remove(ServerId(2)), &options(None)).unwrap();
    finish(&mut cluster, &replace(2, 6), &options(None)).unwrap();
    let voters: Vec<_> = cluster.values().map(|it| it.epoch.membership.voters).collect();
    assert_eq!(voters, [set(&[0, 1, 6]), set(&[3, 4, 5]), set(&[3, 4, 6])]);
}

#[test]
fn a_final_refusal_advises_no_rerun() {
    let says = |refusal| {
        let (done, cause) =
            (vec![Step::Join { group: 0, servers: set(&[6]) }], Cause::Refused { group: 1, refusal });
        crate::admin::Unfinished { done, uncertain: None, cause }.to_string().contains("rerun this command")
    };
    assert_eq!([Refusal::Missing(set(&[6])), Refusal::Removed(set(&[6]))].map(says), [true, false]);
}
