//! What a server stores about the state of its state machine: the file `trust`, and the notes of a state that it has
//! inherited from a peer. No command runs such a server, so with `RECORD_RELEASE` set the tests write the data through
//! the library.

use std::assert_matches;
use std::fs;
use std::net::{SocketAddr, UdpSocket};
use std::path::{Path, PathBuf};

use leasehold::state_machine::NotASnapshot;
use leasehold::testbed::free_addresses;
use leasehold::{Error, Node, NodeConfig, StateMachine, data};
use leasehold_engine::host::reason::Reason;
use leasehold_engine::storage::snapshot;
use leasehold_engine::storage::wal::Identity;
use serde::{Deserialize, Serialize};
use spec::{ServerId, SessionId, Slot};

use super::installation::Installation;
use super::recorded;
use crate::support::{wait_for, wait_until};

const UPDATES: u8 = 100;
/// How an entry of several leaders' log begins if it is the note of an inherited state.
const INHERITED_NOTE: &[u8] = b"\xffLM\x01\x05";

/// Keeps its updates, of one byte each. With a file, it is a database.
#[derive(Default, Serialize, Deserialize)]
struct Journal {
    updates: Vec<u8>,
    applied: Slot,
    origin: Option<u64>,
    #[serde(skip)]
    file: Option<PathBuf>,
    /// The result of every update.
    #[serde(skip)]
    result: Vec<u8>,
}

impl Journal {
    fn open(file: PathBuf) -> Self {
        let stored = file.exists().then(|| serde_json::from_str(&recorded::read(&file)).unwrap());
        Self { file: Some(file), ..stored.unwrap_or_default() }
    }

    fn save(&self) {
        self.file.iter().for_each(|file| fs::write(file, serde_json::to_string(self).unwrap()).unwrap());
    }
}

impl StateMachine for Journal {
    fn apply(&mut self, slot: Slot, update: &[u8]) -> Vec<u8> {
        self.updates.extend(update);
        self.applied = slot;
        self.save();
        self.result.clone()
    }

    fn query(&self, _: &[u8]) -> Vec<u8> {
        self.updates.clone()
    }

    fn snapshot(&self) -> Option<Vec<u8>> {
        Some(serde_json::to_vec(&(self.applied, &self.updates)).unwrap())
    }

    fn restore(&mut self, snapshot: &[u8]) -> Result<(), NotASnapshot> {
        (self.applied, self.updates) = serde_json::from_slice(snapshot).unwrap();
        self.save();
        Ok(())
    }

    fn applied(&self) -> Option<Slot> {
        self.file.as_ref().map(|_| self.applied)
    }

    fn origin(&self) -> Option<u64> {
        self.origin
    }

    fn set_origin(&mut self, origin: u64) {
        self.origin = Some(origin);
        self.save();
    }

    fn version(&self) -> u32 {
        2
    }
}

fn config(here: &Installation, server: u8, addresses: &[SocketAddr], groups: u16) -> NodeConfig {
    let mut config = NodeConfig::new(server, here.path(&server.to_string()), addresses.to_vec());
    (config.groups, config.snapshot_slots, config.insecure) = (groups, 16, true);
    if !config.data.exists() {
        data::init(&config).unwrap();
    }
    config
}

/// Several groups are merged.
fn start(config: &NodeConfig, journal: Journal) -> Result<Node, Error> {
    match config.groups {
        1 => Node::start(config, journal),
        _ => Node::start_merged(config, journal, |_| {}),
    }
}

fn start_alone(here: &Installation, groups: u16, journal: Journal) -> Result<Node, Error> {
    start(&config(here, 0, &free_addresses(1).unwrap(), groups), journal)
}

fn record_database(to: &Path, groups: u16) {
    let here = Installation::empty();
    let node = start_alone(&here, groups, Journal::open(here.path("database.json"))).unwrap();
    (0..UPDATES).for_each(|update| _ = node.propose(vec![update]).wait().unwrap());
    node.stop().unwrap();
    here.record_data(to);
    fs::copy(here.path("database.json"), to.join("database.json")).unwrap();
}

#[test]
fn a_released_file_trust_admits_its_database_and_refuses_one_of_another_origin() {
    for (name, groups) in [("database", 1), ("database-merged", 3)] {
        if let Ok(release) = std::env::var("RECORD_RELEASE") {
            record_database(&recorded::directory(&release).join(name), groups);
        }
        for path in recorded::since("27fee3b", name) {
            let here = Installation::of(&path);
            let node = start_alone(&here, groups, Journal::open(here.path("database.json"))).unwrap();
            node.propose(vec![UPDATES]).wait().unwrap();
            assert_eq!(node.read("").wait().unwrap(), Vec::from_iter(0..=UPDATES), "{name}");
            node.stop().unwrap();

            // Only the file says which origin is the right one. Without the file, this database would be adopted.
            let here = Installation::of(&path);
            let mut other = Journal::open(here.path("database.json"));
            other.origin = Some(other.origin.expect("the release has stored an origin") ^ 1);
            let reason = match start_alone(&here, groups, other) {
                Ok(node) => {
                    wait_until("the server stops", || node.is_finished());
                    node.stop().unwrap_err().downcast_ref::<Reason>().cloned()
                }
                Err(error) => error.downcast_ref::<Reason>().cloned(),
            };
            assert_matches!(reason, Some(Reason::OtherOrigin), "{name}: {reason:?}");
        }
    }
}

