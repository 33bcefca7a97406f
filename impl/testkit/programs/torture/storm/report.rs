//! The results of a storm.

use std::io::{self, Write};
use std::ops::Range;
use std::time::Duration;

use serde_json::{Value, json};

use super::inject::Past;
use super::silence::{Silences, length};
use super::{AFTERMATH, BUDGET, Kind};
use crate::report::{JSON_SCHEMA, millis};

pub(crate) struct Report {
    pub(super) seed: u64,
    pub(super) servers: u8,
    pub(super) groups: u16,
    /// Payments between groups, audits, and moves of keys.
    pub(super) money: [u64; 3],
    pub(super) commands: Commands,
    /// How many keys the store was filled with.
    pub(super) filled: u32,
    pub(super) elapsed: Duration,
    /// How long the replay of all traces took.
    pub(super) verified_in: Duration,
    /// Calls that had an answer.
    pub(super) answered: usize,
    /// Updates that may or may not have happened.
    pub(super) unknown: usize,
    /// Calls reported as having changed nothing, and unanswered reads.
    pub(super) void: u64,
    /// Keys whose histories were judged.
    pub(super) keys: usize,
    /// The longest time without a response while a majority was connected; `None` if no majority ever was.
    pub(super) silence: Option<Range<Duration>>,
    pub(super) kinds: Vec<Told>,
    /// Violations found.
    pub(super) failures: Vec<String>,
}

/// What the program's own commands have done, besides replacing servers.
#[derive(Clone, Copy, Default)]
pub(super) struct Commands {
    pub(super) added: u64,
    /// Runs of `groups spread` that ended.
    pub(super) spread: u64,
    pub(super) removed: u64,
    /// The removed groups that had keys.
    pub(super) emptied: u64,
    /// Runs of `leasehold groups` that were killed.
    pub(super) interrupted: u64,
    /// Exports that were judged.
    pub(super) exports: u64,
    /// Moments of a watch that were judged.
    pub(super) moments: u64,
}

/// Statistics for one kind of fault.
pub(super) struct Told {
    kind: Kind,
    /// How often it was tried.
    tried: usize,
    /// How often it took effect.
    took: usize,
    /// The longest silence with a connected majority around each effective fault, sorted.
    silences: Vec<Duration>,
}

impl Told {
    pub(super) fn new(kind: Kind, past: &[Past], silences: &Silences) -> Self {
        let tried: Vec<_> = past.iter().filter(|past| past.fault.kind == kind).collect();
        let took = || tried.iter().filter(|past| past.fault.took == Some(true));
        let around = |past: &&&Past| silences.longest(&(past.fault.begun..past.over + AFTERMATH));
        let mut silences: Vec<_> =
            took().filter_map(|past| around(&past)).map(|silence| length(&silence)).collect();
        silences.sort();
        Self { kind, tried: tried.len(), took: took().count(), silences }
    }

    fn median(&self) -> Option<u64> {
        self.silences.get(self.silences.len() / 2).copied().map(millis)
    }

    fn most(&self) -> Option<u64> {
        self.silences.last().copied().map(millis)
    }
}

impl Report {
    pub(crate) fn passes(&self) -> bool {
        self.failures().next().is_none()
    }

    /// Failure messages, including one for each kind of fault that never took effect and so went untested.
    fn failures(&self) -> impl Iterator<Item = String> {
        let idle = self.kinds.iter().filter(|told| told.took == 0);
        let idle =
            idle.map(|told| format!("{} never took effect: a longer storm is needed", told.kind.name()));
        self.failures.iter().cloned().chain(idle)
    }

    fn to_json(&self) -> Value {
        let fault = |told: &Told| {
            json!({
                "fault": told.kind.name(),
                "tried": told.tried,
                "took_effect": told.took,
                "median_ms": told.median(),
                "most_ms": told.most(),
            })
        };
        json!({
            "schema": JSON_SCHEMA,
            "command": "torture",
            "seed": self.seed,
            "servers": self.servers,
            "groups": self.groups,
            "payments": self.money[0],
            "audits": self.money[1],
            "moves": self.money[2],
            "groups_added": self.commands.added,
            "groups_removed": self.commands.removed,
            "groups_removed_with_keys": self.commands.emptied,
            "spreads": self.commands.spread,
            "commands_interrupted": self.commands.interrupted,
            "exports": self.commands.exports,
            "watched_moments": self.commands.moments,
            "filled_keys": self.filled,
            "seconds": self.elapsed.as_secs(),
            "verify_seconds": self.verified_in.as_secs(),
            "answered": self.answered,
            "unknown": self.unknown,
            "void": self.void,
            "keys": self.keys,
            "silent_ms": self.silence.as_ref().map(|silence| millis(length(silence))),
            "budget_ms": millis(BUDGET),
            "faults": self.kinds.iter().map(fault).collect::<Vec<_>>(),
            "failures": self.failures().collect::<Vec<_>>(),
        })
    }

    pub(crate) fn print(&self, as_json: bool) -> io::Result<()> {
        let mut out = io::stdout().lock();
        if as_json {
            return writeln!(out, "{}", self.to_json());
        }
        writeln!(out, "Time without any response while a majority could communicate, in ms:")?;
        writeln!(out, "{:<13} tried  took effect  median   most", "fault")?;
        let ms = |silence: Option<u64>| silence.map_or("-".into(), |silence| silence.to_string());
        for told in &self.kinds {
            let (median, most) = (ms(told.median()), ms(told.most()));
            writeln!(
                out,
                "{:<13} {:>5} {:>12} {median:>7} {most:>6}",
                told.kind.name(),
                told.tried,
                told.took
            )?;
        }
        let longest = self.silence.as_ref().map_or("-".into(), |silence| {
            format!("{} ms, from {:.1} s on", millis(length(silence)), silence.start.as_secs_f32())
        });
        let Self { servers, seed, answered, unknown, void, keys, .. } = self;
        writeln!(
            out,
            "{servers} servers, {} s, seed {seed}: {answered} calls answered, {unknown} of unknown outcome, {void} without effect; \
             {keys} keys judged. Longest silence: {longest}; budget {} ms",
            self.elapsed.as_secs(),
            millis(BUDGET),
        )?;
        if let (groups @ 2.., [payments, audits, moves]) = (self.groups, self.money) {
            writeln!(out, "{groups} groups: {payments} payments, {audits} audits, {moves} moves of keys")?;
            let Commands { added, spread, removed, emptied, interrupted, exports, moments } = self.commands;
            writeln!(
                out,
                "Commands: {added} groups added, {spread} spreads, {removed} groups removed ({emptied} with keys), {interrupted} runs \
                 interrupted; {exports} exports and {moments} moments of a watch judged"
            )?;
        }
        if self.filled > 0 {
            writeln!(out, "The store was filled with {} keys, which were read at the end", self.filled)?;
        }
        self.failures().try_for_each(|failure| writeln!(out, "FAILED: {failure}"))
    }
}
