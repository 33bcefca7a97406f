//! Shows the copies of the state that are in doubt.

use std::collections::BTreeMap;

use leasehold_engine::wire::members::name;
use spec::ServerId;
use spec::internal::handover::Doubt;

use super::group::Group;

/// Adds the members' doubts to the verdicts of their groups, and returns a line for each.
pub(super) fn note(doubts: &BTreeMap<(u16, ServerId), Doubt>, groups: &mut [Group]) -> Vec<String> {
    let mut lines = Vec::new();
    for group in groups {
        let (id, members) = (group.id, group.servers());
        let doubted = || members.iter().filter_map(|server| Some((server, doubts.get(&(id, server))?)));
        group.verdict = group.verdict.with_doubted(doubted().map(|(server, _)| server).collect());
        lines.extend(doubted().map(|(server, Doubt { disputers, slot })| match disputers.is_empty() {
            true => format!("group {id}: server {server} has discarded its state, and waits for a peer's snapshot"),
            false => format!(
                "group {id}: server {server} sees a dispute about the results up to slot {slot}, among them those of {}. \
                 Start or replace the servers that are down, or see `leasehold resolve --help`",
                name(*disputers)
            ),
        }));
    }
    lines
}
