//! The example `own_io`, as real processes that are killed, and whose logs are torn and damaged.
//! With a filter, `cargo test` builds no examples, so run `cargo build -p spec --examples` first.

use std::fs::{self, File};
use std::io::Write;
use std::net::UdpSocket;
use std::path::PathBuf;
use std::process::{Child, Command, Output, Stdio};
use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicUsize};
use std::sync::{Mutex, mpsc};
use std::time::{Duration, Instant};
use std::{env, process, thread};

use spec::{Outcome, SessionId, Update};
use tempfile::TempDir;

/// Generous: a busy machine must not fail a test.
const TIMEOUT: Duration = Duration::from_secs(120);

/// The example as `cargo test` has built it.
fn own_io(words: &[&str]) -> Command {
    let tests = env::current_exe().unwrap();
    let program = tests.ancestors().map(|above| above.join("examples/own_io")).find(|path| path.exists());
    let mut command = Command::new(program.expect("`cargo build -p spec --examples` builds `own_io`"));
    command.args(words);
    command
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).trim_end().into()
}

#[track_caller]
fn assert_refused(command: &mut Command, reason: &str) {
    let Output { status, stderr, .. } = command.output().unwrap();
    assert!(status.code() == Some(1) && text(&stderr).contains(reason), "{command:?}: {}", text(&stderr));
}

#[track_caller]
fn wait_for<T>(what: &str, mut look: impl FnMut() -> Option<T>) -> T {
    let begun = Instant::now();
    loop {
        if let Some(found) = look() {
            return found;
        }
        assert!(begun.elapsed() < TIMEOUT, "never: {what}");
        thread::sleep(Duration::from_millis(10));
    }
}

/// A free loopback address. Its port is below those that the kernel gives out, and no other test of this process gets
/// it.
fn free_address() -> String {
    static TAKEN: AtomicU32 = AtomicU32::new(0);
    wait_for("a port is free", || {
        let port = 10_000 + (process::id() % 1_000 * 20 + TAKEN.fetch_add(1, SeqCst)) % 20_000;
        Some(format!("127.0.0.1:{port}")).filter(|address| UdpSocket::bind(address).is_ok())
    })
}

/// The frame of the example's logs and datagrams.
fn frame(body: &[u8]) -> Vec<u8> {
    let checked = [&u32::try_from(body.len()).unwrap().to_le_bytes()[..], body].concat();
    let mut crc = !0_u32;
    for bit in checked.iter().flat_map(|byte| (0..8).map(move |place| u32::from(byte >> place & 1))) {
        crc = if crc & 1 == bit { crc >> 1 } else { crc >> 1 ^ 0xEDB8_8320 };
    }
    [&(!crc).to_le_bytes()[..], &checked].concat()
}

/// The requests and replies among the example's datagrams, in their places.
#[derive(Debug, serde::Serialize, serde::Deserialize)]
enum Datagram {
    Peer,
    Submit(u64, spec::Command<(String, String)>),
    Get(u64, String),
    Reply(u64, Outcome, Option<String>),
}

struct Cluster {
    directory: TempDir,
    addresses: [String; 3],
    processes: Mutex<[Option<Child>; 3]>,
}

impl Cluster {
    /// Creates all logs, and starts these servers.
    fn start(running: &[usize]) -> Self {
        let (directory, addresses) = (tempfile::tempdir().unwrap(), [(); 3].map(|()| free_address()));
        let cluster = Self { directory, addresses, processes: Mutex::default() };
        (0..3).for_each(|id| assert!(cluster.command("init", id).status().unwrap().success()));
        running.iter().for_each(|&id| cluster.launch(id));
        cluster
    }

    fn servers(&self) -> String {
        self.addresses.join(",")
    }

    fn log(&self, id: usize) -> PathBuf {
        self.directory.path().join(format!("{id}.log"))
    }

    fn command(&self, name: &str, id: usize) -> Command {
        own_io(&[name, &self.servers(), &id.to_string(), self.log(id).to_str().unwrap()])
    }

