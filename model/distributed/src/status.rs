//! What workers tell each other between two steps of the search, and what the user is shown of that.

use model_checker::search::engine::End;
use model_checker::search::reduced::shard::{Counts, Sighting};
use model_checker::system::findings::Findings;
use serde::{Deserialize, Serialize};

/// All workers decide on their next step from the same list of these, and so decide alike.
#[derive(Serialize, Deserialize)]
pub(crate) struct Status {
    pub(crate) counts: Counts,
    pub(crate) findings: Findings,
    pub(crate) sightings: Vec<Sighting>,
    pub(crate) is_sending: bool,
    pub(crate) is_busy: bool,
    pub(crate) spare: usize,
    pub(crate) lowest_rank: Option<u64>,
    pub(crate) largest_part: usize,
    /// The limit that its process has reached.
    pub(crate) limit: Option<End>,
    pub(crate) wants_checkpoint: bool,
    /// Of its whole process.
    pub(crate) usage: Usage,
}

/// What one process has done and used in a scope, since it was started.
#[derive(Clone, Copy, Default, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Usage {
    /// The state sets that it has expanded.
    pub state_sets: usize,
    /// The estimate of its memory to which a limit applies.
    pub bytes: usize,
    /// The highest such estimate.
    pub peak_bytes: usize,
    /// The part of the estimate that is for local states and their steps, which other processes need too.
    pub local_bytes: usize,
    /// What it has sent to other processes.
    pub sent_bytes: u64,
    /// What it has received from them.
    pub received_bytes: u64,
}

/// How far the search of one scope has come.
#[derive(Clone, Default, Debug)]
#[non_exhaustive]
pub struct Report {
    /// By the number of the process.
    pub processes: Vec<Usage>,
    /// The state sets that were expanded before the checkpoint from which it was resumed.
    pub resumed_sets: usize,
    /// The state sets of each pass's largest part, summed up. However many workers there are, these are expanded one after the other.
    pub sequential_sets: usize,
    /// The state sets that were expanded before the latest checkpoint, if there is one.
    pub saved_sets: Option<usize>,
    /// Whether it was stopped by something that need not stop it again: Ctrl-C, a limit, or the loss of a process.
    pub is_cut_short: bool,
}

/// Pairs idle workers with those that have most to spare, as (giver, taker).
pub(crate) fn donations(all: &[Status]) -> Vec<(usize, usize)> {
    let mut givers: Vec<_> = (0..all.len()).filter(|&worker| all[worker].spare > 0).collect();
    givers.sort_by_key(|&worker| std::cmp::Reverse(all[worker].spare));
    givers.into_iter().zip((0..all.len()).filter(|&worker| !all[worker].is_busy)).collect()
}
