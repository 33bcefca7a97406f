//! `leasehold members`: lists and changes the members of a running cluster. [`admin`] has the logic.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use clap::{Args, Subcommand};
use comfy_table::Table;
use comfy_table::presets::NOTHING;
use indicatif::{ProgressBar, ProgressStyle};
use leasehold_engine::support::error::ErrorKind;
use leasehold_engine::wire::members::{Contact, Contacts, Members, name};
use leasehold_node::exit::{Exit, Failure, print};
use leasehold_store::admin::{self, Command, Event, Outcome, Plan};
use leasehold_store::client::{Client, Destination, TIMEOUT};
use leasehold_store::pending::wait;
use serde_json::{Value, json};
use spec::shard::{DIRECTORY, GroupId};
use spec::{Membership, SERVERS_MAX, ServerId, ServerSet};

use super::{Found, JSON_SCHEMA, Servers, check_group, plan, supply};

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

All groups are checked before the first step. An interrupted command is finished by running it again. Switch a server
off only when the command says that you may.

Exit codes: 0 done · 1 refused, or a server has not caught up yet · 2 these members cannot be meant · 24 no answer in time.
The error lists the steps that were done";

#[derive(Args, Debug)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Arguments {
    #[command(flatten)]
    servers: Servers,
    /// Only this group (default: all groups)
    #[arg(long, global = true, value_name = "N")]
    group: Option<u16>,
    /// How long to wait for a new server that gets no closer to catching up, in milliseconds (default: 60000). If given, also for each answer, in
    /// place of 5000, if it is longer
    #[arg(long, value_name = "MS")]
    timeout_ms: Option<u64>,
    /// From now on, an update must be on so many disks (default: a majority stays a majority, and another quorum keeps its size)
    #[arg(long, global = true, value_name = "N", value_parser = clap::value_parser!(u8).range(1..=i64::from(SERVERS_MAX)))]
    phase2_quorum: Option<u8>,
    /// Check the command and print its steps, without changing anything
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
    /// Replace a server with a new one, which gets its role in each of its groups
    Replace {
        /// The server to remove
        #[arg(value_parser = id)]
        old: ServerId,
        /// The new server
        #[arg(value_parser = id)]
        new: ServerId,
    },
    /// Set the complete list of members. Learners stay learners, unless they take the places of as many voters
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

impl Action {
    /// None if it changes nothing.
    fn command(&self) -> Option<Command> {
        Some(match *self {
            Self::List => return None,
            Self::Add { learner: true, server } => Command::AddLearner(server),
            Self::Add { learner: false, server } => Command::AddVoter(server),
            Self::Remove { server } => Command::Remove(server),
            Self::Replace { old, new } => Command::Replace { old, new },
            Self::Set { ref servers } => Command::Set(servers.iter().copied().collect()),
        })
    }
}

pub(crate) fn run(arguments: Arguments) -> Result<Exit, Failure> {
    let mut options = plan::options(&arguments.servers);
    let given = arguments.timeout_ms.map(Duration::from_millis);
    // A short wait for a new server must not leave the outcome of a change unknown.
    let timeout = given.unwrap_or(TIMEOUT).max(TIMEOUT);
    let found = arguments.servers.find(timeout)?;
    let client = Client::connect(&found.destination)?.with_timeout(timeout);
    let command = arguments.action.command();
    let groups = groups(&client, &found).map_err(|Failure { exit, message }| {
        let claim = if message.ends_with('?') { " Nothing was changed" } else { ". Nothing was changed" };
        Failure::new(exit, if command.is_some() { message + claim } else { message })
    })?;
    let Some(command) = command else {
        arguments.group.map(|group| check_group(group, &Vec::from_iter(groups.clone()))).transpose()?;
        return list(&client, &arguments.group.map_or(groups, |group| [group].into()), arguments.json);
    };
    options.patience = given.unwrap_or(options.patience);
    let all_groups = groups.len();
    (options.group, options.groups) = (arguments.group, Some(groups));
    (options.contacts, options.phase2_quorum) = (contacts(&found), arguments.phase2_quorum);
    if arguments.dry_run {
        return dry_run(&plan::check(&client, &command, &options)?, all_groups, arguments.json);
    }
    let mut bar = None;
    let Outcome { done, members, may_switch_off, .. } =
        plan::carry_out(&client, &command, &options, move |event| tell(event, &mut bar))?;
    warn_of_ids(&members);
    if let Some(first) = members.get(&DIRECTORY).filter(|_| !may_switch_off.is_empty()) {
        warn_of_silent(first);
    }
    if arguments.json {
        let groups: Vec<_> = members.iter().map(|(&group, members)| object(group, members)).collect();
        print(&json!({
            "schema": JSON_SCHEMA, "command": "members", "groups": groups,
            "steps": plan::steps_json(&done), "may_switch_off": ids(may_switch_off),
        }))
        .map_err(super::unreported)?;
        return Ok(Exit::Done);
    }
    let memberships = members.into_iter().map(|(group, members)| (group, members.epoch.membership)).collect();
    for (of, membership) in distinct(&memberships, all_groups) {
        eprintln!("the members{of} are {} now{}", name(membership.members().collect()), learners(membership));
    }
    if !may_switch_off.is_empty() {
        eprintln!("{} may be switched off", name(may_switch_off));
    }
    Ok(Exit::Done)
}

