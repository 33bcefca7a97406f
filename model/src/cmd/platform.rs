//! What the commands do differently on Linux, on macOS and on Windows: to respect `nohup`.

/// Blocks SIGHUP if the parent had it ignored, because a handler for Ctrl-C would undo that. Call it before any thread is started.
pub(crate) fn respect_nohup() {
    #[cfg(unix)]
    if ignores_hangup() {
        // It fails only for an invalid set.
        _ = nix::sys::signal::SigSet::from(nix::sys::signal::SIGHUP).thread_block();
    }
}

/// Whether the parent had SIGHUP ignored. To ask with `sigaction` would take unsafe code.
#[cfg(all(target_os = "linux", not(leasehold_portable)))]
fn ignores_hangup() -> bool {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let ignored =
        status.lines().find_map(|line| u128::from_str_radix(line.strip_prefix("SigIgn:")?.trim(), 16).ok());
    ignored.is_some_and(|signals| signals & (1 << (nix::libc::SIGHUP - 1)) != 0)
}

/// A child inherits that a signal is ignored, and then survives it.
#[cfg(all(unix, any(not(target_os = "linux"), leasehold_portable)))]
fn ignores_hangup() -> bool {
    let child = std::process::Command::new("/bin/sh").args(["-c", "kill -s HUP $$"]).output();
    child.is_ok_and(|child| child.status.success())
}
