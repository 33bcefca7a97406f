//! Polls servers for their status and settings.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use leasehold_engine::support::clock::millis;
use leasehold_engine::wire::client_message::{Answer, GROUP, Request, RequestKind, Response, Settings};
use leasehold_engine::wire::names::Address;
use leasehold_engine::wire::paths::Paths;
use leasehold_engine::wire::status::{ServerRole, Status};
use spec::internal::handover::Doubt;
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
    poll_paths(destination, group, timeout).map(|heard| heard.answers)
}

/// The result of a poll.
#[derive(Debug)]
#[non_exhaustive]
pub struct Heard<T> {
    /// Each server's answer, group after group.
    pub answers: Vec<(Address, Option<T>)>,
    /// The paths between all servers.
    pub paths: Paths,
    /// The copies that are in doubt, by group and server.
    pub doubts: BTreeMap<(u16, ServerId), Doubt>,
    /// The groups whose writes wait for a catch-up.
    pub writes_wait: BTreeSet<u16>,
    /// What the operating system last refused to send.
    pub send_error: Option<String>,
}

/// Like `poll_group`, but also returns the network paths that the servers report.
///
/// # Errors
/// If the socket cannot be created, or fails.
pub fn poll_paths(destination: &Destination, group: u16, timeout: Duration) -> io::Result<Heard<Status>> {
    ask_all(destination, &[group], timeout, |_| false, &RequestKind::Status, status_in)
}

/// The statuses in each of these groups, for one handshake with each server.
///
/// # Errors
/// If the socket cannot be created, or fails.
pub fn poll_groups(
    destination: &Destination,
    groups: &[u16],
    timeout: Duration,
) -> io::Result<Vec<Vec<Status>>> {
    let heard = ask_all(destination, groups, timeout, |_| false, &RequestKind::Status, status_in)?;
    let mut statuses = heard.answers.into_iter().map(|(_, status)| status);
    Ok(groups.iter().map(|_| statuses.by_ref().take(destination.servers.len()).flatten().collect()).collect())
}

fn status_in(answer: Answer) -> Option<Status> {
    match answer {
        Answer::Status(status) => Some(*status),
        _ => None,
    }
}

/// The best successor to the leader: the most up-to-date other voter, according to these statuses. `None` if they include no
/// leader or no other voter.
pub fn successor<'a>(heard: impl IntoIterator<Item = &'a Status>) -> Option<ServerId> {
    let heard: Vec<_> = heard.into_iter().collect();
    let leaders = heard.iter().filter(|status| status.role == ServerRole::Leading);
    let leader = leaders.max_by_key(|status| status.view)?;
    let others = heard.iter().filter(|status| status.server != leader.server && status.votes());
    others.max_by_key(|status| status.committed).map(|status| ServerId(status.server))
}

/// The cluster's settings, from the first server to respond; `None` if none does within `timeout`.
///
/// # Errors
/// If the socket cannot be created, or fails.
pub fn settings(destination: &Destination, timeout: Duration) -> io::Result<Option<Settings>> {
    let heard = ask_all(
        destination,
        &[GROUP],
        timeout,
        |_| true,
        &RequestKind::Settings,
        |answer| match answer {
            Answer::Settings(settings) => Some(settings),
            _ => None,
        },
    )?;
    Ok(heard.answers.into_iter().find_map(|(_, settings)| settings))
}

/// The existing groups, according to the first group's leader or else to the best informed server; `None` if none responds within
/// `timeout`. It needs no majority, and may be out of date: [`admin::groups`](crate::admin::groups) is linearizable.
///
/// # Errors
/// If the socket cannot be created, or fails.
pub fn groups(destination: &Destination, timeout: Duration) -> io::Result<Option<Vec<u16>>> {
    let leads = |&(_, role): &(u16, ServerRole)| role == ServerRole::Leading;
    let heard =
        ask_all(destination, &[GROUP], timeout, leads, &RequestKind::Status, |answer| match answer {
            Answer::Status(status) => Some((status.groups, status.role)),
            _ => None,
        })?;
    let Some(ever) = heard.answers.into_iter().filter_map(|(_, told)| Some(told?.0)).max() else {
        return Ok(None);
    };
    let others: Vec<_> = (GROUP + 1..ever).collect();
    let is_removed = |answer| Some(matches!(answer, Answer::Removed(_)));
    let heard = ask_all(destination, &others, timeout, |_| true, &RequestKind::Status, is_removed)?;
    let answers = others.into_iter().zip(heard.answers.chunks(destination.servers.len()));
    let existing = answers.filter(|(_, told)| told.iter().all(|(_, is_removed)| *is_removed != Some(true)));
    Ok(Some([GROUP].into_iter().chain(existing.map(|(group, _)| group)).collect()))
}

/// Polls all servers about each group until all have responded, or one response `is_enough`.
fn ask_all<T>(
    destination: &Destination,
    groups: &[u16],
    timeout: Duration,
    is_enough: impl Fn(&T) -> bool,
    ask: &RequestKind,
    told: impl Fn(Answer) -> Option<T>,
) -> io::Result<Heard<T>> {
    if groups.is_empty() {
        return Ok(Heard {
            answers: Vec::new(),
            paths: Paths::default(),
            doubts: BTreeMap::new(),
            writes_wait: BTreeSet::new(),
            send_error: None,
        });
    }
    let mut link = Link::to_all(destination)?;
    let (servers, mut deadline) = (link.addresses(), link.now() + span(timeout));
    // By the request's number, which is its group's place. `None` for servers that do not host the group.
    let mut heard: BTreeMap<(u64, SocketAddr), Option<T>> = BTreeMap::new();
    let mut awaited: BTreeMap<_, _> = (0..)
        .zip(groups)
        .flat_map(|(number, &group)| servers.iter().map(move |&server| ((number, server), group)))
        .collect();
    let mut repeat_at = link.now();
    while link.now() < deadline && !awaited.is_empty() {
        if repeat_at <= link.now() {
            for (&(number, server), &group) in &awaited {
                link.push(server, group, &Request { number, ask: ask.clone() });
            }
            link.flush();
            repeat_at = link.now() + REPEAT_AFTER;
        }
        link.wait(Some(repeat_at.min(deadline)))?;
        while let Some((from, responses)) = link.receive()? {
            for Response { number, answer } in responses {
                // The answers for many groups take several round trips.
                if awaited.remove(&(number, from)).is_some() && groups.len() > 1 {
                    deadline = link.now() + span(timeout);
                }
                let answer = told(answer);
                if answer.as_ref().is_some_and(&is_enough) {
                    awaited.retain(|&(other, _), _| other != number);
                }
                heard.insert((number, from), answer);
            }
        }
    }
    let answers = (0..groups.len() as u64)
        .flat_map(|number| destination.servers.iter().map(move |server| (number, server)))
        .map(|(number, server)| {
            (server.clone(), link.address_of(server).and_then(|at| heard.remove(&(number, at))?))
        })
        .collect();
    let send_error = link.socket.take_send_error().map(|(_, error)| error);
    Ok(Heard {
        answers,
        paths: Paths::of_all(link.paths.values()),
        doubts: link.doubts,
        writes_wait: link.writes_wait,
        send_error,
    })
}
