//! Probes: rare meetings of events, without which a check would pass and prove nothing. `impl/tests/sim/probes.rs` has a plan for each.

/// Declares the probes and lists them, so that none can be added without a plan that reaches it.
macro_rules! probes {
    ($($(#[$doc:meta])* $name:ident,)*) => {
        #[derive(Clone, Copy, PartialEq, Eq, Debug)]
        pub enum Probe {
            $($(#[$doc])* $name,)*
        }

        pub const ALL: &[Probe] = &[$(Probe::$name),*];
    };
}

probes! {
    /// A server receives several datagrams in one step, while its clock advances.
    BatchOfDatagrams,
    /// A datagram of a server's earlier start arrives at a peer that has heard the later one.
    DatagramOfEarlierStart,
    /// A program's update is in flight while its server restores a fetched snapshot, and its session is evicted.
    EvictedDuringRestore,
    /// All servers of a cluster of several lose power at once.
    PowerFailsEverywhere,
    /// A server starts from an old copy of its disk, and its peers make it stop.
    RolledBackDiskRefused,
    /// A server starts from a disk of an earlier cluster, and stops.
    LeftoverServerStops,
    /// A recovering server has room for its log, but not for the snapshot that it needs.
    FetchWithoutRoom,
    /// A healthy server keeps more than two intervals of values for a peer that does not finish its fetch.
    ValuesKeptForPeer,
    /// A server stands aside for its disk, and resumes although nobody has made room.
    FullDiskFreesItself,
    /// A server goes down while it keeps only one snapshot.
    CrashWhileSavingSpace,
}
