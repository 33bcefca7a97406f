//! Every value that each key has had, and whether what a reader found is a state that the store had.

use std::collections::BTreeMap;

use spec::Slot;
use spec::shard::GroupId;

pub(crate) type Key = Vec<u8>;
/// How many commits the store has had.
pub(crate) type Version = usize;
/// What a reader has found for each of the keys that it covers.
pub(crate) type Found = BTreeMap<Key, Option<Vec<u8>>>;

/// One change of one key.
#[derive(Clone, Default, Debug)]
pub(crate) struct Write {
    pub(crate) version: Version,
    pub(crate) value: Option<Vec<u8>>,
    /// Set if no client has removed the key, but its time was up.
    pub(crate) expiry: Option<Expiry>,
    /// Where its group has carried it out, once that has happened.
    pub(crate) place: Option<(GroupId, Slot)>,
    /// The lowest and highest revision that it was seen to have. A move raises it.
    revisions: Option<(Slot, Slot)>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Expiry {
    Removed,
    /// A freeze does not stop time, and an export has its group as it was when the freeze began.
    RemovedWhileFrozen,
    /// A lock has kept the key beyond its time. Clients no longer see it, but counts and backups may until the next tick.
    Lingers,
}

/// Whether a reader may still see keys that [linger](Expiry::Lingers).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Sees {
    Live,
    Lingering,
    /// Also the keys that were [removed while frozen](Expiry::RemovedWhileFrozen) after this version.
    FrozenAfter(Version),
}

#[derive(Debug)]
pub(crate) struct History {
    /// Each key's writes, of which the first is its absence at version 0.
    writes: BTreeMap<Key, Vec<Write>>,
    /// The keys that each version has changed.
    commits: Vec<Vec<Key>>,
    highest_revision: Slot,
}

impl History {
    pub(crate) fn new(keys: &[Key]) -> Self {
        let writes = keys.iter().map(|key| (key.clone(), vec![Write::default()])).collect();
        Self { writes, commits: vec![Vec::new()], highest_revision: Slot::NONE }
    }

    pub(crate) fn version(&self) -> Version {
        self.commits.len() - 1
    }

    pub(crate) fn highest_revision(&self) -> Slot {
        self.highest_revision
    }

    pub(crate) fn keys(&self) -> impl Iterator<Item = &Key> {
        self.writes.keys()
    }

    pub(crate) fn keys_of(&self, version: Version) -> &[Key] {
        &self.commits[version]
    }

    /// Empty for a key that nobody writes.
    pub(crate) fn writes(&self, key: &[u8]) -> &[Write] {
        self.writes.get(key).map_or(&[], Vec::as_slice)
    }

    pub(crate) fn value(&self, key: &[u8]) -> Option<&[u8]> {
        self.writes(key).last()?.value.as_deref()
    }

    /// The revision that a key's present value was first seen to have.
    pub(crate) fn first_revision(&self, key: &[u8]) -> Option<Slot> {
        Some(self.writes(key).last()?.revisions?.0)
    }

    /// Which of a key's writes was in force at a version.
    pub(crate) fn index_at(&self, key: &[u8], version: Version) -> usize {
        self.writes(key).partition_point(|write| write.version <= version).saturating_sub(1)
    }

    /// Adds a version in which these keys get these values.
    pub(crate) fn commit(&mut self, changes: Found, expiry: Option<Expiry>) -> Version {
        self.commits.push(changes.keys().cloned().collect());
        let version = self.version();
        for (key, value) in changes {
            self.writes.entry(key).or_default().push(Write { version, value, expiry, ..Write::default() });
        }
        version
    }

    /// Notes where a key's write of this version was carried out, if it has one.
    pub(crate) fn place(&mut self, key: &[u8], version: Version, place: (GroupId, Slot)) {
        let index = self.index_at(key, version);
        let write = self.writes.get_mut(key).map(|writes| &mut writes[index]);
        write
            .filter(|write| write.version == version)
            .into_iter()
            .for_each(|write| write.place = Some(place));
    }

    /// Notes the revision of the write that was in force at `version`. Those of earlier writes must be lower, and later ones higher.
    pub(crate) fn note_revision(
        &mut self,
        key: &[u8],
        version: Version,
        revision: Slot,
    ) -> Result<(), String> {
        let index = self.index_at(key, version);
        let Some(writes) = self.writes.get_mut(key) else { return Ok(()) };
        let (low, high) = writes[index].revisions.unwrap_or((revision, revision));
        writes[index].revisions = Some((low.min(revision), high.max(revision)));
        self.highest_revision = self.highest_revision.max(revision);
        let earlier =
            writes[..index].iter().rev().find_map(|write| write.revisions).map(|(_, high)| (high, revision));
        let later =
            writes[index + 1..].iter().find_map(|write| write.revisions).map(|(low, _)| (revision, low));
        match earlier.into_iter().chain(later).find(|(first, second)| first >= second) {
            Some((first, second)) => Err(format!(
                "the revisions of {} do not rise: {first}, and then {second} for a later change",
                show(key)
            )),
            None => Ok(()),
        }
    }

    /// Pairs that stand for all keys with a prefix: the others are absent.
    pub(crate) fn whole(&self, prefix: &[u8], pairs: Vec<(Key, Vec<u8>)>) -> Result<Found, String> {
        if !pairs.is_sorted_by(|one, next| one.0 < next.0) {
            return Err("its keys repeat, or are out of order".into());
        }
        let mut found: Found =
            self.keys().filter(|key| key.starts_with(prefix)).map(|key| (key.clone(), None)).collect();
        for (key, value) in pairs {
            *found.get_mut(&key).ok_or_else(|| format!("it returns the unexpected key {}", show(&key)))? =
                Some(value);
        }
        Ok(found)
    }

