//! Client sessions (4.1.1): which update of a client was applied last, so that a retry is answered and
//! not applied again. The table is a function of the applied slots, hence the same at every server.
//! So is the surplus of the [numbers](crate::Replica::number) over the slots, which travels with the table.

use alloc::collections::VecDeque;
use alloc::vec::Vec;
use core::cmp::Reverse;
use core::fmt;
use core::hash::{Hash, Hasher};

use serde::{Deserialize, Serialize, Serializer};

use crate::types::command::SessionId;
use crate::types::history::Slot;

/// Up to this many sessions are found as fast without hints. Half the session limit counts if that is less, so the model uses hints.
const UNHINTED_MAX: usize = 16;

/// A stored table that has a surplus begins with this session, which no client has. Its sequence number is the surplus.
const SURPLUS: SessionId = SessionId(Slot::NONE);

/// One open session.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Session {
    /// The last applied sequence number; 0 before the first.
    sequence: u64,
    /// The number of the command that last used the session.
    used: Slot,
}

/// The open sessions, by id: a list, because a new one mostly comes last, and every update looks one up.
#[derive(Clone, Default, Eq, Deserialize)]
#[serde(from = "Vec<(SessionId, Session)>")] // In order and without repetition, whatever is read.
pub struct Sessions {
    open: VecDeque<(SessionId, Session)>,
    surplus: u64,
    /// The sessions as they were once sorted, the idlest last. It spares each eviction a search, and is no part of the state.
    by_age: Vec<(Slot, SessionId)>,
    /// Where a session was last found, by the low bits of its id. Each hint is checked, so these are no part of the state either.
    hints: Vec<u16>,
}

impl PartialEq for Sessions {
    fn eq(&self, other: &Self) -> bool {
        self.open == other.open && self.surplus == other.surplus
    }
}

impl Hash for Sessions {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.open.hash(state);
        self.surplus_entry().iter().for_each(|entry| entry.hash(state));
    }
}

impl fmt::Debug for Sessions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Sessions").field(&self.entries().collect::<Vec<_>>()).finish()
    }
}

impl Serialize for Sessions {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.entries())
    }
}

impl From<Vec<(SessionId, Session)>> for Sessions {
    fn from(mut sessions: Vec<(SessionId, Session)>) -> Self {
        sessions.sort_by_key(|&(id, _)| id);
        sessions.dedup_by_key(|&mut (id, _)| id);
        let mut open = VecDeque::from(sessions);
        let surplus = open.pop_front_if(|(id, _)| *id == SURPLUS).map_or(0, |(_, entry)| entry.sequence);
        Self { open, surplus, ..Self::default() }
    }
}

impl Sessions {
    fn surplus_entry(&self) -> Option<(SessionId, Session)> {
        (self.surplus > 0).then_some((SURPLUS, Session { sequence: self.surplus, used: Slot::NONE }))
    }

    fn entries(&self) -> impl Iterator<Item = (SessionId, Session)> {
        self.surplus_entry().into_iter().chain(self.open.iter().copied())
    }

    /// A slot plus the surplus: the slot's last number if this table includes the slot, or its first if the slot is the next to apply.
    #[inline]
    pub(crate) fn number(&self, slot: Slot) -> Slot {
        Slot(slot.0.saturating_add(self.surplus))
    }

    pub(crate) fn add_surplus(&mut self, surplus: u64) {
        self.surplus = self.surplus.saturating_add(surplus);
    }

    /// The last sequence number that was applied in a session; none for one that is not open.
    #[inline]
    pub fn last(&self, session: SessionId) -> Option<u64> {
        self.place(session).ok().map(|at| self.open[at].1.sequence)
    }

    /// The number of a session's latest update, if that has this sequence number.
    pub(crate) fn slot_of(&self, session: SessionId, sequence: u64) -> Option<Slot> {
        let latest = self.open[self.place(session).ok()?].1;
        (latest.sequence == sequence).then_some(latest.used)
    }

    /// Opens the session of `slot`; returns the one that had to make room, if the table held `limit`.
    pub(crate) fn open(&mut self, slot: Slot, limit: usize) -> Option<SessionId> {
        let evicted = if self.open.len() >= limit { self.evict() } else { None };
        let opened = (SessionId(slot), Session { sequence: 0, used: self.number(slot) });
        match self.place(opened.0) {
            Ok(at) => self.open[at] = opened,
            Err(at) => self.open.insert(at, opened),
        }
        evicted
    }

    /// Removes the session that has been idle longest. Numbers only rise, so a session used since the last sort is newer than all others.
    fn evict(&mut self) -> Option<SessionId> {
        loop {
            if self.by_age.is_empty() {
                self.by_age.extend(self.open.iter().map(|(id, it)| (it.used, *id)));
                self.by_age.sort_unstable_by_key(|&it| Reverse(it));
            }
            let (used, id) = self.by_age.pop()?;
            if let Some(at) = self.place(id).ok().filter(|&at| self.open[at].1.used == used) {
                self.open.remove(at);
                return Some(id);
            }
        }
    }

