//! The scripts of locks and counters. There is no Lua here, but redis-py and others use a few fixed scripts, each of which maps to one
//! step on the store.

use std::collections::VecDeque;
use std::sync::{Mutex, PoisonError};

use leasehold_store::kv::{Action, Condition, Entry, Lifetime, Outcome, Step};
use ring::digest::{SHA1_FOR_LEGACY_USE_ONLY, digest};

use super::resp::{Arguments, Frame, array, bulk, count, is, number};
use super::strings::add_if;
use super::table::unknown_subcommand;
use super::task::{Failure, Task, integer, successes, take, wrong_arity};

/// The hashes of the texts that were recognised, oldest first. A hash means the same script everywhere, so one list serves all
/// connections. A client that is told NOSCRIPT sends the text again.
static LOADED: Mutex<VecDeque<(String, Script)>> = Mutex::new(VecDeque::new());
const LOADED_MAX: usize = 256;
const HASH_DIGITS: usize = 40;

/// A script's action on its key. That of a lock is taken if the value equals the first argument.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Script {
    Release,
    /// Adds the second argument (ms) to the time to live if the third is 0; otherwise replaces the time to live.
    Extend,
    /// Sets the time to live to the second argument, in milliseconds.
    Renew,
    /// Tells a lock's time to live, in milliseconds.
    TimeLeft,
    /// Adds the first argument to a counter.
    Add,
    /// As `Add`, but answers null if there is no such key.
    AddIfExists,
}

/// The SHA-1 hashes by which clients call redis-py's scripts.
const NAMES: [(&[u8], Script); 3] = [
    (b"c3f8721cbb97f72bc19e972846bd7aaf91901658", Script::Release),
    (b"f335028e570b0f7f958d558097d9857b8dd9b09b", Script::Extend),
    (b"86adac77e1e4eac7090cbbe12386ad98a2b4124c", Script::Renew),
];

/// The scripts, with whitespace removed and quotes normalised.
const TEXTS: [(&str, Script); 9] = [
    // From Redis' documentation; many clients use it.
    (
        "ifredis.call('get',keys[1])==argv[1]thenreturnredis.call('del',keys[1])elsereturn0end",
        Script::Release,
    ),
    (
        "ifredis.call('get',keys[1])==argv[1]thenreturnredis.call('pexpire',keys[1],argv[2])elsereturn0end",
        Script::Renew,
    ),
    // From redis-py; the last two as they were before release 7.
    (
        "localtoken=redis.call('get',keys[1])ifnottokenortoken~=argv[1]thenreturn0endredis.call('del',keys[1])return1",
        Script::Release,
    ),
    (
        "localtoken=redis.call('get',keys[1])ifnottokenortoken~=argv[1]thenreturn0end\
         iftonumber(argv[2])>0thenredis.call('pexpire',keys[1],argv[2])endreturn1",
        Script::Renew,
    ),
    (
        "localtoken=redis.call('get',keys[1])ifnottokenortoken~=argv[1]thenreturn0endredis.call('pexpire',keys[1],argv[2])return1",
        Script::Renew,
    ),
    (
        "localtoken=redis.call('get',keys[1])ifnottokenortoken~=argv[1]thenreturn0end\
         localexpiration=redis.call('pttl',keys[1])ifnotexpirationthenexpiration=0endifexpiration<0thenreturn0end\
         localnewttl=argv[2]ifargv[3]=='0'thennewttl=argv[2]+expirationendredis.call('pexpire',keys[1],newttl)return1",
        Script::Extend,
    ),
    // From pottery.
    (
        "ifredis.call('get',keys[1])==argv[1]thenlocalpttl=redis.call('pttl',keys[1])return(pttl>0)andpttlor0elsereturn0end",
        Script::TimeLeft,
    ),
    // From django-redis.
    ("returnredis.call('incrby',keys[1],argv[1])", Script::Add),
    (
        "localexists=redis.call('exists',keys[1])if(exists==1)thenreturnredis.call('incrby',keys[1],argv[1])elsereturnfalseend",
        Script::AddIfExists,
    ),
];

