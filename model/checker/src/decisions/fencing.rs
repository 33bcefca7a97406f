//! A server whose disk is copied, put back, or replaced, and a peer that keeps running. Datagrams of every start can arrive at any time.

use std::fmt::{self, Display, Formatter};

use spec::LocalTime;
use spec::internal::fencing::{Fence, Generation, LogExtent, concerns};

use super::world::{Decision, Mistake, Probe, Variant, World, explore, require};

pub(super) const DECISION: Decision = Decision {
    name: "fencing",
    handler: "fencing.rs",
    claim: "no start is accepted that lacks a record which was reported as durable",
    mistakes: &[EXTENT_IGNORED],
    explore: explore::<State>,
};

const EXTENT_IGNORED: Mistake = Mistake {
    name: "extent-ignored",
    instead: "a peer compares only generations, and not the length of the log",
};

const STARTS_MAX: usize = 3;
const RECORDS_MAX: u64 = 2;

#[derive(Clone, Copy, Default, PartialEq, Eq, Hash, Debug)]
struct Disk {
    incarnation: u64,
    boots: u64,
    records: u64,
}

#[derive(Clone, Default, PartialEq, Eq, Hash, Debug)]
struct State {
    disk: Disk,
    copy: Option<Disk>,
    is_rolled_back: bool,
    /// What each start reports.
    starts: Vec<(Generation, LogExtent)>,
    fence: Fence,
    /// The start whose report the peer has accepted last, and the length that it reported.
    told: Option<(usize, u64)>,
    fault: Option<&'static str>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Action {
    Write,
    Copy,
    Start,
    StartFromCopy,
    Recover,
    Report(usize),
    Vote(usize),
}

impl State {
    fn start(&mut self, disk: Disk) -> Option<()> {
        self.disk = Disk { boots: disk.boots + 1, ..disk };
        let extent =
            LogExtent { start: self.starts.len() as u64, began: disk.records, durable: disk.records };
        self.starts.push((Generation::new(disk.incarnation, self.disk.boots), extent));
        require(self.starts.len() <= STARTS_MAX)
    }

    fn hear(&mut self, start: usize, reports: bool, variant: Variant) {
        let (generation, extent) = self.starts[start];
        if let Err(fenced) = self.fence.hear(generation, LocalTime(0)) {
            let (own, extent) = self.starts[self.starts.len() - 1];
            if !self.is_rolled_back && fenced.is_some_and(|it| concerns(it, own, extent)) {
                self.fault = Some("a server that has lost nothing is told to stop");
            }
            return;
        }
        if reports && !variant.is(EXTENT_IGNORED) {
            self.fence.check(extent);
        }
        let Some(incarnation) = self.fence.incarnation() else { return };
        let lacks = self.told.is_some_and(|(earlier, held)| {
            // A copy that has been started as often as the original shows only in its report.
            let is_told_apart = reports || self.starts[earlier].0 != generation;
            earlier != start
                && is_told_apart
                && self.starts[earlier].0.incarnation() == incarnation
                && extent.began < held
        });
        if lacks || incarnation != generation.incarnation() {
            self.fault = Some("the peer counts a start that has forgotten records");
        }
        if reports {
            self.told = Some((start, extent.durable));
        }
    }
}

impl World for State {
    type Action = Action;

    const PROBES: &'static [Probe<Self>] = &[
        ("a start is not accepted", |_, it| it.is_rolled_back && it.fence.incarnation().is_none()),
        ("a new disk is accepted", |_, it| it.told.is_some() && it.fence.incarnation() > Some(0)),
    ];

    fn initial(_: Variant) -> Vec<Self> {
        vec![Self::default()]
    }

    fn actions(&self, actions: &mut Vec<Action>) {
        actions.extend([Action::Write, Action::Copy, Action::Start, Action::StartFromCopy, Action::Recover]);
        actions.extend((0..self.starts.len()).flat_map(|it| [Action::Report(it), Action::Vote(it)]));
    }

    fn take(&mut self, action: Action, variant: Variant) -> Option<()> {
        match action {
            Action::Write => {
                self.disk.records = RECORDS_MAX.min(self.disk.records + 1);
                self.starts.last_mut()?.1.durable = self.disk.records;
            }
            Action::Copy => self.copy = Some(self.disk).filter(|_| self.starts.len() < STARTS_MAX),
            Action::Start => self.start(self.disk)?,
            Action::StartFromCopy => {
                self.is_rolled_back = true;
                self.copy.take().and_then(|copy| self.start(copy))?;
            }
            Action::Recover => {
                self.start(Disk { incarnation: self.starts.len() as u64, ..Disk::default() })?;
            }
            Action::Report(start) => self.hear(start, true, variant),
            Action::Vote(start) => self.hear(start, false, variant),
        }
        Some(())
    }

    fn fault(&self, _: Variant) -> Option<&'static str> {
        self.fault
    }
}

impl Display for State {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_str("A peer watches one server, whose starts are counted from 0.")
    }
}

impl Display for Action {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Self::Write => f.write_str("the server syncs a record"),
            Self::Copy => f.write_str("its disk is copied"),
            Self::Start => f.write_str("the server starts"),
            Self::StartFromCopy => f.write_str("the server starts from the copy"),
            Self::Recover => f.write_str("the server starts on a new disk, to recover"),
            Self::Report(start) => write!(f, "the peer hears how long the log of start {start} is"),
            Self::Vote(start) => write!(f, "the peer gets a vote of start {start}"),
        }
    }
}
