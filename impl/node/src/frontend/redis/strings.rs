//! The commands on keys and their values: their steps on the store, and the replies that the outcomes make.

use leasehold_store::kv::{Action, Condition, Lifetime, Outcome, Step};

use super::expiry::{self, MILLISECONDS, SECONDS};
use super::resp::{
    Arguments, Frame, array, bulk, count, error, excerpt, is, number, ok, parse_integer, simple,
};
use super::task::{
    Failure, NOT_AN_INTEGER, Precondition, SYNTAX_ERROR, Task, integer, successes, take, unsupported,
    wrong_arity,
};

/// Parses a command whose number of arguments fits the table.
pub(super) fn parse(name: &str, words: Arguments) -> Result<Task, Failure> {
    Ok(match name {
        "get" => Task::new(each(words, &Action::Get), value),
        "mget" => Task::new(each(words, &Action::Get), |all| array(all.chunks_mut(1).map(value).collect())),
        "strlen" => Task::new(each(words, &Action::Get), length),
        "exists" => Task::new(each(words, &Action::Look), successes),
        "type" => Task::new(each(words, &Action::Look), kind),
        "ttl" => expiry::ttl(words.concat()),
        "pttl" => expiry::pttl(words.concat()),
        "set" => set(words)?,
        "setnx" => {
            let [key, value] = take(words, name)?;
            Task::new([put(key, value, Lifetime::Endless).only_if(Condition::Absent)], successes)
        }
        "setex" | "psetex" => {
            let [key, time, value] = take(words, name)?;
            let unit = if name == "setex" { SECONDS } else { MILLISECONDS };
            Task::new([put(key, value, expiry::lifetime(&time, unit, name)?)], |_| ok())
        }
        "mset" => Task::new(pairs(words, name)?, |_| ok()),
        "msetnx" => Task::new(pairs(words, name)?, |_| number(1)).only_if(Precondition::Absent),
        "getset" => {
            let [key, value] = take(words, name)?;
            after_get(put(key, value, Lifetime::Endless))
        }
        "getdel" => after_get(Step::new(words.concat(), Action::Delete)),
        "getex" => getex(words)?,
        "del" | "unlink" => Task::new(each(words, &Action::Delete), successes),
        "delex" => delex(words)?,
        "incr" => add(words.concat(), 1),
        "decr" => add(words.concat(), -1),
        "incrby" | "decrby" => {
            let [key, by] = take(words, name)?;
            let by = if name == "incrby" { Some(integer(&by)?) } else { integer(&by)?.checked_neg() };
            add(key, by.ok_or("ERR decrement would overflow")?)
        }
        "append" => {
            let [key, tail] = take(words, name)?;
            Task::new([Step::new(key, Action::Append(tail))], |outcomes| match outcomes {
                [Outcome::Number(length)] => number(*length),
                _ => error("ERR string exceeds maximum allowed size: a key and its value have at most 1 MiB"),
            })
        }
        "expire" => expiry::expire(name, words, SECONDS)?,
        "pexpire" => expiry::expire(name, words, MILLISECONDS)?,
        "persist" => expiry::persist(words.concat()),
        _ => return Err(unsupported(name, "It is in the table of commands, but has no parser")),
    })
}

fn each(keys: Arguments, action: &Action) -> Vec<Step> {
    keys.into_iter().map(|key| Step::new(key, action.clone())).collect()
}

fn put(key: Vec<u8>, value: Vec<u8>, lifetime: Lifetime) -> Step {
    Step::new(key, Action::Put { value, lifetime })
}

fn pairs(words: Arguments, name: &str) -> Result<Vec<Step>, Failure> {
    if words.len() % 2 == 1 {
        return Err(wrong_arity(name).into());
    }
    let (mut words, mut steps) = (words.into_iter(), Vec::new());
    while let (Some(key), Some(value)) = (words.next(), words.next()) {
        steps.push(put(key, value, Lifetime::Endless));
    }
    Ok(steps)
}

/// A step whose reply is the value that its key had.
fn after_get(step: Step) -> Task {
    Task::new([Step::new(step.key.clone(), Action::Get), step], value)
}

fn add(key: Vec<u8>, by: i64) -> Task {
    add_if(Condition::Always, key, by)
}

/// INCRBY, whose reply is null if the condition does not hold.
pub(super) fn add_if(condition: Condition, key: Vec<u8>, by: i64) -> Task {
    // The store has one outcome for both failures. The value tells them apart.
    let steps = [Step::new(key.clone(), Action::Add(by)).only_if(condition), Step::new(key, Action::Get)];
    Task::new(steps, |outcomes| match outcomes {
        [Outcome::Number(sum), _] => number(*sum),
        [Outcome::Unmet, _] => Frame::Null,
        [_, Outcome::Found(entry)] if parse_integer(&entry.value).is_some() => {
            error("ERR increment or decrement would overflow")
        }
        _ => error(NOT_AN_INTEGER),
    })
}

/// The options of SET and GETEX.
#[derive(Default)]
struct Options {
    condition: Option<Condition>,
    lifetime: Option<Lifetime>,
    /// A time and its unit. Only the last one given must be valid.
    time: Option<(Vec<u8>, i64)>,
    wants_old: bool,
}

