//! The router's clients in these tests pay each other, audit the total, and move partitions between groups.
//! They may die at any time, and no payment may be partial, duplicated or lost.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use leasehold_engine::rng::Rng;
use leasehold_store::kv::router::{Groups, Router, Scan};
use leasehold_store::kv::{
    Action, Change, Condition, Entry, Guard, Outcome, Question, Reply, Step, partition_of,
};
use spec::shard::{DIRECTORY, GroupId, Move};

const ACCOUNTS: u64 = 8;
const MONEY: i64 = 100;

/// Operation counts as observed by the clients.
#[derive(Clone, Default, Debug)]
pub(crate) struct SharedCounts(Arc<Mutex<Counts>>);

#[derive(Default, Debug)]
pub(crate) struct Counts {
    /// Lower and upper bound on each client's number of payments.
    payments: BTreeMap<usize, (i64, i64)>,
    /// How often partitions have moved.
    pub(crate) moves: u64,
    /// How many groups were removed.
    pub(crate) removed: u64,
    /// Number of successful audits.
    pub(crate) audits: u64,
}

impl Counts {
    /// Number of acknowledged payments.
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
    /// Initial number of groups.
    pub(crate) groups: u16,
    pub(crate) rng: Rng,
    pub(crate) shared: SharedCounts,
}

impl<G: Groups> Client<G> {
    /// Runs the workload selected by `me`, for ever.
    pub(crate) async fn work(self, me: usize) {
        while self.open().await.is_err() {}
        match me % 4 {
            0 => self.audit().await,
            1 => self.rearrange().await,
            _ => self.pay(me).await,
        }
    }

    /// Opens the accounts, unless another client already has.
    pub(crate) async fn open(&self) -> Result<(), G::Error> {
        let all = (0..ACCOUNTS).map(|index| add(format!("account {index}"), 0));
        let steps = all.chain([add("account 0", MONEY)]).collect();
        let guards = vec![Guard { key: b"account 0".to_vec(), condition: Condition::Absent }];
        self.router.change(Change::Transaction { guards, steps }).await.map(drop)
    }

    /// Moves money, and counts its payments in a key of its own.
    async fn pay(mut self, me: usize) {
        loop {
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
                other => panic!("{:?} is not a valid response to a payment", other.ok()),
            }
        }
    }

    /// Checks that the total is constant, either in one transaction or by a paged scan of the frozen store.
    async fn audit(mut self) {
        loop {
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

    /// Moves partitions between groups.
    async fn rearrange(mut self) {
        loop {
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

/// Whether a group's store has no unfinished cross-group operations.
pub(crate) fn is_settled(query: impl Fn(&[u8]) -> Vec<u8>) -> bool {
    let unfinished = Reply::decode(&query(&Question::Unfinished.encode()));
    unfinished == Ok(Reply::Unfinished { prepared: Vec::new(), committed: Vec::new() })
}

/// Checks the end-of-run invariants. `stores` has one query function per group.
///
/// # Errors
/// Describes the violated invariant.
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
    // If almost no request was answered, the accounts may never have been opened.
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
