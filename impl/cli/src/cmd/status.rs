//! `leasehold status`: the health of the cluster and the status of each server and each group.

mod doubts;
mod group;
mod paths;

use std::collections::BTreeSet;
use std::io::{self, ErrorKind, IsTerminal, Write};
use std::sync::mpsc::RecvTimeoutError;
use std::time::Duration;

use clap::Args;
use comfy_table::Table;
use comfy_table::presets::NOTHING;
use leasehold_engine::wire::client_message::GROUP;
use leasehold_engine::wire::names::Address;
use leasehold_engine::wire::paths::Paths;
use leasehold_engine::wire::status::{Health, Status, Verdict};
use leasehold_node::exit::{Exit, Failure, print};
use leasehold_store::client::poll::{Heard, poll_paths};
use serde_json::{Value, json};
use spec::{Membership, ServerId};

use super::{Found, JSON_SCHEMA, Servers, supply};
use group::{Group, Poll};

const EXAMPLES: &str = "\
Examples:
  leasehold status --servers 127.0.0.1:7000,127.0.0.1:7001,127.0.0.1:7002
  leasehold status --config 0.toml --json
  leasehold status --config 0.toml --watch

The first line says whether the cluster works, in all its groups. It is based on the servers that you list, so list all of them.
`all well` means that every voter of every group is up, has caught up and hears all others: of three or more, any one may be
stopped now.

Exit codes: 0 writes are answered in every group, or --watch was stopped · 1 writes wait in some group, or no server answered ·
14 too few servers were named to tell";

#[derive(Args, Debug)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Arguments {
    #[command(flatten)]
    servers: Servers,
    /// How long to wait for the slowest server, in milliseconds
    #[arg(long, default_value_t = 1000, value_name = "MS")]
    timeout_ms: u64,
    /// Print one JSON object; with --watch, one per line
    #[arg(long)]
    json: bool,
    /// Poll until Ctrl-C: a live table on a terminal, JSON lines otherwise
    #[arg(long)]
    watch: bool,
    /// With --watch: the pause between polls, in milliseconds
    #[arg(long, default_value_t = 1000, value_name = "MS", requires = "watch")]
    every_ms: u64,
}

pub(crate) fn run(arguments: Arguments) -> Result<Exit, Failure> {
    let timeout = Duration::from_millis(arguments.timeout_ms);
    let found = arguments.servers.find(timeout)?;
    if arguments.watch {
        let every = Duration::from_millis(arguments.every_ms);
        return watch(&found, timeout, every, arguments.json);
    }
    let look = Look::take(&found, timeout)?;
    let text = if arguments.json { look.object().to_string() } else { look.text() };
    print(&text)?;
    Ok(match look.verdict.health() {
        Health::Well | Health::Impaired => Exit::Done,
        Health::Waiting => Exit::Runtime,
        Health::Unknown => Exit::Incomplete,
    })
}

/// Polls until Ctrl-C, or until standard output is closed.
fn watch(found: &Found, timeout: Duration, every: Duration, json: bool) -> Result<Exit, Failure> {
    // Move the cursor to the top left and erase from there: this flickers less than clearing the screen first.
    const RENEW: &str = "\x1b[H\x1b[J";
    let interrupted = super::on_interrupt()?;
    let lines = json || !io::stdout().is_terminal();
    loop {
        let look = Look::take(found, timeout)?;
        let text = if lines { look.object().to_string() } else { format!("{RENEW}{}", look.text()) };
        match writeln!(io::stdout().lock(), "{text}") {
            Ok(()) => {}
            Err(error) if error.kind() == ErrorKind::BrokenPipe => return Ok(Exit::Done),
            Err(error) => return Err(Failure::stdout(&error)),
        }
        if !matches!(interrupted.recv_timeout(every), Err(RecvTimeoutError::Timeout)) {
            return Ok(Exit::Done);
        }
    }
}

/// The result of polling the servers once.
struct Look {
    servers: Vec<Server>,
    groups: Vec<Group>,
    verdict: Verdict,
    /// Between the members that answer.
    paths: Paths,
    /// What the verdict has no room for.
    warnings: Vec<String>,
}

