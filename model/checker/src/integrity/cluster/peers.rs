//! What a server does to decide whom it hears. It reports facts to the handlers of fencing and lineage, and obeys them.

use spec::internal::fencing::{Expectation, Fence, Fenced, Generation, LogExtent, OwnLog, concerns};
use spec::internal::lineage::{Lineage, brings_history};
use spec::{LocalTime, Replica, ServerId, ServerSet, Slot};

use super::disk::Disk;
use super::packet::{Greeting, Packet, Sender};
use super::provenance::Halt;
use super::surroundings::Surroundings;
use super::{
    EXTENT_IGNORED, PARTNER_DOUBTED, REPORT_EVERY, SNAPSHOT_WITHOUT_LINEAGE, STARTS_FORGOTTEN, TERM,
};
use crate::integrity::world::Place;

/// As with the default lease.
const NANOSECONDS_PER_TICK: i64 = 250_000_000 / TERM;

pub(super) struct Peers {
    me: Sender,
    log: OwnLog,
    fences: Vec<Fence>,
    /// Those whose present start has greeted this one.
    greeted: ServerSet,
    lineage: Lineage,
    /// For [`PARTNER_DOUBTED`].
    has_voted: bool,
    report_at: i64,
    pub(super) halt: Option<Halt>,
}

impl Peers {
    pub(super) fn start(me: Sender, disk: &mut Disk, around: &mut Surroundings) -> Self {
        let records = disk.records.len() as u64;
        let extent = LogExtent { start: me.start, began: records, durable: records };
        if !around.variant.is(STARTS_FORGOTTEN) {
            disk.starts = disk.starts.with(extent);
        }
        around.provenance.on_start(me, disk);
        let peers = Self {
            me,
            log: OwnLog {
                generation: Generation::new(me.incarnation, me.boots),
                extent,
                starts: disk.starts.clone(),
            },
            fences: vec![Fence::default(); around.setting.servers.into()],
            greeted: ServerSet::EMPTY,
            lineage: Lineage::new(disk.lineage),
            has_voted: false,
            report_at: around.now + REPORT_EVERY,
            halt: None,
        };
        peers.greet_all(true, around);
        peers
    }

    fn greet(&self, to: ServerId, asks: bool, around: &mut Surroundings) {
        let report = self.fences[usize::from(to.0)].report(&self.log);
        around.send(
            self.me,
            to,
            Packet::Greeting(Box::new(Greeting { lineage: self.lineage.own(), report, asks })),
        );
    }

    fn greet_all(&self, asks: bool, around: &mut Surroundings) {
        around.others(self.me.server).iter().for_each(|to| self.greet(to, asks, around));
    }

    /// Stores the lineage, and reports when that is due. It comes before each sync.
    pub(super) fn tick(&mut self, replica: &Replica<u8>, disk: &mut Disk, around: &mut Surroundings) {
        self.store_lineage(replica, disk, around);
        if self.lineage.outvoted_by(replica.epoch().membership.voters).is_some() {
            self.halt = Some(Halt::Foreign);
        }
        if around.now >= self.report_at {
            (self.report_at, self.log.extent.durable) =
                (around.now + REPORT_EVERY, disk.records.len() as u64);
            around.provenance.on_synced(self.me, disk);
            self.greet_all(false, around);
        }
    }

    pub(super) fn store_lineage(
        &mut self,
        replica: &Replica<u8>,
        disk: &mut Disk,
        around: &mut Surroundings,
    ) {
        self.has_voted = replica.history().last() > Slot::NONE;
        self.lineage.on_log(replica.durable());
        if let Some(own) = self.lineage.own().filter(|&own| disk.lineage.replace(own) != Some(own)) {
            around.oracle.tell(
                Place::At(self.me.server.0),
                format!("server {} stores the lineage {own:x}", self.me.server),
            );
            self.greet_all(true, around);
        }
    }

    pub(super) fn with_claim(&self, packet: Packet) -> Packet {
        Packet::WithClaim(self.lineage.own(), Box::new(packet))
    }

    /// Takes the lineage that comes with a packet, if any.
    pub(super) fn take_claim(&mut self, peer: ServerId, packet: Packet) -> Packet {
        let Packet::WithClaim(claim, packet) = packet else { return packet };
        self.lineage.on_claim(peer, claim);
        *packet
    }

    /// Whether the rest of the server gets a packet.
    pub(super) fn admits(&mut self, from: Sender, packet: &Packet, around: &mut Surroundings) -> bool {
        let (peer, generation) = (from.server, Generation::new(from.incarnation, from.boots));
        if peer == self.me.server {
            return from.start == self.me.start;
        }
        if let Packet::Greeting(greeting) = packet {
            self.lineage.on_claim(peer, greeting.lineage);
            let is_doubted = self.has_voted && self.lineage.own().is_none() && greeting.lineage.is_some();
            if is_doubted && around.variant.is(PARTNER_DOUBTED) {
                self.greeted.remove(peer);
                return false;
            }
        }
        if self.halt.is_some() || self.lineage.is_apart(peer) {
            return false;
        }
        let fence = &mut self.fences[usize::from(peer.0)];
        if fence.is_new(generation) {
            self.greeted.remove(peer);
        }
        match (fence.hear(generation, LocalTime(around.now * NANOSECONDS_PER_TICK)), packet) {
            (Err(Some(fenced)), _) => around.send(self.me, peer, Packet::Fenced(fenced)),
            (Err(None), _) => {}
            (_, Packet::Greeting(greeting)) => self.on_greeting(from, greeting, around),
            (_, &Packet::Fenced(fenced)) => self.on_fenced(fenced),
            _ if !self.greeted.contains(peer) || fence.incarnation().is_none() => {
                self.greet(peer, true, around);
            }
            _ => {
                let is_history = match packet {
                    Packet::Protocol(message) => brings_history(message),
                    // A shared snapshot stands for the entries of a group's log, or for the offer of that group's snapshot.
                    Packet::Snapshot(_) => around.setting.is_merged,
                    _ => false,
                };
                if is_history && !around.variant.is(SNAPSHOT_WITHOUT_LINEAGE) {
                    self.lineage.on_history_from(peer);
                }
                around.provenance.on_heard(self.me.server, from, &mut around.oracle);
                return true;
            }
        }
        false
    }

    fn on_greeting(
        &mut self,
        from: Sender,
        &Greeting { report, asks, .. }: &Greeting,
        around: &mut Surroundings,
    ) {
        let fence = &mut self.fences[usize::from(from.server.0)];
        if !around.variant.is(EXTENT_IGNORED) {
            fence.on_report(report);
        }
        if fence.incarnation().is_some() {
            around.provenance.on_told(self.me.server, from, report.extent.durable, &mut around.oracle);
        }
        self.greeted.insert(from.server);
        match fence.on_expected(report.expected, &self.log) {
            Expectation::Lacks(_) => self.halt = Some(Halt::Fenced),
            Expectation::Met if !asks => {}
            Expectation::Met | Expectation::Confirm => self.greet(from.server, false, around),
        }
    }

    fn on_fenced(&mut self, fenced: Fenced) {
        if concerns(fenced, self.log.generation, self.log.extent) {
            self.halt = Some(Halt::Fenced);
        }
    }
}
