//! The properties: what must hold in every reachable state.
//!
//! A property sees only each server's [`Facts`](crate::state::Facts) and the ghost, so a search evaluates each combination once.
//!
//! A new one says in `can_fail` which bounds a violation needs. `model/src/tell/why.rs` explains violations.

pub(crate) mod checkpoints;
pub mod probes;
pub(crate) mod tenure;

use spec::{Epoch, Phase, Rules, ServerId, Slot};

use crate::progress::Liveness;
use crate::scope::Scope;
use crate::state::applied::{at_most_once, no_reader_lags, prefixes};
use crate::state::quorums::is_quorum;
use crate::state::{Broken, Choice, FactsRef, Ghost, NodeRef};
use crate::variants::Variant;

/// The part of a state that is visible to properties.
pub struct Seen<'a> {
    /// The epoch of the highest chosen slot.
    pub epoch: &'a Epoch,
    /// The rules that the servers follow, correct or not.
    pub rules: &'a Variant,
    pub servers: &'a [FactsRef],
    pub ghost: &'a Ghost,
    /// The full server states and the recoverability checker, for that property only.
    pub liveness: Option<(&'a [NodeRef], &'a Liveness)>,
}

/// A property that must hold in every reachable state.
pub struct Property {
    pub name: &'static str,
    /// A one-sentence statement; the label in parentheses names the corresponding invariant.
    pub says: &'static str,
    pub holds: fn(&Seen<'_>) -> bool,
}

/// All properties, in the order that `check` prints them.
pub const PROPERTIES: &[Property] = &[
    Property {
        name: "agreement",
        says: "Two chosen values of one slot are equal (invariant I6). A value is chosen once a quorum has durably voted for it, whether or not a server knows that.",
        holds: |seen| seen.ghost.stands(Broken::Agreement),
    },
    Property {
        name: "validity",
        says: "Every chosen value was submitted, or is a no-op.",
        holds: |seen| seen.ghost.stands(Broken::Validity),
    },
    Property {
        name: "one value per view",
        says: "At most one value is proposed for a slot in a view (invariant I1).",
        holds: |seen| seen.ghost.stands(Broken::OneValuePerView),
    },
    Property {
        name: "learnt is chosen",
        says: "Every value that a server considers committed was chosen (invariant I7).",
        holds: learnt_is_chosen,
    },
    Property {
        name: "prefixes",
        says: "Applied histories are prefixes of one another, and no server skips an update that another applied (invariant I9). Each update of a bundle has its own number.",
        holds: |seen| prefixes(seen.servers) && seen.ghost.stands(Broken::Misnumbered),
    },
    Property {
        name: "at most once",
        says: "No server applies an update twice (invariant I9).",
        holds: |seen| at_most_once(seen.servers),
    },
    Property {
        name: "acknowledged survives",
        says: "Every phase-1 quorum has each acknowledged update on one of its disks, or has a member whose failed disk must be recovered first.",
        holds: acknowledged_survives,
    },
    Property {
        name: "covered by the disk",
        says: "A server sends a message only when everything that the message relies on is durable: the \
               view, the votes, the grant term, the incarnation and the recovery of a lost disk.",
        holds: |seen| seen.ghost.stands(Broken::Uncovered),
    },
    Property {
        name: "lease exclusivity",
        says: "At most one server holds a lease at any time (invariant J5).",
        holds: |seen| seen.servers.iter().filter(|server| server.holder).count() <= 1,
    },
    Property {
        name: "old views under a lease",
        says: "While a lease is held, an older view can choose only values that the holder knows from its promises.",
        holds: |seen| seen.ghost.stands(Broken::OldViewUnderLease),
    },
    Property {
        name: "reads",
        says: "A read sees every update that was acknowledged, or read, before it began (invariant R1). A read under a lease also sees all that any server has applied.",
        holds: reads,
    },
    Property {
        name: STABLE_LEADER,
        says: "Until the term of its last lease is over, no refusal makes a leader a follower, however often its view or its doubts change. \
               It may crash, resign, time out, lose its vote, or, without a lease, learn that a rival has got through.",
        holds: |seen| seen.ghost.stands(Broken::LeaderUnseated),
    },
    Property {
        name: REFINEMENT,
        says: "Every step of the handlers corresponds to zero or more steps of the abstract state machine that is proved safe for every size.",
        holds: |seen| seen.ghost.stands(Broken::NotRefined),
    },
    Property {
        name: RECOVERABILITY,
        says: "From every state, a healthy quorum finishes all pending work and serves new requests and \
               reads. This holds with and without load, even if all messages in flight are lost and one \
               fault is permanent.",
        holds: recovers,
    },
    Property {
        name: ANSWERS,
        says: "A request or read waits at its server until it is answered, or until that server restarts. No vote makes a read under a lease wait. An acceptor with no open vote ignores no proposal for an open slot within its limit.",
        holds: |seen| seen.ghost.stands(Broken::Unanswered),
    },
    Property {
        name: NO_PANIC,
        says: "No handler panics.",
        holds: |seen| seen.ghost.stands(Broken::Panicked),
    },
    Property {
        name: BATCHES,
        says: "A server that takes several reads at once does what it would do with them one by one, except that they share a round. Its read window is open just when it would serve a read at once.",
        // It needs the network, so `System::holds` judges it.
        holds: |_| true,
    },
    Property {
        name: "checkpoints",
        says: "The records that a server keeps when it trims its log replay to the durable state that it had.",
        holds: |seen| seen.ghost.stands(Broken::CheckpointLoses),
    },
    Property {
        name: "grants released",
        says: "A server that steps down because it was refused sends a Release, if its grant to itself still runs.",
        holds: |seen| seen.ghost.stands(Broken::GrantsKept),
    },
];

/// The property that the handlers do not panic.
pub const NO_PANIC: &str = "no panic";

/// The property that a minority unseats no leader.
pub const STABLE_LEADER: &str = "stable leader";

/// The property that a batch equals its single inputs.
pub const BATCHES: &str = "batches";

/// The place of a user's own question, after those of [`PROPERTIES`].
pub(crate) const QUESTION: usize = PROPERTIES.len();

/// The name of the property at this place.
pub(crate) fn name(place: usize) -> &'static str {
    PROPERTIES.get(place).map_or("question", |property| property.name)
}

