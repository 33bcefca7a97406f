//! The paths between all servers, as far as this one measures them or is told.

use std::collections::BTreeMap;

use spec::internal::timeouts::Link;
use spec::{Config, LocalTime, ServerId, ServerSet, Span};

use super::timeliness::{Round, Timeliness};
use crate::server::protocol::delays::HEARD_WITHIN;
use crate::telemetry::SILENT_AFTER;
use crate::wire::paths::Paths;
use crate::wire::peer_message::SyncTimes;

/// A path counts as broken after so many heartbeats. Until then, this server may just be the last to notice a stop or a start.
const BROKEN_HEARTBEATS: u32 = 4;

#[derive(Debug, Default)]
pub(crate) struct Mesh {
    told: BTreeMap<ServerId, (Paths, LocalTime)>,
    /// As of the latest heartbeat.
    all: Paths,
    /// For how many heartbeats each path has been broken.
    broken: BTreeMap<(ServerId, ServerId), u32>,
    timeliness: Timeliness,
}

impl Mesh {
    pub(crate) fn on_told(&mut self, by: ServerId, paths: Paths, now: LocalTime) {
        self.told.insert(by, (paths, now));
    }

    pub(crate) fn on_heartbeat(&mut self, me: ServerId, own: &Paths, now: LocalTime) {
        self.told.retain(|_, (_, at)| now - *at < SILENT_AFTER);
        self.all = Paths::of_all(self.told.values().map(|(paths, _)| paths).chain([own]));
        let up = own.incoming.iter().filter(|path| path.is_heard).map(|path| path.from).chain([me]).collect();
        let broken = self.all.broken(up).map(|path| (path.from, path.to));
        self.broken =
            broken.map(|ends| (ends, self.broken.get(&ends).map_or(1, |it| it.saturating_add(1)))).collect();
    }

    pub(crate) fn all(&self) -> &Paths {
        &self.all
    }

    /// The paths that work and are measured.
    pub(crate) fn links(&self) -> Vec<Link> {
        let heard = self.all.incoming.iter().filter(|it| it.is_heard);
        heard.filter_map(|path| Some((path.to, path.from, path.round_trip?))).collect()
    }

    /// The sender and the receiver of each broken path.
    pub(crate) fn broken(&self) -> impl Iterator<Item = (ServerId, ServerId)> {
        self.broken.iter().filter(|(_, heartbeats)| **heartbeats >= BROKEN_HEARTBEATS).map(|(&ends, _)| ends)
    }

    /// An alarm, if the timers are too short for this disk and the path to one of the `voters`. Called at each heartbeat.
    pub(crate) fn check_timers(
        &mut self,
        config: &Config,
        voters: ServerSet,
        disk: SyncTimes,
    ) -> Option<String> {
        let own = self.all.incoming.iter().filter(|path| {
            path.to == config.me && path.is_heard && voters.contains(path.from) && voters.contains(path.to)
        });
        let farthest = own.filter_map(|path| Some((path.round_trip?, path.from))).max();
        // The last sync of an idle disk says nothing about its next.
        let sync = if disk.idle_for < HEARD_WITHIN { disk.sync } else { Span::ZERO };
        self.timeliness.check(config, farthest.map(|(round_trip, peer)| Round { peer, round_trip, sync }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::support::clock::millis;
    use crate::wire::paths::Path;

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
    fn the_alarm_about_timers_counts_the_round_trip_and_the_syncs_of_a_busy_disk() {
        let alarms = |(round_trip, sync, idle_for)| {
            let (mut mesh, config) = (Mesh::default(), Config::new(ServerId(0), 3, millis(250)));
            mesh.on_heartbeat(ServerId(0), &paths(0, [(1, true), (2, true)], round_trip), LocalTime(0));
            let disk = SyncTimes { sync: millis(sync), idle_for: millis(idle_for) };
            (0..100).filter_map(|_| mesh.check_timers(&config, config.founders().voters, disk)).count()
        };
        assert_eq!([(1, 1, 0), (200, 1, 0), (1, 100, 0), (1, 100, 5_000)].map(alarms), [0, 1, 1, 0]);
    }
}
