//! Exchanges the executors' hashes, for the [comparison of copies](spec::internal::copies).
//!
//! An executor writes a [`Note`] into the first group's log, with its hash of the updates since the latest checkpoint. The others answer
//! with theirs of that range. Notes are no part of the replicated state, so servers of the release before them apply the same log and
//! read the same snapshots. A server that may have missed notes greets, and the others then repeat their latest, and those
//! that have differed.

use std::collections::{BTreeMap, VecDeque};

use leasehold_engine::host::{Diverged, diverged};
use leasehold_engine::trust::dispute_alarm;
use leasehold_engine::wire::GROUP;
use spec::internal::copies::{Claim, Copies, Halt};
use spec::{ServerId, ServerSet, Slot};

use super::entry::{Entry, Note, Range, Version, encode};
use super::hashes::Hashes;
use super::request::{Groups, Request};

const NOTES_MAX: usize = 1024;
const CHECKS_MAX: usize = 64;

/// The latest notes that the first group has applied, until they are read.
#[derive(Default)]
pub(super) struct Inbox {
    /// Each with what its sender has inherited.
    notes: VecDeque<(Slot, Note, u64)>,
    /// If an executor has asked for a checkpoint: [how far the latest one was](super::stream::Stream::checkpointed) at that time.
    pub(super) wants_checkpoint_after: Option<u64>,
    has_gap: bool,
}

impl Inbox {
    pub(super) fn push(&mut self, slot: Slot, entry: &Entry, checkpointed: u64) {
        let (note, inherited) = match *entry {
            Entry::Note(note) => (note, 0),
            Entry::InheritedNote(note, inherited) => (note, inherited),
            Entry::CheckpointWanted => return self.wants_checkpoint_after = Some(checkpointed),
            _ => return,
        };
        if self.notes.len() == NOTES_MAX {
            self.notes.pop_front();
            self.note_gap();
        }
        self.notes.push_back((slot, note, inherited));
    }

    pub(super) fn note_gap(&mut self) {
        self.has_gap = true;
    }
}

/// The comparison of one range.
#[derive(Default)]
struct Check {
    /// The hashes of the others of this version.
    theirs: BTreeMap<ServerId, Claim>,
    is_sent: bool,
    is_logged: bool,
    has_differed: bool,
    /// This executor's hash from a dispute. The executor that decides may still need it for its own.
    stored: Option<u64>,
}

/// What the comparison needs to know of the moment.
pub(super) struct Moment<'a> {
    /// None if this server only orders.
    pub(super) hashes: Option<&'a mut Hashes>,
    /// The positions of the latest checkpoint, and of one that waits to be confirmed.
    pub(super) checkpoint: u64,
    pub(super) wanted: Option<u64>,
    pub(super) is_tick: bool,
}

pub(super) struct Comparison {
    me: ServerId,
    /// As at the start; none if this server only orders.
    version: Option<Version>,
    pub(super) copies: Copies,
    members: ServerSet,
    orderers: ServerSet,
    checks: BTreeMap<Range, Check>,
    checkpoint: u64,
    /// The end of the latest range that another has hashed, and of the earliest check that this executor has not reached.
    furthest: u64,
    awaited: Option<u64>,
    /// Whether a check has begun since the last tick.
    has_checked: bool,
    /// The slot of this start's first greeting. Hashes before it may be those of a copy that has halted, and is right again.
    greeted: Option<Slot>,
    must_greet: bool,
    must_answer: bool,
    request: Request,
}

impl Comparison {
    pub(super) fn new(me: ServerId, version: Option<Version>) -> Self {
        Self {
            me,
            version,
            copies: Copies::default(),
            members: ServerSet::EMPTY,
            orderers: version.is_none().then_some(me).into_iter().collect(),
            checks: BTreeMap::new(),
            checkpoint: 0,
            furthest: 0,
            awaited: None,
            has_checked: false,
            greeted: None,
            must_greet: true,
            must_answer: false,
            request: Request::Idle,
        }
    }

    pub(super) fn set_members(&mut self, members: ServerSet) {
        self.members = members;
    }

    /// A member counts as an executor until it says that it is none.
    pub(super) fn executes(&self, server: ServerId) -> bool {
        self.members.without(self.orderers).contains(server)
    }

    fn others(&self) -> impl Iterator<Item = ServerId> {
        self.members.iter().filter(|&server| server != self.me && self.executes(server))
    }

    /// How many updates another executor has said that it has applied.
    pub(super) fn furthest(&self) -> u64 {
        self.furthest
    }

    /// Reads the new notes, and writes the next.
    pub(super) fn poll(
        &mut self,
        server: &mut dyn Groups,
        inbox: &mut Inbox,
        Moment { hashes, checkpoint, wanted, is_tick }: Moment<'_>,
        alarms: &mut Vec<String>,
    ) -> Result<(), (Halt, Diverged)> {
        let ended = self.request.take_result();
        match ended {
            Some(Ok((slot, _))) => _ = self.greeted.get_or_insert(slot),
            Some(Err(_)) => self.must_greet = true,
            None if self.greeted.is_none() && !self.request.is_idle() => return Ok(()),
            None => {}
        }
        let is_reached = hashes.as_ref().zip(self.awaited).is_some_and(|(it, to)| it.last() >= to);
        let is_wanted = wanted.is_some_and(|position| position > self.checked_to());
        if !(is_tick || is_reached || is_wanted || ended.is_some() || !inbox.notes.is_empty()) {
            return Ok(());
        }
        self.checkpoint = checkpoint;
        self.must_greet |= std::mem::take(&mut inbox.has_gap);
        inbox.notes.drain(..).for_each(|(slot, note, inherited)| self.read(slot, note, inherited));
        self.copies.set_others(self.others().collect());
        let mut unsent = None;
        if let Some(hashes) = hashes {
            let is_due = is_tick && !std::mem::take(&mut self.has_checked);
            if self.greeted.is_some() && self.others().next().is_some() {
                if (is_due || is_wanted) && hashes.last() > self.checked_to().max(checkpoint) {
                    self.checks.entry(Range { from: checkpoint, to: hashes.last() }).or_default();
                }
                let disputers = self.copies.disputers();
                unsent = self.compare(hashes, server.voters_of(GROUP).unwrap_or(self.members))?;
                alarms.extend(dispute_alarm(disputers, self.copies.disputers()));
            }
            self.forget(hashes);
        }
        // A greeting makes all others write, so it waits for a tick.
        if self.request.is_idle() && self.members.contains(self.me) && (is_tick || !self.must_greet) {
            self.write(server, unsent);
        }
        Ok(())
    }

