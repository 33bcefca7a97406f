//! Connects the [handler that decides on a state machine](spec::internal::apply) with the disk and with the operator.

use std::collections::BTreeMap;

use spec::internal::apply::{Applier, Directory, Opened, Refusal, Trust};
use spec::{ServerId, ServerSet};

use crate::members::name;
use crate::reason::Reason;
use crate::state_machine::StateMachine;
use crate::storage::{Storage, StorageError};

/// Starts the handler of a state machine that has just been opened.
pub fn start_applier(directory: Directory, machine: &impl StateMachine) -> Applier {
    let opened = Opened { applied: machine.applied(), origin: machine.origin(), version: machine.version() };
    Applier::start(directory, opened, || machine.freeze().is_some() || machine.snapshot().is_some())
}

/// See [`Directory::owner`]. Databases store it, so it must not change.
pub(crate) fn owner(cluster: u64, server: ServerId, group: Option<u16>) -> u32 {
    let group = group.map_or(u32::MAX, u32::from);
    crc32c::crc32c(&[&cluster.to_le_bytes()[..], &[server.0], &group.to_le_bytes()].concat())
}

/// Fails if the handler refuses to go on.
pub fn check_applier(applier: &Applier) -> Result<(), Reason> {
    Err(match applier.refusal() {
        None => return Ok(()),
        Some(Refusal::Ahead(slot)) => Reason::MachineAhead(slot),
        Some(Refusal::OtherOrigin) => Reason::OtherOrigin,
        Some(Refusal::NoOrigin) => Reason::NoOrigin,
        Some(Refusal::OutOfOrder(slot, after)) => {
            Reason::Invariant(format!("slot {slot} was to be applied after slot {after}"))
        }
    })
}

/// The alarm for a state machine that lacks a state.
pub const LACKS_STATE: &str = "the state machine's data is older than the data directory, or was found to be wrong. It \
    answers nothing until a peer's snapshot has replaced it. If no peer has one to give, see `Divergence` in docs/storage.md";

/// The alarm for a dispute that has begun, if one has.
#[must_use]
pub fn dispute_alarm(before: ServerSet, now: ServerSet) -> Option<String> {
    (!now.without(before).is_empty()).then(|| {
        format!(
            "the results of this server and of {} differ. Until a further copy shows which is wrong, this one answers nothing and \
             keeps its whole log. Start or replace the servers that are down, or see `leasehold resolve --help`",
            name(now)
        )
    })
}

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

    /// The servers with which any of the state machines is in a dispute.
    #[must_use]
    pub fn disputers(&self) -> ServerSet {
        self.stored
            .values()
            .filter_map(Trust::dispute)
            .map(|it| it.with)
            .fold(ServerSet::EMPTY, ServerSet::union)
    }

    /// The text of the file after a change of every record. If the file was damaged, these `groups` get one.
    pub(crate) fn changed(
        &self,
        groups: impl Iterator<Item = u16>,
        mut change: impl FnMut(Option<u16>, Trust) -> Trust,
    ) -> String {
        let lost = groups.map(Some).chain([None]).filter(|_| self.otherwise != Trust::default());
        text(&self.stored.keys().copied().chain(lost).map(|it| (it, change(it, self.get(it)))).collect())
    }

    /// Stores a change. On a full disk the next call tries again: the log cannot grow meanwhile either.
    pub(crate) fn store(
        &mut self,
        group: Option<u16>,
        trust: Trust,
        storage: &mut impl Storage,
    ) -> Result<(), StorageError> {
        if self.get(group) == trust {
            return Ok(());
        }
        let mut next = self.stored.clone();
        next.insert(group, trust);
        match storage.note_trust(&text(&next)) {
            Ok(()) => self.stored = next,
            Err(StorageError::Full(_)) => {}
            Err(error) => return Err(error),
        }
        Ok(())
    }
}

fn text(all: &BTreeMap<Option<u16>, Trust>) -> String {
    let key = |group: Option<u16>| group.map_or_else(|| "merged".into(), |group| format!("group-{group}"));
    let tables: BTreeMap<String, _> = all.iter().map(|(&group, trust)| (key(group), trust)).collect();
    toml::to_string(&tables).expect("these are tables of numbers")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_dispute_and_the_owner_in_an_origin_keep_their_formats() {
        let file = "[group-0]\ndatabase = \"own\"\noffered = 7\nwrong_up_to = 0\nversion = 0\nversion_since = 0\ninherited = 5\n\n\
                    [group-0.dispute]\nwith = 2\nagreed = 64\nhash = 9\n\n[group-0.dispute.range]\nto = 128\nfrom = 0\n";
        let read = Trusts::parse(file);
        assert_eq!((&*text(&read.stored), read.disputers()), (file, [ServerId(1)].into_iter().collect()));
        assert_eq!(owner(1, ServerId(2), Some(3)), crc32c::crc32c(&[1, 0, 0, 0, 0, 0, 0, 0, 2, 3, 0, 0, 0]));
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
