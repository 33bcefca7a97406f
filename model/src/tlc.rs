//! The second checker: configures TLC for the module in `spec/tla`, and compares its states with the model's.
//!
//! [`projection`] maps model states to module states, [`value`] writes and reads TLA+ values, and [`compare`] counts distinct
//! projected states and compares them with TLC's. `spec/tla/README.md` says what is compared.

pub mod compare;
pub mod projection;
pub mod value;

use std::fmt::Write;

use spec::{Phase, Rules, ServerId, ServerSet};

use crate::properties::{PROPERTIES, RECOVERABILITY};
use crate::scope::{Reductions, Scope};
use crate::variants::Variant;

/// A scope that TLC explores too.
pub struct Shared {
    pub scope: &'static str,
    /// Its reductions, which the module has as well.
    pub reductions: Reductions,
    /// Its configuration file in `spec/tla`.
    pub configuration: &'static str,
    /// Whether TLC takes so long for it that `ci/model/tlc.sh` leaves it out.
    pub long: bool,
}

/// A variant's counterpart in the module.
pub struct Replacement {
    /// The name of the model's variant.
    pub variant: &'static str,
    /// The operator override, as a configuration line; none if the bounds alone express the variant.
    pub operator: Option<&'static str>,
    /// The scope that shows it.
    pub scope: &'static str,
    /// Whether TLC takes so long for it that `ci/model/tlc.sh` leaves it out.
    pub long: bool,
}

/// The variants that TLC also runs: those that replace one operator of `Rules.tla`, in scopes small enough for TLC.
pub const REPLACEMENTS: &[Replacement] = &[
    replaced("thesis-quorum-half", "IsQuorum <- HalfIsAQuorum", "quorum"),
    Replacement { variant: "quorums-of-n", operator: None, scope: "quorums-duel", long: false },
    replaced("lowest-view", "VoteToKeep <- LowestVote", "three-leaders"),
    replaced("new-update-in-reported-slot", "FirstFreeSlot <- FirstSlotNotCommitted", "three-leaders"),
    at_length("vote-promises-nothing", "PromisedByVote <- PromisedBefore", "three-leaders"),
    replaced("accepts-below-promise", "MayAccept <- AcceptsAnyView", "three-leaders"),
    at_length("stale-promise", "CountsPromise <- CountsAnyPromise", "comeback"),
    replaced("votes-passed-on", "MayPassOn <- PassesOnVotes", "asked-for"),
    replaced("thesis-update-in-two-slots", "Admits <- AdmitsAll", "tlc-retries"),
    replaced("accept-before-durable", "WaitsForDisk <- AllButAcceptsWait", "tlc-flush"),
    at_length("promise-before-durable", "WaitsForDisk <- AllButPromisesWait", "tlc-disk"),
    replaced("thesis-grant-forgotten", "GrantAfterRestart <- NoGrantAfterRestart", "lease-restart"),
    replaced("late-copy-extends", "GrantEnd <- GrantEndOfAnyCopy", "lease-moves"),
    replaced("thesis-promise-despite-lease", "MayPromise <- PromisesDespiteGrant", "lease-moves"),
    at_length("thesis-forsake-without-view", "MayEndGrant <- EndsAnyGrant", "lease-three"),
    at_length("grants-of-other-rounds", "CountsGrant <- CountsAnyRound", "lease-renewed"),
    replaced("grants-uncounted", "MakesLease <- OneGrantMakesLease", "lease-moves"),
    replaced("lease-from-ack", "LeaseEnd <- LeaseEndFromAcknowledgement", "lease-moves"),
    at_length("thesis-request-sent-again", "NextRound <- SameRound", "lease-renewed"),
    replaced("lease-held-at-its-end", "HoldsLease <- HoldsLeaseAtItsEnd", "lease-moves"),
    replaced("thesis-shorter-term", "TermFits <- TermFitsWithoutDrift", "lease-moves"),
    replaced("thesis-refusal-quits", "Departure <- Quits", "tlc-stable"),
    replaced("joins-too-early", "MayJoin <- JoinsAnyEpoch", "taken-in"),
    replaced("commits-behind-change", "InEpoch <- AnyEpoch", "tlc-members"),
    replaced("lease-outlives-epoch", "InEpoch <- AnyEpoch", "replaced-lease"),
];

