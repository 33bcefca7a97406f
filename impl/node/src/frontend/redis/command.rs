//! Parses commands into steps on the store, and turns their outcomes into replies.

use leasehold_store::kv::{Action, Condition, Entry, Lifetime, Outcome, Step};

use super::resp::{Arguments, Frame, array, bulk, error, number, ok, simple};
use super::task::{Task, count, integer, take};
use super::{pattern, script};

/// A parsed command.
#[derive(Debug)]
pub(super) enum Command {
    /// An immediate reply.
    Say(Frame),
    /// Steps to run on the store.
    Task(Task),
    Scan {
        cursor: u64,
        pattern: Vec<u8>,
        count: u32,
    },
    /// `found` holds the matches so far.
    Keys {
        pattern: Vec<u8>,
        found: Vec<Frame>,
        after: Option<Vec<u8>>,
    },
    Size,
    Info,
    Hello {
        version: Option<u8>,
        name: Option<Vec<u8>>,
    },
    SetName(Vec<u8>),
    GetName,
    Id,
    Multi,
    Exec,
    Discard,
    Watch(Vec<Vec<u8>>),
    Unwatch,
    Reset,
    Quit,
}

/// A command, or an error message.
type Parsed = Result<Command, String>;

const NAME_BYTES_MAX: usize = 256;

/// Common Redis commands that are not supported, and their alternatives.
const INSTEAD: &[(&str, &str)] = &[
    ("SETNX", "SET key value NX"),
    ("SETEX", "SET key value EX seconds"),
    ("PSETEX", "SET key value PX milliseconds"),
    ("GETSET", "SET key value GET"),
    ("GETEX", "GET and EXPIRE between MULTI and EXEC"),
    ("MSETNX", "WATCH, then MSET between MULTI and EXEC"),
    ("EXPIREAT", "EXPIRE: the servers use no wall clock"),
    ("PEXPIREAT", "PEXPIRE: the servers use no wall clock"),
    ("INCRBYFLOAT", "INCRBY, for whole numbers"),
    ("RENAME", "SET and DEL between MULTI and EXEC"),
    ("SUBSCRIBE", "`leasehold kv watch`"),
    ("PSUBSCRIBE", "`leasehold kv watch`"),
    ("FLUSHALL", "SCAN and DEL"),
    ("FLUSHDB", "SCAN and DEL"),
    ("SAVE", "plain writes: each is durable before it is answered"),
    ("BGSAVE", "plain writes: each is durable before it is answered"),
];

/// The user and password in AUTH, or in HELLO with AUTH. The listener must verify them.
#[must_use]
pub fn credentials(words: &[Vec<u8>]) -> Option<(&[u8], &[u8])> {
    let is = |word: &[u8], name: &str| word.eq_ignore_ascii_case(name.as_bytes());
    match words {
        [auth, password] if is(auth, "AUTH") => Some((b"default", password)),
        [auth, user, password] if is(auth, "AUTH") => Some((user, password)),
        [hello, _, options @ ..] if is(hello, "HELLO") => {
            // AUTH may follow SETNAME and a name, which may itself be "auth".
            let at = (0..options.len()).step_by(2).find(|&at| is(&options[at], "AUTH"))?;
            Some((options.get(at + 1)?, options.get(at + 2)?))
        }
        _ => None,
    }
}

/// Parses a command. `words` must not be empty.
pub(super) fn parse(mut words: Arguments) -> Command {
    let name = String::from_utf8_lossy(&words.remove(0)).to_ascii_uppercase();
    of_name(&name, words).unwrap_or_else(|reason| Command::Say(error(&reason)))
}

