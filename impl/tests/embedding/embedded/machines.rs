//! Real nodes whose machines hang, panic, call their own node, give long answers, are upgraded, or have their own disk.

mod audit;
mod disputes;
mod reads;
mod trust;

use std::assert_matches;
use std::collections::BTreeMap;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64};
use std::sync::{Arc, Mutex, OnceLock, mpsc};

use leasehold::ErrorKind;
use leasehold::node::{Handle, Node, Notice};
use leasehold::spec::{LocalTime, ServerId, Slot};
use leasehold::state_machine::{ANSWER_BYTES_MAX, NotASnapshot, StateMachine};
use leasehold::status::ServerRole;
use leasehold_engine::host::NodeError;
use leasehold_engine::host::reason::Reason;
use leasehold_engine::server::Stopped;
use leasehold_engine::telemetry::Event;
use leasehold_engine::wire::failure::Failure;

use crate::support::{Cluster, TIMEOUT, wait_for, wait_until};

/// What a test shares with one server's machine. It outlives a restart.
#[derive(Default)]
struct Knobs {
    /// The method that does not return for now, and whether it has been called.
    hangs_in: Mutex<&'static str>,
    is_hanging: AtomicBool,
    calls: Mutex<BTreeMap<&'static str, u64>>,
    version: AtomicU32,
    /// The count, for fresh reads.
    shared: AtomicU64,
    /// Added to the count by the next update.
    error: AtomicU64,
    disk: Mutex<Option<State>>,
    /// The results on that disk, if it keeps any, and likewise its origin.
    results: Mutex<Option<BTreeMap<Slot, Vec<u8>>>>,
    origin: Mutex<Option<u64>>,
    rejects_snapshots: AtomicBool,
    handle: OnceLock<Handle>,
    notices: Mutex<Vec<Notice>>,
}

impl Knobs {
    fn enter(&self, method: &'static str) {
        *self.calls.lock().unwrap().entry(method).or_default() += 1;
        wait_until("the test lets go", || {
            let hangs = *self.hangs_in.lock().unwrap() == method;
            self.is_hanging.fetch_or(hangs, SeqCst);
            !hangs
        });
    }

    fn hang_in(&self, method: &'static str) {
        *self.hangs_in.lock().unwrap() = method;
    }

    fn calls(&self, method: &str) -> u64 {
        self.calls.lock().unwrap().get(method).copied().unwrap_or(0)
    }

    fn was_told(&self, words: &str) -> bool {
        self.notices.lock().unwrap().iter().any(|notice| notice.to_string().contains(words))
    }
}

/// The slot of the last update, and the number of updates.
type State = [u64; 2];

struct Counter(State, Arc<Knobs>);

impl Counter {
    fn set(&mut self, state: State) {
        self.0 = state;
        self.1.shared.store(state[1], SeqCst);
        self.1.disk.lock().unwrap().iter_mut().for_each(|disk| *disk = state);
    }

    fn answer(&self, request: &[u8]) -> Vec<u8> {
        assert_ne!(request, b"panic");
        if let (b"call", Some(node)) = (request, self.1.handle.get()) {
            return format!("{} {:?}", node.status().is_some(), node.read("").wait()).into();
        }
        let length = str::from_utf8(request).ok().and_then(|it| it.parse().ok());
        length.map_or_else(|| format!("{} by {}", self.0[1], self.version()).into(), |length| vec![7; length])
    }
}

impl StateMachine for Counter {
    fn apply(&mut self, slot: Slot, update: &[u8]) -> Vec<u8> {
        self.1.enter("apply");
        self.set([slot.0, self.0[1] + 1 + self.1.error.swap(0, SeqCst)]);
        let result = self.answer(update);
        self.1.results.lock().unwrap().iter_mut().for_each(|all| _ = all.insert(slot, result.clone()));
        result
    }

    fn query(&self, query: &[u8]) -> Vec<u8> {
        if query == b"count" {
            self.1.enter("query");
        }
        self.answer(query)
    }

    fn snapshot(&self) -> Option<Vec<u8>> {
        self.1.enter("snapshot");
        Some(self.0.map(u64::to_le_bytes).concat())
    }

