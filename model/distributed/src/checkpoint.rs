//! Checkpoints: one file of each worker, all written between the same two rounds.
//!
//! A checkpoint counts once all its files are there, and only then are older ones removed. So a crash at any moment leaves a whole
//! one. The machines need not share the directory: each file is read by some worker that sees it.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::fs;
use std::hash::{BuildHasher, RandomState};
use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use model_checker::search::reduced::shard::{Shard, Summary};
use serde::{Deserialize, Serialize};

use crate::error::{Error, ErrorKind};
use crate::exchange::Exchange;
use crate::file::{Reader, UNFINISHED, Writer};
use crate::identity::Identity;

/// Where and when a search is saved.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Checkpoints {
    /// Each machine may have its own.
    pub directory: PathBuf,
    /// The time from the end of one checkpoint to the next.
    pub interval: Duration,
    /// Whether the search goes on from the latest checkpoint there. Otherwise there must be none.
    pub resume: bool,
}

impl Checkpoints {
    /// Checkpoints of a new search.
    pub fn new(directory: PathBuf, interval: Duration) -> Self {
        Self { directory, interval, resume: false }
    }
}

/// Identifies a checkpoint. Later ones of a search are ordered last.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Id {
    /// Drawn when the search begins.
    search: u64,
    number: u64,
    /// Drawn whenever it is resumed. A machine that was away may have a file of the same number, from a run that crashed.
    run: u64,
    files: u64,
}

/// A checkpoint, and which of its files.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct Name(Id, u64);

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self(Id { search, number, run, files }, file) = self;
        write!(f, "{search:08x}-{number:06}-{run:08x}-{file}-of-{files}.checkpoint")
    }
}

impl Name {
    fn parse(text: &str) -> Option<Self> {
        let words: Vec<_> = text.strip_suffix(".checkpoint")?.split('-').collect();
        let [search, number, run, file, "of", files] = words[..] else { return None };
        let hex = |word| u64::from_str_radix(word, 16).ok();
        let id = Id {
            search: hex(search)?,
            number: number.parse().ok()?,
            run: hex(run)?,
            files: files.parse().ok()?,
        };
        Some(Self(id, file.parse().ok()?))
            .filter(|name| (1..=id.files).contains(&name.1) && name.to_string() == text)
    }
}

/// What a search is resumed from.
pub(crate) struct Saved {
    pub(crate) summary: Summary,
    /// The files that this worker reads, each before its first batch.
    pub(crate) files: Vec<Reader>,
}

/// One worker's part in the checkpoints of a search. All workers call its methods in the same round.
pub(crate) struct Checkpointer<'a> {
    options: &'a Checkpoints,
    identity: &'a Identity,
    next: Id,
    written: Instant,
}

impl<'a> Checkpointer<'a> {
    /// Looks at the directories of all workers, and opens the latest checkpoint if the search is to be resumed.
    pub(crate) fn open(
        options: &'a Checkpoints,
        identity: &'a Identity,
        exchange: &mut Exchange<'_>,
    ) -> Result<(Self, Option<Saved>), Error> {
        let directory = &options.directory;
        let own = fs::create_dir_all(directory).and_then(|()| list(directory)).map_err(|error| {
            Error::refused(format!(
                "cannot keep checkpoints in {}: {error}; choose another place",
                directory.display()
            ))
        })?;
        let whole: Vec<_> = own.iter().filter_map(|name| Name::parse(name)).collect();
        let random = RandomState::new().hash_one(std::process::id()) >> 32;
        let (seen, drawn): (Vec<Vec<Name>>, Vec<u64>) =
            exchange.gather(&(whole, random))?.into_iter().unzip();
        let (run, files) = (drawn[0], exchange.workers() as u64);
        let mut this = Self {
            options,
            identity,
            next: Id { search: run, number: 1, run, files },
            written: Instant::now(),
        };
        if !options.resume {
            let Some(worker) = seen.iter().position(|names| !names.is_empty()) else {
                return Ok((this, None));
            };
            let place = if seen[exchange.me()].is_empty() {
                format!("the directory of worker {worker}")
            } else {
                directory.display().to_string()
            };
            return Err(Error::refused(format!(
                "{place} holds a checkpoint already. Add --resume to continue from it. To start over, remove \
                 it or name another directory"
            )));
        }
        let id = latest(&seen, directory)?;
        let highest = seen.iter().flatten().map(|name| name.0.number).max().unwrap_or_default();
        this.next = Id { search: id.search, number: highest + 1, run, files };
        let saved = this.read(&assigned(&seen, id, exchange.me()), exchange)?;
        Ok((this, Some(saved)))
    }

