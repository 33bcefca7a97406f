//! `leasehold members`: lists and changes the members of a running cluster.
//!
//! Every action defines a target membership. Servers join as learners and vote only once they have caught up, so no quorum
//! depends on them before then.

use std::thread::sleep;
use std::time::{Duration, Instant};

use clap::{Args, Subcommand};
use comfy_table::Table;
use comfy_table::presets::NOTHING;
use leasehold::client::{Client, ClientError, Destination};
use leasehold::exit::{Exit, Failure, print};
use leasehold::members::{Contact, Contacts, Members, name};
use leasehold::rng::Rng;
use leasehold::spec::{Refusal, SERVERS_MAX, ServerId, ServerSet};
use serde_json::{Value, json};

use super::{Found, JSON_SCHEMA, Servers, kv};

/// How often to check whether a server has caught up.
const LOOK_EVERY: Duration = Duration::from_millis(100);
/// The time within which a new leader hears from every live server.
const HEARD_WITHIN: Duration = Duration::from_secs(2);

const EXAMPLES: &str = "\
Examples:
  leasehold members --config ann.toml list
  leasehold members --config ann.toml replace 2 3                 replace server 2, even if dead, with server 3
  leasehold members --config ann.toml add 3
  leasehold members --config ann.toml add --learner 4             serve reads near distant clients
  leasehold members --config ann.toml remove 2
  leasehold members --config ann.toml set 0,1,3
  leasehold members --config ann.toml --group 0 add --learner 5   prepare it for `leasehold groups add --at`

A new server takes the next id. In its configuration and this client's, append its address to `servers` and its public
key to `server_keys`, and set `founders` to the original number of servers. The other servers' files need no change.
Then run `leasehold init` on the new server, and start it.

Exit codes: 0 done · 1 the change was rejected or superseded (it had no effect), or a server has not caught up yet ·
2 no such server · 24 outcome unknown (no answer in time)";

#[derive(Args, Debug)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Arguments {
    #[command(flatten)]
    servers: Servers,
    /// Only this group (default: all groups)
    #[arg(long, global = true, value_name = "N")]
    group: Option<u16>,
    /// How long to wait for a new server to catch up, in milliseconds
    #[arg(long, default_value_t = 60_000, value_name = "MS")]
    timeout_ms: u64,
    /// Show the result without changing anything
    #[arg(long, global = true)]
    dry_run: bool,
    /// Print one JSON object
    #[arg(long, global = true)]
    json: bool,
    #[command(subcommand)]
    action: Action,
}

#[derive(Subcommand, Debug)]
enum Action {
    /// List the members
    List,
    /// Add a server, or promote a learner to a voter
    Add {
        /// Add it as a learner: it applies every update but does not vote, so nobody waits for it
        #[arg(long)]
        learner: bool,
        /// The new server
        #[arg(value_parser = id)]
        server: ServerId,
    },
    /// Remove a server, even the leader or a dead one
    Remove {
        /// The server
        #[arg(value_parser = id)]
        server: ServerId,
    },
    /// Replace a server with a new one
    Replace {
        /// The server to remove
        #[arg(value_parser = id)]
        old: ServerId,
        /// The new server
        #[arg(value_parser = id)]
        new: ServerId,
    },
    /// Set the complete list of members
    Set {
        /// The members' ids, comma-separated
        #[arg(value_parser = id, value_delimiter = ',', required = true)]
        servers: Vec<ServerId>,
    },
}

pub(super) fn id(text: &str) -> Result<ServerId, String> {
    let id = text.parse().ok().filter(|id| *id < SERVERS_MAX);
    id.map(ServerId).ok_or_else(|| format!("a server's id is a number from 0 to {}", SERVERS_MAX - 1))
}

fn set(servers: &[ServerId]) -> ServerSet {
    servers.iter().copied().collect()
}

impl Action {
    /// Whether the action applies to a group with these members: a non-member need not leave.
    fn is_about(&self, members: &Members) -> bool {
        match self {
            Self::Remove { server } | Self::Replace { old: server, .. } => {
                let all: ServerSet = members.epoch.membership.members().collect();
                all.union(members.epoch.removed).contains(*server)
            }
            Self::List | Self::Add { .. } | Self::Set { .. } => true,
        }
    }

    /// The membership that results from applying the action to `members`.
    fn target(&self, members: &Members) -> Result<Target, Failure> {
        let membership = &members.epoch.membership;
        let all: ServerSet = membership.members().collect();
        let (joining, leaving) = match self {
            Self::List => (ServerSet::EMPTY, ServerSet::EMPTY),
            Self::Add { server, .. } => (set(&[*server]), ServerSet::EMPTY),
            Self::Remove { server } => (ServerSet::EMPTY, set(&[*server])),
            Self::Replace { old, new } => (set(&[*new]), set(&[*old])),
            Self::Set { servers } => (set(servers), all.without(set(servers))),
        };
        let unknown = leaving.without(all).without(members.epoch.removed);
        if !unknown.is_empty() {
            let message = format!(
                "{} is not a member: the members are {}. Nothing was changed",
                name(unknown),
                name(all)
            );
            return Err(Failure::usage(message));
        }
        if matches!(self, Self::Add { learner: true, .. }) {
            let learners = membership.learners.union(joining.without(membership.voters));
            return Ok(Target { voters: membership.voters, learners, joining, leaving });
        }
        let voters = membership.voters.union(joining).without(leaving);
        let learners = membership.learners.without(joining).without(leaving);
        Ok(Target { voters, learners, joining, leaving })
    }
}

