//! Many reads in one step. They have the effect of single inputs, except that they share a round. [`equals_its_reads`] states that
//! claim, and the model checks it in the states that a search has reached.

use core::ops::Range;

use crate::replica::{Input, Replica, Role};
use crate::rules::Rules;
use crate::types::command::Value;
use crate::types::effect::{Delivery, Effect, Effects, ReadId};
use crate::types::time::LocalTime;

/// [`Replica::step`] for a batch of reads. A read that is served at once changes nothing, so the lease serves the later reads too.
///
/// Without lease reads, the round that the first read asks for confirms all of them: all have arrived before that round's request leaves.
/// As single inputs, the others would wait for a second round.
pub fn step_reads<V: Value>(
    replica: &mut Replica<V, impl Rules>,
    mut reads: Range<ReadId>,
    now: LocalTime,
    effects: &mut Effects<V>,
) {
    let latest = replica.latest_round();
    while let Some(read) = reads.next() {
        let before = effects.as_slice().len();
        replica.read(read, now, effects);
        if effects.as_slice()[before..] == [Effect::Deliver(Delivery::Serve(read))] {
            return reads.for_each(|read| effects.deliver(Delivery::Serve(read)));
        }
    }
    replica.share_round_after(latest);
}

impl<V: Value, R: Rules> Replica<V, R> {
    fn latest_round(&self) -> u64 {
        if let Role::Leading(leading) = &self.role { leading.lease.requested } else { 0 }
    }

    /// Lets the next round after `latest` confirm every waiting read. No read may have arrived since that next round was requested.
    fn share_round_after(&mut self, latest: u64) {
        if !self.reads_by_lease()
            && let Role::Leading(leading) = &mut self.role
        {
            let later = leading.reads.iter_mut().rev().take_while(|it| it.after_round > latest);
            later.for_each(|it| it.after_round = latest);
        }
    }
}

/// Whether a batch of reads leads to the same state and effects as its single inputs, once those share a round.
pub fn equals_its_reads<V: Value, R: Rules + Clone + PartialEq>(
    replica: &Replica<V, R>,
    reads: Range<ReadId>,
    now: LocalTime,
) -> bool {
    let [(mut singly, mut expected), (mut together, mut listed)] =
        [(); 2].map(|()| (replica.clone(), Effects::new()));
    reads.clone().for_each(|read| singly.step(Input::Read(read), now, &mut expected));
    singly.share_round_after(replica.latest_round());
    step_reads(&mut together, reads, now, &mut listed);
    singly == together && expected.as_slice() == listed.as_slice()
}

#[cfg(test)]
mod tests {
    use alloc::vec::Vec;

    use super::*;
    use crate::internal::ReadWindow;
    use crate::testing::{ME, MINE, NOW, OTHER, fire, give, leader, sent, with_leases};
    use crate::{Config, Message, Slot, Timer};

    /// Gives a leader a quorum's grants, and returns the reads that are served.
    fn grant(replica: &mut Replica<u8>, round: u64) -> Vec<ReadId> {
        let grant = Message::Grant { view: MINE, round, committed: Slot::NONE };
        let effects = [ME, OTHER].map(|from| give(replica, from, grant.clone())).concat();
        let served =
            |effect| if let Effect::Deliver(Delivery::Serve(read)) = effect { Some(read) } else { None };
        effects.into_iter().filter_map(served).collect()
    }

    fn holder(lease_reads: bool) -> Replica<u8> {
        let mut replica = leader(Config { lease_reads, ..with_leases() });
        fire(&mut replica, Timer::Renew, NOW);
        grant(&mut replica, 1);
        assert!(replica.holds_lease(NOW));
        replica
    }

    #[test]
    fn only_lease_reads_open_a_read_window() {
        assert_eq!([false, true].map(|it| ReadWindow::of(&holder(it)).is_some()), [false, true]);
    }

    #[test]
    fn reads_that_arrive_together_share_a_round_and_later_ones_wait_for_the_next() {
        let (mut replica, effects) = (holder(false), &mut Effects::new());
        step_reads(&mut replica, 0..3, NOW, effects);
        step_reads(&mut replica, 3..5, NOW, effects);
        assert_eq!((effects.as_slice().len(), sent(effects.as_slice()).len()), (3, 3), "one request to each");
        assert_eq!(grant(&mut replica, 2), [0, 1, 2]);
        assert_eq!(grant(&mut replica, 3), [3, 4], "no timer has run out");
        assert_eq!(replica.latest_round(), 3);
    }
}
