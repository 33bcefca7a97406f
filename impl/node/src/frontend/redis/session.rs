//! One connection's state and pending commands.

use std::collections::{BTreeMap, VecDeque};
use std::fmt::Display;
use std::sync::{Arc, Mutex, PoisonError};

use leasehold_engine::rng::Rng;
use leasehold_store::kv::router::OVER_QUOTA;
use leasehold_store::kv::{Action, Change, Condition, Guard, Outcome, Question, Reply, Step};
use leasehold_transport::MESSAGE_BYTES_MAX;
use redis_protocol::resp3::types::Resp3Frame;

use super::command::{Command, parse};
use super::pattern;
use super::resp::{Arguments, Frame, array, bulk, encode, error, number, ok, simple};
use super::task::Task;

/// The Redis version to report: its clients find most of what they expect.
const REDIS_VERSION: &str = "7.4.0";
/// Maximum steps, and approximate maximum bytes, in one batch of pipelined commands.
const JOINED_STEPS_MAX: usize = 1024;
const JOINED_BYTES_MAX: usize = 64 * 1024;
/// Maximum steps in a client's transaction.
const MULTI_STEPS_MAX: usize = 2048;
/// Maximum keys and bytes that KEYS returns.
const KEYS_MAX: usize = 100_000;
const KEYS_BYTES_MAX: usize = 8 << 20;
/// Maximum SCAN cursors, and maximum total size of their keys.
const CURSORS_MAX: usize = 4096;
const CURSORS_BYTES_MAX: usize = 16 << 20;

/// A request to the store.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Request {
    /// An update to propose.
    Update(Change),
    /// A read-only query.
    Query(Question),
}

/// The SCAN cursors of all of a server's connections: maps the number that a client holds to the key to resume from.
#[derive(Debug)]
pub struct Cursors(Mutex<(u64, BTreeMap<u64, Vec<u8>>)>);

impl Default for Cursors {
    /// Starts at a random number, so that cursors from an earlier run are invalid. Small enough for clients that use floats.
    fn default() -> Self {
        Self(Mutex::new((Rng::from_system().next_u64() >> 13, BTreeMap::new())))
    }
}

impl Cursors {
    pub(super) fn remember(&self, key: Vec<u8>) -> u64 {
        let (last, keys) = &mut *self.0.lock().unwrap_or_else(PoisonError::into_inner);
        *last += 1;
        keys.insert(*last, key);
        while keys.len() > CURSORS_MAX || keys.values().map(Vec::len).sum::<usize>() > CURSORS_BYTES_MAX {
            keys.pop_first();
        }
        *last
    }

    pub(super) fn key(&self, cursor: u64) -> Option<Vec<u8>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).1.get(&cursor).cloned()
    }
}

/// One connection. See the module documentation for usage.
#[derive(Debug)]
pub struct Session {
    id: u64,
    cursors: Arc<Cursors>,
    /// The RESP version.
    version: u8,
    name: Vec<u8>,
    may_write: bool,
    waiting: VecDeque<Waiting>,
    /// The normal and the current limit on steps per batch. The current one shrinks when a batch reads more than fits a reply.
    joinable: usize,
    joined_max: usize,
    under_way: Option<UnderWay>,
    watched: Vec<Guard>,
    multi: Option<Multi>,
    is_over: bool,
}

#[derive(Debug)]
enum Waiting {
    Arguments(Arguments),
    Command(Command),
}

/// The commands queued since MULTI.
#[derive(Default, Debug)]
struct Multi {
    parts: Vec<Part>,
    steps: usize,
    bytes: usize,
    /// Whether a command was rejected, so that EXEC will fail.
    is_refused: bool,
}

/// A command queued between MULTI and EXEC.
#[derive(Debug)]
enum Part {
    Said(Frame),
    Task(Task),
}

