//! Runs `leasehold kv export` again and again. An export that succeeds is one read of the whole store: it is judged as an audit of
//! the money, joins every key's history, and must have all the keys that the store was filled with.

use std::collections::BTreeMap;
use std::error::Error;
use std::io::{BufRead, BufReader, Seek};
use std::time::Duration;

use serde_json::Value;

use super::clients::{Clients, Histories, key_of};
use super::filling;
use super::history::{Act, Call};
use super::money::{self, Money};
use super::program::Program;

/// The least pause between two exports. After a long one it is as long as that took.
const PAUSE: Duration = Duration::from_secs(3);

pub(super) struct Exports<'a> {
    pub(super) program: &'a Program<'a>,
    pub(super) clients: &'a Clients<'a>,
    pub(super) money: &'a Money,
    /// How many keys the store was filled with.
    pub(super) filled: u32,
    /// The number of this client in histories.
    pub(super) client: usize,
}

impl Exports<'_> {
    /// Exports until the storm ends. Returns how many exports succeeded, and what they read.
    pub(super) fn run(&self) -> Result<(u64, Histories), Box<dyn Error>> {
        let (mut count, mut reads, mut took) = (0, Histories::new(), Duration::ZERO);
        while self.clients.rest(PAUSE.max(took)) {
            let begun = self.clients.begun.elapsed();
            count += u64::from(self.export(&mut reads)?);
            took = self.clients.begun.elapsed() - begun;
        }
        Ok((count, reads))
    }

    /// Returns whether the command succeeded.
    fn export(&self, reads: &mut Histories) -> Result<bool, Box<dyn Error>> {
        let mut file = tempfile::tempfile()?;
        let (begun, known) = (self.clients.begun.elapsed(), self.money.known());
        let running = self.program.start("kv", &["export"], file.try_clone()?)?;
        if !running.wait(|| !self.clients.rest(Duration::ZERO))?.succeeded() {
            return Ok(false);
        }
        let (ended, keys_used) = (self.clients.begun.elapsed(), self.clients.keys_used());
        let (mut bank, mut values, mut filled) = (BTreeMap::new(), BTreeMap::new(), 0);
        let mut previous = None;
        file.rewind()?;
        for line in BufReader::new(file).lines() {
            let pair: Value = serde_json::from_str(&line?)?;
            // The background load's keys and values need not be text. Any other value that is none fails below.
            let (Some(key), value) = (pair["key"].as_str(), pair["value"].as_str().unwrap_or_default())
            else {
                continue;
            };
            if previous.replace(key.to_owned()).is_some_and(|previous| *previous >= *key) {
                return Err(format!("an export has {key} twice, or out of order").into());
            }
            if key.starts_with(money::PREFIX) {
                bank.insert(key.to_owned(), value.parse()?);
            } else if let Some(key) = key_of(key) {
                values.insert(key, value.parse()?);
            } else {
                filled += u32::from(filling::is_pair(key, value));
            }
        }
        if filled != self.filled {
            return Err(
                format!("an export has {filled} of the {} keys that nobody changed", self.filled).into()
            );
        }
        self.money.judge_state(known, &bank).map_err(|error| format!("in an export: {error}"))?;
        for key in 0..keys_used {
            let answer = Some((ended, values.get(&key).copied()));
            note(reads.entry(key).or_default(), Call { client: self.client, act: Act::Get, begun, answer });
        }
        Ok(true)
    }
}

/// Adds a read to those of its key. Of a run that saw one value only the first and last are kept, since a history must stay short.
fn note(reads: &mut Vec<Call>, read: Call) {
    let value = |call: &Call| call.answer.map(|(_, value)| value);
    if matches!(&reads[..], [.., one, other] if value(one) == value(other) && value(other) == value(&read)) {
        reads.pop();
    }
    reads.push(read);
}
