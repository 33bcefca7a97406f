//! The steps of a plan, and how they are told.

use std::fmt::{self, Display, Formatter};

use leasehold_engine::wire::members::name;
use leasehold_engine::wire::paths::Transfer;
use spec::ServerSet;
use spec::shard::GroupId;

/// One change of the cluster. It is displayed as an instruction; [`Step::in_the_past`] reports it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Step {
    /// Learners that never answered get another address or key.
    Readdress {
        /// The group.
        group: GroupId,
        /// The learners.
        servers: ServerSet,
    },
    /// Servers join as learners, so that no quorum depends on them before they have caught up.
    Join {
        /// The group.
        group: GroupId,
        /// The new members.
        servers: ServerSet,
    },
    /// Learners get their votes and members leave, all at once.
    Change {
        /// The group.
        group: GroupId,
        /// The voters afterwards.
        voters: ServerSet,
        /// The learners afterwards.
        learners: ServerSet,
    },
    /// A group is founded.
    Found {
        /// Its number.
        group: GroupId,
        /// Its members.
        servers: ServerSet,
    },
    /// Partitions move, a few at a time.
    Move {
        /// The group that has them.
        from: GroupId,
        /// The group that gets them.
        to: GroupId,
        /// How many.
        partitions: usize,
    },
    /// An empty group stops accepting partitions.
    Close {
        /// The group.
        group: GroupId,
    },
    /// A closed group is removed for good.
    Remove {
        /// The group.
        group: GroupId,
    },
}

/// News of a command that is running.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Event {
    /// A step has taken effect. Moves are told batch by batch.
    Done(Step),
    /// The next step waits for these servers.
    CatchingUp {
        /// The group in which they lag.
        group: GroupId,
        /// The servers.
        servers: ServerSet,
    },
    /// How far one of those servers is.
    Transferring(Transfer),
}

impl Step {
    /// A clause that says that the step was done.
    #[must_use]
    pub fn in_the_past(&self) -> String {
        match *self {
            Self::Readdress { group, servers } => {
                format!("{} got the corrected address and keys in group {group}", name(servers))
            }
            Self::Join { group, servers } => {
                format!("{} joined without a vote in group {group}", name(servers))
            }
            Self::Change { group, voters, learners } => {
                format!("the members of group {group} became {}", roles(voters, learners))
            }
            Self::Found { group, servers } => format!("group {group} was founded on {}", name(servers)),
            Self::Move { from, to, partitions } => {
                format!("{} moved from group {from} to group {to}", count(partitions))
            }
            Self::Close { group } => format!("group {group} was closed to new keys"),
            Self::Remove { group } => format!("group {group} was removed"),
        }
    }
}

impl Display for Step {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Readdress { group, servers } => {
                write!(f, "correct the address and keys of {} in group {group}", name(servers))
            }
            Self::Join { group, servers } => {
                write!(f, "add {} to group {group} without a vote", name(servers))
            }
            Self::Change { group, voters, learners } => {
                write!(f, "change the members of group {group} to {}", roles(voters, learners))
            }
            Self::Found { group, servers } => write!(f, "found group {group} on {}", name(servers)),
            Self::Move { from, to, partitions } => {
                write!(f, "move {} from group {from} to group {to}", count(partitions))
            }
            Self::Close { group } => write!(f, "close group {group} to new keys"),
            Self::Remove { group } => write!(f, "remove group {group}"),
        }
    }
}

fn roles(voters: ServerSet, learners: ServerSet) -> String {
    if learners.is_empty() {
        return name(voters);
    }
    format!("{} with a vote, and {} without", name(voters), name(learners))
}

fn count(partitions: usize) -> String {
    format!("{partitions} {}", if partitions == 1 { "partition" } else { "partitions" })
}
