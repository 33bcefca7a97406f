//! `leasehold members`: lists and changes the members of a running cluster.
//!
//! Every action defines a target membership. Servers join as learners and vote only once they have caught up, so no quorum
//! depends on them before then.

use std::thread::sleep;
use std::time::{Duration, Instant};

use clap::{Args, Subcommand};
use comfy_table::Table;
use comfy_table::presets::NOTHING;
use leasehold::client::{Client, ClientError, Destination, TIMEOUT};
use leasehold::exit::{Exit, Failure, print};
use leasehold::members::{Contact, Contacts, Members, name};
use leasehold::names::Address;
use leasehold::rng::Rng;
use leasehold::spec::{Refusal, SERVERS_MAX, ServerId, ServerSet};
use leasehold::wire::GROUP;
use serde_json::{Value, json};

use super::{Found, JSON_SCHEMA, Servers, kv, supply};

/// How often to check whether a server has caught up.
const LOOK_EVERY: Duration = Duration::from_millis(100);
/// The time within which a new leader hears from every live server.
const HEARD_WITHIN: Duration = Duration::from_secs(2);

/// How long a new server may take to catch up, by default.
const CATCH_UP_WITHIN: Duration = Duration::from_secs(60);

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
Then run `leasehold init` on the new server, and start it. If its address was wrong, correct it and rerun the command.

Exit codes: 0 done · 1 a step was rejected or superseded (the error lists those done before it), or a server has not caught up yet ·
2 no such server · 24 outcome unknown (no answer in time)";

#[derive(Args, Debug)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Arguments {
    #[command(flatten)]
    servers: Servers,
    /// Only this group (default: all groups)
    #[arg(long, global = true, value_name = "N")]
    group: Option<u16>,
    /// How long to wait for a new server to catch up, in milliseconds (default: 60000). If given, also for each answer, in
    /// place of 5000, if it is longer
    #[arg(long, value_name = "MS")]
    timeout_ms: Option<u64>,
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
    let ids = format!("a server's id is a number from 0 to {}", SERVERS_MAX - 1);
    match text.parse() {
        Ok(id) if id < SERVERS_MAX => Ok(ServerId(id)),
        Ok(SERVERS_MAX) => Err(format!("{ids}, and none is used twice. {}", supply::WAY_OUT)),
        _ => Err(ids),
    }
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
    let given = arguments.timeout_ms.map(Duration::from_millis);
    // A short wait for a new server must not leave the outcome of a change unknown.
    let (timeout, patience) = (given.unwrap_or(CATCH_UP_WITHIN), given.unwrap_or(TIMEOUT).max(TIMEOUT));
    let found = arguments.servers.find(timeout)?;
    let client = Client::connect(&found.destination).map_err(Failure::runtime)?.with_timeout(patience);
    let groups = groups(&client, &found.groups(arguments.group, timeout)?, &arguments.action)?;
    if arguments.dry_run {
        return dry_run(&client, &groups, &arguments.action, arguments.json);
    }
    let (until, mut done) = (Instant::now() + timeout, Vec::new());
    let changed = groups.iter().map(|&group| {
        let of = if groups.len() > 1 { format!(" in group {group}") } else { String::new() };
        change(&client.in_group(group), &arguments.action, &found, until, |step| done.push(step + &of))
    });
    let changed = changed.collect::<Result<Vec<_>, _>>().map_err(|failure| after(&done, failure))?;
    let (groups, gone): (Vec<_>, Vec<_>) = changed.into_iter().unzip();
    if let Some(Members { epoch, .. }) = groups.first() {
        let removed = epoch.removed.iter().map(|server| server.0).max();
        supply::of_server_ids(&epoch.membership, removed).inspect(|warning| eprintln!("{warning}"));
    }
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

