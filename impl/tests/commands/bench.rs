//! Tests that the load generator hides no stall, and checks the command's output.

use std::collections::BTreeSet;
use std::net::{SocketAddr, UdpSocket};
use std::process::Stdio;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

use crate::support::{
    Cluster, Ran, Run, Running, SetOnDrop, TIMEOUT, leasehold, report_of, stdout_of, wait_for, wait_until,
};
use leasehold::Error;
use leasehold::client::Destination;
use leasehold::client::feed::{Applied, Start, Watcher};
use leasehold::config::NodeConfig;
use leasehold::pending::wait;
use leasehold::spec::{SessionId, Slot};
use leasehold_engine::wire::client_message::{Answer, Request, RequestKind, Response};
use leasehold_node::config::{DEFAULT_CLUSTER, DEFAULT_DATAGRAM_BYTES};
use leasehold_testbed::load::{self, Generator, KeyDistribution, Load, Traced};
use leasehold_testbed::testbed::BenchDirectory;
use leasehold_transport::{Origin, Received, Sender, Socket, decode};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;

#[cfg(target_os = "linux")]
use leasehold_testbed::testbed::is_in_memory;

/// The server below stalls once, for so long, before it answers the update with this number.
const STALL: Duration = Duration::from_millis(300);
const STALLED_UPDATE: usize = 10;
/// It ends the load when so many updates have arrived. Counting them, and not the time, gives the same run on a slow machine.
const UPDATES: usize = 100;

