//! The commands that exist, with what is known of each before it is parsed; and COMMAND, which shows that.
//!
//! A new command is a row here, an arm of `parse` in `strings.rs`, and a template in `impl/tests/store/redis/differential/commands.rs`.
//! If the store has no `Action` for it, put a new one last in `kv/request.rs`. The compiler then finds what must change, except
//! for `Step::only_reads` and the size estimates in `task.rs` and `feed/spill.rs`. A new action changes the log's format,
//! so read `CONTRIBUTING.md` first.

use super::resp::{Arguments, Frame, array, bulk, count, excerpt, is, map, number, simple};
use super::task::{Failure, unsupported, wrong_arity};

/// What a command does with the store.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Access {
    Nothing,
    Reads,
    Writes,
}

/// A row of the table.
#[derive(Debug)]
pub(super) struct Definition {
    pub(super) name: &'static str,
    /// The number of words with the name; if negative, at least that many.
    arity: i8,
    pub(super) access: Access,
    /// The positions of the first and the last key, and the distance between keys.
    keys: [i8; 3],
}

const NO_KEY: [i8; 3] = [0, 0, 0];
const ONE_KEY: [i8; 3] = [1, 1, 1];
const ALL_KEYS: [i8; 3] = [1, -1, 1];
const PAIRS: [i8; 3] = [1, -1, 2];

const fn reads(name: &'static str, arity: i8, keys: [i8; 3]) -> Definition {
    Definition { name, arity, access: Access::Reads, keys }
}

const fn writes(name: &'static str, arity: i8, keys: [i8; 3]) -> Definition {
    Definition { name, arity, access: Access::Writes, keys }
}

const fn other(name: &'static str, arity: i8) -> Definition {
    Definition { name, arity, access: Access::Nothing, keys: NO_KEY }
}

/// Searched from the top, so the most frequent come first.
pub(super) const COMMANDS: &[Definition] = &[
    reads("get", 2, ONE_KEY),
    writes("set", -3, ONE_KEY),
    writes("del", -2, ALL_KEYS),
    writes("incr", 2, ONE_KEY),
    writes("append", 3, ONE_KEY),
    writes("decr", 2, ONE_KEY),
    writes("decrby", 3, ONE_KEY),
    writes("delex", -2, ONE_KEY),
    reads("exists", -2, ALL_KEYS),
    writes("getdel", 2, ONE_KEY),
    writes("getex", -2, ONE_KEY),
    writes("getset", 3, ONE_KEY),
    writes("incrby", 3, ONE_KEY),
    reads("mget", -2, ALL_KEYS),
    writes("mset", -3, PAIRS),
    writes("msetnx", -3, PAIRS),
    writes("psetex", 4, ONE_KEY),
    writes("setex", 4, ONE_KEY),
    writes("setnx", 3, ONE_KEY),
    reads("strlen", 2, ONE_KEY),
    reads("type", 2, ONE_KEY),
    writes("unlink", -2, ALL_KEYS),
    writes("expire", -3, ONE_KEY),
    writes("persist", 2, ONE_KEY),
    writes("pexpire", -3, ONE_KEY),
    reads("pttl", 2, ONE_KEY),
    reads("ttl", 2, ONE_KEY),
    other("discard", 1),
    other("exec", 1),
    other("multi", 1),
    other("unwatch", 1),
    reads("watch", -2, ALL_KEYS),
    writes("eval", -3, NO_KEY),
    writes("evalsha", -3, NO_KEY),
    other("script", -2),
    reads("dbsize", 1, NO_KEY),
    writes("flushall", -1, NO_KEY),
    writes("flushdb", -1, NO_KEY),
    reads("keys", 2, NO_KEY),
    reads("scan", -2, NO_KEY),
    other("auth", -2),
    other("client", -2),
    other("command", -1),
    other("config", -2),
    other("echo", 2),
    other("hello", -1),
    other("info", -1),
    other("ping", -1),
    other("quit", -1),
    other("reset", 1),
    other("role", 1),
    other("select", 2),
    other("psubscribe", -2),
    other("punsubscribe", -1),
    other("sentinel", -2),
    other("subscribe", -2),
    other("unsubscribe", -1),
];

/// Common Redis commands that are not supported, and their alternatives.
const INSTEAD: &[(&str, &str)] = &[
    ("EXPIREAT", "Use EXPIRE: the servers use no wall clock"),
    ("PEXPIREAT", "Use PEXPIRE: the servers use no wall clock"),
    ("INCRBYFLOAT", "Use INCRBY, for whole numbers"),
    ("RENAME", "Use SET and DEL between MULTI and EXEC"),
    ("SAVE", "Each write is durable before it is answered"),
    ("BGSAVE", "Each write is durable before it is answered"),
    ("CLUSTER", "Any server answers for every key. For fail-over, connect as to Sentinel"),
];

fn named(name: &[u8]) -> Option<&'static Definition> {
    COMMANDS.iter().find(|command| is(name, command.name))
}

/// The definition of a command, if it exists and may have this many arguments.
pub(super) fn find(name: &[u8], arguments: usize) -> Result<&'static Definition, Failure> {
    let Some(command) = named(name) else {
        return Err(match INSTEAD.iter().find(|(missing, _)| is(name, missing)) {
            Some((missing, instead)) => unsupported(missing, instead),
            None => Failure::Rejected(format!(
                "ERR unknown command '{}': Leasehold has strings, their lifetimes and transactions",
                excerpt(name)
            )),
        });
    };
    let (words, arity) = (arguments + 1, usize::from(command.arity.unsigned_abs()));
    let fits = words == arity || (words > arity && command.arity < 0);
    if fits { Ok(command) } else { Err(Failure::Rejected(wrong_arity(command.name))) }
}

/// The failure for a subcommand that does not exist here.
pub(super) fn unknown_subcommand(subcommand: &[u8], known: &str) -> Failure {
    Failure::Rejected(format!("ERR unknown subcommand '{}'. Leasehold has {known}", excerpt(subcommand)))
}

/// COMMAND.
pub(super) fn command(words: &Arguments) -> Result<Frame, Failure> {
    let all = || array(COMMANDS.iter().map(describe).collect());
    let Some((subcommand, names)) = words.split_first() else { return Ok(all()) };
    Ok(match (subcommand.to_ascii_lowercase().as_slice(), names) {
        (b"count", []) => count(COMMANDS.len()),
        (b"count", _) => return Err(Failure::Rejected(wrong_arity("command|count"))),
        (b"list", []) => array(COMMANDS.iter().map(|command| bulk(command.name)).collect()),
        (b"info", []) => all(),
        (b"info", _) => array(names.iter().map(|name| named(name).map_or(Frame::Null, describe)).collect()),
        // redis-cli asks for help texts. There are none.
        (b"docs", _) => map::<&str, &str>([]),
        _ => {
            return Err(unknown_subcommand(
                subcommand,
                "COMMAND COUNT, INFO, DOCS, and LIST without filters",
            ));
        }
    })
}

fn describe(command: &Definition) -> Frame {
    let flags = match command.access {
        Access::Nothing => Vec::new(),
        Access::Reads => vec![simple("readonly")],
        Access::Writes => vec![simple("write")],
    };
    let mut fields = vec![bulk(command.name), number(command.arity.into()), array(flags)];
    fields.extend(command.keys.map(|position| number(position.into())));
    fields.resize(10, array(Vec::new())); // Categories, tips, key specifications and subcommands.
    array(fields)
}
