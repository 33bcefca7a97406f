//! All that a node does differently on Linux and on macOS. `--cfg leasehold_portable` selects the portable path on Linux too.

use std::io;
use std::path::Path;

use rustix::fs::statfs;

pub use path::resident_bytes;
pub(crate) use path::{limit_unacknowledged, limit_writes, memory_limit};

/// The command that allows large socket buffers.
pub(crate) const RAISE_BUFFERS: &str = if cfg!(target_os = "linux") {
    "sysctl -w net.core.rmem_max=8388608 net.core.wmem_max=8388608"
} else {
    "sysctl -w kern.ipc.maxsockbuf=8388608"
};

/// The name of a path's file system, if it is in memory or copies on write; for others it may be empty.
#[cfg(target_os = "linux")]
pub fn file_system(path: &Path) -> io::Result<String> {
    // The number is signed on some processors, and only its low half counts.
    let name = match i128::from(statfs(path)?.f_type) & 0xFFFF_FFFF {
        0x0102_1994 => "tmpfs",
        0x8584_58F6 => "ramfs",
        0x9123_683E => "btrfs",
        0x2FC1_2FC1 => "zfs",
        0xCA45_1A4E => "bcachefs",
        _ => "",
    };
    Ok(name.into())
}

/// The name of a path's file system, from statfs(2).
#[cfg(target_os = "macos")]
pub fn file_system(path: &Path) -> io::Result<String> {
    let name = statfs(path)?.f_fstypename.into_iter().take_while(|&byte| byte != 0);
    Ok(name.map(|byte| char::from(byte.cast_unsigned())).collect())
}

#[cfg(all(target_os = "linux", not(leasehold_portable)))]
mod path {
    use std::path::Path;
    use std::time::Duration;
    use std::{fs, io};

    use rustix::net::sockopt::set_tcp_user_timeout;
    use tokio::net::TcpStream;

    /// Ends a connection when its host has acknowledged nothing for so long.
    pub(crate) fn limit_unacknowledged(connection: &TcpStream, timeout: Duration) -> io::Result<()> {
        Ok(set_tcp_user_timeout(connection, u32::try_from(timeout.as_millis()).unwrap_or(u32::MAX))?)
    }

    /// Makes a write fail when the reader has taken nothing for so long.
    pub(crate) fn limit_writes(connection: TcpStream, timeout: Duration) -> TcpStream {
        // If this fails, a stalled reader keeps its connection.
        let _ = limit_unacknowledged(&connection, timeout);
        connection
    }

    /// The machine's memory, or the lowest limit of this process' control groups.
    pub(crate) fn memory_limit() -> Option<u64> {
        let groups = fs::read_to_string("/proc/self/cgroup").unwrap_or_default();
        let of_groups = control_group_limit(Path::new("/sys/fs/cgroup"), &groups);
        kibibytes("/proc/meminfo", "MemTotal:").into_iter().chain(of_groups).min()
    }

    /// The memory that a process occupies.
    pub fn resident_bytes(process: u32) -> Option<u64> {
        kibibytes(&format!("/proc/{process}/status"), "VmRSS:")
    }

    /// In bytes, the value of a line like `MemTotal: 1024 kB`.
    fn kibibytes(file: &str, name: &str) -> Option<u64> {
        let text = fs::read_to_string(file).ok()?;
        let value = text.lines().find_map(|line| line.strip_prefix(name))?.split_whitespace().next()?;
        value.parse::<u64>().ok()?.checked_mul(1024)
    }

    /// The lowest memory limit of the control groups that `/proc/self/cgroup` lists, and of their ancestors.
    fn control_group_limit(root: &Path, groups: &str) -> Option<u64> {
        let limit = |line: &str| {
            let (controllers, group) = line.split_once(':')?.1.split_once(':')?;
            let (root, file) = match controllers {
                "" => (root.to_owned(), "memory.max"),
                _ if controllers.split(',').any(|it| it == "memory") => {
                    (root.join("memory"), "memory.limit_in_bytes")
                }
                _ => return None,
            };
            let files =
                Path::new(group.trim_start_matches('/')).ancestors().map(|group| root.join(group).join(file));
            files.filter_map(|file| fs::read_to_string(file).ok()?.trim().parse::<u64>().ok()).min()
        };
        groups.lines().filter_map(limit).min()
    }

    #[test]
    fn the_limit_of_a_control_group_or_of_its_parent_counts_in_either_version() {
        let root = tempfile::tempdir().unwrap();
        for (file, limit) in [
            ("a/b/memory.max", "max\n"),
            ("a/memory.max", "700\n"),
            ("memory/memory.limit_in_bytes", "900\n"),
        ] {
            let file = root.path().join(file);
            fs::create_dir_all(file.parent().unwrap()).unwrap();
            fs::write(file, limit).unwrap();
        }
        let limit = |groups| control_group_limit(root.path(), groups);
        assert_eq!(
            [limit("0::/a/b\n"), limit("5:cpu:/a\n4:memory:/docker/x\n"), limit("0::/\n")],
            [Some(700), Some(900), None]
        );
    }
}

#[cfg(any(not(target_os = "linux"), leasehold_portable))]
mod path {
    use std::io;
    use std::pin::Pin;
    use std::time::Duration;

    use sysinfo::{MemoryRefreshKind, Pid, ProcessRefreshKind, ProcessesToUpdate, System};
    use tokio::net::TcpStream;
    use tokio_io_timeout::TimeoutWriter;

    /// The system's own limits on retransmissions and keep-alive probes apply.
    pub(crate) fn limit_unacknowledged(_: &TcpStream, _: Duration) -> io::Result<()> {
        Ok(())
    }

    pub(crate) fn limit_writes(
        connection: TcpStream,
        timeout: Duration,
    ) -> Pin<Box<TimeoutWriter<TcpStream>>> {
        let mut limited = TimeoutWriter::new(connection);
        limited.set_timeout(Some(timeout));
        Box::pin(limited)
    }

    pub(crate) fn memory_limit() -> Option<u64> {
        let mut system = System::new().ok()?;
        system.refresh_memory_specifics(MemoryRefreshKind::nothing().with_ram());
        Some(system.total_memory()).filter(|&bytes| bytes > 0)
    }

    /// The memory that a process occupies.
    pub fn resident_bytes(process: u32) -> Option<u64> {
        let (mut system, process) = (System::new().ok()?, Pid::from_u32(process));
        let memory = ProcessRefreshKind::nothing().without_tasks().with_memory();
        system.refresh_processes_specifics(ProcessesToUpdate::Some(&[process]), false, memory);
        Some(system.process(process)?.memory())
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::net::{TcpListener, TcpStream};

    use super::*;

    #[test]
    fn this_process_occupies_a_part_of_the_machines_memory() {
        assert!((1 << 20..memory_limit().unwrap()).contains(&resident_bytes(std::process::id()).unwrap()));
    }

    #[tokio::test]
    async fn writes_to_a_client_that_never_reads_end() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let _client = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
        let mut connection = limit_writes(listener.accept().await.unwrap().0, Duration::from_millis(200));
        let writes = async { tokio::io::copy(&mut tokio::io::repeat(0), &mut connection).await };
        let ended = tokio::time::timeout(Duration::from_secs(60), writes).await.expect("the write ends");
        assert_eq!(ended.unwrap_err().kind(), io::ErrorKind::TimedOut);
    }
}
