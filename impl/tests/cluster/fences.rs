//! A real server's safeguards: the directory lock, its address, the lease check and resource limits.

use std::fs;
use std::process::Stdio;
use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering};
use std::thread::sleep;
use std::time::Duration;

use crate::support::{Cluster, Running, assert_there, connect, leasehold, put, wait_for, wait_until};
use leasehold::client::{Client, Destination, poll_status};
use leasehold::status::{ServerRole, Status};
use leasehold::testbed::free_addresses;
use rustix::process::{Pid, Signal, kill_process};

#[cfg(target_os = "linux")]
use {crate::support::http, std::net::TcpStream};

#[test]
fn a_second_process_on_a_directory_ends_at_once_and_names_the_first() {
    let mut cluster = Cluster::start();
    put(&cluster.client(), 0);
    let first = cluster.process(0).unwrap().id();
    let output = cluster.run_briefly(0);
    let said = &output.stderr;
    assert_eq!(output.code, 1, "{said}");
    assert!(
        said.contains(&first.to_string()) && said.contains("/0"),
        "the directory and process {first}: {said}"
    );
    put(&cluster.client(), 1);
    cluster.await_equal();
}

#[needs::long]
#[test]
fn a_server_that_is_alive_twice_is_told_of_by_the_others_and_only_the_one_at_its_address_is_heard() {
    let mut cluster = Cluster::start();
    let client = cluster.client();
    (0..20).for_each(|index| put(&client, index));
    cluster.await_equal();
    cluster.kill(0);
    // Run the same server from a copy of its directory at another address, like a backup started by mistake.
    let copy = cluster.directory().join("copy");
    fs::create_dir(&copy).unwrap();
    for file in fs::read_dir(cluster.directory().join("0")).unwrap() {
        let file = file.unwrap();
        fs::copy(file.path(), copy.join(file.file_name())).unwrap();
    }
    let listen = free_addresses(1).unwrap()[0];
    let text = fs::read_to_string(cluster.config_path(0)).unwrap().replace("data = \"0\"", "data = \"copy\"");
    let config = cluster.directory().join("copy.toml");
    fs::write(&config, format!("listen = \"{listen}\"\n{text}")).unwrap();

    cluster.launch(0);
    cluster.kill(1);
    cluster.launch(1);
    let mut twin = leasehold(["node", "--until-stdin-closes", "--config"]);
    twin.arg(config);
    let _twin =
        Running(twin.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap());
    let mut index = 20;
    wait_until("somebody tells of the twin", || {
        put(&client, index);
        index += 1;
        cluster.said(1).contains(&format!("ignoring {listen}"))
    });
    // The twin is ignored, so it neither leads nor learns anything new. The cluster carries on.
    let at_the_twin = Destination { servers: vec![listen.into()], ..cluster.destination() };
    let heard = poll_status(&at_the_twin, Duration::from_secs(5)).unwrap();
    let status = heard[0].1.clone().expect("it runs");
    assert!(status.role != ServerRole::Leading && status.lease_remaining_ms.is_none(), "{status:?}");
    (index..index + 20).for_each(|index| put(&client, index));
    cluster.await_equal();
    (0..index + 20).for_each(|index| assert_there(&client, index));
}

/// Servers connected only through the test's relay sockets, which can drop all traffic to one of them.
struct Withheld {
    servers: Cluster,
    to: Arc<AtomicU8>,
}

const NOBODY: u8 = u8::MAX;

impl Withheld {
    fn start() -> Self {
        let to = Arc::new(AtomicU8::new(NOBODY));
        let withheld = Arc::clone(&to);
        let servers = Cluster::of(3)
            .settings("lease_reads = true")
            .relayed(move |_, to, _| withheld.load(Ordering::SeqCst) != to)
            .start();
        Self { servers, to }
    }

    fn holder(&self, but: u8) -> u8 {
        let servers: Vec<_> = (0..3).filter(|&server| server != but).collect();
        let holds =
            |status: &Option<Status>| status.as_ref().is_some_and(|it| it.lease_remaining_ms.is_some());
        wait_for("somebody holds a lease", || {
            let heard =
                poll_status(&self.servers.destination_of(servers.clone()), Duration::from_millis(500))
                    .unwrap();
            Some(servers[heard.iter().position(|(_, status)| holds(status))?])
        })
    }

    /// Writes through `server` only, which should be the leader.
    fn write(&self, server: u8, value: &str) {
        connect(&self.servers.destination_of([server])).store().put("now", value).wait().unwrap();
    }
}

#[needs::long]
#[test]
fn a_leader_that_stood_still_and_hears_only_a_read_knows_by_its_clock_that_its_lease_is_over() {
    let mut cluster = Withheld::start();
    for round in 0..3 {
        let leader = cluster.holder(NOBODY);
        cluster.write(leader, &format!("old {round}"));
        let process = Pid::from_child(cluster.servers.process(leader).unwrap());
        kill_process(process, Signal::STOP).unwrap();
        cluster.to.store(leader, Ordering::SeqCst);
        let next = cluster.holder(leader);
        cluster.write(next, &format!("new {round}"));

        // The old leader resumes with this read in its socket and receives nothing else.
        let timeout = Duration::from_millis(1_500);
        let reader =
            Client::connect(&cluster.servers.destination_of([leader])).unwrap().with_timeout(timeout);
        let read = reader.store().get("now");
        sleep(Duration::from_millis(300));
        kill_process(process, Signal::CONT).unwrap();
        if let Ok(found) = read.wait() {
            assert_eq!(found, Some(format!("new {round}").into()), "it read what it held before");
        }
        cluster.to.store(NOBODY, Ordering::SeqCst);
    }
}

#[cfg(target_os = "linux")]
#[needs::long]
#[test]
fn a_server_without_file_descriptors_sheds_connections_to_its_page_and_replicates_on() {
    use rustix::process::{Resource, Rlimit, prlimit};

    /// Descriptors that the log may need for its next segment and snapshot.
    const SPARE: u64 = 6;
    let mut cluster = Cluster::start();
    let client = cluster.client();
    cluster.kill(0);
    let page = std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    let text = fs::read_to_string(cluster.config_path(0)).unwrap();
    fs::write(cluster.config_path(0), format!("page = \"{page}\"\n{text}")).unwrap();
    cluster.launch(0);
    put(&client, 0); // With its first vote a new server also saves its settings, which needs another descriptor.
    cluster.await_equal();
    let process = Pid::from_child(cluster.process(0).unwrap());
    let open = || fs::read_dir(format!("/proc/{}/fd", process.as_raw_nonzero())).unwrap().count() as u64;
    let most = open() + SPARE;
    let limit = Rlimit { current: Some(most), maximum: Some(most) };
    prlimit(Some(process), Resource::Nofile, limit).unwrap();

    // Open more idle connections than there are descriptors.
    let waiting: Vec<_> = (0..100).filter_map(|_| TcpStream::connect(page).ok()).collect();
    (0..50).for_each(|index| put(&client, index));
    cluster.await_equal();
    let (held, asked) = (open(), waiting.len());
    assert!(asked == 100 && held < 2 * most, "{held} descriptors, {asked} connections");
    drop(waiting);
    wait_until("the page comes back", || {
        matches!(http::try_request(page, "GET /status.json", ""), Ok((200, _)))
    });
    put(&client, 50);
    cluster.await_equal();
}
