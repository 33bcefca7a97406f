//! Warnings about a configuration that does not suit its network or this machine.

use std::net::SocketAddr;
use std::path::Path;

use leasehold_engine::wire::names::Address;
use leasehold_transport::{MESSAGE_BYTES_MAX, SEND_BUFFER_BYTES, Udp, send_buffer_bytes};
use rustix::fs::{Access, access};

use super::{NodeConfig, Warning};
use crate::descriptors::{self, Connections};
use crate::memory::Limits;
use crate::platform::{self, RAISE_BUFFERS};

/// Room for two of the longest messages.
const RECEIVE_BUFFER_BYTES_MIN: usize = 2 * MESSAGE_BYTES_MAX;
/// The file systems that overwrite nothing in place.
const COPY_ON_WRITE: [&str; 4] = ["btrfs", "ZFS", "bcachefs", "APFS"];

impl NodeConfig {
    /// Warnings about addresses that cannot reach each other, and about this machine's limits and file systems as this
    /// process finds them. A server that starts in spite of them should log them.
    #[must_use]
    pub fn machine_warnings(&self) -> Vec<Warning> {
        let buffer = Udp::receive_buffer_bytes().ok().and_then(|bytes| self.small_buffer(bytes));
        let buffer = buffer.or_else(|| self.small_send_buffer(send_buffer_bytes().ok()?));
        let data = platform::file_system(nearest_existing(&self.data))
            .ok()
            .and_then(|name| self.copy_on_write(&name));
        [
            self.unreachable(),
            buffer,
            data,
            self.little_memory(),
            self.few_descriptors(),
            self.trace.as_deref().and_then(unwritable),
        ]
        .into_iter()
        .flatten()
        .collect()
    }

    /// A server is heard only from its own address, so it speaks one family even if its socket has both.
    fn unreachable(&self) -> Option<Warning> {
        let own = self.servers.get(usize::from(self.server))?;
        let bound = self.bind_address()?;
        let others = self.servers.iter().filter(|server| *server != own).filter_map(Address::ip);
        let lacks = |other: &SocketAddr| {
            let is_dual_stack = bound.is_ipv6() && bound.ip().is_unspecified();
            other.is_ipv6() != bound.is_ipv6() && !is_dual_stack
        };
        let family = |address: SocketAddr| if address.is_ipv6() { "IPv6" } else { "IPv4" };
        let all: Vec<_> = own.ip().into_iter().chain(others).collect();
        if let Some(odd) = all.iter().find(|other| other.is_ipv6() != all[0].is_ipv6()) {
            let reason = format!(
                "{} and {odd} cannot reach each other: list all servers by IPv4, or all by IPv6",
                all[0]
            );
            return Some(Warning { key: "servers", reason });
        }
        let reason = if let Some(other) = all.iter().copied().find(lacks) {
            format!(
                "a socket on {bound} has no {}, which {other} needs: listen on [::]:{}",
                family(other),
                bound.port()
            )
        } else {
            let other = all.iter().find(|other| bound.ip().is_loopback() && !other.ip().is_loopback());
            let other = other.filter(|_| self.listen.is_some())?;
            format!("{bound} is a loopback address, which cannot reach {other}: leave `listen` out")
        };
        Some(Warning { key: "listen", reason })
    }

    /// A start needs most: two intervals of log, the rest of the oldest segment, and the segment that is being read.
    fn little_memory(&self) -> Option<Warning> {
        let log_bytes =
            self.snapshot_bytes.saturating_add(self.log_options().segment_bytes).saturating_mul(2);
        let (limit, needed) = Limits::of_this_process().shortfall(log_bytes)?;
        let reason = format!(
            "this process may use {} MiB of memory, but with a full log a server can need {} MiB to start, and might be killed. \
             Give it more memory, or lower `snapshot_bytes`: the log takes up to four times that",
            limit >> 20,
            needed.div_ceil(1 << 20)
        );
        Some(Warning { key: "snapshot_bytes", reason })
    }

    fn few_descriptors(&self) -> Option<Warning> {
        let key = self.redis.map(|_| "redis").or(self.page.map(|_| "page"))?;
        let (limit, Connections { redis, page }) = (descriptors::limit(), Connections::of_this_process());
        let reason = format!(
            "this process may open only {limit} files, so it takes at most {redis} Redis and {page} HTTP connections, and keeps \
             the rest for its log. Raise `ulimit -n`, or systemd's LimitNOFILE, to {}",
            descriptors::WANTED
        );
        (limit < descriptors::WANTED).then_some(Warning { key, reason })
    }

    fn is_on_one_machine(&self) -> bool {
        self.servers.iter().all(Address::is_loopback)
    }

    fn copy_on_write(&self, file_system: &str) -> Option<Warning> {
        let name = COPY_ON_WRITE.into_iter().find(|name| name.eq_ignore_ascii_case(file_system))?;
        let reason = format!(
            "the data is on {name}, where space cannot be reserved: on a full disk the server exits with code 23 instead of waiting \
             for room. Prefer ext4 or XFS"
        );
        // Whoever tries a cluster on one Mac has no other file system to choose.
        (name != "APFS" || !self.is_on_one_machine()).then_some(Warning { key: "data", reason })
    }

