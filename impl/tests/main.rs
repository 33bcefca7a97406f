//! Everything that is tested from outside the library. One program, as each would take as long to link: `cargo test -p leasehold --test all
//! recovery::` runs the tests of one file. The ignored ones need other programs or the whole machine: `ci/test.sh --slow` runs them.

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
mod processes;
mod recovery;
mod redis;
mod redis_clients;
mod repair;
mod scripts;
mod settings;
mod simulation;
mod snapshots;
mod support;
mod wall_clock;
