//! Executors in this process, whose machines hang, panic, miscount or give long answers.

use std::assert_matches;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use leasehold::merged::Client;
use leasehold::state_machine::ANSWER_BYTES_MAX;
use leasehold::{ErrorKind, Node, StateMachine};
use leasehold_engine::server::Stopped;
use spec::Slot;

use crate::support::{Cluster, wait_until};

/// Answers a number with so many bytes, and anything else with its count.
#[derive(Clone, Default)]
struct Machine {
    count: Arc<AtomicU64>,
    /// It hangs while a test holds this.
    brake: Arc<Mutex<()>>,
}

impl StateMachine for Machine {
    fn apply(&mut self, _: Slot, update: &[u8]) -> Vec<u8> {
        self.count.fetch_add(1, SeqCst);
        self.query(update)
    }

    fn query(&self, query: &[u8]) -> Vec<u8> {
        drop(self.brake.lock());
        assert_ne!(query, b"panic");
        let count = self.count.load(SeqCst).to_string().into();
        String::from_utf8_lossy(query).parse().map_or(count, |bytes| vec![0; bytes])
    }
}

struct Executors {
    nodes: Vec<Node>,
    machines: [Machine; 3],
    said: Arc<Mutex<String>>,
    client: Client,
    _cluster: Cluster,
}

fn start() -> Executors {
    let (cluster, machines, said) =
        (Cluster::of(3).groups(3).configure(), <[Machine; 3]>::default(), Arc::<Mutex<String>>::default());
    let start = |(server, machine): (u8, &Machine)| {
        cluster.init(server);
        let said = Arc::clone(&said);
        Node::start_merged(&cluster.config(server), machine.clone(), move |notice| {
            said.lock().unwrap().push_str(&format!("{server}: {notice}\n"));
        })
        .unwrap()
    };
    let nodes = (0..).zip(&machines).map(start).collect();
    let client = Client::over(&cluster.client().with_timeout(Duration::from_secs(60))).unwrap();
    Executors { nodes, machines, said, client, _cluster: cluster }
}

#[test]
fn a_majority_whose_machines_hang_still_orders_and_says_what_is_slow() {
    let it = start();
    let brakes = [0, 1].map(|server| it.machines[server].brake.lock());
    for count in 1..=9 {
        assert_eq!(it.client.propose("").wait().unwrap().0, Slot(count));
    }
    assert_eq!(it.client.read("").wait().unwrap(), b"9");
    wait_until("the alarm", || it.said.lock().unwrap().contains("1: alarm: the state machine is slow"));
    drop(brakes);
    assert_eq!(it.nodes[1].read("").wait().unwrap(), b"9");
}

#[test]
fn a_query_that_outlasts_its_requests_is_answered() {
    let it = start();
    it.client.propose("").wait().unwrap();
    wait_until("all have applied it", || it.nodes.iter().all(|node| node.read("").wait().is_ok()));
    let (brakes, read) = (it.machines.each_ref().map(|it| it.brake.lock()), it.client.read(""));
    let read = std::thread::spawn(|| read.wait());
    wait_until("the alarm", || it.said.lock().unwrap().contains("the state machine is slow"));
    drop(brakes);
    assert_eq!(read.join().unwrap().unwrap(), b"1");
}

#[test]
fn a_panic_in_a_query_or_too_long_an_answer_fails_only_that_request() {
    let (it, too_long) = (start(), (ANSWER_BYTES_MAX + 1).to_string());
    assert_matches!(it.client.read("panic").wait(), Err(ref error) if error.kind() == ErrorKind::QueryPanicked);
    assert!(it.nodes.iter().all(|node| node.read("panic").wait().is_err()));
    assert_matches!(it.client.read(&too_long).wait(), Err(ref error) if error.kind() == ErrorKind::TooLong && error.to_string().contains("answer too long"));
    assert_eq!(it.client.read("2000000").wait().unwrap().len(), 2_000_000);

    let [long, refused, short] = ["2000000", &too_long, ""].map(|update| it.client.propose(update));
    assert_eq!(long.wait().unwrap().1.len(), 2_000_000);
    let error = refused.wait().unwrap_err();
    assert!(error.kind() == ErrorKind::ResultLost && error.may_be_applied());
    assert_eq!(short.wait().unwrap().1, b"3");
    assert!(it.nodes.iter().all(|node| node.read("").wait().unwrap() == b"3"));
}

#[test]
fn a_miscounting_executor_stops_as_diverged() {
    let mut it = start();
    it.machines[2].count.store(1_000, SeqCst);
    it.nodes[0].propose("").wait().unwrap();
    wait_until("it halts", || it.nodes[2].is_finished());
    assert_matches!(it.nodes.remove(2).stop(), Err(ref error) if matches!(error.downcast_ref(), Some(Stopped::Diverged(_))));
    assert_eq!(it.client.propose("").wait().unwrap().1, b"2");
}
