//! `kv import`: puts pairs from JSON lines, many at once.

use std::collections::{BTreeSet, VecDeque};
use std::io::{BufRead, IsTerminal, stderr};

use leasehold::client::{Pending, StoreClient};
use leasehold::exit::Failure;
use leasehold::kv::{Action, Lifetime, Outcome, Step};
use leasehold::spec::Slot;

use super::{failure, text};

/// Maximum puts in flight.
const PUTS_MAX: usize = 32;
const PROGRESS_EVERY: u64 = 1000;

/// An import in progress.
struct Import<'a> {
    store: &'a StoreClient,
    /// Puts in flight, in line order.
    under_way: VecDeque<Put>,
    keys: BTreeSet<Vec<u8>>,
    /// All lines up to this one were read.
    read: u64,
    /// The first line whose put failed.
    failed: Option<u64>,
    imported: u64,
}

struct Put {
    line: u64,
    key: Vec<u8>,
    ended: Pending<(Slot, Vec<Outcome>)>,
}

/// Puts every pair after the first `skip` lines and returns their count. A failure reports how far the import got.
pub(super) fn import(store: &StoreClient, lines: impl BufRead, skip: u64) -> Result<u64, Failure> {
    let (under_way, keys) = (VecDeque::new(), BTreeSet::new());
    let mut import = Import { store, under_way, keys, read: 0, failed: None, imported: 0 };
    match import.run(lines, skip) {
        Ok(()) => Ok(import.imported),
        Err(Failure { exit, message }) => {
            let done = import.done().max(skip);
            let hint = format!(
                "Every line up to {done} is imported, {} in this run; later ones may be too. Continue with --skip {done}",
                import.imported
            );
            Err(Failure::new(exit, format!("{message}. {hint}")))
        }
    }
}

impl Import<'_> {
    /// All lines up to this one are imported.
    fn done(&self) -> u64 {
        let first = self.failed.or_else(|| self.under_way.front().map(|put| put.line));
        first.map_or(self.read, |line| line - 1)
    }

    fn run(&mut self, lines: impl BufRead, skip: u64) -> Result<(), Failure> {
        let mut ended = self.begin_all(lines, skip);
        // Wait for puts in flight even after a bad line, so that the reported progress is accurate.
        while !self.under_way.is_empty() {
            let next = self.end_one();
            ended = ended.and(next);
        }
        ended
    }

    fn begin_all(&mut self, lines: impl BufRead, skip: u64) -> Result<(), Failure> {
        for (number, line) in (1..).zip(lines.lines()) {
            let bad = |reason: String| Failure::usage(format!("line {number}: {reason}"));
            let line = line.map_err(|error| bad(error.to_string()))?;
            if number > skip && !line.trim().is_empty() {
                let (key, value, ttl_ms) = text::parse_pair(&line).map_err(bad)?;
                // Two puts of one key must not overtake each other.
                while self.under_way.len() >= PUTS_MAX || self.keys.contains(&key) {
                    self.end_one()?;
                }
                let lifetime = ttl_ms.map_or(Lifetime::Endless, Lifetime::Millis);
                let ended = self.store.steps(vec![Step::new(key.clone(), Action::Put { value, lifetime })]);
                self.keys.insert(key.clone());
                self.under_way.push_back(Put { line: number, key, ended });
            }
            self.read = number;
        }
        Ok(())
    }

    /// Waits for the oldest put in flight.
    fn end_one(&mut self) -> Result<(), Failure> {
        let Some(Put { line, key, ended }) = self.under_way.pop_front() else { return Ok(()) };
        self.keys.remove(&key);
        ended.wait().map_err(|error| {
            self.failed.get_or_insert(line);
            let Failure { exit, message } = failure(&error);
            Failure::new(exit, format!("line {line}: {message}"))
        })?;
        self.imported += 1;
        if self.imported.is_multiple_of(PROGRESS_EVERY) && stderr().is_terminal() {
            eprint!("\r{} imported", self.imported);
        }
        Ok(())
    }
}
