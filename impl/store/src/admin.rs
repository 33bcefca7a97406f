//! An operator's commands: what `leasehold members` and `leasehold groups` do.
//!
//! A [`Command`] names a goal. [`plan`] reads the cluster linearizably, derives the [`Step`]s that are still missing, and checks them
//! all. [`run`] does the same and carries them out. Every step leaves a cluster that works, so a command may be dropped at any point;
//! running it again finishes it. The message of an [`Error`] says which steps were done, and so does its cause, an [`Unfinished`].
//!
//! ```no_run
//! # use leasehold_store::{admin, client::Client};
//! # use spec::ServerId;
//! # async fn retire(client: &Client) -> Result<(), leasehold_store::Error> {
//! let command = admin::Command::Remove(ServerId(2));
//! let outcome = admin::run(client, &command, &admin::Options::default(), |event| println!("{event:?}")).await?;
//! assert!(outcome.may_switch_off.contains(ServerId(2)));
//! # Ok(())
//! # }
//! ```
//!
//! All time and randomness come from the [`Client`], so the simulation runs this very code.

mod balance;
mod error;
mod membership;
mod placement;
mod progress;
mod step;
mod survey;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use leasehold_engine::support::error::Error;
use leasehold_engine::wire::members::{Contacts, Members};
use spec::shard::GroupId;
use spec::{Membership, ServerId, ServerSet};

use crate::client::Client;
pub use crate::client::membership::members;
pub use error::{Cause, Unfinished};
use progress::Progress;
pub use step::{Event, Step};
pub use survey::{groups, members_of};

/// What an operator wants.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Command {
    /// The server votes in every group, once it has caught up.
    AddVoter(ServerId),
    /// The server is a member of every group. It gets no vote, and keeps any that it has.
    AddLearner(ServerId),
    /// The server is a member of no group.
    Remove(ServerId),
    /// One server takes another's place and role in each of its groups.
    Replace {
        /// The server that leaves.
        old: ServerId,
        /// The server that joins.
        new: ServerId,
    },
    /// Every group has exactly these members. New ones vote. Learners stay learners, unless they take the places of as many voters.
    Set(ServerSet),
    /// There is one more group, on these servers or else on the first group's. Each run adds one.
    AddGroup(Option<ServerSet>),
    /// These groups, or all if none is named, have equal shares of the partitions, and the others have none.
    Spread(BTreeSet<GroupId>),
    /// The group has given its partitions to the others, and is removed. One without partitions needs no majority.
    RemoveGroup(GroupId),
}

/// How a [`Command`] is carried out. Each answer is awaited for the client's timeout.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Options {
    /// Limits a change of members to this group. A server that is new to the cluster also joins the first group, as a learner.
    pub group: Option<GroupId>,
    /// The addresses and keys of servers that may join.
    pub contacts: Contacts,
    /// How long to wait for the next step to become possible, as for a server to catch up. A minute by default. It begins
    /// anew while a transfer to that server gains ground.
    pub patience: Duration,
    /// Sets the phase 2 quorum along with the members.
    pub phase2_quorum: Option<u8>,
    /// The phase 2 quorum that the configuration names. A group that has it keeps it, even if it is a majority now.
    pub configured_phase2_quorum: Option<u8>,
    /// The groups of a state machine other than the store, which has no directory of them. By default, the configured ones.
    pub groups: Option<BTreeSet<GroupId>>,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            group: None,
            contacts: Contacts::new(),
            patience: Duration::from_secs(60),
            phase2_quorum: None,
            configured_phase2_quorum: None,
            groups: None,
        }
    }
}

/// What a command would do.
#[derive(Clone, Default, Debug)]
#[non_exhaustive]
pub struct Plan {
    /// The steps, in order. None if the goal is reached.
    pub steps: Vec<Step>,
    /// The membership that each group concerned would have.
    pub memberships: BTreeMap<GroupId, Membership>,
}

/// What a command has done.
#[derive(Clone, Default, Debug)]
#[non_exhaustive]
pub struct Outcome {
    /// The steps, in order.
    pub done: Vec<Step>,
    /// The members of each group concerned.
    pub members: BTreeMap<GroupId, Members>,
    /// Removed servers that no group needs any more.
    pub may_switch_off: ServerSet,
    /// The group that was added.
    pub added: Option<GroupId>,
    /// How many partitions have moved.
    pub moved: usize,
    /// The longest time for which one of them was unavailable.
    pub longest: Duration,
}

/// Checks a command, and returns its steps. Changes nothing, and needs no operator's key.
///
/// # Errors
/// Why [`run`] would refuse it.
pub async fn plan(client: &Client, command: &Command, options: &Options) -> Result<Plan, Error> {
    let planned = match command {
        Command::AddGroup(at) => placement::plan_add(client, *at, options).await.map(|(plan, _)| plan),
        Command::Spread(over) => placement::plan_spread(client, over).await.map(|(plan, _)| plan),
        Command::RemoveGroup(group) => placement::plan_remove(client, *group).await.map(|(plan, _)| plan),
        _ => membership::plan(client, command, options).await,
    };
    planned.map_err(|cause| Unfinished { done: Vec::new(), uncertain: None, cause }.into())
}

/// Checks a command, and carries it out. `report` is told of its progress.
///
/// # Errors
/// Why it stopped, and what it had done by then.
pub async fn run(
    client: &Client,
    command: &Command,
    options: &Options,
    report: impl FnMut(Event),
) -> Result<Outcome, Error> {
    let mut progress = Progress::new(client, options, report).await;
    let ended = async {
        survey::check_operator(client).await?;
        match command {
            Command::AddGroup(at) => placement::add(&mut progress, *at).await,
            Command::Spread(over) => placement::spread(&mut progress, over).await,
            Command::RemoveGroup(group) => placement::remove(&mut progress, *group).await,
            _ => membership::run(&mut progress, command).await,
        }
    };
    let ended = ended.await;
    progress.end(ended)
}
