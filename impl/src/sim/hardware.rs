//! One simulated computer: its clock, its disk, its network card, and its power.

use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;

use leasehold_transport::Network;
use spec::{Durable, Incarnation, LocalTime, Record, Slot, Span};

use super::fault::{Fault, FaultCounts};
use super::snapshot_store::SnapshotStore;
use crate::clock::{Clock, millis, since_ever};
use crate::payload::Payload;
use crate::rng::Rng;
use crate::settings::Settings;
use crate::storage::checkpoint::is_logged;
use crate::storage::snapshot::Content;
use crate::storage::wal;
use crate::storage::{SnapshotError, Storage, StorageError, WrittenSnapshot};

/// How much faster one clock may run than another, in millionths.
pub(super) const DRIFT_PPM: u32 = 10_000;
/// Datagrams that wait at a card at most; more are lost.
const SOCKET_BUFFER_DATAGRAMS: usize = 2_000;
const MILLION: i64 = 1_000_000;
/// How often a server may look at its clock at one moment. One that does so more often will never come to an end.
const LOOKS_MAX: u32 = 100_000;
/// The rate of a clock that stands still.
pub(super) const STAND_STILL_PPM: i64 = -MILLION;
/// What a record takes in memory, about: so much that a server comes to wait for a disk that is stuck.
const RECORD_BYTES: usize = 256 << 10;
const SYNC_TIME_MAX: Span = Span(400_000);
const SLOW_SYNC_TIME_MAX: Span = millis(60);
/// How long a snapshot takes to be written, at most, unless the disk is stuck.
const SNAPSHOT_TIME_MAX: Span = millis(200);
/// How many records in a row are damaged at once, at most.
const ROT_RECORDS_MAX: u64 = 40;
/// How long a disk that is stuck takes for a sync, at most.
const STALL_MAX: Span = millis(4_000);
/// How long the operating system may leave a process aside in the middle of its work.
const PAUSE_MAX: Span = millis(1_500);

/// One datagram in so many finds the card full, which then takes nothing for so long at most.
const CLOGGED_ONCE_IN: u64 = 5_000;
const CLOGGED_MAX: Span = millis(300);

/// A datagram that left: when, whereto, and its bytes.
pub(super) type Sent = (i64, SocketAddr, Vec<u8>);

/// The parts of a computer that outlive its processes. All times of the world are in nanoseconds.
#[derive(Debug)]
pub(super) struct Hardware {
    rng: Rng,
    /// How many its server has.
    groups: u16,
    /// The world's time at the beginning of the current step.
    pub(super) world: i64,
    /// How much time the current step has taken so far.
    pub(super) ahead: Span,
    /// A moment of the world, what the clock showed then, and how much too fast it has run since.
    clock_since: i64,
    clock_showed: i64,
    pub(super) clock_ppm: i64,
    /// The latest moment at which its server looked at the clock, and how often.
    looked: (i64, u32),
    /// Which disk it has.
    pub(super) incarnation: Incarnation,
    pub(super) durable: Vec<(u16, Record<Payload>)>,
    written: Vec<(u16, Record<Payload>)>,
    /// Whether a snapshot's record has come since the log was trimmed last.
    may_trim: bool,
    /// With which settings its data is made.
    settings: Option<Settings>,
    /// Of how many records written the sync is that is under way, and when it ends.
    syncing: Option<(usize, i64)>,
    /// How many records this disk's log has had, whatever became of them.
    pub(super) position: u64,
    pub(super) snapshots: SnapshotStore,
    pub(super) arrived: VecDeque<(SocketAddr, Vec<u8>)>,
    pub(super) sent: Vec<Sent>,
    /// Whether syncs may be slow and the process be left aside.
    pub(super) troubled: bool,
    /// After so many more writes and sends the power fails.
    pub(super) power_for: Option<u64>,
    /// Whether the power has failed since the server was started.
    pub(super) dead: bool,
    /// Until then the machine sleeps, and what is sent to it is lost.
    pub(super) asleep_until: i64,
    /// Until then every sync fails.
    pub(super) refuses_until: i64,
    /// Until then there is no room on the disk.
    pub(super) full_until: i64,
    /// The next sync is stuck for a while.
    pub(super) stalls: bool,
    /// Until then no sync ends, and the server may go on.
    pub(super) hangs_until: i64,
    /// Until then the network card takes nothing.
    clogged_until: i64,
    pub(super) records_lost: u64,
    /// Records that were damaged.
    pub(super) records_rotten: u64,
    /// Records that the disk forgot because a snapshot stands for them.
    pub(super) records_trimmed: u64,
    /// Snapshots that it damaged.
    pub(super) snapshots_damaged: u64,
    pub(super) faults: FaultCounts,
}

