//! One simulated computer: its clock, its disk, its network card, and its power.

use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;

use leasehold_engine::handlers::payload::Payload;
use leasehold_engine::storage::checkpoint::is_logged;
use leasehold_engine::storage::snapshot::Content;
use leasehold_engine::storage::wal;
use leasehold_engine::support::clock::millis;
use leasehold_engine::support::rng::Rng;
use leasehold_engine::wire::settings::Settings;
use spec::internal::lineage;
use spec::{Durable, Incarnation, LocalTime, Record, Slot, Snapshot, Span};

use super::links::Start;
use super::shared_state::SharedMemory;
use super::snapshot_store::{Files, SnapshotStore};
use super::space::{self, DiskSpace};
use super::state_cost::StateCost;
use crate::sim::fault::{Fault, FaultCounts, FaultSet};
use crate::sim::plan::Rates;

/// The size that the state counts as, unless a test sets another.
const STATE_BYTES: i64 = 1 << 20;
/// How much faster one clock may run than another, in millionths.
pub(crate) const DRIFT_PPM: u32 = 10_000;
/// Maximum datagrams queued at a network card; further ones are dropped.
const SOCKET_BUFFER_DATAGRAMS: usize = 2_000;
const MILLION: i64 = 1_000_000;
/// The rate of a clock that stands still.
pub const STAND_STILL_PPM: i64 = -MILLION;
const SYNC_TIME_MAX: Span = Span(400_000);
const SLOW_SYNC_TIME_MAX: Span = millis(60);
/// Maximum consecutive records damaged at once.
const ROT_RECORDS_MAX: u64 = 40;
/// Maximum duration of a sync on a stuck disk.
pub(super) const STALL_MAX: Span = millis(4_000);
/// Maximum time for which a process is descheduled in the middle of its work.
const PAUSE_MAX: Span = millis(1_500);

/// How often a server that is preempted at all is so after an effect, and for how long at most.
const PREEMPTED_PERCENT: u64 = 4;
const PREEMPTED_MAX: Span = millis(40);
/// How long a full card rejects sends, at most.
const CLOGGED_MAX: Span = millis(300);

/// A sent datagram: time, destination and bytes.
pub(crate) type Sent = (i64, SocketAddr, Vec<u8>);

/// A copy of a disk: its records, its position, its snapshots and its starts.
pub(crate) struct DiskImage(Vec<(u16, Record<Payload>)>, u64, Files, Vec<(u64, u64)>);

/// The parts of a computer that outlive its processes. All times of the world are in nanoseconds.
#[derive(Debug)]
pub struct Hardware {
    pub(super) rng: Rng,
    /// The number of groups that its server always has.
    groups: u16,
    /// The world's time at the beginning of the current step.
    pub(crate) world: i64,
    /// How much time the current step has taken so far.
    pub ahead: Span,
    /// A reference point in world time, the clock's reading then, and its drift since.
    clock_since: i64,
    clock_showed: i64,
    pub(crate) clock_ppm: i64,
    /// The instant of the latest clock read, and the number of reads at that instant.
    pub(super) looked: (i64, u32),
    /// Identifies its current disk.
    pub(crate) incarnation: Incarnation,
    pub durable: Vec<(u16, Record<Payload>)>,
    pub(super) written: Vec<(u16, Record<Payload>)>,
    /// Whether a snapshot's record was logged since the last trim.
    pub(super) may_trim: bool,
    pub space: DiskSpace,
    /// The settings that its data was created with.
    pub(crate) settings: Option<Settings>,
    pub(super) starts: Vec<(u64, u64)>,
    pub lineage: Option<u64>,
    pub trust: Option<String>,
    /// The sync in flight: its number of records and its completion time.
    pub(super) syncing: Option<(usize, i64)>,
    /// The number of records ever made durable on this disk.
    pub position: u64,
    pub snapshots: SnapshotStore,
    pub cost: StateCost,
    pub(crate) shared: SharedMemory,
    /// Whether its server is often descheduled just after an effect, for long enough that its peers act on that.
    pub is_preempted: bool,
    pub arrived: VecDeque<(SocketAddr, Vec<u8>, Option<Start>)>,
    /// Who sent the servers' datagrams that were received in this step.
    pub(crate) received: Vec<Start>,
    pub sent: Vec<Sent>,
    /// Whether slow syncs and process pauses are injected.
    pub troubled: bool,
    kinds: FaultSet,
    pub(crate) rates: Rates,
    /// The number of writes and sends left before the power fails.
    pub power_for: Option<u64>,
    /// Whether the power has failed since the server was started.
    pub(crate) dead: bool,
    /// Until then the machine sleeps, and what is sent to it is lost.
    pub(crate) asleep_until: i64,
    /// Until then every sync fails.
    pub(crate) refuses_until: i64,
    /// Until then there is no room on the disk.
    pub(crate) full_until: i64,
    /// The next sync is stuck for a while.
    pub(crate) stalls: bool,
    /// Every sync is slow, and takes up to this long.
    pub(crate) slow_syncs: Option<Span>,
    /// If set, each sync takes from half this time to all of it, in the background if the server asks for that.
    pub every_sync: Option<Span>,
    /// Until then no sync completes, but the server keeps running.
    pub hangs_until: i64,
    /// Until then the network card rejects sends.
    clogged_until: i64,
    pub(crate) records_lost: u64,
    /// Records that were damaged.
    pub(crate) records_rotten: u64,
    /// Records trimmed because a snapshot covers them.
    pub(crate) records_trimmed: u64,
    /// Snapshots that it damaged.
    pub(crate) snapshots_damaged: u64,
    pub(crate) faults: FaultCounts,
}