    fn read(&self, names: &[Name], exchange: &mut Exchange<'_>) -> Result<Saved, Error> {
        let (directory, mut files, mut summary) = (&self.options.directory, Vec::new(), None);
        for name in names {
            let mut file = Reader::open(directory, &name.to_string())?;
            if let Some(difference) = self.identity.difference(&file.required()?) {
                return Err(Error::refused(format!(
                    "the checkpoint in {} has {difference}. Resume with the program and options that wrote \
                     it, or start over in another directory",
                    directory.display()
                )));
            }
            summary = Some(file.required::<Summary>()?);
            files.push(file);
        }
        let summary = exchange.gather(&summary)?.into_iter().flatten().next();
        Ok(Saved { summary: summary.expect("a checkpoint has a file, and each file a reader"), files })
    }

    pub(crate) fn is_due(&self) -> bool {
        self.written.elapsed() >= self.options.interval
    }

    /// Writes a checkpoint, and removes the older ones. A search that is exhausted needs no `shard`.
    pub(crate) fn save(
        &mut self,
        summary: &Summary,
        shard: Option<&Shard<'_>>,
        exchange: &mut Exchange<'_>,
    ) -> Result<(), Error> {
        let (directory, id) = (&self.options.directory, self.next);
        let write = || {
            let mut file = Writer::create(directory, Name(id, exchange.me() as u64 + 1).to_string())?;
            file.write(self.identity)?;
            file.write(summary)?;
            shard.map_or(Ok(()), |shard| shard.save(&mut |batch| file.write(&batch)))?;
            file.finish()
        };
        write().map_err(|error| {
            Error::refused(format!(
                "cannot write a checkpoint to {}: {error}. The previous checkpoint, if there is one, can \
                 still be resumed",
                directory.display()
            ))
        })?;
        exchange.meet()?;
        for file in list(directory).unwrap_or_default() {
            let name = Name::parse(file.strip_suffix(UNFINISHED).unwrap_or(&file));
            if name.is_some_and(|Name(old, _)| old.search == id.search && old.number < id.number) {
                // Another worker may have been first. One that stays only takes space.
                _ = fs::remove_file(directory.join(file));
            }
        }
        self.next.number += 1;
        self.written = Instant::now();
        exchange.meet()
    }
}

fn list(directory: &Path) -> io::Result<Vec<String>> {
    fs::read_dir(directory)?.map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned())).collect()
}

/// The latest checkpoint of which some worker sees each file.
fn latest(seen: &[Vec<Name>], directory: &Path) -> Result<Id, Error> {
    let directory = directory.display();
    let mut files: BTreeMap<Id, BTreeSet<u64>> = BTreeMap::new();
    for &Name(id, file) in seen.iter().flatten() {
        files.entry(id).or_default().insert(file);
    }
    let Some((&last, present)) = files.last_key_value() else {
        return Err(Error::refused(format!(
            "there is no checkpoint in {directory}. To begin the search, leave out --resume"
        )));
    };
    if let Some(other) = files.keys().find(|id| id.search != last.search) {
        return Err(Error::refused(format!(
            "{directory} holds checkpoints of two searches, whose names begin with {:08x} and {:08x}. Move one of them away, on every machine",
            other.search, last.search
        )));
    }
    let whole = files.iter().rev().find(|(id, present)| present.len() as u64 == id.files);
    whole.map(|(&id, _)| id).ok_or_else(|| {
        let missing = Name(last, (1..).find(|file| !present.contains(file)).unwrap_or_default());
        let message = format!(
            "the checkpoint in {directory} is incomplete: no process sees {missing}. Copy it from the \
             machine that wrote it, or start over in another directory"
        );
        Error::new(ErrorKind::Damaged, message)
    })
}

/// The files of a checkpoint that worker `me` reads. Each goes to that one among those who see it who has the fewest so far.
fn assigned(seen: &[Vec<Name>], id: Id, me: usize) -> Vec<Name> {
    let mut files = vec![Vec::new(); seen.len()];
    for name in (1..=id.files).map(|file| Name(id, file)) {
        let reader = (0..seen.len())
            .filter(|&worker| seen[worker].contains(&name))
            .min_by_key(|&worker| files[worker].len());
        files[reader.expect("the checkpoint is whole")].push(name);
    }
    files.swap_remove(me)
}
