//! The network abstraction and its UDP implementation.

mod overflow;

use std::io;
use std::mem;
use std::net::{SocketAddr, UdpSocket};
use std::os::fd::OwnedFd;
use std::sync::Arc;
use std::thread;
use std::time::{Duration, Instant};

use rustix::event::{EventfdFlags, PollFd, PollFlags, Timespec, eventfd, poll};
use rustix::net::sockopt;
use rustix::time::{ClockId, clock_gettime};

/// Requested kernel buffer size in each direction. Incoming datagrams queue here during disk I/O.
const SOCKET_BUFFER_BYTES: usize = 8 * 1024 * 1024;
/// How long to poll, yielding the CPU, between receiving a datagram and sleeping. During an update the next datagram often
/// arrives sooner than an idle processor can wake up.
const LOOK: Duration = Duration::from_micros(50);

/// A clock, and a network that may lose, duplicate, delay and reorder datagrams.
pub trait Network {
    /// Time since an arbitrary origin, used to expire keys. It advances while the machine is suspended.
    fn now(&self) -> Duration;

    /// Blocks until a datagram arrives, a wake-up occurs or `wait` elapses (`None`: no timeout).
    ///
    /// # Errors
    /// If nothing can be received any more.
    fn wait(&mut self, wait: Option<Duration>) -> io::Result<()>;

    /// Receives a datagram into `buffer` without blocking. Returns its length and source address.
    ///
    /// # Errors
    /// If nothing can be received any more.
    fn receive(&mut self, buffer: &mut [u8]) -> io::Result<Option<(usize, SocketAddr)>>;

    /// Sends a datagram. Returns false if it was dropped locally; it may also be lost later.
    fn send(&mut self, to: SocketAddr, datagram: &[u8]) -> bool;

    /// How many datagrams the operating system dropped since the socket was bound, because its buffer was full.
    fn overflowed(&self) -> u64 {
        0
    }
}

/// A UDP socket whose wait can be interrupted.
#[derive(Debug)]
pub struct Udp {
    socket: UdpSocket,
    wake: Arc<OwnedFd>,
    /// Whether something was received since the last wait.
    heard: bool,
}

/// Wakes the thread that waits for datagrams.
#[derive(Clone, Debug)]
pub struct Waker(Arc<OwnedFd>);

impl Waker {
    /// Ends the current wait, or else the next one.
    pub fn wake(&self) {
        // This fails only if the counter is full, and then no thread is asleep.
        let _ = rustix::io::write(&*self.0, &1_u64.to_ne_bytes());
    }
}

impl Udp {
    /// Binds a socket.
    ///
    /// # Errors
    /// If the address cannot be bound.
    pub fn bind(address: SocketAddr) -> io::Result<Self> {
        let socket = UdpSocket::bind(address)?;
        socket.set_nonblocking(true)?;
        enlarge_buffers(&socket);
        let wake = eventfd(0, EventfdFlags::NONBLOCK | EventfdFlags::CLOEXEC)?;
        Ok(Self { socket, wake: Arc::new(wake), heard: false })
    }

    /// The address that the socket is bound to.
    ///
    /// # Errors
    /// If the system call fails.
    pub fn address(&self) -> io::Result<SocketAddr> {
        self.socket.local_addr()
    }

    /// A handle with which another thread can end a wait.
    #[must_use]
    pub fn waker(&self) -> Waker {
        Waker(Arc::clone(&self.wake))
    }
}

/// Asks for large buffers: past the system's limit if this process may, else up to it.
fn enlarge_buffers(socket: &UdpSocket) {
    if sockopt::set_socket_recv_buffer_size_force(socket, SOCKET_BUFFER_BYTES).is_err() {
        // A smaller buffer drops datagrams under load; they are retransmitted.
        let _ = sockopt::set_socket_recv_buffer_size(socket, SOCKET_BUFFER_BYTES);
    }
    if sockopt::set_socket_send_buffer_size_force(socket, SOCKET_BUFFER_BYTES).is_err() {
        let _ = sockopt::set_socket_send_buffer_size(socket, SOCKET_BUFFER_BYTES);
    }
}

impl Network for Udp {
    fn now(&self) -> Duration {
        let time = clock_gettime(ClockId::Boottime);
        Duration::new(time.tv_sec.unsigned_abs(), u32::try_from(time.tv_nsec).unwrap_or(0))
    }

