//! A reference server for Unix: a replicated key-value store around [`Replica`], with UDP, a synced log, timers and
//! a client. `cargo run -p spec --example own_io` runs three server processes and kills two leaders; `--help`
//! lists the commands. To run your own [`rules`], copy this file into a crate that depends on `spec`, on `serde`
//! with the feature `derive`, and on `postcard` with `alloc`.
//!
//! [`Server`] and [`Log`] keep the contract on the front page of `spec`. From [`Client`] on, the file only uses them.
//!
//! The engine in `impl/` adds what this server lacks:
//! - Snapshots. Here the log, in memory and on disk, grows for ever.
//! - Changes of members, and the recovery of a lost or damaged log. Here such a server must stay down.
//! - Bundles, and a disk that syncs while the handlers run. Here a sync holds up everything.
//! - Keys, congestion control and long messages. Here a datagram's source address is believed.
//! - A log that survives a failed sync. Here the server ends, but its next start syncs the same file again and trusts what it reads.
//!   That sync may succeed without the data, so a vote that is repeated then can be lost in a power failure.
//! - A clock that counts while the computer sleeps. [`Instant`] may not, so this server uses no lease reads: a quorum
//!   confirms each read. Reads and updates are then safe whatever the clocks do.

use std::collections::BTreeMap;
use std::error::Error;
use std::fs::{self, File};
use std::hash::{BuildHasher, RandomState};
use std::io::ErrorKind::{Interrupted, WouldBlock};
use std::io::{self, Read, Write};
use std::net::{SocketAddr, UdpSocket};
use std::path::{Path, PathBuf};
use std::process::{self, Child, ExitCode, Stdio};
use std::time::{Duration, Instant};
use std::{env, thread};

use serde::{Deserialize, Serialize};
use spec::{
    Command, Config, ConfigError, Delivery, Durable, Effect, Effects, Input, LocalTime, Message, Outcome,
    ReadId, Record, Replica, RequestId, Rules, SERVERS_MAX, ServerId, SessionId, Span, Timer, Update, Value,
    When,
};

/// The rules that the servers follow.
fn rules() -> impl Rules {
    spec::Paxos // Name your own here.
}

type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// The caller chooses the unit of time. Here it is a microsecond.
const LEASE: Span = Span(500_000);
const INPUTS_PER_SYNC_MAX: usize = 64;
const PUT_BYTES_MAX: usize = 1024;
const DATAGRAM_BYTES_MAX: usize = 8192;

/// The state machine's only update. Its result is the key's previous value.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
struct Put {
    key: String,
    value: String,
}

impl Value for Put {
    fn size_bytes(&self) -> usize {
        self.key.len() + self.value.len()
    }
}

/// A client gives each request a random tag, which the reply repeats.
#[derive(Serialize, Deserialize)]
enum Datagram {
    Peer(Message<Put>),
    Submit(u64, Command<Put>),
    Get(u64, String),
    Reply(u64, Outcome, Option<String>),
}

struct Server<R> {
    replica: Replica<Put, R>,
    log: Log,
    /// The messages that may leave only after the next sync.
    held: Vec<(ServerId, Message<Put>)>,
    socket: UdpSocket,
    servers: Vec<SocketAddr>,
    started: Instant,
    timers: BTreeMap<Timer, LocalTime>,
    store: BTreeMap<String, String>,
    /// The result of each session's latest update. A retry gets that result, and is not applied again.
    results: BTreeMap<SessionId, Option<String>>,
    /// The clients that wait. The replica answers each in the end, and limits their number.
    writers: BTreeMap<RequestId, (SocketAddr, u64)>,
    readers: BTreeMap<ReadId, (SocketAddr, String)>,
}

