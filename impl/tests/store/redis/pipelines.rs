//! Long pipelines, their order across groups, and whole-store reads during writes.

use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::scope;

use super::resp::{Connection, Value};
use super::start;
use crate::support::wait_until;

fn is_late(reply: &str) -> bool {
    ["-UNKNOWN", "-CLUSTERDOWN", "-TRYAGAIN"].iter().any(|code| reply.contains(code))
}

#[test]
fn a_client_may_send_more_than_the_sockets_hold_before_it_reads_a_reply() {
    const COMMANDS: usize = 400;
    let (_cluster, servers) = start("");
    let (mut client, text) = (Connection::new(servers[0]), "x".repeat(100_000));
    let command = format!("*2\r\n$4\r\nECHO\r\n${}\r\n{text}\r\n", text.len());
    (0..COMMANDS).for_each(|_| client.send(command.as_bytes()));
    let echo = Value::Bulk(text.into());
    assert!((0..COMMANDS).all(|_| client.receive().unwrap() == echo));
}

/// Runs `read` until it has returned true `times` times, while another client keeps sending `write(round)`.
fn during_writes(
    write: impl Fn(usize) -> String + Sync,
    times: usize,
    read: impl Fn(&mut Connection) -> bool,
) {
    struct Stop<'a>(&'a AtomicBool);
    impl Drop for Stop<'_> {
        fn drop(&mut self) {
            self.0.store(true, Ordering::Relaxed);
        }
    }
    let (_cluster, servers) = start("groups = 3\n");
    let (mut writer, mut reader) = (Connection::new(servers[0]), Connection::new(servers[1]));
    for key in 0..20 {
        let probe = format!("SET {key} 007\nINCR {key}\nDEL {key}");
        wait_until("every group has today's rules", || {
            let replies = writer.ask(&probe);
            replies.starts_with("+OK-ERR value is not") && replies.ends_with(":1")
        });
    }
    wait_until("the first round is written", || !is_late(&writer.ask(&write(0))));
    let is_over = AtomicBool::new(false);
    scope(|scope| {
        let _stop = Stop(&is_over);
        scope.spawn(|| {
            for round in (1..).take_while(|_| !is_over.load(Ordering::Relaxed)) {
                if is_late(&writer.ask(&write(round))) {
                    is_over.store(true, Ordering::Relaxed); // That write may come at any time, so no order holds any more.
                }
            }
        });
        for _ in 0..times {
            wait_until("a read is answered", || is_over.load(Ordering::Relaxed) || read(&mut reader));
        }
    });
}

#[needs::long]
#[test]
fn whoever_sees_a_later_write_of_a_pipeline_sees_the_earlier_ones_in_other_groups() {
    // Short pipelines go group by group, long ones as a transaction.
    let write = |round| {
        let keys = if round % 2 == 0 { 40 } else { 4 };
        (0..keys).map(|key| format!("SET k{key} {round}")).collect::<Vec<_>>().join("\n")
    };
    let keys: String = (0..40).map(|key| format!(" k{key}")).collect();
    during_writes(write, 100, |reader| {
        let reply = reader.ask(&format!("MGET{keys}"));
        let rounds: Vec<u64> = reply.split('"').filter_map(|round| round.parse().ok()).collect();
        assert!(is_late(&reply) || (rounds.len() == 40 && rounds.iter().rev().is_sorted()), "{reply}");
        !is_late(&reply)
    });
}

#[needs::long]
#[test]
fn keys_and_dbsize_see_no_transaction_in_part() {
    let write = |round| {
        let deletions: String = (0..8).map(|key| format!(" k{key}")).collect();
        format!("MULTI\nDEL{deletions}\nSET k{} 1\nEXEC", round % 8)
    };
    during_writes(write, 60, |reader| {
        let replies = reader.ask_all("KEYS *\nDBSIZE");
        assert!(is_late(&replies[0]) || replies[0].matches('k').count() == 1, "{replies:?}");
        assert!(is_late(&replies[1]) || replies[1] == ":1", "{replies:?}");
        !is_late(&replies.concat())
    });
}
