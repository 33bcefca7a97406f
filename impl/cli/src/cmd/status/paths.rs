//! Asks the servers who hears whom, and shows it.

use std::thread;
use std::time::{Duration, Instant};

use leasehold_engine::support::clock::{to_duration, to_millis};
use leasehold_engine::wire::client_message::GROUP;
use leasehold_engine::wire::paths::{Path, Paths};
use leasehold_engine::wire::status::CATCHING_UP_AFTER;
use leasehold_node::exit::Failure;
use leasehold_store::client::Destination;
use leasehold_store::client::poll::poll_paths;
use spec::ServerSet;

use super::group::POLL_EVERY;

pub(super) const HEADER: [&str; 3] = ["PATH", "ROUND TRIP", "LOSS"];

/// Asks again while a path among these servers seems broken: one that has just started has had no heartbeat yet.
pub(super) fn confirmed(
    mut paths: Paths,
    among: ServerSet,
    up: &Destination,
    timeout: Duration,
) -> Result<Paths, Failure> {
    let begun = Instant::now();
    while paths.broken(among).next().is_some() && begun.elapsed() < to_duration(CATCHING_UP_AFTER) {
        thread::sleep(POLL_EVERY);
        let later = poll_paths(up, GROUP, timeout).map_err(Failure::runtime)?.paths;
        for path in &mut paths.incoming {
            *path = later
                .incoming
                .iter()
                .copied()
                .find(|it| (it.from, it.to) == (path.from, path.to))
                .unwrap_or(*path);
        }
    }
    Ok(paths)
}

pub(super) fn row(path: &Path) -> [String; 3] {
    [
        format!("{} to {}", path.from, path.to),
        path.round_trip.filter(|_| path.is_heard).map_or("-".into(), |it| format!("{:.1} ms", to_millis(it))),
        if path.is_heard { format!("{} %", path.loss_percent) } else { "nothing arrives".into() },
    ]
}