/// The slot of server 0's latest snapshot of group 0, and the slot up to which that snapshot calls its state a peer's.
fn latest_snapshot(here: &Installation) -> Option<(u64, Option<u64>)> {
    let slot_of = |name: &str| name.strip_prefix("0-")?.strip_suffix(".snapshot")?.parse::<u64>().ok();
    let files = fs::read_dir(here.path("0")).unwrap().map(Result::unwrap);
    let (slot, path) =
        files.filter_map(|file| Some((slot_of(file.file_name().to_str()?)?, file.path()))).max()?;
    let identity = Identity { cluster: 1, server: 0 };
    let content = snapshot::read(identity, 0, Slot(slot), &fs::read(path).ok()?).ok()?;
    // The note follows the basis of the hash and the last update, as the result of a session that no client has.
    let (_, provenance) = content.results.get(&SessionId(Slot::NONE))?;
    let note = postcard::from_bytes::<((u32, bool), Option<Slot>, u64)>(&provenance.0);
    Some((slot, note.ok().map(|(.., inherited)| inherited)))
}

fn inherited_notes(here: &Installation) -> usize {
    let log = fs::read(here.path("0/00000001.log")).unwrap();
    log.windows(INHERITED_NOTE.len()).filter(|bytes| *bytes == INHERITED_NOTE).count()
}

/// Starts servers 0 and 1 from a record, and asserts that both have every update. The socket stands in for server 2.
fn continue_heir(here: &Installation, groups: u16) -> ([Node; 2], UdpSocket) {
    let addresses = free_addresses(3).unwrap();
    let stopped = UdpSocket::bind(addresses[2]).unwrap();
    let nodes =
        [0, 1].map(|server| start(&config(here, server, &addresses, groups), Journal::default()).unwrap());
    for node in &nodes {
        assert_eq!(wait_for("a read is served", || node.read("").wait().ok()), Vec::from_iter(0..UPDATES));
    }
    (nodes, stopped)
}

/// The releases that have noted an inherited state.
fn with_heirs(name: &str) -> [PathBuf; 3] {
    ["27fee3b", "83fbb67", "451f784"].map(|release| recorded::directory(release).join(name))
}

#[test]
fn released_servers_continue_from_a_snapshot_with_a_note_of_an_inherited_state() {
    for path in with_heirs("inherited") {
        let here = Installation::of(&path);
        let (recorded_slot, inherited) = latest_snapshot(&here).unwrap();
        assert!(inherited.is_some_and(|slot| (1..=recorded_slot).contains(&slot)), "{inherited:?}");
        let (nodes, _stopped) = continue_heir(&here, 1);
        wait_until("server 0 takes a snapshot", || {
            _ = nodes[0].propose("").wait();
            latest_snapshot(&here).is_some_and(|(slot, _)| slot > recorded_slot)
        });
        nodes.into_iter().for_each(|node| node.stop().unwrap());
    }
}

#[test]
fn released_servers_that_merge_groups_continue_from_a_log_with_notes_of_an_inherited_state() {
    for path in with_heirs("inherited-merged") {
        let here = Installation::of(&path);
        assert!(inherited_notes(&here) > 0);
        let (nodes, _stopped) = continue_heir(&here, 2);
        nodes[0].propose(vec![UPDATES]).wait().unwrap();
        assert_eq!(nodes[1].read("").wait().unwrap(), Vec::from_iter(0..=UPDATES));
        nodes.into_iter().for_each(|node| node.stop().unwrap());
    }
}

fn disputers(node: &Node) -> Vec<ServerId> {
    node.report().map_or(Vec::new(), |report| report.groups[0].disputers.iter().collect())
}

/// The results of server 1 differ from those of server 0, and server 2 is down.
fn record_dispute(to: &Path) {
    let (here, addresses) = (Installation::empty(), free_addresses(3).unwrap());
    let nodes = [0, 1].map(|server| {
        let journal = Journal { result: vec![server], ..Journal::default() };
        start(&config(&here, server, &addresses, 1), journal).unwrap()
    });
    let _pending: Vec<_> = (0..UPDATES).map(|update| nodes[0].propose(vec![update])).collect();
    wait_until("server 0 is in a dispute", || !disputers(&nodes[0]).is_empty());
    nodes.into_iter().for_each(|node| node.stop().unwrap());
    here.record_data(to);
}

#[test]
fn a_released_dispute_and_the_file_starts_outlast_a_start() {
    if let Ok(release) = std::env::var("RECORD_RELEASE") {
        record_dispute(&recorded::directory(&release).join("dispute"));
    }
    for path in recorded::since("83fbb67", "dispute") {
        let here = Installation::of(&path);
        let node = start(&config(&here, 0, &free_addresses(3).unwrap(), 1), Journal::default()).unwrap();
        wait_until("the dispute is reported", || disputers(&node).contains(&ServerId(1)));
        let [then, now] = [path.join("0/starts"), here.path("0/starts")];
        wait_until("this start is noted", || recorded::read(&now) != recorded::read(&then));
        node.stop().unwrap();
        assert_eq!(recorded::read(&now).lines().next(), recorded::read(&then).lines().next());
    }
}
