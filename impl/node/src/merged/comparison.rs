//! Compares the executors' results, halts one that differs from the majority, and says when a checkpoint is confirmed.
//!
//! An executor writes a [`Note`] into the first group's log, with its hash of the updates since the latest checkpoint. The others answer
//! with theirs of that range. Notes are no part of the replicated state, so servers of the release before them apply the same log and
//! read the same snapshots. A server that may have missed notes greets, and the others then repeat their latest.

use std::collections::{BTreeMap, VecDeque};

use leasehold_engine::host::Diverged;
use leasehold_engine::wire::GROUP;
use spec::{ServerId, ServerSet, Slot};

use super::entry::{Entry, Note, Range, Version, encode};
use super::hashes::Hashes;
use super::request::{Groups, Request};

const NOTES_MAX: usize = 1024;
const CHECKS_MAX: usize = 64;

/// The latest notes that the first group has applied, until they are read.
#[derive(Default)]
pub(super) struct Inbox {
    notes: VecDeque<(Slot, Note)>,
    has_gap: bool,
}

impl Inbox {
    pub(super) fn push(&mut self, slot: Slot, note: Note) {
        if self.notes.len() == NOTES_MAX {
            self.notes.pop_front();
            self.note_gap();
        }
        self.notes.push_back((slot, note));
    }

    pub(super) fn note_gap(&mut self) {
        self.has_gap = true;
    }
}

/// What the other executors say of this one's results up to some position.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Verdict {
    /// A majority of the executors has the same.
    Confirmed,
    /// Too few have answered, but more agree than differ, this one included.
    Open,
    Disputed,
}

/// The comparison of one range.
#[derive(Default)]
struct Check {
    /// The hashes of the others of this version.
    theirs: BTreeMap<ServerId, u64>,
    is_sent: bool,
    is_logged: bool,
}

