//! The old paths and names of items that were only moved or renamed.

/// Now `leasehold_transport::datagram`.
pub mod datagram {
    pub use leasehold_transport::datagram::*;
}

/// Now `leasehold::storage`.
pub mod disk {
    pub use leasehold::storage::{
        SnapshotError, Storage as Disk, StorageError as DiskError, WrittenSnapshot,
    };
}

/// Now `leasehold::server`.
pub mod driver {
    pub use leasehold::host::Diverged;
    pub use leasehold::server::{FencedOff as Superseded, GroupError, SnapshotPolicy, Stopped};
    pub use leasehold::storage::checkpoint::checkpoint;

    pub use crate::node::relay::{Learnt, SessionLost};
}

#[doc(hidden)]
pub mod fuzzing {
    pub use leasehold::fuzzing::reseal_segment;
}

/// Now `leasehold::generation`.
pub mod life {
    pub use leasehold::generation::Generation as Life;
}

/// Now `leasehold::storage::wal`.
pub mod log {
    pub use leasehold::storage::wal::{DamagedRange as Gap, Opened as Recovery, *};
}

/// Put the data directory on a `tmpfs` instead.
pub mod memory_log {
    pub use leasehold::memory_log::MemoryLogError;
}

/// Now `leasehold_transport` and `leasehold::testbed`.
pub mod network {
    pub use leasehold::testbed::free_addresses;
    pub use leasehold_transport::{Network, Udp, Waker};
}

/// Now `leasehold::page`.
pub mod page {
    pub use leasehold::page::*;
}

/// Now `leasehold_transport`.
pub mod secure {
    pub use leasehold::testbed::FreshKeys;
    pub use leasehold_transport::secure::{RekeyPolicy as Wear, *};
    pub use leasehold_transport::{Peer, Role};

    /// The length of a key.
    pub const KEY_BYTES: usize = 32;

    /// Now `leasehold::config`.
    pub mod config {
        pub use leasehold::config::{SecurityError, ServerKeys};
    }
}

/// Now `leasehold::sim`.
pub mod sim {
    pub use leasehold::sim::{FaultCounts as Tally, *};
}

/// Now `leasehold::storage::snapshot`.
pub mod snapshot {
    pub use leasehold::storage::snapshot::*;
}

/// Now `leasehold::status`.
pub mod status {
    pub use leasehold::status::{RecoveryProgress as Recovery, *};
}

/// Now `leasehold::telemetry`.
pub mod watch {
    pub use leasehold::telemetry::{
        BOUNDS_S, Drops, EVENTS_MAX, Echo, Event as Happening, EventCounts as Tally, Events,
        Heartbeat as Beat, Histogram, LatestReport as Board, LoggedEvent as Event, PeerReport, Reason,
        Report,
    };
}

/// Now `leasehold::wire`.
pub mod wire {
    pub use leasehold::wire::{Fenced as Void, LogExtent as Holding, PeerMessage as Between, *};
}