    fn fits(&self, key: &[u8], index: usize, value: &Option<Vec<u8>>, sees: Sees) -> bool {
        let writes = self.writes(key);
        let lingers = match (writes[index].expiry, sees) {
            (Some(Expiry::Lingers), _) => sees != Sees::Live,
            (Some(Expiry::RemovedWhileFrozen), Sees::FrozenAfter(since)) => writes[index].version > since,
            _ => false,
        };
        writes[index].value == *value || (lingers && writes[index - 1].value == *value)
    }

    /// Checks that the store had exactly this state at some version from `since` on.
    pub(crate) fn had(&self, found: &Found, since: Version, sees: Sees) -> Result<(), String> {
        let differ = |version| {
            found.iter().filter(move |(key, value)| !self.fits(key, self.index_at(key, version), value, sees))
        };
        let nearest =
            (since..=self.version()).min_by_key(|&version| differ(version).count()).unwrap_or(since);
        let differences = differ(nearest).map(|(key, value)| {
            let had = &self.writes(key)[self.index_at(key, nearest)].value;
            format!(
                "{} is {} instead of {}",
                show(key),
                show_value(value.as_deref()),
                show_value(had.as_deref())
            )
        });
        let differences = differences.collect::<Vec<_>>().join(", ");
        if differences.is_empty() {
            return Ok(());
        }
        let now = self.version();
        Err(format!(
            "the store had no such state in versions {since} to {now}. Against version {nearest}, {differences}"
        ))
    }

    /// The first of a key's writes, from `index` on, that gave it this value.
    pub(crate) fn find(&self, key: &[u8], index: usize, value: &Option<Vec<u8>>) -> Option<usize> {
        (index..self.writes(key).len()).find(|&index| self.fits(key, index, value, Sees::Lingering))
    }

    /// Checks that the store had so many keys at some version from `since` on.
    pub(crate) fn had_count(&self, count: u64, since: Version) -> Result<(), String> {
        let bounds = |version| {
            let writes = || self.writes.iter().map(move |(key, writes)| &writes[self.index_at(key, version)]);
            let live = writes().filter(|write| write.value.is_some()).count() as u64;
            live..=live + writes().filter(|write| write.expiry == Some(Expiry::Lingers)).count() as u64
        };
        let counts: Vec<_> = (since..=self.version()).map(bounds).collect();
        match counts.iter().any(|bounds| bounds.contains(&count)) {
            true => Ok(()),
            false => Err(format!("it gives {count} keys, and the store had {counts:?}")),
        }
    }
}

/// A key or a value, cut short if it is long.
pub(crate) fn show(bytes: &[u8]) -> String {
    format!("'{}'", String::from_utf8_lossy(&bytes[..bytes.len().min(32)]).trim_end())
}

pub(crate) fn show_value(value: Option<&[u8]>) -> String {
    value.map_or("absent".into(), show)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// One letter for each of the keys `a`, `b` and `c`: `-` is absent, and a blank leaves the key out.
    fn state(values: &str) -> Found {
        let pairs = (b'a'..).zip(values.bytes()).filter(|&(_, value)| value != b' ');
        pairs.map(|(key, value)| (vec![key], (value != b'-').then(|| vec![value]))).collect()
    }

    fn history(commits: &[&str]) -> History {
        let mut history = History::new(&[b"a".into(), b"b".into(), b"c".into()]);
        commits.iter().for_each(|changes| _ = history.commit(state(changes), None));
        history
    }

    #[test]
    fn a_state_must_be_of_one_version() {
        let history = history(&["11 ", "  2", "-3 ", "4  "]);
        for (found, since, is_state) in [
            ("112", 0, true),
            ("112", 3, false),
            ("--2", 0, false),
            ("-32", 0, true),
            ("-12", 0, false),
            ("412", 0, false),
            ("43-", 1, false),
            ("1-2", 0, false),
        ] {
            assert_eq!(history.had(&state(found), since, Sees::Live).is_ok(), is_state, "{found}");
        }
        assert_eq!([0, 1, 2, 3].map(|count| history.had_count(count, 2).is_ok()), [false, false, true, true]);
    }

    #[test]
    fn only_an_export_during_a_freeze_may_have_a_key_that_expired_in_it() {
        for (expiry, sees, is_fine) in [
            (Expiry::RemovedWhileFrozen, Sees::FrozenAfter(1), true),
            (Expiry::RemovedWhileFrozen, Sees::FrozenAfter(2), false),
            (Expiry::RemovedWhileFrozen, Sees::Live, false),
            (Expiry::Removed, Sees::FrozenAfter(1), false),
        ] {
            let mut history = history(&["11"]);
            history.commit(state("-"), Some(expiry));
            history.commit(state(" 2"), None);
            assert_eq!(history.had(&state("12"), 1, sees).is_ok(), is_fine, "{expiry:?}, {sees:?}");
        }
    }

    #[test]
    fn revisions_must_rise_also_across_a_delete_and_in_whichever_order_they_are_seen() {
        let mut history = history(&["1", "-", "2", "3"]);
        let mut is_fine = |version, revision| history.note_revision(b"a", version, Slot(revision)).is_ok();
        assert!(is_fine(1, 10) && is_fine(1, 20) && is_fine(4, 40));
        assert!(!is_fine(3, 20) && !is_fine(3, 40));
    }
}
