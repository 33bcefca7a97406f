//! The Redis protocol on real servers: access control, and linearizability while leaders are killed.

mod budgets;
mod dead_groups;
mod differential;
mod new_cluster;
mod overdue;
mod pipelines;
mod resp;
mod sentinel;

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{scope, sleep};
use std::time::{Duration, Instant};

use crate::support::{Cluster, SetOnDrop, TIMEOUT, wait_for, wait_until};
use leasehold::testbed::free_addresses;
use leasehold_engine::support::rng::Rng;
use stateright::semantics::register::{Register, RegisterOp, RegisterRet};
use stateright::semantics::{ConsistencyTester, LinearizabilityTester};

/// A minimal client for the replies in these tests.
struct Client(BufReader<TcpStream>);

/// A string, number or status; `None` for a missing key; or an error.
type Reply = Result<Option<String>, String>;

impl Client {
    fn new(server: SocketAddr) -> io::Result<Self> {
        let stream = TcpStream::connect(server)?;
        stream.set_nodelay(true)?;
        stream.set_read_timeout(Some(TIMEOUT))?;
        Ok(Self(BufReader::new(stream)))
    }

    fn ask(&mut self, words: &[&str]) -> io::Result<Reply> {
        let mut command = format!("*{}\r\n", words.len());
        for word in words {
            write!(command, "${}\r\n{word}\r\n", word.len()).expect("there is room");
        }
        self.0.get_mut().write_all(command.as_bytes())?;
        self.reply()
    }