const fn replaced(variant: &'static str, operator: &'static str, scope: &'static str) -> Replacement {
    Replacement { variant, operator: Some(operator), scope, long: false }
}

/// A replacement whose check is long, and is run by hand.
const fn at_length(variant: &'static str, operator: &'static str, scope: &'static str) -> Replacement {
    Replacement { long: true, ..replaced(variant, operator, scope) }
}

/// The scopes that both checkers explore, starting with the fast tier's.
pub const SHARED: &[Shared] = &[
    reduced("tlc-agreement", "Agreement.cfg"),
    reduced("three-leaders", "ThreeLeaders.cfg"),
    reduced("tlc-retries", "Retries.cfg"),
    reduced("quorum", "Quorum.cfg"),
    reduced("quorums", "Quorums.cfg"),
    Shared { scope: "tlc-plain", reductions: Reductions::OFF, configuration: "Plain.cfg", long: false },
    reduced("tlc-flush", "Flush.cfg"),
    Shared { long: true, ..reduced("tlc-disk", "Disk.cfg") },
    reduced("lease-moves", "LeaseMoves.cfg"),
    reduced("lease-restart", "LeaseRestart.cfg"),
    reduced("tlc-stable", "Stable.cfg"),
    reduced("tlc-reads", "Reads.cfg"),
    reduced("tlc-members", "Members.cfg"),
    reduced("tlc-members-lease", "MembersLease.cfg"),
];

const fn reduced(scope: &'static str, configuration: &'static str) -> Shared {
    Shared { scope, reductions: Reductions::ON, configuration, long: false }
}

/// The shared scope of that name.
pub fn shared(name: &str) -> Option<&'static Shared> {
    SHARED.iter().find(|shared| shared.scope == name)
}

/// A variant's counterpart in the module, if any.
pub fn replacement(variant: Variant) -> Option<&'static Replacement> {
    let description = variant.description()?;
    REPLACEMENTS.iter().find(|it| it.variant == description.name)
}

/// The module's constants for a scope under a variant, in declaration order.
pub fn constants(scope: &Scope, variant: Variant, reductions: Reductions) -> Vec<(&'static str, String)> {
    const UNLIMITED: u8 = 99;
    let scope = &variant.scope(scope);
    let config = variant.config(scope.config(ServerId(0)));
    let (slow, fast) = scope.lease.map_or((1, 1), |clocks| (clocks.slow, clocks.fast));
    // If an operator override expresses the variant, the constants must not apply it again.
    let by_operator = replacement(variant).is_some_and(|it| it.operator.is_some());
    let rules = if by_operator { Variant::Correct } else { variant };
    let needed = |phase| {
        let makes_quorum =
            |&size: &u8| rules.is_quorum(&config.founders(), phase, (0..size).map(ServerId).collect());
        (1..=scope.servers).find(makes_quorum).unwrap_or(scope.servers).to_string()
    };
    let boolean = |value: bool| if value { "TRUE" } else { "FALSE" }.to_string();
    let servers = |set: ServerSet| {
        let names: Vec<_> = set.iter().map(|server| server.to_string()).collect();
        format!("{{{}}}", names.join(", "))
    };
    let successors = scope.changes().next().map_or(ServerSet::EMPTY, |(_, membership)| membership.voters);
    let reductions = variant.reductions(reductions);
    vec![
        ("N", scope.servers.to_string()),
        ("Founders", servers(config.founders().voters)),
        ("Successors", servers(successors)),
        ("Q1", needed(Phase::One)),
        ("Q2", needed(Phase::Two)),
        ("Slots", scope.slots.to_string()),
        ("Views", scope.views.to_string()),
        ("ViewsEach", scope.views_each.to_string()),
        ("Updates", scope.updates.to_string()),
        ("Retries", scope.retries.to_string()),
        ("Crashes", scope.crashes.to_string()),
        ("CrashesTogether", scope.crashes_together.unwrap_or(UNLIMITED).to_string()),
        ("Rounds", scope.rounds.to_string()),
        ("RoundsTogether", scope.rounds_together.unwrap_or(UNLIMITED).to_string()),
        ("Resigns", scope.resigns.to_string()),
        ("LeaseTerm", config.lease_term.0.to_string()),
        ("GrantTerm", config.grant_term.0.to_string()),
        ("Slow", slow.to_string()),
        ("Fast", fast.to_string()),
        ("Flush", boolean(scope.flush)),
        ("OwnAtOnce", boolean(reductions.own_at_once)),
        ("DropDead", boolean(reductions.drop_dead)),
        ("InOrder", boolean(reductions.symmetric && scope.views_each == 1 && successors.is_empty())),
    ]
}

