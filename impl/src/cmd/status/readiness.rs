//! Finds the voters, of any group, that could not yet stand in for a server that is stopped.

use std::thread;
use std::time::{Duration, Instant};

use leasehold::client::{Destination, poll_group};
use leasehold::clock::to_duration;
use leasehold::exit::Failure;
use leasehold::spec::{ServerId, ServerSet, Slot};
use leasehold::status::{CATCHING_UP_AFTER, Status};
use leasehold::wire::GROUP;

/// The pause between two polls of a group in which a voter is behind.
const POLL_EVERY: Duration = Duration::from_millis(20);

/// The voters of all groups that are silent, do not vote or are catching up. `first` holds fresh statuses in the first group.
pub(super) fn unready(
    destination: &Destination,
    first: &[Status],
    timeout: Duration,
) -> Result<ServerSet, Failure> {
    let answered: ServerSet = first.iter().map(|status| ServerId(status.server)).collect();
    let in_group = |group| {
        let poll = || {
            let heard = poll_group(destination, group, timeout).map_err(Failure::runtime)?;
            Ok(heard.into_iter().filter_map(|(_, status)| status).collect())
        };
        let statuses = if group == GROUP { first.to_vec() } else { poll()? };
        behind(&statuses, answered, to_duration(CATCHING_UP_AFTER), poll)
    };
    let groups = first.iter().map(|status| status.groups).max().unwrap_or(0);
    // At once, because each poll may wait for servers that are down.
    thread::scope(|scope| {
        let polls: Vec<_> = (0..groups).map(|group| scope.spawn(move || in_group(group))).collect();
        let mut found = polls.into_iter().map(|poll| poll.join().expect("a poll does not panic"));
        found.try_fold(ServerSet::EMPTY, |all, unready| Ok(all.union(unready?)))
    })
}

/// The voters of a group that do not, within `patience`, apply what `statuses` show to be chosen. Under load every follower is
/// behind at any one moment, so a single poll cannot tell. Only the servers that have `answered` are waited for.
fn behind(
    statuses: &[Status],
    answered: ServerSet,
    patience: Duration,
    mut poll: impl FnMut() -> Result<Vec<Status>, Failure>,
) -> Result<ServerSet, Failure> {
    let Some(latest) = statuses.iter().max_by_key(|status| status.epoch) else { return Ok(ServerSet::EMPTY) };
    let chosen = statuses.iter().map(|status| status.committed).max().unwrap_or(Slot::NONE);
    let ready = |statuses: &[Status]| -> ServerSet {
        let ready = statuses.iter().filter(|status| status.votes() && status.applied >= chosen);
        ready.map(|status| ServerId(status.server)).collect()
    };
    let (mut behind, begun, mut is_over) =
        (latest.membership.voters.without(ready(statuses)), Instant::now(), false);
    while !is_over && !behind.intersection(answered).is_empty() {
        thread::sleep(POLL_EVERY);
        is_over = begun.elapsed() >= patience;
        behind = behind.without(ready(&poll()?));
    }
    Ok(behind)
}

#[cfg(test)]
mod tests {
    use leasehold_engine::telemetry::sample::status;

    use super::*;

    #[test]
    fn a_follower_that_trails_a_busy_leader_is_ready_and_one_that_stays_behind_is_not() {
        let at = |server, slot| Status { server, committed: Slot(slot), applied: Slot(slot), ..status() };
        let all = (0..3).map(ServerId).collect();
        let later = || Ok(vec![at(0, 19_000), at(1, 15_000), at(2, 8_999)]);
        let behind = behind(&[at(0, 9_000), at(1, 5_000), at(2, 5_000)], all, Duration::ZERO, later);
        assert_eq!(behind.unwrap(), [ServerId(2)].into_iter().collect());
    }
}
