//! What the test bed does differently on Linux and on macOS: to find a process' CPU time.

use std::time::Duration;

/// User plus system time of a process, given its PID or `self`; `None` if it does not exist.
#[must_use]
pub fn processor_time(process: &str) -> Option<Duration> {
    path::processor_time(process)
}

#[cfg(all(target_os = "linux", not(leasehold_portable)))]
mod path {
    use std::fs;
    use std::time::Duration;

    pub(super) fn processor_time(process: &str) -> Option<Duration> {
        parse(&fs::read_to_string(format!("/proc/{process}/stat")).ok()?)
    }

    /// From a line of `/proc/PID/stat`: fields 14 and 15, counted after the name in parentheses, which may hold anything.
    fn parse(stat: &str) -> Option<Duration> {
        const USER_TIME: usize = 11; // the first field after the name is field 3
        let (_, fields) = stat.rsplit_once(") ")?;
        let mut times = fields.split(' ').skip(USER_TIME).map(str::parse::<u64>);
        let ticks = times.next()?.ok()? + times.next()?.ok()?;
        let per_second = rustix::param::clock_ticks_per_second().max(1);
        Some(Duration::from_millis(ticks * 1000 / per_second))
    }

    #[test]
    fn the_times_are_found_whatever_the_name_of_the_process() {
        let per_second = rustix::param::clock_ticks_per_second();
        let stat = format!("7 (a) b (c) S 1 2 3 4 5 6 7 8 9 10 {per_second} {} 0 0", 2 * per_second);
        assert_eq!(parse(&stat), Some(Duration::from_secs(3)));
        assert_eq!(parse("7 (cut"), None);
    }
}

#[cfg(any(not(target_os = "linux"), leasehold_portable))]
mod path {
    use std::time::Duration;

    use sysinfo::{Pid, ProcessRefreshKind, ProcessesToUpdate, System};

    pub(super) fn processor_time(process: &str) -> Option<Duration> {
        let process =
            Pid::from_u32(if process == "self" { std::process::id() } else { process.parse().ok()? });
        let (mut system, time) =
            (System::new().ok()?, ProcessRefreshKind::nothing().without_tasks().with_cpu());
        system.refresh_processes_specifics(ProcessesToUpdate::Some(&[process]), false, time);
        Some(Duration::from_millis(system.process(process)?.accumulated_cpu_time()))
    }
}

#[test]
fn the_time_of_a_busy_process_grows_and_a_missing_one_has_none() {
    let before = processor_time("self").unwrap();
    assert!((0..1_000_000).any(|_| processor_time("self").unwrap() > before));
    assert_eq!(processor_time(&i32::MAX.to_string()), None);
}
