//! Server status, and the cluster health derived from it.

mod verdict;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use spec::{Incarnation, Membership, Recovering, Role, ServerId, ServerSet, Slot, Span, View};

use crate::handlers::Replica;
use crate::support::clock::{millis, to_millis};
use crate::wire::generation::Generation;
pub use verdict::{Health, Verdict};

/// A server that lacks a chosen slot for this long is catching up.
pub const CATCHING_UP_AFTER: Span = millis(500);

/// One server's state, as it sees it.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Status {
    /// The server's id.
    pub server: u8,
    /// Which of its disks it runs on: 0 for its first.
    pub incarnation: Incarnation,
    /// Number of starts on that disk.
    pub boots: u64,
    /// Its current role.
    pub role: ServerRole,
    /// Recovery progress, if it lost its disk and may not vote; but see [`Self::is_directory_gone`].
    pub recovery: Option<RecoveryProgress>,
    /// The view that it has promised.
    pub view: View,
    /// The number up to which it knows all commands to be chosen. Each update has a number of its own, also where several share a slot.
    pub committed: Slot,
    /// The last number applied to its state machine.
    pub applied: Slot,
    /// Remaining lease time in milliseconds, if it holds a lease.
    pub lease_remaining_ms: Option<f64>,
    /// Servers whose clock rate differs from its own by more than the bound.
    pub clocks_apart: Vec<ServerId>,
    /// Counters since start-up, over all groups.
    pub counters: Counters,
    /// Whether it has stopped participating because its disk is full.
    pub disk_full: bool,
    /// Number of groups on this server. The other fields, except the counters, describe one of them.
    pub groups: u16,
    /// The slot at which its latest known membership took effect.
    pub epoch: Slot,
    /// The membership of that epoch.
    pub membership: Membership,
}

// A lease is a finite number of milliseconds, so equality is reflexive.
impl Eq for Status {}

impl Status {
    /// Whether the server takes part in decisions.
    #[must_use]
    pub fn votes(&self) -> bool {
        let idle = [
            ServerRole::Recovering,
            ServerRole::Repairing,
            ServerRole::Stopped,
            ServerRole::Joining,
            ServerRole::Removed,
        ];
        !self.disk_full && !idle.contains(&self.role)
    }

    /// Whether it is a server of release 0.1.7 or earlier whose data directory was removed; a later one stops. Such a server tells
    /// this as a [recovery](Self::recovery) that waits for the server itself.
    #[must_use]
    pub fn is_directory_gone(&self) -> bool {
        self.recovery.as_ref().is_some_and(|recovery| recovery.waits_for == [ServerId(self.server)])
    }

    /// What keeps the server from answering any write, if anything.
    pub(crate) fn hindrance(&self) -> Option<&'static str> {
        let recovers = self.recovery.is_some() && !self.is_directory_gone();
        self.disk_full.then_some("has a full disk").or(recovers.then_some("is recovering from a lost disk"))
    }

    /// The status as a JSON object.
    #[must_use]
    pub fn to_json(&self) -> Value {
        json!({
            "incarnation": self.incarnation,
            "boots": self.boots,
            "role": self.role,
            "recovery": self.recovery.as_ref().filter(|_| !self.is_directory_gone()),
            "directory_gone": self.is_directory_gone(),
            "view": self.view.to_string(),
            "committed": self.committed,
            "applied": self.applied,
            "lease_remaining_ms": self.lease_remaining_ms,
            "clocks_apart": self.clocks_apart,
            "disk_full": self.disk_full,
            "epoch": self.epoch,
            "voters": self.membership.voters.iter().collect::<Vec<_>>(),
            "counters": self.counters,
        })
    }

    /// The state of a replica at `now`.
    pub(crate) fn of(
        replica: &Replica,
        now: spec::LocalTime,
        generation: Generation,
        counters: Counters,
        groups: u16,
    ) -> Self {
        Self {
            server: replica.config().me.0,
            incarnation: generation.incarnation(),
            boots: generation.boots(),
            role: ServerRole::of(replica),
            recovery: None,
            view: replica.durable().promised,
            committed: replica.number(),
            applied: replica.number(),
            lease_remaining_ms: replica.lease_remaining(now).map(to_millis),
            clocks_apart: Vec::new(),
            counters,
            disk_full: false,
            groups,
            epoch: replica.epoch().name,
            membership: replica.epoch().membership.clone(),
        }
    }
}

/// A server's role.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum ServerRole {
    /// It is neither leader nor candidate.
    Follower,
    /// It stands for election.
    Preparing,
    /// It leads.
    Leading,
    /// It lost its disk, and may not vote yet.
    Recovering,
    /// Its disk is damaged, and it may not vote until it has relearnt the chosen values.
    Repairing,
    /// It was elected, but has no lease, and hears too few servers to lead.
    Isolated,
    /// It was shut down on request, so its silence is not a fault.
    Stopped,
    /// It is new, and may not vote yet.
    Joining,
    /// It is no longer a member.
    Removed,
}

