//! All that the transport does differently on Linux and on macOS. `--cfg leasehold_portable` selects the portable path on Linux too.

use std::time::Duration;

use rustix::time::ClockId;

pub(crate) use path::{
    Wake, allow_fragments, count_drops, drops_in, local_address, open_udp, segment_bytes_in, segments_of,
    use_offload,
};

/// A monotonic clock that runs while the machine sleeps.
#[cfg(target_os = "linux")]
pub const BOOT_CLOCK: ClockId = ClockId::Boottime;
/// A clock that runs while the machine sleeps. On macOS it can step backwards, so Leasehold does not use it there.
#[cfg(target_os = "macos")]
pub const BOOT_CLOCK: ClockId = ClockId::Monotonic;

/// The time on a monotonic clock that runs while the machine sleeps.
#[cfg(target_os = "linux")]
#[must_use]
pub fn boot_time() -> Duration {
    rustix::time::clock_gettime(BOOT_CLOCK).try_into().unwrap_or_default()
}

/// The time on a monotonic clock that runs while the machine sleeps, by macOS's clock_gettime(3). `CLOCK_MONOTONIC` follows
/// corrections of the wall clock, and `Instant` stops in sleep.
#[cfg(target_os = "macos")]
#[must_use]
pub fn boot_time() -> Duration {
    nix::time::ClockId::from_raw(nix::libc::CLOCK_MONOTONIC_RAW).now().expect("macOS has this clock").into()
}

/// The MTU of macOS' loopback interface is 16 KiB, with the headers of IPv6 and UDP. Linux has four times that.
pub(crate) const LOOPBACK_BYTES: usize = if cfg!(target_os = "linux") { 65_000 } else { (16 << 10) - 48 };

/// Linux reports twice the buffer that it has granted, for its own bookkeeping.
pub(crate) const BUFFER_REPORTED_TIMES: usize = if cfg!(target_os = "linux") { 2 } else { 1 };

#[cfg(all(target_os = "linux", not(leasehold_portable)))]
mod path {
    use std::io;
    use std::num::NonZeroUsize;
    use std::os::fd::{AsFd, BorrowedFd, OwnedFd};

    use nix::libc::{in_addr, in_pktinfo};
    use nix::sys::socket::sockopt::{RxqOvfl, UdpGroSegment, UdpGsoSegment};
    use nix::sys::socket::{ControlMessage, ControlMessageOwned, getsockopt, setsockopt};
    use rustix::event::{EventfdFlags, eventfd};
    use rustix::net::{AddressFamily, SocketFlags, SocketType, socket_with, sockopt};

    /// A descriptor that any thread can make readable.
    #[derive(Debug)]
    pub(crate) struct Wake(OwnedFd);

    impl Wake {
        pub(crate) fn new() -> io::Result<Self> {
            Ok(Self(eventfd(0, EventfdFlags::NONBLOCK | EventfdFlags::CLOEXEC)?))
        }

        pub(crate) fn set(&self) {
            // This fails only if the counter is full, and then no thread is asleep.
            let _ = rustix::io::write(&self.0, &1_u64.to_ne_bytes());
        }

        pub(crate) fn reset(&self) {
            // This fails only if there is nothing to reset.
            let _ = rustix::io::read(&self.0, &mut [0; 8]);
        }
    }

    impl AsFd for Wake {
        fn as_fd(&self) -> BorrowedFd<'_> {
            self.0.as_fd()
        }
    }

    /// Opens a socket that never blocks, with buffers of so many bytes: past the system's limit if this process may, else up to it.
    pub(crate) fn open_udp(family: AddressFamily, receive: usize, send: usize) -> io::Result<OwnedFd> {
        let socket =
            socket_with(family, SocketType::DGRAM, SocketFlags::NONBLOCK | SocketFlags::CLOEXEC, None)?;
        if sockopt::set_socket_recv_buffer_size_force(&socket, receive).is_err() {
            // A smaller buffer drops datagrams under load; they are retransmitted.
            let _ = sockopt::set_socket_recv_buffer_size(&socket, receive);
        }
        if sockopt::set_socket_send_buffer_size_force(&socket, send).is_err() {
            let _ = sockopt::set_socket_send_buffer_size(&socket, send);
        }
        Ok(socket)
    }

    /// Asks for the count of drops with each datagram (socket(7), `SO_RXQ_OVFL`). Some sandboxes lack it.
    pub(crate) fn count_drops(socket: &OwnedFd) {
        let _ = setsockopt(socket, RxqOvfl, &1);
    }

    pub(crate) fn drops_in(control: &ControlMessageOwned) -> Option<u32> {
        if let ControlMessageOwned::RxqOvfl(count) = control { Some(*count) } else { None }
    }

    /// Switches receive offload, and returns whether to use segmentation offload.
    pub(crate) fn use_offload(socket: &impl AsFd, is_wanted: bool) -> bool {
        let _ = setsockopt(socket, UdpGroSegment, &is_wanted);
        is_wanted
            && has_segmentation(&rustix::system::uname().release().to_string_lossy())
            && getsockopt(socket, UdpGsoSegment).is_ok()
    }

    /// Linux before 4.18 ignores the request for segments, and sends one long datagram. Some such kernels accept the option anyway.
    fn has_segmentation(release: &str) -> bool {
        release.split(|it: char| !it.is_ascii_digit()).map_while(|it| it.parse::<u32>().ok()).ge([4, 18])
    }

    /// Without fragments, what exceeds the device's MTU is refused, and routers drop what exceeds theirs (RFC 8899, section 3).
    pub(crate) fn allow_fragments(socket: &impl AsFd, is_allowed: bool) {
        use sockopt::{Ipv4PathMtuDiscovery as V4, Ipv6PathMtuDiscovery as V6};
        // A socket may have one family or both.
        let _ = sockopt::set_ip_mtu_discover(socket, if is_allowed { V4::WANT } else { V4::PROBE });
        let _ = sockopt::set_ipv6_mtu_discover(socket, if is_allowed { V6::WANT } else { V6::PROBE });
    }

    /// The request to cut what is sent into datagrams of this length.
    pub(crate) fn segments_of(bytes: &u16) -> Option<ControlMessage<'_>> {
        Some(ControlMessage::UdpGsoSegments(bytes))
    }

    pub(crate) fn segment_bytes_in(control: &ControlMessageOwned) -> Option<NonZeroUsize> {
        let ControlMessageOwned::UdpGroSegments(bytes) = control else { return None };
        NonZeroUsize::new(usize::try_from(*bytes).ok()?)
    }

    /// The address from which to answer a datagram.
    pub(crate) fn local_address(info: in_pktinfo) -> in_addr {
        info.ipi_spec_dst
    }

    #[test]
    fn a_kernel_before_4_18_gets_no_offload() {
        assert_eq!(["3.19.8", "4.9.337-perf+", "4.17.19", ""].map(has_segmentation), [false; 4]);
        assert_eq!(["4.18.0-553.el8", "4.19-rc1", "5.4.0", "10.0"].map(has_segmentation), [true; 4]);
    }
}

