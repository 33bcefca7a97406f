//! Follows the money with `leasehold kv watch --moments`, and resumes where a watch that fails says. No change may be missing,
//! repeated or out of order, and at each moment the balances must be those of the payments made.

use std::collections::BTreeMap;
use std::error::Error;
use std::io::{BufRead, BufReader};
use std::process::Stdio;
use std::thread::scope;
use std::time::{Duration, Instant};

use serde_json::Value;

use super::clients::Clients;
use super::money::{self, Money};
use super::program::{COMMAND_MAX, Program};

const PAUSE: Duration = Duration::from_millis(200);

/// Watches until the storm ends. Returns how many moments were judged.
pub(super) fn run(
    program: &Program<'_>,
    clients: &Clients<'_>,
    money: &Money,
) -> Result<u64, Box<dyn Error>> {
    let (mut mirror, mut from) = (Mirror::default(), None::<String>);
    while clients.rest(PAUSE) {
        let mut words = vec!["watch", "--prefix", money::PREFIX, "--moments", "1000"];
        words.extend(from.iter().flat_map(|from| ["--from", from]));
        let mut running = program.start("kv", &words, Stdio::piped())?;
        let (output, begun) = (running.process.stdout.take().ok_or("it has an output")?, Instant::now());
        let (ended, read) = scope(|scope| {
            let reader = scope.spawn(|| mirror.follow(BufReader::new(output), money));
            (
                running.wait(|| !clients.rest(Duration::ZERO) || begun.elapsed() > COMMAND_MAX / 2),
                reader.join(),
            )
        });
        read.map_err(|_| "the watch's reader panicked")?.map_err(|error| format!("in a watch: {error}"))?;
        let said = ended?.said;
        if from.is_some() && said.contains("no answer") && !said.contains("watching from") {
            continue; // It has not begun, so the place to resume is still good.
        }
        from = said.split_once("Resume with --from ").map(|(_, from)| from.trim().to_owned());
        if from.is_none() {
            mirror.values.clear();
        }
    }
    Ok(mirror.moments)
}

/// The keys that have changed since the watch began.
#[derive(Default)]
struct Mirror {
    values: BTreeMap<String, i64>,
    moments: u64,
}

impl Mirror {
    /// Applies each line of a watch. Only the last may be cut short, as it is when the watch is killed.
    fn follow(&mut self, mut output: impl BufRead, money: &Money) -> Result<(), String> {
        loop {
            let mut line = String::new();
            output.read_line(&mut line).map_err(|error| error.to_string())?;
            match serde_json::from_str(&line) {
                Ok(line) => self.apply(&line, money)?,
                Err(error) if line.ends_with('\n') => return Err(format!("{line:?} is not JSON: {error}")),
                Err(_) => return Ok(()),
            }
        }
    }

    fn apply(&mut self, line: &Value, money: &Money) -> Result<(), String> {
        if line["moment"].is_array() {
            self.moments += u64::from(money.judge_part(&self.values)?);
            return Ok(());
        }
        let value = line["value"].as_str().and_then(|value| value.parse::<i64>().ok());
        let (Some(key), Some(by), Some(value)) = (line["key"].as_str(), line["by"].as_i64(), value) else {
            return Err(format!("{line} is no part of a payment"));
        };
        match self.values.insert(key.into(), value) {
            Some(before) if before + by != value => Err(format!("{key} was {before}, and then came {line}")),
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_the_last_line_may_be_cut_short() {
        let follow = |output: &[u8]| Mirror::default().follow(output, &Money::default());
        assert!(follow(b"{\"key").is_ok() && follow(b"{\"key\n").is_err());
    }

    #[test]
    fn a_change_that_is_missing_repeated_or_invented_is_found() {
        let watch = |values: &[i64]| {
            let (mut mirror, money) = (Mirror::default(), Money::default());
            let line = |value: &i64| json!({"key": "bank-payer-0", "by": 1, "value": value.to_string()});
            values.iter().try_for_each(|value| mirror.apply(&line(value), &money))
        };
        assert_eq!(watch(&[4, 5, 6]), Ok(()));
        assert!([&[4, 6][..], &[4, 4], &[5, 4]].map(watch).iter().all(Result::is_err));
    }
}
