//! The paths between all servers, as far as this one measures them or is told.

use std::collections::BTreeMap;

use spec::{Config, LocalTime, ServerId, ServerSet, Span};

use crate::clock::{NANOS_PER_MILLI, to_millis};
use crate::telemetry::SILENT_AFTER;
use crate::telemetry::paths::Paths;

/// A path counts as broken after so many heartbeats. Until then, this server may just be the last to notice a stop or a start.
const BROKEN_HEARTBEATS: u32 = 4;
/// A lease is renewed after a third of its term. It outlasts one lost renewal only if a round trip takes less than another third.
const ROUND_TRIPS_MIN: i64 = 3;
const ROUND_TRIPS_ADVISED: i64 = 4;
/// The round trip must be too long at so many heartbeats in a row.
const SLOW_HEARTBEATS: u32 = 12;

#[derive(Debug, Default)]
pub(super) struct Mesh {
    told: BTreeMap<ServerId, (Paths, LocalTime)>,
    /// As of the latest heartbeat.
    all: Paths,
    /// For how many heartbeats each path has been broken.
    broken: BTreeMap<(ServerId, ServerId), u32>,
    slow_heartbeats: u32,
    /// The term that was last advised.
    advised: Span,
}

impl Mesh {
    pub(super) fn on_told(&mut self, by: ServerId, paths: Paths, now: LocalTime) {
        self.told.insert(by, (paths, now));
    }

    pub(super) fn on_heartbeat(&mut self, me: ServerId, own: &Paths, now: LocalTime) {
        self.told.retain(|_, (_, at)| now - *at < SILENT_AFTER);
        self.all = Paths::of_all(self.told.values().map(|(paths, _)| paths).chain([own]));
        let up = own.incoming.iter().filter(|path| path.is_heard).map(|path| path.from).chain([me]).collect();
        let broken = self.all.broken(up).map(|path| (path.from, path.to));
        self.broken =
            broken.map(|ends| (ends, self.broken.get(&ends).map_or(1, |it| it.saturating_add(1)))).collect();
    }

    pub(super) fn all(&self) -> &Paths {
        &self.all
    }

    /// The sender and the receiver of each broken path.
    pub(super) fn broken(&self) -> impl Iterator<Item = (ServerId, ServerId)> {
        self.broken.iter().filter(|(_, heartbeats)| **heartbeats >= BROKEN_HEARTBEATS).map(|(&ends, _)| ends)
    }

    /// An alarm, if the timers are too short for the path to one of the `voters`. Called at each heartbeat.
    pub(super) fn check_timers(&mut self, config: &Config, voters: ServerSet) -> Option<String> {
        let own = self.all.incoming.iter().filter(|it| {
            it.to == config.me && it.is_heard && voters.contains(it.from) && voters.contains(it.to)
        });
        let farthest = own.filter_map(|path| Some((path.round_trip?, path.from))).max();
        let too_far = farthest
            .filter(|(took, _)| took.times(ROUND_TRIPS_MIN) > config.election_timeout.max(self.advised));
        self.slow_heartbeats = too_far.map_or(0, |_| self.slow_heartbeats + 1);
        let (took, peer) = too_far.filter(|_| self.slow_heartbeats >= SLOW_HEARTBEATS)?;
        self.advised = took.times(ROUND_TRIPS_ADVISED);
        let (setting, value) = if config.lease_term > Span::ZERO {
            ("lease_ms", self.advised.0)
        } else {
            ("renew_ms", self.advised.0 / 3)
        };
        Some(format!(
            "a round trip to server {peer} takes {:.0} ms, so one lost datagram can cost a leader its lease or its place. Set `{setting} = {}` on all servers",
            to_millis(took),
            (value / NANOS_PER_MILLI).unsigned_abs().next_multiple_of(50)
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::clock::millis;
    use crate::telemetry::paths::Path;

    fn paths(to: u8, from: [(u8, bool); 2], ms: i64) -> Paths {
        let path = |(from, is_heard)| Path {
            from: ServerId(from),
            to: ServerId(to),
            is_heard,
            round_trip: Some(millis(ms)),
            loss_percent: 0,
        };
        Paths { incoming: from.map(path).into(), transfers: Vec::new() }
    }

    #[test]
    fn a_path_between_two_others_is_broken_only_while_both_are_up() {
        let mut mesh = Mesh::default();
        let broken = [true, true, true, true, false].map(|is_up| {
            mesh.on_told(ServerId(1), paths(1, [(0, true), (2, false)], 1), LocalTime(0));
            mesh.on_heartbeat(ServerId(0), &paths(0, [(1, true), (2, is_up)], 1), LocalTime(0));
            mesh.broken().next()
        });
        assert_eq!(broken, [None, None, None, Some((ServerId(2), ServerId(1))), None]);
    }

    #[test]
    fn a_short_lease_is_told_once_with_a_value_that_is_then_accepted() {
        let alarms = |config: Config| {
            let mut mesh = Mesh::default();
            mesh.on_heartbeat(ServerId(0), &paths(0, [(1, true), (2, true)], 200), LocalTime(0));
            (0..100).filter_map(|_| mesh.check_timers(&config, config.founders().voters)).collect::<Vec<_>>()
        };
        let of = |ms| Config::new(ServerId(0), 3, millis(ms));
        assert!(matches!(&alarms(of(250))[..], [it] if it.contains("`lease_ms = 800`")));
        assert!(
            matches!(&alarms(Config { lease_term: Span::ZERO, ..of(250) })[..], [it] if it.contains("`renew_ms = 300`"))
        );
        assert!(alarms(of(800)).is_empty());
    }
}
