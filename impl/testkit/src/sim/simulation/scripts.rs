//! The trials that follow each run of a cluster. Each does one thing to copy B throughout the run's log, so that no check depends
//! on a fault striking at the right moment, and the trial that fails names the cause.

use std::collections::BTreeSet;
use std::rc::Rc;

use leasehold_engine::support::rng::Rng;
use spec::Slot;

use super::trial::Step;
use crate::sim::checks::order::History;
use crate::sim::workloads::machine::subject::Subject;

/// A shorter log, such as that of a run which failed early, is continued with drawn updates.
const UPDATES_MIN: usize = 128;
/// How many queries are drawn after each update, beside those that servers answered there.
const QUERIES: usize = 2;
/// How many updates lie between two disturbances of B.
const BLOCK: usize = 8;
/// Bytes that parsers and snapshot formats tend to give a meaning.
const SPECIAL_BYTES: &[u8] = b"\0\n \t,:=-\"\\09\x7f\x80\xff";

/// An update, and the queries that follow it.
struct Round {
    slot: Slot,
    update: Rc<[u8]>,
    queries: Vec<Rc<[u8]>>,
}

impl Round {
    fn apply(&self) -> Step {
        Step::Apply(self.slot, Rc::clone(&self.update))
    }

    fn observe(&self) -> impl Iterator<Item = Step> {
        self.queries.iter().cloned().map(Step::Query).chain([Step::Invariants])
    }

    fn steps(&self) -> impl Iterator<Item = Step> {
        [self.apply()].into_iter().chain(self.observe())
    }
}

/// The scripts for a run. The first is plain.
pub(super) fn scripts(subject: &Subject, history: &History, seed: u64) -> Result<Vec<Vec<Step>>, String> {
    let mut rng = Rng::seeded(seed.rotate_left(48));
    let rounds = rounds(subject, history, &mut rng)?;
    let mut of_empty: Vec<_> =
        rounds[0].queries.iter().cloned().chain(history.asked_at(0)).map(Step::Query).collect();
    of_empty.extend([Step::Invariants, Step::Snapshot]);
    let mut scripts = vec![
        [of_empty, in_blocks(&rounds, &[], &[Step::Snapshot])].concat(),
        extra_queries(&rounds),
        restarts(&rounds),
        in_blocks(&rounds, &[Step::Restart, Step::Snapshot], &[Step::Snapshot]),
        restores(&rounds),
        in_blocks(&rounds, &[Step::Freeze], &[Step::WriteView]),
        in_blocks(&rounds, &[Step::PassTime], &[Step::Snapshot]),
    ];
    if subject.tries_malformed {
        scripts.push(malformed(&rounds, &mut rng));
    }
    Ok(scripts)
}

fn rounds(subject: &Subject, history: &History, rng: &mut Rng) -> Result<Vec<Round>, String> {
    let mut updates: Vec<_> = history.updates().collect();
    while updates.len() < UPDATES_MIN {
        let slot = updates.last().map_or(Slot::NONE, |(slot, _)| *slot).next();
        updates.push((slot, subject.draw_update(rng)?.into()));
    }
    let round = |(position, (slot, update))| {
        let mut queries: BTreeSet<_> = history.asked_at(position).collect();
        for _ in 0..QUERIES {
            queries.insert(subject.draw_query(rng)?.into());
        }
        Ok(Round { slot, update, queries: queries.into_iter().collect() })
    };
    (1..).zip(updates).map(round).collect()
}

fn in_blocks(rounds: &[Round], before: &[Step], after: &[Step]) -> Vec<Step> {
    let mut steps = Vec::new();
    for block in rounds.chunks(BLOCK) {
        steps.extend_from_slice(before);
        steps.extend(block.iter().flat_map(Round::steps));
        steps.extend_from_slice(after);
    }
    steps
}

/// A answers few queries, or they would change it as they change B.
fn extra_queries(rounds: &[Round]) -> Vec<Step> {
    let mut steps = Vec::new();
    for block in rounds.chunks(BLOCK) {
        for round in block {
            steps.push(round.apply());
            steps.extend(round.queries.iter().cloned().chain([Rc::default()]).map(Step::ExtraQuery));
        }
        steps.push(Step::Snapshot);
        steps.extend(block.last().into_iter().flat_map(Round::observe));
    }
    steps
}

/// A restart after every update, for state that matters only briefly.
fn restarts(rounds: &[Round]) -> Vec<Step> {
    rounds
        .iter()
        .flat_map(|round| [round.apply(), Step::Restart].into_iter().chain(round.observe()))
        .collect()
}

/// In turn B falls behind and is restored, and runs ahead and is restored.
fn restores(rounds: &[Round]) -> Vec<Step> {
    let mut steps = Vec::new();
    for (index, block) in rounds.chunks(BLOCK).enumerate() {
        let (missed, rest) = block.split_at(if index % 2 == 0 { block.len() / 2 } else { 0 });
        let extra = if missed.is_empty() { rest } else { &[] };
        steps.extend(missed.iter().map(|round| Step::Missed(round.slot, Rc::clone(&round.update))));
        steps.extend(extra.iter().map(|round| Step::Extra(round.slot, Rc::clone(&round.update))));
        steps.extend([Step::Restore, Step::Snapshot]);
        steps.extend(block.iter().flat_map(Round::observe));
        steps.extend(rest.iter().flat_map(Round::steps));
    }
    steps
}

/// Every other update and query is damaged. Invariants are left out: they may rely on what the generators draw.
fn malformed(rounds: &[Round], rng: &mut Rng) -> Vec<Step> {
    let mut steps = vec![Step::Apply(rounds[0].slot, Rc::default())];
    for block in rounds[1..].chunks(BLOCK) {
        for round in block {
            steps.push(Step::Apply(round.slot, perhaps_damaged(&round.update, rng)));
            steps.extend(round.queries.iter().map(|query| Step::Query(perhaps_damaged(query, rng))));
        }
        steps.extend([Step::Snapshot, Step::Restart, Step::Snapshot]);
    }
    steps
}

fn perhaps_damaged(bytes: &[u8], rng: &mut Rng) -> Rc<[u8]> {
    let mut below = |limit: usize| usize::try_from(rng.below(limit as u64)).unwrap_or(0);
    let (mut bytes, at, special) =
        (bytes.to_vec(), below(bytes.len()), SPECIAL_BYTES[below(SPECIAL_BYTES.len())]);
    match below(10) {
        0 => bytes.truncate(at),
        1 => bytes.insert(at, special),
        2 => bytes.push(special),
        3 if at < bytes.len() => bytes[at] = special,
        4 if at < bytes.len() => _ = bytes.remove(at),
        _ => {}
    }
    bytes.into()
}
