//! Derives the chosen values from the votes on the servers' disks, like the model's observer. Detects servers that contradict a
//! chosen value or treat an unchosen one as chosen, even if no client would ever notice.
//!
//! Each epoch of a group decides by itself. What it chooses for a slot behind its end is void.

use std::collections::BTreeMap;

use leasehold_engine::handlers::Replica;
use leasehold_engine::handlers::payload::Payload;
use spec::{Command, Membership, Record, Role, ServerId, ServerSet, Slot, View};

use crate::sim::hardware::computer::Hardware;

#[derive(Default)]
pub(crate) struct Votes {
    groups: BTreeMap<u16, Group>,
    /// How many records of each server's disk have been checked.
    records: BTreeMap<usize, u64>,
}

#[derive(Default)]
struct Group {
    /// Every epoch that a server was in. Its members are taken from one that stood for leader: a new disk may not know them.
    epochs: BTreeMap<Slot, Option<Membership>>,
    /// Proposals that received votes, by epoch and slot, and by view.
    slots: BTreeMap<(Slot, Slot), BTreeMap<View, Proposal>>,
    /// Each server's commit point at the last check.
    learnt: BTreeMap<usize, Slot>,
    /// The servers that are recovering from a lost disk, and so log votes reported by others.
    recovering: ServerSet,
}

struct Proposal {
    command: Command<Payload>,
    /// Servers whose disk has ever held a vote for it, either their own or one copied during recovery.
    held_by: ServerSet,
    /// Servers that voted for it and have not lost that vote with their disk.
    voted: ServerSet,
}

impl Proposal {
    fn new(command: Command<Payload>) -> Self {
        Self { command, held_by: ServerSet::EMPTY, voted: ServerSet::EMPTY }
    }
}

impl Votes {
    /// Notes that a server's disk has lost votes. `records` is its log position.
    pub(crate) fn lost(&mut self, server: usize, records: u64) {
        self.records.insert(server, records);
        self.groups.values_mut().for_each(|group| group.lost(server));
    }

    /// Checks a server's newly durable records and newly learnt slots.
    pub(crate) fn look_at<'a>(
        &mut self,
        server: usize,
        disk: &Hardware,
        replicas: impl Iterator<Item = (u16, &'a Replica)>,
    ) -> Result<(), String> {
        let of = |group: u16| move |complaint: String| format!("{complaint} (group {group})");
        let checked = self.records.insert(server, disk.position).unwrap_or(0);
        let new = usize::try_from(disk.position - checked).unwrap_or(0);
        for (group, record) in &disk.durable[disk.durable.len().saturating_sub(new)..] {
            self.groups.entry(*group).or_default().note(server, record).map_err(of(*group))?;
        }
        for (group, replica) in replicas {
            self.groups.entry(group).or_default().look_at(server, replica).map_err(of(group))?;
        }
        Ok(())
    }
}

impl Group {
    fn lost(&mut self, server: usize) {
        let proposals = self.slots.values_mut().flat_map(BTreeMap::values_mut);
        proposals.for_each(|proposal| proposal.voted.remove(id(server)));
    }

    fn is_quorum(&self, epoch: Slot, servers: ServerSet) -> bool {
        let membership = self.epochs.get(&epoch).and_then(Option::as_ref);
        membership.is_some_and(|it| servers.intersection(it.voters).len() >= it.phase2_quorum)
    }

    fn is_chosen(&self, slot: Slot, command: &Command<Payload>) -> bool {
        let Some((&epoch, _)) = self.epochs.range(..slot).next_back() else { return false };
        let mut proposals = self.slots.get(&(epoch, slot)).into_iter().flat_map(BTreeMap::values);
        proposals.any(|proposal| self.is_quorum(epoch, proposal.held_by) && proposal.command == *command)
    }