impl Hardware {
    pub(crate) fn new(mut rng: Rng, groups: u16, kinds: FaultSet, rates: Rates) -> Self {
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
            space: DiskSpace::default(),
            received: Vec::new(),
            slow_syncs: None,
            every_sync: None,
            settings: None,
            starts: Vec::new(),
            lineage: None,
            trust: None,
            syncing: None,
            position: 0,
            snapshots: SnapshotStore::default(),
            cost: StateCost::of_bytes(STATE_BYTES),
            shared: SharedMemory::default(),
            is_preempted: false,
            arrived: VecDeque::new(),
            sent: Vec::new(),
            troubled: true,
            kinds,
            rates,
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

    pub(crate) fn local_time(&self) -> LocalTime {
        self.local_time_at(self.world + self.ahead.0)
    }

    pub(crate) fn local_time_at(&self, world: i64) -> LocalTime {
        let since = scaled(world - self.clock_since, MILLION + self.clock_ppm, MILLION);
        LocalTime(self.clock_showed + since)
    }

    /// The world time at which its clock will show `local`, or a moment later.
    pub(crate) fn world_time(&self, local: LocalTime) -> i64 {
        let shown = local.0.saturating_sub(self.clock_showed);
        if self.clock_ppm == STAND_STILL_PPM {
            return if shown <= 0 { self.clock_since } else { i64::MAX };
        }
        scaled(shown, MILLION, MILLION + self.clock_ppm).saturating_add(self.clock_since + 1)
    }

    /// Picks a new clock rate within the bound. Call this at the start of a step.
    pub(crate) fn change_rate(&mut self) {
        self.faults.count(Fault::RateChange);
        let ppm = some_ppm(&mut self.rng);
        self.set_rate(ppm);
    }

    /// Makes the clock run `ppm` millionths too fast. Call this at the start of a step.
    pub(crate) fn set_rate(&mut self, ppm: i64) {
        self.clock_showed = self.local_time().0;
        self.clock_since = self.world;
        self.clock_ppm = ppm;
    }

    /// Moves the clock forwards or backwards. Call this at the start of a step.
    pub fn jump(&mut self, by: Span) {
        self.clock_showed = (self.local_time() + by).0;
        self.clock_since = self.world;
    }

    /// Whether its clock is within half the bound of the true rate, which keeps any two clocks within the bound of each other.
    pub(crate) fn keeps_time(&self) -> bool {
        2 * self.clock_ppm.abs() <= i64::from(DRIFT_PPM)
    }

    /// Whether it is awake, its disk accepts writes and will finish any sync by `soon`, its network card accepts sends, and its
    /// clock keeps time.
    pub(crate) fn is_well(&self, now: i64, soon: i64) -> bool {
        let disk_works = now >= self.refuses_until && now >= self.full_until && now >= self.hangs_until;
        let is_stuck = self.syncing.is_some_and(|(_, ends)| ends > soon);
        let runs = now >= self.asleep_until && now >= self.clogged_until;
        disk_works && !is_stuck && runs && self.keeps_time()
    }

    pub fn deliver(&mut self, now: i64, from: SocketAddr, datagram: Vec<u8>, sender: Option<Start>) {
        if now < self.asleep_until {
            self.faults.count(Fault::Suspension);
        } else if self.arrived.len() < SOCKET_BUFFER_DATAGRAMS {
            self.arrived.push_back((from, datagram, sender));
        }
    }

    /// Crashes the server: an arbitrary prefix of the unsynced records survives. But a snapshot's record shares a frame with its
    /// checkpoint, and frames are atomic.
    pub(crate) fn crash(&mut self, fault: Fault) {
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
        let free = self.free_bytes();
        self.snapshots.crash(&mut self.rng, free, &self.cost);
        self.arrived.clear();
        self.power_for = None;
        self.dead = true;
    }

    /// Makes the oldest written records durable. Records that they supersede are trimmed eventually.
    pub(super) fn make_durable(&mut self, records: usize) {
        let rest_on_settings = self.written[..records].iter().any(|(_, record)| Settings::affect(record));
        assert!(
            !rest_on_settings || self.settings.is_some(),
            "the settings that the data was created with were not recorded"
        );
        self.keep(records);
        if self.rng.percent(50) && !self.space.is_saved && self.may_trim {
            self.trim();
        }
    }

    /// Moves the oldest `records` written records to the durable log.
    fn keep(&mut self, records: usize) {
        self.may_trim |= space::has_snapshot(&self.written[..records]);
        self.space.log += space::bytes_of(&self.written[..records]);
        self.durable.extend(self.written.drain(..records));
        self.position += records as u64;
    }

    /// When the next disk operation completes.
    pub(crate) fn disk_ends(&self) -> Option<i64> {
        let trim = (self.space.is_saved && self.may_trim).then_some(self.world);
        self.syncing.map(|(_, ends)| ends).into_iter().chain(self.snapshots.next()).chain(trim).min()
    }

    /// Switches it on, for a new process.
    pub(crate) fn boot(&mut self, now: i64) {
        (self.world, self.ahead, self.dead) = (now, Span::ZERO, false);
        self.space =
            DiskSpace { log: space::bytes_of(&self.durable), logged: 0, is_saved: false, ..self.space };
    }

    /// Sets the time for a step. A disk that saves space is trimmed between steps, when the checks have seen its records.
    pub(crate) fn begin_step(&mut self, now: i64) {
        (self.world, self.ahead) = (now, Span::ZERO);
        self.received.clear();
        if self.space.is_saved && self.may_trim {
            self.trim();
        }
    }

    /// The records of the sync in flight.
    pub(super) fn being_synced(&self) -> &[(u16, Record<Payload>)] {
        &self.written[..self.syncing.map_or(0, |(records, _)| records)]
    }

    pub(crate) fn used_bytes(&self) -> u64 {
        self.space.log + space::bytes_of(self.being_synced()) + self.snapshots.bytes()
    }

    pub(super) fn free_bytes(&self) -> u64 {
        let is_filled = self.troubled && self.world < self.full_until;
        if is_filled { 0 } else { self.space.capacity.saturating_sub(self.used_bytes()) }
    }

    /// Gives a new disk what `backup::restore` would: a snapshot of each group up to this slot, and its record.
    pub(crate) fn restore(&mut self, slot: Slot, states: &[Vec<u8>]) {
        self.lineage = Some(lineage::of_backup(crc32c::crc32c(&states[0])));
        for (group, state) in (0..).zip(states) {
            let protocol = Snapshot { slot, ..Snapshot::default() };
            self.written.push((group, Record::Snapshot(protocol.clone())));
            let content = Content { protocol, state: state[..].into(), ..Content::default() };
            self.snapshots.kept.insert((group, slot), content.encode());
        }
        self.keep(states.len());
    }

    pub(crate) fn image(&self) -> DiskImage {
        DiskImage(self.durable.clone(), self.position, self.snapshots.kept.clone(), self.starts.clone())
    }

    /// Puts an earlier copy of the disk back. The server must be down.
    pub(crate) fn roll_back(&mut self, image: DiskImage) {
        DiskImage(self.durable, self.position, self.snapshots.kept, self.starts) = image;
    }

    /// Makes these records of the first group durable. The server must be down.
    pub(crate) fn add_records(&mut self, records: impl IntoIterator<Item = Record<Payload>>) {
        self.written.extend(records.into_iter().map(|record| (0, record)));
        self.keep(self.written.len());
    }

    /// Drops the records that precede every group's second newest snapshot record, and older snapshots. While space is saved, the
    /// newest record counts if a start can use it.
    fn trim(&mut self) {
        self.may_trim = false;
        let mut marks = BTreeMap::<u16, Vec<_>>::new();
        for (at, (group, record)) in self.durable.iter().enumerate() {
            let marks = marks.entry(*group).or_default();
            if let Record::Snapshot(snapshot) = record {
                marks.push((at, snapshot.slot));
            }
        }
        let mut first = self.durable.len();
        for (group, mut marks) in marks {
            let [newer, older] = [marks.pop(), marks.pop()].map(|mark| mark.unwrap_or((0, Slot::NONE)));
            let is_usable = || newer.1 == older.1 || self.snapshots.read(group, newer.1).is_ok();
            let (at, slot) = if self.space.is_saved && is_usable() { newer } else { older };
            first = first.min(at);
            self.snapshots.forget_before(group, slot.min(newer.1));
        }
        self.records_trimmed += first as u64;
        self.durable.drain(..first);
        self.space.log = space::bytes_of(&self.durable);
    }

    /// Loses all state on disk and in memory; `recover` starts a new incarnation.
    pub(crate) fn wipe(&mut self) {
        self.crash(Fault::WipedDisk);
        self.records_lost += self.durable.len() as u64;
        self.durable.clear();
        self.snapshots.clear();
        (self.settings, self.lineage, self.trust) = (None, None, None);
        self.starts.clear();
        self.position = 0;
        self.incarnation += 1;
    }

    /// Whether the disk was created by `recover`, and some group's recovery is not yet durable.
    pub(crate) fn recovers(&self) -> bool {
        (0..self.groups).any(|group| self.recovers_in(group))
    }

    fn recovers_in(&self, group: u16) -> bool {
        let has_recovered = |record: &Record<_>| match record {
            Record::Recovering(_) => Some(false),
            Record::Recovered { .. } => Some(true),
            _ => None,
        };
        self.incarnation > 0 && self.of_group(group).rev().find_map(has_recovered) != Some(true)
    }

    /// Whether a group has durably made up for whatever the disk has lost of it.
    pub(crate) fn is_whole_in(&self, group: u16) -> bool {
        !self.recovers_in(group) && !self.lacks_records_of(group)
    }

    /// Whether a group's log, including unsynced records, has a snapshot up to this slot.
    pub(crate) fn logs_snapshot(&self, group: u16, slot: Slot) -> bool {
        let records = self.durable.iter().chain(&self.written).filter(|(of, _)| *of == group);
        is_logged(slot, records.map(|(_, record)| record))
    }

    /// A group's durable records.
    fn of_group(&self, group: u16) -> impl DoubleEndedIterator<Item = &Record<Payload>> {
        self.durable.iter().filter(move |(of, _)| *of == group).map(|(_, record)| record)
    }

    /// The disk damages the newest snapshot, or all of them.
    pub(crate) fn damage_snapshots(&mut self) {
        self.snapshots_damaged += self.snapshots.damage(&mut self.rng);
    }

    /// Damages a range of the log, replacing it with the records that the real log would substitute at the next start.
    pub(crate) fn damage_log(&mut self) {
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

    /// Whether some group has not yet relearnt its damaged records.
    pub(crate) fn lacks_records(&self) -> bool {
        (0..self.groups).any(|group| self.lacks_records_of(group))
    }

    /// A snapshot's record stands for no value if its file is damaged, or has yet to be written.
    fn lacks_records_of(&self, group: u16) -> bool {
        let is_intact = |&slot: &Slot| self.snapshots.read(group, slot).is_ok();
        let newest = self.snapshots.slots(group).into_iter().find(is_intact).unwrap_or(Slot::NONE);
        let has_no_file =
            |record: &Record<Payload>| matches!(record, Record::Snapshot(it) if it.slot > newest);
        let durable: Durable<Payload> = self.of_group(group).filter(|it| !has_no_file(it)).cloned().collect();
        durable.lacks > durable.history.committed()
    }

    /// Whether a kind of fault may strike by chance now.
    pub(super) fn suffers(&self, fault: Fault) -> bool {
        self.troubled && self.kinds.contains(fault)
    }

    /// How long the next sync takes at most.
    pub(super) fn longest_sync(&mut self) -> Span {
        if self.troubled && std::mem::take(&mut self.stalls) {
            self.faults.count(Fault::Stall);
            STALL_MAX
        } else if self.suffers(Fault::SlowSync) && self.rng.below(self.rates.slow_sync_once_in) == 0 {
            self.faults.count(Fault::SlowSync);
            SLOW_SYNC_TIME_MAX
        } else {
            self.slow_syncs.unwrap_or(SYNC_TIME_MAX)
        }
    }

    pub(super) fn stalls_in_snapshot(&mut self) -> bool {
        self.rng.percent(self.rates.snapshot_stalls_percent)
    }

    /// Whether the card currently rejects sends.
    pub(super) fn refuses_to_send(&mut self, at: i64) -> bool {
        if self.suffers(Fault::Unsent) && self.rng.below(self.rates.card_full_once_in) == 0 {
            self.clogged_until = at + self.rng.up_to(CLOGGED_MAX).0;
        }
        let refuses = self.troubled && at < self.clogged_until;
        if refuses {
            self.faults.count(Fault::Unsent);
        }
        refuses
    }

    /// Notes what other threads see from now on, and perhaps lets only those run for a while.
    pub(crate) fn after_effect(&mut self) {
        self.shared.note(self.world + self.ahead.0);
        if self.is_preempted && self.troubled && self.rng.percent(PREEMPTED_PERCENT) {
            self.ahead.0 += self.rng.up_to(PREEMPTED_MAX).0;
        }
    }

    /// Counts one operation towards a power failure. Returns false if the power is off.
    pub(super) fn spend_power(&mut self) -> bool {
        match &mut self.power_for {
            _ if self.dead => return false,
            Some(0) => {
                self.crash(Fault::PowerFailure);
                return false;
            }
            Some(left) => *left -= 1,
            None => {}
        }
        self.shared.note(self.world + self.ahead.0);
        if self.suffers(Fault::Pause) && self.rng.below(self.rates.pause_once_in) == 0 {
            self.faults.count(Fault::Pause);
            self.ahead = Span(self.ahead.0 + self.rng.up_to(PAUSE_MAX).0);
        }
        true
    }
}

/// A drift within half the bound either way, with room for rounding. Half of the results are at an extreme.
fn some_ppm(rng: &mut Rng) -> i64 {
    let most = i64::from(DRIFT_PPM) * 49 / 100;
    match rng.below(4) {
        0 => most,
        1 => -most,
        _ => i64::try_from(rng.below(2 * most.unsigned_abs())).unwrap_or(0) - most,
    }
}

/// `time · numerator / denominator`, saturating.
fn scaled(time: i64, numerator: i64, denominator: i64) -> i64 {
    if let Some(product) = time.checked_mul(numerator) {
        return product / denominator;
    }
    let scaled = i128::from(time) * i128::from(numerator) / i128::from(denominator);
    i64::try_from(scaled).unwrap_or(if time < 0 { i64::MIN } else { i64::MAX })
}

#[test]
fn a_damaged_log_is_not_made_whole_by_the_record_of_a_snapshot_without_an_intact_file() {
    let mut disk = Hardware::new(Rng::seeded(1), 1, [Fault::Rot].into_iter().collect(), Rates::of_seed(1));
    let snapshot = Snapshot { slot: Slot(5), ..Snapshot::default() };
    let content = Content { protocol: snapshot.clone(), ..Content::default() };
    disk.durable
        .extend([(0, Record::Lacks { up_to: Slot(4), snapshot: false }), (0, Record::Snapshot(snapshot))]);
    assert!(disk.lacks_records());
    disk.snapshots.kept.insert((0, Slot(5)), Vec::new());
    assert!(disk.lacks_records(), "the file cannot be read");
    disk.snapshots.kept.insert((0, Slot(5)), content.encode());
    assert!(!disk.lacks_records());
}