    fn launch(&self, id: usize) {
        let process = self.command("serve", id).arg("--until-stdin-closes").stdin(Stdio::piped()).spawn();
        self.processes.lock().unwrap()[id] = Some(process.unwrap());
    }

    /// Sends SIGKILL to a server, which must have run until now.
    fn kill(&self, id: usize) {
        let mut process = self.processes.lock().unwrap()[id].take().unwrap();
        let ended = process.try_wait().unwrap();
        process.kill().and_then(|()| process.wait()).unwrap();
        assert_eq!(ended, None, "server {id} has stopped");
    }

    /// Sends a request to one server, and waits a moment for the reply.
    fn ask(&self, id: usize, request: &Datagram) -> Option<(Outcome, Option<String>)> {
        let (socket, mut buffer) = (UdpSocket::bind("127.0.0.1:0").unwrap(), [0; 2048]);
        socket.connect(&self.addresses[id]).unwrap();
        socket.set_read_timeout(Some(Duration::from_secs(1))).unwrap();
        socket.send(&frame(&postcard::to_vec(request).unwrap())).ok()?;
        let length = socket.recv(&mut buffer).ok()?;
        match postcard::from_bytes(&buffer[8..length]).unwrap() {
            Datagram::Reply(_, outcome, value) => Some((outcome, value)),
            other => panic!("{other:?}"),
        }
    }

    /// The server that serves a read, and the value.
    fn read(&self, key: &str) -> (usize, Option<String>) {
        static TAGS: AtomicU32 = AtomicU32::new(0);
        let read_at = |id| match self.ask(id, &Datagram::Get(TAGS.fetch_add(1, SeqCst).into(), key.into()))? {
            (Outcome::Applied, value) => Some((id, value)),
            _ => None,
        };
        let runs = |&id: &usize| self.processes.lock().unwrap()[id].is_some();
        wait_for("a leader serves a read", || (0..3).filter(runs).find_map(read_at))
    }

    fn leader(&self) -> usize {
        self.read("").0
    }

    /// Whether the example's own client says that the put is done.
    fn put(&self, key: &str) -> bool {
        own_io(&["put", &self.servers(), key, &format!("value of {key}")]).output().unwrap().status.success()
    }

    /// Lets three clients write while `fault` runs, with at least ten acknowledged updates before and after it.
    /// Returns the keys of all acknowledged updates.
    fn under_updates(&self, fault: impl FnOnce()) -> Vec<String> {
        struct SetOnDrop<'a>(&'a AtomicBool);
        impl Drop for SetOnDrop<'_> {
            fn drop(&mut self) {
                self.0.store(true, SeqCst);
            }
        }
        static KEYS: AtomicUsize = AtomicUsize::new(0);
        let (is_over, (acknowledge, acknowledged)) = (AtomicBool::new(false), mpsc::channel());
        let mut keys = Vec::new();
        thread::scope(|scope| {
            let _end = SetOnDrop(&is_over);
            for _ in 0..3 {
                scope.spawn(|| {
                    while !is_over.load(SeqCst) {
                        let key = format!("key {}", KEYS.fetch_add(1, SeqCst));
                        if self.put(&key) {
                            acknowledge.send(key).unwrap();
                        }
                    }
                });
            }
            let next = |_| acknowledged.recv_timeout(TIMEOUT).expect("updates are acknowledged");
            keys.extend((0..10).map(next));
            fault();
            keys.extend(acknowledged.try_iter());
            keys.extend((0..10).map(next));
        });
        keys.into_iter().chain(acknowledged.try_iter()).collect()
    }

    #[track_caller]
    fn assert_has(&self, keys: &[String]) {
        for key in keys {
            assert_eq!(self.read(key).1, Some(format!("value of {key}")), "an acknowledged update is lost");
        }
    }

    fn append_to_log(&self, id: usize, bytes: &[u8]) {
        File::options().append(true).open(self.log(id)).unwrap().write_all(bytes).unwrap();
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        for process in self.processes.get_mut().into_iter().flatten().flatten() {
            _ = process.kill().and_then(|()| process.wait());
        }
    }
}