/// A failure as it is true of the whole command, whose earlier steps are `done`.
fn after(done: &[String], failure: Failure) -> Failure {
    if done.is_empty() {
        return failure;
    }
    let message = failure.message.replace("othing was changed", "othing more was changed");
    Failure::new(failure.exit, format!("{}. Then: {message}", done.join("; ")))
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

/// Performs the remaining steps of the action in one group. Returns the new members and the removed servers. `note_done` is told
/// of each step that took effect.
fn change(
    client: &Client,
    action: &Action,
    found: &Found,
    until: Instant,
    mut note_done: impl FnMut(String),
) -> Result<(Members, ServerSet), Failure> {
    let failed = |error| kv::failure(&error);
    let (mut is_told, mut has_handed_over, mut gone) = (false, false, ServerSet::EMPTY);
    let mut begun = Instant::now();
    loop {
        let members = client.members().wait().map_err(failed)?;
        let membership = &members.epoch.membership;
        let Target { voters, learners, joining, leaving } = action.target(&members)?;
        let moved = corrected(&members, joining, leaving, found)?;
        if moved.is_empty() && (voters, learners) == (membership.voters, membership.learners) {
            if gone.is_empty() || members.may_removed_go() || Instant::now() >= until {
                return Ok((members, gone));
            }
            sleep(LOOK_EVERY);
            continue;
        }
        let all = membership.members().collect();
        let new = joining.without(all);
        gone = gone.union(leaving.intersection(all));
        let (voters, learners, contacts, step) = if !new.is_empty() {
            let known = client.in_group(GROUP).members().wait().map_err(failed)?;
            let contacts = contacts_of(new, &known, |new| contacts(&members, new, leaving, found))?;
            let step = format!("{} joined without a vote", name(new));
            (membership.voters, membership.learners.union(new), contacts, step)
        } else if !moved.is_empty() {
            let step =
                format!("{} got the address and keys in this file", name(moved.keys().copied().collect()));
            (membership.voters, membership.learners, moved, step)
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
            (
                voters,
                learners,
                Contacts::new(),
                format!("the members became {}", name(voters.union(learners))),
            )
        } else {
            await_ready(&members, joining, found, until, &mut is_told)?;
            continue;
        };
        let change = members.change(voters, learners, contacts, Rng::from_system().next_u64());
        match client.change_members(change).wait() {
            Err(ClientError::NotTheseMembers(Refusal::Missing(_))) if begun.elapsed() < HEARD_WITHIN => {
                sleep(LOOK_EVERY);
            }
            ended => ended.map(|()| note_done(step)).map_err(failed)?,
        }
    }
}

/// The contacts in the client's file of the silent learners among `joining` that joined with others, perhaps by a typing error.
fn corrected(
    members: &Members,
    joining: ServerSet,
    leaving: ServerSet,
    found: &Found,
) -> Result<Contacts, Failure> {
    let stored = leasehold::members::contacts(&members.epoch);
    let silent = joining.intersection(members.epoch.membership.learners).without(members.ready);
    let is_in_file =
        |server: &ServerId| found.is_in_order && usize::from(server.0) < found.destination.servers.len();
    let silent = silent.iter().filter(|server| stored.contains_key(server)).filter(is_in_file).collect();
    let mut wanted = contacts(members, silent, leaving.union(silent), found)?;
    // A client's file may list an old key beside the new one, or only one of the two.
    wanted.retain(|server, Contact { address, keys }| {
        let stored = &stored[server];
        *address != stored.address || !(keys.is_empty() || keys.iter().any(|key| stored.keys.contains(key)))
    });
    Ok(wanted)
}

/// Gives servers that join some time to catch up.
fn await_ready(
    members: &Members,
    joining: ServerSet,
    found: &Found,
    until: Instant,
    is_told: &mut bool,
) -> Result<(), Failure> {
    let lagging = name(joining.without(members.ready));
    if Instant::now() >= until {
        let addresses: String =
            joining.without(members.ready).iter().map(|it| whereabouts(members, it, found)).collect();
        return Err(Failure::runtime(format!(
            "{lagging} has not caught up yet, and cannot vote until it has. {addresses}Is it running there? Check its log. \
             The cluster sends it what it lacks; rerun this command to continue, if need be with the address corrected"
        )));
    }
    if !std::mem::replace(is_told, true) {
        eprintln!("{lagging} is joining, and will vote once it has caught up");
    }
    sleep(LOOK_EVERY);
    Ok(())
}

/// A sentence on where the leader looks for a server, and where the client's file has it if that is elsewhere.
fn whereabouts(members: &Members, server: ServerId, found: &Found) -> String {
    let Some(&used) = members.addresses.get(&server) else {
        return format!("The leader cannot resolve the name of server {server}. ");
    };
    let in_file = found.destination.servers.get(usize::from(server.0)).filter(|_| found.is_in_order);
    match in_file.and_then(Address::ip).filter(|&address| address != used) {
        Some(in_file) => format!(
            "The leader looks for server {server} at {used}, and this file has {in_file}: correct `servers` in each file that \
             is wrong, and restart its server. "
        ),
        None => format!("The leader looks for server {server} at {used}. "),
    }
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_after_a_step_that_took_effect_does_not_say_that_nothing_was_changed() {
        let said = |done: &[String]| after(done, kv::failure(&ClientError::NoAnswer(TIMEOUT))).message;
        assert!(said(&[]).contains("nothing was changed"));
        let said = said(&["server 3 joined without a vote".into()]);
        assert!(said.starts_with("server 3 joined") && said.contains("nothing more was changed"), "{said}");
    }
}
