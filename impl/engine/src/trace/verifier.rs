//! Replays the traces of any number of servers and summarises the results.

use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};

use litemap::LiteMap;
use spec::ServerId;
use spec::internal::input_kinds::InputKind;

use super::facts::{self, Fact};
use super::files::Frames;
use super::judge::{Fault, Judge};
use super::replay::{Disk, ServerRun, words};
use super::rules::RulesOf;
use super::{Entry, Origin, Unreadable, Violation};

/// Verifies trace files. Each server's files must be read in name order.
#[derive(Default, Debug)]
pub struct Verifier {
    cluster: Option<u64>,
    judge: Judge,
    servers: LiteMap<ServerId, Server>,
    verdict: Verdict,
    /// The kinds of input in the traces that were read.
    pub input_kinds: foldhash::HashSet<InputKind>,
}

/// How far a server's trace was replayed.
#[derive(Debug)]
struct Server {
    generation: u64,
    /// The number of the next file of this run.
    next: u64,
    replay: ServerRun,
    /// Whether a violation was found. The rest of the trace is then meaningless.
    has_failed: bool,
    /// The first and last wall-clock times recorded.
    walls: Option<(i64, i64)>,
}

/// The result of verifying traces.
#[derive(Default, Debug)]
pub struct Verdict {
    /// The number of servers traced.
    pub servers: usize,
    /// The number of server starts.
    pub starts: usize,
    /// The number of handler inputs.
    pub inputs: u64,
    /// Nanoseconds between the first and last wall-clock times recorded.
    pub nanos: i64,
    /// The number of slots whose chosen command is known.
    pub slots: usize,
    /// The number of lease acquisitions.
    pub leases: usize,
    /// The number of files of other handlers. Only their chosen values and leases were judged.
    pub not_replayed: usize,
    /// Gaps where files are missing, each named by the first file after it.
    pub gaps: Vec<String>,
    /// The first violation at each server, and the first between servers.
    pub violations: Vec<Violation>,
}

impl Verifier {
    /// Replays a file.
    ///
    /// # Errors
    /// If the file cannot be read to its end. Entries before the damage still count.
    pub fn read(&mut self, name: &str, file: &[u8]) -> Result<(), Unreadable> {
        let mut frames = Frames::new(file)?;
        let Some(mut body) = frames.next_body()? else { return Ok(()) };
        let Some((origin, number)) = frames.entry::<(Origin, u64)>(&mut body)? else { return Ok(()) };
        let expected = *self.cluster.get_or_insert(origin.cluster);
        if origin.cluster != expected {
            return Err(Unreadable::Cluster { found: origin.cluster, expected });
        }
        let Self { judge, servers, verdict, input_kinds, .. } = self;
        let id = origin.server;
        let server = match servers.remove(&id) {
            Some(server) if server.generation == origin.generation && server.next == number => server,
            Some(server) => {
                let is_gap = server.generation == origin.generation || number > 0;
                if is_gap {
                    verdict.gaps.push(name.into());
                }
                verdict.starts += usize::from(server.generation != origin.generation);
                let Server { replay, has_failed, walls, .. } = server;
                let disk = replay.end(judge);
                let disk = if has_failed { Disk::new() } else { disk };
                Server { walls, has_failed, ..Server::new(&origin, number, disk) }
            }
            None => {
                verdict.starts += 1;
                Server::new(&origin, number, Disk::new())
            }
        };
        let server = servers.entry(id).or_insert(server);
        server.next = number + 1;
        server.replay.rules = RulesOf { format: frames.format() };
        let (mut inputs, mut is_replayed) = (0, true);
        loop {
            while !server.has_failed
                && (is_replayed || body.first().is_some_and(|tag| facts::TAGS.contains(tag)))
                && let Some(entry) = frames.entry::<Entry<'_>>(&mut body)?
            {
                match entry {
                    Entry::Input { .. } | Entry::Next(_) | Entry::Own { .. } => {
                        inputs += 1;
                        verdict.inputs += 1;
                    }
                    Entry::Handlers(revision) if revision != facts::HANDLERS => {
                        is_replayed = false;
                        verdict.not_replayed += 1;
                    }
                    Entry::Fact(_) if is_replayed => continue,
                    Entry::Clock { wall, .. } | Entry::Fact(Fact::Clock { wall, .. }) => {
                        let (first, last) = server.walls.unwrap_or((wall, wall));
                        server.walls = Some((first, last.max(wall)));
                        if number == 0 && server.replay.clocks.is_empty() {
                            judge.started(id, wall);
                        }
                    }
                    _ => {}
                }
                if let Err(fault) = take(&mut server.replay, entry, judge) {
                    server.has_failed = true;
                    verdict.violations.push(violation(server, id, name, inputs, fault));
                }
                input_kinds.extend(server.replay.kind.take());
            }
            match frames.next_body()? {
                Some(next) if !server.has_failed => body = next,
                _ => break,
            }
        }
        Ok(())
    }

    /// Returns the verdict on all files read.
    #[must_use]
    pub fn end(self) -> Verdict {
        self.end_excusing(&|_| false)
    }

    /// The verdict, for a caller that knows when clocks were wrong. `may_overlap` is given the wall-clock times between which two
    /// leases overlap.
    pub fn end_excusing(self, may_overlap: &dyn Fn(Range<i64>) -> bool) -> Verdict {
        let Self { mut judge, servers, mut verdict, .. } = self;
        verdict.servers = servers.len();
        let walls = servers.values().filter_map(|server| server.walls);
        let first = walls.clone().map(|(first, _)| first).min().unwrap_or(0);
        verdict.nanos = walls.map(|(_, last)| last).max().unwrap_or(0) - first;
        for (_, server) in servers {
            server.replay.end(&mut judge);
        }
        (verdict.slots, verdict.leases) = (judge.slots(), judge.leases());
        verdict.violations.extend(judge.held_twice(may_overlap));
        verdict
    }
}

impl Server {
    fn new(origin: &Origin, number: u64, disk: Disk) -> Self {
        let replay = ServerRun::new(origin.server, disk);
        Self { generation: origin.generation, next: number, replay, has_failed: false, walls: None }
    }
}

/// Judges a fact, or replays another entry. A failed assertion in a handler is reported like any other fault.
fn take(replay: &mut ServerRun, entry: Entry<'_>, judge: &mut Judge) -> Result<(), Fault> {
    if let Entry::Fact(fact) = entry {
        return replay.report(fact, judge);
    }
    catch_unwind(AssertUnwindSafe(|| replay.take(entry, judge))).unwrap_or_else(|_| {
        Err(Fault {
            expected: "an input that the handlers can process".into(),
            happened: "an assertion in them failed; see above".into(),
        })
    })
}

fn violation(
    server: &Server,
    id: ServerId,
    name: &str,
    inputs: u64,
    Fault { expected, happened }: Fault,
) -> Violation {
    let ServerRun { given, latest, clocks, .. } = &server.replay;
    let (input, wall) = match given {
        Some((group, input)) => (format!("group {group}: {}", words(input)), clocks.wall(*latest)),
        None => ("none was replayed so far".into(), server.walls.map_or(0, |(_, last)| last)),
    };
    Violation { server: id, file: name.into(), inputs, wall, input, expected, happened }
}
