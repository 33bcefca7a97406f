// Every public item of `leasehold` in a release, used once. Written by `ci/release/releases.sh record`; never edit it.


fn paths() {
    { use leasehold::{Client, Node, NodeConfig, Reason, StateMachine, Store, admin, backup, cli, client, clock, config, data, exit, fuzzing, generation,
        handlers, host, kv, load, members, memory_log, merged, names, node, page, payload, pending, redis, refound, rng, server, settings, sim, spec,
        state_machine, status, storage, telemetry, testbed, timers, trace, wire}; }
    { use leasehold::admin::{Cause, Command, Error, Event, Options, Outcome, Plan, Step, groups, members, members_of, plan, run}; }
    { use leasehold::backup::{Error, Pending, Salvaged, restore, salvage}; }
    { use leasehold::cli::{respect_nohup, run}; }
    { use leasehold::client::{Client, ClientError, Destination, Event, Operation, Outcome, Pending, REQUEST_BYTES_MAX, Session, Stale, StoreClient,
        TIMEOUT, Watch, feed, groups, poll_group, poll_status, settings, successor}; }
    { use leasehold::client::feed::{Applied, Effect, Export, FeedError, Kind, Moment, Operation, Pair, Request, Scratch, Start, Watcher, export}; }
    { use leasehold::clock::{BootClock, Clock, NANOS_PER_MILLI, Pace, Rates, millis, to_duration, to_millis}; }
    { use leasehold::config::{Configuration, DEFAULT_CLUSTER, DEFAULT_DATAGRAM_BYTES, LoadError, NodeConfig, RedisAddress, RedisClient, RedisOrder,
        RedisTls, SecurityError, ServerKeys, Warning, datagram_bytes_between}; }
    { use leasehold::data::{BeginError, Recover, Recovered, Resolved, init, recover, resolve}; }
    { use leasehold::exit::{Exit, Failure, print}; }
    { use leasehold::fuzzing::{answers_of_page, reseal_segment}; }
    { use leasehold::generation::{Generation}; }
    { use leasehold::handlers::{Replica, Rules, rules}; }
    { use leasehold::host::{Applied, Diverged, Done, NodeError}; }
    { use leasehold::kv::{Action, Change, Condition, Entry, GROUPS_MAX, Guard, Key, Lifetime, Listing, Outcome, Prepare, Question, Reply, STEPS_MAX, Step,
        Store, Tick, Unsteady, Usage, end_all, partition_of}; }
    { use leasehold::load::{CLIENTS_PER_SOCKET, Generator, KeyDistribution, Load, LoadError, Measured, Traced, run}; }
    { use leasehold::members::{Contact, Contacts, Foundation, Members, contacts, latest, name}; }
    { use leasehold::memory_log::{MemoryLog, MemoryLogError, WARNING}; }
    { use leasehold::merged::{Client, Error, Execution, Pending}; }
    { use leasehold::names::{Address, HostName, LookUpError, NotAnAddress, Resolver}; }
    { use leasehold::node::{Applied, GROUP, Handle, Node, NodeError, Notice, Orderer, Pending, StartError}; }
    { use leasehold::page::{Page, PageError}; }
    { use leasehold::payload::{Payload}; }
    { use leasehold::pending::{Pending, wait}; }
    { use leasehold::redis::{Arguments, Cursors, Frame, RedisError, Request, Session, credentials, decode}; }
    { use leasehold::refound::{Disk, GroupSalvage, Left, RefoundError, Salvage, Survivors}; }
    { use leasehold::rng::{Rng}; }
    { use leasehold::server::{FencedOff, GroupError, OtherCluster, Server, Setup, SnapshotPolicy, Stopped}; }
    { use leasehold::settings::{Settings}; }
    { use leasehold::sim::{Cause, Class, Failure, Fault, FaultCounts, Findings, Plan, Rng, Simulation, operations}; }
    { use leasehold::sim::operations::{Activity, Count, Counts, Report, Scenario}; }
    { use leasehold::spec::{Change, Command, Config, ConfigError, Delivery, DiskLoss, Durable, Effect, Effects, Entry, Epoch, Grant, History, Incarnation,
        Input, Leading, Lease, LocalTime, Membership, Message, Outcome, ParkedRead, Paxos, Phase, PreVotes, Preparing, Proposal, ReadId, Record,
        Recovering, Recovery, RecoveryRound, Refusal, Repairing, Replica, Report, Reported, RequestId, Role, Round, Rules, SERVERS_MAX, ServerId,
        ServerSet, SessionId, Sessions, Slot, Slots, Snapshot, Span, Timer, Update, Value, View, When, merge, recovery_epoch, recovery_id, rules,
        shard}; }
    { use leasehold::spec::merge::{Cuts, Merge, Turns}; }
    { use leasehold::spec::rules::{Admission, Choice, Departure, Paxos, Phase, Promised, Promises, RecoveryRound, Rules}; }
    { use leasehold::spec::shard::{DIRECTORY, Denial, GroupId, Move, Part, Partition, Shard, TransactionId}; }
    { use leasehold::state_machine::{ANSWER_BYTES_MAX, AppliedLog, Extension, Frozen, Loader, NotASnapshot, StateMachine}; }
    { use leasehold::status::{CATCHING_UP_AFTER, Counters, Health, RecoveryProgress, Stage, Standing, Status, Verdict}; }
    { use leasehold::storage::{Blob, SnapshotError, Space, Storage, StorageError, Work, WrittenSnapshot, checkpoint, identity, snapshot, wal}; }
    { use leasehold::storage::checkpoint::{checkpoint}; }
    { use leasehold::storage::identity::{Identity}; }
    { use leasehold::storage::snapshot::{Body, Content, HEADER_BYTES, Unusable, VERSION, header, read}; }
    { use leasehold::storage::wal::{Damage, DamagedRange, Examination, Holder, Identity, Log, LogError, LogOptions, Opened, SegmentState, SegmentSummary,
        SettingsError, SnapshotSummary, TornTail, check_settings, examine, noted_settings, set_aside}; }
    { use leasehold::telemetry::{BOUNDS_S, Drops, EVENTS_MAX, Echo, Event, EventCounts, Events, GroupReport, Heartbeat, Histogram, LatestReport,
        LoggedEvent, PeerReport, Reason, Report, STALLED_AFTER, Transfer, Work}; }
    { use leasehold::testbed::{BenchDirectory, FreshKeys, LocalServers, free_addresses, is_in_memory, processor_time}; }
    { use leasehold::timers::{Timers}; }
    { use leasehold::trace::{Directory, LEASE_TOLERANCE, Origin, Out, Unreadable, Verdict, Verifier, Violation}; }
    { use leasehold::wire::{Answer, Ask, Edition, Event, Fenced, GROUP, LogExtent, PeerMessage, Request, Response, Settings, SnapshotAsk, SnapshotPiece,
        StateHash}; }
}

fn items() {
}
