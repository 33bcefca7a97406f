//! What a directory's updates and snapshots show of the machine that wrote them. This is for the data of releases that did not note
//! their kind, so the bytes below are theirs, and never change.

use std::path::Path;

use leasehold_engine::handlers::bundle;
use leasehold_engine::handlers::payload::Payload;
use leasehold_engine::host::{is_marker, is_switch_of_store};
use leasehold_engine::storage::wal::{Identity, first_state_bytes};
use leasehold_store::kv::Change;
use leasehold_store::kv::control::Control;
use spec::{Record, Slot};

use super::Kind;

/// Begins an entry of the merged order, and follows a length of four bytes in its snapshots.
const MERGED: &[u8] = b"\xFFLM";
/// Begins the store's snapshot. A format of 4 or more follows once the store has a quota or the switch.
const STORE: &[u8] = b"\xFF\xFF\xFF\xFF\xFF\xFF\xFF\xFF\xFF\x01";
/// Begins an update that concerns the quota.
const CONTROL: u8 = 0x7F;

#[derive(Default)]
pub(super) struct Evidence {
    /// How many updates look like those of each kind. A client may send any bytes, so one update proves little.
    store: u64,
    own: u64,
    merged: u64,
    /// A quota or the store's switch is set only once every server has run the store.
    has_quota: bool,
    has_data: bool,
    /// Some change names a key. A small number can look like one that does not.
    has_key: bool,
    /// None if there is no intact snapshot.
    is_snapshot_merged: Option<bool>,
}

impl Evidence {
    pub(super) fn of(dir: &Path, identity: Identity, records: &[(u16, Record<Payload>)]) -> Self {
        let mut evidence = Self::default();
        if let Some(state) = first_state_bytes(dir, identity, STORE.len() as u64 + 1) {
            evidence.is_snapshot_merged = Some(state.get(4..).is_some_and(|head| head.starts_with(MERGED)));
            (evidence.has_data, evidence.has_quota) =
                (true, matches!(state.strip_prefix(STORE), Some([4..=u8::MAX])));
        }
        for (_, record) in records {
            match record {
                Record::Vote { command, .. } | Record::Learnt { command, .. } => {
                    let updates = command.updates().iter().flat_map(|it| bundle::updates(&it.value.0));
                    updates.for_each(|update| evidence.add(update));
                }
                Record::Snapshot(snapshot) if snapshot.slot > Slot::NONE => evidence.has_data = true,
                Record::Lacks { .. } => evidence.has_data = true,
                _ => {}
            }
        }
        evidence
    }

    fn add(&mut self, update: &[u8]) {
        self.has_data = true;
        if let Ok(((CONTROL, control), [])) = postcard::take_from_bytes::<(u8, Control)>(update) {
            self.has_quota |= !matches!(control, Control::Call(_) | Control::Present { .. });
        } else if is_switch_of_store(update) {
            self.has_quota = true;
        } else if update.starts_with(MERGED) {
            self.merged += 1;
        } else if let Some(change) = as_change(update) {
            self.store += 1;
            self.has_key |= change.keys().any(|key| !key.is_empty());
        } else if !update.is_empty() && !is_marker(update) {
            self.own += 1;
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        !self.has_data
    }

    pub(super) fn has_quota(&self) -> bool {
        self.has_quota
    }

    /// Whether the store has run here, or all updates are like its own.
    pub(super) fn is_all_of_store(&self) -> bool {
        self.has_quota || self.has_key && self.own + self.merged == 0
    }

    /// Whether anything here looks like the work of this kind.
    pub(super) fn allows(&self, kind: Kind) -> bool {
        match (kind, self.is_snapshot_merged) {
            (Kind::Merged, snapshot) => snapshot.unwrap_or(self.merged > 0),
            (_, Some(true)) => false,
            (Kind::Store, _) => self.store > 0 || self.has_quota,
            (Kind::Own, _) => self.own > 0,
        }
    }

    /// The allowed kind that has the most updates.
    pub(super) fn likeliest(&self) -> Option<Kind> {
        let counts = [(self.store, Kind::Store), (self.own, Kind::Own), (self.merged, Kind::Merged)];
        let allowed = counts.into_iter().filter(|&(_, kind)| self.allows(kind));
        allowed.max_by_key(|&(count, _)| count).map(|(_, kind)| kind)
    }
}

/// The store ignores what follows a change, and so would find one in most small numbers. Its clients append only to a few.
fn as_change(update: &[u8]) -> Option<Change<&[u8]>> {
    let (change, rest) = postcard::take_from_bytes::<Change<&[u8]>>(update).ok()?;
    let may_have_more = match change {
        Change::Tick(_) => true,
        Change::Transaction { .. } | Change::Prepare(_) => change.keys().next().is_some(),
        _ => false,
    };
    (rest.is_empty() || may_have_more).then_some(change)
}
