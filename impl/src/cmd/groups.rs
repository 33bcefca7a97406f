//! `leasehold groups`: lists, adds and removes groups, and rebalances keys online.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{IsTerminal, stderr};
use std::time::{Duration, Instant};

use clap::{Args, Subcommand};
use comfy_table::Table;
use comfy_table::presets::NOTHING;
use leasehold::client::{Client, StoreClient};
use leasehold::exit::{Exit, Failure, print};
use leasehold::kv::{GROUPS_MAX, Question, Reply};
use leasehold::members::name;
use leasehold::spec::shard::{DIRECTORY, GroupId, Move, Partition};
use leasehold::spec::{ServerId, ServerSet};
use serde_json::json;

use super::{JSON_SCHEMA, Servers, check_group, kv, members, supply};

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

Exit codes: 0 done · 2 there is no such group · 24 no answer in time";

/// Target time for moving one batch of partitions, whose keys are blocked meanwhile.
const MOVE_TIME: Duration = Duration::from_millis(100);
/// Initial batch size, in partitions.
const TOGETHER: usize = 16;

#[derive(Args, Debug)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Arguments {
    #[command(flatten)]
    servers: Servers,
    /// How long to wait for an answer, in milliseconds
    #[arg(long, default_value_t = 5000, value_name = "MS")]
    timeout_ms: u64,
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
        /// The group's servers (default: those of group 0)
        #[arg(long, value_name = "SERVER,…", value_delimiter = ',', value_parser = members::id)]
        at: Vec<ServerId>,
    },
    /// Spread the partitions evenly over the groups
    Spread {
        /// Move all partitions to these groups (default: all groups)
        #[arg(long, value_name = "GROUP,…", value_delimiter = ',')]
        over: Vec<GroupId>,
    },
    /// Move a group's partitions to the other non-empty groups, and remove it permanently
    Remove {
        /// The group; its number is never reused
        group: GroupId,
    },
}

pub(crate) fn run(arguments: Arguments) -> Result<Exit, Failure> {
    let timeout = Duration::from_millis(arguments.timeout_ms);
    let found = arguments.servers.find(timeout)?;
    let client = Client::connect(&found.destination).map_err(Failure::runtime)?.with_timeout(timeout);
    match arguments.action {
        Action::List => list(&client.store(), arguments.json),
        Action::Add { at } => {
            let group = add(&client.store(), voters(&client, &at)?)?;
            if arguments.json {
                print(&json!({"schema": JSON_SCHEMA, "command": "groups", "added": group}))?;
            } else {
                eprintln!(
                    "group {group} exists, but has no keys yet: `leasehold groups spread` gives it its share"
                );
            }
            supply::of_group_numbers(group + 1).inspect(|warning| eprintln!("{warning}"));
            Ok(Exit::Done)
        }
        Action::Spread { over } => {
            let all = found.groups(None, timeout)?;
            over.iter().try_for_each(|&group| check_group(group, &all))?;
            spread(
                &client.store(),
                &BTreeSet::from_iter(if over.is_empty() { all } else { over }),
                arguments.json,
            )
        }
        Action::Remove { group } => {
            found.groups(Some(group), timeout)?;
            remove(&client.store(), group, arguments.json)
        }
    }
}

/// The servers that were named for a new group, if any were.
fn voters(client: &Client, at: &[ServerId]) -> Result<Option<ServerSet>, Failure> {
    let failed = |error| kv::failure(&error);
    let voters: Option<ServerSet> = (!at.is_empty()).then(|| at.iter().copied().collect());
    if let Some(voters) = voters {
        let all = client.members().wait().map_err(failed)?.epoch.membership.members().collect();
        let unknown = voters.without(all);
        if !unknown.is_empty() {
            return Err(Failure::usage(format!(
                "{} is not a member of the first group, as every server must be: the members are {}. `leasehold members \
                 add` lets it join. Nothing was changed",
                name(unknown),
                name(all)
            )));
        }
    }
    Ok(voters)
}

pub(super) fn add(store: &StoreClient, voters: Option<ServerSet>) -> Result<GroupId, Failure> {
    store.add_group(voters).wait().map_err(|error| kv::failure(&error))?.ok_or_else(|| {
        Failure::runtime(format!(
            "a cluster can have at most {GROUPS_MAX} groups, including removed ones, whose numbers are not used again. Nothing was changed. {}", supply::WAY_OUT
        ))
    })
}

