//! The features that must meet in pairs, each with the probe that shows that it was used and not only allowed by the bounds.

pub(super) const LEASES: &str = "a lease is acquired";
pub(super) const DRIFT: &str = "a grant runs down on a fast clock";
pub(super) const SLOTS: &str = "a second slot is applied";
pub(super) const VIEWS: &str = "a server meets a third view";
pub(super) const CRASHES: &str = "a restarted server takes part";
pub(super) const LATE_DISKS: &str = "a message waits for the disk";
pub(super) const SNAPSHOTS: &str = "a lagging server is brought up to date by a snapshot";
pub(super) const MEMBERS: &str = "a change of the members takes effect";
pub(super) const LOST_DISKS: &str = "a server that lost its disk takes part again";
pub(super) const DAMAGED_DISKS: &str = "a server whose disk was damaged takes part again";
pub(super) const FIVE_SERVERS: &str = "three of five servers make a quorum";
pub(super) const PARTS: &str = "a promise is put together from parts";
pub(super) const QUORUM_READS: &str = "a read is served without a lease";
pub(super) const FORWARDING: &str = "an update is forwarded";
pub(super) const RETRIES: &str = "a retry is answered with the first result";
pub(super) const PRE_VOTES: &str = "a server stands after a quorum of pre-votes";

/// The probe that one run reaches all other probes of its scope.
pub(crate) const IN_ONE_RUN: &str = "the features meet in one run";

/// Each feature's name, and its probe.
pub const FEATURES: &[(&str, &str)] = &[
    ("leases", LEASES),
    ("drift", DRIFT),
    ("several slots", SLOTS),
    ("three views", VIEWS),
    ("crashes", CRASHES),
    ("late disks", LATE_DISKS),
    ("snapshots", SNAPSHOTS),
    ("changes of members", MEMBERS),
    ("lost disks", LOST_DISKS),
    ("damaged disks", DAMAGED_DISKS),
    ("five servers", FIVE_SERVERS),
    ("promises in parts", PARTS),
    ("quorum reads", QUORUM_READS),
    ("forwarding", FORWARDING),
    ("retries", RETRIES),
    ("pre-votes", PRE_VOTES),
];
