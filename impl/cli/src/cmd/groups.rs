//! `leasehold groups`: lists, adds and removes groups, and rebalances keys online. [`admin`] has the logic.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{IsTerminal, stderr};
use std::time::Duration;

use clap::{Args, Subcommand};
use comfy_table::Table;
use comfy_table::presets::NOTHING;
use leasehold_engine::support::error::{Error, ErrorKind};
use leasehold_engine::wire::members::Members;
use leasehold_node::exit::{Exit, Failure, print};
use leasehold_store::admin::{self, Command, Event, Options, Outcome, Step};
use leasehold_store::client;
use leasehold_store::client::{Client, StoreClient};
use leasehold_store::kv::Reply;
use leasehold_store::kv::control::{Inquiry, Report};
use leasehold_store::pending::wait;
use serde_json::json;
use spec::shard::{DIRECTORY, GroupId};
use spec::{ServerId, ServerSet};

use super::{JSON_SCHEMA, Servers, members, plan, supply};

const EXAMPLES: &str = "\
Examples:
  leasehold groups --config 0.toml list
  leasehold groups --config 0.toml add                 add an empty group on the servers of group 0
  leasehold groups --config 0.toml add --at 3,4,5      add a group on these servers only
  leasehold groups --config 0.toml spread              spread the partitions evenly over all groups
  leasehold groups --config 0.toml spread --over 0,1   move all partitions to these two groups
  leasehold groups --config 0.toml remove 2            move its keys to other groups, and stop it

Group 0 records where the other groups are. Every server belongs to it, at least as a learner (`leasehold members`).

Keys are hashed into about 4,000 partitions, each owned by one group. While a partition moves, requests for its keys
wait (the target is 100 ms). After Ctrl-C the remaining partitions stay in place; run the command again to resume.

Every change needs a key with the role `operator`, and is checked as a whole before its first step.

Exit codes: 0 done · 1 refused · 2 there is no such group or server · 24 no answer in time. The error lists the steps that
were done";

#[derive(Args, Debug)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Arguments {
    #[command(flatten)]
    servers: Servers,
    /// How long to wait for an answer, in milliseconds
    #[arg(long, default_value_t = 5000, value_name = "MS")]
    timeout_ms: u64,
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
    /// List each group's servers, leader, and partition and key counts
    List,
    /// Add an empty group; `spread` moves keys to it
    Add {
        /// The group's servers, which must all be up (default: those of group 0)
        #[arg(long, value_name = "SERVER,…", value_delimiter = ',', value_parser = members::id)]
        at: Vec<ServerId>,
    },
    /// Spread the partitions evenly over the groups
    Spread {
        /// Move all partitions to these groups (default: all groups)
        #[arg(long, value_name = "GROUP,…", value_delimiter = ',')]
        over: Vec<GroupId>,
    },
    /// Move a group's partitions to the other non-empty groups, and remove it permanently. An empty one needs no majority
    Remove {
        /// The group; its number is never reused
        group: GroupId,
    },
}

pub(crate) fn run(arguments: Arguments) -> Result<Exit, Failure> {
    let (timeout, options) = (Duration::from_millis(arguments.timeout_ms), plan::options(&arguments.servers));
    let found = arguments.servers.find(timeout)?;
    let client = Client::connect(&found.destination)?.with_timeout(timeout);
    let command = match &arguments.action {
        Action::List => return list(&client, arguments.json),
        Action::Add { at } => Command::AddGroup((!at.is_empty()).then(|| at.iter().copied().collect())),
        Action::Spread { over } => Command::Spread(over.iter().copied().collect()),
        Action::Remove { group } => Command::RemoveGroup(*group),
    };
    if arguments.dry_run {
        return dry_run(&plan::check(&client, &command, &options)?.steps, arguments.json);
    }
    let Outcome { done, added, moved, longest, .. } =
        plan::carry_out(&client, &command, &options, counter())?;
    let mut object = json!({"schema": JSON_SCHEMA, "command": "groups", "steps": plan::steps_json(&done)});
    let text = if let Some(group) = added {
        object["added"] = group.into();
        format!("group {group} exists, but has no keys yet: `leasehold groups spread` gives it its share")
    } else if let Action::Remove { group } = arguments.action {
        (object["removed"], object["moved"]) = (group.into(), moved.into());
        format!("group {group} is removed; {moved} partitions moved")
    } else {
        let longest = u64::try_from(longest.as_millis()).unwrap_or(u64::MAX);
        (object["moved"], object["longest_ms"]) = (moved.into(), longest.into());
        match moved {
            0 => "every group has its share already".into(),
            _ => format!("{moved} partitions moved; none was unavailable for more than {longest} ms"),
        }
    };
    if arguments.json {
        print(&object).map_err(super::unreported)?;
    } else {
        eprintln!("{text}");
    }
    added.and_then(|group| supply::of_group_numbers(group + 1)).inspect(|warning| eprintln!("{warning}"));
    Ok(Exit::Done)
}

