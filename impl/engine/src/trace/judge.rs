//! Cross-server checks: each group has one command per slot and one lease holder at a time.

use std::collections::BTreeMap;
use std::fmt;

use spec::{Command, LocalTime, ServerId, Slot, Span, View};

use super::deeds::hash;
use crate::clock::{millis, to_millis};
use crate::payload::Payload;

/// How long two servers' leases may appear to overlap. They are compared by wall-clock time, which differs slightly between
/// machines.
pub const LEASE_TOLERANCE: Span = millis(50);

/// A mismatch between expected and actual behaviour.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Fault {
    pub(super) expected: String,
    pub(super) happened: String,
}

/// A deviation from the effects that the handlers asked for.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Violation {
    /// The server.
    pub server: ServerId,
    /// The trace file; empty if two servers contradict each other.
    pub file: String,
    /// How many inputs of the file came before it.
    pub inputs: u64,
    /// Wall-clock time in nanoseconds since 1970.
    pub wall: i64,
    /// The latest input.
    pub input: String,
    /// The expected behaviour.
    pub expected: String,
    /// The actual behaviour.
    pub happened: String,
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { server, file, inputs, input, expected, happened, .. } = self;
        if file.is_empty() {
            write!(f, "between servers")?;
        } else {
            write!(f, "server {server}, {file}, input {inputs}")?;
        }
        write!(f, "\n  input     {input}\n  expected  {expected}\n  happened  {happened}")
    }
}

/// An interval in which a server held a group's lease, in wall-clock time.
#[derive(Clone, Copy, Debug)]
struct Tenure {
    group: u16,
    server: ServerId,
    view: View,
    from: i64,
    until: i64,
    /// Whether the trace ends within it, so that `until` is only when it would have run out.
    is_cut_off: bool,
}

/// The chosen commands and leases seen so far, across all servers.
#[derive(Default, Debug)]
pub struct Judge {
    /// Each slot's command hash and the first server seen to learn it, by group and page.
    chosen: BTreeMap<(u16, u64), Box<Page>>,
    tenures: Vec<Tenure>,
    /// When a server first heard that the leader of a group's view had given up its lease.
    released: BTreeMap<(u16, View), i64>,
}

/// Slots that differ only in their lowest byte. They are learnt consecutively, so they are stored together.
type Page = [Option<(u64, ServerId)>; 256];

impl Judge {
    /// Records the command that a server learnt for a slot. Fails if it conflicts with an earlier one.
    pub(super) fn learnt(
        &mut self,
        group: u16,
        slot: Slot,
        command: &Command<Payload>,
        server: ServerId,
    ) -> Result<(), Fault> {
        let own = hash(command);
        let page = self.chosen.entry((group, slot.0 >> 8)).or_insert_with(|| Box::new([None; 256]));
        let &mut (chosen, first) = page[usize::from(slot.0.to_le_bytes()[0])].get_or_insert((own, server));
        if chosen == own {
            return Ok(());
        }
        Err(Fault {
            expected: format!("in slot {slot} of group {group} the command that server {first} has there"),
            happened: format!("this server considers another one chosen: {command:?}"),
        })
    }

    /// How many slots were compared.
    pub(super) fn slots(&self) -> usize {
        self.chosen.values().map(|page| page.iter().flatten().count()).sum()
    }

    /// The number of lease acquisitions.
    pub(super) fn leases(&self) -> usize {
        self.tenures.len()
    }

    pub(super) fn held(&mut self, server: ServerId, lease: &Lease, clocks: &Clocks) {
        let Lease { group, view, from, until } = *lease;
        let (from, until) = (clocks.wall(from), clocks.wall(until));
        self.tenures.push(Tenure { group, server, view, from, until, is_cut_off: false });
    }

    /// Records a lease that the server still held where its trace ends.
    pub(super) fn held_to_the_end(&mut self, server: ServerId, lease: &Lease, clocks: &Clocks) {
        self.held(server, lease, clocks);
        if let Some(tenure) = self.tenures.last_mut() {
            tenure.is_cut_off = true;
        }
    }

    /// Records the arrival of a `Release`.
    pub(super) fn released(&mut self, group: u16, view: View, wall: i64) {
        let first = self.released.entry((group, view)).or_insert(wall);
        *first = wall.min(*first);
    }

    /// Records a server's start, which ends any lease it held.
    pub(super) fn started(&mut self, server: ServerId, wall: i64) {
        let own = self.tenures.iter_mut().filter(|tenure| tenure.server == server);
        own.for_each(|tenure| tenure.until = tenure.until.min(wall));
    }

    /// The first time that two servers held a lease at once.
    pub(super) fn held_twice(&mut self) -> Option<Violation> {
        // A killed server's trace lacks its last moments. If it handed over in those, only the others' traces say so.
        for tenure in self.tenures.iter_mut().filter(|tenure| tenure.is_cut_off) {
            let released = self.released.get(&(tenure.group, tenure.view));
            tenure.until = released.map_or(tenure.until, |&wall| wall.min(tenure.until));
        }
        self.tenures.sort_by_key(|tenure| (tenure.group, tenure.from));
        let mut latest: Option<Tenure> = None;
        for &tenure in &self.tenures {
            if let Some(other) = latest.filter(|other| other.group == tenure.group) {
                let both = Span(other.until.min(tenure.until) - tenure.from);
                if other.server != tenure.server && both > LEASE_TOLERANCE {
                    let Tenure { group, server, view, from, .. } = tenure;
                    let (other, theirs) = (other.server, other.view);
                    return Some(Violation {
                        server,
                        file: String::new(),
                        inputs: 0,
                        wall: from,
                        input: format!(
                            "server {server} came to hold the lease of group {group}, as leader of view {view}"
                        ),
                        expected: format!(
                            "that nobody else held it for more than {} ms longer",
                            to_millis(LEASE_TOLERANCE)
                        ),
                        happened: format!(
                            "server {other} held it for {:.1} ms more, as leader of view {theirs}",
                            to_millis(both)
                        ),
                    });
                }
                if other.until > tenure.until {
                    continue;
                }
            }
            latest = Some(tenure);
        }
        None
    }
}

/// An interval in which a server held a group's lease, in its local time.
#[derive(Clone, Copy, Debug)]
pub(super) struct Lease {
    pub(super) group: u16,
    pub(super) view: View,
    pub(super) from: LocalTime,
    pub(super) until: LocalTime,
}

/// Simultaneous readings of a server's local clock and the wall clock, in order.
#[derive(Default, Debug)]
pub(super) struct Clocks(Vec<(LocalTime, i64)>);

impl Clocks {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn note(&mut self, now: LocalTime, wall: i64) {
        if self.0.last().is_none_or(|&(before, _)| before < now) {
            self.0.push((now, wall));
        }
    }

    /// Converts local time to wall-clock time.
    pub(super) fn wall(&self, now: LocalTime) -> i64 {
        let after = self.0.partition_point(|&(at, _)| at <= now);
        let Some(&(at, wall)) = self.0.get(after.max(1) - 1) else { return 0 };
        let Span(since) = now - at;
        match self.0.get(after) {
            Some(&(next, then)) if after > 0 => {
                let part = i128::from(since) * i128::from(then - wall) / i128::from((next - at).0);
                wall + i64::try_from(part).unwrap_or(since)
            }
            _ => wall.saturating_add(since),
        }
    }
}
