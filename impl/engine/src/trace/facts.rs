//! What a trace says of chosen values and leases, so that any later release can judge it without the handlers that wrote it.
//!
//! Facts stand in frames of their own. A reader with other handlers skips all other frames unread, so the types of inputs and
//! replicas may change freely. The encodings of [`Fact`] and of the two tags below must never change.

use serde::{Deserialize, Serialize};
use spec::{Command, LocalTime, Replica, Role, Rules, Slot, View};

use super::shorten;
use crate::handlers::payload::Payload;

/// The revision of the handlers. Raise it in a release whose handlers behave differently, or whose entries are encoded differently.
pub const HANDLERS: u32 = 1;
/// The tags of `Entry::Handlers` and `Entry::Fact`.
pub(super) const TAGS: [u8; 2] = [14, 15];

/// Something that happened at a server, which is judged across servers.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[allow(missing_docs, reason = "the variants explain their fields")]
pub enum Fact {
    /// The local time and the wall-clock time in nanoseconds, read back to back.
    Clock { now: LocalTime, wall: i64 },
    /// The server has committed a command with this hash.
    Chosen { group: u16, slot: Slot, hash: u32 },
    /// From `now` on, the server holds the lease of a view until a time, or holds no lease.
    Lease { group: u16, now: LocalTime, holds: Option<(View, LocalTime)> },
    /// The server has heard that the leader of a view has given up its lease.
    Released { group: u16, now: LocalTime, view: View },
    /// The server has left a group for good.
    Left { group: u16 },
}

/// Derives the facts from one group's replica, in a server and in a replay.
#[derive(Default, Debug)]
pub(super) struct Witness {
    /// The last chosen slot that was told.
    told: Slot,
    holds: Option<(View, LocalTime)>,
    encoded: Vec<u8>,
}

impl Witness {
    /// Tells what has changed since the last look.
    pub(super) fn look_at(
        &mut self,
        group: u16,
        replica: &Replica<Payload, impl Rules>,
        now: LocalTime,
        mut tell: impl FnMut(Fact),
    ) {
        let history = replica.history();
        for slot in (self.told.max(history.base()).0 + 1..=history.committed().0).map(Slot) {
            if let Some(command) = history.committed_command(slot) {
                tell(Fact::Chosen { group, slot, hash: self.hash(command) });
            }
        }
        self.told = self.told.max(history.committed());
        let holds = match replica.role() {
            Role::Leading(leading) if replica.holds_lease(now) => {
                leading.lease.until.map(|until| (leading.view, until))
            }
            _ => None,
        };
        if std::mem::replace(&mut self.holds, holds) != holds {
            tell(Fact::Lease { group, now, holds });
        }
    }

    /// The running lease once more, for a reader that begins with the next file.
    pub(super) fn repeat(&self, group: u16, now: LocalTime) -> Fact {
        Fact::Lease { group, now, holds: self.holds.filter(|&(_, until)| now < until) }
    }

    /// A replay has only the ends of a long value, so the hash covers no more.
    fn hash(&mut self, command: &Command<Payload>) -> u32 {
        self.encoded.clear();
        shorten::write(command, &mut self.encoded);
        crc32c::crc32c(&self.encoded)
    }
}

#[cfg(test)]
mod tests {
    use spec::ServerId;

    use super::*;
    use crate::trace::Entry;

    #[test]
    fn the_bytes_of_facts_never_change() {
        let (group, now, view) = (1, LocalTime(2), View { epoch: Slot(7), ..View::new(3, ServerId(4)) });
        let hash = Witness::default().hash(&Command::Open { nonce: 5 });
        let facts = [
            Fact::Clock { now, wall: 3 },
            Fact::Chosen { group, slot: Slot(9), hash: 5 },
            Fact::Lease { group, now, holds: Some((view, LocalTime(5))) },
            Fact::Released { group, now, view },
            Fact::Left { group },
        ];
        let mut bytes = Vec::new();
        shorten::write(&Entry::Handlers(1), &mut bytes);
        facts.into_iter().for_each(|fact| shorten::write(&Entry::Fact(fact), &mut bytes));
        let [handlers, fact] = TAGS;
        let expected: [&[u8]; 6] = [
            &[handlers, 1],
            &[fact, 0, 4, 6],
            &[fact, 1, 1, 9, 5],
            &[fact, 2, 1, 4, 1, 3, 132, 7, 10],
            &[fact, 3, 1, 4, 3, 132, 7],
            &[fact, 4, 1],
        ];
        assert_eq!((bytes, hash), (expected.concat(), crc32c::crc32c(&[1, 5])));
    }
}