impl<R: Rules> Server<R> {
    /// Serves until the disk or the socket fails.
    fn run(rules: R, path: &Path, me: ServerId, servers: Vec<SocketAddr>) -> Result<()> {
        // The port is also the log's lock: a second process of this server stops here.
        let address = servers[usize::from(me.0)];
        let socket = UdpSocket::bind(address).map_err(|error| format!("cannot bind {address}: {error}"))?;
        let (log, durable) = Log::open(path, &Log::heading(me, &servers), &rules).map_err(about(path))?;
        // A part of a message fits a datagram, and a burst of messages fits a socket's buffer.
        let (part_bytes, list_bytes, window_bytes, window) = (2048, 32 * 1024, 32 * 1024, 16);
        let defaults = Config::new(me, servers.len().try_into()?, LEASE);
        let config = Config { part_bytes, list_bytes, window_bytes, window, ..defaults };
        // Grants are not logged, so a restarted replica assumes that it has just given one. Its first effects
        // apply the chosen updates again.
        let (started, mut effects) = (Instant::now(), Effects::new());
        let replica = Replica::start(config, rules, durable, LocalTime(0), &mut effects)?;
        let (held, timers, store, results, writers, readers) = Default::default();
        let mut server =
            Self { replica, log, held, socket, servers, started, timers, store, results, writers, readers };
        loop {
            // Group commit: the inputs that have arrived share one sync.
            for _ in 0..INPUTS_PER_SYNC_MAX {
                effects.drain().try_for_each(|effect| server.carry_out(effect))?;
                let Some(input) = server.next_input()? else { break };
                // Leases need the clock to be read after the input has arrived.
                server.replica.step(input, server.now(), &mut effects);
            }
            for (to, message) in server.held.drain(..) {
                // A failed sync ends the server. A second one could succeed without the data.
                server.log.sync().map_err(about(path))?;
                send(&server.socket, server.servers[usize::from(to.0)], &Datagram::Peer(message))?;
            }
        }
    }

    fn now(&self) -> LocalTime {
        LocalTime(self.started.elapsed().as_micros().try_into().unwrap_or(i64::MAX))
    }

    /// Takes a timer that is due, or a datagram. It waits for one only if no message is held.
    fn next_input(&mut self) -> Result<Option<Input<Put>>> {
        let next = self.timers.iter().map(|(&timer, &due)| (due, timer)).min();
        let wait = next.map_or(LEASE, |(due, _)| due - self.now());
        if let Some((_, timer)) = next.filter(|_| wait <= Span::ZERO) {
            self.timers.remove(&timer);
            return Ok(Some(Input::Timeout(timer)));
        }
        let wait = Duration::from_micros(if self.held.is_empty() { wait.0.unsigned_abs() } else { 0 });
        let Some((datagram, source)) = receive(&self.socket, wait)? else { return Ok(None) };
        Ok(match datagram {
            Datagram::Peer(message) => {
                let from = (0..).map(ServerId).zip(&self.servers).find(|(_, address)| **address == source);
                // Only the recovery of a lost log begins a later incarnation.
                from.map(|(from, _)| Input::Receive { from, incarnation: 0, message })
            }
            Datagram::Submit(_, Command::Change(_) | Command::Bundle(_)) | Datagram::Reply(..) => None,
            Datagram::Submit(_, Command::Update(update)) if update.value.size_bytes() > PUT_BYTES_MAX => None,
            Datagram::Submit(tag, command) => {
                self.writers.extend(command.request().map(|request| (request, (source, tag))));
                Some(Input::Submit(command))
            }
            Datagram::Get(tag, key) => {
                self.readers.insert(tag, (source, key));
                Some(Input::Read(tag))
            }
        })
    }

