//! Whether the two central properties were at stake in a search, judged by the states of servers that it has reached.

use super::System;
use crate::variants::rules::Branch;

/// A search has these among its exercised branches if some slot has had two values, and if two servers have had a lease. The two may
/// be of different runs.
pub const AT_STAKE: [Branch; 2] = [("at stake", "agreement"), ("at stake", "lease exclusivity")];

impl System {
    /// Those of [`AT_STAKE`] that hold of the search so far.
    pub(crate) fn at_stake(&self) -> impl Iterator<Item = Branch> {
        let (mut nodes, mut values, mut holders) = (Vec::new(), Vec::new(), 0_u64);
        self.stepper.update(&mut nodes, &mut Vec::new());
        for node in nodes.iter().filter(|node| !self.stepper.is_outside(node)) {
            holders |= u64::from(node.holder) << node.replica.config().me.0;
            for value in &node.facts.disk {
                if !values.contains(value) {
                    values.push(*value);
                }
            }
        }
        // With one view, two values of a slot are always of different runs.
        let has_rivals = self.scope.views > 1
            && values.iter().any(|one| values.iter().any(|other| one.0 == other.0 && !one.1.agrees(other.1)));
        AT_STAKE
            .into_iter()
            .zip([has_rivals, holders.count_ones() > 1])
            .filter_map(|(it, is_so)| is_so.then_some(it))
    }
}
