//! Three servers under maximum update load.

use std::env;
use std::sync::atomic::AtomicBool;
use std::thread::{scope, sleep};
use std::time::Duration;

use leasehold_testbed::load::{self, Load};
use rustix::process::{Pid, Signal, kill_process};

use crate::support::{Cluster, TIMEOUT, report_of};

/// While a server lags and fetches a snapshot, its source keeps up to ten snapshot intervals of the log for it.
pub(crate) const RESIDENT_MIB_MAX: u64 = 512;

/// Allocators retain freed memory, so usage may double. A leak per update would soon far exceed that.
/// `LOADED_S=600` loads them for ten minutes.
#[test]
#[ignore = "needs the whole machine: ci/build/test.sh --slow"]
fn memory_does_not_grow_with_the_updates() {
    let seconds = env::var("LOADED_S").unwrap_or("45".into());
    for keys in ["", "--insecure"] {
        let report =
            report_of(&format!("bench --servers 3 --clients 1024 --warm-up 15 --seconds {seconds} {keys}"));
        println!("{} updates {keys}", report["ops"]);
        for server in 0..3 {
            let mib = |path| report["per_server"][server].pointer(path).unwrap().as_u64().unwrap() >> 20;
            let [first, last, most] =
                ["/resident_bytes/0", "/resident_bytes/1", "/resident_bytes_max"].map(mib);
            println!("server {server}: {first} MiB at first, {last} at last, {most} at most");
            assert!(last <= 2 * first && most <= RESIDENT_MIB_MAX, "server {server} has grown");
        }
    }
}

#[test]
#[ignore = "needs the whole machine: ci/build/test.sh --slow"]
fn a_server_that_stood_still_catches_up_under_full_load() {
    let mut cluster = Cluster::of(3).keys().production_lease().start();
    let destination = cluster.destination();
    let load = Load { clients: 1024, duration: Duration::from_secs(22), ..Load::default() };
    scope(|scope| {
        let clients = scope.spawn(|| load::run(&destination, &load, TIMEOUT, &AtomicBool::new(false), || ()));
        sleep(Duration::from_secs(6));
        let leader = cluster.leader();
        let follower = (leader + 1) % 3;
        let process = Pid::from_child(cluster.process(follower).unwrap());
        kill_process(process, Signal::STOP).unwrap();
        sleep(Duration::from_millis(1500));
        kill_process(process, Signal::CONT).unwrap();
        sleep(Duration::from_secs(8));
        assert!(
            cluster.said(leader).contains(&format!("server {follower} is silent")),
            "it did not stand still"
        );
        let said = cluster.said(follower);
        assert!(said.rfind("catching up") <= said.rfind("caught up"), "it still lags:\n{said}");

        clients.join().unwrap().unwrap();
        // Any server may fall behind for a moment.
        let later = cluster.said(follower).split_off(said.len());
        let lags = later.matches(&format!("server {follower}: catching up")).count();
        assert!(lags <= 2, "it does not keep up:\n{later}");
    });
}