impl Hardware {
    pub(super) fn new(mut rng: Rng, groups: u16) -> Self {
        let clock_ppm = some_ppm(&mut rng);
        let clock_showed = i64::try_from(rng.below(1 << 40)).unwrap_or(0);
        Self {
            rng,
            groups,
            world: 0,
            ahead: Span::ZERO,
            clock_since: 0,
            clock_showed,
            clock_ppm,
            looked: (0, 0),
            incarnation: 0,
            durable: Vec::new(),
            written: Vec::new(),
            may_trim: false,
            settings: None,
            syncing: None,
            position: 0,
            snapshots: SnapshotStore::default(),
            arrived: VecDeque::new(),
            sent: Vec::new(),
            troubled: true,
            power_for: None,
            dead: false,
            asleep_until: 0,
            refuses_until: 0,
            full_until: 0,
            stalls: false,
            hangs_until: 0,
            clogged_until: 0,
            records_lost: 0,
            records_rotten: 0,
            records_trimmed: 0,
            snapshots_damaged: 0,
            faults: FaultCounts::default(),
        }
    }

    /// What this computer's clock shows.
    pub(super) fn local_time(&self) -> LocalTime {
        let world = self.world + self.ahead.0;
        let since = scaled(world - self.clock_since, MILLION + self.clock_ppm, MILLION);
        LocalTime(self.clock_showed + since)
    }

    /// When its clock will show `local`, or a moment later.
    pub(super) fn world_time(&self, local: LocalTime) -> i64 {
        let shown = local.0.saturating_sub(self.clock_showed);
        if self.clock_ppm == STAND_STILL_PPM {
            return if shown <= 0 { self.clock_since } else { i64::MAX };
        }
        scaled(shown, MILLION, MILLION + self.clock_ppm).saturating_add(self.clock_since + 1)
    }

    /// From now on, which is the beginning of a step, the clock runs at another rate within the bound.
    pub(super) fn change_rate(&mut self) {
        self.faults.count(Fault::RateChange);
        let ppm = some_ppm(&mut self.rng);
        self.set_rate(ppm);
    }

    /// From now on, which is the beginning of a step, the clock is so many millionths too fast.
    pub(super) fn set_rate(&mut self, ppm: i64) {
        self.clock_showed = self.local_time().0;
        self.clock_since = self.world;
        self.clock_ppm = ppm;
    }

    /// From now on, which is the beginning of a step, the clock shows so much more, or less.
    pub(super) fn jump(&mut self, by: Span) {
        self.clock_showed = (self.local_time() + by).0;
        self.clock_since = self.world;
    }

    /// Whether its clock is within the bound of the true rate by which any two are within the bound of each other.
    pub(super) fn keeps_time(&self) -> bool {
        2 * self.clock_ppm.abs() <= i64::from(DRIFT_PPM)
    }

    /// Whether it runs, its disk takes what is written and will have done what it is at by `soon`, its network card takes what is
    /// sent, and its clock is right.
    pub(super) fn is_well(&self, now: i64, soon: i64) -> bool {
        let disk_works = now >= self.refuses_until && now >= self.full_until && now >= self.hangs_until;
        let is_stuck = self.syncing.is_some_and(|(_, ends)| ends > soon);
        let runs = now >= self.asleep_until && now >= self.clogged_until;
        disk_works && !is_stuck && runs && self.keeps_time()
    }

    pub(super) fn deliver(&mut self, now: i64, from: SocketAddr, datagram: Vec<u8>) {
        if now < self.asleep_until {
            self.faults.count(Fault::Suspension);
        } else if self.arrived.len() < SOCKET_BUFFER_DATAGRAMS {
            self.arrived.push_back((from, datagram));
        }
    }

