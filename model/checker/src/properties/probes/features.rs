//! Probes that show that a feature was used, and not only allowed by the bounds. They read only the acting server.

use spec::{Command, Message, Record, Role, Slot};

use super::Probe;
use crate::scope::features::IN_ONE_RUN;
use crate::state::NOW;
use crate::step::Input;
use crate::support::sort::distinct;

/// The probes for features that no situation of the protocol already stands for.
pub const FEATURES: &[Probe] = &[
    Probe {
        name: "a second slot is applied",
        witnessed: |step| {
            let (applied, history) = (step.is().replica.applied(), step.is().replica.history());
            // The slots that opened the sessions do not count, and a snapshot always covers more than those.
            let counts = |slot| {
                slot > Slot::NONE && !matches!(history.committed_command(slot), Some(Command::Open { .. }))
            };
            applied > step.was().replica.applied() && applied > history.base() && counts(Slot(applied.0 - 1))
        },
    },
    Probe {
        name: "a server meets a third view",
        witnessed: |step| {
            let (was, is) = (step.was(), step.is());
            let disk = was.replica.durable();
            let votes = disk.history.above(Slot::NONE).map(|(_, entry)| entry.view);
            // A server starts, and recovers, with an attempt that nobody made.
            let attempted = (was.elections > 0 && was.wipes == 0).then_some(disk.attempted);
            let granted = was.replica.grant().map(|grant| grant.view);
            let promised = [disk.promised, is.replica.durable().promised];
            let views = votes.chain(attempted).chain(granted).chain(promised);
            promised[0] < promised[1] && distinct(views.filter(|view| view.number > 0)).len() >= 3
        },
    },
    Probe {
        name: "a grant runs down on a fast clock",
        witnessed: |step| {
            // A scope renews once in a slow step, so slow steps alone take off multiples of that interval.
            let (config, grant) = (step.was().replica.config(), step.was().replica.grant());
            let passed = grant
                .filter(|grant| grant.until > NOW)
                .map(|grant| config.grant_term.0 - (grant.until - NOW).0);
            config.drift_ppm > 0
                && passed.and_then(|passed| passed.checked_rem(config.renew_interval.0)) > Some(0)
        },
    },
    Probe {
        name: "a restarted server takes part",
        witnessed: |step| {
            step.was().crashes > 0
                && step.sends(|sent| {
                    matches!(sent, Message::Promise { .. } | Message::Accept { .. } | Message::Grant { .. })
                })
        },
    },
    Probe {
        name: "a change of the members takes effect",
        witnessed: |step| step.was().replica.epoch().name < step.is().replica.epoch().name,
    },
    Probe {
        name: "three of five servers make a quorum",
        witnessed: |step| {
            let membership = &step.is().replica.epoch().membership;
            step.establishes() && (membership.voters.len(), membership.phase1_quorum) == (5, 3)
        },
    },
    Probe {
        name: "a promise is put together from parts",
        witnessed: |step| match (step.input, step.was().replica.role()) {
            (Input::Deliver(part), Role::Preparing(was)) if was.reported.contains_key(&part.from) => {
                let counts = |role: &Role<_>| matches!(role, Role::Preparing(is) if is.promises.contains_key(&part.from));
                matches!(part.message, Message::Promise { .. })
                    && (step.establishes() || counts(step.is().replica.role()))
            }
            _ => false,
        },
    },
    Probe { name: "a read is served without a lease", witnessed: |step| step.serves() && !step.is().holder },
    Probe {
        name: "a server stands after a quorum of pre-votes",
        witnessed: |step| {
            step.message().into_iter().chain(step.sent()).any(|it| matches!(it, Message::PreVote { .. }))
                && step.persists(|record| matches!(record, Record::Attempt(_)))
        },
    },
];

/// The probes that only generated scopes need.
pub(super) const GENERATED: &[Probe] = &[
    Probe {
        name: "a restart loses what a server had in memory",
        witnessed: |step| step.is().crashes > step.was().crashes,
    },
    Probe {
        name: "a server enters an epoch as a learner",
        witnessed: |step| {
            let (was, is) = (step.was().replica.epoch(), step.is().replica.epoch());
            was.name < is.name && is.membership.learners.contains(step.server)
        },
    },
    Probe {
        name: "a second change of the members takes effect",
        witnessed: |step| {
            (Slot(1)..step.is().replica.epoch().name).contains(&step.was().replica.epoch().name)
        },
    },
    Probe {
        name: "a leader gives its leadership up",
        witnessed: |step| step.input == Input::Resign && !step.is().leads(),
    },
    Probe {
        name: "a leader proposes a forwarded update",
        witnessed: |step| {
            matches!(step.message(), Some(Message::Forward(_)))
                && step.sends(|sent| matches!(sent, Message::Propose { .. }))
        },
    },
    // No single step shows it: a search for that run follows the search of the scope.
    Probe { name: IN_ONE_RUN, witnessed: |_| false },
];
