//! An external sort of the edits that make up a copy of the store, so that an export needs little memory at any size.
//!
//! Edits collect in a buffer. A full buffer is sorted by key, and appended to the [`Scratch`] as one *run*. At the end the runs are
//! merged, and each key's edits are applied in the order in which they came.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::io::{self, BufRead, BufReader, Cursor, Read};

use leasehold_engine::support::error::Error;
use spec::shard::GroupId;

use super::error::FeedError;

/// About how much memory the buffer takes before it becomes a run.
const BUFFER_BYTES: usize = 16 << 20;

/// Key, value, and lifetime in milliseconds if it expires.
pub type Pair = (Vec<u8>, Vec<u8>, Option<u64>);

/// Room for an export's temporary data: a file, or a `Vec<u8>`. It is empty at first, and a small export does not use it.
pub trait Scratch {
    /// Adds bytes at the end.
    ///
    /// # Errors
    /// If there is no room for them.
    fn append(&mut self, bytes: &[u8]) -> io::Result<()>;

    /// Reads bytes from an offset, and returns how many.
    ///
    /// # Errors
    /// If they cannot be read.
    fn read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<usize>;
}

impl Scratch for Vec<u8> {
    fn append(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.extend_from_slice(bytes);
        Ok(())
    }

    fn read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
        usize::try_from(offset).ok().and_then(|offset| self.get(offset..)).unwrap_or_default().read(buffer)
    }
}

/// What happens to a key's value. Each edit also sets its lifetime.
#[derive(Clone, Debug)]
pub(super) enum Edit {
    Set(Vec<u8>),
    Remove,
    Append(Vec<u8>),
    Keep,
}

#[derive(Debug)]
struct Record {
    key: Vec<u8>,
    group: GroupId,
    edit: Edit,
    lives_ms: Option<u64>,
}

/// The edits so far.
#[derive(Debug)]
pub(super) struct Spill<S> {
    buffer: Vec<Record>,
    buffer_bytes: usize,
    buffer_bytes_max: usize,
    scratch: S,
    /// The offset at which each run ends.
    ends: Vec<u64>,
}

impl<S: Scratch> Spill<S> {
    pub(super) fn new(scratch: S) -> Self {
        Self {
            buffer: Vec::new(),
            buffer_bytes: 0,
            buffer_bytes_max: BUFFER_BYTES,
            scratch,
            ends: Vec::new(),
        }
    }

    /// Adds the next edit of a group's key.
    pub(super) fn push(
        &mut self,
        group: GroupId,
        key: Vec<u8>,
        edit: Edit,
        lives_ms: Option<u64>,
    ) -> Result<(), Error> {
        self.buffer_bytes += size_of::<Record>() + key.len() + edit.parts().1.len();
        self.buffer.push(Record { key, group, edit, lives_ms });
        if self.buffer_bytes >= self.buffer_bytes_max {
            let run = self.take_run();
            self.scratch.append(&run).map_err(of_scratch)?;
            self.ends.push(self.ends.last().unwrap_or(&0) + run.len() as u64);
        }
        Ok(())
    }

    /// Empties the buffer into a run. Each record is the group and key, then the edit, so that a merge need not hold values.
    fn take_run(&mut self) -> Vec<u8> {
        self.buffer.sort_by(|one, other| (&one.key, one.group).cmp(&(&other.key, other.group)));
        let mut run = Vec::with_capacity(std::mem::take(&mut self.buffer_bytes));
        for records in self.buffer.chunk_by(|one, other| (&one.key, one.group) == (&other.key, other.group)) {
            // A key that is overwritten all the time takes one record a run.
            let first = records.iter().rposition(|it| matches!(it.edit, Edit::Set(_) | Edit::Remove));
            for Record { key, group, edit, lives_ms } in &records[first.unwrap_or(0)..] {
                let (tag, bytes) = edit.parts();
                run.extend(group.to_le_bytes());
                write_bytes(&mut run, key);
                run.extend([tag, lives_ms.is_some().into()]);
                run.extend(lives_ms.iter().flat_map(|millis| millis.to_le_bytes()));
                write_bytes(&mut run, bytes);
            }
        }
        self.buffer.clear();
        run
    }

