//! Writes a trace. A disk error ends the trace but does not affect the server.

use std::borrow::Cow;
use std::io;

use litemap::LiteMap;
use serde::Serialize;
use spec::{Config, Delivery, Durable, Input, LocalTime, Message, Record, ServerId, Slot, Span, Timer};

use super::deeds::{Deed, Deeds};
use super::facts::{Fact, HANDLERS, Witness};
use super::files::{FRAME_HEADER_BYTES, Out, preamble, seal};
use super::{Entry, Origin, Start, State, Time, shorten};
use crate::handlers::Replica;
use crate::handlers::payload::Payload;
use crate::support::clock::millis;

/// Buffered entries are flushed when they reach this size.
const FRAME_BYTES: usize = 64 << 10;
/// The longest that entries stay buffered.
const WRITE_EVERY: Span = millis(200);
/// Minimum size of a file's entries, as a multiple of the state at its head.
const FILE_HEADS: usize = 4;

// Precomputed `postcard` prefixes of the most frequent entries: encoding them would cost more than everything else here. Every
// simulation reads them back.
const DID: u8 = 0;
const OWN_AT_SAME_TIME: [u8; 3] = [1, 0, 0];
const NEXT_READ: [u8; 2] = [2, 0];

/// The trace of one server, from its start on.
#[derive(Debug)]
pub(crate) struct Recorder {
    out: Box<dyn Out>,
    origin: Origin,
    /// The next file's number.
    number: u64,
    /// Room for a header, and the entries that are not written yet.
    frame: Vec<u8>,
    /// Room for a header, and the facts that are not written yet.
    facts: Vec<u8>,
    witnesses: LiteMap<u16, Witness>,
    /// The current file's size, and the size at which it is rotated.
    file_bytes: usize,
    file_ends: usize,
    /// When the clocks were last recorded and the entries flushed.
    written: LocalTime,
    /// The latest time in the trace.
    latest: LocalTime,
    /// Arrival time of the latest potential input.
    arrived: LocalTime,
    /// The effects since the last entry, and the deliveries of the group that is currently delivering.
    done: Deeds,
    delivered: Deeds,
    appended: u64,
    synced: u64,
    /// The number of records covered by the sync in flight.
    syncing: u64,
    /// Whether the trace has ended, and the reason until it is reported.
    ended: bool,
    alarm: Option<String>,
}

impl Recorder {
    pub(crate) fn new(origin: Origin, out: impl Out + 'static) -> Self {
        let mut recorder = Self {
            file_ends: out.file_bytes(),
            out: Box::new(out),
            origin,
            number: 0,
            frame: vec![0; FRAME_HEADER_BYTES],
            facts: vec![0; FRAME_HEADER_BYTES],
            witnesses: LiteMap::new(),
            file_bytes: 0,
            written: LocalTime(i64::MIN),
            latest: LocalTime(0),
            arrived: LocalTime(i64::MIN),
            done: Deeds::default(),
            delivered: Deeds::default(),
            appended: 0,
            synced: 0,
            syncing: 0,
            ended: false,
            alarm: None,
        };
        recorder.begin_file();
        recorder
    }

    fn begin_file(&mut self) {
        self.note_deeds();
        self.write();
        let begun = self.out.begin(&self.origin, self.number).and_then(|()| self.out.write(&preamble()));
        self.note_failure(begun);
        self.file_bytes = 0;
        self.encode(&(self.origin.clone(), self.number));
        self.encode(&Entry::Handlers(HANDLERS));
        self.number += 1;
    }

    fn encode(&mut self, value: &impl Serialize) {
        if self.ended {
            return;
        }
        shorten::write(value, &mut self.frame);
        if self.frame.len() >= FRAME_BYTES {
            self.write();
        }
    }

    fn note(&mut self, entry: &Entry<'_>) {
        self.note_deeds();
        self.encode(entry);
    }

    fn tell(&mut self, fact: Fact) {
        shorten::write(&Entry::Fact(fact), &mut self.facts);
    }

    /// Records the facts that a call of a group's handlers has brought about.
    pub(crate) fn look_at(&mut self, group: u16, replica: &Replica, now: LocalTime) {
        let witness = self.witnesses.entry(group).or_default();
        witness.look_at(group, replica, now, |fact| shorten::write(&Entry::Fact(fact), &mut self.facts));
    }

    #[inline(always)]
    fn note_deeds(&mut self) {
        let done = std::mem::take(&mut self.done);
        let [a, b, c, d] = done.digest.to_le_bytes();
        match u8::try_from(done.number) {
            Ok(0) => {}
            Ok(number @ ..0x80) => self.frame.extend_from_slice(&[DID, number, a, b, c, d]),
            _ => self.encode(&Entry::Did(done)),
        }
    }

    /// Flushes buffered entries to the operating system, so that they survive if this process is killed.
    fn write(&mut self) {
        for frame in [&mut self.frame, &mut self.facts] {
            if frame.len() == FRAME_HEADER_BYTES {
                frame.clear();
            } else {
                seal(frame);
            }
        }
        self.frame.append(&mut self.facts);
        self.facts.resize(FRAME_HEADER_BYTES, 0);
        if !self.ended && !self.frame.is_empty() {
            let written = self.out.write(&self.frame);
            self.note_failure(written);
        }
        self.file_bytes += self.frame.len();
        self.frame.resize(FRAME_HEADER_BYTES, 0);
        self.frame.shrink_to(2 * FRAME_BYTES);
    }

    fn note_failure(&mut self, result: io::Result<()>) {
        if let Err(error) = result
            && !self.ended
        {
            self.ended = true;
            self.alarm = Some(format!("the trace ends here, and the server continues untraced: {error}"));
        }
    }

