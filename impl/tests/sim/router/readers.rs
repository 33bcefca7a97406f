//! Every read is judged by the states that the store really had during it, and every key's revisions must rise, while keys come, go
//! and move, a group is removed, servers restart and readers die.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;

use leasehold_store::kv::control::Control;
use leasehold_store::kv::{Change, Lifetime, Outcome, end_all, partition_of};

use super::*;

const KEYS: [&str; 4] = ["a", "b", "c", "d"];
/// Written by one client only, and absent most of the time.
const LOCK: &str = "lock";

type State = BTreeMap<Vec<u8>, Vec<u8>>;

#[derive(Default)]
struct Judge {
    states: RefCell<Vec<State>>,
    reads: Cell<u64>,
    tokens: Cell<u64>,
}

impl Judge {
    /// Notes what the store holds, with each transaction as its coordinator has decided so far.
    fn note(&self, world: &World) {
        let mut stores: BTreeMap<_, _> =
            (0..).zip(world.stores.iter().map(|(store, _)| store.clone())).collect();
        end_all(&mut stores);
        let pairs =
            stores.values().flat_map(Store::entries).map(|(key, value, _)| (key.into(), value.into()));
        self.states.borrow_mut().push(pairs.collect());
    }

    fn now(&self) -> usize {
        self.states.borrow().len() - 1
    }

    fn check(&self, what: &str, begun: usize, fits: impl Fn(&State) -> bool) {
        assert!(
            self.states.borrow()[begun..].iter().any(fits),
            "{what} has found no state that the store had"
        );
        self.reads.set(self.reads.get() + 1);
    }
}

fn put(key: &str, value: u64) -> Step {
    Step::new(key, Action::Put { value: value.to_string().into(), lifetime: Lifetime::Endless })
}

/// Few values, so that a key often returns to an earlier one.
async fn write(router: Router<Simulated>, mut rng: Rng) {
    loop {
        let count = if rng.percent(20) { 2 } else { 1 };
        let step = |_| match (KEYS[place(&mut rng, KEYS.len())], rng.below(3)) {
            (key, 0) => Step::new(key, Action::Delete),
            (key, value) => put(key, value),
        };
        let change = Change::steps((0..count).map(step).collect());
        let _ = router.change(change).await;
    }
}

async fn read(router: Router<Simulated>, mut rng: Rng, judge: Rc<Judge>) {
    loop {
        let begun = judge.now();
        match rng.below(4) {
            0 => {
                let Ok(Ok(count)) = router.count().await else { continue };
                judge.check("a count", begun, |state| state.len() as u64 == count);
            }
            1 => {
                let Ok(Ok(Some(keys))) = router.keys(b"", |_| true, 9, 99).await else { continue };
                judge.check("a list of keys", begun, |state| state.keys().eq(&keys));
            }
            2 => {
                let Ok(Ok(mut listing)) = router.list(b"", true).await else { continue };
                let Ok(Ok(page)) = router.next_page(&mut listing).await else { continue };
                let found: State =
                    page.into_iter().flatten().map(|(key, entry)| (key, entry.value)).collect();
                judge.check("a list of pairs", begun, |state| *state == found);
            }
            _ => {
                let question = Question::Read(KEYS.map(|key| Step::new(key, Action::Get)).into());
                let Ok(reply) = router.ask(question).await else { continue };
                let Reply::Outcomes(outcomes) = reply else { panic!("{reply:?}") };
                let value =
                    |outcome: Outcome| if let Outcome::Found(it) = outcome { Some(it.value) } else { None };
                let found: Vec<_> = outcomes.into_iter().map(value).collect();
                judge.check("a read", begun, |state| {
                    found == KEYS.map(|key| state.get(key.as_bytes()).cloned())
                });
            }
        }
    }
}

async fn take_and_release(router: Router<Simulated>, judge: Rc<Judge>) {
    let mut last = Slot::NONE;
    loop {
        if let Ok((token, _)) = router.change(Change::steps(vec![put(LOCK, 1)])).await {
            assert!(token > last, "the revision {token} follows {last}");
            last = token;
            judge.tokens.set(judge.tokens.get() + 1);
        }
        let _ = router.change(Change::Delete { key: LOCK.into() }).await;
        for _ in 0..3 {
            router.reach().pause(Duration::ZERO).await;
        }
    }
}

async fn rearrange(router: Router<Simulated>, mut rng: Rng, removes: bool) {
    for moves in 0_u32.. {
        let key = if rng.percent(50) { LOCK } else { KEYS[place(&mut rng, KEYS.len())] };
        let partition = partition_of(key.as_bytes(), GROUPS);
        let Ok(owners) = router.partitions().await else { continue };
        let to = u16::try_from(rng.below(GROUPS.into())).unwrap();
        let way = Move { from: owners[usize::from(partition)], to };
        if way.from != way.to {
            let _ = router.move_partitions(&[partition], way).await;
        }
        if removes && moves == 15 {
            payments::remove(&router, 1, &SharedCounts::default()).await;
        }
    }
}

fn run(seed: u64) -> (u64, u64) {
    let (mut rng, groups, judge) = (Rng::seeded(seed), Simulated::new(), Rc::new(Judge::default()));
    groups.world(|world| {
        for (store, slot) in &mut world.stores {
            *slot = 1 + rng.below(10_000); // So a key's new group is often behind its old one.
            if !seed.is_multiple_of(4) {
                store.apply(Slot(*slot), &Control::Begin(u64::MAX).encode());
            }
        }
        judge.note(world);
    });
    let router = || Router::new(groups.clone(), GROUPS);
    let fork = |rng: &mut Rng| Rng::seeded(rng.next_u64());
    let reader = |rng: &mut Rng| -> Task { Box::pin(read(router(), fork(rng), Rc::clone(&judge))) };
    let mut tasks: Vec<Task> = vec![
        reader(&mut rng),
        reader(&mut rng),
        Box::pin(write(router(), fork(&mut rng))),
        Box::pin(write(router(), fork(&mut rng))),
        Box::pin(take_and_release(router(), Rc::clone(&judge))),
        Box::pin(rearrange(router(), fork(&mut rng), seed % 10 == 1)),
    ];
    let slots = || groups.world(|world| world.stores.iter().map(|(_, slot)| slot).sum::<u64>());
    for _ in 0..6_000 {
        let at = place(&mut rng, tasks.len());
        if at < 2 && rng.below(500) == 0 {
            tasks[at] = reader(&mut rng);
        }
        assert!(tasks[at].as_mut().poll(&mut Context::from_waker(Waker::noop())).is_pending());
        let before = slots();
        groups.step(&mut rng, true);
        if slots() != before {
            groups.world(|world| judge.note(world));
        }
        if rng.below(100) == 0 {
            groups.world(|world| {
                let (store, _) = &mut world.stores[place(&mut rng, GROUPS.into())];
                store.restore(&store.snapshot().unwrap()).unwrap();
            });
        }
    }
    (judge.reads.get(), judge.tokens.get())
}

#[needs::long]
#[test]
fn every_read_finds_a_state_that_the_store_had_and_revisions_only_rise() {
    let runs = seeds::run(seeds::chosen(40), |seed| Ok(run(seed)));
    let (seeds, (reads, tokens)) =
        (runs.len() as u64, runs.iter().fold((0, 0), |sum, run| (sum.0 + run.0, sum.1 + run.1)));
    assert!(reads > 20 * seeds && tokens > 20 * seeds, "{reads} reads, {tokens} tokens");
}