/// Recognises a script, and remembers its hash. Returns both.
fn load(text: &[u8]) -> Result<(String, Script), Failure> {
    let plain = String::from_utf8_lossy(text).to_ascii_lowercase().replace('"', "'");
    let plain: String = plain.split_whitespace().collect();
    let plain = plain.replace("iftonumber(newttl)<=0thenreturn1end", "");
    let Some(&(_, script)) = TEXTS.iter().find(|(known, _)| *known == plain) else {
        return Err(Failure::Rejected(
            "ERR Lua is not supported, and this is none of the scripts that Leasehold recognises. Use SET or \
             DELEX with IFEQ, or MULTI with WATCH"
                .into(),
        ));
    };
    let hash = digest(&SHA1_FOR_LEGACY_USE_ONLY, text);
    let hash = const_hex::encode(hash);
    if of_hash(hash.as_bytes()).is_none() {
        let mut loaded = LOADED.lock().unwrap_or_else(PoisonError::into_inner);
        if loaded.len() == LOADED_MAX {
            loaded.pop_front();
        }
        loaded.push_back((hash.clone(), script));
    }
    Ok((hash, script))
}

fn of_hash(hash: &[u8]) -> Option<Script> {
    let loaded = LOADED.lock().unwrap_or_else(PoisonError::into_inner);
    let mut known = NAMES.into_iter().chain(loaded.iter().map(|(name, script)| (name.as_bytes(), *script)));
    known.find(|(name, _)| hash.eq_ignore_ascii_case(name)).map(|(_, script)| script)
}

/// EVAL and EVALSHA.
pub(super) fn eval(name: &str, mut words: Arguments) -> Result<Task, Failure> {
    const NO_SCRIPT: &str = "NOSCRIPT No matching script. Please use EVAL.";
    let mut arguments = words.split_off(2);
    let [asked, keys] = take(words, name)?;
    if name == "evalsha" && asked.len() != HASH_DIGITS {
        return Err(NO_SCRIPT.into());
    }
    let keys = usize::try_from(integer(&keys)?).map_err(|_| "ERR Number of keys can't be negative")?;
    if keys > arguments.len() {
        return Err("ERR Number of keys can't be greater than number of args".into());
    }
    let script = if name == "evalsha" { of_hash(&asked).ok_or(NO_SCRIPT)? } else { load(&asked)?.1 };
    if keys != 1 || arguments.len() < 2 {
        return Err(Failure::Rejected(
            "ERR this script takes one key, and a lock's token or an increment".into(),
        ));
    }
    let more = arguments.split_off(2);
    let [key, argument] = take(arguments, name)?;
    let time = || {
        let time = more.first().and_then(|time| u64::try_from(integer(time).ok()?).ok());
        let refused = || Failure::Rejected("ERR this lock script takes a time of at least 1 ms".into());
        time.filter(|&time| time > 0).ok_or_else(refused)
    };
    let action = match script {
        Script::Release => Action::Delete,
        Script::Extend if more.get(1).is_some_and(|replaces| replaces == b"0") => {
            Action::Live(Lifetime::MillisMore(time()?))
        }
        Script::Extend | Script::Renew => Action::Live(Lifetime::Millis(time()?)),
        Script::TimeLeft => {
            let look = Step::new(key, Action::Look).only_if(Condition::Equals(argument));
            return Ok(Task { tells_lifetime: true, ..Task::new([look], time_left) });
        }
        Script::Add => return Ok(add_if(Condition::Always, key, integer(&argument)?)),
        Script::AddIfExists => return Ok(add_if(Condition::Exists, key, integer(&argument)?)),
    };
    Ok(Task::new([Step::new(key, action).only_if(Condition::Equals(argument))], successes))
}

fn time_left(outcomes: &mut [Outcome]) -> Frame {
    count(if let [Outcome::Found(Entry { lives_ms: Some(millis), .. })] = outcomes { *millis } else { 0 })
}

/// SCRIPT.
pub(super) fn script(mut words: Arguments) -> Result<Frame, Failure> {
    let subcommand = words.remove(0);
    if is(&subcommand, "LOAD") {
        let [text] = take(words, "script|load")?;
        return Ok(bulk(load(&text)?.0));
    }
    if !is(&subcommand, "EXISTS") {
        return Err(unknown_subcommand(&subcommand, "SCRIPT LOAD and EXISTS"));
    }
    if words.is_empty() {
        return Err(Failure::Rejected(wrong_arity("script|exists")));
    }
    Ok(array(words.iter().map(|hash| number(of_hash(hash).is_some().into())).collect()))
}
