// Every public item of `leasehold` in a release that no later list uses alike. Written by `ci/releases.sh record`; never edit it.


fn paths() {
    { use leasehold::{Client, Node, NodeConfig, StateMachine, Store, admin, client, clock, config, data, exit, fuzzing, generation, handlers, host, kv,
        load, members, memory_log, names, node, page, payload, pending, redis, refound, rng, server, settings, sim, spec, state_machine, status,
        storage, telemetry, testbed, timers, trace, wire}; }
    { use leasehold::config::{DEFAULT_CLUSTER, DEFAULT_DATAGRAM_BYTES, LoadError, NodeConfig, RedisAddress, RedisClient, RedisTls, SecurityError,
        ServerKeys, Warning, datagram_bytes_between}; }
    { use leasehold::node::{Applied, GROUP, Handle, Node, NodeError, Notice, Pending, StartError}; }
    { use leasehold::state_machine::{AppliedLog, Frozen, Loader, NotASnapshot, StateMachine}; }
    { use leasehold::storage::{Blob, SnapshotError, Storage, StorageError, Work, WrittenSnapshot, checkpoint, identity, snapshot, wal}; }
}

fn items() {
}
