//! Tests that the load generator hides no stall, and checks the command's output.

use std::net::{SocketAddr, UdpSocket};
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use crate::support::{PROGRAM, TIMEOUT, report_of, stdout_of};
use leasehold::client::Destination;
use leasehold::config::{DEFAULT_CLUSTER, DEFAULT_DATAGRAM_BYTES, NodeConfig};
use leasehold::load::{self, Load};
use leasehold::spec::{SessionId, Slot};
use leasehold::wire::{Answer, Ask, Request, Response};
use leasehold_transport::{Origin, Received, Sender, Socket, decode};
use serde_json::Value;

/// When the server below stops answering for a while, and for how long.
const STALL_AFTER: Duration = Duration::from_millis(300);
const STALL: Duration = Duration::from_millis(300);

/// A server that applies nothing and responds immediately, except for one stall.
fn answer(mut socket: Socket, begun: &AtomicBool, over: &AtomicBool) {
    let (mut stall_at, mut received) = (None, Received::default());
    while !over.load(Ordering::Relaxed) {
        if begun.swap(false, Ordering::Relaxed) {
            stall_at = Some(Instant::now() + STALL_AFTER);
        }
        if stall_at.is_some_and(|at| at <= Instant::now()) {
            stall_at = None;
            thread::sleep(STALL);
        }
        socket.wait(Some(Duration::from_millis(10))).unwrap();
        if !socket.receive(&mut received).unwrap() {
            continue;
        }
        for (group, body) in received.messages() {
            let Request { number, ask } = decode(body).unwrap();
            let answer = match ask {
                Ask::Open { nonce } => Answer::Opened(SessionId(Slot(nonce))),
                _ => Answer::Applied { slot: Slot(1), result: "".into() },
            };
            socket.send(received.from, group, &Response { number, answer });
        }
        socket.flush();
    }
}

fn destination(server: SocketAddr) -> Destination {
    NodeConfig::new(0, "unused".into(), vec![server]).destination(None).unwrap()
}

/// Counts the operations that took at least half a stall, in both histogram and trace. One client starts `rate` operations a
/// second, or as many as it can.
fn slow_operations(rate: Option<f64>) -> u64 {
    let origin = Origin { cluster: DEFAULT_CLUSTER, sender: Sender::Server(0), generation: 1 };
    let socket = Socket::bind(([127, 0, 0, 1], 0).into(), origin, DEFAULT_DATAGRAM_BYTES, None).unwrap();
    let destination = destination(socket.address().unwrap());
    let load = Load { rate, duration: Duration::from_millis(1200), trace: true, ..Load::default() };
    let (begun, over) = (AtomicBool::new(false), AtomicBool::new(false));
    thread::scope(|scope| {
        scope.spawn(|| answer(socket, &begun, &over));
        let stop = AtomicBool::new(false);
        let on_begin = || begun.store(true, Ordering::Relaxed);
        let measured = load::run(&destination, &load, TIMEOUT, &stop, on_begin);
        over.store(true, Ordering::Relaxed);
        let measured = measured.unwrap();
        let half = STALL / 2;
        let slow = measured.updates.count_between(u64::try_from(half.as_nanos()).unwrap(), u64::MAX);
        let traced = measured.trace.iter().filter(|operation| operation.latency >= half && !operation.read);
        assert!(traced.count().abs_diff(usize::try_from(slow).unwrap()) <= 1, "the trace tells the same");
        assert!(measured.trace.is_sorted_by_key(|operation| operation.meant));
        slow
    })
}

#[test]
fn an_open_loop_counts_a_stall_for_every_operation_that_it_kept_waiting() {
    // 60 operations are scheduled during the stall, and half of them wait for at least half of it.
    let open = slow_operations(Some(200.0));
    assert!(open >= 25, "{open} operations were slow");
    assert!(slow_operations(None) < open, "a closed loop begins none while it waits");
}

/// The command's report when it starts its own servers.
fn measured(options: &str) -> Value {
    report_of(&format!(
        "bench --servers 3 --clients 5 --seconds 0.4 --warm-up 0.1 --read-share 0.5 {options}"
    ))
}

#[test]
fn the_traces_of_a_measurement_can_be_verified() {
    let directory = tempfile::tempdir().unwrap();
    let bench = "bench --servers 3 --clients 5 --seconds 0.4 --warm-up 0.1 --trace traces";
    for arguments in [bench, "verify traces"] {
        stdout_of(Command::new(PROGRAM).args(arguments.split(' ')).current_dir(&directory));
    }
    assert_eq!(directory.path().join("traces").read_dir().unwrap().count(), 3);
}

#[test]
fn the_command_starts_servers_with_keys_or_without_and_prints_one_object() {
    assert_eq!(measured("--insecure")["authenticated"], false);
    let object = measured("");
    assert_eq!(object["authenticated"], true);
    assert_eq!((&object["schema"], &object["command"]), (&1.into(), &"bench".into()));
    assert_eq!(
        (&object["servers"], &object["clients"], &object["value_bytes"]),
        (&3.into(), &5.into(), &256.into())
    );
    assert!(object["ops"].as_u64().unwrap() > 0, "{object}");
    for name in ["latency_us", "update_latency_us", "read_latency_us"] {
        let [low, high] = ["p50", "max"].map(|quantile| object[name][quantile].as_f64().unwrap());
        assert!(0.0 < low && low <= high, "{object}");
    }
    assert_eq!(object["per_server"].as_array().unwrap().len(), 3, "{object}");
}

#[test]
fn a_cluster_that_is_not_there_is_named() {
    let nobody: SocketAddr = UdpSocket::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    let (load, timeout) = (Load::default(), Duration::from_millis(50));
    let error = load::run(&destination(nobody), &load, timeout, &AtomicBool::new(false), || ());
    assert!(error.unwrap_err().to_string().contains("no client was answered within 50 ms"));
}