#[derive(Default)]
struct Peer {
    only_orders: bool,
    agrees_to: u64,
    differs_in: Option<Range>,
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
    /// What this server said last before its start.
    earlier: Option<Version>,
    members: ServerSet,
    peers: BTreeMap<ServerId, Peer>,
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
            earlier: None,
            members: ServerSet::EMPTY,
            peers: BTreeMap::new(),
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
        let only_orders = if server == self.me {
            self.version.is_none()
        } else {
            self.peers.get(&server).is_some_and(|it| it.only_orders)
        };
        self.members.contains(server) && !only_orders
    }

    fn others(&self) -> impl Iterator<Item = ServerId> {
        self.members.iter().filter(|&server| server != self.me && self.executes(server))
    }

    /// How many updates another executor has said that it has applied.
    pub(super) fn furthest(&self) -> u64 {
        self.furthest
    }

    pub(super) fn verdict(&self, position: u64) -> Verdict {
        let (mut agreeing, mut differing) = (1, 0);
        for peer in self.others().filter_map(|server| self.peers.get(&server)) {
            let differs = peer.differs_in.is_some_and(|range| range.to > self.checkpoint);
            differing += usize::from(differs);
            agreeing += usize::from(!differs && peer.agrees_to >= position);
        }
        if 2 * agreeing > 1 + self.others().count() {
            Verdict::Confirmed
        } else if agreeing > differing {
            Verdict::Open
        } else {
            Verdict::Disputed
        }
    }

    /// Reads the new notes, and writes the next.
    pub(super) fn tend(
        &mut self,
        server: &mut dyn Groups,
        inbox: &mut Inbox,
        Moment { hashes, checkpoint, wanted, is_tick }: Moment<'_>,
        alarms: &mut Vec<String>,
    ) -> Result<(), Diverged> {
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
        inbox.notes.drain(..).for_each(|(slot, note)| self.read(slot, note));
        let mut unsent = None;
        if let Some(hashes) = hashes {
            let is_due = is_tick && !std::mem::take(&mut self.has_checked);
            if self.greeted.is_some() && self.others().next().is_some() {
                if (is_due || is_wanted) && hashes.last() > self.checked_to().max(checkpoint) {
                    self.checks.entry(Range { from: checkpoint, to: hashes.last() }).or_default();
                }
                unsent = self.compare(hashes, alarms)?;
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

    /// Results that a machine recalls from its disk count only if this server has noted that they are of the same version.
    fn version(&self) -> Option<Version> {
        let own = self.version?;
        Some(self.earlier.filter(|it| it.number == own.number && it.since < own.since).unwrap_or(own))
    }

    fn read(&mut self, slot: Slot, Note { server, version, greets, hash }: Note) {
        let is_fresh = self.greeted.is_some_and(|greeted| slot >= greeted);
        if server == self.me {
            if !is_fresh {
                self.earlier = version;
            } else if let Some(check) = hash.and_then(|(range, _)| self.checks.get_mut(&range)) {
                check.is_logged = true;
            }
            return;
        }
        self.peers.entry(server).or_default().only_orders = version.is_none();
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
            self.checks.entry(range).or_default().theirs.insert(server, hash);
        }
    }

    fn repeat_latest(&mut self) {
        self.must_answer = true;
        let latest = self.checks.iter().rfind(|(_, check)| check.is_sent).map(|(range, _)| range.to);
        self.checks.iter_mut().for_each(|(range, check)| check.is_sent &= Some(range.to) != latest);
    }

    /// Returns the latest own hash that is not sent yet.
    fn compare(
        &mut self,
        hashes: &Hashes,
        alarms: &mut Vec<String>,
    ) -> Result<Option<(Range, u64)>, Diverged> {
        let (since, others) = (self.version().map_or(0, |it| it.since), self.others().collect::<ServerSet>());
        let (mut unsent, mut shorter) = (None, None);
        for (&range, check) in &self.checks {
            let Some((from, own)) = hashes.of(range.from.max(since), range.to) else { continue };
            if from > range.from {
                shorter = Some((Range { from, ..range }, own));
                continue;
            }
            unsent = if check.is_sent { unsent } else { Some((range, own)) };
            let mut differing = Vec::new();
            for (&server, &hash) in check.theirs.iter().filter(|(server, _)| others.contains(**server)) {
                let peer = self.peers.entry(server).or_default();
                if hash == own {
                    peer.agrees_to = peer.agrees_to.max(range.to);
                    peer.differs_in.take_if(|it| range.from <= it.from && it.to <= range.to);
                    continue;
                }
                differing.push(format!("server {server}'s to {hash:016x}"));
                if peer.differs_in.replace(range).is_none() {
                    alarms.push(format!(
                        "the results of this executor and of server {server} differ between the slots {} and {}. One of them is \
                         wrong, and halts once enough executors have answered",
                        range.from + 1,
                        range.to
                    ));
                }
            }
            // Unless a majority agrees, the others must learn of this hash first. Otherwise they would go on, right or wrong.
            let (against, all) = (2 * differing.len(), 1 + usize::from(others.len()));
            let is_outvoted = against > all && check.theirs.values().min() == check.theirs.values().max();
            if is_outvoted || against >= all && check.is_logged {
                return Err(Diverged {
                    group: GROUP,
                    slot: Slot(range.to),
                    own,
                    others: differing.join(", "),
                });
            }
        }
        // The part that this executor can hash becomes a check of its own.
        Ok(shorter.filter(|&(range, _)| !self.checks.entry(range).or_default().is_sent).or(unsent))
    }

    fn forget(&mut self, hashes: &mut Hashes) {
        while self.checks.len() > CHECKS_MAX {
            // An executor that lags keeps the checks that it reaches next.
            let passed = self.checks.keys().next().filter(|range| range.to <= hashes.last());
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
        let note = Note { server: self.me, version: self.version(), greets, hash };
        (self.must_answer, self.request) =
            (false, Request::propose(server, GROUP, encode(&Entry::Note(note))));
    }
}