/// One server: its id if known, whether it is a member of any group, and its status in the first if it responded.
struct Server {
    id: Option<u8>,
    is_member: bool,
    /// The groups of which it is a member.
    groups: Vec<u16>,
    address: Address,
    status: Option<Status>,
}

impl Look {
    fn take(found: &Found, timeout: Duration) -> Result<Self, Failure> {
        let Found { destination, is_in_order, .. } = found;
        let mut destination = destination.clone();
        let in_file = is_in_order.then_some(destination.servers.len());
        let (heard, statuses, blocked, groups, paths, send_error) = loop {
            let Heard { answers: mut heard, mut paths, doubts, writes_wait, send_error, .. } =
                poll_paths(&destination, GROUP, timeout).map_err(Failure::runtime)?;
            move_to_own_places(&mut heard);
            let statuses: Vec<_> = heard.iter().filter_map(|(_, status)| status.clone()).collect();
            // Further polls need not wait again for those that are down. Host names must keep their places, beside their keys.
            let mut up = destination.clone();
            if heard.iter().all(|(address, _)| address.ip().is_some()) {
                let answered = heard.iter().filter(|(_, status)| status.is_some());
                up.servers = answered.map(|(address, _)| address.clone()).collect();
            }
            let members = group::latest(&statuses).into_iter().flat_map(Membership::members).collect();
            let answered = group::servers(statuses.iter());
            // A server that has left the first group may still vote in another.
            let among = if statuses.iter().any(|it| it.groups > 1) {
                answered
            } else {
                answered.intersection(members)
            };
            paths.incoming.retain(|path| among.contains(path.from) && among.contains(path.to));
            let paths = paths::confirmed(paths, among, &up, timeout)?;
            let mut groups = Poll {
                paths: &paths,
                destination: &up,
                asked: heard.len(),
                first: &statuses,
                in_file,
                timeout,
            }
            .groups()?;
            // Others may have joined since the file was written.
            for members in groups.iter().filter_map(|group| group.members.as_ref()).filter(|_| *is_in_order) {
                members.add_to(&mut destination.servers, &mut destination.credentials);
            }
            if destination.servers.len() == heard.len() {
                let mut blocked = group::blocked(&groups, &up, timeout)?;
                blocked.extend(doubts::note(&doubts, &mut groups));
                for group in groups.iter_mut().filter(|it| writes_wait.contains(&it.id)) {
                    group.verdict = group.verdict.with_writes_waiting();
                }
                break (heard, statuses, blocked, groups, paths, send_error);
            }
        };
        let verdict = Verdict::of_groups(groups.iter().map(|group| (group.id, group.verdict)));
        let ids = groups.first().and_then(Group::membership).and_then(|it| supply::of_server_ids(it, None));
        let numbers = statuses.iter().map(|status| status.groups).max().and_then(supply::of_group_numbers);
        let cut_off = groups.iter().take(1).flat_map(|first| first.cut_off.iter()).map(|server| {
            format!(
                "server {server} is cut off: all other members in its log have left. Unless its file lists the present ones, \
                 add them to `servers` and `server_keys` there, and restart it"
            )
        });
        let mut missed: BTreeSet<_> = groups.iter().flat_map(|group| group.missed_members(&paths)).collect();
        missed.retain(|&(old, _)| groups.first().is_none_or(|first| !first.cut_off.contains(old)));
        let missed = missed.into_iter().map(|(old, new)| {
            format!(
                "server {old} has missed that server {new} became a member, and does not reach it. Unless the file of server {old} lists \
                 server {new}, add it to `servers` and `server_keys` there, and restart server {old}"
            )
        });
        let warnings =
            cut_off.chain(missed).chain(send_error).chain(blocked).chain(ids).chain(numbers).collect();
        // A group that nobody answers for may have any server.
        let are_known = !groups.is_empty() && groups.iter().all(|group| group.membership().is_some());
        let servers = (0..).zip(heard).map(|(place, (address, status))| {
            let is_listed = in_file.is_some_and(|listed| usize::from(place) < listed);
            let id = status.as_ref().map(|status| status.server).or(is_listed.then_some(place));
            let own =
                groups.iter().filter(|group| id.is_some_and(|id| group.servers().contains(ServerId(id))));
            let groups: Vec<_> = own.map(|group| group.id).collect();
            Server {
                id,
                address,
                is_member: id.is_none() || !are_known || !groups.is_empty(),
                groups,
                status,
            }
        });
        Ok(Self { servers: servers.collect(), groups, verdict, paths, warnings })
    }

