//! Why a server must not go on with the data that it has.

use spec::{ServerSet, Slot};

use crate::support::error::{Error, ErrorKind};
use crate::wire::members::name;

/// Why a server must not go on with the data that it has.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum Reason {
    /// This server's data is of another cluster.
    #[error(transparent)]
    OtherCluster(OtherCluster),
    /// A state machine on its own disk says that it has applied this slot, which the cluster has not reached.
    #[error(
        "the state machine says that it has applied slot {0}, which this cluster has not reached, so its data is of another cluster. \
         Move that data away, and start with an empty machine"
    )]
    MachineAhead(Slot),
    /// A state machine's [origin](crate::state_machine::StateMachine::origin) is not the one that this server gave it.
    #[error(
        "the state machine's data names an origin that this data directory did not give it, so it is of another cluster, server or \
         group. Start with the right data, or with an empty machine"
    )]
    OtherOrigin,
    /// A state machine has data but names no origin, though this server's state machine has stored one before.
    #[error(
        "the state machine's data names no origin, though this data directory gave it one. Start with the right data and a program \
         that implements `origin`, or with an empty machine. If the data is right and the program was rolled back, run \
         `leasehold resolve` with `--trust` and this server's id"
    )]
    NoOrigin,
    /// A state machine has data, though its server was initialised as a new one.
    #[error(
        "the state machine has data, though this server was initialised as a new one. That data was left as it is. Start with an \
         empty machine. If this server has run before and has lost its data directory, run `leasehold recover --force`, \
         after which a snapshot replaces the data"
    )]
    MachineNotEmpty,
    /// Something that the protocol rules out has happened. The text says what.
    #[error(
        "{0}. That cannot happen unless a disk or memory is damaged, a server was initialised twice, or Leasehold has a bug. This \
         server stops so that it does not spread. Keep all data directories for investigation"
    )]
    Invariant(String),
}

/// This server's data is of another cluster than that of a majority of the voters.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
#[error(
    "this server's data is of another cluster than that of {}, though the `cluster` id is the same: one of the two was set \
     up anew. If this server is left over from the earlier one, move its data directory away, and run `leasehold recover` \
     to let it join the new one",
    name(*.others)
)]
#[non_exhaustive]
pub struct OtherCluster {
    /// The servers of the other cluster.
    pub others: ServerSet,
}

impl From<Reason> for Error {
    fn from(error: Reason) -> Self {
        let kind = match &error {
            Reason::Invariant(_) => ErrorKind::DamagedData,
            _ => ErrorKind::WrongIdentity,
        };
        Self::new(kind, error)
    }
}
