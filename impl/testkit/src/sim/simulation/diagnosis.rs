//! Runs trials, shrinks one that fails, and infers the cause from what is left of it.

use std::rc::Rc;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use super::failure::{Cause, Explanation};
use super::shrink::shrink;
use super::trial::{Case, Step, Transcript, disturb, record, repeat};
use crate::sim::checks::symptom::{Output, Symptom};
use crate::sim::workloads::machine::subject::Subject;

/// How often a script is repeated before it counts as deterministic. Two keys of a hash map swap in every other copy.
const REPEATS: usize = 32;
/// And for how long at least, so that a clock of milliseconds ticks.
const REPEAT_FOR: Duration = Duration::from_millis(2);
/// Long enough that a clock of seconds ticks.
const SLOW_TICK: Duration = Duration::from_millis(1_100);
/// After this, shrinking settles for what it has.
const SHRINK_FOR: Duration = Duration::from_secs(30);
/// How many steps of a case a report lists.
const STEPS_SHOWN: usize = 40;

/// Runs a script on both copies. Returns A's outputs.
pub(super) fn try_script(subject: &Rc<Subject>, steps: &[Step]) -> Result<Transcript, Case> {
    let transcript = record(subject, steps)?;
    if let Err(case) = disturb(subject, steps, &transcript) {
        if !case.is_plain() {
            // The control: what was done to B is to blame only if undisturbed copies agree.
            repeat_often(subject, &case.steps, &transcript)?;
        }
        return Err(case);
    }
    Ok(transcript)
}

fn repeat_often(subject: &Rc<Subject>, steps: &[Step], transcript: &Transcript) -> Result<(), Case> {
    let (begun, mut repeats) = (Instant::now(), 0);
    while repeats < REPEATS || begun.elapsed() < REPEAT_FOR {
        repeat(subject, steps, transcript)?;
        repeats += 1;
    }
    Ok(())
}

/// Repeats a script until a clock of seconds has ticked.
pub(super) fn across_a_tick(subject: &Rc<Subject>, steps: &[Step], transcript: &Transcript) -> Option<Case> {
    until_a_tick(|| repeat(subject, steps, transcript).err())
}

fn until_a_tick(attempt: impl Fn() -> Option<Case>) -> Option<Case> {
    let begun = Instant::now();
    loop {
        let is_last = begun.elapsed() >= SLOW_TICK;
        match attempt() {
            None if !is_last => {}
            outcome => return outcome,
        }
    }
}

/// Shrinks a case and names its cause.
pub(super) fn explain(subject: &Rc<Subject>, found: &Case) -> Explanation {
    let mut case = smallest(subject, found.clone());
    if let Some(restarted) = with_restarts(subject, &case) {
        case = smallest(subject, restarted);
    }
    // A clock of seconds may tick during one attempt, but not during three in a row.
    let passes = |_| fails_again(subject, &case, &case.steps).is_none();
    let needs_time = is_nondeterministic(&case) && (0..3).any(passes);
    if needs_time {
        case = with_one_update(subject, &case).unwrap_or(case);
    }
    let slot = found.steps.iter().rev().find_map(|step| step.plain()?.slot());
    let place = slot.map_or("before the first update".into(), |slot| format!("at slot {slot}"));
    Explanation {
        cause: cause(subject, &case),
        seen: format!("in a trial outside the cluster, {place}, {}", describe_symptom(found)),
        case: describe(&case),
        updates: case.steps.iter().filter_map(Step::slot).count(),
        needs_time,
    }
}

fn is_nondeterministic(case: &Case) -> bool {
    case.is_plain() && matches!(case.symptom, Symptom::Differs { .. })
}

fn fails_again(subject: &Rc<Subject>, case: &Case, steps: &[Step]) -> Option<Case> {
    let outcome = record(subject, steps).and_then(|transcript| {
        if case.is_plain() {
            repeat_often(subject, steps, &transcript)
        } else {
            disturb(subject, steps, &transcript)
        }
    });
    outcome.err().filter(|again| again.symptom.is_like(&case.symptom))
}

fn smallest(subject: &Rc<Subject>, mut case: Case) -> Case {
    let begun = Instant::now();
    shrink(case.steps.clone(), |steps| {
        let again = (begun.elapsed() < SHRINK_FOR).then(|| fails_again(subject, &case, steps)).flatten();
        again.map(|again| case = again).is_some()
    });
    case
}

/// The case with new machines in place of restores over old state, if it still fails: then the old state is not to blame.
fn with_restarts(subject: &Rc<Subject>, case: &Case) -> Option<Case> {
    case.steps.iter().find(|step| matches!(step, Step::Restore))?;
    let restart = |step: &Step| if matches!(step, Step::Restore) { Step::Restart } else { step.clone() };
    fails_again(subject, case, &case.steps.iter().map(restart).collect::<Vec<_>>())
}

