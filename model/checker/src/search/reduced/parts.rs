//! The parts of the search. Only state sets with the same ghost and the same classes of servers can cover each other.

use foldhash::HashMap;
use state_sets::hash::fingerprint;
use state_sets::protocol::PartId;

use super::sets::{Sets, StateSet, example};
use crate::scope::SERVERS_MAX;
use crate::state::{Ghost, NodeRef, Spent};

/// A server's class holds what enables inputs at other servers. The promise is not needed for soundness: it divides the search into
/// parts that are smaller and have an order.
pub(super) fn class(node: NodeRef) -> u64 {
    fingerprint(&(Spent::of(&node), node.replica.durable().promised))
}

/// How far a run has come. This only orders the work: a wrong rank costs time, and changes no result.
fn rank(ghost: &Ghost, servers: &[NodeRef]) -> u64 {
    // A quorum's votes are dropped when they choose a value, and some when a disk is lost, so these events weigh more.
    const CHOSEN: usize = 16;
    const WIPED: u64 = 64;
    let server = |node: &NodeRef| {
        let Spent { elections, requests, crashes, wipes, damages, doubts, .. } = Spent::of(node);
        let promised = node.replica.durable().promised;
        let spent: u64 = [elections, requests, crashes, damages, doubts].into_iter().map(u64::from).sum();
        spent + WIPED * u64::from(wipes) + promised.number + promised.epoch.0
    };
    let votes: usize = ghost.votes.values().map(|voters| usize::from(voters.len())).sum();
    let decided = votes + CHOSEN * ghost.chosen.len() + ghost.acknowledged.len() + ghost.changes.len();
    let asked = ghost.submitted.count_ones()
        + [ghost.reads, ghost.retries, ghost.resigns].map(u32::from).iter().sum::<u32>();
    servers.iter().map(server).sum::<u64>() + decided as u64 + u64::from(asked) + ghost.visible.0
}

/// The id of each part, by its ghost and classes.
#[derive(Default)]
pub(super) struct Parts(HashMap<(usize, [u64; SERVERS_MAX]), PartId>);

impl Parts {
    pub(super) fn of(&mut self, sets: &Sets, set: &StateSet, servers: usize) -> PartId {
        let classes = set.machines.map(|id| {
            let local = &sets[id];
            *local.notes.class.get_or_init(|| class(local.states[0]))
        });
        *self.0.entry((set.shared.0.index, classes)).or_insert_with(|| PartId {
            rank: rank(&set.shared, &example(sets, set)[..servers]),
            key: fingerprint(&(set.shared, classes)),
        })
    }
}