/// A server that applies nothing and responds immediately, except for one stall.
fn answer(mut socket: Socket, stop: &AtomicBool, over: &AtomicBool) {
    let (mut updates, mut received) = (BTreeSet::new(), Received::default());
    while !over.load(Ordering::Relaxed) {
        socket.wait(Some(Duration::from_millis(10))).unwrap();
        if !socket.receive(&mut received).unwrap() {
            continue;
        }
        for (group, body) in received.messages() {
            let Request { number, ask } = decode(body).unwrap();
            // A retry has the same number.
            if matches!(ask, RequestKind::Update(_)) && updates.insert(number) {
                match updates.len() {
                    STALLED_UPDATE => thread::sleep(STALL),
                    UPDATES => stop.store(true, Ordering::Relaxed),
                    _ => {}
                }
            }
            let answer = match ask {
                RequestKind::Open { nonce } => Answer::Opened(SessionId(Slot(nonce))),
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

/// The operations of one client of that server, which starts `rate` of them a second, or as many as it can.
fn operations(rate: Option<f64>) -> Vec<Traced> {
    let origin = Origin { cluster: DEFAULT_CLUSTER, sender: Sender::Server(0), generation: 1 };
    let socket = Socket::bind(([127, 0, 0, 1], 0).into(), origin, DEFAULT_DATAGRAM_BYTES, None).unwrap();
    let destination = destination(socket.address().unwrap());
    let load = Load { rate, duration: TIMEOUT, trace: true, ..Load::default() };
    let (stop, over) = (AtomicBool::new(false), AtomicBool::new(false));
    let measured = thread::scope(|scope| {
        scope.spawn(|| answer(socket, &stop, &over));
        let _over = SetOnDrop(&over);
        load::run(&destination, &load, TIMEOUT, &stop, || ()).unwrap()
    });
    // The histogram rounds, so the line between fast and slow is drawn where one of its buckets begins.
    let half = measured.updates.lowest_equivalent(u64::try_from((STALL / 2).as_nanos()).unwrap());
    let is_slow = |operation: &&Traced| operation.latency >= Duration::from_nanos(half) && !operation.read;
    let traced = measured.trace.iter().filter(is_slow).count();
    assert_eq!(traced as u64, measured.updates.count_between(half, u64::MAX), "the trace tells the same");
    assert!(measured.trace.is_sorted_by_key(|operation| operation.meant));
    measured.trace
}

#[test]
fn an_open_loop_counts_a_stall_for_every_operation_that_it_kept_waiting() {
    // 60 operations are due during the stall, and half of them wait for at least half of it. A slow machine only adds to that.
    let open = operations(Some(200.0));
    let slow = open.iter().filter(|operation| operation.latency >= STALL / 2).count();
    assert!(slow >= 30, "{slow} operations were slow: {open:?}");

    let closed = operations(None);
    assert!(closed.iter().any(|operation| operation.latency >= STALL), "{closed:?}");
    let follows = |pair: &[Traced]| pair[1].meant >= pair[0].meant + pair[0].latency;
    assert!(closed.windows(2).all(follows), "a closed loop begins none while it waits: {closed:?}");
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
        stdout_of(leasehold(arguments.split(' ')).current_dir(&directory));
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

#[test]
fn a_generator_runs_exactly_the_operations_asked_for_until_nobody_answers() {
    let mut cluster = Cluster::start();
    // Enough clients for two workers, which share the count.
    let load = Load { clients: load::CLIENTS_PER_SOCKET + 2, read_share: 0.5, ..Load::default() };
    let connect = |timeout| {
        let never = AtomicBool::new(false);
        Generator::connect(&cluster.destination(), &load, KeyDistribution::Uniform, timeout, &never)
    };
    let mut generator = connect(TIMEOUT).unwrap();
    for count in [0, 1, 1000] {
        let measured = generator.run_operations(count).unwrap();
        assert_eq!((measured.operations(), measured.unknown), (count, 0));
        assert!(count == 0 || !measured.elapsed.is_zero());
    }
    let mut impatient = wait_for("sessions open", || connect(Duration::from_millis(500)).ok());
    (0..3).for_each(|server| cluster.kill(server));
    assert!(impatient.run_operations(1).unwrap_err().to_string().contains("no client was answered"));
}

/// A file system in memory, and one on a disk.
#[cfg(target_os = "linux")]
const MEMORY: &str = "/dev/shm";
#[cfg(target_os = "linux")]
const DISK: &str = "/var/tmp";

/// Runs a brief measurement of one local server, with these environment variables.
fn bench(options: &str, variables: &[(&str, &str)]) -> Ran {
    let mut command = leasehold("bench --servers 1 --clients 2 --seconds 0.2 --warm-up 0".split(' '));
    command.args(options.split_whitespace()).env_remove(BenchDirectory::VARIABLE);
    command.envs(variables.iter().copied()).run()
}

/// Checks where the servers of a measurement kept their data, and that the report says so. Returns the standard error.
#[cfg(target_os = "linux")]
fn assert_data_in(directory: &str, options: &str, variables: &[(&str, &str)]) -> String {
    let output = bench(&format!("--json {options}"), variables);
    assert!(output.is_success(), "{output:?}");
    let (object, said) = (serde_json::from_str::<Value>(&output.stdout).unwrap(), output.stderr);
    assert!(said.contains(&format!("Server logs are in {directory}/leasehold-")), "{said}");
    let is_durable = !is_in_memory(directory.as_ref()).unwrap();
    assert_eq!((&object["data"], &object["durable"]), (&directory.into(), &is_durable.into()));
    assert_eq!(said.contains("nothing is durable"), !is_durable, "{said}");
    said
}

#[cfg(target_os = "linux")]
#[test]
fn a_temporary_directory_in_memory_is_replaced_by_one_on_a_disk() {
    let said = assert_data_in(DISK, "", &[("TMPDIR", MEMORY)]);
    assert!(said.contains("/dev/shm is in memory, so the data goes to /var/tmp"), "{said}");
}

#[cfg(target_os = "linux")]
#[test]
fn a_named_directory_is_used_even_in_memory_and_the_flag_beats_the_variable() {
    assert_data_in(MEMORY, "", &[(BenchDirectory::VARIABLE, MEMORY)]);
    assert_data_in(MEMORY, "--data /dev/shm", &[(BenchDirectory::VARIABLE, DISK)]);
}

#[cfg(target_os = "linux")]
#[test]
fn data_in_memory_is_called_not_durable() {
    assert!(bench("--data /dev/shm", &[]).stdout.starts_with("NOT DURABLE: "));
}

#[test]
fn options_that_cannot_work_are_refused_with_the_reason() {
    for (options, reason) in [
        (
            "--data /no/such/directory",
            "in /no/such/directory: entity not found. Name a directory that exists",
        ),
        ("--key-distribution normal", "possible values: uniform, zipf"),
    ] {
        let output = bench(options, &[]);
        assert_eq!(output.code, 2, "{output:?}");
        assert!(output.stderr.contains(reason), "{output:?}");
    }
}

#[needs::long]
#[test]
fn zipf_writes_the_first_of_a_million_keys_and_uniform_does_not() {
    let cluster = Cluster::start();
    // Each client makes at least one update. Under Zipf, each of the first three keys gets more than 2 % of them.
    let writes_first_keys = |distribution: &str| {
        let mut watcher = wait(Watcher::begin(&cluster.client(), b"", Start::Now, None)).unwrap();
        let mut command =
            leasehold("bench --clients 1000 --keys 1000000 --seconds 0.01 --warm-up 0 --config".split(' '));
        stdout_of(command.arg(cluster.client_config_path()).args(["--key-distribution", distribution]));
        cluster.client().store().put("end", distribution).wait().unwrap();
        let mut written = BTreeSet::new();
        while !written.contains("end") {
            let mut note = |applied: Applied| {
                let keys = applied.effects.into_iter().map(|effect| String::from_utf8(effect.key).unwrap());
                written.extend(keys.map(|key| key.rsplit('/').next().unwrap().to_owned()));
                Ok::<_, Error>(())
            };
            wait(watcher.advance(&mut note)).unwrap();
        }
        ["0", "1", "2"].iter().all(|&key| written.contains(key))
    };
    assert!(!writes_first_keys("uniform"));
    assert!(writes_first_keys("zipf"));
}

#[test]
fn a_running_cluster_has_only_its_own_keys_after_a_measurement_that_ends_or_is_interrupted() {
    let cluster = Cluster::of(3).groups(2).start();
    let store = cluster.client().store();
    store.put("key 0", "mine").wait().unwrap();
    for (seconds, code) in [("0.2", 0), ("1000", 130)] {
        let mut command = leasehold(["bench", "--warm-up", "0", "--seconds", seconds, "--config"]);
        let mut bench =
            Running(command.arg(cluster.client_config_path()).stdout(Stdio::null()).spawn().unwrap());
        if code != 0 {
            wait_until("it writes", || store.count().wait().unwrap().is_ok_and(|keys| keys > 100));
            kill_process(Pid::from_child(&bench.0), Signal::INT).unwrap();
        }
        assert_eq!(bench.0.wait().unwrap().code(), Some(code));
        assert_eq!(cluster.run("kv list").stdout, "key 0\tmine\n");
    }
}
