//! What operators meet beside a [`Plan`]'s faults: trouble while a cluster is new, and any accepted quorums and lease.
//!
//! These draws are no part of a plan, so that the seeds of released plans keep their runs.

use leasehold_engine::support::clock::millis;
use leasehold_engine::support::rng::Rng;
use spec::{Membership, Span};

use super::plan::{Plan, one_of};

/// How long a cluster counts as new, and the mean interval between its faults until then.
pub(crate) const FIRST_SECOND: Span = millis(1_000);
pub(crate) const EARLY_FAULT_EVERY: Span = millis(120);

/// By default a run is as its plan says.
#[derive(Clone, Copy, Default, Debug)]
pub struct Circumstances {
    /// Whether faults strike one after the other during the cluster's first second.
    pub(crate) has_early_faults: bool,
    /// The founders' quorums of both phases, and their lease, in place of the plan's.
    pub(crate) quorums: Option<(u8, u8)>,
    pub(crate) lease_ms: Option<u32>,
}

impl Circumstances {
    /// As the plan's seed gives them.
    pub fn draw(plan: &Plan) -> Self {
        let (rng, servers) = (&mut Rng::seeded(plan.seed.rotate_left(52) ^ 0xC1C), plan.servers);
        let phase1 = one_of(rng, &(1..=servers).collect::<Vec<_>>());
        let phase2 = one_of(rng, &(servers + 1 - phase1..=servers).collect::<Vec<_>>());
        // Whether there are leases is the plan's choice, on which its clocks' faults depend.
        let lease_ms = plan.lease_ms.min(1) * one_of(rng, &[60, 150, 400]);
        Self {
            has_early_faults: rng.percent(50),
            quorums: rng.percent(40).then_some((phase1, phase2)),
            lease_ms: rng.percent(40).then_some(lease_ms),
        }
    }
}

/// Whether the other voters can do without what one has lost: no voter is a quorum alone, and no quorum that was chosen needs all.
pub(crate) fn survives_lost_disk(membership: &Membership) -> bool {
    let (quorums, voters) = ([membership.phase1_quorum, membership.phase2_quorum], membership.voters.len());
    quorums.iter().all(|&quorum| quorum == voters / 2 + 1 || (2..voters).contains(&quorum))
}
