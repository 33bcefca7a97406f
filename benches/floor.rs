//! The machine's limits, without any Leasehold code. Compare every other bench with these rows, as a ratio within the same run.
//!
//! - `append`: append 4 KiB to a file and `fdatasync` it. The file grows, so each sync also writes its length.
//! - `overwrite`: the same within a file that is filled with zeros already, as the log's segments are. No
//!   durable update can take less than one of these.
//! - `ping-pong, 1 CPU`: 64 B over loopback UDP to another thread and back, both blocking and on the same CPU. No
//!   request of a client can take less.
//! - `ping-pong, 2 CPUs`: the same with a CPU for each, which is idle when the datagram comes. In a virtual machine
//!   waking it can cost more than all the rest, and where the servers run is up to the scheduler. Left
//!   out where this process may use one CPU only. On macOS the two rows are one, `any CPUs`.
//! - `datagram`: one 64 B datagram sent and received by the same thread, so there is no wake-up: the cost of the
//!   two system calls. Processing a datagram should be cheap by comparison.

mod disk;
mod harness;
mod platform;
mod primitives;

use std::io::Write;

use criterion::measurement::WallTime;
use criterion::{AxisScale, BenchmarkGroup, PlotConfiguration, SamplingMode, Throughput};

use primitives::{
    BLOCK_BYTES, DATAGRAM_BYTES, connect, exchange, file, for_each_round_trip, overwrites, socket,
};

type Group<'a> = BenchmarkGroup<'a, WallTime>;

fn main() {
    harness::run(40, |criterion| {
        let mut group = criterion.benchmark_group("floor");
        group.sampling_mode(SamplingMode::Flat).throughput(Throughput::Elements(1));
        group.plot_config(PlotConfiguration::default().summary_scale(AxisScale::Logarithmic));
        append(&mut group);
        overwrite(&mut group);
        ping_pong(&mut group);
        datagram(&mut group);
    });
}

fn append(group: &mut Group<'_>) {
    let mut opened = None;
    group.bench_function("append", |bencher| {
        let file = opened.get_or_insert_with(|| file(0));
        bencher.iter(|| {
            file.write_all(&[1; BLOCK_BYTES]).expect("the disk can be written");
            file.sync_data().expect("the disk can be synced");
        });
    });
}

fn overwrite(group: &mut Group<'_>) {
    let mut opened = None;
    group.bench_function("overwrite", |bencher| bencher.iter(opened.get_or_insert_with(overwrites)));
}

fn ping_pong(group: &mut Group<'_>) {
    for_each_round_trip(|placement, round_trip| {
        group.bench_function(format!("ping-pong, {placement}"), |bencher| bencher.iter(&mut *round_trip));
    });
}

fn datagram(group: &mut Group<'_>) {
    let (near, far) = (socket(), socket());
    connect(&near, &far);
    let mut buffer = [7; DATAGRAM_BYTES];
    group.bench_function("datagram", |bencher| bencher.iter(|| exchange(&near, &far, &mut buffer)));
}
