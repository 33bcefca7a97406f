//! A replicated counter: a custom state machine, three servers in one program, and a tour of the node API.
//!
//! `cargo run -p leasehold --example counter`

use std::error::Error;

use leasehold::spec::Slot;
use leasehold::testbed::free_addresses;
use leasehold::{Client, Node, NodeConfig, StateMachine, data};

/// Adds numbers up.
#[derive(Default)]
struct Counter(i64);

impl StateMachine for Counter {
    /// The update is a number to add; the result is the sum. A malformed update adds zero on every server.
    fn apply(&mut self, _: Slot, update: &[u8]) -> Vec<u8> {
        let number = std::str::from_utf8(update).ok().and_then(|text| text.parse().ok()).unwrap_or(0);
        self.0 = self.0.wrapping_add(number);
        self.query(b"")
    }

    fn query(&self, _: &[u8]) -> Vec<u8> {
        self.0.to_string().into()
    }
}

pub(crate) fn main() -> Result<(), Box<dyn Error>> {
    let data = tempfile::tempdir()?;
    let servers = free_addresses(3)?;

    let mut nodes = Vec::new();
    for server in 0..3 {
        let config = NodeConfig::new(server, data.path().join(server.to_string()), servers.clone());
        data::init(&config)?;
        nodes.push(Node::start(&config, Counter::default())?);
    }

    // Propose at any node. The result arrives once that node has learnt and applied the update.
    let (slot, sum) = nodes[0].propose("40").wait()?;
    println!("slot {slot}: the sum is {}", String::from_utf8_lossy(&sum));

    // Or from anywhere, over the network.
    let config = NodeConfig::new(0, data.path().into(), servers);
    let client = Client::connect(&config.destination(None)?)?;
    client.propose("2").wait()?;
    println!("a read says {}", String::from_utf8_lossy(&client.read("").wait()?));

    // Any server that has learnt a slot can report its content.
    println!("server 0 holds in slot {slot}: {:?}", nodes[0].learnt(slot));

    for node in nodes {
        node.stop()?;
    }
    Ok(())
}
