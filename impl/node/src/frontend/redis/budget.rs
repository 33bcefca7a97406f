//! The memory that all connections together hold for clients that do not read: unsent replies, and the commands behind them.
//!
//! No reply waits for room, since the clients that occupy it may never read. Instead, the connections that have taken nothing for the
//! longest are closed.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio::sync::Notify;

#[derive(Debug)]
pub(super) struct Budget {
    bytes: usize,
    /// The connections that hold anything. The first has waited longest for its client.
    holders: Mutex<Vec<Holder>>,
}

#[derive(Debug)]
struct Holder {
    bytes: usize,
    evicted: Arc<Notify>,
}

impl Budget {
    pub(super) fn new(bytes: usize) -> Self {
        Self { bytes, holders: Mutex::default() }
    }

    pub(super) fn share(&self) -> Share<'_> {
        Share { budget: self, evicted: Arc::default() }
    }

    /// How far reading ahead may fill it. The rest is for replies, or one long pipeline would have every reply close a connection.
    fn read_ahead_bytes(&self) -> usize {
        self.bytes / 4 * 3
    }

    fn holders(&self) -> MutexGuard<'_, Vec<Holder>> {
        self.holders.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// One connection's part of the budget.
pub(super) struct Share<'a> {
    budget: &'a Budget,
    evicted: Arc<Notify>,
}

impl Share<'_> {
    /// Notes that the connection has got on, and now holds so much. Others make room for that.
    pub(super) fn hold(&self, bytes: usize) {
        let mut holders = self.budget.holders();
        holders.retain(|holder| !self.is(holder));
        if bytes > 0 {
            holders.push(Holder { bytes, evicted: Arc::clone(&self.evicted) });
            self.evict_slower(&mut holders, self.budget.bytes);
        }
    }

    /// Adds to what it holds, if there is room to read so much ahead.
    pub(super) fn try_read_ahead(&self, bytes: usize) -> bool {
        let mut holders = self.budget.holders();
        let fits = total(&holders) + bytes <= self.budget.read_ahead_bytes();
        holders.iter_mut().find(|holder| fits && self.is(holder)).map(|own| own.bytes += bytes).is_some()
    }

    /// Like `try_read_ahead`, but first makes room by evicting connections that have waited for longer than this one.
    pub(super) fn force_read_ahead(&self, bytes: usize) -> bool {
        self.evict_slower(&mut self.budget.holders(), self.budget.read_ahead_bytes().saturating_sub(bytes));
        self.try_read_ahead(bytes)
    }

    /// Ends when the connection has to be closed.
    pub(super) async fn evicted(&self) {
        self.evicted.notified().await;
    }

    fn evict_slower(&self, holders: &mut Vec<Holder>, bytes_max: usize) {
        while total(holders) > bytes_max && !self.is(&holders[0]) {
            holders.remove(0).evicted.notify_one();
        }
    }

    fn is(&self, holder: &Holder) -> bool {
        Arc::ptr_eq(&holder.evicted, &self.evicted)
    }
}

impl Drop for Share<'_> {
    fn drop(&mut self) {
        self.hold(0);
    }
}

fn total(holders: &[Holder]) -> usize {
    holders.iter().map(|holder| holder.bytes).sum()
}

#[cfg(test)]
mod tests {
    use std::pin::pin;
    use std::task::{Context, Waker};

    use super::*;

    fn is_evicted(share: &Share<'_>) -> bool {
        pin!(share.evicted()).poll(&mut Context::from_waker(Waker::noop())).is_ready()
    }

    #[test]
    fn a_reply_takes_the_room_of_the_client_that_has_read_nothing_for_the_longest() {
        let budget = Budget::new(100);
        let [idle, reading, stalled, new] = [(); 4].map(|()| budget.share());
        for share in [&reading, &stalled, &reading, &new] {
            share.hold(40);
        }
        assert_eq!([&idle, &reading, &stalled, &new].map(is_evicted), [false, false, true, false]);
        drop((reading, new));
        assert!(budget.holders().is_empty());
    }

    #[test]
    fn commands_share_the_budget_with_replies_and_displace_only_slower_clients() {
        let budget = Budget::new(100);
        let shares = [(); 3].map(|()| budget.share());
        shares.iter().for_each(|share| share.hold(20));
        assert!(shares[1].try_read_ahead(15) && !shares[1].try_read_ahead(15));
        assert!(shares[1].force_read_ahead(15) && !shares[1].force_read_ahead(15));
        assert_eq!(shares.each_ref().map(is_evicted), [true, false, false]);
    }
}
