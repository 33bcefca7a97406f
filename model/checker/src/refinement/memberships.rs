//! The memberships of a scope and their quorums, as elements of the machine's sorts.

use spec::{Membership, Phase, ServerId, ServerSet, Slot};

use crate::scope::Scope;
use crate::state::quorums::is_quorum;

/// The memberships that a scope's epochs can have.
pub(crate) struct Memberships {
    /// The founding membership, then the result of each change.
    all: Vec<Membership>,
    servers: u8,
    /// The last of the initial slots that opened client sessions. The machine uses it as the first epoch's name.
    founding: Slot,
}

impl Memberships {
    pub(crate) fn new(scope: &Scope) -> Self {
        let founders = scope.config(ServerId(0)).founders();
        let all = [founders].into_iter().chain(scope.changes().map(|(_, membership)| membership)).collect();
        Self { all, servers: scope.servers, founding: Slot(scope.sessions()) }
    }

    /// Every server, whether it is a member or not.
    pub(super) fn servers(&self) -> impl Iterator<Item = ServerId> + use<> {
        (0..self.servers).map(ServerId)
    }

    /// Encodes an epoch's name for the machine.
    pub(crate) fn epoch(&self, name: Slot) -> u64 {
        name.max(self.founding).0
    }

    /// A membership's number: the index of the first one with the same quorums.
    pub(super) fn number(&self, membership: &Membership) -> u64 {
        let quorums =
            |membership: &Membership| (membership.voters, membership.phase1_quorum, membership.phase2_quorum);
        let place = self.all.iter().position(|known| quorums(known) == quorums(membership));
        place.expect("the scope has no others") as u64
    }

    /// The number of the membership that results from the scope's change with this number.
    pub(crate) fn brought_by(&self, change: u8) -> u64 {
        self.number(&self.all[1 + usize::from(change)])
    }

    /// Whether a server is a voter of the membership with this number.
    pub(crate) fn votes(&self, server: u64, number: u64) -> bool {
        mask(self.all[usize::try_from(number).expect("it is an index")].voters) & (1 << server) != 0
    }

    /// The minimal quorums of every membership.
    pub(crate) fn quorums(&self, phase: Phase) -> Vec<u64> {
        let of = |membership: &Membership| {
            let is_quorum = |mask: u64| is_quorum(membership, phase, members(mask));
            let spare =
                |mask: u64| (0..self.servers).any(|id| mask & (1 << id) != 0 && is_quorum(mask & !(1 << id)));
            let all = (0..1_u64 << self.servers).filter(|&mask| is_quorum(mask) && !spare(mask));
            let number = self.number(membership);
            all.map(|mask| number << MEMBERSHIP_AT | mask).collect::<Vec<_>>()
        };
        let mut all: Vec<_> = self.all.iter().flat_map(of).collect();
        all.sort_unstable();
        all.dedup();
        all
    }
}

/// The number of the founders' membership.
pub(crate) const FOUNDERS: u64 = 0;

/// A quorum is encoded as a bitmask of servers, with its membership's number at this bit offset.
const MEMBERSHIP_AT: u32 = 32;

/// The membership of a quorum.
pub(crate) fn membership_of(quorum: u64) -> u64 {
    quorum >> MEMBERSHIP_AT
}

/// The servers of a quorum, as bits.
pub(crate) fn servers_of(quorum: u64) -> u64 {
    quorum & ((1 << MEMBERSHIP_AT) - 1)
}

fn members(mask: u64) -> ServerSet {
    (0..64).filter(|id| mask & (1 << id) != 0).map(ServerId).collect()
}

/// Servers as bits.
pub(crate) fn mask(members: ServerSet) -> u64 {
    (0..64).filter(|&id| members.contains(ServerId(id))).map(|id| 1 << id).sum()
}