    /// Returns the reason the trace ended, only once.
    pub(crate) fn take_alarm(&mut self) -> Option<String> {
        self.alarm.take()
    }

    /// Whether it is time to record the clocks, which also flushes.
    pub(crate) fn is_due(&self, now: LocalTime) -> bool {
        now >= self.written + WRITE_EVERY
    }

    /// Records both clocks and flushes.
    pub(crate) fn clocks(&mut self, (now, wall): (LocalTime, i64)) {
        (self.written, self.latest) = (now, now);
        self.note(&Entry::Clock { now, wall });
        self.tell(Fact::Clock { now, wall });
        self.write();
    }

    /// Rotates the file if it is full. If this returns true, the caller must record each group's state and the held messages.
    pub(crate) fn begins_another(&mut self) -> bool {
        if self.ended || self.file_bytes < self.file_ends {
            return false;
        }
        self.begin_file();
        self.note(&Entry::Resume { appended: self.appended, synced: self.synced });
        true
    }

    /// Marks the end of a file's head.
    pub(crate) fn end_head(&mut self) {
        self.write();
        self.file_ends = self.file_bytes + self.out.file_bytes().max(FILE_HEADS * self.file_bytes);
    }

    pub(crate) fn state(
        &mut self,
        group: u16,
        replica: &Replica,
        timers: Vec<(Timer, LocalTime)>,
        logged: Slot,
    ) {
        if let Some(witness) = self.witnesses.get(&group) {
            self.tell(witness.repeat(group, self.latest));
        }
        let replica = Cow::Borrowed(replica);
        self.note(&Entry::State(Box::new(State { group, replica, timers, logged })));
    }

    /// Records a message that is held until `records` more records are durable.
    pub(crate) fn held(&mut self, group: u16, to: ServerId, message: &Message<Payload>, records: u64) {
        let records = self.synced + records;
        self.note(&Entry::Held { group, to, message: Cow::Borrowed(message), records });
    }

    pub(crate) fn start(&mut self, group: u16, now: LocalTime, config: &Config, durable: &Durable<Payload>) {
        self.latest = now;
        let (config, durable) = (Cow::Borrowed(config), Cow::Borrowed(durable));
        self.note(&Entry::Start(Box::new(Start { group, now, config, durable })));
    }

    pub(crate) fn left(&mut self, group: u16) {
        self.note(&Entry::Left { group });
        self.tell(Fact::Left { group });
        self.witnesses.remove(&group);
    }

    /// Notes the arrival time of a potential input.
    pub(crate) fn arrived(&mut self, at: LocalTime) {
        self.arrived = at;
    }

    pub(crate) fn reads(&mut self, group: u16, now: LocalTime, mut reads: std::ops::Range<spec::ReadId>) {
        let Some(first) = reads.next() else { return };
        self.note_deeds();
        reads.for_each(|_| self.frame.extend_from_slice(&NEXT_READ));
        self.input(group, now, &Input::Read(first));
    }

    pub(crate) fn input(&mut self, group: u16, now: LocalTime, input: &Input<Payload>) {
        self.note_deeds();
        if let Input::Receive { message: Message::Release { view }, .. } = *input {
            self.tell(Fact::Released { group, now, view });
        }
        let is_own = matches!(input, Input::Receive { from, .. } if *from == self.origin.server);
        if is_own && now == self.latest && self.arrived <= now {
            return self.frame.extend_from_slice(&OWN_AT_SAME_TIME);
        }
        let time = Time { since: now - self.latest, early: (self.arrived - now).max(Span::ZERO) };
        self.latest = now;
        if is_own {
            self.encode(&Entry::Own { time });
        } else {
            self.encode(&Entry::Input { group, time, input: Cow::Borrowed(input) });
        }
    }

    #[inline]
    pub(crate) fn sent(&mut self, group: u16, to: ServerId, message: &Message<Payload>) {
        self.done.add(group, Deed::Sent(to, message));
    }

    pub(crate) fn armed(&mut self, group: u16, timer: Timer) {
        self.done.add(group, Deed::Armed(timer));
    }

    pub(crate) fn put_off(&mut self, group: u16, timer: Timer, until: LocalTime) {
        self.note(&Entry::PutOff { group, timer, until });
    }

    pub(crate) fn wanted(&mut self, group: u16, from: ServerId, slot: Slot) {
        self.done.add(group, Deed::Wanted(from, slot));
    }

    pub(crate) fn delivered(&mut self, group: u16, delivery: &Delivery<Payload>) {
        self.delivered.add(group, Deed::Delivered(delivery));
    }

    /// Records that a group has finished its pending deliveries.
    pub(crate) fn settled(&mut self, group: u16) {
        let deeds = std::mem::take(&mut self.delivered);
        if deeds.number > 0 {
            self.note(&Entry::Delivered { group, deeds });
        }
    }

    #[inline]
    pub(crate) fn appended(&mut self, group: u16, record: &Record<Payload>) {
        self.appended += 1;
        match record {
            Record::Snapshot(_) | Record::Recovering(_) | Record::Recovered { .. } => {
                self.note(&Entry::Appended { group, record: Cow::Borrowed(record) });
            }
            record => self.done.add(group, Deed::Appended(record)),
        }
    }

    /// A sync of all records so far begins.
    pub(crate) fn sync_begun(&mut self) {
        self.syncing = self.appended;
    }

    pub(crate) fn sync_ended(&mut self) {
        self.synced = self.syncing;
        self.note(&Entry::Synced { records: self.synced });
    }
}

/// Flushes, so buffered entries are lost only if the server is killed.
impl Drop for Recorder {
    fn drop(&mut self) {
        self.note_deeds();
        self.write();
    }
}
