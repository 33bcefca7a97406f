//! The data of a server that merges three groups: entries in its log, and the groups' snapshots, which hold a shared snapshot. No command runs such a server,
//! so with `RECORD_RELEASE` set the test writes the data through the library.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use leasehold::merged::Layer;
use leasehold::state_machine::NotASnapshot;
use leasehold::testbed::free_addresses;
use leasehold::{Node, NodeConfig, StateMachine};
use leasehold_engine::server::SnapshotPolicy;
use leasehold_engine::storage::snapshot;
use leasehold_engine::storage::wal::Identity;
use spec::{LocalTime, ServerId, Slot};

use super::installation::Installation;
use super::recorded;
use crate::support::wait_until;

const GROUPS: u16 = 3;
const UPDATES: u8 = 150;

/// Keeps its updates, of one byte each, in their order.
#[derive(Default)]
struct Journal {
    updates: Vec<u8>,
    /// How many of them came from a shared snapshot.
    restored: u8,
    is_primary: bool,
}

impl StateMachine for Journal {
    fn apply(&mut self, _: Slot, update: &[u8]) -> Vec<u8> {
        self.updates.extend(update);
        Vec::new()
    }

    fn query(&self, query: &[u8]) -> Vec<u8> {
        match query {
            b"restored" => vec![self.restored],
            b"is primary" => vec![self.is_primary.into()],
            _ => self.updates.clone(),
        }
    }

    fn pass_time(&mut self, _: ServerId, _: LocalTime) -> Option<Vec<u8>> {
        self.is_primary = true;
        None
    }

    fn snapshot(&self) -> Option<Vec<u8>> {
        Some(self.updates.clone())
    }

    fn restore(&mut self, snapshot: &[u8]) -> Result<(), NotASnapshot> {
        (self.updates, self.restored) = (snapshot.into(), snapshot.len().try_into().unwrap());
        Ok(())
    }
}

fn start(here: &Installation, snapshot_slots: u64) -> Node {
    let mut config = NodeConfig::new(0, here.path("0"), free_addresses(1).unwrap());
    (config.groups, config.snapshot_slots, config.insecure) = (GROUPS, snapshot_slots, true);
    if !config.data.exists() {
        leasehold::data::init(&config).unwrap();
    }
    Node::start_merged(&config, Journal::default(), |_| {}).unwrap()
}

fn record(to: &Path) {
    let here = Installation::empty();
    // The last updates are in no snapshot, shared or not.
    for (snapshot_slots, updates) in [(16, 0..UPDATES - 10), (1_000, UPDATES - 10..UPDATES)] {
        let node = start(&here, snapshot_slots);
        // The server gives its updates to the groups that it leads, in turn.
        let leads = |group| node.group(group).status().is_some_and(|it| it.lease_remaining_ms.is_some());
        wait_until("it leads all groups", || (0..GROUPS).all(leads));
        wait_until("it writes shared snapshots", || node.read("is primary").wait().unwrap() == [1]);
        for update in updates {
            node.propose(vec![update]).wait().unwrap();
        }
        node.stop().unwrap();
    }
    here.record_data(to);
}

fn names(directory: &Path) -> impl Iterator<Item = String> + use<> {
    fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap())
}

/// Loads each snapshot without the log, which could hide that one is unreadable. Returns their groups.
fn load_snapshots(data: &Path) -> BTreeSet<u16> {
    let layer = Layer::<Journal>::new(ServerId(0), GROUPS, None, SnapshotPolicy::default(), 1);
    let load = |name: String| {
        let (group, slot) = name.strip_suffix(".snapshot")?.split_once('-').unwrap();
        let (group, slot) = (group.parse().unwrap(), Slot(slot.parse().unwrap()));
        let file = fs::read(data.join(&name)).unwrap();
        let state = snapshot::read(Identity { cluster: 1, server: 0 }, group, slot, &file).unwrap().state.0;
        assert!(layer.machine(group).loader().unwrap()(&mut &state[..]).is_ok(), "{name}");
        Some(group)
    };
    names(data).filter_map(load).collect()
}

#[test]
fn a_released_server_that_merges_groups_continues_with_every_update_in_its_place() {
    if let Ok(release) = std::env::var("RECORD_RELEASE") {
        record(&recorded::directory(&release).join("merged"));
    }
    for path in recorded::since("56a154b", "merged") {
        assert_eq!(load_snapshots(&path.join("0")), (0..GROUPS).collect());
        let here = Installation::of(&path);
        let node = start(&here, 1_000);
        assert_eq!(node.propose(vec![UPDATES]).wait().unwrap().0, Slot(u64::from(UPDATES) + 1));
        assert_eq!(node.read("").wait().unwrap(), Vec::from_iter(0..=UPDATES));
        let restored = node.read("restored").wait().unwrap()[0];
        assert!((1..UPDATES).contains(&restored), "a shared snapshot and entries are both read: {restored}");
        node.stop().unwrap();
    }
}