    fn carry_out(&mut self, effect: Effect<Put>) -> Result<()> {
        match effect {
            Effect::Persist(record) => self.log.unwritten.push(record),
            // A message to this very server takes the same way, so its own vote counts only once it is synced.
            Effect::Send { to, message, when: When::Durable } => self.held.push((to, message)),
            Effect::Send { to, message, when: When::AtOnce | When::Soon } => {
                send(&self.socket, self.servers[usize::from(to.0)], &Datagram::Peer(message))?;
            }
            // This timer keeps its time if it is armed again. The others start anew.
            Effect::Arm { timer: Timer::CatchUp, .. } if self.timers.contains_key(&Timer::CatchUp) => {}
            Effect::Arm { timer, after, spread } => {
                let jitter = Span(random().cast_signed().rem_euclid(spread.0 + 1));
                self.timers.insert(timer, self.now() + after + jitter);
            }
            // No delivery waits for this server's disk: what is chosen is on the disks of a quorum.
            Effect::Deliver(Delivery::Apply { session, value: Put { key, value }, .. }) => {
                self.results.insert(session, self.store.insert(key, value));
            }
            Effect::Deliver(Delivery::Evict(session)) => _ = self.results.remove(&session),
            Effect::Deliver(Delivery::Answer { request, outcome }) => {
                let Some((client, tag)) = self.writers.remove(&request) else { return Ok(()) };
                let result = match (outcome, request) {
                    (Outcome::Applied, RequestId::Update { session, .. }) => self.results.get(&session),
                    _ => None,
                };
                send(&self.socket, client, &Datagram::Reply(tag, outcome, result.cloned().flatten()))?;
            }
            // Only the leader serves reads, once a quorum has confirmed its view.
            Effect::Deliver(Delivery::Serve(tag)) => {
                let Some((client, key)) = self.readers.remove(&tag) else { return Ok(()) };
                let value = self.store.get(&key).cloned();
                send(&self.socket, client, &Datagram::Reply(tag, Outcome::Applied, value))?;
            }
            Effect::Deliver(Delivery::Refuse { read: tag, view }) => {
                let Some((client, _)) = self.readers.remove(&tag) else { return Ok(()) };
                send(&self.socket, client, &Datagram::Reply(tag, Outcome::Redirect(view), None))?;
            }
            Effect::Deliver(Delivery::Restore(_)) | Effect::Fetch { .. } => Err("no server takes snapshots")?,
        }
        Ok(())
    }
}

/// A heading, and then one frame of records for each sync. So a crash can tear only the last frame.
struct Log {
    file: File,
    unwritten: Vec<Record<Put>>,
}

impl Log {
    fn heading(me: ServerId, servers: &[SocketAddr]) -> String {
        format!("own_io log of server {} of {servers:?}\n", me.0)
    }

    /// A command of its own, so that a lost log never passes for a new one: its server would break its promises.
    fn create(path: &Path, heading: &str) -> Result<()> {
        let mut file = File::create_new(path)?;
        file.write_all(heading.as_bytes())?;
        file.sync_all()?;
        // The file's name is durable only with its directory.
        Ok(File::open(path.canonicalize()?.parent().ok_or("it has no directory")?)?.sync_all()?)
    }

    /// Drops a torn last frame, which no message has relied on. Damage to that frame looks the same.
    fn open(path: &Path, heading: &str, rules: &impl Rules) -> Result<(Self, Durable<Put>)> {
        let hint = |error| format!("{error}. `init` creates the log of a server that has never run");
        let mut file = File::options().read(true).append(true).open(path).map_err(hint)?;
        let (mut bytes, mut durable) = (Vec::new(), Durable::default());
        file.read_to_end(&mut bytes)?;
        let mut rest =
            bytes.strip_prefix(heading.as_bytes()).ok_or(format!("it is no {}", heading.trim()))?;
        while let Some((body, later)) = unframe(rest) {
            let records: Vec<Record<Put>> = postcard::from_bytes(body)?;
            records.into_iter().for_each(|record| durable.apply_by(rules, record));
            rest = later;
        }
        let end = bytes.len() - rest.len();
        if (1..rest.len()).any(|skipped| unframe(&rest[skipped..]).is_some()) {
            Err(format!("damaged at byte {end}, before intact records. This server must stay down"))?;
        }
        file.set_len(end as u64)?;
        // Also if nothing was torn: a killed process may have written its last frame, and not synced it.
        file.sync_all()?;
        Ok((Self { file, unwritten: Vec::new() }, durable))
    }

