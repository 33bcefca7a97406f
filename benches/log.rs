//! Cost of durability: votes for 256 B values appended to the write-ahead log and synced, in records per second.
//! `1 record a sync` models a single client, and `64 records a sync` many clients that share a sync.
//!
//! Compare with `floor/overwrite`: a log sync is one write and one `fdatasync` in a zero-filled file, so `1 record a sync`
//! should come close to it. `floor/append` is the cost without zero-filling.

mod disk;
mod harness;

use criterion::{Criterion, SamplingMode, Throughput};
use leasehold_engine::storage::wal::{Identity, Log};
use spec::{Record, ServerId, Slot, View};
use tempfile::TempDir;

const GROUP: u16 = 0;
const VIEW: View = View::new(7, ServerId(0));

fn main() {
    harness::run(40, log);
}

fn log(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("log");
    group.sampling_mode(SamplingMode::Flat);
    let value = benches::value();
    for (name, records) in [("1 record a sync", 1), ("64 records a sync", 64)] {
        let (mut opened, mut slots) = (None, 1_u64..);
        group.throughput(Throughput::Elements(records as u64)).bench_function(name, |bencher| {
            let (log, _) = opened.get_or_insert_with(new_log);
            bencher.iter(|| {
                for slot in slots.by_ref().take(records) {
                    let command = benches::update(slot, &value);
                    log.append(GROUP, &Record::Vote { view: VIEW, slot: Slot(slot), command });
                }
                log.sync().expect("the disk can be written");
            });
        });
    }
}

fn new_log() -> (Log, TempDir) {
    let directory = tempfile::tempdir_in(disk::directory()).expect("the directory can be written");
    let identity = Identity { cluster: 1, server: 0 };
    Log::create(directory.path(), identity, 0).expect("the log can be begun");
    let (log, _) = Log::open(directory.path(), identity).expect("the log can be opened");
    (log, directory)
}