#[test]
fn no_acknowledged_update_is_lost_when_the_leader_is_killed_and_its_last_record_is_torn() {
    let (cluster, mut killed) = (Cluster::start(&[0, 1, 2]), 0);
    let mut keys = cluster.under_updates(|| {
        killed = cluster.leader();
        cluster.kill(killed);
    });
    // That record may have been synced. Losing it is safe only because the two others have elected a leader since.
    let log = File::options().write(true).open(cluster.log(killed)).unwrap();
    log.set_len(log.metadata().unwrap().len() - 3).unwrap();
    keys.extend(cluster.under_updates(|| {
        // From here on, the restarted server is needed for the majority.
        let successor = cluster.leader();
        cluster.launch(killed);
        cluster.kill(successor);
    }));
    cluster.assert_has(&keys);
}

#[test]
fn a_killed_leaders_torn_log_is_enough_to_keep_every_acknowledged_update() {
    let (cluster, mut leader) = (Cluster::start(&[0, 1]), 0);
    let keys = cluster.under_updates(|| {
        leader = cluster.leader();
        [leader, 1 - leader].into_iter().for_each(|id| cluster.kill(id));
        // A write that a power failure has cut short. Server 2 has never run, so no other copy is left.
        cluster.append_to_log(leader, &frame(&[7; 40])[..30]);
        [leader, 2].into_iter().for_each(|id| cluster.launch(id));
    });
    cluster.assert_has(&keys);

    // The records after the tear can be read too. This time the file has grown, and the bytes never came.
    cluster.kill(leader);
    cluster.append_to_log(leader, &[0; 100]);
    cluster.kill(2);
    [0, 1].into_iter().for_each(|id| cluster.launch(id));
    cluster.assert_has(&keys);
}

#[test]
fn a_retry_gets_its_first_result_and_is_not_applied_again_even_after_a_restart() {
    let cluster = Cluster::start(&[0, 1, 2]);
    let submit = |command: spec::Command<_>| {
        let request = Datagram::Submit(1, command);
        let is_done = |(outcome, _): &(Outcome, _)| matches!(outcome, Outcome::Opened(_) | Outcome::Applied);
        wait_for("a request is done", || cluster.ask(cluster.leader(), &request).filter(is_done))
    };
    let [ann, bob] = [1, 2].map(|nonce| match submit(spec::Command::Open { nonce }) {
        (Outcome::Opened(session), _) => session,
        other => panic!("{other:?}"),
    });
    let put = |session: SessionId, sequence, value: &str| {
        submit(spec::Command::Update(Update { session, sequence, value: ("k".into(), value.into()) })).1
    };
    assert_eq!(put(bob, 1, "first"), None);
    assert_eq!(put(ann, 1, "second").unwrap(), "first");
    assert_eq!(put(bob, 2, "third").unwrap(), "second");
    (0..3).for_each(|id| cluster.kill(id));
    (0..3).for_each(|id| cluster.launch(id));
    assert_eq!(put(ann, 1, "second").unwrap(), "first");
    assert_eq!(cluster.read("k").1.unwrap(), "third");
}

#[test]
fn a_server_refuses_a_log_that_is_damaged_missing_or_anothers_and_changes_nothing() {
    let cluster = Cluster::start(&[0, 1]);
    wait_for("a put is done", || cluster.put("k").then_some(()));
    assert_refused(&mut cluster.command("serve", 0), "cannot bind");
    cluster.kill(0);
    assert_refused(&mut cluster.command("init", 0), "exists");

    let whole = fs::read(cluster.log(0)).unwrap();
    let first = whole.iter().position(|&byte| byte == b'\n').unwrap() + 1;
    // In the first frame's checksum, length and body.
    for offset in [0, 7, 8] {
        let mut damaged = whole.clone();
        damaged[first + offset] ^= 0x40;
        fs::write(cluster.log(0), &damaged).unwrap();
        assert_refused(&mut cluster.command("serve", 0), &format!("0.log: damaged at byte {first}"));
        assert_eq!(fs::read(cluster.log(0)).unwrap(), damaged);
    }
    fs::copy(cluster.log(2), cluster.log(0)).unwrap();
    assert_refused(&mut cluster.command("serve", 0), "it is no own_io log of server 0");
    fs::remove_file(cluster.log(0)).unwrap();
    assert_refused(&mut cluster.command("serve", 0), "`init` creates");
    assert!(!cluster.log(0).exists());
}

