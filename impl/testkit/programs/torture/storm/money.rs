//! A bank workload for several groups: payments across groups, while keys also move between groups.
//!
//! This checks multi-key linearizability. Each payer counts its payments in its own key, in the same transaction, so an
//! audit, which reads all keys atomically, sees which payments preceded it. The balances must match exactly those payments,
//! which must include every payment that completed before the audit started, or before another included payment started.

use std::collections::BTreeMap;
use std::error::Error;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard};
use std::thread::sleep;
use std::time::Duration;

use leasehold::ErrorKind;
use leasehold::client::{Client, Destination, StoreClient};
use leasehold::kv::{Action, Change, Condition, Guard, Outcome, Reply, Step};
use leasehold::spec::shard::{GroupId, Move, Partition};
use leasehold_engine::support::rng::Rng;

use super::clients::Clients;

/// What the names of all accounts and counters begin with.
pub(super) const PREFIX: &str = "bank-";
const ACCOUNTS: usize = 40;
const PAYERS: usize = 3;
/// The longest pause between two payments, and between two moves.
const PAUSE_MS_MAX: u64 = 50;
/// How many partitions move at once, at most.
const PARTITIONS_MAX: u64 = 200;

/// Operation counts and the payment records.
#[derive(Default)]
pub(super) struct Money {
    pub(super) payments: AtomicU64,
    pub(super) audits: AtomicU64,
    pub(super) moves: AtomicU64,
    /// Set while somebody else moves partitions.
    pub(super) is_mover_paused: AtomicBool,
    books: Mutex<Books>,
}

/// A number of payments for each payer.
pub(super) type Counts = [usize; PAYERS];

#[derive(Clone, Copy)]
struct Payment {
    from: usize,
    to: usize,
    amount: i64,
    /// The payments that were known to have happened when it began.
    after: Counts,
}

#[derive(Default)]
struct Books {
    begun: [Vec<Payment>; PAYERS],
    /// The payments that were acknowledged, or seen by an audit.
    known: Counts,
}

impl Books {
    /// Checks an audit's result. `after` counts the payments known when it started.
    fn judge(&mut self, after: Counts, counts: Counts, accounts: &[i64]) -> Result<(), String> {
        if lacks(&counts, &after) {
            return Err(format!("an audit saw {counts:?} payments, and {after:?} had happened before"));
        }
        let expected = self.balances(counts)?;
        if accounts != expected {
            return Err(format!("after {counts:?} payments the accounts had {accounts:?}, not {expected:?}"));
        }
        self.known = std::array::from_fn(|payer| self.known[payer].max(counts[payer]));
        Ok(())
    }

    /// The balances after these payments, if there can have been a time when just they had happened.
    fn balances(&self, counts: Counts) -> Result<[i64; ACCOUNTS], String> {
        let mut expected = [0; ACCOUNTS];
        for (begun, &count) in self.begun.iter().zip(&counts) {
            let seen = begun.get(..count).ok_or("an audit saw more payments than were begun")?;
            if let Some(Payment { after, .. }) = seen.last().filter(|last| lacks(&counts, &last.after)) {
                return Err(format!("an audit saw {counts:?} payments, one of which came after {after:?}"));
            }
            for &Payment { from, to, amount, .. } in seen {
                expected[from] -= amount;
                expected[to] += amount;
            }
        }
        Ok(expected)
    }
}

fn lacks(counts: &Counts, earlier: &Counts) -> bool {
    earlier.iter().zip(counts).any(|(earlier, seen)| seen < earlier)
}

fn count(number: i64) -> usize {
    usize::try_from(number).unwrap_or(usize::MAX)
}

/// A client's role in the workload.
#[derive(Clone, Copy)]
pub(super) enum Part {
    Payer(usize),
    Auditor,
    Mover,
}

impl Part {
    pub(super) const ALL: [Self; 5] =
        [Self::Payer(0), Self::Payer(1), Self::Payer(2), Self::Auditor, Self::Mover];
}

