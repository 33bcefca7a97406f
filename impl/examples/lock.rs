//! A lock that expires unless it is renewed in time. It doubles as leader election: the holder leads.
//!
//! A holder cannot know whether it was paused for too long, so it gets a fencing token: the slot at which it took the lock.
//! Later holders have higher tokens, and the protected resource rejects tokens lower than one it has seen.
//!
//! `cargo run -p leasehold --example lock`. `lock.py` beside it does the same from Python.

use std::error::Error;
use std::hash::{BuildHasher, RandomState};
use std::thread;
use std::time::Duration;

use leasehold::Node;
use leasehold::client::Client;
use leasehold::config::NodeConfig;
use leasehold::data;
use leasehold::kv::{Action, Condition, Lifetime, Outcome, Step, Store};
use leasehold::testbed::free_addresses;

/// How long a holder may go without renewing its lock.
const TERM: Lifetime = Lifetime::Millis(300);
/// Retry interval while waiting for the lock.
const PAUSE: Duration = Duration::from_millis(50);

/// An acquired lock.
struct Lock {
    name: &'static str,
    /// A number unique to this acquisition.
    holder: Vec<u8>,
    /// Higher than that of every earlier holder.
    token: u64,
}

impl Lock {
    /// Waits until the lock is free, and takes it.
    fn acquire(client: &Client, name: &'static str) -> Result<Self, leasehold::Error> {
        let holder = RandomState::new().hash_one(name).to_string().into_bytes();
        loop {
            let put = Action::Put { value: holder.clone(), lifetime: TERM };
            let put = Step::new(name, put).only_if(Condition::Absent);
            let (slot, outcomes) = client.store().steps(vec![put]).wait()?;
            if outcomes == [Outcome::Done] {
                return Ok(Self { name, holder, token: slot.0 });
            }
            thread::sleep(PAUSE);
        }
    }

    /// Extends the lock by a term. Returns false if it was already lost.
    fn renew(&self, client: &Client) -> Result<bool, leasehold::Error> {
        self.if_held(client, Action::Live(TERM))
    }

    /// Releases the lock. Returns false if it was already lost.
    fn release(self, client: &Client) -> Result<bool, leasehold::Error> {
        self.if_held(client, Action::Delete)
    }

    fn if_held(&self, client: &Client, action: Action) -> Result<bool, leasehold::Error> {
        let step = Step::new(self.name, action).only_if(Condition::Equals(self.holder.clone()));
        Ok(client.store().steps(vec![step]).wait()?.1 == [Outcome::Done])
    }
}

/// The protected resource. It rejects tokens older than one it has seen.
#[derive(Default)]
struct Storage {
    token: u64,
    written: Vec<&'static str>,
}

impl Storage {
    fn write(&mut self, lock: &Lock, text: &'static str) -> bool {
        let is_current = lock.token >= self.token;
        if is_current {
            self.token = lock.token;
            self.written.push(text);
        }
        is_current
    }
}

fn main() -> Result<(), Box<dyn Error>> {
    let data = tempfile::tempdir()?;
    let servers = free_addresses(3)?;
    let mut nodes = Vec::new();
    for server in 0..3 {
        let config = NodeConfig::new(server, data.path().join(server.to_string()), servers.clone());
        data::init(&config)?;
        nodes.push(Node::start(&config, Store::default())?);
    }
    let destination = NodeConfig::new(0, data.path().into(), servers).destination(None)?;
    let [ann, bob] = [Client::connect(&destination)?, Client::connect(&destination)?];
    let mut storage = Storage::default();

    let old = Lock::acquire(&ann, "leader")?;
    assert!(storage.write(&old, "first"));
    println!("Ann leads with token {}, and falls asleep", old.token);

    let new = Lock::acquire(&bob, "leader")?;
    assert!(new.token > old.token && storage.write(&new, "second"));
    println!("Bob leads with token {}: Ann did not renew the lock for a term", new.token);

    // Ann wakes up and still believes that she leads.
    assert!(!storage.write(&old, "late"));
    assert!(!old.renew(&ann)?);
    println!("what Ann writes now is refused, and she learns that she lost the lock");

    assert!(new.renew(&bob)? && new.release(&bob)?);
    assert_eq!(storage.written, ["first", "second"]);
    Ok(())
}
