//! The processor time of servers, as Linux counts it.

use std::fs;
use std::time::Duration;

/// The time that all threads of these processes have run, in the kernel too. None if one is gone, and on other systems.
pub(super) fn time_of(processes: &[u32]) -> Option<Duration> {
    // proc_pid_stat(5): `utime` and `stime`, counted from the end of the name, which may have spaces.
    const BEFORE_TIMES: usize = 11;
    let ticks = |process| {
        let stat = fs::read_to_string(format!("/proc/{process}/stat")).ok()?;
        let times = stat.rsplit_once(')')?.1.split_whitespace().skip(BEFORE_TIMES).take(2);
        times.map(|it| it.parse::<u64>().ok()).sum::<Option<u64>>()
    };
    let ticks = processes.iter().map(ticks).sum::<Option<u64>>()?;
    Some(Duration::from_millis(ticks * 1000 / rustix::param::clock_ticks_per_second()))
}
