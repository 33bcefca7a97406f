//! Comparing the copies of a state machine, by hashes of their updates and results.
//!
//! *With one wrong copy of three, no right one halts, and a disputed state is never installed.*
//!
//! A copy that has restored a peer's snapshot has *inherited* that peer's mistakes, so the two may be one witness. It says so with
//! each hash, until every other copy has agreed with it.

use alloc::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::{ServerId, ServerSet};

/// The updates after slot `from`, up to slot `to`. These sort by their end.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Range {
    /// Its last slot.
    pub to: u64,
    /// The slot before its first.
    pub from: u64,
}

impl Range {
    fn covers(self, other: Self) -> bool {
        self.from <= other.from && other.to <= self.to
    }
}

/// What a peer says of a range.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Claim {
    /// The hash of its updates and results.
    pub hash: u64,
    /// That peer's [`Copies::inherited`].
    pub inherited: u64,
}

/// Why a copy must stop: so many differ from it that it cannot be one of a majority.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Halt {
    /// They agree with each other, and are more.
    Outvoted,
    /// Nobody knows who is right. The others must learn of its hash first, or they would go on, right or wrong.
    Undecided,
}

/// What the other copies say of this one's state at some slot.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Verdict {
    /// A majority has had the same results.
    Confirmed,
    /// Too few have answered.
    Open,
    /// That state must be given to nobody, and must not replace the log.
    Disputed,
}

#[derive(Clone, Copy, Default, PartialEq, Eq, Hash, Debug)]
struct Peer {
    agrees_to: u64,
    differs_in: Option<Range>,
    is_outvoted: bool,
}

impl Peer {
    fn hear(&mut self, range: Range, claim: Claim, own: u64) {
        if claim.hash != own {
            if range.to <= self.agrees_to {
                self.agrees_to = 0; // It has another state than the one that agreed.
            }
            self.differs_in = self.differs_in.max(Some(range));
            return;
        }
        match self.differs_in {
            Some(differed) if range.to < differed.to => {}
            // Equal results of later updates do not show that the states are equal again.
            Some(differed)
                if !(range.covers(differed) || self.is_outvoted || claim.inherited >= differed.to) =>
            {
                return;
            }
            _ => (self.differs_in, self.is_outvoted) = (None, false),
        }
        self.agrees_to = self.agrees_to.max(range.to);
    }

    fn disputes(&self) -> bool {
        self.differs_in.is_some() && !self.is_outvoted
    }
}

/// What one copy knows of the others.
#[derive(Clone, Default, PartialEq, Eq, Hash, Debug)]
pub struct Copies {
    peers: BTreeMap<ServerId, Peer>,
    inherited: u64,
    /// The checkpoint that this copy has restored, which is the same for all who did.
    shared: u64,
}

impl Copies {
    /// The other servers that have a copy.
    pub fn set_others(&mut self, others: ServerSet) {
        self.peers.retain(|&server, _| others.contains(server));
        others.iter().for_each(|server| _ = self.peers.entry(server).or_default());
    }

    /// A peer has lost its disk, and with it the copy that was compared.
    pub fn forget(&mut self, server: ServerId) {
        self.peers.entry(server).and_modify(|peer| *peer = Peer::default());
    }

    /// This copy goes on from a snapshot, whose state up to the slot `inherited` is a peer's.
    pub fn on_snapshot(&mut self, inherited: u64) {
        self.peers.values_mut().for_each(|peer| *peer = Peer::default());
        self.inherited = inherited;
    }

    /// The same for a checkpoint of the merged order.
    pub fn on_checkpoint(&mut self, slot: u64) {
        self.on_snapshot(slot);
        self.shared = slot;
    }

    /// The slot up to which this copy may only repeat another; 0 if none. Its hashes and its snapshots must say so.
    pub fn inherited(&self) -> u64 {
        self.inherited
    }

    /// Takes the hashes of one range that are known so far. It may be called again, with the ranges in rising order.
    /// Leave out what a peer said before its latest start.
    pub fn compare(&mut self, range: Range, own: u64, claims: &BTreeMap<ServerId, Claim>) -> Option<Halt> {
        for (server, peer) in &mut self.peers {
            claims.get(server).into_iter().for_each(|&claim| peer.hear(range, claim, own));
        }
        if self.peers.values().all(|peer| peer.agrees_to >= self.inherited) {
            self.inherited = 0;
        }
        if self.disputers().is_empty() && claims.values().all(|claim| claim.hash == own) {
            return None;
        }
        let mut claims = claims.clone();
        claims.retain(|server, _| self.peers.contains_key(server));
        let (agreeing, differing) = claims.into_iter().partition(|(_, claim)| claim.hash == own);
        self.outvote(range, &agreeing, &differing);
        let against = self.witnesses(&differing);
        let hashes = || differing.values().map(|claim| claim.hash);
        let is_outvoted = against > 1 + agreeing.len() && hashes().min() == hashes().max();
        (2 * against > self.peers.len()).then_some(if is_outvoted { Halt::Outvoted } else { Halt::Undecided })
    }

