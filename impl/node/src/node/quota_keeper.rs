//! Gives the key-value store its first quota, spreads the quota to every group, and warns before it is reached.
//!
//! After the [switch](spec::internal::switch), the first group's leader calls the roll through the log. Each server answers with the quota
//! that its memory allows, and the leader sets the lowest. It does not wait for a server that is down.

use std::collections::{BTreeMap, BTreeSet};

use leasehold_engine::host::{Applied, NodeError};
use leasehold_engine::server::Environment;
use leasehold_engine::server::Server;
use leasehold_engine::state_machine::StateMachine;
use leasehold_engine::support::clock::millis;
use leasehold_engine::support::rng::Rng;
use leasehold_engine::wire::status::ServerRole;
use leasehold_store::kv::control::{Control, Inquiry, Report};
use leasehold_store::kv::{GROUPS_MAX, Reply, Usage};
use spec::shard::{DIRECTORY, GroupId};
use spec::{LocalTime, ServerId, Span};
use tokio::sync::oneshot::{self, Receiver, error::TryRecvError};

use crate::frontend::usage::LatestUsage;
use crate::memory::{DEFAULT_QUOTA_MAX, Limits};

/// How often the stores are looked at.
const LOOK_INTERVAL: Span = millis(50);
/// For so long after the switch, a server without a quota looks after every step, so that a new cluster's first clients find one.
const EAGER_FOR: Span = millis(5000);
/// How long a roll call waits for a server that is heard.
const CALL_FOR: Span = millis(1000);
/// An alarm is raised when a group has filled so much of its share, and again only after it was below the lower mark.
const ALARM_PERCENT: u128 = 80;
const CALM_PERCENT: u128 = 70;

/// One server's part in keeping the quota.
#[derive(Debug)]
pub struct QuotaKeeper {
    me: ServerId,
    /// Names the roll calls.
    rng: Rng,
    /// The largest quota that fits this server's memory.
    affords: u64,
    latest: LatestUsage,
    look_at: LocalTime,
    eager_until: Option<LocalTime>,
    /// The update in flight in each group.
    proposed: BTreeMap<GroupId, Receiver<Result<Applied, NodeError>>>,
    /// This server's latest roll call, and when it ends.
    call: Option<(u64, LocalTime)>,
    /// The groups, and the quota, about which an alarm was raised.
    nearly_full: BTreeSet<GroupId>,
    unaffordable: Option<u64>,
}

impl QuotaKeeper {
    pub(super) fn new(me: ServerId, limits: Limits, latest: LatestUsage) -> Self {
        Self { latest, ..Self::affording(me, limits.affordable_quota(), Rng::from_system()) }
    }

    /// One that asks the system neither for its memory nor for randomness.
    #[must_use]
    pub fn affording(me: ServerId, affords: u64, rng: Rng) -> Self {
        let (proposed, nearly_full) = Default::default();
        Self {
            me,
            affords,
            rng,
            latest: LatestUsage::default(),
            look_at: LocalTime(i64::MIN),
            eager_until: None,
            proposed,
            call: None,
            nearly_full,
            unaffordable: None,
        }
    }

    /// Does what is due. Returns alarms.
    pub fn tend(&mut self, server: &mut Server<impl Environment, impl StateMachine>) -> Vec<String> {
        let now = server.now();
        if now < self.look_at {
            return Vec::new();
        }
        let report = |group| {
            Report::of(&Reply::decode(&server.machine(group)?.query(&Inquiry::Report.encode())).ok()?)
        };
        let reports: BTreeMap<_, _> =
            (0..GROUPS_MAX).filter_map(|group| Some((group, report(group)?))).collect();
        let is_switched = server.is_switched();
        let is_eager = (!is_switched || now < *self.eager_until.get_or_insert(now + EAGER_FOR))
            && reports.get(&DIRECTORY).is_some_and(|directory| directory.quota.is_none());
        self.look_at = if is_eager { now } else { now + LOOK_INTERVAL };
        let usage = reports.iter().map(|(&group, report)| (group, report.usage())).collect();
        let alarms = self.alarms(&usage);
        self.latest.set(usage);
        self.proposed.retain(|_, result| result.try_recv() == Err(TryRecvError::Empty));
        match reports.get(&DIRECTORY).map(|directory| directory.quota) {
            Some(Some(quota)) => {
                for (&group, report) in &reports {
                    if report.quota.is_none_or(|own| own.version < quota.version) && leads(server, group) {
                        self.propose(server, group, Control::Adopt(quota));
                    }
                }
            }
            Some(None) if is_switched && self.proposed.is_empty() => self.call_the_roll(server, &reports),
            _ => {}
        }
        alarms
    }