impl Money {
    /// Runs one role until the storm ends.
    pub(super) fn play(&self, part: Part, clients: &Clients<'_>, seed: u64) -> Result<(), String> {
        let store = Client::connect(clients.destination).map_err(|error| error.to_string())?.store();
        let mut rng = Rng::seeded(seed);
        while !clients.is_over.load(Ordering::Relaxed) {
            let (done, ended) = match part {
                Part::Payer(payer) => (&self.payments, self.pay(payer, &store, &mut rng)),
                Part::Auditor => (&self.audits, self.audit(&store).map(|()| true)),
                Part::Mover if self.is_mover_paused.load(Ordering::Relaxed) => (&self.moves, Ok(false)),
                Part::Mover => (&self.moves, rearrange(&store, &mut rng).map_err(Box::from)),
            };
            match ended {
                Ok(is_done) => _ = done.fetch_add(is_done.into(), Ordering::Relaxed),
                Err(error) => match error.downcast_ref().map(leasehold::Error::kind) {
                    Some(ErrorKind::OutcomeUnknown | ErrorKind::NoAnswer) => {}
                    _ => return Err(error.to_string()),
                },
            }
            sleep(Duration::from_millis(rng.below(PAUSE_MS_MAX)));
        }
        Ok(())
    }

    /// The last audit.
    pub(super) fn end(&self, destination: &Destination) -> Result<(), Box<dyn Error>> {
        self.audit(&Client::connect(destination)?.store())
    }

    /// The payments that a read which begins now must see.
    pub(super) fn known(&self) -> Counts {
        self.books().known
    }

    /// Judges all accounts and counters, read after the payments `after`, as an audit.
    pub(super) fn judge_state(&self, after: Counts, values: &BTreeMap<String, i64>) -> Result<(), String> {
        let value = |key: String| values.get(&key).copied().unwrap_or(0);
        let accounts: Vec<_> = (0..ACCOUNTS).map(account).map(value).collect();
        self.books().judge(after, std::array::from_fn(|payer| count(value(counter(payer)))), &accounts)
    }

    /// Judges some of the accounts at one moment. Returns false if a counter is missing, so that the moment is not known.
    pub(super) fn judge_part(&self, values: &BTreeMap<String, i64>) -> Result<bool, String> {
        let counters = (0..PAYERS).filter_map(|payer| values.get(&counter(payer)).copied().map(count));
        let Ok(counts) = Counts::try_from(counters.collect::<Vec<_>>()) else { return Ok(false) };
        for (key, expected) in (0..).map(account).zip(self.books().balances(counts)?) {
            if let Some(seen) = values.get(&key).filter(|&&seen| seen != expected) {
                return Err(format!("after {counts:?} payments {key} had {seen}, not {expected}"));
            }
        }
        Ok(true)
    }

    fn books(&self) -> MutexGuard<'_, Books> {
        self.books.lock().expect("nobody panics with them")
    }

    /// Makes the next payment, or retries one whose outcome is unknown. The guard prevents duplicates.
    fn pay(&self, payer: usize, store: &StoreClient, rng: &mut Rng) -> Result<bool, Box<dyn Error>> {
        let mut books = self.books();
        let (after, number) = (books.known, books.known[payer]);
        if books.begun[payer].len() == number {
            let [from, to] = [(); 2].map(|()| usize::try_from(rng.below(ACCOUNTS as u64)).unwrap_or(0));
            books.begun[payer].push(Payment { from, to, amount: 1 + rng.below(9).cast_signed(), after });
        }
        let Payment { from, to, amount, .. } = books.begun[payer][number];
        drop(books);
        let condition =
            if number == 0 { Condition::Absent } else { Condition::Equals(number.to_string().into()) };
        let guards = vec![Guard { key: counter(payer).into(), condition }];
        let steps = [(account(from), -amount), (account(to), amount), (counter(payer), 1)];
        let steps = steps.map(|(key, by)| Step::new(key, Action::Add(by))).into();
        match store.change(Change::Transaction { guards, steps }).wait()?.1 {
            Reply::Outcomes(_) | Reply::Unmet(_) => self.books().known[payer] = number + 1,
            reply => return Err(format!("{reply:?} is not a valid response to a payment").into()),
        }
        Ok(true)
    }

    fn audit(&self, store: &StoreClient) -> Result<(), Box<dyn Error>> {
        let after = self.books().known;
        let keys = (0..PAYERS).map(counter).chain((0..ACCOUNTS).map(account));
        let mut numbers = Vec::<i64>::new();
        for outcome in store.read(keys.map(|key| Step::new(key, Action::Get)).collect()).wait()? {
            numbers.push(match outcome {
                Outcome::Found(entry) => std::str::from_utf8(&entry.value)?.parse()?,
                _ => 0,
            });
        }
        let counts = std::array::from_fn(|payer| count(numbers[payer]));
        Ok(self.books().judge(after, counts, &numbers[PAYERS..])?)
    }
}