/// The store request in flight.
#[derive(Debug)]
enum UnderWay {
    Tasks(Vec<Task>),
    Exec(Vec<Part>),
    Watch(Vec<Vec<u8>>),
    Scan { pattern: Vec<u8> },
    Keys { pattern: Vec<u8>, found: Vec<Frame> },
    Size,
    Info,
}

impl Session {
    /// A new session. `id` must be unique among connections.
    #[must_use]
    pub fn new(id: u64, cursors: Arc<Cursors>) -> Self {
        Self {
            id,
            cursors,
            version: 2,
            name: Vec::new(),
            may_write: true,
            waiting: VecDeque::new(),
            joinable: JOINED_STEPS_MAX,
            joined_max: JOINED_STEPS_MAX,
            under_way: None,
            watched: Vec::new(),
            multi: None,
            is_over: false,
        }
    }

    /// Sets whether the client may write. The default is true.
    pub fn allow_writes(&mut self, may_write: bool) {
        self.may_write = may_write;
    }

    /// Disables batching of pipelined commands. For a store of several groups, where consecutive commands mostly go to different
    /// groups.
    pub fn join_nothing(&mut self) {
        (self.joinable, self.joined_max) = (1, 1);
    }

    /// Queues a command from the client.
    pub fn push(&mut self, words: Arguments) {
        if !words.is_empty() {
            self.waiting.push_back(Waiting::Arguments(words));
        }
    }

    /// Queues, in order, the reply to a command that is not passed to [`Self::push`].
    pub fn say(&mut self, frame: Frame) {
        self.waiting.push_back(Waiting::Command(Command::Say(frame)));
    }

    /// Whether the client has quit. If so, close the connection once all replies are sent.
    #[must_use]
    pub fn is_over(&self) -> bool {
        self.is_over
    }

    /// Runs queued commands until one needs the store, appending replies to `out`. Returns the next request, whose result must be
    /// passed to [`Self::answer`]; none if everything is answered.
    pub fn next(&mut self, out: &mut Vec<u8>) -> Option<Request> {
        let (mut tasks, mut steps, mut bytes) = (Vec::<Task>::new(), 0, 0);
        while let Some(waiting) = self.waiting.pop_front().filter(|_| !self.is_over) {
            let command = match waiting {
                Waiting::Arguments(words) => self.permit(parse(words)),
                Waiting::Command(command) => command,
            };
            if let (Command::Task(task), None) = (&command, &self.multi) {
                steps += task.steps.len();
                bytes += task.steps.iter().map(size).sum::<usize>();
                if tasks.is_empty() || (steps <= self.joined_max && bytes <= JOINED_BYTES_MAX) {
                    let Command::Task(task) = command else { unreachable!("it was one") };
                    tasks.push(task);
                    continue;
                }
            }
            if !tasks.is_empty() {
                self.waiting.push_front(Waiting::Command(command)); // Runs after this batch.
                break;
            }
            if let Some(request) = self.perform(command, out) {
                return Some(request);
            }
        }
        if tasks.is_empty() {
            return None;
        }
        let request = ask(Vec::new(), tasks.iter());
        self.under_way = Some(UnderWay::Tasks(tasks));
        Some(request)
    }

    fn permit(&self, command: Command) -> Command {
        match command {
            Command::Task(Task { steps, .. }) if !self.may_write && !steps.iter().all(Step::only_reads) => {
                Command::Say(error("NOPERM this client may only read"))
            }
            command => command,
        }
    }