fn remove(store: &StoreClient, group: GroupId, json: bool) -> Result<Exit, Failure> {
    if group == DIRECTORY {
        let message =
            "group 0 knows where every key is, and cannot be removed. `spread --over` takes its keys away";
        return Err(Failure::usage(message));
    }
    let (failed, mut moved) = (|error| kv::failure(&error), 0);
    while !store.remove_group(group).wait().map_err(failed)? {
        let mut heirs = BTreeSet::from_iter(store.partitions().wait().map_err(failed)?);
        heirs.remove(&group);
        if heirs.is_empty() {
            heirs.extend(store.shards().map(|(other, _)| other).filter(|&other| other != group));
        }
        moved += divide_with_progress(store, &heirs)?.0;
    }
    if json {
        print(&json!({"schema": JSON_SCHEMA, "command": "groups", "removed": group, "moved": moved}))?;
    } else {
        eprintln!("group {group} is removed; {moved} partitions moved");
    }
    Ok(Exit::Done)
}

fn list(store: &StoreClient, json: bool) -> Result<Exit, Failure> {
    let mut partitions = BTreeMap::<GroupId, usize>::new();
    for owner in store.partitions().wait().map_err(|error| kv::failure(&error))? {
        *partitions.entry(owner).or_default() += 1;
    }
    let mut groups = Vec::new();
    for (group, client) in store.shards() {
        let members = client.members().wait().map_err(|error| kv::failure(&error))?;
        let servers: Vec<_> = members.epoch.membership.members().map(|server| server.0).collect();
        let leader = members.leader.map(|leader| leader.0);
        let count = Question::Scan { prefix: Vec::new(), after: None, max: 0, values: false };
        let (_, Reply::Scanned { total: keys, .. }) = kv::export::ask(&client, &count)? else {
            return Err(Failure::runtime("the servers run another state machine, or an older release"));
        };
        groups.push((group, servers, leader, partitions.get(&group).copied().unwrap_or(0), keys));
    }
    if json {
        let groups = groups.iter().map(|(group, servers, leader, partitions, keys)| {
            json!({"group": group, "servers": servers, "leader": leader, "partitions": partitions, "keys": keys})
        });
        let groups: Vec<_> = groups.collect();
        print(&json!({"schema": JSON_SCHEMA, "command": "groups", "groups": groups}))?;
        return Ok(Exit::Done);
    }
    let mut table = Table::new();
    table.load_style(NOTHING).set_header(["GROUP", "SERVERS", "LEADER", "PARTITIONS", "KEYS"]);
    for (group, servers, leader, partitions, keys) in groups {
        let leader = leader.map_or("-".into(), |leader| leader.to_string());
        let servers: Vec<_> = servers.iter().map(u8::to_string).collect();
        let numbers = [partitions.to_string(), keys.to_string()];
        table.add_row([group.to_string(), servers.join(","), leader].into_iter().chain(numbers));
    }
    print(&table.trim_fmt())?;
    Ok(Exit::Done)
}

fn divide_with_progress(store: &StoreClient, over: &BTreeSet<GroupId>) -> Result<(usize, Duration), Failure> {
    let (moved, longest) = divide(store, over, |moved| {
        if stderr().is_terminal() {
            eprint!("\r{moved} partitions moved");
        }
    })?;
    if stderr().is_terminal() && moved > 0 {
        eprintln!();
    }
    Ok((moved, longest))
}

fn spread(store: &StoreClient, over: &BTreeSet<GroupId>, json: bool) -> Result<Exit, Failure> {
    let (moved, longest) = divide_with_progress(store, over)?;
    let longest = u64::try_from(longest.as_millis()).unwrap_or(u64::MAX);
    if json {
        let object =
            json!({"schema": JSON_SCHEMA, "command": "groups", "moved": moved, "longest_ms": longest});
        print(&object)?;
    } else if moved > 0 {
        eprintln!("{moved} partitions moved; none was unavailable for more than {longest} ms");
    } else {
        eprintln!("every group has its share already");
    }
    Ok(Exit::Done)
}

