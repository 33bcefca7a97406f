//! The commands on a key's lifetime, and the times that other commands take.

use leasehold_store::kv::{Action, Entry, Lifetime, Outcome, Step};

use super::resp::{Arguments, Frame, count, excerpt, number};
use super::task::{Failure, Precondition, Task, integer, successes, take};

/// Redis refuses a lifetime whose end, in milliseconds since 1970, overflows. This stands for the date: the servers use none.
const MILLIS_MAX: i64 = i64::MAX - (1 << 41);

/// The milliseconds in a unit of time.
pub(super) const SECONDS: i64 = 1000;
pub(super) const MILLISECONDS: i64 = 1;

pub(super) fn invalid_time(command: &str) -> String {
    format!("ERR invalid expire time in '{command}' command")
}

fn millis(time: &[u8], unit: i64, command: &str) -> Result<i64, Failure> {
    let millis = integer(time)?.checked_mul(unit).filter(|&millis| millis <= MILLIS_MAX);
    millis.ok_or_else(|| invalid_time(command).into())
}

/// A lifetime, which must be positive.
pub(super) fn lifetime(time: &[u8], unit: i64, command: &str) -> Result<Lifetime, Failure> {
    positive(millis(time, unit, command)?).ok_or_else(|| invalid_time(command).into())
}

fn positive(millis: i64) -> Option<Lifetime> {
    u64::try_from(millis).ok().filter(|&millis| millis > 0).map(Lifetime::Millis)
}

/// EXPIRE and PEXPIRE.
pub(super) fn expire(name: &str, mut words: Arguments, unit: i64) -> Result<Task, Failure> {
    let [mut nx, mut xx, mut gt, mut lt] = [false; 4];
    for option in words.split_off(2) {
        match option.to_ascii_lowercase().as_slice() {
            b"nx" => nx = true,
            b"xx" => xx = true,
            b"gt" => gt = true,
            b"lt" => lt = true,
            _ => return Err(format!("ERR Unsupported option {}", excerpt(&option)).into()),
        }
    }
    if nx && (xx || gt || lt) {
        return Err("ERR NX and XX, GT or LT options at the same time are not compatible".into());
    }
    if gt && lt {
        return Err("ERR GT and LT options at the same time are not compatible".into());
    }
    let [key, time] = take(words, name)?;
    let millis = millis(&time, unit, name)?;
    let task = Task::new([Step::new(key, positive(millis).map_or(Action::Delete, Action::Live))], successes);
    // The present lifetimes that the new one may replace. An endless one is longer than any other.
    let (min, max) = match (nx, gt, lt) {
        (true, ..) => (0, -1),
        (_, true, _) => (0, millis.saturating_sub(1)),
        (.., true) => (millis + 1, i64::MAX),
        _ if xx => (0, i64::MAX),
        _ => return Ok(task),
    };
    Ok(task.only_if(Precondition::Lifetime { min, max, may_be_endless: !xx && !gt }))
}

pub(super) fn persist(key: Vec<u8>) -> Task {
    let live = Step::new(key.clone(), Action::Live(Lifetime::Endless));
    Task::new([Step::new(key, Action::Look), live], |outcomes| {
        number(matches!(outcomes, [Outcome::Found(Entry { lives_ms: Some(_), .. }), ..]).into())
    })
}

pub(super) fn ttl(key: Vec<u8>) -> Task {
    Task { tell: seconds_left, ..pttl(key) }
}

pub(super) fn pttl(key: Vec<u8>) -> Task {
    Task { tells_lifetime: true, ..Task::new([Step::new(key, Action::Look)], millis_left) }
}

/// A key's time to live in milliseconds; −1 if it does not expire, −2 if it does not exist.
fn millis_left(outcomes: &mut [Outcome]) -> Frame {
    match outcomes {
        [Outcome::Found(Entry { lives_ms: Some(millis), .. })] => count(*millis),
        [Outcome::Found(_)] => number(-1),
        _ => number(-2),
    }
}

/// Rounded to the nearest second, as in Redis.
fn seconds_left(outcomes: &mut [Outcome]) -> Frame {
    match millis_left(outcomes) {
        Frame::Number { data: millis @ 0.., .. } => number(millis.saturating_add(SECONDS / 2) / SECONDS),
        frame => frame,
    }
}