    fn small_buffer(&self, bytes: usize) -> Option<Warning> {
        (bytes < RECEIVE_BUFFER_BYTES_MIN && !self.is_on_one_machine()).then(|| Warning {
            key: "servers",
            reason: format!(
                "this machine limits a socket's receive buffer to {bytes} bytes, so large values and bursts lose datagrams and \
                 are slow. Run: {RAISE_BUFFERS}"
            ),
        })
    }

    fn small_send_buffer(&self, bytes: usize) -> Option<Warning> {
        (bytes < SEND_BUFFER_BYTES && !self.is_on_one_machine()).then(|| Warning {
            key: "servers",
            reason: format!(
                "this machine limits a socket's send buffer to {bytes} bytes, so datagrams for machines that are down can hold up \
                 the others. Run: {RAISE_BUFFERS}"
            ),
        })
    }
}

fn unwritable(trace: &Path) -> Option<Warning> {
    let existing = nearest_existing(trace);
    // With the dot, a file that is no directory fails too.
    let error = access(existing.join("."), Access::WRITE_OK).err()?;
    let reason =
        format!("no trace will be recorded, because {} cannot be written: {error}", existing.display());
    Some(Warning { key: "trace", reason })
}

/// The path itself, or the directory in which it would be made.
fn nearest_existing(path: &Path) -> &Path {
    path.ancestors().find(|path| path.exists()).unwrap_or(Path::new("."))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn config(servers: &str, listen: Option<&str>) -> NodeConfig {
        let mut config = NodeConfig::new(0, "d".into(), Vec::new());
        config.servers = servers.split(' ').map(|server| server.parse().unwrap()).collect();
        config.listen = listen.map(|listen| listen.parse().unwrap());
        config
    }

    #[test]
    fn addresses_that_cannot_reach_each_other_are_named() {
        for (servers, listen, expected) in [
            ("10.0.0.1:1 10.0.0.2:1", None, None),
            ("10.0.0.1:1 10.0.0.2:1", Some("[::]:1"), None),
            ("a.test:1 [fd00::2]:1", Some("[::]:1"), None),
            ("10.0.0.1:1 [::ffff:10.0.0.2]:1", None, None),
            ("10.0.0.1:1 [fd00::2]:1", None, Some("servers: 10.0.0.1:1 and [fd00::2]:1 cannot reach")),
            ("10.0.0.1:1 [fd00::2]:1", Some("[::]:1"), Some("servers: ")),
            ("[fd00::1]:1 [fd00::2]:1", Some("0.0.0.0:1"), Some("listen: a socket on 0.0.0.0:1 has no IPv6")),
            ("a.test:1 [fd00::2]:1", None, Some("listen: a socket on 0.0.0.0:1 has no IPv6")),
            (
                "10.0.0.1:1 10.0.0.2:1",
                Some("[fd00::1]:1"),
                Some("listen: a socket on [fd00::1]:1 has no IPv4"),
            ),
            ("10.0.0.1:1 10.0.0.2:1", Some("127.0.1.1:1"), Some("listen: 127.0.1.1:1 is a loopback address")),
        ] {
            let said = config(servers, listen).unreachable().map(|it| format!("{}: {}", it.key, it.reason));
            assert_eq!(said.is_some(), expected.is_some(), "{servers} {listen:?}: {said:?}");
            assert!(
                said.zip(expected).is_none_or(|(said, expected)| said.starts_with(expected)),
                "{servers} {listen:?}"
            );
        }
    }

    #[test]
    fn a_stock_buffer_on_a_network_and_a_copy_on_write_file_system_are_named() {
        let (stock, remote) = (212_992, config("10.0.0.1:1", None));
        assert!(remote.small_buffer(stock).unwrap().reason.contains(RAISE_BUFFERS));
        assert_eq!(
            (remote.small_buffer(4 << 20), config("127.0.0.1:1", None).small_buffer(stock)),
            (None, None)
        );
        assert!(remote.small_send_buffer(stock).is_some() && remote.small_send_buffer(1 << 20).is_none());
        let local = config("127.0.0.1:1", None);
        assert!(local.copy_on_write("btrfs").unwrap().reason.contains("btrfs"));
        assert!(remote.copy_on_write("apfs").unwrap().reason.contains("APFS"));
        assert_eq!((local.copy_on_write("apfs"), remote.copy_on_write("")), (None, None));
    }

    #[test]
    fn a_trace_that_cannot_be_written_is_named() {
        let directory = tempfile::tempdir().unwrap();
        let mut config = config("127.0.0.1:1", None);
        let mut warns = |trace: &str| {
            config.trace = Some(directory.path().join(trace));
            config.machine_warnings().iter().any(|warning| warning.key == "trace")
        };
        std::fs::write(directory.path().join("file"), "").unwrap();
        assert_eq!((warns("new/trace"), warns("file/trace")), (false, true));
    }
}