fn of_name(name: &str, words: Arguments) -> Parsed {
    let arity = || format!("ERR wrong number of arguments for '{}' command", name.to_ascii_lowercase());
    match name {
        "PING" | "ECHO" if words.len() == 1 => Ok(Command::Say(bulk(words.concat()))),
        "PING" if words.is_empty() => Ok(Command::Say(simple("PONG"))),
        "SELECT" => {
            let [database] = take(words, arity)?;
            let is_first = database == b"0";
            Ok(Command::Say(if is_first { ok() } else { error("ERR there is one database, 0") }))
        }
        "GET" => task(only(words, Action::Get, arity)?, value),
        "STRLEN" => task(only(words, Action::Get, arity)?, length),
        "TYPE" => task(only(words, Action::Look, arity)?, kind),
        "TTL" => task(only(words, Action::Look, arity)?, seconds_left),
        "PTTL" => task(only(words, Action::Look, arity)?, millis_left),
        "MGET" => task(each(words, &Action::Get, arity)?, |outcomes| {
            array(outcomes.chunks_mut(1).map(value).collect())
        }),
        "EXISTS" => task(each(words, &Action::Look, arity)?, count),
        "DEL" | "UNLINK" => task(each(words, &Action::Delete, arity)?, count),
        "GETDEL" => {
            let [key] = take(words, arity)?;
            task([Step::new(key.clone(), Action::Get), Step::new(key, Action::Delete)], value)
        }
        "SET" => set(words, arity),
        "MSET" => {
            if words.is_empty() || words.len() % 2 == 1 {
                return Err(arity());
            }
            let (mut words, mut steps) = (words.into_iter(), Vec::new());
            while let (Some(key), Some(value)) = (words.next(), words.next()) {
                steps.push(Step::new(key, Action::Put { value, lifetime: Lifetime::Endless }));
            }
            task(steps, |_| ok())
        }
        "DELEX" if words.len() == 3 => {
            let [key, option, value] = take(words, arity)?;
            if !option.eq_ignore_ascii_case(b"IFEQ") {
                return Err("ERR DELEX supports only IFEQ".into());
            }
            task([Step::new(key, Action::Delete).only_if(Condition::Equals(value))], count)
        }
        "DELEX" => task(only(words, Action::Delete, arity)?, count),
        "INCR" | "DECR" => {
            let by = if name == "INCR" { 1 } else { -1 };
            task(only(words, Action::Add(by), arity)?, sum)
        }
        "INCRBY" | "DECRBY" => {
            let [key, by] = take(words, arity)?;
            let by = integer(&by)?;
            let by = if name == "INCRBY" { Some(by) } else { by.checked_neg() };
            task([Step::new(key, Action::Add(by.ok_or(OVERFLOW)?))], sum)
        }
        "APPEND" => {
            let [key, value] = take(words, arity)?;
            task([Step::new(key, Action::Append(value))], sum)
        }
        "EXPIRE" | "PEXPIRE" => {
            if words.len() > 2 {
                return Err(format!(
                    "ERR {name} takes no options: use SET with KEEPTTL, or MULTI with WATCH"
                ));
            }
            let [key, time] = take(words, arity)?;
            let time = integer(&time)?;
            let action = match u64::try_from(time) {
                Ok(time) if time > 0 => Action::Live(Lifetime::Millis(millis(time, name == "EXPIRE"))),
                _ => Action::Delete,
            };
            task([Step::new(key, action)], count)
        }
        "PERSIST" => {
            let [key] = take(words, arity)?;
            let live = Step::new(key.clone(), Action::Live(Lifetime::Endless));
            task([Step::new(key, Action::Look), live], |outcomes| {
                let had_end = matches!(outcomes[0], Outcome::Found(Entry { lives_ms: Some(_), .. }));
                number(had_end.into())
            })
        }
        "EVAL" | "EVALSHA" => script::run(name, words, arity).map(Command::Task),
        "SCRIPT" => script::load(&words, arity).map(Command::Say),
        "SCAN" => scan(words, arity),
        "KEYS" => {
            let [pattern] = take(words, arity)?;
            Ok(Command::Keys { pattern: pattern::check(pattern)?, found: Vec::new(), after: None })
        }
        "DBSIZE" if words.is_empty() => Ok(Command::Size),
        "INFO" => Ok(Command::Info),
        "HELLO" => hello(words),
        "CLIENT" => client(words, arity),
        // redis-cli asks for the help texts of all commands.
        "COMMAND" => Ok(Command::Say(array(Vec::new()))),
        // redis-benchmark asks how durable writes are.
        "CONFIG" => match &words[..] {
            [get, name] if get.eq_ignore_ascii_case(b"GET") => {
                let value = if name.eq_ignore_ascii_case(b"appendonly") { "yes" } else { "" };
                Ok(Command::Say(array(vec![bulk(name.clone()), bulk(value)])))
            }
            _ => Err("ERR CONFIG only has GET; a server's configuration is a file".into()),
        },
        "MULTI" if words.is_empty() => Ok(Command::Multi),
        "EXEC" if words.is_empty() => Ok(Command::Exec),
        "DISCARD" if words.is_empty() => Ok(Command::Discard),
        "WATCH" if !words.is_empty() => Ok(Command::Watch(words)),
        "UNWATCH" if words.is_empty() => Ok(Command::Unwatch),
        "RESET" if words.is_empty() => Ok(Command::Reset),
        "QUIT" => Ok(Command::Quit),
        "PING" | "ECHO" | "DBSIZE" | "MULTI" | "EXEC" | "DISCARD" | "WATCH" | "UNWATCH" | "RESET" => {
            Err(arity())
        }
        _ => match INSTEAD.iter().find(|(missing, _)| *missing == name) {
            Some((_, instead)) => Err(format!("ERR {name} is not supported. Use {instead}")),
            None => {
                let name: String = name.chars().take(64).collect();
                Err(format!(
                    "ERR unknown command '{name}': Leasehold has strings, their lifetimes and transactions"
                ))
            }
        },
    }
}

