//! The limit on a store's size. It is replicated state, so all servers refuse the same changes.
//!
//! One number limits the whole store. Each group has the share of it that it has of the partitions, so a move takes its room along.

use serde::{Deserialize, Serialize};
use spec::Slot;

use super::control::{Control, Report, RollCall};
use super::lifetimes::EXPIRY_OVERHEAD;
use super::records::RECORD_OVERHEAD;
use super::request::{Action, Change, Step};
use super::store::{NUMBER_BYTES_MAX, Store};
use super::{Reply, partitions};

/// A group's size, and its limit.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Usage {
    /// How many keys it holds, including expired ones that are not removed yet.
    pub keys: u64,
    /// What counts against the quota: the keys and values, and an overhead for each key.
    pub bytes: u64,
    /// The quota of the whole store, in bytes. None until every server runs a release that has quotas.
    pub quota: Option<u64>,
    /// This group's part of the quota, in proportion to its partitions.
    pub share: Option<u64>,
}

/// The quota of a whole store.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Quota {
    /// The limit on what all groups hold together.
    pub bytes: u64,
    /// The slot of the first group's log that set it.
    pub version: Slot,
}

/// A change was refused because it would grow the store beyond its quota.
#[derive(Debug)]
pub(super) struct OverQuota;

/// The part of `bytes` for a group that has `own` of `all` partitions.
pub(super) fn share(bytes: u64, (own, all): (u16, u16)) -> u64 {
    u64::try_from(u128::from(bytes) * u128::from(own) / u128::from(all.max(1))).unwrap_or(u64::MAX)
}

impl Store {
    /// Applies a control update.
    pub(super) fn control(&mut self, slot: Slot, control: Control) -> Reply {
        let quota = match (control, self.quota) {
            (Control::Call(call), _) => {
                self.roll_call = RollCall { call: Some(call), ..RollCall::default() };
                return Reply::Malformed;
            }
            (Control::Present { call, server, affords }, _) => {
                if self.roll_call.call == Some(call) {
                    self.roll_call.present.insert(server, affords);
                }
                return Reply::Malformed;
            }
            (Control::Set(_), None) => return Reply::Malformed,
            (Control::Begin(bytes), None) | (Control::Set(bytes), Some(_)) => Quota { bytes, version: slot },
            (Control::Adopt(new), Some(old)) if new.version <= old.version => old,
            (Control::Adopt(quota), _) | (Control::Begin(_), Some(quota)) => quota,
        };
        self.note_transaction(slot);
        self.quota = Some(quota);
        self.update_share();
        // Not `Malformed`: a server of an earlier release that joins must halt here, before it holds another state.
        Reply::Decided(Some(true))
    }

    /// Call this when the quota or the partitions have changed.
    pub(super) fn update_share(&mut self) {
        self.share = self.quota.map(|quota| share(quota.bytes, self.partitions()));
    }

    /// How many partitions this group has, and how many there are.
    fn partitions(&self) -> (u16, u16) {
        let shard = &self.sharing.shard;
        let (group, initial_groups) = (shard.group(), shard.initial_groups());
        let all = partitions(initial_groups);
        let mut own = if group < initial_groups { all / initial_groups } else { 0 };
        for (&partition, &owner) in shard.moved().range(..all) {
            own = own + u16::from(owner == group) - u16::from(partition % initial_groups == group);
        }
        (own, all)
    }

    pub(super) fn report(&self) -> Report {
        let (keys, bytes, quota) = (self.records.len(), self.bytes(), self.quota);
        Report { keys, bytes, quota, partitions: self.partitions(), roll_call: self.roll_call.clone() }
    }

    fn bytes(&self) -> u64 {
        self.records.bytes() + self.lifetimes.bytes()
    }

    /// Whether a change might be refused. If not, it needs no means to roll back.
    pub(super) fn may_exceed_quota<B: AsRef<[u8]>>(&self, change: &Change<B>) -> bool {
        self.share.is_some_and(|share| {
            let growth = growth_max(change);
            growth > 0 && self.bytes() + growth > share
        })
    }

    /// Refuses a change that has grown the records from `before` bytes, and leaves the store beyond its quota. A new lifetime for a
    /// key is never the reason, because that is a way to make room.
    pub(super) fn check_quota(&self, before: u64) -> Result<(), OverQuota> {
        let is_over = self.share.is_some_and(|share| self.bytes() > share);
        if is_over && self.records.bytes() > before { Err(OverQuota) } else { Ok(()) }
    }
}

/// An upper bound on the bytes that a change adds. Zero for the parts of a cross-group transaction, which is checked when it is
/// prepared and must not be refused later.
fn growth_max<B: AsRef<[u8]>>(change: &Change<B>) -> u64 {
    let pair =
        |key: &B, value: usize| (2 * key.as_ref().len() + value) as u64 + RECORD_OVERHEAD + EXPIRY_OVERHEAD;
    let of_step = |step: &Step<B>| match &step.action {
        Action::Get | Action::Look | Action::Delete => 0,
        Action::Put { value, .. } | Action::Append(value) => pair(&step.key, value.as_ref().len()),
        Action::Add(_) | Action::Live(_) => pair(&step.key, NUMBER_BYTES_MAX),
    };
    match change {
        Change::Put { key, value } | Change::PutIfAbsent { key, value } | Change::Swap { key, value, .. } => {
            pair(key, value.as_ref().len())
        }
        Change::Transaction { steps, .. } => steps.iter().map(of_step).sum(),
        Change::Delete { .. }
        | Change::DeleteIfEqual { .. }
        | Change::Tick(_)
        | Change::Prepare(_)
        | Change::End { .. }
        | Change::Forget(_)
        | Change::Found { .. }
        | Change::Close(_)
        | Change::Remove { .. } => 0,
    }
}