/// Moves partitions until they are spread evenly over the groups in `over` and no other group has any. Returns how many moved,
/// and the longest time that one was unavailable.
pub(super) fn divide(
    store: &StoreClient,
    over: &BTreeSet<GroupId>,
    mut progress: impl FnMut(usize),
) -> Result<(usize, Duration), Failure> {
    let (mut together, mut moved, mut longest) = (TOGETHER, 0, Duration::ZERO);
    loop {
        let owners = store.partitions().wait().map_err(|error| kv::failure(&error))?;
        let open: BTreeSet<_> = over.iter().copied().filter(|&group| !store.is_closed(group)).collect();
        if open.is_empty() {
            let message =
                "these groups are being removed and accept no keys: finish with `leasehold groups remove`";
            return Err(Failure::usage(message));
        }
        let Some((way, mut partitions)) = next_move(&owners, &open) else { return Ok((moved, longest)) };
        partitions.truncate(together);
        let (count, begun) = (partitions.len(), Instant::now());
        if !store.move_partitions(partitions, way).wait().map_err(|error| kv::failure(&error))? {
            together = (together / 2).max(1); // A conflict: a smaller batch may succeed.
            continue;
        }
        let took = begun.elapsed();
        (moved, longest) = (moved + count, longest.max(took));
        together = if took > MOVE_TIME { (together / 2).max(1) } else { together * 2 };
        progress(moved);
    }
}

/// The next move and its partitions; none if all partitions are already spread evenly over the groups in `over`.
fn next_move(owners: &[GroupId], over: &BTreeSet<GroupId>) -> Option<(Move, Vec<Partition>)> {
    let mut of_group: BTreeMap<GroupId, Vec<Partition>> =
        over.iter().map(|&group| (group, Vec::new())).collect();
    for (partition, &owner) in (0..).zip(owners) {
        of_group.entry(owner).or_default().push(partition);
    }
    let (share, rest) = (owners.len() / over.len(), owners.len() % over.len());
    // The remainder stays with the largest groups.
    let mut by_size: Vec<_> = over.iter().collect();
    by_size.sort_by_key(|group| std::cmp::Reverse(of_group[group].len()));
    let shares: BTreeMap<_, _> = by_size
        .into_iter()
        .enumerate()
        .map(|(place, group)| (*group, share + usize::from(place < rest)))
        .collect();
    let share = |group: &GroupId| shares.get(group).copied().unwrap_or(0);
    let (from, partitions) = of_group.iter().find(|(group, partitions)| partitions.len() > share(group))?;
    let (to, least) = of_group.iter().find(|(group, partitions)| partitions.len() < share(group))?;
    let count = (partitions.len() - share(from)).min(share(to) - least.len());
    Some((Move { from: *from, to: *to }, partitions[..count].to_vec()))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Moves partitions until balanced. Returns the count per group and the number moved.
    fn settle(mut owners: Vec<GroupId>, over: &[GroupId]) -> (BTreeMap<GroupId, usize>, usize) {
        let over = over.iter().copied().collect();
        let mut moved = 0;
        while let Some((way, partitions)) = next_move(&owners, &over) {
            for partition in partitions {
                assert_eq!(owners[usize::from(partition)], way.from);
                owners[usize::from(partition)] = way.to;
                moved += 1;
            }
            assert!(moved <= owners.len(), "it comes to an end");
        }
        let mut counts = BTreeMap::new();
        owners.iter().for_each(|owner| *counts.entry(*owner).or_default() += 1);
        (counts, moved)
    }

    #[test]
    fn every_group_gets_its_share_and_nothing_moves_that_need_not() {
        let thirds = |partitions: u16| (0..partitions).map(|partition| partition % 3).collect::<Vec<_>>();
        assert_eq!(settle(thirds(99), &[0, 1, 2]), ([(0, 33), (1, 33), (2, 33)].into(), 0));
        assert_eq!(settle(thirds(99), &[0, 1]), ([(0, 50), (1, 49)].into(), 33));
        assert_eq!(settle(thirds(99), &[2]), ([(2, 99)].into(), 66));
        assert_eq!(settle(vec![0; 100], &[0, 1, 2, 3]), ([(0, 25), (1, 25), (2, 25), (3, 25)].into(), 75));
        let (counts, moved) = settle(vec![0; 101], &[0, 1, 2, 3]);
        assert!(counts.values().all(|count| (25..=26).contains(count)), "{counts:?}");
        assert_eq!(moved, 75);
    }
}
