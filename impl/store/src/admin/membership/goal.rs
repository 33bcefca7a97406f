//! The members that each group is to have, and the steps that lead there. Nothing here talks to a server.

use std::collections::BTreeMap;

use leasehold_engine::wire::members::{Contact, Contacts, Intent, Members, contacts};
use spec::shard::{DIRECTORY, GroupId};
use spec::{Change, Membership, Refusal, SERVERS_MAX, ServerId, ServerSet};

use crate::admin::error::Cause;
use crate::admin::step::Step;
use crate::admin::{Command, Options};

/// The order of the steps. Every server is in the first group, where it learns of the others, so that group gains first and loses
/// last.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Stage {
    Readdress,
    JoinFirst,
    JoinOthers,
    ChangeOthers,
    ChangeFirst,
}

/// A command's goal, for the cluster as it was read.
#[derive(Debug)]
pub(super) struct Goal {
    /// The present members of the first group, and of the others that were read.
    pub(super) groups: BTreeMap<GroupId, Members>,
    /// The groups that the command concerns.
    targets: BTreeMap<GroupId, Target>,
    /// How the servers that the command names are reached. Founders are in every file, and have none.
    contacts: Contacts,
}

#[derive(Clone, Copy, Debug)]
struct Target {
    voters: ServerSet,
    learners: ServerSet,
    intent: Intent,
    /// The servers that must catch up before they get a vote, or somebody's place.
    awaited: ServerSet,
}

impl Target {
    /// The target of a group that stays as it is.
    fn unchanged(members: &Members, options: &Options) -> Self {
        let Membership { voters, learners, phase2_quorum, .. } = members.epoch.membership;
        let mut intent = Intent::of(&members.epoch);
        if intent.phase2_quorum.is_none() && options.configured_phase2_quorum == Some(phase2_quorum) {
            let present = intent.membership(voters, learners);
            intent.phase2_quorum = Some(phase2_quorum);
            if intent.membership(voters, learners) != present {
                intent.phase1_quorum = Some(present.phase1_quorum);
            }
        }
        Self { voters, learners, intent, awaited: ServerSet::EMPTY }
    }

    fn members(&self) -> ServerSet {
        self.voters.union(self.learners)
    }

    fn membership(&self) -> Membership {
        self.intent.membership(self.voters, self.learners)
    }

    fn add_voters(&mut self, servers: ServerSet) {
        self.awaited = self.awaited.union(servers.without(self.voters));
        (self.voters, self.learners) = (self.voters.union(servers), self.learners.without(servers));
    }

    fn add_learners(&mut self, servers: ServerSet) {
        self.learners = self.learners.union(servers.without(self.voters));
    }

    fn remove(&mut self, servers: ServerSet) {
        (self.voters, self.learners) = (self.voters.without(servers), self.learners.without(servers));
    }

    /// The learners that are meant to be learners.
    fn lasting_learners(&self) -> ServerSet {
        self.learners.without(self.intent.candidates)
    }

    /// Makes `named` the members. `learns_elsewhere` join as learners.
    fn set(&mut self, group: GroupId, named: ServerSet, learns_elsewhere: ServerSet) -> Result<(), Cause> {
        let lasting = self.lasting_learners().union(learns_elsewhere.without(self.members()));
        let (mut learners, places) = (named.intersection(lasting), self.voters.len());
        if named.len() == places || learners == named {
            learners = ServerSet::EMPTY;
        } else if named.len() > places && named.without(learners).len() < places {
            return Err(Cause::WhoVotes { group, learners });
        }
        self.remove(self.members().without(named));
        self.add_voters(named.without(learners));
        self.add_learners(learners);
        Ok(())
    }
}

