//! A digest of the effects that a server carried out: their count, and each one's kind, group, recipient and slot. The server
//! passes the other fields on from the handlers unchanged.

use std::hash::{Hash, Hasher};
use std::mem::discriminant;

use serde::{Deserialize, Serialize};
use spec::{Delivery, Effect, Message, Record, ServerId, Slot, Timer};

use crate::handlers::payload::Payload;

/// An effect that a server carried out.
#[derive(Clone, Copy, Debug)]
pub enum Deed<'a> {
    Appended(&'a Record<Payload>),
    Sent(ServerId, &'a Message<Payload>),
    Armed(Timer),
    Wanted(ServerId, Slot),
    Delivered(&'a Delivery<Payload>),
}

impl<'a> From<&'a Effect<Payload>> for Deed<'a> {
    fn from(effect: &'a Effect<Payload>) -> Self {
        match effect {
            Effect::Persist(record) => Self::Appended(record),
            Effect::Send { to, message, .. } => Self::Sent(*to, message),
            Effect::Arm { timer, .. } => Self::Armed(*timer),
            Effect::Fetch { from, slot } => Self::Wanted(*from, *slot),
            Effect::Deliver(delivery) => Self::Delivered(delivery),
        }
    }
}

/// The count and digest of a sequence of deeds.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug, Serialize, Deserialize)]
pub struct Deeds {
    pub number: u32,
    #[serde(with = "postcard::fixint::le")]
    pub(super) digest: u32,
}

impl Deeds {
    #[inline(always)]
    pub fn add(&mut self, group: u16, deed: Deed<'_>) {
        let mut hasher = Folding(u64::from(self.digest) | u64::from(group) << 32);
        match deed {
            Deed::Appended(record) => (discriminant(record), slot_of_record(record)).hash(&mut hasher),
            Deed::Sent(to, message) => {
                (to, discriminant(message), slot_of_message(message)).hash(&mut hasher);
            }
            Deed::Armed(timer) => timer.hash(&mut hasher),
            Deed::Wanted(from, slot) => (from, slot).hash(&mut hasher),
            Deed::Delivered(Delivery::Answer { request, .. }) => request.hash(&mut hasher),
            Deed::Delivered(delivery) => {
                (discriminant(delivery), slot_of_delivery(delivery)).hash(&mut hasher);
            }
        }
        self.number += 1;
        let [.., a, b, c, d] = hasher.0.to_be_bytes();
        self.digest = u32::from_be_bytes([a, b, c, d]);
    }

    /// Whether these deeds are a prefix of `others`.
    pub(super) fn begin<'a>(&self, others: impl Iterator<Item = (u16, Deed<'a>)>) -> bool {
        let mut deeds = Self::default();
        others.take(self.number as usize).for_each(|(group, deed)| deeds.add(group, deed));
        deeds == *self
    }
}

fn slot_of_record(record: &Record<Payload>) -> Slot {
    match record {
        Record::Vote { slot, .. } | Record::Learnt { slot, .. } | Record::Committed(slot) => *slot,
        _ => Slot::NONE,
    }
}

fn slot_of_message(message: &Message<Payload>) -> Slot {
    match message {
        Message::Propose { slot, .. }
        | Message::Accept { slot, .. }
        | Message::Commit { first: slot, .. }
        | Message::Committed { up_to: slot, .. } => *slot,
        _ => Slot::NONE,
    }
}

fn slot_of_delivery(delivery: &Delivery<Payload>) -> Slot {
    match delivery {
        Delivery::Apply { slot, .. } | Delivery::Restore(slot) => *slot,
        _ => Slot::NONE,
    }
}

/// Hashes eight bytes at a time. The standard library's hashers are slower, or differ between releases.
struct Folding(u64);

impl Folding {
    #[inline]
    #[expect(clippy::cast_possible_truncation, reason = "the two halves of the product are wanted")]
    fn add(&mut self, word: u64) {
        const ODD: u128 = 0x9E37_79B9_7F4A_7C15;
        let product = u128::from(self.0.rotate_left(29) ^ word ^ 0xA076_1D64_78BD_642F) * ODD;
        self.0 = (product >> 64) as u64 ^ product as u64;
    }
}

impl Hasher for Folding {
    fn write(&mut self, bytes: &[u8]) {
        self.add(crc32c::crc32c(bytes).into());
    }

    #[inline]
    fn write_u8(&mut self, number: u8) {
        self.add(number.into());
    }

    #[inline]
    fn write_u16(&mut self, number: u16) {
        self.add(number.into());
    }

    #[inline]
    fn write_u64(&mut self, number: u64) {
        self.add(number);
    }

    #[inline]
    fn write_usize(&mut self, number: usize) {
        self.add(number as u64);
    }

    #[inline]
    fn write_isize(&mut self, number: isize) {
        self.add(number.cast_unsigned() as u64);
    }

    fn finish(&self) -> u64 {
        self.0
    }
}
