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
mod feed;
mod fences;
#[cfg(target_os = "linux")]
mod full_disk;
mod golden;
mod hostile;
mod invariant;
mod keys;
mod kinds;
mod kit;
mod ledger;
mod lineage;
mod load;
mod machine_backup;
mod manual;
mod members;
mod merged;
mod names;
#[cfg(target_os = "linux")]
mod networks;
mod offers;
mod options;
mod outsiders;
mod partitions;
mod plans;
mod platform;
mod processes;
mod quota;
mod recovery;
mod redis;
mod redis_clients;
mod releases;
mod removed_directory;
mod repair;
mod runs;
mod runtimes;
mod scripts;
mod settings;
mod sim;
mod snapshots;
mod supervisors;
mod support;
mod verdict;
mod wall_clock;
mod wrapped;
