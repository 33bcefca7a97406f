//! The limit on a store's size. It is replicated state, so all servers refuse the same changes.
//!
//! One number limits the whole store. Each group has the share of it that it has of the partitions, so a move takes its room along.

use serde::{Deserialize, Serialize};
use spec::Slot;

use super::lifetimes::EXPIRY_OVERHEAD;
use super::records::RECORD_OVERHEAD;

/// A group's size, and its limit.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Usage {
    /// How many keys it holds, including expired ones that are not removed yet.
    pub keys: u64,
    /// What counts against the quota: the keys and values, and an overhead for each key.
    pub bytes: u64,
    /// The quota of the whole store, in bytes. None until just after the first write, or while a member runs an earlier release.
    pub quota: Option<u64>,
    /// This group's part of the quota, in proportion to its partitions.
    pub share: Option<u64>,
}

impl Usage {
    /// What one pair counts against the quota.
    #[must_use]
    pub fn of_pair(key: &[u8], value: &[u8], expires: bool) -> u64 {
        let lifetime = if expires { key.len() as u64 + EXPIRY_OVERHEAD } else { 0 };
        (key.len() + value.len()) as u64 + RECORD_OVERHEAD + lifetime
    }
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
