//! The part of the oracle that knows which records each start really had, and of which cluster each server is. It calls no handler.
//!
//! It does not demand what no server can know:
//! - A copy of a disk that was started as often as the original shows only in its report.
//! - A server without values believes a leftover server, unless it hears a majority of new ones. So does a recovered server.
//! - A server with values doubts a lineage that only a dead server could confirm, unless its partner among three servers has it.
//! - A restored server has no values if a snapshot covers all its slots, and those have changed nothing.

use std::collections::BTreeSet;

use litemap::LiteMap;
use spec::{Incarnation, Record, ServerId, ServerSet};

use super::REPORT_EVERY;
use super::disk::{Disk, backup};
use super::oracle::Oracle;
use super::packet::Sender;

pub(super) const OUTGROWN_HALTS: &str =
    "a rolled-back server halts although its log has outgrown the lost one";
pub(super) const EMPTY_IGNORES: &str = "a leftover server reaches an empty one that hears a majority";
pub(super) const VOTER_IGNORES: &str = "a leftover server reaches one that has voted and has no lineage";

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
    /// When a running server was last greeted by a new one.
    greeted_at: LiteMap<(ServerId, ServerId), i64>,
    /// Who has taken a packet of whom.
    pub(super) heard: BTreeSet<(ServerId, ServerId)>,
    /// Starts that have voted, each with the start that proposed the value, while both disks had the same lineage or none.
    pub(super) partners: Vec<(Sender, Sender)>,
    pub(super) rolled_back: ServerSet,
    pub(super) left_over: ServerSet,
    pub(super) stopped_as_foreign: ServerSet,
}

impl Provenance {
    pub(super) fn on_start(&mut self, start: Sender, disk: &mut Disk) {
        self.told.retain(|&(peer, ..), _| peer != start.server);
        self.greeted_at.retain(|&(server, _), _| server != start.server);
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
        let looks = |it: Sender| (it.server, it.incarnation, it.boots);
        if self.rolled_back.contains(start.server)
            && self.logs.values().filter(|it| looks(it.0) == looks(start)).count() == 1
        {
            self.judge(peer, start, oracle);
        }
    }

    fn judge(&self, peer: ServerId, start: Sender, oracle: &mut Oracle) {
        if self.lacks(start, peer) {
            oracle.tell(format!("server {peer} accepts server {}", start.server));
            oracle.fail_always("a peer accepts a start that lacks a record which that peer was told of");
        }
    }

    pub(super) fn on_halt(&mut self, start: Sender, halt: Halt, oracle: &mut Oracle) {
        let server = start.server;
        match halt {
            Halt::Fenced => {
                oracle.tell(format!("server {server} halts as rolled back"));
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
            Halt::Foreign if self.left_over.contains(server) => self.stopped_as_foreign.insert(server),
            Halt::Foreign => {
                oracle.tell(format!("server {server} stops as foreign"));
                oracle.fail("a server takes its own cluster for another");
            }
        }
    }

    pub(super) fn on_greeted(&mut self, server: ServerId, by: ServerId, now: i64) {
        self.greeted_at.insert((server, by), now);
    }

    /// Whether a new server with that disk and so many `values` cannot know better, as a leftover server's packet reaches it.
    pub(super) fn is_exposed(
        &self,
        server: ServerId,
        disk: &Disk,
        values: usize,
        (servers, now): (u8, i64),
        oracle: &mut Oracle,
    ) -> bool {
        let heard = self
            .greeted_at
            .iter()
            .filter(|&(&(it, _), &at)| it == server && now - at <= REPORT_EVERY)
            .count();
        let is_exposed = disk.incarnation > 0 || values == 0 && heard < usize::from(servers / 2);
        if !is_exposed && disk.lineage.is_none() {
            oracle.reached.insert(if values == 0 { EMPTY_IGNORES } else { VOTER_IGNORES });
        }
        is_exposed
    }
}

/// How many of a server's records add to its values or commit some, and are not covered by a snapshot of the backup's very state.
pub(super) fn values(disk: &Disk, unsynced: &[Record<u8>]) -> usize {
    let records = || disk.records.iter().chain(unsynced);
    let unchanged = records().filter_map(|record| match (record, disk.records.first()?) {
        (Record::Snapshot(it), Record::Snapshot(first)) if *first == backup() => {
            (it.sessions == first.sessions).then_some(it.slot)
        }
        _ => None,
    });
    let unchanged = unchanged.max().unwrap_or_default();
    let is_value = |record: &&Record<u8>| match record {
        Record::Vote { slot, .. } | Record::Learnt { slot, .. } | Record::Committed(slot) => {
            *slot > unchanged
        }
        Record::Snapshot(it) => it.slot > unchanged,
        _ => false,
    };
    records().filter(is_value).count()
}