    fn perform(&mut self, command: Command, out: &mut Vec<u8>) -> Option<Request> {
        if let Some(multi) = &mut self.multi
            && !matches!(command, Command::Exec | Command::Discard | Command::Reset | Command::Quit)
        {
            let said = multi.add(command);
            self.write(said, out);
            return None;
        }
        let said = match command {
            Command::Say(frame) => frame,
            Command::Task(task) => {
                let request = ask(Vec::new(), [&task].into_iter());
                return self.begin(UnderWay::Tasks(vec![task]), request);
            }
            Command::Scan { cursor, pattern, count } => {
                let after = if cursor == 0 { None } else { self.cursors.key(cursor) };
                if cursor == 0 || after.is_some() {
                    let query = keys(&pattern, after, count);
                    return self.begin(UnderWay::Scan { pattern }, query);
                }
                error(
                    "ERR invalid cursor: continue a SCAN on the server where it began, before the cursor expires",
                )
            }
            Command::Keys { pattern, found, after } => {
                let query = keys(&pattern, after, u32::MAX);
                return self.begin(UnderWay::Keys { pattern, found }, query);
            }
            Command::Size => return self.begin(UnderWay::Size, keys(b"", None, 0)),
            Command::Info => return self.begin(UnderWay::Info, keys(b"", None, 0)),
            Command::Watch(keys) if self.watched_bytes(&keys) > MESSAGE_BYTES_MAX => {
                error("ERR the watched keys are longer than 1 MiB: UNWATCH them")
            }
            Command::Watch(watched) => {
                let look = watched.iter().map(|key| Step::new(key.clone(), Action::Look)).collect();
                let query = Request::Query(Question::Read(look));
                return self.begin(UnderWay::Watch(watched), query);
            }
            Command::Unwatch => {
                self.watched.clear();
                ok()
            }
            Command::Multi => {
                self.multi = Some(Multi::default());
                ok()
            }
            Command::Exec => return self.exec(out),
            Command::Discard if self.multi.take().is_none() => error("ERR DISCARD without MULTI"),
            Command::Discard => {
                self.watched.clear();
                ok()
            }
            Command::Hello { version, name } => {
                self.version = version.unwrap_or(self.version);
                self.name = name.unwrap_or_else(|| std::mem::take(&mut self.name));
                self.hello()
            }
            Command::SetName(name) => {
                self.name = name;
                ok()
            }
            Command::GetName if self.name.is_empty() => Frame::Null,
            Command::GetName => bulk(self.name.clone()),
            Command::Id => number(i64::try_from(self.id).unwrap_or(i64::MAX)),
            Command::Reset => {
                (self.version, self.multi) = (2, None);
                self.watched.clear();
                self.name.clear();
                simple("RESET")
            }
            Command::Quit => {
                self.is_over = true;
                ok()
            }
        };
        self.write(said, out);
        None
    }

    /// The approximate size of the watched keys, with `more` added.
    fn watched_bytes(&self, more: &[Vec<u8>]) -> usize {
        let keys = self.watched.iter().map(|guard| &guard.key).chain(more);
        keys.map(|key| size_of::<Guard>() + key.len()).sum()
    }

    fn begin(&mut self, under_way: UnderWay, request: Request) -> Option<Request> {
        self.under_way = Some(under_way);
        Some(request)
    }

    fn exec(&mut self, out: &mut Vec<u8>) -> Option<Request> {
        let Some(Multi { parts, is_refused, .. }) = self.multi.take() else {
            self.write(error("ERR EXEC without MULTI"), out);
            return None;
        };
        let watched = std::mem::take(&mut self.watched);
        if is_refused {
            self.write(error("EXECABORT Transaction discarded because of previous errors."), out);
            return None;
        }
        let tasks =
            parts.iter().filter_map(|part| if let Part::Task(task) = part { Some(task) } else { None });
        let request = ask(watched, tasks);
        self.begin(UnderWay::Exec(parts), request)
    }

    fn hello(&self) -> Frame {
        let pairs = [
            ("server", bulk("leasehold")),
            ("version", bulk(REDIS_VERSION)),
            ("proto", number(self.version.into())),
            ("id", number(i64::try_from(self.id).unwrap_or(i64::MAX))),
            ("mode", bulk("standalone")),
            ("role", bulk("master")),
            ("modules", array(Vec::new())),
        ];
        let data = pairs.into_iter().map(|(name, value)| (bulk(name), value)).collect();
        Frame::Map { data, attributes: None }
    }

