//! How a store sets its quota, and which changes it admits under it.

use spec::Slot;

use super::{NUMBER_BYTES_MAX, Store};
use crate::kv::control::{Control, Report, RollCall};
use crate::kv::lifetimes::EXPIRY_OVERHEAD;
use crate::kv::quota::{OverQuota, Quota, share};
use crate::kv::records::RECORD_OVERHEAD;
use crate::kv::request::{Action, Change, Step};
use crate::kv::{Reply, partitions};

impl Store {
    /// Applies a control update.
    pub(in crate::kv) fn control(&mut self, slot: Slot, control: Control) -> Reply {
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
            (Control::Set(_), _) if !self.is_strict() => return Reply::Malformed,
            (Control::Begin(bytes), None) | (Control::Set(bytes), _) => Quota { bytes, version: slot },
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
    pub(in crate::kv) fn update_share(&mut self) {
        self.share = self.quota.map(|quota| share(quota.bytes, self.partitions()));
    }

    /// How many partitions this group has, and how many there are.
    pub(super) fn partitions(&self) -> (u16, u16) {
        let shard = &self.sharing.shard;
        let (group, initial_groups) = (shard.group(), shard.initial_groups());
        let all = partitions(initial_groups);
        let mut own = if group < initial_groups { all / initial_groups } else { 0 };
        for (&partition, &owner) in shard.moved().range(..all) {
            own = own + u16::from(owner == group) - u16::from(partition % initial_groups == group);
        }
        (own, all)
    }

    pub(in crate::kv) fn report(&self) -> Report {
        let (keys, bytes, quota) = (self.records.len(), self.bytes(), self.quota);
        Report { keys, bytes, quota, partitions: self.partitions(), roll_call: self.roll_call.clone() }
    }

    pub(super) fn bytes(&self) -> u64 {
        self.records.bytes() + self.lifetimes.bytes()
    }

    /// Whether a change might be refused. If not, it needs no means to roll back.
    pub(in crate::kv) fn may_exceed_quota<B: AsRef<[u8]>>(&self, change: &Change<B>) -> bool {
        self.share.is_some_and(|share| {
            let growth = growth_max(change);
            growth > 0 && self.bytes() + growth > share
        })
    }

    /// Whether the quota admits these steps, whatever their keys hold.
    pub(super) fn has_room_for<B: AsRef<[u8]>>(&self, steps: &[Step<B>]) -> bool {
        self.share.is_none_or(|share| self.bytes() + growth_of_steps(steps) <= share)
    }

    /// Refuses a change that has grown the records from `before` bytes, and leaves the store beyond its quota. A new lifetime for a
    /// key is never the reason, because that is a way to make room.
    pub(in crate::kv) fn check_quota(&self, before: u64) -> Result<(), OverQuota> {
        let is_over = self.share.is_some_and(|share| self.bytes() > share);
        if is_over && self.records.bytes() > before { Err(OverQuota) } else { Ok(()) }
    }
}

/// An upper bound on the bytes that a change adds. Zero for the parts of a cross-group transaction, which is checked when it is
/// prepared and must not be refused later.
fn growth_max<B: AsRef<[u8]>>(change: &Change<B>) -> u64 {
    match change {
        Change::Put { key, value } | Change::PutIfAbsent { key, value } | Change::Swap { key, value, .. } => {
            growth_of_pair(key, value.as_ref().len())
        }
        Change::Transaction { steps, .. } => growth_of_steps(steps),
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

fn growth_of_steps<B: AsRef<[u8]>>(steps: &[Step<B>]) -> u64 {
    let of_step = |step: &Step<B>| match &step.action {
        Action::Get | Action::Look | Action::Watch | Action::Delete => 0,
        Action::Put { value, .. } | Action::Append(value) => growth_of_pair(&step.key, value.as_ref().len()),
        Action::Add(_) | Action::Live(_) => growth_of_pair(&step.key, NUMBER_BYTES_MAX),
    };
    steps.iter().map(of_step).sum()
}

fn growth_of_pair(key: &impl AsRef<[u8]>, value_bytes: usize) -> u64 {
    (2 * key.as_ref().len() + value_bytes) as u64 + RECORD_OVERHEAD + EXPIRY_OVERHEAD
}
