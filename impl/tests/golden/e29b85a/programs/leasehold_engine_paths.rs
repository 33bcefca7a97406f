// Every public item of `leasehold_engine` in a release that no later list uses alike. Written by `ci/releases.sh record`; never edit it.

use leasehold_engine::host::{Applied, Diverged, Done, NodeError};
use leasehold_engine::payload::{Payload};
use leasehold_engine::server::{FencedOff, GroupError, OtherCluster, Server, Setup, SnapshotPolicy, Stopped};
use leasehold_engine::settings::{Settings};
use leasehold_engine::state_machine::{AppliedLog, Frozen, Loader, NotASnapshot, StateMachine};
use leasehold_engine::status::{CATCHING_UP_AFTER, Counters, Health, RecoveryProgress, Stage, Standing, Status};
use leasehold_engine::storage::{Blob, SnapshotError, Storage, StorageError, WrittenSnapshot};
use leasehold_engine::storage::snapshot::{Body, Content, HEADER_BYTES, Unusable, VERSION};
use leasehold_engine::telemetry::{BOUNDS_S, Drops, EVENTS_MAX, Echo, EventCounts, Events, GroupReport, Heartbeat, Histogram, LatestReport,
    LoggedEvent, PeerReport, Reason, Report, STALLED_AFTER};
use spec::{Change, Command, Config, ConfigError, Durable, Epoch, Incarnation, LocalTime, Membership, Paxos, Record, Refusal, ServerId, ServerSet,
    SessionId, Slot, Snapshot, Span, Timer, Update, View};
use std::any::{Any};
use std::fmt::{Debug, Display};

fn paths() {
    { use leasehold_engine::{clock, generation, handlers, host, members, names, payload, rng, server, session, settings, state_machine, status, storage,
        telemetry, timers, trace, wire}; }
    { use leasehold_engine::state_machine::{AppliedLog, Frozen, Loader, NotASnapshot, StateMachine}; }
    { use leasehold_engine::storage::{Blob, SnapshotError, Storage, StorageError, Work, WrittenSnapshot, checkpoint, identity, snapshot, wal}; }
}

fn items() {
    { fn f(a: OtherCluster) {
        let _: ServerSet = a.others;
    } }
    { fn f(a: OtherCluster) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + std::error::Error + Display { a } }
    { fn f(a: Stopped) -> impl Send + Sync + Debug + std::error::Error + Display + From<StorageError> + From<std::io::Error> + From<NotASnapshot> + From<Diverged> + From<GroupError> + From<FencedOff> { a } }
    { struct Own<Inner>(Inner);
      impl<Inner: StateMachine> StateMachine for Own<Inner> {
        fn apply(self: &mut Self, _: Slot, _: &[u8]) -> Vec<u8> { loop {} }
        fn query(self: &Self, _: &[u8]) -> Vec<u8> { loop {} }
        fn was_refused(self: &Self, _: &[u8]) -> bool { loop {} }
        fn apply_with_notes(self: &mut Self, _: Slot, _: &[u8], _: &mut Vec<u8>) -> Vec<u8> { loop {} }
        fn query_log(self: &Self, _: &[u8], _: &dyn AppliedLog) -> Option<Vec<u8>> { loop {} }
        fn pass_time(self: &mut Self, _: ServerId, _: LocalTime) -> Option<Vec<u8>> { loop {} }
        fn note_time(self: &mut Self, _: LocalTime) { loop {} }
        fn founded(self: &Self) -> &[Vec<u8>] { loop {} }
        fn removed(self: &Self) -> &[(u16, Slot)] { loop {} }
        fn recorded_members(self: &Self) -> &[(u16, Epoch)] { loop {} }
        fn record_members(self: &Self, _: u16, _: &Epoch) -> Option<Vec<u8>> { loop {} }
        fn needs_operator(self: &Self, _: &[u8]) -> bool { loop {} }
        fn snapshot(self: &Self) -> Option<Vec<u8>> { loop {} }
        fn restore(self: &mut Self, _: &[u8]) -> Result<(), NotASnapshot> { loop {} }
        fn snapshot_bytes_max(self: &Self) -> Option<u64> { loop {} }
        fn freeze(self: &Self) -> Option<Frozen> { loop {} }
        fn loader(self: &Self) -> Option<Loader> { loop {} }
        fn install(self: &mut Self, _: &mut (dyn Any + Send)) -> Result<(), NotASnapshot> { loop {} }
    } }
    { struct Own<Inner>(Inner);
      impl<Inner: Storage> Storage for Own<Inner> {
        fn note_settings(self: &mut Self, _: Settings) -> Result<(), StorageError> { loop {} }
        fn lineage(self: &Self) -> Option<Option<u64>> { loop {} }
        fn note_lineage(self: &mut Self, _: u64) -> Result<(), StorageError> { loop {} }
        fn append(self: &mut Self, _: u16, _: &Record<Payload>) { loop {} }
        fn begin_sync(self: &mut Self, _: bool) -> Result<(), StorageError> { loop {} }
        fn end_sync(self: &mut Self, _: bool) -> Result<bool, StorageError> { loop {} }
        fn buffered_bytes(self: &Self) -> usize { loop {} }
        fn begin_snapshot(self: &mut Self, _: u16, _: Content) { loop {} }
        fn end_snapshot(self: &mut Self) -> Result<Option<WrittenSnapshot>, StorageError> { loop {} }
        fn snapshots(self: &Self, _: u16) -> Vec<Slot> { loop {} }
        fn read_snapshot(self: &Self, _: u16, _: Slot) -> Result<Content, SnapshotError> { loop {} }
        fn begin_frozen_snapshot(self: &mut Self, _: u16, _: Content, _: Frozen) -> std::io::Result<()> { loop {} }
        fn open_snapshot(self: &Self, _: u16, _: Slot) -> Result<Body, SnapshotError> { loop {} }
        fn scratch(self: &mut Self) -> std::io::Result<Blob> { loop {} }
        fn spawn(self: &mut Self, _: leasehold_engine::storage::Work) { loop {} }
    } }
    { fn f(a: GroupReport) {
        let _: u16 = a.group;
        let _: Slot = a.epoch;
        let _: Membership = a.membership;
        let _: bool = a.is_member;
        let _: Option<ServerId> = a.leader;
        let _: leasehold_engine::status::Verdict = a.verdict;
        let _: Option<Status> = a.status;
    } }
}