    /// Takes the result of the last request from [`Self::next`]: the store's reply, or an error message that begins with a code.
    /// Appends the replies for the client to `out`.
    pub fn answer(&mut self, answer: Result<Reply, impl Display>, out: &mut Vec<u8>) {
        let Some(under_way) = self.under_way.take() else { return };
        let reply = match answer {
            Ok(reply) => reply,
            Err(reason) => return self.refuse(&under_way, &reason.to_string(), out),
        };
        match (under_way, reply) {
            (UnderWay::Tasks(tasks), Reply::Outcomes(mut outcomes)) => {
                self.joined_max = self.joinable;
                let mut outcomes = &mut outcomes[..];
                tasks.iter().for_each(|task| self.write(task.say(&mut outcomes), out));
            }
            // The batch is too large for a reply or for the quota. Nothing was applied, so retry in halves.
            (UnderWay::Tasks(tasks), Reply::TooMuch | OVER_QUOTA) if tasks.len() > 1 => {
                self.joined_max = tasks.iter().map(|task| task.steps.len()).sum::<usize>() / 2;
                for task in tasks.into_iter().rev() {
                    self.waiting.push_front(Waiting::Command(Command::Task(task)));
                }
            }
            (UnderWay::Exec(parts), Reply::Outcomes(mut outcomes)) => {
                let mut outcomes = &mut outcomes[..];
                let said = parts.into_iter().map(|part| match part {
                    Part::Said(frame) => frame,
                    Part::Task(task) => task.say(&mut outcomes),
                });
                self.write(array(said.collect()), out);
            }
            // A watched key has changed. RESP2 encodes a null array differently from a null string.
            (UnderWay::Exec(_), Reply::Unmet(_)) if self.version == 2 => out.extend(b"*-1\r\n"),
            (UnderWay::Exec(_), Reply::Unmet(_)) => self.write(Frame::Null, out),
            (UnderWay::Watch(keys), Reply::Outcomes(outcomes)) => {
                for (key, outcome) in keys.into_iter().zip(outcomes) {
                    let condition = match outcome {
                        Outcome::Found(entry) => Condition::UnchangedSince(entry.revision),
                        _ => Condition::Absent,
                    };
                    self.watched.push(Guard { key, condition });
                }
                self.write(ok(), out);
            }
            (UnderWay::Scan { pattern }, Reply::Scanned { entries, more, .. }) => {
                let last = entries.last().map(|(key, _)| key.clone()).filter(|_| more);
                let cursor = last.map_or(0, |last| self.cursors.remember(last));
                let found = entries.into_iter().filter(|(key, _)| pattern::matches(&pattern, key));
                let found = found.map(|(key, _)| bulk(key)).collect();
                self.write(array(vec![bulk(cursor.to_string()), array(found)]), out);
            }
            (UnderWay::Keys { pattern, mut found }, Reply::Scanned { entries, more, .. }) => {
                let last = entries.last().map(|(key, _)| key.clone()).filter(|_| more);
                let matching = entries.into_iter().filter(|(key, _)| pattern::matches(&pattern, key));
                found.extend(matching.map(|(key, _)| bulk(key)));
                let bytes: usize = found.iter().map(|key| key.encode_len(false)).sum();
                if found.len() > KEYS_MAX || bytes > KEYS_BYTES_MAX {
                    let text =
                        format!("ERR there are more than {KEYS_MAX} such keys, or 8 MiB of them: use SCAN");
                    self.write(error(&text), out);
                } else if last.is_some() {
                    self.waiting.push_front(Waiting::Command(Command::Keys { pattern, found, after: last }));
                } else {
                    self.write(array(found), out);
                }
            }
            (UnderWay::Size, Reply::Scanned { total, .. }) => {
                self.write(number(i64::try_from(total).unwrap_or(i64::MAX)), out);
            }
            (UnderWay::Info, Reply::Scanned { total, .. }) => self.write(bulk(info(total)), out),
            (under_way, reply) => self.refuse(&under_way, refusal(&reply), out),
        }
    }