/// The groups: from the store's directory, or else, for another state machine, from the leader.
fn groups(client: &Client, found: &Found) -> Result<BTreeSet<GroupId>, Failure> {
    match wait(admin::groups(client)) {
        Ok(groups) => Ok(groups),
        Err(error) if error.kind() == ErrorKind::Incompatible => {
            Ok(found.groups(None, client.timeout())?.into_iter().collect())
        }
        Err(error) => Err(plan::unread(DIRECTORY, error)),
    }
}

/// The servers in the client's file. A list on the command line does not say which is which.
fn contacts(found: &Found) -> Contacts {
    let Destination { servers, credentials, .. } = &found.destination;
    let contact = |(id, address): (u8, &_)| {
        let keys = credentials.as_ref().and_then(|it| it.servers.get(usize::from(id)));
        let keys = keys.map_or_else(Vec::new, |(_, keys)| keys.clone());
        (ServerId(id), Contact { address: Clone::clone(address), keys })
    };
    (0..SERVERS_MAX).zip(servers).filter(|_| found.is_in_order).map(contact).collect()
}

/// The bar is drawn only on a terminal, and goes when it is dropped.
fn tell(event: Event, bar: &mut Option<ProgressBar>) {
    bar.take_if(|_| !matches!(event, Event::Transferring(_)));
    match event {
        Event::Done(step) => eprintln!("{}", step.in_the_past()),
        Event::CatchingUp { group, servers } => {
            eprintln!("waiting for {} to catch up in group {group}", name(servers));
        }
        Event::Transferring(transfer) => {
            let style = ProgressStyle::with_template("{bar:24} {msg}").expect("it is a template");
            let bar = bar.get_or_insert_with(|| ProgressBar::new(transfer.total_bytes).with_style(style));
            bar.set_message(format!("{transfer:#}"));
            bar.set_length(transfer.total_bytes);
            bar.set_position(transfer.bytes);
        }
        _ => {}
    }
}

fn warn_of_ids(groups: &BTreeMap<GroupId, Members>) {
    if let Some(Members { epoch, .. }) = groups.values().next() {
        let removed = epoch.removed.iter().map(|server| server.0).max();
        supply::of_server_ids(&epoch.membership, removed).inspect(|warning| eprintln!("{warning}"));
    }
}

/// A member learns of new servers only from those that it knows, and these may be about to go.
fn warn_of_silent(Members { epoch, ready, .. }: &Members) {
    for server in epoch.membership.members().filter(|&server| !ready.contains(server)) {
        eprintln!(
            "warning: server {server} is silent or lags. It learns of new members only from servers that it knows and that are up. \
             Unless it catches up now, list all servers in its configuration and restart it"
        );
    }
}

