//! While no tick is committed, no front end returns a key long after its end, and other keys stay readable.

use leasehold::spec::{LocalTime, Slot};
use leasehold::state_machine::Extension;
use leasehold::testbed::free_addresses;
use leasehold::{StateMachine, Store};

use super::resp::Connection;
use crate::support::{Cluster, http, wait_until};

/// A store that is never asked for a tick.
struct WithoutTicks(Store);

impl StateMachine for WithoutTicks {
    fn apply(&mut self, slot: Slot, update: &[u8]) -> Vec<u8> {
        self.0.apply(slot, update)
    }

    fn query(&self, query: &[u8]) -> Vec<u8> {
        self.0.query(query)
    }

    fn note_time(&mut self, now: LocalTime) -> bool {
        self.0.note_time(now)
    }

    fn extension(&self) -> Option<&dyn Extension> {
        self.0.extension()
    }
}

#[test]
fn an_overdue_key_is_not_returned_and_holds_up_no_other() {
    let ports = free_addresses(2).unwrap();
    let settings = format!("redis = \"{}\"\npage = \"{}\"\npage_store = \"read-write\"", ports[0], ports[1]);
    let mut cluster = Cluster::of(1).settings(&settings).in_process().prepare();
    cluster.launch_machine(0, WithoutTicks);
    cluster.assert_says("kv put other fine", 0, &[]);
    let mut redis = Connection::new(ports[0]);
    assert_eq!(redis.ask("SET token valid PX 1"), "+OK");
    wait_until("the key is overdue", || !cluster.run("kv --timeout-ms 300 get token").is_success());

    let replies = redis.ask_all("GET other\nGET token\nGET other");
    assert!(
        replies[0] == "\"fine\"" && replies[1].starts_with("-CLUSTERDOWN") && replies[2] == replies[0],
        "{replies:?}"
    );
    assert_eq!(http::request(ports[1], "GET /kv/token", "").0, 503);
    for command in ["get --stale token", "list", "export"] {
        let ran = cluster.run(&format!("kv --timeout-ms 300 {command}"));
        assert!(ran.code == 24 && !ran.stdout.contains("valid"), "{ran:?}");
    }
    cluster.assert_says("kv get other", 0, &["fine"]);
    cluster.assert_says("kv list --prefix other", 0, &["fine"]);
}
