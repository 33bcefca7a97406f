//! No two servers hold the lease at once, whatever their epochs.

use leasehold_node::node::GROUP;
use spec::Span;

use super::judge::Judge;
use crate::sim::hardware::machine::Machine;

/// The servers that hold the lease now.
pub(crate) fn holders(servers: &[Machine], now: i64) -> Vec<usize> {
    let holds = |(index, server): (usize, &Machine)| {
        let mut hardware = server.hardware.borrow_mut();
        (hardware.world, hardware.ahead) = (now, Span::ZERO);
        let shown = hardware.local_time();
        // Its latest step may reach beyond now, and whoever asks it between two steps must not make its clock go back.
        hardware.ahead = Span((server.busy_until - now).max(0));
        server.process.as_ref()?.holds_lease(GROUP, shown).then_some(index)
    };
    servers.iter().enumerate().filter_map(holds).collect()
}

/// Checks the holders, and returns them.
pub(crate) fn check(servers: &[Machine], now: i64, judge: &Judge) -> Vec<usize> {
    let holders = holders(servers, now);
    if holders.len() > 1 {
        let complaint = || format!("the servers {holders:?} hold a lease at the same time");
        judge.complain_unless(judge.excuses().overlapping_leases, complaint);
    }
    holders
}
