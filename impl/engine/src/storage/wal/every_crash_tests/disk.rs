//! A directory as the page cache and the disk hold it. In a power failure each unsynced sector, length and change of a name
//! survives or not, whatever the others do.

use std::collections::BTreeMap;
use std::path::Path;

use crate::storage::wal::faults::Call;
use crate::storage::wal::format::SECTOR_BYTES;

/// More unsynced changes at once fail the test: their subsets are too many, and none may be left out.
const UNSYNCED_MAX: usize = 14;

/// The files of a directory, by name.
pub(super) type Image = BTreeMap<String, Vec<u8>>;

#[derive(Clone)]
enum Change {
    Sector { offset: usize, bytes: Vec<u8> },
    Grow(usize),
    Cut(usize),
    Name { from: Option<String>, to: Option<String> },
}

#[derive(Clone, Default)]
struct State {
    /// By inode, because a rename and the writes to its file survive independently.
    files: Vec<Vec<u8>>,
    names: BTreeMap<String, usize>,
}

impl State {
    fn apply(&mut self, inode: usize, change: &Change) {
        let file = &mut self.files[inode];
        match change {
            Change::Sector { offset, bytes } => {
                file.resize(file.len().max(offset + bytes.len()), 0);
                file[*offset..][..bytes.len()].copy_from_slice(bytes);
            }
            Change::Grow(bytes) => file.resize(file.len().max(*bytes), 0),
            Change::Cut(bytes) => file.resize(*bytes, 0),
            Change::Name { from, to } => {
                self.names.retain(|name, of| Some(name) != from.as_ref() || *of != inode);
                self.names.extend(to.clone().map(|to| (to, inode)));
            }
        }
    }

    fn image(&self) -> Image {
        self.names.iter().map(|(name, &inode)| (name.clone(), self.files[inode].clone())).collect()
    }
}

#[derive(Clone, Default)]
pub(super) struct Disk {
    cached: State,
    durable: State,
    unsynced: Vec<(usize, Change)>,
}

impl Disk {
    /// A disk on which these files are durable.
    pub(super) fn with(image: Image) -> Self {
        let names = image.keys().cloned().zip(0..).collect();
        let state = State { names, files: image.into_values().collect() };
        Self { cached: state.clone(), durable: state, unsynced: Vec::new() }
    }

    /// What a process reads while there is power.
    pub(super) fn cached(&self) -> Image {
        self.cached.image()
    }

    pub(super) fn is_synced(&self) -> bool {
        self.unsynced.is_empty()
    }

    /// All that a power failure may leave, each with a list of what it has lost.
    pub(super) fn power_failures(&self) -> impl Iterator<Item = (Image, String)> {
        (0..1_u32 << self.unsynced.len().min(UNSYNCED_MAX)).map(|kept| {
            let (mut state, mut lost) = (self.durable.clone(), Vec::new());
            for (at, (inode, change)) in self.unsynced.iter().enumerate() {
                if at < UNSYNCED_MAX && kept >> at & 1 == 1 {
                    state.apply(*inode, change);
                } else {
                    lost.push(self.describe(*inode, change));
                }
            }
            assert!(self.unsynced.len() <= UNSYNCED_MAX, "too much is not synced: {lost:?}");
            (state.image(), lost.join(", "))
        })
    }

    pub(super) fn call(&mut self, call: &Call) {
        match call {
            Call::Create(path) if self.cached.names.contains_key(&name(path)) => {
                self.change(self.inode(path), Change::Cut(0));
            }
            Call::Create(path) => {
                self.cached.files.push(Vec::new());
                self.durable.files.push(Vec::new());
                self.change(self.cached.files.len() - 1, Change::Name { from: None, to: Some(name(path)) });
            }
            Call::Cut(path, bytes) => {
                self.change(self.inode(path), Change::Cut((*bytes).try_into().unwrap()));
            }
            Call::Write(path, offset, bytes) => {
                self.write(self.inode(path), (*offset).try_into().unwrap(), bytes);
            }
            Call::Rename(from, to) => {
                self.change(self.inode(from), Change::Name { from: Some(name(from)), to: Some(name(to)) });
            }
            Call::Remove(path) => {
                self.change(self.inode(path), Change::Name { from: Some(name(path)), to: None });
            }
            Call::Sync(path) => self.sync(Some(self.inode(path))),
            Call::SyncDirectory => self.sync(None),
        }
    }

    fn write(&mut self, inode: usize, start: usize, bytes: &[u8]) {
        let (mut offset, end) = (start, start + bytes.len());
        if end > self.cached.files[inode].len() {
            self.change(inode, Change::Grow(end));
        }
        while offset < end {
            let next = (offset + 1).next_multiple_of(SECTOR_BYTES).min(end);
            let bytes = bytes[offset - start..next - start].to_vec();
            if self.cached.files[inode][offset..next] != bytes {
                self.change(inode, Change::Sector { offset, bytes });
            }
            offset = next;
        }
    }

    fn change(&mut self, inode: usize, change: Change) {
        self.cached.apply(inode, &change);
        self.unsynced.push((inode, change));
    }

    /// Syncs a file, or else the directory.
    fn sync(&mut self, file: Option<usize>) {
        let is_synced = |(inode, change): &mut (usize, Change)| match change {
            Change::Name { .. } => file.is_none(),
            _ => file == Some(*inode),
        };
        self.unsynced
            .extract_if(.., is_synced)
            .for_each(|(inode, change)| self.durable.apply(inode, &change));
    }

    fn inode(&self, path: &Path) -> usize {
        self.cached.names[&name(path)]
    }

    fn describe(&self, inode: usize, change: &Change) -> String {
        let named = self.cached.names.iter().find(|(_, of)| **of == inode);
        let file = named.map_or("a removed file", |(name, _)| name);
        match change {
            Change::Sector { offset, .. } => format!("the write at {offset} of {file}"),
            Change::Grow(bytes) | Change::Cut(bytes) => format!("the length {bytes} of {file}"),
            Change::Name { from: Some(from), to: None } => format!("the removal of {from}"),
            Change::Name { to, .. } => format!("the name {}", to.as_deref().unwrap_or(file)),
        }
    }
}

/// Without the directory, because each state is rebuilt in another.
fn name(path: &Path) -> String {
    path.file_name().unwrap().to_str().unwrap().into()
}
