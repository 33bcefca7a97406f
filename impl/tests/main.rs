//! All integration tests, in one binary to save link time. `cargo test -p leasehold --test all recovery::` runs one file's tests.
//! Ignored tests need other programs or the whole machine; `ci/test.sh --slow` runs them.

mod backup;
mod bench;
mod campaign;
mod clients;
mod demo;
mod divergence;
mod doctor;
mod embedded;
mod examples;
mod faults;
mod fences;
mod full_disk;
mod golden;
mod hostile;
mod invariant;
mod keys;
mod load;
mod members;
mod names;
mod offers;
mod options;
mod partitions;
mod platform;
mod processes;
mod recovery;
mod redis;
mod redis_clients;
mod releases;
mod repair;
mod scripts;
mod settings;
mod simulation;
mod snapshots;
mod support;
mod wall_clock;
