//! Tells a server that is catching up from one that is merely a little behind.
//!
//! Lag is measured in time, not in slots: under full load a healthy follower is thousands of slots behind a fresh reading, and in
//! an idle cluster a few slots may take long to fetch. A server is catching up if it lacks a slot that was known to be chosen
//! [`CATCHING_UP_AFTER`] earlier.

use std::collections::VecDeque;

use spec::{LocalTime, Slot};

use crate::wire::status::CATCHING_UP_AFTER;

/// How many readings are kept: at one a heartbeat, they reach back beyond the oldest status that counts.
const READINGS_MAX: usize = 16;

/// The highest slot known to be chosen, at the last few heartbeats.
#[derive(Debug, Default)]
pub(crate) struct Chosen(VecDeque<(LocalTime, Slot)>);

impl Chosen {
    pub(crate) fn note(&mut self, slot: Slot, now: LocalTime) {
        if self.0.len() == READINGS_MAX {
            self.0.pop_front();
        }
        self.0.push_back((now, slot));
    }

    /// Whether a server that had applied this slot at that time was catching up.
    pub(crate) fn is_ahead_of(&self, applied: Slot, at: LocalTime) -> bool {
        let due = self.0.iter().rfind(|&&(noted, _)| at - noted >= CATCHING_UP_AFTER);
        due.is_some_and(|&(_, chosen)| applied < chosen)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::support::clock::millis;

    #[test]
    fn a_server_is_catching_up_by_how_long_it_has_lacked_a_slot_and_not_by_how_many() {
        let at = |ms| LocalTime(0) + millis(ms);
        let (mut busy, mut idle) = (Chosen::default(), Chosen::default());
        for beat in 0..=40 {
            busy.note(Slot(100_000 * u64::try_from(beat).unwrap()), at(250 * beat));
            idle.note(Slot(7), at(250 * beat));
        }
        assert!(!busy.is_ahead_of(Slot(3_600_000), at(9_100)), "its status is old, but was fresh then");
        assert!(busy.is_ahead_of(Slot(3_600_000), at(10_000)));
        assert_eq!([6, 7].map(|applied| idle.is_ahead_of(Slot(applied), at(10_000))), [true, false]);
    }
}