impl Goal {
    /// # Errors
    /// If the command cannot be right, whoever is up.
    pub(super) fn new(
        groups: BTreeMap<GroupId, Members>,
        command: &Command,
        options: &Options,
    ) -> Result<Self, Cause> {
        let named = named(command)?;
        let mut goal =
            Self { targets: targets(&groups, command, options)?, groups, contacts: Contacts::new() };
        for (&group, target) in &mut goal.targets {
            target.intent.candidates = target.intent.candidates.intersection(target.learners);
            target.intent.phase2_quorum = options.phase2_quorum.or(target.intent.phase2_quorum);
            let (present, voters) = (goal.groups[&group].epoch.membership.phase2_quorum, target.voters.len());
            let least =
                options.phase2_quorum.or(target.intent.phase2_quorum.map(|quorum| quorum.min(present)));
            if let Some(quorum) = least.filter(|&quorum| (1..quorum).contains(&voters)) {
                return Err(Cause::TooFewVoters { group, quorum, voters });
            }
        }
        goal.keep_everybody_in_first(options)?;
        for (&group, target) in &goal.targets {
            if let Some(refusal) = goal.groups[&group].epoch.refuses(&target.membership(), target.voters) {
                return Err(Cause::Refused { group, refusal });
            }
        }
        goal.contacts = goal.contacts_of(named, &options.contacts)?;
        Ok(goal)
    }

    /// Adds to the first group whoever joins another, and lets nobody leave it whom another keeps.
    fn keep_everybody_in_first(&mut self, options: &Options) -> Result<(), Cause> {
        let first = &self.groups[&DIRECTORY];
        let joining =
            self.targets.keys().fold(ServerSet::EMPTY, |all, &group| all.union(self.joining(group)));
        let outsiders = joining.without(everybody(&first.epoch.membership));
        if !outsiders.is_empty() {
            let target = self.targets.entry(DIRECTORY).or_insert_with(|| Target::unchanged(first, options));
            target.add_learners(outsiders);
        }
        let leaving = self.leaving();
        for (&group, members) in &self.groups {
            let kept = self.targets.get(&group).map_or(everybody(&members.epoch.membership), Target::members);
            if !kept.intersection(leaving).is_empty() {
                return Err(Cause::StillNeeded { servers: kept.intersection(leaving), group });
            }
        }
        Ok(())
    }

    /// The first group's contacts of the named servers. The client's file gives those of new servers, and corrects those of learners
    /// that are silent, perhaps because of a typing error.
    fn contacts_of(&self, named: ServerSet, in_file: &Contacts) -> Result<Contacts, Cause> {
        let first = &self.groups[&DIRECTORY];
        let mut known = contacts(&first.epoch);
        known.retain(|server, _| named.contains(*server));
        let is_mistaken = |server: &ServerId| {
            let (Some(stored), Some(Contact { address, keys })) = (known.get(server), in_file.get(server))
            else {
                return false;
            };
            // A client's file may list an old key beside the new one, or only one of the two.
            *address != stored.address
                || !(keys.is_empty() || keys.iter().any(|key| stored.keys.contains(key)))
        };
        let silent = first.epoch.membership.learners.without(first.ready);
        let from_file = self.joining(DIRECTORY).union(silent.iter().filter(is_mistaken).collect());
        let vacated = self.leaving().union(from_file);
        let staying = first.addresses.iter().filter(|(server, _)| !vacated.contains(**server));
        let mut taken: Vec<_> = staying.map(|(&server, &address)| (server, address.into())).collect();
        for server in from_file.iter() {
            let contact = in_file.get(&server).ok_or(Cause::NoContact(server))?;
            let address = contact.address.clone();
            if let Some(&(other, _)) = taken.iter().find(|(_, taken)| *taken == address) {
                return Err(Cause::AddressInUse { server, other, address });
            }
            taken.push((server, address));
            known.insert(server, contact.clone());
        }
        Ok(known)
    }

