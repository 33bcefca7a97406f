//! Ctrl-C, SIGTERM and SIGHUP. The first asks a command to stop, and the second ends it, because stopping may wait for a disk that hangs.

use std::time::{Duration, Instant};

use model::exit::{Exit, Failure};

/// Signals within this time count as one: `timeout` and a closing terminal each send two, and the checkpoint is still wanted then.
const ONE_SIGNAL: Duration = Duration::from_secs(1);

pub(crate) fn on_interrupt(stop: impl Fn() + Send + 'static) -> Result<(), Failure> {
    let mut first = None;
    ctrlc::set_handler(move || {
        if first.get_or_insert_with(Instant::now).elapsed() > ONE_SIGNAL {
            std::process::exit(Exit::Interrupted as i32);
        }
        stop();
    })
    .map_err(|error| Failure::new(Exit::Runtime, format!("cannot handle Ctrl-C: {error}")))
}

/// Blocks SIGHUP if the parent had it ignored, because [`on_interrupt`] would undo that. Call it before any thread is started.
#[cfg(target_os = "linux")]
pub(crate) fn respect_nohup() {
    use nix::sys::signal::{SigSet, Signal};

    // Without unsafe code, this file is the only way to ask.
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let ignored =
        status.lines().find_map(|line| u128::from_str_radix(line.strip_prefix("SigIgn:")?.trim(), 16).ok());
    if ignored.is_some_and(|signals| signals & (1 << (Signal::SIGHUP as u32 - 1)) != 0) {
        // It fails only for an invalid set.
        _ = SigSet::from(Signal::SIGHUP).thread_block();
    }
}
