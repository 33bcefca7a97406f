//! Who votes and in which view: server identifiers, sets of servers, and view numbers (Figure 5.1,
//! `myServerId`, `attemptedView`, `promisedView`).

use core::fmt;

use serde::de::{Error, SeqAccess, Visitor};
use serde::ser::SerializeTuple;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::types::history::Slot;

/// The most servers that one group can have; the width of a [`ServerSet`].
pub const SERVERS_MAX: u8 = 64;

/// A server's identifier: its index in the group, from 0 (`myServerId`, Figure 5.1).
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ServerId(pub u8);

impl fmt::Debug for ServerId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
    }
}

impl fmt::Display for ServerId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
    }
}

/// A set of servers, each counted once: the `boolean[] promises` and `boolean[] acceptVotes` of
/// Figure 5.1.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ServerSet(u64);

impl ServerSet {
    /// The set with nobody in it.
    pub const EMPTY: Self = Self(0);

    /// Adds a server; adding it again changes nothing.
    pub fn insert(&mut self, server: ServerId) {
        debug_assert!(server.0 < SERVERS_MAX, "server {server} is beyond the limit of {SERVERS_MAX}");
        self.0 |= 1 << server.0;
    }

    /// Takes a server out; taking it out again changes nothing.
    pub fn remove(&mut self, server: ServerId) {
        if server.0 < SERVERS_MAX {
            self.0 &= !(1 << server.0);
        }
    }

    /// Whether the server is in the set.
    pub fn contains(self, server: ServerId) -> bool {
        server.0 < SERVERS_MAX && self.0 & (1 << server.0) != 0
    }

    /// The servers in the set, in the order of their identifiers.
    pub fn iter(self) -> impl Iterator<Item = ServerId> + use<> {
        let mut rest = self;
        core::iter::from_fn(move || {
            let first = ServerId(rest.0.trailing_zeros().to_le_bytes()[0]);
            rest.0 &= rest.0.checked_sub(1)?;
            Some(first)
        })
    }

    /// The servers that are in either set.
    #[must_use]
    pub fn union(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }

    /// The servers that are in both sets.
    #[must_use]
    pub fn intersection(self, other: Self) -> Self {
        Self(self.0 & other.0)
    }

    /// The servers that are in this set and not in the other.
    #[must_use]
    pub fn without(self, other: Self) -> Self {
        Self(self.0 & !other.0)
    }

    /// How many servers are in the set.
    pub fn len(self) -> u8 {
        // At most 64, so it fits.
        self.0.count_ones().to_le_bytes()[0]
    }

    /// Whether nobody is in the set.
    pub fn is_empty(self) -> bool {
        self.0 == 0
    }
}

impl FromIterator<ServerId> for ServerSet {
    fn from_iter<I: IntoIterator<Item = ServerId>>(servers: I) -> Self {
        let mut set = Self::EMPTY;
        servers.into_iter().for_each(|server| set.insert(server));
        set
    }
}

impl fmt::Debug for ServerSet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.iter()).finish()
    }
}

/// A view: one leader's term of office (`ViewSeq`, 5.3). Ordered by epoch first, then by number and by leader, so
/// no two servers ever share one. Printed as `number.leader` in epoch 0, and otherwise as `epoch/number.leader`.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct View {
    /// The name of the [epoch](crate::Epoch) whose members elect the leader, vote and grant.
    pub epoch: Slot,
    /// The local sequence number of 5.3, here a counter and never a clock (see
    /// [`Rules::next_view`](crate::Rules::next_view)). Real views start at 1.
    pub number: u64,
    /// The only server that may lead this view.
    pub leader: ServerId,
}

impl View {
    /// Below every real view: nothing promised, nothing attempted.
    pub const NONE: Self = Self::new(0, ServerId(0));

    /// The view of `number` that `leader` may lead among the founders.
    pub const fn new(number: u64, leader: ServerId) -> Self {
        Self { epoch: Slot::NONE, number, leader }
    }
}

impl fmt::Debug for View {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.epoch > Slot::NONE {
            write!(f, "{}/", self.epoch)?;
        }
        write!(f, "{}.{}", self.number, self.leader)
    }
}

impl fmt::Display for View {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}

/// In bytes, a view of the founders' epoch is its number and its leader, as in the format without epochs. In any other view, this
/// bit of the leader says that the epoch follows.
const EPOCH_FOLLOWS: u8 = 0x80;