    /// Takes this server's next step towards the first quota.
    fn call_the_roll(
        &mut self,
        server: &mut Server<impl Environment, impl StateMachine>,
        reports: &BTreeMap<GroupId, Report>,
    ) {
        // Also a server that is a member of other groups only: it reads the first group's log, and forwards its answer.
        let (roll, members, now) = (&reports[&DIRECTORY].roll_call, server.all_members(), server.now());
        let is_absent = |id: ServerId| members.contains(id) && !roll.present.contains_key(&id);
        if !leads(server, DIRECTORY) {
            self.call = None;
            if let Some(call) = roll.call.filter(|_| is_absent(self.me)) {
                let (me, affords) = (self.me, self.affords);
                self.propose(server, DIRECTORY, Control::Present { call, server: me, affords });
            }
            return;
        }
        let is_awaited = |id: ServerId| id != self.me && is_absent(id) && !server.is_silent(id);
        match self.call {
            Some((call, until))
                if now >= until || roll.call == Some(call) && !members.iter().any(is_awaited) =>
            {
                let answers = members.iter().filter_map(|id| roll.present.get(&id).copied());
                let affords = answers.fold(self.affords, u64::min);
                self.propose(server, DIRECTORY, Control::Begin(first_quota(affords, reports.values())));
            }
            Some(_) => {}
            None => {
                let call = self.rng.next_u64();
                self.call = Some((call, now + CALL_FOR));
                self.propose(server, DIRECTORY, Control::Call(call));
            }
        }
    }

    fn propose(
        &mut self,
        server: &mut Server<impl Environment, impl StateMachine>,
        group: GroupId,
        control: Control,
    ) {
        self.proposed.entry(group).or_insert_with(|| {
            let (done, result) = oneshot::channel();
            server.propose(group, control.encode().into(), done);
            result
        });
    }

    fn alarms(&mut self, usage: &BTreeMap<GroupId, Usage>) -> Vec<String> {
        let mut alarms = Vec::new();
        for (&group, &Usage { bytes, share, .. }) in usage {
            let Some(share) = share else { continue };
            let is_above = |percent| u128::from(bytes) * 100 > u128::from(share) * percent;
            if !is_above(CALM_PERCENT) {
                self.nearly_full.remove(&group);
            } else if is_above(ALARM_PERCENT) && self.nearly_full.insert(group) {
                alarms.push(format!(
                    "the store is nearly full: group {group} holds {bytes} bytes, and its quota is {share}. Beyond that, writes \
                     that grow it are refused. Delete keys, or raise the quota with `leasehold quota --set SIZE`"
                ));
            }
        }
        let shares = usage.values().filter_map(|usage| usage.share).fold(0, u64::saturating_add);
        let quota = usage.get(&DIRECTORY).and_then(|usage| usage.quota);
        if shares > self.affords && std::mem::replace(&mut self.unaffordable, quota) != quota {
            alarms.push(format!(
                "the quota lets the groups at this server hold {shares} bytes, and its memory is safe for {}. Give it more \
                 memory, or lower the quota with `leasehold quota --set SIZE`",
                self.affords
            ));
        }
        alarms
    }
}

fn leads(server: &Server<impl Environment, impl StateMachine>, group: GroupId) -> bool {
    server.status(group).is_some_and(|status| status.role == ServerRole::Leading)
}

/// What the servers can afford; or a quarter more than the store holds, so that an upgrade does not stop its writers. The groups at
/// this server stand for the others.
fn first_quota<'a>(affords: u64, reports: impl Iterator<Item = &'a Report>) -> u64 {
    let (mut bytes, mut own, mut all) = (0_u64, 0, 0);
    for report in reports {
        (bytes, own, all) =
            (bytes + report.bytes, own + u64::from(report.partitions.0), u64::from(report.partitions.1));
    }
    let held = bytes.saturating_mul(all).checked_div(own).unwrap_or(0);
    affords.min(DEFAULT_QUOTA_MAX).max(held.saturating_add(held / 4))
}

#[cfg(test)]
mod tests {
    use leasehold_store::kv::{Change, Store};
    use spec::Slot;

    use super::*;

    /// The report of a store with this quota and one key that counts for `bytes`.
    fn report(mut store: Store, quota: u64, bytes: usize) -> Report {
        store.change(Slot(1), &Change::Put { key: Vec::new(), value: vec![0; bytes - 64] });
        store.apply(Slot(2), &Control::Begin(quota).encode());
        Report::of(&Reply::decode(&store.query(&Inquiry::Report.encode())).unwrap()).unwrap()
    }

    #[test]
    fn the_first_quota_leaves_room_for_what_the_store_holds() {
        let half = report(Store::shard(0, 2), 0, 400);
        let first = |affords| first_quota(affords, [&half].into_iter());
        assert_eq!([first(10), first(5000), first(u64::MAX)], [1000, 5000, DEFAULT_QUOTA_MAX]);
    }

    #[test]
    fn an_alarm_comes_once_before_the_quota_is_reached_and_once_for_a_quota_that_does_not_fit() {
        let mut keeper = QuotaKeeper::new(ServerId(0), Limits::of_this_process(), LatestUsage::default());
        keeper.affords = 1000;
        let mut alarms =
            |quota, bytes| keeper.alarms(&[(0, report(Store::default(), quota, bytes).usage())].into());
        assert_eq!(
            [800, 801, 990, 750, 801, 700, 801].map(|bytes| alarms(1000, bytes).len()),
            [0, 1, 0, 0, 0, 0, 1]
        );
        assert!(alarms(2000, 100)[0].contains("its memory is safe for 1000") && alarms(2000, 100).is_empty());
    }
}
