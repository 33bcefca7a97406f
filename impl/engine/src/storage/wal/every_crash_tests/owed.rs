//! What a server must still have after a crash, because a client's answer depended on it.

use std::collections::BTreeMap;

use spec::{Entry, Slot, Span, View};

use super::machine::update;
use super::server::Started;
use crate::handlers::payload::Payload;

#[derive(Clone, Default, Hash)]
pub(super) struct Owed {
    /// The start that answered. A later one with the same number would be taken for a copy.
    boots: u64,
    groups: BTreeMap<u16, Group>,
}

#[derive(Clone, Default, Hash)]
struct Group {
    promised: View,
    grant_term: Span,
    /// The slots and numbers of the updates whose majority needed this server.
    votes: Vec<(Slot, u8)>,
    /// How many updates a client has been told of.
    seen: usize,
}

impl Owed {
    pub(super) fn is_nothing(&self) -> bool {
        self.groups.is_empty()
    }

    pub(super) fn note_update(&mut self, by: &Started, group: u16, slot: Slot, number: u8) {
        self.note_answer(by, group, number.into()).votes.push((slot, number));
    }

    /// Checks and notes the answer to a query.
    pub(super) fn note_read(&mut self, by: &Started, group: u16, numbers: &[u8]) -> Result<(), String> {
        check_order(group, numbers)?;
        let seen = self.groups.get(&group).map_or(0, |owed| owed.seen);
        if numbers.len() < seen {
            return Err(format!(
                "clients of group {group} were told of {seen} updates, and now read {}",
                numbers.len()
            ));
        }
        self.note_answer(by, group, numbers.len());
        Ok(())
    }

    fn note_answer(&mut self, by: &Started, group: u16, seen: usize) -> &mut Group {
        let (durable, owed) =
            (by.server.replica(group).unwrap().durable(), self.groups.entry(group).or_default());
        (self.boots, owed.promised, owed.grant_term, owed.seen) =
            (by.boots, durable.promised, durable.grant_term, seen);
        owed
    }

    /// Checks a server that has just started. If it has reported damage, it may lack the votes that it is going to relearn.
    pub(super) fn check(&self, Started { server, boots, alarms }: &Started) -> Result<(), String> {
        if alarms.is_empty() && !server.has_state() {
            return Err("the server lacks state, and reports no damage".into());
        }
        for (&group, owed) in &self.groups {
            let (durable, applied) =
                (server.replica(group).unwrap().durable(), &server.machine(group).unwrap().0);
            check_order(group, applied)?;
            for &(slot, number) in
                owed.votes.iter().filter(|(_, number)| usize::from(*number) > applied.len())
            {
                let is_there = durable.history.entry(slot).is_some_and(|entry| holds(entry, number));
                if !is_there && slot > durable.lacks {
                    return Err(format!(
                        "the acknowledged update {number} of group {group}, in slot {slot}, is lost"
                    ));
                }
            }
            if durable.promised < owed.promised {
                return Err(format!("group {group} has forgotten its promise of {:?}", owed.promised));
            }
            if durable.grant_term < owed.grant_term {
                return Err(format!("group {group} has forgotten that it granted a lease"));
            }
        }
        if *boots > self.boots { Ok(()) } else { Err(format!("two starts have the number {boots}")) }
    }
}

pub(super) fn holds(entry: &Entry<Payload>, number: u8) -> bool {
    entry.command.updates().iter().any(|it| it.value == update(number))
}

fn check_order(group: u16, numbers: &[u8]) -> Result<(), String> {
    if numbers.iter().zip(1..).all(|(&number, due)| usize::from(number) == due) {
        return Ok(());
    }
    Err(format!("group {group} has not applied each update once and in order: {numbers:?}"))
}