/// Whether the module has a property: all but those that compare whole runs, or steps, with something else, and that on waiting clients.
pub fn has_property(name: &str) -> bool {
    ![RECOVERABILITY, "refinement", "answers", "no panic", "batches", "checkpoints", "grants released"]
        .contains(&name)
}

/// A property's name in the module: `one value per view` is `OneValuePerView`.
pub fn invariant(property: &str) -> String {
    let capitalised = |word: &str| {
        let mut letters = word.chars();
        letters.next().map_or_else(String::new, |first| first.to_uppercase().chain(letters).collect())
    };
    property.split(' ').map(capitalised).collect()
}

/// A configuration of TLC for a scope: all properties of the correct rules, or the one that the variant must break.
///
/// # Errors
/// If the module lacks the variant or a feature of the scope; the error says which.
pub fn configuration(scope: &Scope, variant: Variant, reductions: Reductions) -> Result<String, String> {
    // TLC checks safety, and leaves repetition to the network.
    let mut scope = Scope { recovery: false, one_fault: false, ..scope.clone() };
    (scope.limits.timers, scope.limits.load) = (false, false);
    let missing = [
        (scope.forward, "forwarded updates"),
        (scope.reads > 0 || !scope.lease_reads, "reads that wait"),
        (!scope.bounds_clocks(), "clocks without a drift bound"),
        (scope.restart_lease.is_some(), "other terms after a restart"),
        (scope.sessions_max.is_some(), "a limit of sessions"),
        (scope.catch_up_max.is_some(), "a limit of values in a message"),
        (scope.part_votes.is_some(), "promises in parts"),
        (!scope.limits.is_none(), "limits of windows and queues"),
        (scope.pre_votes, "pre-votes"),
        (scope.compactions > 0, "snapshots"),
        (scope.other_change.is_some() || scope.learners, "more than one membership change, or learners"),
        (scope.disks_fail(), "lost disks"),
        (scope.begun, "a leader from the beginning"),
        (scope.candidates.is_some() || scope.cut.is_some(), "servers that are not interchangeable"),
    ];
    if let Some((_, what)) = missing.iter().find(|(wanted, _)| *wanted) {
        return Err(format!("scope {}: spec/tla does not have {what}; choose another scope", scope.name));
    }
    let mut text = format!("\\* {}: {}\n", scope.name, scope.bounds());
    text += "CONSTANTS\n";
    for (name, value) in constants(&scope, variant, reductions) {
        let _ = writeln!(text, "    {name} = {value}");
    }
    if let Some(description) = variant.description() {
        let replacement = replacement(variant).ok_or_else(|| {
            let names: Vec<_> = REPLACEMENTS.iter().map(|it| it.variant).collect();
            format!("spec/tla does not have the variant {}; it has {}", description.name, names.join(", "))
        })?;
        if let Some(operator) = replacement.operator {
            let _ = writeln!(text, "    {operator}");
        }
    }
    text += "\nSPECIFICATION Spec\nINVARIANTS\n";
    let wanted = PROPERTIES
        .iter()
        .filter(|property| variant.violates().is_none_or(|violates| violates == property.name));
    for property in wanted.filter(|it| has_property(it.name)) {
        let _ = writeln!(text, "    {}", invariant(property.name));
    }
    Ok(text)
}
