//! The quorums that refinement, durability and progress count on. They are those of `spec`'s rules, so a user may change them. The
//! proof needs them to intersect, which is checked. A variant's quorums are its mistake, and do not count.

use spec::{Membership, Paxos, Phase, Rules, ServerSet};

/// Whether the voters among these servers are a quorum.
#[inline]
pub(crate) fn is_quorum(membership: &Membership, phase: Phase, servers: ServerSet) -> bool {
    Paxos.is_quorum(membership, phase, servers.intersection(membership.voters))
}

pub(crate) fn subsets(of: ServerSet) -> impl Iterator<Item = ServerSet> {
    let chosen = move |bits: u32| (0..).zip(of.iter()).filter(move |(at, _)| bits >> at & 1 == 1);
    (0..1 << of.len()).map(move |bits| chosen(bits).map(|(_, server)| server).collect())
}

/// A minimal quorum among these servers, if they have one.
pub fn quorum_among(membership: &Membership, phase: Phase, servers: ServerSet) -> Option<ServerSet> {
    subsets(servers).find(|&some| is_quorum(membership, phase, some))
}

/// A quorum of phase 1 and one of phase 2 that have no server in common, if there are any.
pub fn disjoint_quorums(membership: &Membership) -> Option<(ServerSet, ServerSet)> {
    let mut electing = subsets(membership.voters).filter(|&some| is_quorum(membership, Phase::One, some));
    electing
        .find_map(|one| Some((one, quorum_among(membership, Phase::Two, membership.voters.without(one))?)))
}