    fn restore(&mut self, snapshot: &[u8]) -> Result<(), NotASnapshot> {
        self.1.enter("restore");
        if self.1.rejects_snapshots.load(SeqCst) {
            return Err(NotASnapshot("too new".into()));
        }
        self.set([0, 1].map(|at| u64::from_le_bytes(snapshot.as_chunks().0[at])));
        Ok(())
    }

    fn version(&self) -> u32 {
        self.1.version.load(SeqCst)
    }

    fn recall(&self, slot: Slot) -> Option<Vec<u8>> {
        self.1.results.lock().unwrap().as_ref()?.get(&slot).cloned()
    }

    fn origin(&self) -> Option<u64> {
        *self.1.origin.lock().unwrap()
    }

    fn set_origin(&mut self, origin: u64) {
        self.1.origin.lock().unwrap().iter_mut().for_each(|it| *it = origin);
    }

    fn pass_time(&mut self, _: ServerId, _: LocalTime) -> Option<Vec<u8>> {
        self.1.enter("pass_time");
        None
    }

    fn applied(&self) -> Option<Slot> {
        self.1.disk.lock().unwrap().map(|[slot, _]| Slot(slot))
    }
}

struct Counters {
    nodes: BTreeMap<u8, Node>,
    knobs: BTreeMap<u8, Arc<Knobs>>,
    cluster: Cluster,
}

impl Counters {
    fn of(founders: u8, spares: u8, disk: Option<State>) -> Self {
        let cluster = Cluster::of(founders).spares(spares).settings("snapshot_slots = 90").prepare();
        let mut all = Self::stopped(cluster, founders + spares, disk);
        for id in 0..founders + spares {
            all.cluster.tell_of_all(id);
            all.start(id);
        }
        all
    }

    fn stopped(cluster: Cluster, servers: u8, disk: Option<State>) -> Self {
        let knobs = (0..servers).map(|id| (id, Arc::new(Knobs { disk: disk.into(), ..Knobs::default() })));
        Self { nodes: BTreeMap::new(), knobs: knobs.collect(), cluster }
    }

    /// Several groups are merged.
    fn start(&mut self, id: u8) {
        let knobs = Arc::clone(&self.knobs[&id]);
        let machine = Counter(knobs.disk.lock().unwrap().unwrap_or_default(), Arc::clone(&knobs));
        let notify = move |notice: &Notice| {
            knobs.enter("notify");
            knobs.notices.lock().unwrap().push(notice.clone());
        };
        let node = match self.cluster.config(id) {
            config if config.groups == 1 => Node::start_with(&config, machine, notify),
            config => Node::start_merged(&config, machine, notify),
        };
        self.nodes.insert(id, node.unwrap());
    }

    fn stop(&mut self, id: u8) -> Result<(), leasehold::Error> {
        self.nodes.remove(&id).unwrap().stop()
    }

    /// A server that is overtaken by a snapshot may not learn a result, so none is demanded.
    fn add(&self, at: u8, updates: usize) {
        (0..updates).for_each(|_| drop(self.nodes[&at].propose("").wait()));
    }

    /// Lets one server miscount until it is halted, as the only one.
    fn assert_compared(mut self, wrong: u8) {
        wait_until("it is found out", || {
            self.knobs[&wrong].error.store(1, SeqCst);
            self.add(wrong, 1);
            self.nodes[&wrong].is_finished()
        });
        assert_matches!(self.stop(wrong), Err(ref error) if matches!(error.downcast_ref(), Some(Stopped::Diverged(_))));
        self.nodes.into_values().for_each(|node| node.stop().unwrap());
    }
}

#[needs::long]
#[test]
fn a_server_votes_while_any_of_the_users_methods_hangs() {
    for method in ["apply", "snapshot", "restore", "notify"] {
        let mut all = Counters::of(3, 0, None);
        all.stop(1).unwrap();
        all.add(0, if method == "restore" { 400 } else { 0 });
        all.knobs[&1].hang_in(if method == "notify" { "" } else { method });
        all.start(1);
        all.knobs[&1].hang_in(method);
        all.stop(2).unwrap();
        wait_until("it hangs", || {
            all.add(0, 1);
            all.knobs[&1].is_hanging.load(SeqCst)
        });
        // Each of these needs the vote of server 1, and so does the election.
        all.stop(0).unwrap();
        all.start(0);
        all.add(0, 20);
        wait_until("an alarm names it", || {
            method == "notify" || all.knobs[&1].was_told(&format!("in the `{method}`"))
        });
        all.knobs[&1].hang_in("");
        let counts = [0, 1].map(|id| all.nodes[&id].propose("").wait().unwrap().1);
        let [first, second] =
            counts.map(|it| str::from_utf8(&it).unwrap().replace(" by 0", "").parse::<u64>().unwrap());
        assert_eq!(first + 1, second, "{method}");
    }
}

