//! The audit: copies of a state machine compare their results through the log.
//!
//! While only a minority of the copies errs:
//!
//! 1. *No wrong state is installed at another server, and no right copy is replaced by one.*
//! 2. *A right majority goes on, and trims its log.*
//! 3. *A wrong result is noticed,* also in a quiet group.
//! 4. *The log stays bounded.*
//!
//! The updates are cut into *rounds*, of which at most one is open. A round ends at its *point*: the last update before the entry that
//! opened it. Each copy [reports](Report) its hash of the open round's results, as an entry of the log. Equal reports of a majority are
//! the *verdict*, and *settle* the round. Two hashes of one version that differ *split* the round, until its verdict. All of that is a
//! function of the log, so every copy derives the same verdict.
//!
//! - A frozen state becomes a snapshot or a backup only once it is [confirmed](Audit::confirms). So whoever has a snapshot
//!   may send it, and whoever gets one may believe it.
//! - A copy that differs from a verdict is [outvoted](Outvoted), and stops.
//! - In a split no copy answers, and no update is accepted.
//!
//! Some results are never compared. A copy that cannot compare a round proposes a [waiver](Audit::waiver), which settles the round without
//! a verdict unless it is split. Neither does the audit see a mistake that shows in no result.

mod reporter;

use alloc::collections::BTreeMap;

use serde::{Deserialize, Serialize};

pub use self::reporter::{Need, Reporter};
use crate::{ServerId, ServerSet, Slot};

/// A hash of one round's updates and results. Only those of one version of the state machine can be compared.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Digest {
    /// The state machine's version.
    pub version: u32,
    /// The sum of the updates' hashes.
    pub hash: u64,
}

impl Digest {
    /// The digest that a trusted copy reports when it must end a round of which it has no hash.
    const UNKNOWN: Self = Self { version: u32::MAX, hash: 0 };

    fn contradicts(self, other: Self) -> bool {
        self.version == other.version && self.hash != other.hash
    }
}

/// What one copy says of a round.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Report {
    /// The copy's server.
    pub server: ServerId,
    /// The servers of which a majority decides: the voters, or the executors behind several leaders.
    pub among: ServerSet,
    /// The copy's results.
    pub digest: Digest,
}

/// An entry of the log, about the round that ends at `point`. The log stores it.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Entry {
    /// An entry that names another point than the open round's does not count.
    pub point: Slot,
    /// None for a waiver.
    pub report: Option<Report>,
}

/// This copy's results differ from a verdict.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Outvoted {
    /// The end of the round.
    pub point: Slot,
    /// This copy's results.
    pub own: Digest,
    /// The results of the majority.
    pub verdict: Digest,
    /// The servers of that majority.
    pub by: ServerSet,
}

/// Who a copy is, as far as the audit is concerned.
#[derive(Clone, Copy, Debug)]
pub struct Seat {
    /// The copy's server.
    pub me: ServerId,
    /// See [`Report::among`].
    pub among: ServerSet,
    /// The operator holds this copy to be right about the updates up to here, so its report alone decides.
    pub trusted_up_to: Slot,
}

/// What the log says. It is equal at all copies that have passed the same entries.
#[derive(Clone, Default, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Tally {
    /// The open round has the updates after `settled`, up to `point`. No round is open if the two are equal.
    settled: Slot,
    point: Slot,
    last_update: Slot,
    /// Each server's latest report of the open round.
    reports: BTreeMap<ServerId, Report>,
    /// The servers whose reports have contradicted each other.
    split: ServerSet,
}

impl Tally {
    /// Returns the majority that a report completes, if it does.
    fn count(&mut self, report: Report) -> Option<ServerSet> {
        let servers = |reports: &BTreeMap<ServerId, Report>, has: &dyn Fn(Digest) -> bool| -> ServerSet {
            reports.values().filter(|it| has(it.digest)).map(|it| it.server).collect()
        };
        let differing = servers(&self.reports, &|digest| digest.contradicts(report.digest));
        if !differing.is_empty() {
            self.split = self.split.union(differing);
            self.split.insert(report.server);
        }
        self.reports.insert(report.server, report);
        let agreeing = servers(&self.reports, &|digest| digest == report.digest).intersection(report.among);
        (2 * agreeing.len() > report.among.len()).then_some(agreeing)
    }
}

/// One copy's part in the audit. A snapshot stores the audit of its writer.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Audit {
    tally: Tally,
    version: u32,
    /// This copy's hashes of the open round, and of the updates after it. None if a result is missing, or of another version.
    round: Option<u64>,
    later: Option<u64>,
    /// The last update of the snapshot that this copy went on from. That snapshot was confirmed, so its rounds are not judged again.
    #[serde(skip)]
    restored: Slot,
    /// The version in the latest verdict that this copy has passed.
    #[serde(skip)]
    verdict_version: u32,
}

/// The inputs.
impl Audit {
    /// Begins an audit in which all copies treat the updates up to `slot` as settled.
    pub fn settled_at(slot: Slot, version: u32) -> Self {
        let tally = Tally { settled: slot, point: slot, last_update: slot, ..Tally::default() };
        Self { tally, version, round: Some(0), later: Some(0), restored: Slot::NONE, verdict_version: 0 }
    }

