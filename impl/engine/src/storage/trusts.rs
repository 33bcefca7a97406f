//! The text of the file `trust`.

use std::collections::BTreeMap;

use spec::ServerSet;
use spec::internal::apply::Trust;

use super::{Storage, StorageError};

/// What a server has stored about its state machines: each under its group, or under none if the groups are merged.
#[derive(Debug, Default)]
pub struct Trusts {
    stored: BTreeMap<Option<u16>, Trust>,
    /// What holds for the others.
    otherwise: Trust,
}

impl Trusts {
    pub(crate) fn read(storage: &impl Storage) -> Self {
        storage.trust().map_or_else(Self::default, |text| Self::parse(&text))
    }

    pub(crate) fn parse(text: &str) -> Self {
        match toml::from_str::<BTreeMap<String, Trust>>(text) {
            Ok(tables) if !tables.is_empty() => {
                let group = |key: &str| key.strip_prefix("group-")?.parse().ok();
                Self { stored: tables.iter().map(|(key, &it)| (group(key), it)).collect(), ..Self::default() }
            }
            _ => Self { otherwise: Trust::lost(), ..Self::default() },
        }
    }

    /// What is stored about one state machine.
    #[must_use]
    pub fn get(&self, group: Option<u16>) -> Trust {
        self.stored.get(&group).copied().unwrap_or(self.otherwise)
    }

    /// The servers whose results are disputed, in any of the state machines.
    #[must_use]
    pub fn disputers(&self) -> ServerSet {
        self.stored
            .values()
            .filter_map(Trust::dispute)
            .map(|it| it.disputers)
            .fold(ServerSet::EMPTY, ServerSet::union)
    }

    /// The text of the file after a change of every record, and of the default for these `groups`.
    pub(crate) fn changed(
        &self,
        groups: impl Iterator<Item = u16>,
        mut change: impl FnMut(Option<u16>, Trust) -> Trust,
    ) -> String {
        let merged = (self.otherwise != Trust::default()).then_some(None);
        let all = self.stored.keys().copied().chain(groups.map(Some)).chain(merged);
        text(&all.map(|group| (group, change(group, self.get(group)))).collect())
    }

    /// Stores a change, and returns whether it is stored. On a full disk the next call tries again: the log cannot grow meanwhile either.
    pub(crate) fn store(
        &mut self,
        group: Option<u16>,
        trust: Trust,
        storage: &mut impl Storage,
    ) -> Result<bool, StorageError> {
        if self.get(group) == trust {
            return Ok(true);
        }
        let mut next = self.stored.clone();
        next.insert(group, trust);
        match storage.note_trust(&text(&next)) {
            Ok(()) => self.stored = next,
            Err(StorageError::Full(_)) => return Ok(false),
            Err(error) => return Err(error),
        }
        Ok(true)
    }
}

fn text(all: &BTreeMap<Option<u16>, Trust>) -> String {
    let key = |group: Option<u16>| group.map_or_else(|| "merged".into(), |group| format!("group-{group}"));
    let tables: BTreeMap<String, _> = all.iter().map(|(&group, trust)| (key(group), trust)).collect();
    toml::to_string(&tables).expect("these are tables of numbers")
}

#[cfg(test)]
mod tests {
    use spec::ServerId;

    use super::*;

    #[test]
    fn a_dispute_keeps_its_format() {
        let file = "[group-0]\ndatabase = \"own\"\noffered = 7\nwrong_up_to = 0\nversion = 0\nversion_since = 0\n\n\
                    [group-0.dispute]\nwith = 2\nagreed = 64\nhash = 9\n\n[group-0.dispute.range]\nto = 128\nfrom = 0\n";
        let read = Trusts::parse(&file.replace("since = 0\n", "since = 0\ninherited = 5\n"));
        assert_eq!((&*text(&read.stored), read.disputers()), (file, [ServerId(1)].into_iter().collect()));
    }

    #[test]
    fn the_file_trust_keeps_its_format_and_a_damaged_one_vouches_for_no_database() {
        let file = "[group-2]\ndatabase = \"suspect\"\norigin = 18446744073709551615\nwrong_up_to = 5\nversion = 1\nversion_since = 3\n\n\
                    [merged]\nwrong_up_to = 0\nversion = 0\nversion_since = 0\n\n[merged.database]\nahead = 9\n";
        let read = Trusts::parse(file);
        assert_eq!((&*text(&read.stored), read.get(Some(0))), (file, Trust::default()));
        for damaged in ["", &file[..40]] {
            assert_eq!(Trusts::parse(damaged).get(Some(0)), Trust::lost());
        }
    }
}
