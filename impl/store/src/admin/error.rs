//! Why a command stopped, in words that are true of the whole command.

use std::collections::BTreeSet;
use std::fmt::{self, Display, Formatter};
use std::time::Duration;

use leasehold_engine::support::error::{Error, ErrorKind};
use leasehold_engine::wire::members::{explain, name};
use leasehold_engine::wire::names::Address;
use spec::shard::{DIRECTORY, GroupId};
use spec::{Refusal, SERVERS_MAX, ServerId, ServerSet};

use super::step::Step;
use crate::client::ClientError;
use crate::kv::GROUPS_MAX;

/// A command that did not reach its goal. Its [`Error`] has this as its [cause](Error::downcast_ref).
#[derive(Debug)]
#[non_exhaustive]
pub struct Unfinished {
    /// The steps that took effect.
    pub done: Vec<Step>,
    /// A step that may have taken effect, or still may.
    pub uncertain: Option<Step>,
    /// Why it stopped.
    pub cause: Cause,
}

impl Unfinished {
    /// Whether members, groups and the owners of partitions are certainly as they were.
    #[must_use]
    pub fn changed_nothing(&self) -> bool {
        self.done.is_empty() && self.uncertain.is_none()
    }
}

impl Display for Unfinished {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let cause = self.cause.to_string();
        write!(f, "{cause}{}", if cause.ends_with('?') { "" } else { "." })?;
        if self.changed_nothing() {
            return f.write_str(" Nothing was changed");
        }
        if !self.done.is_empty() {
            let done: Vec<_> = self.done.iter().map(Step::in_the_past).collect();
            write!(f, " Done so far: {}.", done.join("; "))?;
        }
        if let Some(step) = self.uncertain {
            write!(f, " One step has its outcome unknown: {step}.")?;
        }
        match self.uncertain.or(self.done.last().copied()) {
            Some(Step::Found { group, .. }) => write!(
                f,
                " A rerun would add another group: `leasehold groups list` shows group {group} if it exists, and `leasehold \
                 groups remove {group}` takes it back"
            ),
            _ if self.cause.is_final() => f.write_str(" The same command would be refused again"),
            _ => f.write_str(" To continue, rerun this command"),
        }
    }
}

impl std::error::Error for Unfinished {}

impl From<Unfinished> for Error {
    fn from(unfinished: Unfinished) -> Self {
        let (cause, has_changed) = (&unfinished.cause, !unfinished.changed_nothing());
        let kind = match cause {
            _ if unfinished.uncertain.is_some() => ErrorKind::OutcomeUnknown,
            _ if cause.is_timeout() => ErrorKind::NoAnswer,
            _ if cause.is_invalid() => ErrorKind::Invalid,
            Cause::NoOperator => ErrorKind::Forbidden,
            _ => ErrorKind::Refused,
        };
        let error = Self::new(kind, unfinished);
        if has_changed { error.after_changes() } else { error }
    }
}