    fn text(&self) -> String {
        let header = ["SERVER", "ADDRESS", "ROLE", "VIEW", "COMMITTED", "LEASE"];
        let mut text = format!("{}\n\n{}", self.verdict, table(header, self.servers.iter().map(Server::row)));
        if self.groups.len() > 1 {
            text += &format!("\n\n{}", table(Group::HEADER, self.groups.iter().map(Group::row)));
        }
        if !self.paths.incoming.is_empty() {
            text += &format!("\n\n{}", table(paths::HEADER, self.paths.incoming.iter().map(paths::row)));
        }
        let notes = self.servers.iter().filter_map(|server| server.status.as_ref()).flat_map(notes);
        notes
            .chain(self.paths.transfers.iter().map(ToString::to_string))
            .chain(self.warnings.iter().cloned())
            .fold(text, |text, note| text + "\n" + &note)
    }

    fn object(&self) -> Value {
        let servers: Vec<_> = self.servers.iter().map(Server::object).collect();
        let groups: Vec<_> = self.groups.iter().map(Group::object).collect();
        let mut object = json!({
            "schema": JSON_SCHEMA,
            "command": "status",
            "verdict": self.verdict,
            "servers": servers,
            "groups": groups,
            "warnings": self.warnings,
        });
        self.paths.add_to(&mut object);
        object
    }
}

/// An address is listed twice if a server has taken a former one's place. Its answer belongs to the id that has answered.
fn move_to_own_places(heard: &mut [(Address, Option<Status>)]) {
    for place in 0..heard.len() {
        let own = heard[place].1.as_ref().map_or(place, |status| status.server.into());
        if heard.get(own).is_some_and(|(address, _)| *address == heard[place].0) {
            heard.swap(place, own);
        }
    }
}

fn table<const N: usize>(header: [&str; N], rows: impl Iterator<Item = [String; N]>) -> String {
    let mut table = Table::new();
    table.load_style(NOTHING);
    table.set_header(header).add_rows(rows).trim_fmt()
}

impl Server {
    fn row(&self) -> [String; 6] {
        let id = self.id.map_or("-".into(), |id| id.to_string());
        let address = self.address.to_string();
        let Some(status) = &self.status else {
            let [view, committed, lease] = ["-"; 3].map(String::from);
            let role = if self.is_member { "unreachable" } else { "removed" };
            return [id, address, role.into(), view, committed, lease];
        };
        let role = match self.groups.first() {
            Some(&first) if first != GROUP => "in other groups".into(),
            _ => status.role.to_string(),
        };
        [
            id,
            address,
            format!("{role}{}", if status.disk_full { ", disk full" } else { "" }),
            status.view.to_string(),
            status.committed.to_string(),
            status.lease_remaining_ms.map_or("-".into(), |ms| format!("{ms:.0} ms")),
        ]
    }

    fn object(&self) -> Value {
        let mut server = self.status.as_ref().map_or_else(|| json!({}), Status::to_json);
        server["address"] = json!(self.address.to_string());
        server["reachable"] = json!(self.status.is_some());
        server["member"] = json!(self.is_member);
        server["groups"] = json!(self.groups);
        if let Some(id) = self.id {
            server["server"] = json!(id);
        }
        server
    }
}

/// Notes on a server's problems, if it has any.
fn notes(status: &Status) -> Vec<String> {
    let recovery = status.recovery.as_ref();
    let recovery = recovery.map(|recovery| match status.is_directory_gone() {
        true => format!(
            "server {}: its data directory is gone, and it loses its data when it stops. Run `leasehold kv export --to FILE` now",
            status.server
        ),
        false => format!("server {} recovers: {recovery}", status.server),
    });
    let clocks = status
        .clocks_apart
        .iter()
        .map(|peer| format!("server {}: the clock of server {peer} is out of step", status.server));
    recovery.into_iter().chain(clocks).collect()
}
