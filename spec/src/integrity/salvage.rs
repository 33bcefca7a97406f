//! The log that is left when a majority is lost for good, and where the cluster that is restored from it begins.
//!
//! It is the longest prefix that any disk knows to be committed, and then for each slot the vote of the highest view, as a new leader
//! would take. *If the result is called complete, it has every chosen value.*

use alloc::vec::Vec;

use crate::extensions::bundle::Numbering;
use crate::{
    Command, Config, Delivery, Durable, Effect, Effects, Epoch, Incarnation, LocalTime, Paxos, Record,
    Replica, ServerId, Slot, Span, Value,
};

/// The old cluster went on after its backup, and clients may keep its slots as fencing tokens. At 100,000 updates a second, so many
/// slots last for four months. A clock would not do, since each founder must reach the same number alone.
const SLOTS_SKIPPED: u64 = 1 << 40;

/// The slot after which a restored cluster begins, given the slot of its backup; none if the slots are used up.
pub fn restored_slot(backup: Slot) -> Option<Slot> {
    backup.0.checked_add(SLOTS_SKIPPED).map(Slot)
}

/// A group's state on a surviving disk.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Disk<V> {
    /// Its server.
    pub server: ServerId,
    /// Which of that server's disks it is.
    pub incarnation: Incarnation,
    /// False if its log could not be read to the end, or is as empty as a new one.
    pub is_whole: bool,
    /// What its snapshot and records add up to.
    pub durable: Durable<V>,
}

/// The settings with which the cluster was founded.
#[derive(Clone, Copy, Debug)]
pub struct Founding {
    /// How many founders it had.
    pub servers: u8,
    /// How many of them chose a value.
    pub phase2_quorum: u8,
    /// The limit of open sessions.
    pub sessions_max: usize,
}

/// A group's salvaged log.
#[derive(Debug)]
pub struct Salvaged<V> {
    /// The index of the disk from whose snapshot the log begins.
    pub source: usize,
    /// What to give an empty state machine.
    pub deliveries: Vec<Delivery<V>>,
    /// The last [number](Replica::number) that is known to be committed.
    pub certain: Slot,
    /// The last number.
    pub last: Slot,
    /// Whether the disks include one of every quorum that can have chosen a value.
    pub is_complete: bool,
}

/// Salvages a group; none without a disk.
pub fn salvage<V: Value>(disks: &[Disk<V>], founding: Founding) -> Option<Salvaged<V>> {
    let source = (0..disks.len()).max_by_key(|&at| disks[at].durable.history.committed())?;
    let mut durable = disks[source].durable.clone();
    let certain = durable.history.committed();
    let last = disks.iter().map(|disk| disk.durable.history.last()).fold(certain, Slot::max);
    let mut epochs = Vec::new();
    for slot in (certain.0 + 1..=last.0).map(Slot) {
        let entries = disks.iter().filter_map(|disk| disk.durable.history.entry(slot));
        let best = entries.max_by_key(|entry| (entry.committed, entry.view));
        let command = best.map_or(Command::NoOp, |entry| entry.command.clone());
        if matches!(command, Command::Change(_)) {
            epochs.push(replay(durable.clone(), founding).1.epoch);
        }
        durable.apply(Record::Learnt { slot, command });
    }
    let ((deliveries, replica), mut numbering) = (replay(durable, founding), Numbering::default());
    let is_complete =
        epochs.iter().chain([&replica.epoch]).all(|epoch| meet_every_quorum(disks, epoch, certain, founding));
    numbering.follow(&replica);
    let (certain, last) = (numbering.number(certain), replica.number());
    Some(Salvaged { source, deliveries, certain, last, is_complete })
}

/// Whether every quorum of an epoch has a disk here that has lost no vote above `certain`.
fn meet_every_quorum<V>(disks: &[Disk<V>], epoch: &Epoch, certain: Slot, founding: Founding) -> bool {
    let Epoch { name, membership, .. } = epoch;
    let quorum = if *name == Slot::NONE { founding.phase2_quorum } else { membership.phase2_quorum };
    let speaks = |Disk { server, incarnation, is_whole, durable }: &&Disk<V>| {
        // A disk that was recovered in this epoch holds all votes that the other voters had.
        let counts = |named| named == durable.incarnation || durable.attempted.epoch == *name;
        let is_voter = membership.incarnation(*server).is_some_and(counts);
        let is_recovering =
            durable.recovering || super::checkpoint::begin_recovery(durable, *incarnation).is_some();
        is_voter && *is_whole && !is_recovering && durable.lacks <= certain
    };
    disks.iter().filter(speaks).count() + usize::from(quorum) > usize::from(membership.voters.len())
}

/// The deliveries that the handlers emit when they start from `durable`, and the state that they reach.
fn replay<V: Value>(durable: Durable<V>, founding: Founding) -> (Vec<Delivery<V>>, Replica<V>) {
    // Any server applies the history alike. Its other effects are dropped.
    let mut config = Config::new(ServerId(0), founding.servers, Span::ZERO);
    (config.joins, config.sessions_max) = (true, founding.sessions_max);
    let mut effects = Effects::new();
    let replica =
        Replica::start(config, Paxos, durable, LocalTime(0), &mut effects).expect("majorities are safe");
    let deliveries = effects.drain().filter_map(|effect| match effect {
        Effect::Deliver(delivery) => Some(delivery),
        _ => None,
    });
    (deliveries.collect(), replica)
}