    fn overflowed(&self) -> u64 {
        overflow::of(&self.socket).unwrap_or(0)
    }

    fn wait(&mut self, wait: Option<Duration>) -> io::Result<()> {
        let timeout = wait.map(timespec);
        let mut waited = [PollFd::new(&self.socket, PollFlags::IN), PollFd::new(&*self.wake, PollFlags::IN)];
        let looks = mem::take(&mut self.heard);
        let is_there = looks && look(&mut waited, wait)?;
        if !is_there {
            interrupted(poll(&mut waited, timeout.as_ref()))?;
        }
        if waited[1].revents().contains(PollFlags::IN) {
            // It fails only if there is nothing to reset.
            let _ = rustix::io::read(&*self.wake, &mut [0; 8]);
        }
        Ok(())
    }

    fn receive(&mut self, buffer: &mut [u8]) -> io::Result<Option<(usize, SocketAddr)>> {
        loop {
            match self.socket.recv_from(buffer) {
                Ok((length, from)) => {
                    self.heard = true;
                    return Ok(Some((length, from)));
                }
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => return Ok(None),
                // Refused: an earlier datagram went to a server that is down. This socket is fine.
                Err(error)
                    if matches!(
                        error.kind(),
                        io::ErrorKind::Interrupted | io::ErrorKind::ConnectionRefused
                    ) => {}
                Err(error) => return Err(error),
            }
        }
    }

    fn send(&mut self, to: SocketAddr, datagram: &[u8]) -> bool {
        loop {
            match self.socket.send_to(datagram, to) {
                Ok(_) => return true,
                // The error may belong to an earlier datagram. This one was not sent, so retry.
                Err(error)
                    if matches!(
                        error.kind(),
                        io::ErrorKind::Interrupted | io::ErrorKind::ConnectionRefused
                    ) => {}
                Err(_) => return false,
            }
        }
    }
}

/// Polls briefly, for at most `wait`. Returns true if a descriptor is ready.
fn look(waited: &mut [PollFd<'_>], wait: Option<Duration>) -> io::Result<bool> {
    let wait = wait.map_or(LOOK, |wait| LOOK.min(wait));
    let begun = Instant::now();
    while begun.elapsed() < wait {
        if interrupted(poll(waited, Some(&timespec(Duration::ZERO))))? > 0 {
            return Ok(true);
        }
        thread::yield_now();
    }
    Ok(false)
}

/// Ignores interruption by a signal.
fn interrupted(ready: rustix::io::Result<usize>) -> io::Result<usize> {
    match ready {
        Err(rustix::io::Errno::INTR) => Ok(0),
        ready => Ok(ready?),
    }
}

fn timespec(wait: Duration) -> Timespec {
    Timespec {
        tv_sec: i64::try_from(wait.as_secs()).unwrap_or(i64::MAX),
        tv_nsec: wait.subsec_nanos().into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wake_ends_a_wait_that_has_no_end() {
        let mut udp = Udp::bind(([127, 0, 0, 1], 0).into()).unwrap();
        udp.waker().wake();
        udp.wait(None).unwrap();
        assert_eq!(udp.receive(&mut [0; 16]).unwrap(), None);
    }

    #[test]
    fn what_the_kernel_does_not_take_counts_as_unsent_and_what_comes_after_it_leaves() {
        let mut udp = Udp::bind(([127, 0, 0, 1], 0).into()).unwrap();
        let mut other = Udp::bind(([127, 0, 0, 1], 0).into()).unwrap();
        let to = other.address().unwrap();
        assert!(!udp.send(to, &vec![0; 70_000]), "longer than any datagram");
        assert!(udp.send(to, b"hello"));
        other.wait(None).unwrap();
        assert_eq!(other.receive(&mut [0; 16]).unwrap().map(|(length, ..)| length), Some(5));
    }

    #[test]
    fn a_server_that_is_down_is_no_error() {
        let mut udp = Udp::bind(([127, 0, 0, 1], 0).into()).unwrap();
        let gone = UdpSocket::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
        for _ in 0..3 {
            udp.send(gone, b"hello");
            udp.wait(Some(Duration::from_millis(1))).unwrap();
            assert_eq!(udp.receive(&mut [0; 16]).unwrap(), None);
        }
    }
}
