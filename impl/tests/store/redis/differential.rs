//! Sends the same commands to a cluster and to a real `redis-server`, and compares every reply.
//!
//! `SEED` selects other commands.

mod commands;

use std::env;
use std::net::SocketAddr;
use std::process::{Command, Stdio};

use leasehold::testbed::free_addresses;
use tempfile::TempDir;

use super::resp::{Connection, Value};
use super::start;
use crate::support::{Cluster, Running, wait_until};
use commands::{Generator, LIFETIME_UNIT_S, Words};

const MANUAL: &str = include_str!("../../../../docs/redis.md");
/// The store is emptied, and the connections are replaced, after so many pipelines.
const PIPELINES_PER_RUN: usize = 60;

/// Both systems, running.
struct Systems {
    redis: SocketAddr,
    servers: Vec<SocketAddr>,
    _processes: (Running, TempDir, Cluster),
}

impl Systems {
    fn start(groups: u16) -> Self {
        let (redis, directory) = (free_addresses(1).unwrap()[0], TempDir::new().unwrap());
        let spawned = Command::new("redis-server")
            .args(["--bind", &redis.ip().to_string(), "--port", &redis.port().to_string(), "--save", ""])
            .current_dir(&directory)
            .stdout(Stdio::null())
            .spawn();
        let process = Running(spawned.expect("redis-server can be started"));
        let (cluster, servers) = start(&format!("groups = {groups}\n"));
        // A new cluster follows the rules of the last release until each group knows that no server runs that.
        let mut probe = Connection::new(servers[0]);
        for key in 0..20 {
            wait_until("numbers are strict", || {
                probe.ask(&format!("SET {key} 007\nINCR {key}")).starts_with("+OK-ERR value is not")
            });
        }
        Self { redis, servers, _processes: (process, directory, cluster) }
    }

    fn connect(&self, server: usize) -> Pair {
        let (redis, ours) = (Connection::new(self.redis), Connection::new(self.servers[server]));
        Pair { redis, ours, is_in_multi: false, queued: Vec::new() }
    }
}

/// A connection to each system.
struct Pair {
    redis: Connection,
    ours: Connection,
    is_in_multi: bool,
    queued: Vec<Words>,
}

/// The cluster gave no answer in time, as happens on a busy machine. Its state is then unknown.
struct Late;

impl Pair {
    fn compare(&mut self, commands: &[Words], generator: &mut Generator) -> Result<(), Late> {
        let mut bytes = Vec::new();
        commands.iter().for_each(|words| generator.encode(words, &mut bytes));
        self.redis.send(&bytes);
        self.ours.send(&bytes);
        for (at, words) in commands.iter().enumerate() {
            let show =
                |words: &Words| format!("{:?}\n", words.iter().cloned().map(Value::Bulk).collect::<Vec<_>>());
            let recent = || commands[at.saturating_sub(20)..=at].iter().map(show).collect::<String>();
            let (redis, ours) = match (self.redis.receive(), self.ours.receive()) {
                (Ok(redis), Ok(ours)) => (redis, ours),
                (redis, ours) => panic!("{}Redis:     {redis:?}\nLeasehold: {ours:?}", recent()),
            };
            if is_late(&ours) {
                // The commands that are still queued must not run after the store was emptied.
                commands[at + 1..].iter().for_each(|_| drop(self.ours.receive()));
                commands[at + 1..].iter().for_each(|_| drop(self.redis.receive()));
                return Err(Late);
            }
            assert!(
                agree(words, &redis, &ours, &self.queued),
                "{}Redis:     {redis:?}\nLeasehold: {ours:?}",
                recent()
            );
            match &redis {
                Value::Line(line) if line == "+QUEUED" => self.queued.push(words.clone()),
                Value::Line(line) if line == "+OK" && words[0].eq_ignore_ascii_case(b"MULTI") => {
                    self.queued.clear();
                }
                _ => {}
            }
        }
        Ok(())
    }
}

fn is_late(reply: &Value) -> bool {
    let is_code = |line: &str| ["-UNKNOWN", "-CLUSTERDOWN"].iter().any(|code| line.starts_with(code));
    matches!(reply, Value::Line(line) if is_code(line))
}