impl ServerRole {
    pub(crate) fn of(replica: &Replica) -> Self {
        let (me, epoch) = (replica.config().me, replica.epoch());
        match replica.role() {
            _ if epoch.removed.contains(me) => Self::Removed,
            _ if !epoch.membership.voters.contains(me) => Self::Joining,
            _ if replica.recovering().is_some() => Self::Recovering,
            _ if replica.repairing().is_some() => Self::Repairing,
            Role::Follower => Self::Follower,
            Role::Preparing(_) => Self::Preparing,
            Role::Leading(_) => Self::Leading,
        }
    }
}

impl std::fmt::Display for ServerRole {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Self::Follower => "follower",
            Self::Preparing => "preparing",
            Self::Leading => "leading",
            Self::Recovering => "recovering",
            Self::Repairing => "repairing",
            Self::Isolated => "isolated",
            Self::Stopped => "stopped",
            Self::Joining => "joining",
            Self::Removed => "removed",
        })
    }
}

/// Recovery progress of a server that lost its disk.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct RecoveryProgress {
    /// The current stage.
    pub stage: Stage,
    /// The servers that have not answered in this stage.
    pub waits_for: Vec<ServerId>,
}

impl RecoveryProgress {
    /// A replica's recovery progress; none if it may vote.
    pub(crate) fn of(replica: &Replica) -> Option<Self> {
        let Recovering { noted, told, until, .. } = replica.recovering()?;
        let missing = |answered: &ServerSet| -> Vec<ServerId> {
            let missing = replica.epoch().membership.voters.without(*answered);
            missing.iter().filter(|&server| server != replica.config().me).collect()
        };
        let (noting, telling) = (missing(noted), missing(told));
        let (stage, waits_for) = match until {
            _ if !noting.is_empty() => (Stage::Noting, noting),
            None => (Stage::Telling, telling),
            Some(_) => (Stage::Waiting, Vec::new()),
        };
        Some(Self { stage, waits_for })
    }
}

/// A stage of recovery.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Stage {
    /// Waiting for every other server to record that the former disk is lost.
    Noting,
    /// Waiting for every other server to report what the former disk must have held.
    Telling,
    /// Waiting for the longest lease that it may have granted to expire.
    Waiting,
}

impl std::fmt::Display for RecoveryProgress {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let servers: Vec<_> = self.waits_for.iter().map(ServerId::to_string).collect();
        let servers =
            format!("{} {}", if servers.len() == 1 { "server" } else { "servers" }, servers.join(", "));
        match self.stage {
            Stage::Telling if self.waits_for.is_empty() => f.write_str("waits to hear from another voter"),
            Stage::Noting => write!(f, "waits for {servers} to note that its disk was lost"),
            Stage::Telling => write!(f, "waits for {servers} to report what its disk held"),
            Stage::Waiting => f.write_str("waits for any lease it granted to expire"),
        }
    }
}

/// A node's counters, all zero at start-up.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Counters {
    /// Datagrams received.
    pub datagrams_in: u64,
    /// Datagrams sent.
    pub datagrams_out: u64,
    /// Datagrams that the operating system refused to send.
    pub datagrams_unsent: u64,
    /// Datagrams dropped on receipt: not authentic, damaged, foreign, from the wrong address, or from an old incarnation.
    pub datagrams_dropped: u64,
    /// Datagrams that the operating system dropped because the socket's buffer was full.
    pub datagrams_overflowed: u64,
    /// Frames dropped: undecodable, or for a group that this node does not have.
    pub frames_dropped: u64,
    /// Messages dropped because they are longer than any receiver accepts.
    pub messages_too_long: u64,
    /// Records written.
    pub records: u64,
    /// Times that the disk was synced.
    pub syncs: u64,
    /// Updates applied.
    pub applied: u64,
    /// Reads served.
    pub reads: u64,
    /// Snapshots taken of this server's own state.
    pub snapshots: u64,
    /// Snapshots fetched from other servers.
    pub snapshots_fetched: u64,
    /// Snapshots that could not be written.
    pub snapshots_failed: u64,
    /// Messages sent, to servers and clients; several share a datagram.
    pub messages_out: u64,
    /// Bytes of the datagrams sent, excluding cryptographic overhead.
    pub bytes_out: u64,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_manual_explains_every_role() {
        let manual = include_str!("../../../../docs/operate.md");
        let roles = [
            ServerRole::Follower,
            ServerRole::Preparing,
            ServerRole::Leading,
            ServerRole::Recovering,
            ServerRole::Repairing,
            ServerRole::Isolated,
            ServerRole::Stopped,
            ServerRole::Joining,
            ServerRole::Removed,
        ];
        for role in roles {
            assert!(manual.contains(&format!("\n| `{role}` | ")), "{role}");
        }
    }
}
