//! A linearizable read of a group's members.

use std::time::Duration;

use leasehold_engine::host::INDEX_QUERY;
use leasehold_engine::support::clock::to_duration;
use leasehold_engine::support::error::Error;
use leasehold_engine::wire::members::Members;
use spec::{LocalTime, Slot};

use super::Client;
use crate::kv::router::Groups;
use crate::pending::Pending;

/// How often something that is awaited is looked at.
pub(crate) const LOOK_EVERY: Duration = Duration::from_millis(100);

/// The members of the client's group, with every change that was acknowledged before the call. [`Client::members`] alone believes any
/// server that takes itself for the leader.
///
/// # Errors
/// If the group has no majority, or is removed.
pub async fn members(client: &Client) -> Result<Members, Error> {
    let (as_of, _) = read_index(client).await?;
    members_since(client, as_of).await
}

/// Begins a linearizable read that needs no state machine.
pub(crate) fn read_index(client: &Client) -> Pending<(Slot, Vec<u8>)> {
    client.read_as_of(INDEX_QUERY)
}

pub(crate) async fn members_since(client: &Client, as_of: Slot) -> Result<Members, Error> {
    let begun = client.now().await;
    loop {
        let members = client.members().await?;
        if members.committed >= as_of {
            return Ok(members);
        }
        if since(client, begun).await >= client.timeout() {
            return Err(client.late());
        }
        client.pause(LOOK_EVERY).await;
        read_index(client).await?; // That leader was deposed. A read leads the session to its successor.
    }
}

/// The time that has passed on the client's clock.
pub(crate) async fn since(client: &Client, then: LocalTime) -> Duration {
    to_duration(spec::Span(client.now().await.0.saturating_sub(then.0).max(0)))
}