#[test]
fn a_slow_query_costs_no_lease_and_is_not_run_for_each_repetition() {
    let all = Counters::of(1, 0, None);
    let (knobs, node) = (&all.knobs[&0], &all.nodes[&0]);
    knobs.hang_in("query");
    let read = all.cluster.client().read("count");
    wait_until("an alarm names it", || knobs.was_told("in the `query`"));
    wait_for("the lease is renewed", || node.status()?.lease_remaining_ms);
    knobs.hang_in("");
    assert_eq!(read.wait().unwrap(), b"0 by 0");
    all.add(0, 1);
    assert!(knobs.calls("query") <= 2, "one repetition may cross the answer");
}

/// The only follower's state machine hangs, so its backlog fills, and it has no room to vote.
#[needs::long]
#[test]
fn a_leader_keeps_its_view_and_its_reads_while_its_quorum_needs_a_voter_that_lags() {
    let mut all = Counters::stopped(Cluster::of(3).lease_ms(1_000).prepare(), 3, None);
    (0..3).for_each(|id| all.start(id));
    all.add(0, 1);
    let leads = |id: &u8| all.nodes[id].status().is_some_and(|it| it.role == ServerRole::Leading);
    let leader = wait_for("a leader", || (0..3).find(leads));
    let lagging = (leader + 1) % 3;
    all.stop((leader + 2) % 3).unwrap();
    all.knobs[&lagging].hang_in("apply");
    let node = &all.nodes[&leader];
    let (view, verdict) = (node.status().unwrap().view, || all.cluster.run("status --timeout-ms 500").stdout);
    let mut updates = Vec::new();
    wait_until("the follower's backlog is full", || {
        let status = node.status().unwrap();
        if status.counters.applied > updates.len() as u64 {
            updates.push(node.propose(vec![0xFF; 1_000_000]));
        }
        updates.len() > 64 && verdict().starts_with("the quorum needs a server that lags: writes wait")
    });
    for _ in 0..50 {
        node.read("").wait().unwrap();
        std::thread::sleep(std::time::Duration::from_millis(100));
    }
    assert_eq!(node.status().unwrap().view, view);
    all.knobs[&lagging].hang_in("");
    all.nodes[&lagging].propose("").wait().unwrap();
    wait_until("the verdict says that writes go on", || !verdict().contains("writes wait"));
}

#[needs::long]
#[test]
fn a_full_backlog_makes_the_node_busy_and_loses_nothing() {
    let all = Counters::of(1, 0, None);
    let (node, mut accepted) = (&all.nodes[&0], Vec::new());
    all.add(0, 1);
    all.knobs[&0].hang_in("apply");
    for index in 0..150 {
        let before = node.status().unwrap().counters.applied;
        accepted.push(node.propose(vec![0xFF; 1_000_000]));
        wait_until("it is chosen", || index >= 68 || node.status().unwrap().counters.applied > before);
    }
    assert_eq!(accepted.pop().unwrap().wait(), Err(NodeError::Busy.into()));
    assert_eq!(node.status().unwrap().counters.applied, 2 + 68, "the switch, one update and 64 MiB");
    all.knobs[&0].hang_in("");
    assert_eq!(accepted.into_iter().filter_map(|it| it.wait().ok()).count(), 2 * 68);
    assert_eq!(node.read("").wait().unwrap(), b"137 by 0");
}