/// Why a command stopped. Its text makes no claim about what was changed.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
#[allow(missing_docs)] // Each variant's message says what its fields are.
pub enum Cause {
    #[error(
        "this client's key may not change the membership, nor where keys are stored: give it the role `operator` on every \
         server"
    )]
    NoOperator,
    #[error("there is no group {group}: the groups are {}", list(.groups))]
    NoSuchGroup { group: GroupId, groups: BTreeSet<GroupId> },
    #[error("group {0} was removed already")]
    GroupRemoved(GroupId),
    #[error("there is no server {0}: a server's id is a number from 0 to {max}", max = SERVERS_MAX - 1)]
    NoSuchServer(ServerId),
    #[error("{} {}: the members are {}", name(*.servers), inflect(*.servers, "is not a member", "are not members"), name(*.members))]
    NotAMember { servers: ServerSet, members: ServerSet },
    #[error(
        "{} {} of the first group, as every server must be: the members are {}. `leasehold members add` lets a \
         server join",
        name(*.servers), inflect(*.servers, "is not a member", "are not members"), name(*.members)
    )]
    NotInCluster { servers: ServerSet, members: ServerSet },
    #[error(
        "server {0} cannot replace itself, because ids are never used twice. If its disk is lost, run `leasehold recover` \
         there; a new server takes the next free id"
    )]
    ReplacesItself(ServerId),
    #[error(
        "server {0} has no known address. Append its address to `servers` and its public key to `server_keys` in the file \
         that --config names"
    )]
    NoContact(ServerId),
    #[error("server {other} already uses {address}, so server {server} cannot")]
    AddressInUse { server: ServerId, other: ServerId, address: Address },
    #[error(
        "group {group} still has {}, and every server must be in group 0. Leave out --group, to change all groups",
        name(*.servers)
    )]
    StillNeeded { servers: ServerSet, group: GroupId },
    #[error(
        "group {group} would have fewer voters, while {} would stay without a vote. First say who is to vote, with `leasehold \
         members add` or `replace`, or who is to go, with `remove`",
        name(*.learners)
    )]
    WhoVotes { group: GroupId, learners: ServerSet },
    #[error(
        "in group {group} an update must be on {quorum} disks (`phase2_quorum`), and the number of voters would be {voters}. \
         Name more servers, or lower the quorum with `leasehold members --phase2-quorum`"
    )]
    TooFewVoters { group: GroupId, quorum: u8, voters: u8 },
    #[error("group {group} cannot have these members: {}", explain(*.refusal))]
    Refused { group: GroupId, refusal: Refusal },
    #[error(
        "{} did not answer recently, or fell too far behind, and a group is founded only on servers that are up. Start them, \
         or name others",
        name(*.0)
    )]
    Down(ServerSet),
    #[error(
        "{} {} not caught up yet in group {group}, so the change must wait. {whereabouts}{} running there? \
         Check the log, and correct the address if it is wrong. Then run this command again; it keeps the progress so far",
        name(*.servers), inflect(*.servers, "has", "have"), inflect(*.servers, "Is it", "Are they")
    )]
    NotCaughtUp { group: GroupId, servers: ServerSet, whereabouts: String },
    #[error(
        "the new members of group {0} have not committed anything yet, so the servers that left it must keep running; see \
         `leasehold status`"
    )]
    NotTakenOver(GroupId),
    #[error("another change of the members of group {0} came in between: see `leasehold members list`")]
    Superseded(GroupId),
    #[error("{} left the cluster while the group was being founded, so the group should get no keys", name(*.0))]
    LeftMeanwhile(ServerSet),
    #[error(
        "group {group} gets no keys while it counts on {}, which the cluster has removed. Change its members with `leasehold \
         members --group {group}`, or run `leasehold groups remove {group}`",
        name(*.servers)
    )]
    CountsOnRemoved { group: GroupId, servers: ServerSet },
    #[error(
        "a cluster can have at most {GROUPS_MAX} groups, including removed ones, whose numbers are not used again"
    )]
    TooManyGroups,
    #[error("group 0 knows where every key is, and cannot be removed. `spread --over` takes its keys away")]
    FirstGroup,
    #[error(
        "a group that was named is being removed, and accepts no keys: finish with `leasehold groups remove`"
    )]
    Closed,
    #[error(
        "other transactions or moves have kept partitions locked for {} ms. Is another `leasehold groups` running?",
        .0.as_millis()
    )]
    Blocked(Duration),
    #[error(
        "group {group} does not answer, and only it knows whether a transaction that waits in group {waiting} has committed. \
         Start a majority of its servers"
    )]
    Undecided { group: GroupId, waiting: GroupId },
    #[error("group {group} gave no answer within {} ms. {}", .timeout.as_millis(), advice(*.group))]
    NoAnswer { group: GroupId, timeout: Duration },
    #[error("a move from group {from} to group {to} got no answer in time; see `leasehold status`")]
    MoveUnanswered { from: GroupId, to: GroupId },
    #[error("{}", without_claim(.0))]
    Client(Error),
}

impl Cause {
    /// Whether neither waiting nor a repair can help.
    fn is_final(&self) -> bool {
        matches!(
            self,
            Self::Refused { refusal: Refusal::Removed(_), .. } | Self::GroupRemoved(_) | Self::TooManyGroups
        )
    }

