//! Clients cannot take the memory or the file descriptors that a server needs.

use std::process::{Command, Stdio};

use leasehold::testbed::free_addresses;

use super::resp::Connection;
use crate::support::{Cluster, Run, Running, leasehold, wait_until};

#[cfg(target_os = "linux")]
use {
    super::resp::Value, crate::support::TIMEOUT, std::fs, std::io::Write, std::net::SocketAddr,
    std::net::TcpStream,
};

const VALUE_BYTES: usize = 900_000;

fn set_large(client: &mut Connection) {
    let set = format!("SET large {}", "v".repeat(VALUE_BYTES));
    wait_until("the value is set", || client.ask(&set) == "+OK");
}

/// A connection for which the kernel buffers little, as on a slow network.
#[cfg(target_os = "linux")]
fn narrow(server: SocketAddr) -> TcpStream {
    use nix::sys::socket::{setsockopt, sockopt};
    use rustix::net::{AddressFamily, SocketFlags, SocketType, connect, socket_with};
    let socket = socket_with(AddressFamily::INET, SocketType::STREAM, SocketFlags::CLOEXEC, None).unwrap();
    setsockopt(&socket, sockopt::RcvBuf, &4096).unwrap();
    setsockopt(&socket, sockopt::TcpMaxSeg, &1460).unwrap();
    connect(&socket, &server).unwrap();
    socket.into()
}

#[cfg(target_os = "linux")]
#[needs::long]
#[test]
fn clients_that_do_not_read_stay_within_the_manuals_memory_and_hold_up_nobody() {
    let server = free_addresses(1).unwrap()[0];
    let cluster = Cluster::of(1).settings(&format!("redis = \"{server}\"\n")).start();
    let mut reader = Connection::new(server);
    set_large(&mut reader);
    let mut stalled: Vec<_> = (0..400).map(|_| narrow(server)).collect();
    stalled.iter_mut().for_each(|client| client.write_all(b"GET large\nGET large\n").unwrap());
    for client in &stalled {
        client.set_read_timeout(Some(TIMEOUT)).unwrap();
        let _ = client.peek(&mut [0]); // Its reply has begun, or it is closed.
    }
    wait_until("a client that reads gets the value", || {
        reader.send(b"GET large\n");
        reader.receive().unwrap() == Value::Bulk(vec![b'v'; VALUE_BYTES])
    });
    let status = fs::read_to_string(format!("/proc/{}/status", cluster.process_ids()[0])).unwrap();
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:")?.strip_suffix("kB")).unwrap();
    let peak = peak.trim().parse::<usize>().unwrap() << 10;
    assert!(peak <= (256 << 20) + 4 * VALUE_BYTES, "the server took {} MiB", peak >> 20);
}

fn with_64_files(command: &Command) -> Command {
    let mut shell = Command::new("sh");
    shell
        .args(["-c", "ulimit -n 64 && exec \"$@\"", "sh"])
        .arg(command.get_program())
        .args(command.get_args());
    shell
}

#[test]
fn idle_connections_leave_descriptors_for_the_disk() {
    let [redis, page] = free_addresses(2).unwrap()[..] else { unreachable!() };
    let cluster = Cluster::of(1).settings(&format!("redis = \"{redis}\"\npage = \"{page}\"\n")).prepare();
    with_64_files(leasehold(["config", "check"]).arg(cluster.config_path(0)))
        .run()
        .assert_says(0, &["only 64 files", "12 Redis and 4 HTTP", "ulimit -n"]);
    let _server = Running(
        with_64_files(&cluster.node_command(0)).stdin(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap(),
    );
    let mut writer = Connection::new(redis);
    assert_eq!(writer.ask("CONFIG GET maxclients"), r#"*["maxclients", "12"]"#);
    let mut idle = [redis, page].map(|server| (0..64).map(|_| Connection::new(server)).collect::<Vec<_>>());
    while !cluster.data(0).join("00000002.log").exists() {
        set_large(&mut writer);
    }
    for (clients, refusal) in idle.iter_mut().zip(["max number of clients", "503"]) {
        assert!(format!("{:?}", clients[12].receive().unwrap()).contains(refusal));
    }
}
