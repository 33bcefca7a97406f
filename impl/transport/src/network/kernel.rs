//! The system calls of a UDP socket, with what the standard library leaves out: the local address of each datagram (ip(7),
//! `IP_PKTINFO`), the count of drops, offload, and both address families on one socket (ipv6(7)).

use std::io::{self, IoSlice, IoSliceMut};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::num::NonZeroUsize;
use std::os::fd::{AsFd, AsRawFd, BorrowedFd, OwnedFd};

use nix::errno::Errno;
use nix::libc::{in_addr, in_pktinfo, in6_addr, in6_pktinfo};
use nix::sys::socket::sockopt::{Ipv4PacketInfo, Ipv6RecvPacketInfo};
use nix::sys::socket::{
    ControlMessage, ControlMessageOwned, MsgFlags, SockaddrStorage, recvmsg, sendmsg, setsockopt,
};
use rustix::net::{AddressFamily, bind, sockopt};

use crate::platform;

/// A datagram of this length needs no fragments on any path.
const ANY_PATH_BYTES: usize = 512;
/// Incoming datagrams queue here during disk I/O.
const RECEIVE_BUFFER_BYTES: usize = 8 << 20;
/// More waits better in the process, where destinations take turns. Not less, because the kernel charges to it what it holds for
/// each neighbour that is down.
pub const SEND_BUFFER_BYTES: usize = 1 << 20;

/// A socket that never blocks.
#[derive(Debug)]
pub(super) struct KernelSocket {
    socket: UdpSocket,
    is_ipv6: bool,
    can_segment: bool,
    may_fragment: bool,
    /// The latest datagram that was refused for a reason that an operator can mend.
    pub(super) send_error: Option<(SocketAddr, io::Error)>,
    /// Room for the control messages of one datagram.
    control: Vec<u8>,
    /// The kernel's count of drops, which wraps; and the same without wrapping.
    overflowed: (u32, u64),
}

/// A datagram that was received, or several of one sender.
#[derive(Clone, Copy, Debug)]
pub(super) struct Arrival {
    pub(super) length: usize,
    /// If there are several, the length of each but the last.
    pub(super) segment_bytes: Option<NonZeroUsize>,
    pub(super) from: SocketAddr,
    /// The address that it was sent to, if the socket has several.
    pub(super) at: Option<IpAddr>,
}

/// What became of a datagram that was to be sent.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Sent {
    Taken,
    /// The send buffer is full for now.
    NoRoom,
    Refused,
}

impl KernelSocket {
    pub(super) fn bind(address: SocketAddr) -> io::Result<Self> {
        let is_ipv6 = address.is_ipv6();
        let socket = open(if is_ipv6 { AddressFamily::INET6 } else { AddressFamily::INET })?;
        if address.ip().is_unspecified() && is_ipv6 {
            sockopt::set_ipv6_v6only(&socket, false)?; // whatever `net.ipv6.bindv6only` says
            setsockopt(&socket, Ipv6RecvPacketInfo, &true)?;
        } else if address.ip().is_unspecified() {
            setsockopt(&socket, Ipv4PacketInfo, &true)?;
        }
        platform::count_drops(&socket);
        let can_segment = platform::use_offload(&socket, true);
        bind(&socket, &address)?;
        let control = nix::cmsg_space!(in6_pktinfo, u32, i32);
        Ok(Self {
            socket: socket.into(),
            is_ipv6,
            can_segment,
            may_fragment: true,
            send_error: None,
            control,
            overflowed: (0, 0),
        })
    }

    pub(super) fn can_segment(&self) -> bool {
        self.can_segment
    }

    pub(super) fn stop_offload(&mut self) {
        self.can_segment = platform::use_offload(&self.socket, false);
    }

    /// Prepares for a datagram of this length. A short one fits any path, and is not worth the system calls.
    pub(super) fn allow_fragments(&mut self, is_allowed: bool, bytes: usize) {
        if self.may_fragment != is_allowed && bytes > ANY_PATH_BYTES {
            self.may_fragment = is_allowed;
            platform::allow_fragments(&self.socket, is_allowed);
        }
    }

