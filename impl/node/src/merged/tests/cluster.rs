//! Layers over logs in memory, in which whatever is proposed is chosen at once.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use leasehold_engine::handlers::payload::Payload;
use leasehold_engine::host::{Applied, Done};
use leasehold_engine::server::SnapshotPolicy;
use leasehold_engine::state_machine::{NotASnapshot, StateMachine};
use spec::{LocalTime, ServerId, ServerSet, Slot};

use crate::merged::entry::{Entry, decode, encode};
use crate::merged::{Groups, Layer};

pub(super) const GROUPS: u16 = 3;
pub(super) const POLICY: SnapshotPolicy = SnapshotPolicy { slots: 10, bytes: 4_000 };

/// Counts its updates. Clones share a state, as the starts of a machine on its own disk do.
#[derive(Clone, Default)]
pub(super) struct Counter {
    pub(super) count: Rc<Cell<u64>>,
    /// Every result, with its slot.
    pub(super) results: Rc<RefCell<Vec<Applied>>>,
    pub(super) restores: Rc<Cell<u64>>,
    pub(super) times: Rc<Cell<u64>>,
    pub(super) version: u32,
    pub(super) recalls: bool,
}

impl StateMachine for Counter {
    fn apply(&mut self, slot: Slot, _: &[u8]) -> Vec<u8> {
        self.count.set(self.count.get() + 1);
        let result = format!("{} by version {}", self.count.get(), self.version).into_bytes();
        self.results.borrow_mut().push((slot, result.clone()));
        result
    }

    fn query(&self, _: &[u8]) -> Vec<u8> {
        self.count.get().to_le_bytes().into()
    }

    fn snapshot(&self) -> Option<Vec<u8>> {
        Some(self.query(b""))
    }

    fn restore(&mut self, snapshot: &[u8]) -> Result<(), NotASnapshot> {
        self.count.set(u64::from_le_bytes(snapshot.try_into().unwrap()));
        self.restores.set(self.restores.get() + 1);
        Ok(())
    }

    fn pass_time(&mut self, _: ServerId, _: LocalTime) -> Option<Vec<u8>> {
        self.times.set(self.times.get() + 1);
        None
    }

    fn version(&self) -> u32 {
        self.version
    }

    fn applied(&self) -> Option<Slot> {
        self.results.borrow().last().map(|it| it.0)
    }

    fn recall(&self, slot: Slot) -> Option<Vec<u8>> {
        self.results.borrow().iter().find(|it| self.recalls && it.0 == slot).map(|it| it.1.clone())
    }
}

#[derive(Default)]
pub(super) struct Consensus {
    proposed: Vec<(u16, Payload, Done<Applied>)>,
    asked: Vec<(u16, Payload, Done<Vec<u8>>)>,
    pub(super) members: ServerSet,
    up: ServerSet,
    millis: i64,
}

impl Groups for Consensus {
    fn propose(&mut self, group: u16, update: Payload, done: Done<Applied>) {
        self.proposed.push((group, update, done));
    }

    fn query(&mut self, group: u16, query: Payload, done: Done<Vec<u8>>) {
        self.asked.push((group, query, done));
    }

    fn catch_up_from_followers(&mut self, _: u16) {}

    fn leads(&self, _: u16) -> bool {
        true
    }

    fn now(&self) -> LocalTime {
        LocalTime(self.millis * 1_000_000)
    }

    fn servers_of(&self, _: u16) -> Option<ServerSet> {
        Some(self.members)
    }

    fn is_able(&self, peer: ServerId) -> bool {
        self.up.contains(peer)
    }
}

#[derive(Default)]
pub(super) struct Cluster {
    pub(super) consensus: Consensus,
    pub(super) layers: [Option<Layer<Counter>>; 3],
    pub(super) machines: [Counter; 3],
    pub(super) log: Vec<(u16, Payload)>,
    pub(super) halted: Vec<u8>,
    pub(super) alarms: String,
}

impl Cluster {
    /// Three servers, of which so many execute. The first is the primary.
    pub(super) fn of(executors: u8) -> Self {
        let mut cluster = Self::default();
        cluster.consensus.members = (0..3).map(ServerId).collect();
        (0..3).for_each(|server| cluster.start(server, (server < executors).then(Counter::default)));
        cluster.run(2);
        cluster
    }

    pub(super) fn start(&mut self, server: u8, machine: Option<Counter>) {
        self.machines[usize::from(server)] = machine.clone().unwrap_or_default();
        let layer = Layer::new(ServerId(server), GROUPS, machine, POLICY, 999);
        for (slot, (group, entry)) in (1..).zip(&self.log) {
            layer.machine(*group).apply(Slot(slot), &entry.0);
        }
        self.layers[usize::from(server)] = Some(layer);
    }

    pub(super) fn layer(&mut self, server: usize) -> &mut Layer<Counter> {
        self.layers[server].as_mut().unwrap()
    }

    pub(super) fn choose(&mut self, group: u16, entry: &Payload) -> Applied {
        self.log.push((group, entry.clone()));
        let (slot, mut result) = (Slot(self.log.len() as u64), Vec::new());
        for layer in self.consensus.members.iter().filter_map(|it| self.layers[usize::from(it.0)].as_ref()) {
            result = layer.machine(group).apply(slot, &entry.0);
        }
        (slot, result)
    }

    pub(super) fn order(&mut self, updates: u16) {
        let batch = encode(&Entry::Batch(vec!["u".into()])).into();
        (0..updates).for_each(|number| drop(self.choose(number % GROUPS, &batch)));
    }

    pub(super) fn add(&mut self, updates: u16) {
        self.order(updates);
        self.run(5);
    }

    pub(super) fn run(&mut self, seconds: i64) {
        for _ in 0..seconds * 20 {
            self.consensus.millis += 50;
            self.step();
        }
    }

    pub(super) fn step(&mut self) {
        self.consensus.up =
            (0..3).filter(|&it| self.layers[usize::from(it)].is_some()).map(ServerId).collect();
        for (server, place) in (0..).zip(&mut self.layers) {
            let Some(layer) = place else { continue };
            let tended = layer.tend(&mut self.consensus, &mut |job| job());
            self.alarms.extend(layer.take_alarms());
            if let Err(error) = tended {
                assert!(error.0.contains("diverged"), "{error}");
                self.halted.push(server);
                *place = None;
            }
        }
        for (group, entry, done) in std::mem::take(&mut self.consensus.proposed) {
            drop(done.send(Ok(self.choose(group, &entry))));
        }
        for (group, query, done) in std::mem::take(&mut self.consensus.asked) {
            drop(done.send(Ok(self.layer(0).machine(group).query(&query.0))));
        }
    }

    pub(super) fn shared_snapshots(&self) -> usize {
        self.log
            .iter()
            .filter(|(_, it)| matches!(decode(&it.0), Some(Entry::Part { is_last: true, .. })))
            .count()
    }

    pub(super) fn counts(&self) -> [u64; 3] {
        self.machines.each_ref().map(|it| it.count.get())
    }
}