    /// Replies with this error to every command in flight.
    fn refuse(&self, under_way: &UnderWay, reason: &str, out: &mut Vec<u8>) {
        let answers = if let UnderWay::Tasks(tasks) = under_way { tasks.len() } else { 1 };
        (0..answers).for_each(|_| self.write(error(reason), out));
    }

    fn write(&self, frame: Frame, out: &mut Vec<u8>) {
        encode(frame, self.version, out);
    }
}

impl Multi {
    /// Queues a command for EXEC and returns the reply.
    fn add(&mut self, command: Command) -> Frame {
        let (part, steps, bytes) = match command {
            Command::Say(frame @ Frame::SimpleError { .. }) => return self.refuse(frame),
            Command::Say(frame) => {
                let bytes = size_of::<Part>() + frame.encode_len(false);
                (Part::Said(frame), 0, bytes)
            }
            Command::Task(task) => {
                let (steps, bytes) = (task.steps.len(), task.steps.iter().map(size).sum());
                (Part::Task(task), steps, bytes)
            }
            Command::Multi => return self.refuse(error("ERR MULTI calls can not be nested")),
            Command::Watch(_) => return error("ERR WATCH inside MULTI is not allowed"),
            _ => return self.refuse(error("ERR this command is not possible between MULTI and EXEC")),
        };
        self.steps += steps;
        self.bytes += bytes;
        if self.steps > MULTI_STEPS_MAX {
            return self.refuse(error(&format!("ERR a transaction has at most {MULTI_STEPS_MAX} keys")));
        }
        if self.bytes > MESSAGE_BYTES_MAX {
            return self.refuse(error("ERR a transaction has at most 1 MiB"));
        }
        if !self.is_refused {
            self.parts.push(part);
        }
        simple("QUEUED")
    }

    /// Aborts the transaction and discards its commands.
    fn refuse(&mut self, reason: Frame) -> Frame {
        (self.is_refused, self.parts) = (true, Vec::new());
        reason
    }
}

/// One request for the steps of several tasks.
fn ask<'a>(guards: Vec<Guard>, tasks: impl Iterator<Item = &'a Task>) -> Request {
    let steps: Vec<_> = tasks.flat_map(|task| task.steps.iter().cloned()).collect();
    if guards.is_empty() && steps.iter().all(Step::only_reads) {
        Request::Query(Question::Read(steps))
    } else {
        Request::Update(Change::Transaction { guards, steps })
    }
}

/// Asks for keys that may match a pattern.
fn keys(pattern: &[u8], after: Option<Vec<u8>>, max: u32) -> Request {
    let prefix = pattern::prefix(pattern).to_vec();
    Request::Query(Question::Scan { prefix, after, max, values: false })
}

/// About how many bytes a step takes in an update.
pub(super) fn size(step: &Step) -> usize {
    let value = match &step.action {
        Action::Put { value, .. } | Action::Append(value) => value.len(),
        _ => 0,
    };
    let expected = if let Condition::Equals(value) = &step.condition { value.len() } else { 0 };
    step.key.len() + value + expected
}

fn info(keys: u64) -> String {
    let version = env!("CARGO_PKG_VERSION");
    format!(
        "# Server\r\nserver_name:leasehold\r\nleasehold_version:{version}\r\nredis_version:{REDIS_VERSION}\r\n\
         redis_mode:standalone\r\n\r\n# Keyspace\r\ndb0:keys={keys}\r\n"
    )
}

/// The error message for a reply that does not answer the request.
fn refusal(reply: &Reply) -> &'static str {
    match *reply {
        OVER_QUOTA => {
            "OOM the store's quota is exceeded. Nothing was changed. Delete keys, or raise the quota with `leasehold quota --set SIZE`"
        }
        Reply::TooMuch => {
            "ERR the answer would be longer than 1 MiB, or there are too many keys. Nothing was changed"
        }
        _ => "ERR the servers run a release that does not support this. Nothing was changed",
    }
}
