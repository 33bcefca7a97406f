//! The sizes in `docs/operate.md` are enough for a healthy server, whatever its peers do. They are scaled down with the snapshot
//! interval, so that a short run writes several times what a disk holds.
//!
//! The simulated disk counts records and snapshots, but not segments or scratch files. `ci/cluster/disks.sh` covers those.

use leasehold_engine::server::SnapshotPolicy;
use leasehold_engine::support::clock::millis;
use leasehold_node::node::GROUP;
use spec::Span;

use super::judge::Judge;
use super::probe::Probe;
use crate::sim::hardware::machine::Machine;

/// The snapshot interval while sizes are checked.
pub const INTERVAL_BYTES: u64 = 64 << 10;
/// The longest time for the snapshots of all groups. The manual's sizes assume that snapshots keep up with the log, and the load
/// writes an interval in 200 to 400 ms.
const SNAPSHOTS_TAKE: Span = millis(150);
/// The manual's sizes: so many times the state, and so many megabytes with the default interval.
const DISK: (u64, u64) = (6, 500);
const MEMORY: (u64, u64) = (4, 256);
/// Of that memory, the state takes one share, and its frozen copy another. The rest is for the log.
const STATES_IN_MEMORY: u64 = 2;
/// About what a slot takes in memory beside its command.
const SLOT_BYTES: u64 = 112;

fn scaled((times, megabytes): (u64, u64), state: u64) -> u64 {
    times * state + megabytes * 1_000_000 * INTERVAL_BYTES / SnapshotPolicy::default().bytes
}

/// Makes a server's snapshots as fast as the sizes assume. That must begin with the load: a slower one holds up those behind it.
pub(crate) fn pace_snapshots(server: &Machine) {
    let groups = server.process.as_ref().and_then(|it| i64::try_from(it.groups()).ok()).unwrap_or(1);
    server.hardware.borrow_mut().snapshots.takes_at_most = Some(Span(SNAPSHOTS_TAKE.0 / groups));
}

/// The check of one healthy server.
#[derive(Default)]
pub(crate) struct Sizes {
    /// The largest that its snapshots have been, summed over its groups.
    state: u64,
    /// Whether it has got rid of its earlier log, which was written under a longer interval.
    applies: bool,
}

impl Sizes {
    /// Gives the server a disk of the manual's size as soon as it fits, or else once that `is_overdue`, and checks it from then on.
    pub(crate) fn check(&mut self, index: usize, server: &Machine, is_overdue: bool, judge: &Judge) {
        let Some(process) = &server.process else { return };
        let is_full = process.status(GROUP).is_some_and(|status| status.disk_full);
        let mut hardware = server.hardware.borrow_mut();
        let Some(state) = hardware.snapshots.state_bytes() else { return }; // Without snapshots, a log grows for ever.
        self.state = self.state.max(state);
        let (disk, memory) =
            (scaled(DISK, self.state), scaled(MEMORY, self.state) - STATES_IN_MEMORY * self.state);
        let histories =
            (0..).take(process.groups()).filter_map(|group| Some(process.replica(group)?.history()));
        let slots = histories.flat_map(|history| history.above(history.base()));
        let held: u64 = slots.map(|(_, entry)| SLOT_BYTES + entry.command.size_bytes() as u64).sum();
        self.applies |= is_overdue || hardware.used_bytes() < disk / 2 && held < memory / 2 && !is_full;
        if !self.applies {
            return;
        }
        hardware.space.capacity = disk;
        let base = process.replica(GROUP).map(|replica| replica.history().base());
        let is_kept = base < hardware.snapshots.slots(GROUP).last().copied();
        judge.reach_if(is_kept && held > 2 * (self.state + INTERVAL_BYTES), Probe::ValuesKeptForPeer);
        if is_full {
            judge.complain(|| {
                format!("healthy server {index} has filled a disk of the size that the manual recommends, {disk} bytes")
            });
        } else if held > memory {
            judge.complain(|| {
                format!("healthy server {index} holds {held} bytes of log in memory, but the manual's sizing rule allows only {memory}")
            });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn these_are_the_sizes_of_the_manual() {
        let manual = include_str!("../../../../../docs/operate.md");
        for (what, (times, megabytes)) in [("Disk", DISK), ("Memory", MEMORY)] {
            let sentence = format!("**{what}:** allow {times} times the store's size, and {megabytes} MB");
            assert!(manual.contains(&sentence), "{sentence}");
        }
    }
}
