//! `leasehold kv`: the key-value store's client.

mod backup;
mod encoding;
mod export;
mod import;
mod list;
mod output;
mod single;
mod text;
mod watch;

use std::ffi::OsString;
use std::os::unix::ffi::OsStringExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::{Args, Subcommand};
use leasehold_engine::support::error::Error;
use leasehold_engine::wire::names::Address;
use leasehold_node::exit::{Exit, Failure};
use leasehold_store::client::Client;
use leasehold_store::client::feed::Start;
use leasehold_store::kv::{Action, Condition, Lifetime, Reply, Step, Store};
use spec::Slot;

use super::Servers;
use list::Format;

const EXAMPLES: &str = "\
Examples:
  leasehold kv --servers 127.0.0.1:7000,127.0.0.1:7001 put colour blue
  LEASEHOLD_SERVERS=127.0.0.1:7000 leasehold kv get colour
  leasehold kv --config 0.toml cas colour blue green
  leasehold kv --config 0.toml put --if-absent --ttl 30 lock ann      take a lock for 30 seconds
  leasehold kv --config 0.toml put --if-equal ann --ttl 30 lock ann   renew it for 30 seconds
  leasehold kv --config 0.toml delete --if-equal ann lock             release it
  leasehold kv --config 0.toml list --prefix user/
  leasehold kv --config 0.toml export --to backup.jsonl
  leasehold kv --config 1.toml import backup.jsonl
  leasehold kv --config 0.toml watch --prefix user/

Keys and values may be any bytes. `list`, and any command on a terminal, escapes what is not plain text; JSON has
bytes that are not UTF-8 in hexadecimal, under key_hex and value_hex.
--json also prints a key's revision, which increases with each change.

Exit codes: 0 done · 1 no such key, or the condition failed: nothing was changed · 24 outcome unknown (no answer in time)";

const WATCH_FIELDS: &str = "\
The field `change` says what happened to `key`:
  put, cas, put_if_absent, add   its value is now `value`
  append                         `value` was appended, and it now has `length` bytes
  live                           its lifetime changed
  delete, delete_if_equal        it was deleted
  expire                         it had expired, and was removed
  arrive, leave                  it moved to another group (with --moves; in either order)

`slot` and `group` give the position in the log. `revision` and `ttl_left_ms` describe the key. Other fields repeat the request.

A marker of --moments has the cut's slots in `moment`: the store really had that state. More than 4 MiB of changes in one group
are printed without waiting for a cut. With a read-only key, the watch fails if several groups are written without a gap.";

#[derive(Args, Debug)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Arguments {
    #[command(flatten)]
    servers: Servers,
    /// How long to wait for an answer, in milliseconds
    #[arg(long, default_value_t = 5000, value_name = "MS")]
    timeout_ms: u64,
    /// Print JSON: one object, or one per line for many keys
    #[arg(long, global = true)]
    json: bool,
    #[command(subcommand)]
    operation: Operation,
}

#[derive(Subcommand, Debug)]
enum Operation {
    /// Print a key's value
    Get {
        /// The key
        key: OsString,
        /// Accept a possibly stale value from any server; needs no leader or quorum
        #[arg(long)]
        stale: bool,
        /// Read from this server's state; try others only if it does not respond
        #[arg(long, value_name = "ADDRESS")]
        from: Option<Address>,
    },
    /// Set a key's value
    Put {
        /// The key
        key: OsString,
        /// Its new value
        value: OsString,
        /// Only if the key does not exist; otherwise print its value
        #[arg(long, conflicts_with_all = ["if_equal", "if_revision"])]
        if_absent: bool,
        /// Only if the key has this value; otherwise print its current value
        #[arg(long, value_name = "VALUE", conflicts_with = "if_revision")]
        if_equal: Option<OsString>,
        /// Only if the key has not changed since this revision (see `get --json`)
        #[arg(long, value_name = "SLOT")]
        if_revision: Option<u64>,
        /// Expire the key after this many seconds, possibly a little late but never early (default: no expiry)
        #[arg(long, value_name = "SECONDS", value_parser = single::seconds)]
        ttl: Option<Duration>,
    },
    /// Remove a key
    Delete {
        /// The key
        key: OsString,
        /// Only if the key has this value; otherwise print its current value
        #[arg(long, value_name = "VALUE")]
        if_equal: Option<OsString>,
    },
    /// Compare and swap: set a key if it has the expected value
    Cas {
        /// The key
        key: OsString,
        /// The expected value
        expected: OsString,
        /// Its new value
        value: OsString,
    },
    /// Add to a key's integer value (0 if absent), and print the sum
    Add {
        /// The key
        key: OsString,
        /// The amount to add; may be negative
        #[arg(default_value_t = 1, allow_negative_numbers = true)]
        by: i64,
    },
    /// Print a point-in-time snapshot of keys and values, in key order
    List {
        /// Only keys with this prefix
        #[arg(long, default_value = "", hide_default_value = true)]
        prefix: OsString,
    },
    /// Stream the changes that were applied as JSON lines, without gaps across fail-overs and moves
    #[command(after_help = WATCH_FIELDS)]
    Watch {
        /// Only keys with this prefix
        #[arg(long, default_value = "", hide_default_value = true)]
        prefix: OsString,
        /// Start at this log slot; one per group, as 12,40 or with the groups' numbers 0:12,2:40 (default: new changes only)
        #[arg(long, value_name = "SLOT,…", value_delimiter = ',')]
        from: Vec<String>,
        /// Exit after this many changes
        #[arg(long, value_name = "N")]
        count: Option<u64>,
        /// At this interval, print all groups' changes up to a consistent cut, then a marker line. A cut may block
        /// writes for about six of this client's round trips
        #[arg(long, value_name = "MS", value_parser = clap::value_parser!(u64).range(10..))]
        moments: Option<u64>,
        /// Also print the keys that leave a group or arrive in one, which changes only their revision
        #[arg(long)]
        moves: bool,
    },
    /// Import a backup or JSON lines. Nothing is written unless the whole input is intact
    Import {
        /// The file; - is standard input
        #[arg(default_value = "-")]
        file: PathBuf,
        /// Skip this many lines, to resume an interrupted import
        #[arg(long, default_value_t = 0, value_name = "LINES")]
        skip: u64,
    },
    /// Print a point-in-time snapshot of all pairs as JSON lines
    Export {
        /// Only keys with this prefix
        #[arg(long, default_value = "", hide_default_value = true)]
        prefix: OsString,
        /// Write a backup, whose count and checksum `import` checks. The file is replaced only on success; - is standard
        /// output
        #[arg(long, value_name = "FILE")]
        to: Option<PathBuf>,
    },
}