impl Options {
    /// An option may be repeated, but not be given with another of its kind. `known` names the command's options.
    fn parse(words: Arguments, known: &[&str]) -> Result<Self, Failure> {
        let (mut options, mut words) = (Self::default(), words.into_iter());
        let (mut of_condition, mut of_lifetime) = (None, None);
        while let Some(word) = words.next() {
            let Some(&option) = known.iter().find(|option| is(&word, option)) else {
                return Err(unknown_option(&word, known));
            };
            let kind = match option {
                "GET" => &mut None,
                "NX" | "XX" | "IFEQ" => &mut of_condition,
                _ => &mut of_lifetime,
            };
            if *kind.get_or_insert(option) != option {
                return Err(SYNTAX_ERROR.into());
            }
            let mut argument = || words.next().ok_or(SYNTAX_ERROR);
            match option {
                "NX" => options.condition = Some(Condition::Absent),
                "XX" => options.condition = Some(Condition::Exists),
                "IFEQ" => options.condition = Some(Condition::Equals(argument()?)),
                "EX" => options.time = Some((argument()?, SECONDS)),
                "PX" => options.time = Some((argument()?, MILLISECONDS)),
                "KEEPTTL" => options.lifetime = Some(Lifetime::Kept),
                "PERSIST" => options.lifetime = Some(Lifetime::Endless),
                _ => options.wants_old = true,
            }
        }
        Ok(options)
    }

    fn lifetime(&self, command: &str) -> Result<Option<Lifetime>, Failure> {
        let of_time = |(time, unit): &(Vec<u8>, i64)| expiry::lifetime(time, *unit, command).map(Some);
        self.time.as_ref().map_or(Ok(self.lifetime), of_time)
    }
}

fn unknown_option(word: &[u8], known: &[&str]) -> Failure {
    match word.to_ascii_uppercase().as_slice() {
        name @ (b"EXAT" | b"PXAT") => {
            unsupported(excerpt(name), "Use EX or PX: the servers use no wall clock")
        }
        name @ (b"IFNE" | b"IFDEQ" | b"IFDNE") => unsupported(excerpt(name), "Use IFEQ, or MULTI with WATCH"),
        _ => format!("{SYNTAX_ERROR}: '{}' is none of {}", excerpt(word), known.join(", ")).into(),
    }
}

fn set(mut words: Arguments) -> Result<Task, Failure> {
    let options = Options::parse(words.split_off(2), &["NX", "XX", "IFEQ", "EX", "PX", "KEEPTTL", "GET"])?;
    let [key, value] = take(words, "set")?;
    let lifetime = options.lifetime("set")?.unwrap_or(Lifetime::Endless);
    let step = put(key, value, lifetime).only_if(options.condition.unwrap_or(Condition::Always));
    if options.wants_old {
        return Ok(after_get(step));
    }
    Ok(Task::new([step], |outcomes| if outcomes == [Outcome::Done] { ok() } else { Frame::Null }))
}

fn getex(mut words: Arguments) -> Result<Task, Failure> {
    let options = Options::parse(words.split_off(1), &["EX", "PX", "PERSIST"])?;
    let is_integer = options.time.as_ref().is_some_and(|(time, _)| parse_integer(time).is_some());
    // Redis checks the time only if the key exists.
    fn if_found(outcomes: &[Outcome], message: &str) -> Frame {
        if outcomes == [Outcome::NotFound] { Frame::Null } else { error(message) }
    }
    Ok(match options.lifetime("getex") {
        Ok(Some(lifetime)) => after_get(Step::new(words.concat(), Action::Live(lifetime))),
        Ok(None) => Task::new(each(words, &Action::Get), value),
        Err(_) if is_integer => {
            Task::new(each(words, &Action::Look), |read| if_found(read, &expiry::invalid_time("getex")))
        }
        Err(_) => Task::new(each(words, &Action::Look), |read| if_found(read, NOT_AN_INTEGER)),
    })
}

fn delex(mut words: Arguments) -> Result<Task, Failure> {
    let options = words.split_off(1);
    if !matches!(options.len(), 0 | 2) {
        return Err(wrong_arity("delex").into());
    }
    let condition = Options::parse(options, &["IFEQ"])?.condition.unwrap_or(Condition::Always);
    Ok(Task::new([Step::new(words.concat(), Action::Delete).only_if(condition)], successes))
}

/// The first outcome's value, or null. Later outcomes are ignored.
fn value(outcomes: &mut [Outcome]) -> Frame {
    match outcomes.first_mut() {
        Some(Outcome::Found(entry)) => bulk(std::mem::take(&mut entry.value)),
        _ => Frame::Null,
    }
}

fn length(outcomes: &mut [Outcome]) -> Frame {
    count(if let [Outcome::Found(entry)] = outcomes { entry.value.len() } else { 0 })
}

fn kind(outcomes: &mut [Outcome]) -> Frame {
    simple(if outcomes == [Outcome::NotFound] { "none" } else { "string" })
}