/// Each membership with the words that name its group; or just one, without any, if all of the cluster's groups have the same.
fn distinct(groups: &BTreeMap<GroupId, Membership>, all_groups: usize) -> Vec<(String, &Membership)> {
    let roles = |membership: &Membership| (membership.voters, membership.learners, may_fail(membership));
    match groups.get(&DIRECTORY) {
        Some(first)
            if groups.len() >= all_groups && groups.values().all(|other| roles(other) == roles(first)) =>
        {
            vec![(String::new(), first)]
        }
        _ => groups.iter().map(|(group, membership)| (format!(" of group {group}"), membership)).collect(),
    }
}

fn learners(membership: &Membership) -> String {
    let learners = membership.learners;
    if learners.is_empty() { String::new() } else { format!(" ({} without a vote)", name(learners)) }
}

fn may_fail(membership: &Membership) -> u8 {
    membership.voters.len() - membership.phase1_quorum.max(membership.phase2_quorum)
}

fn ids(servers: ServerSet) -> Vec<ServerId> {
    servers.iter().collect()
}

/// Prints the steps, the members that each group would have, and how many failures they would tolerate.
fn dry_run(Plan { steps, memberships, .. }: &Plan, all_groups: usize, json: bool) -> Result<Exit, Failure> {
    if json {
        let groups = memberships.iter().map(|(group, it)| {
            json!({"group": group, "voters": ids(it.voters), "learners": ids(it.learners), "may_fail": may_fail(it)})
        });
        let (groups, steps): (Vec<_>, _) = (groups.collect(), plan::steps_json(steps));
        print(&json!({"schema": JSON_SCHEMA, "command": "members", "dry_run": groups, "steps": steps}))?;
        return Ok(Exit::Done);
    }
    plan::print_steps(steps);
    for (of, membership) in distinct(memberships, all_groups) {
        let (all, learners) = (name(membership.members().collect()), learners(membership));
        eprintln!(
            "the members{of} would be {all}{learners}, and {} of the voters may fail",
            may_fail(membership)
        );
    }
    eprintln!("Nothing was changed");
    Ok(Exit::Done)
}

/// Prints the members of the groups that answer, and fails if one does not.
fn list(client: &Client, groups: &BTreeSet<GroupId>, json: bool) -> Result<Exit, Failure> {
    let (mut answered, mut failure) = (BTreeMap::new(), None);
    for (group, members) in wait(admin::members_of(client, groups)) {
        match members {
            Ok(members) => _ = answered.insert(group, members),
            Err(error) => failure = failure.or(Some(plan::unread(group, error))),
        }
    }
    warn_of_ids(&answered);
    if json {
        let groups: Vec<_> = answered.iter().map(|(&group, members)| object(group, members)).collect();
        print(&json!({"schema": JSON_SCHEMA, "command": "members", "groups": groups}))?;
    } else if !answered.is_empty() {
        print(&table(&answered))?;
    }
    failure.map_or(Ok(Exit::Done), Err)
}

fn state(members: &Members, server: ServerId) -> &'static str {
    match () {
        () if Some(server) == members.leader => "leads",
        () if members.ready.contains(server) => "up to date",
        () => "silent, or lags",
    }
}

/// One row for each member of each group. The group comes last, and only if there are several.
fn table(groups: &BTreeMap<GroupId, Members>) -> String {
    let columns = if groups.len() > 1 { 5 } else { 4 };
    let mut table = Table::new();
    table.load_style(NOTHING);
    table.set_header(&["SERVER", "ADDRESS", "VOTES", "STATE", "GROUP"][..columns]);
    for (group, members) in groups {
        for server in members.epoch.membership.members() {
            let address = members.addresses.get(&server).map_or("-".into(), ToString::to_string);
            let votes = if members.epoch.membership.voters.contains(server) { "yes" } else { "no" };
            let row =
                [server.to_string(), address, votes.into(), state(members, server).into(), group.to_string()];
            table.add_row(&row[..columns]);
        }
    }
    table.trim_fmt()
}

fn object(group: GroupId, members: &Members) -> Value {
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
    json!({
        "group": group, "epoch": members.epoch.name, "members": all,
        "phase1_quorum": membership.phase1_quorum, "phase2_quorum": membership.phase2_quorum,
    })
}