/// The target membership.
struct Target {
    voters: ServerSet,
    learners: ServerSet,
    /// Servers that are to vote, whether or not they already do.
    joining: ServerSet,
    leaving: ServerSet,
}

pub(crate) fn run(arguments: Arguments) -> Result<Exit, Failure> {
    let timeout = Duration::from_millis(arguments.timeout_ms);
    let found = arguments.servers.find(timeout)?;
    let client = Client::connect(&found.destination).map_err(Failure::runtime)?;
    let groups = groups(&client, &found.groups(arguments.group, timeout)?, &arguments.action)?;
    if arguments.dry_run {
        return dry_run(&client, &groups, &arguments.action, arguments.json);
    }
    let until = Instant::now() + timeout;
    let known = client.members().wait().map_err(|error| kv::failure(&error))?;
    let groups = groups
        .into_iter()
        .map(|group| change(&client.in_group(group), &arguments.action, (&found, &known), until));
    let (groups, gone): (Vec<_>, Vec<_>) = groups.collect::<Result<Vec<_>, _>>()?.into_iter().unzip();
    if arguments.json {
        let members: Vec<_> = groups.iter().map(object).collect();
        print(&json!({"schema": JSON_SCHEMA, "command": "members", "groups": members}))?;
        return Ok(Exit::Done);
    }
    let Some(members) = groups.first() else { return Ok(Exit::Done) };
    if matches!(arguments.action, Action::List) {
        print(&table(members))?;
    } else {
        eprintln!("the members are {} now", name(members.epoch.membership.members().collect()));
        let gone = gone.into_iter().fold(ServerSet::EMPTY, ServerSet::union);
        if !gone.is_empty() && groups.iter().all(Members::may_removed_go) {
            eprintln!("{} may be switched off", name(gone));
        }
    }
    Ok(Exit::Done)
}

/// The groups that the action applies to. If there are none, returns the first group, which will report why.
fn groups(client: &Client, groups: &[u16], action: &Action) -> Result<Vec<u16>, Failure> {
    if let [only] = *groups {
        return Ok(vec![only]);
    }
    let mut concerned = Vec::new();
    for &group in groups {
        if action.is_about(&client.in_group(group).members().wait().map_err(|error| kv::failure(&error))?) {
            concerned.push(group);
        }
    }
    Ok(if concerned.is_empty() { vec![0] } else { concerned })
}

/// Prints the members that each group would have, and how many failures they would tolerate.
fn dry_run(client: &Client, groups: &[u16], action: &Action, json: bool) -> Result<Exit, Failure> {
    let ids = |servers: ServerSet| servers.iter().collect::<Vec<_>>();
    let mut objects = Vec::new();
    for &group in groups {
        let members = client.in_group(group).members().wait().map_err(|error| kv::failure(&error))?;
        let Target { voters, learners, joining, .. } = action.target(&members)?;
        let next = members.change(voters, learners, Contacts::new(), 0).membership;
        // Joining servers will have caught up by then.
        if let Some(refusal) = members.epoch.refuses(&next, members.ready.union(joining)) {
            return Err(kv::failure(&ClientError::NotTheseMembers(refusal)));
        }
        let may_fail = voters.len() - next.phase1_quorum.max(next.phase2_quorum);
        if json {
            objects.push(json!({"group": group, "voters": ids(voters), "learners": ids(learners), "may_fail": may_fail}));
        } else {
            let of = if groups.len() > 1 { format!(" of group {group}") } else { String::new() };
            let all = name(voters.union(learners));
            eprintln!(
                "the members{of} would be {all}, and {may_fail} of the voters may fail. Nothing was changed"
            );
        }
    }
    if json {
        print(&json!({"schema": JSON_SCHEMA, "command": "members", "dry_run": objects}))?;
    }
    Ok(Exit::Done)
}