    pub(super) fn address(&self) -> io::Result<SocketAddr> {
        self.socket.local_addr()
    }

    /// How many datagrams the kernel had dropped when it queued the one that was received last.
    pub(super) fn overflowed(&self) -> u64 {
        self.overflowed.1
    }

    pub(super) fn receive(&mut self, buffer: &mut [u8]) -> io::Result<Option<Arrival>> {
        loop {
            let (socket, mut parts) = (self.socket.as_raw_fd(), [IoSliceMut::new(buffer)]);
            let message = match recvmsg(socket, &mut parts, Some(&mut self.control), MsgFlags::empty()) {
                Ok(message) => message,
                // Linux reports a refusal only with an error queue, which is off. Elsewhere it means that a peer is down.
                Err(Errno::EAGAIN | Errno::EINTR | Errno::ECONNREFUSED) => return Ok(None),
                Err(error) => return Err(error.into()),
            };
            let (mut at, mut segment_bytes) = (None, None);
            for control in message.cmsgs().into_iter().flatten() {
                match control {
                    ControlMessageOwned::Ipv4PacketInfo(info) => {
                        at = Some(Ipv4Addr::from(platform::local_address(info).s_addr.to_ne_bytes()).into());
                    }
                    ControlMessageOwned::Ipv6PacketInfo(info) => {
                        at = Some(Ipv6Addr::from(info.ipi6_addr.s6_addr).to_canonical());
                    }
                    other => {
                        segment_bytes = segment_bytes.or(platform::segment_bytes_in(&other));
                        let Some(count) = platform::drops_in(&other) else { continue };
                        let (before, total) = self.overflowed;
                        // Processors may queue datagrams in another order than they read the count.
                        let more = u64::try_from(count.wrapping_sub(before).cast_signed());
                        self.overflowed = more.map_or(self.overflowed, |more| (count, total + more));
                    }
                }
            }
            if let Some(from) = message.address.as_ref().and_then(sender) {
                return Ok(Some(Arrival { length: message.bytes, segment_bytes, from, at }));
            }
        }
    }

    /// Sends from `source` if that address can reach `to`, and else from the one that the route gives.
    pub(super) fn send(&mut self, source: Option<IpAddr>, to: SocketAddr, datagram: &[u8]) -> Sent {
        match with_fallback(source, |source| self.send_with(source, to, datagram, None)) {
            Ok(_) => Sent::Taken,
            Err(error) => match error.raw_os_error().map(Errno::from_raw) {
                Some(Errno::EAGAIN | Errno::EINTR) => Sent::NoRoom,
                // On macOS a full interface says the first. `poll` would not tell when it has room again, so the datagram cannot
                // wait. Of the second, the path warns once it has found its MTU.
                Some(Errno::ENOBUFS | Errno::EMSGSIZE) => Sent::Refused,
                _ => {
                    self.send_error = Some((to, error));
                    Sent::Refused
                }
            },
        }
    }

    /// Sends datagrams of which all but the last have `segment_bytes`. Returns whether the kernel took them.
    pub(super) fn send_segments(
        &self,
        source: Option<IpAddr>,
        to: SocketAddr,
        datagrams: &[u8],
        segment_bytes: usize,
    ) -> bool {
        u16::try_from(segment_bytes)
            .as_ref()
            .ok()
            .and_then(platform::segments_of)
            .is_some_and(|segments| self.send_with(source, to, datagrams, Some(segments)).is_ok())
    }

    fn send_with(
        &self,
        mut source: Option<IpAddr>,
        mut to: SocketAddr,
        bytes: &[u8],
        segments: Option<ControlMessage<'_>>,
    ) -> io::Result<usize> {
        // Over IPv6 the kernel would take a datagram from a loopback address, and the receiver would drop it.
        source.take_if(|it| it.is_ipv6() != to.is_ipv6() || (it.is_loopback() && !to.ip().is_loopback()));
        if self.is_ipv6 && to.is_ipv4() {
            to.set_ip(mapped(to.ip()).into());
        }
        match (source, segments) {
            (Some(source), _) => self.send_from(source, to, bytes, segments),
            (None, Some(segments)) => self.send_message(to, bytes, &[segments]),
            (None, None) => self.socket.send_to(bytes, to),
        }
    }