    /// Notes that an update was applied, in a table that holds up to `limit` sessions.
    #[inline]
    pub(crate) fn applied(&mut self, session: SessionId, sequence: u64, number: Slot, limit: usize) {
        let Ok(at) = self.place(session) else { return };
        self.open[at].1 = Session { sequence, used: number };
        if self.open.len() > UNHINTED_MAX.min(limit / 2) {
            self.hints.resize((2 * self.open.len()).next_power_of_two(), 0);
            let bucket = self.bucket(session);
            self.hints[bucket] = at.try_into().unwrap_or(0);
        }
    }

    /// A session's index in `open`, or else the index at which to insert it.
    #[inline]
    fn place(&self, session: SessionId) -> Result<usize, usize> {
        match self.hints.get(self.bucket(session)).map(|&at| usize::from(at)) {
            Some(at) if self.open.get(at).is_some_and(|&(id, _)| id == session) => Ok(at),
            _ => self.open.binary_search_by_key(&session, |&(id, _)| id),
        }
    }

    #[inline]
    #[expect(clippy::cast_possible_truncation, reason = "only the low bits are wanted")]
    fn bucket(&self, SessionId(Slot(id)): SessionId) -> usize {
        id as usize & self.hints.len().saturating_sub(1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FIRST: SessionId = SessionId(Slot(1));
    const SECOND: SessionId = SessionId(Slot(2));

    #[test]
    fn eviction_is_the_same_at_a_server_that_has_just_read_its_sessions() {
        let mut sessions = Sessions::default();
        for slot in (1..200).map(|it| Slot(2 * it)) {
            let mut read = Sessions::from(Vec::from(sessions.open.clone()));
            assert_eq!(sessions.open(slot, 7), read.open(slot, 7));
            sessions.applied(
                SessionId(Slot(slot.0.saturating_sub(2 * (slot.0 % 9)))),
                1,
                slot.next(),
                usize::MAX,
            );
        }
    }

    #[test]
    fn a_hint_that_an_eviction_or_a_collision_has_made_wrong_finds_no_other_session() {
        let (mut sessions, id) = (Sessions::default(), |number: u64| SessionId(Slot(12 * number)));
        for number in 1..300 {
            sessions.open(id(number).0, 3 * UNHINTED_MAX);
            sessions.applied(
                id(number.saturating_sub(number * 7 % 40)),
                number,
                id(number).0.next(),
                usize::MAX,
            );
            let unhinted = Sessions::from(Vec::from(sessions.open.clone()));
            assert!((0..300).map(id).all(|it| sessions.last(it) == unhinted.last(it)));
        }
        assert!(!sessions.hints.is_empty());
    }

    #[test]
    fn the_session_that_was_idle_longest_makes_room() {
        let mut sessions = Sessions::default();
        assert_eq!(sessions.open(FIRST.0, 2), None);
        assert_eq!(sessions.open(SECOND.0, 2), None);
        sessions.applied(FIRST, 1, Slot(3), usize::MAX);
        assert_eq!(sessions.open(Slot(4), 2), Some(SECOND));
        assert_eq!((sessions.last(FIRST), sessions.last(SECOND)), (Some(1), None));
    }

    #[test]
    fn sessions_that_are_read_in_any_order_are_found() {
        let [first, second] = [1, 2].map(|sequence| Session { sequence, used: Slot(9) });
        let read = Vec::from([(SECOND, second), (FIRST, first), (SECOND, second)]);
        let sessions = Sessions::from(read);
        assert_eq!((sessions.last(FIRST), sessions.last(SECOND)), (Some(1), Some(2)));
        assert_eq!(sessions.open.len(), 2);
    }

    #[test]
    fn a_surplus_is_stored_before_the_sessions_and_is_no_session() {
        let mut sessions = Sessions::default();
        sessions.add_surplus(7);
        sessions.open(FIRST.0, 1);
        crate::testing::assert_encoding(
            &sessions,
            &[2, 0, 7, 0, 1, 0, 8],
            r#"[[0,{"sequence":7,"used":0}],[1,{"sequence":0,"used":8}]]"#,
        );
        let read = Sessions::from(sessions.entries().collect::<Vec<_>>());
        assert_eq!((read.number(Slot(3)), read.last(SURPLUS)), (Slot(10), None));
    }

    #[test]
    fn an_evicted_session_does_not_come_back_with_a_late_update() {
        let mut sessions = Sessions::default();
        sessions.open(FIRST.0, 1);
        assert_eq!(sessions.open(SECOND.0, 1), Some(FIRST));
        sessions.applied(FIRST, 5, Slot(3), usize::MAX);
        assert_eq!(sessions.last(FIRST), None);
    }
}