    /// Makes every record so far durable.
    fn sync(&mut self) -> Result<()> {
        if !self.unwritten.is_empty() {
            self.file.write_all(&frame(&self.unwritten)?)?;
            self.file.sync_data()?;
            self.unwritten.clear();
        }
        Ok(())
    }
}

/// A checksum of the rest, the length of the body, and the body.
fn frame(content: &impl Serialize) -> Result<Vec<u8>> {
    let body = postcard::to_vec(content)?;
    let checked = [&u32::try_from(body.len())?.to_le_bytes()[..], &body].concat();
    Ok([&crc32(&checked).to_le_bytes()[..], &checked].concat())
}

/// The body of the frame at the start of `bytes`, if that frame is intact, and the bytes after it.
fn unframe(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let (checksum, checked) = bytes.split_first_chunk()?;
    let (length, rest) = checked.split_first_chunk()?;
    let (body, later) = rest.split_at_checked(u32::from_le_bytes(*length) as usize)?;
    (crc32(&checked[..length.len() + body.len()]) == u32::from_le_bytes(*checksum)).then_some((body, later))
}

fn crc32(bytes: &[u8]) -> u32 {
    let shift = |crc: u32, _| (crc >> 1) ^ ((crc & 1) * 0xEDB8_8320);
    !bytes.iter().fold(!0, |crc, &byte| (0..8).fold(crc ^ u32::from(byte), shift))
}

/// A datagram that the network refuses counts as lost. One that is too long would be lost every time, so it is an
/// error.
fn send(socket: &UdpSocket, to: SocketAddr, datagram: &Datagram) -> Result<()> {
    let bytes = frame(datagram)?;
    if bytes.len() > DATAGRAM_BYTES_MAX {
        Err(format!("a message has {} bytes, and a datagram holds {DATAGRAM_BYTES_MAX}", bytes.len()))?;
    }
    _ = socket.send_to(&bytes, to);
    Ok(())
}

/// Gives nothing if the time is over, or if garbage arrives.
fn receive(socket: &UdpSocket, wait: Duration) -> Result<Option<(Datagram, SocketAddr)>> {
    let mut buffer = [0; DATAGRAM_BYTES_MAX];
    socket.set_nonblocking(wait.is_zero())?;
    socket.set_read_timeout(Some(wait).filter(|wait| !wait.is_zero()))?;
    let (length, source) = match socket.recv_from(&mut buffer) {
        Err(error) if matches!(error.kind(), WouldBlock | Interrupted) => return Ok(None),
        received => received?,
    };
    Ok(unframe(&buffer[..length]).and_then(|(body, _)| Some((postcard::from_bytes(body).ok()?, source))))
}

/// Has one request under way at a time.
pub(crate) struct Client {
    socket: UdpSocket,
    servers: Vec<SocketAddr>,
    /// The server to ask first, which is the one that has answered last.
    current: usize,
    /// The session, and the sequence number of its latest update.
    session: Option<(SessionId, u64)>,
}

impl Client {
    pub(crate) fn new(servers: &str) -> Result<Self> {
        let servers = addresses(servers)?;
        let socket = UdpSocket::bind(if servers[0].is_ipv4() { "0.0.0.0:0" } else { "[::]:0" })?;
        Ok(Self { socket, servers, current: 0, session: None })
    }

    /// Returns the key's previous value. After an error the put may still take effect, so its session is given up.
    pub(crate) fn put(&mut self, key: &str, value: &str) -> Result<Option<String>> {
        let value = Put { key: key.into(), value: value.into() };
        if value.size_bytes() > PUT_BYTES_MAX {
            Err(format!("a key and its value may have {PUT_BYTES_MAX} bytes together"))?;
        }
        let (session, sequence) = match self.session.take() {
            Some((session, latest)) => (session, latest + 1),
            None => match self.ask(|tag| Datagram::Submit(tag, Command::Open { nonce: tag }))? {
                (Outcome::Opened(session), _) => (session, 1),
                (outcome, _) => Err(format!("no session was opened: {outcome:?}"))?,
            },
        };
        let update = Command::Update(Update { session, sequence, value });
        let answer = self.ask(|tag| Datagram::Submit(tag, update));
        let (_, previous) = answer.map_err(|error| format!("{error}. The put may or may not take effect"))?;
        self.session = Some((session, sequence));
        Ok(previous)
    }