/// Shows on a terminal how many partitions have moved. The next message overwrites that.
fn counter() -> impl FnMut(Event) {
    let mut moved = 0;
    move |event| {
        if let Event::Done(Step::Move { partitions, .. }) = event
            && stderr().is_terminal()
        {
            moved += partitions;
            eprint!("{moved} partitions moved\r");
        }
    }
}

fn dry_run(steps: &[Step], json: bool) -> Result<Exit, Failure> {
    if json {
        let steps = plan::steps_json(steps);
        print(&json!({"schema": JSON_SCHEMA, "command": "groups", "dry_run": true, "steps": steps}))?;
    } else {
        plan::print_steps(steps);
        eprintln!("{}Nothing was changed", if steps.is_empty() { "There is nothing to do. " } else { "" });
    }
    Ok(Exit::Done)
}

/// Adds a group, for the demo.
pub(super) fn add(store: &StoreClient, voters: Option<ServerSet>) -> Result<GroupId, Failure> {
    let outcome =
        plan::carry_out(&store.of_key(&[]), &Command::AddGroup(voters), &Options::default(), |_| ())?;
    outcome.added.ok_or_else(|| Failure::runtime("no group was added"))
}

/// Spreads the partitions, for the demo. Returns how many moved, and the longest time that one was unavailable.
pub(super) fn divide(store: &StoreClient, over: BTreeSet<GroupId>) -> Result<(usize, Duration), Failure> {
    let outcome = plan::carry_out(&store.of_key(&[]), &Command::Spread(over), &Options::default(), |_| ())?;
    Ok((outcome.moved, outcome.longest))
}

/// A group in the list. One that does not answer has only its number and partitions.
#[derive(Default)]
struct Row {
    group: GroupId,
    servers: Vec<u8>,
    leader: Option<u8>,
    partitions: usize,
    keys: Option<u64>,
}

/// Prints every group, and fails if one does not answer.
fn list(client: &Client, json: bool) -> Result<Exit, Failure> {
    let (store, mut partitions) = (client.store(), BTreeMap::<GroupId, usize>::new());
    for owner in store.partitions().wait().map_err(|error| plan::unread(DIRECTORY, error))? {
        *partitions.entry(owner).or_default() += 1;
    }
    let groups = store.shards().map(|(group, _)| group).collect();
    let (mut rows, mut failure) = (Vec::new(), None);
    for (group, members) in wait(admin::members_of(client, &groups)) {
        let mut row =
            Row { group, partitions: partitions.get(&group).copied().unwrap_or(0), ..Row::default() };
        let counted = members.and_then(|Members { epoch, leader, .. }| {
            row.servers = epoch.membership.members().map(|server| server.0).collect();
            row.leader = leader.map(|leader| leader.0);
            count_keys(&client.in_group(group))
        });
        match counted {
            Ok(keys) => row.keys = Some(keys),
            Err(error) if error.kind() == ErrorKind::Removed => continue,
            Err(error) => failure = failure.or(Some(plan::unread(group, error))),
        }
        rows.push(row);
    }
    if json {
        let groups = rows.iter().map(|Row { group, servers, leader, partitions, keys }| {
            json!({"group": group, "servers": servers, "leader": leader, "partitions": partitions, "keys": keys})
        });
        let groups: Vec<_> = groups.collect();
        print(&json!({"schema": JSON_SCHEMA, "command": "groups", "groups": groups}))?;
    } else {
        print(&table(&rows))?;
    }
    failure.map_or(Ok(Exit::Done), Err)
}

fn count_keys(client: &Client) -> Result<u64, Error> {
    let reply = Reply::decode(&client.read(Inquiry::Report.encode()).wait()?);
    Ok(reply.ok().as_ref().and_then(Report::of).ok_or_else(client::unexpected)?.keys)
}

fn table(rows: &[Row]) -> String {
    let mut table = Table::new();
    table.load_style(NOTHING).set_header(["GROUP", "SERVERS", "LEADER", "PARTITIONS", "KEYS"]);
    for Row { group, servers, leader, partitions, keys } in rows {
        let servers: Vec<_> = servers.iter().map(u8::to_string).collect();
        let servers = if servers.is_empty() { "no answer".into() } else { servers.join(",") };
        let [leader, keys] =
            [leader.map(u64::from), *keys].map(|count| count.map_or("-".into(), |count| count.to_string()));
        table.add_row([group.to_string(), servers, leader, partitions.to_string(), keys]);
    }
    table.trim_fmt()
}
