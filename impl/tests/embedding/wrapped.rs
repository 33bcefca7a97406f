//! State machines that wrap the key-value store.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;

use leasehold::kv::Change;
use leasehold::spec::Slot;
use leasehold::state_machine::{Extension, NotASnapshot};
use leasehold::{ErrorKind, Node, StateMachine, Store};

use crate::support::{Cluster, wait_until};

/// Forwards the extension, if `WHOLE`.
pub(crate) struct Wrapper<const WHOLE: bool>(pub(crate) Store);

impl<const WHOLE: bool> StateMachine for Wrapper<WHOLE> {
    fn apply(&mut self, slot: Slot, update: &[u8]) -> Vec<u8> {
        self.0.apply(slot, update)
    }

    fn query(&self, query: &[u8]) -> Vec<u8> {
        self.0.query(query)
    }

    fn snapshot(&self) -> Option<Vec<u8>> {
        self.0.snapshot()
    }

    fn restore(&mut self, snapshot: &[u8]) -> Result<(), NotASnapshot> {
        self.0.restore(snapshot)
    }

    fn extension(&self) -> Option<&dyn Extension> {
        self.0.extension().filter(|_| WHOLE)
    }
}

fn with_redis() -> Cluster {
    Cluster::of(1).in_process().settings("redis = \"127.0.0.1:0\"").prepare()
}

fn assert_works_like_the_store<S: StateMachine + Send + 'static>(wrap: fn(Store) -> S) {
    let mut cluster = with_redis();
    cluster.launch_machine(0, wrap);
    let mut redis = BufReader::new(TcpStream::connect(cluster.node(0).redis().unwrap()).unwrap());
    wait_until("Redis' SET is acknowledged", || {
        redis.get_mut().write_all(b"SET k v\r\n").unwrap();
        redis.by_ref().lines().next().unwrap().unwrap() == "+OK"
    });
    let store = cluster.client().store();
    assert_eq!(store.get("k").wait().unwrap(), Some("v".into()));
    // The resolver of transactions starts under the same condition as the keeper of the quota.
    wait_until("there is a quota", || store.usage().wait().unwrap()[&0].quota.is_some());

    let notes = |machine: &mut dyn StateMachine| {
        machine.apply(Slot(1), &Change::Put { key: b"k".to_vec(), value: b"v".to_vec() }.encode());
        machine.extension().unwrap().notes(Slot(1)).to_vec()
    };
    let own = notes(&mut Store::default());
    assert!(!own.is_empty() && notes(&mut wrap(Store::default())) == own, "the change feed rests on them");
}

#[test]
fn a_wrapped_store_has_redis_a_quota_and_a_change_feed() {
    assert_works_like_the_store(Box::new);
    assert_works_like_the_store(Wrapper::<true>);
}

#[test]
fn a_wrapper_without_the_extension_is_told_what_it_lacks() {
    let cluster = with_redis();
    let error = Node::start(&cluster.config(0), Wrapper::<false>(Store::default())).unwrap_err();
    assert!(error.kind() == ErrorKind::Invalid && error.to_string().contains("`extension()`"), "{error}");
}
