//! The state: a persistent map, so that a snapshot is written from a clone while updates go on. An entry of the log and a snapshot
//! have one format: keys and values in turn, each after its length.

use std::sync::{Arc, Mutex, MutexGuard};

#[derive(Clone, Default, PartialEq, Debug)]
pub(crate) struct Map(imbl::OrdMap<Arc<[u8]>, Arc<[u8]>>);

impl Map {
    pub(crate) fn apply(&mut self, mut entry: &[u8]) {
        while let (Some(key), Some(value)) = (take(&mut entry), take(&mut entry)) {
            self.0.insert(key.into(), value.into());
        }
    }

    /// The value of a key; empty if the key has none.
    pub(crate) fn get(&self, key: &[u8]) -> Vec<u8> {
        self.0.get(key).map(|value| value.to_vec()).unwrap_or_default()
    }

    pub(crate) fn to_snapshot(&self) -> Vec<u8> {
        let mut snapshot = Vec::new();
        self.0.iter().for_each(|(key, value)| push_update(&mut snapshot, key, value));
        snapshot
    }

    pub(crate) fn from_snapshot(snapshot: &[u8]) -> Self {
        let mut map = Self::default();
        map.apply(snapshot);
        map
    }
}

/// The library changes the map, and the front end reads it.
#[derive(Clone, Default, Debug)]
pub(crate) struct SharedMap(Arc<Mutex<Map>>);

impl SharedMap {
    pub(crate) fn lock(&self) -> MutexGuard<'_, Map> {
        self.0.lock().expect("nobody panics with the map")
    }
}

pub(crate) fn push_update(entry: &mut Vec<u8>, key: &[u8], value: &[u8]) {
    entry.reserve(2 * size_of::<u32>() + key.len() + value.len());
    for bytes in [key, value] {
        entry.extend(u32::try_from(bytes.len()).expect("a frame is shorter").to_le_bytes());
        entry.extend(bytes);
    }
}

fn take<'a>(rest: &mut &'a [u8]) -> Option<&'a [u8]> {
    let (length, tail) = rest.split_first_chunk()?;
    *rest = tail;
    rest.split_off(..u32::from_le_bytes(*length) as usize)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_snapshot_has_the_last_value_of_each_key() {
        let (mut map, mut entry) = (Map::default(), Vec::new());
        for (key, value) in [("a", "1"), ("", "2"), ("a", "3")] {
            push_update(&mut entry, key.as_bytes(), value.as_bytes());
        }
        map.apply(&entry);
        let restored = Map::from_snapshot(&map.to_snapshot());
        assert_eq!(["a", "", "b"].map(|key| restored.get(key.as_bytes())), [&b"3"[..], b"2", b""]);
    }
}
