//! openraft's state machine. Its snapshots are encoded on another thread, and stay in memory.

use std::io;
use std::sync::{Arc, Mutex, MutexGuard};

use bytes::Bytes;
use futures_util::{Stream, TryStreamExt};
use openraft::storage::{EntryResponder, RaftStateMachine};
use openraft::type_config::alias::{LogIdOf, SnapshotMetaOf, SnapshotOf, StoredMembershipOf};
use openraft::{EntryPayload, RaftSnapshotBuilder, StoredMembership};

use super::Types;
use crate::map::{Map, SharedMap};

pub(super) type Snapshot = SnapshotOf<Types, Bytes>;

/// A snapshot waits until the log has grown by this much, and by the size of the last snapshot. openraft's policy counts only
/// entries, so large entries would fill so much memory that page faults took a quarter of the servers' time.
const SNAPSHOT_AFTER_BYTES: usize = 16 << 20;

pub(super) struct Machine {
    map: SharedMap,
    /// The last entry and the last membership that were applied.
    applied: SnapshotMetaOf<Types>,
    latest: LatestSnapshot,
    bytes_since_snapshot: usize,
}

impl Machine {
    pub(super) fn new(map: SharedMap) -> Self {
        Self {
            map,
            applied: SnapshotMetaOf::<Types>::default(),
            latest: LatestSnapshot::default(),
            bytes_since_snapshot: 0,
        }
    }
}

#[derive(Clone, Default)]
struct LatestSnapshot(Arc<Mutex<Option<Snapshot>>>);

impl LatestSnapshot {
    fn lock(&self) -> MutexGuard<'_, Option<Snapshot>> {
        self.0.lock().expect("nobody panics with the snapshot")
    }

    /// A later snapshot may have been installed while this one was built.
    fn offer(&self, snapshot: Snapshot) {
        let mut latest = self.lock();
        if latest.as_ref().is_none_or(|latest| latest.meta.last_log_id < snapshot.meta.last_log_id) {
            *latest = Some(snapshot);
        }
    }
}

pub(super) struct SnapshotBuilder {
    map: Map,
    meta: SnapshotMetaOf<Types>,
    latest: LatestSnapshot,
}

impl RaftSnapshotBuilder<Types> for SnapshotBuilder {
    type SnapshotData = Bytes;

    async fn build_snapshot(&mut self) -> io::Result<Snapshot> {
        let map = self.map.clone();
        let bytes = tokio::task::spawn_blocking(move || map.to_snapshot()).await?;
        let snapshot = Snapshot { meta: self.meta.clone(), snapshot: bytes.into() };
        self.latest.offer(snapshot.clone());
        Ok(snapshot)
    }
}

impl RaftStateMachine<Types> for Machine {
    type SnapshotData = Bytes;
    type SnapshotBuilder = SnapshotBuilder;

    async fn applied_state(&mut self) -> io::Result<(Option<LogIdOf<Types>>, StoredMembershipOf<Types>)> {
        Ok((self.applied.last_log_id, self.applied.last_membership.clone()))
    }

    async fn apply<S>(&mut self, mut entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<Types>>> + Unpin + Send,
    {
        while let Some((entry, responder)) = entries.try_next().await? {
            self.applied.last_log_id = Some(entry.log_id);
            match entry.payload {
                EntryPayload::Blank => {}
                EntryPayload::Normal(updates) => {
                    self.bytes_since_snapshot += updates.0.len();
                    self.map.lock().apply(&updates.0);
                }
                EntryPayload::Membership(membership) => {
                    self.applied.last_membership = StoredMembership::new(Some(entry.log_id), membership);
                }
            }
            if let Some(responder) = responder {
                responder.send(());
            }
        }
        Ok(())
    }

    async fn try_create_snapshot_builder(&mut self, force: bool) -> Option<SnapshotBuilder> {
        let last_bytes = self.latest.lock().as_ref().map_or(0, |latest| latest.snapshot.len());
        let is_due = self.bytes_since_snapshot >= last_bytes.max(SNAPSHOT_AFTER_BYTES);
        if force || is_due { Some(self.get_snapshot_builder().await) } else { None }
    }

    async fn get_snapshot_builder(&mut self) -> SnapshotBuilder {
        self.bytes_since_snapshot = 0;
        SnapshotBuilder {
            map: self.map.lock().clone(),
            meta: self.applied.clone(),
            latest: self.latest.clone(),
        }
    }

    async fn install_snapshot(&mut self, meta: &SnapshotMetaOf<Types>, snapshot: Bytes) -> io::Result<()> {
        *self.map.lock() = Map::from_snapshot(&snapshot);
        self.applied = meta.clone();
        self.latest.offer(Snapshot { meta: meta.clone(), snapshot });
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot>> {
        Ok(self.latest.lock().clone())
    }
}