fn account(number: usize) -> String {
    format!("{PREFIX}account-{number}")
}

fn counter(payer: usize) -> String {
    format!("{PREFIX}payer-{payer}")
}

/// Moves some partitions from one group to another. Returns whether any moved.
fn rearrange(store: &StoreClient, rng: &mut Rng) -> Result<bool, leasehold::Error> {
    let owners = store.partitions().wait()?;
    let groups: Vec<GroupId> = store.shards().map(|(group, _)| group).collect();
    let [from, to] = [(); 2].map(|()| groups[usize::try_from(rng.below(groups.len() as u64)).unwrap_or(0)]);
    if from == to || store.is_closed(to) {
        return Ok(false);
    }
    let mut of_group: Vec<Partition> =
        (0..).zip(&owners).filter(|(_, owner)| **owner == from).map(|(it, _)| it).collect();
    let count = usize::try_from(1 + rng.below(PARTITIONS_MAX)).unwrap_or(1).min(of_group.len());
    if count == 0 {
        return Ok(false);
    }
    let begin = usize::try_from(rng.below((of_group.len() - count + 1) as u64)).unwrap_or(0);
    of_group = of_group[begin..begin + count].to_vec();
    store.move_partitions(of_group, Move { from, to }).wait()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_audit_that_is_stale_out_of_order_or_sees_half_a_payment_is_found() {
        let judge = |after, counts, first: [i64; 2]| {
            let paid = |after| vec![Payment { from: 0, to: 1, amount: 5, after }];
            let mut books = Books { begun: [paid([0; 3]), paid([1, 0, 0]), Vec::new()], known: after };
            books.judge(after, counts, &[&first[..], &[0; ACCOUNTS - 2]].concat())
        };
        assert_eq!(judge([1, 0, 0], [1, 0, 0], [-5, 5]), Ok(()));
        assert_eq!(judge([1, 0, 0], [1, 1, 0], [-10, 10]), Ok(()));
        assert!(judge([1, 0, 0], [0, 0, 0], [0, 0]).is_err(), "stale");
        assert!(judge([0, 0, 0], [0, 1, 0], [-5, 5]).is_err(), "the later one without the earlier");
        assert!(judge([0, 0, 0], [1, 0, 0], [-5, 0]).is_err(), "half");
        assert!(judge([0, 0, 0], [2, 0, 0], [-10, 10]).is_err(), "twice");
    }

    #[test]
    fn a_moment_with_half_a_payment_is_found() {
        let money = Money::default();
        money.books().begun[0].push(Payment { from: 0, to: 1, amount: 5, after: [0; 3] });
        let judge = |paid, received| {
            let counters = [(counter(0), paid), (counter(1), 0), (counter(2), 0)];
            money.judge_part(&counters.into_iter().chain([(account(1), received)]).collect())
        };
        assert_eq!([judge(0, 0), judge(1, 5)], [Ok(true), Ok(true)]);
        assert!(judge(1, 0).is_err() && judge(0, 5).is_err());
    }
}
