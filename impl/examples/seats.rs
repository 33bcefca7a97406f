//! The program of `docs/embed.md`: seats that three servers give out, and their test in simulated clusters.
//!
//! `cargo test --release -p leasehold --example seats`

use std::collections::BTreeMap;
use std::error::Error;
use std::{env, io, process};

use leasehold::spec::Slot;
use leasehold::state_machine::NotASnapshot;
use leasehold::{Node, NodeConfig, StateMachine, data};

/// Who has which seat. Unlike a `HashMap`, it has the same order at every server.
#[derive(Default)]
struct Seats(BTreeMap<String, String>);

impl StateMachine for Seats {
    fn apply(&mut self, _: Slot, update: &[u8]) -> Vec<u8> {
        let update = String::from_utf8_lossy(update);
        match update.split_whitespace().collect::<Vec<_>>()[..] {
            ["take", _, name] if self.0.values().any(|it| it == name) => "one seat each".into(),
            ["take", seat, name] => self.0.entry(seat.into()).or_insert(name.into()).clone().into(),
            ["free", seat] => self.0.remove(seat).unwrap_or("nobody".into()).into(),
            _ => "say: take SEAT NAME, free SEAT, or who SEAT".into(),
        }
    }

    fn query(&self, seat: &[u8]) -> Vec<u8> {
        self.0.get(&*String::from_utf8_lossy(seat)).map_or("nobody", String::as_str).into()
    }

    fn snapshot(&self) -> Option<Vec<u8>> {
        Some(self.0.iter().map(|(seat, name)| format!("{seat} {name}\n")).collect::<String>().into())
    }

    fn restore(&mut self, snapshot: &[u8]) -> Result<(), NotASnapshot> {
        let mut seats = BTreeMap::new();
        for line in String::from_utf8_lossy(snapshot).lines() {
            let (seat, name) = line.split_once(' ').ok_or(NotASnapshot("a seat has no name".into()))?;
            seats.insert(seat.into(), name.into());
        }
        self.0 = seats;
        Ok(())
    }
}

fn main() {
    if let Err(error) = serve() {
        eprintln!("error: {error}");
        process::exit(1);
    }
}

fn serve() -> Result<(), Box<dyn Error>> {
    const USAGE: &str = "usage: seats init|serve SERVER ADDRESS...";
    let mut arguments = env::args().skip(1);
    let verb = arguments.next().filter(|verb| verb == "init" || verb == "serve").ok_or(USAGE)?;
    let server = arguments.next().ok_or(USAGE)?.parse()?;
    let addresses = arguments.map(|address| address.parse()).collect::<Result<_, _>>()?;
    let config = NodeConfig::new(server, format!("data-{server}").into(), addresses);
    if verb == "init" {
        // A command of its own, so that a server whose directory is missing never votes as if it were new.
        return Ok(data::init(&config)?);
    }
    let node = Node::start(&config, Seats::default())?;
    for line in io::stdin().lines() {
        let line = line?;
        let answer = match line.strip_prefix("who ") {
            Some(seat) => node.read(seat).wait()?,
            None => node.propose(line).wait()?.1,
        };
        println!("{}", String::from_utf8_lossy(&answer));
    }
    Ok(node.stop()?)
}

#[test]
fn seats_survive_faults() {
    leasehold::sim::Simulation::new(Seats::default)
        .updates(|rng| match rng.below(3) {
            0 => format!("free {}", rng.below(8)),
            _ => format!("take {} guest{}", rng.below(8), rng.below(6)),
        })
        .queries(|rng| rng.below(8).to_string())
        .invariant("nobody has two seats", |seats| {
            let names: std::collections::BTreeSet<_> = seats.0.values().collect();
            names.len() == seats.0.len()
        })
        .check();
}
