//! Keys that fill the store before a storm, and that nobody changes. Each value follows from its key.

use std::error::Error;
use std::ops::Range;

use leasehold::client::{Client, Destination};
use leasehold::kv::{Action, Lifetime, Outcome, Step};

use crate::FIRST_ANSWER_TIMEOUT;

const PREFIX: &str = "filled-";
/// A key and its value.
pub(super) const PAIR_BYTES: u64 = 115;
/// How many keys a request has.
const BATCH: u32 = 2_000;

fn key(number: u32) -> String {
    format!("{PREFIX}{number:08}")
}

fn value(number: u32) -> String {
    format!("{:09} ", number.wrapping_mul(2_654_435_761) % 1_000_000_000).repeat(10)
}

fn batches(keys: u32) -> impl Iterator<Item = Range<u32>> {
    (0..keys.div_ceil(BATCH)).map(move |batch| batch * BATCH..keys.min((batch + 1) * BATCH))
}

pub(super) fn fill(destination: &Destination, keys: u32) -> Result<(), leasehold::Error> {
    let store = Client::connect(destination)?.with_timeout(FIRST_ANSWER_TIMEOUT).store();
    let put = |number| {
        Step::new(key(number), Action::Put { value: value(number).into(), lifetime: Lifetime::Endless })
    };
    batches(keys).try_for_each(|batch| store.steps(batch.map(put).collect()).wait().map(drop))
}

/// Reads every key.
pub(super) fn check(destination: &Destination, keys: u32) -> Result<(), Box<dyn Error>> {
    let store = Client::connect(destination)?.with_timeout(FIRST_ANSWER_TIMEOUT).store();
    let mut right = 0;
    for batch in batches(keys) {
        let outcomes =
            store.read(batch.clone().map(|number| Step::new(key(number), Action::Get)).collect()).wait()?;
        for (number, outcome) in batch.zip(outcomes) {
            right += u32::from(
                matches!(outcome, Outcome::Found(entry) if entry.value == value(number).as_bytes()),
            );
        }
    }
    if right == keys {
        Ok(())
    } else {
        Err(format!("{} of {keys} keys are lost or changed", keys - right).into())
    }
}

/// Whether this is one of the keys, with its value.
pub(super) fn is_pair(key: &str, found: &str) -> bool {
    key.strip_prefix(PREFIX)
        .and_then(|number| number.parse().ok())
        .is_some_and(|number| value(number) == found)
}
