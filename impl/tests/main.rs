//! All integration tests, in one binary to save link time. `cargo test -p leasehold --test all recovery::` runs one file's tests.
//! Ignored tests need other programs or the whole machine; `ci/build/test.sh --slow` runs them.

mod cluster;
mod commands;
mod embedding;
mod faults;
mod golden;
mod manual;
mod releases;
mod sim;
mod store;
mod support;
