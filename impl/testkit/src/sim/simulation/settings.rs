//! A simulation's settings, and the plan that they give for each seed.

use std::env;
use std::ops::{Range, RangeInclusive};
use std::time::Duration;

use leasehold_engine::support::clock::millis;
use leasehold_engine::support::rng::Rng;
use leasehold_node::config::LEASE_MS_DEFAULT;
use spec::Span;

use super::cluster::Scenario;
use super::failure::SEED_VARIABLE;
use crate::sim::fault::Fault;
use crate::sim::plan::{Plan, with_bad_clocks};

const SERVERS: RangeInclusive<u8> = 1..=7;
const GROUPS: RangeInclusive<u16> = 1..=8;
const LENGTHS: RangeInclusive<Duration> = Duration::from_secs(1)..=Duration::from_secs(3_600);
/// Left out unless asked for: they test the protocol rather than a machine, and are slow or excuse stale lease reads.
const ON_REQUEST: [Fault; 5] =
    [Fault::RateBeyond, Fault::StandStill, Fault::Jump, Fault::BusyDeath, Fault::OtherMembers];

pub(super) struct Settings {
    pub(super) seeds: Range<u64>,
    pub(super) servers: u8,
    pub(super) groups: u16,
    pub(super) length: Duration,
    pub(super) lasting: Duration,
    pub(super) faults: Option<Vec<Fault>>,
    pub(super) plans: Option<Box<dyn Fn(u64) -> Plan>>,
    pub(super) shrinks: bool,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            seeds: 0..60,
            servers: 3,
            groups: 1,
            length: Duration::from_secs(20),
            lasting: Duration::ZERO,
            faults: None,
            plans: None,
            shrinks: true,
        }
    }
}

impl Settings {
    /// The seeds to run: the one in the environment, if there is one.
    pub(super) fn seeds(&self) -> Result<RangeInclusive<u64>, String> {
        match env::var_os(SEED_VARIABLE).filter(|text| !text.is_empty()) {
            Some(text) => match text.to_string_lossy().trim().parse() {
                Ok(seed) => Ok(seed..=seed),
                Err(_) => {
                    Err(format!("{SEED_VARIABLE} is {text:?}: set it to one whole number, or unset it"))
                }
            },
            None if self.seeds.is_empty() => {
                Err(format!("the range of seeds {:?} is empty: give at least one", self.seeds))
            }
            None => Ok(self.seeds.start..=self.seeds.end - 1),
        }
    }

    pub(super) fn scenario(&self, seed: u64) -> Result<Scenario, String> {
        if !SERVERS.contains(&self.servers) {
            return Err(format!("{} servers: give a number in {SERVERS:?}", self.servers));
        }
        if !GROUPS.contains(&self.groups) {
            return Err(format!("{} groups: give a number in {GROUPS:?}", self.groups));
        }
        if !LENGTHS.contains(&self.length) {
            return Err(format!("a length of {:?}: give one in {LENGTHS:?}", self.length));
        }
        if self.lasting > *LENGTHS.end() {
            return Err(format!("lasting faults for {:?}: give at most {:?}", self.lasting, LENGTHS.end()));
        }
        let is_default = |fault: &Fault| self.plans.is_some() || !ON_REQUEST.contains(fault);
        let kinds =
            self.faults.clone().unwrap_or_else(|| Fault::ALL.into_iter().filter(is_default).collect());
        let plan = self.plans.as_ref().map_or_else(|| self.plan(seed, &kinds), |plans| plans(seed));
        if plan.shards > 0 || !SERVERS.contains(&plan.servers) {
            return Err(format!("the plan of seed {seed} must have no shards, and servers in {SERVERS:?}"));
        }
        Ok(Scenario::new(plan, self.groups, kinds, span(self.lasting)))
    }

    /// A cheap plan with many snapshots and restarts: few clients, no keys, and no fragments.
    fn plan(&self, seed: u64, kinds: &[Fault]) -> Plan {
        let mut rng = Rng::seeded(seed.rotate_left(8));
        let mut strikes = [with_bad_clocks(), vec![Fault::BusyDeath, Fault::OtherMembers]].concat();
        let may_change = self.servers >= 3;
        strikes.retain(|fault| kinds.contains(fault) && (may_change || *fault != Fault::OtherMembers));
        Plan {
            servers: self.servers,
            spares: if strikes.contains(&Fault::OtherMembers) { 2 } else { 0 },
            phase2_quorum: None,
            clients: 3,
            election_ms: LEASE_MS_DEFAULT,
            sessions: 1_000,
            datagram_bytes: 60_000,
            snapshot_slots: if rng.percent(50) { 7 } else { 40 },
            loss_percent: if rng.percent(50) { 1 } else { 5 },
            duplicate_percent: 5,
            late_within: millis(200),
            replay_within: millis(10_000),
            clients_think: millis(400),
            reads_percent: 40,
            follower_reads_percent: if strikes.contains(&Fault::OtherMembers) { 0 } else { 30 },
            rush_bytes: 4_000,
            strikes,
            fault_every: millis(if rng.percent(50) { 500 } else { 1_500 }),
            faults_last: millis(4_000),
            faults_for: span(self.length),
            keys: false,
            ..Plan::of_seed(seed)
        }
    }
}

fn span(duration: Duration) -> Span {
    Span(i64::try_from(duration.as_nanos()).unwrap_or(i64::MAX))
}