    /// The steps that are missing, in order.
    pub(super) fn steps(&self) -> Vec<(Stage, GroupId, Step)> {
        let mut steps = Vec::new();
        for (&group, target) in &self.targets {
            let epoch = &self.groups[&group].epoch;
            let (join, change) = match group {
                DIRECTORY => (Stage::JoinFirst, Stage::ChangeFirst),
                _ => (Stage::JoinOthers, Stage::ChangeOthers),
            };
            let stored = contacts(epoch);
            let is_mistaken = |server: &ServerId| {
                stored.get(server).zip(self.contacts.get(server)).is_some_and(|(old, new)| old != new)
            };
            let servers: ServerSet = epoch.membership.learners.iter().filter(is_mistaken).collect();
            if !servers.is_empty() {
                steps.push((Stage::Readdress, group, Step::Readdress { group, servers }));
            }
            let servers = self.joining(group);
            if !servers.is_empty() {
                steps.push((join, group, Step::Join { group, servers }));
            }
            let learners = epoch.membership.learners.union(servers);
            let joined = Membership { learners, incarnations: BTreeMap::new(), ..epoch.membership };
            if joined != target.membership() || Intent::of(epoch).candidates != target.intent.candidates {
                let Target { voters, learners, .. } = *target;
                steps.push((change, group, Step::Change { group, voters, learners }));
            }
        }
        steps.sort_by_key(|&(stage, group, _)| (stage, group));
        steps
    }

    /// The request for one of the first stage's steps.
    pub(super) fn change(&self, group: GroupId, step: Step, nonce: u64) -> Change {
        let (epoch, target) = (&self.groups[&group].epoch, &self.targets[&group]);
        let (mut intent, mut contacts) = (target.intent, contacts(epoch));
        let mut membership = target.membership();
        if let Step::Join { servers, .. } | Step::Readdress { servers, .. } = step {
            let learners = epoch.membership.learners.union(servers);
            membership = Membership { learners, incarnations: BTreeMap::new(), ..epoch.membership };
            intent = Intent::of(epoch);
            intent.candidates = intent.candidates.union(servers.intersection(target.voters));
            contacts
                .extend(self.contacts.clone().into_iter().filter(|(server, _)| servers.contains(*server)));
        }
        Change { nonce, replaces: epoch.name, membership, contacts: intent.after(&contacts) }
    }

    /// Fails unless every step leaves its group with quorums of servers that are ready and `up`, or will be waited for.
    pub(super) fn check_quorums(&self, up: ServerSet) -> Result<(), Cause> {
        for (_, group, step) in self.steps() {
            let (Members { epoch, ready, .. }, target) = (&self.groups[&group], &self.targets[&group]);
            // Who is awaited and counts as ready will not be waited for, so it has to be up like the others.
            let counted = ready.intersection(up).union(target.awaited.without(*ready));
            let next = match step {
                Step::Change { .. } => target.membership(),
                _ => epoch.membership.clone(),
            };
            if let Some(refusal @ Refusal::Missing(_)) = epoch.refuses(&next, counted) {
                return Err(Cause::Refused { group, refusal });
            }
        }
        Ok(())
    }

    /// A group in which a stage has to wait for servers to catch up, and those servers.
    pub(super) fn lagging(&self, stage: Stage) -> Option<(GroupId, ServerSet)> {
        self.targets.iter().find_map(|(&group, target)| {
            let (group, awaited) = match stage {
                Stage::Readdress | Stage::JoinFirst => return None,
                // A server that cannot be reached then has to be taken out of one group only.
                Stage::JoinOthers => (DIRECTORY, target.awaited),
                Stage::ChangeOthers | Stage::ChangeFirst => (group, target.awaited),
            };
            let lagging = awaited.without(self.groups[&group].ready);
            (!lagging.is_empty()).then_some((group, lagging))
        })
    }

    fn joining(&self, group: GroupId) -> ServerSet {
        let present = everybody(&self.groups[&group].epoch.membership);
        self.targets.get(&group).map_or(ServerSet::EMPTY, |target| target.members().without(present))
    }

    /// The servers that are to leave the first group, and so the cluster.
    pub(super) fn leaving(&self) -> ServerSet {
        let present = everybody(&self.groups[&DIRECTORY].epoch.membership);
        self.targets.get(&DIRECTORY).map_or(ServerSet::EMPTY, |target| present.without(target.members()))
    }

