//! What an operator has asked for, where the membership alone does not show it: three of five voters may be a majority, or a
//! quorum that is to stay three.
//!
//! It follows the contacts in [`Epoch::contacts`], where earlier releases ignore it.

use serde::{Deserialize, Serialize};
use spec::{Epoch, Membership, ServerSet};

use super::Contacts;

/// What every change of a group's members keeps.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Intent {
    /// The minimum phase 1 quorum. By default, it is a majority or, if `phase2_quorum` is set, the smallest that intersects phase 2,
    /// but at least two: no lost disk is recovered while one server is a quorum.
    pub phase1_quorum: Option<u8>,
    /// The phase 2 quorum. By default, it is a majority.
    pub phase2_quorum: Option<u8>,
    /// Learners that joined in order to vote. The others are meant to be learners.
    pub candidates: ServerSet,
    /// Servers that were members until they left the whole cluster. One that replaces them later belongs here too. Encoded after the
    /// rest, where earlier releases ignore it.
    #[serde(skip)]
    pub vacated: ServerSet,
}

impl Intent {
    /// The intent recorded in an epoch, or else the one that its quorums suggest.
    #[must_use]
    pub fn of(epoch: &Epoch) -> Self {
        let Membership { voters, learners, phase1_quorum, phase2_quorum, .. } = epoch.membership;
        let ((_, recorded), rest) =
            postcard::take_from_bytes::<(Contacts, Self)>(&epoch.contacts).unwrap_or_default();
        let vacated = postcard::from_bytes(rest).unwrap_or_default();
        let candidates = recorded.candidates.intersection(learners);
        if recorded.quorums(voters) == (phase1_quorum, phase2_quorum) {
            return Self { candidates, vacated, ..recorded };
        }
        let majority = Membership::of(voters).phase2_quorum;
        let has_slack = phase1_quorum.saturating_add(phase2_quorum) > voters.len() + 1;
        Self {
            phase1_quorum: (has_slack || phase1_quorum == 1).then_some(phase1_quorum),
            phase2_quorum: (!has_slack || phase2_quorum != majority).then_some(phase2_quorum),
            candidates,
            vacated,
        }
    }

    /// These members with the intended quorums. No quorum is larger than the number of voters.
    #[must_use]
    pub fn membership(&self, voters: ServerSet, learners: ServerSet) -> Membership {
        let (phase1_quorum, phase2_quorum) = self.quorums(voters);
        Membership { learners, phase1_quorum, phase2_quorum, ..Membership::of(voters) }
    }

    fn quorums(&self, voters: ServerSet) -> (u8, u8) {
        let (count, majority) = (voters.len(), Membership::of(voters).phase2_quorum);
        if (self.phase1_quorum, self.phase2_quorum) == (None, None) {
            return (majority, majority);
        }
        let phase2 = self.phase2_quorum.map_or(majority, |quorum| quorum.min(count));
        ((count + 1 - phase2).max(self.phase1_quorum.unwrap_or(2).min(count)), phase2)
    }

    /// The bytes for [`Epoch::contacts`].
    #[must_use]
    pub fn after(&self, contacts: &Contacts) -> Vec<u8> {
        let encoded = if *self == Self::default() {
            postcard::to_vec(contacts)
        } else if self.vacated.is_empty() {
            postcard::to_vec(&(contacts, self))
        } else {
            postcard::to_vec(&(contacts, self, self.vacated))
        };
        encoded.expect("contacts are plain data")
    }
}

#[cfg(test)]
mod tests {
    use spec::{ServerId, Slot};

    use super::*;

    fn first(count: u8) -> ServerSet {
        (0..count).map(ServerId).collect()
    }

    /// The quorums after each change to so many voters.
    fn through(voters: u8, phase1_quorum: u8, phase2_quorum: u8, counts: &[u8]) -> Vec<(u8, u8)> {
        let membership = Membership { phase1_quorum, phase2_quorum, ..Membership::of(first(voters)) };
        let mut epoch =
            Epoch { name: Slot::NONE, membership, contacts: Vec::new(), removed: ServerSet::EMPTY };
        let change = |&count: &u8| {
            let intent = Intent::of(&epoch);
            epoch.membership = intent.membership(first(count), ServerSet::EMPTY);
            epoch.contacts = intent.after(&Contacts::new());
            assert!(epoch.membership.has_quorums());
            (epoch.membership.phase1_quorum, epoch.membership.phase2_quorum)
        };
        counts.iter().map(change).collect()
    }

    #[test]
    fn a_quorum_is_kept_through_sizes_at_which_it_is_a_majority() {
        assert_eq!(through(3, 1, 3, &[4, 5, 4, 3]), [(2, 3), (3, 3), (2, 3), (1, 3)]);
        assert_eq!(through(4, 2, 3, &[3]), [(2, 3)]);
        assert_eq!(through(3, 2, 2, &[4, 5, 3]), [(3, 3), (3, 3), (2, 2)]);
    }

    #[test]
    fn no_change_of_voters_makes_one_server_a_quorum() {
        for voters in 2..=7 {
            for phase2 in 2..=voters {
                for phase1 in (voters + 1 - phase2).max(2)..=voters {
                    let seen = through(voters, phase1, phase2, &[7, 6, 5, 4, 3, 2, 3]);
                    assert!(
                        seen.iter().all(|it| it.0.min(it.1) > 1),
                        "({phase1}, {phase2}) of {voters}: {seen:?}"
                    );
                }
            }
        }
    }

    #[test]
    fn a_phase_1_quorum_of_one_that_an_earlier_release_recorded_is_kept() {
        let membership = Membership { phase1_quorum: 1, phase2_quorum: 3, ..Membership::of(first(3)) };
        let contacts = Intent { phase2_quorum: Some(3), ..Intent::default() }.after(&Contacts::new());
        let epoch = Epoch { name: Slot(1), membership, contacts, removed: ServerSet::EMPTY };
        assert_eq!(Intent::of(&epoch).membership(first(3), ServerSet::EMPTY), epoch.membership);
    }

    #[test]
    fn any_quorums_are_the_same_with_as_many_voters_as_before() {
        for voters in 1..=7 {
            for phase2 in 1..=voters {
                for phase1 in voters + 1 - phase2..=voters {
                    let seen = through(voters, phase1, phase2, &[voters, voters + 1, voters + 2, voters]);
                    assert_eq!([seen[0], seen[3]], [(phase1, phase2); 2], "of {voters}");
                }
            }
        }
    }

    #[test]
    fn earlier_releases_still_read_the_contacts() {
        let contact = super::super::Contact { address: "10.0.0.1:1".parse().unwrap(), keys: Vec::new() };
        let contacts = Contacts::from([(ServerId(3), contact)]);
        let intent = Intent { phase2_quorum: Some(3), ..Intent::default() };
        assert_eq!(postcard::from_bytes::<Contacts>(&intent.after(&contacts)).unwrap(), contacts);
    }
}
