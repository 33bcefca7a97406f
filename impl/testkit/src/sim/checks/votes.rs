//! Derives the chosen values from the votes on the servers' disks, like the model's observer. Detects servers that contradict a
//! chosen value or treat an unchosen one as chosen, even if no client would ever notice.

use std::collections::BTreeMap;

use leasehold_engine::handlers::Replica;
use leasehold_engine::payload::Payload;
use leasehold_node::node::GROUP;
use spec::{Command, Record, ServerId, ServerSet, Slot, View};

use crate::sim::hardware::computer::Hardware;

pub(crate) struct Votes {
    /// How many votes choose a value.
    needed: u8,
    /// Proposals that received votes, by slot and view.
    slots: BTreeMap<Slot, BTreeMap<View, Proposal>>,
    servers: Vec<Looked>,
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

    fn is_chosen(&self, command: &Command<Payload>, needed: u8) -> bool {
        self.held_by.len() >= needed && self.command == *command
    }
}

/// How far a server has been checked.
#[derive(Clone, Copy, Default)]
struct Looked {
    /// How many records its disk had.
    records: u64,
    /// Its commit point at the last check.
    learnt: Slot,
    /// Whether it is recovering from a lost disk, and so logs votes reported by others.
    recovers: bool,
}

impl Votes {
    pub(crate) fn new(servers: u8, needed: u8) -> Self {
        Self { needed, slots: BTreeMap::new(), servers: vec![Looked::default(); servers.into()] }
    }

    /// Notes that a server has started from its disk.
    pub(crate) fn started(&mut self, server: usize, replica: &Replica) {
        self.servers[server].learnt = replica.history().committed();
    }

    /// Notes that a server's disk has lost votes. `records` is its log position.
    pub(crate) fn lost(&mut self, server: usize, records: u64) {
        self.servers[server].records = records;
        let proposals = self.slots.values_mut().flat_map(BTreeMap::values_mut);
        proposals.for_each(|proposal| proposal.voted.remove(id(server)));
    }

    /// Checks a server's newly durable records and newly learnt slots.
    pub(crate) fn look_at(
        &mut self,
        server: usize,
        disk: &Hardware,
        replica: Option<&Replica>,
    ) -> Result<(), String> {
        let looked = &mut self.servers[server];
        let new = usize::try_from(disk.position - looked.records).unwrap_or(0);
        looked.records = disk.position;
        for (group, record) in &disk.durable[disk.durable.len().saturating_sub(new)..] {
            if *group == GROUP {
                self.note(server, record)?;
            }
        }
        let Some(history) = replica.map(Replica::history) else { return Ok(()) };
        let learnt = &mut self.servers[server].learnt;
        for slot in (learnt.0 + 1..=history.committed().0).map(Slot) {
            let Some(command) = history.committed_command(slot) else { continue };
            let mut proposals = self.slots.get(&slot).into_iter().flat_map(BTreeMap::values);
            if !proposals.any(|proposal| proposal.is_chosen(command, self.needed)) {
                return Err(format!("server {server} commits a value in slot {slot} that was not chosen"));
            }
        }
        *learnt = history.committed();
        Ok(())
    }

    fn note(&mut self, server: usize, record: &Record<Payload>) -> Result<(), String> {
        let recovers = &mut self.servers[server].recovers;
        let (view, slot, command) = match record {
            Record::Vote { view, slot, command } => (*view, *slot, command),
            Record::Recovering(_) | Record::Recovered { .. } => {
                *recovers = matches!(record, Record::Recovering(_));
                return Ok(());
            }
            _ => return Ok(()),
        };
        let needed = self.needed;
        let proposals = self.slots.entry(slot).or_default();
        if proposals.get(&view).is_some_and(|proposal| proposal.command != *command) {
            // When a server takes a snapshot, the chosen value replaces any other value that it voted for.
            return match proposals.values().any(|proposal| proposal.is_chosen(command, needed)) {
                true => Ok(()),
                false => Err(format!("two values were proposed for slot {slot} in view {view}")),
            };
        }
        let proposal = proposals.entry(view).or_insert_with(|| Proposal::new(command.clone()));
        if !proposal.held_by.contains(id(server)) {
            proposal.held_by.insert(id(server));
            if !*recovers {
                proposal.voted.insert(id(server));
            }
        }
        // Once a view has chosen a value, every higher view must propose that value.
        let mut chosen: Option<&Command<Payload>> = None;
        for proposal in proposals.values() {
            if chosen.is_some_and(|chosen| *chosen != proposal.command) {
                return Err(format!(
                    "a value was chosen for slot {slot}, and a later view proposed a different one"
                ));
            }
            if proposal.voted.len() >= self.needed {
                chosen = Some(&proposal.command);
            }
        }
        Ok(())
    }
}

fn id(server: usize) -> ServerId {
    ServerId(u8::try_from(server).unwrap_or(u8::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn vote(view: u64, nonce: u64) -> Record<Payload> {
        Record::Vote { view: View::new(view, ServerId(0)), slot: Slot(1), command: Command::Open { nonce } }
    }

    #[test]
    fn a_vote_that_contradicts_what_two_of_three_have_chosen_is_an_error_and_one_before_that_is_none() {
        let mut votes = Votes::new(3, 2);
        votes.note(0, &vote(1, 7)).unwrap();
        votes.note(2, &vote(2, 8)).unwrap();
        assert!(votes.note(1, &vote(1, 7)).unwrap_err().contains("a later view proposed"));
        assert!(votes.note(1, &vote(2, 9)).unwrap_err().contains("two values were proposed"));
    }

    #[test]
    fn what_a_lost_disk_held_and_what_its_server_is_told_choose_nothing() {
        let mut votes = Votes::new(3, 2);
        votes.note(0, &vote(1, 7)).unwrap();
        votes.lost(0, 0);
        votes.note(0, &Record::Recovering(1)).unwrap();
        votes.note(0, &vote(1, 7)).unwrap();
        votes.note(1, &vote(1, 7)).unwrap();
        votes.note(2, &vote(2, 8)).unwrap();
    }
}
