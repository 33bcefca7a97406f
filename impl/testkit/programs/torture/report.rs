//! The results of each case's tries.

use std::error::Error;
use std::fmt;
use std::io::{self, Write};
use std::time::Duration;

use serde_json::{Value, json};

use crate::Case;
use crate::recipes::Lease;

pub(crate) const JSON_SCHEMA: u32 = 1;

/// The tries of one case.
pub(crate) struct Row {
    case: Case,
    /// The longest time without a response, for each try whose fault took effect.
    silences: Vec<Duration>,
    /// Invalid tries: the cluster did not start, or the fault had no effect.
    void: u32,
}

impl Row {
    pub(crate) fn new(case: Case) -> Self {
        Self { case, silences: Vec::new(), void: 0 }
    }

    pub(crate) fn add(&mut self, tried: &Result<Duration, Box<dyn Error>>) {
        match tried {
            Ok(silence) => self.silences.push(*silence),
            Err(_) => self.void += 1,
        }
        self.silences.sort();
    }

    /// The case's name, usable as a file name.
    pub(crate) fn file_name(&self) -> String {
        let parts = self.to_string().replace([' ', ',', '%'], "-");
        parts.split('-').filter(|part| !part.is_empty()).collect::<Vec<_>>().join("-")
    }

    fn in_time(&self) -> usize {
        self.silences.iter().filter(|&&silence| silence <= self.case.recipe.budget).count()
    }

    pub(crate) fn passes(&self) -> bool {
        self.void == 0 && self.in_time() == self.silences.len()
    }

    fn median(&self) -> Option<Duration> {
        self.silences.get(self.silences.len() / 2).copied()
    }

    fn to_json(&self) -> Value {
        let Case { recipe, servers, clients, loss, lease } = self.case;
        json!({
            "recipe": recipe.name,
            "servers": servers,
            "clients": clients.count,
            "value_bytes": clients.writes,
            "lost_per_mille": loss,
            "leases": lease != Lease::Off,
            "tries": self.tries(),
            "void": self.void,
            "in_time": self.in_time(),
            "median_ms": self.median().map(millis),
            "most_ms": self.silences.last().copied().map(millis),
            "budget_ms": millis(recipe.budget),
        })
    }

    fn tries(&self) -> usize {
        self.silences.len() + self.void as usize
    }
}

impl fmt::Display for Row {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Case { recipe, servers, clients, loss, lease } = self.case;
        write!(f, "{}, {servers} servers, {} clients that ", recipe.name, clients.count)?;
        match clients.writes {
            Some(bytes) => write!(f, "write {bytes} bytes")?,
            None => f.write_str("read")?,
        }
        if loss > 0 {
            write!(f, ", {}.{} % lost", loss / 10, loss % 10)?;
        }
        f.write_str(if lease == Lease::Off { ", no leases" } else { "" })
    }
}

/// Describes the result of a try.
pub(crate) fn told(tried: &Result<Duration, Box<dyn Error>>) -> String {
    match tried {
        Ok(silence) => format!("no client got a response for {} ms", millis(*silence)),
        Err(error) => format!("void: {error}"),
    }
}

pub(crate) fn print(rows: &[Row], as_json: bool) -> io::Result<()> {
    let mut out = io::stdout().lock();
    if as_json {
        let rows: Vec<_> = rows.iter().map(Row::to_json).collect();
        return writeln!(out, "{}", json!({"schema": JSON_SCHEMA, "command": "torture", "cases": rows}));
    }
    writeln!(out, "{:<90} tries  void  in time  median ms  most ms  budget ms", "")?;
    for row in rows {
        let ms =
            |silence: Option<Duration>| silence.map_or("-".into(), |silence| millis(silence).to_string());
        writeln!(
            out,
            "{:<90} {:>5} {:>5} {:>8} {:>10} {:>8} {:>10}",
            row.to_string(),
            row.tries(),
            row.void,
            row.in_time(),
            ms(row.median()),
            ms(row.silences.last().copied()),
            millis(row.case.recipe.budget),
        )?;
    }
    Ok(())
}

pub(crate) fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}