    /// Once no step is missing: the servers that the command, or an earlier run of it, has taken out of every group. `seen` were seen
    /// leaving.
    pub(super) fn gone(&self, command: &Command, seen: ServerSet, options: &Options) -> ServerSet {
        let removed = self.groups[&DIRECTORY].epoch.removed;
        let meant = match *command {
            _ if options.group.is_some_and(|group| group != DIRECTORY) => ServerSet::EMPTY,
            Command::Remove(old) | Command::Replace { old, .. } => one(old),
            Command::Set(_) if seen.is_empty() => removed,
            _ => seen,
        };
        let members = self.groups.values().map(|members| everybody(&members.epoch.membership));
        members.fold(meant.intersection(removed), ServerSet::without)
    }

    pub(super) fn memberships(&self) -> BTreeMap<GroupId, Membership> {
        self.targets.iter().map(|(&group, target)| (group, target.membership())).collect()
    }

    /// The present members of the groups that the command concerns.
    pub(super) fn concerned(&self) -> BTreeMap<GroupId, Members> {
        self.targets.keys().map(|&group| (group, self.groups[&group].clone())).collect()
    }
}

/// The servers that the command wants to be members.
fn named(command: &Command) -> Result<ServerSet, Cause> {
    let valid = |server: ServerId| match server.0 {
        ..SERVERS_MAX => Ok(one(server)),
        _ => Err(Cause::NoSuchServer(server)),
    };
    match *command {
        Command::AddVoter(server) | Command::AddLearner(server) => valid(server),
        Command::Replace { old, new } if old == new => Err(Cause::ReplacesItself(old)),
        Command::Replace { old, new } => valid(old).and(valid(new)),
        Command::Remove(old) => valid(old).map(|_| ServerSet::EMPTY),
        Command::Set(servers) => Ok(servers),
        _ => Ok(ServerSet::EMPTY),
    }
}

/// The target of each group that the command concerns, each by itself.
fn targets(
    groups: &BTreeMap<GroupId, Members>,
    command: &Command,
    options: &Options,
) -> Result<BTreeMap<GroupId, Target>, Cause> {
    let in_scope = groups.iter().filter(|(group, _)| options.group.is_none_or(|only| only == **group));
    let mut targets: BTreeMap<_, _> =
        in_scope.map(|(&group, members)| (group, Target::unchanged(members, options))).collect();
    let first = options.group.unwrap_or(DIRECTORY);
    let anchor = targets[&first];
    let mut is_old_gone = false;
    if let Command::Remove(old) | Command::Replace { old, .. } = *command {
        is_old_gone = targets.values().all(|target| !target.members().contains(old));
        targets.retain(|group, target| target.members().union(groups[group].epoch.removed).contains(old));
        if targets.is_empty() {
            return Err(Cause::NotAMember { servers: one(old), members: anchor.members() });
        }
    }
    for (&group, target) in &mut targets {
        match *command {
            Command::AddVoter(server) => target.add_voters(one(server)),
            Command::AddLearner(server) => {
                target.add_learners(one(server));
                target.intent.candidates.remove(server);
            }
            Command::Remove(old) => {
                if options.group.is_none() && target.members().contains(old) {
                    target.intent.vacated.insert(old);
                }
                target.remove(one(old));
            }
            Command::Replace { old, new } => {
                // If the old server was removed before the new one came, its role is not known any more.
                let has_come = anchor.voters.union(anchor.lasting_learners()).contains(new);
                // Without a record of the groups that it had last, those are meant that are placed like the first.
                let had_it_last = match anchor.intent.vacated.contains(old) {
                    true => target.intent.vacated.contains(old),
                    false => target.voters.without(one(new)) == anchor.voters.without(one(new)),
                };
                if target.voters.contains(old) || (is_old_gone && had_it_last && !has_come) {
                    target.add_voters(one(new));
                } else if target.learners.contains(old) {
                    target.add_learners(one(new));
                    target.awaited = one(new);
                }
                target.remove(one(old));
            }
            Command::Set(named) => {
                let mut anchor = anchor;
                anchor.set(first, named, ServerSet::EMPTY)?;
                target.set(group, named, anchor.lasting_learners())?;
            }
            _ => {}
        }
    }
    Ok(targets)
}

pub(super) fn everybody(membership: &Membership) -> ServerSet {
    membership.members().collect()
}

fn one(server: ServerId) -> ServerSet {
    [server].into_iter().collect()
}
