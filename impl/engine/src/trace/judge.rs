//! Cross-server checks: each group has one command per slot, and one lease holder at a time.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Range;

use spec::{LocalTime, ServerId, Slot, Span, View};

use super::rules::RulesOf;
use crate::support::clock::{millis, to_millis};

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

impl Violation {
    /// Whether two servers held a lease at once. Every other violation is found in one server's trace.
    #[must_use]
    pub fn is_overlap_of_leases(&self) -> bool {
        self.file.is_empty()
    }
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
    rules: RulesOf,
    server: ServerId,
    view: View,
    from: i64,
    until: i64,
    /// When the trace ends, if it does so within it. Then `until` is only when it would have run out.
    cut_off: Option<i64>,
}

impl Tenure {
    /// The violation, if another server's lease that began earlier lasted too far into this one.
    fn overlap_with(&self, earlier: &Self) -> Option<Violation> {
        let Self { group, server, view, from, .. } = *self;
        let both = Span(earlier.end_beside(self).min(self.end_beside(earlier)) - from);
        let is_excused = self.is_allowed_beside(earlier) || earlier.is_allowed_beside(self);
        (earlier.server != server && both > LEASE_TOLERANCE && !is_excused).then(|| Violation {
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
                "server {} held it for {:.1} ms more, as leader of view {}",
                earlier.server,
                to_millis(both),
                earlier.view
            ),
        })
    }

    /// A killed server may have ended its epoch in the moments that its trace lacks, and new voters need not wait for its lease.
    fn end_beside(&self, other: &Self) -> i64 {
        self.cut_off
            .filter(|_| self.view.epoch < other.view.epoch)
            .map_or(self.until, |end| end.min(self.until))
    }

    /// A trace keeps the verdict that its release gave it.
    fn is_allowed_beside(&self, other: &Self) -> bool {
        self.view.epoch < other.view.epoch && self.rules.lease_may_outlive_epoch()
    }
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
type Page = [Option<(u32, ServerId)>; 256];

impl Judge {
    /// Records the hash of the command that a server learnt for a slot. Fails if it conflicts with an earlier one.
    pub(super) fn learnt(&mut self, group: u16, slot: Slot, own: u32, server: ServerId) -> Result<(), Fault> {
        let page = self.chosen.entry((group, slot.0 >> 8)).or_insert_with(|| Box::new([None; 256]));
        let &mut (chosen, first) = page[usize::from(slot.0.to_le_bytes()[0])].get_or_insert((own, server));
        if chosen == own {
            return Ok(());
        }
        Err(Fault {
            expected: format!("in slot {slot} of group {group} the command that server {first} has there"),
            happened: "this server considers another one chosen".into(),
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
        let Lease { group, rules, view, from, until } = *lease;
        let (from, until) = (clocks.wall(from), clocks.wall(until));
        self.tenures.push(Tenure { group, rules, server, view, from, until, cut_off: None });
    }

    /// Records a lease that the server still held where its trace ends.
    pub(super) fn held_to_the_end(&mut self, server: ServerId, lease: &Lease, clocks: &Clocks) {
        self.held(server, lease, clocks);
        if let Some(tenure) = self.tenures.last_mut() {
            tenure.cut_off = clocks.0.last().map(|&(_, wall)| wall);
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

    /// The first time that two servers held a group's lease at once, apart from the times at which leases `may_overlap`.
    pub(super) fn held_twice(&mut self, may_overlap: &dyn Fn(Range<i64>) -> bool) -> Option<Violation> {
        // A killed server's trace lacks its last moments. If it handed over in those, only the others' traces say so.
        for tenure in self.tenures.iter_mut().filter(|tenure| tenure.cut_off.is_some()) {
            let released = self.released.get(&(tenure.group, tenure.view));
            tenure.until = released.map_or(tenure.until, |&wall| wall.min(tenure.until));
        }
        self.tenures.sort_by_key(|tenure| (tenure.group, tenure.from));
        let mut running: Vec<&Tenure> = Vec::new();
        self.tenures.iter().find_map(|tenure| {
            running.retain(|earlier| earlier.group == tenure.group && earlier.until > tenure.from);
            let mut unexcused =
                running.iter().filter(|earlier| !may_overlap(tenure.from..earlier.until.min(tenure.until)));
            let violation = unexcused.find_map(|earlier| tenure.overlap_with(earlier));
            running.push(tenure);
            violation
        })
    }
}

/// An interval in which a server held a group's lease, in its local time.
#[derive(Clone, Copy, Debug)]
pub(super) struct Lease {
    pub(super) group: u16,
    pub(super) rules: RulesOf,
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::trace::files::FORMAT;

    /// The verdict on leases that are each given as trace format, epoch, and the seconds from and until. Each has its own server.
    /// Overlaps before time 0 are excused.
    fn verdict(leases: &[(u8, u64, i64, i64)]) -> Option<u8> {
        let (mut judge, mut clocks) = (Judge::default(), Clocks::default());
        clocks.note(LocalTime(0), 0);
        for (server, &(format, epoch, from, until)) in (0..).map(ServerId).zip(leases) {
            let [from, until] = [from, until].map(|seconds| LocalTime(millis(1_000 * seconds).0));
            let view = View { epoch: Slot(epoch), ..View::new(1, server) };
            judge.held(server, &Lease { group: 0, rules: RulesOf { format }, view, from, until }, &clocks);
        }
        judge
            .held_twice(&|both| both.end <= 0)
            .filter(Violation::is_overlap_of_leases)
            .map(|violation| violation.server.0)
    }

    #[test]
    fn leases_must_not_overlap_whatever_their_epochs() {
        for (first, second) in [(0, 0), (0, 4), (4, 0)] {
            assert_eq!(verdict(&[(FORMAT, first, 0, 5), (FORMAT, second, 3, 8)]), Some(1));
            assert_eq!(verdict(&[(FORMAT, first, 0, 5), (FORMAT, second, 5, 8)]), None);
        }
    }

    #[test]
    fn an_excused_overlap_hides_no_later_one() {
        let leases = [(FORMAT, 0, -9, -3), (FORMAT, 0, -5, 5), (FORMAT, 0, 3, 8)];
        assert_eq!((verdict(&leases[..2]), verdict(&leases)), (None, Some(2)));
    }

    #[test]
    fn up_to_format_8_a_lease_may_overlap_with_those_of_later_epochs_only() {
        assert_eq!(verdict(&[(8, 0, 0, 5), (FORMAT, 4, 3, 8)]), None);
        assert_eq!(verdict(&[(FORMAT, 4, 0, 5), (8, 0, 3, 8)]), None);
        assert_eq!(verdict(&[(FORMAT, 0, 0, 5), (8, 4, 3, 8)]), Some(1));
        assert_eq!(verdict(&[(8, 0, 0, 5), (8, 4, 1, 8), (8, 0, 3, 4)]), Some(2), "none hides another");
    }
}
