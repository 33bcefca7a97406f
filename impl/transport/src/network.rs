//! The network abstraction and its UDP implementation.

mod backlog;
mod kernel;
mod offload;
#[cfg(test)]
mod tests;

use std::io;
use std::mem;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::thread;
use std::time::{Duration, Instant};

use rustix::event::{PollFd, PollFlags, Timespec, poll};

use crate::platform::{Wake, boot_time};
use backlog::Backlog;
use kernel::{Arrival, KernelSocket, Sent};
pub use kernel::{SEND_BUFFER_BYTES, send_buffer_bytes};
pub(crate) use offload::is_worth_offloading;
use offload::{Arrived, Burst};

/// How long to poll, yielding the CPU, between receiving a datagram and sleeping. During an update the next datagram often
/// arrives sooner than an idle processor can wake up.
const LOOK: Duration = Duration::from_micros(50);
/// POSIX's `poll` takes its milliseconds as an `int`. A longer wait ends early, as it does at a signal.
const POLL_SECONDS_MAX: u64 = 2_000_000;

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

    /// The local address that the last received datagram was sent to. None if this end has only one.
    fn arrived_at(&self) -> Option<IpAddr> {
        None
    }

    /// Like [`Network::send`], from the local address `source` if that is possible.
    fn send_from(&mut self, source: Option<IpAddr>, to: SocketAddr, datagram: &[u8]) -> bool {
        let _ = source;
        self.send(to, datagram)
    }

    /// While this is allowed, a datagram may wait for the next, so that those of one length to one address leave in one call. They
    /// leave at the latest when it is forbidden again, or at [`Network::wait`]. Returns whether this network will make use of that.
    fn allow_offload(&mut self, is_allowed: bool) -> bool {
        let _ = is_allowed;
        false
    }

    /// Whether IP may fragment the next datagrams, as it may at first. A sender that finds a path's MTU by itself forbids it.
    fn allow_fragments(&mut self, is_allowed: bool) {
        let _ = is_allowed;
    }

    /// Takes the destination of the latest datagram that the operating system refused to send, and its reason.
    fn take_send_error(&mut self) -> Option<(SocketAddr, io::Error)> {
        None
    }

    /// How many datagrams to this address were accepted, and still wait in this process.
    fn waiting(&self, to: SocketAddr) -> usize {
        let _ = to;
        0
    }

    /// How many datagrams were accepted and waited in this process, but could not be sent in the end.
    fn dropped_after_waiting(&self) -> u64 {
        0
    }

    /// How many datagrams the operating system dropped since the socket was bound, because its buffer was full. A burst that
    /// arrived as one packet counts once.
    fn overflowed(&self) -> u64 {
        0
    }
}

/// A UDP socket whose wait can be interrupted. Datagrams for which the kernel has no room leave during later calls.
#[derive(Debug)]
pub struct Udp {
    socket: KernelSocket,
    /// Whether it is bound to all of the machine's addresses.
    is_wildcard: bool,
    arrived_at: Option<IpAddr>,
    arrived: Arrived,
    offloads: bool,
    may_fragment: bool,
    burst: Burst,
    backlog: Backlog,
    dropped_after_waiting: u64,
    wake: Arc<Wake>,
    /// Whether something was received since the last wait.
    heard: bool,
}

/// Wakes the thread that waits for datagrams.
#[derive(Clone, Debug)]
pub struct Waker(Arc<Wake>);

impl Waker {
    /// Ends the current wait, or else the next one.
    pub fn wake(&self) {
        self.0.set();
    }
}

impl Udp {
    /// Binds a socket. `[::]` stands for all addresses of both families.
    ///
    /// # Errors
    /// If the address cannot be bound.
    pub fn bind(address: SocketAddr) -> io::Result<Self> {
        Ok(Self {
            socket: KernelSocket::bind(address)?,
            is_wildcard: address.ip().is_unspecified(),
            arrived_at: None,
            arrived: Arrived::default(),
            offloads: false,
            may_fragment: true,
            burst: Burst::new(),
            backlog: Backlog::default(),
            dropped_after_waiting: 0,
            wake: Arc::new(Wake::new()?),
            heard: false,
        })
    }

    /// Makes every datagram pass the kernel alone, in both directions, for drivers that mishandle UDP offload.
    #[must_use]
    pub fn without_offload(mut self) -> Self {
        self.socket.stop_offload();
        self
    }

    /// The receive buffer that this process gets for a socket, in bytes. On Linux `net.core.rmem_max` limits it, except for the privileged.
    ///
    /// # Errors
    /// If no socket can be opened.
    pub fn receive_buffer_bytes() -> io::Result<usize> {
        kernel::receive_buffer_bytes()
    }

    /// The address that the socket is bound to.
    ///
    /// # Errors
    /// If the system call fails.
    pub fn address(&self) -> io::Result<SocketAddr> {
        self.socket.address()
    }

    /// A handle with which another thread can end a wait.
    #[must_use]
    pub fn waker(&self) -> Waker {
        Waker(Arc::clone(&self.wake))
    }

