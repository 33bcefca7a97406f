//! The test kit: how long its default settings take, and how much they simulate. The machine is a counter, so the time is Leasehold's.

mod harness;

use std::sync::Once;

use criterion::{Criterion, SamplingMode};
use leasehold::StateMachine;
use leasehold::sim::{Findings, Simulation};
use leasehold::state_machine::NotASnapshot;
use spec::Slot;

#[derive(Default)]
struct Counter(u64);

impl StateMachine for Counter {
    fn apply(&mut self, _: Slot, update: &[u8]) -> Vec<u8> {
        self.0 += update.len() as u64;
        self.query(b"")
    }

    fn query(&self, _: &[u8]) -> Vec<u8> {
        self.0.to_le_bytes().into()
    }

    fn snapshot(&self) -> Option<Vec<u8>> {
        Some(self.query(b""))
    }

    fn restore(&mut self, snapshot: &[u8]) -> Result<(), NotASnapshot> {
        self.0 = u64::from_le_bytes(snapshot.try_into().map_err(|_| NotASnapshot("no counter".into()))?);
        Ok(())
    }
}

fn main() {
    harness::run(10, simulation);
}

fn simulation(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("simulation");
    group.sampling_mode(SamplingMode::Flat);
    let printed = Once::new();
    group.bench_function("default settings", |bencher| {
        bencher.iter(|| {
            let findings =
                Simulation::new(Counter::default).updates(|rng| rng.below(1_000).to_string()).check();
            printed.call_once(|| print(&findings));
        });
    });
}

fn print(findings: &Findings) {
    let Findings { acknowledged, reads, snapshots, simulated_ms, .. } = *findings;
    println!(
        "\nthe default settings are {:.1} simulated minutes: {acknowledged} updates and {reads} reads of clients, \
         {snapshots} snapshots, {} kinds of fault",
        simulated_ms as f64 / 60_000.0,
        findings.faults.kinds().count()
    );
}
