//! The part of the oracle that knows which records each start really had, and of which cluster each server is. It calls no handler.
//!
//! It does not demand what no server can know:
//! - A copy of a disk that was started as often as the original shows only in its report.
//! - A server whose disk has no lineage, or only that of a backup which a leftover server shares, believes that server.

use std::collections::BTreeSet;

use litemap::LiteMap;
use spec::{Incarnation, ServerId, ServerSet};

use super::disk::Disk;
use super::oracle::Oracle;
use super::packet::Sender;
use crate::integrity::world::Place;

pub(super) const OUTGROWN_HALTS: &str =
    "a rolled-back server halts although its log has outgrown the lost one";
pub(super) const LEFTOVER_IGNORED: &str = "a leftover server reaches one that has a lineage";

#[derive(Clone, Copy)]
pub(super) enum Halt {
    Fenced,
    Foreign,
}

#[derive(Default)]
pub(super) struct Provenance {
    /// How many records all disks have had. Each record gets the next number as its serial.
    serials: u64,
    /// By server and start: the serials in its log, and how many of those it began with.
    logs: LiteMap<(ServerId, u64), (Sender, Vec<u64>, usize)>,
    /// By running peer, server and disk: the serials of the records that the peer was told of.
    told: LiteMap<(ServerId, ServerId, Incarnation), BTreeSet<u64>>,
    /// Who has taken a packet of whom.
    pub(super) heard: BTreeSet<(ServerId, ServerId)>,
    pub(super) rolled_back: ServerSet,
    pub(super) left_over: ServerSet,
    /// The leftover servers that stop at each start: as foreign, or because their database is refused.
    pub(super) stopped_for_good: ServerSet,
}

impl Provenance {
    pub(super) fn on_start(&mut self, start: Sender, disk: &mut Disk) {
        self.told.retain(|&(peer, ..), _| peer != start.server);
        self.on_synced(start, disk);
    }

    pub(super) fn on_synced(&mut self, start: Sender, disk: &mut Disk) {
        self.number(disk);
        let log =
            self.logs.entry((start.server, start.start)).or_insert((start, Vec::new(), disk.records.len()));
        log.1.clone_from(&disk.serials);
    }

    /// Gives a disk's new records their serials.
    pub(super) fn number(&mut self, disk: &mut Disk) {
        disk.serials.resize_with(disk.records.len(), || {
            self.serials += 1;
            self.serials
        });
    }

    /// Whether a start lacks a record that a peer was told of.
    pub(super) fn lacks(&self, start: Sender, peer: ServerId) -> bool {
        let (told, log) = (
            self.told.get(&(peer, start.server, start.incarnation)),
            &self.logs[&(start.server, start.start)].1,
        );
        self.rolled_back.contains(start.server)
            && told.is_some_and(|told| told.iter().any(|it| log.binary_search(it).is_err()))
    }

    /// A peer accepts a start's word that its first so many records are durable.
    pub(super) fn on_told(&mut self, peer: ServerId, start: Sender, records: u64, oracle: &mut Oracle) {
        self.judge(peer, start, oracle);
        let log = &self.logs[&(start.server, start.start)].1;
        let last = usize::try_from(records).ok().and_then(|records| log[..records].last());
        self.told.entry((peer, start.server, start.incarnation)).or_default().extend(last);
    }

    pub(super) fn on_heard(&mut self, peer: ServerId, start: Sender, oracle: &mut Oracle) {
        self.heard.insert((peer, start.server));
        let looks = |sender: Sender| (sender.server, sender.incarnation, sender.boots);
        if self.rolled_back.contains(start.server)
            && self.logs.values().filter(|it| looks(it.0) == looks(start)).count() == 1
        {
            self.judge(peer, start, oracle);
        }
    }

    fn judge(&self, peer: ServerId, start: Sender, oracle: &mut Oracle) {
        if self.lacks(start, peer) {
            oracle.tell(
                Place::Arrow { from: start.server.0, to: peer.0 },
                format!("server {peer} accepts server {}", start.server),
            );
            oracle.fail_always("a peer accepts a start that lacks a record which that peer was told of");
        }
    }

    pub(super) fn on_halt(&mut self, start: Sender, halt: Halt, oracle: &mut Oracle) {
        let server = start.server;
        match halt {
            Halt::Fenced => {
                oracle.tell(Place::Fault(server.0), format!("server {server} halts as rolled back"));
                if !self.rolled_back.contains(server) {
                    oracle.fail_always("a server that has lost nothing is told to stop");
                }
                let mut earlier =
                    self.logs.values().filter(|it| it.0.server == server && it.0.start < start.start);
                let began = self.logs[&(server, start.start)].2;
                oracle.reached.extend(
                    earlier
                        .all(|it| it.0.boots < start.boots && it.1.len() <= began)
                        .then_some(OUTGROWN_HALTS),
                );
            }
            Halt::Foreign if self.left_over.contains(server) => self.stopped_for_good.insert(server),
            Halt::Foreign => {
                oracle.tell(Place::Fault(server.0), format!("server {server} stops as foreign"));
                oracle.fail("a server takes its own cluster for another");
            }
        }
    }
}
