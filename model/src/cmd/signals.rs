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
