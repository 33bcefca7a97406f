//! The actions for failing disks and clocks, and the steps of the handlers that take them.
//!
//! All but `wipe` and `finish` are actions of `leasehold.machine`. `recover.machine` has those two, `note` and `tell`.

use spec::{DiskLoss, LocalTime, Message, Record, ServerId, Slot, View};

use super::Machine;
use super::abstraction::Step;
use crate::state::{Choice, NOW};
use crate::step::Input;

/// An action that only a failing disk or clock brings about. The server that takes it is its first parameter.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Fault {
    Damage {
        last: Slot,
    },
    Lose,
    Doubt {
        clock: ServerId,
    },
    /// The server's grant now ends at `until`.
    Slip {
        until: LocalTime,
    },
    Wipe,
    Note {
        of: ServerId,
    },
    Tell {
        to: ServerId,
    },
    Adopt {
        slot: Slot,
        view: View,
        value: Choice,
    },
    /// Taken when the wait for old grants is over.
    Rejoin {
        promised: View,
    },
    /// Taken when the wait for old grants begins, which ends at `until`.
    Finish {
        until: LocalTime,
    },
}

impl Fault {
    /// The name of its action in the file.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Damage { .. } => "damage",
            Self::Lose => "lose",
            Self::Doubt { .. } => "doubt",
            Self::Slip { .. } => "slip",
            Self::Wipe => "wipe",
            Self::Note { .. } => "note",
            Self::Tell { .. } => "tell",
            Self::Adopt { .. } => "adopt",
            Self::Rejoin { .. } => "rejoin",
            Self::Finish { .. } => "finish",
        }
    }
}

impl Machine {
    /// The faults of a step. They precede its other actions.
    pub(crate) fn faults(&self, step: &Step<'_>) -> Vec<Fault> {
        let (was, is) = (&step.was.replica, &step.is.replica);
        let mut faults = match step.input {
            Input::Damage(_) => vec![Fault::Damage { last: step.is.durable.lacks }],
            Input::Wipe => vec![Fault::Lose, Fault::Wipe],
            Input::Tick(passed) if self.slips(step.me(), passed) => {
                vec![Fault::Slip { until: is.grant().map_or(NOW, |grant| grant.until) }]
            }
            _ => Vec::new(),
        };
        let changed = was.doubted().without(is.doubted()).union(is.doubted().without(was.doubted()));
        faults.extend(changed.iter().map(|clock| Fault::Doubt { clock }));
        faults.extend(step.records().filter_map(|record| match *record {
            Record::Noted { server, .. } => Some(Fault::Note { of: server }),
            _ => None,
        }));
        let told =
            step.sent().filter(|(_, message)| matches!(message, Message::DiskLoss(DiskLoss::Told { .. })));
        faults.extend(told.map(|(to, _)| Fault::Tell { to }));
        if step.recovery_so_far().until.is_none() {
            let begins = is.recovering().and_then(|recovering| recovering.until);
            let skipped = step.recovered().map(|_| NOW);
            faults.extend(begins.or(skipped).map(|until| Fault::Finish { until }));
        }
        faults.extend(step.adopts().chain(step.rejoins()));
        faults
    }

    /// Whether a server's clock leaves the drift bound by advancing so far in one tick.
    fn slips(&self, server: ServerId, passed: u8) -> bool {
        self.faulty_clock == Some(server)
            && self.clocks.is_some_and(|clocks| !(clocks.slow..=clocks.fast).contains(&passed))
    }
}
