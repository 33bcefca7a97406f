//! Settings that must match on all servers and stay fixed while there is data. Quorum sizes matter most: if they differed, two
//! leaders could choose different values.

use serde::{Deserialize, Serialize};
use spec::{Record, ServerId};

/// Settings that must match on all servers at all times, or the servers could choose different values or diverge.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Settings {
    /// The number of servers; when data and configurations are compared, the number of founders.
    pub servers: u8,
    /// How many promises establish a view.
    pub phase1_quorum: u8,
    /// How many votes choose a value.
    pub phase2_quorum: u8,
    /// How many groups each server has.
    pub groups: u16,
    /// How many client sessions are kept.
    pub sessions: u64,
}

impl Settings {
    fn rows(self) -> [(&'static str, u64); 5] {
        [
            ("founders", self.servers.into()),
            ("phase1_quorum", self.phase1_quorum.into()),
            ("phase2_quorum", self.phase2_quorum.into()),
            ("groups", self.groups.into()),
            ("sessions", self.sessions),
        ]
    }

    /// The settings that differ: name, value in `self`, value in `other`.
    fn differences(self, other: Self) -> impl Iterator<Item = (&'static str, u64, u64)> {
        let pairs = self.rows().into_iter().zip(other.rows());
        pairs.filter(|(one, other)| one != other).map(|((name, one), (_, other))| (name, one, other))
    }

    /// Whether a record depends on the settings: votes and choices depend on the quorums, and applying them on the session limit.
    pub fn affect<V>(record: &Record<V>) -> bool {
        match record {
            Record::Vote { .. }
            | Record::Learnt { .. }
            | Record::Committed(_)
            | Record::Snapshot(_)
            | Record::Lacks { .. } => true,
            Record::Attempt(_)
            | Record::Promise(_)
            | Record::GrantTerm(_)
            | Record::Noted { .. }
            | Record::Recovering(_)
            | Record::Recovered { .. } => false,
        }
    }

    /// The alarm about a peer with different settings.
    pub(crate) fn complaint(self, peer: ServerId, theirs: Self) -> String {
        let differ = self.differences(theirs);
        let differ: Vec<_> =
            differ.map(|(name, ours, theirs)| format!("{name} is {ours} here and {theirs} there")).collect();
        format!(
            "server {peer} runs with different settings, which must be the same on all servers: {}. Its messages are \
             ignored. Correct whichever configuration is wrong, and restart that server",
            differ.join(", ")
        )
    }

    /// The error message for data that was created with these settings and is opened with different ones.
    pub(crate) fn refusal(self, wanted: Self) -> String {
        let (mut made_with, mut configured, mut reasons) = (Vec::new(), Vec::new(), Vec::new());
        for (name, was, is) in self.differences(wanted) {
            made_with.push(format!("{name} = {was}"));
            configured.push(format!("{name} = {is}"));
            let reason = match name {
                "groups" => "keys would be looked up in the wrong group, or updates merged in another order",
                "sessions" => "servers would forget different clients, and no longer hold the same data",
                _ => {
                    "servers that lack an acknowledged update could decide without those that have it, and it would be lost"
                }
            };
            if !reasons.contains(&reason) {
                reasons.push(reason);
            }
        }
        let (made_with, configured) = (made_with.join(", "), configured.join(", "));
        format!(
            "this data was made with {made_with}, and the configuration has {configured}. So {}. Configure {made_with}. \
             To change settings, export the data to a new cluster",
            reasons.join("; and ")
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_complaint_names_what_differs_and_nothing_else() {
        let ours = Settings { servers: 5, phase1_quorum: 4, phase2_quorum: 2, groups: 1, sessions: 9 };
        let theirs = Settings { phase1_quorum: 2, phase2_quorum: 4, ..ours };
        let text = ours.complaint(ServerId(3), theirs);
        for part in ["server 3", "phase1_quorum is 4 here and 2 there", "phase2_quorum is 2 here and 4 there"]
        {
            assert!(text.contains(part), "{text}");
        }
        assert!(!text.contains("groups is") && !text.contains("sessions is"), "{text}");
    }

    #[test]
    fn a_refusal_says_what_was_what_is_wanted_why_it_matters_and_what_to_do() {
        let made_with = Settings { servers: 3, phase1_quorum: 2, phase2_quorum: 2, groups: 1, sessions: 9 };
        let five = Settings { servers: 5, phase1_quorum: 3, phase2_quorum: 3, ..made_with };
        assert_eq!(
            made_with.refusal(five),
            "this data was made with founders = 3, phase1_quorum = 2, phase2_quorum = 2, and the configuration has founders = 5, \
             phase1_quorum = 3, phase2_quorum = 3. So servers that lack an acknowledged update could decide without those that \
             have it, and it would be lost. Configure founders = 3, phase1_quorum = 2, phase2_quorum = 2. To change settings, \
             export the data to a new cluster"
        );
    }
}