/// Whether two replies to a command say the same. `queued` are the commands of the latest transaction.
fn agree(words: &Words, redis: &Value, ours: &Value, queued: &[Words]) -> bool {
    let name = words[0].to_ascii_uppercase();
    match (name.as_slice(), redis, ours) {
        _ if redis == ours => true,
        (_, Value::Line(redis), Value::Line(ours)) if redis.starts_with('-') => {
            // An error may go on with advice. For what is unknown, Redis goes on with its own.
            let shared = if redis.starts_with("-ERR unknown") {
                redis.split_inclusive('\'').take(2).collect()
            } else {
                redis.clone()
            };
            ours.starts_with(&shared)
        }
        (b"TTL" | b"PTTL", Value::Line(redis), Value::Line(ours)) => {
            let slack = if name == b"TTL" { LIFETIME_UNIT_S / 10 } else { 1000 * LIFETIME_UNIT_S / 10 };
            let left = |line: &str| line.strip_prefix(':')?.parse::<u64>().ok();
            left(redis).zip(left(ours)).is_some_and(|(redis, ours)| redis.abs_diff(ours) < slack)
        }
        (b"CLIENT", Value::Line(redis), Value::Line(ours)) => redis.starts_with(':') && ours.starts_with(':'),
        (b"KEYS", Value::List('*', redis), Value::List('*', ours)) => sorted(redis) == sorted(ours),
        (b"SCAN", Value::List('*', redis), Value::List('*', ours)) => {
            redis[0] == ours[0] && agree(&vec![b"KEYS".into()], &redis[1], &ours[1], &[])
        }
        (b"HELLO", Value::List(kind, redis), Value::List(our_kind, ours)) => {
            let is_own = |field: &Value| {
                ["server", "version", "id", "modules"].iter().any(|it| *field == Value::Bulk((*it).into()))
            };
            let mut pairs = redis.chunks(2).zip(ours.chunks(2));
            (kind, redis.len()) == (our_kind, ours.len())
                && pairs.all(|(redis, ours)| redis[0] == ours[0] && (redis[1] == ours[1] || is_own(&ours[0])))
        }
        (b"EXEC", Value::List('*', redis), Value::List('*', ours)) => {
            let mut replies = queued.iter().zip(redis.iter().zip(ours));
            [redis.len(), ours.len()] == [queued.len(); 2]
                && replies.all(|(words, (redis, ours))| agree(words, redis, ours, &[]))
        }
        _ => false,
    }
}

fn sorted(values: &[Value]) -> Vec<&Value> {
    let mut values: Vec<_> = values.iter().collect();
    values.sort();
    values
}

/// Compares at least `commands` replies. Ordinary pipelines, which are far faster, are up to `longest` commands long.
fn compare(groups: u16, commands: usize, longest: usize) {
    let systems = Systems::start(groups);
    let seed = env::var("SEED").map_or(1, |seed| seed.parse().expect("SEED is a number"));
    let has_ifeq = Connection::new(systems.redis).ask("DELEX a") == ":0";
    let mut generator = Generator::new(100 * seed + u64::from(groups), has_ifeq);
    let (mut compared, mut of_every_kind, mut runs, mut late_runs) = (0, 0, 0, 0);
    while compared < commands {
        let mut pairs = [0, 1, 2].map(|server| systems.connect(server));
        let run = (0..PIPELINES_PER_RUN).try_for_each(|round| {
            let is_first = round < pairs.len();
            let pair = &mut pairs[if is_first { round } else { generator.below(3) }];
            let is_mixed = !is_first && (pair.is_in_multi || generator.below(4) > 0);
            let length = 1 + generator.below(if is_mixed { 30 } else { longest });
            let pipeline = match round {
                _ if is_first => generator.first_commands(),
                _ if is_mixed => generator.mixed(length, &mut pair.is_in_multi),
                _ => generator.ordinary(length),
            };
            pair.compare(&pipeline, &mut generator)?;
            compared += pipeline.len();
            of_every_kind += if is_mixed { pipeline.len() } else { 0 };
            Ok::<_, Late>(())
        });
        (runs, late_runs) = (runs + 1, late_runs + usize::from(run.is_err()));
        assert!(late_runs <= 5 + runs / 10, "{late_runs} of {runs} runs ended without an answer");
    }
    println!(
        "SEED={seed}, groups = {groups}: {compared} replies agree, {of_every_kind} of them in mixed pipelines"
    );
}

#[needs::program("redis-server")]
#[needs::long]
#[test]
fn random_commands_are_answered_as_by_redis() {
    compare(1, 3000, 60);
}

#[needs::program("redis-server")]
#[needs::long]
#[test]
fn random_commands_are_answered_as_by_redis_with_three_groups() {
    compare(3, 2000, 60);
}

#[test]
#[ignore = "takes minutes: ci/build/test.sh --slow"]
fn a_million_random_commands_are_answered_as_by_redis() {
    compare(1, 600_000, 1000);
    compare(3, 400_000, 1000);
}

#[needs::program("redis-server")]
#[test]
fn malformed_input_is_treated_as_by_redis_and_each_listed_difference_is_one() {
    let systems = Systems::start(1);
    // Every reply until the connection is closed.
    let replies = |bytes: &[u8]| {
        let Pair { redis, ours, .. } = systems.connect(0);
        [redis, ours].map(|mut connection| {
            connection.send(&[bytes, b"QUIT\r\n"].concat());
            std::iter::from_fn(|| connection.receive().ok()).collect::<Vec<_>>()
        })
    };
    let mut generator = Generator::new(1, false);
    for _ in 0..300 {
        let bytes = generator.perhaps_malformed();
        let [redis, ours] = replies(&bytes);
        assert_eq!(redis, ours, "{}", bytes.escape_ascii());
    }

    let (_, list) = MANUAL.split_once("## Differences from Redis").expect("the manual has the list");
    let rows = list.lines().take_while(|line| !line.starts_with("## "));
    let examples: Vec<_> = rows.filter_map(|row| row.strip_suffix("` |")?.rsplit_once("| `")).collect();
    assert!(examples.len() >= 8, "{examples:?}");
    for (_, example) in examples {
        let [redis, ours] = replies(format!("FLUSHDB\r\n{}\r\n", example.replace("; ", "\r\n")).as_bytes());
        assert_ne!(redis, ours, "`{example}` is no difference any more: take it out of the manual");
    }
}
