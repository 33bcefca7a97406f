//! What runs beside a simulated server, as in a real node: the quota keeper, the resolver of abandoned transactions, and a front end
//! that reads and writes through it. It also takes the server's own messages at their word.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::future::Future;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{self, Wake, Waker};
use std::time::Duration;

use leasehold_engine::host::{Applied, NodeError};
use leasehold_engine::support::clock::{millis, to_millis};
use leasehold_engine::wire::status::Health;
use leasehold_node::node::{QuotaKeeper, resolve_abandoned};
use leasehold_store::kv::Change;
use leasehold_store::kv::router::{Groups, Router};
use spec::shard::GroupId;
use spec::{Role, ServerId, Span};
use tokio::sync::oneshot::{self, Receiver, error::TryRecvError};

use super::activity::Activity;
use super::context::{Context, Stage};
use super::local::Local;
use super::{readers, writers};
use crate::sim::checks::topology::id;
use crate::sim::hardware::machine::SimServer;

/// The quota that each server's memory allows.
const AFFORDS_BYTES: u64 = 1 << 30;
/// How often a server's messages are looked at.
const LOOK_EVERY: Span = millis(200);
/// The pause between two tests of its "all well".
const PROBES_EVERY: Span = millis(3_000);
/// For so long a write may wait, while the server goes on saying "all well": its evidence is up to a second old, a group may take two
/// to elect a leader, and the write may be lost and sent again.
const WELL_WAIT_MAX: Span = millis(5_000);
/// A front end makes a request for every so many of a client.
const THINKS_LONGER: u32 = 3;

pub(super) struct Node {
    me: ServerId,
    context: Rc<Context>,
    local: Local,
    keeper: QuotaKeeper,
    tasks: Vec<Pin<Box<dyn Future<Output = ()>>>>,
    woken: Arc<Woken>,
    /// Whether its front end has written and read every key after the faults.
    has_served: Rc<Cell<bool>>,
    looked_at: i64,
    probe: Option<Probe>,
    probes_at: i64,
    /// Whether it has said "all well" after the faults, and written to every group.
    has_proved_well: bool,
}

/// A write to every group, on the server's word that all is well.
struct Probe {
    begun: i64,
    stage: Stage,
    /// The groups that have not answered, each with the write that is under way.
    waiting: BTreeMap<GroupId, Option<Receiver<Result<Applied, NodeError>>>>,
}

struct Woken(AtomicBool);

impl Wake for Woken {
    fn wake(self: Arc<Self>) {
        self.0.store(true, Ordering::Relaxed);
    }
}

impl Node {
    pub(super) fn new(index: usize, context: Rc<Context>) -> Self {
        let (local, has_served, now) = (Local::default(), Rc::default(), context.now.get());
        let (router, leads) = (Router::new(local.clone(), context.data.groups), local.clone());
        Self {
            me: id(index),
            keeper: QuotaKeeper::affording(id(index), AFFORDS_BYTES, context.rng()),
            tasks: vec![
                Box::pin(resolve_abandoned(router.clone(), move || Some(leads.leads()))),
                Box::pin(serve(router, Rc::clone(&context), Rc::clone(&has_served))),
            ],
            woken: Arc::new(Woken(true.into())),
            looked_at: now,
            probe: None,
            probes_at: now,
            has_proved_well: false,
            has_served,
            local,
            context,
        }
    }

    pub(super) fn before_step(&mut self, server: &mut SimServer) {
        let now = self.context.now.get();
        self.local.set_time(now);
        if server.may_be_switched_off() {
            self.context.may_switch_off("its own log", self.me);
        }
        if now >= self.looked_at + LOOK_EVERY.0 {
            self.keeper.tend(server); // Less often than in a node, because it takes much of a run's time.
            self.look(server, now);
        }
        self.run_tasks();
        self.local.hand_over(server);
    }