    fn send_backlog(&mut self) {
        self.backlog.drain(|source, to, datagram| {
            self.socket.allow_fragments(true, datagram.len()); // Its sender may depend on that.
            let sent = self.socket.send(source, to, datagram);
            self.dropped_after_waiting += u64::from(sent == Sent::Refused);
            sent != Sent::NoRoom
        });
    }

    fn send_alone(&mut self, source: Option<IpAddr>, to: SocketAddr, datagram: &[u8]) -> bool {
        let sent = if self.backlog.is_empty() {
            self.socket.allow_fragments(self.may_fragment, datagram.len());
            self.socket.send(source, to, datagram)
        } else {
            Sent::NoRoom
        };
        match sent {
            Sent::Taken => true,
            Sent::NoRoom => self.backlog.push(source, to, datagram),
            Sent::Refused => false,
        }
    }

    fn send_burst(&mut self) {
        if self.burst.bytes.is_empty() {
            return;
        }
        let mut bytes = mem::take(&mut self.burst.bytes);
        let Burst { source, to, segment_bytes, .. } = self.burst;
        self.socket.allow_fragments(self.may_fragment, segment_bytes);
        // The kernel refuses a burst if the device computes no checksums, or if the route's MTU is smaller than a datagram.
        let is_sent = bytes.len() > segment_bytes
            && self.backlog.is_empty()
            && self.socket.send_segments(source, to, &bytes, segment_bytes);
        if !is_sent {
            for datagram in bytes.chunks(segment_bytes) {
                self.dropped_after_waiting += u64::from(!self.send_alone(source, to, datagram));
            }
        }
        bytes.clear();
        self.burst.bytes = bytes;
    }
}

impl Network for Udp {
    fn now(&self) -> Duration {
        boot_time()
    }

    fn dropped_after_waiting(&self) -> u64 {
        self.dropped_after_waiting
    }

    fn overflowed(&self) -> u64 {
        self.socket.overflowed()
    }

    fn wait(&mut self, mut wait: Option<Duration>) -> io::Result<()> {
        self.send_burst();
        loop {
            self.send_backlog();
            if self.arrived.has_more() {
                return Ok(());
            }
            let begun = (!self.backlog.is_empty()).then(Instant::now);
            let events = if begun.is_some() { PollFlags::IN | PollFlags::OUT } else { PollFlags::IN };
            let mut waited = [PollFd::new(&self.socket, events), PollFd::new(&*self.wake, PollFlags::IN)];
            let looks = mem::take(&mut self.heard);
            let is_there = looks && look(&mut waited, wait)?;
            if !is_there {
                interrupted(poll(&mut waited, wait.map(timespec).as_ref()))?;
            }
            if waited[1].revents().contains(PollFlags::IN) {
                self.wake.reset();
                return Ok(());
            }
            // Room to send is no reason to end the wait.
            let Some(begun) = begun.filter(|_| waited[0].revents() == PollFlags::OUT) else { return Ok(()) };
            wait = wait.map(|wait| wait.saturating_sub(begun.elapsed()));
            if wait == Some(Duration::ZERO) {
                return Ok(());
            }
        }
    }

    fn receive(&mut self, buffer: &mut [u8]) -> io::Result<Option<(usize, SocketAddr)>> {
        let Some(Arrival { length, from, at, .. }) = self.arrived.next(&mut self.socket, buffer)? else {
            self.send_backlog(); // for a caller that never waits
            return Ok(None);
        };
        (self.heard, self.arrived_at) = (true, at);
        Ok(Some((length, from)))
    }

    fn arrived_at(&self) -> Option<IpAddr> {
        self.arrived_at
    }

    fn waiting(&self, to: SocketAddr) -> usize {
        self.backlog.waiting(to)
    }

    fn send(&mut self, to: SocketAddr, datagram: &[u8]) -> bool {
        self.send_from(None, to, datagram)
    }

    fn send_from(&mut self, source: Option<IpAddr>, to: SocketAddr, datagram: &[u8]) -> bool {
        let source = source.filter(|_| self.is_wildcard);
        if !self.burst.continues_with(source, to, datagram) {
            self.send_burst();
            if !(self.offloads && is_worth_offloading(datagram.len())) {
                return self.send_alone(source, to, datagram);
            }
        }
        if self.burst.push(source, to, datagram) {
            self.send_burst();
        }
        true
    }

    fn allow_offload(&mut self, is_allowed: bool) -> bool {
        self.offloads = is_allowed && self.socket.can_segment();
        if !self.offloads {
            self.send_burst();
        }
        self.offloads
    }

    fn allow_fragments(&mut self, is_allowed: bool) {
        if self.may_fragment != is_allowed {
            self.send_burst();
            self.may_fragment = is_allowed;
        }
    }

    fn take_send_error(&mut self) -> Option<(SocketAddr, io::Error)> {
        self.socket.send_error.take()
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
        tv_sec: wait.as_secs().min(POLL_SECONDS_MAX).cast_signed(),
        tv_nsec: wait.subsec_nanos().into(),
    }
}
