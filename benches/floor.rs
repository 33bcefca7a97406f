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
mod system;

use std::fs::File;
use std::io::Write;
use std::net::{SocketAddr, UdpSocket};
use std::os::unix::fs::FileExt;

use criterion::measurement::WallTime;
use criterion::{AxisScale, BenchmarkGroup, PlotConfiguration, SamplingMode, Throughput};

type Group<'a> = BenchmarkGroup<'a, WallTime>;

const BLOCK_BYTES: usize = 4096;
/// The length of the file that is overwritten, in blocks.
const FILE_BLOCKS: u64 = 4096;
const DATAGRAM_BYTES: usize = 64;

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

/// A temporary file of `blocks` zero-filled blocks, on the disk that the log and the cluster are measured on.
fn file(blocks: u64) -> File {
    let mut file = tempfile::tempfile_in(disk::directory()).expect("the directory can be written");
    (0..blocks).try_for_each(|_| file.write_all(&[0; BLOCK_BYTES])).expect("the disk has room");
    file.sync_all().expect("the disk can be synced");
    file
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
    let mut offsets = (0..FILE_BLOCKS).map(|block| block * BLOCK_BYTES as u64).cycle();
    group.bench_function("overwrite", |bencher| {
        let file = opened.get_or_insert_with(|| file(FILE_BLOCKS));
        bencher.iter(|| {
            let offset = offsets.next().expect("a cycle has no end");
            file.write_all_at(&[1; BLOCK_BYTES], offset).expect("the disk can be written");
            file.sync_data().expect("the disk can be synced");
        });
    });
}

fn ping_pong(group: &mut Group<'_>) {
    system::for_each_placement(|placement, spawn| {
        let (near, far) = (socket(), socket());
        connect(&near, &far);
        connect(&far, &near);
        spawn(Box::new(move || echo(&far)));
        let mut buffer = [7; DATAGRAM_BYTES];
        group.bench_function(format!("ping-pong, {placement}"), |bencher| {
            bencher.iter(|| exchange(&near, &near, &mut buffer));
        });
        near.send(&[]).expect("loopback takes a datagram"); // stops the echo thread
    });
}

/// Sends a datagram from one socket, and waits for one at the other.
fn exchange(from: &UdpSocket, to: &UdpSocket, buffer: &mut [u8]) {
    from.send(buffer).expect("loopback takes a datagram");
    to.recv(buffer).expect("loopback brings a datagram");
}

/// Echoes datagrams until an empty one arrives.
fn echo(socket: &UdpSocket) {
    let mut buffer = [0; DATAGRAM_BYTES];
    while let Ok(length @ 1..) = socket.recv(&mut buffer) {
        if socket.send(&buffer[..length]).is_err() {
            return;
        }
    }
}

fn datagram(group: &mut Group<'_>) {
    let (near, far) = (socket(), socket());
    connect(&near, &far);
    let mut buffer = [7; DATAGRAM_BYTES];
    group.bench_function("datagram", |bencher| bencher.iter(|| exchange(&near, &far, &mut buffer)));
}

fn socket() -> UdpSocket {
    UdpSocket::bind(SocketAddr::from(([127, 0, 0, 1], 0))).expect("loopback has a free port")
}

fn connect(one: &UdpSocket, other: &UdpSocket) {
    let address = other.local_addr().expect("a bound socket has an address");
    one.connect(address).expect("loopback can be connected");
}
