//! Datagrams that wait for room in the kernel's send buffer.
//!
//! A long message leaves faster than a link carries it, and a stock kernel buffers less than one such message. Destinations take
//! turns, so a long answer to a client does not hold back a heartbeat.

use std::collections::hash_map::Entry;
use std::collections::{HashMap, VecDeque};
use std::net::{IpAddr, SocketAddr};

/// The most that waits for one destination: a few of the longest messages.
const BYTES_PER_DESTINATION_MAX: usize = 4 << 20;
/// Beyond this in all, only a destination for which little waits may add more.
const BYTES_SHARED_MAX: usize = 16 << 20;
const LITTLE_BYTES: usize = 64 << 10;
/// The most that waits in all.
const BYTES_MAX: usize = 20 << 20;

#[derive(Debug, Default)]
pub(super) struct Backlog {
    queues: HashMap<SocketAddr, Queue>,
    /// The keys of `queues`, in the order of their turns.
    turns: VecDeque<SocketAddr>,
    bytes: usize,
}

/// One destination's datagrams, each with its source address. Never empty.
#[derive(Debug, Default)]
struct Queue {
    datagrams: VecDeque<(Option<IpAddr>, Vec<u8>)>,
    bytes: usize,
}

impl Backlog {
    pub(super) fn is_empty(&self) -> bool {
        self.turns.is_empty()
    }

    /// How many datagrams wait for this destination.
    pub(super) fn waiting(&self, to: SocketAddr) -> usize {
        self.queues.get(&to).map_or(0, |queue| queue.datagrams.len())
    }

    /// Adds a datagram. Returns false if too much waits already.
    pub(super) fn push(&mut self, source: Option<IpAddr>, to: SocketAddr, datagram: &[u8]) -> bool {
        let waiting = self.queues.get(&to).map_or(0, |queue| queue.bytes) + datagram.len();
        let limit = if waiting <= LITTLE_BYTES { BYTES_MAX } else { BYTES_SHARED_MAX };
        if waiting > BYTES_PER_DESTINATION_MAX || self.bytes + datagram.len() > limit {
            return false;
        }
        let queue = self.queues.entry(to).or_insert_with(|| {
            self.turns.push_back(to);
            Queue::default()
        });
        queue.datagrams.push_back((source, datagram.to_vec()));
        queue.bytes = waiting;
        self.bytes += datagram.len();
        true
    }

    /// Offers datagrams to `take` until it declines one, which is offered first the next time.
    pub(super) fn drain(&mut self, mut take: impl FnMut(Option<IpAddr>, SocketAddr, &[u8]) -> bool) {
        while let Some(&to) = self.turns.front() {
            let Entry::Occupied(mut entry) = self.queues.entry(to) else { unreachable!("it has a turn") };
            let queue = entry.get_mut();
            let (source, datagram) = &queue.datagrams[0];
            if !take(*source, to, datagram) {
                return;
            }
            queue.bytes -= datagram.len();
            self.bytes -= datagram.len();
            queue.datagrams.pop_front();
            if queue.datagrams.is_empty() {
                entry.remove();
                self.turns.pop_front();
            } else {
                self.turns.rotate_left(1);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn port(port: u16) -> SocketAddr {
        ([127, 0, 0, 1], port).into()
    }

    #[test]
    fn destinations_take_turns_and_a_declined_datagram_is_not_lost() {
        let mut backlog = Backlog::default();
        for (to, byte) in [(1, 10), (1, 11), (1, 12), (2, 20), (3, 30), (3, 31)] {
            assert!(backlog.push(None, port(to), &[byte]));
        }
        let mut sent = Vec::new();
        for room in [2, 0, 9] {
            let full = sent.len() + room;
            backlog.drain(|_, _, datagram| (sent.len() < full).then(|| sent.push(datagram[0])).is_some());
        }
        assert_eq!(sent, [10, 20, 30, 11, 31, 12]);
        assert!(backlog.is_empty() && backlog.queues.is_empty() && backlog.bytes == 0);
    }

    #[test]
    fn it_is_bounded_and_long_messages_leave_room_for_short_ones() {
        let (mut backlog, datagram) = (Backlog::default(), [0; 1 << 10]);
        let mut fill = |to| (0..).take_while(|_| backlog.push(None, port(to), &datagram)).count() << 10;
        let taken: Vec<_> = (0..100).map(&mut fill).collect();
        assert_eq!(taken[..4], [BYTES_PER_DESTINATION_MAX; 4]);
        assert_eq!((taken[4], taken[99], taken.iter().sum::<usize>()), (LITTLE_BYTES, 0, BYTES_MAX));
    }
}