    /// Adapts a snapshot's audit for a copy of this version that resumes from the snapshot.
    #[must_use]
    pub fn resumed_by(mut self, version: u32) -> Self {
        if version != self.version {
            self.round = None;
            self.later.take_if(|_| self.tally.last_update > self.tally.point);
        }
        Self { version, restored: self.tally.last_update, ..self }
    }

    /// Adds the next update. `hash` covers the update and its result, and is none if the result is lost or of another version.
    #[inline]
    pub fn on_update(&mut self, slot: Slot, hash: Option<u64>) {
        self.tally.last_update = slot;
        self.later = self.later.zip(hash).map(|(sum, hash)| sum.wrapping_add(hash));
    }

    /// Counts the next entry. A new round opens if none is open, and again if the entry ends a round.
    pub fn on_entry(&mut self, me: ServerId, Entry { point, report }: Entry) -> Option<Outvoted> {
        self.open_round();
        if !self.is_open() || point != self.tally.point {
            return None;
        }
        let outvoted = match report {
            Some(report) => self.tally.count(report).map(|by| self.judge(me, report.digest, by))?,
            None if self.tally.split.is_empty() => None,
            None => return None,
        };
        self.tally =
            Tally { settled: point, reports: BTreeMap::new(), split: ServerSet::EMPTY, ..self.tally };
        self.open_round();
        outvoted
    }

    fn open_round(&mut self) {
        if !self.is_open() {
            self.tally.point = self.tally.last_update;
            self.round = self.later.replace(0);
        }
    }

    /// Compares this copy with a verdict. A copy whose report was on the losing side of a split is outvoted even by another version.
    fn judge(&mut self, me: ServerId, verdict: Digest, by: ServerSet) -> Option<Outvoted> {
        self.verdict_version = verdict.version;
        let (point, own) = (self.tally.point, self.own(me)?);
        let has_lost = self.tally.split.contains(me) && self.reported(me) == Some(own) && own != verdict;
        (point > self.restored && (own.contradicts(verdict) || has_lost)).then_some(Outvoted {
            point,
            own,
            verdict,
            by,
        })
    }
}

/// The queries.
impl Audit {
    /// The updates up to here have a verdict or a waiver.
    pub fn settled(&self) -> Slot {
        self.tally.settled
    }

    /// What a state that is frozen now must have [confirmed](Self::confirms).
    pub fn last_update(&self) -> Slot {
        self.tally.last_update
    }

    /// Whether this copy's state after an update may become a snapshot or a backup. The copy must have applied the log
    /// since then itself, without being outvoted.
    #[inline]
    pub fn confirms(&self, last_update: Slot) -> bool {
        self.tally.settled >= last_update
    }

    /// The servers whose reports have split the open round, and its point.
    pub fn split(&self) -> Option<(ServerSet, Slot)> {
        (!self.tally.split.is_empty()).then_some((self.tally.split, self.tally.point))
    }

    /// The version that the majority runs, if it is later than this copy's. This copy's results are then compared with nobody's.
    pub fn later_version(&self) -> Option<u32> {
        Some(self.verdict_version).filter(|&it| it > self.version && it != Digest::UNKNOWN.version)
    }

    /// The report that this copy owes.
    pub fn report(&self, Seat { me, among, trusted_up_to }: Seat) -> Option<Entry> {
        let point = self.next_point()?;
        let report = if trusted_up_to > self.tally.settled {
            let digest = self.own(me).unwrap_or(Digest::UNKNOWN);
            Report { server: me, among: [me].into_iter().collect(), digest }
        } else {
            Report { server: me, among, digest: self.own(me).filter(|_| among.contains(me))? }
        };
        (self.tally.reports.get(&me) != Some(&report)).then_some(Entry { point, report: Some(report) })
    }

    /// The waiver that this copy may propose, once the others have had time to report. That is if this copy cannot compare the round,
    /// or if it `is_overdue`: a frozen state can wait no longer, and the log grows although no majority of the copies reports.
    pub fn waiver(&self, Seat { me, among, .. }: Seat, is_overdue: bool) -> Option<Entry> {
        let mut versions = self.tally.reports.values().map(|it| it.digest.version);
        let cannot_compare = self.own(me).is_none() || versions.any(|it| it != self.version);
        let may_waive = (cannot_compare || is_overdue) && among.contains(me) && self.tally.split.is_empty();
        self.next_point().filter(|_| may_waive).map(|point| Entry { point, report: None })
    }

    fn is_open(&self) -> bool {
        self.tally.point > self.tally.settled
    }

    /// The point of the open round, or of the one that an entry would open now.
    pub fn next_point(&self) -> Option<Slot> {
        let point = if self.is_open() { self.tally.point } else { self.tally.last_update };
        (point > self.tally.settled.max(self.restored)).then_some(point)
    }

    /// This copy's digest of the round that ends at `next_point`. If it has lost the results, its earlier report counts.
    fn own(&self, me: ServerId) -> Option<Digest> {
        let hash = if self.is_open() { self.round } else { self.later };
        hash.map(|hash| Digest { version: self.version, hash }).or_else(|| self.reported(me))
    }

    fn reported(&self, server: ServerId) -> Option<Digest> {
        self.tally.reports.get(&server).map(|it| it.digest)
    }
}

#[cfg(test)]
mod tests;
