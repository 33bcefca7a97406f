//! Sockets between the servers, where a test can read and drop what they send each other.

use std::net::{SocketAddr, UdpSocket};
use std::sync::Arc;
use std::thread;

/// On macOS a socket's default buffer is too small to send a server's longest datagram.
pub(crate) fn relay_socket() -> UdpSocket {
    let socket = UdpSocket::bind("127.0.0.1:0").unwrap();
    rustix::net::sockopt::set_socket_send_buffer_size(&socket, 1 << 18).unwrap();
    socket
}

/// Starts one relay for each of the `servers`, and returns the addresses by which they must know each other.
///
/// `passes` gets the sender, the receiver and the datagram. Datagrams for one receiver keep their order. Those of clients are dropped.
pub(super) fn start(
    servers: &[SocketAddr],
    passes: impl Fn(u8, u8, &[u8]) -> bool + Send + Sync + 'static,
) -> Vec<SocketAddr> {
    let sockets: Arc<[_]> = servers.iter().map(|_| relay_socket()).collect();
    let passes = Arc::new(passes);
    for (receiver, &to) in (0..).zip(servers) {
        let (sockets, servers, passes) = (Arc::clone(&sockets), servers.to_vec(), Arc::clone(&passes));
        // These threads block until the test process exits.
        thread::spawn(move || {
            let mut buffer = vec![0; 65_536];
            while let Ok((length, from)) = sockets[usize::from(receiver)].recv_from(&mut buffer) {
                let Some((sender, _)) = (0..).zip(&servers).find(|&(_, &server)| server == from) else {
                    continue;
                };
                if passes(sender, receiver, &buffer[..length]) {
                    // A server that is down loses it, as on a network.
                    let _ = sockets[usize::from(sender)].send_to(&buffer[..length], to);
                }
            }
        });
    }
    sockets.iter().map(|socket| socket.local_addr().unwrap()).collect()
}