    /// The server ends without a warning: any prefix of what was not synced survives. But a snapshot's record is in one frame with
    /// what must be kept of the records before it, and a frame is there as a whole or not at all.
    pub(super) fn crash(&mut self, fault: Fault) {
        self.faults.count(fault);
        let kept = self.rng.below(self.written.len() as u64 + 1);
        let kept = usize::try_from(kept).unwrap_or(0);
        let whole = self.syncing.map_or(0, |(records, _)| if records > kept { 0 } else { records });
        let torn =
            self.written[whole..kept].iter().position(|(_, record)| matches!(record, Record::Snapshot(_)));
        let kept = torn.map_or(kept, |at| whole + at);
        self.keep(kept);
        self.records_lost += self.written.len() as u64;
        self.written.clear();
        self.syncing = None;
        self.snapshots.crash(&mut self.rng);
        self.arrived.clear();
        self.power_for = None;
        self.dead = true;
    }

    /// What was written first stays. What it lets go is forgotten sooner or later.
    fn make_durable(&mut self, records: usize) {
        let rest_on_settings = self.written[..records].iter().any(|(_, record)| Settings::bear(record));
        assert!(!rest_on_settings || self.settings.is_some(), "nobody noted what the data was made with");
        self.keep(records);
        if self.rng.percent(50) && std::mem::take(&mut self.may_trim) {
            self.trim();
        }
    }

    /// So many records are durable now.
    fn keep(&mut self, records: usize) {
        self.may_trim |= self.written[..records].iter().any(|(_, it)| matches!(it, Record::Snapshot(_)));
        self.durable.extend(self.written.drain(..records));
        self.position += records as u64;
    }

    /// When the disk has next done something that it is at.
    pub(super) fn disk_ends(&self) -> Option<i64> {
        self.syncing.map(|(_, ends)| ends).into_iter().chain(self.snapshots.next()).min()
    }

    /// Forgets what comes before the second newest snapshot's record of every group, and older snapshots.
    fn trim(&mut self) {
        let mut marks = BTreeMap::<u16, Vec<_>>::new();
        for (at, (group, record)) in self.durable.iter().enumerate() {
            let marks = marks.entry(*group).or_default();
            if let Record::Snapshot(snapshot) = record {
                marks.push((at, snapshot.slot));
            }
        }
        let needed = marks.into_iter().map(|(group, marks)| match marks[..] {
            [.., (at, slot), _] => Some((at, group, slot)),
            _ => None,
        });
        let Some(needed) = needed.collect::<Option<Vec<_>>>() else { return };
        let first = needed.iter().map(|&(at, ..)| at).min().unwrap_or(0);
        self.records_trimmed += first as u64;
        self.durable.drain(..first);
        needed.into_iter().for_each(|(_, group, slot)| self.snapshots.forget_before(group, slot));
    }

    /// Everything on the disk is lost, and so is what the process knew; `recover` begins another one.
    pub(super) fn wipe(&mut self) {
        self.crash(Fault::WipedDisk);
        self.records_lost += self.durable.len() as u64;
        self.durable.clear();
        self.snapshots.clear();
        self.settings = None;
        self.position = 0;
        self.incarnation += 1;
    }

    /// Whether the disk was begun by `recover`, and what it must know of one of the groups is not on it yet.
    pub(super) fn recovers(&self) -> bool {
        let has_recovered = |group| {
            self.of_group(group).rev().find_map(|record| match record {
                Record::Recovering(_) => Some(false),
                Record::Recovered { .. } => Some(true),
                _ => None,
            })
        };
        self.incarnation > 0 && (0..self.groups).any(|group| has_recovered(group) != Some(true))
    }

    /// Whether a group's log tells of a snapshot up to this slot, with the next sync at the latest.
    pub(super) fn logs_snapshot(&self, group: u16, slot: Slot) -> bool {
        let records = self.durable.iter().chain(&self.written).filter(|(of, _)| *of == group);
        is_logged(slot, records.map(|(_, record)| record))
    }

    /// What is durable of a group.
    fn of_group(&self, group: u16) -> impl DoubleEndedIterator<Item = &Record<Payload>> {
        self.durable.iter().filter(move |(of, _)| *of == group).map(|(_, record)| record)
    }

    /// The disk damages the newest snapshot, or all of them.
    pub(super) fn damage_snapshots(&mut self) {
        self.snapshots_damaged += self.snapshots.damage(&mut self.rng);
    }

