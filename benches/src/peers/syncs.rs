//! Whether servers sync what they acknowledge: `strace` counts the system calls that make files durable.

use std::collections::HashMap;
use std::fs;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::thread;
use std::time::Duration;

use leasehold_node::exit::Failure;
use rustix::fs::OFlags;
use rustix::process::{Pid, Signal, kill_process};
use tempfile::NamedTempFile;

/// The calls that always sync.
const CALLS: &str = "fsync,fdatasync,sync_file_range,msync,syncfs";
/// The call that syncs if its file was opened that way, as Leasehold's log is.
const WRITE: &str = "pwrite64";
/// How long `strace` may take to attach to all threads.
const ATTACHED_AFTER: Duration = Duration::from_millis(300);

/// A `strace` process that counts syncs. Killed on drop.
pub(super) struct Counter {
    strace: Child,
    trace: NamedTempFile,
}

impl Counter {
    /// Starts counting the syncs of these processes and all their threads.
    pub(super) fn attach(processes: &[u32], within: &Path) -> Result<Self, Failure> {
        let trace = NamedTempFile::new_in(within).map_err(|error| failed(&error))?;
        let mut command = Command::new("strace");
        let traced = format!("{CALLS},{WRITE}");
        command.args([
            "--follow-forks",
            "--string-limit=0",
            "--quiet=attach",
            "--trace",
            &traced,
            "--output",
        ]);
        command.arg(trace.path());
        for process in processes {
            command.arg(format!("--attach={process}"));
        }
        let strace = command.stdin(Stdio::null()).spawn().map_err(|error| failed(&error))?;
        thread::sleep(ATTACHED_AFTER);
        Ok(Self { strace, trace })
    }

    /// Stops `strace` and returns the number of syncs. The processes must still run.
    pub(super) fn stop(mut self) -> Result<u64, Failure> {
        let id = i32::try_from(self.strace.id()).ok().and_then(Pid::from_raw);
        let id = id.ok_or_else(|| failed(&"it has no number"))?;
        kill_process(id, Signal::INT).map_err(|error| failed(&error))?;
        self.strace.wait().map_err(|error| failed(&error))?;
        fs::read_to_string(self.trace.path()).map(|text| calls(&text)).map_err(|error| failed(&error))
    }
}

impl Drop for Counter {
    fn drop(&mut self) {
        // Fails harmlessly if the process has already exited.
        let _ = self.strace.kill();
        let _ = self.strace.wait();
    }
}

fn failed(error: &dyn std::fmt::Display) -> Failure {
    Failure::runtime(format!("`strace`, which counts syncs, cannot be used here: {error}"))
}

/// Counts the syncs among lines like `THREAD CALL(DESCRIPTOR, …`.
fn calls(trace: &str) -> u64 {
    let mut known = HashMap::new();
    let syncs = trace.lines().filter_map(|line| {
        let (thread, rest) = line.split_once(' ')?;
        let (call, arguments) = rest.trim_start().split_once('(')?;
        if call != WRITE {
            return Some(CALLS.split(',').any(|sync| sync == call));
        }
        let (descriptor, _) = arguments.split_once(',')?;
        *known.entry((thread, descriptor)).or_insert_with(|| syncs_each_write(thread, descriptor))
    });
    syncs.map(u64::from).sum()
}

/// None if the file has been closed, so that nothing shows its writes to be durable.
fn syncs_each_write(thread: &str, descriptor: &str) -> Option<bool> {
    let info = fs::read_to_string(format!("/proc/{thread}/fdinfo/{descriptor}")).ok()?;
    let flags = info.lines().find_map(|line| line.strip_prefix("flags:"))?;
    // `O_DSYNC` is one of the two bits of `O_SYNC`.
    Some(u32::from_str_radix(flags.trim(), 8).ok()? & OFlags::SYNC.bits() != 0)
}

#[cfg(test)]
#[cfg(target_os = "linux")]
mod tests {
    use std::os::fd::AsRawFd;

    use rustix::fs::{Mode, open};

    use super::*;

    #[test]
    fn a_sync_counts_once_and_a_write_only_if_its_file_syncs() {
        let trace = "\
71    fdatasync(5 <unfinished ...>
72    fsync(6)                          = 0
71    <... fdatasync resumed>)          = 0
72    +++ exited with 0 +++
";
        assert_eq!((calls(trace), calls("")), (2, 0));
        let file = NamedTempFile::new().unwrap();
        for (flags, syncs) in [(OFlags::empty(), 0), (OFlags::DSYNC, 1)] {
            let file = open(file.path(), OFlags::WRONLY | flags, Mode::empty()).unwrap();
            let write =
                format!("{} pwrite64({}, \"\"..., 4096, 0) = 4096", std::process::id(), file.as_raw_fd());
            assert_eq!(calls(&write), syncs, "{flags:?}");
        }
    }
}
