//! The order in which a state machine answers the queries that wait.
//!
//! Under overload the oldest query is the one whose caller is about to give up, so a queue that is served in order answers nobody in
//! time. Once a caller has left, every other answer therefore goes to the newest query. Patient callers keep the other half.

use std::collections::VecDeque;

/// Takes queries from a queue: the oldest first, unless the queue is too long for its callers.
#[derive(Default, Debug)]
pub struct QueryOrder {
    /// Whether a caller has left since the queue was last empty.
    is_too_long: bool,
    took_newest: bool,
}

impl QueryOrder {
    /// Notes that a caller has left while its query waited.
    pub fn on_abandoned(&mut self) {
        self.is_too_long = true;
    }

    /// The query to answer now.
    #[inline]
    pub fn take<Q>(&mut self, queue: &mut VecDeque<Q>) -> Option<Q> {
        self.took_newest = self.is_too_long && !self.took_newest;
        let next = if self.took_newest { queue.pop_back() } else { queue.pop_front() };
        self.is_too_long &= !queue.is_empty();
        next
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn queries_are_taken_in_order_until_a_caller_leaves_and_then_from_both_ends_until_none_waits() {
        let (mut order, mut queue) = (QueryOrder::default(), VecDeque::from_iter(0..6));
        let mut taken = vec![order.take(&mut queue), order.take(&mut queue)];
        order.on_abandoned();
        taken.extend((0..4).map(|_| order.take(&mut queue)));
        queue.extend(6..9);
        taken.extend((0..3).map(|_| order.take(&mut queue)));
        assert_eq!(taken, [0, 1, 5, 2, 4, 3, 6, 7, 8].map(Some));
    }
}