    /// A stretch of the log is damaged. What the log makes of it at the next start is in its place from now on.
    pub(super) fn damage_log(&mut self) {
        let records = self.durable.len() as u64;
        let from = usize::try_from(self.rng.below(records + 1)).unwrap_or(0);
        let lost = usize::try_from(self.rng.below(ROT_RECORDS_MAX) + 1).unwrap_or(0);
        let to = self.durable.len().min(from + lost);
        if from < to {
            self.faults.count(Fault::Rot);
            let stand_in = wal::stand_in(&self.durable[..to]);
            self.records_rotten += (to - from) as u64;
            self.durable.splice(from..to, stand_in);
            self.may_trim = true;
        }
    }

    /// Whether what was damaged of one of the groups has not been learnt again.
    pub(super) fn lacks_records(&self) -> bool {
        (0..self.groups).any(|group| {
            let durable: Durable<Payload> = self.of_group(group).cloned().collect();
            durable.lacks > durable.history.committed()
        })
    }

    /// How long the next sync takes at most.
    fn longest_sync(&mut self) -> Span {
        if self.troubled && std::mem::take(&mut self.stalls) {
            self.faults.count(Fault::Stall);
            STALL_MAX
        } else if self.troubled && self.rng.percent(1) {
            self.faults.count(Fault::SlowSync);
            SLOW_SYNC_TIME_MAX
        } else {
            SYNC_TIME_MAX
        }
    }

    /// Whether the card takes nothing at the moment.
    fn refuses_to_send(&mut self, at: i64) -> bool {
        if self.troubled && self.rng.below(CLOGGED_ONCE_IN) == 0 {
            self.clogged_until = at + self.rng.up_to(CLOGGED_MAX).0;
        }
        let refuses = self.troubled && at < self.clogged_until;
        if refuses {
            self.faults.count(Fault::Unsent);
        }
        refuses
    }

    /// Does one thing that takes power. Whether there was any.
    fn spend_power(&mut self) -> bool {
        match &mut self.power_for {
            _ if self.dead => return false,
            Some(0) => {
                self.crash(Fault::PowerFailure);
                return false;
            }
            Some(left) => *left -= 1,
            None => {}
        }
        if self.troubled && self.rng.below(20_000) == 0 {
            self.faults.count(Fault::Pause);
            self.ahead = Span(self.ahead.0 + self.rng.up_to(PAUSE_MAX).0);
        }
        true
    }
}

/// A rate within half the bound of the true one on either side, with room for rounding: every other time as far from it as may be.
fn some_ppm(rng: &mut Rng) -> i64 {
    let most = i64::from(DRIFT_PPM) * 49 / 100;
    match rng.below(4) {
        0 => most,
        1 => -most,
        _ => i64::try_from(rng.below(2 * most.unsigned_abs())).unwrap_or(0) - most,
    }
}

/// `time · numerator / denominator`, or the nearest that there is.
fn scaled(time: i64, numerator: i64, denominator: i64) -> i64 {
    if let Some(product) = time.checked_mul(numerator) {
        return product / denominator;
    }
    let scaled = i128::from(time) * i128::from(numerator) / i128::from(denominator);
    i64::try_from(scaled).unwrap_or(if time < 0 { i64::MIN } else { i64::MAX })
}

/// A computer's clock.
#[derive(Clone, Debug)]
pub(super) struct SimClock(pub(super) Rc<RefCell<Hardware>>);

impl Clock for SimClock {
    fn now(&self) -> LocalTime {
        let mut hardware = self.0.borrow_mut();
        let (moment, (before, looks)) = (hardware.world + hardware.ahead.0, hardware.looked);
        hardware.looked = (moment, if moment == before { looks + 1 } else { 1 });
        assert!(
            hardware.looked.1 < LOOKS_MAX,
            "a server never comes to the end of what it does at one moment"
        );
        hardware.local_time()
    }

    fn wall(&self) -> i64 {
        let hardware = self.0.borrow();
        hardware.world + hardware.ahead.0
    }
}

/// A computer's disk.
#[derive(Debug)]
pub(super) struct SimDisk(pub(super) Rc<RefCell<Hardware>>);

impl Storage for SimDisk {
    fn note_settings(&mut self, settings: Settings) -> Result<(), StorageError> {
        let mut hardware = self.0.borrow_mut();
        let noted = *hardware.settings.get_or_insert(settings);
        assert_eq!(noted, settings, "a server goes on with other settings than its data was made with");
        Ok(())
    }

    fn append(&mut self, group: u16, record: &Record<Payload>) {
        let mut hardware = self.0.borrow_mut();
        if hardware.spend_power() {
            hardware.written.push((group, record.clone()));
        }
    }