    pub(crate) fn get(&mut self, key: &str) -> Result<Option<String>> {
        Ok(self.ask(|tag| Datagram::Get(tag, key.into()))?.1)
    }

    /// Sends the same request to one server after the other, until one has carried it out.
    fn ask(&mut self, request: impl FnOnce(u64) -> Datagram) -> Result<(Outcome, Option<String>)> {
        let (tag, begun) = (random(), Instant::now());
        let request = request(tag);
        while begun.elapsed() < Duration::from_secs(10) {
            send(&self.socket, self.servers[self.current], &request)?;
            let deadline = Instant::now() + Duration::from_millis(200);
            while let Some(wait) = deadline.checked_duration_since(Instant::now()) {
                let received = receive(&self.socket, wait)?;
                let Some((Datagram::Reply(of, outcome, value), source)) = received else { continue };
                match outcome {
                    _ if of != tag => {}
                    Outcome::Redirect(_) | Outcome::Busy => break,
                    Outcome::Opened(_) | Outcome::Applied => {
                        self.current = self.servers.iter().position(|&server| server == source).unwrap_or(0);
                        return Ok((outcome, value));
                    }
                    _ => Err(format!("{source} answered {outcome:?}"))?,
                }
            }
            self.current = (self.current + 1) % self.servers.len();
            thread::sleep(Duration::from_millis(10));
        }
        Err(format!("no leader among {:?} answered in 10 s; a majority must run", self.servers).into())
    }
}

/// Three server processes on free loopback ports. Dropping the cluster kills them and removes their logs.
pub(crate) struct Cluster {
    directory: PathBuf,
    pub(crate) servers: String,
    processes: BTreeMap<usize, Child>,
}

impl Cluster {
    pub(crate) fn start(within: &Path) -> Result<Self> {
        // The kernel gives no other socket a port this low, so the port of a killed server stays free.
        let ports = (10_000 + random() % 20_000..32_768).map(|port| format!("127.0.0.1:{port}"));
        let free: Vec<_> = ports.filter(|address| UdpSocket::bind(address).is_ok()).take(3).collect();
        let (directory, servers) = (within.join(format!("own-io-{:x}", random())), free.join(","));
        fs::create_dir(&directory).map_err(|error| format!("{}: {error}", directory.display()))?;
        let mut cluster = Self { directory, servers, processes: BTreeMap::new() };
        for id in 0..3 {
            Log::create(&cluster.log(id.into()), &Log::heading(ServerId(id), &addresses(&cluster.servers)?))?;
            cluster.launch(id.into())?;
        }
        Ok(cluster)
    }

    fn log(&self, id: usize) -> PathBuf {
        self.directory.join(format!("{id}.log"))
    }

    fn launch(&mut self, id: usize) -> Result<()> {
        let mut command = process::Command::new(env::current_exe()?);
        command.args(["serve", &self.servers, &id.to_string()]).arg(self.log(id)).arg("--until-stdin-closes");
        self.processes.insert(id, command.stdin(Stdio::piped()).spawn()?);
        Ok(())
    }

    fn kill(&mut self, id: usize) {
        _ = self.processes.remove(&id).map(|mut process| process.kill().and_then(|()| process.wait()));
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        (0..3).for_each(|id| self.kill(id));
        _ = fs::remove_dir_all(&self.directory);
    }
}