pub(super) const OVERFLOW: &str = "ERR increment or decrement would overflow";

/// A step on the command's only argument.
fn only(words: Arguments, action: Action, arity: impl Fn() -> String) -> Result<[Step; 1], String> {
    take(words, arity).map(|[key]| [Step::new(key, action)])
}

/// Like `only`, for each of one or more keys.
fn each(words: Arguments, action: &Action, arity: impl Fn() -> String) -> Result<Vec<Step>, String> {
    if words.is_empty() {
        return Err(arity());
    }
    Ok(words.into_iter().map(|key| Step::new(key, action.clone())).collect())
}

fn task(steps: impl Into<Vec<Step>>, tell: fn(&mut [Outcome]) -> Frame) -> Parsed {
    Ok(Command::Task(Task { steps: steps.into(), tell }))
}

fn millis(time: u64, is_seconds: bool) -> u64 {
    if is_seconds { time.saturating_mul(1000) } else { time }
}

fn set(words: Arguments, arity: impl Fn() -> String) -> Parsed {
    let mut words = words.into_iter();
    let (Some(key), Some(value)) = (words.next(), words.next()) else { return Err(arity()) };
    let (mut condition, mut lifetime, mut wants_old) = (Condition::Always, Lifetime::Endless, false);
    while let Some(option) = words.next() {
        let option = String::from_utf8_lossy(&option).to_ascii_uppercase();
        let may_have = |is_free: bool| if is_free { Ok(()) } else { Err("ERR syntax error") };
        match option.as_str() {
            "NX" | "XX" | "IFEQ" => {
                may_have(condition == Condition::Always)?;
                condition = match option.as_str() {
                    "NX" => Condition::Absent,
                    "XX" => Condition::Exists,
                    _ => Condition::Equals(words.next().ok_or("ERR syntax error")?),
                };
            }
            "EX" | "PX" => {
                may_have(lifetime == Lifetime::Endless)?;
                let time = u64::try_from(integer(&words.next().ok_or("ERR syntax error")?)?).unwrap_or(0);
                if time == 0 {
                    return Err("ERR invalid expire time in 'set' command".into());
                }
                lifetime = Lifetime::Millis(millis(time, option == "EX"));
            }
            "KEEPTTL" => {
                may_have(lifetime == Lifetime::Endless)?;
                lifetime = Lifetime::Kept;
            }
            "GET" => wants_old = true,
            "EXAT" | "PXAT" => {
                return Err(format!(
                    "ERR {option} is not supported: the servers use no wall clock. Use EX or PX"
                ));
            }
            _ => {
                return Err(format!(
                    "ERR SET does not support '{option}', only NX, XX, IFEQ, EX, PX, KEEPTTL and GET"
                ));
            }
        }
    }
    let put = Step::new(key.clone(), Action::Put { value, lifetime }).only_if(condition);
    if wants_old {
        return task([Step::new(key, Action::Get), put], self::value);
    }
    task([put], |outcomes| if outcomes == [Outcome::Done] { ok() } else { Frame::Null })
}

