//! Cost of encoding messages into datagrams and decoding them, checksums included: `encode` and `decode` in messages per
//! second, for a Propose with a 256 B value, one with a 4,000 B value, and an Accept, the shortest message of the normal
//! case.
//!
//! Datagrams are filled up to the default limit of 1,200 bytes, as they are under load: four Proposes or more than
//! a hundred Accepts share one. The long Propose travels in three pieces.
//!
//! Compare with `floor/datagram`, which is paid once per datagram, not per message.

mod harness;

use std::hint::black_box;

use benches::datagrams::{accept, datagrams_of, long_propose, pack, packer, propose, unpack, unpacker};
use criterion::{BenchmarkId, Criterion, Throughput};

/// Messages in one iteration.
const MESSAGES: usize = 1000;

fn main() {
    harness::run(40, codec);
}

fn codec(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("codec");
    group.throughput(Throughput::Elements(MESSAGES as u64));
    let messages = [("propose", propose()), ("long propose", long_propose()), ("accept", accept())];
    for (name, message) in messages {
        let mut packer = packer();
        group.bench_function(BenchmarkId::new("encode", name), |bencher| {
            bencher.iter(|| {
                pack(&mut packer, &message, MESSAGES, |datagram| {
                    black_box(datagram);
                });
            });
        });
        let (mut datagrams, mut unpacker) = (datagrams_of(&message, MESSAGES), unpacker());
        group.bench_function(BenchmarkId::new("decode", name), |bencher| {
            bencher.iter(|| {
                let decoded: usize =
                    datagrams.iter_mut().map(|datagram| unpack(&mut unpacker, datagram)).sum();
                assert_eq!(decoded, MESSAGES);
            });
        });
    }
}
