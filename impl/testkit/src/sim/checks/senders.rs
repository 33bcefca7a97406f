//! A server takes a message for one of the start that really sent it. Otherwise a vote from a lost disk counts as the new disk's.

use std::collections::BTreeMap;

use leasehold_engine::wire::generation::Generation;
use spec::ServerId;

use super::judge::Judge;
use super::probe::Probe;
use crate::sim::hardware::links::Start;

/// The latest start of each peer that each server has heard.
#[derive(Default)]
pub(crate) struct Senders(BTreeMap<(usize, ServerId), Generation>);

impl Senders {
    /// Checks one step of a server: `received` has the true sender of each of its peers' datagrams, and `heard` the one that it
    /// named to its handlers last.
    pub(crate) fn check(&mut self, server: usize, received: &[Start], heard: Option<Start>, judge: &Judge) {
        judge.reach_if(received.len() > 1, Probe::BatchOfDatagrams);
        let is_earlier = |&(peer, start): &Start| self.0.get(&(server, peer)).is_some_and(|&it| start < it);
        judge.reach_if(received.iter().any(is_earlier), Probe::DatagramOfEarlierStart);
        let Some((peer, generation)) = heard else { return };
        self.0.insert((server, peer), generation);
        if !received.contains(&(peer, generation)) {
            judge.complain(|| {
                format!("server {server} mistook a message from an earlier run of server {peer} for one from its latest run ({generation})")
            });
        }
    }
}
