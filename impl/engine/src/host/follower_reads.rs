//! Bounds the clients' reads that wait at a follower or learner for their [read index](spec::internal::read_index).

use spec::internal::read_index::Reads;
use spec::{LocalTime, Span};

use super::ReplyTo;
use crate::handlers::payload::Payload;
use crate::support::clock::millis;

/// How long a read is kept. By then its client has retried at another server.
const KEPT_FOR: Span = millis(5_000);
/// Maximum pending reads. The oldest is evicted, and its client retries.
const WAITING_MAX: usize = 4096;

/// The waiting reads, each with its origin, its query and the time of its arrival.
pub(crate) type FollowerReads = Reads<(ReplyTo, Payload, LocalTime)>;

/// Registers a read. Returns the number for the request to the leader.
pub(crate) fn push(reads: &mut FollowerReads, reader: ReplyTo, query: Payload, now: LocalTime) -> u64 {
    while reads.take_oldest_if(|&(.., since)| since + KEPT_FOR <= now).is_some() {}
    let is_full = reads.count() >= WAITING_MAX;
    reads.take_oldest_if(|_| is_full);
    reads.push((reader, query, now))
}

#[cfg(test)]
mod tests {
    use spec::Slot;

    use super::*;

    #[test]
    fn a_server_that_lags_keeps_a_limited_number_of_reads_for_a_limited_time() {
        let (mut reads, now) = (FollowerReads::new(7), LocalTime(0));
        for number in 0..2 * WAITING_MAX as u64 {
            let asked = push(&mut reads, ReplyTo::Local(number), "a".into(), now);
            reads.on_index(asked, Slot(5));
        }
        assert_eq!(reads.count(), WAITING_MAX);
        let asked = push(&mut reads, ReplyTo::Local(0), "a".into(), now + KEPT_FOR);
        reads.on_index(asked, Slot(6));
        assert!(reads.count() == 1 && reads.take_ready(Slot(6)).is_some());
    }
}