fn demonstrate() -> Result<()> {
    let mut cluster = Cluster::start(&env::temp_dir())?;
    let mut client = Client::new(&cluster.servers)?;
    let mut killed = None;
    for (key, value) in [("a", "10"), ("b", "20")] {
        client.put(key, value)?;
        client.get(key)?; // Only the leader serves a read.
        let leader = client.current;
        println!("Server {leader} leads, and {key} = {value} is acknowledged. Server {leader} is killed.");
        cluster.kill(leader);
        if let Some(earlier) = killed.replace(leader) {
            println!("Server {earlier} restarts from its log, and is needed for the majority.");
            cluster.launch(earlier)?;
        }
    }
    client.put("c", "30")?;
    let values = [client.get("a")?, client.get("b")?, client.get("c")?].map(Option::unwrap_or_default);
    println!("Server {} leads, and reads a, b and c as [{}].", client.current, values.join(", "));
    if values == ["10", "20", "30"] { Ok(()) } else { Err("an acknowledged update is lost".into()) }
}

const USAGE: &str = "usage: own_io                        run a demonstration
       own_io init SERVERS ID LOG    create the log of a new server, once
       own_io serve SERVERS ID LOG   run that server; add --until-stdin-closes to end it with its parent
       own_io put SERVERS KEY VALUE  print the key's previous value
       own_io get SERVERS KEY        print the key's value
SERVERS is a list such as 127.0.0.1:7000,127.0.0.1:7001,127.0.0.1:7002, and ID a place in it, from 0.";

pub(crate) fn run(words: &[&str]) -> Result<()> {
    match *words {
        [] => demonstrate()?,
        ["--help" | "-h"] => println!("{USAGE}"),
        ["put", servers, key, value] => {
            println!("{}", Client::new(servers)?.put(key, value)?.unwrap_or_default());
        }
        ["get", servers, key] => println!("{}", Client::new(servers)?.get(key)?.ok_or("no such key")?),
        ["serve", servers, id, log, "--until-stdin-closes"] => {
            thread::spawn(|| process::exit(io::copy(&mut io::stdin(), &mut io::sink()).is_err().into()));
            run(&["serve", servers, id, log])?;
        }
        [command @ ("init" | "serve"), servers, id, log] => {
            let (servers, log) = (addresses(servers)?, Path::new(log));
            let me = id.parse().ok().filter(|&id| usize::from(id) < servers.len()).map(ServerId);
            let me = me.ok_or(format!("the ID is '{id}', and must be a number below {}", servers.len()))?;
            match command {
                "init" => Log::create(log, &Log::heading(me, &servers)).map_err(about(log))?,
                _ => Server::run(rules(), log, me, servers)?,
            }
        }
        _ => Err(format!("these arguments are no command\n{USAGE}"))?,
    }
    Ok(())
}

/// Peers know a server by the source of its datagrams, so each address must be a definite one of its own.
fn addresses(list: &str) -> Result<Vec<SocketAddr>> {
    let mut all: Vec<SocketAddr> = Vec::new();
    for word in list.split(',') {
        let address: SocketAddr = word.parse().map_err(|_| format!("'{word}' is not IP:PORT"))?;
        let clashes = all.iter().any(|other| *other == address || other.is_ipv4() != address.is_ipv4());
        if clashes || address.port() == 0 || address.ip().is_unspecified() {
            Err(format!("{address}: each server needs a definite address of its own, of one IP version"))?;
        }
        all.push(address);
    }
    if all.len() > SERVERS_MAX.into() { Err(ConfigError::Servers.into()) } else { Ok(all) }
}

fn about(path: &Path) -> impl Fn(Box<dyn Error>) -> String {
    move |error| format!("{}: {error}", path.display())
}

fn random() -> u64 {
    RandomState::new().hash_one(0)
}

fn main() -> ExitCode {
    let words: Option<Vec<_>> = env::args_os().skip(1).map(|word| word.into_string().ok()).collect();
    let words = words.ok_or("the arguments must be UTF-8".into());
    let Err(error) = words.and_then(|words| run(&Vec::from_iter(words.iter().map(String::as_str)))) else {
        return ExitCode::SUCCESS;
    };
    eprintln!("error: {error}");
    ExitCode::FAILURE
}
