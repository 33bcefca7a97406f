//! Clients that change keys, and check their answers against the reference.

use std::rc::Rc;

use leasehold_engine::support::rng::Rng;
use leasehold_store::client::Client;
use leasehold_store::kv::router::{Groups, Router};
use leasehold_store::kv::{
    Action, Change, Condition, Guard, Lifetime, Outcome, Query, Reply, Step, partition_of,
};
use spec::Slot;
use spec::shard::Move;

use super::activity::Activity;
use super::context::{Context, Stage};
use crate::sim::checks::reference::{Fate, tag_step};
use crate::sim::checks::versions::show;
use crate::sim::plan::one_of;

/// Three such values fill a page.
const LARGE_BYTES: usize = 40_000;
/// A transaction that reads a value of so many bytes so often is too much for one reply, and is rolled back.
const TOO_MUCH: (usize, usize) = (5_000, 220);
const LIVES_MS_MAX: u64 = 1_500;

/// Writes until the last writes are due, and then until one has succeeded.
pub(super) async fn write_on<G: Groups>(router: Router<G>, context: Rc<Context>) -> bool {
    let mut rng = context.rng();
    loop {
        let is_last = context.stage.get() >= Stage::LastWrites;
        if write(&router, &context, &mut rng).await && is_last {
            return true;
        }
        router.reach().pause(context.think(&mut rng)).await;
    }
}

/// Makes one change of some kind. Returns whether the store has answered.
pub(super) async fn write<G: Groups>(router: &Router<G>, context: &Context, rng: &mut Rng) -> bool {
    let (mut tag, key) = (context.next_tag(), one_of(rng, &context.data.keys));
    let change = match rng.below(20) {
        0..3 => {
            if context.data.has_large_values {
                tag.resize(LARGE_BYTES, b' ');
            }
            Change::Put { key, value: tag.clone() }
        }
        3..5 => Change::Delete { key },
        5..7 => {
            let Ok(Reply::Outcomes(read)) =
                router.ask(Query::Read(vec![Step::new(key.clone(), Action::Look)])).await
            else {
                return context.ended(Activity::Write, false);
            };
            let condition = match &read[..] {
                [Outcome::Found(entry)] => Condition::UnchangedSince(entry.revision),
                _ => Condition::Absent,
            };
            router.reach().pause(context.think(rng)).await; // So that others write and move it meanwhile.
            let steps = vec![put(&key, tag.clone()), tag_step(&key, tag.clone())];
            Change::Transaction { guards: vec![Guard { key, condition }], steps }
        }
        7 => {
            let (bytes, reads) = TOO_MUCH;
            let gets = std::iter::repeat_n(Step::new(key.clone(), Action::Get), reads);
            Change::steps(
                [put(&key, vec![b'x'; bytes]), tag_step(&key, tag.clone())].into_iter().chain(gets).collect(),
            )
        }
        _ => transaction(context, rng, &key, &tag),
    };
    submit(router, context, change, tag).await
}

/// Steps on up to three keys, some of them conditional.
fn transaction(context: &Context, rng: &mut Rng, first: &[u8], tag: &[u8]) -> Change {
    let mut keys = vec![first.to_vec()];
    keys.extend((0..rng.below(3)).map(|_| one_of(rng, &context.data.keys)));
    keys.sort();
    keys.dedup();
    let condition = |rng: &mut Rng| one_of(rng, &[Condition::Exists, Condition::Absent]);
    let mut steps = vec![tag_step(first, tag.into())];
    for key in keys {
        let lifetime = Lifetime::Millis(1 + rng.below(LIVES_MS_MAX));
        let action = match rng.below(12) {
            0..4 => Action::Put { value: tag.into(), lifetime: Lifetime::Endless },
            4 => Action::Put { value: tag.into(), lifetime },
            5 => Action::Live(lifetime),
            6 | 7 => Action::Add(1),
            8 => Action::Append(b"7".into()),
            _ => Action::Delete,
        };
        let step = Step::new(key, action);
        steps.push(if rng.percent(15) { step.only_if(condition(rng)) } else { step });
    }
    let guards =
        rng.percent(20).then(|| Guard { key: one_of(rng, &context.data.keys), condition: condition(rng) });
    Change::Transaction { guards: guards.into_iter().collect(), steps }
}