#[needs::long]
#[test]
fn long_answers_arrive_and_bad_reads_fail_by_name_wherever_they_are_asked() {
    let all = Counters::of(3, 1, None);
    let (client, leader, bytes) = (all.cluster.client(), all.cluster.leader(), 2 * ANSWER_BYTES_MAX);
    assert_eq!(client.read(ANSWER_BYTES_MAX.to_string()).wait().unwrap().len(), ANSWER_BYTES_MAX);
    assert_eq!(client.propose("2000000").wait().unwrap().1.len(), 2_000_000);
    assert_eq!(client.read("panic").wait().unwrap_err().kind(), ErrorKind::QueryPanicked);
    assert_eq!(client.read(bytes.to_string()).wait().unwrap_err(), Failure::TooLong { bytes }.error(false));
    for id in [leader, (leader + 1) % 3, 3] {
        let read = |query: &str| all.nodes[&id].read(query).wait().map(|it| it.len());
        assert_eq!((read("2000000"), read("panic")), (Ok(2_000_000), Err(Failure::Panicked.error(false))));
        // Whichever server leads by now has no limit for its own program.
        let refused = Err(Failure::TooLong { bytes }.error(false));
        assert!(
            [refused.clone(), if id < 3 { Ok(bytes) } else { refused }].contains(&read(&bytes.to_string()))
        );
    }
    assert_eq!(client.propose(bytes.to_string()).wait().unwrap_err(), Failure::TooLong { bytes }.error(true));
    assert_eq!(client.propose("").wait().unwrap().1, b"3 by 0");
    assert!(!all.nodes.values().any(Node::is_finished));
}

#[test]
fn a_machine_that_waits_for_itself_is_refused_and_a_program_hears_of_its_panic() {
    let all = Counters::of(1, 0, None);
    let (knobs, node) = (&all.knobs[&0], &all.nodes[&0]);
    knobs.handle.set(node.handle()).unwrap();
    wait_until("the standby answers", || {
        node.propose("call").wait().unwrap().1.starts_with(b"true Err(Stopped:")
    });
    assert_eq!(node.propose("panic").wait(), Err(NodeError::OutcomeUnknown.into()));
    assert!(!node.is_serving() && node.report().is_none() && node.status().is_none());
    wait_until("it is told", || knobs.was_told("stopped (view"));
    assert!(knobs.was_told("after a panic"));
}

#[test]
fn a_callback_may_use_its_node_and_stop_it() {
    let cluster = Cluster::of(1).prepare();
    let ((give, take), (report, reported)) = (mpsc::channel::<Node>(), mpsc::channel());
    let notify = move |notice: &Notice| {
        let Notice::Event(event) = notice else { return };
        if let Ok(node) = take.recv() {
            report
                .send(node.status().is_some() && node.propose("").wait().is_ok() && node.stop().is_ok())
                .unwrap();
        } else if let Event::Role { standing: ServerRole::Stopped, .. } = event.what {
            report.send(true).unwrap();
        }
    };
    give.send(Node::start_with(&cluster.config(0), Counter([0; 2], Arc::default()), notify).unwrap())
        .unwrap();
    drop(give);
    assert_eq!([(); 2].map(|()| reported.recv_timeout(TIMEOUT)), [Ok(true); 2]);
}

#[needs::long]
#[test]
fn an_upgrade_or_a_rollback_halts_nobody_and_copies_are_compared_afterwards() {
    for versions in [&[1][..], &[1, 0]] {
        let mut all = Counters::of(3, 0, None);
        for (&version, id) in versions.iter().flat_map(|it| (0..3).map(move |id| (it, id))) {
            all.add(id, 70);
            all.stop(id).unwrap();
            all.knobs[&id].version.store(version, SeqCst);
            all.start(id);
        }
        all.add(2, 140);
        assert!(!all.nodes.values().any(Node::is_finished));
        all.assert_compared(2);
    }
}

#[needs::long]
#[test]
fn a_machine_on_its_own_disk_is_neither_replayed_nor_restored_and_is_still_compared() {
    let mut all = Counters::of(3, 0, Some([0; 2]));
    all.add(2, 200);
    all.stop(2).unwrap();
    all.knobs[&2].calls.lock().unwrap().clear();
    all.start(2);
    assert_eq!(all.nodes[&2].propose("").wait().unwrap().1, b"201 by 0");
    assert_eq!(["apply", "restore"].map(|it| all.knobs[&2].calls(it)), [1, 0]);
    all.add(2, 140);
    assert!(!all.nodes.values().any(Node::is_finished));
    all.assert_compared(2);
}

#[test]
fn a_disk_of_another_cluster_stops_its_server() {
    let mut all = Counters::of(1, 0, Some([500, 7]));
    wait_until("it stops", || all.nodes[&0].is_finished());
    assert_eq!(all.stop(0).unwrap_err().downcast_ref::<Reason>().cloned(), Some(Reason::MachineNotEmpty));
}