/// Performs the remaining steps of the action in one group. Returns the new members and the removed servers. `known` holds the
/// members of the first group, whose contacts every server has.
fn change(
    client: &Client,
    action: &Action,
    (found, known): (&Found, &Members),
    until: Instant,
) -> Result<(Members, ServerSet), Failure> {
    let failed = |error| kv::failure(&error);
    let (mut is_told, mut has_handed_over, mut gone) = (false, false, ServerSet::EMPTY);
    let mut begun = Instant::now();
    loop {
        let members = client.members().wait().map_err(failed)?;
        let membership = &members.epoch.membership;
        let Target { voters, learners, joining, leaving } = action.target(&members)?;
        if (voters, learners) == (membership.voters, membership.learners) {
            if gone.is_empty() || members.may_removed_go() || Instant::now() >= until {
                return Ok((members, gone));
            }
            sleep(LOOK_EVERY);
            continue;
        }
        let all = membership.members().collect();
        let new = joining.without(all);
        gone = gone.union(leaving.intersection(all));
        let (voters, learners, contacts) = if !new.is_empty() {
            let contacts = contacts_of(new, known, |new| contacts(&members, new, leaving, found))?;
            (membership.voters, membership.learners.union(new), contacts)
        } else if joining.without(members.ready).without(membership.voters).is_empty() {
            let heirs = voters.intersection(members.ready).intersection(membership.voters);
            if let Some(heir) = heirs.iter().next().filter(|_| leaving.contains(members.server))
                && !std::mem::replace(&mut has_handed_over, true)
            {
                // A transfer stalls clients less than removing the leader, which is the fallback if it fails.
                let _ = client.transfer(heir).wait();
                begun = Instant::now();
                continue;
            }
            (voters, learners, Contacts::new())
        } else {
            await_ready(&members, joining, until, &mut is_told)?;
            continue;
        };
        let change = members.change(voters, learners, contacts, Rng::from_system().next_u64());
        match client.change_members(change).wait() {
            Err(ClientError::NotTheseMembers(Refusal::Missing(_))) if begun.elapsed() < HEARD_WITHIN => {
                sleep(LOOK_EVERY);
            }
            ended => ended.map_err(failed)?,
        }
    }
}

/// Gives servers that join some time to catch up.
fn await_ready(
    members: &Members,
    joining: ServerSet,
    until: Instant,
    is_told: &mut bool,
) -> Result<(), Failure> {
    let lagging = name(joining.without(members.ready));
    if Instant::now() >= until {
        return Err(Failure::runtime(format!(
            "{lagging} has not caught up yet, and cannot vote until it has. Is it running? Check its log. The cluster \
             sends it what it lacks; rerun this command to continue"
        )));
    }
    if !std::mem::replace(is_told, true) {
        eprintln!("{lagging} is joining, and will vote once it has caught up");
    }
    sleep(LOOK_EVERY);
    Ok(())
}

/// The contacts of joining servers: from the first group if they are members of it, otherwise from `others`.
fn contacts_of(
    new: ServerSet,
    known: &Members,
    others: impl Fn(ServerSet) -> Result<Contacts, Failure>,
) -> Result<Contacts, Failure> {
    let all: ServerSet = known.epoch.membership.members().collect();
    let mut contacts = leasehold::members::contacts(&known.epoch);
    contacts.retain(|server, _| new.contains(*server)); // Founders have none.
    contacts.extend(others(new.without(all))?);
    Ok(contacts)
}

/// The contacts of joining servers, from the client's configuration.
fn contacts(
    members: &Members,
    new: ServerSet,
    leaving: ServerSet,
    found: &Found,
) -> Result<Contacts, Failure> {
    let Destination { servers, credentials, .. } = &found.destination;
    let contact = |server: ServerId| {
        let place = usize::from(server.0);
        let Some(address) = servers.get(place).filter(|_| found.is_in_order) else {
            return Err(Failure::usage(format!(
                "server {server} has no known address. Append its address to `servers` and its public key to \
                 `server_keys` in the file that --config names. Nothing was changed"
            )));
        };
        let others = members.addresses.iter().filter(|(other, _)| !leaving.contains(**other));
        if let Some((other, _)) = others.into_iter().find(|(_, at)| address.ip() == Some(**at)) {
            let message = format!(
                "server {other} already uses {address}, so server {server} cannot. Nothing was changed"
            );
            return Err(Failure::usage(message));
        }
        let keys = credentials.as_ref().map_or_else(Vec::new, |it| it.servers[place].1.clone());
        Ok((server, Contact { address: address.clone(), keys }))
    };
    new.iter().map(contact).collect()
}

fn state(members: &Members, server: ServerId) -> &'static str {
    match () {
        () if Some(server) == members.leader => "leads",
        () if members.ready.contains(server) => "up to date",
        () => "silent, or lags",
    }
}

fn table(members: &Members) -> String {
    let mut table = Table::new();
    table.load_style(NOTHING);
    table.set_header(["SERVER", "ADDRESS", "VOTES", "STATE"]);
    for server in members.epoch.membership.members() {
        let address = members.addresses.get(&server).map_or("-".into(), ToString::to_string);
        let votes = if members.epoch.membership.voters.contains(server) { "yes" } else { "no" };
        table.add_row([server.to_string(), address, votes.into(), state(members, server).into()]);
    }
    table.trim_fmt()
}

fn object(members: &Members) -> Value {
    let membership = &members.epoch.membership;
    let member = |server: ServerId| {
        json!({
            "server": server.0,
            "address": members.addresses.get(&server).map(ToString::to_string),
            "votes": membership.voters.contains(server),
            "ready": members.ready.contains(server),
            "leads": Some(server) == members.leader,
        })
    };
    let all: Vec<_> = membership.members().map(member).collect();
    json!({"epoch": members.epoch.name, "members": all})
}
