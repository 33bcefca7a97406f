//! `leasehold demo --groups`: payments across groups, while keys move, a leader dies, and a group is added.

use std::fmt;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use leasehold_engine::support::error::Error;
use leasehold_engine::support::rng::Rng;
use leasehold_engine::wire::status::ServerRole;
use leasehold_node::exit::Failure;
use leasehold_store::client::{StoreClient, poll_group};
use leasehold_store::kv::{Action, Outcome as Done, Step};
use serde_json::{Value, json};

use super::{Demo, JSON_SCHEMA, STEP_TIMEOUT};
use crate::cmd::{groups, kv};

const ACCOUNTS: u64 = 100;
const EACH: i64 = 10;
/// Number of concurrent payers.
const PAYERS: u64 = 4;
/// How long payments continue after each stage.
const WATCH: Duration = Duration::from_secs(1);

pub(super) struct Outcome {
    payments: u64,
    longest: Duration,
}

impl Outcome {
    pub(super) fn object(&self) -> Value {
        let longest = u64::try_from(self.longest.as_millis()).unwrap_or(u64::MAX);
        json!({"schema": JSON_SCHEMA, "command": "demo", "payments": self.payments, "longest_ms": longest, "lost": 0})
    }
}

impl fmt::Display for Outcome {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (payments, ms) = (self.payments, self.longest.as_millis());
        write!(
            f,
            "{payments} payments, of which none took longer than {ms} ms, and no money was made or lost"
        )
    }
}

/// Counters and a stop flag, shared by the payers.
#[derive(Default)]
struct Book {
    is_over: AtomicBool,
    payments: AtomicU64,
    longest_us: AtomicU64,
}

impl Demo {
    /// Runs the multi-group demo.
    pub(super) fn pay(&mut self, groups: u16) -> Result<Outcome, Failure> {
        eprintln!(
            "{groups} groups share the keys. Each has the same three servers, and a leader of its own."
        );
        let store = self.client.store();
        let open = (0..ACCOUNTS).map(|account| Step::new(key(account), Action::Add(EACH))).collect();
        store.steps(open).wait().map_err(|error| kv::failure(&error))?;
        let (total, book) = (EACH * i64::try_from(ACCOUNTS).unwrap_or(0), Book::default());
        eprintln!(
            "{ACCOUNTS} accounts have {total} together. From now on money goes from one to another, mostly of another group."
        );
        thread::scope(|scope| {
            let (store, book) = (&store, &book);
            let payers: Vec<_> =
                (0..PAYERS).map(|seed| scope.spawn(move || pay(store, seed, book))).collect();
            let told = self.rearrange(groups, store, total, book);
            book.is_over.store(true, Ordering::Relaxed);
            for payer in payers {
                payer.join().expect("a payer does not panic").map_err(|error| kv::failure(&error))?;
            }
            told
        })?;
        check(&store, total)?;
        let longest = Duration::from_micros(book.longest_us.into_inner());
        eprintln!();
        Ok(Outcome { payments: book.payments.into_inner(), longest })
    }

    fn rearrange(
        &mut self,
        groups: u16,
        store: &StoreClient,
        total: i64,
        book: &Book,
    ) -> Result<(), Failure> {
        let watch = |demo: &Self| {
            let before = book.payments.load(Ordering::Relaxed);
            thread::sleep(WATCH);
            demo.check_interrupt()?;
            check(store, total)?;
            let paid = book.payments.load(Ordering::Relaxed) - before;
            eprintln!("{paid} payments later there is still {total}.");
            Ok::<_, Failure>(())
        };
        watch(self)?;

        eprintln!("\nMoving all keys of group 0 to the others …");
        let (moved, longest) = groups::divide(store, (1..groups).collect())?;
        eprintln!(
            "{moved} partitions of keys have moved. Nobody waited longer than {} ms for one.",
            longest.as_millis()
        );
        watch(self)?;

        let last = groups - 1;
        let leader = self.leader_of(last)?;
        eprintln!("\nKilling server {leader}, which leads group {last} …");
        self.servers.kill(leader)?;
        watch(self)?;
        self.servers.launch(leader)?;

        let added = groups::add(store, None)?;
        eprintln!(
            "\nServer {leader} is back, and there is another group, {added}. Every group gets its share …"
        );
        let (moved, _) = groups::divide(store, (0..=added).collect())?;
        eprintln!("{moved} partitions have moved.");
        watch(self)
    }

    fn leader_of(&self, group: u16) -> Result<u8, Failure> {
        let begun = Instant::now();
        while begun.elapsed() < STEP_TIMEOUT {
            let heard =
                poll_group(&self.destination, group, Duration::from_millis(200)).map_err(Failure::runtime)?;
            let mut statuses = heard.into_iter().filter_map(|(_, status)| status);
            if let Some(leader) = statuses.find(|status| status.role == ServerRole::Leading) {
                return Ok(leader.server);
            }
        }
        Err(Failure::runtime(format!("nobody leads group {group}")))
    }
}

fn key(account: u64) -> String {
    format!("account {account}")
}

/// Makes payments until told to stop. A payment whose outcome is unknown is still applied at most once.
fn pay(store: &StoreClient, seed: u64, book: &Book) -> Result<(), Error> {
    let mut rng = Rng::seeded(seed);
    while !book.is_over.load(Ordering::Relaxed) {
        let (from, to) = (rng.below(ACCOUNTS), rng.below(ACCOUNTS));
        let steps = vec![Step::new(key(from), Action::Add(-1)), Step::new(key(to), Action::Add(1))];
        let begun = Instant::now();
        store.steps(steps).wait()?;
        let took = u64::try_from(begun.elapsed().as_micros()).unwrap_or(u64::MAX);
        book.longest_us.fetch_max(took, Ordering::Relaxed);
        book.payments.fetch_add(1, Ordering::Relaxed);
    }
    Ok(())
}

/// Reads all accounts atomically and checks that their total is unchanged.
fn check(store: &StoreClient, total: i64) -> Result<(), Failure> {
    let accounts = (0..ACCOUNTS).map(|account| Step::new(key(account), Action::Get)).collect();
    let found = store.read(accounts).wait().map_err(|error| kv::failure(&error))?;
    let amount = |done: &Done| match done {
        Done::Found(entry) => std::str::from_utf8(&entry.value).ok()?.parse::<i64>().ok(),
        _ => None,
    };
    let sum: i64 = found.iter().filter_map(amount).sum();
    if sum == total {
        return Ok(());
    }
    Err(Failure::runtime(format!("the accounts have {sum} together, and should have {total}")))
}
