//! What clients do with a key-value store that several groups share: they pay each other, look whether the money is all there, and take
//! partitions from group to group. They may die at any time, and no payment may happen in part, twice, or be forgotten.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use spec::shard::{DIRECTORY, GroupId, Move};

use crate::kv::router::{Groups, Router, Scan};
use crate::kv::{Action, Change, Condition, Entry, Guard, Outcome, Question, Reply, Step, partition_of};
use crate::rng::Rng;

const ACCOUNTS: u64 = 8;
const MONEY: i64 = 100;

/// What clients know to have done.
#[derive(Clone, Default, Debug)]
pub(crate) struct SharedCounts(Arc<Mutex<Counts>>);

#[derive(Default, Debug)]
pub(crate) struct Counts {
    /// How often each client has paid, for certain and at most.
    payments: BTreeMap<usize, (i64, i64)>,
    /// How often partitions have moved.
    pub(crate) moves: u64,
    /// How many groups were founded.
    pub(crate) founded: u64,
    /// How many were removed.
    pub(crate) removed: u64,
    /// How often the members of one have changed.
    pub(crate) changes: u64,
    /// How often somebody has seen all the money.
    pub(crate) audits: u64,
}

impl Counts {
    /// How many payments there were for certain.
    pub(crate) fn paid(&self) -> i64 {
        self.payments.values().map(|(certain, _)| certain).sum()
    }
}

