//! Free addresses for the local servers of a demo, benchmark or test.

use std::hash::{BuildHasher, RandomState};
use std::io;
use std::iter;
use std::net::{Ipv4Addr, SocketAddr, TcpListener, UdpSocket};
use std::ops::Range;
use std::sync::LazyLock;
use std::sync::atomic::{AtomicUsize, Ordering};

/// Below the kernel's ephemeral range, so no other socket gets one by chance before the server starts or while it is down.
const PORTS: Range<u16> = 10_240..32_768;

/// Returns distinct loopback addresses whose ports are currently free for both UDP and TCP.
///
/// # Errors
/// If too few ports are free.
pub fn free_addresses(count: usize) -> io::Result<Vec<SocketAddr>> {
    // Concurrent programs start at different ports. Within one, no port is given out twice until all have been: its server may not
    // have started yet.
    static NEXT: LazyLock<AtomicUsize> = LazyLock::new(|| {
        AtomicUsize::new(usize::try_from(RandomState::new().hash_one(0) >> 40).unwrap_or(0))
    });
    let next = || PORTS.clone().nth(NEXT.fetch_add(1, Ordering::Relaxed) % PORTS.len());
    let addresses =
        iter::from_fn(next).take(PORTS.len()).map(|port| SocketAddr::from((Ipv4Addr::LOCALHOST, port)));
    let free: Vec<_> = addresses.filter(is_free).take(count).collect();
    if free.len() < count {
        return Err(io::Error::new(io::ErrorKind::AddrInUse, format!("fewer than {count} ports are free")));
    }
    Ok(free)
}

fn is_free(address: &SocketAddr) -> bool {
    UdpSocket::bind(address).is_ok() && TcpListener::bind(address).is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_port_that_nobody_has_bound_yet_is_not_given_out_again() {
        let all: std::collections::BTreeSet<_> = (0..100).flat_map(|_| free_addresses(10).unwrap()).collect();
        assert_eq!(all.len(), 1000);
    }

    #[test]
    fn addresses_are_different_free_and_not_among_those_that_the_kernel_gives_out() {
        let addresses = free_addresses(15).unwrap();
        let bound: Vec<_> = addresses.iter().map(|address| UdpSocket::bind(address).unwrap()).collect();
        assert_eq!(bound.len(), 15);
        let given = UdpSocket::bind((Ipv4Addr::LOCALHOST, 0)).unwrap().local_addr().unwrap();
        assert!(!PORTS.contains(&given.port()), "{given}");
        assert!(!is_free(&addresses[0]));
    }
}