/// A view in human-readable formats, which leave out the founders' epoch.
#[derive(Serialize, Deserialize)]
#[serde(rename = "View")]
struct Named {
    #[serde(default, skip_serializing_if = "Slot::is_none")]
    epoch: Slot,
    number: u64,
    leader: ServerId,
}

impl Serialize for View {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Self { epoch, number, leader } = *self;
        if serializer.is_human_readable() {
            return Named { epoch, number, leader }.serialize(serializer);
        }
        let follows = epoch > Slot::NONE;
        let mut parts = serializer.serialize_tuple(if follows { 3 } else { 2 })?;
        parts.serialize_element(&number)?;
        parts.serialize_element(&(leader.0 | if follows { EPOCH_FOLLOWS } else { 0 }))?;
        if follows {
            parts.serialize_element(&epoch)?;
        }
        parts.end()
    }
}

impl<'de> Deserialize<'de> for View {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        if deserializer.is_human_readable() {
            let Named { epoch, number, leader } = Named::deserialize(deserializer)?;
            return Ok(Self { epoch, number, leader });
        }
        deserializer.deserialize_tuple(3, ViewVisitor)
    }
}

/// Reads a view from bytes.
struct ViewVisitor;

impl<'de> Visitor<'de> for ViewVisitor {
    type Value = View;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a view")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut parts: A) -> Result<View, A::Error> {
        let missing = |at| A::Error::invalid_length(at, &self);
        let number = parts.next_element()?.ok_or_else(|| missing(0))?;
        let leader: u8 = parts.next_element()?.ok_or_else(|| missing(1))?;
        let epoch = if leader & EPOCH_FOLLOWS == 0 {
            Slot::NONE
        } else {
            parts.next_element()?.ok_or_else(|| missing(2))?
        };
        Ok(View { epoch, number, leader: ServerId(leader & !EPOCH_FOLLOWS) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::assert_encoding;

    #[test]
    fn a_set_counts_each_server_once_and_knows_none_beyond_the_limit() {
        let servers = [0, 5, 5, SERVERS_MAX - 1].map(ServerId);
        let set: ServerSet = servers.into_iter().collect();
        assert_eq!((set.len(), set.is_empty()), (3, false));
        assert_eq!((ServerSet::EMPTY.len(), ServerSet::EMPTY.is_empty()), (0, true));
        assert!(servers.into_iter().all(|server| set.contains(server)));
        assert!(set.iter().eq([0, 5, SERVERS_MAX - 1].map(ServerId)));
        assert_eq!(ServerSet::EMPTY.iter().next(), None);
        let others = [1, SERVERS_MAX, u8::MAX].map(ServerId);
        assert!(!others.into_iter().any(|server| set.contains(server)));
        let mut same = set;
        others.into_iter().for_each(|server| same.remove(server));
        assert_eq!(same, set);
    }

    #[test]
    fn a_view_is_printed_as_its_number_and_its_leader_and_its_epoch_unless_it_is_the_founders() {
        let view = View::new(3, ServerId(1));
        assert_eq!((alloc::format!("{view}"), alloc::format!("{view:?}")), ("3.1".into(), "3.1".into()));
        assert_eq!(alloc::format!("{}", View { epoch: Slot(17), ..view }), "17/3.1");
    }

    #[test]
    fn a_view_of_a_later_epoch_is_higher_whatever_its_number() {
        let (old, new) = (View::new(9, ServerId(2)), View { epoch: Slot(5), ..View::new(1, ServerId(0)) });
        assert!(old < new);
    }

    #[test]
    fn a_view_is_encoded_with_its_epoch_unless_that_is_the_founders() {
        let view = View::new(3, ServerId(1));
        assert_encoding(&view, &[3, 1], r#"{"number":3,"leader":1}"#);
        assert_encoding(
            &View { epoch: Slot(17), ..view },
            &[3, 0x81, 17],
            r#"{"epoch":17,"number":3,"leader":1}"#,
        );
    }

    #[test]
    fn a_server_in_both_sets_is_in_their_union_and_intersection_and_not_in_their_difference() {
        let (a, b) = (ServerSet(0b011), ServerSet(0b110));
        assert_eq!([a.union(b), a.intersection(b), a.without(b)], [0b111, 0b010, 0b001].map(ServerSet));
    }
}