fn put(key: &[u8], value: Vec<u8>) -> Step {
    Step::new(key, Action::Put { value, lifetime: Lifetime::Endless })
}

/// Gives a key a new value. Returns whether that was acknowledged.
pub(super) async fn overwrite<G: Groups>(router: &Router<G>, context: &Context, key: &[u8]) -> bool {
    let tag = context.next_tag();
    submit(router, context, Change::Put { key: key.into(), value: tag.clone() }, tag).await
}

pub(super) async fn submit<G: Groups>(
    router: &Router<G>,
    context: &Context,
    change: Change,
    tag: Vec<u8>,
) -> bool {
    let answer = router.change(change.clone()).await;
    let checked = match (&answer, &change) {
        (_, Change::Delete { .. }) => Ok(()), // It has no room for a tag.
        (Ok((_, Reply::Unmet(_) | Reply::TooMuch)), _) => deny(context, &tag),
        (Ok((revision, reply)), _) => acknowledge(context, &change, &tag, *revision, reply),
        (Err(error), _) if error.to_string().to_lowercase().contains("nothing was changed") => {
            deny(context, &tag)
        }
        (Err(_), _) => Ok(()),
    };
    context.check(format_args!("the write {}", show(&tag)), checked);
    context.ended(Activity::Write, answer.is_ok())
}

fn deny(context: &Context, tag: &[u8]) -> Result<(), String> {
    match context.reference.borrow_mut().fates.insert(tag.into(), Fate::Denied) {
        Some(_) => Err("it was applied, but its client was told that nothing was changed".into()),
        None => Ok(()),
    }
}

fn acknowledge(
    context: &Context,
    change: &Change,
    tag: &[u8],
    revision: Slot,
    reply: &Reply,
) -> Result<(), String> {
    let mut reference = context.reference.borrow_mut();
    let Some(&Fate::Applied(version, ref outcomes)) = reference.fates.get(tag) else {
        return Err(format!("it is answered with {reply:?}, but was not applied"));
    };
    if let (Change::Transaction { steps, .. }, Reply::Outcomes(told)) = (change, reply) {
        let writes = steps.iter().zip(told).filter(|(step, _)| !step.only_reads());
        if !writes.map(|(step, outcome)| (&step.key, outcome)).eq(outcomes) {
            return Err(format!("it is answered with {told:?} instead of {:?}", outcomes.values()));
        }
    }
    // A change across groups has no one revision.
    let is_told = revision != Slot::NONE;
    let keys = if is_told { reference.history.keys_of(version).to_vec() } else { Vec::new() };
    keys.iter().try_for_each(|key| reference.history.note_revision(key, version, revision))
}

/// Moves the partitions of single keys, so that these move far more often than the operator's commands would have them.
pub(super) async fn move_keys(client: Client, context: Rc<Context>) -> bool {
    let mut rng = context.rng();
    while context.stage.get() < Stage::LastCommand {
        let partition = partition_of(&one_of(&mut rng, &context.data.all_keys()), context.data.groups);
        let (from, mut others) =
            (context.topology.borrow().owner(partition), context.topology.borrow().open());
        others.remove(&from);
        if !others.is_empty() {
            let way = Move { from, to: one_of(&mut rng, &Vec::from_iter(others)) };
            // Twice, as `Mover::Client` says.
            let moved = client.store().move_partitions(vec![partition; 2], way).await;
            context.ended(Activity::Move, matches!(moved, Ok(true)));
        }
        client.pause(context.think(&mut rng)).await;
    }
    true
}
