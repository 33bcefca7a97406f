//! `leasehold transfer`: transfers leadership without waiting for a lease to expire.

use std::time::{Duration, Instant};

use clap::Args;
use leasehold_engine::support::error::ErrorKind;
use leasehold_engine::wire::client_message::Settings;
use leasehold_engine::wire::status::{ServerRole, Status};
use leasehold_node::exit::{Exit, Failure, print};
use leasehold_store::client::{Client, Destination, poll_group, successor};
use serde_json::json;
use spec::ServerId;

use super::{Found, JSON_SCHEMA, Servers, kv};

/// Timeout of the first poll, in case a server does not respond.
const FIRST_LOOK: Duration = Duration::from_millis(100);
/// The pause between polls, which end as soon as every server has responded.
const POLL_PAUSE: Duration = Duration::from_millis(2);
const POLL_PAUSE_MAX: Duration = Duration::from_millis(50);

const EXAMPLES: &str = "\
Examples:
  leasehold transfer --config 0.toml            to the most up-to-date server
  leasehold transfer --config 0.toml --to 2     to server 2, before maintenance on server 0

The leader releases its lease and asks the target to stand for election at once. It refuses if it has not heard from
the target recently. A leader also hands over automatically when it is stopped.

Exit codes: 0 the target leads · 1 no server could take over, or a different one leads · 2 no such server ·
24 outcome unknown (the transfer was not confirmed in time)";

#[derive(Args, Debug)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Arguments {
    #[command(flatten)]
    servers: Servers,
    /// The new leader (default: the most up-to-date server)
    #[arg(long, value_name = "ID")]
    to: Option<u8>,
    /// Only this group (default: all groups)
    #[arg(long, value_name = "N")]
    group: Option<u16>,
    /// How long to wait for each group, in milliseconds
    #[arg(long, default_value_t = 5000, value_name = "MS")]
    timeout_ms: u64,
    /// Print one JSON object
    #[arg(long)]
    json: bool,
}

pub(crate) fn run(arguments: Arguments) -> Result<Exit, Failure> {
    let timeout = Duration::from_millis(arguments.timeout_ms);
    let found = arguments.servers.find(timeout)?;
    let groups = found.groups(arguments.group, timeout)?;
    let groups = where_it_votes(&found, groups, arguments.to, timeout)?;
    let (mut leaders, mut done) = (Vec::new(), Vec::new());
    for &group in &groups {
        let transferred = transfer(&found, group, arguments.to, timeout);
        let (to, ms) = transferred.map_err(|failure| after(&done, group, failure))?;
        done.push(format!("server {to} leads group {group}"));
        if !arguments.json {
            let of = if groups != [0] { format!(" group {group}") } else { String::new() };
            eprintln!("server {to} leads{of}, {ms} ms after the request");
        }
        leaders.push(json!({"group": group, "leader": to.0, "took_ms": ms}));
    }
    if arguments.json {
        let mut object = json!({"schema": JSON_SCHEMA, "command": "transfer"});
        match &leaders[..] {
            [one] => {
                object["leader"] = one["leader"].clone();
                object["took_ms"] = one["took_ms"].clone();
            }
            _ => object["groups"] = leaders.into(),
        }
        print(&object).map_err(super::unreported)?;
    }
    Ok(Exit::Done)
}

/// Of several groups, those that `to` can lead, as far as their leaders say.
fn where_it_votes(
    found: &Found,
    groups: Vec<u16>,
    to: Option<u8>,
    timeout: Duration,
) -> Result<Vec<u16>, Failure> {
    let Some(to) = to.filter(|_| groups.len() > 1).map(ServerId) else { return Ok(groups) };
    let client = Client::connect(&found.destination)?.with_timeout(timeout / 2);
    let asked: Vec<_> = groups.iter().map(|&group| client.in_group(group).members()).collect();
    let mut leadable = Vec::new();
    for (group, members) in groups.into_iter().zip(asked) {
        if members.wait().is_ok_and(|members| !members.epoch.membership.voters.contains(to)) {
            eprintln!("server {to} has no vote in group {group}, and cannot lead it");
        } else {
            leadable.push(group);
        }
    }
    if leadable.is_empty() {
        return Err(Failure::usage(format!(
            "there is no server {to} among the voters, so none was asked to lead"
        )));
    }
    Ok(leadable)
}

/// One group's failure as it is true of the whole command, which has `done` other groups.
fn after(done: &[String], group: u16, failure: Failure) -> Failure {
    if done.is_empty() {
        return failure;
    }
    let message = failure.message.replace("nothing was changed", "nothing more was changed");
    Failure::new(failure.exit, format!("{}. Then, in group {group}: {message}", done.join("; ")))
}