    /// Whether the sync overlaps with what the server does is a matter of chance, whatever it asks for.
    fn begin_sync(&mut self, _: bool) -> Result<(), StorageError> {
        let mut hardware = self.0.borrow_mut();
        if !hardware.spend_power() {
            hardware.faults.count(Fault::CutSync);
            return Err(StorageError::Simulated);
        }
        if hardware.troubled && hardware.world < hardware.full_until {
            hardware.faults.count(Fault::Full);
            return Err(StorageError::Full("the simulated disk is full".into()));
        }
        let longest = hardware.longest_sync();
        let took = hardware.rng.up_to(longest);
        let mut ends = (hardware.world + hardware.ahead.0 + took.0).max(hardware.hangs_until);
        if hardware.rng.percent(50) && hardware.world >= hardware.hangs_until {
            hardware.ahead = Span(hardware.ahead.0 + took.0);
            ends = hardware.world + hardware.ahead.0;
        }
        hardware.syncing = Some((hardware.written.len(), ends));
        Ok(())
    }

    fn end_sync(&mut self, waits: bool) -> Result<bool, StorageError> {
        let mut hardware = self.0.borrow_mut();
        if hardware.dead {
            return Err(StorageError::Simulated); // A disk without power says nothing.
        }
        let Some((records, ends)) = hardware.syncing else { return Ok(true) };
        let left = Span(ends - hardware.world - hardware.ahead.0);
        if left > Span::ZERO && !waits {
            return Ok(false);
        }
        hardware.ahead = Span(hardware.ahead.0 + left.0.max(0));
        if hardware.troubled && hardware.world < hardware.refuses_until {
            hardware.crash(Fault::FailedSync);
            return Err(StorageError::Simulated);
        }
        hardware.syncing = None;
        hardware.make_durable(records);
        Ok(true)
    }

    fn buffered_bytes(&self) -> usize {
        let hardware = self.0.borrow();
        let syncing = hardware.syncing.map_or(0, |(records, _)| records);
        (hardware.written.len() - syncing) * RECORD_BYTES
    }

    fn begin_snapshot(&mut self, group: u16, content: Content) {
        let mut hardware = self.0.borrow_mut();
        if hardware.spend_power() {
            let longest =
                if hardware.troubled && hardware.rng.percent(10) { STALL_MAX } else { SNAPSHOT_TIME_MAX };
            let (now, takes) = (hardware.world + hardware.ahead.0, hardware.rng.up_to(longest));
            hardware.snapshots.begin(group, content, now, takes);
        }
    }

    fn end_snapshot(&mut self) -> Result<Option<WrittenSnapshot>, StorageError> {
        let mut hardware = self.0.borrow_mut();
        let is_full = hardware.troubled && hardware.world < hardware.full_until;
        let now = hardware.world + hardware.ahead.0;
        Ok(hardware.snapshots.end(now, is_full.then_some("the simulated disk is full")))
    }

    fn snapshots(&self, group: u16) -> Vec<Slot> {
        self.0.borrow().snapshots.slots(group)
    }

    fn read_snapshot(&self, group: u16, slot: Slot) -> Result<Content, SnapshotError> {
        self.0.borrow().snapshots.read(group, slot)
    }
}

/// A computer's network card.
#[derive(Debug)]
pub(super) struct SimNetwork(pub(super) Rc<RefCell<Hardware>>);

impl Network for SimNetwork {
    fn now(&self) -> Duration {
        since_ever(self.0.borrow().local_time())
    }

    /// The world lets a server step only when there is something to do.
    fn wait(&mut self, _: Option<Duration>) -> io::Result<()> {
        Ok(())
    }

    fn receive(&mut self, buffer: &mut [u8]) -> io::Result<Option<(usize, SocketAddr)>> {
        let Some((from, datagram)) = self.0.borrow_mut().arrived.pop_front() else { return Ok(None) };
        buffer[..datagram.len()].copy_from_slice(&datagram);
        Ok(Some((datagram.len(), from)))
    }

    fn send(&mut self, to: SocketAddr, datagram: &[u8]) -> bool {
        let mut hardware = self.0.borrow_mut();
        if hardware.spend_power() {
            let at = hardware.world + hardware.ahead.0;
            if hardware.refuses_to_send(at) {
                return false;
            }
            hardware.sent.push((at, to, datagram.to_vec()));
        }
        true
    }
}