impl SharedCounts {
    pub(crate) fn with<T>(&self, act: impl FnOnce(&mut Counts) -> T) -> T {
        act(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

/// A client of the store.
pub(crate) struct Client<G> {
    pub(crate) router: Router<G>,
    /// How many groups there were at first.
    pub(crate) groups: u16,
    pub(crate) rng: Rng,
    /// How long it thinks between two things that it does, at most.
    pub(crate) thinks: Duration,
    pub(crate) shared: SharedCounts,
}

impl<G: Groups> Client<G> {
    /// Goes on with one of these things for ever, by its number.
    pub(crate) async fn work(self, me: usize) {
        while self.open().await.is_err() {}
        match me % 4 {
            0 => self.audit().await,
            1 => self.rearrange().await,
            _ => self.pay(me).await,
        }
    }

    /// Has the accounts opened, unless somebody else has.
    pub(crate) async fn open(&self) -> Result<(), G::Error> {
        let all = (0..ACCOUNTS).map(|index| add(format!("account {index}"), 0));
        let steps = all.chain([add("account 0", MONEY)]).collect();
        let guards = vec![Guard { key: b"account 0".to_vec(), condition: Condition::Absent }];
        self.router.change(Change::Transaction { guards, steps }).await.map(drop)
    }

    async fn think(&mut self) {
        let most = u64::try_from(self.thinks.as_nanos()).unwrap_or(u64::MAX);
        if most > 0 {
            self.router.reach().pause(Duration::from_nanos(self.rng.below(most))).await;
        }
    }

    /// Moves money, and counts on a key of its own how often it did.
    async fn pay(mut self, me: usize) {
        loop {
            self.think().await;
            let (from, to) = (self.account(), self.account());
            let counter = format!("client {me}");
            let steps = vec![add(from.clone(), -1), add(to, 1), add(counter.clone(), 1)];
            let solvent = Guard { key: from, condition: Condition::Exists };
            self.shared.with(|counts| counts.payments.entry(me).or_default().1 += 1);
            match self.router.change(Change::Transaction { guards: vec![solvent], steps }).await {
                Ok((_, Reply::Outcomes(outcomes))) => {
                    let is_number = |outcome: &Outcome| matches!(outcome, Outcome::Number(_));
                    assert!(outcomes.len() == 3 && outcomes.iter().all(is_number), "{outcomes:?}");
                    let acknowledged = self.shared.with(|counts| {
                        let (certain, _) = counts.payments.entry(me).or_default();
                        *certain += 1;
                        *certain
                    });
                    if let Ok(Reply::Found(value)) =
                        self.router.ask(Question::Get { key: counter.into() }).await
                    {
                        assert!(number(&value) >= acknowledged, "an acknowledged change is not seen");
                    }
                }
                Err(_) => {}
                other => panic!("{:?} is no answer to a payment", other.ok()),
            }
        }
    }

    /// Looks whether the money is always the same: in one transaction, and in pages while everything is frozen.
    async fn audit(mut self) {
        loop {
            self.think().await;
            let of_entry = |entry: &Entry| number(&entry.value);
            let total = if self.rng.percent(50) {
                let keys =
                    (0..ACCOUNTS).map(|index| Step::new(format!("account {index}"), Action::Get)).collect();
                let Ok(reply) = self.router.ask(Question::Read(keys)).await else { continue };
                let Reply::Outcomes(outcomes) = reply else { panic!("{reply:?}") };
                let of =
                    |outcome: &Outcome| if let Outcome::Found(entry) = outcome { of_entry(entry) } else { 0 };
                outcomes.iter().map(of).sum::<i64>()
            } else {
                let Ok(frozen) = self.router.freeze().await else { continue };
                let scan = Scan { prefix: b"account".into(), after: None, max: u32::MAX, values: true };
                let page = self.router.scan(scan).await;
                let (Ok(true), Ok((found, false, _))) = (self.router.thaw(&frozen).await, page) else {
                    continue;
                };
                found.iter().map(|(_, entry)| of_entry(entry)).sum()
            };
            assert_eq!(total, MONEY, "an audit has found so much");
            self.shared.with(|counts| counts.audits += 1);
        }
    }

    /// Takes partitions from group to group.
    async fn rearrange(mut self) {
        loop {
            self.think().await;
            let Ok(owners) = self.router.partitions().await else { continue };
            let partition = partition_of(&self.account(), self.groups);
            let from = owners[usize::from(partition)];
            let others: Vec<_> = self.router.groups().into_iter().filter(|&group| group != from).collect();
            let to = others[usize::try_from(self.rng.below(others.len() as u64)).unwrap_or(0)];
            if let Ok(true) = self.router.move_partitions(&[partition], Move { from, to }).await {
                self.shared.with(|counts| counts.moves += 1);
            }
        }
    }

    fn account(&mut self) -> Vec<u8> {
        format!("account {}", self.rng.below(ACCOUNTS)).into()
    }
}

/// Empties a group and removes it, while others go on moving partitions there.
pub(crate) async fn remove<G: Groups>(router: &Router<G>, group: GroupId, shared: &SharedCounts) {
    while !matches!(router.remove(group).await, Ok(true)) {
        let Ok(owners) = router.partitions().await else { continue };
        let own: Vec<_> = (0..).zip(owners).filter(|&(_, owner)| owner == group).map(|(it, _)| it).collect();
        let _ = router.move_partitions(&own, Move { from: group, to: DIRECTORY }).await;
    }
    shared.with(|counts| counts.removed += 1);
}

/// Ends what clients have left, as the servers' stewards do.
pub(crate) async fn tend<G: Groups>(router: Router<G>, every: Duration) {
    let mut known = BTreeMap::<GroupId, BTreeSet<_>>::new();
    loop {
        router.reach().pause(every).await;
        let _ = router.learn().await;
        for group in router.groups() {
            let _ = router.tend(group, known.entry(group).or_default()).await; // It is looked at again.
        }
    }
}

/// Whether a group's store has nothing to do with others any more.
pub(crate) fn is_settled(query: impl Fn(&[u8]) -> Vec<u8>) -> bool {
    let unfinished = Reply::decode(&query(&Question::Unfinished.encode()));
    unfinished == Ok(Reply::Unfinished { prepared: Vec::new(), committed: Vec::new() })
}

/// What must hold when everything has come to an end: `stores` answer the questions that the groups' stores are asked.
///
/// # Errors
/// What does not.
pub(crate) fn check<Q: Fn(&[u8]) -> Vec<u8>>(
    stores: impl IntoIterator<Item = Q>,
    shared: &SharedCounts,
) -> Result<(), String> {
    let mut all = BTreeMap::new();
    let everything = Question::Scan { prefix: Vec::new(), after: None, max: u32::MAX, values: true };
    for query in stores {
        let reply = Reply::decode(&query(&everything.encode()));
        let Ok(Reply::Scanned { entries, more: false, .. }) = reply else {
            return Err(format!("a store says {reply:?}"));
        };
        for (key, entry) in entries {
            let name = String::from_utf8_lossy(&key).into_owned();
            if all.insert(name.clone(), number(&entry.value)).is_some() {
                return Err(format!("'{name}' is in two groups"));
            }
        }
    }
    let money: i64 = all.iter().filter(|(key, _)| key.starts_with("account")).map(|(_, value)| value).sum();
    // Where next to nothing was answered, nobody may have opened the accounts.
    if money != MONEY && !all.is_empty() {
        return Err(format!("there are {money} in the accounts, and {MONEY} were paid in"));
    }
    shared.with(|counts| {
        let miscounted = counts.payments.iter().find_map(|(client, (certain, at_most))| {
            let counted = all.get(&format!("client {client}")).copied().unwrap_or(0);
            (!(*certain..=*at_most).contains(&counted)).then(|| {
                format!("client {client} has paid {certain} to {at_most} times, and {counted} were counted")
            })
        });
        miscounted.map_or(Ok(()), Err)
    })
}

fn add(key: impl Into<Vec<u8>>, by: i64) -> Step {
    Step::new(key, Action::Add(by))
}

fn number(value: &[u8]) -> i64 {
    let text = String::from_utf8_lossy(value);
    text.parse().unwrap_or_else(|_| panic!("'{text}' is no number"))
}
