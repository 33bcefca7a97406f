//! An external sort of the steps that make up a copy of the store, so that an export needs little memory at any size.
//!
//! Steps collect in a buffer. A full buffer is sorted by key, and appended to a temporary file as one *run*. At the end the runs
//! are merged, and each key's steps are replayed in the order in which they came.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Cursor, Read, Write};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use leasehold::exit::Failure;
use leasehold::kv::{Action, Change, Condition, Lifetime, Step, Store};
use leasehold::spec::Slot;
use leasehold::spec::shard::GroupId;

use super::text::Pair;

/// About how much memory the buffer takes before it becomes a run.
const BUFFER_BYTES: usize = 16 << 20;

/// The steps so far.
pub(super) struct Spill {
    /// Where the temporary file goes.
    directory: PathBuf,
    buffer: Vec<(GroupId, Step)>,
    buffer_bytes: usize,
    buffer_bytes_max: usize,
    /// Made with the first run, so that a small copy needs no disk. It has no name, so it is gone however the process ends.
    file: Option<File>,
    /// The offset at which each run ends.
    ends: Vec<u64>,
}

impl Spill {
    pub(super) fn new(directory: &Path) -> Self {
        let (buffer, file, ends) = Default::default();
        Self {
            directory: directory.into(),
            buffer,
            buffer_bytes: 0,
            buffer_bytes_max: BUFFER_BYTES,
            file,
            ends,
        }
    }

    /// Adds the next step on a group's key.
    pub(super) fn push(&mut self, group: GroupId, step: Step) -> Result<(), Failure> {
        self.buffer_bytes += bytes_of(&step);
        self.buffer.push((group, step));
        if self.buffer_bytes < self.buffer_bytes_max {
            return Ok(());
        }
        self.write_run().map_err(|error| failed(&self.directory, &error))
    }

    fn write_run(&mut self) -> io::Result<()> {
        let run = self.take_run();
        let file = match &mut self.file {
            Some(file) => file,
            none => none.insert(tempfile::tempfile_in(&self.directory)?),
        };
        file.write_all(&run)?;
        self.ends.push(self.ends.last().unwrap_or(&0) + run.len() as u64);
        Ok(())
    }

    /// Empties the buffer into a run. Each record is the group and key, then the step, so that a merge need not hold values.
    fn take_run(&mut self) -> Vec<u8> {
        self.buffer.sort_by(|(group, step), (other, next)| (&step.key, group).cmp(&(&next.key, other)));
        let mut run = Vec::with_capacity(std::mem::take(&mut self.buffer_bytes));
        for steps in self.buffer.chunk_by_mut(|one, other| (one.0, &one.1.key) == (other.0, &other.1.key)) {
            // A key that is overwritten all the time takes one record a run.
            let first = steps.iter().rposition(|(_, step)| overwrites(step)).unwrap_or(0);
            for (group, step) in &mut steps[first..] {
                run.extend(group.to_le_bytes());
                write_bytes(&mut run, &std::mem::take(&mut step.key));
                match (&step.condition, &step.action) {
                    (Condition::Always, Action::Put { value, lifetime: Lifetime::Endless }) => {
                        run.push(VALUE);
                        write_bytes(&mut run, value);
                    }
                    _ => {
                        run.push(STEP);
                        write_bytes(&mut run, &Change::steps(vec![step.clone()]).encode());
                    }
                }
            }
        }
        self.buffer.clear();
        run
    }

    /// Gives `emit` the resulting pairs in key order. A key counts only in the group that `owns` it.
    pub(super) fn merge(
        mut self,
        owns: impl Fn(GroupId, &[u8]) -> bool,
        mut emit: impl FnMut(Pair) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        let last = Cursor::new(self.take_run());
        let failed = |error| failed(&self.directory, &error);
        let mut runs: Vec<Box<dyn BufRead>> = Vec::new();
        if let Some(file) = &self.file {
            for (&offset, &end) in [0].iter().chain(&self.ends).zip(&self.ends) {
                runs.push(Box::new(BufReader::new(FileFrom { file, offset }.take(end - offset))));
            }
        }
        runs.push(Box::new(last));
        let mut heads = BinaryHeap::new();
        for (number, run) in runs.iter_mut().enumerate() {
            heads.extend(read_head(run, number).map_err(failed)?);
        }
        let mut state = State::Absent;
        while let Some(Reverse((key, group, number))) = heads.pop() {
            state = state.after(&mut runs[number]).map_err(failed)?;
            heads.extend(read_head(&mut runs[number], number).map_err(failed)?);
            if heads.peek().is_some_and(|Reverse((next, of, _))| (next, *of) == (&key, group)) {
                continue;
            }
            if let Some((value, ttl_ms)) = std::mem::replace(&mut state, State::Absent).into_value()
                && owns(group, &key)
            {
                emit((key, value, ttl_ms))?;
            }
        }
        Ok(())
    }
}

/// The tag of a record that holds a value which never expires, as nearly all do.
const VALUE: u8 = 0;
/// The tag of a record that holds any other step, on the empty key.
const STEP: u8 = 1;

/// One key while its records are replayed.
enum State {
    Absent,
    Value(Vec<u8>),
    /// A store that holds it as the empty key: the servers' own code says what a step does.
    Replayed(Box<Store>),
}