    /// Gives `emit` the resulting pairs of the groups that `count`, in key order. A key whose time is up is left out.
    pub(super) fn merge<E: From<Error>>(
        mut self,
        counts: impl Fn(GroupId) -> bool,
        mut emit: impl FnMut(Pair) -> Result<(), E>,
    ) -> Result<(), E> {
        let last = Cursor::new(self.take_run());
        let mut runs: Vec<Box<dyn BufRead + '_>> = Vec::new();
        for (&offset, &end) in [0].iter().chain(&self.ends).zip(&self.ends) {
            runs.push(Box::new(BufReader::new(Reader { scratch: &self.scratch, offset }.take(end - offset))));
        }
        runs.push(Box::new(last));
        let mut heads = BinaryHeap::new();
        for (number, run) in runs.iter_mut().enumerate() {
            heads.extend(read_head(run, number).map_err(of_scratch)?);
        }
        let mut value = None;
        while let Some(Reverse((key, group, number))) = heads.pop() {
            let lives_ms = apply_edit(&mut runs[number], &mut value).map_err(of_scratch)?;
            heads.extend(read_head(&mut runs[number], number).map_err(of_scratch)?);
            if heads.peek().is_some_and(|Reverse((next, of, _))| (next, *of) == (&key, group)) {
                continue;
            }
            if let Some(value) = value.take().filter(|_| counts(group) && lives_ms != Some(0)) {
                emit((key, value, lives_ms))?;
            }
        }
        Ok(())
    }
}

const SET: u8 = 0;
const REMOVE: u8 = 1;
const APPEND: u8 = 2;
const KEEP: u8 = 3;

impl Edit {
    /// Its tag in a run, and its bytes.
    fn parts(&self) -> (u8, &[u8]) {
        match self {
            Self::Set(value) => (SET, value),
            Self::Remove => (REMOVE, &[]),
            Self::Append(tail) => (APPEND, tail),
            Self::Keep => (KEEP, &[]),
        }
    }
}

/// Applies the rest of the run's current record to a value. Returns the key's lifetime.
fn apply_edit(run: &mut impl Read, value: &mut Option<Vec<u8>>) -> io::Result<Option<u64>> {
    let [tag, expires] = read_array(run)?;
    let lives_ms = if expires == 0 { None } else { Some(u64::from_le_bytes(read_array(run)?)) };
    let bytes = read_bytes(run)?;
    match tag {
        SET => *value = Some(bytes),
        REMOVE => *value = None,
        APPEND => value.get_or_insert_default().extend(bytes),
        KEEP => {}
        _ => return Err(io::ErrorKind::InvalidData.into()),
    }
    Ok(lives_ms)
}

/// The key and group of a run's next record, and the run's number, which puts older edits first.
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

/// Reads the scratch space from an offset of its own, so that all runs share it.
struct Reader<'a, S> {
    scratch: &'a S,
    offset: u64,
}

impl<S: Scratch> Read for Reader<'_, S> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let read = self.scratch.read_at(buffer, self.offset)?;
        self.offset += read as u64;
        Ok(read)
    }
}

fn of_scratch(error: io::Error) -> Error {
    FeedError::Scratch(error).into()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use leasehold_engine::support::rng::Rng;

    use super::*;

    #[test]
    fn any_edits_in_any_number_of_runs_give_what_a_map_would_hold() {
        for (seed, buffer_bytes_max) in (0..).zip([1, 500, 5_000, usize::MAX]) {
            let (mut rng, mut map) = (Rng::seeded(seed), BTreeMap::<_, (Vec<u8>, _)>::new());
            let mut spill = Spill { buffer_bytes_max, ..Spill::new(Vec::new()) };
            for _ in 0..2_000 {
                let (group, key) = (GroupId::from(rng.percent(50)), rng.below(200).to_string().into_bytes());
                let (value, lives_ms) = (rng.below(9).to_string().into_bytes(), rng.below(9).checked_sub(4));
                let old = map.get(&key).map(|(value, _)| value.clone());
                let (edit, new) = match rng.below(4) {
                    0 => (Edit::Remove, None),
                    1 => (Edit::Keep, old),
                    2 => (Edit::Append(value.clone()), Some([old.unwrap_or_default(), value].concat())),
                    _ => (Edit::Set(value.clone()), Some(value)),
                };
                match new {
                    _ if group == 0 => None,
                    Some(new) => map.insert(key.clone(), (new, lives_ms)),
                    None => map.remove(&key),
                };
                spill.push(group, key, edit, lives_ms).unwrap();
            }
            assert_eq!(spill.ends.is_empty(), buffer_bytes_max == usize::MAX);
            let mut merged = Vec::new();
            let emit = |pair| {
                merged.push(pair);
                Ok::<_, Error>(())
            };
            spill.merge(|group| group == 1, emit).unwrap();
            let held = map.into_iter().map(|(key, (value, lives_ms))| (key, value, lives_ms));
            assert_eq!(
                merged,
                held.filter(|pair| pair.2 != Some(0)).collect::<Vec<_>>(),
                "{buffer_bytes_max}"
            );
        }
    }
}
