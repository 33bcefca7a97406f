//! Long-distance links. Each has a delay, a bandwidth, an MTU and a drop-tail queue, which is beyond the sender and tells it nothing.
//! Some also reorder.

use std::collections::BTreeMap;
use std::net::IpAddr;

use leasehold_engine::support::clock::millis;
use leasehold_engine::support::rng::Rng;
use spec::Span;

/// The headers of IPv4 and UDP.
const HEADER_BYTES: u32 = 28;

pub struct Routers {
    pub rng: Rng,
    pub round_trip_max: Span,
    /// By source and destination, drawn at the first datagram.
    pub routes: BTreeMap<(IpAddr, IpAddr), Route>,
}

/// One direction between two hosts.
#[derive(Debug)]
pub struct Route {
    delay: Span,
    /// So many datagrams take a detour, which doubles their delay.
    late_percent: u64,
    pub megabits: i64,
    queue: Span,
    pub mtu: u32,
    free_at: i64,
    /// All that it was given, and what of that found the queue full.
    pub offered_bytes: u64,
    pub overflowed_bytes: u64,
}

impl Routers {
    /// When a datagram reaches the far end, if it does.
    pub(crate) fn pass(&mut self, ends: (IpAddr, IpAddr), bytes: usize, at: i64) -> Option<i64> {
        let route = self.routes.entry(ends).or_insert_with(|| Route {
            delay: Span(self.round_trip_max.0 / one_of(&mut self.rng, &[2, 2, 2, 4, 50])),
            megabits: one_of(&mut self.rng, &[10, 10, 30, 100, 1_000]),
            queue: millis(one_of(&mut self.rng, &[5, 20, 100])),
            mtu: one_of(&mut self.rng, &[1_500, 1_500, 1_500, 1_420, 1_280, 1_000]),
            late_percent: one_of(&mut self.rng, &[0, 0, 2, 10]),
            free_at: at,
            offered_bytes: 0,
            overflowed_bytes: 0,
        });
        let bytes = u32::try_from(bytes).ok()? + HEADER_BYTES;
        route.offered_bytes += u64::from(bytes);
        if bytes > route.mtu {
            return None;
        }
        if route.free_at - at > route.queue.0 {
            route.overflowed_bytes += u64::from(bytes);
            return None;
        }
        route.free_at = route.free_at.max(at) + i64::from(bytes) * 8_000 / route.megabits;
        Some(route.free_at + route.delay.0 * (1 + i64::from(self.rng.percent(route.late_percent))))
    }
}

pub fn one_of<T: Copy>(rng: &mut Rng, choices: &[T]) -> T {
    choices[usize::try_from(rng.below(choices.len() as u64)).unwrap_or(0)]
}

#[test]
fn some_links_reorder_and_others_do_not() {
    let mut routers = Routers { rng: Rng::seeded(1), round_trip_max: millis(200), routes: BTreeMap::new() };
    let in_order = (0..20).filter(|&host| {
        let ends = ([10, 0, 0, host].into(), [10, 0, 1, 0].into());
        (0..500).filter_map(|at| routers.pass(ends, 100, millis(at).0)).is_sorted()
    });
    assert!((1..20).contains(&in_order.count()));
}