#[cfg(any(not(target_os = "linux"), leasehold_portable))]
mod path {
    use std::io::{self, PipeReader, PipeWriter};
    use std::num::NonZeroUsize;
    use std::os::fd::{AsFd, BorrowedFd, OwnedFd};

    use nix::libc::{in_addr, in_pktinfo};
    use nix::sys::socket::{ControlMessage, ControlMessageOwned};
    use rustix::fs::{OFlags, fcntl_setfl};
    use rustix::io::{FdFlags, fcntl_setfd};
    use rustix::net::{AddressFamily, SocketType, socket, sockopt};

    /// It holds both ends, so that a write never raises SIGPIPE.
    #[derive(Debug)]
    pub(crate) struct Wake(PipeReader, PipeWriter);

    impl Wake {
        pub(crate) fn new() -> io::Result<Self> {
            let (reader, writer) = io::pipe()?;
            fcntl_setfl(&reader, OFlags::NONBLOCK)?;
            fcntl_setfl(&writer, OFlags::NONBLOCK)?;
            Ok(Self(reader, writer))
        }

        pub(crate) fn set(&self) {
            // This fails only if the pipe is full, and then no thread is asleep.
            let _ = rustix::io::write(&self.1, &[0]);
        }

        pub(crate) fn reset(&self) {
            // Bytes that remain only end the next wait early.
            let _ = rustix::io::read(&self.0, &mut [0; 4096]);
        }
    }

    impl AsFd for Wake {
        fn as_fd(&self) -> BorrowedFd<'_> {
            self.0.as_fd()
        }
    }

    /// On macOS the send buffer also limits a datagram's length, to 9,216 bytes by default.
    pub(crate) fn open_udp(family: AddressFamily, receive: usize, send: usize) -> io::Result<OwnedFd> {
        let socket = socket(family, SocketType::DGRAM, None)?;
        fcntl_setfd(&socket, FdFlags::CLOEXEC)?;
        fcntl_setfl(&socket, OFlags::NONBLOCK)?;
        ask_for(receive, |bytes| sockopt::set_socket_recv_buffer_size(&socket, bytes).is_ok());
        ask_for(send, |bytes| sockopt::set_socket_send_buffer_size(&socket, bytes).is_ok());
        Ok(socket)
    }

    /// macOS may refuse a buffer above `kern.ipc.maxsockbuf`, where Linux grants its limit.
    fn ask_for(mut bytes: usize, mut is_granted: impl FnMut(usize) -> bool) {
        while bytes > 0 && !is_granted(bytes) {
            bytes /= 2;
        }
    }

    pub(crate) fn count_drops(_: &OwnedFd) {}

    pub(crate) fn drops_in(_: &ControlMessageOwned) -> Option<u32> {
        None
    }

    pub(crate) fn allow_fragments(_: &impl AsFd, _: bool) {}

    pub(crate) fn use_offload(_: &impl AsFd, _: bool) -> bool {
        false
    }

    pub(crate) fn segments_of(_: &u16) -> Option<ControlMessage<'_>> {
        None
    }

    pub(crate) fn segment_bytes_in(_: &ControlMessageOwned) -> Option<NonZeroUsize> {
        None
    }

    /// macOS leaves `ipi_spec_dst` empty in what it receives.
    pub(crate) fn local_address(info: in_pktinfo) -> in_addr {
        info.ipi_addr
    }

    #[test]
    fn a_refused_buffer_is_halved_until_it_is_granted_or_nothing_is_left() {
        for (limit, expected) in [(8, &[8][..]), (3, &[8, 4, 2]), (0, &[8, 4, 2, 1])] {
            let mut asked = Vec::new();
            ask_for(8, |bytes| {
                asked.push(bytes);
                bytes <= limit
            });
            assert_eq!(asked, expected);
        }
    }
}
