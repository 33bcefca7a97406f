//! What a system has noticed while it was explored, as a value that processes exchange and checkpoints keep.

use serde::{Deserialize, Serialize};

use super::System;
use super::branch_coverage::{actions, branches};
use crate::progress::RecoveryTimes;

/// The probes that were reached, the branches that were exercised, whether messages were too many or wrongly dropped, and the times to recover.
#[derive(Clone, Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Findings {
    /// In the order of [`System::probes`].
    probes: Vec<bool>,
    /// In the order of [`branches`], and then of [`actions`].
    branches: Vec<bool>,
    overflowed: bool,
    drops_live_messages: bool,
    tidying_matters: bool,
    recovery_times: RecoveryTimes,
}

impl Findings {
    /// Adds what another process has noticed in the same scope.
    pub fn merge(&mut self, other: &Self) {
        for (own, other) in [(&mut self.probes, &other.probes), (&mut self.branches, &other.branches)] {
            own.resize(own.len().max(other.len()), false);
            own.iter_mut().zip(other).for_each(|(own, other)| *own |= other);
        }
        self.overflowed |= other.overflowed;
        self.drops_live_messages |= other.drops_live_messages;
        self.tidying_matters |= other.tidying_matters;
        self.recovery_times.merge(&other.recovery_times);
    }
}

impl System {
    /// What it has noticed so far.
    pub fn findings(&self) -> Findings {
        let exercised = self.exercised();
        Findings {
            probes: self.probes().into_iter().map(|(_, reached)| reached).collect(),
            branches: branches().chain(actions()).map(|branch| exercised.contains(&branch)).collect(),
            overflowed: self.overflowed(),
            drops_live_messages: self.drops_live_messages(),
            tidying_matters: self.stepper.tidying_matters(),
            recovery_times: self.recovery_times(),
        }
    }

    /// Takes over what was noticed elsewhere in the same scope.
    pub fn add_findings(&self, findings: &Findings) {
        let probes = self.probes().into_iter().zip(&findings.probes);
        probes.filter(|(_, reached)| **reached).for_each(|((name, _), _)| self.reached.add(name));
        let all = branches().chain(actions()).zip(&findings.branches);
        self.coverage.add(all.filter_map(|(branch, exercised)| exercised.then_some(branch)));
        if let Some(liveness) = &self.liveness {
            liveness.add_times(&findings.recovery_times);
        }
        if findings.drops_live_messages {
            self.audit.fail();
        }
        self.stepper.note_tidying(!findings.tidying_matters);
        if findings.overflowed {
            self.note_overflow();
        }
    }
}