    fn reply(&mut self) -> io::Result<Reply> {
        let mut line = String::new();
        if self.0.read_line(&mut line)? == 0 {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        let (kind, text) = line.trim_end().split_at(1);
        let length = text.parse();
        match (kind, length) {
            ("-", _) => Ok(Err(text.into())),
            ("$", Ok(-1)) => Ok(Ok(None)),
            ("$", Ok(length)) => {
                let mut bytes = vec![0; usize::try_from(length).expect("a length") + 2];
                self.0.read_exact(&mut bytes)?;
                bytes.truncate(bytes.len() - 2);
                Ok(Ok(Some(String::from_utf8_lossy(&bytes).into())))
            }
            _ => Ok(Ok(Some(text.into()))),
        }
    }
}

/// Starts three servers and returns them with their Redis addresses.
fn start(more: &str) -> (Cluster, Vec<SocketAddr>) {
    let doors = free_addresses(3).unwrap();
    let settings = |server: u8| format!("redis = \"{}\"\n{more}", doors[usize::from(server)]);
    let cluster = Cluster::of(3).settings_by(settings).start();
    (cluster, doors)
}

/// Connects as soon as the server is listening.
fn connect(server: SocketAddr) -> Client {
    wait_for("the server lets a client in", || Client::new(server).ok())
}

#[test]
fn any_server_answers_and_one_without_a_quorum_says_so_in_time() {
    let (mut cluster, doors) = start("");
    let mut clients: Vec<_> = doors.iter().map(|&door| connect(door)).collect();
    wait_until("there is a leader", || clients[0].ask(&["SET", "k", "0"]).unwrap() == Ok(Some("OK".into())));
    for (at, round) in (0..3).cycle().zip(0..30) {
        let value = round.to_string();
        assert_eq!(clients[at].ask(&["SET", "k", &value]).unwrap(), Ok(Some("OK".into())));
        for client in &mut clients {
            assert_eq!(client.ask(&["GET", "k"]).unwrap(), Ok(Some(value.clone())));
        }
    }
    cluster.kill(1);
    cluster.kill(2);
    let update = clients[0].ask(&["SET", "k", "lost?"]).unwrap().unwrap_err();
    assert!(update.starts_with("UNKNOWN outcome unknown"), "{update}");
    sleep(Duration::from_secs(1)); // Longer than any lease.
    let read = clients[0].ask(&["GET", "k"]).unwrap().unwrap_err();
    assert!(read.starts_with("CLUSTERDOWN"), "{read}");
}

#[needs::long]
#[test]
fn with_clients_named_a_password_decides_who_may_do_what() {
    // The output of `printf secret | sha256sum`.
    let hash = "2bb80d537b1da3e38bd30361aa855686bde0eacd7162fef6a25fe97bf527a25b";
    let client =
        |name, role| format!("{{ name = \"{name}\", password_sha256 = \"{hash}\", role = \"{role}\" }}");
    let clients = [client("ann", "read-write"), client("default", "read-only")].join(", ");
    let (_cluster, doors) = start(&format!("redis_clients = [{clients}]\n"));
    let (mut stranger, mut client) = (connect(doors[0]), connect(doors[0]));
    let mut ask = |words: &[&str]| match client.ask(words).unwrap() {
        Ok(text) => text.unwrap_or_default(),
        Err(error) => error.split(' ').next().unwrap_or_default().into(),
    };
    assert_eq!(ask(&["SET", "k", "v"]), "NOAUTH");
    assert_eq!(ask(&["AUTH", "ann", "wrong"]), "WRONGPASS");
    assert_eq!(ask(&["GET", "k"]), "NOAUTH");
    assert_eq!(ask(&["AUTH", "secret"]), "OK");
    assert_eq!(ask(&["SET", "k", "v"]), "NOPERM");
    assert_eq!(ask(&["AUTH", "ann", "secret"]), "OK");
    wait_until("there is a leader", || ask(&["SET", "k", "v"]) == "OK");
    assert_eq!(ask(&["GET", "k"]), "v");
    assert_eq!([ask(&["RESET"]), ask(&["SET", "k", "w"])], ["RESET", "NOAUTH"]);
    let is_gone = || stranger.0.get_mut().write_all(b"\r\n").is_err();
    wait_until("who has no password loses its place", is_gone);
}

#[test]
fn what_is_no_command_ends_its_connection_and_nothing_else() {
    let (_cluster, doors) = start("");
    let mut other = connect(doors[0]);
    for bytes in ["*1\r\n*1\r\n", "*99999999999\r\n", "*1\r\n$-5\r\n", &"*1\r\n".repeat(100_000)] {
        let mut client = connect(doors[0]);
        let _ = client.0.get_mut().write_all(bytes.as_bytes()); // It may be cut short.
        let told = client.reply();
        assert!(told.as_ref().map_or(true, Result::is_err), "{told:?}");
        assert!(client.reply().is_err(), "it is over");
    }
    let mut page = connect(doors[0]).0;
    page.get_mut().write_all(b"POST / HTTP/1.1\r\nHost: localhost\r\n\r\nSET k v\r\n").unwrap();
    let mut told = String::new();
    page.read_to_string(&mut told).expect("it is over");
    assert!(told.starts_with("-ERR Protocol error") && told.lines().count() == 1, "{told}");
    assert_eq!(other.ask(&["PING"]).unwrap(), Ok(Some("PONG".into())));
}

#[needs::long]
#[test]
fn a_key_lasts_as_long_as_its_lifetime_is_said_to() {
    let (_cluster, doors) = start("");
    let mut client = resp::Connection::new(doors[0]);
    for poll in ["PTTL k", "SET other 1\nPTTL k"] {
        wait_until("there is a leader", || client.ask("SET k v PX 900") == "+OK");
        let mut promised = Instant::now();
        wait_until("the key expires", || {
            let asked = Instant::now();
            let reply = client.ask_all(poll).pop().unwrap();
            if let Ok(left) = reply[1..].parse() {
                promised = promised.max(asked + Duration::from_millis(left));
            }
            reply == ":-2"
        });
        let early = promised.saturating_duration_since(Instant::now());
        assert!(early <= Duration::from_millis(1), "gone {early:?} sooner than `{poll}` said");
    }
}

#[cfg(target_os = "linux")]
#[test]
fn an_idle_connection_is_probed() {
    let (_cluster, doors) = start("");
    let client = connect(doors[0]);
    let ports =
        [doors[0], client.0.get_ref().local_addr().unwrap()].map(|end| format!(":{:04X}", end.port()));
    wait_until("the server's socket has a keep-alive timer", || {
        std::fs::read_to_string("/proc/net/tcp").unwrap().lines().any(|line| {
            let fields: Vec<_> = line.split_whitespace().collect();
            fields[1].ends_with(&ports[0]) && fields[2].ends_with(&ports[1]) && fields[5].starts_with("02:")
        })
    });
}

/// A client operation: its key, the value written (unless it is a read), its start time and its response.
struct Operation {
    client: usize,
    key: String,
    written: Option<u64>,
    begun: u64,
    /// The response time and the value read; 0 if there was no value.
    answered: Option<(u64, u64)>,
}

#[needs::long]
#[test]
fn whatever_was_answered_is_linearizable_while_leaders_are_killed() {
    const CLIENTS: usize = 6;
    /// Clients switch to new keys at this interval, to keep each key's history short.
    const EPOCH: Duration = Duration::from_millis(250);
    const KEYS: u64 = 2;
    /// How many operations are answered before the next kill or restart.
    const PER_PHASE: usize = 500;
    let (mut cluster, doors) = start("");
    drop(doors.iter().map(|&door| connect(door)).collect::<Vec<_>>());
    let (is_over, history) = (AtomicBool::new(false), Mutex::new(Vec::new()));
    let began = Instant::now();
    let now = || u64::try_from(began.elapsed().as_nanos()).unwrap();
    let run = |client: usize| {
        let mut rng = Rng::seeded(client as u64);
        let (mut door, mut connection, mut value) = (client, None, 0);
        while !is_over.load(Ordering::Relaxed) {
            let Some(open) = &mut connection else {
                door += 1;
                connection = Client::new(doors[door % doors.len()]).ok();
                sleep(Duration::from_millis(5));
                continue;
            };
            let epoch = began.elapsed().as_millis() / EPOCH.as_millis();
            let key = format!("{epoch}-{}", rng.below(KEYS));
            let written = rng.percent(50).then(|| {
                value += CLIENTS as u64;
                value + client as u64
            });
            let begun = now();
            let reply = match written {
                Some(value) => open.ask(&["SET", &key, &value.to_string()]),
                None => open.ask(&["GET", &key]),
            };
            let answered = match &reply {
                Ok(Ok(found)) if written.is_none() => {
                    Some((now(), found.as_ref().map_or(0, |value| value.parse().unwrap())))
                }
                Ok(Ok(_)) => Some((now(), 0)),
                Ok(Err(_)) => None,
                Err(_) => {
                    connection = None;
                    None
                }
            };
            history.lock().unwrap().push(Operation { client, key, written, begun, answered });
            sleep(Duration::from_millis(rng.below(4)));
        }
    };
    let count_answered = || history.lock().unwrap().iter().filter(|it| it.answered.is_some()).count();
    let await_phase = || {
        let goal = count_answered() + PER_PHASE;
        wait_until("more operations are answered", || count_answered() >= goal);
    };
    scope(|scope| {
        let (run, _end) = (&run, SetOnDrop(&is_over));
        (0..CLIENTS).for_each(|client| drop(scope.spawn(move || run(client))));
        for _ in 0..3 {
            await_phase();
            let leader = cluster.leader();
            cluster.kill(leader);
            await_phase();
            cluster.launch(leader);
        }
        await_phase();
    });

    let mut keys: BTreeMap<String, Vec<Operation>> = BTreeMap::new();
    for operation in history.into_inner().unwrap() {
        keys.entry(operation.key.clone()).or_default().push(operation);
    }
    let answered = keys.values().flatten().filter(|operation| operation.answered.is_some()).count();
    let unknown = keys.values().flatten().count() - answered;
    println!("{answered} operations answered, {unknown} not, on {} keys", keys.len());
    for (key, operations) in &keys {
        assert!(is_linearizable(operations), "key {key}");
    }
}

fn is_linearizable(operations: &[Operation]) -> bool {
    let mut tester = LinearizabilityTester::new(Register(0));
    // Each operation has a start and an end. An unanswered write may take effect at any time after its start; an unanswered read
    // is ignored.
    let mut moments = Vec::new();
    for (at, operation) in operations.iter().enumerate() {
        match operation.answered {
            Some((ended, _)) => {
                moments.extend([(operation.begun, at, true), (ended, at, false)]);
            }
            None if operation.written.is_some() => moments.push((operation.begun, at, true)),
            None => {}
        }
    }
    moments.sort_unstable();
    for (_, at, begins) in moments {
        let Operation { client, written, answered, .. } = &operations[at];
        // A client may continue after an unanswered operation, but a tester thread may not.
        let thread = if answered.is_some() { *client } else { 1_000 + at };
        if begins {
            tester.on_invoke(thread, written.map_or(RegisterOp::Read, RegisterOp::Write)).unwrap();
        } else {
            let (_, read) = answered.unwrap();
            let said = if written.is_some() { RegisterRet::WriteOk } else { RegisterRet::ReadOk(read) };
            tester.on_return(thread, said).unwrap();
        }
    }
    tester.is_consistent()
}
