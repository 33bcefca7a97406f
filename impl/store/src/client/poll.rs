//! Polls servers for their status and settings.

use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use leasehold_engine::clock::millis;
use leasehold_engine::internal::Paths;
use leasehold_engine::names::Address;
use leasehold_engine::status::{Standing, Status};
use leasehold_engine::wire::{Answer, Ask, GROUP, Request, Settings};
use spec::{ServerId, Span};

use super::{Destination, Link, span};

/// How often a request is repeated. The transport drops the copies of one that is still on its way.
const REPEAT_AFTER: Span = millis(100);

/// Requests every server's status concurrently. Results are in server order, with `None` for servers that do not respond
/// within `timeout`.
///
/// # Errors
/// If the socket cannot be created, or fails.
pub fn poll_status(
    destination: &Destination,
    timeout: Duration,
) -> io::Result<Vec<(Address, Option<Status>)>> {
    poll_group(destination, GROUP, timeout)
}

/// Like `poll_status`, for any group.
///
/// # Errors
/// If the socket cannot be created, or fails.
pub fn poll_group(
    destination: &Destination,
    group: u16,
    timeout: Duration,
) -> io::Result<Vec<(Address, Option<Status>)>> {
    poll_paths(destination, group, timeout).map(|(heard, _)| heard)
}

/// Each server's answer, and the paths between all of them.
type Heard<T> = (Vec<(Address, Option<T>)>, Paths);

/// Like `poll_group`, with the paths of those that tell them.
///
/// # Errors
/// If the socket cannot be created, or fails.
pub fn poll_paths(destination: &Destination, group: u16, timeout: Duration) -> io::Result<Heard<Status>> {
    ask_all(
        destination,
        group,
        timeout,
        |_| false,
        &Ask::Status,
        |answer| match answer {
            Answer::Status(status) => Some(*status),
            _ => None,
        },
    )
}

/// The best successor to the leader: the most up-to-date other voter, according to these statuses. `None` if they include no
/// leader or no other voter.
pub fn successor<'a>(heard: impl IntoIterator<Item = &'a Status>) -> Option<ServerId> {
    let heard: Vec<_> = heard.into_iter().collect();
    let leaders = heard.iter().filter(|status| status.role == Standing::Leading);
    let leader = leaders.max_by_key(|status| status.view)?;
    let others = heard.iter().filter(|status| status.server != leader.server && status.votes());
    others.max_by_key(|status| status.committed).map(|status| ServerId(status.server))
}

/// The cluster's settings, from the first server to respond; `None` if none does within `timeout`.
///
/// # Errors
/// If the socket cannot be created, or fails.
pub fn settings(destination: &Destination, timeout: Duration) -> io::Result<Option<Settings>> {
    let (heard, _) = ask_all(
        destination,
        GROUP,
        timeout,
        |_| true,
        &Ask::Settings,
        |answer| match answer {
            Answer::Settings(settings) => Some(settings),
            _ => None,
        },
    )?;
    Ok(heard.into_iter().find_map(|(_, settings)| settings))
}

/// The existing groups, according to the first group's leader or else to the best informed server; `None` if none responds within
/// `timeout`. It needs no majority, and may be out of date: [`admin::groups`](crate::admin::groups) is linearizable.
///
/// # Errors
/// If the socket cannot be created, or fails.
pub fn groups(destination: &Destination, timeout: Duration) -> io::Result<Option<Vec<u16>>> {
    let leads = |&(_, role): &(u16, Standing)| role == Standing::Leading;
    let (heard, _) = ask_all(destination, GROUP, timeout, leads, &Ask::Status, |answer| match answer {
        Answer::Status(status) => Some((status.groups, status.role)),
        _ => None,
    })?;
    let Some(ever) = heard.into_iter().filter_map(|(_, told)| Some(told?.0)).max() else { return Ok(None) };
    let mut groups = vec![GROUP];
    for group in GROUP + 1..ever {
        let is_removed = |answer| Some(matches!(answer, Answer::Removed(_)));
        let (heard, _) = ask_all(destination, group, timeout, |_| true, &Ask::Status, is_removed)?;
        if heard.iter().all(|(_, is_removed)| *is_removed != Some(true)) {
            groups.push(group);
        }
    }
    Ok(Some(groups))
}

/// Polls all servers until all have responded, or one response `is_enough`.
fn ask_all<T>(
    destination: &Destination,
    group: u16,
    timeout: Duration,
    is_enough: impl Fn(&T) -> bool,
    ask: &Ask,
    told: impl Fn(Answer) -> Option<T>,
) -> io::Result<Heard<T>> {
    let mut link = Link::to_all(destination)?;
    let (servers, deadline) = (link.addresses(), link.now() + span(timeout));
    // `None` for servers that do not host the group.
    let mut heard: BTreeMap<SocketAddr, Option<T>> = BTreeMap::new();
    let mut repeat_at = link.now();
    while link.now() < deadline
        && !heard.values().flatten().any(&is_enough)
        && servers.iter().any(|server| !heard.contains_key(server))
    {
        if repeat_at <= link.now() {
            for &server in servers.iter().filter(|server| !heard.contains_key(server)) {
                link.push(server, group, &Request { number: 0, ask: ask.clone() });
            }
            link.flush();
            repeat_at = link.now() + REPEAT_AFTER;
        }
        link.wait(Some(repeat_at.min(deadline)))?;
        while let Some((from, responses)) = link.receive()? {
            for response in responses {
                heard.insert(from, told(response.answer));
            }
        }
    }
    let mut told = |server: &Address| link.address_of(server).and_then(|address| heard.remove(&address)?);
    Ok((
        destination.servers.iter().map(|server| (server.clone(), told(server))).collect(),
        Paths::of_all(link.paths.values()),
    ))
}
