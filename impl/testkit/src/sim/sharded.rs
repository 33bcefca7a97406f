//! The workload of payments: the ledger in the first group, and a key-value store in the others, with its [payers](super::payers).

use std::collections::BTreeSet;
use std::net::SocketAddr;

use leasehold_engine::state_machine::StateMachine;
use leasehold_node::node::GROUP;
use leasehold_store::kv::{GROUPS_MAX, Store};

use super::judge::Judge;
use super::ledger::Ledger;
use super::links::Flight;
use super::machine::{Machine, SimServer, have_applied_alike, voter_of};
use super::payers::{self, PAYERS, Payer};
use super::payments::{self, SharedCounts};
use super::requests::Requests;
use super::state_cost::StateCost;
use super::workload::{Layout, Pace, Scene, Wiring, Workload};
use super::{Findings, Plan};

pub(super) struct Sharded {
    ledger: Requests<Ledger>,
    pub(super) payers: Vec<Payer>,
    /// The number of groups that the store begins with.
    shards: u16,
    counts: SharedCounts,
    judge: Judge,
}

impl Sharded {
    pub(super) fn layout(plan: &Plan) -> Layout {
        Layout {
            groups: 1 + plan.shards,
            founds: payers::founds(plan),
            clients: plan.clients + PAYERS,
            is_operated: false,
        }
    }

    pub(super) fn new(wiring: &mut Wiring<'_>) -> Self {
        let (ledger, counts) = (Ledger::workload(wiring), SharedCounts::default());
        let payers = (0..PAYERS).map(|index| Payer::new(index, wiring, counts.clone())).collect();
        Self { ledger, payers, shards: wiring.plan.shards, counts, judge: wiring.judge.clone() }
    }

    /// Whether, in each group founded at run time, all replicas have applied the same slots.
    fn are_founded_equal(&self, servers: &[Machine]) -> bool {
        (1 + self.shards..GROUPS_MAX).filter(|&group| voter_of(servers, group).is_some()).all(|group| {
            servers.iter().filter_map(|server| server.applied(group)).collect::<BTreeSet<_>>().len() == 1
        })
    }
}

/// A query function for each group of the store.
fn stores(servers: &[Machine]) -> impl Iterator<Item = impl Fn(&[u8]) -> Vec<u8>> {
    let machines = (GROUP + 1..GROUPS_MAX).filter_map(|group| voter_of(servers, group)?.machine(group));
    machines.map(|machine| |question: &[u8]| machine.query(question))
}

impl Workload for Sharded {
    fn machine(&mut self, server: usize, group: u16, cost: &StateCost) -> Box<dyn StateMachine> {
        match group {
            GROUP => self.ledger.machine(server, group, cost),
            _ => Box::new(Store::shard(group - 1, self.shards)),
        }
    }

    fn before_step(&mut self, server: usize, process: &mut SimServer, begins: bool) {
        self.ledger.before_step(server, process, begins);
    }

    fn after_step(&mut self, server: usize, findings: &mut Findings) {
        self.ledger.after_step(server, findings);
    }

    fn on_down(&mut self, server: usize) {
        self.ledger.on_down(server);
    }

    fn next(&self, begins: bool) -> Option<i64> {
        self.payers.iter().filter_map(Payer::next).chain(self.ledger.next(begins)).min()
    }

    fn act(&mut self, scene: &mut Scene<'_>, begins: bool, faults: bool) {
        self.ledger.act(scene, begins, faults);
        for payer in &mut self.payers {
            if payer.next().is_some_and(|at| at <= scene.now) {
                payer.act(scene.now);
                scene.sent.extend(payer.take_sent());
            }
        }
    }

    fn receive(&mut self, scene: &mut Scene<'_>, (from, to, datagram): Flight) {
        match self.payers.iter_mut().find(|payer| payer.address == to) {
            Some(payer) => {
                payer.receive(from, datagram, scene.now);
                scene.sent.extend(payer.take_sent());
            }
            None => self.ledger.receive(scene, (from, to, datagram)),
        }
    }

    fn clients(&self) -> Vec<SocketAddr> {
        self.ledger.clients()
    }

    fn set_pace(&mut self, pace: Pace, now: i64) {
        self.ledger.set_pace(pace, now);
    }

    fn set_servers(&mut self, servers: &[SocketAddr], now: i64) {
        self.ledger.set_servers(servers, now);
    }

    fn waits_since(&self) -> Option<i64> {
        self.ledger.waits_since()
    }

    fn end(&mut self) {
        self.payers.iter_mut().for_each(Payer::end);
    }

    fn is_at_rest(&self, servers: &[Machine]) -> bool {
        self.ledger.is_at_rest(servers)
            && (1..=self.shards).all(|group| have_applied_alike(servers, group))
            && self.are_founded_equal(servers)
            && stores(servers).all(payments::is_settled)
    }

    fn finish(&mut self, servers: &[Machine], findings: &mut Findings) {
        self.ledger.finish(servers, findings);
        if let Err(complaint) = payments::check(stores(servers), &self.counts) {
            self.judge.complain(|| complaint);
        }
        self.counts.with(|counts| {
            findings.payments = counts.paid().unsigned_abs();
            (findings.audits, findings.moves) = (counts.audits, counts.moves);
            (findings.founded, findings.resettled) = (counts.founded, counts.changes);
            findings.removed = counts.removed;
        });
    }

    fn describe(&self, now: i64) -> Vec<String> {
        self.ledger.describe(now)
    }
}