impl State {
    /// The state after the rest of the run's current record.
    fn after(self, run: &mut impl Read) -> io::Result<Self> {
        let ([tag], bytes) = (read_array(run)?, read_bytes(run)?);
        if tag == VALUE {
            return Ok(Self::Value(bytes));
        }
        let mut store = match self {
            Self::Absent => Box::default(),
            Self::Value(value) => {
                let mut store = Box::<Store>::default();
                store.change(Slot(1), &Change::Put { key: Vec::new(), value });
                store
            }
            Self::Replayed(store) => store,
        };
        store.change(Slot(1), &Change::decode(&bytes).ok_or(io::ErrorKind::InvalidData)?);
        Ok(Self::Replayed(store))
    }

    /// The value, and its lifetime if it expires.
    fn into_value(self) -> Option<(Vec<u8>, Option<u64>)> {
        match self {
            Self::Absent => None,
            Self::Value(value) => Some((value, None)),
            Self::Replayed(store) => store.entries().next().map(|(_, value, ttl_ms)| (value.into(), ttl_ms)),
        }
    }
}

/// Whether a step's result is the same whatever came before it.
pub(super) fn overwrites(step: &Step) -> bool {
    let is_whole = matches!(
        step.action,
        Action::Delete | Action::Put { lifetime: Lifetime::Endless | Lifetime::Millis(_), .. }
    );
    is_whole && step.condition == Condition::Always
}

/// About how much memory a step takes in the buffer.
fn bytes_of(step: &Step) -> usize {
    let expected = if let Condition::Equals(value) = &step.condition { value.len() } else { 0 };
    let value = match &step.action {
        Action::Put { value, .. } | Action::Append(value) => value.len(),
        _ => 0,
    };
    size_of::<(GroupId, Step)>() + step.key.len() + expected + value
}

/// The key and group of a run's next record, and the run's number, which puts older steps first.
type Head = Reverse<(Vec<u8>, GroupId, usize)>;

fn read_head(run: &mut impl BufRead, number: usize) -> io::Result<Option<Head>> {
    if run.fill_buf()?.is_empty() {
        return Ok(None);
    }
    let group = GroupId::from_le_bytes(read_array(run)?);
    Ok(Some(Reverse((read_bytes(run)?, group, number))))
}

fn write_bytes(run: &mut Vec<u8>, bytes: &[u8]) {
    run.extend(u32::try_from(bytes.len()).expect("it came in a message").to_le_bytes());
    run.extend_from_slice(bytes);
}

fn read_bytes(run: &mut impl Read) -> io::Result<Vec<u8>> {
    let mut bytes = vec![0; u32::from_le_bytes(read_array(run)?) as usize];
    run.read_exact(&mut bytes).map(|()| bytes)
}

fn read_array<const N: usize>(run: &mut impl Read) -> io::Result<[u8; N]> {
    let mut bytes = [0; N];
    run.read_exact(&mut bytes).map(|()| bytes)
}

/// Reads a file from an offset of its own, so that all runs share one descriptor.
struct FileFrom<'a> {
    file: &'a File,
    offset: u64,
}

impl Read for FileFrom<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let read = self.file.read_at(buffer, self.offset)?;
        self.offset += read as u64;
        Ok(read)
    }
}

fn failed(directory: &Path, error: &io::Error) -> Failure {
    Failure::runtime(format!(
        "a temporary file in {}: {error}. It needs room for all keys and values. It goes beside the file that `export \
         --to` names, or else where TMPDIR says",
        directory.display()
    ))
}

#[cfg(test)]
mod tests {
    use leasehold::rng::Rng;

    use super::*;

    #[test]
    fn any_steps_in_any_number_of_runs_give_what_a_store_would_hold() {
        for (seed, buffer_bytes_max) in (0..).zip([1, 500, 5_000, usize::MAX]) {
            let mut rng = Rng::seeded(seed);
            let mut spill = Spill { buffer_bytes_max, ..Spill::new(&std::env::temp_dir()) };
            let mut store = Store::default();
            for slot in 1..2_000 {
                let mut below = |bound| rng.next_u64() % bound;
                let (group, key, value) = (below(2), below(200), below(3).to_string().into_bytes());
                let condition = match below(4) {
                    0 => Condition::Absent,
                    1 => Condition::Equals(b"1".into()),
                    _ => Condition::Always,
                };
                let action = match below(7) {
                    0 => Action::Delete,
                    1 => Action::Add(1),
                    2 => Action::Append(value),
                    3 => Action::Put { value, lifetime: Lifetime::Millis(slot) },
                    4 => Action::Put { value, lifetime: Lifetime::Kept },
                    _ => Action::Put { value, lifetime: Lifetime::Endless },
                };
                let step = Step::new(key.to_string(), action).only_if(condition);
                if group == 1 {
                    store.change(Slot(slot), &Change::steps(vec![step.clone()]));
                }
                spill.push(GroupId::try_from(group).unwrap(), step).unwrap();
            }
            assert_eq!(spill.ends.is_empty(), buffer_bytes_max == usize::MAX);
            let mut merged = Vec::new();
            let emit = |pair| {
                merged.push(pair);
                Ok(())
            };
            spill.merge(|group, _| group == 1, emit).unwrap();
            let held = store.entries().map(|(key, value, ttl_ms)| (key.to_vec(), value.to_vec(), ttl_ms));
            assert_eq!(merged, held.collect::<Vec<_>>(), "{buffer_bytes_max}");
        }
    }
}
