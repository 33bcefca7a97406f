//! The scripts of lock recipes. There is no Lua here, but redis-py and others release and renew locks with a few fixed scripts,
//! each of which maps to one step on the store.

use leasehold_store::kv::{Action, Condition, Lifetime, Step};

use super::resp::{Frame, bulk};
use super::task::{Task, count, integer, take};

/// A script's action on the key, taken if its value equals the first argument.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Script {
    Release,
    /// Adds the second argument (ms) to the time to live if the third is 0; otherwise replaces the time to live.
    Extend,
    /// Sets the time to live to the second argument, in milliseconds.
    Renew,
}

/// The SHA-1 hashes by which clients call redis-py's scripts.
const NAMES: [(&[u8], Script); 3] = [
    (b"c3f8721cbb97f72bc19e972846bd7aaf91901658", Script::Release),
    (b"f335028e570b0f7f958d558097d9857b8dd9b09b", Script::Extend),
    (b"86adac77e1e4eac7090cbbe12386ad98a2b4124c", Script::Renew),
];

/// The scripts, with whitespace removed and quotes normalised.
const TEXTS: [(&str, Script); 6] = [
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
];

fn of_text(text: &[u8]) -> Result<Script, String> {
    let text = String::from_utf8_lossy(text).to_ascii_lowercase().replace('"', "'");
    let text: String = text.split_whitespace().collect();
    let text = text.replace("iftonumber(newttl)<=0thenreturn1end", "");
    let found = TEXTS.iter().find(|(known, _)| *known == text);
    found.map(|&(_, script)| script).ok_or_else(|| {
        "ERR Lua is not supported, except for common lock scripts. Use SET or DELEX with IFEQ, or MULTI with WATCH".into()
    })
}

/// EVAL and EVALSHA.
pub(super) fn run(name: &str, mut words: Vec<Vec<u8>>, arity: impl Fn() -> String) -> Result<Task, String> {
    if words.len() < 4 {
        return Err(arity());
    }
    let asked = words.remove(0);
    let script = match NAMES.iter().find(|(sha, _)| asked.eq_ignore_ascii_case(sha)) {
        Some(&(_, script)) if name == "EVALSHA" => script,
        _ if name == "EVALSHA" => return Err("NOSCRIPT No matching script. Please use EVAL.".into()),
        _ => of_text(&asked)?,
    };
    if words.remove(0) != b"1" {
        return Err("ERR these scripts are for one key".into());
    }
    let more = words.split_off(2);
    let [key, token] = take(words, &arity)?;
    let time = || {
        let time = integer(more.first().ok_or_else(&arity)?)?;
        let time = u64::try_from(time).ok().filter(|&time| time > 0);
        time.ok_or_else(|| "ERR the time must be more than 0".to_owned())
    };
    let action = match script {
        Script::Release => Action::Delete,
        Script::Extend if more.get(1).is_some_and(|replaces| replaces == b"0") => {
            Action::Live(Lifetime::MillisMore(time()?))
        }
        Script::Extend | Script::Renew => Action::Live(Lifetime::Millis(time()?)),
    };
    Ok(Task { steps: vec![Step::new(key, action).only_if(Condition::Equals(token))], tell: count })
}

/// SCRIPT LOAD.
pub(super) fn load(words: &[Vec<u8>], arity: impl Fn() -> String) -> Result<Frame, String> {
    let [load, text] = words else { return Err(arity()) };
    if !load.eq_ignore_ascii_case(b"LOAD") {
        return Err("ERR SCRIPT only has LOAD here".into());
    }
    let script = of_text(text)?;
    let (name, _) = NAMES.iter().find(|&&(_, named)| named == script).expect("each has a name");
    Ok(bulk(*name))
}