    /// Ends the disputes that this range decides in this copy's favour.
    fn outvote(
        &mut self,
        range: Range,
        agreeing: &BTreeMap<ServerId, Claim>,
        differing: &BTreeMap<ServerId, Claim>,
    ) {
        let disputers = usize::from(self.disputers().len());
        for (server, peer) in self.peers.iter_mut().filter(|(_, peer)| peer.disputes()) {
            // Copies that have restored the same checkpoint were equal there.
            let is_shared = differing.get(server).is_some_and(|claim| claim.inherited == self.shared);
            let common = peer.agrees_to.max(if is_shared { self.shared } else { 0 });
            let inherited = agreeing.values().map(|claim| claim.inherited).chain([self.inherited]);
            let witnesses = inherited.filter(|&slot| slot <= common).count();
            let is_decisive =
                differing.contains_key(server) || peer.differs_in.is_some_and(|it| range.covers(it));
            peer.is_outvoted = is_decisive && witnesses > disputers;
        }
    }

    /// How many of these copies have come to their hash by themselves: what they inherited, they inherited before they differed.
    fn witnesses(&self, differing: &BTreeMap<ServerId, Claim>) -> usize {
        let mut by_hash = BTreeMap::<u64, usize>::new();
        for (heir, claim) in differing {
            let mut sources =
                differing.iter().filter(|(server, it)| *server != heir && it.hash == claim.hash);
            let is_own =
                sources.all(|(source, _)| claim.inherited <= self.peers[source].agrees_to.max(self.shared));
            *by_hash.entry(claim.hash).or_default() += usize::from(is_own);
        }
        by_hash.into_values().map(|witnesses| witnesses.max(1)).sum()
    }

    /// The copies that differ from this one, and may be right.
    pub fn disputers(&self) -> ServerSet {
        self.peers.iter().filter(|(_, peer)| peer.disputes()).map(|(&server, _)| server).collect()
    }

    /// What is known of this copy's state at a slot.
    pub fn verdict(&self, slot: u64) -> Verdict {
        let agreeing = 1 + self.peers.values().filter(|peer| peer.agrees_to >= slot).count();
        if self.peers.values().any(|peer| peer.disputes() && peer.agrees_to < slot) {
            Verdict::Disputed
        } else if 2 * agreeing > 1 + self.peers.len() {
            Verdict::Confirmed
        } else {
            Verdict::Open
        }
    }
}

/// Whether a group's running hash may be compared. It is *void* once it covers a result that the others may rightly lack: of another
/// version, or one that a database cannot recall. Its server then proposes a *marker*, at which the hash begins anew for all copies
/// of the version that it names.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Basis {
    /// The version in the latest marker.
    pub version: u32,
    is_void: bool,
}

impl Basis {
    /// After a marker of this version, for a copy of the version `own`.
    pub fn of_marker(version: u32, own: u32) -> Self {
        Self { version, is_void: false }.resumed_by(own)
    }

    /// For a copy of the version `own` that goes on from here.
    #[must_use]
    pub fn resumed_by(self, own: u32) -> Self {
        Self { is_void: self.is_void || self.version != own, ..self }
    }

    /// A result is missing, or may be of another version.
    pub fn on_incomparable(&mut self) {
        self.is_void = true;
    }

    /// Whether the hash must not be compared.
    pub fn is_void(self) -> bool {
        self.is_void
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// What becomes of a copy with the hash 1, among so many others, of which some have answered.
    fn halt(others: u8, hashes: &[u64]) -> (Option<Halt>, Verdict) {
        let mut copies = Copies::default();
        copies.set_others((0..others).map(ServerId).collect());
        let claims = (0..).map(ServerId).zip(hashes.iter().map(|&hash| Claim { hash, inherited: 0 }));
        (copies.compare(Range { from: 0, to: 9 }, 1, &claims.collect()), copies.verdict(9))
    }

    #[test]
    fn a_copy_halts_once_it_cannot_be_in_a_majority() {
        assert_eq!(halt(2, &[2]), (None, Verdict::Disputed));
        assert_eq!(halt(2, &[2, 1]), (None, Verdict::Confirmed));
        assert_eq!(halt(2, &[2, 2]).0, Some(Halt::Outvoted));
        assert_eq!([halt(2, &[2, 3]).0, halt(1, &[2]).0], [Some(Halt::Undecided); 2]);
    }

    #[test]
    fn members_that_are_down_do_not_keep_two_copies_from_outvoting_one() {
        assert_eq!(halt(4, &[2, 1]), (None, Verdict::Open));
    }
}