    fn checked_to(&self) -> u64 {
        self.checks.last_key_value().map_or(0, |(range, _)| range.to)
    }

    fn read(&mut self, slot: Slot, Note { server, version, greets, hash }: Note, inherited: u64) {
        let is_fresh = self.greeted.is_some_and(|greeted| slot >= greeted);
        if server == self.me {
            if let Some(check) = hash.and_then(|(range, _)| self.checks.get_mut(&range)) {
                check.is_logged |= is_fresh;
            }
            return;
        }
        match version {
            Some(_) => self.orderers.remove(server),
            None => self.orderers.insert(server),
        }
        if !is_fresh {
            return;
        }
        if greets {
            self.checks.values_mut().for_each(|check| _ = check.theirs.remove(&server));
            self.repeat_latest();
        }
        let Some((range, hash)) = hash else { return };
        self.furthest = self.furthest.max(range.to);
        if version.zip(self.version).is_some_and(|(theirs, own)| theirs.number == own.number) {
            self.has_checked |= !self.checks.contains_key(&range);
            self.checks.entry(range).or_default().theirs.insert(server, Claim { hash, inherited });
        }
    }

    fn repeat_latest(&mut self) {
        self.must_answer = true;
        let latest = self.checks.iter().rfind(|(_, check)| check.is_sent).map(|(range, _)| range.to);
        self.checks
            .iter_mut()
            .for_each(|(range, check)| check.is_sent &= Some(range.to) != latest && !check.has_differed);
    }

    /// Returns the latest own hash that is not sent yet.
    fn compare(
        &mut self,
        hashes: &Hashes,
        voters: ServerSet,
    ) -> Result<Option<(Range, u64)>, (Halt, Diverged)> {
        let (mut unsent, mut shorter) = (None, None);
        let dispute = self.copies.dispute();
        dispute.into_iter().for_each(|it| self.checks.entry(it.range).or_default().has_differed = true);
        for (&range, check) in &mut self.checks {
            check.stored = dispute.filter(|it| it.range == range).map_or(check.stored, |it| it.hash);
            let stored = check.stored.map(|hash| (range.from, hash));
            let Some((from, own)) = stored.or_else(|| hashes.of(range.from, range.to)) else { continue };
            if from > range.from {
                shorter = Some((Range { from, ..range }, own));
                continue;
            }
            unsent = if check.is_sent { unsent } else { Some((range, own)) };
            check.has_differed |= check.theirs.values().any(|claim| claim.hash != own);
            let up = || self.orderers.union(check.theirs.keys().copied().collect());
            let halt = self
                .copies
                .compare(range, own, &check.theirs)
                .filter(|&it| !self.copies.puts_off(it, up(), voters));
            if let Some(halt) = halt.filter(|&halt| halt == Halt::Outvoted || check.is_logged) {
                return Err((halt, diverged(GROUP, range, own, &check.theirs)));
            }
        }
        // The part that this executor can hash becomes a check of its own.
        Ok(shorter.filter(|&(range, _)| !self.checks.entry(range).or_default().is_sent).or(unsent))
    }

    fn forget(&mut self, hashes: &mut Hashes) {
        while self.checks.len() > CHECKS_MAX {
            // An executor that lags keeps the checks that it reaches next.
            let disputed = self.copies.dispute().map(|it| it.range);
            let passed = self
                .checks
                .keys()
                .find(|&&it| Some(it) != disputed)
                .filter(|range| range.to <= hashes.last());
            let Some(&range) = passed.or(self.checks.keys().nth(CHECKS_MAX / 2)) else { break };
            self.checks.remove(&range);
        }
        self.awaited = self.checks.keys().map(|range| range.to).find(|&to| to > hashes.last());
        let open = self.checks.keys().filter(|_| self.others().next().is_some());
        hashes.forget_before(open.map(|range| range.from).fold(self.checkpoint, u64::min));
    }

    fn write(&mut self, server: &mut dyn Groups, hash: Option<(Range, u64)>) {
        let greets = std::mem::take(&mut self.must_greet);
        if !(greets || self.must_answer || hash.is_some()) {
            return;
        }
        if greets {
            self.repeat_latest();
        }
        if let Some((range, _)) = hash {
            self.checks.entry(range).or_default().is_sent = true;
        }
        let note = Note { server: self.me, version: self.version, greets, hash };
        let entry = match self.copies.inherited() {
            inherited @ 1.. if hash.is_some() => Entry::InheritedNote(note, inherited),
            _ => Entry::Note(note),
        };
        (self.must_answer, self.request) = (false, Request::propose(server, GROUP, encode(&entry)));
    }
}
