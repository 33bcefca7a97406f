//! What Linux knows of a server's process.

use std::fs;
use std::path::PathBuf;
use std::time::Duration;

/// The number after `name` in a file of `/proc/PID`; 0 if the process is gone.
fn field(process: u32, file: &str, name: &str) -> f64 {
    let text = fs::read_to_string(format!("/proc/{process}/{file}")).unwrap_or_default();
    let number = |line: &str| line.strip_prefix(name)?.split_whitespace().next()?.parse().ok();
    text.lines().find_map(number).unwrap_or(0.0)
}

pub(super) fn peak_bytes(process: u32) -> f64 {
    field(process, "status", "VmHWM:") * 1024.0
}

/// The bytes that it has sent to the disk.
pub(super) fn written_bytes(process: u32) -> f64 {
    field(process, "io", "write_bytes:")
}

/// The thread that runs a server's protocol.
pub(super) struct ProtocolThread(PathBuf);

impl ProtocolThread {
    /// None until the server has started it.
    pub(super) fn of(process: u32) -> Option<Self> {
        let mut threads = fs::read_dir(format!("/proc/{process}/task")).ok()?.flatten().map(|it| it.path());
        let is_it = |thread: &PathBuf| {
            fs::read_to_string(thread.join("comm")).is_ok_and(|it| it.starts_with("server "))
        };
        threads.find(is_it).map(Self)
    }

    /// Unlike a pause, this hardly depends on the machine's load.
    pub(super) fn processor_time(&self) -> Option<Duration> {
        let times = fs::read_to_string(self.0.join("schedstat")).ok()?;
        times.split_whitespace().next()?.parse().ok().map(Duration::from_nanos)
    }
}