/// A property as a bit.
pub(crate) fn bit(name: &str) -> u64 {
    place(name).map_or(0, |at| 1 << at)
}

/// The property that no client is forgotten.
pub const ANSWERS: &str = "answers";

/// The property that the handlers refine the machine.
pub const REFINEMENT: &str = "refinement";

/// The property of progress. It looks at whole servers, and not only at their facts.
pub const RECOVERABILITY: &str = "recoverability";

/// The index of the named property.
pub fn place(name: &str) -> Option<usize> {
    PROPERTIES.iter().position(|property| property.name == name)
}

/// The properties that a scope cannot demand, as bits: those that rest on a drift bound, if its clocks have none.
pub(crate) fn waived(scope: &Scope) -> u64 {
    const REST_ON_CLOCKS: [&str; 3] = ["lease exclusivity", "old views under a lease", REFINEMENT];
    if scope.bounds_clocks() { 0 } else { REST_ON_CLOCKS.into_iter().map(bit).sum() }
}

/// Whether a scope demands a property, and has what it takes to violate it. If not, the property says nothing of the handlers there, and
/// reports call it *not applicable*.
pub fn can_fail(property: &str, scope: &Scope) -> bool {
    let updates = scope.slots > 0 && scope.updates > 0;
    let values = updates || (scope.slots > 0 && scope.changes().next().is_some());
    let leases = scope.lease.is_some() && scope.rounds > 0;
    let two_leaders = scope.views > 1 && scope.candidates.unwrap_or(scope.servers).min(scope.servers) > 1;
    match property {
        _ if waived(scope) & bit(property) != 0 => false,
        "agreement" | "validity" | "one value per view" | "learnt is chosen" => values,
        "prefixes" | "at most once" | "acknowledged survives" => updates,
        BATCHES => values,
        "lease exclusivity" | "grants released" => leases && two_leaders,
        "old views under a lease" => leases && values && scope.views > 1,
        "reads" => updates && (leases && scope.lease_reads || scope.reads > 0),
        STABLE_LEADER => leases,
        ANSWERS => values || scope.reads > 0,
        RECOVERABILITY => scope.recovery,
        _ => true,
    }
}

fn learnt_is_chosen(seen: &Seen<'_>) -> bool {
    let mut learnt = seen.servers.iter().flat_map(|server| &server.0.value.committed);
    learnt.all(|(slot, learnt)| {
        matches!(learnt, Choice::Open(1..))
            || seen.ghost.chosen.get(slot).is_some_and(|it| it.agrees(*learnt))
    })
}

fn acknowledged_survives(seen: &Seen<'_>) -> bool {
    let membership = &seen.epoch.membership;
    seen.ghost.acknowledged.iter().all(|(&slot, &value)| {
        let holds = |&(at, choice): &(Slot, Choice)| at == slot && choice.holds(value);
        let finds = |voter: &ServerId| {
            recovers_first(seen, *voter) || seen.servers[usize::from(voter.0)].disk.iter().any(holds)
        };
        !is_quorum(membership, Phase::One, membership.voters.iter().filter(|voter| !finds(voter)).collect())
    })
}

/// Whether a voter must recover its missing data from peers before it promises in this epoch. It may not know of the epoch
/// yet, and still take part in an earlier one.
fn recovers_first(seen: &Seen<'_>, voter: ServerId) -> bool {
    let server = seen.servers[usize::from(voter.0)];
    let is_named = |named| seen.rules.is_named(named, server.incarnation);
    let has_recovered = |recovered| seen.rules.has_recovered(recovered, seen.epoch.name);
    server.lacks
        || !(seen.epoch.membership.incarnation(voter).is_some_and(is_named)
            || server.recovered.is_some_and(has_recovered))
}

fn recovers(seen: &Seen<'_>) -> bool {
    seen.liveness.is_none_or(|(servers, liveness)| liveness.failure(servers, &seen.ghost.chosen).is_none())
}

fn reads(seen: &Seen<'_>) -> bool {
    seen.ghost.stands(Broken::Read) && no_reader_lags(seen.servers, seen.ghost.visible)
}

/// Lets searches of a scope leave out these properties too, given as bits.
pub fn skip_properties(scope: &mut Scope, properties: u64) {
    scope.limits.skipped |= properties;
}

/// Whether searches of a scope leave out a property.
pub fn is_skipped(scope: &Scope, property: &str) -> bool {
    place(property).is_some_and(|at| scope.limits.skipped & (1 << at) != 0)
}

/// The properties that a scope neither skips nor waives, as bits.
pub fn demanded(scope: &Scope) -> u64 {
    !(scope.limits.skipped | waived(scope))
}