/// Shrinks a case that a slow clock causes. Every attempt needs a tick, so all single updates are tried across the same one.
fn with_one_update(subject: &Rc<Subject>, case: &Case) -> Option<Case> {
    let (last, earlier) = case.steps.split_last()?;
    let pairs =
        earlier.iter().filter(|step| step.slot().is_some()).map(|step| vec![step.clone(), last.clone()]);
    let recorded = |steps: Vec<Step>| Some((record(subject, &steps).ok()?, steps));
    let scripts: Vec<_> = [vec![last.clone()]].into_iter().chain(pairs).filter_map(recorded).collect();
    until_a_tick(|| scripts.iter().find_map(|(transcript, steps)| repeat(subject, steps, transcript).err()))
}

fn cause(subject: &Rc<Subject>, case: &Case) -> Cause {
    let has = |is_wanted: fn(&Step) -> bool| case.steps.iter().any(is_wanted);
    match &case.symptom {
        Symptom::Failed { .. } => Cause::SnapshotError,
        Symptom::Panicked { .. } if case.is_plain() || !case.steps.last().is_some_and(Step::is_plain) => {
            Cause::Panic
        }
        Symptom::Broken { .. } if case.is_plain() => Cause::Invariant,
        Symptom::Differs { output: Output::View, .. } => Cause::FrozenView,
        Symptom::Differs { first, second, .. } if case.is_plain() => {
            let is_order = is_permutation(first, second) || outputs_recur(subject, &case.steps);
            if is_order && !shows_the_time(first, second) { Cause::IterationOrder } else { Cause::Clock }
        }
        _ if has(|step| matches!(step, Step::ExtraQuery(_))) => Cause::QueryWrites,
        _ if has(|step| matches!(step, Step::PassTime)) => Cause::LocalTime,
        _ if has(|step| matches!(step, Step::Restore)) => Cause::RestoreKeepsState,
        // With a fixed hasher, the order still depends on the map's past.
        Symptom::Differs { output: Output::Snapshot, first, second } if is_permutation(first, second) => {
            Cause::IterationOrder
        }
        _ if has(|step| matches!(step, Step::Restart)) => Cause::IncompleteSnapshot,
        _ => Cause::Unexplained,
    }
}

fn is_permutation(first: &[u8], second: &[u8]) -> bool {
    let (mut first, mut second) = (first.to_vec(), second.to_vec());
    first.sort_unstable();
    second.sort_unstable();
    first == second
}

/// Whether an output comes back after another. The few orders of a small map do, and the readings of a clock do not.
fn outputs_recur(subject: &Rc<Subject>, steps: &[Step]) -> bool {
    let mut outputs: Vec<_> = (0..4 * REPEATS).filter_map(|_| record(subject, steps).ok()).collect();
    outputs.dedup();
    (1..outputs.len()).any(|index| outputs[..index].contains(&outputs[index]))
}

/// Whether two values hold different numbers, in decimal or in eight bytes, that are within an hour of the Unix time in some unit.
fn shows_the_time(first: &[u8], second: &[u8]) -> bool {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs();
    let is_now =
        |number: &u64| [0, 3, 6, 9].iter().any(|&unit| (number / 10_u64.pow(unit)).abs_diff(now) < 3_600);
    let times = |bytes: &[u8]| {
        let digits = bytes.split(|byte| !byte.is_ascii_digit());
        let decimal = digits.filter_map(|digits| str::from_utf8(digits).ok()?.parse().ok());
        let words = bytes.windows(8).filter_map(|word| <[u8; 8]>::try_from(word).ok());
        let binary = words.flat_map(|word| [u64::from_le_bytes(word), u64::from_be_bytes(word)]);
        decimal.chain(binary).filter(is_now).collect::<Vec<u64>>()
    };
    times(first) != times(second)
}

fn describe_symptom(case: &Case) -> String {
    let is_alone = case.is_plain() && !is_nondeterministic(case);
    case.symptom.describe("copy A", if is_alone { "the machine" } else { "copy B" })
}

fn describe(case: &Case) -> String {
    let copies = if case.is_plain() && !is_nondeterministic(case) {
        "a new machine"
    } else {
        "two new copies, A and B"
    };
    let mut text = format!("The smallest case found needs no cluster, only {copies}:");
    let hidden = case.steps.len().saturating_sub(STEPS_SHOWN);
    if hidden > 0 {
        text.push_str(&format!("\n  ({hidden} earlier steps)"));
    }
    for (index, step) in case.steps.iter().enumerate().skip(hidden) {
        text.push_str(&format!("\n  {}. {}", index + 1, step.describe()));
    }
    format!("{text}\n  Then {}", describe_symptom(case))
}