pub(crate) fn run(arguments: Arguments) -> Result<Exit, Failure> {
    let timeout = Duration::from_millis(arguments.timeout_ms);
    let found = arguments.servers.find(timeout)?;
    let client = Client::connect(&found.destination)?.with_timeout(timeout);
    operate(&client, arguments.operation, arguments.json).map_err(|failure| match client.send_error() {
        Some(cause) => Failure { message: format!("{cause}\n{}", failure.message), ..failure },
        None => failure,
    })
}

fn operate(client: &Client, operation: Operation, json: bool) -> Result<Exit, Failure> {
    let store = client.store();
    let change = |key: OsString, condition, action, done| {
        single::change(client, &Step::new(key.into_vec(), action).only_if(condition), done, json)
    };
    match operation {
        Operation::List { prefix } => {
            list::print(client, &prefix.into_vec(), if json { Format::Json } else { Format::Text })
        }
        Operation::Export { prefix, to } => match to {
            None => list::print(client, &prefix.into_vec(), Format::Json),
            Some(to) if to == Path::new("-") => list::print(client, &prefix.into_vec(), Format::Backup),
            Some(to) => list::back_up(client, &prefix.into_vec(), &to),
        },
        Operation::Import { file, skip } => import::run(&store, &file, skip),
        Operation::Watch { prefix, from, count, moments, moves } => {
            let start = if from.is_empty() { Ok(Start::Now) } else { from.join(",").parse() };
            let start = start.map_err(|error| Failure::usage(format!("--from {error}")))?;
            let (prefix, moments) = (prefix.into_vec(), moments.map(Duration::from_millis));
            watch::watch(client, &watch::Wanted { prefix, start, count, moments, moves })
        }
        Operation::Get { key, stale, from } => single::get(client, &key.into_vec(), stale, from, json),
        Operation::Put { key, value, if_absent, if_equal, if_revision, ttl } => {
            let condition = match (if_equal, if_revision) {
                (Some(value), _) => Condition::Equals(value.into_vec()),
                (None, Some(slot)) => Condition::UnchangedSince(Slot(slot)),
                (None, None) if if_absent => Condition::Absent,
                (None, None) => Condition::Always,
            };
            let millis = |ttl: Duration| u64::try_from(ttl.as_millis()).unwrap_or(u64::MAX);
            let lifetime = ttl.map_or(Lifetime::Endless, |ttl| Lifetime::Millis(millis(ttl)));
            change(key, condition, Action::Put { value: value.into_vec(), lifetime }, "replaced")
        }
        Operation::Delete { key, if_equal } => {
            let condition = if_equal.map_or(Condition::Always, |value| Condition::Equals(value.into_vec()));
            change(key, condition, Action::Delete, "deleted")
        }
        Operation::Cas { key, expected, value } => {
            let action = Action::Put { value: value.into_vec(), lifetime: Lifetime::Kept };
            change(key, Condition::Equals(expected.into_vec()), action, "swapped")
        }
        Operation::Add { key, by } => change(key, Condition::Always, Action::Add(by), "added"),
    }
}

/// Prints all pairs of a store as a plain export, and returns their count.
pub(super) fn write_pairs(pairs: &Store) -> Result<u64, Failure> {
    let (mut lines, mut count) = (output::Lines::new(output::stdout()?), 0);
    for (key, value, lives_ms) in pairs.entries() {
        let line = text::json(&text::pair(key, value, lives_ms));
        lines.push(line.as_bytes()).map_err(|error| Failure::stdout(&error))?;
        count += 1;
    }
    lines.finish().map_err(|error| Failure::stdout(&error))?;
    Ok(count)
}

/// The failure for a request that the store rejected.
fn refused(reply: &Reply) -> Failure {
    let message = match reply {
        Reply::TooMuch => "the response is too large; nothing was changed",
        _ => "the servers run another state machine",
    };
    Failure::runtime(message)
}

/// Maps a client error to a failure with its exit code.
pub(super) fn failure(error: &Error) -> Failure {
    Failure::from(error.clone())
}
