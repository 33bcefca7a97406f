// Every public item of `leasehold_testbed` in a release, used once. Written by `ci/release/releases.sh record`; never edit it.

use hdrhistogram::{Histogram};
use leasehold_node::exit::{Failure};
use leasehold_store::client::{Destination};
use leasehold_testbed::load::{CLIENTS_PER_SOCKET, Generator, KeyDistribution, Load, LoadError, Measured, Traced};
use leasehold_testbed::testbed::{BenchDirectory, FreshKeys, LocalServers};
use leasehold_transport::{KeyFileError};
use std::fmt::{Debug, Display};
use std::net::{SocketAddr};
use std::path::{Path, PathBuf};
use std::process::{Child, Command};
use std::sync::atomic::{AtomicBool};
use std::time::{Duration};

fn paths() {
    { use leasehold_testbed::{load, testbed}; }
    { use leasehold_testbed::load::{CLIENTS_PER_SOCKET, Generator, KeyDistribution, Load, LoadError, Measured, Traced, run}; }
    { use leasehold_testbed::testbed::{BenchDirectory, FreshKeys, LocalServers, free_addresses, is_in_memory, processor_time}; }
}

fn items() {
    let _: usize = CLIENTS_PER_SOCKET;
    { fn f(a: &Destination, b: &Load, c: KeyDistribution, d: Duration, e: &AtomicBool) { let _: Result<Generator, LoadError> = <Generator>::connect(a, b, c, d, e); } }
    { fn f(a: &mut Generator) { let _: () = <Generator>::vary_sizes(a); } }
    { fn f(a: Generator, b: &AtomicBool, c: impl FnOnce()) { let _: Result<Measured, LoadError> = <Generator>::run(a, b, c); } }
    { fn f(a: &mut Generator, b: u64) { let _: Result<Measured, LoadError> = <Generator>::run_operations(a, b); } }
    { fn f(a: Generator) -> impl Send + Debug { a } }
    { fn f(a: KeyDistribution) {
        match a {
            KeyDistribution::Uniform => {}
            KeyDistribution::Zipf => {}
            _ => {}
        }
    } }
    { fn f(a: KeyDistribution) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Default + Debug { a } }
    { fn f(a: Load) {
        let Load { clients: _, rate: _, value_bytes: _, read_share: _, keys: _, warm_up: _, duration: _, seed: _, trace: _ } = a;
        let _: usize = a.clients;
        let _: Option<f64> = a.rate;
        let _: usize = a.value_bytes;
        let _: f64 = a.read_share;
        let _: u64 = a.keys;
        let _: Duration = a.warm_up;
        let _: Duration = a.duration;
        let _: u64 = a.seed;
        let _: bool = a.trace;
    } }
    { fn f(a: Load) -> impl Send + Sync + Clone + Debug + Default { a } }
    { fn f(a: LoadError) {
        match a {
            LoadError::Io(v0) => { let _: std::io::Error = v0; }
            LoadError::NoAnswer(v0) => { let _: Duration = v0; }
        }
    } }
    { fn f(a: LoadError) -> impl Send + Sync + Debug + std::error::Error + Display + From<std::io::Error> { a } }
    { fn f(a: Measured) {
        let Measured { updates: _, reads: _, unknown: _, unfinished: _, elapsed: _, trace: _ } = a;
        let _: Histogram<u64> = a.updates;
        let _: Histogram<u64> = a.reads;
        let _: u64 = a.unknown;
        let _: u64 = a.unfinished;
        let _: Duration = a.elapsed;
        let _: Vec<Traced> = a.trace;
    } }
    { fn f(a: &Measured, b: Duration) { let _: Duration = <Measured>::longest_pause(a, b); } }
    { fn f(a: &Measured) { let _: Histogram<u64> = <Measured>::all(a); } }
    { fn f(a: &Measured) { let _: u64 = <Measured>::operations(a); } }
    { fn f(a: Measured) -> impl Send + Sync + Clone + Debug { a } }
    { fn f(a: Traced) {
        let Traced { meant: _, latency: _, read: _ } = a;
        let _: Duration = a.meant;
        let _: Duration = a.latency;
        let _: bool = a.read;
    } }
    { fn f(a: Traced) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug { a } }
    { fn f(a: &Destination, b: &Load, c: Duration, d: &AtomicBool, e: impl FnOnce()) { let _: Result<Measured, LoadError> = leasehold_testbed::load::run(a, b, c, d, e); } }
    { fn f(a: BenchDirectory) {
        let _: PathBuf = a.path;
        let _: bool = a.is_in_memory;
        let _: Option<String> = a.notice;
    } }
    { fn f() { let _: &str = <BenchDirectory>::VARIABLE; } }
    { fn f(a: &Path) { let _: Result<BenchDirectory, Failure> = <BenchDirectory>::choose(a); } }
    { fn f(a: &Path) { let _: Result<BenchDirectory, Failure> = <BenchDirectory>::named(a); } }
    { fn f() { let _: Result<BenchDirectory, Failure> = <BenchDirectory>::in_memory(); } }
    { fn f(a: BenchDirectory) -> impl Send + Sync + Clone + Debug { a } }
    { fn f(a: &Path, b: u8, c: &str) { let _: Result<FreshKeys, KeyFileError> = <FreshKeys>::write(a, b, c); } }
    { fn f(a: &mut FreshKeys) { let _: Result<(), KeyFileError> = <FreshKeys>::add(a); } }
    { fn f(a: &FreshKeys) { let _: PathBuf = <FreshKeys>::client(a); } }
    { fn f(a: &FreshKeys, b: u8) { let _: String = <FreshKeys>::settings(a, b); } }
    { fn f(a: &FreshKeys) { let _: String = <FreshKeys>::client_settings(a); } }
    { fn f(a: FreshKeys) -> impl Send + Sync + Clone + Debug { a } }
    { fn f(a: &Path, b: Vec<SocketAddr>, c: bool, d: impl Fn(u8) -> String) { let _: Result<LocalServers, Failure> = <LocalServers>::new(a, b, c, d); } }
    { fn f(a: &mut LocalServers, b: SocketAddr, c: impl Fn(u8) -> String) { let _: Result<u8, Failure> = <LocalServers>::add(a, b, c); } }
    { fn f(a: &LocalServers, b: u8, c: &str) { let _: Result<(), Failure> = <LocalServers>::configure_with_keys(a, b, c); } }
    { fn f(a: &mut LocalServers) { let _: () = <LocalServers>::log_to_files(a); } }
    { fn f(a: &mut LocalServers, b: Failure) { let _: Failure = <LocalServers>::keep_for(a, b); } }
    { fn f(a: &LocalServers, b: u8, c: &str) { let _: Result<(), Failure> = <LocalServers>::configure(a, b, c); } }
    { fn f(a: &mut LocalServers) { let _: Result<(), Failure> = <LocalServers>::start(a); } }
    { fn f(a: &LocalServers, b: u8) { let _: Result<(), Failure> = <LocalServers>::init(a, b); } }
    { fn f(a: &mut LocalServers, b: u8) { let _: Result<(), Failure> = <LocalServers>::launch(a, b); } }
    { fn f(a: &mut LocalServers, b: u8, c: Command) { let _: Result<(), Failure> = <LocalServers>::launch_by(a, b, c); } }
    { fn f(a: &LocalServers, b: u8, c: &[&str]) { let _: Result<Command, Failure> = <LocalServers>::command(a, b, c); } }
    { fn f(a: &mut LocalServers, b: u8) { let _: Result<(), Failure> = <LocalServers>::kill(a, b); } }
    { fn f(a: &mut LocalServers, b: u8) { let _: Result<(), Failure> = <LocalServers>::stop(a, b); } }
    { fn f(a: &mut LocalServers, b: u8) { let _: Option<&mut Child> = <LocalServers>::process(a, b); } }
    { fn f(a: &LocalServers) { let _: Vec<u8> = <LocalServers>::running(a); } }
    { fn f(a: &LocalServers) { let _: Vec<u32> = <LocalServers>::process_ids(a); } }
    { fn f(a: &LocalServers) { let _: &Path = <LocalServers>::directory(a); } }
    { fn f(a: &LocalServers) { let _: &[SocketAddr] = <LocalServers>::addresses(a); } }
    { fn f(a: &LocalServers, b: u8) { let _: PathBuf = <LocalServers>::config_path(a, b); } }
    { fn f(a: &LocalServers) { let _: PathBuf = <LocalServers>::client_config_path(a); } }
    { fn f(a: &LocalServers, b: u8) { let _: PathBuf = <LocalServers>::log_path(a, b); } }
    { fn f(a: &LocalServers) { let _: Result<Destination, Failure> = <LocalServers>::destination(a); } }
    { fn f(a: LocalServers) -> impl Send + Sync { a } }
    { fn f(a: usize) { let _: std::io::Result<Vec<SocketAddr>> = leasehold_testbed::testbed::free_addresses(a); } }
    { fn f(a: &Path) { let _: std::io::Result<bool> = leasehold_testbed::testbed::is_in_memory(a); } }
    { fn f(a: &str) { let _: Option<Duration> = leasehold_testbed::testbed::processor_time(a); } }
}