    fn send_message(
        &self,
        to: SocketAddr,
        bytes: &[u8],
        controls: &[ControlMessage<'_>],
    ) -> io::Result<usize> {
        let (parts, to) = ([IoSlice::new(bytes)], SockaddrStorage::from(to));
        Ok(sendmsg(self.socket.as_raw_fd(), &parts, controls, MsgFlags::empty(), Some(&to))?)
    }

    fn send_from(
        &self,
        source: IpAddr,
        to: SocketAddr,
        bytes: &[u8],
        segments: Option<ControlMessage<'_>>,
    ) -> io::Result<usize> {
        let (ipv4, ipv6);
        let source = match source {
            // Also on a socket of both families: macOS hands the datagram to its IPv4 code, which ignores a mapped source.
            IpAddr::V4(source) => {
                let ipi_spec_dst = in_addr { s_addr: u32::from_ne_bytes(source.octets()) };
                ipv4 = in_pktinfo { ipi_ifindex: 0, ipi_spec_dst, ipi_addr: in_addr { s_addr: 0 } };
                ControlMessage::Ipv4PacketInfo(&ipv4)
            }
            IpAddr::V6(source) => {
                ipv6 = in6_pktinfo { ipi6_addr: in6_addr { s6_addr: source.octets() }, ipi6_ifindex: 0 };
                ControlMessage::Ipv6PacketInfo(&ipv6)
            }
        };
        match segments {
            Some(segments) => self.send_message(to, bytes, &[source, segments]),
            None => self.send_message(to, bytes, &[source]),
        }
    }
}

impl AsFd for KernelSocket {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.socket.as_fd()
    }
}

/// Tries once more without the source, which may be a router's address that forwards to this machine, or may have been removed.
/// No error is worth further tries: a security module repeats even `ECONNREFUSED` for ever.
pub(super) fn with_fallback(
    source: Option<IpAddr>,
    mut send: impl FnMut(Option<IpAddr>) -> io::Result<usize>,
) -> io::Result<usize> {
    send(source).or_else(|error| match error.raw_os_error().map(Errno::from_raw) {
        Some(Errno::EAGAIN | Errno::EINTR | Errno::ENOBUFS | Errno::EMSGSIZE) => Err(error),
        _ if source.is_some() => send(None),
        _ => Err(error),
    })
}

fn open(family: AddressFamily) -> io::Result<OwnedFd> {
    platform::open_udp(family, RECEIVE_BUFFER_BYTES, SEND_BUFFER_BYTES)
}

/// The receive buffer that a socket of this process gets, in the unit of `net.core.rmem_max`.
pub(super) fn receive_buffer_bytes() -> io::Result<usize> {
    Ok(sockopt::socket_recv_buffer_size(open(AddressFamily::INET)?)? / platform::BUFFER_REPORTED_TIMES)
}

/// The send buffer that a socket of this process gets, in the unit of `net.core.wmem_max`.
///
/// # Errors
/// If no socket can be opened.
pub fn send_buffer_bytes() -> io::Result<usize> {
    Ok(sockopt::socket_send_buffer_size(open(AddressFamily::INET)?)? / platform::BUFFER_REPORTED_TIMES)
}

fn mapped(address: IpAddr) -> Ipv6Addr {
    match address {
        IpAddr::V4(address) => address.to_ipv6_mapped(),
        IpAddr::V6(address) => address,
    }
}

/// A socket of both families reports an IPv4 sender as `::ffff:a.b.c.d`, which equals no configured address.
fn sender(address: &SockaddrStorage) -> Option<SocketAddr> {
    let ipv4 = address.as_sockaddr_in().map(|&it| SocketAddr::from(it));
    let mut address = ipv4.or_else(|| address.as_sockaddr_in6().map(|&it| SocketAddr::from(it)))?;
    address.set_ip(address.ip().to_canonical());
    Some(address)
}