#[test]
fn servers_ignore_garbage_and_overlong_puts_and_catch_up_on_the_longest_that_are_allowed() {
    let (cluster, socket) = (Cluster::start(&[0, 1]), UdpSocket::bind("127.0.0.1:0").unwrap());
    let opening = Datagram::Submit(1, spec::Command::Open { nonce: 1 });
    let session = wait_for("a session is opened", || match cluster.ask(cluster.leader(), &opening)? {
        (Outcome::Opened(session), _) => Some(session),
        _ => None,
    });
    let update = Update { session, sequence: 1, value: ("long".to_owned(), "x".repeat(8_160)) };
    let overlong = postcard::to_vec(&Datagram::Submit(2, spec::Command::Update(update))).unwrap();
    for garbage in [vec![], vec![0; 8], vec![0xFF; 9_000], frame(&[]), frame(&[0xFF; 50]), frame(&overlong)] {
        cluster.addresses[..2].iter().for_each(|address| _ = socket.send_to(&garbage, address).unwrap());
    }
    // Together these values are longer than a datagram.
    let keys: Vec<_> = (0..20).map(|number| format!("{number:507}")).collect();
    keys.iter().for_each(|key| wait_for("a put is done", || cluster.put(key).then_some(())));
    cluster.kill(cluster.leader());
    cluster.launch(2);
    cluster.assert_has(&keys);
    let printed = || own_io(&["get", &cluster.servers(), "long"]).output().unwrap().stderr;
    wait_for("the client finds no such key", || text(&printed()).contains("no such key").then_some(()));
}

#[needs::long]
#[test]
fn a_client_gives_up_without_a_majority() {
    let cluster = Cluster::start(&[0]);
    let _silent = [1, 2].map(|id| UdpSocket::bind(&cluster.addresses[id]).unwrap());
    assert_refused(&mut own_io(&["put", &cluster.servers(), "k", "v"]), "a majority must run");
}

#[test]
fn bad_arguments_are_refused_by_name() {
    let (address, directory) = (free_address(), tempfile::tempdir().unwrap());
    let many = Vec::from_iter((1..=65).map(|port| format!("127.0.0.1:{port}"))).join(",");
    for (words, reason) in [
        (&["serve"][..], "usage:"),
        (&["init", "localhost", "0", "log"], "'localhost' is not IP:PORT"),
        (&["init", "0.0.0.0:7000", "0", "log"], "definite address"),
        (&["init", &format!("{address},{address}"), "0", "log"], "of its own"),
        (&["init", &many, "0", "log"], "1 to 64 servers"),
        (&["init", &address, "1", "log"], "must be a number below 1"),
        (&["put", &address, "k", &"v".repeat(1024)], "1024 bytes"),
    ] {
        assert_refused(own_io(words).current_dir(&directory), reason);
    }
    assert_eq!(fs::read_dir(&directory).unwrap().count(), 0);
}

#[test]
fn the_demonstration_reads_its_three_values_and_leaves_no_file() {
    let directory = tempfile::tempdir().unwrap();
    // The output ends only when the servers, which share it, have ended too.
    let output = own_io(&[]).env("TMPDIR", directory.path()).output().unwrap();
    assert!(output.status.success() && text(&output.stdout).contains("[10, 20, 30]"), "{output:?}");
    assert_eq!(fs::read_dir(&directory).unwrap().count(), 0);
}
