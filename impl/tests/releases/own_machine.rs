//! The data of a program's own state machine: its backups, the file `machine`, and a log with the markers of two versions. No command
//! runs such a server, so with `RECORD_RELEASE` set the test writes the data through the library.

use std::fs;
use std::path::Path;

use leasehold::state_machine::NotASnapshot;
use leasehold::testbed::free_addresses;
use leasehold::{Node, NodeConfig, StateMachine, Store, backup, data};
use spec::Slot;

use super::installation::Installation;
use super::recorded;
use crate::support::wait_until;

const UPDATES: u8 = 60;
const MARKER: &[u8] = b"\xffleasehold hash";

/// Keeps the bytes of its updates, so it shows a marker that is taken for one.
struct Journal {
    updates: Vec<u8>,
    version: u32,
}

impl StateMachine for Journal {
    fn apply(&mut self, _: Slot, update: &[u8]) -> Vec<u8> {
        self.updates.extend(update);
        self.version.to_le_bytes().into()
    }

    fn query(&self, _: &[u8]) -> Vec<u8> {
        self.updates.clone()
    }

    fn snapshot(&self) -> Option<Vec<u8>> {
        Some(self.updates.clone())
    }

    fn restore(&mut self, snapshot: &[u8]) -> Result<(), NotASnapshot> {
        self.updates = snapshot.into();
        Ok(())
    }

    fn version(&self) -> u32 {
        self.version
    }
}

fn config(here: &Installation, groups: u16) -> NodeConfig {
    let mut config = NodeConfig::new(0, here.path("0"), free_addresses(1).unwrap());
    (config.groups, config.insecure) = (groups, true);
    config
}

/// Several groups are merged.
fn start(config: &NodeConfig, version: u32) -> Node {
    let journal = Journal { updates: Vec::new(), version };
    match config.groups {
        1 => Node::start(config, journal).unwrap(),
        _ => Node::start_merged(config, journal, |_| {}).unwrap(),
    }
}

fn markers(data: &Path) -> usize {
    let log = fs::read(data.join("00000001.log")).unwrap();
    log.windows(MARKER.len()).filter(|bytes| *bytes == MARKER).count()
}

fn record(to: &Path, groups: u16) {
    let here = Installation::empty();
    let mut config = config(&here, groups);
    data::init(&config).unwrap();
    // The first version's marker is in a snapshot, and the second's in the log only.
    for (version, snapshot_slots, updates) in [(1, 16, 0..UPDATES - 10), (2, 1_000, UPDATES - 10..UPDATES)] {
        config.snapshot_slots = snapshot_slots;
        let (before, node) = (markers(&config.data), start(&config, version));
        updates.for_each(|update| _ = node.propose(vec![update]).wait().unwrap());
        wait_until("the log has the version's marker", || groups > 1 || markers(&config.data) > before);
        node.back_up(here.path("backup")).wait().unwrap();
        node.stop().unwrap();
    }
    here.record_data(to);
    fs::copy(here.path("backup"), to.join("backup")).unwrap();
}

fn assert_continues(config: &NodeConfig) {
    let node = start(config, 2);
    node.propose(vec![UPDATES]).wait().unwrap();
    assert_eq!(node.read("").wait().unwrap(), Vec::from_iter(0..=UPDATES));
    node.stop().unwrap();
}

#[test]
fn a_released_state_machine_continues_from_its_log_with_markers_and_from_its_backup() {
    for (name, groups) in [("own-machine", 1), ("own-machine-merged", 3)] {
        if let Ok(release) = std::env::var("RECORD_RELEASE") {
            record(&recorded::directory(&release).join(name), groups);
        }
        for path in recorded::since("f578dc5", name) {
            let (old, new) = (Installation::of(&path), Installation::empty());
            assert_continues(&config(&old, groups));

            let mut restored = config(&new, groups);
            restored.cluster += 1;
            backup::restore(&restored, path.join("backup")).unwrap();
            assert_continues(&restored);
        }
    }
}

#[test]
fn a_released_file_machine_is_believed_over_the_content_of_its_directory() {
    for path in recorded::since("f578dc5", "own-machine") {
        for (other, kind) in [("own-machine-merged", "merged groups"), ("one-group", "the key-value store")] {
            let here = Installation::of(&path);
            let refusal = |started: Result<Node, leasehold::Error>| started.unwrap_err().to_string();
            assert!(refusal(Node::start(&config(&here, 1), Store::default())).contains("own state machine"));
            fs::copy(path.with_file_name(other).join("0/machine"), here.path("0/machine")).unwrap();
            let journal = Journal { updates: Vec::new(), version: 2 };
            assert!(refusal(Node::start(&config(&here, 1), journal)).contains(kind), "{other}");
        }
    }
}