/// Transfers one group's leadership. Returns the new leader and the elapsed milliseconds.
fn transfer(
    found: &Found,
    group: u16,
    to: Option<u8>,
    timeout: Duration,
) -> Result<(ServerId, u64), Failure> {
    let destination = &found.destination;
    let to = match (to, found.settings) {
        (_, None) => {
            return Err(Failure::runtime("no server answers, and none was asked to lead"));
        }
        // Servers that joined later are listed in the file or on the command line.
        (Some(to), Some(Settings { servers, .. }))
            if to >= servers
                && usize::from(to) >= destination.servers.len()
                && !is_member(found, to, timeout) =>
        {
            let message = format!("there is no server {to}: the cluster has {servers}, numbered from 0");
            return Err(Failure::usage(message));
        }
        (Some(to), _) => ServerId(to),
        (None, _) => await_successor(destination, group, timeout)?,
    };
    let begun = Instant::now();
    // Allow half the timeout for a response, and the rest for finding out the outcome.
    let client = Client::connect(destination)?;
    let unanswered = match client.in_group(group).with_timeout(timeout / 2).transfer(to).wait() {
        Ok(()) => None,
        Err(error) if error.kind() == ErrorKind::OutcomeUnknown => Some(error),
        Err(error) => return Err(kv::failure(&error)),
    };
    let leads = await_leader(destination, group, to, begun, timeout)?;
    if leads != Some(to) {
        let now = leads.map_or("no server leads".into(), |leader| format!("server {leader} leads"));
        let ms = timeout.as_millis();
        return Err(match (unanswered, leads) {
            (Some(error), _) => {
                Failure::new(Exit::OutcomeUnknown, format!("{error}. When last heard, {now}"))
            }
            (None, Some(_)) => {
                let message = format!("server {to} was asked to lead, but after {ms} ms {now}");
                Failure::runtime(message)
            }
            (None, None) => {
                let message =
                    format!("outcome unknown: server {to} was asked to lead, and after {ms} ms {now}");
                Failure::new(Exit::OutcomeUnknown, message)
            }
        });
    }
    Ok((to, u64::try_from(begun.elapsed().as_millis()).unwrap_or(u64::MAX)))
}

/// Whether the cluster has a server that the client's list lacks.
fn is_member(found: &Found, server: u8, timeout: Duration) -> bool {
    let members =
        Client::connect(&found.destination).map(|client| client.with_timeout(timeout).members().wait());
    matches!(members, Ok(Ok(members)) if members.epoch.membership.members().any(|id| id.0 == server))
}

/// Polls the servers until `timeout`, doubling the wait each time to allow for any link latency.
fn surveys(
    destination: &Destination,
    group: u16,
    begun: Instant,
    timeout: Duration,
) -> impl Iterator<Item = Result<Vec<Status>, Failure>> {
    let polls = std::iter::successors(Some((Duration::ZERO, FIRST_LOOK)), |&(pause, look)| {
        Some(((pause * 2).clamp(POLL_PAUSE, POLL_PAUSE_MAX), look.saturating_mul(2)))
    });
    polls.take_while(move |_| begun.elapsed() < timeout).map(move |(pause, look)| {
        std::thread::sleep(pause);
        let look = look.min(timeout.saturating_sub(begun.elapsed()));
        let heard = poll_group(destination, group, look).map_err(Failure::runtime)?;
        Ok(heard.into_iter().filter_map(|(_, status)| status).collect())
    })
}

/// Finds the best successor to the leader.
fn await_successor(destination: &Destination, group: u16, timeout: Duration) -> Result<ServerId, Failure> {
    for heard in surveys(destination, group, Instant::now(), timeout) {
        if let Some(to) = successor(&heard?) {
            return Ok(to);
        }
    }
    let message = "no server leads, or no other one could; none was asked to lead. See `leasehold status`";
    Err(Failure::runtime(message))
}

/// Waits until `to` reports that it leads. Returns the latest leader seen, if any.
fn await_leader(
    destination: &Destination,
    group: u16,
    to: ServerId,
    begun: Instant,
    timeout: Duration,
) -> Result<Option<ServerId>, Failure> {
    let mut latest = None;
    for heard in surveys(destination, group, begun, timeout) {
        // The highest view wins: an old leader may not know yet that it was replaced.
        let leading = heard?.into_iter().filter(|status| status.role == ServerRole::Leading);
        latest = leading.map(|status| (status.view, ServerId(status.server))).chain(latest).max();
        if latest.is_some_and(|(_, leader)| leader == to) {
            break;
        }
    }
    Ok(latest.map(|(_, leader)| leader))
}
