//! What all servers of a run share: its setting, the time, chance, the network and the oracle.

use std::fmt::{self, Display, Formatter};

use spec::{ServerId, ServerSet};

use super::TERM;
use super::machine::Image;
use super::oracle::Oracle;
use super::packet::{Packet, Sender};
use super::provenance::Provenance;
use crate::integrity::world::Variant;
use crate::support::random::Random;
use crate::support::shorten::Choices;

#[derive(Clone, Copy)]
pub(super) struct Setting {
    pub(super) servers: u8,
    pub(super) is_merged: bool,
    pub(super) has_database: bool,
    pub(super) has_origin: bool,
    /// None if the state machine takes no snapshots.
    pub(super) snapshot_slots: Option<u64>,
}

pub(super) struct Surroundings {
    pub(super) setting: Setting,
    pub(super) variant: Variant,
    pub(super) now: i64,
    pub(super) random: Random,
    /// The latest shared snapshot of the merged order, and who wrote it.
    pub(super) shared_snapshot: Option<(ServerId, Image)>,
    /// What each tick draws from.
    seed: u64,
    /// A fault has its time as its key, and an update the negative time.
    pub(super) choices: Choices,
    pub(super) oracle: Oracle,
    pub(super) provenance: Provenance,
    /// No client opens a session before this time.
    pub(super) sessions_from: i64,
    /// Whether datagrams are lost, and arrive late or twice.
    pub(super) is_lossy: bool,
    /// A server that hears nobody and is not heard, and until when.
    pub(super) cut: Option<(ServerId, i64)>,
    in_flight: Vec<(i64, (Sender, ServerId, Packet))>,
}

impl Surroundings {
    pub(super) fn new((seed, number): (u64, u64), variant: Variant, choices: Choices) -> Self {
        let mut random = Random::new(seed, number);
        let has_database = !random.one_in(3);
        let setting = Setting {
            servers: random.pick(&[3, 3, 3, 5]),
            is_merged: random.one_in(3),
            has_database,
            has_origin: has_database && random.one_in(2),
            snapshot_slots: random.pick(&[None, Some(3), Some(10), Some(1_000)]),
        };
        let (is_lossy, oracle) = (random.one_in(2), Oracle::default());
        Self {
            setting,
            variant,
            now: 0,
            shared_snapshot: None,
            seed: random.below(usize::MAX) as u64,
            choices,
            random,
            oracle,
            is_lossy,
            provenance: Provenance::default(),
            sessions_from: 0,
            cut: None,
            in_flight: Vec::new(),
        }
    }

    /// Makes the next tick's chances independent of the past. A run without one of its faults then keeps the others.
    pub(super) fn draw_anew(&mut self) {
        self.random = Random::new(self.seed, self.now.unsigned_abs());
    }

    pub(super) fn others(&self, me: ServerId) -> ServerSet {
        (0..self.setting.servers).map(ServerId).filter(|&it| it != me).collect()
    }

    pub(super) fn send(&mut self, from: Sender, to: ServerId, packet: Packet) {
        let is_cut = self.cut.is_some_and(|(it, until)| self.now < until && [from.server, to].contains(&it));
        if to != from.server && !is_cut && self.is_lossy && self.random.one_in(12) {
            self.in_flight
                .push((self.now + 1 + self.random.time_up_to(6 * TERM), (from, to, packet.clone())));
        }
        if to == from.server || !(is_cut || self.is_lossy && self.random.one_in(12)) {
            self.in_flight.push((self.now + 1 + self.random.time_up_to(1), (from, to, packet)));
        }
    }

    pub(super) fn broadcast(&mut self, from: Sender, packet: &Packet) {
        self.others(from.server).iter().for_each(|to| self.send(from, to, packet.clone()));
    }

    pub(super) fn take_arrived(&mut self) -> Vec<(Sender, ServerId, Packet)> {
        self.in_flight.extract_if(.., |(at, _)| *at <= self.now).map(|(_, it)| it).collect()
    }
}

impl Display for Setting {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let order = if self.is_merged { "the merged order" } else { "a group" };
        let place = match (self.has_database, self.has_origin) {
            (false, _) => "memory",
            (true, false) => "a database",
            (true, true) => "a database with `origin`",
        };
        write!(f, "{} copies in {order} keep their state in {place}, ", self.servers)?;
        match self.snapshot_slots {
            Some(slots) => write!(f, "with a snapshot every {slots} slots."),
            None => f.write_str("without snapshots."),
        }
    }
}
