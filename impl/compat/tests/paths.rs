//! Every public path of the first release's `cluster` and `spec`. `impl/compat/src/lib.rs` accounts for those that are not here.

/// Compiles only while each of these imports does. Each has a scope of its own, because names repeat.
macro_rules! still_there {
    ($($($module:ident::)+{$($name:ident),+};)+) => {$(
        #[allow(unused_imports, deprecated)]
        const _: () = { use $($module::)+{$($name),+}; };
    )+};
}

still_there! {
    cluster::{spec};
    cluster::client::{Client, ClientError, Destination, Ended, Event, Operation, Parts, Pool,
        REQUEST_BYTES_MAX, Stale, Ticket, Watch, first_status, survey};
    cluster::clock::{BootClock, Clock, NANOS_PER_MILLI, Pace, Rates, millis, to_millis};
    cluster::config::{DEFAULT_CLUSTER, DEFAULT_DATAGRAM_BYTES, GROUPS_MAX, LoadError, NodeConfig, Warning,
        datagram_bytes_between};
    cluster::data::{BeginError, GroupsError, Recover, Recovered, init, recover};
    cluster::datagram::{Counters, DATAGRAM_BYTES_DEFAULT, DATAGRAM_BYTES_LOOPBACK, DATAGRAM_BYTES_MAX,
        DATAGRAM_BYTES_MIN, DropReason, MESSAGE_BYTES_MAX, Origin, Packer, Received, Sender, TooLong,
        Undecodable, Unpacker, decode};
    cluster::disk::{Disk, DiskError, SnapshotError, WrittenSnapshot};
    cluster::driver::{Diverged, GroupError, Learnt, SessionLost, SnapshotPolicy, Stopped, Superseded,
        checkpoint};
    cluster::exit::{Exit, Failure};
    cluster::fuzzing::{reseal_segment};
    cluster::kv::{Change, Question, Reply, Store, part_of};
    cluster::life::{Life};
    cluster::log::{Damage, Examination, Gap, Holder, Identity, Log, LogError, LogOptions, Recovery,
        SegmentState, SegmentSummary, SnapshotSummary, TornTail, examine, set_aside};
    cluster::memory_log::{MemoryLogError};
    cluster::network::{Network, Udp, Waker, free_addresses};
    cluster::node::{GROUP, Node, Notice, StartError};
    cluster::page::{Page, PageError};
    cluster::payload::{Payload};
    cluster::rng::{Rng};
    cluster::secure::{ClientKeys, Credentials, Entropy, FreshKeys, KEY_BYTES, KeyFileError, NotAKey, Peer,
        PrivateKey, PublicKey, Role, Secret, Secure, Wear};
    cluster::secure::config::{SecurityError, ServerKeys};
    cluster::sim::{Class, Fault, Findings, Plan, Tally};
    cluster::snapshot::{Content, HEADER_BYTES, Unusable, VERSION, header, read};
    cluster::state_machine::{NotASnapshot, StateMachine};
    cluster::status::{Counters, Recovery, Stage, Standing, Status};
    cluster::timers::{Timers};
    cluster::watch::{BOUNDS_S, Beat, Board, Drops, EVENTS_MAX, Echo, Event, Events, Happening, Histogram,
        PeerReport, Reason, Report, Tally};
    cluster::wire::{Answer, Ask, Between, Edition, Event, Holding, Request, Response, Settings, SnapshotAsk,
        SnapshotPiece, StateHash, Void};
    spec::{Command, Config, ConfigError, Durable, Effect, Effects, Entry, Grant, History, Incarnation,
        Leading, Lease, LocalTime, Message, Outcome, ParkedRead, Paxos, Phase, Preparing, Proposal, ReadId,
        Record, Recovering, Recovery, RecoveryRound, Repairing, Replica, Report, RequestId, Role, Round,
        Rules, SERVERS_MAX, ServerId, ServerSet, SessionId, Sessions, Slot, Snapshot, Span, Timer, Update,
        Value, View, When};
    spec::rules::{Admission, Choice, Departure, Paxos, Phase, Promised, Promises, RecoveryRound, Rules};
}