    /// Whether the command itself is wrong for this cluster, so that waiting cannot help.
    #[must_use]
    pub fn is_invalid(&self) -> bool {
        matches!(
            self,
            Self::NoSuchGroup { .. }
                | Self::GroupRemoved(_)
                | Self::NoSuchServer(_)
                | Self::NotAMember { .. }
                | Self::NotInCluster { .. }
                | Self::ReplacesItself(_)
                | Self::NoContact(_)
                | Self::AddressInUse { .. }
                | Self::StillNeeded { .. }
                | Self::WhoVotes { .. }
                | Self::TooFewVoters { .. }
                | Self::FirstGroup
                | Self::Closed
        )
    }

    /// Whether the servers did not answer in time.
    #[must_use]
    pub fn is_timeout(&self) -> bool {
        match self {
            Self::Client(error) => error.kind() == ErrorKind::OutcomeUnknown,
            other => matches!(other, Self::NoAnswer { .. } | Self::MoveUnanswered { .. }),
        }
    }

    /// The cause for a request to `group` that failed.
    #[must_use]
    pub fn of(group: GroupId, error: Error) -> Self {
        match error.downcast_ref() {
            Some(
                &(ClientError::NoAnswer(timeout)
                | ClientError::OutcomeUnknown(timeout)
                | ClientError::ChangeUnknown(timeout)
                | ClientError::TransferUnknown(timeout)),
            ) => Self::NoAnswer { group, timeout },
            Some(ClientError::NoOperator | ClientError::Forbidden) => Self::NoOperator,
            Some(&ClientError::NotTheseMembers(refusal)) => Self::Refused { group, refusal },
            Some(ClientError::Superseded) => Self::Superseded(group),
            Some(ClientError::Removed(_)) => Self::GroupRemoved(group),
            _ => Self::Client(error),
        }
    }
}

fn advice(group: GroupId) -> String {
    if group == DIRECTORY {
        return "Is a majority of the servers up (`leasehold status`)? If keys are used, does `secret` match the servers'?"
            .into();
    }
    format!(
        "Start a majority of its servers (`leasehold status`); if it has no keys, `leasehold groups remove {group}` works \
         without them"
    )
}

/// A client's errors speak of one request. What became of the command is for [`Unfinished`] to say.
fn without_claim(error: &Error) -> String {
    match error.downcast_ref() {
        Some(ClientError::SessionLost) => "the servers no longer know this client's session".into(),
        _ => error.to_string().replace("; nothing was changed", ""),
    }
}

fn inflect<'a>(servers: ServerSet, singular: &'a str, plural: &'a str) -> &'a str {
    if servers.len() == 1 { singular } else { plural }
}

fn list(groups: &BTreeSet<GroupId>) -> String {
    groups.iter().map(GroupId::to_string).collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests {
    use spec::Slot;

    use super::*;

    #[test]
    fn only_a_command_that_took_no_step_says_that_nothing_was_changed() {
        let (timeout, step) = (Duration::from_secs(1), Step::Close { group: 1 });
        let errors = || {
            [
                ClientError::NoAnswer(timeout),
                ClientError::OutcomeUnknown(timeout),
                ClientError::Superseded,
                ClientError::NotTheseMembers(Refusal::NoQuorums),
                ClientError::Removed(Slot(1)),
                ClientError::Forbidden,
                ClientError::OverQuota,
            ]
        };
        for (done, uncertain) in [(vec![], None), (vec![step], None), (vec![], Some(step))] {
            for error in errors() {
                let error = Unfinished { done: done.clone(), uncertain, cause: Cause::of(1, error.into()) };
                let said = error.to_string().to_lowercase();
                assert_eq!(said.contains("nothing was"), error.changed_nothing(), "{said}");
                assert_eq!(said.contains("group 1 was closed"), !done.is_empty(), "{said}");
                assert_eq!(said.contains("outcome unknown"), uncertain.is_some(), "{said}");
            }
        }
    }
}