    pub(super) fn run_tasks(&mut self) {
        if self.woken.0.swap(false, Ordering::Relaxed) {
            let waker = Waker::from(Arc::clone(&self.woken));
            self.tasks.retain_mut(|it| it.as_mut().poll(&mut task::Context::from_waker(&waker)).is_pending());
        }
    }

    /// When the server must step for its tasks' sake.
    pub(super) fn next(&self) -> Option<i64> {
        self.local.next()
    }

    /// What it still has to do after the faults.
    pub(super) fn awaited(&self) -> Option<&'static str> {
        match (self.has_served.get(), self.has_proved_well) {
            (false, _) => Some("write and read every key"),
            (_, false) => Some("say \"all well\" and write to every group"),
            _ => None,
        }
    }

    fn look(&mut self, server: &mut SimServer, now: i64) {
        let groups: Vec<_> = self.context.topology.borrow().groups().map(|(group, _)| group).collect();
        let leads =
            |&group: &GroupId| server.replica(group).is_some_and(|it| matches!(it.role(), Role::Leading(_)));
        self.local.set_leads(groups.iter().copied().filter(leads).collect());
        // A server that was paused has claimed nothing meanwhile.
        let was_paused = now - std::mem::replace(&mut self.looked_at, now) > LOOK_EVERY.times(5).0;
        if self.probe.is_none() && now < self.probes_at {
            return;
        }
        let has_no_limit = self.context.is_lossy && self.context.stage.get() == Stage::Faults;
        if was_paused
            || has_no_limit
            || server.report().is_none_or(|report| report.verdict().health() != Health::Well)
        {
            self.probe = None;
            return;
        }
        let stage = self.context.stage.get();
        let begin =
            || Probe { begun: now, stage, waiting: groups.iter().map(|&group| (group, None)).collect() };
        let probe = self.probe.get_or_insert_with(begin);
        probe.waiting.retain(|group, write| groups.contains(group) && !is_answered(server, *group, write));
        if probe.waiting.is_empty() {
            self.has_proved_well |= probe.stage >= Stage::LastWrites;
            (self.probe, self.probes_at) = (None, now + PROBES_EVERY.0);
            self.context.count(Activity::AllWell).done += 1;
        } else if now - probe.begun > WELL_WAIT_MAX.0 {
            let (waited, groups) = (to_millis(Span(now - probe.begun)), probe.waiting.keys());
            let complaint = format!("for {waited} ms it has failed to write to the groups {groups:?}");
            self.context.check(format_args!("server {} says \"all well\"", self.me), Err(complaint));
        }
    }
}

/// Whether a write to a group was applied. Sends one if none is under way. It has no steps, since a group may have no keys.
fn is_answered(
    server: &mut SimServer,
    group: GroupId,
    write: &mut Option<Receiver<Result<Applied, NodeError>>>,
) -> bool {
    match write.as_mut().map(Receiver::try_recv) {
        Some(Ok(Ok(_))) => return true,
        Some(Err(TryRecvError::Empty)) => {}
        _ => {
            let (done, answer) = oneshot::channel();
            server.propose(group, Change::steps(Vec::new()).encode().into(), done);
            *write = Some(answer);
        }
    }
    false
}

/// Writes and reads through a server, and at last every key.
async fn serve(router: Router<Local>, context: Rc<Context>, has_served: Rc<Cell<bool>>) {
    let mut rng = context.rng();
    while context.stage.get() < Stage::LastWrites {
        if rng.percent(60) {
            writers::write(&router, &context, &mut rng).await;
        } else {
            readers::read_somehow(&router, &context, &mut rng).await;
        }
        router.reach().pause(context.think(&mut rng) * THINKS_LONGER).await;
    }
    let again = || router.reach().pause(Duration::from_millis(100));
    for key in &context.data.keys {
        while context.stage.get() == Stage::LastWrites && !writers::overwrite(&router, &context, key).await {
            again().await;
        }
    }
    while !readers::read(&router, &context, &context.data.keys).await {
        again().await;
    }
    has_served.set(true);
}
