//! Parses a command: checks it against the table, and hands it to the module of its subject.

use super::client::{ClientCommand, Login};
use super::keyspace::{Flush, Scan, Survey};
use super::resp::{Arguments, Frame, bulk, error, is, ok};
use super::sentinel;
use super::subscriptions::Subscription;
use super::table::{self, Access};
use super::task::{Failure, Task, integer, wrong_arity};
use super::{info, pattern, script, strings};

/// A parsed command.
#[derive(Debug)]
pub(super) enum Command {
    /// An immediate reply.
    Say(Frame),
    /// An immediate error that also aborts a transaction.
    Reject(Frame),
    /// Steps to run on the store.
    Task(Task),
    Scan(Scan),
    Survey(Survey),
    Flush(Flush),
    Ping(Option<Vec<u8>>),
    Login(Login),
    Client(ClientCommand),
    Sentinel(sentinel::Query),
    Subscription(Subscription),
    Multi,
    Exec,
    /// EXEC with arguments, which ends the transaction without running it.
    MalformedExec,
    Discard,
    Watch(Arguments),
    Unwatch,
    Reset,
    Quit,
}

/// Parses a command. `words` must not be empty.
pub(super) fn parse(mut words: Arguments, may_write: bool) -> Command {
    let name = words.remove(0);
    if is(&name, "EXEC") && !words.is_empty() {
        return Command::MalformedExec;
    }
    let parsed = table::find(&name, words.len()).and_then(|command| {
        if command.access == Access::Writes && !may_write {
            return Err(Failure::Rejected("NOPERM this client may only read".into()));
        }
        of_name(command.name, words)
    });
    parsed.unwrap_or_else(|failure| match failure {
        Failure::Invalid(message) => Command::Say(error(&message)),
        Failure::Rejected(message) => Command::Reject(error(&message)),
    })
}

/// Parses a command on the port that is only a Sentinel.
pub(super) fn parse_for_sentinel(words: Arguments) -> Command {
    match &words[..] {
        [name] if is(name, "ROLE") => Command::Say(sentinel::role()),
        [name, ..] if is(name, "INFO") => Command::Say(info::of_sentinel()),
        [name, pattern] if is(name, "PSUBSCRIBE") && pattern == b"*" => {
            Command::Subscription(Subscription::to_everything())
        }
        _ => match parse(words, true) {
            command @ (Command::Say(_)
            | Command::Reject(_)
            | Command::Ping(_)
            | Command::Login(_)
            | Command::Client(_)
            | Command::Sentinel(_)
            | Command::Subscription(_)
            | Command::Reset
            | Command::Quit) => command,
            _ => Command::Reject(error(
                "ERR this port is only a Sentinel: SENTINEL MASTERS says where the store is",
            )),
        },
    }
}

fn of_name(name: &'static str, mut words: Arguments) -> Result<Command, Failure> {
    Ok(match name {
        "multi" => Command::Multi,
        "exec" => Command::Exec,
        "discard" => Command::Discard,
        "watch" => Command::Watch(words),
        "unwatch" => Command::Unwatch,
        "eval" | "evalsha" => Command::Task(script::eval(name, words)?),
        "script" => Command::Say(script::script(words)?),
        "scan" => Command::Scan(Scan::parse(words)?),
        "keys" => Command::Survey(Survey::Keys(pattern::check(words.concat())?)),
        "dbsize" => Command::Survey(Survey::Size),
        "flushdb" | "flushall" => Command::Flush(Flush::parse(&words)?),
        "info" => match info::Sections(words) {
            sections if sections.needs_store() => Command::Survey(Survey::Info(sections)),
            sections => Command::Say(sections.reply(None)),
        },
        "config" => Command::Say(info::config(words)?),
        "role" => Command::Say(info::role()),
        "command" => Command::Say(table::command(&words)?),
        "ping" if words.len() > 1 => return Err(wrong_arity(name).into()),
        "ping" => Command::Ping(words.pop()),
        "echo" => Command::Say(bulk(words.concat())),
        "select" if integer(&words.concat())? == 0 => Command::Say(ok()),
        // Rejected, so that the rest of a transaction does not run on the wrong database.
        "select" => {
            return Err(Failure::Rejected("ERR DB index is out of range: there is one database, 0".into()));
        }
        "auth" => Command::Login(Login::of_auth(words)?),
        "hello" => Command::Login(Login::of_hello(words)?),
        "client" => Command::Client(ClientCommand::parse(words)?),
        "reset" => Command::Reset,
        "quit" => Command::Quit,
        "sentinel" => Command::Sentinel(sentinel::Query::parse(words)?),
        "subscribe" | "psubscribe" | "unsubscribe" | "punsubscribe" => {
            Command::Subscription(Subscription::parse(name, words)?)
        }
        _ => Command::Task(strings::parse(name, words)?),
    })
}