    fn look_at(&mut self, server: usize, replica: &Replica) -> Result<(), String> {
        let (epoch, history) = (replica.epoch(), replica.history());
        let membership = self.epochs.entry(epoch.name).or_default();
        if !matches!(replica.role(), Role::Follower) {
            membership.get_or_insert_with(|| epoch.membership.clone());
        }
        let checked = self.learnt.insert(server, history.committed()).unwrap_or(Slot::NONE);
        for slot in (checked.max(history.base()).0 + 1..=history.committed().0).map(Slot) {
            if history.committed_command(slot).is_some_and(|command| !self.is_chosen(slot, command)) {
                return Err(format!("server {server} commits a value in slot {slot} that was not chosen"));
            }
        }
        Ok(())
    }

    fn note(&mut self, server: usize, record: &Record<Payload>) -> Result<(), String> {
        match record {
            Record::Vote { view, slot, command } => return self.note_vote(id(server), *view, *slot, command),
            Record::Recovering(_) => self.recovering.insert(id(server)),
            Record::Recovered { .. } => self.recovering.remove(id(server)),
            _ => {}
        }
        Ok(())
    }

    fn note_vote(
        &mut self,
        server: ServerId,
        view: View,
        slot: Slot,
        command: &Command<Payload>,
    ) -> Result<(), String> {
        let proposals = self.slots.entry((view.epoch, slot)).or_default();
        let proposal = proposals.entry(view).or_insert_with(|| Proposal::new(command.clone()));
        if proposal.command != *command {
            // When a server takes a snapshot, the chosen value replaces any other value that it voted for.
            return match self.is_chosen(slot, command) {
                true => Ok(()),
                false => Err(format!("two values were proposed for slot {slot} in view {view}")),
            };
        }
        if !proposal.held_by.contains(server) {
            proposal.held_by.insert(server);
            if !self.recovering.contains(server) {
                proposal.voted.insert(server);
            }
        }
        // Once a view has chosen a value, every higher view must propose that value.
        let proposals = self.slots[&(view.epoch, slot)].values();
        let mut from_chosen = proposals.skip_while(|proposal| !self.is_quorum(view.epoch, proposal.voted));
        match from_chosen.next() {
            Some(chosen) if from_chosen.any(|later| later.command != chosen.command) => {
                Err(format!("a value was chosen for slot {slot}, and a later view proposed a different one"))
            }
            _ => Ok(()),
        }
    }
}

fn id(server: usize) -> ServerId {
    ServerId(u8::try_from(server).unwrap_or(u8::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of_three() -> Group {
        let membership = spec::Config::new(ServerId(0), 3, spec::Span(1_000)).founders();
        Group { epochs: [(Slot::NONE, Some(membership))].into(), ..Group::default() }
    }

    #[test]
    fn only_the_voters_of_a_slots_own_epoch_choose_its_value() {
        let (mut votes, view, command) = (of_three(), View::new(1, ServerId(0)), Command::NoOp);
        let chosen = [0, 3, 1].map(|server| {
            votes.note_vote(ServerId(server), view, Slot(2), &command).unwrap();
            votes.is_chosen(Slot(2), &command)
        });
        assert_eq!(chosen, [false, false, true]);
        votes.epochs.insert(Slot(1), None);
        assert!(!votes.is_chosen(Slot(2), &command));
    }

    fn vote(view: u64, nonce: u64) -> Record<Payload> {
        Record::Vote { view: View::new(view, ServerId(0)), slot: Slot(1), command: Command::Open { nonce } }
    }

    #[test]
    fn a_vote_that_contradicts_what_two_of_three_have_chosen_is_an_error_and_one_before_that_is_none() {
        let mut votes = of_three();
        votes.note(0, &vote(1, 7)).unwrap();
        votes.note(2, &vote(2, 8)).unwrap();
        assert!(votes.note(1, &vote(1, 7)).unwrap_err().contains("a later view proposed"));
        assert!(votes.note(1, &vote(2, 9)).unwrap_err().contains("two values were proposed"));
    }

    #[test]
    fn what_a_lost_disk_held_and_what_its_server_is_told_choose_nothing() {
        let mut votes = of_three();
        votes.note(0, &vote(1, 7)).unwrap();
        votes.lost(0);
        votes.note(0, &Record::Recovering(1)).unwrap();
        votes.note(0, &vote(1, 7)).unwrap();
        votes.note(1, &vote(1, 7)).unwrap();
        votes.note(2, &vote(2, 8)).unwrap();
    }
}