fn scan(words: Arguments, arity: impl Fn() -> String) -> Parsed {
    let mut words = words.into_iter();
    let cursor = integer(&words.next().ok_or_else(arity)?).ok().and_then(|cursor| u64::try_from(cursor).ok());
    let cursor = cursor.ok_or("ERR invalid cursor")?;
    let (mut pattern, mut count) = (b"*".to_vec(), 10);
    while let Some(option) = words.next() {
        let value = words.next().ok_or("ERR syntax error")?;
        match option.to_ascii_uppercase().as_slice() {
            b"MATCH" => pattern = pattern::check(value)?,
            b"COUNT" => count = u32::try_from(integer(&value)?.max(1)).unwrap_or(u32::MAX),
            b"TYPE" if value.eq_ignore_ascii_case(b"string") => {}
            _ => return Err("ERR SCAN supports MATCH and COUNT, and every key is a string".into()),
        }
    }
    Ok(Command::Scan { cursor, pattern, count })
}

fn hello(words: Arguments) -> Parsed {
    let mut words = words.into_iter();
    let version = match words.next().as_deref() {
        None => None,
        Some(b"2") => Some(2),
        Some(b"3") => Some(3),
        Some(_) => return Err("NOPROTO unsupported protocol version: use 2 or 3".into()),
    };
    let mut name = None;
    while let Some(option) = words.next() {
        match option.to_ascii_uppercase().as_slice() {
            b"AUTH" => drop((words.next(), words.next())), // Verified by the listener.
            b"SETNAME" => name = words.next().map(check_name).transpose()?,
            _ => return Err("ERR syntax error in HELLO".into()),
        }
    }
    Ok(Command::Hello { version, name })
}

/// Limits the length of a connection's name: a short command returns it, and many of those can be pipelined.
fn check_name(name: Vec<u8>) -> Result<Vec<u8>, String> {
    if name.len() > NAME_BYTES_MAX {
        return Err(format!("ERR a client's name has at most {NAME_BYTES_MAX} bytes"));
    }
    Ok(name)
}

fn client(mut words: Arguments, arity: impl Fn() -> String) -> Parsed {
    if words.is_empty() {
        return Err(arity());
    }
    let name = words.remove(0).to_ascii_uppercase();
    match (name.as_slice(), words.len()) {
        (b"SETINFO", 2) => Ok(Command::Say(ok())),
        (b"SETNAME", 1) => check_name(words.remove(0)).map(Command::SetName),
        (b"GETNAME", 0) => Ok(Command::GetName),
        (b"ID", 0) => Ok(Command::Id),
        _ => Err("ERR CLIENT supports SETINFO, SETNAME, GETNAME and ID".into()),
    }
}

/// The first outcome's value, or null. Later outcomes are ignored.
fn value(outcomes: &mut [Outcome]) -> Frame {
    match outcomes.first_mut() {
        Some(Outcome::Found(entry)) => bulk(std::mem::take(&mut entry.value)),
        _ => Frame::Null,
    }
}

fn length(outcomes: &mut [Outcome]) -> Frame {
    let length = if let [Outcome::Found(entry)] = outcomes { entry.value.len() } else { 0 };
    number(i64::try_from(length).unwrap_or(i64::MAX))
}

fn kind(outcomes: &mut [Outcome]) -> Frame {
    simple(if outcomes == [Outcome::NotFound] { "none" } else { "string" })
}

fn sum(outcomes: &mut [Outcome]) -> Frame {
    match outcomes {
        [Outcome::Number(sum)] => number(*sum),
        [Outcome::TooLong] => error("ERR string exceeds maximum allowed size"),
        _ => error("ERR value is not an integer or out of range"),
    }
}

/// A key's time to live in milliseconds; −1 if it does not expire, −2 if it does not exist.
fn millis_left(outcomes: &mut [Outcome]) -> Frame {
    number(match outcomes {
        [Outcome::Found(Entry { lives_ms: Some(millis), .. })] => i64::try_from(*millis).unwrap_or(i64::MAX),
        [Outcome::Found(_)] => -1,
        _ => -2,
    })
}

fn seconds_left(outcomes: &mut [Outcome]) -> Frame {
    match millis_left(outcomes) {
        Frame::Number { data: millis @ 0.., .. } => number(millis.saturating_add(500) / 1000),
        frame => frame,
    }
}
