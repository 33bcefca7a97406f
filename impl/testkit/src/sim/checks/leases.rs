//! No two servers hold a group's lease at once, whatever their epochs.

use spec::Span;

use super::judge::Judge;
use crate::sim::hardware::machine::Machine;

/// The group and the holder of each lease that is held now, in order.
pub fn holders(servers: &[Machine], now: i64) -> Vec<(u16, usize)> {
    let mut holders = Vec::new();
    for (index, server) in servers.iter().enumerate() {
        let mut hardware = server.hardware.borrow_mut();
        (hardware.world, hardware.ahead) = (now, Span::ZERO);
        let shown = hardware.local_time();
        // Its latest step may reach beyond now, and whoever asks it between two steps must not make its clock go back.
        hardware.ahead = Span((server.busy_until - now).max(0));
        let Some(process) = &server.process else { continue };
        for group in (0..).take(process.groups()) {
            if process.holds_lease(group, shown) {
                holders.push((group, index));
            }
        }
    }
    holders.sort_unstable();
    holders
}

/// Checks the holders, and returns them. Leases may overlap in the `excused` groups.
pub(crate) fn check(servers: &[Machine], now: i64, excused: &[u16], judge: &Judge) -> Vec<(u16, usize)> {
    let holders = holders(servers, now);
    for (&(group, one), &(next, other)) in holders.iter().zip(holders.iter().skip(1)) {
        if group == next {
            let complaint =
                || format!("the servers [{one}, {other}] hold a lease at the same time (group {group})");
            judge.complain_unless(excused.contains(&group), complaint);
        }
    }
    holders
}
